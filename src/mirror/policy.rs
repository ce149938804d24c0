//! Applies the rules of a project file to the providers and modules in a mirror.
//!
//! The result is a [`Status`] in the catalog, so runs without the project file write the same index
//! files. A denied version stays denied until a rule allows it. A mirror records only the blocks of
//! a file that the user has named, and keeps them for later versions (`recorded`).

use std::collections::{BTreeMap, BTreeSet};
use std::slice;
use std::sync::Arc;

use futures_util::TryStreamExt;
use jiff::Timestamp;

use provender_foundation::address::Release;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::secret::sanitize_server_text;
use provender_packages::context::RunContext;
use provender_packages::module::TagStatuses;
use provender_packages::provider::{ReleasePolicy, RetainedVersions};
use provender_packages::report::{
    Action, PackageOutcome, PolicyDecision, PolicyOutcome, Summary, WriteMode,
};
use provender_settings::{
    AgeLimit, BlockReason, BlockedRelease, IN_THIS_MIRROR, KnownProviders, ReleaseRules, Rule,
    RuleAction,
};

use crate::add::update::MirrorUpdate;
use crate::adopt::{UnindexedPackage, unread_file};
use crate::catalog::{ModuleRelease, ProviderRelease, ReservationState};
use crate::git::{recorded_tag_statuses, stored_tag_statuses};
use crate::recorded::RecordedRules;
use crate::{Catalog, CatalogId, CatalogSnapshot, Entry, EntryContents, EntryId, Mirror, Status};

/// Applies the rules before and after a run of `mirror`.
#[derive(Debug)]
pub(crate) struct PolicyApplier {
    mirror: Mirror,
    policy: Arc<ReleasePolicy>,
    /// The rules of the source of a transfer.
    source: RecordedRules,
    /// The mirror's rules, with those that this run records.
    pub(crate) recorded: RecordedRules,
    /// Whether `recorded` differs from what the mirror had.
    changes_rules: bool,
    mode: WriteMode,
    outcomes: BTreeSet<PolicyOutcome>,
    /// The errors of the damaged catalogs to which a block may apply.
    failures: Vec<Diagnostic>,
    /// Whether the rules deny every listed version. They are then applied after the run, which may
    /// add a version that they allow.
    is_postponed: bool,
}

impl PolicyApplier {
    /// Denies and allows the versions that the mirror has, so that clients lose a denied one before
    /// anything is downloaded.
    pub(crate) async fn write_initial_statuses(
        context: &RunContext<'_>,
        mirror: &Mirror,
        mode: WriteMode,
    ) -> Result<Self, Diagnostic> {
        Box::pin(Self::begin_transfer(context, mirror, &RecordedRules::default(), mode)).await
    }

    /// Like [`Self::write_initial_statuses`], and also records the rules of the `source` mirror.
    pub(crate) async fn begin_transfer(
        context: &RunContext<'_>,
        mirror: &Mirror,
        source: &RecordedRules,
        mode: WriteMode,
    ) -> Result<Self, Diagnostic> {
        let policy = context.for_mirroring().policy();
        policy.hide_warnings();
        let recorded = mirror.planned_rules(source, &policy.rules).await?;

        let mut run = Self {
            mirror: mirror.clone(),
            policy,
            source: source.clone(),
            changes_rules: recorded != *mirror.known_rules().await?,
            recorded,
            mode,
            outcomes: BTreeSet::new(),
            failures: Vec::new(),
            is_postponed: false,
        };
        run.is_postponed = !run.write_rule_statuses(false).await?;
        Ok(run)
    }

