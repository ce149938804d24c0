//! `publish --from`: publishes the versions of another registry as own releases.
//!
//! `modules` and `providers` download them. Each then passes the checks of any other release.

mod modules;
mod providers;

use std::cell::Cell;
use std::fmt;

use futures_util::future::BoxFuture;
use futures_util::{StreamExt as _, stream};
use serde::Serialize;

use provender_foundation::diagnostic::{Diagnostic, ExitCode, with_causes};
use provender_foundation::fs::TempDir;
use provender_foundation::secret::sanitize_server_text;
use provender_packages::context::{Clients, MirrorLocation, Purpose, RunContext};
use provender_packages::report::{WriteMode, pluralize};

use crate::MirrorContext;
use crate::catalog::ReleaseSource;
use crate::publish::error::invalid;
use crate::publish::id::ReleaseAddress;
use crate::publish::release::LocalFiles;
use crate::publish::target::Target;
use crate::publish::{PublishAction, Release, ReleaseId};
use crate::trust::NewKeyPolicy;

/// Which releases `publish --from` takes from a former registry, and their new address.
pub struct MoveRequest<'a> {
    /// The new address. With `@VERSION`, only that version is published.
    pub address: &'a str,
    /// The host of the former registry, or the whole address there.
    pub from: &'a str,
    /// `None` to upload to the host of the new address.
    pub mirror: Option<&'a str>,
    pub keys: KeyConfirmation<'a>,
    pub mode: WriteMode,
}

/// How the user accepts the keys that have signed the former releases of a provider.
#[derive(Clone, Copy)]
pub enum KeyConfirmation<'a> {
    Given,
    /// Shows these keys to the user, and asks.
    Ask(&'a dyn Fn(&[FormerKey]) -> BoxFuture<'static, bool>),
    /// There is no terminal, so the command fails unless the mirror has pinned all keys.
    Unavailable,
}

/// A key that has signed releases in the former registry.
#[derive(Debug, Clone, Serialize)]
pub struct FormerKey {
    /// In upper-case hex digits.
    pub fingerprint: String,
    /// Newest first.
    pub versions: Vec<String>,
}

/// The fingerprint, and the range of versions.
impl fmt::Display for FormerKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`{}`", self.fingerprint)?;

        match self.versions.as_slice() {
            [] => Ok(()),
            [only] => write!(f, " for {only}"),
            [newest, .., oldest] => {
                write!(f, " for {} versions, {oldest} to {newest}", self.versions.len())
            }
        }
    }
}

/// The versions that `publish --from` has moved, or would move, and those that failed.
#[derive(Debug, Default, Serialize)]
pub struct MoveReport {
    pub address: String,
    /// The address in the former registry.
    pub from: String,
    pub dry_run: bool,
    /// Empty for a module.
    pub keys: Vec<FormerKey>,
    /// The versions that are own releases now, newest first.
    pub versions: Vec<MovedVersion>,
    /// The versions that are not, also if they were not tried.
    pub failed: Vec<String>,
    #[serde(skip)]
    pub errors: Vec<Diagnostic>,
}

/// A version from the former registry, and what publishing did with it.
#[derive(Debug, Serialize)]
pub struct MovedVersion {
    pub version: String,
    pub action: PublishAction,
}

/// The state of one run.
struct Move<'a> {
    context: &'a RunContext<'a>,
    clients: Clients,
    target: Target,
    from: ReleaseAddress,
    to: ReleaseAddress,
    /// The only version to publish, in its normal form.
    only: Option<String>,
    /// Stores one release at a time, since all change the same catalog.
    storing: tokio::sync::Mutex<()>,
    /// Set when the target has failed in a way that would repeat for every version.
    is_stopped: Cell<bool>,
}

/// Publishes the releases of a former registry under a new address. A version that cannot be
/// published does not stop the others, and has its error in the report.
///
/// Fails if an address is invalid, the destination cannot be opened, the versions cannot be listed,
/// or a key is not accepted.
pub async fn move_in(
    context: &MirrorContext<'_>,
    request: &MoveRequest<'_>,
) -> Result<MoveReport, Diagnostic> {
    let (address, only) = match request.address.split_once('@') {
        Some((address, _)) => (address, Some(request.address.parse::<ReleaseId>()?.version())),
        None => (request.address, None),
    };
    let to = ReleaseAddress::parse_own(address, request.address)?;
    let from = former_address(request, &to)?;

    // The settings of the new server would lead to itself.
    let clients = context.clients(Purpose::Repair { keys: None })?;
    clients.modules.trust_hosts([from.host()]);

    let location =
        request.mirror.map(|text| MirrorLocation::parse(text, &context.dir)).transpose()?;
    let target = Target::open(context, location.as_ref(), request.mode).await?;

    let storing = tokio::sync::Mutex::default();
    let run =
        Move { context, clients, target, from, to, only, storing, is_stopped: Cell::new(false) };
    let mut report = match &run.from {
        ReleaseAddress::Module(addr) => Box::pin(run.move_module(addr)).await?,
        ReleaseAddress::Provider(addr) => Box::pin(run.move_provider(addr, request.keys)).await?,
    };

    report.dry_run = request.mode == WriteMode::DryRun;
    Ok(report)
}

