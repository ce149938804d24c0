//! How commands find their mirror, and which locations they accept.

use provender_test_support::Outcome;
use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::{CONFIG, Fixture};
use provender_test_support::fixtures::buckets::{mirror_all_versions, with_empty_bucket};
use provender_test_support::fixtures::names::{HOST, LINUX};

/// Runs `mirror` in `repo/env`, without `--to`.
fn mirror_in_repository(fixture: &Fixture, setting: &str, more: &[&str]) -> Outcome {
    fixture.cx.write("repo/.git/HEAD", "");
    fixture.cx.write("repo/env/main.tf", "");
    fixture.cx.write("repo/provender.hcl", format!("mirror = \"{setting}\"\n"));
    let address = format!("{HOST}/acme/net");
    let arguments = ["--chdir", "repo/env", "mirror", &address, "--platform", LINUX];
    fixture.cx.run(arguments.iter().chain(more).copied())
}

fn has_mirror(fixture: &Fixture, dir: &str) -> bool {
    fixture.cx.work_dir().join(dir).join("catalogs").is_dir()
}

#[test]
fn option_overrides_variable_and_variable_overrides_project_file() {
    let (mut fixture, _bucket) = with_empty_bucket(["1.0.0"]);
    let found = |fixture: &Fixture| {
        ["repo/file", "variable", "repo/env/option"].map(|dir| has_mirror(fixture, dir))
    };

    fixture.cx.env("PROVENDER_MIRROR", "variable");
    mirror_in_repository(&fixture, "file", &["--to", "option"]).expect_code(0);
    assert_eq!(found(&fixture), [false, false, true]);

    mirror_in_repository(&fixture, "file", &[]).expect_code(0);
    assert_eq!(found(&fixture), [false, true, true]);

    fixture.cx.env("PROVENDER_MIRROR", "");
    mirror_in_repository(&fixture, "file", &[]).expect_code(0);
    assert_eq!(found(&fixture), [true, true, true]);
}

#[cfg(unix)]
#[test]
fn project_file_mirror_outside_the_checkout_is_read_only() {
    let (fixture, bucket) = with_empty_bucket(["1.0.0"]);
    fixture.cx.write("repo/.git/HEAD", "");
    std::os::unix::fs::symlink("..", fixture.cx.work_dir().join("repo/link")).unwrap();
    let url = bucket.url("mirror");

    for setting in ["../out", "link/out", "new/../../out", ".git/hooks", &url] {
        let refused = mirror_in_repository(&fixture, setting, &[]).expect_code(exit_code::USAGE);
        assert!(refused.stderr.contains("it is only read"), "{refused}");
    }
    assert!(!has_mirror(&fixture, "out") && bucket.keys().is_empty());

    mirror_in_repository(&fixture, "../out", &["--config", "../provender.hcl"]).expect_code(0);
    let listed = fixture.run(["--chdir", "repo/env", "mirror", "list"]).expect_code(0);
    assert!(has_mirror(&fixture, "out") && listed.stdout.contains("acme/net"), "{listed}");
}

#[test]
fn version_with_capital_letters_is_unpacked_only_while_it_is_listed() {
    let (fixture, _bucket) = with_empty_bucket(["1.0.0", "1.1.0-Beta1"]);
    mirror_all_versions(&fixture, "mirror", &["--include-prereleases"]).expect_code(0);

    let dir = fixture.mirrored("net").join("1.1.0-Beta1");
    let license = dir.join(LINUX).join("LICENSE.txt");
    let original = std::fs::read(&license).unwrap();
    std::fs::write(&license, "changed").unwrap();

    fixture
        .run(["mirror", "verify", "--mirror", "mirror"])
        .expect_failure(exit_code::VERIFICATION, "wrong-index");
    fixture.run(["mirror", "verify", "--mirror", "mirror", "--fix"]).expect_code(0);
    assert_eq!(std::fs::read(&license).unwrap(), original);

    fixture.cx.write("provender.hcl", format!("deny \"{HOST}/acme/net@1.1.0-Beta1\" {{}}\n"));
    mirror_all_versions(&fixture, "mirror", &[CONFIG]).expect_code(0);
    assert!(!dir.exists());
    fixture.run(["mirror", "verify", "--mirror", "mirror"]).expect_code(0);
}
