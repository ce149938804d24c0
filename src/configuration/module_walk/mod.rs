//! Follows module calls to read the whole module tree (facts/modules 3.1, 3.3, 5).
//!
//! The walk only reads directories. [`ModuleWalk::advance`] reads all modules on disk and returns
//! the calls whose directories are not known yet. The caller obtains those modules and passes each
//! directory to [`ModuleWalk::resolve_call`]. [`ModuleWalk::run`] does both with a callback. A call
//! that cannot be followed is reported as a failure and does not stop the others.
//!
//! The configurations are untrusted. Attacks and their defences:
//! - *Modules that call each other in a cycle*, for which the tools recurse until names are too
//!   long: each module is compared with all of its callers, by source and by directory. Modules
//!   that are only called by tests may call the root module, because only the root module's tests
//!   are read.
//! - *Cycles that change their source in each round*, and trees that double at each level: refused
//!   beyond `MAX_DEPTH` levels and `MAX_MODULES` modules. Each directory is read
//!   only once, however often it is called.
//! - *A downloaded module that calls directories beside its package*, by name or through a link, to
//!   have them read: refused if the package is known ([`ModuleWalk::resolve_call`]).
//! - *A call with the whole disk as its package, `/.//DIR`, whose module can then read every file*:
//!   modules on the user's disk can only read files in the repository.
//! - *A link that leaves a package on the disk*, and so leads elsewhere in the tools' copy:
//!   refused.
//! - *A link in the user's repository that leads out of it*: followed, but the values in the files
//!   there count as unknown, so that they cannot leak into a request (promise 5).
//! - *Calls whose packages would replace each other or other files*: only a [`CallKey`] gets a
//!   directory, and each directory belongs to one call.
//! - *Hostile configuration*: read by `configuration::scan`, which has its own limits.

mod ancestor;
mod graph;
mod instance;
mod reader;
#[cfg(test)]
mod tests;
mod unit;

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use parking_lot::Mutex;

use provender_foundation::address::{
    CallKey, Hostname, ModuleSource, ProviderAddr, SourceAuthor, Tool, clean_path, contains_git_dir,
};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, Location, UserDisplay};
use provender_foundation::fs::{self, ReadRoot, ReadRootError, SafePath};
use provender_foundation::secret::register_address;
use provender_foundation::task::{parallel_map, share_large_stack};
use provender_foundation::version::{ModuleConstraints, ModuleVersion, VersionConstraints};

use crate::eval::{AccessedPaths, FileAccess, ModuleInputs};
use crate::lockfile::ProviderLocks;
use crate::module_call_error::{ModuleCallError, ModuleCallErrorKind};
use crate::module_walk::ancestor::{Ancestor, ModuleToVisit};
use crate::module_walk::instance::{CallArguments, ModuleInstance};
use crate::module_walk::reader::{ModuleReader, ModuleToRead};
use crate::module_walk::unit::WalkedUnit;
use crate::root_module::RootModule;
use crate::scan::{
    CallSource, Declarations, ModuleCall, ModuleKind, ModuleScan, ParsedModule, ScanError,
    VALIDATE_HINT, is_stack_file,
};
use crate::unresolved_part::UnresolvedPart;

pub use graph::{DependencyGraph, GraphCall, GraphModule, PACKAGE_PLACEHOLDER};
pub use reader::ParsedPackages;

/// The maximum number of modules in a tree.
pub(crate) const MAX_MODULES: usize = 20_000;

/// The number of modules that are read before the limits are checked again.
const BATCH_SIZE: usize = 32;

/// A call whose module has no known directory yet.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UnresolvedCall {
    /// The path of calls from the root module, which also names the package's install directory.
    pub key: CallKey,
    /// A registry or remote source, with the real host in place of an `alias`.
    pub source: ModuleSource,
    /// The alias, such as `localterraform.com`, if the call uses one for the backend's host.
    pub alias: Option<Hostname>,
    /// `None` if the call has no `version`.
    pub constraints: Option<ModuleConstraints>,
    pub location: Location,
    pub origin: SourceAuthor,
    /// Whether this is the source of a Terragrunt unit whose path depends on where the repository
    /// is checked out. Such a source cannot be locked.
    pub is_checkout_relative: bool,
}

