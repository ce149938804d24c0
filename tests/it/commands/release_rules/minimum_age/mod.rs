//! The minimum age of releases: which versions are held back, and where release dates come from.

mod check;
mod mirror_dates;
#[cfg(unix)]
mod serve;

use std::time::Duration;

use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::module_mirror::registry_with_app_module;
use provender_test_support::fixtures::names::{HOST, LINUX, NET};
use provender_test_support::registry::paths;
use provender_test_support::signing::Signer;
use provender_test_support::{Outcome, ProviderSpec, Reply, exit_code};
use serde_json::json;

fn days(count: u64) -> Duration {
    Duration::from_secs(count * 24 * 60 * 60)
}

/// `acme/net` 1.0.0, 1.1.0 and 2.0.0, signed that many days ago.
fn net(ages: [u64; 3]) -> ProviderSpec {
    let versions = ["1.0.0", "1.1.0", "2.0.0"].into_iter().zip(ages);
    let net = ProviderSpec::new("acme/net");
    versions.fold(net, |net, (version, age)| net.version(version).age(days(age)))
}

/// A root module that requires `acme/net`, whose newest release is from yesterday.
fn fixture(project_file: &str) -> Fixture {
    let fixture = Fixture::with_providers([net([30, 8, 1])]);
    fixture.root([("acme/net", "")]);
    fixture.cx.write("provender.hcl", project_file);
    fixture
}

/// The outcome with each timestamp replaced by `[TIME]`.
fn redact_times(outcome: &Outcome) -> Outcome {
    let is_time = |text: &str| {
        let digits =
            text.chars().all(|character| character.is_ascii_digit() || "-: ".contains(character));
        digits && text.len() == "2026-12-01 12:00".len()
    };

    let redact = |text: &str| {
        let mut text = text.to_owned();
        while let Some(end) = text.find(" UTC") {
            let start = end - "2026-12-01 12:00".len();
            assert!(is_time(&text[start..end]), "{outcome}");
            text.replace_range(start..end + " UTC".len(), "[TIME]");
        }
        text
    };

    Outcome { stdout: redact(&outcome.stdout), stderr: redact(&outcome.stderr), ..outcome.clone() }
}

const HELD: &str =
    "`registry.example.test/acme/net` 2.0.0 is held back until [TIME], because it is too new";

/// Asserts that a run succeeded and reported once that 2.0.0 is held back.
#[track_caller]
fn assert_held_back(outcome: &Outcome) {
    let outcome = redact_times(outcome);
    assert_eq!(outcome.code, 0, "{outcome}");

    // A warning has backticks, and a result has none.
    let text = outcome.to_string().replace('`', "");
    assert_eq!(text.matches(&HELD.replace('`', "")).count(), 1, "{outcome}");
}

#[track_caller]
fn assert_locked(fixture: &Fixture, version: &str) {
    let text = fixture.lock_file().unwrap_or_default();
    assert!(text.contains(&format!("= \"{version}\"\n")), "{version}: {text}");
}

#[test]
fn release_from_yesterday_is_held_back_until_it_is_a_week_old() {
    let fixture = fixture("min_age = \"7d\"\n");
    assert_held_back(&fixture.install([]));
    assert_locked(&fixture, "1.1.0");

    assert_held_back(&fixture.run(["lock", "--upgrade", "--platform", LINUX]));
    assert_locked(&fixture, "1.1.0");

    assert_held_back(&fixture.run(["outdated", "--check"]));
    let row = &fixture.run(["outdated", "--json"]).result()["outdated"][0];
    assert_eq!((&row["allowed"], &row["newest"]), (&json!("1.1.0"), &json!("1.1.0")));

    assert_held_back(&fixture.mirror([NET]));
    // Only versions that pass are counted.
    assert_held_back(&fixture.mirror(["--latest", "2", NET]));
    let holds = |version| fixture.mirrored("net").join(format!("{version}.json")).exists();
    assert_eq!(["1.0.0", "1.1.0", "2.0.0"].map(holds), [true, true, false]);

    // The same release, a week later.
    fixture.registry.publish(&net([30, 15, 8]));
    let outcome = fixture.run(["lock", "--upgrade", "--platform", LINUX]).expect_code(0);
    assert!(!outcome.to_string().contains("held back"), "{outcome}");
    assert_locked(&fixture, "2.0.0");
    fixture.mirror([NET]).expect_code(0);
    assert!(holds("2.0.0"));
}

