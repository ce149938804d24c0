//! Options for downloads, mirrors, signing keys and the package cache. A command has only the options
//! that affect it.

use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::sync::LazyLock;
use std::time::Duration;

use clap::builder::NonEmptyStringValueParser;
use clap::{Arg, ArgMatches, Args, Command, ValueEnum};

use provender_packages::cache::LinkMode;
use provender_packages::context::SourceArg;
use provender_protocols::http::AllowedHost;
use provender_protocols::signature::ExpiredKeyPolicy;
use provender_settings::parse_duration;

/// The options for downloads and the package cache. Each command accepts only some of these
/// options; the other fields have their default values.
#[derive(Debug, Clone, Default, Args)]
#[command(next_help_heading = "Download and cache options")]
pub(crate) struct SharedArgs {
    /// Only choose releases at least this old, e.g. `7d` or `12h`
    ///
    /// Replaces `min_age` of the project file, but not that of its `provider` and `module` blocks.
    /// Versions in lock files may have any age, except for `check`. You can also set
    /// `PROVENDER_MIN_AGE`.
    #[arg(long, value_name = "DURATION", value_parser = parse_duration, hide_short_help = true)]
    pub(crate) min_age: Option<Duration>,

    /// Packages to download or check at the same time [default: 24]
    #[arg(short, long, value_name = "N", value_parser = parse_positive, hide_short_help = true)]
    pub(crate) jobs: Option<NonZeroUsize>,

    /// Directory of the package cache (or `PROVENDER_CACHE_DIR`) [default: `provender` in the
    /// user's cache directory]
    #[arg(long, value_name = "DIR", hide_short_help = true)]
    pub(crate) cache_dir: Option<PathBuf>,

    /// Do not read or write the package cache
    #[arg(long, conflicts_with = "cache_dir", hide_short_help = true)]
    pub(crate) no_cache: bool,

    /// How to install providers from the cache (or `PROVENDER_LINK_MODE`) [default: auto]
    ///
    /// `auto` clones files where the file system can, and otherwise makes hard links. `hardlink`
    /// makes hard links. Both link only providers whose `h1:` hash is in the lock file, and copy
    /// across file systems. `copy` shares no file with anything, and replaces existing links.
    #[arg(long, value_name = "MODE", hide_short_help = true)]
    pub(crate) link_mode: Option<LinkMode>,

    /// Trust these CA certificates besides the system's; repeatable
    ///
    /// To replace the system's certificates, set `SSL_CERT_FILE` and `SSL_CERT_DIR`.
    #[arg(long, value_name = "PEM", hide_short_help = true)]
    pub(crate) ca_file: Vec<PathBuf>,

    /// Certificate for servers that ask for one; needs `--client-key`
    #[arg(long, value_name = "PEM", requires = "client_key", hide_short_help = true)]
    pub(crate) client_cert: Option<PathBuf>,

    /// Private key of `--client-cert`, unencrypted
    #[arg(long, value_name = "PEM", requires = "client_cert", hide_short_help = true)]
    pub(crate) client_key: Option<PathBuf>,

    /// Use your credentials and network for HOST or HOST/PATH, even if a third party links to it;
    /// repeatable
    ///
    /// Every user of a mirror can read its packages. So `mirror` requests URLs from registries,
    /// redirects and downloaded modules without your credentials, and only on the public network.
    /// Allow your organisation on a shared server with its path, as in `github.com/acme`.
    #[arg(long, value_name = "HOST[/PATH]", hide_short_help = true)]
    pub(crate) allow_host: Vec<AllowedHost>,

    /// Accept archives with unusual file names
    ///
    /// The signed SHA256SUMS document lists archives by name. By default, a name must show the
    /// type, version and platform of the package, so that a registry cannot pass off an old release
    /// as a new version. You can also set `PROVENDER_TRUST_FILENAMES=1`.
    #[arg(long, hide_short_help = true)]
    pub(crate) trust_filenames: bool,

