//! Reads the directories of a walk, each once and in parallel.

use std::collections::BTreeMap;
use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::sync::Arc;
use std::thread::{self, ScopedJoinHandle};

use crate::address::{CallKey, Tool};
use crate::config::module_problem::ModuleProblem;
use crate::config::scan::{ModuleKind, ParsedModule};
use crate::disk::Boundary;
use crate::document::spawn_deep;
use crate::failure::ExitCode;

#[derive(Debug)]
pub(super) struct Wanted {
    pub(super) key: CallKey,
    pub(super) dir: PathBuf,
    /// The boundary for reading it.
    pub(super) within: Option<Boundary>,
}

/// A directory, and the boundary for reading it.
type Place = (PathBuf, Option<Boundary>);

/// Parsed modules by directory. If a directory cannot be read, the key of the call that reported
/// it.
#[derive(Debug, Default)]
pub(super) struct ModuleReader {
    modules: BTreeMap<Place, Result<Arc<ParsedModule>, CallKey>>,
}

impl ModuleReader {
    /// Returns the modules in the order of their calls.
    pub(super) fn read<'w>(
        &mut self,
        wanted: impl Iterator<Item = &'w Wanted>,
        tool: Tool,
    ) -> Vec<Result<Arc<ParsedModule>, ModuleProblem>> {
        let place = |it: &Wanted| (it.dir.clone(), it.within.clone());
        let wanted: Vec<_> = wanted.map(|it| (it, place(it))).collect();
        let mut new: Vec<&Place> = wanted.iter().map(|(_, place)| place).collect();
        new.retain(|place| !self.modules.contains_key(*place));
        new.sort();
        new.dedup();
        let parse = |(dir, within): &&Place| {
            let read = ParsedModule::read(dir, within.as_ref(), tool, ModuleKind::Called);
            read.map_err(ModuleProblem::from)
        };
        let parsed = in_parallel(&new, parse);
        let mut parsed: BTreeMap<&Place, _> = new.into_iter().zip(parsed).collect();
        let modules = wanted.iter().map(|(wanted, place)| {
            let module = match parsed.remove(place) {
                Some(Ok(module)) => Ok(Arc::new(module)),
                Some(Err(error)) => {
                    self.modules.insert(place.clone(), Err(wanted.key.clone()));
                    return Err(error);
                }
                None => Err(wanted.key.clone()),
            };
            let module = self.modules.entry(place.clone()).or_insert(module);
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
pub(super) fn in_parallel<T: Sync, R: Send>(items: &[T], work: impl Fn(&T) -> R + Sync) -> Vec<R> {
    let workers = thread::available_parallelism().map_or(1, NonZeroUsize::get);
    let each = items.len().div_ceil(workers).max(1);
    thread::scope(|scope| {
        let all_of = |part: &[T]| part.iter().map(&work).collect::<Vec<R>>();
        let start = |part| (part, spawn_deep(scope, move || all_of(part)).ok());
        let parts: Vec<_> = items.chunks(each).map(start).collect();
        let mut results = Vec::new();
        for (part, worker) in parts {
            results.extend(match worker.map(ScopedJoinHandle::join) {
                Some(Ok(results)) => results,
                Some(Err(panic)) => std::panic::resume_unwind(panic),
                // The system cannot start another thread.
                None => all_of(part),
            });
        }
        results
    })
}
