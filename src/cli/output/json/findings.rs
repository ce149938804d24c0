//! The field `findings` of the JSON document.

use serde::Serialize;

use crate::cache::CacheFinding;
use crate::report::Finding;

/// The elements depend on the command.
#[derive(Debug, Serialize)]
#[serde(untagged)]
pub(crate) enum JsonFindings {
    Cache(Vec<JsonCacheFinding>),
    Verify(Vec<JsonFinding>),
}

#[derive(Debug, Serialize)]
pub(crate) struct JsonCacheFinding {
    kind: &'static str,
    packages: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    module: Option<String>,
    path: String,
    got: Option<String>,
    expected: String,
}

#[derive(Debug, Serialize)]
pub(crate) struct JsonFinding {
    kind: &'static str,
    address: Option<String>,
    version: Option<String>,
    platform: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    key: Option<String>,
    path: Option<String>,
    got: Option<String>,
    expected: Option<String>,
    explanation: Option<String>,
    exit_code: u8,
    fixed: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    root: Option<String>,
}

impl JsonFindings {
    pub(crate) fn from_cache(findings: &[CacheFinding]) -> Self {
        Self::Cache(findings.iter().map(JsonCacheFinding::new).collect())
    }

    pub(crate) fn from_verification(findings: &[Finding]) -> Self {
        Self::Verify(findings.iter().map(JsonFinding::new).collect())
    }
}

impl JsonCacheFinding {
    fn new(finding: &CacheFinding) -> Self {
        let packages = finding.packages.iter();
        Self {
            kind: finding.kind(),
            packages: packages
                .map(|id| format!("{} {} {}", id.addr, id.version, id.platform))
                .collect(),
            module: finding.module.clone(),
            path: finding.corruption.path.display().to_string(),
            got: finding.corruption.actual.clone(),
            expected: finding.corruption.expected.clone(),
        }
    }
}

impl JsonFinding {
    fn new(finding: &Finding) -> Self {
        let subject = &finding.subject;
        Self {
            kind: finding.kind.name(),
            address: subject.address(),
            version: subject.version_text(),
            platform: subject.platform.as_ref().map(ToString::to_string),
            key: subject.module_key().cloned(),
            path: finding.path.as_ref().map(|path| path.display().to_string()),
            got: finding.actual.clone(),
            expected: finding.expected.clone(),
            explanation: finding.explanation.clone(),
            exit_code: finding.kind.exit_code().number(),
            fixed: finding.fixed,
            root: finding.lock_name.clone(),
        }
    }
}
