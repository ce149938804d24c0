//! Lists the files of a directory that belong to its module (facts/modules 5.1).

use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};

use provender_foundation::address::Tool;
use provender_foundation::fs;

/// Where a root module has its tests, unless `-test-directory` is given.
pub(crate) const DEFAULT_TEST_DIR: &str = "tests";

/// The end of the names of the files in a symbol library of OpenTofu.
pub(super) const SYMBOL_FILE_SUFFIX: &str = ".sym.hcl";

/// The position of a module in its tree.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum ModuleKind {
    /// The root module, whose test files are read as well.
    Root,
    /// A module that another one calls.
    Child,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct ConfigFile {
    /// The path below the module directory, separated by `/`. Invalid Unicode is replaced.
    pub(super) name: String,
    /// The path below the module directory.
    pub(super) path: PathBuf,
}

impl ConfigFile {
    /// Whether only OpenTofu reads the file.
    pub(super) fn is_tofu_only(&self) -> bool {
        let suffixes = [".tofu", ".tofu.json", ".tofutest.hcl", ".tofutest.json"];
        strip_any_suffix(&self.name, &suffixes).is_some()
    }
}

/// The files of one module, in groups that are sorted by name.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(super) struct FileSet {
    /// The main configuration.
    pub(super) primary: Vec<ConfigFile>,
    /// Files that override the main configuration.
    pub(super) overrides: Vec<ConfigFile>,
    /// Test files, which are only read for root modules.
    pub(super) tests: Vec<ConfigFile>,
    /// The files of a Terraform Stack. A called module only has these if `primary` is empty.
    pub(super) stack: Vec<ConfigFile>,
}

impl FileSet {
    /// Lists the files in `directory`.
    ///
    /// A missing `tests` directory is not an error.
    pub(super) fn list(directory: &Path, tool: Tool, kind: ModuleKind) -> io::Result<Self> {
        Self::list_with(directory, tool, kind, DEFAULT_TEST_DIR, Vec::new())
    }

    /// Like [`Self::list`], with tests in `test_dir`, as if the directory also had the files
    /// `added`.
    pub(super) fn list_with(
        directory: &Path,
        tool: Tool,
        kind: ModuleKind,
        test_dir: &str,
        added: Vec<NamedPath>,
    ) -> io::Result<Self> {
        let mut names = regular_files(directory)?;
        names.extend(added.into_iter().filter(|(name, _)| !is_ignored(name)));
        names.sort_by(|(_, a), (_, b)| a.as_os_str().cmp(b.as_os_str()));
        names.dedup();

        let tests = match kind {
            ModuleKind::Root => test_files(directory, test_dir, &names, tool)?,
            ModuleKind::Child => Vec::new(),
        };
        Ok(Self { tests, ..Self::from_names(&names, tool, kind) })
    }

    /// Groups sorted names, none of which is ignored. Leaves out tests.
    pub(super) fn from_names(names: &[NamedPath], tool: Tool, kind: ModuleKind) -> Self {
        let configuration = |predicate: &dyn Fn(&str) -> bool| {
            let files = names.iter().filter(|(name, _)| predicate(name));
            without_shadowed(files.cloned().collect())
        };
        let suffixes = configuration_suffixes(tool);
        let is_override = |name: &str| is_override(name, suffixes);
        let is_config_file = |name: &str| strip_any_suffix(name, suffixes).is_some();

        let primary = configuration(&|name| is_config_file(name) && !is_override(name));
        let may_be_stack = kind == ModuleKind::Root || primary.is_empty();
        Self {
            primary,
            stack: configuration(&|name| may_be_stack && is_stack_file(name)),
            overrides: configuration(&|name| is_config_file(name) && is_override(name)),
            tests: Vec::new(),
        }
    }

    /// Whether there is no configuration. Tests do not count.
    pub(super) fn is_empty(&self) -> bool {
        self.primary.is_empty() && self.overrides.is_empty() && self.stack.is_empty()
    }
}

/// Whether `directory` is a Terraform Stack.
pub(crate) fn is_stack(directory: &Path) -> bool {
    regular_files(directory).is_ok_and(|names| names.iter().any(|(name, _)| is_stack_file(name)))
}

/// Whether a file with this name declares the components of a Terraform Stack.
pub(crate) fn is_stack_file(name: &str) -> bool {
    let suffixes = [".tfcomponent.hcl", ".tfcomponent.json", ".tfstack.hcl", ".tfstack.json"];
    strip_any_suffix(name, &suffixes).is_some()
}

/// Whether any tool can read a file with this name as part of a called module, or of a symbol library.
pub fn is_configuration_file(name: &str) -> bool {
    strip_any_suffix(name, configuration_suffixes(Tool::Tofu)).is_some()
        || is_stack_file(name)
        || name.ends_with(SYMBOL_FILE_SUFFIX)
}

