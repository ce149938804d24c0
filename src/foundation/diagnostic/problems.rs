//! Several problems as the cause of one error.

use std::error::Error;
use std::fmt;

use crate::diagnostic::source_text::Snippet;

/// All problems of one input, such as a file, as the cause of an error. In reports, each problem
/// gets its own line.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Problems(pub(super) Vec<Problem>);

/// One of [`Problems`].
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Problem {
    pub message: String,
    /// The line to show below the message, if any.
    pub snippet: Option<Snippet>,
}

impl Problems {
    /// Problems without snippets.
    pub fn from_messages(problems: &[impl ToString]) -> Self {
        problems.iter().map(|problem| (problem.to_string(), None)).collect()
    }
}

impl FromIterator<(String, Option<Snippet>)> for Problems {
    fn from_iter<I: IntoIterator<Item = (String, Option<Snippet>)>>(problems: I) -> Self {
        Self(problems.into_iter().map(|(message, snippet)| Problem { message, snippet }).collect())
    }
}

impl fmt::Display for Problems {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let messages: Vec<&str> = self.0.iter().map(|problem| &*problem.message).collect();
        f.write_str(&messages.join("; "))
    }
}

impl Error for Problems {}
