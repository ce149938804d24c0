//! Opens mirrors, each once per run, and recognizes them among the directories of a command line.

use std::any::Any;
use std::path::Path;
use std::slice;
use std::sync::Arc;

use tokio::sync::Mutex;

use provender_configuration::has_configuration;
use provender_foundation::address::Tool;
use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, Suggestion, UserDisplay, hint, shell,
};
use provender_foundation::fs::{self, WalkLimits};
use provender_foundation::task::boxed;
use provender_packages::context::{
    MirrorAccess, MirrorLocation, RemoteAccess, RunContext, missing_mirror,
};
use provender_protocols::bucket::BucketSettings;
use provender_protocols::credentials::Credentials;
use provender_protocols::http::Client;

use crate::backend::{BucketStore, HttpBackend, MirrorWrite, OciBackend, has_writers_lock};
use crate::layout::is_os_metadata;
use crate::{Mirror, ReadOnlyMirror};

/// Opens a directory, bucket or OCI mirror, which may be new. Call it before building clients,
/// since it decides on [`RunContext::temp_dir`].
///
/// Fails if `location` is a web server, the network settings are invalid, or the storage cannot be
/// accessed.
#[boxed(?Send)]
pub async fn open_mirror(
    context: &RunContext<'_>,
    location: &MirrorLocation,
) -> Result<Mirror, Diagnostic> {
    open_with_access(context, location, MirrorAccess::Write).await
}

async fn open_with_access(
    context: &RunContext<'_>,
    location: &MirrorLocation,
    access: MirrorAccess,
) -> Result<Mirror, Diagnostic> {
    let MirrorLocation::Dir(dir) = location else {
        let http = context.http_client()?;
        let mirrors = OpenMirrors::for_run(context);
        return mirrors.open(location, access, &context.shared.remote, &http).await;
    };

    context.choose_temp_dir_for_mirror(dir)?;

    let mirror = Mirror::in_directory(dir);
    mirror.backend().check().await?;
    Ok(mirror)
}

/// Opens a mirror for a command that must not create it.
///
/// Fails if `location` is a directory that does not exist, or if [`open_mirror`] fails.
pub async fn existing_mirror(
    context: &RunContext<'_>,
    location: &MirrorLocation,
) -> Result<Mirror, Diagnostic> {
    if let MirrorLocation::Dir(dir) = location
        && !dir.is_dir()
    {
        return Err(missing_mirror(dir));
    }

    open_with_access(context, location, MirrorAccess::Read).await
}

/// Identifies an open mirror. The tool is a part of the key, because each tool has its own logins.
type MirrorKey = (Tool, MirrorLocation);

/// The mirrors that a run has opened, so that its package sources and its command share each
/// connection and login. Clones share them.
#[derive(Clone, Default)]
pub struct OpenMirrors {
    mirrors: Arc<Mutex<Vec<(MirrorKey, MirrorAccess, Mirror)>>>,
    servers: Arc<Mutex<Vec<(MirrorKey, ReadOnlyMirror)>>>,
}

impl OpenMirrors {
    /// The mirrors with which `context` was created.
    pub(crate) fn for_run(context: &RunContext<'_>) -> Self {
        let factory: &dyn Any = &*context.shared.mirrors;
        factory.downcast_ref().cloned().unwrap_or_default()
    }

    /// Closes the mirrors that the run of `context` has opened, and so deletes their temporary files.
    pub async fn close(context: &RunContext<'_>) {
        let Self { mirrors, servers } = Self::for_run(context);
        mirrors.lock().await.clear();
        servers.lock().await.clear();
    }

    /// Opens any mirror for reading. Only a web server gets a token from `credentials`.
    pub(crate) async fn open_read_only(
        &self,
        location: &MirrorLocation,
        remote: &RemoteAccess,
        http: &Client,
        credentials: &Arc<Credentials>,
    ) -> Result<ReadOnlyMirror, Diagnostic> {
        let MirrorLocation::Http(url) = location else {
            return Ok(self.open(location, MirrorAccess::Read, remote, http).await?.read_only);
        };

        let key = (remote.tool, location.clone());
        let mut servers = self.servers.lock().await;
        if let Some((_, mirror)) = servers.iter().find(|(known, _)| *known == key) {
            return Ok(mirror.clone());
        }

        let server = HttpBackend::new(url.clone(), http.clone(), Arc::clone(credentials), remote)?;
        let mirror = ReadOnlyMirror::from_server(server);

        servers.push((key, mirror.clone()));
        Ok(mirror)
    }

