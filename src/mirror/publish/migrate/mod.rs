//! `publish --from`: publishes the versions of another registry under a new address.
//!
//! `modules` and `providers` download them. Each then passes the checks of any other release.
//! `batches` publishes them, and `matches` repeats this for the matches of a pattern.

mod batches;
mod matches;
mod modules;
mod providers;

pub use matches::MigratedMatches;

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::fmt;
use std::rc::Rc;

use schemars::JsonSchema;
use serde::Serialize;
use tokio::sync::{Mutex, Semaphore};

use provender_foundation::address::{Hostname, PackagePattern};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, with_causes};
use provender_foundation::fs::TempDir;
use provender_foundation::secret::sanitize_server_text;
use provender_foundation::task::boxed;
use provender_packages::context::{
    Clients, FetchRules, IgnoredSettings, MirrorLocation, RunContext,
};
use provender_packages::report::{WriteMode, deny_hint, is_broken_release, pluralize};

use crate::catalog::ReleaseSource;
use crate::publish::id::{ReleaseAddress, invalid};
use crate::publish::release::ReleaseFiles;
use crate::publish::target::PublishTarget;
use crate::publish::{CheckedRelease, PublishAction, ReleaseId, UncheckedRelease};
use crate::{Confirmation, OmissionReason, OmittedPackages, PackageName};

/// The most versions that are downloaded at once. Each takes disk space.
const MAX_JOBS: usize = 8;

/// Which releases `publish --from` takes from a former registry, and their new address.
pub struct MigrationRequest<'a> {
    /// The new address, or a pattern. With `@VERSION`, only that version is published.
    pub address: &'a str,
    /// The host of the former registry, or the whole address or pattern there.
    pub from: &'a str,
    /// The mirror to store the releases in; `None` to upload to the host of the new address.
    pub mirror: Option<&'a str>,
    /// How the user accepts the signing keys of former releases that the mirror has not pinned.
    pub keys: &'a Confirmation<'a, SourceRegistryKey>,
    pub mode: WriteMode,
}

/// A key that has signed releases in the former registry.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct SourceRegistryKey {
    /// The key's fingerprint, in upper-case hex digits.
    pub fingerprint: String,
    /// The versions that the key has signed, newest first.
    pub versions: Vec<String>,
    /// The providers that the key has signed. Set instead of `versions` when a pattern is migrated.
    #[serde(skip)]
    pub providers: Vec<String>,
}

/// The fingerprint, and the providers or the range of versions.
impl fmt::Display for SourceRegistryKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`{}`", self.fingerprint)?;

        match self.providers.as_slice() {
            [] => {}
            [only] => write!(f, " for `{only}`")?,
            [first, rest @ ..] => write!(f, " for `{first}` and {} more", rest.len())?,
        }

        match self.versions.as_slice() {
            [] => Ok(()),
            [only] => write!(f, " for {only}"),
            [newest, .., oldest] => {
                write!(f, " for {} versions, {oldest} to {newest}", self.versions.len())
            }
        }
    }
}

/// What `publish --from` has moved, or would move.
#[derive(Debug, Serialize)]
#[serde(untagged)]
pub enum MigrationReport {
    Package(MigratedPackage),
    Matches(MigratedMatches),
}

/// The versions of one module or provider that have moved, or would move, and those that failed.
#[derive(Debug, Default, Serialize, JsonSchema)]
pub struct MigratedPackage {
    pub address: String,
    /// The address in the former registry.
    pub from: String,
    pub dry_run: bool,
    /// The keys that have signed a provider's releases; empty for a module.
    pub keys: Vec<SourceRegistryKey>,
    /// The versions that are now published under the new address, newest first.
    pub versions: Vec<MigratedVersion>,
    /// The versions that have failed, or were not attempted.
    pub failed: Vec<String>,
    #[serde(skip)]
    pub errors: Vec<Diagnostic>,
}

impl MigratedPackage {
    /// The number of `versions` that the destination did not have before.
    pub fn count_new(&self) -> usize {
        self.versions.iter().filter(|moved| moved.action != PublishAction::Kept).count()
    }
}

/// A version from the former registry, and what publishing did with it.
#[derive(Debug, Serialize, JsonSchema)]
pub struct MigratedVersion {
    pub version: String,
    pub action: PublishAction,
}

/// The clients, destination and limits that all migrations of one `publish --from` share.
struct MigrationRun<'a> {
    context: &'a RunContext<'a>,
    clients: Clients,
    target: PublishTarget,
    jobs: usize,
    /// Limits the versions that are processed at once to `jobs`, for all packages together.
    permits: Semaphore,
    /// The [`Migration::storing`] locks by lower-case address, so that two addresses that differ
    /// only in case cannot both be stored.
    locks: RefCell<BTreeMap<String, Rc<Mutex<()>>>>,
    /// The packages that a pattern has matched, but that were skipped.
    omitted: RefCell<OmittedPackages>,
}

/// A version from the former registry, ready to be published.
enum PreparedVersion {
    /// The destination has it already.
    Stored,
    Checked(Box<CheckedRelease>),
}

