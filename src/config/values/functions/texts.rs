//! Functions on strings.

use std::collections::BTreeSet;

use super::arguments::Arguments;
use super::table::Function;
use crate::config::values::problem::ValueProblem;
use crate::config::values::types::Type;
use crate::config::values::value::{Sequence, Value};

pub(super) const FUNCTIONS: &[Function] = &[
    ("chomp", 1..=1, |it| Ok(it.text(0)?.trim_end_matches(['\r', '\n']).into())),
    ("endswith", 2..=2, |it| Ok(it.text(0)?.ends_with(&*it.text(1)?).into())),
    ("indent", 2..=2, |it| {
        let spaces = usize::try_from(it.integer(0)?);
        let spaces = spaces.map_err(|_| ValueProblem::invalid("the indent is negative"))?;
        it.budget.charge(spaces)?;
        replaced(it, &it.text(1)?, "\n", &format!("\n{}", " ".repeat(spaces)))
    }),
    ("join", 2..=usize::MAX, join),
    ("lower", 1..=1, |it| Ok(it.plain_text(0)?.to_ascii_lowercase().into())),
    ("replace", 3..=3, |it| {
        let (text, old, new) = (it.text(0)?, it.text(1)?, it.text(2)?);
        match old.strip_prefix('/').and_then(|it| it.strip_suffix('/')) {
            Some(pattern) => super::patterns::replace(it, &text, pattern, &new),
            None => replaced(it, &text, &old, &new),
        }
    }),
    ("split", 2..=2, |it| {
        let (separator, text) = (it.text(0)?, it.text(1)?);
        it.budget.charge(text.len() * size_of::<Value>())?;
        if separator.is_empty() {
            let letters = text.chars().map(|it| it.to_string().into());
            return Ok(Value::list(letters));
        }
        Ok(Value::list(text.split(&*separator).map(Value::from)))
    }),
    ("startswith", 2..=2, |it| Ok(it.text(0)?.starts_with(&*it.text(1)?).into())),
    ("strcontains", 2..=2, |it| Ok(it.text(0)?.contains(&*it.text(1)?).into())),
    ("strrev", 1..=1, |it| Ok(it.plain_text(0)?.chars().rev().collect::<String>().into())),
    ("substr", 3..=3, substr),
    ("title", 1..=1, |it| Ok(titled(&it.plain_text(0)?).into())),
    ("trim", 2..=2, |it| {
        let (text, cut) = (it.text(0)?, it.text(1)?);
        let cut: BTreeSet<char> = cut.chars().collect();
        Ok(text.trim_matches(|c| cut.contains(&c)).into())
    }),
    ("trimprefix", 2..=2, |it| {
        let text = it.text(0)?;
        Ok(text.strip_prefix(&*it.text(1)?).unwrap_or(&text).into())
    }),
    ("trimspace", 1..=1, |it| Ok(it.text(0)?.trim().into())),
    ("trimsuffix", 2..=2, |it| {
        let text = it.text(0)?;
        Ok(text.strip_suffix(&*it.text(1)?).unwrap_or(&text).into())
    }),
    ("upper", 1..=1, |it| Ok(it.plain_text(0)?.to_ascii_uppercase().into())),
];

fn replaced(
    arguments: &Arguments<'_>,
    text: &str,
    old: &str,
    new: &str,
) -> Result<Value, ValueProblem> {
    let count = text.matches(old).count();
    arguments.budget.charge(count.saturating_mul(new.len()))?;
    Ok(text.replace(old, new).into())
}

fn join(arguments: &Arguments<'_>) -> Result<Value, ValueProblem> {
    let separator = arguments.text(0)?;
    let mut parts = Vec::new();
    for at in 1..arguments.all.len() {
        for item in arguments.items(at)? {
            let text = item.as_text();
            parts.push(text.ok_or_else(|| ValueProblem::invalid("an item is not a string"))?);
        }
    }
    let each = parts.iter().enumerate();
    let each = each.flat_map(|(at, part)| [if at == 0 { "" } else { &*separator }, &**part]);
    Ok(arguments.joined(each)?.into())
}

/// A negative offset is counted from the end. A length of -1 means the rest of the text.
fn substr(arguments: &Arguments<'_>) -> Result<Value, ValueProblem> {
    let text = arguments.plain_text(0)?;
    let (offset, length) = (arguments.integer(1)?, arguments.integer(2)?);
    if length < -1 || length == 0 && offset < 0 {
        return Err(ValueProblem::ToolOnly("this substring"));
    }
    let count = i64::try_from(text.len()).unwrap_or(i64::MAX);
    let offset = if offset < 0 { offset.saturating_add(count).max(0) } else { offset };
    let start = usize::try_from(offset).unwrap_or(usize::MAX);
    let length = usize::try_from(length).unwrap_or(usize::MAX);
    let part: String = text.chars().skip(start).take(length).collect();
    Ok(part.into())
}

/// Capitalises each word.
fn titled(text: &str) -> String {
    let mut is_inside = false;
    let mut titled = String::with_capacity(text.len());
    for c in text.chars() {
        if is_inside {
            titled.push(c);
        } else {
            titled.push(c.to_ascii_uppercase());
        }
        is_inside = c.is_ascii_alphanumeric() || c == '_';
    }
    titled
}

/// Converts items to strings.
pub(super) fn texts_of(items: &[Value], kind: Sequence) -> Result<Value, ValueProblem> {
    let text = |item: &Value| item.as_text().map(Value::Text);
    let texts: Option<Vec<Value>> = items.iter().map(text).collect();
    let texts = texts.ok_or_else(|| ValueProblem::invalid("an item is not a string"))?;
    Ok(Value::sequence(kind, texts).holding(&Type::Text))
}
