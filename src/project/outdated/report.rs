//! Queries the versions of all providers and modules of the root modules, and builds the report.

use std::collections::BTreeMap;

use futures_util::{FutureExt, StreamExt, stream};
use tracing::Instrument;

use crate::address::{ModuleAddr, ProviderAddr, Tool};
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::module::{TagCache, read_module_lock};
use crate::project::outdated::modules::{ModuleQuery, OutdatedModule, RegistryCall};
use crate::project::outdated::providers::{
    OutdatedProvider, ProviderQuery, query_provider, read_root_constraints,
};
use crate::project::outdated::tags::{OutdatedTag, TagQuery};
use crate::project::roots::{RootContext, requirements_and_calls};
use crate::report::provider_span;

/// The current and the available versions of all dependencies, whether outdated or not.
#[derive(Debug, Default)]
pub(crate) struct OutdatedReport {
    /// One entry for each required provider of each root module, sorted by address.
    pub providers: Vec<OutdatedProvider>,
    /// One entry for each known call of a module from a registry. The calls in modules that are not
    /// installed are unknown.
    pub modules: Vec<OutdatedModule>,
    /// One entry for each known call of a module by a git tag.
    pub tags: Vec<OutdatedTag>,
    /// How many called modules are not installed, so that their own requirements are unknown.
    pub not_installed: usize,
    /// Root modules that cannot be read, and providers and modules whose versions cannot be listed.
    pub failures: Vec<Diagnostic>,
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

    /// How many of the outdated modules are locked.
    pub(crate) fn outdated_locked_module_count(&self) -> usize {
        let outdated = self.modules.iter().filter(|row| row.is_outdated());
        outdated.filter(|row| row.locked.is_some()).count()
    }

    /// The exit code of the most serious failure.
    pub(crate) fn exit_code(&self) -> Option<ExitCode> {
        ExitCode::most_severe(self.failures.iter().map(Diagnostic::exit_code))
    }
}

/// All providers and modules to query, each once per tool.
#[derive(Default)]
struct VersionQueries<'s> {
    providers: BTreeMap<(Tool, ProviderAddr), ProviderQuery<'s>>,
    modules: BTreeMap<(Tool, ModuleAddr), ModuleQuery<'s>>,
    tags: Vec<TagQuery<'s>>,
    not_installed: usize,
}

enum QueryResult {
    Provider(Vec<OutdatedProvider>),
    Module(Vec<OutdatedModule>),
    Tag(Option<Box<OutdatedTag>>),
}

/// Compares the locked and installed versions in `roots` with those in their sources. Queries each
/// provider and module once, up to `jobs` at a time.
pub(crate) async fn find_outdated(roots: &[RootContext<'_>], jobs: usize) -> OutdatedReport {
    let mut report = OutdatedReport::default();
    let mut queries = VersionQueries::default();
    for root in roots {
        let failures = queries.add(root);
        let failures = failures.unwrap_or_else(|error| vec![error]).into_iter();
        let failures = failures.map(|error| error.in_root("read", root.name.as_deref()));
        report.failures.extend(failures);
    }
    let VersionQueries { providers, modules, tags, not_installed } = queries;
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
    let cache = TagCache::default();
    let tags = tags.into_iter().map(|query| {
        query.run(&cache).map(|row| Ok(QueryResult::Tag(row?.map(Box::new)))).right_future()
    });
    let queries = providers.chain(modules).map(FutureExt::left_future).chain(tags);
    let results = stream::iter(queries).buffered(jobs).collect::<Vec<_>>().await;
    for result in results {
        match result {
            Ok(QueryResult::Provider(rows)) => report.providers.extend(rows),
            Ok(QueryResult::Module(rows)) => report.modules.extend(rows),
            Ok(QueryResult::Tag(row)) => report.tags.extend(row.map(|it| *it)),
            // All calls of a repository get its error.
            Err(error) if report.failures.contains(&error) => {}
            Err(error) => report.failures.push(error),
        }
    }
    report.providers.sort();
    report.modules.sort_by(|a, b| a.sort_key().cmp(&b.sort_key()));
    report
}

impl<'s> VersionQueries<'s> {
    /// Adds the queries for `root`. Returns the module calls that cannot be followed.
    fn add(&mut self, root: &RootContext<'s>) -> Result<Vec<Diagnostic>, Diagnostic> {
        let (all, called) = requirements_and_calls(&root.module)?;
        if !root.module.is_cache_only() {
            self.not_installed += all.not_installed.len();
        }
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
        let tag_query = |call| TagQuery::from_call(call, root, &lock, &all.not_installed);
        self.tags.extend(called.iter().map(|it| &it.call).filter_map(tag_query));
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
