//! Reads an HCL file with constant values, such as a lock file, and lists all of its problems.
//!
//! The text comes from a repository that may be untrusted. Attacks and their defences:
//!
//! - *Nesting that exhausts the stack*: refused by the parser beyond a fixed depth, and the parser
//!   runs on a large stack.
//! - *References and functions*, to read something else: only constants are evaluated.
//! - *A file full of problems*, to waste time: only the first ones are reported.

use std::error::Error;
use std::fmt;

use crate::diagnostic::{
    Classification, Classify, Diagnostic, ErrorKind, Hint, Position, Problems, Snippet, SourceText,
    with_causes,
};
use crate::hcl;
use crate::hcl::constant::Constant;
use crate::hcl::expression::Expression;
use crate::hcl::lexer::SyntaxError;
use crate::hcl::structure::{Attribute, Block, Body};
use crate::task::with_large_stack;
use crate::text;

/// An HCL file has at least one problem, and is rejected as a whole (facts/providers 5.7).
/// Contains all problems, in the order of the file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HclFileError {
    /// The problems in the order of the file. There is at least one.
    pub problems: Vec<HclProblem>,
    messages: Problems,
}

impl HclFileError {
    fn new(problems: Vec<HclProblem>) -> Self {
        let messages =
            problems.iter().map(|problem| (problem.to_string(), problem.snippet.clone())).collect();
        Self { problems, messages }
    }

    /// Removes the source snippets if the file is a symlink, which may lead to a file with secrets
    /// (promise 5).
    #[must_use]
    pub fn without_snippets_if(self, is_link: bool) -> Self {
        if !is_link {
            return self;
        }

        let problems =
            self.problems.into_iter().map(|problem| HclProblem { snippet: None, ..problem });
        Self::new(problems.collect())
    }
}

/// One error in a file. Displays as `line L, column C: MESSAGE`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HclProblem {
    /// Where the offending text begins.
    pub position: Position,
    /// The description of the problem, with its hints.
    pub message: HclMessage,
    /// The line with the problem; `None` if the file must not be quoted.
    snippet: Option<Snippet>,
}

/// The text of a problem, with its hints.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HclMessage {
    /// The description of the problem, without its position.
    pub text: String,
    hints: Vec<Hint>,
}

impl HclMessage {
    /// Replaces all earlier hints.
    #[must_use]
    pub fn with_hint(self, hint: impl Into<Hint>) -> Self {
        Self { hints: vec![hint.into()], ..self }
    }

    /// Keeps the error's hints, and includes its causes in the message.
    pub fn from_error(error: &impl Classify) -> Self {
        Self { hints: error.hints(), ..with_causes(error).into() }
    }
}

impl<T: Into<String>> From<T> for HclMessage {
    fn from(text: T) -> Self {
        Self { text: text.into(), hints: Vec::new() }
    }
}

