//! Decides what to do about a file that differs from the locked package. It is excused only if the
//! download was right, and something else can have written the file.

use provender_configuration::HookScope;

use ChangedFileAction::{NameEdit, Pass, SetAside, SetAsideAndStop, Stop, StopForHook, Warn};

/// How a file differs from the package.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum FileChange {
    Changed,
    Removed,
    Added,
}

/// The role of a file that differs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum FileKind {
    /// Configuration of a module that the run loads.
    Configuration,
    /// Variables or tests, which the tool loads because of their names.
    Input,
    /// A path that a `generate` block names.
    Generated,
    /// A file that the tool writes: the lock file, the state, or a file in the data directory.
    Tool,
    /// An added or missing file in a module that the run does not load.
    OtherModule,
    /// A missing data file whose name is not ASCII. The store of Terragrunt 1.1 misspells these.
    Misspelled,
    Data,
}

/// What the name and the content of a file show.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum FileOrigin {
    /// It is as in the package that was checked here before.
    EarlierPackage,
    /// A `generate` block has written it, and the unit no longer has that block.
    RemovedBlock,
    /// It is as a block has left it that may be in a part of the unit that cannot be read.
    UnreadBlock,
    /// The package that was checked before had a file of this name, but with other content.
    EarlierName,
    /// It is as in another release in Terragrunt's store.
    Store,
    /// It is as an earlier check has accepted it.
    Edit,
    Unknown,
}

/// A file that differs from the locked package, other than a known copy or output of Terragrunt.
pub(super) struct FileDifference {
    pub(super) name: String,
    pub(super) change: FileChange,
    pub(super) kind: FileKind,
    pub(super) origin: FileOrigin,
}

/// What is known about a download as a whole.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum DownloadState {
    /// An earlier check has found it to be the locked package.
    Accepted,
    /// It is new, or what else it could be is known. So a difference is an edit, unless it is known
    /// from another release.
    Traceable,
    /// It may have any files of a release that was never seen here.
    Untraceable,
}

/// The facts that are the same for all files.
#[derive(Debug, Clone, Copy)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent facts about a download")]
pub(super) struct DownloadFacts {
    pub(super) state: DownloadState,
    /// Whether the download is a clone at the locked commit.
    pub(super) has_commit: bool,
    pub(super) hooks: HookScope,
    /// Whether a hook may have run between the download and this check.
    pub(super) is_after_hooks: bool,
    /// Whether a hook runs at or before `init`, or before this command. It need not run again after the
    /// file of a block is gone.
    pub(super) has_earlier_hook: bool,
    pub(super) has_copying_hook: bool,
    /// Whether the path of a block depends on an environment variable.
    pub(super) has_variable_path: bool,
}

/// The response to a differing file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ChangedFileAction {
    Pass,
    /// Names it as the edit of a hook or a plan.
    NameEdit,
    /// Names it in a warning, because nothing shows who has written it.
    Warn,
    /// Moves it to where the tool does not read it, and restores the package's file, if there is one.
    /// Terragrunt keeps what a release or a unit has deleted.
    SetAside,
    /// Also stops this call. A hook or a block may write that file, and a plan without it could destroy
    /// resources.
    SetAsideAndStop,
    /// Stops, because either a removed block or a hook may have written the file.
    StopForHook,
    Stop,
}

impl FileDifference {
    pub(super) fn decide(&self, facts: DownloadFacts) -> ChangedFileAction {
        match (self.kind, self.change) {
            (FileKind::Tool, _) => Pass,
            _ if self.origin == FileOrigin::RemovedBlock && facts.has_earlier_hook => StopForHook,
            _ if self.origin == FileOrigin::RemovedBlock => SetAside,
            _ if self.origin == FileOrigin::UnreadBlock => Pass,
            (FileKind::OtherModule, _) => Pass,
            (FileKind::Misspelled, _) => Warn,
            (_, FileChange::Added) => self.decide_added(facts),
            (_, FileChange::Changed | FileChange::Removed) => self.decide_changed(facts),
        }
    }

    fn decide_changed(&self, facts: DownloadFacts) -> ChangedFileAction {
        let is_edit = match facts.state {
            DownloadState::Accepted => true,
            DownloadState::Traceable => facts.has_commit || facts.is_after_hooks,
            DownloadState::Untraceable => facts.has_commit,
        };

        match (self.kind, self.origin) {
            (_, FileOrigin::EarlierPackage | FileOrigin::Store) => Stop,
            (FileKind::Generated, _) => Pass,
            (FileKind::Configuration, _) if facts.hooks == HookScope::None => Stop,
            (_, origin) if is_edit || origin == FileOrigin::Edit => NameEdit,
            (_, _) => Stop,
        }
    }

