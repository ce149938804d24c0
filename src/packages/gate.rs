//! The gate: decides whether a [`Release`] may be used.
//!
//! [`ReleasePolicy::admit`] applies the project's rules, the denials of the mirror and the minimum
//! age. Only it creates an [`Admitted`], which version selection and the installers take. Each kind
//! of package only tells it how to find the facts: [`admit_provider`] for providers, and
//! `ModuleResolver::admit_call` for modules.

use provender_foundation::address::{ProviderAddr, Release};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::version::Version;
use provender_settings::BlockedRelease;

use crate::provider::{PackageSource, ReleaseDate, ReleasePolicy, with_min_age_hint};

/// A release that has passed the gate.
#[derive(Debug)]
pub struct Admitted(Box<Release>);

impl Admitted {
    /// The release, with the tags by which it was judged.
    pub fn release(&self) -> &Release {
        &self.0
    }
}

/// The gate's decision. A denial is a result, unlike a request that has failed.
pub type Admission = Result<Admitted, Box<BlockedRelease>>;

/// What a command wants to do with a release. The project's rules apply in every case.
///
/// | purpose | minimum age | the mirror that supplies it | the mirror that `mirror` fills |
/// |---|---|---|---|
/// | `Select` | applies | has listed it | is asked |
/// | `Recheck` | | has listed it, or is asked elsewhere | is asked |
/// | `Add` | applies | is asked | |
/// | `Keep` | | is asked | |
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Purpose {
    /// Choose it from the versions that its source has listed.
    Select,
    /// Go on with a release that is selected already, without a request to the mirror.
    Recheck,
    /// Begin to use a release that is not from a list.
    Add,
    /// Use a release that is locked, installed or cached.
    Keep,
}

impl Purpose {
    /// The purpose for a listed version. One that `is_locked` may have any age.
    pub fn for_listed(is_locked: bool) -> Self {
        if is_locked { Self::Recheck } else { Self::Select }
    }

    pub(crate) fn asks_mirror(self) -> bool {
        matches!(self, Self::Add | Self::Keep)
    }

    pub(crate) fn checks_age(self) -> bool {
        matches!(self, Self::Select | Self::Add)
    }
}

impl ReleasePolicy {
    /// Decides about `release`. The requests for the mirror's `denial` and for the `date` start only
    /// if the decision depends on them.
    ///
    /// Fails if one of these requests fails. A mirror that is down only causes a warning, since a
    /// package on this machine works without it.
    pub async fn admit(
        &self,
        release: Release,
        purpose: Purpose,
        denial: impl Future<Output = Result<Option<Box<BlockedRelease>>, Diagnostic>>,
        date: impl Future<Output = Result<ReleaseDate, Diagnostic>>,
    ) -> Result<Admission, Diagnostic> {
        if let Err(denied) = self.rules.check(&release) {
            return Ok(Err(denied));
        }

        let refusal = if purpose.asks_mirror() {
            self.ask_mirror(denial).await?
        } else {
            self.check_destination(&release)
        };
        if let Some(refused) = refusal {
            return Ok(Err(refused));
        }

        if purpose.checks_age()
            && let Some(limit) = self.rules.age_limit(&release)
            && let Some(held_back) = self.check_age(&release, limit, date.await?)
        {
            return Ok(Err(held_back));
        }
        Ok(Ok(Admitted(Box::new(release))))
    }
}

/// Asks the gate about a version of a provider from `source`. Fails like [`ReleasePolicy::admit`].
pub async fn admit_provider(
    source: &dyn PackageSource,
    addr: &ProviderAddr,
    version: &Version,
    purpose: Purpose,
) -> Result<Admission, Diagnostic> {
    let denial = async { Ok(source.denial_reason(addr, version).await?) };
    let date = async {
        let released = source.release_date(addr, version).await.map_err(|error| {
            with_min_age_hint(error)
                .context(format!("cannot find out when `{addr}` {version} was released"))
        })?;

        Ok(match released {
            Some(released) => ReleaseDate::Known(released),
            None => source.registry_date(addr, version).await,
        })
    };

    source.policy().admit(Release::provider(addr, version), purpose, denial, date).await
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;

    use futures_util::FutureExt;
    use jiff::Timestamp;

    use provender_settings::{BlockReason, ProjectFile};

    use super::*;

    /// The decision, and the requests that it has taken. The release is from today.
    fn decide(rules: &str, is_denied_by_mirror: bool, purpose: Purpose) -> String {
        let policy = ReleasePolicy::new(ProjectFile::parse(rules, "provender.hcl").unwrap().rules);
        let release = Release::Provider("a.test/acme/net".parse().unwrap(), Version::new(1, 0, 0));

        let requests = RefCell::new(String::new());
        let denial = async {
            requests.borrow_mut().push_str(", asked the mirror");
            let reason = BlockReason::Denied { reason: None, file: String::new() };
            Ok(is_denied_by_mirror.then(|| BlockedRelease::new(release.clone(), reason)))
        };
        let date = async {
            requests.borrow_mut().push_str(", asked for the date");
            Ok(ReleaseDate::Known(Timestamp::now()))
        };

        // The wait for the mirror needs a timer.
        let runtime = tokio::runtime::Builder::new_current_thread().enable_time().build().unwrap();
        let _guard = runtime.enter();
        let admission = policy.admit(release.clone(), purpose, denial, date).now_or_never();
        let decision = match admission.unwrap().unwrap() {
            Ok(_) => "admitted",
            Err(blocked) if blocked.is_denied() => "denied",
            Err(_) => "held back",
        };
        format!("{decision}{}", requests.borrow())
    }

    #[test]
    fn gate_asks_only_for_the_facts_that_decide() {
        let deny = "deny \"a.test/acme/net\" {}";
        let age = "min_age = \"7d\"";

        for (rules, is_denied_by_mirror, purpose, expected) in [
            ("", false, Purpose::Select, "admitted"),
            ("", false, Purpose::Keep, "admitted, asked the mirror"),
            ("", true, Purpose::Keep, "denied, asked the mirror"),
            (deny, true, Purpose::Add, "denied"),
            (deny, false, Purpose::Recheck, "denied"),
            (age, false, Purpose::Select, "held back, asked for the date"),
            (age, false, Purpose::Add, "held back, asked the mirror, asked for the date"),
            (age, true, Purpose::Add, "denied, asked the mirror"),
            (age, false, Purpose::Recheck, "admitted"),
            (age, false, Purpose::Keep, "admitted, asked the mirror"),
        ] {
            let decision = decide(rules, is_denied_by_mirror, purpose);
            assert_eq!(decision, expected, "{rules} {purpose:?}");
        }
    }
}
