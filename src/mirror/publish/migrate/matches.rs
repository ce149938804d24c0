//! `publish --from` with a pattern: migrates every matching provider and module.

use std::cell::RefCell;
use std::collections::BTreeMap;

use futures_util::{StreamExt as _, stream};
use schemars::JsonSchema;
use serde::Serialize;

use provender_foundation::address::{PackagePattern, Tool};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_packages::context::RunContext;
use provender_packages::report::{WriteMode, pluralize};

use crate::publish::id::{ReleaseAddress, check_own_host};
use crate::publish::migrate::providers::{SourceRegistryProvider, confirm_keys};
use crate::publish::migrate::{
    MigratedPackage, Migration, MigrationRequest, MigrationRun, SourceRegistryKey,
};
use crate::requirements::{PatternMatches, warn_if_only_providers};
use crate::{Confirmation, MatchCount, OmissionReason, OmittedPackages};

/// If the target fails for this many packages in a row, the rest of their namespace is not tried.
/// A token may still publish to other namespaces.
const MAX_TARGET_FAILURES: usize = 5;

/// The report of `publish --from` for a pattern: the providers and modules that were migrated, or
/// would be.
#[derive(Debug, Default, Serialize, JsonSchema)]
pub struct MigratedMatches {
    /// The pattern of the new addresses.
    pub address: String,
    /// The pattern in the former registry.
    pub from: String,
    pub dry_run: bool,
    pub matches: MatchCount,
    /// Each match of which a version was attempted.
    pub packages: Vec<MigratedPackage>,
    /// The new addresses of the matches that have not moved completely.
    pub failed: Vec<String>,
    /// The packages that were skipped, by their addresses in the former registry.
    #[serde(skip_serializing_if = "OmittedPackages::is_empty")]
    pub omitted: OmittedPackages,
    #[serde(skip)]
    pub errors: Vec<Diagnostic>,
}

/// Collects the results while the matches of a pattern are migrated.
#[derive(Default)]
struct MigrationProgress {
    report: RefCell<MigratedMatches>,
    /// For how many packages in a row the target has failed, by namespace.
    target_failures: RefCell<BTreeMap<String, usize>>,
}

impl MigratedMatches {
    /// The keys that have signed the providers.
    pub fn keys(&self) -> Vec<SourceRegistryKey> {
        merge_keys(self.packages.iter().map(|moved| (moved.from.clone(), moved.keys.clone())))
    }
}

pub(super) async fn move_matches(
    context: &RunContext<'_>,
    request: &MigrationRequest<'_>,
) -> Result<MigratedMatches, Diagnostic> {
    let (to, from) = parse_patterns(request)?;
    let run = MigrationRun::open(context, request, from.host()).await?;

    let matches = PatternMatches::from_former_registry(context, &run.clients, &from, &to).await;
    let providers = matches.providers.into_iter().map(ReleaseAddress::Provider);
    let modules = matches.modules.into_iter().map(ReleaseAddress::Module);
    let plan = |former| plan_move(&run, request, &former);
    let moves: Vec<_> = providers.chain(modules).map(plan).collect::<Result<_, _>>()?;

    let progress = MigrationProgress::default();
    Box::pin(progress.move_providers(&moves, request.keys, run.jobs)).await?;
    Box::pin(progress.move_modules(&moves, run.jobs)).await;

    let mut omitted = run.omitted.take();
    omitted.omit_addresses(&matches.blocked, OmissionReason::Blocked);
    omitted.omit_addresses(&matches.built_in, OmissionReason::BuiltIn);
    let ruled_out = matches.blocked.len() + matches.built_in.len();

    let mut report = progress.report.into_inner();
    report.matches.total = moves.len() + ruled_out;
    report.matches.skipped += ruled_out;
    report.packages.sort_by(|a, b| a.address.cmp(&b.address));
    report.failed.sort();
    report.errors.extend(matches.errors);

    if report.packages.is_empty() && report.failed.is_empty() {
        let addresses: Vec<_> = moves.iter().map(|package| package.from.to_string()).collect();
        report.errors.extend(omitted.pattern_error(&from, &addresses));
    }

    let dry_run = request.mode == WriteMode::DryRun;
    Ok(MigratedMatches {
        address: to.to_string(),
        from: from.to_string(),
        dry_run,
        omitted,
        ..report
    })
}

/// The new pattern and the former one.
fn parse_patterns(
    request: &MigrationRequest<'_>,
) -> Result<(PackagePattern, PackagePattern), Diagnostic> {
    let new = request.address_without_version();
    let former = request.former_text();

    let wildcards = |text: &str| -> Vec<usize> {
        text.split('/').map(|part| part.matches('*').count()).collect()
    };
    if wildcards(new) != wildcards(&former) {
        return Err(ErrorKind::Usage
            .error("the new and the former address need `*` in the same parts")
            .hint("write, for example, `'tf.example.com/**' --from old.example.com`"));
    }

    let to = PackagePattern::parse(new, Tool::Terraform)?;
    check_own_host(to.host())?;

    let from = PackagePattern::parse(&former, Tool::Terraform)?;
    warn_if_only_providers(&former, &from);
    Ok((to, from))
}

