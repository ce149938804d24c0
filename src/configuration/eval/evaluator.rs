//! Evaluates expressions as the tools do.
//!
//! The expressions may be untrusted. Attacks and their defences:
//! - *Values that double at each step*, in locals, `for` or `replace`: the size of each value is
//!   limited, and all values of a module share a [`CostLimit`], which also counts steps.
//! - *Chains and nesting that exhaust the stack*: values beyond a certain depth are treated as
//!   unknown.
//! - *Expressions that reveal files of this machine*: see [`FileAccess`].
//!
//! In a module, a part that cannot be computed fails the whole expression, as in the tools. In a
//! Terragrunt file, it becomes an [`Unknown`] value: see [`Evaluator::with_unknown_values`].

use std::cell::OnceCell;
use std::sync::Arc;

use provender_foundation::hcl::{
    BinaryOperator, Conditional, Expression, ForExpression, FunctionCall, Number, Splat,
    TemplatePart, UnaryOperator, parse_template,
};

use crate::eval::conversion::{expect_bool, expect_string};
use crate::eval::cost_limit::{CostLimit, STEP_COST};
use crate::eval::error::{EvalError, INEXACT_RESULT};
use crate::eval::file_access::FileAccess;
use crate::eval::functions;
use crate::eval::types::Type;
use crate::eval::unknown::{TextBuilder, UNKNOWN_KEY, Unknown, for_each_alternative};
use crate::eval::value::{EvalResult, MAX_VALUE_BYTES, ObjectMap, SequenceKind, Value};

/// The maximum depth of expressions and chains of locals.
const MAX_DEPTH: usize = 200;
/// The maximum nesting of lists and objects.
const MAX_VALUE_DEPTH: usize = 100;

/// Resolves references such as `var.region`, and functions that are not built in, such as
/// Terragrunt's.
///
/// The [`Evaluator`] knows only expressions; the scope of a module or of a Terragrunt file
/// implements this trait to give names their values. Methods get the attribute names after the
/// reference or call as `path`, so that they can leave the rest of a value unevaluated.
pub(crate) trait ReferenceResolver {
    /// The value of the name `root` with the attributes in `path`, at this depth of the evaluation.
    fn resolve(&self, root: &str, path: &[&str], depth: usize) -> EvalResult;

    /// Whether [`Self::call`] takes the place of the built-in functions for this name.
    fn defines_function(&self, _name: &str) -> bool {
        false
    }

    /// Calls the function `name`, and returns the part of its result that the attribute names in
    /// `path` select.
    fn call(&self, name: &str, _arguments: &[Value], _path: &[&str], _depth: usize) -> EvalResult {
        Err(EvalError::UnsupportedFunction { name: name.to_owned() })
    }

    /// Whether a member whose key cannot be computed gets a key that starts with [`UNKNOWN_KEY`]. It may
    /// replace another member, so this only suits a search for what a value may contain.
    fn allows_unknown_keys(&self) -> bool {
        false
    }

    /// Receives the path of each call of `file` and `templatefile`, even if the call then fails.
    fn on_file_read(&self, _path: &str) {}
}

/// A resolver that refuses every reference, for expressions that may only contain constants and
/// functions.
pub(crate) struct NoReferences;

impl ReferenceResolver for NoReferences {
    fn resolve(&self, root: &str, path: &[&str], _: usize) -> EvalResult {
        Err(EvalError::not_static(root, path))
    }
}

/// The variables of a template file, which are all that it can refer to.
struct TemplateVariables<'v>(&'v Value);

impl ReferenceResolver for TemplateVariables<'_> {
    fn resolve(&self, root: &str, path: &[&str], _: usize) -> EvalResult {
        match select(self.0.clone(), &[root]) {
            // The template has no such variable. Any other error comes from the variable's value.
            Err(problem) if problem.is_mistake() => Err(EvalError::not_static(root, path)),
            value => select(value?, path),
        }
    }
}

/// The context in which expressions are evaluated.
#[derive(Clone, Copy)]
pub(crate) struct Evaluator<'e> {
    references: &'e dyn ReferenceResolver,
    files: &'e FileAccess,
    limit: &'e CostLimit,
    /// The name of the definition that is evaluated, if its failed parts become unknown values.
    definition: Option<&'e str>,
    /// Set while `try` or `can` is waiting for a mistake, which must then stay a failure. Receives the
    /// reason of the first unknown operand, which may fail in Terragrunt.
    attempt: Option<&'e OnceCell<EvalError>>,
    /// The names that the innermost `for` or splat (`*`) binds, and the context around it.
    bindings: Option<(&'e ObjectMap, &'e Evaluator<'e>)>,
}

