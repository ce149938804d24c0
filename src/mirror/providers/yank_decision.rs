//! Decides which versions of a provider or module clients of a mirror do not see.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::path::Path;

use crate::diagnostic::{Diagnostic, ExitCode, hint};
use crate::mirror::format::{Yanked, describe_newly_yanked, describe_restored, describe_yanked};
use crate::settings::{BlockReason, BlockedRelease, Rule, RuleAction};

/// What is known of the versions of a provider or module.
pub(crate) struct KnownVersions<V> {
    /// Those in the mirror.
    pub(crate) versions: BTreeSet<V>,
    pub(crate) yanked: BTreeMap<V, Yanked>,
    /// Versions that are hidden according to `yanked`, but not for all clients.
    pub(crate) shown: BTreeSet<V>,
    /// Denied versions that this run has met.
    pub(crate) met: BTreeSet<V>,
    /// What is denied in the mirror from which this one is filled.
    pub(crate) elsewhere: BTreeMap<V, Yanked>,
    /// Versions that the views leave out, because they are incomplete or nothing proves them.
    pub(crate) unlisted: BTreeSet<V>,
}

/// What has to change for a provider or module.
#[derive(Debug)]
pub(crate) struct YankDecision<V> {
    /// The notes to write.
    pub(crate) yank: BTreeMap<V, Yanked>,
    /// The versions to make available again, and why they were withheld.
    pub(crate) release: BTreeMap<V, Yanked>,
    /// The versions that clients see no longer.
    pub(crate) hidden: BTreeMap<V, Yanked>,
    /// How many versions they still see.
    pub(crate) left: usize,
    /// The denied versions that were wanted.
    pub(crate) refused: BTreeMap<V, Yanked>,
    /// Whether the other mirror denies all versions that clients see. Then nothing is taken over.
    pub(crate) is_spared: bool,
}

impl<V: Clone + Ord> KnownVersions<V> {
    /// Decides on all versions. `ruling` finds the block of the project file about one. Somebody may have
    /// changed the other mirror on its way, so it cannot hide all versions.
    pub(crate) fn decide<'r>(
        mut self,
        resolution: &BTreeSet<V>,
        ruling: impl Fn(&V) -> Option<&'r Rule>,
    ) -> YankDecision<V> {
        let decision = self.decide_all(resolution, &ruling);
        if decision.left > 0 || self.elsewhere.is_empty() {
            return decision;
        }
        self.elsewhere.clear();
        let own = self.decide_all(resolution, &ruling);
        let is_spared = own.left > 0 || own.hidden.len() < decision.hidden.len();
        if is_spared { YankDecision { is_spared, ..own } } else { decision }
    }

    fn decide_all<'r>(
        &self,
        resolution: &BTreeSet<V>,
        ruling: &impl Fn(&V) -> Option<&'r Rule>,
    ) -> YankDecision<V> {
        let mut decision = YankDecision {
            yank: BTreeMap::new(),
            release: BTreeMap::new(),
            hidden: BTreeMap::new(),
            left: 0,
            refused: BTreeMap::new(),
            is_spared: false,
        };
        let noted = self.yanked.keys().chain(self.elsewhere.keys());
        let all: BTreeSet<&V> = self.versions.iter().chain(noted).chain(&self.met).collect();
        for version in all {
            let is_wanted = resolution.contains(version);
            let after = self.reason(version, ruling(version), is_wanted);
            decision.add(self, version.clone(), after, is_wanted);
        }
        decision
    }

    /// Why a version is withheld from now on. The project file decides, then the mirror from which this
    /// one is filled, then earlier runs.
    fn reason(&self, version: &V, ruling: Option<&Rule>, is_wanted: bool) -> Option<Yanked> {
        let is_allowed = ruling.is_some_and(|it| it.action == RuleAction::Allow);
        if let Some(ruling) = ruling.filter(|_| !is_allowed) {
            return Some(Yanked::denied(ruling.reason.as_deref()));
        }
        let before = self.yanked.get(version);
        match (before, self.elsewhere.get(version)) {
            (Some(Yanked::Denied { .. }), _) if is_allowed => None,
            (Some(Yanked::Denied { .. }), _) => before.cloned(),
            (_, Some(denied)) if !is_allowed => Some(denied.clone()),
            (Some(Yanked::Pruned { .. }), _) if is_wanted => None,
            _ => before.cloned(),
        }
    }
}

impl<V: Clone + Ord> YankDecision<V> {
    /// Adds a version that is withheld for the reason `after` from now on.
    fn add(
        &mut self,
        known: &KnownVersions<V>,
        version: V,
        after: Option<Yanked>,
        is_wanted: bool,
    ) {
        let before = known.yanked.get(&version).cloned();
        let is_there = known.versions.contains(&version);
        let was_seen = is_there && !before.as_ref().is_some_and(Yanked::is_hidden);
        if before != after {
            match &after {
                Some(reason) => _ = self.yank.insert(version.clone(), reason.clone()),
                None => self.release.extend(before.map(|reason| (version.clone(), reason))),
            }
        }
        let Some(reason) = after.filter(Yanked::is_hidden) else {
            self.left += usize::from(is_there && !known.unlisted.contains(&version));
            return;
        };
        if is_wanted {
            self.refused.insert(version.clone(), reason.clone());
        }
        if was_seen || known.shown.contains(&version) {
            self.hidden.insert(version, reason);
        }
    }

