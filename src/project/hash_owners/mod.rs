//! Finds the platform that a locked hash belongs to, which a lock file does not say.
//!
//! This file holds what is known about a release, and `search` asks a source for more. `verdict`
//! decides from that whether the release was replaced.

mod search;
#[cfg(test)]
mod tests;
mod verdict;

use std::collections::{BTreeMap, BTreeSet};

use provender_foundation::address::{Platform, ProviderAddr};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::hash::{HashScheme, PackageHash};
use provender_foundation::version::Version;

pub use provender_packages::provider::has_checksums;
pub(crate) use search::check_metadata;
pub use verdict::ReleaseVerdict;

/// The platforms that lock files usually have, most frequent first.
pub const COMMON_PLATFORMS: [&str; 5] =
    ["linux_amd64", "darwin_arm64", "darwin_amd64", "linux_arm64", "windows_amd64"];

/// Maps the hashes of one provider version, at one package source, to their platforms.
///
/// A lock file does not say which platform a hash is for. `lock` and `verify` create this map to
/// tell a package for a new platform from a package that has replaced a locked one. The map starts
/// empty and grows with each search. It can serve many lock entries, and downloads each package at
/// most once.
#[derive(Debug)]
pub struct HashOwners {
    addr: ProviderAddr,
    version: Version,
    /// The platforms that the caller needs.
    preferred: Vec<Platform>,
    /// The platforms to search first, in this order.
    likely: Vec<Platform>,
    packages: BTreeMap<Platform, CandidatePackage>,
    /// The hashes that are published for the release as a whole.
    listed: BTreeSet<PackageHash>,
    /// Whether the source's list of platforms was requested.
    has_platforms: bool,
    /// Whether the source has the publisher's `SHA256SUMS`. Only that file shows which packages
    /// exist beyond the ones that the source offers.
    pub(crate) has_checksums: bool,
    /// Whether the packages that the caller has added come with the publisher's `SHA256SUMS`.
    has_stored_checksums: bool,
    /// The platforms that may have their own `SHA256SUMS`, including those that a mirror lacks.
    separate_platforms: BTreeSet<Platform>,
    /// Why packages could not be examined, apart from those that the source does not offer.
    pub(crate) failures: Vec<Diagnostic>,
}

/// The package for one platform, to which locked hashes may belong.
#[derive(Debug, Default)]
struct CandidatePackage {
    hashes: BTreeSet<PackageHash>,
    /// The hashes that a network mirror lists for the package. They prove nothing, and only decide
    /// whether it is worth a download.
    claimed: Vec<PackageHash>,
    /// Whether `hashes` includes the package's `h1:` hash.
    is_hashed: bool,
    /// Whether the source or the checksums list the package. Otherwise its platform is only a
    /// guess.
    is_published: bool,
    availability: Availability,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
enum Availability {
    #[default]
    NotRequested,
    Available,
    /// The source lacks the package, or has failed.
    Unavailable,
}

/// Whether a locked hash belongs to a published file of the release.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum HashOwner {
    /// A package, or another file in the publisher's checksums.
    Release,
    /// No published file has the hash.
    Nobody,
    /// The hash may belong to a package that was not examined.
    Unknown,
}

impl HashOwners {
    /// Creates an empty map. Searches try the `preferred` platforms first, and then the common
    /// ones.
    pub fn new(
        addr: &ProviderAddr,
        version: &Version,
        preferred: impl IntoIterator<Item = Platform>,
    ) -> Self {
        let preferred = Vec::from_iter(preferred);
        let common = COMMON_PLATFORMS.iter().filter_map(|name| name.parse().ok());

        Self {
            addr: addr.clone(),
            version: version.clone(),
            likely: preferred.iter().cloned().chain(common).collect(),
            preferred,
            packages: BTreeMap::new(),
            listed: BTreeSet::new(),
            has_platforms: false,
            has_checksums: false,
            has_stored_checksums: false,
            separate_platforms: BTreeSet::new(),
            failures: Vec::new(),
        }
    }

    /// Creates a map that knows only the `zh:` hashes in all of the publisher's checksums.
    pub fn from_checksums(addr: &ProviderAddr, version: &Version, listed: &[PackageHash]) -> Self {
        Self {
            listed: listed.iter().cloned().collect(),
            has_platforms: true,
            has_checksums: true,
            ..Self::new(addr, version, [])
        }
    }

    /// Records that a mirror has stored the publisher's checksums with the added packages, which
    /// confirms their platforms without a request.
    pub fn mark_stored_checksums(&mut self) {
        self.has_stored_checksums = true;
    }

    /// Records the hashes of a package, including its `h1:` hash, so that it is not downloaded.
    pub fn add_package(&mut self, platform: &Platform, hashes: Vec<PackageHash>) {
        let package = self.candidate(platform);
        package.hashes.extend(hashes);
        package.is_hashed = true;
        package.is_published = true;
    }

    /// Records unsigned hashes that the caller accepts: `own` for the package of `platform`, and
    /// `all` for the release.
    pub(crate) fn add_trusted(
        &mut self,
        platform: &Platform,
        own: Option<PackageHash>,
        all: Vec<PackageHash>,
    ) {
        self.candidate(platform).hashes.extend(own);
        self.listed.extend(all);
    }

    /// The platforms that are known to own one of the `locked` hashes.
    pub fn platforms(&self, locked: &[PackageHash]) -> BTreeSet<Platform> {
        self.select(|package| locked.iter().any(|hash| package.hashes.contains(hash)))
            .into_iter()
            .collect()
    }