impl<'e> Evaluator<'e> {
    pub(crate) fn new(
        references: &'e dyn ReferenceResolver,
        files: &'e FileAccess,
        limit: &'e CostLimit,
    ) -> Self {
        Self { references, files, limit, definition: None, attempt: None, bindings: None }
    }

    /// Continues after a part of a collection, a template or a call has failed, with an unknown value
    /// in its place. Mistakes are attributed to `definition`, such as `local.region`.
    pub(crate) fn with_unknown_values(self, definition: &'e str) -> Self {
        Self { definition: Some(definition), ..self }
    }

    fn with_names(&'e self, names: &'e ObjectMap) -> Self {
        Self { bindings: Some((names, self)), ..*self }
    }

    fn bound(&self, name: &str) -> Option<&Value> {
        let (names, outer) = self.bindings?;
        names.get(name).or_else(|| outer.bound(name))
    }

    /// Evaluates an operand that its expression may be able to do without.
    fn eval_or_unknown(&self, expression: &Expression, depth: usize) -> EvalResult {
        self.or_unknown(self.evaluate(expression, depth))
    }

    fn or_unknown(&self, result: EvalResult) -> EvalResult {
        let is_caught = self.attempt.is_some() && result.as_ref().is_err_and(EvalError::is_invalid);
        match self.definition {
            Some(name) if !is_caught => self.note_unknown(Value::or_unknown(result, name)),
            Some(_) | None => result,
        }
    }

    /// Tells the enclosing `try` or `can` if `result` is unknown. The unknown members of a collection
    /// do not count: they were either noted already, or computed outside of the argument.
    fn note_unknown(&self, result: EvalResult) -> EvalResult {
        if let (Some(attempt), Ok(value)) = (self.attempt, &result)
            && let Err(reason) = value.require_shape()
        {
            attempt.get_or_init(|| reason);
        }
        result
    }

    /// The value that is one of two branches, if `reason` leaves open which.
    fn either(&self, reason: EvalError, branch: impl Fn(&Self, bool) -> EvalResult) -> EvalResult {
        // Only a condition that we cannot compute leaves a choice. An invalid one fails in the
        // tools too, and an exceeded limit has to end the evaluation.
        if self.definition.is_none() || reason.is_invalid() || reason == EvalError::TooLarge {
            return Err(reason);
        }

        // Whether a branch fails depends on the choice, so `try` must not catch it.
        let inner = Self { attempt: None, ..*self };
        let values =
            [true, false].into_iter().map(|is_met| inner.or_unknown(branch(&inner, is_met)));
        let values = values.collect::<Result<_, _>>()?;
        self.check_new_value(Unknown::OneOf { reason, values }.into())
    }

    fn eval_condition(&self, condition: &Expression, depth: usize) -> Result<bool, EvalError> {
        self.evaluate(condition, depth)?.settle(self.limit, expect_bool)
    }

    /// Applies `operation` to the operands, or to each of their alternatives.
    fn apply(&self, operands: &[Value], operation: impl Fn(&[Value]) -> EvalResult) -> EvalResult {
        let value = for_each_alternative(operands, self.limit, operation)?;
        if value.as_unknown().is_some() { self.check_new_value(value) } else { Ok(value) }
    }

    /// The value of `expression` with the attributes in `path` after it.
    pub(crate) fn evaluate_part(
        &self,
        expression: &Expression,
        path: &[&str],
        depth: usize,
    ) -> EvalResult {
        match path {
            [] => self.evaluate(expression, depth),
            _ if depth > MAX_DEPTH => Err(EvalError::TooLarge),
            _ => self.eval_attributes(expression, path, depth + 1),
        }
    }

    pub(crate) fn evaluate(&self, expression: &Expression, depth: usize) -> EvalResult {
        self.note_unknown(self.compute(expression, depth))
    }

