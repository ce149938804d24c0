//! `verify --mirror` for the modules of a mirror: compares files with their evidence, and lists
//! with the modules that are present. Repositories are checked with git's own hashes.

use std::path::{Path, PathBuf};

use futures_util::{StreamExt, stream};
use tracing::{Instrument, Span};

use crate::address::ModuleAddr;
use crate::diagnostic::{Diagnostic, ResultExt, with_causes};
use crate::fs;
use crate::fs::run_blocking;
use crate::git::GitClient;
use crate::mirror::format::{ModuleCatalogEntry, StoredFile, describe_yanked};
use crate::mirror::git::{RepositoryFinding, ServedRepository};
use crate::mirror::modules::{ClientConfigDiff, check_client_config};
use crate::mirror::package_path::MirrorPackagePath;
use crate::mirror::providers::VerifyDepth;
use crate::mirror::store::{
    MirrorError, MirrorStore, ModuleInventory, ModuleMirror, download_response,
};
use crate::report::{Action, Finding, FindingKind, FindingSubject, ModuleOutcome, labelled_span};
use crate::version::ModuleVersion;

/// The results for the modules of a mirror.
#[derive(Debug, Default)]
pub(crate) struct VerifiedModules {
    /// One entry for each package, either verified or failed.
    pub(crate) outcomes: Vec<ModuleOutcome>,
    pub(crate) findings: Vec<Finding>,
    /// Errors that prevented a check.
    pub(crate) failures: Vec<Diagnostic>,
    /// Where the files in `client` send the tools, and which versions are denied.
    pub(crate) notes: Vec<String>,
}

impl VerifiedModules {
    /// Reports the denied versions of a module, and those that clients still see.
    fn add_yanked(&mut self, mirror: &ModuleMirror, addr: &ModuleAddr) {
        let dir = mirror.display_path(&mirror.module_dir(addr));
        let read = || Ok((mirror.yanked(addr)?, mirror.versions(addr)?));
        let (yanked, versions) = match read() {
            Ok(read) => read,
            Err(error) => return self.findings.push(unreadable(&dir, &error)),
        };
        let sentences = describe_yanked(&yanked).into_iter();
        self.notes.extend(sentences.map(|sentence| format!("`{addr}`: {sentence}")));
        let shown = yanked.keys().filter(|version| versions.contains(version));
        self.findings.extend(shown.map(|version| {
            let dir = mirror.display_path(&mirror.version_dir(addr, version));
            let finding = finding(FindingKind::WrongIndex, &dir);
            finding.because("clients see this version, although it is denied")
        }));
    }

    fn add_client_config(&mut self, checked: Result<ClientConfigDiff, MirrorError>) {
        match checked {
            Ok(state) => {
                self.notes.extend(state.notes);
                let leaving = state.leaving.iter().map(|(path, target)| {
                    let finding = finding(FindingKind::WrongIndex, path).actual(target);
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
                    let finding = finding(FindingKind::UnexpectedFile, path);
                    finding.because("`provender mirror` did not write it")
                });
                self.findings.extend(stray);
            }
            Err(error) => self.failures.push(error.into()),
        }
    }
}

/// Verifies the modules of a mirror, `jobs` packages at once, and its settings for clients.
pub(crate) async fn verify_modules(
    store: &MirrorStore,
    depth: VerifyDepth,
    jobs: usize,
) -> Result<VerifiedModules, Diagnostic> {
    let read = store.clone();
    let (inventory, client_config) = run_blocking(move || {
        let inventory = read.module_inventory()?;
        let client_config = check_client_config(&read, &inventory);
        Ok::<_, MirrorError>((inventory, client_config))
    })
    .await?;
    let (mut verified, mirror) = (VerifiedModules::default(), store.modules());
    let stray = inventory.stray.iter();
    let stray = stray.map(|path| finding(FindingKind::UnexpectedFile, &mirror.display_path(path)));
    verified.findings.extend(stray);
    verified.findings.extend(listed(&mirror, &inventory));
    inventory.yanked.iter().for_each(|addr| verified.add_yanked(&mirror, addr));
    verified.add_client_config(client_config);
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
    Archive(MirrorPackagePath, PathBuf),
    Repository(MirrorPackagePath, PathBuf),
}

