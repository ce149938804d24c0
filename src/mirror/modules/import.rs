//! Copies the modules of another mirror directory, which came on a disk, into this one.
//!
//! The disk may have been changed on its way, and modules have no signatures. So it can only add to what
//! this mirror has. Attacks and answers:
//! - *A package that differs from its evidence, or from what this mirror knows*, such as a redirection
//!   in place of an archive: it is refused.
//! - *An archive that writes outside its directory, or fills the disk*: it is unpacked once, with the
//!   usual limits, before it is stored.
//! - *A link in place of an archive*, to have a private file published: refused.
//! - *A repository whose settings run commands, or with links to other repositories*: git reads a copy of
//!   its packs and names, and no link is followed.
//! - *A branch that was set back, or a name that git prefers to a known one*: the mirror keeps what it has.
//! - *Modules of a server that the far side has itself*: see `mirror_hosts`. The run names each package.
//! - *Evidence that cannot be true, and would refuse later disks*: see `disk_evidence`.
//! - *A package that another run adds at the same time*: what is known is read again under the lock.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::Read;
use std::path::Path;
use std::sync::Arc;

use tracing::Instrument;
use url::Url;

use crate::address::{ModuleAddr, RemoteModule, ServicePath};
use crate::archive::{ModuleFormat, unpack_module};
use crate::diagnostic::{Classify as _, Diagnostic, ExitCode};
use crate::fs;
use crate::fs::{DiskError, TempFile, run_blocking};
use crate::git::{CheckoutJob, GitError, GitSource};
use crate::http::{AllowedHosts, SpecifiedBy};
use crate::mirror::format::{ModuleCatalogEntry, StoredFile};
use crate::mirror::git::{FetchPolicy, Publication, RepositoryChange, ServedRepository};
use crate::mirror::modules::import_checks::{
    check_archive, check_module, check_repository, check_same_address, from_import, impossible,
    reconcile,
};
use crate::mirror::modules::mirror_hosts::MirrorHosts;
use crate::mirror::modules::request::MirrorModulesRequest;
use crate::mirror::modules::rules::DeniedModules;
use crate::mirror::modules::writer::{ModuleMirrorWriter, mirror_error};
use crate::mirror::package_path::MirrorPackagePath;
use crate::mirror::store::{MirrorError, MirrorStore, ModuleInventory, ModuleMirror, PresentCheck};
use crate::module::{ModuleFetchError, ModuleResolver};
use crate::registry::SpecifiedModule;
use crate::report::{Action, ModuleOutcome, Reporter, WriteMode, labelled_span};
use crate::version::ModuleVersion;

/// The modules that a mirror already has, by address or place and version.
pub(crate) type KnownModules = BTreeSet<(String, Option<String>)>;

/// What to copy.
pub(crate) struct ImportRequest<'i> {
    pub from: ModuleMirror,
    /// What to leave out.
    pub except: &'i KnownModules,
    /// Hosts that a disk can add: `HOST` for all ports, or `HOST:PORT`.
    pub allowed_hosts: &'i AllowedHosts,
}

/// Copies all modules of another mirror that are missing in `to`.
pub(crate) async fn import_modules(
    origins: &ModuleResolver,
    to: &MirrorStore,
    reporter: &dyn Reporter,
    request: &MirrorModulesRequest,
    ImportRequest { from, except, allowed_hosts }: ImportRequest<'_>,
) -> (Vec<ModuleOutcome>, Vec<Diagnostic>) {
    let packages = ModuleMirrorWriter::new(origins, to, reporter, request);
    let (found, mirror, allowed) = (from.clone(), packages.store.clone(), allowed_hosts.clone());
    let found = run_blocking(move || {
        let inventory = ModuleInventory::read(&found)?;
        let denied = denied_in(&found, &inventory, &mirror);
        Ok::<_, MirrorError>((inventory, denied, MirrorHosts::read(&mirror, allowed)?))
    });
    let (inventory, denied, hosts) = match found.await {
        Ok(found) => found,
        Err(error) => return (Vec::new(), vec![error.into()]),
    };
    if let Some(path) = inventory.stray.first() {
        tracing::warn!(
            "skipped what is not part of a mirror, such as `{}`; `provender verify --mirror` lists all of it",
            from.display_path(path).display()
        );
    }
    let import = Importer { packages, hosts, from };
    let (denied, mut failures) = import.denied(denied, &inventory);
    let refused = import.packages.apply_rules(&denied).await;
    failures.extend_from_slice(&refused.all);
    let outcomes = import.all(&inventory, except).await;
    if refused.take_postponed(&mut failures) {
        failures.extend(import.packages.apply_rules(&denied).await.all);
    }
    (outcomes, failures)
}

