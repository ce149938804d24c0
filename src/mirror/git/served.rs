//! A mirrored repository: plain files for web servers (facts/modules 6.1, 6.3).
//!
//! ```text
//! HEAD, config, packed-refs        read by git
//! info/refs, objects/info/packs    the lists that clients request from web servers
//! objects/pack/pack-*.pack, .idx   all objects
//! changes/ID                       only in buckets, see `changes`
//! evidence.json                    used only by the mirror
//! ```
//!
//! Packs are written first and the list of branches and tags last, each atomically. If a run is
//! killed, the repository has either the old or the new state.
//!
//! A mirror may come from an untrusted place, so git never works in it. Only the packs and the list
//! of names are read, git hashes all objects in the packs again, and everything else is compared
//! with what would be written.

use std::collections::BTreeSet;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use crate::fs;
use crate::fs::{DiskError, FileTree, RootedPath, TempDir, TempFile, run_blocking};
use crate::git::{
    CommandKind, GitClient, GitError, GitInput, GitRepository, Refs, bare_config, is_dir, is_file,
    is_pack, pack_names, parse_head,
};
use crate::mirror::git::changes::{CHANGES, next_name, parse_number};

const PACKS: &str = "objects/pack";
/// The names that git reads. Without this file, the repository does not exist.
const NAMES: &str = "packed-refs";
/// The same names for clients of web servers.
const REFS_LIST: &str = "info/refs";
/// The packs for clients of web servers.
const PACKS_LIST: &str = "objects/info/packs";
const HEAD: &str = "HEAD";
/// What the mirror knows about the repository.
const CATALOG_ENTRY_NAME: &str = "evidence.json";
/// The directories of a repository. Git does not recognise one without `refs`.
const DIRECTORIES: [&str; 5] = ["info", "objects", "objects/info", PACKS, "refs"];
/// A list of names has a few megabytes.
const LIST_CAP: u64 = 256 << 20;

/// A repository in a mirror.
#[derive(Debug, Clone)]
pub struct ServedRepository {
    tree: Arc<dyn FileTree>,
    /// From the root of the tree.
    dir: PathBuf,
}

impl ServedRepository {
    pub fn new(tree: &Arc<dyn FileTree>, dir: impl Into<PathBuf>) -> Self {
        Self { tree: Arc::clone(tree), dir: dir.into() }
    }

    /// Whether the lists for web servers have exactly these branches and tags, and all packs.
    pub(crate) async fn lists_match(&self, refs: &Refs) -> bool {
        let (served, text) = (self.clone(), refs.render_info_refs());
        run_blocking(move || {
            let packs = served.packs().map(|packs| packs_list(&packs));
            served.has_text(REFS_LIST, &text)
                && packs.is_ok_and(|packs| served.has_text(PACKS_LIST, &packs))
        })
        .await
    }

    /// Whether clients of web servers get other names or packs than the repository has.
    pub async fn has_wrong_lists(&self) -> Result<bool, DiskError> {
        Ok(match self.refs().await? {
            Some(refs) => !self.lists_match(&refs).await,
            None => false,
        })
    }

    /// The branches and tags; `None` if there is no list of them.
    pub(crate) async fn refs(&self) -> Result<Option<Refs>, DiskError> {
        let served = self.clone();
        run_blocking(move || served.read_refs()).await
    }

    /// Like [`Self::refs`], with what other processes have just changed.
    pub(crate) async fn reload_refs(&self) -> Result<Option<Refs>, DiskError> {
        let served = self.clone();
        run_blocking(move || {
            served.invalidate()?;
            served.read_refs()
        })
        .await
    }

    /// The paths of all files.
    pub(crate) async fn files(&self) -> Result<BTreeSet<PathBuf>, DiskError> {
        let served = self.clone();
        run_blocking(move || Ok(served.tree.files(&served.dir)?.into_iter().collect())).await
    }

    fn invalidate(&self) -> Result<(), DiskError> {
        self.tree.invalidate(&self.dir);
        self.tree.prefetch(&self.dir)
    }

    fn read_refs(&self) -> Result<Option<Refs>, DiskError> {
        let Some(names) = self.read(NAMES, LIST_CAP)? else {
            return Ok(None);
        };
        let head = self.read(HEAD, LIST_CAP)?.unwrap_or_default();
        let mut refs = Refs::parse(&names).with_head(parse_head(&head));
        let mut room = LIST_CAP;
        for name in self.changes()? {
            let change = self.read(&format!("{CHANGES}/{name}"), room)?.unwrap_or_default();
            room = room.saturating_sub(change.len() as u64);
            refs.apply(Refs::parse(&change));
        }
        Ok(Some(refs))
    }

