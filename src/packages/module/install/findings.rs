//! The result of `check` for `verify`, which also names what it has found and expected.
//!
//! `verify` reads all files, and reports more than the shim does: a lock entry that does not match
//! its call, and any record in the manifest that differs, even without a lock. The tools may have
//! computed a source that was never checked. Entries that are no longer called (facts/modules 3.2)
//! are ignored.

use std::path::Path;

use provender_configuration::lockfile::{LockedModule, ModuleLock};
use provender_configuration::{ModuleWalk, RootModule, TreeModule, UnresolvedCall};
use provender_foundation::address::{CallKey, ModuleSource};
use provender_foundation::archive::hash_module;
use provender_foundation::diagnostic::{Classify, Diagnostic, ErrorKind, UserDisplay, with_causes};
use provender_foundation::fs;
use provender_foundation::secret::redact_url;
use provender_foundation::task::run_blocking;
use provender_foundation::version::ModuleVersion;

use crate::module::install::changes::ChangeFinder;
use crate::module::install::check::{Problem, TreeCheck};
use crate::module::install::installer::{ModuleInstaller, start_walk};
use crate::module::install::modules_dir::ModulesDir;
use crate::module::lock::entries::{UnlockedReason, find_pinning_entry, find_unlocked_reason};
use crate::report::{Action, Finding, FindingKind, ModuleOutcome};

const WRONG_DIRECTORY: &str = "`modules.json` points to another directory";

/// The results for the modules of one root module.
#[derive(Default)]
pub struct ModuleVerification {
    /// One entry for each locked call.
    pub outcomes: Vec<ModuleOutcome>,
    pub findings: Vec<Finding>,
    pub failures: Vec<Diagnostic>,
    /// Whether downloaded modules are installed that are not locked.
    pub has_unchecked: bool,
}

impl ModuleVerification {
    /// Adds the name of the root module to all results.
    #[must_use]
    pub fn label(self, name: Option<&str>) -> Self {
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

impl ModuleInstaller<'_> {
    /// Verifies the installed modules of `root`, or of its working copy. To name the files that
    /// differ, it may fetch a package.
    pub async fn verify(&self, root: &RootModule, lock: Option<&ModuleLock>) -> ModuleVerification {
        let mut verified = ModuleVerification::default();
        if let Some(copy) = root.working_copy() {
            let result = self.verify_tree(&copy, lock, &mut verified).await;
            verified.failures.extend(result.err());
        }

        if let Some(lock) = lock
            && root.is_unit()
        {
            explain_old_working_copy(root, lock, &mut verified.findings);
            let modules_dir = ModulesDir::for_root(root);
            let finder = self.change_finder(&modules_dir, lock);
            verified.failures.extend(Box::pin(check_unit_values(root, finder)).await.err());
        }
        verified
    }

    async fn verify_tree(
        &self,
        root: &RootModule,
        lock: Option<&ModuleLock>,
        verified: &mut ModuleVerification,
    ) -> Result<(), Diagnostic> {
        let modules_dir = ModulesDir::for_root(root);
        let no_lock = ModuleLock::default();
        let mut check = TreeCheck::new(self, root, &modules_dir, lock.unwrap_or(&no_lock))?;
        if lock.is_none() && check.tree.manifest.records.is_empty() {
            return Ok(());
        }

        let mut walk = start_walk(root)?;
        check.run(Some(&mut walk)).await;
        check.verify_unlocked_calls(&walk, verified);

        // Without a lock, a call that cannot be followed leaves nothing unverified. With one, a call
        // that has unsupported syntax is verified by its entry alone.
        if lock.is_some() {
            let failures =
                walk.failures.into_iter().filter(|failure| !failure.problem.is_unsupported());
            verified.failures.extend(failures.map(Diagnostic::from));
        }

        check.verify_locked_calls(verified).await;
        for (key, changes) in &check.changed {
            if !check.problems.contains_key(key) {
                let package = modules_dir.package_dir(key);
                let dir = package.unchecked().strip_prefix(".").unwrap_or(package.unchecked());
                let dir = dir.user_display();
                self.reporter.note(&format!(
                    "note: `{dir}` has files that are not in its package: {changes}"
                ));
            }
        }
        Ok(())
    }
}

impl TreeCheck<'_> {
    /// Verifies the calls that no lock entry covers, including the local ones.
    fn verify_unlocked_calls(&self, walk: &ModuleWalk, verified: &mut ModuleVerification) {
        for (key, call) in &self.calls {
            let explanation = match find_unlocked_reason(self.tree.finder.lock, call) {
                None => continue,
                Some(UnlockedReason::Absent) => {
                    if self.problems.contains_key(key) {
                        verified.findings.extend(self.check_unrecorded(key, &call.source));
                    } else {
                        verified.has_unchecked = true;
                    }
                    continue;
                }
                Some(UnlockedReason::Other(_)) => {
                    "the source, version or directory in the module lock does not match the call"
                }
                Some(UnlockedReason::Incomplete) => {
                    "the module lock locks it without the `commit` or `archive` of its package"
                }
            };

            let finding = self.call_finding(FindingKind::Unlocked, key, &call.source);
            verified.findings.push(finding.because(explanation));
        }

        for (key, module) in &walk.modules {
            verified.findings.extend(self.check_local_call(key, module));
        }

        for key in self.tree.manifest.foreign_keys() {
            let key = key.escape_debug();
            tracing::warn!(
                "cannot verify `{key}` in `modules.json`, because no lock file can list it"
            );
        }
    }

