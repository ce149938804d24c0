//! The walk over a whole tree of modules (facts/modules 3.1, 3.3, 5).
//!
//! The walk only reads directories. [`ModuleWalk::advance`] reads all modules on disk and returns
//! the calls whose directories are not known yet. The caller obtains those modules and passes each
//! directory to [`ModuleWalk::place`]. [`ModuleWalk::run`] does both with a callback. A call that
//! cannot be followed is reported as a failure and does not stop the others.
//!
//! The configurations are untrusted. Known attacks, and the answer to each:
//! - *Modules that call each other in a circle*, for which the tools recurse until names are too
//!   long: each module is compared with all of its callers, by source and by directory. Modules
//!   that are only called by tests may call the root module, because only the root module's tests
//!   are read.
//! - *Circles that change their source in each round*, and trees that double at each level: refused
//!   beyond [`MAX_DEPTH`] levels and [`MAX_MODULES`] modules. Each directory is read
//!   only once, however often it is called.
//! - *A downloaded module that calls directories beside its package*, by name or through a link, to
//!   have them read: refused if the package is known ([`ModuleWalk::place`]).
//! - *A call with the whole disk as its package, `/.//DIR`, whose module can then read every file*:
//!   modules on the user's disk can only read files in the repository.
//! - *A link that leaves a package on the disk*, and so leads elsewhere in the tools' copy: refused.
//! - *A link in the user's repository that leads out of it*: followed, but the values in the files
//!   there are unknown (promise 5).
//! - *Calls whose packages would replace each other or other files*: only a [`CallKey`] gets a
//!   directory, and each directory belongs to one call.
//! - *Hostile configuration*: read by [`scan`](crate::config::scan), which has its own limits.

mod ancestor;
mod reader;

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;

use crate::address::{
    CallKey, Hostname, ModuleSource, ProviderAddr, RegistryModule, Tool, clean_path, passes_git,
};
use crate::config::RootModule;
use crate::config::module_problem::{ModuleFailure, ModuleProblem};
use crate::config::scan::{
    CallSource, Declarations, ModuleCall, ModuleKind, ModuleScan, ParsedModule, ScanError, VALIDATE,
};
use crate::config::values::{Files, Given, Inputs, Withheld};
use crate::disk::{self, Boundary, BoundaryError, SafePath};
use crate::failure::{Diagnostic, ExitCode, Location};
use crate::version::{ModuleConstraints, ModuleVersion, VersionConstraints};

use ancestor::Ancestor;
use reader::{ModuleReader, Wanted, in_parallel};

/// The maximum number of callers above a module.
pub const MAX_DEPTH: usize = 64;

/// The maximum number of modules in a tree.
pub const MAX_MODULES: usize = 20_000;

/// The number of modules that are read before the limits are checked again.
const AT_ONCE: usize = 32;

/// A call whose module has no known directory yet.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OpenCall {
    /// Also the name of the package's directory.
    pub key: CallKey,
    /// A registry or remote source.
    pub source: ModuleSource,
    /// `None` if the call has no `version`.
    pub constraints: Option<ModuleConstraints>,
    pub place: Location,
    /// Whether the calling module is on the user's disk and was not downloaded.
    pub is_own: bool,
    /// Whether the user's own module makes the call, or a named source of the same organisation.
    pub is_named: bool,
}

/// A module in the tree that has been read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TreeModule {
    /// The source of the call, or `None` for the root module.
    pub source: Option<ModuleSource>,
    /// The version, if the module comes from a registry.
    pub version: Option<ModuleVersion>,
    /// The directory as in the manifest: separated by `/`, and either absolute or relative to the
    /// root module's directory.
    pub dir: String,
    pub scan: ModuleScan,
    /// Whether the module is on the user's disk and was not downloaded.
    pub is_own: bool,
}

/// The package, directory and version of a module.
pub type PlacedModule = (Option<PathBuf>, String, Option<ModuleVersion>);

/// A tree of modules that grows as they are read.
#[derive(Debug)]
pub struct ModuleWalk {
    root_dir: PathBuf,
    /// The same directory, as expressions see it.
    working_dir: PathBuf,
    tool: Tool,
    workspace: Result<String, Withheld>,
    /// The repository of the user's own modules.
    repository: Option<Boundary>,
    reader: ModuleReader,
    ready: Vec<Ready>,
    waiting: BTreeMap<CallKey, Waiting>,
    /// Whether the file system ignores case in directory names.
    ignores_case: bool,
    /// The keys of all calls, in a form that differs exactly if their directories differ.
    places: BTreeMap<String, CallKey>,
    /// The number of calls in the modules read so far.
    calls: usize,
    /// The modules read so far.
    pub modules: BTreeMap<CallKey, TreeModule>,
    /// The calls that could not be followed.
    pub failures: Vec<ModuleFailure>,
}

