//! Applies the rules for releases: denied versions, minimum age and cut-off date.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use jiff::Timestamp;
use parking_lot::Mutex;

use provender_foundation::address::{Hostname, ModuleSource, ProviderAddr, Release};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, warning, with_causes};
use provender_foundation::hash::{HashScheme, PackageHash};
use provender_foundation::version::{ModuleVersion, Version};
use provender_protocols::registry::is_stated_date;
use provender_settings::{AgeLimit, BlockReason, BlockedRelease, DirectSources, ReleaseRules};

use crate::provider::{PackageMeta, SourceError};
use crate::report::WarningMode;

/// How long a package that is already on this machine waits for its mirror to deny it.
const DENIAL_TIMEOUT: Duration = Duration::from_secs(10);

/// The rules for releases, and a record of the decisions made with them in this run.
///
/// `RunContext::policy` creates one policy for each distinct set of rules. The gate asks
/// it whether a release is denied or too new. It collects the rejected releases, so that a command
/// can report them or store their status in a mirror.
#[derive(Debug)]
pub struct ReleasePolicy {
    /// Private, because a mirror has rules, too, and only the gate asks both.
    pub(super) rules: ReleaseRules,
    /// Whether a mirror that refuses the login counts as down. All policies of a run share it.
    pub(crate) is_login_optional: Arc<AtomicBool>,
    log: DecisionLog,
}

/// What a run has learnt and decided under one policy.
#[derive(Debug, Default)]
struct DecisionLog {
    undated_hosts: Mutex<BTreeSet<Hostname>>,
    rejected: Mutex<BTreeSet<BlockedRelease>>,
    /// The releases that the destination mirror does not accept, even if the rules allow them.
    refused: Mutex<BTreeMap<Release, BlockedRelease>>,
    /// The lists of blocks that the destination mirror has recorded.
    recorded: Mutex<Vec<Arc<ReleaseRules>>>,
    /// The releases in `refused` that version selection has actually skipped.
    skipped: Mutex<BTreeSet<BlockedRelease>>,
    /// The versions that were old enough, and how old they had to be.
    accepted: Mutex<BTreeMap<Release, AgeLimit>>,
    /// The hashes in lock files, by version. Only these packages may have any age.
    locked: Mutex<BTreeMap<Release, BTreeSet<PackageHash>>>,
    hides_warnings: AtomicBool,
    /// Whether a mirror has failed to say what it denies, so that no other package waits for it.
    is_mirror_unreachable: AtomicBool,
    /// The first failure among the requests for denials whose failure causes no warning.
    mirror_failure: Mutex<Option<Diagnostic>>,
}

impl ReleasePolicy {
    /// Creates a policy with no recorded decisions. It warns about skipped releases.
    pub fn new(rules: ReleaseRules) -> Self {
        Self { rules, is_login_optional: Arc::default(), log: DecisionLog::default() }
    }

    /// A new policy in which a release may have any age.
    #[must_use]
    pub fn without_age_limits(&self) -> Self {
        Self::new(self.rules.without_age_limits())
    }

    pub(crate) fn is_for(&self, rules: &ReleaseRules) -> bool {
        self.rules == *rules
    }

    /// The rules for a command that maintains a mirror, and records them there or derives its statuses
    /// from them. They cannot tell whether a release may be used. The test `generated::layers` keeps
    /// other code from calling this.
    pub fn operator_rules(&self) -> &ReleaseRules {
        &self.rules
    }

    /// The sources that bypass a mirror.
    pub fn direct(&self) -> &DirectSources {
        &self.rules.direct
    }

    /// Whether `source` bypasses a mirror, and so its rules, and the project does not deny it.
    pub fn allows_direct(&self, source: &ModuleSource, version: Option<&ModuleVersion>) -> bool {
        self.direct().has_call(source) && self.rules.check_call(source, version).is_ok()
    }

    /// The host that `localterraform.com` stands for.
    pub fn backend_host(&self) -> Option<&Hostname> {
        self.rules.backend_host()
    }

