//! The contents of a mirror, whether we, `terraform providers mirror` or a manual copy
//! created it.
//!
//! No file is opened; only names count. All paths are relative to the mirror's root. Hostile input: the directory may be shared. Links are not
//! followed on the way to a provider's directory, as in `terraform` and `tofu` (facts/providers
//! 6.2), so the search can neither leave the mirror nor loop. Only names that parse count;
//! everything else is reported as stray. Several names may mean the same package (`1.0` and
//! `1.0.0`, `LOCALHOST` and `localhost`). Each place is listed, the canonical one first, so that
//! none hides another.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use crate::address::{Hostname, PackageId, Platform, ProviderAddr};
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::fs::{DiskError, FileTree, TargetKind, TreeEntry, TreeEntryKind};
use crate::hash::Sha256Digest;
use crate::mirror::store::layout::{DOWNLOAD_DIR, MirrorLayout, RECORDS_DIR, YANKED_DIR};
use crate::mirror::store::module_mirror::DIRECTORIES;
use crate::mirror::store::retention_lists::RETENTION_DIR;
use crate::version::Version;

/// The settings for clients.
pub(crate) const CLIENT_DIR: &str = "client";

/// The files in a mirror's root: the instructions and the locks. Other hidden files are not expected there: they could be
/// served, or obeyed by git.
const FILES_OF_THE_ROOT: [&str; 3] = ["README.md", ".provender.lock", ".provender.git.lock"];

/// The files of providers are in `HOST/NAMESPACE/TYPE/`.
const DEPTH_OF_FILES: usize = 4;

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct MirrorInventory {
    pub providers: BTreeMap<ProviderAddr, MirroredProvider>,
    /// Files and directories that belong to no provider.
    pub stray: Vec<PathBuf>,
}

/// What a mirror directory contains for a provider.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct MirroredProvider {
    /// Archives in the provider's directory, by the version and platform in their names. Our own
    /// archives with upper-case letters are in the version's directory instead.
    pub archives: BTreeMap<(Version, Platform), PathBuf>,
    pub unpacked: BTreeMap<(Version, Platform), PathBuf>,
    /// More places of the packages above, under equivalent names.
    pub elsewhere: Vec<((Version, Platform), PathBuf)>,
    /// The list of versions.
    pub index: Option<PathBuf>,
    /// The list of archives for each version.
    pub documents: BTreeMap<Version, PathBuf>,
    /// The versions of which there are records.
    pub records: BTreeSet<Version>,
    /// Whether there are versions that clients do not see.
    pub yanked: bool,
    /// The files of a registry, with SHA256SUMS documents and their signatures.
    pub registry: Vec<PathBuf>,
    /// Archives with hidden names, which a failed run of `terraform providers mirror` left (facts
    /// 7.4).
    pub leftovers: Vec<PathBuf>,
    /// Unexpected files and directories.
    pub stray: Vec<PathBuf>,
    /// Those of them that are links in place of unpacked packages, which the tools follow.
    linked: Vec<((Version, Platform), PathBuf)>,
}

impl MirrorInventory {
    /// Lists a mirror. Blocks.
    pub fn read(tree: &dyn FileTree) -> Result<Self, DiskError> {
        let (inventory, failures) = Self::read_partial(tree)?;
        failures.into_iter().next().map_or(Ok(inventory), Err)
    }

    /// Lists the readable part of a mirror, with errors for directories that cannot be read. Blocks.
    pub fn read_partial(tree: &dyn FileTree) -> Result<(Self, Vec<DiskError>), DiskError> {
        tree.prefetch(Path::new(""))?;
        let mut inventory = Self::default();
        let mut reader = Reader { tree, failures: Vec::new() };
        for entry in usual_first(tree.entries(Path::new(""))?, is_lower_case) {
            let name = entry.name.as_str();
            let is_file = FILES_OF_THE_ROOT.contains(&name) && entry.is_file();
            let is_of_others = DIRECTORIES.contains(&name) || name == CLIENT_DIR;
            let is_of_others = is_of_others && !entry.is_file();
            if is_file || is_of_others || entry.is_temp_file() {
                continue;
            }
            if name == RETENTION_DIR && entry.is_directory() {
                inventory.take_lists(&entry, &mut reader);
                continue;
            }
            let host = Hostname::lenient_display(name).parse::<Hostname>().ok();
            match host.filter(|_| entry.is_directory()) {
                Some(host) => inventory.take_host(&host, &entry, &mut reader),
                None => inventory.stray.push(entry.path),
            }
        }
        Ok((inventory, reader.failures))
    }

