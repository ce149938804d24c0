//! The text of a configuration file, with its locations.

use std::path::Path;
use std::sync::Arc;

use super::file_set::{FileName, Syntax};
use super::problem::{Location, Problem};
use crate::disk::{self, Boundary, LinkedFile};
use crate::document::{MAX_HCL_BYTES, hcl};
use crate::failure::with_causes;

/// The maximum size of a JSON file in bytes. Generated files can be several megabytes large.
const MAX_JSON_BYTES: u64 = 16 << 20;

/// Beyond this, a column counts bytes. A generated file can be a single line with thousands of blocks.
const LONG_LINE: usize = 1000;

pub(super) struct SourceFile {
    path: Arc<Path>,
    text: String,
    /// The offset at which each line begins.
    lines: Vec<usize>,
    /// See [`Location::is_outside`].
    is_outside: bool,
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
        let at = Location { file: shown.clone(), line: 1, column: 1, is_outside: false };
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
        let text = text.strip_prefix('\u{feff}').unwrap_or(&text).to_owned();
        Ok(Self { is_outside: outside.is_some(), ..Self::new(shown, text) })
    }

    pub(super) fn new(path: Arc<Path>, text: String) -> Self {
        let breaks = text.match_indices('\n').map(|(at, _)| at + 1);
        let lines = std::iter::once(0).chain(breaks).collect();
        Self { path, text, lines, is_outside: false }
    }

    pub(super) fn text(&self) -> &str {
        &self.text
    }

    /// The location of a byte offset.
    pub(super) fn location(&self, offset: usize) -> Location {
        let line = self.lines.partition_point(|start| *start <= offset);
        let start = self.lines[line - 1];
        let before = self.text.get(start..offset).filter(|before| before.len() <= LONG_LINE);
        let column = before.map_or(offset - start, |before| before.chars().count()) + 1;
        self.location_at(line, column)
    }

    /// The location that a parser reports as line and column.
    pub(super) fn location_at(&self, line: usize, column: usize) -> Location {
        Location { file: self.path.clone(), line, column, is_outside: self.is_outside }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn offsets_become_lines_and_columns() {
        let file = SourceFile::new(Arc::from(Path::new("a.tf")), "aé\nb\n".to_owned());
        for (offset, shown) in [(0, "a.tf:1:1"), (3, "a.tf:1:3"), (4, "a.tf:2:1"), (6, "a.tf:3:1")]
        {
            assert_eq!(file.location(offset).to_string(), shown);
        }
    }
}
