//! The files of a root module that are in the checkout.

use provender_configuration::lockfile::NonCanonicalConstraints;
use provender_configuration::{ModuleWalk, RootModule, UnsupportedSyntax};
use provender_foundation::address::Tool;
use provender_foundation::diagnostic::Diagnostic;
use provender_packages::module::{read_module_lock, start_walk};
use provender_packages::report::WarningMode;

use crate::resolve::resolved::LoadedLocks;
use crate::roots::{DependencyScope, adopt_terraform_locks, read_locks_with};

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
    /// Adds [`LoadedLocks::usable`], which may cause warnings.
    pub(super) fn with_usable_locks(mut self, tool: Tool) -> Self {
        let on_disk = self.locks.on_disk.clone();
        for addr in on_disk.other_blocks.extended_providers() {
            let cause = UnsupportedSyntax(format!("a part of the lock entry of `{addr}`"));
            tracing::warn!("{cause}; that part stays until the version changes");
        }

        self.locks.usable = adopt_terraform_locks(on_disk, tool, WarningMode::Show);
        self
    }

    /// Reads everything but [`LoadedLocks::usable`]. Has no effects, so any thread may do it.
    /// Blocks the thread.
    ///
    /// Fails if `root` is unreadable, invalid or empty, or if a lock file is invalid.
    pub(super) fn read(
        root: &RootModule,
        scope: DependencyScope,
        purpose: ParsePurpose,
    ) -> Result<Self, Diagnostic> {
        let locks = LoadedLocks {
            shares_providers: root.lock_files.providers.source_dir().is_some(),
            shares_modules: root.lock_files.modules.source_dir().is_some(),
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

        Ok(files)
    }
}
