//! `provender mirror import`.

use std::path::PathBuf;

use clap::Args;

use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::hash::Sha256Digest;
use provender_mirror::trust::NewKeyPolicy;
use provender_mirror::{DigestCheck, ImportRequest, UpdateReport};

use crate::args::{KeyArgs, MirrorArg, PreviewArgs};
use crate::commands::mirror::args::{overwrite, update_mode};
use crate::output::{confirm_digest, is_interactive};
use crate::session::{CommandOptions, Session};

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
    expiry: KeyArgs,

    #[command(flatten)]
    preview: PreviewArgs,
}

impl ImportArgs {
    pub(super) fn options(&self) -> CommandOptions<'_> {
        CommandOptions { expiry: self.expiry, ..CommandOptions::default() }
    }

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
            unsigned: if self.accept_new_keys {
                NewKeyPolicy::Accept
            } else {
                NewKeyPolicy::Refuse
            },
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
