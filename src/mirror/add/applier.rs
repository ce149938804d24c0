//! [`PolicyApplier`]: records the blocks of a named file, and then updates the catalogs.
//!
//! Clients read only catalogs. So a version that the mirror lacks gets an entry without packages if
//! a client may ask why: it is denied by name, or a run has skipped it.

use std::collections::{BTreeMap, BTreeSet};
use std::slice;
use std::sync::Arc;

use futures_util::TryStreamExt;
use jiff::Timestamp;

use provender_foundation::address::Release;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, notice, warning};
use provender_packages::context::RunContext;
use provender_packages::gate::ReleasePolicy;
use provender_packages::report::{Action, PackageOutcome, PolicyOutcome, Summary, WriteMode};
use provender_protocols::git::GitClient;
use provender_settings::{BlockedRelease, ReleaseRules, Rule, RuleAction};

use crate::add::update::{MirrorUpdate, skipped_entry};
use crate::catalog::ProviderRelease;
use crate::git::{local_git, retain_releases};
use crate::policy::{MirrorRules, Subject, record_skipped};
use crate::store::adopt::UnindexedPackage;
use crate::{
    Catalog, CatalogId, CatalogSnapshot, Entry, EntryContents, EntryId, Mirror, PackageFile,
    RecordedRules, Status,
};

/// Applies the rules before and after a run of `mirror`.
pub(crate) struct PolicyApplier {
    mirror: Mirror,
    git: Option<GitClient>,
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
        let recorded = mirror.planned_rules(source, policy.operator_rules()).await?;

        let mut run = Self {
            mirror: mirror.clone(),
            git: local_git(context),
            policy,
            source: source.clone(),
            changes_rules: recorded != *mirror.known_rules().await?,
            recorded,
            mode,
            outcomes: BTreeSet::new(),
            failures: Vec::new(),
            is_postponed: false,
        };
        if run.changes_rules {
            warn_about_directories(run.policy.operator_rules());
        }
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

        if self.is_postponed {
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

    fn rules(&self) -> MirrorRules<'_> {
        MirrorRules::recording(&self.recorded, self.policy.operator_rules())
    }

    /// Records the rules, and applies them to all catalogs. Returns `false`, and changes nothing, if
    /// clients would lose all versions and have nothing else left.
    async fn write_rule_statuses(&mut self, mut is_any_left: bool) -> Result<bool, Diagnostic> {
        let policy = Arc::clone(&self.policy);
        let named = policy.operator_rules();
        if !named.can_change_mirror() && self.recorded.is_empty() {
            return Ok(true);
        }

        let mut affected = Vec::new();
        let mut was_any_listed = false;
        let mirror = self.mirror.clone();
        let mut unread = BTreeSet::from_iter(mirror.backend().catalog_ids().await?);
        let mut catalogs = mirror.read_all().await?;
        while let Some(CatalogSnapshot { catalog, .. }) = catalogs.try_next().await? {
            unread.remove(&catalog.id);

            // Only the named file can be corrected, so only its effect is held against it.
            let mut left = Catalog::clone(&catalog);
            MirrorRules::from_file(named).apply(&mut left);
            was_any_listed |= listed_entries(&catalog).any(|id| id != EntryId::Source);
            is_any_left |= listed_entries(&left).next().is_some();

            if self.is_affected(&catalog) {
                affected.push(left.id);
            }
        }

        // The index files of a damaged catalog may go on offering what a block denies.
        for id in unread.iter().filter(|id| may_have_rule(id, named)) {
            self.failures.extend(mirror.read(id).await.err());
        }

        if was_any_listed && !is_any_left {
            return Ok(false);
        }

        // The rules come first, so that another writer cannot list a version after its catalog's turn.
        if self.mode == WriteMode::Write {
            Box::pin(mirror.record_rules(&self.source, named)).await?;
        }

        for id in affected {
            self.write_catalog(&mut mirror.read(&id).await?, &[]).await?;
        }

        Box::pin(self.write_unindexed_denials()).await?;
        Box::pin(self.write_exact_denials()).await?;
        Ok(true)
    }

    /// Whether the rules change `catalog`, or a block of the named file matches in it. An interrupted
    /// run may have changed the catalog, but not the index files.
    fn is_affected(&self, catalog: &Catalog) -> bool {
        let named = self.policy.operator_rules();
        let has_block = |id: EntryId| {
            let subject = Subject::entry(catalog, &id);
            subject.rule(named).is_some() || subject.deprecation(named).is_some()
        };
        if named.can_change_mirror() && catalog.entries().map(Entry::id).any(has_block) {
            return true;
        }

        let mut after = catalog.clone();
        self.rules().apply(&mut after);
        after != *catalog && catalog.check_understood().is_ok()
    }

