//! `mirror`, `mirror verify` and `mirror prune` agree on project files, platforms and gaps.

use provender_test_support::fixtures::basic::{Fixture, run_line};
use provender_test_support::fixtures::module_mirror::{app_address, registry_with_app_module};
use provender_test_support::fixtures::names::{HOST, LINUX, LOCK_FILE};
use provender_test_support::fixtures::provider_mirror::{expire_requests, run_prune};
use provender_test_support::fixtures::verify::reported_problems;
use provender_test_support::module::call;
use provender_test_support::{ProviderSpec, TestRegistry, TestServer, exit_code, symlink};

pub(in crate::commands) fn block(constraint: &str) -> String {
    format!("provider \"{HOST}/acme/net\" {{ versions = \"{constraint}\" }}\n")
}

pub(in crate::commands) fn listed_versions(fixture: &Fixture) -> Vec<&'static str> {
    let exists = |version: &&str| fixture.mirrored("net").join(format!("{version}.json")).exists();
    ["1.0.0", "1.1.0", "2.0.0"].into_iter().filter(exists).collect()
}

/// A mirror with three versions that nothing has requested for long.
fn with_unused_versions() -> Fixture {
    let fixture = Fixture::standard();
    fixture.mirror([&format!("{HOST}/acme/net"), "--all-versions"]).expect_code(0);
    expire_requests(&fixture);
    fixture
}

#[test]
fn packages_of_the_project_file_count_with_recursive_but_not_with_root() {
    let fixture = Fixture::standard();
    fixture.root_in("prod", [("acme/net", "1.0.0")]);
    fixture.cx.write("provender.hcl", block("2.0.0"));

    fixture.mirror(["--root", "prod"]).expect_code(0);
    run_line(&fixture, "mirror verify mirror --root prod").expect_code(0);
    run_line(&fixture, "mirror verify mirror").expect_code(0);

    let outcome =
        run_line(&fixture, "mirror verify mirror -r --json").expect_code(exit_code::DIFFERENCE);
    assert_eq!(reported_problems(&outcome), ["missing 2.0.0 linux_amd64"]);

    fixture.mirror(["--recursive"]).expect_code(0);
    assert_eq!(listed_versions(&fixture), ["1.0.0", "2.0.0"]);
}

#[test]
fn any_stored_match_meets_an_open_selection() {
    let fixture = Fixture::standard();
    fixture.mirror([&format!("{HOST}/acme/net@1.0.0")]).expect_code(0);
    fixture.registry.clear_requests();

    for (constraint, code) in [(">= 1.0.0", 0), (">= 1.1.0", exit_code::DIFFERENCE)] {
        fixture.cx.write("provender.hcl", block(constraint));
        run_line(&fixture, "mirror verify mirror -r").expect_code(code);
    }
    assert_eq!(fixture.registry.request_lines(), [""; 0]);

    run_line(&fixture, "mirror verify mirror -r --fix").expect_code(0);
    assert_eq!(listed_versions(&fixture), ["1.0.0", "2.0.0"]);
}

#[test]
fn verify_requires_a_module_block_with_all_that_it_needs() {
    let fixture = registry_with_app_module();
    fixture.mirror([&format!("{HOST}/acme/net")]).expect_code(0);
    fixture.cx.write(
        "provender.hcl",
        format!("module \"{}\" {{ versions = \"1.0.0\" }}\n", app_address()),
    );

    let outcome = run_line(&fixture, "mirror verify mirror -r").expect_code(exit_code::DIFFERENCE);
    assert!(outcome.stdout.contains(&app_address()), "{outcome}");
    run_line(&fixture, "mirror verify mirror -r --fix").expect_code(0);

    let server = TestServer::serve_directory(&fixture.cx.work_dir().join("mirror"));
    run_line(&fixture, &format!("mirror verify {} -r", server.url("/"))).expect_code(0);

    std::fs::remove_dir_all(fixture.mirrored("dns")).unwrap();
    let outcome = run_line(&fixture, "mirror verify mirror -r").expect_code(exit_code::DIFFERENCE);
    assert!(outcome.stdout.contains("acme/dns"), "{outcome}");
}

