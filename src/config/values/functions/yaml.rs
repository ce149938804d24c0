//! `yamldecode`: YAML 1.2 with the booleans, dates and merge keys of YAML 1.1, as the tools read
//! it.

use std::collections::BTreeMap;
use std::sync::Arc;

use saphyr_parser::{Event, Parser, ScalarStyle, StrInput};

use super::arguments::{Arguments, Outcome};
use super::table::Function;
use crate::config::values::budget::Budget;
use crate::config::values::problem::ValueProblem;
use crate::config::values::value::Value;
use crate::document::hcl::Number;

pub(super) const FUNCTIONS: &[Function] = &[("yamldecode", 1..=1, yamldecode)];

/// The maximum nesting of values.
const DEEPEST: usize = 100;

/// The key that adds the members of another map.
const MERGE: &str = "<<";

/// Charges six times the length of the text, because values take more memory than their YAML.
fn yamldecode(arguments: &Arguments<'_>) -> Outcome {
    let text = arguments.text(0)?;
    arguments.budget.charge(text.len().saturating_mul(6))?;
    if !is_read_alike(&text) {
        return Err(ValueProblem::ToolOnly("the value of this YAML text"));
    }
    let mut reader = Reader {
        parser: Parser::new_from_str(&text),
        anchors: BTreeMap::new(),
        may_end_in_block: may_end_in_block(&text),
        budget: arguments.budget,
    };
    reader.document()
}

/// Whether the parser of the tools certainly reads the same in a text. It ends lines at more characters, and has
/// its own rules for comments after quotes, for the escape `\/`, for keys in braces, and for the names of anchors.
fn is_read_alike(text: &str) -> bool {
    const ODD: [char; 5] = ['\u{7f}', '\u{85}', '\u{2028}', '\u{2029}', '\u{feff}'];
    let text = text.strip_prefix('\u{feff}').unwrap_or(text);
    !text.contains(ODD)
        && !["\"#", "'#", ":,", ":]", ":}", "\\/"].iter().any(|it| text.contains(it))
        && words_after(text, '?').chain(words_after(text, ':')).all(str::is_empty)
        && words_after(text, '&').all(|name| name.chars().all(|c| c == '&' || is_of_anchor(c)))
}

/// The rests of the words that begin with `mark`.
fn words_after(text: &str, mark: char) -> impl Iterator<Item = &str> {
    let words = text.split(|c: char| c.is_whitespace() || "[]{},".contains(c));
    words.filter_map(move |word| word.strip_prefix(mark))
}

fn is_of_anchor(c: char) -> bool {
    c.is_ascii_alphanumeric() || "-_".contains(c)
}

/// Whether the last line has no line break, and may be in a block such as that of `a: |`, or start one.
fn may_end_in_block(text: &str) -> bool {
    let last = text.rsplit(['\n', '\r']).next().unwrap_or_default();
    let is_outside = last.starts_with(|c: char| c.is_ascii_alphanumeric() || c == '-')
        && !last.contains(['|', '>']);
    !text.ends_with('\n') && !is_outside
}

struct Reader<'t> {
    parser: Parser<'t, StrInput<'t>>,
    /// The values with anchors, by the number that the parser counts up from 1.
    anchors: BTreeMap<usize, Value>,
    may_end_in_block: bool,
    budget: &'t Budget,
}

