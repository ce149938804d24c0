//! Evaluates expressions as the tools do.
//!
//! The expressions may be untrusted. Attacks and their defences:
//! - *Values that double at each step*, in locals, `for` or `replace`: the size of each value is
//!   limited, and all values of a module share a [`CostLimit`], which also counts steps.
//! - *Chains and nesting that exhaust the stack*: values beyond a certain depth are treated as
//!   unknown.
//! - *Expressions that reveal files of this machine*: see [`FileAccess`].

use std::sync::Arc;

use provender_foundation::hcl::{
    BinaryOperator, Conditional, Expression, ForExpression, FunctionCall, Number, Splat,
    TemplatePart, UnaryOperator, parse_template,
};

use crate::eval::conversion::type_mismatch;
use crate::eval::cost_limit::{CostLimit, STEP_COST};
use crate::eval::error::{EvalError, INEXACT_RESULT};
use crate::eval::file_access::FileAccess;
use crate::eval::functions;
use crate::eval::types::Type;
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

/// Names bound by an expression: those of a `for`, the `*` of a splat, and the variables of a
/// template file.
#[derive(Clone, Copy)]
struct Bindings<'n> {
    local: &'n ObjectMap,
    outer: Option<&'n Bindings<'n>>,
}

impl Bindings<'_> {
    fn get(&self, name: &str) -> Option<&Value> {
        self.local.get(name).or_else(|| self.outer?.get(name))
    }
}

/// The context in which expressions are evaluated.
#[derive(Clone, Copy)]
pub(crate) struct Evaluator<'e> {
    references: &'e dyn ReferenceResolver,
    files: &'e FileAccess,
    limit: &'e CostLimit,
}

impl<'e> Evaluator<'e> {
    pub(crate) fn new(
        references: &'e dyn ReferenceResolver,
        files: &'e FileAccess,
        limit: &'e CostLimit,
    ) -> Self {
        Self { references, files, limit }
    }

    pub(crate) fn evaluate(&self, expression: &Expression, depth: usize) -> EvalResult {
        self.evaluate_part(expression, &[], depth)
    }

    /// The value of `expression` with the attributes in `path` after it.
    pub(crate) fn evaluate_part(
        &self,
        expression: &Expression,
        path: &[&str],
        depth: usize,
    ) -> EvalResult {
        let bindings = Bindings { local: &ObjectMap::new(), outer: None };
        match path {
            [] => self.eval(expression, &bindings, depth),
            _ if depth > MAX_DEPTH => Err(EvalError::TooLarge),
            _ => self.eval_attributes(expression, path, &bindings, depth + 1),
        }
    }

