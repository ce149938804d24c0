//! Edits the text of a constraint, and keeps its style.

use provender_foundation::version::ModuleVersion;

/// Whether `<` and `<=` terms may be raised.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum UpperBounds {
    Keep,
    Raise,
}

/// The constraint `text` of a provider or module, moved to `target` in the same style. Lower bounds
/// and exclusions stay, so the result may still not allow `target`.
pub(super) fn rewrite_constraint(text: &str, target: &ModuleVersion, upper: UpperBounds) -> String {
    let rewrite = |term: &str| {
        let (operator, number, written) = split_term(term)?;
        Some(term.replacen(number, &new_number(operator, &written, target, upper)?, 1))
    };

    let terms = text.split(',').map(|term| rewrite(term).unwrap_or_else(|| term.to_owned()));
    terms.collect::<Vec<_>>().join(",")
}

/// The constraint `text` with the lower bounds that exclude `target` lowered to it.
pub(super) fn lower_minimums(text: &str, target: &ModuleVersion) -> String {
    let lower = |term: &str| {
        let (operator, number, written) = split_term(term)?;
        let excludes = match operator {
            ">=" => target.cmp_precedence(&written).is_lt(),
            ">" => target.cmp_precedence(&written).is_le(),
            _ => false,
        };
        excludes.then(|| term.replacen(operator, ">=", 1).replacen(number, &target.to_string(), 1))
    };

    let terms = text.split(',').map(|term| lower(term).unwrap_or_else(|| term.to_owned()));
    terms.collect::<Vec<_>>().join(",")
}

/// The constraint `text` with the further term `< limit`. Its own terms stay, so that
/// [`without_passed_bound`] can restore it.
pub(super) fn with_upper_bound(text: &str, limit: &ModuleVersion) -> String {
    format!("{}, < {}", text.trim_end(), limit.normalized())
}

/// The constraint `text` without a bound from [`with_upper_bound`] that excludes `target`.
///
/// Such a bound is the last term, has a whole version, and follows a term that also ends the range.
/// Raising it would hold back every later release, long after its reason is gone.
pub(super) fn without_passed_bound<'t>(text: &'t str, target: &ModuleVersion) -> &'t str {
    let Some((earlier, last)) = text.rsplit_once(',') else { return text };
    let Some(("<", _, limit)) = split_term(last) else { return text };

    // For a module, `~> 1` allows all later major versions.
    let ends_range = |(operator, _, version): (&str, &str, ModuleVersion)| {
        operator.starts_with('<') || (operator == "~>" && version.segment_count() > 1)
    };
    let is_added =
        limit.segment_count() >= 3 && earlier.split(',').filter_map(split_term).any(ends_range);

    if is_added && target.total_cmp(&limit).is_ge() { earlier } else { text }
}

/// The highest version that `text` names as a minimum.
pub(super) fn lower_bound(text: &str) -> Option<ModuleVersion> {
    let terms = text.split(',').filter_map(split_term);
    let bounds = terms.filter(|(operator, ..)| !operator.starts_with(['<', '!']));
    bounds.map(|(_, _, version)| version).max_by(ModuleVersion::total_cmp)
}

/// The operator of a term, and its version as written and parsed. A `v` is part of neither.
fn split_term(term: &str) -> Option<(&str, &str, ModuleVersion)> {
    let (operator, number) = term.split_at(term.find(|c: char| c.is_ascii_digit())?);
    let number = number.trim_end();
    Some((operator.trim_end_matches('v').trim(), number, number.parse().ok()?))
}

/// The number that replaces `written` after `operator`, or `None` if the term stays as it is.
fn new_number(
    operator: &str,
    written: &ModuleVersion,
    target: &ModuleVersion,
    upper: UpperBounds,
) -> Option<String> {
    let order = target.total_cmp(written);
    let count = written.segment_count();
    let mut numbers = target.numbers().to_vec();
    let may_raise = upper == UpperBounds::Raise;

    let is_exact = match operator {
        "" | "=" if order.is_ne() => true,
        "<=" if may_raise && order.is_gt() => true,
        "~>" if order.is_ne() => false,
        "<" if may_raise && order.is_ge() => {
            // `< 6.0` ends at a major version, and `< 5.3` at a minor version.
            let last = written.numbers().iter().rposition(|number| *number != 0)?;
            numbers.resize(last + 1, 0);
            numbers[last] += 1;
            false
        }
        _ => return None,
    };

    numbers.resize(count, 0);
    let text = numbers.iter().map(u64::to_string).collect::<Vec<_>>().join(".");

    let needs_full_version =
        is_exact && text.parse::<ModuleVersion>().ok()?.normalized() != target.normalized();
    Some(if needs_full_version { target.to_string() } else { text })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn added_bound_stays_until_a_release_passes_it() {
        let version = |text: &str| text.parse::<ModuleVersion>().unwrap();

        for (text, expected) in [
            ("~> 2.0", "~> 2.0, < 2.1.0"),
            (">= 1.0, < 3.0", ">= 1.0, < 3.0, < 2.1.0"),
            ("<= 2.5,!= 1.2", "<= 2.5,!= 1.2, < 2.1.0"),
        ] {
            assert_eq!(with_upper_bound(text, &version("2.1")), expected);
            assert_eq!(without_passed_bound(expected, &version("2.0.9")), expected);
            assert_eq!(without_passed_bound(expected, &version("2.1.0")), text);
        }
    }

    #[test]
    fn bound_of_the_user_is_not_removed() {
        for text in
            ["< 2.1.0", ">= 1.0.0, < 2.0.0", "~> 1, < 2.0.0", "~> 1.0, < 1.5", "~> 1.0, <= 1.5.0"]
        {
            assert_eq!(without_passed_bound(text, &"3.0.0".parse().unwrap()), text);
        }
    }

    #[test]
    fn constraint_keeps_its_style() {
        use UpperBounds::{Keep, Raise};

        for (text, target, upper, expected) in [
            ("5.1.0", "5.10.2", Keep, "5.10.2"),
            (" =  5.1.0 ,", "5.10.2", Keep, " =  5.10.2 ,"),
            ("v5.1.0", "5.10.2", Keep, "v5.10.2"),
            ("5.1", "5.3.0", Keep, "5.3"),
            ("5.1", "5.3.1", Keep, "5.3.1"),
            ("5.1.0", "4.0.0", Keep, "4.0.0"),
            ("5.1.0", "6.0.0-rc1", Keep, "6.0.0-rc1"),
            ("6.0.0-rc1", "6.0.0", Keep, "6.0.0"),
            ("~> 5", "6.3.1", Keep, "~> 6"),
            ("~>5.1", "5.3.1", Keep, "~>5.3"),
            ("~> 5.1.0", "5.3.1", Keep, "~> 5.3.1"),
            (">= 5.1", "6.3.1", Raise, ">= 5.1"),
            ("~> 5.1, != 5.2.0", "5.3.1", Keep, "~> 5.3, != 5.2.0"),
            (">= 5.1, < 6.0", "6.3.1", Keep, ">= 5.1, < 6.0"),
            (">= 5.1, < 6.0", "5.3.1", Raise, ">= 5.1, < 6.0"),
            (">= 5.1, < 6.0", "6.0.0", Raise, ">= 5.1, < 7.0"),
            ("< 5.3.0", "6.3.1", Raise, "< 6.4.0"),
            ("<= 5.3", "6.3.1", Raise, "<= 6.3.1"),
            ("", "6.3.1", Raise, ""),
        ] {
            let actual = rewrite_constraint(text, &target.parse().unwrap(), upper);
            assert_eq!(actual, expected, "{text} to {target}");
        }
    }
}
