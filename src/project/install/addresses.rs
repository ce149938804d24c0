//! `install` with addresses: providers into a filesystem mirror, or one module into a directory.

use std::path::{Path, PathBuf};

use provender_foundation::address::{
    ModuleRequest, PackageId, ProviderRequest, RegistryModule, clean_path,
};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, hint};
use provender_foundation::fs::ConfinedPath;
use provender_foundation::task::{boxed, run_blocking};
use provender_foundation::version::Prereleases;
use provender_packages::cache::NeededContent;
use provender_packages::context::{FetchRules, RunContext, SourceChoice, parse_platforms};
use provender_packages::gate::Purpose;
use provender_packages::module::{InstallModuleRequest, install_module};
use provender_packages::provider::{
    CachedProviderFetcher, LockedHashes, PackageError, PackageMeta, PackageSource, PlatformChoice,
    PreparedWork, ProviderRequirement, ProvidersDir, WorkerSlot, resolve, run_largest_first,
};
use provender_packages::report::{Action, PackageOutcome, Summary, package_span};
use provender_protocols::http::SpecifiedBy;

use crate::install::installer::ProviderInstaller;

/// Installs the providers, or the one module, of `addresses` into `dir`. Without `platforms`,
/// providers are installed for the current one.
///
/// Fails if an address, a platform or the settings are invalid, a module comes with other addresses
/// or with platforms, or the module cannot be installed. Failures of providers are in the summary.
#[boxed(?Send)]
pub async fn install_addresses(
    context: &RunContext<'_>,
    addresses: &[String],
    platforms: &[String],
    dir: &Path,
) -> Result<Summary, Diagnostic> {
    let dir = context.resolve_path(dir);
    let Some(text) = addresses.iter().find(|text| is_module_address(text)) else {
        return Box::pin(install_providers(context, addresses, platforms, &dir)).await;
    };

    if addresses.len() > 1 {
        return Err(ErrorKind::Usage
            .error(format!("`{text}` is a module, and modules are installed one at a time"))
            .hint(hint!("run this command once for each module, with its own `--dir`")));
    }
    if !platforms.is_empty() {
        return Err(ErrorKind::Usage
            .error(format!("`{text}` is a module, and modules do not depend on the platform"))
            .hint("remove `--platform`"));
    }

    install_registry_module(context, text, dir).await
}

/// Installs the module `text`, e.g. `acme/vpc/aws//modules/x@~>5.0`.
async fn install_registry_module(
    context: &RunContext<'_>,
    text: &str,
    dir: PathBuf,
) -> Result<Summary, Diagnostic> {
    let (address, subdir) = split_subdir(text);
    let parsed = context.parse_module(&address)?;
    let request = InstallModuleRequest {
        module: RegistryModule { addr: parsed.addr, subdir },
        constraints: parsed.constraints,
        dir,
    };

    let clients = context.clients(FetchRules::INSTALL_DESPITE_OUTAGE)?;
    let reporter = context.reporter();
    let cache = context.writable_cache();

    Box::pin(install_module(&clients.modules, cache.as_ref(), &*reporter, &request)).await
}

/// Whether an argument is a module address, with or without a subdirectory.
fn is_module_address(text: &str) -> bool {
    ModuleRequest::looks_like_module(&split_subdir(text).0)
}

/// Splits an argument into the address with its constraint, and the subdirectory.
fn split_subdir(text: &str) -> (String, String) {
    let (address, constraint) = text.split_at(text.find('@').unwrap_or(text.len()));

    match address.split_once("//") {
        Some((address, subdir)) if !subdir.is_empty() => {
            (format!("{address}{constraint}"), clean_path(subdir))
        }
        Some((address, _)) => (format!("{address}{constraint}"), String::new()),
        None => (text.to_owned(), String::new()),
    }
}

