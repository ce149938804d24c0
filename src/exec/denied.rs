//! Applies the `deny` rules to everything that the tool would run, however it was required or
//! installed. A pull request chooses the state, and can commit a lock file and `modules.json`.
//! It makes a request only to find the tags of a commit, if a rule names some, and to ask the mirror
//! what it denies.

use std::cell::LazyCell;

use provender_configuration::lockfile::{LockedModule, ModuleLock};
use provender_configuration::{
    DependencyGraph, DownloadedSource, RootModule, StoredSource, UnitSource, UnresolvedCall,
    public_bucket_address,
};
use provender_foundation::address::{
    CallKey, Getter, ModuleSource, ProviderAddr, Release, RemoteModule, SourceAuthor,
};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, with_causes};
use provender_foundation::hash::CommitId;
use provender_foundation::task::run_blocking;
use provender_foundation::version::{ModuleVersion, Version};
use provender_packages::context::{Clients, FetchRules, RunContext};
use provender_packages::gate::{Purpose, admit_provider};
use provender_packages::module::{
    ModuleRecord, ModuleResolver, ModulesDir, UncatalogedModules, find_binding_entry, read_package,
};
use provender_packages::report::WarningMode;
use provender_project::{
    ConfigRequirements, installed_requirements, installed_versions, read_locks_leniently,
    uncomputed_source_hint,
};
use provender_protocols::git::{GitSource, checked_out_commit};
use provender_settings::{Environment, PartlyKnownSource, ReleaseRules};

use crate::installed::{DependencySnapshot, recorded_source};
use crate::served::{Question, Route, ServedMirror};
use crate::tool_call::ShimCheck;
use crate::working_dir::LoadedUnit;

/// A package that the tool must not keep.
pub struct Violation {
    pub(super) package: InstalledPackage,
    pub(super) error: Diagnostic,
}

pub(super) enum InstalledPackage {
    /// A version of a provider, for whichever platform the tool has installed it.
    Provider(ProviderAddr, Version),
    /// A module, identified by its key in `modules.json`.
    Module(String),
}

/// The errors that keep the tool from evaluating the configuration of `root`. Blocks the thread.
///
/// Fails if a repository has to be asked, and the settings are invalid.
pub(super) async fn denial_errors(
    context: &RunContext<'_>,
    root: &RootModule,
    lock: Option<&ModuleLock>,
    mode: ShimCheck,
) -> Result<Vec<Diagnostic>, Diagnostic> {
    let rules = &context.policy().rules;
    let mirror = mirror_clients(context);
    if !rules.can_deny() && mirror.is_none() {
        return Ok(Vec::new());
    }

    let (mut selections, unreadable) = DependencySnapshot::read(root);

    // A saved plan has its own copy of the modules, so they run even if they are not installed.
    let locked = if mode == ShimCheck::SavedPlan { lock } else { None };
    for (key, entry) in locked.into_iter().flat_map(|lock| &lock.calls) {
        selections.modules.entry(key.to_string()).or_insert_with(|| ModuleRecord {
            source: entry.source.to_string(),
            version: entry.version.clone(),
            dir: String::new(),
        });
    }

    let records = selections.modules.values();
    let mut sources = records.filter_map(|record| recorded_source(record, root.tool, rules));
    let resolver = match &mirror {
        Some(clients) => &clients.modules,
        None => &resolver_for(context, sources.any(|source| needs_tags(rules, &source)))?,
    };
    if mode == ShimCheck::SavedPlan {
        // The plan was judged when it was made.
        resolver.refs.tolerate_unknown_tags();
    }
    let denied = find_denied(root, lock, resolver, mirror.as_ref(), &selections).await;

    let add_hint = |Violation { error, .. }| {
        let is_denial = error.kind() == ErrorKind::Denied;
        error.with_hints(is_denial.then_some("if nothing needs it any more, run `init`"))
    };
    let unreadable = if rules.can_deny() { unreadable } else { None };
    Ok(denied.into_iter().map(add_hint).chain(unreadable).collect())
}

/// The clients through which the gate asks the mirror; `None` if neither the settings nor the CLI
/// configuration can name one. A mirror that is not there counts as down. Blocks the thread.
pub(super) fn mirror_clients(context: &RunContext<'_>) -> Option<Clients> {
    if !context.installs_from_mirror() && context.cli_config().provider_installations.is_empty() {
        return None;
    }

    let warn = |error: &Diagnostic| {
        tracing::warn!("cannot ask the mirror which versions it denies: {}", with_causes(error));
    };
    let mut clients = context.clients(FetchRules::INSTALL).inspect_err(warn).ok()?;
    clients.modules.uncataloged = UncatalogedModules::FetchFromOrigin;
    Some(clients)
}

