//! Snippets: configuration files that Terragrunt units copy into their root modules.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use crate::configuration::root_modules::candidate::Candidate;
use crate::configuration::root_modules::is_config_file;
use crate::configuration::terragrunt::Unit;
use crate::fs;

/// The files that `unit` reads or links to, as canonical paths.
pub(super) fn unit_snippets(unit: &Unit) -> Vec<PathBuf> {
    let own = unit.file.parent().map(config_files).unwrap_or_default();
    unit.snippets.iter().cloned().chain(own).collect()
}

/// The directories whose configuration files are all snippets, each with a unit that uses one.
pub(super) fn snippet_dirs<'c>(candidates: &[&'c Candidate]) -> BTreeMap<&'c Path, &'c str> {
    let mut snippets = BTreeSet::new();
    let mut dirs = BTreeMap::new();
    for candidate in candidates.iter().copied().filter(|candidate| candidate.link.is_none()) {
        for file in &candidate.unit.snippets {
            snippets.insert(file);
            if let Some(dir) = file.parent() {
                dirs.entry(dir).or_insert(candidate.root.name.as_str());
            }
        }
    }

    dirs.retain(|dir, _| {
        let files = config_files(dir);
        !files.is_empty() && files.iter().all(|file| snippets.contains(file))
    });
    dirs
}

/// The configuration files in `dir`, with links resolved where possible. The search itself reports
/// a directory that cannot be read.
fn config_files(dir: &Path) -> Vec<PathBuf> {
    let mut names = fs::file_names(dir).unwrap_or_default();
    names.retain(|name| !name.starts_with('.') && is_config_file(name));

    let paths = names.iter().map(|name| dir.join(name));
    paths.map(|path| fs::canonicalize(&path).unwrap_or(path)).collect()
}
