//! `yamldecode`: YAML 1.2 with the booleans, dates and merge keys of YAML 1.1, as the tools read
//! it.
//!
//! `serde-saphyr` parses the text, expands aliases and enforces limits. The tools have their own
//! rules for scalars and merge keys, which this module applies.

use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;

use serde::de::{Deserialize, Deserializer, MapAccess, SeqAccess, Visitor};
use serde_saphyr::{
    DuplicateKeyPolicy, Error, MergeKeyPolicy, NonFiniteFloatPolicy, Spanned, Tagged,
};

use crate::configuration::eval::cost_limit::CostLimit;
use crate::configuration::eval::error::EvalError;
use crate::configuration::eval::functions::arguments::Arguments;
use crate::configuration::eval::functions::definition::Function;
use crate::configuration::eval::value::{EvalResult, Value};
use crate::hcl::Number;

pub(super) const FUNCTIONS: &[Function] = &[("yamldecode", 1..=1, yamldecode)];

/// The maximum nesting of values.
const MAX_DEPTH: usize = 100;

/// The key that adds the members of another map.
const MERGE: &str = "<<";

/// Charges six times the length of the text, because values take more memory than their YAML.
fn yamldecode(arguments: &Arguments<'_>) -> EvalResult {
    let text = arguments.string(0)?;
    arguments.limit.charge(text.len().saturating_mul(6))?;
    if !is_portable(&text) {
        return Err(EvalError::Unsupported("the value of this YAML text"));
    }
    let text = text.strip_prefix('\u{feff}').unwrap_or(&text);
    let root = parse(text)?;
    // The tools indent a top-level block scalar differently, and add no line break to one at the
    // end.
    if has_block_scalar(text)
        && (matches!(root.0.value, Content::Text(_)) || may_end_in_block(text))
    {
        return Err(EvalError::Unsupported(
            "YAML that is a single block, or has one and no final line break",
        ));
    }
    let converter = Converter { text, limit: arguments.limit };
    if matches!(root.0.value, Content::Null) && converter.source(&root).is_empty() {
        return Err(EvalError::invalid("the document has no value"));
    }
    converter.value(&root)
}

fn parse(text: &str) -> Result<Node, EvalError> {
    let options = serde_saphyr::options! {
        budget: serde_saphyr::budget! { max_depth: MAX_DEPTH, enforce_alias_anchor_ratio: false },
        duplicate_keys: DuplicateKeyPolicy::PassThrough,
        merge_keys: MergeKeyPolicy::AsOrdinary,
        non_finite_float_policy: NonFiniteFloatPolicy::PassThrough,
        with_snippet: false,
    };
    serde_saphyr::from_str_with_options(text, options).map_err(|error| {
        if matches!(error, Error::Budget { .. } | Error::AliasReplayLimitExceeded { .. }) {
            EvalError::TooLarge
        } else if words_after(text, '!').next().is_some() {
            EvalError::Unsupported("a YAML value with a tag")
        } else if text.contains("\"#") || text.contains("'#") {
            // The tools need no space between a closing quote and a comment.
            EvalError::Unsupported("the value of this YAML text")
        } else {
            EvalError::invalid(format!("the text is not YAML: {error}"))
        }
    })
}

/// Whether the YAML parser of the tools certainly agrees with ours about a text. It ends lines at
/// more characters, and has its own rules for the escape `\/`, for keys in braces, and for the
/// names of anchors.
fn is_portable(text: &str) -> bool {
    const SPECIAL_CHARS: [char; 5] = ['\u{7f}', '\u{85}', '\u{2028}', '\u{2029}', '\u{feff}'];
    let text = text.strip_prefix('\u{feff}').unwrap_or(text);
    !text.contains(SPECIAL_CHARS)
        && ![":,", ":]", ":}", "\\/"].iter().any(|it| text.contains(it))
        && words_after(text, '?').chain(words_after(text, ':')).all(str::is_empty)
        && words_after(text, '&').all(|name| name.chars().all(|c| c == '&' || is_anchor_char(c)))
        && !repeats_anchor(text)
}

/// Whether two anchors have the same name. If one is inside the other, the tools give the name to
/// the outer one, and the parser to the inner one.
fn repeats_anchor(text: &str) -> bool {
    let mut names = BTreeSet::new();
    words_after(text, '&')
        .filter(|name| name.starts_with(is_anchor_char))
        .any(|name| !names.insert(name))
}

/// Whether a line ends in the header of a block, such as `|` or `>-`.
fn has_block_scalar(text: &str) -> bool {
    let is_header = |word: &str| {
        matches!(word.trim_end_matches(|c: char| "+-".contains(c) || c.is_ascii_digit()), "|" | ">")
    };
    text.split(['\n', '\r']).any(|line| {
        let next = line.split_whitespace().skip(1).chain(["#"]);
        line.split_whitespace()
            .zip(next)
            .any(|(word, next)| is_header(word) && next.starts_with('#'))
    })
}

