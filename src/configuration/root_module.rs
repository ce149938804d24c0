//! A root module on disk: its repository, its data directory and the values of its variables.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::path::{Component, Path, PathBuf};

use provender_foundation::address::{Platform, ProviderAddr, Tool, clean_path};
use provender_foundation::fs::{self, ConfinedPath, ReadRoot, ResolvedPath, normalize_path};
use provender_settings::{Environment, environment, find_repository_root, home_dir, user_data_dir};

use crate::eval::{FileAccess, InputValue, ModuleInputs, ValueRestriction};
use crate::init_args::{VariableArg, backend_args, clean_test_dir, test_dir};
use crate::lockfile::LockFiles;
use crate::terragrunt::UnitEnvironment;
use crate::tfvars::{load_auto_tfvars, load_var_file};
use crate::tool_choice::{ToolChoice, ToolChoiceOrigin};

/// The file in the data directory with the name of the selected workspace.
const WORKSPACE_FILE: &str = "environment";
/// The workspace whose state is in the root module's directory itself.
pub(crate) const DEFAULT_WORKSPACE: &str = "default";
/// The maximum size of the workspace file, which contains one word.
const MAX_WORKSPACE_FILE_BYTES: u64 = 4096;
/// The default data directory.
const DATA_DIR: &str = ".terraform";

/// A directory in which the tool runs, with everything needed to read its configuration as the tool
/// would.
///
/// Commands create a value for each selected directory with [`Self::new`], and apply their options
/// with the `with_*` methods. It holds paths and inputs, but no parsed configuration;
/// [`crate::ModuleWalk`] reads that. The configuration may be untrusted, so its expressions read
/// only files in `repository`, and only the environment variables that the user has allowed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RootModule {
    pub dir: PathBuf,
    pub kind: RootModuleKind,
    /// The absolute path of `dir`, as a tool that runs there sees it.
    pub working_dir: PathBuf,
    /// The value of `PWD`, which keeps the links through which the user has come.
    pub(super) shell_dir: Option<PathBuf>,
    /// `.terraform`, or the directory in `TF_DATA_DIR`.
    pub data_dir: ConfinedPath,
    /// `data_dir` as `TF_DATA_DIR` spells it: absolute, or relative to `dir`.
    pub data_dir_name: PathBuf,
    pub tool: Tool,
    /// Whether the tool records a local call in a downloaded module by the real path of its directory,
    /// as OpenTofu does since 1.12.16 and 1.13.14 (facts/modules 3.2).
    pub resolves_local_sources: bool,
    tool_choice: ToolChoice,
    /// How provider addresses in its state are read.
    pub state_addresses: StateAddressMode,
    /// The directory in which this program keeps per-user data, if the home directory is known.
    pub user_data_dir: Option<PathBuf>,
    /// The directory whose files the configuration may read: the nearest parent with `.git`, or
    /// else the root module's own directory.
    pub repository: ReadRoot,
    /// `false` if the root module is inside a downloaded package or a cache. Its lock files are
    /// then ignored for other root modules and for mirrors.
    pub is_first_party: bool,
    pub(super) is_in_repository: bool,
    /// The paths of the lock files: in `dir`, unless `locate_lock_files` has found them elsewhere.
    pub lock_files: LockFiles,
    /// The directory with its test files, relative to `dir`.
    pub(super) test_dir: String,
    /// The workspace in `TF_WORKSPACE`.
    pub(crate) env_workspace: Option<String>,
    /// The host in `TF_CLOUD_HOSTNAME`.
    pub(crate) cloud_hostname: Option<String>,
    /// The values of `-backend-config` in the arguments that the environment adds to `init`.
    pub(crate) backend_args: Vec<String>,
    /// Values of variables from `TF_VAR_*`.
    env_variables: BTreeMap<String, String>,
    /// The `-var` and `-var-file` flags in `TF_CLI_ARGS` and `TF_CLI_ARGS_init`, or the name of the
    /// environment variable that cannot be parsed.
    env_variable_args: Result<Vec<VariableArg>, &'static str>,
    /// Which of `TF_CLI_ARGS` and `TF_CLI_ARGS_init` are set.
    env_args_names: Vec<&'static str>,
    /// The environment variables that `--allow-env` names.
    allowed_env: Vec<String>,
    pub(crate) purpose: ReadPurpose,
    /// The values of `--var` and `--var-file`.
    cli_variable_args: Vec<VariableArg>,
    /// If this is a working copy, the values that its unit passes to it.
    pub(super) unit_inputs: Option<Box<ModuleInputs>>,
}

