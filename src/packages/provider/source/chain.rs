//! Several sources in the order of the CLI configuration's installation methods (facts/providers
//! 6.7, 6.8, 9.5).
//!
//! The versions are the union of what all methods for a provider offer. A package comes from the
//! first method that has it. Methods without the package are skipped. Any other failure ends the
//! search, so that an attacker who makes one source fail cannot force a fallback to another one.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;

use async_trait::async_trait;
use jiff::Timestamp;

use provender_foundation::address::{PackageId, ProviderAddr, Release};
use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, Suggestion, UserDisplay, hint, warning,
};
use provender_foundation::version::Version;
use provender_protocols::registry::{AvailableVersion, AvailableVersions};
use provender_protocols::signature::Verdict;
use provender_settings::{InstallationMethod, InstallationMethodKind};

use crate::gate::MirrorDenials;
use crate::provider::source::error::SourceError;
use crate::provider::source::filesystem_mirror::{AcceptedLayouts, FilesystemMirrorSource};
use crate::provider::source::package_meta::{PackageMeta, SourceTrust};
use crate::provider::source::package_source::{MirrorUse, PackageSource};
use crate::provider::verify::TrustSource;

/// A source and the providers that it serves.
#[derive(Debug)]
pub struct ChainedSource {
    /// The installation method, as shown in messages.
    pub name: String,
    /// The providers that may be requested from this source.
    pub filter: SourceFilter,
    /// The registry or mirror of one installation method.
    pub source: Box<dyn PackageSource>,
    /// Whether the source is a directory in the checkout, whose packages must not be cached.
    pub trust: SourceTrust,
}

impl ChainedSource {
    async fn offers(&self, addr: &ProviderAddr, version: &Version) -> Result<bool, SourceError> {
        match self.source.available_versions(addr).await {
            Ok(available) => Ok(available.get(version).is_some()),
            Err(error) if error.is_not_found() => Ok(false),
            Err(error) => Err(error),
        }
    }
}

/// Which providers a method serves.
#[derive(Debug)]
pub enum SourceFilter {
    /// The providers that match the patterns of a configured method.
    Patterns(InstallationMethod),
    /// No address is excluded.
    All,
    /// All providers, from a directory of `-plugin-dir`.
    PluginDir,
    /// The providers that have no package in these implied local mirrors.
    NotInLocalMirrors(Vec<PathBuf>),
}

/// Queries several sources as if they were one.
#[derive(Debug)]
pub struct SourceChain {
    sources: Vec<ChainedSource>,
    /// Where the methods are configured, as shown in messages.
    config_location: String,
}

impl SourceChain {
    /// Creates a chain of `sources`. `config_location` is the file and line that configures them.
    pub fn new(sources: Vec<ChainedSource>, config_location: String) -> Self {
        Self { sources, config_location }
    }

    /// The sources in the order in which they are queried.
    pub fn sources(&self) -> &[ChainedSource] {
        &self.sources
    }

    async fn matching_sources(
        &self,
        addr: &ProviderAddr,
    ) -> Result<Vec<&ChainedSource>, SourceError> {
        let mut matching = Vec::new();
        for source in &self.sources {
            if let (true, _) = source.filter.evaluate(addr).await {
                matching.push(source);
            }
        }

        if matching.is_empty() {
            let config_location = &self.config_location;
            let error =
                ErrorKind::NotFound.error(format!("no installation method serves `{addr}`"));
            let hint = format!(
                "add `{addr}` to an `include` of the `provider_installation` block in {config_location}"
            );
            return Err(error.hint(hint).into());
        }

        Ok(matching)
    }

    /// Whether the registry is not asked because an implied local mirror has the provider.
    fn hides_registry(&self, matching: &[&ChainedSource]) -> bool {
        let is_registry =
            |source: &ChainedSource| matches!(source.filter, SourceFilter::NotInLocalMirrors(_));
        self.sources.iter().any(is_registry) && !matching.iter().any(|source| is_registry(source))
    }
}

impl SourceFilter {
    /// Whether the method serves `addr`, and why. May search the implied local mirrors.
    pub(crate) async fn evaluate(&self, addr: &ProviderAddr) -> (bool, String) {
        match self {
            Self::Patterns(method) => (method.serves(addr), method.match_reason(addr)),
            Self::All => (true, "it serves every provider".to_owned()),
            Self::PluginDir => (true, "it replaces all other methods".to_owned()),
            Self::NotInLocalMirrors(dirs) => {
                for dir in dirs {
                    if FilesystemMirrorSource::new(dir, AcceptedLayouts::Any)
                        .has_provider(addr)
                        .await
                    {
                        let dir = dir.user_display();
                        return (false, format!("the implied local mirror `{dir}` has it"));
                    }
                }
                (true, "no implied local mirror has it".to_owned())
            }
        }
    }
}

