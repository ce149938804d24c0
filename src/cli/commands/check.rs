//! `provender check`.

use std::path::Path;

use clap::Args;

use provender_foundation::diagnostic::Diagnostic;

use crate::args::{RootModuleArgs, parse_root_path};
use crate::output::MirrorRole;
use crate::run_arguments::HintArguments;
use crate::session::CommandOptions;

const MIRROR_HELP: &str = "Take packages from this mirror, and compare the locked hashes with it \
    [default: `PROVENDER_MIRROR`, or else `mirror` in the project file]\n\n\
    Hashes are compared with the mirror of a project file only if `--config` names that file, and \
    it is outside the checkout. If the mirror is your `network_mirror`, modules come from their \
    own sources, and so do providers that the block leaves to `direct`.";

const EXCLUDE_HELP: &str = "Skip directories that match GLOB, e.g. `examples,modules/*`; \
    repeatable\n\n\
    The patterns add to `exclude` in the project file. The hashes in a directory that only that \
    file excludes are still compared, unless `--config` names the file.";

#[derive(Debug, Args)]
#[command(mut_arg("recursive", |arg| {
    arg.help("Search for root modules even with `--root`").long_help(None).hide_short_help(true)
}))]
#[command(mut_arg("no_recursive", |arg| arg.help("Check only the root module in `--chdir`")))]
#[command(mut_arg("root", |arg| arg.help("Check only the root module in DIR; repeatable")))]
#[command(mut_arg("exclude", |arg| {
    arg.help("Skip directories that match GLOB; repeatable").long_help(EXCLUDE_HELP)
}))]
#[command(mut_arg("mirror", |arg| {
    arg.help("Take packages from this mirror, and trust its hashes").long_help(MIRROR_HELP)
}))]
pub(crate) struct CheckArgs {
    /// Root modules, e.g. `./envs/prod`; short for `--root`
    #[arg(value_name = "PATH", value_parser = parse_root_path, hide_short_help = true)]
    paths: Vec<String>,

    /// Which root modules to find
    #[command(flatten)]
    roots: RootModuleArgs,

    /// Platforms that must be locked, e.g. `linux_amd64,darwin_arm64`; repeatable [default: those
    /// of the project file, or else the current one]
    #[arg(long, value_name = "OS_ARCH", value_delimiter = ',')]
    platform: Vec<String>,
}

impl CheckArgs {
    /// Turns positional paths into `--root`, and searches for root modules unless some are named.
    /// The project file has no say in that, since a pull request can change it.
    pub(crate) fn move_paths_to_roots(&mut self) -> Result<(), Diagnostic> {
        // `check .` means the whole tree. A gate must not cover less than it seems to.
        let names_none = self.paths.iter().all(|path| Path::new(path) == Path::new("."));
        if names_none && self.roots.root.is_empty() && !self.roots.no_recursive {
            self.roots.recursive = true;
        }

        self.roots.take_paths(&mut self.paths)
    }

    pub(crate) fn options(&self) -> CommandOptions<'_> {
        CommandOptions {
            own: HintArguments::new("check", &[], &self.platform)
                .with_mirror_role(MirrorRole::EverythingOrNetworkMirror)
                .mirrored_by_roots_if(true),
            platforms: &self.platform,
            ..CommandOptions::for_roots(&self.roots)
        }
    }
}
