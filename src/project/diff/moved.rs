//! Gets both releases of each module that has moved, so that `impact` can compare its calls.
//!
//! The checkout may be an unreviewed pull request, so packages are downloaded as for `check`. One that
//! is out of reach is not compared, and fails nothing.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::{join, join_all};

use provender_configuration::lockfile::LockedModule;
use provender_configuration::{ModuleFiles, RootModule, UnresolvedCall};
use provender_foundation::address::ModuleSource;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, with_causes};
use provender_foundation::fs;
use provender_foundation::task::SingleFlightCache;
use provender_packages::context::FetchRules;
use provender_packages::module::find_lock_entry;
use provender_protocols::SilenceWatch;

use crate::changes::{MovedEntry, VersionChange, VersionChanges};
use crate::diff::root::{Revisions, RootCalls};
use crate::impact::{Impacts, MovedCall, SkipReason, SkippedCall, find_impacts};
use crate::resolve::{CachedPackageLoader, read_locked_module};
use crate::roots::{ConfiguredRoot, NamedRoot, SourceId, SourcePool, read_locks_leniently};

/// How long a host may be silent. With the start and the end of a download, that is five seconds.
const MAX_SILENCE: Duration = Duration::from_millis(4250);

/// What the changed calls of `roots` break, together with the calls that are `skipped` already. Each
/// finding belongs to one of the `versions`.
pub(super) async fn compare_moved_calls(
    revisions: Revisions<'_>,
    roots: Vec<(NamedRoot, RootCalls<'_>)>,
    versions: &VersionChanges,
    mut skipped: Vec<SkippedCall>,
) -> Impacts {
    let (remote, local): (Vec<_>, Vec<_>) = roots.into_iter().partition(|(root, calls)| {
        !calls.entries.moved.is_empty() || calls.needed_source(&root.module, revisions).is_some()
    });
    for (root, calls) in local {
        skipped.extend(calls.changed_calls(&root.module, revisions).skipped);
    }
    if remote.is_empty() {
        return find_impacts(revisions.search.context, &[], skipped);
    }

    let context = &revisions.search.context.without_network_mirror_option();
    let (roots, calls): (Vec<_>, Vec<_>) = remote.into_iter().unzip();
    let sources = match SourcePool::for_roots(context, &roots, FetchRules::RESOLVE) {
        Ok(sources) => sources,
        Err(error) => {
            error.context("cannot download the changed modules").warn();
            for (root, calls) in roots.iter().zip(&calls) {
                skipped.extend(skip_all(&root.module, calls, revisions));
            }
            return find_impacts(context, &[], skipped);
        }
    };

    let roots = sources.attach(roots);
    let mut downloads = Downloads::default();
    let cache = context.writable_cache();
    for root in &roots {
        downloads.loaders.entry(root.source_id).or_insert_with(|| {
            CachedPackageLoader::new(root.module_resolver, cache.as_ref(), &context.temp_dir(), 1)
        });
    }

    let reading = roots.iter().zip(calls);
    let reading =
        reading.map(|(root, calls)| downloads.moved_calls(root, calls, revisions, versions));

    let mut moved = Vec::new();
    for (own_moved, own_skipped) in join_all(reading).await {
        moved.extend(own_moved);
        skipped.extend(own_skipped);
    }
    find_impacts(context, &moved, skipped)
}

/// The changed calls of a root module for which nothing can be downloaded.
fn skip_all(
    root: &RootModule,
    calls: &RootCalls<'_>,
    revisions: Revisions<'_>,
) -> Vec<SkippedCall> {
    let mut changed = calls.changed_calls(root, revisions);
    for (call, ..) in &changed.moved {
        changed.skipped.push(calls.skip_call(call, SkipReason::NewVersionNotRead));
    }
    changed.skipped
}

/// The line of the report for `entry` in the root module `root`. If its call comes from another package
/// or root module, that is the line which adds the new release.
fn find_change<'v>(
    versions: &'v VersionChanges,
    root: &str,
    entry: &MovedEntry,
) -> Option<&'v VersionChange> {
    let VersionChange { package, old, new, .. } = &entry.change;
    let own = versions.0.iter().filter(|(change, details)| {
        change.new == *new && change.package == *package && details.roots.contains(root)
    });

    let fitting =
        own.map(|(change, _)| change).filter(|change| change.old.is_none() || change.old == *old);
    fitting.max_by_key(|change| (change.old.is_some(), change.content.is_none()))
}

