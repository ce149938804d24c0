//! Compares the source that Terragrunt has downloaded for a unit with the module lock, or with the
//! commit that the unit pins. Terragrunt checks neither, so the tool could run other code
//! (promise 4).
//!
//! - `expected` gets the list of the right files, and asks the source whether it has moved.
//! - `files` finds the files that differ, and that Terragrunt has not copied or generated.
//! - `record` keeps what the last check has found.
//! - `decision` has the rules, `comparison` applies them, and `repair` has the remedies.
//! - `generated` keeps what `generate` blocks have written, and `unpinned` has the rules for those
//!   files if the source is not pinned.

mod comparison;
mod decision;
mod expected;
mod files;
mod generated;
mod record;
mod repair;
mod unpinned;

use std::path::Path;

use provender_configuration::lockfile::{LockedModule, MODULE_LOCK_NAME, ModuleLock};
use provender_configuration::{
    DownloadedSource, HookScope, ModuleWalk, RootModule, UnitSource, UnresolvedCall, has_unit_file,
};
use provender_foundation::address::{CallKey, ModuleSource};
use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, Suggestion, UserDisplay, hint, warning,
};
use provender_foundation::fs;
use provender_foundation::hcl::MAX_HCL_BYTES;
use provender_foundation::task::boxed;
use provender_packages::context::{FetchRules, RunContext};
use provender_packages::module::{find_binding_entry, read_module_lock, read_package};
use provender_settings::environment;

use crate::denied::{admit_source, admit_unit_source};
use crate::tool_call::{ShimCheck, ToolCall, ToolCommand};
use crate::working_dir::{LoadedUnit, WorkingDir};
use comparison::{Occasion, UnitSourceVerifier};
use expected::{ExpectedSource, Pin, locked_call};
use generated::{GeneratedFiles, migrate_record};
use unpinned::UnpinnedDownload;

pub(super) use repair::download_hint;

const UNKNOWN_SOURCE_HINT: &str = "the unit's source cannot be computed; if it reads an environment variable, set `PROVENDER_ALLOW_ENV=NAME`";

/// Fails if the source of `unit` is denied, if `downloaded` is another one, or if it is pinned and
/// cannot be compared. The tool runs in `dir`.
pub(super) async fn check_unit_source(
    context: &RunContext<'_>,
    loaded: &LoadedUnit,
    downloaded: &DownloadedSource,
    dir: &WorkingDir,
    tool_call: &ToolCall,
) -> Result<(), Diagnostic> {
    let LoadedUnit { root: unit, download, .. } = loaded;
    let mode = tool_call.check_mode;

    // Another file than the one that we have read may have any hook, and generate any file. And a hook
    // may run the tool in another directory than that of the generated files.
    let is_unread = dir.invocation.terragrunt.is_on("config", context.environment);
    let blocks = (!is_unread && has_unit_file(&dir.path)).then_some(download);

    migrate_record(downloaded, &dir.path)?;

    // Terragrunt has written these files, even if the run stops below.
    let generated = &GeneratedFiles::read(downloaded, &dir.path, blocks);
    if blocks.is_some() {
        generated.record()?;
    }

    let lock = read_module_lock(unit)?;
    let call = source_call(loaded);

    // The rules come first, because they also apply to a source that is replaced or not pinned.
    let locked =
        lock.as_ref().zip(call.as_ref()).and_then(|(lock, call)| find_binding_entry(lock, call));
    let admission =
        admit_unit_source(context, loaded, call.as_ref(), locked, Some(downloaded), Some(mode));
    Box::pin(admission).await?;
    admit_submodules(context, &downloaded.dir).await?;

    // Another address is fine if the user has asked for it. Otherwise we have misread the unit, and
    // have applied the lock and the rules to a source that does not run (promise 4).
    if is_replaced(loaded, downloaded) {
        if !dir.invocation.terragrunt.replaces_source(context.environment) {
            return Err(misread_error(unit));
        }
        if lock.is_some() {
            context.note("note: the unit's source is replaced on request, so the download is not compared with the module lock");
        }
        return Ok(());
    }

    if let Some(lock) = lock.as_ref()
        && locked.is_none()
    {
        warn_if_unlocked(loaded, lock, call.as_ref(), tool_call.command);
    }

    // A source that cannot be computed is compared with its lock entry. A difference may then only
    // mean that we lack an environment variable, so each error gets that hint.
    let hint = call.is_none().then_some(UNKNOWN_SOURCE_HINT);
    let add_hint = |error: Diagnostic| error.with_hints(hint);

    let is_in_hook = context.environment.get(environment::TG_CTX_HOOK_NAME).is_some();
    let is_after_hook = is_in_hook || download.has_hook_before(tool_call.name.split(' ').next());
    let Some((call, pin)) = find_pin(loaded, call.clone(), lock.as_ref()).map_err(add_hint)? else {
        let unpinned = UnpinnedDownload {
            context,
            unit: loaded,
            call: call.as_ref(),
            downloaded,
            module_dir: &dir.path,
            generated,
            mode,
        };
        return Box::pin(unpinned.set_aside_generated(is_after_hook)).await;
    };

    let expected = ExpectedSource { context, unit, downloaded, download, call: &call, pin, mode };
    let hooks = if is_unread { HookScope::Unknown } else { download.hooks };
    let is_init = tool_call.command == ToolCommand::Init;
    let occasion = if is_init { Occasion::Init } else { Occasion::OtherCommand };
    let verifier = UnitSourceVerifier::new(
        &expected,
        Some(&dir.path),
        generated,
        hooks,
        is_after_hook,
        occasion,
    );
    Box::pin(verifier.run()).await.map_err(add_hint)
}