/// Installs the newest matching version of each provider for each platform. An installed package is
/// kept if the package cache knows its files. Anything else at its path is replaced, because the
/// directory is untrusted.
async fn install_providers(
    context: &RunContext<'_>,
    addresses: &[String],
    platforms: &[String],
    dir: &Path,
) -> Result<Summary, Diagnostic> {
    let requests = addresses.iter().map(|text| context.parse_provider(text));
    let requests: Vec<_> = requests.collect::<Result<_, _>>()?;
    let platforms = PlatformChoice::Listed(parse_platforms(platforms)?);

    let sources = SourceChoice::MirrorOrMethodsExcept(dir);
    let clients = context.clients(FetchRules { sources, ..FetchRules::INSTALL_DESPITE_OUTAGE })?;
    let reporter = context.reporter();
    let cache = context.writable_cache();
    let downloader = &clients.downloader(&*reporter, cache.as_ref());
    let source = &*clients.source;
    let jobs = context.settings.jobs;

    let requirement = |ProviderRequest { addr, constraints }: &ProviderRequest| {
        ProviderRequirement::new(addr.clone(), constraints.clone(), SpecifiedBy::User)
    };
    let requirements: Vec<ProviderRequirement> = requests.iter().map(requirement).collect();
    let prereleases = Prereleases::ExactOnly;
    let resolution = resolve(source, &requirements, &platforms, prereleases, jobs).await;

    let providers_dir = ProvidersDir::for_mirror(ConfinedPath::new(dir));
    let installer = ProviderInstaller {
        cached_fetcher: CachedProviderFetcher { source, downloader },
        providers_dir: &providers_dir,
        // A mirror must not depend on a directory that its user can empty at any time.
        plugin_cache: None,
    };

    downloader.reporter.on_plan(resolution.packages.len());
    let finished = |outcome: PackageOutcome| {
        downloader.reporter.on_finish(&outcome);
        outcome
    };
    let failed = |id, failure| finished(PackageOutcome::failed("install", id, failure));

    let installer = &installer;
    let prepare = |id: PackageId| async move {
        match prepare(installer, &id).await {
            Ok(PreparedWork::Done(outcome)) => PreparedWork::Done(finished(outcome)),
            Ok(work) => work,
            Err(failure) => PreparedWork::Done(failed(id, failure)),
        }
    };
    let work = |(id, meta): (PackageId, PackageMeta), slot: WorkerSlot| async move {
        let installed = async {
            let admitted = installer.cached_fetcher.admit(&id, Purpose::Recheck).await?;
            installer.install(&admitted, Some(meta), LockedHashes::Unlocked, &slot).await
        };
        match installed.await {
            Ok(package) => {
                let verdict = Some(package.verdict);
                finished(PackageOutcome::new(id, Action::Installed, verdict, package.size))
            }
            Err(failure) => failed(id, failure),
        }
    };

    let packages = run_largest_first(resolution.packages, jobs, package_span, prepare, work).await;

    let mut summary = Summary { packages, failures: resolution.failures, ..Summary::default() };
    summary.failures.extend(resolution.refused.into_iter().map(Into::into));
    summary.sort();
    Ok(summary)
}

async fn prepare(
    installer: &ProviderInstaller<'_>,
    id: &PackageId,
) -> Result<PreparedWork<(PackageId, PackageMeta), PackageOutcome>, PackageError> {
    if is_verified(installer, id).await? {
        let kept = PackageOutcome::new(id.clone(), Action::Kept, None, None);
        return Ok(PreparedWork::Done(kept));
    }

    let CachedProviderFetcher { source, downloader } = installer.cached_fetcher;
    let meta = source.package_meta(id).await?;
    Ok(PreparedWork::Work { size: downloader.estimated_size(&meta), work: (id.clone(), meta) })
}

/// Whether the installed files match a verified archive of this package in the cache.
async fn is_verified(
    installer: &ProviderInstaller<'_>,
    id: &PackageId,
) -> Result<bool, PackageError> {
    let Some(cache) = installer.cached_fetcher.downloader.cache.cloned() else {
        return Ok(false);
    };

    let dir = installer.providers_dir.dir(id);
    let h1 = run_blocking(move || {
        // A mirror must not depend on the target of a link.
        let is_real_dir = dir.checked_exists().unwrap_or(false);
        if is_real_dir { cache.hash_installed_dir(dir.unchecked()) } else { None }
    });
    let Some(h1) = h1.await else {
        return Ok(false);
    };

    let locked_hashes = LockedHashes::Locked(std::slice::from_ref(&h1));
    let cached = installer.cached_fetcher.lookup(id, locked_hashes, NeededContent::Hashes).await?;
    Ok(cached.is_some())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn subdir_comes_between_address_and_constraint() {
        for (text, address, subdir) in [
            ("a/b/c", "a/b/c", ""),
            ("a/b/c@~> 1.0", "a/b/c@~> 1.0", ""),
            ("a/b/c//x/../y@1", "a/b/c@1", "y"),
            ("h.example/a/b/c//x", "h.example/a/b/c", "x"),
            ("a/b/c//", "a/b/c", ""),
            ("a/b/c//../x", "a/b/c", "../x"),
        ] {
            let expected = (address.to_owned(), subdir.to_owned());
            assert_eq!(split_subdir(text), expected, "{text}");
            assert!(is_module_address(text), "{text}");
        }

        for text in ["a", "a/b", "h.example/a/b", "a/b@1"] {
            assert!(!is_module_address(text), "{text}");
        }
    }
}
