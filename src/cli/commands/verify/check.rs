//! Runs the check for each kind of target.

use std::collections::BTreeMap;
use std::num::NonZeroUsize;
use std::path::Path;
use std::sync::Arc;
use std::thread;

use crate::address::Tool;
use crate::cli::args::has_file_access;
use crate::cli::commands::verify::args::VerifyArgs;
use crate::cli::commands::verify::target::{NamedRoot, VerifyTarget};
use crate::cli::output::ProgressReporter;
use crate::cli::session::{Clients, Session, SourceSelection, clients_by_tool, parse_platforms};
use crate::diagnostic::Diagnostic;
use crate::mirror::{
    ArchiveHashCache, MirrorStore, MirrorToVerify, TrustPolicy, VerifyDepth, VerifyMirrorError,
    VerifyMirrorRequest, pause_mirror, verify_mirror, verify_mirrored,
};
use crate::project::{
    LockFileLocation, RootContext, VerifyInstalledRequest, VerifyLocksRequest,
    VerifyPublishedRequest, verify_installed, verify_published,
};
use crate::provider::{AcceptedLayouts, ProviderFetcher, SignaturePolicy};
use crate::report::VerifyReport;
use crate::settings::temp_dir;

impl VerifyArgs {
    /// Verifies the target. Another process may be changing a mirror, so after a failure this waits
    /// for that process and verifies again.
    pub(super) async fn verify_consistently(
        &self,
        session: &Session<'_>,
        target: &VerifyTarget<'_>,
        reporter: &ProgressReporter,
    ) -> Result<VerifyReport, Diagnostic> {
        let known = ArchiveHashCache::default();
        let verification = self.verify_once(session, target, reporter, &known).await;
        let is_ok = match &verification {
            Ok(verification) => verification.exit_code().is_none(),
            Err(error) => !matches!(error, VerifyMirrorError::NoMirror(_)),
        };
        let Some(store) = target.store(session).filter(|_| !is_ok) else {
            return Ok(verification?);
        };
        match pause_mirror(&store, reporter).await {
            Some(_pause) => Ok(self.verify_once(session, target, reporter, &known).await?),
            None => Ok(verification?),
        }
    }

    async fn verify_once(
        &self,
        session: &Session<'_>,
        target: &VerifyTarget<'_>,
        reporter: &ProgressReporter,
        known: &ArchiveHashCache,
    ) -> Result<VerifyReport, VerifyMirrorError> {
        match target {
            VerifyTarget::Installed(modules) => {
                Ok(self.check_installed(session, modules, reporter).await?)
            }
            VerifyTarget::Mirror(store) => self.check_mirror(session, store, reporter, known).await,
            VerifyTarget::Locks(locks, mirror) => {
                Ok(self.check_locks_against_mirror(session, locks, mirror, reporter).await?)
            }
            VerifyTarget::Published(locks, roots) => {
                Ok(self.check_locks_against_registries(session, locks, roots, reporter).await?)
            }
        }
    }

    async fn check_installed(
        &self,
        session: &Session<'_>,
        roots: &[NamedRoot],
        reporter: &ProgressReporter,
    ) -> Result<VerifyReport, Diagnostic> {
        let tools = roots.iter().map(|(_, root)| root.tool);
        let tool_clients = clients_by_tool(session, tools, SourceSelection::InstallationMethods)?;
        let request = VerifyInstalledRequest {
            roots: attach_sources(&tool_clients, roots),
            platforms: parse_platforms(&self.platform)?,
            jobs: hashing_jobs(session),
            temp_dir: temp_dir(session.environment),
        };
        let Some(clients) = tool_clients.values().next() else {
            return Ok(VerifyReport::default());
        };
        let cache = session.existing_cache();
        Ok(verify_installed(&clients.fetcher(reporter, cache.as_ref()), &request).await)
    }

