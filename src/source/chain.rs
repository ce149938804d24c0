//! Several sources in the order of the CLI configuration's installation methods (facts/providers
//! 6.7, 6.8, 9.5).
//!
//! The versions are the union of what all methods for a provider offer. A package comes from the
//! first method that has it. Methods without the package are skipped. Any other failure ends the
//! search, so that an attacker who makes one source fail cannot make another one answer instead.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;

use futures_util::future::{BoxFuture, FutureExt};
use jiff::Timestamp;

use crate::address::ProviderAddr;
use crate::config::cli_config::InstallationMethod;
use crate::document::{AvailableVersions, OfferedVersion, PackageId, Verdict, Voucher};
use crate::failure::{Diagnostic, ExitCode, hint};
use crate::source::{FilesystemMirrorSource, LayoutUse, Owner, PackageMeta, Source, SourceError};
use crate::version::Version;

/// A source and the providers that it serves.
#[derive(Debug)]
pub struct ChainLink {
    /// The installation method, as shown in messages.
    pub name: String,
    pub rule: ServingRule,
    pub source: Box<dyn Source>,
    /// Who put the packages there.
    pub owner: Owner,
}

/// Which providers a method serves.
#[derive(Debug)]
pub enum ServingRule {
    /// Those selected by the patterns of a configured method.
    Patterns(InstallationMethod),
    Every,
    /// All of them, in a directory of `-plugin-dir`.
    PluginDir,
    /// Those without any package in these implied local mirrors.
    NotIn(Vec<PathBuf>),
}

/// Whether a link serves a provider, and why.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Service {
    pub is_served: bool,
    /// As shown in messages.
    pub reason: String,
}

/// Queries several sources as if they were one.
#[derive(Debug)]
pub struct SourceChain {
    links: Vec<ChainLink>,
    /// Where the methods are configured, as shown in messages.
    block: String,
}

impl SourceChain {
    /// Creates a chain of `links`. `block` is the file and line that configures them.
    pub fn new(links: Vec<ChainLink>, block: String) -> Self {
        Self { links, block }
    }

    /// The links in the order in which they are queried.
    pub fn links(&self) -> &[ChainLink] {
        &self.links
    }

    async fn serving(&self, addr: &ProviderAddr) -> Result<Vec<&ChainLink>, SourceError> {
        let mut serving = Vec::new();
        for link in &self.links {
            if link.rule.service(addr).await.is_served {
                serving.push(link);
            }
        }
        if serving.is_empty() {
            let block = &self.block;
            let error = ExitCode::NotFound.error(format!("no installation method serves `{addr}`"));
            let hint = format!(
                "add `{addr}` to an `include` of the `provider_installation` block in {block}"
            );
            return Err(error.hint(hint).into());
        }
        Ok(serving)
    }

    /// Whether the registry is not asked because an implied local mirror has the provider.
    fn hides_registry(&self, serving: &[&ChainLink]) -> bool {
        let is_registry = |link: &ChainLink| matches!(link.rule, ServingRule::NotIn(_));
        self.links.iter().any(is_registry) && !serving.iter().any(|link| is_registry(link))
    }

    async fn versions(&self, addr: &ProviderAddr) -> Result<Arc<AvailableVersions>, SourceError> {
        let serving = self.serving(addr).await?;
        let hides_registry = self.hides_registry(&serving);
        let mut union = Union::default();
        let mut absences = Vec::new();
        for link in &serving {
            match link.source.available_versions(addr).await {
                // The usual case is a single registry, whose answer need not be copied.
                Ok(answer) if serving.len() == 1 && !hides_registry => {
                    return Ok(answer);
                }
                Ok(answer) => {
                    union.add(&answer);
                    union.words.hidden_by.extend(hides_registry.then(|| link.name.clone()));
                }
                Err(error) if error.is_absence() => absences.push(error),
                Err(error) => return Err(error),
            }
        }
        if union.versions.is_empty() {
            return Err(of_provider(addr, &serving, absences));
        }
        Ok(Arc::new(union.answer()))
    }

    /// The latest date that a source knows, because any of them may have the package.
    async fn date(
        &self,
        addr: &ProviderAddr,
        version: &Version,
    ) -> Result<Option<Timestamp>, SourceError> {
        let mut latest = None;
        for link in self.serving(addr).await? {
            let has_version = match link.source.available_versions(addr).await {
                Ok(answer) => answer.offer(version).is_some(),
                Err(error) if error.is_absence() => false,
                Err(error) => return Err(error),
            };
            if has_version {
                latest = latest.max(link.source.release_date(addr, version).await?);
            }
        }
        Ok(latest)
    }

    async fn meta(&self, id: &PackageId) -> Result<PackageMeta, SourceError> {
        let serving = self.serving(&id.addr).await?;
        let mut absences: Vec<SourceError> = Vec::new();
        for link in &serving {
            match link.source.package_meta(id).await {
                Ok(meta) => {
                    let stop = absences.iter().position(SourceError::stops_the_tools);
                    if let Some(stop) = stop {
                        warn_of_stop(id, serving[stop]);
                    }
                    tracing::info!("{id} comes from {}", link.name);
                    let owner = link.owner;
                    return Ok(PackageMeta { owner, ..meta });
                }
                Err(error) if error.is_absence() => {
                    tracing::info!("{} does not have {id}: {error}", link.name);
                    absences.push(error);
                }
                Err(error) => return Err(error),
            }
        }
        Err(of_package(id, &serving, absences))
    }
}

