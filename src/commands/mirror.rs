//! `provender mirror`.

use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use clap::builder::NonEmptyStringValueParser;
use clap::{Args, ValueEnum};

use crate::address::Tool;
use crate::commands::context::{Context, not_a_directory};
use crate::commands::global::at_least_one;
use crate::commands::mirror_place::has_files;
use crate::commands::package_sources::PackagesFrom;
use crate::commands::report::report;
use crate::commands::roots::{self, below};
use crate::commands::{ExcludeArgs, KeyArgs, VariableArgs};
use crate::config::{
    ModuleRequest, ProviderRequest, RootModule, RootModulesError, ToolChoice, temp_dir,
};
use crate::disk::RootedPath;
use crate::document::far_side::FarSideSettings;
use crate::document::{LOCK_FILE_NAME, MODULE_LOCK_NAME, PROJECT_FILE_NAME, ProjectFile, Receipt};
use crate::failure::{Diagnostic, ExitCode, hint};
use crate::http::{Purpose, SpecifiedBy};
use crate::ops::module_mirror::{
    Dependencies, ImportRequest, MirrorModulesRequest, ModuleWish, import_modules, mirror_modules,
    wishes_in_mirror, wishes_of_modules, write_far_side,
};
use crate::ops::{
    Effect, Exceptions, Fetcher, LockedHosts, MirrorNotes, MirrorRequest, MissingPlatformPolicy,
    NewKeys, PlatformChoice, SignaturePolicy, SignerFiles, Summary, Wish, WishOptions, mirror,
    notes_of_mirror, plan_mirror, platforms_of_mirror, wishes_of_lock_file, wishes_of_mirror,
    wishes_of_requests, wishes_of_root,
};
use crate::source::LayoutUse;
use crate::store::{MirrorStore, PresentCheck, read_document};
use crate::ui::plan_lines;
use crate::version::{Latest, Prereleases};

#[derive(Debug, Default, Args)]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag of its own")]
pub struct MirrorArgs {
    /// Providers `[HOST/]NAMESPACE/TYPE[@CONSTRAINT]` and modules
    /// `[HOST/]NAMESPACE/NAME/SYSTEM[@CONSTRAINT]` to mirror
    #[arg(value_name = "ADDRESS")]
    pub addresses: Vec<String>,

    /// Directory of the mirror, created if it does not exist, or a place such as `s3://BUCKET/PREFIX` or
    /// `oci://REGISTRY/PREFIX`
    #[arg(long, value_name = "DEST")]
    pub to: PathBuf,

    /// Mirror what the root modules in these directories require, at the versions in their lock
    /// files
    ///
    /// Takes all values up to the next option, e.g. `--root envs/*`. Write addresses before it, or
    /// after `--`.
    #[arg(long, value_name = "DIR", num_args = 1..)]
    pub root: Vec<PathBuf>,

    /// Mirror what all root modules in `--chdir` and below require
    #[arg(long, conflicts_with = "root")]
    pub recursive: bool,

    /// Directories to skip
    #[command(flatten)]
    pub exclude: ExcludeArgs,

    /// Mirror exactly the providers and versions in these lock files, but no modules
    ///
    /// Takes all values up to the next option, e.g. `--lock envs/*/.terraform.lock.hcl`.
    #[arg(long, value_name = "FILE", num_args = 1..)]
    pub lock: Vec<PathBuf>,

    /// Platforms, e.g. `linux_amd64,darwin_arm64`, or `all` for every published one; repeatable
    /// [default: those of the project file, or else those that the mirror already has, or else the
    /// current one]
    #[arg(long, value_name = "OS_ARCH", value_delimiter = ',')]
    pub platform: Vec<String>,

    /// Mirror the N newest matching versions of each address [default: 1]
    #[arg(long, value_name = "N", conflicts_with = "all_versions", value_parser = at_least_one)]
    pub latest: Option<NonZeroUsize>,

    /// Mirror every matching version
    #[arg(long)]
    pub all_versions: bool,

    /// Let version constraints match prereleases
    #[arg(long)]
    pub include_prereleases: bool,

    /// Take provider packages from this mirror instead of their registries: a directory, a bucket such
    /// as `s3://BUCKET/PREFIX`, `oci://REGISTRY/PREFIX`, or the URL of a network mirror
    ///
    /// Without anything else that says what to mirror, takes everything that the mirror has, also the
    /// modules, except from a network mirror.
    #[arg(long, value_name = "DIR|URL", value_parser = NonEmptyStringValueParser::new())]
    pub from: Option<String>,

