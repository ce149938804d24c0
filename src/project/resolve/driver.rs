//! The loop over the root modules of a run, for every command that follows module calls.
//!
//! The root modules of a batch advance together, so that their downloads overlap. Batches have a
//! fixed length. Otherwise timing or `--jobs` could change the output, and the hosts that may get
//! the user's credentials (promise 6).

use futures_util::StreamExt;
use tokio::sync::mpsc;

use provender_configuration::RootModule;
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::task::{read_ahead, share_large_stack};
use provender_packages::report::Reporter;

use crate::resolve::parsed_root::{ParsePurpose, ParsedRoot};
use crate::roots::DependencyScope;

/// The number of root modules in a batch. Their parsed files are in memory at once, and `install`
/// holds a file lock for each of them.
const BATCH_LEN: usize = 64;

/// Root modules that advance together, each with its files or the reason why they are unusable.
pub(crate) type Batch<'r, R> = Vec<(&'r R, Result<ParsedRoot, Diagnostic>)>;

/// Reads root modules on all cores, and passes them to a command in batches.
pub(crate) struct RootBatcher<'d> {
    pub(crate) scope: DependencyScope,
    pub(crate) purpose: ParsePurpose,
    pub(crate) reporter: &'d dyn Reporter,
}

impl RootBatcher<'_> {
    /// Returns the results of `follow_calls` for all batches, in the order of `roots`.
    pub(crate) async fn run<'r, R, T>(
        &self,
        roots: &'r [R],
        module: impl Fn(&'r R) -> &'r RootModule,
        mut follow_calls: impl AsyncFnMut(Batch<'r, R>) -> Vec<T>,
    ) -> Vec<T> {
        let mut reader = self.start_reading(roots.iter().map(module).cloned().collect());

        let mut results = Vec::new();
        for chunk in roots.chunks(self.batch_len()) {
            self.reporter.on_root_start(results.len(), roots.len());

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

    fn batch_len(&self) -> usize {
        match self.purpose {
            ParsePurpose::Install | ParsePurpose::Resolve => BATCH_LEN,
            // A mirror compares a package with the locks of all root modules before it stores it.
            ParsePurpose::Mirror => usize::MAX,
        }
    }

    /// Reads `roots` in the background, about one batch ahead of the receiver.
    fn start_reading(
        &self,
        roots: Vec<RootModule>,
    ) -> mpsc::Receiver<Result<ParsedRoot, Diagnostic>> {
        let Self { scope, purpose, .. } = *self;
        let read =
            move |root: RootModule| share_large_stack(|| ParsedRoot::read(&root, scope, purpose));
        let mut all = read_ahead(roots, read).boxed();

        let (sender, receiver) = mpsc::channel(BATCH_LEN);
        tokio::spawn(async move {
            while let Some(files) = all.next().await {
                if sender.send(files).await.is_err() {
                    break;
                }
            }
        });

        receiver
    }
}
