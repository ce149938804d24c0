//! The arguments of `provender verify`.

use std::path::PathBuf;

use clap::builder::NonEmptyStringValueParser;
use clap::{ArgGroup, Args};

use crate::cli::args::{KeyArgs, SearchArgs, VariableArgs};

#[derive(Debug, Args)]
#[command(group(ArgGroup::new("locks").args(["lock", "recursive"]).multiple(false)))]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag of its own")]
pub struct VerifyArgs {
    /// Compare this lock file with a mirror (`--mirror`) or with the registries (`--registry`);
    /// takes several files
    #[arg(long, value_name = "FILE", num_args = 1..)]
    pub lock: Vec<PathBuf>,

    /// Mirror to verify: a directory, a bucket such as `s3://BUCKET/PREFIX`, `oci://REGISTRY/PREFIX`, or the
    /// https URL of a network mirror
    ///
    /// Without a lock file, verifies the mirror without asking its origins: every package against
    /// its catalog and the publisher's signature, and every index file against the catalog. With a
    /// lock file, checks that every locked provider is in the mirror for each platform and has a
    /// locked hash. Without a value, uses `PROVENDER_MIRROR` or `mirror` in `provender.hcl`.
    #[arg(long, value_name = "DIR|URL", num_args = 0..=1, conflicts_with = "registry", value_parser = NonEmptyStringValueParser::new())]
    #[expect(clippy::option_option, reason = "the flag and its value are both optional")]
    pub mirror: Option<Option<String>>,

    /// Check that every locked hash belongs to a published package; use this for pull requests
    ///
    /// Compares the lock file with the registries, and the module lock with the sources of its
    /// modules. Trusts nothing in the checkout, and downloads packages to compute their hashes.
    /// Module sources use `TF_VAR_*` only with `--allow-env`.
    #[arg(long)]
    pub registry: bool,

    /// Verify every root module in `--chdir` and below
    #[arg(long)]
    pub recursive: bool,

    /// Which root modules to find
    #[command(flatten)]
    pub search: SearchArgs,

    /// Platforms, e.g. `linux_amd64,darwin_arm64`; repeatable [default: the current one, or for
    /// `--mirror` and `--registry` those of the project file]
    #[arg(long, value_name = "OS_ARCH", value_delimiter = ',')]
    pub platform: Vec<String>,

    /// Skip the `h1` hashes of packages in a mirror
    ///
    /// Computes only the digests of archives, unless an index has no other hash than `h1`.
    #[arg(long, requires = "mirror", conflicts_with_all = ["lock", "recursive"])]
    pub quick: bool,

    /// Report packages in a mirror that have no verified signature
    #[arg(long, requires = "mirror", conflicts_with_all = ["lock", "recursive"])]
    pub require_signature: bool,

    /// File that lists the signing keys of providers, written by `provender mirror --keys FILE`
    ///
    /// The keys in a mirror from another machine cannot be trusted on their own. Each provider in
    /// the file must be signed by one of the keys listed for it.
    #[arg(long = "keys", value_name = "FILE", requires = "mirror", conflicts_with_all = ["lock", "recursive"])]
    pub known_keys: Option<PathBuf>,

    /// Repair what can be repaired, then verify again; lock files are never changed
    ///
    /// In a mirror, downloads damaged and missing packages again, rewrites index files, and deletes
    /// leftovers of interrupted runs and damaged packages that it cannot download.
    /// In a root module, reinstalls providers and modules that are
    /// missing or have wrong hashes, at their locked versions, and makes plugins executable again.
    #[arg(long, conflicts_with = "registry")]
    pub fix: bool,

    /// How to treat signing keys
    #[command(flatten)]
    pub keys: KeyArgs,

    /// Values of variables in module sources
    #[command(flatten)]
    pub variables: VariableArgs,
}
