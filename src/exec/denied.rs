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
    CallKey, Getter, GitRelease, ModuleSource, ProviderAddr, Release, RemoteModule, SourceAuthor,
};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::hash::CommitId;
use provender_foundation::task::run_blocking;
use provender_foundation::version::{ModuleVersion, Version};
use provender_packages::context::{FetchRules, RunContext};
use provender_packages::gate::{KeepGate, Purpose};
use provender_packages::module::{
    ModuleRecord, ModuleResolver, ModulesDir, UncatalogedModules, find_binding_entry, read_package,
};
use provender_packages::report::WarningMode;
use provender_project::{
    ConfigRequirements, installed_requirements, installed_versions, read_locks_leniently,
    uncomputed_source_hint,
};
use provender_protocols::git::{GitSource, checked_out_commit};
use provender_settings::PartlyKnownSource;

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
    let policy = &context.policy();
    let gate = KeepGate::new(context);
    if !context.may_deny() && gate.mirror_resolver().is_none() {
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
    let mut sources = records.filter_map(|record| recorded_source(record, root.tool, policy));
    let resolver = match gate.mirror_resolver() {
        Some(resolver) => resolver,
        None => &resolver_for(context, sources.any(|source| policy.needs_repository(&source)))?,
    };
    if mode == ShimCheck::SavedPlan {
        // The plan was judged when it was made.
        resolver.refs.tolerate_unknown_tags();
    }
    let denied = find_denied(root, lock, resolver, &gate, &selections).await;

    let add_hint = |Violation { error, .. }| {
        let is_denial = error.kind() == ErrorKind::Denied;
        error.with_hints(is_denial.then_some("if nothing needs it any more, run `init`"))
    };
    let unreadable = if unreadable.is_some() && gate.can_deny().await { unreadable } else { None };
    Ok(denied.into_iter().map(add_hint).chain(unreadable).collect())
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
    gate: &KeepGate,
    selection: LockedProviders,
) -> Vec<Diagnostic> {
    let mut errors = Vec::new();
    for (addr, lock) in read_locks_leniently(root).unwrap_or_default().providers {
        let is_missing = || !installed_versions(root, &addr).contains(&lock.version);
        if selection == LockedProviders::All || is_missing() {
            errors.extend(gate.check_provider(&addr, &lock.version).await.err());
        }
    }
    errors
}

