//! Finds the root modules and lock files that are verified.
//!
//! `lock_files` are the files of `--lock`. If there are any, they replace the run's root modules.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use provender_configuration::lockfile::{LOCK_FILE_NAME, MODULE_LOCK_NAME};
use provender_configuration::{
    DiscoveredRootModules, GENERATED_UNITS_DIR, RootModule, STACK_LOCKS_DIR, ToolChoice,
    UnitSource, UnresolvedCall, has_unit_file, is_working_copy,
};
use provender_foundation::address::DirPattern;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, ErrorScope, UserDisplay, shell};
use provender_foundation::fs::{self, ReadRoot, WalkLimits, real_path, to_slash_string};
use provender_foundation::hcl::MAX_HCL_BYTES;
use provender_packages::context::RunContext;
use provender_packages::module::start_walk;
use provender_packages::report::{VerifyReport, format_names};
use provender_settings::is_linked_worktree;

use crate::roots::{
    NamedRoot, SearchMode, has_entry, locate_lock_files, name_roots, new_search,
    requires_providers, run_search, select_root_modules,
};
use crate::verify::lock_file::LockFileLocation;

/// The lock files that `verify --registry` compares with the published packages.
pub(crate) struct PublishedTargets {
    /// The providers' lock files.
    pub(crate) locks: Vec<LockFileLocation>,
    /// The root modules that have a module lock.
    pub(crate) roots: Vec<NamedRoot>,
    /// The root modules that have no module lock.
    pub(crate) unlocked_roots: Vec<NamedRoot>,
    /// The errors for lock files that cannot be compared.
    pub(crate) failures: Vec<Diagnostic>,
    /// The names of the directories that are verified although the search has skipped them.
    pub(crate) hidden_roots: Vec<String>,
}

impl PublishedTargets {
    pub(super) async fn find(
        context: &RunContext<'_>,
        lock_files: &[PathBuf],
    ) -> Result<Self, Diagnostic> {
        let roots = if lock_files.is_empty() {
            named_roots(context).await?
        } else {
            roots_of_lock_files(context, lock_files)
        };
        Self::new(context, roots, None, lock_files).await
    }

    /// The lock files of the selected `roots`, and those that their `search` has skipped.
    pub(crate) async fn new(
        context: &RunContext<'_>,
        mut roots: Vec<NamedRoot>,
        mut search: Option<DiscoveredRootModules>,
        lock_files: &[PathBuf],
    ) -> Result<Self, Diagnostic> {
        let mut hidden_roots = Vec::new();
        let mut searched = context.settings.roots.clone();
        searched.retain(|dir| {
            lock_files.is_empty() && roots.iter().all(|root| root.module.dir != *dir)
        });
        searched.extend(context.settings.is_recursive.then(|| context.dir.clone()));

        for top in searched.iter().rev() {
            let hidden = find_hidden_roots(context, top, &roots, search.take()).await;
            let hidden = hidden.map_err(|error| explain_search_error(context, error))?;
            hidden_roots.extend(hidden.iter().filter_map(|root| root.name.clone()));
            roots.extend(hidden);
        }

        // The configuration comes from an unreviewed pull request, and could put the job's secrets
        // into a request (promise 5).
        for root in &mut roots {
            root.module.restrict_for_review();
        }

        let mut locks = if lock_files.is_empty() {
            expected_lock_files(&roots)
        } else {
            named_lock_files(context, lock_files)
        };
        locks.retain(|lock| !(lock.path.ends_with(MODULE_LOCK_NAME) && lock.path.exists()));

        let unlocked_roots = roots
            .extract_if(.., |root| !has_entry(&root.module.lock_files.modules.current))
            .collect();

        let mut failures = Vec::new();
        for root in roots.extract_if(.., |root| lacks_unit(&root.module)) {
            failures.push(missing_unit_error(root.name.as_deref().unwrap_or(".")));
        }

        Ok(Self { locks, roots, unlocked_roots, failures, hidden_roots })
    }
}

/// The root modules of the run.
pub(super) async fn named_roots(context: &RunContext<'_>) -> Result<Vec<NamedRoot>, Diagnostic> {
    let (found, _) = select_root_modules(context, SearchMode::Strict).await?;
    Ok(name_roots(context, &found).await)
}

/// Names the root modules among `unlocked` whose remote modules cannot be verified.
pub(super) fn note_unlocked_roots(context: &RunContext<'_>, unlocked: Vec<NamedRoot>) {
    let names: Vec<_> = unlocked
        .into_iter()
        .filter(|root| has_remote_calls(&root.module))
        .map(|root| root.name.unwrap_or_else(|| root.module.dir.user_display().to_string()))
        .collect();

    if !names.is_empty() {
        let names = format_names(names);
        context
            .note(&format!("note: skipped the remote modules of {names}: there is no module lock"));
    }
}

