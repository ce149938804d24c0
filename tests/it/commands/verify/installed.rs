//! `verify` of root modules: the lock file against `.terraform/providers`.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::PathBuf;

use insta::assert_snapshot;
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::{HOST, LINUX, LOCK_FILE};
use provender_test_support::fixtures::verify::{
    AfterFix, Damage, reported_problems, run_verify, without_lines,
};
use provender_test_support::provider::default_platforms;
use provender_test_support::{Outcome, ProviderSpec, exit_code, programs, tree};

/// A root module with two providers, installed and locked.
fn installed() -> Fixture {
    let net = ProviderSpec::new("acme/net").version("1.0.0").version("1.1.0");
    let fixture = Fixture::with_providers([net, ProviderSpec::new("acme/dns").version("2.0.0")]);
    fixture.root([("acme/net", "1.0.0"), ("acme/dns", "")]);
    fixture.install([]).expect_code(0);
    fixture
}

fn dir(fixture: &Fixture, ty: &str, version: &str) -> PathBuf {
    let providers = fixture.cx.work_dir().join(".terraform/providers");
    providers.join(format!("{HOST}/acme/{ty}/{version}/{LINUX}"))
}

fn plugin(fixture: &Fixture) -> PathBuf {
    dir(fixture, "net", "1.0.0").join("terraform-provider-net_v1.0.0_x5")
}

/// Replaces a file without changing its other hard links.
fn replace(path: PathBuf, content: &str) {
    fs::remove_file(&path).unwrap();
    fs::write(path, content).unwrap();
}

fn edit_lock(fixture: &Fixture, change: impl FnOnce(String) -> String) {
    let text = fixture.lock_file().unwrap();
    fixture.cx.write(LOCK_FILE, change(text));
}

