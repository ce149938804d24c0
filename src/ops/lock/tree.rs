//! `lock`: writes the hashes of packages for all requested platforms into lock files, as the tools'
//! `providers lock` does (facts/providers 5.13).
//!
//! Locked versions stay, hashes are added but never removed, and providers that are no longer
//! required stay locked. Modules come first, because they can require providers; see `modules`.
//! Unlike with the tools, a package that is not published for a platform is reported and the rest
//! is written. After any other failure, the lock file does not change. All root modules share one
//! limit on parallel work, and each package is hashed once.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use tokio::task::yield_now;

use crate::address::{Platform, ProviderAddr, Tool};
use crate::disk::{self, RootedPath};
use crate::document::{LOCK_FILE_NAME, MODULE_LOCK_NAME, PackageId, Verdict};
use crate::failure::{Diagnostic, ExitCode, hint};
use crate::hash::{HashScheme, PackageHash};
use crate::ops::blocking::on_blocking_pool;
use crate::ops::lock::hashes::{HashedPackage, Hasher, LookedUp};
use crate::ops::lock::modules::{LockedTree, ModuleLocker};
use crate::ops::lock::provider_changes::changes;
use crate::ops::packages::ahead::Contents;
use crate::ops::packages::obtain::Obtainer;
use crate::ops::packages::pipeline::{Prepared, Slot, heaviest_first};
use crate::ops::results::outcome::package_error;
use crate::ops::roots::account::{
    RootAccount, Terms, VERB_OF_LOCK, select_all, warn_of_lost_platforms,
};
use crate::ops::roots::lock_file::{Settled, settle};
use crate::ops::roots::lock_hashes::hashes_after_install;
use crate::ops::roots::requirements::{configuration_requirements, requirements_of_calls};
use crate::ops::spans::package_span;
use crate::ops::{
    Action, Effect, Fetcher, Kinds, LockedVersions, MissingPlatformPolicy, ModuleName,
    PackageFailure, PackageOutcome, Reporter, SourcedRoot, Summary, TreeSummary, Warnings,
};
use crate::source::PackageMeta;
use crate::store::PackageCache;
use crate::version::Version;

/// The verb for error messages.
pub(in crate::ops) const VERB: &str = VERB_OF_LOCK;

#[derive(Debug)]
pub struct LockTreeRequest<'s> {
    /// The root modules, in the order of reports.
    pub roots: Vec<SourcedRoot<'s>>,
    pub platforms: BTreeSet<Platform>,
    /// Only these providers; all required ones if empty.
    pub only: BTreeSet<ProviderAddr>,
    /// With `--upgrade`, only these modules; all if empty.
    pub only_modules: Vec<ModuleName>,
    pub kinds: Kinds,
    pub versions: LockedVersions,
    pub effect: Effect,
    pub missing_platform: MissingPlatformPolicy,
    /// How many packages are processed at once.
    pub jobs: usize,
    /// Directory for packages that no cache stores.
    pub temporary: PathBuf,
}

impl LockTreeRequest<'_> {
    /// If only providers are named, modules are read for their requirements, but not locked.
    pub(in crate::ops) fn locks_modules(&self) -> bool {
        self.only.is_empty() || !self.only_modules.is_empty()
    }

    /// Whether nothing was asked of a root module: the user named providers or modules, and it has
    /// none of them.
    fn spares(&self, account: &RootAccount<'_>) -> bool {
        let names_any = !self.only.is_empty() || !self.only_modules.is_empty();
        names_any && account.required.requirements.is_empty()
    }

    /// If only modules are named, providers keep their versions.
    fn provider_versions(&self) -> LockedVersions {
        let names_modules_only = self.only.is_empty() && !self.only_modules.is_empty();
        if names_modules_only { LockedVersions::Stay } else { self.versions }
    }
}

/// The packages from each tool's source, with the root modules that need them.
type Needs<'a> = BTreeMap<(Tool, PackageId), Vec<&'a RootAccount<'a>>>;

