//! [`FetchRules`]: where a command gets packages, and which credentials it sends.

use std::path::{Path, PathBuf};

use url::Url;

use provender_foundation::address::RepositoryTemplate;
use provender_foundation::diagnostic::Diagnostic;
use provender_protocols::git::UrlRewrites;
use provender_protocols::http::DownloadPurpose;
use provender_settings::TofuSetting;

use crate::context::mirror_location::MirrorLocation;
use crate::context::settings::SourceOption;
use crate::provider::AcceptedLayouts;

/// The ways in which commands differ when they fetch packages.
///
/// A command passes its rules to `RunContext::clients`, which combines them with the user's
/// settings. There is no default, because wrong rules could send the user's logins to a host that a
/// third party has named (promise 6).
#[derive(Debug, Clone, Copy)]
#[expect(clippy::struct_excessive_bools, reason = "the rules are independent")]
pub struct FetchRules<'a> {
    pub sources: SourceChoice<'a>,
    pub credentials: SentCredentials,
    /// Whether the packages are for this machine or for a mirror. That limits the hosts that may be
    /// contacted.
    pub download_purpose: DownloadPurpose,
    pub ignored_settings: IgnoredSettings,
    /// Whether packages that match `direct` in the project file bypass the mirror.
    pub obeys_direct: bool,
    /// Whether a mirror that is also the user's `network_mirror` supplies only what it does for
    /// `init`. Modules without a catalog, and providers that the block leaves to `direct`, then
    /// come from their origins.
    pub follows_network_mirror: bool,
    /// Whether a trusted package cache can replace the sources in an offline run.
    pub works_from_cache: bool,
    /// Whether the cache stands in for a host of checksums or repositories that is down. A check must
    /// see what the publisher has (promise 3).
    pub outlasts_outage: bool,
    /// Whether the command may start although the directory of its mirror does not exist.
    pub allows_missing_mirror: bool,
}

/// The sources that a command may use. The user's settings narrow them to one [`SourceKind`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SourceChoice<'a> {
    /// The user's mirror, or else the installation methods of the CLI configuration.
    MirrorOrMethods,
    /// Like [`Self::MirrorOrMethods`], without the filesystem mirror in this directory.
    MirrorOrMethodsExcept(&'a Path),
    /// Like [`Self::MirrorOrMethods`], but `--no-mirror` selects the origin registries.
    MirrorOrMethodsOrRegistries,
    /// The user's mirror, or else the origin registries.
    MirrorOrRegistries,
    /// The mirror on the command line, or else the origin registries. A mirror in a variable or a
    /// project file is ignored.
    ExplicitMirrorOrRegistries(AcceptedLayouts),
    /// Only the installation methods.
    Methods,
    /// Only the origin registries.
    Registries,
    /// Only this mirror.
    Mirror(&'a MirrorLocation),
    /// Only these repositories of an OCI registry.
    OciMirror(&'a RepositoryTemplate),
}

/// The credentials that a command may send. Its [`DownloadPurpose`] decides which hosts get them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SentCredentials {
    All,
    /// The credentials that the tool's `init` sends. OpenTofu uses `.netrc` for modules, but not to
    /// download providers by its installation methods (facts/providers 2.9).
    LikeInit,
    /// Only registry tokens. `.netrc`, the allowed hosts and git's URL rewrites do not apply.
    RegistryTokens,
}

/// The part of the user's settings that a command must not follow.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum IgnoredSettings {
    None,
    /// Settings in the checkout that redirect requests, such as `host` blocks and `direct`. A pull
    /// request could use them to choose what its lock files are compared with (promise 3).
    FromCheckout,
    /// Client settings that were downloaded from `provender serve`. They may lead to the server of
    /// the destination mirror, which has only the packages that are to be replaced.
    FromServers,
    /// The minimum age of releases.
    MinAge,
}

