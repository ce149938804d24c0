//! Reads the files in the checkout for many root modules, on all cores.
//!
//! This has no effects. Requests, writes and warnings follow for one root module after another, so
//! neither the output nor the hosts that count as the user's (promise 6) depend on timing.

use futures_util::StreamExt;
use futures_util::stream::LocalBoxStream;

use provender_configuration::lockfile::NonCanonicalConstraints;
use provender_configuration::{ModuleWalk, NotUnderstood, RootModule};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::task::{read_ahead, share_large_stack};
use provender_packages::module::{read_module_lock, start_walk};
use provender_packages::report::Warnings;

use crate::resolve::resolved::RootLocks;
use crate::roots::{DependencyScope, adopt_terraform_locks, read_locks_with};

/// What is known about a root module without any package.
pub(crate) struct RootFiles {
    /// The module walk, after reading the root module and its local modules. `None` if only
    /// providers are in scope.
    pub(crate) walk: Option<ModuleWalk>,
    pub(crate) locks: RootLocks,
}

/// What the files are read for, which decides what is invalid.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ReadFor {
    /// Like `init`, this rejects a lock file whose constraints are not in their canonical form.
    Install,
    /// `lock` rewrites the constraints, and nothing else depends on their form.
    Resolve,
    /// A dependency lock file also stands in for configuration files that are absent, such as
    /// generated ones.
    Needs,
}

/// Returns the [`RootFiles`] of root modules in their order, and reads the next ones meanwhile.
pub(crate) struct RootFilesReader(LocalBoxStream<'static, Result<RootFiles, Diagnostic>>);

impl RootFilesReader {
    pub(crate) fn new(roots: Vec<RootModule>, scope: DependencyScope, purpose: ReadFor) -> Self {
        let read =
            move |root: RootModule| share_large_stack(|| RootFiles::read(&root, scope, purpose));
        Self(read_ahead(roots, read).boxed_local())
    }

    /// The files of `root`, which must be the next root module.
    ///
    /// Fails if it is unreadable, invalid or empty, or if a lock file is invalid.
    pub(crate) async fn next(&mut self, root: &RootModule) -> Result<RootFiles, Diagnostic> {
        let mut files = self.0.next().await.expect("each root module has a result")?;

        let on_disk = files.locks.on_disk.clone();
        for addr in on_disk.other_blocks.extended_providers() {
            let cause = NotUnderstood(format!("a part of the lock entry of `{addr}`"));
            tracing::warn!("{cause}; that part stays until the version changes");
        }

        files.locks.usable = adopt_terraform_locks(on_disk, root.tool, Warnings::Show);
        Ok(files)
    }
}

impl RootFiles {
    /// Reads everything but [`RootLocks::usable`], which may cause warnings. Blocks.
    fn read(
        root: &RootModule,
        scope: DependencyScope,
        purpose: ReadFor,
    ) -> Result<Self, Diagnostic> {
        let locks = RootLocks {
            shares_providers: root.lock_files.providers.source_dir().is_some(),
            shares_modules: root.lock_files.modules.source_dir().is_some(),
            ..RootLocks::default()
        };
        let mut files = Self { walk: None, locks };

        if scope != DependencyScope::Providers {
            let walk = if purpose == ReadFor::Needs && root.lock_files.providers.exists() {
                ModuleWalk::start(root, &root.inputs())?
            } else {
                start_walk(root)?
            };

            files.walk.insert(walk).advance();
            files.locks.modules = read_module_lock(root)?;
        }

        if scope != DependencyScope::Modules {
            let constraints = match purpose {
                ReadFor::Install => NonCanonicalConstraints::Reject,
                ReadFor::Resolve | ReadFor::Needs => NonCanonicalConstraints::Accept,
            };
            files.locks.on_disk = read_locks_with(root, constraints)?;
        }

        Ok(files)
    }
}
