//! Decides whether the lock files of a root module move to the other tool, and how.
//!
//! The *counterpart* of an entry is the same package in the other default registry. There are three
//! rules:
//!
//! 1. Only a tool that the user or the project file names starts a move. A detected tool is a guess,
//!    so it fails where it would replace the other tool's entries.
//! 2. The version that is locked for the other tool is the previous version of its counterpart: a
//!    [`LockedVersion::OtherTool`]. `VersionChoice::Nearest` and `ModuleJob::from_counterpart` select
//!    from there.
//! 3. A move is whole. After any error, or with a part that cannot be read, nothing is written,
//!    because neither tool could use lock files that are half converted.
//!
//! A `ResolvedRoot` holds its [`ToolChange`], and the commands ask that.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use provender_configuration::lockfile::{
    LOCK_FILE_NAME, MODULE_LOCK_NAME, ProviderLock, ProviderLocks,
};
use provender_configuration::{RootModule, ToolChoice, UnresolvedPart};
use provender_foundation::address::{ModuleSource, ProviderAddr, Tool};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, shell};
use provender_packages::report::{WriteMode, pluralize};

use crate::resolve::LoadedLocks;
use crate::roots::{ConfigRequirements, LockingState, UnresolvedConfig, sufficient_allow_env};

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

    pub(crate) fn map<W>(self, convert: impl FnOnce(V) -> W) -> LockedVersion<W> {
        match self {
            Self::Own(version) => LockedVersion::Own(convert(version)),
            Self::OtherTool(version) => LockedVersion::OtherTool(convert(version)),
        }
    }
}

/// What the tool of a root module means for the other tool's entries in its lock files.
#[derive(Debug, Default)]
pub(crate) struct ToolChange {
    state: ToolChangeState,
    /// The other tool's entries that a move removes from the dependency lock file.
    replaced: BTreeSet<ProviderAddr>,
    /// The other tool's entries that stay beside their counterparts, because the tool is a guess.
    kept: BTreeSet<ProviderAddr>,
}

#[derive(Debug, Default)]
enum ToolChangeState {
    /// The lock files keep their tool.
    #[default]
    None,
    /// The tool is only detected, and would replace the other tool's entries.
    Refused(Diagnostic),
    /// The lock files would move, but a part of the root module cannot be read.
    Blocked(Diagnostic),
    Move,
}

impl ToolChange {
    /// Compares the `locks` of `root` with what it requires for its tool. Has no I/O.
    pub(crate) fn new(
        root: &RootModule,
        locks: &LoadedLocks,
        required: &ConfigRequirements,
    ) -> Self {
        let on_disk = &locks.on_disk;
        let has_other_header = on_disk.header == Some(root.tool.other());

        // These are the other tool's entries, except those whose host the configuration names. A
        // local state does not count, because it has the old addresses until the new tool applies.
        let mut others = counterparts(on_disk, root.tool);
        others.retain(|old, _| {
            !required.is_known_to_require(old) || required.state_only.contains(old)
        });

        let replaces_providers = others
            .values()
            .any(|new| required.is_known_to_require(new) && !on_disk.providers.contains_key(new));
        let replaces_entries = replaces_providers || replaces_modules(root.tool, locks, required);
        let has_required_counterpart =
            |old: &&ProviderAddr| required.requirements.contains_key(&others[*old]);

        if !may_move(root) {
            let kept = others.keys().filter(has_required_counterpart).cloned().collect();
            let error = if replaces_providers { refusal_error } else { module_lock_refusal_error };
            let refusal = replaces_entries.then(|| error(&root.tool_choice()));
            let state = refusal.map_or(ToolChangeState::None, ToolChangeState::Refused);
            return Self { state, kept, ..Self::default() };
        }
        if !replaces_entries && !has_other_header {
            return Self::default();
        }

        // An unused entry follows the usual rules, since a state may need it. But the entries in the
        // file of a unit's source say nothing about the state of that unit.
        let is_replaced = |old: &&ProviderAddr| has_required_counterpart(old) || is_borrowed(root);
        let replaced = others.keys().filter(is_replaced).cloned().collect();

        let has_entries = replaces_entries || !others.is_empty();
        let state = if has_entries && !required.unresolved.is_empty() {
            ToolChangeState::Blocked(unread_error(root.tool, &required.unresolved))
        } else {
            ToolChangeState::Move
        };
        Self { state, replaced, ..Self::default() }
    }

    /// Fails if a tool that was only detected would replace the other tool's entries.
    pub(crate) fn ensure_requested(&self) -> Result<(), Diagnostic> {
        match &self.state {
            ToolChangeState::Refused(error) => Err(error.clone()),
            ToolChangeState::None | ToolChangeState::Blocked(_) | ToolChangeState::Move => Ok(()),
        }
    }

    /// Whether a command that writes the lock files would move them to the root module's tool.
    pub(crate) fn is_move(&self) -> bool {
        matches!(self.state, ToolChangeState::Move | ToolChangeState::Blocked(_))
    }