/// Like [`admit_submodules`], for a source that Terragrunt has yet to download. If we cannot fetch it,
/// the tool's shim judges the download.
pub(super) async fn admit_future_submodules(
    context: &RunContext<'_>,
    call: &UnresolvedCall,
    locked: Option<&LockedModule>,
) -> Result<(), Diagnostic> {
    let clients = context.clients(FetchRules::INSTALL)?;
    let admit = async |package: &Path| admit_submodules(context, package).await;

    let read = read_package(context, &clients.modules, call, locked, admit).await;
    match read.map_err(Diagnostic::from) {
        Ok(admitted) => admitted,
        Err(error) if error.kind() == ErrorKind::Denied => Err(error),
        Err(error) => {
            tracing::info!("cannot look for submodules: {error}");
            Ok(())
        }
    }
}

/// Fails if a submodule of the package in `dir` is in a denied repository. Blocks the thread.
pub(super) async fn admit_submodules(
    context: &RunContext<'_>,
    dir: &Path,
) -> Result<(), Diagnostic> {
    let text = fs::read_capped(&dir.join(".gitmodules"), MAX_HCL_BYTES).unwrap_or_default();
    let text = String::from_utf8_lossy(&text);

    let settings = text.lines().filter_map(|line| line.split_once('='));
    for (_, url) in settings.filter(|(name, _)| name.trim() == "url") {
        if let Ok(source) = ModuleSource::parse(&format!("git::{}", url.trim()), context.tool) {
            let call = UnresolvedCall::from_command_line(0, source, None);
            let admitted = Box::pin(admit_source(context, &call)).await;
            admitted
                .map_err(|error| error.context("cannot use a submodule of the unit's source"))?;
        }
    }
    Ok(())
}

/// Hashes the source in the last working copy of `unit`, for `verify`. Does nothing for a plain
/// root module, or without a working copy or a lock entry, which `verify` reports by itself.
///
/// Fails if the source differs from the locked package, or cannot be compared.
#[boxed(?Send)]
pub async fn verify_unit_source(
    context: &RunContext<'_>,
    unit: &RootModule,
) -> Result<(), Diagnostic> {
    let loaded = &LoadedUnit::read(unit.clone(), &context.settings.unit_environment);
    if !unit.is_unit() || loaded.has_local_source() {
        return Ok(());
    }

    let Some(downloaded) = &unit.last_download() else { return Ok(()) };
    let Ok(lock) = read_module_lock(unit) else { return Ok(()) };
    let download = &loaded.download;

    let pin = find_pin(loaded, source_call(loaded), lock.as_ref())?;
    let pin = if pin.is_some() && is_replaced(loaded, downloaded) { None } else { pin };
    let Some((call, pin)) = pin else {
        if lock.as_ref().is_some_and(|lock| lock.calls.contains_key(&CallKey::unit_source())) {
            tracing::warn!(
                "skipped the source of `{}`, because Terragrunt last ran with another address than the locked one",
                unit.dir.user_display()
            );
        }
        return Ok(());
    };

    let context = &context.for_root(&unit.dir, context.tool_choice())?;
    let mode = ShimCheck::Full;
    let expected = ExpectedSource { context, unit, downloaded, download, call: &call, pin, mode };
    migrate_record(downloaded, &expected.module_dir())?;
    let generated = &GeneratedFiles::read(downloaded, &expected.module_dir(), Some(download));
    let is_after_hook = download.has_hook_before(None);
    let verifier = UnitSourceVerifier::new(
        &expected,
        None,
        generated,
        download.hooks,
        is_after_hook,
        Occasion::Verify,
    );
    Box::pin(verifier.verify()).await
}

