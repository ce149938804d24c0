//! What clients of a server have asked for in vain. The mirror keeps a list of it, and a receipt
//! carries that across an air gap.
//!
//! Clients choose these names, so the list has a limit, and holds only valid addresses (promise 9).

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use jiff::SignedDuration;
use jiff::civil::Date;
use serde::{Deserialize, Serialize};
use url::Url;

use crate::address::{Hostname, ModuleAddr, Platform, ProviderAddr, Tool};
use crate::diagnostic::Diagnostic;
use crate::mirror::backend::Revision;
use crate::mirror::git::repository_id;
use crate::mirror::store::{MAX_ATTEMPTS, backoff, today};
use crate::mirror::{Catalog, CatalogId, Entry, EntryId, Mirror, Status};
use crate::version::{ModuleVersion, Version};

/// The length of the list.
pub(crate) const MAX_MISSES: usize = 1000;
/// Of the text of one miss, in bytes.
const MAX_LEN: usize = 300;
/// A miss that is not repeated is forgotten after this time.
const MAX_AGE: SignedDuration = SignedDuration::from_hours(90 * 24);

const REPOSITORY_PREFIX: &str = "git::https://";

/// The text form is `PROVIDER[@VERSION[/PLATFORM]]`, `MODULE[@VERSION]` or `git::https://HOST/PATH`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub(crate) enum Miss {
    Provider(ProviderAddr, Option<(Version, Option<Platform>)>),
    Module(ModuleAddr, Option<ModuleVersion>),
    /// The path has no `.git`.
    Repository(Hostname, String),
}

/// The day of the last request for each miss.
type MissList = BTreeMap<Miss, Date>;

impl Miss {
    /// A missing catalog, or a missing entry or platform in it. `None` if the names are too long, or
    /// the catalog is known only by a digest.
    pub(crate) fn new(
        catalog: &CatalogId,
        entry: Option<EntryId>,
        platform: Option<Platform>,
    ) -> Option<Self> {
        let miss = match (catalog.clone(), entry) {
            (CatalogId::Provider(addr), None) => Self::Provider(addr, None),
            (CatalogId::Provider(addr), Some(EntryId::Provider(version))) => {
                Self::Provider(addr, Some((version, platform)))
            }
            (CatalogId::Module(addr), None) => Self::Module(addr, None),
            (CatalogId::Module(addr), Some(EntryId::Module(version))) => {
                Self::Module(addr, Some(version))
            }
            (CatalogId::Repository(_) | CatalogId::Archive(_), _) | (_, Some(_)) => return None,
        };
        miss.to_string().try_into().ok()
    }

    /// The repository called `HOST/PATH`; `None` unless the path is made of plain names.
    pub(crate) fn repository(name: &str) -> Option<Self> {
        let (host, path) = name.split_once('/').filter(|_| name.len() < MAX_LEN / 2)?;
        let is_plain = |part: &str| {
            !part.trim_matches('.').is_empty()
                && part.chars().all(|it| it.is_ascii_alphanumeric() || "-_.~".contains(it))
        };
        let host = host.parse().ok()?;
        path.split('/').all(is_plain).then(|| Self::Repository(host, path.to_owned()))
    }

    fn parse(text: &str) -> Option<Self> {
        if let Some(name) = text.strip_prefix(REPOSITORY_PREFIX) {
            return Self::repository(name);
        }
        let (addr, version) = text.split_once('@').map_or((text, None), |it| (it.0, Some(it.1)));
        if addr.matches('/').count() == 3 {
            let addr = ModuleAddr::parse(addr, Tool::Tofu).ok()?;
            return Some(Self::Module(addr, version.map(str::parse).transpose().ok()?));
        }
        let release = match version.map(|it| it.split_once('/').ok_or(it)) {
            Some(Ok((version, platform))) => {
                Some((version.parse().ok()?, Some(platform.parse().ok()?)))
            }
            Some(Err(version)) => Some((version.parse().ok()?, None)),
            None => None,
        };
        Some(Self::Provider(ProviderAddr::parse(addr, Tool::Tofu).ok()?, release))
    }

    /// The repository, or the host of the registry.
    pub(crate) fn origin(&self) -> Url {
        match self {
            Self::Provider(addr, _) => addr.hostname().url("/"),
            Self::Module(addr, _) => addr.hostname().url("/"),
            Self::Repository(host, path) => host.url(&format!("/{path}")),
        }
    }

    fn catalog_id(&self) -> Option<CatalogId> {
        match self {
            Self::Provider(addr, _) => Some(CatalogId::Provider(addr.clone())),
            Self::Module(addr, _) => Some(CatalogId::Module(addr.clone())),
            Self::Repository(..) => repository_id(self.origin().as_str()),
        }
    }

    /// Whether its catalog has it now, or denies it.
    fn is_settled(&self, catalog: &Catalog) -> bool {
        let (id, platform) = match self {
            Self::Provider(_, None) | Self::Module(_, None) | Self::Repository(..) => {
                return catalog.entries().any(|entry| entry.status.is_listed());
            }
            Self::Provider(_, Some((version, platform))) => {
                (EntryId::Provider(version.clone()), platform.clone())
            }
            Self::Module(_, Some(version)) => (EntryId::Module(version.normalized()), None),
        };
        let has_package = |entry: &Entry| {
            entry.files(&catalog.id).iter().any(|it| platform.is_none() || it.platform == platform)
        };
        catalog.get(&id).is_some_and(|entry| match entry.status {
            Status::Listed => has_package(entry),
            Status::Denied { .. } => true,
            Status::HeldBack { .. } | Status::Pruned { .. } => false,
        })
    }
}

