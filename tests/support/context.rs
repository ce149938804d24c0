//! An isolated environment for programs: its own home and cache, no inherited variables, and trust
//! in the test CA.
//!
//! ```ignore
//! let registry = TestRegistry::new([ProviderSpec::new("acme/net").version("1.0.0")]);
//! let mut context = TestContext::new();
//! context.config(&registry.host_block("registry.example.test"));
//! let outcome = context.run(["mirror", "registry.example.test/acme/net", "--to", "mirror"]).expect_code(0);
//! ```

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

use provender_foundation::address::Platform;
use provender_settings::{Environment, implied_mirror_dir, user_data_dir};
use tempfile::TempDir;

use super::filter::Filters;
use super::fixtures::names::LINUX;
use super::interactive::InteractiveProcess;
use super::process::{Outcome, RunningProcess};
use super::terraform::{TOOLS, find_terraform};
use super::tls::CaFile;
use super::{programs, symlink};

/// The isolated environment. Its files are deleted on drop.
pub struct TestContext {
    root: TempDir,
    home: PathBuf,
    work_dir: PathBuf,
    /// The program under test.
    pub binary: PathBuf,
    environment: BTreeMap<OsString, OsString>,
    filters: Filters,
    /// Deleted on drop, so it must live as long as the environment that names it.
    ca: CaFile,
}

impl TestContext {
    /// A new context for the `provender` that Cargo built. `PROVENDER_TEST_BINARY` names another
    /// binary to test, such as a release build.
    pub fn new() -> Self {
        Self::with_program(
            env::var_os("PROVENDER_TEST_BINARY").map_or_else(built_binary, PathBuf::from),
        )
    }

    /// A new context that runs `binary` in place of `provender`.
    pub fn with_program(binary: impl Into<PathBuf>) -> Self {
        let binary = binary.into();
        let root =
            TempDir::with_prefix("provender-test-").expect("a temporary directory can be made");
        let ca = CaFile::write();

        let mut filters = Filters::default();
        filters.add_path(root.path(), "[TEMP]");
        if cfg!(windows) {
            filters.add(r"Roaming\terraform.rc", ".terraformrc");
            filters.add(r"Roaming\terraform.d", ".terraform.d");
        }
        filters.add_path(ca.path(), "[CA]");

        let home = root.path().join("home");
        let work_dir = root.path().join("place");
        let mut context =
            Self { root, home, work_dir, binary, environment: BTreeMap::new(), filters, ca };
        for directory in ["home", "place", "cache", "tmp", "bin"] {
            fs::create_dir(context.path(directory)).expect("the temporary directory can be filled");
        }

        context.isolate_environment();
        context
    }

    fn isolate_environment(&mut self) {
        let ca = self.ca.path().to_owned();
        self.export_home();
        self.env("TMPDIR", self.path("tmp"));
        self.env("PROVENDER_CACHE_DIR", self.path("cache"));
        self.env("SSL_CERT_FILE", ca);
        self.env("SSL_CERT_DIR", self.path("no-certificates"));
        self.env("GIT_CONFIG_NOSYSTEM", "1");
        // Git would ask on the terminal in which the tests run.
        self.env("GIT_TERMINAL_PROMPT", "0");
        self.env("CHECKPOINT_DISABLE", "1");
        // A busy machine may exceed the tools' default timeout of ten seconds.
        self.env("TF_REGISTRY_CLIENT_TIMEOUT", "60");
        self.env("PROVENDER_RETRY_DELAY", "100ms");
        self.env("PATH", self.search_path());

        if cfg!(windows) {
            self.env("TEMP", self.path("tmp"));
            // Sockets do not work without it.
            self.env("SystemRoot", env::var_os("SystemRoot").unwrap_or_default());
        }
    }

    fn export_home(&mut self) {
        self.env("HOME", self.home());
        if cfg!(windows) {
            self.env("USERPROFILE", self.home());
            self.env("APPDATA", self.home().join("Roaming"));
            self.env("LOCALAPPDATA", self.home().join("Local"));
        }
    }

    /// Gives all later programs a new, empty home directory, so that they remember no revoked key,
    /// login or installation. The working directory and the package cache stay, as if CI had
    /// restored them.
    pub fn another_machine(&mut self) {
        self.home.as_mut_os_string().push("-other");
        fs::create_dir(&self.home).expect("the temporary directory can be filled");
        self.export_home();
    }

