//! Decides which releases a run may choose.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::str::FromStr;

use jiff::Timestamp;
use parking_lot::{Mutex, MutexGuard};

use crate::address::{Hostname, ProviderAddr};
use crate::document::{AgeLimit, RefusedRelease, ReleaseRules};
use crate::hash::{HashScheme, PackageHash};
use crate::source::{PackageMeta, SourceError};
use crate::version::Version;

/// The rules for releases, and for which hosts their age could not be checked.
#[derive(Debug, Default)]
pub struct ReleasePolicy {
    pub rules: ReleaseRules,
    undated: Mutex<BTreeSet<Hostname>>,
    refused: Mutex<BTreeSet<RefusedRelease>>,
    /// The versions that were old enough, and how old they had to be.
    passed: Mutex<BTreeMap<(ProviderAddr, Version), AgeLimit>>,
    /// The hashes in lock files, by version. Only these packages may have any age.
    locked: Mutex<BTreeMap<(ProviderAddr, Version), BTreeSet<PackageHash>>>,
}

impl ReleasePolicy {
    /// Allows all releases.
    pub const fn none() -> Self {
        Self::new(ReleaseRules::none())
    }

    pub const fn new(rules: ReleaseRules) -> Self {
        Self {
            rules,
            undated: Mutex::new(BTreeSet::new()),
            refused: Mutex::new(BTreeSet::new()),
            passed: Mutex::new(BTreeMap::new()),
            locked: Mutex::new(BTreeMap::new()),
        }
    }

    /// Why a release is too new; `None` if it is not, or if it has no date.
    pub fn refusal(
        &self,
        (addr, host, version): (&dyn fmt::Display, &Hostname, &dyn fmt::Display),
        limit: AgeLimit,
        released: Option<Timestamp>,
    ) -> Option<Box<RefusedRelease>> {
        let Some(released) = released else {
            let mut undated = self.undated.lock();
            undated.insert(host.clone());
            return None;
        };
        let refusal = limit.refusal(released, Timestamp::now())?;
        let refused = RefusedRelease::new(addr, version, refusal);
        self.note(&refused);
        Some(refused)
    }

    /// Like [`Self::refusal`], for a version of a provider. If it passes, each of its packages has to pass
    /// as well.
    pub fn refusal_of_provider(
        &self,
        addr: &ProviderAddr,
        version: &Version,
        limit: AgeLimit,
        released: Option<Timestamp>,
    ) -> Option<Box<RefusedRelease>> {
        let refused = self.refusal((addr, addr.hostname(), version), limit, released);
        if refused.is_none() {
            self.passed().insert((addr.clone(), version.clone()), limit);
        }
        refused
    }

    /// Notes the hashes that a lock file has for a version.
    pub fn note_locked(&self, addr: &ProviderAddr, version: &Version, hashes: &[PackageHash]) {
        let mut locked = self.locked.lock();
        for hash in hashes {
            locked.entry((addr.clone(), version.clone())).or_default().insert(hash.clone());
        }
    }

    /// Fails if a package is too new, although its version is old enough or locked. `contents` are its
    /// `h1:` hashes, or empty before it is fetched. They decide if lock files name no archives.
    pub fn check_package(
        &self,
        meta: &PackageMeta,
        contents: &[PackageHash],
    ) -> Result<(), SourceError> {
        self.refusal_of_package(meta, contents)
            .map_or(Ok(()), |it| Err(SourceError::Other(it.into())))
    }

    fn refusal_of_package(
        &self,
        meta: &PackageMeta,
        contents: &[PackageHash],
    ) -> Option<Box<RefusedRelease>> {
        let id = &meta.id;
        let release = (id.addr.clone(), id.version.clone());
        let unless_locked = || {
            let locked = self.locked.lock();
            let locked = locked.get(&release)?;
            let is_locked = if locked.iter().any(|hash| hash.scheme() == HashScheme::Zh) {
                locked.contains(&PackageHash::zh(meta.announced()?))
            } else {
                contents.is_empty() || contents.iter().any(|hash| locked.contains(hash))
            };
            self.rules.age_of_provider(&id.addr, &id.version).filter(|_| !is_locked)
        };
        let limit = self.passed().get(&release).copied().or_else(unless_locked)?;
        let refusal = limit.refusal(meta.signed_at()?, Timestamp::now())?;
        Some(RefusedRelease::new(&id.addr, &id.version, refusal))
    }

    fn passed(&self) -> MutexGuard<'_, BTreeMap<(ProviderAddr, Version), AgeLimit>> {
        self.passed.lock()
    }

    /// Notes which of the versions that a registry has are denied, so that a mirror remembers it.
    pub fn note_denied(&self, denied: impl Iterator<Item = Box<RefusedRelease>>) {
        denied.for_each(|denied| self.note(&denied));
    }

    fn note(&self, refused: &RefusedRelease) {
        let mut all = self.refused.lock();
        all.insert(refused.clone());
    }

    /// The versions of a provider or module that were denied so far.
    pub fn denied<V: FromStr + Ord>(&self, addr: &dyn fmt::Display) -> BTreeSet<V> {
        let (refused, addr) = (self.refused(), addr.to_string());
        let denied = refused.iter().filter(|it| it.is_denied() && it.addr == addr);
        denied.filter_map(|it| it.version.parse().ok()).collect()
    }

    /// The releases that were denied or too new so far.
    pub fn refused(&self) -> BTreeSet<RefusedRelease> {
        self.refused.lock().clone()
    }

    /// Says for which hosts the age of releases was not checked.
    pub fn notice(&self) -> Option<String> {
        let undated = self.undated.lock();
        let hosts: Vec<String> = undated.iter().map(|host| format!("`{host}`")).collect();
        (!hosts.is_empty()).then(|| {
            format!(
                "some releases from {} have no date, so their age was not checked",
                hosts.join(", ")
            )
        })
    }
}
