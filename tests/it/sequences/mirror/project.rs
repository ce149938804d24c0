//! The repository, and its fresh clones on machines that reach only a mirror.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use provender_test_support::TestServer;
use provender_test_support::fixtures::names::{LOCK_FILE, MODULE_LOCK};
use provender_test_support::serve::MirrorServer;
use provender_test_support::terraform::RealTool;
use provender_test_support::tree::{self, remove_path};

use super::directory::MirrorDir;
use super::step::{Locks, Name, PackageVersion, ProjectEdit, Variables};
use crate::sequences::checkout::{COMMITTED_FILES, Checkout, Transcript};
use crate::sequences::configuration::{
    Dependencies, SHARED_FILE, initial_dependencies, providers_block, root_configuration,
};
use crate::sequences::differences::ModuleLock;
use crate::sequences::origins::release_platforms;
use crate::sequences::step::{Constraint, Dependency, Root};

/// The root module that takes the version of its registry module from a variable.
pub(super) const ROOT_WITH_VARIABLE: Root = Root::Prod;
const PROJECT_FILE: &str = "../provender.hcl";
const SETTINGS_FILE: &str = "settings.tf";

/// The backend lets `--recursive` find a root module that has no lock file.
const SETTINGS: &str = r#"
terraform {
  backend "local" {}
}

variable "app_version" {
  const = true
}
"#;

pub(super) struct Project<'a> {
    /// The copy that reaches the origins.
    pub(super) checkout: Checkout,
    /// What the project file denies. There is no such file until it has a block.
    pub(super) denied: BTreeSet<PackageVersion>,
    /// Those of `denied` that only the mirror's recorded rules deny, and not the project file.
    pub(super) ranges: BTreeSet<PackageVersion>,
    /// What it has allowed at any time. A later denial takes precedence.
    allowed: BTreeSet<PackageVersion>,
    /// Its `provider` and `module` blocks.
    pub(super) packages: BTreeMap<Name, Constraint>,
    tool: &'a RealTool,
    dependencies: BTreeMap<Root, Dependencies>,
    /// The root modules that have not been edited since `lock` succeeded.
    current: BTreeSet<Root>,
}

impl<'a> Project<'a> {
    /// Writes and locks all root modules.
    pub(super) fn new(tool: &'a RealTool, checkout: Checkout) -> Self {
        let project = Self {
            checkout,
            denied: BTreeSet::new(),
            ranges: BTreeSet::new(),
            allowed: BTreeSet::new(),
            packages: BTreeMap::new(),
            tool,
            dependencies: Root::ALL.map(|root| (root, initial_dependencies(root))).into(),
            current: Root::ALL.into(),
        };

        let shared = providers_block(&[("net", Constraint::Any)]);
        project.checkout.context.write("shared/main.tf", shared);
        for root in Root::ALL {
            project.checkout.write(root, SETTINGS_FILE, SETTINGS);
            project.write_root_module(root);
        }

        let lock = project.checkout.provender_in(".", &project.lock_command("--recursive"));
        assert!(lock.is_success(), "{lock}");
        project
    }

    pub(super) fn has_current_lock_files(&self, root: Root) -> bool {
        self.current.contains(&root)
    }

    pub(super) fn has_lock_files(&self, root: Root) -> bool {
        [LOCK_FILE, MODULE_LOCK].iter().any(|name| self.checkout.path(root, name).exists())
    }

    /// The `--var` option, if any.
    pub(super) fn variable_option(&self, variables: Variables) -> String {
        let constraint = self.dependencies[&ROOT_WITH_VARIABLE].get(&Dependency::RegistryModule);
        let value = constraint.unwrap_or(&Constraint::Any).text().replace(' ', "");

        match variables {
            Variables::Given => format!("--var app_version={value}"),
            Variables::Missing => String::new(),
        }
    }

    pub(super) fn edit(&mut self, root: Root, edit: ProjectEdit, locks: Locks) -> Transcript {
        let dependencies = self.dependencies.entry(root).or_default();
        match edit {
            ProjectEdit::Constrain(dependency, constraint) => {
                dependencies.insert(dependency, constraint)
            }
            ProjectEdit::Remove(dependency) => dependencies.remove(&dependency),
        };
        self.write_root_module(root);
        self.current.remove(&root);

        if locks == Locks::Stale {
            return Transcript::default();
        }

        // Old locked versions make better cases, so upgrade only if they no longer fit.
        let transcript = self.lock(root, "");
        if transcript.is_success() { transcript } else { self.lock(root, "--upgrade") }
    }

    pub(super) fn lock(&mut self, root: Root, option: &str) -> Transcript {
        let transcript = self.checkout.provender(root, &self.lock_command(option));
        if transcript.is_success() {
            self.current.insert(root);
        } else {
            self.current.remove(&root);
        }

        transcript
    }