/// Warns that `terraform` and `tofu` never reach the method that has the package.
fn warn_unreachable_method(id: &PackageId, source: &ChainedSource) {
    warning!(
        "`terraform` and `tofu` cannot download `{}` {}: they stop at {}, which does not have it",
        id.addr,
        id.version,
        source.name
    )
    .hint("move that method to the end, or exclude the provider from it")
    .warn();
}

/// The union of the versions of several sources.
#[derive(Debug, Default)]
struct MergedVersions {
    versions: BTreeMap<Version, AvailableVersion>,
    diagnostics: AvailableVersions,
}

impl MergedVersions {
    fn add(&mut self, available: &AvailableVersions) {
        self.diagnostics.mirror = match (&self.diagnostics.mirror, &available.mirror) {
            (_, first) if self.versions.is_empty() => first.clone(),
            (Some(earlier), Some(next)) => Some(format!("{earlier} or {next}")),
            (None, _) | (_, None) => None,
        };
        self.diagnostics.mirror_location =
            self.diagnostics.mirror.as_ref().and(available.mirror_location.clone());

        for entry in &available.versions {
            let Some(existing) = self.versions.get_mut(&entry.version) else {
                self.versions.insert(entry.version.clone(), entry.clone());
                continue;
            };

            // An empty list means that the source may have any platform, so the union is unknown,
            // too.
            if existing.platforms.is_empty() || entry.platforms.is_empty() {
                existing.platforms.clear();
            } else {
                let existing_platforms = existing.platforms.clone();
                let new = entry.platforms.iter();
                let new = new.filter(|platform| !existing_platforms.contains(platform));
                existing.platforms.extend(new.cloned());
            }

            if existing.protocols.is_empty() {
                existing.protocols.clone_from(&entry.protocols);
            }
        }

        self.diagnostics.warnings.extend(available.warnings.iter().cloned());
        self.diagnostics.unlisted.extend(available.unlisted.clone());
        self.diagnostics.pruned.extend(available.pruned.iter().cloned());
        self.diagnostics.warning_count += available.warning_count;
        self.diagnostics.unparsable.extend(available.unparsable.iter().cloned());
        self.diagnostics.unparsable_count += available.unparsable_count;
    }
}

/// The error for a provider that no source has: a single error that explains it, or else the list
/// of sources.
fn provider_not_found(
    addr: &ProviderAddr,
    matching: &[&ChainedSource],
    not_found: Vec<SourceError>,
) -> SourceError {
    single_cause(matching, not_found).unwrap_or_else(|_| {
        SourceError::ProviderNotFound(not_in_any_source(&format!("`{addr}`"), addr, matching))
    })
}

fn package_not_found(
    id: &PackageId,
    matching: &[&ChainedSource],
    not_found: Vec<SourceError>,
) -> SourceError {
    single_cause(matching, not_found).unwrap_or_else(|not_found| {
        let error = not_in_any_source(&id.to_string(), &id.addr, matching);
        if not_found.iter().any(|cause| matches!(cause, SourceError::PlatformNotMirrored(_))) {
            return SourceError::PlatformNotMirrored(error);
        }
        if not_found.iter().any(SourceError::is_missing_platform) {
            return SourceError::PlatformNowhere(error);
        }
        error.into()
    })
}

/// The one error that explains the failure, or else all errors.
fn single_cause(
    matching: &[&ChainedSource],
    mut not_found: Vec<SourceError>,
) -> Result<SourceError, Vec<SourceError>> {
    let offline = not_found.iter().position(|error| matches!(error, SourceError::Offline(_)));
    if let Some(index) = offline {
        return Ok(not_found.swap_remove(index));
    }

    // For `-plugin-dir`, the error must name the method. The option can come from a variable, and
    // nothing else shows why the registry was not queried.
    let is_single_source =
        matches!(matching, [source] if !matches!(source.filter, SourceFilter::PluginDir));
    if is_single_source && let Some(only) = not_found.pop() {
        return Ok(only);
    }
    Err(not_found)
}

/// The error for a provider or package, described by `what`, that none of the sources has.
fn not_in_any_source(what: &str, addr: &ProviderAddr, matching: &[&ChainedSource]) -> Diagnostic {
    let source_names: Vec<&str> = matching.iter().map(|source| &*source.name).collect();
    let explain = Suggestion::Explain(addr.to_string());
    ErrorKind::NotFound
        .error(format!("{what} was not found; searched: {}", source_names.join(", ")))
        .hint(hint!("run ", explain, " to see which installation methods apply"))
}

