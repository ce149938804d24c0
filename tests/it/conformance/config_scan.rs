//! `config-scan.json`: configuration files to required providers and module calls.
//!
//! Remote modules are not downloaded here. A call to one counts as the error `registry_needed`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use provender_configuration::{
    CallSource, ModuleCallErrorKind, ModuleWalk, RootModule, STATE_FILE, ScanError, ToolChoice,
    read_state_providers,
};
use provender_foundation::address::Tool;
use provender_foundation::fs::ReadRoot;
use provender_foundation::version::VersionConstraints;
use provender_settings::Environment;
use provender_test_support::vectors::cases;
use serde_json::Value;

use super::support::{Report, check_eq, text_at};

/// The errors that the tools report for a source that they cannot evaluate.
const NOT_CONSTANT: [&str; 4] = [
    "source_not_constant",
    "source_not_static",
    "circular_reference",
    "variable_declared_not_const",
];

/// The combined scan results of a root module and all its local modules.
#[derive(Debug, Default)]
struct Tree {
    requirements: BTreeMap<String, VersionConstraints>,
    built_in: BTreeSet<String>,
    calls: BTreeMap<String, String>,
    dynamic: BTreeSet<String>,
    /// The errors, by the names that the vectors use.
    errors: BTreeSet<&'static str>,
}

#[test]
fn configurations_are_scanned_as_the_tools_do() {
    let mut report = Report::new("config-scan.json");
    for case in cases("config-scan.json") {
        let id = text_at(&case, "id");
        if let Some(reason) = skip_reason(&case) {
            report.skip(id, reason);
            continue;
        }

        let directory = tempfile::tempdir().unwrap();
        write_files(directory.path(), &case);
        let got = walk(directory.path(), tool(&case));
        report.case(id, compare(&case, &got));
    }

    report.finish();
}

/// Cases with sources or versions that Terraform evaluates since 1.15. They were recorded with 1.11.
const COMPUTED: [&str; 4] =
    ["json-interpolated-source", "function-in-source", "version-null", "null-version"];

fn skip_reason(case: &Value) -> Option<&'static str> {
    if COMPUTED.contains(&text_at(case, "id")) {
        return Some("Terraform computes this from 1.15 on");
    }

    match expected_errors(case).first().map(String::as_str) {
        Some("check_needs_assert") => Some("conditions of checks are not looked at"),
        Some("core_version_mismatch") => {
            Some("no tool is run, so there is no version to compare `required_version` with")
        }
        Some("required_providers_unknown_key") => Some("a newer release may know the argument"),
        Some("unknown_block") => Some("a block of a newer release is no error"),
        _ => None,
    }
}

fn expected_errors(case: &Value) -> Vec<String> {
    let errors = case["errors"].as_array();
    errors.into_iter().flatten().map(|error| error.as_str().unwrap().to_owned()).collect()
}

fn tool(case: &Value) -> Tool {
    if case["tool"] == "opentofu" { Tool::Tofu } else { Tool::Terraform }
}

fn write_files(directory: &Path, case: &Value) {
    for (name, content) in case["files"].as_object().unwrap() {
        let path = directory.join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, content.as_str().unwrap()).unwrap();
    }
}

fn walk(root: &Path, tool: Tool) -> Result<Tree, ScanError> {
    let module = RootModule::new(root, &Environment::default(), ToolChoice::explicit(tool));
    let mut walk = ModuleWalk::start(&module, &module.inputs())?;
    let mut tree = Tree::default();
    walk.run(|_| {
        tree.errors.insert("registry_needed");
        None
    });

    for (addr, constraints) in walk.requirements() {
        tree.requirements.insert(addr.to_string(), constraints);
    }

    for (key, module) in &walk.modules {
        tree.built_in.extend(module.scan.declarations.requirements.built_in.clone());
        for call in &module.scan.module_calls {
            if let CallSource::Literal(source) = &call.source {
                let prefix = if key.is_empty() { String::new() } else { format!("{key}.") };
                tree.calls.insert(format!("{prefix}{}", call.key()), source.clone());
            }
        }
    }

    for failure in walk.failures {
        match failure.problem {
            ModuleCallErrorKind::Evaluation { .. } | ModuleCallErrorKind::UnsupportedSyntax(_) => {
                tree.dynamic.insert(failure.key);
            }
            ModuleCallErrorKind::Source(_) => {
                tree.errors.insert("source_unrecognised");
            }
            ModuleCallErrorKind::Cycle(_) => {
                tree.errors.insert("endless_recursion");
            }
            ModuleCallErrorKind::NoDirectory { .. }
            | ModuleCallErrorKind::OutsidePackage { .. } => {
                tree.errors.insert("module_dir_missing");
            }
            ModuleCallErrorKind::Scan(error) => return Err(error),
            ModuleCallErrorKind::Other(_) => panic!("{}", failure.problem),
        }
    }

    let state = read_state_providers(&root.join(STATE_FILE), &ReadRoot::new(root), tool).unwrap();
    for addr in state.providers {
        tree.requirements.entry(addr.to_string()).or_default();
    }

    Ok(tree)
}

