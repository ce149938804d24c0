//! The files of a root module that are in the checkout.

use provender_configuration::lockfile::NonCanonicalConstraints;
use provender_configuration::{ModuleWalk, RootModule, UnsupportedSyntax};
use provender_foundation::diagnostic::Diagnostic;
use provender_packages::module::{read_module_lock, start_walk};

use crate::resolve::resolved::LoadedLocks;
use crate::roots::{DependencyScope, read_locks_with};
use crate::tool_change::refuse_detected_tool;

/// The local configuration and the lock files of a root module, before any module is downloaded.
pub(crate) struct ParsedRoot {
    /// The module walk, after reading the root module and its local modules. `None` if only
    /// providers are in scope.
    pub(crate) walk: Option<ModuleWalk>,
    pub(crate) locks: LoadedLocks,
}

/// Why a root module is read. This decides which mistakes in its files are errors.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ParsePurpose {
    /// Like `init`, this rejects a lock file whose constraints are not in their canonical form.
    Install,
    /// Accepts non-canonical constraints in the lock file, since `lock` rewrites them.
    Resolve,
    /// For finding the packages that a mirror needs. Accepts a root module without configuration
    /// files, which may be generated later, if it has a dependency lock file.
    Mirror,
}

impl ParsedRoot {
    /// Warns about the lock entries that have parts which are not understood.
    pub(super) fn warn_about_extended_entries(&self) {
        for addr in self.locks.on_disk.other_blocks.extended_providers() {
            let cause = UnsupportedSyntax::new(format!("a part of the lock entry of `{addr}`"));
            tracing::warn!("{cause}; that part stays until the version changes");
        }
    }

    /// Reads everything but [`LoadedLocks::usable`]. Has no effects, so any thread may do it.
    /// Blocks the thread.
    ///
    /// Fails if `root` is unreadable, invalid or empty, if a lock file is invalid, or if its tool is
    /// a guess that the dependency lock file contradicts.
    pub(super) fn read(
        root: &RootModule,
        scope: DependencyScope,
        purpose: ParsePurpose,
    ) -> Result<Self, Diagnostic> {
        let locks = LoadedLocks {
            shares_providers: root.lock_files.providers.source_dir().is_some(),
            shares_modules: root.lock_files.modules.source_dir().is_some(),
            // `install` writes no lock file for a unit, and a mirror ignores those of third parties.
            is_never_written: match purpose {
                ParsePurpose::Install => root.is_unit_or_stack(),
                ParsePurpose::Resolve => false,
                ParsePurpose::Mirror => !root.is_first_party,
            },
            ..LoadedLocks::default()
        };
        let mut files = Self { walk: None, locks };

        if scope != DependencyScope::Providers {
            let walk = if purpose == ParsePurpose::Mirror && root.lock_files.providers.exists() {
                ModuleWalk::start(root, &root.inputs())?
            } else {
                start_walk(root)?
            };

            files.walk.insert(walk).advance();
            files.locks.modules = read_module_lock(root)?;
        }

        if scope != DependencyScope::Modules {
            let constraints = match purpose {
                ParsePurpose::Install => NonCanonicalConstraints::Reject,
                ParsePurpose::Resolve | ParsePurpose::Mirror => NonCanonicalConstraints::Accept,
            };
            files.locks.on_disk = read_locks_with(root, constraints)?;
        }

        refuse_detected_tool(root, &files.locks, None)?;
        Ok(files)
    }
}
