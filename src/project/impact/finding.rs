//! What a new version of a module breaks in its calls.

use std::collections::{BTreeMap, BTreeSet};

use schemars::JsonSchema;
use serde::Serialize;

use crate::changes::VersionChange;
use crate::impact::not_compared::NotCompared;

/// What the changes of modules mean for the user's own calls. A changed call that is in neither part
/// was compared, and has no finding.
#[derive(Debug, Default)]
pub struct Impacts {
    pub findings: Findings,
    pub not_compared: NotCompared,
}

/// The impact of each change that breaks a call.
pub type Findings = BTreeMap<VersionChange, Impact>;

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
    /// The publisher's message for a deprecation, or the constraint on a provider.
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
    // The call has a list where the new type needs a map or an object, or the reverse.
    NeedsMap,
    NeedsList,
    // A unit's input may still come from the environment of the real run.
    PossiblyMissingInput,
    RemovedOutput,
    MissingProvider,
    DeprecatedArgument,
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
}

#[derive(Serialize, JsonSchema)]
pub struct FindingRow<'r> {
    #[serde(flatten)]
    finding: &'r Finding,
    locations: &'r BTreeSet<FileLine>,
}

impl<'r> FindingRow<'r> {
    /// The rows of one change; empty if it breaks nothing.
    pub fn for_change(findings: &'r Findings, change: &VersionChange) -> Vec<Self> {
        let findings = findings.get(change).into_iter().flatten();
        findings.map(|(finding, locations)| Self { finding, locations }).collect()
    }
}
