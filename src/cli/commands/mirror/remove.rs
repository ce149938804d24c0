//! `provender mirror prune` and `mirror delete`, which remove versions after a confirmation.

use std::time::Duration;

use clap::Args;

use provender_foundation::diagnostic::Diagnostic;
use provender_mirror::list::ListedEntry;
use provender_mirror::publish::{DeleteReport, DeleteRequest, delete};
use provender_mirror::{PruneReport, PruneRequest};
use provender_settings::parse_duration;

use crate::args::{MirrorArg, MirrorOperand, PreviewArgs, write_mode};
use crate::commands::mirror::args::{TargetArgs, confirmation, update_mode};
use crate::output::{confirm_delete, confirm_prune};
use crate::session::{CommandOptions, Session};

const DAY: Duration = Duration::from_hours(24);

#[derive(Debug, Args)]
#[command(
    mut_arg("recursive", |arg| arg.help(
        "Keep the dependencies of all root modules here and below [default: if there is a project file]"
    )),
    mut_arg("root", |arg| arg.help("Keep the dependencies of these root modules")),
    mut_arg("lock", |arg| arg.help("Keep the providers in these lock files")),
    mut_arg("providers_only", |arg| arg.help("Remove only providers, and keep all modules")),
    // `prune` keeps a version with all of its platforms. It still accepts `--platform`, so that a
    // script can pass the same options to `mirror` and `mirror prune`.
    mut_arg("platform", |arg| arg.hide(true))
)]
pub(super) struct PruneArgs {
    #[command(flatten)]
    mirror: MirrorOperand,

    #[command(flatten)]
    keep: TargetArgs,

    /// Keep versions mirrored or served within this period [default: 90d]
    ///
    /// Without this option, a version also stays for each root module that has asked for it, unless
    /// the run reads that root module. Required if no root module, lock file or project file selects
    /// versions to keep. A mirror records use by day, so this is at least `1d`, or `0` to ignore all
    /// use.
    #[arg(long, value_name = "DURATION", value_parser = parse_unused_for)]
    unused_for: Option<Duration>,

    /// How long to keep the files of a version that is no longer listed
    #[arg(long, value_name = "DURATION", value_parser = parse_duration, default_value = "14d")]
    #[arg(hide_short_help = true)]
    grace: Duration,

    /// Also remove unused versions that another program has added
    ///
    /// Other teams may use such versions. A mirror records their use only through
    /// `provender serve`.
    #[arg(long, hide_short_help = true)]
    include_adopted: bool,

    /// Remove without asking; required without a terminal
    #[arg(short, long)]
    yes: bool,

    /// Continue even if nothing would remain in the mirror
    #[arg(long, hide_short_help = true)]
    allow_empty: bool,

    #[command(flatten)]
    preview: PreviewArgs,
}

impl PruneArgs {
    pub(super) fn options(&self) -> CommandOptions<'_> {
        self.keep.options()
    }

    pub(super) async fn run(&self, session: &Session<'_>) -> Result<PruneReport, Diagnostic> {
        let ask = |entries: &[ListedEntry]| confirm_prune(&session.printer, entries);
        let request = PruneRequest {
            mirror: self.mirror.location(),
            keep: self.keep.targets(),
            unused_for: self.unused_for,
            grace: self.grace,
            allow_empty: self.allow_empty,
            include_adopted: self.include_adopted,
            mode: update_mode(self.preview),
            confirmation: confirmation(self.yes, &ask),
        };
        Box::pin(provender_mirror::prune(session, &request)).await
    }
}

fn parse_unused_for(text: &str) -> Result<Duration, String> {
    let duration = parse_duration(text)?;

    if duration.is_zero() || duration >= DAY {
        Ok(duration)
    } else {
        Err("a mirror records use by day; write at least `1d`, or `0` to ignore all use".to_owned())
    }
}

#[derive(Debug, Args)]
pub(super) struct DeleteArgs {
    /// Provider or module with `@VERSION`, or a source as `mirror list` shows it
    #[arg(value_name = "ADDRESS")]
    release: String,

    #[command(flatten)]
    location: MirrorArg,

    /// Delete without asking; required without a terminal
    #[arg(short, long)]
    yes: bool,

    /// Check that the package is published or denied, and delete nothing
    #[arg(long)]
    dry_run: bool,
}

impl DeleteArgs {
    pub(super) async fn run(&self, session: &Session<'_>) -> Result<DeleteReport, Diagnostic> {
        let ask = |entries: &[ListedEntry]| confirm_delete(&session.printer, entries);
        let request = DeleteRequest {
            release: &self.release,
            mirror: self.location.mirror.as_deref(),
            mode: write_mode(self.dry_run),
            confirmation: confirmation(self.yes, &ask),
        };
        Box::pin(delete(session, &request)).await
    }
}
