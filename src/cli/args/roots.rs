//! The options that select root modules.

use std::path::PathBuf;

use clap::Args;

use provender_foundation::address::DirPattern;

#[derive(Debug, Clone, Default, Args)]
pub(crate) struct RootArgs {
    /// Use all root modules in this directory and below
    ///
    /// A root module is a directory with a lock file, or with configuration that has a `backend` or
    /// `cloud` block or that no module outside of it calls as a local module. Hidden directories
    /// and links to directories are skipped.
    #[arg(short, long)]
    pub(crate) recursive: bool,

    /// Use only the root module in `--chdir`, even if the project file has `recursive = true`
    #[arg(long, overrides_with = "recursive", hide_short_help = true)]
    pub(crate) no_recursive: bool,

    /// Use the root module in DIR; repeatable
    #[arg(long, value_name = "DIR")]
    pub(crate) root: Vec<PathBuf>,

    /// With `--recursive`, skip directories that match GLOB, e.g. `examples,modules/*`; repeatable
    ///
    /// A name such as `examples` matches at any depth. A pattern with a slash, such as `modules/*`,
    /// is relative to `--chdir`. Modules in a skipped directory are still read if a root module
    /// calls them. The patterns add to `exclude` in the project file.
    #[arg(
        long,
        value_name = "GLOB",
        value_delimiter = ',',
        value_parser = DirPattern::parse
    )]
    pub(crate) exclude: Vec<DirPattern>,
}
