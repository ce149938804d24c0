//! Warns about the `deny` and `allow` blocks that have no effect on a mirror: because it records only
//! the rules of a project file that the user has named, or because they match nothing.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use futures_util::TryStreamExt;

use provender_foundation::diagnostic::{Diagnostic, Hint, Suggestion, UserDisplay, hint, warning};
use provender_packages::context::RunContext;
use provender_packages::report::{PolicyDecision, PolicyOutcome};

use crate::git::{local_git, retain_releases};
use crate::index::join_quoted;
use crate::policy::MirrorRules;
use crate::requirements::TargetGroup;
use crate::{Catalog, CatalogId, CatalogSnapshot, EntryId, Mirror};

/// The names of the releases for which the mirror differs from the rules of one project file.
#[derive(Default)]
struct UnrecordedRules {
    still_served: BTreeSet<String>,
    still_denied: BTreeSet<String>,
}

/// Warns about the blocks in the project files of the run and its `groups` that `mirror` does not
/// follow, and gives the command that records them.
///
/// Fails if the mirror cannot be read.
pub(crate) async fn warn_about_unrecorded_rules(
    context: &RunContext<'_>,
    groups: &[TargetGroup<'_>],
    mirror: &Mirror,
) -> Result<(), Diagnostic> {
    let nested = groups.iter().flat_map(|group| group.context.project.files());
    let mut files: BTreeMap<_, _> = nested
        .chain(context.project.files())
        .filter(|loaded| loaded.file.rules.blocks().next().is_some())
        .map(|loaded| (&loaded.path, (&loaded.file.rules, UnrecordedRules::default())))
        .collect();
    if files.is_empty() || !context.settings.project_files.is_in_checkout() {
        return Ok(());
    }

    let git = local_git(context);
    let mut unindexed = Box::pin(mirror.unindexed_packages()).await;
    let mut catalogs = mirror.read_all().await?;
    while let Some(CatalogSnapshot { catalog, .. }) = catalogs.try_next().await? {
        for (rules, comparison) in files.values_mut() {
            let mut after = Catalog::clone(&catalog);
            let mut changes = MirrorRules::from_file(rules).apply(&mut after);
            Box::pin(retain_releases(&mut changes, &after, git.as_ref(), mirror)).await;
            comparison.add(&catalog, changes);
        }

        // The catalog's status also counts for the unindexed packages of a version.
        if let CatalogId::Provider(addr) = &catalog.id {
            unindexed.retain(|package| {
                package.id.addr != *addr
                    || catalog.get(&EntryId::Provider(package.id.version.clone())).is_none()
            });
        }
    }

    for (path, (rules, mut comparison)) in files {
        for id in unindexed.iter().map(|package| &package.id) {
            if rules.check_provider(&id.addr, &id.version).is_err() {
                comparison.still_served.insert(format!("{} {}", id.addr, id.version));
            }
        }

        comparison.warn(path, mirror);
    }

    Ok(())
}

/// The command that records the rules of the project file at `path`.
pub(crate) fn record_rules_hint(path: &Path, mirror: &Mirror) -> Hint {
    hint!(
        "to apply the file's rules to all clients of the mirror, run ",
        Suggestion::StoreRules {
            file: path.user_display().to_string(),
            mirror: mirror.backend().location()
        }
    )
}

impl UnrecordedRules {
    /// Adds the `changes` that recording the file would make in `catalog`.
    fn add(&mut self, catalog: &Catalog, changes: Vec<PolicyOutcome>) {
        let stored =
            catalog.entries().map(|entry| (entry.id().version().unwrap_or_default(), entry));
        let stored: BTreeMap<_, _> = stored.collect();
        let tags = catalog.tag_statuses();

        for PolicyOutcome { address, version, decision, .. } in changes {
            // A tag has no entry, and is served while its repository is.
            let Some(entry) = stored.get(&version).or_else(|| stored.get("")) else { continue };
            let is_denied = entry.status().is_denied() || tags.denied.contains_key(&version);

            let name = format!("{address} {version}").trim_end().to_owned();
            if decision == PolicyDecision::Denied && entry.status().is_listed() {
                self.still_served.insert(name);
            } else if decision != PolicyDecision::Denied && is_denied {
                self.still_denied.insert(name);
            }
        }
    }

    fn warn(&self, path: &Path, mirror: &Mirror) {
        let file = path.user_display();
        let remedy = || record_rules_hint(path, mirror);

        if !self.still_served.is_empty() {
            let names = join_quoted(&self.still_served);
            warning!("denied by `{file}`, but still served: {names}").hint(remedy()).warn();
        }
        if !self.still_denied.is_empty() {
            let names = join_quoted(&self.still_denied);
            warning!("allowed by `{file}`, but still denied by the mirror: {names}")
                .hint(remedy())
                .warn();
        }
    }
}
