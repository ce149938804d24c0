//! Adds the required packages of root modules and lock files to the requirements of a mirror, except
//! those that the `direct` setting keeps out.

use std::collections::BTreeSet;
use std::sync::Arc;

use provender_configuration::lockfile::ProviderLocks;
use provender_foundation::address::{ModuleRequest, ModuleSource, ProviderAddr, Tool};
use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, LockGoal, LockSuggestion, ReasonKind, Suggestion, UserDisplay, hint,
    warning, with_causes,
};
use provender_foundation::fs::to_slash_string;
use provender_foundation::version::{Prereleases, Version, VersionConstraints};
use provender_packages::context::RunContext;
use provender_packages::provider::{ProviderRequirement, VersionChoice, VersionLimit};
use provender_packages::report::{Summary, pluralize};
use provender_project::{
    LockFileLocation, LockedVersion, NamedRoot, ParsedLockFile, RequiredPackages, ResolvedCall,
    read_lock_file,
};
use provender_protocols::http::SpecifiedBy;
use provender_settings::ReleaseRules;

use crate::modules::ModuleMirrorRequirement;
use crate::requirements::{MirrorRequirements, RequirementOptions, RequirementsGap, TargetGroup};

/// How a run treats the lock files of root modules.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LockFileRule {
    /// If a lock file is stale, warn, and take both the locked and the newly selected versions.
    KeepBoth,
    /// A stale lock file is an error, as for the tools' `providers mirror`.
    Require,
    /// Lock files are ignored, as with the tools' `providers mirror -lock-file=false`.
    Ignore,
}

impl<'g> MirrorRequirements<'g> {
    /// Adds the requirements of `root`, which catalogs record as `by`.
    pub(super) fn add_root(
        &mut self,
        context: &RunContext<'_>,
        root: &'g NamedRoot,
        by: &str,
        required_packages: RequiredPackages,
        options: RequirementOptions,
    ) {
        if options.providers_only {
            warn_about_unresolved_modules(root, &required_packages);
        }
        if options.lock_files == LockFileRule::KeepBoth {
            warn_if_stale(context, root, &required_packages);
        }

        if options.lock_files == LockFileRule::Require
            && !required_packages.stale_providers.is_empty()
        {
            let error = root.error(options.verb, stale_error(&required_packages));
            self.unresolved.push(RequirementsGap::UnreadableInput(error));
        } else {
            self.add_providers(context, root, by, &required_packages, options);
        }

        let unknown_providers = unknown_provider_errors(root, &required_packages, options.verb);
        let RequiredPackages { unknown, unknown_modules, .. } = required_packages;
        self.unresolved.extend(unknown.into_iter().map(RequirementsGap::UnreadableInput));
        self.unresolved.extend(unknown_modules.into_iter().map(RequirementsGap::UnknownSource));
        self.unresolved.extend(unknown_providers.into_iter().map(RequirementsGap::MissingModule));

        self.may_call_any_module.extend(required_packages.may_call_any_module.then_some(root));
        self.direct.extend(required_packages.direct_modules);
        self.stack_catalogs
            .extend(required_packages.catalogs.iter().map(|found| found.call.clone()));
        let calls = required_packages.modules.into_iter().chain(required_packages.catalogs);
        self.calls.extend(calls.map(|call| (root, call)));
    }

    fn add_providers(
        &mut self,
        context: &RunContext<'_>,
        root: &NamedRoot,
        by: &str,
        required_packages: &RequiredPackages,
        options: RequirementOptions,
    ) {
        let policy = context.policy();
        let mut locks = ProviderLocks::default();

        for provider in &required_packages.providers {
            let previous = provider.previous.as_ref().map(LockedVersion::version);
            if is_direct(policy.operator_rules(), &provider.addr, previous) {
                self.direct.insert(provider.addr.to_string());
                continue;
            }

            if options.lock_files != LockFileRule::Ignore {
                self.providers.extend(provider.requirements(by));

                let lock = provider.entry().filter(|lock| !lock.hashes.is_empty()).cloned();
                locks.providers.extend(lock.map(|lock| (provider.addr.clone(), lock)));
            }
            if options.wants_newest() {
                self.providers.extend(provider.newest(options.limit, by));
            }
        }

        let unused = required_packages.providers.iter().filter(|provider| provider.is_unused);
        let unused = unused.map(|provider| provider.addr.clone()).collect();

        let location = LockFileLocation::for_root(root.name.clone(), &root.module);
        self.locks.push(ParsedLockFile::from_locks(location, locks, unused));
    }

