//! Runs with an origin that panics for some modules.

use std::collections::BTreeMap;
use std::sync::Arc;

use async_trait::async_trait;
use jiff::Timestamp;

use provender_foundation::address::{ModuleAddr, PackageSubdir};
use provender_foundation::diagnostic::{Diagnostic, with_causes};
use provender_foundation::fs::ConfinedPath;
use provender_foundation::hash::{PackageIdentity, Sha256Digest};
use provender_packages::gate::{MirrorDenials, ReleasePolicy};
use provender_packages::module::{
    CatalogSource, MirroredRelease, ModuleDownload, ModuleDownloadError, ModuleDownloader,
    ModuleMirror, ModuleResolver, TagStatuses,
};
use provender_packages::report::SilentReporter;
use provender_protocols::git::{GitSource, LockedCommit, Refs, TagDates};
use provender_protocols::registry::SpecifiedModule;
use provender_settings::ReleaseRules;

use super::*;
use crate::{CatalogId, Mirror};

/// Has version 1.0.0 of every registry module. Panics for the versions of `no-list`, and for the
/// package of `no-package`.
#[derive(Debug)]
struct PanickingOrigin;

#[async_trait]
impl ModuleMirror for PanickingOrigin {
    fn location(&self) -> &'static str {
        "origin"
    }

    async fn has_catalog(
        &self,
        _: CatalogSource<'_>,
        _: &ModuleDownloader,
    ) -> Result<bool, Diagnostic> {
        Ok(true)
    }

    async fn versions(
        &self,
        addr: &ModuleAddr,
    ) -> Result<Vec<(ModuleVersion, Option<Diagnostic>)>, Diagnostic> {
        assert!(*addr != request("no-list").addr, "in the list");
        Ok(vec![("1.0.0".parse().unwrap(), None)])
    }

    async fn deprecations(
        &self,
        _: &ModuleAddr,
    ) -> Result<BTreeMap<ModuleVersion, String>, Diagnostic> {
        Ok(BTreeMap::new())
    }

    async fn stored_dates(
        &self,
        _: &ModuleAddr,
    ) -> Result<BTreeMap<ModuleVersion, Timestamp>, Diagnostic> {
        Ok(BTreeMap::new())
    }

    async fn denials(
        &self,
        _: CatalogSource<'_>,
        _: Option<&ModuleVersion>,
    ) -> Result<MirrorDenials, Diagnostic> {
        Ok(MirrorDenials::default())
    }

    async fn rules(&self) -> Result<MirrorDenials, Diagnostic> {
        Ok(MirrorDenials::default())
    }

    async fn has_ref(&self, _: &GitSource, _: &ModuleDownloader) -> bool {
        false
    }

    async fn release_date(
        &self,
        _: &ModuleAddr,
        _: &ModuleVersion,
    ) -> Result<Option<Timestamp>, Diagnostic> {
        Ok(None)
    }

    async fn refs(&self, _: &GitSource, _: &ModuleDownloader) -> Result<Refs, Diagnostic> {
        unreachable!("no module comes from a repository")
    }

    async fn tag_statuses(
        &self,
        _: &GitSource,
        _: &ModuleDownloader,
    ) -> Result<TagStatuses, Diagnostic> {
        unreachable!("the tests have no repository")
    }

    async fn tag_dates(&self, _: &GitSource, _: &ModuleDownloader) -> Result<TagDates, Diagnostic> {
        unreachable!("the tests have no repository")
    }

    async fn locate(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
    ) -> Result<(MirroredRelease, PackageSubdir), ModuleDownloadError> {
        let sha256 = Sha256Digest::compute(b"");
        let release = MirroredRelease { addr: addr.clone(), version: version.clone(), sha256 };
        Ok((release, PackageSubdir::root()))
    }

    async fn fetch_release(
        &self,
        release: &MirroredRelease,
        _: &ModuleDownloader,
        dest: &ConfinedPath,
    ) -> Result<PackageIdentity, ModuleDownloadError> {
        std::fs::write(dest.unchecked().join("main.tf"), "# module\n").unwrap();

        assert!(release.addr != request("no-package").addr, "in the package");
        Ok(PackageIdentity::Archive(release.sha256))
    }

    async fn fetch_source(
        &self,
        _: &SpecifiedModule,
        _: Option<&LockedCommit>,
        _: &ModuleDownloader,
        _: &ConfinedPath,
    ) -> Result<ModuleDownload, ModuleDownloadError> {
        unreachable!("all modules come from a registry")
    }
}

fn request(name: &str) -> ModuleRequest {
    ModuleRequest::parse(&format!("registry.example.test/acme/{name}/aws"), Tool::Tofu).unwrap()
}

#[tokio::test]
async fn panic_fails_only_its_own_module() {
    let dir = tempfile::tempdir().unwrap();
    let mirror = Mirror::in_directory(dir.path().join("mirror"));
    let origins = ModuleResolver {
        mirror: Some(Arc::new(PanickingOrigin)),
        ..ModuleResolver::offline(Tool::Tofu, Arc::new(ReleasePolicy::new(ReleaseRules::default())))
    };
    let options = ModuleOptions::new(Tool::Tofu, 1, dir.path().to_owned());
    let modules = ["a", "no-list", "no-package", "z"]
        .map(|name| ModuleMirrorRequirement::new(request(name), VersionLimit::Default));

    let mut run =
        ModuleMirrorRun::new(&origins, &mirror, OfferedVersions::Listed, &SilentReporter, &options);
    run.store_named_modules(&modules).await;
    let results = run.write_last_catalogs().await;

    let unselected = results.unselected.iter().map(|(_, error)| error);
    let failed = results.outcomes.iter().filter_map(|outcome| outcome.error.as_ref());
    let errors: Vec<_> = unselected.chain(failed).map(|error| with_causes(error)).collect();
    let [list, package] = &errors[..] else { panic!("{errors:#?}") };

    assert!(list.contains("acme/no-list/aws"), "{list}");
    assert!(list.ends_with("this is a bug in `provender`: in the list"), "{list}");
    assert!(package.contains("acme/no-package/aws"), "{package}");
    assert!(package.ends_with("this is a bug in `provender`: in the package"), "{package}");

    for (module, expected) in modules.iter().zip([1, 0, 0, 1]) {
        let addr = &module.request.addr;
        let snapshot = mirror.read(&CatalogId::Module(addr.clone())).await.unwrap();
        assert_eq!(snapshot.catalog.entries().count(), expected, "{addr}");
    }
}
