//! The rules for hidden directories, which the search enters only for a lock file that git tracks.

use std::path::Path;

use provender_foundation::fs::{WalkLimits, walk};

use crate::discovery::entries::DirEntries;
use crate::discovery::git_status::is_lock_file;
use crate::discovery::walk::{DiscoveryWalk, QueuedDir, display_name};
use crate::terragrunt::STACK_LOCKS_DIR;
use crate::working_copy::DOWNLOAD_DIR;

/// The hidden directories whose lock files never belong to a root module in them.
const INTERNAL_DIRS: [&str; 4] = [".git", ".terraform/modules", DOWNLOAD_DIR, STACK_LOCKS_DIR];

impl DiscoveryWalk<'_> {
    /// Lets the search enter a hidden directory only on its way to a lock file that git tracks.
    pub(super) fn apply_rules_for_hidden_dirs(
        &mut self,
        queued: &QueuedDir,
        entries: &mut DirEntries,
    ) {
        let mut hidden = std::mem::take(&mut entries.hidden_dirs);
        if queued.is_hidden {
            hidden.append(&mut entries.dirs);
            entries.links.clear();
        }

        if queued.link.is_some() {
            return;
        }

        // Beside a configuration, `.terraform` is its data directory. Elsewhere, it may have one.
        if entries.has_config_files || entries.marker.is_some() {
            hidden.retain(|name| name != ".terraform");
        }
        hidden.retain(|name| !is_internal(&queued.relative.join(name)));

        for name in hidden {
            match self.tracked_locks.has_any_below(&queued.real.join(&name)) {
                Some(true) => entries.dirs.push(name),
                Some(false) => {}
                None => self.record_uncertain_dirs(&queued.relative.join(name)),
            }
        }
    }

    /// Records the directories with a lock file in and below the `hidden` one, except excluded ones.
    fn record_uncertain_dirs(&mut self, hidden: &Path) {
        if self.excludes(hidden) {
            return;
        }

        let top = self.real_top.clone();
        let mut entries = walk(&top.join(hidden), WalkLimits::default());
        while let Some(entry) = entries.next() {
            // The search would not enter an unreadable hidden directory, either.
            let Ok(entry) = entry else { continue };
            let Ok(path) = entry.path().strip_prefix(&top) else { continue };

            if is_lock_file(entry.file_name()) {
                self.uncertain_hidden_dirs.extend(path.parent().map(display_name));
            } else if entry.file_type().is_dir() && (is_internal(path) || self.excludes(path)) {
                entries.exclude(&entry);
            }
        }
    }
}

fn is_internal(dir: &Path) -> bool {
    INTERNAL_DIRS.iter().any(|internal| dir.ends_with(internal))
}
