//! Finds out which release a git ref stands for, if a rule depends on that.
//!
//! The repository knows the tags of a commit, and whether a name is a tag or a branch. If it cannot be
//! asked, the cache has its last listing. The comment after the source is used without either, or if
//! the repository has lost the tag, as a bad release often does.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use provender_configuration::UnresolvedCall;
use provender_foundation::address::{GitRef, GitRelease, Release, commit_prefix, release_tags};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, Location, with_causes};
use provender_foundation::fs::read_capped;
use provender_foundation::hash::{CommitId, Sha256Digest};
use provender_foundation::hcl::{ArgumentSpans, MAX_CONFIG_BYTES};
use provender_foundation::task::run_blocking;
use provender_foundation::version::VersionTag;
use provender_protocols::git::{BRANCH_PREFIX, GitSource, Refs};

use crate::cache::PackageCache;
use crate::gate::Gate;
use crate::module::mirror::UncatalogedModules;
use crate::module::resolve::resolver::ModuleResolver;
use crate::module::resolve::tags::GitModule;

/// The search for the tags of a commit or a moving tag.
pub(super) struct TagSearch<'s> {
    pub(super) resolver: &'s ModuleResolver,
    pub(super) gate: &'s Gate<'s>,
    pub(super) open: &'s GitRelease,
    /// The commit that is judged in place of the one that the ref now names.
    pub(super) commit: Option<&'s CommitId>,
    /// Whether a denial depends on the tags, and not only the minimum age.
    pub(super) may_be_denied: bool,
}

