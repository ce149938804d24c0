//! A mirror's directory, read and changed without `provender`.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{fmt, fs};

use jiff::civil::Date;
use jiff::{SignedDuration, Timestamp};
use serde_json::Value;

use super::step::{Name, Release};
use crate::support::{archive, tree};

/// The points in time in a catalog entry, as JSON pointers.
const DATE_FIELDS: [&str; 4] = ["/requested", "/used", "/status/at", "/denial_imported"];

/// Displays as its absolute path.
pub(super) struct MirrorDir(pub(super) PathBuf);

/// An archive that the tools find through the index files.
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
        let mut offers = BTreeSet::new();
        for name in Name::ALL {
            offers.extend(match name {
                Name::Provider(_) | Name::OwnProvider => self.provider_offers(name),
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

    /// Makes everything that the catalogs and their public forms record `days` older.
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
        let digest = archive::zh(&fs::read(file).ok()?);

        Some(Self { name, version: version.into(), platform: platform.map(Into::into), digest })
    }

    pub(super) fn is_among(&self, releases: &BTreeSet<Release>) -> bool {
        releases.iter().any(|&Release(name, version)| name == self.name && version == self.version)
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
