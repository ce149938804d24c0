//! The configuration files that differ between the revisions, for the calls about which the lock files
//! say nothing.

use std::collections::{BTreeMap, BTreeSet};

use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::hcl::MAX_HCL_BYTES;
use provender_foundation::text;
use provender_settings::PROJECT_FILE_NAME;

use crate::diff::snapshot::{Repository, Snapshot, split_path};

/// The files that were edited, added or deleted, by directory and name. Directories are named as in a
/// [`Snapshot`].
#[derive(Default)]
pub(super) struct EditedFiles(pub(super) BTreeMap<String, BTreeMap<String, Edit>>);

pub(super) enum Edit {
    Added,
    /// With the old text.
    Changed(String),
    /// The file is deleted, or its old text cannot be read.
    Lost,
}

impl EditedFiles {
    pub(super) async fn read(
        repository: &Repository,
        old: &Snapshot,
        new: &Snapshot,
    ) -> Result<Self, Diagnostic> {
        let mut files = Self::default();
        let mut paths = Vec::new();
        let mut contents = Vec::new();

        let all: BTreeSet<_> = old.configuration.keys().chain(new.configuration.keys()).collect();
        for path in all {
            match [old, new].map(|snapshot| snapshot.configuration.get(path)) {
                [old, new] if old == new => {}
                [Some(old), Some(new)] => {
                    paths.push(path);
                    contents.extend([old, new]);
                }
                [None, _] => files.insert(path, Edit::Added),
                [_, None] => files.insert(path, Edit::Lost),
            }
        }

        // A checkout may have other line ends than its commit.
        let read = repository.read(&contents, MAX_HCL_BYTES).await?.into_iter();
        let mut texts = read.map(|bytes| Some(text::decode(&bytes.ok()?).replace("\r\n", "\n")));
        for path in paths {
            match (texts.next().flatten(), texts.next().flatten()) {
                (old, new) if old == new => {}
                (Some(old), Some(_)) => files.insert(path, Edit::Changed(old)),
                (None, _) | (_, None) => files.insert(path, Edit::Lost),
            }
        }
        Ok(files)
    }

    /// The edits in `dir`, by file name.
    pub(super) fn in_dir(&self, dir: &str) -> impl Iterator<Item = (&String, &Edit)> + use<'_> {
        self.0.get(dir).into_iter().flatten()
    }

    pub(super) fn get(&self, path: &str) -> Option<&Edit> {
        let (dir, name) = split_path(path);
        self.0.get(dir)?.get(name)
    }

    fn insert(&mut self, path: &str, edit: Edit) {
        // Neither the project file nor the settings of a linter have calls.
        let (dir, name) = split_path(path);
        if name != PROJECT_FILE_NAME && !name.starts_with('.') {
            self.0.entry(dir.to_owned()).or_default().insert(name.to_owned(), edit);
        }
    }
}
