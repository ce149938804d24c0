//! A pin belongs to a repository and a ref, however a source spells them.

use insta::assert_snapshot;
use provender_configuration::lockfile::ModuleLock;
use provender_test_support::archive::{archive_file, zip};
use provender_test_support::fixtures::basic::run_line;
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::fixtures::names::{HOST, MODULE_LOCK};
use provender_test_support::fixtures::remote_module::{
    REMOTE_MODULE_ARCHIVE, registry_with_remote_module, remote_module_call,
};
use provender_test_support::module::call;
use provender_test_support::repository::Repository;
use provender_test_support::{Outcome, Reply, exit_code};

const CHANGED: &str = "has changed since it was locked";

fn run(fixture: &ModuleFixture, line: &str) -> Outcome {
    run_line(&fixture.base, line)
}

fn locked_commit(fixture: &ModuleFixture, key: &str) -> String {
    let lock = ModuleLock::parse(&fixture.base.cx.read(MODULE_LOCK)).unwrap();
    lock.calls[key].identity.commit().unwrap().to_string()
}

/// Moves `main` and the tag `v1.0.0` to a new commit.
fn release(repository: &Repository, text: &str) -> String {
    repository.commit([("main.tf", text), ("sub/main.tf", text)], "v1.0.0")
}

/// Locks the call `a` of the repository `net` with this query. Returns the locked commit.
fn lock_and_move(query: &str) -> (ModuleFixture, Repository, String) {
    let fixture = ModuleFixture::new();
    fixture.serve_smart_http();
    let net = fixture.repository("net");
    let locked = release(&net, "# one");
    fixture.root(".", [("a", &net.source(query))]);
    run(&fixture, "lock").expect_code(0);

    release(&net, "# two");
    (fixture, net, locked)
}

#[test]
fn other_spelling_of_a_branch_keeps_the_locked_commit() {
    let (fixture, net, locked) = lock_and_move("?ref=main");
    let before = fixture.base.cx.read(MODULE_LOCK);

    for (source, file) in [
        (net.source("//sub?ref=main"), "sub/main.tf"),
        (net.source("//s*?ref=main"), "sub/main.tf"),
        (net.source("?ref=refs/heads/main"), "main.tf"),
        (net.source("?ref=main&depth=1"), "main.tf"),
    ] {
        for command in ["lock", "install"] {
            fixture.base.cx.write(MODULE_LOCK, &before);
            fixture.root(".", [("a", &source), ("added", &source)]);
            run(&fixture, command).expect_code(0);
            run(&fixture, "lock --check").expect_code(0);
            run(&fixture, "install --locked").expect_code(0);

            for key in ["a", "added"] {
                assert_eq!(locked_commit(&fixture, key), locked, "{command} {source}");
                assert_eq!(fixture.content(".", &format!("{key}/{file}")), "# one");
            }
        }
    }
}

#[test]
fn other_spelling_does_not_accept_a_moved_tag() {
    let (fixture, net, locked) = lock_and_move("?ref=v1.0.0");
    fixture.root(".", [("a", &net.source("//sub?depth=1&ref=v1.0.0"))]);

    for line in ["lock", "install", "lock --upgrade"] {
        run(&fixture, line).expect_failure(exit_code::VERIFICATION, CHANGED);
        assert_eq!(locked_commit(&fixture, "a"), locked, "{line}");
    }

    run(&fixture, "lock --upgrade module.a").expect_code(0);
    assert_ne!(locked_commit(&fixture, "a"), locked);
}

#[test]
fn calls_at_two_commits_of_a_branch_stay_apart() {
    let (fixture, net, first) = lock_and_move("?ref=main");
    let source = net.source("?ref=main");
    fixture.root(".", [("a", &source), ("b", &source)]);
    run(&fixture, "lock").expect_code(0);
    run(&fixture, "lock --upgrade module.b").expect_code(0);
    let second = locked_commit(&fixture, "b");
    assert_ne!(first, second);

    release(&net, "# three");
    let source = net.source("//sub?ref=main");
    fixture.root(".", [("a", &source), ("b", &source)]);
    run(&fixture, "lock").expect_code(0);

    assert_eq!(["a", "b"].map(|key| locked_commit(&fixture, key)), [first, second]);
}

#[test]
fn fork_has_its_own_pin() {
    let (fixture, _, _) = lock_and_move("?ref=main");
    let fork = fixture.repository("fork");
    let commit = release(&fork, "# fork");

    fixture.root(".", [("a", &fork.source("?ref=main"))]);
    run(&fixture, "lock").expect_code(0);

    assert_eq!(locked_commit(&fixture, "a"), commit);
}

#[test]
fn new_address_without_the_locked_commit_names_the_command_that_moves_it() {
    let (fixture, net, _) = lock_and_move("?ref=main");
    // The port is no part of a repository's name.
    let other_server = ModuleFixture::new();
    let moved = other_server.repository("net");
    let commit = release(&moved, "# other history");

    let old_source = net.source("?ref=main");
    fixture.root(".", [("a", &old_source), ("b", &old_source)]);
    run(&fixture, "lock").expect_code(0);
    fixture.root(".", [("a", &moved.source("?ref=main")), ("b", &old_source)]);

    run(&fixture, "lock")
        .expect_failure(exit_code::VERIFICATION, "`provender lock --upgrade module.a`");
    run(&fixture, "lock --upgrade module.a").expect_code(0);
    assert_eq!(locked_commit(&fixture, "a"), commit);
}

#[test]
fn directory_that_only_a_newer_commit_has_names_the_command_that_moves_it() {
    let (fixture, net, _) = lock_and_move("?ref=main");
    net.commit([("new/main.tf", "")], "v2.0.0");
    fixture.root(".", [("a", &net.source("//new?ref=main"))]);

    assert_snapshot!(run(&fixture, "lock"), @"
    code: 12
    --- stdout
    --- stderr
    error: cannot lock module `a` (main.tf:1)
      caused by: the package has no directory `new`

    hint: the package is locked; if the directory is newer, run `provender lock --upgrade module.a`
    ");
    run(&fixture, "lock --upgrade module.a").expect_code(0);
}

#[test]
fn other_directory_does_not_accept_a_replaced_registry_release() {
    let fixture = registry_with_remote_module();
    let publish = |text| {
        let files = [archive_file("main.tf", ""), archive_file("sub/main.tf", text)];
        fixture.registry.route(REMOTE_MODULE_ARCHIVE, Reply::body(zip(&files)));
    };
    publish("# one");
    fixture.cx.write("main.tf", remote_module_call());
    run_line(&fixture, "lock").expect_code(0);

    fixture.cx.write("main.tf", call("far", &format!("{HOST}/acme/far/any//sub")));
    publish("# two");
    run_line(&fixture, "lock --no-cache").expect_failure(exit_code::VERIFICATION, CHANGED);

    publish("# one");
    run_line(&fixture, "lock --no-cache").expect_code(0);
    run_line(&fixture, "install --locked").expect_code(0);
}
