//! Reads the configuration files and merges them into one configuration (facts/login 6.5).

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};

use provender_foundation::address::{Hostname, Tool};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, Position, UserDisplay};
use provender_foundation::fs;

use crate::cli_config::env_expansion::expand;
use crate::cli_config::file_settings::{FileSettings, decode_settings};
use crate::cli_config::installation::ProviderInstallation;
use crate::cli_config::paths::{CliConfigSearch, list_tfrc_files};
use crate::cli_config::setting::{
    CredentialsEntry, HelperSetting, HostServices, OciSettings, UnsupportedSetting,
};
use crate::cli_config::tool_dirs::credentials_file;
use crate::cli_config::warning::{CliConfigProblem, CliConfigWarning};
use crate::environment::{self, Environment};
use crate::hcl1::{self, Dialect};

/// The CLI configuration of one tool, merged from all files and variables.
///
/// [`Self::load`] reads it from `.terraformrc` and the related files. Loading never fails. A
/// mistake drops the block or the file that contains it, and adds a warning for
/// [`Self::report_problems`]. Warnings never contain tokens.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct CliConfig {
    /// `host` blocks. Each replaces service discovery for its host.
    pub hosts: BTreeMap<Hostname, HostServices>,
    /// `credentials` blocks, including those in `credentials.tfrc.json`.
    pub credentials: BTreeMap<Hostname, CredentialsEntry>,
    /// `credentials_helper` blocks by name. More than one causes a warning.
    pub helpers: BTreeMap<String, HelperSetting>,
    /// `provider_installation` blocks. Only the first one is used, and more than one causes a
    /// warning.
    pub provider_installations: Vec<ProviderInstallation>,
    /// The `oci_credentials` and `oci_default_credentials` blocks.
    pub oci: OciSettings,
    /// `TF_PLUGIN_CACHE_DIR` as it is, or `plugin_cache_dir` with its references expanded.
    pub plugin_cache_dir: Option<PathBuf>,
    /// Whether the plugin cache may be used when the lock file does not contain a hash for the
    /// package.
    pub plugin_cache_may_break_dependency_lock_file: bool,
    /// Settings in the files that this version does not support.
    pub unsupported: Vec<UnsupportedSetting>,
    /// The problems that were found while reading, for the caller to report.
    pub warnings: Vec<CliConfigWarning>,
    /// The files that were read, in that order.
    pub files: Vec<PathBuf>,
    /// The hosts in the credentials file, if `TF_CLI_CONFIG_FILE` keeps the tools from reading it.
    pub ignored_token_files: BTreeMap<Hostname, PathBuf>,
}

impl CliConfig {
    /// The file name under which clients save the settings that `serve` generates.
    pub const SERVER_SETTINGS_NAME: &str = "provender.tfrc";
    /// The text that starts these settings, and identifies them under any other file name.
    pub const SERVER_SETTINGS_HEADER: &str = "# Makes `terraform` and `tofu` use the mirror";

    /// Finds, reads and merges the configuration of `tool`.
    ///
    /// `home` is the user's home directory, used if the environment does not set one. Relative file
    /// names in the environment start from `cwd`, the directory before `--chdir`. Never fails:
    /// problems are collected in [`Self::warnings`].
    pub fn load(tool: Tool, environment: &Environment, home: Option<&Path>, cwd: &Path) -> Self {
        let search = CliConfigSearch { cwd, ..CliConfigSearch::new(tool, environment, home) };
        let location = search.locate(Path::exists);

        let mut loader = ConfigLoader { tool, environment, config: Self::default() };
        if let Some(main) = &location.main_file {
            loader.load_file(main, location.is_explicit);
        }
        for file in loader.directory_files(location.directory.as_deref()) {
            loader.load_file(&file, false);
        }
        let config = loader.finish();

        if !location.is_explicit {
            return config;
        }

        let unread = credentials_file(tool, environment, home);
        let unread = unread.filter(|file| !config.files.contains(file));
        let mut other = ConfigLoader { tool, environment, config: Self::default() };
        if let Some(file) = unread {
            other.load_file(&file, false);
        }

        let hosts = other.config.credentials.into_iter();
        let hosts = hosts.map(|(host, entry)| (host, entry.location.file));
        Self { ignored_token_files: hosts.collect(), ..config }
    }

