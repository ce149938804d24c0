//! Turns the arguments of `provender serve` into the mirror and the options of a server.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use provender_foundation::address::Hostname;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_mirror::trust::TrustPolicy;
use provender_mirror::{Mirror, existing_mirror, open_mirror};
use provender_packages::context::{MirrorAccess, MirrorLocation, RunContext};
use provender_protocols::git::GitClient;
use provender_protocols::signature::SignerFiles;
use provender_settings::{PROJECT_FILE_NAME, home_dir, user_data_dir};

use crate::activity::{ActivityMode, ActivityRecorder};
use crate::connection::TlsFiles;
use crate::monitoring::access_log::LogFormat;
use crate::policy::{PolicyFiles, ReloadablePolicy};
use crate::pull_through::origins::{open_origin_factory, origin_factory};
use crate::pull_through::{PullThroughOptions, Upstreams};
use crate::settings::BaseUrl;
use crate::startup::access::{AccessOptions, load_access};
use crate::startup::checks::{check_exposure, warn_about_unused_options};
use crate::state::ServerOptions;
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

/// The arguments of `serve`.
pub struct ServeRequest {
    /// The mirror's location as the user wrote it; `None` for the configured or default mirror.
    pub mirror: Option<String>,
    pub listen: SocketAddr,
    pub tls: Option<TlsFiles>,
    /// Where clients reach the proxy in front of the server.
    pub public_url: Option<BaseUrl>,
    pub access: AccessOptions,
    pub access_log: Option<LogFormat>,
    /// The file with the signing keys of providers, relative to `--chdir`.
    pub keys: Option<PathBuf>,
    /// The largest release that a client may publish, in bytes.
    pub max_upload_size: u64,
    pub has_public_fallback: bool,
    pub pull: PullThroughRequest,
    /// The environment variables that look like options, but are misspelt or empty.
    pub unused_variables: Vec<String>,
}

/// The options for pull-through.
pub struct PullThroughRequest {
    /// Whether `--pull-through` is given.
    pub is_explicit: bool,
    /// The hosts that `--upstream` names.
    pub upstreams: Vec<Hostname>,
    pub has_default_upstreams: bool,
    pub list_ttl: Option<Duration>,
    /// The limit for the total size of the mirror's packages, in bytes.
    pub max_size: Option<u64>,
}

impl PullThroughRequest {
    /// Whether the options turn on pull-through. The default mirror in the user's data directory
    /// gets pull-through without any option.
    fn is_enabled(&self) -> bool {
        self.is_explicit || !self.upstreams.is_empty()
    }
}
