//! Version constraints of module calls, and selection by them. They differ from those of providers
//! (facts/modules 3.4): `~> 1` has no upper bound, a prerelease only matches if it is the whole
//! constraint, `v` and any number of components are allowed, and a trailing comma is not.

use std::cmp::Ordering;
use std::collections::BTreeSet;
use std::str::FromStr;

use crate::diagnostic::ParseError;
use crate::macros::display_field;
use crate::version::constraint::{ConstraintOp, Prereleases};
use crate::version::module_version::ModuleVersion;

/// The maximum number of terms. A tree can have thousands of calls, and keeps the terms of each.
const MAX_TERMS: usize = 100;

#[derive(Debug, Clone, PartialEq, Eq, Hash)]
struct Term {
    operator: ConstraintOp,
    version: ModuleVersion,
}

/// How a constraint may select a prerelease, which differs between the tools.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PrereleaseSyntax {
    /// `[=]VERSION`: Terraform.
    Bare,
    /// `[=][v]VERSION`: OpenTofu.
    WithV,
}

/// Terms that must all be satisfied. The default has no terms and allows any release. `Display`
/// prints the text as given.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Default)]
pub struct ModuleConstraints {
    text: String,
    terms: Vec<Term>,
}

impl ModuleConstraints {
    /// Whether `version` satisfies every term. This decides whether an installed module is reused
    /// (facts/modules 3.3).
    pub fn allows(&self, version: &ModuleVersion) -> bool {
        self.terms.iter().all(|term| term.matches(version))
    }

    /// Like [`Self::allows`], but a range also has the prereleases within it.
    pub fn spans(&self, version: &ModuleVersion) -> bool {
        self.terms.iter().all(|term| term.spans(version))
    }

    /// Whether a term allows only one version.
    pub fn is_exact(&self) -> bool {
        self.terms.iter().any(|term| term.operator == ConstraintOp::Equal)
    }

    /// The only version that is allowed, if a term names one with `=`.
    pub fn exact_version(&self) -> Option<&ModuleVersion> {
        let term = self.terms.iter().find(|term| term.operator == ConstraintOp::Equal)?;
        self.allows(&term.version).then_some(&term.version)
    }

    /// Whether any release with three numbers could satisfy `all`.
    pub fn have_common_version(all: &[Self]) -> bool {
        // The lowest such release is 0.0.0, the version in a term, or the next patch version.
        let mut candidates = BTreeSet::from([[0; 3]]);
        for term in all.iter().flat_map(|constraints| &constraints.terms) {
            let numbers = term.version.numbers();
            candidates.extend([0, 1].map(|step| [numbers[0], numbers[1], numbers[2] + step]));
        }

        let mut candidates = candidates.into_iter().map(ModuleVersion::from_numbers);
        candidates.any(|version| all.iter().all(|constraints| constraints.allows(&version)))
    }

    /// The versions of `available` that satisfy the terms, in the same order. Prereleases only
    /// match with [`Prereleases::Included`], or if the constraint is exactly that version.
    pub fn matching<'v>(
        &self,
        available: impl IntoIterator<Item = &'v ModuleVersion>,
        prereleases: Prereleases,
        syntax: PrereleaseSyntax,
    ) -> impl Iterator<Item = &'v ModuleVersion> {
        available.into_iter().filter(move |version| {
            (prereleases == Prereleases::Included || self.is_selectable(version, syntax))
                && self.allows(version)
        })
    }

    /// The newest version of `available` that satisfies the terms, or the first of several equal
    /// ones.
    pub fn select<'v>(
        &self,
        available: impl IntoIterator<Item = &'v ModuleVersion>,
        syntax: PrereleaseSyntax,
    ) -> Option<&'v ModuleVersion> {
        let matching = self.matching(available, Prereleases::ExactOnly, syntax);
        matching.reduce(
            |best, next| if next.total_cmp(best) == Ordering::Greater { next } else { best },
        )
    }

    /// Whether `version` is a release, or the prerelease that the constraint selects.
    pub fn is_selectable(&self, version: &ModuleVersion, syntax: PrereleaseSyntax) -> bool {
        !version.is_prerelease() || self.is_exact_prerelease(version, syntax)
    }

    /// Whether the whole text is `[=]VERSION` with this prerelease and no space after the `=`.
    fn is_exact_prerelease(&self, version: &ModuleVersion, syntax: PrereleaseSyntax) -> bool {
        let text = self.text.trim();
        let text = text.strip_prefix('=').unwrap_or(text);
        let text = match syntax {
            PrereleaseSyntax::Bare => text,
            PrereleaseSyntax::WithV => text.strip_prefix('v').unwrap_or(text),
        };

        text.starts_with(|c: char| c.is_ascii_digit())
            && text == version.to_string()
            && text.parse().is_ok_and(|parsed: ModuleVersion| {
                parsed.segment_count() == 3 && parsed == *version
            })
    }
}

