//! Invented features of a future tool. Each command says that it does not understand them, goes by
//! the lock files, and removes nothing.

use provender_foundation::address::Platform;
use provender_test_support::Outcome;
use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::{Fixture, required_providers, write_program};
use provender_test_support::fixtures::names::{HOST, MANIFEST};
use provender_test_support::fixtures::remote_module::{
    registry_with_remote_module, remote_module_call,
};
use provender_test_support::module::call;

/// A root module that is locked and mirrored, and then gets the file `name`.
pub(in crate::commands) fn with_feature(name: &str, text: &str) -> Fixture {
    let fixture = registry_with_remote_module();
    write_program(&fixture, "bin/terraform", "echo started");
    fixture.cx.write("main.tf", remote_module_call());
    fixture.cx.write("versions.tf", required_providers([("acme/dns", "1.0.0")]));
    fixture.run(["lock"]).expect_code(0);
    fixture.run(["install"]).expect_code(0);
    fixture.run(["mirror", "--to", "mirror", "--root", "."]).expect_code(0);

    fixture.cx.write(name, text);
    fixture
}

pub(in crate::commands) fn block() -> String {
    format!("library \"names\" {{\n  source = \"{HOST}/acme/names/any\"\n}}\n")
}

fn requirement(ty: &str) -> String {
    let entry = format!("{ty} = {{ source = \"{HOST}/acme/{ty}\", channel = \"beta\" }}");
    format!("terraform {{\n  required_providers {{\n    {entry}\n  }}\n}}\n")
}

/// The exit code of each command. All of them have to name the feature, and keep both lock files.
fn exit_codes(fixture: &Fixture) -> String {
    use std::fmt::Write as _;

    let locks = || [".terraform.lock.hcl", ".provender.lock.hcl"].map(|name| fixture.cx.read(name));
    let before = locks();

    let platform = Platform::current();
    let mut codes = String::new();
    for (project_file, line) in [
        ("", "install"),
        ("", "install --locked"),
        ("", "lock"),
        ("", "lock --check"),
        ("", "lock --check --providers-only"),
        ("", "verify"),
        ("", "verify --registry"),
        ("", "tree"),
        ("", "outdated"),
        ("", "mirror --root . --to mirror"),
        ("", "mirror --root . --to mirror --providers-only"),
        ("", "mirror verify --root . --mirror mirror"),
        ("", "mirror prune --root . --mirror mirror --dry-run"),
        ("", "exec terraform init"),
        ("min_age = \"7d\"", "exec terraform init"),
        ("deny \"acme/other\" {}", "exec terraform init"),
        ("", "exec --mirror mirror terraform init"),
    ] {
        fixture
            .cx
            .write("provender.hcl", format!("platforms = [\"{platform}\"]\n{project_file}\n"));
        let outcome = fixture.cx.run(line.split(' '));

        assert_is_named(&outcome);
        assert_eq!(locks(), before, "{line}");
        writeln!(codes, "{:2} {}", outcome.code, format!("{line} {project_file}").trim()).unwrap();
    }

    codes
}

#[track_caller]
pub(in crate::commands) fn assert_is_named(outcome: &Outcome) {
    let text = &outcome.stderr;
    assert!(text.contains("is not understood") && text.contains("Terraform 1.17"), "{outcome}");
    assert!(!text.contains("invalid"), "{outcome}");
}

#[test]
fn download_that_no_lock_file_lists_fails_only_checks_and_mirrors() {
    let codes = exit_codes(&with_feature("new.tf", &block()));
    insta::assert_snapshot!(codes, @r#"
     0 install
    11 install --locked
     0 lock
    11 lock --check
     0 lock --check --providers-only
     0 verify
     1 verify --registry
     0 tree
     0 outdated
    11 mirror --root . --to mirror
     0 mirror --root . --to mirror --providers-only
    11 mirror verify --root . --mirror mirror
    11 mirror prune --root . --mirror mirror --dry-run
     0 exec terraform init
     0 exec terraform init min_age = "7d"
     1 exec terraform init deny "acme/other" {}
     1 exec --mirror mirror terraform init
    "#);

    assert_eq!(exit_codes(&with_feature("new.tf", &call("new", "ipfs://bafy"))), codes);
}

#[test]
fn lock_file_stands_in_for_a_requirement() {
    let codes = exit_codes(&with_feature("versions.tf", &requirement("dns")));

    assert!(codes.lines().all(|line| line.starts_with(" 0 ")), "{codes}");
}

#[test]
fn provider_of_an_unlocked_requirement_is_left_to_the_tool() {
    let fixture = with_feature("versions.tf", &requirement("new"));
    let before = fixture.lock_file();

    let outcome = fixture.run(["install"]).expect_code(0);
    assert!(outcome.stderr.contains("acme/new` is left to `init`"), "{outcome}");

    let outcome = fixture.run(["lock"]).expect_code(exit_code::DIFFERENCE);
    assert!(outcome.stderr.contains("run `init` once"), "{outcome}");
    assert_eq!(fixture.lock_file(), before);
    assert_ne!(fixture.run(["mirror", "--to", "mirror", "--root", "."]).code, 0);
}

#[test]
fn block_is_found_in_json_and_in_a_called_module() {
    let fixture = with_feature("new.tf", &call("child", "./child"));
    fixture.cx.write("child/main.tf.json", r#"{"library": {"names": {"source": "a/b/c"}}}"#);

    assert_is_named(&fixture.run(["lock", "--check"]).expect_code(exit_code::DIFFERENCE));

    fixture.cx.write("child/main.tf.json", r#"{"library": {"names": {"source": "./names"}}}"#);
    assert_is_named(&fixture.run(["lock", "--check"]).expect_code(0));
}

#[test]
fn block_without_a_source_only_keeps_unused_locks() {
    let fixture = with_feature("versions.tf", "probe \"dns_record\" \"a\" {}\n");

    assert!(!fixture.run(["install"]).expect_code(0).stderr.contains("warning"));
    fixture.run(["lock", "--check"]).expect_code(0);
    assert!(fixture.lock_file().unwrap().contains("acme/dns"));
}

#[test]
fn record_of_the_tool_stays_in_the_manifest() {
    let fixture = with_feature("new.tf", &call("child", "./child"));
    fixture.cx.write("child/main.tf", "");
    let record = r#"{"Key":"symbols:names","Source":"a/b/c","Version":"next","Dir":"./x"}"#;
    fixture.cx.write(MANIFEST, fixture.cx.read(MANIFEST).replace("]}", &format!(",{record}]}}")));

    assert_is_named(&fixture.run(["install"]).expect_code(0));

    let manifest = fixture.cx.read(MANIFEST);
    assert!(manifest.contains(record) && manifest.contains("child"), "{manifest}");
}

#[test]
fn argument_in_a_lock_entry_stays_with_its_version() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    fixture.run(["install"]).expect_code(0);
    let extended = fixture.lock_file().unwrap().replace("  ]\n", "  ]\n  signer = \"a\"\n");
    fixture.cx.write(".terraform.lock.hcl", extended);
    fixture.root([("acme/net", ">= 1.0.0")]);

    assert_is_named(&fixture.run(["lock"]).expect_code(0));
    assert!(fixture.lock_file().unwrap().contains("signer = \"a\""));

    fixture.run(["lock", "--upgrade"]).expect_code(0);
    assert!(!fixture.lock_file().unwrap().contains("signer"));
}
