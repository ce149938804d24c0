//! The day of a bad release: the error has one command, and that command works.

use insta::assert_snapshot;

use provender_test_support::fixtures::basic::{Fixture, net_with_versions, required_providers};
use provender_test_support::fixtures::names::{HOST, LOCK_FILE, NET};
use provender_test_support::fixtures::remote_module::registry_with_remote_module;
use provender_test_support::fixtures::upgrade::{
    constrained_module_call, locks_version, publish_module_releases,
};
use provender_test_support::module::call;
use provender_test_support::repository::git_init;
use provender_test_support::{Outcome, exit_code};

use super::git_tags::{deny, vpc};

pub(in crate::commands) fn fixture() -> Fixture {
    let net = net_with_versions(["1.0.0", "1.1.0", "1.2.0", "2.0.0"]);
    let fixture = registry_with_remote_module().locking_only_linux();
    fixture.registry.publish(&net);
    let needs_net = required_providers([("acme/net", ">= 1.0")]);
    let releases = ["1.0.0", "1.1.0", "1.2.0"].map(|version| (version, &*needs_net));
    publish_module_releases(&fixture, "far", &releases);
    fixture
}

pub(in crate::commands) fn deny_labels(fixture: &Fixture, labels: &[&str]) {
    let rules = labels.iter().map(|label| format!("deny \"{HOST}/acme/{label}\" {{}}\n"));
    fixture.cx.write("provender.hcl", rules.collect::<Vec<_>>().concat());
}

/// The arguments of the only command in the hints of `outcome`.
#[track_caller]
pub(in crate::commands) fn hinted_command(outcome: &Outcome) -> &str {
    let commands: Vec<_> = outcome.stderr.split("`provender ").skip(1).collect();
    let [command] = commands[..] else { panic!("{outcome}") };
    command.split('`').next().unwrap()
}

/// Pastes the hint of `outcome`, and then that of its command, if that fails. Returns the last one.
#[track_caller]
fn follow_hints(fixture: &Fixture, outcome: &Outcome) -> String {
    let mut command = hinted_command(outcome).to_owned();
    let outcome = fixture.cx.run(command.split(' '));
    if outcome.code != 0 {
        hinted_command(&outcome).clone_into(&mut command);
        fixture.cx.run(command.split(' ')).expect_code(0);
    }
    command
}

#[test]
fn hint_leads_to_the_nearest_release_that_can_replace_a_denied_one() {
    for (constraint, denied, expected, options) in [
        ("1.0.0", "net@1.0.0", "1.1.0", ""),
        ("1.1.0", "net@1.1.0", "1.2.0", ""),
        ("1.2.0", "net@1.2.0", "1.1.0", ""),
        ("~> 1.0", "net@>= 1.1", "1.0.0", ""),
        ("1.2.0", "net@< 2", "2.0.0", " --major"),
        (">= 2.0", "net@2.0.0", "1.2.0", " --major"),
    ] {
        for is_locked in [true, false] {
            let fixture = fixture();
            fixture.root([("acme/net", constraint)]);
            if is_locked {
                fixture.run(["lock"]).expect_code(0);
            } else if constraint == "~> 1.0" {
                continue;
            }
            deny_labels(&fixture, &[denied]);

            let outcome = fixture.run(["install"]).expect_code(exit_code::NOT_FOUND);

            assert_eq!(follow_hints(&fixture, &outcome), format!("upgrade --denied{options}"));
            assert!(locks_version(&fixture, ".", expected), "{constraint} {denied}");
            fixture.run(["lock", "--check"]).expect_code(0);
        }
    }
}

#[test]
fn root_modules_without_a_denied_release_stay_as_they_are() {
    let fixture = fixture();
    for root in ["bad", "good", "unlocked"] {
        fixture.root_in(root, [("acme/net", if root == "bad" { "1.1.0" } else { "1.0.0" })]);
        fixture.backend_in(root);
    }
    fixture.run(["lock", "--root", "bad", "--root", "good"]).expect_code(0);
    fixture.root_in("good", [("acme/net", ">= 1.0")]);
    let good = fixture.cx.read(&format!("good/{LOCK_FILE}"));

    for (labels, expected) in [(&[][..], "1.1.0"), (&["net@1.1.0"], "1.2.0")] {
        deny_labels(&fixture, labels);
        fixture.run(["upgrade", "-r", "--denied"]).expect_code(0);

        assert!(locks_version(&fixture, "bad", expected));
        assert_eq!(fixture.cx.read(&format!("good/{LOCK_FILE}")), good);
        assert!(!fixture.cx.work_dir().join("unlocked").join(LOCK_FILE).exists());
    }
}