impl fmt::Display for Miss {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Provider(addr, None) => write!(f, "{addr}"),
            Self::Provider(addr, Some((version, None))) => write!(f, "{addr}@{version}"),
            Self::Provider(addr, Some((version, Some(platform)))) => {
                write!(f, "{addr}@{version}/{platform}")
            }
            Self::Module(addr, None) => write!(f, "{addr}"),
            Self::Module(addr, Some(version)) => write!(f, "{addr}@{version}"),
            Self::Repository(host, path) => write!(f, "{REPOSITORY_PREFIX}{host}/{path}"),
        }
    }
}

impl From<Miss> for String {
    fn from(miss: Miss) -> Self {
        miss.to_string()
    }
}

impl TryFrom<String> for Miss {
    type Error = &'static str;

    /// Accepts only what `Display` prints.
    fn try_from(text: String) -> Result<Self, Self::Error> {
        let miss = (text.len() <= MAX_LEN).then(|| Self::parse(&text)).flatten();
        miss.filter(|it| it.to_string() == text).ok_or("a miss is not a valid address")
    }
}

impl Mirror {
    /// Adds to the list by compare-and-swap, so that several servers can share it.
    pub(crate) async fn record_misses(&self, new: &BTreeSet<Miss>) -> Result<(), Diagnostic> {
        for attempt in 0..MAX_ATTEMPTS {
            let (stored, revision) = self.read_misses().await?;
            let list = with_misses(stored.clone(), new, today());
            let bytes = serde_json::to_vec(&list).expect("texts make JSON");
            if list == stored || self.backend().write_misses(bytes, revision.as_ref()).await? {
                break;
            }
            tokio::time::sleep(backoff(attempt)).await;
        }
        Ok(())
    }

    /// The recent misses that the mirror still lacks.
    pub(crate) async fn open_misses(&self) -> Result<BTreeSet<Miss>, Diagnostic> {
        let mut open = BTreeSet::new();
        let recent = with_misses(self.read_misses().await?.0, &BTreeSet::new(), today());
        for miss in recent.into_keys() {
            let Some(id) = miss.catalog_id() else { continue };
            if !miss.is_settled(&self.read(&id).await?.catalog) {
                open.insert(miss);
            }
        }
        Ok(open)
    }

    async fn read_misses(&self) -> Result<(MissList, Option<Revision>), Diagnostic> {
        let Some((bytes, revision)) = self.backend().read_misses().await? else {
            return Ok((MissList::new(), None));
        };
        let list = serde_json::from_slice(&bytes).unwrap_or_else(|error| {
            tracing::warn!("ignoring the mirror's list of misses, which is damaged: {error}");
            MissList::new()
        });
        Ok((list, Some(revision)))
    }
}

/// A full list gives up its oldest misses, but none of today.
fn with_misses(mut list: MissList, new: &BTreeSet<Miss>, today: Date) -> MissList {
    list.retain(|_, day| today.duration_since(*day) < MAX_AGE);
    for miss in new {
        if list.len() >= MAX_MISSES && !list.contains_key(miss) {
            let oldest = list.iter().filter(|it| *it.1 < today).min_by_key(|it| it.1);
            let Some(oldest) = oldest.map(|it| it.0.clone()) else { continue };
            list.remove(&oldest);
        }
        list.insert(miss.clone(), today);
    }
    list
}

#[cfg(test)]
mod tests {
    use jiff::civil::date;

    use super::*;

    #[test]
    fn only_valid_addresses_are_misses() {
        for (text, is_valid) in [
            ("example.com/acme/net", true),
            ("example.com/acme/net@1.0.0/linux_arm64", true),
            ("registry.terraform.io/acme/vpc/aws@1.0.0", true),
            ("git::https://example.com:8443/acme/net", true),
            ("acme/net", false),
            ("example.com/acme/net@>= 1", false),
            ("git::https://example.com/acme/../net", false),
            ("git::https://example.com/acme/net?sshkey=a", false),
            ("git::https://me@example.com/net", false),
            ("git::file:///etc", false),
            (&format!("example.com/acme/net@1.0.0-{}", "a".repeat(MAX_LEN)), false),
        ] {
            assert_eq!(Miss::try_from(text.to_owned()).is_ok(), is_valid, "{text}");
        }
    }

    #[test]
    fn list_keeps_a_limited_number_of_recent_misses() {
        let misses = |name: &str, count: usize| -> BTreeSet<Miss> {
            (0..count).map(|it| Miss::repository(&format!("a.test/{name}{it}")).unwrap()).collect()
        };
        let full = with_misses(MissList::new(), &misses("a", MAX_MISSES + 1), date(2026, 1, 1));
        assert_eq!(full.len(), MAX_MISSES);
        assert_eq!(with_misses(full.clone(), &misses("b", 1), date(2026, 1, 1)), full);
        let later = with_misses(full, &misses("b", 1), date(2026, 2, 1));
        assert_eq!(later.len(), MAX_MISSES);
        let rest = with_misses(later, &BTreeSet::new(), date(2026, 4, 15));
        assert_eq!(rest.into_keys().collect::<BTreeSet<_>>(), misses("b", 1));
    }
}
