//! What a new version of a module breaks in its calls.

use std::collections::{BTreeMap, BTreeSet};

use schemars::JsonSchema;
use serde::Serialize;

use crate::changes::VersionChange;

/// The impact of each upgrade of a module that the user's own files call.
pub type Impacts = BTreeMap<VersionChange, Impact>;

/// What one change of a version means for all of its calls: each finding once, with all lines that it
/// concerns.
pub type Impact = BTreeMap<Finding, BTreeSet<FileLine>>;

/// A way in which an upgrade breaks a call.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
pub struct Finding {
    pub kind: FindingKind,
    /// The input, attribute, output, provider or provider configuration.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// The publisher's message for a deprecation, the constraint on a provider, or why the calls were not compared.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub message: Option<String>,
}

// The order is that of the report.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum FindingKind {
    // A unit sets an input that the module has lost. No tool reports that.
    IgnoredInput,
    // The new type of an input lacks an attribute that the call sets. Terraform does not report that.
    DiscardedAttribute,
    // The new version excludes the locked version of a provider.
    UnmetConstraint,
    RemovedArgument,
    MissingInput,
    MissingAttribute,
    // A unit's input may still come from the environment of the real run.
    PossiblyMissingInput,
    RemovedOutput,
    MissingProvider,
    DeprecatedArgument,
    NotCompared,
}

/// A line in one of the user's files.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
pub struct FileLine {
    pub file: String,
    pub line: usize,
}

impl Finding {
    pub(super) fn new(kind: FindingKind, name: &str) -> Self {
        Self { kind, name: Some(name.to_owned()), message: None }
    }

    pub(super) fn not_compared(reason: &str) -> Self {
        Self { kind: FindingKind::NotCompared, name: None, message: Some(reason.to_owned()) }
    }
}

#[derive(Serialize, JsonSchema)]
pub struct FindingRow<'r> {
    #[serde(flatten)]
    finding: &'r Finding,
    locations: &'r BTreeSet<FileLine>,
}

impl<'r> FindingRow<'r> {
    /// The rows of one change; empty if it breaks nothing.
    pub fn for_change(impacts: &'r Impacts, change: &VersionChange) -> Vec<Self> {
        let findings = impacts.get(change).into_iter().flatten();
        findings.map(|(finding, locations)| Self { finding, locations }).collect()
    }
}
