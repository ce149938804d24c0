//! `cli-config.json`: CLI configuration text to settings, as far as they are interpreted.

use std::collections::BTreeMap;
use std::path::Path;

use provender_foundation::address::{Hostname, Tool};
use provender_protocols::credentials::Credentials;
use provender_settings::{
    CliConfig, CliConfigProblem, CliConfigWarning, Environment, InstallationProblem,
    ProviderInstallation, ServiceValue,
};
use provender_test_support::vectors::cases;
use serde_json::{Value, json};

use super::support::{Report, check_eq, text_at, vector_file};

/// A home directory with the files of a case.
struct Home {
    directory: tempfile::TempDir,
    variables: BTreeMap<String, String>,
}

impl Home {
    fn new() -> Self {
        let directory = tempfile::tempdir().unwrap();
        let variables = [("HOME", directory.path().to_str().unwrap()), ("X_EXIST", "/")];
        let variables = variables
            .map(|(name, value)| (name.to_owned(), value.to_owned()))
            .into_iter()
            .collect();
        Self { directory, variables }
    }

    fn write(&self, name: &str, content: &[u8]) {
        let path = self.directory.path().join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, content).unwrap();
    }

    fn environment(&self) -> Environment {
        self.variables.clone().into_iter().collect()
    }

    fn load(&self) -> CliConfig {
        CliConfig::load(Tool::Terraform, &self.environment(), None, Path::new("/"))
    }
}

#[test]
fn single_files_are_read_as_the_tools_do() {
    let mut report = Report::new("cli-config.json");
    for case in cases("cli-config.json") {
        let name = text_at(&case, "name");
        let kinds = strings(&case["error_kinds"]);
        let home = Home::new();
        home.write(".terraformrc", &content(&case["text"]));

        report.case(name, compare(&case, &kinds, &home.load()));
    }

    report.finish();
}

fn content(value: &Value) -> Vec<u8> {
    match value["base16"].as_str() {
        Some(hex) => (0..hex.len())
            .step_by(2)
            .map(|at| u8::from_str_radix(&hex[at..at + 2], 16).unwrap())
            .collect(),
        None => value.as_str().unwrap().as_bytes().to_vec(),
    }
}

fn strings(value: &Value) -> Vec<String> {
    let items = value.as_array().into_iter().flatten();
    items.map(|item| item.as_str().unwrap().to_owned()).collect()
}

/// The kind of a problem that the tools silently ignore, and that we warn about.
const IGNORED: &str = "ignored";

fn error_kind(warning: &CliConfigWarning) -> &'static str {
    match &warning.problem {
        CliConfigProblem::Missing => "file_missing_warning",
        CliConfigProblem::Unreadable { .. } | CliConfigProblem::Stream => "unreadable",
        CliConfigProblem::Syntax { .. } => "syntax",
        CliConfigProblem::Type { .. } => "type",
        CliConfigProblem::NotUnderstood { .. } => "not_understood",
        CliConfigProblem::InvalidHostname { .. } => "invalid_hostname",
        CliConfigProblem::CacheDirectoryMissing { .. } => "cache_dir_unusable",
        CliConfigProblem::SeveralHelpers => "helper_multiple",
        CliConfigProblem::SeveralProviderInstallations => "provider_installation_multiple",
        CliConfigProblem::UnknownSetting { .. } => IGNORED,
        CliConfigProblem::Oci(_) => "oci",
        CliConfigProblem::Installation(problem) => installation_kind_of(problem),
    }
}

fn installation_kind_of(problem: &InstallationProblem) -> &'static str {
    match problem {
        InstallationProblem::NotABlock(_) => "pi_attribute",
        InstallationProblem::UnexpectedLabel(_) => "pi_label",
        InstallationProblem::JsonMethodsNotLists => "pi_misread_json",
        InstallationProblem::UnknownMethod(_) | InstallationProblem::TofuOnly => {
            "pi_unknown_method"
        }
        InstallationProblem::NoPath => "pi_missing_path",
        InstallationProblem::NoUrl => "pi_missing_url",
        InstallationProblem::NoTemplate => "pi_missing_template",
        InstallationProblem::Template(_) => "pi_bad_template",
        InstallationProblem::NotHttps { .. } => "pi_mirror_not_https",
        InstallationProblem::Type { .. } => "pi_type",
        InstallationProblem::Pattern { .. } => "pi_bad_pattern",
        InstallationProblem::OverridesNotFirst => "pi_dev_overrides_order",
        InstallationProblem::UnsetVariable { .. } => "pi_env_unset",
        InstallationProblem::InvalidOverrideAddress(_) => "pi_bad_address",
        InstallationProblem::UnknownArgument { .. } => IGNORED,
    }
}

