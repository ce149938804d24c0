//! `credentials-file.json`, reading: where the file is, what its entries mean, and which source wins.

use std::fs;
use std::path::Path;

use provender_foundation::address::{Hostname, Tool};
use provender_protocols::credentials::{Credentials, CredentialsHelper};
use provender_settings::{CliConfig, CliConfigProblem, Environment, credentials_file, helper_dirs};
use provender_test_support::programs;
use serde_json::Value;
use tempfile::TempDir;

use super::registry_client::block_on;
use super::support::{Report, cases_at, check_eq, text_at, vector_file};

fn variables(case: &Value, home: &Path) -> Environment {
    let given = case.as_object().into_iter().flatten();
    let given = given.map(|(name, value)| (name.clone(), value.as_str().unwrap().to_owned()));
    let own = ("HOME".to_owned(), home.to_str().unwrap().to_owned());
    std::iter::once(own).chain(given).collect()
}

#[test]
fn credentials_are_found_and_read_as_the_tools_do() {
    let document = vector_file("credentials-file.json");
    let mut report = Report::new("credentials-file.json reading");

    for case in cases_at(&document, "locations") {
        let name = case.to_string();
        if text_at(&case, "os") == "windows" {
            report.skip(&name, "another system");
        } else {
            report.case(&name, location(&case));
        }
    }

    for case in cases_at(&document, "reads") {
        report.case(text_at(&case, "name"), read(&case));
    }

    for case in cases_at(&document, "precedence") {
        report.case(text_at(&case, "name"), precedence(&case));
    }

    for case in cases_at(&document, "helper") {
        report.skip(
            &case["name"].to_string(),
            "is run beside the code, in `auth::helper` and its search",
        );
    }

    report.finish();
}

/// Maps the paths of a case into a temporary directory, so that the test controls which exist.
fn location(case: &Value) -> Result<(), String> {
    let root = TempDir::new().unwrap();
    let below = |path: &Value| root.path().join(path.as_str().unwrap().trim_start_matches('/'));
    for dir in case["exists"].as_array().into_iter().flatten() {
        fs::create_dir_all(below(dir)).unwrap();
    }

    let variables = case["env"].as_object().unwrap().iter();
    let environment: Environment = variables
        .map(|(name, value)| (name.clone(), below(value).to_str().unwrap().to_owned()))
        .collect();
    let tool: Tool = text_at(case, "program").parse().map_err(|error| format!("{error}"))?;

    let found = credentials_file(tool, &environment, None);
    check_eq(&found, &Some(below(&case["path"])))
}

fn write(path: &Path, text: &str) {
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(path, text).unwrap();
}

/// We refuse a file that makes the tools crash, and treat an empty token as no token.
fn read(case: &Value) -> Result<(), String> {
    let home = TempDir::new().unwrap();
    let file = home.path().join(".terraform.d/credentials.tfrc.json");
    write(&file, text_at(case, "text"));

    let environment = variables(&Value::Null, home.path());
    let config = CliConfig::load(Tool::Terraform, &environment, None, home.path());
    let host: Hostname = text_at(case, "host").parse().unwrap();
    let found = Credentials::new(&environment, &config).configured_token(&host);
    let token = found.as_ref().map(|found| found.token.expose());

    let is_refused = matches!(text_at(case, "result"), "file_rejected" | "peer_crash");
    let expected = case["token"].as_str().filter(|token| !token.is_empty() && !is_refused);
    check_eq(&token, &expected)?;

    // We warn about unknown settings, which the tools silently ignore.
    let is_warned = config
        .warnings
        .iter()
        .any(|warning| !matches!(warning.problem, CliConfigProblem::UnknownSetting { .. }));
    check_eq(&is_warned, &(is_refused || case.get("warning").is_some()))
}

fn precedence(case: &Value) -> Result<(), String> {
    let home = TempDir::new().unwrap();
    let sources = &case["sources"];
    let dir = home.path().join(".terraform.d");
    if let Some(content) = sources["credentials_file"].as_str() {
        write(&dir.join("credentials.tfrc.json"), content);
    }
    for (name, content) in sources["dir_files"].as_object().into_iter().flatten() {
        write(&dir.join(name), content.as_str().unwrap());
    }

    let mut environment = variables(&sources["env"], home.path());
    if let Some(main) = sources["main_config"].as_str() {
        let (path, content) = main.split_once(": ").unwrap();
        write(&home.path().join(path.trim_start_matches("~/")), content);
    }

    if text_at(case, "name").contains("TF_CLI_CONFIG_FILE") {
        let named = home.path().join("TF_CLI_CONFIG_FILE");
        if !named.exists() {
            write(&named, "");
        }
        let pairs = environment.iter().map(|(name, value)| (name.to_owned(), value.to_owned()));
        let named = ("TF_CLI_CONFIG_FILE".to_owned(), named.to_str().unwrap().to_owned());
        environment = pairs.chain([named]).collect();
    }

    let calls = dir.join("plugins/calls");
    if sources["helper_installed"] == true {
        install(&dir.join("plugins/terraform-credentials-foo"));
    }

    let config = CliConfig::load(Tool::Terraform, &environment, None, home.path());
    let mut credentials = Credentials::new(&environment, &config);
    if let Some(setting) = config.helpers.get("foo") {
        let dirs = helper_dirs(Tool::Terraform, &environment, None);
        let helper = CredentialsHelper::find(setting, &dirs).map_err(|error| error.to_string())?;
        credentials = credentials.with_helper(helper);
    }

    let found = block_on(credentials.for_host(&"example.com".parse().unwrap()));
    let header = found.map(|found| format!("Bearer {}", found.token.expose()));

    // The tools send a header without a token for an empty variable.
    let expected = case["authorization"].as_str().filter(|header| *header != "Bearer");
    check_eq(&header.as_deref(), &expected)?;
    check_eq(&Some(calls.exists()), &case["helper_called"].as_bool())
}

fn install(program: &Path) {
    programs::write_executable(
        program,
        "#!/bin/sh\necho \"$@\" > \"${0%/*}/calls\"\necho '{\"token\":\"from-helper\"}'\n",
    );
}
