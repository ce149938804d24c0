//! The files that others depend on: root modules that an upgrade does not lock, and the callers of
//! local modules. An edit could break them.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use provender_configuration::{
    DependencyGraph, RootModule, RootModuleSearchError, TemplateOriginals, find_root_modules,
};
use provender_foundation::diagnostic::{Location, UserDisplay};
use provender_foundation::fs;
use provender_packages::context::RunContext;
use provender_project::{ConfiguredRoot, DependencyAddr, new_search};

use crate::candidates::blocker::UpgradeBlocker;
use crate::candidates::files::{
    ConfigFiles, EditedFile, LocalString, VersionSpans, files_with_versions, with_originals,
};
use crate::candidates::locals::{Scope, local_graph};
use crate::candidates::selection::is_same_package;

/// The root modules of the repository that are not in the run.
#[derive(Debug, Default)]
struct UnselectedRoots {
    roots: Vec<UnselectedRoot>,
    /// The directories that any other directory of the repository calls, without links.
    called_dirs: BTreeSet<PathBuf>,
    /// The templates of the stacks that have lock files but no current units, each with the reason
    /// not to edit it.
    templates: BTreeMap<PathBuf, UpgradeBlocker>,
    /// If the search has failed, the reason not to edit a file that others may use.
    failure: Option<UpgradeBlocker>,
}

/// A root module that an upgrade does not lock.
#[derive(Debug)]
pub(crate) struct UnselectedRoot {
    name: String,
    pub(crate) module: RootModule,
    /// Tells the user how to include this root module in the upgrade. `None` if the files that it
    /// uses may be edited anyway.
    hint: Option<&'static str>,
}

/// The files that must not be edited, by their paths without links, each with the reason.
pub(super) struct ProtectedFiles<'r> {
    context: &'r RunContext<'r>,
    /// The root modules of the run.
    run: &'r [ConfiguredRoot<'r>],
    /// The root modules outside of the run. Finding them reads the whole repository, so that waits
    /// until a file would be edited.
    others: OnceCell<UnselectedRoots>,
    /// The files with provider constraints in the local modules that the run's root modules call.
    /// Unlike the search, this covers hidden directories and computed sources.
    called_in_run: BTreeSet<PathBuf>,
    used_by_others: OnceCell<BTreeMap<PathBuf, UpgradeBlocker>>,
    used_by_failed: BTreeMap<PathBuf, UpgradeBlocker>,
    /// The locals that were checked, with the reason not to edit them.
    locals: BTreeMap<LocalString, Option<UpgradeBlocker>>,
    /// The scopes of the root modules in the run and outside of it, by their directories.
    scopes: BTreeMap<PathBuf, Vec<Scope>>,
    originals: TemplateOriginals,
}

