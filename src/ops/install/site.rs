//! One root module during an installation: its account, and the place for its packages.

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::address::{ProviderAddr, Tool};
use crate::config::{OpenCall, RootModule};
use crate::document::{LOCK_FILE_NAME, PackageId, ProviderLock};
use crate::failure::{CommandLine, Diagnostic, ExitCode, Hint, hint};
use crate::ops::blocking::on_blocking_pool;
use crate::ops::install::one::{Installer, Order, Placed};
use crate::ops::install::plugin_cache::link_usable;
use crate::ops::modules::install::InstalledModules;
use crate::ops::packages::ahead::Contents;
use crate::ops::packages::obtain::Obtainer;
use crate::ops::packages::pipeline::Slot;
use crate::ops::packages::prior::Prior;
use crate::ops::roots::account::{RootAccount, Terms};
use crate::ops::roots::lock_file::settle;
use crate::ops::roots::lock_hashes::{hashes_after_install, hashes_after_link, necessary_changes};
use crate::ops::roots::requirements::{Completeness, requirements_of_tree, root_requirements};
use crate::ops::{
    Action, Effect, Fetcher, InstallTreeRequest, Kinds, LockMode, LockedVersions, PackageFailure,
    PackageOutcome, Reporter, RootRequirements, SourcedRoot, Summary, Warnings,
};
use crate::store::{InstallStore, PackageCache, Siblings};

/// The verb for error messages.
pub(in crate::ops) const VERB: &str = "install";

/// A root module whose packages are being installed.
pub(in crate::ops) struct Site<'a> {
    pub(in crate::ops) account: RootAccount<'a>,
    lock_mode: LockMode,
    store: InstallStore,
}

/// The result for a package, and its new lock.
pub(in crate::ops) type Done = (PackageOutcome, Arc<ProviderLock>);

impl<'a> Site<'a> {
    /// Reads the requirements and locks of `root`. `modules` are those that were installed for it.
    pub(in crate::ops) fn prepare(
        root: &'a SourcedRoot<'a>,
        request: &InstallTreeRequest<'_>,
        modules: Option<InstalledModules>,
        siblings: Siblings,
        reporter: &'a dyn Reporter,
    ) -> Result<Self, Diagnostic> {
        let module = &root.module;
        let mut results = Summary::default();
        let required = match modules {
            None => requirements_of_installed(module)?,
            Some(InstalledModules { walk, outcomes }) => {
                let has_failed = outcomes.iter().any(|outcome| outcome.error.is_some());
                let completeness =
                    if has_failed { Completeness::ModulesMissing } else { Completeness::Whole };
                results.modules = outcomes;
                requirements_of_tree(walk, completeness, module, Warnings::Show)?
            }
        };
        let versions = match request.lock_mode {
            LockMode::Upgrade => LockedVersions::Newest,
            LockMode::Keep | LockMode::Locked => LockedVersions::Stay,
        };
        let terms = Terms { verb: VERB, kinds: request.kinds, versions, reporter };
        let mut account = RootAccount::open(root, terms, required, results)?;
        let store = InstallStore::new(module.data_dir.join("providers")).with_siblings(siblings);
        require_leftovers(&mut account, &store);
        let overridden = leave_out_overridden(&mut account.required, root);
        if request.lock_mode == LockMode::Locked {
            refuse_changes(&account, &overridden)?;
        }
        drop_unused_locks(&account, &overridden);
        Ok(Self { account, lock_mode: request.lock_mode, store })
    }

    pub(in crate::ops) fn tool(&self) -> Tool {
        self.account.tool()
    }

    /// The package, if the files that the lock file requires are installed, or if the tools' plugin
    /// cache has them.
    pub(in crate::ops) async fn at_hand(
        &self,
        id: &PackageId,
        fetcher: &Fetcher<'_>,
    ) -> Result<Option<Done>, PackageFailure> {
        if let Some(lock) = self.kept_lock(id, fetcher.cache).await
            && self.make_executable(id).await.is_ok()
        {
            let outcome = PackageOutcome::done(id.clone(), Action::Kept, None, None);
            return Ok(Some((outcome, lock)));
        }
        let (cache, prior) = (self.account.root.plugin_cache, self.prior(id));
        let Some(linked) = link_usable(cache, &self.store, id, prior, fetcher).await? else {
            return Ok(None);
        };
        self.make_executable(id).await?;
        let hashes = hashes_after_link(self.account.prior_hashes(id), linked.h1);
        let outcome = PackageOutcome::done(id.clone(), Action::Installed, linked.verdict, None);
        Ok(Some((outcome, self.account.lock(id, hashes))))
    }

