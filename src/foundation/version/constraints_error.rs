//! The error type of provider version constraints, with hints for common mistakes.

use crate::diagnostic::{Classification, Classify, ErrorKind};
use crate::version::scan::ScanError;

/// The invalid term, and what is wrong with it.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("`{text}` is not a version constraint: {}", problem.describe(term))]
pub struct ConstraintsError {
    pub(crate) text: String,
    /// The term, without surrounding whitespace.
    pub(crate) term: String,
    pub(crate) problem: TermErrorKind,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum TermErrorKind {
    /// Nothing before the first comma or between two commas.
    Empty,
    /// More terms than any real constraint has.
    TooMany,
    /// An operator from another tool, with Terraform's equivalent.
    UnsupportedOperator(&'static str),
    /// Several terms without commas between them, or alternatives.
    SeveralTerms,
    /// `*` or `x` in place of a number.
    Wildcard,
    /// Tabs, or more than one space, after the operator.
    ExtraWhitespace,
    VPrefix,
    /// Any other problem with the version number, as a phrase for the message.
    InvalidNumber(&'static str),
}

impl TermErrorKind {
    /// Recognises common mistakes in `term`. `number` is the rest of the term after the operator.
    pub(super) fn from_scan_error(term: &str, number: &str, problem: ScanError) -> Self {
        const UNSUPPORTED_OPERATORS: [(&str, &str); 7] = [
            ("==", "="),
            ("=>", ">="),
            ("=<", "<="),
            ("^", "~>"),
            ("~", "~>"),
            ("≥", ">="),
            ("≤", "<="),
        ];

        // `~>` is valid, although it starts with the unsupported `~`.
        let unsupported = UNSUPPORTED_OPERATORS.iter().find(|(symbol, _)| term.starts_with(symbol));
        if let Some((_, replacement)) = unsupported
            && !term.starts_with("~>")
        {
            return Self::UnsupportedOperator(replacement);
        }

        // The order matters: leading whitespace would also pass for a separator between terms, and
        // `v1 v2` needs a comma before its prefix is worth a hint.
        if number.starts_with(char::is_whitespace) {
            return Self::ExtraWhitespace;
        }
        if number.contains(char::is_whitespace) || number.contains('|') {
            return Self::SeveralTerms;
        }
        if problem == ScanError::VPrefix {
            return Self::VPrefix;
        }

        let is_wildcard = |part: &str| matches!(part, "*" | "x" | "X");
        if number.split('.').any(is_wildcard) {
            return Self::Wildcard;
        }

        Self::InvalidNumber(problem.description())
    }

    fn describe(self, term: &str) -> String {
        match self {
            Self::Empty => "there is no term before a comma".to_owned(),
            Self::TooMany => "it has too many terms".to_owned(),
            Self::UnsupportedOperator(_) => {
                format!("`{term}` has an operator that Terraform lacks")
            }
            Self::SeveralTerms => format!("`{term}` is more than one term"),
            Self::Wildcard => format!("`{term}` has a wildcard instead of a number"),
            Self::ExtraWhitespace => format!("`{term}` has more than one space after its operator"),
            Self::VPrefix => format!("`{term}` has a `v` before its number"),
            Self::InvalidNumber(description) => format!("`{term}` {description}"),
        }
    }
}

impl Classify for ConstraintsError {
    fn classify(&self) -> Classification {
        match self.problem {
            TermErrorKind::UnsupportedOperator(replacement) => {
                ErrorKind::Usage.hint(format!("use `{replacement}` instead"))
            }
            TermErrorKind::SeveralTerms if self.term.contains('|') => ErrorKind::Usage
                .hint("Terraform does not support alternatives; use a range, e.g. `>= 1.0, < 3.0`"),
            TermErrorKind::SeveralTerms => {
                ErrorKind::Usage.hint("separate terms with commas, e.g. `>= 1.0, < 2.0`")
            }
            TermErrorKind::Wildcard => ErrorKind::Usage.hint(
                "use `~> 1.2.0` for `1.2.*` and `~> 1.0` for `1.*`, or no constraint for `*`",
            ),
            TermErrorKind::VPrefix => ErrorKind::Usage.hint("remove the `v`"),
            TermErrorKind::Empty
            | TermErrorKind::TooMany
            | TermErrorKind::ExtraWhitespace
            | TermErrorKind::InvalidNumber(_) => ErrorKind::Usage.into(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::version::constraints::VersionConstraints;

    #[test]
    fn syntax_of_other_tools_is_recognised() {
        let cases = [
            ("^1.2", TermErrorKind::UnsupportedOperator("~>")),
            ("~1.2", TermErrorKind::UnsupportedOperator("~>")),
            ("==1.2", TermErrorKind::UnsupportedOperator("=")),
            ("=> 1.2", TermErrorKind::UnsupportedOperator(">=")),
            (">= 1.0 < 2.0", TermErrorKind::SeveralTerms),
            ("~> 4.2 || >= 6", TermErrorKind::SeveralTerms),
            ("1.*", TermErrorKind::Wildcard),
            ("1.x", TermErrorKind::Wildcard),
            ("~> v1.0", TermErrorKind::VPrefix),
            (">=  1.0", TermErrorKind::ExtraWhitespace),
            (", 1.0", TermErrorKind::Empty),
            ("< 10.0.19045.3803", TermErrorKind::InvalidNumber("has more than three numbers")),
        ];

        for (text, problem) in cases {
            let error = text.parse::<VersionConstraints>().unwrap_err();
            assert_eq!(error.problem, problem, "{text}");
        }

        let too_many = "!= 1.0,".repeat(20_000);
        let error = too_many.parse::<VersionConstraints>().unwrap_err();
        assert_eq!(error.problem, TermErrorKind::TooMany);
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
