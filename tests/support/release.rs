//! The files of a published version: archives, SHA256SUMS, signature and package metadata.

use std::collections::BTreeMap;

use bytes::Bytes;
use serde_json::{Value, json};

use super::archive::{self, archive_digest};
use super::fault::flip_bit;
use super::provider::{ProviderSpec, Signing, SumsLayout, VersionSpec};
use super::registry::{Dialect, paths};
use super::signing::Signer;

/// The files of one version.
pub(super) struct VersionFiles<'a> {
    provider: &'a ProviderSpec,
    spec: &'a VersionSpec,
    /// By platform, as summed and signed.
    pub(super) archives: BTreeMap<String, Bytes>,
}

impl<'a> VersionFiles<'a> {
    /// Builds the archives.
    pub(super) fn new(provider: &'a ProviderSpec, spec: &'a VersionSpec) -> Self {
        let published =
            spec.platforms.iter().filter(|platform| !spec.unpublished.contains(platform));
        let archives: BTreeMap<String, Bytes> = published
            .map(|platform| (platform.clone(), spec.archive(&provider.ty, platform)))
            .collect();

        Self { provider, spec, archives }
    }

    /// Each SHA256SUMS by its path on the file server, with its signature.
    pub(super) fn documents(&self) -> Vec<(String, String, Vec<u8>)> {
        let mut by_path = BTreeMap::<_, BTreeMap<_, _>>::new();
        for (platform, archive) in &self.archives {
            by_path
                .entry(self.sums_path(platform))
                .or_default()
                .insert(platform.clone(), archive.clone());
        }

        let sign = |(path, archives)| {
            let sums = sums(self.provider, self.spec, &archives);
            let signature = signature(self.spec, sums.as_bytes());
            (path, sums, signature)
        };
        by_path.into_iter().map(sign).collect()
    }

    fn sums_path(&self, platform: &str) -> String {
        let address = self.provider.address();
        match self.spec.sums {
            SumsLayout::Joint => paths::sums(&address, &self.spec.version),
            SumsLayout::Separate => {
                paths::archive(&address, &self.spec.version, platform) + ".sums"
            }
        }
    }

    /// The archive as the server sends it.
    pub(super) fn served(&self, platform: &str) -> Bytes {
        let archive = &self.archives[platform];
        if self.spec.tampered { flip_bit(archive) } else { archive.clone() }
    }

    /// The response to `.../VERSION/download/OS/ARCH`. `url` turns a path on the file server into
    /// the announced URL.
    pub(super) fn metadata(
        &self,
        platform: &str,
        dialect: Dialect,
        url: impl Fn(String) -> String,
    ) -> Value {
        let address = self.provider.address();
        let version = &self.spec.version;
        let (os, arch) = split_platform(platform);

        let mut document = json!({
            "protocols": self.spec.protocols,
            "os": os,
            "arch": arch,
            "filename": paths::filename(&address, version, platform),
            "download_url": url(paths::archive(&address, version, platform)),
            "shasums_url": url(self.sums_path(platform)),
            "shasums_signature_url": url(self.sums_path(platform) + ".sig"),
            "shasum": self.shasum(platform),
            "signing_keys": { "gpg_public_keys": self.keys() },
        });

        if dialect == Dialect::OpenTofu {
            document["packages"] = self.packages();
        }
        if let Some(edit) = &self.spec.edit_download {
            edit(&mut document);
        }

        document
    }

    fn shasum(&self, platform: &str) -> String {
        if self.spec.wrong_shasum {
            "0".repeat(64)
        } else {
            archive_digest(&self.archives[platform])
        }
    }

    fn keys(&self) -> Vec<Value> {
        let signer = Signer::publisher();
        let key = json!({
            "key_id": signer.key_id(),
            "ascii_armor": signer.armor(),
            "trust_signature": "",
            "source": "",
            "source_url": null,
        });
        if self.spec.signing == Signing::NoKeys { Vec::new() } else { vec![key] }
    }

    /// The map that OpenTofu's registry adds.
    fn packages(&self) -> Value {
        let package = |archive: &Bytes| {
            let mut hashes = vec![archive::zh(archive)];
            hashes.extend(archive::h1(archive));
            json!({ "hashes": hashes, "package_size": archive.len() })
        };
        self.archives
            .iter()
            .map(|(platform, archive)| (platform.clone(), package(archive)))
            .collect()
    }
}

/// `OS` and `ARCH` of `OS_ARCH`.
pub(super) fn split_platform(platform: &str) -> (&str, &str) {
    platform.split_once('_').expect("a platform is OS_ARCH")
}

fn sums(provider: &ProviderSpec, spec: &VersionSpec, archives: &BTreeMap<String, Bytes>) -> String {
    let line = |(platform, archive): (&String, &Bytes)| {
        format!(
            "{}  {}\n",
            archive_digest(archive),
            paths::filename(&provider.address(), &spec.version, platform)
        )
    };

    let sums: String = archives.iter().map(line).collect();
    match &spec.edit_sums {
        Some(edit) => edit(sums),
        None => sums,
    }
}

fn signature(spec: &VersionSpec, sums: &[u8]) -> Vec<u8> {
    match spec.signing {
        Signing::Publisher | Signing::NoKeys => Signer::publisher().sign_backdated(sums, spec.age),
        Signing::OtherDocument => Signer::publisher().sign(b"another document\n"),
        Signing::Expired => Signer::expired().sign(sums),
        Signing::UntrustedKey => Signer::untrusted().sign(sums),
        Signing::Armored => Signer::publisher().sign_armored(sums),
        Signing::Garbage => b"this is no signature".to_vec(),
    }
}