/// Where the configuration of a root module comes from.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RootModuleKind {
    /// An ordinary root module, whose configuration is in its own directory.
    Plain,
    /// A Terragrunt unit: its source, its own files and its generated files. Only lock files are
    /// written to its directory, because the tool never runs there.
    Unit(UnitEnvironment),
    /// A Terraform Stack. Only lock files are written to its directory, because `terraform stacks`
    /// has a data directory of its own format.
    Stack,
}

/// Why a root module is read, which decides what its sources may depend on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ReadPurpose {
    /// The user is going to run the root module. If the user has named the tool, module sources may
    /// use environment variables.
    Use,
    /// The root module is checked as part of an untrusted pull request; see
    /// [`RootModule::restrict_for_review`].
    Review,
}

impl RootModule {
    /// The root module in `dir`, with the data directory and the workspace from `environment`.
    pub fn new(dir: impl Into<PathBuf>, environment: &Environment, choice: ToolChoice) -> Self {
        let dir = dir.into();
        let env_workspace = environment.non_empty(environment::TF_WORKSPACE).map(str::to_owned);
        let env_variables = environment.iter().filter_map(|(name, value)| {
            let name = name.strip_prefix(environment::TF_VAR_PREFIX)?;
            Some((name.to_owned(), value.to_owned()))
        });
        let mut env_args_names = vec![environment::TF_CLI_ARGS, environment::TF_CLI_ARGS_INIT];
        env_args_names.retain(|name| environment.non_empty(name).is_some());

        let home = home_dir(environment);
        let repository_root = find_repository_root(&dir, home.as_deref());
        let data_dir =
            resolve_data_dir(&dir, find_repository_root(&dir, None).as_deref(), environment);
        let repository = ReadRoot::for_checkout(repository_root.as_deref().unwrap_or(&dir));
        let repository =
            repository.with_denied(denied_data_dirs(&dir, data_dir.unchecked(), environment));

        let root = Self {
            kind: RootModuleKind::Plain,
            unit_inputs: None,
            working_dir: working_dir(&dir, environment),
            shell_dir: environment.non_empty(environment::PWD).map(PathBuf::from),
            repository,
            is_first_party: true,
            lock_files: LockFiles::in_dir(&ConfinedPath::new(&dir)),
            test_dir: test_dir(environment),
            cloud_hostname: environment
                .non_empty(environment::TF_CLOUD_HOSTNAME)
                .map(str::to_owned),
            backend_args: backend_args(environment),
            is_in_repository: repository_root.is_some(),
            env_variables: env_variables.collect(),
            env_variable_args: VariableArg::from_environment(environment),
            env_args_names,
            allowed_env: Vec::new(),
            purpose: ReadPurpose::Use,
            cli_variable_args: Vec::new(),
            data_dir,
            data_dir_name: self::data_dir(environment),
            resolves_local_sources: choice.tool == Tool::Tofu,
            state_addresses: StateAddressMode::from_environment(choice.tool, environment),
            user_data_dir: user_data_dir(environment),
            dir,
            tool: choice.tool,
            tool_choice: choice,
            env_workspace,
        };
        root.confine_to_package()
    }

    /// If the root module is inside a downloaded package or a cache, treats it as third-party code
    /// that may read only its own directory.
    fn confine_to_package(mut self) -> Self {
        let is_in_package = |dir: PathBuf| {
            self.repository.is_denied(&dir) || dir.ancestors().any(is_unpacked_provider)
        };
        if fs::canonicalize(&self.dir).is_ok_and(is_in_package) {
            self.repository = ReadRoot::new(&self.dir).with_denied_from(self.repository);
            self.is_first_party = false;
        }

        self
    }

