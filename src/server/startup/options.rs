//! Turns the arguments of `provender serve` into the state of a server.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_mirror::trust::TrustPolicy;
use provender_mirror::{Mirror, existing_mirror, open_mirror};
use provender_packages::context::{MirrorAccess, MirrorLocation, RunContext};
use provender_protocols::git::GitClient;
use provender_protocols::signature::SignerFiles;
use provender_settings::{PROJECT_FILE_NAME, home_dir, user_data_dir};

use crate::activity::{ActivityMode, ActivityRecorder};
use crate::capacity::StorageCapacity;
use crate::catalogs::CatalogCache;
use crate::connection::TlsFiles;
use crate::monitoring::damage::DamageCheck;
use crate::monitoring::notices::OperatorNotices;
use crate::monitoring::readiness::Readiness;
use crate::page::{CatalogDirectory, DocumentationCache, SubmoduleIndex};
use crate::policy::{PolicyFiles, ReloadablePolicy};
use crate::protocol::discovery::Namespaces;
use crate::protocol::git::Repositories;
use crate::pull_through::{PullThrough, Upstreams};
use crate::routing::routes::parse_host;
use crate::startup::access::load_access;
use crate::startup::checks::{ServeRequest, check_exposure, warn_about_unused_options};
use crate::state::ServerState;
use crate::upload::PublishingOptions;

const DEFAULT_LIST_TTL: Duration = Duration::from_mins(5);

/// Opens the mirror, and reads the files that `request` names.
pub(super) async fn build_state(
    context: &RunContext<'_>,
    request: ServeRequest,
) -> Result<ServerState, Diagnostic> {
    let access = load_access(context, request.access.clone())?;
    let (mirror, pull_through) =
        open_served_mirror(context, &request, access.current().accepts_uploads()).await?;
    let pulls = pull_through.is_some();

    let host_check = check_exposure(context, &request, pulls).await?;
    let mode = activity_mode(context, request.mirror.as_deref(), pulls);
    let temp_dir = context.temp_dir();

    let publishing = PublishingOptions {
        max_upload_size: request.max_upload_size,
        has_public_fallback: request.has_public_fallback,
        is_writable: !matches!(mode, ActivityMode::ReadOnly),
        temp_dir: temp_dir.clone(),
    };

    let policy = load_policy(context, request.keys.as_deref())?;
    let tls = request.tls.map(TlsFiles::load).transpose()?;
    if !pulls {
        warn_about_unused_options(context, &request.pull);
    }

    let public_url = request.public_url;
    let notices = OperatorNotices::default();
    let git = GitClient { working_dir: temp_dir.clone(), temp_dir, ..GitClient::default() };
    Ok(ServerState {
        access,
        tls,
        host_check,
        readiness: Readiness::default(),
        namespaces: Namespaces::default(),
        directory: CatalogDirectory::default(),
        documentation: DocumentationCache::default(),
        submodules: SubmoduleIndex::default(),
        activity: ActivityRecorder::new(mirror.clone(), mode),
        catalogs: CatalogCache::new(mirror.clone(), policy.clone(), notices.clone()),
        notices,
        damage: DamageCheck::default(),
        policy,
        access_log: request.access_log,
        public_host: public_url.as_ref().and_then(|url| parse_host(url.as_url().authority())),
        public_url,
        address: request.listen,
        timeout: context.stall_timeout(),
        publishing,
        metrics: Arc::default(),
        pull_through,
        capacity: StorageCapacity::new(if pulls { request.pull.max_size } else { None }),
        mirror,
        repositories: Repositories::new(git),
    })
}

/// Opens the mirror, and returns it with the pull-through state if the server pulls.
async fn open_served_mirror(
    context: &RunContext<'_>,
    request: &ServeRequest,
    accepts_uploads: bool,
) -> Result<(Mirror, Option<PullThrough>), Diagnostic> {
    let pull = &request.pull;
    let access =
        if pull.is_enabled() || accepts_uploads { MirrorAccess::Write } else { MirrorAccess::Read };

    let location = match context.mirror_location(request.mirror.as_deref(), access)? {
        Some(named) if pull.is_enabled() => named,
        Some(named) if accepts_uploads => return Ok((open_mirror(context, &named).await?, None)),
        Some(named) => return Ok((existing_mirror(context, &named).await?, None)),
        None => default_mirror(context)?,
    };

    let mirror = open_mirror(context, &location).await?;
    let pull = context.is_online().then(|| pull_through(context, request)).transpose()?;
    Ok((mirror, pull))
}

fn default_mirror(context: &RunContext<'_>) -> Result<MirrorLocation, Diagnostic> {
    let dir = user_data_dir(context.environment).ok_or_else(|| {
        let error = ErrorKind::Usage.error("no mirror is named, and there is no home directory");
        error.hint("run `provender serve MIRROR --pull-through`")
    })?;

    Ok(MirrorLocation::Dir(context.resolve_path(&dir).join("mirror")))
}

fn pull_through(
    context: &RunContext<'_>,
    ServeRequest { pull, access, .. }: &ServeRequest,
) -> Result<PullThrough, Diagnostic> {
    let upstreams = if pull.has_default_upstreams {
        Upstreams::new(&pull.upstreams)
    } else {
        Upstreams::only(&pull.upstreams)
    };

    let ttl = pull.list_ttl.unwrap_or(DEFAULT_LIST_TTL);
    PullThrough::new(context, upstreams, ttl, access.opens_public_packages)
}

fn load_policy(
    context: &RunContext<'_>,
    keys: Option<&Path>,
) -> Result<ReloadablePolicy, Diagnostic> {
    let mut project_files: Vec<_> =
        context.project.files().iter().map(|file| file.path.clone()).collect();
    let has_project_file = !project_files.is_empty();
    if !has_project_file {
        project_files.push(context.dir.join(PROJECT_FILE_NAME));
    }

    let trust = TrustPolicy::load(context, context.tool, &SignerFiles::default())?;
    ReloadablePolicy::load(PolicyFiles {
        project_files,
        has_project_file,
        home: home_dir(context.environment),
        min_age: context.settings.min_age(),
        signers: context.signer_files(keys),
        trust,
    })
}

/// Decides how the server may write to its mirror. `mirror` is the command-line argument.
fn activity_mode(context: &RunContext<'_>, mirror: Option<&str>, pulls: bool) -> ActivityMode {
    if pulls {
        ActivityMode::PullThrough
    } else if context.mirror_location(mirror, MirrorAccess::Write).is_ok() {
        ActivityMode::Record
    } else {
        ActivityMode::ReadOnly
    }
}