    fn compute(&self, expression: &Expression, depth: usize) -> EvalResult {
        if depth > MAX_DEPTH {
            return Err(EvalError::TooLarge);
        }

        self.limit.charge(STEP_COST)?;
        if let Expression::Name(text) = expression {
            self.limit.charge(text.len())?;
        }

        let depth = depth + 1;
        match expression {
            Expression::Null => Ok(Value::Null),
            Expression::Bool(value) => Ok(Value::Bool(*value)),
            Expression::Number(text) => {
                let number = Number::parse(text).map(Value::from);
                number.ok_or(EvalError::Unsupported("a number of this length"))
            }
            Expression::Template(parts) => self.eval_template(parts, depth),
            Expression::List(items) => {
                let items = items.iter().map(|item| self.eval_or_unknown(item, depth));
                self.check_new_value(Value::tuple(items.collect::<Result<Vec<_>, _>>()?))
            }
            Expression::Object(members) => self.check_new_value(self.eval_object(members, depth)?),
            Expression::For(for_expr) => self.check_new_value(self.eval_for(for_expr, depth)?),
            Expression::Name(name) => match self.bound(name) {
                Some(value) => Ok(value.clone()),
                None => self.references.resolve(name, &[], depth),
            },
            Expression::Attribute(..) => self.eval_attributes(expression, &[], depth),
            Expression::Call(call) if self.references.defines_function(&call.name) => {
                self.eval_attributes(expression, &[], depth)
            }
            Expression::Index(operand, key) => {
                let operand = self.evaluate(operand, depth)?;
                let key = self.eval_or_unknown(key, depth)?;
                self.limit.charge(key.size().bytes)?;
                self.apply(&[operand, key], |operands| index_value(&operands[0], &operands[1]))
            }
            Expression::Splat(splat) => self.check_new_value(self.eval_splat(splat, depth)?),
            Expression::Call(call) => self.check_new_value(self.eval_call(call, depth)?),
            Expression::Conditional(conditional) => self.eval_conditional(conditional, depth),
            Expression::Unary(operator, operand) => {
                let operand = self.evaluate(operand, depth)?;
                match operator {
                    UnaryOperator::Not => {
                        Ok(Value::Bool(!operand.settle(self.limit, expect_bool)?))
                    }
                    UnaryOperator::Negate => {
                        let number = operand.to_number()?.checked_neg().map(Value::from);
                        number.ok_or(EvalError::Unsupported("negative zero"))
                    }
                }
            }
            Expression::Binary(operator, operands) => {
                let result = self.eval_binary(*operator, operands, depth);
                match (operator, result) {
                    // Newer versions of the tools ignore errors in an operand that does not affect
                    // the result.
                    (BinaryOperator::Or | BinaryOperator::And, Err(EvalError::Invalid(_))) => {
                        Err(EvalError::Unsupported("a logical operator with an invalid operand"))
                    }
                    (_, result) => result,
                }
            }
        }
    }

    fn eval_binary(
        &self,
        operator: BinaryOperator,
        (left, right): &(Expression, Expression),
        depth: usize,
    ) -> EvalResult {
        let left = self.eval_or_unknown(left, depth)?;
        let right = self.eval_or_unknown(right, depth)?;

        self.limit.charge(left.size().bytes)?;
        self.limit.charge(right.size().bytes)?;
        self.apply(&[left, right], |operands| apply_binary(operator, &operands[0], &operands[1]))
    }

    fn eval_object(&self, members: &[(Expression, Expression)], depth: usize) -> EvalResult {
        let mut unknown = None;
        let mut pairs = Vec::new();
        for (key, value) in members {
            let key = match self.eval_key(key, depth) {
                Err(reason) if self.references.allows_unknown_keys() => {
                    unknown = Some(reason.truncate());
                    format!("{UNKNOWN_KEY}{}", pairs.len()).into()
                }
                key => key?,
            };
            pairs.push((key, self.eval_or_unknown(value, depth)?));
        }

        Ok(match unknown {
            Some(reason) => Unknown::Object {
                reason,
                members: pairs.into_iter().collect(),
                has_all_values: true,
            }
            .into(),
            None => Value::object(pairs),
        })
    }

    /// Evaluates the key of a member. Its length is charged even if another member replaces this
    /// one.
    fn eval_key(&self, key: &Expression, depth: usize) -> Result<Arc<str>, EvalError> {
        let key = self.evaluate(key, depth)?.settle(self.limit, expect_string)?;
        self.limit.charge(key.len())?;
        Ok(key)
    }

