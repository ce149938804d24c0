//! Snippets: configuration files that Terragrunt units copy into their root modules.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use crate::discovery::candidate::{CandidateDir, config_files};

/// Maps each directory whose configuration files are all read or linked by Terragrunt units to the
/// name of one such unit.
pub(super) fn snippet_dirs<'c>(candidates: &[&'c CandidateDir]) -> BTreeMap<&'c Path, &'c str> {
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
