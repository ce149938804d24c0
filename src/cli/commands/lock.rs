//! `provender lock`.

use clap::Args;

use provender_foundation::address::RepositoryTemplate;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, ParseError};
use provender_packages::context::SourceArg;
use provender_project::{DependencyScope, LockOptions, LockReport, LockRules, LockSelection, lock};

use crate::args::{PreviewArgs, RootModuleArgs};
use crate::output::{Format, MirrorRole, parse_http_url};
use crate::run_arguments::HintArguments;
use crate::session::{CommandOptions, Session};

#[derive(Debug, Args)]
#[command(mut_arg("check", |arg| arg.help("Write nothing, and exit with 11 if a lock file is out of date")))]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag")]
pub(crate) struct LockArgs {
    /// Lock only these providers, `[HOST/]NAMESPACE/TYPE`; with `--upgrade`, also modules,
    /// `[HOST/]NAMESPACE/NAME/SYSTEM`, sources as in the module lock, or module calls, e.g.
    /// `module.vpc`
    #[arg(value_name = "ADDRESS")]
    pub(crate) addresses: Vec<String>,

    /// Platforms, e.g. `linux_amd64,darwin_arm64`; repeatable [default: those of the project file,
    /// or else the current one]
    ///
    /// Other platforms stay locked. A new version also gets the platforms of the project file, or
    /// else those of the old version, whose packages may be downloaded to learn them.
    #[arg(long, value_name = "OS_ARCH", value_delimiter = ',')]
    pub(crate) platform: Vec<String>,

    /// Select the newest versions that the constraints allow, instead of the locked ones
    #[arg(long)]
    pub(crate) upgrade: bool,

    /// Let a provider or a module go back to an older version, if no other is allowed and available
    #[arg(long, conflicts_with = "like_tool", hide_short_help = true)]
    pub(crate) allow_downgrade: bool,

    /// Remove unused providers, even if a backend's state or another workspace may need them
    #[arg(long, conflicts_with = "modules_only", hide_short_help = true)]
    pub(crate) prune: bool,

    /// Set for `providers lock`, which follows the rules of the tools' command
    #[arg(long, hide = true, conflicts_with = "prune")]
    pub(crate) like_tool: bool,

    /// Directory with the tests of each root module, like `-test-directory` of `init` [default:
    /// `tests`]
    #[arg(long, hide_short_help = true, value_name = "DIR")]
    pub(crate) test_directory: Option<String>,

    /// The `-oci-mirror` of `providers lock`
    #[arg(long, hide = true, value_name = "TEMPLATE", value_parser = parse_template)]
    #[arg(requires = "like_tool", conflicts_with = "mirror")]
    pub(crate) oci_mirror: Option<RepositoryTemplate>,

    /// Whether to preview the changes instead of writing them
    #[command(flatten)]
    pub(crate) preview: PreviewArgs,

    /// Which root modules to find
    #[command(flatten)]
    pub(crate) roots: RootModuleArgs,

    /// Lock only providers, using the modules that are already installed
    #[arg(long, conflicts_with = "modules_only", hide_short_help = true)]
    pub(crate) providers_only: bool,

    /// Lock only modules, leaving the providers' lock file alone
    #[arg(long, hide_short_help = true)]
    pub(crate) modules_only: bool,
}

impl LockArgs {
    /// Turns positional paths into `--root`. Fails if an option conflicts with the remaining
    /// addresses.
    pub(crate) fn move_paths_to_roots(&mut self) -> Result<(), Diagnostic> {
        // The tools' `providers lock` takes only addresses.
        if !self.like_tool {
            self.roots.take_paths(&mut self.addresses)?;
        }

        if !self.addresses.is_empty() && (self.prune || self.modules_only) {
            let option = if self.prune { "--prune" } else { "--modules-only" };
            return Err(ErrorKind::Usage.error(format!("`{option}` cannot be used with addresses")));
        }

        Ok(())
    }

    pub(crate) fn options(&self) -> CommandOptions<'_> {
        CommandOptions {
            own: HintArguments::new("lock", &self.addresses, &self.platform)
                .mirrored_by_roots_if(!self.upgrade)
                .flag("--upgrade", self.upgrade)
                .flag("--allow-downgrade", self.allow_downgrade)
                .flag("--prune", self.prune)
                .flag("--providers-only", self.providers_only)
                .flag("--modules-only", self.modules_only)
                .with_mirror_role(self.mirror_role()),
            platforms: &self.platform,
            test_dir: self.test_directory.as_deref(),
            ..CommandOptions::for_roots(&self.roots).recursive_unless(self.like_tool)
        }
    }

    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<LockReport, Diagnostic> {
        let selection = LockSelection {
            addresses: &self.addresses,
            scope: DependencyScope::from_flags(self.providers_only, self.modules_only),
            is_upgrade: self.upgrade,
            allows_downgrade: self.allow_downgrade,
            rules: self.rules(),
            needs_details: session.printer.format() == Format::Markdown,
        };

        lock(session, &selection, lock_options(session, self.preview)).await
    }

    /// `-net-mirror` arrives as `--mirror URL` with `--providers-only`. A directory can stay in all
    /// hints, because modules bypass one that another program has filled.
    fn mirror_role(&self) -> MirrorRole {
        let SourceArg::Mirror(location) = self.roots.source.source() else {
            return MirrorRole::Everything;
        };

        if self.providers_only && parse_http_url(location).is_some() {
            MirrorRole::ProvidersOnly
        } else {
            MirrorRole::Everything
        }
    }

    fn rules(&self) -> LockRules<'_> {
        match (self.prune, self.like_tool) {
            (true, _) => LockRules::Prune,
            (false, true) => LockRules::LikeTool { oci_mirror: self.oci_mirror.as_ref() },
            (false, false) => LockRules::Default,
        }
    }
}

/// Parses the value of `-oci-mirror`. Unlike a template in the CLI configuration, the value may
/// spell `${type}` as `{type}`, and needs no placeholder.
fn parse_template(text: &str) -> Result<RepositoryTemplate, ParseError> {
    RepositoryTemplate::parse(&text.replace("${", "{").replace('{', "${"), true)
}

/// Converts the options that `lock` and `upgrade` share.
pub(super) fn lock_options(session: &Session<'_>, preview: PreviewArgs) -> LockOptions {
    LockOptions { is_check: preview.check, ..LockOptions::new(session, preview.write_mode()) }
}
