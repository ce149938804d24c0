//! Finds and reads the credentials files of Docker and Podman.

use std::io;
use std::path::{Path, PathBuf};

use provender_foundation::diagnostic::{UserDisplay, with_causes};
use provender_foundation::fs;
use provender_foundation::fs::DiskError;
use provender_settings::{Environment, environment, home_dir};

use crate::oci::credentials::credential::{CredentialEntry, EntrySource, OciCredential, OciLogin};
use crate::oci::credentials::docker_config::DockerConfig;
use crate::oci::credentials::docker_helper::DockerCredentialHelper;

/// The size limit for a credentials file of Docker or Podman, far above any real one.
const MAX_FILE_SIZE: u64 = 1 << 20;

/// The entries of the files at the default paths. Like `tofu`, ignores all of them if one is
/// broken.
pub(super) fn read_default_entries(environment: &Environment) -> Vec<CredentialEntry> {
    let files = default_files(environment);
    let is_missing = |error: &DiskError| error.source.kind() == io::ErrorKind::NotFound;
    let results = files.iter().map(|file| read_entries(file));
    let results = results.filter(|result| !result.as_ref().is_err_and(is_missing));
    let entries: Result<Vec<_>, _> = results.collect();

    let entries = entries.unwrap_or_else(|error| {
        let reason = with_causes(&error);
        tracing::warn!("like `tofu`, not using the logins of Docker and Podman: {reason}");
        Vec::new()
    });
    entries.concat()
}

/// The entries of the file that `REGISTRY_AUTH_FILE` or `DOCKER_CONFIG` names. A broken file is
/// only a warning, since `tofu` works without it.
pub(super) fn read_variable_entries(
    environment: &Environment,
    variable: &str,
) -> Vec<CredentialEntry> {
    let Some(mut file) = environment.non_empty(variable).map(PathBuf::from) else {
        return Vec::new();
    };
    if variable == environment::DOCKER_CONFIG {
        file.push("config.json");
    }

    let mut entries = read_entries(&file).unwrap_or_else(|error| {
        if error.source.kind() != io::ErrorKind::NotFound {
            tracing::warn!("not using the logins of `{variable}`: {}", with_causes(&error));
        }
        Vec::new()
    });

    // Docker prefers the helper of a registry to a stored password.
    entries.sort_by_key(|entry| matches!(entry.source, EntrySource::Static(_)));

    let by_url: Vec<_> = entries.iter().filter_map(entry_for_url).collect();
    entries.extend(by_url);
    entries
}

/// Docker also accepts a URL as the name of a registry, and CI systems write such names.
fn entry_for_url(entry: &CredentialEntry) -> Option<CredentialEntry> {
    let (_, rest) = entry.prefix.as_ref()?.split_once("://")?;
    let registry = rest.split('/').next()?;
    Some(CredentialEntry { prefix: Some(registry.to_owned()), source: entry.source.clone() })
}

/// The entries of files that the user has listed, which must be valid.
pub(super) fn read_configured_entries(
    files: &[PathBuf],
) -> Result<Vec<CredentialEntry>, DiskError> {
    let entries: Result<Vec<_>, _> = files.iter().map(|file| read_entries(file)).collect();
    Ok(entries?.concat())
}

fn default_files(environment: &Environment) -> Vec<PathBuf> {
    let directory = |name| environment.non_empty(name).map(PathBuf::from);
    let home = home_dir(environment);
    let in_home = |name| home.as_ref().map(|home| home.join(name));

    let first = if cfg!(any(windows, target_os = "macos")) {
        in_home(".config")
    } else if cfg!(target_os = "linux") {
        directory(environment::XDG_RUNTIME_DIR)
    } else {
        None
    };
    let second = directory(environment::XDG_CONFIG_HOME).or_else(|| in_home(".config"));

    let podman_dirs = [first, second].into_iter().flatten();
    let mut files: Vec<_> =
        podman_dirs.map(|dir| dir.join("containers").join("auth.json")).collect();
    files.dedup();
    files.extend([in_home(".docker/config.json"), in_home(".dockercfg")].into_iter().flatten());
    files
}

fn read_entries(file: &Path) -> Result<Vec<CredentialEntry>, DiskError> {
    let bytes = fs::read_capped(file, MAX_FILE_SIZE)?;
    let config = DockerConfig::parse(&bytes)
        .map_err(|error| DiskError::wrap("read", file)(io::Error::other(error)))?;

    let helper = |name| EntrySource::Helper(DockerCredentialHelper { name, file: file.to_owned() });
    let logins = config.logins.into_iter().map(|(prefix, (username, password))| CredentialEntry {
        prefix: Some(prefix),
        source: EntrySource::Static(OciLogin {
            credential: OciCredential::from_docker(username, password),
            source: format!("`{}`", file.user_display()),
        }),
    });

    let helpers = config.helpers.into_iter();
    // A helper serves a whole registry, so skip keys that have a path.
    let helpers = helpers.filter(|(domain, _)| !domain.contains('/'));
    let helpers = helpers
        .map(|(domain, name)| CredentialEntry { prefix: Some(domain), source: helper(name) });
    let default =
        config.default_helper.map(|name| CredentialEntry { prefix: None, source: helper(name) });

    Ok(logins.chain(helpers).chain(default).collect())
}

#[cfg(target_os = "linux")]
#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn podman_files_come_before_docker_files() {
        let docker = ["/h/.docker/config.json", "/h/.dockercfg"];
        let home = ("HOME", "/h");

        for (variables, podman) in [
            (vec![home], vec!["/h/.config"]),
            (
                vec![home, ("XDG_RUNTIME_DIR", "/r"), ("XDG_CONFIG_HOME", "")],
                vec!["/r", "/h/.config"],
            ),
            (vec![home, ("XDG_RUNTIME_DIR", "/r"), ("XDG_CONFIG_HOME", "/c")], vec!["/r", "/c"]),
            (vec![home, ("XDG_RUNTIME_DIR", "/c"), ("XDG_CONFIG_HOME", "/c")], vec!["/c"]),
            (vec![home, ("DOCKER_CONFIG", "/d")], vec!["/h/.config"]),
        ] {
            let pairs = variables.iter().map(|(name, value)| ((*name).into(), (*value).into()));
            let podman = podman.iter().map(|dir| Path::new(dir).join("containers/auth.json"));
            let expected: Vec<_> = podman.chain(docker.map(PathBuf::from)).collect();
            assert_eq!(default_files(&pairs.collect()), expected, "{variables:?}");
        }
    }
}
