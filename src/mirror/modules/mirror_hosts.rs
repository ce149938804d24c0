//! The hosts whose modules a mirror has.
//!
//! The settings in `client` send clients to the mirror for all modules of such a host. So a disk cannot
//! add a host, such as a server of the far side, unless the mirror is new or the user allows it. Nor does it
//! change where clients look for the providers of a host.

use std::collections::{BTreeMap, BTreeSet};

use crate::address::{ModuleAddr, ServicePath};
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::fs::RootedPath;
use crate::http::AllowedHosts;
use crate::mirror::modules::client_config::{add_registry, redirect_target};
use crate::mirror::modules::import_checks::impossible;
use crate::mirror::package_path::MirrorPackagePath;
use crate::mirror::store::{MirrorError, MirrorInventory, ModuleInventory, ModuleMirror};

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
    pub(super) fn read(mirror: &ModuleMirror, allowed: AllowedHosts) -> Result<Self, MirrorError> {
        let inventory = ModuleInventory::read(mirror)?;
        let mut registries = BTreeMap::new();
        for (addr, _, dir) in &inventory.modules {
            add_registry(&mut registries, addr, mirror.read_dir_entry(dir)?.providers);
        }
        for addr in &inventory.yanked {
            add_registry(&mut registries, addr, None);
        }
        let tree = &**mirror.tree();
        let has_providers = || {
            let is_there = tree.local_dir().map_or(Ok(true), RootedPath::checked_exists)?;
            Ok::<_, MirrorError>(is_there && !MirrorInventory::read(tree)?.providers.is_empty())
        };
        let is_new = inventory.is_empty() && registries.is_empty() && !has_providers()?;
        let of_registries = registries.keys().map(|host| (ServerKind::Registry, host.clone()));
        let paths = |kind, all: &[(MirrorPackagePath, _)]| {
            let hosts = all.iter().map(|(path, _)| (kind, host_of(path).to_owned()));
            hosts.collect::<Vec<_>>()
        };
        let known = of_registries
            .chain(paths(ServerKind::Repositories, &inventory.repositories))
            .chain(paths(ServerKind::Archives, &inventory.archives));
        Ok(Self { known: (!is_new).then(|| known.collect()), registries, allowed })
    }

    pub(super) fn check_registry(&self, addr: &ModuleAddr) -> Result<(), Diagnostic> {
        self.expect(ServerKind::Registry, addr.hostname().for_comparison())
    }

    pub(super) fn check_repositories(&self, path: &MirrorPackagePath) -> Result<(), Diagnostic> {
        self.expect(ServerKind::Repositories, host_of(path))
    }

    pub(super) fn check_archives(&self, path: &MirrorPackagePath) -> Result<(), Diagnostic> {
        self.expect(ServerKind::Archives, host_of(path))
    }

    /// Checks the server to which a redirection sends clients.
    pub(super) fn check_redirect_target(&self, location: &str) -> Result<(), Diagnostic> {
        let unclear = || impossible("redirects to an unclear address");
        let (target, _) = redirect_target(location).ok_or_else(unclear)?;
        if target.getter() == "git" {
            self.check_repositories(&MirrorPackagePath::for_repository(target.url())?)
        } else {
            self.check_archives(&MirrorPackagePath::for_archive(target.url())?)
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
fn host_of(path: &MirrorPackagePath) -> &str {
    path.host().rsplit('@').next().unwrap_or_default()
}