    pub fn has(&self, id: &PackageId) -> bool {
        let key = (id.version.clone(), id.platform.clone());
        let there = self.providers.get(&id.addr);
        there.is_some_and(|it| it.archives.contains_key(&key) || it.unpacked.contains_key(&key))
    }

    /// The packages that are not in their usual places but under equivalent names, and their places.
    pub fn nonstandard_paths(&self) -> Vec<(PackageId, PathBuf)> {
        let (layout, mut odd) = (MirrorLayout::new(""), Vec::new());
        for (addr, there) in &self.providers {
            for ((version, platform), path) in there.package_paths() {
                let id = PackageId { addr: addr.clone(), version, platform };
                if **path != *layout.archive(&id).unchecked()
                    && **path != *layout.unpacked(&id).unchecked()
                {
                    odd.push((id, path.clone()));
                }
            }
        }
        odd
    }

    /// Whether the mirror has nothing of any provider. Files count, and so do empty provider
    /// directories if there is nothing else.
    pub fn is_empty(&self) -> bool {
        let nothing = MirroredProvider::default();
        let has_files = |it: &MirroredProvider| {
            let (stray, linked) = (Vec::new(), Vec::new());
            let files = MirroredProvider { stray, linked, ..it.clone() };
            files != nothing
        };
        let mut providers = self.providers.values();
        let is_kept = !self.providers.is_empty() && self.stray.is_empty();
        let is_kept = is_kept && providers.clone().all(|it| *it == nothing);
        !is_kept && !providers.any(has_files)
    }

    /// The mirror of which `root` seems to be only a part, because provider files are on the wrong
    /// level. `self` is the inventory of `root`.
    fn enclosing_mirror(&self, root: &Path) -> Option<PathBuf> {
        let is_of_provider = |path: &&PathBuf| {
            let name = path.file_name().unwrap_or_default().to_string_lossy();
            name == "index.json" || name.starts_with("terraform-provider-")
        };
        let stray = self.providers.values().flat_map(|it| &it.stray);
        let file = self.stray.iter().chain(stray).find(is_of_provider)?;
        let depth = file.components().count();
        let whole = root.ancestors().nth(DEPTH_OF_FILES.checked_sub(depth)?)?;
        (whole != root && !whole.as_os_str().is_empty()).then(|| whole.to_owned())
    }

    /// The error for the directory `root`, if nothing of a mirror was found in it.
    pub fn no_mirror(&self, root: &Path) -> Diagnostic {
        let message = format!(
            "`{}` is not a mirror: it contains no providers, modules or repositories",
            root.display()
        );
        let hint = |whole: PathBuf| {
            format!(
                "it seems to be part of the mirror `{}`; verify that directory instead",
                whole.display()
            )
        };
        ExitCode::Local.error(message).with_hints(self.enclosing_mirror(root).map(hint))
    }

    /// Lists what runs of `mirror` wanted.
    fn take_lists(&mut self, dir: &TreeEntry, reader: &mut Reader<'_>) {
        let is_list = |entry: &TreeEntry| {
            let digest = entry.name.strip_suffix(".json");
            let digest = digest.and_then(|it| it.parse::<Sha256Digest>().ok());
            (digest.is_some() && entry.is_file()) || entry.is_temp_file()
        };
        let others = reader.entries(&dir.path).into_iter().filter(|entry| !is_list(entry));
        self.stray.extend(others.map(|entry| entry.path));
    }

    fn take_host(&mut self, host: &Hostname, dir: &TreeEntry, reader: &mut Reader<'_>) {
        for namespace in usual_first(reader.entries(&dir.path), is_lower_case) {
            if !namespace.is_directory() {
                self.stray.push(namespace.path);
                continue;
            }
            for ty in usual_first(reader.entries(&namespace.path), is_lower_case) {
                let addr =
                    ProviderAddr::from_parts(host.for_display(), &namespace.name, &ty.name).ok();
                match addr.filter(|_| ty.is_directory()) {
                    Some(addr) => {
                        let provider = self.providers.entry(addr.clone()).or_default();
                        provider.take(&addr, &ty.path, reader);
                    }
                    None => self.stray.push(ty.path),
                }
            }
        }
    }
}