    /// Reports a call without a matching record, if locked modules are installed below it.
    fn check_unrecorded(&self, key: &CallKey, source: &ModuleSource) -> Option<Finding> {
        let ChangeFinder { modules_dir, lock, .. } = self.tree.finder;
        let nested =
            self.tree.manifest.descendants(key).find(|key| lock.calls.contains_key(*key))?;

        let finding = self.call_finding(FindingKind::Missing, key, source);
        let explanation =
            "it is not in `modules.json`, so `init` would download the modules that it calls again";
        Some(finding.at(modules_dir.package_dir(nested).unchecked()).because(explanation))
    }

    /// Checks the record of a local call. The tools load the directory in the record, and their
    /// releases spell a local source in a package in different ways.
    fn check_local_call(&self, key: &CallKey, module: &TreeModule) -> Option<Finding> {
        let source =
            module.source.as_ref().filter(|source| matches!(source, ModuleSource::Local(_)))?;
        let Some(record) = self.tree.manifest.records.get(key) else {
            return self.check_unrecorded(key, source);
        };

        let finding = self.call_finding(FindingKind::Mismatch, key, source);
        let is_respelled = ModuleSource::is_local(&record.source)
            && self.calls.keys().any(|call| key.starts_with(&format!("{call}.")));
        if !is_respelled && !record.satisfies(source, None) {
            let finding = finding.actual(&redact_url(&record.source)).expected(source);
            return Some(finding.because("another source is installed"));
        }

        // A link to the directory is not enough: the tools resolve `${path.module}/..` by its text.
        let real = |dir: &str| fs::real_path(&self.root.dir.join(dir)).ok();
        let by_text = real(".").map(|root| fs::normalize_path(&root.join(&record.dir)));
        (record.dir != module.dir && by_text != real(&module.dir)).then(|| {
            let finding = finding.at(&self.root.dir.join(&module.dir));
            finding.actual(&record.dir).expected(&module.dir).because(WRONG_DIRECTORY)
        })
    }

    fn call_finding(&self, kind: FindingKind, key: &CallKey, source: &ModuleSource) -> Finding {
        let outcome =
            ModuleOutcome::new(key.as_str(), source.redacted().to_string(), None, Action::Failed);
        let package = self.tree.finder.modules_dir.package_dir(key);
        Finding::new(kind, outcome.subject()).at(package.unchecked())
    }

    /// Adds an outcome for each lock entry that `install` would use.
    async fn verify_locked_calls(&mut self, verified: &mut ModuleVerification) {
        let lock = self.tree.finder.lock;
        let called = self.calls.values().filter(|call| find_pinning_entry(lock, call).is_some());
        let keys = called.map(|call| &call.key).chain(self.unreached_entries());
        let mut keys: Vec<_> = keys.cloned().collect();
        keys.sort();

        for key in &keys {
            let locked = &lock.calls[key];
            let result = self.verify_entry(key, locked).await;

            let action = if matches!(result, Ok(None)) { Action::Verified } else { Action::Failed };
            verified.outcomes.push(ModuleOutcome::for_entry(key, locked, action));
            match result {
                Ok(finding) => verified.findings.extend(finding),
                Err(error) => verified.failures.push(error),
            }
        }
    }

