//! The order of prereleases in the tools (facts/providers 11.2).
//!
//! It follows semantic versioning, with one defect: when the parts are compared pairwise, the side
//! that runs out of parts first is lower even if the current parts differ, so `z` comes before
//! `a.a`. The defect is reproduced, because the tools select versions by this order.

use std::cmp::Ordering;

/// Compares two prereleases. An empty text is a release, which is highest.
pub(super) fn compare_prereleases(one: &str, other: &str) -> Ordering {
    match (one.is_empty(), other.is_empty()) {
        (true, true) => Ordering::Equal,
        (true, false) => Ordering::Greater,
        (false, true) => Ordering::Less,
        (false, false) => sort_keys(one).cmp(sort_keys(other)),
    }
}

/// One step of the comparison. Whether more parts follow is compared before the part itself.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct SortKey<'t> {
    has_more: bool,
    part: PrereleasePart<'t>,
}

/// Numbers are lower than words, and are compared by length, then as text.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum PrereleasePart<'t> {
    Number(usize, &'t str),
    Alphanumeric(&'t str),
}

fn sort_keys(text: &str) -> impl Iterator<Item = SortKey<'_>> {
    let mut parts = text.split('.').peekable();
    std::iter::from_fn(move || {
        let part = parts.next()?;
        Some(SortKey { has_more: parts.peek().is_some(), part: classify(part) })
    })
}

fn classify(part: &str) -> PrereleasePart<'_> {
    if !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_digit()) {
        PrereleasePart::Number(part.len(), part)
    } else {
        PrereleasePart::Alphanumeric(part)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn prerelease_order_matches_the_tools() {
        let ascending = [
            "1", "2", "01", "10", "Beta1", "a", "alpha", "beta1", "beta10", "beta2", "z", "1.0",
            "a.a", "a.1.1", "",
        ];

        for pair in ascending.windows(2) {
            let lower = pair[0];
            let higher = pair[1];
            assert_eq!(compare_prereleases(lower, higher), Ordering::Less, "{lower} {higher}");
            assert_eq!(compare_prereleases(higher, lower), Ordering::Greater, "{higher} {lower}");
        }
    }
}
