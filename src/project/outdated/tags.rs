//! `outdated` for modules from git repositories. A tag counts as an exact constraint.

use crate::configuration::UnresolvedCall;
use crate::diagnostic::Diagnostic;
use crate::lockfile::ModuleLock;
use crate::module::{ModuleResolver, TagCache, TaggedSource};
use crate::project::roots::RootContext;
use crate::version::VersionTag;

/// A call of a module by a git tag, and the newest tags of the same pattern.
#[derive(Debug, Clone)]
pub(crate) struct OutdatedTag {
    pub source: TaggedSource,
    /// Names of the module calls from the root, joined with `.`.
    pub key: String,
    /// Only if the run has several root modules.
    pub root: Option<String>,
    pub is_locked: bool,
    pub is_installed: bool,
    /// The newest tag with the major number of the current one.
    pub same_major: Option<VersionTag>,
    /// The newest tag that is not a prerelease.
    pub newest: Option<VersionTag>,
    /// The newest prerelease, if it is newer than `newest` and than the current tag.
    pub newer_prerelease: Option<VersionTag>,
}

/// A call whose repository has not been queried yet.
pub(super) struct TagQuery<'s> {
    row: OutdatedTag,
    resolver: &'s ModuleResolver,
}

impl<'s> TagQuery<'s> {
    /// `None` unless the call has a git source with a version as its ref.
    pub(super) fn from_call(
        call: &UnresolvedCall,
        root: &RootContext<'s>,
        lock: &ModuleLock,
        not_installed: &[UnresolvedCall],
    ) -> Option<Self> {
        let row = OutdatedTag {
            source: TaggedSource::from_call(call)?,
            key: call.key.to_string(),
            root: root.name.clone(),
            is_locked: lock
                .calls
                .get(&call.key)
                .is_some_and(|it| it.source == call.source.redacted()),
            is_installed: not_installed.iter().all(|it| it.key != call.key),
            same_major: None,
            newest: None,
            newer_prerelease: None,
        };
        Some(Self { row, resolver: root.module_resolver })
    }

    /// `None` if the ref is not a tag.
    pub(super) async fn run(self, cache: &TagCache) -> Result<Option<OutdatedTag>, Diagnostic> {
        let Self { mut row, resolver } = self;
        let tags = cache.matching_tags(resolver, &row.source).await?;
        let is_prerelease = |tag: &VersionTag| tag.version().is_prerelease();
        let major = |tag: &VersionTag| tag.version().numbers()[0];
        let releases = || tags.iter().filter(|it| !is_prerelease(it));
        row.same_major = releases().find(|it| major(it) == major(&row.source.tag)).cloned();
        row.newest = releases().next().cloned();
        row.newer_prerelease =
            tags.first().filter(|it| is_prerelease(it) && **it != row.source.tag).cloned();
        Ok((!tags.is_empty()).then_some(row))
    }
}
