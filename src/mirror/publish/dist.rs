//! Finds the files of a provider release in a directory such as goreleaser's `dist`.

use std::collections::BTreeSet;
use std::path::PathBuf;

use serde::Deserialize;

use provender_foundation::address::ProviderAddr;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay as _, shell};
use provender_foundation::fs::{file_names, read_capped};
use provender_foundation::hash::Sha256Digest;
use provender_foundation::text;
use provender_foundation::version::Version;
use provender_protocols::signature::Shasums;

use crate::publish::id::{ADDRESS_HINT, invalid};
use crate::publish::provider_check::{
    EXPORT_HINT, ProviderManifest, archive_platform, listed_archives,
};
use crate::publish::release::{ReleaseFiles, ReleaseManifest};

/// Where the files of one release are. Other files in the directory are ignored.
pub(super) struct DistDirectory {
    pub(super) addr: ProviderAddr,
    pub(super) version: Version,
    pub(super) dir: PathBuf,
    pub(super) key: Option<PathBuf>,
}

/// `terraform-registry-manifest.json`.
#[derive(Deserialize)]
struct RegistryManifest {
    #[serde(default)]
    metadata: RegistryMetadata,
}

#[derive(Default, Deserialize)]
struct RegistryMetadata {
    protocol_versions: Option<Vec<String>>,
}

impl DistDirectory {
    /// Collects the files of the release. Fails if an archive, SHA256SUMS, its signature or the key
    /// is missing. Blocks the thread.
    pub(super) fn read(&self) -> Result<ReleaseFiles, Diagnostic> {
        let present = self.present_archives()?;

        let shasums_name = self.shasums_name();
        let signature_name = format!("{shasums_name}.sig");
        let shasums = self.read_signed_file(&shasums_name)?;
        let signature = self.read_signed_file(&signature_name)?;

        let key = self.key.as_ref().ok_or_else(|| {
            ErrorKind::Usage.error("a provider needs its public key").hint(EXPORT_HINT)
        })?;
        let key = text::decode(&read_capped(key, Shasums::MAX_BYTES)?).into_owned();

        let mut names = self.signed_archives(&shasums, &present)?;
        let archives = names.iter().map(|name| self.dir.join(name)).collect();
        names.extend([shasums_name, signature_name]);

        let protocols = self.protocols(&shasums)?;
        let manifest =
            ProviderManifest { shasums, signature, key, protocols, absent: BTreeSet::new() };
        Ok(ReleaseFiles::new(ReleaseManifest::Provider(manifest), archives, names))
    }

    fn prefix(&self) -> String {
        format!("terraform-provider-{}_{}", self.addr.ty(), self.version)
    }

    /// The name of the SHA256SUMS file: the first common name that has a signature file, or else
    /// the name in the official provider template.
    fn shasums_name(&self) -> String {
        let usual = format!("{}_SHA256SUMS", self.prefix());
        let names =
            [usual.clone(), format!("{}_checksums.txt", self.prefix()), "SHA256SUMS".into()];

        names
            .into_iter()
            .find(|name| self.dir.join(format!("{name}.sig")).exists())
            .unwrap_or(usual)
    }

    fn present_archives(&self) -> Result<Vec<String>, Diagnostic> {
        let mut names = if self.dir.exists() { file_names(&self.dir)? } else { Vec::new() };
        names.retain(|name| archive_platform(&self.addr, &self.version, name).is_some());

        if names.is_empty() {
            let dir = self.dir.user_display();
            return Err(ErrorKind::Usage
                .error(format!("`{dir}` has no `{}_OS_ARCH.zip`", self.prefix()))
                .hint("check the directory and the version")
                .hint(ADDRESS_HINT));
        }
        Ok(names)
    }

    /// The names of the archives, sorted by platform. Fails unless they are the `present` ones.
    fn signed_archives(
        &self,
        shasums: &[u8],
        present: &[String],
    ) -> Result<Vec<String>, Diagnostic> {
        let mut names = Vec::new();
        for listed in listed_archives(&self.addr, &self.version, shasums).into_values() {
            // `sha256sum` may write a directory or `*` before a name.
            let name =
                listed.filename.rsplit(['/', '\\', '*']).next().unwrap_or_default().to_owned();
            if !present.contains(&name) {
                return Err(invalid(format!("SHA256SUMS lists `{name}`, which is missing"))
                    .hint("publish all platforms at once, since a version never changes"));
            }
            names.push(name);
        }

        match present.iter().find(|name| !names.contains(name)) {
            Some(name) => Err(self.unsigned(&format!("SHA256SUMS does not list `{name}`"))),
            None => Ok(names),
        }
    }

    fn read_signed_file(&self, name: &str) -> Result<Vec<u8>, Diagnostic> {
        let path = self.dir.join(name);
        if !path.exists() {
            return Err(self.unsigned(&format!("`{name}` is missing")));
        }

        Ok(read_capped(&path, Shasums::MAX_BYTES)?)
    }

    fn unsigned(&self, problem: &str) -> Diagnostic {
        let dir = self.dir.user_display();
        let sums = format!("{}_SHA256SUMS", self.prefix());
        let hash = shell::literal("shasum -a 256 *.zip >").value(&sums);
        let sign = shell::literal("gpg --detach-sign").value(&sums);

        invalid(format!("the tools refuse unsigned providers, and {problem}"))
            .hint("if you have no key, create one with `gpg --quick-generate-key EMAIL rsa4096 sign never`")
            .hint(format!("in `{dir}`, run {hash}"))
            .hint(format!("sign that with {sign}"))
            .hint(EXPORT_HINT)
    }

    /// The plugin protocols, if the manifest that SHA256SUMS lists can be found. goreleaser leaves
    /// it in the parent of `dist`.
    fn protocols(&self, shasums: &[u8]) -> Result<Vec<String>, Diagnostic> {
        let name = format!("{}_manifest.json", self.prefix());
        let Ok(signed) = Shasums::parse(shasums).file_digest(&name) else { return Ok(Vec::new()) };

        let paths = [self.dir.join(name), self.dir.join("../terraform-registry-manifest.json")];
        for path in paths.iter().filter(|path| path.is_file()) {
            let bytes = read_capped(path, Shasums::MAX_BYTES)?;
            if Sha256Digest::compute(&bytes) != signed {
                continue;
            }

            let manifest: RegistryManifest = serde_json::from_slice(&bytes).map_err(|cause| {
                invalid(format!("`{}` is invalid", path.user_display())).caused_by(&cause)
            })?;
            return Ok(manifest.metadata.protocol_versions.unwrap_or_default());
        }

        Ok(Vec::new())
    }
}