    /// The lock of a package, if it has the hash of the installed files.
    async fn kept_lock(
        &self,
        id: &PackageId,
        cache: Option<&PackageCache>,
    ) -> Option<Arc<ProviderLock>> {
        let prior = self.account.prior_lock(id)?;
        let (store, id, cache) = (self.store.clone(), id.clone(), cache.cloned());
        // An unreadable or broken directory is installed again, as if it were missing.
        let hash =
            on_blocking_pool(move || store.hash(&id, cache.as_ref()).unwrap_or(None)).await?;
        prior.hashes.contains(&hash).then(|| prior.clone())
    }

    /// Files that did not come from an archive may lack the executable bit.
    async fn make_executable(&self, id: &PackageId) -> Result<(), PackageFailure> {
        let (store, id) = (self.store.clone(), id.clone());
        Ok(on_blocking_pool(move || store.make_executable(&id)).await?)
    }

    /// Collects what is needed to install a package.
    pub(in crate::ops) async fn order(
        &self,
        fetcher: &Fetcher<'_>,
        id: &PackageId,
    ) -> Result<Order, PackageFailure> {
        let installer = self.installer(fetcher);
        installer.prepare(id.clone(), self.prior(id)).await
    }

    /// Installs a package, replacing what is in its place.
    pub(in crate::ops) async fn install(
        &self,
        fetcher: &Fetcher<'_>,
        order: Order,
        slot: &Slot,
    ) -> Result<Done, PackageFailure> {
        let id = order.id.clone();
        let installer = self.installer(fetcher);
        let placed = installer.install(order, self.prior(&id), slot).await?;
        self.make_executable(&id).await?;
        Ok(self.done(id, placed))
    }

    /// Installs a package without any request, if the lock file and the cache prove it.
    pub(in crate::ops) async fn install_recalled(
        &self,
        fetcher: &Fetcher<'_>,
        id: &PackageId,
    ) -> Result<Option<Done>, PackageFailure> {
        let installer = self.installer(fetcher);
        let placed = installer.install_recalled(id, self.prior(id)).await?;
        Ok(placed.map(|placed| self.done(id.clone(), placed)))
    }

    fn installer<'i>(&'i self, fetcher: &'i Fetcher<'i>) -> Installer<'i> {
        Installer {
            obtainer: Obtainer {
                source: self.account.root.source,
                fetcher,
                contents: Contents::Files,
            },
            store: &self.store,
            plugin_cache: self.account.root.plugin_cache,
        }
    }

    fn prior(&self, id: &PackageId) -> Prior<'_> {
        let hashes = self.account.prior_hashes(id);
        match (self.lock_mode, self.account.prior_lock(id)) {
            (LockMode::Locked, _) => Prior::Required(hashes),
            (LockMode::Keep | LockMode::Upgrade, Some(_)) => Prior::Locked(hashes),
            (LockMode::Keep | LockMode::Upgrade, None) => Prior::Free,
        }
    }

    fn done(&self, id: PackageId, placed: Placed) -> Done {
        let hashes = hashes_after_install(
            self.tool(),
            self.account.prior_hashes(&id),
            placed.h1,
            &placed.published,
            &placed.archive_hashes,
        );
        let lock = self.account.lock(&id, hashes);
        let (verdict, size) = (Some(placed.verdict), placed.size);
        let outcome = PackageOutcome::done(id, Action::Installed, verdict, size);
        (outcome, lock)
    }

    /// Records the result for an expected package, and writes the lock file after the last one.
    pub(in crate::ops) async fn enter(&self, id: &PackageId, result: Result<Done, Diagnostic>) {
        match result {
            Ok((outcome, lock)) => self.account.enter(outcome, Some(lock)),
            Err(error) => self.account.enter_failure(id, error),
        }
        self.close_if_complete().await;
    }

    /// Writes the lock file if all packages are installed and a selection changed.
    pub(in crate::ops) async fn close_if_complete(&self) {
        let Some(new) = self.account.take_locks() else {
            return;
        };
        let is_left_alone =
            self.lock_mode == LockMode::Locked || self.account.terms.kinds == Kinds::Modules;
        let is_outdated = !is_left_alone && self.account.on_disk.is_outdated_by(&new);
        let text = is_outdated.then(|| new.render(self.tool()));
        let (store, path) = (self.store.clone(), self.account.required.lock_path.clone());
        let write = move || {
            store.remove_doubles()?;
            text.map(|text| settle(&path, &text, Effect::Write)).transpose()
        };
        match on_blocking_pool(write).await {
            Ok(None) => {}
            Ok(Some(_)) => self.account.compare_platforms(&new),
            Err(error) => self.account.fail(error.into()),
        }
    }
}

