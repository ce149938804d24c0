//! Adds packages that configurations name by URL to the mirror: repositories, archives, and
//! redirections by servers.

use std::path::PathBuf;

use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use url::Url;

use crate::address::{PackageDir, RemoteModule, encode_pairs, query_pairs};
use crate::fs::{RootedPath, run_blocking};
use crate::git::{CheckoutJob, GitCheckout, GitSource};
use crate::hash::{PackageIdentity, Sha256Digest};
use crate::http::SpecifiedBy;
use crate::mirror::format::ModuleCatalogEntry;
use crate::mirror::git::{
    FetchPolicy, Publication, RepositoryChange, RepositoryUpdate, ServedRepository,
};
use crate::mirror::modules::expected::ExpectedModule;
use crate::mirror::modules::writer::{
    ModuleMirrorWriter, StoredOrigin, StoredPackage, check_size_limits, check_unchanged,
    stored_file, taken,
};
use crate::mirror::package_path::MirrorPackagePath;
use crate::mirror::store::{ModuleMirror, PresentCheck};
use crate::module::{
    FetchedModule, ModuleFetchError, ModuleInstallError, find_subdir, is_archive,
    unsupported_getter, validate_redirect,
};
use crate::registry::SpecifiedModule;
use crate::report::{Action, WriteMode};
use crate::secret::{redact_known_secrets, redact_url};

/// The limit on redirections, as for the getters.
const MAX_HOPS: usize = 10;
/// Query keys that are meant for the tools and never reach a server.
const KEYS_OF_TOOLS: [&str; 3] = ["archive", "checksum", "filename"];

const ON_DISK: &str =
    "is on a local disk and is not mirrored; copy it to the same path on the far side";
/// The tools only ask for these in the protocol of the object store.
const IN_REGISTRY: &str = "is in an OCI registry and is not mirrored; copy it to a registry with the same address on the far side, or publish it in a module registry";
const IN_BUCKET: &str = "is in a bucket and is not mirrored; copy it to a bucket with the same address on the far side, or publish it in a registry";

