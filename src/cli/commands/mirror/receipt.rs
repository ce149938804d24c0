//! `provender mirror receipt`.

use std::path::PathBuf;

use clap::Args;

use crate::cli::output::{JsonReport, pluralize};
use crate::cli::session::{MirrorAccess, Session};
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::fs::{RootedPath, write_atomically};
use crate::mirror::transfer::Receipt;
use crate::report::Summary;

#[derive(Debug, Args)]
pub(crate) struct ReceiptArgs {
    /// File to write [default: standard output]
    #[arg(value_name = "FILE")]
    file: Option<PathBuf>,

    /// Mirror to describe, which need not exist yet [default: `PROVENDER_MIRROR`, or `mirror` in the
    /// project file]
    #[arg(long, value_name = "MIRROR")]
    mirror: Option<String>,
}

impl ReceiptArgs {
    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<Option<ExitCode>, Diagnostic> {
        let location =
            session.required_mirror(self.mirror.as_deref(), MirrorAccess::Read, "--mirror")?;
        let mirror = session.open_mirror(&location).await?;
        let receipt = Receipt::from_mirror(&mirror, session.settings.jobs).await?;
        let Some(file) = &self.file else {
            session.printer.document(&receipt.render());
            return Ok(None);
        };
        let path = RootedPath::from_file(&session.resolve_path(file));
        write_atomically(&path, receipt.render().as_bytes())?;
        if session.printer.is_json() {
            session.printer.json(&JsonReport::from_summary("mirror", &Summary::default()));
        } else {
            let packages = pluralize(receipt.count_packages(), "package");
            session.printer.summary(format!("wrote `{}`, which lists {packages}", file.display()));
        }
        Ok(None)
    }
}