fn error_kinds(config: &CliConfig) -> Vec<&'static str> {
    let kinds = config.warnings.iter().map(error_kind);
    kinds.filter(|kind| *kind != IGNORED).collect()
}

fn compare(case: &Value, kinds: &[String], config: &CliConfig) -> Result<(), String> {
    // Where the tools crash, the command fails.
    let expected: Vec<&str> = kinds
        .iter()
        .map(|kind| if kind == "peer_crash" { "not_understood" } else { kind.as_str() })
        .collect();
    check_eq(&error_kinds(config), &expected)?;

    let parsed = &case["parsed"];
    let cache =
        parsed["plugin_cache_dir"].as_str().map(|path| path.replace("<value of X_EXIST>", "/"));
    let got = config.plugin_cache_dir.as_ref().map(|path| path.to_str().unwrap().to_owned());
    check_eq(&got, &cache)?;

    check_eq(&format_hosts(config), &expected_hosts(parsed))?;
    check_eq(&format_credentials(config), &expected_credentials(parsed))?;
    if let Some(expected) = parsed["provider_installation"].as_array() {
        let got = config.provider_installations.iter().map(format_installation);
        check_eq(&got.collect::<Vec<_>>(), expected)?;
    }

    let helpers = parsed["credentials_helpers"].as_object();
    let helpers = helpers
        .into_iter()
        .flatten()
        .map(|(name, helper)| (name.clone(), strings(&helper["args"])));
    let got = config.helpers.values().map(|helper| (helper.name.clone(), helper.args.clone()));
    check_eq(&got.collect::<BTreeMap<_, _>>(), &helpers.collect())
}

/// Formats a block as the cases do. No case expects a method, so those appear only in failures.
fn format_installation(block: &ProviderInstallation) -> Value {
    let methods: Vec<String> = block.methods.iter().map(|method| format!("{method:?}")).collect();
    let mut formatted = json!({ "methods": methods });
    for (addr, path) in &block.dev_overrides {
        formatted["dev_overrides"][addr.to_string()] = json!(path);
    }
    formatted
}

type Services = BTreeMap<String, BTreeMap<String, String>>;

fn format_hosts(config: &CliConfig) -> Services {
    let format_service = |service: &ServiceValue| match service {
        ServiceValue::Url(text) => text.clone(),
        ServiceValue::Other(_) => "not a string".to_owned(),
    };
    let services = |services: &BTreeMap<String, ServiceValue>| {
        services.iter().map(|(id, value)| (id.clone(), format_service(value))).collect()
    };

    let hosts = config.hosts.iter();
    hosts.map(|(host, entry)| (host.to_string(), services(&entry.services))).collect()
}

fn expected_hosts(parsed: &Value) -> Services {
    let services = |entry: &Value| {
        let services = entry["services"].as_object().into_iter().flatten();
        services.map(|(id, value)| (id.clone(), value.as_str().unwrap().to_owned())).collect()
    };

    let hosts = parsed["hosts"].as_object().into_iter().flatten();
    hosts.map(|(host, entry)| (host.clone(), services(entry))).collect()
}

fn format_credentials(config: &CliConfig) -> BTreeMap<String, Option<String>> {
    let token = |token: &provender_foundation::secret::Secret| token.expose().to_owned();
    let credentials = config.credentials.iter();
    credentials.map(|(host, entry)| (host.to_string(), entry.token.as_ref().map(token))).collect()
}

fn expected_credentials(parsed: &Value) -> BTreeMap<String, Option<String>> {
    let credentials = parsed["credentials"].as_object().into_iter().flatten();
    credentials
        .map(|(host, entry)| (host.clone(), entry["token"].as_str().map(str::to_owned)))
        .collect()
}

#[test]
fn several_files_are_merged_as_the_tools_do() {
    let mut report = Report::new("cli-config.json, multi");
    for case in vector_file("cli-config.json")["multi"].as_array().unwrap() {
        let name = text_at(case, "name");
        if case["expect"].is_string() {
            report.skip(name, "the tools' outcome is random; here the last spelling wins");
            continue;
        }

        let mut home = Home::new();
        if let Some(main) = case["main"].as_str() {
            home.write(".terraformrc", main.as_bytes());
        }
        for (file, content) in case["dir_files"].as_object().into_iter().flatten() {
            home.write(&format!(".terraform.d/{file}"), content.as_str().unwrap().as_bytes());
        }
        for (variable, value) in case["env"].as_object().into_iter().flatten() {
            home.variables.insert(variable.clone(), value.as_str().unwrap().to_owned());
        }
        if let Some(named) = case["override"].as_str() {
            home.write("named.tfrc", named.as_bytes());
            let path = home.directory.path().join("named.tfrc");
            home.variables
                .insert("TF_CLI_CONFIG_FILE".to_owned(), path.to_str().unwrap().to_owned());
        }

        report.case(name, compare_merged(&case["expect"], &home));
    }

    report.finish();
}

