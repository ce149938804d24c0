//! Whether clients of a mirror see a version.

use std::fmt;

use jiff::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use provender_settings::format_utc_minute;

use crate::catalog::{Catalog, EntryId};

const MAX_REASON_LEN: usize = 300;

/// Whether index files list an entry, and if not, why.
#[derive(
    Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Status {
    /// Clients can find and download the entry's packages.
    #[default]
    Listed,
    /// A project file has denied the entry. It stays denied until a project file allows it, here or
    /// in the mirror that the denial was imported from.
    Denied {
        /// The explanation in the project file, if it has one.
        reason: Option<String>,
    },
    /// The version was too new to be mirrored, so the entry has no packages.
    HeldBack {
        /// When the release is old enough, if that is known.
        #[schemars(with = "Option<String>")]
        until: Option<Timestamp>,
    },
    /// `mirror prune` has found the entry unused. Its packages stay for a grace period, during
    /// which a request lists it again.
    Pruned {
        /// The start of the grace period.
        #[schemars(with = "String")]
        at: Timestamp,
    },
}

impl Status {
    /// Whether index files offer the entry to clients.
    pub fn is_listed(&self) -> bool {
        *self == Self::Listed
    }

    /// Whether a `deny` block or a transfer has hidden the entry from all clients.
    pub fn is_denied(&self) -> bool {
        matches!(self, Self::Denied { .. })
    }

    /// Whether the entry was held back until a time that has passed.
    pub fn is_old_enough(&self, now: Timestamp) -> bool {
        matches!(self, Self::HeldBack { until: Some(until) } if *until <= now)
    }

    pub(crate) fn is_pruned(&self) -> bool {
        matches!(self, Self::Pruned { .. })
    }

    /// The printable reason of a denial, or until when a version is held back.
    pub(crate) fn detail(&self) -> Option<String> {
        match self {
            Self::Denied { reason } => {
                let characters = reason.as_ref()?.chars();
                let printable = characters.filter(|character| !character.is_control());
                Some(printable.take(MAX_REASON_LEN).collect())
            }
            Self::HeldBack { until } => Some(format!("until {}", format_utc_minute((*until)?))),
            Self::Listed | Self::Pruned { .. } => None,
        }
    }
}

impl Catalog {
    /// Whether the entry `id` exists, but is hidden from clients. Its files may still exist.
    pub(crate) fn is_unlisted(&self, id: &EntryId) -> bool {
        self.get(id).is_some_and(|entry| !entry.status.is_listed())
    }
}

/// Completes "version 1.2.3 is …". The tools print it, so a reason has no control characters.
impl fmt::Display for Status {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let detail =
            |prefix| self.detail().map(|text| format!("{prefix}{text}")).unwrap_or_default();

        match self {
            Self::Listed => f.write_str("listed"),
            Self::Denied { .. } => write!(f, "denied{}", detail(": ")),
            Self::HeldBack { .. } => write!(f, "held back{}, because it is too new", detail(" ")),
            Self::Pruned { .. } => f.write_str("no longer in this mirror"),
        }
    }
}
