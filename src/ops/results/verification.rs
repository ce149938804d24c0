//! The result of `verify`: what was verified, and all problems.

use std::collections::{BTreeMap, BTreeSet};

use crate::address::ProviderAddr;
use crate::document::{PackageId, Verdict};
use crate::failure::{Diagnostic, ExitCode, Hint, Scope, hint};
use crate::ops::{Action, Finding, FindingKind, PackageOutcome, Remedy, Summary};
use crate::version::Version;

#[derive(Debug, Default)]
pub struct Verification {
    /// The checked packages, each verified or failed, and errors that prevented a check.
    pub summary: Summary,
    /// All problems, sorted by address, version, platform and kind.
    pub findings: Vec<Finding>,
    /// Whether `--fix` was tried or can be tried.
    pub fix_state: FixState,
    pub authority: Authority,
    /// Whether it covers all root modules of `--recursive`, so that hints are about all of them.
    pub is_recursive: bool,
}

/// What packages were compared with.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Authority {
    /// A lock file, whatever the signatures say.
    #[default]
    LockFile,
    /// What the publishers have signed, as far as it is available.
    Evidence,
}

/// Whether hints suggest `--fix`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum FixState {
    /// It can be tried.
    #[default]
    Untried,
    /// It was tried, or cannot be used.
    Over,
}

impl Verification {
    /// Combines the checked packages with their problems. A package with a problem counts as
    /// failed.
    pub(in crate::ops) fn of(
        looked_at: BTreeMap<PackageId, Known>,
        findings: Vec<Finding>,
        failures: Vec<Diagnostic>,
    ) -> Self {
        let looked_at = looked_at.into_iter().map(|(id, known)| LookedAt { id, root: None, known });
        Self::of_roots(looked_at, findings, failures)
    }

    /// Like [`Self::of`], but each root module has its own packages.
    pub(in crate::ops) fn of_roots(
        looked_at: impl IntoIterator<Item = LookedAt>,
        mut findings: Vec<Finding>,
        failures: Vec<Diagnostic>,
    ) -> Self {
        findings.sort_by(|a, b| order(a).cmp(&order(b)));
        findings.dedup();
        let by_package = ByPackage::of(&findings);
        let outcome = |LookedAt { id, root, known }: LookedAt| {
            let is_here = |finding: &&Finding| root.is_none() || finding.lock == root;
            let about = by_package.about(&id);
            let of_package = || about.iter().copied().filter(is_here);
            let action = match of_package().next() {
                Some(_) => Action::Failed,
                None => Action::Verified,
            };
            let is_doubted = of_package().any(|finding| finding.kind.is_against_proof());
            let verdict = known.verdict.filter(|_| !is_doubted);
            let outcome = PackageOutcome::done(id, action, verdict, known.size);
            PackageOutcome { root, ..outcome }
        };
        let packages = looked_at.into_iter().map(outcome).collect();
        Self {
            summary: Summary { packages, failures, ..Summary::default() },
            findings,
            fix_state: FixState::default(),
            authority: Authority::default(),
            is_recursive: false,
        }
    }

    /// The problems that are not fixed.
    pub fn remaining(&self) -> impl Iterator<Item = &Finding> {
        self.findings.iter().filter(|finding| !finding.fixed)
    }

    /// Whether `--fix` may repair any of the problems, or hide a package from clients.
    pub fn is_mendable(&self) -> bool {
        let is_hidden = |finding: &Finding| finding.kind == FindingKind::ChangedKey;
        self.findings.iter().any(|it| it.remedy() == Remedy::Mend || is_hidden(it))
    }

    /// The error for the remaining problems; `None` if there are none.
    pub fn failure(&self) -> Option<Diagnostic> {
        let exit_code = ExitCode::gravest(self.remaining().map(|it| it.kind.exit_code()))?;
        let mut hints: Vec<Hint> = Vec::new();
        for kind in FindingKind::ALL {
            let of_kind = self.remaining().filter(|it| it.kind == kind);
            for hint in of_kind.filter_map(|it| hint(it, self.fix_state)) {
                if !hints.contains(&hint) {
                    hints.push(hint);
                }
            }
        }
        let problems = match self.remaining().count() {
            1 => "1 problem".to_owned(),
            count => format!("{count} problems"),
        };
        let error = exit_code.error(format!("verification found {problems}")).with_hints(hints);
        Some(if self.is_recursive { error.with_scope(Scope::AllRoots) } else { error })
    }