/// Locks the modules that the root modules call, and the providers that they require.
pub async fn lock_tree(fetcher: &Fetcher<'_>, request: &LockTreeRequest<'_>) -> TreeSummary {
    remove_leftovers(request.temporary.clone()).await;
    let locker = ModuleLocker::new(request, fetcher);
    let mut accounts = Vec::new();
    for root in &request.roots {
        let modules = locker.lock(root).await;
        let open = |modules| open_account(root, request, modules, fetcher.reporter);
        accounts.push(modules.and_then(open));
        // Reading blocks, so this gives the runtime a chance to notice an interruption.
        yield_now().await;
    }
    refuse_unneeded(&mut accounts, request);
    let readable = accounts.iter().filter_map(|account| account.as_ref().ok());
    let readable: Vec<_> = readable.filter(|account| !request.spares(account)).collect();
    let needs = select(&readable, fetcher, request).await;
    fetcher.reporter.planned(needs.values().map(Vec::len).sum());
    let work = Work {
        fetcher,
        temporary: &request.temporary,
        effect: request.effect,
        missing_platform: request.missing_platform,
        platforms: &request.platforms,
    };
    let prepare = |((_, id), accounts)| work.prepare(id, accounts);
    let hash = |wanted, slot| work.hash(wanted, slot);
    heaviest_first(needs, request.jobs, |((_, id), _)| package_span(id), prepare, hash).await;
    for account in &readable {
        close(account, request.effect).await;
    }
    warn_of_lost_platforms(&readable);
    let results = accounts.into_iter().map(|account| account.map(RootAccount::into_summary));
    TreeSummary::of(VERB, &request.roots, results.collect())
}

/// Reads the requirements and locks of `root`. `modules` is its module tree, if modules are locked,
/// too.
fn open_account<'r>(
    root: &'r SourcedRoot<'r>,
    request: &LockTreeRequest<'_>,
    modules: Option<LockedTree>,
    reporter: &'r dyn Reporter,
) -> Result<RootAccount<'r>, Diagnostic> {
    let mut results = Summary::default();
    let mut required = match modules {
        None => configuration_requirements(&root.module)?,
        Some(LockedTree { walk, completeness, outcomes, failure, is_written, .. }) => {
            results.modules = outcomes;
            results.failures.extend(failure);
            results.written.extend(is_written.then_some(MODULE_LOCK_NAME));
            requirements_of_calls(walk, completeness, &root.module, Warnings::Show)?
        }
    };
    if let Some(error) = required.missing_module() {
        return Err(error);
    }
    if !request.only.is_empty() {
        required.requirements.retain(|addr, _| request.only.contains(addr));
    } else if !ModuleName::concern(&request.only_modules, &results.modules) {
        required.requirements.clear();
    }
    let versions = request.provider_versions();
    let terms = Terms { verb: VERB, kinds: request.kinds, versions, reporter };
    RootAccount::open(root, terms, required, results)
}

/// Removes leftovers of killed runs.
async fn remove_leftovers(dir: PathBuf) {
    if let Err(error) =
        on_blocking_pool(move || disk::remove_stale_temps(&RootedPath::new(dir))).await
    {
        tracing::info!("{error}: {}", error.source);
    }
}

/// Fails if no root module requires a provider or calls a module that the user named, since the name
/// is probably misspelled.
fn refuse_unneeded(
    accounts: &mut [Result<RootAccount<'_>, Diagnostic>],
    request: &LockTreeRequest<'_>,
) {
    let readable: Vec<_> = accounts.iter().filter_map(|account| account.as_ref().ok()).collect();
    let requires = |addr| readable.iter().any(|it| it.required.requirements.contains_key(addr));
    let calls = |name: &ModuleName| readable.iter().any(|it| it.calls(|it| name.matches_call(it)));
    let provider = request.only.iter().find(|addr| !requires(addr)).map(ToString::to_string);
    let module = request.only_modules.iter().find(|name| !calls(name)).map(ToString::to_string);
    if let Some(name) = provider.or(module)
        && let Some(account) = accounts.first_mut()
        && account.is_ok()
    {
        let error =
            ExitCode::NotFound.error(format!("the configuration does not require `{name}`"));
        *account = Err(error.hint(hint!(
            "run ",
            ["lock"],
            " without addresses to lock all that is required"
        )));
    }
}

/// Selects the packages, each with the root modules that need it.
async fn select<'a>(
    accounts: &[&'a RootAccount<'a>],
    fetcher: &Fetcher<'_>,
    request: &LockTreeRequest<'_>,
) -> Needs<'a> {
    let mut needs = Needs::new();
    for (number, addr, version) in select_all(accounts, request.jobs).await {
        let account = accounts[number];
        let mut platforms = earlier_platforms(account, &addr, &version, fetcher.cache).await;
        platforms.extend(request.platforms.iter().cloned());
        for platform in platforms.into_iter().take_while(|_| account.expect_package()) {
            let id = PackageId { addr: addr.clone(), version: version.clone(), platform };
            needs.entry((account.tool(), id)).or_default().push(account);
        }
    }
    needs
}