    pub(super) fn delete_lock_files(&mut self, root: Root) {
        remove_path(&self.checkout.path(root, LOCK_FILE));
        remove_path(&self.checkout.path(root, MODULE_LOCK));
        self.current.remove(&root);
    }

    pub(super) fn deny(&mut self, release: PackageVersion) {
        self.denied.insert(release);
        self.ranges.remove(&release);
        self.write_project_file();
    }

    /// Notes that the mirror has recorded a range with `release`.
    pub(super) fn note_range(&mut self, release: PackageVersion) {
        if self.denied.insert(release) {
            self.ranges.insert(release);
        }
        if self.allowed.remove(&release) {
            self.write_project_file();
        }
    }

    pub(super) fn allow(&mut self, release: PackageVersion) {
        self.denied.remove(&release);
        self.ranges.remove(&release);
        self.allowed.insert(release);
        self.write_project_file();
    }

    pub(super) fn require(&mut self, name: Name, constraint: Constraint) {
        self.packages.insert(name, constraint);
        self.write_project_file();
    }

    fn write_project_file(&self) {
        let mut blocks = Vec::new();
        for (&name, constraint) in &self.packages {
            let kind = if name == Name::Module { "module" } else { "provider" };
            let versions = constraint.text();
            blocks.push(format!("{kind} \"{}\" {{ versions = \"{versions}\" }}\n", name.address()));
        }

        let rule =
            |kind, release: &PackageVersion| format!("{kind} \"{}\" {{}}\n", release.address());
        blocks.extend(self.allowed.difference(&self.denied).map(|release| rule("allow", release)));
        blocks.extend(self.denied.difference(&self.ranges).map(|release| rule("deny", release)));

        self.checkout.context.write("provender.hcl", blocks.concat());
    }

    /// Installs a fresh clone with `provender`, with `--locked` if its lock files are current.
    pub(super) fn install_from(&self, mirror: &MirrorDir, root: Root) -> Transcript {
        let clone = Checkout::without_origins(self.tool);
        clone.copy_from(&self.checkout, root, &COMMITTED_FILES);
        clone.copy_from(&self.checkout, root, &[SETTINGS_FILE, SHARED_FILE, PROJECT_FILE]);

        let locked = if self.has_current_lock_files(root) { "--locked" } else { "" };
        let variable = self.variable_option(Variables::Given);
        clone.provender(root, &format!("install --mirror {mirror} {locked} {variable}"))
    }

    /// Runs the real tool's `init` in a fresh clone, for root modules whose lock files are current.
    /// Providers come through the index files, and modules through `provender serve`.
    /// The lock file is not read-only, because the tool drops the unused entries that `lock` keeps.
    pub(super) fn init_from(&self, mirror: &MirrorDir, roots: &[Root]) -> Transcript {
        let mut clone = Checkout::without_origins(self.tool);

        // A server records use in its mirror, which would change what a later `prune` keeps.
        let served = clone.context.path("mirror");
        tree::copy(&mirror.0, &served);
        let server = MirrorServer::start(&clone.context, served.to_str().unwrap());
        server.configure(&mut clone.context);

        let web_server = TestServer::serve_directory(&mirror.0);
        let method = format!("network_mirror {{ url = \"{}\" }}", web_server.url("/"));
        let installation = format!("provider_installation {{\n  {method}\n}}\n");
        fs::write(clone.context.home().join(".terraformrc"), installation).unwrap();

        let mut transcript = Transcript::default();
        for &root in roots {
            clone.copy_from(&self.checkout, root, &[LOCK_FILE, SHARED_FILE]);
            clone.write(root, "main.tf", &self.with_locked_module_version(root));
            transcript.append(clone.tool(root, "init -no-color"));
        }

        transcript
    }

    /// The tools do not read the module lock, so their `main.tf` names its version.
    fn with_locked_module_version(&self, root: Root) -> String {
        let dependencies = &self.dependencies[&root];
        let lock = ModuleLock::parse(&self.checkout.read(root, MODULE_LOCK).unwrap_or_default());

        root_configuration(root, dependencies, lock.held_version(dependencies))
    }

    fn lock_command(&self, option: &str) -> String {
        let variable = self.variable_option(Variables::Given);
        format!("lock {option} --platform={} {variable}", release_platforms().join(","))
    }

    fn write_root_module(&self, root: Root) {
        let version = (root == ROOT_WITH_VARIABLE).then_some("${var.app_version}");
        let text = root_configuration(root, &self.dependencies[&root], version);

        self.checkout.write(root, "main.tf", &text);
    }
}