type Checked = (String, Option<ModuleVersion>, Result<Vec<Finding>, Diagnostic>);

fn checks(inventory: &ModuleInventory) -> Vec<Check> {
    let modules = inventory.modules.iter().cloned();
    let modules = modules.map(|(addr, version, dir)| Check::Module(addr, version, dir));
    let archives = inventory.archives.iter().cloned();
    let archives = archives.map(|(display_path, path)| Check::Archive(display_path, path));
    let repositories = inventory.repositories.iter().cloned();
    let repositories =
        repositories.map(|(display_path, path)| Check::Repository(display_path, path));
    modules.chain(archives).chain(repositories).collect()
}

impl Check {
    fn span(&self) -> Span {
        match self {
            Self::Module(addr, ..) => labelled_span(addr),
            Self::Archive(path, _) | Self::Repository(path, _) => labelled_span(path),
        }
    }

    async fn run(self, mirror: &ModuleMirror, depth: VerifyDepth) -> Checked {
        let mirror = mirror.clone();
        match self {
            Self::Module(addr, version, dir) => {
                let found = run_blocking(move || of_module(&mirror, &dir)).await;
                (addr.to_string(), Some(version), Ok(found))
            }
            Self::Archive(display_path, path) => {
                let named = format!("archives/{display_path}");
                let found = run_blocking(move || of_archive(&mirror, &display_path, &path)).await;
                (named, None, Ok(found))
            }
            Self::Repository(display_path, path) => {
                let found = of_repository(&mirror, &path, depth).await;
                (format!("git/{display_path}"), None, found)
            }
        }
    }
}

/// Compares the lists of versions with the versions that are present.
fn listed(mirror: &ModuleMirror, inventory: &ModuleInventory) -> Vec<Finding> {
    let mut findings = Vec::new();
    for (addr, path) in &inventory.lists {
        let listed = match mirror.listed_versions(addr) {
            Ok(listed) => listed,
            Err(error) => {
                findings.push(unreadable(&mirror.display_path(path), &error));
                continue;
            }
        };
        let of_addr = || inventory.modules.iter().filter(|(of, _, _)| of == addr);
        for (_, version, _) in of_addr().filter(|(_, version, _)| !listed.contains(version)) {
            findings.push(
                finding(FindingKind::StaleIndex, &mirror.display_path(path)).expected(version),
            );
        }
        for version in &listed {
            if !of_addr().any(|(_, there, _)| there == version) {
                let dir = mirror.display_path(&mirror.version_dir(addr, version));
                findings.push(finding(FindingKind::Missing, &dir));
            }
        }
    }
    findings
}

fn of_module(mirror: &ModuleMirror, dir: &Path) -> Vec<Finding> {
    let catalog_entry = match mirror.read_dir_entry(dir) {
        Ok(catalog_entry) => catalog_entry,
        Err(error) => return vec![unreadable(&mirror.display_path(dir), &error)],
    };
    let archive = dir.join("module.zip");
    let mut findings = of_file(mirror, &archive, &catalog_entry);
    let download = dir.join("download");
    if let Some(expected) = download_response(&catalog_entry) {
        findings.extend(of_text(mirror, &download, &expected));
    } else {
        let location = catalog_entry.location.unwrap_or_default();
        let finding =
            finding(FindingKind::WrongIndex, &mirror.display_path(&download)).actual(&location);
        findings.push(finding.because("a module is in the archive beside this file"));
    }
    findings
}