    /// Why the lock files cannot move: a part that was not read may need any of their entries.
    pub(crate) fn blocker(&self) -> Option<&Diagnostic> {
        let ToolChangeState::Blocked(error) = &self.state else { return None };
        Some(error)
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

/// Refuses a detected tool before anything is downloaded, if the dependency lock file alone shows
/// that it is the other tool's. [`ToolChange::ensure_requested`] finds the remaining cases.
pub(crate) fn check_header(root: &RootModule, on_disk: &ProviderLocks) -> Result<(), Diagnostic> {
    if may_move(root) || on_disk.header != Some(root.tool.other()) {
        return Ok(());
    }

    if counterparts(on_disk, root.tool).values().all(|new| on_disk.providers.contains_key(new)) {
        return Ok(());
    }
    Err(refusal_error(&root.tool_choice()))
}

/// Returns `locks` with an entry for each counterpart that has a previous version. Such an entry has
/// no hashes, because the registries have different builds.
///
/// In a file with the other tool's header, a part that was not read may require any counterpart. So
/// only the addresses that are required as they are get none.
pub(crate) fn with_previous_versions(
    locks: &ProviderLocks,
    tool: Tool,
    is_required: impl Fn(&ProviderAddr) -> bool,
) -> ProviderLocks {
    let has_other_header = locks.header == Some(tool.other());

    let mut usable = locks.clone();
    for (old, new) in counterparts(locks, tool) {
        if is_required(&new) || (has_other_header && !is_required(&old)) {
            let previous = ProviderLock { hashes: Vec::new(), ..(*locks.providers[&old]).clone() };
            usable.providers.entry(new).or_insert_with(|| Arc::new(previous));
        }
    }
    usable
}

/// Prints one line for each cause that has moved the lock files of `states`, or would move them.
pub(crate) fn report_moves<'s, 'r: 's>(states: impl IntoIterator<Item = &'s LockingState<'r>>) {
    let mut groups = BTreeMap::<_, Vec<_>>::new();
    for state in states {
        // A unit that only starts from the file of its source has had no tool before.
        let choice = state.root.module.tool_choice();
        if state.resolved.tool_change().is_move() && choice.is_named() {
            groups.entry((choice.tool, choice.cause)).or_default().push(state);
        }
    }

    for ((tool, cause), states) in groups {
        let options = states[0].options;
        let verb = match options.write_mode {
            WriteMode::Write => "moving",
            WriteMode::DryRun => "would move",
        };
        let subject = match &states[0].root.name {
            Some(_) => pluralize(states.len(), "root module"),
            None => "the lock files".to_owned(),
        };

        let old = tool.other();
        let line = format!("{verb} {subject} from `{old}` to `{tool}` because of {cause}");
        options.reporter.on_tool_change(&line);
    }
}

/// The entries of `locks` in the other tool's registry, each with its counterpart for `tool`.
fn counterparts(locks: &ProviderLocks, tool: Tool) -> BTreeMap<ProviderAddr, ProviderAddr> {
    let pair = |old: &ProviderAddr| Some((old.clone(), old.with_default_registry(tool)?));
    locks.providers.keys().filter_map(pair).collect()
}

/// Whether a call of a module in the registry of `tool` is locked in the other registry.
fn replaces_modules(tool: Tool, locks: &LoadedLocks, required: &ConfigRequirements) -> bool {
    required.graph.calls().any(|(key, _, call)| {
        let ModuleSource::Registry(module) = &call.source else { return false };

        module.addr.hostname().for_comparison() == tool.default_host()
            && locks.module(key).is_some_and(|old| old.source.is_counterpart_of(&call.source.id()))
    })
}

/// Whether the tool is more than a guess, or the root module has no lock file of its own to lose.
fn may_move(root: &RootModule) -> bool {
    root.tool_choice().is_named() || is_borrowed(root)
}

/// Whether `root` is a unit that reads a dependency lock file other than the one that it writes.
fn is_borrowed(root: &RootModule) -> bool {
    let file = &root.lock_files.providers;
    file.current != file.own.unchecked()
}

fn refusal_error(choice: &ToolChoice) -> Diagnostic {
    let ToolChoice { tool, cause, .. } = choice;
    let other = tool.other();
    let keep = shell::option("--tool", other);
    let change = shell::option("--tool", tool);

    ErrorKind::Difference
        .error(format!("the lock files have entries for `{other}`, but {cause} suggests `{tool}`"))
        .hint(format!("keep them with {keep}, or move them with {change}"))
        .hint("to choose for one directory, or for the whole team, set `tool` in a `provender.hcl`")
}

/// Like [`refusal_error`], if only the module lock has the other tool's entries. An `init` of the wrong
/// tool leaves that state, and may have selected other providers.
fn module_lock_refusal_error(choice: &ToolChoice) -> Diagnostic {
    refusal_error(choice).hint(format!(
        "only `{MODULE_LOCK_NAME}` has such entries; if {} has run by mistake, restore `{LOCK_FILE_NAME}` from git",
        shell::literal(choice.tool.name()).literal("init")
    ))
}

/// The error for a move to `tool`, with the cause and the hints of the first `unresolved` part.
fn unread_error(tool: Tool, unresolved: &UnresolvedConfig) -> Diagnostic {
    let message = format!("cannot move to `{tool}` without reading the whole root module");

    if let Some(part) = unresolved.unit_parts.first() {
        let hint = match sufficient_allow_env(&unresolved.unit_parts) {
            Some(option) => format!("add {option}"),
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
