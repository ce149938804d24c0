//! Reads an HCL file with constant values, such as a lock file, and lists all of its problems.
//!
//! The text comes from a repository that may be untrusted. Known attacks, and the answer to each:
//!
//! - *Nesting that exhausts the stack*: refused by the parser beyond a fixed depth, and the parser
//!   runs on a large stack.
//! - *References and functions*, to read something else: only constants are evaluated.
//! - *A file full of problems*, to waste time: locations are computed in one pass over the text.

use std::error::Error;
use std::fmt;

use super::deep_stack::on_deep_stack;
use super::hcl::{self, Attribute, Body, Constant, Expression, SyntaxError};
use crate::failure::{Classification, Classify, ExitCode, Hint, Problems, with_causes};

/// The file cannot be used at all, like a lock file with any problem (facts/providers 5.7). Contains
/// all problems, in the order of the file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HclFileError {
    /// At least one.
    pub problems: Vec<HclProblem>,
    messages: Problems,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HclProblem {
    pub line: usize,
    /// The column in characters, counted from 1.
    pub column: usize,
    pub refusal: Refusal,
}

/// What is wrong, and what to do about it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Refusal {
    pub text: String,
    hints: Vec<Hint>,
}

impl Refusal {
    pub(super) fn with_hint(self, hint: impl Into<Hint>) -> Self {
        Self { hints: vec![hint.into()], ..self }
    }

    pub(super) fn of(error: &impl Classify) -> Self {
        Self { hints: error.hints(), ..with_causes(error).into() }
    }
}

impl<T: Into<String>> From<T> for Refusal {
    fn from(text: T) -> Self {
        Self { text: text.into(), hints: Vec::new() }
    }
}

