//! Reads an HCL file with constant values, such as a lock file, and lists all of its problems.
//!
//! The text comes from a repository that may be untrusted. Known attacks, and the answer to each:
//!
//! - *Nesting that exhausts the stack*: refused by the parser beyond a fixed depth, and the parser
//!   runs on a large stack.
//! - *References and functions*, to read something else: only constants are evaluated.
//! - *A file full of problems*, to waste time: only the first ones are reported.

use std::error::Error;
use std::fmt;

use super::deep_stack::on_deep_stack;
use super::hcl::{self, Attribute, Body, Constant, Expression, SyntaxError};
use crate::failure::{
    Classification, Classify, Diagnostic, ExitCode, Hint, Position, Problems, Snippet, SourceText,
    with_causes,
};

/// The file cannot be used at all, like a lock file with any problem (facts/providers 5.7). Contains
/// all problems, in the order of the file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HclFileError {
    /// At least one.
    pub problems: Vec<HclProblem>,
    messages: Problems,
}

impl HclFileError {
    fn new(problems: Vec<HclProblem>) -> Self {
        let messages = problems.iter().map(|it| (it.to_string(), it.snippet.clone())).collect();
        Self { problems, messages }
    }

    /// The same error without lines of the file, if that `is_link`. A link may lead to a file of
    /// another kind, such as one with the values of variables (promise 5).
    #[must_use]
    pub fn unquoted_if(self, is_link: bool) -> Self {
        let unquoted = |problem| HclProblem { snippet: None, ..problem };
        if is_link { Self::new(self.problems.into_iter().map(unquoted).collect()) } else { self }
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HclProblem {
    pub position: Position,
    pub refusal: Refusal,
    /// `None` if the file must not be quoted.
    snippet: Option<Snippet>,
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
    conflict_hint: Hint,
    read: impl FnOnce(&Body<'_>, &mut Refusals) -> T + Send,
) -> Result<T, HclFileError> {
    let text = text.strip_prefix('\u{feff}').unwrap_or(text);
    let source = SourceText::new(text);
    let no_problems = || Refusals { source: source.clone(), problems: Vec::new() };
    let only = |(at, refusal): (usize, Refusal)| {
        let mut refusals = no_problems();
        refusals.add(at, refusal);
        refusals.into_error()
    };
    let read = on_deep_stack(|| {
        let body =
            hcl::scan(text).map_err(|error| only(bad_syntax(text, &error, conflict_hint)))?;
        let mut refusals = no_problems();
        let read = read(&body, &mut refusals);
        if refusals.problems.is_empty() { Ok(read) } else { Err(refusals.into_error()) }
    });
    read.unwrap_or_else(|error| {
        Err(only((0, syntax(&format!("cannot start a thread to read it: {error}")))))
    })
}

/// The offset and text of a syntax error. Reports a merge conflict as such.
fn bad_syntax(text: &str, error: &SyntaxError, conflict_hint: Hint) -> (usize, Refusal) {
    let Some(at) = conflict(text) else {
        return (error.at, syntax(error.problem));
    };
    (at, Refusal::from("the file has an unresolved merge conflict").with_hint(conflict_hint))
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

/// The problems found so far in a text.
pub(super) struct Refusals {
    source: SourceText,
    problems: Vec<HclProblem>,
}

impl Refusals {
    pub(super) fn add(&mut self, at: usize, refusal: impl Into<Refusal>) {
        if self.problems.len() < MOST {
            let position = self.source.position(at);
            let snippet = Some(self.source.snippet(position));
            self.problems.push(HclProblem { position, refusal: refusal.into(), snippet });
        }
    }

    pub(super) fn len(&self) -> usize {
        self.problems.len()
    }

    /// The number of the line with the offset `at`.
    pub(super) fn line(&self, at: usize) -> usize {
        self.source.position(at).line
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

    fn into_error(mut self) -> HclFileError {
        self.problems.sort_by_key(|problem| problem.position);
        HclFileError::new(self.problems)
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
        let Position { line, column } = self.position;
        write!(f, "line {line}, column {column}: {}", self.refusal.text)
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

    fn to_diagnostic(&self) -> Diagnostic {
        let error = Diagnostic::from_error(ExitCode::Local, self).with_hints(self.hints());
        match &self.problems[..] {
            [only] => error.with_snippet(only.snippet.clone()),
            [..] => error,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn conflict_markers_are_found() {
        assert_eq!(conflict("a\n<<<<<<< HEAD\n"), Some(2));
        assert_eq!(conflict("a\n <<<<<<<\n======="), None);
    }
}
