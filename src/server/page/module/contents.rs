//! Reads one module directory from a zip archive without unpacking it. Size limits keep a hostile
//! package from exhausting the server's memory (promise 8).

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use provender_configuration::{ModuleInterface, is_configuration_file};
use provender_foundation::archive::{ZipEntry, ZipReader};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::text;

const MAX_README_BYTES: u64 = 1 << 20;

/// The limit for the total size of one directory's configuration files.
const MAX_CONFIGURATION_BYTES: u64 = 4 << 20;

const MAX_SUBMODULES: usize = 500;

/// The file names of a README, in order of preference. Case does not matter.
pub(super) const README_NAMES: [&str; 3] = ["README.md", "README.markdown", "README"];

/// The files below a directory, by their path in it.
type Files<'a> = BTreeMap<&'a str, &'a ZipEntry>;

pub(super) struct ModuleContents {
    pub(super) readme: Readme,
    /// The module's inputs, outputs and providers; `None` if its configuration is too large.
    pub(super) interface: Option<ModuleInterface>,
    /// The submodules of the whole module, as paths such as `modules/endpoints`.
    pub(super) submodules: BTreeSet<String>,
}

pub(super) enum Readme {
    Missing,
    TooLarge,
    Markdown(String),
}

impl ModuleContents {
    /// Reads the directory `subdir/submodule` of the archive at `path`. Blocks the thread.
    pub(super) fn read(path: &Path, subdir: &str, submodule: &str) -> Result<Self, Diagnostic> {
        let archive = ZipReader::open(path)?;

        let files = files_below(&archive, subdir, submodule);
        if files.is_empty() {
            return Err(ErrorKind::Verification.error("the module's directory has no files"));
        }

        Ok(Self {
            readme: read_readme(&archive, &files)?,
            interface: read_interface(&archive, &files)?,
            submodules: list_submodules(&archive, subdir),
        })
    }
}

/// The submodules of the module in the directory `subdir` of the archive at `path`. Blocks the thread.
pub(super) fn read_submodules(path: &Path, subdir: &str) -> Result<BTreeSet<String>, Diagnostic> {
    Ok(list_submodules(&ZipReader::open(path)?, subdir))
}

fn list_submodules(archive: &ZipReader, subdir: &str) -> BTreeSet<String> {
    let files = files_below(archive, subdir, "");
    let submodules: BTreeSet<_> = files.into_keys().filter_map(parent_submodule).collect();
    submodules.into_iter().take(MAX_SUBMODULES).map(str::to_owned).collect()
}

fn files_below<'a>(archive: &'a ZipReader, subdir: &str, submodule: &str) -> Files<'a> {
    let parts = subdir.split('/').chain(submodule.split('/'));
    let parts = parts.filter(|part| !matches!(*part, "" | "."));
    let prefix: String = parts.flat_map(|part| [part, "/"]).collect();

    let mut files = Files::new();
    for entry in archive.entries() {
        if !entry.is_directory()
            && let Ok(path) = std::str::from_utf8(entry.path.as_bytes())
            && let Some(relative) = path.strip_prefix(prefix.as_str())
        {
            files.insert(relative, entry);
        }
    }

    files
}

/// The submodule to which the file at `path` belongs, if that is a configuration file below
/// `modules/`. Hidden files, examples and tests do not count.
fn parent_submodule(path: &str) -> Option<&str> {
    let (directory, name) = path.rsplit_once('/')?;
    let below_modules = directory.strip_prefix("modules/")?;

    let is_hidden = path.split('/').any(|part| part.starts_with('.'));
    let is_example =
        below_modules.split('/').skip(1).any(|part| matches!(part, "examples" | "test" | "tests"));

    (is_configuration_file(name) && !is_hidden && !is_example).then_some(directory)
}

fn read_readme(archive: &ZipReader, files: &Files<'_>) -> Result<Readme, Diagnostic> {
    let found = README_NAMES
        .iter()
        .find_map(|name| files.iter().find(|(path, _)| path.eq_ignore_ascii_case(name)));
    let Some((_, entry)) = found else {
        return Ok(Readme::Missing);
    };
    if entry.size > MAX_README_BYTES {
        return Ok(Readme::TooLarge);
    }

    let bytes = archive.read_to_vec(entry)?;
    Ok(Readme::Markdown(text::decode(&bytes).into_owned()))
}

fn read_interface(
    archive: &ZipReader,
    files: &Files<'_>,
) -> Result<Option<ModuleInterface>, Diagnostic> {
    let mut contents = BTreeMap::new();
    let mut bytes = 0;
    for (&path, &entry) in files {
        if path.contains('/') || !is_configuration_file(path) {
            continue;
        }

        bytes += entry.size;
        if bytes > MAX_CONFIGURATION_BYTES {
            return Ok(None);
        }
        contents.insert(path.to_owned(), archive.read_to_vec(entry)?);
    }

    let interface = ModuleInterface::parse(contents)
        .map_err(|error| ErrorKind::Local.error("cannot start a thread").caused_by(&error))?;
    Ok(Some(interface))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn submodules_are_configurations_below_modules() {
        for (path, expected) in [
            ("modules/a/main.tf", Some("modules/a")),
            ("modules/a/b/main.tofu.json", Some("modules/a/b")),
            ("modules/test/main.tf", Some("modules/test")),
            ("modules/a/README.md", None),
            ("modules/a/examples/b/main.tf", None),
            ("modules/a/.terraform/main.tf", None),
            ("examples/a/main.tf", None),
            ("main.tf", None),
        ] {
            assert_eq!(parent_submodule(path), expected, "{path}");
        }
    }
}
