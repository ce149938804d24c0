//! `upgrade`, and the summary for pull requests.

pub(super) mod breaking_changes;
mod downgrades;
mod from;
#[cfg(unix)]
mod git;
mod held_back;
mod locals;
mod pull_request;
mod recorded;
mod silent_losses;
mod stages;

use insta::assert_snapshot;
use provender_test_support::fixtures::basic::{
    Fixture, net_with_minor_versions, required_providers,
};
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::fixtures::names::{HOST, LINUX, LOCK_FILE};
use provender_test_support::fixtures::remote_module::registry_with_remote_module;
use provender_test_support::fixtures::upgrade::{
    constrained_module_call, describe_rows, locks_version, publish_module_releases, run_upgrade,
    start_module_lock, upgrade_as_announced, with_module,
};
use provender_test_support::module::call;
use provender_test_support::signing::Signer;
use provender_test_support::{ProviderSpec, Signing, exit_code};
use serde_json::json;

#[test]
fn only_the_characters_of_versions_change() {
    let fixture = with_module("< 1.2");
    let text = |net: &str, module_version: &str| {
        let text = required_providers([("acme/net", net)])
            + &constrained_module_call(&format!("\"{module_version}\"\t# \"1.0.0\""));
        format!("\u{feff}# é 1.0.0\n{text}").replace('\n', "\r\n")
    };
    fixture.cx.write("main.tf", text("=1.0.0", "~> 1.0.0"));
    start_module_lock(&fixture, ".");

    assert_snapshot!(run_upgrade(&fixture, &["--dry-run"]), @r#"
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
    note: `registry.example.test/acme/net` 1.2.0 is held back: module `far` from `registry.example.test/acme/far/any` 1.1.0 requires `< 1.2.0` (<package>/main.tf:3)
    ~ registry.example.test/acme/net 1.0.0 -> 1.1.0
    ~ registry.example.test/acme/far/any 1.0.0 -> 1.1.0
    would edit main.tf
    "#);
    assert_eq!(fixture.cx.read("main.tf"), text("=1.0.0", "~> 1.0.0"));
    assert_eq!(fixture.lock_file(), None);

    assert_snapshot!(run_upgrade(&fixture, &[]), @"
    code: 0
    --- stdout
    ~ registry.example.test/acme/net 1.0.0 -> 1.1.0
    ~ registry.example.test/acme/far/any 1.0.0 -> 1.1.0
    edited main.tf
    wrote .terraform.lock.hcl
    wrote .provender.lock.hcl
    locked 1 provider package (1.3 KiB) and 1 module
    --- stderr
    note: `registry.example.test/acme/net` 1.2.0 is held back: module `far` from `registry.example.test/acme/far/any` 1.1.0 requires `< 1.2.0` (<package>/main.tf:3)
    ");
    assert_eq!(fixture.cx.read("main.tf"), text("=1.1.0", "~> 1.1.0"));

    fixture.run(["lock", "--check", "--platform", LINUX]).expect_code(0);
    let again = run_upgrade(&fixture, &["--json"]).expect_code(0).result();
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
        let outcome = run_upgrade(&fixture, arguments).expect_code(0);
        assert!(locks_version(&fixture, ".", expected), "{arguments:?}");

        let note = format!("`--major` is needed for `{HOST}/acme/net` 2.0.0");
        assert_eq!(outcome.stderr.contains(&note), arguments.is_empty(), "{outcome}");
    }

    assert_eq!(fixture.cx.read("main.tf"), required_providers([("acme/net", ">= 1.0")]));
    run_upgrade(&fixture, &[&format!("{HOST}/acme/typo")])
        .expect_failure(exit_code::NOT_FOUND, "does not require");
}

#[test]
fn many_edited_files_are_counted() {
    let fixture = Fixture::standard();
    for dir in ["a", "b", "c", "d"] {
        fixture.root_in(dir, [("acme/net", "1.0.0")]);
        fixture.backend_in(dir);
    }

    let verbose = run_upgrade(&fixture, &["-r", "--dry-run", "-v"]).expect_code(0);
    assert!(verbose.stderr.contains("would edit d/main.tf"), "{verbose}");

    let outcome = run_upgrade(&fixture, &["-r"]).expect_code(0);
    assert!(outcome.stdout.contains("(4 root modules)\nedited 4 files\n"), "{outcome}");
}

#[test]
fn shared_file_gets_a_version_that_all_root_modules_accept() {
    let fixture = Fixture::with_providers([net_with_minor_versions()]);
    fixture.root_in("shared", [("acme/net", "~> 1.0.0")]);
    let root =
        |constraint| required_providers([("acme/net", constraint)]) + &call("shared", "../shared");
    fixture.cx.write("a/main.tf", root("1.0.0"));
    fixture.cx.write("b/main.tf", root("< 1.2"));

    run_upgrade(&fixture, &["--recursive"]).expect_code(0);

    assert_eq!(fixture.cx.read("shared/main.tf"), required_providers([("acme/net", "~> 1.1.0")]));
    assert_eq!(fixture.cx.read("a/main.tf"), root("1.1.0"));
    assert!(locks_version(&fixture, "a", "1.1.0") && locks_version(&fixture, "b", "1.1.0"));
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
        let fixture = Fixture::with_providers([net_with_minor_versions()]);
        fixture.cx.write(".git/HEAD", "");
        fixture.root([("acme/net", "1.0.0")]);
        fixture.run(["lock", "--platform", LINUX]).expect_code(0);

        let versions = required_providers([("acme/net", "~> 1.0")]);
        let main = versions.clone() + &call("inner", "./.inner");
        fixture.cx.write("main.tf", &main);
        fixture.cx.write(".inner/main.tf", &versions);
        fixture.cx.write("example/main.tf", call("this", "../"));
        if has_backend {
            fixture.backend_in("example");
            fixture.cx.write(&format!("example/{LOCK_FILE}"), fixture.cx.read(LOCK_FILE));
        }

        assert_eq!(upgrade_as_announced(&fixture, options), "acme/net 1.0.0 1.2.0");
        assert!(locks_version(&fixture, upgraded, "1.2.0"), "{options:?}");
        assert_eq!(fixture.cx.read("main.tf"), main, "{options:?}");
        assert_eq!(fixture.cx.read(".inner/main.tf"), versions, "{options:?}");
    }
}

