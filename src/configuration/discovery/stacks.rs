//! The step of the search that reads Terragrunt stacks, and finds the templates from which they
//! generate their units and nested stacks.
//!
//! A template looks like a unit or a stack, but Terragrunt runs only in its copies.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use provender_foundation::task::parallel_map;

use crate::discovery::classification::{ClassifiedDirectory, DirectoryRole, RootModuleReason};
use crate::discovery::entries::list_dir;
use crate::discovery::error::{SkippedDirectory, UngeneratedStack};
use crate::discovery::walk::{DiscoveryWalk, display_name};
use crate::terragrunt::{
    GENERATED_UNITS_DIR, GenerationStatus, STACK_LOCKS_DIR, Stack, has_stack_file, unused_lock_dirs,
};

impl DiscoveryWalk<'_> {
    /// Returns the directories that Terragrunt stacks use as templates. For each other stack,
    /// records whether its units are generated and up to date.
    pub(super) fn check_stacks(&mut self) -> StackTemplates {
        let stacks = self.read_stacks(&self.stack_dirs);
        let removed = self.skip_removed_members(&stacks);
        let excluded = self.read_stacks(&self.find_excluded_stacks());
        let all: Vec<_> = stacks.iter().chain(&excluded).collect();
        let templates = StackTemplates::find(&all, |dir, copy| self.read_stack(dir, copy));

        for (relative, found) in self.stack_dirs.clone().iter().zip(stacks) {
            if !self.excludes(&relative.join(GENERATED_UNITS_DIR))
                && templates.stack_of(&found.real).is_none()
                && !removed.contains(&found.real)
            {
                self.used_templates.extend(found.stack.templates());
                self.check_stack(relative, found, &removed);
            }
        }

        templates
    }

    /// The names of the templates of units and stacks for which the search has found no copy.
    pub(super) fn unchecked_templates(
        &self,
        templates: &StackTemplates,
        directories: &[ClassifiedDirectory],
    ) -> Vec<String> {
        let real = |name: &String| self.real_top.join(name);
        let (mut skipped, mut found): (Vec<_>, Vec<_>) = self
            .stack_dirs
            .iter()
            .map(|dir| display_name(dir))
            .partition(|name| templates.stack_of(&real(name)).is_some());

        for ClassifiedDirectory { name, role } in directories {
            let names =
                if matches!(role, DirectoryRole::Template(_)) { &mut skipped } else { &mut found };
            names.push(name.clone());
        }

        let found: BTreeSet<_> = found.iter().map(real).collect();
        let mut copied = BTreeSet::new();
        for template in &self.used_templates {
            let below = template.copy.iter().flat_map(|copy| found.range(copy.clone()..));
            copied.extend(below.map_while(|dir| template.original_of(dir)));
        }

        skipped.retain(|name| !copied.contains(&real(name)));
        skipped
    }

    /// Leaves out the generated directories that their stack no longer names, which Terragrunt does
    /// not delete. Returns their real paths.
    fn skip_removed_members(&mut self, stacks: &[FoundStack]) -> Vec<PathBuf> {
        let mut removed = BTreeSet::new();
        for found in stacks {
            let Some(members) = found.stack.member_dirs().filter(|dirs| !dirs.is_empty()) else {
                continue;
            };
            let members: BTreeSet<_> = members.into_iter().collect();
            let generated = found.real.join(GENERATED_UNITS_DIR);
            let is_removed = |dir: &Path| {
                dir.starts_with(&generated) && !dir.ancestors().any(|dir| members.contains(dir))
            };

            let units = self.to_read.extract_if(.., |(queued, ..)| is_removed(&queued.real));
            removed.extend(units.map(|(queued, ..)| queued.real));
            removed.extend(
                stacks.iter().map(|nested| &nested.real).filter(|dir| is_removed(dir)).cloned(),
            );
        }

        let outermost = removed
            .iter()
            .filter(|dir| !dir.ancestors().skip(1).any(|parent| removed.contains(parent)));
        let names = outermost.flat_map(|dir| dir.strip_prefix(&self.real_top)).map(display_name);
        self.found.skipped.extend(names.map(SkippedDirectory::RemovedMember));
        removed.into_iter().collect()
    }

    /// Records a stack whose units are missing or out of date. For an up-to-date stack, records the
    /// lock files that no unit uses.
    fn check_stack(&mut self, relative: &Path, found: FoundStack, removed: &[PathBuf]) {
        match found.stack.generation() {
            state @ (GenerationStatus::Missing | GenerationStatus::Stale) => {
                let templates =
                    StackTemplates::find(&[&found], |dir, copy| self.read_stack(dir, copy));
                self.found.ungenerated.push(UngeneratedStack {
                    templates: templates.0.into_keys().collect(),
                    has_lock_files: has_lock_files(&found.real),
                    is_stale: state == GenerationStatus::Stale,
                    name: found.name,
                    dir: found.real,
                });
            }
            GenerationStatus::Current => {
                let unused = unused_lock_dirs(&found.real, removed).into_iter();
                let names = unused.map(|unused| display_name(&relative.join(unused)));
                self.found.skipped.extend(names.map(SkippedDirectory::UnusedLocks));
            }
        }
    }

    /// The stacks in excluded directories, relative to the searched directory. Excluding a stack
    /// must not turn its templates into units.
    fn find_excluded_stacks(&self) -> Vec<PathBuf> {
        let has_units =
            self.to_read.iter().any(|(.., entries)| entries.marker == Some(RootModuleReason::Unit));
        if !has_units && self.stack_dirs.is_empty() {
            return Vec::new();
        }

        let mut stacks = Vec::new();
        let mut pending = self.excluded_dirs.clone();
        for _ in 0..self.limit {
            let Some(relative) = pending.pop() else { break };

            // A directory may be excluded because it cannot be read.
            let Ok(entries) = list_dir(&self.real_top.join(&relative)) else { continue };
            pending.extend(entries.dirs.iter().map(|name| relative.join(name)));
            stacks.extend(entries.has_stack_file.then_some(relative));
        }

        stacks.sort();
        stacks
    }

    fn read_stacks(&self, dirs: &[PathBuf]) -> Vec<FoundStack> {
        parallel_map(dirs, |relative| {
            let real: PathBuf = self.real_top.iter().chain(relative).collect();
            FoundStack { name: display_name(relative), stack: self.read_stack(&real, &real), real }
        })
    }

    fn read_stack(&self, dir: &Path, run_dir: &Path) -> Stack {
        // A template may be anywhere. Read only the searched repository, or a stack could expose
        // other files of this machine (promise 5).
        let owner = if dir.starts_with(&self.real_top) { dir } else { &self.real_top };
        let repository = self.repository_of(owner, self.search.tool.clone());
        Stack::read(dir, run_dir, repository, &self.search.unit_environment)
    }
}

/// The real path of each template, with the name of the first stack that leads to it.
#[derive(Default)]
pub(super) struct StackTemplates(BTreeMap<PathBuf, String>);

/// A directory with a stack file.
struct FoundStack {
    /// The stack's directory, relative to the searched directory.
    name: String,
    /// The stack's directory, with symlinks resolved.
    real: PathBuf,
    stack: Stack,
}

impl StackTemplates {
    /// Follows the sources of `stacks`, whether they are generated or not. `read` reads the stack
    /// in a template, given the path of the template's generated copy. Blocks the thread.
    fn find(stacks: &[&FoundStack], read: impl Fn(&Path, &Path) -> Stack) -> Self {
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
