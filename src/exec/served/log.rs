//! Where the downloads of one call of Terragrunt have come from.

use std::collections::BTreeSet;
use std::fs::OpenOptions;
use std::io::Write as _;
use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use provender_foundation::address::{ModuleAddr, ModuleSource, RepositoryName};

/// How an attempt to download a source has ended.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize)]
pub enum DownloadOutcome {
    FromMirror,
    /// The source has come from where it would without `exec`.
    FromOrigin,
    Failed,
    /// The server has refused a request of git, for a reason that it reports itself.
    NotSupplied,
    /// Git has failed with this message, although the server has refused nothing.
    GitError(String),
}

#[derive(Deserialize, Serialize)]
struct LogEntry {
    /// A repository's name, or a registry module without its host. For a refusal, the call of git.
    subject: String,
    outcome: DownloadOutcome,
}

/// A file with one line of JSON for each attempt. The server and the shims for git append to it.
pub struct DownloadLog(pub(super) PathBuf);

impl DownloadLog {
    /// Records an attempt. Without its line, the shim asks the origin, and an error lacks its hint.
    pub fn add(&self, subject: &str, outcome: DownloadOutcome) {
        let entry = LogEntry { subject: subject.to_owned(), outcome };
        let line = serde_json::to_string(&entry).expect("texts make JSON") + "\n";

        // A single write keeps the lines of several processes apart.
        let file = OpenOptions::new().create(true).append(true).open(&self.0);
        if let Err(error) = file.and_then(|mut file| file.write_all(line.as_bytes())) {
            tracing::info!("cannot record a download: {error}");
        }
    }

    /// Whether git has got a source neither from the mirror nor from its origin.
    pub fn has_failure(&self) -> bool {
        self.entries().iter().any(|entry| entry.outcome == DownloadOutcome::Failed)
    }

    /// Terragrunt shows only the error of the last attempt, and none if that has succeeded.
    pub fn warn_about_git_errors(&self) {
        let mut named = BTreeSet::new();
        for LogEntry { subject, outcome } in self.entries() {
            if let DownloadOutcome::GitError(message) = outcome
                && named.insert(subject.clone())
            {
                tracing::warn!("git cannot get `{subject}` from the mirror: {message}");
            }
        }
    }

    pub(super) fn outcomes(&self, subject: &str) -> Vec<DownloadOutcome> {
        let entries = self.entries().into_iter().filter(|entry| entry.subject == subject);
        entries.map(|entry| entry.outcome).collect()
    }

    /// Whether this run has downloaded `source`, and only from the mirror.
    pub(crate) fn is_from_mirror(&self, source: &ModuleSource) -> bool {
        let name = match source {
            ModuleSource::Registry(module) => Some(module_name(&module.addr)),
            ModuleSource::Remote(module) => repository_name(module.url()),
            ModuleSource::Local(_) => None,
        };

        let outcomes = name.map(|name| self.outcomes(&name)).unwrap_or_default();
        outcomes.contains(&DownloadOutcome::FromMirror)
            && !outcomes.contains(&DownloadOutcome::FromOrigin)
    }

    fn entries(&self) -> Vec<LogEntry> {
        let text = std::fs::read_to_string(&self.0).unwrap_or_default();
        text.lines().flat_map(serde_json::from_str).collect()
    }
}

/// Terragrunt's requests for a `tfr:///` source do not say which registry they mean.
pub fn module_name(addr: &ModuleAddr) -> String {
    format!("{}/{}/{}", addr.namespace(), addr.name(), addr.target_system())
}

/// The name of the repository at `url`, which has no secret; `None` if it is on this machine.
pub fn repository_name(url: &str) -> Option<String> {
    RepositoryName::from_git_address(url).filter(|name| !name.is_local())?.stored()
}