    /// Leave out what this file names: the output of `provender list --mirror DIR --json` on the other
    /// side of an air gap
    #[arg(long, value_name = "RECEIPT")]
    pub except: Option<PathBuf>,

    /// What to do if a version is not published for a platform [default: `skip` for the
    /// platforms that the mirror already has, otherwise `error`]
    #[arg(long, value_name = "WHAT")]
    pub missing_platform: Option<MissingPlatform>,

    /// Refuse packages that have only checksums and no signature
    #[arg(long)]
    pub require_signature: bool,

    /// Accept packages signed by a key that has not signed the provider before
    ///
    /// `provender` remembers which keys have signed a provider, and refuses packages signed by any
    /// other key (exit code 10), even if the registry lists that key: an attacker who takes over a
    /// registry can add keys to it. This option accepts the new key and remembers it. Revoked keys
    /// are never accepted.
    #[arg(long)]
    pub accept_new_keys: bool,

    /// File that lists the signing keys of providers; those of further providers are added
    ///
    /// The file has one line per provider: address, fingerprints, date. Packages of a provider in it
    /// must be signed by one of these keys. For other providers, the keys that their registries use
    /// in this run are added, never those that only a mirror names or this machine remembers. Carry
    /// the file across the air gap separately from the mirror, and check the mirror there with
    /// `provender verify --mirror DIR --keys FILE`. With `--from`, the file must exist.
    #[arg(long = "keys", value_name = "FILE")]
    pub known_keys: Option<PathBuf>,

    /// How to treat signing keys
    #[command(flatten)]
    pub keys: KeyArgs,

    /// Values of variables in module sources
    #[command(flatten)]
    pub variables: VariableArgs,

    /// Verify the packages that are already in the mirror, and compare their keys with the registry
    #[arg(long)]
    pub check: bool,

    /// Do not mirror the modules and providers that mirrored modules require
    #[arg(long)]
    pub no_dependencies: bool,

    /// URL where clients will find the mirror, for the settings in `client` [default: the current
    /// one]
    #[arg(long, value_name = "URL")]
    pub served_at: Option<String>,

    /// Path, on the clients, of the CA file for the mirror's server, if they do not trust it
    /// already
    #[arg(long, value_name = "FILE", requires = "served_at")]
    pub served_ca: Option<String>,

    /// Do not mirror the modules of root modules or of `--from`; providers are found in the modules that
    /// are already installed
    #[arg(long)]
    pub providers_only: bool,

    /// Print the plan, with sizes where servers announce them, without changing anything
    #[arg(long)]
    pub dry_run: bool,
}

#[derive(Default)]
struct Asked {
    wishes: Vec<Wish>,
    modules: Vec<ModuleWish>,
    roots: Vec<RootModule>,
    /// Failures that do not stop the rest from being mirrored.
    failures: Vec<Diagnostic>,
}