/// The words that begin with `mark`, without it.
fn words_after(text: &str, mark: char) -> impl Iterator<Item = &str> {
    let words = text.split(|c: char| c.is_whitespace() || "[]{},".contains(c));
    words.filter_map(move |word| word.strip_prefix(mark))
}

fn is_anchor_char(c: char) -> bool {
    c.is_ascii_alphanumeric() || "-_".contains(c)
}

/// Whether the last line has no line break, and may be in a block such as that of `a: |`, or start
/// one.
fn may_end_in_block(text: &str) -> bool {
    let last = text.rsplit(['\n', '\r']).next().unwrap_or_default();
    let is_outside = last.starts_with(|c: char| c.is_ascii_alphanumeric() || c == '-')
        && !last.contains(['|', '>']);
    !text.ends_with('\n') && !is_outside
}

/// A value with its tag and its position in the text.
type Node = Tagged<Spanned<Content>>;

enum Content {
    Null,
    /// A boolean or number according to the parser. The tools may disagree.
    Literal,
    Text(String),
    Sequence(Vec<Node>),
    Mapping(Vec<(Node, Node)>),
}

impl<'de> Deserialize<'de> for Content {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(ContentVisitor)
    }
}

struct ContentVisitor;

macro_rules! visit_literals {
    ($($method:ident($type:ty))*) => {$(
        fn $method<E>(self, _: $type) -> Result<Content, E> {
            Ok(Content::Literal)
        }
    )*};
}

impl<'de> Visitor<'de> for ContentVisitor {
    type Value = Content;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a YAML value")
    }

    visit_literals! {
        visit_bool(bool) visit_i64(i64) visit_u64(u64) visit_i128(i128) visit_u128(u128) visit_f64(f64)
    }

    fn visit_unit<E>(self) -> Result<Content, E> {
        Ok(Content::Null)
    }

    fn visit_str<E>(self, text: &str) -> Result<Content, E> {
        Ok(Content::Text(text.to_owned()))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<Content, A::Error> {
        let items = std::iter::from_fn(|| items.next_element().transpose());
        items.collect::<Result<_, _>>().map(Content::Sequence)
    }

    fn visit_map<A: MapAccess<'de>>(self, mut members: A) -> Result<Content, A::Error> {
        let members = std::iter::from_fn(|| members.next_entry().transpose());
        members.collect::<Result<_, _>>().map(Content::Mapping)
    }
}

struct Converter<'t> {
    text: &'t str,
    limit: &'t CostLimit,
}

impl Converter<'_> {
    /// The text of a scalar as written, with its quotes.
    fn source(&self, node: &Node) -> &str {
        let span = node.0.defined.span();
        let bytes = |count: Option<u64>| usize::try_from(count?).ok();
        let range = bytes(span.byte_offset()).zip(bytes(span.byte_len()));
        range.and_then(|(start, length)| self.text.get(start..start + length)).unwrap_or_default()
    }

    fn value(&self, node: &Node) -> EvalResult {
        if node.1.is_some() {
            return Err(EvalError::Unsupported("a YAML value with a tag"));
        }
        let source = self.source(node);
        if is_alias(node) {
            self.limit.charge(size_of::<Value>() + source.len())?;
        }
        match &node.0.value {
            Content::Null if !source.eq_ignore_ascii_case("null") => Ok(Value::Null),
            Content::Null | Content::Literal => parse_plain_scalar(source),
            Content::Text(text) if source.starts_with(['"', '\'']) => Ok(text.as_str().into()),
            // For the tools, a block can be a number or null, too.
            Content::Text(text) => parse_plain_scalar(text),
            Content::Sequence(items) => {
                let items: Result<Vec<_>, _> = items.iter().map(|item| self.value(item)).collect();
                items.map(Value::tuple)
            }
            Content::Mapping(members) => {
                if !is_alias(node) && members.iter().any(|(key, _)| is_alias(key)) {
                    return Err(EvalError::Unsupported("a YAML alias as a key"));
                }
                self.object(members)
            }
        }
    }

    /// The last value of a key counts, even if it comes from a merged map.
    fn object(&self, nodes: &[(Node, Node)]) -> EvalResult {
        let mut members = Vec::new();
        for (key, value) in nodes {
            let key = self.value(key)?.to_text();
            let key = key.ok_or_else(|| EvalError::invalid("a key is not a string"))?;
            let value = self.value(value)?;
            if &*key != MERGE {
                members.push((key, value));
            } else if let Some((_, merged)) = value.as_mapping() {
                members.extend(merged.iter().map(|(key, value)| (Arc::clone(key), value.clone())));
            } else if value.as_sequence().is_some() {
                // Only newer versions of the tools accept several maps.
                return Err(EvalError::Unsupported("a merged list of maps"));
            } else {
                return Err(EvalError::invalid("the value of `<<` must be a map"));
            }
        }
        Ok(Value::object(members))
    }
}

/// Whether a node is an alias or part of one.
fn is_alias(node: &Node) -> bool {
    node.0.referenced != node.0.defined
}

