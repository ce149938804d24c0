//! The records in a mirror about one provider, the documents of a mirror that has none, and the
//! errors that occurred while reading them.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use crate::address::{PackageId, Platform, ProviderAddr};
use crate::diagnostic::with_causes;
use crate::json::JsonError;
use crate::mirror::format::{ProviderCatalogEntry, Yanked};
use crate::mirror::store::{
    MirrorError, MirrorLayout, MirrorStore, MirroredProvider, PartialCatalog, ProviderVerifier,
    TrustPolicy, VerifiedDocument, YankedVersions,
};
use crate::mirror::verify::signature_findings::issue_to_finding;
use crate::registry::{ArchiveEntry, MirrorIndex, VersionDocument};
use crate::report::{Finding, FindingKind, FindingSubject};
use crate::signature::Signer;
use crate::version::Version;

/// A provider in a mirror.
#[derive(Debug)]
pub(crate) struct ProviderState {
    pub(crate) addr: ProviderAddr,
    pub(crate) store: MirrorStore,
    /// Paths from the mirror's root, like all others here.
    pub(crate) layout: MirrorLayout,
    pub(crate) there: MirroredProvider,
    /// The versions that the tools read from archive names that they lower-case.
    lower_cased: BTreeSet<String>,
    pub(crate) verifier: ProviderVerifier,
    pub(crate) yanked: YankedVersions,
    /// The verified document of each version.
    pub(crate) verified: BTreeMap<Version, VerifiedDocument>,
    /// Versions with a record that is missing or proves nothing. What clients should see of them is
    /// unknown.
    pub(crate) doubted: BTreeSet<Version>,
    /// Versions with a record that is invalid.
    pub(crate) unreadable: BTreeSet<Version>,
    /// The index, if there are no records. Empty if it is missing or unreadable.
    pub(crate) index: MirrorIndex,
    /// Whether the index exists and is valid.
    pub(crate) has_index: bool,
    /// The documents of versions with archives that have no record.
    pub(crate) documents: BTreeMap<Version, VersionDocument>,
    /// The rules for proofs.
    pub(crate) rules: Arc<TrustPolicy>,
    /// Problems of invalid documents, and of records that prove nothing.
    pub(crate) findings: Vec<Finding>,
    /// Errors from reading documents.
    pub(crate) failures: Vec<MirrorError>,
    /// The versions of the documents that could not be read.
    pub(crate) unread: BTreeSet<Version>,
}

impl ProviderState {
    /// Reads all documents of a provider; [`Self::proved`] then verifies them. An unreadable
    /// document does not affect the others. Blocks.
    pub(crate) fn read(addr: ProviderAddr, store: &MirrorStore, there: MirroredProvider) -> Self {
        let archives = there.archives.keys();
        let lower_cased = archives.filter(|key| there.is_lower_cased(&addr, key));
        let lower_cased =
            lower_cased.map(|(version, _)| version.to_string().to_lowercase()).collect();
        let (read, unlisted) = match store.read_catalog(&addr) {
            Ok(read) => (read, None),
            Err(error) => (PartialCatalog::default(), Some(error)),
        };
        let (yanked, unread) = match store.yanked(&addr) {
            Ok(yanked) => (yanked, None),
            Err(error) => (YankedVersions::new(), Some(error)),
        };
        let mut state = Self {
            yanked,
            lower_cased,
            verifier: ProviderVerifier::new(&addr, store.trust_policy(), read.records),
            addr,
            layout: store.layout().clone(),
            store: store.clone(),
            verified: BTreeMap::new(),
            doubted: BTreeSet::new(),
            unreadable: BTreeSet::new(),
            index: MirrorIndex::default(),
            has_index: false,
            documents: BTreeMap::new(),
            rules: Arc::clone(store.trust_policy()),
            findings: Vec::new(),
            failures: unlisted.into_iter().collect(),
            unread: BTreeSet::new(),
            there,
        };
        if let Some(error) = unread {
            state.fail(FindingSubject::provider(&state.addr), error);
        }
        for (version, error) in read.failures {
            let subject = FindingSubject::version(&state.addr, &version);
            state.doubted.insert(version.clone());
            state.unreadable.insert(version);
            state.fail(subject, error);
        }
        if state.there.is_managed() {
            state.read_unrecorded();
        } else {
            state.read_documents();
        }
        state
    }

    /// Reads what clients see of archives without a record. Nothing else in these documents counts.
    fn read_unrecorded(&mut self) {
        let archives = self.there.archives.keys().cloned();
        let unrecorded: Vec<_> = archives.filter(|key| self.catalog_entry(key).is_none()).collect();
        for key in unrecorded {
            let path = self.layout.version_document(&self.addr, &key.0);
            let document =
                self.store.document(path.unchecked(), VersionDocument::parse).ok().flatten();
            if document.as_ref().is_some_and(|it| it.archives.contains_key(&key.1)) {
                self.doubted.insert(key.0.clone());
            }
            self.documents.extend(document.map(|it| (key.0, it)));
        }
    }

