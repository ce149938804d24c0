//! What `check` shows in a terminal of 80 columns, and as Markdown.

use std::fs;

use insta::assert_snapshot;
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::{exit_code, terminal};
use pulldown_cmark::{Event, Parser, Tag};

use super::{FORGED_H1, forge, locked_repository};

fn screen(fixture: &Fixture) -> String {
    terminal::screen(fixture.cx.command(["check", "--no-progress"]), 80)
}

#[test]
fn passed_stale_and_forged_at_80_columns() {
    let fixture = locked_repository();
    assert_snapshot!(screen(&fixture), @"
    checked 2 root modules, 1 provider package and 1 module, no problems
    ");

    fixture.root_in("dev", [("acme/net", "1.1.0")]);
    assert_snapshot!(screen(&fixture), @"
    checked 2 root modules, found problems in 1
    error: lock files are out of date in `dev`
      `registry.example.test/acme/net` 1.0.0 -> 1.1.0

    hint: run `provender lock --recursive` and commit the result
    ");

    forge(&fixture, "prod", FORGED_H1);
    assert_snapshot!(screen(&fixture), @"
    problem           address                         version  platform  root module
    unpublished-hash  registry.example.test/acme/net  1.0.0              prod
        got: h1:++++++++++++++++++++++++++++++++++++++++++8=
        no package that the registry publishes has such a hash
    error: verification found 1 problem
    hint: look for the commit that added the hash, and remove it from the lock file
      if it was forged; otherwise ask the publisher whether the release was replaced

    error: lock files are out of date in `dev`
      `registry.example.test/acme/net` 1.0.0 -> 1.1.0
    hint: run `provender lock --recursive` and commit the result
    checked 2 root modules, found problems in 2
    ");
}

#[test]
fn markdown_has_the_verdict_the_problems_and_the_repair() {
    let fixture = locked_repository();
    let markdown = || fixture.run(["check", "--format", "markdown"]);
    assert_snapshot!(markdown().expect_code(0).stdout, @"
    **`provender check` passed:** checked 2 root modules, 1 provider package and 1 module, no problems
    ");

    fixture.root_in("dev", [("acme/net", "1.1.0")]);
    forge(&fixture, "prod", FORGED_H1);
    assert_snapshot!(markdown().expect_code(exit_code::VERIFICATION).stdout, @"
    **`provender check` failed:** checked 2 root modules, found problems in 2

    ```text
    problem           address                         version  platform  root module
    unpublished-hash  registry.example.test/acme/net  1.0.0              prod
        got: h1:++++++++++++++++++++++++++++++++++++++++++8=
        no package that the registry publishes has such a hash
    ```

    ```text
    error: verification found 1 problem
    hint: look for the commit that added the hash, and remove it from the lock file if it was forged; otherwise ask the publisher whether the release was replaced
    ```

    ```text
    error: lock files are out of date in `dev`
      `registry.example.test/acme/net` 1.0.0 -> 1.1.0
    hint: run `provender lock --recursive` and commit the result
    ```
    ");
}

#[test]
fn name_of_a_directory_stays_text_in_markdown() {
    let fixture = locked_repository();
    let name = "```\n[link](x) <b>";
    let top = fixture.cx.work_dir();
    fs::rename(top.join("dev"), top.join(name)).unwrap();
    fixture.root_in(name, [("acme/net", "1.1.0")]);
    forge(&fixture, name, FORGED_H1);

    let outcome = fixture.run(["check", "--format", "markdown"]);

    assert!(outcome.stdout.contains("[link](x)"), "{outcome}");
    let is_markup = |event: Event<'_>| {
        matches!(event, Event::Start(Tag::Link { .. }) | Event::Html(_) | Event::InlineHtml(_))
    };
    assert!(!Parser::new(&outcome.stdout).any(is_markup), "{outcome}");
}
