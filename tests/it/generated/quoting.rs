//! No format string of the program puts a value into a command, an option or a variable. Only
//! `diagnostic::shell` does that, because it quotes the value (promise 1).

use std::path::Path;
use std::sync::LazyLock;

use proc_macro2::{Delimiter, TokenStream, TokenTree};
use provender_test_support::tree::repository_root;
use regex::Regex;

use super::command_lines::rust_files;

/// Text that looks like a command or an option with a value, but needs no quoting.
const EXCEPTIONS: [(&str, &[&str]); 8] = [
    // Names from the definition of the command line.
    ("cli/serve_variables.rs", &["`--{}`"]),
    ("cli/help.rs", &["`--{name}`", "provender {arguments}", "`man {page}`"]),
    ("cli/usage.rs", &["provender {parent}"]),
    ("cli/commands/man.rs", &["provender {}"]),
    // The value is a command from `diagnostic::shell`.
    ("server/settings/instructions.rs", &["TOKEN=$({print_token})"]),
    // Not for a user's shell.
    ("cli/output/text/upgrade.rs", &["@@ -{range} +{range} @@"]),
    ("project/lock/warnings.rs", &["git ignores {files}"]),
    ("protocols/git/client.rs", &["{ssh} -i '{file}'"]),
];

/// The code that builds `--name=value` for a program or for our parser, and not for a shell.
const ARGUMENT_BUILDERS: [&str; 3] =
    ["protocols/git", "cli/compatibility.rs", "cli/serve_variables.rs"];

/// Stands for each placeholder of a format string.
const VALUE: char = '§';

static PLACEHOLDER: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"\{\{|\{[\w.]*(?::[^{}\s]*)?\}").unwrap());

static CONTINUATION: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"\\\r?\n\s*").unwrap());

/// In backticks: an option, a variable, something in quotes, or several words.
static SHELL_SPAN: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"^[-']|^[A-Z_§]+=| ").unwrap());

/// In backticks: an argument or a block of HCL, or a line of `.netrc`.
static FILE_SPAN: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#"^(\w+ = |(§|allow|deny|generate|host|(oci_)?credentials) "|machine )"#).unwrap()
});

/// Outside of backticks: an option or a variable with a value, or a line that starts a program.
static SHELL_TEXT: LazyLock<Regex> = LazyLock::new(|| {
    let option = r"(^|\s)--?[a-z§][\w§-]*[ =]\S*§";
    let variable = r"(^|\s)[A-Z][A-Z_]+=\S*§";
    let program = r"(^\s*|\$\()(provender|terraform|tofu|terragrunt|git|gpg|curl|docker|ssh) .*§";
    Regex::new(&format!("(?m){option}|{variable}|{program}")).unwrap()
});

/// The text of the string literals in `tokens`, except in documentation and in tests.
fn string_literals(tokens: TokenStream) -> Vec<String> {
    let mut literals = Vec::new();
    let mut is_in_test = false;

    for token in tokens {
        match token {
            TokenTree::Group(group) if is_in_test => {
                is_in_test = group.delimiter() != Delimiter::Brace;
            }
            TokenTree::Punct(punct) if punct.as_char() == ';' => is_in_test = false,
            TokenTree::Group(group) => {
                let is_attribute = |start: &str| {
                    group.delimiter() == Delimiter::Bracket
                        && group.stream().to_string().replace(' ', "").starts_with(start)
                };
                is_in_test = is_attribute("cfg(test)") || is_attribute("cfg(all(test,");
                if !is_attribute("doc=") {
                    literals.extend(string_literals(group.stream()));
                }
            }
            TokenTree::Literal(literal) => literals.extend(string_text(&literal.to_string())),
            TokenTree::Ident(_) | TokenTree::Punct(_) => {}
        }
    }

    literals
}

fn string_text(literal: &str) -> Option<String> {
    let quoted = literal.trim_start_matches('r').trim_matches('#');
    let text = quoted.strip_prefix('"')?.strip_suffix('"')?;
    Some(CONTINUATION.replace_all(text, "").replace(r"\n", "\n").replace(r#"\""#, "\""))
}

fn has_unquoted_value(format: &str) -> bool {
    let text = PLACEHOLDER.replace_all(format, |found: &regex::Captures<'_>| {
        if &found[0] == "{{" { '{' } else { VALUE }.to_string()
    });

    text.split('`').enumerate().any(|(index, part)| {
        if index % 2 == 0 {
            SHELL_TEXT.is_match(part)
        } else {
            part.contains(VALUE) && SHELL_SPAN.is_match(part) && !FILE_SPAN.is_match(part)
        }
    })
}

/// The format strings with an unquoted value in `source`, which is the file `path` below `src`.
fn unquoted_values(path: &Path, source: &str) -> Vec<String> {
    let builds_arguments = ARGUMENT_BUILDERS.iter().any(|builder| path.starts_with(builder));
    let exceptions = EXCEPTIONS.iter().filter(|(file, _)| path == Path::new(file));
    let exceptions: Vec<_> = exceptions.flat_map(|(_, texts)| *texts).collect();

    let mut literals = string_literals(source.parse().unwrap());
    literals.retain(|literal| {
        let is_argument = builds_arguments && !literal.contains([' ', '`']);
        let rest = exceptions.iter().fold(literal.clone(), |rest, text| rest.replace(*text, ""));
        !is_argument && has_unquoted_value(&rest)
    });
    literals
}

#[test]
fn messages_leave_values_in_commands_to_the_quoting() {
    let files = rust_files("src");
    assert!(files.len() > 300, "found only {} files", files.len());

    let mut errors = Vec::new();
    for (name, source) in &files {
        let path = Path::new(name).strip_prefix(repository_root().join("src")).unwrap();
        if !path.iter().any(|part| part == "tests" || part == "tests.rs") {
            let found = unquoted_values(path, source);
            errors.extend(found.iter().map(|text| format!("{}: {text}", path.display())));
        }
    }

    assert!(errors.is_empty(), "build these with `diagnostic::shell`:\n{}", errors.join("\n"));
}

#[test]
fn unquoted_values_are_found() {
    for (source, expected) in [
        (r#"hint!("pass `--allow-host {host}`")"#, 1),
        (r#"#[error("use `-fs-mirror={0}`")] struct E;"#, 1),
        (r#"format!("run `any-program login {}`")"#, 1),
        (r#"format!("run `docker \"{host}\"`")"#, 1),
        (r#"format!(r"set `NAME={name:?}` or not")"#, 1),
        ("warn!(\"run `{tool} \\\n    init`\")", 1),
        (r#"[format!("--platform {}"), format!("-platform={name}")]"#, 2),
        (r#"format!("cd\nterraform login {host}")"#, 1),
        (r#"#[cfg(test)] mod tests; fn f() { "`--root {dir}`" }"#, 1),
        (r#"#[cfg(test)] mod tests { fn f() { "`--root {dir}`" } }"#, 0),
        ("/// `--root {dir}`\nfn f() {}", 0),
        (r#"format!("`{name}` needs `--fix`, or `deny \"{name}\" {{}}`")"#, 0),
    ] {
        assert_eq!(unquoted_values(Path::new("a.rs"), source).len(), expected, "{source}");
    }
}
