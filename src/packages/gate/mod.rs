//! The gate: decides whether a [`Release`] may be used.
//!
//! `ReleasePolicy::gate` joins the project's rules with the [`MirrorDenials`] for one package, and
//! [`Gate::admit`] applies them and the minimum age. Only that creates an [`Admitted`], which the
//! installers take. Each kind of package only tells the gate how to find the facts:
//! [`admit_provider`] for providers, and `ModuleResolver::admit_call` for modules. Code that only
//! has to skip denied versions asks [`provider_denial`] or `ModuleResolver::version_denial`, and code
//! that runs what is already installed asks a [`KeepGate`].
//!
//! The project's rules are private to this module, so that no code asks them and forgets the mirror.

mod keep;
mod mirror_denials;
mod policy;

use std::ops::Deref;

use jiff::Timestamp;

use provender_foundation::address::{ProviderAddr, Release};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::version::Version;
use provender_settings::{BlockedRelease, PartlyKnownSource, ReleaseRules};

use crate::provider::{PackageSource, PolicySource, SourceError};

pub use keep::KeepGate;
pub use mirror_denials::MirrorDenials;
pub(crate) use policy::with_min_age_hint;
pub use policy::{ReleaseDate, ReleasePolicy};

/// A release that has passed the gate, or a package of that release.
#[derive(Debug)]
pub struct Admitted<T = Release>(Box<T>);

impl Admitted {
    /// Narrows the admission to `package`, which must be of this release.
    #[expect(clippy::unused_self, reason = "only the gate's result can be narrowed")]
    pub(crate) fn for_package<T>(self, package: T) -> Admitted<T> {
        Admitted(Box::new(package))
    }
}

impl<T> Deref for Admitted<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0
    }
}

/// The gate's decision. A denial is a result, unlike a request that has failed.
pub type Admission<T = Release> = Result<Admitted<T>, Box<BlockedRelease>>;

/// What a command wants to do with a release. The project's rules apply in every case.
///
/// | purpose | minimum age | the mirror that supplies it | the mirror that `mirror` fills |
/// |---|---|---|---|
/// | `Select` | applies | is asked | is asked |
/// | `Recheck` | | is asked | is asked |
/// | `Add` | applies | has to respond | |
/// | `Keep` | | has to respond | |
/// | `Audit` | | | |
///
/// A mirror does not list or hand out what it denies. So where the release has to come from it, a
/// failure to read its denials is left to that request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Purpose {
    /// Choose it from the versions that its source has listed.
    Select,
    /// Download a release that an earlier step or the lock file has selected, so that its age no longer
    /// counts.
    Recheck,
    /// Begin to use a release that is not from a list.
    Add,
    /// Use a release that is locked, installed or cached.
    Keep,
    /// Look again at a release about which this run has asked the mirror.
    Audit,
}

impl Purpose {
    /// The purpose for a listed version. One that `is_locked` may have any age.
    pub fn for_listed(is_locked: bool) -> Self {
        if is_locked { Self::Recheck } else { Self::Select }
    }

    fn is_listed(self) -> bool {
        matches!(self, Self::Select | Self::Recheck)
    }

    pub(crate) fn checks_age(self) -> bool {
        matches!(self, Self::Select | Self::Add)
    }
}

/// All rules for the releases of one package.
#[derive(Debug)]
pub struct Gate<'p> {
    policy: &'p ReleasePolicy,
    mirror: MirrorDenials,
}

