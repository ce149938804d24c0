//! Expressions and variables whose values were computed by the real tools (`tests/vectors`).

use std::path::Path;

use provender_foundation::fs::ReadRoot;
use provender_foundation::hcl::parse_expression;
use provender_foundation::task::with_large_stack;

use crate::eval::cost_limit::CostLimit;
use crate::eval::error::EvalError;
use crate::eval::evaluator::{Evaluator, NoReferences};
use crate::eval::expression_text::ExpressionText;
use crate::eval::file_access::FileAccess;
use crate::eval::functions;
use crate::eval::value::{EvalResult, Value};
use crate::eval::variable::Variable;

fn evaluate(expression: &str) -> EvalResult {
    let vectors = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/vectors");
    let files = FileAccess {
        base: vectors.join("files/expressions"),
        read_root: Some(ReadRoot::new(&vectors)),
        log: None,
    };

    let parsed =
        parse_expression(expression).map_err(|error| EvalError::invalid(error.to_string()))?;
    Evaluator::new(&NoReferences, &files, &CostLimit::default()).evaluate(&parsed, 0)
}

/// The cases in a file of test vectors.
fn cases(name: &str) -> Vec<serde_json::Value> {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/vectors");
    let text = std::fs::read_to_string(path.join(name)).unwrap();
    let mut file: serde_json::Value = serde_json::from_str(&text).unwrap();
    serde_json::from_value(file["vectors"].take()).unwrap()
}

/// Compares values with those of the tools. Null stands for an expression that they refuse. Some
/// values are only known to the tools.
fn compare(name: &str, evaluate: impl Fn(&serde_json::Value) -> EvalResult + Sync) {
    let mut mismatches = Vec::new();
    for case in cases(name) {
        let value = with_large_stack(|| evaluate(&case)).unwrap();
        let expected = case["json"].as_str().map(Value::from);
        let is_right = match &value {
            Err(problem) if case["known"] == false => !problem.is_invalid(),
            value => value.as_ref().ok() == expected.as_ref(),
        };
        if !is_right {
            mismatches.push(format!("{case}\n   {value:?}"));
        }
    }

    assert!(mismatches.is_empty(), "{}", mismatches.join("\n"));
}

