//! Releases that the rules of a project file do not allow.

use std::collections::BTreeSet;
use std::fmt;

use jiff::Timestamp;
use jiff::tz::Offset;

use provender_foundation::address::{
    Hostname, ModuleAddr, PathPattern, ProviderAddr, short_repository,
};
use provender_foundation::diagnostic::{
    Classification, Classify, Diagnostic, ErrorKind, ReasonDetail, ReasonKind, Suggestion, hint,
};
use provender_foundation::secret::redact_url;
use provender_foundation::version::{ModuleVersion, Version};

/// A release that is denied or held back. It is also the error for requiring that release.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct BlockedRelease {
    pub name: ReleaseName,
    pub reason: BlockReason,
    /// The root modules and files that need it, as far as they are known.
    pub needed_by: BTreeSet<String>,
}

/// A version of a provider or of a registry module.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum ReleaseName {
    Provider(ProviderAddr, Version),
    Module(ModuleAddr, ModuleVersion),
}

impl ReleaseName {
    /// Names a provider's release, for all of its platforms.
    pub fn provider(addr: &ProviderAddr, version: &Version) -> Self {
        Self::Provider(addr.clone(), version.clone())
    }

    /// Names a registry module's release.
    pub fn module(addr: &ModuleAddr, version: &ModuleVersion) -> Self {
        Self::Module(addr.clone(), version.clone())
    }

    /// The host of the release's origin registry.
    pub fn hostname(&self) -> &Hostname {
        match self {
            Self::Provider(addr, _) => addr.hostname(),
            Self::Module(addr, _) => addr.hostname(),
        }
    }

    fn parts(&self) -> (&dyn fmt::Display, &dyn fmt::Display) {
        match self {
            Self::Provider(addr, version) => (addr, version),
            Self::Module(addr, version) => (addr, version),
        }
    }
}

/// The address in backticks, then the version.
impl fmt::Display for ReleaseName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (addr, version) = self.parts();
        write!(f, "`{addr}` {version}")
    }
}

/// The rule that blocks a release.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum BlockReason {
    /// A `deny` block matches.
    Denied {
        reason: Option<String>,
        /// The path of the project file.
        file: String,
    },
    /// `mirror delete` has removed a release that was published to this mirror. No rule allows it
    /// again.
    Deleted,
    /// Younger than the minimum age.
    TooNew { until: Timestamp, scope: AgeScope },
    /// Released after `not_after`.
    AfterCutoff { released: Timestamp, not_after: Timestamp },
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
    pub fn new(name: ReleaseName, reason: BlockReason) -> Box<Self> {
        Box::new(Self { name, reason, needed_by: BTreeSet::new() })
    }

    /// Whether `other` refuses the same release for the same reason.
    pub fn is_same(&self, other: &Self) -> bool {
        self.name == other.name && self.reason == other.reason
    }

    /// Whether the release is denied or deleted, as opposed to held back by an age rule.
    pub fn is_denied(&self) -> bool {
        matches!(self.reason, BlockReason::Denied { .. } | BlockReason::Deleted)
    }

    /// When the release reaches the minimum age. `None` if waiting does not unblock it.
    pub fn until(&self) -> Option<Timestamp> {
        self.reason.until()
    }
}

impl BlockReason {
    /// The error for a repository or an archive that is denied for this reason.
    pub fn source_error(&self, package: &str) -> Diagnostic {
        let name = short_repository(&redact_url(package).to_string());
        let name = name.escape_debug();

        with_source_hints(ErrorKind::NotFound.error(format!("`{name}` is {self}")), package)
    }

    /// When the release reaches the minimum age. `None` if waiting does not unblock it.
    pub fn until(&self) -> Option<Timestamp> {
        match self {
            Self::TooNew { until, .. } => Some(*until),
            Self::Denied { .. } | Self::Deleted | Self::AfterCutoff { .. } => None,
        }
    }
}

/// Adds the ways out to the `error` for a repository or an archive that is or may be denied.
pub(super) fn with_source_hints(mut error: Diagnostic, package: &str) -> Diagnostic {
    if PathPattern::is_ambiguous(package) {
        error = error
            .context("the URL of the source is ambiguous")
            .hint("write it without `\\`, `..`, `;`, double escapes and unusual characters; for git, also without unknown query keys");
    }

    error.with_hints(PathPattern::suggest(package).map(|pattern| {
        let pattern = pattern.escape_debug();
        format!("to use it anyway, add `allow \"{pattern}\" {{}}` to the end of that file")
    }))
}

/// Formats a time as `2026-12-01 12:00 UTC`.
pub fn format_utc_minute(time: Timestamp) -> String {
    let time = Offset::UTC.to_datetime(time);
    format!("{} {:02}:{:02} UTC", time.date(), time.hour(), time.minute())
}

impl fmt::Display for BlockedRelease {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} is {}", self.name, self.reason)
    }
}

/// Completes the sentence "RELEASE is …".
impl fmt::Display for BlockReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Denied { reason: Some(explanation), file } => {
                write!(f, "denied: {explanation} ({file})")
            }
            Self::Denied { reason: None, file } => write!(f, "denied ({file})"),
            Self::Deleted => f.write_str("deleted from this mirror, and cannot be added again"),
            Self::TooNew { until, .. } => {
                write!(f, "held back until {}, because it is too new", format_utc_minute(*until))
            }
            Self::AfterCutoff { released, not_after } => write!(
                f,
                "held back, because it was released on {}, after {} (`not_after`)",
                format_utc_minute(*released),
                format_utc_minute(*not_after)
            ),
        }
    }
}

impl std::error::Error for BlockedRelease {}

impl Classify for BlockedRelease {
    fn classify(&self) -> Classification {
        let (addr, version) = self.name.parts();
        let allow = format!("`allow \"{addr}@{version}\" {{}}`");
        let needed_by: Vec<String> =
            self.needed_by.iter().map(|name| format!("`{name}`")).collect();
        let needed_by = needed_by.join(", ");
        let needed = (!needed_by.is_empty()).then(|| hint!("it is needed by {needed_by}"));

        let hints = match &self.reason {
            BlockReason::Denied { .. } => vec![
                hint!("run ")
                    .command(Suggestion::relock(addr.to_string()))
                    .text(" to select another version if the lock file has this one"),
                hint!(
                    "if the constraints allow no other version, run ",
                    Suggestion::Upgrade(Some(addr.to_string())),
                    " to raise them"
                ),
                hint!(
                    "if there is no newer version, run ",
                    Suggestion::Upgrade(Some(format!("{addr}@VERSION"))),
                    " with an older one"
                ),
                hint!("to use it anyway, add ").item(allow).text(" to the end of the project file"),
            ],
            BlockReason::Deleted => vec![hint!(
                "ask for another version; if a lock file has this one, run ",
                Suggestion::relock(addr.to_string())
            )],
            BlockReason::TooNew { scope: AgeScope::All, .. } => vec![hint!(
                "to use it now, add {allow} to the project file, or pass `--min-age 0d`"
            )],
            BlockReason::TooNew { scope: AgeScope::SomePackages, .. }
            | BlockReason::AfterCutoff { .. } => {
                vec![hint!("to use it now, add {allow} to the project file")]
            }
        };

        let fact =
            ReasonDetail::new(format!("`{addr}`"), format!("is {}", self.reason)).version(version);
        let is_shared = matches!(self.reason, BlockReason::Denied { .. }) && needed.is_none();
        let reason = is_shared.then(|| ReasonKind::Denied.with([fact]));

        ErrorKind::NotFound.hints(needed.into_iter().chain(hints)).with_reason(reason)
    }
}
