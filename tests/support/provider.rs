//! Describes a provider for the test registry: its versions and their defects.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use provender_foundation::address::Platform;
use serde_json::Value;

use super::archive::{self, ArchiveEntry};

/// The platforms for tests whose results list all platforms of a version.
pub const FIXED_PLATFORMS: [&str; 2] = ["linux_amd64", "darwin_arm64"];

/// [`FIXED_PLATFORMS`], and this machine's platform if it is another one.
pub fn default_platforms() -> Vec<String> {
    let mut platforms = FIXED_PLATFORMS.map(str::to_owned).to_vec();
    let current = Platform::current().to_string();
    if !platforms.contains(&current) {
        platforms.push(current);
    }
    platforms
}

/// How SHA256SUMS of a version is signed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Signing {
    /// By the publisher, whose key the registry lists.
    Publisher,
    /// The registry lists no keys; there is a signature nevertheless, as its URL is required.
    NoKeys,
    /// By the publisher, but over another document.
    OtherDocument,
    /// By a key that has expired, which the registry does not list by itself.
    Expired,
    /// By a key that the registry does not list.
    UntrustedKey,
    /// By the publisher, in ASCII armor.
    Armored,
    /// Bytes that are not a signature.
    Garbage,
}

/// Whether the platforms of a version share their SHA256SUMS.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum SumsLayout {
    Joint,
    Separate,
}

type EditJson = Arc<dyn Fn(&mut Value) + Send + Sync>;
type EditText = Arc<dyn Fn(String) -> String + Send + Sync>;

/// One version of a provider.
#[derive(Clone)]
pub struct VersionSpec {
    pub(super) version: String,
    pub(super) listed_as: Option<String>,
    pub(super) platforms: Vec<String>,
    pub(super) unpublished: Vec<String>,
    pub(super) protocols: Vec<String>,
    pub(super) payload: usize,
    pub(super) extra_files: Vec<ArchiveEntry>,
    pub(super) executable: bool,
    pub(super) archives: BTreeMap<String, Bytes>,
    pub(super) signing: Signing,
    pub(super) sums: SumsLayout,
    pub(super) age: Duration,
    pub(super) wrong_shasum: bool,
    pub(super) tampered: bool,
    pub(super) edit_download: Option<EditJson>,
    pub(super) edit_sums: Option<EditText>,
}

impl VersionSpec {
    fn with_defaults() -> Self {
        Self {
            version: String::new(),
            listed_as: None,
            platforms: default_platforms(),
            unpublished: Vec::new(),
            protocols: vec!["5.0".to_owned()],
            payload: 1024,
            extra_files: Vec::new(),
            executable: true,
            archives: BTreeMap::new(),
            signing: Signing::Publisher,
            sums: SumsLayout::Joint,
            age: Duration::ZERO,
            wrong_shasum: false,
            tampered: false,
            edit_download: None,
            edit_sums: None,
        }
    }

    /// The archive for `platform`.
    pub(super) fn archive(&self, ty: &str, platform: &str) -> Bytes {
        if let Some(custom) = self.archives.get(platform) {
            return custom.clone();
        }

        let protocol =
            self.protocols.first().map_or("5", |text| text.split('.').next().unwrap_or("5"));
        let mut members = archive::release_entries(ty, &self.version, protocol, self.payload);
        members.retain(|member| self.executable || member.mode != 0o755);

        let platform = ArchiveEntry {
            name: "PLATFORM".into(),
            mode: 0o644,
            content: format!("{platform}\n").into_bytes(),
        };
        members.push(platform);
        members.extend(self.extra_files.iter().cloned());

        archive::zip(&members)
    }
}

/// A provider with its versions.
///
/// A setting before the first [`version`](Self::version) applies to all versions; a later one
/// applies to the preceding version.
#[derive(Clone)]
#[must_use]
pub struct ProviderSpec {
    pub(super) namespace: String,
    pub(super) ty: String,
    pub(super) versions: Vec<VersionSpec>,
    pub(super) only_listed: Vec<String>,
    pub(super) warnings: Vec<String>,
    defaults: VersionSpec,
}

impl ProviderSpec {
    /// The provider `NAMESPACE/TYPE`, without versions yet.
    pub fn new(address: &str) -> Self {
        let (namespace, ty) = address.split_once('/').expect("an address is NAMESPACE/TYPE");
        Self {
            namespace: namespace.to_owned(),
            ty: ty.to_owned(),
            versions: Vec::new(),
            only_listed: Vec::new(),
            warnings: Vec::new(),
            defaults: VersionSpec::with_defaults(),
        }
    }