/// A module whose directory is known.
#[derive(Debug)]
struct Ready {
    key: CallKey,
    source: Option<ModuleSource>,
    version: Option<ModuleVersion>,
    /// The package that it was downloaded with. Nothing in it may lead out of the package.
    package: Option<Boundary>,
    dir: String,
    /// See [`Ancestor::is_outside`].
    is_outside: bool,
    /// The source and constraint as written, or `None` for a local module.
    call: Option<String>,
    place: Location,
    arguments: BTreeMap<String, Given>,
    above: Arc<Ancestor>,
}

/// The data of a call that is kept until its directory is known.
#[derive(Debug)]
struct Waiting {
    call: OpenCall,
    arguments: BTreeMap<String, Given>,
    above: Arc<Ancestor>,
}

impl ModuleWalk {
    /// Starts from a root module with its own `inputs`.
    pub fn start(root: &RootModule, inputs: &Inputs) -> Result<Self, ScanError> {
        let mut walk = Self {
            root_dir: root.dir.clone(),
            working_dir: inputs.files.base.clone(),
            workspace: inputs.workspace.clone(),
            repository: Some(root.repository.clone()),
            ignores_case: disk::ignores_case(&root.dir),
            ..Self::of_calls(root.tool)
        };
        let within = walk.own_boundary(".");
        let parsed = ParsedModule::read(&root.dir, within.as_ref(), root.tool, ModuleKind::Root)?;
        let scan = parsed.scan(inputs)?;
        walk.calls = parsed.call_count();
        let is_own = root.is_own;
        let package = within.filter(|_| !is_own);
        walk.follow_calls(&CallKey::root(), &scan, &Arc::new(Ancestor::root(package)));
        let root = TreeModule { source: None, version: None, dir: ".".to_owned(), scan, is_own };
        walk.modules.insert(CallKey::root(), root);
        Ok(walk)
    }

    /// A walk without a root module, which starts from the calls added with [`Self::open`].
    pub fn of_calls(tool: Tool) -> Self {
        Self {
            root_dir: PathBuf::new(),
            working_dir: PathBuf::new(),
            tool,
            workspace: Inputs::of_root().workspace,
            repository: None,
            reader: ModuleReader::default(),
            ready: Vec::new(),
            waiting: BTreeMap::new(),
            ignores_case: false,
            places: BTreeMap::new(),
            calls: 0,
            modules: BTreeMap::new(),
            failures: Vec::new(),
        }
    }

    /// Adds a call that is not in any module. Its module gets no arguments.
    pub fn open(&mut self, call: OpenCall) {
        let waiting =
            Waiting { call, arguments: BTreeMap::new(), above: Arc::new(Ancestor::root(None)) };
        self.waiting.insert(waiting.call.key.clone(), waiting);
    }

    /// Reads every module whose directory is known, including the local modules that they call.
    /// Returns the calls whose directories are unknown, ordered by key. Blocks.
    pub fn advance(&mut self) -> Vec<OpenCall> {
        while !self.ready.is_empty() {
            let later = self.ready.split_off(self.ready.len().min(AT_ONCE));
            let next = std::mem::replace(&mut self.ready, later);
            self.read(next);
        }
        self.waiting.values().map(|it| it.call.clone()).collect()
    }

    /// Sets the version of an open call and its directory `dir`, as written in the manifest. The
    /// directory is in the package that was downloaded to `package`, or in the repository if
    /// something else put it there. Nothing outside of these is read, whatever local calls and
    /// links say.
    pub fn place(
        &mut self,
        key: &str,
        package: Option<PathBuf>,
        dir: impl Into<String>,
        version: Option<ModuleVersion>,
    ) {
        let package = package.map(|package| Boundary::of_package(&self.root_dir.join(package)));
        let package = package.or_else(|| self.repository.clone().map(Boundary::confined));
        let Some(Waiting { call, arguments, above }) = self.waiting.remove(key) else {
            return;
        };
        self.ready.push(Ready {
            call: Some(call.text()),
            key: call.key,
            source: Some(call.source),
            version,
            package,
            dir: dir.into(),
            is_outside: false,
            place: call.place,
            arguments,
            above,
        });
    }