    /// Stores which versions the run has skipped as denied or too new, and adds all decisions and
    /// failures to `update`.
    pub(crate) async fn write_final_statuses(mut self, update: &mut MirrorUpdate) {
        // Skipped versions are no change for `--check`, so look at the outcomes before adding them.
        update.changes_status |= self.changes_rules || !self.outcomes.is_empty();
        update.changes_rules = self.changes_rules;

        let summary = &mut update.summary;
        let added = summary.count(Action::WouldFetch) + summary.count_modules(Action::WouldFetch);

        // Apply the rules now if they were postponed, or if the run may have added a version that
        // they deprecate.
        if self.is_postponed || self.policy.rules.can_deprecate() {
            match self.write_rule_statuses(added > 0).await {
                Ok(true) => {}
                Ok(false) => return summary.failures.push(self.all_denied_error()),
                Err(error) => summary.failures.push(error),
            }
        }

        for (id, skipped) in self.skipped_versions(summary) {
            summary.failures.extend(self.write_skipped(&id, &skipped).await.err());
        }

        self.failures.dedup();
        summary.failures.append(&mut self.failures);
        summary.policy.append(&mut self.outcomes);
    }

    /// Applies the rules to all catalogs. Returns `false`, and changes nothing, if clients would
    /// lose every provider and module.
    async fn write_rule_statuses(&mut self, mut is_any_left: bool) -> Result<bool, Diagnostic> {
        let policy = Arc::clone(&self.policy);
        if !policy.rules.can_change_mirror() && self.recorded.is_empty() {
            return Ok(true);
        }

        let mut affected = Vec::new();
        let mut was_any_listed = false;
        let mirror = self.mirror.clone();
        let mut unread = BTreeSet::from_iter(mirror.backend().catalog_ids().await?);
        let mut catalogs = mirror.read_all().await?;
        while let Some(CatalogSnapshot { catalog, .. }) = catalogs.try_next().await? {
            unread.remove(&catalog.id);
            let mut after = Catalog::clone(&catalog);
            apply_rules(&mut after, &policy.rules);
            was_any_listed |= lists_a_version(&catalog);
            is_any_left |= lists_a_version(&after);
            if catalog.check_understood().is_ok() {
                self.recorded.enforce(&mut after);
            }

            // An interrupted run may have changed the catalog, but not the index files.
            let has_rule = |id: EntryId| {
                find_rule(&catalog, &id, &policy.rules).is_some()
                    || find_deprecation(&catalog.id, &id, &policy.rules).is_some()
            };
            let is_named = policy.rules.can_change_mirror();
            if after != *catalog || (is_named && catalog.entries().map(Entry::id).any(has_rule)) {
                affected.push(after.id);
            }
        }

        // The index files of a damaged catalog may go on offering what a block denies.
        for id in unread.iter().filter(|id| may_have_rule(id, &policy.rules)) {
            self.failures.extend(mirror.read(id).await.err());
        }

        if was_any_listed && !is_any_left {
            return Ok(false);
        }

        // The rules come first, so that another writer cannot list a version after its catalog's turn.
        if self.mode == WriteMode::Write {
            Box::pin(mirror.record_rules(&self.source, &policy.rules)).await?;
        }

        let recorded = self.recorded.clone();
        let apply = |catalog: &mut Catalog| {
            let mut outcomes = apply_rules(catalog, &policy.rules);
            for id in recorded.enforce(catalog) {
                let entry = catalog.get(&id).expect("the rules change only existing entries");
                outcomes.push(outcome(catalog, &id, entry.status(), entry.deprecation_reason()));
            }
            outcomes
        };
        for id in affected {
            self.write_catalog(&mut mirror.read(&id).await?, apply).await?;
        }

        Box::pin(self.write_unindexed_denials()).await?;
        Box::pin(self.write_exact_denials()).await?;
        Ok(true)
    }

    /// Creates a catalog entry for each version that a block denies by its exact name, and that the
    /// mirror lacks. Clients read only catalogs, and one of them may have that version installed.
    async fn write_exact_denials(&mut self) -> Result<(), Diagnostic> {
        let policy = Arc::clone(&self.policy);

        for denied in policy.rules.exact_denials() {
            let Some((id, entry)) = skipped_entry(&denied) else { continue };
            let Some(mut snapshot) = self.mirror.read_intact(&id).await? else { continue };
            if snapshot.catalog.get(&entry.id()).is_some() {
                continue;
            }

            // The new index files must keep the versions that another program has listed.
            if self.mode == WriteMode::Write {
                self.mirror.adopt(&mut snapshot).await?;
            }

            let deny = |catalog: &mut Catalog| {
                let mut outcomes = apply_rules(catalog, &policy.rules);
                outcomes.extend(record_skipped(catalog, slice::from_ref(&entry), Timestamp::now()));
                outcomes
            };
            self.write_catalog(&mut snapshot, deny).await?;
        }

        Ok(())
    }

