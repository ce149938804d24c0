//! Adds packages that configurations name by URL to the mirror: repositories, archives, and
//! redirections by servers.

use std::path::PathBuf;

use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use url::Url;

use super::expected::Expected;
use super::packages::{
    Obtained, ObtainedOrigin, Packages, expect_same, kept_file, refuse_too_large,
};
use crate::address::{PackageDir, PackagePlace, RemoteModule, encode_pairs, query_pairs};
use crate::disk::RootedPath;
use crate::document::{ModuleEvidence, PackageIdentity};
use crate::hash::Sha256Digest;
use crate::http::SpecifiedBy;
use crate::ops::blocking::on_blocking_pool;
use crate::ops::module_mirror::packages::taken;
use crate::ops::{Action, Effect, ModuleInstallError};
use crate::registry::NamedModule;
use crate::secret::{masked_url, without_known_secrets};
use crate::source::{
    Checkout, CheckoutPart, GitSource, GotModule, ModuleFetchError, Publication, RepositoryChange,
    RepositoryUpdate, Requests, ServedRepository, acceptable_redirection, find_subdir, is_archive,
    refusal,
};
use crate::store::{ModuleMirror, PresentCheck};

/// The limit on redirections, as for the getters.
const MAX_HOPS: usize = 10;
/// Query keys that are meant for the tools and never reach a server.
const KEYS_OF_TOOLS: [&str; 3] = ["archive", "checksum", "filename"];

const ON_DISK: &str =
    "is on a local disk and is not mirrored; copy it to the same path on the far side";
/// The tools only ask for these in the protocol of the object store.
const IN_REGISTRY: &str = "is in an OCI registry and is not mirrored; copy it to a registry with the same address on the far side, or publish it in a module registry";
const IN_BUCKET: &str = "is in a bucket and is not mirrored; copy it to a bucket with the same address on the far side, or publish it in a registry";