/// The platforms for which an earlier version is locked, as far as the package cache knows.
async fn earlier_platforms(
    account: &RootAccount<'_>,
    addr: &ProviderAddr,
    version: &Version,
    cache: Option<&PackageCache>,
) -> BTreeSet<Platform> {
    let earlier = account.old.providers.get(addr).filter(|lock| lock.version != *version);
    let (Some(earlier), Some(cache)) = (earlier.cloned(), cache.cloned()) else {
        return BTreeSet::new();
    };
    let addr = addr.clone();
    let look = move || cache.locked_platforms(&addr, &earlier.version, &earlier.hashes);
    on_blocking_pool(look).await.unwrap_or_else(|error| {
        tracing::info!("cannot find the locked platforms: {error}");
        BTreeSet::new()
    })
}

/// What the work on all packages shares.
struct Work<'a> {
    fetcher: &'a Fetcher<'a>,
    temporary: &'a Path,
    effect: Effect,
    missing_platform: MissingPlatformPolicy,
    /// The requested platforms. Others are only kept where a new version is published for them.
    platforms: &'a BTreeSet<Platform>,
}

/// A package whose hashes are needed, and the root modules that need them.
struct Wanted<'a> {
    id: PackageId,
    accounts: Vec<&'a RootAccount<'a>>,
    meta: PackageMeta,
}

impl Work<'_> {
    /// Determines the hashes, if that is possible without the package.
    async fn prepare<'a>(
        &self,
        id: PackageId,
        accounts: Vec<&'a RootAccount<'a>>,
    ) -> Prepared<Wanted<'a>, ()> {
        let locked = accounts.iter().flat_map(|account| account.prior_hashes(&id));
        let locked: Vec<PackageHash> = locked.cloned().collect();
        let first = accounts[0];
        let known = match self.hasher(first).look_up(first.tool(), &id, &locked).await {
            Ok(LookedUp::Unknown(meta)) => {
                let weight = self.fetcher.weight(&meta);
                return Prepared::Work { weight, work: Wanted { id, accounts, meta } };
            }
            Ok(LookedUp::Known(known)) => Ok(known),
            Err(failure) => Err(failure),
        };
        self.enter(&accounts, &id, known);
        Prepared::Done(())
    }

    async fn hash(&self, wanted: Wanted<'_>, slot: Slot) {
        let Wanted { id, accounts, meta } = wanted;
        let hashed = self.hasher(accounts[0]).hash(meta, &slot).await;
        self.enter(&accounts, &id, hashed);
    }

    /// The hasher for root modules with the same source as this one.
    fn hasher<'h>(&'h self, account: &'h RootAccount<'_>) -> Hasher<'h> {
        Hasher {
            obtainer: Obtainer {
                source: account.root.source,
                fetcher: self.fetcher,
                contents: Contents::Hashes,
            },
            temporary: self.temporary,
        }
    }

    /// Records the result in all `accounts`.
    fn enter(
        &self,
        accounts: &[&RootAccount<'_>],
        id: &PackageId,
        hashed: Result<HashedPackage, PackageFailure>,
    ) {
        let failed = |failure| package_error(VERB, id, failure);
        match hashed.map_err(failed) {
            Ok(hashed) => accounts.iter().for_each(|account| self.gain(account, id, &hashed)),
            Err(error) => accounts.iter().for_each(|account| self.go_without(account, id, &error)),
        }
    }

    /// Locks the hashes of a package. The outcome says whether any is new.
    fn gain(&self, account: &RootAccount<'_>, id: &PackageId, hashed: &HashedPackage) {
        if contradicts(account, id, hashed) {
            tracing::warn!(
                "the unsigned package of `{}` {} for `{}` is not one of the archives in the lock file; restore the \
                 lock file unless you trust the source",
                id.addr,
                id.version,
                id.platform
            );
        }
        if let Some(error) = replacement(account, id, hashed) {
            match self.effect {
                Effect::Write => tracing::warn!("{error}"),
                Effect::Preview => account.fail(error),
            }
        }
        let HashedPackage { h1, archive, published, .. } = hashed;
        let new = hashes_after_install(account.tool(), &[], h1.clone(), published, archive);
        let prior = account.prior_hashes(id);
        let action = match (new.iter().all(|hash| prior.contains(hash)), self.effect) {
            (true, _) => Action::Kept,
            (false, Effect::Write) => Action::Locked,
            (false, Effect::Preview) => Action::WouldLock,
        };
        let verdict = Some(hashed.verdict.clone());
        let outcome = PackageOutcome::done(id.clone(), action, verdict, hashed.size);
        account.enter(outcome, Some(account.lock(id, new)));
        // After a switch from the other tool, this tool's own `init` would reject the old entry.
        let old = id.addr.on_registry_of(account.tool().other());
        let old = old.filter(|old| !account.required.requirements.contains_key(old));
        account.retain_locks(|addr| old.as_ref() != Some(addr));
    }

    /// If a package is just not published, the other hashes are still written.
    fn go_without(&self, account: &RootAccount<'_>, id: &PackageId, error: &Diagnostic) {
        let is_missing = error.exit_code() == ExitCode::NotFound;
        let error = error.clone();
        if !is_missing {
            account.enter_failure(id, error);
        } else if self.missing_platform == MissingPlatformPolicy::Skip
            || !self.platforms.contains(&id.platform)
        {
            let skipped = PackageOutcome::done(id.clone(), Action::Skipped, None, None);
            account.enter(skipped, None);
        } else {
            account.enter_missing(id, error);
        }
    }
}

