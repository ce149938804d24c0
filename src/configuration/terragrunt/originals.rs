//! Traces the files of generated units back to their local templates.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use provender_foundation::fs::ReadRoot;
use provender_foundation::hcl::MAX_CONFIG_BYTES;

use crate::terragrunt::environment::UnitEnvironment;
use crate::terragrunt::stack::{Stack, Template, has_stack_file};

/// Finds the originals of generated files. Reads each stack once.
#[derive(Default)]
pub struct TemplateOriginals(RefCell<BTreeMap<PathBuf, Vec<Template>>>);

impl TemplateOriginals {
    /// Traces the canonical path `file` back through stack templates. Returns `file`, then the
    /// template file of which it is an unchanged copy, then the original of that file, and so on.
    /// Blocks the thread.
    pub fn trace(
        &self,
        file: PathBuf,
        repository: &ReadRoot,
        environment: &UnitEnvironment,
    ) -> Vec<PathBuf> {
        let mut files = Vec::new();
        let mut next = Some(file);

        while let Some(file) = next.filter(|file| !files.contains(file)) {
            next = self.original(&file, repository, environment);
            files.push(file);
        }
        files
    }

    fn original(
        &self,
        file: &Path,
        repository: &ReadRoot,
        environment: &UnitEnvironment,
    ) -> Option<PathBuf> {
        let read = |path: &Path| repository.read_capped(path, MAX_CONFIG_BYTES).ok();
        let is_equal = |path: &Path| read(path).is_some_and(|text| Some(text) == read(file));
        let mut stacks = self.0.borrow_mut();

        file.ancestors().skip(1).filter(|dir| has_stack_file(dir)).find_map(|dir| {
            let templates = stacks.entry(dir.to_owned()).or_insert_with(|| {
                Stack::read(dir, dir, repository.clone(), environment).templates().collect()
            });

            // Accept only originals inside the repository. The caller may edit them, so a stack
            // could otherwise direct a write anywhere (promise 2).
            let originals = templates.iter().filter_map(|template| template.original_of(file));
            let mut resolved = originals.flat_map(|path| repository.resolve(&path));
            resolved.find(|path| !repository.is_denied(path) && is_equal(path))
        })
    }
}
