//! Decides where packages come from, given what a command does with them.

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

/// What a command needs packages for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Purpose<'a> {
    /// To install them as `init` does.
    Install,
    /// To install providers into this filesystem mirror.
    InstallInto(&'a Path),
    /// For `init -plugin-dir`, which replaces the mirror, too.
    InstallFromPluginDirs,
    /// To select and lock what `install` will find.
    Resolve,
    /// For `providers lock`, which ignores installation methods (facts/providers 5.13).
    LockLikeTool,
    /// For `providers lock -oci-mirror`.
    LockFromOci(&'a RepositoryTemplate),
    /// To compare installed files with their packages, which is rarely necessary.
    VerifyInstalled,
    /// For `verify --registry`, which trusts nothing in the checkout (promise 3).
    VerifyRegistry,
    /// To compare lock files with this mirror.
    VerifyMirror(&'a MirrorLocation),
    /// To add them to a mirror.
    Publish,
    /// Like [`Self::Publish`], to correct the packages or keys that the mirror has.
    Repair,
    /// To add them to a mirror for a third party (promise 6).
    PublishOnRequest,
    /// Like [`Self::PublishOnRequest`], for clients without a token. No host is allowed.
    PublishOpenly,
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

impl Purpose<'_> {
    /// Whether a trusted cache that has the packages can replace the network.
    pub(super) fn works_from_cache(self) -> bool {
        matches!(
            self,
            Self::Install
                | Self::InstallInto(_)
                | Self::InstallFromPluginDirs
                | Self::Resolve
                | Self::LockLikeTool
                | Self::VerifyInstalled
        )
    }

    /// Chooses among the command line (`from`), the mirror that a variable or project file has
    /// `configured`, and the default of this purpose. An invalid `configured` is an error only where
    /// it would be used.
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
        let named_mirror_or_registries = |layouts| match from.and_then(SourceOption::mirror) {
            Some(mirror) => SourceKind::Mirror(mirror.clone(), layouts),
            None => SourceKind::Registries,
        };

        Ok(match self {
            Self::Resolve if from == Some(&SourceOption::NoMirror) => SourceKind::Registries,
            Self::Install | Self::Resolve | Self::VerifyInstalled => {
                mirror_or(SourceKind::InstallationMethods)?
            }
            Self::InstallInto(dir) => {
                mirror_or(SourceKind::InstallationMethodsExcept(dir.to_owned()))?
            }
            Self::InstallFromPluginDirs => SourceKind::InstallationMethods,
            Self::LockLikeTool => mirror_or(SourceKind::Registries)?,
            Self::LockFromOci(template) => SourceKind::OciMirror(template.clone()),
            // A pull request can change the configured mirror, but not the command line.
            Self::VerifyRegistry => named_mirror_or_registries(AcceptedLayouts::Any),
            Self::PublishOnRequest | Self::PublishOpenly => SourceKind::Registries,
            Self::VerifyMirror(MirrorLocation::Http(url)) => SourceKind::NetworkMirror(url.clone()),
            Self::VerifyMirror(mirror) => SourceKind::Mirror(mirror.clone(), AcceptedLayouts::Any),

            // The configured mirror and the installation methods may lead to the destination.
            Self::Publish | Self::Repair => named_mirror_or_registries(AcceptedLayouts::Archives),
        })
    }

    /// Whether the packages that `direct` matches bypass the mirror that is read.
    pub(super) fn obeys_direct(self, is_set_by_checkout: bool) -> bool {
        match self {
            Self::Install
            | Self::InstallInto(_)
            | Self::InstallFromPluginDirs
            | Self::Resolve
            | Self::LockLikeTool
            | Self::LockFromOci(_)
            | Self::VerifyInstalled => true,
            // A pull request must not choose what its lock files are compared with (promise 3).
            Self::VerifyRegistry => !is_set_by_checkout,
            // These ask for a matching package only if an argument or a block names it.
            Self::VerifyMirror(_)
            | Self::Publish { .. }
            | Self::Repair { .. }
            | Self::PublishOnRequest
            | Self::PublishOpenly => false,
        }
    }

    /// Whether to ignore client settings that were downloaded from `provender serve`. They may point
    /// to the server of the destination mirror, which has only the packages that are to be replaced.
    pub(super) fn bypasses_servers(self, kind: &SourceKind) -> bool {
        matches!(self, Self::Repair | Self::PublishOnRequest | Self::PublishOpenly)
            && *kind == SourceKind::Registries
    }

    pub(super) fn url_rewrites(self, kind: &SourceKind) -> UrlRewrites {
        if self == Self::PublishOpenly {
            UrlRewrites::Ignored
        } else if self.bypasses_servers(kind) {
            UrlRewrites::ExceptToServers
        } else {
            UrlRewrites::All
        }
    }

    /// Who gets the packages, which decides the hosts that may be asked (promise 6).
    pub(super) fn download_purpose(self) -> DownloadPurpose {
        match self {
            Self::Publish | Self::Repair => DownloadPurpose::Publish,
            Self::PublishOnRequest | Self::PublishOpenly => DownloadPurpose::PublishOnRequest,
            Self::Install
            | Self::InstallInto(_)
            | Self::InstallFromPluginDirs
            | Self::Resolve
            | Self::LockLikeTool
            | Self::LockFromOci(_)
            | Self::VerifyInstalled
            | Self::VerifyRegistry
            | Self::VerifyMirror(_) => DownloadPurpose::LocalUse,
        }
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
    use provender_foundation::diagnostic::ExitCode;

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
    fn purpose_and_settings_decide_the_source() {
        let dir = |name: &str| MirrorLocation::Dir(name.into());
        let named = dir("named");
        let columns = [
            (None, Ok(None)),
            (None, Ok(Some(dir("configured")))),
            (None, Err(ExitCode::Usage.error("invalid"))),
            (Some(SourceOption::Mirror(dir("from"))), Ok(Some(dir("configured")))),
            (Some(SourceOption::NoMirror), Ok(Some(dir("configured")))),
        ];

        for (purpose, expected) in [
            (Purpose::Install, "methods configured error from methods"),
            (Purpose::VerifyInstalled, "methods configured error from methods"),
            (Purpose::Resolve, "methods configured error from registry"),
            (Purpose::InstallInto(Path::new("dir")), "others configured error from others"),
            (Purpose::InstallFromPluginDirs, "methods methods methods methods methods"),
            (Purpose::LockLikeTool, "registry configured error from registry"),
            (Purpose::VerifyRegistry, "registry registry registry from registry"),
            (Purpose::VerifyMirror(&named), "named named named named named"),
            (Purpose::Publish, "registry registry registry from registry"),
            (Purpose::PublishOnRequest, "registry registry registry registry registry"),
        ] {
            let row = columns
                .clone()
                .map(|(from, configured)| describe(purpose.source_kind(from.as_ref(), configured)));

            assert_eq!(row.join(" "), expected, "{purpose:?}");
        }
    }
}
