//! The dimensions of the matrix.

use std::fmt;

/// How the user starts the tool.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Runner {
    /// `install --locked`, then the tool alone.
    Install,
    /// The tool behind `exec`.
    Exec,
    /// Terragrunt behind `exec`.
    Unit { has_subdir: bool, has_download_dir: bool },
    /// `terragrunt stack run` behind `exec`.
    Stack,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Source {
    Tag,
    Branch,
    Commit,
    Registry,
    /// An archive with its version in the query.
    Archive,
}

/// What happens between `lock` and `apply`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Event {
    Nothing,
    /// The upstream gets a second release, which also replaces the first one.
    Upstream(ReleaseChange),
    /// A colleague locks the second release, and the user pulls that.
    Pull(ReleaseChange),
    /// The upstream changes, and the user runs `init -upgrade` without `provender`.
    Upgrade(ReleaseChange),
    /// After a pull, the working directory of the first release is restored.
    Restore(ReleaseChange),
    /// The control: a plan rewrites the data file.
    Plan,
}

/// How the second release differs from the first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ReleaseChange {
    /// Only in the data file, which a plan could also have written.
    Data,
    /// In the data file and in the configuration.
    Both,
}

const RUNNERS: [(&str, Runner); 7] = [
    ("install", Runner::Install),
    ("exec", Runner::Exec),
    ("unit", Runner::Unit { has_subdir: false, has_download_dir: false }),
    ("unit-subdir", Runner::Unit { has_subdir: true, has_download_dir: false }),
    ("unit-download", Runner::Unit { has_subdir: false, has_download_dir: true }),
    ("unit-subdir-download", Runner::Unit { has_subdir: true, has_download_dir: true }),
    ("stack", Runner::Stack),
];

const SOURCES: [(&str, Source); 5] = [
    ("tag", Source::Tag),
    ("branch", Source::Branch),
    ("commit", Source::Commit),
    ("registry", Source::Registry),
    ("archive", Source::Archive),
];

const EVENTS: [(&str, Event); 10] = [
    ("nothing", Event::Nothing),
    ("upstream-data", Event::Upstream(ReleaseChange::Data)),
    ("upstream-both", Event::Upstream(ReleaseChange::Both)),
    ("pull-data", Event::Pull(ReleaseChange::Data)),
    ("pull-both", Event::Pull(ReleaseChange::Both)),
    ("upgrade-data", Event::Upgrade(ReleaseChange::Data)),
    ("upgrade-both", Event::Upgrade(ReleaseChange::Both)),
    ("restore-data", Event::Restore(ReleaseChange::Data)),
    ("restore-both", Event::Restore(ReleaseChange::Both)),
    ("plan", Event::Plan),
];

/// One combination. It displays as `RUNNER/SOURCE/EVENT`.
pub(super) struct Cell {
    name: String,
    pub(super) runner: Runner,
    pub(super) source: Source,
    pub(super) event: Event,
}

impl Cell {
    pub(super) fn all() -> Vec<Self> {
        let mut cells = Vec::new();
        for (runner_name, runner) in RUNNERS {
            for (source_name, source) in SOURCES {
                for (event_name, event) in EVENTS {
                    let name = format!("{runner_name}/{source_name}/{event_name}");
                    cells.push(Self { name, runner, source, event });
                }
            }
        }

        cells
    }

    /// Whether `pattern` is the cell's name, with `*` for any part. Parts at the end are optional.
    pub(super) fn matches(&self, pattern: &str) -> bool {
        let mut parts = pattern.split('/').zip(self.name.split('/'));
        parts.all(|(expected, part)| expected == "*" || expected == part)
    }
}

impl fmt::Display for Cell {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.name)
    }
}

impl Runner {
    pub(super) fn is_terragrunt(self) -> bool {
        matches!(self, Self::Unit { .. } | Self::Stack)
    }

    /// The `//DIR` of its sources, if any.
    pub(super) fn subdir(self) -> &'static str {
        if matches!(self, Self::Unit { has_subdir: true, .. } | Self::Stack) { "//app" } else { "" }
    }
}