    /// Counts a newly built value against the cost limit, and fails if the value is too large or
    /// too deeply nested.
    fn check_new_value(&self, value: Value) -> EvalResult {
        let size = value.size();
        self.limit.charge(size.bytes)?;
        if size.bytes > MAX_VALUE_BYTES || size.depth > MAX_VALUE_DEPTH {
            return Err(EvalError::TooLarge);
        }
        Ok(value)
    }

    /// Evaluates a template. A template with only one interpolation yields that value without
    /// converting it to a string.
    fn eval_template(&self, parts: &[TemplatePart], depth: usize) -> EvalResult {
        if let [TemplatePart::Interpolation(only)] = parts {
            return self.evaluate(only, depth);
        }

        self.eval_text(parts, depth)
    }

    fn eval_text(&self, parts: &[TemplatePart], depth: usize) -> EvalResult {
        let mut text = TextBuilder::default();
        self.write_template(parts, depth, &mut text)?;

        let text = text.finish();
        if text.as_unknown().is_some() { self.check_new_value(text) } else { Ok(text) }
    }

    fn write_template(
        &self,
        parts: &[TemplatePart],
        depth: usize,
        out: &mut TextBuilder,
    ) -> Result<(), EvalError> {
        if depth > MAX_DEPTH {
            return Err(EvalError::TooLarge);
        }

        let depth = depth + 1;
        for part in parts {
            match part {
                TemplatePart::Literal(literal) => out.push_str(literal, self.limit)?,
                TemplatePart::Interpolation(expression) => {
                    out.push(self.eval_or_unknown(expression, depth)?, self.limit)?;
                }
                TemplatePart::If { condition, then, otherwise } => {
                    let branch = |is_met| if is_met { then } else { otherwise };
                    match self.eval_condition(condition, depth) {
                        Ok(is_met) => self.write_template(branch(is_met), depth, out)?,
                        Err(reason) => {
                            let text = self.either(reason, |inner, is_met| {
                                inner.eval_text(branch(is_met), depth)
                            });
                            out.push(self.or_unknown(text)?, self.limit)?;
                        }
                    }
                }
                TemplatePart::For { key, value, collection, body } => {
                    let bind = |pair| bind_loop_variables(key.as_deref(), value, pair);
                    self.write_loop(collection, body, bind, depth, out)?;
                }
            }
        }

        Ok(())
    }

    /// Writes `body` for each element of `collection`. `bind` names the key and the element.
    fn write_loop(
        &self,
        collection: &Expression,
        body: &[TemplatePart],
        bind: impl Fn((Value, Value)) -> ObjectMap,
        depth: usize,
        out: &mut TextBuilder,
    ) -> Result<(), EvalError> {
        let reason = match self.eval_pairs(collection, depth) {
            Err(reason) => reason,
            Ok(pairs) => {
                for pair in pairs {
                    let local = &bind(pair);
                    self.limit
                        .charge(STEP_COST + local.keys().map(|name| name.len()).sum::<usize>())?;
                    self.with_names(local).write_template(body, depth, out)?;
                }
                return Ok(());
            }
        };

        // One unknown element stands for any number of them, since more would only repeat the known
        // text.
        let text = self.either(reason.clone(), |inner, has_elements| {
            let element = Value::from(Unknown::Any(reason.clone()));
            let local = &bind((element.clone(), element));
            let body = if has_elements { body } else { &[] };
            let text = inner.with_names(local).eval_text(body, depth)?;

            // Without an unknown part, one repetition would pass for the exact text.
            let is_exact = !body.is_empty() && text.as_unknown().is_none();
            if is_exact { Err(reason.clone()) } else { Ok(text) }
        });
        out.push(self.or_unknown(text)?, self.limit)
    }

    /// The keys and items of a list or mapping. They are copied, which takes time even if the loop
    /// ends at the first one.
    fn eval_pairs(
        &self,
        items: &Expression,
        depth: usize,
    ) -> Result<Vec<(Value, Value)>, EvalError> {
        let pairs = key_value_pairs(&self.evaluate(items, depth)?)?;
        self.limit.charge(pairs.len() * size_of::<Value>())?;
        Ok(pairs)
    }

