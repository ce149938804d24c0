//! What a run of `mirror` wanted: a list of providers and versions, so that `prune` keeps them even if
//! another repository asked for them. It also names what needs each version, so that people see why it is
//! in the mirror.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::address::ProviderAddr;
use crate::hash::Sha256Digest;
use crate::json::{JsonError, from_slice};
use crate::mirror::format::provider_catalog_entry::check_format_version;
use crate::provider::RetainedVersions;
use crate::version::Version;

const FORMAT_VERSION: &str = "1.0";
/// The name of a root module is a path in its repository. Others may have written the list.
const MAX_NAME_LEN: usize = 300;

/// What runs want.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Retention {
    pub providers: RetainedVersions,
    /// What needs them, as far as it has a name: root modules, lock files and project files.
    pub by: BTreeMap<String, RetainedVersions>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct RetentionList {
    /// When the run was.
    pub date: Timestamp,
    pub wants: Retention,
}

#[derive(Serialize, Deserialize)]
struct Document {
    format_version: String,
    date: Timestamp,
    providers: Texts,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    by: BTreeMap<String, Texts>,
}

/// Versions by provider, as text.
type Texts = BTreeMap<String, Vec<String>>;

impl Retention {
    pub fn merge(&mut self, other: Self) {
        merge(&mut self.providers, other.providers);
        for (name, versions) in other.by {
            merge(self.by.entry(name).or_default(), versions);
        }
    }
}

fn merge(versions: &mut RetainedVersions, other: RetainedVersions) {
    for (addr, other) in other {
        versions.entry(addr).or_default().extend(other);
    }
}

impl RetentionList {
    /// Names that do not parse are left out: they name nothing that a mirror has.
    pub(crate) fn parse(document: &[u8]) -> Result<Self, JsonError> {
        let document: Document = from_slice(document)?;
        check_format_version(&document.format_version)?;
        let by = document.by.into_iter().filter(|(name, _)| name.len() <= MAX_NAME_LEN);
        let by = by.map(|(name, wanted)| (name, versions(&wanted)));
        let wants = Retention { providers: versions(&document.providers), by: by.collect() };
        Ok(Self { date: document.date, wants })
    }

    pub(crate) fn render(&self) -> String {
        let document = Document {
            format_version: FORMAT_VERSION.to_owned(),
            date: self.date,
            providers: texts(&self.wants.providers),
            by: self.wants.by.iter().map(|(name, it)| (name.clone(), texts(it))).collect(),
        };
        format!("{:#}", json!(document))
    }

    /// The name of the list, which is the same whenever the same versions are wanted.
    pub(crate) fn name(&self) -> String {
        let digest =
            Sha256Digest::compute(json!(texts(&self.wants.providers)).to_string().as_bytes());
        format!("{digest}.json")
    }
}

fn versions(texts: &Texts) -> RetainedVersions {
    let mut providers = RetainedVersions::new();
    for (addr, versions) in texts {
        if let Ok(addr) = ProviderAddr::parse_canonical(addr) {
            let versions = versions.iter().filter_map(|it| it.parse().ok());
            providers.entry(addr).or_default().extend(versions);
        }
    }
    providers
}

fn texts(providers: &RetainedVersions) -> Texts {
    let texts = |versions: &BTreeSet<Version>| versions.iter().map(ToString::to_string).collect();
    providers.iter().map(|(addr, versions)| (addr.to_string(), texts(versions))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn list_is_read_as_it_was_written_and_named_by_its_versions() {
        let addr = ProviderAddr::parse_canonical("example.com/acme/net").unwrap();
        let versions = BTreeSet::from([Version::new(1, 0, 0), Version::new(1, 10, 0)]);
        let providers = RetainedVersions::from([(addr, versions)]);
        let by = BTreeMap::from([("infra/prod".to_owned(), providers.clone())]);
        let list =
            RetentionList { date: Timestamp::UNIX_EPOCH, wants: Retention { providers, by } };
        assert_eq!(RetentionList::parse(list.render().as_bytes()).unwrap(), list);
        let later = RetentionList { date: Timestamp::MAX, ..list.clone() };
        let other = RetentionList { wants: Retention::default(), ..list.clone() };
        assert!(later.name() == list.name() && other.name() != list.name());
    }
}