fn configuration_suffixes(tool: Tool) -> &'static [&'static str] {
    match tool {
        Tool::Terraform => &[".tf", ".tf.json"],
        Tool::Tofu => &[".tf", ".tf.json", ".tofu", ".tofu.json"],
    }
}

fn test_suffixes(tool: Tool) -> &'static [&'static str] {
    match tool {
        Tool::Terraform => &[".tftest.hcl", ".tftest.json"],
        Tool::Tofu => &[".tftest.hcl", ".tftest.json", ".tofutest.hcl", ".tofutest.json"],
    }
}

/// Whether the root module in `directory` has tests that the tools only read with
/// `-test-directory`. A `tests` directory inside another module does not count. Blocks the thread.
pub fn has_unread_tests(directory: &Path, tool: Tool) -> bool {
    let has_files = |dir: &Path, suffixes| {
        let files = regular_files(dir).unwrap_or_default();
        files.iter().any(|(name, _)| strip_any_suffix(name, suffixes).is_some())
    };
    let is_module = |dir: &Path| has_files(dir, configuration_suffixes(tool));

    let mut entries = fs::walk(directory, fs::WalkLimits::default());
    while let Some(entry) = entries.next() {
        let Ok(entry) = entry else { return true };
        let dir = entry.path();

        if !entry.file_type().is_dir() || is_ignored(&entry.file_name().to_string_lossy()) {
            entries.exclude(&entry);
            continue;
        }

        let is_default = dir.ends_with("tests") && dir.parent().is_some_and(is_module);
        if !is_default && has_files(dir, test_suffixes(tool)) {
            return true;
        }
    }
    false
}

/// The name without the first matching suffix. Case matters.
pub(super) fn strip_any_suffix<'n>(name: &'n str, suffixes: &[&str]) -> Option<&'n str> {
    suffixes.iter().find_map(|suffix| name.strip_suffix(suffix))
}

/// A name with invalid Unicode replaced, and the path that it stands for. The tools read files with
/// any name.
pub(super) type NamedPath = (String, PathBuf);

/// Files and links whose names are not ignored, sorted by name. A broken link counts, because it
/// may lead somewhere when the tools run.
pub(super) fn regular_files(directory: &Path) -> io::Result<Vec<NamedPath>> {
    let mut names = Vec::new();
    for entry in std::fs::read_dir(directory)? {
        let entry = entry?;
        let path = PathBuf::from(entry.file_name());
        let name = path.to_string_lossy().into_owned();
        let kind = entry.file_type()?;
        if (kind.is_file() || kind.is_symlink()) && !is_ignored(&name) {
            names.push((name, path));
        }
    }

    names.sort_by(|(_, a), (_, b)| a.as_os_str().cmp(b.as_os_str()));
    Ok(names)
}

pub(super) fn is_ignored(name: &str) -> bool {
    name.starts_with('.') || name.ends_with('~') || (name.starts_with('#') && name.ends_with('#'))
}

/// Whether either tool reads a file of this name as an override file.
pub fn is_override_file(name: &str) -> bool {
    is_override(name, configuration_suffixes(Tool::Tofu))
}

fn is_override(name: &str, suffixes: &[&str]) -> bool {
    strip_any_suffix(name, suffixes)
        .is_some_and(|base| base == "override" || base.ends_with("_override"))
}

/// Test files in the directory itself and in `test_dir`, but not deeper.
fn test_files(
    directory: &Path,
    test_dir: &str,
    names: &[NamedPath],
    tool: Tool,
) -> io::Result<Vec<ConfigFile>> {
    let tests = directory.join(test_dir);
    let in_tests_dir = match fs::real_path(&tests).and_then(|tests| regular_files(&tests)) {
        Ok(_) if test_dir == "." => Vec::new(),
        Ok(names) => names,
        Err(error) if tests.is_symlink() && !tests.is_file() => {
            return Err(io::Error::other(format!("cannot follow the link `{test_dir}`: {error}")));
        }
        Err(error)
            if matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::NotADirectory) =>
        {
            Vec::new()
        }
        Err(error) => return Err(error),
    };

    let in_tests_dir = in_tests_dir.iter();
    let in_tests_dir = in_tests_dir
        .map(|(name, path)| (format!("{test_dir}/{name}"), Path::new(test_dir).join(path)));
    let is_test = |(name, _): &NamedPath| strip_any_suffix(name, test_suffixes(tool)).is_some();
    Ok(without_shadowed(names.iter().cloned().chain(in_tests_dir).filter(is_test).collect()))
}

