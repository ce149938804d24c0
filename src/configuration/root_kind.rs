//! Root modules that are Terragrunt units or Terraform Stacks, and the copies in which Terragrunt
//! runs the tool.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use provender_foundation::address::{CallKey, ModuleAddr, ModuleSource, split_subdir};
use provender_foundation::fs::{self, ConfinedPath, Durability, ReadRoot, WalkLimits};
use provender_settings::Environment;

use crate::eval::{EvalError, ModuleInputs};
use crate::lockfile::{LOCK_FILE_NAME, LockFileText, LockFiles, ModuleLock};
use crate::root_module::{RootModule, RootModuleKind};
use crate::scan::{
    CallUsage, ModuleFiles, ModuleInterface, ScanError, is_configuration_file, is_stack,
};
use crate::terragrunt::{
    DependencyOutput, GENERATED_UNITS_DIR, Unit, UnitDownload, UnitEnvironment, UnitReader,
    UnitSource, UnresolvedUnitPart, has_stack_file, unit_file,
};
use crate::tfvars::load_working_copy_tfvars;
use crate::tool_choice::ToolChoice;
use crate::working_copy::{DOWNLOAD_DIR, DownloadedSource, is_working_copy, path_hash};

/// The directory in the user's data directory that has the path of each unit's last working copy.
const COPY_RECORDS_DIR: &str = "working-copies";
/// The maximum size of the file with the path of a working copy.
const MAX_PATH_BYTES: u64 = 32 * 1024;

impl RootModule {
    /// The unit in `dir` as Terragrunt sees it, whatever the project files say. Blocks the thread.
    pub fn unit_in(dir: &Path, environment: &Environment) -> Self {
        let unit = Self::new(dir, environment, ToolChoice::default());
        unit.with_detected_kind(&UnitEnvironment::unrestricted(environment))
    }

    /// Detects the kind of the root module. A directory with a `terragrunt.hcl` is a unit, unless
    /// it is a working copy. A directory with component files is a stack.
    #[must_use]
    pub fn with_detected_kind(mut self, environment: &UnitEnvironment) -> Self {
        if unit_file(&self.dir).is_some() && !is_working_copy(&self.dir) {
            self.kind = RootModuleKind::Unit(environment.clone());
        } else if is_stack(&self.dir) {
            self.kind = RootModuleKind::Stack;
        }
        self
    }

    /// Whether Terragrunt runs this root module.
    pub fn is_unit(&self) -> bool {
        matches!(self.kind, RootModuleKind::Unit(_))
    }

    /// Whether the tool runs elsewhere, with files that Terragrunt or a stack provides.
    pub fn is_unit_or_stack(&self) -> bool {
        self.kind != RootModuleKind::Plain
    }

    /// Reads the unit; `None` if the root module is not one. Blocks the thread.
    ///
    /// Fails if the unit's own file is unreadable or invalid.
    pub fn read_unit(&self) -> Result<Option<Unit>, ScanError> {
        let RootModuleKind::Unit(environment) = &self.kind else {
            return Ok(None);
        };

        let dir = self.spelled_dir();
        let mut unit = UnitReader::new(&dir, &self.repository, environment).read(self.tool)?;

        // A mirror serves public modules under its own name. A `tfr:///` source that is routed to
        // it has to keep its public address, or its lock entry would no longer match (promise 4).
        if let UnitSource::Package { source: ModuleSource::Registry(module), .. } = &unit.source
            && environment.mirror_host.as_ref() == Some(module.addr.hostname())
            && self.locked_unit_source().as_ref() != Some(&module.addr)
        {
            let environment = environment.without_registry_host();
            unit = UnitReader::new(&dir, &self.repository, &environment).read(self.tool)?;
        }

        // Generated files are only scanned in the root module's own directory, so configuration
        // that is generated elsewhere stays unresolved.
        let nested = unit.generated.iter().filter(|file| file.path.contains('/'));
        let nested = nested.filter(|file| file.path.contains(".tf") || file.path.contains(".tofu"));
        unit.unknown.extend(nested.map(|file| {
            let reason = EvalError::Invalid("it writes to a subdirectory".to_owned());
            UnresolvedUnitPart::block("generate", &file.name, reason)
        }));

        Ok(Some(unit))
    }

