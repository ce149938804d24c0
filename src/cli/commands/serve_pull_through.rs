//! The options of `provender serve` for pull-through.

use std::time::Duration;

use clap::Args;

use crate::address::Hostname;
use crate::cli::args::parse_size;
use crate::cli::commands::serve_checks::warn_ignored;
use crate::cli::session::Session;
use crate::diagnostic::Diagnostic;
use crate::server::{PullThroughOptions, Upstreams};
use crate::settings::parse_age;

const DEFAULT_LIST_TTL: Duration = Duration::from_secs(5 * 60);

#[derive(Debug, Args)]
#[command(next_help_heading = "Pull-through")]
pub(super) struct PullThroughArgs {
    /// Add what clients request to the mirror, from the two public registries and `github.com`
    #[arg(long)]
    pub(super) pull_through: bool,

    /// Also pull from this registry or git server; implies `--pull-through`
    ///
    /// It may be on a private network. It gets this machine's token or login only with
    /// `--allow-host`. Can be repeated.
    #[arg(long, value_name = "HOST[:PORT]")]
    pub(super) upstream: Vec<Hostname>,

    /// Pull only from the hosts of `--upstream`
    #[arg(long, requires = "upstream")]
    no_default_upstreams: bool,

    /// How long an upstream's version lists are used before it is asked again [default: 5m]
    #[arg(long, value_name = "AGE", value_parser = parse_age)]
    pub(super) list_ttl: Option<Duration>,

    /// Keep the mirror's packages within SIZE, e.g. `50GiB`, by evicting the least recently used
    /// ones that were pulled [default: no limit]
    #[arg(long, value_name = "SIZE", value_parser = parse_size)]
    pub(super) max_size: Option<u64>,
}

impl PullThroughArgs {
    pub(super) fn is_requested(&self) -> bool {
        self.pull_through || !self.upstream.is_empty()
    }

    /// Warns about the options that a server without pull-through ignores.
    pub(super) fn warn_unused(&self, session: &Session<'_>) {
        let options = [
            ("--pull-through", self.pull_through),
            ("--upstream", !self.upstream.is_empty()),
            ("--list-ttl", self.list_ttl.is_some()),
            ("--max-size", self.max_size.is_some()),
            ("--allow-host", !session.settings.allowed_hosts.is_empty()),
        ];

        if session.is_online() {
            warn_ignored(&options, "it needs `--pull-through`");
        } else {
            warn_ignored(&options, "`--offline` turns pull-through off");
        }
    }

    pub(super) fn options(&self, session: &Session<'_>) -> Result<PullThroughOptions, Diagnostic> {
        let upstreams = if self.no_default_upstreams {
            Upstreams::only(&self.upstream)
        } else {
            Upstreams::new(&self.upstream)
        };

        let origins = session.origin_factory(&upstreams)?;
        Ok(PullThroughOptions {
            upstreams,
            ttl: self.list_ttl.unwrap_or(DEFAULT_LIST_TTL),
            max_size: self.max_size,
            origins,
        })
    }
}
