//! Selects a version of each provider for the root modules of a tree. Each provider's versions are
//! requested only once.

use std::collections::BTreeMap;

use futures_util::{StreamExt, stream};
use tracing::Instrument;

use provender_foundation::address::ProviderAddr;
use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, Hint, LocationStyle, Suggestion, hint, warning,
};
use provender_foundation::version::{Prereleases, Version, VersionConstraints};
use provender_packages::gate::{Purpose, admit_provider, provider_denial};
use provender_packages::provider::{
    MirrorUse, PackageSource, SourceError, VersionCandidates, VersionChoice,
    report_registry_warnings, versions_error,
};
use provender_packages::report::{outdated_lock_error, provider_span, update_locks_hint};
use provender_protocols::registry::AvailableVersions;

use crate::resolve::conflict::{
    LackingSource, as_downgrade, contradiction_error, downgrade_error, explain_conflict,
    explain_missing, lock_again, source_version_error, unavailable_error,
};
use crate::resolve::diff::ProviderChange;
use crate::resolve::overrides::{RejectedVersions, VersionOverrides};
use crate::resolve::resolved::{ProviderConstraints, ResolvedRoot, SelectedProviders};
use crate::roots::{ConfigRequirements, ConfiguredRoot};
use crate::tool_change::LockedVersion;

/// A root module whose modules have been read, and whose providers are to be selected.
pub(crate) struct ProviderSelection<'r> {
    pub(crate) root: &'r ConfiguredRoot<'r>,
    pub(crate) overrides: &'r VersionOverrides,
    pub(crate) resolved: &'r ResolvedRoot,
    /// The providers to select; usually those that `resolved` requires.
    pub(crate) constraints: ProviderConstraints,
}

/// Returns the selection of each root module, with up to `jobs` requests at once.
///
/// A provider gets its pinned version, or else its locked one, which needs no list, or else the
/// one that a unit's source locks, or else the newest that the constraints and the release policy
/// allow. For a locked version that no longer fits, see [`RejectedVersions`]. For one that is locked
/// for the other tool, see [`VersionChoice::Nearest`].
pub(crate) async fn select_providers(
    mut roots: Vec<ProviderSelection<'_>>,
    jobs: usize,
) -> Vec<SelectedProviders> {
    for ProviderSelection { overrides, resolved, constraints, .. } in &mut roots {
        // A provider that only the state needs may be pinned to its locked prerelease. Lift that
        // pin.
        for (addr, constraints) in constraints {
            if resolved.required.state_only.contains(addr) && overrides.unpins_provider(addr) {
                *constraints = VersionConstraints::default();
            }
        }
    }

    let queries = roots.iter().enumerate().flat_map(|(index, root)| root.queries(index));
    let mut queries: Vec<_> = queries.collect();
    stream::iter(&mut queries).for_each_concurrent(jobs, refuse_denied).await;

    let held = queries.iter().filter(|query| query.is_held);
    stream::iter(held).for_each_concurrent(jobs, warn_about_held_version).await;

    let versions = select_versions(queries, roots.len(), jobs).await;
    let select = |(root, versions): (ProviderSelection<'_>, _)| SelectedProviders {
        constraints: root.constraints,
        versions,
    };
    roots.into_iter().zip(versions).map(select).collect()
}

