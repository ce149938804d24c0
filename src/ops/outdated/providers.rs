//! `outdated`: finds providers and modules that are not locked at the newest version. Modules
//! without a lock are compared with the installed version. Uses only metadata.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures_util::FutureExt;
use futures_util::StreamExt;
use futures_util::stream;
use jiff::Timestamp;
use tracing::Instrument;

use crate::address::{ModuleAddr, ProviderAddr, Tool};
use crate::document::AvailableVersions;
use crate::failure::{Diagnostic, ExitCode};
use crate::ops::modules::binding::read_module_lock;
use crate::ops::outdated::modules::{Asker, ModuleQuestion};
use crate::ops::packages::selection::{Candidates, Chosen, versions_error};
use crate::ops::roots::lock_file::{adopted, read_locks};
use crate::ops::roots::requirements::requirements_and_calls;
use crate::ops::spans::provider_span;
use crate::ops::versions::tell_oddities;
use crate::ops::{OutdatedModule, SourcedRoot, Warnings};
use crate::source::Source;
use crate::version::{Latest, Prereleases, Version, VersionConstraints};

#[derive(Debug, Default)]
pub struct OutdatedReport {
    /// One entry for each required provider of each root module, sorted by address.
    pub rows: Vec<OutdatedRow>,
    /// One entry for each known call of a module from a registry. The calls in modules that are not
    /// installed are unknown.
    pub modules: Vec<OutdatedModule>,
    /// How many called modules are not installed, so that their own requirements are unknown.
    pub not_installed: usize,
    /// Root modules that cannot be read, and providers and modules whose source does not answer.
    pub failures: Vec<Diagnostic>,
}

/// A required provider, and its versions.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct OutdatedRow {
    pub addr: ProviderAddr,
    /// Only if the run has several root modules.
    pub root: Option<String>,
    pub locked: Option<Version>,
    /// The newest version that the constraints allow.
    pub allowed: Option<Version>,
    /// The newest version that is not a prerelease.
    pub newest: Option<Version>,
    /// The newest prerelease, if it is newer than `newest` and `locked`.
    pub newer_prerelease: Option<Version>,
    /// The newest version that is held back because of its date.
    pub held_back: Option<HeldBack>,
    /// The version constraints of the root module.
    pub constraints: String,
}

/// A version that may not be selected yet.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct HeldBack {
    pub version: String,
    /// `None` if it was released after `not_after`.
    pub until: Option<Timestamp>,
}

impl HeldBack {
    pub(in crate::ops) fn of<V>(chosen: &Chosen<V>) -> Option<Self> {
        let refused = chosen.held_back()?;
        Some(Self { version: refused.version.clone(), until: refused.until() })
    }
}

/// The chosen version. Warns if the rules allow none.
pub(in crate::ops) fn accepted<V>(chosen: Chosen<V>) -> Option<V> {
    let versions = chosen.accepted().unwrap_or_else(|refused| {
        tracing::warn!("{refused}");
        Vec::new()
    });
    versions.into_iter().next()
}

impl OutdatedRow {
    async fn new(required: &Required, candidates: &Candidates<'_>) -> Result<Self, Diagnostic> {
        let newest_of = async |constraints: &VersionConstraints, prereleases| {
            candidates.latest(constraints, Latest::ONE, prereleases).await
        };
        let any = VersionConstraints::default();
        let allowed = newest_of(&required.constraints, Prereleases::ExactOnly).await?;
        let newest = newest_of(&any, Prereleases::ExactOnly).await?;
        let with_prereleases = newest_of(&any, Prereleases::Included).await?;
        let held_back = HeldBack::of(&allowed).or_else(|| HeldBack::of(&newest));
        let locked = required.locked.clone();
        let is_newer = |it: &Version| it.is_prerelease() && Some(it) > locked.as_ref();
        Ok(Self {
            addr: candidates.addr.clone(),
            root: required.root.clone(),
            allowed: accepted(allowed),
            newest: accepted(newest),
            newer_prerelease: with_prereleases.newest().filter(|it| is_newer(it)).cloned(),
            locked,
            held_back,
            constraints: required.constraints.to_string(),
        })
    }

    /// Whether an upgrade would select another version than the locked one.
    pub fn is_behind(&self) -> bool {
        self.allowed.is_some() && self.locked != self.allowed
    }
}

impl OutdatedReport {
    /// How many providers are not locked at the newest allowed version.
    pub fn providers_behind(&self) -> usize {
        self.rows.iter().filter(|row| row.is_behind()).count()
    }

    /// How many modules are not locked at the newest allowed version, or not installed at it if
    /// they have no lock.
    pub fn modules_behind(&self) -> usize {
        self.modules.iter().filter(|row| row.is_behind()).count()
    }

    /// How many of these are locked.
    pub fn locked_modules_behind(&self) -> usize {
        let behind = self.modules.iter().filter(|row| row.is_behind());
        behind.filter(|row| row.locked.is_some()).count()
    }

    /// The exit code of the most serious failure.
    pub fn exit_code(&self) -> Option<ExitCode> {
        ExitCode::gravest(self.failures.iter().map(Diagnostic::exit_code))
    }
}

