//! One term of a constraint: an operator and a version number as written (facts/providers 11.4 to
//! 11.8).

use std::cmp::Ordering;
use std::fmt;

use semver::{BuildMetadata, Prerelease};

use crate::version::provider_version::{Version, write_suffix};

/// The operators of constraints. The first match wins, so `>=` comes before `>`.
const OPERATORS: [(&str, ConstraintOp); 7] = [
    (">=", ConstraintOp::GreaterOrEqual),
    ("<=", ConstraintOp::LessOrEqual),
    ("!=", ConstraintOp::NotEqual),
    ("~>", ConstraintOp::PessimisticMinor),
    (">", ConstraintOp::Greater),
    ("<", ConstraintOp::Less),
    ("=", ConstraintOp::Equal),
];

/// One term as written: an operator and one to three numbers.
///
/// `Display` prints the canonical text used in lock files.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Constraint {
    /// How a version is compared with the numbers.
    pub op: ConstraintOp,
    /// The first number, which is the only required one.
    pub major: u64,
    /// This part of the version number: `None` if it was not written, or zero if it was left out
    /// before a prerelease or build part.
    pub minor: Option<u64>,
    /// This part of the version number: `None` if it was not written, or zero if it was left out
    /// before a prerelease or build part.
    pub patch: Option<u64>,
    /// The prerelease, or empty.
    pub pre: Prerelease,
    /// The build metadata, or empty.
    pub meta: BuildMetadata,
}

/// The operator of a [`Constraint`], in the order of terms with the same boundary in lock files.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ConstraintOp {
    /// `>`
    Greater,
    /// `>=`
    GreaterOrEqual,
    /// `=`, or no operator.
    Equal,
    /// `~>` with three numbers.
    PessimisticPatch,
    /// `~>` with one or two numbers.
    PessimisticMinor,
    /// `<=`
    LessOrEqual,
    /// `<`
    Less,
    /// `!=`
    NotEqual,
}

/// Whether a range can match a prerelease.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Prereleases {
    /// Prereleases only match an exact `=` term, as in the tools (facts/providers 11.6).
    #[default]
    ExactOnly,
    /// Ranges match prereleases by precedence: `--include-prereleases`.
    Included,
}

impl Constraint {
    /// The version in the term. Missing numbers are zero (facts/providers 11.4).
    pub(crate) fn boundary(&self) -> Version {
        let numbers = [self.major, self.minor.unwrap_or(0), self.patch.unwrap_or(0)];
        Version::from_parts(numbers, self.pre.clone(), self.meta.clone())
    }

    /// Whether `version` satisfies this term by precedence alone. Only `=` and `!=` compare build
    /// metadata (facts/providers 11.7).
    ///
    /// When prereleases are included, `~>` still excludes those of its upper bound: `~> 1.0` never
    /// matches `2.0.0-beta1`. An explicit `< 2.0.0` does match it, because its precedence is lower.
    pub(super) fn matches(&self, version: &Version, prereleases: Prereleases) -> bool {
        let boundary = self.boundary();
        let compare = if self.op.is_range() { Version::cmp_precedence } else { Version::cmp };
        self.op.accepts(compare(version, &boundary))
            && (!self.op.is_pessimistic() || self.is_below_upper_bound(version, prereleases))
    }

    /// Whether `version` is below the upper bound of `~>` (facts/providers 11.5). If the bound
    /// exceeds 64 bits, there is no limit.
    fn is_below_upper_bound(&self, version: &Version, prereleases: Prereleases) -> bool {
        let Some(upper) = self.upper_bound() else {
            return true;
        };

        match prereleases {
            Prereleases::ExactOnly => version.cmp_precedence(&upper) == Ordering::Less,
            Prereleases::Included => version.numbers() < upper.numbers(),
        }
    }

    fn upper_bound(&self) -> Option<Version> {
        if self.op == ConstraintOp::PessimisticPatch {
            let minor = self.minor.unwrap_or(0).checked_add(1)?;
            return Some(Version::new(self.major, minor, 0));
        }
        Some(Version::new(self.major.checked_add(1)?, 0, 0))
    }
}

impl ConstraintOp {
    /// Splits a term after its operator. Every `~>` is [`Self::PessimisticMinor`].
    pub(super) fn split(term: &str) -> (Self, &str) {
        let mut operators = OPERATORS.into_iter();
        let found = operators.find_map(|(symbol, op)| Some((op, term.strip_prefix(symbol)?)));
        found.unwrap_or((Self::Equal, term))
    }

    /// Whether the operator accepts a version with this `order` to the boundary. For `~>`, that is
    /// only its lower bound.
    pub(super) fn accepts(self, order: Ordering) -> bool {
        match self {
            Self::Equal => order.is_eq(),
            Self::NotEqual => order.is_ne(),
            Self::Greater => order.is_gt(),
            Self::GreaterOrEqual | Self::PessimisticMinor | Self::PessimisticPatch => order.is_ge(),
            Self::Less => order.is_lt(),
            Self::LessOrEqual => order.is_le(),
        }
    }

    pub(super) fn is_range(self) -> bool {
        !matches!(self, Self::Equal | Self::NotEqual)
    }

    pub(super) fn is_pessimistic(self) -> bool {
        matches!(self, Self::PessimisticMinor | Self::PessimisticPatch)
    }

    /// The operator in canonical text, with the space after it.
    fn canonical_prefix(self) -> &'static str {
        match self {
            Self::Equal => "",
            Self::NotEqual => "!= ",
            Self::Greater => "> ",
            Self::GreaterOrEqual => ">= ",
            Self::Less => "< ",
            Self::LessOrEqual => "<= ",
            Self::PessimisticMinor | Self::PessimisticPatch => "~> ",
        }
    }
}

impl fmt::Display for Constraint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let minor = self.minor.unwrap_or(0);
        write!(f, "{}{}.{minor}", self.op.canonical_prefix(), self.major)?;
        if self.op != ConstraintOp::PessimisticMinor {
            write!(f, ".{}", self.patch.unwrap_or(0))?;
        }
        write_suffix(f, &self.pre, &self.meta)
    }
}
