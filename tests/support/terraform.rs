//! Finds the real `terraform`, `tofu` and `terragrunt`, if the tests can use them. Each function
//! reports the tools that it leaves out.
//!
//! Most tests let the tool connect to a test server, so it must trust that server's certificate.
//! The functions that end with `without_tls` are for the other tests, which also run on macOS.

use std::path::PathBuf;

use super::context::TestContext;
use super::fixtures::names::NEWER_TERRAFORM;
use super::probe::{self, MinorVersion};
use super::programs;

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
    pub fn version(&self) -> MinorVersion {
        let context = TestContext::with_program(&self.program);
        probe::version(context.command(["version"]), (0, 0)).expect("it has passed this probe")
    }

    /// Whether the shim lets this release skip providers.
    pub fn is_tested_with_skipping(&self) -> bool {
        self.skipping() == Some(Ok(()))
    }

    /// Whether this release may skip providers, or why not; `None` if nobody has decided that. To let
    /// one skip, add it here and in the shim, and run `real_terraform::skipped_providers` with it.
    pub fn skipping(&self) -> Option<Result<(), &'static str>> {
        match (self.name, self.version()) {
            ("terraform", (1, 11 | 13..=15)) | ("tofu", (1, 11..=13)) => Some(Ok(())),
            ("terraform", (1, 12)) => Some(Err("it was replaced before it was tested")),
            ("terraform", (1, 16 | 17)) => Some(Err("`init -policies` ignores a skipped provider")),
            (_, _) => None,
        }
    }

    fn trusts_test_servers(&self) -> bool {
        programs::trusts_test_servers(self.name, &self.program)
    }
}

/// Every usable tool: `terraform` from `PATH`, a newer one, and `tofu` from `PATH`.
pub fn all() -> Vec<RealTool> {
    all_without_tls().into_iter().filter(RealTool::trusts_test_servers).collect()
}

/// Like [`all`], for a test in which the tools make no TLS connection.
pub fn all_without_tls() -> Vec<RealTool> {
    let newer = programs::from_variable(NEWER_TERRAFORM);
    let newer = newer.map(|program| RealTool { name: "terraform", program });

    [find_without_tls("terraform"), newer, find_without_tls("tofu")].into_iter().flatten().collect()
}

/// Finds one of [`TOOLS`] on `PATH`, for a test in which it makes no TLS connection.
pub fn find_without_tls(name: &'static str) -> Option<RealTool> {
    Some(RealTool { name, program: programs::find(name)? })
}

/// Finds `terraform` on `PATH`.
pub fn find_terraform() -> Option<PathBuf> {
    find_without_tls("terraform").filter(RealTool::trusts_test_servers).map(|tool| tool.program)
}

/// Finds `tofu` on `PATH`.
pub fn tofu() -> Option<RealTool> {
    find_without_tls("tofu").filter(RealTool::trusts_test_servers)
}

/// Finds `terragrunt` on `PATH`.
pub fn find_terragrunt() -> Option<PathBuf> {
    let name = "terragrunt";
    programs::find(name).filter(|program| programs::trusts_test_servers(name, program))
}
