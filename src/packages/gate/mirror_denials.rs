//! [`MirrorDenials`]: what a mirror tells the gate about one package. The mirror judges nothing for a
//! client.

use std::sync::Arc;

use provender_foundation::address::{GitRelease, Release};
use provender_foundation::version::ModuleVersion;
use provender_settings::{BlockReason, BlockedRelease, PartlyKnownSource, ReleaseRules};

use crate::module::TagStatuses;

/// A mirror's rules, and the statuses in one catalog. A release has to pass all of them, so an `allow`
/// block lifts only the denials of its own list. The default denies nothing.
///
/// The statuses count because a static web server may lack the rules of an older mirror, and because a
/// transfer or `mirror delete` can leave a denial without a block.
#[derive(Debug, Clone, Default)]
pub struct MirrorDenials {
    /// The recorded lists of blocks, and those of a server's own files.
    pub lists: Vec<Arc<ReleaseRules>>,
    /// The stored denial of the version, the archive or the whole repository.
    pub entry: Option<BlockReason>,
    pub tags: TagStatuses,
    /// The versions of a registry module that have a stored denial, if no single one was asked about.
    pub versions: Vec<ModuleVersion>,
}

impl MirrorDenials {
    /// Fails if the mirror denies `release`. Like a project's rules, it passes a git release as long
    /// as that depends on unknown tags.
    pub(crate) fn check(&self, release: &Release) -> Result<(), Box<BlockedRelease>> {
        match (&self.entry, release) {
            (Some(reason), Release::Git(git)) => {
                return Err(BlockedRelease::new(Release::Git(git.with_tags(None)), reason.clone()));
            }
            (Some(reason), _) => return Err(BlockedRelease::new(release.clone(), reason.clone())),
            (None, Release::Git(git @ GitRelease { tags: Some(_), .. })) => self.tags.check(git)?,
            (None, _) => {}
        }

        self.lists.iter().try_for_each(|list| list.check(release))
    }

    /// Describes a rule or a status that may deny a module that `source` stands for.
    pub(super) fn possible_denial(&self, source: PartlyKnownSource<'_>) -> Option<String> {
        if let Some(rule) = self.lists.iter().find_map(|list| list.possible_denial(source)) {
            return Some(format!("the rule for `{}`", rule.label().escape_debug()));
        }

        let denied = match source {
            PartlyKnownSource::Unknown => None,
            PartlyKnownSource::Versions(addr, allowed) => {
                let mut versions = self.versions.iter();
                let version = versions.find(|own| allowed.is_none_or(|all| all.allows(own)));
                version.map(|version| Release::module(addr, version))
            }
            PartlyKnownSource::Refs(release) if self.entry.is_some() => Some(release.clone()),
            PartlyKnownSource::Refs(release) => {
                let tag = self.tags.denied.keys().next();
                release.source().zip(tag).map(|(package, tag)| Release::tag(package, tag))
            }
        };
        denied.map(|release| format!("the status of {release}"))
    }
}
