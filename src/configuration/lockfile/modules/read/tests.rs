//! Tests of reading: contents, locations and attacks.

use provender_foundation::diagnostic::Classify;

use crate::lockfile::modules::read::*;

const HASH: &str = "h1:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=";

fn block(key: &str, more: &str) -> String {
    format!("module \"{key}\" {{\n  source = \"a/b/c\"\n  hash = \"{HASH}\"\n{more}}}\n")
}

fn package(more: &str) -> String {
    format!("format = 2\npackage \"a/b/c\" {{\n  hash = \"{HASH}\"\n{more}}}\n")
}

fn parse_error(text: &str) -> HclFileError {
    ModuleLock::parse(text).unwrap_err()
}

fn first_message(text: &str) -> String {
    parse_error(text).problems[0].message.text.clone()
}

#[test]
fn lock_round_trips() {
    let digest = "0a".repeat(32);
    let commit = "1b".repeat(20);
    let text = block("a", "")
        + &block("a.b", &format!("version = \"1.2.0\"\narchive = \"sha256:{digest}\"\n"))
        + &block("é-_1", &format!("commit = \"{commit}\"\n"));

    let lock = ModuleLock::parse(&format!("\u{feff}# by hand\r\n{text}")).unwrap();

    assert_eq!(lock.calls.len(), 3);
    let inner = &lock.calls["a.b"];
    assert_eq!(inner.version.as_ref().unwrap().to_string(), "1.2.0");
    assert_eq!(inner.identity, PackageIdentity::Archive(digest.parse().unwrap()));

    assert_eq!(ModuleLock::parse(&lock.render()).unwrap(), lock);

    assert_eq!(ModuleLock::parse("").unwrap(), ModuleLock::default());
}

#[test]
fn all_problems_are_reported_with_their_positions() {
    let text = "x = 1\nmodule \"a\" {\n  source = b.c\n  é = 1\n  version = \"v1\"\n  commit = \"12\"\n  archive = \"00\"\n  hash = \"zh:00\"\n}\nmodule {}\nmodule \"b\" {}\n";

    let messages: Vec<String> =
        parse_error(text).problems.iter().map(ToString::to_string).collect();

    assert_eq!(
        messages,
        [
            "line 1, column 1: unknown argument `x`",
            "line 3, column 12: expected a string in `source`, found a reference",
            "line 4, column 3: unknown argument `é`",
            "line 5, column 13: `version` has `v1`, which is not in normal form",
            "line 6, column 12: `12` is not a commit id; expected 40 or 64 hexadecimal digits",
            "line 7, column 13: `archive` has `00`; expected `sha256:` and 64 lower-case hexadecimal digits",
            "line 8, column 10: `hash` has `zh:00`; expected `h1:` and the base64 of 32 bytes",
            "line 10, column 1: a `module` block must have one label, the names of the calls joined with `.`, not 0",
            "line 11, column 1: `source` is missing",
            "line 11, column 1: `hash` is missing",
        ]
    );
}

#[test]
fn merge_conflicts_are_reported_with_a_hint() {
    let text = format!("{}<<<<<<< HEAD\n=======\n>>>>>>> x\n", block("a", ""));
    let error = parse_error(&text);

    assert_eq!(error.to_string(), "line 5, column 1: the file has an unresolved merge conflict");
    assert!(format!("{:?}", error.hints()[0]).contains("to resolve it"));
}

#[test]
fn unknown_blocks_and_arguments_are_rejected() {
    for text in [
        "format = 2\nmodule \"a\" {}\n",
        &package("signed_by = \"x\"\n"),
        &package("module \"a\" { hash = \"x\" }\n"),
        "package \"a\" {}\n",
        &block("a", "signed_by = \"x\"\n"),
        &block("a", "origin {}\n"),
    ] {
        assert!(
            parse_error(text).hints()[0].plain_text().unwrap().contains("newer version"),
            "{text}"
        );
    }
}

#[test]
fn keys_that_lead_out_of_their_directory_are_refused() {
    for key in [
        "",
        ".",
        "..",
        "../a",
        "a/../b",
        "a\\\\b",
        "/a",
        "c:",
        "a..b",
        ".a",
        "a.",
        "a\\u0000b",
        "a\\nb",
    ] {
        assert!(
            first_message(&block(key, "")).ends_with("is not the key of a module call"),
            "{key}"
        );
    }
}

#[test]
fn duplicate_module_block_is_refused_even_after_an_invalid_block() {
    let twice = block("a", "").repeat(2);
    assert_eq!(first_message(&twice), "module `a` is locked twice");

    let invalid = "module \"a\" {}\n".to_owned() + &block("a", "");
    let problems = parse_error(&invalid).problems;
    assert_eq!(problems[2].message.text, "module `a` is locked twice");
}

