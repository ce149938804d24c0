//! Compares the source that Terragrunt has downloaded for a unit with the module lock. Terragrunt
//! ignores that lock, so the tool could run other code than the locked one (promise 4).
//!
//! `files` finds the files that differ from the locked package, and that Terragrunt has not copied
//! or generated. They may have come with the download, or a plan or a hook may have written them.
//! To tell these cases apart, `comparison` checks the commit of a clone, or asks the source.
//! `decision` has the rules. Only configuration that the tool loads can stop the run, and `loaded`
//! finds that configuration.

mod comparison;
mod decision;
mod files;
mod loaded;

use std::path::Path;

use provender_configuration::lockfile::{LockedModule, MODULE_LOCK_NAME};
use provender_configuration::{
    DownloadedSource, ModuleWalk, RootModule, UnitSource, UnresolvedCall,
};
use provender_foundation::address::{CallKey, ModuleSource, SourceAuthor};
use provender_foundation::diagnostic::{Diagnostic, Location, Suggestion, UserDisplay, hint};
use provender_packages::context::RunContext;
use provender_packages::module::{find_binding_entry, read_module_lock};
use provender_packages::report::WarningMode;

use crate::exec::denied::check_source_rules;
use crate::exec::gate::ShimCheck;
pub(super) use comparison::UPDATE_HINT;
use comparison::UnitSourceVerifier;
use loaded::LoadedModules;

/// Fails if the source of `unit` is denied, or if it is locked and `downloaded` is another one or
/// cannot be compared. The tool runs in `working_dir`. `warnings` applies only to a source without
/// any lock entry.
pub(super) async fn check_unit_source(
    context: &RunContext<'_>,
    unit: &RootModule,
    downloaded: &DownloadedSource,
    working_dir: &Path,
    mode: ShimCheck,
    warnings: WarningMode,
) -> Result<(), Diagnostic> {
    let lock = read_module_lock(unit)?;
    let call = source_call(unit);

    let locked =
        lock.as_ref().zip(call.as_ref()).and_then(|(lock, call)| find_binding_entry(lock, call));
    let version = locked.and_then(|locked| locked.version.as_ref());
    check_source_rules(unit, &context.policy().rules, version)?;

    let Some(lock) = &lock else { return Ok(()) };
    let download = &unit.read_download();
    let compare = async |call: &UnresolvedCall, locked: &LockedModule| {
        let loaded = LoadedModules::read(context, working_dir);
        let comparison =
            UnitSourceVerifier { context, unit, downloaded, download, call, lock, locked, mode };
        Box::pin(comparison.run(loaded.as_ref())).await
    };

    let Some(call) = &call else {
        let Some(locked) = lock.calls.get(&CallKey::unit_source()) else { return Ok(()) };
        if has_local_source(unit) {
            tracing::warn!(
                "the unit's source is local, so it is not compared with the module lock"
            );
            return Ok(());
        }

        let hint = "the unit's source cannot be computed; if it reads an environment variable, set `PROVENDER_ALLOW_ENV=NAME`";
        let call = locked_call(unit, locked).map_err(|error| error.hint(hint))?;
        return compare(&call, locked).await.map_err(|error| error.hint(hint));
    };

    if downloaded.is_replaced(download, &call.source) {
        context.note("note: Terragrunt has downloaded another address than the unit's source, so the download is not compared with the module lock; the usual cause is `--source` or `--source-map`");
    } else if let Some(locked) = locked {
        compare(call, locked).await?;
    } else if lock.calls.contains_key(&call.key) {
        hint!("the unit's source runs unlocked, because its lock entry does not match it")
            .and(hint!("run ", Suggestion::lock()).for_roots([unit.dir.display().to_string()]))
            .warn();
    } else if call.needs_lock_entry() && warnings == WarningMode::Show {
        hint!("the unit's source is not in `{MODULE_LOCK_NAME}`")
            .and(hint!("run ", Suggestion::lock(), " to lock it"))
            .warn();
    }

    Ok(())
}

/// Hashes the source in the last working copy of `unit`, for `verify`. Does nothing for a plain
/// root module, or without a working copy or a lock entry, which `verify` reports by itself.
///
/// Fails if the source differs from the locked package, or cannot be compared.
pub(crate) async fn verify_unit_source(
    context: &RunContext<'_>,
    unit: &RootModule,
) -> Result<(), Diagnostic> {
    if !unit.is_unit() || has_local_source(unit) {
        return Ok(());
    }

    let Some(downloaded) = &unit.last_download() else { return Ok(()) };
    let Ok(Some(lock)) = &read_module_lock(unit) else { return Ok(()) };
    let Some(locked) = lock.calls.get(&CallKey::unit_source()) else { return Ok(()) };

    let call = &source_call(unit).map_or_else(|| locked_call(unit, locked), Ok)?;
    let download = &unit.read_download();
    if find_binding_entry(lock, call).is_none() || downloaded.is_replaced(download, &call.source) {
        tracing::warn!(
            "skipped the source of `{}`, because Terragrunt last ran with another address than the locked one",
            unit.dir.user_display()
        );
        return Ok(());
    }

    let context = &context.for_root(&unit.dir, context.tool_choice())?;
    let mode = ShimCheck::Full;
    Box::pin(
        UnitSourceVerifier { context, unit, downloaded, download, call, lock, locked, mode }
            .verify(),
    )
    .await
}

/// The call that stands for the source of `unit`; `None` if that is local or unknown.
fn source_call(unit: &RootModule) -> Option<UnresolvedCall> {
    let calls = ModuleWalk::start(unit, &unit.inputs()).ok()?.advance();
    calls.into_iter().find(|call| call.key.is_unit_source())
}

pub(super) fn has_local_source(unit: &RootModule) -> bool {
    let Ok(Some(unit)) = unit.read_unit() else { return false };
    matches!(unit.source, UnitSource::None | UnitSource::Local { .. })
}

/// The call for the source in a lock entry.
fn locked_call(unit: &RootModule, locked: &LockedModule) -> Result<UnresolvedCall, Diagnostic> {
    let version = locked.version.as_ref().map(ToString::to_string);

    Ok(UnresolvedCall {
        key: CallKey::unit_source(),
        source: ModuleSource::parse(locked.source.as_str(), unit.tool)?,
        alias: None,
        constraints: version.as_deref().map(str::parse).transpose()?,
        location: Location::new(&unit.lock_files.modules.current, 1),
        origin: SourceAuthor::FirstParty,
        is_checkout_relative: false,
    })
}
