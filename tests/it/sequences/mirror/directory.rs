//! A mirror's directory, read and changed without `provender`.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{fmt, fs};

use jiff::civil::Date;
use jiff::{SignedDuration, Timestamp};
use provender_test_support::archive::{self, ArchiveEntry};
use provender_test_support::tree;
use serde_json::Value;

use super::step::{Name, PackageVersion};
use crate::sequences::origins::release_platforms;

/// The points in time in a catalog entry that `prune` reads, as JSON pointers.
const DATE_FIELDS: [&str; 3] = ["/requested", "/used", "/status/at"];

/// Displays as its absolute path.
pub(super) struct MirrorDir(pub(super) PathBuf);

/// An archive that the tools find through the index files, or an unpacked provider.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Offer {
    pub(super) name: Name,
    pub(super) version: String,
    /// `None` for a module.
    platform: Option<String>,
    digest: String,
}

impl MirrorDir {
    pub(super) fn offers(&self) -> BTreeSet<Offer> {
        let mut offers = self.unpacked_offers();
        for name in Name::ALL {
            offers.extend(match name {
                Name::Provider(_) | Name::OwnProvider | Name::UnpackedProvider => {
                    self.provider_offers(name)
                }
                Name::Module | Name::OwnModule => self.module_offers(name),
            });
        }

        offers
    }

    /// The offered versions of a package, in ascending order.
    pub(super) fn versions(&self, name: Name) -> Vec<String> {
        let offers = self.offers().into_iter().filter(|offer| offer.name == name);
        let versions: BTreeSet<_> = offers.map(|offer| offer.version).collect();

        versions.into_iter().collect()
    }

    fn provider_offers(&self, name: Name) -> Vec<Offer> {
        let dir = self.0.join(name.address());
        let index = read_json(&dir.join("index.json"));

        let mut offers = Vec::new();
        for (version, _) in index["versions"].as_object().into_iter().flatten() {
            let document = read_json(&dir.join(format!("{version}.json")));
            for (platform, archive) in document["archives"].as_object().into_iter().flatten() {
                let file = dir.join(archive["url"].as_str().unwrap());
                offers.extend(Offer::read(name, version, Some(platform.as_str()), &file));
            }
        }

        offers
    }

    fn unpacked_offers(&self) -> BTreeSet<Offer> {
        let name = Name::UnpackedProvider;
        let dir = self.0.join(name.address());

        let mut offers = BTreeSet::new();
        for path in tree::names(&dir) {
            let components: Vec<_> = path.split('/').collect();
            let [version, platform, file] = components[..] else { continue };

            let content = fs::read(dir.join(&path)).unwrap();
            let zip = archive::zip(&[ArchiveEntry { name: file.into(), mode: 0o755, content }]);
            offers.insert(Offer::new(name, version, Some(platform), &zip));
        }

        offers
    }

    /// Writes a version of the unpacked provider, which has one file for each platform.
    pub(super) fn add_unpacked(&self, version: &str) {
        for platform in release_platforms() {
            let dir = self.0.join(Name::UnpackedProvider.address()).join(version).join(&platform);
            let file = dir.join(format!("terraform-provider-cmdb_v{version}"));

            fs::create_dir_all(dir).unwrap();
            fs::write(file, format!("#!/bin/sh\n# {platform}\n")).unwrap();
        }
    }

    fn module_offers(&self, name: Name) -> Vec<Offer> {
        let dir = self.0.join("modules").join(name.address());
        let list = read_json(&dir.join("versions"));

        let mut offers = Vec::new();
        for listed in list["modules"][0]["versions"].as_array().into_iter().flatten() {
            let version = listed["version"].as_str().unwrap();
            offers.extend(Offer::read(name, version, None, &dir.join(version).join("module.zip")));
        }

        offers
    }

    /// Makes the [`DATE_FIELDS`] of the catalogs and their public forms `days` older.
    pub(super) fn pass_days(&self, days: i64) {
        for name in tree::names(&self.0) {
            let path = Path::new(&name);
            let is_json = path.extension().is_some_and(|extension| extension == "json");
            if (is_json && path.starts_with("catalogs")) || path.ends_with("catalog.json") {
                backdate_catalog(&self.0.join(path), SignedDuration::from_hours(24 * days));
            }
        }
    }
}

impl fmt::Display for MirrorDir {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.display().fmt(f)
    }
}

impl Offer {
    /// `None` if the listed file is missing.
    fn read(name: Name, version: &str, platform: Option<&str>, file: &Path) -> Option<Self> {
        Some(Self::new(name, version, platform, &fs::read(file).ok()?))
    }

    fn new(name: Name, version: &str, platform: Option<&str>, zip: &[u8]) -> Self {
        // A transfer packs an unpacked provider, so only its contents can be compared.
        let digest = if name == Name::UnpackedProvider {
            archive::h1(zip).unwrap()
        } else {
            archive::zh(zip)
        };

        Self { name, version: version.into(), platform: platform.map(Into::into), digest }
    }

    pub(super) fn is_among(&self, releases: &BTreeSet<PackageVersion>) -> bool {
        releases
            .iter()
            .any(|&PackageVersion(name, version)| name == self.name && version == self.version)
    }
}

/// Replaces the dates in place. `Value` would reorder the fields, and `mirror verify` compares the
/// bytes of a public catalog.
fn backdate_catalog(file: &Path, age: SignedDuration) {
    let catalog = read_json(file);
    let mut dates = BTreeSet::new();
    for entry in catalog["entries"].as_array().into_iter().flatten() {
        dates.extend(DATE_FIELDS.iter().filter_map(|field| entry.pointer(field)?.as_str()));
    }

    // The oldest comes first, so no date moves twice.
    let mut text = fs::read_to_string(file).unwrap();
    for date in dates {
        let earlier = match date.parse::<Timestamp>() {
            Ok(time) => (time - age).to_string(),
            Err(_) => (date.parse::<Date>().unwrap() - age).to_string(),
        };
        text = text.replace(&format!("\"{date}\""), &format!("\"{earlier}\""));
    }

    fs::write(file, text).unwrap();
}

/// `null` if the file is missing.
fn read_json(file: &Path) -> Value {
    fs::read(file).map_or(Value::Null, |bytes| serde_json::from_slice(&bytes).unwrap())
}
