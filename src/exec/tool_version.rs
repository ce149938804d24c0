//! What a program says about itself in the output of `version`.

use std::process::{Command, Stdio};

use provender_foundation::address::{Platform, Tool};

/// The first lines of `version`. With `-json`, the tools do not say which of them they are.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct ToolVersion {
    pub(super) tool: Tool,
    /// The major and the minor number.
    pub(super) release: (u32, u32),
    /// The platform that the tool was built for, and whose providers it runs.
    pub(super) platform: Option<Platform>,
}

impl ToolVersion {
    /// Parses lines such as `OpenTofu v1.11.5` and `on linux_amd64`. A version manager or a wrapper
    /// may print other lines first.
    pub(super) fn parse(output: &str) -> Option<Self> {
        let mut lines = output.lines();
        let (tool, release) = lines.find_map(parse_release)?;
        let platform = lines.next().and_then(|line| line.strip_prefix("on ")?.parse().ok());

        Some(Self { tool, release, platform })
    }
}

fn parse_release(line: &str) -> Option<(Tool, (u32, u32))> {
    let (tool, version) = match line.split_once(" v")? {
        ("Terraform", version) => (Tool::Terraform, version),
        ("OpenTofu", version) => (Tool::Tofu, version),
        (_, _) => return None,
    };

    let mut numbers = version.split('.');
    let major = numbers.next()?.parse().ok()?;
    let minor = numbers.next()?.parse().ok()?;
    Some((tool, (major, minor)))
}

/// Runs the program of `command` with `version`. `None` unless its output names a tool. Blocks the
/// thread.
pub(super) fn version_output(mut command: Command) -> Option<String> {
    // Terraform would ask its maker for the newest version, and the user's arguments for all
    // commands may not suit this one.
    command.arg("version").env("CHECKPOINT_DISABLE", "1").env_remove("TF_CLI_ARGS");

    // The real call reports a program that cannot start.
    let output = command.stdin(Stdio::null()).output().ok()?;
    let output = String::from_utf8_lossy(&output.stdout).into_owned();
    ToolVersion::parse(&output).is_some().then_some(output)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_line_with_a_version_names_the_tool() {
        let version = |tool, release, platform: &str| {
            Some(ToolVersion { tool, release, platform: platform.parse().ok() })
        };

        for (output, expected) in [
            (
                "Terraform v1.11.4\r\non windows_386\r\n",
                version(Tool::Terraform, (1, 11), "windows_386"),
            ),
            (
                "on darwin_arm64\nTerraform variables loaded\nOpenTofu v1.12.0-rc1\non darwin_amd64\n",
                version(Tool::Tofu, (1, 12), "darwin_amd64"),
            ),
            (
                "OpenTofu version manager\nTerraform v0.13.7\n",
                version(Tool::Terraform, (0, 13), ""),
            ),
            ("Terraform validation is off\n", None),
        ] {
            assert_eq!(ToolVersion::parse(output), expected, "{output}");
        }
    }
}
