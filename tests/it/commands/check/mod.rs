//! `check`.

#[cfg(unix)]
mod generated;
#[cfg(target_os = "linux")]
mod output;
mod sources;

use std::fs;

use provender_test_support::fixtures::basic::{
    Fixture, net_with_minor_versions, required_providers,
};
use provender_test_support::fixtures::names::{FOREIGN, HOST, LOCK_FILE, MODULE_LOCK};
use provender_test_support::fixtures::real_tool::current_platform;
use provender_test_support::fixtures::remote_module::{
    REMOTE_MODULE_ARCHIVE, change_archive, registry_with_remote_module, remote_module_call,
};
use provender_test_support::registry::paths;
use provender_test_support::repository::git_init;
use provender_test_support::{Outcome, ProviderSpec, exit_code, tree};
use serde_json::json;

const FORGED_H1: &str = "h1:++++++++++++++++++++++++++++++++++++++++++8=";
const FORGED_ZH: &str = "zh:ffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff";

/// A repository whose root modules `dev` and `prod` have locked a provider and a module.
fn locked_repository() -> Fixture {
    let fixture = registry_with_remote_module();
    fixture.registry.publish(&net_with_minor_versions());
    git_init(&fixture.cx.work_dir());

    for dir in ["dev", "prod"] {
        fixture.root_in(dir, [("acme/net", "1.0.0")]);
        fixture.backend_in(dir);
        fixture.cx.write(&format!("{dir}/far.tf"), remote_module_call());
    }

    fixture.run(["lock", "--recursive"]).expect_code(0);
    fixture
}

/// Adds a hash to the first entry of the lock file in `dir`, and keeps the list sorted.
fn forge(fixture: &Fixture, dir: &str, hash: &str) {
    let path = format!("{dir}/{LOCK_FILE}");
    let text = fixture.cx.read(&path);

    let forged = if hash.starts_with("h1:") {
        text.replacen("hashes = [\n", &format!("hashes = [\n    \"{hash}\",\n"), 1)
    } else {
        text.replacen("\n  ]", &format!("\n    \"{hash}\",\n  ]"), 1)
    };
    fixture.cx.write(&path, forged);
}

fn remove(fixture: &Fixture, path: &str) {
    tree::remove_path(&fixture.cx.work_dir().join(path));
}

fn hints(outcome: &Outcome) -> Vec<&str> {
    outcome.stderr.lines().filter_map(|line| line.strip_prefix("hint: ")).collect()
}

#[test]
fn each_package_is_downloaded_once_and_the_checkout_is_unchanged() {
    let fixture = locked_repository();
    fs::remove_dir_all(fixture.cx.cache()).unwrap();
    fixture.registry.clear_requests();
    let before = tree::tree_with_digests(&fixture.cx.work_dir());

    fixture.run(["check"]).expect_code(0);

    assert_eq!(tree::tree_with_digests(&fixture.cx.work_dir()), before);
    let provider = paths::archive("acme/net", "1.0.0", &current_platform());
    for path in [provider.as_str(), REMOTE_MODULE_ARCHIVE] {
        assert_eq!(fixture.registry.requests_for(path).len(), 1, "{path}");
    }
}

#[test]
fn one_command_repairs_all_stale_files() {
    let fixture = locked_repository();
    fixture.root_in("dev", [("acme/net", "1.1.0"), ("acme/dns", "")]);
    remove(&fixture, &format!("dev/{MODULE_LOCK}"));
    remove(&fixture, &format!("prod/{LOCK_FILE}"));
    remove(&fixture, "prod/far.tf");

    let outcome = fixture.run(["check"]).expect_code(exit_code::DIFFERENCE);
    let [hint] = hints(&outcome)[..] else { panic!("{outcome}") };

    let command = hint.split('`').nth(1).unwrap();
    fixture.cx.run(command.split(' ').skip(1)).expect_code(0);
    fixture.run(["check"]).expect_code(0);
}