fn former_address(
    request: &MoveRequest<'_>,
    to: &ReleaseAddress,
) -> Result<ReleaseAddress, Diagnostic> {
    const HINT: &str = "pass the host of the former registry, or the whole address there";

    let mut text = request.from.to_owned();
    if !text.contains('/') {
        let new = to.to_string();
        text.push_str(&new[new.find('/').unwrap_or_default()..]);
    }

    let from = ReleaseAddress::parse(&text, request.from).map_err(|error| {
        let error = ExitCode::Usage.error("invalid value for `--from`").caused_by(&error);
        error.hint(HINT)
    })?;

    match (&from, to) {
        (ReleaseAddress::Module(_), ReleaseAddress::Module(_)) => {}
        (ReleaseAddress::Provider(old), ReleaseAddress::Provider(new)) if old.ty() == new.ty() => {}
        (ReleaseAddress::Provider(_), ReleaseAddress::Provider(_)) => {
            return Err(ExitCode::Usage
                .error("a provider cannot change its type, since the signed file names have it")
                .hint("keep the last part of the address"));
        }
        (ReleaseAddress::Module(_) | ReleaseAddress::Provider(_), _) => {
            let problem = "one address is that of a module, and the other that of a provider";
            return Err(ExitCode::Usage.error(problem).hint(HINT));
        }
    }

    if from == *to && request.mirror.is_none() && request.mode == WriteMode::Write {
        return Err(ExitCode::Usage
            .error(format!("`{}` cannot be both the former and the new registry", to.host()))
            .hint("write to the storage of the new server with `--mirror LOCATION`"));
    }

    Ok(from)
}

impl Move<'_> {
    /// Keeps the `versions`, each with its name, that the user asks for.
    ///
    /// Fails if none is left.
    fn select<V>(&self, mut versions: Vec<(String, V)>) -> Result<Vec<(String, V)>, Diagnostic> {
        versions.retain(|(name, _)| self.only.as_ref().is_none_or(|only| only == name));
        if !versions.is_empty() {
            return Ok(versions);
        }

        let missing =
            self.only.as_ref().map_or("versions".to_owned(), |only| format!("version {only}"));
        Err(ExitCode::NotFound
            .error(format!("the registry has no {missing} of `{}`", self.from))
            .hint("check the address, and your token for that host"))
    }

    /// Runs `publish` for each version, `jobs` at a time. It returns `None` if the run has stopped.
    async fn publish_all<V>(
        &self,
        versions: &[(String, V)],
        jobs: usize,
        publish: impl AsyncFn(ReleaseId, &V) -> Result<Option<PublishAction>, Diagnostic>,
    ) -> MoveReport {
        let attempt = async |(name, version): &(String, V)| {
            if self.is_stopped.get() {
                return None;
            }

            match format!("{}@{name}", self.to).parse() {
                Ok(id) => publish(id, version).await.transpose(),
                Err(error) => Some(Err(Diagnostic::with_exit_code(error, ExitCode::Verification))),
            }
        };
        let results: Vec<_> = stream::iter(versions).map(attempt).buffered(jobs).collect().await;

        let mut report = MoveReport {
            address: self.to.to_string(),
            from: self.from.to_string(),
            ..MoveReport::default()
        };
        let mut untried = 0;
        for ((version, _), result) in versions.iter().zip(results) {
            let version = version.clone();
            match result {
                Some(Ok(action)) => report.versions.push(MovedVersion { version, action }),
                Some(Err(error)) => {
                    report
                        .errors
                        .push(error.context(format!("cannot publish `{}` {version}", self.to)));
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

    /// Fails the versions of the registry's list that no tool can select.
    fn add_unparsable(&self, report: &mut MoveReport, versions: &[String]) {
        if self.only.is_some() {
            return;
        }

        for version in versions.iter().map(|text| sanitize_server_text(text)) {
            let error = unfit(&format!("`{version}` is not a version"));
            report.errors.push(error.context(format!("cannot publish `{}`", self.to)));
            report.failed.push(version);
        }
    }

    /// Checks and publishes the `files` of one version, which are in `scratch`.
    async fn publish(
        &self,
        id: ReleaseId,
        files: LocalFiles,
        scratch: TempDir,
    ) -> Result<Option<PublishAction>, Diagnostic> {
        let LocalFiles { manifest, archives, source, .. } = files;
        let source = ReleaseSource { moved_from: Some(self.from.to_string()), ..source };
        let release = Release { id, manifest, archives, source, token: None, scratch };

        // The hints of the checks are for somebody who can still change the files.
        let release = release.check().await.map_err(|error| {
            if error.exit_code() == ExitCode::Verification {
                unfit(&with_causes(&error))
            } else {
                error
            }
        })?;

        let _storing = self.storing.lock().await;
        if self.is_stopped.get() {
            return Ok(None);
        }

        // The user has confirmed all keys before the first download.
        let published = self.target.publish(self.context, &release, NewKeyPolicy::Accept).await;
        if published.as_ref().is_err_and(|error| error.exit_code() != ExitCode::Verification) {
            self.is_stopped.set(true);
        }
        published.map(Some)
    }
}

/// The error for a former release that no own release may be like.
fn unfit(problem: &str) -> Diagnostic {
    invalid(problem)
        .hint("if somebody needs this version, repair its files and publish them from a directory")
}
