//! `provender mirror`.

use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use clap::builder::NonEmptyStringValueParser;
use clap::{Args, ValueEnum};

use crate::address::{ModuleRequest, ProviderRequest, Tool};
use crate::cli::args::{
    ExcludeArgs, KeyArgs, VariableArgs, has_file_access, not_a_directory, parse_positive,
};
use crate::cli::output::plan_lines;
use crate::cli::print_summary::report;
use crate::cli::session::{Session, SourceSelection, find_root_modules, roots};
use crate::configuration::{RootModule, RootModulesError, ToolChoice};
use crate::diagnostic::{Diagnostic, ExitCode, hint};
use crate::fs::RootedPath;
use crate::http::{DownloadPurpose, SpecifiedBy};
use crate::lockfile::{LOCK_FILE_NAME, MODULE_LOCK_NAME};
use crate::mirror::{
    AlreadyPresent, ClientSettings, Dependencies, ImportRequest, LockedHosts, MirrorModulesRequest,
    MirrorRequest, MirrorStatus, MirrorStore, ModuleMirrorRequirement, NewKeyPolicy, PresentCheck,
    Receipt, SignerFiles, import_modules, mirror, mirror_modules, mirrored_platforms, plan_mirror,
    read_document, read_mirror_status, requirements_from_lock_file, requirements_from_mirror,
    requirements_from_mirrored_modules, requirements_from_modules, requirements_from_requests,
    requirements_from_root, write_client_config,
};
use crate::provider::{
    AcceptedLayouts, MissingPlatformPolicy, PlatformChoice, ProviderFetcher, ProviderRequirement,
    SignaturePolicy, VersionLimit,
};
use crate::report::{Summary, WriteMode};
use crate::settings::{PROJECT_FILE_NAME, ProjectFile, temp_dir};
use crate::version::{LatestVersions, Prereleases};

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
    #[arg(long, value_name = "N", conflicts_with = "all_versions", value_parser = parse_positive)]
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
struct MirrorTargets {
    requirements: Vec<ProviderRequirement>,
    modules: Vec<ModuleMirrorRequirement>,
    roots: Vec<RootModule>,
    /// Failures that do not stop the rest from being mirrored.
    failures: Vec<Diagnostic>,
}

impl MirrorTargets {
    /// Adds the packages that the project file names. `global_options` are the options for all of them.
    fn add_project(
        &mut self,
        project: &ProjectFile,
        session: &Session<'_>,
        global_options: VersionLimit,
    ) {
        let options = |latest| match global_options {
            VersionLimit::Default => VersionLimit::Latest(latest),
            VersionLimit::Latest(_) => global_options,
        };
        for (addr, requirement) in project.providers(session.tool) {
            session.warn_if_tool_is_assumed(addr.hostname());
            let (addr, constraints) = (addr.clone(), requirement.constraints.clone());
            let request = ProviderRequest { addr, constraints };
            let requirements = requirements_from_requests(
                vec![request],
                options(requirement.latest),
                session.project.path(),
            );
            self.requirements.extend(requirements);
        }
        for (addr, requirement) in project.modules(session.tool) {
            session.warn_if_tool_is_assumed(addr.hostname());
            let (addr, constraints) = (addr.clone(), Some(requirement.constraints.clone()));
            let request = ModuleRequest { addr, constraints };
            self.modules
                .push(ModuleMirrorRequirement { request, options: options(requirement.latest) });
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
    pub(crate) fn policy(self) -> MissingPlatformPolicy {
        match self {
            Self::Error => MissingPlatformPolicy::Error,
            Self::Skip => MissingPlatformPolicy::Skip,
        }
    }
}

struct PlatformSelection {
    choice: PlatformChoice,
    /// What to do about packages that are not published for one of them.
    if_missing: MissingPlatformPolicy,
}

/// What to mirror for one tool.
struct ToolGroup<'a> {
    tool: ToolChoice,
    addresses: &'a [String],
    /// The project file, if it says what to mirror.
    project: Option<&'a ProjectFile>,
    /// Each with the choice of its tool.
    roots: Vec<(PathBuf, ToolChoice)>,
    lock_files: &'a [PathBuf],
}

impl MirrorArgs {
    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<Option<ExitCode>, Diagnostic> {
        self.check_has_targets(session)?;
        let receipt = self.read_receipt(session)?;
        let client_settings = self.client_settings()?;
        self.check_paths(session)?;
        self.warn_if_lock_omits_modules(session);
        let platforms = self.platform_choice(session).await?;
        let mut summary = Summary::default();
        // As long as it exists, other processes see that a run is changing the mirror.
        let store = session.open_or_new_mirror(&self.to)?;
        for group in self.group_by_tool(session).await? {
            let session = session.with_tool(group.tool);
            let mirrored = self.mirror_group(&session, &group, &platforms, &receipt, store.clone());
            summary.merge(Box::pin(mirrored).await?);
        }
        if self.dry_run {
            if !session.printer.is_json() {
                session.printer.output(plan_lines(&summary));
            }
        } else {
            let reporter = session.reporter();
            let written = write_client_config(&store, client_settings, &reporter).await;
            summary.failures.extend(written.err().map(Diagnostic::from));
        }
        Ok(report(session, "mirror", &summary))
    }

