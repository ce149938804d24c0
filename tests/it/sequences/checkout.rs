//! One copy of the repository, with its own home directory and cache.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::SystemTime;
use std::{fmt, fs};

use provender_test_support::fixtures::names::{HOST, LOCK_FILE, MODULE_LOCK};
use provender_test_support::terraform::RealTool;
use provender_test_support::tree::{self, remove_path};
use provender_test_support::{Outcome, TestContext, symlink};
use serde_json::Value;

use super::origins::{GitRepository, Registry, module_release_files};
use super::plugin::STARTED_DIR;
use super::step::Root;

pub(super) const COMMITTED_FILES: [&str; 3] = ["main.tf", LOCK_FILE, MODULE_LOCK];

pub(super) struct Checkout {
    pub(super) context: TestContext,
    tool: RealTool,
}

/// The commands of one step in one copy, and how they ended.
#[derive(Default)]
pub(super) struct Transcript(Vec<(String, Outcome)>);

/// What the two copies of a root module must agree on.
pub(super) struct RootState {
    /// Versions by provider name.
    pub(super) locked_providers: BTreeMap<String, String>,
    /// The versions that `plan` or `apply` have started, by provider name.
    pub(super) started_providers: BTreeMap<String, String>,
    /// The installed remote modules, by call.
    pub(super) modules: BTreeMap<String, InstalledModule>,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) struct InstalledModule {
    pub(super) source: String,
    pub(super) version: Option<String>,
    /// Contents by file name.
    pub(super) files: BTreeMap<String, String>,
}

impl InstalledModule {
    /// Whether its `.tf` files are those of this release of the registry module.
    pub(super) fn has_configuration_of(&self, version: &str) -> bool {
        let is_configuration = |(name, _): &(&String, &String)| {
            Path::new(name).extension().is_some_and(|extension| extension == "tf")
        };

        let released = module_release_files(version);
        self.files.iter().filter(is_configuration).eq(released.iter().filter(is_configuration))
    }
}

/// The modification time and the contents of files, by path.
pub(super) type Snapshot = BTreeMap<String, (SystemTime, Vec<u8>)>;

impl Checkout {
    pub(super) fn new(tool: &RealTool, registry: &Registry, repository: &GitRepository) -> Self {
        let mut checkout = Self::without_origins(tool);
        checkout.context.config(&registry.server.host_block(HOST));
        fs::write(checkout.context.home().join(".gitconfig"), repository.git_config()).unwrap();

        checkout
    }

    /// A copy on a machine that reaches neither the registry nor the git repository.
    pub(super) fn without_origins(tool: &RealTool) -> Self {
        let mut context = TestContext::new();
        context.env("PROVENDER_TOOL", tool.name);
        context.env("TF_DISABLE_PLUGIN_TLS", "1");
        // These save CPU time in short runs of the tools.
        context.env("GOGC", "off");
        context.env("GOMAXPROCS", "1");

        symlink(&tool.program, context.path("bin").join(tool.name)).unwrap();
        context.write(".git/HEAD", "ref: refs/heads/main\n");

        let checkout = Self { context, tool: tool.clone() };
        for root in Root::ALL {
            fs::create_dir_all(checkout.path(root, STARTED_DIR)).unwrap();
        }

        checkout
    }

    pub(super) fn path(&self, root: Root, relative: &str) -> PathBuf {
        self.context.work_dir().join(root.name()).join(relative)
    }

    pub(super) fn write(&self, root: Root, relative: &str, content: &str) {
        self.context.write(&format!("{}/{relative}", root.name()), content);
    }

    pub(super) fn read(&self, root: Root, relative: &str) -> Option<String> {
        fs::read_to_string(self.path(root, relative)).ok()
    }

    /// Copies `files` from `other`, and skips files that it lacks.
    pub(super) fn copy_from(&self, other: &Self, root: Root, files: &[&str]) {
        for relative in files {
            if let Some(content) = other.read(root, relative) {
                self.write(root, relative, &content);
            }
        }
    }

    /// Leaves only new copies of the committed files.
    pub(super) fn replace_by_clone(&self, root: Root) {
        let contents = COMMITTED_FILES.map(|name| fs::read_to_string(self.path(root, name)));
        remove_path(&self.path(root, ""));

        fs::create_dir_all(self.path(root, STARTED_DIR)).unwrap();
        for (name, content) in COMMITTED_FILES.into_iter().zip(contents) {
            if let Ok(content) = content {
                self.write(root, name, &content);
            }
        }
    }

    /// Leaves only the settings of git in the home directory.
    pub(super) fn empty_home(&self) {
        for entry in fs::read_dir(self.context.home()).unwrap() {
            let path = entry.unwrap().path();
            if !path.ends_with(".gitconfig") {
                remove_path(&path);
            }
        }
    }

    /// Moves the repository as to another disk, where no file keeps its inode or its times.
    pub(super) fn move_elsewhere(&mut self) {
        let old = self.context.work_dir();
        let mut new = old.clone();
        new.as_mut_os_string().push("-moved");

        tree::restore(&old, &new);
        remove_path(&old);
        self.context.set_work_dir(new);
    }

    pub(super) fn save_data_dir(&self, root: Root) {
        let data_dir = self.path(root, ".terraform");
        if data_dir.exists() {
            remove_path(&self.saved_data_dir(root));
            tree::restore(&data_dir, &self.saved_data_dir(root));
        }
    }

    pub(super) fn restore_data_dir(&self, root: Root) {
        let saved = self.saved_data_dir(root);
        if saved.exists() {
            tree::restore(&saved, &self.path(root, ".terraform"));
        }
    }

