//! Selects versions among those that a source has (facts/providers 11.9).

use provender_foundation::address::{PackageId, Platform, ProviderAddr};
use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, MirrorAddition, Suggestion, hint, notice,
};
use provender_foundation::version::{
    LatestVersions, MajorMinor, Prereleases, Version, VersionConstraints,
};
use provender_protocols::registry::AvailableVersions;
use provender_settings::{BlockReason, BlockedRelease};

use crate::gate::{Admission, Admitted, Purpose, admit_provider, provider_denial};
use crate::provider::select::requirement::{RequirementKind, VersionChoice};
use crate::provider::source::{PackageSource, SourceError};
use crate::provider::{PolicySource, add_to_mirror_hint, attribute_to_mirror};
use crate::report::{WarningMode, attribute_to_registry, deny_hint, list_versions_hint};

/// The versions of a provider that a source has.
pub struct VersionCandidates<'a> {
    pub(crate) source: &'a PolicySource,
    pub(crate) addr: &'a ProviderAddr,
    pub(crate) available: &'a AvailableVersions,
    /// The version in the lock file, to which the minimum age does not apply.
    pub(crate) locked: Option<&'a Version>,
}

/// The chosen versions, newest first.
#[derive(Debug)]
pub struct VersionSelection<V> {
    versions: Vec<V>,
    /// Newer releases that the rules do not allow, newest first.
    pub rejected: Vec<BlockedRelease>,
    /// The releases that were passed over because neither tool can run them, newest first.
    unsupported: Vec<V>,
    /// Whether the older releases were not checked, because so many were blocked, or because a rule
    /// is ambiguous.
    is_truncated: bool,
}

/// Whether a release may be chosen.
#[derive(Debug)]
pub enum Eligibility {
    Eligible(Admitted),
    /// The release is denied or held back.
    Blocked(Box<BlockedRelease>),
    /// Neither tool supports the release's plugin protocol.
    Unsupported,
}

impl From<Admission> for Eligibility {
    fn from(admission: Admission) -> Self {
        admission.map_or_else(Self::Blocked, Self::Eligible)
    }
}

/// The result of a [`VersionChoice`].
#[derive(Debug)]
pub(crate) struct ChosenVersions {
    /// The chosen versions, newest first. Empty only for a selection that is not
    /// [`RequirementKind::Required`].
    pub(crate) versions: Vec<Version>,
    /// The releases that were passed over because neither tool can run them.
    pub(crate) unsupported: Vec<Version>,
}

