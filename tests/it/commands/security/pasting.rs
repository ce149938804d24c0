//! Promise 1: a command or an option that is pasted from a message runs only what it advises.
//! Real shells read the text, and `printf` shows which arguments they pass on.

use std::os::unix::fs::symlink;

use provender_foundation::diagnostic::{ShellWords, shell};
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::git::mirror_root_a;
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::fixtures::names::MODULE_LOCK;
use provender_test_support::module::call;
use provender_test_support::{Outcome, TestContext, programs};

/// Each shell, and the settings that give a meaning to the most characters.
const SHELLS: [(&str, &str); 4] = [
    ("bash", "set -o history -o histexpand; shopt -s extglob failglob"),
    ("zsh", "setopt extended_glob magic_equal_subst rc_quotes brace_ccl"),
    ("fish", ""),
    ("pwsh", ""),
];

/// The parts of the longer generated values.
const PARTS: [&str; 23] = [
    "a", "ls", "1", "1kb", "self", " ", "'", "’", "\\", "$", "!", "-", ",", "=", ":", ".", "/",
    "@", "://", "+", "~", "%", ";",
];

/// Text for a shell, and the arguments that it must become.
struct Case {
    text: String,
    arguments: Vec<String>,
}

/// Asserts that each installed shell reads all `cases` as their arguments.
fn assert_shells_read(cases: &[Case]) {
    let cx = TestContext::new();
    // A wildcard that matches a file changes the arguments.
    cx.write("a", "");

    let lines = cases.chunks(500).map(|chunk| {
        let texts: Vec<_> = chunk.iter().map(|case| case.text.as_str()).collect();
        format!("printf '%s\\n' {}\n", texts.join(" "))
    });
    let commands: String = lines.collect();

    for (name, settings) in SHELLS {
        // Debian has no package of PowerShell.
        let find = if name == "pwsh" { programs::find_optional } else { programs::find };
        let Some(program) = find(name) else { continue };

        // PowerShell runs only files with this extension.
        let script = cx.write("script.ps1", format!("{settings}\n{commands}"));
        let mut command = cx.isolated_command(&program, [script]);
        let output =
            command.env("PATH", "/usr/bin:/bin").env("LC_ALL", "C.UTF-8").output().unwrap();

        let stdout = String::from_utf8_lossy(&output.stdout);
        let stderr = String::from_utf8_lossy(&output.stderr);
        let mut printed = stdout.lines();
        for Case { text, arguments } in cases {
            let read: Vec<_> = printed.by_ref().take(arguments.len()).collect();
            assert_eq!(&read, arguments, "{name} misreads {text}\n{stderr}");
        }
        assert_eq!(printed.next(), None, "{name}");
    }
}

/// All texts of one or two characters, and all of three [`PARTS`], also after a letter.
fn generated_values() -> Vec<String> {
    let characters = (' '..='~').chain("\t\n\u{a0}‘’‚‛“”„–—é東\u{301}".chars());
    let characters: Vec<_> = characters.map(String::from).collect();

    let mut values = characters.clone();
    for first in &characters {
        values.extend(characters.iter().map(|second| format!("{first}{second}")));
    }
    for first in PARTS {
        for second in PARTS {
            values.extend(PARTS.map(|third| format!("{first}{second}{third}")));
            values.extend(PARTS.map(|third| format!("a{first}{second}{third}")));
        }
    }
    values
}

/// The cases for `value` in each position of a command, except where it becomes the placeholder.
fn cases_for(value: &str) -> impl Iterator<Item = Case> {
    let (operand, option) = if value.starts_with('-') {
        (format!("./{value}"), vec![format!("--name={value}")])
    } else {
        (value.to_owned(), vec!["--name".to_owned(), value.to_owned()])
    };

    let case = |words: ShellWords, arguments| Case { text: words.into_line(), arguments };
    let cases = [
        case(shell::value(value), vec![operand]),
        case(shell::option("--name", value), option),
        case(shell::option("-name", value), vec![format!("-name={value}")]),
        case(shell::typed_option(&format!("--a={value}")), vec![format!("--a={value}")]),
        case(shell::variable("NAME", value), vec![format!("NAME={value}")]),
    ];
    cases.into_iter().filter(|case| !case.text.ends_with("VALUE"))
}

#[test]
fn all_shells_read_generated_values_unchanged() {
    let values = generated_values();
    let cases: Vec<_> = values.iter().flat_map(|value| cases_for(value)).collect();

    assert!(cases.len() > 3 * values.len(), "too many values became the placeholder");
    assert_shells_read(&cases);
}

/// Asserts that a message of `outcome` offers the option `name`, and that shells read `value` there.
#[track_caller]
fn assert_offers(outcome: &Outcome, name: &str, value: &str) {
    let mut literals = outcome.stderr.split('`');
    let text = literals.find(|literal| literal.starts_with(&format!("{name} ")));
    let text = text.unwrap_or_else(|| panic!("no `{name}` in\n{outcome}")).to_owned();

    assert_shells_read(&[Case { text, arguments: vec![name.to_owned(), value.to_owned()] }]);
}

#[test]
fn owner_of_a_repository_is_quoted() {
    let fixture = ModuleFixture::new();
    let caller = fixture.repository("caller");
    let source = "git::ssh://git@git.example.test/acme&id/m.git";
    caller.commit([("main.tf", call("m", source).as_str())], "v1");
    fixture.root("a", [("x", &caller.source("?ref=v1"))]);

    let outcome = mirror_root_a(&fixture, &[]);

    assert_offers(&outcome, "--allow-host", "git.example.test/acme&id");
}

#[test]
fn name_of_a_variable_is_quoted() {
    let fixture = Fixture::standard();
    let unit = r#"terraform { source = "https://example.test/${get_env("A;echo b")}.zip" }"#;
    fixture.cx.write("unit/terragrunt.hcl", unit);

    assert_offers(&fixture.run(["install", "--recursive"]), "--allow-env", "A;echo b");
}

#[test]
fn name_of_a_link_is_quoted() {
    let fixture = Fixture::standard();
    fixture.root_in("a", [("acme/net", "")]);
    fixture.root_in(".hidden", [("acme/net", "")]);
    symlink(".hidden", fixture.cx.work_dir().join(r"it\'s;echo b")).unwrap();

    assert_offers(&fixture.run(["install", "--recursive"]), "--chdir", r"it\'s;echo b");
}

#[test]
fn name_of_a_missing_unit_is_quoted() {
    let fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    repository.commit([("main.tf", "# one\n")], "v1");
    fixture.root("a", [("x", &repository.source("?ref=v1"))]);
    fixture.base.run(["lock", "--chdir", "a"]).expect_code(0);

    let cx = &fixture.base.cx;
    cx.write("s/terragrunt.stack.hcl", "");
    cx.write("s/.terragrunt-stack/.keep", "");
    let lock = cx.read(&format!("a/{MODULE_LOCK}"));
    cx.write(&format!("s/.provender-locks/u;echo b/{MODULE_LOCK}"), lock);

    let outcome = cx.run(["verify", "--recursive", "--registry"]);

    assert_offers(&outcome, "--exclude", "s/.provender-locks/u;echo b");
}