    /// Drops an open call whose module cannot be obtained. The caller reports the reason.
    pub fn give_up(&mut self, key: &str) {
        self.waiting.remove(key);
    }

    /// Walks the whole tree. `obtain` returns the package, directory and version of an open call,
    /// as for [`Self::place`], or `None` to drop the call. Blocks.
    pub fn run(&mut self, mut obtain: impl FnMut(&OpenCall) -> Option<PlacedModule>) {
        loop {
            let open = self.advance();
            if open.is_empty() {
                return;
            }
            for call in open {
                match obtain(&call) {
                    Some((package, dir, version)) => self.place(&call.key, package, dir, version),
                    None => self.give_up(&call.key),
                }
            }
        }
    }

    /// Every provider required by the modules read so far, with their combined constraints.
    pub fn requirements(&self) -> BTreeMap<ProviderAddr, VersionConstraints> {
        let mut all: BTreeMap<ProviderAddr, VersionConstraints> = BTreeMap::new();
        for (addr, constraints) in self.declared(|_| true).flat_map(|it| &it.requirements) {
            all.entry(addr.clone()).or_default().add(constraints);
        }
        all
    }

    /// What the modules that `is_meant` matches declare. Some are called thousands of times, but each is
    /// listed once.
    fn declared(&self, is_meant: fn(&TreeModule) -> bool) -> impl Iterator<Item = &Declarations> {
        let mut seen = BTreeSet::new();
        let modules = self.modules.values().filter(move |module| is_meant(module));
        let declared = modules.map(|module| &module.scan.declared);
        declared.filter(move |it| seen.insert(Arc::as_ptr(it))).map(|it| &**it)
    }

    /// Where the providers are required: for each, the first place.
    pub fn places(&self) -> BTreeMap<ProviderAddr, Location> {
        let mut places = BTreeMap::new();
        for (addr, at) in self.declared(|_| true).flat_map(|it| &it.places) {
            let place = || Location::new(&at.file, at.line);
            places.entry(addr.clone()).or_insert_with(place);
        }
        places
    }

    /// The registry hosts of the providers that the user's own modules require.
    pub fn own_hosts(&self) -> BTreeSet<&Hostname> {
        let own = self.declared(|module| module.is_own);
        own.flat_map(|it| it.requirements.keys()).map(ProviderAddr::hostname).collect()
    }

    /// The registry hosts of the providers that only modules of others require.
    pub fn hosts_of_others(&self) -> BTreeSet<Hostname> {
        let own = self.own_hosts();
        let others = self.declared(|module| !module.is_own);
        let required = others.flat_map(|it| it.requirements.keys());
        required.map(ProviderAddr::hostname).filter(|host| !own.contains(host)).cloned().collect()
    }

    fn fail(&mut self, key: &str, place: &Location, problem: ModuleProblem) {
        self.failures.push(ModuleFailure { key: key.to_owned(), place: place.clone(), problem });
    }

    /// Reads modules that do not depend on each other, and follows their calls.
    fn read(&mut self, ready: Vec<Ready>) {
        let mut next = Vec::new();
        for ready in ready {
            match self.check_limits().and_then(|()| ready.ancestor()) {
                Ok(above) => next.push((self.wanted(&ready, &above), ready, Arc::new(above))),
                Err(problem) => self.fail(&ready.key, &ready.place, problem),
            }
        }
        let modules = self.reader.read(next.iter().map(|(wanted, ..)| wanted), self.tool);
        let mut admitted = Vec::new();
        for ((_, ready, above), module) in next.into_iter().zip(modules) {
            match module.and_then(|module| self.admit(module)) {
                Ok(module) => admitted.push((module, self.inputs_of(&ready, &above), ready, above)),
                Err(problem) => self.fail(&ready.key, &ready.place, problem),
            }
        }
        let scans = in_parallel(&admitted, |(module, inputs, ..)| module.scan(inputs));
        for ((_, _, ready, above), scan) in admitted.into_iter().zip(scans) {
            match scan {
                Ok(scan) => self.enter(ready, &above, scan),
                Err(error) => self.fail(&ready.key, &ready.place, error.into()),
            }
        }
    }

