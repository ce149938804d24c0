//! Evaluates expressions as the tools do.
//!
//! The expressions may be untrusted. Known attacks, and the answer to each:
//! - *Values that double at each step*, in locals, `for` or `replace`: the size of each value is
//!   limited, and all values of a module share a [`Budget`], which also counts steps.
//! - *Chains and nesting that exhaust the stack*: values beyond a certain depth are treated as
//!   unknown.
//! - *Expressions that reveal files of this machine*: see [`Files`].

use std::sync::Arc;

use super::budget::{Budget, STEP};
use super::context::Context;
use super::conversion::mismatch;
use super::files::Files;
use super::functions;
use super::problem::ValueProblem;
use super::types::Type;
use super::value::{LARGEST_VALUE, Members, Sequence, Value};
use crate::document::hcl::Number;
use crate::document::hcl::{
    BinaryOperator, Call, Conditional, Expression, For, Splat, TemplatePart, UnaryOperator,
    parse_template,
};

/// The maximum depth of expressions and chains of locals.
const DEEPEST: usize = 200;
/// The maximum nesting of lists and objects.
const DEEPEST_VALUE: usize = 100;

pub(crate) type Outcome = Result<Value, ValueProblem>;

/// Resolves references such as `var.region`.
pub(crate) trait References {
    /// The value of `root.name` at this depth of the evaluation.
    fn value(&self, root: &str, name: &str, depth: usize) -> Outcome;
}

/// For expressions that may only contain constants and functions.
pub(crate) struct NoReferences;

impl References for NoReferences {
    fn value(&self, root: &str, name: &str, _: usize) -> Outcome {
        let name = format!("{root}.{name}");
        Err(ValueProblem::NotStatic { name })
    }
}

/// Names bound by an expression: those of a `for`, the `*` of a splat, and the variables of a
/// template file.
#[derive(Clone, Copy)]
struct Names<'n> {
    own: &'n Members,
    outer: Option<&'n Names<'n>>,
}

impl Names<'_> {
    fn get(&self, name: &str) -> Option<&Value> {
        let outer = || self.outer?.get(name);
        self.own.get(name).or_else(outer)
    }
}

/// The context in which expressions are evaluated.
#[derive(Clone, Copy)]
pub(crate) struct Evaluation<'e> {
    references: &'e dyn References,
    files: &'e Files,
    budget: &'e Budget,
    /// Whether errors select another value, so that this program has to fail exactly where the tool does.
    catches_errors: bool,
    context: Context,
}

/// The functions that may fail for other arguments than in the tools.
const UNPREDICTABLE: [&str; 2] = ["templatefile", "yamldecode"];

impl<'e> Evaluation<'e> {
    pub(crate) fn new(
        references: &'e dyn References,
        files: &'e Files,
        budget: &'e Budget,
    ) -> Self {
        Self { references, files, budget, catches_errors: false, context: Context::Needed }
    }

    pub(crate) fn evaluate(&self, expression: &Expression, depth: usize) -> Outcome {
        let names = Names { own: &Members::new(), outer: None };
        Self { context: Context::of(expression), ..*self }.value(expression, &names, depth)
    }