    fn decide_added(&self, facts: DownloadFacts) -> ChangedFileAction {
        use FileKind::{Configuration, Data, Generated};
        use FileOrigin::{EarlierName, EarlierPackage, Store, Unknown};

        let is_doubtful = self.origin == Unknown && facts.state == DownloadState::Untraceable;
        let has_hooks = facts.hooks != HookScope::None;

        match (self.kind, self.origin) {
            (_, Store) => Stop,
            (Generated, EarlierPackage) => SetAsideAndStop,
            (Configuration, EarlierPackage) if facts.has_copying_hook => SetAsideAndStop,
            (_, EarlierPackage) => SetAside,
            // An apply of the earlier release may have written it, and may still need it.
            (Data, _) if is_doubtful => Warn,
            (Generated | Data, _) => Pass,
            (_, EarlierName) if facts.is_after_hooks => SetAsideAndStop,
            (_, EarlierName) => SetAside,
            (_, _) if is_doubtful => Stop,
            // The part that cannot be computed usually generates it.
            (Configuration, _) if facts.hooks == HookScope::Unknown => Pass,
            (_, _) if facts.has_variable_path => Pass,
            (Configuration, _) if has_hooks => NameEdit,
            (Configuration, _) => Stop,
            (_, Unknown) if !has_hooks && facts.state != DownloadState::Accepted => Stop,
            (_, _) => Pass,
        }
    }

    pub(super) fn is_of_removed_block(&self) -> bool {
        self.origin == FileOrigin::RemovedBlock && self.kind != FileKind::Tool
    }

    /// Whether the package has the file, and the tool does not write it.
    pub(super) fn is_package_file(&self) -> bool {
        self.change != FileChange::Added && self.kind != FileKind::Tool
    }
}

#[cfg(test)]
mod tests {
    use super::DownloadState::{Accepted, Traceable, Untraceable};
    use super::FileChange::{Added, Changed, Removed};
    use super::FileKind::{Configuration, Data, Generated, Input};
    use super::FileOrigin::{
        EarlierName, EarlierPackage, RemovedBlock, Store, Unknown, UnreadBlock,
    };
    use super::*;

    #[test]
    fn file_is_excused_only_if_it_has_not_come_with_the_download() {
        for (kind, change, origin, state, expected) in [
            (Configuration, Changed, Store, Traceable, [Stop; 3]),
            (Configuration, Changed, Unknown, Untraceable, [Stop; 3]),
            (Configuration, Changed, Unknown, Accepted, [Stop, NameEdit, NameEdit]),
            (Configuration, Removed, Unknown, Traceable, [Stop, Stop, NameEdit]),
            (Configuration, Added, EarlierPackage, Traceable, [SetAside; 3]),
            (Configuration, Added, EarlierName, Traceable, [SetAside, SetAside, SetAsideAndStop]),
            (Configuration, Added, Unknown, Traceable, [Stop, NameEdit, NameEdit]),
            (Configuration, Added, RemovedBlock, Accepted, [SetAside, SetAside, StopForHook]),
            (Configuration, Changed, RemovedBlock, Traceable, [SetAside, SetAside, StopForHook]),
            (Configuration, Added, UnreadBlock, Untraceable, [Pass; 3]),
            (Input, Added, Unknown, Untraceable, [Stop; 3]),
            (Input, Added, Unknown, Accepted, [Pass; 3]),
            (Data, Changed, Unknown, Traceable, [Stop, Stop, NameEdit]),
            (Data, Changed, Unknown, Accepted, [NameEdit; 3]),
            (Data, Added, Unknown, Untraceable, [Warn; 3]),
            (Generated, Added, Unknown, Untraceable, [Pass; 3]),
            (Generated, Added, EarlierPackage, Traceable, [SetAsideAndStop; 3]),
        ] {
            let file = FileDifference { name: String::new(), change, kind, origin };
            let actions =
                [HookScope::None, HookScope::OtherCommands, HookScope::Init].map(|hooks| {
                    let is_after_hooks = hooks == HookScope::Init;
                    file.decide(DownloadFacts {
                        state,
                        has_commit: false,
                        hooks,
                        is_after_hooks,
                        has_earlier_hook: is_after_hooks,
                        has_copying_hook: false,
                        has_variable_path: false,
                    })
                });

            assert_eq!(actions, expected, "{kind:?}, {change:?}, {origin:?}, {state:?}");
        }
    }
}
