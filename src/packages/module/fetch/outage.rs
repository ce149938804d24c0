//! Asks a git host which commit a ref has now, and takes the cached one while that host is down.
//!
//! That holds only for a tag with three numbers, which is not expected to move. The gate has admitted
//! the release before, as in any other run.

use provender_foundation::address::RefKind;
use provender_foundation::diagnostic::{Diagnostic, Suggestion, hint};
use provender_foundation::hash::PackageIdentity;
use provender_protocols::git::GitSource;

use crate::module::download::ModuleDownloadError;
use crate::module::job::ModuleJob;
use crate::module::resolve::resolver::ModuleResolver;
use crate::outage::{FailedHosts, is_outage};

/// Finds the current commits of the repositories in the cache.
pub(super) struct CommitLookup<'r> {
    resolver: &'r ModuleResolver,
    failed_hosts: FailedHosts,
}

impl<'r> CommitLookup<'r> {
    pub(super) fn new(resolver: &'r ModuleResolver) -> Self {
        Self { resolver, failed_hosts: FailedHosts::default() }
    }

    /// The commit that `job` gets from `source`, which had the commit `cached` at the last fetch. `None`
    /// if only a clone can tell, which then retries, and reports a failure.
    pub(super) async fn current(
        &self,
        job: &ModuleJob,
        source: &GitSource,
        cached: PackageIdentity,
    ) -> Option<PackageIdentity> {
        if let Some(commit) = source.commit() {
            return Some(PackageIdentity::Commit(commit));
        }

        let url = source.fetch_url();
        let has_failed = url.as_ref().is_some_and(|url| self.failed_hosts.contains(url));
        if has_failed && self.may_fall_back(job, source).await {
            return Some(cached);
        }

        let error = match self.resolver.downloader.git.current_commit(source).await {
            Ok(commit) => return commit.map(PackageIdentity::Commit),
            Err(error) => Diagnostic::from(error),
        };
        if let Some(url) = &url
            && is_outage(&error)
            && self.may_fall_back(job, source).await
        {
            self.failed_hosts.insert(url, &error);
            return Some(cached);
        }

        tracing::info!("cannot find the current commit: {error}");
        None
    }

    async fn may_fall_back(&self, job: &ModuleJob, source: &GitSource) -> bool {
        let reference = source.git_ref();

        self.resolver.outlasts_outage
            && job.outlasts_outage
            && reference.kind() == RefKind::Release
            && reference.is_tip()
            && !self.resolver.was_branch(source).await
    }

    /// If the `error` of a clone is an outage, says why the cached commit has not stood in for `job`.
    pub(super) fn explain(
        &self,
        job: &ModuleJob,
        error: ModuleDownloadError,
    ) -> ModuleDownloadError {
        let ModuleDownloadError::Other(error) = error else { return error };
        if !self.resolver.outlasts_outage || !is_outage(&error) {
            return error.into();
        }

        let rule = if job.outlasts_outage {
            "only a tag with three numbers or a locked module outlasts an outage"
        } else {
            "an upgrade and a new lock entry need the host"
        };
        let remedy = hint!(
            "try again later, or take the cached commit: run ",
            Suggestion::InstallModules,
            " with `--offline`"
        );
        error.hint_first(hint!("{rule}").and(remedy)).into()
    }
}
