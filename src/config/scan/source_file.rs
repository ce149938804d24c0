//! The text of a configuration file, with its locations.

use std::path::Path;
use std::sync::Arc;

use super::file_set::{FileName, Syntax};
use super::problem::Problem;
use crate::disk::{self, Boundary, LinkedFile};
use crate::document::{MAX_HCL_BYTES, hcl};
use crate::failure::{Location, Position, SourceText, with_causes};

/// The maximum size of a JSON file in bytes. Generated files can be several megabytes large.
const MAX_JSON_BYTES: u64 = 16 << 20;

pub(super) struct SourceFile {
    path: Arc<Path>,
    text: SourceText,
    /// See [`Location::is_outside`].
    is_outside: bool,
    /// Whether errors may show its lines.
    is_quotable: bool,
}

impl SourceFile {
    /// Reads a file of the module in `directory`. Removes a byte order mark.
    pub(super) fn read(
        directory: &Path,
        file: &FileName,
        within: Option<&Boundary>,
    ) -> Result<Self, Box<Problem>> {
        let path = directory.join(&file.path);
        let shown: Arc<Path> = if directory == Path::new(".") {
            Arc::from(file.path.as_path())
        } else {
            Arc::from(path.as_path())
        };
        let at = Location { column: Some(1), ..Location::new(&shown, 1) };
        let cap = match file.syntax {
            Syntax::Native => MAX_HCL_BYTES,
            Syntax::Json => MAX_JSON_BYTES,
        };
        let read = match within {
            Some(within) => within.read_linked(&path, cap),
            None => disk::read_capped(&path, cap)
                .map(|bytes| LinkedFile { bytes, outside: None })
                .map_err(|error| error.source.into()),
        };
        let LinkedFile { bytes, outside } = read.map_err(|error| {
            Problem::new(&at, format!("cannot read the file: {}", with_causes(&error)))
        })?;
        let text = match file.syntax {
            Syntax::Native => hcl::decode(bytes),
            Syntax::Json => String::from_utf8(bytes).ok(),
        };
        let text = text.ok_or_else(|| Problem::new(&at, "the file is not UTF-8 text"))?;
        let text = SourceText::new(text.strip_prefix('\u{feff}').unwrap_or(&text));
        let is_outside = outside.is_some();
        let is_quotable = !is_outside && within.is_some_and(|within| within.may_quote(&path));
        Ok(Self { path: shown, text, is_outside, is_quotable })
    }

    pub(super) fn text(&self) -> &str {
        self.text.as_str()
    }

    /// The location of a byte offset.
    pub(super) fn location(&self, offset: usize) -> Location {
        self.location_at(self.text.position(offset))
    }

    /// The location that a parser reports as line and column.
    pub(super) fn location_at(&self, position: Position) -> Location {
        let Position { line, column } = position;
        let snippet = self.is_quotable.then(|| self.text.snippet(position));
        Location {
            file: self.path.clone(),
            line,
            column: Some(column),
            is_outside: self.is_outside,
            snippet,
        }
    }
}
