//! The text of a configuration file, with its locations.

use std::path::Path;
use std::sync::Arc;

use provender_foundation::diagnostic::{Location, Position, SourceText, with_causes};
use provender_foundation::fs::{self, LinkedFile, ReadRoot};
use provender_foundation::hcl::{self, MAX_CONFIG_BYTES};
use provender_foundation::text;

use crate::scan::file_set::{ConfigFile, is_json};
use crate::scan::problem::ConfigProblem;

pub(super) struct SourceFile {
    path: Arc<Path>,
    text: SourceText,
    /// See [`Location::is_external`].
    is_external: bool,
    /// Whether errors may show lines of the file.
    is_quotable: bool,
}

impl SourceFile {
    /// Reads a file of the module in `directory`. Removes a byte order mark.
    ///
    /// `read_root` is the repository or package of the module. Without it, errors show no lines.
    pub(super) fn read(
        directory: &Path,
        file: &ConfigFile,
        read_root: Option<&ReadRoot>,
    ) -> Result<Self, Box<ConfigProblem>> {
        Self::read_resolved(directory, directory, file, read_root)
    }

    /// Like [`Self::read`], if `read_root` has resolved `directory` to `resolved`. That saves
    /// checking the directory again for each file.
    pub(super) fn read_resolved(
        directory: &Path,
        resolved: &Path,
        file: &ConfigFile,
        read_root: Option<&ReadRoot>,
    ) -> Result<Self, Box<ConfigProblem>> {
        let path = resolved.join(&file.path);
        let display_path: Arc<Path> = if directory == Path::new(".") {
            Arc::from(file.path.as_path())
        } else {
            Arc::from(directory.join(&file.path))
        };

        let location = Location { column: Some(1), ..Location::new(&display_path, 1) };
        let plain = read_root.and_then(|read_root| read_root.read_plain(&path, MAX_CONFIG_BYTES));

        // A symlink is never quoted, because it may lead to a file with secret variables (promise 5).
        let may_quote =
            read_root.is_some_and(ReadRoot::may_quote) && (plain.is_some() || !path.is_symlink());

        let read = match (plain, read_root) {
            (Some(Ok(bytes)), _) => Ok(LinkedFile { bytes, outside: None }),
            (_, Some(read_root)) => read_root.read_following_links(&path, MAX_CONFIG_BYTES),
            (_, None) => fs::read_capped(&path, MAX_CONFIG_BYTES)
                .map(|bytes| LinkedFile { bytes, outside: None })
                .map_err(|error| error.source.into()),
        };
        let LinkedFile { bytes, outside } = read.map_err(|error| {
            ConfigProblem::new(&location, format!("cannot read the file: {}", with_causes(&error)))
        })?;
        let source = Self::from_bytes(&display_path, &bytes)?;

        let is_external = outside.is_some();
        Ok(Self { is_external, is_quotable: may_quote && !is_external, ..source })
    }

    /// A file that is already in memory. Removes a byte order mark. Errors do not show its lines.
    pub(super) fn from_bytes(path: &Path, bytes: &[u8]) -> Result<Self, Box<ConfigProblem>> {
        let path: Arc<Path> = Arc::from(path);
        let text = if is_json(&path) { text::decode_utf8(bytes) } else { hcl::decode(bytes) };
        let text = text.map_err(|error| {
            let Position { line, column } = error.position;
            let location = Location { column: Some(column), ..Location::new(&path, line) };
            ConfigProblem::new(&location, error.to_string())
        })?;

        Ok(Self { path, text: SourceText::new(text), is_external: false, is_quotable: false })
    }

    /// A file that Terragrunt would generate at `path`. Errors do not show its lines, which may
    /// contain secrets from the environment (promise 5).
    pub(super) fn generated(path: &Path, text: &str) -> Self {
        let text = SourceText::new(text::decode(text.as_bytes()));
        Self { path: Arc::from(path), text, is_external: false, is_quotable: false }
    }

    pub(super) fn is_json(&self) -> bool {
        is_json(&self.path)
    }

    pub(super) fn is_external(&self) -> bool {
        self.is_external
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
            is_external: self.is_external,
            snippet,
        }
    }
}