/// Compares an archive with its evidence, which has to be about a URL for this place.
fn of_archive(
    mirror: &ModuleMirror,
    display_path: &MirrorPackagePath,
    path: &Path,
) -> Vec<Finding> {
    let catalog_entry = match mirror.read_archive_entry(path) {
        Ok(catalog_entry) => catalog_entry,
        Err(error) => return vec![unreadable(&mirror.display_path(path), &error)],
    };
    let is_of = |url: &String| {
        MirrorPackagePath::for_archive(url).is_ok_and(|of_url| of_url == *display_path)
    };
    if !catalog_entry.sources.iter().any(is_of) {
        return vec![missing_entry_finding(&mirror.display_path(path))];
    }
    let is_there = || mirror.tree().size(path).is_ok_and(|size| size.is_some());
    match catalog_entry.location {
        Some(_) if is_there() => {
            vec![finding(FindingKind::UnexpectedFile, &mirror.display_path(path))]
        }
        Some(_) => Vec::new(),
        None => of_file(mirror, path, &catalog_entry),
    }
}

/// Compares a file with its recorded size and digest.
fn of_file(mirror: &ModuleMirror, path: &Path, catalog_entry: &ModuleCatalogEntry) -> Vec<Finding> {
    let (tree, display_path) = (mirror.tree(), mirror.display_path(path));
    let Some(StoredFile { sha256, size }) = catalog_entry.file else {
        return vec![missing_entry_finding(&display_path)];
    };
    let found = match tree.size(path) {
        Ok(Some(found)) => found,
        Ok(None) => return vec![finding(FindingKind::Missing, &display_path).expected(&sha256)],
        Err(error) => return vec![unreadable(&display_path, &error.into())],
    };
    if found != size {
        let got = format!("{found} bytes");
        let expected = format!("{size} bytes");
        return vec![
            finding(FindingKind::Mismatch, &display_path).actual(&got).expected(&expected),
        ];
    }
    match tree.fetch(path).and_then(|file| fs::sha256_file(&file)) {
        Ok(got) if got == sha256 => Vec::new(),
        Ok(got) => {
            vec![finding(FindingKind::Mismatch, &display_path).actual(&got).expected(&sha256)]
        }
        Err(error) => vec![unreadable(&display_path, &error.into())],
    }
}

/// Checks a small file that has to contain exactly this text.
fn of_text(mirror: &ModuleMirror, path: &Path, expected: &str) -> Option<Finding> {
    let (tree, display_path) = (mirror.tree(), mirror.display_path(path));
    if !tree.size(path).is_ok_and(|size| size.is_some()) {
        return Some(finding(FindingKind::Missing, &display_path));
    }
    let cap = expected.len() as u64 + 4096;
    let bytes = tree.read(path, cap).ok().flatten().unwrap_or_default();
    let got = String::from_utf8_lossy(&bytes);
    let problem = || {
        let found = finding(FindingKind::WrongIndex, &display_path);
        found.actual(&got.trim_end()).expected(expected.trim_end())
    };
    (got != expected).then(problem)
}

async fn of_repository(
    mirror: &ModuleMirror,
    dir: &Path,
    depth: VerifyDepth,
) -> Result<Vec<Finding>, Diagnostic> {
    let served = ServedRepository::new(mirror.tree(), dir);
    let faults =
        GitClient::default().verify_mirrored(&served, depth == VerifyDepth::Contents).await;
    let faults = faults
        .with_context(|| format!("cannot mirror `{}`", mirror.display_path(dir).display()))?;
    let finding = |kind, path: &Path| finding(kind, &mirror.display_path(path));
    let findings = faults.into_iter().map(|fault| match fault {
        RepositoryFinding::Damaged(words) => finding(FindingKind::Damaged, dir).because(words),
        RepositoryFinding::Missing(path) => finding(FindingKind::Missing, &path),
        RepositoryFinding::Changed(path) => finding(FindingKind::StaleIndex, &path)
            .because("it does not match the packs, branches and tags of the repository"),
        RepositoryFinding::Stray(path) => finding(FindingKind::UnexpectedFile, &path),
    });
    Ok(findings.collect())
}

fn finding(kind: FindingKind, path: &Path) -> Finding {
    Finding::new(kind, FindingSubject::default()).at(path)
}

fn missing_entry_finding(path: &Path) -> Finding {
    finding(FindingKind::Incomparable, path).because("there is no evidence for it")
}

fn unreadable(path: &Path, error: &MirrorError) -> Finding {
    finding(FindingKind::Unreadable, path).actual(&with_causes(error))
}
