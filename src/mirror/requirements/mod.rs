//! Finds the packages that a mirror should have. `mirror` stores them, `mirror verify` requires
//! them, and `mirror prune` keeps them. The commands differ only in where they read modules, and in
//! which versions they can select.
//!
//! - `targets` finds the root modules, lock files and project files, and splits them into groups.
//!   It also chooses the platforms of each group.
//! - `named` has the packages of a group that arguments and project files name.
//! - `expand` finds the matches of their patterns, in a registry or in a mirror.
//! - `roots` adds the required packages of its root modules and lock files, except those that
//!   the `direct` setting matches.
//! - `checkouts` gives these targets the names that catalogs record.

mod checkouts;
mod expand;
mod named;
mod roots;
mod targets;

pub(crate) use checkouts::Checkouts;
pub(crate) use expand::{
    COPY_HINT, NameSource, PatternMatches, StoredNames, module_hints, warn_if_only_providers,
};
pub(crate) use named::NamedPackages;
pub(crate) use roots::suggest_direct;
pub use roots::{LockFileRule, direct_summary};
pub use targets::MirrorTargets;
pub(crate) use targets::{TargetGroup, TargetGroups};

use std::collections::BTreeSet;

use provender_configuration::UnresolvedCall;
use provender_foundation::address::Tool;
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::version::Prereleases;
use provender_packages::module::ModuleResolver;
use provender_packages::provider::{ProviderRequirement, VersionLimit};
use provender_project::{NamedRoot, ParsedLockFile, ResolvedCall};
use provender_protocols::http::SpecifiedBy;

use crate::modules::{MirroredModules, ModuleMirrorRequirement, ModuleMirrorRun};

/// The providers and modules that one [`TargetGroup`] requires.
///
/// `mirror`, `mirror verify` and `mirror prune` all get this from one function, so they agree on
/// the packages that a mirror needs. Finding them never fails as a whole. Callers must check
/// `unresolved` and the errors of modules before they treat the lists as complete.
#[derive(Default)]
pub(crate) struct MirrorRequirements<'g> {
    /// The providers that the targets require, directly or through their modules.
    pub(crate) providers: Vec<ProviderRequirement>,
    /// The entries of each lock file that have hashes for `providers`.
    pub(crate) locks: Vec<ParsedLockFile>,
    /// The modules of root modules, and the catalogs of their stacks. Each says whether its package was
    /// available.
    pub(crate) calls: Vec<(&'g NamedRoot, ResolvedCall)>,
    /// The catalogs among `calls`.
    pub(crate) stack_catalogs: Vec<UnresolvedCall>,
    /// The packages of all modules, and the failures of the named ones.
    pub(crate) modules: MirroredModules,
    /// The root modules that have neither configuration nor a module lock, or an unknown catalog.
    pub(crate) may_call_any_module: Vec<&'g NamedRoot>,
    /// The addresses and sources that are left out because `direct` matches them.
    pub(crate) direct: BTreeSet<String>,
    pub(crate) unresolved: Vec<RequirementsGap>,
}

/// An error that leaves the list of required packages incomplete.
pub(crate) enum RequirementsGap {
    /// A configuration, lock file or listing cannot be used, so any provider or module may be
    /// missing.
    UnreadableInput(Diagnostic),
    /// A module call's source cannot be evaluated, and no module lock records it.
    UnknownSource(Diagnostic),
    /// A module is not available, and no lock file lists its providers.
    MissingModule(Diagnostic),
}

/// The options with which a command widens or narrows the packages that its targets require.
#[derive(Debug, Clone, Copy)]
pub(crate) struct RequirementOptions {
    /// The verb in "cannot VERB the root module".
    pub(crate) verb: &'static str,
    pub(crate) limit: VersionLimit,
    pub(crate) prereleases: Prereleases,
    pub(crate) lock_files: LockFileRule,
    /// Whether called modules are only read, to find the providers that they require.
    pub(crate) providers_only: bool,
}

