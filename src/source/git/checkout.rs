//! Writing the files of a repository and its submodules into a directory.
//!
//! The repository may be untrusted. Attacks and answers:
//! - *Repeated trees that turn a few kilobytes into millions of files*: files are counted before
//!   the first one is written.
//! - *Attributes that make git write many times what is stored* (`ident`, `working-tree-encoding`):
//!   they apply as for the tools, so files are also counted while git writes them.
//! - *A submodule in place of a link or a directory of the repository*: only a commit entry counts
//!   as a submodule, and links are not followed on the way to its directory.
//! - *A submodule that refers to the local disk, or to another host by `../`*: refused, see
//!   `source`.
//! - *Endless submodules*: their depth and number are limited.

use std::path::Path;
use std::pin::pin;
use std::time::Duration;

use super::command::Workspace;
use super::lfs::warn_of_pointers;
use super::repository::{Repository, exact};
use super::source::GitSource;
use crate::address::OutsidePackage;
use crate::disk::{self, DiskError, RootedPath, SafePath, on_blocking_pool};
use crate::document::CommitId;
use crate::failure::ExitCode;
use crate::package::{ModuleLimits, are_within};
use crate::source::ModuleFetchError;

/// The maximum nesting depth of submodules.
const DEEPEST: usize = 10;
/// The maximum number of submodules in a package.
const MOST: usize = 1000;
/// No system has longer paths.
const LONGEST_PATH: usize = 4096;
/// Where a common filter (git-lfs) stores its downloads, below a repository.
const FETCHED_BY_FILTER: &str = "lfs";
/// How often to check what git has written.
const LOOK_AGAIN: Duration = Duration::from_millis(100);

/// A directory that receives the files of a repository and then those of its submodules.
#[derive(Debug)]
pub struct Checkout {
    dest: RootedPath,
    count: Count,
    open: Vec<CheckoutPart>,
    parts: usize,
}

/// A repository that still has to be checked out.
#[derive(Debug, Clone)]
pub struct CheckoutPart {
    /// The repository and the wanted commit.
    pub source: GitSource,
    /// The directory of a submodule; `None` for the main repository.
    place: Option<String>,
    depth: usize,
}

impl CheckoutPart {
    /// The part for the main repository.
    pub fn of(source: GitSource) -> Self {
        Self { source, place: None, depth: 0 }
    }

    pub fn is_submodule(&self) -> bool {
        self.place.is_some()
    }
}

/// The totals for all parts.
#[derive(Debug)]
struct Count {
    limits: ModuleLimits,
    entries: usize,
    bytes: u64,
}

impl Checkout {
    /// Starts with the repository of `source`, to be written to the empty directory `dest`.
    pub fn new(source: GitSource, dest: &RootedPath, limits: ModuleLimits) -> Self {
        Self {
            dest: dest.to_owned(),
            count: Count::new(limits),
            open: vec![CheckoutPart::of(source)],
            parts: 0,
        }
    }

    /// The next part. The caller has to find its repository and commit.
    pub fn next_part(&mut self) -> Option<CheckoutPart> {
        self.open.pop()
    }

    pub async fn fill(
        &mut self,
        part: CheckoutPart,
        repository: Repository,
        commit: &CommitId,
    ) -> Result<(), ModuleFetchError> {
        let Tree { submodules, has_names, .. } =
            Tree::read(&repository, commit, &mut self.count).await?;
        let dir = self.directory_of(part.place.clone()).await?;
        self.write(&repository.workspace, dir.unchecked(), &commit.to_string()).await?;
        if repository.workspace.lfs.is_empty() {
            warn_of_pointers(&part.source, dir.unchecked());
        }
        if has_names && !submodules.is_empty() {
            let described = repository.submodules_in(dir.unchecked()).await?;
            for (path, commit) in submodules {
                if let Some(url) = described.url_of(&path)? {
                    let source = part.source.submodule(url, &commit)?;
                    self.open_part(&part, &path, source)?;
                }
            }
        }
        repository.remove().await;
        Ok(())
    }

    /// Lets git write files to `dir`, and stops it if there are too many.
    async fn write(
        &self,
        workspace: &Workspace,
        dir: &Path,
        commit: &str,
    ) -> Result<(), ModuleFetchError> {
        let mut writing = pin!(workspace.write_files(dir, commit));
        loop {
            let written = tokio::time::timeout(LOOK_AGAIN, &mut writing).await;
            let fetched = workspace.repository().join(FETCHED_BY_FILTER);
            let (dirs, limits) = ([self.dest.clone(), fetched], self.count.limits);
            let is_within = move || dirs.iter().all(|dir| are_within(dir.unchecked(), limits));
            if !on_blocking_pool(is_within).await {
                return Err(too_large(limits));
            }
            if let Ok(written) = written {
                return written;
            }
        }
    }

