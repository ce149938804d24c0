//! `discovery.json` and `registry-responses.json` end to end: each case with routes is served over
//! TLS, and its provider is installed from there.
//!
//! A success must have the recorded version, signing key and lock file hashes. A failure must have
//! the exit code of its kind, and leave nothing behind. Requests are not compared, because the tools
//! send some twice. `registry_requests` checks which requests get a token.

use std::fs;
use std::path::Path;
use std::sync::Arc;

use super::installation::{install_root, offline_resolver};
use provender_configuration::lockfile::ProviderLocks;
use provender_configuration::{RootModule, ToolChoice};
use provender_foundation::address::Tool;
use provender_foundation::diagnostic::Diagnostic;
use provender_packages::provider::{
    OriginPolicy, OriginSource, PackageSizes, ProviderDownloader, SignaturePolicy,
};
use provender_packages::report::{SilentReporter, Summary};
use provender_project::DependencyScope;
use provender_protocols::signature::{
    ExpiredKeyPolicy, FilenamePolicy, GpgEnforcement, RevokedKeys, Verdict,
};
use provender_settings::Environment;
use provender_test_support::vectors::{cases, serve_routes};
use provender_test_support::{TestServer, tree};
use serde_json::Value;

use super::registry_client::{Clients, block_on, demo_provider};
use super::support::{Report, check_eq, flag, text_at, texts};

/// Cases in which we differ from the tools on purpose: name, selected version, and reason.
const DEVIATIONS: [(&str, &str, &str); 2] = [
    (
        "v_invalid_strings",
        "2.0.0",
        "version texts that do not parse are skipped with a warning, as terraform's main branch does (facts/providers 2.2)",
    ),
    ("keys_trust_garbage", "1.0.0", "`trust_signature` is ignored, as OpenTofu does (facts 3.10)"),
];

/// The exit code of each failing case, by a prefix of its name. The longest matching prefix wins.
const CODES: [(&str, u8); 33] = [
    ("base_", 12),
    ("base_ftp", 13),
    ("base_http", 13),
    ("base_user", 13),
    ("disc_", 13),
    ("disc_404", 12),
    ("disc_redir3", 12),
    ("v_", 12),
    ("ver_", 13),
    ("ver_401", 4),
    ("ver_403", 4),
    ("ver_404", 12),
    ("ver_noprop", 12),
    ("dl_404", 12),
    ("dl_401", 4),
    ("dl_410", 13),
    ("proto_4", 12),
    ("proto_7", 12),
    ("proto_5pre", 12),
    ("proto_bad", 13),
    ("proto_str", 13),
    ("os_", 13),
    ("fn_missing", 10),
    ("url_", 13),
    ("sha_", 13),
    ("sums_404", 13),
    ("sums_missing", 13),
    ("sig_404", 13),
    ("sig_missing", 13),
    ("keys_", 10),
    ("sig_", 10),
    ("zip_tamper", 10),
    ("g_", 10),
];

/// The result of an installation, and the files that it wrote.
struct Installed {
    summary: Result<Summary, Diagnostic>,
    lock_file: Option<String>,
    /// What is in `.terraform/providers`; directories without files end in a slash.
    providers: Vec<String>,
}

#[test]
fn discovery_cases_install_or_fail_as_with_terraform() {
    run_all("discovery.json", |name| panic!("{name} has no routes"));
}

#[test]
fn registry_cases_install_or_fail_as_with_terraform() {
    run_all("registry-responses.json", |_| "is run in `registry_requests`");
}

fn run_all(file: &'static str, skip_reason: impl Fn(&str) -> &'static str) {
    let mut report = Report::new(file);
    for case in cases(file) {
        let name = text_at(&case, "name").to_owned();
        match serve_routes(&case) {
            Some(server) => {
                let installed = install(&case, &server);
                report.case(&name, check(&name, &case, &server, &installed));
            }
            None => report.skip(&name, skip_reason(&name)),
        }
    }

    report.finish();
}

fn install(case: &Value, server: &TestServer) -> Installed {
    let directory = tempfile::tempdir().expect("a temporary directory can be made");
    let dir = directory.path();
    fs::write(dir.join("main.tf"), root_module(case, server)).expect("it can be written to");

    let summary = block_on(run(case, server, dir));
    Installed {
        summary,
        lock_file: fs::read_to_string(dir.join(".terraform.lock.hcl")).ok(),
        providers: tree::names(&dir.join(".terraform/providers")),
    }
}

