//! The last step of a transfer: reports what it has changed in one catalog, and the packages that the
//! source serves and the destination still does not.

use std::collections::BTreeSet;

use provender_foundation::diagnostic::ErrorKind;
use provender_packages::report::{Action, ModuleOutcome, PackageOutcome, Summary};

use crate::catalog::VerifiedKey;
use crate::catalog::transfer::transferred_files;
use crate::policy::{Subject, outcome};
use crate::transfer::import::{CatalogImport, ImportPass, Importer};
use crate::trust::NewKeyPolicy;
use crate::{
    Catalog, CatalogId, Entry, EntryContents, OmissionReason, OmittedPackages, PackageFile,
    PackageName, Status,
};

const DENIED_HINT: &str = "only an `allow` block for this mirror lifts a denial";

impl Importer<'_> {
    /// Returns the changes to one catalog, and the packages that the source serves but the
    /// destination does not.
    pub(super) fn finish(
        &self,
        pass: ImportPass<'_>,
        addition: CatalogImport,
        action: Action,
    ) -> (Summary, OmittedPackages) {
        // This pass stores nothing. The pass that follows it prints the warnings and finds the
        // omissions.
        if matches!(pass, ImportPass::Verify(..)) {
            return (addition.summary, OmittedPackages::default());
        }

        self.warn_about_new_keys(&addition);
        self.warn_about_allow_blocks(&addition.incoming);

        let CatalogImport { original, merged, inventory, failed, .. } = &addition;
        let omission = |file: &PackageFile| {
            if inventory.has(file) {
                return None;
            }
            if self.filter.excludes(file) {
                return Some(OmissionReason::Filtered);
            }

            // The transfer has carried this file. If it is still missing, `find_omitted` fails for it.
            if !pass.omits(file) {
                return None;
            }

            // The export relies on a receipt that lists this file. That is right if this mirror has
            // removed the file since. Otherwise the mirror has never had it, and the import fails.
            let was_pruned = merged.has_removed(file);
            Some(if was_pruned { OmissionReason::Pruned } else { OmissionReason::NotExported })
        };
        let mut omitted = OmittedPackages::default();
        for entry in original.entries() {
            if entry.status().is_listed() && !failed.contains(&entry.id()) {
                addition.find_omitted(entry, omission, &mut omitted);
            }
        }
        (addition.into_summary(pass, action), omitted)
    }

    /// Warns about each new key of a provider that the mirror already knew. An import accepts such
    /// keys, so a change of signer would otherwise go unnoticed (promise 7).
    fn warn_about_new_keys(&self, addition: &CatalogImport) {
        let stored = &addition.snapshot.catalog;
        let CatalogId::Provider(addr) = &stored.id else { return };

        let mut known = self.trust.for_adding_to(stored).allowed_signers(addr);
        let is_first_contact = known.is_empty() && stored.has_only_denials();
        if is_first_contact || self.trust.new_keys == NewKeyPolicy::Refuse {
            return;
        }

        for key in addition.signers.values().flatten().map(VerifiedKey::record) {
            if stored.keys().get(key.digest()).is_none() && known.insert(key.fingerprint.clone()) {
                tracing::warn!("accepting the new key `{}` for `{addr}`", key.fingerprint);
            }
        }
    }

    /// Warns about the versions that the source denies and the project file allows.
    fn warn_about_allow_blocks(&self, incoming: &Catalog) {
        for entry in incoming.entries().filter(|entry| entry.status().is_denied()) {
            if Subject::entry(incoming, &entry.id()).is_allowed(self.rules) {
                let name = incoming.entry_name(entry);
                tracing::warn!("the source denies {name}, but the project file allows it");
            }
        }
    }
}

impl CatalogImport {
    /// The denied entries that the project file has allowed. `merged` lacks those without packages.
    fn lifted_denials(&self) -> impl Iterator<Item = &Entry> {
        self.snapshot.catalog.entries().filter(|stored| {
            stored.status().is_denied()
                && self.merged.get(&stored.id()).is_none_or(|merged| !merged.status().is_denied())
        })
    }

