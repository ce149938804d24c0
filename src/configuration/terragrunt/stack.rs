//! Terragrunt stacks: whether they are generated, and where their units' lock files are kept.
//!
//! `stack generate` replaces the units with their lock files, and git ignores them. So the lock
//! files of `.terragrunt-stack/a/.terragrunt-stack/b` are kept in
//! `.provender-locks/a/b`, beside the outermost stack file.

use std::path::{Path, PathBuf};

use provender_foundation::fs::{self, ReadRoot, RootedPath, WalkLimits};
use provender_foundation::task::with_large_stack;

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

/// How far the units of a stack match its file.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Generation {
    Missing,
    /// The file is newer than a unit. A restored cache can cause that, too.
    MayBeStale,
    Current,
}

/// Looks for all units and stacks that the stack in `dir` names. The directory of generated units
/// stands in for those that cannot be computed. Blocks.
pub(crate) fn find_generation(
    dir: &Path,
    repository: &ReadRoot,
    environment: &UnitEnvironment,
) -> Generation {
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

    let modified = |path: PathBuf| path.metadata().and_then(|metadata| metadata.modified()).ok();
    let edited = modified(dir.join(STACK_FILE));

    let has_units_dir = dir.join(GENERATED_UNITS_DIR).is_dir();
    let of_unknown = if has_units_dir { Generation::Current } else { Generation::Missing };
    let Ok(Some(members)) = with_large_stack(read) else { return of_unknown };

    let states = members.into_iter().map(|member| match member {
        Ok(Some(path)) => match modified(dir.join(path)) {
            None => Generation::Missing,
            generated if generated < edited => Generation::MayBeStale,
            Some(_) => Generation::Current,
        },
        Ok(None) => Generation::Current,
        Err(_) => of_unknown,
    });
    states.min().unwrap_or(Generation::Current)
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
