//! The names that a module's expressions can refer to before anything runs (facts/modules 5.4).
//!
//! OpenTofu supports all variables except those with `const = false`, locals, paths and the
//! workspace. Terraform, since 1.15, supports variables with `const = true`, locals and paths. As
//! in the tools, a reference to anything else makes the whole expression fail, even inside `try`.

use std::cell::RefCell;
use std::collections::BTreeMap;

use super::budget::Budget;
use super::evaluation::{Evaluation, Outcome, References};
use super::inputs::{Given, Inputs};
use super::problem::ValueProblem;
use super::text::ExpressionText;
use super::value::Value;
use super::variable::Variable;
use crate::address::Tool;

/// The names in a module and their values.
pub(in crate::config) struct Scope<'s> {
    tool: Tool,
    inputs: &'s Inputs,
    variables: &'s BTreeMap<String, Variable>,
    locals: &'s BTreeMap<String, ExpressionText>,
    /// Values by name. While a value is being evaluated, it is stored as a circular reference.
    known: RefCell<BTreeMap<String, Outcome>>,
    budget: Budget,
}

impl<'s> Scope<'s> {
    pub(in crate::config) fn new(
        tool: Tool,
        inputs: &'s Inputs,
        variables: &'s BTreeMap<String, Variable>,
        locals: &'s BTreeMap<String, ExpressionText>,
    ) -> Self {
        Self {
            tool,
            inputs,
            variables,
            locals,
            known: RefCell::default(),
            budget: Budget::default(),
        }
    }

    pub(in crate::config) fn evaluate(&self, text: &ExpressionText) -> Outcome {
        self.evaluate_at(text, 0)
    }

    /// Evaluates the source of a call. Terraform before 1.15 takes one in a JSON file as it is written. These
    /// versions refuse a module in which a variable has `const`.
    pub(in crate::config) fn evaluate_source(&self, text: &ExpressionText) -> Outcome {
        let is_for_new_versions = || self.variables.values().any(|it| it.is_const.is_some());
        if self.tool == Tool::Terraform && text.is_json_template() && !is_for_new_versions() {
            return Err(ValueProblem::ToolOnly("a template in a JSON file"));
        }
        self.evaluate(text)?.certain()
    }

    fn evaluate_at(&self, text: &ExpressionText, depth: usize) -> Outcome {
        let expression = text.parse(&self.budget)?;
        let evaluation = Evaluation::new(self, &self.inputs.files, &self.budget);
        evaluation.evaluate(&expression, depth).map_err(ValueProblem::shortened)
    }

    /// Charges for copies that outlive the evaluation.
    pub(in crate::config) fn charge(&self, bytes: usize) -> Result<(), ValueProblem> {
        self.budget.charge(bytes)
    }

    fn variable(&self, name: &str) -> Outcome {
        let variable = self.variables.get(name).ok_or_else(|| undeclared("var", name))?;
        let is_constant = match self.tool {
            Tool::Terraform => variable.is_const == Some(true),
            Tool::Tofu => variable.is_const != Some(false),
        };
        let name = name.to_owned();
        if !is_constant {
            return Err(ValueProblem::NotConstant { variable: name });
        }
        if variable.is_guarded {
            return Err(ValueProblem::Guarded { name });
        }
        let value = match (self.inputs.variables.get(&name), &self.inputs.unread) {
            (Some(Given::Value(value)), _) => value.clone()?,
            (Some(Given::Text(text)), _) => variable.parse(text, &self.budget)?,
            (None, Some(reason)) => return Err(ValueProblem::Withheld(reason.clone())),
            (None, None) => {
                let default = variable.default_value(&self.budget)?;
                default.ok_or_else(|| ValueProblem::NoValue {
                    is_of_root: self.inputs.is_of_root(),
                    variable: name,
                })?
            }
        };
        variable.admit(&value, &self.budget)
    }
}

impl References for Scope<'_> {
    fn value(&self, root: &str, name: &str, depth: usize) -> Outcome {
        let inputs = self.inputs;
        match (root, name) {
            ("var" | "local", _) => {}
            ("path", "module") => return Ok(Value::from(&*inputs.module_path)),
            ("path", "root") => return Ok(Value::from(".")),
            ("path", "cwd") if self.tool == Tool::Tofu => {
                return inputs.files.absolute(".").map(Value::from);
            }
            ("terraform" | "tofu", "workspace") if self.tool == Tool::Tofu => {
                return inputs.workspace.clone().map(Value::from).map_err(ValueProblem::Withheld);
            }
            _ => return Err(undeclared(root, name)),
        }
        let full = format!("{root}.{name}");
        if let Some(known) = self.known.borrow().get(&full) {
            return known.clone();
        }
        let circle = ValueProblem::Circle { name: full.clone() };
        self.known.borrow_mut().insert(full.clone(), Err(circle));
        let value = match (root, self.locals.get(name)) {
            ("var", _) => self.variable(name),
            (_, Some(text)) => self.evaluate_at(text, depth),
            (_, None) => Err(undeclared(root, name)),
        };
        let value = value.map_err(|problem| problem.of(&full).shortened());
        self.known.borrow_mut().insert(full, value.clone());
        value
    }
}

