//! The directories from which Terragrunt stacks generate their units and nested stacks.
//!
//! A template looks like a unit or a stack, but Terragrunt runs only in its copies.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::path::{Path, PathBuf};

use crate::terragrunt::{STACK_LOCKS_DIR, Stack, has_stack_file};

/// The real path of each template, with the name of the first stack that leads to it.
#[derive(Default)]
pub(super) struct StackTemplates(BTreeMap<PathBuf, String>);

/// A directory with a stack file.
pub(super) struct FoundStack {
    /// The stack's directory, relative to the searched directory.
    pub(super) name: String,
    /// The stack's directory, with symlinks resolved.
    pub(super) real: PathBuf,
    pub(super) stack: Stack,
}

impl FoundStack {
    pub(super) fn has_lock_files(&self) -> bool {
        has_lock_files(&self.real)
    }
}

impl StackTemplates {
    /// Follows the sources of `stacks`, whether they are generated or not. `read` reads the stack
    /// in a template, given the path of the template's generated copy. Blocks the thread.
    pub(super) fn find(stacks: &[&FoundStack], read: impl Fn(&Path, &Path) -> Stack) -> Self {
        let mut named = Self::default();
        for found in stacks {
            named
                .0
                .extend(found.stack.templates().map(|template| (template.dir, found.name.clone())));
        }

        // Start at the stacks that are not templates of other stacks. Otherwise, stacks that refer
        // to each other would all count as templates and escape the search.
        let mut templates = Self::default();
        for found in stacks.iter().filter(|found| named.stack_of(&found.real).is_none()) {
            let mut pending: Vec<_> = found.stack.templates().collect();

            while let Some(template) = pending.pop() {
                let Entry::Vacant(entry) = templates.0.entry(template.dir.clone()) else {
                    continue;
                };
                entry.insert(found.name.clone());

                if has_stack_file(&template.dir) {
                    let run_dir = template.copy.as_ref().unwrap_or(&template.dir);
                    pending.extend(read(&template.dir, run_dir).templates());
                }
            }
        }

        templates
    }

    pub(super) fn into_dirs(self) -> Vec<PathBuf> {
        self.0.into_keys().collect()
    }

    /// The name of the stack that uses the directory `real` as a template, or as part of one.
    /// `None` inside a stack that has its own lock files, since that stack is run in place. Blocks
    /// the thread.
    pub(super) fn stack_of(&self, real: &Path) -> Option<&String> {
        let (template, stack) = real.ancestors().find_map(|dir| self.0.get_key_value(dir))?;
        let mut parents = real.ancestors().take_while(|dir| dir.starts_with(template));
        (!parents.any(has_lock_files)).then_some(stack)
    }
}

fn has_lock_files(stack: &Path) -> bool {
    stack.join(STACK_LOCKS_DIR).symlink_metadata().is_ok()
}
