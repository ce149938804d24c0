//! Finds root modules for the commands on mirrors. This search continues after an unreadable
//! directory.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use provender_configuration::{DiscoveredRootModule, DiscoveredRootModules, RootModuleSearchError};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, shell};
use provender_foundation::fs::{ConfinedPath, normalize_path, real_path, to_slash_string};
use provender_packages::context::RunContext;
use provender_settings::PROJECT_FILE_NAME;

use crate::roots::ignored::{absolute_path, find_all_ignored_files};
use crate::roots::search::{new_search, run_search};
use crate::roots::selection::{
    SearchMode, discover_directories, finish_search, hidden_dirs_error, note_libraries,
    note_possible_roots,
};

/// The result of [`find_readable_roots`].
#[derive(Default)]
pub struct FoundRoots {
    pub roots: Vec<DiscoveredRootModule>,
    /// The directories below `--chdir` that have a project file.
    pub project_dirs: Vec<PathBuf>,
    /// The error for unreadable, hidden or linked directories, which may hold further root modules.
    pub unreadable: Option<Diagnostic>,
    /// The error for a caller that needs a root module, if there is none.
    pub not_found: Option<Diagnostic>,
}

/// How a search treats symlinks to directories.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SymlinkMode {
    Skip,
    /// Follows symlinks. Only for commands that neither write nor download, since a symlink could
    /// redirect a write or get private packages mirrored (promises 2 and 6).
    Follow,
}

/// Finds the root modules in `--chdir` and below that are not excluded. The libraries that
/// `is_covered` accepts are not named as skipped.
///
/// Fails if `--chdir` cannot be read, the search exceeds a limit, or a project file is invalid.
pub async fn find_readable_roots(
    context: &RunContext<'_>,
    symlinks: SymlinkMode,
    is_covered: impl Fn(&Path) -> bool,
) -> Result<FoundRoots, Diagnostic> {
    let mut discovered =
        allow_empty(discover_directories(context, &context.dir, SearchMode::Strict).await)?;
    if symlinks == SymlinkMode::Follow {
        follow_links(context, &mut discovered).await?;
    }

    let dir = |name: &String| normalize_path(&context.dir.join(name));
    discovered.uncertain_libraries.retain(|name| !is_covered(&dir(name)));
    discovered.uncertain_hidden_dirs.retain(|name| !is_covered(&dir(name)));

    let linked = check_links(context, &discovered).await.err();
    let unreadable =
        discovered.take_unreadable().or_else(|| hidden_dirs_error(context, &discovered)).or(linked);
    finish_search(context, &discovered)?;
    note_libraries(context, &discovered);
    note_possible_roots(context, &discovered);

    let roots = std::mem::take(&mut discovered.roots);
    let project_dirs = std::mem::take(&mut discovered.project_dirs);
    let not_found = roots.is_empty().then(|| {
        RootModuleSearchError::NotFound { top: context.dir.clone(), rest: Box::new(discovered) }
            .into()
    });
    Ok(FoundRoots { roots, project_dirs, unreadable, not_found })
}

/// Fails if the search has skipped a root module behind a link, for commands that claim to cover all.
/// A link that git ignores, such as a build tool's, does not count.
pub(super) async fn check_links(
    context: &RunContext<'_>,
    discovered: &DiscoveredRootModules,
) -> Result<(), Diagnostic> {
    let links = committed_links(context, &discovered.links).await;
    if links.is_empty() {
        return Ok(());
    }

    let directories = discovered.directories.clone();
    let mut behind = DiscoveredRootModules { directories, links, ..Default::default() };
    follow_links(context, &mut behind).await?;

    // As in the search itself, a directory needs some sign of a root module once another has one.
    let has_signs = discovered.roots.iter().any(|root| !root.is_assumed);
    let named: Vec<_> = context.settings.roots.iter().flat_map(|dir| real_path(dir)).collect();
    behind.roots.retain(|root| !(named.contains(&root.dir) || (has_signs && root.is_assumed)));

    // Only the link is named, because its target may be outside of the repository (promise 5).
    let mut links = discovered.links.iter();
    let has_root =
        |link: &&PathBuf| behind.roots.iter().any(|root| Path::new(&root.name).starts_with(link));
    let Some(link) = links.find(has_root).map(|link| to_slash_string(link)) else { return Ok(()) };

    let [chdir, exclude] = ["--chdir", "--exclude"].map(|option| shell::option(option, &link));
    let hint = format!(
        "cover them in a run with {chdir}, and skip them here with {exclude} or `exclude` in `provender.hcl`"
    );
    let message = format!("skipped the root modules behind the link `{link}`");
    Err(ErrorKind::Local.error(message).hint(hint))
}