const DAMAGES: [Damage; 20] = [
    (
        "file changed",
        |fixture| replace(plugin(fixture), "evil"),
        &["mismatch 1.0.0 linux_amd64"],
        exit_code::VERIFICATION,
        AfterFix::Nothing,
    ),
    (
        "plugin that may not be executed",
        |fixture| fs::set_permissions(plugin(fixture), Permissions::from_mode(0o644)).unwrap(),
        &["not-executable 1.0.0 linux_amd64"],
        exit_code::DIFFERENCE,
        AfterFix::Nothing,
    ),
    (
        "file added",
        |fixture| fs::write(dir(fixture, "net", "1.0.0").join("extra"), "x").unwrap(),
        &["mismatch 1.0.0 linux_amd64"],
        exit_code::VERIFICATION,
        AfterFix::Nothing,
    ),
    (
        "file gone",
        |fixture| fs::remove_file(plugin(fixture)).unwrap(),
        &["mismatch 1.0.0 linux_amd64"],
        exit_code::VERIFICATION,
        AfterFix::Nothing,
    ),
    (
        "package gone",
        |fixture| fs::remove_dir_all(dir(fixture, "net", "1.0.0")).unwrap(),
        &["missing 1.0.0 linux_amd64"],
        exit_code::DIFFERENCE,
        AfterFix::Nothing,
    ),
    (
        "everything gone",
        |fixture| fs::remove_dir_all(fixture.cx.work_dir().join(".terraform")).unwrap(),
        &["missing 2.0.0 linux_amd64", "missing 1.0.0 linux_amd64"],
        exit_code::DIFFERENCE,
        AfterFix::Nothing,
    ),
    (
        "package a link that leads nowhere",
        |fixture| {
            let dir = dir(fixture, "net", "1.0.0");
            fs::remove_dir_all(&dir).unwrap();
            link(&fixture.cx.work_dir().join("nowhere"), &dir);
        },
        &["missing 1.0.0 linux_amd64"],
        exit_code::DIFFERENCE,
        AfterFix::Nothing,
    ),
    (
        "package a link to another package",
        |fixture| {
            let net = dir(fixture, "net", "1.0.0");
            fs::remove_dir_all(&net).unwrap();
            link(&dir(fixture, "dns", "2.0.0"), &net);
        },
        &["mismatch 1.0.0 linux_amd64"],
        exit_code::VERIFICATION,
        AfterFix::Nothing,
    ),
    (
        "link out of the package",
        |fixture| link(&fixture.cx.work_dir(), &dir(fixture, "net", "1.0.0").join("out")),
        &["damaged 1.0.0 linux_amd64"],
        exit_code::VERIFICATION,
        AfterFix::Nothing,
    ),
    (
        "older version that an upgrade left, which is no problem",
        |fixture| {
            let other = dir(fixture, "net", "1.1.0");
            fs::create_dir_all(&other).unwrap();
            fs::write(other.join("terraform-provider-net"), "x").unwrap();
        },
        &[],
        0,
        AfterFix::Nothing,
    ),
    (
        "provider that is neither required nor locked, which is no problem",
        |fixture| {
            let other = dir(fixture, "vpn", "3.0.0");
            fs::create_dir_all(&other).unwrap();
            fs::write(other.join("terraform-provider-vpn"), "x").unwrap();
        },
        &[],
        0,
        AfterFix::Nothing,
    ),
    (
        "lock file without its h1 hashes, whose archives are compared instead",
        |fixture| {
            fs::remove_dir_all(fixture.cx.cache()).unwrap();
            edit_lock(fixture, |text| without_lines(&text, |line| line.contains("h1:")));
        },
        &["unlocked 2.0.0 linux_amd64", "unlocked 1.0.0 linux_amd64"],
        exit_code::DIFFERENCE,
        AfterFix::All,
    ),
    (
        "lock file with nothing but an h1 hash that is another package's",
        |fixture| {
            fs::remove_dir_all(fixture.cx.cache()).unwrap();
            edit_lock(fixture, |text| {
                let other = "    \"h1:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=\",";
                let own = text.lines().find(|line| line.contains("h1:")).unwrap();
                let zh: Vec<_> = text
                    .lines()
                    .filter(|line| line.contains("zh:"))
                    .take(default_platforms().len())
                    .collect();
                without_lines(&text.replace(own, other), |line| zh.contains(&line.trim_end()))
            });
        },
        &["mismatch 2.0.0 linux_amd64"],
        exit_code::VERIFICATION,
        AfterFix::All,
    ),
    (
        "lock file with a zh hash in capitals, which `install` accepts",
        |fixture| {
            edit_lock(fixture, |text| {
                let line = text.lines().find(|line| line.contains("zh:")).unwrap();
                let (zh, hex) = line.split_once("zh:").unwrap();
                let capitals = format!(
                    "{zh}zh:{}",
                    hex.replace(|c: char| c.is_ascii_digit(), "F").to_uppercase()
                );
                text.replace(line, &capitals)
            });
        },
        &[],
        0,
        AfterFix::Nothing,
    ),
    (
        "lock file whose hashes are not sorted, which `install` accepts",
        |fixture| {
            edit_lock(fixture, |text| {
                let mut lines: Vec<&str> = text.split_inclusive('\n').collect();
                let first = lines.iter().position(|line| line.contains("h1:")).unwrap();
                lines.swap(first, first + 1);
                lines.concat()
            });
        },
        &[],
        0,
        AfterFix::Nothing,
    ),
    (
        "lock file with an unresolved merge",
        |fixture| {
            edit_lock(fixture, |text| {
                text.replacen("  version", "<<<<<<< HEAD\n  version", 1) + ">>>>>>> theirs\n"
            });
        },
        &["bad-lock - -"],
        1,
        AfterFix::All,
    ),
    (
        "lock file with a version that no tool writes",
        |fixture| edit_lock(fixture, |text| text.replacen("\"2.0.0\"", "\"2.0\"", 1)),
        &["bad-lock - -"],
        1,
        AfterFix::All,
    ),
    (
        "lock file with a provider twice",
        |fixture| {
            edit_lock(fixture, |text| {
                let (_, block) = text.split_once("\nprovider").unwrap();
                let block = format!("\nprovider{block}");
                text.clone() + &block
            });
        },
        &["bad-lock - -", "bad-lock - -"],
        1,
        AfterFix::All,
    ),
    (
        "lock file cut short",
        |fixture| edit_lock(fixture, |text| text[..text.len() - 20].to_owned()),
        &["bad-lock - -"],
        1,
        AfterFix::All,
    ),
    (
        "lock file that does not have a provider that is installed",
        |fixture| {
            edit_lock(fixture, |text| {
                let start = text.find("\nprovider \"registry.example.test/acme/net\"").unwrap();
                text[..start].to_owned()
            });
        },
        &["unlocked - -"],
        exit_code::DIFFERENCE,
        AfterFix::All,
    ),
];