impl Asked {
    /// Adds the packages that the project file names. `given` are the options for all of them.
    fn add_project(&mut self, project: &ProjectFile, context: &Context<'_>, given: WishOptions) {
        let options = |latest| match given {
            WishOptions::Default => WishOptions::Latest(latest),
            WishOptions::Latest(_) => given,
        };
        for (addr, wish) in project.providers(context.tool) {
            context.warn_of_assumption(addr.hostname());
            let (addr, constraints) = (addr.clone(), wish.constraints.clone());
            let request = ProviderRequest { addr, constraints };
            let wishes =
                wishes_of_requests(vec![request], options(wish.latest), context.project.path());
            self.wishes.extend(wishes);
        }
        for (addr, wish) in project.modules(context.tool) {
            context.warn_of_assumption(addr.hostname());
            let (addr, constraints) = (addr.clone(), Some(wish.constraints.clone()));
            let request = ModuleRequest { addr, constraints };
            self.modules.push(ModuleWish { request, options: options(wish.latest) });
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum MissingPlatform {
    /// Continue with the other platforms and exit with 12
    Error,
    /// Continue with the other platforms and print a note
    Skip,
}

impl MissingPlatform {
    pub(super) fn policy(self) -> MissingPlatformPolicy {
        match self {
            Self::Error => MissingPlatformPolicy::Error,
            Self::Skip => MissingPlatformPolicy::Skip,
        }
    }
}

struct Platforms {
    choice: PlatformChoice,
    /// What to do about packages that are not published for one of them.
    if_missing: MissingPlatformPolicy,
}

/// What to mirror for one tool.
struct Share<'a> {
    tool: ToolChoice,
    addresses: &'a [String],
    /// The project file, if it says what to mirror.
    project: Option<&'a ProjectFile>,
    /// Each with the choice of its tool.
    roots: Vec<(PathBuf, ToolChoice)>,
    lock_files: &'a [PathBuf],
}

impl MirrorArgs {
    pub(super) async fn run(&self, context: &Context<'_>) -> Result<Option<ExitCode>, Diagnostic> {
        self.check_names(context)?;
        let receipt = self.receipt(context)?;
        let far_side = self.far_side()?;
        self.check_paths(context)?;
        self.note_modules(context);
        let platforms = self.platform_choice(context).await?;
        let mut summary = Summary::default();
        // As long as it exists, other processes see that a run is changing the mirror.
        let store = context.new_mirror(&self.to)?;
        for share in self.shares(context).await? {
            let context = context.of_tool(share.tool);
            let filled = self.fill(&context, &share, &platforms, &receipt, store.clone());
            summary.absorb(Box::pin(filled).await?);
        }
        if self.dry_run {
            if !context.printer.is_json() {
                context.printer.answer(plan_lines(&summary));
            }
        } else {
            let reporter = context.reporter();
            let written = write_far_side(&store, far_side, &reporter).await;
            summary.failures.extend(written.err().map(Diagnostic::from));
        }
        Ok(report(context, "mirror", &summary))
    }

    /// The wishes for providers, if any argument or the project file has some. Modules are read in the
    /// mirror `store`, or where they are installed. Lock files beside root modules count like those of
    /// `--lock`, so modules may be missing where there is one. Fails if anything else is unknown.
    pub(super) async fn provider_wishes(
        &self,
        context: &Context<'_>,
        store: &MirrorStore,
    ) -> Result<Vec<Wish>, Diagnostic> {
        if self.names_nothing() && context.project.file().is_none() {
            return Ok(Vec::new());
        }
        let mut wishes = Vec::new();
        for mut share in self.shares(context).await? {
            let context = context.of_tool(share.tool);
            for (dir, tool) in std::mem::take(&mut share.roots) {
                let root = context.root_module(dir, tool);
                let mut failures = Vec::new();
                let mut asked = Asked { roots: vec![root.clone()], ..Asked::default() };
                let request = self.modules_request(&context, &mut asked);
                wishes.extend(match wishes_in_mirror(store, &request).await {
                    Some(wishes) => wishes,
                    None => wishes_of_root(&root, self.options(), &mut failures)?,
                });
                let lock = root.dir.join(LOCK_FILE_NAME);
                if lock.exists() {
                    let locked = wishes_of_lock_file(&lock, root.tool, LockedHosts::AsLocked)?;
                    wishes.extend(locked);
                    // They are all about module calls, whose providers the lock file has.
                    failures.clear();
                }
                if let Some(failure) = failures.into_iter().next() {
                    return Err(failure);
                }
            }
            let asked = self.asked(&context, &share)?;
            if let Some(failure) = asked.failures.into_iter().next() {
                return Err(failure);
            }
            wishes.extend(asked.wishes);
            for module in asked.modules {
                // The mirror need not have all that the project file names.
                let mut asked = Asked { modules: vec![module], ..Asked::default() };
                let request = self.modules_request(&context, &mut asked);
                let found = wishes_in_mirror(store, &request).await;
                wishes.extend(found.into_iter().flatten());
            }
        }
        Ok(wishes)
    }

    /// Splits the work by tool, because each tool has its own registry. A root module goes to its
    /// own tool.
    async fn shares<'a>(&'a self, context: &'a Context<'_>) -> Result<Vec<Share<'a>>, Diagnostic> {
        let project =
            context.project.file().filter(|_| self.is_recursive() && self.names_nothing());
        let roots: Vec<(PathBuf, ToolChoice)> = if self.is_recursive() {
            let found = match below(context, roots::Purpose::Work).await {
                Err(RootModulesError::None { .. })
                    if project.is_some_and(ProjectFile::has_wishes) =>
                {
                    Vec::new()
                }
                found => found?,
            };
            found.into_iter().map(|root| (root.dir, root.tool)).collect()
        } else {
            let dirs = self.root.iter().map(|root| context.path(root));
            let tool_of = |dir: &PathBuf| context.usual_tool.in_root_module(dir);
            dirs.map(|dir| (dir.clone(), tool_of(&dir))).collect()
        };
        let all = |tool| Share {
            tool,
            addresses: &self.addresses,
            project,
            roots: Vec::new(),
            lock_files: &self.lock,
        };
        let mut shares = vec![all(context.choice())];
        if let Some(tool) = context.second_tool {
            shares.push(all(ToolChoice::named(tool)));
            for share in &mut shares {
                share.roots = roots.iter().map(|(dir, _)| (dir.clone(), share.tool)).collect();
            }
            return Ok(shares);
        }
        for (root, tool) in roots {
            let (mut others, roots) = (shares.iter_mut(), vec![(root, tool)]);
            match others.find(|share| share.tool.tool == tool.tool) {
                Some(share) => share.roots.extend(roots),
                None => shares.push(Share {
                    tool,
                    addresses: &[],
                    project: None,
                    roots,
                    lock_files: &[],
                }),
            }
        }
        Ok(shares)
    }

