//! Finds the facts about a module that the gate needs: its tags, the mirror's denial and its date.
//!
//! A commit id and a tag that moves are judged as the release at their commit, whose tags the
//! repository knows. If it cannot be asked, the cache has its last listing. The comment after the source
//! is used without either, or if the repository has lost the tag, as a bad release often does.

use std::iter;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use provender_configuration::UnresolvedCall;
use provender_foundation::address::{
    GitRelease, ModuleAddr, ModuleSource, Release, RemoteModule, commit_prefix, release_tags,
};
use provender_foundation::diagnostic::{Diagnostic, Location, with_causes};
use provender_foundation::fs::read_capped;
use provender_foundation::hash::{CommitId, Sha256Digest};
use provender_foundation::hcl::{ArgumentSpans, MAX_CONFIG_BYTES};
use provender_foundation::task::run_blocking;
use provender_foundation::version::{ModuleVersion, VersionTag};
use provender_protocols::git::Refs;
use provender_protocols::registry::SpecifiedModule;

use crate::cache::PackageCache;
use crate::gate::{Admission, Purpose};
use crate::module::mirror::CatalogSource;
use crate::module::resolve::resolver::ModuleResolver;
use crate::module::resolve::tags::GitModule;
use crate::provider::{ReleaseDate, with_min_age_hint};

impl ModuleResolver {
    /// Asks the gate about the module of `call`; `None` for a registry module without a `version`.
    ///
    /// `commit` is locked or installed, and is judged in place of the one that a tag now points to.
    /// With [`Purpose::Add`], it is only exempt from the minimum age.
    ///
    /// Fails if the mirror, the date or the tags are needed, and cannot be read.
    pub async fn admit_call(
        &self,
        call: &UnresolvedCall,
        version: Option<&ModuleVersion>,
        commit: Option<&CommitId>,
        purpose: Purpose,
    ) -> Result<Option<Admission>, Diagnostic> {
        match (&call.source, version) {
            (ModuleSource::Registry(module), Some(version)) => {
                Box::pin(self.admit_version(&module.addr, version, purpose)).await.map(Some)
            }
            (ModuleSource::Remote(module), _) => {
                Box::pin(self.admit_remote(call, module, commit, purpose)).await.map(Some)
            }
            (ModuleSource::Registry(_), None) | (ModuleSource::Local(_), _) => Ok(None),
        }
    }

    /// Like [`Self::admit_call`], for a version of a registry module.
    pub async fn admit_version(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
        purpose: Purpose,
    ) -> Result<Admission, Diagnostic> {
        let release = Release::module(addr, version);

        let denial = async {
            let Some(mirror) = self.registry_mirror(addr) else { return Ok(None) };
            mirror.denial(CatalogSource::Registry(addr), &release).await
        };
        let date = async {
            let released = self.release_date(addr, version).await.map_err(|error| {
                let message = format!("cannot find out when version {version} was released");
                with_min_age_hint(error).context(message)
            })?;

            let released = match released {
                Some(released) => Some(released),
                None => self.registry_date(addr, version).await?,
            };
            Ok(released.map_or(ReleaseDate::Undated, ReleaseDate::Known))
        };

        Box::pin(self.policy.admit(release.clone(), purpose, denial, date)).await
    }

    /// Like [`Self::admit_call`], for a repository or an archive.
    pub(super) async fn admit_remote(
        &self,
        call: &UnresolvedCall,
        module: &RemoteModule,
        commit: Option<&CommitId>,
        purpose: Purpose,
    ) -> Result<Admission, Diagnostic> {
        let package = module.with_subdir("");
        let package = SpecifiedModule { module: package, specified_by: call.origin.into() };
        let git = GitModule::from_call(call);
        let source = match &git {
            Some(git) => Some(CatalogSource::Repository(git.source())),
            None if GitRelease::from_remote(module).is_some() => None,
            None => Some(CatalogSource::Archive(&package.module)),
        };
        let mirror = self.mirror_for(&package).zip(source).filter(|_| purpose.asks_mirror());

        // A source that is denied whatever its tags are is refused before any request.
        let rules = &self.policy.rules;
        let mut release = Release::from_remote(module);
        if let Release::Git(open @ GitRelease { tags: None, .. }) = &release
            && rules.check(&release).is_ok()
        {
            let mirror_denies_tags = async {
                let Some((mirror, source)) = mirror else { return Ok(None) };
                mirror.denies_tags(source).await.map(Some)
            };
            let may_be_denied = rules.depends_on_tags(&release)
                || self.policy.ask_mirror(mirror_denies_tags).await? == Some(true);
            let may_move = open.reference.as_deref().and_then(commit_prefix).is_none();

            if may_be_denied || (may_move && purpose.checks_age() && rules.can_hold_back()) {
                let commit = if purpose == Purpose::Add { None } else { commit };
                let search = TagSearch { resolver: self, call, open, may_be_denied };
                release = search.find(git.as_ref(), commit).await?;
            }
        }

        let denial = async {
            let Some((mirror, source)) = mirror else { return Ok(None) };
            mirror.denial(source, &release).await
        };
        let known = if purpose == Purpose::Add { commit } else { None };
        let date = self.moving_tag_date(git.as_ref(), &release, known);
        Box::pin(self.policy.admit(release.clone(), purpose, denial, date)).await
    }

