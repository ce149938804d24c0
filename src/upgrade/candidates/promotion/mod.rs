//! `upgrade --from`: gives each root module what its partner has locked.
//!
//! `partner` turns the partner's entries into goals. `content` then holds the new entries against
//! them, because the name of a version may have got other files since it was tested.

mod content;
mod partner;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::fs::{normalize_path, to_slash_string};
use provender_packages::context::RunContext;
use provender_packages::report::format_names;
use provender_project::{ConfiguredRoot, SearchMode, locate_lock_files, search_below};

use crate::candidates::planner::UpgradePlan;

pub(crate) use partner::Partner;

/// The root modules that `--from` names. Only their lock files are read, so their configuration
/// need not be resolvable.
#[derive(Debug)]
pub(crate) struct PromotionSource {
    /// The directory, as the user wrote it.
    name: String,
    /// The locked root modules, by their paths from the directory.
    partners: BTreeMap<PathBuf, Partner>,
    /// For each root module of the run, the path of its partner.
    paths: Vec<Option<PathBuf>>,
}

impl PromotionSource {
    /// Finds the partners of `targets` in `dir`, which is relative to `--chdir`.
    ///
    /// Fails if there is none, or if lock files are invalid.
    pub(crate) async fn read(
        context: &RunContext<'_>,
        dir: &Path,
        targets: &[ConfiguredRoot<'_>],
    ) -> Result<Self, Diagnostic> {
        let name = to_slash_string(dir);
        let top = context.resolve_path(dir);

        let found = match search_below(context, &top, SearchMode::Lenient).await? {
            Some(below) => below.roots.into_iter().map(|root| (root.dir, root.tool)).collect(),
            None => vec![(top.clone(), context.settings.tool_for(&top)?)],
        };
        let mut roots: Vec<_> =
            found.into_iter().map(|(dir, tool)| context.root_module(dir, tool)).collect();
        locate_lock_files(context, &mut roots).await;

        let mut partners = BTreeMap::new();
        for root in roots.iter().filter(|root| root.lock_files.any_exists()) {
            let path = root.dir.strip_prefix(&top).unwrap_or(&root.dir);
            partners.insert(path.to_owned(), Partner::read(context.name_of(&root.dir), root)?);
        }
        if partners.is_empty() {
            return Err(ErrorKind::Local
                .error(format!("`{name}` has no lock files to take versions from"))
                .hint("pass the directory of a root module that is locked to `--from`"));
        }

        let settings = &context.settings;
        let mut stages = settings.roots.clone();
        stages.retain(|dir| targets.iter().all(|target| target.module.dir != *dir));
        stages.extend(settings.is_recursive.then(|| context.dir.clone()));

        let known: Vec<_> = partners.keys().map(PathBuf::as_path).collect();
        let paths = targets.iter().map(|target| find_partner(&target.module.dir, &stages, &known));
        let paths: Vec<_> = paths.collect();
        if paths.iter().all(Option::is_none) {
            return Err(ErrorKind::NotFound
                .error(format!("no root module has a partner below `{name}`"))
                .hint("name two directories of one level, such as `--from qa/eu --root prod/eu`"));
        }
        Ok(Self { name, partners, paths })
    }

    /// The partner of the root module that has this `index` in the run.
    pub(super) fn partner(&self, index: usize) -> Option<&Partner> {
        self.partners.get(self.paths[index].as_ref()?)
    }

    /// Names the root modules and the dependencies of `plans` that are not promoted.
    pub(crate) fn warn_about_kept_versions(&self, plans: &[UpgradePlan<'_>]) {
        let mut kept = BTreeMap::<String, BTreeSet<&String>>::new();
        for plan in plans {
            let texts = match plan.partner {
                Some(partner) => partner.describe_kept(plan),
                None => vec![format!(
                    "nothing is promoted, for lack of a locked partner below `{}`",
                    self.name
                )],
            };
            for text in texts {
                kept.entry(text).or_default().extend(&plan.root.name);
            }
        }

        for (text, roots) in kept {
            if roots.is_empty() {
                tracing::warn!("{text}");
            } else {
                tracing::warn!("in {}, {text}", format_names(roots));
            }
        }
    }
}

/// Which of the `known` paths belongs to the root module in `dir`. That is its path from one of the
/// `stages`, or for a root module that the user has named, the longest end of its path. The empty
/// path stands for a single root module, which serves all.
fn find_partner(dir: &Path, stages: &[PathBuf], known: &[&Path]) -> Option<PathBuf> {
    let in_stage = stages.iter().find_map(|stage| dir.strip_prefix(stage).ok());
    let is_partner = |path: &&&Path| match in_stage {
        Some(own) => **path == own || path.as_os_str().is_empty(),
        None => normalize_path(dir).ends_with(path),
    };
    known.iter().filter(is_partner).max_by_key(|path| path.iter().count()).map(PathBuf::from)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn partner_has_the_same_path_below_its_stage() {
        for (dir, stage, known, expected) in [
            ("/prod/db", "/prod", "db,web", Some("db")),
            ("/prod/eu/db", "/prod", "db,eu/db", Some("eu/db")),
            ("/prod/eu/db", "/prod", "db", None),
            ("/prod/db", "/prod", "", Some("")),
            ("/prod/eu/db", "/other", "db,eu/db,us/db", Some("eu/db")),
            ("/prod/mydb", "/other", "db", None),
            ("/prod/db", "/other", "", Some("")),
        ] {
            let known: Vec<_> = known.split(',').map(Path::new).collect();
            let partner = find_partner(Path::new(dir), &[stage.into()], &known);
            assert_eq!(partner.as_deref(), expected.map(Path::new), "{dir} among {known:?}");
        }
    }
}
