//! Writes generated files, or compares them with the committed ones.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::{env, fs};

/// Set to `1` to write instead of comparing.
const UPDATE: &str = "PROVENDER_UPDATE";

/// A directory all of whose files are generated.
pub(super) struct Directory {
    pub(super) path: PathBuf,
    pub(super) files: BTreeMap<String, String>,
}

impl Directory {
    /// The directory of this name in the package.
    pub(super) fn new(name: &str) -> Self {
        Self { path: Path::new(env!("CARGO_MANIFEST_DIR")).join(name), files: BTreeMap::new() }
    }

    /// Adds a file with its expected text.
    pub(super) fn add(&mut self, name: &str, text: String) {
        self.files.insert(name.to_owned(), text);
    }

    /// Fails if a file differs, is missing or is unexpected. With `PROVENDER_UPDATE=1`, updates the
    /// directory first.
    pub(super) fn write_or_compare(&self) {
        if env::var_os(UPDATE).is_some_and(|value| value == "1") {
            self.write();
        }

        let stale = self.stale();
        assert!(
            stale.is_empty(),
            "not current in {}: {}; run `{UPDATE}=1 cargo test --test it generated::`",
            self.path.display(),
            stale.join(", ")
        );
    }

    pub(super) fn write(&self) {
        fs::create_dir_all(&self.path).unwrap();
        for name in self.present().filter(|name| !self.files.contains_key(name)) {
            fs::remove_file(self.path.join(name)).unwrap();
        }

        for (name, text) in &self.files {
            fs::write(self.path.join(name), text).unwrap();
        }
    }

    pub(super) fn stale(&self) -> Vec<String> {
        let differs = |(name, text): &(&String, &String)| {
            // A checkout on Windows may have changed the line ends.
            let found = fs::read_to_string(self.path.join(name)).unwrap_or_default();
            found.replace("\r\n", "\n") != **text
        };

        let mut stale: Vec<String> =
            self.files.iter().filter(differs).map(|(name, _)| name.clone()).collect();
        stale.extend(self.present().filter(|name| !self.files.contains_key(name)));
        stale
    }

    fn present(&self) -> impl Iterator<Item = String> {
        let entries = fs::read_dir(&self.path).into_iter().flatten();
        entries.map(|entry| entry.unwrap().file_name().into_string().unwrap())
    }
}
