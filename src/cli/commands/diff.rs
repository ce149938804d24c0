//! `provender diff`.

use clap::Args;

use provender_foundation::diagnostic::Diagnostic;
use provender_project::{DiffReport, diff};

use crate::session::Session;

#[derive(Debug, Args)]
pub(crate) struct DiffArgs {
    /// The old revision, e.g. `origin/main`, or a range such as `main...HEAD` [default: `HEAD`]
    #[arg(value_name = "REV")]
    pub(crate) old: Option<String>,

    /// The new revision [default: the working tree]
    #[arg(value_name = "REV")]
    pub(crate) new: Option<String>,
}

impl DiffArgs {
    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<DiffReport, Diagnostic> {
        diff(session, self.old.as_deref(), self.new.as_deref()).await
    }
}