async fn run(case: &Value, server: &TestServer, dir: &Path) -> Result<Summary, Diagnostic> {
    let clients = Clients::new(server).with_retries_from(case);
    let rules = OriginPolicy {
        tool: Tool::Terraform,
        enforcement: GpgEnforcement::Lenient,
        file_names: FilenamePolicy::MustMatch,
        revoked_keys: RevokedKeys::default(),
    };
    let source = OriginSource::new(clients.registry(), rules);

    let downloader = ProviderDownloader {
        http: &clients.http,
        retry: clients.retry,
        signatures: SignaturePolicy::SourceDefault,
        expired_keys: ExpiredKeyPolicy::Accept,
        cache: None,
        reporter: &SilentReporter,
        sizes: PackageSizes::default(),
        enforcement: GpgEnforcement::Lenient,
    };

    let module =
        RootModule::new(dir, &Environment::default(), ToolChoice::explicit(Tool::Terraform));
    let resolver = offline_resolver(Tool::Terraform);
    install_root(
        module,
        Arc::new(source),
        &resolver,
        &downloader,
        text_at(case, "platform"),
        DependencyScope::Providers,
    )
    .await
}

fn root_module(case: &Value, server: &TestServer) -> String {
    let version = case["constraint"]
        .as_str()
        .map(|constraint| format!("\n      version = \"{constraint}\""))
        .unwrap_or_default();
    format!(
        "terraform {{\n  required_providers {{\n    demo = {{\n      source = \"{}\"{version}\n    }}\n  }}\n}}\n",
        demo_provider(server)
    )
}

fn check(
    name: &str,
    case: &Value,
    server: &TestServer,
    installed: &Installed,
) -> Result<(), String> {
    if let Some((_, version, _)) = DEVIATIONS.iter().find(|(deviating, ..)| *deviating == name) {
        // `v_invalid_strings` serves no package, so only the selected version can be checked.
        let summary = installed.summary.as_ref().map_err(|error| chain(error))?;
        return check_eq(&summary.packages[0].id.version.to_string().as_str(), version);
    }

    let expect = &case["expect"];
    if flag(expect, "ok") { succeeded(expect, server, installed) } else { failed(name, installed) }
}

fn version_of(installed: &Installed) -> Result<String, String> {
    let summary = installed.summary.as_ref().map_err(|error| chain(error))?;
    if let Some(error) = summary.errors().next() {
        return Err(format!("failed: {}", chain(error)));
    }
    Ok(summary.packages[0].id.version.to_string())
}

fn succeeded(expect: &Value, server: &TestServer, installed: &Installed) -> Result<(), String> {
    check_eq(&version_of(installed)?.as_str(), &text_at(expect, "version"))?;

    let summary = installed.summary.as_ref().expect("it has a version");
    let signed = Verdict::Signed { key_id: text_at(expect, "key_id").to_owned(), expired: false };
    let verdict = summary.packages[0].verdict.clone();
    let verdict = verdict.map(|verdict| match verdict {
        // Terraform silently accepts an expired key, so the cases do not record expiry.
        Verdict::Signed { key_id, .. } => Verdict::Signed { key_id, expired: false },
        other @ (Verdict::Checksum | Verdict::Unauthenticated) => other,
    });
    check_eq(&verdict, &Some(signed))?;

    let lock_file = installed.lock_file.as_deref().ok_or("no lock file")?;
    let locks =
        ProviderLocks::parse(lock_file, Tool::Terraform).map_err(|error| error.to_string())?;
    let lock = &locks.providers[&demo_provider(server)];
    check_eq(&lock.version.to_string().as_str(), &text_at(expect, "version"))?;
    let hashes: Vec<String> = lock.hashes.iter().map(ToString::to_string).collect();
    check_eq(&hashes, &texts(expect, "lock_hashes"))?;

    let package_dir = format!("{}/{}/linux_amd64/", demo_provider(server), lock.version);
    check_eq(&installed.providers.iter().all(|path| path.starts_with(&package_dir)), &true)
}

fn failed(name: &str, installed: &Installed) -> Result<(), String> {
    let (code, message) = match &installed.summary {
        Err(error) => (Some(error.kind()), chain(error)),
        Ok(summary) => {
            let message = summary.errors().next().map(|error| chain(error));
            (summary.error_kind(), message.unwrap_or_default())
        }
    };
    let got = code.map(provender_cli::exit_code);
    check_eq(&got, &Some(exit_code(name)))
        .map_err(|difference| format!("{difference}: {message}"))?;

    check_eq(&installed.lock_file, &None)?;
    let files = installed.providers.iter().filter(|path| !path.ends_with('/'));
    check_eq(&files.collect::<Vec<_>>(), &Vec::new())
}

fn exit_code(name: &str) -> u8 {
    let fitting = CODES.iter().filter(|(prefix, _)| name.starts_with(prefix));
    let longest = fitting.max_by_key(|(prefix, _)| prefix.len());
    longest.map_or(0, |&(_, code)| code)
}

fn chain(error: &dyn std::error::Error) -> String {
    let mut text = error.to_string();
    let mut cause = error.source();
    while let Some(error) = cause {
        text = format!("{text}: {error}");
        cause = error.source();
    }
    text
}
