//! `verify --fix` for plugins that are not executable.

use crate::disk::{self, RootedPath};
use crate::ops::{FindingKind, OpError, Verification};

/// Makes those of these plugins executable that are below `data_dir`, and returns the errors. A link
/// is an error, since it can lead to any file of this machine. Blocks.
pub fn make_executable(found: &Verification, data_dir: &RootedPath) -> Vec<OpError> {
    let findings = found.findings.iter();
    let plugins = findings.filter(|finding| finding.kind == FindingKind::NotExecutable);
    let plugins =
        plugins.filter_map(|finding| finding.path.as_ref()?.strip_prefix(&**data_dir).ok());
    let failed = plugins.filter_map(|path| disk::make_executable(&data_dir.join(path)).err());
    failed.map(OpError::Disk).collect()
}
