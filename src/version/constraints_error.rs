//! Errors of version constraints, and how Terraform writes what was meant.

use super::scan::ScanProblem;
use crate::failure::{Classification, Classify, ExitCode};

/// The invalid term, and what is wrong with it.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("`{text}` is not a version constraint: {}", problem.phrase(term))]
pub struct ConstraintsError {
    pub text: String,
    /// The term, without surrounding whitespace.
    pub term: String,
    pub problem: TermProblem,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TermProblem {
    /// Nothing before the first comma or between two commas.
    Empty,
    /// More terms than any real constraint has.
    TooMany,
    /// An operator from another tool, with Terraform's equivalent if there is one.
    ForeignOperator(Option<&'static str>),
    /// Several terms without commas between them, or alternatives.
    SeveralTerms,
    /// `*` or `x` in place of a number.
    Wildcard,
    /// Tabs, or more than one space, after the operator.
    Blanks,
    Prefix,
    /// Any other problem with the version number, as a phrase for the message.
    Number(&'static str),
}

impl TermProblem {
    /// Recognises common mistakes in `term`. `number` is the rest of the term after the operator.
    pub(super) fn of_scan(term: &str, number: &str, problem: ScanProblem) -> Self {
        const FOREIGN: [(&str, Option<&str>); 7] = [
            ("==", Some("=")),
            ("=>", Some(">=")),
            ("=<", Some("<=")),
            ("^", Some("~>")),
            ("~", Some("~>")),
            ("≥", Some(">=")),
            ("≤", Some("<=")),
        ];
        let foreign = FOREIGN.iter().find(|(sign, _)| term.starts_with(sign));
        if let Some((_, instead)) = foreign
            && !term.starts_with("~>")
        {
            return Self::ForeignOperator(*instead);
        }
        if number.starts_with(char::is_whitespace) {
            return Self::Blanks;
        }
        if number.contains(char::is_whitespace) || number.contains('|') {
            return Self::SeveralTerms;
        }
        if problem == ScanProblem::Prefix {
            return Self::Prefix;
        }
        let is_wildcard = |part: &str| matches!(part, "*" | "x" | "X");
        if number.split('.').any(is_wildcard) {
            return Self::Wildcard;
        }
        Self::Number(problem.phrase())
    }

    fn phrase(self, term: &str) -> String {
        match self {
            Self::Empty => "there is no term before a comma".to_owned(),
            Self::TooMany => "it has too many terms".to_owned(),
            Self::ForeignOperator(_) => format!("`{term}` has an operator that Terraform lacks"),
            Self::SeveralTerms => format!("`{term}` is more than one term"),
            Self::Wildcard => format!("`{term}` has a wildcard in place of a number"),
            Self::Blanks => format!("`{term}` has more than one space after its operator"),
            Self::Prefix => format!("`{term}` has a `v` before its number"),
            Self::Number(phrase) => format!("`{term}` {phrase}"),
        }
    }
}

impl Classify for ConstraintsError {
    fn classify(&self) -> Classification {
        match self.problem {
            TermProblem::ForeignOperator(Some(instead)) => {
                ExitCode::Usage.hint(format!("use `{instead}` instead"))
            }
            TermProblem::SeveralTerms if self.term.contains('|') => ExitCode::Usage
                .hint("Terraform does not support alternatives; use a range, e.g. `>= 1.0, < 3.0`"),
            TermProblem::SeveralTerms => {
                ExitCode::Usage.hint("separate terms with commas, e.g. `>= 1.0, < 2.0`")
            }
            TermProblem::Wildcard => ExitCode::Usage.hint(
                "use `~> 1.2.0` for `1.2.*` and `~> 1.0` for `1.*`, or no constraint for `*`",
            ),
            TermProblem::Prefix => ExitCode::Usage.hint("remove the `v`"),
            TermProblem::Empty
            | TermProblem::TooMany
            | TermProblem::ForeignOperator(None)
            | TermProblem::Blanks
            | TermProblem::Number(_) => ExitCode::Usage.into(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::version::VersionConstraints;

    #[test]
    fn habits_of_other_tools_are_recognised() {
        let cases = [
            ("^1.2", TermProblem::ForeignOperator(Some("~>"))),
            ("~1.2", TermProblem::ForeignOperator(Some("~>"))),
            ("==1.2", TermProblem::ForeignOperator(Some("="))),
            ("=> 1.2", TermProblem::ForeignOperator(Some(">="))),
            (">= 1.0 < 2.0", TermProblem::SeveralTerms),
            ("1.0 || 2.0", TermProblem::SeveralTerms),
            ("1.*", TermProblem::Wildcard),
            ("1.x", TermProblem::Wildcard),
            ("~> v1.0", TermProblem::Prefix),
            (">=  1.0", TermProblem::Blanks),
            (", 1.0", TermProblem::Empty),
            ("1.0.0.0", TermProblem::Number("has more than three numbers")),
        ];
        for (text, problem) in cases {
            let error = text.parse::<VersionConstraints>().unwrap_err();
            assert_eq!(error.problem, problem, "{text}");
        }
        let endless = "!= 1.0,".repeat(20_000);
        let error = endless.parse::<VersionConstraints>().unwrap_err();
        assert_eq!(error.problem, TermProblem::TooMany);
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
