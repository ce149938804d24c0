//! The settings that point clients at a served mirror. They change nothing but where packages come
//! from.
//!
//! - `cli_config` is the file for the tools, and `git_config` the optional one for git.
//! - `serve` serves both files, with a client's tokens.
//! - `instructions` has the commands that install them.
//! - `web_server` has the settings for a mirror behind another server, such as nginx.

mod base_url;
mod cli_config;
mod git_config;
mod instructions;
pub(super) mod serve;
mod web_server;

use std::collections::{BTreeMap, BTreeSet};

use futures_util::TryStreamExt as _;

pub use base_url::BaseUrl;
pub(crate) use instructions::ClientSetup;
pub(super) use instructions::SetupStep;
pub use web_server::{SettingsKind, SettingsReport, SettingsRequest, mirror_settings};

use provender_foundation::address::{Hostname, ProviderAddr};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_mirror::catalog::{ModuleRelease, ProviderRelease};
use provender_mirror::{Catalog, CatalogId, EntryContents, Mirror, MirrorPath, index};

use crate::settings::git_config::GitRules;

/// The URL path of [`ClientSettings::cli_config`].
pub(super) const CLI_CONFIG_PATH: &str = "settings/provender.tfrc";
/// The URL path of [`ClientSettings::git_config`].
pub(super) const GIT_CONFIG_PATH: &str = "settings/gitconfig";

/// The input for the client settings, collected from all catalogs of a mirror.
#[derive(Debug, Default)]
pub(crate) struct ClientSettings {
    /// The hosts of providers and registry modules.
    registries: BTreeMap<Hostname, HostKind>,
    /// The providers with unsigned versions, which the tools may refuse to take from a registry.
    unsigned: BTreeSet<ProviderAddr>,
    /// The catalogs that cannot be read.
    damaged: BTreeSet<CatalogId>,
    git: GitRules,
    /// The locations of modules that are in a subdirectory of their package, by `download` file.
    locations: BTreeMap<MirrorPath, String>,
}

/// The services of a package's host. Only a host that is just a registry gets a `host` block.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum HostKind {
    Registry,
    /// The host also offers services, such as remote state, that a `host` block would hide
    /// (facts/modules 6.2), and that need the user's own token.
    OtherServices,
    /// An upstream that has not responded, and of which the mirror has nothing.
    Unknown,
}

impl ClientSettings {
    /// Reads all catalogs.
    pub(crate) async fn read(mirror: &Mirror) -> Result<Self, Diagnostic> {
        let mut settings = Self::default();
        let mut damaged = BTreeSet::from_iter(mirror.backend().catalog_ids().await?);
        let mut snapshots = mirror.read_all().await?;
        while let Some(snapshot) = snapshots.try_next().await? {
            damaged.remove(&snapshot.catalog.id);
            settings.add(&snapshot.catalog);
        }

        // Clients must not bypass the mirror for a host whose only catalog is damaged.
        for host in damaged.iter().filter_map(CatalogId::registry) {
            settings.registries.entry(host.clone()).or_insert(HostKind::Registry);
        }

        Ok(Self { damaged, ..settings })
    }

    /// Redirects the registry `host`, whatever else it offers.
    pub(crate) fn include(&mut self, host: &Hostname) -> Result<(), Diagnostic> {
        let unknown =
            || ErrorKind::Usage.error(format!("`{host}` is not a registry of this mirror"));
        let kind = self.registries.get_mut(host).ok_or_else(unknown)?;
        *kind = HostKind::Registry;
        Ok(())
    }

    fn add_registry(&mut self, host: &Hostname, catalog: &Catalog) {
        let kind = self.registries.entry(host.clone()).or_insert(HostKind::Registry);
        if catalog.host_has_other_services && !host.is_public_registry() {
            *kind = HostKind::OtherServices;
        }
    }

    fn add(&mut self, catalog: &Catalog) {
        for entry in catalog.entries() {
            match (&catalog.id, entry.contents()) {
                (CatalogId::Provider(addr), EntryContents::Provider(release)) => {
                    self.add_registry(addr.hostname(), catalog);
                    if entry.status().is_listed() && !is_signed(release) {
                        self.unsigned.insert(addr.clone());
                    }
                }
                (CatalogId::Module(addr), EntryContents::Module(ModuleRelease { package, .. })) => {
                    self.add_registry(addr.hostname(), catalog);
                    if let Some(package) =
                        package.as_ref().filter(|package| package.subdir.is_some())
                    {
                        let files = index::entry_files(catalog, entry).into_iter();
                        let location = index::module_location(package);
                        self.locations.extend(files.map(|file| (file.path, location.clone())));
                    }
                }
                (_, EntryContents::Repository(repository)) => self.git.add_repository(repository),
                _ => {}
            }
        }
    }

    /// Renders the git configuration for clients of the server at `url`.
    pub(super) fn git_config(&self, url: &BaseUrl) -> String {
        self.git.render(url)
    }
}

fn is_signed(release: &ProviderRelease) -> bool {
    let has_key = !release.signing_keys().is_empty();
    release.packages.is_empty()
        || (has_key && release.checksummed().count() == release.packages.len())
}
