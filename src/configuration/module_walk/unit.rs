//! The root module of a Terragrunt unit: its source, with the unit's files on top.
//!
//! A remote source is an unresolved call with the key [`CallKey::unit_source`], so commands fetch,
//! lock and mirror it like any module. It then becomes the root module, and its calls have the keys
//! that the tool gives them.
//!
//! A pull request can name any directory or private repository as the source. The unit's files
//! therefore read only the unit's repository, and see no values of a source outside it (promise 5).

use std::path::Path;
use std::sync::Arc;

use provender_foundation::address::{CallKey, Hostname, ModuleSource, Tool, clean_path};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::fs::{self, ReadRoot};

use crate::eval::{InputValue, ModuleInputs, ValueRestriction};
use crate::lockfile::{LOCK_FILE_NAME, LockFileText, NonCanonicalConstraints, ProviderLocks};
use crate::module_call_error::ModuleCallErrorKind;
use crate::module_walk::ancestor::{Ancestor, ModuleToVisit};
use crate::module_walk::instance::ModuleInstance;
use crate::module_walk::{GraphCall, ModuleWalk, UnresolvedCall};
use crate::root_module::RootModule;
use crate::scan::{DEFAULT_TEST_DIR, ModuleCall, ModuleKind, ParsedModule, ScanError, UnitOverlay};
use crate::terragrunt::{IfExists, Unit, UnitSource, UnresolvedUnitPart};
use crate::tfvars::load_working_copy_tfvars;

/// The unit that a walk starts from.
#[derive(Debug)]
pub(super) struct WalkedUnit {
    unit: Unit,
    inputs: ModuleInputs,
    root: RootModule,
    /// The parent for module calls that belong to the unit's own directory, not to its source.
    caller: Arc<Ancestor>,
}

impl WalkedUnit {
    /// The inputs of the source in `dir`, with the values that Terragrunt passes to it.
    fn variables(
        &self,
        dir: &Path,
        read_root: Option<&ReadRoot>,
    ) -> Result<ModuleInputs, ScanError> {
        let mut inputs = self.inputs.clone();
        if inputs.unknown_reason.is_some() {
            return Ok(inputs);
        }

        // Terragrunt keeps a `TF_VAR_*` that is already set.
        let passed = self.root.read_unit_inputs()?;
        inputs.unknown_reason = passed.unknown_reason;
        inputs.null_inputs = passed.null_inputs;
        for (name, value) in passed.variables {
            inputs.variables.entry(name).or_insert(value);
        }

        let RootModule { dir: unit_dir, repository, .. } = &self.root;
        load_working_copy_tfvars(unit_dir, repository, &self.unit, dir, read_root, &mut inputs);
        self.root.add_variable_args(&mut inputs);
        Ok(inputs)
    }

    /// Like [`Self::variables`], without the values in the files of the source (promise 5).
    fn own_variables(
        &self,
        dir: &Path,
        read_root: Option<&ReadRoot>,
    ) -> Result<ModuleInputs, ScanError> {
        let mut inputs = self.variables(dir, read_root)?;
        let mut own = self.variables(&self.root.dir, None)?;

        for (name, value) in &mut inputs.variables {
            if own.variables.remove(name).as_ref() != Some(value) {
                *value = InputValue::restricted(ValueRestriction::UnitSource);
            }
        }
        // The reason may describe a file of the source.
        if inputs.unknown_reason != own.unknown_reason {
            inputs.unknown_reason = Some(ValueRestriction::UnitSource);
        }
        Ok(inputs)
    }

    /// Fails if it is unknown whether a generated file replaces one of the source in `dir`, or of the
    /// unit.
    fn check_precedence(&self, dir: &Path) -> Result<(), ModuleCallErrorKind> {
        for file in &self.unit.generated {
            if let Some(reason) = &file.unknown_precedence
                && [dir, &self.root.dir].iter().any(|dir| dir.join(&file.path).exists())
            {
                return Err(ModuleCallErrorKind::Evaluation {
                    problem: reason.clone(),
                    tool: self.root.tool,
                });
            }
        }
        Ok(())
    }

