//! Gets both releases of each module that has moved, so that `impact` can compare its calls.
//!
//! The checkout may be an unreviewed pull request, so packages are downloaded as for `check`. One that
//! is out of reach is not compared, and fails nothing.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::{join, join_all};

use provender_configuration::lockfile::LockedModule;
use provender_configuration::{DependencyGraph, ModuleFiles, ModuleWalk, UnresolvedCall};
use provender_foundation::address::{CallKey, ModuleSource};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, with_causes};
use provender_foundation::fs;
use provender_foundation::task::{SingleFlightCache, parallel_map};
use provender_packages::context::{FetchRules, RunContext};
use provender_packages::module::{find_lock_entry, read_module_lock, start_walk};
use provender_protocols::wait_for_silence;

use crate::changes::MovedEntry;
use crate::impact::{Impacts, MovedCall, find_impacts};
use crate::resolve::{CachedPackageLoader, read_locked_module};
use crate::roots::{ConfiguredRoot, NamedRoot, SourceId, SourcePool, read_locks_leniently};

/// How long all hosts may be silent. With the start and the end of a download, that is five seconds.
const MAX_SILENCE: Duration = Duration::from_millis(4500);

/// The entries of one module lock that have moved.
pub(super) type MovedEntries = BTreeMap<CallKey, MovedEntry>;

/// What the `moved` entries break in their `roots`, and the names of those that cannot be read.
///
/// Fails if the settings for downloads are invalid.
pub(super) async fn compare_calls(
    context: &RunContext<'_>,
    roots: Vec<NamedRoot>,
    moved: &[&MovedEntries],
) -> Result<(Impacts, Vec<String>), Diagnostic> {
    let context = &context.without_network_mirror_option();
    let sources = SourcePool::for_roots(context, &roots, FetchRules::RESOLVE)?;

    let mut roots = sources.attach(roots);
    let mut downloads = Downloads::default();
    let cache = context.writable_cache();
    for root in &mut roots {
        root.module.restrict_for_review();
        downloads.loaders.entry(root.source_id).or_insert_with(|| {
            CachedPackageLoader::new(root.module_resolver, cache.as_ref(), &context.temp_dir(), 1)
        });
    }

    let modules: Vec<_> = roots.iter().map(|root| &root.module).collect();
    let mut walks = parallel_map(&modules, |module| start_walk(module).ok());
    ModuleWalk::read_together(walks.iter_mut().flatten());

    let reading = roots.iter().zip(walks).zip(moved);
    let reading = reading.map(|((root, walk), moved)| downloads.moved_calls(root, walk, moved));

    let mut calls = Vec::new();
    let mut unread = Vec::new();
    for (root, found) in roots.iter().zip(join_all(reading).await) {
        match found {
            Some(found) => calls.extend(found),
            None => unread.extend(root.name.clone()),
        }
    }
    Ok((find_impacts(context, &calls), unread))
}

/// Gets each release once. The files exist as long as this value.
#[derive(Default)]
struct Downloads<'s> {
    loaders: BTreeMap<SourceId, CachedPackageLoader<'s>>,
    /// By the whole lock entry, since each has to match.
    modules: SingleFlightCache<(SourceId, String), Option<Arc<ModuleFiles>>>,
}

impl Downloads<'_> {
    /// The user's own calls among the `moved` ones; `None` if the checkout may have others.
    async fn moved_calls<'r>(
        &self,
        root: &'r ConfiguredRoot<'_>,
        walk: Option<ModuleWalk>,
        moved: &MovedEntries,
    ) -> Option<Vec<MovedCall<'r>>> {
        let mut walk = walk?;
        let lock = read_module_lock(&root.module).ok()??;
        let mut calls = walk.advance();

        // A unit's own files are read together with its source.
        if let Some(source) = calls.iter().find(|call| call.key.is_unit_source())
            && moved.keys().any(|key| *key != source.key)
            && let Some(locked) = find_lock_entry(&lock, source)
            && let Some(files) = self.files(root, source, locked).await
        {
            let package = Some(files.package.dir().to_owned());
            let dir = fs::to_slash_string(&files.dir);
            walk.resolve_call(&source.key, package, dir, locked.version.clone());
            calls.extend(walk.advance());
        }

        let graph = walk.graph();
        let mut found = Vec::new();
        for call in calls {
            let Some(entry) = moved.get(&call.key) else { continue };
            let written = graph.modules.get(&call.key)?.call.as_ref()?;

            if !DependencyGraph::is_downloaded(&written.location) {
                find_lock_entry(&lock, &call).filter(|locked| **locked == entry.new)?;
                found.push(self.moved_call(root, call, written.name.clone(), entry));
            }
        }

        let may_hide = |key: &CallKey| !graph.modules.contains_key(key);
        if !walk.failures.is_empty() && moved.keys().any(may_hide) {
            return None;
        }
        Some(join_all(found).await)
    }

    async fn moved_call<'r>(
        &self,
        root: &'r ConfiguredRoot<'_>,
        call: UnresolvedCall,
        name: String,
        entry: &MovedEntry,
    ) -> MovedCall<'r> {
        let old = async {
            let source = ModuleSource::parse(entry.old.source.as_str(), root.module.tool).ok()?;
            let call = UnresolvedCall { source, constraints: None, ..call.clone() };
            self.files(root, &call, &entry.old).await
        };
        let (old, new) = join(old, self.files(root, &call, &entry.new)).await;

        let locks = read_locks_leniently(&root.module).unwrap_or_default().providers;
        let providers =
            locks.into_iter().map(|(addr, lock)| (addr, lock.version.clone())).collect();
        MovedCall {
            change: entry.change.clone(),
            root: &root.module,
            call,
            name,
            old,
            new,
            providers,
        }
    }

    async fn files(
        &self,
        root: &ConfiguredRoot<'_>,
        call: &UnresolvedCall,
        locked: &LockedModule,
    ) -> Option<Arc<ModuleFiles>> {
        let fetch = async || {
            let read =
                read_locked_module(&self.loaders[&root.source_id], call.clone(), locked.clone());
            let cause = tokio::select! {
                biased;
                result = Box::pin(read) => match result {
                    Ok(files) => return Some(Arc::new(files)),
                    Err(error) => Diagnostic::from(error),
                },
                () = wait_for_silence(MAX_SILENCE) => ErrorKind::Remote.error("its host does not answer"),
            };

            // Unlike an outage, a package that differs from its lock entry needs a look.
            let error = cause.context(format!("cannot read {}", locked.label()));
            if error.kind() == ErrorKind::Verification {
                error.warn();
            } else {
                tracing::info!("{}", with_causes(&error));
            }
            None
        };

        let files = self.modules.get_or_init((root.source_id, format!("{locked:?}")), fetch).await;
        Option::clone(&files)
    }
}
