//! Turns a request into the mirror and the options of a server.

use std::path::Path;
use std::time::Duration;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_mirror::trust::TrustPolicy;
use provender_mirror::{Mirror, existing_mirror, open_mirror};
use provender_packages::context::{MirrorAccess, MirrorLocation, RunContext};
use provender_protocols::git::GitClient;
use provender_protocols::signature::SignerFiles;
use provender_settings::{PROJECT_FILE_NAME, home_dir, user_data_dir};

use crate::activity::{ActivityMode, ActivityRecorder};
use crate::connection::tls::TlsFiles;
use crate::options::ServerOptions;
use crate::policy::{PolicyFiles, ReloadablePolicy};
use crate::pull_through::origin_factory::{open_origin_factory, origin_factory};
use crate::pull_through::{PullThroughOptions, Upstreams};
use crate::startup::access::load_access;
use crate::startup::checks::warn_about_unused_options;
use crate::startup::exposure::check_exposure;
use crate::startup::request::ServeRequest;
use crate::upload::PublishingOptions;

const DEFAULT_LIST_TTL: Duration = Duration::from_mins(5);

/// Opens the mirror, and reads the files that `request` names.
pub(super) async fn resolve_options(
    context: &RunContext<'_>,
    request: ServeRequest,
) -> Result<(Mirror, ServerOptions), Diagnostic> {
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

    let options = ServerOptions {
        access,
        host_check,
        activity: ActivityRecorder::new(mirror.clone(), mode),
        policy: load_policy(context, request.keys.as_deref())?,
        pull_through,
        publishing,
        access_log: request.access_log,
        public_url: request.public_url,
        listen: request.listen,
        tls: request.tls.map(TlsFiles::load).transpose()?,
        timeout: context.stall_timeout(),
        git: GitClient { working_dir: temp_dir.clone(), temp_dir, ..GitClient::default() },
    };

    if !pulls {
        warn_about_unused_options(context, &request.pull);
    }

    Ok((mirror, options))
}

/// Opens the mirror, and returns it with the pull-through options if the server pulls.
async fn open_served_mirror(
    context: &RunContext<'_>,
    request: &ServeRequest,
    accepts_uploads: bool,
) -> Result<(Mirror, Option<PullThroughOptions>), Diagnostic> {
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
    let options =
        context.is_online().then(|| pull_through_options(context, request)).transpose()?;
    Ok((mirror, options))
}

fn default_mirror(context: &RunContext<'_>) -> Result<MirrorLocation, Diagnostic> {
    let dir = user_data_dir(context.environment).ok_or_else(|| {
        let error = ErrorKind::Usage.error("no mirror is named, and there is no home directory");
        error.hint("run `provender serve MIRROR --pull-through`")
    })?;

    Ok(MirrorLocation::Dir(context.resolve_path(&dir).join("mirror")))
}

fn pull_through_options(
    context: &RunContext<'_>,
    ServeRequest { pull, access, .. }: &ServeRequest,
) -> Result<PullThroughOptions, Diagnostic> {
    let upstreams = if pull.has_default_upstreams {
        Upstreams::new(&pull.upstreams)
    } else {
        Upstreams::only(&pull.upstreams)
    };

    Ok(PullThroughOptions {
        origins: origin_factory(context, &upstreams)?,
        open_origins: access
            .opens_public_packages
            .then(|| open_origin_factory(context))
            .transpose()?,
        upstreams,
        ttl: pull.list_ttl.unwrap_or(DEFAULT_LIST_TTL),
        max_size: pull.max_size,
    })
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
