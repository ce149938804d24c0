//! Finds the real `terraform` and `tofu`, if they are installed.

use std::path::PathBuf;
use std::process::Command;

use super::filter::Filters;
use super::process::RunningProcess;
use super::programs;

/// The environment variable with the path of a newer `terraform`.
const NEWER: &str = "PROVENDER_NEWER_TERRAFORM";

/// The names of both tools' programs.
pub const TOOLS: [&str; 2] = ["terraform", "tofu"];

/// A real tool.
#[derive(Clone, Debug)]
pub struct RealTool {
    /// `terraform` or `tofu`.
    pub name: &'static str,
    /// The path of the executable.
    pub program: PathBuf,
}

impl RealTool {
    /// Its major and minor version.
    pub fn version(&self) -> (u64, u64) {
        let mut command = Command::new(&self.program);
        command.args(["version", "-json"]).env_clear().env("CHECKPOINT_DISABLE", "1");
        let output =
            RunningProcess::start(command, Filters::default()).wait().expect_code(0).json();

        let version = output["terraform_version"].as_str().expect("both tools use this key");
        let version = semver::Version::parse(version).expect("it is a semantic version");
        (version.major, version.minor)
    }
}

/// Every installed tool: `terraform` from `PATH`, a newer one, and `tofu` from `PATH`.
pub fn all() -> Vec<RealTool> {
    let newer = programs::from_variable(NEWER);
    let terraforms = find_terraform().into_iter().chain(newer);
    let terraforms = terraforms.map(|program| RealTool { name: "terraform", program });
    terraforms.chain(tofu()).collect()
}

/// Finds `terraform` on `PATH`. Reports a skipped test if it is missing.
pub fn find_terraform() -> Option<PathBuf> {
    programs::find("terraform")
}

/// Finds `tofu` on `PATH`. Reports a skipped test if it is missing.
pub fn tofu() -> Option<RealTool> {
    let name = "tofu";
    let program = programs::find(name)?;
    Some(RealTool { name, program })
}
