//! Checks the archive of a module: it has no state, has a configuration, and is complete.

use std::collections::BTreeSet;
use std::io::Read as _;
use std::path::Path;

use serde::{Deserialize, Serialize};

use provender_configuration::{is_configuration_file, literal_call_sources};
use provender_foundation::address::{
    ModuleSource, PackageSubdir, Tool, contains_git_dir, normalize_file_name,
};
use provender_foundation::archive::{
    ModuleFormat, ModuleLimits, ZipReader, check_installable, unpack_module,
};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::fs::{
    ConfinedPath, DiskError, TempDir, WalkLimits, file_names, open_file, sha256_file,
    to_slash_string, walk,
};
use provender_foundation::hash::Sha256Digest;
use provender_foundation::version::ModuleVersion;
use provender_protocols::git::LFS_POINTER_START;

use crate::EntryContents;
use crate::catalog::{ModulePackage, ModuleRelease};
use crate::publish::id::invalid;

pub(super) const PARENT_HINT: &str =
    "to pack a parent directory, name the module in it after `//`, as in `modules//vpc`";
pub(super) const SELECTION_HINT: &str = "in a repository, only the files that git tracks and those of `--include` are published; check `git status` and `.terraformignore`";

/// The kinds of files that git leaves in place of real content: their first bytes, a description,
/// and a hint.
const PLACEHOLDERS: [(&[u8], &str, &str); 3] = [
    (LFS_POINTER_START, "a git-lfs pointer", "run `git lfs install` and `git lfs pull`"),
    (b"/annex/objects/", "a git-annex pointer", "run `git annex get`"),
    (b"\0GITCRYPT\0", "encrypted by git-crypt", "run `git-crypt unlock`"),
];

/// What a publisher claims about a module archive: its digest, and where the module is in it.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ModuleManifest {
    pub(super) sha256: Sha256Digest,
    /// The directory of the module in the archive.
    #[serde(default)]
    pub(super) subdir: String,
}

/// Whether a file or directory with this name holds state, a backup of it, or local data of a tool.
pub(super) fn is_never_published(name: &str) -> bool {
    let name = normalize_file_name(name);
    let is_state = name.contains(".tfstate") && !is_configuration_file(&name);

    is_state || name == ".terraform" || contains_git_dir(&name)
}

/// Unpacks `archive` below `scratch`, and returns its catalog entry. Blocks the thread.
pub(super) fn check_module(
    version: &ModuleVersion,
    manifest: &ModuleManifest,
    archive: &Path,
    scratch: &ConfinedPath,
) -> Result<EntryContents, Diagnostic> {
    let sha256 = sha256_file(archive)?;
    if sha256 != manifest.sha256 {
        return Err(invalid("the archive was damaged on its way").hint("run the command again"));
    }

    let subdir = parse_subdir(&manifest.subdir)?;
    check_names(archive)?;

    let unpacked = TempDir::create_private_in(scratch)?;
    unpack_module(archive, ModuleFormat::Zip, unpacked.path(), ModuleLimits::default())?;
    check_installable(unpacked.path().unchecked())?;
    check_contents(unpacked.path().unchecked())?;
    check_calls(unpacked.path().unchecked(), &subdir)?;

    let package = ModulePackage {
        sha256,
        size: archive.metadata().map_err(DiskError::wrap("read", archive))?.len(),
        subdir: (!subdir.is_root()).then(|| subdir.to_string()),
        named_by_subdir: !subdir.is_root(),
        commit: None,
        archive: Some(sha256),
    };
    Ok(EntryContents::Module(ModuleRelease {
        version: version.clone(),
        released: None,
        package: Some(package),
    }))
}

/// Parses the module's directory in its package. Allows only plain characters, because the
/// directory goes unescaped into a URL in an HTTP header.
pub(super) fn parse_subdir(text: &str) -> Result<PackageSubdir, Diagnostic> {
    let is_plain = text.chars().all(|c| c.is_ascii_alphanumeric() || "-_./+".contains(c));

    match text.parse() {
        Ok(dir) if is_plain => Ok(dir),
        Ok(_) | Err(_) => {
            Err(invalid(format!("`{}` cannot be the directory of a module", text.escape_debug()))
                .hint("after `//`, name a subdirectory with only letters, digits and `-_./+`"))
        }
    }
}

fn check_names(archive: &Path) -> Result<(), Diagnostic> {
    for entry in ZipReader::open(archive)?.entries() {
        let name = String::from_utf8_lossy(&entry.name);
        if name.split(['/', '\\']).any(is_never_published) {
            let name = name.escape_debug();
            return Err(invalid(format!("the package has `{name}`, which may contain secrets")));
        }
    }
    Ok(())
}

