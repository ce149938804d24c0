//! `provender diff`.

use clap::Args;

#[derive(Debug, Args)]
pub(crate) struct DiffArgs {
    /// The old revision, e.g. `origin/main`, or a range such as `main...HEAD` [default: `HEAD`]
    #[arg(value_name = "REV")]
    pub(crate) old: Option<String>,

    /// The new revision [default: the working tree]
    #[arg(value_name = "REV")]
    pub(crate) new: Option<String>,
}