#[async_trait]
impl PackageSource for SourceChain {
    async fn available_versions(
        &self,
        addr: &ProviderAddr,
    ) -> Result<Arc<AvailableVersions>, SourceError> {
        let matching = self.matching_sources(addr).await?;
        let hides_registry = self.hides_registry(&matching);

        let mut merged = MergedVersions::default();
        let mut not_found = Vec::new();
        for source in &matching {
            match source.source.available_versions(addr).await {
                // The usual case is a single registry, whose response need not be copied.
                Ok(available) if matching.len() == 1 && !hides_registry => {
                    return Ok(available);
                }
                Ok(available) => {
                    merged.add(&available);
                    if hides_registry {
                        merged.diagnostics.shadowed_by.push(source.name.clone());
                    }
                }
                Err(error) if error.is_not_found() => not_found.push(error),
                Err(error) => return Err(error),
            }
        }

        if merged.versions.is_empty() {
            return Err(provider_not_found(addr, &matching, not_found));
        }
        let versions = merged.versions.into_values().collect();
        Ok(Arc::new(AvailableVersions { versions, ..merged.diagnostics }))
    }

    async fn package_meta(&self, id: &PackageId) -> Result<PackageMeta, SourceError> {
        let matching = self.matching_sources(&id.addr).await?;

        let mut not_found: Vec<SourceError> = Vec::new();
        for source in &matching {
            match source.source.package_meta(id).await {
                Ok(meta) => {
                    let stop = not_found.iter().position(SourceError::is_fatal_for_terraform);
                    if let Some(stop) = stop {
                        warn_unreachable_method(id, matching[stop]);
                    }

                    tracing::info!("{id} comes from {}", source.name);
                    let trust = source.trust;
                    return Ok(PackageMeta { trust, ..meta });
                }
                Err(error) if error.is_not_found() => {
                    tracing::info!("{} does not have {id}: {error}", source.name);
                    not_found.push(error);
                }
                Err(error) => return Err(error),
            }
        }

        Err(package_not_found(id, &matching, not_found))
    }

    /// The latest date that a source knows, because any of them may have the package.
    async fn release_date(
        &self,
        addr: &ProviderAddr,
        version: &Version,
    ) -> Result<Option<Timestamp>, SourceError> {
        let mut latest = None;
        for source in self.matching_sources(addr).await? {
            if source.offers(addr, version).await? {
                latest = latest.max(source.source.release_date(addr, version).await?);
            }
        }

        Ok(latest)
    }

    async fn earliest_release_date(
        &self,
        addr: &ProviderAddr,
        version: &Version,
    ) -> Result<Option<Timestamp>, SourceError> {
        let mut latest = None;
        for source in self.matching_sources(addr).await? {
            if source.offers(addr, version).await? {
                latest = latest.max(source.source.earliest_release_date(addr, version).await?);
            }
        }

        Ok(latest)
    }

    /// The denials of a mirror that denies the version, unless another source offers it.
    async fn denials(
        &self,
        addr: &ProviderAddr,
        version: &Version,
    ) -> Result<MirrorDenials, SourceError> {
        if self.mirror_use(addr).await != MirrorUse::InsteadOfRegistry {
            return Ok(MirrorDenials::default());
        }

        let release = Release::provider(addr, version);
        let mut denying = None;
        let mut others = Vec::new();
        for source in self.matching_sources(addr).await? {
            let denials = source.source.denials(addr, version).await?;
            match denials.check(&release) {
                Ok(()) => others.push(source),
                Err(_) => denying = Some(denials),
            }
        }

        for source in others {
            if denying.is_some() && source.offers(addr, version).await? {
                denying = None;
            }
        }
        Ok(denying.unwrap_or_default())
    }

    async fn mirror_use(&self, addr: &ProviderAddr) -> MirrorUse {
        let mut has_registry = false;
        let mut has_mirror = false;
        for source in self.matching_sources(addr).await.unwrap_or_default() {
            match &source.filter {
                // The registry matches only if no implied mirror has the provider.
                SourceFilter::NotInLocalMirrors(_) => return MirrorUse::Never,
                SourceFilter::Patterns(method) if method.kind == InstallationMethodKind::Direct => {
                    has_registry = true;
                }
                SourceFilter::Patterns(_) | SourceFilter::All | SourceFilter::PluginDir => {
                    has_mirror = true;
                }
            }
        }

        match (has_mirror, has_registry) {
            (false, _) => MirrorUse::Never,
            (true, true) => MirrorUse::BesideRegistry,
            (true, false) => MirrorUse::InsteadOfRegistry,
        }
    }

    /// Accepts a cached verdict if any source that may serve the provider accepts it. Implied local
    /// mirrors are not searched for this.
    fn accepts_cached_verdict(
        &self,
        id: &PackageId,
        verdict: &Verdict,
        trust_source: &TrustSource,
    ) -> bool {
        let may_serve = |source: &&ChainedSource| match &source.filter {
            SourceFilter::Patterns(method) => method.serves(&id.addr),
            SourceFilter::All | SourceFilter::PluginDir | SourceFilter::NotInLocalMirrors(_) => {
                true
            }
        };

        let mut sources = self.sources.iter().filter(may_serve);
        sources.any(|source| source.source.accepts_cached_verdict(id, verdict, trust_source))
    }
}