    /// Evaluates `expression` with its own attributes, followed by those in `rest`.
    fn eval_attributes(&self, expression: &Expression, rest: &[&str], depth: usize) -> EvalResult {
        let (operand, mut path) = split_attributes(expression);
        path.extend(rest);

        let further_steps = path.len().saturating_sub(1) * STEP_COST;
        self.limit.charge(further_steps + path.iter().map(|name| name.len()).sum::<usize>())?;

        self.eval_path(operand, &path, depth).map_err(|error| error.in_reference(rest))
    }

    /// Evaluates the part of `operand` that the attributes in `path` select.
    fn eval_path(&self, operand: &Expression, path: &[&str], depth: usize) -> EvalResult {
        // A name that a `for` has bound hides the reference of the same name.
        if let Expression::Name(root) = operand
            && self.bound(root).is_none()
        {
            return self.references.resolve(root, path, depth);
        }

        if let Expression::Call(call) = operand
            && self.references.defines_function(&call.name)
        {
            let arguments = self.eval_arguments(call, depth)?;
            let value = self.apply(&arguments, |arguments| {
                self.references.call(&call.name, arguments, path, depth)
            })?;

            // Terragrunt fails the call for a mistake anywhere in a file that it reads.
            if self.attempt.is_some()
                && let Some(mistake) = value.mistake()
            {
                return Err(mistake.clone().in_read_file());
            }
            return self.check_new_value(value);
        }

        select(self.evaluate(operand, depth)?, path)
    }

    fn eval_for(&self, for_expr: &ForExpression, depth: usize) -> EvalResult {
        let mut values = Vec::new();
        let pairs = self.eval_pairs(&for_expr.collection, depth)?;
        for pair in pairs {
            self.limit.charge(STEP_COST + for_expr.value_name.len())?;
            let names =
                bind_loop_variables(for_expr.key_name.as_deref(), &for_expr.value_name, pair);
            let inner = self.with_names(&names);

            if let Some(condition) = &for_expr.condition
                && !inner.eval_condition(condition, depth)?
            {
                continue;
            }

            let key = match &for_expr.key {
                Some(key) => inner.eval_key(key, depth)?,
                None => Arc::default(),
            };
            values.push((key, inner.eval_or_unknown(&for_expr.value, depth)?));
        }

        if for_expr.key.is_none() {
            return Ok(Value::tuple(values.into_iter().map(|(_, value)| value)));
        }

        let mut groups = std::collections::BTreeMap::<_, Vec<Value>>::new();
        for (key, value) in values {
            groups.entry(key).or_default().push(value);
        }
        if for_expr.is_grouped {
            let groups = groups.into_iter();
            return Ok(Value::object(groups.map(|(key, values)| (key, Value::tuple(values)))));
        }

        let single = |(key, mut values): (Arc<str>, Vec<Value>)| match values.pop() {
            Some(value) if values.is_empty() => Ok((key, value)),
            _ => Err(EvalError::invalid("two values of a `for` have the same key")),
        };
        let members = groups.into_iter().map(single);
        Ok(Value::object(members.collect::<Result<Vec<_>, _>>()?))
    }

    /// Evaluates a splat such as `list[*].id`. A single value counts as a list with one item, and
    /// null as an empty list.
    fn eval_splat(&self, splat: &Splat, depth: usize) -> EvalResult {
        let operand = self.evaluate(&splat.source, depth)?;
        let single = std::slice::from_ref(operand.require_shape()?);
        let single = if operand.is_null() { &[] } else { single };
        let (kind, items) = operand.as_sequence().unwrap_or((SequenceKind::Tuple, single));

        let is_whole = matches!(splat.each, Expression::Name(_));
        let is_typed = items.is_empty() && kind != SequenceKind::Tuple && !is_whole;
        if is_typed || operand == Value::TypedNull(Type::Unknown) {
            // The tools look up the attributes in the element type of the list.
            return Err(EvalError::Unsupported("the elements of an empty list"));
        }

        let each = |item: &Value| {
            let names = ObjectMap::from([(Arc::from("*"), item.clone())]);
            self.with_names(&names).eval_or_unknown(&splat.each, depth)
        };
        let items = items.iter().map(each).collect::<Result<Vec<_>, _>>()?;
        Ok(Value::sequence(kind.to_ordered(), items))
    }

