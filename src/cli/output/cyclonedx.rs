//! A software bill of materials in the JSON format of `CycloneDX` 1.6.
//!
//! The document depends only on the resolved root modules: it has no timestamp and no random id.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Serialize, Serializer};
use serde_json::{Value, json};
use url::Url;

use provender_configuration::lockfile::{LockedModule, ModuleLock};
use provender_foundation::address::{
    CallKey, Getter, ModuleSource, PackageSubdir, ProviderAddr, RemoteModule, Tool,
    escape_component,
};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::hash::{CommitId, PackageIdentity, Sha256Digest};
use provender_project::{InventoryReport, PackageInventory, UsedProvider};

use crate::output::{Printer, Report};

/// The `bom-ref` of the top-level component, which stands for the whole configuration.
const SUBJECT: &str = "subject";

impl Serialize for Sbom {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.to_json().serialize(serializer)
    }
}

impl Report for Sbom {
    /// Prints the JSON document, because an SBOM has no text form.
    fn print_text(&self, printer: &Printer) {
        if self.failures.is_empty() {
            printer.json(self);
        }
    }

    fn errors(&self) -> Vec<Diagnostic> {
        self.failures.clone()
    }
}

/// The components of root modules and their dependencies, by `bom-ref`. Root modules share the
/// component of a package.
#[derive(Debug, Default)]
pub(crate) struct Sbom {
    components: BTreeMap<String, Component>,
    dependencies: BTreeMap<String, BTreeSet<String>>,
    /// The `bom-ref`s of the components whose dependencies are not all known.
    incomplete: BTreeSet<String>,
    failures: Vec<Diagnostic>,
}

#[derive(Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
struct Component {
    #[serde(rename = "bom-ref")]
    id: String,
    #[serde(rename = "type")]
    kind: &'static str,
    name: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    version: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    purl: Option<String>,
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    hashes: BTreeSet<ArchiveHash>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    external_references: Vec<Value>,
    properties: BTreeSet<Property>,
}

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
struct ArchiveHash {
    alg: &'static str,
    content: String,
}

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
struct Property {
    name: String,
    value: String,
}

impl Sbom {
    /// Builds the SBOM for these root modules. A root module without a name is itself the top-level
    /// component.
    pub(crate) fn new(report: InventoryReport) -> Self {
        let mut sbom = Self { failures: report.failures, ..Self::default() };
        for inventory in &report.inventories {
            sbom.add_root(inventory);
        }
        sbom
    }

    fn add_root(&mut self, inventory: &PackageInventory) {
        let name = inventory.name.as_deref();
        let root = name.map_or_else(|| SUBJECT.to_owned(), |name| format!("root:{name}"));
        self.dependencies.entry(root.clone()).or_default();

        if let Some(name) = name {
            let component = Component::new(root.clone(), "root-module", name.to_owned());
            self.add(SUBJECT, Component { kind: "application", ..component });
        }

        let modules = &inventory.modules;
        let id_or_root =
            |module: Option<&LockedModule>| module.map_or_else(|| root.clone(), module_id);
        for (key, locked) in &modules.calls {
            self.add(&id_or_root(caller(modules, key)), Component::from_module(locked));
        }

        for (addr, provider) in &inventory.providers {
            // A local module is part of the package that calls it.
            let mut dependents: BTreeSet<_> = (provider.required_by.iter())
                .map(|key| id_or_root(modules.calls.get(key).or_else(|| caller(modules, key))))
                .collect();
            if dependents.is_empty() {
                dependents.insert(root.clone());
            }

            for dependent in &dependents {
                self.add(dependent, Component::from_provider(addr, provider));
            }
        }

        if !inventory.is_complete {
            self.incomplete.extend(modules.calls.values().map(module_id));
            self.incomplete.insert(root);
        }
    }

    fn add(&mut self, dependent: &str, mut component: Component) {
        // Merge the hashes, because root modules may have locked different platforms of a provider.
        if let Some(known) = self.components.remove(&component.id) {
            component.hashes.extend(known.hashes);
            component.properties.extend(known.properties);
        }

        self.dependencies.entry(dependent.to_owned()).or_default().insert(component.id.clone());
        self.dependencies.entry(component.id.clone()).or_default();
        self.components.insert(component.id.clone(), component);
    }

    fn to_json(&self) -> Value {
        let tool = json!({"type": "application", "name": "provender", "version": env!("CARGO_PKG_VERSION")});
        let dependencies =
            self.dependencies.iter().map(|(id, on)| json!({"ref": id, "dependsOn": on}));

        let mut document = json!({
            "bomFormat": "CycloneDX",
            "specVersion": "1.6",
            "version": 1,
            "metadata": {
                "tools": {"components": [tool]},
                "component": {"bom-ref": SUBJECT, "type": "application", "name": "configuration"},
            },
            "components": self.components.values().collect::<Vec<_>>(),
            "dependencies": dependencies.collect::<Vec<_>>(),
        });

        if !self.incomplete.is_empty() {
            document["compositions"] =
                json!([{"aggregate": "incomplete", "dependencies": self.incomplete}]);
        }

        document["serialNumber"] = serial_number(&document).into();
        document
    }
}

impl Component {
    fn new(id: String, role: &str, name: String) -> Self {
        let mut component = Self { id, kind: "library", name, ..Self::default() };
        component.add_property("kind", role);
        component
    }

