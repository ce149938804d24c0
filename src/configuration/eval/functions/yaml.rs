//! `yamldecode`: YAML 1.2 with the booleans, dates and merge keys of YAML 1.1, as the tools read
//! it.
//!
//! `serde-saphyr` parses the text, expands aliases and enforces limits. The tools have their own
//! rules for scalars and merge keys, which this module applies.

use std::fmt;
use std::sync::{Arc, LazyLock};

use jiff::civil::DateTime;
use regex::Regex;
use serde::de::{Deserialize, Deserializer, MapAccess, SeqAccess, Visitor};
use serde_saphyr::{
    DuplicateKeyPolicy, Error, MergeKeyPolicy, NonFiniteFloatPolicy, Spanned, Tagged,
};

use provender_foundation::hcl::Number;
use provender_foundation::text;

use crate::eval::cost_limit::CostLimit;
use crate::eval::error::EvalError;
use crate::eval::functions::arguments::{Arguments, Function};
use crate::eval::value::{EvalResult, Value};

pub(super) const FUNCTIONS: &[Function] = &[("yamldecode", 1..=1, yamldecode)];

/// The maximum nesting of values.
const MAX_DEPTH: usize = 100;

/// The key that adds the members of another map.
const MERGE: &str = "<<";

/// Decodes the argument. The cost is six times the length of the text, because values take more
/// memory than their YAML.
fn yamldecode(arguments: &Arguments<'_>) -> EvalResult {
    let text = arguments.string(0)?;
    arguments.limit.charge(text.len().saturating_mul(6))?;

    let text = &*text::decode(text.as_bytes());
    let root = parse(text)?;
    let converter = YamlConverter { text, limit: arguments.limit };

    // The parser returns null both for an empty document and for none. Only `---` tells them apart.
    let is_empty = matches!(root.0.value, YamlNode::Null) && converter.source(&root).is_empty();
    if is_empty && !text.lines().any(|line| line.starts_with("---")) {
        return Err(EvalError::invalid("the text has no YAML document"));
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
        } else if matches!(
            error,
            Error::TaggedScalarCannotDeserializeIntoString { .. } | Error::UnsupportedTag { .. }
        ) {
            EvalError::Unsupported("a YAML value with a tag")
        } else {
            EvalError::invalid(format!("the text is not YAML: {error}"))
        }
    })
}

/// A value with its tag and its position in the text.
type Node = Tagged<Spanned<YamlNode>>;

enum YamlNode {
    Null,
    /// A boolean or number according to the parser. The tools may disagree.
    Literal,
    Text(String),
    Sequence(Vec<Node>),
    Mapping(Vec<(Node, Node)>),
}

impl<'de> Deserialize<'de> for YamlNode {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(ContentVisitor)
    }
}

struct ContentVisitor;

macro_rules! visit_literals {
    ($($method:ident($type:ty))*) => {$(
        fn $method<E>(self, _: $type) -> Result<YamlNode, E> {
            Ok(YamlNode::Literal)
        }
    )*};
}

impl<'de> Visitor<'de> for ContentVisitor {
    type Value = YamlNode;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a YAML value")
    }

    visit_literals! {
        visit_bool(bool) visit_i64(i64) visit_u64(u64) visit_i128(i128) visit_u128(u128) visit_f64(f64)
    }

    fn visit_unit<E>(self) -> Result<YamlNode, E> {
        Ok(YamlNode::Null)
    }

    fn visit_str<E>(self, text: &str) -> Result<YamlNode, E> {
        Ok(YamlNode::Text(text.to_owned()))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<YamlNode, A::Error> {
        let items = std::iter::from_fn(|| items.next_element().transpose());
        items.collect::<Result<_, _>>().map(YamlNode::Sequence)
    }

    fn visit_map<A: MapAccess<'de>>(self, mut members: A) -> Result<YamlNode, A::Error> {
        let members = std::iter::from_fn(|| members.next_entry().transpose());
        members.collect::<Result<_, _>>().map(YamlNode::Mapping)
    }
}

