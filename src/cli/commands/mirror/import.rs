//! `provender mirror import`.

use std::path::PathBuf;

use clap::Args;

use crate::cli::args::KeyArgs;
use crate::cli::output::{TerminalDialog, is_interactive};
use crate::cli::print_summary::report;
use crate::cli::session::{MirrorAccess, Session};
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::fs::{TempDir, run_blocking};
use crate::hash::Sha256Digest;
use crate::login::LoginDialog;
use crate::mirror::Overwrite;
use crate::mirror::policy::PolicyRun;
use crate::mirror::transfer::{ExportFile, Importer};
use crate::mirror::trust::{NewKeyPolicy, TrustPolicy};
use crate::provider::SignaturePolicy;
use crate::report::WriteMode;

const DIGEST_HINT: &str = "pass the digest that `provender mirror export` printed with `--digest sha256:…`; carry it separately from the file";

#[derive(Debug, Args)]
pub(crate) struct ImportArgs {
    /// File that `provender mirror export` has written
    #[arg(value_name = "FILE")]
    file: PathBuf,

    /// Digest that `provender mirror export` has printed [default: show it and ask, on a terminal]
    ///
    /// Carry it by another route than the file. It protects the packages, and the keys that have
    /// signed them.
    #[arg(long, value_name = "sha256:HEX", value_parser = parse_digest)]
    digest: Option<Sha256Digest>,

    /// Mirror to add to, created if it does not exist [default: `PROVENDER_MIRROR`, or `mirror` in
    /// the project file]
    #[arg(long, alias = "mirror", value_name = "MIRROR")]
    to: Option<String>,

    /// Accept releases and tags that differ from those in the mirror
    #[arg(long)]
    replace: bool,

    /// How to treat signing keys
    #[command(flatten)]
    pub keys: KeyArgs,
}

impl ImportArgs {
    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<Option<ExitCode>, Diagnostic> {
        if session.settings.has_min_age_option() {
            return Err(ExitCode::Usage
                .error("`--min-age` cannot be used with `mirror import`")
                .hint("pass it to the `provender mirror` that fills the exported mirror"));
        }

        let location = session.required_mirror(self.to.as_deref(), MirrorAccess::Write, "--to")?;
        let export = self.open(session).await?;
        let mirror = session.open_mirror(&location).await?;
        // The mirror that wrote the export has pinned its keys, and the digest protects them.
        let trust = session.trust_policy(session.tool, &session.signer_files(None))?;
        let trust = TrustPolicy { new_keys: NewKeyPolicy::Accept, ..trust };
        let temporary = TempDir::create_scratch_in(&session.temp_dir())?;
        let policy = session.policy();
        let importer = Importer {
            mirror: &mirror,
            trust: &trust,
            signatures: SignaturePolicy::SourceDefault,
            rules: &policy.rules,
            reporter: &session.reporter(),
            overwrite: if self.replace { Overwrite::Replace } else { Overwrite::Refuse },
            mode: WriteMode::Write,
            jobs: session.settings.jobs,
        };
        let mut summary = importer.import(export, temporary.path()).await;
        if summary.exit_code().is_none() {
            PolicyRun::start(&mirror, policy, WriteMode::Write).await?.finish(&mut summary).await;
        }
        Ok(report(session, "mirror", &summary))
    }

    /// Opens the file if it has the given digest, or one that the user confirms (promise 7).
    async fn open(&self, session: &Session<'_>) -> Result<ExportFile, Diagnostic> {
        if self.digest.is_none() && !is_interactive() {
            let message = "`--digest` is required without a terminal";
            return Err(ExitCode::Usage.error(message).hint(DIGEST_HINT));
        }
        let (path, expected) = (session.resolve_path(&self.file), self.digest);
        let export = run_blocking(move || ExportFile::open(&path, expected)).await?;
        if expected.is_none() && !confirm(session, export.digest()).await {
            let message = format!("the digest of `{}` was not confirmed", self.file.display());
            return Err(ExitCode::Verification.error(message).hint(DIGEST_HINT));
        }
        Ok(export)
    }
}

/// The end of input counts as "no".
async fn confirm(session: &Session<'_>, digest: Sha256Digest) -> bool {
    let dialog = TerminalDialog::new(session.printer.clone());
    let question =
        format!("Did `provender mirror export` print sha256:{digest}? Enter `yes` to import it:");
    let answer = run_blocking(move || dialog.prompt(&question)).await;
    answer.is_ok_and(|answer| matches!(answer.trim(), "y" | "yes"))
}

fn parse_digest(text: &str) -> Result<Sha256Digest, &'static str> {
    let digits = text.strip_prefix("sha256:").unwrap_or(text);
    digits.parse().map_err(|_| "expected `sha256:` and 64 hexadecimal digits")
}