/// The parsed arguments for one package.
struct MigrationAddresses {
    from: ReleaseAddress,
    to: ReleaseAddress,
    only: Option<String>,
}

/// The migration of one module or provider from its former registry to its new address.
struct Migration<'a> {
    run: &'a MigrationRun<'a>,
    from: ReleaseAddress,
    to: ReleaseAddress,
    /// The only version to publish, in its normal form.
    only: Option<String>,
    /// Whether the address comes from a pattern. If so, unavailable or denied versions are skipped
    /// without an error.
    is_matched: bool,
    /// Stores one batch at a time, since all change the same catalog.
    storing: Rc<Mutex<()>>,
    /// Set when the target has failed in a way that would repeat for every version.
    is_stopped: Cell<bool>,
}

/// Publishes the releases of a former registry under a new address. A version that cannot be
/// published does not stop the others, and has its error in the report.
///
/// Fails if an address is invalid, the destination cannot be opened, the versions of a named
/// package cannot be listed, or a key is not accepted.
#[boxed(?Send)]
pub async fn migrate(
    context: &RunContext<'_>,
    request: &MigrationRequest<'_>,
) -> Result<MigrationReport, Diagnostic> {
    if PackagePattern::looks_like(request.address) || PackagePattern::looks_like(request.from) {
        let moved = Box::pin(matches::move_matches(context, request)).await?;
        return Ok(MigrationReport::Matches(moved));
    }

    let addresses = request.addresses()?;
    let run = MigrationRun::open(context, request, addresses.from.host()).await?;
    let package = Migration::new(&run, addresses);

    let moved = match &package.from {
        ReleaseAddress::Module(addr) => Box::pin(package.move_module(addr)).await?,
        ReleaseAddress::Provider(addr) => {
            let former = Box::pin(package.read_provider(addr)).await?;
            providers::confirm_keys(&package.unconfirmed_keys(&former), request.keys).await?;
            Box::pin(package.move_provider(former)).await
        }
    };
    Ok(MigrationReport::Package(moved))
}

impl MigrationRequest<'_> {
    fn addresses(&self) -> Result<MigrationAddresses, Diagnostic> {
        let release = self.address.contains('@').then(|| self.address.parse::<ReleaseId>());
        let only = release.transpose()?.map(|id| id.version());

        let to = ReleaseAddress::parse_own(self.address_without_version(), self.address)?;
        Ok(MigrationAddresses { from: former_address(self, &to)?, to, only })
    }

    fn address_without_version(&self) -> &str {
        self.address.split_once('@').map_or(self.address, |(address, _)| address)
    }

    /// `from`, with the rest of the new address if it is only a host.
    fn former_text(&self) -> String {
        match self.address_without_version().split_once('/') {
            Some((_, rest)) if !self.from.contains('/') => format!("{}/{rest}", self.from),
            Some(_) | None => self.from.to_owned(),
        }
    }
}

impl<'a> MigrationRun<'a> {
    async fn open(
        context: &'a RunContext<'a>,
        request: &MigrationRequest<'_>,
        former_host: &Hostname,
    ) -> Result<Self, Diagnostic> {
        // Ignore the client settings that came from a server. They would send the requests for the
        // former registry to the new server.
        let clients = context.clients(FetchRules {
            ignored_settings: IgnoredSettings::FromServers,
            ..FetchRules::MIRROR
        })?;
        clients.modules.trust_hosts([former_host]);

        let location =
            request.mirror.map(|text| MirrorLocation::parse(text, &context.dir)).transpose()?;
        let target = PublishTarget::open(context, location.as_ref(), request.mode).await?;

        let jobs = context.settings.jobs.min(MAX_JOBS);
        Ok(Self {
            context,
            clients,
            target,
            jobs,
            permits: Semaphore::new(jobs),
            locks: RefCell::default(),
            omitted: RefCell::default(),
        })
    }
}

fn former_address(
    request: &MigrationRequest<'_>,
    to: &ReleaseAddress,
) -> Result<ReleaseAddress, Diagnostic> {
    const HINT: &str = "pass the host of the former registry, or the whole address there";

    let from = ReleaseAddress::parse(&request.former_text(), request.from).map_err(|error| {
        let error = ErrorKind::Usage.error("invalid value for `--from`").caused_by(&error);
        error.hint(HINT)
    })?;

    match (&from, to) {
        (ReleaseAddress::Module(_), ReleaseAddress::Module(_)) => {}
        (ReleaseAddress::Provider(old), ReleaseAddress::Provider(new)) if old.ty() == new.ty() => {}
        (ReleaseAddress::Provider(_), ReleaseAddress::Provider(_)) => {
            return Err(ErrorKind::Usage
                .error("a provider cannot change its type, since the signed file names have it")
                .hint("keep the last part of the address"));
        }
        (ReleaseAddress::Module(_) | ReleaseAddress::Provider(_), _) => {
            let problem = "one address is that of a module, and the other that of a provider";
            return Err(ErrorKind::Usage.error(problem).hint(HINT));
        }
    }

    if from == *to && request.mirror.is_none() && request.mode == WriteMode::Write {
        return Err(ErrorKind::Usage
            .error(format!("`{}` cannot be both the former and the new registry", to.host()))
            .hint("write to the storage of the new server with `--mirror LOCATION`"));
    }

    Ok(from)
}

