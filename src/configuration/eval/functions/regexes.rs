//! `regex` and related functions. Patterns differ between Go and Rust in many details, so only
//! those that [`PORTABLE_PATTERN`] accepts are evaluated.
//!
//! The time of a match is proportional to the length of the text multiplied by that of the pattern,
//! so this is charged in advance. Patterns that need much memory are refused.

use std::sync::LazyLock;

use regex::{Captures, Regex, RegexBuilder};

use crate::configuration::eval::error::EvalError;
use crate::configuration::eval::functions::arguments::{Arguments, NON_ASCII_TEXT, is_plain_ascii};
use crate::configuration::eval::functions::definition::Function;
use crate::configuration::eval::types::Type;
use crate::configuration::eval::value::{EvalResult, SequenceKind, Value};

/// The maximum size of a compiled pattern in bytes.
const MAX_COMPILED_BYTES: usize = 1 << 18;
/// The factor by which counted repetitions such as `a{100}` can enlarge a pattern.
const REPETITION_FACTOR: usize = 100;
/// The minimum length that is charged for a pattern, because compiling takes long.
const COMPILE_COST: usize = 30;

/// Patterns that Go and Rust interpret alike for ASCII text.
static PORTABLE_PATTERN: LazyLock<Regex> = LazyLock::new(|| {
    const LETTER: &str = r#"[0-9A-Za-z _/:@,=#%!'"<>~&;-]|\\[.+*?()|\[\]{}^$/ds-]|\\w"#;
    const CLASS: &str = r"\[\^?(?:[0-9A-Za-z]-[0-9A-Za-z]|[0-9A-Za-z _./:@,=#%+*]|\\[dsw./-])+-?\]";
    // With a leading zero, Go reads a count as text.
    const COUNT: &str = r"(?:[*+?]|\{[1-9]?[0-9](?:,(?:[1-9]?[0-9])?)?\})?\??";
    const GROUP: &str = r"\((?:\?:|\?P<[a-z_]+>)?|\)\??";
    repetition_regex(&format!(r"(?:{LETTER}|\.|{CLASS}){COUNT}|{GROUP}|[|^$]"))
});

/// Replacements that both interpret alike. Groups can be written as `$1` and `${1}`. For Go, `$1é`
/// is one name.
static PORTABLE_REPLACEMENT: LazyLock<Regex> =
    LazyLock::new(|| repetition_regex(r"[[:ascii:]&&[^$]]|\$[0-9](?-u:\b)|\$\{[0-9]\}"));

/// A pattern for texts that consist only of parts like this one.
fn repetition_regex(part: &str) -> Regex {
    Regex::new(&format!("^(?:{part})*$")).expect("it is a pattern")
}

pub(super) const FUNCTIONS: &[Function] = &[
    ("regex", 2..=2, |it| {
        let (pattern, text) = (it.string(0)?, it.string(1)?);
        let pattern = compile(it, &pattern, &text)?;
        let names = group_names(&pattern)?;
        let captures = pattern.captures(&text);
        let captures = captures.ok_or_else(|| EvalError::invalid("the pattern does not match"))?;
        Ok(captures_to_value(&names, &captures))
    }),
    ("regexall", 2..=2, |it| {
        let (pattern, text) = (it.string(0)?, it.string(1)?);
        let pattern = compile(it, &pattern, &text)?;
        let names = group_names(&pattern)?;
        let mut all = Vec::new();
        for captures in pattern.captures_iter(&text) {
            it.limit.charge(cost_of_match(&text, captures.len()))?;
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
    if !PORTABLE_REPLACEMENT.is_match(new) {
        return Err(EvalError::Unsupported("this replacement"));
    }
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

/// The search for the next match may read the whole text, which takes longer than to copy it.
fn cost_of_match(text: &str, parts: usize) -> usize {
    16 * text.len() + parts * size_of::<Value>()
}

/// Compiles a pattern for a search in `text`.
fn compile(arguments: &Arguments<'_>, pattern: &str, text: &str) -> Result<Regex, EvalError> {
    let repeated = if pattern.contains('{') { REPETITION_FACTOR } else { 1 };
    // Each state carries the positions of all groups.
    let states = pattern.len().saturating_mul(repeated * (1 + pattern.matches('(').count() / 8));
    let steps = (states + COMPILE_COST).saturating_mul(text.len() + REPETITION_FACTOR);
    arguments.limit.charge(steps)?;
    if !PORTABLE_PATTERN.is_match(pattern) {
        return Err(EvalError::Unsupported("this pattern"));
    }
    if !is_plain_ascii(text) {
        return Err(NON_ASCII_TEXT);
    }
    let ascii = [(r"\d", "[0-9]"), (r"\w", "[0-9A-Za-z_]"), (r"\s", "[\t\n ]")];
    let pattern = ascii
        .iter()
        .fold(pattern.to_owned(), |pattern, (class, letters)| pattern.replace(class, letters));
    let pattern = RegexBuilder::new(&pattern)
        .size_limit(MAX_COMPILED_BYTES)
        .dfa_size_limit(MAX_COMPILED_BYTES)
        .build();
    pattern.map_err(|_| EvalError::Unsupported("this pattern"))
}

/// The names of all groups, or none. The tools refuse a mix even if nothing matches.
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
        group.map_or(Value::TypedNull(Type::String), |it| it.as_str().into())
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
    fn only_replacements_that_mean_the_same_in_go_are_supported() {
        for (new, is_known) in
            [("v$1-${2}a", true), ("$1a", false), ("$1é", false), ("$1٣", false), ("$é", false)]
        {
            assert_eq!(PORTABLE_REPLACEMENT.is_match(new), is_known, "{new}");
        }
    }

    #[test]
    fn only_patterns_that_mean_the_same_in_go_are_supported() {
        for pattern in
            [r"^v?(\d+)\.(\d+)$", "(?P<name>[a-z0-9-]+)(?:/|$)", r"[^/]+?\.git", "[0-9a-f]{8}"]
        {
            assert!(PORTABLE_PATTERN.is_match(pattern), "{pattern}");
        }
        for pattern in [
            "(?i)a",
            r"\pL",
            r"\Qa\E",
            "a{,2}",
            "a{01}",
            "a{1,02}",
            r"\101",
            "a{2}{3}",
            "a**",
            "(a*)*",
            "(a{2})+",
            "[a&&b]",
            "[a--b]",
            "[[a]]",
            "[[:alpha:]]",
            "é",
            r"\\d",
        ] {
            assert!(!PORTABLE_PATTERN.is_match(pattern), "{pattern}");
        }
    }
}
