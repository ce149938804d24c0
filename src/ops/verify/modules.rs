//! `verify` for the modules of root modules: compares the module lock with the module manifest and
//! with the files of the packages.
//!
//! The manifest decides from which directory the tools load a module, even a local one, so each
//! entry is compared with the directory where the module has to be. All files except hidden ones
//! are read. As in `install`, a lock entry only counts for a call that it matches, and entries that
//! are no longer called (facts/modules 3.2) are ignored.
//!
//! Local calls are checked even without a lock. Another source in the manifest can mean that the
//! tools have computed one which no check has seen.

use std::collections::BTreeSet;
use std::path::PathBuf;

use futures_util::StreamExt;
use futures_util::stream;

use crate::address::{CallKey, ModuleSource};
use crate::config::{OpenCall, RootModule, TreeModule};
use crate::document::{LockedModule, ModuleLock, ModuleRecord, ModulesManifest};
use crate::failure::{Classify, Diagnostic, ExitCode, with_causes};
use crate::ops::blocking::on_blocking_pool;
use crate::ops::lock_text::LockFileError;
use crate::ops::modules::binding::{gap, read_module_lock};
use crate::ops::modules::install::start_walk;
use crate::ops::modules::place::ModulesPlace;
use crate::ops::results::finding::ModuleSubject;
use crate::ops::verify::lock_file::refused;
use crate::ops::{Action, Finding, FindingKind, ModuleLockGap, ModuleOutcome, Subject};
use crate::package::hash_of_module;
use crate::secret::masked_url;
use crate::version::ModuleVersion;

const OTHER_DIRECTORY: &str = "`modules.json` leads the tools to another directory";

/// The results for the modules of one root module.
#[derive(Default)]
pub(in crate::ops) struct VerifiedModules {
    /// One entry for each locked call.
    pub(in crate::ops) outcomes: Vec<ModuleOutcome>,
    pub(in crate::ops) findings: Vec<Finding>,
    pub(in crate::ops) failures: Vec<Diagnostic>,
    /// Whether downloaded modules are installed that are not locked.
    pub(in crate::ops) has_unchecked: bool,
}

/// Compares the module lock of `root` with what is installed. `name` is the root module's name in
/// reports.
pub(in crate::ops) async fn verify_modules(
    root: &RootModule,
    name: Option<&str>,
    jobs: usize,
) -> VerifiedModules {
    let mut verified = VerifiedModules::default();
    match read_module_lock(root) {
        Ok(None) => match verify_local_calls(root) {
            Ok(local) => verified = local,
            Err(error) => verified.failures.push(error),
        },
        Ok(Some(lock)) => {
            if let Err(error) = verified.compare(root, &lock, jobs).await {
                verified.failures.push(error);
            }
        }
        Err(LockFileError::Invalid { path, source, .. }) => {
            let problems = source.problems.iter();
            verified.findings.extend(problems.map(|problem| refused(problem, &path)));
        }
        Err(LockFileError::Other(error)) => verified.failures.push(error),
    }
    verified.label(name)
}

/// Checks the local calls of a root module without a module lock.
fn verify_local_calls(root: &RootModule) -> Result<VerifiedModules, Diagnostic> {
    let place = ModulesPlace::of(root);
    let manifest = place.read(root.tool)?;
    if manifest.records.is_empty() {
        return Ok(VerifiedModules::default());
    }
    let installed =
        Installed { root, lock: &ModuleLock::default(), manifest: &manifest, place: &place };
    let mut walk = start_walk(root)?;
    let has_unchecked = walk.advance().iter().any(|call| manifest.records.contains_key(&call.key));
    let findings = walk.modules.iter().filter_map(|(key, it)| installed.local(key, it)).collect();
    Ok(VerifiedModules { findings, has_unchecked, ..VerifiedModules::default() })
}

impl VerifiedModules {
    async fn compare(
        &mut self,
        root: &RootModule,
        lock: &ModuleLock,
        jobs: usize,
    ) -> Result<(), Diagnostic> {
        let place = ModulesPlace::of(root);
        let manifest = place.read(root.tool)?;
        let mut calls = Installed { root, lock, manifest: &manifest, place: &place }.walk()?;
        self.has_unchecked = calls.has_unlocked;
        self.findings.append(&mut calls.findings);
        self.failures.append(&mut calls.failures);
        let checks = lock.calls.iter().filter(|(key, _)| calls.needs(key)).map(|(key, locked)| {
            Check { key, lock, locked, record: manifest.records.get(key), place: &place }
        });
        let checks = stream::iter(checks).map(|check| async move { (check.find().await, check) });
        let checked: Vec<_> = checks.buffered(jobs).collect().await;
        for (found, check) in checked {
            let is_right = matches!(found, Ok(None));
            match found {
                Ok(found) => self.findings.extend(found),
                Err(error) => self.failures.push(error),
            }
            self.outcomes.push(check.outcome(is_right));
        }
        Ok(())
    }

