//! Runs the check for each kind of target.

use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroUsize;
use std::sync::Arc;
use std::thread;

use crate::cli::commands::verify::args::VerifyArgs;
use crate::cli::commands::verify::target::{NamedRoot, VerifyTarget, root_sources};
use crate::cli::output::ProgressReporter;
use crate::cli::session::{Purpose, Session, parse_platforms};
use crate::configuration::ToolChoice;
use crate::diagnostic::Diagnostic;
use crate::mirror::trust::TrustPolicy;
use crate::mirror::verify::{
    LockCheck, Repairs, VerifyDepth, VerifyMirrorRequest, verify_mirror, verify_mirrored,
};
use crate::mirror::{Mirror, MirrorLocation};
use crate::project::{
    LockFileLocation, PublishedProviders, VerifyInstalledRequest, VerifyLocksRequest,
    VerifyPublishedRequest, verify_installed, verify_published,
};
use crate::provider::SignaturePolicy;
use crate::report::VerifyReport;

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
                Self::check_locks_against_registries(session, locks, roots, reporter).await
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
        let sources = root_sources(session, roots, Purpose::VerifyInstalled)?;
        let request = VerifyInstalledRequest {
            roots: sources.attach(roots.iter().cloned()),
            platforms: parse_platforms(&self.platform)?,
            jobs: hashing_jobs(session),
            temp_dir: session.temp_dir(),
        };

        let cache = session.existing_cache();
        Ok(verify_installed(&sources.fetcher(reporter, cache.as_ref()), &request).await)
    }

    async fn check_locks_against_mirror(
        &self,
        session: &Session<'_>,
        locks: &[LockFileLocation],
        location: &MirrorLocation,
        mirror: Option<&Mirror>,
        reporter: &ProgressReporter,
    ) -> Result<VerifyReport, Diagnostic> {
        let clients = session.clients(Purpose::VerifyMirror(location))?;
        let jobs = if mirror.is_some() { hashing_jobs(session) } else { session.settings.jobs };
        let request = locks_request(session, locks, jobs)?;

        let check = LockCheck {
            source: &*clients.source,
            fetcher: &clients.fetcher(reporter, None),
            mirror,
            trust: &self.trust_policy(session)?,
            temp_dir: session.temp_dir(),
        };
        Ok(verify_mirrored(&check, &request).await)
    }

    async fn check_locks_against_registries(
        session: &Session<'_>,
        locks: &[LockFileLocation],
        roots: &[NamedRoot],
        reporter: &ProgressReporter,
    ) -> Result<VerifyReport, Diagnostic> {
        let cache = session.writable_cache();

        // Each tool has its own CLI configuration and its own rules for signatures.
        let mut clients = Vec::new();
        for tool in locks.iter().map(|lock| lock.tool).collect::<BTreeSet<_>>() {
            let session = session.with_tool(ToolChoice { tool, ..session.tool_choice() });
            clients.push((tool, session.clients(Purpose::VerifyRegistry)?));
        }

        let mut providers = Vec::new();
        for (tool, clients) in &clients {
            let locks: Vec<_> = locks.iter().filter(|lock| lock.tool == *tool).cloned().collect();
            providers.push(PublishedProviders {
                source: &*clients.source,
                fetcher: clients.fetcher(reporter, cache.as_ref()),
                request: locks_request(session, &locks, session.settings.jobs)?,
            });
        }

        let sources = root_sources(session, roots, Purpose::VerifyRegistry)?;
        let request = VerifyPublishedRequest {
            providers,
            modules: sources.attach(roots.iter().cloned()),
            jobs: session.settings.jobs,
            temp_dir: session.temp_dir(),
        };
        Ok(verify_published(request).await)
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

/// Checks each lock file for the platforms of its own project files.
fn locks_request(
    session: &Session<'_>,
    locks: &[LockFileLocation],
    jobs: usize,
) -> Result<VerifyLocksRequest, Diagnostic> {
    let mut platforms = BTreeMap::new();
    for lock in locks {
        let dir = lock.path.parent().unwrap_or(&lock.path);
        let session = session.for_root(dir, session.tool_choice())?;
        platforms.insert(lock.path.clone(), session.platforms());
    }

    Ok(VerifyLocksRequest { locks: locks.to_vec(), platforms, jobs })
}

/// How many files to read and hash at once: `--jobs`, or else the number of processors, because
/// more would only wait for each other.
fn hashing_jobs(session: &Session<'_>) -> usize {
    let processors = || thread::available_parallelism().map_or(1, NonZeroUsize::get);
    session.settings.explicit_jobs.unwrap_or_else(processors)
}