/// The value of a text without quotes.
fn parse_plain_scalar(text: &str) -> EvalResult {
    Ok(match text {
        "" | "~" | "null" | "Null" | "NULL" => Value::Null,
        "y" | "Y" | "yes" | "Yes" | "YES" | "on" | "On" | "ON" | "true" | "True" | "TRUE" => {
            true.into()
        }
        "n" | "N" | "no" | "No" | "NO" | "off" | "Off" | "OFF" | "false" | "False" | "FALSE" => {
            false.into()
        }
        _ => match parse_number(text)? {
            Some(number) => number.into(),
            None => normalize_timestamp(text)?.into(),
        },
    })
}

fn parse_number(text: &str) -> Result<Option<Number>, EvalError> {
    let integer = |prefix: &str, radix| {
        let digits = text.strip_prefix(prefix).filter(|it| !it.starts_with('+'))?;
        u64::from_str_radix(digits, radix).ok()
    };
    let integer = integer("0x", 16).or_else(|| integer("0o", 8));
    let decimal = integer.map_or_else(|| text.to_owned(), |number| number.to_string());
    let is_number = decimal.bytes().all(|byte| b"+-.eE0123456789".contains(&byte))
        && decimal.parse::<f64>().is_ok();
    if is_number {
        let number = Number::parse(&decimal);
        return number.map(Some).ok_or(EvalError::Unsupported("this YAML number"));
    }
    match text.trim_start_matches(['+', '-']) {
        ".inf" | ".Inf" | ".INF" | ".nan" | ".NaN" | ".NAN" => {
            Err(EvalError::invalid(format!("`{text}` is not a finite number")))
        }
        _ => Ok(None),
    }
}

/// Adds a time to dates and a time zone to times. Other texts stay as they are.
fn normalize_timestamp(text: &str) -> Result<String, EvalError> {
    let (date, time) = text.split_at(text.find(['T', 't', ' ']).unwrap_or(text.len()));
    let mut parts = date.split('-').map(|part| (part.len(), part.parse::<u16>()));
    let parts = (parts.next(), parts.next(), parts.next(), parts.next());
    let (Some((4, Ok(year))), Some((1..=2, Ok(month))), Some((1..=2, Ok(day))), None) = parts
    else {
        return Ok(text.to_owned());
    };
    if date.contains('+') || !(1..=days_in_month(year, month)).contains(&day) {
        return Ok(text.to_owned());
    }
    let in_utc = || time.strip_prefix('T')?.strip_suffix('Z');
    let clock = match time {
        "" => Some("00:00:00"),
        _ => time.strip_prefix(' ').or_else(in_utc),
    };
    if let Some(clock) = clock.filter(|it| is_time_of_day(it)) {
        return Ok(format!("{year:04}-{month:02}-{day:02}T{clock}Z"));
    }
    let clock = time.trim_start_matches(['T', 't', ' ']);
    if clock.starts_with(|c: char| c.is_ascii_digit()) {
        return Err(EvalError::Unsupported("this YAML timestamp"));
    }
    Ok(text.to_owned())
}

/// Whether a text is a time such as `10:00:00`.
fn is_time_of_day(text: &str) -> bool {
    let parts = text.split(':').zip([24, 60, 60]);
    let is_part = |(part, end): (&str, u8)| {
        part.len() == 2 && part.parse::<u8>().is_ok_and(|number| number < end)
    };
    text.len() == 8 && !text.contains('+') && parts.map(is_part).eq([true; 3])
}

fn days_in_month(year: u16, month: u16) -> u16 {
    match month {
        2 if year.is_multiple_of(if year.is_multiple_of(100) { 400 } else { 4 }) => 29,
        2 => 28,
        4 | 6 | 9 | 11 => 30,
        1..=12 => 31,
        _ => 0,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_quotes_keep_a_number_as_text() {
        for (text, expected) in [
            ("- >-\n  +1\n", "1"),
            ("- |-\n  No\n", "false"),
            ("- |\n  +1\n", "+1\n"),
            ("- '+1'", "+1"),
            ("# é\n- &a \"1.10\"", "1.10"),
            ("# é\n- &a 1.10 # b", "1.1"),
        ] {
            let list =
                Converter { text, limit: &CostLimit::default() }.value(&parse(text).unwrap());
            let first = list.unwrap().as_sequence().unwrap().1[0].to_text().unwrap();
            assert_eq!(&*first, expected, "{text}");
        }
    }

    #[test]
    fn ambiguous_yaml_is_unsupported() {
        for text in ["a: b", "a: |\n  x\n", "- 1 # x\n", "- |\n  a\n- b", "a: &b-1 x && y?z=1&w"] {
            assert!(is_portable(text), "{text}");
        }
        for text in ["# b\u{2028}a: c\n", "a\n\u{feff}", "a: &x:y 1", "[?d]", "{c:}", "[!!str :1]"]
        {
            assert!(!is_portable(text), "{text}");
        }
    }
}