impl<'a> Migration<'a> {
    fn new(
        run: &'a MigrationRun<'a>,
        MigrationAddresses { from, to, only }: MigrationAddresses,
    ) -> Self {
        let storing =
            Rc::clone(run.locks.borrow_mut().entry(to.catalog().folded_name()).or_default());
        Self { run, from, to, only, is_matched: false, storing, is_stopped: Cell::new(false) }
    }

    /// Records this package, or one `version` of it, as omitted if it comes from a pattern and
    /// there is a `reason`. Returns whether it was omitted.
    fn skip(&self, version: Option<&String>, reason: Option<OmissionReason>) -> bool {
        let Some(reason) = reason else { return false };

        if self.is_matched {
            let version = version.cloned();
            let name = PackageName { version, ..PackageName::new(self.from.to_string()) };
            self.run.omitted.borrow_mut().omit(name, reason);
        }
        self.is_matched
    }

    /// Filters `versions` down to the requested versions. If the package comes from a pattern, also
    /// skips each version for which `reason` returns a reason.
    ///
    /// Fails if a package that the user has named has no requested version.
    fn select<V>(
        &self,
        mut versions: Vec<(String, V)>,
        reason: impl Fn(&V) -> Option<OmissionReason>,
    ) -> Result<Vec<(String, V)>, Diagnostic> {
        versions.retain(|(name, _)| self.only.as_ref().is_none_or(|only| only == name));
        if !versions.is_empty() || self.skip(None, Some(OmissionReason::NoRelease)) {
            versions.retain(|(name, version)| !self.skip(Some(name), reason(version)));
            return Ok(versions);
        }

        let missing =
            self.only.as_ref().map_or("versions".to_owned(), |only| format!("version {only}"));
        Err(ErrorKind::NotFound
            .error(format!("the registry has no {missing} of `{}`", self.from))
            .hint("check the address, and your token for that host"))
    }

    /// Publishes the releases that `prepare` makes of `versions`, `jobs` at a time.
    async fn publish_all<V>(
        &self,
        versions: &[(String, V)],
        jobs: usize,
        prepare: impl AsyncFn(ReleaseId, &V) -> Result<PreparedVersion, Diagnostic>,
    ) -> MigratedPackage {
        let results = self.publish_in_batches(versions, jobs, prepare).await;

        let mut report = MigratedPackage {
            address: self.to.to_string(),
            from: self.from.to_string(),
            dry_run: matches!(self.run.target, PublishTarget::Nowhere),
            ..MigratedPackage::default()
        };
        let mut untried = 0;
        for ((version, _), result) in versions.iter().zip(results) {
            let version = version.clone();
            match result {
                Some(Ok(action)) => report.versions.push(MigratedVersion { version, action }),
                Some(Err(error)) => {
                    report.errors.push(self.version_error(&version, error));
                    report.failed.push(version);
                }
                None => {
                    untried += 1;
                    report.failed.push(version);
                }
            }
        }

        if untried > 0 {
            tracing::warn!("stopped before {}", pluralize(untried, "more version"));
        }
        report
    }

    fn version_error(&self, version: &String, error: Diagnostic) -> Diagnostic {
        let is_broken = self.is_matched && !self.is_stopped.get() && is_broken_release(&error);
        let hint = is_broken.then(|| deny_hint(&self.from, version));

        error.with_hints(hint).context(format!("cannot publish `{}` {version}", self.to))
    }

    /// Fails or skips the versions of the registry's list that no tool can select.
    fn add_unparsable(&self, report: &mut MigratedPackage, versions: &[String]) {
        if self.only.is_some() {
            return;
        }

        for version in versions.iter().map(|text| sanitize_server_text(text)) {
            if self.skip(Some(&version), Some(OmissionReason::NoRelease)) {
                continue;
            }

            let error = unfit(&format!("`{version}` is not a version"));
            report.errors.push(error.context(format!("cannot publish `{}`", self.to)));
            report.failed.push(version);
        }
    }

    /// Checks the `files` of one version, which are in `scratch`.
    async fn check(
        &self,
        id: ReleaseId,
        files: ReleaseFiles,
        scratch: TempDir,
    ) -> Result<PreparedVersion, Diagnostic> {
        let ReleaseFiles { manifest, archives, source, .. } = files;
        let source = ReleaseSource { moved_from: Some(self.from.to_string()), ..source };
        let release = UncheckedRelease { id, manifest, archives, source, token: None, scratch };

        // Replace the hints of the checks, which assume that the user can still edit the release's
        // files.
        let release = release.check().await.map_err(|error| {
            if error.kind() == ErrorKind::Verification {
                unfit(&with_causes(&error))
            } else {
                error
            }
        })?;

        Ok(PreparedVersion::Checked(Box::new(release)))
    }
}

/// The error for a release in the former registry that fails the checks of `publish`.
fn unfit(problem: &str) -> Diagnostic {
    invalid(problem)
        .hint("if somebody needs this version, repair its files and publish them from a directory")
}