impl Packages<'_> {
    /// Adds the whole package of a source to the mirror if it is missing, whatever directory the
    /// source names. Rejects it if it is not the locked one.
    pub(super) fn remote<'a>(
        &'a self,
        module: &'a NamedModule,
        expected: &'a Expected,
        label: &'a str,
        hops: usize,
    ) -> BoxFuture<'a, Result<Obtained, ModuleInstallError>> {
        async move {
            let source = &module.module;
            if source.is_on_disk() {
                // Fetched modules must not decide which local files are read or published.
                return match module.by {
                    SpecifiedBy::User => self.unserved(module, expected, label, ON_DISK).await,
                    SpecifiedBy::Others => Err(ModuleFetchError::local_path_in_download().into()),
                };
            }
            match source.getter().as_str() {
                "http" | "https" => match self.sent_on(module).await? {
                    SentOn::Nowhere => self.archive(module, expected).await,
                    SentOn::Unknown => Ok(Obtained::planned()),
                    SentOn::To(_) | SentOn::Newly(_) if hops == MAX_HOPS => {
                        Err(ModuleFetchError::too_many_hops(MAX_HOPS).into())
                    }
                    SentOn::To(next) => self.remote_part(&next, expected, label, hops).await,
                    SentOn::Newly(next) => {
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
                getter => Err(refusal(getter).into()),
            }
        }
        .boxed()
    }

    async fn remote_part(
        &self,
        next: &NamedModule,
        expected: &Expected,
        label: &str,
        hops: usize,
    ) -> Result<Obtained, ModuleInstallError> {
        let subdir = next.module.subdir().parse().map_err(ModuleFetchError::from)?;
        let expected = expected.in_part(&subdir);
        let found = self.remote(next, &expected, label, hops + 1).await?;
        part(found, subdir).await
    }

    /// Where the server of a source redirects, if the source is not an archive.
    async fn sent_on(&self, module: &NamedModule) -> Result<SentOn, ModuleInstallError> {
        let source = &module.module;
        if is_archive(source, self.tool) {
            return Ok(SentOn::Nowhere);
        }
        let place = PackagePlace::of_archive(source.url())?;
        let asked = Asked::of(source)?;
        let turn = self.turn_of(&place);
        let _turn = turn.lock().await;
        let known = self.evidence_of(&self.store.archive(&place)).await?;
        expect_asked(&known, &asked, &place)?;
        if let Some(next) = self.kept_redirection(source, &known).await? {
            return Ok(SentOn::To(next));
        }
        if self.effect == Effect::Preview {
            return Ok(SentOn::Unknown);
        }
        let Some(next) = self.origins.getter.redirection(module).await? else {
            return Ok(SentOn::Nowhere);
        };
        Ok(SentOn::Newly(next))
    }

    /// Records a redirection, without secrets.
    async fn put_redirection(
        &self,
        module: &NamedModule,
        next: &NamedModule,
    ) -> Result<(), ModuleInstallError> {
        let place = PackagePlace::of_archive(module.module.url())?;
        let asked = Asked::of(&module.module)?;
        let (_turn, lock) = self.lock().await?;
        self.look_again(self.store.archives_of(&place)).await?;
        let known = self.evidence_of(&self.store.archive(&place)).await?;
        expect_asked(&known, &asked, &place)?;
        let mut evidence = asked.evidence();
        evidence.location = Some(without_known_secrets(&next.module.redacted()));
        self.in_store(move |store| store.put_redirection(&lock, &place, &evidence)).await?;
        Ok(())
    }

    /// The recorded redirection. There is none if a secret was removed from it, or if everything
    /// has to be checked. The mirror may come from elsewhere, so redirections that no server may
    /// send are rejected here, too.
    async fn kept_redirection(
        &self,
        source: &RemoteModule,
        known: &ModuleEvidence,
    ) -> Result<Option<NamedModule>, ModuleInstallError> {
        let location = known.location.as_ref().filter(|it| !it.contains("***"));
        let Some(location) = location.filter(|_| self.present == PresentCheck::Size) else {
            return Ok(None);
        };
        match RemoteModule::parse_full(location, self.tool) {
            // Somebody may have changed this record to have another package published.
            Ok(next) if !self.has_package(&next).await? => Ok(None),
            Ok(next) => {
                let (module, by) = (next, SpecifiedBy::Others);
                let next = NamedModule { module, by };
                Ok(Some(acceptable_redirection(source.url(), next)?))
            }
            Err(_) => Ok(None),
        }
    }

    /// Whether the mirror has the package of a source, or another redirection.
    async fn has_package(&self, source: &RemoteModule) -> Result<bool, ModuleInstallError> {
        if source.getter() == "git" {
            let named = NamedModule { module: source.clone(), by: SpecifiedBy::Others };
            let place = PackagePlace::of_repository(&GitSource::of(&named)?.url_with_user())?;
            return Ok(self.has_repository(&place).await);
        }
        let archive = self.store.archive(&PackagePlace::of_archive(source.url())?);
        Ok(self.evidence_of(&archive).await? != ModuleEvidence::default())
    }

    async fn archive(
        &self,
        module: &NamedModule,
        expected: &Expected,
    ) -> Result<Obtained, ModuleInstallError> {
        let source = &module.module;
        let place = PackagePlace::of_archive(source.url())?;
        let asked = Asked::of(source)?;
        let turn = self.turn_of(&place);
        let _turn = turn.lock().await;
        let (check, at) = (self.present, place.clone());
        let present = self.in_store(move |store| store.present_archive(&at, check)).await?;
        let known = self.evidence_of(&self.store.archive(&place)).await?;
        expect_asked(&known, &asked, &place)?;
        let dir = self.fresh_dir().await?;
        let action = match present {
            Some(_) => Action::Kept,
            None => Action::Mirrored,
        };
        if let Some(evidence) = present.filter(|_| !self.asks_again()) {
            let archive = self.fetch_file(self.store.archive(&place)).await?;
            self.unpack(source, archive.to_path_buf(), &dir).await?;
            if let Some(identity) = &evidence.identity {
                expected.check(dir.unchecked(), identity).await?;
            }
            return Ok(whole(dir.unchecked().to_owned(), action, evidence.identity));
        }
        if self.effect == Effect::Preview {
            return Ok(Obtained::planned());
        }
        let fetched = self.fetch_archive(module, &place, asked, &dir, expected);
        let fetched = fetched.await;
        if fetched.is_err() {
            self.store.remove_empty_dirs(&self.store.archive(&place));
        }
        fetched.map(|identity| whole(dir.unchecked().to_owned(), action, Some(identity)))
    }

    /// Fetches an archive and unpacks it into `dir`. If it is valid, adds it to the mirror.
    async fn fetch_archive(
        &self,
        module: &NamedModule,
        place: &PackagePlace,
        asked: Asked,
        dir: &RootedPath,
        expected: &Expected,
    ) -> Result<PackageIdentity, ModuleInstallError> {
        let at = self.store.archive(place);
        let staging = self.store.tree().staging(&at);
        let (file, digest) = self.origins.getter.fetch_archive(module, &staging).await?;
        self.unpack(&module.module, file.path().to_owned(), dir).await?;
        let identity = PackageIdentity::Archive(digest);
        expected.check(dir.unchecked(), &identity).await?;
        let kept = kept_file(file.path())?;
        // Another run may have added it in the meantime.
        let (_turn, lock) = self.lock().await?;
        self.look_again(self.store.archives_of(place)).await?;
        let known = self.evidence_of(&at).await?;
        expect_asked(&known, &asked, place)?;
        expect_same(&known, kept, &self.store.place(&at))?;
        let mut evidence = asked.evidence();
        evidence.identity = Some(identity.clone());
        evidence.file = Some(kept);
        let place = place.clone();
        self.in_store(move |store| store.put_archive(&lock, &place, file, &evidence)).await?;
        Ok(identity)
    }

    async fn unpack(
        &self,
        module: &RemoteModule,
        archive: PathBuf,
        dir: &RootedPath,
    ) -> Result<(), ModuleInstallError> {
        let (getter, module, to) = (self.origins.getter.clone(), module.clone(), dir.to_owned());
        on_blocking_pool(move || getter.unpack(&module, &archive, &to)).await?;
        refuse_too_large(dir).await
    }

    /// Adds a repository to the mirror, and its submodules, because the tools fetch them with every
    /// clone.
    async fn repository(
        &self,
        module: &NamedModule,
        expected: &Expected,
        label: &str,
    ) -> Result<Obtained, ModuleInstallError> {
        let source = GitSource::of(module)?;
        let dir = self.fresh_dir().await?;
        let mut checkout = Checkout::new(source, &dir, self.limits());
        let (mut change, mut commit_of_whole) = (RepositoryChange::Kept, None);
        while let Some(part) = checkout.next_part() {
            let place = PackagePlace::of_repository(&part.source.url_with_user())?;
            if self.effect == Effect::Preview && !self.has_repository(&place).await {
                return Ok(Obtained::planned());
            }
            let anything = Expected::default();
            let expected = if part.is_submodule() { &anything } else { expected };
            let update = self.clone_or_update(&part, &place, expected).await?;
            change = change.max(update.change);
            let (source, commit) = (part.source.clone(), update.commit);
            checkout.fill(part, update.repository, &commit).await?;
            commit_of_whole.get_or_insert(commit);
            self.note_repository(&place, &source, label).await?;
        }
        refuse_too_large(&dir).await?;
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
        part: &CheckoutPart,
        place: &PackagePlace,
        expected: &Expected,
    ) -> Result<RepositoryUpdate, ModuleInstallError> {
        let bare = self.repository_at(place);
        let turn = self.turn_of(place);
        let _turn = turn.lock().await;
        let known = self.evidence_in(&self.store.repository(place)).await?;
        expect_asked(&known, &Asked::of_repository(&part.source.url_with_user())?, place)?;
        let is_offline = self.origins.getter.http.is_none();
        let mut requests = match (self.effect, self.present) {
            (Effect::Preview, _) => Requests::None,
            (Effect::Write, _) if is_offline => Requests::None,
            (Effect::Write, PresentCheck::Size) => Requests::IfNeeded,
            (Effect::Write, PresentCheck::Bytes) => Requests::Confirming,
        };
        let was_wrong = self.asks_again() && bare.has_wrong_lists().await?;
        let git = &self.origins.getter.git;
        let update = loop {
            let update = git.update(part, &bare, expected.commit(), requests).await?;
            // Whatever is published is also served, so the check comes first.
            expected.check_commit(&update.commit)?;
            if requests == Requests::None {
                break update;
            }
            match self.publish(&update, &bare).await? {
                Publication::Complete => break update,
                Publication::Outdated => {}
                Publication::Mixed => requests = requests.max(Requests::Always),
            }
        };
        if was_wrong {
            self.warn_of_repair(&format!("`{}`", masked_url(&part.source.url)));
        }
        for tag in &update.moved_tags {
            self.warnings.log(&format!(
                "the tag `{tag}` was moved in `{}`; the mirror keeps the old one",
                masked_url(&part.source.url)
            ));
        }
        for name in &update.conflicts {
            self.warnings.log(&format!(
                "`{name}` in `{}` conflicts with a branch, tag or commit in the mirror, which keeps what it has",
                masked_url(&part.source.url)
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
        place: &PackagePlace,
        source: &GitSource,
        label: &str,
    ) -> Result<(), ModuleInstallError> {
        if self.effect == Effect::Preview {
            return Ok(());
        }
        if source.depth.is_some() {
            self.warnings.log(&format!(
                "{label} requests a shallow clone (`depth`), which a plain web server does not support; remove `depth` for the far side"
            ));
        }
        let asked = Asked::of_repository(&source.url_with_user())?;
        let far = source.public_url();
        if far.is_none() {
            self.warnings.log(&format!(
                "{label} has a user or password in its URL, which is not written to `client/gitconfig`, so the far side will not find its repository in the mirror"
            ));
        }
        let dir = self.store.repository(place);
        if !self.evidence_in(&dir).await?.knows(far.as_deref(), asked.digest) {
            let (_turn, lock) = self.lock().await?;
            self.look_again(dir.clone()).await?;
            expect_asked(&self.evidence_in(&dir).await?, &asked, place)?;
            let place = place.clone();
            let note = move |store: &ModuleMirror| {
                store.note_repository(&lock, &place, far.as_deref(), asked.digest)
            };
            self.in_store(note).await?;
        }
        Ok(())
    }

    /// Reads a package that no mirror serves, for the `reason`. What it calls and requires is mirrored.
    async fn unserved(
        &self,
        module: &NamedModule,
        expected: &Expected,
        label: &str,
        reason: &str,
    ) -> Result<Obtained, ModuleInstallError> {
        let dir = self.fresh_dir().await?;
        let got = self.origins.getter.get(module, &dir).await?;
        let identity = got.identity();
        let dir = match got {
            GotModule::Files(_) => dir.unchecked().to_owned(),
            GotModule::Link(there) => there,
        };
        expected.check(&dir, &identity).await?;
        self.warnings.log(&format!("{label} {reason}"));
        Ok(whole(dir, Action::Skipped, Some(identity)))
    }
}

/// Where a server redirects.
enum SentOn {
    /// The URL is that of an archive.
    Nowhere,
    /// To this package, as recorded in the mirror.
    To(NamedModule),
    /// To this package, which is not recorded yet.
    Newly(NamedModule),
    /// The server is not asked.
    Unknown,
}

/// Reduces a package to the directory that a response named.
async fn part(found: Obtained, subdir: PackageDir) -> Result<Obtained, ModuleInstallError> {
    if found.action == Action::WouldFetch {
        return Ok(found);
    }
    let dir = found.dir;
    let search = move || find_subdir(&dir, &subdir).map(|found| found.under(&dir));
    let dir = on_blocking_pool(search).await?;
    Ok(Obtained { dir, ..found })
}

fn whole(dir: PathBuf, action: Action, identity: Option<PackageIdentity>) -> Obtained {
    Obtained {
        dir,
        prefix: PackageDir::whole(),
        action,
        origin: identity.map(ObtainedOrigin::Identity),
    }
}

/// What the tools request from a server.
pub(super) struct Asked {
    /// The URL without secrets.
    shown: String,
    /// Digest of the whole URL except the password, because another user may get another file.
    pub(super) digest: Sha256Digest,
}

impl Asked {
    fn of(module: &RemoteModule) -> Result<Self, ModuleInstallError> {
        let bad = || ModuleInstallError::from(ModuleFetchError::bad_url());
        let mut url = Url::parse(module.url()).map_err(|_| bad())?;
        let mut pairs = query_pairs(url.query().unwrap_or_default()).ok_or_else(bad)?;
        pairs.retain(|(key, _)| !KEYS_OF_TOOLS.contains(&key.as_str()));
        let query = encode_pairs(&pairs);
        url.set_query(Some(query.as_str()).filter(|query| !query.is_empty()));
        // Cannot fail, because a URL that is fetched has a host.
        url.set_password(None).map_err(|()| bad())?;
        Ok(Self {
            shown: masked_url(url.as_str()),
            digest: Sha256Digest::of(url.as_str().as_bytes()),
        })
    }

    /// Like [`Self::of`], for a repository, whose URL may end with `.git` or not.
    pub(super) fn of_repository(url: &str) -> Result<Self, ModuleInstallError> {
        let bad = || ModuleInstallError::from(ModuleFetchError::bad_url());
        let mut url = Url::parse(url).map_err(|_| bad())?;
        let path = url.path().trim_end_matches('/');
        let path = path.strip_suffix(".git").unwrap_or(path).to_owned();
        url.set_path(&path);
        if url.password().is_some() {
            url.set_password(None).map_err(|()| bad())?;
        }
        Ok(Self {
            shown: masked_url(url.as_str()),
            digest: Sha256Digest::of(url.as_str().as_bytes()),
        })
    }

    fn evidence(self) -> ModuleEvidence {
        let mut evidence = ModuleEvidence::of(self.shown);
        evidence.asked = Some(self.digest);
        evidence
    }
}

/// Rejects a place that belongs to another URL or user, who may get a different package.
fn expect_asked(
    known: &ModuleEvidence,
    asked: &Asked,
    place: &PackagePlace,
) -> Result<(), ModuleInstallError> {
    match known.asked {
        Some(digest) if digest != asked.digest => {
            let kept = match &known.sources[..] {
                [] => "the same address with another login".to_owned(),
                sources => sources.join("`, `"),
            };
            Err(taken(place, &asked.shown, &kept).into())
        }
        Some(_) | None => Ok(()),
    }
}
