//! The changed calls about which we cannot tell whether they break.

use std::collections::{BTreeMap, BTreeSet};

use schemars::JsonSchema;
use serde::{Serialize, Serializer};

use crate::changes::DependencyAddr;
use crate::impact::finding::FileLine;

/// The calls that were not compared, or only in part, by package and reason. The package is `None` if
/// it is not known.
#[derive(Debug, Default, JsonSchema)]
#[schemars(with = "Vec<NotComparedRow<'static>>")]
pub struct NotCompared(pub BTreeMap<(Option<DependencyAddr>, SkipReason), SkippedCalls>);

/// Why a call was not compared.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum SkipReason {
    OutdatedLock,
    NotCheckedOut,
    UnreadableRoot,
    OldCallNotLocked,
    OtherSource,
    LocalSource,
    EditedSource,
    NewVersionNotRead,
    OldVersionNotRead,
    UnreadableCall,
    UnknownDependents,
    UnknownType,
    UnknownInputNames,
    UnknownValue,
}

/// The calls of one package that have the same reason.
#[derive(Debug, Default, Serialize, JsonSchema)]
pub struct SkippedCalls {
    /// The lost attributes that an unknown value may have. `.*` is any that the new object lacks.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub attributes: BTreeSet<String>,
    /// Empty if only the lock files show the calls.
    pub locations: BTreeSet<FileLine>,
    pub roots: BTreeSet<String>,
}

#[derive(Serialize, JsonSchema)]
struct NotComparedRow<'r> {
    /// Null if the package is not known.
    address: Option<String>,
    reason: SkipReason,
    message: &'static str,
    #[serde(flatten)]
    calls: &'r SkippedCalls,
}

impl NotCompared {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Records a call in the root module named `root`, and returns its group for further details.
    pub(crate) fn add(
        &mut self,
        package: Option<DependencyAddr>,
        reason: SkipReason,
        root: Option<&str>,
    ) -> &mut SkippedCalls {
        let calls = self.0.entry((package, reason)).or_default();
        calls.roots.extend(root.map(str::to_owned));
        calls
    }
}

impl Serialize for NotCompared {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.0.iter().map(|((package, reason), calls)| NotComparedRow {
            address: package.as_ref().map(DependencyAddr::address),
            reason: *reason,
            message: reason.message(),
            calls,
        }))
    }
}

impl SkipReason {
    pub fn message(self) -> &'static str {
        match self {
            Self::OutdatedLock => {
                "the module lock is out of date; run `provender lock`, and commit the result"
            }
            Self::NotCheckedOut => "the new revision is not checked out",
            Self::UnreadableRoot => "the calls are unreadable or not checked out",
            Self::OldCallNotLocked => "the old revision does not lock the call",
            Self::OtherSource => "the call now has another source",
            Self::LocalSource => "the call now has a local source",
            Self::EditedSource => "the source was edited after it was locked; run `provender diff`",
            Self::NewVersionNotRead => "the new version was not read",
            Self::OldVersionNotRead => {
                "the old version was not read, so the call was only checked against the new one"
            }
            Self::UnreadableCall => "the call cannot be read",
            Self::UnknownDependents => "the units that read its outputs cannot be found",
            Self::UnknownType => "the type of an input is not understood",
            Self::UnknownInputNames => "some names in `inputs` cannot be computed",
            Self::UnknownValue => "a value cannot be computed, and its type has lost attributes",
        }
    }
}
