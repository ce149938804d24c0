//! Options that all commands share.

use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, ValueEnum};

use crate::address::Tool;
use crate::cache::LinkMode;
use crate::http::AllowedHost;
use crate::settings::parse_age;

/// Global options
#[derive(Debug, Clone, Args)]
#[command(next_help_heading = "Global options")]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag of its own")]
pub struct GlobalArgs {
    /// Run as if `provender` was started in DIR (the root module)
    #[arg(short = 'C', long, value_name = "DIR", global = true)]
    pub chdir: Option<PathBuf>,

    /// Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to
    /// the top of the repository]
    #[arg(long, value_name = "FILE", global = true)]
    pub config: Option<PathBuf>,

    /// Only choose releases that are at least this old, e.g. `7d` or `12h` (or `PROVENDER_MIN_AGE`)
    ///
    /// Replaces `min_age` of the project file, but not that of its `provider` and `module` blocks.
    /// Versions in lock files may have any age.
    #[arg(long, value_name = "AGE", global = true, value_parser = parse_age)]
    pub min_age: Option<Duration>,

    /// Tool to act for, with its registry, settings and lock file (or `PROVENDER_TOOL`)
    ///
    /// By default, the first of these decides: `tool` in the project file, files and blocks in the
    /// root module that only one tool supports, its lock file, version files such as
    /// `.opentofu-version`, `~/.tofurc`, the program found on `PATH`. If none of them does, it is
    /// `terraform`. Use `-v` to see the reason.
    #[arg(long, value_name = "TOOL", global = true)]
    pub tool: Option<ToolName>,

    /// Number of packages to download at the same time [default: 24]
    #[arg(short, long, value_name = "N", global = true, value_parser = parse_positive)]
    pub jobs: Option<NonZeroUsize>,

    /// Do not use the network
    ///
    /// Uses only the lock file, the package cache, installed packages and mirrors on disk. Anything
    /// missing is reported, and the exit code is 12.
    #[arg(long, global = true)]
    pub offline: bool,

    /// Directory of the package cache (or `PROVENDER_CACHE_DIR`) [default: `provender` in the
    /// user's cache directory]
    #[arg(long, value_name = "DIR", global = true)]
    pub cache_dir: Option<PathBuf>,

    /// Do not read or write the package cache
    #[arg(long, global = true, conflicts_with = "cache_dir")]
    pub no_cache: bool,

    /// How to install providers from the cache (or `PROVENDER_LINK_MODE`) [default: auto]
    ///
    /// `auto` clones files where the file system can, and otherwise makes hard links. `hardlink`
    /// makes hard links. Both link only providers whose `h1:` hash is in the lock file, and copy
    /// across file systems. `copy` shares no file with anything, and replaces existing links.
    #[arg(long, value_name = "MODE", global = true, hide_short_help = true)]
    pub link_mode: Option<LinkMode>,

    /// Trust these CA certificates in addition to the system's; repeatable
    ///
    /// To replace the system's certificates, set `SSL_CERT_FILE` and `SSL_CERT_DIR`.
    #[arg(long, value_name = "PEM", global = true)]
    pub ca_file: Vec<PathBuf>,

    /// Client certificate for servers that ask for one; needs `--client-key`
    #[arg(long, value_name = "PEM", global = true, requires = "client_key")]
    pub client_cert: Option<PathBuf>,

    /// Private key of `--client-cert`, unencrypted
    #[arg(long, value_name = "PEM", global = true, requires = "client_cert")]
    pub client_key: Option<PathBuf>,

    /// Use your credentials and network for HOST or HOST/PATH, even if others link to it; repeatable
    ///
    /// `mirror` publishes what it downloads. So it requests URLs from registries, redirects and
    /// downloaded modules without your credentials, and only on the public network. Allow your
    /// organisation on a shared server with its path, as in `github.com/acme`.
    ///
    /// `mirror --from DIR` also needs this option to add modules of a host from which the mirror has none.
    #[arg(long, value_name = "HOST[/PATH]", global = true)]
    pub allow_host: Vec<AllowedHost>,

    /// Accept archives with unusual file names (or `PROVENDER_TRUST_FILENAMES=1`)
    ///
    /// The signed SHA256SUMS document lists archives by name. By default, a name must show the type,
    /// version and platform of the package, so that a registry cannot pass off an old release as a
    /// new version.
    #[arg(long, global = true)]
    pub trust_filenames: bool,

    /// Print only errors and requested output, such as the list of `versions`
    #[arg(short, long, global = true, conflicts_with = "verbose")]
    pub quiet: bool,

    /// Print decisions and requests; use twice to add headers (never secrets)
    #[arg(short, long, global = true, action = clap::ArgAction::Count)]
    pub verbose: u8,

    /// Print the result as one JSON document on stdout
    #[arg(long, global = true)]
    pub json: bool,

    /// When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)
    #[arg(long, value_name = "WHEN", default_value = "auto", global = true)]
    pub color: ColorChoice,

    /// Do not show progress bars
    #[arg(long, global = true)]
    pub no_progress: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum ToolName {
    /// Terraform
    Terraform,
    /// OpenTofu
    Tofu,
    /// One mirror for both (only for `mirror`)
    Both,
}

impl ToolName {
    /// The selected tools: one, or two for `both`.
    pub(crate) fn tools(self) -> &'static [Tool] {
        match self {
            Self::Terraform => &[Tool::Terraform],
            Self::Tofu => &[Tool::Tofu],
            Self::Both => &Tool::ALL,
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum ColorChoice {
    /// When writing to a terminal
    Auto,
    /// Always
    Always,
    /// Never
    Never,
}

/// Parses a count that must be at least 1, for clap.
pub(crate) fn parse_positive(text: &str) -> Result<NonZeroUsize, String> {
    let number = text.parse();
    number.map_err(|_| "expected a whole number of at least 1".to_owned())
}