impl<'r> ProtectedFiles<'r> {
    pub(super) fn new(context: &'r RunContext<'r>, run: &'r [ConfiguredRoot<'r>]) -> Self {
        Self {
            context,
            run,
            others: OnceCell::new(),
            called_in_run: BTreeSet::new(),
            used_by_others: OnceCell::new(),
            used_by_failed: BTreeMap::new(),
            locals: BTreeMap::new(),
            scopes: BTreeMap::new(),
            originals: TemplateOriginals::default(),
        }
    }

    /// Protects the files of a root module that has failed. Does blocking I/O.
    pub(super) fn add_failed_root(&mut self, name: &str, root: &RootModule) {
        for file in self.read_files(root) {
            let blocker = shared_file_blocker(name, root, &file, None);
            self.used_by_failed.entry(file).or_insert(blocker);
        }
    }

    /// The [`used_files`] of `root`, and those from which it may take a local.
    fn read_files(&self, root: &RootModule) -> Vec<PathBuf> {
        let read = root.unit_files().into_iter().filter_map(|file| fs::canonicalize(&file).ok());
        used_files(root, &self.originals).into_iter().chain(read).collect()
    }

    /// Records the local modules in the `graph` of `root`. Blocks the thread.
    pub(super) fn add_called_modules(&mut self, root: &RootModule, graph: &DependencyGraph) {
        let locations = graph.providers().map(|(_, provider)| &provider.location);
        let local = locations.filter(|location| !DependencyGraph::is_downloaded(location));
        let files: BTreeSet<&Path> = local.map(|location| &*location.file).collect();

        let own_dir = fs::canonicalize(&root.dir).ok();
        for file in files {
            if file.parent().and_then(|dir| fs::canonicalize(dir).ok()) != own_dir {
                self.called_in_run.extend(fs::canonicalize(file));
            }
        }
    }

    /// Whether `file` belongs to a module that another directory calls. Blocks the thread.
    pub(super) fn is_called(&self, file: &Path) -> bool {
        self.called_in_run.contains(file)
            || file.parent().is_some_and(|dir| self.others().called_dirs.contains(dir))
    }

    fn others(&self) -> &UnselectedRoots {
        self.others.get_or_init(|| find_other_roots(self.context, self.run))
    }

    /// The names of the excluded root modules that use one of the `edited` files. Blocks the
    /// thread.
    pub(super) fn excluded_users(&self, edited: &[EditedFile]) -> Vec<&str> {
        let users = self.users(&edited.iter().map(|file| file.path.clone()).collect());
        let excluded = users.into_iter().filter(|root| root.hint.is_none());
        excluded.map(|root| root.name.as_str()).collect()
    }

    /// The root modules outside of the run that keep one of `files` from being edited. Blocks the
    /// thread.
    pub(super) fn blocking_roots(&self, files: &BTreeSet<PathBuf>) -> Vec<&UnselectedRoot> {
        self.users(files).into_iter().filter(|root| root.hint.is_some()).collect()
    }

    fn users(&self, files: &BTreeSet<PathBuf>) -> Vec<&UnselectedRoot> {
        if files.is_empty() {
            return Vec::new();
        }

        let is_user = |root: &&UnselectedRoot| {
            self.read_files(&root.module).iter().any(|file| files.contains(file))
        };
        self.others().roots.iter().filter(is_user).collect()
    }

    /// Finds out whether `local` is only the version of `package`, and only in the run. Blocks
    /// the thread.
    pub(super) fn check_local(
        &mut self,
        local: &LocalString,
        package: &DependencyAddr,
        files: &ConfigFiles,
    ) {
        let others =
            self.others.get_or_init(|| find_other_roots(self.context, self.run)).roots.iter();
        let others =
            others.filter(|other| other.hint.is_some()).map(|other| (&other.module, Some(other)));
        let mut roots = self.run.iter().map(|root| (&root.module, None)).chain(others);

        let find_blocker = |(root, outside): (&RootModule, Option<&UnselectedRoot>)| {
            let scopes = self.scopes.entry(root.dir.clone()).or_insert_with(|| files.scopes(root));
            let user = match files.local_packages(root, scopes, local) {
                Err(place) => place,
                Ok(packages) if packages.iter().all(|used| is_same_package(used, package)) => {
                    let outside = if packages.is_empty() { None } else { outside }?;
                    let file = &local.span.file;
                    return Some(shared_file_blocker(&outside.name, root, file, outside.hint));
                }
                Ok(_) => "another package".to_owned(),
            };

            let cause = format!("{user} also uses `local.{}`", local.path.join(".").escape_debug());
            let remedy = Some("give the version a local of its own, or edit it by hand");
            let line = Location::new(&local.span.file, local.line);
            Some(UpgradeBlocker::uneditable(&line, &cause, remedy))
        };
        self.locals.entry(local.clone()).or_insert_with(|| roots.find_map(find_blocker));
    }

    /// Why the version at `spans` must not be edited. Blocks the thread.
    pub(super) fn blocker(&self, spans: &VersionSpans) -> Option<UpgradeBlocker> {
        let file = &spans.version.file;
        let of_local = spans.local.as_ref().and_then(|local| self.locals.get(local)?.as_ref());
        let used_by_others = self.used_by_others.get_or_init(|| {
            let mut files = BTreeMap::new();
            for UnselectedRoot { name, module, hint } in &self.others().roots {
                let Some(hint) = hint else { continue };

                for file in used_files(module, &self.originals) {
                    let reason =
                        |file: &PathBuf| shared_file_blocker(name, module, file, Some(*hint));
                    files.entry(file).or_insert_with_key(reason);
                }
            }
            files
        });

        let in_template = || file.ancestors().find_map(|dir| self.others().templates.get(dir));
        let is_own = |root: &ConfiguredRoot<'_>| {
            fs::canonicalize(&root.module.dir).ok().as_deref() == file.parent()
        };
        let may_be_shared = |_: &&UpgradeBlocker| !self.run.iter().any(is_own);
        self.used_by_failed
            .get(file)
            .or(of_local)
            .or_else(|| used_by_others.get(file))
            .or_else(in_template)
            .or_else(|| self.others().failure.as_ref().filter(may_be_shared))
            .cloned()
    }
}