    fn unit_reader(&self) -> Option<UnitReader<'_>> {
        let RootModuleKind::Unit(environment) = &self.kind else { return None };
        Some(UnitReader::new(&self.spelled_dir(), &self.repository, environment))
    }

    /// The values that this unit's `inputs` give to variables. Blocks the thread.
    pub fn read_unit_inputs(&self) -> Result<ModuleInputs, ScanError> {
        let Some(reader) = self.unit_reader() else { return Ok(ModuleInputs::for_root()) };
        reader.read_inputs()
    }

    /// The `inputs` that this unit sets; `None` if it is invalid, or is not a unit. Blocks the thread.
    pub fn read_unit_usage(&self) -> Option<CallUsage> {
        self.unit_reader()?.read_usage().ok()
    }

    /// The outputs that this unit reads from others; none if it is invalid. Blocks the thread.
    pub fn read_dependency_outputs(&self) -> Vec<DependencyOutput> {
        let Some(reader) = self.unit_reader() else { return Vec::new() };
        reader.read_dependency_outputs().unwrap_or_default()
    }

    /// The outputs that this unit adds to its source, in its own or in generated files. Blocks the
    /// thread.
    pub fn unit_output_names(&self) -> BTreeSet<String> {
        let generated = self.read_unit().into_iter().flatten().flat_map(|unit| unit.generated);
        let generated = generated.map(|file| (file.path, file.contents.text.as_bytes().to_vec()));

        let own = ModuleFiles { dir: self.dir.clone(), package: self.repository.clone() };
        let interface = ModuleInterface::read_with(&own, self.tool, generated.collect());
        interface.unwrap_or_default().outputs.into_keys().collect()
    }

    /// The variables that the environment and `.tfvars` files are known to set for this unit, if its
    /// source is `source`. Blocks the thread.
    pub fn unit_variable_names(&self, source: &ModuleFiles) -> BTreeSet<String> {
        let mut inputs = self.inputs();
        if let Ok(Some(unit)) = self.read_unit() {
            let ModuleFiles { dir, package } = source;
            load_working_copy_tfvars(
                &self.dir,
                &self.repository,
                &unit,
                dir,
                Some(package),
                &mut inputs,
            );
        }
        inputs.variables.into_keys().collect()
    }

    /// The files that Terragrunt evaluates for this unit; none if it is invalid. Blocks the thread.
    pub fn unit_files(&self) -> Vec<PathBuf> {
        let Some(reader) = self.unit_reader() else { return Vec::new() };
        reader.read_files().unwrap_or_default()
    }

    /// Whether this is a unit that an `exclude` block switches off. Blocks the thread.
    pub fn is_switched_off(&self) -> bool {
        self.unit_reader().is_some_and(|reader| reader.is_switched_off())
    }

    /// Whether this is a unit with parts that cannot be computed. Blocks the thread.
    pub fn is_partly_read(&self) -> bool {
        self.read_unit().is_ok_and(|unit| unit.is_some_and(|unit| !unit.unknown.is_empty()))
    }

    /// The directory as Terragrunt spells it if it starts in the same shell.
    fn spelled_dir(&self) -> PathBuf {
        let through_shell = self.shell_dir.as_ref().and_then(|shell_dir| {
            let real = fs::real_path(shell_dir).ok().filter(|real| real != shell_dir)?;
            Some(shell_dir.join(self.dir.strip_prefix(real).ok()?))
        });
        through_shell.filter(|dir| dir.is_absolute()).unwrap_or_else(|| self.dir.clone())
    }

    /// The registry module that the module lock has as the unit's source. An unusable lock file has
    /// none; the commands report it when they read it. Blocks the thread.
    fn locked_unit_source(&self) -> Option<ModuleAddr> {
        let file = LockFileText::read(&self.lock_files.modules.current, Some(&self.repository));
        let lock = ModuleLock::parse(&file.ok()??.text).ok()?;
        let locked = lock.calls.get(&CallKey::unit_source())?;

        ModuleAddr::parse(&split_subdir(locked.source.as_str()).package, self.tool).ok()
    }

    /// What Terragrunt downloads for this unit and does with it, given these `variables`. Blocks the
    /// thread.
    ///
    /// Without a repository, this reads the included files wherever they are, as Terragrunt does.
    /// So the result must reach no request and no message (promise 5).
    pub fn predict_download(&self, variables: &UnitEnvironment) -> UnitDownload {
        if !self.is_unit() {
            return UnitDownload::default();
        }

        let top =
            if self.is_in_repository { None } else { self.repository.dir().ancestors().last() };
        let read_root = top.map_or_else(|| self.repository.clone(), ReadRoot::for_checkout);
        UnitReader::new(&self.spelled_dir(), &read_root, variables).read_download()
    }

    /// The last working copy of a unit with this `source` that has a dependency lock file.
    /// Blocks the thread.
    pub(crate) fn working_copy_lock_dir(&self, source: &UnitSource) -> Option<PathBuf> {
        let copy = self.last_copy(source, |dir| dir.join(LOCK_FILE_NAME).is_file())?;
        Some(copy.checked().ok()?.to_owned())
    }

    /// The root module that has the installed packages: this one, or for a unit, the working copy
    /// that Terragrunt has used last, or else the unit's own directory. `None` if `init` has
    /// not run in any, and for a stack. Blocks the thread.
    pub fn working_copy(&self) -> Option<Self> {
        if self.kind == RootModuleKind::Plain {
            return Some(self.clone());
        }

        let data_dir = self.data_dir.unchecked().strip_prefix(&self.dir).ok()?;
        let source = self.read_unit().ok().flatten()?.source;
        let copy = self.last_copy(&source, |dir| dir.join(data_dir).is_dir());

        // Terragrunt 0.x runs a unit without a source in the unit's own directory.
        let may_run_in_place = matches!(source, UnitSource::None | UnitSource::Unknown);
        let has_run_in_place = may_run_in_place && self.data_dir.unchecked().is_dir();
        let own = has_run_in_place.then(|| ConfinedPath::new(&self.dir));

        // A copy comes first, because a linter may also have run `init` in the unit's directory.
        self.moved_to(&copy.or(own)?, data_dir)
    }

    /// The download that Terragrunt has used last for this unit, even if `init` had nothing to
    /// install there. Blocks the thread.
    pub fn last_download(&self) -> Option<DownloadedSource> {
        let source = self.read_unit().ok().flatten()?.source;
        let copy = self.last_copy(&source, Path::is_dir)?;
        DownloadedSource::find(&fs::canonicalize(copy.unchecked()).ok()?)
    }

    /// The newest downloaded copy of a unit with this `source` that `is_match` accepts.
    fn last_copy(
        &self,
        source: &UnitSource,
        is_match: impl Fn(&Path) -> bool,
    ) -> Option<ConfinedPath> {
        let RootModuleKind::Unit(environment) = &self.kind else { return None };

        let subdir = match source {
            UnitSource::None | UnitSource::Unknown => PathBuf::new(),
            UnitSource::Local { subdir, .. } => subdir.into(),
            UnitSource::Package { source, .. } => source.directory().ok()?.as_str().into(),
        };

        let newest = |dirs: Vec<ConfinedPath>| {
            let dirs = dirs.into_iter().filter(|dir| is_match(dir.unchecked()));
            dirs.max_by_key(|dir| fs::modified_time(dir.unchecked()))
        };

        let in_unit = || self.unit_reader()?.read_download().dir;
        let configured = environment.download_dir.clone().or_else(in_unit);
        let dirs =
            configured.map_or_else(|| self.default_downloads(), |dir| self.downloads_in(&dir));
        let copies = |downloads: Vec<ConfinedPath>| {
            downloads.into_iter().map(|dir| {
                subdir.iter().filter(|name| *name != ".").fold(dir, |dir, name| dir.join(name))
            })
        };

        newest(self.recorded_copy().into_iter().chain(copies(dirs)).collect())
            .or_else(|| newest(copies(self.default_downloads()).collect()))
    }

    /// A plain root module for the working copy in `dir`, with this unit's lock files. `None` if a
    /// symlink leads to its data directory, since writes could then land anywhere (promise 2).
    fn moved_to(&self, dir: &ConfinedPath, data_dir: &Path) -> Option<Self> {
        let mut copy = self.clone();
        copy.kind = RootModuleKind::Plain;
        copy.unit_inputs = self.read_unit_inputs().ok().map(Box::new);
        copy.dir = dir.unchecked().into();
        copy.working_dir = fs::real_path(&copy.dir).ok()?;
        copy.data_dir = dir.join(data_dir);
        data_dir.clone_into(&mut copy.data_dir_name);
        copy.data_dir.check_no_symlinks().ok()?;

        if self.repository.resolve(&copy.working_dir).is_err()
            && let Some(downloaded) = DownloadedSource::find(&copy.working_dir)
        {
            copy.repository = ReadRoot::for_checkout(&downloaded.dir);
        }
        Some(copy)
    }

    fn default_downloads(&self) -> Vec<ConfinedPath> {
        let units = subdirs(&ConfinedPath::new(&self.dir).join(DOWNLOAD_DIR));
        units.iter().flat_map(subdirs).collect()
    }

    /// The directories of this unit's downloads below Terragrunt's download directory `dir`. A
    /// relative `dir` is tried from the unit and each of its parents, since Terragrunt may have
    /// started in any of them.
    fn downloads_in(&self, dir: &Path) -> Vec<ConfinedPath> {
        let spellings = fs::canonicalize(&self.dir)
            .into_iter()
            .chain([self.working_dir.clone(), fs::normalize_path(&self.spelled_dir())]);

        let mut dirs = BTreeSet::new();
        for unit in spellings {
            let tops = unit.ancestors().map(|start| fs::normalize_path(&start.join(dir)));
            dirs.extend(tops.map(|top| (top, path_hash(&unit))));
        }

        dirs.iter().flat_map(|(top, unit)| subdirs(&ConfinedPath::new(top).join(unit))).collect()
    }

    /// Remembers that the tool runs in the canonical directory `copy`, for [`Self::working_copy`].
    /// Nothing else shows where `--download-dir` has put it. A failure is only logged. Blocks the
    /// thread.
    pub fn record_working_copy(&self, copy: &Path) {
        let (Some(dir), Some(file)) = (&self.user_data_dir, self.copy_record()) else { return };
        let text = copy.as_os_str().as_encoded_bytes();

        let written = fs::create_private_dir_all(&dir.join(COPY_RECORDS_DIR))
            .and_then(|()| fs::write_atomically(&file, text, Durability::Unsynced));
        if let Err(error) = written {
            tracing::info!("{error}: {}", error.source);
        }
    }

    fn recorded_copy(&self) -> Option<ConfinedPath> {
        let text = fs::read_capped(self.copy_record()?.unchecked(), MAX_PATH_BYTES).ok()?;
        let dir = PathBuf::from(String::from_utf8(text).ok()?);

        // Ignore the recorded path if it now has a symlink, which would redirect writes
        // (promise 2).
        (fs::canonicalize(&dir).ok()? == dir).then(|| ConfinedPath::new(dir))
    }

    fn copy_record(&self) -> Option<ConfinedPath> {
        let name = fs::sha256_path_text(&fs::canonicalize(&self.dir).ok()?).to_string();
        Some(ConfinedPath::new(self.user_data_dir.as_ref()?).join(COPY_RECORDS_DIR).join(name))
    }
}

