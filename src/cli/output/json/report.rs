//! The result as one JSON document on stdout (`--json`). Fields are never removed.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use jiff::Timestamp;
use jiff::civil::Date;
use serde::Serialize;

use crate::cli::output::error_report::ErrorReport;
use crate::cli::output::json::cache::{CacheReport, JsonCache};
use crate::cli::output::json::findings::JsonFindings;
use crate::cli::output::json::outdated::{JsonUpgrade, OutdatedJsonRow};
use crate::cli::output::json::tree::DependencyRow;
use crate::cli::output::text::{CredentialsRow, ExplanationReport, JsonExplanation};
use crate::configuration::ClassifiedDirectory;
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::mirror::Status;
use crate::mirror::list::{ListedEntry, Listing};
use crate::mirror::transfer::Export;
use crate::project::{OutdatedReport, RootOutcome, RootTree, RootsSummary, UpgradeReport};
use crate::report::{Action, ModuleOutcome, PackageOutcome, PolicyOutcome, Summary, VerifyReport};
use crate::signature::Verdict;

/// The document that `--json` prints. All commands have `packages` and `summary`; the other fields
/// appear only for the commands that they belong to.
#[derive(Debug, Serialize)]
pub struct JsonReport {
    format_version: &'static str,
    command: &'static str,
    packages: Vec<JsonPackage>,
    #[serde(skip_serializing_if = "Option::is_none")]
    roots: Option<Vec<JsonRoot>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    versions: Option<Vec<VersionRow>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    listed: Option<Vec<ListedRow>>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    directories: Vec<DirectoryRow>,
    #[serde(skip_serializing_if = "Option::is_none")]
    mirrored: Option<Vec<MirroredRow>>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    policy: Vec<PolicyRow>,
    #[serde(skip_serializing_if = "Option::is_none")]
    outdated: Option<Vec<OutdatedJsonRow>>,
    #[serde(flatten)]
    upgrade: Option<JsonUpgrade>,
    #[serde(skip_serializing_if = "Option::is_none")]
    dependencies: Option<Vec<DependencyRow>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    cache: Option<JsonCache>,
    #[serde(skip_serializing_if = "Option::is_none")]
    credentials: Option<Vec<CredentialsRow>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    findings: Option<JsonFindings>,
    #[serde(skip_serializing_if = "Option::is_none")]
    explanation: Option<JsonExplanation>,
    #[serde(skip_serializing_if = "Option::is_none")]
    export: Option<JsonExport>,
    summary: JsonSummary,
    #[serde(skip_serializing_if = "Option::is_none")]
    error: Option<JsonError>,
}

/// An element of `versions`. `protocols` and `platforms` are empty for a module.
#[derive(Debug, Serialize)]
pub struct VersionRow {
    pub address: String,
    pub version: String,
    /// Plugin protocol versions, as written by the registry.
    pub protocols: Vec<String>,
    /// In the form `OS_ARCH`.
    pub platforms: Vec<String>,
}

/// An element of `mirrored`: an entry of a mirror, whether clients can see it or not.
#[derive(Debug, Serialize)]
struct MirroredRow {
    address: String,
    version: Option<String>,
    status: Status,
    size: u64,
    signed: Option<Timestamp>,
    /// The day on which `mirror` last requested it, in UTC.
    wanted: Option<Date>,
    /// The root modules, files and modules that require it.
    wanted_by: BTreeSet<String>,
}

/// An element of `policy`: a version that a mirror denies, holds back or allows again.
#[derive(Debug, Serialize)]
struct PolicyRow {
    address: String,
    version: String,
    decision: &'static str,
    message: String,
}

/// An element of `listed`: the locked and installed versions of a provider or module.
#[derive(Debug, Serialize)]
pub(crate) struct ListedRow {
    /// `provider` or `module`.
    pub kind: &'static str,
    pub address: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
    /// The root module, with `--recursive`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub root: Option<String>,
    pub locked: Option<String>,
    pub installed: Vec<String>,
}

