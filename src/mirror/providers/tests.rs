//! Runs with a source that panics for one provider.

use std::fs::{self, File};
use std::path::Path;
use std::sync::Arc;

use async_trait::async_trait;
use jiff::Timestamp;
use tempfile::TempDir;
use zip::ZipWriter;
use zip::write::SimpleFileOptions;

use provender_foundation::address::{PackageId, ProviderAddr};
use provender_foundation::diagnostic::with_causes;
use provender_foundation::version::{Prereleases, Version, VersionConstraints};
use provender_packages::gate::ReleasePolicy;
use provender_packages::provider::verify::TrustSource;
use provender_packages::provider::{
    AcceptedLayouts, FilesystemMirrorSource, PackageMeta, PackageSizes, PackageSource,
    PlatformChoice, PolicySource, ProviderRequirement, RequirementKind, SignaturePolicy,
    SourceError, VersionChoice,
};
use provender_packages::report::{Action, SilentReporter, Summary};
use provender_protocols::http::{Client, ClientOptions, RetryPolicy, SpecifiedBy};
use provender_protocols::registry::AvailableVersions;
use provender_protocols::signature::{ExpiredKeyPolicy, GpgEnforcement, Verdict};
use provender_settings::ReleaseRules;

use super::*;
use crate::CatalogId;
use crate::layout::provider_archive;

/// The providers of each run, in their order. The source panics for the one in the middle.
const TYPES: [&str; 3] = ["a", "broken", "c"];

/// The method of [`PackageSource`] that panics.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Method {
    AvailableVersions,
    PackageMeta,
    /// A run calls this method while it stores a package.
    ReleaseDate,
}

#[derive(Debug)]
struct PanickingSource {
    packages: FilesystemMirrorSource,
    panics_in: Method,
}

impl PanickingSource {
    fn enter(&self, method: Method, addr: &ProviderAddr) {
        assert!(method != self.panics_in || *addr != package("broken").addr, "in the source");
    }
}

#[async_trait]
impl PackageSource for PanickingSource {
    async fn available_versions(
        &self,
        addr: &ProviderAddr,
    ) -> Result<Arc<AvailableVersions>, SourceError> {
        self.enter(Method::AvailableVersions, addr);
        self.packages.available_versions(addr).await
    }

    async fn package_meta(&self, id: &PackageId) -> Result<PackageMeta, SourceError> {
        self.enter(Method::PackageMeta, &id.addr);
        self.packages.package_meta(id).await
    }

    async fn release_date(
        &self,
        addr: &ProviderAddr,
        _: &Version,
    ) -> Result<Option<Timestamp>, SourceError> {
        self.enter(Method::ReleaseDate, addr);
        Ok(None)
    }

    fn accepts_cached_verdict(&self, _: &PackageId, _: &Verdict, _: &TrustSource) -> bool {
        true
    }
}

fn package(ty: &str) -> PackageId {
    PackageId {
        addr: format!("registry.example.test/acme/{ty}").parse().unwrap(),
        version: "1.0.0".parse().unwrap(),
        platform: "linux_amd64".parse().unwrap(),
    }
}

fn write_archive(root: &Path, ty: &str) {
    let path = root.join(provider_archive(&package(ty)));
    fs::create_dir_all(path.parent().unwrap()).unwrap();

    let mut zip = ZipWriter::new(File::create(path).unwrap());
    zip.start_file(format!("terraform-provider-{ty}"), SimpleFileOptions::default()).unwrap();
    zip.finish().unwrap();
}

/// A directory with a source that has all [`TYPES`], and an empty mirror.
struct Fixture {
    dir: TempDir,
    mirror: Mirror,
}

impl Fixture {
    fn new() -> Self {
        let dir = tempfile::tempdir().unwrap();
        for ty in TYPES {
            write_archive(&dir.path().join("source"), ty);
        }

        Self { mirror: Mirror::in_directory(dir.path().join("mirror")), dir }
    }

    async fn run(&self, panics_in: Method, mode: WriteMode) -> Summary {
        let packages =
            FilesystemMirrorSource::new(self.dir.path().join("source"), AcceptedLayouts::Archives);
        let writer = MirrorProviderWriter {
            mirror: &self.mirror,
            source: &PolicySource::new(
                Arc::new(PanickingSource { packages, panics_in }),
                Arc::new(ReleasePolicy::new(ReleaseRules::default())),
            ),
            downloader: &ProviderDownloader {
                http: &Client::new(ClientOptions::default()).unwrap(),
                retry: RetryPolicy::none(),
                signatures: SignaturePolicy::SourceDefault,
                cache: None,
                expired_keys: ExpiredKeyPolicy::default(),
                reporter: &SilentReporter,
                sizes: PackageSizes::default(),
                enforcement: GpgEnforcement::default(),
            },
            trust: &TrustPolicy::default(),
            // With one job, the last provider needs the slot that the panic has left.
            options: ProviderOptions { mode, jobs: 1, ..ProviderOptions::default() },
        };

        let requirements = TYPES.map(|ty| ProviderRequirement {
            addr: package(ty).addr,
            constraints: VersionConstraints::default(),
            choice: VersionChoice::Newest,
            previous: None,
            locked: Vec::new(),
            by: None,
            host_by: SpecifiedBy::User,
            kind: RequirementKind::Required,
        });

        let all_in_run = Vec::from_iter(&requirements);
        let storing = writer.store_required(
            &requirements,
            &all_in_run,
            &PlatformChoice::All,
            Prereleases::ExactOnly,
            self.dir.path(),
        );
        Box::pin(storing).await.0.summary
    }

    /// Whether the catalog has the package, for each of [`TYPES`].
    async fn cataloged(&self) -> Vec<bool> {
        let mut cataloged = Vec::new();
        for id in TYPES.map(package) {
            let snapshot = self.mirror.read(&CatalogId::Provider(id.addr.clone())).await.unwrap();
            cataloged.push(snapshot.catalog.package(&id).is_some());
        }
        cataloged
    }
}

#[track_caller]
fn assert_only_the_broken_provider_fails(summary: &Summary) {
    let errors: Vec<_> = summary.errors().map(|error| with_causes(error)).collect();
    let [error] = &errors[..] else { panic!("{errors:#?}") };

    assert!(error.contains("acme/broken"), "{error}");
    assert!(error.ends_with("this is a bug in `provender`: in the source"), "{error}");
}

#[tokio::test]
async fn panic_fails_only_its_own_provider() {
    for method in [Method::AvailableVersions, Method::PackageMeta, Method::ReleaseDate] {
        let fixture = Fixture::new();

        let summary = fixture.run(method, WriteMode::Write).await;

        assert_only_the_broken_provider_fails(&summary);
        assert_eq!(fixture.cataloged().await, [true, false, true], "{method:?}");
    }
}

#[tokio::test]
async fn panic_in_a_dry_run_fails_only_its_own_provider() {
    for method in [Method::AvailableVersions, Method::PackageMeta] {
        let summary = Fixture::new().run(method, WriteMode::DryRun).await;

        assert_only_the_broken_provider_fails(&summary);
        assert_eq!(summary.count(Action::WouldFetch), 2, "{method:?}");
    }
}

#[tokio::test]
async fn panic_is_no_reason_to_accept_an_archive_in_the_mirror() {
    let fixture = Fixture::new();
    write_archive(&fixture.dir.path().join("mirror"), "broken");

    let summary = fixture.run(Method::PackageMeta, WriteMode::Write).await;

    assert_only_the_broken_provider_fails(&summary);
    assert_eq!(fixture.cataloged().await, [true, false, true]);
}
