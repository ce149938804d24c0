//! Releases that the rules of a project file do not allow.

use std::collections::BTreeSet;
use std::fmt;

use jiff::Timestamp;
use jiff::tz::Offset;

use provender_foundation::address::{PathPattern, Release, Tool};
use provender_foundation::diagnostic::{
    Classification, Classify, Diagnostic, ErrorKind, ReasonDetail, ReasonKind, Suggestion, hint,
};

use crate::project_file::rule::Rule;
use crate::requester::Requester;

/// Stands in place of a file for a denial that a mirror has stored.
pub const IN_THIS_MIRROR: &str = "in this mirror";

/// A release that is denied or held back. It is also the error for requiring that release.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct BlockedRelease {
    pub name: Release,
    pub reason: BlockReason,
    /// The root modules and files that need it, as far as they are known.
    pub needed_by: BTreeSet<String>,
    remedy: Remedy,
}

/// What helps against a `deny` block.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Remedy {
    OtherVersion,
    /// All versions are denied, so only an `allow` block helps.
    Exception,
    /// The block may or may not mean this release.
    AddHost {
        message: String,
        hint: String,
    },
    /// The block may match the source, whose URL has several readings. The text says so.
    UnambiguousUrl(String),
}

impl Remedy {
    /// For a `deny` block of `file` without a host, whose label also fits the `address` in use: that of
    /// a package on a private host, or of a module with its target system.
    pub(super) fn add_host(file: &str, rule: &Rule, address: &str) -> Self {
        let Rule { label, line, .. } = rule;
        let message = format!(
            "`deny \"{label}\"` is ambiguous, because it has no host and `{address}` is in use ({file}:{line})"
        );

        let versions = rule.versions().map(|versions| format!("@{versions}")).unwrap_or_default();
        let [terraform, tofu] = [Tool::Terraform, Tool::Tofu].map(Tool::default_host);
        let hint = format!(
            "write `deny \"{address}{versions}\" {{}}` for that package, or `deny \"{terraform}/{label}\" {{}}` and `deny \"{tofu}/{label}\" {{}}` for the public one"
        );
        Self::AddHost { message, hint }
    }
}

/// The rule that blocks a release. Its text completes the sentence "RELEASE is …".
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, thiserror::Error)]
pub enum BlockReason {
    /// A `deny` block matches.
    #[error("denied{} ({file})", reason.as_ref().map_or_else(String::new, |text| format!(": {text}")))]
    Denied {
        reason: Option<String>,
        /// The path of the project file.
        file: String,
    },
    /// `mirror delete` has removed a release that was published to this mirror. No rule allows it
    /// again.
    #[error("deleted from this mirror, and cannot be added again")]
    Deleted,
    /// Younger than the minimum age.
    #[error("held back until {}, because it is too new", format_utc_minute(*until))]
    TooNew { until: Timestamp, scope: AgeScope },
    #[error(
        "held back, because it was released on {}, after {} (`not_after`)",
        format_utc_minute(*released),
        format_utc_minute(*not_after)
    )]
    AfterCutoff { released: Timestamp, not_after: Timestamp },
    /// An age rule applies to a public package, and its date cannot be found.
    #[error("held back, because neither its source nor its registry has given its date")]
    Undated,
}

/// For which releases a minimum age was set.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum AgeScope {
    All,
    /// A `provider` or `module` block has set the age, so `--min-age` does not replace it.
    SomePackages,
}

impl BlockedRelease {
    /// A blocked release with an empty `needed_by`. It is boxed for use as an error.
    pub fn new(name: Release, reason: BlockReason) -> Box<Self> {
        Box::new(Self { name, reason, needed_by: BTreeSet::new(), remedy: Remedy::OtherVersion })
    }

    pub(super) fn with_remedy(mut self: Box<Self>, remedy: Remedy) -> Box<Self> {
        self.remedy = remedy;
        self
    }

    /// Whether it is unclear if the `deny` block means this release. No command may then decide
    /// that, not even by selecting another version.
    pub fn is_ambiguous(&self) -> bool {
        matches!(self.remedy, Remedy::AddHost { .. })
    }

    /// Whether `other` refuses the same release for the same reason.
    pub fn is_same(&self, other: &Self) -> bool {
        self.name == other.name && self.reason == other.reason
    }

    /// Whether the release is denied or deleted, as opposed to held back by an age rule.
    pub fn is_denied(&self) -> bool {
        matches!(self.reason, BlockReason::Denied { .. } | BlockReason::Deleted)
    }

    /// Whether a mirror denies the release, and no project file.
    pub fn is_denied_by_mirror(&self) -> bool {
        matches!(&self.reason, BlockReason::Denied { file, .. } if file == IN_THIS_MIRROR)
    }

    /// Whether it has taken a request of its own to hold the release back. The dates of tags come
    /// in batches.
    pub fn has_cost_a_request(&self) -> bool {
        !self.is_denied() && !matches!(self.name, Release::Git(_))
    }

    /// When the release reaches the minimum age. `None` if waiting does not unblock it.
    pub fn until(&self) -> Option<Timestamp> {
        self.reason.until()
    }

