//! Sources of units that can move: Terragrunt ignores the module lock, and downloads the tip of a
//! branch, or the newest version that a constraint allows.

use provender_configuration::UnresolvedCall;
use provender_configuration::lockfile::LockedModule;
use provender_foundation::address::{CallKey, ModuleSource};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::hash::{CommitId, PackageIdentity};
use provender_foundation::version::{ModuleVersion, Prereleases};
use provender_packages::module::{GitModule, OfflineVersions, RefsCache, prerelease_syntax};

use crate::resolve::{CallPackage, ResolvedRoot};
use crate::roots::configured_root::ConfiguredRoot;

/// What Terragrunt would download now for a source that can move.
#[derive(Debug)]
pub enum UnpinnedSource {
    /// The commit of a branch, or of a tag such as `v1`.
    Branch(CommitId),
    Constraint(ModuleVersion),
}

impl UnpinnedSource {
    /// Asks the registry or the repository. `None` if the source is pinned.
    pub async fn find(
        root: &ConfiguredRoot<'_>,
        call: &UnresolvedCall,
        refs: &RefsCache,
    ) -> Result<Option<Self>, Diagnostic> {
        let resolver = root.module_resolver;

        if let ModuleSource::Registry(module) = &call.source {
            let constraints = call.constraints.clone().unwrap_or_default();
            if constraints.is_exact() {
                return Ok(None);
            }

            let available =
                resolver.available_versions(&module.addr, OfflineVersions::Cache(None)).await?;
            let syntax = prerelease_syntax(resolver.tool());
            let newest = constraints.matching(&*available, Prereleases::ExactOnly, syntax).next();
            return Ok(newest.cloned().map(Self::Constraint));
        }

        let module = GitModule::from_call(call).filter(|module| module.pinned_commit().is_none());
        let Some(module) = module else { return Ok(None) };
        let refs = refs.get(resolver, &module).await?;
        let is_release = module.git_ref().is_named_like_release();
        let moving_tag = if is_release { None } else { refs.tag_commit(module.reference()) };
        Ok(moving_tag.or_else(|| refs.branch_head(module.reference())).map(Self::Branch))
    }

    /// The commit or version that would run, and the one that is `locked`; `None` if they are
    /// equal.
    pub fn difference(&self, locked: &LockedModule) -> Option<(String, String)> {
        match (self, &locked.identity, &locked.version) {
            (Self::Branch(head), PackageIdentity::Commit(commit), _) if head != commit => {
                Some((head.to_string(), commit.to_string()))
            }
            (Self::Constraint(newest), _, Some(version)) if newest != version => {
                Some((newest.to_string(), version.to_string()))
            }
            (Self::Branch(_) | Self::Constraint(_), ..) => None,
        }
    }
}

/// The source of a unit with its lock entry, if it is remote and has been read.
pub(crate) fn unit_source(resolved: &ResolvedRoot) -> Option<(&UnresolvedCall, &LockedModule)> {
    let called = resolved.calls().get(&CallKey::unit_source())?;
    let CallPackage::Hashed(entry) = &called.package else { return None };

    called.call.needs_lock_entry().then_some((&called.call, entry))
}
