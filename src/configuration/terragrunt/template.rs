//! Compares a generated unit or stack with the local template that Terragrunt has copied it from.
//!
//! Contents decide where they can. But Terragrunt rewrites some files, and keeps those that others
//! have added to a copy. Such a difference counts only if the template is newer than the copy, so
//! that generating the stack always clears it.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use provender_foundation::fs::{self, ReadRoot};
use provender_foundation::hcl::MAX_CONFIG_BYTES;

use crate::lockfile::{LOCK_FILE_NAME, MODULE_LOCK_NAME};
use crate::terragrunt::file_names::{
    AUTOINCLUDE_FILE, GENERATED_UNITS_DIR, STACK_FILE, STACK_MANIFEST_FILE, UNIT_FILES, VALUES_FILE,
};

/// The names that programs write into templates and copies.
const IGNORED_NAMES: [&str; 7] = [
    ".git",
    ".terraform",
    ".terragrunt-cache",
    GENERATED_UNITS_DIR,
    STACK_MANIFEST_FILE,
    LOCK_FILE_NAME,
    MODULE_LOCK_NAME,
];

/// The files that a stack adds to a copy.
const ADDED_FILES: [&str; 2] = [VALUES_FILE, AUTOINCLUDE_FILE];

/// A generated unit or stack. All methods block.
pub(super) struct GeneratedCopy<'r> {
    dir: PathBuf,
    generated_at: SystemTime,
    repository: &'r ReadRoot,
}

impl<'r> GeneratedCopy<'r> {
    /// `None` if `dir` does not exist.
    pub(super) fn open(dir: PathBuf, repository: &'r ReadRoot) -> Option<Self> {
        // The time of the directory also changes when a lock file is copied into it.
        let generated_at = modified(&dir.join(STACK_MANIFEST_FILE)).or_else(|| modified(&dir))?;
        Some(Self { dir, generated_at, repository })
    }

    pub(super) fn is_older_than(&self, path: &Path) -> bool {
        modified(path).is_some_and(|time| time > self.generated_at)
    }

    /// Whether a file of `template` has been edited, added or removed since it was copied.
    pub(super) fn differs_from(&self, template: &Path) -> bool {
        let mut pending = vec![(template.to_owned(), self.dir.clone())];

        while let Some((template, copy)) = pending.pop() {
            let names = compared_names(&template);
            let copied = compared_names(&copy);
            let mut unpaired = names.symmetric_difference(&copied);
            if unpaired.any(|name| !ADDED_FILES.contains(&name.as_str()))
                && self.is_older_than(&template)
            {
                return true;
            }

            for name in names {
                let original = template.join(&name);
                let copied = copy.join(&name);
                if original.is_file() && self.file_differs(&original, &copied) {
                    return true;
                }

                // Terragrunt resolves the links of a template. One in a copy could form a cycle.
                if copied.is_dir() && !copied.is_symlink() {
                    pending.push((original, copied));
                }
            }
        }

        false
    }

    fn file_differs(&self, original: &Path, copy: &Path) -> bool {
        let read = |path| self.repository.read_capped(path, MAX_CONFIG_BYTES);

        // The file is large, or outside of the repository (promise 5).
        let Ok(expected) = read(original) else { return self.is_older_than(original) };
        if read(copy).is_ok_and(|actual| actual == expected) {
            return false;
        }

        let mut rewritten = UNIT_FILES.into_iter().chain(ADDED_FILES).chain([STACK_FILE]);
        !rewritten.any(|name| original.ends_with(name)) || self.is_older_than(original)
    }
}

/// The search for root modules reports a directory that cannot be read.
fn compared_names(dir: &Path) -> BTreeSet<String> {
    let names = fs::file_names(dir).unwrap_or_default().into_iter();
    names.filter(|name| !IGNORED_NAMES.contains(&name.as_str())).collect()
}

fn modified(path: &Path) -> Option<SystemTime> {
    path.metadata().and_then(|metadata| metadata.modified()).ok()
}
