//! `provender publish`.

use std::path::PathBuf;

use clap::Args;
use clap::builder::NonEmptyStringValueParser;

use provender_foundation::diagnostic::Diagnostic;
use provender_mirror::publish::{PublishReport, PublishRequest, publish};
use provender_mirror::trust::NewKeyPolicy;
use provender_packages::report::WriteMode;

use crate::session::Session;

#[derive(Debug, Args)]
pub(crate) struct PublishArgs {
    /// Module `HOST/NAMESPACE/NAME/SYSTEM@VERSION` or provider `HOST/NAMESPACE/TYPE@VERSION`
    #[arg(value_name = "ADDRESS")]
    release: String,

    /// Directory to publish [default: `.` for a module, `dist` for a provider]
    ///
    /// For a module that calls its neighbours, `PARENT//SUBDIR` packs all of PARENT.
    #[arg(value_name = "DIR", value_parser = NonEmptyStringValueParser::new())]
    dir: Option<String>,

    /// Also publish this file or directory of a module, which git does not track; repeatable
    ///
    /// The path starts from DIR, e.g. `build/function.zip`.
    #[arg(long, value_name = "PATH")]
    include: Vec<PathBuf>,

    /// Public key that has signed the provider, from `gpg --armor --export`
    #[arg(long, value_name = "FILE")]
    key: Option<PathBuf>,

    /// Write to this directory, bucket or OCI registry instead of uploading
    ///
    /// `PROVENDER_MIRROR` and the project file do not apply.
    #[arg(long, value_name = "LOCATION", value_parser = NonEmptyStringValueParser::new())]
    mirror: Option<String>,

    /// Accept a key that has not signed this provider before; needs `--mirror`
    #[arg(long, requires = "mirror")]
    accept_new_keys: bool,

    /// Check and list the files, without contacting the host or the mirror
    #[arg(long)]
    dry_run: bool,
}

impl PublishArgs {
    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<PublishReport, Diagnostic> {
        let request = PublishRequest {
            release: &self.release,
            dir: self.dir.as_deref(),
            include: &self.include,
            key: self.key.as_deref(),
            mirror: self.mirror.as_deref(),
            new_keys: if self.accept_new_keys {
                NewKeyPolicy::Accept
            } else {
                NewKeyPolicy::Refuse
            },
            mode: if self.dry_run { WriteMode::DryRun } else { WriteMode::Write },
        };

        publish(session, &request).await
    }
}