#[cfg(unix)]
fn link(to: &std::path::Path, at: &std::path::Path) {
    std::os::unix::fs::symlink(to, at).unwrap();
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs a case-sensitive file system")]
fn provider_under_another_spelling_is_reported_and_removed() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    fixture.install([]).expect_code(0);

    let plugin = "terraform-provider-net_v1.0.0";
    let second = format!(".terraform/providers/{HOST}/acme/NET/1.0.0/{LINUX}");
    let in_place = |fixture: &Fixture| _ = fixture.cx.write(&format!("{second}/{plugin}"), "evil");
    let behind_a_link = |fixture: &Fixture| {
        fixture.cx.write(&format!("e/{plugin}"), "evil");
        link(&fixture.cx.work_dir().join("e"), &fixture.cx.work_dir().join(&second));
    };

    for plant in [&in_place as &dyn Fn(&Fixture), &behind_a_link] {
        plant(&fixture);
        let outcome =
            fixture.run(["verify", "--platform", LINUX]).expect_code(exit_code::DIFFERENCE);
        assert!(outcome.stdout.contains("may run either"), "{outcome}");

        fixture.install(["--locked"]).expect_code(0);
        assert!(fixture.cx.work_dir().join(&second).symlink_metadata().is_err());
        fixture.run(["verify", "--platform", LINUX]).expect_code(0);
    }

    assert!(fixture.cx.work_dir().join("e").join(plugin).exists());
}

