//! The basic fixture of command tests: a registry for `registry.example.test`, and an isolated directory to run in.

use std::fs;
use std::path::{Path, PathBuf};

use serde_json::{Value, json};

use crate::support::process::RunningProcess;
use crate::support::provider::{FIXED_PLATFORMS, default_platforms};
use crate::support::registry::{RegistryBuilder, paths};
use crate::support::signing::Signer;
use crate::support::{Outcome, ProviderSpec, TestContext, TestRegistry, tree};

/// The host of all providers.
pub(super) const HOST: &str = "registry.example.test";

/// The default platform of tests, so that results do not depend on the machine.
pub(super) const LINUX: &str = "linux_amd64";

/// Names the project file, so that `mirror` records its rules.
pub(super) const CONFIG: &str = "--config=provender.hcl";

/// A platform that runs no tests. A line of changes names a platform only if it is not the current one.
pub(super) const FOREIGN: &str = "aix_ppc64";

/// A test registry, and an isolated environment for the binary.
pub(super) struct Fixture {
    pub(super) cx: TestContext,
    pub(super) registry: TestRegistry,
}

impl Fixture {
    /// An ordinary registry of these providers.
    pub(super) fn with_providers<const N: usize>(providers: [ProviderSpec; N]) -> Self {
        Self::from_registry(TestRegistry::new(providers))
    }

    /// `acme/net` in the versions 1.0.0, 1.1.0 and 2.0.0.
    pub(super) fn standard() -> Self {
        Self::with_standard_versions(ProviderSpec::new("acme/net"))
    }

    /// Like [`Self::standard`], but with the same platforms on every machine.
    pub(super) fn with_fixed_platforms() -> Self {
        Self::with_standard_versions(ProviderSpec::new("acme/net").platforms(FIXED_PLATFORMS))
    }

    fn with_standard_versions(net: ProviderSpec) -> Self {
        Self::with_providers([net.version("1.0.0").version("1.1.0").version("2.0.0")])
    }

    /// Starts a registry with custom settings.
    pub(super) fn from_builder(builder: RegistryBuilder) -> Self {
        Self::from_registry(builder.start())
    }

    fn from_registry(registry: TestRegistry) -> Self {
        let mut cx = TestContext::new(env!("CARGO_BIN_EXE_provender"));
        cx.config(&registry.host_block(HOST));
        cx.filter(Signer::publisher().key_id(), "[KEY]");
        cx.filter(Signer::untrusted().key_id(), "[UNTRUSTED_KEY]");

        // Retry only once, because the delay between attempts starts at one second.
        cx.env("TF_REGISTRY_DISCOVERY_RETRY", "1");
        cx.env("TF_PROVIDER_DOWNLOAD_RETRY", "1");

        Self { cx, registry }
    }

    /// Writes a root module from pairs of `NAMESPACE/TYPE` and version constraint.
    pub(super) fn root<const N: usize>(&self, requirements: [(&str, &str); N]) {
        self.cx.write("main.tf", module(requirements));
    }

    /// Runs the binary.
    pub(super) fn run<const N: usize>(&self, arguments: [&str; N]) -> Outcome {
        self.cx.run(arguments)
    }

    /// Runs `install --platform linux_amd64` with further arguments.
    pub(super) fn install<const N: usize>(&self, arguments: [&str; N]) -> Outcome {
        let standard = ["install", "--platform", LINUX];
        self.cx.run(standard.into_iter().chain(arguments))
    }

    /// Writes the root module in a directory.
    pub(super) fn root_in<const N: usize>(&self, dir: &str, requirements: [(&str, &str); N]) {
        let path = format!("{dir}/main.tf");
        self.cx.write(&path, module(requirements));
    }

    /// Gives the module in a directory a backend, so that `--recursive` never takes it for a library.
    pub(super) fn backend_in(&self, dir: &str) {
        self.cx.write(&format!("{dir}/backend.tf"), "terraform {\n  backend \"local\" {}\n}\n");
    }

    /// Runs `install` for the root module in a directory, with further arguments.
    pub(super) fn install_in<const N: usize>(&self, dir: &str, arguments: [&str; N]) -> Outcome {
        self.cx.run(install_arguments(dir, arguments))
    }

    /// Like [`Self::install_in`], but does not wait for the process.
    pub(super) fn start_install_in(&self, dir: &str) -> RunningProcess {
        self.cx.spawn(install_arguments(dir, []))
    }