    /// Adds the name of the root module to all results.
    pub(super) fn label(self, name: Option<&str>) -> Self {
        let root = name.map(str::to_owned);
        let finding = |finding: Finding| Finding { lock: root.clone(), ..finding };
        let outcome = |outcome: ModuleOutcome| ModuleOutcome { root: root.clone(), ..outcome };
        let failure = |error: Diagnostic| error.in_root("verify", name);
        Self {
            findings: self.findings.into_iter().map(finding).collect(),
            outcomes: self.outcomes.into_iter().map(outcome).collect(),
            failures: self.failures.into_iter().map(failure).collect(),
            ..self
        }
    }
}

/// A locked call, and its record in the manifest.
struct Check<'c> {
    key: &'c CallKey,
    lock: &'c ModuleLock,
    locked: &'c LockedModule,
    record: Option<&'c ModuleRecord>,
    place: &'c ModulesPlace,
}

impl Check<'_> {
    /// Returns the problem, if there is one.
    async fn find(&self) -> Result<Option<Finding>, Diagnostic> {
        let own = self.place.dir_of(self.key);
        let Some(record) = self.record else {
            let finding = self.finding(FindingKind::Missing).at(own.unchecked());
            let explanation = "the module lock has it, but it is not installed";
            return Ok(Some(finding.because(explanation)));
        };
        if !self.place.exists(&record.dir) {
            let finding = self.finding(FindingKind::Missing).at(own.unchecked());
            let explanation = "it is recorded as installed, but its directory does not exist";
            return Ok(Some(finding.because(explanation)));
        }
        let (source, locked) = (masked_url(&record.source), self.locked);
        if source != locked.source {
            let finding = self.finding(FindingKind::Mismatch).at(own.unchecked());
            let finding = finding.got(&source).expected(&locked.source);
            return Ok(Some(finding.because("another source is installed")));
        }
        if record.version != locked.version {
            let finding = self.finding(FindingKind::Mismatch).at(own.unchecked());
            let finding = finding.got(&text_of(record.version.as_ref()));
            let finding = finding.expected(&text_of(locked.version.as_ref()));
            return Ok(Some(finding.because("another version is installed")));
        }
        self.compare_files(record).await
    }

    async fn compare_files(&self, record: &ModuleRecord) -> Result<Option<Finding>, Diagnostic> {
        let directory = &self.locked.directory;
        let package = self.place.package_of(self.key, &record.dir, directory);
        let Some(package) =
            package.filter(|_| self.place.is_dir(self.key, &record.dir, &record.source))
        else {
            let finding = self.finding(FindingKind::Mismatch);
            let finding = finding.at(self.place.dir_of(self.key).unchecked()).got(&record.dir);
            let finding = finding.expected(&self.place.name_of(self.key, directory));
            return Ok(Some(finding.because(OTHER_DIRECTORY)));
        };
        let files = package.clone();
        let hash = on_blocking_pool(move || hash_of_module(&files)).await;
        let hash = hash.map(|hashes| hashes.for_package(&self.locked.identity).clone());
        let finding = |kind| self.finding(kind).at(&package);
        match hash {
            Ok(hash) if self.lock.accepts(self.locked, &hash) => Ok(None),
            Ok(hash) => {
                let (got, expected) = hash.against(&self.locked.hash);
                let finding = finding(FindingKind::Mismatch);
                Ok(Some(finding.got(got).expected(expected)))
            }
            Err(error) if error.exit_code() == ExitCode::Verification => {
                Ok(Some(finding(FindingKind::Damaged).got(&with_causes(&error))))
            }
            Err(error) => Err(error.into()),
        }
    }

    fn finding(&self, kind: FindingKind) -> Finding {
        let version = self.locked.version.as_ref();
        Finding::new(kind, subject(self.key, &self.locked.source, version))
    }

    fn outcome(&self, is_right: bool) -> ModuleOutcome {
        let action = if is_right { Action::Verified } else { Action::Failed };
        let LockedModule { source, version, .. } = self.locked;
        ModuleOutcome::new(&**self.key, source, version.as_ref(), action)
    }
}

/// The installed and the locked modules of a root module.
struct Installed<'i> {
    root: &'i RootModule,
    lock: &'i ModuleLock,
    manifest: &'i ModulesManifest,
    place: &'i ModulesPlace,
}

/// What the walk over the calls of a root module has found.
#[derive(Default)]
struct Calls {
    /// The calls that match their lock entries.
    locked: BTreeSet<CallKey>,
    /// The calls whose modules could not be read, each with a final `.`.
    unread: Vec<String>,
    /// Whether an installed module is not locked.
    has_unlocked: bool,
    findings: Vec<Finding>,
    /// The calls that no tool can follow.
    failures: Vec<Diagnostic>,
}