    /// The value of `PATH`: the context's `bin`, then all installed programs except `terraform` and
    /// `tofu`, which would affect the tool choice.
    fn search_path(&self) -> OsString {
        let has_program = |dir: &Path, name: &str| {
            dir.join(name).with_extension(env::consts::EXE_EXTENSION).is_file()
        };

        let linked = self.path("linked");
        let mut dirs = vec![self.path("bin")];
        let mut seen = BTreeSet::new();
        for dir in programs::search_dirs() {
            if !seen.insert(dir.canonicalize().ok()) {
                continue;
            }

            if !TOOLS.iter().any(|tool| has_program(&dir, tool)) {
                dirs.push(dir);
            } else if has_program(&dir, "git") || has_program(&dir, "sh") {
                // System packages put the tools beside everything else.
                link_other_programs(&dir, &linked);
                dirs.push(linked.clone());
            }
        }

        env::join_paths(dirs).expect("they come from such a list")
    }

    /// A path below the root of the context.
    pub fn path(&self, relative: &str) -> PathBuf {
        self.root.path().join(relative)
    }

    /// The directory that programs run in.
    pub fn work_dir(&self) -> PathBuf {
        self.work_dir.clone()
    }

    /// Makes all later programs run in `dir`.
    pub fn set_work_dir(&mut self, dir: PathBuf) {
        self.work_dir = dir;
    }

    /// The home directory.
    pub fn home(&self) -> PathBuf {
        self.home.clone()
    }

    /// Writes the user's CLI configuration, which is `~/.terraformrc` on Unix.
    pub fn user_config(&self, text: &str) {
        write_with_parents(
            &self.user_path(".terraformrc", "Roaming/terraform.rc"),
            text.as_bytes(),
        );
    }

    /// The directory of the credentials file, which is `~/.terraform.d` on Unix.
    pub fn terraform_dir(&self) -> PathBuf {
        self.user_path(".terraform.d", "Roaming/terraform.d")
    }

    /// The data directory of `provender`.
    pub fn data_dir(&self) -> PathBuf {
        user_data_dir(&self.program_environment()).expect("the home directory is set")
    }

    /// The local mirror in the user's data directory, which the tools search by default.
    pub fn implied_mirror_dir(&self) -> PathBuf {
        implied_mirror_dir(&self.program_environment()).expect("the home directory is set")
    }

    /// The environment as the program under test reads it.
    fn program_environment(&self) -> Environment {
        let text = |text: &OsString| text.to_string_lossy().into_owned();
        self.environment.iter().map(|(name, value)| (text(name), text(value))).collect()
    }

    fn user_path(&self, on_unix: &str, on_windows: &str) -> PathBuf {
        let relative = if cfg!(windows) { on_windows } else { on_unix };
        relative.split('/').fold(self.home(), |path, name| path.join(name))
    }

    /// The package cache.
    pub fn cache(&self) -> PathBuf {
        self.path("cache")
    }

    /// Writes a file below the working directory, with the directories that it needs.
    pub fn write(&self, relative: &str, content: impl AsRef<[u8]>) -> PathBuf {
        write_with_parents(&self.work_dir().join(relative), content.as_ref())
    }

    /// Reads a text file below the working directory.
    pub fn read(&self, relative: &str) -> String {
        let path = self.work_dir().join(relative);
        fs::read_to_string(&path)
            .unwrap_or_else(|error| panic!("cannot read {}: {error}", path.display()))
    }

    /// Makes `text` the CLI configuration, through `TF_CLI_CONFIG_FILE`.
    pub fn config(&mut self, text: &str) {
        let file = write_with_parents(&self.path("cli.tfrc"), text.as_bytes());
        self.env("TF_CLI_CONFIG_FILE", file);
    }

    /// Makes new lock entries the same as on `linux_amd64`. Elsewhere, `install --platform` would
    /// also download and lock this machine's platform, unless a project file lists others.
    pub fn lock_only_linux(&mut self) {
        if Platform::current().to_string() != LINUX {
            let text = format!("platforms = [\"{LINUX}\"]\n");
            let file = write_with_parents(&self.path("platforms.hcl"), text.as_bytes());
            self.env("PROVENDER_CONFIG", file);
        }
    }

    /// Sets an environment variable for all later runs.
    pub fn env(&mut self, name: impl AsRef<OsStr>, value: impl AsRef<OsStr>) {
        self.environment.insert(name.as_ref().to_owned(), value.as_ref().to_owned());
    }

    /// Unsets an environment variable for all later runs.
    pub fn env_remove(&mut self, name: &str) {
        self.environment.remove(OsStr::new(name));
    }

