//! Why an upgrade cannot take a release.

use jiff::Timestamp;
use schemars::JsonSchema;
use serde::{Serialize, Serializer};

use provender_foundation::address::Platform;
use provender_foundation::diagnostic::Location;
use provender_project::DependencyRelease;

/// Why a release cannot be taken.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum UpgradeBlocker {
    /// The release is below the minimum age or, if `until` is `None`, newer than `not_after`. A
    /// notice has already said so.
    TooNew { until: Option<Timestamp> },
    /// A part of the configuration that was not read may have constraints on the provider.
    UnknownConstraints,
    /// A constraint in one of the user's files excludes the release.
    InFile {
        /// What the reasons for several files have in common, as a key to group them.
        cause: String,
        /// The text, which names the file.
        reason: String,
        /// How to lift the blocker.
        remedy: Option<&'static str>,
    },
    /// The module's requirements conflict with the rest of the configuration, so that `init` would
    /// fail with it. Worded like [`Self::Other`].
    Conflict(String),
    /// Any other reason, worded to follow "it is held back: ".
    Other(String),
}

impl UpgradeBlocker {
    pub(super) fn missing_platform(platform: &Platform) -> Self {
        Self::Other(format!("it is not published for `{platform}`"))
    }

    /// The version on `line` cannot be edited, because of `cause`.
    pub(super) fn uneditable(line: &Location, cause: &str, remedy: Option<&'static str>) -> Self {
        let reason = format!("cannot edit `{line}`, because {cause}");
        Self::InFile { cause: cause.to_owned(), reason, remedy }
    }

    /// The text that follows "it is held back: ".
    pub fn reason(&self) -> &str {
        match self {
            Self::TooNew { .. } => "it is too new",
            Self::UnknownConstraints => "an unresolved part may exclude it",
            Self::InFile { reason, .. } | Self::Conflict(reason) | Self::Other(reason) => reason,
        }
    }

    /// What the user can do to get the release.
    pub fn remedy(&self) -> Option<&'static str> {
        if let Self::InFile { remedy, .. } = self { *remedy } else { None }
    }

    /// The reason and the remedy as one text, for a place that has no hints.
    pub(crate) fn describe(&self) -> String {
        let parts: Vec<_> = std::iter::once(self.reason()).chain(self.remedy()).collect();
        parts.join("; ")
    }

    /// A key that is equal for blockers that differ only in their file.
    pub fn cause(&self) -> &str {
        if let Self::InFile { cause, .. } = self { cause } else { self.reason() }
    }
}

/// The newest release within a dependency's upgrade target, and why the upgrade cannot take it.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, JsonSchema)]
#[schemars(with = "HeldBackFields<'static>")]
pub struct HeldBackRelease {
    /// `None` if the releases are unknown.
    pub release: Option<DependencyRelease>,
    pub blocker: UpgradeBlocker,
}

#[derive(Serialize, JsonSchema)]
struct HeldBackFields<'h> {
    /// Null if the source is unreachable.
    #[schemars(with = "Option<String>")]
    version: Option<&'h DependencyRelease>,
    reason: String,
    /// When it has the minimum age.
    #[schemars(with = "Option<String>")]
    until: Option<Timestamp>,
}

impl Serialize for HeldBackRelease {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let until = if let UpgradeBlocker::TooNew { until } = self.blocker { until } else { None };

        let version = self.release.as_ref();
        HeldBackFields { version, reason: self.blocker.describe(), until }.serialize(serializer)
    }
}