impl Calls {
    /// Whether `install` would use the lock entry with this key.
    fn needs(&self, key: &CallKey) -> bool {
        self.locked.contains(key) || self.unread.iter().any(|above| key.starts_with(above))
    }
}

impl Installed<'_> {
    /// Follows the calls, and checks the records of local ones.
    fn walk(&self) -> Result<Calls, Diagnostic> {
        let mut calls = Calls::default();
        let mut walk = start_walk(self.root)?;
        walk.run(|call| {
            let record = self.place.installed(self.manifest, call);
            let package = match (gap(self.lock, call), record) {
                (None, _) => {
                    calls.locked.insert(call.key.clone());
                    record.and_then(|record| self.package(&call.key, record).ok())
                }
                (Some(_), Some(record))
                    if self.place.may_be(&call.key, &record.dir, &call.source) =>
                {
                    calls.has_unlocked = true;
                    Some(self.place.own_package(&call.key, &record.dir))
                }
                (Some(gap), _) => {
                    calls.findings.extend(self.not_installed(call, &gap));
                    None
                }
            };
            if package.is_none() {
                calls.unread.push(format!("{}.", call.key));
            }
            Some((package?, record?.dir.clone(), record?.version.clone()))
        });
        calls.findings.extend(walk.modules.iter().filter_map(|(key, it)| self.local(key, it)));
        let wrong = walk.failures.into_iter();
        calls.failures.extend(wrong.map(Diagnostic::from));
        Ok(calls)
    }

    /// Reports a call that is neither installed nor locked, if the module lock knows it or a call
    /// below it.
    fn not_installed(&self, call: &OpenCall, gap: &ModuleLockGap) -> Option<Finding> {
        let explanation = match gap {
            ModuleLockGap::Absent => return self.unrecorded(&call.key, &call.source),
            ModuleLockGap::Other(_) => {
                "the source, version or directory in the module lock does not match the call"
            }
            ModuleLockGap::Incomplete => {
                "the module lock locks it without the `commit` or `archive` of its package"
            }
        };
        let subject = subject(&call.key, &call.source.redacted(), None);
        let finding = Finding::new(FindingKind::Unlocked, subject);
        Some(finding.at(self.place.dir_of(&call.key).unchecked()).because(explanation))
    }

    /// The package of an installed module, if the module was fetched.
    fn package(&self, key: &CallKey, record: &ModuleRecord) -> Result<Option<PathBuf>, Misplaced> {
        let locked = self.lock.calls.get(key);
        let Some(locked) = locked.filter(|it| it.source == masked_url(&record.source)) else {
            return Ok(self.place.own_package(key, &record.dir));
        };
        let package = self.place.package_of(key, &record.dir, &locked.directory);
        package.map(Some).ok_or(Misplaced)
    }

    /// Reports a call without a matching record, if locked modules are installed below it.
    fn unrecorded(&self, key: &str, source: &ModuleSource) -> Option<Finding> {
        let below = self.manifest.below(key).find(|it| self.lock.calls.contains_key(*it))?;
        let finding = Finding::new(FindingKind::Missing, subject(key, &source.redacted(), None));
        let explanation =
            "it is not in `modules.json`, so `init` would download the modules that it calls again";
        Some(finding.at(self.place.dir_of(below).unchecked()).because(explanation))
    }

    /// Checks the record of a local call. The tools use the directory in the record and ignore the
    /// source.
    fn local(&self, key: &CallKey, module: &TreeModule) -> Option<Finding> {
        let source = module.source.as_ref().filter(|it| matches!(it, ModuleSource::Local(_)))?;
        let Some(record) = self.manifest.records.get(key) else {
            return self.unrecorded(key, source);
        };
        let finding = Finding::new(FindingKind::Mismatch, subject(key, &source.redacted(), None));
        if !record.serves(source, None) {
            let finding =
                finding.at(self.place.dir_of(key).unchecked()).got(&masked_url(&record.source));
            return Some(finding.expected(source).because("another source is installed"));
        }
        // A link to the directory is not enough: the tools resolve `${path.module}/..` by its text.
        if record.dir == module.dir {
            return None;
        }
        let finding = finding.at(&self.root.dir.join(&module.dir));
        let finding = finding.got(&record.dir).expected(&module.dir);
        Some(finding.because(OTHER_DIRECTORY))
    }
}

/// A record names another directory than the locked one. This is reported elsewhere.
struct Misplaced;

fn subject(key: &str, source: &str, version: Option<&ModuleVersion>) -> Subject {
    Subject {
        module: Some(ModuleSubject {
            key: key.to_owned(),
            source: source.to_owned(),
            version: version.map(ToString::to_string),
        }),
        ..Subject::default()
    }
}

fn text_of(version: Option<&ModuleVersion>) -> String {
    version.map_or_else(|| "none".to_owned(), ToString::to_string)
}
