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

use super::MirrorModulesRequest;
use super::disk_evidence::{agreed, check_archive, check_module, check_repository, expect_asked};
use super::mirror_hosts::MirrorHosts;
use super::packages::Packages;
use super::rules::DeniedModules;
use crate::address::{ModuleAddr, PackagePlace, RemoteModule};
use crate::disk::{self, DiskError, TempFile};
use crate::document::{KeptFile, ModuleEvidence, ServicePath};
use crate::failure::{Classify as _, Diagnostic, ExitCode};
use crate::http::AllowedHosts;
use crate::http::SpecifiedBy;
use crate::ops::blocking::on_blocking_pool;
use crate::ops::module_mirror::disk_evidence::{impossible, of_disk};
use crate::ops::module_mirror::packages::mirror_error;
use crate::ops::spans::labelled_span;
use crate::ops::{Action, Effect, ModuleOrigins, ModuleOutcome, Reporter};
use crate::package::{ModuleFormat, unpack_module};
use crate::registry::NamedModule;
use crate::source::{
    CheckoutPart, GitSource, ModuleFetchError, Publication, RepositoryChange, Requests,
    ServedRepository,
};
use crate::store::{MirrorError, MirrorStore, ModuleInventory, ModuleMirror, PresentCheck};
use crate::version::ModuleVersion;

/// The modules that a mirror already has, by address or place and version.
pub type KnownModules = BTreeSet<(String, Option<String>)>;

/// What to copy.
pub struct ImportRequest<'i> {
    pub from: ModuleMirror,
    /// What to leave out.
    pub except: &'i KnownModules,
    /// Hosts that a disk can add: `HOST` for all ports, or `HOST:PORT`.
    pub allowed_hosts: &'i AllowedHosts,
}

/// Copies all modules of another mirror that are missing in `to`.
pub async fn import_modules(
    origins: &ModuleOrigins,
    to: &MirrorStore,
    reporter: &dyn Reporter,
    request: &MirrorModulesRequest,
    ImportRequest { from, except, allowed_hosts }: ImportRequest<'_>,
) -> (Vec<ModuleOutcome>, Vec<Diagnostic>) {
    let packages = Packages::new(origins, to, reporter, request);
    let (found, mirror, allowed) = (from.clone(), packages.store.clone(), allowed_hosts.clone());
    let found = on_blocking_pool(move || {
        let inventory = ModuleInventory::of(&found)?;
        let denied = denied_in(&found, &inventory, &mirror);
        Ok::<_, MirrorError>((inventory, denied, MirrorHosts::of(&mirror, allowed)?))
    });
    let (inventory, denied, hosts) = match found.await {
        Ok(found) => found,
        Err(error) => return (Vec::new(), vec![error.into()]),
    };
    if let Some(path) = inventory.stray.first() {
        tracing::warn!(
            "skipped what is not part of a mirror, such as `{}`; `provender verify --mirror` lists all of it",
            from.place(path).display()
        );
    }
    let import = Import { packages, hosts, from };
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
        let (mut denied, here) = (from.withheld(addr)?, to.versions(addr)?);
        let there = from.versions(addr)?;
        let has_twin = |version: &ModuleVersion| there.iter().any(|it| it.is_twin_of(version));
        denied.retain(|it, _| here.contains(it) || there.contains(it) || !has_twin(it));
        Ok((addr.clone(), denied))
    };
    inventory.withheld.iter().map(denied).collect()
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

struct Import<'i> {
    packages: Packages<'i>,
    hosts: MirrorHosts,
    from: ModuleMirror,
}

