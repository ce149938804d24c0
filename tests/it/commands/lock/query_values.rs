//! Sources whose query has a version or a token.

use std::fs;

use provender_test_support::archive::{archive_file, zip};
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::{Outcome, Reply, exit_code};

/// Serves a package whose data file has `content`, and returns its source.
fn publish(modules: &ModuleFixture, query: &str, content: &str) -> String {
    let path = format!("/a.zip?{query}");
    let archive = zip(&[archive_file("main.tf", ""), archive_file("data.txt", content)]);
    modules.server.route(&path, Reply::body(archive));

    format!("{}{path}", modules.server.base_url())
}

fn run(modules: &ModuleFixture, command: &str) -> Outcome {
    modules.base.cx.run(command.split(' '))
}

/// A root module whose call `m` is locked and installed.
fn installed(query: &str) -> ModuleFixture {
    let modules = ModuleFixture::new();
    modules.root(".", [("m", &publish(&modules, query, "first"))]);

    run(&modules, "lock").expect_code(0);
    run(&modules, "install").expect_code(0);
    modules
}

#[test]
fn new_value_of_a_selector_is_a_new_source() {
    for key in ["sha", "at"] {
        let modules = installed(&format!("{key}=v1"));
        modules.root(".", [("m", &publish(&modules, &format!("{key}=v2"), "second"))]);

        run(&modules, "lock").expect_code(0);
        run(&modules, "install --locked").expect_code(0);
        assert_eq!(modules.content(".", "m/data.txt"), "second");
    }
}

#[test]
fn unknown_value_with_other_content_fails_until_it_is_locked() {
    let modules = installed("build=1");
    run(&modules, "mirror --to mirror").expect_code(0);
    modules.root(".", [("m", &publish(&modules, "build=2", "second"))]);

    for command in ["verify", "verify --registry", "mirror --to mirror"] {
        run(&modules, command)
            .expect_failure(exit_code::VERIFICATION, "has changed since it was locked");
    }
    for command in ["lock", "install", "install", "install --locked", "lock"] {
        let outcome = run(&modules, command).expect_code(exit_code::VERIFICATION);
        assert!(outcome.stderr.contains("lock --upgrade module.m`"), "{outcome}");
    }

    run(&modules, "lock --upgrade module.m").expect_code(0);
    run(&modules, "install --locked").expect_code(0);
    assert_eq!(modules.content(".", "m/data.txt"), "second");
}

#[test]
fn package_that_the_tool_installed_for_another_value_is_not_kept() {
    let modules = installed("build=1");
    modules.root(".", [("m", &publish(&modules, "build=2", "second"))]);

    let manifest = modules.content(".", "modules.json").replace("build=1", "build=2");
    fs::write(modules.installed(".", "modules.json"), manifest).unwrap();
    fs::write(modules.installed(".", "m/data.txt"), "second").unwrap();

    for _ in 0..2 {
        run(&modules, "install")
            .expect_failure(exit_code::VERIFICATION, "has changed since it was locked");
    }
}

#[test]
fn rotated_token_is_downloaded_once_and_not_stored() {
    let modules = installed("token=old-secret");
    modules.root(".", [("m", &publish(&modules, "token=new-secret", "first"))]);
    modules.server.clear_requests();

    for command in ["verify", "install --locked", "lock --check", "install --locked"] {
        run(&modules, command).expect_code(0);
    }

    assert_eq!(modules.requests().iter().filter(|line| line.starts_with("GET")).count(), 1);
    assert!(!modules.cache_contains("-secret"));
    assert!(
        !modules.base.cx.read(".terraform/modules/.provender/records.json").contains("-secret")
    );
}

#[test]
fn added_call_gets_a_locked_package_only_for_the_same_values() {
    let modules = installed("build=1");
    let same = publish(&modules, "build=1", "replaced");
    let other = publish(&modules, "build=2", "second");
    modules.root(".", [("m", &same), ("same", &same), ("other", &other)]);

    run(&modules, "lock").expect_code(0);
    run(&modules, "install --locked").expect_code(0);

    assert_eq!(modules.content(".", "same/data.txt"), "first");
    assert_eq!(modules.content(".", "other/data.txt"), "second");
}

#[test]
fn unknown_value_in_the_source_of_a_unit_is_checked() {
    let modules = ModuleFixture::new();
    let set_source = |query, content| {
        let source = publish(&modules, query, content);
        modules.base.cx.write("terragrunt.hcl", format!("terraform {{ source = \"{source}\" }}\n"));
    };
    set_source("build=1", "first");
    run(&modules, "lock").expect_code(0);

    for (query, content, code) in
        [("build=2", "first", 0), ("build=3", "second", exit_code::VERIFICATION)]
    {
        set_source(query, content);
        for command in ["verify", "install", "lock"] {
            run(&modules, command).expect_code(code);
        }
    }
}
