//! The location of the CLI configuration (facts/login 4.1, 6.1).

use std::io;
use std::path::{Path, PathBuf};

use provender_foundation::address::Tool;

use crate::environment;
use crate::environment::Environment;

/// The operating system whose conventions apply.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum OsFamily {
    /// Linux, macOS and similar systems.
    Unix,
    Windows,
}

#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(super) struct CliConfigPaths {
    /// The main file, or `None` if the home directory is unknown.
    pub(super) main_file: Option<PathBuf>,
    /// Whether the user chose the main file, in which case a missing file causes a warning.
    pub(super) is_explicit: bool,
    /// The directory whose `*.tfrc` and `*.tfrc.json` files are read as well.
    pub(super) directory: Option<PathBuf>,
}

/// The inputs of the search.
pub(super) struct CliConfigSearch<'s> {
    pub(super) tool: Tool,
    pub(super) os: OsFamily,
    pub(super) environment: &'s Environment,
    /// The home directory, used if the environment does not set one.
    pub(super) home: Option<&'s Path>,
    /// The directory in which the program was started, before `--chdir`.
    pub(super) cwd: &'s Path,
}

impl<'s> CliConfigSearch<'s> {
    /// A search on this system, in which relative names stay relative.
    pub(super) fn new(tool: Tool, environment: &'s Environment, home: Option<&'s Path>) -> Self {
        let os = if cfg!(windows) { OsFamily::Windows } else { OsFamily::Unix };
        Self { tool, os, environment, home, cwd: Path::new("") }
    }
    /// Finds the files. `exists` checks whether a path exists.
    pub(super) fn locate(&self, exists: impl Fn(&Path) -> bool) -> CliConfigPaths {
        let variables = [environment::TF_CLI_CONFIG_FILE, environment::TERRAFORM_CONFIG];
        if let Some((_, file)) = self.environment.first_non_empty(&variables) {
            // Only this file is read, not the configuration directory or the credentials file in
            // it.
            return CliConfigPaths {
                main_file: Some(self.cwd.join(file)),
                is_explicit: true,
                directory: None,
            };
        }

        let (main_file, directory) = self.default_paths(exists).unzip();
        CliConfigPaths { main_file, is_explicit: false, directory }
    }

    /// The main file and the directory, if no variable selects a file; `None` if the home directory
    /// is unknown.
    pub(super) fn default_paths(
        &self,
        exists: impl Fn(&Path) -> bool,
    ) -> Option<(PathBuf, PathBuf)> {
        let home = self.environment.non_empty(environment::HOME).map(Path::new).or(self.home);
        match (self.os, self.tool) {
            (OsFamily::Unix, Tool::Terraform) => {
                home.map(|home| (home.join(".terraformrc"), home.join(".terraform.d")))
            }
            (OsFamily::Unix, Tool::Tofu) => Some(self.unix_tofu(home?, exists)),
            (OsFamily::Windows, _) => self.windows(exists),
        }
    }

    /// A file in the home directory takes precedence over the XDG one, and an existing
    /// `~/.terraform.d` over the XDG directory.
    fn unix_tofu(&self, home: &Path, exists: impl Fn(&Path) -> bool) -> (PathBuf, PathBuf) {
        let xdg = self.environment.non_empty(environment::XDG_CONFIG_HOME);
        let xdg = xdg.map(|directory| Path::new(directory).join("opentofu"));

        let tofu_file = home.join(".tofurc");
        let terraform_file = home.join(".terraformrc");
        let main = match &xdg {
            _ if exists(&tofu_file) => tofu_file,
            _ if exists(&terraform_file) => terraform_file,
            Some(xdg) => xdg.join("tofurc"),
            None => tofu_file,
        };

        let home_config_dir = home.join(".terraform.d");
        let directory = match xdg {
            Some(xdg) if !exists(&home_config_dir) => xdg,
            _ => home_config_dir,
        };
        (main, directory)
    }

    /// The tools ask the system for the roaming data directory, which is also in `APPDATA`.
    fn windows(&self, exists: impl Fn(&Path) -> bool) -> Option<(PathBuf, PathBuf)> {
        let data = match self.environment.non_empty(environment::APPDATA) {
            Some(data) => PathBuf::from(data),
            None => self.home?.join("AppData").join("Roaming"),
        };

        let terraform_file = data.join("terraform.rc");
        let tofu_file = data.join("tofu.rc");
        let main = match self.tool {
            Tool::Terraform => terraform_file,
            Tool::Tofu if !exists(&tofu_file) && exists(&terraform_file) => terraform_file,
            Tool::Tofu => tofu_file,
        };

        Some((main, data.join("terraform.d")))
    }
}