    /// Evaluates both results, because they are converted to a common type.
    fn eval_conditional(&self, conditional: &Conditional, depth: usize) -> EvalResult {
        let branch = |is_met| if is_met { &conditional.then } else { &conditional.otherwise };
        let is_met = match self.eval_condition(&conditional.condition, depth) {
            Ok(is_met) => is_met,
            Err(reason) => {
                return self.either(reason.clone(), |inner, is_met| {
                    Ok(inner.evaluate(branch(is_met), depth)?.with_unknown_type(&reason))
                });
            }
        };

        let chosen = self.evaluate(branch(is_met), depth)?;
        let other = branch(!is_met);
        let other = match self.evaluate(other, depth) {
            // Neither of these has a type to convert the chosen result to.
            Err(problem) if problem.is_mistake() && has_unknown_type(other) => return Ok(chosen),
            Ok(Value::Null) => return Ok(chosen),
            other => self.or_unknown(other),
        };
        let other = match other {
            Err(problem) if problem.is_invalid() => {
                return Err(EvalError::Unsupported("a conditional with an invalid result"));
            }
            // A string stays a string beside any result that the tools accept.
            Err(problem)
                if problem != EvalError::TooLarge && matches!(chosen, Value::String(_)) =>
            {
                return Ok(chosen);
            }
            other => other?,
        };

        if let Some(reason) = chosen.unknown_reason().or(other.unknown_reason()) {
            return self.check_new_value(chosen.with_unknown_type(reason));
        }

        let size = chosen.size().bytes.saturating_add(other.size().bytes);
        self.limit.charge(size)?;

        let common = match (Type::for_value(&chosen), Type::for_value(&other)) {
            (_, Type::Any) => return Ok(chosen),
            (Type::Any, other_type) => other_type,
            (chosen_type, other_type) => Type::unify(&[chosen_type, other_type])?,
        };
        chosen.convert(&common)
    }

    fn eval_call(&self, call: &FunctionCall, depth: usize) -> EvalResult {
        let name = call.name.strip_prefix("core::").unwrap_or(&call.name);

        // `try` and `can` evaluate their arguments themselves, because errors in them are allowed.
        match name {
            "try" | "can" if call.expands_last => {
                return Err(EvalError::Unsupported("`try` or `can` with an expanded list"));
            }
            "try" => return self.eval_try(&call.arguments, depth),
            "can" if call.arguments.len() != 1 => {
                return Err(EvalError::invalid("`can` takes one argument"));
            }
            "can" => {
                let value = self.eval_try(&call.arguments, depth);
                return match value {
                    // `can` is false only for an error that the tools would have too. If we merely
                    // cannot compute the argument, the result is not known.
                    Err(problem) if !problem.is_invalid() => Err(problem),
                    Ok(value) => value.require_shape().map(|_| true.into()),
                    Err(_) => Ok(false.into()),
                };
            }
            _ => {}
        }

        let arguments = self.eval_arguments(call, depth)?;
        self.apply(&arguments, |arguments| self.call_built_in(name, arguments, depth))
    }

    fn call_built_in(&self, name: &str, arguments: &[Value], depth: usize) -> EvalResult {
        if let ("templatefile", [path, variables]) = (name, arguments) {
            let path = expect_string(path)?;
            self.limit.charge_path(&path)?;

            let content = String::from_utf8(self.files.read(&path)?);
            let content =
                content.map_err(|_| EvalError::invalid("the template is not UTF-8 text"))?;
            return self.render_template(&content, variables, depth);
        }

        functions::call(name, arguments, self.limit, self.files)
    }

    fn eval_arguments(&self, call: &FunctionCall, depth: usize) -> Result<Vec<Value>, EvalError> {
        let reads_file = matches!(&*call.name, "file" | "templatefile");

        let mut arguments = Vec::new();
        for argument in &call.arguments {
            let value = self.eval_or_unknown(argument, depth)?;
            if reads_file && arguments.is_empty() {
                for path in value.alternatives(self.limit)?.iter().filter_map(Value::to_text) {
                    self.references.on_file_read(&path);
                }
            }
            arguments.push(value);
        }

        if call.expands_last {
            arguments.last().map(Value::require_shape).transpose()?;
            let Some(Value::Sequence(_, last)) = arguments.pop() else {
                let message = "only a list can be expanded to arguments";
                return Err(EvalError::invalid(message));
            };
            self.limit.charge(last.len() * size_of::<Value>())?;
            arguments.extend_from_slice(&last);
        }

        Ok(arguments)
    }