    fn value(&self, expression: &Expression, names: &Names<'_>, depth: usize) -> Outcome {
        if depth > DEEPEST {
            return Err(ValueProblem::TooLarge);
        }
        self.budget.charge(STEP)?;
        if let Expression::Name(text) | Expression::Attribute(_, text) = expression {
            self.budget.charge(text.len())?;
        }
        let depth = depth + 1;
        match expression {
            Expression::Null => Ok(Value::Null),
            Expression::Bool(value) => Ok(Value::Bool(*value)),
            Expression::Number(text) => {
                let number = Number::parse(text).map(Value::from);
                number.ok_or(ValueProblem::ToolOnly("a number of this length"))
            }
            Expression::Template(parts) => self.template(parts, names, depth),
            Expression::List(items) => {
                let items = items.iter().map(|item| self.value(item, names, depth));
                self.made(Value::tuple(items.collect::<Result<Vec<_>, _>>()?))
            }
            Expression::Object(members) => {
                let is_plain = |key: &Expression| matches!(key, Expression::Template(_));
                if self.catches_errors && !members.iter().all(|(key, _)| is_plain(key)) {
                    return Err(ValueProblem::ToolOnly("a computed key inside `try` or `can`"));
                }
                let member = |(key, value): &(Expression, Expression)| {
                    Ok((self.key(key, names, depth)?, self.value(value, names, depth)?))
                };
                let members = members.iter().map(member);
                self.made(Value::object(members.collect::<Result<Vec<_>, ValueProblem>>()?))
            }
            Expression::For(it) => self.made(self.for_each(it, names, depth)?),
            Expression::Name(name) => names.get(name).cloned().ok_or_else(|| not_static(name)),
            Expression::Attribute(of, name) => self.attribute(of, name, names, depth),
            Expression::Index(of, key) => {
                let of = self.value(of, names, depth)?;
                let key = self.value(key, names, depth)?;
                self.budget.charge(key.size().bytes)?;
                part(&of, &key)
            }
            Expression::Splat(splat) => self.made(self.splat(splat, names, depth)?),
            Expression::Call(call) => self.made(self.call(call, names, depth)?),
            Expression::Conditional(it) => self.conditional(it, names, depth),
            Expression::Unary(operator, operand) => {
                let operand = self.value(operand, names, depth)?;
                match operator {
                    UnaryOperator::Not => Ok(Value::Bool(!bool(&operand)?)),
                    UnaryOperator::Negate => {
                        let number = operand.as_number()?.negated().map(Value::from);
                        number.ok_or(ValueProblem::ToolOnly("negative zero"))
                    }
                }
            }
            Expression::Binary(operator, operands) => {
                let result = self.binary(*operator, operands, names, depth);
                match (operator, result) {
                    // Newer versions of the tools ignore errors in an operand that does not affect
                    // the result.
                    (BinaryOperator::Or | BinaryOperator::And, Err(ValueProblem::Invalid(_))) => {
                        Err(ValueProblem::ToolOnly("a logical operator with an invalid operand"))
                    }
                    (_, result) => result,
                }
            }
        }
    }

    fn binary(
        &self,
        operator: BinaryOperator,
        (left, right): &(Expression, Expression),
        names: &Names<'_>,
        depth: usize,
    ) -> Outcome {
        let left = self.value(left, names, depth)?;
        let right = self.value(right, names, depth)?;
        self.budget.charge(left.size().bytes)?;
        self.budget.charge(right.size().bytes)?;
        combined(operator, &left, &right)
    }

    /// The name of a member. It is read to the end, even if another member replaces this one.
    fn key(
        &self,
        key: &Expression,
        names: &Names<'_>,
        depth: usize,
    ) -> Result<Arc<str>, ValueProblem> {
        let key = text(&self.value(key, names, depth)?)?;
        self.budget.charge(key.len())?;
        Ok(key)
    }

    /// Charges for a newly built value, and refuses one that is too large for any source.
    fn made(&self, value: Value) -> Outcome {
        let size = value.size();
        self.budget.charge(size.bytes)?;
        if size.bytes > LARGEST_VALUE || size.depth > DEEPEST_VALUE {
            return Err(ValueProblem::TooLarge);
        }
        value.certain()
    }

    /// A template. If it consists of a single interpolation, the result has the type of its value.
    fn template(&self, parts: &[TemplatePart], names: &Names<'_>, depth: usize) -> Outcome {
        if let [TemplatePart::Interpolation(only)] = parts {
            return self.value(only, names, depth);
        }
        let mut text = String::new();
        self.write(parts, names, depth, &mut text)?;
        Value::from(text).certain()
    }

    fn write(
        &self,
        parts: &[TemplatePart],
        names: &Names<'_>,
        depth: usize,
        to: &mut String,
    ) -> Result<(), ValueProblem> {
        if depth > DEEPEST {
            return Err(ValueProblem::TooLarge);
        }
        let depth = depth + 1;
        for part in parts {
            match part {
                TemplatePart::Literal(literal) => self.append(literal, to)?,
                TemplatePart::Interpolation(expression) => {
                    self.append(&text(&self.value(expression, names, depth)?)?, to)?;
                }
                TemplatePart::If { condition, then, otherwise } => {
                    let is_met = bool(&self.value(condition, names, depth)?)?;
                    let chosen = if is_met { then } else { otherwise };
                    self.write(chosen, names, depth, to)?;
                }
                TemplatePart::For { key, value, items, body } => {
                    for pair in self.pairs(items, names, depth)? {
                        self.budget.charge(STEP + value.len())?;
                        let names =
                            Names { own: &bound(key.as_deref(), value, pair), outer: Some(names) };
                        self.write(body, &names, depth, to)?;
                    }
                }
            }
        }
        Ok(())
    }

    /// The keys and items of a list or mapping. They are copied, which takes time even if the loop ends
    /// at the first one.
    fn pairs(
        &self,
        items: &Expression,
        names: &Names<'_>,
        depth: usize,
    ) -> Result<Vec<(Value, Value)>, ValueProblem> {
        let pairs = pairs(&self.value(items, names, depth)?)?;
        self.budget.charge(pairs.len() * size_of::<Value>())?;
        Ok(pairs)
    }