/// The denied packages among `selections` that are installed and would run. Blocks the thread.
pub(super) async fn find_denied(
    root: &RootModule,
    lock: Option<&ModuleLock>,
    resolver: &ModuleResolver,
    gate: &KeepGate,
    selections: &DependencySnapshot,
) -> Vec<Violation> {
    let mut violations = Vec::new();
    for (addr, lock) in &selections.providers {
        if let Err(error) = gate.check_provider(addr, &lock.version).await
            && installed_versions(root, addr).contains(&lock.version)
        {
            let package = InstalledPackage::Provider(addr.clone(), lock.version.clone());
            violations.push(Violation { package, error });
        }
    }

    let purpose = gate.purpose();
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
        let policy = &resolver.policy;
        let Some(source) = recorded_source(record, root.tool, policy) else {
            let checked = resolver.check_uncertain(PartlyKnownSource::Unknown, purpose).await;
            return checked.map_err(|error| {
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
        if policy.needs_repository(&call.source) || (is_alias && purpose == Purpose::Keep) {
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
    let (source, version) = match unit.source() {
        Some(UnitSource::None | UnitSource::Local { .. }) => return Ok(()),
        Some(UnitSource::Package { source, version, .. }) => {
            (source, version.as_deref().unwrap_or_default())
        }
        Some(UnitSource::Unknown) | None => {
            if let Some(call) = Box::pin(stored_call(context, unit)).await {
                return admit_source(context, &call).await;
            }
            return Box::pin(admit_uncomputed_source(context, unit)).await;
        }
    };

    admit_package(context, (source, version), call, locked, downloaded, mode).await
}

/// Fails if the project or the mirror may deny the source of `unit`, which cannot be computed.
async fn admit_uncomputed_source(
    context: &RunContext<'_>,
    unit: &LoadedUnit,
) -> Result<(), Diagnostic> {
    if !context.may_deny() {
        return Ok(());
    }

    let possible = unit.config.as_ref().map_or(&[][..], |config| &config.possible_sources);
    let checked = with_shared_outage(context, check_possible_sources(context, possible)).await;
    checked.map_err(|error| {
        if error.kind() != ErrorKind::Denied {
            return error;
        }

        let unknown = unit.config.as_ref().map_or(&[][..], |config| &config.unknown);
        let hint = "or write out the address before the `?`, so that only the rules for that address apply";
        error
            .context("cannot compute the unit's source")
            .hint(uncomputed_source_hint(unknown))
            .with_hints(possible.is_empty().then_some(hint))
    })
}

/// Fails if any ref or version of the `possible` sources may be denied. Without any, the source may be
/// any module.
async fn check_possible_sources(
    context: &RunContext<'_>,
    possible: &[UnitSource],
) -> Result<(), Diagnostic> {
    let gate = KeepGate::new(context);
    if possible.is_empty() {
        return gate.check_uncertain(PartlyKnownSource::Unknown).await;
    }

    for source in possible {
        match source {
            UnitSource::Package { source: ModuleSource::Registry(module), .. } => {
                gate.check_uncertain(PartlyKnownSource::Versions(&module.addr, None)).await?;
            }
            UnitSource::Package { source: ModuleSource::Remote(module), .. } => {
                gate.check_uncertain(PartlyKnownSource::Refs(&any_ref(module))).await?;
                check_other_readings(context, module).await?;
            }
            UnitSource::Package { source: ModuleSource::Local(_), .. }
            | UnitSource::None
            | UnitSource::Local { .. }
            | UnitSource::Unknown => {}
        }
    }
    Ok(())
}

/// The release of `module` at any ref. If it names no directory, the unknown part may.
fn any_ref(module: &RemoteModule) -> Release {
    let Some(git) = GitRelease::from_remote(module) else { return Release::from_remote(module) };

    let subdir = git.subdir.clone().filter(|subdir| !subdir.is_empty());
    Release::Git(GitRelease { subdir, ..git.with_tags(None) })
}

/// Awaits `check`, so that only one process of a run waits for a mirror that is down.
async fn with_shared_outage<T>(context: &RunContext<'_>, check: impl Future<Output = T>) -> T {
    let Some(served) = ServedMirror::for_context(context) else { return check.await };

    served.share_outage(&context.policy());
    let result = check.await;
    served.share_outage(&context.policy());
    result
}

/// The call for the directory of a remote catalog that a `cas::` source stands for; `None` if nothing
/// can deny it, or the catalog cannot be read.
async fn stored_call(context: &RunContext<'_>, unit: &LoadedUnit) -> Option<UnresolvedCall> {
    let stored = context.may_deny().then(|| StoredSource::find(&unit.root, &unit.download))??;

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
    let policy = context.policy();
    let mut asks_mirror = context.installs_from_mirror() && !policy.direct().has_call(source);
    let checks_age = mode == Some(ShimCheck::Full) && locked.is_none() && policy.can_hold_back();
    if !context.may_deny() && !checks_age {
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
    // its login is refused, and judges only single releases.
    if asks_mirror
        && Release::from_call(&call.source, version.as_ref()).is_some()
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

    let gate =
        KeepGate::for_purpose(context, if asks_mirror { Purpose::Keep } else { Purpose::Audit });
    let resolver = match gate.mirror_resolver() {
        Some(resolver) => resolver,
        None => &resolver_for(context, policy.needs_repository(&call.source))?,
    };
    if mode == Some(ShimCheck::SavedPlan) {
        resolver.refs.tolerate_unknown_tags();
    }
    let admission =
        admit_module(resolver, &call, version.as_ref(), commit.as_ref(), gate.purpose());
    with_shared_outage(context, Box::pin(admission)).await?;

    let ModuleSource::Remote(module) = &call.source else { return Ok(()) };
    if checks_age {
        // Without a lock entry, Terragrunt has selected the release behind a moving tag.
        let online = resolver_for(context, true)?;
        admit_module(&online, &call, None, commit.as_ref(), Purpose::Select).await?;
    }
    with_shared_outage(context, Box::pin(check_other_readings(context, module))).await
}

/// Fails if Terragrunt may download `module` from a denied place that the rules do not see in its
/// address.
async fn check_other_readings(
    context: &RunContext<'_>,
    module: &RemoteModule,
) -> Result<(), Diagnostic> {
    // An address that we refuse to pass to git may lead to any host.
    if module.getter() == Getter::Git
        && let Err(refusal) = GitSource::parse(module.url())
        && KeepGate::new(context).check_uncertain(PartlyKnownSource::Unknown).await.is_err()
    {
        let error = Diagnostic::from(refusal);
        return Err(error.context("cannot apply the `deny` rules to the unit's source"));
    }

    let Some(address) = public_bucket_address(module, context.environment) else { return Ok(()) };
    KeepGate::new(context).check_address(&address).await.map_err(|error| {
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
            resolver.check_uncertain(versions, purpose).await.map_err(|error| {
                error
                    .context(format!("the version of `{}` is unknown", module.addr))
                    .hint("name an exact version")
            })
        }
        (Some(Ok(_)) | None, _) => Ok(()),
    }
}