    /// Adds a module's calls to the total before they are evaluated.
    fn admit(&mut self, module: Arc<ParsedModule>) -> Result<Arc<ParsedModule>, ModuleProblem> {
        self.calls = self.calls.saturating_add(module.call_count());
        self.check_limits().map(|()| module)
    }

    /// Once a limit is exceeded, no more files are read.
    fn check_limits(&self) -> Result<(), ModuleProblem> {
        if self.calls > MAX_MODULES {
            return Err(ExitCode::Local
                .error(format!("there are more than {MAX_MODULES} modules"))
                .into());
        }
        Ok(())
    }

    /// The boundary for reading a module: its package, or the repository if the module is on the
    /// user's disk, where any directory can be declared a package.
    fn boundary(&self, ready: &Ready, above: &Ancestor) -> Option<Boundary> {
        if above.is_outside {
            return self.repository.clone();
        }
        if above.is_own {
            return Some(self.own_boundary(&ready.dir)?.in_package_of(ready.package.as_ref()));
        }
        ready.package.clone()
    }

    fn wanted(&self, ready: &Ready, above: &Ancestor) -> Wanted {
        Wanted {
            key: ready.key.clone(),
            dir: self.root_dir.join(&ready.dir),
            within: self.boundary(ready, above),
        }
    }

    /// The boundary for reading a directory of the user: the repository, or the directory itself if a
    /// local call leads out of the repository.
    fn own_boundary(&self, dir: &str) -> Option<Boundary> {
        let repository = self.repository.as_ref()?;
        let dir = self.root_dir.join(dir);
        let is_inside = !matches!(repository.resolve(&dir), Err(BoundaryError::Outside { .. }));
        let elsewhere = || Boundary::of_checkout(&dir).external().like(repository.clone());
        Some(if is_inside { repository.clone() } else { elsewhere() })
    }

    fn inputs_of(&self, ready: &Ready, above: &Ancestor) -> Inputs {
        Inputs {
            variables: ready.arguments.clone(),
            unread: None,
            module_path: ready.dir.clone(),
            workspace: self.workspace.clone(),
            files: Files { base: self.working_dir.clone(), within: self.boundary(ready, above) },
        }
    }

    fn enter(&mut self, ready: Ready, above: &Arc<Ancestor>, mut scan: ModuleScan) {
        self.follow_calls(&ready.key, &scan, above);
        for call in &mut scan.module_calls {
            // They have been passed on already.
            call.arguments.clear();
        }
        let module = TreeModule {
            source: ready.source,
            version: ready.version,
            dir: ready.dir,
            scan,
            is_own: above.is_own,
        };
        self.modules.insert(ready.key, module);
    }

    fn follow_calls(&mut self, caller: &CallKey, scan: &ModuleScan, above: &Arc<Ancestor>) {
        let above_tests = Arc::new(above.of_its_tests());
        for call in &scan.module_calls {
            let above = if call.test_file.is_some() { &above_tests } else { above };
            let place =
                Location { snippet: call.snippet.clone(), ..Location::new(&call.file, call.line) };
            let followed =
                self.key_of(caller, call).and_then(|key| self.follow(&key, &place, call, above));
            if let Err(problem) = followed {
                let separator = if caller.is_empty() { "" } else { "." };
                let key = format!("{caller}{separator}{}", call.key());
                self.fail(&key, &place, problem);
            }
        }
    }

    /// The key of a call. Each key gets its own package directory.
    fn key_of(&mut self, caller: &CallKey, call: &ModuleCall) -> Result<CallKey, ModuleProblem> {
        let bad_name =
            |message: String| ExitCode::Local.error(message).hint("rename the module call");
        let key = caller.call(&call.key()).map_err(|error| bad_name(error.to_string()))?;
        key.parse::<SafePath>().map_err(|error| bad_name(error.to_string()))?;
        let place = if self.ignores_case { key.folded() } else { key.composed() };
        match self.places.entry(place) {
            Entry::Occupied(other) => {
                let other = other.get();
                Err(bad_name(format!(
                    "it would be installed in the directory of the module `{other}`"
                ))
                .into())
            }
            Entry::Vacant(free) => Ok(free.insert(key).clone()),
        }
    }