/// Plans the migration of one match. Its new address is the new pattern, with each wildcard part
/// taken from `former`.
fn plan_move<'a>(
    run: &'a MigrationRun<'a>,
    request: &MigrationRequest<'_>,
    former: &ReleaseAddress,
) -> Result<Migration<'a>, Diagnostic> {
    let from = former.to_string();
    let pattern = request.address_without_version();

    let mut parts: Vec<_> = from.split('/').collect();
    for (part, new) in parts.iter_mut().zip(pattern.split('/')) {
        if !PackagePattern::looks_like(new) {
            *part = new;
        }
    }

    let address = parts.join("/") + &request.address[pattern.len()..];
    let addresses = MigrationRequest { address: &address, from: &from, ..*request }.addresses()?;
    Ok(Migration { is_matched: true, ..Migration::new(run, addresses) })
}

impl MigrationProgress {
    /// Migrates the providers among `moves`. Asks the user once to confirm all their signing keys,
    /// before anything is published.
    async fn move_providers(
        &self,
        moves: &[Migration<'_>],
        confirmation: &Confirmation<'_, SourceRegistryKey>,
        jobs: usize,
    ) -> Result<(), Diagnostic> {
        let providers = stream::iter(moves).map(|package| self.read_provider(package));
        let providers: Vec<_> = providers.buffered(jobs).collect().await;
        let providers: Vec<_> = providers.into_iter().flatten().collect();

        let keys = providers
            .iter()
            .map(|(package, former)| (package.from.to_string(), package.unconfirmed_keys(former)));
        confirm_keys(&merge_keys(keys), confirmation).await?;

        for (package, former) in providers {
            self.attempt(package, async { Ok(package.move_provider(former).await) }).await;
        }
        Ok(())
    }

    /// Reads a provider's versions and keys from the former registry. `None` for a module, and for
    /// a provider that has failed.
    async fn read_provider<'m, 'a>(
        &self,
        package: &'m Migration<'a>,
    ) -> Option<(&'m Migration<'a>, SourceRegistryProvider)> {
        let ReleaseAddress::Provider(addr) = &package.from else { return None };

        match package.read_provider(addr).await {
            Ok(former) => Some((package, former)),
            Err(error) => {
                self.fail(package, Some(error));
                None
            }
        }
    }

    async fn move_modules(&self, moves: &[Migration<'_>], jobs: usize) {
        let attempts = stream::iter(moves).for_each_concurrent(jobs, |package| async move {
            if let ReleaseAddress::Module(addr) = &package.from {
                self.attempt(package, Box::pin(package.move_module(addr))).await;
            }
        });
        attempts.await;
    }

    /// Runs `work` and records its result, unless the target keeps failing.
    async fn attempt(
        &self,
        package: &Migration<'_>,
        work: impl Future<Output = Result<MigratedPackage, Diagnostic>>,
    ) {
        let namespace = package.to.namespace();
        if self.target_failures.borrow().get(namespace) >= Some(&MAX_TARGET_FAILURES) {
            tracing::warn!("stopped before the rest of the namespace `{namespace}`");
            return self.fail(package, None);
        }

        match work.await {
            Ok(moved) => self.record(package, moved),
            Err(error) => self.fail(package, Some(error)),
        }

        let mut failures = self.target_failures.borrow_mut();
        let count = failures.entry(namespace.to_owned()).or_default();
        *count = if package.is_stopped.get() { *count + 1 } else { 0 };
    }

    fn record(&self, package: &Migration<'_>, mut moved: MigratedPackage) {
        let mut report = self.report.borrow_mut();
        if moved.versions.is_empty() && moved.failed.is_empty() {
            report.matches.skipped += 1;
            return;
        }

        if moved.count_new() > 0 {
            let verb = if moved.dry_run { "would publish" } else { "published" };
            let versions = pluralize(moved.count_new(), "version");
            package.run.context.note(&format!("{verb} {versions} of `{}`", moved.address));
        }
        if !moved.failed.is_empty() {
            report.failed.push(moved.address.clone());
        }

        report.errors.append(&mut moved.errors);
        report.packages.push(moved);
    }

    fn fail(&self, package: &Migration<'_>, error: Option<Diagnostic>) {
        let mut report = self.report.borrow_mut();
        report.failed.push(package.to.to_string());
        report.errors.extend(error);
    }
}

/// Each key once, with the providers that it has signed.
fn merge_keys(
    providers: impl Iterator<Item = (String, Vec<SourceRegistryKey>)>,
) -> Vec<SourceRegistryKey> {
    let mut by_fingerprint = BTreeMap::<_, Vec<String>>::new();
    for (address, keys) in providers {
        for key in keys {
            by_fingerprint.entry(key.fingerprint).or_default().push(address.clone());
        }
    }

    let key = |(fingerprint, providers)| SourceRegistryKey {
        fingerprint,
        versions: Vec::new(),
        providers,
    };
    by_fingerprint.into_iter().map(key).collect()
}