impl RequirementOptions {
    /// The default options, which select exactly the packages that the targets need.
    pub(crate) fn new(verb: &'static str) -> Self {
        Self {
            verb,
            limit: VersionLimit::Default,
            prereleases: Prereleases::ExactOnly,
            lock_files: LockFileRule::KeepBoth,
            providers_only: false,
        }
    }
}

impl<'g> MirrorRequirements<'g> {
    /// Combines the `named` packages with the required packages of the group.
    ///
    /// Only the files of a module show what it requires, so `run` stores each module on the way,
    /// and writes its catalog. `mirror verify` and `mirror prune` pass a run that only reads.
    pub(crate) async fn find_and_store_modules(
        group: &'g TargetGroup<'_>,
        named: NamedPackages,
        options: RequirementOptions,
        mut run: ModuleMirrorRun<'_>,
    ) -> Self {
        let NamedPackages { providers, mut modules, errors, .. } = named;
        let unresolved = errors.into_iter().map(RequirementsGap::UnreadableInput).collect();
        let mut requirements = Self { providers, unresolved, ..Self::default() };

        for file in &group.lock_files {
            let added = requirements.add_lock_file(group, file);
            requirements.unresolved.extend(added.err().map(RequirementsGap::UnreadableInput));
        }

        trust_named_hosts(run.origins, &requirements.providers, &modules);
        let names = group.roots.iter().map(|root| group.checkouts.recorded_name(&root.module.dir));
        let names: Vec<_> = names.collect();
        let all_required = if options.providers_only {
            run.read_roots(&group.roots, &group.context, options.verb).await
        } else {
            run.store_root_modules(&group.roots, &names, options.verb).await
        };
        for ((root, by), required_packages) in group.roots.iter().zip(&names).zip(all_required) {
            modules.extend(options.newer_modules(by, &required_packages));
            requirements.add_root(&group.context, root, by, required_packages, options);
        }

        trust_named_hosts(run.origins, &requirements.providers, &modules);
        run.store_named_modules(&modules).await;

        requirements.modules = run.write_last_catalogs().await;
        requirements.providers.append(&mut requirements.modules.providers);

        // A package that an argument or a block names is mirrored even if `direct` matches it.
        requirements.direct.retain(|name| {
            requirements.providers.iter().all(|provider| provider.addr.to_string() != *name)
                && modules.iter().all(|module| module.request.addr.to_string() != *name)
        });
        requirements
    }

    /// The errors for unresolved requirements that fail `mirror` or `mirror verify`. An unavailable
    /// module counts only with `providers_only`, because the command otherwise reports that module
    /// itself.
    pub(crate) fn unresolved_errors(
        &self,
        options: RequirementOptions,
    ) -> impl Iterator<Item = Diagnostic> {
        self.unresolved.iter().filter_map(move |requirement| match requirement {
            RequirementsGap::UnreadableInput(error) => Some(error.clone()),
            RequirementsGap::UnknownSource(error) => {
                (!options.providers_only).then(|| error.clone())
            }
            RequirementsGap::MissingModule(error) => options.providers_only.then(|| error.clone()),
        })
    }
}

/// Lets modules refer to the public registries, and to the registries that the user has named.
/// Trusting other hosts would let a third-party module pull private packages into the mirror
/// (promise 6).
pub(crate) fn trust_named_hosts(
    resolver: &ModuleResolver,
    providers: &[ProviderRequirement],
    modules: &[ModuleMirrorRequirement],
) {
    let public = Tool::ALL.map(|tool| tool.default_host().parse().ok());
    let providers = providers
        .iter()
        .filter(|provider| provider.host_by == SpecifiedBy::User)
        .map(|provider| provider.addr.hostname());
    let modules = modules
        .iter()
        .filter(|module| module.specified_by == SpecifiedBy::User || module.is_matched)
        .map(|module| module.request.addr.hostname());

    resolver.trust_hosts(providers.chain(modules).chain(public.iter().flatten()));
}
