//! `provender mirror export`.

use std::path::{Path, PathBuf};

use clap::Args;

use crate::cli::output::{JsonReport, format_bytes, format_list, pluralize};
use crate::cli::session::{MirrorAccess, Session};
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::fs::{RootedPath, read_capped};
use crate::mirror::transfer::{Export, Receipt, export};

#[derive(Debug, Args)]
pub(crate) struct ExportArgs {
    /// File to write, e.g. `update.tar`; it is not written if nothing is new
    #[arg(value_name = "FILE")]
    file: PathBuf,

    /// Leave out what the other mirror has, according to `provender mirror receipt`
    #[arg(long, value_name = "RECEIPT")]
    since: Option<PathBuf>,

    /// Mirror to export [default: `PROVENDER_MIRROR`, or `mirror` in the project file]
    #[arg(long, alias = "from", value_name = "MIRROR")]
    mirror: Option<String>,
}

impl ExportArgs {
    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<Option<ExitCode>, Diagnostic> {
        let since = self.since.as_ref().map(|path| read_receipt(&session.resolve_path(path)));
        let since = since.transpose()?;

        let location =
            session.required_mirror(self.mirror.as_deref(), MirrorAccess::Read, "--mirror")?;
        let mirror = session.existing_mirror(&location).await?;

        let target = RootedPath::from_file(&session.resolve_path(&self.file));
        let export = export(&mirror, since.as_ref(), target, session.settings.jobs).await?;
        if session.printer.is_json() {
            session.printer.json(&JsonReport::from_export(&export));
        } else {
            self.print(session, &export);
        }
        Ok(None)
    }

    /// Standard output has only the digest, for scripts.
    fn print(&self, session: &Session<'_>, export: &Export) {
        let (printer, file) = (&session.printer, self.file.display());
        if !export.denied.is_empty() {
            let denied = format_list(&export.denied);
            printer.note(&format!("left out what the other mirror denies: {denied}"));
        }

        let Some(digest) = export.digest else {
            return printer.note(&format!("nothing new; `{file}` was not written"));
        };
        let packages = pluralize(export.provider_packages, "package");
        let contents = match (export.provider_packages, export.modules) {
            (_, 0) => packages,
            (0, modules) => pluralize(modules, "module"),
            (_, modules) => format!("{packages} and {}", pluralize(modules, "module")),
        };
        printer.note(&format!("wrote `{file}` with {contents} ({})", format_bytes(export.bytes)));
        printer.output(format!("sha256:{digest}"));
    }
}

fn read_receipt(path: &Path) -> Result<Receipt, Diagnostic> {
    let unusable = || {
        ExitCode::Local
            .error(format!("cannot use `{}` as a receipt", path.display()))
            .hint("write one on the other side with `provender mirror receipt FILE`")
    };
    let document = read_capped(path, Receipt::MAX_LEN).map_err(|it| unusable().caused_by(&it))?;
    Receipt::parse(&document).map_err(|error| unusable().caused_by(&error))
}