/// Fails if `rules` or the `mirror` deny a version of a provider.
async fn check_provider(
    rules: &ReleaseRules,
    mirror: Option<&Clients>,
    addr: &ProviderAddr,
    version: &Version,
) -> Result<(), Diagnostic> {
    rules.check_provider(addr, version)?;
    if let Some(clients) = mirror {
        admit_provider(&clients.source, addr, version, Purpose::Keep).await??;
    }
    Ok(())
}

/// Whether a rule may depend on the refs of the repository of `source`.
fn needs_tags(rules: &ReleaseRules, source: &ModuleSource) -> bool {
    let Some(Release::Git(git)) = Release::from_call(source, None) else { return false };
    rules.depends_on_tags(&Release::Git(git.with_tags(None)))
}

/// A job that only applies may lack the settings for the sources, so they are read only if needed.
pub(super) fn resolver_for(
    context: &RunContext<'_>,
    is_online: bool,
) -> Result<ModuleResolver, Diagnostic> {
    if !is_online {
        return Ok(context.offline_resolver(context.tool));
    }

    // What the mirror lacks has come from its origin, which then knows the tags.
    let mut resolver = context.clients(FetchRules::INSTALL)?.modules;
    resolver.uncataloged = UncatalogedModules::FetchFromOrigin;
    Ok(resolver)
}

/// Which of the locked providers a check covers.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum LockedProviders {
    All,
    /// Those that are not installed, for which the tool would fail without saying why.
    Missing,
}

/// The errors for the denied providers in the lock file of `root`. The tool starts no other
/// provider, and none at all if that file is invalid. Blocks the thread.
pub(super) async fn provider_denials(
    root: &RootModule,
    rules: &ReleaseRules,
    mirror: Option<&Clients>,
    selection: LockedProviders,
) -> Vec<Diagnostic> {
    let mut errors = Vec::new();
    for (addr, lock) in read_locks_leniently(root).unwrap_or_default().providers {
        let is_missing = || !installed_versions(root, &addr).contains(&lock.version);
        if selection == LockedProviders::All || is_missing() {
            errors.extend(check_provider(rules, mirror, &addr, &lock.version).await.err());
        }
    }
    errors
}

/// The denied packages among `selections` that are installed and would run. Without `mirror`, only
/// the project's rules apply. Blocks the thread.
pub(super) async fn find_denied(
    root: &RootModule,
    lock: Option<&ModuleLock>,
    resolver: &ModuleResolver,
    mirror: Option<&Clients>,
    selections: &DependencySnapshot,
) -> Vec<Violation> {
    let rules = &resolver.policy.rules;

    let mut violations = Vec::new();
    for (addr, lock) in &selections.providers {
        if let Err(error) = check_provider(rules, mirror, addr, &lock.version).await
            && installed_versions(root, addr).contains(&lock.version)
        {
            let package = InstalledPackage::Provider(addr.clone(), lock.version.clone());
            violations.push(Violation { package, error });
        }
    }

    let purpose = if mirror.is_some() { Purpose::Keep } else { Purpose::Audit };
    let required = LazyCell::new(|| installed_requirements(root, WarningMode::Hide));
    for (key, record) in &selections.modules {
        let module = RecordedModule { root, lock, key, record };
        let graph = || required.as_ref().ok().map(|required| &required.graph);

        if let Err(cause) = module.admit(resolver, purpose, graph).await
            && !required.as_ref().is_ok_and(|required| is_left_over(key, required))
        {
            let error = cause.context(format!("cannot use module `{}`", key.escape_debug()));
            violations.push(Violation { package: InstalledPackage::Module(key.clone()), error });
        }
    }

    violations
}

/// A record in the `modules.json` of `root`.
pub(super) struct RecordedModule<'r> {
    pub(super) root: &'r RootModule,
    pub(super) lock: Option<&'r ModuleLock>,
    pub(super) key: &'r str,
    pub(super) record: &'r ModuleRecord,
}

