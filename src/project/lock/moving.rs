//! Tells the user how to pin the sources of units that can move.

use provender_packages::module::RefsCache;
use provender_packages::report::pluralize;

use crate::lock::plan::LockPlan;
use crate::roots::{MovingSource, unit_source};

/// Warns once about the sources that get their first lock entry, and can move.
pub(super) async fn warn_about_moving_sources(plans: &[&LockPlan<'_>]) {
    let refs = RefsCache::default();
    let mut branches = Vec::new();
    let mut constraints = Vec::new();

    for plan in plans {
        let Some((call, entry)) = unit_source(&plan.state.resolved) else { continue };
        let old = plan.state.resolved.locks().module(&call.key);
        if old.is_some_and(|old| old.source == entry.source) {
            continue;
        }

        match MovingSource::find(plan.state.root, call, &refs).await {
            Ok(Some(MovingSource::Branch(_))) => branches.push(&call.location),
            Ok(Some(MovingSource::Constraint(_))) => constraints.push(&call.location),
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
            tracing::warn!(
                "Terragrunt downloads {what} for {units}, whatever is locked ({first}); name {pin}"
            );
        }
    }
}