    fn follow(
        &mut self,
        key: &CallKey,
        place: &Location,
        call: &ModuleCall,
        above: &Arc<Ancestor>,
    ) -> Result<(), ModuleProblem> {
        let (source, constraints) = parse_call(call, self.tool)?;
        if let ModuleSource::Local(path) = &source {
            let joined = clean_path(&format!("{}/{path}", above.dir));
            self.ready.push(Ready {
                key: key.clone(),
                source: Some(source),
                version: None,
                package: above.package.clone(),
                dir: self.local_dir(above, &joined)?,
                is_outside: above.is_outside || self.is_linked_outside(above, &joined),
                call: None,
                place: place.clone(),
                arguments: call.arguments.clone(),
                above: Arc::clone(above),
            });
            return Ok(());
        }
        let open = OpenCall {
            key: key.clone(),
            is_named: above.names(&source),
            source,
            constraints,
            place: place.clone(),
            is_own: above.is_own,
        };
        above.refuse_cycle(Some(&open.text()), None)?;
        let waiting =
            Waiting { call: open, arguments: call.arguments.clone(), above: Arc::clone(above) };
        self.waiting.insert(key.clone(), waiting);
        Ok(())
    }

    /// The directory of a local module with links resolved, as the tools record it.
    fn local_dir(&self, caller: &Ancestor, joined: &str) -> Result<String, ModuleProblem> {
        let dir = self.root_dir.join(joined);
        let real = disk::real_path(&dir).ok().filter(|it| it.is_dir());
        let (Some(real), Ok(resolved)) = (real, disk::resolve_links(&self.root_dir, joined)) else {
            return Err(ModuleProblem::NoDirectory { dir });
        };
        if let Some(package) = &caller.package {
            return match package.resolve(&dir) {
                Ok(_) if passes_git(&resolved) => Err(ExitCode::Local
                    .error("it is in a directory `.git` of its package, which no hash covers")
                    .hint("ask the module's author to move it out of `.git`")
                    .into()),
                Ok(_) => Ok(resolved),
                Err(_) => Err(ModuleProblem::OutsidePackage { dir }),
            };
        }
        if self.repository.as_ref().is_some_and(|it| it.is_replaceable(&real)) {
            // `install` could replace the files after they were read, and the new ones could call
            // any module (promise 4).
            return Err(ExitCode::Local
                .error(format!("`{}` is part of an installed package", dir.display()))
                .hint("use the source of that package, followed by `//DIRECTORY`")
                .into());
        }
        Ok(resolved)
    }

    /// Whether the path of a local module is in the repository, but a link leads out of it.
    fn is_linked_outside(&self, caller: &Ancestor, joined: &str) -> bool {
        let repository = self.repository.as_ref().filter(|_| caller.package.is_none());
        repository.is_some_and(|it| {
            it.names(&self.root_dir, joined) && it.resolve(&self.root_dir.join(joined)).is_err()
        })
    }
}

impl OpenCall {
    /// A module that the user names on the command line, as if a configuration called it.
    pub fn of_command_line(
        number: usize,
        module: RegistryModule,
        constraints: Option<ModuleConstraints>,
    ) -> Self {
        Self {
            key: CallKey::numbered(number),
            source: ModuleSource::Registry(module),
            constraints,
            place: Location::new("command line", 1),
            is_own: true,
            is_named: true,
        }
    }

    /// Identifies the called module together with its constraint, because a module may call another
    /// version of itself. It can contain secrets.
    fn text(&self) -> String {
        match &self.constraints {
            Some(constraints) => format!("{} {constraints}", self.source),
            None => self.source.to_string(),
        }
    }
}

fn parse_call(
    call: &ModuleCall,
    tool: Tool,
) -> Result<(ModuleSource, Option<ModuleConstraints>), ModuleProblem> {
    let text = match &call.source {
        CallSource::Literal(text) => text,
        CallSource::Unknown(problem) => {
            let problem = problem.clone();
            return Err(ModuleProblem::Value { problem, tool });
        }
    };
    let source = match call.version {
        Some(_) => ModuleSource::parse_versioned(text, tool),
        None => ModuleSource::parse(text, tool),
    };
    let invalid = |error| {
        if !call.is_outside {
            return ModuleProblem::Source(error);
        }
        // The error would quote the source (promise 5).
        let message = "its source is invalid, and in a linked file outside the repository";
        ExitCode::Local.error(message).hint(VALIDATE).into()
    };
    let source = source.map_err(invalid)?;
    let constraints = call.version.as_deref().map(str::parse).transpose();
    Ok((
        source,
        constraints.map_err(|error| Diagnostic::from(error).with_exit_code(ExitCode::Local))?,
    ))
}

#[cfg(test)]
mod tests;
