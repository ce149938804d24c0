//! `verify --fix` for the modules of a mirror: repairs what can be repaired by fetching the same
//! bytes again, or by writing a new list. Evidence is never deleted. A repository with damaged
//! objects is cloned again, as by `mirror --check`.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use super::MirrorModulesRequest;
use super::expected::Expected;
use super::far_side::{CLIENT_DIR, README_NAME, write_far_side};
use super::packages::{Packages, expect_same, kept_file};
use super::rules::DeniedModules;
use crate::address::{ModuleSource, PackagePlace, RemoteModule};
use crate::document::ModuleEvidence;
use crate::failure::{Diagnostic, ExitCode};
use crate::http::SpecifiedBy;
use crate::ops::module_mirror::packages::mirror_error;
use crate::ops::{ModuleOrigins, Remedy, Reporter, Verification};
use crate::registry::NamedModule;
use crate::source::{CheckoutPart, GitSource, ServedRepository};
use crate::store::{MirrorError, MirrorStore, ModuleInventory, ModuleMirror};

/// Repairs the problems that were found in the modules of the mirror `documents`, and returns the
/// errors.
pub async fn fix_modules(
    origins: &ModuleOrigins,
    documents: &MirrorStore,
    reporter: &dyn Reporter,
    request: &MirrorModulesRequest,
    found: &Verification,
) -> Vec<Diagnostic> {
    let mendable = found.remaining().filter(|it| it.kind.remedy() == Remedy::Mend);
    let (store, root) = (documents.modules(), documents.root());
    let below = |path: &PathBuf| Some(path.strip_prefix(&root).ok()?.to_owned());
    let paths: BTreeSet<PathBuf> =
        mendable.filter_map(|it| it.path.as_ref().and_then(below)).collect();
    let places = [
        store.registry_dir(),
        store.archives_dir(),
        store.repositories_dir(),
        CLIENT_DIR.into(),
        README_NAME.into(),
    ];
    if !paths.iter().any(|path| places.iter().any(|place| path.starts_with(place))) {
        return Vec::new();
    }
    let packages = Packages::new(origins, documents, reporter, request);
    let work = async {
        let applied = packages.apply_rules(&DeniedModules::new()).await.all;
        let inventory = packages.in_store(ModuleInventory::of).await?;
        let fixing = Fixing { packages, paths };
        let mut failures = fixing.all(&inventory).await;
        failures.extend(applied);
        write_far_side(documents, None, reporter).await?;
        Ok::<_, MirrorError>(failures)
    };
    work.await.unwrap_or_else(|error| vec![error.into()])
}

struct Fixing<'f> {
    packages: Packages<'f>,
    /// Paths with problems, from the mirror's root.
    paths: BTreeSet<PathBuf>,
}

