//! The environment variables of the process. Only this file reads them.
//!
//! All other code gets an [`Environment`] value, so that tests can choose it and results do not
//! depend on when variables are read. Variables are read as the tools read them. The comment on
//! each constant says how an empty value is treated.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::PathBuf;

/// The CLI configuration file to read instead of the default ones. Ignored if empty.
pub const TF_CLI_CONFIG_FILE: &str = "TF_CLI_CONFIG_FILE";

/// The old name of [`TF_CLI_CONFIG_FILE`], used only if that is unset or empty.
pub const TERRAFORM_CONFIG: &str = "TERRAFORM_CONFIG";

/// The user's home directory. Ignored if empty.
pub(crate) const HOME: &str = "HOME";

/// The current directory according to the shell, with symlinks unresolved. Ignored if it is another
/// directory.
pub const PWD: &str = "PWD";

/// The base of configuration directories, used by `tofu`. Ignored if empty.
pub const XDG_CONFIG_HOME: &str = "XDG_CONFIG_HOME";

/// The user's roaming data directory on Windows. Ignored if empty.
pub const APPDATA: &str = "APPDATA";

/// The file with user names and passwords for downloads, instead of `~/.netrc`. Ignored if empty.
pub const NETRC: &str = "NETRC";

/// The directory with Docker's `config.json`. Ignored if empty.
pub const DOCKER_CONFIG: &str = "DOCKER_CONFIG";

/// The file with Podman's logins. Ignored if empty.
pub const REGISTRY_AUTH_FILE: &str = "REGISTRY_AUTH_FILE";

/// The tools' plugin cache directory, used as it is. Ignored if empty.
pub(crate) const TF_PLUGIN_CACHE_DIR: &str = "TF_PLUGIN_CACHE_DIR";

/// Whether the plugin cache may be used when the lock file does not contain a hash for the package.
/// Any value except an empty one and `0` means yes.
pub(crate) const TF_PLUGIN_CACHE_MAY_BREAK_DEPENDENCY_LOCK_FILE: &str =
    "TF_PLUGIN_CACHE_MAY_BREAK_DEPENDENCY_LOCK_FILE";

/// The prefix of variables that hold a token, e.g. `TF_TOKEN_example_com`. An empty value counts as
/// set.
pub const TF_TOKEN_PREFIX: &str = "TF_TOKEN_";

/// The user's directory for files of this session on Linux, which may contain logins. Ignored if
/// empty.
pub const XDG_RUNTIME_DIR: &str = "XDG_RUNTIME_DIR";

/// The base of data directories on Unix, which may contain local mirrors. Ignored if empty.
pub(crate) const XDG_DATA_HOME: &str = "XDG_DATA_HOME";

/// The system's data directories on Unix, separated by colons, which may contain local mirrors.
/// Ignored if empty.
pub const XDG_DATA_DIRS: &str = "XDG_DATA_DIRS";

/// The proxy settings that `git` reads.
pub const PROXIES: [&str; 6] =
    ["HTTPS_PROXY", "https_proxy", "HTTP_PROXY", "http_proxy", "ALL_PROXY", "all_proxy"];

/// Hosts that are contacted without a proxy. The lower-case variable is used if this one is unset.
pub const NO_PROXY: &str = "NO_PROXY";

/// The proxy for https requests. The lower-case variable is used if this one is unset or empty.
pub const HTTPS_PROXY: &str = "HTTPS_PROXY";

/// Like [`HTTPS_PROXY`], for http requests.
pub const HTTP_PROXY: &str = "HTTP_PROXY";

/// The bundle of CA certificates, instead of the system's. Ignored if empty.
pub const SSL_CERT_FILE: &str = "SSL_CERT_FILE";

/// The directories with CA certificates, instead of the system's. Ignored if empty.
pub const SSL_CERT_DIR: &str = "SSL_CERT_DIR";

/// The directory for temporary files on Unix. Ignored if empty or relative.
pub const TMPDIR: &str = "TMPDIR";