/// An element of `directories`: what the search for root modules has taken a directory for.
#[derive(Debug, Serialize)]
struct DirectoryRow {
    directory: String,
    role: &'static str,
    reason: String,
}

/// An element of `packages`: what happened to a provider package or a module.
#[derive(Debug, Serialize)]
pub struct JsonPackage {
    kind: &'static str,
    address: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    version: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    platform: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    key: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    root: Option<String>,
    action: &'static str,
    verdict: Option<&'static str>,
    signed_by: Option<String>,
    size: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    error: Option<JsonError>,
}

/// The result of `mirror export`.
#[derive(Debug, Serialize)]
struct JsonExport {
    /// `sha256:HEX`; `None` if nothing is new.
    digest: Option<String>,
    packages: usize,
    bytes: u64,
}

/// A root module, with `--recursive`.
#[derive(Debug, Serialize)]
struct JsonRoot {
    root: String,
    tool: &'static str,
    summary: JsonSummary,
    errors: Vec<JsonError>,
}

#[derive(Debug, Default, Serialize)]
struct JsonSummary {
    installed: usize,
    mirrored: usize,
    locked: usize,
    lock: usize,
    kept: usize,
    fetch: usize,
    skipped: usize,
    removed: usize,
    remove: usize,
    verified: usize,
    failed: usize,
    bytes: u64,
}

#[derive(Debug, Serialize)]
struct JsonError {
    kind: String,
    exit_code: u8,
    message: String,
    causes: Vec<String>,
    hints: Vec<String>,
}

impl JsonReport {
    pub fn from_summary(command: &'static str, summary: &Summary) -> Self {
        Self::from_summaries(command, &[summary])
    }

    /// The report of a run over several root modules, with `roots`.
    pub fn from_tree(command: &'static str, tree: &RootsSummary) -> Self {
        let summaries: Vec<&Summary> = tree.summaries().collect();
        Self {
            roots: Some(tree.roots.iter().map(JsonRoot::new).collect()),
            ..Self::from_summaries(command, &summaries)
        }
    }

    fn from_summaries(command: &'static str, summaries: &[&Summary]) -> Self {
        let errors = || summaries.iter().flat_map(|summary| summary.errors());
        let packages = summaries.iter().copied().flat_map(JsonPackage::all_in);
        let packages: Vec<_> = packages.collect();
        Self {
            summary: JsonSummary {
                failed: errors().count(),
                ..JsonSummary::from_packages(&packages)
            },
            packages,
            policy: summaries.iter().flat_map(|it| &it.policy).map(PolicyRow::new).collect(),
            error: most_serious_error(errors),
            ..Self::empty(command)
        }
    }

    /// The report of a run that failed, or was interrupted after it finished these packages.
    pub fn from_error(
        command: &'static str,
        error: &Diagnostic,
        finished: Vec<JsonPackage>,
    ) -> Self {
        Self {
            summary: JsonSummary::from_packages(&finished),
            packages: finished,
            error: Some(JsonError::new(error)),
            ..Self::empty(command)
        }
    }

    pub fn from_explanation(command: &'static str, report: &ExplanationReport<'_>) -> Self {
        let error = report.explanation.error.as_ref();
        Self {
            explanation: Some(JsonExplanation::new(report)),
            error: error.map(JsonError::new),
            ..Self::empty(command)
        }
    }

    pub(crate) fn from_outdated(OutdatedReport { rows, failures, .. }: &OutdatedReport) -> Self {
        Self {
            outdated: Some(rows.iter().map(OutdatedJsonRow::new).collect()),
            error: most_serious_error(|| failures.iter()),
            ..Self::empty("outdated")
        }
    }

    pub(crate) fn from_graphs(trees: &[RootTree], failures: &[Diagnostic]) -> Self {
        Self {
            dependencies: Some(trees.iter().flat_map(DependencyRow::all_in).collect()),
            error: most_serious_error(|| failures.iter()),
            ..Self::empty("tree")
        }
    }