/// What a mirror denies, so that it is denied in `to`, too. A denial that hides nothing there is left out if
/// it would keep out another spelling of the version, which `from` has.
fn denied_in(
    from: &ModuleMirror,
    inventory: &ModuleInventory,
    to: &ModuleMirror,
) -> Result<DeniedModules, MirrorError> {
    let denied = |addr: &ModuleAddr| {
        let (mut denied, here) = (from.yanked(addr)?, to.versions(addr)?);
        let there = from.versions(addr)?;
        let has_twin = |version: &ModuleVersion| there.iter().any(|it| it.is_alias_of(version));
        denied.retain(|it, _| here.contains(it) || there.contains(it) || !has_twin(it));
        Ok((addr.clone(), denied))
    };
    inventory.yanked.iter().map(denied).collect()
}

fn outcome(
    source: String,
    version: Option<String>,
    done: Result<Action, Diagnostic>,
) -> ModuleOutcome {
    let label = match &version {
        Some(version) => format!("module `{source}` {version}"),
        None => format!("`{source}`"),
    };
    let new = |action| ModuleOutcome {
        key: String::new(),
        source,
        version,
        action,
        error: None,
        root: None,
    };
    match done {
        Ok(action) => new(action),
        Err(source) => new(Action::Failed).failed(mirror_error(label, source)),
    }
}

struct Importer<'i> {
    packages: ModuleMirrorWriter<'i>,
    hosts: MirrorHosts,
    from: ModuleMirror,
}