/// The directory for temporary files on Windows. Ignored if empty or relative.
pub const TEMP: &str = "TEMP";

/// Number of retries of registry requests. Only positive integers are accepted.
pub(crate) const TF_REGISTRY_DISCOVERY_RETRY: &str = "TF_REGISTRY_DISCOVERY_RETRY";

/// Timeout of registry requests in seconds. Only positive integers are accepted.
pub(crate) const TF_REGISTRY_CLIENT_TIMEOUT: &str = "TF_REGISTRY_CLIENT_TIMEOUT";

/// Number of retries of package downloads. Only positive integers are accepted.
pub(crate) const TF_PROVIDER_DOWNLOAD_RETRY: &str = "TF_PROVIDER_DOWNLOAD_RETRY";

/// The wait before the first retry of a request, e.g. `1s`.
pub(crate) const PROVENDER_RETRY_DELAY: &str = "PROVENDER_RETRY_DELAY";

/// The time without any data after which a transfer is stopped, e.g. `30s`.
pub(crate) const PROVENDER_STALL_TIMEOUT: &str = "PROVENDER_STALL_TIMEOUT";

/// The root module's data directory, instead of `.terraform`. Ignored if empty.
pub const TF_DATA_DIR: &str = "TF_DATA_DIR";

/// The workspace whose local state is read, instead of the selected one. Ignored if empty.
pub const TF_WORKSPACE: &str = "TF_WORKSPACE";

/// The host of a `cloud` block that names none. Ignored if empty.
pub const TF_CLOUD_HOSTNAME: &str = "TF_CLOUD_HOSTNAME";

/// A JSON object whose keys are the providers that already run, as under a debugger.
pub const TF_REATTACH_PROVIDERS: &str = "TF_REATTACH_PROVIDERS";

/// The program that Terragrunt runs. Ignored if empty.
pub const TG_TF_PATH: &str = "TG_TF_PATH";

/// The former name of [`TG_TF_PATH`]. Ignored if empty.
pub const TERRAGRUNT_TFPATH: &str = "TERRAGRUNT_TFPATH";

/// The directory with Terragrunt's working copies. Ignored if empty.
pub const TG_DOWNLOAD_DIR: &str = "TG_DOWNLOAD_DIR";

/// The former name of [`TG_DOWNLOAD_DIR`]. Ignored if empty.
pub const TERRAGRUNT_DOWNLOAD: &str = "TERRAGRUNT_DOWNLOAD";

/// Turns on Terragrunt's provider cache. `exec` removes it.
pub const TG_PROVIDER_CACHE: &str = "TG_PROVIDER_CACHE";

/// The former name of [`TG_PROVIDER_CACHE`].
pub const TERRAGRUNT_PROVIDER_CACHE: &str = "TERRAGRUNT_PROVIDER_CACHE";

/// The program that Atmos runs. Ignored if empty.
pub const ATMOS_COMPONENTS_TERRAFORM_COMMAND: &str = "ATMOS_COMPONENTS_TERRAFORM_COMMAND";

/// The command that Terragrunt runs for the credentials of each unit. Ignored if empty.
pub const TG_AUTH_PROVIDER_CMD: &str = "TG_AUTH_PROVIDER_CMD";

/// The former name of [`TG_AUTH_PROVIDER_CMD`]. Ignored if empty.
pub const TERRAGRUNT_AUTH_PROVIDER_CMD: &str = "TERRAGRUNT_AUTH_PROVIDER_CMD";

/// Keeps Terragrunt from running that command while it looks for units.
pub const TG_NO_DISCOVERY_AUTH_PROVIDER_CMD: &str = "TG_NO_DISCOVERY_AUTH_PROVIDER_CMD";

/// Set by Terragrunt for a second call of that command in one unit, whose answer it keeps.
pub const TG_CTX_AUTH_PROVIDER_CACHE_KEY: &str = "TG_CTX_AUTH_PROVIDER_CACHE_KEY";