/// A module in the tree that has been read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TreeModule {
    /// The source as the call writes it, or `None` for the root module.
    pub source: Option<ModuleSource>,
    /// The version, if the module comes from a registry.
    pub version: Option<ModuleVersion>,
    /// The directory as in the manifest: separated by `/`, and either absolute or relative to the
    /// root module's directory.
    pub dir: String,
    /// The requirements and calls in the module's own files.
    pub scan: ModuleScan,
    /// Whether the module is on the user's disk and was not downloaded.
    pub(crate) is_first_party: bool,
    /// The package that contains the module, if any.
    package: Option<ReadRoot>,
}

/// The package, directory and version of a module.
pub(crate) type ResolvedModuleDir = (Option<PathBuf>, String, Option<ModuleVersion>);

/// The state of a walk through a module tree: the modules read so far, the calls that wait for a
/// directory, and the failures.
///
/// A command creates one walk for each root module with [`Self::start`]. The walk never downloads:
/// [`Self::advance`] returns the calls that need a package, and the command passes each to
/// [`Self::resolve_call`] or [`Self::skip_call`]. A call that fails does not stop the others.
#[derive(Debug, Default)]
pub struct ModuleWalk {
    root_dir: PathBuf,
    /// The inputs of the root module. Called modules share its workspace, and the directory from
    /// which functions such as `file` resolve relative paths.
    root_inputs: ModuleInputs,
    /// The directory of the installed modules as the tool spells it, if the tool resolves the local
    /// sources in these.
    resolving_dir: Option<String>,
    tool: Tool,
    /// The repository of the user's own modules.
    repository: Option<ReadRoot>,
    /// The host that `localterraform.com` stands for, once the root module is read.
    pub backend_host: Option<Hostname>,
    /// The Terragrunt unit, if the root module is one.
    unit: Option<Arc<WalkedUnit>>,
    /// The entries that Terragrunt uses for a unit without a lock file: those of its remote source,
    /// of a `generate` block, or of a working copy that keeps them.
    pub source_locks: ProviderLocks,
    reader: ModuleReader,
    ready: Vec<ModuleToVisit>,
    waiting: BTreeMap<CallKey, WaitingCall>,
    /// Whether the file system ignores case in directory names.
    ignores_case: bool,
    /// The key of each call, by its normalized directory name. This detects two calls that would be
    /// installed in the same directory.
    keys_by_dir: BTreeMap<String, CallKey>,
    /// The directories of the downloaded packages.
    package_dirs: BTreeSet<PathBuf>,
    /// The number of calls in the modules read so far.
    call_count: usize,
    /// The files that expressions in called modules have accessed.
    access_log: AccessedPaths,
    /// The modules read so far.
    pub modules: BTreeMap<CallKey, TreeModule>,
    /// The calls that could not be followed.
    pub failures: Vec<ModuleCallError>,
}

/// The data of a call that is kept until its directory is known.
#[derive(Debug)]
struct WaitingCall {
    call: UnresolvedCall,
    arguments: Option<CallArguments>,
    parent: Arc<Ancestor>,
}

impl ModuleWalk {
    /// The directories of the modules read so far that are the user's own.
    pub fn own_dirs(&self) -> BTreeSet<PathBuf> {
        let own = self.modules.values().filter(|module| module.is_first_party);
        own.map(|module| self.root_dir.join(&module.dir)).collect()
    }