struct YamlConverter<'t> {
    text: &'t str,
    limit: &'t CostLimit,
}

impl YamlConverter<'_> {
    /// The text of a scalar as written, with its quotes.
    fn source(&self, node: &Node) -> &str {
        let span = node.0.defined.span();
        let bytes = |count: Option<u64>| usize::try_from(count?).ok();
        let range = bytes(span.byte_offset()).zip(bytes(span.byte_len()));
        range.and_then(|(start, length)| self.text.get(start..start + length)).unwrap_or_default()
    }

    fn value(&self, node: &Node) -> EvalResult {
        let tag = &node.1;
        if tag.is_some() {
            return Err(EvalError::Unsupported("a YAML value with a tag"));
        }

        let source = self.source(node);
        if is_alias(node) {
            self.limit.charge(size_of::<Value>() + source.len())?;
        }

        match &node.0.value {
            YamlNode::Null if !source.eq_ignore_ascii_case("null") => Ok(Value::Null),
            YamlNode::Null | YamlNode::Literal => parse_plain_scalar(source),
            YamlNode::Text(text) if source.starts_with(['"', '\'']) => Ok(text.as_str().into()),
            // The tools also read a YAML block scalar as a number or null if its text looks like
            // one.
            YamlNode::Text(text) => parse_plain_scalar(text),
            YamlNode::Sequence(items) => {
                let items: Result<Vec<_>, _> = items.iter().map(|item| self.value(item)).collect();
                items.map(Value::tuple)
            }
            YamlNode::Mapping(members) => self.object(members),
        }
    }

    /// Converts a YAML mapping to an object. The last value of a key wins, even if it comes from a
    /// merged map.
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
            None => normalize_timestamp(text).map_or_else(|| text.into(), Value::from),
        },
    })
}

fn parse_number(text: &str) -> Result<Option<Number>, EvalError> {
    let integer = |prefix: &str, radix| {
        let digits = text.strip_prefix(prefix).filter(|digits| !digits.starts_with('+'))?;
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

/// A date, and optionally a separator, a time and a time zone.
static TIMESTAMP: LazyLock<Regex> = LazyLock::new(|| {
    let date = "([0-9]{4})-([0-9]{1,2})-([0-9]{1,2})";
    let time = r"([0-9]{1,2}):([0-9]{1,2}):([0-9]{1,2})(?:\.[0-9]+)?";
    let zone = "(?<zone>Z|[+-][0-9]{2}:[0-9]{2})";
    Regex::new(&format!("^{date}(?:[Tt ]{time}{zone}?)?$")).expect("the pattern is valid")
});

/// A timestamp as the tools write it: by RFC 3339, in whole seconds. `None` for other texts.
fn normalize_timestamp(text: &str) -> Option<String> {
    let parts = TIMESTAMP.captures(text)?;

    // A time needs a zone after `T`, and must have none after a space.
    let zone = match (text.contains(['T', 't']), parts.name("zone").map(|zone| zone.as_str())) {
        (false, None) | (true, Some("+00:00" | "-00:00")) => "Z",
        (true, Some(zone)) => zone,
        (false, Some(_)) | (true, None) => return None,
    };

    let field = |index| parts.get(index).map_or(Some(0), |digits| digits.as_str().parse().ok());
    let year = parts[1].parse().ok()?;
    let time =
        DateTime::new(year, field(2)?, field(3)?, field(4)?, field(5)?, field(6)?, 0).ok()?;
    Some(format!("{time}{zone}"))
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
                YamlConverter { text, limit: &CostLimit::default() }.value(&parse(text).unwrap());
            let first = list.unwrap().as_sequence().unwrap().1[0].to_text().unwrap();
            assert_eq!(&*first, expected, "{text}");
        }
    }
}
