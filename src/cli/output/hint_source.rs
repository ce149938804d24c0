//! Decides which mirror a suggested command names.
//!
//! `--mirror` sends providers and modules to one place. So a hint repeats the mirror of its run
//! only if that mirror has all that the suggested command needs.

use url::Url;

use provender_foundation::diagnostic::{LockGoal, Suggestion};

/// What a run takes from the mirror on its command line.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum MirrorRole {
    /// Providers and modules.
    #[default]
    Everything,
    /// Only providers if the mirror is the user's `network_mirror`, as in `verify --registry`.
    EverythingOrNetworkMirror,
    /// Only providers, and modules come from their own sources, as with `--from`.
    ProvidersBesideModules,
    /// Only providers, and the run leaves modules alone, as with `-net-mirror`.
    ProvidersOnly,
}

/// Where a run gets its packages.
#[derive(Debug, Default)]
pub(crate) struct RunSource {
    /// The location of the mirror on the command line, which may contain a secret.
    pub(crate) mirror: Option<String>,
    pub(crate) role: MirrorRole,
    /// Whether an option, a variable or the project file gives the run a mirror.
    pub(crate) has_mirror: bool,
    /// Whether the run has `--no-mirror`.
    pub(crate) ignores_mirror: bool,
    /// The `network_mirror` of the CLI configuration, if the run reads from it.
    pub(crate) network_mirror: Option<Url>,
}

/// The options by which a suggested command selects its source.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum HintSource<'a> {
    /// No option, so the user's settings decide.
    Configured,
    NoMirror,
    Mirror(&'a str),
    /// `--mirror` with `--providers-only`.
    ProviderMirror(&'a str),
}

impl RunSource {
    pub(super) fn for_suggestion(&self, suggestion: &Suggestion) -> HintSource<'_> {
        if chooses_source(suggestion) {
            return HintSource::Configured;
        }

        if matches!(suggestion, Suggestion::Lock(lock) if lock.ignores_mirror) {
            return HintSource::NoMirror;
        }

        // Only this check has to be told of a network mirror, and then gets modules elsewhere.
        if let (Suggestion::VerifyPublished, Some(url)) = (suggestion, &self.network_mirror) {
            return HintSource::Mirror(url.as_str());
        }

        let Some(mirror) = &self.mirror else {
            return if self.ignores_mirror { HintSource::NoMirror } else { HintSource::Configured };
        };
        match (self.role, suggestion) {
            (MirrorRole::Everything, _) => HintSource::Mirror(mirror),
            _ if self.network_mirror.is_some() => HintSource::Configured,
            (MirrorRole::EverythingOrNetworkMirror, _) => HintSource::Mirror(mirror),
            (MirrorRole::ProvidersOnly, Suggestion::Lock(_)) => HintSource::ProviderMirror(mirror),
            (_, Suggestion::Lock(lock)) if lock.goal == LockGoal::Providers => {
                HintSource::ProviderMirror(mirror)
            }
            (MirrorRole::ProvidersBesideModules | MirrorRole::ProvidersOnly, _) => {
                HintSource::Configured
            }
        }
    }
}

/// Whether the command names its own mirror or needs the registries, and so drops the run's mirror.
fn chooses_source(suggestion: &Suggestion) -> bool {
    matches!(
        suggestion,
        Suggestion::LockFromMirror { .. }
            | Suggestion::VerifyWithoutMirror
            | Suggestion::MirrorAllPlatforms
    )
}
