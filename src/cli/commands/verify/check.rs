//! Runs the check for each kind of target.

use std::collections::BTreeMap;
use std::num::NonZeroUsize;
use std::sync::Arc;
use std::thread;

use crate::address::Tool;
use crate::cli::commands::verify::args::VerifyArgs;
use crate::cli::commands::verify::target::{NamedRoot, VerifyTarget};
use crate::cli::output::ProgressReporter;
use crate::cli::session::{Clients, Session, SourceSelection, clients_by_tool, parse_platforms};
use crate::diagnostic::Diagnostic;
use crate::mirror::Mirror;
use crate::mirror::trust::TrustPolicy;
use crate::mirror::verify::{
    LockCheck, Repairs, VerifyDepth, VerifyMirrorRequest, verify_mirror, verify_mirrored,
};
use crate::project::{
    LockFileLocation, RootContext, VerifyInstalledRequest, VerifyLocksRequest,
    VerifyPublishedRequest, verify_installed, verify_published,
};
use crate::provider::{AcceptedLayouts, SignaturePolicy};
use crate::report::VerifyReport;
use crate::settings::temp_dir;

impl VerifyArgs {
    /// Verifies the target. The repairs are those of a mirror that is verified by itself.
    pub(super) async fn check(
        &self,
        session: &Session<'_>,
        target: &VerifyTarget,
        reporter: &ProgressReporter,
    ) -> Result<(VerifyReport, Repairs), Diagnostic> {
        let report = match target {
            VerifyTarget::Installed(roots) => self.check_installed(session, roots, reporter).await,
            VerifyTarget::Mirror(mirror) => {
                return verify_mirror(&self.mirror_request(session, mirror)?, reporter).await;
            }
            VerifyTarget::Locks { locks, location, mirror } => {
                let mirror = mirror.as_ref();
                self.check_locks_against_mirror(session, locks, location, mirror, reporter).await
            }
            VerifyTarget::Published(locks, roots) => {
                self.check_locks_against_registries(session, locks, roots, reporter).await
            }
        };
        Ok((report?, Repairs::default()))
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
        location: &str,
        mirror: Option<&Mirror>,
        reporter: &ProgressReporter,
    ) -> Result<VerifyReport, Diagnostic> {
        let clients = session.clients(match mirror {
            Some(_) => SourceSelection::Mirror(location, AcceptedLayouts::Any),
            None => SourceSelection::NetworkMirror(location),
        })?;
        let request = VerifyLocksRequest {
            locks: locks.to_vec(),
            platforms: session.platforms(&self.platform)?,
            jobs: if mirror.is_some() { hashing_jobs(session) } else { session.jobs },
        };
        let check = LockCheck {
            source: &*clients.source,
            fetcher: &clients.fetcher(reporter, None),
            mirror,
            trust: &self.trust_policy(session)?,
            temp_dir: temp_dir(session.environment),
        };
        Ok(verify_mirrored(&check, &request).await)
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

    fn mirror_request(
        &self,
        session: &Session<'_>,
        mirror: &Mirror,
    ) -> Result<VerifyMirrorRequest, Diagnostic> {
        Ok(VerifyMirrorRequest {
            mirror: mirror.clone(),
            trust: Arc::new(self.trust_policy(session)?),
            depth: if self.quick { VerifyDepth::Digests } else { VerifyDepth::Contents },
            signatures: self.signature_policy(),
            jobs: hashing_jobs(session),
        })
    }

    pub(super) fn trust_policy(&self, session: &Session<'_>) -> Result<TrustPolicy, Diagnostic> {
        let signers = session.signer_files(self.known_keys.as_deref());
        if let Some(file) = &signers.named {
            file.read_existing()?;
        }
        session.trust_policy(session.tool, &signers)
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