    /// How to treat signatures made by expired keys [default: as in Terraform or OpenTofu]
    ///
    /// `terraform` accepts them. `tofu` accepts them with a warning, or rejects them if
    /// `OPENTOFU_ENFORCE_GPG_EXPIRATION=true` is set.
    #[arg(long, value_name = "WHAT", hide_short_help = true)]
    pub(crate) expired_keys: Option<ExpiredKeys>,
}

/// The ids of the fields of [`SharedArgs`] that a command takes together.
type Group = &'static [&'static str];

pub(crate) const TLS: Group = &["ca_file", "client_cert", "client_key"];
pub(crate) const JOBS: Group = &["jobs"];
pub(crate) const CACHE: Group = &["cache_dir", "no_cache"];
/// The cache's directory alone, for commands that cannot do without a cache.
pub(crate) const CACHE_DIR: Group = &["cache_dir"];
pub(crate) const HOSTS: Group = &["allow_host"];
pub(crate) const MIN_AGE: Group = &["min_age"];
pub(crate) const FILENAMES: Group = &["trust_filenames"];
/// How strictly the signatures of downloaded providers are checked.
pub(crate) const SIGNATURES: Group = &["trust_filenames", "expired_keys"];
const LINK_MODE: Group = &["link_mode"];

/// The groups of commands that select versions and read modules.
pub(crate) const RESOLVE: &[Group] = &[TLS, JOBS, CACHE, HOSTS, MIN_AGE];
/// The groups of commands that download providers.
pub(crate) const DOWNLOAD: &[Group] = &[TLS, JOBS, CACHE, HOSTS, MIN_AGE, SIGNATURES];
/// The groups of commands that download and install providers.
pub(crate) const INSTALL: &[Group] = &[TLS, JOBS, CACHE, HOSTS, MIN_AGE, SIGNATURES, LINK_MODE];

/// The options of `groups`, for `#[command(args = …)]` on a command.
pub(crate) fn shared_options(groups: &[Group]) -> impl Iterator<Item = Arg> {
    static ALL: LazyLock<Command> =
        LazyLock::new(|| SharedArgs::augment_args(Command::new("shared")));

    let is_wanted =
        |option: &&Arg| groups.iter().any(|group| group.contains(&option.get_id().as_str()));
    ALL.get_arguments().filter(is_wanted).cloned()
}

impl SharedArgs {
    /// Reads these options from the matches of the innermost subcommand. Clap's derived parser
    /// cannot do that, because it requires the command to define every option.
    pub(crate) fn from_command(matches: &ArgMatches) -> Self {
        Self {
            min_age: values(matches, "min_age").pop(),
            jobs: values(matches, "jobs").pop(),
            cache_dir: values(matches, "cache_dir").pop(),
            no_cache: values(matches, "no_cache").contains(&true),
            link_mode: values(matches, "link_mode").pop(),
            ca_file: values(matches, "ca_file"),
            client_cert: values(matches, "client_cert").pop(),
            client_key: values(matches, "client_key").pop(),
            allow_host: values(matches, "allow_host"),
            trust_filenames: values(matches, "trust_filenames").contains(&true),
            expired_keys: values(matches, "expired_keys").pop(),
        }
    }
}

/// The values of an option; none if the command does not have it.
fn values<T: Clone + Send + Sync + 'static>(matches: &ArgMatches, id: &str) -> Vec<T> {
    if !matches.ids().any(|present| present == id) {
        return Vec::new();
    }

    matches.get_many(id).unwrap_or_default().cloned().collect()
}

// The options of commands that read packages. A mirror replaces registries and all other sources.
#[derive(Debug, Clone, Default, Args)]
pub(crate) struct SourceArgs {
    /// Take providers and modules from this mirror [default: `PROVENDER_MIRROR`, or else `mirror`
    /// in the project file]
    ///
    /// LOCATION is a directory, a bucket such as `s3://BUCKET/PREFIX`, `oci://REGISTRY/PREFIX`, or
    /// an https URL. The sources in the project file's `direct` bypass the mirror.
    #[arg(long, value_name = "LOCATION", value_parser = NonEmptyStringValueParser::new())]
    #[arg(hide_short_help = true)]
    pub(crate) mirror: Option<String>,