    fn from_provider(addr: &ProviderAddr, provider: &UsedProvider) -> Self {
        let id = format!("{addr}@{}", provider.version);
        let mut component = Self::new(id, "provider", addr.to_string());
        component.version = Some(provider.version.to_string());
        component.add_location("distribution", &addr.hostname().url("/"));

        for hash in &provider.hashes {
            match hash.as_str().strip_prefix("zh:").map(str::parse::<Sha256Digest>) {
                Some(Ok(digest)) => component.add_archive(digest),
                Some(Err(_)) | None => component.add_property("hash", hash.as_str()),
            }
        }

        component
    }

    fn from_module(locked: &LockedModule) -> Self {
        let name = locked.source.as_str().split('?').next().unwrap_or_default();
        let mut component = Self::new(module_id(locked), "module", name.to_owned());
        component.version = locked.version.as_ref().map(ToString::to_string);
        component.add_property("hash", locked.hash.all.as_str());

        match &locked.identity {
            PackageIdentity::Commit(commit) => {
                component.add_property("commit", &commit.to_string());
            }
            PackageIdentity::Archive(digest) => component.add_archive(*digest),
            PackageIdentity::Directory => {}
        }

        // Either tool will do: it only decides the default host, and locked sources have a host.
        match ModuleSource::parse(locked.source.as_str(), Tool::Terraform) {
            Ok(ModuleSource::Registry(module)) => {
                component.add_location("distribution", &module.addr.hostname().url("/"));
            }
            Ok(ModuleSource::Remote(module)) => component.add_remote(&module, locked),
            Ok(ModuleSource::Local(_)) | Err(_) => {}
        }

        component
    }

    fn add_remote(&mut self, module: &RemoteModule, locked: &LockedModule) {
        let Ok(mut url) = Url::parse(module.url()) else { return };

        if let Some(commit) = locked.identity.commit()
            && module.getter() == Getter::Git
        {
            let reference = url.query_pairs().find(|(key, _)| key == "ref");
            self.version =
                Some(reference.map_or_else(|| commit.to_string(), |(_, value)| value.into()));
            self.purl = git_purl(&url, commit, &locked.directory);
            url.set_query(None);
            self.add_location("vcs", &url);
        } else {
            self.add_location("distribution", &url);
        }
    }

    fn add_archive(&mut self, digest: Sha256Digest) {
        self.hashes.insert(ArchiveHash { alg: "SHA-256", content: digest.to_string() });
    }

    fn add_location(&mut self, kind: &str, url: &Url) {
        self.external_references.push(json!({"type": kind, "url": url.as_str()}));
    }

    fn add_property(&mut self, name: &str, value: &str) {
        self.properties
            .insert(Property { name: format!("provender:{name}"), value: value.to_owned() });
    }
}

/// The locked module that calls `key`, directly or through local modules.
fn caller<'l>(lock: &'l ModuleLock, key: &CallKey) -> Option<&'l LockedModule> {
    let mut ancestors = key.as_str().rmatch_indices('.').map(|(end, _)| &key.as_str()[..end]);
    let unit_source =
        if key.is_unit_source() { None } else { lock.calls.get(&CallKey::unit_source()) };

    ancestors.find_map(|key| lock.calls.get(key)).or(unit_source)
}

/// The `bom-ref` of a module. It covers the contents, because one source can have several packages,
/// e.g. if it names a branch.
fn module_id(locked: &LockedModule) -> String {
    let version = locked.version.as_ref().map(ToString::to_string);
    let parts = json!([
        locked.source.as_str(),
        version,
        locked.identity.to_string(),
        locked.hash.all.as_str()
    ]);
    format!("module:{}", &Sha256Digest::compute(parts.to_string().as_bytes()).to_string()[..32])
}

/// The package URL of a directory in a repository. The specification has no type for the providers
/// and modules of registries, so they have no package URL.
fn git_purl(url: &Url, commit: &CommitId, dir: &PackageSubdir) -> Option<String> {
    let encode = |part: &str| escape_component(part.as_bytes());
    let path =
        percent_encoding::percent_decode_str(url.path().trim_matches('/')).decode_utf8_lossy();
    let path = path.strip_suffix(".git").unwrap_or(&path);
    if path.is_empty() {
        return None;
    }

    let (kind, name) = match url.host_str()? {
        "github.com" => ("github", path.to_lowercase()),
        host => ("git", format!("{host}/{path}")),
    };

    let name: Vec<String> = name.split('/').map(encode).collect();
    let subpath: Vec<String> = dir.parts().map(encode).collect();
    let separator = if dir.is_root() { "" } else { "#" };
    Some(format!("pkg:{kind}/{}@{commit}{separator}{}", name.join("/"), subpath.join("/")))
}

/// A UUID that is derived from the content (RFC 9562, version 8).
fn serial_number(document: &Value) -> String {
    let hex = Sha256Digest::compute(document.to_string().as_bytes()).to_string();
    let parts = [0..8, 8..12, 13..16, 17..20, 20..32].map(|range| &hex[range]);
    format!("urn:uuid:{}-{}-8{}-8{}-{}", parts[0], parts[1], parts[2], parts[3], parts[4])
}
