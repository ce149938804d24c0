//! A root module on disk: its repository, its data directory and the values of its variables.

use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};

use crate::address::{Platform, Tool};
use crate::config::checkout::repository;
use crate::config::clean_dir::clean_dir;
use crate::config::static_files::{add_values_of_files, add_values_of_named_file};
use crate::config::values::{Files, Given, Inputs, Withheld};
use crate::config::{
    ChosenBy, Environment, GivenVariable, StateAddresses, ToolChoice, environment, home_dir,
    user_data_dir,
};
use crate::disk::{self, Boundary, RootedPath};

/// The file in the data directory with the name of the selected workspace.
const WORKSPACE_FILE: &str = "environment";
/// The workspace whose state is in the root module's directory itself.
pub(super) const DEFAULT_WORKSPACE: &str = "default";
/// The maximum size of the workspace file, which contains one word.
const WORKSPACE_CAP: u64 = 4096;
/// The default data directory.
const DATA_DIR: &str = ".terraform";

/// A root module and the tool for which it is read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RootModule {
    pub dir: PathBuf,
    /// The absolute path of `dir`, as a tool that runs there sees it.
    working_dir: PathBuf,
    /// `.terraform`, or the directory in `TF_DATA_DIR`.
    pub data_dir: RootedPath,
    pub tool: Tool,
    chosen_by: ChosenBy,
    /// How provider addresses in its state are read.
    pub state_addresses: StateAddresses,
    /// The directory of this user's locks on root modules, if the home directory is known.
    pub locks_dir: Option<PathBuf>,
    /// The nearest directory with `.git`, or the root module's own directory.
    pub repository: Boundary,
    /// `false` if it is in a package or a cache, so that somebody else wrote it. Its lock files then
    /// count neither for other root modules nor for a mirror.
    pub is_own: bool,
    is_in_repository: bool,
    /// The workspace in `TF_WORKSPACE`.
    pub(super) named_workspace: Option<String>,
    /// Values of variables from `TF_VAR_*`.
    given: BTreeMap<String, String>,
    /// Values from the arguments that the environment adds to the tools' commands.
    given_by_arguments: Result<Vec<GivenVariable>, &'static str>,
    /// Values from command-line options.
    given_by_options: Vec<GivenVariable>,
}

/// What variable values from the environment may be used for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum GivenUse {
    /// They may be used in sources. The user chose the tool, and thereby accepts what it evaluates.
    Sources,
    /// They may not be used. The repository chose the tool, and would also choose where the values
    /// are sent.
    Nothing,
}

impl RootModule {
    /// The root module in `dir`, with the data directory and the workspace from `environment`.
    pub fn new(dir: impl Into<PathBuf>, environment: &Environment, choice: ToolChoice) -> Self {
        let dir = dir.into();
        let named_workspace = environment.non_empty(environment::TF_WORKSPACE).map(str::to_owned);
        let given = environment.iter().filter_map(|(name, value)| {
            let name = name.strip_prefix(environment::TF_VAR_PREFIX)?;
            Some((name.to_owned(), value.to_owned()))
        });
        let home = home_dir(environment);
        let found = repository(&dir, home.as_deref());
        let data_dir = data_dir_of(&dir, repository(&dir, None).as_deref(), environment);
        let repository = Boundary::of_checkout(found.as_deref().unwrap_or(&dir));
        let repository =
            repository.without(closed_data_dirs(&dir, data_dir.unchecked(), environment));
        let root = Self {
            working_dir: working_dir(&dir, environment),
            repository,
            is_own: true,
            is_in_repository: found.is_some(),
            given: given.collect(),
            given_by_arguments: GivenVariable::of_environment(environment),
            given_by_options: Vec::new(),
            data_dir,
            state_addresses: StateAddresses::of(choice.tool, environment),
            locks_dir: user_data_dir(environment).map(|dir| dir.join("locks")),
            dir,
            tool: choice.tool,
            chosen_by: choice.by,
            named_workspace,
        };
        root.confined()
    }

    /// Limits a root module in a package or a cache to its own directory.
    fn confined(mut self) -> Self {
        let is_in_package =
            |dir: PathBuf| self.repository.is_closed(&dir) || dir.ancestors().any(is_provider);
        if self.dir.canonicalize().is_ok_and(is_in_package) {
            self.repository = Boundary::of(&self.dir).like(self.repository);
            self.is_own = false;
        }
        self
    }

    /// The tool for which it is read, and how it was chosen.
    pub fn choice(&self) -> ToolChoice {
        ToolChoice { tool: self.tool, by: self.chosen_by }
    }

    fn given_use(&self) -> GivenUse {
        if self.is_own && self.chosen_by == ChosenBy::User {
            GivenUse::Sources
        } else {
            GivenUse::Nothing
        }
    }

    /// Closes directories with packages, which configuration must not read even if they are in the
    /// repository.
    #[must_use]
    pub fn without(mut self, closed: &[PathBuf]) -> Self {
        self.repository = self.repository.without(closed.to_vec());
        self
    }