    /// Adds exactly the selections of a lock file. With `--tool both`, an entry of one default
    /// registry also stands for the other, whose packages have other hashes.
    pub(super) fn add_lock_file(
        &mut self,
        group: &TargetGroup<'_>,
        file: &LockFileLocation,
    ) -> Result<(), Diagnostic> {
        let context = &group.context;
        let by = group.checkouts.recorded_name(&file.path);
        let written = read_lock_file(&file.path, file.read_root.as_ref(), context.tool)?;
        let policy = context.policy();
        let mut locks = ProviderLocks::default();

        for (locked, lock) in &written.providers {
            let moved =
                context.settings.second_tool.and(locked.with_default_registry(context.tool));
            let addr = moved.unwrap_or_else(|| locked.clone());
            if is_direct(policy.operator_rules(), &addr, Some(&lock.version)) {
                self.direct.insert(addr.to_string());
                continue;
            }

            let mut hashes = Vec::new();
            if addr == *locked {
                hashes.clone_from(&lock.hashes);
                locks.providers.insert(addr.clone(), Arc::clone(lock));
            }

            self.providers.push(ProviderRequirement {
                choice: VersionChoice::Exactly(lock.version.clone()),
                previous: Some(lock.version.clone()),
                locked: hashes,
                by: Some(by.clone()),
                ..ProviderRequirement::new(addr, VersionConstraints::default(), SpecifiedBy::User)
            });
        }

        self.locks.push(ParsedLockFile::from_locks(file.clone(), locks, BTreeSet::new()));
        Ok(())
    }
}

impl RequirementOptions {
    /// The further versions of called modules that the options ask for.
    pub(super) fn newer_modules(
        self,
        by: &str,
        required_packages: &RequiredPackages,
    ) -> Vec<ModuleMirrorRequirement> {
        if self.providers_only || !self.wants_newest() {
            return Vec::new();
        }

        required_packages.modules.iter().filter_map(|module| self.newer(module, by)).collect()
    }

    /// Whether the options ask for the newest versions, besides those that are needed.
    fn wants_newest(self) -> bool {
        self.limit != VersionLimit::Default
            || self.prereleases == Prereleases::Included
            || self.lock_files == LockFileRule::Ignore
    }

    /// The requirement for additional versions of a called module; `None` if the call has failed or
    /// has no registry source.
    fn newer(self, module: &ResolvedCall, by: &str) -> Option<ModuleMirrorRequirement> {
        let ResolvedCall { call, version, package, .. } = module;
        let (ModuleSource::Registry(source), None) = (&call.source, package.error()) else {
            return None;
        };

        let request =
            ModuleRequest { addr: source.addr.clone(), constraints: call.constraints.clone() };
        Some(ModuleMirrorRequirement {
            except: version.clone(),
            required_by: Some(by.to_owned()),
            specified_by: SpecifiedBy::from(call.origin),
            ..ModuleMirrorRequirement::new(request, self.limit)
        })
    }
}

/// The errors for the modules that were not available, if no lock file lists their providers.
fn unknown_provider_errors(
    root: &NamedRoot,
    required_packages: &RequiredPackages,
    verb: &'static str,
) -> Vec<Diagnostic> {
    let error = |module: &ResolvedCall| {
        let key = &module.call.key;
        let mut error = ErrorKind::Local.error(format!(
            "module `{key}` is not available, and no lock file lists its providers"
        ));
        if let Some(cause) = module.package.error() {
            error = error.caused_by(cause);
        }

        root.unknown_error(verb, error.hint(hint!("run ", Suggestion::lock(), " first")))
    };

    required_packages.modules_with_unknown_providers().into_iter().map(error).collect()
}