    /// Opens a directory, bucket or OCI mirror. Only with [`MirrorAccess::Write`] may a read create a
    /// repository in an OCI registry.
    ///
    /// Fails if it cannot be accessed, or is a web server.
    pub(crate) async fn open(
        &self,
        location: &MirrorLocation,
        access: MirrorAccess,
        remote: &RemoteAccess,
        http: &Client,
    ) -> Result<Mirror, Diagnostic> {
        let key = (remote.tool, location.clone());
        let mut mirrors = self.mirrors.lock().await;
        let suffices = |opened| opened == access || opened == MirrorAccess::Write;
        if let Some((.., mirror)) =
            mirrors.iter().find(|(known, opened, _)| *known == key && suffices(*opened))
        {
            return Ok(mirror.clone());
        }

        let mirror = connect(location, access, remote, http).await?;
        mirror.backend().check().await?;
        mirrors.push((key, access, mirror.clone()));
        Ok(mirror)
    }
}

async fn connect(
    location: &MirrorLocation,
    access: MirrorAccess,
    remote: &RemoteAccess,
    http: &Client,
) -> Result<Mirror, Diagnostic> {
    let backend: Arc<dyn MirrorWrite> = match location.clone() {
        MirrorLocation::Dir(dir) => return Ok(Mirror::in_directory(dir)),
        MirrorLocation::Bucket(bucket) => {
            let settings = BucketSettings::load(bucket.kind, &remote.environment).await?;
            Arc::new(BucketStore::new(bucket, &settings, http, remote.temp_dir())?)
        }
        MirrorLocation::Oci(registry) => {
            let client = remote.registry(http).with_writing(access == MirrorAccess::Write);
            Arc::new(OciBackend::new(*registry, client, remote.temp_dir())?)
        }
        MirrorLocation::Http(_) => {
            return Err(ErrorKind::Usage
                .error(format!("this command cannot use a mirror at `{location}`"))
                .hint("use a directory, a bucket such as `s3://BUCKET/PREFIX`, or `oci://REGISTRY/PREFIX`"));
        }
    };

    Ok(Mirror::new(backend))
}

/// Picks the destination of `provender mirror`: the one path among its positional arguments
/// (`paths`), or else the value of `--to`.
///
/// Fails if a path could mean something else: there are several, a mirror is named elsewhere, or it
/// is neither new, nor empty, nor a mirror.
pub async fn destination_from_paths<'a>(
    context: &RunContext<'_>,
    paths: &[&'a str],
    to: Option<&'a str>,
) -> Result<Option<&'a str>, Diagnostic> {
    let Some(&path) = paths.first() else { return Ok(to) };
    let dir = context.resolve_path(Path::new(path));

    let reason = if paths.len() > 1 {
        "there are several paths".to_owned()
    } else if let Some(mirror) = context.mirror_location(to, MirrorAccess::Read)? {
        format!("`{mirror}` is already named as the mirror")
    } else if is_new(&dir) || is_empty(&dir) || is_mirror(&dir).await? {
        return Ok(Some(path));
    } else {
        "it is neither an empty directory nor a mirror".to_owned()
    };

    let [lock, root, to] = ["--lock", "--root", "--to"].map(|name| shell::option(name, path));
    let hint = if dir.is_file() {
        hint!("use {lock} for a lock file, or `--root DIR` for a root module")
    } else {
        hint!("use {root} for a root module, or {to} for the mirror")
    };
    Err(ErrorKind::Usage.error(format!("`{path}` is not an address, and {reason}")).hint(hint))
}

/// Detects that the user has passed a mirror to `provender verify` in place of a root module. `fix`
/// says whether `--fix` was given.
///
/// Fails with a usage error that suggests `mirror verify` if there is one.
pub async fn reject_mirrors_as_roots(
    context: &RunContext<'_>,
    fix: bool,
) -> Result<(), Diagnostic> {
    let settings = &context.settings;
    let dirs =
        if settings.has_many_roots() { &settings.roots[..] } else { slice::from_ref(&context.dir) };

    for dir in dirs {
        // Ignore errors here, because `verify` itself reports a directory that cannot be read.
        if matches!(is_mirror(dir).await, Ok(true)) {
            let dir = dir.user_display().to_string();
            let verify = Suggestion::VerifyMirror { mirror: dir.clone(), fix };

            return Err(ErrorKind::Usage
                .error(format!("`{dir}` is a mirror, not a root module"))
                .hint(hint!("run ").command(verify)));
        }
    }

    Ok(())
}

/// Whether `dir` is a mirror of any program, and not also a root module.
async fn is_mirror(dir: &Path) -> Result<bool, Diagnostic> {
    if !dir.is_dir() || has_configuration(dir) {
        return Ok(false);
    }

    Ok(has_writers_lock(dir) || Mirror::in_directory(dir).has_packages().await?)
}

/// Whether `dir` does not exist yet. Also checks the normalized path, because `missing/..` names an
/// existing directory.
fn is_new(dir: &Path) -> bool {
    !dir.exists() && !fs::normalize_path(dir).exists()
}

/// Whether `dir` has no files, except the operating system's and the temporary ones of a failed
/// run.
fn is_empty(dir: &Path) -> bool {
    fs::walk_unsorted(dir, WalkLimits::default()).all(|entry| {
        entry.is_ok_and(|entry| {
            entry.file_type().is_dir()
                || fs::is_temp_file(entry.path())
                || is_os_metadata(entry.path())
        })
    })
}