    /// Implements `try`: returns the value of the first argument that is valid.
    fn eval_try(&self, arguments: &[Expression], depth: usize) -> EvalResult {
        let mut last = EvalError::invalid("`try` has no arguments");
        for (index, argument) in arguments.iter().enumerate() {
            let attempt = OnceCell::new();
            let inner = Evaluator { attempt: Some(&attempt), ..*self };
            let value = match inner.evaluate(argument, depth) {
                // Only an invalid argument is skipped. The tools may get a value from one that we
                // cannot compute, and would then return that.
                Err(problem) if problem.is_invalid() => {
                    last = problem;
                    continue;
                }
                value => value?,
            };

            let Some(reason) = attempt.get() else {
                return Ok(value);
            };

            let rest = &arguments[index + 1..];
            return self.either(reason.clone(), |inner, is_valid| match rest {
                _ if is_valid => Ok(value.clone()),
                [] => Err(reason.clone()),
                rest => inner.eval_try(rest, depth + 1),
            });
        }
        Err(last)
    }

    /// Renders a template from a file or string, which can only use its own variables.
    fn render_template(&self, template: &str, variables: &Value, depth: usize) -> EvalResult {
        if !matches!(variables, Value::Mapping(..) | Value::Unknown(_)) {
            return Err(EvalError::invalid("the variables must be an object"));
        }

        // Parsing takes much longer than reading.
        self.limit.charge(template.len().saturating_mul(8))?;
        let template =
            parse_template(template).map_err(|_| EvalError::Unsupported("an invalid template"))?;

        let inner =
            Evaluator { references: &TemplateVariables(variables), bindings: None, ..*self };
        inner.evaluate(&template, depth)
    }
}

/// The value of an expression without references.
pub(crate) fn evaluate_constant(expression: &Expression, limit: &CostLimit) -> EvalResult {
    Evaluator::new(&NoReferences, &FileAccess::default(), limit).evaluate(expression, 0)
}

/// Whether the tools cannot infer a type for `expression` if it fails to evaluate. They can for
/// `[upper()]`, for example, which is still a tuple.
fn has_unknown_type(expression: &Expression) -> bool {
    // The valid parts of a collection keep their types.
    let has_no_parts = |operand: &Expression| {
        matches!(operand, Expression::Name(_))
            || *operand == Expression::List(Vec::new())
            || has_unknown_type(operand)
    };

    if let Expression::Index(operand, key) = expression {
        return matches!(**key, Expression::Number(_)) && has_no_parts(operand);
    }
    matches!(expression, Expression::Attribute(operand, _) if has_no_parts(operand))
        || matches!(expression, Expression::Call(_))
}

/// The names bound by a `for`, with their values.
fn bind_loop_variables(
    key_name: Option<&str>,
    value_name: &str,
    (key, value): (Value, Value),
) -> ObjectMap {
    let key = key_name.map(|name| (Arc::from(name), key));
    key.into_iter().chain([(Arc::from(value_name), value)]).collect()
}

/// The keys and values that a `for` iterates over. A list uses its indexes as keys, and a set uses
/// its items.
fn key_value_pairs(value: &Value) -> Result<Vec<(Value, Value)>, EvalError> {
    if let Some((kind, items)) = value.as_sequence() {
        let pairs = items.iter().enumerate().map(|(index, item)| {
            let key = if kind == SequenceKind::Set { item.clone() } else { Value::number(index) };
            (key, item.clone())
        });
        return Ok(pairs.collect());
    }

    let Some((_, members)) = value.require_shape()?.as_mapping() else {
        return Err(EvalError::Invalid(format!("{} has no items", value.type_name())));
    };
    Ok(members.iter().map(|(key, value)| (Value::String(key.clone()), value.clone())).collect())
}

/// Splits `operand.a.b` into the operand and the names.
fn split_attributes(mut expression: &Expression) -> (&Expression, Vec<&str>) {
    let mut path = Vec::new();
    while let Expression::Attribute(operand, name) = expression {
        path.push(&**name);
        expression = operand;
    }

    path.reverse();
    (expression, path)
}

