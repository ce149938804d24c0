//! Finds the root modules that `--from` names, and gives each root module of the run its partner.
//!
//! A *receiver* is a root module of the run, which is to get the versions of its partner.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::path::{Path, PathBuf, absolute};

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::fs::{normalize_path, real_path, to_slash_string};
use provender_packages::context::RunContext;
use provender_packages::report::format_names;
use provender_project::{ConfiguredRoot, SearchMode, locate_lock_files, search_below};

use crate::candidates::planner::UpgradePlan;
use crate::candidates::promotion::Partner;

/// A sentence for each thing that a promotion leaves as it is, with the root modules that it concerns.
pub type KeptVersions = BTreeMap<String, BTreeSet<String>>;

/// The root modules that `--from` names. Only their lock files are read, so their configuration
/// need not be resolvable.
#[derive(Debug)]
pub(crate) struct PromotionSource {
    /// The directories, as the user wrote them.
    names: String,
    /// The locked root modules, by their directories.
    partners: BTreeMap<PathBuf, Partner>,
    /// The role of each root module of the run.
    roles: Vec<Role>,
}

#[derive(Debug, PartialEq, Eq)]
enum Role {
    /// It takes the versions of the partner in this directory.
    Paired(PathBuf),
    Unpaired,
    /// It is among the partners, and so never changes.
    Source,
}