    /// Paths are relative to `dir`.
    pub(crate) fn from_upgrade(
        upgraded: &UpgradeReport<'_>,
        is_recursive: bool,
        dir: &Path,
    ) -> Self {
        let report = Self::from_tree("upgrade", &upgraded.roots);
        Self {
            upgrade: Some(JsonUpgrade::new(upgraded, dir)),
            roots: if is_recursive { report.roots } else { None },
            ..report
        }
    }

    pub fn from_versions(command: &'static str, versions: Vec<VersionRow>) -> Self {
        Self { versions: Some(versions), ..Self::empty(command) }
    }

    pub(crate) fn from_listed(
        rows: Vec<ListedRow>,
        directories: &[ClassifiedDirectory],
        failures: &[Diagnostic],
    ) -> Self {
        let row = |ClassifiedDirectory { name, role }: &ClassifiedDirectory| DirectoryRow {
            directory: name.clone(),
            role: role.name(),
            reason: role.to_string(),
        };
        let directories = directories.iter().map(row).collect();
        let error = most_serious_error(|| failures.iter());
        Self { listed: Some(rows), directories, error, ..Self::empty("list") }
    }

    pub(crate) fn from_mirror(command: &'static str, listing: &Listing) -> Self {
        let rows = listing.entries.iter().map(MirroredRow::new).collect();
        Self { mirrored: Some(rows), ..Self::from_summary(command, &listing.summary) }
    }

    pub(crate) fn from_export(export: &Export) -> Self {
        let digest = export.digest.map(|digest| format!("sha256:{digest}"));
        let export = JsonExport { digest, packages: export.packages, bytes: export.bytes };
        Self { export: Some(export), ..Self::empty("mirror") }
    }

    pub fn from_credentials(command: &'static str, credentials: Vec<CredentialsRow>) -> Self {
        Self { credentials: Some(credentials), ..Self::empty(command) }
    }

    /// Lists all cached packages as kept, unless the command has a summary.
    pub fn from_cache(command: &'static str, report: &CacheReport<'_>) -> Self {
        let cached = report.contents.to_summary(Action::Kept);
        let findings = report.findings;
        Self {
            cache: Some(JsonCache::new(report)),
            findings: findings.map(JsonFindings::from_cache),
            error: report.failure.map(JsonError::new),
            ..Self::from_summary(command, report.summary.unwrap_or(&cached))
        }
    }

    pub fn from_verification(command: &'static str, verification: &VerifyReport) -> Self {
        let failure = verification.failure();
        let summary = &verification.summary;
        let failed = summary.count(Action::Failed) + summary.count_modules(Action::Failed);
        let report = Self::from_summary(command, &verification.summary);
        Self {
            findings: Some(JsonFindings::from_verification(&verification.findings)),
            summary: JsonSummary {
                failed: failed + verification.summary.failures.len(),
                ..report.summary
            },
            error: most_serious_error(|| failure.iter().chain(summary.errors())),
            ..report
        }
    }

    fn empty(command: &'static str) -> Self {
        Self {
            format_version: "1.0",
            command,
            packages: Vec::new(),
            roots: None,
            versions: None,
            listed: None,
            directories: Vec::new(),
            mirrored: None,
            policy: Vec::new(),
            outdated: None,
            upgrade: None,
            dependencies: None,
            cache: None,
            credentials: None,
            findings: None,
            explanation: None,
            export: None,
            summary: JsonSummary::default(),
            error: None,
        }
    }
}

fn most_serious_error<'e, I: Iterator<Item = &'e Diagnostic>>(
    errors: impl Fn() -> I,
) -> Option<JsonError> {
    let code = ExitCode::most_severe(errors().map(Diagnostic::exit_code));
    let most_serious = errors().find(|error| Some(error.exit_code()) == code);
    most_serious.map(JsonError::new)
}