    /// The entries that the tool finds in a working copy if the unit has no lock file. `dir` has the
    /// unit's source.
    fn inherited_locks(
        &self,
        dir: &Path,
        read_root: Option<&ReadRoot>,
    ) -> Result<ProviderLocks, Diagnostic> {
        let Self { unit, root, .. } = self;

        let generated = unit.generated.iter().find(|file| file.path == LOCK_FILE_NAME);
        if let Some(file) = generated
            && (file.if_exists == IfExists::Overwrite || !dir.join(LOCK_FILE_NAME).exists())
        {
            return parse_inherited_locks(&file.contents.text, root.tool).ok_or_else(|| {
                ErrorKind::Local.error(format!("the generated `{LOCK_FILE_NAME}` is invalid"))
            });
        }

        let mut locks = ProviderLocks::default();
        if matches!(unit.source, UnitSource::Package { .. }) {
            locks = read_source_locks(dir, read_root, root.tool)?;
        }

        // An earlier `init` has left these entries, and Terragrunt has not copied them into the unit.
        if unit.keeps_lock_file
            && let Some(copy) = root.working_copy_lock_dir(&unit.source)
            && let Ok(kept) = read_source_locks(&copy, Some(&ReadRoot::new(&copy)), root.tool)
        {
            for (addr, lock) in kept.providers {
                locks.providers.entry(addr).or_insert(lock);
            }
        }
        Ok(locks)
    }
}

impl ModuleWalk {
    /// Whether any file of `root` itself was read, where `root` is the start of this walk.
    ///
    /// Since 1.15, Terraform also initializes a directory that has only tests. Those of a unit do not
    /// count, because they are read even if its source is not.
    pub fn has_root_files(&self, root: &RootModule) -> bool {
        let Some(module) = self.modules.get("") else { return false };

        let accepts_only_tests = root.tool == Tool::Terraform && !root.is_unit_or_stack();
        !module.scan.declarations.files.is_empty() || (self.has_root_tests() && accepts_only_tests)
    }

    /// Whether the root module has test files.
    pub fn has_root_tests(&self) -> bool {
        self.modules.get("").is_some_and(|module| module.scan.declarations.has_tests)
    }

    /// Whether the walk starts from a unit with parts that cannot be computed. The root module may
    /// then have more calls and requirements than the walk finds.
    pub fn has_unknown_parts(&self) -> bool {
        !self.unknown_parts().is_empty()
    }

    /// The parts of the unit that cannot be computed; none for other root modules.
    pub fn unknown_parts(&self) -> &[UnresolvedUnitPart] {
        self.unit.as_ref().map_or(&[], |walked| &walked.unit.unknown)
    }

    /// Whether the root module declares a backend, or Terragrunt generates one.
    pub fn has_backend(&self) -> bool {
        self.unit.as_ref().is_some_and(|walked| walked.unit.has_remote_state)
            || self.modules.get("").is_some_and(|root| root.scan.declarations.state.is_some())
    }

    /// Reads a local source, or queues a remote one.
    pub(super) fn start_unit(&mut self, unit: Unit, root: &RootModule, caller: &Ancestor) {
        // The source may be the unit's directory itself, which is not a cycle.
        let caller = Arc::new(caller.for_tests());
        let inputs = self.root_inputs.clone();
        let walked = Arc::new(WalkedUnit { unit, inputs, root: root.clone(), caller });
        self.unit = Some(Arc::clone(&walked));

        let key = CallKey::unit_source();
        // Reserve the key, so that no module call gets the directory of the unit's source.
        self.keys_by_dir.insert(key.to_string(), key.clone());

        let started = match &walked.unit.source {
            UnitSource::None => self.read_local_source(&walked, "."),
            UnitSource::Local { package, subdir } => {
                let dir = clean_path(&fs::to_slash_string(&package.join(subdir)));
                self.read_local_source(&walked, &dir)
            }
            UnitSource::Package { source, version, is_checkout_relative } => {
                self.queue_source(&walked, source, version.as_deref(), *is_checkout_relative)
            }
            // Read nothing, because the unit's own files may be invalid without those of the
            // source.
            UnitSource::Unknown => Ok(()),
        };

        if let Err(problem) = started {
            self.record_failure(&key, &walked.unit.source_location, problem);
        }
    }

