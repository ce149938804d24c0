//! Reads the directories of a walk, each once and in parallel.

use std::collections::BTreeMap;
use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::sync::Arc;
use std::thread::{self, ScopedJoinHandle};

use crate::address::{CallKey, Tool};
use crate::configuration::module_call_error::ModuleCallErrorKind;
use crate::configuration::scan::{ModuleKind, ParsedModule};
use crate::diagnostic::ExitCode;
use crate::fs::ReadRoot;
use crate::hcl::spawn_with_large_stack;

#[derive(Debug)]
pub(super) struct ReadRequest {
    pub(super) key: CallKey,
    pub(super) dir: PathBuf,
    pub(super) read_root: Option<ReadRoot>,
}

/// A directory and its read root.
type CacheKey = (PathBuf, Option<ReadRoot>);

/// Parsed modules by directory. If a directory cannot be read, the key of the call that reported
/// it.
#[derive(Debug, Default)]
pub(super) struct ModuleReader {
    modules: BTreeMap<CacheKey, Result<Arc<ParsedModule>, CallKey>>,
}

impl ModuleReader {
    /// Returns the modules in the order of their calls.
    pub(super) fn read<'w>(
        &mut self,
        requests: impl Iterator<Item = &'w ReadRequest>,
        tool: Tool,
    ) -> Vec<Result<Arc<ParsedModule>, ModuleCallErrorKind>> {
        let cache_key = |it: &ReadRequest| (it.dir.clone(), it.read_root.clone());
        let requests: Vec<_> = requests.map(|it| (it, cache_key(it))).collect();
        let mut new: Vec<&CacheKey> = requests.iter().map(|(_, cache_key)| cache_key).collect();
        new.retain(|cache_key| !self.modules.contains_key(*cache_key));
        new.sort();
        new.dedup();
        let parse = |(dir, read_root): &&CacheKey| {
            let read = ParsedModule::read(dir, read_root.as_ref(), tool, ModuleKind::Child);
            read.map_err(ModuleCallErrorKind::from)
        };
        let parsed = parallel_map(&new, parse);
        let mut parsed: BTreeMap<&CacheKey, _> = new.into_iter().zip(parsed).collect();
        let modules = requests.iter().map(|(request, cache_key)| {
            let module = match parsed.remove(cache_key) {
                Some(Ok(module)) => Ok(Arc::new(module)),
                Some(Err(error)) => {
                    self.modules.insert(cache_key.clone(), Err(request.key.clone()));
                    return Err(error);
                }
                None => Err(request.key.clone()),
            };
            let module = self.modules.entry(cache_key.clone()).or_insert(module);
            module.clone().map_err(|key| {
                let message =
                    format!("its directory cannot be read; see the error for module `{key}`");
                ExitCode::Local.error(message).into()
            })
        });
        modules.collect()
    }
}

/// Runs recursive `work` on all items in parallel and returns the results in order.
pub(super) fn parallel_map<T: Sync, R: Send>(items: &[T], work: impl Fn(&T) -> R + Sync) -> Vec<R> {
    let workers = thread::available_parallelism().map_or(1, NonZeroUsize::get);
    let chunk_size = items.len().div_ceil(workers).max(1);
    thread::scope(|scope| {
        let map_chunk = |part: &[T]| part.iter().map(&work).collect::<Vec<R>>();
        let start = |part| (part, spawn_with_large_stack(scope, move || map_chunk(part)).ok());
        let parts: Vec<_> = items.chunks(chunk_size).map(start).collect();
        let mut results = Vec::new();
        for (part, worker) in parts {
            results.extend(match worker.map(ScopedJoinHandle::join) {
                Some(Ok(results)) => results,
                Some(Err(panic)) => std::panic::resume_unwind(panic),
                // The system cannot start another thread.
                None => map_chunk(part),
            });
        }
        results
    })
}
