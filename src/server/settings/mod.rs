//! The settings that point clients at a served mirror.

mod base_url;
mod credentials;
mod instructions;
mod nginx;

use std::collections::{BTreeMap, BTreeSet};

use futures_util::TryStreamExt as _;

pub(crate) use base_url::BaseUrl;
pub(super) use instructions::SetupStep;

use crate::address::{Hostname, ProviderAddr};
use crate::diagnostic::Diagnostic;
use crate::mirror::catalog::{ModuleRelease, ProviderRelease, Repository};
use crate::mirror::git::url_prefix;
use crate::mirror::{Catalog, CatalogId, Contents, Mirror, MirrorPath, index};
use crate::server::pull_through::Upstreams;

/// The name under which clients save [`ClientSettings::cli_config`].
pub(crate) const CLI_CONFIG_NAME: &str = "provender.tfrc";
/// Where the server has [`ClientSettings::cli_config`].
pub(super) const CLI_CONFIG_PATH: &str = "settings/provender.tfrc";
/// Where the server has [`ClientSettings::git_config`].
pub(super) const GIT_CONFIG_PATH: &str = "settings/gitconfig";

/// What the settings of clients depend on, from all catalogs of a mirror.
#[derive(Debug, Default)]
pub(crate) struct ClientSettings {
    /// The hosts of providers and registry modules.
    registries: BTreeSet<Hostname>,
    /// The providers that the registry protocol cannot serve.
    unsigned: BTreeSet<ProviderAddr>,
    /// The starts of the URLs of repositories, by host.
    git_hosts: BTreeMap<String, BTreeSet<String>>,
    /// The locations of modules that are in a subdirectory of their package, by `download` file.
    locations: BTreeMap<MirrorPath, String>,
}

impl ClientSettings {
    /// Reads all catalogs.
    pub(crate) async fn read(mirror: &Mirror) -> Result<Self, Diagnostic> {
        let mut settings = Self::default();
        let mut snapshots = mirror.read_all().await?;
        while let Some(snapshot) = snapshots.try_next().await? {
            settings.add(&snapshot.catalog);
        }
        Ok(settings)
    }

    /// Adds the hosts from which a server pulls, of which its mirror may have nothing yet.
    pub(super) fn add_upstreams(&mut self, upstreams: &Upstreams) {
        self.registries.extend(upstreams.registries().iter().cloned());
        for host in upstreams.git_hosts().iter().map(Hostname::for_comparison) {
            self.git_hosts.entry(host.to_owned()).or_insert_with(|| usual_prefixes(host));
        }
    }

    fn add(&mut self, catalog: &Catalog) {
        for entry in catalog.entries() {
            match (&catalog.id, &entry.contents) {
                (CatalogId::Provider(addr), Contents::Provider(release)) => {
                    self.registries.insert(addr.hostname().clone());
                    if entry.status.is_listed() && !is_signed(release) {
                        self.unsigned.insert(addr.clone());
                    }
                }
                (CatalogId::Module(addr), Contents::Module(ModuleRelease { package, .. })) => {
                    self.registries.insert(addr.hostname().clone());
                    if let Some(package) = package.as_ref().filter(|it| it.subdir.is_some()) {
                        let files = index::entry_files(catalog, entry).into_iter();
                        let location = index::module_location(package.subdir.as_deref());
                        self.locations.extend(files.map(|file| (file.path, location.clone())));
                    }
                }
                (_, Contents::Repository(repository)) => self.add_repository(repository),
                (_, Contents::Provider(_) | Contents::Module(_) | Contents::Archive(_)) => {}
            }
        }
    }

    /// Leaves out repositories on a disk, whose rule would redirect all local ones.
    fn add_repository(&mut self, repository: &Repository) {
        let Some(host) = repository.source.split('/').next().filter(|it| is_plain(it)) else {
            return;
        };
        let prefixes = repository.urls.iter().filter_map(|url| url_prefix(url));
        for prefix in prefixes.filter(|it| is_plain(it) && !it.starts_with("file:")) {
            let known = self.git_hosts.entry(host.to_owned());
            known.or_insert_with(|| usual_prefixes(host)).insert(prefix.to_owned());
        }
    }