    /// Replaces `text` by `placeholder` in all later outcomes.
    pub fn filter(&mut self, text: &str, placeholder: &str) {
        self.filters.add(text, placeholder);
    }

    /// The binary, ready to run here.
    pub fn command<S: AsRef<OsStr>>(&self, arguments: impl IntoIterator<Item = S>) -> Command {
        self.isolated_command(&self.binary, arguments)
    }

    /// Runs the binary to its end.
    pub fn run<S: AsRef<OsStr>>(&self, arguments: impl IntoIterator<Item = S>) -> Outcome {
        self.spawn(arguments).wait()
    }

    /// Runs the binary so that file permissions apply to it, even as root. Returns `None` if that
    /// needs `setpriv`, and it is not installed.
    #[cfg(unix)]
    pub fn run_unprivileged(&self, arguments: &[&str]) -> Option<Outcome> {
        if !rustix::process::geteuid().is_root() {
            return Some(self.run(arguments));
        }

        let binary = self.binary.to_str().expect("the path of the binary is UTF-8");
        let options = ["--bounding-set=-dac_override,-dac_read_search", "--inh-caps=-all", binary];
        Some(self.run_program(&programs::find("setpriv")?, options.iter().chain(arguments)))
    }

    /// Starts the binary.
    pub fn spawn<S: AsRef<OsStr>>(&self, arguments: impl IntoIterator<Item = S>) -> RunningProcess {
        RunningProcess::start(self.command(arguments), self.filters.clone())
    }

    /// Starts the binary with piped streams, for interaction.
    pub fn spawn_interactive<S: AsRef<OsStr>>(
        &self,
        arguments: impl IntoIterator<Item = S>,
    ) -> InteractiveProcess {
        InteractiveProcess::start(self.command(arguments))
    }

    /// The outcome with this context's paths and names replaced by placeholders.
    pub fn apply_filters(&self, outcome: &Outcome) -> Outcome {
        Outcome {
            code: outcome.code,
            stdout: self.filters.apply(&outcome.stdout),
            stderr: self.filters.apply(&outcome.stderr),
        }
    }

    /// Runs the real `terraform` here. Returns `None` if it is not installed; the test should then
    /// return.
    pub fn terraform<S: AsRef<OsStr>>(
        &self,
        arguments: impl IntoIterator<Item = S>,
    ) -> Option<Outcome> {
        Some(self.run_program(&find_terraform()?, arguments))
    }

    /// Runs another program here.
    pub fn run_program<S: AsRef<OsStr>>(
        &self,
        program: &Path,
        arguments: impl IntoIterator<Item = S>,
    ) -> Outcome {
        RunningProcess::start(self.isolated_command(program, arguments), self.filters.clone())
            .wait()
    }

    /// Another program, ready to run here.
    pub fn isolated_command<S: AsRef<OsStr>>(
        &self,
        program: &Path,
        arguments: impl IntoIterator<Item = S>,
    ) -> Command {
        let mut command = Command::new(program);
        command.args(arguments).current_dir(self.work_dir()).env_clear().envs(&self.environment);
        command
    }
}

/// The `provender` binary that Cargo built. A library does not get its path at compile time, and
/// older versions of Cargo do not pass it at run time. It is then found relative to the test program.
fn built_binary() -> PathBuf {
    if let Some(binary) = env::var_os("CARGO_BIN_EXE_provender") {
        return binary.into();
    }

    let current_exe = env::current_exe().expect("a program knows its own path");
    let directory =
        current_exe.parent().and_then(Path::parent).expect("Cargo puts tests two levels deep");
    directory.join(format!("provender{}", env::consts::EXE_SUFFIX))
}

/// Fills `to` with links to everything in `from` except [`TOOLS`]. Links that exist stay.
fn link_other_programs(from: &Path, to: &Path) {
    fs::create_dir_all(to).expect("the temporary directory can be filled");
    for entry in fs::read_dir(from).into_iter().flatten().flatten() {
        let program = entry.path();
        if !program.file_stem().is_some_and(|name| TOOLS.iter().any(|tool| name == *tool)) {
            drop(symlink(program, to.join(entry.file_name())));
        }
    }
}

pub(super) fn write_with_parents(path: &Path, content: &[u8]) -> PathBuf {
    let directory = path.parent().expect("a file of the test has a directory");
    fs::create_dir_all(directory).expect("the temporary directory can be filled");
    fs::write(path, content).expect("the temporary directory can be filled");
    path.to_owned()
}
