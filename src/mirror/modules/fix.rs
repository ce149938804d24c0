//! `verify --fix` for the modules of a mirror: repairs what can be repaired by fetching the same
//! bytes again, or by writing a new list. Evidence is never deleted. A repository with damaged
//! objects is cloned again, as by `mirror --check`.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use crate::address::{ModuleSource, RemoteModule};
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::git::{CheckoutJob, GitSource};
use crate::http::SpecifiedBy;
use crate::mirror::format::ModuleCatalogEntry;
use crate::mirror::git::ServedRepository;
use crate::mirror::modules::client_config::{CLIENT_DIR, README_NAME, write_client_config};
use crate::mirror::modules::expected::ExpectedModule;
use crate::mirror::modules::request::MirrorModulesRequest;
use crate::mirror::modules::rules::DeniedModules;
use crate::mirror::modules::writer::{
    ModuleMirrorWriter, check_unchanged, mirror_error, stored_file,
};
use crate::mirror::package_path::MirrorPackagePath;
use crate::mirror::store::{MirrorError, MirrorStore, ModuleInventory, ModuleMirror};
use crate::module::ModuleResolver;
use crate::registry::SpecifiedModule;
use crate::report::{Fixability, Reporter, VerifyReport};

/// Repairs the problems that were found in the modules of the mirror `documents`, and returns the
/// errors.
pub(crate) async fn fix_modules(
    origins: &ModuleResolver,
    documents: &MirrorStore,
    reporter: &dyn Reporter,
    request: &MirrorModulesRequest,
    found: &VerifyReport,
) -> Vec<Diagnostic> {
    let repairable = found.remaining().filter(|it| it.kind.fixability() == Fixability::Automatic);
    let (store, root) = (documents.modules(), documents.root());
    let below = |path: &PathBuf| Some(path.strip_prefix(&root).ok()?.to_owned());
    let paths: BTreeSet<PathBuf> =
        repairable.filter_map(|it| it.path.as_ref().and_then(below)).collect();
    let locations = [
        store.registry_dir(),
        store.archives_dir(),
        store.repositories_dir(),
        CLIENT_DIR.into(),
        README_NAME.into(),
    ];
    if !paths.iter().any(|path| locations.iter().any(|location| path.starts_with(location))) {
        return Vec::new();
    }
    let packages = ModuleMirrorWriter::new(origins, documents, reporter, request);
    let work = async {
        let applied = packages.apply_rules(&DeniedModules::new()).await.all;
        let inventory = packages.with_store(ModuleInventory::read).await?;
        let fixing = ModuleFixer { packages, paths };
        let mut failures = fixing.all(&inventory).await;
        failures.extend(applied);
        write_client_config(documents, None, reporter).await?;
        Ok::<_, MirrorError>(failures)
    };
    work.await.unwrap_or_else(|error| vec![error.into()])
}

struct ModuleFixer<'f> {
    packages: ModuleMirrorWriter<'f>,
    /// Paths with problems, from the mirror's root.
    paths: BTreeSet<PathBuf>,
}

