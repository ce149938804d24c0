//! Chooses the directory for large temporary files, such as clones and unpacked modules.
//!
//! The system's directory is often small or in memory, so a command that works on a directory
//! mirror uses the mirror's parent. It never uses the mirror itself, and files with credentials stay
//! in the system's directory (promise 5).

use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use provender_foundation::fs::{
    ConfinedPath, TempDir, available_space, canonicalize, is_mount_point, try_remove_stale_temps,
};
use provender_settings::{Environment, temp_dir};

/// If the mirror's disk has fewer free bytes than this, temporary files go to the system's
/// directory, provided that it has more space.
const LOW_SPACE: u64 = 1 << 30;

/// The directory for the temporary files of a run.
#[derive(Debug, Default)]
pub(super) struct TempLocation {
    system: PathBuf,
    mirror: OnceLock<PathBuf>,
    /// The mirror's parent directory, which is tested on first use; `None` if it is unsuitable.
    beside_mirror: OnceLock<Option<PathBuf>>,
}

impl TempLocation {
    pub(super) fn new(environment: &Environment) -> Self {
        // Canonicalize the path. A module that is unpacked here may only read files below its
        // canonical directory, so `path.module` must be canonical too.
        let system = temp_dir(environment);

        Self { system: canonicalize(&system).unwrap_or(system), ..Self::default() }
    }

    /// Prefers the parent of `mirror` for temporary files. Only the first call has an effect.
    ///
    /// `mirror` is absolute, has no symlinks, and need not exist.
    pub(super) fn prefer_beside(&self, mirror: &Path) {
        self.mirror.get_or_init(|| mirror.to_owned());
    }

    pub(super) fn dir(&self) -> &Path {
        let Some(mirror) = self.mirror.get() else { return &self.system };

        let beside_mirror = self.beside_mirror.get_or_init(|| self.suitable_parent(mirror));
        beside_mirror.as_deref().unwrap_or(&self.system)
    }

    /// The directory for temporary files with secrets; `None` if [`Self::dir`] is not beside a mirror.
    pub(super) fn secrets_dir(&self) -> Option<PathBuf> {
        (self.dir() != self.system).then(|| self.system.clone())
    }

    fn suitable_parent(&self, mirror: &Path) -> Option<PathBuf> {
        let parent = mirror.ancestors().skip(1).find(|dir| dir.is_dir())?;
        if !is_writable(parent) {
            return None;
        }

        // A killed run leaves its files with secrets here, and the next one may need no git.
        try_remove_stale_temps(&ConfinedPath::new(&self.system));

        let is_nearly_full = available_space(parent)
            .zip(available_space(&self.system))
            .is_some_and(|(beside, system)| beside < LOW_SPACE.min(system));

        // The parent of a mount point is on another disk than the mirror.
        if (is_nearly_full || is_mount_point(mirror)) && is_writable(&self.system) {
            return None;
        }

        Some(parent.to_owned())
    }
}

/// Whether a temporary directory can be created in `dir`. Also removes leftovers of killed runs.
fn is_writable(dir: &Path) -> bool {
    TempDir::create_scratch_in(dir).inspect_err(|error| tracing::info!("{error}")).is_ok()
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use super::*;

    #[test]
    fn run_beside_a_mirror_removes_the_secrets_of_a_killed_one() {
        let [system, disk] = [(); 2].map(|()| tempfile::tempdir().unwrap());
        let leftover = system.path().join(".provender-0123456789.tmp");
        std::fs::create_dir(&leftover).unwrap();
        let in_use = TempDir::create_private_in(&ConfinedPath::new(system.path())).unwrap();

        let location = TempLocation {
            system: system.path().to_owned(),
            mirror: OnceLock::from(disk.path().join("mirror")),
            beside_mirror: OnceLock::new(),
        };
        location.dir();

        assert!(!leftover.exists());
        assert!(in_use.path().unchecked().exists());
    }
}