    /// Prints the warnings.
    ///
    /// Fails if the tool may use a file that could not be read, since its mirrors and tokens would
    /// be off only here. `edited` is exempt: the caller reads that file by itself, to change it.
    pub fn report_problems(&self, edited: Option<&Path>) -> Result<(), Diagnostic> {
        for warning in self.warnings.iter().filter(|warning| Some(&*warning.file) != edited) {
            let hint = if warning.problem == CliConfigProblem::Stream {
                "write the settings to a file; a token can also go into a `TF_TOKEN_*` variable"
            } else if matches!(warning.problem, CliConfigProblem::NotUnderstood { .. }) {
                "correct the file; `terraform` and `tofu` may use its settings as it is"
            } else {
                continue;
            };

            let error = ErrorKind::Local.error(warning.to_string());
            return Err(error.context("cannot read the CLI configuration").hint(hint));
        }

        for warning in &self.warnings {
            tracing::warn!("{warning}");
        }
        Ok(())
    }

    /// The configuration without the files that `serve` generated for clients. Their `host` blocks
    /// would point a server at itself, and their tokens would replace its upstream tokens
    /// (promise 5).
    #[must_use]
    pub fn without_server_settings(self, tool: Tool, environment: &Environment) -> Self {
        if !self.files.iter().any(|file| is_server_settings(file)) {
            return self;
        }

        let mut loader = ConfigLoader { tool, environment, config: Self::default() };
        for file in self.files.iter().filter(|file| !is_server_settings(file)) {
            loader.load_file(file, false);
        }
        Self { ignored_token_files: self.ignored_token_files, ..loader.finish() }
    }

    /// The hint on how to renew the tokens in `file`, if `provender serve` has generated that file.
    pub fn renewal_hint(file: &Path) -> Option<String> {
        is_server_settings(file).then(|| {
            format!(
                "download `{}` again with a current token, as the server's page `/-/setup` shows, and also `provender.gitconfig` if you use it",
                file.user_display()
            )
        })
    }
}

fn is_server_settings(file: &Path) -> bool {
    let header = CliConfig::SERVER_SETTINGS_HEADER.as_bytes();

    file.ends_with(CliConfig::SERVER_SETTINGS_NAME)
        || fs::read_capped(file, hcl1::MAX_BYTES).is_ok_and(|content| content.starts_with(header))
}

struct ConfigLoader<'e> {
    tool: Tool,
    environment: &'e Environment,
    config: CliConfig,
}

impl<'e> ConfigLoader<'e> {
    fn warn(&mut self, file: &Path, position: Option<Position>, problem: CliConfigProblem) {
        self.config.warnings.push(CliConfigWarning { file: file.to_owned(), position, problem });
    }

    fn load_file(&mut self, path: &Path, is_explicit: bool) {
        if fs::is_stream(path) {
            return self.warn(path, None, CliConfigProblem::Stream);
        }

        let bytes = match fs::read_capped(path, hcl1::MAX_BYTES).map_err(|error| error.source) {
            Ok(bytes) => bytes,
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                if is_explicit {
                    self.warn(path, None, CliConfigProblem::Missing);
                }
                return;
            }
            Err(error) => {
                let problem = match (error.kind(), error.to_string()) {
                    // The tools have no size limit.
                    (io::ErrorKind::FileTooLarge | io::ErrorKind::InvalidInput, message) => {
                        CliConfigProblem::NotUnderstood { message }
                    }
                    (_, reason) => CliConfigProblem::Unreadable { reason },
                };
                return self.warn(path, None, problem);
            }
        };
        self.config.files.push(path.to_owned());

        let body = match hcl1::parse(&bytes) {
            Ok(body) => body,
            Err(error) => {
                let problem = if error.is_tolerated_by_tools {
                    CliConfigProblem::NotUnderstood { message: error.message }
                } else {
                    CliConfigProblem::Syntax { message: error.message }
                };
                return self.warn(path, Some(error.position), problem);
            }
        };