#[test]
fn uncertain_errors_do_not_select_a_fallback() {
    for expression in [
        r#"try(["a"]...)"#,
        r#"true ? 1 : ["a", file("none")][0]"#,
        r#"true ? 1 : {for x in ["a", "a"]: x => x}.a"#,
        r#"can(jsondecode("{\"a\": 1, \"a\": \"1\"}"))"#,
        r#"can(jsondecode("{\"é\": 1, \"e\\u0301\": 2}"))"#,
        // Windows reports a missing file here.
        #[cfg(unix)]
        r#"can(fileexists("f.json/x"))"#,
        "can(1) ? [1] : (true ? null : tolist(null))",
        r#"lookup(tomap({k = {a = tolist(null)}}), "b", {a = [1]})"#,
        "concat(tolist([{a = [1]}]), tolist([{a = range(0)}]))",
        "contains(toset([{a = tolist(null)}]), {a = null})",
    ] {
        let value = with_large_stack(|| evaluate(expression)).unwrap();
        assert!(matches!(value, Err(EvalError::Unsupported(_))), "{expression}: {value:?}");
    }

    let empty = with_large_stack(|| evaluate(r#"yamldecode("a: |\nb: 1\n").a"#)).unwrap();
    assert_eq!(empty, Ok(Value::Null));
}

#[test]
fn optional_yaml_files_and_templates_have_a_value() {
    for (expression, expected) in [
        (r#"try(yamldecode(file("missing.yaml")).a, "fallback")"#, "fallback"),
        (r#"try(templatefile("missing.tpl", {}), "fallback")"#, "fallback"),
        (r#"try(yamldecode("a: b").c, "fallback")"#, "fallback"),
        (r#"try(yamldecode("a: b").a, "fallback")"#, "b"),
        (r#"yamldecode("channel: '#alerts'").channel"#, "#alerts"),
    ] {
        let value = with_large_stack(|| evaluate(expression)).unwrap();
        assert_eq!(value, Ok(expected.into()), "{expression}");
    }
}

#[test]
fn ordinary_input_has_a_value() {
    for (expression, expected) in [
        (r#"yamldecode("a: ::/0 # :)").a"#, "::/0"),
        (r#"yamldecode("a: b\nc: |\n  x").a"#, "b"),
        (r#"yamldecode("a: b\nc: x\u0301").a"#, "b"),
        (r#"yamldecode("2001-12-14t21:59:43.10-05:00")"#, "2001-12-14T21:59:43-05:00"),
        (r#"yamldecode("2001-1-4 1:2:3.5")"#, "2001-01-04T01:02:03Z"),
        (r#"jsonencode(yamldecode("---\n# a: b\n"))"#, "null"),
        (r#"try(yamldecode("").a, "b")"#, "b"),
        (r#"try(yamldecode("a: [").a, "b")"#, "b"),
        (r#"try({(upper("a")) = "b"}.A, "c")"#, "b"),
        (r#"try(join("", [for x in [] : x if x != ""]), "b")"#, ""),
        (r#"replace("ab", "/(?P<x>a)/", "$${x}ü")"#, "aüb"),
        (r#"true ? 1 : upper("a")"#, "1"),
        ("<<-T\n  Ä\n  T\n", "Ä\n"),
    ] {
        let value = with_large_stack(|| evaluate(expression)).unwrap();
        assert_eq!(value, Ok(expected.into()), "{expression}");
    }
}

#[test]
fn empty_collection_can_be_filtered() {
    let value = with_large_stack(|| evaluate(r#"join("", [for x in [] : x if x != ""])"#));
    assert_eq!(value.unwrap(), Ok("".into()));
}

#[test]
fn expressions_have_the_values_that_the_tools_compute() {
    compare("expressions.json", |case| {
        let expression = case["expression"].as_str().unwrap();
        evaluate(&format!("jsonencode({expression})"))
    });
}

#[test]
fn variables_have_the_values_that_the_tools_compute() {
    compare("variables.json", |case| {
        let text = |key: &str| case[key].as_str();
        let expression = |key: &str| text(key).map(|code| ExpressionText::Native(code.into()));
        let variable = Variable {
            ty: expression("type"),
            default: expression("default"),
            is_non_nullable: case["nullable"] == false,
            ..Variable::default()
        };
        let limit = CostLimit::default();

        let value = match text("given") {
            Some(input) => variable.parse(input, &limit)?,
            None => variable.default_value(&limit)?.unwrap(),
        };
        let value = variable.finalize_value(&value, &limit)?;
        functions::call("jsonencode", &[value], &limit, &FileAccess::default())
    });
}

#[test]
fn time_and_memory_of_hostile_expressions_are_charged() {
    let text = r#"indent(1000000, "\n")"#;
    for expression in [
        format!("[for x in range(1000) : length({text})]"),
        format!(r#"replace("{}", "/(.+)/", "{}")"#, "a".repeat(200_000), "$1".repeat(300_000)),
        format!(r#"regex("{}", "{}")"#, "(a?)".repeat(1000), "a".repeat(1000)),
        format!("[for t in [{text}] : [for x in range(1000) : length(t)]]"),
        "[for l in [range(1000)] : [for x in range(1000) : can([for y in l : y.a])]]".to_owned(),
    ] {
        let value = with_large_stack(|| evaluate(&expression)).unwrap();
        assert_eq!(value, Err(EvalError::TooLarge), "{expression}");
    }
}

#[test]
fn defaults_of_attributes_do_not_multiply() {
    let mut ty = "list(number)".to_owned();
    for level in 0..9 {
        let item = if level == 0 { "0" } else { "{}" };
        let items = [item; 10].join(", ");
        ty = format!("list(object({{ a = optional({ty}, [{items}]) }}))");
    }

    let variable = Variable { ty: Some(ExpressionText::Native(ty.into())), ..Variable::default() };
    let value = evaluate("[{}, {}]").unwrap();

    let converted =
        with_large_stack(|| variable.finalize_value(&value, &CostLimit::default())).unwrap();
    assert_eq!(converted, Err(EvalError::TooLarge));
}

#[test]
fn optional_attributes_are_charged_for_each_object() {
    let attributes: Vec<String> =
        (0..100).map(|index| format!("a{index} = optional(string)")).collect();
    let ty = format!("list(object({{ {} }}))", attributes.join(", "));
    let variable = Variable { ty: Some(ExpressionText::Native(ty.into())), ..Variable::default() };
    let value = evaluate("[for x in range(100) : {}]").unwrap();
    let limit = CostLimit::default();

    variable.finalize_value(&value, &limit).unwrap();
    assert!(limit.spent() > 100 * 100 * size_of::<Value>());
}