/// Refuses a file whose real content is elsewhere, and a saved plan, since a version cannot be
/// repaired.
fn check_contents(root: &Path) -> Result<(), Diagnostic> {
    const START_LEN: u64 = 64;

    for entry in walk(root, WalkLimits::default()) {
        let entry = entry?;
        if !entry.file_type().is_file() {
            continue;
        }

        let mut start = Vec::new();
        let read =
            open_file(entry.path()).and_then(|file| file.take(START_LEN).read_to_end(&mut start));
        read.map_err(DiskError::wrap("read", entry.path()))?;

        let name = || to_slash_string(entry.relative_path()).escape_debug().to_string();
        if start.starts_with(b"PK") && is_saved_plan(entry.path()) {
            return Err(invalid(format!(
                "`{}` is a saved plan, which may contain secrets",
                name()
            ))
            .hint("delete the file, or add it to `.terraformignore`"));
        }

        let found = PLACEHOLDERS.iter().find(|(prefix, ..)| start.starts_with(prefix));
        if let Some((_, kind, remedy)) = found {
            return Err(invalid(format!("`{}` is {kind}, not the real file", name()))
                .hint(format!("{remedy}, or add the file to `.terraformignore`")));
        }
    }

    Ok(())
}

/// A plan may have any name. It is a zip file with the entry `tfplan`, beside a copy of the state.
fn is_saved_plan(path: &Path) -> bool {
    ZipReader::open(path).is_ok_and(|zip| zip.entries().iter().any(|entry| entry.name == b"tfplan"))
}

/// Checks that all local module calls of the module and its submodules stay inside the package.
/// Examples and tests are not read.
fn check_calls(root: &Path, subdir: &PackageSubdir) -> Result<(), Diagnostic> {
    let mut pending = offered_modules(root, subdir)?;
    if pending.is_empty() {
        return Err(no_configuration());
    }

    let mut seen = BTreeSet::new();
    while let Some(dir) = pending.pop() {
        if !seen.insert(dir.to_string()) {
            continue;
        }
        for source in call_sources(root, &dir)?.unwrap_or_default() {
            pending.extend(called_dir(root, &dir, &source)?);
        }
    }

    Ok(())
}

pub(super) fn no_configuration() -> Diagnostic {
    invalid("the package has no configuration")
        .hint("name the directory that has the `.tf` files")
        .hint(SELECTION_HINT)
}

/// The module, and its submodules in `modules`. Some packages have only these.
fn offered_modules(root: &Path, subdir: &PackageSubdir) -> Result<Vec<PackageSubdir>, Diagnostic> {
    let mut candidates = vec![subdir.clone()];
    let submodules = subdir.to_path(root).join("modules");
    if submodules.is_dir() {
        for name in file_names(&submodules)? {
            candidates.extend(format!("{subdir}/modules/{name}").parse::<PackageSubdir>());
        }
    }

    let mut modules = Vec::new();
    for dir in candidates {
        if dir.to_path(root).is_dir() && call_sources(root, &dir)?.is_some() {
            modules.push(dir);
        }
    }

    Ok(modules)
}

fn call_sources(root: &Path, dir: &PackageSubdir) -> Result<Option<BTreeSet<String>>, Diagnostic> {
    literal_call_sources(&dir.to_path(root)).map_err(|mut error| {
        // Show paths relative to the package, because the temporary directory means nothing to the
        // publisher.
        error.map_paths(|path| path.strip_prefix(root).unwrap_or(path).to_owned());

        match error.problems().first() {
            Some(problem) => invalid(format!("the configuration is invalid: {problem}")),
            None => error.into(),
        }
    })
}

/// The directory that the module in `dir` calls as `source`; `None` for a download.
fn called_dir(
    root: &Path,
    dir: &PackageSubdir,
    source: &str,
) -> Result<Option<PackageSubdir>, Diagnostic> {
    let caller = if dir.is_root() { "the module".to_owned() } else { format!("`{dir}`") };
    let refuse = |problem: &str| {
        invalid(format!("{caller} calls `{}`, which is {problem}", source.escape_debug()))
    };

    // An absolute path does not count as a local source (facts/modules 1.1), so the next check
    // would take it for a download.
    // A getter such as `git::` can name a path, too.
    let is_on_disk = matches!(ModuleSource::parse(source, Tool::Tofu), Ok(ModuleSource::Remote(module)) if module.is_local_path());
    if is_on_disk || source.starts_with('/') || source.starts_with("file:") {
        return Err(refuse("outside the package").hint("use a relative path"));
    }
    if !ModuleSource::is_local(source) {
        return Ok(None);
    }

    // The tools read backslashes as slashes (facts/modules 1.2). Parsing fails if `..` leads above
    // the package.
    let Ok(called) = format!("{dir}/{}", source.replace('\\', "/")).parse::<PackageSubdir>() else {
        return Err(refuse("outside the package").hint(PARENT_HINT));
    };
    if !called.to_path(root).is_dir() {
        return Err(refuse("not in the package").hint(SELECTION_HINT));
    }

    Ok(Some(called))
}