    /// The tool whose rules apply to the root module, and how that tool was chosen.
    pub fn tool_choice(&self) -> ToolChoice {
        ToolChoice { tool: self.tool, ..self.tool_choice.clone() }
    }

    /// The directory of the installed modules, as the tools spell it in `modules.json`.
    pub fn modules_dir_name(&self) -> String {
        clean_path(&fs::to_slash_string(&self.data_dir_name.join("modules")))
    }

    /// Lets module sources use the environment variables with these names.
    #[must_use]
    pub fn with_allowed_env(self, allowed_env: Vec<String>) -> Self {
        Self { allowed_env, ..self }
    }

    /// Treats the root module as an untrusted pull request. Module sources may use only the
    /// variables in `--allow-env`, since others could leak secrets (promise 5). The backend saved
    /// in the data directory is ignored, since it could name the attacker's registry (promise 3).
    pub fn restrict_for_review(&mut self) {
        self.purpose = ReadPurpose::Review;
    }

    /// Why module sources may not use this environment variable; `None` if they may.
    fn env_restriction(&self, variable: &str) -> Option<ValueRestriction> {
        let variable = variable.to_owned();
        if self.is_first_party && self.allowed_env.contains(&variable) {
            return None;
        }

        match self.purpose {
            ReadPurpose::Use => {
                let is_allowed =
                    self.is_first_party && self.tool_choice.chosen_by == ToolChoiceOrigin::User;
                (!is_allowed).then_some(ValueRestriction::Environment { variable })
            }
            ReadPurpose::Review => Some(ValueRestriction::NotAllowed { variable }),
        }
    }

    /// Forbids the configuration to read these directories of packages, even if they are in the
    /// repository.
    #[must_use]
    pub fn with_denied_dirs(mut self, denied: &[PathBuf]) -> Self {
        self.repository = self.repository.with_denied(denied.to_vec());
        self
    }

    /// Reads the tests in `dir`, if there is one, as with `-test-directory`.
    #[must_use]
    pub fn with_test_dir(self, dir: Option<&str>) -> Self {
        Self { test_dir: dir.map_or(self.test_dir, clean_test_dir), ..self }
    }

    /// Adds variable values from command-line options.
    #[must_use]
    pub fn with_variables(self, args: Vec<VariableArg>) -> Self {
        Self { cli_variable_args: args, ..self }
    }

    /// For a root module outside any repository, sets the read root to `search_root`, the directory
    /// that was searched for root modules. The root of the file system and directories that contain
    /// `home` are not used.
    #[must_use]
    pub fn with_search_root(mut self, search_root: &Path, home: Option<&Path>) -> Self {
        if !self.is_in_repository {
            let read_root = ReadRoot::for_checkout(search_root);
            let has_home = home.is_some_and(|home| read_root.resolve(home).is_ok());
            if !has_home && search_root.parent().is_some() && read_root.resolve(&self.dir).is_ok() {
                self.repository = read_root.with_denied_from(self.repository);
            }
        }

        self.confine_to_package()
    }

    /// The selected workspace, from the environment or the data directory. It is unknown if the
    /// tools would read a file that is not read here, such as a link, which could lead to a secret.
    pub(crate) fn workspace(&self) -> Result<String, ValueRestriction> {
        if let Some(name) = &self.env_workspace {
            return Ok(name.clone());
        }

        let file = self.workspace_file();
        let read = || {
            let bytes = fs::read_capped(file.unchecked(), MAX_WORKSPACE_FILE_BYTES).ok()?;
            String::from_utf8(bytes).ok()
        };
        let text = match file.checked_exists() {
            Ok(true) => read(),
            Ok(false) => Some(String::new()),
            Err(_) => file.unchecked().symlink_metadata().is_err().then(String::new),
        };

        let text = text.ok_or_else(|| ValueRestriction::UnreadableWorkspace {
            file: file.unchecked().to_path_buf(),
        })?;
        let name = text.trim();
        Ok(if name.is_empty() { DEFAULT_WORKSPACE } else { name }.to_owned())
    }