    /// Denies and hides the packages that no index lists, if a recorded rule denies their version.
    async fn write_unindexed_denials(&mut self) -> Result<(), Diagnostic> {
        let mirror = self.mirror.clone();

        for (id, dirs) in mirror.inventory().await?.provider_dirs {
            let CatalogId::Provider(addr) = &id else { continue };
            let may_deny =
                |rule: &Rule| rule.action == RuleAction::Deny && rule.releases.names_provider(addr);
            if !self.recorded.all().any(|list| list.blocks().any(may_deny)) {
                continue;
            }

            let Some(mut snapshot) = mirror.read_intact(&id).await? else { continue };
            for dir in dirs {
                for found in mirror.find_by_path(addr, &dir).await? {
                    Box::pin(self.write_unindexed_denial(&found, &mut snapshot)).await?;
                }
            }
        }

        Ok(())
    }

    async fn write_unindexed_denial(
        &mut self,
        found: &UnindexedPackage,
        snapshot: &mut CatalogSnapshot,
    ) -> Result<(), Diagnostic> {
        let id = EntryId::Provider(found.id.version.clone());
        let Some(rule) = self.recorded.denial(&snapshot.catalog, &id) else { return Ok(()) };

        let status = Status::Denied { reason: rule.reason.clone() };
        let deny = |catalog: &mut Catalog| {
            if !catalog.get(&id).is_some_and(|entry| entry.status().is_denied()) {
                catalog.apply_status(&id, status.clone());
            }
            vec![outcome(catalog, &id, &status, None)]
        };
        self.write_catalog(snapshot, deny).await?;

        if self.mode == WriteMode::DryRun {
            return Ok(());
        }

        // Writing the index files has moved an archive at its standard path to `unlisted`. The tools
        // also find a directory, or an archive with another spelling.
        let backend = self.mirror.backend();
        for path in found.files.keys() {
            let file = unread_file(&found.id, path.clone(), 0);
            if found.link.is_some() || backend.size(&file).await?.is_some() {
                let target = backend.quarantine(&file.catalog, path).await?;
                let path = backend.display_path(path);
                tracing::warn!("moved `{path}` to `{target}`, because its version is denied");
            }
        }
        Ok(())
    }

    /// The versions that selection has passed over. Catalogs with new packages are included,
    /// because these may supersede a version that was held back.
    fn skipped_versions(&self, summary: &Summary) -> BTreeMap<CatalogId, Vec<Entry>> {
        let providers =
            summary.packages.iter().filter(|package| package.action == Action::Mirrored);
        let providers = providers.map(|package| CatalogId::Provider(package.id.addr.clone()));
        let mut skipped: BTreeMap<_, Vec<Entry>> = BTreeMap::new();
        for id in providers {
            skipped.entry(id).or_default();
        }

        for release in self.policy.rejected_releases() {
            let Some((id, entry)) = skipped_entry(&release) else { continue };
            if !release.is_denied() && is_added(summary, &release) {
                tracing::warn!(
                    "a lock file needs {}, so all clients of the mirror can select it, although it would be {}",
                    release.name,
                    entry.status()
                );
            } else if !release.is_denied() || self.policy.rules.can_change_mirror() {
                skipped.entry(id).or_default().push(entry);
            }
        }

        skipped
    }

    async fn write_skipped(&mut self, id: &CatalogId, skipped: &[Entry]) -> Result<(), Diagnostic> {
        let Some(mut snapshot) = self.mirror.read_intact(id).await? else { return Ok(()) };
        let now = Timestamp::now();
        if skipped.is_empty() && !snapshot.catalog.entries().any(|entry| is_old_enough(entry, now))
        {
            return Ok(());
        }

        self.write_catalog(&mut snapshot, |catalog| record_skipped(catalog, skipped, now)).await
    }

