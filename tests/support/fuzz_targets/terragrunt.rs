//! The files of a Terragrunt unit.

use std::fs;

use provender_configuration::{ModuleWalk, RootModule, ToolChoice, UnitEnvironment};
use provender_foundation::address::Tool;
use provender_settings::Environment;

use super::errors::ok_or_render;

/// The content of a file beside the repository.
const SECRET: &str = "q7vk2m9xw4zt8r";

pub(super) mod seeds {
    use super::super::corpus::literal;

    pub(in super::super) fn terragrunt_unit() -> Vec<Vec<u8>> {
        literal(&[
            r#"terraform { source = "tfr:///acme/vpc/aws//sub?version=1.0.0" }"#,
            r#"terraform { source = "${get_repo_root()}/module" }"#,
            r#"terraform { source = "git::https://a.test/${file("../../secret")}.git" }"#,
            r#"terraform { source = try(run_cmd("a"), dependency.b.outputs.c, get_env("D", "e")) }"#,
            r#"{"locals": {"a": "module"}, "terraform": {"source": "../${local.a}"}}"#,
            concat!(
                r#"include "root" {
                  path           = find_in_parent_folders("root.hcl")
                  expose         = true
                  merge_strategy = "deep"
                }
                terraform { source = "${include.root.locals.base}//${path_relative_to_include()}" }"#,
                "\0",
                r#"locals { base = "git::https://a.test/${basename(get_terragrunt_dir())}.git" }
                generate "provider" {
                  path      = "provider.tf"
                  if_exists = "overwrite"
                  contents  = <<-END
                    provider "aws" { alias = "${local.base}" }
                  END
                }"#,
            ),
            concat!(
                r#"locals { root = read_terragrunt_config("../root.hcl") }
                terraform { source = local.root.locals.source }"#,
                "\0",
                r#"locals {
                  unit   = read_terragrunt_config("unit/terragrunt.hcl", {})
                  source = yamldecode("a: [../module]").a[0]
                }"#,
            ),
        ])
    }
}

/// The input is the unit's file, and after a zero byte the `root.hcl` above it. No source may
/// contain a file from outside the repository (promise 5).
pub(super) fn terragrunt_unit(input: &[u8]) {
    let mut parts = input.splitn(2, |byte| *byte == 0);
    let unit = parts.next().unwrap_or_default();
    let included = parts.next().unwrap_or_default();
    let name = if unit.starts_with(b"{") { "terragrunt.hcl.json" } else { "terragrunt.hcl" };

    let parent = tempfile::tempdir().expect("a temporary directory can be made");
    let repository = parent.path().join("repository");
    let unit_dir = repository.join("unit");
    for (path, content) in [
        (parent.path().join("secret"), SECRET.as_bytes()),
        (repository.join(".git/HEAD"), b"".as_slice()),
        (repository.join("module/main.tf"), b"".as_slice()),
        (repository.join("root.hcl"), included),
        (unit_dir.join(name), unit),
    ] {
        fs::create_dir_all(path.parent().expect("it has a directory")).expect("it is writable");
        fs::write(path, content).expect("it is writable");
    }

    let root = RootModule::new(unit_dir, &Environment::default(), ToolChoice::explicit(Tool::Tofu))
        .with_detected_kind(&UnitEnvironment::default());
    let Some(mut walk) = ok_or_render(ModuleWalk::start(&root, &root.inputs())) else { return };

    let is_in_input = String::from_utf8_lossy(input).contains(SECRET);
    walk.run(|call| {
        assert!(is_in_input || !call.source.to_string().contains(SECRET));
        None
    });
}