/// What a root module requires of one provider.
struct Required {
    root: Option<String>,
    constraints: VersionConstraints,
    locked: Option<Version>,
}

/// What a root module requires of each provider.
type RequiredOf = Vec<(ProviderAddr, Required)>;

/// A provider from one tool's source, and the requirements of the root modules.
struct Question<'s> {
    addr: ProviderAddr,
    source: &'s dyn Source,
    askers: Vec<Required>,
}

/// All providers and modules to ask about, each once per tool.
#[derive(Default)]
struct Questions<'s> {
    providers: BTreeMap<(Tool, ProviderAddr), Question<'s>>,
    modules: BTreeMap<(Tool, ModuleAddr), ModuleQuestion<'s>>,
    not_installed: usize,
}

enum Answer {
    Provider(Vec<OutdatedRow>),
    Module(Vec<OutdatedModule>),
}

/// Compares the locked and installed versions in `roots` with those in their sources. There is one
/// question for each provider and module, and up to `jobs` are asked at once.
pub async fn outdated(roots: &[SourcedRoot<'_>], jobs: usize) -> OutdatedReport {
    let mut report = OutdatedReport::default();
    let mut questions = Questions::default();
    for root in roots {
        let failures = questions.add(root);
        let failures = failures.unwrap_or_else(|error| vec![error]).into_iter();
        let failures = failures.map(|error| error.in_root("read", root.name.as_deref()));
        report.failures.extend(failures);
    }
    let Questions { providers, modules, not_installed } = questions;
    report.not_installed = not_installed;
    let providers = providers.into_values().map(|question| {
        let span = provider_span(&question.addr);
        let answer = ask(question).instrument(span);
        answer.map(|rows| rows.map(Answer::Provider)).left_future()
    });
    let modules = modules.into_values().map(|question| {
        let span = question.span();
        let answer = question.ask().instrument(span);
        answer.map(|rows| rows.map(Answer::Module)).right_future()
    });
    let answers = stream::iter(providers.chain(modules)).buffered(jobs).collect::<Vec<_>>().await;
    for answer in answers {
        match answer {
            Ok(Answer::Provider(rows)) => report.rows.extend(rows),
            Ok(Answer::Module(rows)) => report.modules.extend(rows),
            Err(error) => report.failures.push(error),
        }
    }
    report.rows.sort();
    report.modules.sort_by(|a, b| a.order().cmp(&b.order()));
    report
}

impl<'s> Questions<'s> {
    /// Adds the questions for `root`. Returns the module calls that cannot be followed.
    fn add(&mut self, root: &SourcedRoot<'s>) -> Result<Vec<Diagnostic>, Diagnostic> {
        let (all, called) = requirements_and_calls(&root.module)?;
        self.not_installed += all.not_installed.len();
        root.modules.note_hosts_of_others(&all.hosts_of_others);
        for module in &called {
            root.modules.note_call(&module.call);
        }
        let tool = root.module.tool;
        for (addr, required) in required(root, all.requirements)? {
            let question = self.providers.entry((tool, addr.clone()));
            let new = || Question { addr, source: root.source, askers: Vec::new() };
            question.or_insert_with(new).askers.push(required);
        }
        let lock = read_module_lock(&root.module)?.unwrap_or_default();
        let asker = |called| Asker::of(called, &lock, root.name.as_ref());
        for (addr, asker) in called.into_iter().filter_map(asker) {
            let question = self.modules.entry((tool, addr.clone()));
            let new = || ModuleQuestion::new(addr, root.modules);
            question.or_insert_with(new).add(asker);
        }
        Ok(all.failures)
    }
}

async fn ask(question: Question<'_>) -> Result<Vec<OutdatedRow>, Diagnostic> {
    let addr = &question.addr;
    let answer: Arc<AvailableVersions> = match question.source.available_versions(addr).await {
        Ok(answer) => answer,
        Err(error) => return Err(versions_error(addr, error)),
    };
    tell_oddities(addr, &answer);
    let rules = &question.source.policy().rules;
    for locked in question.askers.iter().filter_map(|asker| asker.locked.as_ref()) {
        if let Err(denied) = rules.check_provider(addr, locked) {
            tracing::warn!("{denied}");
        }
    }
    let mut rows = Vec::new();
    for required in &question.askers {
        let locked = required.locked.as_ref();
        let candidates = Candidates::of(question.source, addr, &answer, locked);
        rows.push(OutdatedRow::new(required, &candidates).await?);
    }
    Ok(rows)
}

/// The providers that `root` requires, with their locked versions.
fn required(
    root: &SourcedRoot<'_>,
    requirements: BTreeMap<ProviderAddr, VersionConstraints>,
) -> Result<RequiredOf, Diagnostic> {
    let module = &root.module;
    let locks = read_locks(module)?;
    let locks = adopted(locks, module.tool, Warnings::Show);
    let required = requirements.into_iter().map(|(addr, constraints)| {
        let locked = locks.providers.get(&addr).map(|lock| lock.version.clone());
        let root = root.name.clone();
        (addr, Required { root, constraints, locked })
    });
    Ok(required.collect())
}