    /// Deletes `.terraform` in the root module `dir`. The lock file stays.
    pub(super) fn uninstall_in(&self, dir: &str) {
        let installed = self.cx.work_dir().join(dir).join(".terraform");
        fs::remove_dir_all(installed).expect("something is installed");
    }

    /// A file of `acme/net` as installed in the root module in a directory.
    pub(super) fn installed_in(&self, dir: &str, version: &str, file: &str) -> PathBuf {
        let providers = self.cx.work_dir().join(dir).join(".terraform/providers");
        providers.join(format!("{HOST}/acme/net/{version}/{LINUX}/{file}"))
    }

    /// The number of requests for a provider's Linux archive.
    pub(super) fn downloads(&self, address: &str, version: &str) -> usize {
        let archive = paths::archive(address, version, LINUX);
        self.registry.requests_for(&archive).len()
    }

    /// The archive of `acme/net` for Linux in the cache, and its unpacked directory.
    pub(super) fn cached(&self, version: &str) -> (PathBuf, PathBuf) {
        let zh = self.registry.zh("acme/net", version, LINUX);
        let digest = zh.strip_prefix("zh:").expect("it is a `zh:`");
        let root = self.cx.cache().join("v1");
        let archive = root.join(format!("archives/{digest}.zip"));
        (archive, root.join("unpacked").join(digest))
    }

    /// Runs `mirror --to mirror --platform linux_amd64` with further arguments.
    pub(super) fn mirror<const N: usize>(&self, arguments: [&str; N]) -> Outcome {
        self.cx.run(mirror_arguments(arguments))
    }

    /// Like [`Self::mirror`], but does not wait for the process.
    pub(super) fn start_mirror<const N: usize>(&self, arguments: [&str; N]) -> RunningProcess {
        self.cx.spawn(mirror_arguments(arguments))
    }

    /// The paths in a directory below the working directory; without the lock file of mirrors.
    pub(super) fn names(&self, directory: &str) -> Vec<String> {
        let mut names = tree::names(&self.cx.work_dir().join(directory));
        names.retain(|name| !name.starts_with("catalogs/.lock"));
        names
    }

    /// The lock file, if there is one.
    pub(super) fn lock_file(&self) -> Option<String> {
        fs::read_to_string(self.cx.work_dir().join(".terraform.lock.hcl")).ok()
    }

    /// The directory of `acme/TYPE` in the mirror.
    pub(super) fn mirrored(&self, ty: &str) -> PathBuf {
        self.cx.work_dir().join(format!("mirror/{HOST}/acme/{ty}"))
    }

    /// A document of the mirror, read as JSON.
    pub(super) fn mirror_json(&self, name: &str) -> serde_json::Value {
        let text = self.cx.read(&format!("mirror/{HOST}/acme/net/{name}"));
        serde_json::from_str(&text).unwrap_or_else(|error| panic!("{name}: {error}\n{text}"))
    }

    /// The block that terraform writes on Linux for a version with the default platforms.
    pub(super) fn lock_block(&self, address: &str, version: &str, constraints: &str) -> String {
        let mut hashes = vec![self.registry.h1(address, version, LINUX)];
        for platform in default_platforms() {
            hashes.push(self.registry.zh(address, version, &platform));
        }
        hashes.sort();
        let lines: Vec<_> = hashes.iter().map(|hash| format!("    \"{hash}\",\n")).collect();
        let hashes = lines.concat();

        let version = if constraints.is_empty() {
            format!("  version = \"{version}\"\n")
        } else {
            format!("  version     = \"{version}\"\n  constraints = \"{constraints}\"\n")
        };
        format!("\nprovider \"{HOST}/{address}\" {{\n{version}  hashes = [\n{hashes}  ]\n}}\n")
    }
}