    /// Whether programs may read the URL of the repository or archive in different ways.
    fn has_ambiguous_url(&self) -> bool {
        !self.is_ambiguous() && self.name.source().is_some_and(PathPattern::is_ambiguous)
    }

    /// Where an `allow` block lifts the denial, as the end of a hint.
    fn place_of_exception(&self) -> &'static str {
        if self.is_denied_by_mirror() {
            " to the operator's file of rules, and record that in the mirror with `--config`"
        } else if self.name.version().is_none() {
            " to the end of that file"
        } else {
            " to the end of the project file"
        }
    }

    /// The ways out for a repository or an archive that is or may be denied as a whole.
    fn source_hints(&self) -> impl Iterator<Item = String> {
        let rewrite = self.has_ambiguous_url().then(|| {
            "write it without `\\`, `..`, `;`, double escapes and unusual characters; for git, also without unknown query keys".to_owned()
        });
        let exception = self.name.source().and_then(PathPattern::suggest).map(|pattern| {
            let pattern = pattern.escape_debug();
            format!("to use it anyway, add `allow \"{pattern}\" {{}}`{}", self.place_of_exception())
        });
        rewrite.into_iter().chain(exception)
    }
}

impl BlockReason {
    /// Says that a mirror denies a release for this `reason`.
    pub fn in_mirror(reason: Option<&String>) -> Self {
        Self::Denied { reason: reason.cloned(), file: IN_THIS_MIRROR.to_owned() }
    }

    /// When the release reaches the minimum age. `None` if waiting does not unblock it.
    pub fn until(&self) -> Option<Timestamp> {
        match self {
            Self::TooNew { until, .. } => Some(*until),
            Self::Denied { .. } | Self::Deleted | Self::AfterCutoff { .. } | Self::Undated => None,
        }
    }
}

/// Formats a time as `2026-12-01 12:00 UTC`.
pub fn format_utc_minute(time: Timestamp) -> String {
    let time = Offset::UTC.to_datetime(time);
    format!("{} {:02}:{:02} UTC", time.date(), time.hour(), time.minute())
}

impl fmt::Display for BlockedRelease {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.remedy {
            Remedy::AddHost { message, .. } | Remedy::UnambiguousUrl(message) => {
                f.write_str(message)
            }
            Remedy::OtherVersion | Remedy::Exception => {
                write!(f, "{} is {}", self.name, self.reason)
            }
        }
    }
}

impl std::error::Error for BlockedRelease {}

/// How many of those that need a release its hint names.
const MAX_NAMED_REQUESTERS: usize = 3;

impl Classify for BlockedRelease {
    fn classify(&self) -> Classification {
        if let Remedy::AddHost { hint, .. } = &self.remedy {
            return ErrorKind::Usage.hint(hint.clone());
        }

        let kind = if self.is_denied() { ErrorKind::Denied } else { ErrorKind::NotFound };
        let version = match self.name.version() {
            Some(version) if !self.has_ambiguous_url() => version,
            _ => return kind.hints(self.source_hints()),
        };

        let addr = self.name.address();
        let allow = format!("`allow \"{addr}@{version}\" {{}}`");
        let named = self.needed_by.iter().take(MAX_NAMED_REQUESTERS);
        let named: Vec<_> = named.map(|name| format!("`{}`", Requester::label(name))).collect();
        let needed_by = match self.needed_by.len() - named.len() {
            0 => named.join(", "),
            more => format!("{} and {more} more", named.join(", ")),
        };
        let needed = (!needed_by.is_empty()).then(|| hint!("it is needed by {needed_by}"));

        let hints = match &self.reason {
            BlockReason::Denied { .. } => {
                vec![hint!("to use it anyway, add ").item(allow).text(self.place_of_exception())]
            }
            BlockReason::Deleted => vec![hint!(
                "ask for another version; if a lock file has this one, run ",
                Suggestion::relock(addr.clone())
            )],
            BlockReason::TooNew { scope: AgeScope::All, .. } => vec![hint!(
                "to use it now, add {allow} to the project file, or pass `--min-age 0d`"
            )],
            BlockReason::Undated => vec![
                hint!("to use it anyway, add {allow} to the project file"),
                hint!(
                    "in an air gap, check the age where the mirror is filled, and here set `min_age = \"0d\"` without `not_after`"
                ),
            ],
            BlockReason::TooNew { scope: AgeScope::SomePackages, .. }
            | BlockReason::AfterCutoff { .. } => {
                vec![hint!("to use it now, add {allow} to the project file")]
            }
        };

        let fact =
            ReasonDetail::new(format!("`{addr}`"), format!("is {}", self.reason)).version(&version);
        let is_denied = matches!(self.reason, BlockReason::Denied { .. });
        let reason = (is_denied && needed.is_none()).then(|| ReasonKind::Denied.with([fact]));
        let replaceable = (is_denied && self.remedy == Remedy::OtherVersion).then_some(addr);

        let classification = kind.hints(needed.into_iter().chain(hints));
        classification.with_reason(reason).with_denied_package(replaceable)
    }

    fn to_diagnostic(&self) -> Diagnostic {
        let error = self.classify().into_diagnostic(self);
        if self.has_ambiguous_url() {
            return error.context("the URL of the source is ambiguous");
        }
        error
    }
}
