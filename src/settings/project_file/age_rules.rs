//! The `min_age` and `not_after` rules: how old a release must be before it is selected.

use std::time::Duration;

use jiff::Timestamp;

use provender_foundation::address::Release;

use crate::project_file::blocked_release::{AgeScope, BlockReason};
use crate::project_file::release_pattern::ReleasePattern;
use crate::project_file::source_pattern::SourcePattern;

#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(crate) struct AgeRules {
    pub(crate) min_age: Option<Duration>,
    /// Minimum ages for specific packages, in the order of the file.
    pub(crate) min_age_overrides: Vec<AgeOverride>,
    /// The cutoff date. Releases after it are held back.
    pub(crate) not_after: Option<Timestamp>,
}

/// The `min_age` of a `provider` or `module` block.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct AgeOverride {
    pub(super) releases: ReleasePattern,
    /// The repositories whose tags get this age.
    pub(super) sources: Option<SourcePattern>,
    /// Whether the label is an address without `*`.
    pub(super) is_exact: bool,
    pub(super) min_age: Duration,
}

/// The minimum age and the cutoff date that apply to one release.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct AgeLimit {
    min_age: Duration,
    scope: AgeScope,
    not_after: Option<Timestamp>,
}

impl AgeOverride {
    pub(super) fn matches(&self, release: &Release) -> bool {
        match (release, &self.releases) {
            // Only a `module` block can have a path pattern.
            (Release::Provider(..), ReleasePattern::Path(_)) => false,
            (Release::Provider(..) | Release::Module(..), releases) => releases.matches(release),
            (Release::Archive(_) | Release::Git(_), _) => {
                self.sources.as_ref().is_some_and(|pattern| pattern.matches(release))
            }
        }
    }
}

impl AgeRules {
    /// The limit for a release; `None` if it may have any age.
    pub(super) fn limit(&self, is_match: impl Fn(&AgeOverride) -> bool) -> Option<AgeLimit> {
        // An exact label wins, and among equals the last one.
        let matching = self.min_age_overrides.iter().filter(|block| is_match(block));
        let (min_age, scope) = match matching.max_by_key(|block| block.is_exact) {
            Some(block) => (block.min_age, AgeScope::SomePackages),
            None => (self.min_age.unwrap_or_default(), AgeScope::All),
        };

        let limit = AgeLimit { min_age, scope, not_after: self.not_after };
        (!min_age.is_zero() || self.not_after.is_some()).then_some(limit)
    }
}

impl AgeLimit {
    /// The limit that accepts only the releases that both accept.
    pub(super) fn strictest(self, other: Self) -> Self {
        let longest = if other.min_age > self.min_age { other } else { self };
        let not_after = self.not_after.into_iter().chain(other.not_after).min();

        Self { not_after, ..longest }
    }

    /// Why a release of this date is too new; `None` if it is not.
    pub fn block_reason(self, released: Timestamp, now: Timestamp) -> Option<BlockReason> {
        if let Some(not_after) = self.not_after.filter(|not_after| released > *not_after) {
            return Some(BlockReason::AfterCutoff { released, not_after });
        }

        let until = released.saturating_add(self.min_age).unwrap_or(Timestamp::MAX);
        (until > now).then_some(BlockReason::TooNew { until, scope: self.scope })
    }
}