/// Where packages come from.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SourceKind {
    /// The directories of `-plugin-dir`, or else the methods of `provider_installation`, or else
    /// implied local mirrors and registries.
    InstallationMethods,
    /// The methods of `provider_installation` without this directory, or else registries.
    InstallationMethodsExcept(PathBuf),
    /// Only origin registries.
    Registries,
    /// One mirror, for providers and modules. A directory is read in these layouts.
    Mirror(MirrorLocation, AcceptedLayouts),
    /// A network mirror, which is read as the tools read it: by its index files.
    NetworkMirror(Url),
    /// Repositories in an OCI registry, which are read as `tofu` reads them.
    OciMirror(RepositoryTemplate),
}

impl<'a> FetchRules<'a> {
    /// Fetches packages as `init` does.
    pub const INSTALL: Self = Self {
        sources: SourceChoice::MirrorOrMethods,
        credentials: SentCredentials::LikeInit,
        download_purpose: DownloadPurpose::LocalUse,
        ignored_settings: IgnoredSettings::None,
        obeys_direct: true,
        follows_network_mirror: false,
        works_from_cache: true,
        outlasts_outage: false,
        allows_missing_mirror: false,
    };

    /// Like [`Self::INSTALL`], for the commands that install packages, and check nothing else.
    pub const INSTALL_DESPITE_OUTAGE: Self = Self { outlasts_outage: true, ..Self::INSTALL };

    /// Fetches from where Terragrunt does by itself. It knows no mirror, only the user's settings for git.
    pub const FROM_ORIGIN: Self = Self { sources: SourceChoice::Registries, ..Self::INSTALL };

    /// Selects among the versions that a later installation will find.
    pub const RESOLVE: Self = Self {
        sources: SourceChoice::MirrorOrMethodsOrRegistries,
        credentials: SentCredentials::All,
        ..Self::INSTALL
    };

    /// Fetches packages to add them to a mirror. The configured mirror and the installation methods
    /// are not used, because they may lead to the destination.
    pub const MIRROR: Self = Self {
        sources: SourceChoice::ExplicitMirrorOrRegistries(AcceptedLayouts::Archives),
        credentials: SentCredentials::All,
        download_purpose: DownloadPurpose::Mirror,
        ignored_settings: IgnoredSettings::None,
        obeys_direct: false,
        follows_network_mirror: false,
        works_from_cache: false,
        outlasts_outage: false,
        allows_missing_mirror: false,
    };

    /// Like [`Self::MIRROR`], for packages that a third party names, such as a client of the
    /// server.
    pub const MIRROR_ON_REQUEST: Self = Self {
        sources: SourceChoice::Registries,
        download_purpose: DownloadPurpose::MirrorOnRequest,
        ignored_settings: IgnoredSettings::FromServers,
        ..Self::MIRROR
    };

    /// Reads only `mirror`, to learn which packages it has. A stored version counts at any age.
    pub fn only_from(mirror: &'a MirrorLocation) -> Self {
        Self {
            sources: SourceChoice::Mirror(mirror),
            download_purpose: DownloadPurpose::LocalUse,
            ignored_settings: IgnoredSettings::MinAge,
            ..Self::MIRROR
        }
    }

    /// Whether [`IgnoredSettings::FromServers`] applies, which it does only for origin registries.
    pub(super) fn bypasses_servers(self, kind: &SourceKind) -> bool {
        self.ignored_settings == IgnoredSettings::FromServers && *kind == SourceKind::Registries
    }

    pub(super) fn url_rewrites(self, kind: &SourceKind) -> UrlRewrites {
        if self.credentials == SentCredentials::RegistryTokens {
            UrlRewrites::Ignored
        } else if self.bypasses_servers(kind) {
            UrlRewrites::ExceptToServers
        } else {
            UrlRewrites::All
        }
    }
}