impl MirroredProvider {
    /// Lists what a mirror has of a provider. Blocks.
    pub(crate) fn read(tree: &dyn FileTree, addr: &ProviderAddr) -> Result<Self, DiskError> {
        let (mut provider, mut reader) = (Self::default(), Reader { tree, failures: Vec::new() });
        let dir = MirrorLayout::new("").provider_dir(addr);
        tree.prefetch(dir.unchecked())?;
        provider.take(addr, dir.unchecked(), &mut reader);
        reader.failures.into_iter().next().map_or(Ok(provider), Err)
    }

    /// All places where the tools may find a package, with the version that they read there, the usual
    /// ones last.
    pub(crate) fn package_paths(&self) -> impl Iterator<Item = ((Version, Platform), &PathBuf)> {
        let others = self.linked.iter().chain(&self.elsewhere).map(|(key, path)| (key, path));
        let paths = others.chain(&self.unpacked).chain(&self.archives);
        paths.map(|((version, platform), path)| {
            ((version_read(version, path), platform.clone()), path)
        })
    }

    fn take(&mut self, addr: &ProviderAddr, dir: &Path, reader: &mut Reader<'_>) {
        let is_usual = |name: &str| match MirrorLayout::parse_archive_name(addr, name) {
            Some((version, platform)) => {
                name == PackageId { addr: addr.clone(), version, platform }.archive_name()
            }
            None => canonical_version(Some(name)).is_some() || name.parse::<Version>().is_err(),
        };
        for entry in usual_first(reader.entries(dir), is_usual) {
            if entry.is_directory() && entry.name == RECORDS_DIR {
                self.take_records(&entry.path, Path::new(""), reader);
            } else if entry.is_directory() && entry.name == YANKED_DIR {
                self.add_yanked(addr, &entry.path, reader);
            } else if entry.is_directory() {
                self.take_directory(addr, entry, reader);
            } else if !self.take_file(addr, &entry) {
                self.stray.push(entry.path);
            }
        }
    }

    /// Adds a file to the inventory; `false` if it is not expected there.
    fn take_file(&mut self, addr: &ProviderAddr, entry: &TreeEntry) -> bool {
        let (name, path) = (entry.name.as_str(), &entry.path);
        if entry.is_temp_file() {
            // Our own temporary files and partial downloads. The running command or a later one
            // removes them.
            return true;
        }
        if !entry.is_file() && MirrorLayout::parse_archive_name(addr, name).is_none() {
            // The target of a link could be exchanged later.
            return false;
        }
        if name.starts_with(".terraform-provider-") {
            self.leftovers.push(path.clone());
            return true;
        }
        if name == "versions" {
            self.registry.push(path.clone());
            return true;
        }
        if name == "index.json" {
            return self.index.get_or_insert_with(|| path.clone()) == path;
        }
        if let Some(version) = canonical_version(name.strip_suffix(".json")) {
            return is_first(&mut self.documents, version, path);
        }
        if MirrorLayout::parse_shasums_name(addr, name).is_some() {
            self.registry.push(path.clone());
            return true;
        }
        let is_archive = entry.target() == TargetKind::File;
        let Some(key) = MirrorLayout::parse_archive_name(addr, name).filter(|_| is_archive) else {
            return false;
        };
        if !entry.is_file() {
            // The target of a link could be exchanged later.
            self.stray.push(path.clone());
        }
        if !is_first(&mut self.archives, key.clone(), path) {
            self.elsewhere.push((key, path.clone()));
        }
        true
    }

    /// Adds the records in the directory `below` that of all records, `dir`.
    fn take_records(&mut self, dir: &Path, below: &Path, reader: &mut Reader<'_>) {
        for entry in reader.entries(&dir.join(below)) {
            let is_of_version =
                below.as_os_str().is_empty() && canonical_version(Some(&entry.name)).is_some();
            let record = MirrorLayout::parse_catalog_entry_path(&below.join(&entry.name));
            if is_of_version && entry.is_directory() {
                self.take_records(dir, Path::new(&entry.name), reader);
            } else if let Some((version, ..)) = record.filter(|_| entry.is_file()) {
                self.records.insert(version);
            } else if !entry.is_temp_file() {
                self.stray.push(entry.path);
            }
        }
    }