#[test]
fn verify_requires_the_platforms_of_the_mirror_that_are_published() {
    let net = ProviderSpec::new("acme/net").platforms([LINUX, "darwin_arm64"]);
    let fixture = Fixture::with_providers([
        net.version("1.0.0").version("2.0.0"),
        ProviderSpec::new("acme/dns").platforms([LINUX]).version("1.0.0"),
    ]);
    fixture.mirror([&format!("{HOST}/acme/net@1.0.0"), "--platform", "all"]).expect_code(0);
    fixture.root([("acme/net", "2.0.0"), ("acme/dns", "1.0.0")]);
    fixture.run(["lock", "--platform", LINUX]).expect_code(0);
    fixture.mirror(["--recursive"]).expect_code(0);

    let server = TestServer::serve_directory(&fixture.cx.work_dir().join("mirror"));
    for targets in ["-r", "--root . --platform all", "--lock .terraform.lock.hcl"] {
        run_line(&fixture, &format!("mirror --to mirror --check {targets}"))
            .expect_failure(exit_code::DIFFERENCE, "it lacks packages");

        for location in ["mirror", &server.url("/")] {
            let outcome = run_line(&fixture, &format!("mirror verify {location} --json {targets}"));
            assert_eq!(reported_problems(&outcome), ["missing 2.0.0 darwin_arm64"], "{outcome}");
        }
    }

    run_line(&fixture, "mirror verify mirror -r --fix").expect_code(0);
    run_line(&fixture, "mirror --to mirror -r --check").expect_code(0);
}

#[test]
fn source_of_a_unit_that_is_neither_computed_nor_locked_is_a_gap() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    fixture.run(["lock", "--platform", LINUX]).expect_code(0);
    fixture.mirror(["--root", "."]).expect_code(0);
    fixture.cx.write(&format!("unit/{LOCK_FILE}"), fixture.cx.read(LOCK_FILE));
    fixture.cx.write("unit/terragrunt.hcl", "terraform {\n  source = get_env(\"SOURCE\")\n}\n");

    for command in ["mirror --to mirror", "mirror verify mirror"] {
        let outcome = run_line(&fixture, &format!("{command} --root unit"))
            .expect_code(exit_code::DIFFERENCE);
        assert!(outcome.stderr.contains("hint: add `--allow-env SOURCE`"), "{outcome}");

        run_line(&fixture, &format!("{command} --root unit --providers-only")).expect_code(0);
    }

    let pruned = run_line(&fixture, "mirror prune mirror --yes --root unit");
    assert!(pruned.code != 0 && pruned.stderr.contains("--allow-env SOURCE"), "{pruned}");
    run_line(&fixture, "mirror prune mirror --yes --root unit --providers-only").expect_code(0);
}

#[test]
fn skipped_directory_is_named_once_unless_an_option_decides() {
    let fixture = Fixture::standard();
    fixture.cx.write("provender.hcl", "");
    fixture.root_in("live", [("acme/net", "1.0.0")]);
    fixture.backend_in("live");
    fixture.root_in("new", [("acme/net", "1.0.0")]);

    for command in ["mirror --to mirror", "mirror verify mirror", "mirror prune mirror --yes"] {
        for (options, count) in [("-r", 1), ("-r --exclude new", 0), ("-r --root new", 0)] {
            let outcome = run_line(&fixture, &format!("{command} {options}")).expect_code(0);
            assert_eq!(outcome.stderr.matches("skipped `new`").count(), count, "{outcome}");
        }
    }
}