    /// Reads the root module with its `inputs`, and queues its calls.
    ///
    /// Fails if the root module itself is unreadable or invalid. The walk collects the failures of
    /// its calls.
    pub fn start(root: &RootModule, inputs: &ModuleInputs) -> Result<Self, ScanError> {
        let mut walk = Self {
            root_dir: root.dir.clone(),
            root_inputs: inputs.clone(),
            resolving_dir: root.resolves_local_sources.then(|| root.modules_dir_name()),
            repository: Some(root.repository.clone()),
            ignores_case: fs::is_case_insensitive(&root.dir),
            ..Self::without_root(root.tool)
        };

        let read_root = walk.first_party_read_root(".");
        let is_first_party = root.is_first_party;
        let package = if is_first_party { None } else { read_root.clone() };
        let caller = Ancestor::root(package);

        if let Some(unit) = root.read_unit()? {
            walk.start_unit(unit, root, &caller);
            return Ok(walk);
        }

        let parsed = ParsedModule::read_with(
            &root.dir,
            read_root.as_ref(),
            root.tool,
            ModuleKind::Root,
            &root.test_dir,
            None,
        )?;

        walk.call_count = parsed.call_count();
        let instance = ModuleInstance::new(Arc::new(parsed), inputs.clone(), None);
        let scan = instance.scan()?;
        walk.backend_host = root.backend_host(scan.declarations.state.as_ref());
        walk.follow_calls(&CallKey::root(), &instance, &scan, &Arc::new(caller));

        let root = TreeModule {
            source: None,
            version: None,
            dir: ".".to_owned(),
            scan,
            is_first_party,
            package: None,
        };
        walk.modules.insert(CallKey::root(), root);
        Ok(walk)
    }

    /// A walk without a root module, which starts from the calls added with
    /// [`Self::add_unresolved`].
    pub fn without_root(tool: Tool) -> Self {
        Self { tool, ..Self::default() }
    }

    /// Shares parsed modules with other walks through `packages`, so that a downloaded package is
    /// parsed once. The packages' files must not change while `packages` exists.
    pub fn share_packages(&mut self, packages: &ParsedPackages) {
        self.reader.packages = Some(packages.clone());
    }

    /// Adds a call that is not in any module. Its module gets no arguments.
    pub fn add_unresolved(&mut self, call: UnresolvedCall) {
        // Only a module that the user names may use the logins for its organisation. Otherwise a
        // third party could have private modules copied into a mirror (promise 6).
        let is_first_party = call.origin != SourceAuthor::ThirdParty;
        let parent = Arc::new(Ancestor { is_first_party, ..Ancestor::root(None) });
        self.queue_call(call, None, parent);
    }

    /// Keeps `call` until its directory is known.
    fn queue_call(
        &mut self,
        call: UnresolvedCall,
        arguments: Option<CallArguments>,
        parent: Arc<Ancestor>,
    ) {
        self.waiting.insert(call.key.clone(), WaitingCall { call, arguments, parent });
    }

    /// Reads every module whose directory is known, including the local modules that they call.
    /// Returns the calls whose directories are unknown, ordered by key. Blocks the thread.
    pub fn advance(&mut self) -> Vec<UnresolvedCall> {
        if !self.ready.is_empty() {
            share_large_stack(|| self.read_ready_modules());
        }
        self.waiting.values().map(|waiting| waiting.call.clone()).collect()
    }

