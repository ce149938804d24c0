//! Entries of providers that the configuration no longer requires: `lock`, `lock --check` and
//! `install --locked` agree on them.

use std::fs;

use provender_test_support::ProviderSpec;
use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::{ENCRYPTED_STATE, Fixture, run_line, run_lock};
use provender_test_support::fixtures::names::{HOST, LINUX, LOCK_FILE, MACOS};
use provender_test_support::fixtures::remote_module::{
    registry_with_remote_module, remote_module_call,
};
use serde_json::json;

/// A root module that has locked `acme/net` and `acme/dns`, and now requires only the first.
fn fixture_with_unused_provider() -> Fixture {
    let providers = ["acme/net", "acme/dns"].map(|name| ProviderSpec::new(name).version("1.0.0"));
    let fixture = Fixture::with_providers(providers);
    fixture.root([("acme/net", ""), ("acme/dns", "")]);
    run_lock(&fixture, &[]).expect_code(0);
    fixture.root([("acme/net", "")]);
    fixture
}

fn is_locked(fixture: &Fixture) -> bool {
    fixture.lock_file().unwrap().contains("acme/dns")
}

/// A state with a resource of `acme/dns`.
fn state() -> String {
    let resource = json!({"provider": format!("provider[\"{HOST}/acme/dns\"]")});
    json!({"version": 4, "resources": [resource]}).to_string()
}

#[test]
fn lock_removes_and_names_an_unused_provider() {
    let fixture = fixture_with_unused_provider();
    run_lock(&fixture, &["--check"]).expect_failure(exit_code::DIFFERENCE, "no longer required");
    fixture.install(["--locked"]).expect_failure(exit_code::DIFFERENCE, "no longer required");

    let outcome = run_lock(&fixture, &[]).expect_code(0);
    assert!(outcome.stderr.contains(&format!("removed `{HOST}/acme/dns`")), "{outcome}");
    assert!(!is_locked(&fixture));

    run_lock(&fixture, &["--check"]).expect_code(0);
    fixture.install(["--locked"]).expect_code(0);
}

#[test]
fn only_prune_removes_a_provider_that_may_be_needed() {
    let cases = [
        ("backend.tf", "terraform {\n  backend \"s3\" {}\n}\n".to_owned(), "the state may"),
        ("backend.tf", "terraform {\n  backend \"local\" {}\n}\n".to_owned(), "the state may"),
        ("terraform.tfstate.d/dev/terraform.tfstate", state(), "the workspace `dev`"),
        ("terraform.tfstate.d/dev/terraform.tfstate", "{".to_owned(), "the state may"),
        ("terraform.tfstate", ENCRYPTED_STATE.to_owned(), "the state may"),
        ("terraform.tfstate.d/dev/terraform.tfstate", ENCRYPTED_STATE.to_owned(), "the state may"),
        ("tests/slow/a.tftest.hcl", String::new(), "another `-test-directory`"),
    ];

    for (file, text, reason) in cases {
        let fixture = fixture_with_unused_provider();
        fixture.cx.write(file, text);

        let outcomes = [
            run_lock(&fixture, &["--check"]),
            fixture.install(["--locked"]),
            run_lock(&fixture, &[]),
        ];
        for outcome in outcomes {
            let outcome = outcome.expect_code(0);
            assert!(outcome.stderr.contains(reason), "{file}: {outcome}");
            assert!(outcome.stderr.contains("`init -lockfile=readonly` will fail"), "{outcome}");
        }
        assert!(is_locked(&fixture), "{file}");

        run_lock(&fixture, &["--prune"]).expect_code(0);
        assert!(!is_locked(&fixture), "{file}");
    }
}

