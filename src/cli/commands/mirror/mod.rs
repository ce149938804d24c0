//! `provender mirror` and its subcommands.

mod args;
mod export;
mod import;
mod receipt;
mod run;
mod settings;
mod targets;

pub(crate) use args::{MirrorArgs, MissingPlatform};
pub(crate) use targets::{MirrorTargets, TargetArgs};

use crate::cli::commands::mirror::args::MirrorCommand;
use crate::cli::session::Session;
use crate::diagnostic::{Diagnostic, ExitCode};

impl MirrorArgs {
    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<Option<ExitCode>, Diagnostic> {
        match &self.command {
            None => Box::pin(run::run(self, session)).await,
            Some(MirrorCommand::Receipt(args)) => args.run(session).await,
            Some(MirrorCommand::Export(args)) => Box::pin(args.run(session)).await,
            Some(MirrorCommand::Import(args)) => Box::pin(args.run(session)).await,
            Some(MirrorCommand::Settings(args)) => args.run(session).await,
        }
    }
}