    fn saved_data_dir(&self, root: Root) -> PathBuf {
        self.context.path("saved").join(root.name())
    }

    /// Runs the real tool with `arguments`, which are separated by spaces.
    pub(super) fn tool(&self, root: Root, arguments: &str) -> Transcript {
        self.tool_in(root.name(), arguments)
    }

    /// Like [`Self::tool`], in a directory relative to the top of the repository.
    pub(super) fn tool_in(&self, dir: &str, arguments: &str) -> Transcript {
        let line = format!("-chdir={dir} {arguments}");
        let outcome = self.context.run_program(&self.tool.program, line.split_whitespace());

        Transcript(vec![(format!("{} {line}", self.tool.name), outcome)])
    }

    pub(super) fn provender(&self, root: Root, arguments: &str) -> Transcript {
        self.provender_in(root.name(), arguments)
    }

    pub(super) fn provender_in(&self, dir: &str, arguments: &str) -> Transcript {
        let line = format!("-C {dir} {arguments}");
        let outcome = self.context.run(line.split_whitespace());

        Transcript(vec![(format!("provender {line}"), outcome)])
    }

    /// Runs the real tool through `provender exec`.
    pub(super) fn exec(&self, root: Root, arguments: &str) -> Transcript {
        self.provender(root, &format!("exec -- {} {arguments}", self.tool.name))
    }

    pub(super) fn state(&self, root: Root) -> RootState {
        RootState {
            locked_providers: self.locked_providers(root),
            started_providers: read_files(&self.path(root, STARTED_DIR)),
            modules: self.modules(root),
        }
    }

    fn locked_providers(&self, root: Root) -> BTreeMap<String, String> {
        let text = fs::read_to_string(self.path(root, LOCK_FILE)).unwrap_or_default();
        let body = hcl_edit::parser::parse_body(&text).unwrap();

        let mut versions = BTreeMap::new();
        for block in body.get_blocks("provider") {
            let name = block.labels[0].as_str().rsplit('/').next().unwrap();
            let version = block.body.get_attribute("version").unwrap().value.as_str().unwrap();
            versions.insert(name.to_owned(), version.to_owned());
        }

        versions
    }

    fn modules(&self, root: Root) -> BTreeMap<String, InstalledModule> {
        let mut modules = BTreeMap::new();
        let Ok(manifest) = fs::read(self.path(root, ".terraform/modules/modules.json")) else {
            return modules;
        };

        let manifest: Value = serde_json::from_slice(&manifest).unwrap();
        for record in manifest["Modules"].as_array().unwrap() {
            let field = |name: &str| record[name].as_str().map(str::to_owned);
            let dir = field("Dir").unwrap();

            // After a failure, Terraform 1.15 may keep the record of a directory that it has deleted.
            if Path::new(&dir).starts_with(".terraform") && self.path(root, &dir).is_dir() {
                let module = InstalledModule {
                    source: field("Source").unwrap(),
                    version: field("Version"),
                    files: read_files(&self.path(root, &dir)),
                };
                modules.insert(field("Key").unwrap(), module);
            }
        }

        modules
    }

    /// All files of a root module, including `.terraform`.
    pub(super) fn snapshot(&self, root: Root) -> Snapshot {
        let mut snapshot = Snapshot::new();
        for name in tree::names(&self.path(root, "")) {
            let path = self.path(root, &name);
            if path.is_file() {
                let modified = path.metadata().unwrap().modified().unwrap();
                snapshot.insert(name, (modified, fs::read(path).unwrap()));
            }
        }

        snapshot
    }
}

impl Transcript {
    pub(super) fn is_success(&self) -> bool {
        self.0.iter().all(|(_, outcome)| outcome.code == 0)
    }

    /// A command that has failed, and has succeeded when it was repeated at once.
    pub(super) fn successful_retry(&self) -> Option<&str> {
        let mut pairs = self.0.iter().zip(self.0.iter().skip(1));
        pairs.find_map(|((command, first), (next, second))| {
            (command == next && first.code != 0 && second.code == 0).then_some(command.as_str())
        })
    }

    pub(super) fn stderr_contains(&self, text: &str) -> bool {
        self.0.iter().any(|(_, outcome)| outcome.stderr.contains(text))
    }

    pub(super) fn stdout_contains(&self, text: &str) -> bool {
        self.0.iter().any(|(_, outcome)| outcome.stdout.contains(text))
    }

    /// A list in the JSON that the last command has printed; empty if there is no such list.
    pub(super) fn json_list(&self, field: &str) -> Vec<Value> {
        self.last().json()["result"][field].as_array().cloned().unwrap_or_default()
    }

    /// How the last command has ended.
    pub(super) fn last(&self) -> &Outcome {
        let (_, outcome) = self.0.last().unwrap();
        outcome
    }

    pub(super) fn append(&mut self, other: Self) {
        self.0.extend(other.0);
    }
}

impl fmt::Display for Transcript {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|(command, outcome)| writeln!(f, "$ {command}\n{outcome}"))
    }
}

/// The files directly in `dir`, which may be missing.
fn read_files(dir: &Path) -> BTreeMap<String, String> {
    let mut files = BTreeMap::new();
    for entry in fs::read_dir(dir).into_iter().flatten() {
        let entry = entry.unwrap();
        if entry.path().is_file() {
            let name = entry.file_name().into_string().unwrap();
            files.insert(name, fs::read_to_string(entry.path()).unwrap());
        }
    }

    files
}