    /// Adds variable values from command-line options.
    #[must_use]
    pub fn with_variables(self, given: Vec<GivenVariable>) -> Self {
        Self { given_by_options: given, ..self }
    }

    /// Sets the boundary of a root module outside of a repository to the directory `top` that was searched
    /// for root modules, unless it contains the user's `home` directory.
    #[must_use]
    pub fn below(mut self, top: &Path, home: Option<&Path>) -> Self {
        if !self.is_in_repository {
            let above = Boundary::of_checkout(top);
            let has_home = home.is_some_and(|home| above.resolve(home).is_ok());
            if !has_home && top.parent().is_some() && above.resolve(&self.dir).is_ok() {
                self.repository = above.like(self.repository);
            }
        }
        self.confined()
    }

    /// The selected workspace, from the environment or the data directory. It is unknown if the tools
    /// would read a file that is not read here, such as a link, which could lead to a secret.
    pub(super) fn workspace(&self) -> Result<String, Withheld> {
        if let Some(name) = &self.named_workspace {
            return Ok(name.clone());
        }
        let file = self.workspace_file();
        let read = || {
            let bytes = disk::read_capped(file.unchecked(), WORKSPACE_CAP).ok()?;
            String::from_utf8(bytes).ok()
        };
        let text = match file.is_there() {
            Ok(true) => read(),
            Ok(false) => Some(String::new()),
            Err(_) => file.unchecked().symlink_metadata().is_err().then(String::new),
        };
        let text =
            text.ok_or_else(|| Withheld::Workspace { file: file.unchecked().to_path_buf() })?;
        Ok(Some(text.trim()).filter(|it| !it.is_empty()).unwrap_or(DEFAULT_WORKSPACE).to_owned())
    }

    /// The inputs for evaluating the sources of its module calls. As in the tools, later values
    /// replace earlier ones.
    pub fn inputs(&self) -> Inputs {
        let mut inputs = Inputs::of_root();
        inputs.workspace = match (&self.named_workspace, self.given_use()) {
            (Some(_), GivenUse::Nothing) => Err(of_environment(environment::TF_WORKSPACE)),
            (None, _) | (_, GivenUse::Sources) => self.workspace(),
        };
        inputs.files =
            Files { base: self.working_dir.clone(), within: Some(self.repository.clone()) };
        for (name, text) in &self.given {
            let variable = format!("{}{name}", environment::TF_VAR_PREFIX);
            let given = given_text(text, self.given_use(), &variable);
            inputs.variables.insert(name.clone(), given);
        }
        add_values_of_files(&self.dir, &self.repository, &mut inputs);
        if let Err(variable) = self.given_by_arguments {
            inputs.forget(Withheld::Arguments { variable });
        }
        for given in self.given_by_arguments.iter().flatten() {
            self.add_given(given, self.given_use(), &mut inputs);
        }
        for given in &self.given_by_options {
            self.add_given(given, GivenUse::Sources, &mut inputs);
        }
        inputs
    }

    fn add_given(&self, given: &GivenVariable, given_use: GivenUse, inputs: &mut Inputs) {
        match (given, given_use) {
            (GivenVariable::Value { name, text }, _) => {
                let given = given_text(text, given_use, environment::TF_CLI_ARGS);
                inputs.variables.insert(name.clone(), given);
            }
            (GivenVariable::File(file), GivenUse::Sources) => {
                add_values_of_named_file(&self.dir.join(file), &self.repository, inputs);
            }
            (GivenVariable::File(_), GivenUse::Nothing) => {
                inputs.forget(of_environment(environment::TF_CLI_ARGS));
            }
        }
    }

    /// The file in which `init` has noted the selected workspace.
    pub(super) fn workspace_file(&self) -> RootedPath {
        self.data_dir.join(WORKSPACE_FILE)
    }
}

/// As in Go, `PWD` spells the current directory if it leads there.
fn working_dir(dir: &Path, environment: &Environment) -> PathBuf {
    let real = disk::real_path(dir).unwrap_or_else(|_| dir.to_owned());
    let spelled = environment.non_empty(environment::PWD).map(PathBuf::from);
    let is_same = |it: &PathBuf| it.is_absolute() && disk::real_path(it).is_ok_and(|it| it == real);
    spelled.filter(is_same).unwrap_or(real)
}

/// Whether `dir` is an unpacked provider, as in a plugin cache or a mirror: `OS_ARCH` with a plugin in it.
fn is_provider(dir: &Path) -> bool {
    let is_plugin = |name: &String| name.starts_with("terraform-provider-");
    dir.file_name().is_some_and(|name| name.to_string_lossy().parse::<Platform>().is_ok())
        && disk::file_names(dir).is_ok_and(|names| names.iter().any(is_plugin))
}

/// A value from the environment variable `variable` or from an option.
fn given_text(text: &str, given_use: GivenUse, variable: &str) -> Given {
    match given_use {
        GivenUse::Sources => Given::Text(text.to_owned()),
        GivenUse::Nothing => Given::withheld(of_environment(variable)),
    }
}

