//! Writes the files that the far side needs, `client` and `README.md`, after each run if the mirror
//! has modules.

use std::collections::{BTreeMap, BTreeSet};
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use url::Url;

use crate::address::{
    Hostname, ModuleAddr, ProviderAddr, RemoteModule, ServicePath, Tool, query_pairs, unescape,
    version_to_tag,
};
use crate::fs::{FileTree, MirrorProtocol, run_blocking};
use crate::mirror::client_config::{
    ArchiveResponse, ArchiveServer, ClientConfig, ClientSettings, MirroredRepository,
    OciClientConfig, SubdirLocation,
};
use crate::mirror::oci::OciMirrorLocation;
use crate::mirror::package_path::MirrorPackagePath;
use crate::mirror::providers::lock_mirror;
use crate::mirror::store::{
    FLAT_LOCATION, MirrorError, MirrorStore, ModuleInventory, download_response,
};
use crate::report::Reporter;

/// The directory with the settings, below the mirror's root.
pub(super) const CLIENT_DIR: &str = "client";
/// Instructions for people.
pub(super) const README_NAME: &str = "README.md";
/// The settings for a mirror in an OCI registry.
const OCI_CONFIG: &str = "tofu.rc";
/// Records where the mirror is served.
const SETTINGS_NAME: &str = "mirror.json";
/// Where most registries serve providers.
const USUAL_PROVIDERS: &str = "/v1/providers/";
/// Buckets have no locks, so another run may write other settings at the same time.
const ROUNDS: usize = 5;
/// Our own text is much shorter.
const README_CAP: u64 = 1 << 20;

/// Writes the settings for the far side of the mirror `store`, if it has modules or settings. Other runs
/// add modules at the same time, so the mirror is locked from listing them until the settings are written,
/// and listed again afterwards, because buckets have no locks. A mirror that needs no changes may be
/// read-only and is not locked.
///
/// Without `settings`, they stay for the address that they name. Somebody may have changed it, so it is
/// only written back to the same files, never contacted, and printed if any of them changes.
pub(crate) async fn write_client_config(
    store: &MirrorStore,
    settings: Option<ClientSettings>,
    reporter: &dyn Reporter,
) -> Result<(), MirrorError> {
    let Some(found) = look(store, settings.clone()).await? else {
        return Ok(());
    };
    found.report(reporter);
    if found.changed.is_empty() {
        return Ok(());
    }
    let _lock = lock_mirror(store, reporter).await?;
    for _ in 0..ROUNDS {
        let next = invalidate(store, settings.clone()).await?;
        let Some(next) = next.filter(|it| !it.changed.is_empty()) else {
            break;
        };
        let tree = Arc::clone(store.tree());
        let write = move |(path, text): (PathBuf, String)| tree.write(&path, text.as_bytes());
        run_blocking(move || next.changed.into_iter().try_for_each(write)).await?;
    }
    Ok(())
}

async fn look(
    store: &MirrorStore,
    settings: Option<ClientSettings>,
) -> Result<Option<PlannedClientConfig>, MirrorError> {
    let store = store.clone();
    run_blocking(move || plan_client_config(&store, settings)).await
}

/// Like [`look`], with what other runs have just added.
async fn invalidate(
    store: &MirrorStore,
    settings: Option<ClientSettings>,
) -> Result<Option<PlannedClientConfig>, MirrorError> {
    let modules = store.modules();
    run_blocking(move || modules.invalidate(Path::new(""))).await?;
    look(store, settings).await
}

/// The settings that a mirror should have.
#[derive(Default)]
struct PlannedClientConfig {
    /// The address of the mirror, as described to the user.
    server: Option<String>,
    /// Where `tofu` finds the providers of an OCI registry, if that is new.
    template: Option<String>,
    /// Servers of archives with the name of the mirror's own server.
    conflicting: Vec<ArchiveServer>,
    /// The files to write, with their text.
    changed: Vec<(PathBuf, String)>,
    /// The README, if somebody else wrote it.
    foreign: Option<PathBuf>,
    address: UrlSource,
}

