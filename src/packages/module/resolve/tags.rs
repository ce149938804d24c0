//! The versions of a module in a git repository: its tags, or the commits of a branch.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use jiff::Timestamp;
use tokio::sync::Mutex;

use provender_configuration::UnresolvedCall;
use provender_foundation::address::{
    Getter, GitRef, ModuleSource, RefKind, Release, SourceAuthor, short_repository,
};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::hash::CommitId;
use provender_foundation::secret::redact_url;
use provender_foundation::task::boxed;
use provender_protocols::git::{GitSource, Refs, TagDates};

use crate::gate::{Purpose, with_min_age_hint};
use crate::module::mirror::{CatalogSource, ModuleMirror, TagStatuses};
use crate::module::resolve::resolver::{KnownDates, ModuleResolver, RefsCache, RefsKey};

/// How many tags the first request for dates fetches. One of the newest is usually old enough.
const FIRST_BATCH_LEN: usize = 8;
/// Each further request fetches this many times the tags that are known, so that a repository with
/// thousands of new tags takes three requests.
const BATCH_GROWTH: usize = 16;

/// The git source of a module call.
#[derive(Debug, Clone)]
pub struct GitModule(pub(super) GitSource);

impl GitModule {
    /// Returns `None` if the source is not a git source, or cannot be installed.
    pub fn from_call(call: &UnresolvedCall) -> Option<Self> {
        let ModuleSource::Remote(module) = &call.source else { return None };

        // A downloaded module may not name a repository on this machine, because it could read
        // private files that way (promise 5).
        if module.getter() != Getter::Git
            || (module.is_local_path() && call.origin != SourceAuthor::FirstParty)
        {
            return None;
        }

        let mut source = GitSource::from_remote(module).ok()?;
        source.specified_by = call.origin.into();
        Some(Self(source))
    }

    /// The tags that the resolver's mirror denies or deprecates.
    ///
    /// Fails if a rule denies the source, or the mirror cannot be read.
    pub async fn tag_statuses(&self, resolver: &ModuleResolver) -> Result<TagStatuses, Diagnostic> {
        match locate(resolver, &self.0).await? {
            (_, Some(mirror)) => mirror.tag_statuses(&self.0, &resolver.downloader).await,
            (_, None) => Ok(TagStatuses::default()),
        }
    }

    /// The one of two commits that descends from the other; `None` if neither does.
    ///
    /// Fails if the repository cannot be cloned, or if it comes from a mirror.
    pub async fn descendant<'c>(
        &self,
        resolver: &ModuleResolver,
        commits: [&'c CommitId; 2],
    ) -> Result<Option<&'c CommitId>, Diagnostic> {
        if let (_, Some(_)) = locate(resolver, &self.0).await? {
            return Err(ErrorKind::NotFound
                .error("a mirror does not show which commit is newer")
                .hint("to ask the repository, pass `--no-mirror`"));
        }
        Ok(resolver.downloader.git.descendant(&self.0, commits).await?)
    }

    /// Makes `resolver` fetch all of `tags` as soon as it needs one of them.
    pub fn expect_tags(&self, resolver: &ModuleResolver, tags: Vec<String>) {
        resolver.downloader.git.expected_tags.add(&self.0, tags);
    }

    pub fn source(&self) -> &GitSource {
        &self.0
    }

    /// The `ref` of the source, or `HEAD` if it has none.
    pub fn reference(&self) -> &str {
        self.0.reference.as_deref().unwrap_or("HEAD")
    }

    pub fn git_ref(&self) -> GitRef<'_> {
        self.0.git_ref()
    }

    /// The commit, if the source's `ref` is a full commit id.
    pub fn pinned_commit(&self) -> Option<CommitId> {
        self.0.commit()
    }
}

impl RefsCache {
    pub(crate) fn new(cache_dir: Option<PathBuf>) -> Self {
        Self { cache_dir, requires_tags: AtomicBool::new(true), ..Self::default() }
    }

    /// Lets a release whose tags cannot be listed pass the gate with a warning. That is for a caller
    /// that installs nothing, or relies on an earlier check.
    pub fn tolerate_unknown_tags(&self) {
        self.requires_tags.store(false, Ordering::Relaxed);
    }