    /// Adds the notes about versions that clients do not see, with their archives.
    fn add_yanked(&mut self, addr: &ProviderAddr, dir: &Path, reader: &mut Reader<'_>) {
        let entries = reader.entries(dir);
        let files = entries.iter().filter(|entry| entry.is_file());
        let noted: BTreeSet<Version> =
            files.filter_map(|entry| MirrorLayout::parse_yank_marker_name(&entry.name)).collect();
        for entry in entries {
            let archive = || Some(MirrorLayout::parse_archive_name(addr, &entry.name)?.0);
            let version = MirrorLayout::parse_yank_marker_name(&entry.name).or_else(archive);
            let is_noted = version.is_some_and(|version| noted.contains(&version));
            let is_expected = is_noted && entry.is_file();
            if !is_expected && !entry.is_temp_file() {
                self.stray.push(entry.path);
            }
        }
        self.yanked = !noted.is_empty();
    }

    /// Adds the directory `VERSION/download/`, with a registry's answers for each `OS/ARCH`.
    fn add_download_responses(&mut self, dir: &Path, reader: &mut Reader<'_>) {
        for os in reader.entries(dir) {
            if !os.is_directory() {
                self.stray.push(os.path);
                continue;
            }
            for arch in reader.entries(&os.path) {
                let is_platform = format!("{}_{}", os.name, arch.name).parse::<Platform>().is_ok();
                if is_platform && arch.is_file() {
                    self.registry.push(arch.path);
                } else if !arch.is_temp_file() {
                    self.stray.push(arch.path);
                }
            }
        }
    }

    /// Adds the directory `VERSION/`: a registry's answers, unpacked packages, and archives whose names `terraform` and
    /// `tofu` would change.
    fn take_directory(&mut self, addr: &ProviderAddr, dir: TreeEntry, reader: &mut Reader<'_>) {
        // `terraform` and `tofu` read `1.0` as 1.0.0 (facts 6.4).
        let Ok(version) = dir.name.parse::<Version>() else {
            self.stray.push(dir.path);
            return;
        };
        for entry in reader.entries(&dir.path) {
            if entry.name == DOWNLOAD_DIR && entry.is_directory() {
                self.add_download_responses(&entry.path, reader);
                continue;
            }
            let platform = entry.name.parse::<Platform>().ok();
            if !entry.is_file() && !entry.is_directory() {
                // The target of a link could be exchanged later.
                let key = platform.map(|platform| (version.clone(), platform));
                self.linked.extend(key.map(|key| (key, entry.path.clone())));
                self.stray.push(entry.path);
                continue;
            }
            let platform = platform.filter(|_| entry.is_directory());
            let archive = MirrorLayout::parse_archive_name(addr, &entry.name);
            let archive = archive.filter(|(read, _)| *read == version && is_kept_inside(read));
            let (paths, key) = match (platform, archive) {
                (Some(platform), _) => (&mut self.unpacked, Some((version.clone(), platform))),
                (None, archive) => (&mut self.archives, archive),
            };
            if let Some(key) = key {
                if !is_first(paths, key.clone(), &entry.path) {
                    self.elsewhere.push((key, entry.path));
                }
            } else if !is_companion(&entry) && !entry.is_temp_file() {
                self.stray.push(entry.path);
            }
        }
    }

    /// Whether this program has written the documents about the provider.
    pub fn is_managed(&self) -> bool {
        !self.records.is_empty() || !self.registry.is_empty()
    }

    /// Whether clients can use the mirror as the registry of the provider.
    pub fn is_registry(&self) -> bool {
        self.registry.iter().any(|path| path.ends_with("versions"))
    }

    /// Whether `terraform` and `tofu` read another version from the archive's name, because they
    /// lower-case the names of packed archives (facts 6.4).
    pub fn is_lower_cased(&self, addr: &ProviderAddr, key: &(Version, Platform)) -> bool {
        let id = PackageId { addr: addr.clone(), version: key.0.clone(), platform: key.1.clone() };
        let place = MirrorLayout::new("").archive(&id);
        let is_inside = |path: &PathBuf| path.ends_with(place.unchecked());
        is_kept_inside(&key.0) && !self.archives.get(key).is_some_and(is_inside)
    }
}

/// The version that the tools read from a package's place. They lower-case the names of packed archives
/// (facts 6.4).
fn version_read(version: &Version, path: &Path) -> Version {
    let dir = path.parent().and_then(Path::file_name).and_then(|it| it.to_str());
    if dir.and_then(|it| it.parse().ok()).as_ref() == Some(version) {
        return version.clone();
    }
    version.to_string().to_lowercase().parse().unwrap_or_else(|_| version.clone())
}

