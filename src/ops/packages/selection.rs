//! Selects versions among those that a source has (facts/providers 11.9).

use crate::address::ProviderAddr;
use crate::document::{AvailableVersions, RefusedRelease};
use crate::failure::{Diagnostic, ExitCode, hint};
use crate::source::{ReleasePolicy, Source, SourceError};
use crate::version::{Latest, MajorMinor, Prereleases, Version, VersionConstraints};

/// Which of the matching versions to take.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Choice {
    Newest(Latest),
    /// This version, whatever else is available.
    Exactly(Version),
}

/// The versions of a provider that a source has.
pub(in crate::ops) struct Candidates<'a> {
    pub(in crate::ops) source: &'a dyn Source,
    pub(in crate::ops) policy: &'a ReleasePolicy,
    pub(in crate::ops) addr: &'a ProviderAddr,
    pub(in crate::ops) answer: &'a AvailableVersions,
    /// The version that a lock file has. It may have any age.
    pub(in crate::ops) locked: Option<&'a Version>,
}

/// The chosen versions, newest first.
#[derive(Debug)]
pub(in crate::ops) struct Chosen<V> {
    versions: Vec<V>,
    /// Newer releases that the rules do not allow, newest first.
    refused: Vec<RefusedRelease>,
}

/// Why no version can be chosen.
#[derive(Debug)]
pub(in crate::ops) enum ChoiceError {
    /// The rules do not allow the versions that match.
    Refused(Box<RefusedRelease>),
    Other(Diagnostic),
}

impl From<Box<RefusedRelease>> for ChoiceError {
    fn from(refused: Box<RefusedRelease>) -> Self {
        Self::Refused(refused)
    }
}

impl From<Diagnostic> for ChoiceError {
    fn from(error: Diagnostic) -> Self {
        Self::Other(error)
    }
}

impl From<ChoiceError> for Diagnostic {
    fn from(error: ChoiceError) -> Self {
        match error {
            ChoiceError::Refused(refused) => refused.into(),
            ChoiceError::Other(error) => error,
        }
    }
}

/// How many releases may be refused before one is chosen.
const MOST_REFUSED: usize = 1000;

/// How many of them may be too new. A registry has to be asked for the date of each.
const MOST_HELD_BACK: usize = 100;

/// Chooses among `candidates`, which are sorted from newest to oldest. `refusal` says why the rules
/// do not allow a release. It is only called as long as more versions are needed, because it may
/// have to ask for a date.
pub(in crate::ops) async fn choose_latest<'v, V, E>(
    candidates: impl IntoIterator<Item = &'v V>,
    latest: Latest,
    refusal: impl AsyncFn(&'v V) -> Result<Option<Box<RefusedRelease>>, E>,
) -> Result<Chosen<V>, E>
where
    V: Clone + 'v,
    MajorMinor: From<&'v V>,
{
    let mut quota = latest.quota();
    let mut chosen = Chosen { versions: Vec::new(), refused: Vec::new() };
    let mut held_back = 0;
    for version in candidates {
        if !quota.admits(version) {
            continue;
        }
        match refusal(version).await? {
            None => {
                quota.take(version);
                chosen.versions.push(version.clone());
            }
            Some(refused) => {
                held_back += usize::from(!refused.is_denied());
                if chosen.versions.is_empty() {
                    chosen.refused.push(*refused);
                }
            }
        }
        let has_enough = quota.is_full() || chosen.refused.len() >= MOST_REFUSED;
        if has_enough || held_back >= MOST_HELD_BACK {
            break;
        }
    }
    Ok(chosen)
}

impl<V> Chosen<V> {
    pub(in crate::ops) fn newest(&self) -> Option<&V> {
        self.versions.first()
    }

    /// The newest release that is held back because of its date.
    pub(in crate::ops) fn held_back(&self) -> Option<&RefusedRelease> {
        self.refused.iter().find(|it| !it.is_denied())
    }

    /// The versions, which may be none. Warns of newer releases that are refused, and fails if that
    /// leaves nothing.
    pub(in crate::ops) fn accepted(self) -> Result<Vec<V>, Box<RefusedRelease>> {
        let (denied, mut held): (Vec<_>, Vec<_>) =
            self.refused.into_iter().partition(RefusedRelease::is_denied);
        if self.versions.is_empty() {
            // The oldest is usually the first that may be used.
            let refused = held.pop().or(denied.into_iter().next());
            return refused.map_or(Ok(self.versions), |refused| Err(Box::new(refused)));
        }
        for newest in [denied.first(), held.first()].into_iter().flatten() {
            tracing::warn!("{newest}");
        }
        Ok(self.versions)
    }
}