/// Whether `dir` has a lock file, or configuration other than Terragrunt's.
pub fn has_module_files(dir: &Path) -> bool {
    let names = fs::file_names(dir).unwrap_or_default();

    LockFiles::in_dir(&ConfinedPath::new(dir)).any_exists()
        || names.iter().any(|name| is_configuration_file(name))
}

/// Whether `dir` has the file of a Terragrunt unit, as a unit and its working copies do.
pub fn has_unit_file(dir: &Path) -> bool {
    unit_file(dir).is_some()
}

/// `top`, and the units and stacks below it. Like Terragrunt, skips hidden directories, except those of stacks.
pub fn units_below(top: PathBuf) -> Vec<PathBuf> {
    let mut entries = fs::walk(&top, WalkLimits::default());
    let mut units = vec![top];

    while let Some(entry) = entries.next() {
        // Terragrunt cannot read such a directory either.
        let Ok(entry) = entry else { continue };

        let name = entry.file_name();
        if name.as_encoded_bytes().starts_with(b".") && name != GENERATED_UNITS_DIR {
            entries.exclude(&entry);
        } else if !entry.file_type().is_file()
            && (has_unit_file(entry.path()) || has_stack_file(entry.path()))
        {
            units.push(entry.path().to_owned());
        }
    }
    units
}

/// The entries of `dir`; none if it cannot be listed.
fn subdirs(dir: &ConfinedPath) -> Vec<ConfinedPath> {
    fs::file_names(dir.unchecked()).unwrap_or_default().iter().map(|name| dir.join(name)).collect()
}