/// Whether the archives of a version are in the version's directory.
fn is_kept_inside(version: &Version) -> bool {
    version.to_string().chars().any(char::is_uppercase)
}

/// OpenTofu's lock files next to unpacked packages, which are empty.
fn is_companion(entry: &TreeEntry) -> bool {
    let is_of_platform = |name: &str| name.parse::<Platform>().is_ok();
    entry.name.strip_suffix(".lock").is_some_and(is_of_platform)
        && entry.kind == TreeEntryKind::File { size: 0 }
}

fn canonical_version(text: Option<&str>) -> Option<Version> {
    let text = text?;
    let version = text.parse::<Version>().ok()?;
    (version.to_string() == text).then_some(version)
}

/// Adds a place; `false` if the key already has another one.
fn is_first<K: Ord>(paths: &mut BTreeMap<K, PathBuf>, key: K, path: &Path) -> bool {
    paths.entry(key).or_insert_with(|| path.to_owned()) == path
}

/// Sorts entries with canonical names before others that may mean the same.
fn usual_first(mut entries: Vec<TreeEntry>, is_usual: impl Fn(&str) -> bool) -> Vec<TreeEntry> {
    entries.sort_by_key(|entry| !is_usual(&entry.name));
    entries
}

fn is_lower_case(name: &str) -> bool {
    name.to_lowercase() == name
}

/// Lists directories, and collects the errors for those that cannot be read.
struct Reader<'t> {
    tree: &'t dyn FileTree,
    failures: Vec<DiskError>,
}