    async fn fill(
        &self,
        context: &Context<'_>,
        share: &Share<'_>,
        platforms: &Platforms,
        receipt: &Receipt,
        store: MirrorStore,
    ) -> Result<Summary, Diagnostic> {
        let reporter = context.reporter();
        let mut asked = self.asked(context, share)?;
        let signatures = if self.require_signature {
            SignaturePolicy::Required
        } else {
            SignaturePolicy::AsTheSourceRequires
        };
        let from = match &self.from {
            Some(from) => PackagesFrom::Mirror(from, LayoutUse::Archives),
            None => PackagesFrom::Registries,
        };
        let network = context.network_for(Purpose::Published, from, self.known_keys.as_deref())?;
        let cache = context.cache_to_read();
        let fetcher = Fetcher { signatures, ..network.fetcher(&reporter, cache.as_ref()) };
        let signers = context.signer_files(self.known_keys.as_deref());
        if let (Some(file), Some(_)) = (&signers.named, &self.from) {
            // Only registries add keys, so a missing file is a mistake.
            file.existing()?;
        }
        let rules = context.proof_rules(context.tool, &signers)?.with_named_alone();
        let rules = match self.from {
            // Other mirrors may lack signatures: those made by the tools have none.
            Some(_) => rules,
            None => rules.strict(),
        };
        let store = store.judged_by(Arc::new(rules));
        let defaults = [Tool::Terraform, Tool::Tofu].map(|tool| tool.default_host().parse().ok());
        let own = asked.wishes.iter().filter(|wish| wish.host_by == SpecifiedBy::User);
        let hosts = own.map(|wish| wish.addr.hostname());
        let hosts = hosts.chain(asked.modules.iter().map(|module| module.request.addr.hostname()));
        network.modules.note_own_hosts(hosts.chain(defaults.iter().flatten()));
        let request = self.modules_request(context, &mut asked);
        let modules = mirror_modules(&network.modules, &store, &reporter, &request).await;
        let (of_modules, mut outcomes, mut failures) = wishes_of_modules(modules, &request);
        asked.wishes.extend(of_modules);
        let whole = self.whole_mirror(context)?;
        if let Some(from) =
            whole.as_ref().filter(|_| !self.providers_only).map(MirrorStore::modules)
        {
            let wanted = ImportRequest {
                from,
                except: &receipt.modules,
                allowed_hosts: &context.allowed_hosts,
            };
            let imported =
                import_modules(&network.modules, &store, &reporter, &request, wanted).await;
            outcomes.extend(imported.0);
            failures.extend(imported.1);
        }
        let request = self.request(context, asked.wishes, platforms, signers);
        let request = MirrorRequest {
            except: Exceptions::of(receipt, whole.as_ref())?,
            notes: whole.as_ref().map(notes_of_mirror).transpose()?.unwrap_or_default(),
            ..request
        };
        let mut summary = if self.dry_run {
            plan_mirror(&*network.source, &fetcher, &store, &request).await
        } else {
            mirror(&*network.source, &fetcher, &store, &request).await
        };
        if !self.has_platforms(context) {
            let absent = summary.absent_versions();
            summary.failures.extend(absent);
        }
        summary.modules = outcomes;
        summary.failures.extend(asked.failures);
        summary.failures.extend(failures);
        Ok(summary)
    }