    /// The wishes for providers, if any argument or the project file has some. Modules are read in the
    /// mirror `store`, or where they are installed. Lock files beside root modules count like those of
    /// `--lock`, so modules may be missing where there is one. Fails if anything else is unknown.
    pub(crate) async fn provider_requirements(
        &self,
        session: &Session<'_>,
        store: &MirrorStore,
    ) -> Result<Vec<ProviderRequirement>, Diagnostic> {
        if self.has_no_targets() && session.project.file().is_none() {
            return Ok(Vec::new());
        }
        let mut requirements = Vec::new();
        for mut group in self.group_by_tool(session).await? {
            let session = session.with_tool(group.tool);
            for (dir, tool) in std::mem::take(&mut group.roots) {
                let root = session.root_module(dir, tool);
                let mut failures = Vec::new();
                let mut targets =
                    MirrorTargets { roots: vec![root.clone()], ..MirrorTargets::default() };
                let request = self.modules_request(&session, &mut targets);
                requirements.extend(
                    match requirements_from_mirrored_modules(store, &request).await {
                        Some(requirements) => requirements,
                        None => requirements_from_root(&root, self.options(), &mut failures)?,
                    },
                );
                let lock = root.dir.join(LOCK_FILE_NAME);
                if lock.exists() {
                    let locked =
                        requirements_from_lock_file(&lock, root.tool, LockedHosts::AsLocked)?;
                    requirements.extend(locked);
                    // They are all about module calls, whose providers the lock file has.
                    failures.clear();
                }
                if let Some(failure) = failures.into_iter().next() {
                    return Err(failure);
                }
            }
            let targets = self.collect_targets(&session, &group)?;
            if let Some(failure) = targets.failures.into_iter().next() {
                return Err(failure);
            }
            requirements.extend(targets.requirements);
            for module in targets.modules {
                // The mirror need not have all that the project file names.
                let mut targets =
                    MirrorTargets { modules: vec![module], ..MirrorTargets::default() };
                let request = self.modules_request(&session, &mut targets);
                let from_mirror = requirements_from_mirrored_modules(store, &request).await;
                requirements.extend(from_mirror.into_iter().flatten());
            }
        }
        Ok(requirements)
    }

