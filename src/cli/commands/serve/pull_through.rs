//! The options of `provender serve` for pull-through.

use std::time::Duration;

use clap::Args;

use provender_foundation::address::Hostname;
use provender_server::PullThroughRequest;
use provender_settings::parse_duration;

use crate::args::parse_size;

#[derive(Debug, Args)]
#[command(next_help_heading = "Pull-through")]
pub(super) struct PullThroughArgs {
    /// Add requested packages to the mirror, from the two public registries and `github.com`
    #[arg(long)]
    pull_through: bool,

    /// Also pull from this registry or git server; implies `--pull-through`
    ///
    /// The host may be on a private network. It gets this machine's token or login only with
    /// `--allow-host`. Can be repeated.
    #[arg(long, value_name = "HOST[:PORT]")]
    upstream: Vec<Hostname>,

    /// Pull only from the hosts of `--upstream`
    #[arg(long, requires = "upstream", hide_short_help = true)]
    no_default_upstreams: bool,

    /// How long an upstream's version lists are used before it is asked again [default: 5m]
    #[arg(long, value_name = "DURATION", value_parser = parse_duration, hide_short_help = true)]
    list_ttl: Option<Duration>,

    /// Keep the mirror's packages within SIZE, e.g. `50GiB`, by evicting the least recently used
    /// pulled packages [default: no limit]
    #[arg(long, value_name = "SIZE", value_parser = parse_size, hide_short_help = true)]
    max_size: Option<u64>,
}

impl PullThroughArgs {
    pub(super) fn request(&self) -> PullThroughRequest {
        PullThroughRequest {
            is_explicit: self.pull_through,
            upstreams: self.upstream.clone(),
            has_default_upstreams: !self.no_default_upstreams,
            list_ttl: self.list_ttl,
            max_size: self.max_size,
        }
    }
}