    fn append(&self, text: &str, to: &mut String) -> Result<(), ValueProblem> {
        self.budget.charge(text.len() + 1)?;
        if to.len() + text.len() > LARGEST_VALUE {
            return Err(ValueProblem::TooLarge);
        }
        to.push_str(text);
        Ok(())
    }

    fn attribute(&self, of: &Expression, name: &str, names: &Names<'_>, depth: usize) -> Outcome {
        if let Expression::Name(root) = of
            && names.get(root).is_none()
        {
            self.context.require()?;
            return self.references.value(root, name, depth);
        }
        let of = self.value(of, names, depth)?;
        // `of.0` is a deprecated form of `of[0]`.
        let is_number = name.bytes().all(|byte| byte.is_ascii_digit());
        if of.as_mapping().is_some() || is_number {
            return part(&of, &Value::from(name));
        }
        Err(no_such_part(name))
    }

    fn for_each(&self, it: &For, names: &Names<'_>, depth: usize) -> Outcome {
        let mut values = Vec::new();
        let pairs = self.pairs(&it.items, names, depth)?;
        if pairs.is_empty() && it.condition.is_some() {
            // The tools check the condition nevertheless.
            return Err(ValueProblem::ToolOnly("the condition of an empty `for`"));
        }
        for pair in pairs {
            self.budget.charge(STEP + it.value_name.len())?;
            let names = Names {
                own: &bound(it.key_name.as_deref(), &it.value_name, pair),
                outer: Some(names),
            };
            if let Some(condition) = &it.condition
                && !bool(&self.value(condition, &names, depth)?)?
            {
                continue;
            }
            let key = match &it.key {
                Some(key) => self.key(key, &names, depth)?,
                None => Arc::default(),
            };
            values.push((key, self.value(&it.value, &names, depth)?));
        }
        if it.key.is_none() {
            return Ok(Value::tuple(values.into_iter().map(|(_, value)| value)));
        }
        let mut groups = std::collections::BTreeMap::<_, Vec<Value>>::new();
        for (key, value) in values {
            groups.entry(key).or_default().push(value);
        }
        if it.is_grouped {
            let groups = groups.into_iter();
            return Ok(Value::object(groups.map(|(key, values)| (key, Value::tuple(values)))));
        }
        let single = |(key, mut values): (Arc<str>, Vec<Value>)| match values.pop() {
            Some(value) if values.is_empty() => Ok((key, value)),
            _ => Err(ValueProblem::invalid("two values of a `for` have the same key")),
        };
        let members = groups.into_iter().map(single);
        Ok(Value::object(members.collect::<Result<Vec<_>, _>>()?))
    }

    /// A single value is treated as a list with one item, and null as an empty list.
    fn splat(&self, splat: &Splat, names: &Names<'_>, depth: usize) -> Outcome {
        let of = self.value(&splat.of, names, depth)?;
        let single = std::slice::from_ref(&of);
        let single = if of.is_null() { &[] } else { single };
        let (kind, items) = of.as_sequence().unwrap_or((Sequence::Tuple, single));
        let is_whole = matches!(splat.each, Expression::Name(_));
        let is_typed = items.is_empty() && kind != Sequence::Tuple && !is_whole;
        if is_typed || of == Value::NullOf(Type::Unknown) {
            // The tools look up the attributes in the element type of the list.
            return Err(ValueProblem::ToolOnly("the elements of an empty list"));
        }
        let each = |item: &Value| {
            let names =
                Names { own: &Members::from([(Arc::from("*"), item.clone())]), outer: Some(names) };
            self.value(&splat.each, &names, depth)
        };
        let items = items.iter().map(each).collect::<Result<Vec<_>, _>>()?;
        Ok(Value::sequence(kind.in_order(), items))
    }

    /// Evaluates both results, because they are converted to a common type.
    fn conditional(&self, it: &Conditional, names: &Names<'_>, depth: usize) -> Outcome {
        let is_met = bool(&self.value(&it.condition, names, depth)?)?;
        let (chosen, other) =
            if is_met { (&it.then, &it.otherwise) } else { (&it.otherwise, &it.then) };
        let chosen = self.value(chosen, names, depth)?;
        // An error in the other result takes its type away, which changes all values except text.
        let strict =
            Self { catches_errors: true, context: self.context.where_errors_pass(), ..*self };
        let evaluation = if matches!(chosen, Value::Text(_)) { self } else { &strict };
        let other = match evaluation.value(other, names, depth) {
            Err(problem) if problem.is_invalid() && has_no_type(other) => return Ok(chosen),
            Err(problem) if problem.is_invalid() => {
                return Err(ValueProblem::ToolOnly("a conditional with an invalid result"));
            }
            other => other?,
        };
        let size = chosen.size().bytes.saturating_add(other.size().bytes);
        self.budget.charge(size)?;
        let common = match (Type::of(&chosen), Type::of(&other)) {
            (_, Type::Any) => return Ok(chosen),
            (Type::Any, of) => of,
            (of, other) => Type::common(&[of, other])?,
        };
        chosen.convert(&common)
    }

