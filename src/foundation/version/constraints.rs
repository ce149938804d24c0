//! Version constraints: parsing, canonical text, matching and selection (facts/providers 11.3 to
//! 11.9).

use std::collections::BTreeSet;
use std::fmt;
use std::str::FromStr;

use crate::diagnostic::ParseError;
use crate::version::constraint::{Constraint, ConstraintOp, Prereleases};
use crate::version::provider_version::Version;
use crate::version::scan::{ScanError, VersionParts, scan};

/// The maximum number of terms in one text. A lock file combines the terms of all modules.
const MAX_TERMS: usize = 1000;

/// Terms that must all be satisfied. Without terms, any version is allowed.
///
/// `Display` prints the canonical text used in lock files, which parses back to equivalent terms.
///
/// # Examples
///
/// ```
/// use provender_foundation::version::{Version, VersionConstraints};
///
/// let constraints: VersionConstraints = "~> 5.1, != 5.3.0".parse()?;
/// let available: [Version; 4] =
///     ["5.2.0".parse()?, "5.3.0".parse()?, "5.9.0-beta1".parse()?, "6.0.0".parse()?];
///
/// // The newer ones are excluded, a prerelease, and out of range.
/// assert_eq!(constraints.select(&available), Some(&available[0]));
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Debug, Clone, PartialEq, Eq, Hash, Default)]
pub struct VersionConstraints {
    terms: Vec<Constraint>,
}

impl VersionConstraints {
    /// The constraint that only `version` satisfies, including its build metadata.
    pub fn exactly(version: &Version) -> Self {
        let [major, minor, patch] = version.numbers();
        let term = Constraint {
            op: ConstraintOp::Equal,
            major,
            minor: Some(minor),
            patch: Some(patch),
            pre: version.pre().clone(),
            meta: version.meta().clone(),
        };
        Self { terms: vec![term] }
    }

    /// Whether there are no terms, as for a requirement without `version`.
    pub fn is_empty(&self) -> bool {
        self.terms.is_empty()
    }

    /// The terms in the order in which they were written.
    pub fn terms(&self) -> &[Constraint] {
        &self.terms
    }

    /// Adds the terms of another constraint, so that a version must satisfy all of them (facts
    /// 11.9).
    pub fn add(&mut self, other: &Self) {
        self.terms.extend_from_slice(&other.terms);
    }

    /// The terms that `other` does not have.
    #[must_use]
    pub fn without(&self, other: &Self) -> Self {
        let terms = self.terms.iter().filter(|term| !other.terms.contains(term));
        Self { terms: terms.cloned().collect() }
    }

    /// Whether `version` is allowed. 0.0.0 never is (facts/providers 11.9).
    pub fn allows(&self, version: &Version, prereleases: Prereleases) -> bool {
        self.matching([version], prereleases).next().is_some()
    }

    /// The only version that is allowed, if a term names one with `=`.
    pub fn exact_version(&self) -> Option<Version> {
        let version = self.terms.iter().find(|term| term.op == ConstraintOp::Equal)?.boundary();
        self.allows(&version, Prereleases::ExactOnly).then_some(version)
    }

    /// Whether any version above `version` is allowed, published or not.
    pub fn allows_newer_than(&self, version: &Version) -> bool {
        let candidates = self.lowest_candidates(version);
        self.matching(&candidates, Prereleases::ExactOnly)
            .any(|allowed| allowed.is_newer_than(version))
    }

    /// Whether the terms exclude each other, whatever is published.
    pub fn is_contradictory(&self) -> bool {
        !self.lowest_candidates(&Version::new(0, 0, 0)).iter().any(|version| {
            self.allows(version, Prereleases::ExactOnly) || self.rejects_only_as_zero(version)
        })
    }

    /// A few versions to test in place of all possible versions. If any version above `version` is
    /// allowed, the lowest one is among them, since it equals or directly follows `version` or the
    /// version in a term.
    fn lowest_candidates(&self, version: &Version) -> Vec<Version> {
        let mut candidates: Vec<_> = self.terms.iter().map(Constraint::boundary).collect();
        candidates.push(version.clone());

        for [major, minor, patch] in candidates.iter().map(Version::numbers).collect::<Vec<_>>() {
            candidates.extend([
                Version::new(major, minor, patch),
                Version::new(major, minor, patch.saturating_add(1)),
                Version::new(major, minor.saturating_add(1), 0),
                Version::new(major.saturating_add(1), 0, 0),
            ]);
        }

        candidates
    }

