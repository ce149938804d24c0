//! `module-source.json`: module sources of both tools, classified and normalised.
//!
//! In some cases, OpenTofu asks Bitbucket for the type of a repository while parsing. We assume git,
//! and so get the same result as Terraform.

use provender_foundation::address::{ModuleSource, ModuleSourceError, Tool};
use provender_test_support::vectors::cases;
use serde_json::Value;

use super::support::{Report, check_eq, text_at};

#[test]
fn module_sources_parse_as_in_the_tools() {
    let mut report = Report::new("module-source.json");
    for case in cases("module-source.json") {
        let name = format!("{} ({})", text_at(&case, "input"), text_at(&case, "mode"));
        let outcome = source(&case, Tool::Terraform, &case).and_then(|()| {
            let mut expected = case.clone();
            for (key, value) in case["opentofu"].as_object().into_iter().flatten() {
                expected[key] = value.clone();
            }
            source(&case, Tool::Tofu, &expected).map_err(|error| format!("tofu: {error}"))
        });
        report.case(&name, outcome);
    }

    report.finish();
}

fn source(case: &Value, tool: Tool, expected: &Value) -> Result<(), String> {
    let input = text_at(case, "input");
    let parsed = match text_at(case, "mode") {
        "any" => ModuleSource::parse(input, tool),
        "registry_only" => ModuleSource::parse_versioned(input, tool),
        other => panic!("unknown mode `{other}`"),
    };

    match parsed {
        Err(error) if text_at(expected, "kind") == "error" => {
            check_eq(&error_kind(&error), &text_at(expected, "error"))
        }
        Err(error) => Err(format!("refused: {error}")),
        Ok(source) => {
            check_eq(&source.to_string().as_str(), &text_at(expected, "normalized"))?;
            parts(&source, tool, expected)
        }
    }
}

fn parts(source: &ModuleSource, tool: Tool, expected: &Value) -> Result<(), String> {
    let parts = &expected["parts"];
    match source {
        ModuleSource::Local(path) => {
            check_eq(&"local", &text_at(expected, "kind"))?;
            check_eq(&path.as_str(), &text_at(parts, "path"))
        }
        ModuleSource::Registry(module) => {
            check_eq(&"registry", &text_at(expected, "kind"))?;
            let host = match text_at(parts, "host") {
                "registry.terraform.io" => {
                    expected["normalized"].as_str().and_then(|address| address.split('/').next())
                }
                host => Some(host),
            };
            check_eq(&Some(module.addr.hostname().for_display()), &host)?;
            check_eq(&module.addr.namespace(), &text_at(parts, "namespace"))?;
            check_eq(&module.addr.name(), &text_at(parts, "name"))?;
            check_eq(&module.addr.target_system(), &text_at(parts, "system"))?;
            check_eq(&module.subdir.as_str(), &text_at(parts, "subdir"))
        }
        ModuleSource::Remote(module) => {
            check_eq(&"remote", &text_at(expected, "kind"))?;
            check_eq(&module.package(), &text_at(parts, "package"))?;
            check_eq(&module.subdir(), &text_at(parts, "subdir"))?;
            check_eq(&module.getter().name(), &text_at(parts, "getter"))?;

            let supported = match tool {
                Tool::Terraform => &parts["getter_supported_by_terraform"],
                Tool::Tofu => &parts["getter_supported_by_opentofu"],
            };
            check_eq(&Some(module.has_getter(tool)), &supported.as_bool())
        }
    }
}

/// The name that the cases use for `error`.
fn error_kind(error: &ModuleSourceError) -> &'static str {
    match error {
        ModuleSourceError::Empty => "empty_source",
        ModuleSourceError::Unrecognised(_) => "unrecognised_source",
        ModuleSourceError::SubdirOutside(_) => "subdir_escapes_package",
        ModuleSourceError::MalformedShorthand { form, .. } if form.contains("github.com") => {
            "github_needs_owner_and_repo"
        }
        ModuleSourceError::MalformedShorthand { form, .. } if form.contains("googleapis") => {
            "bad_gcs_url"
        }
        ModuleSourceError::MalformedShorthand { form, .. } if form.contains("S3") => "bad_s3_url",
        ModuleSourceError::MalformedShorthand { .. } | ModuleSourceError::UnusualShorthand(_) => {
            "another shorthand"
        }
        ModuleSourceError::WrongPartCount(_) => "registry_component_count",
        ModuleSourceError::LocalPath(_) => "registry_local_path",
        ModuleSourceError::InvalidHost { .. } => "registry_bad_host",
        ModuleSourceError::PunycodeHost { .. } => "registry_punycode_host",
        ModuleSourceError::HostWithoutDot { .. } => "registry_host_needs_dot",
        ModuleSourceError::ReservedHost { .. } => "registry_reserved_host",
        ModuleSourceError::TooFewAfterHost(_) => "registry_missing_component_after_host",
        ModuleSourceError::InvalidNamespace { .. } => "registry_bad_namespace",
        ModuleSourceError::InvalidName { .. } => "registry_bad_name",
        ModuleSourceError::InvalidTargetSystem { .. } => "registry_bad_system",
        ModuleSourceError::SubdirInFragment(_) => "subdir_in_fragment",
        ModuleSourceError::HasQuery(_) => "registry_query_not_allowed",
    }
}