        // Detect JSON by its opening brace, as `hcl1::parse` does.
        let syntax = if bytes.trim_ascii_start().starts_with(b"{") {
            Dialect::Json
        } else {
            Dialect::Native
        };
        match decode_settings(path, self.tool, self.environment, syntax, &body) {
            Ok(settings) => self.merge(path, settings),
            Err(error) => {
                let problem = if error.is_refused_by_tools {
                    CliConfigProblem::Type { message: error.message }
                } else {
                    CliConfigProblem::NotUnderstood { message: error.message }
                };
                self.warn(path, Some(error.position), problem);
            }
        }
    }

    fn directory_files(&mut self, directory: Option<&Path>) -> Vec<PathBuf> {
        let Some(directory) = directory else {
            return Vec::new();
        };
        list_tfrc_files(directory).unwrap_or_else(|error| {
            let problem = CliConfigProblem::Unreadable { reason: error.to_string() };
            self.warn(directory, None, problem);
            Vec::new()
        })
    }

    /// Merges a later file. Its entries replace earlier ones as a whole, but the first
    /// `plugin_cache_dir` is kept.
    fn merge(&mut self, file: &Path, settings: FileSettings) {
        let config = &mut self.config;
        config.hosts.extend(settings.hosts);
        config.credentials.extend(settings.credentials);
        config.helpers.extend(settings.helpers);
        config.provider_installations.extend(settings.provider_installations);
        for block in settings.oci {
            config.warnings.extend(block.add_to(&mut config.oci));
        }
        config.unsupported.extend(settings.unsupported);
        config.warnings.extend(settings.warnings);
        config.plugin_cache_may_break_dependency_lock_file |=
            settings.plugin_cache_may_break_dependency_lock_file;

        let Some((raw_path, position)) = settings.plugin_cache_dir else {
            return;
        };
        let path = expand(&raw_path, self.environment);
        if path.is_empty() {
            return;
        }
        if self.plugin_cache_dir_from_env().is_none() {
            self.warn_if_cache_dir_missing(file, Some(position), &path);
        }
        self.config.plugin_cache_dir.get_or_insert(PathBuf::from(path));
    }

    fn plugin_cache_dir_from_env(&self) -> Option<&'e str> {
        self.environment.non_empty(environment::TF_PLUGIN_CACHE_DIR)
    }

    /// Like the tools, warns if the plugin cache directory does not exist. They create it
    /// nevertheless.
    fn warn_if_cache_dir_missing(&mut self, file: &Path, position: Option<Position>, path: &str) {
        if !Path::new(path).exists() {
            let path = path.to_owned();
            let problem = CliConfigProblem::CacheDirectoryMissing { path };
            self.warn(file, position, problem);
        }
    }

    fn finish(mut self) -> CliConfig {
        if let Some(directory) = self.plugin_cache_dir_from_env() {
            self.warn_if_cache_dir_missing(
                Path::new(environment::TF_PLUGIN_CACHE_DIR),
                None,
                directory,
            );
            self.config.plugin_cache_dir = Some(PathBuf::from(directory));
        }
        self.config.plugin_cache_may_break_dependency_lock_file |= self
            .environment
            .non_empty(environment::TF_PLUGIN_CACHE_MAY_BREAK_DEPENDENCY_LOCK_FILE)
            .is_some_and(|value| value != "0");

        let CliConfig { helpers, provider_installations, warnings, .. } = &mut self.config;
        if let Some(helper) = helpers.values().nth(1) {
            let problem = CliConfigProblem::SeveralHelpers;
            warnings.push(CliConfigWarning::at(helper.location.clone(), problem));
        }
        if let Some(block) = provider_installations.get(1) {
            let problem = CliConfigProblem::SeveralProviderInstallations;
            warnings.push(CliConfigWarning::at(block.location.clone(), problem));
        }

        self.config
    }
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;
    use crate::cli_config::setting::TofuSetting;

    /// Loads `text` as the main file, wherever this system keeps it.
    pub(crate) fn load(tool: Tool, text: &str) -> CliConfig {
        let home = tempfile::tempdir().unwrap();
        let name = if cfg!(windows) { "terraform.rc" } else { ".terraformrc" };
        std::fs::write(home.path().join(name), text).unwrap();

        let environment = Environment::default().with("APPDATA", home.path().to_str().unwrap());
        CliConfig::load(tool, &environment, Some(home.path()), home.path())
    }

    #[test]
    fn warnings_show_no_token() {
        for text in [
            "credentials \"example.com\" {\n  token = hunter2\n}",
            "credentials \"example.com\" {\n  token = \"hunter2",
            "credentials \"example.com\" {\n  token = \"hunter2\\q\"\n}",
            "credentials \"example.com\" {\n  token = { a = \"hunter2\" }\n}",
            "credentials = \"hunter2\"",
        ] {
            let config = load(Tool::Terraform, text);
            let message = config.warnings[0].to_string();
            assert!(!message.contains("hunter2"), "{message}");
            assert!(message.contains("rc:"), "{message}");
        }
    }

    #[test]
    fn last_spelling_of_a_host_wins() {
        let text = "host \"example.com\" {\n}\nhost \"EXAMPLE.com:443\" {\n}\n";
        let config = load(Tool::Tofu, text);
        let lines: Vec<usize> =
            config.hosts.values().map(|host| host.location.position.line).collect();
        assert_eq!(lines, [3]);
    }

    #[test]
    fn unsupported_settings_are_reported() {
        let text = "registry_protocols {\n}\noci_default_credentials {\n}\nfoo = 1\n";
        for (tool, expected) in
            [(Tool::Terraform, vec![]), (Tool::Tofu, vec![TofuSetting::RegistryProtocols])]
        {
            let config = load(tool, text);
            let settings = config.unsupported.iter().map(|unsupported| unsupported.setting);
            assert_eq!(settings.collect::<Vec<_>>(), expected);
            assert_eq!(config.warnings.len(), 1, "`foo` alone is unknown");
        }
    }
}
