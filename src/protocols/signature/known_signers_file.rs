//! Reads and extends the file of [`KnownSigners`], to which several processes may write.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay};
use provender_foundation::fs;
use provender_foundation::fs::{ConfinedPath, Durability, FileLock};
use provender_foundation::text;

use crate::signature::known_signers::KnownSigners;

/// The size limit for a list of keys. A line has about 100 bytes.
const MAX_FILE_BYTES: u64 = 16 << 20;

/// The lock file next to the list, held while a process adds to it.
const LOCK_FILE_NAME: &str = "signing-keys.lock";

/// The files that list revoked and allowed keys.
#[derive(Debug, Clone, Default)]
pub struct SignerFiles {
    /// The file in this machine's data directory with the revocations seen so far. Its other lines
    /// are ignored.
    pub revoked: Option<KnownSignersFile>,
    /// The file of allowed signing keys that the user passed with `--keys`.
    pub named: Option<KnownSignersFile>,
}

impl SignerFiles {
    /// The fingerprints of the keys whose revocation this machine has seen.
    ///
    /// Fails if the file is unreadable or malformed.
    pub fn read_revoked(&self) -> Result<BTreeSet<String>, Diagnostic> {
        let Some(file) = &self.revoked else { return Ok(BTreeSet::new()) };

        Ok(file.read()?.revoked().cloned().collect())
    }
}

/// The path of a list of known signing keys. The file need not exist.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KnownSignersFile {
    path: PathBuf,
}

impl KnownSignersFile {
    /// A file specified by the user.
    pub fn new(path: impl Into<PathBuf>) -> Self {
        Self { path: path.into() }
    }

    /// The list of this machine, in the program's data directory.
    pub fn in_dir(dir: &Path) -> Self {
        Self::new(dir.join("signing-keys.txt"))
    }

    /// Where the list is, or will be created.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Reads the list, which must exist. Blocks the thread.
    ///
    /// Fails if the file is missing, unreadable, too large or malformed.
    pub fn read_existing(&self) -> Result<KnownSigners, Diagnostic> {
        let bytes = fs::read_capped(&self.path, MAX_FILE_BYTES)?;
        let known = KnownSigners::parse(&text::decode(&bytes));
        known.map_err(|error| {
            let path = self.path.user_display();
            let message = format!("cannot use the list of signing keys `{path}`");
            let hint =
                format!("fix the line; without `{path}`, keys that it rules out would be trusted");
            ErrorKind::Local.error(message).caused_by(&error).hint(hint)
        })
    }

    /// Reads the list; empty if the file does not exist. Blocks the thread.
    ///
    /// Fails if the file is unreadable or malformed, since otherwise any key would be trusted.
    pub fn read(&self) -> Result<KnownSigners, Diagnostic> {
        if !self.path.exists() {
            return Ok(KnownSigners::default());
        }
        self.read_existing()
    }

    /// Adds missing keys to the list; `None` if another process holds the lock. Blocks the thread.
    ///
    /// Fails if the file is malformed, or cannot be read or written.
    pub fn try_add(&self, new: &KnownSigners) -> Result<Option<()>, Diagnostic> {
        let path = ConfinedPath::from_file(&self.path);
        let dir = path.unchecked().parent().filter(|dir| !dir.as_os_str().is_empty());
        if let Some(dir) = dir.filter(|dir| dir.is_dir()) {
            // A killed run may have left its temporary file.
            fs::remove_stale_temps(&ConfinedPath::new(dir))?;
        }

        if self.merged_with(new)?.is_none() {
            return Ok(Some(()));
        }

        if let Some(dir) = dir {
            fs::create_private_dir_all(dir)?;
        }
        let Some(_lock) = FileLock::try_exclusive(&path.with_file_name(LOCK_FILE_NAME))? else {
            return Ok(None);
        };

        if let Some(merged) = self.merged_with(new)? {
            fs::write_atomically(&path, merged.to_string().as_bytes(), Durability::Synced)?;
        }
        Ok(Some(()))
    }

    /// The list combined with `new`; `None` if nothing changes.
    fn merged_with(&self, new: &KnownSigners) -> Result<Option<KnownSigners>, Diagnostic> {
        let known = self.read()?;
        let mut merged = known.clone();
        merged.merge(new);
        Ok((merged != known).then_some(merged))
    }
}

#[cfg(test)]
mod tests {
    use provender_foundation::address::ProviderAddr;

    use super::*;

    #[test]
    fn keys_of_several_runs_are_merged() {
        let root = tempfile::tempdir().unwrap();
        let file = KnownSignersFile::in_dir(&root.path().join("data"));
        let addr = ProviderAddr::parse_canonical("example.com/acme/net").unwrap();

        for (key, day) in [("A", "1"), ("B", "2"), ("A", "3")] {
            let mut new = KnownSigners::default();
            new.add(&addr, [key.repeat(40)], day);
            file.try_add(&new).unwrap().unwrap();
        }

        let known = file.read().unwrap();
        assert_eq!(known.fingerprints(&addr).len(), 2);
        assert!(known.to_string().contains(&format!("{} since 1", "A".repeat(40))));
    }
}