/// A state or module that was not read can require any locked provider. So those that may be
/// installed are checked like required ones.
fn require_leftovers(account: &mut RootAccount<'_>, store: &InstallStore) {
    if account.required.is_complete || account.terms.kinds == Kinds::Modules {
        return;
    }
    for (addr, lock) in &account.old.providers {
        if store.may_hold(addr) {
            let required = account.required.requirements.entry(addr.clone());
            required.or_insert_with(|| lock.constraints.clone());
        }
    }
}

/// Removes providers under development from the requirements (facts/providers 9.6), with a warning
/// for each.
fn leave_out_overridden(
    required: &mut RootRequirements,
    root: &SourcedRoot<'_>,
) -> BTreeSet<ProviderAddr> {
    let mut overridden = BTreeSet::new();
    for (addr, dir) in root.overridden {
        if required.requirements.remove(addr).is_some() {
            tracing::warn!(
                "`{addr}` is not installed: `dev_overrides` in the CLI configuration points to `{}`",
                dir.display()
            );
            overridden.insert(addr.clone());
        }
    }
    overridden
}

/// Under `--locked`, only the lock file selects versions, so a mismatch is found without any
/// request.
fn refuse_changes(
    account: &RootAccount<'_>,
    overridden: &BTreeSet<ProviderAddr>,
) -> Result<(), Diagnostic> {
    let mut on_disk = account.on_disk.clone();
    on_disk.providers.retain(|addr, _| !overridden.contains(addr));
    let (changes, outdated) = necessary_changes(&on_disk, &account.required);
    if changes.is_empty() {
        return Ok(());
    }
    let outdated: Vec<String> =
        outdated.into_iter().map(|addr| addr.for_display(account.tool())).collect();
    let mut of_state = account.required.of_state.iter();
    let is_for_state =
        of_state.any(|addr| !on_disk.providers.contains_key(addr) && !overridden.contains(addr));
    let changes = changes.join("; ");
    let message =
        format!("the lock file `{LOCK_FILE_NAME}` does not match the configuration: {changes}");
    Err(ExitCode::Difference.error(message).hint(lock_hint(outdated, is_for_state)))
}

/// `outdated` are the providers whose locked version the configuration no longer allows.
fn lock_hint(outdated: Vec<String>, is_for_state: bool) -> Hint {
    if is_for_state {
        return hint!("the local state needs a provider that the configuration does not require")
            .and(hint!("add it to `required_providers` and run ", retry["lock"]));
    }
    if outdated.is_empty() {
        return hint!(
            "run ",
            ["lock"],
            ", with `--platform` if several are locked, then commit the lock files"
        );
    }
    let mut upgrade = CommandLine::new("lock").arg("--upgrade");
    upgrade.args.extend(outdated);
    hint!("run ").command(upgrade).text(", then commit the lock file")
}

/// The requirements of `root` and its installed modules, with a warning for each other module.
fn requirements_of_installed(root: &RootModule) -> Result<RootRequirements, Diagnostic> {
    let required = root_requirements(root, Warnings::Show)?;
    for OpenCall { key, source, place, .. } in &required.not_installed {
        tracing::warn!(
            "module `{key}` from `{}` is not installed, so providers that only it requires are left out ({place})",
            source.redacted()
        );
    }
    Ok(required)
}

/// Removes the locks that this run replaces, and those of providers that are not required. Keeps
/// those of providers under development, and those that an unread module may require.
fn drop_unused_locks(account: &RootAccount<'_>, overridden: &BTreeSet<ProviderAddr>) {
    let RootRequirements { requirements, is_complete, .. } = &account.required;
    account.retain_locks(|addr| {
        overridden.contains(addr) || !(*is_complete || requirements.contains_key(addr))
    });
}
