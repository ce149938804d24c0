//! Options that all commands share.

use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, ValueEnum};
use url::Url;

use crate::address::Tool;
use crate::document::parse_age;
use crate::http::place_of;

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
    #[arg(short, long, value_name = "N", global = true, value_parser = at_least_one)]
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

    /// Trust HOST with your credentials and network access, even if others link to it; repeatable
    ///
    /// Registries, redirects and downloaded modules contain URLs that others have chosen. `mirror`
    /// publishes what it downloads, so it requests such URLs without your credentials, and only on
    /// the public network. Other commands send a host only the credentials that belong to it. Hosts
    /// that you have a token for are trusted without this option, except by `verify --mirror DIR
    /// --fix`, where the URLs come from the mirror.
    ///
    /// `mirror --from DIR` also needs this option to add modules of a host from which the mirror has none.
    #[arg(long, value_name = "HOST", global = true, value_parser = host_and_port)]
    pub allow_host: Vec<String>,

    /// Accept archives with unusual file names (or `PROVENDER_TRUST_FILENAMES=1`)
    ///
    /// The signed SHA256SUMS document lists archives by name. By default, a package must be listed
    /// as `terraform-provider-TYPE_VERSION_OS_ARCH.zip`, so that a registry cannot pass off an old
    /// release as a new version. A few publishers use other names.
    #[arg(long, global = true)]
    pub trust_filenames: bool,

    /// Print only errors, and what a command such as `versions` is for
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
    pub(super) fn tools(self) -> &'static [Tool] {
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

/// Parses `HOST` or `HOST:PORT`, including IPv6 addresses, into the form used in URLs.
fn host_and_port(text: &str) -> Result<String, String> {
    let place = |scheme| {
        let url = Url::parse(&format!("{scheme}://{text}/")).ok();
        place_of(&url.filter(|url| url.path() == "/" && url.username().is_empty())?)
    };
    // A URL drops the default port of its scheme, but a host without a port stands for all ports.
    place("https").max(place("http")).ok_or_else(|| "expected HOST or HOST:PORT".to_owned())
}

pub(super) fn at_least_one(text: &str) -> Result<NonZeroUsize, String> {
    let number = text.parse();
    number.map_err(|_| "expected a whole number of at least 1".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn allowed_host_keeps_its_port() {
        for (text, expected) in [
            ("Git.Corp", "git.corp"),
            ("git.corp:443", "git.corp:443"),
            ("git.corp:080", "git.corp:80"),
            ("[::1]:443", "[::1]:443"),
        ] {
            assert_eq!(host_and_port(text).unwrap(), expected);
        }
    }
}