    async fn write_catalog(
        &mut self,
        snapshot: &mut CatalogSnapshot,
        change: impl Fn(&mut Catalog) -> Vec<PolicyOutcome>,
    ) -> Result<(), Diagnostic> {
        let outcomes = match self.mode {
            WriteMode::Write => self.mirror.update(snapshot, |catalog| Ok(change(catalog))).await?,
            WriteMode::DryRun => change(&mut Catalog::clone(&snapshot.catalog)),
        };

        self.outcomes.extend(outcomes);
        Ok(())
    }

    fn all_denied_error(&self) -> Diagnostic {
        let location = self.mirror.backend().location();
        ErrorKind::Local
            .error(format!("the project file denies every version in `{location}`"))
            .hint("the mirror stays as it is; correct the `deny` blocks")
    }
}

/// Fails if a version is denied in a mirror, unless `rules` allow it.
pub(crate) fn check_denied(
    catalog: &Catalog,
    id: &EntryId,
    rules: &ReleaseRules,
) -> Result<(), Box<BlockedRelease>> {
    // Repositories and archives have no version; `check_denied_source` checks them.
    let Some(name) = release_name(&catalog.id, id) else { return Ok(()) };

    stored_denial(catalog, id, rules)
        .map_or(Ok(()), |reason| Err(BlockedRelease::new(name, reason)))
}

/// Fails if the mirror refuses to store a version, because the version is deleted or denied there.
fn check_refused(
    catalog: &Catalog,
    id: &EntryId,
    rules: &ReleaseRules,
) -> Result<(), Box<BlockedRelease>> {
    if catalog.is_deleted(id)
        && let Some(name) = release_name(&catalog.id, id)
    {
        return Err(BlockedRelease::new(name, BlockReason::Deleted));
    }

    check_denied(catalog, id, rules)
}

/// Like [`check_refused`], for a run with this `policy`. A version that the catalog lacks also has to
/// pass the mirror's recorded rules.
pub(crate) fn check_addition(
    catalog: &Catalog,
    id: &EntryId,
    policy: &ReleasePolicy,
) -> Result<(), Box<BlockedRelease>> {
    check_refused(catalog, id, &policy.rules)?;

    let name = if catalog.is_published(id) { None } else { release_name(&catalog.id, id) };
    name.and_then(|name| policy.recorded_denial(&name)).map_or(Ok(()), Err)
}

/// The versions that the mirror refuses to store, because they are deleted or denied there.
pub(crate) fn refused_releases(catalog: &Catalog, rules: &ReleaseRules) -> Vec<BlockedRelease> {
    let known = catalog.entries().chain(catalog.reserved_entries(ReservationState::Deleted));
    let refused = known.filter_map(|entry| check_refused(catalog, &entry.id(), rules).err());

    refused.map(|release| *release).collect()
}

fn release_name(catalog: &CatalogId, id: &EntryId) -> Option<Release> {
    match (catalog, id) {
        (CatalogId::Provider(addr), EntryId::Provider(version)) => {
            Some(Release::provider(addr, version))
        }
        (CatalogId::Module(addr), EntryId::Module(version)) => Some(Release::module(addr, version)),
        (_, _) => None,
    }
}

/// Like [`check_denied`], for a repository or an archive.
pub(crate) fn check_denied_source(
    catalog: &Catalog,
    rules: &ReleaseRules,
) -> Result<(), Diagnostic> {
    let reason = stored_denial(catalog, &EntryId::Source, rules);
    reason.map_or(Ok(()), |reason| {
        Err(BlockedRelease::new(Release::repository(&catalog.name()), reason).into())
    })
}

fn stored_denial(catalog: &Catalog, id: &EntryId, rules: &ReleaseRules) -> Option<BlockReason> {
    let Status::Denied { reason } = catalog.get(id)?.status() else { return None };
    if find_rule(catalog, id, rules).is_some_and(|rule| rule.action == RuleAction::Allow) {
        return None;
    }

    Some(BlockReason::Denied { reason: reason.clone(), file: IN_THIS_MIRROR.to_owned() })
}