impl<'a> Candidates<'a> {
    /// What `source` has, with its rules.
    pub(in crate::ops) fn of(
        source: &'a dyn Source,
        addr: &'a ProviderAddr,
        answer: &'a AvailableVersions,
        locked: Option<&'a Version>,
    ) -> Self {
        Self { source, policy: source.policy(), addr, answer, locked }
    }

    /// The newest of the matching versions that the rules allow.
    pub(in crate::ops) async fn latest(
        &self,
        constraints: &VersionConstraints,
        latest: Latest,
        prereleases: Prereleases,
    ) -> Result<Chosen<Version>, Diagnostic> {
        let newest_first = self.answer.versions.iter().rev().map(|offer| &offer.version);
        let matching = constraints.matching(newest_first, prereleases);
        choose_latest(matching, latest, async |version| self.refusal(version).await).await
    }

    /// The versions that match `choice`, newest first. Fails if no version matches.
    pub(in crate::ops) async fn choose(
        &self,
        constraints: &VersionConstraints,
        choice: &Choice,
        prereleases: Prereleases,
    ) -> Result<Vec<Version>, ChoiceError> {
        let latest = match choice {
            Choice::Newest(latest) => *latest,
            Choice::Exactly(version) => {
                self.policy.rules.check_provider(self.addr, version)?;
                let denial = self.source.denial(self.addr, version).await;

                return match denial.map_err(|error| versions_error(self.addr, error))? {
                    Some(denied) => Err(denied.into()),
                    None => Ok(vec![version.clone()]),
                };
            }
        };
        let versions = self.latest(constraints, latest, prereleases).await?.accepted()?;
        if versions.is_empty() {
            return Err(no_matching_version(self.addr, constraints, self.answer).into());
        }
        Ok(versions)
    }

    /// The newest version that constraints and rules allow, by the tools' rule for prereleases.
    pub(in crate::ops) async fn newest(
        &self,
        constraints: &VersionConstraints,
    ) -> Result<Version, Diagnostic> {
        let choice = Choice::Newest(Latest::ONE);
        let mut chosen = self.choose(constraints, &choice, Prereleases::ExactOnly).await?;
        Ok(chosen.remove(0))
    }

    /// Why the rules do not allow a version.
    async fn refusal(&self, version: &Version) -> Result<Option<Box<RefusedRelease>>, Diagnostic> {
        let (addr, rules) = (self.addr, &self.policy.rules);
        if let Err(denied) = rules.check_provider(addr, version) {
            return Ok(Some(denied));
        }
        let limit = rules.age_of_provider(addr, version);
        let Some(limit) = limit.filter(|_| self.locked != Some(version)) else {
            return Ok(None);
        };
        let released = self.source.release_date(addr, version).await;
        let released = released.map_err(|error| {
            without_date(error)
                .context(format!("cannot find out when `{addr}` {version} was released"))
        })?;
        Ok(self.policy.refusal_of_provider(addr, version, limit, released))
    }
}

/// The error for a source that cannot list the versions of a provider.
pub(in crate::ops) fn versions_error(addr: &ProviderAddr, cause: SourceError) -> Diagnostic {
    Diagnostic::from(cause).context(format!("cannot find the versions of `{addr}`"))
}

/// Adds the hint for a release whose date is needed for the minimum age, but cannot be found.
pub(in crate::ops) fn without_date(error: impl Into<Diagnostic>) -> Diagnostic {
    let error = error.into();
    if error.exit_code() == ExitCode::Verification {
        return error;
    }
    error.hint("to choose releases whatever their age, pass `--min-age 0d`")
}

