//! `provender mirror copy`, `export`, `import` and `receipt`, which move packages between mirrors.

use std::path::PathBuf;

use clap::Args;
use clap::builder::NonEmptyStringValueParser;

use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::hash::Sha256Digest;
use provender_mirror::{
    CopyRequest, DigestCheck, ExportReport, ExportRequest, ImportRequest, ReceiptReport,
    ReceiptRequest, UpdateReport,
};
use provender_packages::context::SourceArg;

use crate::args::{MirrorArg, PreviewArgs};
use crate::commands::mirror::args::{
    DestinationArgs, listed_platforms, new_key_policy, overwrite, reject_archive_destination,
    update_mode,
};
use crate::output::{confirm_digest, is_interactive};
use crate::session::{CommandOptions, Session};

#[derive(Debug, Args)]
pub(super) struct CopyArgs {
    /// Mirror to copy: a directory, a bucket such as `s3://BUCKET/PREFIX`, or
    /// `oci://REGISTRY/PREFIX`
    #[arg(long, value_name = "LOCATION", value_parser = NonEmptyStringValueParser::new())]
    from: String,

    #[command(flatten)]
    destination: DestinationArgs,

    /// Copy only these platforms, e.g. `linux_amd64,darwin_arm64`; repeatable
    #[arg(long, value_name = "OS_ARCH", value_delimiter = ',', default_value = "all")]
    platform: Vec<String>,

    /// Do not copy modules
    #[arg(long, hide_short_help = true)]
    providers_only: bool,
}

impl CopyArgs {
    pub(super) fn options(&self) -> CommandOptions<'_> {
        CommandOptions {
            source: SourceArg::Mirror(&self.from),
            platforms: listed_platforms(&self.platform).unwrap_or_default(),
            allows_both_tools: true,
            ..CommandOptions::default()
        }
    }

    pub(super) async fn run(&self, session: &Session<'_>) -> Result<UpdateReport, Diagnostic> {
        let request = CopyRequest {
            destination: self.destination.destination(),
            all_platforms: listed_platforms(&self.platform).is_none(),
            providers_only: self.providers_only,
        };

        reject_archive_destination(session, request.destination.location)?;

        Box::pin(provender_mirror::copy(session, &request)).await
    }
}

#[derive(Debug, Args)]
pub(super) struct ExportArgs {
    /// File to write, e.g. `update.tar`
    #[arg(value_name = "FILE")]
    file: PathBuf,

    /// Leave out the packages that the other mirror has, according to `provender mirror receipt`
    #[arg(long, value_name = "RECEIPT")]
    since: Option<PathBuf>,

    #[command(flatten)]
    location: MirrorArg,
}

impl ExportArgs {
    pub(super) async fn run(&self, session: &Session<'_>) -> Result<ExportReport, Diagnostic> {
        let request = ExportRequest {
            mirror: self.location.mirror.as_deref(),
            file: &self.file,
            since: self.since.as_deref(),
        };

        Box::pin(provender_mirror::export(session, &request)).await
    }
}

#[derive(Debug, Args)]
#[command(mut_arg("mirror", |arg| arg.visible_alias("to")))]
pub(super) struct ImportArgs {
    /// File that `mirror export` has written
    #[arg(value_name = "FILE")]
    file: PathBuf,

    /// Digest that `mirror export` has printed [default: show it and ask, on a terminal]
    ///
    /// Carry the digest by another route than the file. The digest protects the packages, and the
    /// keys that have signed them.
    #[arg(long, value_name = "sha256:HEX", value_parser = parse_digest)]
    digest: Option<Sha256Digest>,

    #[command(flatten)]
    location: MirrorArg,

    /// Accept releases and tags that differ from those in the mirror
    #[arg(long)]
    replace: bool,

    /// Accept unsigned versions of a provider whose key the mirror has pinned
    ///
    /// A version with a new key needs no option, because the digest covers the keys.
    #[arg(long, hide_short_help = true)]
    accept_new_keys: bool,

    #[command(flatten)]
    preview: PreviewArgs,
}

impl ImportArgs {
    pub(super) async fn run(&self, session: &Session<'_>) -> Result<UpdateReport, Diagnostic> {
        let ask = |digest| confirm_digest(&session.printer, digest);
        let digest = match self.digest {
            Some(digest) => DigestCheck::Expect(digest),
            None if is_interactive() => DigestCheck::Ask(&ask),
            None => DigestCheck::Unavailable,
        };

        let request = ImportRequest {
            mirror: self.location.mirror.as_deref(),
            file: &self.file,
            digest,
            unsigned: new_key_policy(self.accept_new_keys),
            overwrite: overwrite(self.replace),
            mode: update_mode(self.preview),
        };
        Box::pin(provender_mirror::import(session, &request)).await
    }
}

fn parse_digest(text: &str) -> Result<Sha256Digest, &'static str> {
    let digits = text.strip_prefix("sha256:").unwrap_or(text);
    digits.parse().map_err(|_| "expected `sha256:` and 64 hexadecimal digits")
}

#[derive(Debug, Args)]
pub(super) struct ReceiptArgs {
    /// File to write [default: standard output]
    #[arg(value_name = "FILE")]
    file: Option<PathBuf>,

    #[command(flatten)]
    location: MirrorArg,
}

impl ReceiptArgs {
    pub(super) async fn run(&self, session: &Session<'_>) -> Result<ReceiptReport, Diagnostic> {
        let request =
            ReceiptRequest { mirror: self.location.mirror.as_deref(), file: self.file.as_deref() };

        Box::pin(provender_mirror::receipt(session, &request)).await
    }
}