impl Fixing<'_> {
    async fn all(&self, inventory: &ModuleInventory) -> Vec<Diagnostic> {
        let mut failures = Vec::new();
        for (addr, version, dir) in &inventory.modules {
            let is_listed = !self.is_about(&self.packages.store.module_dir(addr).join("versions"));
            if is_listed && !self.is_below(dir) {
                continue;
            }
            let mended = async {
                self.restate(dir).await?;
                self.packages.mend_module(addr, version).await.map_err(Diagnostic::from)
            };
            let mended = mended.await;
            if mended.as_ref().is_err_and(is_away) {
                let archive = self.packages.store.module_archive(addr, version);
                let evidence = self.packages.evidence_in(dir).await;
                failures.extend(self.delete_damaged(archive, evidence).await.err());
            }
            failures.extend(failure(format!("module `{addr}` {version}"), mended));
        }
        for path in &self.paths {
            let mended = self.other(path).await;
            if mended.as_ref().is_err_and(is_away)
                && path.starts_with(self.packages.store.archives_dir())
            {
                let evidence = self.packages.evidence_of(path).await;
                failures.extend(self.delete_damaged(path.clone(), evidence).await.err());
            }
            let place = self.packages.store.place(path);
            failures.extend(failure(format!("`{}`", place.display()), mended));
        }
        failures
    }

    /// Deletes a damaged archive that cannot be fetched, so that the next disk brings it.
    async fn delete_damaged(
        &self,
        archive: PathBuf,
        evidence: Result<ModuleEvidence, MirrorError>,
    ) -> Result<(), Diagnostic> {
        let (evidence, place) = (evidence?, self.packages.store.place(&archive));
        let (_turn, lock) = self.packages.lock().await?;
        let delete = move |store: &ModuleMirror| store.delete_damaged(&lock, &archive, &evidence);
        if self.packages.in_store(delete).await? {
            tracing::warn!(
                "deleted the damaged archive `{}`; the next run of `mirror` that finds it brings it again",
                place.display()
            );
        }
        Ok(())
    }

    /// Rewrites the response to `download`, which only repeats evidence. Removes an unreadable
    /// list, because it can be generated from the modules that are present.
    async fn restate(&self, dir: &Path) -> Result<(), Diagnostic> {
        let dir = dir.to_owned();
        let (_turn, lock) = self.packages.lock().await?;
        self.packages.in_store(move |store| store.restate(&lock, &dir)).await?;
        Ok(())
    }

    /// Repairs archives, and repositories with their lists.
    async fn other(&self, path: &Path) -> Result<(), Diagnostic> {
        let store = &self.packages.store;
        let is_repository = |dir: &&Path| dir.extension().is_some_and(|it| it == "git");
        if path.starts_with(store.repositories_dir())
            && let Some(bare) = path.ancestors().find(is_repository)
        {
            if path == bare {
                return self.clone_again(bare).await;
            }
            let _lock = self.packages.lock_repositories().await?;
            let bare = ServedRepository::new(store.tree(), bare);
            self.packages.origins.getter.git.restate(&bare).await?;
            return Ok(());
        }
        if !path.starts_with(store.archives_dir()) {
            return Ok(());
        }
        let evidence = self.packages.evidence_of(path).await?;
        let Some(module) = evidence.sources.first().and_then(|url| self.source(url)) else {
            return Ok(());
        };
        let getter = &self.packages.origins.getter;
        let (fetched, _) = getter.fetch_archive(&module, &store.tree().staging(path)).await?;
        let kept = kept_file(fetched.path())?;
        let (_turn, _lock) = self.packages.lock().await?;
        expect_same(&self.packages.evidence_of(path).await?, kept, &store.place(path))?;
        let path = path.to_owned();
        Ok(self.packages.in_store(move |store| store.tree().put(fetched, &path)).await?)
    }

    /// Clones a damaged repository again from the URL in its evidence, if that URL belongs to this
    /// place.
    async fn clone_again(&self, bare: &Path) -> Result<(), Diagnostic> {
        let store = &self.packages.store;
        let evidence = self.packages.evidence_in(bare).await?;
        for url in evidence.sources {
            let module = RemoteModule::parse_full(&format!("git::{url}"), self.packages.tool);
            let by = SpecifiedBy::Others;
            let Some(module) = module.ok().map(|module| NamedModule { module, by }) else {
                continue;
            };
            let source = GitSource::of(&module)?;
            let place = PackagePlace::of_repository(&source.url_with_user())?;
            if store.repository(&place) == bare {
                let part = CheckoutPart::of(source);
                let anything = Expected::default();
                self.packages.clone_or_update(&part, &place, &anything).await?;
                return Ok(());
            }
        }
        Ok(())
    }

    /// The source of an archive, whose format does not matter here; `None` if a secret was removed
    /// from the URL.
    fn source(&self, url: &str) -> Option<NamedModule> {
        let separator = if url.contains('?') { '&' } else { '?' };
        let text = format!("{url}{separator}archive=zip");
        match ModuleSource::parse(&text, self.packages.tool).ok()? {
            ModuleSource::Remote(module) if !url.contains("***") => {
                let by = SpecifiedBy::Others;
                Some(NamedModule { module, by })
            }
            ModuleSource::Remote(_) | ModuleSource::Registry(_) | ModuleSource::Local(_) => None,
        }
    }

    fn is_about(&self, path: &Path) -> bool {
        self.paths.contains(path)
    }

    fn is_below(&self, dir: &Path) -> bool {
        self.paths.iter().any(|path| path.starts_with(dir))
    }
}

/// Whether a package could not be fetched. If it could, but is another one, people have to find out why.
fn is_away(error: &Diagnostic) -> bool {
    error.exit_code() != ExitCode::Verification
}

fn failure(label: String, mended: Result<(), Diagnostic>) -> Option<Diagnostic> {
    mended.err().map(|error| mirror_error(label, error))
}