    fn open_part(
        &mut self,
        above: &CheckoutPart,
        path: &str,
        source: GitSource,
    ) -> Result<(), ModuleFetchError> {
        self.parts += 1;
        if self.parts > MOST || above.depth == DEEPEST {
            let error =
                format!("the repository exceeds {MOST} submodules or {DEEPEST} levels of nesting");
            return Err(ExitCode::Verification.error(error).into());
        }
        let place = match &above.place {
            Some(above) => format!("{above}/{path}"),
            None => path.to_owned(),
        };
        self.open.push(CheckoutPart { source, place: Some(place), depth: above.depth + 1 });
        Ok(())
    }

    /// The directory for a part. Git created it empty for a submodule.
    async fn directory_of(&self, place: Option<String>) -> Result<RootedPath, ModuleFetchError> {
        let Some(place) = place else {
            return Ok(self.dest.clone());
        };
        let outside = || ModuleFetchError::from(OutsidePackage(place.clone()));
        let path: SafePath = place.parse().map_err(|_| outside())?;
        let dir = self.dest.join(path.under(Path::new("")));
        let prepared = on_blocking_pool(move || {
            let is_free = !dir.is_there()? || disk::is_free_for_dir(dir.unchecked())?;
            disk::create_dir_all(&dir)?;
            Ok::<_, DiskError>((dir, is_free))
        });
        match prepared.await? {
            (dir, true) => Ok(dir),
            (_, false) => Err(outside()),
        }
    }
}

/// The entries of a commit, as listed by `git ls-tree -l -z`.
struct Tree<'c> {
    count: &'c mut Count,
    /// An incomplete entry from the last piece.
    rest: Vec<u8>,
    submodules: Vec<(String, CommitId)>,
    /// Whether there is a file `.gitmodules`.
    has_names: bool,
}

impl<'c> Tree<'c> {
    fn new(count: &'c mut Count) -> Self {
        Self { count, rest: Vec::new(), submodules: Vec::new(), has_names: false }
    }

    /// Fails as soon as the entries exceed the limits.
    async fn read(
        repository: &Repository,
        commit: &CommitId,
        count: &'c mut Count,
    ) -> Result<Self, ModuleFetchError> {
        let mut tree = Self::new(count);
        let list = ["ls-tree", "-r", "-t", "-l", "-z", "--full-tree", &commit.to_string()];
        repository.workspace.stream(&list, &mut |piece: &[u8]| tree.take(piece)).await?;
        Ok(tree)
    }

    fn take(&mut self, piece: &[u8]) -> Result<(), ModuleFetchError> {
        let mut parts = piece.split(|byte| *byte == 0).peekable();
        while let Some(part) = parts.next() {
            self.rest.extend_from_slice(part);
            if self.rest.len() > 2 * LONGEST_PATH {
                return Err(ModuleFetchError::bad_git_source(
                    "it has a file whose path is too long",
                ));
            }
            if parts.peek().is_some() {
                let entry = std::mem::take(&mut self.rest);
                self.entry(&entry)?;
            }
        }
        Ok(())
    }

    /// Parses `MODE TYPE OBJECT SIZE<tab>PATH`.
    fn entry(&mut self, bytes: &[u8]) -> Result<(), ModuleFetchError> {
        let entry = &*String::from_utf8_lossy(bytes);
        let (head, path) = entry.split_once('\t').unwrap_or((entry, ""));
        if path.split('/').count() > ModuleLimits::DEPTH {
            return Err(ModuleFetchError::bad_git_source(
                "it has a file with too many parent directories",
            ));
        }
        self.has_names |= path == ".gitmodules" && head.starts_with("100");
        let mut words = head.split_whitespace().skip(1);
        let (kind, object, size) = (words.next(), words.next(), words.next());
        self.count.add(size.and_then(|size| size.parse().ok()))?;
        if let (Some("commit"), Some(Ok(commit))) = (kind, object.map(str::parse)) {
            exact(bytes)?;
            self.submodules.push((path.to_owned(), commit));
        }
        Ok(())
    }
}

impl Count {
    fn new(limits: ModuleLimits) -> Self {
        Self { limits, entries: 0, bytes: 0 }
    }

    fn add(&mut self, bytes: Option<u64>) -> Result<(), ModuleFetchError> {
        self.entries += 1;
        self.bytes = self.bytes.saturating_add(bytes.unwrap_or_default());
        let limits = self.limits;
        if self.entries > limits.entries || self.bytes > limits.bytes {
            return Err(too_large(limits));
        }
        Ok(())
    }
}

