//! `verify --mirror` for the modules of a mirror: compares files with their evidence, and lists
//! with the modules that are present. Repositories are checked with git's own hashes.

use std::path::{Path, PathBuf};

use futures_util::StreamExt;
use futures_util::stream;
use tracing::{Instrument, Span};

use crate::address::{ModuleAddr, PackagePlace};
use crate::disk;
use crate::document::{KeptFile, ModuleEvidence, withheld_sentences};
use crate::failure::{Diagnostic, ResultExt, with_causes};
use crate::ops::blocking::on_blocking_pool;
use crate::ops::module_mirror::{FarSideState, check_far_side};
use crate::ops::spans::labelled_span;
use crate::ops::{Action, Finding, FindingKind, MirrorDepth, ModuleOutcome, Subject};
use crate::source::{GitProgram, RepositoryFault, ServedRepository};
use crate::store::{MirrorError, MirrorStore, ModuleInventory, ModuleMirror, download_answer};
use crate::version::ModuleVersion;

/// The results for the modules of a mirror.
#[derive(Debug, Default)]
pub(in crate::ops) struct VerifiedModules {
    /// One entry for each package, either verified or failed.
    pub(in crate::ops) outcomes: Vec<ModuleOutcome>,
    pub(in crate::ops) findings: Vec<Finding>,
    /// Errors that prevented a check.
    pub(in crate::ops) failures: Vec<Diagnostic>,
    /// Where the files in `client` send the tools, and which versions are denied.
    pub(in crate::ops) notes: Vec<String>,
}

impl VerifiedModules {
    /// Reports the denied versions of a module, and those that clients still see.
    fn take_withheld(&mut self, mirror: &ModuleMirror, addr: &ModuleAddr) {
        let dir = mirror.place(&mirror.module_dir(addr));
        let read = || Ok((mirror.withheld(addr)?, mirror.versions(addr)?));
        let (withheld, versions) = match read() {
            Ok(read) => read,
            Err(error) => return self.findings.push(unreadable(&dir, &error)),
        };
        let sentences = withheld_sentences(&withheld).into_iter();
        self.notes.extend(sentences.map(|sentence| format!("`{addr}`: {sentence}")));
        let shown = withheld.keys().filter(|version| versions.contains(version));
        self.findings.extend(shown.map(|version| {
            let dir = mirror.place(&mirror.version_dir(addr, version));
            let finding = finding(FindingKind::WrongIndex, &dir);
            finding.because("clients see this version, although it is denied")
        }));
    }

    fn take_far_side(&mut self, checked: Result<FarSideState, MirrorError>) {
        match checked {
            Ok(state) => {
                self.notes.extend(state.notes);
                let leaving = state.leaving.iter().map(|(path, target)| {
                    let finding = finding(FindingKind::WrongIndex, path).got(target);
                    finding.because(
                        "the mirror does not have this package, so clients would leave the mirror",
                    )
                });
                self.findings.extend(leaving);
                let changed = state.changed.iter().map(|path| {
                    let finding = finding(FindingKind::Mismatch, path);
                    finding
                        .because("it differs from what `provender mirror` writes for this mirror")
                });
                self.findings.extend(changed);
                let stray = state.stray.iter().map(|path| {
                    let finding = finding(FindingKind::Stray, path);
                    finding.because("`provender mirror` did not write it")
                });
                self.findings.extend(stray);
            }
            Err(error) => self.failures.push(error.into()),
        }
    }
}

/// Verifies the modules of a mirror, `jobs` packages at once, and its settings for clients.
pub(in crate::ops) async fn verify_modules(
    store: &MirrorStore,
    depth: MirrorDepth,
    jobs: usize,
) -> Result<VerifiedModules, Diagnostic> {
    let read = store.clone();
    let (inventory, far_side) = on_blocking_pool(move || {
        let inventory = read.module_inventory()?;
        let far_side = check_far_side(&read, &inventory);
        Ok::<_, MirrorError>((inventory, far_side))
    })
    .await?;
    let (mut verified, mirror) = (VerifiedModules::default(), store.modules());
    let stray = inventory.stray.iter();
    let stray = stray.map(|path| finding(FindingKind::Stray, &mirror.place(path)));
    verified.findings.extend(stray);
    verified.findings.extend(listed(&mirror, &inventory));
    inventory.withheld.iter().for_each(|addr| verified.take_withheld(&mirror, addr));
    verified.take_far_side(far_side);
    let checks = stream::iter(checks(&inventory)).map(|check| {
        let span = check.span();
        check.run(&mirror, depth).instrument(span)
    });
    let checked: Vec<_> = checks.buffered(jobs).collect().await;
    for (name, version, result) in checked {
        match result {
            Ok(findings) => {
                let action = if findings.is_empty() { Action::Verified } else { Action::Failed };
                verified.outcomes.push(ModuleOutcome::new("", name, version.as_ref(), action));
                verified.findings.extend(findings);
            }
            Err(error) => verified.failures.push(error),
        }
    }
    Ok(verified)
}

