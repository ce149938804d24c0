//! `module-registry.json`, whole exchanges: a registry is served, a module installed, requests compared.
//!
//! Unlike the tools, we send no HEAD request before downloading an archive. Hostnames without a port
//! are mapped by a `host` block. `PORT` in sources and responses stands for the test server's port.

use std::path::Path;
use std::sync::Arc;

use super::installation::{downloader, install_module_calls, offline_resolver};
use provender_foundation::address::Tool;
use provender_packages::module::ModuleResolver;
use provender_packages::report::{Action, Summary};
use provender_protocols::http::{Client, ClientOptions};
use provender_protocols::registry::{DiscoveryClient, ModuleRegistryClient};
use provender_settings::Environment;
use provender_test_support::archive::{ArchiveEntry, zip};
use provender_test_support::server::Transport;
use provender_test_support::vectors::cases;
use provender_test_support::{Reply, TestServer};
use serde_json::Value;

use super::registry_client::{block_on, fast_retry};
use super::support::{Report, check_eq, flag, text_at};
use super::tar_archives::tar_gz;

/// The errors of the cases for which we exit with the code for "not found".
const NOT_FOUND: [&str; 5] = [
    // The status is 404 in both cases.
    "archive_http_status",
    "module_not_found",
    "version_not_found",
    "no_modules_service",
    "no_modules_service_version",
];

#[test]
fn modules_are_fetched_from_registries_as_by_the_tools() {
    let mut report = Report::new("module-registry.json (exchanges)");
    for case in cases("module-registry.json") {
        let kind = text_at(&case, "type");
        if kind == "version_selection" {
            continue;
        }

        let id = text_at(&case, "id");
        if id == "location-file-url" {
            report.skip(id, "the tool obeys `file:` locations, which are refused here (facts/modules 6.4); tested in `registry`");
            continue;
        }

        report.case(id, compare_with_both_tools(&case));
    }

    report.finish();
}

fn compare_with_both_tools(case: &Value) -> Result<(), String> {
    let got = exchange(case, Tool::Terraform)?;
    compare(&got, &case["terraform_1.11.4"], true)
        .map_err(|error| format!("terraform: {error}"))?;

    let expected = &case["opentofu"];
    if expected.is_null() {
        return Ok(());
    }

    exchange(case, Tool::Tofu)
        .and_then(|got| compare(&got, expected, false))
        .map_err(|error| format!("tofu: {error}"))
}

/// The result of installing one module.
struct ExchangeResult {
    summary: Summary,
    /// Each request as `METHOD TARGET`, and whether it had a token.
    requests: Vec<(String, bool)>,
    manifest: String,
}

fn exchange(case: &Value, tool: Tool) -> Result<ExchangeResult, String> {
    let is_discovery = text_at(case, "type") == "discovery";
    let transport = if is_discovery { Transport::Tls } else { Transport::Plain };
    let server = TestServer::builder().transport(transport).start();
    let port = server.port().to_string();
    let with_port = |text: &str| text.replace("PORT", &port);
    serve(case, &server, &with_port);
    let environment = credentials(case, &server);

    let root = tempfile::tempdir().unwrap();
    let source = with_port(text_at(case, "module_source"));
    let call = format!("module \"m\" {{\n  source = \"{source}\"\n}}\n");
    std::fs::write(root.path().join("main.tf"), call).unwrap();

    let http = client(&server);
    let services = case["service_url"].as_str().map(with_port);
    let config = tempfile::tempdir().unwrap();
    let overrides = services.map(|url| host_block("example.com", &url)).unwrap_or_default();
    let environment = with_config(environment, config.path(), &overrides);
    let resolver = resolver(&http, &environment, tool);

    let summary = block_on(install_module_calls(root.path(), &resolver, &http, tool));

    let manifest = std::fs::read_to_string(root.path().join(".terraform/modules/modules.json"));
    let requests = server.requests().into_iter().map(|request| {
        let has_token =
            request.headers.iter().any(|(name, _)| name.eq_ignore_ascii_case("authorization"));
        (format!("{} {}", request.method, request.target), has_token)
    });
    Ok(ExchangeResult {
        summary: summary?,
        requests: requests.collect(),
        manifest: manifest.unwrap_or_default(),
    })
}

fn host_block(host: &str, url: &str) -> String {
    format!("host \"{host}\" {{\n  services = {{\n    \"modules.v1\" = \"{url}\"\n  }}\n}}\n")
}

fn with_config(mut pairs: Vec<(String, String)>, dir: &Path, blocks: &str) -> Environment {
    let path = dir.join("terraform.rc");
    std::fs::write(&path, blocks).unwrap();
    pairs.push(("TF_CLI_CONFIG_FILE".to_owned(), path.to_string_lossy().into_owned()));
    pairs.into_iter().collect()
}

fn credentials(case: &Value, server: &TestServer) -> Vec<(String, String)> {
    let has_some = case["credentials_configured"] == true || text_at(case, "id") == "credentials";
    if !has_some {
        return Vec::new();
    }

    let numeric = format!("TF_TOKEN_127_0_0_1:{}", server.port());
    let named = "TF_TOKEN_example_com".to_owned();
    [named, numeric].map(|name| (name, "secret".to_owned())).into()
}

