//! `module-registry.json`, the cases of version selection. The cases of whole exchanges with a registry are run by
//! `module_registries`.

use provender_foundation::address::Tool;
use provender_foundation::version::{
    ModuleConstraints, ModuleVersion, PrereleaseSyntax, Version, VersionConstraints,
};
use provender_test_support::vectors::cases;
use serde_json::Value;

use super::support::{Report, check_eq, text_at, texts};

#[test]
fn module_versions_are_chosen_as_the_tools_do() {
    let mut report = Report::new("module-registry.json (version selection)");
    for case in cases("module-registry.json") {
        if text_at(&case, "type") != "version_selection" {
            continue;
        }

        let outcome = match text_at(&case, "applies_to") {
            "module" => module(&case),
            _ => provider(&case),
        };
        report.case(text_at(&case, "id"), outcome);
    }

    report.finish();
}

fn module(case: &Value) -> Result<(), String> {
    let tool = match case["tool"].as_str() {
        None => Tool::Terraform,
        Some(_) => Tool::Tofu,
    };
    let syntax = match tool {
        Tool::Terraform => PrereleaseSyntax::Bare,
        Tool::Tofu => PrereleaseSyntax::WithV,
    };

    let listed = texts(case, "available");
    let available: Vec<ModuleVersion> =
        listed.iter().filter_map(|version| version.parse().ok()).collect();
    if let Some(warns) = case["warns_about_bad_version"].as_bool() {
        check_eq(&(available.len() < listed.len()), &warns)?;
    }

    let constraints = case["constraint"].as_str().map(str::parse::<ModuleConstraints>);
    let constraints = match constraints.transpose() {
        Err(_) => return check_eq(&Some("bad_constraint"), &case["error"].as_str()),
        Ok(constraints) => constraints.unwrap_or_default(),
    };

    let selected = constraints.select(&available, syntax).map(ToString::to_string);
    check_eq(&selected.as_deref(), &case["selected"].as_str())?;
    if selected.is_some() || tool == Tool::Tofu {
        return Ok(());
    }

    let has_any = available.iter().any(|version| constraints.is_selectable(version, syntax));
    let error = if has_any { "no_matching_version" } else { "no_versions" };
    check_eq(&Some(error), &case["error"].as_str())
}

fn provider(case: &Value) -> Result<(), String> {
    let available: Vec<Version> = texts(case, "available")
        .iter()
        .map(|version| version.parse().expect("a version"))
        .collect();
    let constraints: VersionConstraints =
        text_at(case, "constraint").parse().expect("a constraint");

    let selected = constraints.select(&available).map(ToString::to_string);
    check_eq(&selected.as_deref(), &case["selected"].as_str())
}