    pub(crate) fn owner(&self, hash: &PackageHash) -> HashOwner {
        let is_owner = |package: &CandidatePackage| package.hashes.contains(hash);
        if self.listed.contains(hash) || self.packages.values().any(is_owner) {
            return HashOwner::Release;
        }

        let is_conclusive = match hash.scheme() {
            HashScheme::Zh => self.has_all_checksums(),
            HashScheme::H1 => self.has_all_packages(),
            HashScheme::Other => false,
        };
        if is_conclusive { HashOwner::Nobody } else { HashOwner::Unknown }
    }

    /// The `locked` hashes that are not known to belong to the release, sorted.
    pub fn unowned<'l>(&self, locked: &'l [PackageHash]) -> Vec<&'l PackageHash> {
        let comparable: BTreeSet<_> = locked.iter().filter(|hash| is_comparable(hash)).collect();
        comparable.into_iter().filter(|hash| self.owner(hash) != HashOwner::Release).collect()
    }

    /// The known hashes of the package for `platform`, sorted.
    pub(crate) fn hashes(&self, platform: &Platform) -> Vec<&PackageHash> {
        self.packages.get(platform).into_iter().flat_map(|package| &package.hashes).collect()
    }

    /// The published platforms whose contents are not known.
    pub(crate) fn unhashed_platforms(&self) -> Vec<Platform> {
        self.select(|package| package.is_published && !package.is_hashed)
    }

    /// Whether every candidate is published, and none has turned out to be unavailable.
    pub(crate) fn are_all_offered(&self) -> bool {
        self.packages.values().all(|package| {
            package.is_published && package.availability != Availability::Unavailable
        })
    }

    /// Whether the `locked` hashes cover every platform. If each platform has its own `SHA256SUMS`,
    /// several `zh:` hashes of the release cover only their own.
    fn covers_all_platforms(&self, locked: &[PackageHash]) -> bool {
        let has_unowned = self.unowned(locked).iter().any(|hash| hash.scheme() == HashScheme::Zh);
        has_checksums(locked) && (self.separate_platforms.is_empty() || has_unowned)
    }

    /// Why a result is still unknown after a search. The text follows "because".
    pub(crate) fn describe_unknown(&self) -> String {
        const MAX_NAMES: usize = 3;

        let missing = self.unhashed_platforms();
        if !self.has_checksums {
            return "the source lacks the publisher's checksums".to_owned();
        }
        if missing.is_empty() {
            return "a locked hash belongs to no published package".to_owned();
        }

        let names = missing.iter().take(MAX_NAMES).map(|platform| format!("`{platform}`"));
        let more = if missing.len() > MAX_NAMES { " and other platforms" } else { "" };
        format!("the source lacks {}{more}", names.collect::<Vec<_>>().join(", "))
    }

    /// The first failure that is not just a missing file.
    pub(crate) fn source_failure(&self) -> Option<&Diagnostic> {
        self.failures.iter().find(|error| error.kind() != ErrorKind::NotFound)
    }

    /// Whether all of the publisher's checksums are known. Some publishers have one document for
    /// each platform, so every platform must have been requested, and a mirror must lack none.
    fn has_all_checksums(&self) -> bool {
        let unavailable = self.select(|package| package.availability == Availability::Unavailable);

        self.has_checksums
            && self.has_platforms
            && self.unrequested_platforms().is_empty()
            && !unavailable.iter().any(|platform| self.separate_platforms.contains(platform))
    }

    fn has_all_packages(&self) -> bool {
        self.has_all_checksums() && self.unhashed_platforms().is_empty()
    }

    /// Whether a network mirror lists one of the `locked` hashes for `platform`.
    fn claims_any(&self, platform: &Platform, locked: &[PackageHash]) -> bool {
        self.packages[platform].claimed.iter().any(|hash| locked.contains(hash))
    }

    /// Whether the package for `platform` may have one of the `locked` hashes, going by the list of
    /// a network mirror. A wrong list can only leave a hash without an owner.
    fn may_own_any(&self, platform: &Platform, locked: &[PackageHash]) -> bool {
        let claimed = &self.packages[platform].claimed;
        if claimed.is_empty() || self.preferred.contains(platform) {
            return true;
        }

        // A listed `h1:` says nothing about the `zh:` of the package, and the other way round.
        let lists_scheme =
            |hash: &PackageHash| claimed.iter().any(|own| own.scheme() == hash.scheme());
        self.unowned(locked).into_iter().any(|hash| claimed.contains(hash) || !lists_scheme(hash))
    }

    fn unrequested_platforms(&self) -> Vec<Platform> {
        self.select(|package| package.availability == Availability::NotRequested)
    }

    /// The platforms whose packages meet `condition`, the likely ones first.
    fn select(&self, condition: impl Fn(&CandidatePackage) -> bool) -> Vec<Platform> {
        let selected = self.packages.iter().filter(|(_, package)| condition(package));
        let mut platforms: Vec<_> = selected.map(|(platform, _)| platform.clone()).collect();

        platforms.sort_by_key(|platform| {
            self.likely.iter().position(|likely| likely == platform).unwrap_or(usize::MAX)
        });
        platforms
    }

    fn candidate(&mut self, platform: &Platform) -> &mut CandidatePackage {
        self.packages.entry(platform.clone()).or_default()
    }
}

/// Whether `hash` can match a package: it is well-formed, and has a scheme that the tools know.
pub(crate) fn is_comparable(hash: &PackageHash) -> bool {
    hash.scheme() != HashScheme::Other && hash.is_well_formed()
}