    async fn check_locks_against_mirror(
        &self,
        session: &Session<'_>,
        locks: &[LockFileLocation],
        mirror: &str,
        reporter: &ProgressReporter,
    ) -> Result<VerifyReport, Diagnostic> {
        let clients = session.clients(SourceSelection::Mirror(mirror, AcceptedLayouts::Any))?;
        let signatures = self.signature_policy();
        let fetcher = ProviderFetcher { signatures, ..clients.fetcher(reporter, None) };
        let request = VerifyLocksRequest {
            locks: locks.to_vec(),
            platforms: session.platforms(&self.platform)?,
            jobs: if has_file_access(mirror) { hashing_jobs(session) } else { session.jobs },
        };
        let location = if has_file_access(mirror) {
            let store = session.existing_mirror(Path::new(mirror))?;
            MirrorToVerify::Directory(store.with_trust_policy(self.trust_policy(session)?))
        } else {
            MirrorToVerify::Network { temp_dir: temp_dir(session.environment) }
        };
        Ok(verify_mirrored(&*clients.source, &fetcher, &request, &location).await)
    }

    async fn check_locks_against_registries(
        &self,
        session: &Session<'_>,
        locks: &[LockFileLocation],
        roots: &[NamedRoot],
        reporter: &ProgressReporter,
    ) -> Result<VerifyReport, Diagnostic> {
        let session = &session.with_untrusted_checkout();
        let tools = roots.iter().map(|(_, root)| root.tool).chain([session.tool]);
        let tool_clients = clients_by_tool(session, tools, SourceSelection::Registries)?;
        let request = VerifyPublishedRequest {
            providers: VerifyLocksRequest {
                locks: locks.to_vec(),
                platforms: session.platforms(&self.platform)?,
                jobs: session.jobs,
            },
            modules: attach_sources(&tool_clients, roots),
            temp_dir: temp_dir(session.environment),
        };
        let (clients, cache) = (&tool_clients[&session.tool], session.writable_cache());
        let fetcher = clients.fetcher(reporter, cache.as_ref());
        Ok(verify_published(&*clients.source, &fetcher, request).await)
    }

    async fn check_mirror(
        &self,
        session: &Session<'_>,
        store: &MirrorStore,
        reporter: &ProgressReporter,
        known: &ArchiveHashCache,
    ) -> Result<VerifyReport, VerifyMirrorError> {
        let request = VerifyMirrorRequest {
            store: store.clone().with_trust_policy(self.trust_policy(session)?),
            known: known.clone(),
            depth: if self.quick { VerifyDepth::Digests } else { VerifyDepth::Contents },
            signatures: self.signature_policy(),
            jobs: hashing_jobs(session),
        };
        verify_mirror(&request, reporter).await
    }

    pub(super) fn trust_policy(
        &self,
        session: &Session<'_>,
    ) -> Result<Arc<TrustPolicy>, Diagnostic> {
        let signers = session.signer_files(self.known_keys.as_deref());
        if let Some(file) = &signers.named {
            file.read_existing()?;
        }
        // Other commands accept mirrors without signatures, as the tools do, but a check must
        // report what cannot be verified.
        let rules = session.trust_policy(session.tool, &signers)?;
        Ok(Arc::new(rules.prefer_explicit_keys().strict()))
    }

    fn signature_policy(&self) -> SignaturePolicy {
        if self.require_signature {
            SignaturePolicy::Required
        } else {
            SignaturePolicy::SourceDefault
        }
    }
}

fn attach_sources<'n>(
    tool_clients: &'n BTreeMap<Tool, Clients>,
    roots: &[NamedRoot],
) -> Vec<RootContext<'n>> {
    let attach = |(name, root): &NamedRoot| {
        Some(tool_clients.get(&root.tool)?.attach_sources(name.clone(), root.clone()))
    };
    roots.iter().filter_map(attach).collect()
}

/// How many files to read and hash at once: `--jobs`, or else the number of processors, because
/// more would only wait for each other.
fn hashing_jobs(session: &Session<'_>) -> usize {
    let processors = || thread::available_parallelism().map_or(1, NonZeroUsize::get);
    session.explicit_jobs.unwrap_or_else(processors)
}