/// Set by Terragrunt for the commands of a hook.
pub const TG_CTX_HOOK_NAME: &str = "TG_CTX_HOOK_NAME";

/// The registry of Terragrunt's `tfr:///` sources. It has no former name. Ignored if empty.
pub const TG_TF_DEFAULT_REGISTRY_HOST: &str = "TG_TF_DEFAULT_REGISTRY_HOST";

/// Accepts pointers in place of the git-lfs files of a mirrored module.
pub const GIT_LFS_SKIP_SMUDGE: &str = "GIT_LFS_SKIP_SMUDGE";

/// The ssh command that git uses. The key of a module source is added to it.
pub const GIT_SSH_COMMAND: &str = "GIT_SSH_COMMAND";
/// The programs with which git asks for a login.
pub const ASKPASS: [&str; 2] = ["GIT_ASKPASS", "SSH_ASKPASS"];

/// The prefix of variables that set a root module's input variables, e.g. `TF_VAR_region`.
pub const TF_VAR_PREFIX: &str = "TF_VAR_";

/// Arguments that the tools add to every command.
pub const TF_CLI_ARGS: &str = "TF_CLI_ARGS";

/// Like [`TF_CLI_ARGS`], but only for `init`.
pub const TF_CLI_ARGS_INIT: &str = "TF_CLI_ARGS_init";

/// If `true`, OpenTofu also requires signatures from its own registry.
pub const OPENTOFU_ENFORCE_GPG_VALIDATION: &str = "OPENTOFU_ENFORCE_GPG_VALIDATION";

/// If `true`, OpenTofu refuses signatures made by expired keys.
pub const OPENTOFU_ENFORCE_GPG_EXPIRATION: &str = "OPENTOFU_ENFORCE_GPG_EXPIRATION";

/// If `0`, OpenTofu does not translate provider addresses of Terraform's registry in a state.
pub const OPENTOFU_STATEFILE_PROVIDER_ADDRESS_TRANSLATION: &str =
    "OPENTOFU_STATEFILE_PROVIDER_ADDRESS_TRANSLATION";

/// The tool to work for, like `--tool`. Ignored if empty.
pub const PROVENDER_TOOL: &str = "PROVENDER_TOOL";

/// The project file, like `--config`. Ignored if empty.
pub const PROVENDER_CONFIG: &str = "PROVENDER_CONFIG";

/// The mirror to read from and write to, like `mirror` in the project file. Ignored if empty.
pub const PROVENDER_MIRROR: &str = "PROVENDER_MIRROR";

/// If `1` or `true`, the mirror of [`PROVENDER_MIRROR`] or the project file is ignored.
pub const PROVENDER_NO_MIRROR: &str = "PROVENDER_NO_MIRROR";

/// The prefix of variables that set options of `serve`, e.g. `PROVENDER_SERVE_LISTEN`.
pub const PROVENDER_SERVE_PREFIX: &str = "PROVENDER_SERVE_";

/// The content of `--signing-secret-file`. No option takes it, since all users can read arguments.
pub const PROVENDER_SERVE_SIGNING_SECRET: &str = "PROVENDER_SERVE_SIGNING_SECRET";

/// The content of `--oidc-client-secret-file`.
pub const PROVENDER_SERVE_OIDC_CLIENT_SECRET: &str = "PROVENDER_SERVE_OIDC_CLIENT_SECRET";

/// The options of `provender exec`, for its shims. Ignored if empty.
pub const PROVENDER_EXEC: &str = "PROVENDER_EXEC";

/// The server that `provender exec` runs for Terragrunt, for its shims. Ignored if empty.
pub const PROVENDER_EXEC_MIRROR: &str = "PROVENDER_EXEC_MIRROR";

/// Names of variables, separated by commas, in addition to those of `--allow-env`.
pub const PROVENDER_ALLOW_ENV: &str = "PROVENDER_ALLOW_ENV";

