//! Tells which tool a program is: by its name, or by what it says in the output of `version`.

use std::fmt;
use std::path::Path;
use std::process::{Command, Output, Stdio};

use provender_foundation::address::{Platform, Tool};

/// `terraform` or `tofu`, or one of them with a version, such as `terraform1.9.8` or `tofu-1.10`.
/// Atlantis and package managers name programs like this. `Display` prints it without `.exe`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct ToolProgram {
    pub(super) tool: Tool,
    /// The text after the tool's name, such as `-1.10`; empty if the name has no version.
    suffix: String,
}

impl ToolProgram {
    /// The program that the file name of `path` stands for; `None` for any other, such as
    /// `terraform-docs`.
    pub fn parse(path: &Path) -> Option<Self> {
        let name = path.file_name()?.to_str()?.to_ascii_lowercase();
        let name = name.strip_suffix(".exe").unwrap_or(&name);

        Tool::ALL.into_iter().find_map(|tool| {
            let suffix = name.strip_prefix(tool.name())?;
            (suffix.is_empty() || is_version(suffix)).then(|| Self { tool, suffix: suffix.into() })
        })
    }
}

/// Whether the file name of `path` is that of Terragrunt.
pub fn is_terragrunt(path: &Path) -> bool {
    path.file_stem().is_some_and(|name| name.eq_ignore_ascii_case("terragrunt"))
}

/// Whether the file name of `path` is that of git.
pub fn is_git(path: &Path) -> bool {
    path.file_stem().is_some_and(|name| name.eq_ignore_ascii_case("git"))
}

/// The name of the file of `program` on this system.
pub(super) fn file_name(program: impl fmt::Display) -> String {
    format!("{program}{}", std::env::consts::EXE_SUFFIX)
}

/// Whether `suffix` is numbers with dots, after an optional separator and before a prerelease.
fn is_version(suffix: &str) -> bool {
    let version = suffix.strip_prefix(['-', '_']).unwrap_or(suffix);
    let version = version.strip_prefix('v').unwrap_or(version);
    let numbers = version.split(['-', '+']).next().unwrap_or(version);

    numbers.split('.').all(|number| number.parse::<u32>().is_ok())
}

impl From<Tool> for ToolProgram {
    fn from(tool: Tool) -> Self {
        Self { tool, suffix: String::new() }
    }
}

impl fmt::Display for ToolProgram {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.tool, self.suffix)
    }
}

/// The first lines of `version`. With `-json`, the tools do not say which of them they are.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct ToolVersion {
    pub(super) tool: Tool,
    /// The major and the minor number.
    pub(super) release: (u32, u32),
    patch: u32,
    /// The platform that the tool was built for, and whose providers it runs.
    pub(super) platform: Option<Platform>,
}

impl ToolVersion {
    /// Parses lines such as `OpenTofu v1.11.5` and `on linux_amd64`. A version manager or a wrapper
    /// may print other lines first.
    pub(super) fn parse(output: &str) -> Option<Self> {
        let mut lines = output.lines();
        let version = lines.find_map(parse_release)?;
        let platform = lines.next().and_then(|line| line.strip_prefix("on ")?.parse().ok());

        Some(Self { platform, ..version })
    }

    /// See [`RootModule::resolves_local_sources`](provender_configuration::RootModule).
    pub(super) fn resolves_local_sources(&self) -> bool {
        let first_patch = if self.release == (1, 12) { 16 } else { 14 };
        self.tool == Tool::Tofu
            && (self.release > (1, 13) || (self.release >= (1, 12) && self.patch >= first_patch))
    }
}

fn parse_release(line: &str) -> Option<ToolVersion> {
    let (tool, version) = match line.split_once(" v")? {
        ("Terraform", version) => (Tool::Terraform, version),
        ("OpenTofu", version) => (Tool::Tofu, version),
        (_, _) => return None,
    };

    let mut numbers = version.split(|c: char| !c.is_ascii_digit()).map_while(|n| n.parse().ok());
    let release = numbers.next().zip(numbers.next())?;
    Some(ToolVersion { tool, release, patch: numbers.next().unwrap_or(0), platform: None })
}

/// Runs the program of `command` with `version`. Blocks the thread.
pub(super) fn ask_for_version(mut command: Command) -> Option<Output> {
    // Terraform would ask its maker for the newest version, and the user's arguments for all
    // commands may not suit this one.
    command.arg("version").env("CHECKPOINT_DISABLE", "1").env_remove("TF_CLI_ARGS");

    // The real call reports a program that cannot start.
    command.stdin(Stdio::null()).output().ok()
}

/// The lines of [`ask_for_version`] that name the tool and its platform. The others depend on the
/// directory. Blocks the thread.
pub(super) fn version_output(command: Command) -> Option<String> {
    let output = ask_for_version(command)?;
    let output = String::from_utf8_lossy(&output.stdout);
    let lines = output.lines().skip_while(|line| parse_release(line).is_none());
    Some(lines.take(2).collect::<Vec<_>>().join("\n")).filter(|text| !text.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_version_may_follow_the_name_of_a_tool() {
        for (name, tool) in [
            ("/bin/terraform", Some(Tool::Terraform)),
            ("terraform1.9.8", Some(Tool::Terraform)),
            ("terraform_v1.10.0-rc1", Some(Tool::Terraform)),
            ("Tofu-1.10.exe", Some(Tool::Tofu)),
            ("terraform-docs", None),
            ("terraform-1password", None),
            ("terraform_1.9.8_linux_amd64.zip", None),
            ("tofuenv", None),
        ] {
            assert_eq!(
                ToolProgram::parse(Path::new(name)).map(|program| program.tool),
                tool,
                "{name}"
            );
        }
    }

    #[test]
    fn only_a_line_with_a_version_names_the_tool() {
        let version = |tool, release, patch, platform: &str| {
            Some(ToolVersion { tool, release, patch, platform: platform.parse().ok() })
        };

        for (output, expected) in [
            (
                "Terraform v1.11.4\r\non windows_386\r\n",
                version(Tool::Terraform, (1, 11), 4, "windows_386"),
            ),
            (
                "on darwin_arm64\nTerraform variables loaded\nOpenTofu v1.12.0-rc1\non darwin_amd64\n",
                version(Tool::Tofu, (1, 12), 0, "darwin_amd64"),
            ),
            (
                "OpenTofu version manager\nTerraform v0.13.7\n",
                version(Tool::Terraform, (0, 13), 7, ""),
            ),
            ("Terraform validation is off\n", None),
        ] {
            assert_eq!(ToolVersion::parse(output), expected, "{output}");
        }
    }
}