    /// Whether the mirror has repositories, which a static web server cannot hand out.
    pub(crate) fn has_repositories(&self) -> bool {
        !self.git_hosts.is_empty()
    }

    /// A file for `~/.terraform.d`. With `host` blocks the tools verify signatures, and `providers
    /// lock` works (facts/serving 6.1), so a network mirror is only for unsigned providers.
    pub(crate) fn cli_config(&self, url: &BaseUrl) -> String {
        let header = format!(
            "# Makes `terraform` and `tofu` use the mirror at {url}.\n\
             # Save as ~/.terraform.d/provender.tfrc.\n"
        );
        let hosts = self.registries.iter().map(|host| host_block(host, url));
        [header].into_iter().chain(hosts).chain(self.unsigned_block(url)).collect()
    }

    fn unsigned_block(&self, url: &BaseUrl) -> Option<String> {
        // A network mirror needs https, and has no hosts with a port (facts/providers 8.1, 8.2).
        let (possible, impossible): (Vec<_>, Vec<_>) =
            self.unsigned.iter().partition(|it| url.is_https() && it.hostname().port().is_none());
        let comment = |addr: &&ProviderAddr| {
            format!("\n# {addr} is not signed. If `init` fails, use `provender install --from`.\n")
        };
        let comments: String = impossible.iter().map(comment).collect();
        if possible.is_empty() {
            return Some(comments).filter(|it| !it.is_empty());
        }
        let names: Vec<_> = possible.iter().map(|addr| format!("\"{addr}\"")).collect();
        let names = names.join(", ");
        Some(format!(
            r#"{comments}
# These providers are not signed. All files together may have only one such block.
provider_installation {{
  network_mirror {{
    url     = "{url}"
    include = [{names}]
  }}
  direct {{
    exclude = [{names}]
  }}
}}
"#
        ))
    }

    /// A git configuration file with one rule for each host (facts/serving 6.2).
    pub(super) fn git_config(&self, url: &BaseUrl) -> String {
        let header = format!("# Makes git fetch from the mirror at {url}.\n");
        let rules = self.git_hosts.iter().map(|(host, prefixes)| git_rule(host, prefixes, url));
        [header].into_iter().chain(rules).collect()
    }
}

fn is_signed(release: &ProviderRelease) -> bool {
    let has_key = release.checksums.as_ref().is_some_and(|it| it.key.is_some());
    release.packages.is_empty()
        || (has_key && release.checksummed().count() == release.packages.len())
}

/// The block replaces service discovery, so it names both services (facts/modules 6.2).
fn host_block(host: &Hostname, url: &BaseUrl) -> String {
    let (name, dir) = (host.for_display(), host.for_comparison());
    format!(
        r#"
host "{name}" {{
  services = {{
    "providers.v1" = "{url}{dir}/"
    "modules.v1"   = "{url}modules/{dir}/"
  }}
}}
"#
    )
}

/// The usual starts of the URLs of repositories on `host`.
fn usual_prefixes(host: &str) -> BTreeSet<String> {
    let urls = ["https://", "http://", "ssh://git@"].map(|start| format!("{start}{host}/"));
    // The scp-like spelling has no port.
    urls.into_iter().chain((!host.contains(':')).then(|| format!("git@{host}:"))).collect()
}

/// Whether part of a URL needs no escaping in a git configuration.
fn is_plain(text: &str) -> bool {
    !text.is_empty() && text.chars().all(|c| c.is_ascii_alphanumeric() || "-._~:/@%+[]".contains(c))
}

fn git_rule(host: &str, prefixes: &BTreeSet<String>, url: &BaseUrl) -> String {
    let lines = prefixes.iter().map(|prefix| format!("  insteadOf = {prefix}\n"));
    // Otherwise pushes would go to the mirror, too.
    let pushes = prefixes.iter().map(|it| format!("[url \"{it}\"]\n  pushInsteadOf = {it}\n"));
    [format!("\n[url \"{url}git/{host}/\"]\n")].into_iter().chain(lines).chain(pushes).collect()
}
