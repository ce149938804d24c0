//! What each step does to the two copies.

use std::collections::BTreeMap;

use provender_test_support::fixtures::names::{LOCK_FILE, MODULE_LOCK};
use provender_test_support::terraform::RealTool;
use provender_test_support::tree::remove_path;

use super::checkout::{COMMITTED_FILES, Checkout, RootState, Transcript};
use super::configuration::{
    Dependencies, SHARED_FILE, initial_dependencies, possible_upgrades, providers_block,
    root_configuration,
};
use super::differences::{self, ModuleLock};
use super::install_laws::LockedClone;
use super::laws::{LAWS, Transition};
use super::origins::{FOREIGN_PLATFORM, GitRepository, Registry, release_platforms};
use super::preview_laws::Preview;
use super::step::{Constraint, Dependency, InitOption, LockScope, Root, Step, Via};
use super::upgrade_laws::UpgradeRun;

const PLAN_FILE: &str = "saved.tfplan";

pub(super) struct SequenceFixture<'a> {
    /// The copy that sees only the real tool.
    pub(super) reference: Checkout,
    pub(super) ours: Checkout,
    pub(super) registry: Registry,
    tool: &'a RealTool,
    repository: &'a GitRepository,
    pub(super) dependencies: BTreeMap<Root, Dependencies>,
    module_locks: BTreeMap<Root, ModuleLock>,
}

/// The commands of one step in both copies.
#[derive(Default)]
pub(super) struct Runs {
    pub(super) reference: Transcript,
    pub(super) ours: Transcript,
    pub(super) upgrade: Option<UpgradeRun>,
    pub(super) previews: Vec<Preview>,
}

impl<'a> SequenceFixture<'a> {
    /// `dev` starts without a lock file, `prod` with one from this platform, and `stage` with one
    /// from another platform.
    pub(super) fn new(tool: &'a RealTool, repository: &'a GitRepository) -> Self {
        let registry = Registry::start(tool);
        let fixture = Self {
            reference: Checkout::new(tool, &registry, repository),
            ours: Checkout::new(tool, &registry, repository),
            registry,
            tool,
            repository,
            dependencies: Root::ALL.map(|root| (root, initial_dependencies(root))).into(),
            module_locks: BTreeMap::new(),
        };

        fixture.write_shared_module(Constraint::Any);
        for root in Root::ALL {
            fixture.write_root_module(root);
        }
        for (root, platform) in [Root::Prod, Root::Stage].into_iter().zip(release_platforms()) {
            fixture.write_lock_file(root, &platform);
        }

        fixture
    }

    /// Takes a step in both copies. Fails with the first law that it breaks, and all output.
    pub(super) fn check(&mut self, step: Step) -> Result<Runs, String> {
        let before = BTreeMap::from(Root::ALL.map(|root| (root, self.ours.snapshot(root))));
        let locked_clone = LockedClone::before(step, self);

        let mut runs = Runs::default();
        self.perform(step, &mut runs);
        if !runs.reference.is_success() {
            for root in Root::ALL.into_iter().filter(|root| step.may_change(*root)) {
                differences::record_downloaded_modules(
                    &self.reference,
                    &self.ours,
                    root,
                    &runs.reference,
                );
                differences::copy_installed_providers(
                    &self.reference,
                    &self.ours,
                    root,
                    &runs.ours,
                );
            }
        }

        let transition =
            Transition { step, runs: &runs, before: &before, locked_clone, fixture: self };
        match LAWS.iter().try_for_each(|law| law(&transition)) {
            Ok(()) => Ok(runs),
            Err(violation) => Err(format!(
                "{violation}\n\n=== the tool alone\n{}=== with provender\n{}{}",
                runs.reference,
                runs.upgrade.as_ref().map(ToString::to_string).unwrap_or_default(),
                runs.ours
            )),
        }
    }

    /// A copy of our root module and its local state, with an empty cache.
    pub(super) fn clone_on_new_machine(&self, root: Root) -> Checkout {
        let clone = Checkout::new(self.tool, &self.registry, self.repository);
        clone.copy_from(&self.ours, root, &COMMITTED_FILES);
        clone.copy_from(&self.ours, root, &[SHARED_FILE, "terraform.tfstate"]);
        clone
    }

