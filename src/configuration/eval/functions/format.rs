//! `format` and `formatlist`, with the verbs that are common in names and paths.

use crate::eval::conversion::expect_string;
use crate::eval::error::EvalError;
use crate::eval::functions::arguments::{
    Arguments, Function, NON_ASCII_TEXT, VARIADIC, is_plain_ascii,
};
use crate::eval::functions::encodings::encode_json;
use crate::eval::value::{EvalResult, SequenceKind, Value};

pub(super) const FUNCTIONS: &[Function] = &[
    ("format", 1..=VARIADIC, |args| {
        Ok(format_values(args, &args.string(0)?, &args.values[1..])?.into())
    }),
    ("formatlist", 1..=VARIADIC, formatlist),
];

/// Formats once for each item of the lists among the arguments, which must have equal lengths.
fn formatlist(arguments: &Arguments<'_>) -> EvalResult {
    let format = arguments.string(0)?;
    let values = &arguments.values[1..];

    let lists = values.iter().filter_map(Value::as_sequence);
    let lengths: Vec<usize> = lists.map(|(_, items)| items.len()).collect();
    let count = lengths.first().copied().unwrap_or(1);
    if lengths.iter().any(|length| *length != count) {
        return Err(EvalError::invalid("the lists have different lengths"));
    }

    let format_row = |index: usize| -> EvalResult {
        let value = |value: &Value| match value.as_sequence() {
            Some((_, items)) => items[index].clone(),
            None => value.clone(),
        };
        let row: Vec<Value> = values.iter().map(value).collect();
        arguments.limit.charge(format.len() + row.len())?;
        Ok(format_values(arguments, &format, &row)?.into())
    };
    let texts = (0..count).map(format_row).collect::<Result<Vec<_>, _>>()?;
    Ok(Value::sequence(SequenceKind::List, texts))
}

fn format_values(
    arguments: &Arguments<'_>,
    format: &str,
    values: &[Value],
) -> Result<String, EvalError> {
    let mut values = values.iter();
    let mut parts = format.split('%');
    let mut text = parts.next().unwrap_or_default().to_owned();

    while let Some(part) = parts.next() {
        if part.is_empty() {
            text.push('%');
            text.push_str(parts.next().ok_or(UNSUPPORTED_FORMAT)?);
            continue;
        }

        let (verb, rest) = FormatVerb::parse(part).ok_or(UNSUPPORTED_FORMAT)?;
        let value = values.next().ok_or(UNSUPPORTED_FORMAT)?;
        arguments.limit.charge(verb.width + value.size().bytes)?;
        text.push_str(&verb.pad(&verb.format(value)?)?);
        text.push_str(rest);
    }

    if values.next().is_some() {
        return Err(UNSUPPORTED_FORMAT);
    }
    Ok(text)
}

const UNSUPPORTED_FORMAT: EvalError = EvalError::Unsupported("this format string");

/// The maximum width of a field. Rust panics beyond 65535.
const MAX_WIDTH: usize = 1000;

/// Verbs such as `%-5s`, `%05d` and `%.2f`, which are enough for names and paths.
struct FormatVerb {
    letter: char,
    is_left_aligned: bool,
    is_zero_padded: bool,
    width: usize,
    decimals: Option<usize>,
}

impl FormatVerb {
    /// The verb at the start of a text, and the text after it.
    fn parse(text: &str) -> Option<(Self, &str)> {
        let end = text.find(|c: char| !c.is_ascii_digit() && c != '-' && c != '.')?;
        let letter = text[end..].chars().next()?;
        let (width, decimals) = match text[..end].split_once('.') {
            Some((width, decimals)) => (width, Some(decimals.parse().ok()?)),
            None => (&text[..end], None),
        };

        let digits = width.strip_prefix('-').unwrap_or(width);
        let verb = Self {
            letter,
            is_left_aligned: width.starts_with('-'),
            is_zero_padded: digits.starts_with('0'),
            width: if digits.is_empty() { 0 } else { digits.parse().ok()? },
            decimals,
        };

        let is_number = "dxXf".contains(letter);
        let is_supported = (!verb.is_zero_padded || is_number && !verb.is_left_aligned)
            && (letter == 'f' || decimals.is_none());
        is_supported.then_some((verb, &text[end + letter.len_utf8()..]))
    }

    fn format(&self, value: &Value) -> Result<String, EvalError> {
        let text = || expect_string(value);
        let integer = || value.to_number()?.as_integer().ok_or(UNSUPPORTED_FORMAT);
        let unsigned = || u128::try_from(integer()?).map_err(|_| UNSUPPORTED_FORMAT);

        if value.is_null() {
            return Err(UNSUPPORTED_FORMAT);
        }

        Ok(match (self.letter, value) {
            ('v', Value::Number(_)) => {
                // The tools may print fractions and large numbers with an exponent.
                let number = integer()?;
                if number.unsigned_abs() >= 1_000_000 {
                    return Err(UNSUPPORTED_FORMAT);
                }
                number.to_string()
            }
            ('s', _) | ('v', Value::String(_)) => text()?.to_string(),
            ('v', _) => encode_json(value),
            ('q', _) => encode_json(&Value::String(text()?)),
            ('d', _) => integer()?.to_string(),
            ('x', _) => format!("{:x}", unsigned()?),
            ('X', _) => format!("{:X}", unsigned()?),
            ('f', _) => {
                let number = value.to_number()?;
                number.format_decimals(self.decimals.unwrap_or(6)).ok_or(UNSUPPORTED_FORMAT)?
            }
            _ => return Err(UNSUPPORTED_FORMAT),
        })
    }

    fn pad(&self, text: &str) -> Result<String, EvalError> {
        if self.width == 0 {
            return Ok(text.to_owned());
        }
        if !is_plain_ascii(text) {
            return Err(NON_ASCII_TEXT);
        }

        let width = self.width;
        if width > MAX_WIDTH {
            return Err(UNSUPPORTED_FORMAT);
        }

        Ok(if self.is_zero_padded {
            let (sign, digits) = text.split_at(text.len() - text.trim_start_matches('-').len());
            format!("{sign}{digits:0>0$}", width.saturating_sub(sign.len()))
        } else if self.is_left_aligned {
            format!("{text:<width$}")
        } else {
            format!("{text:>width$}")
        })
    }
}