/// The error if the publisher has replaced a locked release: its signed document no longer lists
/// all of the locked archives. With only one listed hash, the others may be of other platforms.
fn replacement(
    account: &RootAccount<'_>,
    id: &PackageId,
    hashed: &HashedPackage,
) -> Option<Diagnostic> {
    let signed = &hashed.published.signed;
    let is_gone = |hash: &&PackageHash| {
        hash.scheme() == HashScheme::Zh && hash.is_possible() && !signed.contains(hash)
    };
    let gone = account.prior_hashes(id).iter().filter(is_gone).count();
    (signed.len() > 1 && gone > 0).then(|| {
let PackageId { addr, version, .. } = id;
let error = ExitCode::Verification.error(format!(
"`{addr}` {version} was replaced after it was locked: its signed list of packages lacks {gone} of the locked hashes"
));
error.hint("ask the publisher whether the release was replaced, before anyone installs it")
})
}

/// Whether an unsigned package is not among the archives that the lock file has hashes of, as from
/// a signed document. The tools add such a package without a warning.
fn contradicts(account: &RootAccount<'_>, id: &PackageId, hashed: &HashedPackage) -> bool {
    let prior = account.prior_hashes(id);
    let names_archives = prior.iter().any(|hash| hash.scheme() == HashScheme::Zh);
    let is_signed = matches!(hashed.verdict, Verdict::Signed { .. });
    let mut own = hashed.archive.iter().chain([&hashed.h1]);
    names_archives && !is_signed && !own.any(|hash| prior.contains(hash))
}

/// Writes or compares the lock file, unless something failed or only modules are locked.
async fn close(account: &RootAccount<'_>, effect: Effect) {
    let new = account.take_locks().filter(|_| account.terms.kinds != Kinds::Modules);
    let Some(new) = new else {
        account.withdraw_locks();
        return;
    };
    let path = &account.required.lock_path;
    // `init` writes no file if nothing is required. After a failure, an empty one would claim that.
    let needs_nothing = account.required.is_complete && account.required.requirements.is_empty();
    let may_be_absent = effect == Effect::Preview || !needs_nothing;
    if new.providers.is_empty() && !path.exists() && may_be_absent {
        return;
    }
    let (file, text) = (path.clone(), new.render(account.tool()));
    match on_blocking_pool(move || settle(&file, &text, effect)).await {
        Ok(Settled::Same) => {}
        Ok(Settled::Written) => {
            account.note_written();
            account.compare_platforms(&new);
        }
        Ok(Settled::Differs) => {
            let changes = changes(account, &new).join("; ");
            let message = format!("the lock file `{LOCK_FILE_NAME}` would change: {changes}");
            let hint = hint!(
                "run ",
                retry["lock"],
                " with the same arguments but without `--check`, then commit the lock file"
            );
            account.fail(ExitCode::Difference.error(message).hint(hint));
        }
        Err(error) => {
            account.withdraw_locks();
            account.fail(error.into());
        }
    }
}
