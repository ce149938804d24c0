//! What a disk leaves out because the receipt of the other side names it.

use std::collections::BTreeSet;

use crate::address::{PackageId, ProviderAddr};
use crate::diagnostic::Diagnostic;
use crate::mirror::format::{Receipt, Yanked};
use crate::mirror::providers::prune::package_versions;
use crate::mirror::store::MirrorStore;
use crate::provider::RetainedVersions;
use crate::report::Reporter;
use crate::version::Version;

/// The packages that the users of a mirror have, and the versions that they do not want.
#[derive(Debug, Clone, Default)]
pub(crate) struct AlreadyPresent {
    packages: BTreeSet<PackageId>,
    denied: RetainedVersions,
}

impl AlreadyPresent {
    /// Reads a receipt for a copy of the whole mirror `from`, or else for what the user names. A denied
    /// version is unwanted, and so is a pruned one until somebody asks for it again. Blocks.
    pub(crate) fn from_receipt(
        receipt: &Receipt,
        from: Option<&MirrorStore>,
    ) -> Result<Self, Diagnostic> {
        let resolution = from.map(MirrorStore::last_requests).transpose()?;
        let mut denied = RetainedVersions::new();
        for (key, reason) in &receipt.yanked {
            let is_denied = match reason {
                Yanked::Denied { .. } => true,
                Yanked::Pruned { at } => {
                    let last = resolution.as_ref().map(|dates| dates.get(key));
                    last.is_some_and(|last| last.is_none_or(|last| last.date <= *at))
                }
                Yanked::HeldBack { .. } => false,
            };
            if is_denied {
                let (addr, version) = key.clone();
                denied.entry(addr).or_default().insert(version);
            }
        }
        Ok(Self { packages: receipt.providers.clone(), denied })
    }

    /// Whether the other side has the package.
    pub(crate) fn contains(&self, id: &PackageId) -> bool {
        self.packages.contains(id)
    }

    pub(crate) fn is_denied(&self, addr: &ProviderAddr, version: &Version) -> bool {
        self.denied.get(addr).is_some_and(|versions| versions.contains(version))
    }

    /// Leaves out unwanted versions, and names them.
    pub(crate) fn remove_denied(
        &self,
        packages: &mut BTreeSet<PackageId>,
        reporter: &dyn Reporter,
    ) {
        let is_denied = |id: &PackageId| self.is_denied(&id.addr, &id.version);
        for (addr, versions) in package_versions(packages.iter().filter(|id| is_denied(id))) {
            let versions: Vec<String> = versions.iter().map(ToString::to_string).collect();
            reporter.note(&format!(
                "left out versions of `{addr}` that the other side has denied or pruned: {}",
                versions.join(", ")
            ));
        }
        packages.retain(|id| !is_denied(id));
    }
}