fn of_environment(variable: &str) -> Withheld {
    Withheld::Environment { variable: variable.to_owned() }
}

/// The data directory of the root module in `dir`. If the user named it, it may be a link, but not in the
/// `repository`, which can bring a link of any name.
fn data_dir_of(dir: &Path, repository: Option<&Path>, environment: &Environment) -> RootedPath {
    let named = data_dir(environment);
    let (above, below) = split_above(&named);
    if named.is_relative() && (named == Path::new(DATA_DIR) || repository.is_some()) {
        let root: PathBuf = dir.components().chain(above.components()).collect();
        return RootedPath::new(root).join(below);
    }
    let is_top = |dir: &&Path| dir.canonicalize().is_ok_and(|dir| Some(&*dir) == repository);
    match named.ancestors().find(is_top) {
        Some(top) => RootedPath::new(top).join(named.strip_prefix(top).unwrap_or(&named)),
        None => RootedPath::new(dir.join(named)),
    }
}

/// What `TF_DATA_DIR` names has packages in all root modules. A directory that contains the root module
/// has more than packages.
fn closed_data_dirs(dir: &Path, own: &Path, environment: &Environment) -> Vec<PathBuf> {
    let named = data_dir(environment);
    let contains_root = own
        .canonicalize()
        .is_ok_and(|own| dir.canonicalize().is_ok_and(|dir| dir.starts_with(own)));
    let (_, below) = split_above(&named);
    let below = Some(below).filter(|it| it.is_relative() && it != Path::new("."));
    let own = std::path::absolute(own).ok().filter(|_| !contains_root);
    below.into_iter().chain(own).collect()
}

/// The data directory according to `environment`, usually relative to the root module's directory.
pub fn data_dir(environment: &Environment) -> PathBuf {
    let named = environment.non_empty(environment::TF_DATA_DIR);
    clean_dir(Path::new(named.unwrap_or(DATA_DIR)))
}

/// The `..` at the start of a clean path, and the rest.
fn split_above(path: &Path) -> (PathBuf, PathBuf) {
    path.components().partition(|part| *part == Component::ParentDir)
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
            "cache/CACHEDIR.TAG",
            "plugins/1.0.0/linux_amd64/terraform-provider-net",
        ] {
            std::fs::create_dir_all(top.join(file).parent().unwrap()).unwrap();
            std::fs::write(top.join(file), "").unwrap();
        }
        for (dir, expected) in [
            ("app", true),
            ("data/modules/m/examples/basic", false),
            ("cache/x/examples/basic", false),
            ("plugins/1.0.0/linux_amd64", false),
            ("plugins/1.0.0/linux_amd64/examples", false),
            ("plugins/1.0.0/eu_west", true),
            (".terraform-dev/modules/m", false),
        ] {
            let dir = top.join(dir);
            std::fs::create_dir_all(&dir).unwrap();
            let choice = ToolChoice::named(Tool::Tofu);
            let root = RootModule::new(&dir, &Environment::default(), choice).below(top, None);
            let secret = root.repository.resolve(&top.join("secret"));
            assert_eq!(secret.is_ok(), expected, "{}", dir.display());
            let call = "module \"m\" { source = \"git::file:///srv/a\" }";
            std::fs::write(dir.join("main.tf"), call).unwrap();
            let mut walk = crate::config::ModuleWalk::start(&root, &root.inputs()).unwrap();
            assert_eq!(walk.advance()[0].is_own, expected, "{}", dir.display());
        }
    }

    #[cfg(unix)]
    #[test]
    fn data_directories_in_a_repository_are_no_links() {
        let top = tempfile::tempdir().unwrap();
        let repository = top.path().canonicalize().unwrap().join("repository");
        std::fs::create_dir_all(repository.join(".git")).unwrap();
        std::fs::create_dir(top.path().join("victim")).unwrap();
        std::os::unix::fs::symlink("../victim", repository.join("data")).unwrap();
        for named in ["data".to_owned(), repository.join("data").display().to_string()] {
            let variable = (environment::TF_DATA_DIR.to_owned(), named.clone());
            let environment = [variable].into_iter().collect();
            let choice = ToolChoice::named(Tool::Tofu);
            let root = RootModule::new(&repository, &environment, choice);
            assert!(root.data_dir.join("modules").is_there().is_err(), "{named}");
        }
    }

    #[cfg(unix)]
    #[test]
    fn workspace_is_that_of_the_tools_or_unknown() {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join(".terraform/environment");
        std::fs::create_dir(dir.path().join(".terraform")).unwrap();
        let root =
            RootModule::new(dir.path(), &Environment::default(), ToolChoice::named(Tool::Tofu));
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
        assert_eq!(root.inputs().workspace, Err(Withheld::Workspace { file }));
        crate::config::state_files(&root, None).unwrap_err();
    }
}