fn install_arguments<'a, const N: usize>(dir: &'a str, arguments: [&'a str; N]) -> Vec<&'a str> {
    let standard = ["install", "--platform", LINUX, "--chdir", dir];
    standard.into_iter().chain(arguments).collect()
}

fn mirror_arguments<const N: usize>(arguments: [&str; N]) -> Vec<&str> {
    let standard = ["mirror", "--to", "mirror", "--platform", LINUX];
    standard.into_iter().chain(arguments).collect()
}

/// The header of a lock file of `terraform` or `tofu`.
pub(super) fn lock_header(tool: &str) -> String {
    format!(
        "# This file is maintained automatically by \"{tool} init\".\n# Manual edits may be lost in future updates.\n"
    )
}

/// A `required_providers` block from pairs of `NAMESPACE/TYPE` and version constraint.
pub(super) fn module<const N: usize>(requirements: [(&str, &str); N]) -> String {
    let requirement = |(address, constraint): (&str, &str)| {
        let name = address.rsplit('/').next().unwrap_or_default();
        let version = if constraint.is_empty() {
            String::new()
        } else {
            format!("      version = \"{constraint}\"\n")
        };
        format!("    {name} = {{\n      source  = \"{HOST}/{address}\"\n{version}    }}\n")
    };

    let requirements: String = requirements.into_iter().map(requirement).collect();
    format!("terraform {{\n  required_providers {{\n{requirements}  }}\n}}\n")
}

/// The outcome with each SHA-256 digest replaced by `[DIGEST]`.
pub(super) fn without_digests(outcome: &Outcome) -> Outcome {
    let is_digest =
        |word: &str| word.len() == 64 && word.bytes().all(|byte| byte.is_ascii_hexdigit());
    let replaced = |text: &str| {
        let words = text.split_inclusive(|letter: char| !letter.is_ascii_alphanumeric());
        let replaced = words.map(|word| match word.split_at_checked(64) {
            Some((digest, rest)) if is_digest(digest) => format!("[DIGEST]{rest}"),
            _ => word.to_owned(),
        });
        replaced.collect::<String>()
    };

    Outcome {
        code: outcome.code,
        stdout: replaced(&outcome.stdout),
        stderr: replaced(&outcome.stderr),
    }
}

/// The outcome with the random part of the names of temporary files replaced.
pub(super) fn without_random_names(outcome: &Outcome) -> Outcome {
    let mut pieces = outcome.stderr.split(".provender-");
    let mut stderr = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        let end = piece.find(".tmp").expect("temporary files end so");
        stderr.push_str(".provender-[RANDOM]");
        stderr.push_str(&piece[end..]);
    }

    Outcome { stderr, ..outcome.clone() }
}

/// `acme/net` 1.0.0 signed by the publisher, and 2.0.0 signed by an untrusted key that the registry lists.
/// If `announced`, the registry already lists that key for 1.0.0, after the publisher's.
pub(super) fn with_compromised_registry(announced: bool) -> ProviderSpec {
    let untrusted = Signer::untrusted();
    let key = json!({ "key_id": untrusted.key_id(), "ascii_armor": untrusted.armor() });
    let add_key = move |document: &mut serde_json::Value, keeps_old: bool| {
        let keys = document["signing_keys"]["gpg_public_keys"].as_array_mut().unwrap();
        if !keeps_old {
            keys.clear();
        }
        keys.push(key.clone());
    };

    let add_key_to_old = add_key.clone();
    let net = ProviderSpec::new("acme/net").version("1.0.0");
    let net = net.edit_download(move |document| {
        if announced {
            add_key_to_old(document, true);
        }
    });
    net.version("2.0.0")
        .signing(crate::support::Signing::UntrustedKey)
        .edit_download(move |document| add_key(document, false))
}

pub(super) fn copy(from: &Path, to: &Path) {
    fs::create_dir_all(to).unwrap();
    for entry in fs::read_dir(from).unwrap().map(Result::unwrap) {
        let to = to.join(entry.file_name());
        if entry.file_type().unwrap().is_dir() {
            copy(&entry.path(), &to);
        } else {
            fs::copy(entry.path(), to).unwrap();
        }
    }
}

/// The only file below `dir` whose name ends with `end`.
pub(super) fn only_file(dir: &Path, end: &str) -> PathBuf {
    let mut names = tree::names(dir);
    names.retain(|name| name.ends_with(end));
    assert_eq!(names.len(), 1, "{names:?}");
    dir.join(&names[0])
}

/// Edits the JSON file at `path`.
pub(super) fn change(path: &Path, change: impl Fn(&mut Value)) {
    let mut document = serde_json::from_slice(&fs::read(path).unwrap()).unwrap();
    change(&mut document);
    fs::write(path, document.to_string()).unwrap();
}

/// The files of the mirror, each with its digest.
pub(super) fn digests(fixture: &Fixture) -> Vec<String> {
    let mut tree = tree::tree_with_digests(&fixture.cx.work_dir().join("mirror"));
    tree.retain(|line| !line.starts_with(".provender.lock"));
    tree
}

/// The digests of the mirror's archives and catalogs.
pub(super) fn packages(fixture: &Fixture) -> Vec<String> {
    let mut digests = digests(fixture);
    digests.retain(|line| line.contains(".zip ") || line.starts_with("catalogs/providers/"));
    digests
}