#[test]
fn version_in_a_lock_file_passes_whatever_its_age() {
    let fixture = fixture("");
    fixture.install([]).expect_code(0);
    fixture.cx.write("provender.hcl", "min_age = \"7d\"\n");
    let lock_file = fixture.lock_file();

    for arguments in [
        &["install", "--platform", LINUX][..],
        &["install", "--upgrade", "--platform", LINUX],
        &["lock", "--platform", LINUX],
        &["lock", "--upgrade", "--platform", LINUX],
        &["mirror", "--to", "mirror", "--root", ".", "--platform", LINUX],
        &["mirror", "--to", "other", "--root", ".", "--latest", "1", "--platform", LINUX],
        &["outdated", "--check"],
    ] {
        let outcome = fixture.cx.run(arguments).expect_code(0);
        assert!(!outcome.to_string().contains("held back"), "{outcome}");
        assert_eq!(fixture.lock_file(), lock_file, "{arguments:?}");
    }

    assert!(fixture.mirrored("net").join("2.0.0.json").exists());
}

#[test]
fn lock_file_in_a_package_does_not_lift_the_age_for_a_mirror() {
    let fixture = fixture("min_age = \"7d\"\n");
    fixture.cx.write(".git/HEAD", "");
    fixture.cx.write("cache/CACHEDIR.TAG", "");
    fixture.root_in("cache/package", [("acme/net", "")]);
    let lock = format!("provider \"{NET}\" {{\n  version = \"2.0.0\"\n}}\n");
    fixture.cx.write("cache/package/.terraform.lock.hcl", lock);

    assert_held_back(&fixture.mirror(["--recursive"]));
    assert!(!fixture.mirrored("net").join("2.0.0.json").exists());
}

#[test]
fn mirror_warns_if_one_lock_file_lifts_the_age_for_everybody() {
    let fixture = fixture("");
    fixture.install([]).expect_code(0);
    fixture.root_in("other", [("acme/net", "> 1")]);
    fixture.cx.write("provender.hcl", "min_age = \"7d\"\n");

    let roots = ["mirror", "--to", "mirror", "--root", ".", "other", "--platform", LINUX];
    let outcome = fixture.cx.run(roots).expect_code(0);
    let warning = "a lock file needs `registry.example.test/acme/net` 2.0.0, so all clients";
    assert!(outcome.stderr.contains(warning), "{outcome}");

    let listed = fixture.run(["mirror", "list", "--mirror", "mirror"]).expect_code(0);
    assert!(!listed.stdout.contains("held back"), "{listed}");
}

#[test]
fn error_says_when_a_too_new_version_becomes_available() {
    let fixture = fixture("min_age = \"7d\"\n");
    fixture.root([("acme/net", ">= 2.0")]);

    assert_eq!(
        redact_times(&fixture.install([])).to_string(),
        format!(
            "code: 12
--- stdout
--- stderr
error: {HELD}

hint: to use it now, add `allow \"{NET}@2.0.0\" {{}}` to the project file, or pass `--min-age 0d`
"
        )
    );

    fixture.install(["--min-age", "0d"]).expect_code(0);
    assert_locked(&fixture, "2.0.0");
}

#[test]
fn min_age_option_overrides_the_default_but_not_provider_blocks() {
    let mut fixture = fixture("min_age = \"7d\"\n");
    let chosen = |fixture: &Fixture, arguments: &[&str]| {
        let outcome = fixture.cx.run(["explain", NET, "--json"].iter().chain(arguments));
        outcome.result()["version"].as_str().map(str::to_owned)
    };
    assert_eq!(chosen(&fixture, &[]).as_deref(), Some("1.1.0"));

    fixture.cx.env("PROVENDER_MIN_AGE", "10d");
    assert_eq!(chosen(&fixture, &[]).as_deref(), Some("1.0.0"));
    assert_eq!(chosen(&fixture, &["--min-age", "12h"]).as_deref(), Some("2.0.0"));

    fixture
        .cx
        .write("provender.hcl", format!("provider \"{HOST}/acme/*\" {{ min_age = \"7d\" }}\n"));
    assert_eq!(chosen(&fixture, &["--min-age", "0d"]).as_deref(), Some("1.1.0"));

    fixture.cx.write("provender.hcl", format!("allow \"{NET}@2.0.0\" {{}}\n"));
    assert_eq!(chosen(&fixture, &[]).as_deref(), Some("2.0.0"));

    fixture.cx.env("PROVENDER_MIN_AGE", "soon");
    let outcome = fixture.run(["list"]).expect_code(exit_code::USAGE);
    assert!(outcome.stderr.contains("`PROVENDER_MIN_AGE` is not valid"), "{outcome}");
}

#[test]
fn not_after_holds_back_later_releases() {
    let date = (jiff::Timestamp::now() - days(20)).strftime("%F");
    let fixture = fixture(&format!("not_after = \"{date}\"\n"));

    let outcome = redact_times(&fixture.install([]));
    assert_eq!(outcome.code, 0, "{outcome}");
    let expected =
        "2.0.0 is held back, because it was released on [TIME], after [TIME] (`not_after`)";
    assert!(outcome.stderr.contains(expected), "{outcome}");
    assert_locked(&fixture, "1.0.0");
}

