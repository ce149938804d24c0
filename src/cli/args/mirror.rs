//! `--mirror` and `--no-mirror`.

use clap::Args;
use clap::builder::NonEmptyStringValueParser;

use provender_packages::context::SourceArg;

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
