//! Whole files in both syntaxes, including hostile ones.

use crate::hcl1::parser::MAX_DEPTH;
use crate::hcl1::*;

/// The tree on a single line, for comparison.
fn render(body: &Body) -> String {
    let item = |item: &Item| {
        let keys: Vec<&str> = item.keys.iter().map(|key| key.text.as_str()).collect();
        format!("{}={}", keys.join("/"), render_value(&item.value))
    };
    body.items.iter().map(item).collect::<Vec<_>>().join(" ")
}

fn render_value(value: &Value) -> String {
    match &value.kind {
        ValueKind::Null => "null".to_owned(),
        ValueKind::Bool(value) => value.to_string(),
        ValueKind::Number(text) => text.clone(),
        ValueKind::String(text) => format!("{text:?}"),
        ValueKind::List(values) => {
            format!("[{}]", values.iter().map(render_value).collect::<Vec<_>>().join(" "))
        }
        ValueKind::Object(body) => format!("{{{}}}", render(body)),
    }
}

#[test]
fn both_syntaxes_parse_to_the_same_tree() {
    for (input, expected) in [
        ("", ""),
        ("a = 1\nb = \"x\"", "a=1 b=\"x\""),
        ("host \"h\" { services = {} }", "host/h={services={}}"),
        ("a { b = [1, true, \"x\",] }", "a={b=[1 true \"x\"]}"),
        ("\"a\" { \"k.v1\" = \"x\", l = 2 }", "a={k.v1=\"x\" l=2}"),
        ("a = \n", ""),
        ("a = <<E\nx\nE\nb = 0x1F", "a=\"x\\n\" b=0x1F"),
        ("a = [,1,,[2] 3]", "a=[1 [2] 3]"),
        ("{\"a\": [1 2,,3]}", "a=[1 2 3]"),
        ("a = [{b = 1}, [2]]", "a=[{b=1} [2]]"),
        ("{\"a\": {\"b\": null}, \"a\": [1,],}", "a={b=null} a=[1]"),
        ("\n {} x", ""),
        ("{} '", ""),
    ] {
        assert_eq!(
            parse(input.as_bytes()).map(|body| render(&body)).as_deref(),
            Ok(expected),
            "{input}"
        );
    }
}

#[test]
fn syntax_errors_have_a_position() {
    for (input, line, column) in [
        ("a = b", 1, 5),
        ("a \"b\" = {}", 1, 7),
        ("a \"b\" {\n", 2, 1),
        ("a = [1 2]", 1, 8),
        ("a\n", 2, 1),
        ("}", 1, 1),
        ("= 1", 1, 1),
        ("[1]", 1, 1),
        ("{\"a\" 1}", 1, 6),
        ("{\"a\":1 /* x */}", 1, 8),
        ("{\"a\":{}", 1, 8),
        ("{,}", 1, 2),
    ] {
        let error = parse(input.as_bytes()).unwrap_err();
        assert_eq!(error.position, Position { line, column }, "{input:?}: {error}");
    }
}

#[test]
fn refuses_nesting_that_would_exhaust_the_stack() {
    for (open, inner) in [("a {", ""), ("a = [", "["), ("{\"a\":", "[")] {
        let hostile =
            format!("{open}{}", if inner.is_empty() { open } else { inner }.repeat(100_000));
        let error = parse(hostile.as_bytes()).unwrap_err();
        assert!(error.message.contains("nesting"), "{open}: {error}");
    }

    let deep = format!("a = {}{}", "[".repeat(MAX_DEPTH), "]".repeat(MAX_DEPTH));
    assert!(parse(deep.as_bytes()).is_ok());
}

#[test]
fn refuses_a_file_that_is_too_large() {
    let large = vec![b' '; usize::try_from(MAX_BYTES).unwrap() + 1];
    assert!(parse(&large).is_err());
}

#[test]
fn rejects_bytes_that_are_not_text() {
    let error = parse(b"a = 1\nb = \"\xe9\"").unwrap_err();
    assert_eq!(error.position, Position { line: 2, column: 6 });

    for input in ["\u{feff}a = 1", "a = 1\0", "{\"a\": \"\\ud800\"}"] {
        assert!(parse(input.as_bytes()).is_err(), "{input:?}");
    }
}

#[test]
fn refuses_text_that_ends_too_early() {
    for input in ["a = \"x", "a = <<E\nx", "/* a", "a {", "a = [", "{\"a\"", "{\"a\":\"b"] {
        assert!(parse(input.as_bytes()).is_err(), "{input:?}");
    }
}

#[test]
fn errors_say_whether_the_tools_read_the_text() {
    for (input, is_tolerated) in [
        ("a = 1e", true),
        ("a = \"\\400\"", true),
        ("a { b = } }", true),
        ("a { b = [1 } }", true),
        ("{\"a\": 1 \"b\": 2}", true),
        ("{\"a\": {\"b\": 1", true),
        ("{\"a\":", true),
        ("a = b", false),
        ("a = \"\\q\"", false),
        ("a { b = }", false),
        ("a { b { c = } }", false),
        ("a { b = 1", false),
        ("{\"a\": [1", false),
        ("{\"a\": 1,, \"b\": 2}", false),
    ] {
        let error = parse(input.as_bytes()).unwrap_err();
        assert_eq!(error.is_tolerated_by_tools, is_tolerated, "{input}");
    }
}