/// The minimum age of releases, like `--min-age`. Ignored if empty.
pub const PROVENDER_MIN_AGE: &str = "PROVENDER_MIN_AGE";

/// The directory of the package cache, like `--cache-dir`. Ignored if empty.
pub const PROVENDER_CACHE_DIR: &str = "PROVENDER_CACHE_DIR";

/// How providers are installed from the cache, like `--link-mode`. Ignored if empty.
pub const PROVENDER_LINK_MODE: &str = "PROVENDER_LINK_MODE";

/// Whether to accept archives whose names do not match their packages, like `--trust-filenames`.
/// Any value except an empty one and `0` means yes.
pub const PROVENDER_TRUST_FILENAMES: &str = "PROVENDER_TRUST_FILENAMES";

/// The credentials of Amazon and of compatible stores. Ignored if empty.
pub const AWS_ACCESS_KEY_ID: &str = "AWS_ACCESS_KEY_ID";

/// The secret that belongs to [`AWS_ACCESS_KEY_ID`].
pub const AWS_SECRET_ACCESS_KEY: &str = "AWS_SECRET_ACCESS_KEY";

/// The session token of temporary AWS credentials.
pub const AWS_SESSION_TOKEN: &str = "AWS_SESSION_TOKEN";

/// A file with a token, for which machines in a cluster get credentials. Ignored if empty.
pub const AWS_WEB_IDENTITY_TOKEN_FILE: &str = "AWS_WEB_IDENTITY_TOKEN_FILE";

/// The role whose key is requested with [`AWS_WEB_IDENTITY_TOKEN_FILE`].
pub const AWS_ROLE_ARN: &str = "AWS_ROLE_ARN";

/// The URL at which a container gets the credentials of its role.
pub const AWS_CONTAINER_CREDENTIALS_FULL_URI: &str = "AWS_CONTAINER_CREDENTIALS_FULL_URI";

/// The path at the endpoint of ECS that replaces [`AWS_CONTAINER_CREDENTIALS_FULL_URI`].
pub const AWS_CONTAINER_CREDENTIALS_RELATIVE_URI: &str = "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI";

/// The token for requests to [`AWS_CONTAINER_CREDENTIALS_FULL_URI`].
pub const AWS_CONTAINER_AUTHORIZATION_TOKEN: &str = "AWS_CONTAINER_AUTHORIZATION_TOKEN";

/// A file with a token that replaces [`AWS_CONTAINER_AUTHORIZATION_TOKEN`].
pub const AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE: &str = "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE";

/// The region of buckets. Ignored if empty.
pub const AWS_REGION: &str = "AWS_REGION";

/// Another name of [`AWS_REGION`].
pub const AWS_DEFAULT_REGION: &str = "AWS_DEFAULT_REGION";

/// The server of buckets, if it is not Amazon's. Ignored if empty.
pub const AWS_ENDPOINT_URL: &str = "AWS_ENDPOINT_URL";

/// The profile whose settings are read from files, instead of `default`. Ignored if empty.
pub const AWS_PROFILE: &str = "AWS_PROFILE";

/// The old name of [`AWS_PROFILE`], used only if that is unset or empty.
pub const AWS_DEFAULT_PROFILE: &str = "AWS_DEFAULT_PROFILE";

/// A PEM file with further CA certificates, for S3 and the logins of AWS. Ignored if empty.
pub const AWS_CA_BUNDLE: &str = "AWS_CA_BUNDLE";

/// If `true`, the role of the EC2 instance is not used.
pub const AWS_EC2_METADATA_DISABLED: &str = "AWS_EC2_METADATA_DISABLED";

/// The endpoint of the managed identity in Azure's App Service and Container Apps. Ignored if empty.
pub const IDENTITY_ENDPOINT: &str = "IDENTITY_ENDPOINT";

/// The file with the credentials of profiles, instead of `~/.aws/credentials`. Ignored if empty.
pub const AWS_SHARED_CREDENTIALS_FILE: &str = "AWS_SHARED_CREDENTIALS_FILE";