/// Whether `root` or one of its local modules has a call that belongs in a module lock, or whose
/// source is unknown. A lock file may also stand alone, without a configuration. Blocks the thread.
fn has_remote_calls(root: &RootModule) -> bool {
    start_walk(root).is_ok_and(|mut walk| {
        walk.advance().iter().any(UnresolvedCall::needs_lock_entry)
            || walk.failures.iter().any(|failure| failure.problem.is_evaluation_error())
    })
}

/// Whether `root` is only the directory in which a stack keeps the lock files of a unit.
fn lacks_unit(root: &RootModule) -> bool {
    root.dir.iter().any(|name| name == STACK_LOCKS_DIR)
}

fn expected_lock_files(roots: &[NamedRoot]) -> Vec<LockFileLocation> {
    let mut locks = Vec::new();
    for NamedRoot { name, module: root } in roots {
        let file = &root.lock_files.providers;
        let location = LockFileLocation::for_root(name.clone(), root);

        // Also verify a differing copy in the unit's directory. Without `exec`, Terragrunt would
        // use its unchecked hashes (promise 3).
        let read = |path: &Path| root.repository.read_capped(path, MAX_HCL_BYTES).ok();
        let copy = file.copy.iter().filter(|copy| has_entry(copy));
        let differing =
            copy.filter(|copy| read(copy).is_none() || read(copy) != read(&file.current));
        locks.extend(
            differing.map(|copy| LockFileLocation { path: copy.clone(), ..location.clone() }),
        );

        if has_entry(&file.current)
            || (!lacks_unit(root) && requires_providers(root).unwrap_or(true))
        {
            locks.push(location);
        }
    }

    locks
}

/// The files of `--lock`.
pub fn named_lock_files(context: &RunContext<'_>, lock_files: &[PathBuf]) -> Vec<LockFileLocation> {
    let repository = || context.root_module(context.dir.clone(), context.tool_choice()).repository;

    let locations = lock_files.iter().map(|file| {
        let path = context.resolve_path(file);

        // A symlink in the checkout may lead to a secret file, which errors must not quote
        // (promise 5).
        let has_symlink = context.settings.checkout.find_untrusted_symlink(&path).is_some();

        LockFileLocation {
            name: lock_file_label(file, lock_files),
            tool: tool_in(context, path.parent().unwrap_or(&path)).tool,
            path,
            root: None,
            read_root: has_symlink.then(repository),
        }
    });
    locations.collect()
}

fn roots_of_lock_files(context: &RunContext<'_>, lock_files: &[PathBuf]) -> Vec<NamedRoot> {
    let mut names = BTreeMap::new();
    for file in lock_files {
        let dir = context.resolve_path(file.parent().unwrap_or(file));
        names.entry(dir).or_insert_with(|| lock_file_label(file, lock_files));
    }

    let roots = names.into_iter().map(|(dir, name)| {
        let tool = tool_in(context, &dir);
        NamedRoot { name, module: context.root_module(dir, tool) }
    });
    roots.collect()
}

/// The name of one of `lock_files` in reports.
fn lock_file_label(file: &Path, lock_files: &[PathBuf]) -> Option<String> {
    (lock_files.len() > 1).then(|| file.to_string_lossy().into_owned())
}

/// The tool for a lock file in `dir`. An invalid project file is reported when that is checked.
fn tool_in(context: &RunContext<'_>, dir: &Path) -> ToolChoice {
    let project = context.settings.project_files.for_dir(dir);
    context.tool_choice().with_project(&project.unwrap_or_default())
}

