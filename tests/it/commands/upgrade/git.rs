//! Commit pins, branches, and tags that have moved or are held back.

use std::fs;

use provender_test_support::fixtures::git::mirror_root_a;
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::fixtures::upgrade::{start_module_lock, upgrade_as_announced};
use provender_test_support::module::call;
use provender_test_support::repository::{Repository, git};
use provender_test_support::{Outcome, exit_code};

#[test]
fn commit_pin_moves_only_if_its_comment_names_its_tag() {
    for options in [&["-C", "a"][..], &["-C", "a", "--mirror", "../mirror"]] {
        let modules = ModuleFixture::new();
        let fixture = &modules.base;
        let repository = modules.repository("net");
        let [old, new] = ["v1.0.0", "v1.1.0"].map(|tag| {
            let commit = repository.commit([("main.tf", &format!("# {tag}\n"))], tag);
            git(&repository.work, &["tag", "--force", "--annotate", "-m", tag, tag]);
            commit
        });
        repository.publish();

        let pin = |name: &str, commit: &str, comment: &str| {
            let source = repository.source(&format!("?ref={commit}"));
            format!("module \"{name}\" {{\n  source = \"{source}\" {comment}\n}}\n")
        };
        let others = pin("bare", &old, "") + &pin("wrong", &new, "# v1.0.0");
        fixture.cx.write("a/main.tf", pin("right", &old, "// tag: 1.0.0, reviewed") + &others);
        mirror_root_a(&modules, &[]).expect_code(0);
        start_module_lock(fixture, "a");

        upgrade_as_announced(fixture, options);

        let expected = pin("right", &new, "// tag: 1.1.0, reviewed") + &others;
        assert_eq!(fixture.cx.read("a/main.tf"), expected);
        let outcome = fixture.run(["outdated", "-C", "a"]).expect_code(0);
        assert_eq!(outcome.stdout.matches("1 module call not checked").count(), 2, "{outcome}");
        assert!(outcome.stdout.contains(" (bare)\n"), "{outcome}");
        assert!(outcome.stdout.contains(" (wrong)\n"), "{outcome}");
        assert!(outcome.stderr.contains("main.tf:8` names no tag"), "{outcome}");
    }
}

#[test]
fn moved_branch_is_outdated_until_it_is_followed() {
    let modules = ModuleFixture::new();
    let fixture = &modules.base;
    let repository = modules.repository("net");
    let old = repository.commit([("main.tf", "")], "first");
    modules.root(".", [("default", &repository.url), ("named", &repository.source("?ref=main"))]);
    fixture.run(["lock"]).expect_code(0);

    modules.requests();
    fixture.run(["outdated", "--check"]).expect_code(0);
    let requests = modules.requests();
    assert_eq!(
        requests.iter().filter(|line| line.contains("info/refs")).count(),
        1,
        "{requests:?}"
    );

    let new = repository.commit([("new.tf", "")], "second");
    fixture
        .run(["outdated", "--check"])
        .expect_failure(exit_code::DIFFERENCE, "allow a newer version");
    let result = upgrade_as_announced(fixture, &[]);

    assert!(result.ends_with(&format!("{old} {new}")), "{result}");
    assert_eq!(fixture.cx.read(".provender.lock.hcl").matches(&new).count(), 2);
}

/// Runs a command without a cache. Also returns how often git has cloned or fetched.
fn count_fetches(modules: &mut ModuleFixture, command: &str) -> (Outcome, usize) {
    let trace = modules.base.cx.path("trace");
    fs::write(&trace, "").unwrap();
    modules.base.cx.env("GIT_TRACE", &trace);

    let outcome = modules.base.cx.run(command.split(' ').chain(["--no-cache"]));

    let trace = fs::read_to_string(&trace).unwrap();
    (outcome, trace.matches("git clone ").count() + trace.matches("git fetch ").count())
}