/// Why no version can be chosen.
#[derive(Debug, thiserror::Error)]
#[error(transparent)]
pub(crate) enum ChoiceError {
    /// The rules do not allow the versions that match.
    Refused(#[from] Box<BlockedRelease>),
    /// No version meets the constraints.
    NoMatch(Diagnostic),
    Other(#[from] Diagnostic),
}

impl From<ChoiceError> for Diagnostic {
    fn from(error: ChoiceError) -> Self {
        match error {
            ChoiceError::Refused(rejected) => rejected.into(),
            ChoiceError::NoMatch(error) | ChoiceError::Other(error) => error,
        }
    }
}

/// How many blocked releases a selection skips before it gives up.
const MAX_REJECTED: usize = 1000;

/// How many releases a selection skips as too new before it gives up. Each needs a request for its
/// date.
const MAX_HELD_BACK: usize = 100;

/// Chooses among `candidates`, which are sorted from newest to oldest. `admit` says whether
/// a release may be chosen. It is only called as long as more versions are needed, because it may
/// have to request a date.
///
/// Fails if `admit` fails, with its first error.
pub async fn select_latest<'v, V, R, E>(
    candidates: impl IntoIterator<Item = &'v V>,
    latest: LatestVersions,
    admit: impl AsyncFn(&'v V) -> Result<R, E>,
) -> Result<VersionSelection<V>, E>
where
    V: Clone + 'v,
    R: Into<Eligibility>,
    MajorMinor: From<&'v V>,
{
    let mut quota = latest.quota();
    let mut selection = VersionSelection {
        versions: Vec::new(),
        rejected: Vec::new(),
        unsupported: Vec::new(),
        is_truncated: false,
    };
    let mut held_back = 0;

    for version in candidates {
        // Skip, and do not stop: an older version may belong to a group that still has room.
        if !quota.has_room_for(version) {
            continue;
        }

        match admit(version).await?.into() {
            Eligibility::Eligible(_) => {
                quota.try_take(version);
                selection.versions.push(version.clone());
            }
            Eligibility::Unsupported => selection.unsupported.push(version.clone()),
            // It is unclear whether the `deny` block means this release. Selecting another version
            // would decide that silently, so the selection fails with this error alone.
            Eligibility::Blocked(rejected) if rejected.is_ambiguous() => {
                selection.versions.clear();
                selection.rejected = vec![*rejected];
                selection.is_truncated = true;
                break;
            }
            Eligibility::Blocked(rejected) => {
                // Only releases that are newer than the first chosen one are reported, and count
                // towards the limits.
                if selection.versions.is_empty() {
                    held_back += usize::from(rejected.has_cost_a_request());
                    selection.rejected.push(*rejected);
                }
            }
        }

        selection.is_truncated =
            selection.rejected.len() >= MAX_REJECTED || held_back >= MAX_HELD_BACK;
        if quota.is_full() || selection.is_truncated {
            break;
        }
    }

    Ok(selection)
}

impl<V> VersionSelection<V> {
    /// The newest chosen version; `None` if no candidate was eligible.
    pub fn newest(&self) -> Option<&V> {
        self.versions.first()
    }

    /// Whether there are candidates, and each of them is blocked or unsupported.
    pub fn has_only_unusable(&self) -> bool {
        let has_unusable = !self.rejected.is_empty() || !self.unsupported.is_empty();
        self.versions.is_empty() && has_unusable && !self.is_truncated
    }

    /// The chosen versions, which may be none. Logs a notice for newer releases that are blocked.
    ///
    /// Fails if releases were blocked and no version was chosen.
    pub fn into_versions(self, warnings: WarningMode) -> Result<Vec<V>, Box<BlockedRelease>> {
        let (denied, held_back): (Vec<_>, Vec<_>) =
            self.rejected.into_iter().partition(BlockedRelease::is_denied);
        if self.versions.is_empty() {
            // Report the oldest held-back release, which is usually the first to become usable. One
            // without a date never does, so the hint allows the newest of these.
            let dated = held_back.iter().rfind(|held| held.reason != BlockReason::Undated);
            let rejected = dated.or(held_back.first()).or(denied.first()).cloned();
            return rejected.map_or(Ok(self.versions), |rejected| Err(Box::new(rejected)));
        }

        if warnings == WarningMode::Show {
            for newest in [denied.first(), held_back.first()].into_iter().flatten() {
                notice!("{newest}");
            }
        }
        Ok(self.versions)
    }
}

impl<'a> VersionCandidates<'a> {
    /// The `available` versions, under the release policy of `source`.
    pub fn new(
        source: &'a PolicySource,
        addr: &'a ProviderAddr,
        available: &'a AvailableVersions,
        locked: Option<&'a Version>,
    ) -> Self {
        Self { source, addr, available, locked }
    }

    /// The versions that match `choice`. Fails if no version matches.
    pub(crate) async fn select(
        &self,
        constraints: &VersionConstraints,
        choice: &VersionChoice,
        prereleases: Prereleases,
        kind: &RequirementKind,
    ) -> Result<ChosenVersions, ChoiceError> {
        let newest_first = self.available.versions.iter().rev().map(|entry| &entry.version);
        let matching = constraints.matching(newest_first, prereleases);

        let is_one_of_many = match choice {
            VersionChoice::Exactly(version) => return self.select_exactly(version).await,
            VersionChoice::Newest => *kind == RequirementKind::Matched,
            VersionChoice::Latest(_) => true,
            VersionChoice::Nearest(previous) => {
                // Only an upgrade or a constraint replaces a locked version that is denied.
                if constraints.allows(previous, prereleases) {
                    self.check_denial(previous).await?;
                }
                false
            }
        };

        let (candidates, latest) = choice.candidates(matching);
        let mut selection = if is_one_of_many {
            select_latest(candidates, latest, async |version| self.check_one_of_many(version).await)
                .await?
        } else {
            select_latest(candidates, latest, async |version| self.admit(version).await).await?
        };

        if *kind != RequirementKind::Required && selection.has_only_unusable() {
            return Ok(ChosenVersions { versions: Vec::new(), unsupported: selection.unsupported });
        }

        let unsupported = std::mem::take(&mut selection.unsupported);
        let versions = selection.into_versions(self.source.policy().warnings())?;
        if !versions.is_empty() {
            return Ok(ChosenVersions { versions, unsupported });
        }

        // A mirror does not list what it denies.
        let unlisted = self.available.unlisted.keys().rev();
        let newest = constraints.matching(unlisted, prereleases).next();
        if let (Some(version), RequirementKind::Required) = (newest, kind) {
            self.check_denial(version).await?;
        }

        Err(match unsupported.first() {
            Some(newest) => ChoiceError::Other(only_unsupported_versions(self.addr, newest)),
            None => {
                ChoiceError::NoMatch(no_matching_version(self.addr, constraints, self.available))
            }
        })
    }

    async fn check_denial(&self, version: &Version) -> Result<(), Box<BlockedRelease>> {
        provider_denial(self.source, self.addr, version).await.map_or(Ok(()), Err)
    }

    async fn select_exactly(&self, version: &Version) -> Result<ChosenVersions, ChoiceError> {
        admit_provider(self.source, self.addr, version, Purpose::Recheck).await??;
        Ok(ChosenVersions { versions: vec![version.clone()], unsupported: Vec::new() })
    }

    /// The newest version that constraints and rules allow, by the tools' rule for prereleases.
    ///
    /// Fails if no version matches, all matching versions are denied or too new, or the request for
    /// a release date fails.
    pub async fn select_newest(
        &self,
        constraints: &VersionConstraints,
    ) -> Result<Version, Diagnostic> {
        self.select_one(constraints, &VersionChoice::Newest).await
    }

    /// The newest version of `choice`. Fails like [`Self::select_newest`].
    pub async fn select_one(
        &self,
        constraints: &VersionConstraints,
        choice: &VersionChoice,
    ) -> Result<Version, Diagnostic> {
        let mut chosen = self
            .select(constraints, choice, Prereleases::ExactOnly, &RequirementKind::Required)
            .await?;
        Ok(chosen.versions.remove(0))
    }

    /// Whether `version` is eligible in a selection that skips releases which the tools cannot run.
    /// The plugin protocol is checked before the age, because an unsupported release has no date.
    async fn check_one_of_many(&self, version: &Version) -> Result<Eligibility, Diagnostic> {
        if let Err(denied) = self.check_denial(version).await {
            return Ok(Eligibility::Blocked(denied));
        }
        if self.is_unsupported(version).await {
            return Ok(Eligibility::Unsupported);
        }

        match self.admit(version).await {
            Ok(admission) => Ok(admission.into()),
            Err(error) if error.is_permanent() && self.locked != Some(version) => {
                Err(error.hint(deny_hint(self.addr, version)))
            }
            Err(error) => Err(error),
        }
    }

    /// Whether neither tool can run a version. A registry may leave the plugin protocols out of its
    /// list, and name them only for each package. Mirrors do not name them at all.
    async fn is_unsupported(&self, version: &Version) -> bool {
        let Some(entry) = self.available.get(version) else { return false };
        if !entry.protocols.is_empty() || self.available.mirror.is_some() {
            return entry.is_unsupported();
        }

        let platform = entry.platforms.first().cloned().unwrap_or_else(Platform::current);
        let id = PackageId { addr: self.addr.clone(), version: version.clone(), platform };
        // Ignore other errors here. They are reported when the package is fetched.
        matches!(self.source.package_meta(&id).await, Err(SourceError::Unsupported(_)))
    }

    async fn admit(&self, version: &Version) -> Result<Admission, Diagnostic> {
        let purpose = Purpose::for_listed(self.locked == Some(version));
        admit_provider(self.source, self.addr, version, purpose).await
    }
}

/// The error for a source that cannot list the versions of a provider.
pub fn versions_error(addr: &ProviderAddr, cause: SourceError) -> Diagnostic {
    attribute_to_registry(cause.into(), addr)
        .context(format!("cannot find the versions of `{addr}`"))
}

/// The error for constraints whose matches all have an unsupported plugin protocol.
fn only_unsupported_versions(addr: &ProviderAddr, newest: &Version) -> Diagnostic {
    let message = format!(
        "`{addr}` {newest} is the newest match, but neither `terraform` nor `tofu` supports its plugin protocol"
    );
    let list = Suggestion::ListVersions(addr.to_string());
    let hint = hint!("allow another version; run ", list, " to list them");
    ErrorKind::NotFound.error(message).hint(hint)
}

/// The error for constraints that match no available version, with hints for the likely cause.
pub(crate) fn no_matching_version(
    addr: &ProviderAddr,
    constraints: &VersionConstraints,
    available: &AvailableVersions,
) -> Diagnostic {
    let error = |message: String| ErrorKind::NotFound.error(message);
    if available.versions.iter().any(|entry| constraints.rejects_only_as_zero(&entry.version)) {
        let message = format!(
            "only version 0.0.0 of `{addr}` matches, which `terraform` and `tofu` never select"
        );
        return error(message).hint("give the package another version, e.g. 0.0.1");
    }

    let mirror = available.mirror_location.as_ref();
    let lacks_match = |error| match mirror {
        Some(mirror) => attribute_to_mirror(error, mirror, addr, &constraints.to_string()),
        None => error,
    };

    let unlisted =
        constraints.matching(available.unlisted.keys().rev(), Prereleases::ExactOnly).next();
    if let Some(version) = unlisted {
        let error = error(format!("`{addr}` {version} is {}", available.unlisted[version]));
        if let Some(mirror) = mirror
            && available.pruned.contains(version)
        {
            // Without a locked version, `mirror` has to ask the registry, so it cannot run offline.
            let addition = MirrorAddition::new(Some(format!("{addr}@{version}")), mirror);
            return error.hint(add_to_mirror_hint(addition));
        }

        let mirror = if constraints.exact_version().is_none() { mirror } else { None };
        let add = mirror.map(|mirror| {
            add_to_mirror_hint(MirrorAddition::new(Some(addr.to_string()), mirror))
                .with_constraints(&addr.to_string(), &constraints.to_string())
        });
        let hint = "allow another version, or ask the mirror's operator for this one";
        return error.hint(hint).with_hints(add);
    }

    let stable = available.versions.iter().rfind(|entry| !entry.version.is_prerelease());
    let Some(newest) = stable.or(available.versions.last()).map(|entry| &entry.version) else {
        return lacks_match(error(format!("`{addr}` has no versions")));
    };

    if !available.shadowed_by.is_empty() {
        let dirs = available.shadowed_by.join(" or ");
        let hint = "an implied local mirror hides the registry's versions; delete the provider from that directory to use the registry";
        return error(format!("no version of `{addr}` in {dirs} matches `{constraints}`"))
            .hint(hint);
    }

    let location = available.mirror.as_ref().map(|name| format!(" in {name}")).unwrap_or_default();
    let message = if constraints.is_empty() {
        format!("all versions of `{addr}`{location} are prereleases")
    } else {
        format!("no version of `{addr}`{location} matches `{constraints}`")
    };

    let list = list_versions_hint(addr, "all versions");
    let all_versions = available.versions.iter().map(|entry| &entry.version);
    let prerelease = constraints.matching(all_versions, Prereleases::Included).next();
    let exact = "a prerelease is only selected by its exact version, e.g. `@1.0.0-beta1`";
    let error = error(message).hint(hint!("the newest version is {newest}").and(list));
    lacks_match(error.with_hints(prerelease.map(|_| exact)))
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use std::cell::Cell;
    use std::num::NonZeroUsize;

    use futures_util::FutureExt;
    use jiff::Timestamp;

    use provender_foundation::address::Release;

    use provender_settings::ReleaseRules;

    use super::*;
    use crate::gate::{MirrorDenials, ReleaseDate, ReleasePolicy};
    use crate::provider::source::OfflineSource;

    fn available_versions(versions: &[&str]) -> AvailableVersions {
        let entries: Vec<String> =
            versions.iter().map(|v| format!(r#"{{"version":"{v}"}}"#)).collect();
        AvailableVersions::parse(format!(r#"{{"versions":[{}]}}"#, entries.join(",")).as_bytes())
            .unwrap()
    }

    #[test]
    fn choice_takes_its_versions_among_the_eligible_ones() {
        let version = |text: &str| text.parse::<Version>().unwrap();
        let eligible = ["3.0.0", "2.1.0", "2.0.0"].map(version);

        for (choice, expected) in [
            (VersionChoice::Newest, "3.0.0"),
            (VersionChoice::Latest(LatestVersions::ALL), "3.0.0 2.1.0 2.0.0"),
            (VersionChoice::Exactly(version("1.0.0")), "1.0.0"),
            (VersionChoice::Nearest(version("2.0.0")), "2.0.0"),
            (VersionChoice::Nearest(version("2.0.1")), "2.1.0"),
            (VersionChoice::Nearest(version("1.0.0")), "3.0.0"),
        ] {
            let chosen: Vec<_> = choice.choose(&eligible).iter().map(ToString::to_string).collect();
            assert_eq!(chosen.join(" "), expected, "{choice:?}");
        }
    }

    #[test]
    fn error_names_the_newest_of_the_undated_releases() {
        let addr = ProviderAddr::parse_canonical("example.com/acme/net").unwrap();
        let [newest, oldest] = [1, 0].map(|minor| {
            let name = Release::provider(&addr, &Version::new(1, minor, 0));
            *BlockedRelease::new(name, BlockReason::Undated)
        });
        let selection = VersionSelection::<Version> {
            versions: Vec::new(),
            rejected: vec![newest.clone(), oldest],
            unsupported: Vec::new(),
            is_truncated: false,
        };

        assert_eq!(selection.into_versions(WarningMode::Hide), Err(Box::new(newest)));
    }

    fn select(constraints: &str, choice: &VersionChoice, prereleases: Prereleases) -> Vec<String> {
        let addr = ProviderAddr::parse_canonical("example.com/acme/net").unwrap();
        let available = available_versions(&["1.0.0", "1.2.0", "2.0.0-rc1", "1.1.0"]);
        let policy = Arc::new(ReleasePolicy::new(ReleaseRules::default()));
        let source = PolicySource::new(Arc::new(OfflineSource::for_network_mirror(None)), policy);

        // The wait for a mirror needs a timer.
        let runtime = tokio::runtime::Builder::new_current_thread().enable_time().build().unwrap();
        let _guard = runtime.enter();
        let candidates = VersionCandidates::new(&source, &addr, &available, None);
        let constraints = constraints.parse().unwrap();

        let selection = candidates
            .select(&constraints, choice, prereleases, &RequirementKind::Required)
            .now_or_never()
            .unwrap();
        let selection = selection.map_err(Diagnostic::from);
        selection
            .map(|chosen| chosen.versions.iter().map(ToString::to_string).collect())
            .unwrap_or_default()
    }

    #[test]
    fn select_returns_newest_all_or_exact_versions() {
        let newest =
            |count| VersionChoice::Latest(LatestVersions::new(NonZeroUsize::new(count).unwrap()));
        let all = VersionChoice::Latest(LatestVersions::ALL);

        assert_eq!(select("", &newest(1), Prereleases::ExactOnly), ["1.2.0"]);
        assert_eq!(select("< 1.2", &newest(2), Prereleases::ExactOnly), ["1.1.0", "1.0.0"]);
        assert_eq!(select("", &newest(1), Prereleases::Included), ["2.0.0-rc1"]);
        assert_eq!(select("", &all, Prereleases::ExactOnly), ["1.2.0", "1.1.0", "1.0.0"]);
        assert_eq!(select("> 2", &all, Prereleases::ExactOnly), [""; 0]);

        let exact = VersionChoice::Exactly("9.0.0".parse().unwrap());
        assert_eq!(select("", &exact, Prereleases::ExactOnly), ["9.0.0"]);
    }

    #[test]
    fn selection_stops_at_quota_or_rejection_limit() {
        let all_versions: Vec<Version> = (0..5000).map(|minor| Version::new(1, minor, 0)).collect();
        let denied = BlockReason::Denied { reason: None, file: String::new() };
        let day = Timestamp::UNIX_EPOCH;
        let after = BlockReason::AfterCutoff { released: day, not_after: day };

        for (refusal, rejected, expected_checks) in [
            (&denied, 0, 1),
            (&denied, 10, 11),
            (&denied, 5000, MAX_REJECTED),
            (&after, 10, 11),
            (&after, 5000, MAX_HELD_BACK),
        ] {
            let seen = Cell::new(0);
            let checked = Cell::new(0);
            let newest_first = all_versions.iter().rev().inspect(|_| seen.set(seen.get() + 1));
            let refusal = async |version: &Version| {
                checked.set(checked.get() + 1);
                let addr = ProviderAddr::parse_canonical("a.example/acme/net").unwrap();
                let name = Release::provider(&addr, version);
                if checked.get() <= rejected {
                    return Ok(Err(BlockedRelease::new(name, refusal.clone())));
                }

                let date = async { Ok(ReleaseDate::Undated) };
                let policy = ReleasePolicy::new(ReleaseRules::default());
                let denials = async { Ok(MirrorDenials::default()) };
                let gate = policy.gate(&name, Purpose::Audit, denials).await?;
                gate.admit(name, Purpose::Select, date).await
            };

            let selection =
                select_latest(newest_first, LatestVersions::ONE, refusal).now_or_never();
            let selection = selection.unwrap().unwrap();

            assert_eq!(selection.newest().is_some(), rejected < 5000);
            assert_eq!((seen.get(), checked.get()), (expected_checks, expected_checks));
        }
    }
}