impl PromotionSource {
    /// Finds the partners of `receivers` in `dirs`, which are relative to `--chdir`.
    ///
    /// Fails if there is none, if a receiver could have several, or if lock files are invalid.
    pub(crate) async fn read(
        context: &RunContext<'_>,
        dirs: &[PathBuf],
        receivers: &[ConfiguredRoot<'_>],
    ) -> Result<Self, Diagnostic> {
        let names = format_names(dirs.iter().map(|dir| to_slash_string(dir)));
        let tops: BTreeSet<_> = dirs.iter().map(|dir| context.resolve_path(dir)).collect();

        let mut partners = BTreeMap::new();
        for top in &tops {
            partners.extend(read_partners(context, top).await?);
        }

        if partners.is_empty() {
            return Err(ErrorKind::Local
                .error(format!("{names} has no lock files to take versions from"))
                .hint("pass the directory of a root module that is locked to `--from`"));
        }

        let roles = assign_roles(context, &tops, &partners, receivers)?;
        if roles.iter().all(|role| *role == Role::Source) {
            return Err(ErrorKind::Usage
                .error("`--from` names every root module of the run, so none can take its versions")
                .hint("name the root modules to upgrade with `--root DIR`"));
        }
        if !roles.iter().any(|role| matches!(role, Role::Paired(_))) {
            let hint = match tops.len() {
                1 => "name two directories of one level, such as `--from qa/eu --root prod/eu`",
                _ => {
                    "with several sources, a partner's path differs in one part; otherwise promote each in a run of its own"
                }
            };
            return Err(ErrorKind::NotFound
                .error(format!("no root module has a partner below {names}"))
                .hint(hint));
        }
        Ok(Self { names, partners, roles })
    }

    /// The partner of the root module that has this `index` in the run.
    pub(crate) fn partner(&self, index: usize) -> Option<&Partner> {
        let Role::Paired(dir) = &self.roles[index] else { return None };
        self.partners.get(dir)
    }

    /// The root modules and the dependencies of `plans` that are not promoted.
    pub(crate) fn kept_versions(&self, plans: &[UpgradePlan<'_>]) -> KeptVersions {
        let unpaired =
            format!("nothing is promoted, for lack of a locked partner below {}", self.names);

        let mut kept = KeptVersions::new();
        for (plan, role) in plans.iter().zip(&self.roles) {
            let texts = plan.partner.map(|partner| partner.describe_kept(&plan.latest));
            let unpaired = (*role == Role::Unpaired).then(|| unpaired.clone());

            for text in texts.into_iter().flatten().chain(unpaired) {
                kept.entry(text).or_default().extend(plan.root.name.clone());
            }
        }
        kept
    }
}

/// The locked root modules that the directory `top` stands for.
async fn read_partners(
    context: &RunContext<'_>,
    top: &Path,
) -> Result<BTreeMap<PathBuf, Partner>, Diagnostic> {
    let found = match search_below(context, top, SearchMode::Lenient).await? {
        Some(below) => below.roots.into_iter().map(|root| (root.dir, root.tool)).collect(),
        None => vec![(top.to_owned(), context.settings.tool_for(top)?)],
    };
    let mut roots: Vec<_> =
        found.into_iter().map(|(dir, tool)| context.root_module(dir, tool)).collect();
    locate_lock_files(context, &mut roots).await;

    let mut partners = BTreeMap::new();
    for root in roots.iter().filter(|root| root.lock_files.any_exists()) {
        partners.insert(root.dir.clone(), Partner::read(context.name_of(&root.dir), root)?);
    }
    Ok(partners)
}

/// Each of the directories `tops` offers at most one partner to a receiver. With several directories,
/// the receiver takes the one in another stage.
fn assign_roles(
    context: &RunContext<'_>,
    tops: &BTreeSet<PathBuf>,
    partners: &BTreeMap<PathBuf, Partner>,
    receivers: &[ConfiguredRoot<'_>],
) -> Result<Vec<Role>, Diagnostic> {
    let settings = &context.settings;
    let mut stages = settings.roots.clone();
    stages.retain(|dir| receivers.iter().all(|receiver| receiver.module.dir != *dir));
    stages.extend(settings.is_recursive.then(|| context.dir.clone()));

    let sources: BTreeSet<_> = partners.keys().filter_map(|dir| real_path(dir).ok()).collect();
    let is_source = |dir: &Path| real_path(dir).is_ok_and(|dir| sources.contains(&dir));
    let dirs = receivers.iter().map(|receiver| receiver.module.dir.as_path());
    let receiver_names: Vec<_> =
        dirs.clone().filter(|dir| !is_source(dir)).map(|dir| context.name_of(dir)).collect();

    let offers: Vec<(_, Vec<_>)> = tops
        .iter()
        .map(|top| (top, partners.keys().filter_map(|dir| dir.strip_prefix(top).ok()).collect()))
        .collect();

    let stage_indexes =
        find_stage_indexes(partners.keys(), dirs.clone().filter(|dir| !is_source(dir)));

    let role = |dir: &Path| {
        if is_source(dir) {
            return Ok(Role::Source);
        }

        let offered = offers.iter().filter_map(|(top, known)| {
            partners.get_key_value(&top.join(find_partner(dir, &stages, known)?))
        });
        let mut offered: BTreeMap<_, _> = offered.collect();

        let receiver = context.name_of(dir);
        offered.retain(|path, partner| match tops.len() {
            1 => !is_other_component(&receiver, &partner.name, &receiver_names),
            _ => only_difference(&path_parts(dir), &path_parts(path))
                .is_some_and(|index| stage_indexes.is_empty() || stage_indexes.contains(&index)),
        });
        if offered.len() > 1 {
            let names = format_names(offered.values().map(|partner| &partner.name));
            return Err(ErrorKind::Usage
                .error(format!("`{receiver}` has no clear partner among {names}"))
                .hint("promote it in a run of its own, with one directory after `--from`"));
        }
        Ok(offered.pop_first().map_or(Role::Unpaired, |(path, _)| Role::Paired(path.clone())))
    };
    dirs.map(role).collect()
}

/// Whether `partner` is a stage of another component, as `db/dev` is for `web/prod` if `db/prod` is
/// among the `receivers`. A shell's `*/dev` may match only one directory.
fn is_other_component(receiver: &str, partner: &str, receivers: &[String]) -> bool {
    let [receiver, partner] = [receiver, partner].map(Path::new);
    let Some(component) = partner.parent().filter(|dir| Some(*dir) != receiver.parent()) else {
        return false;
    };

    let stage = component.join(receiver.file_name().unwrap_or_default());
    !component.as_os_str().is_empty() && receivers.iter().any(|other| Path::new(other) == stage)
}

/// Where in their paths `partners` and `receivers` name their stages: all partners have the same part
/// there, and a receiver differs from one in nothing else. Empty if the partners are in several stages.
fn find_stage_indexes<'p>(
    partners: impl Iterator<Item = &'p PathBuf>,
    receivers: impl Iterator<Item = &'p Path>,
) -> BTreeSet<usize> {
    let partners: Vec<_> = partners.map(|dir| path_parts(dir)).collect();

    let mut indexes = BTreeSet::new();
    for receiver in receivers.map(path_parts) {
        indexes.extend(partners.iter().filter_map(|partner| only_difference(&receiver, partner)));
    }
    indexes
        .retain(|&index| partners.iter().all(|parts| parts.get(index) == partners[0].get(index)));
    indexes
}

fn path_parts(dir: &Path) -> Vec<OsString> {
    let dir = normalize_path(&absolute(dir).unwrap_or_else(|_| dir.to_owned()));
    dir.iter().map(OsString::from).collect()
}

/// The index of the one part in which two paths differ, as `db/dev` and `db/prod` do.
fn only_difference(one: &[OsString], other: &[OsString]) -> Option<usize> {
    let mut differing = (0..one.len()).filter(|&index| one.get(index) != other.get(index));
    let first = differing.next()?;
    (one.len() == other.len() && differing.next().is_none()).then_some(first)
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
    fn partners_differ_in_exactly_one_part() {
        for (receiver, partner, expected) in [
            ("db/prod", "db/dev", true),
            ("prod/eu/db", "prod/../qa/eu/db", true),
            ("eu/web-prod", "eu/web-dev", true),
            ("eu/cache/prod", "eu/db/dev", false),
            ("eu/us/prod", "us/eu/prod", false),
            ("db/prod/eu", "db/dev", false),
        ] {
            let [one, other] = [receiver, partner].map(|dir| path_parts(Path::new(dir)));
            assert_eq!(
                only_difference(&one, &other).is_some(),
                expected,
                "{receiver} and {partner}"
            );
        }
    }

    #[test]
    fn stage_is_the_part_that_all_partners_share() {
        let depth = path_parts(Path::new("a")).len() - 1;

        for (partners, receivers, expected) in [
            ("eu/db/dev us/web/dev", "eu/db/prod eu/cache/dev", vec![2]),
            ("dev/db dev/web", "prod/db dev/cache", vec![0]),
            ("live/db/dev live/web/qa", "live/db/prod", vec![]),
        ] {
            let partners: Vec<_> = partners.split(' ').map(PathBuf::from).collect();
            let found = find_stage_indexes(partners.iter(), receivers.split(' ').map(Path::new));
            assert_eq!(found.iter().map(|index| index - depth).collect::<Vec<_>>(), expected);
        }
    }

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
