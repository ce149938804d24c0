//! Selects a version of each provider for the root modules of a tree. Each provider's versions are
//! requested only once.

use std::collections::BTreeMap;

use futures_util::StreamExt;
use futures_util::stream;
use tracing::Instrument;

use crate::address::{ProviderAddr, Tool};
use crate::document::ReleaseRules;
use crate::failure::{Citation, Diagnostic, ExitCode, Location, hint};
use crate::ops::SourcedRoot;
use crate::ops::packages::selection::{Candidates, versions_error};
use crate::ops::spans::provider_span;
use crate::ops::versions::tell_oddities;
use crate::source::SourceError;
use crate::version::{Prereleases, Version, VersionConstraints};

/// A provider that a root module requires, and what decides its version.
pub(in crate::ops) struct Question<'r> {
    /// The number of the root module.
    pub(in crate::ops) number: usize,
    pub(in crate::ops) root: &'r SourcedRoot<'r>,
    pub(in crate::ops) addr: &'r ProviderAddr,
    pub(in crate::ops) constraints: &'r VersionConstraints,
    /// Where the root module requires each of its providers.
    pub(in crate::ops) places: &'r BTreeMap<ProviderAddr, Location>,
    /// The version that the lock file selects; `None` if the source has to be asked.
    pub(in crate::ops) locked: Result<Option<Version>, Diagnostic>,
    /// The version that is locked now, whether it stays or not.
    pub(in crate::ops) previous: Option<&'r Version>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LockedVersions {
    /// Locked versions stay.
    Stay,
    /// `--upgrade`: the newest versions that the constraints allow.
    Newest,
}

/// The version of each required provider, or why there is none, by root module number and address.
pub(in crate::ops) type Selected<'r> =
    BTreeMap<(usize, &'r ProviderAddr), Result<Version, Diagnostic>>;

/// The version that the lock file selects, if it has one.
pub(in crate::ops) fn locked_version(
    addr: &ProviderAddr,
    constraints: &VersionConstraints,
    locked: Option<&Version>,
    rules: &ReleaseRules,
) -> Result<Option<Version>, Diagnostic> {
    match locked {
        None => Ok(None),
        Some(locked) if constraints.allows(locked, Prereleases::ExactOnly) => {
            rules.check_provider(addr, locked)?;
            Ok(Some(locked.clone()))
        }
        Some(locked) => {
            let required = if constraints.is_empty() {
                "a version that is not a prerelease".to_owned()
            } else {
                format!("`{constraints}`")
            };
            let error = ExitCode::Difference.error(format!(
                "the lock file selects `{addr}` {locked}, but the configuration requires {required}"
            ));
            let upgrade = hint!("run ", ["lock", "--upgrade", addr], " to select another version");
            Err(error.hint(upgrade.or("change the constraint")))
        }
    }
}

/// Answers the questions of all root modules, with up to `jobs` requests at once.
pub(in crate::ops) async fn select_versions<'r>(
    questions: impl Iterator<Item = Question<'r>>,
    jobs: usize,
) -> Selected<'r> {
    let mut selected = Selected::new();
    let mut open: BTreeMap<(Tool, &ProviderAddr), Vec<Question<'r>>> = BTreeMap::new();
    for mut question in questions {
        let locked = std::mem::replace(&mut question.locked, Ok(None));
        if let Some(locked) = locked.transpose() {
            selected.insert((question.number, question.addr), locked);
        } else {
            let key = (question.root.module.tool, question.addr);
            open.entry(key).or_default().push(question);
        }
    }
    let answers = stream::iter(open)
        .map(|((_, addr), askers)| ask(addr, askers).instrument(provider_span(addr)))
        .buffered(jobs)
        .collect::<Vec<_>>()
        .await;
    selected.extend(answers.into_iter().flatten());
    selected
}

/// Makes one request for all `askers`, which have the same source.
async fn ask<'r>(addr: &'r ProviderAddr, askers: Vec<Question<'r>>) -> Selected<'r> {
    let Some(first) = askers.first() else {
        return Selected::new();
    };
    match first.root.source.available_versions(addr).await {
        Ok(answer) => {
            tell_oddities(addr, &answer);
            let mut selected = Selected::new();
            for asker in askers {
                let source = asker.root.source;
                let candidates = Candidates::of(source, addr, &answer, asker.previous);
                let version = candidates.newest(asker.constraints).await;
                if let Ok(version) = &version {
                    warn_of_withdrawal(&asker, version);
                }
                selected.insert((asker.number, addr), version);
            }
            selected
        }
        Err(source) => {
            let is_missing = (source.is_absence()
                || matches!(source, SourceError::ProviderNowhere(_)))
                && !matches!(source, SourceError::Offline);
            let error = versions_error(addr, source);
            let failure = |asker: &Question<'_>| {
                if is_missing { asker.locate(error.clone()) } else { error.clone() }
            };
            askers.iter().map(|asker| ((asker.number, addr), Err(failure(asker)))).collect()
        }
    }
}

/// Warns if a root module goes back to an older release, because the registry withdrew or hid the
/// newer one.
fn warn_of_withdrawal(asker: &Question<'_>, chosen: &Version) {
    let rules = &asker.root.source.policy().rules;
    let is_allowed = |it: &&Version| {
        asker.constraints.allows(it, Prereleases::ExactOnly)
            && rules.check_provider(asker.addr, it).is_ok()
    };
    if let Some(previous) = asker.previous.filter(is_allowed)
        && chosen < previous
    {
        tracing::warn!(
            "`{}` is downgraded from {previous} to {chosen}, because the locked version is no longer available",
            asker.addr
        );
    }
}

impl Question<'_> {
    /// Adds where a provider that does not exist is required, which may be a typo.
    fn locate(&self, mut error: Diagnostic) -> Diagnostic {
        let Some(place) = self.places.get(self.addr) else {
            return error;
        };
        if self.addr.is_implied() {
            error = error.hint_first(self.source_hint());
        }
        error.context("cannot use the provider that is required").citing(place, Citation::In)
    }

    /// The hint for an address that the tools assume if a module gives no `source`.
    fn source_hint(&self) -> String {
        let ty = self.addr.ty();
        match self.places.keys().find(|other| other.ty() == ty && *other != self.addr) {
            Some(other) => format!(
                "if you mean `{other}`, add it to `required_providers` in this module too; modules do not inherit it"
            ),
            None => format!(
                "`hashicorp/{ty}` is assumed unless `required_providers` in the same module has a `source` for `{ty}`"
            ),
        }
    }
}
