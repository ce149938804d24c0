//! Decides whether the lock files of a root module move to the other tool, and how.
//!
//! The *counterpart* of an entry is the same package in the other default registry. There are three
//! rules:
//!
//! 1. Only a tool that the user or the project file names starts a move. A detected tool is a guess,
//!    so it fails where it would replace the other tool's entries.
//! 2. The version that is locked for the other tool is the previous version of its counterpart: a
//!    [`LockedVersion::OtherTool`]. `VersionChoice::Nearest` and `ModuleJob::keeping` select
//!    from there.
//! 3. A move is whole. After any error, or with a part that cannot be read, nothing is written,
//!    because neither tool could use lock files that are half converted.
//!
//! A `ResolvedRoot` holds its [`ToolChange`], and the commands ask that. Neither a `ParsedRoot` nor a
//! `ResolvedRoot` exists for a root module that breaks the first rule, so no command can forget it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use provender_configuration::lockfile::{
    LOCK_FILE_NAME, LockOwner, MODULE_LOCK_NAME, ProviderLock, ProviderLocks,
};
use provender_configuration::{RootModule, ToolChoice, UnresolvedPart, find_unpaired_tofu_file};
use provender_foundation::address::{ProviderAddr, Tool};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay, shell};
use provender_foundation::fs::normalize_path;
use provender_packages::module::read_module_lock;
use provender_packages::report::{WarningMode, format_names};

use crate::resolve::LoadedLocks;
use crate::roots::{
    ConfigRequirements, UnresolvedConfig, environment_hint, installed_requirements, main_cause,
    read_locks_leniently,
};

/// A version in the lock files, and whose it is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LockedVersion<V> {
    /// The package itself has the entry, so the version needs no selection.
    Own(V),
    /// Only the counterpart has an entry. This tool's registry may lack the version, so a selection
    /// starts from it. The checks for a change of a locked version apply all the same.
    OtherTool(V),
}

impl<V> LockedVersion<V> {
    /// The version, whichever tool has locked it.
    pub fn version(&self) -> &V {
        let (Self::Own(version) | Self::OtherTool(version)) = self;
        version
    }

    pub fn map<W>(self, convert: impl FnOnce(V) -> W) -> LockedVersion<W> {
        match self {
            Self::Own(version) => LockedVersion::Own(convert(version)),
            Self::OtherTool(version) => LockedVersion::OtherTool(convert(version)),
        }
    }
}

/// What the tool of a root module means for the other tool's entries in its lock files.
#[derive(Debug, Default)]
pub struct ToolChange {
    /// Whether a command that writes the lock files would move them to the root module's tool.
    pub is_move: bool,
    /// Why they cannot move: we or the new tool cannot read a part that may need any of their entries.
    pub(crate) blocker: Option<Diagnostic>,
    /// The other tool's entries that a move removes from the dependency lock file.
    replaced: BTreeSet<ProviderAddr>,
    /// The other tool's entries that stay beside their counterparts, because the tool is a guess.
    kept: BTreeSet<ProviderAddr>,
}

impl ToolChange {
    /// Compares the `locks` of `root` with what it requires for its tool. Blocks the thread.
    ///
    /// Fails like [`refuse_detected_tool`].
    pub(crate) fn new(
        root: &RootModule,
        locks: &LoadedLocks,
        required: &ConfigRequirements,
    ) -> Result<Self, Diagnostic> {
        refuse_detected_tool(root, locks, Some(required))?;

        let mut others = counterparts(&locks.on_disk, root.tool);
        others.retain(|old, _| !is_named_with_host(old, required));
        let has_required_counterpart =
            |old: &&ProviderAddr| required.requirements.contains_key(&others[*old]);

        if !may_move(root) {
            let kept = others.keys().filter(has_required_counterpart).cloned().collect();
            return Ok(Self { kept, ..Self::default() });
        }

        let replaces_entries = !ReplacedEntries::find(root.tool, locks, Some(required)).is_empty();
        if !replaces_entries && locks.on_disk.header != Some(root.tool.other()) {
            return Ok(Self::default());
        }

        // An unused entry follows the usual rules, since a state may need it. But the entries in the
        // file of a unit's source say nothing about the state of that unit.
        let is_replaced = |old: &&ProviderAddr| has_required_counterpart(old) || is_borrowed(root);
        let replaced = others.keys().filter(is_replaced).cloned().collect();

        let has_entries = replaces_entries || !others.is_empty();
        let is_unread = has_entries && !required.unresolved.is_empty();
        let unread = || is_unread.then(|| unread_error(root.tool, &required.unresolved));
        let blocker = tofu_only_file_error(root, required).or_else(unread);
        Ok(Self { is_move: true, blocker, replaced, ..Self::default() })
    }