    /// The finding for the lock entry of the call `key`, if it has one.
    async fn verify_entry(
        &mut self,
        key: &CallKey,
        locked: &LockedModule,
    ) -> Result<Option<Finding>, Diagnostic> {
        let modules_dir = self.tree.finder.modules_dir;
        let package = modules_dir.package_dir(key).unchecked().to_owned();
        let subject = ModuleOutcome::for_entry(key, locked, Action::Failed).subject();
        let missing = Finding::new(FindingKind::Missing, subject.clone()).at(&package);
        let mismatch = Finding::new(FindingKind::Mismatch, subject).at(&package);

        let Some(record) = self.tree.manifest.records.get(key).cloned() else {
            let explanation = "the module lock has it, but it is not installed";
            return Ok(Some(missing.because(explanation).not_installed()));
        };
        if !self.root.dir.join(&record.dir).is_dir() {
            let explanation = "it is recorded as installed, but its directory does not exist";
            return Ok(Some(missing.because(explanation)));
        }
        if !record.has_locked_source(&locked.source, self.root.tool) {
            let finding = mismatch.actual(&redact_url(&record.source)).expected(&locked.source);
            return Ok(Some(finding.because("another source is installed").not_installed()));
        }
        if record.version != locked.version {
            let finding = mismatch.actual(&format_version(record.version.as_ref()));
            let finding = finding.expected(&format_version(locked.version.as_ref()));
            return Ok(Some(finding.because("another version is installed").not_installed()));
        }

        // A masked value in the source has changed. Fetch the package to find out whether that
        // value is only a new token, or selects other content.
        if let Some(call) = self.calls.get(key)
            && !record.satisfies(&call.written_source(), None)
            && let Some(listed) = self.listed_call(key)
        {
            let finder = self.tree.finder;
            if let Err(error) = finder.fetch(call, locked).await {
                let resolver = finder.fetcher.resolver();
                return Err(resolver.call_error("verify", call, Some(finder.lock), error));
            }
            self.problems.remove(key);
            self.check_calls(vec![listed]).await;
        }

        let problem = self.problems.get(key);
        if problem.is_none() && self.dirs.get(key) == Some(&record.dir) {
            return Ok(None);
        }

        // The tools load the module from the directory in the manifest, which is untrusted.
        let expected = modules_dir.manifest_dir(key, &locked.directory);
        let is_own =
            record.dir == expected && modules_dir.is_trusted_dir(key, &record.dir, &record.source);
        if is_own && let Some(problem) = problem {
            return self.describe_files(mismatch, key, &package, problem).await.map(Some);
        }
        Ok(Some(mismatch.actual(&record.dir).expected(&expected).because(WRONG_DIRECTORY)))
    }

    /// Completes the `finding` for a call whose files in `package` have a `problem`.
    async fn describe_files(
        &self,
        finding: Finding,
        key: &CallKey,
        package: &Path,
        problem: &Problem,
    ) -> Result<Finding, Diagnostic> {
        let ChangeFinder { modules_dir, lock, fetcher, .. } = self.tree.finder;
        let locked = &lock.calls[key];

        let files = package.to_owned();
        let hashes = match run_blocking(move || hash_module(&files)).await {
            Ok(hashes) => hashes,
            // A package that cannot be hashed because of its content is a finding. Any other error
            // means that the check itself has failed.
            Err(error) if error.kind() == ErrorKind::Verification => {
                let finding = Finding { kind: FindingKind::Damaged, ..finding };
                return Ok(finding.actual(&with_causes(&error)));
            }
            Err(error) => return Err(error.into()),
        };

        let hash = hashes.for_package(&locked.identity);
        let (actual, expected) = hash.differing_hashes(&locked.hash);
        let finding =
            if actual == expected { finding } else { finding.actual(actual).expected(expected) };

        // An untouched package of an earlier lock entry is outdated, not modified.
        if locked.identity.commit().is_some() && modules_dir.is_of_other_entry(key, locked, package)
        {
            return Ok(finding.because("another commit is installed").not_installed());
        }

        Ok(finding.because(match problem {
            Problem::Changed(difference) => difference.clone(),
            Problem::Missing | Problem::OtherPackage => "its package is incomplete".to_owned(),
            Problem::Uncompared(_) if fetcher.resolver().is_offline() => {
                let reason = fetcher.resolver().offline_reason();
                format!("cannot tell which files differ offline, because {reason}")
            }
            Problem::Uncompared(error) => {
                format!("cannot tell which files differ: {}", with_causes(error))
            }
        }))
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

    let resolver = finder.fetcher.resolver();
    match finder.fetch(&call, locked).await {
        Ok(_) => {}
        Err(error) if error.is_offline() => tracing::warn!(
            "cannot check `{}` offline, because {}",
            locked.source,
            resolver.offline_reason()
        ),
        Err(error) => return Err(resolver.call_error("verify", &call, Some(finder.lock), error)),
    }
    Ok(())
}

fn format_version(version: Option<&ModuleVersion>) -> String {
    version.map_or_else(|| "none".to_owned(), ToString::to_string)
}
