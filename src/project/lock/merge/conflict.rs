//! Finds the conflicts in lock files, and parses their sides.

use std::path::PathBuf;

use provender_configuration::RootModule;
use provender_configuration::lockfile::{
    LockFilePath, LockFileText, ModuleLock, NonCanonicalConstraints, ProviderLocks, RepeatedEntries,
};
use provender_foundation::diagnostic::{Diagnostic, UserDisplay};
use provender_foundation::fs;
use provender_foundation::hcl::{HclFileError, find_conflict_marker};

use crate::lock::merge::stages::{RESTORE_HINT, Stages, StagesByPath};

/// A lock file with conflict markers, or with an entry that a clean merge has left twice.
#[derive(Debug, Clone)]
pub(super) struct Conflict {
    /// The real path.
    pub(super) path: PathBuf,
    pub(super) text: String,
    pub(super) has_markers: bool,
    /// Whether its root module writes this very file, and not one that takes its place.
    pub(super) is_own: bool,
}

/// The conflicts of a root module: in the dependency lock file, and in the module lock.
pub(super) type Conflicts = [Option<Conflict>; 2];

/// A file that cannot be read has no conflict here, and fails the run later. Blocks the thread.
pub(super) fn find_conflicts(root: &RootModule) -> Conflicts {
    [
        Conflict::find(root, &root.lock_files.providers, provider_parser(root)),
        Conflict::find(root, &root.lock_files.modules, ModuleLock::parse_side),
    ]
}

pub(super) fn provider_parser(
    root: &RootModule,
) -> impl Fn(&str, RepeatedEntries) -> Result<ProviderLocks, HclFileError> {
    let constraints = NonCanonicalConstraints::Accept;
    move |text, repeated| ProviderLocks::parse_side(text, root.tool, constraints, repeated)
}

impl Conflict {
    fn find<T>(
        root: &RootModule,
        LockFilePath { current, own, .. }: &LockFilePath,
        parse: impl Fn(&str, RepeatedEntries) -> Result<T, HclFileError>,
    ) -> Option<Self> {
        let file = LockFileText::read(current, Some(&root.repository)).ok()??;
        let has_markers = find_conflict_marker(&file.text).is_some();
        let is_valid = |repeated| parse(&file.text, repeated).is_ok();
        let has_conflict = has_markers
            || (!is_valid(RepeatedEntries::Refuse) && is_valid(RepeatedEntries::TakeSecond));
        if !has_conflict || file.outside_error.is_some() {
            return None;
        }

        let is_own = current == own.unchecked() && !current.is_symlink();
        Some(Self { path: fs::canonicalize(current).ok()?, text: file.text, has_markers, is_own })
    }

    /// Parses the sides, each with its first and with its second entries. They are in git's `stages`, or
    /// else both are the file itself.
    pub(super) fn sides<T: Default>(
        &self,
        stages: &StagesByPath,
        parse: impl Fn(&str, RepeatedEntries) -> Result<T, HclFileError>,
    ) -> Result<Stages<[T; 2]>, Diagnostic> {
        let parse_both = |text: &str| -> Result<_, HclFileError> {
            Ok([
                parse(text, RepeatedEntries::TakeFirst)?,
                parse(text, RepeatedEntries::TakeSecond)?,
            ])
        };
        if !self.has_markers {
            let ours = parse_both(&self.text)?;
            let theirs = parse_both(&self.text)?;
            return Ok(Stages { ours, theirs, ..Stages::default() });
        }

        let Stages { base, ours, theirs } = stages[&self.path].as_ref().map_err(Clone::clone)?;
        let parse_side = |text: &str, side: &str| {
            parse_both(text).map_err(|error| {
                let message = format!("cannot read {side} side of `{}`", self.path.user_display());
                Diagnostic::from(error).context(message).hint(RESTORE_HINT)
            })
        };

        // Git merges several ancestors into one, which may have markers of its own.
        Ok(Stages {
            base: parse_both(base).unwrap_or_default(),
            ours: parse_side(ours, "our")?,
            theirs: parse_side(theirs, "their")?,
        })
    }
}