    /// The names of what runs have changed without a lock, in its order.
    fn changes(&self) -> Result<Vec<String>, DiskError> {
        let entries = self.tree.entries(&self.dir.join(CHANGES))?.into_iter();
        Ok(entries.map(|entry| entry.name).filter(|name| parse_number(name).is_some()).collect())
    }

    /// The text of a regular file; `None` if it does not exist.
    fn read(&self, name: &str, cap: u64) -> Result<Option<String>, DiskError> {
        let path = self.dir.join(name);
        if self.tree.size(&path)?.is_none() {
            return Ok(None);
        }
        let bytes = self.tree.read(&path, cap)?;
        Ok(bytes.map(|bytes| String::from_utf8_lossy(&bytes).into_owned()))
    }

    fn has_text(&self, name: &str, text: &str) -> bool {
        let path = self.dir.join(name);
        let size = self.tree.size(&path).ok().flatten();
        size == Some(text.len() as u64) && self.tree.has_content(&path, text.as_bytes())
    }

    /// The names of the packs.
    fn packs(&self) -> Result<Vec<String>, DiskError> {
        let mut entries = self.tree.entries(&self.dir.join(PACKS))?;
        entries.retain(|entry| is_pack(&entry.name));
        Ok(entries.into_iter().map(|entry| entry.name).collect())
    }

    /// Copies packs and names to a private repository. Git hashes every object again.
    pub(crate) async fn open(
        &self,
        git: &GitClient,
        refs: &Refs,
    ) -> Result<GitRepository, GitError> {
        let workspace = git.create_workspace(None).await?;
        let dir = workspace.clone_dir();
        run_blocking(move || fs::create_dir_all(&dir)).await?;
        let mut init = vec!["init", "--quiet", "--template="];
        if refs.is_sha256() {
            init.push("--object-format=sha256");
        }
        workspace.git(CommandKind::Local, &init, GitInput::Nothing).await?;
        let (names, text) = (workspace.git_dir().join(NAMES), refs.render_clone_packed_refs());
        let served = self.clone();
        let packs = run_blocking(move || {
            names.write(text)?;
            served.packs()
        });
        let mut mirrored = BTreeSet::new();
        for name in packs.await? {
            let (tree, pack) = (Arc::clone(&self.tree), self.dir.join(PACKS).join(&name));
            let opened = run_blocking(move || {
                let copy = tree.fetch(&pack)?;
                Ok::<_, DiskError>((open_file(&copy)?, copy))
            });
            let (pack, _copy) = opened.await?;
            let index = ["index-pack", "--stdin"];
            let shown = workspace.git(CommandKind::Local, &index, GitInput::File(pack)).await?;
            let digest = String::from_utf8_lossy(&shown).trim_end().replace("pack\t", "");
            mirrored.extend((name == format!("pack-{digest}.pack")).then_some(name));
        }
        let head = refs.head.clone();
        Ok(GitRepository { workspace, head, mirrored_packs: mirrored })
    }

    /// Writes the contents of `repository`, except for files that already exist. `before` and `old` are the
    /// names and files that the mirror had. Returns `false` if another process has changed the repository at
    /// the same time.
    pub(crate) async fn write(
        &self,
        repository: &GitRepository,
        refs: &Refs,
        before: Option<&Refs>,
        old: &BTreeSet<PathBuf>,
    ) -> Result<bool, GitError> {
        repository.pack_loose_objects().await?;
        let change = refs.changed_since(before.unwrap_or(&Refs::default()));
        let (served, refs, packs) = (self.clone(), refs.clone(), repository.packs());
        let old = old.clone();
        let written = run_blocking(move || {
            if let Some(root) = served.tree.local_dir() {
                served.fill_directory(&root.join(&served.dir), &packs, &refs)?;
                return Ok(true);
            }
            served.fill_unlocked(&packs, &refs, &change, old)
        });
        Ok(written.await.map_err(|error: DiskError| error)?)
    }

    fn fill_directory(
        &self,
        dir: &RootedPath,
        packs: &OwnPacks,
        refs: &Refs,
    ) -> Result<(), DiskError> {
        let create = |dir: &RootedPath| {
            DIRECTORIES.iter().try_for_each(|name| fs::create_dir_all(&dir.join(name)))
        };
        if is_dir(dir.unchecked()) {
            create(dir)?;
            return self.fill(packs, refs);
        }
        // A new repository becomes visible only once it is complete.
        let staged = TempDir::create_beside(dir)?;
        let whole = staged.path().join("repository");
        create(&whole)?;
        let tree: Arc<dyn FileTree> = Arc::new(staged.path().clone());
        Self::new(&tree, "repository").fill(packs, refs)?;
        fs::rename_dir(&whole, dir)
    }

