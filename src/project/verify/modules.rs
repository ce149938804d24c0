//! `verify` for the modules of root modules: compares the module lock with the module manifest and
//! with the files of the packages.
//!
//! The manifest decides from which directory the tools load a module, even a local one, so each
//! entry is compared with the directory where the module has to be. All files are read. Added files
//! that are not configuration are only a note.
//!
//! A lock entry that does not match its call is a finding. Entries that are no longer called
//! (facts/modules 3.2) are ignored.
//!
//! Local calls are checked even without a lock. If the manifest has a different source, the tools
//! may have computed a source that was never checked.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use futures_util::{StreamExt, stream};

use provender_configuration::lockfile::{LockFileError, LockedModule, ModuleLock};
use provender_configuration::{RootModule, TreeModule, UnresolvedCall};
use provender_foundation::address::{CallKey, ModuleSource};
use provender_foundation::archive::hash_module;
use provender_foundation::diagnostic::{Classify, Diagnostic, ErrorKind, UserDisplay, with_causes};
use provender_foundation::secret::redact_url;
use provender_foundation::task::run_blocking;
use provender_foundation::version::ModuleVersion;
use provender_packages::cache::PackageCache;
use provender_packages::module::{
    CachedModuleFetcher, ChangeFinder, ModuleRecord, ModulesDir, ModulesManifest, ScratchDir,
    UnlockedReason, find_unlocked_reason, is_locked_package, read_module_lock, start_walk,
};
use provender_packages::report::{
    Action, Finding, FindingKind, FindingSubject, ModuleOutcome, Reporter,
};

use crate::roots::ConfiguredRoot;
use crate::verify::lock_file::parse_finding;

const WRONG_DIRECTORY: &str = "`modules.json` points to another directory";

/// The results for the modules of one root module.
#[derive(Default)]
pub(crate) struct ModuleVerification {
    /// One entry for each locked call.
    pub(crate) outcomes: Vec<ModuleOutcome>,
    pub(crate) findings: Vec<Finding>,
    pub(crate) failures: Vec<Diagnostic>,
    /// Whether downloaded modules are installed that are not locked.
    pub(crate) has_unchecked: bool,
}

/// The modules of a root module, after the calls were followed and before the files are hashed.
pub(crate) enum InstalledModules {
    /// There is no valid module lock, so the result is complete.
    Unlocked(ModuleVerification),
    Locked {
        lock: ModuleLock,
        /// The directory with the modules; `None` for a unit that has not run yet.
        copy: Option<Box<RootModule>>,
        calls: Result<Option<InstalledCalls>, Diagnostic>,
    },
}

/// The calls of a root module, and the records of what is installed for them.
pub(crate) struct InstalledCalls {
    manifest: ModulesManifest,
    found: TreeFindings,
}

impl InstalledModules {
    /// Reads the module lock and the configuration of all installed modules. Blocks the thread.
    pub(crate) fn read(root: &RootModule) -> Self {
        let mut verified = ModuleVerification::default();
        match (read_module_lock(root), root.working_copy()) {
            (Ok(None), None) => {}
            (Ok(None), Some(installed)) => match verify_local_calls(&installed) {
                Ok(local) => verified = local,
                Err(error) => verified.failures.push(error),
            },
            (Ok(Some(lock)), copy) => {
                let calls = copy.as_ref().map(|copy| InstalledCalls::read(copy, &lock)).transpose();
                return Self::Locked { lock, copy: copy.map(Box::new), calls };
            }
            (Err(LockFileError::Invalid { path, source, .. }), _) => {
                let problems = source.problems.iter();
                verified.findings.extend(problems.map(|problem| parse_finding(problem, &path)));
            }
            (Err(LockFileError::Other(error)), _) => verified.failures.push(error),
        }
        Self::Unlocked(verified)
    }

