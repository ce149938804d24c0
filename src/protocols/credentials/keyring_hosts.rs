//! The hosts whose tokens are in the keyring, stored in this program's data directory without any
//! secrets. If the keyring is unavailable, as in SSH sessions or CI, the helper uses the list to
//! see which hosts are affected.

use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};

use provender_foundation::address::Hostname;
use provender_foundation::fs;
use provender_foundation::fs::{ConfinedPath, DiskError, Durability, FileLock};

/// The size limit for the list of hosts, far above any real one.
const MAX_FILE_SIZE: u64 = 1 << 20;

/// `keyring-hosts.txt`: one host per line.
#[derive(Debug, Clone)]
pub struct KeyringHosts {
    path: PathBuf,
}

impl KeyringHosts {
    /// The list in the data directory `dir`.
    pub fn in_dir(dir: &Path) -> Self {
        Self { path: dir.join("keyring-hosts.txt") }
    }

    /// The listed hosts. A missing file counts as empty, and invalid lines are skipped.
    pub fn read(&self) -> Result<BTreeSet<Hostname>, DiskError> {
        let bytes = match fs::read_capped(&self.path, MAX_FILE_SIZE) {
            Ok(bytes) => bytes,
            Err(error) if error.source.kind() == io::ErrorKind::NotFound => Vec::new(),
            Err(error) => return Err(error),
        };

        let text = String::from_utf8_lossy(&bytes);
        let hosts = text.lines().map(Hostname::lenient_display);
        Ok(hosts.filter_map(|host| host.parse().ok()).collect())
    }

    /// Adds `host`. Returns `false` if it is already in the list. Blocks the thread.
    pub fn add(&self, host: &Hostname) -> Result<bool, DiskError> {
        self.edit(|hosts| hosts.insert(host.clone()))
    }

    /// Removes `host`. Returns `false` if it is not in the list. Blocks the thread.
    pub fn remove(&self, host: &Hostname) -> Result<bool, DiskError> {
        self.edit(|hosts| hosts.remove(host))
    }

    /// Applies `change` to the list, and writes the file if `change` returns `true`. `change` first
    /// runs without the lock, so that an unchanged list needs none.
    fn edit(&self, change: impl Fn(&mut BTreeSet<Hostname>) -> bool) -> Result<bool, DiskError> {
        if !change(&mut self.read()?) {
            return Ok(false);
        }

        let path = ConfinedPath::from_file(&self.path);
        fs::create_private_dir_all(path.unchecked().parent().unwrap_or(Path::new(".")))?;
        let _lock = FileLock::exclusive(&path.with_file_name("keyring-hosts.lock"), || {})?;

        let mut hosts = self.read()?;
        let is_changed = change(&mut hosts);
        if is_changed {
            let lines = hosts.iter().map(|host| format!("{}\n", host.for_comparison()));
            fs::write_atomically_private(
                &path,
                lines.collect::<String>().as_bytes(),
                Durability::Synced,
            )?;
        }

        Ok(is_changed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn concurrent_additions_are_all_kept() {
        let dir = tempfile::tempdir().unwrap();
        let list = KeyringHosts::in_dir(&dir.path().join("new"));
        let host = |number| format!("bücher{number}.example:8443").parse().unwrap();

        std::thread::scope(|scope| {
            for number in 0..8 {
                let list = &list;
                let host = host(number);
                scope.spawn(move || assert!(list.add(&host).unwrap()));
            }
        });

        assert!(!list.add(&host(3)).unwrap());
        assert!(list.remove(&host(3)).unwrap());
        assert!(!list.remove(&host(3)).unwrap());
        let remaining = (0..8).filter(|number| *number != 3).map(host);
        assert_eq!(list.read().unwrap(), remaining.collect());
    }
}