    /// Adds a version.
    pub fn version(mut self, version: &str) -> Self {
        self.versions.push(VersionSpec { version: version.to_owned(), ..self.defaults.clone() });
        self
    }

    /// Lists a version without packages, which need not be a valid version.
    pub fn only_listed(mut self, text: &str) -> Self {
        self.only_listed.push(text.to_owned());
        self
    }

    /// Adds a warning of the registry about this provider.
    pub fn warning(mut self, text: &str) -> Self {
        self.warnings.push(text.to_owned());
        self
    }

    /// Platforms; [`default_platforms`] if not called.
    pub fn platforms<const N: usize>(self, platforms: [&str; N]) -> Self {
        self.set(|spec| spec.platforms = platforms.map(str::to_owned).to_vec())
    }

    /// The registry lists that platform, but knows no package for it.
    pub fn unpublished(self, platform: &str) -> Self {
        self.set(|spec| spec.unpublished.push(platform.to_owned()))
    }

    /// Plugin protocols; `5.0` if not called.
    pub fn protocols<const N: usize>(self, protocols: [&str; N]) -> Self {
        self.set(|spec| spec.protocols = protocols.map(str::to_owned).to_vec())
    }

    /// Spells this version differently in the list, e.g. `1.0` for `1.0.0`.
    pub fn listed_as(self, text: &str) -> Self {
        self.set(|spec| spec.listed_as = Some(text.to_owned()))
    }

    /// About the size of the archive in bytes; 1024 if not called.
    pub fn payload_size(self, bytes: usize) -> Self {
        self.set(|spec| spec.payload = bytes)
    }

    /// Adds a file to the archive of every platform.
    pub fn extra_file(self, name: &str, content: &[u8]) -> Self {
        let member = ArchiveEntry { name: name.to_owned(), mode: 0o644, content: content.to_vec() };
        self.set(|spec| spec.extra_files.push(member))
    }

    /// Leaves the executable out.
    pub fn without_executable(self) -> Self {
        self.set(|spec| spec.executable = false)
    }

    /// Publishes exactly these bytes for a platform, with a valid checksum and signature. For
    /// hostile archives.
    pub fn archive(self, platform: &str, bytes: impl Into<Bytes>) -> Self {
        let bytes = bytes.into();
        self.set(|spec| {
            spec.archives.insert(platform.to_owned(), bytes);
            if !spec.platforms.iter().any(|known| known == platform) {
                spec.platforms.push(platform.to_owned());
            }
        })
    }

    /// How it is signed; by the publisher if not called.
    pub fn signing(self, signing: Signing) -> Self {
        self.set(|spec| spec.signing = signing)
    }

    /// Each platform has its own SHA256SUMS, which lists only its archive.
    pub fn separate_sums(self) -> Self {
        self.set(|spec| spec.sums = SumsLayout::Separate)
    }

    /// How long ago it was signed; just now if not called.
    pub fn age(self, age: Duration) -> Self {
        self.set(|spec| spec.age = age)
    }

    /// The metadata has a wrong `shasum`; SHA256SUMS is correct.
    pub fn wrong_shasum(self) -> Self {
        self.set(|spec| spec.wrong_shasum = true)
    }

    /// The archive that is served differs in one bit from the one that is summed and signed.
    pub fn tampered(self) -> Self {
        self.set(|spec| spec.tampered = true)
    }

    /// Changes the package metadata of every platform before it is served.
    pub fn edit_download(self, edit: impl Fn(&mut Value) + Send + Sync + 'static) -> Self {
        self.set(|spec| spec.edit_download = Some(Arc::new(edit)))
    }

    /// Changes SHA256SUMS before it is signed.
    pub fn edit_sums(self, edit: impl Fn(String) -> String + Send + Sync + 'static) -> Self {
        self.set(|spec| spec.edit_sums = Some(Arc::new(edit)))
    }

    fn set(mut self, change: impl FnOnce(&mut VersionSpec)) -> Self {
        change(self.versions.last_mut().unwrap_or(&mut self.defaults));
        self
    }

    /// `NAMESPACE/TYPE`.
    pub fn address(&self) -> String {
        format!("{}/{}", self.namespace, self.ty)
    }
}
