//! The other hosts that the user has allowed logins to use, stored in this program's data
//! directory.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use provender_foundation::address::Hostname;
use provender_foundation::fs;
use provender_foundation::fs::{ConfinedPath, DiskError, Durability};

/// The size limit for the file of confirmed hosts, far above any real one.
const MAX_FILE_SIZE: u64 = 1 << 20;

/// Maps each endpoint of a login, such as `login page`, to the origin of its URL.
pub(crate) type LoginOrigins = BTreeMap<String, String>;

/// `login-hosts.json`: an object that maps hosts to their confirmed origins.
#[derive(Debug, Clone)]
pub(crate) struct ConfirmedHosts {
    path: PathBuf,
}

impl ConfirmedHosts {
    /// The file in the data directory `dir`.
    pub(crate) fn in_dir(dir: &Path) -> Self {
        Self { path: dir.join("login-hosts.json") }
    }

    /// Whether exactly these origins were confirmed for `host`.
    pub(crate) fn contains(&self, host: &Hostname, origins: &LoginOrigins) -> bool {
        self.read().get(host.for_comparison()) == Some(origins)
    }

    /// Stores the origins for `host`, replacing earlier ones.
    pub(crate) fn insert(&self, host: &Hostname, origins: LoginOrigins) -> Result<(), DiskError> {
        let mut hosts = self.read();
        hosts.insert(host.for_comparison().to_owned(), origins);

        let text = serde_json::to_string_pretty(&hosts);
        let text = text.map_err(|error| DiskError::wrap("write", &self.path)(error.into()))?;

        fs::create_private_dir_all(self.path.parent().unwrap_or(Path::new(".")))?;
        fs::write_atomically_private(
            &ConfinedPath::from_file(&self.path),
            text.as_bytes(),
            Durability::Synced,
        )
    }

    /// Reads the confirmed origins by host. An unreadable file counts as empty, so the user is
    /// asked again.
    fn read(&self) -> BTreeMap<String, LoginOrigins> {
        let bytes = fs::read_capped(&self.path, MAX_FILE_SIZE).unwrap_or_default();
        serde_json::from_slice(&bytes).unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_exact_origins_are_confirmed() {
        let dir = tempfile::tempdir().unwrap();
        let confirmed = ConfirmedHosts::in_dir(&dir.path().join("new"));
        let origins =
            |page: &str| -> LoginOrigins { [("login page".to_owned(), page.to_owned())].into() };
        let host: Hostname = "a.example".parse().unwrap();
        let other: Hostname = "b.example".parse().unwrap();
        assert!(!confirmed.contains(&host, &origins("https://idp.example")));

        confirmed.insert(&host, origins("https://idp.example")).unwrap();
        assert!(confirmed.contains(&host, &origins("https://idp.example")));
        assert!(!confirmed.contains(&host, &origins("https://idp.example:8443")));
        assert!(!confirmed.contains(&other, &origins("https://idp.example")));
    }
}