impl ModuleMirrorWriter<'_> {
    /// Adds the whole package of a source to the mirror if it is missing, whatever directory the
    /// source names. Rejects it if it is not the locked one.
    pub(super) fn add_remote<'a>(
        &'a self,
        module: &'a SpecifiedModule,
        expected: &'a ExpectedModule,
        label: &'a str,
        hops: usize,
    ) -> BoxFuture<'a, Result<StoredPackage, ModuleInstallError>> {
        async move {
            let source = &module.module;
            if source.is_local_path() {
                // Fetched modules must not decide which local files are read or published.
                return match module.specified_by {
                    SpecifiedBy::User => self.unserved(module, expected, label, ON_DISK).await,
                    SpecifiedBy::ThirdParty => {
                        Err(ModuleFetchError::local_path_in_download().into())
                    }
                };
            }
            match source.getter().as_str() {
                "http" | "https" => match self.sent_on(module).await? {
                    Redirect::None => self.archive(module, expected).await,
                    Redirect::Unknown => Ok(StoredPackage::planned()),
                    Redirect::To(_) | Redirect::New(_) if hops == MAX_HOPS => {
                        Err(ModuleFetchError::too_many_hops(MAX_HOPS).into())
                    }
                    Redirect::To(next) => self.remote_part(&next, expected, label, hops).await,
                    Redirect::New(next) => {
                        let found = self.remote_part(&next, expected, label, hops).await?;
                        // Written last, so that nothing leads to a package that was rejected or skipped.
                        if found.action != Action::Skipped {
                            self.put_redirection(module, &next).await?;
                        }
                        Ok(found)
                    }
                },
                "git" => self.repository(module, expected, label).await,
                "s3" | "gcs" => self.unserved(module, expected, label, IN_BUCKET).await,
                "oci" => self.unserved(module, expected, label, IN_REGISTRY).await,
                getter => Err(unsupported_getter(getter).into()),
            }
        }
        .boxed()
    }

    async fn remote_part(
        &self,
        next: &SpecifiedModule,
        expected: &ExpectedModule,
        label: &str,
        hops: usize,
    ) -> Result<StoredPackage, ModuleInstallError> {
        let subdir = next.module.subdir().parse().map_err(ModuleFetchError::from)?;
        let expected = expected.for_subdir(&subdir);
        let found = self.add_remote(next, &expected, label, hops + 1).await?;
        part(found, subdir).await
    }

    /// Where the server of a source redirects, if the source is not an archive.
    async fn sent_on(&self, module: &SpecifiedModule) -> Result<Redirect, ModuleInstallError> {
        let source = &module.module;
        if is_archive(source, self.tool) {
            return Ok(Redirect::None);
        }
        let path = MirrorPackagePath::for_archive(source.url())?;
        let asked = RequestedUrl::new(source)?;
        let guard = self.package_mutex(&path);
        let _guard = guard.lock().await;
        let known = self.read_archive_entry(&self.store.archive(&path)).await?;
        check_same_url(&known, &asked, &path)?;
        if let Some(next) = self.kept_redirection(source, &known).await? {
            return Ok(Redirect::To(next));
        }
        if self.effect == WriteMode::DryRun {
            return Ok(Redirect::Unknown);
        }
        let Some(next) = self.origins.getter.resolve_redirect(module).await? else {
            return Ok(Redirect::None);
        };
        Ok(Redirect::New(next))
    }

    /// Records a redirection, without secrets.
    async fn put_redirection(
        &self,
        module: &SpecifiedModule,
        next: &SpecifiedModule,
    ) -> Result<(), ModuleInstallError> {
        let path = MirrorPackagePath::for_archive(module.module.url())?;
        let asked = RequestedUrl::new(&module.module)?;
        let (_guard, lock) = self.lock().await?;
        self.invalidate(self.store.host_archives_dir(&path)).await?;
        let known = self.read_archive_entry(&self.store.archive(&path)).await?;
        check_same_url(&known, &asked, &path)?;
        let mut catalog_entry = asked.catalog_entry();
        catalog_entry.location = Some(redact_known_secrets(&next.module.redacted()));
        self.with_store(move |store| store.put_redirect(&lock, &path, &catalog_entry)).await?;
        Ok(())
    }

    /// The recorded redirection. There is none if a secret was removed from it, or if everything
    /// has to be checked. The mirror may come from elsewhere, so redirections that no server may
    /// send are rejected here, too.
    async fn kept_redirection(
        &self,
        source: &RemoteModule,
        known: &ModuleCatalogEntry,
    ) -> Result<Option<SpecifiedModule>, ModuleInstallError> {
        let location = known.location.as_ref().filter(|it| !it.contains("***"));
        let Some(location) = location.filter(|_| self.present == PresentCheck::Size) else {
            return Ok(None);
        };
        match RemoteModule::parse_url(location, self.tool) {
            // Somebody may have changed this record to have another package published.
            Ok(next) if !self.has_package(&next).await? => Ok(None),
            Ok(next) => {
                let (module, by) = (next, SpecifiedBy::ThirdParty);
                let next = SpecifiedModule { module, specified_by: by };
                Ok(Some(validate_redirect(source.url(), next)?))
            }
            Err(_) => Ok(None),
        }
    }

    /// Whether the mirror has the package of a source, or another redirection.
    async fn has_package(&self, source: &RemoteModule) -> Result<bool, ModuleInstallError> {
        if source.getter() == "git" {
            let named =
                SpecifiedModule { module: source.clone(), specified_by: SpecifiedBy::ThirdParty };
            let path = MirrorPackagePath::for_repository(
                &GitSource::from_module(&named)?.url_with_user(),
            )?;
            return Ok(self.has_repository(&path).await);
        }
        let archive = self.store.archive(&MirrorPackagePath::for_archive(source.url())?);
        Ok(self.read_archive_entry(&archive).await? != ModuleCatalogEntry::default())
    }

    async fn archive(
        &self,
        module: &SpecifiedModule,
        expected: &ExpectedModule,
    ) -> Result<StoredPackage, ModuleInstallError> {
        let source = &module.module;
        let path = MirrorPackagePath::for_archive(source.url())?;
        let asked = RequestedUrl::new(source)?;
        let guard = self.package_mutex(&path);
        let _guard = guard.lock().await;
        let (check, at) = (self.present, path.clone());
        let present = self.with_store(move |store| store.present_archive(&at, check)).await?;
        let known = self.read_archive_entry(&self.store.archive(&path)).await?;
        check_same_url(&known, &asked, &path)?;
        let dir = self.create_temp_dir().await?;
        let action = match present {
            Some(_) => Action::Kept,
            None => Action::Mirrored,
        };
        if let Some(catalog_entry) = present.filter(|_| !self.rechecks_origin()) {
            let archive = self.fetch_file(self.store.archive(&path)).await?;
            self.unpack(source, archive.to_path_buf(), &dir).await?;
            if let Some(identity) = &catalog_entry.identity {
                expected.check(dir.unchecked(), identity).await?;
            }
            return Ok(whole(dir.unchecked().to_owned(), action, catalog_entry.identity));
        }
        if self.effect == WriteMode::DryRun {
            return Ok(StoredPackage::planned());
        }
        let fetched = self.fetch_archive(module, &path, asked, &dir, expected);
        let fetched = fetched.await;
        if fetched.is_err() {
            self.store.remove_empty_dirs(&self.store.archive(&path));
        }
        fetched.map(|identity| whole(dir.unchecked().to_owned(), action, Some(identity)))
    }

    /// Fetches an archive and unpacks it into `dir`. If it is valid, adds it to the mirror.
    async fn fetch_archive(
        &self,
        module: &SpecifiedModule,
        path: &MirrorPackagePath,
        asked: RequestedUrl,
        dir: &RootedPath,
        expected: &ExpectedModule,
    ) -> Result<PackageIdentity, ModuleInstallError> {
        let at = self.store.archive(path);
        let staging = self.store.tree().staging_path(&at);
        let (file, digest) = self.origins.getter.fetch_archive(module, &staging).await?;
        self.unpack(&module.module, file.path().to_owned(), dir).await?;
        let identity = PackageIdentity::Archive(digest);
        expected.check(dir.unchecked(), &identity).await?;
        let kept = stored_file(file.path())?;
        // Another run may have added it in the meantime.
        let (_guard, lock) = self.lock().await?;
        self.invalidate(self.store.host_archives_dir(path)).await?;
        let known = self.read_archive_entry(&at).await?;
        check_same_url(&known, &asked, path)?;
        check_unchanged(&known, kept, &self.store.display_path(&at))?;
        let mut catalog_entry = asked.catalog_entry();
        catalog_entry.identity = Some(identity.clone());
        catalog_entry.file = Some(kept);
        let path = path.clone();
        self.with_store(move |store| store.put_archive(&lock, &path, file, &catalog_entry)).await?;
        Ok(identity)
    }

    async fn unpack(
        &self,
        module: &RemoteModule,
        archive: PathBuf,
        dir: &RootedPath,
    ) -> Result<(), ModuleInstallError> {
        let (getter, module, to) = (self.origins.getter.clone(), module.clone(), dir.to_owned());
        run_blocking(move || getter.unpack(&module, &archive, &to)).await?;
        check_size_limits(dir).await
    }

    /// Adds a repository to the mirror, and its submodules, because the tools fetch them with every
    /// clone.
    async fn repository(
        &self,
        module: &SpecifiedModule,
        expected: &ExpectedModule,
        label: &str,
    ) -> Result<StoredPackage, ModuleInstallError> {
        let source = GitSource::from_module(module)?;
        let dir = self.create_temp_dir().await?;
        let mut checkout = GitCheckout::new(source, &dir, self.limits());
        let (mut change, mut commit_of_whole) = (RepositoryChange::Kept, None);
        while let Some(part) = checkout.next_job() {
            let path = MirrorPackagePath::for_repository(&part.source.url_with_user())?;
            if self.effect == WriteMode::DryRun && !self.has_repository(&path).await {
                return Ok(StoredPackage::planned());
            }
            let anything = ExpectedModule::default();
            let expected = if part.is_submodule() { &anything } else { expected };
            let update = self.clone_or_update(&part, &path, expected).await?;
            change = change.max(update.change);
            let (source, commit) = (part.source.clone(), update.commit);
            checkout.check_out(part, update.repository, &commit).await?;
            commit_of_whole.get_or_insert(commit);
            self.note_repository(&path, &source, label).await?;
        }
        check_size_limits(&dir).await?;
        let identity = commit_of_whole.map(PackageIdentity::Commit);
        if let Some(identity) = &identity {
            expected.check(dir.unchecked(), identity).await?;
        }
        let action = match change {
            RepositoryChange::Fetched => Action::Mirrored,
            RepositoryChange::Kept => Action::Kept,
        };
        Ok(whole(dir.unchecked().to_owned(), action, identity))
    }

    /// Updates a repository in the mirror, unless its ref points to another commit than the locked
    /// one.
    pub(super) async fn clone_or_update(
        &self,
        part: &CheckoutJob,
        path: &MirrorPackagePath,
        expected: &ExpectedModule,
    ) -> Result<RepositoryUpdate, ModuleInstallError> {
        let bare = self.repository_at(path);
        let guard = self.package_mutex(path);
        let _guard = guard.lock().await;
        let known = self.read_dir_entry(&self.store.repository(path)).await?;
        check_same_url(&known, &RequestedUrl::for_repository(&part.source.url_with_user())?, path)?;
        let is_offline = self.origins.getter.http.is_none();
        let mut requests = match (self.effect, self.present) {
            (WriteMode::DryRun, _) => FetchPolicy::None,
            (WriteMode::Write, _) if is_offline => FetchPolicy::None,
            (WriteMode::Write, PresentCheck::Size) => FetchPolicy::IfNeeded,
            (WriteMode::Write, PresentCheck::Bytes) => FetchPolicy::Confirming,
        };
        let was_wrong = self.rechecks_origin() && bare.has_wrong_lists().await?;
        let git = &self.origins.getter.git;
        let update = loop {
            let update = git.update(part, &bare, expected.commit(), requests).await?;
            // Whatever is published is also served, so the check comes first.
            expected.check_commit(&update.commit)?;
            if requests == FetchPolicy::None {
                break update;
            }
            match self.publish(&update, &bare).await? {
                Publication::Complete => break update,
                Publication::Outdated => {}
                Publication::Mixed => requests = requests.max(FetchPolicy::Always),
            }
        };
        if was_wrong {
            self.warn_about_repair(&format!("`{}`", redact_url(&part.source.url)));
        }
        for tag in &update.moved_tags {
            self.warnings.log(&format!(
                "the tag `{tag}` was moved in `{}`; the mirror keeps the old one",
                redact_url(&part.source.url)
            ));
        }
        for name in &update.conflicts {
            self.warnings.log(&format!(
                "`{name}` in `{}` conflicts with a branch, tag or commit in the mirror, which keeps what it has",
                redact_url(&part.source.url)
            ));
        }
        Ok(update)
    }

    /// Writes the new state of a repository.
    pub(super) async fn publish(
        &self,
        update: &RepositoryUpdate,
        bare: &ServedRepository,
    ) -> Result<Publication, ModuleInstallError> {
        let _lock = self.lock_repositories().await?;
        Ok(update.publish(bare).await?)
    }

    /// Records the URL by which the far side requests a repository, and warns about what it cannot
    /// get.
    async fn note_repository(
        &self,
        path: &MirrorPackagePath,
        source: &GitSource,
        label: &str,
    ) -> Result<(), ModuleInstallError> {
        if self.effect == WriteMode::DryRun {
            return Ok(());
        }
        if source.depth.is_some() {
            self.warnings.log(&format!(
                "{label} requests a shallow clone (`depth`), which a plain web server does not support; remove `depth` for the far side"
            ));
        }
        let asked = RequestedUrl::for_repository(&source.url_with_user())?;
        let far = source.public_url();
        if far.is_none() {
            self.warnings.log(&format!(
                "{label} has a user or password in its URL, which is not written to `client/gitconfig`, so the far side will not find its repository in the mirror"
            ));
        }
        let dir = self.store.repository(path);
        if !self.read_dir_entry(&dir).await?.has_source(far.as_deref(), asked.digest) {
            let (_guard, lock) = self.lock().await?;
            self.invalidate(dir.clone()).await?;
            check_same_url(&self.read_dir_entry(&dir).await?, &asked, path)?;
            let path = path.clone();
            let note = move |store: &ModuleMirror| {
                store.record_repository(&lock, &path, far.as_deref(), asked.digest)
            };
            self.with_store(note).await?;
        }
        Ok(())
    }

    /// Reads a package that no mirror serves, for the `reason`. What it calls and requires is mirrored.
    async fn unserved(
        &self,
        module: &SpecifiedModule,
        expected: &ExpectedModule,
        label: &str,
        reason: &str,
    ) -> Result<StoredPackage, ModuleInstallError> {
        let dir = self.create_temp_dir().await?;
        let got = self.origins.getter.fetch(module, &dir).await?;
        let identity = got.identity();
        let dir = match got {
            FetchedModule::Files(_) => dir.unchecked().to_owned(),
            FetchedModule::Symlink(there) => there,
        };
        expected.check(&dir, &identity).await?;
        self.warnings.log(&format!("{label} {reason}"));
        Ok(whole(dir, Action::Skipped, Some(identity)))
    }
}