#[test]
fn invalid_hashes_are_rejected() {
    for hash in ["h1:", "h1:aGVsbG8=", "h9:x", "zh:00", "x", ""] {
        let text = block("a", "").replace(HASH, hash);
        assert!(first_message(&text).starts_with("`hash` has `"), "{hash}");
    }
}

#[test]
fn directories_outside_of_the_package_are_refused() {
    for directory in ["", "/", "/etc", "..", "a/../..", "a/..\\\\b"] {
        let text = block("a", &format!("  directory = \"{directory}\"\n"));
        assert!(first_message(&text).ends_with("not a directory in a package"), "{directory}");
    }

    let from = |source: &str, more: &str| block("a", more).replace("a/b/c", source);
    assert!(first_message(&from("a/b/c//..", "")).ends_with("not a directory in a package"));
    for (more, expected) in [("  directory = \"b/c\"\n", "b/c"), ("", "x")] {
        let lock = ModuleLock::parse(&from("a/b/c//x", more)).unwrap();
        assert_eq!(lock.calls["a"].directory.as_str(), expected);
        assert_eq!(ModuleLock::parse(&lock.render()).unwrap(), lock);
    }
}

#[test]
fn incomplete_lock_is_rejected() {
    let text = block("a", "");
    for argument in ["source", "hash"] {
        let lines = text.split_inclusive('\n');
        let text: String = lines.filter(|line| !line.contains(argument)).collect();
        assert_eq!(first_message(&text), format!("`{argument}` is missing"));
    }

    let both =
        format!("commit = \"{}\"\narchive = \"sha256:{}\"\n", "0a".repeat(20), "0a".repeat(32));
    let expected = "a package cannot have both a `commit` and an `archive`";
    assert_eq!(first_message(&block("a", &both)), expected);
}

#[test]
fn references_functions_and_null_are_refused() {
    for value in ["a.b", "file(\"/etc/passwd\")", "null", "[\"a\"]", "\"${a}\""] {
        let text = format!("module \"a\" {{\n  source = {value}\n}}\n");
        assert!(first_message(&text).starts_with("expected a string in `source`"), "{value}");
    }
}

#[test]
fn messages_contain_no_control_characters() {
    for text in [
        block("a", "").replace("a/b/c", "a\\n\\u001b[2J"),
        block("a\\u001b[2J", ""),
        block("a", "").replace(HASH, "\\u001b[2J"),
        block("a", "version = \"1.0\\u001b[2J\"\n"),
        block("a", "commit = \"\\u001b[2J\"\n"),
    ] {
        let messages = parse_error(&text).to_string();
        assert!(!messages.contains(char::is_control), "{messages:?}");
    }
}

#[test]
fn deep_nesting_is_refused() {
    let depth = 100_000;
    let text =
        format!("module \"a\" {{\n  source = {}1{}\n}}\n", "[".repeat(depth), "]".repeat(depth));
    assert!(first_message(&text).starts_with("syntax error: "));
}

#[test]
fn number_of_reported_problems_is_limited() {
    // Quadratic work would take minutes.
    let text = "x {}\n".repeat(20_000);
    assert_eq!(parse_error(&text).problems.len(), 100);
}

#[test]
fn invalid_files_in_format_2_are_refused() {
    let call = |body: &str| package(&format!("module \"a\" {{ {body} }}\n"));
    let two_packages = call("") + &call("").replace("format = 2", "");
    let long = package(&"module \"a\" {}\n".repeat(1000)).replace("a/b/c", &"a".repeat(100_000));

    for (text, expected) in [
        (two_packages, "module `a` is locked twice"),
        (call("").replace("\"a\"", "\"../a\""), "`../a` is not the key of a module call"),
        (call("").replace("a/b/c", "a\\u001b[2J"), "the source is empty or has control characters"),
        (call("").replace("hash", "hash_with_hidden"), "`hash` is missing"),
        (call("").replace("= 2", "= 1"), "expected `format = 2`"),
        (
            call("subdirectory = \"x?ref=v2\""),
            "`subdirectory` has `x?ref=v2`, which is not a directory in this package",
        ),
        (
            call("subdirectory = \"../x\""),
            "`directory` has `../x`, which is not a directory in a package",
        ),
        (
            call("directory = \".git\""),
            "`directory` has `.git`, which is not a directory in a package",
        ),
        (
            package("directory = \"..\"\n"),
            "`directory` has `..`, which is not a directory in a package",
        ),
        (long, "the address is too long for this number of calls"),
    ] {
        assert_eq!(first_message(&text), expected);
    }
}
