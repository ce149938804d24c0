//! Where the tools store credentials and look for credentials helpers (facts/login 4.1, 4.8).

use std::path::{Path, PathBuf};

use provender_foundation::address::{Platform, Tool};

use crate::cli_config::paths::{CliConfigSearch, list_tfrc_files};
use crate::environment::{self, Environment};

/// The credentials file in the tool's configuration directory.
const CREDENTIALS_FILE: &str = "credentials.tfrc.json";

/// The configuration file that `tofu` reads and `terraform` does not, if it exists.
pub fn tofu_only_config_file(environment: &Environment, home: Option<&Path>) -> Option<PathBuf> {
    let config_file =
        |tool| CliConfigSearch::new(tool, environment, home).locate(Path::exists).main_file;

    let file = config_file(Tool::Tofu)?;
    (config_file(Tool::Terraform).as_ref() != Some(&file) && file.is_file()).then_some(file)
}

/// The tool's configuration directory. Variables that select another configuration file are
/// ignored, because `login` writes to this directory anyway.
fn config_dir(tool: Tool, environment: &Environment, home: Option<&Path>) -> Option<PathBuf> {
    let (_, directory) =
        CliConfigSearch::new(tool, environment, home).default_paths(Path::exists)?;
    Some(directory)
}

/// The path of the tool's credentials file, which may not exist. `None` if the home directory is
/// unknown.
pub fn credentials_file(
    tool: Tool,
    environment: &Environment,
    home: Option<&Path>,
) -> Option<PathBuf> {
    Some(config_dir(tool, environment, home)?.join(CREDENTIALS_FILE))
}

/// The configuration directory of `tofu` below `XDG_CONFIG_HOME`, if `tofu` reads it. If
/// `~/.terraform.d` exists, it reads that one instead.
fn tofu_xdg_config_dir(environment: &Environment, home: Option<&Path>) -> Option<PathBuf> {
    let tofu_dir = config_dir(Tool::Tofu, environment, home);
    tofu_dir.filter(|tofu_dir| {
        config_dir(Tool::Terraform, environment, home).as_ref() != Some(tofu_dir)
    })
}

/// That directory, if it has tokens or settings, which a new `~/.terraform.d` would hide. Many people
/// set `XDG_CONFIG_HOME` and never run `tofu`.
pub fn tofu_xdg_settings_dir(environment: &Environment, home: Option<&Path>) -> Option<PathBuf> {
    let dir = tofu_xdg_config_dir(environment, home)?;
    list_tfrc_files(&dir).is_ok_and(|files| !files.is_empty()).then_some(dir)
}

/// The directory for a new credentials helper.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HelperInstallDir {
    /// May not exist yet.
    pub dir: PathBuf,
    /// The directory that `tofu` stops reading when `dir` is created.
    pub shadowed_dir: Option<PathBuf>,
}

/// The first directory in which `tool` looks for helpers. If creating it would make `tofu` ignore
/// its XDG configuration, a later directory is preferred.
pub fn helper_install_dir(
    tool: Tool,
    environment: &Environment,
    home: Option<&Path>,
) -> Option<HelperInstallDir> {
    let dirs = helper_dirs(tool, environment, home);
    let shadowed_dir = match tool {
        Tool::Tofu => tofu_xdg_config_dir(environment, home),
        Tool::Terraform => tofu_xdg_settings_dir(environment, home),
    };

    let terraform_dir = config_dir(Tool::Terraform, environment, home)?;
    let non_shadowing = dirs.iter().find(|dir| !dir.starts_with(&terraform_dir));
    if shadowed_dir.is_some()
        && let Some(dir) = non_shadowing
    {
        let dir = dir.clone();
        return Some(HelperInstallDir { dir, shadowed_dir: None });
    }

    let dir = dirs.into_iter().next()?;
    Some(HelperInstallDir { dir, shadowed_dir })
}

/// The directories in which `tool` looks for credentials helpers, in its order.
///
/// `terraform` looks in its configuration directory. `tofu` looks in `~/.terraform.d` and then in
/// its data directory, but not in its configuration directory.
pub fn helper_dirs(tool: Tool, environment: &Environment, home: Option<&Path>) -> Vec<PathBuf> {
    let mut bases = Vec::from_iter(config_dir(Tool::Terraform, environment, home));
    let data = environment.non_empty(environment::XDG_DATA_HOME);
    if tool == Tool::Tofu && !cfg!(windows) {
        bases.extend(data.map(|data| Path::new(data).join("opentofu")));
    }

    let platform = Platform::current().to_string();
    let plugin_dirs = |base: PathBuf| {
        let plugins = base.join("plugins");
        [plugins.clone(), plugins.join(&platform)]
    };
    bases.into_iter().flat_map(plugin_dirs).collect()
}

#[cfg(unix)]
#[cfg(test)]
mod tests {
    use super::*;

    fn environment(pairs: &[(&str, &str)]) -> Environment {
        let pairs = pairs.iter();
        pairs.map(|&(name, value)| (name.to_owned(), value.to_owned())).collect()
    }

    #[test]
    fn explicit_config_file_does_not_move_the_credentials_file() {
        let environment = environment(&[("HOME", "/h"), ("TF_CLI_CONFIG_FILE", "/x")]);
        let file = credentials_file(Tool::Terraform, &environment, None);
        assert_eq!(file.unwrap(), Path::new("/h/.terraform.d/credentials.tfrc.json"));
    }

    #[test]
    fn helper_directories_match_each_tool() {
        let environment =
            environment(&[("HOME", "/h"), ("XDG_CONFIG_HOME", "/c"), ("XDG_DATA_HOME", "/d")]);
        let platform = Platform::current();
        let plugin_dirs = |base: &str| {
            let plugins = format!("{base}/plugins");
            [plugins.clone(), format!("{plugins}/{platform}")].map(PathBuf::from)
        };

        let terraform = helper_dirs(Tool::Terraform, &environment, None);
        assert_eq!(terraform, plugin_dirs("/h/.terraform.d"));

        let tofu = helper_dirs(Tool::Tofu, &environment, None);
        assert_eq!(tofu, [plugin_dirs("/h/.terraform.d"), plugin_dirs("/d/opentofu")].concat());
    }
}
