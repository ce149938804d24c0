//! [`Rules`]: reads the project file and the key lists, and decides the status of a version from
//! them.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use jiff::Timestamp;

use provender_foundation::diagnostic::Diagnostic;
use provender_mirror::policy::{MirrorRules, Subject};
use provender_mirror::trust::TrustPolicy;
use provender_mirror::{Catalog, CatalogId, Entry, EntryId, RecordedRules, Status};
use provender_protocols::signature::{KnownSignersFile, SignerFiles};
use provender_settings::{LoadedProjectFile, ProjectSettings, ReleaseRules};

/// A snapshot of the project file's rules, of the mirror's, and of the key lists.
#[derive(Debug, Clone)]
pub(crate) struct Rules {
    pub(crate) releases: ReleaseRules,
    pub(crate) recorded: Arc<RecordedRules>,
    pub(crate) trust: TrustPolicy,
}

impl Rules {
    /// The status of a version under these rules. Returns `None` if nothing blocks the version, and
    /// the mirror has no package of it.
    pub(super) fn status(
        &self,
        catalog: &Catalog,
        id: &EntryId,
        released: Option<Timestamp>,
        now: Timestamp,
    ) -> Option<Status> {
        let subject = &Subject::entry(catalog, id);
        let has_waited = |status: &Status| {
            matches!(status, Status::HeldBack { .. })
                && (subject.is_exempt(&self.releases) || status.is_old_enough(now))
        };
        let stored = catalog.get(id).filter(|entry| !has_waited(entry.status()));
        let status = stored.map(|entry| entry.status().clone());

        let derived = self.blocks().status(subject, status.as_ref().unwrap_or(&Status::Listed));
        if matches!(derived, Status::Denied { .. } | Status::HeldBack { .. }) {
            return Some(derived);
        }

        let held_back = || {
            if catalog.is_published(id) {
                return None;
            }

            let reason = subject.age_limit(&self.releases)?.block_reason(released?, now)?;
            Some(Status::HeldBack { until: reason.until() })
        };
        stored.and_then(|entry| self.untrusted(catalog, entry)).or_else(held_back).or(status)
    }

    /// Why a version, which need not be in `catalog`, is deprecated.
    pub(crate) fn deprecation(&self, catalog: &Catalog, id: &EntryId) -> Option<String> {
        let stored = catalog.get(id).and_then(Entry::deprecation);
        self.blocks().deprecation(&Subject::entry(catalog, id), stored)
    }

    /// The blocks of the mirror and of the project file. The latter lift nothing.
    pub(super) fn blocks(&self) -> MirrorRules<'_> {
        MirrorRules { unrecorded: Some(&self.releases), ..MirrorRules::new(&self.recorded) }
    }

    /// Fails if the repository at `url`, which need not be stored, is denied.
    pub(crate) fn check_repository(&self, url: &str) -> Result<(), Diagnostic> {
        self.releases.check_source(url)?;
        self.recorded.all().try_for_each(|list| list.check_source(url))
    }

    /// Returns `Denied` for a stored provider version whose signer is not trusted. The server would
    /// otherwise keep serving packages that a revoked key has signed (promise 3).
    fn untrusted(&self, catalog: &Catalog, entry: &Entry) -> Option<Status> {
        let CatalogId::Provider(addr) = &catalog.id else { return None };
        let digests = entry.release()?.signing_keys().into_iter();
        let keys: Vec<_> = digests.filter_map(|digest| catalog.keys().get(digest)).collect();

        let trust = self.trust.with_pinned_keys(catalog);
        let checked = if keys.is_empty() {
            trust.check_signer(addr, None)
        } else {
            keys.iter().try_for_each(|key| trust.check_key(addr, &key.fingerprint))
        };

        checked.err().map(|error| Status::Denied { reason: Some(error.to_string()) })
    }
}