#[test]
fn root_module_that_shares_the_edited_constraint_moves_too_and_is_named() {
    for selection in ["--recursive", "--root=dev", "--chdir=dev"] {
        let fixture = fixture();
        fixture.registry.publish(&net_with_versions(["1.1.0", "1.1.5", "1.2.0", "1.3.0"]));
        git_init(&fixture.cx.work_dir());
        for (root, constraint) in [("prod", "1.1.0"), ("dev", "~> 1.1.0")] {
            fixture.root_in("shared", [("acme/net", constraint)]);
            fixture.cx.write(&format!("{root}/main.tf"), call("shared", "../shared"));
            fixture.backend_in(root);
            fixture.run(["lock", "--root", root]).expect_code(0);
        }
        fixture.run(["lock", "-r"]).expect_code(0);
        deny_labels(&fixture, &["net@1.1.5"]);

        let outcome = fixture.run(["upgrade", "--denied", selection]).expect_code(0);

        assert!(outcome.stderr.contains("prod`, because of a shared file"), "{outcome}");
        assert!(["dev", "prod"].iter().all(|root| locks_version(&fixture, root, "1.2.0")));
        fixture.run(["check"]).expect_code(0);
    }
}

#[test]
fn one_command_replaces_a_provider_and_a_module() {
    let fixture = fixture();
    fixture.root([("acme/net", "1.2.0")]);
    fixture.cx.write("far.tf", constrained_module_call("\"1.2.0\""));
    fixture.run(["lock"]).expect_code(0);
    deny_labels(&fixture, &["net@1.2.0", "far/any@1.2.0"]);

    let outcome = fixture.run(["lock"]).expect_code(exit_code::NOT_FOUND);

    fixture.cx.run(hinted_command(&outcome).split(' ')).expect_code(0);
    fixture.run(["lock", "--check"]).expect_code(0);
}

