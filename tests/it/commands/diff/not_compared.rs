//! Each changed call is compared, or named with the reason why it is not.

use std::fs;

use insta::assert_snapshot;
use provender_test_support::TestContext;
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::fixtures::served_mirror::assert_has;
use provender_test_support::repository::{Repository, commit_all, git_init};

use crate::commands::upgrade::breaking_changes::finding_lines;

const OLD: &str = "variable \"size\" { default = 1 }\n";
const NONE: [&str; 0] = [];

/// A checkout, and a module that loses its input in `v2.0.0`. Its directory `bare` never has one.
struct Checkout {
    modules: ModuleFixture,
    db: Repository,
}

impl Checkout {
    fn new() -> Self {
        let modules = ModuleFixture::new();
        let db = modules.repository("db");
        db.commit([("main.tf", OLD), ("bare/main.tf", "")], "v1.0.0");
        db.commit([("main.tf", "")], "v2.0.0");
        git_init(&modules.base.cx.work_dir());
        Self { modules, db }
    }

    /// Has committed a locked call of `v1.0.0` in `prod`.
    fn locked() -> Self {
        let checkout = Self::new();
        checkout.call("prod", "db", "?ref=v1.0.0");
        checkout.lock();
        checkout.commit();
        checkout
    }

    fn cx(&self) -> &TestContext {
        &self.modules.base.cx
    }

    fn call(&self, dir: &str, name: &str, query: &str) {
        self.call_source(dir, name, &self.db.source(query));
    }

    fn call_source(&self, dir: &str, name: &str, source: &str) {
        let call = format!("module \"{name}\" {{\nsource = \"{source}\"\nsize = 1\n}}\n");
        self.cx().write(&format!("{dir}/main.tf"), call + "terraform {\nbackend \"local\" {}\n}\n");
    }

    fn lock(&self) {
        self.cx().run(["lock", "--recursive"]).expect_code(0);
    }

    fn commit(&self) {
        commit_all(&self.cx().work_dir(), "change");
    }

    fn remove(&self, dir: &str) {
        fs::remove_dir_all(self.cx().work_dir().join(dir)).unwrap();
    }

    #[track_caller]
    fn diff(&self, arguments: &[&str]) -> Vec<String> {
        let outcome = self.cx().run(["diff", "--json"].iter().chain(arguments)).expect_code(0);
        finding_lines(&outcome.result(), "changes")
    }
}

#[test]
fn outdated_module_lock_is_named_until_the_new_one_is_committed() {
    let checkout = Checkout::locked();
    let outdated = ["not_compared outdated_lock prod/main.tf:1"];
    checkout.call("prod", "db", "?ref=v2.0.0");
    assert_eq!(checkout.diff(&["--offline"]), outdated);

    checkout.commit();
    checkout.lock();
    assert_eq!(checkout.diff(&["HEAD~...HEAD", "--offline"]), outdated);
    let markdown = checkout.cx().run(["diff", "HEAD~...HEAD", "--format", "markdown"]).stdout;
    assert_snapshot!(markdown.rsplit_once("db").unwrap().1, @"` (`prod/main.tf:1`): the module lock is out of date; run `provender lock`, and commit the result");

    checkout.commit();
    assert_eq!(checkout.diff(&["HEAD~2...HEAD"]), ["removed_argument size prod/main.tf:3"]);
    assert_eq!(
        checkout.diff(&["HEAD~2", "HEAD~"]),
        ["not_compared not_checked_out prod/main.tf:1"]
    );
}

#[test]
fn outdated_unit_is_named_and_calls_share_a_line() {
    let checkout = Checkout::new();
    let write = |tag: &str| {
        let source = checkout.db.source(&format!("?ref={tag}"));
        checkout
            .cx()
            .write("unit/terragrunt.hcl", format!("terraform {{\nsource = \"{source}\"\n}}\n"));
        checkout.call("prod", "db", &format!("//bare?ref={tag}"));
    };
    write("v1.0.0");
    checkout.lock();
    checkout.commit();
    write("v2.0.0");

    let text = checkout.cx().run(["diff"]).expect_code(0).stdout;

    assert_has(&text, &["(prod/main.tf:1, unit/terragrunt.hcl:2)"], &["finding"]);
    assert_eq!(text.matches("not compared").count(), 1, "{text}");
}