impl Import<'_> {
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
                let error = mirror_error("the modules on the disk", of_disk(error));
                return (DeniedModules::new(), vec![error]);
            }
        };
        self.note_denied(inventory, &mut denied);
        let mut failures = Vec::new();
        denied.retain(|addr, _| {
            let refused = self.hosts.expect_registry(addr).err();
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
                policy.note_denied(std::iter::once(refused));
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
        for (place, file) in &inventory.archives {
            let name = place.to_string();
            if !is_known(&name, &None) {
                let done = self.archive(place, file).instrument(labelled_span(place)).await;
                outcomes.push(outcome(name, None, done));
            }
        }
        // A repository gets new commits, so the far side may lack some of it.
        for (place, dir) in &inventory.repositories {
            let done = self.repository(place, dir).instrument(labelled_span(place)).await;
            outcomes.push(outcome(place.to_string(), None, done));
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
        let mut evidence = self.evidence_in(dir).await?;
        evidence.providers = self.providers(addr, evidence.providers.take());
        let judged = || async {
            let known = self.packages.evidence_in(&store.version_dir(addr, version)).await?;
            agreed(known, evidence.clone(), &store.place(&at), check_module)
        };
        judged().await?;
        let (wanted, check) = ((addr.clone(), version.clone()), self.packages.present);
        if check == PresentCheck::Bytes {
            // Those on the disk are compared in their turn.
            let is_on_disk = async |twin: &_| {
                let evidence = self.evidence_in(&self.from.version_dir(addr, twin)).await?;
                Ok(evidence.file.is_some())
            };
            self.packages.check_twins(addr, version, is_on_disk).await?;
        }
        let is_there = move |store: &ModuleMirror| {
            let present = store.present_module(&wanted.0, &wanted.1, check)?;
            present.map_or(Ok(false), |it| store.is_offered(&wanted.0, &wanted.1, &it))
        };
        if self.packages.in_store(is_there).await? {
            return Ok(Action::Kept);
        }
        self.hosts.expect_registry(addr)?;
        self.check_spelling(addr, version).await?;
        if self.packages.effect == Effect::Preview {
            return Ok(Action::WouldFetch);
        }
        let file = self.copied(&dir.join("module.zip"), &at, &evidence).await?;
        let (_turn, lock) = self.packages.lock().await?;
        self.packages.check_denial(addr, version).await?;
        let dir = store.version_dir(addr, version);
        self.packages.look_again(dir).await?;
        let evidence = judged().await?;
        let key = (addr.clone(), version.clone());
        let put =
            move |store: &ModuleMirror| store.put_module(&lock, &key.0, &key.1, file, &evidence);
        self.packages.in_store(put).await?;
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
            known.extend(store.withheld(&addr)?.into_keys());
            Ok::<_, MirrorError>(known.into_iter().find(|it| it.is_twin_of(&version)))
        };
        match self.packages.in_store(same).await? {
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
    async fn archive(&self, place: &PackagePlace, from: &Path) -> Result<Action, Diagnostic> {
        let store = &self.packages.store;
        let at = store.archive(place);
        let evidence = self.evidence_of(from).await?;
        let judged = || async {
            let known = self.packages.evidence_of(&at).await?;
            expect_asked(&known, &evidence, place)?;
            let is_redirection = known.file.is_none() && known.location.is_some();
            let check = |evidence: &ModuleEvidence| check_archive(evidence, place);
            let evidence = agreed(known, evidence.clone(), &store.place(&at), check)?;
            Ok::<_, Diagnostic>((evidence, is_redirection))
        };
        let (_, is_redirection) = judged().await?;
        let (wanted, check) = (place.clone(), self.packages.present);
        let present = move |store: &ModuleMirror| store.present_archive(&wanted, check);
        if is_redirection || self.packages.in_store(present).await?.is_some() {
            return Ok(Action::Kept);
        }
        self.hosts.expect_archives(place)?;
        evidence.location.iter().try_for_each(|it| self.hosts.expect_target(it))?;
        if self.packages.effect == Effect::Preview {
            return Ok(Action::WouldFetch);
        }
        let file = match evidence.file {
            Some(_) => Some(self.copied(from, &at, &evidence).await?),
            None => None,
        };
        let (_turn, lock) = self.packages.lock().await?;
        self.packages.look_again(store.archives_of(place)).await?;
        let (evidence, _) = judged().await?;
        let named = evidence.sources.join("`, `");
        let place = place.clone();
        let put = move |store: &ModuleMirror| match file {
            Some(file) => store.put_archive(&lock, &place, file, &evidence),
            None => store.put_redirection(&lock, &place, &evidence),
        };
        self.packages.in_store(put).await?;
        self.packages.reporter.note(&format!("mirrored `{named}`"));
        Ok(Action::Mirrored)
    }

    /// Copies the archive of a package beside its new place.
    async fn copied(
        &self,
        from: &Path,
        to: &Path,
        evidence: &ModuleEvidence,
    ) -> Result<TempFile, Diagnostic> {
        let copied = self.checked_copy(from, to, evidence).await;
        copied.inspect_err(|_| self.packages.store.remove_empty_dirs(to))
    }

    /// The copy has to match its evidence, and is unpacked once.
    async fn checked_copy(
        &self,
        from: &Path,
        to: &Path,
        evidence: &ModuleEvidence,
    ) -> Result<TempFile, Diagnostic> {
        let (tree, from) = (Arc::clone(self.from.tree()), from.to_owned());
        let to = self.packages.store.tree().staging(to);
        let (scratch, limits) = (self.packages.fresh_dir().await?, self.packages.limits());
        let (file, got) = on_blocking_pool(move || {
            let file = TempFile::create_beside(&to)?;
            let (sha256, size) = disk::copy_hashed(&tree.fetch(&from)?, file.file())?;
            let unpacked = unpack_module(file.path(), format_of(&file)?, &scratch, limits);
            disk::remove_dir_all(&scratch)?;
            unpacked.map_err(ModuleFetchError::from)?;
            Ok::<_, Diagnostic>((file, KeptFile { sha256, size }))
        })
        .await?;
        if evidence.file.is_some_and(|file| file != got) {
            return Err(impossible("does not match its archive"));
        }
        Ok(file)
    }

    /// Adds what this mirror lacks of a repository.
    async fn repository(&self, place: &PackagePlace, from: &Path) -> Result<Action, Diagnostic> {
        self.hosts.expect_repositories(place)?;
        if self.packages.effect == Effect::Preview {
            let is_there = self.packages.has_repository(place).await;
            return Ok(if is_there { Action::Kept } else { Action::WouldFetch });
        }
        let evidence = self.evidence_in(from).await?;
        let known = self.packages.evidence_in(&self.packages.store.repository(place)).await?;
        expect_asked(&known, &evidence, place)?;
        if !evidence.sources.is_empty() {
            check_repository(&evidence, place)?;
        }
        let git = &self.packages.origins.getter.git;
        let dir = self.packages.fresh_dir().await?;
        let copy = dir.join("repository");
        let (from, tree) = (ServedRepository::new(self.from.tree(), from), Arc::new(dir) as _);
        let commit = git
            .copy_mirrored(&from, &ServedRepository::new(&tree, "repository"))
            .await
            .map_err(damaged)?;
        let url =
            Url::from_file_path(copy.unchecked()).map_err(|()| ModuleFetchError::bad_url())?;
        let query = commit.map(|commit| format!("?ref={commit}")).unwrap_or_default();
        let module = RemoteModule::parse_full(&format!("git::{url}{query}"), self.packages.tool);
        let module = module.map_err(|_| ModuleFetchError::bad_url())?;
        let part = CheckoutPart::of(GitSource::of(&NamedModule { module, by: SpecifiedBy::User })?);
        let bare = self.packages.repository_at(place);
        let (update, refused) = loop {
            let mut update =
                git.update(&part, &bare, None, Requests::Always).await.map_err(damaged)?;
            if let (PresentCheck::Bytes, [tag, ..]) =
                (self.packages.present, &update.moved_tags[..])
            {
                return Err(ModuleFetchError::moved_tag(tag).into());
            }
            let refused = update.keep_known().await?;
            if self.packages.publish(&update, &bare).await? == Publication::Complete {
                break (update, refused);
            }
        };
        on_blocking_pool(move || disk::remove_dir_all(&copy)).await?;
        if self.packages.present == PresentCheck::Bytes && !refused.is_empty() {
            let place = self.packages.store.place(&self.packages.store.repository(place));
            let message = format!("the disk and this mirror differ in `{}`", refused.join("`, `"));
            return Err(ExitCode::Verification.error(message).hint(format!(
"find out which is right; to take what the disk has, delete `{}` first, and add `--allow-host` if it is the only repository of its host",
place.display()
)));
        }
        for name in refused {
            tracing::warn!(
                "`{place}`: the disk would change `{name}`, but clients keep getting what the mirror has; run with `--check` to see how to accept the change"
            );
        }
        let is_new = self.note_repository(place, &evidence).await?;
        if !is_new && update.change == RepositoryChange::Kept {
            return Ok(Action::Kept);
        }
        let name = evidence.sources.first().map_or(place.to_string(), |it| format!("git::{it}"));
        self.packages.reporter.note(&format!("mirrored `{name}`"));
        Ok(Action::Mirrored)
    }

    /// Records the address of a repository, and returns whether it is new. Without an address, nothing
    /// proves the digest that the disk has for it.
    async fn note_repository(
        &self,
        place: &PackagePlace,
        evidence: &ModuleEvidence,
    ) -> Result<bool, Diagnostic> {
        let (Some(url), Some(asked)) = (evidence.sources.first(), evidence.asked) else {
            return Ok(false);
        };
        let (_turn, lock) = self.packages.lock().await?;
        let dir = self.packages.store.repository(place);
        self.packages.look_again(dir.clone()).await?;
        let known = self.packages.evidence_in(&dir).await?;
        expect_asked(&known, evidence, place)?;
        let is_new = !known.knows(Some(url), asked);
        if is_new {
            let noted = (place.clone(), url.clone());
            let note = move |store: &ModuleMirror| {
                store.note_repository(&lock, &noted.0, Some(&noted.1), asked)
            };
            self.packages.in_store(note).await?;
        }
        Ok(is_new)
    }

    /// The disk's evidence in the directory of a module's version or of a repository.
    async fn evidence_in(&self, dir: &Path) -> Result<ModuleEvidence, Diagnostic> {
        let (from, dir) = (self.from.clone(), dir.to_owned());
        on_blocking_pool(move || from.evidence_in(&dir)).await.map_err(of_disk)
    }

    /// The disk's evidence of an archive or a redirection.
    async fn evidence_of(&self, file: &Path) -> Result<ModuleEvidence, Diagnostic> {
        let (from, file) = (self.from.clone(), file.to_owned());
        on_blocking_pool(move || from.evidence_of(&file)).await.map_err(of_disk)
    }
}

/// No server is involved, so what looks like its failure is caused by the disk.
fn damaged(error: ModuleFetchError) -> ModuleFetchError {
    if !matches!(error, ModuleFetchError::Git { .. })
        || error.classify().exit_code != ExitCode::Remote
    {
        return error;
    }
    let hint = "the disk is damaged or was changed; bring a new one";
    ExitCode::Verification.error(error.to_string()).hint(hint).into()
}

/// The format of an archive, from its own copy: on the disk, it can be a pipe.
fn format_of(archive: &TempFile) -> Result<ModuleFormat, Diagnostic> {
    let (path, mut start) = (archive.path(), Vec::new());
    let file = File::open(path).map_err(DiskError::on("open", path))?;
    file.take(8).read_to_end(&mut start).map_err(DiskError::on("read", path))?;
    ModuleFormat::of_content(&start).ok_or_else(|| ModuleFetchError::single_file().into())
}