#[test]
fn dates_are_only_requested_until_enough_versions_pass() {
    let fixture = fixture("");
    let signatures = |fixture: &Fixture| {
        let was_requested = |version: &&str| {
            let path = paths::signature("acme/net", version);
            !fixture.registry.requests_for(&path).is_empty()
        };
        ["1.0.0", "1.1.0", "2.0.0"].into_iter().filter(was_requested).collect::<Vec<_>>()
    };

    fixture.run(["outdated"]).expect_code(0);
    assert_eq!(fixture.registry.request_lines().len(), 1);

    fixture.run(["outdated", "--min-age", "7d"]).expect_code(0);
    assert_eq!(signatures(&fixture), ["1.1.0", "2.0.0"]);
}

#[test]
fn latest_known_date_counts_and_other_registries_are_not_queried() {
    let mut fixture = fixture("min_age = \"7d\"\n");
    // The signatures are old, but a signer can backdate them.
    fixture.registry.publish(&net([30, 30, 30]));
    let published = format!("{}acme/net/2.0.0", paths::PROVIDERS);
    let now = jiff::Timestamp::now().to_string();
    fixture.registry.route(&published, Reply::json(&json!({ "published_at": now })));

    fixture.install([]).expect_code(0);
    assert_locked(&fixture, "2.0.0");
    assert!(fixture.registry.requests_for(&published).is_empty());

    fixture.cx.config(&fixture.registry.host_block("registry.terraform.io"));
    let mirror = |fixture: &Fixture| fixture.mirror(["acme/net", "--tool", "terraform"]);
    let outcome = redact_times(&mirror(&fixture)).expect_code(0);
    assert!(outcome.stdout.contains("acme/net 2.0.0 is held back until"));

    // A mirror behind a web server has no dates.
    for page in [Reply::status(403), Reply::body("<h1>Index of /</h1>")] {
        fixture.registry.route(&published, page);
        mirror(&fixture).expect_code(0);
    }

    fixture.registry.route(&published, Reply::status(500));
    let outcome = mirror(&fixture).expect_code(exit_code::REMOTE);
    assert!(outcome.stderr.contains("cannot find out when `acme/net` 2.0.0"));
    assert!(outcome.stderr.contains("pass `--min-age 0d`"), "{outcome}");

    // OpenTofu's registry lists when it found each version.
    let versions = json!([{ "version": "1.1.0" }, { "version": "2.0.0", "discovered": now }]);
    let versions = Reply::json(&json!({ "versions": versions }));
    fixture.registry.route(&paths::versions("acme/net"), versions);
    fixture.cx.config(&fixture.registry.host_block("registry.opentofu.org"));
    let outcome = fixture.mirror(["acme/net", "--tool", "tofu"]).expect_code(0);
    assert!(outcome.stdout.contains("acme/net 2.0.0 is held back until"));
}

/// A platform that the tests never run on.
const RARE: &str = "solaris_amd64";

/// `acme/net` 1.0.0 with two SHA256SUMS files: `old` for Linux, and `new` for [`RARE`].
fn two_documents(old: &'static str, new: &'static str) -> Fixture {
    let net = ProviderSpec::new("acme/net").version("1.0.0").platforms([LINUX, RARE]);
    let fixture = Fixture::with_providers([net.edit_download(move |document| {
        let sums = if document["os"] == "solaris" { new } else { old };
        document["shasums_url"] = format!("/{sums}").into();
        document["shasums_signature_url"] = format!("/{sums}.sig").into();
    })]);

    for (name, version, age) in [("old", "1.0.0", 30), ("other", "0.9.0", 30), ("new", "1.0.0", 0)]
    {
        let line = |platform| {
            let digest = fixture.registry.zh("acme/net", "1.0.0", platform).replace("zh:", "");
            format!("{digest}  {}\n", paths::filename("acme/net", version, platform))
        };
        let sums = [LINUX, RARE].map(line).concat();
        let signature = Signer::publisher().sign_backdated(sums.as_bytes(), days(age));
        fixture.registry.route(&format!("/{name}"), Reply::body(sums));
        fixture.registry.route(&format!("/{name}.sig"), Reply::body(signature));
    }

    fixture.root([("acme/net", "")]);
    fixture.cx.write("provender.hcl", "min_age = \"7d\"\n");
    fixture
}

