//! `outdated`: finds providers and modules that are not locked at the newest version. Modules
//! without a lock are compared with the installed version. Uses only metadata.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures_util::{FutureExt, StreamExt, stream};
use jiff::Timestamp;
use tracing::Instrument;

use crate::address::{ModuleAddr, ProviderAddr, Tool};
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::module::read_module_lock;
use crate::project::outdated::modules::{ModuleQuery, OutdatedModule, RegistryCall};
use crate::project::roots::{
    RootContext, adopt_terraform_locks, read_locks, requirements_and_calls,
};
use crate::provider::{
    PackageSource, VersionCandidates, VersionSelection, report_registry_warnings, versions_error,
};
use crate::registry::AvailableVersions;
use crate::report::{Warnings, provider_span};
use crate::version::{LatestVersions, Prereleases, Version, VersionConstraints};

#[derive(Debug, Default)]
pub(crate) struct OutdatedReport {
    /// One entry for each required provider of each root module, sorted by address.
    pub providers: Vec<OutdatedProvider>,
    /// One entry for each known call of a module from a registry. The calls in modules that are not
    /// installed are unknown.
    pub modules: Vec<OutdatedModule>,
    /// How many called modules are not installed, so that their own requirements are unknown.
    pub not_installed: usize,
    /// Root modules that cannot be read, and providers and modules whose source does not answer.
    pub failures: Vec<Diagnostic>,
}

/// A required provider, and its versions.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct OutdatedProvider {
    pub addr: ProviderAddr,
    /// Only if the run has several root modules.
    pub root: Option<String>,
    pub locked: Option<Version>,
    /// The newest version that the constraints allow.
    pub allowed: Option<Version>,
    /// The newest version that is not a prerelease.
    pub newest: Option<Version>,
    /// The newest prerelease, if it is newer than `newest` and `locked`.
    pub newer_prerelease: Option<Version>,
    /// The newest version that is held back because of its date.
    pub held_back: Option<HeldBack>,
    /// The version constraints of the root module.
    pub constraints: String,
}

/// A version that may not be selected yet.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct HeldBack {
    pub version: String,
    /// `None` if it was released after `not_after`.
    pub until: Option<Timestamp>,
}

impl HeldBack {
    pub(crate) fn from_selection<V>(selection: &VersionSelection<V>) -> Option<Self> {
        let rejected = selection.held_back()?;
        Some(Self { version: rejected.version.clone(), until: rejected.until() })
    }
}

/// The chosen version. Warns if the rules allow none.
pub(crate) fn selected_version<V>(selection: VersionSelection<V>) -> Option<V> {
    let versions = selection.into_versions().unwrap_or_else(|rejected| {
        tracing::warn!("{rejected}");
        Vec::new()
    });
    versions.into_iter().next()
}

impl OutdatedProvider {
    async fn new(
        required: &RootConstraint,
        candidates: &VersionCandidates<'_>,
    ) -> Result<Self, Diagnostic> {
        let select_newest = async |constraints: &VersionConstraints, prereleases| {
            candidates.select_latest(constraints, LatestVersions::ONE, prereleases).await
        };
        let any = VersionConstraints::default();
        let allowed = select_newest(&required.constraints, Prereleases::ExactOnly).await?;
        let newest = select_newest(&any, Prereleases::ExactOnly).await?;
        let with_prereleases = select_newest(&any, Prereleases::Included).await?;
        let held_back =
            HeldBack::from_selection(&allowed).or_else(|| HeldBack::from_selection(&newest));
        let locked = required.locked.clone();
        let is_newer = |it: &Version| it.is_prerelease() && Some(it) > locked.as_ref();
        Ok(Self {
            addr: candidates.addr.clone(),
            root: required.root.clone(),
            allowed: selected_version(allowed),
            newest: selected_version(newest),
            newer_prerelease: with_prereleases.newest().filter(|it| is_newer(it)).cloned(),
            locked,
            held_back,
            constraints: required.constraints.to_string(),
        })
    }

    /// Whether an upgrade would select another version than the locked one.
    pub(crate) fn is_outdated(&self) -> bool {
        self.allowed.is_some() && self.locked != self.allowed
    }
}

impl OutdatedReport {
    /// How many providers are not locked at the newest allowed version.
    pub(crate) fn outdated_provider_count(&self) -> usize {
        self.providers.iter().filter(|row| row.is_outdated()).count()
    }

    /// How many modules are not locked at the newest allowed version, or not installed at it if
    /// they have no lock.
    pub(crate) fn outdated_module_count(&self) -> usize {
        self.modules.iter().filter(|row| row.is_outdated()).count()
    }

    /// How many of these are locked.
    pub(crate) fn outdated_locked_module_count(&self) -> usize {
        let outdated = self.modules.iter().filter(|row| row.is_outdated());
        outdated.filter(|row| row.locked.is_some()).count()
    }

    /// The exit code of the most serious failure.
    pub(crate) fn exit_code(&self) -> Option<ExitCode> {
        ExitCode::gravest(self.failures.iter().map(Diagnostic::exit_code))
    }
}

/// What a root module requires of one provider.
struct RootConstraint {
    root: Option<String>,
    constraints: VersionConstraints,
    locked: Option<Version>,
}

