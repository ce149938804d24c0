//! `outdated` for providers: compares the locked version with the available ones.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::address::ProviderAddr;
use crate::diagnostic::Diagnostic;
use crate::project::outdated::selection::{HeldBack, selected_version};
use crate::project::roots::{RootContext, adopt_terraform_locks, read_locks};
use crate::provider::{PackageSource, VersionCandidates, report_registry_warnings, versions_error};
use crate::registry::AvailableVersions;
use crate::report::Warnings;
use crate::version::{LatestVersions, Prereleases, Version, VersionConstraints};

/// A required provider, and its versions.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct OutdatedProvider {
    pub addr: ProviderAddr,
    /// Only if the run has several root modules.
    pub root: Option<String>,
    pub locked: Option<Version>,
    /// The newest version that the constraints allow.
    pub allowed: Option<Version>,
    /// The newest version with the major number of the locked one.
    pub same_major: Option<Version>,
    /// The newest version that is not a prerelease.
    pub newest: Option<Version>,
    /// The newest prerelease, if it is newer than `newest` and `locked`.
    pub newer_prerelease: Option<Version>,
    /// The newest version that is held back because of its date.
    pub held_back: Option<HeldBack>,
    /// The version constraints of the root module.
    pub constraints: String,
}

impl OutdatedProvider {
    async fn new(
        required: &RootConstraint,
        candidates: &VersionCandidates<'_>,
    ) -> Result<Self, Diagnostic> {
        let select_newest = async |constraints: &VersionConstraints, prereleases| {
            candidates.select_latest(constraints, LatestVersions::ONE, prereleases).await
        };
        let any = VersionConstraints::default();
        let allowed = select_newest(&required.constraints, Prereleases::ExactOnly).await?;
        let newest = select_newest(&any, Prereleases::ExactOnly).await?;
        let with_prereleases = select_newest(&any, Prereleases::Included).await?;
        let held_back =
            HeldBack::from_selection(&allowed).or_else(|| HeldBack::from_selection(&newest));
        let locked = required.locked.clone();
        let same_major = match &locked {
            Some(locked) => {
                let major = format!("~> {}.0", locked.major()).parse()?;
                select_newest(&major, Prereleases::ExactOnly).await?.newest().cloned()
            }
            None => None,
        };
        let is_newer = |it: &Version| it.is_prerelease() && Some(it) > locked.as_ref();
        Ok(Self {
            addr: candidates.addr.clone(),
            root: required.root.clone(),
            allowed: selected_version(allowed),
            same_major,
            newest: selected_version(newest),
            newer_prerelease: with_prereleases.newest().filter(|it| is_newer(it)).cloned(),
            locked,
            held_back,
            constraints: required.constraints.to_string(),
        })
    }

    /// Whether an upgrade would select another version than the locked one.
    pub(crate) fn is_outdated(&self) -> bool {
        self.allowed.is_some() && self.locked != self.allowed
    }
}

/// The constraints and the locked version of one provider in one root module.
pub(super) struct RootConstraint {
    root: Option<String>,
    constraints: VersionConstraints,
    locked: Option<Version>,
}

/// The providers that a root module requires.
pub(super) type RootConstraints = Vec<(ProviderAddr, RootConstraint)>;

/// A provider from one tool's source, and the requirements of the root modules.
pub(super) struct ProviderQuery<'s> {
    pub(super) addr: ProviderAddr,
    pub(super) source: &'s dyn PackageSource,
    pub(super) dependents: Vec<RootConstraint>,
}

pub(super) async fn query_provider(
    query: ProviderQuery<'_>,
) -> Result<Vec<OutdatedProvider>, Diagnostic> {
    let addr = &query.addr;
    let available: Arc<AvailableVersions> = match query.source.available_versions(addr).await {
        Ok(available) => available,
        Err(error) => return Err(versions_error(addr, error)),
    };
    report_registry_warnings(addr, &available);
    let rules = &query.source.policy().rules;
    for locked in query.dependents.iter().filter_map(|dependent| dependent.locked.as_ref()) {
        if let Err(denied) = rules.check_provider(addr, locked) {
            tracing::warn!("{denied}");
        }
    }
    let mut rows = Vec::new();
    for required in &query.dependents {
        let locked = required.locked.as_ref();
        let candidates = VersionCandidates::new(query.source, addr, &available, locked);
        rows.push(OutdatedProvider::new(required, &candidates).await?);
    }
    Ok(rows)
}

/// The providers that `root` requires, with their locked versions.
pub(super) fn read_root_constraints(
    root: &RootContext<'_>,
    requirements: BTreeMap<ProviderAddr, VersionConstraints>,
) -> Result<RootConstraints, Diagnostic> {
    let module = &root.module;
    let locks = read_locks(module)?;
    let locks = adopt_terraform_locks(locks, module.tool, Warnings::Show);
    let required = requirements.into_iter().map(|(addr, constraints)| {
        let locked = locks.providers.get(&addr).map(|lock| lock.version.clone());
        let root = root.name.clone();
        (addr, RootConstraint { root, constraints, locked })
    });
    Ok(required.collect())
}