#[test]
fn packages_that_were_signed_later_than_others_of_their_version_are_held_back() {
    for (old, new, code) in [
        ("old", "new", exit_code::NOT_FOUND),
        ("other", "new", exit_code::NOT_FOUND),
        ("old", "old", 0),
    ] {
        let fixture = two_documents(old, new);
        for arguments in [
            &["install"][..],
            &["install", "--dir", "plugins", NET],
            &["mirror", "--to", "mirror", NET],
            &["lock"],
        ] {
            let outcome = fixture.cx.run(arguments.iter().chain(&["--platform", RARE]));
            let outcome = redact_times(&outcome);
            assert_eq!(outcome.code, code, "{old} {new} {arguments:?}\n{outcome}");
            let held = format!("`{NET}` 1.0.0 is held back until [TIME], because it is too new");
            assert_eq!(outcome.stderr.contains(&held), code > 0, "{outcome}");
        }
    }
}

#[test]
fn releases_without_a_date_pass_with_one_note() {
    let fixture = fixture("min_age = \"7d\"\n");
    let archive = format!("mirror/{NET}/{}", paths::filename("acme/net", "2.0.0", LINUX));
    fixture.cx.write(&archive, fixture.registry.archive_bytes("acme/net", "2.0.0", LINUX));

    let arguments = ["mirror", "--from", "mirror", "--to", "other", NET, "--platform", LINUX];
    let outcome = fixture.run(arguments).expect_code(0);
    let line = format!("some releases from `{HOST}` have no date, so their age was not checked\n");
    assert_eq!(outcome.stderr.matches(&line).count(), 1, "{outcome}");
    assert!(fixture.cx.work_dir().join(format!("other/{NET}/2.0.0.json")).exists());
}

#[test]
fn modules_are_held_back_where_their_registry_has_dates() {
    let fixture = registry_with_app_module();
    let base = format!("{HOST}/acme/base/any");
    let file = format!("min_age = \"7d\"\nprovider \"{HOST}/*/*\" {{ min_age = \"0d\" }}\n");
    fixture.cx.write("provender.hcl", file);
    fixture.cx.write("main.tf", format!("module \"b\" {{\n  source = \"{base}\"\n}}\n"));

    let outcome = fixture.install(["--modules-only"]).expect_code(0);
    assert!(outcome.stderr.contains("have no date, so their age was not checked"), "{outcome}");

    fixture.run(["lock", "--modules-only"]).expect_code(0);
    let locked = |fixture: &Fixture, version: &str| {
        fixture.cx.read(".provender.lock.hcl").contains(&format!("\"{version}\""))
    };
    assert!(locked(&fixture, "1.1.0"));

    let now = jiff::Timestamp::now().to_string();
    let versions = json!([{ "version": "1.0.0" }, { "version": "1.1.0", "discovered": now }]);
    let versions = json!({ "modules": [{ "versions": versions }] });
    fixture.registry.route("/v1/modules/acme/base/any/versions", Reply::json(&versions));
    let upgrade = ["lock", "--modules-only", "--upgrade"];

    // The version is already locked, so its age does not matter.
    fixture.run(upgrade).expect_code(0);
    assert!(locked(&fixture, "1.1.0"));

    std::fs::remove_file(fixture.cx.work_dir().join(".provender.lock.hcl")).unwrap();
    for outcome in [fixture.run(upgrade), fixture.run(["outdated"]), fixture.mirror([&base])] {
        let outcome = redact_times(&outcome.expect_code(0));
        let held = format!("{base} 1.1.0 is held back until [TIME], because it is too new");
        assert_eq!(outcome.to_string().replace('`', "").matches(&held).count(), 1, "{outcome}");
    }
    assert!(locked(&fixture, "1.0.0"));
}

#[test]
fn new_package_of_a_locked_version_is_held_back() {
    let fixture = fixture("min_age = \"7d\"\n");
    for other in [format!("zh:{}", "0".repeat(64)), format!("h1:{}=", "A".repeat(43))] {
        let lock =
            format!("provider \"{NET}\" {{\nversion = \"2.0.0\"\nhashes = [\"{other}\"]\n}}\n");
        fixture.cx.write(".terraform.lock.hcl", lock);

        // The second time, the package may be in the cache.
        for outcome in
            [fixture.run(["lock"]), fixture.run(["lock"]), fixture.mirror(["--root", "."])]
        {
            assert_eq!(outcome.code, exit_code::NOT_FOUND, "{outcome}");
            assert!(redact_times(&outcome).stderr.contains(HELD), "{outcome}");
        }
    }
}

#[test]
fn package_passes_by_its_h1_in_a_lock_file() {
    let fixture = fixture("");
    fixture.install([]).expect_code(0);

    fixture.cx.write("provender.hcl", "min_age = \"7d\"\n");
    let lock_file = fixture.lock_file().unwrap();
    let lines: Vec<&str> = lock_file.lines().filter(|line| !line.contains("zh:")).collect();
    fixture.cx.write(".terraform.lock.hcl", lines.join("\n"));

    fixture.mirror(["--root", "."]).expect_code(0);
    fixture.run(["lock", "--no-cache", "--platform", LINUX]).expect_code(0);
}