impl<'t> Reader<'t> {
    fn next(&mut self) -> Result<Event<'t>, ValueProblem> {
        match self.parser.next_event() {
            Some(Ok((event, _))) => Ok(event),
            Some(Err(error)) => {
                Err(ValueProblem::invalid(format!("the text is not YAML: {error}")))
            }
            None => Err(ValueProblem::invalid("the document is incomplete")),
        }
    }

    fn document(&mut self) -> Outcome {
        let is_start =
            |event: &Event<'_>| matches!(event, Event::StreamStart | Event::DocumentStart(_));
        let mut event = self.next()?;
        while is_start(&event) {
            event = self.next()?;
        }
        let value = self.value(event, 0)?;
        match (self.next()?, self.next()?) {
            (Event::DocumentEnd, Event::StreamEnd) => Ok(value),
            _ => Err(ValueProblem::invalid("the text has more than one document")),
        }
    }

    fn value(&mut self, event: Event<'t>, depth: usize) -> Outcome {
        if depth > DEEPEST {
            return Err(ValueProblem::TooLarge);
        }
        let (anchor, value) = match event {
            // The tools indent such a block in another way.
            Event::Scalar(_, ScalarStyle::Literal | ScalarStyle::Folded, ..) if depth == 0 => {
                return Err(ValueProblem::ToolOnly("a YAML document that is a single block"));
            }
            // The parser adds a line break to a block at the end, and the tools do not.
            Event::Scalar(_, ScalarStyle::Literal | ScalarStyle::Folded, ..)
                if self.may_end_in_block =>
            {
                return Err(ValueProblem::ToolOnly("YAML with a block and no final line break"));
            }
            Event::Scalar(.., Some(_))
            | Event::SequenceStart(_, Some(_))
            | Event::MappingStart(_, Some(_)) => {
                return Err(ValueProblem::ToolOnly("a YAML value with a tag"));
            }
            Event::Scalar(text, style, anchor, None) => (anchor, scalar(&text, style)?),
            Event::SequenceStart(anchor, None) => (anchor, self.sequence(depth + 1)?),
            Event::MappingStart(anchor, None) => (anchor, self.mapping(depth + 1)?),
            Event::Alias(anchor) => return self.alias(anchor, depth),
            Event::Nothing
            | Event::StreamStart
            | Event::StreamEnd
            | Event::DocumentStart(_)
            | Event::DocumentEnd
            | Event::SequenceEnd
            | Event::MappingEnd => {
                return Err(ValueProblem::invalid("the document has no value"));
            }
        };
        // Both may have the same name, which the tools give to the outer one and the parser to the inner one.
        if anchor > 0 && self.anchors.range(anchor..).next().is_some() {
            return Err(ValueProblem::ToolOnly("a YAML anchor inside another one"));
        }
        self.anchors.insert(anchor, value.clone());
        Ok(value)
    }

    /// The value that an alias refers to.
    fn alias(&self, anchor: usize, depth: usize) -> Outcome {
        let value = self.anchors.get(&anchor).cloned();
        let value = value.ok_or_else(|| ValueProblem::invalid("a value contains itself"))?;
        self.budget.charge(value.size().bytes)?;
        if depth + value.size().depth > DEEPEST {
            return Err(ValueProblem::TooLarge);
        }
        Ok(value)
    }

    fn sequence(&mut self, depth: usize) -> Outcome {
        let mut items = Vec::new();
        loop {
            let event = self.next()?;
            if event == Event::SequenceEnd {
                return Ok(Value::tuple(items));
            }
            items.push(self.value(event, depth)?);
        }
    }

    fn mapping(&mut self, depth: usize) -> Outcome {
        let mut members = Vec::new();
        loop {
            let event = self.next()?;
            if event == Event::MappingEnd {
                return Ok(Value::object(members));
            }
            if matches!(event, Event::Alias(_)) {
                return Err(ValueProblem::ToolOnly("a YAML alias as a key"));
            }
            let key = self.value(event, depth)?.as_text();
            let key = key.ok_or_else(|| ValueProblem::invalid("a key is not a string"))?;
            let event = self.next()?;
            let value = self.value(event, depth)?;
            if &*key == MERGE {
                if value.as_sequence().is_some() {
                    // Only newer versions of the tools accept several maps.
                    return Err(ValueProblem::ToolOnly("a merged list of maps"));
                }
                let merged = value.as_mapping();
                let (_, merged) = merged
                    .ok_or_else(|| ValueProblem::invalid("the value of `<<` must be a map"))?;
                members.extend(merged.iter().map(|(key, value)| (Arc::clone(key), value.clone())));
            } else {
                members.push((key, value));
            }
        }
    }
}

fn scalar(text: &str, style: ScalarStyle) -> Outcome {
    // For the tools, a block can be a number or null, too.
    let is_quoted = matches!(style, ScalarStyle::SingleQuoted | ScalarStyle::DoubleQuoted);
    if is_quoted { Ok(text.into()) } else { plain(text) }
}

