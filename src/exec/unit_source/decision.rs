//! Decides what to do about a file that differs from the locked package. It is excused only if it
//! was written after the download.

use provender_configuration::HookScope;

use crate::unit_source::origin::FileOrigin;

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
    /// A file that Terragrunt may have generated.
    Generated,
    /// A file that the tool writes: the lock file, the state, or a file in the data directory.
    Tool,
    /// An added or missing file in a module that the run does not load.
    OtherModule,
    /// A missing data file whose name is not ASCII. The store of Terragrunt 1.1 misspells these.
    Misspelled,
    Data,
}

/// A file that differs from the locked package, other than a known copy or output of Terragrunt.
pub(super) struct FileDifference {
    pub(super) name: String,
    pub(super) change: FileChange,
    pub(super) kind: FileKind,
    pub(super) origin: FileOrigin,
}

/// The response to a differing file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ChangedFileAction {
    Pass,
    /// Names it as the edit of a hook or a plan.
    NameEdit,
    /// Names it in a warning, because nothing shows who has written it.
    Warn,
    /// Moves it to where the tool does not read it. Terragrunt keeps what a release has deleted.
    SetAside,
    Stop,
}

impl FileDifference {
    /// `is_confirmed` says whether the source is known to serve the locked package.
    pub(super) fn decide(&self, hooks: HookScope, is_confirmed: bool) -> ChangedFileAction {
        use FileKind::{Configuration, Data, Generated, Input, Misspelled, OtherModule, Tool};

        let is_added = self.change == FileChange::Added;
        let is_known = self.origin == FileOrigin::OtherRelease;

        if self.is_edit(hooks) {
            return match self.kind {
                Tool | OtherModule | Generated => ChangedFileAction::Pass,
                Input | Data if is_added => ChangedFileAction::Pass,
                Configuration if hooks == HookScope::None => ChangedFileAction::Stop,
                // The part that cannot be computed usually generates it.
                Configuration if is_added && hooks == HookScope::Unknown => ChangedFileAction::Pass,
                Misspelled => ChangedFileAction::Warn,
                Configuration | Input | Data => ChangedFileAction::NameEdit,
            };
        }

        // If a hook may have written the file, a plan without it could destroy resources.
        let is_left_over =
            is_known || (self.origin == FileOrigin::Download && hooks != HookScope::Unknown);

        match self.kind {
            Tool | OtherModule => ChangedFileAction::Pass,
            Misspelled => ChangedFileAction::Warn,
            Generated if is_added && is_confirmed && !is_known => ChangedFileAction::Pass,
            Configuration | Input if is_added && is_left_over => ChangedFileAction::SetAside,
            Data if is_added && is_known => ChangedFileAction::SetAside,
            // An apply of the earlier release may have written it, and may still need it.
            Data if is_added => ChangedFileAction::Warn,
            Configuration | Input | Generated | Data => ChangedFileAction::Stop,
        }
    }

    /// Whether the file counts as written after the download.
    pub(super) fn is_edit(&self, hooks: HookScope) -> bool {
        match self.origin {
            FileOrigin::OtherRelease => false,
            FileOrigin::Download | FileOrigin::Tie => hooks == HookScope::Download,
            FileOrigin::Unclear => hooks >= HookScope::Init || self.kind == FileKind::Generated,
            FileOrigin::Later => true,
        }
    }

    /// Whether the package has the file, and the tool does not write it.
    pub(super) fn is_package_file(&self) -> bool {
        self.change != FileChange::Added && self.kind != FileKind::Tool
    }
}

#[cfg(test)]
mod tests {
    use super::ChangedFileAction::{NameEdit, Pass, SetAside, Stop, Warn};
    use super::FileChange::{Added, Changed, Removed};
    use super::FileKind::{Configuration, Data, Generated, Input, OtherModule};
    use super::FileOrigin::{Download, Later, OtherRelease, Tie, Unclear};
    use super::*;

    #[test]
    fn file_is_excused_only_if_it_has_not_come_with_the_download() {
        let scopes = [
            HookScope::None,
            HookScope::OtherCommands,
            HookScope::Init,
            HookScope::Unknown,
            HookScope::Download,
        ];

        for (kind, change, origin, expected) in [
            (Configuration, Changed, OtherRelease, [Stop; 5]),
            (Configuration, Changed, Download, [Stop, Stop, Stop, Stop, NameEdit]),
            (Configuration, Changed, Later, [Stop, NameEdit, NameEdit, NameEdit, NameEdit]),
            (Configuration, Removed, Unclear, [Stop, Stop, NameEdit, NameEdit, NameEdit]),
            (Configuration, Added, OtherRelease, [SetAside; 5]),
            (Configuration, Added, Download, [SetAside, SetAside, SetAside, Stop, NameEdit]),
            (Configuration, Added, Tie, [Stop, Stop, Stop, Stop, NameEdit]),
            (Configuration, Added, Later, [Stop, NameEdit, NameEdit, Pass, NameEdit]),
            (Input, Added, Download, [SetAside, SetAside, SetAside, Stop, Pass]),
            (Data, Changed, Download, [Stop, Stop, Stop, Stop, NameEdit]),
            (Data, Changed, Later, [NameEdit; 5]),
            (Data, Added, OtherRelease, [SetAside; 5]),
            (Data, Added, Download, [Warn, Warn, Warn, Warn, Pass]),
            (Data, Added, Later, [Pass; 5]),
            (Generated, Added, Unclear, [Pass; 5]),
            (Generated, Added, OtherRelease, [Stop; 5]),
            (OtherModule, Added, OtherRelease, [Pass; 5]),
        ] {
            let file = FileDifference { name: String::new(), change, kind, origin };
            let actions = scopes.map(|hooks| file.decide(hooks, true));

            assert_eq!(actions, expected, "{kind:?}, {change:?}, {origin:?}");
        }
    }
}
