//! Reads the directories of a walk, each once and in parallel.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::path::PathBuf;
use std::sync::Arc;

use parking_lot::Mutex;

use provender_foundation::address::{CallKey, Tool};
use provender_foundation::diagnostic::ErrorKind;
use provender_foundation::fs::ReadRoot;
use provender_foundation::task::parallel_map;

use crate::module_call_error::ModuleCallErrorKind;
use crate::scan::{ModuleKind, ParsedModule, ScanError};

#[derive(Debug)]
pub(super) struct ModuleToRead {
    pub(super) key: CallKey,
    pub(super) dir: PathBuf,
    pub(super) read_root: Option<ReadRoot>,
    /// Whether `dir` is in a downloaded package that other root modules may read at the same path.
    pub(super) is_shared: bool,
}

/// A directory, its read root, and the tool for which it is read.
type CacheKey = (PathBuf, Option<ReadRoot>, Tool);

impl ModuleToRead {
    fn cache_key(&self, tool: Tool) -> CacheKey {
        (self.dir.clone(), self.read_root.clone(), tool)
    }
}

/// A cache of the parsed modules in downloaded packages. All walks with a clone share it.
#[derive(Debug, Clone, Default)]
pub struct ParsedPackages(Arc<Mutex<BTreeMap<CacheKey, Arc<ParsedModule>>>>);

#[derive(Debug, Default)]
pub(super) struct ModuleReader {
    /// The parsed modules. An unreadable directory has the key of the call that reported the error.
    modules: BTreeMap<CacheKey, Result<Arc<ParsedModule>, CallKey>>,
    pub(super) packages: Option<ParsedPackages>,
}

impl ModuleReader {
    /// Returns the modules in the order of their calls.
    pub(super) fn read<'w>(
        &mut self,
        requests: impl Iterator<Item = &'w ModuleToRead>,
        tool: Tool,
    ) -> Vec<Result<Arc<ParsedModule>, ModuleCallErrorKind>> {
        let requests: Vec<_> = requests.collect();
        let mut errors = self.read_new(&requests, tool);

        let modules = requests.iter().map(|request| {
            if let Some(error) = errors.remove(&request.key) {
                return Err(error.into());
            }

            self.modules[&request.cache_key(tool)].clone().map_err(|key| {
                let message =
                    format!("its directory cannot be read; see the error for module `{key}`");
                ErrorKind::Local.error(message).into()
            })
        });
        modules.collect()
    }

    /// Parses the directories that this walk has not read yet. Returns each error under the key of
    /// the first call that needs the directory.
    fn read_new(&mut self, requests: &[&ModuleToRead], tool: Tool) -> BTreeMap<CallKey, ScanError> {
        let mut new = Vec::new();
        for &request in requests {
            if let Entry::Vacant(entry) = self.modules.entry(request.cache_key(tool)) {
                let packages = self.packages.as_ref();
                let shared = packages.and_then(|all| all.0.lock().get(entry.key()).cloned());
                if shared.is_none() {
                    new.push(request);
                }
                entry.insert(shared.ok_or_else(|| request.key.clone()));
            }
        }

        let results = parallel_map(&new, |request| {
            ParsedModule::read(&request.dir, request.read_root.as_ref(), tool, ModuleKind::Child)
        });

        let mut errors = BTreeMap::new();
        for (request, result) in new.into_iter().zip(results) {
            match result {
                Ok(module) => self.insert(request, tool, Arc::new(module)),
                Err(error) => {
                    errors.insert(request.key.clone(), error);
                }
            }
        }
        errors
    }

    fn insert(&mut self, request: &ModuleToRead, tool: Tool, module: Arc<ParsedModule>) {
        if request.is_shared
            && let Some(packages) = &self.packages
        {
            packages.0.lock().insert(request.cache_key(tool), Arc::clone(&module));
        }

        self.modules.insert(request.cache_key(tool), Ok(module));
    }
}