/// Says that the root module `name` uses `file`, too. Only one that has failed has no `remedy`.
fn shared_file_blocker(
    name: &str,
    root: &RootModule,
    file: &Path,
    remedy: Option<&'static str>,
) -> UpgradeBlocker {
    let state = if remedy.is_some() { "" } else { ", which has failed" };
    let cause = format!("is also used by the root module `{name}`{state}");
    let reason = format!("`{}` {cause}", file.user_display().within(root.repository.dir()));
    UpgradeBlocker::InFile { cause, reason, remedy }
}

/// The files of `root` and of its local modules that can have versions, as far as they are
/// readable.
fn used_files(root: &RootModule, originals: &TemplateOriginals) -> Vec<PathBuf> {
    // Include all files of the directory, since they may be symlinks to shared files. The walk
    // finds them only if they are valid and, in a Terragrunt unit, if the source is local.
    let names = fs::file_names(&root.dir).unwrap_or_default();
    let mut files: BTreeSet<PathBuf> = names.iter().map(|name| root.dir.join(name)).collect();

    files.extend(files_with_versions(&local_graph(root)));

    let real = files.iter().filter_map(|file| fs::canonicalize(file).ok());
    real.flat_map(|file| with_originals(originals, root, file)).collect()
}

/// The root modules in the repository of `roots`, besides these. Blocks the thread.
fn find_other_roots(context: &RunContext<'_>, roots: &[ConfiguredRoot<'_>]) -> UnselectedRoots {
    let settings = &context.settings;

    // `--root` may lead into another repository than that of `--chdir`.
    let start = match settings.roots.first() {
        Some(root) if !settings.is_recursive => root,
        Some(_) | None => &context.dir,
    };
    let Ok(dir) = fs::canonicalize(start) else { return UnselectedRoots::default() };

    let mut repositories = roots.iter().map(|root| root.module.repository.dir());
    let top = repositories.find(|top| dir.starts_with(top)).unwrap_or(&dir);

    let search = find_root_modules(&new_search(context, top, &[]));
    let found = match search.or_else(RootModuleSearchError::into_partial_result) {
        Ok(found) => found,
        Err(error) => {
            let reason = format!(
                "other root modules may use its file, and their search has failed: {error}"
            );
            let failure = UpgradeBlocker::InFile { cause: reason.clone(), reason, remedy: None };
            return UnselectedRoots { failure: Some(failure), ..UnselectedRoots::default() };
        }
    };

    let in_run: BTreeSet<_> =
        roots.iter().filter_map(|root| fs::canonicalize(&root.module.dir).ok()).collect();
    let others = found.roots.into_iter().filter(|root| !in_run.contains(&root.dir));
    let others = others.map(|root| {
        let module = context.root_module(root.dir, root.tool);
        let hint = inclusion_hint(context, &module, top);
        UnselectedRoot { name: root.name, module, hint }
    });

    let mut templates = BTreeMap::new();
    for stack in found.ungenerated.into_iter().filter(|stack| stack.has_lock_files) {
        let reason = format!("the stack in `{}` has the same template", stack.name);
        let remedy = Some("run `terragrunt stack generate` there, then upgrade both together");
        let blocker = UpgradeBlocker::InFile { cause: reason.clone(), reason, remedy };
        templates.extend(stack.templates.into_iter().map(|dir| (dir, blocker.clone())));
    }

    UnselectedRoots {
        templates,
        roots: others.collect(),
        called_dirs: found.called_dirs,
        failure: None,
    }
}

/// How to include `root` in an upgrade. `None` if a project file excludes it and it has no lock
/// files that an edit could make outdated. Those of a unit may be elsewhere.
fn inclusion_hint(context: &RunContext<'_>, root: &RootModule, top: &Path) -> Option<&'static str> {
    let mut dirs = root.dir.ancestors().take_while(|dir| *dir != top);

    if !dirs.any(|dir| is_excluded_by_project(context, dir)) {
        Some(if context.settings.exclude_option.is_empty() {
            "repeat the command with `--recursive` at the top of the repository"
        } else {
            "repeat the command at the top of the repository, without `--exclude`"
        })
    } else if root.is_unit() {
        Some("remove it from `exclude` in the project file")
    } else if root.lock_files.any_exists() {
        Some("remove it from `exclude` in the project file, or delete its lock files")
    } else {
        None
    }
}

fn is_excluded_by_project(context: &RunContext<'_>, dir: &Path) -> bool {
    let Some((parent, name)) = dir.parent().zip(dir.file_name()) else { return false };

    context.settings.project_files.for_dir(parent).is_ok_and(|project| {
        project.excluded(parent).iter().any(|pattern| pattern.matches(Path::new(name)))
    })
}