#[test]
fn hint_for_a_tag_leaves_the_other_calls_of_its_repository_alone() {
    let (modules, repository, _) = vpc();
    let [old, new] = ["?ref=v1.0.0", "?ref=v1.2.0"].map(|query| repository.source(query));
    modules.root(".", [("new", &new)]);
    deny(&modules, "v1.2.0");

    assert_snapshot!(modules.base.run(["install"]), @r#"
    code: 12
    --- stdout
    --- stderr
    error: cannot install module `new` (main.tf:1)
      caused by: `localhost:[PORT]/acme/vpc` v1.2.0 is denied: backdoor (provender.hcl)

    hint: run `provender upgrade --denied` to replace it
    hint: to use it anyway, add `allow "localhost:[PORT]/acme/vpc@v1.2.0" {}` to the end of the project file
    "#);

    modules.root(".", [("old", &old), ("new", &new)]);
    let outcome = modules.base.run(["install"]).expect_code(exit_code::NOT_FOUND);

    modules.base.cx.run(hinted_command(&outcome).split(' ')).expect_code(0);
    let expected = call("old", &old) + &call("new", &repository.source("?ref=v1.1.0"));
    assert_eq!(modules.base.cx.read("main.tf"), expected);
}

#[test]
fn downloaded_module_that_pins_a_denied_release_is_raised() {
    let fixture = fixture();
    let pins = ["1.1.0", "1.2.0"].map(|version| required_providers([("acme/net", version)]));
    publish_module_releases(&fixture, "far", &[("1.0.0", &pins[0]), ("1.1.0", &pins[1])]);
    fixture.cx.write("main.tf", constrained_module_call("\"1.0.0\""));
    fixture.run(["lock"]).expect_code(0);
    deny_labels(&fixture, &["net@1.1.0"]);

    let outcome = fixture.run(["lock"]).expect_code(exit_code::NOT_FOUND);

    assert_eq!(follow_hints(&fixture, &outcome), "upgrade --denied");
    assert!(locks_version(&fixture, ".", "1.2.0"));
    fixture.run(["lock", "--check"]).expect_code(0);
}

#[test]
fn hint_lowers_a_module_rather_than_taking_another_major_version() {
    for (old_minimum, option, expected) in
        [(">= 1.0", "--allow-downgrade", "1.1.0"), (">= 1.2", "--major", "2.0.0")]
    {
        let fixture = fixture();
        let [old, new] =
            [old_minimum, ">= 1.2"].map(|text| required_providers([("acme/net", text)]));
        publish_module_releases(&fixture, "far", &[("1.0.0", &old), ("1.1.0", &new)]);
        fixture.root([("acme/net", "1.2.0")]);
        fixture.cx.write("far.tf", constrained_module_call("\"1.1.0\""));
        fixture.run(["lock"]).expect_code(0);
        deny_labels(&fixture, &["net@1.2.0"]);

        let outcome = fixture.run(["lock"]).expect_code(exit_code::NOT_FOUND);

        assert_eq!(follow_hints(&fixture, &outcome), format!("upgrade --denied {option}"));
        assert!(locks_version(&fixture, ".", expected));
        fixture.run(["check"]).expect_code(0);
    }
}

#[test]
fn one_command_gives_each_root_module_its_own_major_version() {
    let fixture = fixture();
    fixture.registry.publish(&net_with_versions(["1.0.0", "1.1.0", "2.0.0", "2.1.0", "3.0.0"]));
    let stages = [("old", "1.1.0", "1.0.0"), ("new", "2.1.0", "2.0.0"), ("safe", "3.0.0", "3.0.0")];
    for (root, version, _) in stages {
        fixture.root_in(root, [("acme/net", version)]);
        fixture.backend_in(root);
    }
    fixture.run(["lock", "-r"]).expect_code(0);
    deny_labels(&fixture, &["net@1.1.0", "net@2.1.0"]);

    let outcome = fixture.run(["check"]).expect_code(exit_code::NOT_FOUND);

    fixture.cx.run(hinted_command(&outcome).split(' ')).expect_code(0);
    for (root, _, expected) in stages {
        assert!(locks_version(&fixture, root, expected), "{root}: {outcome}");
    }
}

#[test]
fn hint_without_a_replacement_names_the_obstacle_and_no_command() {
    let fixture = fixture();
    let pin = required_providers([("acme/net", "1.1.0")]);
    publish_module_releases(&fixture, "far", &[("1.0.0", &pin), ("1.1.0", &pin)]);
    fixture.cx.write("main.tf", constrained_module_call("\"1.0.0\""));
    fixture.run(["lock"]).expect_code(0);
    deny_labels(&fixture, &["net@1.1.0"]);

    assert_snapshot!(fixture.run(["upgrade", "--denied"]).stderr, @r#"
    warning: `registry.example.test/acme/net` 1.1.0 is denied (provender.hcl)
    error: `registry.example.test/acme/net` 1.1.0 is denied (provender.hcl)

    hint: no other release of `registry.example.test/acme/net` can replace it; 1.2.0 is held back: module `far` from `registry.example.test/acme/far/any` 1.0.0 requires `1.1.0` (<package>/main.tf:3)
    hint: to use it anyway, add `allow "registry.example.test/acme/net@1.1.0" {}` to the end of the project file
    "#);
}

#[test]
fn step_back_needs_an_origin_without_a_newer_release() {
    for (denied, more, problem) in [
        ("1.1.0", "--no-progress", Some("lacks `registry.example.test/acme/net` 1.2.0")),
        (
            "1.1.0",
            "--no-progress",
            Some("`provender mirror registry.example.test/acme/net@1.2.0 --to"),
        ),
        ("1.1.0", "--allow-downgrade", None),
        ("1.2.0", "--offline", Some("upgrade outside")),
        ("1.2.0", "--offline", Some("--denied --allow-downgrade")),
        ("1.2.0", "--offline --allow-downgrade", None),
        ("1.2.0", "--no-progress", None),
    ] {
        let fixture = fixture();
        fixture.root([("acme/net", denied)]);
        fixture.run(["lock"]).expect_code(0);
        let [old, current] = ["1.0.0", denied].map(|version| format!("{NET}@{version}"));
        fixture.run(["mirror", &old, &current, "--to", "mirror"]).expect_code(0);
        deny_labels(&fixture, &[&format!("net@{denied}")]);

        let outcome = fixture.cx.run(format!("upgrade --denied --mirror mirror {more}").split(' '));

        assert_eq!(locks_version(&fixture, ".", "1.0.0"), problem.is_none(), "{outcome}");
        match problem {
            Some(text) => outcome.expect_failure(exit_code::NOT_FOUND, text),
            None => outcome.expect_code(0),
        };
    }
}

#[test]
fn mirror_need_not_have_a_release_that_a_module_excludes() {
    let fixture = fixture();
    let bound = required_providers([("acme/net", "< 1.2")]);
    publish_module_releases(&fixture, "far", &[("1.0.0", &bound)]);
    fixture.cx.write("main.tf", constrained_module_call("\"1.0.0\""));
    fixture.run(["lock"]).expect_code(0);
    fixture.run(["mirror", "--root", ".", "--to", "mirror"]).expect_code(0);
    deny_labels(&fixture, &["net@1.1.0"]);

    let upgrade = || fixture.run(["upgrade", "--denied", "--mirror", "mirror"]);
    upgrade().expect_failure(exit_code::NOT_FOUND, "hint: add 1.0.0 to the mirror");
    let offline = fixture.run(["upgrade", "--denied", "--mirror", "mirror", "--offline"]);
    offline.expect_failure(exit_code::NOT_FOUND, "upgrade outside");

    fixture.run(["mirror", &format!("{NET}@1.0.0"), "--to", "mirror"]).expect_code(0);
    upgrade().expect_code(0);
    assert!(locks_version(&fixture, ".", "1.0.0"));
}

#[test]
fn leaving_a_denied_module_claims_no_higher_minimum_of_the_tool() {
    let fixture = fixture();
    let text = "terraform { required_version = \">= 1.3\" }";
    publish_module_releases(&fixture, "far", &[("1.0.0", text), ("1.1.0", text)]);
    fixture.cx.write("main.tf", constrained_module_call("\"1.1.0\""));
    fixture.run(["lock"]).expect_code(0);
    deny_labels(&fixture, &["far/any@1.1.0"]);

    let outcome = fixture.run(["upgrade", "module.far@1.0.0"]).expect_code(0);

    assert!(!outcome.stderr.contains("required_version"), "{outcome}");
}

#[test]
fn wholly_denied_package_gets_no_hint_for_another_version() {
    let fixture = fixture();
    fixture.root([("acme/net", "")]);
    fixture.run(["lock"]).expect_code(0);

    for label in ["net", "**"] {
        deny_labels(&fixture, &[label]);
        let outcome = fixture.run(["install"]).expect_code(exit_code::NOT_FOUND);
        assert!(!outcome.stderr.contains("upgrade"), "{outcome}");
    }
}

/// Three root modules with this `constraint`, each with calls of its own names.
fn many_roots(fixture: &Fixture, constraint: &str) {
    for root in ["a", "b", "c"] {
        fixture.root_in(root, [("acme/net", constraint)]);
        let calls =
            (0..3).map(|index| call(&format!("{root}{index}"), &format!("{HOST}/acme/far/any")));
        fixture.cx.write(&format!("{root}/calls.tf"), calls.collect::<String>());
    }
}

#[test]
fn upgrade_prints_a_denied_pin_once_with_the_constraint_that_matters() {
    let fixture = fixture();
    many_roots(&fixture, "~> 1.2.0");
    fixture.run(["lock", "--root", "a", "--root", "b", "--root", "c"]).expect_code(0);
    deny_labels(&fixture, &["net@1.2.0"]);

    let outcome = fixture.run(["upgrade", "-r"]).expect_code(exit_code::NOT_FOUND);

    assert_snapshot!(outcome.stderr, @r#"
    warning: `registry.example.test/acme/net` 1.2.0 is denied (provender.hcl)
    note: `--major` is needed for `registry.example.test/acme/net` 2.0.0
    error: cannot resolve the root modules `a`, `b`, `c`
      caused by: `registry.example.test/acme/net` 1.2.0 is denied (provender.hcl)
      `a/main.tf:3` requires `~> 1.2.0`

    hint: run `provender upgrade --recursive --denied` to replace it
    hint: to use it anyway, add `allow "registry.example.test/acme/net@1.2.0" {}` to the end of the project file
    "#);
    fixture.cx.run(hinted_command(&outcome).split(' ')).expect_code(0);
    fixture.run(["lock", "-r", "--check"]).expect_code(0);
}

#[test]
fn conflict_has_the_same_short_form_in_every_command() {
    let fixture = fixture();
    many_roots(&fixture, "< 1.0.0");

    let [lock, upgrade, outdated] = ["lock", "upgrade", "outdated"].map(|command| {
        let outcome = fixture.run([command, "--root", "a", "--root", "b", "--root", "c"]);
        let stderr = outcome.expect_code(exit_code::NOT_FOUND).stderr;
        stderr.split("hint:").next().unwrap().to_owned()
    });

    assert!(lock.contains("conflict") && lock.lines().count() <= 6, "{lock}");
    assert_eq!([&upgrade, &outdated], [&lock, &lock]);
}

#[test]
fn upgrade_from_a_denied_module_shows_the_old_version_of_its_provider() {
    let fixture = fixture();
    fixture.cx.write("far.tf", constrained_module_call("\"1.1.0\""));
    fixture.root([("acme/net", "1.0.0")]);
    fixture.run(["lock"]).expect_code(0);
    fixture.cx.write("main.tf", "");
    deny_labels(&fixture, &["far/any@1.1.0"]);

    let result = fixture.run(["upgrade", "--json"]).expect_code(0).result();

    let mut rows = result["upgrades"].as_array().unwrap().iter();
    let net = rows.find(|row| row["address"] == NET).unwrap();
    assert_eq!([&net["old"], &net["new"]], ["1.0.0", "1.2.0"]);
}
