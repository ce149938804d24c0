//! OpenTofu's experimental symbol libraries: directories of `.sym.hcl` files, which may have `symbols`
//! blocks of their own.
//!
//! A library may be anywhere on the disk. Nothing of its text reaches a message or a request.

use std::collections::BTreeSet;
use std::path::Path;

use provender_foundation::fs;

use crate::scan::file_set::{ConfigFile, SYMBOL_FILE_SUFFIX, regular_files};
use crate::scan::problem::ConfigProblems;
use crate::scan::source_file::SourceFile;
use crate::scan::unknown_block::{SYMBOLS, SourceArguments};
use crate::scan::{native, schema};

/// The maximum size of the libraries behind one block. Links can make one file count many times.
const MAX_BYTES: usize = 8 << 20;

/// Whether the local library in `directory`, or one behind it, names a library that is not local. One
/// that cannot be read may do so.
pub(super) fn may_download(directory: &Path) -> bool {
    has_only_local_sources(directory) != Some(true)
}

fn has_only_local_sources(directory: &Path) -> Option<bool> {
    let mut pending = vec![directory.to_owned()];
    let mut seen = BTreeSet::new();
    let mut bytes = 0;

    while let Some(directory) = pending.pop() {
        // The tool cleans the text of a path before it follows any link.
        let directory = fs::real_path(&fs::normalize_path(&directory)).ok()?;
        if !seen.insert(directory.clone()) {
            continue;
        }

        let files = regular_files(&directory).ok()?.into_iter();
        for (name, path) in files.filter(|(name, _)| name.ends_with(SYMBOL_FILE_SUFFIX)) {
            let file = SourceFile::read(&directory, &ConfigFile { name, path }, None).ok()?;
            bytes += file.text().len();

            let mut problems = ConfigProblems::default();
            let content = native::parse(&file, &schema::SYMBOL_FILE, &mut problems);
            if !problems.is_empty() || bytes > MAX_BYTES {
                return None;
            }

            for block in content.unknown_blocks.iter().filter(|block| block.kind == SYMBOLS) {
                let SourceArguments::Local(path) = &block.sources else { return Some(false) };
                pending.push(directory.join(path));
            }
        }
    }

    Some(true)
}