/// Scans `text` and decodes its body with `read`. `conflict_hint` is shown for an unresolved merge
/// conflict. Accepts a byte order mark, both kinds of line ends and comments.
///
/// Fails if the text has a syntax error, `read` adds a problem, or no thread can be started.
pub fn read_hcl_file<T: Send>(
    text: &str,
    conflict_hint: Hint,
    read: impl FnOnce(&Body<'_>, &mut HclDecoder) -> T + Send,
) -> Result<T, HclFileError> {
    let text = &*text::decode(text.as_bytes());
    let source = SourceText::new(text);
    let new_decoder = || HclDecoder { source: source.clone(), problems: Vec::new() };
    let single_error = |(offset, message): (usize, HclMessage)| {
        let mut decoder = new_decoder();
        decoder.add(offset, message);
        decoder.into_error()
    };

    let result = with_large_stack(|| {
        let body = hcl::scan(text)
            .map_err(|error| single_error((error.offset, syntax_message(&error.message))))?;

        let mut decoder = new_decoder();
        let result = read(&body, &mut decoder);
        if decoder.problems.is_empty() { Ok(result) } else { Err(decoder.into_error()) }
    });

    let result = result.unwrap_or_else(|error| {
        let message = syntax_message(&format!("cannot start a thread to read it: {error}"));
        Err(single_error((0, message)))
    });

    // A merge conflict explains any problem. Inside a list, only `read` fails on its markers.
    result.map_err(|error| {
        let Some(offset) = find_conflict_marker(text) else { return error };
        let message = HclMessage::from("the file has an unresolved merge conflict");
        single_error((offset, message.with_hint(conflict_hint)))
    })
}

/// The offset of the first line with a marker from a failed `git` merge.
pub fn find_conflict_marker(text: &str) -> Option<usize> {
    let is_marker = |line: &&str| line.starts_with("<<<<<<<") || line.starts_with(">>>>>>>");
    let line = text.lines().find(is_marker)?;
    Some(line.as_ptr().addr() - text.as_ptr().addr())
}

fn syntax_message(problem: &str) -> HclMessage {
    format!("syntax error: {problem}").into()
}

/// The maximum number of reported problems. An untrusted file can have any number.
const MAX_PROBLEMS: usize = 100;

/// Collects the problems in a text. The `parse_*` and `decode_*` methods add a problem for each
/// value that they reject. Offsets are in bytes.
pub struct HclDecoder {
    source: SourceText,
    problems: Vec<HclProblem>,
}

impl HclDecoder {
    /// Records a problem at the byte `offset` of the source. Problems beyond `MAX_PROBLEMS` are
    /// dropped.
    pub fn add(&mut self, offset: usize, message: impl Into<HclMessage>) {
        if self.problems.len() < MAX_PROBLEMS {
            let position = self.source.position(offset);
            let snippet = Some(self.source.snippet(position));
            self.problems.push(HclProblem { position, message: message.into(), snippet });
        }
    }

    /// The number of problems found so far.
    pub fn count(&self) -> usize {
        self.problems.len()
    }

    /// The number of the line with the offset `offset`.
    pub fn line(&self, offset: usize) -> usize {
        self.source.position(offset).line
    }

    /// Parses the expression of an argument.
    pub fn parse_expression(&mut self, argument: &Attribute<'_>) -> Option<Expression> {
        let report = |error: SyntaxError| {
            self.add(argument.expression_offset + error.offset, syntax_message(&error.message));
        };
        hcl::parse_expression(argument.expression).map_err(report).ok()
    }

    /// Converts the constant `value` at `offset` to a string. `argument` is its name, for messages.
    pub fn decode_string(
        &mut self,
        argument: &str,
        value: &Expression,
        offset: usize,
    ) -> Option<String> {
        // A version such as `1.10` keeps its zero.
        if let Expression::Number(literal) = value {
            return Some(literal.to_string());
        }

        let text = Constant::evaluate(value).to_text();
        if text.is_none() {
            self.add(
                offset,
                format!("expected a string in `{argument}`, found {}", describe(value)),
            );
        }
        text
    }

    /// Converts an argument to a string, and parses that with `read`.
    pub fn decode_value<T, R: Into<HclMessage>>(
        &mut self,
        argument: &Attribute<'_>,
        read: impl FnOnce(&str) -> Result<T, R>,
    ) -> Option<T> {
        let value = self.parse_expression(argument)?;
        let text = self.decode_string(argument.name, &value, argument.expression_offset)?;
        read(&text).map_err(|message| self.add(argument.expression_offset, message)).ok()
    }

    /// Parses the only label of a block with `read`. `meaning` says what the label is, for messages.
    pub fn decode_label<T, R: Into<HclMessage>>(
        &mut self,
        block: &Block<'_>,
        meaning: &str,
        read: impl FnOnce(&str) -> Result<T, R>,
    ) -> Option<T> {
        let [label] = &block.labels[..] else {
            let kind = block.kind;
            let count = block.labels.len();
            let message = format!("a `{kind}` block must have one label, {meaning}, not {count}");
            self.add(block.offset, message);
            return None;
        };

        read(label).map_err(|message| self.add(block.labels_offset, message)).ok()
    }

    /// Like [`Self::decode_value`] for each item of a list. Invalid items are left out.
    pub fn decode_values<T, R: Into<HclMessage>>(
        &mut self,
        argument: &Attribute<'_>,
        read: impl Fn(&str) -> Result<T, R>,
    ) -> Vec<T> {
        let mut values = Vec::new();
        for (item, offset) in self.decode_list(argument).unwrap_or_default() {
            if let Some(text) = self.decode_string(argument.name, &item, offset) {
                values.extend(read(&text).map_err(|message| self.add(offset, message)));
            }
        }
        values
    }

    /// The items of an argument that must be a list, with their offsets.
    pub fn decode_list(&mut self, argument: &Attribute<'_>) -> Option<Vec<(Expression, usize)>> {
        let offset = argument.expression_offset;
        let value = self.parse_expression(argument)?;
        let Expression::List(items) = value else {
            let is_single = Constant::evaluate(&value).to_text().is_some();
            let found = if is_single { "a single value" } else { describe(&value) };
            self.add(offset, format!("expected a list in `{}`, found {found}", argument.name));
            return None;
        };

        // For a list in parentheses, the offsets of the items are unknown.
        let offsets = hcl::list_item_offsets(argument.expression).into_iter();
        let offsets = offsets.chain(std::iter::repeat(0)).map(|item_offset| offset + item_offset);
        Some(items.into_iter().zip(offsets).collect())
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
        write!(f, "line {line}, column {column}: {}", self.message.text)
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
        for hint in self.problems.iter().flat_map(|problem| &problem.message.hints) {
            if !hints.contains(&hint) {
                hints.push(hint);
            }
        }

        ErrorKind::Local.hints(hints.into_iter().cloned())
    }

    fn to_diagnostic(&self) -> Diagnostic {
        let error = Diagnostic::from_error(ErrorKind::Local, self).with_hints(self.hints());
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
        assert_eq!(find_conflict_marker("a\n<<<<<<< HEAD\n"), Some(2));
        assert_eq!(find_conflict_marker("a\n <<<<<<<\n======="), None);
    }
}