/// One step of the verification.
enum Check {
    Module(ModuleAddr, ModuleVersion, PathBuf),
    Archive(PackagePlace, PathBuf),
    Repository(PackagePlace, PathBuf),
}

type Checked = (String, Option<ModuleVersion>, Result<Vec<Finding>, Diagnostic>);

fn checks(inventory: &ModuleInventory) -> Vec<Check> {
    let modules = inventory.modules.iter().cloned();
    let modules = modules.map(|(addr, version, dir)| Check::Module(addr, version, dir));
    let archives = inventory.archives.iter().cloned();
    let archives = archives.map(|(place, path)| Check::Archive(place, path));
    let repositories = inventory.repositories.iter().cloned();
    let repositories = repositories.map(|(place, path)| Check::Repository(place, path));
    modules.chain(archives).chain(repositories).collect()
}

impl Check {
    fn span(&self) -> Span {
        match self {
            Self::Module(addr, ..) => labelled_span(addr),
            Self::Archive(path, _) | Self::Repository(path, _) => labelled_span(path),
        }
    }

    async fn run(self, mirror: &ModuleMirror, depth: MirrorDepth) -> Checked {
        let mirror = mirror.clone();
        match self {
            Self::Module(addr, version, dir) => {
                let found = on_blocking_pool(move || of_module(&mirror, &dir)).await;
                (addr.to_string(), Some(version), Ok(found))
            }
            Self::Archive(place, path) => {
                let named = format!("archives/{place}");
                let found = on_blocking_pool(move || of_archive(&mirror, &place, &path)).await;
                (named, None, Ok(found))
            }
            Self::Repository(place, path) => {
                let found = of_repository(&mirror, &path, depth).await;
                (format!("git/{place}"), None, found)
            }
        }
    }
}

/// Compares the lists of versions with the versions that are present.
fn listed(mirror: &ModuleMirror, inventory: &ModuleInventory) -> Vec<Finding> {
    let mut findings = Vec::new();
    for (addr, path) in &inventory.lists {
        let listed = match mirror.listed(addr) {
            Ok(listed) => listed,
            Err(error) => {
                findings.push(unreadable(&mirror.place(path), &error));
                continue;
            }
        };
        let of_addr = || inventory.modules.iter().filter(|(of, _, _)| of == addr);
        for (_, version, _) in of_addr().filter(|(_, version, _)| !listed.contains(version)) {
            findings.push(finding(FindingKind::StaleIndex, &mirror.place(path)).expected(version));
        }
        for version in &listed {
            if !of_addr().any(|(_, there, _)| there == version) {
                let dir = mirror.place(&mirror.version_dir(addr, version));
                findings.push(finding(FindingKind::Missing, &dir));
            }
        }
    }
    findings
}

fn of_module(mirror: &ModuleMirror, dir: &Path) -> Vec<Finding> {
    let evidence = match mirror.evidence_in(dir) {
        Ok(evidence) => evidence,
        Err(error) => return vec![unreadable(&mirror.place(dir), &error)],
    };
    let archive = dir.join("module.zip");
    let mut findings = of_file(mirror, &archive, &evidence);
    let download = dir.join("download");
    if let Some(expected) = download_answer(&evidence) {
        findings.extend(of_text(mirror, &download, &expected));
    } else {
        let location = evidence.location.unwrap_or_default();
        let finding = finding(FindingKind::WrongIndex, &mirror.place(&download)).got(&location);
        findings.push(finding.because("a module is in the archive beside this file"));
    }
    findings
}