    pub(crate) fn is_change(&self) -> bool {
        !(self.yank.is_empty() && self.release.is_empty() && self.hidden.is_empty())
    }

    /// How many versions disappear that no earlier run has hidden.
    pub(crate) fn newly_hidden(&self) -> usize {
        self.hidden.keys().filter(|it| self.yank.contains_key(it)).count()
    }
}

impl<V: Clone + Ord + Display> YankDecision<V> {
    /// The error if the other mirror denies all versions that clients of the mirror `root` see.
    pub(crate) fn all_denied_error(&self, addr: &dyn Display, root: &Path) -> Option<Diagnostic> {
        self.is_spared.then(|| {
let message = format!("the other mirror denies all versions of `{addr}` that clients of `{}` see, so they stay", root.display());
let hint = hint!("to hide them here as well, run ", retry["mirror"], " with a project file that has `deny \"{addr}\" {{}}`");
ExitCode::Local.error(message).hint(hint)
})
    }

    /// What changes for all clients of the mirror `root`. Notes that are taken over from another mirror
    /// are named even if they are about versions that do not exist yet: somebody may have added them on the
    /// way. Nothing proves the archives of `unverified` versions.
    pub(crate) fn warnings(
        mut self,
        root: &Path,
        addr: &dyn Display,
        taken_over: Option<&BTreeMap<V, Yanked>>,
        unverified: &BTreeSet<V>,
    ) -> Vec<String> {
        // An interrupted run may have noted some of them.
        self.yank.extend(self.hidden.clone());
        self.yank
            .retain(|version, reason| taken_over.and_then(|it| it.get(version)) == Some(reason));
        self.hidden.retain(|version, _| !self.yank.contains_key(version));
        self.release.retain(|_, reason| reason.is_denied());
        let (unverified, released): (BTreeMap<V, _>, BTreeMap<V, _>) =
            self.release.into_iter().partition(|(version, _)| unverified.contains(version));
        let hidden = self.hidden.len();
        let changes = [
            (
                format!("no longer see {hidden} of the versions of `{addr}`"),
                describe_yanked(&self.hidden).join("; "),
            ),
            (
                format!(
                    "cannot select these versions of `{addr}`, because the other mirror denies them"
                ),
                describe_newly_yanked(&self.yank),
            ),
            (
                format!(
                    "can select these versions of `{addr}` again, because the project file allows them"
                ),
                describe_restored(&released),
            ),
            (
                format!(
                    "will see these versions of `{addr}` once they are mirrored again, because nothing proves their archives"
                ),
                describe_restored(&unverified),
            ),
        ];
        let changes = changes.into_iter().filter(|(_, versions)| !versions.is_empty());
        let root = root.display();
        changes
            .map(|(what, versions)| format!("clients of the mirror `{root}` {what}: {versions}"))
            .collect()
    }
}

/// The errors of applying the rules.
#[derive(Debug, Default)]
pub(crate) struct RuleFailures {
    pub(crate) all: Vec<Diagnostic>,
    /// Those about rules that would hide everything.
    postponed: Vec<Diagnostic>,
}

impl RuleFailures {
    /// Adds an error about rules that would hide everything.
    pub(crate) fn postpone(&mut self, error: Option<Diagnostic>) {
        self.all.extend(error.clone());
        self.postponed.extend(error);
    }

    /// Removes the postponed errors from `failures`. Returns whether there were any: the run may
    /// bring what clients can see, so the rules are applied again at its end.
    pub(crate) fn take_postponed(&self, failures: &mut Vec<Diagnostic>) -> bool {
        failures.retain(|it| !self.postponed.contains(it));
        !self.postponed.is_empty()
    }
}

/// The error for rules that deny all `providers` or all `modules` of the mirror `root`.
pub(crate) fn all_denied(kind: &str, root: &Path) -> Diagnostic {
    let message =
        format!("all {kind} in `{}` are denied, so clients would see none", root.display());
    let hint = "the mirror stays as it is: correct the `deny` blocks in the project file, or delete the mirror";
    ExitCode::Local.error(message).hint(hint)
}

/// The error for a denied version that was wanted; `None` if it is withheld for another reason.
pub(crate) fn denied_error(
    addr: &dyn Display,
    version: &dyn Display,
    reason: Yanked,
) -> Option<Box<BlockedRelease>> {
    let Yanked::Denied { reason } = reason else {
        return None;
    };
    let refusal = BlockReason::Denied { reason, file: "in this mirror".to_owned() };
    Some(BlockedRelease::new(addr, version, refusal))
}
