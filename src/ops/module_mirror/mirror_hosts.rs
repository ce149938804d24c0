//! The hosts whose modules a mirror has.
//!
//! The settings in `client` send clients to the mirror for all modules of such a host. So a disk cannot
//! add a host, such as a server of the far side, unless the mirror is new or the user allows it. Nor does it
//! change where clients look for the providers of a host.

use std::collections::{BTreeMap, BTreeSet};

use super::far_side::{note_registry, target_of};
use crate::address::{ModuleAddr, PackagePlace};
use crate::disk::RootedPath;
use crate::document::ServicePath;
use crate::failure::{Diagnostic, ExitCode};
use crate::http::AllowedHosts;
use crate::ops::module_mirror::disk_evidence::impossible;
use crate::store::{MirrorError, MirrorInventory, ModuleInventory, ModuleMirror};

/// What a mirror replaces for its clients.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum ServerKind {
    Registry,
    Repositories,
    Archives,
}

pub(super) struct MirrorHosts {
    /// `None` for a new mirror, which can get any host.
    known: Option<BTreeSet<(ServerKind, String)>>,
    /// The registries, each with the location of its providers, if that is known.
    registries: BTreeMap<String, Option<ServicePath>>,
    allowed: AllowedHosts,
}

impl MirrorHosts {
    /// The hosts in `mirror`, and those that the user allows. Blocks.
    pub(super) fn of(mirror: &ModuleMirror, allowed: AllowedHosts) -> Result<Self, MirrorError> {
        let inventory = ModuleInventory::of(mirror)?;
        let mut registries = BTreeMap::new();
        for (addr, _, dir) in &inventory.modules {
            note_registry(&mut registries, addr, mirror.evidence_in(dir)?.providers);
        }
        for addr in &inventory.withheld {
            note_registry(&mut registries, addr, None);
        }
        let tree = &**mirror.tree();
        let has_providers = || {
            let is_there = tree.directory().map_or(Ok(true), RootedPath::is_there)?;
            Ok::<_, MirrorError>(is_there && !MirrorInventory::of(tree)?.providers.is_empty())
        };
        let is_new = inventory.is_empty() && registries.is_empty() && !has_providers()?;
        let of_registries = registries.keys().map(|host| (ServerKind::Registry, host.clone()));
        let places = |kind, all: &[(PackagePlace, _)]| {
            let hosts = all.iter().map(|(place, _)| (kind, host_of(place).to_owned()));
            hosts.collect::<Vec<_>>()
        };
        let known = of_registries
            .chain(places(ServerKind::Repositories, &inventory.repositories))
            .chain(places(ServerKind::Archives, &inventory.archives));
        Ok(Self { known: (!is_new).then(|| known.collect()), registries, allowed })
    }

    pub(super) fn expect_registry(&self, addr: &ModuleAddr) -> Result<(), Diagnostic> {
        self.expect(ServerKind::Registry, addr.hostname().for_comparison())
    }

    pub(super) fn expect_repositories(&self, place: &PackagePlace) -> Result<(), Diagnostic> {
        self.expect(ServerKind::Repositories, host_of(place))
    }

    pub(super) fn expect_archives(&self, place: &PackagePlace) -> Result<(), Diagnostic> {
        self.expect(ServerKind::Archives, host_of(place))
    }

    /// Checks the server to which a redirection sends clients.
    pub(super) fn expect_target(&self, location: &str) -> Result<(), Diagnostic> {
        let unclear = || impossible("redirects to an unclear address");
        let (target, _) = target_of(location).ok_or_else(unclear)?;
        if target.getter() == "git" {
            self.expect_repositories(&PackagePlace::of_repository(target.url())?)
        } else {
            self.expect_archives(&PackagePlace::of_archive(target.url())?)
        }
    }

    fn expect(&self, kind: ServerKind, host: &str) -> Result<(), Diagnostic> {
        let is_known = |known: &BTreeSet<_>| known.contains(&(kind, host.to_owned()));
        if self.known.as_ref().is_none_or(is_known) || self.allows(host) {
            return Ok(());
        }
        let message = format!("the mirror has no modules of this kind from `{host}` yet");
        Err(ExitCode::Verification.error(message).hint(format!(
"clients would ask the mirror instead of this host; if that is what you want, run with `--allow-host {host}`"
)))
    }

    fn allows(&self, host: &str) -> bool {
        format!("https://{host}/").parse().is_ok_and(|url| self.allowed.contains(&url))
    }

    /// The location of the providers on a module's host: that in the mirror, if the mirror has modules from
    /// there, otherwise `found`.
    pub(super) fn providers(
        &self,
        addr: &ModuleAddr,
        found: Option<ServicePath>,
    ) -> Option<ServicePath> {
        let host = addr.hostname().for_comparison();
        match self.registries.get(host) {
            Some(Some(known)) => Some(known.clone()),
            Some(None) if !self.allows(host) => None,
            Some(None) | None => found,
        }
    }
}

/// The host of a place, without the scheme and the account.
fn host_of(place: &PackagePlace) -> &str {
    place.host().rsplit('@').next().unwrap_or_default()
}