    /// The inputs for evaluating the sources of its module calls. As in the tools, later values
    /// replace earlier ones.
    pub fn inputs(&self) -> ModuleInputs {
        let mut inputs =
            self.unit_inputs.as_deref().cloned().unwrap_or_else(ModuleInputs::for_root);
        inputs.workspace = match self.env_restriction(environment::TF_WORKSPACE) {
            Some(restriction) if self.env_workspace.is_some() => Err(restriction),
            Some(_) | None => self.workspace(),
        };
        inputs.files = FileAccess {
            base: self.working_dir.clone(),
            read_root: Some(self.repository.clone()),
            log: None,
        };

        for (name, text) in &self.env_variables {
            let variable = format!("{}{name}", environment::TF_VAR_PREFIX);
            let input = text_input(text, self.env_restriction(&variable));
            inputs.variables.insert(name.clone(), input);
        }

        load_auto_tfvars(&self.dir, &self.repository, &mut inputs);
        self.add_variable_args(&mut inputs);
        inputs
    }

    /// Adds the values of `-var` and `-var-file`, which replace all others.
    pub(crate) fn add_variable_args(&self, inputs: &mut ModuleInputs) {
        if let Err(variable) = self.env_variable_args {
            inputs.mark_all_unknown(ValueRestriction::UnparsableArguments { variable });
        }

        let restriction = self.env_args_names.iter().find_map(|name| self.env_restriction(name));
        for arg in self.env_variable_args.iter().flatten() {
            self.add_variable_arg(arg, restriction.clone(), inputs);
        }
        for arg in &self.cli_variable_args {
            self.add_variable_arg(arg, None, inputs);
        }
    }

    fn add_variable_arg(
        &self,
        arg: &VariableArg,
        restriction: Option<ValueRestriction>,
        inputs: &mut ModuleInputs,
    ) {
        match (arg, restriction) {
            (VariableArg::Value { name, text }, restriction) => {
                let input = text_input(text, restriction);
                inputs.variables.insert(name.clone(), input);
            }
            (VariableArg::File(file), None) => {
                load_var_file(&self.dir.join(file), &self.repository, inputs);
            }
            (VariableArg::File(_), Some(restriction)) => {
                inputs.mark_all_unknown(restriction);
            }
        }
    }

    /// The file in which `init` records the selected workspace.
    pub(crate) fn workspace_file(&self) -> ConfinedPath {
        self.data_dir.join(WORKSPACE_FILE)
    }
}

/// The absolute path of `dir`. Like Go, prefers `PWD` if that is the same directory.
fn working_dir(dir: &Path, environment: &Environment) -> PathBuf {
    let real = fs::real_path(dir).unwrap_or_else(|_| dir.to_owned());
    let pwd = environment.non_empty(environment::PWD).map(PathBuf::from);
    pwd.filter(|pwd| pwd.is_absolute() && fs::real_path(pwd).is_ok_and(|path| path == real))
        .unwrap_or(real)
}

/// Whether `dir` is an unpacked provider, as in a plugin cache or a mirror: `OS_ARCH` with a plugin
/// in it.
fn is_unpacked_provider(dir: &Path) -> bool {
    let is_plugin = |name: &String| name.starts_with("terraform-provider-");
    dir.file_name().is_some_and(|name| name.to_string_lossy().parse::<Platform>().is_ok())
        && fs::file_names(dir).is_ok_and(|names| names.iter().any(is_plugin))
}

/// A value from an environment variable or from an option.
fn text_input(text: &str, restriction: Option<ValueRestriction>) -> InputValue {
    restriction.map_or_else(|| InputValue::Unparsed(text.to_owned()), InputValue::restricted)
}

