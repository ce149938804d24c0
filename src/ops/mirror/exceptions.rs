//! What a disk leaves out because the receipt of the other side names it.

use std::collections::BTreeSet;

use crate::address::ProviderAddr;
use crate::document::{PackageId, Receipt, WantedVersions, Withheld};
use crate::failure::Diagnostic;
use crate::ops::Reporter;
use crate::ops::mirror::prune::versions_of;
use crate::store::MirrorStore;
use crate::version::Version;

/// The packages that the users of a mirror have, and the versions that they do not want.
#[derive(Debug, Clone, Default)]
pub struct Exceptions {
    packages: BTreeSet<PackageId>,
    unwanted: WantedVersions,
}

impl Exceptions {
    /// Reads a receipt for a copy of the whole mirror `from`, or else for what the user names. A denied
    /// version is unwanted, and so is a pruned one until somebody asks for it again. Blocks.
    pub fn of(receipt: &Receipt, from: Option<&MirrorStore>) -> Result<Self, Diagnostic> {
        let wanted = from.map(MirrorStore::last_wanted).transpose()?;
        let mut unwanted = WantedVersions::new();
        for (key, reason) in &receipt.withheld {
            let is_unwanted = match reason {
                Withheld::Denied { .. } => true,
                Withheld::Pruned { at } => {
                    let last = wanted.as_ref().map(|dates| dates.get(key));
                    last.is_some_and(|last| last.is_none_or(|last| last.date <= *at))
                }
                Withheld::HeldBack { .. } => false,
            };
            if is_unwanted {
                let (addr, version) = key.clone();
                unwanted.entry(addr).or_default().insert(version);
            }
        }
        Ok(Self { packages: receipt.providers.clone(), unwanted })
    }

    /// Whether the other side has the package.
    pub(in crate::ops) fn has(&self, id: &PackageId) -> bool {
        self.packages.contains(id)
    }

    pub(in crate::ops) fn is_unwanted(&self, addr: &ProviderAddr, version: &Version) -> bool {
        self.unwanted.get(addr).is_some_and(|versions| versions.contains(version))
    }

    /// Leaves out unwanted versions, and names them.
    pub(in crate::ops) fn leave_out_unwanted(
        &self,
        packages: &mut BTreeSet<PackageId>,
        reporter: &dyn Reporter,
    ) {
        let is_unwanted = |id: &PackageId| self.is_unwanted(&id.addr, &id.version);
        for (addr, versions) in versions_of(packages.iter().filter(|id| is_unwanted(id))) {
            let versions: Vec<String> = versions.iter().map(ToString::to_string).collect();
            reporter.note(&format!(
                "left out versions of `{addr}` that the other side has denied or pruned: {}",
                versions.join(", ")
            ));
        }
        packages.retain(|id| !is_unwanted(id));
    }
}