/// Warns about the first module that has failed, if the lock file supplies its provider
/// requirements instead.
fn warn_about_unresolved_modules(root: &NamedRoot, required_packages: &RequiredPackages) {
    if required_packages.modules_with_unknown_providers().is_empty()
        && let Some(error) =
            required_packages.modules.iter().find_map(|module| module.package.error())
    {
        let dir = root.module.dir.user_display();
        tracing::warn!("using the lock file in `{dir}`: {}", with_causes(error));
    }
}

fn warn_if_stale(context: &RunContext<'_>, root: &NamedRoot, required_packages: &RequiredPackages) {
    let stale = [&required_packages.stale_providers[..], &required_packages.stale_modules].concat();

    if !stale.is_empty() {
        let dir = &root.module.dir;
        let dir = to_slash_string(dir.strip_prefix(&context.dir).unwrap_or(dir));
        let dir = if dir.is_empty() { ".".to_owned() } else { dir };

        let has_stale_modules = !required_packages.stale_modules.is_empty();
        let goal = if has_stale_modules { LockGoal::Complete } else { LockGoal::Providers };
        let hint =
            hint!("run ", LockSuggestion { goal, ..LockSuggestion::default() }).for_roots([dir]);

        let problem = warning!(
            "the lock files in `{}` are stale, so it needs both the locked and the newly selected versions: {}",
            root.module.dir.user_display(),
            stale.join("; "),
        );
        problem.hint(hint).warn();
    }
}

fn stale_error(required_packages: &RequiredPackages) -> Diagnostic {
    let changes = required_packages.stale_providers.join("; ");
    let hint =
        hint!("run ", Suggestion::lock_newest(), ", or ignore the file with `-lock-file=false`");

    ErrorKind::Difference
        .error(format!("the lock file does not match the configuration: {changes}"))
        .hint(hint)
}

/// Whether the `direct` setting keeps a root module's provider out of the mirror. A denied version
/// fails as usual.
pub(super) fn is_direct(
    rules: &ReleaseRules,
    addr: &ProviderAddr,
    locked: Option<&Version>,
) -> bool {
    rules.direct.has_provider(addr)
        && locked.is_none_or(|version| rules.check_provider(addr, version).is_ok())
}

/// The line in which `mirror` and `mirror verify` count the packages that the `direct` setting
/// excludes.
pub fn direct_summary(count: usize) -> String {
    format!("left out {} that `direct` matches", pluralize(count, "package"))
}

/// Adds a hint about `direct` to the errors of unreachable hosts.
pub(crate) fn suggest_direct(summary: &mut Summary) {
    let providers = summary.packages.iter_mut().filter_map(|outcome| outcome.error.as_mut());
    let modules = summary.modules.iter_mut().filter_map(|outcome| outcome.error.as_mut());

    for error in providers.chain(modules).chain(&mut summary.failures) {
        if let Some(hint) = direct_hint(error) {
            *error = error.clone().hint(hint);
        }
    }
}

fn direct_hint(error: &Diagnostic) -> Option<String> {
    let ReasonKind::Host(host) = &error.reason()?.kind else { return None };
    let is_public =
        host == "github.com" || Tool::ALL.into_iter().any(|tool| host == tool.default_host());

    // A host that has sent a status exists here. A proxy's refusal to connect has no such status.
    let has_responded = error.request_failure().is_some_and(|failure| failure.status.is_some());

    (error.kind() == ErrorKind::Remote && !is_public && !has_responded).then(|| {
        format!(
            "if the host exists only inside an air gap, add `direct = [\"{host}/**\"]` to `provender.hcl`"
        )
    })
}