impl ReleasePolicy {
    /// The gate for `release`, and for the other tags of its repository. The request for the mirror's
    /// `denials` does not start if the project's rules deny `release` anyway.
    ///
    /// Fails if the mirror has to respond, and refuses to. One that is down only causes a warning, since
    /// a package on this machine works without it.
    pub(crate) async fn gate(
        &self,
        release: &Release,
        purpose: Purpose,
        denials: impl Future<Output = Result<MirrorDenials, Diagnostic>>,
    ) -> Result<Gate<'_>, Diagnostic> {
        let mirror = if purpose == Purpose::Audit || self.rules.check(release).is_err() {
            None
        } else if purpose.is_listed() {
            self.try_mirror(denials).await
        } else {
            self.ask_mirror(denials).await?
        };
        Ok(Gate { policy: self, mirror: mirror.unwrap_or_default() })
    }

    /// Like [`Self::gate`], for a package that is not known well enough to spare the request.
    pub(crate) async fn open_gate(
        &self,
        purpose: Purpose,
        denials: impl Future<Output = Result<MirrorDenials, Diagnostic>>,
    ) -> Result<Gate<'_>, Diagnostic> {
        let mirror =
            if purpose == Purpose::Audit { None } else { self.ask_mirror(denials).await? };
        Ok(Gate { policy: self, mirror: mirror.unwrap_or_default() })
    }

    /// The gate for [`Purpose::Audit`], which takes no request.
    pub(crate) fn audit(&self) -> Gate<'_> {
        Gate { policy: self, mirror: MirrorDenials::default() }
    }

    /// Why the project or the mirror denies `release`. As for a listed version, a mirror that fails to
    /// tell is left to the admission that precedes any use.
    pub(crate) async fn denial(
        &self,
        release: &Release,
        denials: impl Future<Output = Result<MirrorDenials, Diagnostic>>,
    ) -> Option<Box<BlockedRelease>> {
        self.gate(release, Purpose::Recheck, denials).await.ok()?.check(release).err()
    }
}

impl Gate<'_> {
    /// Fails if the project or the mirror denies `release`.
    pub fn check(&self, release: &Release) -> Result<(), Box<BlockedRelease>> {
        let rules = &self.policy.rules;
        rules.check(release)?;

        // A mirror knows a package under its real host.
        self.mirror.check(&rules.names_of(release)[0])
    }

    /// Fails if the project or the mirror at `location` may deny a module that `source` stands for. The
    /// caller adds how to name the source.
    pub(crate) fn check_uncertain(
        &self,
        source: PartlyKnownSource<'_>,
        location: &str,
    ) -> Result<(), Diagnostic> {
        self.policy.rules.check_uncertain(source)?;

        let Some(denial) = self.mirror.possible_denial(source) else { return Ok(()) };
        let message = format!("it may be denied by {denial} (in the mirror `{location}`)");
        Err(ErrorKind::Denied.error(message))
    }

    /// Decides about `release`. The request for its `date` starts only if the decision depends on it.
    ///
    /// Fails if that request fails.
    pub async fn admit(
        &self,
        release: Release,
        purpose: Purpose,
        date: impl Future<Output = Result<ReleaseDate, Diagnostic>>,
    ) -> Result<Admission, Diagnostic> {
        let policy = self.policy;
        if let Err(denied) = self.check(&release) {
            return Ok(Err(denied));
        }
        if purpose.is_listed()
            && let Some(refused) = policy.check_destination(&release)
        {
            return Ok(Err(refused));
        }

        if purpose.checks_age()
            && let Some(limit) = policy.rules.age_limit(&release)
            && let Some(held_back) = policy.check_age(&release, limit, date.await?)
        {
            return Ok(Err(held_back));
        }
        Ok(Ok(Admitted(Box::new(release))))
    }

    /// Whether it takes the tags of the commit of `release` to tell whether it is denied.
    pub(crate) fn depends_on_tags(&self, release: &Release) -> bool {
        !self.mirror.tags.denied.is_empty()
            || self.lists().any(|list| list.depends_on_tags(release))
    }

    /// The rules of the project, and each list of the mirror.
    pub(crate) fn lists(&self) -> impl Iterator<Item = &ReleaseRules> {
        [&self.policy.rules].into_iter().chain(self.mirror.lists.iter().map(AsRef::as_ref))
    }
}