impl ModuleFixer<'_> {
    async fn all(&self, inventory: &ModuleInventory) -> Vec<Diagnostic> {
        let mut failures = Vec::new();
        for (addr, version, dir) in &inventory.modules {
            let is_listed = !self.is_about(&self.packages.store.module_dir(addr).join("versions"));
            if is_listed && !self.is_below(dir) {
                continue;
            }
            let repaired = async {
                self.regenerate(dir).await?;
                self.packages.repair_module(addr, version).await.map_err(Diagnostic::from)
            };
            let repaired = repaired.await;
            if repaired.as_ref().is_err_and(is_away) {
                let archive = self.packages.store.module_archive(addr, version);
                let catalog_entry = self.packages.read_dir_entry(dir).await;
                failures.extend(self.delete_damaged(archive, catalog_entry).await.err());
            }
            failures.extend(failure(format!("module `{addr}` {version}"), repaired));
        }
        for path in &self.paths {
            let repaired = self.other(path).await;
            if repaired.as_ref().is_err_and(is_away)
                && path.starts_with(self.packages.store.archives_dir())
            {
                let catalog_entry = self.packages.read_archive_entry(path).await;
                failures.extend(self.delete_damaged(path.clone(), catalog_entry).await.err());
            }
            let location = self.packages.store.display_path(path);
            failures.extend(failure(format!("`{}`", location.display()), repaired));
        }
        failures
    }

    /// Deletes a damaged archive that cannot be fetched, so that the next disk brings it.
    async fn delete_damaged(
        &self,
        archive: PathBuf,
        catalog_entry: Result<ModuleCatalogEntry, MirrorError>,
    ) -> Result<(), Diagnostic> {
        let (catalog_entry, location) =
            (catalog_entry?, self.packages.store.display_path(&archive));
        let (_guard, lock) = self.packages.lock().await?;
        let delete =
            move |store: &ModuleMirror| store.delete_damaged(&lock, &archive, &catalog_entry);
        if self.packages.with_store(delete).await? {
            tracing::warn!(
                "deleted the damaged archive `{}`; the next run of `mirror` that finds it brings it again",
                location.display()
            );
        }
        Ok(())
    }

    /// Rewrites the response to `download`, which only repeats evidence. Removes an unreadable
    /// list, because it can be generated from the modules that are present.
    async fn regenerate(&self, dir: &Path) -> Result<(), Diagnostic> {
        let dir = dir.to_owned();
        let (_guard, lock) = self.packages.lock().await?;
        self.packages.with_store(move |store| store.regenerate(&lock, &dir)).await?;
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
            self.packages.origins.getter.git.regenerate(&bare).await?;
            return Ok(());
        }
        if !path.starts_with(store.archives_dir()) {
            return Ok(());
        }
        let catalog_entry = self.packages.read_archive_entry(path).await?;
        let Some(module) = catalog_entry.sources.first().and_then(|url| self.source(url)) else {
            return Ok(());
        };
        let getter = &self.packages.origins.getter;
        let (fetched, _) = getter.fetch_archive(&module, &store.tree().staging_path(path)).await?;
        let kept = stored_file(fetched.path())?;
        let (_guard, _lock) = self.packages.lock().await?;
        check_unchanged(
            &self.packages.read_archive_entry(path).await?,
            kept,
            &store.display_path(path),
        )?;
        let path = path.to_owned();
        Ok(self.packages.with_store(move |store| store.tree().put(fetched, &path)).await?)
    }

    /// Clones a damaged repository again from the URL in its evidence, if that URL belongs to this
    /// place.
    async fn clone_again(&self, bare: &Path) -> Result<(), Diagnostic> {
        let store = &self.packages.store;
        let catalog_entry = self.packages.read_dir_entry(bare).await?;
        for url in catalog_entry.sources {
            let module = RemoteModule::parse_url(&format!("git::{url}"), self.packages.tool);
            let by = SpecifiedBy::ThirdParty;
            let Some(module) =
                module.ok().map(|module| SpecifiedModule { module, specified_by: by })
            else {
                continue;
            };
            let source = GitSource::from_module(&module)?;
            let location = MirrorPackagePath::for_repository(&source.url_with_user())?;
            if store.repository(&location) == bare {
                let part = CheckoutJob::root(source);
                let anything = ExpectedModule::default();
                self.packages.clone_or_update(&part, &location, &anything).await?;
                return Ok(());
            }
        }
        Ok(())
    }

    /// The source of an archive, whose format does not matter here; `None` if a secret was removed
    /// from the URL.
    fn source(&self, url: &str) -> Option<SpecifiedModule> {
        let separator = if url.contains('?') { '&' } else { '?' };
        let text = format!("{url}{separator}archive=zip");
        match ModuleSource::parse(&text, self.packages.tool).ok()? {
            ModuleSource::Remote(module) if !url.contains("***") => {
                let by = SpecifiedBy::ThirdParty;
                Some(SpecifiedModule { module, specified_by: by })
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

fn failure(label: String, repaired: Result<(), Diagnostic>) -> Option<Diagnostic> {
    repaired.err().map(|error| mirror_error(label, error))
}