/// The part of `value` that the attributes in `path` select.
pub(crate) fn select(mut value: Value, path: &[&str]) -> EvalResult {
    for (index, name) in path.iter().enumerate() {
        value = match select_attribute(&value, name) {
            Err(EvalError::Invalid(message)) => {
                let following = path.len() - index - 1;
                return Err(EvalError::MissingAttribute { message, following });
            }
            attribute => attribute?,
        };
    }
    Ok(value)
}

fn select_attribute(operand: &Value, name: &str) -> EvalResult {
    // `list.0` is a deprecated form of `list[0]`.
    let is_number = name.bytes().all(|byte| byte.is_ascii_digit());
    if operand.as_mapping().is_some() || operand.as_unknown().is_some() || is_number {
        return index_value(operand, &Value::from(name));
    }
    Err(no_such_element(name))
}

fn index_value(operand: &Value, key: &Value) -> EvalResult {
    // Whatever an unknown key turns out to be, it can only select one of the members.
    if let (Some(reason), Some((_, members))) = (key.unknown_reason(), operand.as_mapping())
        && !members.is_empty()
    {
        let values = members.values().cloned().collect();
        return Ok(Unknown::OneOf { reason: reason.clone(), values }.into());
    }

    let element = match operand {
        Value::Unknown(unknown) => {
            if let Unknown::OneOf { reason, values } = &**unknown {
                let values = values.iter().map(|value| index_value(value, key));
                let values = values.collect::<Result<_, _>>().map_err(|_| reason.clone())?;
                return Ok(Unknown::OneOf { reason: reason.clone(), values }.into());
            }

            let member = key.to_text().and_then(|key| operand.known_members()?.get(&key));
            return member.map_or_else(|| operand.require_known(), Ok).cloned();
        }
        Value::Sequence(SequenceKind::List | SequenceKind::Tuple, items) => {
            let index = key.to_number()?.as_integer();
            let index = index.and_then(|index| usize::try_from(index).ok());
            index.and_then(|index| items.get(index))
        }
        Value::Mapping(_, members) => members.get(&expect_string(key)?),
        Value::Sequence(SequenceKind::Set, _)
        | Value::Null
        | Value::TypedNull(_)
        | Value::Bool(_)
        | Value::Number(_)
        | Value::String(_) => None,
    };

    let name = key.to_text().unwrap_or_default();
    element.cloned().ok_or_else(|| no_such_element(&name))
}

fn apply_binary(operator: BinaryOperator, left: &Value, right: &Value) -> EvalResult {
    let compare = || Ok(left.to_number()?.cmp(&right.to_number()?));
    let compute = |compute: fn(Number, Number) -> Option<Number>| {
        let result = compute(left.to_number()?, right.to_number()?);
        result.map(Value::from).ok_or(INEXACT_RESULT)
    };

    // `true || x` and `false && x` have the same result for every `x`, so `x` may be unknown.
    let is_decided_by = |decisive| {
        [(left, right), (right, left)]
            .iter()
            .any(|(known, other)| known.to_bool() == Some(decisive) && other.as_unknown().is_some())
    };

    let result = match operator {
        BinaryOperator::Or if is_decided_by(true) => true,
        BinaryOperator::And if is_decided_by(false) => false,
        // `|` and `&` do not short-circuit, so an operand that is not a bool is always an error.
        BinaryOperator::Or => expect_bool(left)? | expect_bool(right)?,
        BinaryOperator::And => expect_bool(left)? & expect_bool(right)?,
        BinaryOperator::Equal => left.equals(right)?,
        BinaryOperator::NotEqual => !left.equals(right)?,
        BinaryOperator::Less => compare()?.is_lt(),
        BinaryOperator::LessOrEqual => compare()?.is_le(),
        BinaryOperator::Greater => compare()?.is_gt(),
        BinaryOperator::GreaterOrEqual => compare()?.is_ge(),
        BinaryOperator::Add => return compute(Number::checked_add),
        BinaryOperator::Subtract => return compute(Number::checked_sub),
        BinaryOperator::Multiply => return compute(Number::checked_mul),
        BinaryOperator::Divide => return compute(Number::checked_div),
        BinaryOperator::Remainder => return compute(Number::checked_rem),
    };
    Ok(result.into())
}

fn no_such_element(name: &str) -> EvalError {
    let message = format!("the attribute or element `{}` does not exist", name.escape_debug());
    EvalError::Invalid(message)
}
