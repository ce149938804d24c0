//! The file with a mirror's recorded rules.
//!
//! It has the name of a catalog, which gives it the compare-and-swap of every kind of storage. Like
//! a catalog, it has a public copy among the index files, for the clients of a static web server.

use std::sync::Arc;

use parking_lot::Mutex;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::json::JsonError;
use provender_packages::report::WriteMode;
use provender_settings::ReleaseRules;

use crate::backend::Revision;
use crate::catalog::UPGRADE_HINT;
use crate::policy::MAX_RULES_LEN;
use crate::store::mirror::{MAX_ATTEMPTS, backoff};
use crate::{CatalogId, Mirror, ReadOnlyMirror, RecordedRules};

/// The rules that a mirror's handle has last read; `None` before the first read.
pub(crate) type RulesCache = Mutex<Option<RulesSnapshot>>;

#[derive(Debug, Clone, Default)]
pub(crate) struct RulesSnapshot {
    rules: Arc<RecordedRules>,
    revision: Option<Revision>,
    /// Whether this handle has compared the public copy with these rules.
    is_public: bool,
}

impl ReadOnlyMirror {
    /// The rules that the mirror has now. While they do not change, the result is the same `Arc`.
    ///
    /// Fails if the storage cannot be read, or the rules are damaged or need a newer version of this
    /// program.
    pub async fn recorded_rules(&self) -> Result<Arc<RecordedRules>, Diagnostic> {
        Ok(self.read_rules().await?.rules)
    }

    /// Like [`Self::recorded_rules`], but makes no request if they were read before.
    pub(crate) async fn known_rules(&self) -> Result<Arc<RecordedRules>, Diagnostic> {
        let known = self.rules.lock().clone();
        match known {
            Some(known) => Ok(known.rules),
            None => self.recorded_rules().await,
        }
    }

    /// The recorded rules, and those that a server applies without recording them. A run asks only once.
    ///
    /// Fails like [`Self::recorded_rules`].
    pub(crate) async fn rules_for_clients(&self) -> Result<Arc<RecordedRules>, Diagnostic> {
        let Some(server) = &self.server else {
            return match self.known_rules().await {
                // S3 refuses a missing file to a reader who may not list the bucket. A refused login
                // shows in the request for the catalog.
                Err(error) if error.kind() == ErrorKind::Authentication => Ok(Arc::default()),
                rules => rules,
            };
        };

        let Some(bytes) = server.rules_for_clients().await? else { return Ok(Arc::default()) };
        RecordedRules::parse(bytes).map(Arc::new).map_err(|error| self.unreadable(&error))
    }

    async fn read_rules(&self) -> Result<RulesSnapshot, Diagnostic> {
        let known = self.rules.lock().clone();
        if let Some(known) = known
            && self.backend().revision(&CatalogId::RULES).await? == known.revision
        {
            return Ok(known);
        }

        let mut snapshot = RulesSnapshot::default();
        if let Some((bytes, revision)) = self.backend().read_catalog(&CatalogId::RULES).await? {
            let rules = RecordedRules::parse(&bytes).map_err(|error| self.unreadable(&error))?;
            snapshot.rules = Arc::new(rules);
            snapshot.revision = Some(revision);
        }

        *self.rules.lock() = Some(snapshot.clone());
        Ok(snapshot)
    }

    fn unreadable(&self, cause: &JsonError) -> Diagnostic {
        let path = self.rules_path();
        if let JsonError::FormatVersion { .. } = cause {
            let error = format!("the rules in `{path}` need a newer version of `provender`");
            return ErrorKind::Local.error(error).hint(UPGRADE_HINT);
        }

        ErrorKind::Local
            .error(format!("cannot read the mirror's rules in `{path}`"))
            .caused_by(cause)
            .hint("restore the file from a backup, or delete it and record your rules again")
            .hint(format!("if a newer version has written it, {UPGRADE_HINT}"))
    }

    fn rules_path(&self) -> String {
        self.backend().display_path(&CatalogId::RULES.path())
    }
}

impl Mirror {
    /// The rules after [`Self::record_rules`]. Writes nothing.
    pub(crate) async fn planned_rules(
        &self,
        source: &RecordedRules,
        named: &ReleaseRules,
    ) -> Result<RecordedRules, Diagnostic> {
        self.updated(&*self.known_rules().await?, source, named)
    }

    /// Adds the rules of the `source` of a transfer, and the blocks of the `named` file. Changes no
    /// catalog.
    ///
    /// Fails like [`ReadOnlyMirror::recorded_rules`], and if the storage cannot be written.
    pub(crate) async fn record_rules(
        &self,
        source: &RecordedRules,
        named: &ReleaseRules,
    ) -> Result<(), Diagnostic> {
        for attempt in 0..MAX_ATTEMPTS {
            let stored = self.read_rules().await?;
            let rules = self.updated(&stored.rules, source, named)?;
            if rules == *stored.rules {
                return self.write_public_rules().await;
            }

            let expected = stored.revision.as_ref();
            let revision =
                self.backend().write_document(&CatalogId::RULES, rules.render(), expected).await?;
            if revision.is_some() {
                let rules = Arc::new(rules);
                *self.rules.lock() = Some(RulesSnapshot { rules, revision, is_public: false });
                return self.write_public_rules().await;
            }

            tokio::time::sleep(backoff(attempt)).await;
        }

        let error = format!("other processes keep changing `{}`", self.rules_path());
        Err(ErrorKind::Local.error(error).hint("run the command again"))
    }

    /// Writes the public copy of the rules that this handle has read, unless it has done so.
    pub(crate) async fn write_public_rules(&self) -> Result<(), Diagnostic> {
        let is_due = |known: &RulesSnapshot| known.revision.is_some() && !known.is_public;
        if self.rules.lock().as_ref().is_some_and(is_due) {
            self.backend().update_public_rules(WriteMode::Write).await?;
            self.rules.lock().iter_mut().for_each(|known| known.is_public = true);
        }
        Ok(())
    }

    fn updated(
        &self,
        stored: &RecordedRules,
        source: &RecordedRules,
        named: &ReleaseRules,
    ) -> Result<RecordedRules, Diagnostic> {
        let failure = || {
            ErrorKind::Local.error(format!("cannot record the rules in `{}`", self.rules_path()))
        };

        let rules = stored.updated(source, named).map_err(|error| failure().caused_by(&error))?;
        if rules.render().len() as u64 > MAX_RULES_LEN {
            return Err(failure().hint(format!(
                "they would exceed {MAX_RULES_LEN} bytes; delete that file, and record only the blocks that you still need"
            )));
        }
        Ok(rules)
    }
}