/// The file with other settings of profiles, instead of `~/.aws/config`. Ignored if empty.
pub const AWS_CONFIG_FILE: &str = "AWS_CONFIG_FILE";

/// The base of cache directories on Linux and similar systems. Ignored if empty.
pub(crate) const XDG_CACHE_HOME: &str = "XDG_CACHE_HOME";

/// The user's local data directory on Windows. Ignored if empty.
pub(crate) const LOCALAPPDATA: &str = "LOCALAPPDATA";

/// A token for Google Cloud Storage. Ignored if empty.
pub const GOOGLE_OAUTH_ACCESS_TOKEN: &str = "GOOGLE_OAUTH_ACCESS_TOKEN";

/// The file with credentials for Google Cloud, instead of that of `gcloud`. Ignored if empty.
pub const GOOGLE_APPLICATION_CREDENTIALS: &str = "GOOGLE_APPLICATION_CREDENTIALS";

/// The variables that name a custom S3 endpoint, in order of precedence. Ignored if empty.
pub const AWS_ENDPOINTS: [&str; 3] = ["AWS_ENDPOINT_URL_S3", AWS_ENDPOINT_URL, "AWS_ENDPOINT"];

/// If `true`, modules in S3 come from Amazon's FIPS endpoints.
pub const AWS_USE_FIPS_ENDPOINT: &str = "AWS_USE_FIPS_ENDPOINT";

/// Whether buckets may be used over plain http.
pub const AWS_ALLOW_HTTP: &str = "AWS_ALLOW_HTTP";

/// A custom endpoint for Google Cloud Storage.
pub const GOOGLE_BASE_URL: &str = "GOOGLE_BASE_URL";

/// The web browser to start, with its arguments, instead of the system's default. Ignored if empty.
pub const BROWSER: &str = "BROWSER";

/// The X display. On Linux and similar systems, no browser is started without X or Wayland.
pub const DISPLAY: &str = "DISPLAY";

/// The Wayland display; see [`DISPLAY`].
pub const WAYLAND_DISPLAY: &str = "WAYLAND_DISPLAY";

/// Set in SSH sessions, where the user's browser is on another machine.
pub const SSH_CONNECTION: &str = "SSH_CONNECTION";

/// The directories that are searched for programs.
pub const PATH: &str = "PATH";

/// The suffixes of programs on Windows.
pub const PATHEXT: &str = "PATHEXT";

/// The terminal type. `dumb` turns off colours and progress bars.
pub const TERM: &str = "TERM";

/// Set by CI systems. Turns off progress bars unless empty.
pub const CI: &str = "CI";

/// Turns off colours unless empty.
pub const NO_COLOR: &str = "NO_COLOR";

/// Turns on colours unless empty or `0`.
pub const CLICOLOR_FORCE: &str = "CLICOLOR_FORCE";

/// Whether a variable decides what the tools load, or where requests go. Ignoring one would make a
/// check look elsewhere, or bypass a proxy.
fn is_significant(name: &str) -> bool {
    let prefixes = ["TF_", "TERRAFORM_", "OPENTOFU_", "PROVENDER_", "XDG_", "AWS_", HOME];
    let name = NameCase::default().key(name);
    prefixes.iter().chain(&PROXIES).any(|start| name.starts_with(start))
}

/// Whether `Path` and `PATH` are two variables. The default is this system's rule.
#[derive(Debug, Clone, Copy)]
enum NameCase {
    Sensitive,
    Insensitive,
}

impl Default for NameCase {
    fn default() -> Self {
        if cfg!(windows) { Self::Insensitive } else { Self::Sensitive }
    }
}

impl NameCase {
    /// The same text for all spellings of one variable's name.
    fn key(self, name: &str) -> Cow<'_, str> {
        match self {
            Self::Sensitive => name.into(),
            Self::Insensitive => name.to_uppercase().into(),
        }
    }
}