#[test]
fn tampered_release_holds_back_only_its_provider() {
    let broken = ProviderSpec::new("acme/dns").version("1.0.0").version("1.1.0").tampered();
    let fixture = Fixture::with_providers([net_with_minor_versions(), broken]);
    fixture.root([("acme/net", "1.0.0"), ("acme/dns", "1.0.0")]);

    let outcome = run_upgrade(&fixture, &[]).expect_code(exit_code::VERIFICATION);

    assert!(
        outcome.stderr.contains("cannot lock `registry.example.test/acme/dns` 1.1.0"),
        "{outcome}"
    );
    assert_eq!(
        fixture.cx.read("main.tf"),
        required_providers([("acme/net", "1.2.0"), ("acme/dns", "1.0.0")])
    );
    fixture.run(["lock", "--check", "--platform", LINUX]).expect_code(0);
}

#[test]
fn named_module_is_held_back_by_a_pinned_provider() {
    let fixture = with_module(">= 1.1");
    let text = required_providers([("acme/net", "1.0.0")]) + &constrained_module_call("\"1.0.0\"");
    fixture.cx.write("main.tf", &text);
    start_module_lock(&fixture, ".");

    assert_snapshot!(run_upgrade(&fixture, &["module.far"]), @"
    code: 0
    --- stdout
    no version changes
    wrote .terraform.lock.hcl
    wrote .provender.lock.hcl
    locked 1 provider package (1.3 KiB) and 1 module
    --- stderr
    note: `registry.example.test/acme/far/any` 1.1.0 is held back: it requires `registry.example.test/acme/net` `>= 1.1.0`, which other constraints exclude; upgrade both together
    ");
    assert_eq!(fixture.cx.read("main.tf"), text);
}

/// A plain `init` takes the newest release that a constraint allows, whatever the module lock says.
#[test]
fn new_module_constraint_excludes_a_release_with_a_conflict() {
    let fixture = with_module("");
    let needs = |constraint| required_providers([("acme/net", constraint)]);
    let releases = [("1.0.0", &*needs("")), ("2.0.0", &needs("")), ("2.1.0", &needs(">= 1.2"))];
    publish_module_releases(&fixture, "far", &releases);

    // Only `a` has the conflict, but both root modules use the same call.
    fixture.cx.write(".git/HEAD", "");
    fixture.cx.write("shared/main.tf", constrained_module_call("\"~> 1.0\""));
    fixture.cx.write("a/main.tf", needs("1.0.0") + &call("shared", "../shared"));
    fixture.cx.write("b/main.tf", call("shared", "../shared"));
    fixture.cx.write("c/main.tf", needs("1.0.0") + &constrained_module_call("\">= 1.0, < 2.0\""));
    fixture.run(["lock", "--recursive", "--platform", LINUX]).expect_code(0);

    run_upgrade(&fixture, &["--recursive", "--major", &format!("{HOST}/acme/far/any")])
        .expect_code(0);

    assert_eq!(fixture.cx.read("shared/main.tf"), constrained_module_call("\"~> 2.0, < 2.1.0\""));
    assert_eq!(
        fixture.cx.read("c/main.tf"),
        needs("1.0.0") + &constrained_module_call("\">= 1.0, < 3.0, < 2.1.0\"")
    );

    // The provider moves, too, so the conflict is gone.
    run_upgrade(&fixture, &["--recursive", "--major"]).expect_code(0);

    assert_eq!(fixture.cx.read("shared/main.tf"), constrained_module_call("\"~> 2.1\""));
    assert_eq!(
        fixture.cx.read("c/main.tf"),
        needs("1.2.0") + &constrained_module_call("\">= 1.0, < 3.0\"")
    );
}

#[test]
fn no_bound_is_added_for_a_release_that_the_old_constraint_allowed() {
    let fixture = with_module("");
    let needs = |constraint| required_providers([("acme/net", constraint)]);
    let write = |constraint| needs("1.0.0") + &constrained_module_call(constraint);
    publish_module_releases(&fixture, "far", &[("1.0.0", "")]);
    fixture.cx.write("app/main.tf", write("\"~> 1.0\""));
    fixture.run(["lock", "-C", "app", "--no-cache", "--platform", LINUX]).expect_code(0);

    let releases = [("1.0.0", ""), ("1.1.0", ""), ("1.2.0", &*needs(">= 1.2"))];
    publish_module_releases(&fixture, "far", &releases);
    run_upgrade(&fixture, &["-C", "app", "module.far"]).expect_code(0);

    assert_eq!(fixture.cx.read("app/main.tf"), write("\"~> 1.1\""));
}

#[test]
fn conflict_with_a_named_version_lists_only_what_excludes_it() {
    let fixture = with_module("< 1.2");
    fixture.cx.write(
        "main.tf",
        required_providers([("acme/net", "1.0.0")]) + &constrained_module_call("\"1.1.0\""),
    );

    let outcome = run_upgrade(&fixture, &[&format!("{HOST}/acme/net@1.2.0")])
        .expect_code(exit_code::NOT_FOUND);
    assert_snapshot!(outcome.stderr, @"
    error: cannot select `registry.example.test/acme/net` 1.2.0
      caused by: module `far` from `registry.example.test/acme/far/any` 1.1.0 requires `< 1.2.0` (<package>/main.tf:3)

    hint: name another version, or edit the constraints by hand
    ");
}

#[test]
fn json_with_escapes_and_accents_is_edited() {
    let long = "é".repeat(600);
    for (comment, operator) in [("", r"~\u003e"), ("é", "~>"), (long.as_str(), r"~\u003e")] {
        let json = |version: &str| {
            let net = format!(r#"{{"source":"{HOST}\/acme\/net","version":"{version}"}}"#);
            format!(r#"{{"//":"{comment}","terraform":{{"required_providers":{{"net":{net}}}}}}}"#)
        };
        let fixture = with_module("");
        fixture.cx.write("repo/.git/HEAD", "");
        fixture.cx.write("repo/versions.tf.json", json(&format!("{operator} 1.0.0")));

        run_upgrade(&fixture, &["-C", "repo"]).expect_code(0);
        assert_eq!(fixture.cx.read("repo/versions.tf.json"), json("~> 1.2.0"));
    }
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
    let main = constrained_module_call("var.v")
        + "variable \"v\" { default = \"1.0.0\" }\n"
        + &call("outside", "../outside");
    fixture.cx.write("repo/main.tf", &main);
    fixture.root_in("outside", [("acme/net", "~> 1.1.0")]);

    assert_snapshot!(run_upgrade(&fixture, &["-C", "repo", "--tool", "tofu"]).expect_code(0).stderr, @"
    note: `registry.example.test/acme/net` 1.2.0 is held back: cannot edit `outside/main.tf:3`, because it is not a file of the repository
    note: `registry.example.test/acme/far/any` 1.1.0 is held back: cannot edit `repo/main.tf:3`, because it is not a plain string
    ");

    assert_eq!(fixture.cx.read("repo/versions.tf.json"), json("~> 1.1.0"));
    assert_eq!(fixture.cx.read("repo/main.tf"), main);
    assert_eq!(fixture.cx.read("outside/main.tf"), required_providers([("acme/net", "~> 1.1.0")]));
}

#[cfg(unix)]
#[test]
fn git_tags_are_upgraded_in_calls_and_units() {
    let modules = ModuleFixture::new();
    let fixture = &modules.base;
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
    start_module_lock(fixture, "unit");

    for (arguments, tag) in
        [(&["--recursive"][..], "v1.10.0"), (&["--recursive", "--major", url], "v2.0.0")]
    {
        run_upgrade(fixture, arguments).expect_code(0);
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

        run_upgrade(&fixture, &[]).expect_code(0);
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

    let outcome = run_upgrade(&fixture, &["--format", "markdown"]);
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

    std::fs::remove_file(fixture.cx.work_dir().join(LOCK_FILE)).unwrap();
    fixture.root([("acme/net", ">= 1.0")]);

    assert_eq!(upgrade_as_announced(&fixture, &[]), "acme/net 1.0.0 1.1.0");
}

#[test]
fn nested_module_stays_in_its_major_version_and_its_providers_are_reported() {
    let fixture = registry_with_remote_module();
    let inner = |constraint| constrained_module_call(constraint).replace("far", "inner");
    let net = required_providers([("acme/net", "")]);
    let dns = required_providers([("acme/dns", "")]);

    publish_module_releases(
        &fixture,
        "far",
        &[("1.0.0", &inner("\"1.0.0\"")), ("1.1.0", &inner("\">= 1.1\""))],
    );
    publish_module_releases(
        &fixture,
        "inner",
        &[("1.0.0", &net), ("1.2.0", &dns), ("2.0.0", &net)],
    );
    fixture.cx.write("main.tf", constrained_module_call("\"1.0.0\""));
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
    fixture.cx.write(
        "main.tf",
        required_providers([("acme/net", "1.0.0")]) + &constrained_module_call("\"1.0.0\""),
    );
    fixture.run(["lock", "--platform", LINUX]).expect_code(0);

    fixture.cx.write(
        "main.tf",
        required_providers([("acme/net", "1.2.0")]) + &constrained_module_call("\"1.1.0\""),
    );

    assert_eq!(
        upgrade_as_announced(&fixture, &[]),
        "acme/far/any 1.0.0 1.1.0\nacme/net 1.0.0 1.2.0"
    );
}

#[test]
fn outdated_shows_only_the_named_address_and_suggests_a_similar_one() {
    let fixture = with_module("");
    fixture.cx.write("main.tf", constrained_module_call("\"1.0.0\""));

    let document = fixture.run(["outdated", "--json", "module.far"]).expect_code(0).result();
    let rows = describe_rows(document["outdated"].as_array().unwrap(), ["current", "compatible"]);
    assert_eq!(rows, ["acme/far/any 1.0.0 1.1.0"]);

    let outcome = fixture.run(["outdated", "far"]).expect_code(exit_code::NOT_FOUND);
    assert!(outcome.stderr.contains("did you mean `module.far`?"), "{outcome}");
}

#[test]
fn check_previews_and_fails_until_the_upgrade_is_done() {
    let fixture = Fixture::with_providers([net_with_minor_versions()]);
    fixture.root([("acme/net", "1.0.0")]);

    let check = run_upgrade(&fixture, &["--check"]).expect_code(exit_code::DIFFERENCE);
    assert_eq!(check.stdout, run_upgrade(&fixture, &["--dry-run"]).expect_code(0).stdout);
    assert_eq!(fixture.lock_file(), None);

    run_upgrade(&fixture, &[]).expect_code(0);
    run_upgrade(&fixture, &["--check"]).expect_code(0);
}

#[test]
fn upper_bound_in_a_shared_file_is_reported_once() {
    let fixture = Fixture::with_providers([net_with_minor_versions()]);
    fixture.root_in("shared", [("acme/net", ">= 1.0, < 1.2")]);
    for dir in ["a", "b"] {
        fixture.cx.write(&format!("{dir}/main.tf"), call(dir, "../shared"));
    }
    fixture.run(["lock", "-r", "--platform", LINUX]).expect_code(0);

    let stderr = run_upgrade(&fixture, &["-r"]).expect_code(0).stderr;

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

    let stderr = run_upgrade(&fixture, &["--major"]).expect_code(0).stderr;
    assert!(stderr.contains("or delete its lock files"), "{stderr}");

    std::fs::remove_file(fixture.cx.work_dir().join("examples/a").join(LOCK_FILE)).unwrap();
    let stderr = run_upgrade(&fixture, &["--major"]).expect_code(0).stderr;
    assert!(stderr.contains("check the constraints in `examples/a`"), "{stderr}");
    assert!(locks_version(&fixture, ".", "2.0.0"));
}

#[test]
fn constraint_that_is_edited_without_a_new_version_is_printed() {
    let fixture = with_module("");
    let write_pins = |net: &str, module: &str| {
        let call = constrained_module_call(&format!("\"{module}\" # hunter2"));
        fixture.cx.write("main.tf", required_providers([("acme/net", net)]) + &call);
    };
    write_pins("1.2.0", "1.1.0");
    fixture.run(["lock", "--platform", LINUX]).expect_code(0);
    write_pins("1.1.0", "~> 1.0.0");

    assert_snapshot!(run_upgrade(&fixture, &[]), @r#"
    code: 0
    --- stdout
    no version changes
    ~ registry.example.test/acme/net constraint "1.1.0" -> "1.2.0"
    ~ registry.example.test/acme/far/any constraint "~> 1.0.0" -> "~> 1.1.0"
    edited main.tf
    kept 1 provider package (1.3 KiB) and 1 module
    --- stderr
    "#);
}

#[test]
fn patch_stays_within_the_minor_version_and_opens_no_constraint() {
    for (old, new, version) in [
        ("1.0.0", "1.0.2", "1.0.2"),
        ("~> 1.0.0", "~> 1.0.2", "1.0.2"),
        ("~> 1.0", "~> 1.0", "1.0.2"),
        (">= 1.0, < 1.0.2", ">= 1.0, < 1.0.2", "1.0.1"),
    ] {
        let fixture =
            Fixture::with_providers([net_with_minor_versions().version("1.0.1").version("1.0.2")]);
        fixture.root([("acme/net", "1.0.0")]);
        fixture.run(["lock", "--platform", LINUX]).expect_code(0);
        fixture.root([("acme/net", old)]);

        run_upgrade(&fixture, &["--patch"]).expect_code(0);

        assert_eq!(fixture.cx.read("main.tf"), required_providers([("acme/net", new)]));
        assert!(locks_version(&fixture, ".", version), "{old}");
    }
}