/// The directories in `top` with a lock file that a run could use, and that `discovered` does not cover: the
/// project file excludes them, they are behind a symlink, or only a unit leads to them. A pull
/// request could hide a lock file like this (promise 3).
async fn find_hidden_roots(
    context: &RunContext<'_>,
    top: &Path,
    discovered: &[NamedRoot],
    earlier_search: Option<DiscoveredRootModules>,
) -> Result<Vec<NamedRoot>, Diagnostic> {
    let settings = &context.settings;
    let excluded = if settings.project_files.is_in_checkout() {
        &settings.exclude_option
    } else {
        &settings.excluded
    };

    let below = context.patterns_below(top, excluded);

    // A search parses every configuration, so it is repeated only if the first has skipped more.
    let mut all = match earlier_search {
        Some(search) if *excluded == settings.excluded && !search.has_leftover_locks => search,
        Some(_) | None => {
            run_search(new_search(context, top, &below)).await?.named_from(&context.name_of(top))
        }
    };

    // A template has no lock files to hide.
    all.ungenerated.retain(|stack| stack.has_lock_files);
    let all = all.require_complete()?;

    let is_inside = |dir: &Path| real_path(dir).is_ok_and(|dir| settings.checkout.contains(&dir));
    let indirect = all.indirect.into_iter().filter(|root| is_inside(&root.dir));
    let found = all.roots.into_iter().chain(indirect);
    let mut dirs: BTreeMap<_, _> = found.map(|root| (root.name, (root.dir, root.tool))).collect();

    let repository = context.root_module(context.dir.clone(), context.tool_choice()).repository;
    let UnitLocks { unit_dirs, in_stacks, others } = UnitLocks::find(top, &repository, &below)?;
    let locate = |relative: &Path| {
        let dir = top.join(relative);
        let tool = tool_in(context, &dir);
        (context.name_of(&dir), (dir, tool))
    };
    let open = |(name, (dir, tool)): (String, (PathBuf, ToolChoice))| {
        let tool = tool.for_root_module(&dir);
        NamedRoot { name: Some(name), module: context.root_module(dir, tool) }
    };

    let hidden_dirs = all.uncertain_hidden_dirs.into_iter().map(|name| context.dir.join(name));
    for (name, location) in unit_dirs.into_iter().chain(hidden_dirs).map(|dir| locate(&dir)) {
        dirs.entry(name).or_insert(location);
    }
    for name in discovered.iter().filter_map(|root| root.name.as_ref()) {
        dirs.remove(name);
    }

    // Sort units last. A shared lock file is then verified with the source that owns it, and an
    // excluded unit is read only if it has further lock files.
    let mut hidden: Vec<_> = dirs.into_iter().map(open).collect();
    locate_lock_files(context, hidden.iter_mut().map(|root| &mut root.module)).await;
    hidden.sort_by_key(|root| root.module.is_unit());

    let mut files = in_stacks;
    if discovered.iter().chain(&hidden).any(|root| may_use_any_lock_file(&root.module)) {
        files.extend(others);
    }

    let mut covered: BTreeSet<_> =
        discovered.iter().flat_map(|root| existing_files(&root.module)).collect();
    files.retain(|file| !covered.contains(&in_real_dir(&top.join(file))));
    hidden.extend(files.iter().filter_map(|file| file.parent()).map(locate).map(open));

    hidden.retain(|root| {
        let count = covered.len();
        covered.extend(existing_files(&root.module));
        covered.len() > count
    });
    Ok(hidden)
}

/// The lock files that are verified with `root`.
fn existing_files(root: &RootModule) -> Vec<PathBuf> {
    let files = root.lock_files.both().into_iter();
    let paths = files.flat_map(|file| file.copy.iter().chain([&file.current]));
    paths.filter(|path| has_entry(path)).map(|path| in_real_dir(path)).collect()
}

/// Resolves the links to the directory of `file`. A module lock means something else in each
/// directory that has a link to it, so the file itself is not resolved.
fn in_real_dir(file: &Path) -> PathBuf {
    let resolved = || Some(real_path(file.parent()?).ok()?.join(file.file_name()?));
    resolved().unwrap_or_else(|| file.to_owned())
}

/// The units and the lock files below a directory, relative to that. A pull request must not hide
/// one that a unit could use (promise 3).
///
/// The search for root modules is not enough. Units and their sources may be in hidden directories,
/// and the environment of a later run may choose another source, or generate other units.
#[derive(Default)]
struct UnitLocks {
    unit_dirs: Vec<PathBuf>,
    /// The provider and module lock files below a `.provender-locks` directory, where a Terragrunt
    /// stack keeps those of its generated units.
    in_stacks: Vec<PathBuf>,
    /// The provider and module lock files in all other directories.
    others: Vec<PathBuf>,
}