/// A snapshot of the environment variables, without values that are not Unicode. On Windows, names
/// ignore case.
#[derive(Debug, Clone, Default)]
pub struct Environment {
    case: NameCase,
    /// The values, by [`NameCase::key`].
    variables: BTreeMap<String, String>,
    /// The names as they are spelled, which matters for `TF_VAR_*` on all systems.
    order: Vec<String>,
    non_unicode_variable: Option<String>,
}

impl Environment {
    /// Takes a snapshot of this process's environment.
    #[expect(clippy::disallowed_methods, reason = "the environment is read here, once")]
    pub fn from_process() -> Self {
        let mut non_unicode_variable = None;
        let text = |(name, value): (OsString, OsString)| {
            let name = name.into_string().ok()?;
            let value = value.into_string().ok();
            if value.is_none() && is_significant(&name) {
                non_unicode_variable = Some(name.clone());
            }
            Some((name, value?))
        };

        let environment: Self = std::env::vars_os().filter_map(text).collect();
        Self { non_unicode_variable, ..environment }
    }

    /// The same variables, with `name` set to `value`.
    #[must_use]
    pub fn with(mut self, name: &str, value: &str) -> Self {
        if self.variables.insert(self.case.key(name).into_owned(), value.to_owned()).is_none() {
            self.order.push(name.to_owned());
        }
        self
    }

    /// A variable that must not be ignored, but whose value is not Unicode.
    pub fn non_unicode_variable(&self) -> Option<&str> {
        self.non_unicode_variable.as_deref()
    }

    /// The value of `name`, even if it is empty.
    pub fn get(&self, name: &str) -> Option<&str> {
        self.variables.get(&*self.case.key(name)).map(String::as_str)
    }

    /// The value of `name`, unless it is empty.
    pub fn non_empty(&self, name: &str) -> Option<&str> {
        self.get(name).filter(|value| !value.is_empty())
    }

    /// The name and the value of the first of these variables that is set and not empty.
    pub fn first_non_empty<'n>(&self, names: &[&'n str]) -> Option<(&'n str, &str)> {
        names.iter().find_map(|name| Some((*name, self.non_empty(name)?)))
    }

    /// The program `name` in the first directory of [`PATH`] that has it. On Windows, it may have
    /// any suffix in [`PATHEXT`].
    pub fn find_program(&self, name: &str) -> Option<PathBuf> {
        let suffixes = if cfg!(windows) {
            self.non_empty(PATHEXT).unwrap_or(".com;.exe;.bat;.cmd")
        } else {
            ""
        };

        std::env::split_paths(self.get(PATH)?).find_map(|dir| {
            let mut files = suffixes
                .split(';')
                .map(|suffix| dir.join(format!("{name}{}", suffix.to_ascii_lowercase())));
            files.find(|file| file.is_file())
        })
    }

    /// All variables in the order of the process's environment. If a name is repeated, its last
    /// value is used.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        self.order
            .iter()
            .map(|name| (name.as_str(), self.variables[&*self.case.key(name)].as_str()))
    }
}

impl FromIterator<(String, String)> for Environment {
    fn from_iter<I: IntoIterator<Item = (String, String)>>(pairs: I) -> Self {
        pairs
            .into_iter()
            .fold(Self::default(), |environment, (name, value)| environment.with(&name, &value))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn environment(case: NameCase) -> Environment {
        Environment { case, ..Environment::default() }.with("Path", "a").with("TF_VAR_name", "b")
    }

    #[test]
    fn windows_names_ignore_case_and_keep_their_spelling() {
        let environment = environment(NameCase::Insensitive);
        assert_eq!(environment.get(PATH), Some("a"));

        let changed = environment.with("path", "c");
        assert_eq!(changed.iter().collect::<Vec<_>>(), [("Path", "c"), ("TF_VAR_name", "b")]);
    }

    #[test]
    fn unix_names_differ_by_case() {
        assert_eq!(environment(NameCase::Sensitive).get(PATH), None);
    }
}
