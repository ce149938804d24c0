//! Remembers which module directories `install` has verified, so that it can leave them alone.
//!
//! The records are in `.terraform/provender/modules.json`. That file may come with a checkout or a
//! restored CI cache, so a record only counts for the directory and the machine on which it was
//! made (promise 4). Without one, the directory is hashed.

use std::collections::BTreeMap;
use std::io::Write;
use std::path::Path;

use serde::{Deserialize, Serialize};

use provender_configuration::RootModule;
use provender_configuration::lockfile::LockedModule;
use provender_foundation::address::CallKey;
use provender_foundation::fs;
use provender_foundation::fs::{DiskError, RootedPath, TempFile};
use provender_foundation::hash::Sha256Digest;

use crate::module::modules_dir::ModulesDir;

const RECORDS_NAME: &str = "modules.json";

/// A file of random bytes in the user's data directory.
const MACHINE_ID_NAME: &str = "machine-id";

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct InstallRecord {
    /// A digest of the machine id and the identity of the directory.
    directory: String,
    /// The locked hash that its files had; `None` if the call was not locked.
    hash: Option<String>,
}

impl InstallRecord {
    /// Whether the directory was verified with the hash of `locked`; `None` if it never was.
    pub(super) fn matches(&self, locked: &LockedModule) -> Option<bool> {
        self.hash.as_ref().map(|hash| *hash == locked.hash.all.to_string())
    }
}

/// The records of a root module, by call key. All methods block briefly.
pub(super) struct InstallRecords {
    modules_dir: ModulesDir,
    /// Empty without a writable home directory. The identity of the directory then decides alone.
    machine_id: Vec<u8>,
    records: BTreeMap<String, InstallRecord>,
    has_changed: bool,
}

impl InstallRecords {
    /// Reads the records. A damaged file has none.
    pub(super) fn read(modules_dir: &ModulesDir, user_data_dir: Option<&Path>) -> Self {
        let bytes = modules_dir.read_private(RECORDS_NAME).unwrap_or_default();

        let machine_id = user_data_dir.map(machine_id).transpose().unwrap_or_else(|error| {
            tracing::info!("{error}: {}", error.source);
            None
        });

        Self {
            modules_dir: modules_dir.clone(),
            machine_id: machine_id.unwrap_or_default(),
            records: serde_json::from_slice(&bytes).unwrap_or_default(),
            has_changed: false,
        }
    }

    /// The record of a call, unless its directory has been replaced or copied since.
    pub(super) fn get(&self, key: &CallKey) -> Option<&InstallRecord> {
        let record = self.records.get(key.as_str())?;
        (record.directory == self.identify(key)?).then_some(record)
    }

    /// Records that the directory of a call has no hard links, and matches `locked`.
    pub(super) fn insert(&mut self, key: &CallKey, locked: Option<&LockedModule>) {
        let Some(directory) = self.identify(key) else { return };
        let hash = locked.map(|locked| locked.hash.all.to_string());

        self.records.insert(key.to_string(), InstallRecord { directory, hash });
        self.has_changed = true;
    }

    pub(super) fn write(&self) {
        if self.has_changed {
            self.modules_dir.write_private(RECORDS_NAME, &serde_json::json!(self.records));
        }
    }

    fn identify(&self, key: &CallKey) -> Option<String> {
        let identity = fs::dir_identity(self.modules_dir.package_dir(key).unchecked()).ok()?;
        let bytes = [self.machine_id.as_slice(), identity.as_bytes()].concat();

        Some(Sha256Digest::compute(&bytes).to_string())
    }
}

/// Makes the next installation hash all locked modules of `root`.
pub fn remove_install_records(root: &RootModule) -> Result<(), DiskError> {
    let path = ModulesDir::for_root(root).private_path(RECORDS_NAME);
    if path.exists_without_links() { fs::remove_dir_all(&path) } else { Ok(()) }
}

/// Reads the machine id in `dir`. Creates it first if it is missing.
fn machine_id(dir: &Path) -> Result<Vec<u8>, DiskError> {
    let path = RootedPath::new(dir).join(MACHINE_ID_NAME);
    let mut id = [0; 32];

    if !path.unchecked().exists() {
        fs::create_private_dir_all(dir)?;
        let mut file = TempFile::create_private_beside(&path)?;
        getrandom::fill(&mut id)
            .map_err(|error| std::io::Error::other(error.to_string()))
            .and_then(|()| file.write_all(&id))
            .map_err(DiskError::wrap("write", path.unchecked()))?;
        file.persist_new(&path)?;
    }

    fs::read_capped(path.unchecked(), id.len() as u64)
}