    fn request(
        &self,
        context: &Context<'_>,
        wishes: Vec<Wish>,
        platforms: &Platforms,
        signers: SignerFiles,
    ) -> MirrorRequest {
        MirrorRequest {
            wishes,
            platforms: platforms.choice.clone(),
            except: Exceptions::default(),
            notes: MirrorNotes::default(),
            prereleases: self.prereleases(),
            missing_platform: self
                .missing_platform
                .map_or(platforms.if_missing, MissingPlatform::policy),
            present: self.present_check(),
            jobs: context.jobs,
            new_keys: if self.accept_new_keys { NewKeys::Accept } else { NewKeys::Refuse },
            tool: context.tool,
            signers,
        }
    }

    fn modules_request(&self, context: &Context<'_>, asked: &mut Asked) -> MirrorModulesRequest {
        MirrorModulesRequest {
            modules: std::mem::take(&mut asked.modules),
            roots: std::mem::take(&mut asked.roots),
            options: self.options(),
            prereleases: self.prereleases(),
            dependencies: if self.no_dependencies {
                Dependencies::LeftOut
            } else {
                Dependencies::Followed
            },
            present: self.present_check(),
            jobs: context.jobs,
            tool: context.tool,
            temporary: temp_dir(context.environment),
            effect: if self.dry_run { Effect::Preview } else { Effect::Write },
        }
    }

    fn prereleases(&self) -> Prereleases {
        if self.include_prereleases { Prereleases::Included } else { Prereleases::ExactOnly }
    }

    fn present_check(&self) -> PresentCheck {
        if self.check { PresentCheck::Bytes } else { PresentCheck::Size }
    }

    fn options(&self) -> WishOptions {
        match (self.all_versions, self.latest) {
            (true, _) => WishOptions::Latest(Latest::ALL),
            (false, Some(count)) => WishOptions::Latest(Latest::of(count)),
            (false, None) => WishOptions::Default,
        }
    }

    /// Whether no argument says what to mirror, so that the project file does.
    fn names_nothing(&self) -> bool {
        let has_paths = !(self.root.is_empty() && self.lock.is_empty());
        !(self.recursive || has_paths) && self.addresses.is_empty()
    }

    /// Whether to mirror what all root modules require.
    pub(super) fn is_recursive(&self) -> bool {
        self.recursive || (self.names_nothing() && self.from.is_none())
    }

    /// The mirror of `--from`, if everything in it is wanted.
    fn whole_mirror(&self, context: &Context<'_>) -> Result<Option<MirrorStore>, Diagnostic> {
        let from = self.whole_mirror_name();
        from.map(|from| context.mirror(Path::new(from))).transpose()
    }

    fn whole_mirror_name(&self) -> Option<&str> {
        let from = self.from.as_deref().filter(|_| self.names_nothing())?;
        has_files(from).then_some(from)
    }

    /// What `--except` names.
    fn receipt(&self, context: &Context<'_>) -> Result<Receipt, Diagnostic> {
        let Some(path) = &self.except else {
            return Ok(Receipt::default());
        };
        let path = RootedPath::of_file(&context.path(path));
        let name = path.file_name().unwrap_or_default().as_ref();
        let receipt = read_document(&RootedPath::new(path.root()), name, Receipt::parse);
        let receipt = receipt?;
        let missing = || {
            let error = ExitCode::Local.error(format!("`{}` does not exist", path.display()));
            error.hint(hint!("create it with ", ["list", "--mirror", "DIR", "--json"]))
        };
        receipt.ok_or_else(missing)
    }

    fn check_names(&self, context: &Context<'_>) -> Result<(), Diagnostic> {
        let is_known = context.project.file().is_some() || self.whole_mirror_name().is_some();
        if !self.names_nothing() || is_known {
            return Ok(());
        }
        Err(ExitCode::Usage.error("the following required arguments were not provided: <ADDRESS|--root <DIR>...|--recursive|--lock <FILE>...>").hint(format!("name what to mirror, or describe it in `{PROJECT_FILE_NAME}`")))
    }

    fn far_side(&self) -> Result<Option<FarSideSettings>, Diagnostic> {
        let Some(url) = &self.served_at else {
            return Ok(None);
        };
        let settings = FarSideSettings::of(url, self.served_ca.clone());
        let bad = || {
            ExitCode::Usage.error(format!(
                    "`{url}` cannot be the URL of a mirror; expected the https URL of a directory"
                )).hint("use the URL that clients will use, e.g. `https://mirror.example.com/`; `terraform` and `tofu` accept network mirrors only over https")
        };
        settings.ok_or_else(bad).map(Some)
    }