    /// Reports the new statuses, and the transferred packages: with `action` if the mirror lacked
    /// them or had pruned them, and otherwise as kept.
    fn into_summary(mut self, pass: ImportPass<'_>, action: Action) -> Summary {
        let needed: BTreeSet<_> = self.needed.iter().map(|file| &file.path).collect();
        let action = |file: &PackageFile| {
            let stored = self.snapshot.catalog.get(&file.entry);
            let was_pruned = stored.is_some_and(|stored| stored.status().is_pruned());
            if was_pruned || needed.contains(&file.path) { action } else { Action::Kept }
        };

        let allowed =
            |entry: &Entry| outcome(&self.snapshot.catalog, &entry.id(), &Status::Listed, None);
        let lifted: Vec<_> = self.lifted_denials().map(allowed).collect();
        self.summary.policy.extend(lifted);

        for entry in self.incoming.entries() {
            let Some(merged) = self.merged.get(&entry.id()) else { continue };
            let earlier = self.snapshot.catalog.get(&entry.id()).map(Entry::status);
            if !merged.status().is_listed() {
                let is_new = earlier != Some(merged.status());
                self.summary.policy.extend(is_new.then(|| {
                    outcome(&self.merged, &entry.id(), merged.status(), merged.deprecation())
                }));

                // A denied version comes without its packages, unless it is a published one.
                if !merged.is_published() {
                    continue;
                }
            }

            let was_listed = earlier.is_some_and(Status::is_listed);
            let mut files = transferred_files(&self.incoming.id, entry);
            files.retain(|file| !(was_listed && pass.omits(file)));

            for file in &files {
                let verdict =
                    self.incoming.provider_package(file).map(|package| package.verdict.clone());
                let outcome = |id| PackageOutcome::new(id, action(file), verdict, Some(file.size));
                self.summary.packages.extend(file.package_id().map(outcome));
            }

            // A repository may have several files. It counts as kept only if all of them were.
            let modules = files.iter().filter(|file| file.platform.is_none());
            if let Some(action) = modules.map(action).min_by_key(|action| *action == Action::Kept) {
                let outcome = ModuleOutcome::new("", self.incoming.name(), None, action);
                self.summary.modules.push(ModuleOutcome {
                    version: entry.id().version(),
                    revision: entry.contents().revision_summary(),
                    ..outcome
                });
            }
        }

        self.summary
    }

    /// Compares an entry of the source with the destination after the transfer. `omission` says why a
    /// package is neither stored nor transferred.
    fn find_omitted(
        &self,
        entry: &Entry,
        omission: impl Fn(&PackageFile) -> Option<OmissionReason>,
        omitted: &mut OmittedPackages,
    ) {
        let id = entry.id();
        let name = PackageName::for_entry(&self.original, &id);

        // A deletion or a denial explains the whole entry, so its files are not looked at.
        if self.merged.is_deleted(&id) {
            return omitted.omit(name, OmissionReason::Deleted);
        }

        let stored = self.merged.get(&id);
        if let Some(stored) = stored.filter(|stored| stored.status().is_denied()) {
            omitted.hint(OmissionReason::Denied, DENIED_HINT);
            return omitted.omit_for_status(name, stored.status());
        }

        if self.merged.lacks_odd_entry(entry) {
            return omitted.omit(name, OmissionReason::Invalid);
        }

        let is_repository = matches!(entry.contents(), EntryContents::Repository(_));
        for file in entry.files(&self.original.id) {
            let omission = omission(&file);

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
        let stored = self.merged.files_of(&entry.id());

        for file in entry.files(&self.original.id) {
            let name = self.package_name(&file);
            if !stored.iter().any(|other| other.is_same_package(&file)) && !omitted.contains(&name)
            {
                let error = ErrorKind::NotFound
                    .error(format!("the mirror still lacks {}", self.original.entry_name(entry)))
                    .hint("another process may have changed the mirror; run the command again");
                omitted.fail(name, error);
            }
        }
    }

    fn package_name(&self, file: &PackageFile) -> PackageName {
        let platform = file.platform.clone();
        PackageName { platform, ..PackageName::for_entry(&self.original, &file.entry) }
    }
}

fn has_other_refs(entry: &Entry, stored: &Entry) -> bool {
    let repositories = entry.contents().repository().zip(stored.contents().repository());
    let Some((source, stored)) = repositories else { return false };

    (source.head.is_some() && source.head != stored.head)
        || source.refs.iter().any(|(name, object)| stored.refs.get(name) != Some(object))
}
