//! `upgrade`, and the summary for pull requests.

#[cfg(unix)]
mod git;
mod obstacles;

use std::time::Duration;

use insta::assert_snapshot;
use serde_json::{Value, json};

use crate::commands::fixture::{Fixture, HOST, LINUX, module};
use crate::commands::install::modules::{file, registry_with_modules};
use crate::support::archive::zip;
use crate::support::module::call;
use crate::support::signing::Signer;
use crate::support::{Outcome, ProviderSpec, Reply, Signing};

const LOCK: &str = ".terraform.lock.hcl";

fn upgrade(fixture: &Fixture, more: &[&str]) -> Outcome {
    fixture.cx.run(["upgrade", "-j1", "--platform", LINUX].iter().chain(more))
}

fn net() -> ProviderSpec {
    ProviderSpec::new("acme/net").version("1.0.0").version("1.1.0").version("1.2.0")
}

fn is_locked(fixture: &Fixture, dir: &str, version: &str) -> bool {
    fixture.cx.read(&format!("{dir}/{LOCK}")).contains(&format!("version     = \"{version}\""))
}

/// Publishes the module `acme/NAME/any` in these versions, each with its configuration.
pub(super) fn publish_module(fixture: &Fixture, name: &str, releases: &[(&str, &str)]) {
    let base = format!("/v1/modules/acme/{name}/any");

    let mut versions = Vec::new();
    for (version, text) in releases {
        let location = Reply::status(204).header("X-Terraform-Get", "./module.zip");
        let archive = Reply::body(zip(&[file("main.tf", text)]));
        fixture.registry.route(&format!("{base}/{version}/download"), location);
        fixture.registry.route(&format!("{base}/{version}/module.zip"), archive);
        versions.push(json!({ "version": version }));
    }

    let list = json!({ "modules": [{ "versions": versions }] });
    fixture.registry.route(&format!("{base}/versions"), Reply::json(&list));
}

/// A registry with `acme/net`, and with `acme/far/any`, whose 1.1.0 has this constraint for it.
fn with_module(constraint: &str) -> Fixture {
    let fixture = registry_with_modules();
    fixture.registry.publish(&net());

    let old = module([("acme/net", "")]);
    publish_module(
        &fixture,
        "far",
        &[("1.0.0", &old), ("1.1.0", &module([("acme/net", constraint)]))],
    );
    fixture
}

/// One line for each of `rows`, with its address and two other fields.
fn describe_rows<'r>(rows: impl IntoIterator<Item = &'r Value>, fields: [&str; 2]) -> Vec<String> {
    let line = |row: &Value| {
        let cells = ["address", fields[0], fields[1]].map(|name| row[name].as_str().unwrap_or("-"));
        cells.join(" ").replace(&format!("{HOST}/"), "")
    };

    let mut lines: Vec<_> = rows.into_iter().map(line).collect();
    lines.sort();
    lines.dedup();
    lines
}

/// Upgrades, and returns the changes and what is held back. Checks that `outdated` has announced the
/// changes, that the lock files are complete, and that a second upgrade changes nothing.
#[track_caller]
fn upgrade_as_announced(fixture: &Fixture, options: &[&str]) -> String {
    let run = |command: &[&str]| {
        let arguments = [command, &["--json", "--platform", LINUX], options].concat();
        fixture.cx.run(arguments).expect_code(0).result()
    };

    let outdated = run(&["outdated"]);
    let rows = outdated["outdated"].as_array().unwrap().iter();
    let moving = rows.filter(|row| row["current"] != row["compatible"]);

    let upgraded = run(&["upgrade"]);
    let changes = upgraded["upgrades"].as_array().unwrap();
    let version_changes = changes.iter().filter(|row| !row["old"].is_null());
    assert_eq!(
        describe_rows(version_changes, ["old", "new"]),
        describe_rows(moving, ["current", "compatible"])
    );

    run(&["lock", "--check"]);
    let again = run(&["upgrade"]);
    assert_eq!([&again["upgrades"], &again["edited_files"]], [&json!([]); 2]);

    let held_back = describe_rows(upgraded["held_back"].as_array().unwrap(), ["version", "reason"]);
    let mut lines = describe_rows(changes, ["old", "new"]);
    lines.extend(held_back.iter().map(|line| format!("held back: {line}")));
    lines.join("\n")
}