#[test]
fn prune_keeps_the_packages_of_a_nested_project_file_without_root_modules() {
    for options in ["-r", "--config ci.hcl"] {
        let fixture = with_unused_versions();
        fixture.cx.write("ci.hcl", "");
        fixture.cx.write("team/provender.hcl", block("1.1.0"));

        run_line(&fixture, &format!("mirror prune mirror --yes {options}")).expect_code(0);

        assert_eq!(listed_versions(&fixture), ["1.1.0"], "{options}");
    }
}

#[test]
fn prune_keeps_what_is_wanted_behind_a_symlink() {
    let fixture = with_unused_versions();
    let dir = fixture.cx.work_dir();
    fixture.cx.write("repo/.git/HEAD", "ref: refs/heads/main\n");
    fixture.root_in("other/envs/prod", [("acme/net", "1.0.0")]);
    fixture.cx.write("other/provender.hcl", block("1.1.0"));
    symlink(dir.join("other"), dir.join("repo/linked")).unwrap();
    symlink(dir.join("repo"), dir.join("other/back")).unwrap();

    run_line(&fixture, "-C repo mirror prune ../mirror -r --yes").expect_code(0);

    assert_eq!(listed_versions(&fixture), ["1.0.0", "1.1.0"]);
}

#[test]
fn prune_removes_nothing_if_a_nested_project_file_is_invalid() {
    let fixture = with_unused_versions();
    fixture.cx.write("provender.hcl", block("1.0.0"));
    fixture.cx.write("team/provender.hcl", "provider {");

    run_prune(&fixture, ["--yes"]).expect_failure(exit_code::USAGE, "cannot use the project file");

    assert_eq!(listed_versions(&fixture).len(), 3);
}

#[test]
fn lock_without_checksums_tells_a_replaced_release_from_another_platform() {
    let net = || ProviderSpec::new("acme/net").version("1.0.0").platforms([LINUX, "darwin_arm64"]);
    let mut fixture = Fixture::with_providers([net()]);
    fixture.root([("acme/net", "1.0.0")]);
    fixture.run(["lock", "--platform", LINUX]).expect_code(0);

    let text = fixture.cx.read(LOCK_FILE);
    let lines = text.split_inclusive('\n').filter(|line| !line.contains("zh:"));
    fixture.cx.write(LOCK_FILE, lines.collect::<String>());

    let outcome = run_line(&fixture, "mirror --to other --platform darwin_arm64").expect_code(0);
    assert!(outcome.stderr.contains("warning: none of the hashes"), "{outcome}");

    let rebuilt = TestRegistry::new([net().payload_size(77)]);
    fixture.cx.config(&rebuilt.host_block(HOST));

    // The first run stores nothing that the second could accept.
    for _ in 0..2 {
        let outcome = fixture.mirror(["--root", "."]).expect_code(exit_code::VERIFICATION);
        assert!(outcome.stderr.contains("so it is not stored"), "{outcome}");
    }
}

#[test]
fn check_names_the_pruned_packages_that_verify_requires() {
    let fixture = registry_with_app_module();
    fixture.cx.write("prod/main.tf", call("app", &app_address()));
    run_line(&fixture, &format!("lock --root prod --platform {LINUX}")).expect_code(0);
    fixture.mirror(["--root", "prod"]).expect_code(0);

    expire_requests(&fixture);
    fixture.root_in("other", [("acme/dns", "1.0.0")]);
    fixture.mirror(["--root", "other"]).expect_code(0);
    run_prune(&fixture, ["--root", "other", "--unused-for", "90d", "--yes"]).expect_code(0);

    let check =
        fixture.mirror(["--root", "prod", "--check", "--json"]).expect_code(exit_code::DIFFERENCE);
    assert_eq!(check.result()["summary"]["would_fetch"], 3, "{check}");

    run_line(&fixture, "mirror verify mirror --root prod")
        .expect_failure(exit_code::DIFFERENCE, "missing");
    fixture.mirror(["--root", "prod"]).expect_code(0);
    fixture.mirror(["--root", "prod", "--check"]).expect_code(0);
}