fn client(server: &TestServer) -> Client {
    Client::new(ClientOptions {
        ca_files: vec![server.ca_file().to_owned()],
        request_timeout: None,
        ..ClientOptions::default()
    })
    .unwrap()
}

fn resolver(http: &Client, environment: &Environment, tool: Tool) -> ModuleResolver {
    use provender_protocols::credentials::Credentials;
    use provender_settings::CliConfig;

    let config = CliConfig::load(tool, environment, None, Path::new("/"));
    let credentials = Arc::new(Credentials::new(environment, &config));
    let retry = fast_retry(1);
    let hosts = config.hosts.clone();
    let discovery = DiscoveryClient::new(http.clone(), credentials, hosts, tool, retry);

    ModuleResolver {
        registry: Some(ModuleRegistryClient::new(http.clone(), discovery, retry)),
        downloader: downloader(http, tool),
        ..offline_resolver(tool)
    }
}

fn serve(case: &Value, server: &TestServer, with_port: &dyn Fn(&str) -> String) {
    let to_reply = |described: &Value| {
        let status = u16::try_from(described["status"].as_u64().unwrap()).unwrap();
        let body = with_port(described["body"].as_str().unwrap_or_default());
        let reply = Reply { body: body.into(), ..Reply::status(status) };
        let headers = described["headers"].as_object().into_iter().flatten();
        headers.fold(reply, |reply, (name, value)| {
            reply.header(name, &with_port(value.as_str().unwrap()))
        })
    };

    let usual = serde_json::json!({"status": 200, "headers": {}, "body": "{\"modules\": [{\"versions\": [{\"version\": \"1.0.0\"}]}]}"});
    let versions = case.get("versions_answer").unwrap_or(&usual);
    server.route("/m/x/y/z/versions", to_reply(versions));

    let direct = Reply::status(204).header("X-Terraform-Get", &server.url("/a.zip"));
    let download = case.get("download_answer").map_or(direct, to_reply);
    server.route("/m/x/y/z/1.0.0/download", download);

    if let Some(discovery) = case.get("discovery_answer") {
        server.route("/.well-known/terraform.json", to_reply(discovery));
        let other = serde_json::json!({"status": 200, "headers": {"Content-Type": "application/json"}, "body": "{\"modules.v1\":\"/m/\"}"});
        server.route("/other/terraform.json", to_reply(&other));
    }

    server.route("/a.zip", Reply::body(zip(&module_files(""))));
    for (path, described) in case["other_answers"].as_object().into_iter().flatten() {
        server.route(path, to_reply(described));
    }

    let requests = case["terraform_1.11.4"]["requests"].as_array().into_iter().flatten();
    for path in requests.filter_map(|request| request["path"].as_str()) {
        let path = path.split('?').next().unwrap();
        if path.strip_suffix(".zip").is_some() && !path.starts_with("/etc") {
            server.route(path, Reply::body(zip(&module_files(""))));
        }
        if path == "/arch" {
            let tar = tar_gz(&[("top/main.tf", ""), ("top/sub/main.tf", "")]);
            server.route(path, Reply::body(tar));
        }
    }
}

fn module_files(prefix: &str) -> Vec<ArchiveEntry> {
    let file = |name: &str| ArchiveEntry {
        name: format!("{prefix}{name}"),
        mode: 0o644,
        content: b"".to_vec(),
    };
    ["main.tf", "a/main.tf", "a/b/main.tf", "b/main.tf"].map(file).into()
}

fn compare(got: &ExchangeResult, expected: &Value, with_requests: bool) -> Result<(), String> {
    let module = got.summary.modules.first().ok_or("no module")?;
    if flag(expected, "ok") {
        if let Some(error) = &module.error {
            let cause = std::error::Error::source(error).map(ToString::to_string);
            return Err(format!("refused: {error}: {cause:?}"));
        }
        if let Some(dir) = expected["dir"].as_str() {
            let text = format!("\"Version\":\"1.0.0\",\"Dir\":\"{dir}\"");
            check_eq(&got.manifest.contains(&text), &true)
                .map_err(|mismatch| format!("{mismatch}: {}", got.manifest))?;
        }
    } else {
        check_eq(&module.action, &Action::Failed)?;
        let code = module.error.as_ref().map(provender_foundation::diagnostic::Diagnostic::kind);
        let is_missing = expected["error"].as_str().is_some_and(|kind| NOT_FOUND.contains(&kind));
        if expected["error"] != "subdir_missing" {
            check_eq(
                &(code == Some(provender_foundation::diagnostic::ErrorKind::NotFound)),
                &is_missing,
            )
            .map_err(|mismatch| format!("{mismatch}: {:?}", module.error))?;
        }
    }

    if !with_requests {
        return Ok(());
    }

    let recorded = expected["requests"].as_array().into_iter().flatten();
    let mut recorded: Vec<(String, bool)> = recorded
        .filter(|request| request["method"] != "HEAD")
        .map(|request| {
            (
                format!("{} {}", text_at(request, "method"), text_at(request, "path")),
                flag(request, "authorization"),
            )
        })
        .collect();

    // The address of a refused archive may have expired, so we ask for it again, once.
    if expected["error"] == "archive_http_status" {
        recorded.extend_from_within(recorded.len() - 2..);
    }
    check_eq(&got.requests, &recorded)
}