#[test]
fn hint_prunes_only_the_root_modules_whose_unused_provider_fails_the_check() {
    let fixture = fixture_with_unused_provider();
    for dir in ["dev", "prod"] {
        fixture.cx.write(&format!("envs/{dir}/.terraform.lock.hcl"), fixture.lock_file().unwrap());
        fixture.cx.write(&format!("envs/{dir}/main.tf"), fixture.cx.read("main.tf"));
    }

    // `prod` keeps `acme/dns` for its state, and fails for another reason.
    let without_net = fixture.lock_file().unwrap().replace("acme/net", "acme/old");
    fixture.cx.write("envs/prod/.terraform.lock.hcl", without_net);
    fixture.cx.write("envs/prod/backend.tf", "terraform {\n  backend \"s3\" {}\n}\n");

    for [command, option] in [["lock", "--check"], ["install", "--locked"]] {
        let outcome =
            fixture.run([command, option, "-r", "-C", "envs"]).expect_code(exit_code::DIFFERENCE);
        let hint = outcome.stderr.lines().find(|line| line.starts_with("hint: ")).unwrap();

        let pruning: Vec<_> = hint.split('`').filter(|span| span.contains("--prune")).collect();
        assert!(hint.contains("`provender lock --recursive "), "{outcome}");
        assert_eq!(pruning.len(), 1, "{outcome}");
        assert!(pruning[0].starts_with("provender lock --root dev --prune"), "{outcome}");
    }
}

#[test]
fn lock_adds_a_provider_that_only_the_selected_state_needs() {
    let fixture = fixture_with_unused_provider();
    fixture.cx.write("terraform.tfstate", state());
    run_lock(&fixture, &["--check"]).expect_code(0);

    fs::remove_file(fixture.cx.work_dir().join(".terraform.lock.hcl")).unwrap();
    run_lock(&fixture, &["--prune"]).expect_code(0);

    assert!(is_locked(&fixture));
    fixture.install(["--locked"]).expect_code(0);
}

#[test]
fn providers_lock_keeps_unused_providers() {
    let fixture = fixture_with_unused_provider();
    fixture.run(["providers", "lock", &format!("-platform={LINUX}")]).expect_code(0);
    assert!(is_locked(&fixture));
}

#[test]
fn install_keeps_an_entry_that_an_encrypted_state_may_need() {
    let fixture = fixture_with_unused_provider();
    fixture.cx.write("terraform.tfstate", ENCRYPTED_STATE);

    let outcome = fixture.install([]).expect_code(0);

    assert!(!outcome.stderr.contains("warning"), "{outcome}");
    assert!(is_locked(&fixture));
}

#[test]
fn install_names_the_entry_that_it_removes() {
    let fixture = fixture_with_unused_provider();

    let outcome = fixture.install([]).expect_code(0);

    assert!(outcome.stderr.contains(&format!("removed `{HOST}/acme/dns`")), "{outcome}");
    assert!(!is_locked(&fixture));
}

#[test]
fn checks_demand_a_further_platform_only_for_a_provider_in_use() {
    for has_remote_module in [false, true] {
        let fixture = registry_with_remote_module();
        for name in ["acme/used", "acme/unused"] {
            fixture.registry.publish(&ProviderSpec::new(name).version("1.0.0"));
        }
        if has_remote_module {
            fixture.cx.write("calls.tf", remote_module_call());
        }
        fixture.root([("acme/used", ""), ("acme/unused", "")]);
        fixture.backend_in(".");
        run_lock(&fixture, &[]).expect_code(0);
        let run = |line: &str| run_line(&fixture, &format!("{line} --platform {LINUX},{MACOS}"));
        run("mirror --root . --to m").expect_code(0);

        // `init` writes such entries behind a mirror.
        let text = fixture.lock_file().unwrap();
        let lines: Vec<_> = text.lines().filter(|line| !line.contains("\"zh:")).collect();
        fixture.cx.write(LOCK_FILE, lines.join("\n") + "\n");
        fixture.root([("acme/used", "")]);

        let checks =
            ["verify --registry", "verify --registry --mirror m", "mirror verify m --root ."];
        for check in checks {
            let outcome = run(check).expect_code(exit_code::DIFFERENCE);
            assert!(!outcome.stdout.contains("acme/unused"), "{outcome}");
        }

        run("lock").expect_code(0);
        for check in checks {
            run(check).expect_code(0);
        }
    }
}