/// Where the address in the settings comes from.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
enum UrlSource {
    /// The user has named it, or was already asked to.
    #[default]
    Explicit,
    /// The mirror has named it itself.
    Kept,
    /// These are the first settings, and they have a placeholder.
    Missing,
}

fn plan_client_config(
    store: &MirrorStore,
    settings: Option<ClientSettings>,
) -> Result<Option<PlannedClientConfig>, MirrorError> {
    let tree = &**store.tree();
    if tree.protocol() == MirrorProtocol::Oci {
        let path = store.root().to_string_lossy().parse::<OciMirrorLocation>();
        let mut changed = path.map_or_else(|_| Ok(Vec::new()), |it| oci_files(store, &it))?;
        changed.retain(|(path, text)| !tree.has_content(path, text.as_bytes()));
        let config = changed.iter().find(|(path, _)| path.ends_with(OCI_CONFIG));
        let template = config.and_then(|(_, text)| OciClientConfig::find_template(text));
        let template = template.map(str::to_owned);
        return Ok(Some(PlannedClientConfig {
            template,
            changed,
            ..PlannedClientConfig::default()
        }));
    }
    // The run has stored nothing in a new mirror.
    if tree.local_dir().is_some_and(|dir| !dir.unchecked().is_dir()) {
        return Ok(None);
    }
    let inventory = store.module_inventory()?;
    if inventory.is_empty() && settings.is_none() && !has_settings(tree)? {
        return Ok(None);
    }
    let known = if settings.is_none() { known_settings(store)? } else { None };
    let address = match (&settings, &known) {
        (None, None) => UrlSource::Missing,
        (None, Some(known)) if !known.is_placeholder() => UrlSource::Kept,
        _ => UrlSource::Explicit,
    };
    let mut far = build_client_config(store, &inventory, settings.or(known).unwrap_or_default())?;
    let conflicting = far.take_conflicting_servers();
    let mut changed = changed_files(tree, &far)?;
    let readme = ReadmeState::read(tree);
    if readme != ReadmeState::Custom
        && !tree.has_content(Path::new(README_NAME), far.readme().as_bytes())
    {
        changed.push((README_NAME.into(), far.readme()));
    }
    let foreign =
        (readme == ReadmeState::Custom).then(|| tree.display_path(Path::new(README_NAME)));
    Ok(Some(PlannedClientConfig {
        server: Some(described(&far.settings)),
        template: None,
        conflicting,
        changed,
        foreign,
        address,
    }))
}

/// Compares the settings of a mirror in an OCI registry with newly generated ones. Copies of a mirror have those
/// of the original.
fn check_oci_files(store: &MirrorStore) -> Result<ClientConfigDiff, MirrorError> {
    let (tree, config) = (store.tree(), Path::new(CLIENT_DIR).join(OCI_CONFIG));
    let here = store.root().to_string_lossy().parse::<OciMirrorLocation>().ok();
    let config = tree.read(&config, README_CAP)?.unwrap_or_default();
    let config = String::from_utf8_lossy(&config);
    let template = OciClientConfig::find_template(&config);
    let path = template.and_then(|it| OciMirrorLocation::from_template(it).ok());
    let note = || {
        let template = template.unwrap_or_default();
        format!("the settings in `client` point the tools to `{template}`")
    };
    let notes = (path.is_some() && path != here).then(note).into_iter().collect();
    let Some(path) = path.or(here) else {
        return Ok(ClientConfigDiff::default());
    };
    let mut changed = oci_files(store, &path)?;
    let there = tree.entries(Path::new(CLIENT_DIR))?.into_iter().map(|entry| entry.path);
    let stray = there.filter(|path| changed.iter().all(|(expected, _)| expected != path));
    let stray = stray.map(|path| tree.display_path(&path)).collect();
    // Copies of single packages have none.
    let is_there = |path: &Path| matches!(tree.size(path), Ok(Some(_)));
    changed.retain(|(path, text)| is_there(path) && !tree.has_content(path, text.as_bytes()));
    let changed = changed.iter().map(|(path, _)| tree.display_path(path)).collect();
    Ok(ClientConfigDiff { notes, changed, stray, ..ClientConfigDiff::default() })
}