impl SourceChoice<'_> {
    /// Chooses among the command line (`from`), the mirror that a variable or project file has
    /// `configured`, and the other sources. An invalid `configured` is an error only where it would
    /// be used.
    pub(super) fn source_kind(
        self,
        from: Option<&SourceOption>,
        configured: Result<Option<MirrorLocation>, Diagnostic>,
    ) -> Result<SourceKind, Diagnostic> {
        let mirror_or = |default: SourceKind| -> Result<SourceKind, Diagnostic> {
            let mirror = match from {
                Some(from) => from.mirror().cloned(),
                None => configured?,
            };
            Ok(mirror.map_or(default, |mirror| SourceKind::Mirror(mirror, AcceptedLayouts::Any)))
        };

        Ok(match self {
            Self::MirrorOrMethodsOrRegistries if from == Some(&SourceOption::NoMirror) => {
                SourceKind::Registries
            }
            Self::MirrorOrMethods | Self::MirrorOrMethodsOrRegistries => {
                mirror_or(SourceKind::InstallationMethods)?
            }
            Self::MirrorOrMethodsExcept(dir) => {
                mirror_or(SourceKind::InstallationMethodsExcept(dir.to_owned()))?
            }
            Self::MirrorOrRegistries => mirror_or(SourceKind::Registries)?,
            Self::ExplicitMirrorOrRegistries(layouts) => {
                match from.and_then(SourceOption::mirror) {
                    Some(mirror) => SourceKind::Mirror(mirror.clone(), layouts),
                    None => SourceKind::Registries,
                }
            }
            Self::Methods => SourceKind::InstallationMethods,
            Self::Registries => SourceKind::Registries,
            Self::Mirror(MirrorLocation::Http(url)) => SourceKind::NetworkMirror(url.clone()),
            Self::Mirror(mirror) => SourceKind::Mirror(mirror.clone(), AcceptedLayouts::Any),
            Self::OciMirror(template) => SourceKind::OciMirror(template.clone()),
        })
    }
}

impl SourceKind {
    pub(super) fn uses_installation_methods(&self) -> bool {
        matches!(self, Self::InstallationMethods | Self::InstallationMethodsExcept(_))
    }

    /// Whether the setting matters for the requests made here.
    pub(super) fn uses_setting(&self, setting: TofuSetting) -> bool {
        self.uses_installation_methods()
            || matches!((self, setting), (Self::Registries, TofuSetting::RegistryProtocols))
    }
}

#[cfg(test)]
mod tests {
    use provender_foundation::diagnostic::ErrorKind;

    use super::*;

    fn describe(kind: Result<SourceKind, Diagnostic>) -> String {
        match kind {
            Ok(SourceKind::InstallationMethods) => "methods".to_owned(),
            Ok(SourceKind::InstallationMethodsExcept(_)) => "others".to_owned(),
            Ok(SourceKind::Registries) => "registry".to_owned(),
            Ok(SourceKind::Mirror(location, _)) => location.to_string(),
            Ok(SourceKind::NetworkMirror(url)) => url.to_string(),
            Ok(SourceKind::OciMirror(template)) => format!("oci {template}"),
            Err(_) => "error".to_owned(),
        }
    }

    #[test]
    fn choice_and_settings_decide_the_source() {
        let dir = |name: &str| MirrorLocation::Dir(name.into());
        let named = dir("named");
        let columns = [
            (None, Ok(None)),
            (None, Ok(Some(dir("configured")))),
            (None, Err(ErrorKind::Usage.error("invalid"))),
            (Some(SourceOption::Mirror(dir("from"))), Ok(Some(dir("configured")))),
            (Some(SourceOption::NoMirror), Ok(Some(dir("configured")))),
        ];

        for (choice, expected) in [
            (FetchRules::INSTALL.sources, "methods configured error from methods"),
            (FetchRules::RESOLVE.sources, "methods configured error from registry"),
            (
                SourceChoice::MirrorOrMethodsExcept(Path::new("dir")),
                "others configured error from others",
            ),
            (SourceChoice::Methods, "methods methods methods methods methods"),
            (SourceChoice::MirrorOrRegistries, "registry configured error from registry"),
            (SourceChoice::Mirror(&named), "named named named named named"),
            (FetchRules::MIRROR.sources, "registry registry registry from registry"),
            (FetchRules::MIRROR_ON_REQUEST.sources, "registry registry registry registry registry"),
        ] {
            let row = columns
                .clone()
                .map(|(from, configured)| describe(choice.source_kind(from.as_ref(), configured)));

            assert_eq!(row.join(" "), expected, "{choice:?}");
        }
    }
}