    fn call(&self, call: &Call, names: &Names<'_>, depth: usize) -> Outcome {
        self.context.require()?;
        let name = call.name.strip_prefix("core::").unwrap_or(&call.name);
        if self.catches_errors && UNPREDICTABLE.contains(&name) {
            return Err(ValueProblem::ToolOnly(
                "`templatefile` or `yamldecode` inside `try`, `can` or a result that is not chosen",
            ));
        }
        if self.catches_errors && name.starts_with("file") && self.files.is_in_package() {
            // The tools keep the modes in an archive, which can make a file unreadable.
            return Err(ValueProblem::ToolOnly(
                "a file of a package inside `try`, `can` or a result that is not chosen",
            ));
        }
        // These two evaluate their arguments themselves, because errors in them are allowed.
        match name {
            "try" | "can" if call.expands_last => {
                return Err(ValueProblem::ToolOnly("`try` or `can` with an expanded list"));
            }
            "try" => return self.first_valid(&call.arguments, names, depth),
            "can" if call.arguments.len() != 1 => {
                return Err(ValueProblem::invalid("`can` takes one argument"));
            }
            "can" => {
                let value = self.first_valid(&call.arguments, names, depth);
                return match value {
                    Err(problem) if !problem.is_invalid() => Err(problem),
                    value => Ok(value.is_ok().into()),
                };
            }
            _ => {}
        }
        let arguments = call.arguments.iter();
        let arguments = arguments.map(|it| self.value(it, names, depth));
        let mut arguments = arguments.collect::<Result<Vec<_>, _>>()?;
        if call.expands_last {
            let Some(Value::Items(_, last)) = arguments.pop() else {
                let message = "only a list can be expanded to arguments";
                return Err(ValueProblem::invalid(message));
            };
            self.budget.charge(last.len() * size_of::<Value>())?;
            arguments.extend_from_slice(&last);
        }
        if let ("templatefile", [path, variables]) = (name, &arguments[..]) {
            let path = text(path)?;
            self.budget.charge_path(&path)?;
            let content = String::from_utf8(self.files.read(&path)?);
            let content =
                content.map_err(|_| ValueProblem::invalid("the template is not UTF-8 text"))?;
            return self.rendered(&content, variables, depth);
        }
        let value = functions::call(name, &arguments, self.budget, self.files)?;
        if self.catches_errors && name != "length" && arguments.iter().any(is_empty_and_typed) {
            // The tools may refuse the type of its elements, which is not known here.
            let what = "a function of an empty list inside `try` or `can`";
            return Err(ValueProblem::ToolOnly(what));
        }
        Ok(value)
    }

    /// The first argument that the tool does not refuse.
    fn first_valid(&self, arguments: &[Expression], names: &Names<'_>, depth: usize) -> Outcome {
        let mut last = ValueProblem::invalid("`try` has no arguments");
        let guarded = Self { catches_errors: true, ..*self };
        for argument in arguments {
            match guarded.value(argument, names, depth) {
                Err(problem) if problem.is_invalid() => last = problem,
                value => return value,
            }
        }
        Err(last)
    }

    /// Renders a template from a file or string, which can only use its own variables.
    fn rendered(&self, template: &str, variables: &Value, depth: usize) -> Outcome {
        let Value::Members(_, members) = variables else {
            return Err(ValueProblem::invalid("the variables must be an object"));
        };
        // Parsing takes much longer than reading.
        self.budget.charge(template.len().saturating_mul(8))?;
        let template =
            parse_template(template).map_err(|_| ValueProblem::ToolOnly("an invalid template"))?;
        let names = Names { own: members, outer: None };
        let inner = Self { references: &NoReferences, ..*self };
        inner.value(&template, &names, depth)
    }
}