    /// Whether `version` is 0.0.0, and only that keeps it from being allowed.
    pub fn rejects_only_as_zero(&self, version: &Version) -> bool {
        let matches = |term: &Constraint| term.matches(version, Prereleases::ExactOnly);
        version.is_unspecified() && self.terms.iter().all(matches)
    }

    /// The allowed versions of `available`, in the same order.
    pub fn matching<'v>(
        &self,
        available: impl IntoIterator<Item = &'v Version>,
        prereleases: Prereleases,
    ) -> impl Iterator<Item = &'v Version> {
        // All terms have to hold, so only the first `=` can select a prerelease.
        let exact = self.terms.iter().find(|term| term.op == ConstraintOp::Equal);
        let exact = exact.map(Constraint::boundary);
        let may_match = move |version: &Version| {
            prereleases == Prereleases::Included
                || !version.is_prerelease()
                || exact.as_ref() == Some(version)
        };

        available.into_iter().filter(move |version| {
            !version.is_unspecified()
                && may_match(version)
                && self.terms.iter().all(|term| term.matches(version, prereleases))
        })
    }

    /// The allowed versions of `available` in ascending order. Versions that differ only in build
    /// metadata are ordered by it, whereas their order in the tools is random
    /// (facts/providers 11.7).
    pub fn allowed<'v>(
        &self,
        available: impl IntoIterator<Item = &'v Version>,
        prereleases: Prereleases,
    ) -> Vec<&'v Version> {
        let mut allowed: Vec<&Version> = self.matching(available, prereleases).collect();
        allowed.sort();
        allowed
    }

    /// The newest allowed version of `available`, by the tools' rule for prereleases.
    pub fn select<'v>(
        &self,
        available: impl IntoIterator<Item = &'v Version>,
    ) -> Option<&'v Version> {
        self.allowed(available, Prereleases::ExactOnly).pop()
    }
}

impl FromStr for VersionConstraints {
    type Err = ParseError;

    fn from_str(text: &str) -> Result<Self, ParseError> {
        let trimmed = text.trim();
        if trimmed.is_empty() {
            return Ok(Self::default());
        }

        // A trailing comma is allowed, but a leading or double comma is not (facts/providers 11.3).
        let term_list = trimmed.strip_suffix(',').unwrap_or(trimmed);
        if term_list.split(',').nth(MAX_TERMS).is_some() {
            return Err(invalid(text, "it has too many terms"));
        }

        let terms = term_list.split(',').map(|term| parse_term(text, term.trim()));
        Ok(Self { terms: terms.collect::<Result<_, _>>()? })
    }
}

/// Parses `[OPERATOR][one space]VERSION`, which is a `term` of the constraint `text`.
fn parse_term(text: &str, term: &str) -> Result<Constraint, ParseError> {
    if term.is_empty() {
        return Err(invalid(text, "there is no term before a comma"));
    }

    let (op, rest) = ConstraintOp::split(term);
    let number = rest.strip_prefix(' ').unwrap_or(rest);
    let scanned = scan(number).map_err(|problem| term_error(text, term, number, problem))?;
    Ok(build_term(op, &scanned))
}

/// Builds the term. The meaning of `~>` depends on how many numbers were written
/// (facts/providers 11.5).
fn build_term(op: ConstraintOp, scanned: &VersionParts) -> Constraint {
    let is_patch = op == ConstraintOp::PessimisticMinor && scanned.numbers.len() == 3;
    let op = if is_patch { ConstraintOp::PessimisticPatch } else { op };

    // Before a prerelease or build part, missing numbers are zero.
    let has_suffix = !scanned.pre.is_empty() || !scanned.meta.is_empty();
    let default_number = has_suffix.then_some(0);

    Constraint {
        op,
        major: scanned.number(0).unwrap_or(0),
        minor: scanned.number(1).or(default_number),
        patch: scanned.number(2).or(default_number),
        pre: scanned.pre.clone(),
        meta: scanned.meta.clone(),
    }
}