/// The project files, key files and options from which a server's rules are built.
pub(crate) struct PolicyFiles {
    /// The nested project files, from the outermost to the innermost.
    pub(crate) project_files: Vec<PathBuf>,
    /// Whether a project file existed at startup. If not, missing files are skipped, and are read
    /// once they are created.
    pub(crate) has_project_file: bool,
    /// The user's home directory.
    pub(crate) home: Option<PathBuf>,
    /// Overrides `min_age` in the project file.
    pub(crate) min_age: Option<Duration>,
    pub(crate) signers: SignerFiles,
    /// The trust settings. Each read replaces their key lists with the contents of `signers`.
    pub(crate) trust: TrustPolicy,
}

impl PolicyFiles {
    pub(super) fn paths(&self) -> Vec<PathBuf> {
        let lists = self.signers.revoked.iter().chain(&self.signers.named);
        lists.map(|list| list.path().to_owned()).chain(self.project_files.clone()).collect()
    }

    /// Reads all files, with blocking I/O.
    pub(super) fn read(&self) -> Result<Rules, Diagnostic> {
        let mut project = ProjectSettings::default();
        for path in &self.project_files {
            if self.has_project_file || path.exists() {
                project.push(LoadedProjectFile::read(path.clone(), self.home.as_deref())?);
            }
        }
        let releases = project.rules(self.min_age, &project);

        let named = self.signers.named.as_ref().map(KnownSignersFile::read_existing).transpose()?;
        let trust = TrustPolicy {
            revoked: self.signers.read_revoked()?,
            named: named.unwrap_or_default(),
            ..self.trust.clone()
        };

        Ok(Rules { releases, recorded: Arc::default(), trust })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use provender_settings::ProjectFile;

    use super::*;

    const ADDR: &str = "example.test/acme/app/any";

    fn day(day: u8) -> Timestamp {
        format!("2026-03-{day:02}T12:00:00Z").parse().unwrap()
    }

    #[test]
    fn rules_block_versions_and_keep_stored_denials() {
        let deny = format!("deny \"{ADDR}\" {{}}");
        let allow = format!("allow \"{ADDR}\" {{}}");
        let week = "min_age = \"7d\"";
        let both = format!("min_age = \"7d\"\n{allow}");

        let listed = Some(Status::Listed);
        let denied = Some(Status::Denied { reason: None });
        let held_back = |until| Some(Status::HeldBack { until: Some(day(until)) });

        // Today is day 10.
        for (text, stored, released, expected) in [
            ("", &listed, Some(9), &listed),
            (&deny, &listed, None, &denied),
            (&deny, &None, None, &denied),
            (&allow, &denied, None, &denied),
            (week, &listed, Some(9), &held_back(16)),
            (week, &None, Some(9), &held_back(16)),
            (week, &listed, Some(3), &listed),
            (week, &listed, None, &listed),
            (week, &denied, Some(9), &denied),
            (&both, &listed, Some(9), &listed),
            ("", &held_back(11), None, &held_back(11)),
            ("", &held_back(10), None, &None),
            (&allow, &held_back(11), None, &None),
        ] {
            let mut catalog = Catalog::new(format!("modules/{ADDR}").parse().unwrap());
            let contents = from_value(json!({ "module": { "version": "1.0.0", "package": { "sha256": "a".repeat(64), "size": 1 } } })).unwrap();
            let id = EntryId::Module("1.0.0".parse().unwrap());
            if let Some(status) = stored.clone() {
                catalog.merge(contents, provender_mirror::Overwrite::Refuse).unwrap();
                catalog.apply_status(&id, status);
            }

            let releases = ProjectFile::parse(text, "provender.hcl").unwrap().rules;
            let rules = Rules { releases, recorded: Arc::default(), trust: TrustPolicy::default() };

            let status = rules.status(&catalog, &id, released.map(day), day(10));

            assert_eq!(&status, expected, "{text} {stored:?} {released:?}");
        }
    }
}
