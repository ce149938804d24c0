//! Files of a user's repositories and home: configurations, states, CLI configurations.

use std::fs;

use provender_configuration::{ModuleKind, read_state_providers, scan_module};
use provender_foundation::address::Tool;
use provender_foundation::fs::ReadRoot;
use provender_protocols::credentials::Credentials;
use provender_settings::{CliConfig, Environment, environment, hcl1};
use tempfile::TempDir;

use super::errors::ok_or_render;

pub(super) mod seeds {
    //! Seeds from the vectors. The seeds for states are written by hand.

    use super::super::corpus::{literal, vector_texts};

    pub(in super::super) fn module_configuration() -> Vec<Vec<u8>> {
        // With `can`, an expression that fails does not prevent the evaluation of later ones.
        let wrap_in_can = |expression: &Vec<u8>| [b"can(", &expression[..], b"),\n"].concat();
        let call = |expressions: &[Vec<u8>]| {
            let expressions: Vec<u8> = expressions.iter().flat_map(wrap_in_can).collect();
            [b"module \"m\" {\n  source = [\n", &expressions[..], b"]\n}\n"].concat()
        };

        let expressions = vector_texts(&["expressions.json"]);
        let sources = expressions.chunks(20).map(call);
        let files = vector_texts(&["config-scan.json"]).into_iter();
        files.chain(sources).collect()
    }

    pub(in super::super) fn state() -> Vec<Vec<u8>> {
        literal(&[
            r#"{"version":4,"resources":[{"mode":"managed","provider":"provider[\"example.com/acme/net\"]"},{"module":"module.a","provider":"module.a.provider[\"registry.terraform.io/hashicorp/aws\"].x"}]}"#,
            r#"{"version":3,"modules":[{"resources":{"a":{"provider":"provider.aws"}}}]}"#,
            r#"{"encrypted_data":"x","meta":{}}"#,
        ])
    }

    pub(in super::super) fn cli_configuration() -> Vec<Vec<u8>> {
        vector_texts(&[
            "cli-config.json",
            "cli-config-include-exclude.json",
            "credentials-file.json",
        ])
    }
}

const TOOLS: [Tool; 2] = [Tool::Terraform, Tool::Tofu];

/// A directory that holds `input` as each of these files.
fn dir_with_files(input: &[u8], names: &[&str]) -> TempDir {
    let directory = tempfile::tempdir().expect("a temporary directory can be made");
    for name in names {
        fs::write(directory.path().join(name), input).expect("it can be filled");
    }
    directory
}

/// Scans the input as native syntax and as JSON, also as an override file and as a test file.
pub(super) fn module_configuration(input: &[u8]) {
    for (tool, names) in [
        (Tool::Terraform, ["main.tf", "main_override.tf"]),
        (Tool::Tofu, ["main.tofu", "main.tftest.hcl"]),
        (Tool::Terraform, ["main.tf.json", "main.tftest.json"]),
        (Tool::Tofu, ["main.tofu.json", "main_override.tofu.json"]),
    ] {
        let module = dir_with_files(input, &names);
        let _ = ok_or_render(scan_module(module.path(), tool, ModuleKind::Root));
    }
}

pub(super) fn state(input: &[u8]) {
    let directory = dir_with_files(input, &["terraform.tfstate"]);
    let path = directory.path().join("terraform.tfstate");
    for tool in TOOLS {
        let _ = ok_or_render(read_state_providers(&path, &ReadRoot::new(directory.path()), tool));
    }
}

/// Parses the input as HCL 1, and then loads it as a CLI configuration.
pub(super) fn cli_configuration(input: &[u8]) {
    let _ = hcl1::parse(input);

    let directory = dir_with_files(input, &["a.tfrc"]);
    let file = directory.path().join("a.tfrc");
    let file = file.to_str().expect("temporary directories have plain names");
    let variable = (environment::TF_CLI_CONFIG_FILE.to_owned(), file.to_owned());
    let environment = Environment::from_iter([variable]);

    for tool in TOOLS {
        let config = CliConfig::load(tool, &environment, None, directory.path());
        for warning in &config.warnings {
            let _ = warning.to_string();
        }
        let _ = Credentials::new(&environment, &config);
    }
}