impl JsonPackage {
    pub(crate) fn from_provider(outcome: &PackageOutcome) -> Self {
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
            key: None,
            root: outcome.root.clone(),
            action: outcome.action.name(),
            verdict,
            signed_by,
            size: outcome.size,
            error: outcome.error.as_ref().map(JsonError::new),
        }
    }
}

impl JsonPackage {
    /// A module has its source as address, and the `key` of its call.
    fn from_module(outcome: &ModuleOutcome) -> Self {
        Self {
            kind: "module",
            address: outcome.source.clone(),
            version: outcome.version.clone(),
            platform: None,
            key: Some(outcome.key.clone()).filter(|key| !key.is_empty()),
            root: outcome.root.clone(),
            action: outcome.action.name(),
            verdict: None,
            signed_by: None,
            size: None,
            error: outcome.error.as_ref().map(JsonError::new),
        }
    }

    /// The address, version and platform.
    fn identity(&self) -> (&str, Option<&String>, Option<&String>) {
        (&self.address, self.version.as_ref(), self.platform.as_ref())
    }

    fn all_in(summary: &Summary) -> impl Iterator<Item = Self> {
        let packages = summary.packages.iter().map(Self::from_provider);
        packages.chain(summary.modules.iter().map(Self::from_module))
    }
}

impl MirroredRow {
    fn new(entry: &ListedEntry) -> Self {
        Self {
            address: entry.name.clone(),
            version: entry.version.clone(),
            status: entry.status.clone(),
            size: entry.size,
            signed: entry.signed,
            wanted: entry.requested,
            wanted_by: entry.required_by.clone(),
        }
    }
}

impl PolicyRow {
    fn new(outcome: &PolicyOutcome) -> Self {
        let PolicyOutcome { address, version, decision, description } = outcome.clone();
        Self { address, version, decision: decision.name(), message: description }
    }
}

impl JsonRoot {
    fn new(root: &RootOutcome) -> Self {
        let summary = &root.summary;
        let packages: Vec<_> = JsonPackage::all_in(summary).collect();
        let error = |error: &Diagnostic| JsonError::new(error);
        Self {
            root: root.name.clone(),
            tool: root.tool.name(),
            summary: JsonSummary {
                failed: summary.errors().count(),
                ..JsonSummary::from_packages(&packages)
            },
            errors: summary.failures.iter().map(error).collect(),
        }
    }
}

impl JsonSummary {
    fn from_packages(packages: &[JsonPackage]) -> Self {
        let count = |action: Action| {
            packages.iter().filter(|package| package.action == action.name()).count()
        };
        let fetched = [Action::Installed, Action::Mirrored, Action::WouldFetch].map(Action::name);
        let new = packages.iter().filter(|package| fetched.contains(&package.action));
        // A package used by several root modules was downloaded once.
        let sizes: BTreeMap<_, u64> =
            new.filter_map(|package| Some((package.identity(), package.size?))).collect();
        Self {
            installed: count(Action::Installed),
            mirrored: count(Action::Mirrored),
            locked: count(Action::Locked),
            lock: count(Action::WouldLock),
            kept: count(Action::Kept),
            fetch: count(Action::WouldFetch),
            skipped: count(Action::Skipped),
            removed: count(Action::Removed),
            remove: count(Action::WouldRemove),
            verified: count(Action::Verified),
            failed: count(Action::Failed),
            bytes: sizes.values().sum(),
        }
    }
}

impl JsonError {
    fn new(error: &Diagnostic) -> Self {
        let ErrorReport { message, causes, problems, hints, snippet: _, host_cause_index: _ } =
            ErrorReport::new(error);
        Self {
            kind: error.exit_code().kind().to_owned(),
            exit_code: error.exit_code().number(),
            message,
            causes: causes.into_iter().chain(problems.into_iter().map(|it| it.message)).collect(),
            hints,
        }
    }
}
