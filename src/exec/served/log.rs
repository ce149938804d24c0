//! Where the downloads of one call of Terragrunt have come from.

use std::fs::OpenOptions;
use std::io::Write as _;
use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use provender_foundation::address::{ModuleAddr, ModuleSource, RepositoryName};

/// How an attempt to download a source has ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, Serialize)]
pub enum DownloadOutcome {
    FromMirror,
    /// The source has come from where it would without `exec`.
    FromOrigin,
    Failed,
}

#[derive(Deserialize, Serialize)]
struct LogEntry {
    /// A repository's name, or a registry module without its host.
    source: String,
    /// The id of the process that has made the attempt.
    process: u32,
    outcome: DownloadOutcome,
}

/// A file with one line of JSON for each attempt. The server and the shims for git append to it.
pub struct DownloadLog(PathBuf);

impl DownloadLog {
    pub(super) fn new(path: PathBuf) -> Self {
        Self(path)
    }

    /// Records an attempt to download a module from a registry.
    pub fn add_module(&self, addr: &ModuleAddr, outcome: DownloadOutcome) {
        self.add(module_name(addr), outcome);
    }

    /// Records an attempt. Without its line, the shim asks the origin, and an error lacks its hint.
    pub(super) fn add(&self, source: String, outcome: DownloadOutcome) {
        let entry = LogEntry { source, process: std::process::id(), outcome };
        let line = serde_json::to_string(&entry).expect("texts make JSON") + "\n";

        // A single write keeps the lines of several processes apart.
        let file = OpenOptions::new().create(true).append(true).open(&self.0);
        if let Err(error) = file.and_then(|mut file| file.write_all(line.as_bytes())) {
            tracing::info!("cannot record a download: {error}");
        }
    }

    /// The shims for git that have got their source neither from the mirror nor from its origin.
    pub fn failed_processes(&self) -> Vec<u32> {
        let entries = self.entries().into_iter();
        let failed = entries.filter(|entry| entry.outcome == DownloadOutcome::Failed);
        failed.map(|entry| entry.process).collect()
    }

    /// Whether this run has downloaded `source`, and only from the mirror.
    pub(crate) fn is_from_mirror(&self, source: &ModuleSource) -> bool {
        let name = match source {
            ModuleSource::Registry(module) => Some(module_name(&module.addr)),
            ModuleSource::Remote(module) => repository_name(module.url()),
            ModuleSource::Local(_) => None,
        };

        let mut entries = self.entries();
        entries.retain(|entry| Some(&entry.source) == name.as_ref());

        let has = |outcome| entries.iter().any(|entry| entry.outcome == outcome);
        has(DownloadOutcome::FromMirror) && !has(DownloadOutcome::FromOrigin)
    }

    fn entries(&self) -> Vec<LogEntry> {
        let text = std::fs::read_to_string(&self.0).unwrap_or_default();
        text.lines().flat_map(serde_json::from_str).collect()
    }
}

/// Terragrunt's requests for a `tfr:///` source do not say which registry they mean.
pub(super) fn module_name(addr: &ModuleAddr) -> String {
    format!("{}/{}/{}", addr.namespace(), addr.name(), addr.target_system())
}

/// The name of the repository at `url`, which has no secret; `None` if it is on this machine.
pub(super) fn repository_name(url: &str) -> Option<String> {
    RepositoryName::from_git_address(url).filter(|name| !name.is_local())?.stored()
}
