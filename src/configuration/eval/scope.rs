//! The names that a module's expressions can refer to before `plan` (facts/modules 5.4).
//!
//! OpenTofu supports all variables except those with `const = false`, locals, paths and the
//! workspace. Terraform, since 1.15, supports variables with `const = true`, locals and paths. As
//! in the tools, a reference to anything else makes the whole expression fail, even inside `try`.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;

use provender_foundation::address::Tool;
use provender_foundation::hcl::{Constant, Expression};

use crate::eval::cost_limit::CostLimit;
use crate::eval::error::EvalError;
use crate::eval::evaluator::{Evaluator, ReferenceResolver, select};
use crate::eval::expression_text::ExpressionText;
use crate::eval::inputs::{InputValue, ModuleInputs};
use crate::eval::value::{EvalResult, Value};
use crate::eval::variable::Variable;

/// Evaluates the expressions of one module for one set of inputs.
///
/// The scanner creates a scope whenever it evaluates a module's calls. Variables and locals are
/// evaluated on first use and then cached. All expressions share one [`CostLimit`], so an untrusted
/// module cannot take unbounded time or memory.
pub(crate) struct EvalScope<'s> {
    tool: Tool,
    inputs: &'s ModuleInputs,
    variables: &'s BTreeMap<String, Variable>,
    locals: &'s BTreeMap<String, ExpressionText>,
    /// The evaluated variables and locals, by name. During its evaluation, an entry holds a cycle
    /// error, which a reference to itself then finds.
    cache: RefCell<BTreeMap<String, EvalResult>>,
    limit: CostLimit,
    has_used_variables: Cell<bool>,
    /// The scope for a Terragrunt unit's own expressions. It hides the values in the unit's
    /// external source, which the unit could otherwise leak through a module source (promise 5).
    unit: Option<Box<Self>>,
    /// Whether this scope is the `unit` scope of another one.
    is_unit: bool,
}

impl<'s> EvalScope<'s> {
    pub(crate) fn new(
        tool: Tool,
        inputs: &'s ModuleInputs,
        variables: &'s BTreeMap<String, Variable>,
        locals: &'s BTreeMap<String, ExpressionText>,
    ) -> Self {
        let unit = inputs.unit.as_deref().map(|inputs| {
            Box::new(Self { is_unit: true, ..Self::new(tool, inputs, variables, locals) })
        });

        Self {
            tool,
            inputs,
            variables,
            locals,
            cache: RefCell::default(),
            limit: CostLimit::default(),
            has_used_variables: Cell::new(false),
            unit,
            is_unit: false,
        }
    }

    /// The tool whose rules apply.
    pub(crate) fn tool(&self) -> Tool {
        self.tool
    }

    /// The scope in which to evaluate the arguments of a call with this `source`. If a Terragrunt
    /// unit may have chosen the called module, with an override file or a local, this is the unit's
    /// restricted scope.
    pub(crate) fn for_arguments(&self, source: &ExpressionText, is_literal: bool) -> &Self {
        let Some(unit) = &self.unit else {
            return self;
        };

        let may_use_unit = !is_literal && self.locals.values().any(ExpressionText::is_from_unit);
        if source.is_from_unit() || may_use_unit { unit } else { self }
    }

    /// Parses and evaluates an expression of the module. All expressions share one cost limit.
    pub(crate) fn evaluate(&self, text: &ExpressionText) -> EvalResult {
        self.evaluate_at(text, 0)
    }

    /// Evaluates the source of a module call.
    ///
    /// Terraform before 1.15 does not expand templates in a JSON source, so their value is unknown.
    /// If a variable has `const`, which those versions refuse, the template is evaluated.
    pub(crate) fn evaluate_source(&self, text: &ExpressionText) -> EvalResult {
        let is_for_new_versions =
            || self.variables.values().any(|variable| variable.is_const.is_some());
        if self.tool == Tool::Terraform && text.is_json_template() && !is_for_new_versions() {
            return Err(EvalError::Unsupported("a template in a JSON file"));
        }

        self.evaluate(text)
    }

    /// Evaluates only the member `key` of an object literal, because other members such as
    /// `configuration_aliases` cannot be evaluated. Returns null if the member is missing.
    pub(crate) fn evaluate_member(&self, text: &ExpressionText, key: &str) -> EvalResult {
        if let Some(unit) = self.unit_scope_for(text) {
            return unit.evaluate_member(text, key);
        }

        let Expression::Object(members) = self.visible(text).parse(&self.limit)? else {
            return Err(EvalError::invalid("the expression is not an object"));
        };
        let has_key =
            |name: &Expression| Constant::evaluate(name).to_text().as_deref() == Some(key);
        match members.iter().rfind(|(name, _)| has_key(name)) {
            Some((_, value)) => self.evaluate_parsed(value, 0),
            None => Ok(Value::Null),
        }
    }

    fn evaluate_at(&self, text: &ExpressionText, depth: usize) -> EvalResult {
        if let Some(unit) = self.unit_scope_for(text) {
            return unit.evaluate_at(text, depth);
        }

        self.evaluate_parsed(&self.visible(text).parse(&self.limit)?, depth)
    }