fn is_dynamic(got: &Result<Tree, ScanError>) -> Result<(), String> {
    match got {
        Ok(tree) if !tree.dynamic.is_empty() => Ok(()),
        other => Err(format!("expected a dynamic source, got {other:?}")),
    }
}

fn compare(case: &Value, got: &Result<Tree, ScanError>) -> Result<(), String> {
    let errors = expected_errors(case);
    if errors.iter().any(|error| NOT_CONSTANT.contains(&error.as_str())) {
        return is_dynamic(got);
    }

    match got {
        Err(error) => {
            let names = error_names(error);
            if errors.iter().all(|error| names.contains(&error.as_str())) && case["ok"] == false {
                Ok(())
            } else {
                Err(format!("got {names:?} ({error}), expected {errors:?}"))
            }
        }
        Ok(tree) if case["ok"] == false => {
            let got: Vec<String> = tree.errors.iter().map(ToString::to_string).collect();
            check_eq(&got, &errors)
        }
        Ok(tree) if !tree.errors.is_empty() || !tree.dynamic.is_empty() => {
            Err(format!("refused: {tree:?}"))
        }
        Ok(tree) => compare_tree(case, tree),
    }
}

fn compare_tree(case: &Value, tree: &Tree) -> Result<(), String> {
    if let Some(expected) = case["required_providers"].as_object() {
        let (built_in, installable): (Vec<_>, Vec<_>) =
            expected.iter().partition(|(_, constraints)| constraints.is_null());
        let to_strings = |(addr, constraints): &(&String, &Value)| {
            ((*addr).clone(), constraints.as_str().unwrap().to_owned())
        };
        let got = tree.requirements.iter().map(|(addr, all)| (addr.clone(), all.to_string()));
        check_eq(&got.collect::<BTreeMap<_, _>>(), &installable.iter().map(to_strings).collect())?;
        check_eq(&tree.built_in, &built_in.into_iter().map(|(addr, _)| addr.clone()).collect())?;
    }

    if let Some(expected) = case["module_calls"].as_object() {
        let to_strings =
            |(key, source): (&String, &Value)| (key.clone(), source.as_str().unwrap().to_owned());
        check_eq(&tree.calls, &expected.iter().map(to_strings).collect())?;
    }

    Ok(())
}

/// The names that the vectors use for the problems in `error`.
fn error_names(error: &ScanError) -> Vec<&'static str> {
    match error {
        ScanError::Directory { .. } => vec!["module_dir_missing"],
        ScanError::Invalid { problems, .. } => {
            problems.iter().flat_map(|problem| problem_names(&problem.message)).copied().collect()
        }
    }
}

/// The names of the first entry whose text is in `message`.
fn problem_names(message: &str) -> &'static [&'static str] {
    const NAMES: [(&str, &[&str]); 14] = [
        ("syntax error: ", &["syntax_error"]),
        ("must be an object or a list of objects", &["json_shape"]),
        ("must be in a `terraform` block", &["required_providers_not_in_terraform_block"]),
        ("only one `required_providers` block", &["duplicate_required_providers"]),
        ("is not an argument of a provider requirement", &["required_providers_unknown_key"]),
        ("` is invalid: ", &["provider_source_bad", "provider_type_prefix"]),
        ("is the legacy address", &["legacy_provider_address"]),
        ("constraint must be a constant string", &["constraint_not_string"]),
        ("is not a version constraint for providers", &["constraint_bad_for_providers"]),
        ("is not a version constraint", &["constraint_bad"]),
        ("is not a valid name;", &["module_name_invalid"]),
        (
            "its source is not a registry address",
            &["version_needs_registry_source", "version_on_non_registry"],
        ),
        ("must have a local or registry source", &["test_module_source_kind"]),
        ("does not override anything", &["override_without_base"]),
    ];

    NAMES.iter().find(|(text, _)| message.contains(text)).map_or(&[], |(_, names)| names)
}