/// Five calls are locked at `v1.0.0`, which has moved since.
fn with_moved_tag() -> (ModuleFixture, Repository) {
    let modules = ModuleFixture::new();
    modules.serve_smart_http();
    let repository = modules.repository("net");
    repository.commit([("main.tf", "# first")], "v1.0.0");

    let source = repository.source("?ref=v1.0.0");
    modules.root(".", ["a", "b", "c", "d", "e"].map(|name| (name, source.as_str())));
    modules.base.run(["lock"]).expect_code(0);

    repository.commit([("main.tf", "# moved")], "v1.0.0");
    (modules, repository)
}

#[test]
fn moved_tag_is_fetched_once_for_all_calls() {
    let (mut modules, repository) = with_moved_tag();
    let source = repository.source("?ref=v1.0.0");

    for command in ["lock --check", "install"] {
        let (outcome, fetches) = count_fetches(&mut modules, command);

        let outcome = outcome.expect_code(exit_code::VERIFICATION);
        assert_eq!(fetches, 1, "{command}");
        assert!(!outcome.stderr.contains("--upgrade module."), "{outcome}");
    }

    modules.base.run(["lock", "--upgrade", &source]).expect_code(0);
    modules.base.run(["install", "--locked"]).expect_code(0);
}

#[test]
fn upgrade_leaves_a_moved_tag_but_never_locks_it_again() {
    let (modules, repository) = with_moved_tag();
    let fixture = &modules.base;
    let locked = fixture.cx.read(".provender.lock.hcl");

    fixture.run(["upgrade", "--no-cache"]).expect_code(exit_code::VERIFICATION);
    assert_eq!(fixture.cx.read(".provender.lock.hcl"), locked);

    let new = repository.commit([("main.tf", "# second")], "v1.1.0");
    fixture.run(["upgrade", "--no-cache"]).expect_code(0);
    assert_eq!(fixture.cx.read(".provender.lock.hcl").matches(&new).count(), 1);
}

#[test]
fn candidates_after_a_rejected_tag_are_fetched_together() {
    let mut modules = ModuleFixture::new();
    modules.serve_smart_http();
    let repository = modules.repository("net");
    let needs = |constraint: &str| format!("terraform {{ required_version = \"{constraint}\" }}\n");

    repository.commit([("main.tf", ""), ("unchanged.tf", "# same")], "v1.0.0");
    let usable = repository.commit([("main.tf", "# usable")], "v2.0.0");
    for minor in 1..8 {
        repository
            .commit([("main.tf", &needs(&format!(">= 9.{minor}")))], &format!("v2.{minor}.0"));
    }
    modules.base.cx.write("main.tf", needs("< 9") + &call("a", &repository.source("?ref=v1.0.0")));
    modules.base.run(["lock"]).expect_code(0);

    let (outcome, fetches) = count_fetches(&mut modules, "upgrade --major");

    // The current tag, the newest one, and all others.
    assert_eq!((outcome.code, fetches), (0, 3), "{outcome}");
    assert!(modules.base.cx.read(".provender.lock.hcl").contains(&usable));
    modules.base.run(["install", "--locked", "--no-cache"]).expect_code(0);
}

/// Locks the call `a` at `reference`, in a repository with these tags.
fn locked_at(reference: &str, tags: &[&str]) -> (ModuleFixture, Repository) {
    let modules = ModuleFixture::new();
    let repository = modules.repository("net");
    for tag in tags {
        repository.commit([("main.tf", &format!("# {tag}"))], tag);
    }
    modules.root(".", [("a", &repository.source(&format!("?ref={reference}")))]);
    modules.base.run(["lock"]).expect_code(0);
    (modules, repository)
}

fn written_ref(modules: &ModuleFixture) -> String {
    let text = modules.base.cx.read("main.tf");
    text.split("?ref=").nth(1).unwrap().split('"').next().unwrap().to_owned()
}