/// Warns about `allow` and `deny` blocks that match nothing. `offered` has all versions of the
/// providers whose registry was queried.
pub(crate) async fn warn_about_typos(
    mirror: &Mirror,
    rules: &ReleaseRules,
    offered: &RetainedVersions,
) -> Result<(), Diagnostic> {
    if rules.blocks().next().is_none() {
        return Ok(());
    }

    let mut known = KnownProviders::new();
    for id in mirror.backend().catalog_ids().await? {
        let CatalogId::Provider(addr) = &id else { continue };

        // The denial of a misspelled address creates a catalog, which must not hide the typo.
        let is_named =
            |rule: &Rule| rule.versions().is_some() && rule.releases.names_provider(addr);
        let has_only_denials = |snapshot: CatalogSnapshot| snapshot.catalog.has_only_denials();
        if !rules.blocks().any(is_named)
            || !mirror.read_intact(&id).await?.is_some_and(has_only_denials)
        {
            known.insert(addr.clone(), None);
        }
    }

    for (addr, versions) in offered {
        // Include the stored versions, because the registry may have withdrawn some.
        let catalog = mirror.read(&CatalogId::Provider(addr.clone())).await?.catalog;
        let stored = catalog.releases().filter(|release| !release.packages.is_empty());
        let stored = stored.map(|release| release.version.clone());
        known.insert(addr.clone(), Some(stored.chain(versions.iter().cloned()).collect()));
    }

    for typo in rules.likely_typos(&known) {
        tracing::warn!("{typo}");
    }

    Ok(())
}

/// The last `allow` or `deny` block that matches an entry. A repository or an archive has to be in
/// `catalog`, since only its entry has its name.
pub fn find_rule<'r>(catalog: &Catalog, id: &EntryId, rules: &'r ReleaseRules) -> Option<&'r Rule> {
    if let (CatalogId::Provider(addr), EntryId::Provider(version)) = (&catalog.id, id) {
        rules.mirror_rule(&Release::provider(addr, version))
    } else if let (CatalogId::Module(addr), EntryId::Module(version)) = (&catalog.id, id) {
        rules.mirror_rule(&Release::module(addr, version))
    } else {
        catalog.get(id)?;
        match catalog.id {
            CatalogId::Repository(_) => rules.mirror_rule(&Release::repository(&catalog.name())),
            CatalogId::Provider(_) | CatalogId::Module(_) | CatalogId::Archive(_) => {
                rules.mirror_rule(&Release::archive(&catalog.name()))
            }
        }
    }
}

/// Whether a block may match an entry of the catalog `id`. Only its entry has the name of a source.
fn may_have_rule(id: &CatalogId, rules: &ReleaseRules) -> bool {
    rules.blocks().any(|rule| match id {
        CatalogId::Provider(addr) => rule.releases.names_provider(addr),
        CatalogId::Module(addr) => rule.releases.names_module(addr),
        CatalogId::Repository(_) | CatalogId::Archive(_) => true,
    })
}

/// The reason of the last `deprecate` block that matches a version.
pub fn find_deprecation<'r>(
    catalog: &CatalogId,
    id: &EntryId,
    rules: &'r ReleaseRules,
) -> Option<&'r str> {
    if let (CatalogId::Provider(addr), EntryId::Provider(version)) = (catalog, id) {
        rules.deprecation(&Release::provider(addr, version))
    } else if let (CatalogId::Module(addr), EntryId::Module(version)) = (catalog, id) {
        rules.deprecation(&Release::module(addr, version))
    } else {
        None
    }
}

/// How old an entry has to be; `None` if it may have any age.
pub fn age_limit(catalog: &CatalogId, id: &EntryId, rules: &ReleaseRules) -> Option<AgeLimit> {
    if let (CatalogId::Provider(addr), EntryId::Provider(version)) = (catalog, id) {
        rules.age_limit(&Release::provider(addr, version))
    } else if let (CatalogId::Module(addr), EntryId::Module(version)) = (catalog, id) {
        rules.age_limit(&Release::module(addr, version))
    } else {
        None
    }
}

