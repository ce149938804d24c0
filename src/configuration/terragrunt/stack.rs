//! Terragrunt stacks: whether they are generated, from which templates, and where their units' lock
//! files are kept.
//!
//! `stack generate` replaces the units with their lock files, and git ignores them. So the lock
//! files of `.terragrunt-stack/a/.terragrunt-stack/b` are kept in
//! `.provender-locks/a/b`, beside the outermost stack file.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use provender_foundation::address::Tool;
use provender_foundation::fs::{self, ConfinedPath, ReadRoot, WalkLimits};
use provender_foundation::hcl::MAX_CONFIG_BYTES;
use provender_foundation::task::with_large_stack;

use crate::eval::EvalError;
use crate::lockfile::{LOCK_FILE_NAME, MODULE_LOCK_NAME};
use crate::scan::TerragruntFile;
use crate::terragrunt::environment::UnitEnvironment;
use crate::terragrunt::file_names::{
    GENERATED_UNITS_DIR, STACK_AUTOINCLUDE_FILE, STACK_FILE, unit_file,
};
use crate::terragrunt::member::{StackMember, added_members, read_members};
use crate::terragrunt::scope::{Scope, UnitContext};
use crate::terragrunt::source::UnitSource;
use crate::terragrunt::template::{GeneratedCopy, GenerationStatus};

/// The directory beside a stack file with the lock files of its generated units.
pub const STACK_LOCKS_DIR: &str = ".provender-locks";

/// The directory for the lock files of the unit in `dir`, if a stack has generated the unit. Blocks
/// the thread.
pub fn stack_lock_dir(dir: &Path) -> Option<ConfinedPath> {
    let dir = fs::canonicalize(dir).ok()?;
    let stack = generating_stacks(&dir).last()?;

    let names = dir.strip_prefix(stack).ok()?.iter().filter(|name| *name != GENERATED_UNITS_DIR);
    Some(ConfinedPath::new(stack).join(STACK_LOCKS_DIR).join(names.collect::<PathBuf>()))
}

/// The stacks that have generated the real path `dir`, innermost first. Blocks the thread.
pub fn generating_stacks(dir: &Path) -> impl Iterator<Item = &Path> {
    let generated = dir.ancestors().filter(|dir| dir.ends_with(GENERATED_UNITS_DIR));
    generated.filter_map(Path::parent).filter(|dir| has_stack_file(dir))
}

/// Whether the generated units of the stack in `dir`, a canonical path, exist and are up to date.
/// Blocks the thread.
pub fn stack_generation(
    dir: &Path,
    repository: ReadRoot,
    environment: &UnitEnvironment,
) -> GenerationStatus {
    Stack::read(dir, dir, repository, environment).generation()
}

/// Whether `dir` is a Terragrunt stack.
pub fn has_stack_file(dir: &Path) -> bool {
    dir.join(STACK_FILE).is_file()
}

/// The units and stacks that a stack file names.
pub(crate) struct Stack {
    /// The directory of the file, with links resolved.
    dir: PathBuf,
    /// The directory in which Terragrunt reads the file: `dir`, or the copy of a template.
    run_dir: PathBuf,
    repository: ReadRoot,
    members: Vec<StackMember>,
    /// The members that `autoinclude` blocks add to nested stacks.
    added_members: Vec<StackMember>,
    /// The stack file, and the others that the members depend on, such as those with their `values`.
    inputs: Vec<PathBuf>,
}

/// A directory on this machine from which a stack generates a unit or a stack.
pub(crate) struct Template {
    /// The template's directory, with symlinks resolved.
    pub(crate) dir: PathBuf,
    /// The directory into which Terragrunt copies the template, if that can be computed.
    pub(crate) copy: Option<PathBuf>,
}

impl Template {
    /// The path in the template that `copied` is a copy of.
    pub(crate) fn original_of(&self, copied: &Path) -> Option<PathBuf> {
        Some(self.dir.join(copied.strip_prefix(self.copy.as_ref()?).ok()?))
    }
}