fn too_large(limits: ModuleLimits) -> ModuleFetchError {
    let ModuleLimits { entries, bytes } = limits;
    let message =
        format!("the repository exceeds {entries} files and directories or {bytes} bytes");
    ExitCode::Verification.error(message).into()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::source::git::command::{GitProgram, Input, Reach};

    const COMMIT: &str = "1111111111111111111111111111111111111111";

    fn submodules(pieces: &[&str], limits: ModuleLimits) -> Option<Vec<(String, CommitId)>> {
        let mut count = Count::new(limits);
        let mut tree = Tree::new(&mut count);
        pieces.iter().try_for_each(|piece| tree.take(piece.as_bytes())).ok()?;
        Some(tree.submodules)
    }

    #[test]
    fn only_the_path_of_a_submodule_has_to_be_text() {
        for (kind, is_taken) in [("100644 blob", true), ("160000 commit", false)] {
            let entry = [format!("{kind} {COMMIT} 1\t").as_bytes(), b"s\xff\0"].concat();
            let mut count = Count::new(ModuleLimits::default());
            assert_eq!(Tree::new(&mut count).take(&entry).is_ok(), is_taken, "{kind}");
        }
    }

    #[test]
    fn entries_are_counted_wherever_the_output_is_cut() {
        let text = format!(
            "100644 blob {COMMIT}      12\ta\0160000 commit {COMMIT}       -\tx/y z\0040000 tree {COMMIT}       -\td\0"
        );
        let limits = |entries, bytes| ModuleLimits { bytes, entries };
        let expected = vec![("x/y z".to_owned(), COMMIT.parse().unwrap())];
        for cut in 0..text.len() {
            let (head, tail) = text.split_at(cut);
            let found = submodules(&[head, tail], limits(3, 12));
            assert_eq!(found, Some(expected.clone()), "{cut}");
        }
        assert_eq!(submodules(&[&text], limits(2, 12)), None);
        assert_eq!(submodules(&[&text], limits(3, 11)), None);
        let deep = format!("100644 blob {COMMIT} 1\t{}x\0", "d/".repeat(100));
        assert_eq!(submodules(&[&deep], limits(3, 12)), None);
        let long = format!("100644 blob {COMMIT} 1\t{}", "x".repeat(9000));
        assert_eq!(submodules(&[&long], limits(3, 12)), None);
    }

    /// A repository with one text file, to which the attributes apply, and its commit.
    async fn repository(attributes: &str, text: &str) -> (Repository, CommitId) {
        let workspace = GitProgram::default().workspace(None).await.unwrap();

        let git = async |arguments: &[&str], input| {
            let output = workspace.git(Reach::Local, arguments, input).await.unwrap();
            String::from_utf8(output).unwrap()
        };
        git(&["init", "--quiet", "--template="], Input::Nothing).await;
        let file = |name: &str, text: &str| {
            format!("M 100644 inline {name}\ndata {}\n{text}\n", text.len())
        };
        let commit = "commit refs/heads/main\ncommitter t <t@example.test> 0 +0000\ndata 0\n";
        let files = file(".gitattributes", attributes) + &file("main.tf", text);
        let import = Input::of(format!("{commit}{files}"));
        git(&["fast-import", "--quiet"], import).await;
        let commit = git(&["rev-parse", "refs/heads/main"], Input::Nothing).await;
        let commit = commit.trim().parse().unwrap();
        let head = None;
        (Repository { workspace, head, mirrored: BTreeSet::new() }, commit)
    }

    #[tokio::test]
    async fn attributes_by_which_git_writes_more_than_is_stored_are_within_the_limits() {
        let text = "$Id$\n".repeat(100);
        for (attributes, is_refused) in [
            ("", false),
            ("* ident", true),
            ("* working-tree-encoding=UTF-32", true),
            ("* text eol=crlf", true),
        ] {
            let (repository, commit) = repository(attributes, &text).await;
            let root = tempfile::tempdir().unwrap();
            let limits =
                ModuleLimits { bytes: (text.len() + 50) as u64, ..ModuleLimits::default() };
            let source = GitSource::parse("https://h.example/a.git").unwrap();
            let mut checkout = Checkout::new(source, &RootedPath::new(root.path()), limits);
            let part = checkout.next_part().unwrap();
            let filled = checkout.fill(part, repository, &commit).await;
            let is_too_large = filled
                .as_ref()
                .is_err_and(|it| it.to_string().starts_with("the repository exceeds"));
            assert_eq!(is_too_large, is_refused, "{attributes}: {filled:?}");
        }
    }
}
