//! The names under which the tools are installed.

use std::fmt;
use std::path::Path;

use provender_foundation::address::Tool;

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

    pub(super) fn file_name(&self) -> String {
        format!("{self}{}", std::env::consts::EXE_SUFFIX)
    }
}

/// Whether the file name of `path` is that of Terragrunt.
pub fn is_terragrunt(path: &Path) -> bool {
    path.file_stem().is_some_and(|name| name.eq_ignore_ascii_case("terragrunt"))
}

pub(super) fn terragrunt_file_name() -> String {
    format!("terragrunt{}", std::env::consts::EXE_SUFFIX)
}

/// Whether the file name of `path` is that of git.
pub fn is_git(path: &Path) -> bool {
    path.file_stem().is_some_and(|name| name.eq_ignore_ascii_case("git"))
}

pub(super) fn git_file_name() -> String {
    format!("git{}", std::env::consts::EXE_SUFFIX)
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
}
