//! `provender cache`: inspect and clean up the package cache.

mod dir;
mod gc;
mod info;
mod verify;

use clap::{Args, Subcommand};

use crate::cli::args::not_a_directory;
use crate::cli::commands::cache::dir::CacheDir;
use crate::cli::commands::cache::gc::CacheGcArgs;
use crate::cli::session::Session;
use crate::diagnostic::{Diagnostic, ExitCode};

#[derive(Debug, Args)]
pub struct CacheArgs {
    /// Subcommand to run
    #[command(subcommand)]
    pub command: CacheCommand,
}

#[derive(Debug, Subcommand)]
pub enum CacheCommand {
    /// Show what the package cache contains, its location and its size
    Info,
    /// Check every file in the package cache for damage
    ///
    /// Lists every problem and changes nothing. Damaged packages are repaired or downloaded again
    /// the next time they are needed. Exits with 10 if contents differ, and with 11 if files are
    /// only missing.
    Verify,
    /// Delete packages from the cache
    ///
    /// Without `--max-size` and `--unused-for`, deletes only leftovers of killed runs. Installed
    /// packages are not affected.
    Gc(CacheGcArgs),
}

impl CacheArgs {
    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<Option<ExitCode>, Diagnostic> {
        let no_cache = || {
            let hint =
                "remove `--no-cache`, or use `--cache-dir DIR` if there is no home directory";
            ExitCode::Usage.error("there is no package cache").hint(hint)
        };
        let dir = session.cache.dir().ok_or_else(no_cache)?;
        if dir.exists() && !dir.is_dir() {
            return Err(not_a_directory(dir));
        }
        let cache = CacheDir { dir: dir.to_owned(), packages: session.cache.open_existing() };
        match &self.command {
            CacheCommand::Info => info::run(session, &cache),
            CacheCommand::Verify => verify::run(session, &cache).await,
            CacheCommand::Gc(args) => args.run(session, &cache).await,
        }
    }

    /// The command's name in reports.
    pub(crate) fn name(&self) -> &'static str {
        match self.command {
            CacheCommand::Info => "cache info",
            CacheCommand::Verify => "cache verify",
            CacheCommand::Gc(_) => "cache gc",
        }
    }
}