    fn queue_source(
        &mut self,
        walked: &WalkedUnit,
        source: &ModuleSource,
        version: Option<&str>,
        is_checkout_relative: bool,
    ) -> Result<(), ModuleCallErrorKind> {
        let parent = Arc::clone(&walked.caller);
        let call = UnresolvedCall {
            key: CallKey::unit_source(),
            source: source.clone(),
            alias: None,
            constraints: version.map(str::parse).transpose().map_err(Diagnostic::from)?,
            location: walked.unit.source_location.clone(),
            origin: parent.origin_of(source),
            is_checkout_relative,
        };

        self.queue_call(call, None, parent);
        Ok(())
    }

    fn read_local_source(
        &mut self,
        walked: &WalkedUnit,
        dir: &str,
    ) -> Result<(), ModuleCallErrorKind> {
        let parent = Arc::clone(&walked.caller);
        let ready = ModuleToVisit {
            key: CallKey::unit_source(),
            source: None,
            alias: None,
            version: None,
            package: parent.package.clone(),
            dir: self.local_dir(&parent, dir)?,
            is_external: self.is_linked_outside(&parent, dir),
            call_id: None,
            location: walked.unit.source_location.clone(),
            arguments: None,
            parent,
        };

        self.read_source(walked, ready)
    }

    /// Reads the unit's remote source, if its directory has become known.
    pub(super) fn read_resolved_source(&mut self) {
        let Some(walked) = self.unit.clone() else { return };
        let Some(ready) = self.ready.pop_if(|ready| ready.key.is_unit_source()) else { return };

        if let Err(problem) = self.read_source(&walked, ready) {
            self.record_failure(&CallKey::unit_source(), &walked.unit.source_location, problem);
        }
    }

    /// Reads the source and the unit's files as the root module, and queues its calls.
    fn read_source(
        &mut self,
        walked: &WalkedUnit,
        ready: ModuleToVisit,
    ) -> Result<(), ModuleCallErrorKind> {
        let source = Arc::new(ready.to_ancestor()?);
        let dir = self.root_dir.join(&ready.dir);
        let read_root = self.read_root(&ready, &source);
        walked.check_precedence(&dir)?;
        let overlay = UnitOverlay::new(&self.root_dir, &walked.root.repository, &walked.unit, &dir)
            .map_err(|source| ScanError::Directory { directory: self.root_dir.clone(), source })?;

        let parsed = ParsedModule::read_with(
            &dir,
            read_root.as_ref(),
            self.tool,
            ModuleKind::Root,
            DEFAULT_TEST_DIR,
            Some(&overlay),
        )?;

        if !walked.root.lock_files.providers.exists() {
            self.source_locks = walked.inherited_locks(&dir, read_root.as_ref())?;
        }

        // Most modules use no variable in a source, and `inputs` can take long to evaluate.
        let mut variables = walked.inputs.clone();
        let mut own = overlay.is_isolated.then(|| variables.clone());
        if parsed.may_use_variables() {
            variables = walked.variables(&dir, read_root.as_ref())?;
            own = own.map(|_| walked.own_variables(&dir, read_root.as_ref())).transpose()?;
        }

        let inputs = ModuleInputs {
            variables: variables.variables,
            unknown_reason: variables.unknown_reason,
            unit: own.map(Box::new),
            ..self.module_inputs(&ready, read_root)
        };

        self.call_count = parsed.call_count();
        let instance = ModuleInstance::new(Arc::new(parsed), inputs, None);
        let root = ModuleToVisit { key: CallKey::root(), source: None, ..ready };
        let scan = instance.scan()?;
        self.backend_host = walked.root.backend_host(scan.declarations.state.as_ref());
        self.add_module(root, &source, &instance, scan);
        Ok(())
    }