#[test]
fn healthy_root_module_gives_no_finding() {
    let fixture = installed();
    let before = tree::tree_with_digests(&fixture.cx.work_dir());
    fixture.registry.clear_requests();

    assert_snapshot!(run_verify(&fixture, &[]), @"
    code: 0
    --- stdout
    verified 2 provider packages, no problems
    --- stderr
    ");

    assert_eq!(tree::tree_with_digests(&fixture.cx.work_dir()), before);
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn expired_keys_option_is_rejected_if_no_signature_is_checked() {
    let fixture = installed();
    let reject = ["--expired-keys", "reject"];

    let outcome = run_verify(&fixture, &reject).expect_code(exit_code::USAGE);
    assert!(outcome.stderr.contains("no signatures are checked"), "{outcome}");

    run_verify(&fixture, &[&reject[..], &["--registry"]].concat()).expect_code(0);
}

#[test]
fn pipe_in_place_of_the_lock_file_is_not_waited_for() {
    let fixture = installed();
    let path = fixture.cx.work_dir().join(".terraform.lock.hcl");
    fs::remove_file(&path).unwrap();
    let Some(mkfifo) = programs::find("mkfifo") else { return };
    fixture.cx.run_program(&mkfifo, [&path]).expect_code(0);

    for arguments in [&[][..], &["--registry"]] {
        let outcome = run_verify(&fixture, arguments).expect_code(exit_code::LOCAL);
        assert!(outcome.stderr.contains("a pipe or device"), "{outcome}");
    }
}

#[test]
fn every_damage_of_a_root_module_is_reported_and_repaired_if_possible() {
    let mut wrong = Vec::new();
    for (name, damage, expected, code, left) in DAMAGES {
        let fixture = installed();
        damage(&fixture);
        let lock = fixture.lock_file();

        let outcome = run_verify(&fixture, &["--json"]);
        let found = reported_problems(&outcome);
        if found != expected || outcome.code != code {
            wrong.push(format!("{name}: {} {found:?}, expected {code} {expected:?}", outcome.code));
        }

        let outcome = run_verify(&fixture, &["--fix", "--json"]);
        let fixed = if left == AfterFix::Nothing { " fixed" } else { "" };
        let expected: Vec<String> =
            expected.iter().map(|problem| format!("{problem}{fixed}")).collect();
        let code = if left == AfterFix::Nothing { 0 } else { code };
        let found = reported_problems(&outcome);
        if found != expected || outcome.code != code {
            wrong.push(format!(
                "{name}, fixed: {} {found:?}, expected {code} {expected:?}\n{}",
                outcome.code, outcome.stderr
            ));
        }

        assert_eq!(fixture.lock_file(), lock, "{name}: the lock file is nobody's to change");
    }

    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn problems_show_actual_and_expected_values() {
    let fixture = installed();
    fs::remove_dir_all(dir(&fixture, "dns", "2.0.0")).unwrap();

    assert_snapshot!(run_verify(&fixture, &[]), @"
    code: 11
    --- stdout
    problem  address                         version  platform
    missing  registry.example.test/acme/dns  2.0.0    linux_amd64
    verified 1 provider package, 1 problem
    --- stderr
    error: verification found 1 problem

    hint: run `provender install --platform linux_amd64`
    ");
}

#[test]
fn every_lock_file_below_is_verified() {
    let fixture = Fixture::standard();
    for root in ["a", "b/c"] {
        fixture.root_in(root, [("acme/net", "1.0.0")]);
        fixture.install_in(root, []).expect_code(0);
    }
    fixture.root_in("without-providers", []);
    fixture.backend_in("without-providers");

    let verify = |more: &[&str]| run_verify(&fixture, &[&["--recursive"], more].concat());
    let outcome = verify(&["--json"]).expect_code(0);
    let roots = |outcome: &Outcome| -> Vec<(String, String)> {
        let report = outcome.result();
        let packages = report["packages"].as_array().unwrap().iter();
        let text = |value: &serde_json::Value| value.as_str().unwrap().to_owned();
        packages.map(|package| (text(&package["root"]), text(&package["action"]))).collect()
    };
    let verified = |root: &str| (root.to_owned(), "verified".to_owned());
    assert_eq!(roots(&outcome), [verified("a"), verified("b/c")]);

    fs::remove_dir_all(fixture.installed_in("b/c", "1.0.0", "")).unwrap();
    assert_snapshot!(verify(&[]), @"
    code: 11
    --- stdout
    problem  address                         version  platform     root module
    missing  registry.example.test/acme/net  1.0.0    linux_amd64  b/c
    verified 1 provider package, 1 problem
    --- stderr
    error: verification found 1 problem

    hint: run `provender install --recursive --platform linux_amd64`
    ");

    assert_eq!(
        reported_problems(&verify(&["--fix", "--json"])),
        ["missing 1.0.0 linux_amd64 fixed"]
    );
    verify(&[]).expect_code(0);

    fixture.root_in("unlocked", [("acme/net", "")]);
    fixture.backend_in("unlocked");
    for more in [&[][..], &["--registry"]] {
        let outcome = verify(more).expect_code(exit_code::LOCAL);
        let message = "the lock file `unlocked/.terraform.lock.hcl` does not exist";
        assert!(outcome.stderr.contains(message), "{outcome}");
    }
}

#[test]
fn missing_lock_file_is_an_error() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "")]);
    assert_snapshot!(fixture.run(["verify"]), @"
    code: 1
    --- stdout
    --- stderr
    error: the lock file `.terraform.lock.hcl` does not exist

    hint: create it with `provender lock`, or use `--chdir DIR` to choose the root module's directory
    ");

    let code = |arguments: &[&str]| fixture.cx.run(arguments).code;
    assert_eq!(code(&["verify"]), exit_code::LOCAL);
    assert_eq!(code(&["verify", "--recursive"]), exit_code::LOCAL);
    assert_eq!(code(&["verify", "--lock", "x"]), exit_code::USAGE);
    assert_eq!(code(&["verify", "--lock", "x", "--registry"]), exit_code::LOCAL);
    assert_eq!(code(&["mirror", "verify", "--mirror", "x"]), exit_code::LOCAL);
    assert_eq!(code(&["mirror", "verify", "--mirror", "https://x.example/"]), exit_code::USAGE);
}

#[test]
fn no_file_behind_a_link_is_made_executable() {
    let fixture = installed();
    let plugin = plugin(&fixture);
    fs::set_permissions(&plugin, Permissions::from_mode(0o600)).unwrap();
    let package = dir(&fixture, "net", "1.0.0");
    let outside = fixture.cx.path("outside");
    fs::rename(&package, &outside).unwrap();
    link(&outside, &package);

    run_verify(&fixture, &["--fix"]).expect_code(0);

    assert!(!package.is_symlink());
    assert_eq!(
        outside.join(plugin.file_name().unwrap()).metadata().unwrap().permissions().mode() & 0o777,
        0o600
    );
}

#[test]
fn changed_h1_is_unlocked_and_stays_while_other_problems_are_fixed() {
    let fixture = installed();
    edit_lock(&fixture, |text| {
        let own = text.split('"').find(|part| part.starts_with("h1:")).unwrap();
        text.replace(own, "h1:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=")
    });
    fs::remove_dir_all(dir(&fixture, "net", "1.0.0")).unwrap();

    let outcome = run_verify(&fixture, &[]).expect_code(exit_code::DIFFERENCE);
    for command in ["verify --registry", "lock --platform linux_amd64", "install"] {
        assert!(outcome.stderr.contains(&format!("`provender {command}")), "{outcome}");
    }

    let outcome = run_verify(&fixture, &["--fix", "--json"]).expect_code(exit_code::DIFFERENCE);
    assert_eq!(
        reported_problems(&outcome),
        ["unlocked 2.0.0 linux_amd64", "missing 1.0.0 linux_amd64 fixed"]
    );
    run_verify(&fixture, &["--registry"]).expect_code(exit_code::VERIFICATION);
}