#[test]
fn outdated_lock_is_named_for_a_call_in_a_shared_module() {
    let checkout = Checkout::new();
    let write = |tag: &str| {
        let source = checkout.db.source(&format!("?ref={tag}"));
        checkout
            .cx()
            .write("lib/main.tf", format!("module \"db\" {{\nsource = \"{source}\"\n}}\n"));
    };
    checkout.call_source("prod", "lib", "../lib");
    write("v1.0.0");
    checkout.lock();
    checkout.commit();
    write("v2.0.0");

    assert_eq!(checkout.diff(&[]), ["not_compared outdated_lock lib/main.tf:1"]);
}

#[test]
fn edited_argument_and_mere_move_are_no_change() {
    let checkout = Checkout::locked();
    let text = checkout.cx().read("prod/main.tf");
    checkout.cx().write("prod/main.tf", text.replace("size = 1", "size = 2"));
    assert_eq!(checkout.diff(&[]), NONE);

    checkout.remove("prod");
    checkout.call("live", "renamed", "?ref=v1.0.0");
    checkout.lock();
    fs::remove_dir_all(checkout.cx().cache()).unwrap();
    assert_eq!(checkout.diff(&["--offline"]), NONE);
}

#[test]
fn upgrade_in_a_root_module_that_moves_is_compared() {
    let checkout = Checkout::locked();
    checkout.call("dev", "db", "?ref=v2.0.0");
    checkout.lock();
    checkout.commit();

    for dir in ["dev", "prod"] {
        checkout.remove(dir);
        checkout.call(&format!("envs/{dir}"), "db", "?ref=v2.0.0");
    }
    checkout.lock();

    assert_eq!(checkout.diff(&[]), ["removed_argument size envs/prod/main.tf:3"]);
}

#[test]
fn moved_branch_is_compared() {
    let checkout = Checkout::new();
    checkout.modules.serve_smart_http();
    checkout.db.commit([("main.tf", OLD)], "before");
    checkout.call("prod", "db", "?ref=main");
    checkout.lock();
    checkout.commit();

    checkout.db.commit([("main.tf", "")], "after");
    checkout.cx().run(["lock", "--recursive", "--upgrade"]).expect_code(0);

    assert_eq!(checkout.diff(&[]), ["removed_argument size prod/main.tf:3"]);
}

#[test]
fn call_with_another_source_is_compared_or_named() {
    let checkout = Checkout::locked();
    let fork = checkout.modules.repository("fork");
    fork.commit([("main.tf", "")], "v1.0.0");
    checkout.cx().write("vendored/main.tf", "");

    for (source, expected) in [
        (fork.source("?ref=v1.0.0"), "removed_argument size prod/main.tf:3"),
        (checkout.db.source("//bare?ref=v1.0.0"), "not_compared other_source prod/main.tf:1"),
        ("../vendored".to_owned(), "not_compared local_source prod/main.tf:2"),
    ] {
        checkout.call_source("prod", "db", &source);
        checkout.lock();
        assert_eq!(checkout.diff(&[]), [expected]);
    }

    checkout.commit();
    checkout.call("prod", "db", "?ref=v2.0.0");
    checkout.lock();
    assert_eq!(checkout.diff(&[]), ["not_compared old_call_not_locked prod/main.tf:1"]);
}

#[test]
fn first_module_lock_hides_no_upgrade() {
    for (tag, expected) in
        [("v1.0.0", &NONE[..]), ("v2.0.0", &["not_compared old_call_not_locked prod/main.tf:2"])]
    {
        let checkout = Checkout::new();
        checkout.call("prod", "db", "?ref=v1.0.0");
        checkout.commit();
        checkout.call("prod", "db", &format!("?ref={tag}"));
        checkout.cx().write("prod/main.tf", format!("\n{}", checkout.cx().read("prod/main.tf")));
        checkout.lock();

        assert_eq!(checkout.diff(&[]), expected);
    }
}

#[test]
fn unknown_source_is_named_only_if_a_file_has_changed() {
    let checkout = Checkout::locked();
    checkout.call("prod", "db", "?ref=${data.a.b.c}");
    assert_eq!(checkout.diff(&[]), ["not_compared unreadable_root prod/main.tf:1"]);

    checkout.commit();
    assert_eq!(checkout.diff(&[]), NONE);
}