impl Stack {
    /// Reads the stack in `dir`, with sources that are relative to `run_dir`. Both paths must be
    /// absolute. Blocks the thread.
    pub(crate) fn read(
        dir: &Path,
        run_dir: &Path,
        repository: ReadRoot,
        environment: &UnitEnvironment,
    ) -> Self {
        // The tool is arbitrary, because both parse local sources alike.
        Self::read_for(Tool::Tofu, dir, run_dir, repository, environment)
    }

    /// Like [`Self::read`], with the remote sources as `tool` understands them.
    pub(crate) fn read_for(
        tool: Tool,
        dir: &Path,
        run_dir: &Path,
        repository: ReadRoot,
        environment: &UnitEnvironment,
    ) -> Self {
        let read = || {
            let file = TerragruntFile::read(&dir.join(STACK_FILE), &repository).ok()?;
            let context = UnitContext::new(run_dir, &repository, environment).into_stack();
            let scope = Scope::new(&context, file.into());

            let members = read_members(&scope, tool);
            let added = added_members(&scope, tool);

            // The autoinclude file is generated together with the units.
            let mut inputs = context.files_read();
            inputs.retain(|file| !file.ends_with(STACK_AUTOINCLUDE_FILE));
            inputs.push(dir.join(STACK_FILE));
            Some((members, added, inputs))
        };

        let (members, added_members, inputs) =
            with_large_stack(read).ok().flatten().unwrap_or_else(|| {
                let reason = EvalError::invalid("the stack file cannot be read");
                (vec![StackMember::unknown(reason)], Vec::new(), vec![dir.join(STACK_FILE)])
            });
        Self {
            dir: dir.to_owned(),
            run_dir: run_dir.to_owned(),
            repository,
            members,
            added_members,
            inputs,
        }
    }

    /// The templates that exist, except those of disabled blocks. Blocks the thread.
    pub(crate) fn templates(&self) -> impl Iterator<Item = Template> {
        self.members.iter().chain(&self.added_members).filter_map(|member| {
            let mut source = member.source.as_ref().ok()?.local_dir()?;
            if let Ok(inside) = source.strip_prefix(&self.run_dir) {
                source = self.dir.join(inside);
            }

            let dir = fs::canonicalize(&source).ok().filter(|dir| !self.dir.starts_with(dir))?;
            let copy = match &member.dir {
                Ok(Some(path)) => Some(fs::normalize_path(&self.run_dir.join(path))),
                Ok(None) => return None,
                Err(_) => None,
            };
            Some(Template { dir, copy })
        })
    }

    /// The sources, except those of disabled blocks. Each comes with the `TYPE.LABEL` of its block,
    /// unless its file cannot be read.
    pub(crate) fn sources(
        &self,
    ) -> impl Iterator<Item = (Option<&str>, &Result<UnitSource, EvalError>)> {
        let enabled = self.members.iter().filter(|member| !matches!(member.dir, Ok(None)));
        enabled.map(|member| (member.name.as_deref(), &member.source))
    }

    /// The name and the source of the block that generates the real path `dir`.
    pub(crate) fn member_at(&self, dir: &Path) -> Option<(&str, Option<&UnitSource>)> {
        let member = self.members.iter().find(|member| {
            matches!(&member.dir, Ok(Some(path)) if fs::normalize_path(&self.dir.join(path)) == dir)
        })?;
        Some((member.name.as_deref()?, member.source.as_ref().ok()))
    }

    /// Whether the real path `dir` is among what this stack generates.
    pub(crate) fn generates(&self, dir: &Path) -> bool {
        let paths = self.members.iter().filter_map(|member| member.dir.as_ref().ok()?.as_deref());
        let mut paths = paths.chain([Path::new(GENERATED_UNITS_DIR)]);
        paths.any(|path| dir.starts_with(fs::normalize_path(&self.dir.join(path))))
    }

