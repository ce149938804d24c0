//! The parts of a mirror that have a repository of their own, and where each file is in it.

use std::path::{Path, PathBuf};

use crate::address::{
    Hostname, ModuleAddr, OciNameError, PackageId, ProviderAddr, Tool, tag_to_version,
    version_to_tag,
};
use crate::mirror::oci::file_tag::path_to_tag;
use crate::mirror::store::{
    ARCHIVE_NAME, CLIENT_DIR, DIRECTORIES, IndexFileSubject, MirrorLayout, RECORDS_DIR,
    RETENTION_DIR, VERSIONS_NAME, parse_version_dir,
};
use crate::oci::ArtifactType;
use crate::version::Version;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum MirrorRepository {
    Provider(ProviderAddr),
    Module(ModuleAddr),
    Others,
}

/// Where a file is in the repository of its section.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum FileLocation {
    /// A list of versions, which the tags are.
    Tags,
    /// The list of a version's packages, which its index is.
    Index(Version),
    Layer(Layer),
}

/// A layer of the manifest with this tag.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Layer {
    pub(super) tag: String,
    pub(super) kind: ArtifactType,
    /// `None` for the package itself.
    pub(super) name: Option<String>,
}

impl MirrorRepository {
    /// The section with a file or directory.
    pub(super) fn for_path(path: &Path) -> Self {
        let names: Option<Vec<&str>> = path.iter().map(|name| name.to_str()).collect();
        let section = match names.as_deref().unwrap_or_default() {
            [first, host, namespace, name, system, ..] if *first == DIRECTORIES[0] => {
                let host = Hostname::lenient_display(host);
                let text = format!("{host}/{namespace}/{name}/{system}");
                ModuleAddr::parse(&text, Tool::Terraform).ok().map(Self::Module)
            }
            [first, ..] if is_of_others(first) => None,
            [host, namespace, ty, ..] => {
                let host = Hostname::lenient_display(host);
                ProviderAddr::from_parts(&host, namespace, ty).ok().map(Self::Provider)
            }
            _ => None,
        };
        section.unwrap_or(Self::Others)
    }

    /// The directory of the section.
    pub(super) fn dir(&self) -> PathBuf {
        match self {
            Self::Provider(addr) => MirrorLayout::new("").provider_dir(addr).unchecked().to_owned(),
            Self::Module(addr) => {
                let dir = Path::new(DIRECTORIES[0]).join(addr.hostname().for_comparison());
                dir.join(addr.namespace()).join(addr.name()).join(addr.target_system())
            }
            Self::Others => PathBuf::new(),
        }
    }

    pub(super) fn locate(&self, path: &Path) -> Result<FileLocation, OciNameError> {
        let levels = self.dir().iter().count();
        let names: Vec<_> = path.iter().skip(levels).map(|name| name.to_string_lossy()).collect();
        let names: Vec<&str> = names.iter().map(AsRef::as_ref).collect();
        let home = match self {
            Self::Provider(addr) => in_provider(addr, path, &names)?,
            Self::Module(_) => in_module(&names)?,
            Self::Others => None,
        };
        Ok(home.unwrap_or_else(|| FileLocation::Layer(Layer::for_file(&names.join("/")))))
    }
}

fn is_of_others(first: &str) -> bool {
    DIRECTORIES.contains(&first) || first == CLIENT_DIR || first == RETENTION_DIR
}

fn in_provider(
    addr: &ProviderAddr,
    path: &Path,
    names: &[&str],
) -> Result<Option<FileLocation>, OciNameError> {
    match IndexFileSubject::from_path(addr, path) {
        Some(IndexFileSubject::Provider) => return Ok(Some(FileLocation::Tags)),
        Some(IndexFileSubject::Version(version)) if names == [format!("{version}.json")] => {
            return Ok(Some(FileLocation::Index(version)));
        }
        Some(IndexFileSubject::Version(_) | IndexFileSubject::Package(_)) | None => {}
    }
    let (package, name) = match names {
        [RECORDS_DIR, dir, name] => {
            let record = MirrorLayout::parse_catalog_entry_path(&Path::new(dir).join(name));
            (record.map(|(version, platform, _)| (version, platform)), Some((*name).to_owned()))
        }
        [.., name] => (MirrorLayout::parse_archive_name(addr, name), None),
        [] => (None, None),
    };
    let Some((version, platform)) = package else {
        return Ok(None);
    };
    let id = PackageId { addr: addr.clone(), version, platform };
    if name.is_none() && MirrorLayout::new("").archive(&id).unchecked() != path {
        return Ok(None);
    }
    Ok(Some(FileLocation::Layer(Layer {
        tag: package_to_tag(&id)?,
        kind: ArtifactType::Target,
        name,
    })))
}