    /// The exit code of the most serious problem or failure; `None` if there is none.
    pub fn exit_code(&self) -> Option<ExitCode> {
        let found = self.remaining().map(|finding| finding.kind.exit_code());
        ExitCode::gravest(found.chain(self.summary.errors().map(Diagnostic::exit_code)))
    }

    /// Adds the problems of the verification `before` that `--fix` has repaired, marked as fixed.
    #[must_use]
    pub fn after_fix(mut self, before: &Self) -> Self {
        let left: BTreeSet<_> = self.findings.iter().map(Finding::identity).collect();
        let gone = before.findings.iter().filter(|it| !left.contains(&it.identity()));
        let fixed = |finding: &Finding| Finding { fixed: true, ..finding.clone() };
        let fixed: Vec<Finding> = gone.map(fixed).collect();
        drop(left);
        self.findings.extend(fixed);
        self.findings.sort_by(|a, b| order(a).cmp(&order(b)));
        self.fix_state = FixState::Over;
        self
    }
}

/// A package that was checked.
pub(in crate::ops) struct LookedAt {
    pub(in crate::ops) id: PackageId,
    /// The root module, if each has its own packages.
    pub(in crate::ops) root: Option<String>,
    pub(in crate::ops) known: Known,
}

/// What is known about a package that was checked.
#[derive(Debug, Clone, Default)]
pub(in crate::ops) struct Known {
    pub(in crate::ops) verdict: Option<Verdict>,
    pub(in crate::ops) size: Option<u64>,
}

/// Problems by the provider and version that they concern.
struct ByPackage<'f>(BTreeMap<(&'f ProviderAddr, Option<&'f Version>), Vec<&'f Finding>>);

impl<'f> ByPackage<'f> {
    /// An unknown file beside packages is not a problem of the packages, so it is left out.
    fn of(findings: &'f [Finding]) -> Self {
        let mut all = BTreeMap::<_, Vec<_>>::new();
        for finding in findings {
            let subject = &finding.subject;
            let is_of_file = matches!(finding.kind, FindingKind::Stray | FindingKind::Leftover);
            if let Some(addr) = &subject.addr
                && !(is_of_file && subject.platform.is_none())
            {
                let key = (addr, subject.version.as_ref());
                all.entry(key).or_default().push(finding);
            }
        }
        Self(all)
    }

    /// The problems of a package, including those of its version and provider.
    fn about(&self, id: &PackageId) -> Vec<&'f Finding> {
        let keys = [None, Some(&id.version)].map(|version| (&id.addr, version));
        let about = keys.into_iter().filter_map(|key| self.0.get(&key));
        let is_of_platform = |finding: &&Finding| {
            let platform = finding.subject.platform.as_ref();
            platform.is_none_or(|it| *it == id.platform)
        };
        about.flatten().copied().filter(is_of_platform).collect()
    }
}

fn order(finding: &Finding) -> impl Ord + '_ {
    (&finding.lock, &finding.subject, finding.kind, &finding.path, &finding.got, &finding.expected)
}

fn hint(finding: &Finding, fix_state: FixState) -> Option<Hint> {
    let is_mendable = finding.remedy() == Remedy::Mend;
    let is_of_mendable_kind = finding.kind.remedy() == Remedy::Mend;
    if is_of_mendable_kind && (!is_mendable || fix_state == FixState::Over) {
        return None;
    }
    if finding.kind == FindingKind::Unlocked && finding.subject.module.is_some() {
        return Some(hint!("run ", ["lock"], ", then commit `.provender.lock.hcl`"));
    }
    // Other hashes than the locked ones mean that only other platforms are locked.
    if finding.kind == FindingKind::Unlocked && finding.got.is_some() {
        return Some(hint!(
            "run ",
            ["lock", "--platform", "OS_ARCH"],
            " to add the platform to the lock file"
        ));
    }
    finding.kind.hint()
}