    /// Creates a catalog entry for each version that a block denies by its exact name, and that the
    /// mirror lacks. A client may have that version installed, and get only the catalogs.
    async fn write_exact_denials(&mut self) -> Result<(), Diagnostic> {
        let policy = Arc::clone(&self.policy);

        for denied in policy.operator_rules().exact_denials() {
            let Some((id, entry)) = skipped_entry(&denied) else { continue };
            let Some(mut snapshot) = self.mirror.read_intact(&id).await? else { continue };
            if snapshot.catalog.get(&entry.id()).is_some() {
                continue;
            }

            // The new index files must keep the versions that another program has listed.
            if self.mode == WriteMode::Write {
                self.mirror.adopt(&mut snapshot).await?;
            }

            self.write_catalog(&mut snapshot, slice::from_ref(&entry)).await?;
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
        let contents = EntryContents::Provider(ProviderRelease::new(found.id.version.clone()));
        let id = contents.id();
        let status = self.rules().status(&Subject::entry(&snapshot.catalog, &id), &Status::Listed);
        if !status.is_denied() {
            return Ok(());
        }

        self.write_catalog(snapshot, &[Entry::with_status(contents, status)]).await?;
        if self.mode == WriteMode::DryRun {
            return Ok(());
        }

        // Writing the index files has moved an archive at its standard path to `unlisted`. The tools
        // also find a directory, or an archive with another spelling.
        let backend = self.mirror.backend();
        for path in found.files.keys() {
            let file = PackageFile::unread(&found.id, path.clone(), 0);
            if found.link.is_some() || backend.size(&file).await?.is_some() {
                let target = backend.quarantine(&file.catalog, path).await?;
                let path = backend.display_path(path);
                notice!("moved `{path}` to `{target}`, because its version is denied");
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
            } else if !release.is_denied() || self.policy.operator_rules().can_change_mirror() {
                skipped.entry(id).or_default().push(entry);
            }
        }

        skipped
    }

    async fn write_skipped(&mut self, id: &CatalogId, skipped: &[Entry]) -> Result<(), Diagnostic> {
        let Some(mut snapshot) = self.mirror.read_intact(id).await? else { return Ok(()) };
        let is_expired = |entry: &Entry| entry.status().is_old_enough(Timestamp::now());
        if skipped.is_empty() && !snapshot.catalog.entries().any(is_expired) {
            return Ok(());
        }

        self.write_catalog(&mut snapshot, skipped).await
    }

    /// Applies the rules to a catalog, and adds the `skipped` versions.
    async fn write_catalog(
        &mut self,
        snapshot: &mut CatalogSnapshot,
        skipped: &[Entry],
    ) -> Result<(), Diagnostic> {
        let change = |catalog: &mut Catalog| {
            let mut outcomes = self.rules().apply(catalog);
            outcomes.extend(record_skipped(catalog, skipped, Timestamp::now()));
            outcomes
        };
        let mut outcomes = match self.mode {
            WriteMode::Write => self.mirror.update(snapshot, |catalog| Ok(change(catalog))).await?,
            WriteMode::DryRun => change(&mut Catalog::clone(&snapshot.catalog)),
        };

        let git = self.git.as_ref();
        Box::pin(retain_releases(&mut outcomes, &snapshot.catalog, git, &self.mirror)).await;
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

/// Whether a block may match an entry of the catalog `id`. Only its entry has the name of a source.
fn may_have_rule(id: &CatalogId, rules: &ReleaseRules) -> bool {
    rules.blocks().any(|rule| match id {
        CatalogId::Provider(addr) => rule.releases.names_provider(addr),
        CatalogId::Module(addr) => rule.releases.names_module(addr),
        CatalogId::Repository(_) | CatalogId::Archive(_) => true,
    })
}

fn listed_entries(catalog: &Catalog) -> impl Iterator<Item = EntryId> {
    catalog.entries().filter(|entry| entry.status().is_listed()).map(Entry::id)
}

/// Whether a run has added a release, or would add it.
fn is_added(summary: &Summary, release: &BlockedRelease) -> bool {
    let is_new = |action| matches!(action, Action::Mirrored | Action::WouldFetch);
    let mut packages = summary.packages.iter().filter(|package| is_new(package.action));
    packages
        .any(|PackageOutcome { id, .. }| Release::provider(&id.addr, &id.version) == release.name)
}

/// Git hands out a commit with all of its directories.
fn warn_about_directories(rules: &ReleaseRules) {
    if rules
        .recordable_blocks()
        .any(|rule| rule.has_directory() && rule.action != RuleAction::Deprecate)
    {
        warning!("a rule for one directory stops only the clients that use `provender`, and not plain `git`")
            .hint("to hide a tag from all clients, deny it for the whole repository, without exceptions")
            .warn();
    }
}