fn far(version: &str) -> String {
    format!("module \"far\" {{\n  source  = \"{HOST}/acme/far/any\"\n  version = {version}\n}}\n")
}

#[test]
fn only_the_characters_of_versions_change() {
    let fixture = with_module("< 1.2");
    let text = |net: &str, module_version: &str| {
        let text =
            module([("acme/net", net)]) + &far(&format!("\"{module_version}\"\t# \"1.0.0\""));
        format!("\u{feff}# é 1.0.0\n{text}").replace('\n', "\r\n")
    };
    fixture.cx.write("main.tf", text("=1.0.0", "~> 1.0.0"));

    assert_snapshot!(upgrade(&fixture, &["--dry-run"]), @r#"
    code: 0
    --- stdout
    --- a/main.tf
    +++ b/main.tf
    @@ -6 +6 @@
    -      version = "=1.0.0"
    +      version = "=1.1.0"
    @@ -12 +12 @@
    -  version = "~> 1.0.0" # "1.0.0"
    +  version = "~> 1.1.0" # "1.0.0"
    --- stderr
    warning: `registry.example.test/acme/net` 1.2.0 is held back: module `far` from `registry.example.test/acme/far/any` 1.1.0 requires `< 1.2.0` (<package>/main.tf:3)
    ~ registry.example.test/acme/net 1.0.0 -> 1.1.0
    ~ registry.example.test/acme/far/any 1.0.0 -> 1.1.0
    would edit main.tf
    "#);
    assert_eq!(fixture.cx.read("main.tf"), text("=1.0.0", "~> 1.0.0"));
    assert_eq!(fixture.lock_file(), None);

    assert_snapshot!(upgrade(&fixture, &[]), @"
    code: 0
    --- stdout
    ~ registry.example.test/acme/net 1.0.0 -> 1.1.0
    ~ registry.example.test/acme/far/any 1.0.0 -> 1.1.0
    edited main.tf
    wrote .terraform.lock.hcl
    wrote .provender.lock.hcl
    locked 1 provider package (1.3 KiB) and 1 module
    --- stderr
    warning: `registry.example.test/acme/net` 1.2.0 is held back: module `far` from `registry.example.test/acme/far/any` 1.1.0 requires `< 1.2.0` (<package>/main.tf:3)
    ");
    assert_eq!(fixture.cx.read("main.tf"), text("=1.1.0", "~> 1.1.0"));

    fixture.run(["lock", "--check", "--platform", LINUX]).expect_code(0);
    let again = upgrade(&fixture, &["--json"]).expect_code(0).result();
    assert_eq!(again["upgrades"], json!([]));
}

#[test]
fn lock_stays_within_the_major_version_or_takes_the_named_one() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    fixture.run(["lock", "--platform", LINUX]).expect_code(0);
    fixture.root([("acme/net", ">= 1.0")]);
    let named = format!("{HOST}/acme/net@1.0.0");

    for (arguments, expected) in [(&[][..], "1.1.0"), (&["--major"], "2.0.0"), (&[&named], "1.0.0")]
    {
        let outcome = upgrade(&fixture, arguments).expect_code(0);
        assert!(is_locked(&fixture, ".", expected), "{arguments:?}");

        let note = format!("`--major` is needed for `{HOST}/acme/net` 2.0.0");
        assert_eq!(outcome.stderr.contains(&note), arguments.is_empty(), "{outcome}");
    }

    assert_eq!(fixture.cx.read("main.tf"), module([("acme/net", ">= 1.0")]));
    upgrade(&fixture, &[&format!("{HOST}/acme/typo")]).expect_code(12);
}

#[test]
fn many_edited_files_are_counted() {
    let fixture = Fixture::standard();
    for dir in ["a", "b", "c", "d"] {
        fixture.root_in(dir, [("acme/net", "1.0.0")]);
        fixture.backend_in(dir);
    }

    let verbose = upgrade(&fixture, &["-r", "--dry-run", "-v"]).expect_code(0);
    assert!(verbose.stderr.contains("would edit d/main.tf"), "{verbose}");

    let outcome = upgrade(&fixture, &["-r"]).expect_code(0);
    assert!(outcome.stdout.contains("(4 root modules)\nedited 4 files\n"), "{outcome}");
}

#[test]
fn denied_and_young_releases_are_skipped() {
    let days = |count: u64| Duration::from_secs(count * 24 * 3600 + 60);
    let versions = [("1.0.0", 40), ("1.1.0", 30), ("1.2.0", 20), ("1.3.0", 1)];
    let add = |spec: ProviderSpec, (version, age)| spec.version(version).age(days(age));
    let fixture =
        Fixture::with_providers([versions.into_iter().fold(ProviderSpec::new("acme/net"), add)]);

    fixture.root([("acme/net", "1.0.0")]);
    let rules = format!("min_age = \"7d\"\ndeny \"{HOST}/acme/net@1.2.0\" {{}}\n");
    fixture.cx.write("provender.hcl", rules);

    assert_snapshot!(upgrade(&fixture, &["--format", "markdown", "-q"]), @"
    code: 0
    --- stdout
    | Package | Old | New | Age | Signer | Root modules |
    |---|---|---|---|---|---|
    | `registry.example.test/acme/net` | `1.0.0` | `1.1.0` | 30 days |  | `.` |
    --- stderr
    ");
    assert_eq!(fixture.cx.read("main.tf"), module([("acme/net", "1.1.0")]));

    let held_back = &fixture.run(["outdated", "--json"]).result()["outdated"][0]["held_back"];
    assert_eq!(held_back["version"], "1.3.0");
    assert!(held_back["until"].as_str().is_some_and(|time| time.ends_with('Z')), "{held_back}");
}

#[test]
fn shared_file_gets_a_version_that_all_root_modules_accept() {
    let fixture = Fixture::with_providers([net()]);
    fixture.root_in("shared", [("acme/net", "~> 1.0.0")]);
    let root = |constraint| module([("acme/net", constraint)]) + &call("shared", "../shared");
    fixture.cx.write("a/main.tf", root("1.0.0"));
    fixture.cx.write("b/main.tf", root("< 1.2"));

    upgrade(&fixture, &["--recursive"]).expect_code(0);

    assert_eq!(fixture.cx.read("shared/main.tf"), module([("acme/net", "~> 1.1.0")]));
    assert_eq!(fixture.cx.read("a/main.tf"), root("1.1.0"));
    assert!(is_locked(&fixture, "a", "1.1.0") && is_locked(&fixture, "b", "1.1.0"));
}

#[test]
fn called_module_keeps_a_provider_constraint_that_allows_the_release() {
    // An example without a backend is not a root module, but it is a caller.
    for (has_backend, options, upgraded) in [
        (true, &["--recursive"][..], "example"),
        (true, &["-C", "example"], "example"),
        (true, &[], "."),
        (false, &["--recursive"], "."),
    ] {
        let fixture = Fixture::with_providers([net()]);
        fixture.cx.write(".git/HEAD", "");
        fixture.root([("acme/net", "1.0.0")]);
        fixture.run(["lock", "--platform", LINUX]).expect_code(0);

        let versions = module([("acme/net", "~> 1.0")]);
        let main = versions.clone() + &call("inner", "./.inner");
        fixture.cx.write("main.tf", &main);
        fixture.cx.write(".inner/main.tf", &versions);
        fixture.cx.write("example/main.tf", call("this", "../"));
        if has_backend {
            fixture.backend_in("example");
            fixture.cx.write(&format!("example/{LOCK}"), fixture.cx.read(LOCK));
        }

        assert_eq!(upgrade_as_announced(&fixture, options), "acme/net 1.0.0 1.2.0");
        assert!(is_locked(&fixture, upgraded, "1.2.0"), "{options:?}");
        assert_eq!(fixture.cx.read("main.tf"), main, "{options:?}");
        assert_eq!(fixture.cx.read(".inner/main.tf"), versions, "{options:?}");
    }
}

#[test]
fn tampered_release_holds_back_only_its_provider() {
    let broken = ProviderSpec::new("acme/dns").version("1.0.0").version("1.1.0").tampered();
    let fixture = Fixture::with_providers([net(), broken]);
    fixture.root([("acme/net", "1.0.0"), ("acme/dns", "1.0.0")]);

    let outcome = upgrade(&fixture, &[]).expect_code(10);

    assert!(
        outcome.stderr.contains("cannot lock `registry.example.test/acme/dns` 1.1.0"),
        "{outcome}"
    );
    assert_eq!(fixture.cx.read("main.tf"), module([("acme/net", "1.2.0"), ("acme/dns", "1.0.0")]));
    fixture.run(["lock", "--check", "--platform", LINUX]).expect_code(0);
}

#[test]
fn named_module_is_held_back_by_a_pinned_provider() {
    let fixture = with_module(">= 1.1");
    let text = module([("acme/net", "1.0.0")]) + &far("\"1.0.0\"");
    fixture.cx.write("main.tf", &text);

    assert_snapshot!(upgrade(&fixture, &["module.far"]), @"
    code: 0
    --- stdout
    no version changes
    wrote .terraform.lock.hcl
    wrote .provender.lock.hcl
    locked 1 provider package (1.3 KiB) and 1 module
    --- stderr
    warning: `registry.example.test/acme/far/any` 1.1.0 is held back: it requires `registry.example.test/acme/net` `>= 1.1.0`, which other constraints exclude; upgrade both together
    ");
    assert_eq!(fixture.cx.read("main.tf"), text);
}

#[test]
fn conflict_with_a_named_version_lists_only_what_excludes_it() {
    let fixture = with_module("< 1.2");
    fixture.cx.write("main.tf", module([("acme/net", "1.0.0")]) + &far("\"1.1.0\""));

    let outcome = upgrade(&fixture, &[&format!("{HOST}/acme/net@1.2.0")]).expect_code(12);
    assert_snapshot!(outcome.stderr, @"
    error: cannot select `registry.example.test/acme/net` 1.2.0
      caused by: module `far` from `registry.example.test/acme/far/any` 1.1.0 requires `< 1.2.0` (<package>/main.tf:3)

    hint: name another version, or edit the constraints by hand
    ");
}

#[test]
fn json_is_edited_but_computed_and_outside_versions_are_reported() {
    let fixture = with_module("");
    let json = |version: &str| {
        let net = format!(r#"{{"source":"{HOST}/acme/net","version":"{version}"}}"#);
        format!(r#"{{"//":"~> 1.0.0","terraform":{{"required_providers":{{"net":{net}}}}}}}"#)
    };
    fixture.cx.write("repo/.git/HEAD", "");
    fixture.cx.write("repo/versions.tf.json", json("~> 1.0.0"));
    let main = far("local.v") + "locals { v = \"1.0.0\" }\n" + &call("outside", "../outside");
    fixture.cx.write("repo/main.tf", &main);
    fixture.root_in("outside", [("acme/net", "~> 1.1.0")]);

    assert_snapshot!(upgrade(&fixture, &["-C", "repo", "--tool", "tofu"]).expect_code(0).stderr, @"
    warning: `registry.example.test/acme/far/any` 1.1.0 is held back: cannot edit `repo/main.tf:3`, because it is not a plain string
    warning: `registry.example.test/acme/net` 1.2.0 is held back: cannot edit `outside/main.tf:3`, because it is not a file of the repository
    ");

    assert_eq!(fixture.cx.read("repo/versions.tf.json"), json("~> 1.1.0"));
    assert_eq!(fixture.cx.read("repo/main.tf"), main);
    assert_eq!(fixture.cx.read("outside/main.tf"), module([("acme/net", "~> 1.1.0")]));
}

#[cfg(unix)]
#[test]
fn git_tags_are_upgraded_in_calls_and_units() {
    let modules = crate::commands::module_fixture::ModuleFixture::new();
    let fixture = &modules.fixture;
    let repository = modules.repository("vpc");
    for tag in ["v1.0.0", "v1.10.0", "v2.0.0"] {
        repository.commit([("main.tf", &format!("# {tag}\n"))], tag);
    }

    let url = &repository.url;
    let files = |tag: &str| {
        let source = format!("terraform {{\n  source = \"${{local.url}}?ref={tag}\"\n}}\n");
        let unit = format!("locals {{\n  url = \"{url}\"\n}}\n{source}");
        let root =
            call("vpc", &format!("{url}?ref={tag}")) + &call("head", &format!("{url}?ref=main"));
        [
            ("unit/terragrunt.hcl", unit),
            ("root/main.tf", root + "terraform {\n  backend \"local\" {}\n}\n"),
        ]
    };
    for (path, text) in files("v1.0.0") {
        fixture.cx.write(path, text);
    }

    for (arguments, tag) in
        [(&["--recursive"][..], "v1.10.0"), (&["--recursive", "--major", url], "v2.0.0")]
    {
        upgrade(fixture, arguments).expect_code(0);
        for (path, text) in files(tag) {
            assert_eq!(fixture.cx.read(path), text);
        }
        assert!(fixture.cx.read("unit/.provender.lock.hcl").contains(tag));
    }
}

#[test]
fn registry_source_of_a_unit_is_upgraded() {
    for before_version in ["?version=", "\"\n  version = \""] {
        let fixture = with_module("");
        let start = format!("terraform {{\n  source = \"tfr://{HOST}/acme/far/any{before_version}");
        let unit = |version| format!("{start}{version}\"\n}}\n");
        fixture.cx.write("terragrunt.hcl", unit("1.0.0"));

        upgrade(&fixture, &[]).expect_code(0);
        assert_eq!(fixture.cx.read("terragrunt.hcl"), unit("1.1.0"));
    }
}

#[test]
fn table_reports_another_signer() {
    let net = ProviderSpec::new("acme/net").version("1.0.0");
    let fixture = Fixture::with_providers([net
        .version("1.1.0")
        .signing(Signing::UntrustedKey)
        .edit_download(|json| {
            json["signing_keys"]["gpg_public_keys"][0]["ascii_armor"] =
                Signer::untrusted().armor().into();
        })]);

    fixture.root([("acme/net", "1.0.0")]);
    fixture.run(["lock", "--platform", LINUX]).expect_code(0);
    fixture.root([("acme/net", "~> 1.0")]);

    let outcome = upgrade(&fixture, &["--format", "markdown"]);
    assert_snapshot!(outcome.expect_code(0).stdout, @"
    | Package | Old | New | Age | Signer | Root modules |
    |---|---|---|---|---|---|
    | `registry.example.test/acme/net` | `1.0.0` | `1.1.0` | 0 days | **changed** from `[KEY]` to `[UNTRUSTED_KEY]` | `.` |
    ");
}

#[test]
fn installed_version_is_current_without_a_lock_entry() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    fixture.install([]).expect_code(0);

    std::fs::remove_file(fixture.cx.work_dir().join(LOCK)).unwrap();
    fixture.root([("acme/net", ">= 1.0")]);

    assert_eq!(upgrade_as_announced(&fixture, &[]), "acme/net 1.0.0 1.1.0");
}

#[test]
fn nested_module_stays_in_its_major_version_and_its_providers_are_reported() {
    let fixture = registry_with_modules();
    let inner = |constraint| far(constraint).replace("far", "inner");
    let net = module([("acme/net", "")]);
    let dns = module([("acme/dns", "")]);

    publish_module(
        &fixture,
        "far",
        &[("1.0.0", &inner("\"1.0.0\"")), ("1.1.0", &inner("\">= 1.1\""))],
    );
    publish_module(&fixture, "inner", &[("1.0.0", &net), ("1.2.0", &dns), ("2.0.0", &net)]);
    fixture.cx.write("main.tf", far("\"1.0.0\""));
    fixture.run(["lock", "--platform", LINUX]).expect_code(0);

    assert_snapshot!(upgrade_as_announced(&fixture, &[]), @"
    acme/dns - 1.0.0
    acme/far/any 1.0.0 1.1.0
    acme/inner/any 1.0.0 1.2.0
    acme/net 1.0.0 -
    ");
}

#[test]
fn second_run_finishes_after_a_kill_between_configuration_and_locks() {
    let fixture = with_module(">= 1.1");
    fixture.cx.write("main.tf", module([("acme/net", "1.0.0")]) + &far("\"1.0.0\""));
    fixture.run(["lock", "--platform", LINUX]).expect_code(0);

    fixture.cx.write("main.tf", module([("acme/net", "1.2.0")]) + &far("\"1.1.0\""));

    assert_eq!(
        upgrade_as_announced(&fixture, &[]),
        "acme/far/any 1.0.0 1.1.0\nacme/net 1.0.0 1.2.0"
    );
}

#[test]
fn outdated_shows_only_the_named_address_and_suggests_a_similar_one() {
    let fixture = with_module("");
    fixture.cx.write("main.tf", far("\"1.0.0\""));

    let document = fixture.run(["outdated", "--json", "module.far"]).expect_code(0).result();
    let rows = describe_rows(document["outdated"].as_array().unwrap(), ["current", "compatible"]);
    assert_eq!(rows, ["acme/far/any 1.0.0 1.1.0"]);

    let outcome = fixture.run(["outdated", "far"]).expect_code(12);
    assert!(outcome.stderr.contains("did you mean `module.far`?"), "{outcome}");
}

#[test]
fn check_previews_and_fails_until_the_upgrade_is_done() {
    let fixture = Fixture::with_providers([net()]);
    fixture.root([("acme/net", "1.0.0")]);

    let check = upgrade(&fixture, &["--check"]).expect_code(11);
    assert_eq!(check.stdout, upgrade(&fixture, &["--dry-run"]).expect_code(0).stdout);
    assert_eq!(fixture.lock_file(), None);

    upgrade(&fixture, &[]).expect_code(0);
    upgrade(&fixture, &["--check"]).expect_code(0);
}

#[test]
fn upper_bound_in_a_shared_file_is_reported_once() {
    let fixture = Fixture::with_providers([net()]);
    fixture.root_in("shared", [("acme/net", ">= 1.0, < 1.2")]);
    for dir in ["a", "b"] {
        fixture.cx.write(&format!("{dir}/main.tf"), call(dir, "../shared"));
    }
    fixture.run(["lock", "-r", "--platform", LINUX]).expect_code(0);

    let stderr = upgrade(&fixture, &["-r"]).expect_code(0).stderr;

    assert_eq!(stderr.matches("is held back").count(), 1, "{stderr}");
}

#[test]
fn excluded_example_holds_its_module_back_only_with_a_lock_file() {
    let fixture = Fixture::standard();
    fixture.cx.write(".git/HEAD", "");
    fixture.cx.write("provender.hcl", "exclude = [\"examples\"]\n");
    fixture.root([("acme/net", "~> 1.0")]);
    fixture.cx.write("examples/a/main.tf", call("it", "../.."));
    fixture.backend_in("examples/a");
    fixture.run(["lock", "--root=.", "--root=examples/a", "--platform", LINUX]).expect_code(0);

    let stderr = upgrade(&fixture, &["--major"]).expect_code(0).stderr;
    assert!(stderr.contains("or delete its lock files"), "{stderr}");

    std::fs::remove_file(fixture.cx.work_dir().join("examples/a").join(LOCK)).unwrap();
    let stderr = upgrade(&fixture, &["--major"]).expect_code(0).stderr;
    assert!(stderr.contains("check the constraints in `examples/a`"), "{stderr}");
    assert!(is_locked(&fixture, ".", "2.0.0"));
}