    /// The restricted scope in which to evaluate `text`, if a Terragrunt unit has written it.
    fn unit_scope_for(&self, text: &ExpressionText) -> Option<&Self> {
        if text.is_from_unit() { self.unit.as_deref() } else { None }
    }

    fn evaluate_parsed(&self, expression: &Expression, depth: usize) -> EvalResult {
        let evaluator = Evaluator::new(self, &self.inputs.files, &self.limit);
        let error = match evaluator.evaluate(expression, depth) {
            Err(error) if self.inputs.is_downloaded => error.truncate(),
            result => return result.map_err(EvalError::truncate),
        };

        // The evaluation has ended at its first error, but the tool may get further.
        let outside_read = |part| self.outside_read(part, &evaluator, &error, depth + 1);
        Err(expression.descendants().find_map(outside_read).unwrap_or(error))
    }

    /// The error for a `part` of an expression that has failed with `error`, if the tool may read a
    /// file outside of the module's package for that part.
    fn outside_read(
        &self,
        part: &Expression,
        evaluator: &Evaluator<'_>,
        error: &EvalError,
        depth: usize,
    ) -> Option<EvalError> {
        let cause = if let Expression::Call(call) = part
            && may_read_files(&call.name)
        {
            match evaluator.evaluate(part, depth) {
                Err(cause) if !cause.is_mistake() => cause.truncate(),
                Ok(_) | Err(_) => return None,
            }
        } else if let Expression::Attribute(root, name) = part
            && let Expression::Name(root) = &**root
        {
            match &**root {
                // A symbol library has all functions, and is not read here.
                "symbols" => error.clone(),
                "local" | "var" => {
                    let cause = evaluator.evaluate(part, depth).err()?;
                    let is_unread =
                        cause == EvalError::TooLarge && self.locals.contains_key(&**name);
                    (cause.is_outside_read() || is_unread).then_some(cause)?
                }
                _ => return None,
            }
        } else {
            return None;
        };

        Some(if cause.is_outside_read() { cause } else { EvalError::OutsideRead(Box::new(cause)) })
    }

    /// Returns `text`, or an expression that fails to evaluate if this scope may not see its value.
    fn visible(&self, text: &ExpressionText) -> ExpressionText {
        if self.is_unit { text.seen_from_unit() } else { text.clone() }
    }

    /// Whether any expression so far has referred to a variable.
    pub(crate) fn has_used_variables(&self) -> bool {
        self.has_used_variables.get() || self.unit.as_deref().is_some_and(Self::has_used_variables)
    }

    /// Counts `bytes` against the cost limit, for copies that outlive the evaluation.
    pub(crate) fn charge(&self, bytes: usize) -> Result<(), EvalError> {
        self.limit.charge(bytes)
    }

    fn evaluate_variable(&self, name: &str) -> EvalResult {
        self.has_used_variables.set(true);

        let variable =
            self.variables.get(name).ok_or_else(|| EvalError::not_static("var", &[name]))?;
        let variable = Variable {
            ty: variable.ty.as_ref().map(|ty| self.visible(ty).into_type()),
            default: variable.default.as_ref().map(|default| self.visible(default)),
            ..*variable
        };

        let is_constant = match self.tool {
            Tool::Terraform => variable.is_const == Some(true),
            Tool::Tofu => variable.is_const != Some(false),
        };
        let name = name.to_owned();
        if !is_constant {
            return Err(EvalError::NotConstant { variable: name });
        }
        if variable.is_sensitive {
            return Err(EvalError::Sensitive { name });
        }

        let value = match (self.inputs.variables.get(&name), &self.inputs.unknown_reason) {
            (Some(InputValue::Evaluated(value)), _) => value.clone()?,
            (Some(InputValue::Unparsed(text)), _) => variable.parse(text, &self.limit)?,
            (None, Some(reason)) => return Err(EvalError::Restricted(reason.clone())),
            (None, None) => {
                let default = variable.default_value(&self.limit)?;
                default.ok_or_else(|| EvalError::NoValue {
                    is_root: self.inputs.is_root(),
                    variable: name,
                })?
            }
        };

        variable.finalize_value(&value, &self.limit)
    }