    /// Whether a move removes the entry `addr`, as soon as it locks any required counterpart.
    pub(crate) fn replaces(&self, addr: &ProviderAddr) -> bool {
        self.replaced.contains(addr)
    }

    /// Whether the entry `addr` has to stay, because the team may be using the other tool.
    pub(crate) fn keeps(&self, addr: &ProviderAddr) -> bool {
        self.kept.contains(addr)
    }
}

/// The other tool's entries whose counterparts a run would lock in their place.
struct ReplacedEntries {
    /// The addresses of the providers, without their host.
    providers: Vec<String>,
    /// The addresses of the modules, without their host.
    modules: Vec<String>,
}

impl ReplacedEntries {
    /// Before the modules are read, `required` is `None`. Every provider then counts as required if
    /// the other tool has written the file, and none does otherwise.
    fn find(tool: Tool, locks: &LoadedLocks, required: Option<&ConfigRequirements>) -> Self {
        let on_disk = &locks.on_disk;
        let needs_counterpart = |old: &ProviderAddr, new: &ProviderAddr| match required {
            Some(required) => {
                required.is_known_to_require(new) && !is_named_with_host(old, required)
            }
            None => on_disk.header == Some(tool.other()),
        };

        let mut providers = Vec::new();
        for (old, new) in counterparts(on_disk, tool) {
            if needs_counterpart(&old, &new) && !on_disk.providers.contains_key(&new) {
                providers.push(new.for_display(tool));
            }
        }

        let mut modules = Vec::new();
        for (key, _, call) in required.iter().flat_map(|required| required.graph.calls()) {
            let source = call.source.id();
            if locks.module(key).is_some_and(|old| old.source.is_counterpart_of(&source)) {
                modules.extend(without_default_host(source.as_str(), tool));
            }
        }

        Self { providers, modules }
    }

    fn is_empty(&self) -> bool {
        self.providers.is_empty() && self.modules.is_empty()
    }
}

/// Fails if the tool of `root` is only a guess, and would replace the other tool's entries.
///
/// Without `required`, only the dependency lock file decides. That stops most such runs before they
/// download anything.
pub fn refuse_detected_tool(
    root: &RootModule,
    locks: &LoadedLocks,
    required: Option<&ConfigRequirements>,
) -> Result<(), Diagnostic> {
    if may_move(root) || locks.is_never_written {
        return Ok(());
    }

    let replaced = ReplacedEntries::find(root.tool, locks, required);
    if replaced.is_empty() {
        return Ok(());
    }
    Err(refusal_error(&root.tool_choice(), locks, &replaced))
}