/// The value of a text without quotes.
fn plain(text: &str) -> Outcome {
    Ok(match text {
        "" | "~" | "null" | "Null" | "NULL" => Value::Null,
        "y" | "Y" | "yes" | "Yes" | "YES" | "on" | "On" | "ON" | "true" | "True" | "TRUE" => {
            true.into()
        }
        "n" | "N" | "no" | "No" | "NO" | "off" | "Off" | "OFF" | "false" | "False" | "FALSE" => {
            false.into()
        }
        _ => match number(text)? {
            Some(number) => number.into(),
            None => timestamp(text)?.into(),
        },
    })
}

fn number(text: &str) -> Result<Option<Number>, ValueProblem> {
    let whole = |prefix: &str, radix| {
        let digits = text.strip_prefix(prefix).filter(|it| !it.starts_with('+'))?;
        u64::from_str_radix(digits, radix).ok()
    };
    let whole = whole("0x", 16).or_else(|| whole("0o", 8));
    let decimal = whole.map_or_else(|| text.to_owned(), |number| number.to_string());
    let is_number = decimal.bytes().all(|byte| b"+-.eE0123456789".contains(&byte))
        && decimal.parse::<f64>().is_ok();
    if is_number {
        let number = Number::parse(&decimal);
        return number.map(Some).ok_or(ValueProblem::ToolOnly("this YAML number"));
    }
    match text.trim_start_matches(['+', '-']) {
        ".inf" | ".Inf" | ".INF" | ".nan" | ".NaN" | ".NAN" => {
            Err(ValueProblem::invalid(format!("`{text}` is not a finite number")))
        }
        _ => Ok(None),
    }
}

/// Adds a time to dates and a time zone to times. Other texts stay as they are.
fn timestamp(text: &str) -> Result<String, ValueProblem> {
    let (date, time) = text.split_at(text.find(['T', 't', ' ']).unwrap_or(text.len()));
    let mut parts = date.split('-').map(|part| (part.len(), part.parse::<u16>()));
    let parts = (parts.next(), parts.next(), parts.next(), parts.next());
    let (Some((4, Ok(year))), Some((1..=2, Ok(month))), Some((1..=2, Ok(day))), None) = parts
    else {
        return Ok(text.to_owned());
    };
    if date.contains('+') || !(1..=days(year, month)).contains(&day) {
        return Ok(text.to_owned());
    }
    let in_utc = || time.strip_prefix('T')?.strip_suffix('Z');
    let clock = match time {
        "" => Some("00:00:00"),
        _ => time.strip_prefix(' ').or_else(in_utc),
    };
    if let Some(clock) = clock.filter(|it| is_clock(it)) {
        return Ok(format!("{year:04}-{month:02}-{day:02}T{clock}Z"));
    }
    let clock = time.trim_start_matches(['T', 't', ' ']);
    if clock.starts_with(|c: char| c.is_ascii_digit()) {
        return Err(ValueProblem::ToolOnly("this YAML timestamp"));
    }
    Ok(text.to_owned())
}

/// Whether a text is a time such as `10:00:00`.
fn is_clock(text: &str) -> bool {
    let parts = text.split(':').zip([24, 60, 60]);
    let is_part = |(part, end): (&str, u8)| {
        part.len() == 2 && part.parse::<u8>().is_ok_and(|number| number < end)
    };
    text.len() == 8 && !text.contains('+') && parts.map(is_part).eq([true; 3])
}

fn days(year: u16, month: u16) -> u16 {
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
        for (text, style, expected) in [
            ("+1", ScalarStyle::Folded, "1"),
            ("No", ScalarStyle::Literal, "false"),
            ("+1\n", ScalarStyle::Literal, "+1\n"),
            ("+1", ScalarStyle::SingleQuoted, "+1"),
        ] {
            assert_eq!(&*scalar(text, style).unwrap().as_text().unwrap(), expected);
        }
    }

    #[test]
    fn texts_that_the_tools_may_read_in_another_way_have_no_value() {
        for text in ["a: b", "a: |\n  x\n", "- 1 # x\n", "- |\n  a\n- b", "a: &b-1 x && y?z=1&w"] {
            assert!(is_read_alike(text), "{text}");
        }
        for text in [
            "# b\u{2028}a: c\n",
            "a\n\u{feff}",
            "\"a\"#x\n",
            "a: &x:y 1",
            "[?d]",
            "{c:}",
            "[!!str :1]",
        ] {
            assert!(!is_read_alike(text), "{text}");
        }
    }
}