impl TagSearch<'_> {
    /// The release of `call`. `git` is `None` for an address that git must not get.
    ///
    /// Fails if it may be a denied release, and neither a listing nor a comment tells.
    pub(super) async fn find(
        &self,
        call: &UnresolvedCall,
        git: Option<&GitModule>,
    ) -> Result<Release, Diagnostic> {
        let reference = self.reference();
        let location = call.location.clone();
        let written = reference.to_owned();
        let mut commented = run_blocking(move || commented_tags(&location, &written)).await;

        let Some(git) = git else { return Ok(self.without_refs(&commented)) };
        let mut commit = self.commit.cloned();
        let (release, doubt) = match Box::pin(self.list_refs(git)).await {
            Ok(refs) => {
                commit = commit.or_else(|| refs.tag_commit(reference));

                // A tag that exists belongs to another commit, as in "a fix on top of v1.2.0".
                let tags = tags_of_commit(&refs, reference, self.commit, &commented);
                commented.retain(|tag| !has_version(&refs, tag));

                if refs.is_branch(git.source()) {
                    return Ok(Release::Git(self.open.as_branch()));
                }
                if tags.iter().any(|tag| GitRef::parse(tag).has_full_version()) {
                    return Ok(self.with_tags(tags));
                }
                let release = self.denied_comment(&commented).unwrap_or(self.with_tags(tags));
                (release, self.check_deleted_tags(&refs).err())
            }
            Err(error) => {
                let hint = "if it is a release, write its tag in a comment after the source";
                (self.without_refs(&commented), Some(error.hint(hint)))
            }
        };

        let Some(doubt) = doubt else { return Ok(release) };
        if !self.may_be_denied || !commented.is_empty() || self.is_denied(&release) {
            tracing::info!("{}", with_causes(&doubt));
            return Ok(release);
        }
        self.resolve_doubt(doubt, commit).map(|()| release)
    }

    /// Fails for a ref that may be a denied release, unless an `allow` block names its commit. That
    /// lifts no denial, so a project can also answer the doubt that a mirror's rule raises.
    fn resolve_doubt(&self, doubt: Diagnostic, commit: Option<CommitId>) -> Result<(), Diagnostic> {
        let reference = self.reference();
        let pinned = commit_prefix(reference).map(str::to_owned);
        let commit = commit.map(|commit| commit.to_string()).or(pinned);

        let is_allowed = |name: &str| {
            let reference = Some(name.to_owned());
            let named = GitRelease { reference, ..self.open.with_tags(Some(Vec::new())) };
            self.gate.lists().any(|list| list.allows_by_name(&Release::Git(named.clone())))
        };
        if is_allowed(reference) || commit.as_deref().is_some_and(is_allowed) {
            return Ok(());
        }

        let repository = &self.open.repository;
        let hint = commit.map(|commit| {
            format!("if it is no denied release, add `allow \"{repository}@{commit}\" {{}}` to the end of the project file")
        });
        let error = doubt.context(format!("cannot tell whether `{reference}` is a denied release"));
        if self.resolver.refs.requires_tags.load(Ordering::Relaxed) {
            return Err(error.with_hints(hint));
        }
        tracing::warn!("{}", with_causes(&error));
        Ok(())
    }

    /// Fails if a block denies a tag that `refs` lack, and that this commit may have had. A range may
    /// always match nothing, so only an exact tag counts.
    fn check_deleted_tags(&self, refs: &Refs) -> Result<(), Diagnostic> {
        let open = Release::Git(self.open.clone());
        let is_commit = commit_prefix(self.reference()).is_some();
        let short = if is_commit { None } else { VersionTag::parse(self.open.git_ref().name()) };

        for tag in self.gate.lists().flat_map(|list| list.exactly_denied_tags(&open)) {
            let is_in_line = short.as_ref().is_none_or(|short| {
                tag.version_text().starts_with(&format!("{}.", short.version_text()))
                    && ["", short.series()].contains(&tag.series())
            });
            if is_in_line
                && !has_version(refs, &tag)
                && let Err(denied) = self.gate.check(&self.with_tags(vec![tag.to_string()]))
            {
                return Err(ErrorKind::Denied
                    .error(format!("{denied}, but that tag is missing, and this commit has none"))
                    .hint("if it is that release, or you do not know, name another one in `ref`"));
            }
        }
        Ok(())
    }

    /// The release according to its ref and the `commented` tags.
    fn without_refs(&self, commented: &[VersionTag]) -> Release {
        if let Some(denied) = self.denied_comment(commented) {
            return denied;
        }

        // `v1` stands for any release from `v1.0.0` on, and most likely for the newest. So a rule such as
        // `< 1.2` does not deny it: the upper bound of its range has to be denied, too.
        let tags = release_tags(self.reference(), &[], &[]);
        if let Some(short) = tags.iter().find_map(|tag| VersionTag::parse(tag))
            && !self.is_denied(&self.with_tags(vec![short.upper_bound()]))
        {
            return Release::Git(self.open.clone());
        }
        self.with_tags(tags)
    }

    /// Anybody can write a comment, so it can get a commit denied, but not allowed.
    fn denied_comment(&self, commented: &[VersionTag]) -> Option<Release> {
        let release = self.with_tags(commented.iter().map(ToString::to_string).collect());
        (!commented.is_empty() && self.is_denied(&release)).then_some(release)
    }

    async fn list_refs(&self, git: &GitModule) -> Result<Arc<Refs>, Diagnostic> {
        let resolver = self.resolver;
        let mut listed = resolver.refs.get(resolver, git).await;
        if !self.may_be_denied {
            return listed;
        }

        // A ref that the mirror lacks comes from its origin, and only that knows its tags.
        let is_untagged = |refs: &Arc<Refs>| {
            let tags = tags_of_commit(refs, self.reference(), self.commit, &[]);
            !tags.iter().any(|tag| GitRef::parse(tag).has_full_version())
                && !refs.is_branch(git.source())
        };
        if resolver.uncataloged == UncatalogedModules::FetchFromOrigin
            && listed.as_ref().is_ok_and(is_untagged)
            && let Some(mirror) = resolver.repository_mirror(git.source())
            && !mirror.has_ref(git.source(), &resolver.downloader).await
        {
            listed = resolver.downloader.git.list_refs(git.source()).await.or(listed);
        }
        resolver.with_earlier_refs(git, listed).await
    }

    fn reference(&self) -> &str {
        self.open.reference.as_deref().unwrap_or_default()
    }

    fn with_tags(&self, tags: Vec<String>) -> Release {
        Release::Git(self.open.with_tags(Some(tags)))
    }

    fn is_denied(&self, release: &Release) -> bool {
        self.gate.check(release).is_err()
    }
}

impl ModuleResolver {
    /// The release of a ref with three numbers, which may be a tag or a branch. The repository is asked
    /// only if `is_denied` depends on that. If nothing tells, the name decides.
    pub(super) async fn tag_or_branch(
        &self,
        git: &GitModule,
        named: &GitRelease,
        commit: Option<&CommitId>,
        is_denied: impl Fn(&Release) -> bool,
    ) -> Release {
        let [tag, branch] = [named.as_tag(), named.as_branch()].map(Release::Git);
        let reference = named.git_ref();
        let may_be_either = reference.has_full_version() && reference.branch_name().is_some();
        if !may_be_either || is_denied(&tag) == is_denied(&branch) {
            return Release::Git(named.clone());
        }

        // A tag stays what it is, so a locked one needs only one listing.
        let has_tag = |refs: &Refs| refs.tag_commit(reference.name());
        let earlier = self.with_earlier_refs(git, Err(())).await;
        let refs = match earlier {
            Ok(refs) if commit.is_some() && has_tag(&refs).is_some() => Ok(refs),
            Ok(_) | Err(()) => {
                self.with_earlier_refs(git, Box::pin(self.refs.get(self, git)).await).await
            }
        };

        match refs {
            Ok(refs) if has_tag(&refs).is_some() && is_denied(&tag) => tag,
            Ok(refs) if refs.is_branch(git.source()) => branch,
            Ok(_) | Err(_) => Release::Git(named.clone()),
        }
    }

