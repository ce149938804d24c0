//! The option that leaves directories out of `--recursive`.

use clap::Args;

use crate::address::DirPattern;

#[derive(Debug, Clone, Default, Args)]
pub struct ExcludeArgs {
    /// With `--recursive`, skip directories that match GLOB, e.g. `examples,modules/*`; repeatable
    /// [default: `exclude` in the project file]
    ///
    /// A name such as `examples` matches at any depth. A pattern with a slash, such as `modules/*`,
    /// is relative to `--chdir`. Modules in a skipped directory are still read if a root module
    /// calls them.
    #[arg(
        long,
        value_name = "GLOB",
        value_delimiter = ',',
        value_parser = DirPattern::parse
    )]
    pub exclude: Vec<DirPattern>,
}