/// Whether an installation could move the lock files of `root`, as far as that is known before its
/// modules are installed. Blocks the thread.
pub fn may_start_move(root: &RootModule) -> bool {
    // The installation itself reports a lock file that is invalid.
    let locks = LoadedLocks {
        on_disk: read_locks_leniently(root).unwrap_or_default(),
        modules: read_module_lock(root).unwrap_or_default(),
        ..LoadedLocks::default()
    };
    if locks.on_disk.header == Some(root.tool.other()) {
        return true;
    }
    if entries_of(root.tool.other(), &locks).is_empty() {
        return false;
    }

    let Ok(required) = installed_requirements(root, WarningMode::Hide) else { return true };

    // A module that is not installed yet may need the counterpart of any entry.
    let mut others = counterparts(&locks.on_disk, root.tool).into_keys();
    let has_unknown_user =
        !required.unresolved.is_empty() && others.any(|old| !is_named_with_host(&old, &required));

    has_unknown_user || !ReplacedEntries::find(root.tool, &locks, Some(&required)).is_empty()
}

/// Returns `locks` with an entry for each counterpart that has a previous version. Such an entry has
/// no hashes, because the registries have different builds.
///
/// In a file with the other tool's header, a part that was not read may require any counterpart. So
/// only the addresses that are required as they are get none.
///
/// Nobody moves the file of a remote source, so it gives only the versions that the tool takes from
/// it. The unit has run without the others, and its state may need newer ones.
pub(crate) fn with_previous_versions(
    locks: &ProviderLocks,
    owner: LockOwner,
    tool: Tool,
    is_required: impl Fn(&ProviderAddr) -> bool,
) -> ProviderLocks {
    let has_other_header = locks.header == Some(tool.other());

    let mut usable = locks.clone();
    for (old, new) in counterparts(locks, tool) {
        // OpenTofu takes over Terraform's versions in one namespace (facts/providers 5.12).
        let is_taken_by_tool = tool == Tool::Tofu && new.namespace() == "hashicorp";
        if owner == LockOwner::RemoteSource && !is_taken_by_tool {
            continue;
        }

        if is_required(&new) || (has_other_header && !is_required(&old)) {
            let previous = ProviderLock { hashes: Vec::new(), ..(*locks.providers[&old]).clone() };
            usable.providers.entry(new).or_insert_with(|| Arc::new(previous));
        }
    }
    usable
}

/// The entries of `locks` in the other tool's registry, each with its counterpart for `tool`.
fn counterparts(locks: &ProviderLocks, tool: Tool) -> BTreeMap<ProviderAddr, ProviderAddr> {
    let pair = |old: &ProviderAddr| Some((old.clone(), old.with_default_registry(tool)?));
    locks.providers.keys().filter_map(pair).collect()
}

/// Whether the configuration requires `addr` with its host, so that its entry stays with either
/// tool. A local state does not count, because it has the old addresses until the new tool applies.
fn is_named_with_host(addr: &ProviderAddr, required: &ConfigRequirements) -> bool {
    required.is_known_to_require(addr) && !required.state_only.contains(addr)
}

/// The rest of `address`, if it is in the default registry of `tool`.
fn without_default_host(address: &str, tool: Tool) -> Option<String> {
    let (host, rest) = address.split_once('/')?;
    (host == tool.default_host()).then(|| rest.to_owned())
}

/// The providers and modules that are locked in the registry of `tool`, without their host.
fn entries_of(tool: Tool, locks: &LoadedLocks) -> BTreeSet<String> {
    let providers = locks.on_disk.providers.keys().map(ToString::to_string);
    let modules = locks.modules.iter().flat_map(|lock| lock.calls.values());

    let addresses = providers.chain(modules.map(|entry| entry.source.to_string()));
    addresses.filter_map(|address| without_default_host(&address, tool)).collect()
}

/// Whether the tool is more than a guess, or the root module has no lock file of its own to lose.
fn may_move(root: &RootModule) -> bool {
    root.tool_choice().is_named() || is_borrowed(root)
}

/// Whether `root` is a unit that reads a dependency lock file that is not its own.
fn is_borrowed(root: &RootModule) -> bool {
    let file = &root.lock_files.providers;
    file.current != file.own.unchecked() || file.owner == LockOwner::RemoteSource
}

