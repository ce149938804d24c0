//! The options of `provender serve` for pull-through.

use std::time::Duration;

use clap::Args;

use crate::address::Hostname;
use crate::cli::session::Session;
use crate::diagnostic::Diagnostic;
use crate::server::{PullThroughOptions, Upstreams};
use crate::settings::parse_age;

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

    /// How long an upstream's version lists and branches are used before it is asked again
    #[arg(long, value_name = "AGE", value_parser = parse_age, default_value = "5m")]
    pub(super) list_ttl: Duration,
}

impl PullThroughArgs {
    pub(super) fn is_requested(&self) -> bool {
        self.pull_through || !self.upstream.is_empty()
    }

    pub(super) fn options(&self, session: &Session<'_>) -> Result<PullThroughOptions, Diagnostic> {
        let upstreams = Upstreams::new(&self.upstream);
        let origins = session.origin_factory(&upstreams)?;
        Ok(PullThroughOptions { upstreams, ttl: self.list_ttl, origins })
    }
}