fn in_module(names: &[&str]) -> Result<Option<FileLocation>, OciNameError> {
    let (version, name) = match names {
        [VERSIONS_NAME] => return Ok(Some(FileLocation::Tags)),
        [version, name] if parse_version_dir(version).is_some() => (*version, *name),
        _ => return Ok(None),
    };
    let name = (name != ARCHIVE_NAME).then(|| name.to_owned());
    let tag = version_to_tag(version)?;
    Ok(Some(FileLocation::Layer(Layer { tag, kind: ArtifactType::Module, name })))
}

impl Layer {
    /// A file that has a manifest of its own.
    pub(super) fn for_file(path: &str) -> Self {
        let (tag, name) = (path_to_tag(path), Some(path.to_owned()));
        Self { tag, kind: ArtifactType::File, name }
    }
}

/// The tag of a package, which no client takes for a version.
pub(super) fn package_to_tag(id: &PackageId) -> Result<String, OciNameError> {
    // Versions cannot begin with the name of an operating system.
    version_to_tag(&format!("{}_{}", id.platform, id.version))
}

/// The package with this tag.
pub(super) fn tag_to_package(addr: &ProviderAddr, tag: &str) -> Option<PackageId> {
    let mut parts = tag.splitn(3, '_');
    let (os, arch, version) = (parts.next()?, parts.next()?, parts.next()?);
    let platform = format!("{os}_{arch}").parse().ok()?;
    let version = tag_to_version(version)?;
    let id = PackageId { addr: addr.clone(), version, platform };
    package_to_tag(&id).is_ok_and(|it| it == tag).then_some(id)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_file_has_a_location() {
        let digest = "0a".repeat(32);
        let record = format!("1.0.0_linux_amd64_{digest}.json");
        for (path, tag, name) in [
            ("terraform-provider-net_1.0.0+b_linux_amd64.zip", "linux_amd64_1.0.0_b", None),
            (&format!("records/1.0.0/{record}"), "linux_amd64_1.0.0", Some(record.as_str())),
            ("withheld/1.0.0.json", "withheld__1.0.0.json", Some("withheld/1.0.0.json")),
            ("1.0.0/linux_amd64/x", "1.0.0__linux_5Famd64__x", Some("1.0.0/linux_amd64/x")),
        ] {
            let path = Path::new("h.example/acme/net").join(path);
            let FileLocation::Layer(layer) =
                MirrorRepository::for_path(&path).locate(&path).unwrap()
            else {
                panic!("{}", path.display());
            };
            assert_eq!((layer.tag.as_str(), layer.name.as_deref()), (tag, name));
        }
        let home = |path: &str| {
            MirrorRepository::for_path(Path::new(path)).locate(Path::new(path)).unwrap()
        };
        assert_eq!(home("h.example/acme/net/index.json"), FileLocation::Tags);
        assert_eq!(
            home("h.example/acme/net/1.0.0.json"),
            FileLocation::Index("1.0.0".parse().unwrap())
        );
        assert_eq!(home("modules/h.example/acme/vpc/aws/versions"), FileLocation::Tags);
        assert_eq!(home("wanted/x/y/z"), FileLocation::Layer(Layer::for_file("wanted/x/y/z")));
        let FileLocation::Layer(module) = home("modules/h.example/acme/vpc/aws/1.0.0/module.zip")
        else {
            panic!();
        };
        assert_eq!((module.tag.as_str(), module.name), ("1.0.0", None));
    }

    #[test]
    fn tags_lead_back_to_packages() {
        let addr = ProviderAddr::parse_canonical("h.example/acme/net").unwrap();
        let id = tag_to_package(&addr, "linux_amd64_1.0.0_b").unwrap();
        assert_eq!(
            (id.version.to_string(), id.platform.to_string()),
            ("1.0.0+b".into(), "linux_amd64".into())
        );
        for tag in ["1.0.0", "linux_amd64", "linux_amd64_x", "linux_amd64_1.0", "a__1.0.0"] {
            assert_eq!(tag_to_package(&addr, tag), None, "{tag}");
        }
    }
}
