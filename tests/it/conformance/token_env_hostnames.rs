//! `token-env-hostnames.json`: how `TF_TOKEN_*` names map to hosts, and their values to headers.

use provender_foundation::address::Hostname;
use provender_protocols::credentials::{Credentials, token_variable_name};
use provender_settings::{CliConfig, Environment};
use provender_test_support::vectors::cases;
use serde_json::Value;

use super::support::{Report, cases_at, check_eq, text_at, vector_file};

fn credentials(variables: &[(&str, &str)]) -> Credentials {
    let environment: Environment =
        variables.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
    Credentials::new(&environment, &CliConfig::default())
}

#[test]
fn token_variables_name_their_hosts() {
    let document = vector_file("token-env-hostnames.json");
    let mut report = Report::new("token-env-hostnames.json");

    for case in cases("token-env-hostnames.json") {
        let variable = text_at(&case, "var");
        if variable == "TF_TOKEN_example_com_8443" {
            report.skip(variable, "no URL can be made of `example.com.8443`");
            continue;
        }
        report.case(variable, names_host(&case, variable));
    }

    for case in cases_at(&document, "duplicates") {
        let variables: Vec<(&str, &str)> = case["env"]
            .as_array()
            .unwrap()
            .iter()
            .map(|pair| (pair[0].as_str().unwrap(), pair[1].as_str().unwrap()))
            .collect();

        let host: Hostname = text_at(&case, "host").parse().unwrap();
        let token = credentials(&variables).configured_token(&host).map(|found| found.token);
        let token = token.as_ref().map(|token| token.expose().to_owned());
        report.case("duplicates", check_eq(&token.as_deref(), &Some(text_at(&case, "token"))));
    }

    for case in cases_at(&document, "values") {
        report.case(&format!("value {}", case["value"]), value(&case));
    }

    for case in cases_at(&document, "host_to_variable") {
        let host: Hostname = text_at(&case, "host").parse().unwrap();
        let expected = case["posix_safe_var"].as_str().map(str::to_owned);
        report.case(text_at(&case, "host"), check_eq(&token_variable_name(&host), &expected));
    }

    for case in cases_at(&document, "hostname_normalisation") {
        let given = text_at(&case, "given");
        let got = given.parse::<Hostname>().ok().map(|host| host.for_comparison().to_owned());
        report.case(given, check_eq(&got.as_deref(), &case["comparison"].as_str()));
    }

    report.finish();
}

/// Checks that the variable gives its host a token, or is ignored if it names no valid host.
fn names_host(case: &Value, variable: &str) -> Result<(), String> {
    let credentials = credentials(&[(variable, "t")]);
    let Some(comparison) = case["host"].as_str() else {
        let hosts = format!("{credentials:?}");
        return check_eq(&hosts.contains("TF_TOKEN"), &false);
    };

    let host: Hostname = text_at(case, "display").parse().map_err(|error| format!("{error}"))?;
    check_eq(&host.for_comparison(), &comparison)?;
    check_eq(
        &credentials.configured_token(&host).map(|found| found.token.expose().to_owned()),
        &Some("t".to_owned()),
    )
}

/// Two things differ from the tools on purpose: white space around a token is dropped, and no header
/// is sent for an empty one, which still hides other sources.
fn value(case: &Value) -> Result<(), String> {
    let value = text_at(case, "value");
    let host: Hostname = "example.com".parse().unwrap();
    let found = credentials(&[(text_at(case, "var"), value)]).configured_token(&host);
    let header = found.map(|found| format!("Bearer {}", found.token.expose()));

    if value.is_empty() {
        return check_eq(&header, &None);
    }
    let token = case["authorization"].as_str().and_then(|header| header.strip_prefix("Bearer "));
    check_eq(&header, &token.map(|token| format!("Bearer {}", token.trim())))
}