    /// Returns the unit's directory as the caller if `call` belongs to the unit, not to its
    /// `source`. A local call belongs to the unit if only the unit has the called directory. Any
    /// other call belongs to the unit if it is written in one of the unit's files.
    pub(super) fn unit_as_caller(
        &self,
        call: &ModuleCall,
        source: &Ancestor,
    ) -> Option<Arc<Ancestor>> {
        let walked = self.unit.as_ref()?;
        let is_own = match call.local_path().map(clean_path) {
            Some(path) => {
                !path.starts_with("..")
                    && self.root_dir.join(&path).is_dir()
                    && !self.root_dir.join(&source.dir).join(&path).is_dir()
            }
            None => self.is_unit_file(&call.location.file),
        };

        is_own.then(|| Arc::clone(&walked.caller))
    }

    /// The unit's source as a call in the root module, unless it is local or unknown.
    pub(super) fn unit_source_call(&self) -> Option<GraphCall> {
        let unit = &self.unit.as_ref()?.unit;
        let UnitSource::Package { source, version, .. } = &unit.source else { return None };

        Some(GraphCall {
            caller: CallKey::root(),
            name: CallKey::unit_source().to_string(),
            source: source.clone(),
            constraints: version.as_deref().map(str::parse).transpose().ok()?,
            location: unit.source_location.clone(),
        })
    }

    /// The registry hosts of the providers that the unit's own and generated files require.
    pub(super) fn unit_hosts(&self) -> impl Iterator<Item = &Hostname> {
        let is_first_party = self.unit.as_ref().is_some_and(|walked| walked.caller.is_first_party);
        let root = if is_first_party { self.modules.get("") } else { None };

        let required =
            root.into_iter().flat_map(|root| &root.scan.declarations.requirements.locations);
        required.filter(|(_, at)| self.is_unit_file(&at.file)).map(|(addr, _)| addr.hostname())
    }

    fn is_unit_file(&self, file: &Path) -> bool {
        file.parent() == Some(self.root_dir.as_path())
    }
}

/// Reads the lock file in the downloaded directory `dir`. The error quotes nothing, since the file
/// may be a symlink to a secret (promise 5).
fn read_source_locks(
    dir: &Path,
    read_root: Option<&ReadRoot>,
    tool: Tool,
) -> Result<ProviderLocks, Diagnostic> {
    let unusable = || {
        ErrorKind::Local
            .error(format!("the `{LOCK_FILE_NAME}` in the unit's source is unreadable or invalid"))
            .hint("repair it in the source, or put a repaired copy into the unit")
    };

    match LockFileText::read(&dir.join(LOCK_FILE_NAME), read_root) {
        Ok(None) => Ok(ProviderLocks::default()),
        Ok(Some(LockFileText { text, outside_error: None })) => {
            parse_inherited_locks(&text, tool).ok_or_else(unusable)
        }
        Ok(Some(_)) | Err(_) => Err(unusable()),
    }
}

fn parse_inherited_locks(text: &str, tool: Tool) -> Option<ProviderLocks> {
    let mut locks = ProviderLocks::parse_with(text, tool, NonCanonicalConstraints::Accept).ok()?;

    // The user cannot change how the source formats its hashes, so no check may report that.
    for lock in locks.providers.values_mut() {
        Arc::make_mut(lock).hashes = lock.sorted_hashes().into_iter().cloned().collect();
    }
    Some(locks)
}