/// Where a server redirects.
enum Redirect {
    /// The URL is that of an archive.
    None,
    /// To this package, as recorded in the mirror.
    To(SpecifiedModule),
    /// To this package, which is not recorded yet.
    New(SpecifiedModule),
    /// The server is not asked.
    Unknown,
}

/// Reduces a package to the directory that a response named.
async fn part(
    found: StoredPackage,
    subdir: PackageDir,
) -> Result<StoredPackage, ModuleInstallError> {
    if found.action == Action::WouldFetch {
        return Ok(found);
    }
    let dir = found.dir;
    let search = move || find_subdir(&dir, &subdir).map(|found| found.to_path(&dir));
    let dir = run_blocking(search).await?;
    Ok(StoredPackage { dir, ..found })
}

fn whole(dir: PathBuf, action: Action, identity: Option<PackageIdentity>) -> StoredPackage {
    StoredPackage {
        dir,
        prefix: PackageDir::root(),
        action,
        origin: identity.map(StoredOrigin::Identity),
    }
}

/// What the tools request from a server.
pub(super) struct RequestedUrl {
    /// The URL without secrets.
    shown: String,
    /// Digest of the whole URL except the password, because another user may get another file.
    pub(super) digest: Sha256Digest,
}

impl RequestedUrl {
    fn new(module: &RemoteModule) -> Result<Self, ModuleInstallError> {
        let bad = || ModuleInstallError::from(ModuleFetchError::bad_url());
        let mut url = Url::parse(module.url()).map_err(|_| bad())?;
        let mut pairs = query_pairs(url.query().unwrap_or_default()).ok_or_else(bad)?;
        pairs.retain(|(key, _)| !KEYS_OF_TOOLS.contains(&key.as_str()));
        let query = encode_pairs(&pairs);
        url.set_query(Some(query.as_str()).filter(|query| !query.is_empty()));
        // Cannot fail, because a URL that is fetched has a host.
        url.set_password(None).map_err(|()| bad())?;
        Ok(Self {
            shown: redact_url(url.as_str()),
            digest: Sha256Digest::compute(url.as_str().as_bytes()),
        })
    }

