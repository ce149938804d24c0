//! Finds the configuration in a unit's download that a run of the tool loads.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use provender_configuration::{ModuleWalk, RootModuleKind};
use provender_foundation::fs;
use provender_packages::context::RunContext;

/// The module in which the tool runs, and the modules that it calls by a local path. All paths are
/// canonical.
#[derive(Default)]
pub(super) struct LoadedModules {
    pub(super) dirs: BTreeSet<PathBuf>,
    /// The configuration files of these modules. A symlink may lead to a file outside of `dirs`.
    pub(super) files: BTreeSet<PathBuf>,
}

impl LoadedModules {
    /// Follows the local calls from `working_dir`. `None` if a call cannot be read, since the tool
    /// may then load any directory. Blocks the thread.
    pub(super) fn read(context: &RunContext<'_>, working_dir: &Path) -> Option<Self> {
        let mut root = context.root_module(working_dir.to_owned(), context.tool_choice());
        // Terragrunt has already copied all files here, so its own files do not make this a unit.
        root.kind = RootModuleKind::Plain;

        let mut walk = ModuleWalk::start(&root, &root.inputs()).ok()?;
        walk.advance();
        if !walk.failures.is_empty() || !walk.unresolved_parts().is_empty() {
            return None;
        }

        let mut loaded = Self::default();
        for module in walk.modules.values() {
            let dir = fs::canonicalize(working_dir.join(&module.dir)).ok()?;
            for file in &module.scan.declarations.files {
                loaded.files.extend(fs::canonicalize(dir.join(file.file_name()?)));
            }
            loaded.dirs.insert(dir);
        }

        Some(loaded)
    }
}
