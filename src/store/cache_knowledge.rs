//! What the package cache knows about a package's files anywhere: in a root module, a mirror or the
//! plugin cache of `terraform` and `tofu`.

use std::collections::BTreeSet;
use std::path::Path;
use std::time::SystemTime;

use crate::address::{Platform, ProviderAddr};
use crate::document::{PackageId, Verdict, Voucher};
use crate::hash::{PackageHash, Sha256Digest};
use crate::package::KnownContents;
use crate::store::cache_record::CacheRecord;
use crate::store::{CacheError, PackageCache};
use crate::version::Version;

impl PackageCache {
    /// The known contents of all cached archives of package `id`, with the archives' digests.
    /// Blocks.
    fn known_contents(
        &self,
        id: &PackageId,
    ) -> Result<Vec<(Sha256Digest, KnownContents)>, CacheError> {
        let known = |digest| Some((digest, self.record(digest)?.contents));
        let candidates = self.candidates(id)?.into_iter();
        let is_for_type = |(_, known): &(_, KnownContents)| known.ty == id.addr.ty();
        Ok(candidates.filter_map(known).filter(is_for_type).collect())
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

    /// Whether a valid signature by a key with an accepted fingerprint covers the archive or the files
    /// of package `id` with this hash. Blocks.
    pub fn has_signed_by(
        &self,
        id: &PackageId,
        hash: &PackageHash,
        is_accepted: impl Fn(&str) -> bool,
    ) -> bool {
        let (now, revoked) = (SystemTime::now(), self.revocations().all());
        let is_signed = |record: &CacheRecord| {
            let proof = record.proofs.get(id);
            let proof = proof.filter(|it| match &it.published.voucher {
                Voucher::Key(signer) => is_accepted(&signer.fingerprint),
                Voucher::Mirror | Voucher::Registry => is_accepted(""),
            });
            let verdict = proof.and_then(|it| it.verdict_at(now, &revoked));
            matches!(verdict, Some(Verdict::Signed { .. }))
        };
        let candidates = self.candidates(id).unwrap_or_default().into_iter();
        let mut signed = candidates.filter_map(|it| self.record(it)).filter(is_signed);
        signed.any(|it| PackageHash::zh(it.digest) == *hash || it.contents.h1_directory == *hash)
    }

    /// The `h1:` of an installed directory. Its files are read only if they changed since the last
    /// time. Returns `None` if the directory contains anything but files. Blocks.
    pub fn h1_of_installed(&self, dir: &Path) -> Option<PackageHash> {
        self.installed()?.h1_of(dir)
    }
}