/// The files for clients of a mirror in an OCI registry, which has only one address.
fn oci_files(
    store: &MirrorStore,
    path: &OciMirrorLocation,
) -> Result<Vec<(PathBuf, String)>, MirrorError> {
    let modules = store.modules();
    let mut newest = BTreeMap::new();
    for (addr, version, dir) in store.module_inventory()?.modules {
        let location = modules.read_dir_entry(&dir)?.location.unwrap_or_default();
        let subdir = location.strip_prefix(FLAT_LOCATION).unwrap_or_default();
        let (Ok(repository), Ok(tag)) =
            (path.module_repository(&addr), version_to_tag(&version.to_string()))
        else {
            continue;
        };
        // Versions are in ascending order.
        newest.insert(addr.to_string(), format!("oci://{repository}{subdir}?tag={tag}"));
    }
    let far = OciClientConfig {
        url: path.to_string(),
        template: path.template().to_string(),
        modules: newest.into_iter().collect(),
    };
    let config = Path::new(CLIENT_DIR).join(OCI_CONFIG);
    Ok(vec![(config, far.cli_config()), (README_NAME.into(), far.readme())])
}

fn has_settings(tree: &dyn FileTree) -> Result<bool, MirrorError> {
    let entries = tree.local_dir().map_or_else(
        || Ok(!tree.entries(Path::new(CLIENT_DIR))?.is_empty()),
        |dir| dir.join(CLIENT_DIR).checked_exists(),
    );
    Ok(entries?)
}

impl PlannedClientConfig {
    fn report(&self, reporter: &dyn Reporter) {
        if let Some(template) = &self.template {
            reporter.note(&format!(
                "`tofu` finds these providers with `provider_installation {{ oci_mirror {{ repository_template = \"{template}\" }} }}` in its CLI configuration",
            ));
        }
        for server in &self.conflicting {
            tracing::warn!(
                "modules use archives from `{}`, but `--served-at` names the same server; a plain web server cannot be both, so these archives will not be found",
                server.name()
            );
        }
        if let Some(server) = self.server.as_ref().filter(|_| self.address == UrlSource::Kept)
            && self.changed.iter().any(|(path, _)| path.starts_with(CLIENT_DIR))
        {
            reporter.note(&format!(
                "updated the settings in `client`, which point to {server}; `--served-at` changes that address",
            ));
        }
        if self.address == UrlSource::Missing {
            reporter.note("to serve the modules, set the mirror's address with `--served-at URL`");
        }
        if let Some(readme) = &self.foreign {
            reporter.note(&format!(
                "`{}` was not written by `provender` and is not changed; see `provender mirror --help` for how to use the mirror",
                readme.display()
            ));
        }
    }
}

/// How the settings of a mirror differ from what they should be.
#[derive(Debug, Default)]
pub(crate) struct ClientConfigDiff {
    /// Where they send the tools.
    pub(crate) notes: Vec<String>,
    /// Places whose clients are sent to servers that the mirror does not replace.
    pub(crate) leaving: Vec<(PathBuf, String)>,
    /// Files that differ from what this program writes for that server.
    pub(crate) changed: Vec<PathBuf>,
    /// Unknown files beside them, and a README that `mirror` did not write, because people would
    /// follow it.
    pub(crate) stray: Vec<PathBuf>,
}

