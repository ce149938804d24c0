//! The problems in a module's configuration. All of them are reported, each with its location.

use std::fmt;
use std::io;
use std::path::{Path, PathBuf};

use crate::failure::{Classification, Classify, ExitCode, Location, Problems};

#[derive(Debug)]
pub struct Problem {
    pub at: Location,
    pub text: String,
    hint: Option<&'static str>,
}

impl Problem {
    pub(super) fn new(at: &Location, text: impl Into<String>) -> Self {
        if at.is_outside {
            // The text may quote the file (promise 5).
            return Self { at: at.clone(), text: NOT_QUOTED.to_owned(), hint: Some(VALIDATE) };
        }
        Self { at: at.clone(), text: text.into(), hint: None }
    }
}

/// How many problems of a module are reported. A stranger's file can have any number, and each names
/// the file.
const MOST: usize = 100;

/// The problems found so far.
#[derive(Debug, Default)]
pub(super) struct FoundProblems(Vec<Problem>);

impl FoundProblems {
    pub(super) fn push(&mut self, problem: Problem) {
        if self.0.len() < MOST {
            self.0.push(problem);
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Fails if there are any.
    pub(super) fn refuse(self, directory: &Path) -> Result<(), ScanError> {
        let mut problems = self.0;
        if problems.is_empty() {
            return Ok(());
        }
        problems.sort_by(|a, b| a.at.cmp(&b.at));
        Err(ScanError::Invalid {
            source: listed(&problems),
            directory: directory.to_owned(),
            problems,
        })
    }
}

fn listed(problems: &[Problem]) -> Problems {
    problems.iter().map(|it| (it.to_string(), it.at.snippet.clone())).collect()
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.at, self.text)
    }
}

pub(super) const CONSTRAINT_NOT_TEXT: &str = "a version constraint must be a constant string";

const NOT_QUOTED: &str = "invalid configuration in a linked file outside the repository";

/// For problems in files that messages must not quote.
pub(in crate::config) const VALIDATE: &str = "files outside the repository are not quoted; for details, run `terraform validate` or `tofu validate`";

#[derive(Debug, thiserror::Error)]
pub enum ScanError {
    #[error("cannot read the module directory `{}`", directory.display())]
    Directory { directory: PathBuf, source: io::Error },
    #[error("the configuration in `{}` is invalid", directory.display())]
    Invalid {
        directory: PathBuf,
        /// All problems, ordered by file and location.
        problems: Vec<Problem>,
        source: Problems,
    },
}

impl ScanError {
    /// Changes the paths that the message shows.
    pub(in crate::config) fn rename_paths(&mut self, shown: impl Fn(&Path) -> PathBuf) {
        let (Self::Directory { directory, .. } | Self::Invalid { directory, .. }) = self;
        *directory = shown(directory);
        if let Self::Invalid { problems, source, .. } = self {
            for problem in problems.iter_mut() {
                problem.at.file = shown(&problem.at.file).into();
            }
            *source = listed(problems);
        }
    }

    /// All problems, or none if the directory itself cannot be read.
    pub fn problems(&self) -> &[Problem] {
        match self {
            Self::Directory { .. } => &[],
            Self::Invalid { problems, .. } => problems,
        }
    }
}

impl Classify for ScanError {
    fn classify(&self) -> Classification {
        match self {
            Self::Directory { .. } => {
                ExitCode::Local.hint("choose the root module's directory with `--chdir DIR`")
            }
            Self::Invalid { problems, .. } => {
                ExitCode::Local.hints(problems.iter().find_map(|problem| problem.hint))
            }
        }
    }
}

pub(super) fn not_a_constraint(text: &str) -> String {
    format!("`{}` is not a version constraint", escaped(text))
}

/// The start of a text from a configuration for messages, with control characters escaped.
pub(super) fn escaped(text: &str) -> String {
    /// Modules can repeat a problem thousands of times.
    const LONGEST: usize = 200;
    text.chars()
        .take(LONGEST)
        .flat_map(|c| if c.is_control() { c.escape_default().collect() } else { vec![c] })
        .collect()
}