/// Whether a client with these rules passes over an entry because of its release date.
pub(crate) fn is_too_new(
    catalog: &CatalogId,
    entry: &Entry,
    rules: &ReleaseRules,
    now: Timestamp,
) -> bool {
    let limit = age_limit(catalog, &entry.id(), rules);
    limit.and_then(|limit| limit.block_reason(entry.released()?, now)).is_some()
}

/// Gives each entry the status that its rule asks for. Returns the changes.
pub(super) fn apply_rules(catalog: &mut Catalog, rules: &ReleaseRules) -> Vec<PolicyOutcome> {
    if !rules.can_change_mirror() {
        return Vec::new();
    }

    let change = |entry: &Entry| {
        let rule = find_rule(catalog, &entry.id(), rules)?;
        let status = match (rule.action, entry.status()) {
            (RuleAction::Deny, _) => Status::Denied { reason: rule.reason.clone() },
            (RuleAction::Allow, Status::HeldBack { .. }) if !rule.allows_any_age() => return None,
            (RuleAction::Allow, Status::Denied { .. } | Status::HeldBack { .. }) => Status::Listed,
            (RuleAction::Allow, Status::Listed | Status::Pruned { .. })
            | (RuleAction::Deprecate, _) => return None,
        };

        (status != *entry.status()).then(|| (entry.id(), status, entry.deprecation_reason()))
    };

    let changes: Vec<_> = catalog.entries().filter_map(change).collect();

    let mut outcomes = Vec::new();
    for (id, status, deprecation) in changes {
        outcomes.push(outcome(catalog, &id, &status, deprecation));
        catalog.apply_status(&id, status);
    }

    outcomes.extend(apply_deprecations(catalog, rules));
    outcomes.extend(apply_tag_rules(catalog, rules));
    outcomes
}

/// Stores the statuses of the tags of a repository. Returns the changes.
fn apply_tag_rules(catalog: &mut Catalog, rules: &ReleaseRules) -> Vec<PolicyOutcome> {
    let old = stored_tag_statuses(catalog);
    let new = recorded_tag_statuses(catalog, rules);

    let describe = |tags: &TagStatuses, name: &String| {
        let denied = tags.denied.get(name).map(|reason| Status::Denied { reason: reason.clone() });
        let deprecation = tags.deprecated.get(name).map(|reason| sanitize_server_text(reason));
        let described =
            outcome(catalog, &EntryId::Source, &denied.unwrap_or_default(), deprecation);
        PolicyOutcome { version: name.clone(), ..described }
    };
    let names: BTreeSet<_> = [&old, &new]
        .into_iter()
        .flat_map(|tags| tags.denied.keys().chain(tags.deprecated.keys()))
        .collect();
    let changed = names.into_iter().filter(|name| describe(&old, name) != describe(&new, name));
    let outcomes = changed.map(|name| describe(&new, name)).collect();

    catalog.set_tag_statuses(new);
    outcomes
}

/// Stores the reasons of `deprecate` blocks. An `allow` block for its address removes a stored
/// deprecation.
fn apply_deprecations(catalog: &mut Catalog, rules: &ReleaseRules) -> Vec<PolicyOutcome> {
    let change = |entry: &Entry| {
        let id = entry.id();
        let deprecation = find_deprecation(&catalog.id, &id, rules).map(str::to_owned);
        let is_decided = deprecation.is_some()
            || find_rule(catalog, &id, rules).is_some_and(Rule::allows_any_age);

        (is_decided && deprecation.as_deref() != entry.deprecation()).then_some((id, deprecation))
    };
    let changes: Vec<_> = catalog.entries().filter_map(change).collect();

    let mut outcomes = Vec::new();
    for (id, deprecation) in changes {
        catalog.deprecate(&id, deprecation);
        if let Some(entry) = catalog.get(&id).filter(|entry| entry.status().is_listed()) {
            outcomes.push(outcome(catalog, &id, entry.status(), entry.deprecation_reason()));
        }
    }
    outcomes
}