/// Replaces each version with an error if its mirror refuses to tell whether it is denied. `install`
/// does without this, since it asks the gate for each package.
pub(crate) async fn confirm_with_mirror(
    roots: &[&ConfiguredRoot<'_>],
    selections: &mut [SelectedProviders],
    jobs: usize,
) {
    let versions = roots.iter().zip(selections).flat_map(|(root, selection)| {
        selection.versions.iter_mut().map(|(addr, version)| (root.source, addr, version))
    });
    stream::iter(versions)
        .for_each_concurrent(jobs, async |(source, addr, selected)| {
            let Ok(version) = selected else { return };

            // A mirror among the installation methods works without its catalogs.
            if source.mirror_use(addr).await != MirrorUse::Always {
                return;
            }
            let admission = admit_provider(source, addr, version, Purpose::Keep).await;
            if let Err(error) = admission.and_then(|admission| Ok(admission?)) {
                *selected = Err(error);
            }
        })
        .await;
}

/// Only an upgrade, or a constraint that excludes it, replaces a locked version that is denied.
async fn refuse_denied(query: &mut VersionQuery<'_>) {
    if let Ok(Some(locked)) = &query.locked
        && let Some(denied) = provider_denial(query.root.source, query.addr, locked).await
    {
        query.locked = Err(denied.into());
    }
}

impl ProviderSelection<'_> {
    fn queries(&self, root_index: usize) -> Vec<VersionQuery<'_>> {
        let required = &self.resolved.required;

        let mut queries = Vec::new();
        for (addr, constraints) in &self.constraints {
            let previous = self.resolved.locks.provider_version(addr);

            // A missing module may have constraints of its own, so locked versions stay then.
            let is_unpinned = self.overrides.unpins_provider(addr) && !required.lacks_constraints();
            let may_move = is_unpinned && self.may_upgrade(addr);
            let locked_by_tool = self.resolved.locks.locked_version(addr);
            let (kept, nearest) = match locked_by_tool {
                Some(LockedVersion::Own(version)) if !may_move => (Some(version), None),
                Some(LockedVersion::OtherTool(version)) if !may_move => (None, Some(version)),
                Some(_) | None => (None, None),
            };
            let pinned = self.overrides.providers.get(addr).or(kept);

            // Unlike a locked version, that of a unit's source still has to pass the release
            // policy.
            let inherited = required
                .inherited_lock(addr)
                .map(|lock| &lock.version)
                .filter(|version| pinned.map_or(!may_move, |pinned| pinned == *version));
            let pinned = if inherited.is_some() { None } else { pinned };

            let policy = self.overrides.rejected_versions;
            let (locked, rejected) = match pinned {
                Some(pinned) if can_replace(constraints, pinned, policy) => (None, Some(pinned)),
                pinned => (pinned, None),
            };

            let still_fits = |version| constraints.allows(version, Prereleases::ExactOnly);
            queries.push(VersionQuery {
                root_index,
                root: self.root,
                addr,
                constraints,
                required,
                locked: locked_version(addr, constraints, locked),
                previous,
                is_from_other_tool: matches!(locked_by_tool, Some(LockedVersion::OtherTool(_))),
                rejected,
                nearest,
                policy,
                inherited,
                is_held: is_unpinned && !may_move && previous.is_some_and(still_fits),
            });
        }

        queries
    }

    /// Whether an upgrade may move `addr`. If some of its constraints are unknown, the user has to
    /// name it, and gets a warning.
    fn may_upgrade(&self, addr: &ProviderAddr) -> bool {
        if !self.resolved.required.unresolved.may_constrain(addr) {
            return true;
        }

        let name = addr.for_display(self.resolved.tool());
        let is_named = self.overrides.named_providers.contains(addr);
        if is_named {
            warn_about_unchecked_upgrade(&name);
        }
        is_named
    }
}

/// A provider that a root module requires, with its constraints and locked version.
struct VersionQuery<'r> {
    /// The index of the root module in the run.
    root_index: usize,
    root: &'r ConfiguredRoot<'r>,
    addr: &'r ProviderAddr,
    constraints: &'r VersionConstraints,
    required: &'r ConfigRequirements,
    /// The version that the lock file selects; `None` if the source has to be queried.
    locked: Result<Option<Version>, Diagnostic>,
    /// The version that is locked now, whether it stays or not.
    previous: Option<&'r Version>,
    /// Whether `previous` is locked for the other tool.
    is_from_other_tool: bool,
    /// The locked version, if it no longer fits and `policy` lets another one replace it.
    rejected: Option<&'r Version>,
    /// The version that is locked for the other tool, if it is to stay.
    nearest: Option<&'r Version>,
    policy: RejectedVersions,
    /// The version that the source of a unit locks, if that is the one to select.
    inherited: Option<&'r Version>,
    /// Whether an upgrade keeps the locked version, because some constraints are unknown.
    is_held: bool,
}

/// The version of each provider of a root module, or why there is none.
type SelectedVersions = BTreeMap<ProviderAddr, Result<Version, Diagnostic>>;

/// The version that the lock file selects, if it has one.
fn locked_version(
    addr: &ProviderAddr,
    constraints: &VersionConstraints,
    locked: Option<&Version>,
) -> Result<Option<Version>, Diagnostic> {
    let Some(locked) = locked else { return Ok(None) };

    if constraints.allows(locked, Prereleases::ExactOnly) {
        return Ok(Some(locked.clone()));
    }

    let required = if constraints.is_empty() {
        "a version that is not a prerelease".to_owned()
    } else {
        format!("`{constraints}`")
    };
    let message = format!(
        "the lock file selects `{addr}` {locked}, but the configuration requires {required}"
    );

    let change =
        ProviderChange::Rejected { locked: locked.clone(), constraints: constraints.clone() };
    let error = outdated_lock_error(message, vec![change.fact(addr, None)]);
    Err(error.hint(update_locks_hint(lock_again(change.needs_downgrade()))))
}

/// Warns that the provider `name` moves because the user has named it.
pub fn warn_about_unchecked_upgrade(name: &str) {
    warning!("upgrading `{name}` also where its constraints are unknown")
        .hint("check that `init` accepts the version")
        .warn();
}

