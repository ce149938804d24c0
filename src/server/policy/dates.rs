//! The release dates of upstream versions, for the minimum age.
//!
//! One date takes up to four requests, a list can have 500 versions, and the tools wait 10 s. So a
//! list assumes that a version is older than the higher ones of its [`VersionSeries`]. A request
//! for one version assumes nothing.

use std::collections::BTreeMap;

use futures_util::future::join_all;
use futures_util::{StreamExt as _, stream};
use jiff::Timestamp;
use tokio::time::{Instant, timeout_at};

use provender_foundation::diagnostic::{Diagnostic, with_causes};
use provender_mirror::policy::Subject;
use provender_mirror::{Catalog, CatalogId, EntryId, Status};

use crate::error::RequestError;
use crate::policy::ReloadablePolicy;

/// How many series are searched at once.
const MAX_CONCURRENT_SERIES: usize = 8;
/// The most dates that are requested at once in one series.
const MAX_BATCH_LEN: usize = 8;

/// The response of an origin, which may have no date.
type DateResult = Result<Option<Timestamp>, Diagnostic>;

/// A group of versions that are assumed to be released in ascending order: the patches of one minor
/// version, or the `X.Y.0` releases of one major version. All versions together have no such order,
/// because older minor versions get patches, too.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct VersionSeries {
    is_release: bool,
    major: u64,
    minor: Option<u64>,
}

impl ReloadablePolicy {
    /// Requests the dates that decide which of the upstream `versions` are held back. Dates that
    /// are still unknown at `deadline` are left for the next call.
    pub(crate) async fn fetch_release_dates<F: Future<Output = DateResult>>(
        &self,
        catalog: &Catalog,
        versions: impl IntoIterator<Item = EntryId>,
        deadline: Instant,
        date: impl Fn(EntryId) -> F,
    ) {
        let rules = self.current();
        let limited = versions
            .into_iter()
            .filter(|id| Subject::entry(catalog, id).age_limit(&rules.releases).is_some());
        let searches: Vec<_> =
            into_series(limited).map(|series| self.search(catalog, series, &date)).collect();

        let all = stream::iter(searches).buffer_unordered(MAX_CONCURRENT_SERIES).count();
        if timeout_at(deadline, all).await.is_err() {
            tracing::info!("some release dates of `{}` are not known yet", catalog.name());
        }
    }

    /// The upstream versions of a catalog whose dates were requested, in ascending order.
    pub(crate) fn dated_versions(&self, catalog: &CatalogId) -> Vec<EntryId> {
        let dates = self.0.dates.lock();
        let keys = dates.iter().map(|(key, _)| key).filter(|(id, _)| id == catalog);

        let mut versions: Vec<_> = keys.map(|(_, version)| version.clone()).collect();
        versions.sort();
        versions
    }

    /// Decides whether a version may be pulled. The inner error says that it is denied or too new.
    ///
    /// The outer error says that the release date is needed, and that its request, `date`, has
    /// failed.
    pub(crate) async fn check_upstream(
        &self,
        catalog: &Catalog,
        id: &EntryId,
        date: impl Future<Output = DateResult>,
    ) -> Result<Result<(), RequestError>, Diagnostic> {
        if self.needs_date(catalog, id) {
            self.upstream_date(catalog, id, date).await?;
        }

        Ok(RequestError::blocked(catalog, id, &self.status(catalog, id, None)))
    }

    /// The date of an upstream version. `date` requests it, unless it is cached.
    pub(crate) async fn upstream_date(
        &self,
        catalog: &Catalog,
        id: &EntryId,
        date: impl Future<Output = DateResult>,
    ) -> DateResult {
        if let Some(known) = self.known_date(&catalog.id, id) {
            return Ok(known);
        }

        let date = date.await?;
        self.0.dates.lock().put((catalog.id.clone(), id.clone()), date);
        if catalog.get(id).is_some_and(|entry| *entry.status() != self.status(catalog, id, None)) {
            self.invalidate_catalogs();
        }
        Ok(date)
    }

    /// Requests the release dates of `series`, newest first, until a version is allowed or the
    /// origin fails.
    async fn search<F: Future<Output = DateResult>>(
        &self,
        catalog: &Catalog,
        series: Vec<EntryId>,
        date: &impl Fn(EntryId) -> F,
    ) {
        let mut rest = &series[..];
        let mut batch_len = 1;

        while !rest.is_empty() {
            let (batch, later) = rest.split_at(batch_len.min(rest.len()));
            let checks: Vec<_> =
                batch.iter().map(|id| self.ends_search(catalog, id, date)).collect();
            if join_all(checks).await.contains(&true) {
                return;
            }

            rest = later;
            batch_len = MAX_BATCH_LEN.min(batch_len * 2);
        }
    }

    async fn ends_search<F: Future<Output = DateResult>>(
        &self,
        catalog: &Catalog,
        id: &EntryId,
        date: &impl Fn(EntryId) -> F,
    ) -> bool {
        match self.check_upstream(catalog, id, async { date(id.clone()).await }).await {
            Ok(checked) => checked.is_ok(),
            Err(error) => {
                tracing::warn!("cannot find a release date: {}", with_causes(&error));
                true
            }
        }
    }

    fn needs_date(&self, catalog: &Catalog, id: &EntryId) -> bool {
        Subject::entry(catalog, id).age_limit(&self.current().releases).is_some()
            && !matches!(self.status(catalog, id, None), Status::Denied { .. })
    }

    #[expect(clippy::option_option, reason = "an origin can say that it has no date")]
    pub(super) fn known_date(
        &self,
        catalog: &CatalogId,
        id: &EntryId,
    ) -> Option<Option<Timestamp>> {
        self.0.dates.lock().get(&(catalog.clone(), id.clone())).copied()
    }
}

/// Groups `versions` by series. The series, and the versions in each, are in descending order.
fn into_series(versions: impl Iterator<Item = EntryId>) -> impl Iterator<Item = Vec<EntryId>> {
    let mut all: BTreeMap<VersionSeries, Vec<([u64; 3], EntryId)>> = BTreeMap::new();
    for id in versions {
        let (numbers, is_prerelease) = match &id {
            EntryId::Provider(version) => {
                ([version.major(), version.minor(), version.patch()], version.is_prerelease())
            }
            EntryId::Module(version) => {
                ([0, 1, 2].map(|part| version.numbers()[part]), version.is_prerelease())
            }
            EntryId::Source => continue,
        };

        let [major, minor, patch] = numbers;
        let minor = (patch > 0).then_some(minor);
        let series = VersionSeries { is_release: !is_prerelease, major, minor };
        all.entry(series).or_default().push((numbers, id));
    }

    let mut all: Vec<_> = all.into_values().collect();
    for series in &mut all {
        series.sort_by(|a, b| b.cmp(a));
    }
    all.sort_by(|a, b| b.first().cmp(&a.first()));

    all.into_iter().map(|series| series.into_iter().map(|(_, id)| id).collect())
}