/// The `*.tfrc` and `*.tfrc.json` files of a directory in byte order, including hidden ones. Empty
/// if the directory does not exist.
pub(super) fn list_tfrc_files(directory: &Path) -> io::Result<Vec<PathBuf>> {
    let entries = match std::fs::read_dir(directory) {
        Ok(entries) => entries,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
        Err(error) => return Err(error),
    };

    let names = entries.map(|entry| Ok(entry?.file_name()));
    let mut names = names.collect::<io::Result<Vec<_>>>()?;
    names.retain(|name| {
        let name = name.as_encoded_bytes();
        name.ends_with(b".tfrc") || name.ends_with(b".tfrc.json")
    });
    names.sort();
    Ok(names.into_iter().map(|name| directory.join(name)).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn locate(
        tool: Tool,
        os: OsFamily,
        variables: &[(&str, &str)],
        existing: &[&str],
    ) -> CliConfigPaths {
        let environment: Environment = variables
            .iter()
            .map(|(name, value)| ((*name).to_owned(), (*value).to_owned()))
            .collect();
        let search = CliConfigSearch {
            tool,
            os,
            environment: &environment,
            home: Some(Path::new("/passwd")),
            cwd: Path::new("/cwd"),
        };

        search.locate(|path| existing.iter().any(|existing| Path::new(existing) == path))
    }

    #[test]
    fn unix_locations_follow_the_tools() {
        use Tool::{Terraform, Tofu};

        let home = ("HOME", "/h");
        let xdg = ("XDG_CONFIG_HOME", "/x");
        for (tool, variables, existing, main, directory) in [
            (Terraform, vec![home], vec![], "/h/.terraformrc", "/h/.terraform.d"),
            (Terraform, vec![home, xdg], vec![], "/h/.terraformrc", "/h/.terraform.d"),
            (Terraform, vec![("HOME", "")], vec![], "/passwd/.terraformrc", "/passwd/.terraform.d"),
            (Tofu, vec![home], vec![], "/h/.tofurc", "/h/.terraform.d"),
            (Tofu, vec![home], vec!["/h/.terraformrc"], "/h/.terraformrc", "/h/.terraform.d"),
            (
                Tofu,
                vec![home],
                vec!["/h/.tofurc", "/h/.terraformrc"],
                "/h/.tofurc",
                "/h/.terraform.d",
            ),
            (Tofu, vec![home, xdg], vec![], "/x/opentofu/tofurc", "/x/opentofu"),
            (
                Tofu,
                vec![home, xdg],
                vec!["/h/.terraform.d"],
                "/x/opentofu/tofurc",
                "/h/.terraform.d",
            ),
            (Tofu, vec![home, xdg], vec!["/h/.tofurc"], "/h/.tofurc", "/x/opentofu"),
            (Tofu, vec![home, xdg], vec!["/h/.terraformrc"], "/h/.terraformrc", "/x/opentofu"),
        ] {
            let location = locate(tool, OsFamily::Unix, &variables, &existing);
            let case = format!("{tool:?} {variables:?} {existing:?}");
            assert_eq!(location.main_file.as_deref(), Some(Path::new(main)), "{case}");
            assert_eq!(location.directory.as_deref(), Some(Path::new(directory)), "{case}");
            assert!(!location.is_explicit, "{case}");
        }
    }

    #[test]
    fn explicit_file_replaces_all_default_paths() {
        for (variables, main) in [
            (vec![("TF_CLI_CONFIG_FILE", "/x"), ("TERRAFORM_CONFIG", "/y")], "/x"),
            (vec![("TF_CLI_CONFIG_FILE", ""), ("TERRAFORM_CONFIG", "/y")], "/y"),
            (vec![("TF_CLI_CONFIG_FILE", "rel/x")], "/cwd/rel/x"),
        ] {
            let location = locate(Tool::Terraform, OsFamily::Unix, &variables, &[]);
            assert_eq!(location.main_file.as_deref(), Some(Path::new(main)));
            assert_eq!((location.is_explicit, location.directory), (true, None));
        }
    }

    #[test]
    fn windows_locations_are_in_the_roaming_directory() {
        let roaming = Path::new("/roaming");
        for (tool, existing, main) in [
            (Tool::Terraform, vec![], "terraform.rc"),
            (Tool::Tofu, vec![], "tofu.rc"),
            (Tool::Tofu, vec!["/roaming/terraform.rc"], "terraform.rc"),
            (Tool::Tofu, vec!["/roaming/terraform.rc", "/roaming/tofu.rc"], "tofu.rc"),
        ] {
            let location = locate(tool, OsFamily::Windows, &[("APPDATA", "/roaming")], &existing);
            assert_eq!(location.main_file, Some(roaming.join(main)));
            assert_eq!(location.directory, Some(roaming.join("terraform.d")));
        }
    }
}