    fn eval(&self, expression: &Expression, bindings: &Bindings<'_>, depth: usize) -> EvalResult {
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
            Expression::Template(parts) => self.eval_template(parts, bindings, depth),
            Expression::List(items) => {
                let items = items.iter().map(|item| self.eval(item, bindings, depth));
                self.check_new_value(Value::tuple(items.collect::<Result<Vec<_>, _>>()?))
            }
            Expression::Object(members) => {
                let members = members.iter().map(|(key, value)| {
                    Ok((self.eval_key(key, bindings, depth)?, self.eval(value, bindings, depth)?))
                });
                self.check_new_value(Value::object(members.collect::<Result<Vec<_>, EvalError>>()?))
            }
            Expression::For(for_expr) => {
                self.check_new_value(self.eval_for(for_expr, bindings, depth)?)
            }
            Expression::Name(name) => match bindings.get(name) {
                Some(value) => Ok(value.clone()),
                None => self.references.resolve(name, &[], depth),
            },
            Expression::Attribute(..) => self.eval_attributes(expression, &[], bindings, depth),
            Expression::Call(call) if self.references.defines_function(&call.name) => {
                self.eval_attributes(expression, &[], bindings, depth)
            }
            Expression::Index(operand, key) => {
                let operand = self.eval(operand, bindings, depth)?;
                let key = self.eval(key, bindings, depth)?;
                self.limit.charge(key.size().bytes)?;
                index_value(&operand, &key)
            }
            Expression::Splat(splat) => {
                self.check_new_value(self.eval_splat(splat, bindings, depth)?)
            }
            Expression::Call(call) => self.check_new_value(self.eval_call(call, bindings, depth)?),
            Expression::Conditional(conditional) => {
                self.eval_conditional(conditional, bindings, depth)
            }
            Expression::Unary(operator, operand) => {
                let operand = self.eval(operand, bindings, depth)?;
                match operator {
                    UnaryOperator::Not => Ok(Value::Bool(!expect_bool(&operand)?)),
                    UnaryOperator::Negate => {
                        let number = operand.to_number()?.checked_neg().map(Value::from);
                        number.ok_or(EvalError::Unsupported("negative zero"))
                    }
                }
            }
            Expression::Binary(operator, operands) => {
                let result = self.eval_binary(*operator, operands, bindings, depth);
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
        bindings: &Bindings<'_>,
        depth: usize,
    ) -> EvalResult {
        let left = self.eval(left, bindings, depth)?;
        let right = self.eval(right, bindings, depth)?;

        self.limit.charge(left.size().bytes)?;
        self.limit.charge(right.size().bytes)?;
        apply_binary(operator, &left, &right)
    }

    /// Evaluates the key of a member. Its length is charged even if another member replaces this
    /// one.
    fn eval_key(
        &self,
        key: &Expression,
        bindings: &Bindings<'_>,
        depth: usize,
    ) -> Result<Arc<str>, EvalError> {
        let key = expect_string(&self.eval(key, bindings, depth)?)?;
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
    fn eval_template(
        &self,
        parts: &[TemplatePart],
        bindings: &Bindings<'_>,
        depth: usize,
    ) -> EvalResult {
        if let [TemplatePart::Interpolation(only)] = parts {
            return self.eval(only, bindings, depth);
        }

        let mut text = String::new();
        self.write_template(parts, bindings, depth, &mut text)?;
        Ok(Value::from(text))
    }

    fn write_template(
        &self,
        parts: &[TemplatePart],
        bindings: &Bindings<'_>,
        depth: usize,
        out: &mut String,
    ) -> Result<(), EvalError> {
        if depth > MAX_DEPTH {
            return Err(EvalError::TooLarge);
        }

        let depth = depth + 1;
        for part in parts {
            match part {
                TemplatePart::Literal(literal) => self.append(literal, out)?,
                TemplatePart::Interpolation(expression) => {
                    self.append(&expect_string(&self.eval(expression, bindings, depth)?)?, out)?;
                }
                TemplatePart::If { condition, then, otherwise } => {
                    let is_met = expect_bool(&self.eval(condition, bindings, depth)?)?;
                    let chosen = if is_met { then } else { otherwise };
                    self.write_template(chosen, bindings, depth, out)?;
                }
                TemplatePart::For { key, value, collection: items, body } => {
                    for pair in self.eval_pairs(items, bindings, depth)? {
                        self.limit.charge(STEP_COST + value.len())?;
                        let bindings = Bindings {
                            local: &bind_loop_variables(key.as_deref(), value, pair),
                            outer: Some(bindings),
                        };
                        self.write_template(body, &bindings, depth, out)?;
                    }
                }
            }
        }

        Ok(())
    }

    /// The keys and items of a list or mapping. They are copied, which takes time even if the loop
    /// ends at the first one.
    fn eval_pairs(
        &self,
        items: &Expression,
        bindings: &Bindings<'_>,
        depth: usize,
    ) -> Result<Vec<(Value, Value)>, EvalError> {
        let pairs = key_value_pairs(&self.eval(items, bindings, depth)?)?;
        self.limit.charge(pairs.len() * size_of::<Value>())?;
        Ok(pairs)
    }

    fn append(&self, text: &str, out: &mut String) -> Result<(), EvalError> {
        self.limit.charge(text.len() + 1)?;
        if out.len() + text.len() > MAX_VALUE_BYTES {
            return Err(EvalError::TooLarge);
        }

        out.push_str(text);
        Ok(())
    }

    /// Evaluates `expression` with its own attributes, followed by those in `rest`.
    fn eval_attributes(
        &self,
        expression: &Expression,
        rest: &[&str],
        bindings: &Bindings<'_>,
        depth: usize,
    ) -> EvalResult {
        let (operand, mut path) = split_attributes(expression);
        path.extend(rest);

        let further_steps = path.len().saturating_sub(1) * STEP_COST;
        self.limit.charge(further_steps + path.iter().map(|name| name.len()).sum::<usize>())?;

        self.eval_path(operand, &path, bindings, depth).map_err(|error| error.in_reference(rest))
    }

    /// Evaluates the part of `operand` that the attributes in `path` select.
    fn eval_path(
        &self,
        operand: &Expression,
        path: &[&str],
        bindings: &Bindings<'_>,
        depth: usize,
    ) -> EvalResult {
        if let Expression::Name(root) = operand
            && bindings.get(root).is_none()
        {
            return self.references.resolve(root, path, depth);
        }

        if let Expression::Call(call) = operand
            && self.references.defines_function(&call.name)
        {
            let arguments = self.eval_arguments(call, bindings, depth)?;
            let value = self.references.call(&call.name, &arguments, path, depth)?;
            return self.check_new_value(value);
        }

        select(self.eval(operand, bindings, depth)?, path)
    }

    fn eval_for(
        &self,
        for_expr: &ForExpression,
        bindings: &Bindings<'_>,
        depth: usize,
    ) -> EvalResult {
        let mut values = Vec::new();
        let pairs = self.eval_pairs(&for_expr.collection, bindings, depth)?;
        for pair in pairs {
            self.limit.charge(STEP_COST + for_expr.value_name.len())?;
            let bindings = Bindings {
                local: &bind_loop_variables(
                    for_expr.key_name.as_deref(),
                    &for_expr.value_name,
                    pair,
                ),
                outer: Some(bindings),
            };

            if let Some(condition) = &for_expr.condition
                && !expect_bool(&self.eval(condition, &bindings, depth)?)?
            {
                continue;
            }

            let key = match &for_expr.key {
                Some(key) => self.eval_key(key, &bindings, depth)?,
                None => Arc::default(),
            };
            values.push((key, self.eval(&for_expr.value, &bindings, depth)?));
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
    fn eval_splat(&self, splat: &Splat, bindings: &Bindings<'_>, depth: usize) -> EvalResult {
        let operand = self.eval(&splat.source, bindings, depth)?;
        let single = std::slice::from_ref(&operand);
        let single = if operand.is_null() { &[] } else { single };
        let (kind, items) = operand.as_sequence().unwrap_or((SequenceKind::Tuple, single));

        let is_whole = matches!(splat.each, Expression::Name(_));
        let is_typed = items.is_empty() && kind != SequenceKind::Tuple && !is_whole;
        if is_typed || operand == Value::TypedNull(Type::Unknown) {
            // The tools look up the attributes in the element type of the list.
            return Err(EvalError::Unsupported("the elements of an empty list"));
        }

        let each = |item: &Value| {
            let bindings = Bindings {
                local: &ObjectMap::from([(Arc::from("*"), item.clone())]),
                outer: Some(bindings),
            };
            self.eval(&splat.each, &bindings, depth)
        };
        let items = items.iter().map(each).collect::<Result<Vec<_>, _>>()?;
        Ok(Value::sequence(kind.to_ordered(), items))
    }

    /// Evaluates both results, because they are converted to a common type.
    fn eval_conditional(
        &self,
        conditional: &Conditional,
        bindings: &Bindings<'_>,
        depth: usize,
    ) -> EvalResult {
        let is_met = expect_bool(&self.eval(&conditional.condition, bindings, depth)?)?;
        let (chosen, other) = if is_met {
            (&conditional.then, &conditional.otherwise)
        } else {
            (&conditional.otherwise, &conditional.then)
        };

        let chosen = self.eval(chosen, bindings, depth)?;
        let other = match self.eval(other, bindings, depth) {
            Err(problem) if problem.is_invalid() && has_unknown_type(other) => return Ok(chosen),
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

        let size = chosen.size().bytes.saturating_add(other.size().bytes);
        self.limit.charge(size)?;

        let common = match (Type::for_value(&chosen), Type::for_value(&other)) {
            (_, Type::Any) => return Ok(chosen),
            (Type::Any, other_type) => other_type,
            (chosen_type, other_type) => Type::unify(&[chosen_type, other_type])?,
        };
        chosen.convert(&common)
    }

    fn eval_call(&self, call: &FunctionCall, bindings: &Bindings<'_>, depth: usize) -> EvalResult {
        let name = call.name.strip_prefix("core::").unwrap_or(&call.name);

        // `try` and `can` evaluate their arguments themselves, because errors in them are allowed.
        match name {
            "try" | "can" if call.expands_last => {
                return Err(EvalError::Unsupported("`try` or `can` with an expanded list"));
            }
            "try" => return self.eval_try(&call.arguments, bindings, depth),
            "can" if call.arguments.len() != 1 => {
                return Err(EvalError::invalid("`can` takes one argument"));
            }
            "can" => {
                let value = self.eval_try(&call.arguments, bindings, depth);
                return match value {
                    Err(problem) if !problem.is_invalid() => Err(problem),
                    value => Ok(value.is_ok().into()),
                };
            }
            _ => {}
        }

        let arguments = self.eval_arguments(call, bindings, depth)?;
        if let ("templatefile", [path, variables]) = (name, &arguments[..]) {
            let path = expect_string(path)?;
            self.limit.charge_path(&path)?;

            let content = String::from_utf8(self.files.read(&path)?);
            let content =
                content.map_err(|_| EvalError::invalid("the template is not UTF-8 text"))?;
            return self.render_template(&content, variables, depth);
        }

        functions::call(name, &arguments, self.limit, self.files)
    }

    fn eval_arguments(
        &self,
        call: &FunctionCall,
        bindings: &Bindings<'_>,
        depth: usize,
    ) -> Result<Vec<Value>, EvalError> {
        let reads_file = matches!(&*call.name, "file" | "templatefile");

        let mut arguments = Vec::new();
        for argument in &call.arguments {
            let value = self.eval(argument, bindings, depth)?;
            if reads_file
                && arguments.is_empty()
                && let Ok(path) = expect_string(&value)
            {
                self.references.on_file_read(&path);
            }
            arguments.push(value);
        }

        if call.expands_last {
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
    fn eval_try(
        &self,
        arguments: &[Expression],
        bindings: &Bindings<'_>,
        depth: usize,
    ) -> EvalResult {
        let mut last = EvalError::invalid("`try` has no arguments");
        for argument in arguments {
            match self.eval(argument, bindings, depth) {
                Err(problem) if problem.is_invalid() => last = problem,
                value => return value,
            }
        }
        Err(last)
    }

    /// Renders a template from a file or string, which can only use its own variables.
    fn render_template(&self, template: &str, variables: &Value, depth: usize) -> EvalResult {
        let Value::Mapping(_, members) = variables else {
            return Err(EvalError::invalid("the variables must be an object"));
        };

        // Parsing takes much longer than reading.
        self.limit.charge(template.len().saturating_mul(8))?;
        let template =
            parse_template(template).map_err(|_| EvalError::Unsupported("an invalid template"))?;

        let bindings = Bindings { local: members, outer: None };
        let inner = Self { references: &NoReferences, ..*self };
        inner.eval(&template, &bindings, depth)
    }
}

/// The value of an expression without references.
pub(super) fn evaluate_constant(expression: &Expression, limit: &CostLimit) -> EvalResult {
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
    match value {
        Value::Sequence(SequenceKind::Set, items) => {
            Ok(items.iter().map(|item| (item.clone(), item.clone())).collect())
        }
        Value::Sequence(_, items) => {
            let items = items.iter().enumerate();
            Ok(items.map(|(index, item)| (Value::number(index), item.clone())).collect())
        }
        Value::Mapping(_, members) => {
            let pairs =
                members.iter().map(|(key, value)| (Value::String(key.clone()), value.clone()));
            Ok(pairs.collect())
        }
        Value::Null
        | Value::TypedNull(_)
        | Value::Bool(_)
        | Value::Number(_)
        | Value::String(_) => {
            let message = format!("{} has no items", value.type_name());
            Err(EvalError::Invalid(message))
        }
    }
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
    if operand.as_mapping().is_some() || is_number {
        return index_value(operand, &Value::from(name));
    }
    Err(no_such_element(name))
}

fn index_value(operand: &Value, key: &Value) -> EvalResult {
    let element = match operand {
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

    let result = match operator {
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

pub(crate) fn expect_string(value: &Value) -> Result<Arc<str>, EvalError> {
    value.to_text().ok_or_else(|| type_mismatch(value, "a string"))
}

fn expect_bool(value: &Value) -> Result<bool, EvalError> {
    value.to_bool().ok_or_else(|| type_mismatch(value, "a bool"))
}

fn no_such_element(name: &str) -> EvalError {
    let message = format!("the attribute or element `{}` does not exist", name.escape_debug());
    EvalError::Invalid(message)
}