/// How to upgrade the provider `name` in the root modules where its constraints are unknown.
pub fn unknown_constraints_hint(name: String) -> Hint {
    hint!("upgrade it there with `init -upgrade`, or anyway with ", Suggestion::relock(name))
}

/// Whether the constraints reject `locked`, and `policy` lets another version replace it.
fn can_replace(
    constraints: &VersionConstraints,
    locked: &Version,
    policy: RejectedVersions,
) -> bool {
    let is_admitted = match policy {
        RejectedVersions::Refuse => false,
        RejectedVersions::Raise => constraints.allows_newer_than(locked),
        RejectedVersions::RaiseOrLower => true,
    };

    is_admitted && !constraints.allows(locked, Prereleases::ExactOnly)
}

/// Selects a version for each query of `root_count` root modules, with up to `jobs` requests at once.
async fn select_versions(
    queries: Vec<VersionQuery<'_>>,
    root_count: usize,
    jobs: usize,
) -> Vec<SelectedVersions> {
    let mut selected = vec![SelectedVersions::new(); root_count];
    let mut unresolved = BTreeMap::<_, Vec<_>>::new();

    for mut query in queries {
        if let Some(locked) = std::mem::replace(&mut query.locked, Ok(None)).transpose() {
            let locked = locked.map_err(|error| query.explain_mismatch(error, query.previous));
            selected[query.root_index].insert(query.addr.clone(), locked);
        } else {
            unresolved.entry((query.root.source_id, query.addr)).or_default().push(query);
        }
    }

    let requests = stream::iter(&unresolved).map(|((_, addr), queries)| {
        select_for_provider(addr, queries).instrument(provider_span(addr))
    });
    let versions: Vec<_> = requests.buffered(jobs).collect().await;
    for (query, version) in unresolved.values().flatten().zip(versions.into_iter().flatten()) {
        selected[query.root_index].insert(query.addr.clone(), version);
    }
    selected
}

/// The version for each of `queries`. They have the same source, so that takes one request.
async fn select_for_provider(
    addr: &ProviderAddr,
    queries: &[VersionQuery<'_>],
) -> Vec<Result<Version, Diagnostic>> {
    let available = match queries[0].root.source.available_versions(addr).await {
        Ok(available) => available,
        Err(source) => {
            let is_missing = (source.is_not_found()
                || matches!(source, SourceError::ProviderNotFound(_)))
                && !matches!(source, SourceError::Offline(_));
            let error = versions_error(addr, source);
            let failure = |query: &VersionQuery<'_>| {
                Err(if is_missing { query.locate(error.clone()) } else { error.clone() })
            };
            return queries.iter().map(failure).collect();
        }
    };
    report_registry_warnings(addr, &available);

    let mut selected = Vec::new();
    for query in queries {
        let version = query.select_without_downgrade(&available).await;
        if version.is_ok() {
            warn_about_unchecked_replacement(query);
        }
        let all = available.versions.iter().map(|entry| &entry.version);
        selected.push(version.map_err(|error| query.explain_mismatch(error, all)));
    }
    selected
}

/// Warns that an upgrade keeps a version, unless the known constraints allow no newer release.
async fn warn_about_held_version(query: &VersionQuery<'_>) {
    if let Ok(available) = query.root.source.available_versions(query.addr).await
        && query.select(&available).await.is_ok_and(|newest| Some(&newest) <= query.previous)
    {
        return;
    }

    let name = query.addr.for_display(query.root.module.tool);
    warning!("`{name}` keeps its version where its constraints are unknown")
        .hint(unknown_constraints_hint(name))
        .warn();
}

/// Warns if a locked version is replaced although some constraints are unknown. The text names no
/// version or root module, so that it is printed once for each provider.
fn warn_about_unchecked_replacement(query: &VersionQuery<'_>) {
    if query.rejected.is_some() && query.required.unresolved.may_constrain(query.addr) {
        let name = query.addr.for_display(query.root.module.tool);
        warning!("`{name}` needs another version where some of its constraints are unknown")
            .hint("check that `init` accepts the version")
            .warn();
    }
}