fn compare_merged(expect: &Value, home: &Home) -> Result<(), String> {
    let config = home.load();
    let host: Hostname = "example.com".parse().unwrap();

    if let Some(expected) = expect["plugin_cache_dir"].as_str() {
        check_eq(&config.plugin_cache_dir.as_deref(), &Some(Path::new(expected)))?;
    } else {
        check_eq(
            &error_kinds(&config),
            &strings(&expect["error_kinds"]).iter().map(String::as_str).collect(),
        )?;
    }

    let services = config.hosts.get(&host).map(|host| &host.services);
    if let Some(expected) = expect["service"].as_str() {
        let expected = ServiceValue::Url(format!("SRV/{expected}/"));
        check_eq(&services.and_then(|services| services.get("providers.v1")), &Some(&expected))?;
    }
    if expect["services"].is_array() {
        let got: Vec<String> = services.into_iter().flatten().map(|(id, _)| id.clone()).collect();
        check_eq(&got, &strings(&expect["services"]))?;
    }

    if let Some(expected) = expect.get("token") {
        let found = Credentials::new(&home.environment(), &config).configured_token(&host);
        let got = found.map(|found| found.token.expose().to_owned());
        check_eq(&got.as_deref(), &expected.as_str())?;
    }

    for (name, helper) in expect["credentials_helpers"].as_object().into_iter().flatten() {
        let got = config.helpers.get(name).map(|helper| helper.args.clone());
        check_eq(&got, &Some(strings(&helper["args"])))?;
    }

    Ok(())
}

#[test]
fn unusual_files_are_reported_as_the_tools_do() {
    let mut report = Report::new("cli-config.json, file_states and environment");
    for case in vector_file("cli-config.json")["file_states"].as_array().unwrap() {
        let situation = text_at(case, "situation");
        let mut home = Home::new();
        let path = home.directory.path().join(".terraformrc");
        let missing = home.directory.path().join("missing/x");
        match situation {
            "missing override" => {
                home.variables
                    .insert("TF_CLI_CONFIG_FILE".to_owned(), missing.display().to_string());
            }
            "override is a directory" => {
                home.variables.insert("TF_CLI_CONFIG_FILE".to_owned(), "/".to_owned());
            }
            "rc is a directory" => std::fs::create_dir(path).unwrap(),
            #[cfg(unix)]
            "rc is a dangling link" => std::os::unix::fs::symlink(missing, path).unwrap(),
            other => {
                report.skip(other, "not on this system");
                continue;
            }
        }

        let mut got = error_kinds(&home.load());
        if got.is_empty() {
            got.push("ok");
        }
        report.case(
            situation,
            check_eq(&got, &strings(&case["result"]).iter().map(String::as_str).collect()),
        );
    }

    for case in vector_file("cli-config.json")["environment"].as_array().unwrap() {
        let mut home = Home::new();
        for (variable, value) in case["env"].as_object().unwrap() {
            home.variables.insert(variable.clone(), value.as_str().unwrap().to_owned());
        }

        let config = home.load();
        let got = (
            config.plugin_cache_dir.map(|path| path.to_str().unwrap().to_owned()),
            config.plugin_cache_may_break_dependency_lock_file,
        );
        let parsed = &case["parsed"];
        let expected = (
            parsed["plugin_cache_dir"].as_str().map(str::to_owned),
            parsed["plugin_cache_may_break_dependency_lock_file"] == true,
        );

        report.case(&case["env"].to_string(), check_eq(&got, &expected));
    }

    report.finish();
}

#[test]
fn the_credentials_file_is_read_as_the_tools_do() {
    let mut report = Report::new("credentials-file.json, reads");
    for case in vector_file("credentials-file.json")["reads"].as_array().unwrap() {
        let home = Home::new();
        home.write(".terraform.d/credentials.tfrc.json", text_at(case, "text").as_bytes());

        let config = home.load();
        let host: Hostname = text_at(case, "host").parse().unwrap();
        let found = Credentials::new(&home.environment(), &config).configured_token(&host);
        let token = found.as_ref().map(|found| found.token.expose());
        let dropped = config
            .warnings
            .iter()
            .any(|warning| matches!(error_kind(warning), "syntax" | "type" | "not_understood"));

        // An empty token counts as no token, so that no empty header is sent.
        let expected = case["token"].as_str().filter(|token| !token.is_empty());
        let outcome = check_eq(&token, &expected)
            .and_then(|()| check_eq(&dropped, &(text_at(case, "result") != "ok")))
            .and_then(|()| {
                let warned =
                    config.warnings.iter().any(|warning| error_kind(warning) == "invalid_hostname");
                check_eq(&warned, &case["warning"].is_string())
            });
        report.case(text_at(case, "name"), outcome);
    }

    report.finish();
}