    /// Reads the documents of a mirror by another program.
    fn read_documents(&mut self) {
        if let Some(path) = self.there.index.clone() {
            let index = self.parsed(
                &path,
                FindingSubject::provider(&self.addr.clone()),
                MirrorIndex::parse,
            );
            self.has_index = index.is_some();
            self.index = index.unwrap_or_default();
        }
        for (version, path) in self.there.documents.clone() {
            let subject = FindingSubject::version(&self.addr, &version);
            let document = self.parsed(&path, subject, VersionDocument::parse);
            self.documents.extend(document.map(|it| (version, it)));
        }
    }

    fn parsed<T>(
        &mut self,
        path: &Path,
        subject: FindingSubject,
        parse: impl FnOnce(&[u8]) -> Result<T, JsonError>,
    ) -> Option<T> {
        match self.store.document(path, parse) {
            Ok(document) => document,
            Err(error) => {
                self.fail(subject, error);
                None
            }
        }
    }

    /// An invalid document is a problem of the mirror. One that cannot be read is an error.
    fn fail(&mut self, subject: FindingSubject, error: MirrorError) {
        let MirrorError::Document { path, source } = error else {
            self.failures.push(error);
            self.unread.extend(subject.version);
            return;
        };
        let finding = Finding::new(FindingKind::Unreadable, subject);
        let finding = finding.at(&path).actual(&with_causes(&source));
        self.findings.push(if MirrorLayout::is_catalog_path(&path) {
            Finding { needs_manual_fix: true, ..finding.because(UNREADABLE_RECORD) }
        } else {
            finding
        });
    }

    /// Verifies the signatures of the provider. Blocks for some milliseconds per version.
    pub(crate) fn verify(mut self) -> Self {
        for version in self.verifier.catalog().keys() {
            let proof = self.verifier.verify_version(version);
            if !proof.issues.is_empty() {
                self.doubted.insert(version.clone());
            }
            let issues = proof.issues.values().cloned();
            self.findings.extend(issues.map(|issue| issue_to_finding(&self.addr, version, issue)));
            self.verified.extend(proof.document.clone().map(|it| (version.clone(), it)));
        }
        self
    }

    /// The size of an archive as the tools see it, which follow links.
    pub(crate) fn size(&self, path: &Path) -> u64 {
        let tree = self.store.tree();
        let target = || Some(tree.local_dir()?.join(path).unchecked().metadata().ok()?.len());
        tree.size(path).ok().flatten().or_else(target).unwrap_or_default()
    }

    /// Why clients must not see a version.
    pub(crate) fn hidden(&self, version: &Version) -> Option<&Yanked> {
        self.yanked.get(version).filter(|it| it.is_hidden())
    }

    /// The signer of each version.
    pub(crate) fn signers(&self) -> impl Iterator<Item = (&Version, &Signer)> {
        self.verified.iter().filter_map(|(version, it)| Some((version, it.signer.as_ref()?)))
    }

    pub(crate) fn id(&self, (version, platform): &(Version, Platform)) -> PackageId {
        PackageId { addr: self.addr.clone(), version: version.clone(), platform: platform.clone() }
    }

    pub(crate) fn catalog_entry(&self, key: &(Version, Platform)) -> Option<&ProviderCatalogEntry> {
        self.verifier.package_entry(&self.id(key))
    }

    pub(crate) fn entry(&self, (version, platform): &(Version, Platform)) -> Option<&ArchiveEntry> {
        self.documents.get(version)?.archives.get(platform)
    }

    /// The path that the document of a version has, or should have.
    pub(crate) fn document_path(&self, version: &Version) -> PathBuf {
        let there = self.there.documents.get(version).cloned();
        there.unwrap_or_else(|| {
            self.layout.version_document(&self.addr, version).unchecked().to_owned()
        })
    }

    /// The path that the index has, or should have.
    pub(crate) fn index_path(&self) -> PathBuf {
        let there = self.there.index.clone();
        there.unwrap_or_else(|| self.layout.index(&self.addr).unchecked().to_owned())
    }

    /// Whether the mirror has a package that the tools read as this version, because they
    /// lower-case its name.
    pub(crate) fn has_lowercased_match(&self, version: &Version) -> bool {
        self.lower_cased.contains(&version.to_string())
    }
}

const UNREADABLE_RECORD: &str = "`--fix` never changes records: restore it from a copy, or delete it and mirror the package again";
