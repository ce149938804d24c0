//! `provender prune`.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use clap::Args;
use jiff::SignedDuration;

use crate::address::PackageId;
use crate::cli::args::{ExcludeArgs, VariableArgs};
use crate::cli::commands::list::{LAST_REQUEST_HEADERS, last_request_cells};
use crate::cli::commands::mirror::MirrorArgs;
use crate::cli::output::{plan_lines_with, pluralize};
use crate::cli::print_summary::report;
use crate::cli::session::Session;
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::mirror::{PruneRequest, prune};
use crate::report::WriteMode;
use crate::settings::parse_age;

#[derive(Debug, Args)]
pub struct PruneArgs {
    /// Mirror: a directory, a bucket such as `s3://BUCKET/PREFIX`, or `oci://REGISTRY/PREFIX`
    #[arg(long, value_name = "DEST")]
    pub mirror: PathBuf,

    /// Keep what these lock files name as well
    #[arg(long, value_name = "FILE", num_args = 1..)]
    pub lock: Vec<PathBuf>,

    /// Keep what the root modules in `--chdir` and below require as well [default: if there is a
    /// project file]
    #[arg(long)]
    pub recursive: bool,

    /// Directories to skip
    #[command(flatten)]
    pub exclude: ExcludeArgs,

    /// Values of variables in module sources
    #[command(flatten)]
    pub variables: VariableArgs,

    /// How long a version stays needed after a run of `provender mirror` wanted it
    #[arg(long, value_name = "AGE", value_parser = parse_age, default_value = "90d")]
    pub wanted_within: Duration,

    /// How long to keep the files of a version that is no longer listed
    #[arg(long, value_name = "AGE", value_parser = parse_age, default_value = "14d")]
    pub grace: Duration,

    /// Remove the versions; without this option, they are only printed
    #[arg(long)]
    pub apply: bool,

    /// Allow the removal of everything
    #[arg(long, requires = "apply")]
    pub all: bool,
}

impl PruneArgs {
    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<Option<ExitCode>, Diagnostic> {
        let store = session.existing_mirror(&self.mirror)?;
        let reporter = session.reporter();
        let rules = session.trust_policy(session.tool, &session.signer_files(None))?.strict();
        let store = store.with_trust_policy(Arc::new(rules));
        let request = PruneRequest {
            requirements: self.as_mirror_args().provider_requirements(session, &store).await?,
            store,
            retention_period: to_signed_duration(self.wanted_within),
            grace: to_signed_duration(self.grace),
            effect: if self.apply { WriteMode::Write } else { WriteMode::DryRun },
            may_empty: self.all,
            policy: session.project.policy(),
            jobs: session.jobs,
        };
        let outcome = prune(&request, &reporter).await?;
        if !self.apply && !session.printer.is_json() && !outcome.summary.packages.is_empty() {
            let extra_cells = |id: &PackageId| {
                last_request_cells(
                    outcome.last_requested.get(&(id.addr.clone(), id.version.clone())),
                )
            };
            session.printer.output(plan_lines_with(
                &outcome.summary,
                &LAST_REQUEST_HEADERS,
                extra_cells,
            ));
        }
        let code = report(session, "prune", &outcome.summary);
        if !self.apply && !outcome.summary.packages.is_empty() {
            session
                .printer
                .note("nothing was changed; run the command with `--apply` to remove them");
        }
        if outcome.deleted > 0 {
            let versions = pluralize(outcome.deleted, "version");
            let verb = if self.apply { "deleted" } else { "would delete" };
            session.printer.note(&format!("{verb} the files of {versions} pruned earlier"));
        }
        if outcome.left == 0 && !self.apply {
            session
                .printer
                .note("no provider would remain in the mirror; that needs `--apply --all`");
        }
        Ok(code)
    }

    pub(crate) fn is_recursive(&self) -> bool {
        self.recursive
    }

    /// The arguments of `mirror` for the same packages, without changes to the mirror.
    fn as_mirror_args(&self) -> MirrorArgs {
        MirrorArgs {
            recursive: self.recursive,
            lock: self.lock.clone(),
            dry_run: true,
            ..MirrorArgs::default()
        }
    }
}

fn to_signed_duration(age: Duration) -> SignedDuration {
    SignedDuration::try_from(age).unwrap_or(SignedDuration::MAX)
}
