//! Finds out whether a registry has a separate SHA256SUMS for each platform of a release. One
//! document cannot show that: a release for a single platform has only one line, too.

use std::collections::BTreeSet;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use futures_util::{StreamExt, stream};

use provender_foundation::address::{PackageId, Platform};
use provender_foundation::diagnostic::{Classify, ErrorKind, warning};
use provender_packages::provider::{ExpectedChecksums, PackageMeta, PackageSource, SourceError};
use provender_project::COMMON_PLATFORMS;

/// How many platforms are requested at once.
const MAX_REQUESTS: usize = 8;

/// The platforms of a release that have their own SHA256SUMS.
#[derive(Default)]
pub(crate) struct SeparatePlatforms {
    /// All platforms of the release, or none if it has one document.
    pub(crate) all: BTreeSet<Platform>,
    /// The platforms whose requests have failed, if nothing else shows that the documents are
    /// separate.
    unconfirmed: BTreeSet<Platform>,
}

/// Returns `meta` with the `separate_platforms` of its document. Makes requests only for a
/// registry's signed document that lists one file, and warns if their failure leaves that open.
pub(super) async fn with_separate_platforms(
    source: &dyn PackageSource,
    mut meta: PackageMeta,
    timeout: Option<Duration>,
) -> PackageMeta {
    let SeparatePlatforms { all: platforms, unconfirmed } =
        separate_platforms(source, &meta, timeout).await;

    // A lock file may have the hash of any platform whose document the mirror lacks.
    if !unconfirmed.is_empty() {
        let PackageId { addr, version, .. } = &meta.id;
        let names: Vec<_> = unconfirmed.iter().map(|platform| format!("`{platform}`")).collect();
        warning!(
            "cannot find out whether `{addr}` {version} is published for {}, so `mirror verify` will not find a forged hash of that release", names.join(", ")
        )
        .hint("when the registry responds again, repeat the `mirror` command with `--replace`")
        .warn();
    }

    if let ExpectedChecksums::Registry { shasums, .. } = &mut meta.checksums
        && shasums.separate_platforms != platforms
    {
        Arc::make_mut(shasums).separate_platforms = platforms;
    }
    meta
}

/// Finds out whether each platform of the release of `meta` has its own SHA256SUMS. A request that
/// is unanswered after `timeout` counts as failed.
pub(crate) async fn separate_platforms(
    source: &dyn PackageSource,
    meta: &PackageMeta,
    timeout: Option<Duration>,
) -> SeparatePlatforms {
    let Some(sums) = meta.shasums() else { return SeparatePlatforms::default() };
    if !meta.is_from_registry() || !sums.may_be_separate() {
        let all = sums.separate_platforms.clone();
        return SeparatePlatforms { all, unconfirmed: BTreeSet::new() };
    }

    let request = |platform| async move {
        let id = PackageId { platform, ..meta.id.clone() };
        let response = source.package_meta(&id).await;
        (id.platform, response)
    };
    let others = other_platforms(source, &meta.id).await;
    let requests: Vec<_> = others.iter().cloned().map(request).collect();
    let deadline = tokio::time::sleep(timeout.unwrap_or(Duration::MAX));
    let mut responses =
        pin!(stream::iter(requests).buffer_unordered(MAX_REQUESTS).take_until(deadline));

    // A platform without a response may exist, so the mirror must not call it unpublished.
    let mut unconfirmed = BTreeSet::from_iter(others);
    let mut all = unconfirmed.clone();
    all.insert(meta.id.platform.clone());

    let mut has_other_document = false;
    while let Some((platform, response)) = responses.next().await {
        // Some registries list platforms that they do not have. One in a bucket then responds with
        // 403.
        let is_absent = |error: &SourceError| {
            error.is_missing_platform() || error.kind() == ErrorKind::Authentication
        };
        match response {
            Ok(other) => {
                let document = other.shasums().map(|other| other.verified.document());
                has_other_document |= document != Some(sums.verified.document());
                unconfirmed.remove(&platform);
            }
            Err(error) if is_absent(&error) => {
                all.remove(&platform);
                unconfirmed.remove(&platform);
            }
            Err(error) => tracing::info!("cannot get the metadata for `{platform}`: {error}"),
        }
    }

    if has_other_document {
        unconfirmed.clear();
    } else if unconfirmed.is_empty() {
        all.clear();
    }
    SeparatePlatforms { all, unconfirmed }
}

/// The other platforms that the registry lists for the version of `id`, or the common ones if it
/// lists none. A locked version needs no list, so neither does its mirror.
async fn other_platforms(source: &dyn PackageSource, id: &PackageId) -> Vec<Platform> {
    let available = source.available_versions(&id.addr).await.unwrap_or_else(|error| {
        tracing::info!("cannot list the platforms of {id}: {error}");
        Arc::default()
    });

    let listed = available.get(&id.version).map(|entry| entry.platforms.clone());
    let mut platforms = listed.unwrap_or_default();
    if platforms.is_empty() {
        platforms.extend(COMMON_PLATFORMS.iter().filter_map(|name| name.parse().ok()));
    }

    platforms.retain(|platform| *platform != id.platform);
    platforms
}
