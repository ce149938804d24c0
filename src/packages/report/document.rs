//! The serialized form of outcomes, summaries and findings. The comments of the fields are
//! their text in the manual.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Serialize, Serializer};

use provender_foundation::diagnostic::Diagnostic;
use provender_protocols::signature::Verdict;

use crate::report::finding::Finding;
use crate::report::module_outcome::ModuleOutcome;
use crate::report::outcome::{Action, PackageOutcome, PolicyOutcome, Summary};
use crate::report::verification::VerifyReport;

/// The packages of one or more summaries, and their totals.
#[derive(Debug, Serialize, JsonSchema)]
pub struct SummaryDocument {
    packages: Vec<PackageRow>,
    /// The versions that the project file denies, holds back or allows.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    policy: Vec<PolicyRow>,
    #[serde(rename = "summary")]
    pub totals: Totals,
}

impl SummaryDocument {
    /// Merges the summaries into one document, in the given order.
    pub fn new(summaries: &[&Summary]) -> Self {
        let mut packages = Vec::new();
        for summary in summaries {
            packages.extend(summary.packages.iter().map(PackageRow::from_provider));
            packages.extend(summary.modules.iter().map(PackageRow::from_module));
        }

        let mut document = Self::from_rows(packages);
        for summary in summaries {
            document.policy.extend(summary.policy.iter().map(PolicyRow::new));
            document.totals.failed += summary.failures.len();
        }

        document
    }

    /// Computes the totals from the rows. The document has no policy decisions.
    pub fn from_rows(packages: Vec<PackageRow>) -> Self {
        Self { totals: Totals::new(&packages), packages, policy: Vec::new() }
    }
}

impl Serialize for Summary {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        SummaryDocument::new(&[self]).serialize(serializer)
    }
}

/// The counts and the size in the JSON form of a summary.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Totals {
    /// The number of packages for each action that occurs.
    #[serde(flatten)]
    #[schemars(with = "BTreeMap<String, usize>")]
    actions: BTreeMap<Action, usize>,
    /// The number of errors. Each other `action` that occurs has its number of packages, too.
    failed: usize,
    /// The size of the new packages, each counted once.
    bytes: u64,
}

impl Totals {
    fn new(packages: &[PackageRow]) -> Self {
        let mut actions = BTreeMap::new();
        let mut sizes = BTreeMap::new();
        for row in packages {
            *actions.entry(row.action).or_default() += 1;

            if matches!(row.action, Action::Installed | Action::Mirrored | Action::WouldFetch)
                && let Some(size) = row.size
            {
                sizes.insert((&row.address, &row.version, &row.platform), size);
            }
        }

        let failed = actions.remove(&Action::Failed).unwrap_or(0);
        Self { actions, failed, bytes: sizes.values().sum() }
    }
}

/// What happened to a provider package or a module.
#[derive(Debug, Serialize, JsonSchema)]
pub struct PackageRow {
    /// `provider` or `module`.
    kind: &'static str,
    /// The address of a provider, or the source of a module.
    address: String,
    /// For a module, only if it comes from a registry.
    #[serde(skip_serializing_if = "Option::is_none")]
    version: Option<String>,
    /// Only for a provider.
    #[serde(skip_serializing_if = "Option::is_none")]
    platform: Option<String>,
    /// The call of a module, as in `modules.json`.
    #[serde(skip_serializing_if = "String::is_empty")]
    key: String,
    /// The root module, if there are several.
    #[serde(skip_serializing_if = "Option::is_none")]
    root: Option<String>,
    action: Action,
    /// `signed`, `checksum` or `unauthenticated`.
    verdict: Option<&'static str>,
    /// A key id.
    signed_by: Option<String>,
    /// In bytes. In the `cache` commands, with the unpacked files.
    size: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    error: Option<ErrorRow>,
}

impl PackageRow {
    /// The row of kind `provider`. Its `key` is empty, since only module calls have one.
    pub fn from_provider(outcome: &PackageOutcome) -> Self {
        let (verdict, signed_by) = match &outcome.verdict {
            Some(Verdict::Signed { key_id, .. }) => (Some("signed"), Some(key_id.clone())),
            Some(Verdict::Checksum) => (Some("checksum"), None),
            Some(Verdict::Unauthenticated) => (Some("unauthenticated"), None),
            None => (None, None),
        };

        Self {
            kind: "provider",
            address: outcome.id.addr.to_string(),
            version: Some(outcome.id.version.to_string()),
            platform: Some(outcome.id.platform.to_string()),
            key: String::new(),
            root: outcome.root.clone(),
            action: outcome.action,
            verdict,
            signed_by,
            size: outcome.size,
            error: outcome.error.as_ref().map(ErrorRow::new),
        }
    }

    fn from_module(outcome: &ModuleOutcome) -> Self {
        Self {
            kind: "module",
            address: outcome.source.clone(),
            version: outcome.version.clone(),
            platform: None,
            key: outcome.key.clone(),
            root: outcome.root.clone(),
            action: outcome.action,
            verdict: None,
            signed_by: None,
            size: None,
            error: outcome.error.as_ref().map(ErrorRow::new),
        }
    }
}

/// The error of a package or a root module. Its causes and hints are in the run's list of errors.
#[derive(Debug, Serialize, JsonSchema)]
pub struct ErrorRow {
    kind: &'static str,
    message: String,
}

impl ErrorRow {
    /// Takes the message and the error kind of `error`, without its causes and hints.
    pub fn new(error: &Diagnostic) -> Self {
        Self { kind: error.kind().name(), message: error.to_string() }
    }
}

/// A version that a mirror denies, holds back or allows again.
#[derive(Debug, Serialize, JsonSchema)]
struct PolicyRow {
    address: String,
    version: String,
    /// `denied`, `held_back`, `allowed` or `reserved`.
    decision: &'static str,
    message: String,
}

impl PolicyRow {
    fn new(outcome: &PolicyOutcome) -> Self {
        let PolicyOutcome { address, version, decision, description } = outcome.clone();
        Self { address, version, decision: decision.name(), message: description }
    }
}

#[derive(Serialize, JsonSchema)]
pub(super) struct VerifyDocument<'r> {
    #[serde(flatten)]
    summary: &'r Summary,
    findings: &'r [Finding],
}

impl Serialize for VerifyReport {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        VerifyDocument { summary: &self.summary, findings: &self.findings }.serialize(serializer)
    }
}

#[derive(Serialize, JsonSchema)]
pub(super) struct FindingRow<'f> {
    kind: &'static str,
    address: Option<String>,
    version: Option<String>,
    platform: Option<String>,
    /// The call of a module, whose source is the `address`.
    #[serde(skip_serializing_if = "Option::is_none")]
    key: Option<String>,
    path: Option<String>,
    got: Option<&'f str>,
    expected: Option<&'f str>,
    explanation: Option<&'f str>,
    /// Whether `--fix` has repaired it.
    fixed: bool,
    /// Only with several lock files.
    #[serde(skip_serializing_if = "Option::is_none")]
    root: Option<String>,
}

impl Serialize for Finding {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let row = FindingRow {
            kind: self.kind.name(),
            address: self.subject.address(),
            version: self.subject.version_text(),
            platform: self.subject.platform.as_ref().map(ToString::to_string),
            key: self.subject.module_key().cloned(),
            path: self.path.as_ref().map(|path| path.to_string_lossy().into_owned()),
            got: self.actual.as_deref(),
            expected: self.expected.as_deref(),
            explanation: self.explanation.as_deref(),
            fixed: self.fixed,
            root: self.lock_name.clone(),
        };
        row.serialize(serializer)
    }
}
