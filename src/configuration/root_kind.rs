//! Root modules that are Terragrunt units or Terraform Stacks, and the copies in which Terragrunt
//! runs the tool.

use std::path::{Path, PathBuf};

use provender_foundation::fs;
use provender_foundation::fs::RootedPath;

use crate::eval::EvalError;
use crate::root_module::{RootKind, RootModule};
use crate::scan::{ScanError, is_configuration_file, is_stack};
use crate::terragrunt::{Unit, UnitDownload, UnitEnvironment, UnitSource, UnknownPart, unit_file};

/// The directory in a unit below which Terragrunt makes working copies.
pub(super) const DOWNLOAD_DIR: &str = ".terragrunt-cache";
/// Marks a working copy, even in another download directory.
pub(super) const SOURCE_VERSION_FILE: &str = ".terragrunt-source-version";

impl RootModule {
    /// Detects the kind of the root module. A directory with a `terragrunt.hcl` is a unit, unless
    /// it is a working copy. A directory with component files is a stack.
    #[must_use]
    pub fn with_detected_kind(mut self, environment: &UnitEnvironment) -> Self {
        if unit_file(&self.dir).is_some() && !is_working_copy(&self.dir) {
            self.kind = RootKind::Unit(environment.clone());
        } else if is_stack(&self.dir) {
            self.kind = RootKind::Stack;
        }
        self
    }

    /// Whether Terragrunt runs this root module.
    pub fn is_unit(&self) -> bool {
        matches!(self.kind, RootKind::Unit(_))
    }

    /// Whether `install` only fills the cache for it, as for Terragrunt units and for stacks.
    pub fn is_cache_only(&self) -> bool {
        self.kind != RootKind::Plain
    }

    /// Reads the unit; `None` if the root module is not one. Blocks.
    ///
    /// Fails if the unit's own file is unreadable or invalid.
    pub fn read_unit(&self) -> Result<Option<Unit>, ScanError> {
        let RootKind::Unit(environment) = &self.kind else {
            return Ok(None);
        };

        let mut unit = Unit::read(&self.dir, &self.repository, self.tool, environment)?;

        // The overlay only covers the root module.
        let nested = unit.generated.iter().filter(|file| file.path.contains('/'));
        let nested = nested.filter(|file| file.path.contains(".tf") || file.path.contains(".tofu"));
        unit.unknown.extend(nested.map(|file| {
            let reason = EvalError::Invalid("it writes to a subdirectory".to_owned());
            UnknownPart::block("generate", &file.name, reason)
        }));

        Ok(Some(unit))
    }

    /// What Terragrunt downloads for it; `None` unless it is a unit with a known source. Blocks.
    pub fn read_download(&self) -> Option<UnitDownload> {
        let RootKind::Unit(environment) = &self.kind else { return None };
        Unit::read_download(&self.dir, &self.repository, environment)
    }

    /// The root module that has the installed packages: this one, or for a unit, the working copy
    /// that Terragrunt has used last. `None` if `init` has not run in any, and for a stack. Blocks.
    pub fn working_copy(&self) -> Option<Self> {
        if !self.is_cache_only() {
            return Some(self.clone());
        }

        let subdir = match self.read_unit().ok().flatten()?.source {
            UnitSource::None | UnitSource::Unknown => PathBuf::new(),
            UnitSource::Local { subdir, .. } => subdir.into(),
            UnitSource::Package { source, .. } => source.directory().ok()?.as_str().into(),
        };
        let data_dir = self.data_dir.unchecked().strip_prefix(&self.dir).ok()?;

        // The two levels are hashes of the unit's path and of its source.
        let packages =
            subdirs(&self.dir.join(DOWNLOAD_DIR)).into_iter().flat_map(|dir| subdirs(&dir));
        let dirs = packages.map(|package| fs::normalize_path(&package.join(&subdir)));
        let modified = |dir: &PathBuf| dir.metadata().and_then(|metadata| metadata.modified()).ok();
        let dir = dirs.filter(|dir| dir.join(data_dir).is_dir()).max_by_key(modified)?;
        let relative = dir.strip_prefix(fs::normalize_path(&self.dir)).ok()?;

        let mut copy = self.clone();
        copy.data_dir = RootedPath::new(&self.dir).join(relative).join(data_dir);
        copy.data_dir.check_no_symlinks().ok()?;
        copy.dir = self.dir.join(relative);
        copy.working_dir = self.working_dir.join(relative);
        copy.kind = RootKind::Plain;
        Some(copy)
    }
}

/// Whether `dir` has the files of any kind of root module.
pub fn has_configuration(dir: &Path) -> bool {
    let names = fs::file_names(dir).unwrap_or_default();

    unit_file(dir).is_some() || names.iter().any(|name| is_configuration_file(name))
}

/// Whether `dir` has the file of a Terragrunt unit, as a unit and its working copies do.
pub fn has_unit_file(dir: &Path) -> bool {
    unit_file(dir).is_some()
}

/// Whether Terragrunt has made `dir` to run the tool in.
pub fn is_working_copy(dir: &Path) -> bool {
    dir.iter().any(|name| name == DOWNLOAD_DIR) || dir.join(SOURCE_VERSION_FILE).exists()
}

/// The entries of `dir`; none if it cannot be listed.
fn subdirs(dir: &Path) -> Vec<PathBuf> {
    fs::file_names(dir).unwrap_or_default().iter().map(|name| dir.join(name)).collect()
}