impl Importer<'_> {
    /// What was `found` to be denied on the disk, with errors about hosts that it cannot add. Clients ask the mirror instead of a
    /// host for which it has only denials, too.
    fn denied(
        &self,
        found: Result<DeniedModules, MirrorError>,
        inventory: &ModuleInventory,
    ) -> (DeniedModules, Vec<Diagnostic>) {
        let mut denied = match found {
            Ok(denied) => denied,
            Err(error) => {
                let error = mirror_error("the modules on the disk", from_import(error));
                return (DeniedModules::new(), vec![error]);
            }
        };
        self.note_denied(inventory, &mut denied);
        let mut failures = Vec::new();
        denied.retain(|addr, _| {
            let refused = self.hosts.check_registry(addr).err();
            let label = format!("module `{addr}`");
            let failure = |it| mirror_error(label, it);
            let is_kept = refused.is_none();
            failures.extend(refused.map(failure));
            is_kept
        });
        (denied, failures)
    }

    /// Notes which of the disk's modules the project file denies, so that the next receipt names them.
    fn note_denied(&self, inventory: &ModuleInventory, denied: &mut DeniedModules) {
        let policy = &self.packages.origins.policy;
        for (addr, version, _) in &inventory.modules {
            if let Err(refused) = policy.rules.check_module(addr, version) {
                policy.record_denied(std::iter::once(refused));
                denied.entry(addr.clone()).or_default();
            }
        }
    }

    /// Copies everything that is not `except`.
    async fn all(&self, inventory: &ModuleInventory, except: &KnownModules) -> Vec<ModuleOutcome> {
        let is_known = |name: &String, version: &Option<String>| {
            except.contains(&(name.clone(), version.clone()))
        };
        let mut outcomes = Vec::new();
        for (addr, version, dir) in &inventory.modules {
            let (name, text) = (addr.to_string(), Some(version.to_string()));
            if !is_known(&name, &text) {
                let done = self.module(addr, version, dir).instrument(labelled_span(addr)).await;
                outcomes.push(outcome(name, text, done));
            }
        }
        for (path, file) in &inventory.archives {
            let name = path.to_string();
            if !is_known(&name, &None) {
                let done = self.archive(path, file).instrument(labelled_span(path)).await;
                outcomes.push(outcome(name, None, done));
            }
        }
        // A repository gets new commits, so the far side may lack some of it.
        for (path, dir) in &inventory.repositories {
            let done = self.repository(path, dir).instrument(labelled_span(path)).await;
            outcomes.push(outcome(path.to_string(), None, done));
        }
        outcomes
    }

    async fn module(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
        dir: &Path,
    ) -> Result<Action, Diagnostic> {
        let store = &self.packages.store;
        let rules = &self.packages.origins.policy.rules;
        rules.check_module(addr, version)?;
        self.packages.check_denial(addr, version).await?;
        let at = store.module_archive(addr, version);
        let mut catalog_entry = self.read_dir_entry(dir).await?;
        catalog_entry.providers = self.providers(addr, catalog_entry.providers.take());
        let verified = || async {
            let known = self.packages.read_dir_entry(&store.version_dir(addr, version)).await?;
            reconcile(known, catalog_entry.clone(), &store.display_path(&at), check_module)
        };
        verified().await?;
        let (wanted, check) = ((addr.clone(), version.clone()), self.packages.present);
        if check == PresentCheck::Bytes {
            // Those on the disk are compared in their turn.
            let is_on_disk = async |twin: &_| {
                let catalog_entry = self.read_dir_entry(&self.from.version_dir(addr, twin)).await?;
                Ok(catalog_entry.file.is_some())
            };
            self.packages.check_equivalent_versions(addr, version, is_on_disk).await?;
        }
        let is_there = move |store: &ModuleMirror| {
            let present = store.present_module(&wanted.0, &wanted.1, check)?;
            present.map_or(Ok(false), |it| store.is_published(&wanted.0, &wanted.1, &it))
        };
        if self.packages.with_store(is_there).await? {
            return Ok(Action::Kept);
        }
        self.hosts.check_registry(addr)?;
        self.check_spelling(addr, version).await?;
        if self.packages.effect == WriteMode::DryRun {
            return Ok(Action::WouldFetch);
        }
        let file = self.copied(&dir.join("module.zip"), &at, &catalog_entry).await?;
        let (_guard, lock) = self.packages.lock().await?;
        self.packages.check_denial(addr, version).await?;
        let dir = store.version_dir(addr, version);
        self.packages.invalidate(dir).await?;
        let catalog_entry = verified().await?;
        let key = (addr.clone(), version.clone());
        let put = move |store: &ModuleMirror| {
            store.put_module(&lock, &key.0, &key.1, file, &catalog_entry)
        };
        self.packages.with_store(put).await?;
        self.packages.reporter.note(&format!("mirrored module `{addr}` {version}"));
        Ok(Action::Mirrored)
    }

    /// Refuses a version that differs from one in the mirror only in its build metadata. Clients would get
    /// either.
    async fn check_spelling(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
    ) -> Result<(), Diagnostic> {
        let (addr, version) = (addr.clone(), version.clone());
        let same = move |store: &ModuleMirror| {
            let mut known = store.versions(&addr)?;
            known.extend(store.yanked(&addr)?.into_keys());
            Ok::<_, MirrorError>(known.into_iter().find(|it| it.is_alias_of(&version)))
        };
        match self.packages.with_store(same).await? {
            Some(known) => {
                let message = format!(
                    "for clients it is the same version as {known}, which this mirror has or denies"
                );
                let hint = "if the publisher has released both, mirror it from the registry";
                Err(ExitCode::Verification.error(message).hint(hint))
            }
            None => Ok(()),
        }
    }

    /// Where clients find the providers of a module's host, which the disk cannot change.
    fn providers(&self, addr: &ModuleAddr, found: Option<ServicePath>) -> Option<ServicePath> {
        let kept = self.hosts.providers(addr, found.clone());
        if let Some(found) = found.filter(|found| kept.as_ref() != Some(found)) {
            tracing::warn!(
                "the disk has the providers of `{}` at `{found}`; the mirror keeps what it knows",
                addr.hostname().for_comparison()
            );
        }
        kept
    }

    /// Copies an archive, or the note about a redirection.
    async fn archive(&self, path: &MirrorPackagePath, from: &Path) -> Result<Action, Diagnostic> {
        let store = &self.packages.store;
        let at = store.archive(path);
        let catalog_entry = self.read_archive_entry(from).await?;
        let verified = || async {
            let known = self.packages.read_archive_entry(&at).await?;
            check_same_address(&known, &catalog_entry, path)?;
            let is_redirection = known.file.is_none() && known.location.is_some();
            let check = |catalog_entry: &ModuleCatalogEntry| check_archive(catalog_entry, path);
            let catalog_entry =
                reconcile(known, catalog_entry.clone(), &store.display_path(&at), check)?;
            Ok::<_, Diagnostic>((catalog_entry, is_redirection))
        };
        let (_, is_redirection) = verified().await?;
        let (wanted, check) = (path.clone(), self.packages.present);
        let present = move |store: &ModuleMirror| store.present_archive(&wanted, check);
        if is_redirection || self.packages.with_store(present).await?.is_some() {
            return Ok(Action::Kept);
        }
        self.hosts.check_archives(path)?;
        catalog_entry.location.iter().try_for_each(|it| self.hosts.check_redirect_target(it))?;
        if self.packages.effect == WriteMode::DryRun {
            return Ok(Action::WouldFetch);
        }
        let file = match catalog_entry.file {
            Some(_) => Some(self.copied(from, &at, &catalog_entry).await?),
            None => None,
        };
        let (_guard, lock) = self.packages.lock().await?;
        self.packages.invalidate(store.host_archives_dir(path)).await?;
        let (catalog_entry, _) = verified().await?;
        let named = catalog_entry.sources.join("`, `");
        let path = path.clone();
        let put = move |store: &ModuleMirror| match file {
            Some(file) => store.put_archive(&lock, &path, file, &catalog_entry),
            None => store.put_redirect(&lock, &path, &catalog_entry),
        };
        self.packages.with_store(put).await?;
        self.packages.reporter.note(&format!("mirrored `{named}`"));
        Ok(Action::Mirrored)
    }

    /// Copies the archive of a package beside its new place.
    async fn copied(
        &self,
        from: &Path,
        to: &Path,
        catalog_entry: &ModuleCatalogEntry,
    ) -> Result<TempFile, Diagnostic> {
        let copied = self.checked_copy(from, to, catalog_entry).await;
        copied.inspect_err(|_| self.packages.store.remove_empty_dirs(to))
    }

    /// The copy has to match its evidence, and is unpacked once.
    async fn checked_copy(
        &self,
        from: &Path,
        to: &Path,
        catalog_entry: &ModuleCatalogEntry,
    ) -> Result<TempFile, Diagnostic> {
        let (tree, from) = (Arc::clone(self.from.tree()), from.to_owned());
        let to = self.packages.store.tree().staging_path(to);
        let (scratch, limits) = (self.packages.create_temp_dir().await?, self.packages.limits());
        let (file, got) = run_blocking(move || {
            let file = TempFile::create_beside(&to)?;
            let (sha256, size) = fs::copy_hashed(&tree.fetch(&from)?, file.file())?;
            let unpacked = unpack_module(file.path(), format_of(&file)?, &scratch, limits);
            fs::remove_dir_all(&scratch)?;
            unpacked.map_err(ModuleFetchError::from)?;
            Ok::<_, Diagnostic>((file, StoredFile { sha256, size }))
        })
        .await?;
        if catalog_entry.file.is_some_and(|file| file != got) {
            return Err(impossible("does not match its archive"));
        }
        Ok(file)
    }

    /// Adds what this mirror lacks of a repository.
    async fn repository(
        &self,
        path: &MirrorPackagePath,
        from: &Path,
    ) -> Result<Action, Diagnostic> {
        self.hosts.check_repositories(path)?;
        if self.packages.effect == WriteMode::DryRun {
            let is_there = self.packages.has_repository(path).await;
            return Ok(if is_there { Action::Kept } else { Action::WouldFetch });
        }
        let catalog_entry = self.read_dir_entry(from).await?;
        let known = self.packages.read_dir_entry(&self.packages.store.repository(path)).await?;
        check_same_address(&known, &catalog_entry, path)?;
        if !catalog_entry.sources.is_empty() {
            check_repository(&catalog_entry, path)?;
        }
        let git = &self.packages.origins.getter.git;
        let dir = self.packages.create_temp_dir().await?;
        let copy = dir.join("repository");
        let (from, tree) = (ServedRepository::new(self.from.tree(), from), Arc::new(dir) as _);
        let commit = git
            .copy_mirrored(&from, &ServedRepository::new(&tree, "repository"))
            .await
            .map_err(damaged)?;
        let url =
            Url::from_file_path(copy.unchecked()).map_err(|()| ModuleFetchError::bad_url())?;
        let query = commit.map(|commit| format!("?ref={commit}")).unwrap_or_default();
        let module = RemoteModule::parse_url(&format!("git::{url}{query}"), self.packages.tool);
        let module = module.map_err(|_| ModuleFetchError::bad_url())?;
        let part = CheckoutJob::root(GitSource::from_module(&SpecifiedModule {
            module,
            specified_by: SpecifiedBy::User,
        })?);
        let bare = self.packages.repository_at(path);
        let (update, refused) = loop {
            let mut update =
                git.update(&part, &bare, None, FetchPolicy::Always).await.map_err(damaged)?;
            if let (PresentCheck::Bytes, [tag, ..]) =
                (self.packages.present, &update.moved_tags[..])
            {
                return Err(GitError::moved_tag(tag).into());
            }
            let refused = update.preserve_existing_refs().await?;
            if self.packages.publish(&update, &bare).await? == Publication::Complete {
                break (update, refused);
            }
        };
        run_blocking(move || fs::remove_dir_all(&copy)).await?;
        if self.packages.present == PresentCheck::Bytes && !refused.is_empty() {
            let path = self.packages.store.display_path(&self.packages.store.repository(path));
            let message = format!("the disk and this mirror differ in `{}`", refused.join("`, `"));
            return Err(ExitCode::Verification.error(message).hint(format!(
"find out which is right; to take what the disk has, delete `{}` first, and add `--allow-host` if it is the only repository of its host",
path.display()
)));
        }
        for name in refused {
            tracing::warn!(
                "`{path}`: the disk would change `{name}`, but clients keep getting what the mirror has; run with `--check` to see how to accept the change"
            );
        }
        let is_new = self.note_repository(path, &catalog_entry).await?;
        if !is_new && update.change == RepositoryChange::Kept {
            return Ok(Action::Kept);
        }
        let name =
            catalog_entry.sources.first().map_or(path.to_string(), |it| format!("git::{it}"));
        self.packages.reporter.note(&format!("mirrored `{name}`"));
        Ok(Action::Mirrored)
    }

    /// Records the address of a repository, and returns whether it is new. Without an address, nothing
    /// proves the digest that the disk has for it.
    async fn note_repository(
        &self,
        path: &MirrorPackagePath,
        catalog_entry: &ModuleCatalogEntry,
    ) -> Result<bool, Diagnostic> {
        let (Some(url), Some(asked)) = (catalog_entry.sources.first(), catalog_entry.url_digest)
        else {
            return Ok(false);
        };
        let (_guard, lock) = self.packages.lock().await?;
        let dir = self.packages.store.repository(path);
        self.packages.invalidate(dir.clone()).await?;
        let known = self.packages.read_dir_entry(&dir).await?;
        check_same_address(&known, catalog_entry, path)?;
        let is_new = !known.has_source(Some(url), asked);
        if is_new {
            let noted = (path.clone(), url.clone());
            let note = move |store: &ModuleMirror| {
                store.record_repository(&lock, &noted.0, Some(&noted.1), asked)
            };
            self.packages.with_store(note).await?;
        }
        Ok(is_new)
    }

    /// The disk's evidence in the directory of a module's version or of a repository.
    async fn read_dir_entry(&self, dir: &Path) -> Result<ModuleCatalogEntry, Diagnostic> {
        let (from, dir) = (self.from.clone(), dir.to_owned());
        run_blocking(move || from.read_dir_entry(&dir)).await.map_err(from_import)
    }

    /// The disk's evidence of an archive or a redirection.
    async fn read_archive_entry(&self, file: &Path) -> Result<ModuleCatalogEntry, Diagnostic> {
        let (from, file) = (self.from.clone(), file.to_owned());
        run_blocking(move || from.read_archive_entry(&file)).await.map_err(from_import)
    }
}

/// No server is involved, so what looks like its failure is caused by the disk.
fn damaged(error: GitError) -> GitError {
    if !matches!(error, GitError::Failed { .. }) || error.classify().exit_code != ExitCode::Remote {
        return error;
    }
    let hint = "the disk is damaged or was changed; bring a new one";
    ExitCode::Verification.error(error.to_string()).hint(hint).into()
}

/// The format of an archive, from its own copy: on the disk, it can be a pipe.
fn format_of(archive: &TempFile) -> Result<ModuleFormat, Diagnostic> {
    let (path, mut start) = (archive.path(), Vec::new());
    let file = File::open(path).map_err(DiskError::wrap("open", path))?;
    file.take(8).read_to_end(&mut start).map_err(DiskError::wrap("read", path))?;
    ModuleFormat::from_magic_bytes(&start).ok_or_else(|| ModuleFetchError::single_file().into())
}
