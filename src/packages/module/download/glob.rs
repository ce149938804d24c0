//! Patterns for one name in the subdirectory of a module source, as the tools read them.
//!
//! A package can have both `a` and `[a]`. A check that reads a pattern differently from the tools
//! looks at the wrong one. Libraries for patterns differ from the tools in `{a,b}`, `[!a]` and
//! `[a\]]`.

use std::iter::Peekable;
use std::ops::RangeInclusive;
use std::str::Chars;

/// `*` is any text, `?` any character, and `[a-z]` or `[^a-z]` one of a set. `\` escapes a
/// character.
#[derive(Debug)]
pub(super) struct Glob(Vec<GlobToken>);

#[derive(Debug)]
enum GlobToken {
    AnyText,
    OneOf(Vec<RangeInclusive<char>>),
    NoneOf(Vec<RangeInclusive<char>>),
}

impl Glob {
    /// Parses a pattern; `None` if it is malformed.
    pub(super) fn parse(text: &str) -> Option<Self> {
        let mut parts = Vec::new();
        let mut rest = text.chars().peekable();
        while let Some(c) = rest.next() {
            parts.push(match c {
                '*' => GlobToken::AnyText,
                '?' => GlobToken::NoneOf(Vec::new()),
                '[' if rest.next_if_eq(&'^').is_some() => {
                    GlobToken::NoneOf(parse_ranges(&mut rest)?)
                }
                '[' => GlobToken::OneOf(parse_ranges(&mut rest)?),
                '\\' => GlobToken::literal(rest.next()?),
                _ => GlobToken::literal(c),
            });
        }

        Some(Self(parts))
    }

    pub(super) fn is_match(&self, name: &str) -> bool {
        let mut parts = &self.0[..];
        let mut rest = name.chars();
        // The point to backtrack to: the tokens and the text after the last `*`.
        let mut retry = None;

        loop {
            if let [GlobToken::AnyText, after @ ..] = parts {
                parts = after;
                retry = Some((parts, rest.clone()));
                continue;
            }

            let Some(c) = rest.next() else { return parts.is_empty() };
            match (parts.split_first(), &mut retry) {
                (Some((part, after)), _) if part.matches(c) => parts = after,
                (_, Some((after, from))) => {
                    from.next();
                    parts = *after;
                    rest = from.clone();
                }
                (_, None) => return false,
            }
        }
    }
}

impl GlobToken {
    fn literal(c: char) -> Self {
        Self::OneOf(vec![c..=c])
    }

    fn matches(&self, c: char) -> bool {
        match self {
            Self::AnyText => true,
            Self::OneOf(ranges) => ranges.iter().any(|range| range.contains(&c)),
            Self::NoneOf(ranges) => !ranges.iter().any(|range| range.contains(&c)),
        }
    }
}

/// Reads a set up to its `]`.
fn parse_ranges(rest: &mut Peekable<Chars<'_>>) -> Option<Vec<RangeInclusive<char>>> {
    /// Limits the time for a match, since a character is compared with each range.
    const MAX_RANGES: usize = 100;

    let next_bound = |rest: &mut Peekable<Chars<'_>>| match rest.next()? {
        '-' | ']' => None,
        '\\' => rest.next(),
        c => Some(c),
    };

    let mut ranges = Vec::new();
    while ranges.len() < MAX_RANGES {
        let first = next_bound(rest)?;
        let last = if rest.next_if_eq(&'-').is_some() { next_bound(rest)? } else { first };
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
    fn patterns_match_as_in_terraform() {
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
            let parsed = Glob::parse(pattern).unwrap();
            assert!(parsed.is_match(matching), "{pattern}");
            assert!(!parsed.is_match(other), "{pattern}");
        }

        for malformed in ["[", "[]", "[]a]", "[a-]", "[-a]", "[^]", "a\\"] {
            assert!(Glob::parse(malformed).is_none(), "{malformed}");
        }
    }
}