    /// Splits the work by tool, because each tool has its own registry. A root module goes to its
    /// own tool.
    async fn group_by_tool<'a>(
        &'a self,
        session: &'a Session<'_>,
    ) -> Result<Vec<ToolGroup<'a>>, Diagnostic> {
        let project =
            session.project.file().filter(|_| self.is_recursive() && self.has_no_targets());
        let roots: Vec<(PathBuf, ToolChoice)> = if self.is_recursive() {
            let result = match find_root_modules(session, roots::SearchMode::Lenient).await {
                Err(RootModulesError::NotFound { .. })
                    if project.is_some_and(ProjectFile::has_mirror_entries) =>
                {
                    Vec::new()
                }
                result => result?,
            };
            result.into_iter().map(|root| (root.dir, root.tool)).collect()
        } else {
            let dirs = self.root.iter().map(|root| session.resolve_path(root));
            let detect_tool = |dir: &PathBuf| session.default_tool.for_root_module(dir);
            dirs.map(|dir| (dir.clone(), detect_tool(&dir))).collect()
        };
        let full_group = |tool| ToolGroup {
            tool,
            addresses: &self.addresses,
            project,
            roots: Vec::new(),
            lock_files: &self.lock,
        };
        let mut groups = vec![full_group(session.tool_choice())];
        if let Some(tool) = session.second_tool {
            groups.push(full_group(ToolChoice::explicit(tool)));
            for group in &mut groups {
                group.roots = roots.iter().map(|(dir, _)| (dir.clone(), group.tool)).collect();
            }
            return Ok(groups);
        }
        for (root, tool) in roots {
            let (mut others, roots) = (groups.iter_mut(), vec![(root, tool)]);
            match others.find(|group| group.tool.tool == tool.tool) {
                Some(group) => group.roots.extend(roots),
                None => groups.push(ToolGroup {
                    tool,
                    addresses: &[],
                    project: None,
                    roots,
                    lock_files: &[],
                }),
            }
        }
        Ok(groups)
    }

    async fn mirror_group(
        &self,
        session: &Session<'_>,
        group: &ToolGroup<'_>,
        platforms: &PlatformSelection,
        receipt: &Receipt,
        store: MirrorStore,
    ) -> Result<Summary, Diagnostic> {
        let reporter = session.reporter();
        let mut targets = self.collect_targets(session, group)?;
        let signatures = if self.require_signature {
            SignaturePolicy::Required
        } else {
            SignaturePolicy::SourceDefault
        };
        let from = match &self.from {
            Some(from) => SourceSelection::Mirror(from, AcceptedLayouts::Archives),
            None => SourceSelection::Registries,
        };
        let clients = session.clients_for_purpose(
            DownloadPurpose::Publish,
            from,
            self.known_keys.as_deref(),
        )?;
        let cache = session.existing_cache();
        let fetcher = ProviderFetcher { signatures, ..clients.fetcher(&reporter, cache.as_ref()) };
        let signers = session.signer_files(self.known_keys.as_deref());
        if let (Some(file), Some(_)) = (&signers.named, &self.from) {
            // Only registries add keys, so a missing file is a mistake.
            file.read_existing()?;
        }
        let rules = session.trust_policy(session.tool, &signers)?.prefer_explicit_keys();
        let rules = match self.from {
            // Other mirrors may lack signatures: those made by the tools have none.
            Some(_) => rules,
            None => rules.strict(),
        };
        let store = store.with_trust_policy(Arc::new(rules));
        let defaults = [Tool::Terraform, Tool::Tofu].map(|tool| tool.default_host().parse().ok());
        let explicit = targets
            .requirements
            .iter()
            .filter(|requirement| requirement.host_by == SpecifiedBy::User);
        let hosts = explicit.map(|requirement| requirement.addr.hostname());
        let hosts =
            hosts.chain(targets.modules.iter().map(|module| module.request.addr.hostname()));
        clients.modules.trust_hosts(hosts.chain(defaults.iter().flatten()));
        let request = self.modules_request(session, &mut targets);
        let modules = mirror_modules(&clients.modules, &store, &reporter, &request).await;
        let (module_requirements, mut outcomes, mut failures) =
            requirements_from_modules(modules, &request);
        targets.requirements.extend(module_requirements);
        let source_mirror = self.mirror_to_copy(session)?;
        if let Some(from) =
            source_mirror.as_ref().filter(|_| !self.providers_only).map(MirrorStore::modules)
        {
            let import = ImportRequest {
                from,
                except: &receipt.modules,
                allowed_hosts: &session.allowed_hosts,
            };
            let imported =
                import_modules(&clients.modules, &store, &reporter, &request, import).await;
            outcomes.extend(imported.0);
            failures.extend(imported.1);
        }
        let request = self.providers_request(session, targets.requirements, platforms, signers);
        let request = MirrorRequest {
            except: AlreadyPresent::from_receipt(receipt, source_mirror.as_ref())?,
            notes: source_mirror.as_ref().map(read_mirror_status).transpose()?.unwrap_or_default(),
            ..request
        };
        let mut summary = if self.dry_run {
            plan_mirror(&*clients.source, &fetcher, &store, &request).await
        } else {
            mirror(&*clients.source, &fetcher, &store, &request).await
        };
        if !self.has_platforms(session) {
            let absent = summary.skipped_version_errors();
            summary.failures.extend(absent);
        }
        summary.modules = outcomes;
        summary.failures.extend(targets.failures);
        summary.failures.extend(failures);
        Ok(summary)
    }

    fn providers_request(
        &self,
        session: &Session<'_>,
        requirements: Vec<ProviderRequirement>,
        platforms: &PlatformSelection,
        signers: SignerFiles,
    ) -> MirrorRequest {
        MirrorRequest {
            requirements,
            platforms: platforms.choice.clone(),
            except: AlreadyPresent::default(),
            notes: MirrorStatus::default(),
            prereleases: self.prereleases(),
            missing_platform: self
                .missing_platform
                .map_or(platforms.if_missing, MissingPlatform::policy),
            present: self.present_check(),
            jobs: session.jobs,
            new_keys: if self.accept_new_keys {
                NewKeyPolicy::Accept
            } else {
                NewKeyPolicy::Refuse
            },
            tool: session.tool,
            signers,
        }
    }

    fn modules_request(
        &self,
        session: &Session<'_>,
        targets: &mut MirrorTargets,
    ) -> MirrorModulesRequest {
        MirrorModulesRequest {
            modules: std::mem::take(&mut targets.modules),
            roots: std::mem::take(&mut targets.roots),
            options: self.options(),
            prereleases: self.prereleases(),
            dependencies: if self.no_dependencies {
                Dependencies::Exclude
            } else {
                Dependencies::Include
            },
            present: self.present_check(),
            jobs: session.jobs,
            tool: session.tool,
            temporary: temp_dir(session.environment),
            effect: if self.dry_run { WriteMode::DryRun } else { WriteMode::Write },
        }
    }

    fn prereleases(&self) -> Prereleases {
        if self.include_prereleases { Prereleases::Included } else { Prereleases::ExactOnly }
    }

    fn present_check(&self) -> PresentCheck {
        if self.check { PresentCheck::Bytes } else { PresentCheck::Size }
    }

    fn options(&self) -> VersionLimit {
        match (self.all_versions, self.latest) {
            (true, _) => VersionLimit::Latest(LatestVersions::ALL),
            (false, Some(count)) => VersionLimit::Latest(LatestVersions::new(count)),
            (false, None) => VersionLimit::Default,
        }
    }

    /// Whether no argument says what to mirror, so that the project file does.
    fn has_no_targets(&self) -> bool {
        let has_paths = !(self.root.is_empty() && self.lock.is_empty());
        !(self.recursive || has_paths) && self.addresses.is_empty()
    }

    /// Whether to mirror what all root modules require.
    pub(crate) fn is_recursive(&self) -> bool {
        self.recursive || (self.has_no_targets() && self.from.is_none())
    }

    /// The mirror of `--from`, if everything in it is wanted.
    fn mirror_to_copy(&self, session: &Session<'_>) -> Result<Option<MirrorStore>, Diagnostic> {
        let from = self.mirror_to_copy_location();
        from.map(|from| session.existing_mirror(Path::new(from))).transpose()
    }

    fn mirror_to_copy_location(&self) -> Option<&str> {
        let from = self.from.as_deref().filter(|_| self.has_no_targets())?;
        has_file_access(from).then_some(from)
    }

    /// What `--except` names.
    fn read_receipt(&self, session: &Session<'_>) -> Result<Receipt, Diagnostic> {
        let Some(path) = &self.except else {
            return Ok(Receipt::default());
        };
        let path = RootedPath::from_file(&session.resolve_path(path));
        let name = path.file_name().unwrap_or_default().as_ref();
        let receipt = read_document(&RootedPath::new(path.root()), name, Receipt::parse);
        let receipt = receipt?;
        let missing = || {
            let error = ExitCode::Local.error(format!("`{}` does not exist", path.display()));
            error.hint(hint!("create it with ", ["list", "--mirror", "DIR", "--json"]))
        };
        receipt.ok_or_else(missing)
    }

    fn check_has_targets(&self, session: &Session<'_>) -> Result<(), Diagnostic> {
        let is_known = session.project.file().is_some() || self.mirror_to_copy_location().is_some();
        if !self.has_no_targets() || is_known {
            return Ok(());
        }
        Err(ExitCode::Usage.error("the following required arguments were not provided: <ADDRESS|--root <DIR>...|--recursive|--lock <FILE>...>").hint(format!("name what to mirror, or describe it in `{PROJECT_FILE_NAME}`")))
    }

    fn client_settings(&self) -> Result<Option<ClientSettings>, Diagnostic> {
        let Some(url) = &self.served_at else {
            return Ok(None);
        };
        let settings = ClientSettings::new(url, self.served_ca.clone());
        let invalid_url = || {
            ExitCode::Usage.error(format!(
                    "`{url}` cannot be the URL of a mirror; expected the https URL of a directory"
                )).hint("use the URL that clients will use, e.g. `https://mirror.example.com/`; `terraform` and `tofu` accept network mirrors only over https")
        };
        settings.ok_or_else(invalid_url).map(Some)
    }

    /// Sorts the arguments into providers, modules and root modules. `--from` supports only
    /// providers.
    fn collect_targets(
        &self,
        session: &Session<'_>,
        group: &ToolGroup<'_>,
    ) -> Result<MirrorTargets, Diagnostic> {
        let mut targets = MirrorTargets::default();
        let options = self.options();
        let mut requests = Vec::new();
        for text in group.addresses {
            if ModuleRequest::looks_like_module(text) {
                let request = session.parse_module(text)?;
                targets.modules.push(ModuleMirrorRequirement { request, options });
            } else {
                requests.push(session.parse_provider(text)?);
            }
        }
        targets.requirements = requirements_from_requests(requests, options, None);
        if let Some(source_mirror) = self.mirror_to_copy(session)? {
            targets.requirements.extend(requirements_from_mirror(&source_mirror)?);
        }
        if let Some(project) = group.project {
            targets.add_project(project, session, options);
        }
        if let Some(module) = targets.modules.first().filter(|_| self.from.is_some()) {
            let addr = module.request.addr.for_display(session.tool);
            return Err(ExitCode::Usage.error(format!("`--from` works only for providers, and `{addr}` is a module")).hint("remove `--from` to get modules from their registries, or copy `modules`, `git` and `archives` from the other mirror"));
        }
        for (dir, tool) in &group.roots {
            if !dir.is_dir() {
                return Err(not_a_directory(dir));
            }
            let root = session.root_module(dir.clone(), *tool);
            if self.from.is_some() || self.providers_only {
                let requirements = requirements_from_root(&root, options, &mut targets.failures)?;
                targets.requirements.extend(requirements);
            } else {
                targets.roots.push(root);
            }
        }
        let hosts = match session.second_tool {
            Some(_) => LockedHosts::ToolDefault,
            None => LockedHosts::AsLocked,
        };
        for file in group.lock_files {
            let requirements =
                requirements_from_lock_file(&session.resolve_path(file), session.tool, hosts)?;
            targets.requirements.extend(requirements);
        }
        Ok(targets)
    }

    async fn platform_choice(
        &self,
        session: &Session<'_>,
    ) -> Result<PlatformSelection, Diagnostic> {
        let if_missing = MissingPlatformPolicy::Error;
        let is_full_copy = self.platform.is_empty() && self.mirror_to_copy_location().is_some();
        if is_full_copy || self.platform.iter().any(|text| text == "all") {
            return Ok(PlatformSelection { choice: PlatformChoice::All, if_missing });
        }
        if !self.has_platforms(session) {
            let present = mirrored_platforms(&session.open_or_new_mirror(&self.to)?).await?;
            if !present.is_empty() {
                let if_missing = MissingPlatformPolicy::Skip;
                return Ok(PlatformSelection {
                    choice: PlatformChoice::Listed(present),
                    if_missing,
                });
            }
        }
        let choice = PlatformChoice::Listed(session.platforms(&self.platform)?);
        Ok(PlatformSelection { choice, if_missing })
    }

    /// Whether an option or the project file names platforms.
    fn has_platforms(&self, session: &Session<'_>) -> bool {
        !(self.platform.is_empty() && session.project.platforms().is_empty())
    }

    /// With several values, `--root` and `--lock` may have swallowed an address.
    fn check_paths(&self, session: &Session<'_>) -> Result<(), Diagnostic> {
        let mut paths = self.root.iter().chain(&self.lock);
        if self.root.len() + self.lock.len() < 2 {
            return Ok(());
        }
        match paths.find(|path| !session.resolve_path(path).exists()) {
            Some(path) => {
                let error = ExitCode::Local.error(format!("`{}` does not exist", path.display()));
                Err(error.hint("write addresses before `--root` and `--lock`, or after `--`"))
            }
            None => Ok(()),
        }
    }

    /// Lock files of the tools do not list modules.
    fn warn_if_lock_omits_modules(&self, session: &Session<'_>) {
        let dirs = self.lock.iter().filter_map(|file| file.parent());
        let has_modules = |dir: &&Path| {
            let markers = [MODULE_LOCK_NAME, ".terraform/modules/modules.json"];
            markers.iter().any(|marker| session.resolve_path(dir).join(marker).exists())
        };
        if self.root.is_empty() && !self.recursive && dirs.into_iter().any(|dir| has_modules(&dir))
        {
            let note = "note: `--lock` mirrors no modules; use `--root DIR` for those as well";
            session.printer.note(note);
        }
    }
}
