//! Opens mirrors, each once per run.

use std::ops::Deref;
use std::sync::Arc;

use tokio::sync::Mutex;

use provender_foundation::address::Tool;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, hint};
use provender_packages::context::{
    Console, MirrorAccess, MirrorLocation, RemoteAccess, RunContext, RunOptions, not_a_directory,
};
use provender_protocols::bucket::BucketSettings;
use provender_protocols::credentials::Credentials;
use provender_protocols::http::Client;
use provender_settings::Environment;

use crate::backend::{BucketStore, FileBackend, HttpBackend, MirrorWrite, OciBackend};
use crate::{Mirror, ReadOnlyMirror};

/// A [`RunContext`] with the mirrors that its package sources have opened. A command that opens one
/// of them shares its connection and login.
pub struct MirrorContext<'e> {
    run: RunContext<'e>,
    mirrors: OpenMirrors,
}

impl<'e> MirrorContext<'e> {
    /// Resolves the options and reads the project file. Opens no mirror yet.
    ///
    /// Fails if the options or settings are invalid; see [`RunContext::new`].
    pub fn new(
        options: &RunOptions<'_>,
        environment: &'e Environment,
        console: Arc<dyn Console>,
    ) -> Result<Self, Diagnostic> {
        let mirrors = OpenMirrors::default();
        let run = RunContext::new(options, environment, console, Arc::new(mirrors.clone()))?;

        Ok(Self { run, mirrors })
    }

    pub(crate) fn mirrors(&self) -> &OpenMirrors {
        &self.mirrors
    }
}

impl<'e> Deref for MirrorContext<'e> {
    type Target = RunContext<'e>;

    fn deref(&self) -> &Self::Target {
        &self.run
    }
}

/// Opens a directory, bucket or OCI mirror, which may be new. Call it before building clients,
/// since it decides on [`RunContext::temp_dir`].
///
/// Fails if `location` is a web server, the network settings are invalid, or the storage cannot be
/// accessed.
pub async fn open_mirror(
    context: &MirrorContext<'_>,
    location: &MirrorLocation,
) -> Result<Mirror, Diagnostic> {
    open_with_access(context, location, MirrorAccess::Write).await
}

async fn open_with_access(
    context: &MirrorContext<'_>,
    location: &MirrorLocation,
    access: MirrorAccess,
) -> Result<Mirror, Diagnostic> {
    let MirrorLocation::Dir(dir) = location else {
        let http = context.http_client()?;
        return context.mirrors.open(location, access, &context.shared.remote, &http).await;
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
    context: &MirrorContext<'_>,
    location: &MirrorLocation,
) -> Result<Mirror, Diagnostic> {
    if let MirrorLocation::Dir(dir) = location
        && !dir.is_dir()
    {
        let hint = hint!("check the path; `provender mirror` creates it with the first package");
        return Err(not_a_directory(dir).hint(hint));
    }

    open_with_access(context, location, MirrorAccess::Read).await
}

/// Identifies an open mirror. The tool is a part of the key, because each tool has its own logins.
type MirrorKey = (Tool, MirrorLocation);

/// The mirrors that a run has opened. Clones share them.
#[derive(Clone, Default)]
pub(crate) struct OpenMirrors {
    mirrors: Arc<Mutex<Vec<(MirrorKey, MirrorAccess, Mirror)>>>,
    servers: Arc<Mutex<Vec<(MirrorKey, ReadOnlyMirror)>>>,
}

impl OpenMirrors {
    /// Opens any mirror for reading. Only a web server gets a token from `credentials`.
    pub(crate) async fn open_read_only(
        &self,
        location: &MirrorLocation,
        remote: &RemoteAccess,
        http: &Client,
        credentials: &Arc<Credentials>,
    ) -> Result<ReadOnlyMirror, Diagnostic> {
        let MirrorLocation::Http(url) = location else {
            return Ok(self
                .open(location, MirrorAccess::Read, remote, http)
                .await?
                .into_read_only());
        };

        let key = (remote.tool, location.clone());
        let mut servers = self.servers.lock().await;
        if let Some((_, mirror)) = servers.iter().find(|(known, _)| *known == key) {
            return Ok(mirror.clone());
        }

        let credentials = Arc::clone(credentials);
        let server = HttpBackend::new(
            url.clone(),
            http.clone(),
            credentials,
            remote.retry(),
            remote.temp_dir(),
        )?;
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
            let store = BucketStore::new(bucket, &settings, http, remote.temp_dir())?;
            Arc::new(FileBackend { store })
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