    fn perform(&mut self, step: Step, runs: &mut Runs) {
        match step {
            Step::Init(root, option, via) => self.init(root, option, via, runs),
            Step::Plan(root, init) => {
                self.run_tool(root, init, &format!("plan -no-color -out={PLAN_FILE}"), runs);
            }
            Step::Apply(root, init) => self.apply(root, init, runs),
            Step::Lock(root, scope) => self.lock(root, scope, runs),
            Step::Upgrade(root) => self.upgrade(root, runs),
            Step::AddOrRemove(root, dependency) => self.add_or_remove(root, dependency),
            Step::RenameCalls(root) => self.add_or_remove(root, Dependency::RenamedCalls),
            Step::BotEdit(root, dependency, constraint) => {
                self.perform(Step::Constrain(root, dependency, constraint), runs);
                self.lock(root, LockScope::ProvidersAndModules, runs);
            }
            Step::Constrain(root, dependency, constraint) => {
                self.dependencies.entry(root).or_default().insert(dependency, constraint);
                self.write_root_module(root);
            }
            Step::ConstrainShared(constraint) => self.write_shared_module(constraint),
            Step::Publish(package) => self.registry.publish(package, 1),
            Step::TakeForeignLockFile(root) => self.write_lock_file(root, FOREIGN_PLATFORM),
            Step::DeleteDataDir(root) => self.delete(root, ".terraform"),
            Step::DeleteLockFile(root) => self.delete(root, LOCK_FILE),
            Step::DeleteCache => remove_path(&self.ours.context.cache()),
            Step::FreshClone => {
                for root in Root::ALL {
                    self.reference.replace_by_clone(root);
                    self.ours.replace_by_clone(root);
                }
            }
            Step::NewHome => {
                self.reference.empty_home();
                self.ours.empty_home();
            }
            Step::MoveCheckout => {
                self.reference.move_elsewhere();
                self.ours.move_elsewhere();
            }
            Step::SaveDataDir(root) => {
                self.reference.save_data_dir(root);
                self.ours.save_data_dir(root);
            }
            Step::RestoreDataDir(root) => {
                self.reference.restore_data_dir(root);
                self.ours.restore_data_dir(root);
                self.get_modules(root, runs);
            }
        }
    }

    fn add_or_remove(&mut self, root: Root, dependency: Dependency) {
        let dependencies = self.dependencies.entry(root).or_default();
        if dependencies.remove(&dependency).is_none() {
            dependencies.insert(dependency, Constraint::Any);
        }
        self.write_root_module(root);
    }

    fn init(&mut self, root: Root, option: InitOption, via: Via, runs: &mut Runs) {
        let init = init_arguments(option);
        let before = self.reference.state(root);

        // `install --upgrade` does not hold the locked version of a module (difference 1).
        if option == InitOption::Upgrade && via == Via::Install {
            self.reference.copy_from(&self.ours, root, &["main.tf"]);
        }
        let mut reference = self.reference.tool(root, &init);

        let runs_tool_alone = option == InitOption::NoModules
            && differences::lacks_a_module(&reference)
            && (via == Via::Install || self.module_locks.contains_key(&root));

        match via {
            _ if runs_tool_alone => runs.ours.append(self.ours.tool(root, &init)),
            Via::Exec => runs.ours.append(self.ours.exec(root, &init)),
            Via::Install => self.install_and_init(root, option, runs),
        }

        let may_raise = via == Via::Install && option != InitOption::ReadonlyLockFile;
        if may_raise && !reference.is_success() && runs.ours.is_success() {
            differences::raise_rejected_providers(&self.reference, &self.ours, root, &reference);
            reference = self.reference.tool(root, &init);
        }
        runs.reference.append(reference);

        if self.leaves_other_modules(root, option, via) && !runs.ours.is_success() {
            self.delete(root, ".terraform/modules");
            return;
        }

        if option == InitOption::Upgrade
            && let Some(version) = self.held_version(root)
            && self.module_locks[&root].has_current_names(&self.dependencies[&root])
        {
            differences::restore_written_files(&self.reference, root, &before, version, via);
        }
        self.replace_mixed_modules(root, &before);
    }

