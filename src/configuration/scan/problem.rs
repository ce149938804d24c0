//! The problems in a module's configuration. All of them are reported, each with its location.

use std::io;
use std::path::{Path, PathBuf};

use provender_foundation::diagnostic::{
    Classification, Classify, ErrorKind, Location, Problems, UserDisplay,
};
use provender_foundation::version::VersionConstraints;

/// One error in a configuration file.
#[derive(Debug, thiserror::Error)]
#[error("{location}: {message}")]
pub struct ConfigProblem {
    pub(crate) location: Location,
    /// The description of the problem, without its position.
    pub message: String,
    hint: Option<&'static str>,
}

impl ConfigProblem {
    pub(super) fn new(location: &Location, message: impl Into<String>) -> Self {
        if location.is_external {
            // Replace the message, which could quote a secret from a file outside the repository
            // (promise 5).
            return Self {
                location: location.clone(),
                message: EXTERNAL_FILE_MESSAGE.to_owned(),
                hint: Some(VALIDATE_HINT),
            };
        }

        Self { location: location.clone(), message: message.into(), hint: None }
    }

    /// Adds a hint, unless the problem has one.
    pub(super) fn with_hint(self, hint: &'static str) -> Self {
        Self { hint: self.hint.or(Some(hint)), ..self }
    }
}

/// The maximum number of problems reported for a module. An untrusted file can have any number.
const MAX_PROBLEMS: usize = 100;

/// The problems found so far.
#[derive(Debug, Default)]
pub(super) struct ConfigProblems(Vec<ConfigProblem>);

impl ConfigProblems {
    pub(super) fn push(&mut self, problem: ConfigProblem) {
        if self.0.len() < MAX_PROBLEMS {
            self.0.push(problem);
        }
    }

    /// Adds the problem if `result` has one, and otherwise returns its value.
    pub(super) fn record<T>(&mut self, result: Result<T, Box<ConfigProblem>>) -> Option<T> {
        result.map_err(|problem| self.push(*problem)).ok()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Fails if any problem was found.
    pub(super) fn into_result(self, directory: &Path) -> Result<(), ScanError> {
        let mut problems = self.0;
        if problems.is_empty() {
            return Ok(());
        }

        problems.sort_by(|a, b| a.location.cmp(&b.location));
        Err(ScanError::Invalid {
            source: to_problems(&problems),
            directory: directory.to_owned(),
            problems,
        })
    }
}

fn to_problems(problems: &[ConfigProblem]) -> Problems {
    problems.iter().map(|problem| (problem.to_string(), problem.location.snippet.clone())).collect()
}

pub(super) const CONSTRAINT_NOT_STRING: &str = "a version constraint must be a constant string";

const EXTERNAL_FILE_MESSAGE: &str = "invalid configuration in a linked file outside the repository";

/// The hint for problems in files that messages must not quote.
pub(crate) const VALIDATE_HINT: &str = "files outside the repository are not quoted; for details, run `terraform validate` or `tofu validate`";

/// Why a module cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum ScanError {
    #[error("cannot read the module directory `{}`", directory.user_display())]
    Directory { directory: PathBuf, source: io::Error },
    #[error("the configuration in `{}` is invalid", directory.user_display())]
    Invalid {
        directory: PathBuf,
        /// All problems, ordered by file and location.
        problems: Vec<ConfigProblem>,
        source: Problems,
    },
}

impl ScanError {
    /// Changes the paths that the message shows.
    pub fn map_paths(&mut self, display_path: impl Fn(&Path) -> PathBuf) {
        let (Self::Directory { directory, .. } | Self::Invalid { directory, .. }) = self;
        *directory = display_path(directory);

        if let Self::Invalid { problems, source, .. } = self {
            for problem in problems.iter_mut() {
                problem.location.file = display_path(&problem.location.file).into();
            }
            *source = to_problems(problems);
        }
    }

    /// All problems, or none if the directory itself cannot be read.
    pub fn problems(&self) -> &[ConfigProblem] {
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
                ErrorKind::Local.hint("choose the root module's directory with `--chdir DIR`")
            }
            Self::Invalid { problems, .. } => {
                ErrorKind::Local.hints(problems.iter().find_map(|problem| problem.hint))
            }
        }
    }
}

/// The message has the advice, because a module may have many invalid constraints.
pub(super) fn invalid_constraint_message(text: &str) -> String {
    let message = format!("`{}` is not a version constraint", escape_for_message(text));

    let error = text.parse::<VersionConstraints>().err();
    match error.and_then(|error| error.hints().first()?.plain_text()) {
        Some(advice) => format!("{message}; {advice}"),
        None => message,
    }
}

/// The start of a text from a configuration for messages. Control characters and unusual spaces
/// are escaped.
pub(crate) fn escape_for_message(text: &str) -> String {
    /// The maximum number of quoted characters. A module can repeat a problem thousands of times.
    const MAX_LEN: usize = 200;

    let is_invisible = |c: char| c.is_control() || (c.is_whitespace() && c != ' ');
    text.chars()
        .take(MAX_LEN)
        .flat_map(|c| if is_invisible(c) { c.escape_default().collect() } else { vec![c] })
        .collect()
}