    /// The branches and tags of a module's repository, from the resolver's mirror if it has one and
    /// the repository does not bypass it.
    ///
    /// Fails if a rule denies the source, or git or the mirror cannot list the refs. Later calls
    /// return the same error.
    #[boxed]
    pub async fn get(
        &self,
        resolver: &ModuleResolver,
        GitModule(source): &GitModule,
    ) -> Result<Arc<Refs>, Diagnostic> {
        let (key, mirror) = locate(resolver, source).await?;

        let list = async || {
            let refs = match mirror {
                Some(mirror) => mirror.refs(source, &resolver.downloader).await.map(Arc::new),
                None => resolver.downloader.git.list_refs(source).await.map_err(Diagnostic::from),
            };

            let message =
                format!("cannot list the tags and branches of `{}`", display_name(source));
            refs.map_err(|error| error.context(message))
        };

        Result::clone(&*self.refs.get_or_init(key, list).await)
    }

    /// The date of `tag`. If that takes a request, it also covers the first few of `next`, which are
    /// the tags that the caller may ask for next.
    ///
    /// Fails like [`Self::get`], or if the tags cannot be fetched.
    pub async fn tag_date<'t>(
        &self,
        resolver: &ModuleResolver,
        module: &GitModule,
        tag: &'t str,
        next: impl Iterator<Item = &'t str>,
    ) -> Result<Option<Timestamp>, Diagnostic> {
        let (key, _) = locate(resolver, &module.0).await?;
        let cell = self.dates.get_or_init(key, async || Mutex::new(Ok(KnownDates::new()))).await;
        let mut state = cell.lock().await;
        let known = state.as_mut().map_err(|error| error.clone())?;
        if let Some(date) = known.get(tag) {
            return Ok(*date);
        }

        let unknown = [tag].into_iter().chain(next).filter(|name| !known.contains_key(*name));
        let count = (known.len() * BATCH_GROWTH).max(FIRST_BATCH_LEN);
        let batch: Vec<String> = unknown.take(count).map(str::to_owned).collect();

        match self.fetch_dates(resolver, module, &batch).await {
            Ok(dates) => {
                known.extend(batch.into_iter().map(|name| (name, None)));
                known.extend(dates.into_iter().map(|(name, date)| (name, Some(date))));
                Ok(known[tag])
            }
            Err(error) => {
                let error = with_min_age_hint(error);
                *state = Err(error.clone());
                Err(error)
            }
        }
    }

    /// The dates of `tags`, with one request.
    ///
    /// Fails like [`Self::tag_date`].
    pub(super) async fn fetch_dates(
        &self,
        resolver: &ModuleResolver,
        module: &GitModule,
        tags: &[String],
    ) -> Result<TagDates, Diagnostic> {
        let GitModule(source) = module;
        let downloader = &resolver.downloader;

        let dates = if let (_, Some(mirror)) = locate(resolver, source).await? {
            mirror.tag_dates(source, downloader).await
        } else {
            let refs = self.get(resolver, module).await?;
            Box::pin(downloader.git.tag_dates(source, &refs, tags)).await.map_err(Diagnostic::from)
        };

        let message =
            format!("cannot find out when the tags of `{}` were made", display_name(source));
        dates.map_err(|error| error.context(message))
    }
}

/// The mirror that has the refs of `source`, if any, and the key under which they are cached.
async fn locate<'r>(
    resolver: &'r ModuleResolver,
    source: &GitSource,
) -> Result<(RefsKey, Option<&'r Arc<dyn ModuleMirror>>), Diagnostic> {
    let gate = resolver.repository_gate(source, Purpose::Recheck).await?;
    gate.check(&Release::repository(&source.url))?;

    let bypasses_mirror = resolver.repository_mirror(source).is_none()
        || resolver.falls_back(CatalogSource::Repository(source)).await?;
    let mirror = if bypasses_mirror { None } else { resolver.mirror.as_ref() };

    let peeled_for = match source.git_ref().kind() {
        RefKind::Commit => Some(String::new()),
        RefKind::MovingTag => source.reference.clone(),
        RefKind::Release | RefKind::Branch => None,
    };
    let key = RefsKey {
        url: source.url_with_user(),
        specified_by: source.specified_by,
        mirror: mirror.map(|mirror| (Arc::as_ptr(mirror).addr(), peeled_for)),
    };
    Ok((key, mirror))
}

fn display_name(source: &GitSource) -> String {
    short_repository(&redact_url(&source.url).to_string())
}
