//! No route or refusal costs a unit its local state.

use std::fs;

use provender_test_support::archive::archive_file;
use provender_test_support::fixtures::real_tool::publish_module_version;
use provender_test_support::repository::git;
use provender_test_support::tree;

use super::terragrunt_gate::{deny, exec};
use super::terragrunt_mirror::{Origins, deny_in_mirror, module};

fn has_state(origins: &Origins, dir: &str) -> bool {
    let names = tree::names(&origins.context().work_dir().join(dir));
    names.iter().any(|name| name.ends_with("app/terraform.tfstate"))
}

/// Each unit is applied at `v1`, and then takes one route or meets one refusal.
fn assert_state_survives(options: &str, has_store: bool) {
    let Some(mut origins) = Origins::new() else { return };
    if !has_store {
        origins.live.base.context.env("TG_NO_CAS", "true");
    }
    let release = |tag: &str| origins.modules.commit([("app/main.tf", &module(tag))], tag);
    let rule = |tag: &str| format!("{}/modules@{tag}", origins.git_host.host());
    for tag in ["v2.0.0", "v3.0.0", "v4.0.0", "v5.0.0"] {
        release(tag);
        origins.write_unit(&format!("seed/{tag}"), &origins.git_source(tag), "");
    }
    origins.write_unit("seed/main", &origins.git_source("main"), "");
    origins.write_unit("seed/v1", &origins.git_source("v1"), "");
    origins.lock_and_mirror(&[]);
    deny_in_mirror(&origins, &[&rule("v3.0.0")]);

    let commit = release("v6.0.0");
    let routes =
        ["v2.0.0", "v3.0.0", "v4.0.0", "v5.0.0", "v6.0.0", &commit, "main", "refs/heads/main", ""];
    let write_units = |group: &str, is_moved: bool| {
        for (index, reference) in routes.iter().enumerate() {
            let source = origins.git_source(if is_moved { reference } else { "v1" });
            origins.write_unit(&format!("{group}/{index}"), source.trim_end_matches("?ref="), "");
        }
    };
    for group in ["alone", "shim"] {
        write_units(group, false);
        let line = ["run", "--all", "--working-dir", group, "--", "apply", "-auto-approve"];
        origins.context().run_program(&origins.live.terragrunt, line).expect_code(0);
        write_units(group, true);
    }
    origins.live.base.provender(&["lock", "-r", "-C", "shim"]);
    deny(&origins, &rule("v4.0.0"));
    git(&origins.modules.bare, &["tag", "--force", "v5.0.0", "v1"]);

    for (index, reference) in routes.iter().enumerate() {
        let outcome =
            exec(&origins, &format!("{options}-- terragrunt plan --working-dir shim/{index}"));
        if !has_state(&origins, &format!("shim/{index}")) {
            let alone = format!("alone/{index}");
            origins
                .context()
                .run_program(&origins.live.terragrunt, ["plan", "--working-dir", &alone]);
            assert!(!has_state(&origins, &alone), "{reference}: {outcome}");
        }
        assert!(
            outcome.code == 0 || !["v2.0.0", "v6.0.0", "main"].contains(reference),
            "{outcome}"
        );
    }
}

#[test]
fn state_survives_with_a_mirror() {
    for has_store in [true, false] {
        assert_state_survives("--mirror ../mirror ", has_store);
    }
}

#[test]
fn state_survives_without_a_mirror() {
    for has_store in [true, false] {
        assert_state_survives("", has_store);
    }
}

/// What the mirror does with the next release of a unit. Its origin always has that.
const RELEASES: [(&str, &str); 8] = [
    ("tfr", "has"),
    ("tfr", "denies"),
    ("tfr", "lacks"),
    ("tfr", "loses"),
    ("tfr", "damages"),
    ("git", "has"),
    ("git", "denies"),
    ("git", "lacks"),
];

/// Each unit is applied, and moves to one of [`RELEASES`]. Then it is planned, or only read as a
/// dependency.
fn assert_state_survives_the_mirror(options: &str, is_dependency: bool) {
    let Some(origins) = Origins::new() else { return };
    let context = origins.context();
    let source = |kind: &str, minor: usize| match kind {
        "tfr" => format!("tfr:///acme/app/any//app?version=1.{minor}.0"),
        _ => origins.git_source(&format!("v1.{minor}.0")),
    };
    let publish = |minor: usize, kind: &str| {
        let version = format!("1.{minor}.0");
        let text = module(&version);
        if kind == "tfr" {
            publish_module_version(
                &origins.registry,
                "acme/app/any",
                &version,
                &[archive_file("app/main.tf", &text)],
            );
        } else {
            origins.modules.commit([("app/main.tf", &text)], &format!("v{version}"));
        }
    };
    let run = |line: &str| exec(&origins, &format!("--mirror ../mirror {line}"));

    publish(0, "git");
    for (minor, (kind, _)) in (1..).zip(RELEASES) {
        origins.write_unit(&format!("units/{minor}"), &source(kind, 0), "");
    }
    origins.lock_and_mirror(&[]);
    run("-- terragrunt run --all -- apply -auto-approve").expect_code(0);

    let mut rules = Vec::new();
    for (minor, (kind, action)) in (1..).zip(RELEASES) {
        let dir = format!("units/{minor}");
        publish(minor, kind);
        origins.write_unit(&dir, &source(kind, minor), "");
        origins.live.base.provender(&["lock", "--root", &dir]);
        if action != "lacks" {
            origins.live.base.provender(&["mirror", "--root", &dir, "--to", "../mirror"]);
        }

        let archive = context.path(&format!(
            "mirror/modules/registry.terraform.io/acme/app/any/1.{minor}.0/module.zip"
        ));
        match (kind, action) {
            ("tfr", "denies") => rules.push(format!("acme/app/any@1.{minor}.0")),
            (_, "denies") => {
                rules.push(format!("{}/modules@v1.{minor}.0", origins.git_host.host()));
            }
            (_, "loses") => fs::remove_file(archive).unwrap(),
            (_, "damages") => {
                fs::remove_file(&archive).and_then(|()| fs::write(archive, "x")).unwrap();
            }
            _ => {}
        }

        let block = format!(
            "dependency \"a\" {{\n  config_path = \"../../{dir}\"\n}}\ninputs = dependency.a.outputs\n"
        );
        context.write(&format!("users/{minor}/terragrunt.hcl"), block);
        context.write(&format!("users/{minor}/main.tf"), "");
    }
    deny_in_mirror(&origins, &rules.iter().map(String::as_str).collect::<Vec<_>>());

    let group = if is_dependency { "users" } else { "units" };
    for (minor, (kind, action)) in (1..).zip(RELEASES) {
        let outcome = run(&format!("{options}-- terragrunt plan --working-dir {group}/{minor}"));

        assert!(has_state(&origins, &format!("units/{minor}")), "{kind} {action}: {outcome}");
        let passes = action == "has" || (action != "denies" && options.is_empty());
        assert_eq!(outcome.code == 0, passes, "{kind} {action}: {outcome}");
    }
    run(&format!("{options}-- terragrunt render --working-dir units/3")).expect_code(0);
}

#[test]
fn state_survives_what_the_mirror_cannot_supply() {
    assert_state_survives_the_mirror("", false);
}

#[test]
fn state_of_a_dependency_survives_what_the_mirror_cannot_supply() {
    assert_state_survives_the_mirror("", true);
}

#[test]
fn state_survives_offline() {
    assert_state_survives_the_mirror("--offline ", false);
}

#[test]
fn state_of_a_dependency_survives_offline() {
    assert_state_survives_the_mirror("--offline ", true);
}
