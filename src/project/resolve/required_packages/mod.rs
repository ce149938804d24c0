//! Finds the packages that a root module needs from a mirror.
//!
//! `mirror` stores the [`RequiredPackages`], `mirror verify` requires them, and `mirror prune`
//! keeps them. `rules` derives them from a `ResolvedRoot` without any I/O, and `find` reads the
//! root modules.

mod find;
mod rules;
#[cfg(test)]
mod tests;

use std::sync::Arc;

use provender_configuration::lockfile::ProviderLock;
use provender_foundation::address::ProviderAddr;
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::version::{Prereleases, Version, VersionConstraints};
use provender_packages::provider::{ProviderRequirement, VersionChoice, VersionLimit};
use provender_protocols::http::SpecifiedBy;

use crate::resolve::resolved::{CallPackage, ResolvedCall};
use crate::tool_change::LockedVersion;

pub use find::find_required_packages;

/// The providers and modules that one root module needs, including every entry that `lock` keeps.
///
/// [`find_required_packages`] creates this for the commands on mirrors, so that they agree on which
/// packages are in use. The lists may be incomplete if `unknown` or `unknown_modules` has an error.
#[derive(Debug, Default)]
pub struct RequiredPackages {
    pub providers: Vec<RequiredProviderVersions>,
    /// The calls, then the lock entries that no call has reached. Each says whether the loader
    /// had its package.
    pub modules: Vec<ResolvedCall>,
    /// The catalogs of the Terragrunt stacks that have generated the root module, unless an earlier one has
    /// them. Their files are templates, so they are not read as modules.
    pub catalogs: Vec<ResolvedCall>,
    /// The sources of the modules that are not in `modules` because `direct` matches them, without
    /// secrets.
    pub direct_modules: Vec<String>,
    /// Whether a catalog cannot be computed, or there is neither configuration nor a module lock. Only the
    /// providers are known then.
    pub may_call_any_module: bool,
    /// How the dependency lock file differs from the configuration, one clause each. If a lock file
    /// is stale, both the locked and the newly selected packages are needed.
    pub stale_providers: Vec<String>,
    /// How the module lock differs from the configuration, one clause for each difference.
    pub stale_modules: Vec<String>,
    /// The errors for unresolved parts that no lock file covers. These parts may need further
    /// packages.
    pub unknown: Vec<Diagnostic>,
    /// The errors for module downloads that are neither known nor locked. They do not matter with
    /// `--providers-only`.
    pub unknown_modules: Vec<Diagnostic>,
    /// Whether a lock file lists the providers, also those of modules that were not available.
    has_lock_file: bool,
}

/// A provider that a root module needs. It has a `previous` version, `constraints`, or both.
#[derive(Debug)]
pub struct RequiredProviderVersions {
    pub addr: ProviderAddr,
    pub lock: Option<Arc<ProviderLock>>,
    /// The version of `lock`, or else the one that is locked for the other tool.
    pub previous: Option<LockedVersion<Version>>,
    /// The constraints in the configuration; `None` if only the lock file names the provider.
    pub constraints: Option<VersionConstraints>,
    /// Whether all configuration was read and none requires it, so that `lock` adds no platform.
    pub is_unused: bool,
    /// The entry that a unit without a lock file takes from its remote source.
    inherited: Option<Arc<ProviderLock>>,
    /// Who chose the provider's registry. A third party must not direct the user's credentials or
    /// private network at a host (promise 6).
    pub host_by: SpecifiedBy,
}

impl RequiredPackages {
    /// The modules that were not available.
    pub fn missing_modules(&self) -> impl Iterator<Item = &ResolvedCall> {
        self.modules.iter().filter(|module| match module.package {
            CallPackage::Hashed(_) | CallPackage::Installed => false,
            CallPackage::Unread | CallPackage::Failed { .. } => true,
        })
    }

    /// The missing modules whose providers are unknown, because there is no lock file that lists
    /// them.
    pub fn modules_with_unknown_providers(&self) -> Vec<&ResolvedCall> {
        if self.has_lock_file { Vec::new() } else { self.missing_modules().collect() }
    }
}

impl RequiredProviderVersions {
    /// Whether no lock entry selects a version that the constraints allow.
    pub fn needs_selection(&self) -> bool {
        match (&self.constraints, &self.lock) {
            (Some(constraints), Some(lock)) => {
                !constraints.allows(&lock.version, Prereleases::ExactOnly)
            }
            (Some(_), None) => true,
            (None, _) => false,
        }
    }

    /// The entry whose hashes the tool will enforce, whether it is locked or inherited.
    pub fn entry(&self) -> Option<&Arc<ProviderLock>> {
        self.lock.as_ref().or(self.inherited.as_ref())
    }

    /// The locked version, and the newest one that the constraints allow if they reject that or
    /// nothing is locked. Which one is the newest depends on the source that is asked. The version
    /// of a unit's source takes the place of the newest, and so does the one that a move selects.
    pub fn requirements(&self, by: &str) -> Vec<ProviderRequirement> {
        let mut requirements = Vec::new();
        if let Some(lock) = &self.lock {
            let choice = VersionChoice::Exactly(lock.version.clone());
            requirements.push(self.requirement(VersionConstraints::default(), choice, by));
        }
        if let Some(inherited) = &self.inherited {
            // Unlike an exact choice, a selection applies the minimum age.
            let constraints = VersionConstraints::exactly(&inherited.version);
            requirements.push(self.requirement(constraints, VersionChoice::Newest, by));
        } else if let Some(LockedVersion::OtherTool(previous)) = &self.previous {
            let constraints = self.constraints.clone().unwrap_or_default();
            let choice = VersionChoice::Nearest(previous.clone());
            requirements.push(self.requirement(constraints, choice, by));
        } else if self.needs_selection() {
            requirements.extend(self.newest(VersionLimit::Default, by));
        }

        requirements
    }

    /// The newest versions that the constraints allow, whatever is locked.
    pub fn newest(&self, limit: VersionLimit, by: &str) -> Option<ProviderRequirement> {
        Some(self.requirement(self.constraints.clone()?, limit.choice(), by))
    }

    fn requirement(
        &self,
        constraints: VersionConstraints,
        choice: VersionChoice,
        by: &str,
    ) -> ProviderRequirement {
        ProviderRequirement {
            choice,
            previous: self.previous.as_ref().map(LockedVersion::version).cloned(),
            locked: self.entry().map(|lock| lock.hashes.clone()).unwrap_or_default(),
            by: Some(by.to_owned()),
            ..ProviderRequirement::new(self.addr.clone(), constraints, self.host_by)
        }
    }
}