impl UnitLocks {
    /// Searches `top`, except for downloads and other worktrees. Fails if a link in
    /// `.provender-locks` may lead to further lock files. Blocks the thread.
    fn find(
        top: &Path,
        repository: &ReadRoot,
        excluded: &[DirPattern],
    ) -> Result<Self, Diagnostic> {
        let top = ReadRoot::new(top);
        let mut found = Self::default();

        let mut entries = fs::walk(top.dir(), WalkLimits::default());
        while let Some(entry) = entries.next() {
            // The search for root modules fails for unreadable directories, unless they are hidden.
            let Ok(entry) = entry else { continue };
            let path = entry.path();
            let relative = top.relative_path(path);
            let is_in_stack = relative.iter().any(|name| name == STACK_LOCKS_DIR);

            if entry.file_type().is_dir() {
                if is_excluded(relative, excluded) || (!is_in_stack && is_foreign(path, repository))
                {
                    entries.exclude(&entry);
                } else if has_unit_file(path) {
                    found.unit_dirs.push(relative.to_owned());
                }
            } else if path.ends_with(LOCK_FILE_NAME) || path.ends_with(MODULE_LOCK_NAME) {
                let files = if is_in_stack { &mut found.in_stacks } else { &mut found.others };
                files.push(relative.to_owned());
            } else if is_in_stack && !path.is_file() && !is_excluded(relative, excluded) {
                let message = format!("the link `{}` may hide lock files", path.user_display());
                return Err(ErrorKind::Local.error(message).hint("replace it with a directory"));
            }
        }

        Ok(found)
    }
}

/// A pattern for a generated unit also excludes the directory of its lock files.
fn is_excluded(dir: &Path, excluded: &[DirPattern]) -> bool {
    excluded.iter().any(|pattern| {
        let unit = dir.to_string_lossy().replace(STACK_LOCKS_DIR, GENERATED_UNITS_DIR);
        pattern.matches(dir) || pattern.matches(Path::new(&unit))
    })
}

/// Whether `dir` is not a part of this checkout.
fn is_foreign(dir: &Path, repository: &ReadRoot) -> bool {
    dir.ends_with(".git")
        || is_working_copy(dir)
        || repository.is_denied(dir)
        || is_linked_worktree(dir)
}

/// Whether `root` is a unit that takes the lock file of a source which may be any directory.
/// Blocks the thread.
fn may_use_any_lock_file(root: &RootModule) -> bool {
    if has_entry(&root.lock_files.providers.current) {
        return false;
    }

    match root.read_unit() {
        Ok(unit) => unit.is_some_and(|unit| unit.source == UnitSource::Unknown),
        Err(_) => true,
    }
}

/// The error for the module lock in `dir`, whose calls are unknown without its unit.
fn missing_unit_error(dir: &str) -> Diagnostic {
    ErrorKind::Difference
        .error(format!(
            "cannot verify the module lock in `{dir}`, because its unit is not generated"
        ))
        .hint("generate the unit, or delete its lock files if it is gone")
        .hint(format!("if another job verifies it, add {}", shell::option("--exclude", dir)))
}

/// Why a failure may be in a directory that the project file excludes (promise 3).
const EXCLUSION_REASON: &str = "the comparison of hashes also reads what `provender.hcl` excludes, because a pull request can change that file";

/// Adds a hint to an `error` of the search for hidden lock files, if that has ignored any patterns.
fn explain_search_error(context: &RunContext<'_>, error: Diagnostic) -> Diagnostic {
    let settings = &context.settings;
    if settings.project_files.is_in_checkout() && settings.excluded != settings.exclude_option {
        return error
            .hint(format!("{EXCLUSION_REASON}; to skip a directory, pass `--exclude GLOB`"));
    }
    error
}

/// Prints a note that names the excluded directories in which `report` has problems. `hidden_roots`
/// are the names of the directories that only this check reads.
pub(super) fn note_excluded_failures(
    context: &RunContext<'_>,
    report: &VerifyReport,
    hidden_roots: &[String],
) {
    let is_excluded = |dir: &&Path| context.settings.excluded.iter().any(|glob| glob.matches(dir));

    let mut dirs = BTreeSet::new();
    for name in hidden_roots.iter().filter(|name| may_have_failed(report, name)) {
        let excluded = Path::new(name).ancestors().find(is_excluded);
        dirs.extend(excluded.map(to_slash_string));
    }

    if !dirs.is_empty() {
        let option = shell::option("--exclude", Vec::from_iter(dirs).join(","));
        context.note(&format!(
            "note: {EXCLUSION_REASON}; to skip what you never apply, pass {option}"
        ));
    }
}

/// Whether the root module `name` has a problem in `report`. An error that names no root module, such
/// as an unreachable registry, may be its problem, too.
fn may_have_failed(report: &VerifyReport, name: &str) -> bool {
    let is_elsewhere = |error: &Diagnostic| matches!(error.scope(), Some(ErrorScope::Root { dir, .. }) if dir != name);

    report.remaining().any(|finding| finding.lock_name.as_deref() == Some(name))
        || !report.summary.errors().all(is_elsewhere)
}