    /// Difference 9: whether a failure may leave other modules in our copy than in the reference.
    fn leaves_other_modules(&self, root: Root, option: InitOption, via: Via) -> bool {
        via == Via::Install
            && match option {
                InitOption::Upgrade => true,
                InitOption::Plain | InitOption::NoBackend => self.module_locks.contains_key(&root),
                InitOption::ReadonlyLockFile | InitOption::NoModules => false,
            }
    }

    fn get_modules(&mut self, root: Root, runs: &mut Runs) {
        runs.reference.append(self.reference.tool(root, "get -no-color"));
        self.install(root, "install --modules-only", runs);
        self.replace_mixed_modules(root, &self.reference.state(root));
    }

    fn replace_mixed_modules(&self, root: Root, before: &RootState) {
        if let Some(version) = self.held_version(root) {
            differences::replace_mixed_modules(&self.reference, &self.ours, root, before, version);
        }
    }

    fn install(&mut self, root: Root, arguments: &str, runs: &mut Runs) {
        let (preview, install) = Preview::before(&self.ours, root, arguments);
        runs.previews.push(preview);
        runs.ours.append(install);

        self.read_module_lock(root);
    }

    fn install_and_init(&mut self, root: Root, option: InitOption, runs: &mut Runs) {
        let module_lock = self.module_locks.get(&root);
        let is_locked = module_lock.is_some_and(|lock| lock.is_current(&self.dependencies[&root]));
        let installs: &[&str] = match option {
            InitOption::Plain | InitOption::NoBackend => &["install"],
            InitOption::Upgrade => &["install --upgrade"],
            InitOption::NoModules => &["install --providers-only"],
            InitOption::ReadonlyLockFile if is_locked => &["install --locked"],
            InitOption::ReadonlyLockFile => {
                &["install --modules-only", "install --providers-only --locked"]
            }
        };

        for arguments in installs {
            self.install(root, arguments, runs);
            if !runs.ours.is_success() {
                runs.ours.append(self.ours.provender(root, arguments));
            }
        }

        // After a refused upgrade, the tool could succeed with the old versions, and lock them.
        if option == InitOption::Upgrade && !runs.ours.is_success() {
            return;
        }

        // A second upgrade by the tool would hide what `install` has selected.
        let option = if option == InitOption::Upgrade { InitOption::Plain } else { option };
        runs.ours.append(self.ours.tool(root, &init_arguments(option)));
    }

    /// Runs the tool in both copies, unless the `init` before it fails.
    fn run_tool(&mut self, root: Root, init: Option<Via>, arguments: &str, runs: &mut Runs) {
        if let Some(via) = init {
            self.init(root, InitOption::Plain, via, runs);
        }

        if runs.is_success() {
            runs.reference.append(self.reference.tool(root, arguments));
            runs.ours.append(self.ours.tool(root, arguments));
        }
    }

    fn apply(&mut self, root: Root, init: Option<Via>, runs: &mut Runs) {
        let has_plan = self.reference.path(root, PLAN_FILE).exists();
        let plan = if has_plan { PLAN_FILE } else { "-auto-approve" };

        self.run_tool(root, init, &format!("apply -no-color {plan}"), runs);
        self.delete(root, PLAN_FILE);
    }

    fn lock(&mut self, root: Root, scope: LockScope, runs: &mut Runs) {
        // The tools lock providers only if the modules are installed.
        self.get_modules(root, runs);
        if !runs.is_success() {
            return;
        }

        let [current, foreign] = release_platforms();
        let flag = if scope == LockScope::Providers { "--providers-only" } else { "" };
        let lock = format!("lock --platform={current},{foreign} {flag}");
        runs.ours.append(self.ours.provender(root, &lock));

        let providers_lock = format!("providers lock -platform={current} -platform={foreign}");
        let mut reference = self.reference.tool(root, &providers_lock);
        if !reference.is_success() && runs.ours.is_success() {
            differences::raise_rejected_providers(&self.reference, &self.ours, root, &reference);
            reference = self.reference.tool(root, &providers_lock);
        }

        runs.reference.append(reference);
        if runs.reference.is_success() {
            differences::remove_unused_providers(&self.reference, root, &runs.reference);
        }

        if scope == LockScope::ProvidersAndModules && runs.ours.is_success() {
            self.install(root, "install --modules-only", runs);
            self.record_module_lock(root);
        }
    }