fn undeclared(root: &str, name: &str) -> ValueProblem {
    let name = format!("{root}.{name}");
    ValueProblem::NotStatic { name }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::document::on_deep_stack;

    fn text(text: &str) -> ExpressionText {
        ExpressionText::Native(text.into())
    }

    /// The value of `expression` with these locals and the variables `free`, `plain`, `fixed` and
    /// `secret`.
    fn evaluate(tool: Tool, locals: &[(String, String)], expression: &str) -> Outcome {
        let variable = |is_const, is_guarded| Variable {
            default: Some(text("\"d\"")),
            is_const,
            is_guarded,
            ..Variable::default()
        };
        let variables = [
            ("free", variable(Some(true), false)),
            ("plain", variable(None, false)),
            ("fixed", variable(Some(false), false)),
            ("secret", variable(Some(true), true)),
            ("open", Variable::default()),
        ];
        let variables = variables.map(|(name, it)| (name.to_owned(), it)).into();
        let locals = locals.iter().map(|(name, it)| (name.clone(), text(it)));
        let (inputs, locals) = (Inputs::of_root(), locals.collect());
        on_deep_stack(|| Scope::new(tool, &inputs, &variables, &locals).evaluate(&text(expression)))
            .unwrap()
    }

    fn named(pairs: &[(&str, &str)]) -> Vec<(String, String)> {
        let owned = |(name, it): &(&str, &str)| ((*name).to_owned(), (*it).to_owned());
        pairs.iter().map(owned).collect()
    }

    #[test]
    fn each_tool_has_its_own_names() {
        let locals = named(&[("a", "var.free")]);
        for (expression, terraform, tofu) in [
            ("var.free", true, true),
            ("local.a", true, true),
            ("var.plain", false, true),
            ("var.fixed", false, false),
            ("var.secret", false, false),
            ("var.open", false, false),
            ("path.module", true, true),
            ("terraform.workspace", false, true),
            ("try(data.a.b, 1)", false, false),
            ("try(var.nowhere, 1)", false, false),
            ("upper(\"a\")", true, true),
            ("timestamp()", false, false),
        ] {
            let is_known = |tool| evaluate(tool, &locals, expression).is_ok();
            assert_eq!(is_known(Tool::Terraform), terraform, "{expression}");
            assert_eq!(is_known(Tool::Tofu), tofu, "{expression}");
        }
    }

    #[test]
    fn locals_in_a_circle_have_no_value() {
        let locals = named(&[("a", "local.b"), ("b", "try(local.a, 1)")]);
        let problem = evaluate(Tool::Tofu, &locals, "local.a").unwrap_err();
        assert!(matches!(problem, ValueProblem::Circle { .. }), "{problem}");
    }

    #[test]
    fn values_that_double_have_a_bound() {
        for step in [
            "\"${local.l}${local.l}\"",
            "[local.l, local.l]",
            "{a = local.l, b = local.l}",
            "replace(join(\"\", [local.l, local.l]), \"a\", \"aa\")",
            "[for x in [1, 2] : local.l]",
            "format(\"%s%s\", local.l, local.l)",
        ] {
            let local = |level: usize| {
                let inner = format!("local.l{level}");
                (format!("l{}", level + 1), step.replace("local.l", &inner))
            };
            let mut locals: Vec<_> = (0..60).map(local).collect();
            locals.push(("l0".to_owned(), "\"aaaa\"".to_owned()));
            let problem = evaluate(Tool::Tofu, &locals, "local.l60").unwrap_err();
            assert_eq!(problem, ValueProblem::TooLarge, "{step}");
        }
    }

    #[test]
    fn long_work_has_a_bound() {
        let range = "range(1000)";
        for expression in [
            format!("[for a in {range} : [for b in {range} : [for c in {range} : c]]]"),
            format!("setproduct({range}, {range}, {range})"),
            "format(\"%999999999d\", 1)".to_owned(),
            "indent(999999999, \"a\\nb\")".to_owned(),
            format!("regex(\"{}\", \"a\")", "a{99}".repeat(1000)),
            format!("[for a in {range} : [for b in {range} : 1 / 2]]"),
            format!("[for a in {range} : [for b in range(9) : local.text == \"${{local.text}}\"]]"),
            format!("contains(range(1000), [for a in {range} : {range}])"),
            format!("length([for a in {range} : regexall(\"[ab]*c\", local.text)])"),
        ] {
            let locals = named(&[("text", "join(\"\", [for a in range(1000) : \"ababababab\"])")]);
            let problem = evaluate(Tool::Tofu, &locals, &expression).unwrap_err();
            assert_eq!(problem, ValueProblem::TooLarge, "{expression}");
        }
    }

    #[test]
    fn wide_fields_are_not_known() {
        let problem = evaluate(Tool::Tofu, &[], "format(\"%70000s\", 1)").unwrap_err();
        assert!(matches!(problem, ValueProblem::ToolOnly(_)), "{problem}");
    }

    #[test]
    fn chains_and_nests_do_not_exhaust_the_stack() {
        let local = |level: usize| (format!("l{}", level + 1), format!("[local.l{level}]"));
        let mut locals: Vec<_> = (0..5000).map(local).collect();
        locals.push(("l0".to_owned(), "1".to_owned()));
        let problem = evaluate(Tool::Tofu, &locals, "local.l5000").unwrap_err();
        assert_eq!(problem, ValueProblem::TooLarge);
        // The values in between are evaluated first, so the chain stays short while the value gets
        // deep.
        let short: Vec<String> = (1..=5000).step_by(40).map(|it| format!("local.l{it}")).collect();
        let all = format!("[{}]", short.join(", "));
        assert!(evaluate(Tool::Tofu, &locals, &all).is_err());
        let nested = format!("{}1{}", "[".repeat(5000), "]".repeat(5000));
        assert!(evaluate(Tool::Tofu, &[], &nested).is_err());
    }
}
