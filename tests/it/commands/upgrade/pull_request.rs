//! What the Markdown of an upgrade tells its reviewer, and what it leaves out.

use provender_test_support::Reply;
use provender_test_support::archive::{archive_file, zip};
use provender_test_support::fixtures::basic::required_providers;
use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::served_mirror::assert_has;
use provender_test_support::fixtures::upgrade::{publish_module_releases, run_upgrade};
use provender_test_support::module::versioned_call;

use super::breaking_changes::{call, markdown, with_releases};

#[test]
fn raised_required_version_is_named_with_its_module() {
    let new = "terraform { required_version = \">= 1.11.1\" }";
    let fixture = with_releases(&[("main.tf", "")], &[("main.tf", new)]);
    fixture.cx.write("main.tf", call("far", ""));

    let text = markdown(&fixture).stdout;

    let (_, warnings) = text.split_once("Warnings:").expect(&text);
    assert_has(warnings, &["required_version", "module far", "1.11.1"], &[]);
}

#[test]
fn provider_is_removed_only_if_its_entry_is() {
    for has_state in [false, true] {
        let old = required_providers([("acme/net", "")]);
        let fixture = with_releases(&[("main.tf", &old)], &[("main.tf", "")]);
        let backend = if has_state { "terraform {\n  backend \"s3\" {}\n}\n" } else { "" };
        fixture.cx.write("main.tf", call("far", "") + backend);
        fixture.run(["lock"]).expect_code(0);

        let outcome = run_upgrade(&fixture, &["--major", "--format", "markdown"]).expect_code(0);

        let is_locked = fixture.lock_file().is_some_and(|text| text.contains("acme/net"));
        assert_eq!(is_locked, has_state);
        assert_eq!(outcome.stdout.contains("**removed**"), !is_locked, "{outcome}");
    }
}

#[test]
fn pin_inside_a_downloaded_module_is_not_held_back() {
    let fixture = with_releases(&[("main.tf", "")], &[("main.tf", "")]);
    publish_module_releases(&fixture, "far", &[("1.0.0", ""), ("1.1.0", "")]);
    let inner = call("far", "");
    publish_module_releases(&fixture, "outer", &[("1.0.0", &inner), ("1.1.0", &inner)]);
    let outer = versioned_call("outer", &format!("{HOST}/acme/outer/any"), "1.0.0");
    fixture.cx.write("main.tf", outer);
    fixture.run(["lock"]).expect_code(0);

    let outcome = run_upgrade(&fixture, &["--format", "markdown"]).expect_code(0);

    assert_has(&outcome.to_string(), &["`1.1.0`"], &["acme/far", "warning"]);
    assert_has(&fixture.run(["outdated"]).expect_code(0).to_string(), &["acme/far"], &[]);
}

#[test]
fn shortened_changelog_keeps_the_major_version_and_closes_no_issue() {
    let fixture = with_releases(&[("main.tf", "")], &[("main.tf", "")]);
    publish_module_releases(&fixture, "far", &[("1.0.0", ""), ("2.1.0", "")]);
    let minor = "- one of many changes\n".repeat(10_000);
    let changelog = format!("## 2.1.0\n{minor}\n## 2.0.0\n- Breaking. Fixes #12\n\n## 1.0.0\n");
    let files = [archive_file("main.tf", ""), archive_file("CHANGELOG.md", &changelog)];
    fixture.registry.route("/v1/modules/acme/far/any/2.1.0/module.zip", Reply::body(zip(&files)));
    fixture.cx.write("main.tf", call("far", ""));

    let text = markdown(&fixture).stdout;

    assert_has(&text, &["- Breaking. Fixes -> #12", "# 2.1.0", "[shortened]"], &["Fixes #12"]);
}