/// Those of `links` that git does not ignore, and that are not behind another one.
async fn committed_links(context: &RunContext<'_>, links: &[PathBuf]) -> Vec<PathBuf> {
    let all: BTreeSet<_> = links.iter().map(PathBuf::as_path).collect();
    let outer = links.iter().filter(|link| !link.ancestors().skip(1).any(|dir| all.contains(dir)));

    let top = context.root_module(context.dir.clone(), context.tool_choice());
    let path = |link: &PathBuf| ConfinedPath::new(&context.dir).join(link);
    let files: Vec<_> = outer.clone().map(|link| (&top, path(link))).collect();
    let ignored = find_all_ignored_files(&context.local_git(), &files).await;

    let ignored: BTreeSet<_> = ignored.into_iter().map(|file| Some(file.path)).collect();
    outer.filter(|link| !ignored.contains(&absolute_path(&path(link)))).cloned().collect()
}

fn allow_empty(
    result: Result<DiscoveredRootModules, RootModuleSearchError>,
) -> Result<DiscoveredRootModules, Diagnostic> {
    match result {
        Ok(discovered) => Ok(discovered),
        Err(RootModuleSearchError::NotFound { rest, .. }) => Ok(*rest),
        Err(
            RootModuleSearchError::NotGenerated { error, .. } | RootModuleSearchError::Other(error),
        ) => Err(error),
    }
}

/// Adds what a search with `--chdir LINK` finds for each link, except for the directories that
/// have a role already. Searches no target twice.
async fn follow_links(
    context: &RunContext<'_>,
    all: &mut DiscoveredRootModules,
) -> Result<(), Diagnostic> {
    let mut links = all.take_links();
    if links.is_empty() {
        return Ok(());
    }

    let resolve = |relative: &Path| {
        let dir = context.dir.join(relative);
        real_path(&dir).unwrap_or(dir)
    };
    let mut searched = BTreeSet::from([resolve(Path::new(""))]);
    let mut known: BTreeSet<_> =
        all.directories.iter().map(|dir| resolve(Path::new(&dir.name))).collect();

    while let Some(link) = links.pop() {
        let target = resolve(&link);
        if !searched.insert(target.clone()) {
            continue;
        }

        let mut found = search_target(context, &link, &target).await?;
        links.extend(found.take_links().iter().map(|inner| link.join(inner)));

        let full_name = |name: &String| to_slash_string(&normalize_path(&link.join(name)));
        for root in found.roots {
            let name = full_name(&root.name);
            let is_library = root.is_assumed && name.split('/').any(|part| part == "modules");
            if !is_library && known.insert(root.dir.clone()) {
                all.roots.push(DiscoveredRootModule { name, ..root });
            }
        }

        let libraries = found.uncertain_libraries.iter().map(full_name);
        all.uncertain_libraries
            .extend(libraries.filter(|name| known.insert(resolve(Path::new(name)))));
        all.uncertain_hidden_dirs.extend(found.uncertain_hidden_dirs.iter().map(full_name));
        all.skipped.extend(found.skipped);
        all.ungenerated.extend(found.ungenerated);
        all.project_dirs.extend(found.project_dirs);
        all.project_dirs.extend(target.join(PROJECT_FILE_NAME).exists().then_some(target));
    }

    Ok(())
}

async fn search_target(
    context: &RunContext<'_>,
    link: &Path,
    target: &Path,
) -> Result<DiscoveredRootModules, Diagnostic> {
    let settings = &context.settings;
    let patterns = settings.excluded.iter().cloned();
    let excluded: Vec<_> = patterns.filter_map(|pattern| pattern.for_search_in(link)).collect();

    let search = run_search(new_search(context, target, &excluded));
    allow_empty(search.await).map_err(|error| {
        let link = to_slash_string(link);
        error
            .context(format!("cannot search the link `{link}`"))
            .hint_first(format!("to skip it, pass {}", shell::option("--exclude", link)))
    })
}
