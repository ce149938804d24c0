//! Copies a cached repository for all of its calls while the server is asked whether the ref has moved.
//!
//! Without a lock entry, that request comes before the first call is installed, and takes about as long
//! as writing the files of dozens of calls. The copies are hidden, and are deleted unless the first
//! call gets the same commit from the cache.

use tokio::sync::OnceCell;

use provender_foundation::fs::{
    self, ConfinedPath, CopyOptions, DiskError, Durability, RepeatedCopy, TempDir,
};
use provender_foundation::hash::PackageIdentity;
use provender_foundation::task::{parallel_map, run_blocking};

use crate::cache::{ModuleCache, ModulePointer};
use crate::module::fetch::cached_fetcher::CachedModuleFetcher;
use crate::module::install::modules_dir::ModulesDir;
use crate::module::job::ResolvedModuleJob;

/// The name of the complete package among the copies. No call's name starts with a dot.
const ORIGINAL_NAME: &str = ".package";

/// The copies for the calls of one package in one root module. The default value has none.
#[derive(Default)]
pub(crate) struct EarlyCopies {
    /// The cached commit that is copied.
    source: Option<(ModuleCache, ModulePointer)>,
    /// The directories of the further calls.
    targets: Vec<ConfinedPath>,
    /// Has a copy under the name of each target; `None` if there are no copies.
    staged: OnceCell<Option<TempDir>>,
}

impl EarlyCopies {
    /// Finds out whether `calls`, which need one package, are worth early copies. Writes nothing.
    pub(crate) async fn plan(
        fetcher: &CachedModuleFetcher<'_>,
        calls: &[ResolvedModuleJob],
        modules_dir: &ModulesDir,
    ) -> Self {
        let [first, others @ ..] = calls else { return Self::default() };
        if others.is_empty() {
            return Self::default();
        }

        let targets = others.iter().map(|other| modules_dir.package_dir(&other.job.call.key));
        let source = fetcher.unconfirmed_commit(first).await;
        Self { source, targets: targets.collect(), staged: OnceCell::new() }
    }

    /// Writes the copies, once. A failure is only logged, because each call then makes its own.
    pub(crate) async fn stage(&self) -> Option<&TempDir> {
        self.staged.get_or_init(|| self.write()).await.as_ref()
    }

    async fn write(&self) -> Option<TempDir> {
        let (cache, pointer) = self.source.clone()?;
        let targets = self.targets.clone();

        let staged = run_blocking(move || {
            let dir = TempDir::create_beside(&targets[0])?;
            let original = dir.path().join(ORIGINAL_NAME);
            fs::create_dir_all(&original)?;
            if !cache.copy_to(&pointer, &original).is_ok_and(|is_intact| is_intact) {
                return Ok(None);
            }

            let copier = RepeatedCopy::default();
            let copies = parallel_map(&targets, |target| {
                let copy = staged_path(&dir, target);
                fs::create_dir_all(&copy)?;
                copier.copy(original.unchecked(), &copy, CopyOptions::VISIBLE)
            });
            copies.into_iter().collect::<Result<(), DiskError>>().map(|()| Some(dir))
        });
        staged.await.inspect_err(|error| tracing::info!("{error}")).ok()?
    }

    /// Moves the copy for `target` into place, as a second use of the cached package `identity`.
    /// Returns `false` if there is no such copy.
    pub(super) async fn persist(
        &self,
        identity: &PackageIdentity,
        target: &ConfinedPath,
    ) -> Result<bool, DiskError> {
        let is_copied =
            self.source.as_ref().is_some_and(|(_, copied)| copied.identity == *identity);
        let (true, Some(dir)) = (is_copied, self.stage().await) else { return Ok(false) };

        let copy = staged_path(dir, target);
        let target = target.clone();
        run_blocking(move || fs::move_into_place(&copy, &target, Durability::Unsynced)).await?;
        Ok(true)
    }
}

fn staged_path(dir: &TempDir, target: &ConfinedPath) -> ConfinedPath {
    dir.path().join(target.file_name().unwrap_or_default())
}