/// Compares the settings with newly generated ones. Blocks.
pub(crate) fn check_client_config(
    store: &MirrorStore,
    inventory: &ModuleInventory,
) -> Result<ClientConfigDiff, MirrorError> {
    let tree = &**store.tree();
    if tree.protocol() == MirrorProtocol::Oci {
        return check_oci_files(store);
    }
    let (path, readme) = (PathBuf::from(README_NAME), ReadmeState::read(tree));
    if !has_settings(tree)? {
        let is_mirror = || Ok::<_, MirrorError>(!store.inventory()?.providers.is_empty());
        let is_stray = readme != ReadmeState::Absent && (!inventory.is_empty() || is_mirror()?);
        return Ok(ClientConfigDiff {
            stray: is_stray.then(|| tree.display_path(&path)).into_iter().collect(),
            ..ClientConfigDiff::default()
        });
    }
    let known = known_settings(store)?;
    let mut far = build_client_config(store, inventory, known.clone().unwrap_or_default())?;
    far.take_conflicting_servers();
    let mut changed: Vec<_> =
        changed_files(tree, &far)?.into_iter().map(|(path, _)| path).collect();
    let expected: Vec<_> = files(&far).into_iter().map(|(path, _)| path).collect();
    let there = tree.entries(Path::new(CLIENT_DIR))?.into_iter().map(|entry| entry.path);
    let mut stray: Vec<_> = there.filter(|path| !expected.contains(path)).collect();
    match readme {
        ReadmeState::Custom => stray.push(path),
        ReadmeState::Generated if !tree.has_content(&path, far.readme().as_bytes()) => {
            changed.push(path);
        }
        ReadmeState::Generated | ReadmeState::Absent => {}
    }
    let leaving = leaving(store, inventory, &far)?;
    let placed = |paths: Vec<PathBuf>| paths.iter().map(|path| tree.display_path(path)).collect();
    let (changed, stray) = (placed(changed), placed(stray));
    Ok(ClientConfigDiff { notes: notes(known, &far), leaving, changed, stray })
}

fn described(ClientSettings { url, ca_file }: &ClientSettings) -> String {
    let certificates = ca_file.as_ref().map(|file| format!(", with the certificates in `{file}`"));
    format!("`{url}`{}", certificates.unwrap_or_default())
}

/// What the owner of the mirror has to confirm, as only they can know it.
fn notes(settings: Option<ClientSettings>, far: &ClientConfig) -> Vec<String> {
    let server = settings.map(|it| {
        let advice = if it.is_placeholder() {
            "; set the mirror's own address with `provender mirror --served-at URL`"
        } else {
            ""
        };
        format!("the settings in `client` point the tools to {}{advice}", described(&it))
    });
    let registries = far.registries.iter().filter_map(|(host, providers)| {
        let path = providers.as_ref().filter(|path| path.to_string() != USUAL_PROVIDERS)?;
        Some(format!(
            "the settings in `client` point the tools to `{path}` for the providers of `{host}`"
        ))
    });
    let servers = far.servers.keys().map(|server| {
        format!(
            "clients download modules from `{}`, so this name must resolve to the mirror",
            server.name()
        )
    });
    server.into_iter().chain(registries).chain(servers).collect()
}

/// The redirects that lead to packages which the mirror does not have.
fn leaving(
    store: &MirrorStore,
    inventory: &ModuleInventory,
    far: &ClientConfig,
) -> Result<Vec<(PathBuf, String)>, MirrorError> {
    let (modules, mut leaving) = (store.modules(), Vec::new());
    for (_, file) in &inventory.archives {
        let location = modules.read_archive_entry(file)?.location;
        let target = location.map(|location| without_secrets(&location));
        leaving.extend(
            target.filter(|it| !has_target(far, it)).map(|it| (modules.display_path(file), it)),
        );
    }
    Ok(leaving)
}

