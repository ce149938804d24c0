//! What the subcommands of `mirror` share: their names, previews and JSON results.

use provender_test_support::archive::archive_file;
use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::{CONFIG, Fixture, required_providers, run_line};
use provender_test_support::fixtures::names::NET;
use provender_test_support::fixtures::provider_mirror::{
    deny_version, expire_requests, run_prune, with_three_mirrored_versions,
};
use provender_test_support::fixtures::served_mirror::mirror_module_files;
use provender_test_support::tree;

/// Asserts that `--check` fails until the command has run, and that previews change nothing.
#[track_caller]
fn assert_check_fails_until_applied(fixture: &Fixture, line: &str) {
    let before = tree::tree_with_digests(&fixture.cx.work_dir());
    run_line(fixture, &format!("{line} --dry-run")).expect_code(0);
    run_line(fixture, &format!("{line} --check")).expect_code(exit_code::DIFFERENCE);
    assert_eq!(tree::tree_with_digests(&fixture.cx.work_dir()), before, "{line}");

    run_line(fixture, line).expect_code(0);
    run_line(fixture, &format!("{line} --check")).expect_code(0);
}

#[test]
fn word_without_a_namespace_gets_a_suggestion() {
    let fixture = Fixture::standard();

    for (line, hint) in [
        ("mirror prnue", "did you mean `mirror prune`?"),
        ("mirror verfy --fix", "did you mean `mirror verify`?"),
        ("mirror --mirror m list", "write `list` directly after `mirror`"),
        ("mirror aws@5.0.0 --to m", "such as `hashicorp/aws`"),
        ("mirror --from a --to m", "`provender mirror copy --from"),
    ] {
        let refused = run_line(&fixture, line).expect_code(exit_code::USAGE);
        assert!(refused.stderr.contains(hint), "{line}: {refused}");
    }
}

#[test]
fn check_fails_while_packages_are_missing_or_unused() {
    let fixture = with_three_mirrored_versions();
    let export = run_line(&fixture, "mirror export a.tar --mirror mirror --json").result();
    let digest = export["digest"].as_str().unwrap();
    expire_requests(&fixture);

    for line in [
        &format!("mirror {NET} --platform linux_amd64 --mirror added"),
        "mirror copy --from mirror --to copied",
        &format!("mirror import a.tar --digest {digest} --mirror imported"),
        "mirror prune --mirror mirror --unused-for 90d --yes --allow-empty",
    ] {
        assert_check_fails_until_applied(&fixture, line);
    }
}

#[test]
fn check_fails_if_only_a_status_would_change() {
    let fixture = with_three_mirrored_versions();
    let line = format!("mirror {NET} --all-versions --to mirror");

    run_prune(&fixture, ["--yes", "--allow-empty", "--unused-for", "0d"]).expect_code(0);
    assert_check_fails_until_applied(&fixture, &line);

    deny_version(&fixture, "1.2.0");
    assert_check_fails_until_applied(&fixture, &format!("{line} {CONFIG}"));
}

#[test]
fn json_names_the_subcommand_and_has_its_result() {
    let fixture = with_three_mirrored_versions();

    for (line, key) in [
        ("list", "entries"),
        ("verify", "findings"),
        ("prune --unused-for 90d --dry-run", "empties_mirror"),
        ("export a.tar", "digest"),
        ("receipt", "receipt"),
        ("settings https://m.example/", "content"),
    ] {
        let outcome =
            run_line(&fixture, &format!("mirror {line} --mirror mirror --json")).expect_code(0);
        let name = line.split(' ').next().unwrap();

        assert_eq!(outcome.json()["command"], format!("mirror {name}"));
        assert!(!outcome.result()[key].is_null(), "{outcome}");
    }
}

#[test]
fn root_selects_lock_files_for_verify_and_prune() {
    let fixture = with_three_mirrored_versions();
    let required = format!("net = {{ source = \"{NET}\", version = \"1.0.0\" }}");
    let config = format!("terraform {{\n  required_providers {{\n    {required}\n  }}\n}}\n");
    fixture.cx.write("env/main.tf", config);
    run_line(&fixture, "lock -C env --platform linux_amd64").expect_code(0);
    let verify = "mirror verify --mirror mirror --root env --platform linux_amd64";

    run_prune(&fixture, ["--yes", "--unused-for", "0d", "--root", "env"]).expect_code(0);
    run_line(&fixture, verify).expect_code(0);

    run_prune(&fixture, ["--yes", "--unused-for", "0d", "--allow-empty"]).expect_code(0);
    run_line(&fixture, verify).expect_failure(exit_code::DIFFERENCE, "is no longer in this mirror");
}

#[test]
fn mirror_without_targets_takes_only_the_current_root_module() {
    let fixture = Fixture::standard();
    fixture.cx.write("main.tf", required_providers([("acme/net", "1.0.0")]));
    fixture.cx.write("other/main.tf", required_providers([("acme/missing", "")]));

    assert_check_fails_until_applied(&fixture, "mirror --to m --platform linux_amd64");
}

#[test]
fn global_options_may_precede_the_subcommand() {
    let listed =
        run_line(&with_three_mirrored_versions(), "mirror -q --format json list --mirror mirror")
            .expect_code(0);

    assert_eq!(listed.json()["command"], "mirror list");
}

#[test]
fn prune_preview_asks_for_allow_empty_only_if_it_is_missing() {
    let fixture = with_three_mirrored_versions();
    let line = "mirror prune --mirror mirror --unused-for 0 --check";
    assert!(run_line(&fixture, line).stderr.contains("--allow-empty"));

    let allowed =
        run_line(&fixture, &format!("{line} --allow-empty")).expect_code(exit_code::DIFFERENCE);
    assert!(!allowed.stderr.contains("--allow-empty"), "{allowed}");
}

#[cfg(unix)]
#[test]
fn export_counts_identical_packages_separately() {
    let mut fixture = Fixture::standard();
    let files = |_: &str| vec![archive_file("sub/main.tf", "")];
    mirror_module_files(&mut fixture, "mirror", &["1.0.0", "2.0.0"], &files);

    let export = run_line(&fixture, "mirror export a.tar --mirror mirror --json").result();
    assert_eq!(export["packages"], 2);
    assert_eq!(export["modules"], 2);
}
