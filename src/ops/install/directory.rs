//! `install` with addresses: puts providers unpacked into a filesystem mirror directory.

use std::collections::BTreeSet;
use std::path::PathBuf;

use crate::address::Platform;
use crate::config::ProviderRequest;
use crate::disk::RootedPath;
use crate::document::PackageId;
use crate::http::SpecifiedBy;
use crate::ops::blocking::on_blocking_pool;
use crate::ops::install::one::{Installer, Order, Placed};
use crate::ops::mirror::plan::wanted;
use crate::ops::packages::ahead::Contents;
use crate::ops::packages::obtain::Obtainer;
use crate::ops::packages::pipeline::{Prepared, Slot, heaviest_first};
use crate::ops::packages::prior::Prior;
use crate::ops::spans::package_span;
use crate::ops::{Action, Choice, Fetcher, PackageFailure, PackageOutcome, PlatformChoice};
use crate::ops::{Summary, Wish};
use crate::source::Source;
use crate::store::InstallStore;
use crate::version::{Latest, Prereleases};

#[derive(Debug, Clone)]
pub struct InstallDirRequest {
    pub dir: PathBuf,
    pub requests: Vec<ProviderRequest>,
    pub platforms: BTreeSet<Platform>,
    /// How many packages are processed at once.
    pub jobs: usize,
}

/// Installs the newest matching version of each provider for each platform. An installed package is
/// kept if the package cache knows its files. Anything else in its place is replaced, whatever a
/// note beside it says, because the directory may be hostile.
pub async fn install_into_directory(
    source: &dyn Source,
    fetcher: &Fetcher<'_>,
    request: &InstallDirRequest,
) -> Summary {
    let wish = |request: &ProviderRequest| Wish {
        addr: request.addr.clone(),
        constraints: request.constraints.clone(),
        choice: Choice::Newest(Latest::ONE),
        previous: None,
        locked: Vec::new(),
        by: None,
        host_by: SpecifiedBy::User,
    };
    let wishes: Vec<Wish> = request.requests.iter().map(wish).collect();
    let platforms = PlatformChoice::Listed(request.platforms.clone());
    let prereleases = Prereleases::ExactOnly;
    let wanted = wanted(source, &wishes, &platforms, prereleases, request.jobs).await;
    let store = InstallStore::of_mirror(RootedPath::new(&request.dir));
    let installer = Installer {
        obtainer: Obtainer { source, fetcher, contents: Contents::Files },
        store: &store,
        // A mirror must not depend on a directory that its user can empty at any time.
        plugin_cache: None,
    };
    fetcher.reporter.planned(wanted.packages.len());
    let finished = |outcome: PackageOutcome| {
        fetcher.reporter.finished(&outcome);
        outcome
    };
    let failed = |id, failure| finished(PackageOutcome::failed("install", id, failure));
    let installer = &installer;
    let prepare = |id: PackageId| async move {
        match prepare(installer, &id).await {
            Ok(Prepared::Done(outcome)) => Prepared::Done(finished(outcome)),
            Ok(work) => work,
            Err(failure) => Prepared::Done(failed(id, failure)),
        }
    };
    let work = |order: Order, slot: Slot| async move {
        let id = order.id.clone();
        match installer.install(order, Prior::Free, &slot).await {
            Ok(placed) => finished(installed(id, placed)),
            Err(failure) => failed(id, failure),
        }
    };
    let packages = heaviest_first(wanted.packages, request.jobs, package_span, prepare, work).await;
    let mut summary = Summary { packages, failures: wanted.failures, ..Summary::default() };
    summary.sort();
    summary
}

async fn prepare(
    installer: &Installer<'_>,
    id: &PackageId,
) -> Result<Prepared<Order, PackageOutcome>, PackageFailure> {
    if is_proved(installer, id).await? {
        let kept = PackageOutcome::done(id.clone(), Action::Kept, None, None);
        return Ok(Prepared::Done(kept));
    }
    let order = installer.prepare(id.clone(), Prior::Free).await?;
    let weight = order.meta.as_ref();
    Ok(Prepared::Work {
        weight: weight.map_or(0, |meta| installer.obtainer.fetcher.weight(meta)),
        work: order,
    })
}

/// Whether the installed files are those of an archive that was verified as the package.
async fn is_proved(installer: &Installer<'_>, id: &PackageId) -> Result<bool, PackageFailure> {
    let Some(cache) = installer.obtainer.fetcher.cache.cloned() else {
        return Ok(false);
    };
    let dir = installer.store.dir(id);
    let h1 = on_blocking_pool(move || {
        // A mirror must not depend on the target of a link.
        let is_own = dir.is_there().unwrap_or(false);
        is_own.then(|| cache.h1_of_installed(dir.unchecked())).flatten()
    });
    let Some(h1) = h1.await else {
        return Ok(false);
    };
    let prior = Prior::Locked(std::slice::from_ref(&h1));
    let recalled = installer.obtainer.recalled(id, prior).await?;
    Ok(recalled.is_some())
}

fn installed(id: PackageId, placed: Placed) -> PackageOutcome {
    PackageOutcome::done(id, Action::Installed, Some(placed.verdict), placed.size)
}
