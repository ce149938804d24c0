//! Set-ups of git that work with the tools: `CodeCommit`'s helper, askpass programs and submodules.

use std::fs;

use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::write_program;
use provender_test_support::fixtures::git::{add_submodule, mirror_root_a, require_password};
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::repository::create_tagged;

/// Installs a git helper for `CodeCommit`. The accounts of `dev` and `prod` each have a repository `net`.
fn with_codecommit() -> ModuleFixture {
    let mut fixture = ModuleFixture::new();
    let accounts = fixture.base.cx.path("accounts");
    for profile in ["dev", "prod"] {
        create_tagged(&accounts.join(profile), &[("main.tf", &format!("# {profile}"))]);
    }

    let script = format!(
        "profile=${{2#*://}}\nexec git remote-ext \"$1\" \"git %s {}/${{profile%@*}}\"",
        accounts.display()
    );
    write_program(&fixture.base, "helpers/git-remote-codecommit", &script);

    let helpers = fixture.base.cx.path("helpers");
    let path = format!("{}:{}", helpers.display(), std::env::var("PATH").unwrap());
    fixture.base.cx.env("PATH", path);
    fixture
}

#[test]
fn codecommit_modules_are_locked_and_mirrored_for_each_profile() {
    let fixture = with_codecommit();
    let dev = "git::codecommit::eu-west-1://dev@net?ref=v1";
    fixture.root("a", [("dev", dev), ("prod", &dev.replace("dev@", "prod@"))]);

    fixture.base.run(["lock", "-C", "a"]).expect_code(0);
    fixture.base.run(["lock", "-C", "a", "--check"]).expect_code(0);
    mirror_root_a(&fixture, &[]).expect_code(0);

    fs::remove_dir_all(fixture.base.cx.path("accounts")).unwrap();
    fixture.install("a", ["--locked", "--no-cache", "--mirror", "../mirror"]).expect_code(0);
    assert_eq!(fixture.content("a", "dev/main.tf"), "# dev");
    assert_eq!(fixture.content("a", "prod/main.tf"), "# prod");
}

#[test]
fn denial_of_the_https_address_covers_codecommits_helper() {
    let fixture = with_codecommit();
    fixture.root("a", [("net", "git::codecommit::eu-west-1://dev@net?ref=v1")]);
    let denial = "deny \"git-codecommit.eu-west-1.amazonaws.com/v1/repos/net\" {}\n";
    fixture.base.cx.write("a/provender.hcl", denial);

    let outcome = fixture.install("a", []);

    assert!(outcome.code != 0 && outcome.stderr.contains("denied"), "{outcome}");
}

#[test]
fn other_git_helpers_are_refused() {
    let fixture = with_codecommit();

    for source in ["git::other::eu-west-1://net", "git::codecommit::ext::sh"] {
        fixture.root("a", [("net", source)]);
        fixture.install("a", []).expect_failure(exit_code::LOCAL, "are not supported");
    }
}

#[test]
fn askpass_program_asks_once_for_all_repositories() {
    let mut fixture = ModuleFixture::new();
    let [w, x, y, z] = ["w", "x", "y", "z"].map(|name| {
        let repository = fixture.repository(name);
        repository.commit([("main.tf", "")], "v1");
        repository.source("?ref=v1")
    });
    fixture.root("a", [("w", &w), ("x", &x), ("y", &y), ("z", &z)]);
    require_password(&fixture);

    // The user needs a moment to type, in which the other fetches are refused, too.
    let script = "case $1 in User*) echo ci ;; *) echo >>\"$0.log\"; sleep 1; echo hunter2 ;; esac";
    write_program(&fixture.base, "askpass", script);
    let cx = &mut fixture.base.cx;
    cx.env("GIT_ASKPASS", cx.path("askpass"));
    fs::write(cx.home().join(".gitconfig"), "[credential]\nhelper = store\n").unwrap();

    fixture.install("a", []).expect_code(0);

    assert_eq!(fs::read_to_string(fixture.base.cx.path("askpass.log")).unwrap(), "\n");
}

#[test]
fn error_names_an_unreachable_submodule() {
    let fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    add_submodule(&repository, "linters", "../missing.git", &"1".repeat(40));
    repository.commit([("main.tf", "")], "v1");
    fixture.root("a", [("net", &repository.source("?ref=v1"))]);

    for outcome in [fixture.install("a", []), mirror_root_a(&fixture, &[])] {
        assert!(outcome.stderr.contains("the submodule `linters`"), "{outcome}");
        assert!(outcome.stderr.contains("`update = none`"), "{outcome}");
    }
}
