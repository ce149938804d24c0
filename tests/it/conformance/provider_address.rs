//! `provider-address.json`: provider source addresses with the defaults of each tool.

use provender_foundation::address::{ProviderAddrError, ProviderSource, Tool};
use provender_test_support::vectors::cases;
use serde_json::Value;

use super::support::{Report, check_eq, flag, text_at};

#[test]
fn provider_addresses_parse_as_in_the_tools() {
    let mut report = Report::new("provider-address.json");
    for case in cases("provider-address.json") {
        let input = text_at(&case, "input");
        if input == "a_b/c" {
            report.skip(input, "terraform allows `_` in namespaces from 1.16 on");
        } else {
            report.case(input, source_for_both(input, &case));
        }
    }

    report.finish();
}

fn source_for_both(input: &str, case: &Value) -> Result<(), String> {
    for tool in [Tool::Terraform, Tool::Tofu] {
        source(input, tool, &case[tool.name()]).map_err(|error| format!("{tool}: {error}"))?;
    }
    Ok(())
}

fn source(input: &str, tool: Tool, expected: &Value) -> Result<(), String> {
    match (ProviderSource::parse(input, tool), expected["error"].as_str()) {
        (Err(error), Some(summary)) => check_eq(&summary_of(&error), &summary),
        (Err(error), None) => Err(format!("refused: {error}")),
        (Ok(found), Some(summary)) => Err(format!("got {found:?}, expected {summary}")),
        (Ok(found), None) => compare(&found, tool, expected),
    }
}

fn compare(found: &ProviderSource, tool: Tool, expected: &Value) -> Result<(), String> {
    let (kind, full) = match found {
        ProviderSource::Installable(addr) => {
            check_eq(&addr.for_display(tool).as_str(), &text_at(expected, "display"))?;
            check_eq(&addr.hostname().for_comparison(), &text_at(expected, "hostname"))?;
            check_eq(&addr.namespace(), &text_at(expected, "namespace"))?;
            check_eq(&addr.ty(), &text_at(expected, "type"))?;
            ((false, false), addr.to_string())
        }
        ProviderSource::BuiltIn(full) => ((true, false), full.clone()),
        ProviderSource::Legacy(full) => ((false, true), full.clone()),
    };

    check_eq(&full.as_str(), &text_at(expected, "string"))?;
    check_eq(&kind, &(flag(expected, "builtin"), flag(expected, "legacy")))
}

/// The tools' summary line for the same mistake.
fn summary_of(error: &ProviderAddrError) -> &'static str {
    match error {
        ProviderAddrError::Malformed(_) => "Invalid provider source string",
        ProviderAddrError::InvalidHost { .. } => "Invalid provider source hostname",
        ProviderAddrError::InvalidNamespace { .. } => "Invalid provider namespace",
        ProviderAddrError::InvalidType { .. } | ProviderAddrError::ReservedTypePrefix { .. } => {
            "Invalid provider type"
        }
        ProviderAddrError::BuiltIn(_)
        | ProviderAddrError::Legacy(_)
        | ProviderAddrError::NotCanonical { .. } => "not an error of the tools here",
    }
}