/// Adds entries without packages for versions that were skipped, and removes those that are no
/// longer too new. Returns the skipped versions that clients cannot select.
fn record_skipped(catalog: &mut Catalog, skipped: &[Entry], now: Timestamp) -> Vec<PolicyOutcome> {
    let expired: Vec<_> =
        catalog.entries().filter(|entry| is_old_enough(entry, now)).map(Entry::id).collect();
    for id in &expired {
        catalog.allow(id);
    }

    let mut outcomes = Vec::new();
    for entry in skipped {
        let stored = catalog.get(&entry.id()).map(Entry::status);
        let is_new = stored.is_none_or(|status| matches!(status, Status::HeldBack { .. }));
        if is_new || stored == Some(entry.status()) {
            outcomes.push(outcome(catalog, &entry.id(), entry.status(), None));
        }
        if is_new {
            catalog.apply_status(&entry.id(), entry.status().clone());
        }
    }

    outcomes
}

/// Whether an entry was held back until a time that has passed.
pub fn is_old_enough(entry: &Entry, now: Timestamp) -> bool {
    matches!(entry.status(), Status::HeldBack { until: Some(until) } if *until <= now)
}

fn lists_a_version(catalog: &Catalog) -> bool {
    catalog.entries().any(|entry| entry.status().is_listed() && entry.id() != EntryId::Source)
}

/// Whether a run has added a release, or would add it.
fn is_added(summary: &Summary, release: &BlockedRelease) -> bool {
    let is_new = |action| matches!(action, Action::Mirrored | Action::WouldFetch);
    let mut packages = summary.packages.iter().filter(|package| is_new(package.action));
    packages
        .any(|PackageOutcome { id, .. }| Release::provider(&id.addr, &id.version) == release.name)
}

/// Builds a catalog entry without packages, which records why `release` is denied or held back.
/// `None` for a tag, which has no entry of its own.
pub(crate) fn skipped_entry(release: &BlockedRelease) -> Option<(CatalogId, Entry)> {
    let (id, contents) = match release.name.clone() {
        Release::Provider(addr, version) => {
            (CatalogId::Provider(addr), EntryContents::Provider(ProviderRelease::new(version)))
        }
        Release::Module(addr, version) => {
            (CatalogId::Module(addr), EntryContents::Module(ModuleRelease::new(version)))
        }
        Release::Archive(_) | Release::Git(_) => return None,
    };

    let status = match &release.reason {
        BlockReason::Denied { reason, .. } => Status::Denied { reason: reason.clone() },
        BlockReason::Deleted => Status::Denied { reason: None },
        BlockReason::TooNew { .. } | BlockReason::AfterCutoff { .. } | BlockReason::Undated => {
            Status::HeldBack { until: release.until() }
        }
    };

    Some((id, Entry::with_status(contents, status)))
}

/// Reports that the entry `id` gets `status`. `deprecation` must be safe to print.
pub(super) fn outcome(
    catalog: &Catalog,
    id: &EntryId,
    status: &Status,
    deprecation: Option<String>,
) -> PolicyOutcome {
    let (decision, description) = match status {
        Status::Denied { .. } => (PolicyDecision::Denied, status.to_string()),
        Status::HeldBack { .. } => (PolicyDecision::HeldBack, status.to_string()),
        Status::Listed | Status::Pruned { .. } => match deprecation {
            Some(reason) => (PolicyDecision::Deprecated, format!("deprecated: {reason}")),
            None => (PolicyDecision::Allowed, "allowed".to_owned()),
        },
    };

    let version = id.version().unwrap_or_default();
    PolicyOutcome { address: catalog.name(), decision, description, version }
}

#[cfg(test)]
mod tests {
    use provender_foundation::address::{ModuleAddr, Tool};

    use provender_settings::ProjectFile;

    use super::*;
    use crate::catalog::ModulePackage;

    const ADDR: &str = "example.test/acme/app/any";

    fn rules(text: &str) -> ReleaseRules {
        ProjectFile::parse(text, "provender.hcl").unwrap().rules
    }

    fn day(day: u8) -> Timestamp {
        format!("2026-03-{day:02}T12:00:00Z").parse().unwrap()
    }

    fn denied(reason: &str) -> Status {
        Status::Denied { reason: Some(reason.to_owned()) }
    }

    fn held_back(until: u8) -> Status {
        Status::HeldBack { until: Some(day(until)) }
    }