/// Where a redirection sends clients; `None` if they could also ask another server than its URL seems to name.
pub(super) fn redirect_target(location: &str) -> Option<(RemoteModule, Url)> {
    let target = RemoteModule::parse_url(&without_secrets(location), Tool::Terraform).ok()?;
    let url = Url::parse(target.url()).ok()?;
    let query = query_pairs(url.query().unwrap_or_default())?;
    // Clients would ask for the file with the checksum first.
    let has_file = query.iter().any(|(key, value)| key == "checksum" && value.starts_with("file"));
    // The tools pass it to git as an argument.
    let has_option = query.iter().any(|(key, value)| key == "ref" && value.starts_with('-'));
    let is_clear = match (&*target.getter(), url.scheme()) {
        ("http" | "https" | "git", "http" | "https") => !url.authority().contains(['@', '%']),
        // Git decodes the whole address before it looks for the host.
        ("git", "ssh" | "git") => !url.authority().contains('%') && !url.path().contains('%'),
        _ => false,
    };
    (is_clear && !has_file && !has_option && !location.contains(['\\', '[']))
        .then_some((target, url))
}

fn has_target(far: &ClientConfig, location: &str) -> bool {
    let Some((target, url)) = redirect_target(location) else {
        return false;
    };
    if target.getter() == "git" {
        // Git compares the text of addresses.
        let address = target.url().split('?').next().unwrap_or_default();
        return far.repositories.iter().flat_map(|it| &it.urls).any(|other| other == address);
    }
    let responses = server(&url).and_then(|server| far.servers.get(&server));
    responses.is_some_and(|responses| responses.contains_key(&path_of(&url)))
}

/// Where the mirror is served, according to its own files.
fn known_settings(store: &MirrorStore) -> Result<Option<ClientSettings>, MirrorError> {
    store.document(&Path::new(CLIENT_DIR).join(SETTINGS_NAME), ClientSettings::parse)
}

fn files(far: &ClientConfig) -> Vec<(PathBuf, String)> {
    let dir = Path::new(CLIENT_DIR);
    let mut files = vec![
        (dir.join(SETTINGS_NAME), far.settings.render()),
        (dir.join("terraform.rc"), far.cli_config()),
    ];
    if far.bucket.is_none() {
        files.push((dir.join("nginx.conf"), far.nginx()));
    }
    files.extend(far.registry_config().map(|text| (dir.join("registry.rc"), text)));
    files.extend(far.git_config().map(|text| (dir.join("gitconfig"), text)));
    files
}

/// The files that are missing or have another text than they should.
fn changed_files(
    tree: &dyn FileTree,
    far: &ClientConfig,
) -> Result<Vec<(PathBuf, String)>, MirrorError> {
    let mut changed = Vec::new();
    for (path, text) in files(far) {
        match tree.read(&path, text.len() as u64) {
            Ok(Some(found)) if found == text.as_bytes() => {}
            Err(error) if error.source.kind() != ErrorKind::FileTooLarge => {
                return Err(error.into());
            }
            Ok(_) | Err(_) => changed.push((path, text)),
        }
    }
    Ok(changed)
}

/// The README of a mirror. One that somebody else wrote is kept.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum ReadmeState {
    Absent,
    Generated,
    Custom,
}

impl ReadmeState {
    fn read(tree: &dyn FileTree) -> Self {
        match tree.read(Path::new(README_NAME), README_CAP) {
            Ok(None) => Self::Absent,
            Ok(Some(bytes)) if bytes.starts_with(ClientConfig::README_MARK.as_bytes()) => {
                Self::Generated
            }
            Ok(Some(_)) | Err(_) => Self::Custom,
        }
    }
}