    /// Compares the files of the modules with the module lock. To name the files that differ, it may
    /// fetch a package to `temp_dir`.
    pub(crate) async fn verify(
        self,
        context: &ConfiguredRoot<'_>,
        cache: Option<&PackageCache>,
        reporter: &dyn Reporter,
        temp_dir: &Path,
        jobs: usize,
    ) -> ModuleVerification {
        let root = &context.module;
        let (lock, copy, calls) = match self {
            Self::Unlocked(verified) => return verified.label(context.name.as_deref()),
            Self::Locked { lock, copy, calls } => (lock, copy, calls),
        };

        let finder = ChangeFinder {
            fetcher: &CachedModuleFetcher::new(context.module_resolver, cache),
            scratch: &ScratchDir::new(temp_dir),
            modules_dir: &ModulesDir::for_root(copy.as_deref().unwrap_or(root)),
            lock: &lock,
        };

        let mut verified = ModuleVerification::default();
        match calls {
            Ok(Some(calls)) => verified.compare(calls, finder, reporter, jobs).await,
            Ok(None) => {}
            Err(error) => verified.failures.push(error),
        }
        if root.is_unit() {
            explain_old_working_copy(root, &lock, &mut verified.findings);
        }
        verified.failures.extend(Box::pin(check_unit_values(root, finder)).await.err());

        verified.label(context.name.as_deref())
    }
}

impl InstalledCalls {
    fn read(root: &RootModule, lock: &ModuleLock) -> Result<Self, Diagnostic> {
        let modules_dir = &ModulesDir::for_root(root);
        let manifest = modules_dir.read_manifest(root.tool)?;
        let found = TreeVerifier { root, lock, manifest: &manifest, modules_dir }.walk()?;
        Ok(Self { manifest, found })
    }
}

/// Corrects the findings about calls that match `lock` in `unit`, but not in its working copy.
fn explain_old_working_copy(unit: &RootModule, lock: &ModuleLock, findings: &mut [Finding]) {
    for finding in findings.iter_mut().filter(|finding| finding.kind == FindingKind::Unlocked) {
        let is_locked = |call: &UnresolvedCall| {
            finding.subject.module_key().is_some_and(|key| key == call.key.as_str())
                && find_unlocked_reason(lock, call).is_none()
        };

        if start_walk(unit).is_ok_and(|mut walk| walk.advance().iter().any(is_locked)) {
            finding.explanation = Some("the working copy is older than the unit".to_owned());
            finding.needs_install = true;
        }
    }
}

/// Checks a unit's source whose lock entry masks some values, such as tokens. Fails if the current
/// values select another package than the locked one. The cache avoids a download for values that
/// it has seen.
async fn check_unit_values(root: &RootModule, finder: ChangeFinder<'_>) -> Result<(), Diagnostic> {
    let locked = finder.lock.calls.get(&CallKey::unit_source());
    let Some(locked) = locked.filter(|locked| locked.source.has_unknown_values()) else {
        return Ok(());
    };

    let mut calls = start_walk(root)?.advance().into_iter();
    let Some(call) =
        calls.find(|call| call.key.is_unit_source() && call.source.id() == locked.source)
    else {
        return Ok(());
    };

    match finder.fetch(&call, locked).await {
        Ok(_) => {}
        Err(error) if error.is_offline() => tracing::warn!(
            "cannot check `{}` offline, because {}",
            locked.source,
            finder.fetcher.resolver().offline_reason()
        ),
        Err(error) => {
            return Err(finder.fetcher.resolver().call_error(
                "verify",
                &call,
                Some(finder.lock),
                error,
            ));
        }
    }
    Ok(())
}

/// Checks the local calls of a root module without a module lock.
fn verify_local_calls(root: &RootModule) -> Result<ModuleVerification, Diagnostic> {
    let modules_dir = ModulesDir::for_root(root);
    let manifest = modules_dir.read_manifest(root.tool)?;
    if manifest.records.is_empty() {
        return Ok(ModuleVerification::default());
    }

    let installed = TreeVerifier {
        root,
        lock: &ModuleLock::default(),
        manifest: &manifest,
        modules_dir: &modules_dir,
    };

    // Without a lock, a call that cannot be followed leaves nothing unverified.
    let TreeFindings { findings, has_unlocked: has_unchecked, .. } = installed.walk()?;
    Ok(ModuleVerification { findings, has_unchecked, ..ModuleVerification::default() })
}