    /// Like [`Self::of`], for a repository, whose URL may end with `.git` or not.
    pub(super) fn for_repository(url: &str) -> Result<Self, ModuleInstallError> {
        let bad = || ModuleInstallError::from(ModuleFetchError::bad_url());
        let mut url = Url::parse(url).map_err(|_| bad())?;
        let path = url.path().trim_end_matches('/');
        let path = path.strip_suffix(".git").unwrap_or(path).to_owned();
        url.set_path(&path);
        if url.password().is_some() {
            url.set_password(None).map_err(|()| bad())?;
        }
        Ok(Self {
            shown: redact_url(url.as_str()),
            digest: Sha256Digest::compute(url.as_str().as_bytes()),
        })
    }

    fn catalog_entry(self) -> ModuleCatalogEntry {
        let mut catalog_entry = ModuleCatalogEntry::new(self.shown);
        catalog_entry.url_digest = Some(self.digest);
        catalog_entry
    }
}

/// Rejects a place that belongs to another URL or user, who may get a different package.
fn check_same_url(
    known: &ModuleCatalogEntry,
    asked: &RequestedUrl,
    path: &MirrorPackagePath,
) -> Result<(), ModuleInstallError> {
    match known.url_digest {
        Some(digest) if digest != asked.digest => {
            let kept = match &known.sources[..] {
                [] => "the same address with another login".to_owned(),
                sources => sources.join("`, `"),
            };
            Err(taken(path, &asked.shown, &kept).into())
        }
        Some(_) | None => Ok(()),
    }
}