impl Term {
    fn matches(&self, version: &ModuleVersion) -> bool {
        self.spans(version) && (!self.operator.is_range() || self.is_comparable(version))
    }

    fn spans(&self, version: &ModuleVersion) -> bool {
        self.operator.accepts(version.cmp_precedence(&self.version))
            && (!self.operator.is_pessimistic() || self.is_within_pessimistic(version))
    }

    /// Prereleases are only comparable with prereleases of the same numbers.
    fn is_comparable(&self, version: &ModuleVersion) -> bool {
        !version.is_prerelease()
            || (self.version.is_prerelease() && self.version.numbers() == version.numbers())
    }

    /// Whether `version` is in the range of this `~>` term. All written numbers except the last
    /// must be equal, so `~> 1` has no upper bound. If the term is a prerelease, no release
    /// matches.
    fn is_within_pessimistic(&self, version: &ModuleVersion) -> bool {
        let bound = self.version.numbers();
        let numbers = version.numbers();
        let fixed = self.version.segment_count() - 1;
        let last = bound.len() - 1;

        (self.version.is_prerelease() == version.is_prerelease() || !self.version.is_prerelease())
            && bound.len() <= numbers.len()
            && bound[..fixed] == numbers[..fixed]
            && bound[last] <= numbers[last]
    }
}

impl FromStr for ModuleConstraints {
    type Err = ParseError;

    fn from_str(text: &str) -> Result<Self, ParseError> {
        if let Some(excess) = text.split(',').nth(MAX_TERMS) {
            return Err(invalid(text, excess));
        }

        let terms = text
            .split(',')
            .map(|term| parse_term(term).ok_or_else(|| invalid(text, term)))
            .collect::<Result<_, _>>()?;
        Ok(Self { text: text.to_owned(), terms })
    }
}

fn parse_term(text: &str) -> Option<Term> {
    let (operator, number) = ConstraintOp::split(text.trim());

    let version = number.trim_start().parse().ok()?;
    Some(Term { operator, version })
}

display_field!(ModuleConstraints, text);

/// The error for the constraint `text`, whose `term` cannot be parsed.
fn invalid(text: &str, term: &str) -> ParseError {
    let term = term.trim();
    let message = format!("`{text}` is not a module version constraint: invalid term `{term}`");
    ParseError::new(message).hint(if text.trim().is_empty() {
        "remove the `version` argument to allow any version"
    } else {
        "write terms as `[OPERATOR] VERSION`, separated by commas, e.g. `>= 1.0, < 2.0`"
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn select(constraints: &str, available: &[&str], syntax: PrereleaseSyntax) -> Option<String> {
        let available: Vec<ModuleVersion> =
            available.iter().map(|text| text.parse().unwrap()).collect();
        let constraints: ModuleConstraints = constraints.parse().unwrap();

        constraints.select(&available, syntax).map(ToString::to_string)
    }

    #[test]
    fn one_number_after_the_pessimistic_operator_has_no_upper_bound() {
        let available = ["1.0.0", "1.5.0", "2.0.0", "3.1.0"];
        assert_eq!(select("~> 1", &available, PrereleaseSyntax::Bare).as_deref(), Some("3.1.0"));
        assert_eq!(select("~> 1.0", &available, PrereleaseSyntax::Bare).as_deref(), Some("1.5.0"));
    }

    #[test]
    fn prerelease_matches_only_an_exact_constraint() {
        let available = ["1.2.0-beta1"];
        for (text, for_terraform, for_tofu) in [
            ("1.2.0-beta1", true, true),
            ("=1.2.0-beta1", true, true),
            ("= 1.2.0-beta1", false, false),
            ("v1.2.0-beta1", false, true),
            ("1.2.0-beta1, >= 1.0", false, false),
            (">= 1.2.0-beta1", false, false),
        ] {
            for (syntax, expected) in
                [(PrereleaseSyntax::Bare, for_terraform), (PrereleaseSyntax::WithV, for_tofu)]
            {
                assert_eq!(
                    select(text, &available, syntax).is_some(),
                    expected,
                    "{text} {syntax:?}"
                );
            }
        }
    }

    #[test]
    fn syntax_of_other_tools_is_refused() {
        for text in [
            "",
            "*",
            "^1.0",
            "~1.0",
            "1.x",
            ">=1.0 <1.1",
            ">= 1 || < 3",
            ",1.0.0",
            "1.0,",
            "=> 1",
            "== 1",
        ] {
            assert!(text.parse::<ModuleConstraints>().is_err(), "{text:?}");
        }
    }
}