impl ModuleVerification {
    async fn compare(
        &mut self,
        installed: InstalledCalls,
        finder: ChangeFinder<'_>,
        reporter: &dyn Reporter,
        jobs: usize,
    ) {
        let ChangeFinder { modules_dir, lock, .. } = finder;
        let InstalledCalls { manifest, found: mut calls } = installed;

        self.has_unchecked = calls.has_unlocked;
        self.findings.append(&mut calls.findings);
        self.failures.append(&mut calls.failures);

        let entries = lock.calls.iter().filter(|(key, _)| calls.uses_entry(key));
        let checks = entries.map(|(key, locked)| CallVerifier {
            key,
            call: calls.locked.get(key),
            locked,
            record: manifest.records.get(key),
            modules_dir,
            finder,
            reporter,
        });
        let checks =
            stream::iter(checks).map(|check| async move { (check.verify_call().await, check) });
        let checked: Vec<_> = checks.buffered(jobs).collect().await;

        for (finding, check) in checked {
            let is_ok = matches!(finding, Ok(None));
            match finding {
                Ok(finding) => self.findings.extend(finding),
                Err(error) => self.failures.push(error),
            }
            self.outcomes.push(check.outcome(is_ok));
        }
    }

    /// Adds the name of the root module to all results.
    pub(crate) fn label(self, name: Option<&str>) -> Self {
        let root = name.map(str::to_owned);
        let finding = |finding: Finding| Finding { lock_name: root.clone(), ..finding };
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
struct CallVerifier<'c> {
    key: &'c CallKey,
    /// `None` if the module that calls it cannot be read.
    call: Option<&'c UnresolvedCall>,
    locked: &'c LockedModule,
    record: Option<&'c ModuleRecord>,
    modules_dir: &'c ModulesDir,
    finder: ChangeFinder<'c>,
    reporter: &'c dyn Reporter,
}

impl CallVerifier<'_> {
    /// Returns the problem, if there is one.
    async fn verify_call(&self) -> Result<Option<Finding>, Diagnostic> {
        let package_dir = self.modules_dir.package_dir(self.key);
        let Some(record) = self.record else {
            let finding = self.finding(FindingKind::Missing).at(package_dir.unchecked());
            let explanation = "the module lock has it, but it is not installed";
            return Ok(Some(finding.because(explanation).not_installed()));
        };
        if !self.modules_dir.exists(&record.dir) {
            let finding = self.finding(FindingKind::Missing).at(package_dir.unchecked());
            let explanation = "it is recorded as installed, but its directory does not exist";
            return Ok(Some(finding.because(explanation)));
        }

        let source = redact_url(&record.source);
        let locked = self.locked;
        if !record.has_locked_source(&locked.source, self.finder.fetcher.resolver().tool()) {
            let finding = self.finding(FindingKind::Mismatch).at(package_dir.unchecked());
            let finding = finding.actual(&source).expected(&locked.source);
            return Ok(Some(finding.because("another source is installed").not_installed()));
        }
        if record.version != locked.version {
            let finding = self.finding(FindingKind::Mismatch).at(package_dir.unchecked());
            let finding = finding.actual(&format_version(record.version.as_ref()));
            let finding = finding.expected(&format_version(locked.version.as_ref()));
            return Ok(Some(finding.because("another version is installed").not_installed()));
        }

        // A masked value in the source has changed. Fetch the package to find out whether that
        // value is only a new token, or selects other content.
        if let Some(call) = self.call
            && !record.satisfies(&call.written_source(), None)
            && let Err(error) = self.finder.fetch(call, locked).await
        {
            let resolver = self.finder.fetcher.resolver();
            return Err(resolver.call_error("verify", call, Some(self.finder.lock), error));
        }

        self.compare_files(record).await
    }

    async fn compare_files(&self, record: &ModuleRecord) -> Result<Option<Finding>, Diagnostic> {
        // The tools load the module from the directory in the manifest, which is untrusted. Hashing
        // any other directory would verify files that do not run (promise 4).
        let directory = &self.locked.directory;
        let package = self.modules_dir.find_package(self.key, &record.dir, directory);
        let is_trusted = package.is_some()
            && self.modules_dir.is_trusted_dir(self.key, &record.dir, &record.source);
        let (Some(package), true) = (package, is_trusted) else {
            let finding = self.finding(FindingKind::Mismatch);
            let finding =
                finding.at(self.modules_dir.package_dir(self.key).unchecked()).actual(&record.dir);
            let finding = finding.expected(&self.modules_dir.manifest_dir(self.key, directory));
            return Ok(Some(finding.because(WRONG_DIRECTORY)));
        };

        let files = package.clone();
        let hash = run_blocking(move || hash_module(&files)).await;
        let hash = hash.map(|hashes| hashes.for_package(&self.locked.identity).clone());

        let finding = |kind| self.finding(kind).at(&package);
        match hash {
            Ok(hash) => {
                let Self { modules_dir, finder, locked, .. } = self;
                if is_locked_package(&package, &hash, modules_dir, finder.lock, locked).await {
                    return Ok(None);
                }

                // The hash also changes for harmless differences, such as files that a plan has
                // added.
                let (actual, expected) = hash.differing_hashes(&self.locked.hash);
                let finding = finding(FindingKind::Mismatch).actual(actual).expected(expected);
                let Some(changes) = self.explain_mismatch(&package).await else { return Ok(None) };

                // An untouched package of an earlier lock entry is outdated, not modified.
                let is_outdated = locked.identity.commit().is_some()
                    && modules_dir.is_of_other_entry(self.key, locked, &package);
                Ok(Some(if is_outdated {
                    finding.because("another commit is installed").not_installed()
                } else {
                    finding.because(changes)
                }))
            }
            // A package that cannot be hashed because of its content is a finding. Any other error
            // means that the check itself has failed.
            Err(error) if error.kind() == ErrorKind::Verification => {
                Ok(Some(finding(FindingKind::Damaged).actual(&with_causes(&error))))
            }
            Err(error) => Err(error.into()),
        }
    }

