//! For each command line that a tool accepts, the shim finds the same directory and command, or stops.

use std::fs;

use proptest::prelude::*;
use proptest::sample::select;
use proptest::strategy::ValueTree as _;
use proptest::test_runner::TestRunner;

use provender_test_support::fixtures::real_tool::RealToolFixture;
use provender_test_support::module::call;
use provender_test_support::repository::create_tagged;
use provender_test_support::{TestContext, TestRegistry, programs, terraform};

/// The root modules, each with the name of its call. One is named like a command.
const ROOTS: [(&str, &str); 3] = [(".", "in_top"), ("a", "in_a"), ("plan", "in_plan")];

const BEFORE: &[&str] = &[
    "",
    "",
    "-chdir=a",
    "-chdir=a",
    "-chdir=plan",
    "--chdir=a",
    "-chdir a",
    "--chdir plan",
    "-chdir=",
    "-chdir=a\t",
    "-version=false",
    "-help=false",
    "-no-color",
    "--",
];
const COMMANDS: &[&str] = &["plan", "plan", "get", "init"];
const AFTER: &[&str] =
    &["-no-color", "--no-color", "-help=false", "-out -h", "-h", "-chdir=a", "--"];

/// The words of a call, and how many of the first ones are in `TF_CLI_ARGS`.
fn lines() -> impl Strategy<Value = (Vec<&'static str>, usize)> {
    let seldom = |words| prop_oneof![2 => Just(""), 1 => select(words)].boxed();
    let parts = [select(BEFORE).boxed(), seldom(BEFORE), select(COMMANDS).boxed(), seldom(AFTER)];
    (parts, select(&[0, 0, 0, 3, 4][..])).prop_map(|(parts, in_variable)| {
        let words = |parts: &[&'static str]| -> Vec<_> {
            parts.iter().flat_map(|part| part.split(' ')).filter(|word| !word.is_empty()).collect()
        };
        (words(&parts), words(&parts[..in_variable]).len())
    })
}

/// Gives each root module a changed copy of its locked module, and a manifest with a final line break,
/// which only an installation removes.
fn change_modules(context: &TestContext) {
    for (dir, name) in ROOTS {
        let module = format!("output \"changed\" {{ value = \"{name}\" }}\n");
        context.write(&format!("{dir}/.terraform/modules/{name}/main.tf"), module);

        let manifest = format!("{dir}/.terraform/modules/modules.json");
        context.write(&manifest, context.read(&manifest).trim_end().to_owned() + "\n");
    }
}

#[test]
fn shim_finds_the_directory_and_command_of_the_tool_or_stops() {
    let count = std::env::var("PROVENDER_COMMAND_LINES").map_or(40, |text| text.parse().unwrap());

    for tool in terraform::all_without_tls() {
        let RealToolFixture { mut context, .. } =
            RealToolFixture::with_tool(&tool, &TestRegistry::new([]));
        create_tagged(&context.path("module"), &[("main.tf", "")]);
        let source = format!("git::file://{}", context.path("module").display());
        for (dir, name) in ROOTS {
            let output = format!("output \"module\" {{ value = module.{name} }}\n");
            context.write(&format!("{dir}/main.tf"), call(name, &source) + &output);
            context.run(["lock", "-C", dir]).expect_code(0);
            context.run(["install", "-C", dir]).expect_code(0);
        }
        programs::write_executable(&context.path(&format!("bin/{}", tool.name)), "#!/bin/sh\n");

        let mut runner = TestRunner::deterministic();
        let mut accepted = 0;
        for _ in 0..count {
            let (words, in_variable) = lines().new_tree(&mut runner).unwrap().current();
            let (added, args) = words.split_at(in_variable);
            context.env("TF_CLI_ARGS", added.join(" "));

            change_modules(&context);
            let alone = context.run_program(&tool.program, args);
            let expected = ROOTS.into_iter().find_map(|(dir, name)| {
                let manifest = context.work_dir().join(dir).join(".terraform/modules/modules.json");
                if alone.stdout.contains(&format!("changed = \"{name}\"")) {
                    return Some(format!("module `{name}` is not installed as locked"));
                }
                let has_installed = !fs::read(manifest).unwrap().ends_with(b"\n");
                has_installed.then(|| format!("module `{name}` differs from the locked package"))
            });
            let Some(expected) = expected else { continue };

            let shim = context.run([&["exec", "--", tool.name], args].concat());
            let has_stopped = shim.code == 1 && shim.stderr.contains("cannot tell the directory");
            assert!(shim.stderr.contains(&expected) || has_stopped, "{added:?} {args:?}\n{shim}");
            assert!(!has_stopped || words.contains(&"-chdir=a\t"), "{added:?} {args:?}\n{shim}");
            accepted += 1;
        }
        assert!(accepted > 0, "`{}` has accepted no line", tool.program.display());
    }
}
