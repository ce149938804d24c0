//! An isolated home directory with root modules, on which both `provender` and a real tool run.

use std::fmt::Write;
use std::path::{Path, PathBuf};

use provender_foundation::address::Platform;

use crate::support::terraform::{self, RealTool};
use crate::support::{Outcome, ProviderSpec, TestContext, TestRegistry};

/// The host name of the registry, without a port as network mirrors need it.
pub(super) const HOST: &str = "registry.example.test";

/// An internationalized hostname, which URLs spell in punycode.
pub(super) const IDN_HOST: &str = "bücher.example";

/// Platforms that no test runs on.
pub(super) const FOREIGN: [&str; 2] = ["freebsd_386", "solaris_amd64"];

/// The platform that the test runs on.
pub(super) fn current_platform() -> String {
    Platform::current().to_string()
}

/// A provider that is published for this platform and the foreign ones.
pub(super) fn provider(address: &str) -> ProviderSpec {
    ProviderSpec::new(address).platforms([&current_platform(), FOREIGN[0], FOREIGN[1]])
}

/// `provender` and a real tool that share one isolated home directory.
pub(super) struct Fixture {
    pub(super) context: TestContext,
    pub(super) tool: RealTool,
}

impl Fixture {
    /// A fixture that maps [`HOST`] and [`IDN_HOST`] to `registry`; `None` without `terraform`.
    pub(super) fn with_registry(registry: &TestRegistry) -> Option<Self> {
        Some(Self::without_registry()?.with_host_blocks(registry))
    }

    /// As [`with_registry`](Self::with_registry), with one of [`terraform::all`].
    pub(super) fn with_tool(tool: &RealTool, registry: &TestRegistry) -> Self {
        Self::new(tool.clone()).with_host_blocks(registry)
    }

    fn with_host_blocks(mut self, registry: &TestRegistry) -> Self {
        let hosts = [HOST, IDN_HOST].map(|host| registry.host_block(host));
        self.context.config(&hosts.concat());
        self
    }

    /// A fixture without any registry.
    pub(super) fn without_registry() -> Option<Self> {
        let program = terraform::find()?;
        let name = "terraform";
        Some(Self::new(RealTool { name, program }))
    }

    fn new(tool: RealTool) -> Self {
        let mut context = TestContext::new(env!("CARGO_BIN_EXE_provender"));
        context.env("PROVENDER_TOOL", tool.name);
        Self { context, tool }
    }

    /// Replaces the CLI configuration by one installation method, as on an air-gapped machine.
    pub(super) fn use_only_method(&mut self, method: &str) {
        self.context.config(&format!("provider_installation {{\n{method}\n}}\n"));
    }

    /// Writes a root module that requires these providers, each as `(SOURCE, CONSTRAINTS)`. Empty
    /// constraints are omitted.
    pub(super) fn root(&self, dir: &str, requirements: &[(&str, &str)]) {
        self.context.write(&format!("{dir}/main.tf"), configuration(requirements));
    }

    /// Runs the real tool in a root module.
    pub(super) fn terraform(&self, dir: &str, arguments: &[&str]) -> Outcome {
        let chdir = format!("-chdir={dir}");
        let arguments = [&[chdir.as_str()], arguments].concat();
        self.context.run_program(&self.tool.program, arguments)
    }

    /// Runs the real tool's `init`, which must succeed.
    pub(super) fn init(&self, dir: &str) -> Outcome {
        self.terraform(dir, &["init", "-no-color", "-input=false"]).expect_code(0)
    }

    /// Runs `provender`, which must succeed.
    pub(super) fn provender(&self, arguments: &[&str]) -> Outcome {
        self.context.run(arguments).expect_code(0)
    }

    /// Runs `provender install` in a root module, which must succeed.
    pub(super) fn install(&self, dir: &str) -> Outcome {
        self.provender(&["-C", dir, "install"])
    }

    /// The lock file of a root module; empty if there is none.
    pub(super) fn lock(&self, dir: &str) -> String {
        std::fs::read_to_string(self.lock_path(dir)).unwrap_or_default()
    }

    /// Where the lock file of a root module is.
    pub(super) fn lock_path(&self, dir: &str) -> PathBuf {
        self.context.work_dir().join(dir).join(".terraform.lock.hcl")
    }
}

/// Configuration that requires these providers.
pub(super) fn configuration(requirements: &[(&str, &str)]) -> String {
    let mut text = "terraform {\n  required_providers {\n".to_owned();
    for (number, (source, constraints)) in requirements.iter().enumerate() {
        let version = if constraints.is_empty() {
            String::new()
        } else {
            format!(", version = \"{constraints}\"")
        };
        writeln!(text, "    p{number} = {{ source = \"{source}\"{version} }}")
            .expect("text takes any text");
    }

    text + "  }\n}\n"
}

/// The text of a lock file, rendered independently of the code under test.
pub(super) fn lock_text(
    address: &str,
    version: &str,
    constraints: &str,
    hashes: &[String],
) -> String {
    let lines = hash_lines(hashes);
    let version = if constraints.is_empty() {
        format!("  version = \"{version}\"\n")
    } else {
        format!("  version     = \"{version}\"\n  constraints = \"{constraints}\"\n")
    };

    format!(
        "# This file is maintained automatically by \"terraform init\".\n# Manual edits may be lost in future updates.\n\n\
         provider \"{address}\" {{\n{version}  hashes = [\n{lines}  ]\n}}\n"
    )
}

/// The lines of a list of hashes in a lock file.
pub(super) fn hash_lines(hashes: &[impl AsRef<str>]) -> String {
    hashes.iter().fold(String::new(), |lines, hash| lines + "    \"" + hash.as_ref() + "\",\n")
}

/// Whether a path or URL names an archive.
pub(super) fn is_archive(path: &str) -> bool {
    Path::new(path).extension().is_some_and(|extension| extension == "zip")
}

/// The requests for package metadata, checksums and archives, as `METHOD TARGET`.
pub(super) fn package_requests(registry: &TestRegistry) -> Vec<String> {
    let lines = registry.request_lines().into_iter();
    lines.filter(|line| line.contains("/download/") || line.contains("/archives/")).collect()
}