    /// Describes the files in which `package` differs from the locked package. `None` if the
    /// differences are harmless.
    async fn explain_mismatch(&self, package: &Path) -> Option<String> {
        match self.finder.find(package, self.locked, self.call).await {
            Ok(changes) if changes.is_harmless() => {
                if changes.has_added_files() {
                    let dir = package.strip_prefix(".").unwrap_or(package).user_display();
                    self.reporter.note(&format!(
                        "note: `{dir}` has files that are not in its package: {changes}"
                    ));
                }
                None
            }
            Ok(changes) => Some(changes.to_string()),
            Err(error) if error.mismatch().is_some() => {
                Some("its source does not have the locked package either".to_owned())
            }
            Err(error) => Some(format!("cannot tell which files differ: {}", with_causes(&error))),
        }
    }

    fn finding(&self, kind: FindingKind) -> Finding {
        Finding::new(kind, self.outcome(false).subject())
    }

    fn outcome(&self, is_ok: bool) -> ModuleOutcome {
        let action = if is_ok { Action::Verified } else { Action::Failed };
        ModuleOutcome::for_entry(self.key, self.locked, action)
    }
}

/// The installed and the locked modules of a root module.
struct TreeVerifier<'i> {
    root: &'i RootModule,
    lock: &'i ModuleLock,
    manifest: &'i ModulesManifest,
    modules_dir: &'i ModulesDir,
}

/// The result of walking the calls of a root module.
#[derive(Default)]
struct TreeFindings {
    /// The calls that match their lock entries.
    locked: BTreeMap<CallKey, UnresolvedCall>,
    /// The calls whose modules could not be read, each with a final `.`.
    unresolved: Vec<String>,
    /// The calls whose sources have unsupported syntax. They are verified by their lock entries
    /// alone.
    unsupported: Vec<String>,
    /// Whether an installed module is not locked.
    has_unlocked: bool,
    findings: Vec<Finding>,
    /// The calls that no tool can follow.
    failures: Vec<Diagnostic>,
}

impl TreeFindings {
    /// Whether `install` would use the lock entry with this key.
    fn uses_entry(&self, key: &CallKey) -> bool {
        self.locked.contains_key(key)
            || self.unsupported.iter().any(|other| other == key.as_str())
            || self.unresolved.iter().any(|prefix| key.starts_with(prefix))
    }
}