    /// Version 1.0.0, which has a package unless it is held back.
    fn entry(status: Status) -> Entry {
        let package = serde_json::json!({ "sha256": "0".repeat(64), "size": 1 });
        let package: ModulePackage = serde_json::from_value(package).unwrap();
        let package = (!matches!(status, Status::HeldBack { .. })).then_some(package);
        let release = ModuleRelease { version: "1.0.0".parse().unwrap(), released: None, package };
        Entry::with_status(EntryContents::Module(release), status)
    }

    fn catalog(status: Option<Status>) -> Catalog {
        let addr = ModuleAddr::parse(ADDR, Tool::Tofu).unwrap();
        let mut catalog = Catalog::new(CatalogId::Module(addr));
        if let Some(status) = status {
            catalog.insert_unchecked(entry(status));
        }
        catalog
    }

    fn status(catalog: &Catalog) -> Option<Status> {
        catalog.entries().next().map(|entry| entry.status().clone())
    }

    #[test]
    fn last_matching_rule_decides_the_status() {
        let deny = format!("deny \"{ADDR}\" {{ reason = \"new\" }}\n");
        let allow = format!("allow \"{ADDR}@1.0.0\" {{}}\n");
        let pruned = Status::Pruned { at: day(1) };

        for (text, before, after) in [
            (deny.clone(), Status::Listed, Some(denied("new"))),
            (deny.clone(), pruned.clone(), Some(denied("new"))),
            (deny.clone(), held_back(1), Some(denied("new"))),
            (deny.clone(), denied("old"), Some(denied("new"))),
            (deny.clone(), denied("new"), Some(denied("new"))),
            (String::new(), denied("old"), Some(denied("old"))),
            (format!("deny \"{ADDR}@2.0.0\" {{}}\n"), Status::Listed, Some(Status::Listed)),
            (format!("{allow}{deny}"), Status::Listed, Some(denied("new"))),
            (format!("{deny}{allow}"), denied("old"), Some(Status::Listed)),
            (allow.clone(), pruned.clone(), Some(pruned)),
            (allow, held_back(1), None),
        ] {
            let mut catalog = catalog(Some(before.clone()));
            let outcomes = apply_rules(&mut catalog, &rules(&text));

            assert_eq!(status(&catalog), after, "{text}{before:?}");
            assert_eq!(outcomes.is_empty(), Some(&before) == after.as_ref(), "{text}{before:?}");
        }
    }

    #[test]
    fn skipped_versions_never_replace_entries_with_packages() {
        for (before, skipped, after, is_reported) in [
            (None, Some(held_back(20)), Some(held_back(20)), true),
            (None, Some(denied("new")), Some(denied("new")), true),
            (Some(held_back(15)), Some(held_back(20)), Some(held_back(20)), true),
            (Some(Status::Listed), Some(held_back(20)), Some(Status::Listed), false),
            (Some(denied("old")), Some(held_back(20)), Some(denied("old")), false),
            (Some(denied("old")), Some(denied("old")), Some(denied("old")), true),
            (Some(held_back(11)), None, Some(held_back(11)), false),
            (Some(held_back(10)), None, None, false),
        ] {
            let case = format!("{before:?}, {skipped:?}");
            let mut catalog = catalog(before);
            let outcomes = record_skipped(&mut catalog, skipped.map(entry).as_slice(), day(10));

            assert_eq!((status(&catalog), !outcomes.is_empty()), (after, is_reported), "{case}");
        }
    }

    #[test]
    fn only_an_allow_block_overrides_a_stored_denial() {
        let id = entry(Status::Listed).id();
        for (stored, text, is_refused) in [
            (None, String::new(), false),
            (Some(held_back(1)), String::new(), false),
            (Some(denied("old")), String::new(), true),
            (Some(denied("old")), format!("allow \"{ADDR}@2.0.0\" {{}}\n"), true),
            (Some(denied("old")), format!("allow \"{ADDR}\" {{}}\n"), false),
        ] {
            let result = check_denied(&catalog(stored.clone()), &id, &rules(&text));
            assert_eq!(result.is_err(), is_refused, "{text}{stored:?}");
        }
    }
}
