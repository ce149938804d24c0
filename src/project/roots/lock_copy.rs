//! Decides between a dependency lock file and the copy that Terragrunt uses, if they differ.

use std::path::Path;

use provender_configuration::RootModule;
use provender_configuration::lockfile::{LockOwner, ProviderLock, ProviderLocks};
use provender_foundation::fs::{self, ConfinedPath, Durability};
use provender_foundation::hash::HashScheme;
use provender_foundation::version::Prereleases;

use crate::roots::lock_file::read_lock_file;

/// The [`CopyRecord`] in a generated unit.
const RECORD_FILE: &str = ".provender-lock-copy";
const MAX_RECORD_BYTES: u64 = 1024;

/// A file with the digest that a lock file had when it was last copied. Unlike dates, that shows
/// which of the two has changed. All methods block the thread.
pub struct CopyRecord(pub ConfinedPath);

impl CopyRecord {
    fn in_unit(unit: &RootModule) -> Self {
        Self(ConfinedPath::new(&unit.dir).join(RECORD_FILE))
    }

    /// Whether `original` has changed since it was copied; `None` without a record.
    pub fn has_changed(&self, original: &Path) -> Option<bool> {
        let recorded = fs::read_capped(self.0.checked().ok()?, MAX_RECORD_BYTES).ok()?;
        Some(digest(original).is_none_or(|digest| digest.as_bytes() != recorded))
    }

    /// Callers can do without the record, so a failure is only logged.
    pub fn write(&self, original: &Path) {
        if self.has_changed(original) != Some(false)
            && let Some(digest) = digest(original)
            && let Err(error) =
                fs::write_atomically(&self.0, digest.as_bytes(), Durability::Unsynced)
        {
            tracing::info!("{error}: {}", error.source);
        }
    }

    pub fn remove(&self) {
        if let Ok(path) = self.0.checked() {
            let _already_removed = std::fs::remove_file(path);
        }
    }
}

fn digest(file: &Path) -> Option<String> {
    Some(fs::sha256_file(&fs::real_path(file).ok()?).ok()?.to_string())
}

/// Records that the file in a generated unit is a copy of the one in `.provender-locks`. Blocks the
/// thread.
pub fn record_unit_copy(unit: &RootModule) {
    let file = &unit.lock_files.providers;
    if file.owner == LockOwner::Itself && file.copy.is_some() && unit.is_partly_read() {
        CopyRecord::in_unit(unit).write(&file.current);
    }
}

/// Whether the file at `copy`, in a generated unit, replaces `own` in `.provender-locks`. Blocks the
/// thread.
///
/// That needs a unit that cannot be read completely, for which only Terragrunt can select versions.
/// For any other unit, `lock` selects them, and a file of Terragrunt merely has the newest ones.
pub(super) fn is_copy_changed(unit: &RootModule, own: &Path, copy: &Path) -> bool {
    if digest(own) == digest(copy) {
        return false;
    }

    let read = |path| read_lock_file(path, Some(&unit.repository), unit.tool).ok();
    let (Some(old), Some(new)) = (read(own), read(copy)) else { return false };

    let has_own_changed = CopyRecord::in_unit(unit).has_changed(own);
    has_own_changed != Some(true)
        && is_update(&old, &new, has_own_changed.is_some())
        && unit.is_partly_read()
}

/// Whether `new` has a provider or a version that `old` should get. Unless it `is_derived` from
/// `old`, Terragrunt has started without a file, and a newer version counts only if it is required.
fn is_update(old: &ProviderLocks, new: &ProviderLocks, is_derived: bool) -> bool {
    let mut has_update = false;
    for (addr, new) in &new.providers {
        let Some(old) = old.providers.get(addr) else {
            has_update = true;
            continue;
        };

        // A stale copy or the file of a template may be older, and no hashes may be replaced.
        let is_ruled_out = !new.constraints.allows(&old.version, Prereleases::Included);
        if (new.version < old.version && !(is_derived && is_ruled_out)) || contradicts(old, new) {
            return false;
        }
        has_update |= new.version != old.version && (is_derived || is_ruled_out);
    }
    has_update
}

/// Whether two entries have the same version, but the hashes of different releases.
pub(super) fn contradicts(one: &ProviderLock, other: &ProviderLock) -> bool {
    if one.version != other.version || one.hashes.is_empty() {
        return false;
    }

    // Entries for different platforms have different `h1:` hashes, but the publisher's checksums.
    let has_checksums_of = |lock: &ProviderLock, part: &ProviderLock| {
        let mut checksums = part.hashes.iter().filter(|hash| hash.scheme() == HashScheme::Zh);
        checksums.all(|hash| lock.hashes.contains(hash))
    };
    let has_common_hash = one.hashes.iter().any(|hash| other.hashes.contains(hash));

    !has_common_hash || !(has_checksums_of(one, other) || has_checksums_of(other, one))
}
