//! Tests of reading: locations, attacks and messages.

use provender_foundation::diagnostic::Classify;

use crate::lockfile::providers::read::*;

fn parse_error(text: &str) -> HclFileError {
    ProviderLocks::parse(text, Tool::Terraform).unwrap_err()
}

fn messages(text: &str) -> Vec<String> {
    parse_error(text).problems.into_iter().map(|problem| problem.message.text).collect()
}

#[test]
fn all_problems_are_reported_with_their_positions() {
    let text = "foo = 1\nprovider \"a.b/c/d\" {\n  hashes = [\"é\", null,\n    \"x\"]\n  version = \"1.0\"\n}\nprovider \"aws\" {}\n";

    let error = parse_error(text);

    let lines: Vec<String> = error.problems.iter().map(ToString::to_string).collect();
    assert_eq!(
        lines,
        [
            "line 1, column 1: unexpected argument `foo`",
            "line 3, column 13: `é` is not a package hash; expected a scheme and a value, e.g. `h1:…`",
            "line 3, column 18: expected a string in `hashes`, found null",
            "line 4, column 5: `x` is not a package hash; expected a scheme and a value, e.g. `h1:…`",
            "line 5, column 13: `version` has `1.0`, which is not in canonical form",
            "line 7, column 10: provider address `aws` is not in its canonical form",
        ]
    );
    assert_eq!(
        error.hints(),
        ["write it as `1.0.0`", "write it as `registry.terraform.io/hashicorp/aws`"]
    );
    assert_eq!(error.to_string(), "it has 6 problems");
}

#[test]
fn merge_conflict_among_the_hashes_is_reported() {
    let text = "provider \"a.b/c/d\" {\n  version = \"1.0.0\"\n  hashes = [\n<<<<<<< HEAD\n    \"h1:a\",\n=======\n    \"h1:b\",\n>>>>>>> other\n  ]\n}\n";
    let error = parse_error(text);

    assert_eq!(error.to_string(), "line 4, column 1: the file has an unresolved merge conflict");
}

#[test]
fn merge_conflicts_are_reported() {
    let text = "provider \"a.b/c/d\" {\n<<<<<<< HEAD\n  version = \"1.0.0\"\n=======\n  version = \"1.0.1\"\n>>>>>>> other\n}\n";
    let error = parse_error(text);

    assert_eq!(error.to_string(), "line 2, column 1: the file has an unresolved merge conflict");
    assert!(format!("{:?}", error.hints()[0]).contains("to resolve it"));
}

#[test]
fn deep_nesting_is_refused() {
    for (open, close) in [("[", "]"), ("(", ")"), ("\"${", "}\""), ("{a=", "}")] {
        let depth = 100_000;
        let value = format!("{}1{}", open.repeat(depth), close.repeat(depth));
        let text = format!("provider \"a.b/c/d\" {{\n  version = {value}\n}}\n");
        assert!(messages(&text)[0].starts_with("syntax error: "));
    }

    let blocks = format!("{}{}", "a {\n".repeat(100_000), "}\n".repeat(100_000));
    assert!(messages(&blocks)[0].starts_with("syntax error: "));
}

#[test]
fn addresses_and_versions_that_leave_their_directory_are_refused() {
    for label in ["a.b/../d", "../c/d", "a.b/c/d/..", "a.b/c\\\\d/e", "a.b/‥/d"] {
        let errors = messages(&format!("provider \"{label}\" {{\n  version = \"1.0.0\"\n}}\n"));
        assert!(errors[0].contains("provider address"), "{errors:?}");
    }

    for version in ["1.0.0-/../x", "../1.0.0", "1.0.0\\\\x"] {
        let errors = messages(&format!("provider \"a.b/c/d\" {{\n  version = \"{version}\"\n}}\n"));
        assert!(errors[0].contains("is not a version"), "{errors:?}");
    }
}

#[test]
fn duplicate_provider_block_is_refused_even_after_an_invalid_block() {
    let block = "provider \"a.b/c/d\" {\n  version = \"x\"\n}\n";
    let errors = messages(&block.repeat(2));

    assert!(errors[0].contains("is not a version"), "{errors:?}");
    assert_eq!(errors[1], "provider `a.b/c/d` is locked twice");
}

#[test]
fn references_and_functions_are_not_followed() {
    for value in
        ["file(\"/etc/passwd\")", "\"${file(\"x\")}\"", "var.x", "\"%{ if true }1%{ endif }\""]
    {
        let errors = messages(&format!("provider \"a.b/c/d\" {{\n  version = {value}\n}}\n"));
        assert!(errors[0].starts_with("expected a string in `version`"), "{errors:?}");
    }
}

#[test]
fn number_of_reported_problems_is_limited() {
    let text = format!("provider \"a.b/c/d\" {{\n  hashes = [{}]\n}}\n", "1,".repeat(50_000));
    assert_eq!(parse_error(&text).problems.len(), 100);
}

#[test]
fn accepted_addresses_depend_on_the_tool() {
    let lock = |address: &str| format!("provider \"{address}\" {{\n  version = \"1.0.0\"\n}}\n");
    let cases = [
        ("opentofu.org/builtin/x", true, false),
        ("a.b/c/opentofu-x", true, false),
        ("terraform.io/builtin/x", false, false),
        ("registry.opentofu.org/-/x", false, false),
    ];

    for (address, terraform, tofu) in cases {
        assert_eq!(
            ProviderLocks::parse(&lock(address), Tool::Terraform).is_ok(),
            terraform,
            "{address}"
        );
        assert_eq!(ProviderLocks::parse(&lock(address), Tool::Tofu).is_ok(), tofu, "{address}");
    }
}

#[test]
fn unknown_blocks_are_kept_byte_for_byte() {
    let provider = "provider \"a.b/c/d\" {\n  version = \"1.0.0\"\n}";
    let empty = "module \"x\" {}";
    let unusual = "module \"x\" \"y\" {\r\n\tversion=\"1\" # é }\n\n  hashes = [f(x),\n]\n  z { }\n  t = <<E\n}\nE\n  }";

    for (file, blocks) in [
        (vec![empty], vec![empty]),
        (vec![provider, unusual], vec![provider, unusual]),
        (vec![unusual, provider], vec![unusual, provider]),
        (
            vec![unusual, empty, provider, empty, unusual],
            vec![unusual, empty, provider, empty, unusual],
        ),
        (vec![empty, empty], vec![empty, empty]),
        (vec!["# a\nsymbols {} # b"], vec!["symbols {}"]),
    ] {
        let read = ProviderLocks::parse(&file.join("\n"), Tool::Terraform).unwrap();

        let header = ProviderLocks::default().render(Tool::Terraform);
        let expected = header + "\n" + &blocks.join("\n\n") + "\n";
        assert_eq!(read.render(Tool::Terraform), expected);

        let written = ProviderLocks { header: Some(Tool::Terraform), ..read };
        assert_eq!(ProviderLocks::parse(&expected, Tool::Terraform).unwrap(), written);
    }
}

#[test]
fn provider_block_inside_an_unknown_block_locks_nothing() {
    let lock = "provider \"a.b/c/d\" {\n  version = \"1.0.0\"\n}\n";
    for text in [format!("module \"x\" {{\n{lock}}}\n"), format!("P{}", &lock[1..])] {
        let locks = ProviderLocks::parse(&text, Tool::Terraform).unwrap();
        assert!(locks.providers.is_empty(), "{text}");
    }
}