    /// Whether any release could be too new.
    pub fn can_hold_back(&self) -> bool {
        self.rules.can_hold_back()
    }

    /// The reason of the project's last `deprecate` block for `release`.
    pub fn deprecation(&self, release: &Release) -> Option<&str> {
        self.rules.deprecation(release)
    }

    /// Whether the gate may have to ask the repository of `source` for its refs, even without a mirror.
    pub fn needs_repository(&self, source: &ModuleSource) -> bool {
        let Some(Release::Git(git)) = Release::from_call(source, None) else { return false };
        self.rules.depends_on_tags(&Release::Git(git.with_tags(None)))
    }

    /// Whether an installation may have left a denied release in place: the project denies any, or the
    /// mirror has denied one in this run.
    pub fn may_have_left_denied(&self) -> bool {
        self.rules.can_deny() || self.has_mirror_denied()
    }

    /// Whether this run has left out a release because the mirror denies it.
    pub fn has_mirror_denied(&self) -> bool {
        self.log.rejected.lock().iter().any(BlockedRelease::is_denied_by_mirror)
    }

    /// Why a release of this `date` is held back; `None` if it is old enough, or has no date. If a
    /// version of a provider passes, each of its packages has to pass as well.
    pub(crate) fn check_age(
        &self,
        release: &Release,
        limit: AgeLimit,
        date: ReleaseDate,
    ) -> Option<Box<BlockedRelease>> {
        let reason = match date {
            ReleaseDate::Known(released) => limit.block_reason(released, Timestamp::now()),
            ReleaseDate::Unavailable => Some(BlockReason::Undated),
            ReleaseDate::Undated => {
                self.log.undated_hosts.lock().extend(release.hostname().cloned());
                None
            }
        };
        let Some(reason) = reason else {
            self.log.accepted.lock().insert(release.clone(), limit);
            return None;
        };

        let rejected = BlockedRelease::new(release.clone(), reason);
        self.log.rejected.lock().insert(BlockedRelease::clone(&rejected));
        Some(rejected)
    }

    /// Why a locked `release` is held back. A date that is unknown, or that a mirror has only assumed,
    /// passes, since such a release may be of any age. The request for the `dates` starts only if an age
    /// rule applies.
    pub(crate) async fn check_locked_age<const N: usize>(
        &self,
        release: &Release,
        dates: impl Future<Output = [Option<Timestamp>; N]>,
    ) -> Option<Box<BlockedRelease>> {
        let limit = self.rules.age_limit(release)?;
        let date = dates.await.into_iter().flatten().filter(|date| is_stated_date(*date)).max();
        self.check_age(release, limit, date.map_or(ReleaseDate::Undated, ReleaseDate::Known))
    }

    /// Records the hashes that a lock file has for a version.
    pub fn record_locked(&self, addr: &ProviderAddr, version: &Version, hashes: &[PackageHash]) {
        let mut locked = self.log.locked.lock();
        for hash in hashes {
            locked.entry(Release::provider(addr, version)).or_default().insert(hash.clone());
        }
    }

    /// Applies the minimum age to one package. `h1_hashes` are its `h1:` hashes, or empty before it
    /// is fetched. They identify a locked package if the lock files have no `zh:` hashes.
    ///
    /// Fails if the package is too new, although its version is old enough or locked.
    pub fn check_package(
        &self,
        meta: &PackageMeta,
        h1_hashes: &[PackageHash],
    ) -> Result<(), SourceError> {
        match self.check_package_age(meta, h1_hashes) {
            Some(blocked) => Err(SourceError::Other(blocked.into())),
            None => Ok(()),
        }
    }