    /// Notes that the ref of `call` is a branch, for a rule that is added while the repository is out
    /// of reach.
    pub(crate) async fn remember_branch(&self, call: &UnresolvedCall, commit: &CommitId) {
        if let Some(git) = GitModule::from_call(call) {
            let branch = (format!("{BRANCH_PREFIX}{}", git.git_ref().name()), commit.clone());
            let refs = Arc::new(Refs::new(&[branch].into(), None));
            let _same = self.with_earlier_refs(&git, Ok::<_, ()>(refs)).await;
        }
    }

    /// Whether the ref of `source` was a branch when the repository last responded.
    pub(crate) async fn was_branch(&self, source: &GitSource) -> bool {
        let earlier = self.with_earlier_refs(&GitModule(source.clone()), Err(())).await;
        earlier.is_ok_and(|refs| refs.is_branch(source))
    }

    /// Stores the `listed` refs in the cache, and adds the releases that have been deleted since the
    /// last listing. If the refs could not be listed, returns that listing.
    async fn with_earlier_refs<E: Send + 'static>(
        &self,
        git: &GitModule,
        listed: Result<Arc<Refs>, E>,
    ) -> Result<Arc<Refs>, E> {
        let Some(dir) = self.refs.cache_dir.clone() else { return listed };

        // A mirror may have other tags than the origin, and peels them only for some refs. The listing
        // of any source is the last resort, as for a cache that was filled through a mirror.
        let mirror = self.mirror_id.map(|id| id.to_string()).unwrap_or_default();
        let keys = [mirror.as_str(), "any"].map(|source| {
            let key = format!("{} {} {source}", git.source().url, git.reference());
            Sha256Digest::compute(key.as_bytes())
        });
        run_blocking(move || {
            let Some(cache) = PackageCache::open_existing(dir) else { return listed };
            let earlier = || keys.iter().find_map(|key| cache.listed_refs(*key));
            let mut refs = match listed {
                Ok(refs) => Arc::unwrap_or_clone(refs),
                Err(error) => return earlier().map(Arc::new).ok_or(error),
            };

            refs.add_deleted_releases(cache.listed_refs(keys[0]).unwrap_or_default());
            for key in keys {
                cache.remember_refs(key, &refs);
            }
            Ok(Arc::new(refs))
        })
        .await
    }
}

/// Whether `refs` have a tag with the version of `tag`, in its series if it names one.
fn has_version(refs: &Refs, tag: &VersionTag) -> bool {
    let mut listed = refs.tag_names().into_iter().filter_map(|name| VersionTag::parse(&name));
    listed.any(|other| {
        other.version() == tag.version()
            && other.precision() == tag.precision()
            && ["", other.series()].contains(&tag.series())
    })
}

/// The [`release_tags`] of `reference` in a repository with these `refs`, which must be peeled. A
/// tag is judged at the `locked` commit, if there is one. A branch is no release.
pub fn tags_of_commit(
    refs: &Refs,
    reference: &str,
    locked: Option<&CommitId>,
    commented: &[VersionTag],
) -> Vec<String> {
    let commit = match (refs.tag_commit(reference), commit_prefix(reference)) {
        (None, Some(prefix)) => Some(prefix.to_ascii_lowercase()),
        (None, None) if refs.branch_head(reference).is_some() => return Vec::new(),
        (current, _) => locked.or(current.as_ref()).map(ToString::to_string),
    };

    let at_commit = commit.map(|commit| refs.tags_at(&commit)).unwrap_or_default();
    release_tags(reference, &at_commit, commented)
}

/// The tags in the comment after the source with `reference`, in the block at `location`. Blocks the
/// thread.
fn commented_tags(location: &Location, reference: &str) -> Vec<VersionTag> {
    // A call from the command line has no file.
    let Ok(bytes) = read_capped(&location.file, MAX_CONFIG_BYTES) else { return Vec::new() };
    tags_after_ref(&String::from_utf8_lossy(&bytes), location.line, reference)
}

/// The tags in the comment after the first source with `reference` in `text`, from `line` on.
pub fn tags_after_ref(text: &str, line: usize, reference: &str) -> Vec<VersionTag> {
    let mut lines = (1..).zip(text.lines()).skip(line.saturating_sub(1));
    let line = lines.find(|(_, line)| line.contains(reference));
    let comment = line.and_then(|(number, _)| ArgumentSpans::scan(text).comment(text, number));
    let comment = comment.unwrap_or_default();

    // A bare `1.5` is more likely the version of something else.
    let is_release =
        |tag: &VersionTag| !tag.prefix().is_empty() || tag.version().segment_count() > 2;
    VersionTag::find_all(&text[comment])
        .into_iter()
        .map(|(tag, _)| tag)
        .filter(is_release)
        .collect()
}