fn refusal_error(
    choice: &ToolChoice,
    locks: &LoadedLocks,
    replaced: &ReplacedEntries,
) -> Diagnostic {
    let ToolChoice { tool, cause, .. } = choice;
    let other = tool.other();
    let this_option = shell::option("--tool", tool);
    let other_option = shell::option("--tool", other);

    let own_entries = entries_of(*tool, locks);
    let mut error = if own_entries.is_empty() {
        let message =
            format!("the lock files have entries for `{other}`, but {cause} suggests `{tool}`");
        let hint = format!("keep them with {other_option}, or move them with {this_option}");
        ErrorKind::Difference.error(message).hint(hint)
    } else {
        // Either tool moves some entries. The header cannot decide, since any `providers lock` of
        // the wrong tool changes it.
        let other_entries: BTreeSet<_> =
            replaced.providers.iter().chain(&replaced.modules).collect();
        let message =
            format!("the lock files have entries for both tools, and {cause} suggests `{tool}`");
        ErrorKind::Difference
            .error(message)
            .hint(format!("{this_option} moves {} to its registry", format_names(other_entries)))
            .hint(format!("{other_option} moves {} to its registry", format_names(own_entries)))
    };

    error = error.hint(
        "to choose for one directory, or for the whole team, set `tool` in a `provender.hcl`",
    );
    if !replaced.providers.is_empty() {
        return error;
    }

    // An `init` of the wrong tool leaves this state, and may have selected other providers.
    error.hint(format!(
        "only `{MODULE_LOCK_NAME}` has entries for `{other}`; if {} has run by mistake, restore `{LOCK_FILE_NAME}` from git",
        shell::literal(tool.name()).literal("init")
    ))
}

/// The error for a move to Terraform, if that would miss a file of the user's modules, and with it
/// the resources and the providers in that file. Blocks the thread.
fn tofu_only_file_error(root: &RootModule, required: &ConfigRequirements) -> Option<Diagnostic> {
    if root.tool != Tool::Terraform || is_borrowed(root) {
        return None;
    }

    let mut dirs = required.own_dirs.iter();
    let file = dirs.find_map(|dir| Some(dir.join(find_unpaired_tofu_file(dir)?)))?;
    let file = normalize_path(&file);

    let message =
        format!("cannot move to `terraform`, because only `tofu` reads `{}`", file.user_display());
    let error = ErrorKind::Difference
        .error(message)
        .hint("rename it from `.tofu` to `.tf`")
        .hint("if Terraform does not need it, add an empty `.tf` file of the same name");
    Some(error)
}

/// The error for a move to `tool`, with the cause and the hints of the first `unresolved` part.
fn unread_error(tool: Tool, unresolved: &UnresolvedConfig) -> Diagnostic {
    let message = format!("cannot move to `{tool}` without reading the whole root module");

    if let Some(part) = main_cause(&unresolved.unit_parts) {
        let hint = match environment_hint(&unresolved.unit_parts) {
            Some(hint) => hint,
            None => format!(
                "move it with {} in the unit",
                shell::literal("provender exec -- terragrunt run")
                    .option("--tf-path", tool)
                    .literal("-- init")
            ),
        };
        let cause = ErrorKind::Difference.error(format!("cannot compute {part}"));
        return cause.context(message).hint(hint);
    }

    let sources = unresolved.unknown_sources.iter().map(|call| call.error.clone());
    let mut causes = sources.chain(unresolved.parts.iter().map(UnresolvedPart::to_diagnostic));
    match (causes.next(), unresolved.calls.first()) {
        (Some(cause), _) => cause.context(message).with_kind(ErrorKind::Difference).hint(format!(
            "{} can move it, but may select other versions",
            shell::literal(tool.name()).literal("init")
        )),
        (None, Some(key)) => ErrorKind::Difference
            .error(format!("module `{key}` was not read"))
            .context(message)
            .hint("run the command again where that module can be downloaded"),
        (None, None) => ErrorKind::Difference.error(message),
    }
}
