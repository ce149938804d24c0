//! Decides what a file that differs from the locked package means.

/// What is known about the package that Terragrunt has downloaded. Another package never gets here.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Evidence {
    /// It is the locked one, as its commit or an earlier check of this download shows.
    Locked,
    /// The source serves the locked package now. The download may be older.
    SourceAgrees,
    /// The source cannot be asked.
    Missing,
}

/// How a file differs from the package.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Change {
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
    /// Terragrunt may have generated it.
    Generated,
    /// The tool writes it: the lock file, the state and the data directory.
    Tool,
    /// An added or missing file in a module that the run does not load.
    OtherModule,
    Data,
}

/// What happens before the tool runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Decision {
    Pass,
    Name,
    Stop,
}

pub(super) fn decide(kind: FileKind, change: Change, evidence: Evidence) -> Decision {
    match kind {
        FileKind::Configuration => Decision::Stop,
        FileKind::OtherModule => Decision::Pass,
        FileKind::Tool | FileKind::Generated if evidence != Evidence::Missing => Decision::Pass,
        FileKind::Data if change == Change::Added && evidence == Evidence::Locked => Decision::Pass,
        FileKind::EditableConfiguration | FileKind::Generated | FileKind::Tool | FileKind::Data => {
            Decision::Name
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Decision::{Name, Pass, Stop};
    use super::*;

    #[test]
    fn file_passes_only_if_it_has_not_come_with_the_download() {
        for (kind, change, expected) in [
            (FileKind::Configuration, Change::Added, [Stop, Stop, Stop]),
            (FileKind::OtherModule, Change::Added, [Pass, Pass, Pass]),
            (FileKind::EditableConfiguration, Change::Added, [Name, Name, Name]),
            (FileKind::Data, Change::Changed, [Name, Name, Name]),
            (FileKind::Data, Change::Removed, [Name, Name, Name]),
            (FileKind::Data, Change::Added, [Pass, Name, Name]),
            (FileKind::Generated, Change::Added, [Pass, Pass, Name]),
            (FileKind::Tool, Change::Added, [Pass, Pass, Name]),
        ] {
            let all = [Evidence::Locked, Evidence::SourceAgrees, Evidence::Missing];
            let decisions = all.map(|evidence| decide(kind, change, evidence));

            assert_eq!(decisions, expected, "{kind:?}, {change:?}");
        }
    }
}