/// Whether the type of an invalid expression is unknown to the tools. For `[upper()]`, for example,
/// they know it.
fn has_no_type(expression: &Expression) -> bool {
    // The valid parts of a collection keep their types.
    let has_no_parts = |of: &Expression| {
        matches!(of, Expression::Name(_)) || *of == Expression::List(Vec::new()) || has_no_type(of)
    };
    if let Expression::Index(of, key) = expression {
        return matches!(**key, Expression::Number(_)) && has_no_parts(of);
    }
    matches!(expression, Expression::Attribute(of, _) if has_no_parts(of))
        || matches!(expression, Expression::Call(_))
}

/// The names bound by a `for`, with their values.
fn bound(key_name: Option<&str>, value_name: &str, (key, value): (Value, Value)) -> Members {
    let key = key_name.map(|name| (Arc::from(name), key));
    key.into_iter().chain([(Arc::from(value_name), value)]).collect()
}

/// The keys and values that a `for` iterates over. The keys of a list are its indexes, those of a
/// set its items.
fn pairs(value: &Value) -> Result<Vec<(Value, Value)>, ValueProblem> {
    match value {
        Value::Items(Sequence::Set, items) => {
            let pair = |item: &Value| (item.clone(), item.clone());
            Ok(items.iter().map(pair).collect())
        }
        Value::Items(_, items) => {
            let items = items.iter().enumerate();
            Ok(items.map(|(at, item)| (Value::number(at), item.clone())).collect())
        }
        Value::Members(_, members) => {
            let pair =
                |(key, value): (&Arc<str>, &Value)| (Value::Text(key.clone()), value.clone());
            Ok(members.iter().map(pair).collect())
        }
        Value::Null | Value::NullOf(_) | Value::Bool(_) | Value::Number(_) | Value::Text(_) => {
            let message = format!("{} has no items", value.kind());
            Err(ValueProblem::Invalid(message))
        }
    }
}

fn part(of: &Value, key: &Value) -> Outcome {
    let found = match of {
        Value::Items(Sequence::List | Sequence::Tuple, items) => {
            let at = key.as_number()?.as_integer();
            let at = at.and_then(|at| usize::try_from(at).ok());
            at.and_then(|at| items.get(at))
        }
        Value::Members(_, members) => members.get(&text(key)?),
        Value::Items(Sequence::Set, _)
        | Value::Null
        | Value::NullOf(_)
        | Value::Bool(_)
        | Value::Number(_)
        | Value::Text(_) => None,
    };
    let name = key.as_text().unwrap_or_default();
    found.cloned().ok_or_else(|| no_such_part(&name))
}

/// The problem if the result of a calculation is not exact.
pub(super) const ROUNDED: ValueProblem = ValueProblem::ToolOnly("a rounded result");

fn combined(operator: BinaryOperator, left: &Value, right: &Value) -> Outcome {
    let compare = || Ok(left.as_number()?.cmp(&right.as_number()?));
    let compute = |compute: fn(Number, Number) -> Option<Number>| {
        let result = compute(left.as_number()?, right.as_number()?);
        result.map(Value::from).ok_or(ROUNDED)
    };
    let result = match operator {
        BinaryOperator::Or => bool(left)? | bool(right)?,
        BinaryOperator::And => bool(left)? & bool(right)?,
        BinaryOperator::Equal => left.equals(right)?,
        BinaryOperator::NotEqual => !left.equals(right)?,
        BinaryOperator::Less => compare()?.is_lt(),
        BinaryOperator::LessOrEqual => compare()?.is_le(),
        BinaryOperator::Greater => compare()?.is_gt(),
        BinaryOperator::GreaterOrEqual => compare()?.is_ge(),
        BinaryOperator::Add => return compute(Number::add),
        BinaryOperator::Subtract => return compute(Number::subtract),
        BinaryOperator::Multiply => return compute(Number::multiply),
        BinaryOperator::Divide => return compute(Number::divide),
        BinaryOperator::Remainder => return compute(Number::remainder),
    };
    Ok(result.into())
}

fn text(value: &Value) -> Result<Arc<str>, ValueProblem> {
    value.as_text().ok_or_else(|| mismatch(value, "a string"))
}

fn bool(value: &Value) -> Result<bool, ValueProblem> {
    value.as_bool().ok_or_else(|| mismatch(value, "a bool"))
}

fn no_such_part(name: &str) -> ValueProblem {
    let message = format!("the attribute or element `{}` does not exist", name.escape_debug());
    ValueProblem::Invalid(message)
}

/// Whether a value is a list or set without items.
fn is_empty_and_typed(value: &Value) -> bool {
    value.as_sequence().is_some_and(|(kind, items)| kind != Sequence::Tuple && items.is_empty())
}

fn not_static(name: &str) -> ValueProblem {
    let name = name.to_owned();
    ValueProblem::NotStatic { name }
}