    /// The worst status among the stack's generated units and stacks. Blocks the thread.
    pub(crate) fn generation(&self) -> GenerationStatus {
        let compare = || {
            let states = self.members.iter().map(|member| match &member.dir {
                Ok(Some(path)) => self.member_generation(member, path),
                Ok(None) => GenerationStatus::Current,
                Err(_) => self.unknown_member_generation(member),
            });
            states.min().unwrap_or(GenerationStatus::Current)
        };
        with_large_stack(compare).unwrap_or(GenerationStatus::Stale)
    }

    /// The real paths of all generated units and stacks; `None` if one is unknown or missing.
    /// Blocks the thread.
    pub(crate) fn member_dirs(&self) -> Option<Vec<PathBuf>> {
        let enabled = self
            .members
            .iter()
            .filter_map(|member| member.dir.as_ref().map(Option::as_ref).transpose());
        enabled.map(|path| fs::canonicalize(self.dir.join(path.ok()?)).ok()).collect()
    }

    fn member_generation(&self, member: &StackMember, path: &Path) -> GenerationStatus {
        let Some(copy) = GeneratedCopy::open(self.dir.join(path), &self.repository) else {
            let has_others = self.dir.join(GENERATED_UNITS_DIR).is_dir();
            return if has_others { GenerationStatus::Stale } else { GenerationStatus::Missing };
        };

        let is_known = !member.has_unknown_setting && member.template().is_some();
        let is_current = copy.has_content_of(member) && (is_known || copy.is_newer(&self.inputs));
        if is_current { GenerationStatus::Current } else { GenerationStatus::Stale }
    }

    /// Any generated directory may be that of a member whose path cannot be computed.
    fn unknown_member_generation(&self, member: &StackMember) -> GenerationStatus {
        let generated = self.dir.join(GENERATED_UNITS_DIR);
        if !generated.is_dir() {
            return GenerationStatus::Missing;
        }

        let template = member.template();
        let template = template.iter().flat_map(|dir| fs::walk(dir, WalkLimits::default()));
        let template: Vec<_> = template.flatten().map(|entry| entry.path().to_owned()).collect();

        let mut pending = vec![generated];
        while let Some(dir) = pending.pop() {
            if unit_file(&dir).is_none() && !has_stack_file(&dir) {
                let names = fs::file_names(&dir).unwrap_or_default();
                pending.extend(
                    names.iter().map(|name| dir.join(name)).filter(|dir| !dir.is_symlink()),
                );
            } else if let Some(copy) = GeneratedCopy::open(dir, &self.repository)
                && copy.is_newer(&self.inputs)
                && (copy.has_content_of(member) || (member.is_optional && copy.is_newer(&template)))
            {
                return GenerationStatus::Current;
            }
        }
        GenerationStatus::Stale
    }
}

/// The directories with lock files that the generated stack in `dir` has no unit for, relative to
/// `dir`. The units in `removed` do not count. Blocks the thread.
pub(crate) fn unused_lock_dirs(dir: &Path, removed: &[PathBuf]) -> Vec<PathBuf> {
    let entries = fs::walk(&dir.join(STACK_LOCKS_DIR), WalkLimits::default()).flatten();
    let files = entries.filter(|entry| {
        [LOCK_FILE_NAME, MODULE_LOCK_NAME].iter().any(|name| entry.file_name() == *name)
    });

    let mut units: Vec<_> =
        files.filter_map(|file| file.relative_path().parent().map(Path::to_owned)).collect();
    units.dedup();
    units.retain(|unit| !has_unit(&dir.join(GENERATED_UNITS_DIR), unit, removed));
    units.into_iter().map(|unit| Path::new(STACK_LOCKS_DIR).join(unit)).collect()
}

/// Whether `path` leads from `dir` to a unit, through any nested stacks.
fn has_unit(dir: &Path, path: &Path, removed: &[PathBuf]) -> bool {
    let mut names = path.iter();
    let Some(first) = names.next() else { return unit_file(dir).is_some() };

    let next = [dir.join(first), dir.join(GENERATED_UNITS_DIR).join(first)];
    next.iter().any(|next| {
        next.is_dir() && !removed.contains(next) && has_unit(next, names.as_path(), removed)
    })
}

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
