//! Tells the user how to pin the sources of units that can move.

use futures_util::{StreamExt, stream};

use provender_foundation::diagnostic::warning;
use provender_packages::module::RefsCache;
use provender_packages::report::pluralize;

use crate::lock::plan::LockPlan;
use crate::roots::{UnpinnedSource, unit_source};

/// Warns once about the sources that get their first lock entry, and can move.
pub(super) async fn warn_about_moving_sources(plans: &[&LockPlan<'_>], jobs: usize) {
    let new_sources = plans.iter().filter_map(|plan| {
        let (call, entry) = unit_source(&plan.state.resolved)?;
        let old = plan.state.resolved.locks().module(&call.key);
        old.is_none_or(|old| old.source != entry.source).then_some((plan.state.root, call))
    });

    let refs = RefsCache::default();
    let finding = stream::iter(new_sources)
        .map(async |(root, call)| (call, UnpinnedSource::find(root, call, &refs).await));
    let found: Vec<_> = finding.buffered(jobs).collect().await;

    let mut branches = Vec::new();
    let mut constraints = Vec::new();
    for (call, source) in found {
        match source {
            Ok(Some(UnpinnedSource::Branch(_))) => branches.push(&call.location),
            Ok(Some(UnpinnedSource::Constraint(_))) => constraints.push(&call.location),
            Ok(None) => {}
            Err(error) => tracing::info!("cannot find out whether the source can move: {error}"),
        }
    }

    for (locations, what, pin) in [
        (branches, "the tip of a branch", "a tag or commit with `?ref=`"),
        (constraints, "the newest version of a module", "an exact version with `?version=`"),
    ] {
        if let Some(first) = locations.first() {
            let units = pluralize(locations.len(), "unit");
            warning!("Terragrunt downloads {what} for {units}, whatever is locked ({first})")
                .hint(format!("name {pin}"))
                .warn();
        }
    }
}