    /// The value of `root.name`.
    fn resolve_name(&self, root: &str, name: &str, depth: usize) -> EvalResult {
        let inputs = self.inputs;
        match (root, name) {
            // Only variables and locals need an evaluation, and so the cache below.
            ("var" | "local", _) => {}
            ("path", "module") => return Ok(Value::from(&*inputs.module_path)),
            ("path", "root") => return Ok(Value::from(".")),
            // Terraform has neither `path.cwd` nor the workspace here (facts/modules 5.4).
            ("path", "cwd") if self.tool == Tool::Tofu => {
                return inputs.files.absolute(".").map(Value::from);
            }
            ("terraform" | "tofu", "workspace") if self.tool == Tool::Tofu => {
                return inputs.workspace.clone().map(Value::from).map_err(EvalError::Restricted);
            }
            _ => return Err(EvalError::not_static(root, &[name])),
        }

        let full_name = format!("{root}.{name}");
        if let Some(cached) = self.cache.borrow().get(&full_name) {
            return cached.clone();
        }

        // A definition that refers to itself finds this entry, and fails instead of recursing.
        let cycle = EvalError::Cycle { name: full_name.clone() };
        self.cache.borrow_mut().insert(full_name.clone(), Err(cycle));

        let value = match (root, self.locals.get(name)) {
            ("var", _) => self.evaluate_variable(name),
            (_, Some(text)) => self.evaluate_at(text, depth),
            (_, None) => Err(EvalError::not_static(root, &[name])),
        };
        let value = value.map_err(|problem| problem.in_definition(&full_name).truncate());

        // Failures are cached too, so that no definition is evaluated twice.
        self.cache.borrow_mut().insert(full_name, value.clone());
        value
    }
}

/// Whether the tools' function `name` reads files, or evaluates code that may do so.
fn may_read_files(name: &str) -> bool {
    let name = name.strip_prefix("core::").unwrap_or(name);
    ["file", "template", "symbols::"].iter().any(|start| name.starts_with(start))
}

impl ReferenceResolver for EvalScope<'_> {
    fn resolve(&self, root: &str, path: &[&str], depth: usize) -> EvalResult {
        let (name, rest) = path.split_first().ok_or_else(|| EvalError::not_static(root, path))?;
        select(self.resolve_name(root, name, depth)?, rest)
    }
}

#[cfg(test)]
mod tests {
    use provender_foundation::task::with_large_stack;

    use super::*;

    fn text(text: &str) -> ExpressionText {
        ExpressionText::Native(text.into())
    }

    /// The value of `expression` with these locals and the variables `free`, `plain`, `fixed` and
    /// `secret`.
    fn evaluate(tool: Tool, locals: &[(String, String)], expression: &str) -> EvalResult {
        let variable = |is_const, is_sensitive| Variable {
            default: Some(text("\"d\"")),
            is_const,
            is_sensitive,
            ..Variable::default()
        };
        let variables = [
            ("free", variable(Some(true), false)),
            ("plain", variable(None, false)),
            ("fixed", variable(Some(false), false)),
            ("secret", variable(Some(true), true)),
            ("open", Variable::default()),
        ];
        let variables = variables.map(|(name, variable)| (name.to_owned(), variable)).into();
        let locals = locals.iter().map(|(name, code)| (name.clone(), text(code))).collect();
        let inputs = ModuleInputs::for_root();

        with_large_stack(|| {
            EvalScope::new(tool, &inputs, &variables, &locals).evaluate(&text(expression))
        })
        .unwrap()
    }

    fn owned_pairs(pairs: &[(&str, &str)]) -> Vec<(String, String)> {
        pairs.iter().map(|&(name, code)| (name.to_owned(), code.to_owned())).collect()
    }

    #[test]
    fn each_tool_allows_its_own_references() {
        let locals = owned_pairs(&[("a", "var.free")]);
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
    fn cyclic_locals_have_no_value() {
        let locals = owned_pairs(&[("a", "local.b"), ("b", "try(local.a, 1)")]);
        let problem = evaluate(Tool::Tofu, &locals, "local.a").unwrap_err();
        assert!(matches!(problem, EvalError::Cycle { .. }), "{problem}");
    }

    #[test]
    fn exponentially_growing_values_are_limited() {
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
            assert_eq!(problem, EvalError::TooLarge, "{step}");
        }
    }

    #[test]
    fn expensive_expressions_are_limited() {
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
            let locals =
                owned_pairs(&[("text", "join(\"\", [for a in range(1000) : \"ababababab\"])")]);
            let problem = evaluate(Tool::Tofu, &locals, &expression).unwrap_err();
            assert_eq!(problem, EvalError::TooLarge, "{expression}");
        }
    }

    #[test]
    fn very_wide_format_fields_are_unsupported() {
        let problem = evaluate(Tool::Tofu, &[], "format(\"%70000s\", 1)").unwrap_err();
        assert!(matches!(problem, EvalError::Unsupported(_)), "{problem}");
    }

    #[test]
    fn chains_and_nesting_do_not_exhaust_the_stack() {
        let local = |level: usize| (format!("l{}", level + 1), format!("[local.l{level}]"));
        let mut locals: Vec<_> = (0..5000).map(local).collect();
        locals.push(("l0".to_owned(), "1".to_owned()));

        let problem = evaluate(Tool::Tofu, &locals, "local.l5000").unwrap_err();
        assert_eq!(problem, EvalError::TooLarge);

        // The values in between are evaluated first, so the chain stays short while the value gets
        // deep.
        let short: Vec<String> =
            (1..=5000).step_by(40).map(|level| format!("local.l{level}")).collect();
        let all = format!("[{}]", short.join(", "));
        assert!(evaluate(Tool::Tofu, &locals, &all).is_err());

        let nested = format!("{}1{}", "[".repeat(5000), "]".repeat(5000));
        assert!(evaluate(Tool::Tofu, &[], &nested).is_err());
    }
}
