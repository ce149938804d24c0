//! `regex` and related functions. Go's syntax for patterns is nearly that of the `regex` crate;
//! [`translate`] rewrites the rest.
//!
//! The time of a match is proportional to the length of the text multiplied by that of the pattern,
//! so this is charged in advance. Patterns that need much memory are refused.

use std::sync::LazyLock;

use regex::{Captures, Regex, RegexBuilder};

use crate::eval::error::EvalError;
use crate::eval::functions::arguments::{Arguments, Function};
use crate::eval::types::Type;
use crate::eval::value::{EvalResult, SequenceKind, Value};

/// The maximum size of a compiled pattern in bytes.
const MAX_COMPILED_BYTES: usize = 1 << 18;
/// The factor by which counted repetitions such as `a{100}` can enlarge a pattern.
const REPETITION_FACTOR: usize = 100;
/// The minimum length that is charged for a pattern, because compiling takes long.
const COMPILE_COST: usize = 30;

/// A token of a Go pattern: quoted text, an escape, a named class, a count, or one character.
static TOKEN: LazyLock<Regex> = LazyLock::new(|| {
    let token =
        r"(?s)\\Q.*?(?:\\E|$)|\\[pPx]\{[0-9A-Za-z_]+\}|\\.|\[:\^?[a-z]+:\]|\{[0-9]+,?[0-9]*\}|.";
    Regex::new(token).expect("the pattern is valid")
});

pub(super) const FUNCTIONS: &[Function] = &[
    ("regex", 2..=2, |args| {
        let pattern = args.string(0)?;
        let text = args.string(1)?;
        let pattern = compile(args, &pattern, &text)?;
        let names = group_names(&pattern)?;

        let captures = pattern.captures(&text);
        let captures = captures.ok_or_else(|| EvalError::invalid("the pattern does not match"))?;
        Ok(captures_to_value(&names, &captures))
    }),
    ("regexall", 2..=2, |args| {
        let pattern = args.string(0)?;
        let text = args.string(1)?;
        let pattern = compile(args, &pattern, &text)?;
        let names = group_names(&pattern)?;

        let mut all = Vec::new();
        for captures in pattern.captures_iter(&text) {
            args.limit.charge(cost_of_match(&text, captures.len()))?;
            all.push(captures_to_value(&names, &captures));
        }
        Ok(Value::sequence(SequenceKind::List, all))
    }),
];

/// `replace` with a pattern. `new` can refer to groups.
pub(super) fn replace(
    arguments: &Arguments<'_>,
    text: &str,
    pattern: &str,
    new: &str,
) -> EvalResult {
    let pattern = compile(arguments, pattern, text)?;

    let mut replaced = String::new();
    let mut end = 0;
    for captures in pattern.captures_iter(text) {
        let whole = captures.get_match();
        let longest = new.len() + new.matches('$').count() * whole.len();
        arguments.limit.charge(cost_of_match(text, whole.start() - end + longest))?;

        replaced.push_str(&text[end..whole.start()]);
        captures.expand(new, &mut replaced);
        end = whole.end();
    }

    replaced.push_str(&text[end..]);
    Ok(replaced.into())
}

/// The evaluation cost of one match with `parts` values. Each search may read the whole text, which
/// is slower than copying it.
fn cost_of_match(text: &str, parts: usize) -> usize {
    16 * text.len() + parts * size_of::<Value>()
}

/// Compiles a pattern for a search in `text`.
fn compile(arguments: &Arguments<'_>, pattern: &str, text: &str) -> Result<Regex, EvalError> {
    let repeated = if pattern.contains('{') { REPETITION_FACTOR } else { 1 };
    // Estimate the size of the regex automaton, in which each state holds the positions of all
    // groups.
    let states = pattern.len().saturating_mul(repeated * (1 + pattern.matches('(').count() / 8));
    let steps = (states + COMPILE_COST).saturating_mul(text.len() + REPETITION_FACTOR);
    arguments.limit.charge(steps)?;

    let pattern = RegexBuilder::new(&translate(pattern))
        .size_limit(MAX_COMPILED_BYTES)
        .dfa_size_limit(MAX_COMPILED_BYTES)
        .build();
    pattern.map_err(|_| EvalError::Unsupported("this pattern"))
}

