//! The loop over the root modules of a run, for every command that follows module calls.
//!
//! The root modules of a batch advance together, so that their downloads overlap. Batches have a
//! fixed length. Otherwise timing or `--jobs` could change the output, and the hosts that may get
//! the user's credentials (promise 6).

use futures_util::StreamExt;
use tokio::sync::mpsc;

use provender_configuration::lockfile::NonCanonicalConstraints;
use provender_configuration::{ModuleWalk, RootModule, UnsupportedSyntax};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::task::{read_ahead, share_large_stack};
use provender_packages::module::{read_module_lock, start_walk};
use provender_packages::report::Reporter;

use crate::resolve::resolved::LoadedLocks;
use crate::roots::{DependencyScope, read_locks_with};
use crate::tool_change::refuse_detected_tool;

/// The number of root modules in a batch. Their parsed files are in memory at once, and `install`
/// holds a file lock for each of them.
const BATCH_LEN: usize = 64;

/// Root modules that advance together, each with its files or the reason why they are unusable.
pub(crate) type Batch<'r, R> = Vec<(&'r R, Result<ParsedRoot, Diagnostic>)>;

/// Reads `roots` on all cores, and passes them to `follow_calls` in batches. Returns its results in
/// the order of `roots`.
pub(crate) async fn run_in_batches<'r, R, T>(
    roots: &'r [R],
    module: impl Fn(&'r R) -> &'r RootModule,
    scope: DependencyScope,
    purpose: ParsePurpose,
    reporter: &dyn Reporter,
    mut follow_calls: impl AsyncFnMut(Batch<'r, R>) -> Vec<T>,
) -> Vec<T> {
    // Read in the background, about one batch ahead.
    let read =
        move |root: RootModule| share_large_stack(|| ParsedRoot::read(&root, scope, purpose));
    let modules: Vec<RootModule> = roots.iter().map(module).cloned().collect();
    let mut all = read_ahead(modules, read).boxed();
    let (sender, mut reader) = mpsc::channel(BATCH_LEN);
    tokio::spawn(async move {
        while let Some(files) = all.next().await {
            if sender.send(files).await.is_err() {
                break;
            }
        }
    });

    // A mirror compares a package with the locks of all root modules before it stores it.
    let batch_len = if purpose == ParsePurpose::Mirror { usize::MAX } else { BATCH_LEN };
    let mut results = Vec::new();
    for chunk in roots.chunks(batch_len) {
        reporter.on_root_start(results.len(), roots.len());

        let mut batch = Vec::new();
        for root in chunk {
            let files = reader.recv().await.expect("each root module has a result");
            batch.push((root, files.inspect(ParsedRoot::warn_about_extended_entries)));
        }
        results.extend(Box::pin(follow_calls(batch)).await);

        // Reading blocks, so this gives the runtime a chance to notice an interruption.
        tokio::task::yield_now().await;
    }
    results
}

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
    fn warn_about_extended_entries(&self) {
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
    fn read(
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