    /// Like [`Self::fill`], where no lock keeps other processes away, see `changes`.
    fn fill_unlocked(
        &self,
        packs: &OwnPacks,
        refs: &Refs,
        change: &Refs,
        mut known: BTreeSet<PathBuf>,
    ) -> Result<bool, DiskError> {
        let is_new = self.fill_packs(packs)?;
        if is_new || !change.is_empty() {
            let (others, text) = (self.changes()?, change.render_info_refs());
            let name = next_name(others.iter().map(String::as_str), &text);
            let path = self.dir.join(CHANGES).join(name);
            self.tree.write(&path, text.as_bytes())?;
            known.insert(path);
        }
        self.fill_texts(packs, refs)?;
        let own = names_of_packs(packs)?.into_iter();
        known.extend(own.map(|name| self.dir.join(PACKS).join(name)));
        self.invalidate()?;
        let added = [PACKS, CHANGES].map(|dir| self.tree.files(&self.dir.join(dir)));
        for added in added {
            if added?.iter().any(|path| !known.contains(path)) {
                return Ok(false);
            }
        }
        Ok(true)
    }

    fn fill(&self, packs: &OwnPacks, refs: &Refs) -> Result<(), DiskError> {
        self.fill_packs(packs)?;
        self.fill_texts(packs, refs)
    }

    /// Returns whether a pack is new.
    fn fill_packs(&self, packs: &OwnPacks) -> Result<bool, DiskError> {
        let mut is_new = false;
        for name in names_of_packs(packs)? {
            if !self.has_pack(packs, &name)? {
                self.copy(packs.dir.join(&name).unchecked(), &self.dir.join(PACKS).join(&name))?;
                is_new = true;
            }
        }
        Ok(is_new)
    }

    /// Whether the mirror has the same bytes as a file of the private repository. The hash at the end of a
    /// pack proves nothing, since someone who changed the pack may have kept it. But git has read those that
    /// come from the mirror.
    fn has_pack(&self, packs: &OwnPacks, name: &str) -> Result<bool, DiskError> {
        let (own, path) = (packs.dir.join(name), self.dir.join(PACKS).join(name));
        let size =
            own.unchecked().metadata().map_err(DiskError::wrap("read", own.unchecked()))?.len();
        if self.tree.size(&path)? != Some(size) {
            return Ok(false);
        }
        let is_same =
            || Ok(fs::sha256_file(own.unchecked())? == fs::sha256_file(&self.tree.fetch(&path)?)?);
        if packs.mirrored.contains(name) { Ok(true) } else { is_same() }
    }

    fn fill_texts(&self, packs: &OwnPacks, refs: &Refs) -> Result<(), DiskError> {
        for (name, text) in texts(packs, refs)? {
            if !self.has_text(name, &text) {
                self.tree.write(&self.dir.join(name), text.as_bytes())?;
            }
        }
        Ok(())
    }

    fn copy(&self, from: &Path, to: &Path) -> Result<(), DiskError> {
        let mut source = open_file(from)?;
        let mut target = TempFile::create_beside(&self.tree.staging_path(to))?;
        std::io::copy(&mut source, &mut target)
            .map_err(DiskError::wrap("write", &self.tree.display_path(to)))?;
        self.tree.put(target, to)
    }

    /// Removes everything that does not belong to `repository`. Without a lock, only `old` files: others
    /// may just have been added.
    pub(crate) async fn remove_strays(
        &self,
        repository: &GitRepository,
        refs: &Refs,
        old: &BTreeSet<PathBuf>,
    ) -> Result<(), GitError> {
        let is_locked = self.tree.local_dir().is_some();
        let is_old = |path: &PathBuf| is_locked || old.iter().any(|file| file.starts_with(path));
        let changes = self.dir.join(CHANGES);
        let changes = old.iter().filter(|file| file.starts_with(&changes)).cloned();
        let strays = self.compare(repository, refs).await?.strays.into_iter().filter(is_old);
        let (tree, gone) = (Arc::clone(&self.tree), changes.chain(strays).collect::<Vec<_>>());
        let remove = move || gone.iter().try_for_each(|path| tree.remove(path));
        Ok(run_blocking(remove).await?)
    }

    /// Compares all files with what would be written.
    pub(crate) async fn compare(
        &self,
        repository: &GitRepository,
        refs: &Refs,
    ) -> Result<Differences, GitError> {
        let (served, refs, packs) = (self.clone(), refs.clone(), repository.packs());
        Ok(run_blocking(move || served.differences(&packs, &refs)).await?)
    }