fn build_client_config(
    store: &MirrorStore,
    inventory: &ModuleInventory,
    settings: ClientSettings,
) -> Result<ClientConfig, MirrorError> {
    let (modules, providers) = (store.modules(), store.inventory()?.providers);
    let hosts_of_modules = inventory.modules.iter().map(|(addr, ..)| addr.hostname());
    let hosts = providers.keys().map(ProviderAddr::hostname).chain(hosts_of_modules);
    let hosts: BTreeSet<_> = hosts.map(Hostname::for_comparison).collect();
    let is_for = |tool: &Tool| {
        hosts.contains(tool.default_host()) || !hosts.contains(tool.other().default_host())
    };
    let host = |(addr, _): (&ProviderAddr, _)| addr.hostname().for_comparison().to_owned();
    let bucket = store.tree().local_dir().is_none().then(|| store.root().display().to_string());
    let mut far = ClientConfig {
        settings,
        bucket,
        has_providers: !providers.is_empty(),
        signed: providers.iter().filter(|(_, it)| it.is_registry()).map(host).collect(),
        tools: Tool::ALL.into_iter().filter(is_for).collect(),
        registries: BTreeMap::new(),
        repositories: Vec::new(),
        servers: BTreeMap::new(),
        locations: Vec::new(),
    };
    for (addr, _, dir) in &inventory.modules {
        let catalog_entry = modules.read_dir_entry(dir)?;
        let is_served = download_response(&catalog_entry).is_some();
        add_registry(&mut far.registries, addr, catalog_entry.providers);
        let location = catalog_entry.location.filter(|it| is_served && it != FLAT_LOCATION);
        far.locations
            .extend(location.map(|location| SubdirLocation { path: module_path(dir), location }));
    }
    // Clients must not get denied versions from the registry itself.
    for addr in &inventory.yanked {
        add_registry(&mut far.registries, addr, None);
    }
    for (path, dir) in &inventory.repositories {
        // URLs that do not belong to this place must not get into the settings of others.
        let mut urls = modules.read_dir_entry(dir)?.sources;
        urls.retain(|url| {
            let is_here =
                MirrorPackagePath::for_repository(url).is_ok_and(|of_url| of_url == *path);
            is_here && !url.contains(char::is_control)
        });
        if !urls.is_empty() {
            let path = path.parts().to_vec();
            far.repositories.push(MirroredRepository { path, urls });
        }
    }
    for (path, file) in &inventory.archives {
        let catalog_entry = modules.read_archive_entry(file)?;
        let response = match &catalog_entry.location {
            Some(location) if location.contains(char::is_control) => continue,
            Some(location) => ArchiveResponse::Redirect(without_secrets(location)),
            None => ArchiveResponse::File(format!("archives/{path}")),
        };
        for url in catalog_entry.sources.iter().filter_map(|url| Url::parse(url).ok()) {
            let is_here = MirrorPackagePath::for_archive(url.as_str()).is_ok_and(|it| it == *path);
            if let Some(server) = server(&url).filter(|_| is_here) {
                let responses = far.servers.entry(server).or_default();
                responses.insert(path_of(&url), response.clone());
            }
        }
    }
    Ok(far)
}

/// Adds the host of a module to the registries, with the location of its providers, if that is known.
pub(super) fn add_registry(
    registries: &mut BTreeMap<String, Option<ServicePath>>,
    addr: &ModuleAddr,
    providers: Option<ServicePath>,
) {
    let known = registries.entry(addr.hostname().for_comparison().to_owned()).or_default();
    *known = providers.or(known.take());
}

fn module_path(dir: &Path) -> String {
    let parts: Vec<_> = dir.iter().map(|part| part.to_string_lossy()).collect();
    format!("{}/download", parts.join("/"))
}

fn server(url: &Url) -> Option<ArchiveServer> {
    Some(ArchiveServer {
        host: url.host_str()?.to_owned(),
        port: url.port_or_known_default()?,
        has_tls: url.scheme() == "https",
    })
}

/// The path as web servers compare it.
fn path_of(url: &Url) -> String {
    let path = unescape(url.path()).unwrap_or_default();
    String::from_utf8_lossy(&path).into_owned()
}

/// The target of a redirection, as shown to the far side. The mirror serves the package without
/// login or signature.
fn without_secrets(shown: &str) -> String {
    let shown = shown.replace("***@", "");
    let Some((address, query)) = shown.split_once('?') else {
        return shown;
    };
    let open: Vec<_> = query.split('&').filter(|pair| !pair.ends_with("***")).collect();
    if open.is_empty() { address.to_owned() } else { format!("{address}?{}", open.join("&")) }
}