    fn check_package_age(
        &self,
        meta: &PackageMeta,
        h1_hashes: &[PackageHash],
    ) -> Option<Box<BlockedRelease>> {
        let release = Release::provider(&meta.id.addr, &meta.id.version);

        let unless_locked = || {
            let locked = self.log.locked.lock();
            let locked = locked.get(&release)?;
            let is_locked = if locked.iter().any(|hash| hash.scheme() == HashScheme::Zh) {
                locked.contains(&PackageHash::zh(meta.announced_digest()?))
            } else {
                h1_hashes.is_empty() || h1_hashes.iter().any(|hash| locked.contains(hash))
            };
            if is_locked { None } else { self.rules.age_limit(&release) }
        };

        let limit = self.log.accepted.lock().get(&release).copied().or_else(unless_locked)?;
        let reason = limit.block_reason(meta.signed_at()?, Timestamp::now())?;
        Some(BlockedRelease::new(release, reason))
    }

    /// Awaits the `request` for a mirror's denials of a package that is installed or cached. Such a
    /// package works without its mirror, so an [outage](Self::is_outage) is only a warning.
    ///
    /// Fails for any other error, which would otherwise lift the mirror's denials.
    pub(super) async fn ask_mirror<T>(
        &self,
        request: impl Future<Output = Result<T, Diagnostic>>,
    ) -> Result<Option<T>, Diagnostic> {
        if self.is_mirror_unreachable() {
            return Ok(None);
        }

        // Do not wait a second time for a mirror that is down.
        let known = self.log.mirror_failure.lock().clone().filter(is_down);
        let response = match known {
            Some(error) => Err(error),
            None => within_timeout(request).await,
        };
        let error = match response {
            Ok(denials) => return Ok(Some(denials)),
            Err(error) if Self::is_outage(&error) || self.tolerates(&error) => error,
            Err(error) => return Err(error),
        };

        if is_down(&error) {
            self.set_mirror_unreachable();
        }
        Self::warn_about_outage(&error);
        Ok(None)
    }

    /// Like [`Self::ask_mirror`], for a release that will be requested from the mirror anyway. Also
    /// works with another program's mirror, which may fail for the name of a catalog.
    pub(super) async fn try_mirror<T>(
        &self,
        request: impl Future<Output = Result<T, Diagnostic>>,
    ) -> Option<T> {
        if self.is_mirror_unreachable() || self.log.mirror_failure.lock().is_some() {
            return None;
        }

        let response = within_timeout(request).await;
        response.map_err(|error| *self.log.mirror_failure.lock() = Some(error)).ok()
    }

    fn tolerates(&self, error: &Diagnostic) -> bool {
        error.kind() == ErrorKind::Authentication && self.is_login_optional.load(Ordering::Relaxed)
    }

    pub fn warn_about_outage(error: &Diagnostic) {
        tracing::info!("{}", with_causes(error));
        warning!("cannot ask the mirror which versions it denies")
            .hint("`--verbose` shows why, and `--offline` does not wait for it")
            .warn();
    }

    /// Whether the `error` from reading a catalog means that the mirror is down or gone. One that
    /// refuses the login, or whose catalog is unreadable, is there and may have a denial.
    pub fn is_outage(error: &Diagnostic) -> bool {
        matches!(error.kind(), ErrorKind::Remote | ErrorKind::NotFound)
    }

    /// Whether the mirror is no longer asked what it denies.
    pub fn is_mirror_unreachable(&self) -> bool {
        self.log.is_mirror_unreachable.load(Ordering::Relaxed)
    }

    pub fn set_mirror_unreachable(&self) {
        self.log.is_mirror_unreachable.store(true, Ordering::Relaxed);
    }

    /// Records denied versions that a command has left out. A mirror stores their status, and `exec`
    /// checks that the tool has dropped them.
    pub fn record_denied(&self, denied: impl Iterator<Item = Box<BlockedRelease>>) {
        let certain: Vec<_> = denied.filter(|denied| !denied.is_ambiguous()).collect();
        self.log.rejected.lock().extend(certain.into_iter().map(|denied| *denied));
    }

    /// Calls [`Self::record_denied`] for those of the `listed` releases that the project denies.
    pub(crate) fn record_listed(&self, listed: impl Iterator<Item = Release>) {
        self.record_denied(listed.filter_map(|release| self.rules.check(&release).err()));
    }