pub(in crate::ops) fn no_matching_version(
    addr: &ProviderAddr,
    constraints: &VersionConstraints,
    answer: &AvailableVersions,
) -> Diagnostic {
    let error = |message: String| ExitCode::NotFound.error(message);
    if answer.versions.iter().any(|offer| constraints.refuses_as_zero(&offer.version)) {
        let message = format!(
            "only version 0.0.0 of `{addr}` matches, which `terraform` and `tofu` never select"
        );
        return error(message).hint("give the package another version, e.g. 0.0.1");
    }
    let stable = answer.versions.iter().rfind(|offer| !offer.version.is_prerelease());
    let Some(newest) = stable.or(answer.versions.last()).map(|offer| &offer.version) else {
        return error(format!("`{addr}` has no versions"));
    };
    if !answer.hidden_by.is_empty() {
        let dirs = answer.hidden_by.join(" or ");
        let hint = "the registry is not asked for providers in an implied local mirror; delete this one there to use the registry";
        return error(format!("no version of `{addr}` in {dirs} matches `{constraints}`"))
            .hint(hint);
    }
    let message = if constraints.is_empty() {
        format!("all versions of `{addr}` are prereleases")
    } else {
        format!("no version of `{addr}` matches `{constraints}`")
    };
    let list = hint!("run ", ["versions", addr], " to list all versions");
    let offered = answer.versions.iter().map(|offer| &offer.version);
    let prerelease = constraints.matching(offered, Prereleases::Included).next();
    let exact = "a prerelease is only selected by its exact version, e.g. `@1.0.0-beta1`";
    error(message)
        .hint(hint!("the newest version is {newest}").and(list))
        .with_hints(prerelease.map(|_| exact))
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;
    use std::num::NonZeroUsize;

    use futures_util::FutureExt;
    use jiff::Timestamp;

    use super::*;
    use crate::document::Refusal;
    use crate::source::OfflineSource;

    fn answer(versions: &[&str]) -> AvailableVersions {
        let entries: Vec<String> =
            versions.iter().map(|v| format!(r#"{{"version":"{v}"}}"#)).collect();
        AvailableVersions::parse(format!(r#"{{"versions":[{}]}}"#, entries.join(",")).as_bytes())
            .unwrap()
    }

    fn chosen(constraints: &str, choice: &Choice, prereleases: Prereleases) -> Vec<String> {
        let addr = ProviderAddr::parse_canonical("example.com/acme/net").unwrap();
        let answer = answer(&["1.0.0", "1.2.0", "2.0.0-rc1", "1.1.0"]);
        let source = OfflineSource::of_network_mirror();
        let candidates = Candidates::of(&source, &addr, &answer, None);
        let constraints = constraints.parse().unwrap();
        let chosen = candidates.choose(&constraints, choice, prereleases).now_or_never().unwrap();
        let chosen = chosen.map_err(Diagnostic::from);
        chosen
            .map(|versions| versions.iter().map(ToString::to_string).collect())
            .unwrap_or_default()
    }

    #[test]
    fn newest_all_and_exact_choices() {
        let newest = |count| Choice::Newest(Latest::of(NonZeroUsize::new(count).unwrap()));
        let all = Choice::Newest(Latest::ALL);
        assert_eq!(chosen("", &newest(1), Prereleases::ExactOnly), ["1.2.0"]);
        assert_eq!(chosen("< 1.2", &newest(2), Prereleases::ExactOnly), ["1.1.0", "1.0.0"]);
        assert_eq!(chosen("", &newest(1), Prereleases::Included), ["2.0.0-rc1"]);
        assert_eq!(chosen("", &all, Prereleases::ExactOnly), ["1.2.0", "1.1.0", "1.0.0"]);
        assert_eq!(chosen("> 2", &all, Prereleases::ExactOnly), [""; 0]);
        let exact = Choice::Exactly("9.0.0".parse().unwrap());
        assert_eq!(chosen("", &exact, Prereleases::ExactOnly), ["9.0.0"]);
    }

    #[test]
    fn choice_ends_after_enough_versions_or_far_too_many_refusals() {
        let offered: Vec<Version> = (0..5000).map(|minor| Version::new(1, minor, 0)).collect();
        let denied = Refusal::Denied { reason: None, file: String::new() };
        let day = Timestamp::UNIX_EPOCH;
        let after = Refusal::After { released: day, not_after: day };
        for (refusal, refused, looked_at) in [
            (&denied, 0, 1),
            (&denied, 10, 11),
            (&denied, 5000, MOST_REFUSED),
            (&after, 10, 11),
            (&after, 5000, MOST_HELD_BACK),
        ] {
            let (seen, asked) = (Cell::new(0), Cell::new(0));
            let newest_first = offered.iter().rev().inspect(|_| seen.set(seen.get() + 1));
            let refusal = async |version: &Version| {
                asked.set(asked.get() + 1);
                let refusal = || RefusedRelease::new(&"net", version, refusal.clone());
                Ok::<_, Diagnostic>((asked.get() <= refused).then(refusal))
            };
            let chosen = choose_latest(newest_first, Latest::ONE, refusal).now_or_never();
            let chosen = chosen.unwrap().unwrap();
            assert_eq!(chosen.newest().is_some(), refused < 5000);
            assert_eq!((seen.get(), asked.get()), (looked_at, looked_at));
        }
    }
}