/// Rewrites a Go pattern for the `regex` crate. In Go, `\d`, `\w`, `\s` and `\b` know only ASCII,
/// classes do not nest, and a brace that starts no count is text.
fn translate(pattern: &str) -> String {
    let mut translated = String::new();
    // The offset after the `[` of the open class.
    let mut class_start = None;

    for token in TOKEN.find_iter(pattern) {
        if let Some(quoted) = token.as_str().strip_prefix(r"\Q") {
            translated.push_str(&regex::escape(quoted.trim_end_matches(r"\E")));
            continue;
        }

        translated.push_str(match (token.as_str(), class_start) {
            ("[", None) => {
                class_start = Some(token.end());
                "["
            }
            ("]", Some(start)) if !matches!(&pattern[start..token.start()], "" | "^") => {
                class_start = None;
                "]"
            }
            ("[", Some(_)) => r"\[",
            // After a class such as `\w`, a hyphen starts no range.
            ("-", Some(_)) if translated.ends_with(":]]") => r"\-",
            ("&", _) => r"\&",
            ("~", _) => r"\~",
            ("{", _) => r"\{",
            (r"\<", _) => "<",
            (r"\>", _) => ">",
            (r"\d", _) => "[[:digit:]]",
            (r"\D", _) => "[^[:digit:]]",
            (r"\w", _) => "[[:word:]]",
            (r"\W", _) => "[^[:word:]]",
            (r"\s", _) => r"[\n\f\r[:blank:]]",
            (r"\S", _) => r"[^\n\f\r[:blank:]]",
            (r"\b", _) => r"(?-u:\b)",
            (r"\B", _) => r"(?-u:\B)",
            (other, _) => other,
        });
    }

    translated
}

/// The names of the capture groups; empty if they are unnamed. Like the tools, fails for a mix of
/// named and unnamed groups.
fn group_names(pattern: &Regex) -> Result<Vec<&str>, EvalError> {
    let names: Vec<&str> = pattern.capture_names().flatten().collect();
    if !names.is_empty() && names.len() + 1 != pattern.captures_len() {
        return Err(EvalError::invalid("only some groups of the pattern have names"));
    }
    Ok(names)
}

/// The whole match, or its groups if there are any, by name if they have `names`.
fn captures_to_value(names: &[&str], captures: &Captures<'_>) -> Value {
    let text = |index: usize| {
        let group = captures.get(index);
        group.map_or(Value::TypedNull(Type::String), |group| group.as_str().into())
    };

    match (names, captures.len()) {
        (_, 1) => text(0),
        ([], count) => Value::tuple((1..count).map(text)),
        _ => {
            Value::object(names.iter().zip(1..).map(|(name, index)| ((*name).into(), text(index))))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patterns_match_as_in_go() {
        for (pattern, text, expected) in [
            ("(?i)änet", "-ÄNET", "ÄNET"),
            ("(?:[a-z]+/)*x", "a/b/x", "a/b/x"),
            (r"[\w-.]+", "äa-b.c", "a-b.c"),
            (r"\bv\d{1,2}\s\S", "év12 ü", "v12 ü"),
            (r"\\d", r"1\d", r"\d"),
            ("{env}", "a{env}", "{env}"),
            ("[][&&]+", "a[&]", "[&]"),
            (r"\Qa.b\E\p{Lu}", "axbC a.bC", "a.bC"),
        ] {
            let found = Regex::new(&translate(pattern)).unwrap().find(text);
            assert_eq!(found.map(|found| found.as_str()), Some(expected), "{pattern}");
        }
    }
}
