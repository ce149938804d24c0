//! Computes the hashes of the packages in a mirror: many files at once, the largest first,
//! streaming.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use futures_util::{StreamExt, stream};
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::Semaphore;

use crate::address::PackageId;
use crate::archive::{ArchiveError, DirectoryHashError, PackageContents, hash_directory, inspect};
use crate::diagnostic::{Classify, Diagnostic, ExitCode, with_causes};
use crate::fs;
use crate::fs::{FileFingerprint, TreeFile, run_blocking};
use crate::hash::{PackageHash, Sha256Digest};
use crate::provider::PackageError;
use crate::report::{package_error, package_span};

/// What an earlier look at the same mirror has computed. It holds as long as a file does not change.
#[derive(Debug, Clone, Default)]
pub struct ArchiveHashCache(Arc<Mutex<BTreeMap<HashJob, (FileFingerprint, ComputedHashes)>>>);

/// What to compute for a package.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum HashJob {
    /// The digest of an archive.
    Digest(TreeFile),
    /// The digest of an archive, and the hashes of its contents.
    Contents(TreeFile),
    /// The `h1` hash of an unpacked package.
    Directory(TreeFile),
    /// The `h1` hash of a package in a second place, packed or unpacked.
    Elsewhere(TreeFile),
}

/// What was computed for one package.
#[derive(Debug, Clone, Default)]
pub(crate) struct ComputedHashes {
    /// Digest of the archive.
    pub(crate) digest: Option<Sha256Digest>,
    /// The hashes of the archive's contents, or why it is not a valid package.
    pub(crate) contents: Option<Result<PackageContents, String>>,
    /// The `h1` hash of the unpacked package, or why it has none.
    pub(crate) directory: Option<Result<PackageHash, String>>,
    /// The same for packages in other places.
    pub(crate) elsewhere: BTreeMap<PathBuf, Result<PackageHash, String>>,
}

/// The facts about all packages, and the errors.
#[derive(Debug, Default)]
pub(crate) struct HashResults {
    pub(crate) facts: BTreeMap<PackageId, ComputedHashes>,
    pub(crate) failures: Vec<Diagnostic>,
    /// The packages that could not be read.
    pub(crate) unread: BTreeSet<PackageId>,
}

/// Answers all questions, the largest files first, with at most `jobs` tasks and as many as `permits`
/// allows.
pub(crate) async fn compute_hashes(
    questions: Vec<(PackageId, HashJob)>,
    known: &ArchiveHashCache,
    jobs: usize,
    permits: &Semaphore,
) -> HashResults {
    let mut sized: Vec<(u64, PackageId, HashJob)> =
        questions.into_iter().map(|(id, question)| (question.size(), id, question)).collect();
    sized.sort_by_key(|(size, ..)| std::cmp::Reverse(*size));
    let mut responses = stream::iter(sized)
        .map(|(_, id, question)| async move {
            let _hand = permits.acquire().await;
            let known = known.clone();
            run_blocking(move || {
                let response = package_span(&id).in_scope(|| known.get_or_compute(question, &id));
                (id, response)
            })
            .await
        })
        .buffer_unordered(jobs);
    let mut all = HashResults::default();
    while let Some((id, response)) = responses.next().await {
        match response {
            Ok(facts) => all.facts.entry(id).or_default().add(facts),
            Err(failure) => {
                let failure = package_error("verify", &id, failure);
                all.failures.push(failure);
                all.unread.insert(id);
            }
        }
    }
    all
}

impl ArchiveHashCache {
    fn get_or_compute(
        &self,
        question: HashJob,
        id: &PackageId,
    ) -> Result<ComputedHashes, PackageError> {
        let path = match &question {
            HashJob::Digest(file) | HashJob::Contents(file) => file.local_path(),
            HashJob::Directory(_) | HashJob::Elsewhere(_) => None,
        };
        // Links have no stamp.
        let Some(stamp) = path.and_then(|path| FileFingerprint::read(&path).ok()) else {
            return question.run(id);
        };
        if let Some((_, facts)) = self.all().get(&question).filter(|(of, _)| *of == stamp) {
            return Ok(facts.clone());
        }
        let facts = question.clone().run(id)?;
        self.all().insert(question, (stamp, facts.clone()));
        Ok(facts)
    }

    fn all(&self) -> MutexGuard<'_, BTreeMap<HashJob, (FileFingerprint, ComputedHashes)>> {
        self.0.lock()
    }
}

impl HashJob {
    fn size(&self) -> u64 {
        match self {
            Self::Digest(file) | Self::Contents(file) | Self::Elsewhere(file) => {
                file.size().unwrap_or_default()
            }
            // Unpacked files are usually larger than archives.
            Self::Directory(_) => u64::MAX,
        }
    }

    fn run(self, id: &PackageId) -> Result<ComputedHashes, PackageError> {
        let mut facts = ComputedHashes::default();
        match self {
            Self::Digest(file) => facts.digest = Some(fs::sha256_file(&file.fetch()?)?),
            Self::Contents(file) => {
                let archive = file.fetch()?;
                facts.digest = Some(fs::sha256_file(&archive)?);
                facts.contents = Some(contents(&archive, id.addr.ty())?);
            }
            Self::Directory(file) => facts.directory = Some(directory(&file.fetch()?)?),
            Self::Elsewhere(file) => {
                let package = file.fetch()?;
                let h1 = if package.is_dir() {
                    directory(&package)?
                } else {
                    contents(&package, id.addr.ty())?.map(|it| it.h1_directory)
                };
                facts.elsewhere.insert(file.path().to_owned(), h1);
            }
        }
        Ok(facts)
    }
}

impl ComputedHashes {
    fn add(&mut self, other: Self) {
        self.digest = other.digest.or(self.digest);
        if other.contents.is_some() {
            self.contents = other.contents;
        }
        if other.directory.is_some() {
            self.directory = other.directory;
        }
        self.elsewhere.extend(other.elsewhere);
    }
}

/// An invalid archive is a result. An unreadable one is an error.
fn contents(path: &Path, ty: &str) -> Result<Result<PackageContents, String>, ArchiveError> {
    match inspect(path, ty) {
        Ok(contents) => Ok(Ok(contents)),
        Err(error) if error.exit_code() == ExitCode::Verification => Ok(Err(with_causes(&error))),
        Err(error) => Err(error),
    }
}

fn directory(path: &Path) -> Result<Result<PackageHash, String>, DirectoryHashError> {
    // The target of a link could be exchanged after this check.
    if let Err(error) = fs::fingerprint_files(path) {
        return Ok(Err(format!("`{}`: {}", error.path.display(), error.source)));
    }
    match hash_directory(path) {
        Ok(h1) => Ok(Ok(h1)),
        Err(error) if error.exit_code() == ExitCode::Verification => Ok(Err(with_causes(&error))),
        Err(error) => Err(error),
    }
}