    /// Reads on all cores what the next [`Self::advance`] of each walk would. Blocks the thread.
    pub fn read_together<'w>(walks: impl Iterator<Item = &'w mut Self>) {
        let walks: Vec<_> = walks.filter(|walk| !walk.ready.is_empty()).map(Mutex::new).collect();
        parallel_map(&walks, |walk| walk.lock().read_ready_modules());
    }

    fn read_ready_modules(&mut self) {
        self.read_resolved_source();
        while !self.ready.is_empty() {
            let later = self.ready.split_off(self.ready.len().min(BATCH_SIZE));
            let next = std::mem::replace(&mut self.ready, later);
            self.read_batch(next);
        }
    }

    /// Supplies the module for the waiting call `key`: its `version`, and its directory `dir` as
    /// `modules.json` spells it. The walk then reads only files inside `package`, or inside the
    /// repository if `package` is `None`, even if local calls or symlinks lead elsewhere.
    pub fn resolve_call(
        &mut self,
        key: &str,
        package: Option<PathBuf>,
        dir: impl Into<String>,
        version: Option<ModuleVersion>,
    ) {
        let package = package.map(|package| self.root_dir.join(package));
        self.package_dirs.extend(package.clone());
        let package = package.map(|package| ReadRoot::for_package(&package));
        let package = package.or_else(|| self.repository.clone().map(ReadRoot::into_confined));

        let Some(WaitingCall { call, arguments, parent }) = self.waiting.remove(key) else {
            return;
        };
        self.ready.push(ModuleToVisit {
            call_id: Some(call.call_id()),
            key: call.key,
            source: Some(call.source),
            alias: call.alias,
            version,
            package,
            dir: dir.into(),
            is_external: false,
            location: call.location,
            arguments,
            parent,
        });
    }

    /// Whether the call `key` has been found, or may be in a module that has not been read yet.
    pub fn may_call(&self, key: &str) -> bool {
        let mut callers = key.match_indices('.').map(|(end, _)| &key[..end]);

        self.modules.contains_key(key)
            || self.waiting.contains_key(key)
            || callers.any(|caller| self.waiting.contains_key(caller))
    }

    /// The source of the call `key`, if the call has been found.
    pub fn source_of(&self, key: &str) -> Option<&ModuleSource> {
        match self.waiting.get(key) {
            Some(waiting) => Some(&waiting.call.source),
            None => self.modules.get(key)?.source.as_ref(),
        }
    }

    /// Drops an unresolved call whose module cannot be obtained. The caller reports the reason.
    pub fn skip_call(&mut self, key: &str) {
        self.waiting.remove(key);
    }

    /// Walks the whole tree. `fetch` returns the package, directory and version of an unresolved
    /// call, as for `Self::resolve_call`, or `None` to drop the call. Blocks the thread.
    pub fn run(&mut self, mut fetch: impl FnMut(&UnresolvedCall) -> Option<ResolvedModuleDir>) {
        loop {
            let unresolved = self.advance();
            if unresolved.is_empty() {
                return;
            }

            for call in unresolved {
                match fetch(&call) {
                    Some((package, dir, version)) => {
                        self.resolve_call(&call.key, package, dir, version);
                    }
                    None => self.skip_call(&call.key),
                }
            }
        }
    }

    /// The configuration files of the modules read so far, and the paths that called modules have
    /// passed to functions such as `file` and `fileexists` to compute a source or a version.
    pub fn input_files(&self) -> BTreeSet<PathBuf> {
        let mut files = self.access_log.paths();
        files.extend(self.declarations(|_| true).flat_map(|declared| &declared.files).cloned());
        files
    }

    /// Every provider required by the modules read so far, with their combined constraints.
    pub fn requirements(&self) -> BTreeMap<ProviderAddr, VersionConstraints> {
        let mut all: BTreeMap<ProviderAddr, VersionConstraints> = BTreeMap::new();
        for (addr, constraints) in
            self.declarations(|_| true).flat_map(|declared| &declared.requirements.providers)
        {
            all.entry(addr.clone()).or_default().add(constraints);
        }
        all
    }

    /// The declarations of the modules that match `predicate`. A module that is called many times
    /// appears once.
    fn declarations(
        &self,
        predicate: fn(&TreeModule) -> bool,
    ) -> impl Iterator<Item = &Declarations> {
        let mut seen = BTreeSet::new();
        let modules = self.modules.values().filter(move |module| predicate(module));
        let all = modules.map(|module| &module.scan.declarations);
        all.filter(move |declared| seen.insert(Arc::as_ptr(declared))).map(|declared| &**declared)
    }

    /// The blocks, files and provider requirements that were not read, each once.
    pub fn unresolved_parts(&self) -> Vec<UnresolvedPart> {
        let mut parts = BTreeMap::new();
        for declared in self.declarations(|_| true) {
            for part in declared.unresolved.iter().chain(&declared.requirements.unresolved) {
                let location = self.graph_location(&part.location);
                parts
                    .entry(part.location.clone())
                    .or_insert(UnresolvedPart { location, ..part.clone() });
            }
        }
        parts.into_values().collect()
    }

    /// Whether any module has a block of an unknown type, even one without a `source`.
    pub fn has_unknown_blocks(&self) -> bool {
        self.declarations(|_| true).any(|declared| declared.has_unknown_blocks)
    }

    /// The first location that requires each provider.
    pub fn locations(&self) -> BTreeMap<ProviderAddr, Location> {
        let mut locations = BTreeMap::new();
        for (addr, declared_at) in
            self.declarations(|_| true).flat_map(|declared| &declared.requirements.locations)
        {
            locations.entry(addr.clone()).or_insert_with(|| {
                self.graph_location(&Location::new(&declared_at.file, declared_at.line))
            });
        }
        locations
    }

    /// The registry hosts of the providers that the user's own modules require.
    pub fn first_party_hosts(&self) -> BTreeSet<&Hostname> {
        let first_party = self.declarations(|module| module.is_first_party);
        let required = first_party.flat_map(|declared| declared.requirements.providers.keys());
        required.map(ProviderAddr::hostname).chain(self.unit_hosts()).collect()
    }

    /// The registry hosts of the providers that only third-party modules require.
    pub fn third_party_hosts(&self) -> BTreeSet<Hostname> {
        let first_party = self.first_party_hosts();
        let third_party = self.declarations(|module| !module.is_first_party);
        let required = third_party.flat_map(|declared| declared.requirements.providers.keys());
        required
            .map(ProviderAddr::hostname)
            .filter(|host| !first_party.contains(host))
            .cloned()
            .collect()
    }

    fn record_failure(&mut self, key: &str, location: &Location, problem: ModuleCallErrorKind) {
        self.failures.push(ModuleCallError {
            key: key.to_owned(),
            location: location.clone(),
            problem,
        });
    }

    /// Reads modules that do not depend on each other, and follows their calls.
    fn read_batch(&mut self, ready: Vec<ModuleToVisit>) {
        let mut next = Vec::new();
        for ready in ready {
            match self.check_limits().and_then(|()| ready.to_ancestor()) {
                Ok(parent) => {
                    next.push((self.read_request(&ready, &parent), ready, Arc::new(parent)));
                }
                Err(problem) => self.record_failure(&ready.key, &ready.location, problem),
            }
        }

        let modules = self.reader.read(next.iter().map(|(request, ..)| request), self.tool);
        let mut accepted = Vec::new();
        for ((request, mut ready, parent), module) in next.into_iter().zip(modules) {
            match module.and_then(|module| self.count_calls(module)) {
                Ok(module) => {
                    let mut inputs = self.module_inputs(&ready, request.read_root);
                    inputs.is_downloaded = parent.is_downloaded;
                    let instance = ModuleInstance::new(module, inputs, ready.arguments.take());
                    accepted.push((instance, ready, parent));
                }
                Err(problem) => self.record_failure(&ready.key, &ready.location, problem),
            }
        }

        for (instance, ready, parent) in accepted {
            match instance.scan() {
                Ok(scan) => self.add_module(ready, &parent, &instance, scan),
                Err(error) => self.record_failure(&ready.key, &ready.location, error.into()),
            }
        }
    }

    /// Adds a module's calls to the total before they are evaluated.
    fn count_calls(
        &mut self,
        module: Arc<ParsedModule>,
    ) -> Result<Arc<ParsedModule>, ModuleCallErrorKind> {
        self.call_count = self.call_count.saturating_add(module.call_count());
        self.check_limits().map(|()| module)
    }

    /// Fails if the tree has more than `MAX_MODULES` calls, so that no further files are read.
    fn check_limits(&self) -> Result<(), ModuleCallErrorKind> {
        if self.call_count > MAX_MODULES {
            return Err(ErrorKind::Local
                .error(format!("there are more than {MAX_MODULES} modules"))
                .into());
        }
        Ok(())
    }

    /// The directory in which a module may read files: its package, or the repository for a module
    /// on the user's disk. A local source could otherwise declare the whole disk its package.
    fn read_root(&self, ready: &ModuleToVisit, parent: &Ancestor) -> Option<ReadRoot> {
        if parent.is_external {
            return self.repository.clone();
        }
        if parent.is_first_party {
            return Some(
                self.first_party_read_root(&ready.dir)?.with_package_from(ready.package.as_ref()),
            );
        }

        ready.package.clone()
    }

    fn read_request(&self, ready: &ModuleToVisit, parent: &Ancestor) -> ModuleToRead {
        ModuleToRead {
            key: ready.key.clone(),
            dir: self.root_dir.join(&ready.dir),
            is_shared: !parent.is_first_party && Path::new(&ready.dir).is_absolute(),
            read_root: self.read_root(ready, parent),
        }
    }

    /// The read root of a first-party directory: the repository, or the directory itself if a
    /// local call leads out of the repository.
    fn first_party_read_root(&self, dir: &str) -> Option<ReadRoot> {
        let repository = self.repository.as_ref()?;
        let dir = self.root_dir.join(dir);
        let is_inside = !matches!(repository.resolve(&dir), Err(ReadRootError::Outside { .. }));
        if is_inside {
            return Some(repository.clone());
        }

        Some(ReadRoot::for_checkout(&dir).external().with_denied_from(repository.clone()))
    }

    fn module_inputs(&self, ready: &ModuleToVisit, read_root: Option<ReadRoot>) -> ModuleInputs {
        ModuleInputs {
            module_path: ready.dir.clone(),
            workspace: self.root_inputs.workspace.clone(),
            files: FileAccess {
                base: self.root_inputs.files.base.clone(),
                read_root,
                log: Some(self.access_log.clone()),
            },
            ..ModuleInputs::for_root()
        }
    }

    fn add_module(
        &mut self,
        ready: ModuleToVisit,
        parent: &Arc<Ancestor>,
        instance: &Arc<ModuleInstance>,
        scan: ModuleScan,
    ) {
        self.follow_calls(&ready.key, instance, &scan, parent);

        let module = TreeModule {
            source: ready.source.map(|source| source.with_registry(ready.alias.as_ref())),
            version: ready.version,
            dir: ready.dir,
            scan,
            is_first_party: parent.is_first_party,
            package: ready.package,
        };
        self.modules.insert(ready.key, module);
    }

    fn follow_calls(
        &mut self,
        caller: &CallKey,
        instance: &Arc<ModuleInstance>,
        scan: &ModuleScan,
        parent: &Arc<Ancestor>,
    ) {
        let test_parent = Arc::new(parent.for_tests());
        for (index, call) in scan.module_calls.iter().enumerate() {
            let parent = if call.test_file.is_some() { &test_parent } else { parent };
            let unit = if caller.is_empty() { self.unit_as_caller(call, parent) } else { None };
            let parent = unit.as_ref().unwrap_or(parent);

            let arguments = CallArguments { caller: Arc::clone(instance), index };
            let followed = self
                .register_key(caller, call)
                .and_then(|key| self.follow_call(&key, call, arguments, parent));
            if let Err(problem) = followed {
                let separator = if caller.is_empty() { "" } else { "." };
                let key = format!("{caller}{separator}{}", call.key());
                self.record_failure(&key, &call.location, problem);
            }
        }
    }

    /// Builds the key of `call`, and fails if the key is invalid or another call has its directory.
    fn register_key(
        &mut self,
        caller: &CallKey,
        call: &ModuleCall,
    ) -> Result<CallKey, ModuleCallErrorKind> {
        let bad_name =
            |message: String| ErrorKind::Local.error(message).hint("rename the module call");
        let key = caller.call(&call.key()).map_err(|error| bad_name(error.to_string()))?;
        key.parse::<SafePath>().map_err(|error| bad_name(error.to_string()))?;

        let dir_name = if self.ignores_case { key.to_case_folded() } else { key.to_nfc() };
        match self.keys_by_dir.entry(dir_name) {
            Entry::Occupied(other) => {
                let other = other.get();
                Err(bad_name(format!(
                    "it would be installed in the directory of the module `{other}`"
                ))
                .into())
            }
            Entry::Vacant(vacant) => Ok(vacant.insert(key).clone()),
        }
    }

    fn follow_call(
        &mut self,
        key: &CallKey,
        call: &ModuleCall,
        arguments: CallArguments,
        parent: &Arc<Ancestor>,
    ) -> Result<(), ModuleCallErrorKind> {
        let (source, constraints) = parse_call(call, self.tool)?;
        if let ModuleSource::Local(path) = &source {
            let joined = clean_path(&format!("{}/{path}", parent.dir));
            let dir = self.local_dir(parent, &joined)?;
            let (source, dir) = self.resolve_local_source(parent, &dir).unwrap_or((source, dir));

            // A component of a Terraform Stack may have the stack's own directory as its source.
            // That is no cycle, and those `.tf` files are read anyway.
            let is_in_stack = is_stack_file(&call.location.file.to_string_lossy());
            if is_in_stack && parent.check_cycle(None, Some(&dir)).is_err() {
                return Ok(());
            }

            self.ready.push(ModuleToVisit {
                key: key.clone(),
                source: Some(source),
                alias: None,
                version: None,
                package: parent.package.clone(),
                dir,
                is_external: parent.is_external || self.is_linked_outside(parent, &joined),
                call_id: None,
                location: call.location.clone(),
                arguments: Some(arguments),
                parent: Arc::clone(parent),
            });
            return Ok(());
        }

        let (source, alias) = self.resolve_alias(source);
        let unresolved = UnresolvedCall {
            key: key.clone(),
            origin: parent.origin_of(&source),
            source,
            alias,
            constraints,
            location: call.location.clone(),
            is_checkout_relative: false,
        };
        parent.check_cycle(Some(&unresolved.call_id()), None)?;

        self.queue_call(unresolved, Some(arguments), Arc::clone(parent));
        Ok(())
    }

    /// Replaces an alias by the host of the backend, and returns the alias, too. Locks, the cache
    /// and mirrors then never give the packages of two hosts one name.
    fn resolve_alias(&self, source: ModuleSource) -> (ModuleSource, Option<Hostname>) {
        match (source.backend_alias(), &self.backend_host) {
            (Some(alias), Some(host)) => (source.with_registry(Some(host)), Some(alias.clone())),
            (None, _) | (_, None) => (source, None),
        }
    }

    /// The directory of a local module with links resolved, as the tools record it.
    fn local_dir(&self, caller: &Ancestor, joined: &str) -> Result<String, ModuleCallErrorKind> {
        let dir = self.root_dir.join(joined);
        let real = fs::real_path(&dir).ok().filter(|path| path.is_dir());
        let (Some(real), Ok(resolved)) = (real, fs::resolve_links(&self.root_dir, joined)) else {
            return Err(ModuleCallErrorKind::NoDirectory { dir });
        };

        if let Some(package) = &caller.package {
            return match package.resolve(&dir) {
                Ok(_) if contains_git_dir(&resolved) => Err(ErrorKind::Local
                    .error("it is in a directory `.git` of its package, which no hash covers")
                    .hint("ask the module's author to move it out of `.git`")
                    .into()),
                Ok(_) => Ok(resolved),
                Err(_) => Err(ModuleCallErrorKind::OutsidePackage { dir }),
            };
        }

        if self.repository.as_ref().is_some_and(|repository| repository.is_replaceable(&real)) {
            // `install` could replace the files after they were read, and the new ones could call
            // any module (promise 4).
            return Err(ErrorKind::Local
                .error(format!("`{}` is part of an installed package", dir.user_display()))
                .hint("use the source of that package, followed by `//DIRECTORY`")
                .into());
        }

        Ok(resolved)
    }

    /// The source and the directory that OpenTofu records for the local module in `dir`; `None` if it
    /// keeps the written source.
    fn resolve_local_source(&self, caller: &Ancestor, dir: &str) -> Option<(ModuleSource, String)> {
        let is_installed = Path::new(&caller.dir).starts_with(self.resolving_dir.as_ref()?);
        if !is_installed || Path::new(dir).is_relative() {
            return None;
        }

        // It starts from the text of the caller's directory, which may have symlinks.
        let start = fs::normalize_path(&self.root_inputs.files.base.join(&caller.dir));
        let path = fs::to_slash_string(&fs::relative_path(&start, Path::new(dir)));
        let joined = clean_path(&format!("{}/{path}", caller.dir));

        let source = ModuleSource::parse(&format!("./{path}"), self.tool).ok()?;
        let is_same = fs::real_path(&self.root_dir.join(&joined)).ok()? == Path::new(dir);
        is_same.then_some((source, fs::resolve_links(&self.root_dir, &joined).ok()?))
    }

    /// Whether the path of a local module is in the repository, but a link leads out of it.
    fn is_linked_outside(&self, caller: &Ancestor, joined: &str) -> bool {
        if caller.package.is_some() {
            return false;
        }

        self.repository.as_ref().is_some_and(|repository| {
            repository.contains_lexically(&self.root_dir, joined)
                && repository.resolve(&self.root_dir.join(joined)).is_err()
        })
    }
}