/// The data directory of the root module in `dir`. A directory that the user configured may be a
/// symlink, except inside `repository`, where a checkout can contain a symlink of any name. There,
/// only its parents may be symlinks.
fn resolve_data_dir(
    dir: &Path,
    repository: Option<&Path>,
    environment: &Environment,
) -> ConfinedPath {
    let configured = data_dir(environment);
    if configured != Path::new(DATA_DIR)
        && repository.is_some_and(|top| has_harmless_links(&dir.join(&configured), top))
    {
        return ConfinedPath::from_file(&dir.join(configured));
    }

    let (parents, rest) = split_parent_dirs(&configured);
    if configured.is_relative() && (configured == Path::new(DATA_DIR) || repository.is_some()) {
        let root: PathBuf = dir.components().chain(parents.components()).collect();
        return ConfinedPath::new(root).join(rest);
    }

    let is_top = |dir: &&Path| fs::canonicalize(dir).is_ok_and(|dir| Some(&*dir) == repository);
    match configured.ancestors().find(is_top) {
        Some(top) => {
            ConfinedPath::new(top).join(configured.strip_prefix(top).unwrap_or(&configured))
        }
        None => ConfinedPath::new(dir.join(configured)),
    }
}

/// Whether the parents of `data_dir` have symlinks, and these lead to a directory of the checkout
/// `top`. They then choose only where in the checkout a directory with the user's name is written
/// (promise 2).
fn has_harmless_links(data_dir: &Path, top: &Path) -> bool {
    let Some((parent, name)) = data_dir.parent().zip(data_dir.file_name()) else { return false };
    let Ok(resolved) = ResolvedPath::resolve(parent) else { return false };

    // A link in a data directory can change while modules are installed.
    let is_in_work_tree = |path: &Path| {
        let is_internal = |part: &OsStr| part.eq_ignore_ascii_case(".git") || part == name;
        path.strip_prefix(top).is_ok_and(|rest| !rest.iter().any(is_internal))
    };
    let mut own_links = resolved.links.iter().filter(|link| link.starts_with(top)).peekable();

    own_links.peek().is_some()
        && own_links.all(|link| is_in_work_tree(link))
        && is_in_work_tree(&resolved.target)
}

/// The data directories that configurations must not read, because they contain packages: a
/// relative `TF_DATA_DIR` in any root module, and the data directory of this one unless it contains
/// `dir`.
fn denied_data_dirs(dir: &Path, own_data_dir: &Path, environment: &Environment) -> Vec<PathBuf> {
    let configured = data_dir(environment);
    let contains_root = fs::canonicalize(own_data_dir).is_ok_and(|own_data_dir| {
        fs::canonicalize(dir).is_ok_and(|dir| dir.starts_with(own_data_dir))
    });

    let (_, rest) = split_parent_dirs(&configured);
    let rest = Some(rest).filter(|path| path.is_relative() && path != Path::new("."));
    let own_data_dir = if contains_root { None } else { std::path::absolute(own_data_dir).ok() };
    rest.into_iter().chain(own_data_dir).collect()
}

/// The data directory according to `environment`, usually relative to the root module's directory.
pub fn data_dir(environment: &Environment) -> PathBuf {
    let configured = environment.non_empty(environment::TF_DATA_DIR);
    normalize_path(Path::new(configured.unwrap_or(DATA_DIR)))
}

/// The `..` at the start of a clean path, and the rest.
fn split_parent_dirs(path: &Path) -> (PathBuf, PathBuf) {
    path.components().partition(|part| *part == Component::ParentDir)
}

/// How provider addresses in a state are read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StateAddressMode {
    /// Addresses mean exactly the provider that they name.
    Literal,
    /// As OpenTofu reads a state written by Terraform: a provider from Terraform's registry that
    /// the configuration does not require stands for the provider with the same name in OpenTofu's
    /// registry.
    Translated,
}

impl StateAddressMode {
    pub(crate) fn from_environment(tool: Tool, environment: &Environment) -> Self {
        let variable = environment::OPENTOFU_STATEFILE_PROVIDER_ADDRESS_TRANSLATION;
        match (tool, environment.get(variable)) {
            (Tool::Terraform, _) | (Tool::Tofu, Some("0")) => Self::Literal,
            (Tool::Tofu, Some(_) | None) => Self::Translated,
        }
    }

