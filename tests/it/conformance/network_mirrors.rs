//! `network-mirror.json`: each case with routes is served over TLS, and a root module that requires its provider is
//! installed from there.

use std::path::Path;
use std::sync::Arc;

use provender_foundation::address::{ProviderAddr, Tool};
use provender_packages::provider::{HashTrust, NetworkMirrorSource};
use provender_protocols::credentials::Credentials;
use provender_protocols::registry::NetworkMirrorClient;
use provender_protocols::signature::Verdict;
use provender_settings::{CliConfig, Environment};
use provender_test_support::TestServer;
use provender_test_support::vectors::{cases, serve_routes};
use serde_json::Value;

use super::installation::{InstallSpec, install_provider, one_fast_retry, trusting_client};
use super::support::{Report, check_eq, flag, text_at, texts};

#[test]
fn mirrors_are_read_as_the_tools_do() {
    let mut report = Report::new("network-mirror.json");
    for case in cases("network-mirror.json") {
        let name = text_at(&case, "name");
        match serve_routes(&case) {
            Some(server) => report.case(name, installed(&case, &server)),
            None => report
                .skip(name, "all requests are tried again, which is kinder than what tofu does"),
        }
    }

    report.finish();
}

fn source(server: &TestServer, base: &str, environment: &Environment) -> NetworkMirrorSource {
    let config = CliConfig::load(Tool::Terraform, environment, None, Path::new("/"));
    let credentials = Arc::new(Credentials::new(environment, &config));
    let base = base.parse().expect("a URL");

    let client = NetworkMirrorClient::new(
        trusting_client(Some(server)),
        base,
        credentials,
        one_fast_retry(),
    );
    NetworkMirrorSource::new(client, HashTrust::Matching)
}

fn installed(case: &Value, server: &TestServer) -> Result<(), String> {
    let base = text_at(case, "mirror_base_url").replace("HOST", &server.host());
    let has_token = case["credentials"].is_string();
    let variable = (format!("TF_TOKEN_{}", server.host()), "tokm".to_owned());
    let environment: Environment = has_token.then_some(variable).into_iter().collect();

    let provider: ProviderAddr = text_at(case, "provider").parse().expect("an address");
    let spec = InstallSpec {
        provider: &provider,
        constraint: case["constraint"].as_str(),
        prior_lock: case["prior_lock"].as_str(),
    };
    let source = source(server, &base, &environment);
    let installed = install_provider(Arc::new(source), &trusting_client(Some(server)), &spec);

    let expect = &case["expect"];
    installed.check_outcome(flag(expect, "ok"))?;
    for request in server.requests() {
        let sent_token = request.header("authorization") == Some("Bearer tokm");
        let is_archive = request.path().contains(".zip");
        check_eq(&sent_token, &(has_token && !is_archive))?;
    }

    if !installed.is_ok() {
        return Ok(());
    }

    let (version, hashes) = installed.lock();
    check_eq(&version.as_str(), &text_at(expect, "version"))?;
    check_eq(&hashes, &texts(expect, "lock_hashes"))?;

    let summary = installed.result.as_ref().map_err(ToString::to_string)?;
    let verdict = match text_at(expect, "auth") {
        "verified checksum" => Verdict::Checksum,
        "unauthenticated" => Verdict::Unauthenticated,
        other => panic!("unknown label `{other}`"),
    };
    check_eq(&summary.packages[0].verdict, &Some(verdict))
}