/// Why the project or the mirror denies a version of a provider from `source`.
pub async fn provider_denial(
    source: &PolicySource,
    addr: &ProviderAddr,
    version: &Version,
) -> Option<Box<BlockedRelease>> {
    let denials = async { Ok(source.denials(addr, version).await?) };
    source.policy().denial(&Release::provider(addr, version), denials).await
}

/// Asks the gate about a version of a provider from `source`.
///
/// Fails if the mirror's denials or the date are needed, and cannot be read.
pub async fn admit_provider(
    source: &PolicySource,
    addr: &ProviderAddr,
    version: &Version,
    purpose: Purpose,
) -> Result<Admission, Diagnostic> {
    let release = Release::provider(addr, version);
    let denials = async { Ok(source.denials(addr, version).await?) };
    let date = async {
        let released = deciding_date(source, addr, version).await.map_err(|error| {
            with_min_age_hint(error)
                .context(format!("cannot find out when `{addr}` {version} was released"))
        })?;

        Ok(match released {
            Some(released) => ReleaseDate::Known(released),
            None => source.registry_date(addr, version).await,
        })
    };

    source.policy().gate(&release, purpose, denials).await?.admit(release, purpose, date).await
}

/// The date by which the age rules decide about a version of a provider. One that the registry's own date
/// holds back needs no signature, whose host may be down.
async fn deciding_date(
    source: &PolicySource,
    addr: &ProviderAddr,
    version: &Version,
) -> Result<Option<Timestamp>, SourceError> {
    if let Some(limit) = source.policy().rules.age_limit(&Release::provider(addr, version))
        && let Some(earliest) = source.earliest_release_date(addr, version).await?
        && limit.block_reason(earliest, Timestamp::now()).is_some()
    {
        return Ok(Some(earliest));
    }
    source.release_date(addr, version).await
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;

    use futures_util::FutureExt;

    use provender_settings::{BlockReason, ProjectFile};

    use super::*;

    /// The decision, and the requests that it has taken. The release is from today.
    fn decide(rules: &str, is_denied_by_mirror: bool, purpose: Purpose) -> String {
        let policy = ReleasePolicy::new(ProjectFile::parse(rules, "provender.hcl").unwrap().rules);
        let release = Release::Provider("a.test/acme/net".parse().unwrap(), Version::new(1, 0, 0));

        let requests = RefCell::new(String::new());
        let denials = async {
            requests.borrow_mut().push_str(", asked the mirror");
            let reason = BlockReason::Denied { reason: None, file: String::new() };
            Ok(MirrorDenials {
                entry: is_denied_by_mirror.then_some(reason),
                ..MirrorDenials::default()
            })
        };
        let date = async {
            requests.borrow_mut().push_str(", asked for the date");
            Ok(ReleaseDate::Known(Timestamp::now()))
        };

        // The wait for the mirror needs a timer.
        let runtime = tokio::runtime::Builder::new_current_thread().enable_time().build().unwrap();
        let _guard = runtime.enter();
        let gate = policy.gate(&release, purpose, denials).now_or_never().unwrap().unwrap();
        let admission = gate.admit(release.clone(), purpose, date).now_or_never();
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
            ("", true, Purpose::Select, "denied, asked the mirror"),
            ("", true, Purpose::Audit, "admitted"),
            ("", false, Purpose::Keep, "admitted, asked the mirror"),
            ("", true, Purpose::Keep, "denied, asked the mirror"),
            (deny, true, Purpose::Add, "denied"),
            (deny, false, Purpose::Recheck, "denied"),
            (age, false, Purpose::Select, "held back, asked the mirror, asked for the date"),
            (age, false, Purpose::Add, "held back, asked the mirror, asked for the date"),
            (age, true, Purpose::Add, "denied, asked the mirror"),
            (age, false, Purpose::Recheck, "admitted, asked the mirror"),
            (age, false, Purpose::Keep, "admitted, asked the mirror"),
        ] {
            let decision = decide(rules, is_denied_by_mirror, purpose);
            assert_eq!(decision, expected, "{rules} {purpose:?}");
        }
    }
}