    fn differences(&self, packs: &OwnPacks, refs: &Refs) -> Result<Differences, DiskError> {
        let mut found = Differences::default();
        let mut expected = BTreeSet::from([self.dir.join(CATALOG_ENTRY_NAME)]);
        let mut different = Vec::new();
        for name in names_of_packs(packs)? {
            let path = self.dir.join(PACKS).join(&name);
            if !self.has_pack(packs, &name)? {
                different.push(path.clone());
            }
            expected.insert(path);
        }
        for (name, text) in texts(packs, refs)? {
            let path = self.dir.join(name);
            if !self.has_text(name, &text) {
                different.push(path.clone());
            }
            expected.insert(path);
        }
        for path in different {
            let siblings = self.tree.entries(path.parent().unwrap_or(&self.dir))?;
            let is_there = siblings.iter().any(|entry| entry.path == path);
            (if is_there { &mut found.changed } else { &mut found.missing }).push(path);
        }
        expected.extend(self.changes()?.iter().map(|name| self.dir.join(CHANGES).join(name)));
        found.strays = self.strays(&self.dir, &expected)?;
        Ok(found)
    }

    /// The files and topmost directories below `dir` that do not belong there.
    fn strays(&self, dir: &Path, expected: &BTreeSet<PathBuf>) -> Result<Vec<PathBuf>, DiskError> {
        let mut strays = Vec::new();
        let entries = self.tree.entries(dir)?.into_iter();
        for entry in entries.filter(|entry| !entry.is_temp_file()) {
            let mut ours = DIRECTORIES.iter().chain([&CHANGES]);
            let is_ours = ours.any(|it| self.dir.join(it) == entry.path);
            if entry.is_directory() && is_ours {
                strays.extend(self.strays(&entry.path, expected)?);
            } else if !expected.contains(&entry.path) || entry.is_directory() {
                strays.push(entry.path);
            }
        }
        Ok(strays)
    }
}

/// How a repository differs from what would be written.
#[derive(Debug, Default)]
pub(crate) struct Differences {
    pub(crate) missing: Vec<PathBuf>,
    /// Files with different content.
    pub(crate) changed: Vec<PathBuf>,
    /// Files and directories that do not belong there.
    pub(crate) strays: Vec<PathBuf>,
}

/// The packs of a private repository.
struct OwnPacks {
    dir: RootedPath,
    /// Those that are copies of the mirror's.
    mirrored: BTreeSet<String>,
}

impl GitRepository {
    fn packs(&self) -> OwnPacks {
        let dir = self.workspace.git_dir().join(PACKS);
        OwnPacks { dir, mirrored: self.mirrored_packs.clone() }
    }

    /// Packs loose objects, which come from plain web servers.
    async fn pack_loose_objects(&self) -> Result<(), GitError> {
        let names = fs::file_names(self.workspace.git_dir().join("objects").unchecked())?;
        if names.iter().any(|name| name.len() == 2) {
            let repack = ["repack", "-d", "-q"];
            self.workspace.git(CommandKind::Local, &repack, GitInput::Nothing).await?;
        }
        Ok(())
    }
}

/// The text files of a repository in the order in which they are written.
fn texts(packs: &OwnPacks, refs: &Refs) -> Result<Vec<(&'static str, String)>, DiskError> {
    let settings = bare_config(refs.is_sha256());
    Ok(vec![
        ("config", settings.to_owned()),
        (PACKS_LIST, packs_list(&packs_in(packs)?)),
        (NAMES, refs.render_packed_refs()),
        (HEAD, refs.render_head()),
        (REFS_LIST, refs.render_info_refs()),
    ])
}

fn packs_list(packs: &[String]) -> String {
    let lines = packs.iter().flat_map(|name| ["P ", name, "\n"]);
    lines.chain(["\n"]).collect()
}

/// The names of the packs. The directory may be missing.
fn packs_in(packs: &OwnPacks) -> Result<Vec<String>, DiskError> {
    pack_names(packs.dir.unchecked())
}

/// The names of the packs and their indexes, each pack before its index.
fn names_of_packs(packs: &OwnPacks) -> Result<Vec<String>, DiskError> {
    let with_index = |name: String| {
        let index = name.replace(".pack", ".idx");
        [name, index]
    };
    Ok(packs_in(packs)?.into_iter().flat_map(with_index).collect())
}

fn open_file(path: &Path) -> Result<File, DiskError> {
    let open = || {
        if !is_file(path) {
            return Err(std::io::Error::other("it is not a regular file"));
        }
        File::open(path)
    };
    open().map_err(DiskError::wrap("read", path))
}
