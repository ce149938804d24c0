//! Read-only queries of the cache: the hashes and signatures that it has recorded for a provider
//! package, and the hash of an installed directory.

use std::collections::BTreeSet;
use std::path::Path;
use std::time::SystemTime;

use crate::address::{PackageId, Platform, ProviderAddr};
use crate::cache::error::CacheError;
use crate::cache::packages::PackageCache;
use crate::cache::record::CacheRecord;
use crate::hash::{PackageHash, Sha256Digest};
use crate::package::{ContentHashes, TrustSource};
use crate::signature::Verdict;
use crate::version::Version;

impl PackageCache {
    /// The known contents of all cached archives of package `id`, with the archives' digests.
    /// Blocks.
    fn known_contents(
        &self,
        id: &PackageId,
    ) -> Result<Vec<(Sha256Digest, ContentHashes)>, CacheError> {
        let known = |digest| Some((digest, self.trusted_record(digest)?.contents));
        let candidates = self.archive_digests(id)?.into_iter();
        let matches_type = |(_, known): &(_, ContentHashes)| known.ty == id.addr.ty();
        Ok(candidates.filter_map(known).filter(matches_type).collect())
    }

    /// The platforms that these locked `hashes` of a provider cover, as far as the cache knows its
    /// packages. Blocks.
    pub fn locked_platforms(
        &self,
        addr: &ProviderAddr,
        version: &Version,
        hashes: &[PackageHash],
    ) -> Result<BTreeSet<Platform>, CacheError> {
        let mut locked = BTreeSet::new();
        for platform in self.platforms(addr, version)? {
            let id = PackageId { addr: addr.clone(), version: version.clone(), platform };
            let known = self.known_contents(&id)?;
            if known.iter().any(|(_, known)| hashes.contains(&known.h1_directory)) {
                locked.insert(id.platform);
            }
        }
        Ok(locked)
    }

    /// Whether a valid signature by a key with an accepted fingerprint covers the archive or the
    /// files of package `id` with this hash. Blocks.
    pub fn is_signed_by(
        &self,
        id: &PackageId,
        hash: &PackageHash,
        is_accepted: impl Fn(&str) -> bool,
    ) -> bool {
        let (now, revoked) = (SystemTime::now(), self.revocations().fingerprints());
        let is_signed = |record: &CacheRecord| {
            let verification = record.verifications.get(id);
            let verification = verification.filter(|it| match &it.published.trust_source {
                TrustSource::Key(signer) | TrustSource::MirrorKey(signer) => {
                    is_accepted(&signer.fingerprint)
                }
                TrustSource::Mirror | TrustSource::Registry => is_accepted(""),
            });
            let verdict = verification.and_then(|it| it.verdict_at(now, &revoked));
            matches!(verdict, Some(Verdict::Signed { .. }))
        };
        let candidates = self.archive_digests(id).unwrap_or_default().into_iter();
        let mut signed = candidates.filter_map(|it| self.trusted_record(it)).filter(is_signed);
        signed.any(|it| PackageHash::zh(it.digest) == *hash || it.contents.h1_directory == *hash)
    }

    /// The `h1:` of an installed directory. Its files are read only if they changed since the last
    /// time. Returns `None` if the directory contains anything but files. Blocks.
    pub fn hash_installed_dir(&self, dir: &Path) -> Option<PackageHash> {
        self.dir_hashes()?.hash_dir(dir)
    }
}