#[test]
fn wrong_hash_decides_the_exit_code_and_hides_no_stale_file() {
    for hash in [FORGED_H1, FORGED_ZH] {
        let fixture = locked_repository();
        fixture.root_in("dev", [("acme/net", "1.1.0")]);
        forge(&fixture, "prod", hash);

        let outcome = fixture.run(["check", "--json"]).expect_code(exit_code::VERIFICATION);

        let result = outcome.result();
        assert_eq!(result["findings"][0]["got"], hash);
        assert_eq!(result["failed_roots"], json!(["dev", "prod"]));
        let errors = outcome.errors();
        let codes: Vec<_> = errors.as_array().unwrap().iter().map(|it| &it["exit_code"]).collect();
        assert_eq!(codes, [exit_code::VERIFICATION, exit_code::DIFFERENCE], "{outcome}");
    }
}

#[test]
fn cached_module_does_not_hide_a_replaced_one() {
    let fixture = locked_repository();
    change_archive(&fixture);
    fixture.run(["lock", "--check", "--recursive"]).expect_code(0);

    fixture.run(["check"]).expect_code(exit_code::VERIFICATION);

    // An invalid dependency lock file does not hide it either.
    fixture.cx.write(&format!("dev/{LOCK_FILE}"), "<<<<<<< HEAD\n");
    fixture.run(["check", "--root", "dev"]).expect_code(exit_code::VERIFICATION);
}

#[test]
fn only_the_command_line_narrows_the_comparison_of_hashes() {
    let fixture = locked_repository();
    forge(&fixture, "prod", FORGED_H1);
    let rules = "recursive = false\nexclude = [\"prod\"]\n";
    fixture.cx.write("provender.hcl", rules);
    let outside = fixture.cx.path("ci.hcl");
    fs::write(&outside, rules).unwrap();

    for whole in [&["check"][..], &["check", "."], &["check", "./prod"]] {
        fixture.cx.run(whole).expect_code(exit_code::VERIFICATION);
    }
    for narrowed in [["--exclude", "prod"], ["--root", "dev"], ["--chdir", "dev"]] {
        fixture.cx.run(["check"].iter().chain(&narrowed)).expect_code(0);
    }
    fixture.run(["check", "--config", outside.to_str().unwrap()]).expect_code(0);
}

#[test]
fn provider_that_this_machine_cannot_install_fails() {
    let foreign = ProviderSpec::new("acme/net").version("1.0.0").platforms([FOREIGN]);
    let fixture = Fixture::with_providers([foreign]);
    fixture.root([("acme/net", "")]);
    fixture.cx.write("provender.hcl", format!("platforms = [\"{FOREIGN}\"]\n"));
    fixture.run(["lock"]).expect_code(0);
    fixture.run(["verify", "--registry"]).expect_code(0);

    fixture.run(["check"]).expect_failure(exit_code::NOT_FOUND, "cannot install");
}

#[test]
fn module_sources_get_only_allowed_variables() {
    let mut fixture = registry_with_remote_module();
    fixture.cx.env("TF_VAR_name", "far");
    fixture.cx.env("PROVENDER_TOOL", "tofu");
    let call = format!("module \"far\" {{\n  source = \"{HOST}/acme/${{var.name}}/any\"\n}}\n");
    fixture.cx.write("main.tf", required_providers([]) + "variable \"name\" {}\n" + &call);
    fixture.run(["lock"]).expect_code(0);
    fixture.run(["check", "--allow-env", "TF_VAR_name"]).expect_code(0);

    // A pull request can also delete the module lock.
    for _ in 0..2 {
        fixture.registry.clear_requests();
        let outcome = fixture.run(["check"]);

        assert!(outcome.code != 0 && outcome.stderr.contains("--allow-env"), "{outcome}");
        assert!(!fixture.registry.request_lines().concat().contains("/far/"));
        remove(&fixture, MODULE_LOCK);
    }
}
