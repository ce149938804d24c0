//! Patterns that match releases of providers or modules: `ADDRESS[@CONSTRAINT]`, with `*` allowed
//! for parts of the address, or a [`PathPattern`].

use std::collections::{BTreeMap, BTreeSet};

use provender_foundation::address::{
    ModuleAddr, ModulePattern, ModuleSource, PackagePattern, PathPattern, PatternRequest, PerTool,
    ProviderAddr, ProviderPattern, Release, Tool,
};
use provender_foundation::version::{ModuleConstraints, Prereleases, Version, VersionConstraints};

use crate::project_file::suggestion::find_similar_provider;

/// Providers with all their published versions, or with `None` if these are unknown.
pub type KnownProviders = BTreeMap<ProviderAddr, Option<BTreeSet<Version>>>;

/// Releases of providers or modules.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ReleasePattern {
    Provider(PerTool<ProviderPattern>, VersionConstraints),
    Module(PerTool<ModulePattern>, ModuleConstraints),
    /// All versions of providers and registry modules, and the modules from all other sources.
    Path(PathPattern),
    /// No package of a registry, for a label that names only a repository.
    Nothing,
}

impl ReleasePattern {
    /// The end of the message "matches no …", if the pattern probably has a typo. Patterns for
    /// unrelated providers or for all future versions may be precautions, and are not reported.
    pub(super) fn likely_typo(&self, label: &str, known: &KnownProviders) -> Option<String> {
        let Self::Provider(pattern, constraints) = self else {
            return None;
        };

        let mut matching = known
            .iter()
            .filter(|(addr, _)| pattern.any(|pattern| pattern.matches(addr)))
            .peekable();
        if matching.peek().is_none() {
            let similar = find_similar_provider(label, known.keys())?;
            return Some(format!("provider of the mirror; did you mean `{similar}`?"));
        }

        let allows = |version: &Version| constraints.allows(version, Prereleases::Included);
        let is_met = matching
            .any(|(_, known)| known.as_ref().is_none_or(|versions| versions.iter().any(allows)));
        let is_typo = !is_met && !allows(&Version::new(u64::MAX, 0, 0));
        is_typo.then(|| "published version".to_owned())
    }

    /// The releases as `tool` requests them from one registry; `None` if the pattern names none.
    pub(super) fn to_request(&self, tool: Tool) -> Option<PatternRequest> {
        match self {
            Self::Provider(pattern, constraints) => Some(PatternRequest {
                provider_constraints: constraints.clone(),
                ..PatternRequest::new(PackagePattern::for_providers(pattern.get(tool)?.clone())?)
            }),
            Self::Module(pattern, constraints) => Some(PatternRequest {
                module_constraints: constraints.clone(),
                ..PatternRequest::new(PackagePattern::for_modules(pattern.get(tool)?.clone())?)
            }),
            Self::Path(_) | Self::Nothing => None,
        }
    }

    /// Whether the address matches, whatever the version, and with or without a final dot in its
    /// host.
    pub fn names_provider(&self, addr: &ProviderAddr) -> bool {
        match self {
            Self::Provider(pattern, _) => {
                let alias =
                    addr.hostname().without_final_dot().map(|host| addr.with_hostname(&host));
                alias.iter().chain([addr]).any(|name| pattern.any(|pattern| pattern.matches(name)))
            }
            Self::Path(pattern) => pattern.matches(&addr.to_string()),
            Self::Module(..) | Self::Nothing => false,
        }
    }

    /// Like [`Self::names_provider`], for a registry module.
    pub fn names_module(&self, addr: &ModuleAddr) -> bool {
        match self {
            Self::Module(pattern, _) => {
                let alias =
                    addr.hostname().without_final_dot().map(|host| addr.with_hostname(&host));
                alias.iter().chain([addr]).any(|name| pattern.any(|pattern| pattern.matches(name)))
            }
            Self::Path(pattern) => pattern.matches(&addr.to_string()),
            Self::Provider(..) | Self::Nothing => false,
        }
    }

    /// Whether the pattern matches the URL of a repository or an archive, in any spelling.
    pub(super) fn names_source(&self, package: &str) -> bool {
        matches!(self, Self::Path(pattern) if pattern.matches(package))
    }

    /// Whether the address matches, whatever the version. Only a registry's packages do.
    pub(super) fn names(&self, release: &Release) -> bool {
        match release {
            Release::Provider(addr, _) => self.names_provider(addr),
            Release::Module(addr, _) => self.names_module(addr),
            Release::Archive(_) | Release::Git(_) => false,
        }
    }

    pub(super) fn matches(&self, release: &Release) -> bool {
        let has_version = match (self, release) {
            (Self::Provider(_, constraints), Release::Provider(_, version)) => {
                constraints.allows(version, Prereleases::Included)
            }
            (Self::Module(_, constraints), Release::Module(_, version)) => {
                constraints.allows(version)
            }
            (_, _) => true,
        };
        has_version && self.names(release)
    }
}

/// The patterns of `direct`, which have no versions. The default matches nothing.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct DirectSources(pub(super) Vec<ReleasePattern>);

impl DirectSources {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether a provider matches. `addr` must have its real host, not `localterraform.com`.
    pub fn has_provider(&self, addr: &ProviderAddr) -> bool {
        self.0.iter().any(|pattern| pattern.names_provider(addr))
    }

    /// Whether a registry module matches, wherever its registry keeps the files.
    pub fn has_module(&self, addr: &ModuleAddr) -> bool {
        self.0.iter().any(|pattern| pattern.names_module(addr))
    }

    /// Whether a repository or an archive matches, in any spelling.
    pub fn has_source(&self, package: &str) -> bool {
        self.0.iter().any(|pattern| pattern.names_source(package))
    }

    /// Whether the source of a module call matches. A path on this machine never does.
    pub fn has_call(&self, source: &ModuleSource) -> bool {
        match source {
            ModuleSource::Registry(module) => self.has_module(&module.addr),
            ModuleSource::Remote(module) => {
                !module.is_local_path() && self.has_source(module.package())
            }
            ModuleSource::Local(_) => false,
        }
    }
}