impl RecordedModule<'_> {
    /// Fails if the gate refuses the module, or may refuse it. `graph` is called only if the comment
    /// after the source may be needed.
    pub(super) async fn admit<'g>(
        &self,
        resolver: &ModuleResolver,
        purpose: Purpose,
        graph: impl FnOnce() -> Option<&'g DependencyGraph>,
    ) -> Result<(), Diagnostic> {
        let Self { root, lock, key, record } = *self;
        let rules = &resolver.policy.rules;
        let Some(source) = recorded_source(record, root.tool, rules) else {
            return rules.check_uncertain(PartlyKnownSource::Unknown).map_err(|error| {
                error.context("its source is not understood").hint("write the source as a URL")
            });
        };

        let mut call = UnresolvedCall::from_command_line(0, source, None);
        call.key = key.parse().unwrap_or(call.key);
        let locked = lock.and_then(|lock| find_binding_entry(lock, &call));
        let mut commit = locked.and_then(|locked| locked.identity.commit().cloned());

        let mut is_downloaded = key.contains('.');
        let release = Release::from_call(&call.source, None);
        let is_alias = matches!(release, Some(Release::Git(git)) if git.tags.is_none());
        if needs_tags(rules, &call.source) || (is_alias && purpose == Purpose::Keep) {
            if let Some(written) = graph().and_then(|graph| graph.modules.get(key)?.call.as_ref()) {
                is_downloaded = DependencyGraph::is_downloaded(&written.location);
                call.location = written.location.clone();
            }
            commit =
                commit.or_else(|| ModulesDir::for_root(root).installed_commit(&call.key, record));
        }
        if is_downloaded {
            call.origin = SourceAuthor::ThirdParty;
        }

        admit_module(resolver, &call, record.version.as_ref(), commit.as_ref(), purpose).await
    }
}

/// Whether nothing uses the record `key`. The tools keep the records of removed calls.
fn is_left_over(key: &str, required: &ConfigRequirements) -> bool {
    if key.parse::<CallKey>().is_err() {
        return required.unresolved.is_empty();
    }

    !required.graph.modules.contains_key(key) && !required.unresolved.may_contain(key)
}

/// Fails if the gate refuses the source of `unit`, or may refuse it. `call` stands for that source,
/// `locked` is its lock entry, and `downloaded` what Terragrunt has made of it. Without a `mode`, no
/// tool is about to run, so the age does not count yet. Blocks the thread.
pub(super) async fn admit_unit_source(
    context: &RunContext<'_>,
    unit: &LoadedUnit,
    call: Option<&UnresolvedCall>,
    locked: Option<&LockedModule>,
    downloaded: Option<&DownloadedSource>,
    mode: Option<ShimCheck>,
) -> Result<(), Diagnostic> {
    let rules = &context.policy().rules;
    let (source, version) = match unit.source() {
        Some(UnitSource::None | UnitSource::Local { .. }) => return Ok(()),
        Some(UnitSource::Package { source, version, .. }) => {
            (source, version.as_deref().unwrap_or_default())
        }
        Some(UnitSource::Unknown) | None => {
            if let Some(call) = Box::pin(stored_call(context, unit)).await {
                return admit_source(context, &call).await;
            }
            return rules.check_uncertain(PartlyKnownSource::Unknown).map_err(|error| {
                let unknown = unit.config.as_ref().map_or(&[][..], |config| &config.unknown);
                error
                    .context("cannot compute the unit's source")
                    .hint(uncomputed_source_hint(unknown))
            });
        }
    };

    admit_package(context, (source, version), call, locked, downloaded, mode).await
}

/// The call for the directory of a remote catalog that a `cas::` source stands for; `None` if nothing
/// can deny it, or the catalog cannot be read.
async fn stored_call(context: &RunContext<'_>, unit: &LoadedUnit) -> Option<UnresolvedCall> {
    let may_be_denied = context.policy().rules.can_deny() || context.installs_from_mirror();
    let stored = may_be_denied.then(|| StoredSource::find(&unit.root, &unit.download))??;

    let resolver = resolver_for(context, true).ok()?;
    let locate = async |package: &_| stored.locate(package);
    read_package(context, &resolver, &stored.catalog, None, locate).await.ok()?
}

/// Fails if the gate refuses what Terragrunt would download for `call`, whatever its age.
pub(super) async fn admit_source(
    context: &RunContext<'_>,
    call: &UnresolvedCall,
) -> Result<(), Diagnostic> {
    let version = call.constraints.as_ref().map(ToString::to_string).unwrap_or_default();
    admit_package(context, (&call.source, &version), Some(call), None, None, None).await
}