impl fmt::Display for VersionConstraints {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Terms are ordered by boundary, then by operator (facts/providers 11.8). Those that are equal
        // once missing numbers are filled in have one text.
        let terms = self.terms.iter().map(|term| (term.boundary(), term.op, term.to_string()));
        let texts: Vec<_> =
            terms.collect::<BTreeSet<_>>().into_iter().map(|(_, _, text)| text).collect();
        f.write_str(&texts.join(", "))
    }
}

/// Why a text is not a version constraint.
pub type ConstraintsError = ParseError;

fn invalid(text: &str, problem: &str) -> ParseError {
    ParseError::new(format!("`{text}` is not a version constraint: {problem}"))
}

/// The operators of other tools, with Terraform's equivalents.
const UNSUPPORTED_OPERATORS: [(&str, &str); 7] =
    [("==", "="), ("=>", ">="), ("=<", "<="), ("^", "~>"), ("~", "~>"), ("≥", ">="), ("≤", "<=")];

/// Recognises common mistakes in a `term` of `text`. `number` is the rest of the term after the
/// operator.
fn term_error(text: &str, term: &str, number: &str, problem: ScanError) -> ParseError {
    let error = |description: &str| invalid(text, &format!("`{term}` {description}"));

    // `~>` is valid, although it starts with the unsupported `~`.
    let unsupported = UNSUPPORTED_OPERATORS.iter().find(|(symbol, _)| term.starts_with(symbol));
    if let Some((_, replacement)) = unsupported
        && !term.starts_with("~>")
    {
        let hint = format!("use `{replacement}` instead");
        return error("has an operator that Terraform lacks").hint(hint);
    }

    // The order matters: leading whitespace would also pass for a separator between terms, and
    // `v1 v2` needs a comma before its prefix is worth a hint.
    if number.starts_with(char::is_whitespace) {
        return error("has more than one space after its operator");
    }
    if number.contains('|') {
        return error("is more than one term")
            .hint("Terraform does not support alternatives; use a range, e.g. `>= 1.0, < 3.0`");
    }
    if number.contains(char::is_whitespace) {
        return error("is more than one term")
            .hint("separate terms with commas, e.g. `>= 1.0, < 2.0`");
    }
    if problem == ScanError::VPrefix {
        return error("has a `v` before its number").hint("remove the `v`");
    }
    if number.split('.').any(|part| matches!(part, "*" | "x" | "X")) {
        return error("has a wildcard instead of a number")
            .hint("use `~> 1.2.0` for `1.2.*` and `~> 1.0` for `1.*`, or no constraint for `*`");
    }
    error(&problem.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::diagnostic::Classify as _;
    use crate::version::constraints::VersionConstraints;

    fn constraints(text: &str) -> VersionConstraints {
        text.parse().unwrap()
    }

    fn version(text: &str) -> Version {
        text.parse().unwrap()
    }

    #[test]
    fn newer_version_is_found_from_the_terms_alone() {
        for (text, expected) in [
            ("", true),
            ("~> 1.6", true),
            ("> 1.5.0, < 1.5.2", true),
            (">= 2.0, != 2.0.0", true),
            ("2.0.0-rc1", true),
            ("~> 1.4.0", false),
            ("<= 1.5.0", false),
            (">= 2.0, < 1.0", false),
        ] {
            assert_eq!(constraints(text).allows_newer_than(&version("1.5.0")), expected, "{text}");
        }
    }

    #[test]
    fn canonical_text_is_a_fixed_point() {
        let cases = [
            ("", ""),
            (">=1,<2.0,", ">= 1.0.0, < 2.0.0"),
            ("~>1", "~> 1.0"),
            ("= 1.2", "1.2.0"),
            ("~> 1-beta", "~> 1.0-beta"),
            ("!=2, >1, >1.0", "> 1.0.0, != 2.0.0"),
        ];

        for (text, canonical) in cases {
            assert_eq!(constraints(text).to_string(), canonical);
            assert_eq!(constraints(canonical).to_string(), canonical);
        }
    }

    #[test]
    fn exact_constraint_names_one_version() {
        for text in ["1.2.3", "1.0.0-rc.1+b", "18446744073709551615.0.0"] {
            let exact = VersionConstraints::exactly(&version(text));
            assert_eq!(exact.to_string(), text);
            assert!(exact.allows(&version(text), Prereleases::ExactOnly));
        }

        let zero = VersionConstraints::exactly(&version("0.0.0"));
        assert!(!zero.allows(&version("0.0.0"), Prereleases::Included));
    }

    #[test]
    fn included_prereleases_follow_precedence_but_not_into_the_next_release() {
        let cases = [
            ("~> 1.0", "1.0.0-beta1", false),
            ("~> 1.0", "1.1.0-beta1", true),
            ("~> 1.0", "2.0.0-beta1", false),
            ("~> 1.0.0-a", "1.0.0-beta1", true),
            ("~> 1.0.0", "1.1.0-beta1", false),
            (">= 1.0.0", "2.0.0-beta1", true),
            ("< 2.0.0", "2.0.0-beta1", true),
            ("> 1.0.0-a", "1.0.0", true),
            ("1.0.0", "1.0.0-beta1", false),
            ("!= 1.0.0", "1.0.0-beta1", true),
            ("", "1.0.0-beta1", true),
        ];

        for (text, candidate, expected) in cases {
            let candidate = version(candidate);
            let allowed = constraints(text).allows(&candidate, Prereleases::Included);
            assert_eq!(allowed, expected, "{text} {candidate}");
        }
    }

    #[test]
    fn both_constraints_must_hold() {
        let mut both = constraints(">= 1.0");
        both.add(&constraints("< 2.0"));
        let available = ["0.9.0", "1.5.0", "2.0.0"].map(version);

        assert_eq!(both.select(&available), Some(&available[1]));
    }

    #[test]
    fn selection_among_build_metadata_does_not_depend_on_order() {
        let mut available = ["1.0.0+a", "1.0.0+c", "1.0.0+b"].map(version);
        for _ in 0..3 {
            available.rotate_left(1);
            let selected = VersionConstraints::default().select(&available);
            assert_eq!(selected.unwrap().meta().as_str(), "c");
        }
    }

    #[test]
    fn highest_number_has_no_upper_bound() {
        let highest = "18446744073709551615.1.0";
        assert!(
            constraints("~> 18446744073709551615.0")
                .allows(&version(highest), Prereleases::default())
        );
    }

    #[test]
    fn syntax_of_other_tools_is_recognised() {
        let cases = [
            ("^1.2", "an operator that Terraform lacks", Some("use `~>` instead")),
            ("~1.2", "an operator that Terraform lacks", Some("use `~>` instead")),
            ("==1.2", "an operator that Terraform lacks", Some("use `=` instead")),
            ("=> 1.2", "an operator that Terraform lacks", Some("use `>=` instead")),
            (">= 1.0 < 2.0", "is more than one term", Some("separate terms")),
            ("~> 4.2 || >= 6", "is more than one term", Some("Terraform does not support")),
            ("1.*", "has a wildcard instead of a number", Some("use `~> 1.2.0`")),
            ("1.x", "has a wildcard instead of a number", Some("use `~> 1.2.0`")),
            ("~> v1.0", "has a `v` before its number", Some("remove the `v`")),
            (">=  1.0", "has more than one space after its operator", None),
            (", 1.0", "there is no term before a comma", None),
            ("< 10.0.19045.3803", "has more than three numbers", None),
        ];

        for (text, problem, hint_start) in cases {
            let error = text.parse::<VersionConstraints>().unwrap_err();
            assert!(error.to_string().ends_with(problem), "{error}");

            let hint = error.hints().pop().and_then(|hint| hint.plain_text());
            assert_eq!(hint.is_some(), hint_start.is_some(), "{text}");
            assert!(hint.unwrap_or_default().starts_with(hint_start.unwrap_or_default()), "{text}");
        }

        let too_many = "!= 1.0,".repeat(20_000);
        let error = too_many.parse::<VersionConstraints>().unwrap_err();
        assert!(error.to_string().ends_with("it has too many terms"));
    }

    #[test]
    fn message_names_the_term() {
        let error = ">= 1.0, ^2".parse::<VersionConstraints>().unwrap_err();

        let message =
            "`>= 1.0, ^2` is not a version constraint: `^2` has an operator that Terraform lacks";
        assert_eq!(error.to_string(), message);
        assert_eq!(error.hints(), ["use `~>` instead"]);
    }
}
