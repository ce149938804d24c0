//! The JSON envelope, which all commands share.

use std::collections::BTreeSet;

use provender_cli::sections;
use provender_test_support::ProviderSpec;
use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::{LINUX, NET};
use serde_json::{Value, json};

#[test]
fn commands_print_the_envelope_with_documented_keys() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "~> 1.0")]);
    fixture.cx.write("provender.hcl", format!("platforms = [\"{LINUX}\"]\n"));

    let mut keys = BTreeSet::new();
    for (command, arguments) in [
        ("lock", "--dry-run"),
        ("install", "-r --platform linux_amd64"),
        ("verify", "--platform linux_amd64"),
        ("outdated", "--all"),
        ("upgrade", "--major --dry-run"),
        ("tree", ""),
        ("list", "-r"),
        ("mirror", "-r --to a"),
        ("mirror copy", "--from a --to b"),
        ("mirror list", "--mirror a"),
        ("mirror verify", "--mirror a"),
        ("mirror prune", "--mirror a --dry-run"),
        ("mirror receipt", "--mirror a receipt.json"),
        ("mirror export", "--mirror a a.tar"),
        ("mirror settings", "--mirror a https://mirror.example.test/"),
        ("versions", NET),
        ("explain", NET),
        ("auth status", ""),
        ("logout", "registry.example.test"),
        ("cache info", ""),
        ("cache verify", ""),
        ("cache gc", "--max-size 0"),
    ] {
        let line = format!("{command} {arguments} --format json");
        let document = fixture.cx.run(line.split_whitespace()).expect_code(0).json();

        assert_eq!(document["command"], command);
        assert_eq!(document["errors"], json!([]));
        assert!(document["result"].is_object() && document["warnings"].is_array(), "{document}");
        collect_keys(&document, &mut keys);
    }

    collect_keys(&fixture.run(["verify", "--json", "--bogus"]).json(), &mut keys);

    let manual = sections(None).into_iter().find(|section| section.title == "JSON DOCUMENT");
    for (_, meaning) in manual.unwrap().entries {
        let meaning = meaning.replace("[]", "").replace('?', "");
        keys.retain(|key| !meaning.contains(&format!("`{key}`")));
    }
    assert_eq!(keys, BTreeSet::new(), "the manual lacks these keys");
}

fn collect_keys(value: &Value, keys: &mut BTreeSet<String>) {
    match value {
        Value::Object(members) => {
            for (key, value) in members {
                keys.insert(key.clone());
                collect_keys(value, keys);
            }
        }
        Value::Array(items) => items.iter().for_each(|item| collect_keys(item, keys)),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
    }
}

#[test]
fn all_errors_are_listed_with_the_most_severe_first() {
    let fixture =
        Fixture::with_providers([ProviderSpec::new("acme/net").version("1.0.0").tampered()]);

    let outcome = fixture.mirror(["--json", "registry.example.test/acme/absent", NET]);

    let errors = outcome.expect_code(exit_code::VERIFICATION).errors();
    let kinds: Vec<_> = errors.as_array().unwrap().iter().map(|error| &error["kind"]).collect();
    assert_eq!(kinds, ["verification", "not_found"]);
}

#[test]
fn quiet_keeps_warnings_in_the_document() {
    let net = ProviderSpec::new("acme/net").version("1.0.0").warning("old");

    let outcome = Fixture::with_providers([net]).run(["versions", "-q", "--json", NET]);

    assert_eq!(
        outcome.warnings(),
        json!([format!("the registry has a warning about `{NET}`: old")])
    );
    assert_eq!(outcome.stderr, "");
}

#[test]
fn usage_error_names_the_command_and_the_similar_option() {
    let fixture = Fixture::standard();

    for format in ["--json", "--format json", "--format=json"] {
        let line = format!("mirror prune --recursiv {format}");
        let document = fixture.cx.run(line.split(' ')).expect_code(exit_code::USAGE).json();

        assert_eq!(document["command"], "mirror prune");
        assert_eq!(document.get("result"), Some(&Value::Null));
        assert_eq!(document["errors"][0]["hints"], json!(["did you mean `--recursive`?"]));
    }
}