    /// The provider that `addr` in a state stands for, if the configuration does not require `addr`
    /// itself.
    pub fn translate(self, addr: ProviderAddr) -> ProviderAddr {
        match self {
            Self::Literal => addr,
            Self::Translated => addr.with_default_registry(Tool::Tofu).unwrap_or(addr),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn root_modules_in_packages_read_nothing_else() {
        let top = tempfile::tempdir().unwrap();
        let top = top.path();
        for file in [
            ".git/HEAD",
            "secret",
            "data/modules/modules.json",
            "live/modules.json",
            "cache/CACHEDIR.TAG",
            "plugins/1.0.0/linux_amd64/terraform-provider-net",
        ] {
            std::fs::create_dir_all(top.join(file).parent().unwrap()).unwrap();
            std::fs::write(top.join(file), "").unwrap();
        }
        let manifest = r#"{"Modules":[{"Key":"","Source":"","Dir":"."}]}"#;
        std::fs::write(top.join("data/modules/modules.json"), manifest).unwrap();

        for (dir, expected) in [
            ("app", true),
            ("live/prod", true),
            ("data/modules/m/examples/basic", false),
            ("cache/x/examples/basic", false),
            ("plugins/1.0.0/linux_amd64", false),
            ("plugins/1.0.0/linux_amd64/examples", false),
            ("plugins/1.0.0/eu_west", true),
            (".terraform-dev/modules/m", false),
        ] {
            let dir = top.join(dir);
            std::fs::create_dir_all(&dir).unwrap();
            let choice = ToolChoice::explicit(Tool::Tofu);
            let root =
                RootModule::new(&dir, &Environment::default(), choice).with_search_root(top, None);

            let secret = root.repository.resolve(&top.join("secret"));
            assert_eq!(secret.is_ok(), expected, "{}", dir.display());

            let call = "module \"m\" { source = \"git::file:///srv/a\" }";
            std::fs::write(dir.join("main.tf"), call).unwrap();
            let mut walk = crate::module_walk::ModuleWalk::start(&root, &root.inputs()).unwrap();
            assert_eq!(
                walk.advance()[0].origin == provender_foundation::address::SourceAuthor::FirstParty,
                expected,
                "{}",
                dir.display()
            );
        }
    }

    #[cfg(unix)]
    #[test]
    fn data_directory_in_a_repository_must_not_be_a_symlink() {
        let top = tempfile::tempdir().unwrap();
        let repository = fs::canonicalize(top.path()).unwrap().join("repository");
        std::fs::create_dir_all(repository.join(".git")).unwrap();
        std::fs::create_dir(top.path().join("victim")).unwrap();
        std::os::unix::fs::symlink("../victim", repository.join("data")).unwrap();

        for configured in ["data".to_owned(), repository.join("data").display().to_string()] {
            let variable = (environment::TF_DATA_DIR.to_owned(), configured.clone());
            let environment = [variable].into_iter().collect();
            let choice = ToolChoice::explicit(Tool::Tofu);
            let root = RootModule::new(&repository, &environment, choice);
            assert!(root.data_dir.join("modules").checked_exists().is_err(), "{configured}");
        }
    }

    #[cfg(unix)]
    #[test]
    fn workspace_matches_the_tools_or_is_unknown() {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join(".terraform/environment");
        std::fs::create_dir(dir.path().join(".terraform")).unwrap();
        let root =
            RootModule::new(dir.path(), &Environment::default(), ToolChoice::explicit(Tool::Tofu));

        let padded = format!("blue{}", "\n".repeat(5000));
        for (content, expected) in [
            (&b"\n"[..], Some(DEFAULT_WORKSPACE)),
            (b"a/b\n", Some("a/b")),
            (b"a\xff", None),
            (padded.as_bytes(), None),
        ] {
            std::fs::write(&file, content).unwrap();
            assert_eq!(root.inputs().workspace.ok().as_deref(), expected);
        }

        std::fs::remove_file(&file).unwrap();
        std::fs::write(dir.path().join("secret"), "hunter2").unwrap();
        std::os::unix::fs::symlink("../secret", &file).unwrap();
        assert_eq!(root.inputs().workspace, Err(ValueRestriction::UnreadableWorkspace { file }));
        crate::state::state_files(&root, None).unwrap_err();
    }
}