/// Reads `text` with `read`, which gets the content of the file and returns what it has read.
/// Accepts a byte order mark, both kinds of line ends and comments.
pub(super) fn read_hcl_file<T: Send>(
    text: &str,
    conflict_hint: &str,
    read: impl FnOnce(&Body<'_>, &mut Refusals) -> T + Send,
) -> Result<T, HclFileError> {
    let text = text.strip_prefix('\u{feff}').unwrap_or(text);
    let read = on_deep_stack(|| {
        let body = hcl::scan(text).map_err(|error| bad_syntax(text, &error, conflict_hint))?;
        let mut refusals = Refusals::default();
        let read = read(&body, &mut refusals);
        if refusals.0.is_empty() { Ok(read) } else { Err(refusals.placed_in(text)) }
    });
    read.unwrap_or_else(|error| {
        let refusal = syntax(&format!("cannot start a thread to read it: {error}"));
        Err(Refusals(vec![(0, refusal)]).placed_in(text))
    })
}

/// Reports a merge conflict as such instead of as a syntax error.
fn bad_syntax(text: &str, error: &SyntaxError, conflict_hint: &str) -> HclFileError {
    let Some(at) = conflict(text) else {
        return Refusals(vec![(error.at, syntax(error.problem))]).placed_in(text);
    };
    let refusal = Refusal::from("the file has an unresolved merge conflict");
    Refusals(vec![(at, refusal.with_hint(conflict_hint))]).placed_in(text)
}

/// The offset of the first line with a marker from a failed `git` merge.
fn conflict(text: &str) -> Option<usize> {
    let is_marker = |line: &&str| line.starts_with("<<<<<<<") || line.starts_with(">>>>>>>");
    let line = text.lines().find(is_marker)?;
    Some(line.as_ptr().addr() - text.as_ptr().addr())
}

fn syntax(problem: &str) -> Refusal {
    format!("syntax error: {problem}").into()
}

/// How many problems are reported. A stranger's file can have any number.
const MOST: usize = 100;

/// The problems found so far, with their offsets.
#[derive(Default)]
pub(super) struct Refusals(Vec<(usize, Refusal)>);

impl Refusals {
    pub(super) fn add(&mut self, at: usize, refusal: impl Into<Refusal>) {
        if self.0.len() < MOST {
            self.0.push((at, refusal.into()));
        }
    }

    pub(super) fn len(&self) -> usize {
        self.0.len()
    }

    /// The value of an argument; `None` if it is refused.
    pub(super) fn expression(&mut self, argument: &Attribute<'_>) -> Option<Expression> {
        let refuse = |error: SyntaxError| {
            self.add(argument.expression_at + error.at, syntax(error.problem));
        };
        hcl::parse_expression(argument.expression).map_err(refuse).ok()
    }

    /// The text that is the value at `at`, in `argument`; `None` if it is refused.
    pub(super) fn text(&mut self, argument: &str, value: &Expression, at: usize) -> Option<String> {
        // A version such as `1.10` keeps its zero.
        if let Expression::Number(written) = value {
            return Some(written.to_string());
        }
        let text = Constant::evaluate(value).as_text();
        if text.is_none() {
            self.add(at, format!("expected a string in `{argument}`, found {}", describe(value)));
        }
        text
    }

    /// The value of an argument that `read` accepts as text; `None` if it is refused.
    pub(super) fn value<T, R: Into<Refusal>>(
        &mut self,
        argument: &Attribute<'_>,
        read: impl FnOnce(&str) -> Result<T, R>,
    ) -> Option<T> {
        let value = self.expression(argument)?;
        let text = self.text(argument.name, &value, argument.expression_at)?;
        read(&text).map_err(|refusal| self.add(argument.expression_at, refusal)).ok()
    }

    /// The items of an argument that `read` accepts as texts, without those that are refused.
    pub(super) fn values<T, R: Into<Refusal>>(
        &mut self,
        argument: &Attribute<'_>,
        read: impl Fn(&str) -> Result<T, R>,
    ) -> Vec<T> {
        let mut values = Vec::new();
        for (item, at) in self.items(argument).unwrap_or_default() {
            if let Some(text) = self.text(argument.name, &item, at) {
                values.extend(read(&text).map_err(|refusal| self.add(at, refusal)));
            }
        }
        values
    }

    /// The items of an argument that is a list, with their offsets; `None` if it is refused.
    pub(super) fn items(&mut self, argument: &Attribute<'_>) -> Option<Vec<(Expression, usize)>> {
        let at = argument.expression_at;
        let value = self.expression(argument)?;
        let Expression::List(items) = value else {
            let is_single = Constant::evaluate(&value).as_text().is_some();
            let found = if is_single { "a single value" } else { describe(&value) };
            self.add(at, format!("expected a list in `{}`, found {found}", argument.name));
            return None;
        };
        // For a list in parentheses, the offsets of the items are unknown.
        let places = hcl::item_places(argument.expression).into_iter();
        let places = places.chain(std::iter::repeat(0)).map(|place| at + place);
        Some(items.into_iter().zip(places).collect())
    }

    /// Converts the offsets to lines and columns, in one pass over the text.
    fn placed_in(mut self, text: &str) -> HclFileError {
        self.0.sort_by_key(|(offset, _)| *offset);
        let (mut line, mut column, mut reached) = (1, 1, 0);
        let mut problems = Vec::with_capacity(self.0.len());
        for (offset, refusal) in self.0 {
            for c in text.get(reached..offset).unwrap_or_default().chars() {
                (line, column) = if c == '\n' { (line + 1, 1) } else { (line, column + 1) };
            }
            reached = offset;
            problems.push(HclProblem { line, column, refusal });
        }
        HclFileError { messages: Problems::of(&problems), problems }
    }
}

/// The kind of an expression that is not a constant string, for messages.
fn describe(expression: &Expression) -> &'static str {
    match expression {
        Expression::Null => "null",
        Expression::Bool(_) | Expression::Number(_) => "a single value",
        Expression::Template(_) => "a template that is not constant",
        Expression::List(_) => "a list",
        Expression::Object(_) => "an object",
        Expression::Call(_) => "a function call",
        Expression::Name(_)
        | Expression::Attribute(..)
        | Expression::Index(..)
        | Expression::Splat(_) => "a reference",
        Expression::For(_) => "a `for` expression",
        Expression::Conditional(_) | Expression::Unary(..) | Expression::Binary(..) => {
            "a calculation"
        }
    }
}

impl fmt::Display for HclProblem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}, column {}: {}", self.line, self.column, self.refusal.text)
    }
}

impl fmt::Display for HclFileError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.problems[..] {
            [only] => write!(f, "{only}"),
            several => write!(f, "it has {} problems", several.len()),
        }
    }
}

impl Error for HclFileError {
    fn source(&self) -> Option<&(dyn Error + 'static)> {
        (self.problems.len() > 1).then_some(&self.messages)
    }
}

impl Classify for HclFileError {
    fn classify(&self) -> Classification {
        let mut hints: Vec<&Hint> = Vec::new();
        for hint in self.problems.iter().flat_map(|problem| &problem.refusal.hints) {
            if !hints.contains(&hint) {
                hints.push(hint);
            }
        }
        ExitCode::Local.hints(hints.into_iter().cloned())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn offsets_become_lines_and_columns() {
        let placed = |text: &str, offsets: &[usize]| {
            let refusals = offsets.iter().map(|at| (*at, "x".into())).collect();
            let problems = Refusals(refusals).placed_in(text).problems;
            problems.iter().map(|it| (it.line, it.column)).collect::<Vec<_>>()
        };
        assert_eq!(placed("a\né=b\n", &[0, 2, 4, 4]), [(1, 1), (2, 1), (2, 2), (2, 2)]);
        assert_eq!(placed("", &[0]), [(1, 1)]);
    }

    #[test]
    fn conflict_markers_are_found() {
        assert_eq!(conflict("a\n<<<<<<< HEAD\n"), Some(2));
        assert_eq!(conflict("a\n <<<<<<<\n======="), None);
    }
}