/// What fixes the files of the unit's source, with the call that stands for it. If there is no
/// `call` because the source cannot be computed, the lock entry supplies one.
fn find_pin<'l>(
    unit: &LoadedUnit,
    call: Option<UnresolvedCall>,
    lock: Option<&'l ModuleLock>,
) -> Result<Option<(UnresolvedCall, Pin<'l>)>, Diagnostic> {
    if let Some(call) = call {
        return Ok(Pin::find(&call, lock).map(|pin| (call, pin)));
    }

    if let Some(lock) = lock
        && let Some(locked) = lock.calls.get(&CallKey::unit_source())
        && !unit.has_local_source()
    {
        return Ok(Some((locked_call(&unit.root, locked)?, Pin::Locked { lock, locked })));
    }
    Ok(None)
}

/// Warns about a source that has no matching entry in `lock`.
fn warn_if_unlocked(
    unit: &LoadedUnit,
    lock: &ModuleLock,
    call: Option<&UnresolvedCall>,
    command: ToolCommand,
) {
    let has_entry = lock.calls.contains_key(&CallKey::unit_source());
    let Some(call) = call else {
        if has_entry && unit.has_local_source() {
            tracing::warn!(
                "the unit's source is local, so it is not compared with the module lock"
            );
        }
        return;
    };

    if has_entry {
        let lock = hint!("run ", Suggestion::lock());
        warning!("the unit's source runs unlocked, because its lock entry does not match it")
            .hint(lock.for_roots([unit.root.dir.display().to_string()]))
            .warn();
    } else if call.needs_lock_entry() && command != ToolCommand::Run {
        // Terragrunt runs `init` before the other commands, so once is enough.
        warning!("the unit's source is not in `{MODULE_LOCK_NAME}`")
            .hint(hint!("run ", Suggestion::lock(), " to lock it"))
            .warn();
    }
}

/// Whether Terragrunt has downloaded another address than the source that we read in `unit`.
pub(super) fn is_replaced(unit: &LoadedUnit, downloaded: &DownloadedSource) -> bool {
    match unit.source() {
        Some(UnitSource::Package { source, .. }) => downloaded.is_replaced(&unit.download, source),
        Some(UnitSource::None | UnitSource::Local { .. }) => downloaded.is_remote(),
        Some(UnitSource::Unknown) | None => false,
    }
}

/// The lock files and the `deny` rules were applied to a source that Terragrunt does not run.
fn misread_error(unit: &RootModule) -> Diagnostic {
    let message = format!(
        "Terragrunt has downloaded another source than `provender` reads in `{}`",
        unit.dir.user_display()
    );

    ErrorKind::Verification
        .error(message)
        .hint("if a script calls Terragrunt by its path with `--source` or `--source-map`, set `TG_SOURCE` or `TG_SOURCE_MAP` instead")
        .hint("otherwise, write the source in the unit's own file, as a complete URL")
}

/// The call that stands for the source of `unit`; `None` if that is local or unknown.
pub(super) fn source_call(unit: &LoadedUnit) -> Option<UnresolvedCall> {
    if unit.has_local_source() {
        return None;
    }

    let calls = ModuleWalk::start(&unit.root, &unit.root.inputs()).ok()?.advance();
    calls.into_iter().find(|call| call.key.is_unit_source())
}