    /// Makes version selection skip `releases`, which the destination mirror does not accept.
    pub fn refuse(&self, releases: Vec<BlockedRelease>) {
        let by_name = releases.into_iter().map(|release| (release.name.clone(), release));
        self.log.refused.lock().extend(by_name);
    }

    /// Makes version selection skip what these lists of the destination mirror deny.
    pub fn set_recorded_rules(&self, lists: Vec<Arc<ReleaseRules>>) {
        *self.log.recorded.lock() = lists;
    }

    /// The denial of a version by a rule that the destination mirror has recorded.
    pub fn recorded_denial(&self, name: &Release) -> Option<Box<BlockedRelease>> {
        self.log.recorded.lock().iter().find_map(|list| list.check(name).err())
    }

    /// Why the destination mirror does not accept a release, which is then recorded as skipped;
    /// `None` if it does.
    pub(super) fn check_destination(&self, name: &Release) -> Option<Box<BlockedRelease>> {
        // A catalog has a module's version in its normal form.
        let name = &match name {
            Release::Module(addr, version) => Release::module(addr, &version.normalized()),
            Release::Provider(..) | Release::Archive(_) | Release::Git(_) => name.clone(),
        };

        let refused = self.log.refused.lock().get(name).cloned();
        let refused = refused.or_else(|| self.recorded_denial(name).map(|denied| *denied))?;
        self.log.skipped.lock().insert(refused.clone());
        Some(Box::new(refused))
    }

    /// The releases skipped so far, because the rules or the destination mirror refuse them.
    pub fn skipped_releases(&self) -> BTreeSet<BlockedRelease> {
        &self.rejected_releases() | &self.log.skipped.lock()
    }

    /// Turns off the warnings about skipped releases, for a command whose summary names them.
    pub fn hide_warnings(&self) {
        self.log.hides_warnings.store(true, Ordering::Relaxed);
    }

    /// Whether version selection warns about the releases that it skips.
    pub fn warnings(&self) -> WarningMode {
        if self.log.hides_warnings.load(Ordering::Relaxed) {
            WarningMode::Hide
        } else {
            WarningMode::Show
        }
    }

    /// The releases that were denied or too new so far.
    pub fn rejected_releases(&self) -> BTreeSet<BlockedRelease> {
        self.log.rejected.lock().clone()
    }

    /// A warning that names the hosts whose releases had no date, if there are any.
    pub(crate) fn undated_warning(&self) -> Option<String> {
        let undated_hosts = self.log.undated_hosts.lock();
        if undated_hosts.is_empty() {
            return None;
        }

        let hosts: Vec<String> = undated_hosts.iter().map(|host| format!("`{host}`")).collect();
        Some(format!(
            "some releases from {} have no date, so their age was not checked",
            hosts.join(", ")
        ))
    }
}

async fn within_timeout<T>(
    request: impl Future<Output = Result<T, Diagnostic>>,
) -> Result<T, Diagnostic> {
    let response = tokio::time::timeout(DENIAL_TIMEOUT, request).await;
    response.unwrap_or_else(|_| Err(ErrorKind::Remote.error("the mirror does not respond")))
}

fn is_down(error: &Diagnostic) -> bool {
    error.kind() == ErrorKind::Remote && !error.is_permanent()
}

/// Adds the hint for a release whose date is needed for the minimum age, but cannot be found.
pub(crate) fn with_min_age_hint(error: impl Into<Diagnostic>) -> Diagnostic {
    let error = error.into();
    if error.kind() == ErrorKind::Verification {
        return error;
    }

    error.hint("to select releases of any age, pass `--min-age 0d`")
}

/// What is known about the date of a release.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ReleaseDate {
    Known(Timestamp),
    /// The package has no date anywhere, as on a private host.
    Undated,
    /// A mirror has no date, and the public registry cannot be reached, or no longer has the version.
    Unavailable,
}
