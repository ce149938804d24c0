//! Decides whether a file that differs from the locked package stops the tool, causes a warning, or
//! is ignored.

/// The evidence that Terragrunt has downloaded the locked package. A download that is known to be
/// another package has failed earlier.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum DownloadEvidence {
    /// The download is the locked package, as its commit or an earlier check shows.
    Locked,
    /// The source serves the locked package now. The download may be older.
    SourceAgrees,
    /// The source cannot be asked.
    Missing,
}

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
    /// Configuration of a module, in a unit that has no way to edit it.
    Configuration,
    /// Configuration that a hook may have edited, or that the run is not known to load.
    EditableConfiguration,
    /// A file that Terragrunt may have generated.
    Generated,
    /// A file that the tool writes: the lock file, the state, or a file in the data directory.
    Tool,
    /// An added or missing file in a module that the run does not load.
    OtherModule,
    Data,
}

/// The response to a differing file: ignore it, name it in a warning, or do not start the tool.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ChangedFileAction {
    Pass,
    Warn,
    Stop,
}

pub(super) fn decide(
    kind: FileKind,
    change: FileChange,
    facts: DownloadEvidence,
) -> ChangedFileAction {
    match kind {
        FileKind::Configuration => ChangedFileAction::Stop,
        FileKind::OtherModule => ChangedFileAction::Pass,
        FileKind::Tool | FileKind::Generated if facts != DownloadEvidence::Missing => {
            ChangedFileAction::Pass
        }
        FileKind::Data if change == FileChange::Added && facts == DownloadEvidence::Locked => {
            ChangedFileAction::Pass
        }
        FileKind::EditableConfiguration | FileKind::Generated | FileKind::Tool | FileKind::Data => {
            ChangedFileAction::Warn
        }
    }
}

#[cfg(test)]
mod tests {
    use super::ChangedFileAction::{Pass, Stop, Warn};
    use super::*;

    #[test]
    fn file_passes_only_if_it_has_not_come_with_the_download() {
        for (kind, change, expected) in [
            (FileKind::Configuration, FileChange::Added, [Stop, Stop, Stop]),
            (FileKind::OtherModule, FileChange::Added, [Pass, Pass, Pass]),
            (FileKind::EditableConfiguration, FileChange::Added, [Warn, Warn, Warn]),
            (FileKind::Data, FileChange::Changed, [Warn, Warn, Warn]),
            (FileKind::Data, FileChange::Removed, [Warn, Warn, Warn]),
            (FileKind::Data, FileChange::Added, [Pass, Warn, Warn]),
            (FileKind::Generated, FileChange::Added, [Pass, Pass, Warn]),
            (FileKind::Tool, FileChange::Added, [Pass, Pass, Warn]),
        ] {
            let all = [
                DownloadEvidence::Locked,
                DownloadEvidence::SourceAgrees,
                DownloadEvidence::Missing,
            ];
            let decisions = all.map(|facts| decide(kind, change, facts));

            assert_eq!(decisions, expected, "{kind:?}, {change:?}");
        }
    }
}