    /// Ignore a configured mirror (or `PROVENDER_NO_MIRROR=1`)
    #[arg(long, conflicts_with = "mirror", hide_short_help = true)]
    pub(crate) no_mirror: bool,
}

impl SourceArgs {
    pub(crate) fn source(&self) -> SourceArg<'_> {
        SourceArg::new(self.mirror.as_deref(), self.no_mirror)
    }
}

// The `--mirror` option of commands that work on the mirror itself.
#[derive(Debug, Clone, Default, Args)]
pub(crate) struct MirrorArg {
    /// The mirror [default: `PROVENDER_MIRROR`, or else `mirror` in the project file]
    ///
    /// LOCATION is a directory, a bucket such as `s3://BUCKET/PREFIX`, or `oci://REGISTRY/PREFIX`.
    #[arg(long, value_name = "LOCATION", value_parser = NonEmptyStringValueParser::new())]
    #[arg(hide_short_help = true)]
    pub(crate) mirror: Option<String>,
}

// The mirror's location as a positional argument or as `--mirror`, for commands that take no other
// positional argument.
#[derive(Debug, Clone, Default, Args)]
#[command(mut_arg("mirror", |arg| arg.help("Same as LOCATION").long_help(None)))]
pub(crate) struct MirrorOperand {
    /// The mirror [default: `PROVENDER_MIRROR`, or else `mirror` in the project file]
    ///
    /// A directory, a bucket such as `s3://BUCKET/PREFIX`, or `oci://REGISTRY/PREFIX`.
    #[arg(value_name = "LOCATION", value_parser = NonEmptyStringValueParser::new(), conflicts_with = "mirror")]
    location: Option<String>,

    #[command(flatten)]
    option: MirrorArg,
}

impl MirrorOperand {
    pub(crate) fn location(&self) -> Option<&str> {
        self.location.as_deref().or(self.option.mirror.as_deref())
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum ExpiredKeys {
    /// Accept the signatures
    Accept,
    /// Accept the signatures with a warning
    Warn,
    /// Reject the signatures
    Reject,
}

impl ExpiredKeys {
    pub(crate) fn policy(self) -> ExpiredKeyPolicy {
        match self {
            Self::Accept => ExpiredKeyPolicy::Accept,
            Self::Warn => ExpiredKeyPolicy::Warn,
            Self::Reject => ExpiredKeyPolicy::Reject,
        }
    }
}

/// Parses `17B`, `500M` or `5 GiB`. Units are powers of 1024, with or without `iB` or `B`. Only `0`
/// needs no unit.
pub(crate) fn parse_size(text: &str) -> Result<u64, String> {
    if text == "0" {
        return Ok(0);
    }

    let invalid = || "expected a whole number with a unit, e.g. `500MiB` or `5GiB`".to_owned();
    let digits = text.trim_end_matches(|c: char| c.is_ascii_alphabetic());
    let factor: u64 = match text[digits.len()..].to_ascii_uppercase().as_str() {
        "B" => 1,
        "K" | "KB" | "KI" | "KIB" => 1 << 10,
        "M" | "MB" | "MI" | "MIB" => 1 << 20,
        "G" | "GB" | "GI" | "GIB" => 1 << 30,
        "T" | "TB" | "TI" | "TIB" => 1 << 40,
        _ => return Err(invalid()),
    };

    let number: u64 = digits.trim().parse().map_err(|_| invalid())?;
    number.checked_mul(factor).ok_or_else(invalid)
}

/// Parses a count that must be at least 1, for clap.
pub(crate) fn parse_positive(text: &str) -> Result<NonZeroUsize, String> {
    text.parse().map_err(|_| "expected a whole number of at least 1".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_need_a_unit() {
        for (text, size) in [
            ("0", 0),
            ("17B", 17),
            ("1k", 1 << 10),
            ("500MB", 500 << 20),
            ("5 GiB", 5 << 30),
            ("2T", 2 << 40),
        ] {
            assert_eq!(parse_size(text), Ok(size), "{text}");
        }

        for text in ["", "1024", "5i", "GiB", "-1", "1.5G", "5X", "99999999999T", "1 000"] {
            assert!(parse_size(text).is_err(), "{text}");
        }
    }
}