#[test]
fn tags_with_and_without_a_v_are_one_series() {
    for (tags, expected) in [
        (&["4.7.0", "v4.7.1", "v4.8.0", "dns/v4.9.0"][..], "v4.8.0"),
        (&["vpc/v4.7.0", "vpc/4.8.0", "v4.9.0"], "vpc/4.8.0"),
        (&["4.7.0", "v4.8.0", "4.8.0"], "4.8.0"),
    ] {
        let (modules, _) = locked_at(tags[0], tags);
        upgrade_as_announced(&modules.base, &[]);
        assert_eq!(written_ref(&modules), expected);
    }
}

#[test]
fn deleted_tag_can_be_left() {
    for (new, named) in
        [("v1.1.0", "module.a"), ("1.0.0", "module.a"), ("v0.9.0", "module.a@0.9.0")]
    {
        let (modules, repository) = locked_at("v1.0.0", &[new, "v1.0.0"]);
        git(&repository.bare, &["tag", "--delete", "v1.0.0"]);
        git(&repository.bare, &["update-server-info"]);

        modules.base.run(["upgrade", "--no-cache", named]).expect_code(0);

        assert_eq!(written_ref(&modules), new);
        modules.base.run(["check"]).expect_code(0);
    }
}

#[test]
fn deleted_newest_tag_gets_the_command_that_leaves_it() {
    let (modules, repository) = locked_at("v1.1.0", &["v0.9.0", "v1.0.0", "v1.1.0"]);
    git(&repository.bare, &["tag", "--delete", "v1.1.0"]);
    git(&repository.bare, &["update-server-info"]);

    let outcome = modules.base.run(["upgrade"]).expect_code(0);
    let hint = "hint: to leave it, run `provender upgrade module.a@1.0.0`";
    assert!(outcome.stderr.contains(hint), "{outcome}");
    assert_eq!(written_ref(&modules), "v1.1.0");

    let outcome = modules.base.run(["upgrade", "module.a@1.0.0"]).expect_code(0);
    assert!(!outcome.stderr.contains("to leave it"), "{outcome}");
    assert_eq!(written_ref(&modules), "v1.0.0");
}

/// Publishes `version`, and moves the tag `name` to it.
fn release_as(repository: &Repository, version: &str, name: &str) -> String {
    let commit = repository.commit([("main.tf", &format!("# {version}"))], version);
    git(&repository.work, &["tag", "--force", "--annotate", "-m", name, name]);
    repository.publish();
    commit
}

#[test]
fn moving_tag_is_followed_like_a_branch() {
    for name in ["v1", "stable"] {
        let (modules, repository) = locked_at(name, &[name]);
        let fixture = &modules.base;
        fixture.run(["outdated", "--check"]).expect_code(0);

        let new = release_as(&repository, "v1.1.0", name);
        fixture.run(["outdated", "--check"]).expect_code(exit_code::DIFFERENCE);
        upgrade_as_announced(fixture, &["--no-cache"]);

        assert_eq!(written_ref(&modules), name);
        assert!(fixture.cx.read(".provender.lock.hcl").contains(&new));
    }
}

#[test]
fn moving_tag_obeys_the_rules_and_the_goal() {
    let (modules, repository) = locked_at("v1", &["v1"]);
    let fixture = &modules.base;
    let follows = |version, options: &[&str]| {
        let new = release_as(&repository, version, "v1");
        fixture.cx.run([&["upgrade"], options].concat());
        fixture.cx.read(".provender.lock.hcl").contains(&new)
    };

    assert!(follows("v1.1.0", &[]));
    assert!(follows("v1.1.1", &["--patch"]));
    assert!(!follows("v1.2.0", &["--patch"]));
    assert!(!follows("v1.3.0", &["--min-age", "30000d"]));

    repository.commit([("main.tf", "# next")], "v2");
    fixture.run(["upgrade", "--major"]).expect_code(0);
    assert_eq!(written_ref(&modules), "v2");
}
