//! Patterns for one name in the subdirectory of a module source, as the tools read them.
//!
//! A package can have both `a` and `[a]`. A check that reads a pattern in another way than the tools looks at
//! the wrong one. Libraries for patterns differ from the tools in `{a,b}`, `[!a]` and `[a\]]`.

use std::iter::Peekable;
use std::ops::RangeInclusive;
use std::str::Chars;

/// `*` is any text, `?` any character, and `[a-z]` or `[^a-z]` one of a set. `\` escapes a character.
#[derive(Debug)]
pub(super) struct NamePattern(Vec<Part>);

#[derive(Debug)]
enum Part {
    AnyText,
    OneOf(Vec<RangeInclusive<char>>),
    NoneOf(Vec<RangeInclusive<char>>),
}

impl NamePattern {
    /// `None` if the pattern is malformed.
    pub(super) fn parse(text: &str) -> Option<Self> {
        let (mut parts, mut rest) = (Vec::new(), text.chars().peekable());
        while let Some(c) = rest.next() {
            parts.push(match c {
                '*' => Part::AnyText,
                '?' => Part::NoneOf(Vec::new()),
                '[' if rest.next_if_eq(&'^').is_some() => Part::NoneOf(ranges(&mut rest)?),
                '[' => Part::OneOf(ranges(&mut rest)?),
                '\\' => Part::only(rest.next()?),
                _ => Part::only(c),
            });
        }
        Some(Self(parts))
    }

    pub(super) fn is_match(&self, name: &str) -> bool {
        let (mut parts, mut rest) = (&self.0[..], name.chars());
        // What follows the last `*`.
        let mut retry = None;
        loop {
            if let [Part::AnyText, after @ ..] = parts {
                parts = after;
                retry = Some((parts, rest.clone()));
                continue;
            }
            let Some(c) = rest.next() else { return parts.is_empty() };
            match (parts.split_first(), &mut retry) {
                (Some((part, after)), _) if part.takes(c) => parts = after,
                (_, Some((after, from))) => {
                    from.next();
                    (parts, rest) = (after, from.clone());
                }
                (_, None) => return false,
            }
        }
    }
}

impl Part {
    fn only(c: char) -> Self {
        Self::OneOf(vec![c..=c])
    }

    fn takes(&self, c: char) -> bool {
        match self {
            Self::AnyText => true,
            Self::OneOf(ranges) => ranges.iter().any(|range| range.contains(&c)),
            Self::NoneOf(ranges) => !ranges.iter().any(|range| range.contains(&c)),
        }
    }
}

/// Reads a set up to its `]`.
fn ranges(rest: &mut Peekable<Chars<'_>>) -> Option<Vec<RangeInclusive<char>>> {
    /// A name is compared with each of them.
    const MOST: usize = 100;
    let end = |rest: &mut Peekable<Chars<'_>>| match rest.next()? {
        '-' | ']' => None,
        '\\' => rest.next(),
        c => Some(c),
    };
    let mut ranges = Vec::new();
    while ranges.len() < MOST {
        let first = end(rest)?;
        let last = if rest.next_if_eq(&'-').is_some() { end(rest)? } else { first };
        ranges.push(first..=last);
        if rest.next_if_eq(&']').is_some() {
            return Some(ranges);
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patterns_mean_what_they_mean_to_the_tools() {
        for (pattern, matching, other) in [
            ("a*b?", "axbbé", "axb"),
            ("**a", "a", "ab"),
            ("[a]", "a", "[a]"),
            ("[^a-c]", "d", "b"),
            ("[!a]", "!", "b"),
            (r"[a\]]", "]", r"\]"),
            (r"\a", "a", r"\a"),
            (r"\*", "*", "a"),
            ("{a,b}*", "{a,b}", "a"),
        ] {
            let parsed = NamePattern::parse(pattern).unwrap();
            assert!(parsed.is_match(matching), "{pattern}");
            assert!(!parsed.is_match(other), "{pattern}");
        }
        for malformed in ["[", "[]", "[]a]", "[a-]", "[-a]", "[^]", "a\\"] {
            assert!(NamePattern::parse(malformed).is_none(), "{malformed}");
        }
    }
}