impl TreeVerifier<'_> {
    /// Follows the calls, and checks the records of local ones.
    fn walk(&self) -> Result<TreeFindings, Diagnostic> {
        let mut calls = TreeFindings::default();
        let mut walk = start_walk(self.root)?;
        walk.run(|call| {
            let record = self.modules_dir.installed_record(self.manifest, call);
            let package = match (find_unlocked_reason(self.lock, call), record) {
                (None, _) => {
                    calls.locked.insert(call.key.clone(), call.clone());
                    record.and_then(|record| self.package_dir(&call.key, record).ok())
                }
                (Some(unlocked_reason), Some(record))
                    if self.modules_dir.is_plausible_dir(&call.key, &record.dir, &call.source) =>
                {
                    let stale = self.check_stale_entry(call, &unlocked_reason);
                    calls.has_unlocked |= stale.is_none();
                    calls.findings.extend(stale);
                    Some(self.modules_dir.own_package(&call.key, &record.dir))
                }
                (Some(unlocked_reason), _) => {
                    let stale = self.check_stale_entry(call, &unlocked_reason);
                    let unrecorded = || self.check_unrecorded(&call.key, &call.source);
                    calls.findings.extend(stale.or_else(unrecorded));
                    None
                }
            };

            if package.is_none() {
                calls.unresolved.push(format!("{}.", call.key));
            }
            Some((package?, record?.dir.clone(), record?.version.clone()))
        });

        for (key, module) in &walk.modules {
            calls.findings.extend(self.check_local_call(key, module));
        }

        for key in self.manifest.foreign_keys() {
            let key = key.escape_debug();
            tracing::warn!(
                "cannot verify `{key}` in `modules.json`, because no lock file can list it"
            );
        }
        for failure in walk.failures {
            if failure.problem.is_unsupported() {
                calls.unresolved.push(format!("{}.", failure.key));
                calls.unsupported.push(failure.key);
            } else {
                calls.failures.push(failure.into());
            }
        }

        Ok(calls)
    }

    /// Reports a call that has a lock entry, but is not locked by it.
    fn check_stale_entry(
        &self,
        call: &UnresolvedCall,
        unlocked_reason: &UnlockedReason,
    ) -> Option<Finding> {
        let explanation = match unlocked_reason {
            UnlockedReason::Absent => return None,
            UnlockedReason::Other(_) => {
                "the source, version or directory in the module lock does not match the call"
            }
            UnlockedReason::Incomplete => {
                "the module lock locks it without the `commit` or `archive` of its package"
            }
        };

        let subject = module_subject(&call.key, &call.source.redacted());
        let finding = Finding::new(FindingKind::Unlocked, subject);
        Some(finding.at(self.modules_dir.package_dir(&call.key).unchecked()).because(explanation))
    }

    /// The package of an installed module, if the module was fetched.
    fn package_dir(
        &self,
        key: &CallKey,
        record: &ModuleRecord,
    ) -> Result<Option<PathBuf>, WrongDirectory> {
        let locked = self.lock.calls.get(key);
        let Some(locked) =
            locked.filter(|entry| record.has_locked_source(&entry.source, self.root.tool))
        else {
            return Ok(self.modules_dir.own_package(key, &record.dir));
        };

        let package = self.modules_dir.find_package(key, &record.dir, &locked.directory);
        package.map(Some).ok_or(WrongDirectory)
    }

    /// Reports a call without a matching record, if locked modules are installed below it.
    fn check_unrecorded(&self, key: &str, source: &ModuleSource) -> Option<Finding> {
        let descendant =
            self.manifest.descendants(key).find(|nested| self.lock.calls.contains_key(*nested))?;

        let finding = Finding::new(FindingKind::Missing, module_subject(key, &source.redacted()));
        let explanation =
            "it is not in `modules.json`, so `init` would download the modules that it calls again";
        Some(finding.at(self.modules_dir.package_dir(descendant).unchecked()).because(explanation))
    }

    /// Checks the record of a local call. The tools use the directory in the record and ignore the
    /// source.
    fn check_local_call(&self, key: &CallKey, module: &TreeModule) -> Option<Finding> {
        let source =
            module.source.as_ref().filter(|source| matches!(source, ModuleSource::Local(_)))?;
        let Some(record) = self.manifest.records.get(key) else {
            return self.check_unrecorded(key, source);
        };

        let finding = Finding::new(FindingKind::Mismatch, module_subject(key, &source.redacted()));
        if !record.satisfies(source, None) {
            let finding = finding
                .at(self.modules_dir.package_dir(key).unchecked())
                .actual(&redact_url(&record.source));
            return Some(finding.expected(source).because("another source is installed"));
        }

        // A link to the directory is not enough: the tools resolve `${path.module}/..` by its text.
        if record.dir == module.dir {
            return None;
        }

        let finding = finding.at(&self.root.dir.join(&module.dir));
        let finding = finding.actual(&record.dir).expected(&module.dir);
        Some(finding.because(WRONG_DIRECTORY))
    }
}

/// A record names another directory than the locked one. This is reported elsewhere.
struct WrongDirectory;

fn module_subject(key: &str, source: &impl ToString) -> FindingSubject {
    ModuleOutcome::new(key, source.to_string(), None, Action::Failed).subject()
}

fn format_version(version: Option<&ModuleVersion>) -> String {
    version.map_or_else(|| "none".to_owned(), ToString::to_string)
}
