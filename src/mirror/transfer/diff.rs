//! The last step of a copy or import: finds the packages that the source serves and the destination
//! still does not. No I/O.

use std::collections::BTreeSet;

use provender_foundation::diagnostic::ErrorKind;

use crate::{
    Catalog, Entry, EntryContents, EntryId, OmissionReason, OmittedPackages, PackageFile,
    PackageName,
};

const DENIED_HINT: &str = "only an `allow` block for this mirror lifts a denial";

/// Compares the source's and the destination's catalog for one address after a copy or import.
pub(super) struct TransferDiff<'a> {
    pub(super) source: &'a Catalog,
    /// The destination's catalog after the transfer.
    pub(super) destination: &'a Catalog,
    /// The entries whose errors are already reported.
    pub(super) failed: &'a BTreeSet<EntryId>,
    /// Says why a package of the source is neither stored nor transferred.
    pub(super) omission: &'a dyn Fn(&PackageFile) -> Option<OmissionReason>,
}

impl TransferDiff<'_> {
    /// The omitted packages of a catalog that the options exclude as a whole.
    pub(super) fn filtered(source: &Catalog) -> OmittedPackages {
        let mut omitted = OmittedPackages::default();
        for entry in source.entries().filter(|entry| entry.status().is_listed()) {
            omitted.omit(PackageName::for_entry(source, &entry.id()), OmissionReason::Filtered);
        }

        omitted
    }

    pub(super) fn omitted(&self) -> OmittedPackages {
        let mut omitted = OmittedPackages::default();
        for entry in self.source.entries() {
            if entry.status().is_listed() && !self.failed.contains(&entry.id()) {
                self.find_omitted(entry, &mut omitted);
            }
        }

        omitted
    }

    fn find_omitted(&self, entry: &Entry, omitted: &mut OmittedPackages) {
        let id = entry.id();
        let name = PackageName::for_entry(self.source, &id);

        // A deletion or a denial explains the whole entry, so its files are not looked at.
        if self.destination.is_deleted(&id) {
            return omitted.omit(name, OmissionReason::Deleted);
        }

        let stored = self.destination.get(&id);
        if let Some(stored) = stored.filter(|stored| stored.status().is_denied()) {
            omitted.hint(OmissionReason::Denied, DENIED_HINT);
            return omitted.omit_for_status(name, stored.status());
        }

        if self.destination.lacks_odd_entry(entry) {
            return omitted.omit(name, OmissionReason::Invalid);
        }

        let is_repository = matches!(entry.contents(), EntryContents::Repository(_));
        for file in entry.files(&self.source.id) {
            let omission = (self.omission)(&file);

            // An export leaves out bundles, which users do not know. Report them as missing
            // commits.
            if is_repository && omission == Some(OmissionReason::NotExported) {
                omitted.omit_commits(name.clone());
            } else if let Some(reason) = omission {
                omitted.omit(self.package_name(&file), reason);
            } else if let Some(stored) = stored {
                // The file was not left out, but the destination may hide its version from clients.
                omitted.omit_for_status(name.clone(), stored.status());
            }
        }

        // This comes after all known reasons, because it fails for each missing file without one.
        self.fail_unexplained(entry, omitted);
        if stored.is_some_and(|stored| has_other_refs(entry, stored)) {
            omitted.omit(name, OmissionReason::Superseded);
        }
    }

    fn fail_unexplained(&self, entry: &Entry, omitted: &mut OmittedPackages) {
        let stored = self.destination.get(&entry.id()).map(|stored| stored.files(&self.source.id));
        let stored: BTreeSet<_> =
            stored.iter().flatten().map(|file| (file.platform.clone(), file.sha256)).collect();

        for file in entry.files(&self.source.id) {
            let name = self.package_name(&file);
            if !stored.contains(&(file.platform, file.sha256)) && !omitted.contains(&name) {
                let error = ErrorKind::NotFound
                    .error(format!("the mirror still lacks {}", self.source.entry_name(entry)))
                    .hint("another process may have changed the mirror; run the command again");
                omitted.fail(name, error);
            }
        }
    }

    fn package_name(&self, file: &PackageFile) -> PackageName {
        let platform = file.platform.clone();
        PackageName { platform, ..PackageName::for_entry(self.source, &file.entry) }
    }
}

fn has_other_refs(entry: &Entry, stored: &Entry) -> bool {
    let (EntryContents::Repository(source), EntryContents::Repository(stored)) =
        (entry.contents(), stored.contents())
    else {
        return false;
    };

    (source.head.is_some() && source.head != stored.head)
        || source.refs.iter().any(|(name, object)| stored.refs.get(name) != Some(object))
}
