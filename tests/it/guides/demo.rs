//! The second terminal of `cargo run --example demo -- --keep`.
//!
//! `cargo test --test it` does not build examples, so this includes the demo's own source.

#[path = "../../../examples/demo/playground.rs"]
mod playground;
#[path = "../../../examples/demo/registries.rs"]
mod registries;

use std::fs;
use std::path::Path;

use provender_test_support::fixtures::real_tool::current_platform;
use provender_test_support::{InteractiveProcess, TestContext, oauth, tree};

use super::page::Page;
use super::recipe::program;
use playground::Playground;

/// The demo's directory, with a name that needs quotes.
const DIR: &str = "ana's demo";

fn start_playground(cx: &TestContext) -> Playground {
    let dir = cx.work_dir().join(DIR);
    fs::create_dir(&dir).unwrap();

    let provender = cx.command(["--version"]);
    Playground::start(&dir, Path::new(provender.get_program())).unwrap()
}

/// The line to paste, and the four commands.
fn suggested_lines(playground: &Playground) -> [String; 5] {
    let instructions = playground.instructions();
    let lines = instructions.lines().filter_map(|line| line.strip_prefix("    "));
    lines.map(str::to_owned).collect::<Vec<_>>().try_into().unwrap()
}

/// Starts a shell that runs `lines`, and stops at the first failure.
fn start_shell(cx: &TestContext, lines: &[String]) -> InteractiveProcess {
    let command = cx.isolated_command(Path::new("/bin/sh"), ["-ec", &lines.join("\n")]);
    InteractiveProcess::start(command)
}

#[test]
fn suggested_commands_work_without_the_users_settings() {
    let mut cx = TestContext::new();
    cx.config("not a configuration");
    cx.env("PROVENDER_MIRROR", "missing");
    cx.env("TF_TOKEN_tf_example_com", "wrong");
    let home_before = tree::names(&cx.home());
    let playground = start_playground(&cx);

    let mut lines = suggested_lines(&playground).to_vec();
    lines.push("provender versions tf.example.com/corp/vault".to_owned());
    let shell = start_shell(&cx, &lines);
    oauth::browse(&shell.wait_for_url());

    let output = shell.wait().expect_code(0).to_string();
    for summary in
        ["installed 2 providers", "mirrored 2 provider", "logged in", "verified 2 provider"]
    {
        assert!(output.contains(summary), "no `{summary}` in\n{output}");
    }
    assert_eq!(tree::names(&cx.home()), home_before);
}

#[test]
fn first_steps_work_for_both_tools() {
    let page = Page::read_first_steps("acme/site/any", "1.2.0");
    let cx = TestContext::new();
    let playground = start_playground(&cx);
    let [paste, ..] = suggested_lines(&playground);

    for (tool, host) in [("terraform", "registry.terraform.io"), ("tofu", "registry.opentofu.org")]
    {
        cx.write(&format!("{DIR}/{tool}/main.tf"), page.file());
        let mut lines =
            vec![paste.clone(), format!("cd ../{tool}"), format!("export PROVENDER_TOOL={tool}")];
        let commands = page.commands().filter(|command| program(command) == "provender");
        lines.extend(commands.map(|command| command.replace("linux_amd64", &current_platform())));

        start_shell(&cx, &lines).wait().expect_code(0);

        let providers = cx.work_dir().join(format!("{DIR}/{tool}/.terraform/providers"));
        assert!(providers.join(host).join("hashicorp/random/4.0.0").exists());
    }
}

#[test]
fn patterns_work_for_both_tools() {
    let cx = TestContext::new();
    let playground = start_playground(&cx);
    let [paste, ..] = suggested_lines(&playground);

    for tool in ["terraform", "tofu"] {
        let mirror = format!("provender mirror 'acme/*' --tool {tool} --to {tool}");

        let outcome = start_shell(&cx, &[paste.clone(), mirror]).wait().expect_code(0);

        assert!(outcome.stdout.contains("mirrored 2 provider packages"), "{outcome}");
    }
}
