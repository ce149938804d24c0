//! Functions on strings.

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::eval::error::EvalError;
use crate::eval::functions::arguments::{Arguments, Function, VARIADIC};
use crate::eval::functions::regexes;
use crate::eval::value::{EvalResult, Value};

pub(super) const FUNCTIONS: &[Function] = &[
    ("chomp", 1..=1, |args| Ok(args.string(0)?.trim_end_matches(['\r', '\n']).into())),
    ("endswith", 2..=2, |args| Ok(args.string(0)?.ends_with(&*args.string(1)?).into())),
    ("indent", 2..=2, |args| {
        let spaces = usize::try_from(args.integer(0)?);
        let spaces = spaces.map_err(|_| EvalError::invalid("the indent is negative"))?;
        args.limit.charge(spaces)?;
        replace_literal(args, &args.string(1)?, "\n", &format!("\n{}", " ".repeat(spaces)))
    }),
    ("join", 2..=VARIADIC, join),
    ("lower", 1..=1, |args| Ok(args.ascii_string(0)?.to_ascii_lowercase().into())),
    ("replace", 3..=3, |args| {
        let text = args.string(0)?;
        let old = args.string(1)?;
        let new = args.string(2)?;

        match old.strip_prefix('/').and_then(|rest| rest.strip_suffix('/')) {
            Some(pattern) => regexes::replace(args, &text, pattern, &new),
            None => replace_literal(args, &text, &old, &new),
        }
    }),
    ("split", 2..=2, |args| {
        let separator = args.string(0)?;
        let text = args.string(1)?;
        args.limit.charge(text.len() * size_of::<Value>())?;

        if separator.is_empty() {
            let letters = text.chars().map(|letter| letter.to_string().into());
            return Ok(Value::list(letters));
        }
        Ok(Value::list(text.split(&*separator).map(Value::from)))
    }),
    ("startswith", 2..=2, |args| Ok(args.string(0)?.starts_with(&*args.string(1)?).into())),
    ("strcontains", 2..=2, |args| Ok(args.string(0)?.contains(&*args.string(1)?).into())),
    ("strrev", 1..=1, |args| Ok(args.ascii_string(0)?.chars().rev().collect::<String>().into())),
    ("substr", 3..=3, substr),
    ("title", 1..=1, |args| Ok(title_case(&args.ascii_string(0)?).into())),
    ("trim", 2..=2, |args| {
        let text = args.string(0)?;
        let cut: BTreeSet<char> = args.string(1)?.chars().collect();
        Ok(text.trim_matches(|c| cut.contains(&c)).into())
    }),
    ("trimprefix", 2..=2, |args| {
        let text = args.string(0)?;
        Ok(text.strip_prefix(&*args.string(1)?).unwrap_or(&text).into())
    }),
    ("trimspace", 1..=1, |args| Ok(args.string(0)?.trim().into())),
    ("trimsuffix", 2..=2, |args| {
        let text = args.string(0)?;
        Ok(text.strip_suffix(&*args.string(1)?).unwrap_or(&text).into())
    }),
    ("upper", 1..=1, |args| Ok(args.ascii_string(0)?.to_ascii_uppercase().into())),
];

fn replace_literal(arguments: &Arguments<'_>, text: &str, old: &str, new: &str) -> EvalResult {
    let count = text.matches(old).count();
    arguments.limit.charge(count.saturating_mul(new.len()))?;
    Ok(text.replace(old, new).into())
}

fn join(arguments: &Arguments<'_>) -> EvalResult {
    let separator = arguments.string(0)?;
    let mut parts = Vec::new();
    for index in 1..arguments.values.len() {
        parts.extend(to_texts(arguments.items(index)?)?);
    }

    // Charge first, so that memory cannot run out.
    arguments.limit.charge(separator.len().saturating_mul(parts.len().saturating_sub(1)))?;
    arguments.limit.charge(parts.iter().map(|part| part.len()).sum())?;
    Ok(parts.join(&*separator).into())
}

/// A negative offset is counted from the end. A length of -1 means the rest of the text.
fn substr(arguments: &Arguments<'_>) -> EvalResult {
    let text = arguments.ascii_string(0)?;
    let offset = arguments.integer(1)?;
    let length = arguments.integer(2)?;
    if length < -1 || length == 0 && offset < 0 {
        return Err(EvalError::Unsupported("this substring"));
    }

    let count = i64::try_from(text.len()).unwrap_or(i64::MAX);
    let offset = if offset < 0 { offset.saturating_add(count).max(0) } else { offset };
    let start = usize::try_from(offset).unwrap_or(usize::MAX);
    let length = usize::try_from(length).unwrap_or(usize::MAX);
    let part: String = text.chars().skip(start).take(length).collect();
    Ok(part.into())
}

/// Capitalises each word.
fn title_case(text: &str) -> String {
    let mut in_word = false;
    let mut result = String::with_capacity(text.len());
    for c in text.chars() {
        result.push(if in_word { c } else { c.to_ascii_uppercase() });
        in_word = c.is_ascii_alphanumeric() || c == '_';
    }
    result
}

/// Converts the items of a list to strings.
pub(super) fn to_texts(items: &[Value]) -> Result<Vec<Arc<str>>, EvalError> {
    let texts: Option<_> = items.iter().map(Value::to_text).collect();
    texts.ok_or_else(|| EvalError::invalid("an item is not a string"))
}
