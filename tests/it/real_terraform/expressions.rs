//! Generated expressions with unknown parts have the value that Terragrunt computes, or are unknown.

use std::fmt::Write as _;

use rand::rngs::StdRng;
use rand::seq::IndexedRandom as _;
use rand::{RngExt as _, SeedableRng as _};

use provender_configuration::{RootModule, ToolChoice, UnitEnvironment};
use provender_foundation::address::Tool;
use provender_settings::Environment;
use provender_test_support::TestContext;
use provender_test_support::terraform::{find_terragrunt, tofu};

const COUNT: usize = 1500;

/// Only Terragrunt knows these values, because the variable is not allowed.
const LOCALS: &str = r#"
  text   = get_env("UNSET", "dev")
  flag   = local.text == "dev"
  number = length(local.text)
  object = jsondecode(get_env("UNSET", "{\"a\": 1}"))
  set    = toset(split(",", get_env("UNSET", "x")))
  mixed  = { a = local.text, b = 1, dev = true }
"#;

/// For each kind of value, its simple forms and its compound ones. `@` and a kind stand for an operand.
/// The kinds are string, bool, scalar, map and list.
const GRAMMAR: [(char, &[&str], &[&str]); 5] = [
    (
        's',
        &["local.text", "\"dev\"", "\"a\"", "\"1\"", "\"\"", "\"true\""],
        &[
            "\"${@v}-a\"",
            "\"%{ if @b }a%{ endif }\"",
            "\"%{ for item in @l }a%{ endfor }\"",
            "replace(@s, \"dev-\", \"\")",
            "trimspace(@s)",
            "format(\"%3s\", @s)",
            "join(\"\", @l)",
            "jsonencode(@m)",
            "coalesce(@s, @s)",
            "tostring(@v)",
        ],
    ),
    (
        'b',
        &["local.flag", "true", "false"],
        &["(@v == @v)", "(@s != @s)", "(@m == @m)", "(@l == @l)", "(@b && @b)", "can(@v)", "!@b"],
    ),
    (
        'v',
        &["local.number", "local.text", "1", "true", "\"1\"", "local.object.missing"],
        &[
            "@s",
            "@b",
            "(@b ? @v : @v)",
            "try(@v, @v)",
            "@m.a",
            "@m.b",
            "@m[@s]",
            "@l[0]",
            "lookup(@m, @s, @v)",
            "length(@l)",
        ],
    ),
    (
        'm',
        &["local.mixed", "local.object", "{}", "{ b = 1 }", "{ a = true, b = true }"],
        &[
            "{ a = @v, b = @v }",
            "merge(@m, @m)",
            "tomap(@m)",
            "(@b ? @m : @m)",
            "try(@m, @m)",
            "{ for key, value in @m : key => value }",
        ],
    ),
    (
        'l',
        &["local.set", "[]", "[\"b\", \"a\"]", "[1, local.text]"],
        &[
            "[@v, @v]",
            "concat(@l, @l)",
            "tolist(@l)",
            "(@b ? @l : @l)",
            "values(@m)",
            "flatten([@l])",
        ],
    ),
];

fn generate(rng: &mut StdRng, kind: char, depth: usize) -> String {
    let (_, simple, compound) = GRAMMAR.iter().find(|(name, ..)| *name == kind).unwrap();
    let forms = if depth == 0 || rng.random_bool(0.15) { simple } else { compound };

    let mut parts = forms.choose(rng).unwrap().split('@');
    let mut text = parts.next().unwrap().to_owned();
    for part in parts {
        text += &generate(rng, part.chars().next().unwrap(), depth - 1);
        text += &part[1..];
    }
    text
}

/// The string that `expression` gives in the source of a unit, if it is known.
fn our_value(context: &TestContext, expression: &str) -> Option<String> {
    let source = format!("https://example.test/value=${{{expression}}}");
    let text = format!("locals {{{LOCALS}}}\nterraform {{\n  source = \"{source}\"\n}}\n");
    let file = context.write("ours/terragrunt.hcl", text);

    let tool = ToolChoice::explicit(Tool::Tofu);
    let root = RootModule::new(file.parent().unwrap(), &Environment::default(), tool);
    let unit = root.with_detected_kind(&UnitEnvironment::default()).read_unit().unwrap().unwrap();
    unit.source.to_string().split_once("value=").map(|(_, value)| value.to_owned())
}

#[test]
fn partly_known_expression_is_right_or_unknown() {
    let (Some(terragrunt), Some(tofu)) = (find_terragrunt(), tofu()) else { return };
    let mut context = TestContext::new();
    context.env("TG_TF_PATH", &tofu.program);

    let seed = std::env::var("PROVENDER_SEED").map_or(0, |seed| seed.parse().unwrap());
    let mut rng = StdRng::seed_from_u64(seed);
    let expressions: Vec<_> = (0..COUNT)
        .map(|index| generate(&mut rng, ['b', 'v'][index % 2], 2 + index % 3))
        .map(|expression| format!("md5(jsonencode({expression}))"))
        .collect();

    let mut items = String::new();
    for expression in &expressions {
        writeln!(items, "try({expression}, null),").unwrap();
    }
    context.write("terragrunt.hcl", format!("locals {{{LOCALS}results = [\n{items}]\n}}\n"));
    let rendered = context.run_program(&terragrunt, ["render", "--json"]).expect_code(0).stdout;
    let rendered: serde_json::Value = serde_json::from_str(&rendered).unwrap();

    let mut known = 0;
    let mut wrong = Vec::new();
    for (index, expression) in expressions.iter().enumerate() {
        // Terragrunt runs nothing for an invalid expression, so any value is harmless.
        if let Some(theirs) = rendered["locals"]["results"][index].as_str()
            && let Some(ours) = our_value(&context, expression)
        {
            known += 1;
            wrong.extend((ours != theirs).then_some(expression));
        }
    }

    wrong.sort_by_key(|expression| expression.len());
    assert!(wrong.is_empty(), "seed {seed}: {wrong:#?}");
    assert!(known > COUNT / 10, "only {known} expressions are known");
}