    fn upgrade(&mut self, root: Root, runs: &mut Runs) {
        runs.upgrade = Some(UpgradeRun::new(&self.ours, root));

        // Even if one dependency fails, the others are upgraded.
        self.merge_upgrade(root);
        self.get_modules(root, runs);
    }

    /// Takes the files that `upgrade` has written into the reference copy.
    fn merge_upgrade(&mut self, root: Root) {
        let text = self.ours.read(root, "main.tf").unwrap();
        let dependencies = possible_upgrades(&self.dependencies[&root])
            .into_iter()
            .find(|dependencies| root_configuration(root, dependencies, None) == text)
            .unwrap_or_else(|| panic!("`upgrade` has edited more than exact versions:\n{text}"));
        self.dependencies.insert(root, dependencies);

        self.read_module_lock(root);
        self.reference.copy_from(&self.ours, root, &[LOCK_FILE, SHARED_FILE]);
    }

    /// Holds the reference copy at the version in our module lock, which a command may have updated.
    fn read_module_lock(&mut self, root: Root) {
        if let Some(lock) = self.ours.read(root, MODULE_LOCK) {
            self.module_locks.insert(root, ModuleLock::parse(&lock));
        }

        let text = root_configuration(root, &self.dependencies[&root], self.held_version(root));
        self.reference.write(root, "main.tf", &text);
    }

    fn record_module_lock(&mut self, root: Root) {
        let state = self.reference.state(root);
        let lock = ModuleLock::new(&self.dependencies[&root], &state);
        self.module_locks.insert(root, lock);
        self.write_root_module(root);

        self.replace_mixed_modules(root, &state);
    }

    /// The version at which the module lock holds the registry module.
    pub(super) fn held_version(&self, root: Root) -> Option<&str> {
        self.module_locks.get(&root)?.held_version(&self.dependencies[&root])
    }

    fn write_root_module(&self, root: Root) {
        let dependencies = &self.dependencies[&root];
        let held = self.held_version(root);

        self.reference.write(root, "main.tf", &root_configuration(root, dependencies, held));
        self.ours.write(root, "main.tf", &root_configuration(root, dependencies, None));
    }

    fn write_shared_module(&self, constraint: Constraint) {
        for checkout in [&self.reference, &self.ours] {
            checkout.context.write("shared/main.tf", providers_block(&[("net", constraint)]));
        }
    }

    /// Writes a lock file as `init` would on `platform`. Keeps the locked versions, if there are
    /// any.
    fn write_lock_file(&self, root: Root, platform: &str) {
        let mut versions = self.reference.state(root).locked_providers;
        if versions.is_empty() {
            versions.insert("dns".to_owned(), "1.0.0".to_owned());
            versions.insert("net".to_owned(), "1.1.0".to_owned());
        }

        let text = self.registry.lock_file(&versions, platform);
        for checkout in [&self.reference, &self.ours] {
            checkout.write(root, LOCK_FILE, &text);
        }
    }

    fn delete(&self, root: Root, relative: &str) {
        for checkout in [&self.reference, &self.ours] {
            remove_path(&checkout.path(root, relative));
        }
    }
}

impl Runs {
    pub(super) fn is_success(&self) -> bool {
        self.reference.is_success() && self.ours.is_success()
    }
}

fn init_arguments(option: InitOption) -> String {
    let flag = match option {
        InitOption::Plain => "",
        InitOption::Upgrade => "-upgrade",
        InitOption::ReadonlyLockFile => "-lockfile=readonly",
        InitOption::NoModules => "-get=false",
        InitOption::NoBackend => "-backend=false",
    };

    format!("init -no-color {flag}")
}