impl UnresolvedCall {
    /// A call for a module that the user names on the command line. `number` makes its key unique.
    pub fn from_command_line(
        number: usize,
        source: ModuleSource,
        constraints: Option<ModuleConstraints>,
    ) -> Self {
        Self {
            key: CallKey::numbered(number),
            source,
            alias: None,
            constraints,
            location: Location::new("command line", 1),
            origin: SourceAuthor::FirstParty,
            is_checkout_relative: false,
        }
    }

    /// The source as the call writes it, which is what the tools record in `modules.json`.
    pub fn written_source(&self) -> ModuleSource {
        self.source.with_registry(self.alias.as_ref())
    }

    /// Whether the call belongs in the module lock, which all checkouts share.
    pub fn needs_lock_entry(&self) -> bool {
        !self.is_checkout_relative
    }

    /// Identifies the called module together with its constraint, because a module may call another
    /// version of itself. It can contain secrets.
    fn call_id(&self) -> String {
        match &self.constraints {
            Some(constraints) => format!("{} {constraints}", self.source),
            None => self.source.to_string(),
        }
    }
}

fn parse_call(
    call: &ModuleCall,
    tool: Tool,
) -> Result<(ModuleSource, Option<ModuleConstraints>), ModuleCallErrorKind> {
    let text = match &call.source {
        CallSource::Literal(text) => text,
        CallSource::UnsupportedSyntax(cause) => {
            return Err(ModuleCallErrorKind::UnsupportedSyntax(cause.clone()));
        }
        CallSource::Unknown(problem) => {
            let problem = problem.clone();
            return Err(ModuleCallErrorKind::Evaluation { problem, tool });
        }
    };

    register_address(text);
    let source = match call.version {
        Some(_) => ModuleSource::parse_versioned(text, tool),
        None => ModuleSource::parse(text, tool),
    };
    let invalid = |error| {
        if !call.source_location.is_external {
            return ModuleCallErrorKind::Source(error);
        }
        // The parser's error would quote text from outside the repository, which may be secret
        // (promise 5).
        let message = "its source is invalid, and in a linked file outside the repository";
        ErrorKind::Local.error(message).hint(VALIDATE_HINT).into()
    };
    let source = source.map_err(invalid)?;

    let constraints = call.version.as_deref().map(str::parse).transpose();
    let constraints =
        constraints.map_err(|error| Diagnostic::from(error).with_kind(ErrorKind::Local))?;
    Ok((source, constraints))
}
