//! The options that accompany `--recursive` in commands for root modules.

use clap::Args;

use crate::cli::args::exclude::ExcludeArgs;

#[derive(Debug, Clone, Default, Args)]
pub struct SearchArgs {
    /// Use only the root module in `--chdir`, even if the project file has `recursive = true`
    #[arg(long, overrides_with = "recursive")]
    pub no_recursive: bool,

    /// Directories to skip
    #[command(flatten)]
    pub exclude: ExcludeArgs,
}