impl ServingRule {
    pub async fn service(&self, addr: &ProviderAddr) -> Service {
        match self {
            Self::Patterns(method) => {
                let reason = method.reason(addr);
                Service { is_served: reason.is_served(), reason: reason.to_string() }
            }
            Self::Every => {
                Service { is_served: true, reason: "it serves every provider".to_owned() }
            }
            Self::PluginDir => {
                Service { is_served: true, reason: "it replaces all other methods".to_owned() }
            }
            Self::NotIn(dirs) => not_in(dirs, addr).await,
        }
    }
}

/// Warns that `terraform` and `tofu` never reach the method that has the package.
fn warn_of_stop(id: &PackageId, link: &ChainLink) {
    tracing::warn!(
        "`terraform` and `tofu` cannot download `{}` {}: they stop at {}, which does not have it; move that method to the end, or exclude the provider from it",
        id.addr,
        id.version,
        link.name
    );
}

async fn not_in(dirs: &[PathBuf], addr: &ProviderAddr) -> Service {
    for dir in dirs {
        let mirror = FilesystemMirrorSource::new(dir, LayoutUse::Any);
        if mirror.holds(addr).await {
            return Service {
                is_served: false,
                reason: format!("the implied local mirror `{}` has it", dir.display()),
            };
        }
    }
    Service { is_served: true, reason: "no implied local mirror has it".to_owned() }
}

/// The combined answers of several sources.
#[derive(Debug, Default)]
struct Union {
    versions: BTreeMap<Version, OfferedVersion>,
    words: AvailableVersions,
}

impl Union {
    fn add(&mut self, answer: &AvailableVersions) {
        for offer in &answer.versions {
            let known = self.versions.get_mut(&offer.version);
            let Some(known) = known else {
                self.versions.insert(offer.version.clone(), offer.clone());
                continue;
            };
            // An empty list means that the source may have any platform, so the union is unknown,
            // too.
            if known.platforms.is_empty() || offer.platforms.is_empty() {
                known.platforms.clear();
            } else {
                let known_platforms = known.platforms.clone();
                let new = offer.platforms.iter();
                let new = new.filter(|platform| !known_platforms.contains(platform));
                known.platforms.extend(new.cloned());
            }
            if known.protocols.is_empty() {
                known.protocols.clone_from(&offer.protocols);
            }
        }
        self.words.warnings.extend(answer.warnings.iter().cloned());
        self.words.warning_count += answer.warning_count;
        let unparsable = answer.unparsable.iter().cloned();
        self.words.unparsable.extend(unparsable);
        self.words.unparsable_count += answer.unparsable_count;
    }

    fn answer(self) -> AvailableVersions {
        AvailableVersions { versions: self.versions.into_values().collect(), ..self.words }
    }
}

/// The error for a provider that no source has: a single error that explains it, or else the list
/// of sources.
fn of_provider(
    addr: &ProviderAddr,
    serving: &[&ChainLink],
    absences: Vec<SourceError>,
) -> SourceError {
    the_one(serving, absences).unwrap_or_else(|_| {
        SourceError::ProviderNowhere(nowhere(&format!("`{addr}`"), addr, serving))
    })
}

fn of_package(id: &PackageId, serving: &[&ChainLink], absences: Vec<SourceError>) -> SourceError {
    the_one(serving, absences).unwrap_or_else(|absences| {
        let error = nowhere(&id.to_string(), &id.addr, serving);
        if absences.iter().any(SourceError::is_missing_platform) {
            return SourceError::PlatformNowhere(error);
        }
        error.into()
    })
}

/// The one error that explains the failure, or else all errors.
fn the_one(
    serving: &[&ChainLink],
    mut absences: Vec<SourceError>,
) -> Result<SourceError, Vec<SourceError>> {
    let is_offline = |error: &SourceError| matches!(error, SourceError::Offline);
    if absences.iter().any(is_offline) {
        return Ok(SourceError::Offline);
    }
    // Only the name of the method shows that a variable keeps the registry from being asked.
    let is_plain = matches!(serving, [link] if !matches!(link.rule, ServingRule::PluginDir));
    match absences.pop() {
        Some(only) if is_plain => Ok(only),
        last => {
            absences.extend(last);
            Err(absences)
        }
    }
}

/// The error for something of the provider `addr` that none of the sources has.
fn nowhere(what: &str, addr: &ProviderAddr, serving: &[&ChainLink]) -> Diagnostic {
    let names: Vec<&str> = serving.iter().map(|link| &*link.name).collect();
    ExitCode::NotFound
        .error(format!("{what} was not found; searched: {}", names.join(", ")))
        .hint(hint!("run ", ["explain", addr], " to see which installation methods apply"))
}

impl Source for SourceChain {
    fn available_versions<'a>(
        &'a self,
        addr: &'a ProviderAddr,
    ) -> BoxFuture<'a, Result<Arc<AvailableVersions>, SourceError>> {
        self.versions(addr).boxed()
    }

    fn package_meta<'a>(
        &'a self,
        id: &'a PackageId,
    ) -> BoxFuture<'a, Result<PackageMeta, SourceError>> {
        self.meta(id).boxed()
    }

    fn release_date<'a>(
        &'a self,
        addr: &'a ProviderAddr,
        version: &'a Version,
    ) -> BoxFuture<'a, Result<Option<Timestamp>, SourceError>> {
        self.date(addr, version).boxed()
    }

    /// Ignores the rules that search local mirrors. Any source that may serve the provider may have
    /// proved the package.
    fn could_prove(&self, id: &PackageId, verdict: &Verdict, voucher: &Voucher) -> bool {
        let may_serve = |link: &&ChainLink| match &link.rule {
            ServingRule::Patterns(method) => method.serves(&id.addr),
            ServingRule::Every | ServingRule::PluginDir | ServingRule::NotIn(_) => true,
        };
        let mut links = self.links.iter().filter(may_serve);
        links.any(|link| link.source.could_prove(id, verdict, voucher))
    }
}
