//! Terragrunt stacks: whether they are generated, and where their units' lock files are kept.
//!
//! `stack generate` replaces the units with their lock files, and git ignores them
//! (facts/new-versions 2.4). So the lock files of `.terragrunt-stack/a/.terragrunt-stack/b` are kept
//! in `.provender-locks/a/b`, beside the outermost stack file.

use std::path::{Path, PathBuf};

use provender_foundation::fs::{self, ReadRoot, RootedPath, WalkLimits};
use provender_foundation::hcl::with_large_stack;

use crate::eval::EvalError;
use crate::lockfile::{LOCK_FILE_NAME, MODULE_LOCK_NAME};
use crate::scan::{Expressions, TerragruntFile};
use crate::terragrunt::environment::UnitEnvironment;
use crate::terragrunt::file_names::{GENERATED_UNITS_DIR, STACK_FILE, unit_file};
use crate::terragrunt::scope::{Scope, UnitContext};

/// The directory beside a stack file with the lock files of its generated units.
pub const STACK_LOCKS_DIR: &str = ".provender-locks";

/// The directory for the lock files of the unit in `dir`, if a stack has generated that. Blocks.
pub fn stack_lock_dir(dir: &Path) -> Option<RootedPath> {
    let dir = fs::canonicalize(dir).ok()?;
    let generated = dir.ancestors().filter(|dir| dir.ends_with(GENERATED_UNITS_DIR));
    let stack = generated.filter_map(Path::parent).filter(|dir| has_stack_file(dir)).last()?;

    let names = dir.strip_prefix(stack).ok()?.iter().filter(|name| *name != GENERATED_UNITS_DIR);
    Some(RootedPath::new(stack).join(STACK_LOCKS_DIR).join(names.collect::<PathBuf>()))
}

/// Whether `dir` is a Terragrunt stack.
pub fn has_stack_file(dir: &Path) -> bool {
    dir.join(STACK_FILE).is_file()
}

/// Whether all units and stacks that the stack in `dir` names exist. For those that cannot be
/// computed, the directory of generated units has to. Blocks.
pub(crate) fn is_generated(
    dir: &Path,
    repository: &ReadRoot,
    environment: &UnitEnvironment,
) -> bool {
    let read = || {
        let dir = fs::real_path(dir).ok()?;
        let file = TerragruntFile::read(&dir.join(STACK_FILE), repository).ok()?;
        let context = UnitContext::new(&dir, repository, environment);
        let scope = Scope::new(&context, file.into());

        let members = scope.file.members.iter();
        let mut dirs: Vec<_> =
            members.map(|(name, block)| member_dir(&scope, name, block)).collect();
        if !scope.file.includes.is_empty() {
            dirs.push(Err(EvalError::Unsupported("an included stack file")));
        }
        Some(dirs)
    };

    let has_units_dir = dir.join(GENERATED_UNITS_DIR).is_dir();
    let Ok(Some(members)) = with_large_stack(read) else { return has_units_dir };
    members.into_iter().all(|member| match member {
        Ok(Some(path)) => dir.join(path).is_dir(),
        Ok(None) => true,
        Err(_) => has_units_dir,
    })
}

/// Where a `unit` or `stack` block is generated, relative to the stack; `None` if it is disabled.
fn member_dir(
    scope: &Scope<'_>,
    name: &str,
    block: &Expressions,
) -> Result<Option<PathBuf>, EvalError> {
    let argument = |argument| scope.text(name, block, argument, 0);
    if argument("enabled")?.as_deref() == Some("false") {
        return Ok(None);
    }

    let path = argument("path")?.ok_or_else(|| EvalError::invalid("`path` is missing"))?;
    let is_beside = argument("no_dot_terragrunt_stack")?.as_deref() == Some("true");
    Ok(Some(Path::new(if is_beside { "" } else { GENERATED_UNITS_DIR }).join(&*path)))
}

/// The directories with lock files that the generated stack in `dir` has no unit for, relative to
/// `dir`. Blocks.
pub(crate) fn unused_lock_dirs(dir: &Path) -> Vec<PathBuf> {
    let entries = fs::walk(&dir.join(STACK_LOCKS_DIR), WalkLimits::default()).flatten();
    let files = entries.filter(|entry| {
        [LOCK_FILE_NAME, MODULE_LOCK_NAME].iter().any(|name| entry.file_name() == *name)
    });

    let mut units: Vec<_> =
        files.filter_map(|file| file.relative_path().parent().map(Path::to_owned)).collect();
    units.dedup();
    units.retain(|unit| !has_unit(&dir.join(GENERATED_UNITS_DIR), unit));
    units.into_iter().map(|unit| Path::new(STACK_LOCKS_DIR).join(unit)).collect()
}

/// Whether `path` leads from `dir` to a unit, through any nested stacks.
fn has_unit(dir: &Path, path: &Path) -> bool {
    let mut names = path.iter();
    let Some(first) = names.next() else { return unit_file(dir).is_some() };

    let next = [dir.join(first), dir.join(GENERATED_UNITS_DIR).join(first)];
    next.iter().any(|next| next.is_dir() && has_unit(next, names.as_path()))
}