async fn admit_package(
    context: &RunContext<'_>,
    (source, version): (&ModuleSource, &str),
    call: Option<&UnresolvedCall>,
    locked: Option<&LockedModule>,
    downloaded: Option<&DownloadedSource>,
    mode: Option<ShimCheck>,
) -> Result<(), Diagnostic> {
    let rules = &context.policy().rules;
    let mut asks_mirror = context.installs_from_mirror() && !rules.direct.has_call(source);
    let checks_age = mode == Some(ShimCheck::Full) && locked.is_none() && rules.can_hold_back();
    if !rules.can_deny() && !asks_mirror && !checks_age {
        return Ok(());
    }

    let constraints = if version.is_empty() { None } else { version.parse().ok() };
    let call = match call {
        Some(call) => call.clone(),
        None => UnresolvedCall::from_command_line(0, source.clone(), constraints),
    };
    let version: Option<ModuleVersion> = version.parse().ok().or_else(|| locked?.version.clone());
    let commit = match locked {
        Some(locked) => locked.identity.commit().cloned(),
        None => downloaded.and_then(|downloaded| checked_out_commit(&downloaded.dir)),
    };

    // The server of this run asks the mirror once for all units and calls of the tool. It fails if
    // its login is refused.
    if asks_mirror
        && !context.is_mirror_login_optional()
        && let Some(served) = ServedMirror::for_context(context)
    {
        let question = Question::Keep {
            source: call.source.id().as_str().to_owned(),
            version: version.as_ref().map(ToString::to_string),
            commit: commit.as_ref().map(ToString::to_string),
        };
        match run_blocking(move || served.ask(&question)).await {
            Ok(Route::Denied(reason)) => return Err(ErrorKind::Denied.error(reason)),
            answer => asks_mirror = answer.is_err(),
        }
    }

    let (resolver, purpose) = match asks_mirror.then(|| mirror_clients(context)).flatten() {
        Some(clients) => (clients.modules, Purpose::Keep),
        None => (resolver_for(context, needs_tags(rules, &call.source))?, Purpose::Audit),
    };
    if mode == Some(ShimCheck::SavedPlan) {
        resolver.refs.tolerate_unknown_tags();
    }
    admit_module(&resolver, &call, version.as_ref(), commit.as_ref(), purpose).await?;

    let ModuleSource::Remote(module) = &call.source else { return Ok(()) };
    if checks_age {
        // Without a lock entry, Terragrunt has selected the release behind a moving tag.
        let online = resolver_for(context, true)?;
        admit_module(&online, &call, None, commit.as_ref(), Purpose::Select).await?;
    }
    check_other_readings(module, rules, context.environment)
}

/// Fails if Terragrunt may download `module` from a denied place that the rules do not see in its
/// address.
fn check_other_readings(
    module: &RemoteModule,
    rules: &ReleaseRules,
    environment: &Environment,
) -> Result<(), Diagnostic> {
    // An address that we refuse to pass to git may lead to any host.
    if module.getter() == Getter::Git
        && let Err(refusal) = GitSource::parse(module.url())
        && rules.check_uncertain(PartlyKnownSource::Unknown).is_err()
    {
        let error = Diagnostic::from(refusal);
        return Err(error.context("cannot apply the `deny` rules to the unit's source"));
    }

    let Some(address) = public_bucket_address(module, environment) else { return Ok(()) };
    rules.check_source(&address).map_err(|error| {
        error.context("Terragrunt ignores the host in the unit's source, and asks a public cloud")
    })
}

/// Fails if the gate refuses the module of `call`. Without the `version` of a registry module, it
/// fails if one that the call allows may be denied.
async fn admit_module(
    resolver: &ModuleResolver,
    call: &UnresolvedCall,
    version: Option<&ModuleVersion>,
    commit: Option<&CommitId>,
    purpose: Purpose,
) -> Result<(), Diagnostic> {
    match (resolver.admit_call(call, version, commit, purpose).await?, &call.source) {
        (Some(Err(refused)), _) => Err(refused.into()),
        (None, ModuleSource::Registry(module)) => {
            let versions = PartlyKnownSource::Versions(&module.addr, call.constraints.as_ref());
            resolver.policy.rules.check_uncertain(versions).map_err(|error| {
                error
                    .context(format!("the version of `{}` is unknown", module.addr))
                    .hint("name an exact version")
            })
        }
        (Some(Ok(_)) | None, _) => Ok(()),
    }
}