    /// The date of the release that a moving tag points to, unless that is the `known` commit. A tag
    /// or a commit that the configuration names may have any age.
    async fn moving_tag_date(
        &self,
        git: Option<&GitModule>,
        release: &Release,
        known: Option<&CommitId>,
    ) -> Result<ReleaseDate, Diagnostic> {
        let (Some(git), Release::Git(release)) = (git, release) else {
            return Ok(ReleaseDate::Undated);
        };
        let tag = release.tags.iter().flatten().next();
        let Some(tag) = tag.filter(|_| release.is_behind_moving_tag()) else {
            return Ok(ReleaseDate::Undated);
        };
        if self.refs.get(self, git).await?.tag_commit(tag).as_ref() == known {
            return Ok(ReleaseDate::Undated);
        }

        let date = self.refs.tag_date(self, git, tag, iter::empty()).await?;
        Ok(date.map_or(ReleaseDate::Undated, ReleaseDate::Known))
    }
}

/// The search for the tags of a release whose ref does not tell them.
struct TagSearch<'s> {
    resolver: &'s ModuleResolver,
    call: &'s UnresolvedCall,
    open: &'s GitRelease,
    /// Whether a denial depends on the tags, and not only the minimum age.
    may_be_denied: bool,
}

impl TagSearch<'_> {
    /// The release at `commit`, or else at the commit that the ref now names. `git` is `None` for an
    /// address that git must not get.
    ///
    /// Fails if a denial depends on the tags, and neither a listing nor a comment tells them.
    async fn find(
        &self,
        git: Option<&GitModule>,
        commit: Option<&CommitId>,
    ) -> Result<Release, Diagnostic> {
        let reference = self.open.reference.clone().unwrap_or_default();
        let location = self.call.location.clone();
        let written = reference.clone();
        let commented = run_blocking(move || commented_tags(&location, &written)).await;

        let Some(git) = git else { return Ok(self.judge(None, commit, commented)) };
        let error = match Box::pin(self.list_refs(git)).await {
            Ok(refs) => return Ok(self.judge(Some(&refs), commit, commented)),
            Err(error) => error,
        };

        let has_comment = !commented.is_empty();
        let release = self.judge(None, commit, commented);
        if !self.may_be_denied || has_comment || self.is_denied(&release) {
            tracing::info!("{}", with_causes(&error));
            return Ok(release);
        }

        let error = error.context(format!("cannot tell whether `{reference}` is a denied release"));
        if self.resolver.refs.requires_tags.load(Ordering::Relaxed) {
            return Err(error);
        }
        tracing::warn!("{}", with_causes(&error));
        Ok(release)
    }

    /// The release according to the repository's `refs`, and to the `commented` tags.
    fn judge(
        &self,
        refs: Option<&Refs>,
        commit: Option<&CommitId>,
        mut commented: Vec<VersionTag>,
    ) -> Release {
        let reference = self.open.reference.as_deref().unwrap_or_default();
        let tags = match refs {
            Some(refs) => {
                // A tag that exists belongs to another commit, as in "a fix on top of v1.2.0".
                let listed: Vec<_> = version_tags(refs.tag_names()).collect();
                let tags = tags_of_commit(refs, reference, commit, &commented);
                commented.retain(|tag| listed.iter().all(|other| other.version() != tag.version()));
                tags
            }
            None => release_tags(reference, &[], &[]),
        };

        // Anybody can write a comment, so it can get a commit denied, but not allowed.
        let has_release = version_tags(tags.clone()).any(|tag| tag.precision() == 3);
        let by_comment = self.with_tags(commented.iter().map(ToString::to_string).collect());
        if !has_release && !commented.is_empty() && self.is_denied(&by_comment) {
            return by_comment;
        }

        // Without the repository, `v1` is refused only if the end of its range is denied, too.
        if let (None, Some(short)) = (refs, version_tags(tags.clone()).next()) {
            let last = format!(
                "{}{}.{}{}",
                short.prefix(),
                short.version_text(),
                u32::MAX,
                short.suffix()
            );
            if !self.is_denied(&self.with_tags(vec![last])) {
                return Release::Git(self.open.clone());
            }
        }
        self.with_tags(tags)
    }

    /// The refs of the repository. If a denial depends on them and they cannot be listed, those of the
    /// last listing.
    async fn list_refs(&self, git: &GitModule) -> Result<Arc<Refs>, Diagnostic> {
        let resolver = self.resolver;
        let listed = resolver.refs.get(resolver, git).await;
        let (Some(dir), true) = (resolver.refs.cache_dir.clone(), self.may_be_denied) else {
            return listed;
        };

        // A mirror may have other tags than the origin, and peels them only for some refs. The listing
        // of any source is the last resort, as for a cache that was filled through a mirror.
        let mirror = resolver.mirror_id.map(|id| id.to_string()).unwrap_or_default();
        let keys = [mirror.as_str(), "any"].map(|source| {
            let key = format!("{} {} {source}", git.source().url, git.reference());
            Sha256Digest::compute(key.as_bytes())
        });
        run_blocking(move || {
            let Some(cache) = PackageCache::open_existing(dir) else { return listed };
            if let Ok(refs) = &listed {
                for key in keys {
                    cache.remember_refs(key, refs);
                }
            }

            let remembered = || keys.iter().find_map(|key| cache.listed_refs(*key));
            listed.or_else(|error| remembered().map(Arc::new).ok_or(error))
        })
        .await
    }

    fn with_tags(&self, tags: Vec<String>) -> Release {
        Release::Git(GitRelease { tags: Some(tags), ..self.open.clone() })
    }

    fn is_denied(&self, release: &Release) -> bool {
        self.resolver.policy.rules.check(release).is_err()
    }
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

fn version_tags(names: Vec<String>) -> impl Iterator<Item = VersionTag> {
    names.into_iter().filter_map(|name| VersionTag::parse(&name))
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