/// Gets each release once. The files exist as long as this value.
#[derive(Default)]
struct Downloads<'s> {
    loaders: BTreeMap<SourceId, CachedPackageLoader<'s>>,
    /// By the whole lock entry, since each has to match.
    modules: SingleFlightCache<(SourceId, LockedModule), Result<Arc<ModuleFiles>, Diagnostic>>,
    silence: SilenceWatch,
}

impl Downloads<'_> {
    /// The changed calls of `root` with their releases, and those that cannot be compared.
    async fn moved_calls<'r>(
        &self,
        root: &'r ConfiguredRoot<'_>,
        mut calls: RootCalls<'_>,
        revisions: Revisions<'_>,
        versions: &VersionChanges,
    ) -> (Vec<MovedCall<'r>>, Vec<SkippedCall>) {
        if let Some(source) = calls.needed_source(&root.module, revisions).cloned()
            && let Some(locked) = find_lock_entry(&calls.lock, &source)
            && let Some(files) = self.files(root, &source, locked).await
            && let Some(walk) = &mut calls.walk
        {
            let package = Some(files.package.dir().to_owned());
            let dir = fs::to_slash_string(&files.dir);
            walk.resolve_call(&source.key, package, dir, locked.version.clone());
            calls.calls.extend(walk.advance());
        }

        let mut changed = calls.changed_calls(&root.module, revisions);
        let mut moved = Vec::new();
        for (call, name, entry) in changed.moved {
            match find_change(versions, &calls.name, entry) {
                Some(change) => moved.push(self.moved_call(root, call, name, entry, change)),
                None => changed.skipped.push(calls.skip_call(&call, SkipReason::OtherSource)),
            }
        }
        (join_all(moved).await, changed.skipped)
    }

    async fn moved_call<'r>(
        &self,
        root: &'r ConfiguredRoot<'_>,
        call: UnresolvedCall,
        name: String,
        entry: &MovedEntry,
        change: &VersionChange,
    ) -> MovedCall<'r> {
        let old = async {
            let source = ModuleSource::parse(entry.old.source.as_str(), root.module.tool).ok()?;
            let call = UnresolvedCall { source, constraints: None, ..call.clone() };
            if change.content.is_none() {
                return self.files(root, &call, &entry.old).await;
            }

            // The report says already that this release has moved, so a mismatch needs no warning.
            let read = self.read(root, &call, &entry.old).await;
            read.inspect_err(|error| tracing::info!("{}", with_causes(error))).ok()
        };
        let (old, new) = join(old, self.files(root, &call, &entry.new)).await;

        let locks = read_locks_leniently(&root.module).unwrap_or_default().providers;
        let providers =
            locks.into_iter().map(|(addr, lock)| (addr, lock.version.clone())).collect();
        MovedCall {
            change: change.clone(),
            root: &root.module,
            root_name: root.name.as_deref(),
            call,
            name,
            old,
            new,
            providers,
        }
    }

    /// Like [`Self::read`], but reports the error.
    async fn files(
        &self,
        root: &ConfiguredRoot<'_>,
        call: &UnresolvedCall,
        locked: &LockedModule,
    ) -> Option<Arc<ModuleFiles>> {
        match self.read(root, call, locked).await {
            Ok(files) => return Some(files),
            // Unlike an outage, a package that differs from its lock entry needs a look.
            Err(error) if error.kind() == ErrorKind::Verification => error.warn(),
            Err(error) => tracing::info!("{}", with_causes(&error)),
        }
        None
    }

    async fn read(
        &self,
        root: &ConfiguredRoot<'_>,
        call: &UnresolvedCall,
        locked: &LockedModule,
    ) -> Result<Arc<ModuleFiles>, Diagnostic> {
        let fetch = async || {
            let read =
                read_locked_module(&self.loaders[&root.source_id], call.clone(), locked.clone());
            let cause = match self.silence.run(MAX_SILENCE, Box::pin(read)).await {
                Some(Ok(files)) => return Ok(Arc::new(files)),
                Some(Err(error)) => Diagnostic::from(error),
                None => ErrorKind::Remote.error("its host does not answer"),
            };
            Err(cause.context(format!("cannot read {}", locked.label())))
        };

        let files = self.modules.get_or_init((root.source_id, locked.clone()), fetch).await;
        Result::clone(&files)
    }
}