impl VersionQuery<'_> {
    /// Like [`Self::select`], but fails for a version below a locked one that could stay. The state
    /// may need the locked version, whichever tool has written it.
    async fn select_without_downgrade(
        &self,
        available: &AvailableVersions,
    ) -> Result<Version, Diagnostic> {
        let selected = self.select(available).await?;

        let Some(locked) = self.previous else { return Ok(selected) };
        if !locked.is_newer_than(&selected) || self.policy == RejectedVersions::RaiseOrLower {
            return Ok(selected);
        }

        if !self.constraints.allows(locked, Prereleases::ExactOnly) {
            if self.nearest.is_none() {
                return Ok(selected);
            }

            // The new tool does not know the locked versions, so it would not refuse this itself.
            let error = downgrade_error(self.addr, self.constraints, locked, &selected);
            return Err(as_downgrade(error));
        }
        let admission = admit_provider(self.root.source, self.addr, locked, Purpose::Keep);
        if self.nearest.is_none() && admission.await?.is_err() {
            return Ok(selected);
        }

        let source = if self.is_from_other_tool {
            LackingSource::NewTool(self.root.module.tool)
        } else if self.root.source.mirror_use(self.addr).await == MirrorUse::Never {
            LackingSource::Registry
        } else {
            LackingSource::Mirror
        };
        Err(unavailable_error(self.addr, locked, &selected, source))
    }

    async fn select(&self, available: &AvailableVersions) -> Result<Version, Diagnostic> {
        let Self { root, addr, constraints, previous, .. } = *self;
        let successors = self.successors(available).await;

        let available = successors.as_ref().unwrap_or(available);
        let candidates = VersionCandidates::new(root.source, addr, available, previous);
        if let Some(version) = self.inherited {
            let selected = candidates.select_newest(&VersionConstraints::exactly(version)).await;
            return selected.map_err(|error| source_version_error(addr, version, error));
        }
        if let Some(locked) = self.nearest {
            let choice = VersionChoice::Nearest(locked.clone());
            return candidates.select_one(constraints, &choice).await;
        }

        let version = candidates.select_newest(constraints).await?;
        match self.rejected {
            Some(rejected)
                if rejected.is_newer_than(&version) && self.policy == RejectedVersions::Raise =>
            {
                Err(downgrade_error(addr, constraints, rejected, &version))
            }
            // This comes after the selection, so that one run names all that a mirror lacks.
            Some(rejected) if self.required.lacks_constraints() => {
                let message = format!(
                    "`{addr}` {rejected} does not match `{constraints}`, but a module that could not be read may constrain its next version"
                );
                Err(ErrorKind::Difference
                    .error(message)
                    .hint("repair that module first, or run the tool's `init -upgrade`"))
            }
            Some(_) | None => Ok(version),
        }
    }

    /// The newer versions with the major version of `rejected`; `None` unless one of them fits. The
    /// minimum age is not considered, since waiting is better than a new major version.
    async fn successors(&self, available: &AvailableVersions) -> Option<AvailableVersions> {
        let rejected = self.rejected?;
        let mut successors = available.clone();
        successors
            .versions
            .retain(|entry| entry.version > *rejected && entry.version.major() == rejected.major());

        let versions = successors.versions.iter().map(|entry| &entry.version);
        let has_match = stream::iter(self.constraints.matching(versions, Prereleases::ExactOnly))
            .any(async |version| {
                provider_denial(self.root.source, self.addr, version).await.is_none()
            })
            .await;
        has_match.then_some(successors)
    }

    /// Adds where the constraints come from, if they are what rules out all `versions`.
    fn explain_mismatch<'v>(
        &self,
        error: Diagnostic,
        versions: impl IntoIterator<Item = &'v Version>,
    ) -> Diagnostic {
        if self.constraints.matching(versions, Prereleases::ExactOnly).next().is_some() {
            return error;
        }

        let tool = self.root.module.tool;
        if self.constraints.is_contradictory() {
            return contradiction_error(&self.required.graph, self.addr, self.constraints, tool);
        }
        explain_conflict(error, &self.required.graph, self.addr, tool)
    }

    /// Adds the place that requires the provider to a "not found" error, since the address may have
    /// a typo. Adds the constraints, too, since a mirror has to get a version that fits.
    fn locate(&self, error: Diagnostic) -> Diagnostic {
        let versions =
            self.inherited.map_or_else(|| self.constraints.to_string(), Version::to_string);
        let mut error = explain_missing(error, &self.required.graph, self.addr)
            .map_hints(|hint| hint.with_constraints(&self.addr.to_string(), &versions));

        let Some(location) = self.required.locations.get(self.addr) else {
            return error;
        };

        if self.addr.is_implied() {
            error = error.hint_first(self.source_hint());
        }
        error
            .context("cannot use the provider that is required")
            .citing(location, LocationStyle::In)
    }

    /// The hint for an address that the tools assume if a module gives no `source`.
    fn source_hint(&self) -> String {
        let ty = self.addr.ty();
        match self.required.locations.keys().find(|other| other.ty() == ty && *other != self.addr) {
            Some(other) => format!(
                "if you mean `{other}`, add it to `required_providers` in this module too; modules do not inherit it"
            ),
            None => format!(
                "`hashicorp/{ty}` is assumed unless `required_providers` in the same module has a `source` for `{ty}`"
            ),
        }
    }
}
