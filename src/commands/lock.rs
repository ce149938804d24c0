//! `provender lock`.

use std::collections::BTreeSet;

use clap::Args;
use clap::builder::NonEmptyStringValueParser;

use crate::address::ProviderAddr;
use crate::commands::context::Context;
use crate::commands::mirror::MissingPlatform;
use crate::commands::package_sources::PackagesFrom;
use crate::commands::report::{report, report_tree};
use crate::commands::roots::{Purpose, Roots, refuse_directories};
use crate::commands::{ExcludeArgs, KeyArgs, VariableArgs};
use crate::config::{ModuleRequest, temp_dir};
use crate::failure::{Diagnostic, ExitCode, hint};
use crate::ops::{Effect, Kinds, LockTreeRequest, LockedVersions, ModuleName, lock_tree};
use crate::source::LayoutUse;

#[derive(Debug, Args)]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag")]
pub struct LockArgs {
    /// Lock only these providers, `[HOST/]NAMESPACE/TYPE`; with `--upgrade`, also modules,
    /// `[HOST/]NAMESPACE/NAME/SYSTEM`, or module calls, e.g. `module.vpc`
    #[arg(value_name = "ADDRESS")]
    pub addresses: Vec<String>,

    /// Platforms, e.g. `linux_amd64,darwin_arm64`; repeatable [default: those of the project file,
    /// or else the current one]
    ///
    /// Other platforms stay locked. With `--upgrade`, they are locked for the new version, too, if
    /// the package cache has their old packages.
    #[arg(long, value_name = "OS_ARCH", value_delimiter = ',')]
    pub platform: Vec<String>,

    /// Select the newest versions that the constraints allow, instead of the locked ones
    #[arg(long)]
    pub upgrade: bool,

    /// Write nothing, and exit with 11 if a lock file would change
    #[arg(long)]
    pub check: bool,

    /// Lock every root module in `--chdir` and below, downloading each package once
    #[arg(long)]
    pub recursive: bool,

    /// Directories to skip
    #[command(flatten)]
    pub exclude: ExcludeArgs,

    /// What to do if a version is not published for a platform
    #[arg(long, value_name = "WHAT", default_value = "error")]
    pub missing_platform: MissingPlatform,

    /// Lock only providers, using the modules that are already installed
    #[arg(long, conflicts_with = "modules_only")]
    pub providers_only: bool,

    /// Lock only modules, leaving the providers' lock file alone
    #[arg(long, conflicts_with = "addresses")]
    pub modules_only: bool,

    /// Take provider packages from this mirror instead of their registries: a directory, a bucket such
    /// as `s3://BUCKET/PREFIX`, `oci://REGISTRY/PREFIX`, or the URL of a network mirror
    #[arg(long, value_name = "DIR|URL", value_parser = NonEmptyStringValueParser::new())]
    pub from: Option<String>,

    /// How to treat signing keys
    #[command(flatten)]
    pub keys: KeyArgs,

    /// Values of variables in module sources
    #[command(flatten)]
    pub variables: VariableArgs,
}

impl LockArgs {
    pub(super) async fn run(&self, context: &Context<'_>) -> Result<Option<ExitCode>, Diagnostic> {
        refuse_directories(context, &self.addresses)?;
        let platforms = context.platforms(&self.platform)?;
        let from = match &self.from {
            Some(from) => PackagesFrom::Mirror(from, LayoutUse::Any),
            None => PackagesFrom::Registries,
        };
        let purpose = Purpose::of_check(self.check);
        let roots = Roots::find(context, self.recursive, purpose, from).await?;
        let tool = roots.tool().unwrap_or(context.choice());
        let Named { providers, modules } = self.named(&context.of_tool(tool))?;
        let request = LockTreeRequest {
            roots: roots.sourced(context),
            platforms,
            only: providers,
            only_modules: modules,
            kinds: Kinds::of_flags(self.providers_only, self.modules_only),
            versions: if self.upgrade { LockedVersions::Newest } else { LockedVersions::Stay },
            effect: if self.check { Effect::Preview } else { Effect::Write },
            missing_platform: self.missing_platform.policy(),
            jobs: context.jobs,
            temporary: temp_dir(context.environment),
        };
        let reporter = context.reporter();
        let cache = context.cache_to_fill();
        let network = roots.any_network();
        let fetcher = network.fetcher(&reporter, cache.as_ref());
        let tree = lock_tree(&fetcher, &request).await;
        drop(reporter);
        if self.check && tree.exit_code().is_none() && !context.printer.is_json() {
            context.printer.summary("lock files are up to date");
            return Ok(None);
        }
        Ok(match tree.roots.as_slice() {
            [only] if !self.recursive => report(context, "lock", &only.summary),
            _ => report_tree(context, "lock", &tree),
        })
    }

    /// Parses the given names. Versions are refused because they come from the configuration.
    fn named(&self, context: &Context<'_>) -> Result<Named, Diagnostic> {
        let mut named = Named::default();
        for text in &self.addresses {
            if text.contains('@') {
                return Err(ExitCode::Usage.error(format!(
                        "`{text}` has a version, but `lock` takes versions from the configuration"
                    )).hint(hint!("remove the version").and(hint!("to change it, edit the constraint in the configuration and run ", retry["lock", "--upgrade"]))));
            }
            if let Some(call) = ModuleName::of_call(text).filter(|_| self.upgrade) {
                named.modules.push(call);
            } else if self.upgrade && ModuleRequest::is_meant(text) {
                named.modules.push(ModuleName::Address(context.module(text)?.addr.to_string()));
            } else {
                named.providers.insert(context.provider(text)?.addr);
            }
        }
        Ok(named)
    }
}

/// What the user named.
#[derive(Default)]
struct Named {
    providers: BTreeSet<ProviderAddr>,
    modules: Vec<ModuleName>,
}
