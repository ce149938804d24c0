//! `verify` accepts the installations, lock files and mirrors of `terraform`, but reports real defects.

use provender_test_support::TestRegistry;
use provender_test_support::exit_code;
use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::real_tool::{
    FOREIGN_PLATFORMS, IDN_HOST, RealToolFixture, current_platform, portable_provider,
};
use serde_json::Value;

/// Kind and version of each problem that `verify` finds, or with `--mirror`, `mirror verify`.
fn problems(fixture: &RealToolFixture, arguments: &[&str]) -> Vec<String> {
    let command: &[&str] =
        if arguments.contains(&"--mirror") { &["mirror", "verify"] } else { &["verify"] };
    let document = fixture.context.run([command, &["--json"], arguments].concat()).result();

    let findings = document["findings"].as_array().unwrap();
    let word = |finding: &Value, name: &str| finding[name].as_str().unwrap_or("-").to_owned();
    findings
        .iter()
        .map(|finding| format!("{} {}", word(finding, "kind"), word(finding, "version")))
        .collect()
}

#[test]
fn installs_locks_and_mirrors_of_terraform_are_healthy() {
    let registry = TestRegistry::new([
        portable_provider("acme/net").version("1.0.0").version("1.2.0"),
        portable_provider("acme/dns").version("2.0.0-beta1"),
    ]);
    let Some(fixture) = RealToolFixture::with_registry(&registry) else {
        return;
    };

    let net = format!("{HOST}/acme/net");
    let dns = format!("{HOST}/acme/dns");
    let idn = format!("{IDN_HOST}/acme/net");
    fixture.root("a", &[(&net, "1.0.0"), (&dns, "2.0.0-beta1"), (&idn, "1.0.0")]);
    fixture.init("a");

    let platforms = [current_platform(), FOREIGN_PLATFORMS[0].to_owned()];
    let options: Vec<String> =
        platforms.iter().map(|platform| format!("-platform={platform}")).collect();
    let lock =
        [&["providers", "lock"], &options.iter().map(String::as_str).collect::<Vec<_>>()[..]];
    fixture.terraform("a", &lock.concat()).expect_code(0);

    let mirror = [
        &["providers", "mirror"],
        &options.iter().map(String::as_str).collect::<Vec<_>>()[..],
        &["../mirror"],
    ];
    fixture.terraform("a", &mirror.concat()).expect_code(0);

    let platform_args: Vec<&str> =
        platforms.iter().flat_map(|platform| ["--platform", platform]).collect();
    let lock = "a/.terraform.lock.hcl";
    for arguments in [
        &["--chdir", "a"][..],
        &["--mirror", "mirror"],
        &[&["--lock", lock, "--mirror", "mirror"], &platform_args[..]].concat(),
        &[&["--lock", lock, "--registry"], &platform_args[..]].concat(),
    ] {
        assert_eq!(problems(&fixture, arguments), [""; 0], "{arguments:?}");
    }

    // Terraform's mirror has no signatures.
    let arguments = ["--mirror", "mirror", "--require-signature"];
    assert!(problems(&fixture, &arguments).iter().all(|problem| problem.starts_with("unsigned ")));

    // Both programs can add to the same mirror.
    fixture.provender(&["mirror", &net, "--to", "mirror"]);
    assert_eq!(problems(&fixture, &["--mirror", "mirror"]), [""; 0]);

    fixture.terraform("a", &mirror.concat()).expect_code(0);
    // Terraform overwrites our index files with its own, which have fewer hashes.
    let changed = problems(&fixture, &["--mirror", "mirror"]);
    assert!(changed.iter().all(|problem| problem.starts_with("wrong-index ")), "{changed:?}");

    fixture.provender(&["mirror", "verify", "--mirror", "mirror", "--fix"]);
    assert_eq!(problems(&fixture, &["--mirror", "mirror"]), [""; 0]);
}

#[test]
fn verify_reports_defects_in_terraform_mirrors() {
    let registry = TestRegistry::new([
        portable_provider("acme/net").version("1.3.0-Beta1"),
        portable_provider("acme/dns").version("1.0.0").tampered(),
    ]);
    let Some(fixture) = RealToolFixture::with_registry(&registry) else {
        return;
    };

    let [net, dns] = ["net", "dns"].map(|ty| format!("{HOST}/acme/{ty}"));
    fixture.root("a", &[(&net, "1.3.0-Beta1")]);
    fixture.terraform("a", &["providers", "mirror", "../mirror"]);
    // Terraform's index is consistent, but has the version in lower case, so no client finds it.
    assert_eq!(problems(&fixture, &["--mirror", "mirror"]), [""; 0]);
    let outcome = fixture.context.run(["mirror", "verify", "--mirror", "mirror", "--root", "a"]);
    assert!(outcome.code != 0 && outcome.stdout.contains("1.3.0-Beta1"), "{outcome}");

    fixture.root("b", &[(&dns, "1.0.0")]);
    fixture
        .terraform("b", &["providers", "mirror", "../mirror"])
        .expect_code(exit_code::TOOL_ERROR);
    assert_eq!(problems(&fixture, &["--mirror", "mirror"]), ["leftover -"]);
    assert_eq!(problems(&fixture, &["--mirror", "mirror", "--fix"]), ["leftover -"]);
    assert_eq!(problems(&fixture, &["--mirror", "mirror"]), [""; 0]);
}