/// Compares an archive with its evidence, which has to be about a URL for this place.
fn of_archive(mirror: &ModuleMirror, place: &PackagePlace, path: &Path) -> Vec<Finding> {
    let evidence = match mirror.evidence_of(path) {
        Ok(evidence) => evidence,
        Err(error) => return vec![unreadable(&mirror.place(path), &error)],
    };
    let is_of = |url: &String| PackagePlace::of_archive(url).is_ok_and(|of_url| of_url == *place);
    if !evidence.sources.iter().any(is_of) {
        return vec![without_evidence(&mirror.place(path))];
    }
    let is_there = || mirror.tree().size(path).is_ok_and(|size| size.is_some());
    match evidence.location {
        Some(_) if is_there() => vec![finding(FindingKind::Stray, &mirror.place(path))],
        Some(_) => Vec::new(),
        None => of_file(mirror, path, &evidence),
    }
}

/// Compares a file with its recorded size and digest.
fn of_file(mirror: &ModuleMirror, path: &Path, evidence: &ModuleEvidence) -> Vec<Finding> {
    let (tree, place) = (mirror.tree(), mirror.place(path));
    let Some(KeptFile { sha256, size }) = evidence.file else {
        return vec![without_evidence(&place)];
    };
    let found = match tree.size(path) {
        Ok(Some(found)) => found,
        Ok(None) => return vec![finding(FindingKind::Missing, &place).expected(&sha256)],
        Err(error) => return vec![unreadable(&place, &error.into())],
    };
    if found != size {
        let got = format!("{found} bytes");
        let expected = format!("{size} bytes");
        return vec![finding(FindingKind::Mismatch, &place).got(&got).expected(&expected)];
    }
    match tree.fetch(path).and_then(|file| disk::sha256(&file)) {
        Ok(got) if got == sha256 => Vec::new(),
        Ok(got) => vec![finding(FindingKind::Mismatch, &place).got(&got).expected(&sha256)],
        Err(error) => vec![unreadable(&place, &error.into())],
    }
}

/// Checks a small file that has to contain exactly this text.
fn of_text(mirror: &ModuleMirror, path: &Path, expected: &str) -> Option<Finding> {
    let (tree, place) = (mirror.tree(), mirror.place(path));
    if !tree.size(path).is_ok_and(|size| size.is_some()) {
        return Some(finding(FindingKind::Missing, &place));
    }
    let cap = expected.len() as u64 + 4096;
    let bytes = tree.read(path, cap).ok().flatten().unwrap_or_default();
    let got = String::from_utf8_lossy(&bytes);
    let problem = || {
        let found = finding(FindingKind::WrongIndex, &place);
        found.got(&got.trim_end()).expected(expected.trim_end())
    };
    (got != expected).then(problem)
}

async fn of_repository(
    mirror: &ModuleMirror,
    dir: &Path,
    depth: MirrorDepth,
) -> Result<Vec<Finding>, Diagnostic> {
    let served = ServedRepository::new(mirror.tree(), dir);
    let faults = GitProgram::default().examine(&served, depth == MirrorDepth::Contents).await;
    let faults =
        faults.with_context(|| format!("cannot mirror `{}`", mirror.place(dir).display()))?;
    let finding = |kind, path: &Path| finding(kind, &mirror.place(path));
    let findings = faults.into_iter().map(|fault| match fault {
        RepositoryFault::Damaged(words) => finding(FindingKind::Damaged, dir).because(words),
        RepositoryFault::Missing(path) => finding(FindingKind::Missing, &path),
        RepositoryFault::Changed(path) => finding(FindingKind::StaleIndex, &path)
            .because("it does not match the packs, branches and tags of the repository"),
        RepositoryFault::Stray(path) => finding(FindingKind::Stray, &path),
    });
    Ok(findings.collect())
}

fn finding(kind: FindingKind, path: &Path) -> Finding {
    Finding::new(kind, Subject::default()).at(path)
}

fn without_evidence(path: &Path) -> Finding {
    finding(FindingKind::Incomparable, path).because("there is no evidence for it")
}

fn unreadable(path: &Path, error: &MirrorError) -> Finding {
    finding(FindingKind::Unreadable, path).got(&with_causes(error))
}