    /// Sorts the arguments into providers, modules and root modules. `--from` supports only
    /// providers.
    fn asked(&self, context: &Context<'_>, share: &Share<'_>) -> Result<Asked, Diagnostic> {
        let mut asked = Asked::default();
        let options = self.options();
        let mut requests = Vec::new();
        for text in share.addresses {
            if ModuleRequest::is_meant(text) {
                let request = context.module(text)?;
                asked.modules.push(ModuleWish { request, options });
            } else {
                requests.push(context.provider(text)?);
            }
        }
        asked.wishes = wishes_of_requests(requests, options, None);
        if let Some(whole) = self.whole_mirror(context)? {
            asked.wishes.extend(wishes_of_mirror(&whole)?);
        }
        if let Some(project) = share.project {
            asked.add_project(project, context, options);
        }
        if let Some(module) = asked.modules.first().filter(|_| self.from.is_some()) {
            let addr = module.request.addr.for_display(context.tool);
            return Err(ExitCode::Usage.error(format!("`--from` works only for providers, and `{addr}` is a module")).hint("remove `--from` to get modules from their registries, or copy `modules`, `git` and `archives` from the other mirror"));
        }
        for (dir, tool) in &share.roots {
            if !dir.is_dir() {
                return Err(not_a_directory(dir));
            }
            let root = context.root_module(dir.clone(), *tool);
            if self.from.is_some() || self.providers_only {
                let wishes = wishes_of_root(&root, options, &mut asked.failures)?;
                asked.wishes.extend(wishes);
            } else {
                asked.roots.push(root);
            }
        }
        let hosts = match context.second_tool {
            Some(_) => LockedHosts::OfTool,
            None => LockedHosts::AsLocked,
        };
        for file in share.lock_files {
            let wishes = wishes_of_lock_file(&context.path(file), context.tool, hosts)?;
            asked.wishes.extend(wishes);
        }
        Ok(asked)
    }

    async fn platform_choice(&self, context: &Context<'_>) -> Result<Platforms, Diagnostic> {
        let if_missing = MissingPlatformPolicy::Error;
        let is_whole = self.platform.is_empty() && self.whole_mirror_name().is_some();
        if is_whole || self.platform.iter().any(|text| text == "all") {
            return Ok(Platforms { choice: PlatformChoice::All, if_missing });
        }
        if !self.has_platforms(context) {
            let present = platforms_of_mirror(&context.new_mirror(&self.to)?).await?;
            if !present.is_empty() {
                let if_missing = MissingPlatformPolicy::Skip;
                return Ok(Platforms { choice: PlatformChoice::Listed(present), if_missing });
            }
        }
        let choice = PlatformChoice::Listed(context.platforms(&self.platform)?);
        Ok(Platforms { choice, if_missing })
    }

    /// Whether an option or the project file names platforms.
    fn has_platforms(&self, context: &Context<'_>) -> bool {
        !(self.platform.is_empty() && context.project.platforms().is_empty())
    }

    /// With several values, `--root` and `--lock` may have swallowed an address.
    fn check_paths(&self, context: &Context<'_>) -> Result<(), Diagnostic> {
        let mut paths = self.root.iter().chain(&self.lock);
        if self.root.len() + self.lock.len() < 2 {
            return Ok(());
        }
        match paths.find(|path| !context.path(path).exists()) {
            Some(path) => {
                let error = ExitCode::Local.error(format!("`{}` does not exist", path.display()));
                Err(error.hint("write addresses before `--root` and `--lock`, or after `--`"))
            }
            None => Ok(()),
        }
    }

    /// Lock files of the tools do not list modules.
    fn note_modules(&self, context: &Context<'_>) {
        let dirs = self.lock.iter().filter_map(|file| file.parent());
        let has_modules = |dir: &&Path| {
            let signs = [MODULE_LOCK_NAME, ".terraform/modules/modules.json"];
            signs.iter().any(|sign| context.path(dir).join(sign).exists())
        };
        if self.root.is_empty() && !self.recursive && dirs.into_iter().any(|dir| has_modules(&dir))
        {
            let note = "note: `--lock` mirrors no modules; use `--root DIR` for those as well";
            context.printer.note(note);
        }
    }
}