impl Reader<'_> {
    fn entries(&mut self, dir: &Path) -> Vec<TreeEntry> {
        self.tree.entries(dir).unwrap_or_else(|error| {
            self.failures.push(error);
            Vec::new()
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fs::RootedPath;

    fn inventory(files: &[&str]) -> (tempfile::TempDir, MirrorInventory) {
        let root = tempfile::tempdir().unwrap();
        for file in files {
            let path = root.path().join(file);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, "").unwrap();
        }
        let inventory = MirrorInventory::read(&RootedPath::new(root.path())).unwrap();
        (root, inventory)
    }

    fn names(paths: &[PathBuf]) -> Vec<String> {
        paths.iter().map(|path| path.display().to_string()).collect()
    }

    #[test]
    fn every_file_is_classified_or_stray() {
        let (_root, inventory) = inventory(&[
            ".provender.lock",
            ".provender-x.tmp",
            ".provender.git.lock/x.html",
            ".well-known/terraform.json",
            "README.md",
            "notes.txt",
            "modules/example.com/acme/vpc/aws/versions",
            "example.com/acme/net/index.json",
            "example.com/acme/net/1.0.0.json",
            "example.com/acme/net/1.0.json",
            "example.com/acme/net/terraform-provider-net_1.0.0_linux_amd64.zip",
            "example.com/acme/net/terraform-provider-net_1.0.0_SHA256SUMS",
            "example.com/acme/net/terraform-provider-net_1.0.0_SHA256SUMS.sig",
            "example.com/acme/net/versions",
            "example.com/acme/net/1.0.0/download/linux/amd64",
            "example.com/acme/net/1.0.0/download/linux/x.html/y",
            "example.com/acme/net/1.0.0/download/x.html",
            "example.com/acme/net/records/x.html",
            "example.com/acme/net/.terraform-provider-net_1.0.0_linux_amd64.zip",
            "example.com/acme/net/.provender-x.tmp",
            "example.com/acme/net/.provender-y.tmp/x.html",
            "example.com/acme/net/2.0.0/linux_amd64/terraform-provider-net",
            "example.com/acme/net/2.0.0/linux_amd64.lock",
            "example.com/acme/net/2.0.0/terraform-provider-net_2.0.0_linux_amd64.zip",
            "example.com/acme/net/1.0.0-Beta1/terraform-provider-net_1.0.0-Beta1_linux_amd64.zip",
            "example.com/acme/net/terraform-provider-net_1.1.0-Beta1_linux_amd64.zip",
            "example.com/acme/net/terraform-provider-dns_1.0.0_linux_amd64.zip",
        ]);
        assert_eq!(names(&inventory.stray), [".provender.git.lock", ".well-known", "notes.txt"]);
        let (addr, net) = inventory.providers.first_key_value().unwrap();
        assert_eq!(
            names(&net.stray),
            [
                "example.com/acme/net/.provender-y.tmp",
                "example.com/acme/net/1.0.0/download/linux/x.html",
                "example.com/acme/net/1.0.0/download/x.html",
                "example.com/acme/net/1.0.json",
                "example.com/acme/net/2.0.0/terraform-provider-net_2.0.0_linux_amd64.zip",
                "example.com/acme/net/records/x.html",
                "example.com/acme/net/terraform-provider-dns_1.0.0_linux_amd64.zip",
            ]
        );
        assert_eq!(net.leftovers.len(), 1);
        assert_eq!((net.archives.len(), net.unpacked.len()), (3, 1));
        assert_eq!(net.documents.len(), 1);
        assert_eq!(net.registry.len(), 4);
        let lower_cased = net.archives.keys().filter(|key| net.is_lower_cased(addr, key));
        let versions: Vec<String> = lower_cased.map(|(version, _)| version.to_string()).collect();
        assert_eq!(versions, ["1.1.0-Beta1"]);
    }

    #[test]
    fn every_path_of_a_package_is_listed() {
        let (_root, inventory) = inventory(&[
            "Example.com/acme/net/terraform-provider-net_1.0.0_linux_amd64.zip",
            "example.com/acme/Net/terraform-provider-net_1.0.0_linux_amd64.zip",
            "example.com/acme/net/1.0.0/linux_amd64/terraform-provider-net",
            "example.com/acme/net/1.0/linux_amd64/terraform-provider-net",
            "example.com/acme/net/terraform-provider-net_1.0.0_linux_amd64.zip",
            "example.com/acme/net/terraform-provider-net_1.0_linux_amd64.zip",
        ]);
        let (_, net) = inventory.providers.first_key_value().unwrap();
        let usual = net.archives.values().chain(net.unpacked.values());
        let usual: Vec<PathBuf> = usual.cloned().collect();
        assert_eq!(
            names(&usual),
            [
                "example.com/acme/net/terraform-provider-net_1.0.0_linux_amd64.zip",
                "example.com/acme/net/1.0.0/linux_amd64",
            ]
        );
        assert_eq!((net.elsewhere.len(), net.stray.len()), (4, 0));
    }

    #[cfg(unix)]
    #[test]
    fn nothing_hides_behind_a_usual_name() {
        use std::ffi::OsStr;
        use std::os::unix::ffi::OsStrExt;

        let (root, _) = inventory(&[
            "git",
            "client",
            "example.com/acme/net/1.0.0/notes.lock/x.html",
            "elsewhere/terraform-provider-net",
        ]);
        std::fs::write(root.path().join(OsStr::from_bytes(b"\xff.html")), "").unwrap();
        let version = root.path().join("example.com/acme/net/1.0.0");
        let elsewhere = root.path().join("elsewhere");
        std::os::unix::fs::symlink(elsewhere, version.join("darwin_arm64")).unwrap();
        let inventory = MirrorInventory::read(&RootedPath::new(root.path())).unwrap();
        assert_eq!(
            names(&inventory.stray),
            ["client", "elsewhere/terraform-provider-net", "git", "\u{fffd}.html"]
        );
        let (_, net) = inventory.providers.first_key_value().unwrap();
        assert_eq!(net.stray.len(), 2);
        assert!(net.unpacked.is_empty());
    }

    #[test]
    fn part_of_a_mirror_is_none() {
        let (root, whole) = inventory(&[
            "example.com/acme/net/index.json",
            "example.com/acme/net/terraform-provider-net_1.0.0_linux_amd64.zip",
        ]);
        assert!(!whole.is_empty());
        for part in ["example.com", "example.com/acme", "example.com/acme/net"] {
            let dir = root.path().join(part);
            let inventory = MirrorInventory::read(&RootedPath::new(&dir)).unwrap();
            assert!(inventory.is_empty(), "{part}");
            assert_eq!(inventory.enclosing_mirror(&dir).as_deref(), Some(root.path()), "{part}");
        }
    }

    #[cfg(unix)]
    #[test]
    fn links_that_lead_elsewhere_are_stray_and_not_followed() {
        let (root, _) = inventory(&["example.com/acme/net/index.json"]);
        std::os::unix::fs::symlink("/", root.path().join("other.example")).unwrap();
        let acme = root.path().join("example.com/acme");
        std::os::unix::fs::symlink(&acme, acme.join("loop")).unwrap();
        let inventory = MirrorInventory::read(&RootedPath::new(root.path())).unwrap();
        assert_eq!(names(&inventory.stray), ["example.com/acme/loop", "other.example"]);
    }
}
