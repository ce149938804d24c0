//! Checks the archives of a provider against their signed SHA256SUMS document.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use serde::{Deserialize, Serialize};

use provender_foundation::address::{PackageId, Platform, ProviderAddr};
use provender_foundation::archive::inspect;
use provender_foundation::diagnostic::{Diagnostic, ResultExt as _};
use provender_foundation::fs::{DiskError, sha256_file};
use provender_foundation::hash::Sha256Digest;
use provender_foundation::version::Version;
use provender_protocols::registry::is_supported_protocol;
use provender_protocols::signature::{
    Shasums, SignatureError, Signer, SigningKey, Verdict, verify_detached,
};

use crate::EntryContents;
use crate::catalog::{
    Checksums, ChecksumsLayout, ProviderPackage, ProviderRelease, VerifiedKey, base64_bytes,
};
use crate::publish::id::invalid;

pub(super) const EXPORT_HINT: &str = "export the public key with `gpg --armor --export KEY_ID > release.asc`, and pass `--key release.asc`";

/// The signed SHA256SUMS document, key and plugin protocols that a publisher sends with the
/// archives of a provider.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ProviderManifest {
    #[serde(with = "base64_bytes")]
    pub(super) shasums: Vec<u8>,
    #[serde(with = "base64_bytes")]
    pub(super) signature: Vec<u8>,
    /// The public key, in ASCII armor.
    pub(super) key: String,
    /// The versions of the plugin protocol. The tools accept an empty list.
    #[serde(default)]
    pub(super) protocols: Vec<String>,
    /// The platforms that SHA256SUMS lists, but for which a former registry had no archive.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(super) absent: BTreeSet<Platform>,
}

/// A line of SHA256SUMS.
pub(super) struct ListedArchive {
    pub(super) filename: String,
    sha256: Sha256Digest,
}

/// The platform in `filename`, if it names a package of this release.
pub(super) fn archive_platform(
    addr: &ProviderAddr,
    version: &Version,
    filename: &str,
) -> Option<Platform> {
    let (rest, arch) = filename.strip_suffix(".zip")?.rsplit_once('_')?;
    let (_, os) = rest.rsplit_once('_')?;
    let platform = format!("{os}_{arch}").to_lowercase().parse().ok()?;

    let id = PackageId { addr: addr.clone(), version: version.clone(), platform };
    id.matches_filename(filename).then_some(id.platform)
}

/// The packages of this release in a SHA256SUMS document, which may also list other files.
pub(super) fn listed_archives(
    addr: &ProviderAddr,
    version: &Version,
    shasums: &[u8],
) -> BTreeMap<Platform, ListedArchive> {
    let mut archives = BTreeMap::new();
    for (name, sha256) in Shasums::parse(shasums).digests() {
        if let Ok(filename) = str::from_utf8(name)
            && let Some(platform) = archive_platform(addr, version, filename)
        {
            archives.insert(platform, ListedArchive { filename: filename.to_owned(), sha256 });
        }
    }
    archives
}

/// Verifies the signature and the archives of a provider release. Requires one of `archives` for
/// each signed package that is not declared as absent. Blocks the thread.
pub(super) fn check_provider(
    addr: &ProviderAddr,
    version: &Version,
    manifest: &ProviderManifest,
    archives: &[PathBuf],
) -> Result<(EntryContents, VerifiedKey), Diagnostic> {
    check_documents(manifest)?;
    let signer = verify_signature(manifest)?;

    let mut listed = listed_archives(addr, version, &manifest.shasums);
    listed.retain(|platform, _| !manifest.absent.contains(platform));
    if listed.is_empty() || listed.len() != archives.len() {
        return Err(invalid("the archives are not those that SHA256SUMS lists for this version"));
    }

    let mut packages = BTreeMap::new();
    for ((platform, listed), path) in listed.into_iter().zip(archives) {
        let id = PackageId { addr: addr.clone(), version: version.clone(), platform };
        let package = check_archive(&id, listed, path, &signer)?;
        packages.insert(id.platform, package);
    }

    let key = VerifiedKey::new(signer, manifest.key.clone());
    let checksums = Checksums {
        document: manifest.shasums.clone(),
        signature: manifest.signature.clone(),
        key: Some(key.record().digest()),
        signed_at: key.signed_at(),
        reported: [].into(),
    };
    let release = ProviderRelease {
        protocols: manifest.protocols.clone(),
        checksums: ChecksumsLayout::Joint(checksums),
        packages,
        ..ProviderRelease::new(version.clone())
    };
    Ok((EntryContents::Provider(release), key))
}

fn check_documents(manifest: &ProviderManifest) -> Result<(), Diagnostic> {
    let ProviderManifest { shasums, signature, key, protocols, absent: _ } = manifest;

    // Every client gets the whole key file, so a private key anywhere in it would leak (promise 5).
    if key.contains("PRIVATE KEY") {
        return Err(invalid("the key file contains a private key").hint(EXPORT_HINT));
    }

    let lengths = [shasums.len(), signature.len(), key.len(), protocols.concat().len()];
    if lengths.into_iter().any(|len| len as u64 > Shasums::MAX_BYTES) {
        return Err(invalid("SHA256SUMS, its signature or the key is too large for clients"));
    }

    if !is_supported_protocol(protocols).is_ok_and(|is_supported| is_supported) {
        return Err(invalid("the manifest names no plugin protocol that the tools support")
            .hint("set `protocol_versions` in `terraform-registry-manifest.json` to `[\"5.0\"]` or `[\"6.0\"]`"));
    }

    Ok(())
}

/// Rewords signature errors for the publisher, since the usual ones address the users of a
/// registry.
fn verify_signature(manifest: &ProviderManifest) -> Result<Signer, Diagnostic> {
    let keys = [SigningKey { ascii_armor: manifest.key.clone() }];
    let result = verify_detached(&manifest.shasums, &manifest.signature, &keys, SystemTime::now());

    result.map_err(|error| {
        if let SignatureError::UnreadableKey { source, .. } = &error {
            return invalid("cannot read the key file").caused_by(source).hint(EXPORT_HINT);
        }
        if let SignatureError::UnknownIssuer { issuers, invalid_keys, .. } = &error
            && invalid_keys.is_empty()
        {
            let issuers = issuers.join("`, `");
            let message = format!("the key file lacks key `{issuers}`, which signed SHA256SUMS");
            return invalid(message).hint(EXPORT_HINT);
        }

        invalid("the signature of SHA256SUMS is invalid")
            .caused_by(&error)
            .hint("sign it again with `gpg --detach-sign`, without `--armor`; use an RSA, Ed25519 or NIST key")
    })
}

fn check_archive(
    id: &PackageId,
    ListedArchive { filename, sha256 }: ListedArchive,
    path: &Path,
    signer: &Signer,
) -> Result<ProviderPackage, Diagnostic> {
    let name = filename.escape_debug().to_string();

    let actual = sha256_file(path)?;
    if actual != sha256 {
        let message = format!("`{name}` has SHA-256 {actual}, but SHA256SUMS lists {sha256}");
        return Err(invalid(message).hint("build and sign the release again"));
    }

    let contents = inspect(path, id.addr.ty())
        .with_context(|| format!("`{name}` is not a provider package"))?;

    let size = path.metadata().map_err(DiskError::wrap("read", path))?.len();
    let verdict =
        Verdict::Signed { key_id: signer.key_id.clone(), expired: signer.expired.is_some() };
    let package = ProviderPackage::new(id, sha256, size, contents.h1_zip);
    Ok(ProviderPackage { filename, verdict, ..package })
}