/// Drops each file that has an OpenTofu counterpart: `a.tf` if there is an `a.tofu`, but not if
/// there is only an `a.tofu.json`.
fn without_shadowed(names: Vec<NamedPath>) -> Vec<ConfigFile> {
    const PAIRS: [(&str, &str); 4] = [
        (".tf", ".tofu"),
        (".tf.json", ".tofu.json"),
        (".tftest.hcl", ".tofutest.hcl"),
        (".tftest.json", ".tofutest.json"),
    ];

    // Names with invalid Unicode differ only in their bytes.
    let bytes = |(_, path): &NamedPath| path.as_os_str().as_encoded_bytes().to_owned();
    let present: BTreeSet<Vec<u8>> = names.iter().map(bytes).collect();
    let is_shadowed = |file: &NamedPath| {
        PAIRS.iter().any(|(terraform_suffix, tofu_suffix)| {
            let name = bytes(file);
            let base = name.strip_suffix(terraform_suffix.as_bytes());
            base.is_some_and(|base| present.contains(&[base, tofu_suffix.as_bytes()].concat()))
        })
    };

    names
        .into_iter()
        .filter(|name| !is_shadowed(name))
        .map(|(name, path)| ConfigFile { name, path })
        .collect()
}

/// Whether the file is in the JSON syntax according to its name, and not in the native one.
pub(crate) fn is_json(path: impl AsRef<Path>) -> bool {
    path.as_ref().extension().is_some_and(|extension| extension == "json")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(files: &[ConfigFile]) -> Vec<&str> {
        files.iter().map(|file| file.name.as_str()).collect()
    }

    fn directory_with(files: &[&str]) -> tempfile::TempDir {
        let directory = tempfile::tempdir().unwrap();
        for file in files {
            let path = directory.path().join(file);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, "").unwrap();
        }
        directory
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn names_are_compared_by_their_bytes() {
        use std::ffi::OsStr;
        use std::os::unix::ffi::OsStrExt as _;

        let directory = tempfile::tempdir().unwrap();
        let sorted = ["\u{10000}.tf".as_bytes(), b"\xfe.tofu", b"\xff.tf"].map(OsStr::from_bytes);
        for name in sorted {
            std::fs::write(directory.path().join(name), "").unwrap();
        }

        let files = FileSet::list(directory.path(), Tool::Tofu, ModuleKind::Child).unwrap();
        assert!(files.primary.iter().map(|file| file.path.as_os_str()).eq(sorted));
    }

    #[test]
    fn configuration_files_are_recognized_by_name() {
        let directory = directory_with(&[
            "b.tf",
            "a.tf.json",
            ".h.tf",
            "x.tf~",
            "#x.tf#",
            "#y.tf",
            "~n.tf",
            "C.TF",
            "override.tf",
            "b_override.tf.json",
            "xoverride.tf",
            "z.tofu",
            "d.tf/inner.tf",
            "t.tftest.hcl",
            "readme",
        ]);

        let set = FileSet::list(directory.path(), Tool::Terraform, ModuleKind::Root).unwrap();

        assert_eq!(names(&set.primary), ["#y.tf", "a.tf.json", "b.tf", "xoverride.tf", "~n.tf"]);
        assert_eq!(names(&set.overrides), ["b_override.tf.json", "override.tf"]);
        assert_eq!(names(&set.tests), ["t.tftest.hcl"]);
    }

    #[test]
    fn tofu_files_shadow_only_their_own_siblings() {
        let directory = directory_with(&[
            "a.tf",
            "a.tofu",
            "b.tf.json",
            "b.tofu",
            "c_override.tf",
            "c_override.tofu",
        ]);

        let set = FileSet::list(directory.path(), Tool::Tofu, ModuleKind::Child).unwrap();

        assert_eq!(names(&set.primary), ["a.tofu", "b.tf.json", "b.tofu"]);
        assert_eq!(names(&set.overrides), ["c_override.tofu"]);
    }

    #[test]
    fn test_files_count_for_root_modules_only() {
        let files = [
            "tests/a.tftest.json",
            "tests/.h.tftest.hcl",
            "tests/deep/b.tftest.hcl",
            "c.tofutest.hcl",
        ];
        let directory = directory_with(&files);
        let list = |tool, kind| FileSet::list(directory.path(), tool, kind).unwrap().tests;

        assert_eq!(names(&list(Tool::Terraform, ModuleKind::Root)), ["tests/a.tftest.json"]);
        assert_eq!(
            names(&list(Tool::Tofu, ModuleKind::Root)),
            ["c.tofutest.hcl", "tests/a.tftest.json"]
        );
        assert_eq!(names(&list(Tool::Tofu, ModuleKind::Child)), Vec::<&str>::new());
    }

    #[cfg(unix)]
    #[test]
    fn a_device_under_a_configuration_name_is_not_opened() {
        use crate::scan::source_file::SourceFile;

        let directory = tempfile::tempdir().unwrap();
        std::os::unix::fs::symlink("/dev/zero", directory.path().join("zero.tf")).unwrap();

        let set = FileSet::list(directory.path(), Tool::Terraform, ModuleKind::Root).unwrap();
        let read = SourceFile::read(directory.path(), &set.primary[0], None);
        assert!(read.is_err_and(|problem| problem.message.contains("pipe or device")));
    }
}