/// What a root module requires of each provider.
type RootConstraints = Vec<(ProviderAddr, RootConstraint)>;

/// A provider from one tool's source, and the requirements of the root modules.
struct ProviderQuery<'s> {
    addr: ProviderAddr,
    source: &'s dyn PackageSource,
    dependents: Vec<RootConstraint>,
}

/// All providers and modules to ask about, each once per tool.
#[derive(Default)]
struct VersionQueries<'s> {
    providers: BTreeMap<(Tool, ProviderAddr), ProviderQuery<'s>>,
    modules: BTreeMap<(Tool, ModuleAddr), ModuleQuery<'s>>,
    not_installed: usize,
}

enum QueryResult {
    Provider(Vec<OutdatedProvider>),
    Module(Vec<OutdatedModule>),
}

/// Compares the locked and installed versions in `roots` with those in their sources. There is one
/// question for each provider and module, and up to `jobs` are asked at once.
pub(crate) async fn find_outdated(roots: &[RootContext<'_>], jobs: usize) -> OutdatedReport {
    let mut report = OutdatedReport::default();
    let mut queries = VersionQueries::default();
    for root in roots {
        let failures = queries.add(root);
        let failures = failures.unwrap_or_else(|error| vec![error]).into_iter();
        let failures = failures.map(|error| error.in_root("read", root.name.as_deref()));
        report.failures.extend(failures);
    }
    let VersionQueries { providers, modules, not_installed } = queries;
    report.not_installed = not_installed;
    let providers = providers.into_values().map(|query| {
        let span = provider_span(&query.addr);
        let result = query_provider(query).instrument(span);
        result.map(|rows| rows.map(QueryResult::Provider)).left_future()
    });
    let modules = modules.into_values().map(|query| {
        let span = query.span();
        let result = query.run().instrument(span);
        result.map(|rows| rows.map(QueryResult::Module)).right_future()
    });
    let results = stream::iter(providers.chain(modules)).buffered(jobs).collect::<Vec<_>>().await;
    for result in results {
        match result {
            Ok(QueryResult::Provider(rows)) => report.providers.extend(rows),
            Ok(QueryResult::Module(rows)) => report.modules.extend(rows),
            Err(error) => report.failures.push(error),
        }
    }
    report.providers.sort();
    report.modules.sort_by(|a, b| a.sort_key().cmp(&b.sort_key()));
    report
}

impl<'s> VersionQueries<'s> {
    /// Adds the questions for `root`. Returns the module calls that cannot be followed.
    fn add(&mut self, root: &RootContext<'s>) -> Result<Vec<Diagnostic>, Diagnostic> {
        let (all, called) = requirements_and_calls(&root.module)?;
        self.not_installed += all.not_installed.len();
        root.module_resolver.register_third_party_hosts(&all.third_party_hosts);
        for module in &called {
            root.module_resolver.register_call_host(&module.call);
        }
        let tool = root.module.tool;
        for (addr, required) in read_root_constraints(root, all.requirements)? {
            let query = self.providers.entry((tool, addr.clone()));
            let new = || ProviderQuery { addr, source: root.source, dependents: Vec::new() };
            query.or_insert_with(new).dependents.push(required);
        }
        let lock = read_module_lock(&root.module)?.unwrap_or_default();
        let dependent =
            |called| RegistryCall::from_called_module(called, &lock, root.name.as_ref());
        for (addr, dependent) in called.into_iter().filter_map(dependent) {
            let query = self.modules.entry((tool, addr.clone()));
            let new = || ModuleQuery::new(addr, root.module_resolver);
            query.or_insert_with(new).add(dependent);
        }
        Ok(all.failures)
    }
}

async fn query_provider(query: ProviderQuery<'_>) -> Result<Vec<OutdatedProvider>, Diagnostic> {
    let addr = &query.addr;
    let available: Arc<AvailableVersions> = match query.source.available_versions(addr).await {
        Ok(available) => available,
        Err(error) => return Err(versions_error(addr, error)),
    };
    report_registry_warnings(addr, &available);
    let rules = &query.source.policy().rules;
    for locked in query.dependents.iter().filter_map(|dependent| dependent.locked.as_ref()) {
        if let Err(denied) = rules.check_provider(addr, locked) {
            tracing::warn!("{denied}");
        }
    }
    let mut rows = Vec::new();
    for required in &query.dependents {
        let locked = required.locked.as_ref();
        let candidates = VersionCandidates::new(query.source, addr, &available, locked);
        rows.push(OutdatedProvider::new(required, &candidates).await?);
    }
    Ok(rows)
}

/// The providers that `root` requires, with their locked versions.
fn read_root_constraints(
    root: &RootContext<'_>,
    requirements: BTreeMap<ProviderAddr, VersionConstraints>,
) -> Result<RootConstraints, Diagnostic> {
    let module = &root.module;
    let locks = read_locks(module)?;
    let locks = adopt_terraform_locks(locks, module.tool, Warnings::Show);
    let required = requirements.into_iter().map(|(addr, constraints)| {
        let locked = locks.providers.get(&addr).map(|lock| lock.version.clone());
        let root = root.name.clone();
        (addr, RootConstraint { root, constraints, locked })
    });
    Ok(required.collect())
}
