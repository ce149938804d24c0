//! The option `--from`.

use clap::Args;
use clap::builder::NonEmptyStringValueParser;

/// The mirror that replaces registries and all other sources.
#[derive(Debug, Args)]
pub struct FromArgs {
    /// Take providers and modules from this mirror: a directory, a bucket such as
    /// `s3://BUCKET/PREFIX`, `oci://REGISTRY/PREFIX`, or an https URL; `registry` for no mirror
    /// [default: `PROVENDER_MIRROR`, or else `mirror` in the project file]
    #[arg(long, value_name = "DIR|URL", value_parser = NonEmptyStringValueParser::new())]
    pub from: Option<String>,
}
