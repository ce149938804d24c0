//! What each step does to the repository and the mirrors.

use super::laws;
use super::project::Project;
use super::step::{
    Destination, MirrorOptions, Name, Parts, Platforms, Release, Retention, Scope, Step, Variables,
    Versions,
};
use super::storage::Storage;
use crate::sequences::checkout::{Checkout, LOCK_FILE, Transcript, remove};
use crate::sequences::configuration::required_providers;
use crate::sequences::origins::{GitRepository, Registry, platforms};
use crate::sequences::step::{Constraint, Package, Root};
use crate::support::terraform::RealTool;

/// Another team's root module, relative to the top of the repository.
const OTHER_TEAM: &str = "../other";

pub(super) struct Fixture<'a> {
    pub(super) project: Project<'a>,
    pub(super) storage: Storage,
    registry: Registry,
}

impl<'a> Fixture<'a> {
    /// All root modules start with current lock files, and the registry has newer versions than
    /// these. The mirror does not exist yet.
    pub(super) fn new(tool: &'a RealTool, repository: &GitRepository) -> Self {
        let mut registry = Registry::start(tool);
        let project = Project::new(tool, Checkout::new(tool, &registry, repository));
        let storage = Storage::new(Checkout::new(tool, &registry, repository));

        registry.publish(Package::Provider("log"), 2);
        for package in Package::ALL {
            registry.publish(package, 1);
        }

        Self { project, storage, registry }
    }

    /// Takes a step. Fails with the first law that it breaks, and all output.
    pub(super) fn check(&mut self, step: Step) -> Result<Transcript, String> {
        let transcript = self.perform(step);

        match laws::check(self, step, &transcript) {
            Ok(()) => Ok(transcript),
            Err(violation) => Err(format!("{violation}\n=== the step\n{transcript}")),
        }
    }

    fn perform(&mut self, step: Step) -> Transcript {
        match step {
            Step::Mirror(scope, options) => self.mirror(scope, options),
            Step::MirrorAddress(name, versions) => self.mirror_address(name, versions),
            Step::ProvidersMirror(provider, constraint, platforms) => {
                self.providers_mirror(provider, constraint, platforms)
            }
            Step::Prune(scope, retention, variables) => self.prune(scope, retention, variables),
            Step::AddUnpacked(version) => {
                self.storage.source.add_unpacked(version);
                Transcript::default()
            }
            Step::Check(scope, platforms) => self.inspect("--check", scope, platforms),
            Step::Deny(release) => {
                self.project.deny(release);
                self.apply_rule(release)
            }
            Step::Allow(release) => {
                self.project.allow(release);
                let mut transcript = self.apply_rule(release);
                transcript.append(self.storage.allow_at_copies(release));
                transcript
            }
            Step::Require(name, constraint) => {
                self.project.require(name, constraint);
                Transcript::default()
            }
            Step::Publish(release) => self.storage.publish(release),
            Step::Delete(release) => {
                let mut transcript = self.publish_once(release);
                transcript.append(self.storage.delete(release));
                transcript
            }
            Step::Copy(destination) => self.storage.copy(destination),
            Step::Export(destination) => self.storage.export_and_import(destination, ""),
            Step::ExportSinceReceipt => self.storage.export_since_receipt(),
            Step::SendDelta(delivery) => self.storage.send_delta(delivery),
            Step::ImportLateDelta => self.storage.import_late_delta(),
            Step::Restore(disk) => self.storage.restore(disk),
            Step::Edit(root, edit, locks) => self.project.edit(root, edit, locks),
            Step::Upgrade(root) => self.project.lock(root, "--upgrade"),
            Step::PassDays(days) => {
                self.storage.source.pass_days(days);
                self.storage.destination(Destination::Replica).pass_days(days);
                Transcript::default()
            }
            Step::DeleteLockFiles(root) => {
                self.project.delete_lock_files(root);
                Transcript::default()
            }
            Step::NewVersion(package) => {
                self.registry.publish(package, 1);
                Transcript::default()
            }
            Step::DeleteCache => {
                remove(&self.project.checkout.context.cache());
                Transcript::default()
            }
        }
    }

    fn mirror(&self, scope: Scope, options: MirrorOptions) -> Transcript {
        let roots = scope.roots();
        let targets = match options.parts {
            Parts::Everything => root_options(&roots),
            Parts::ProvidersOnly => format!("{} --providers-only", root_options(&roots)),
            Parts::LockFiles => lock_options(&roots),
        };

        let source = &self.storage.source;
        let versions = version_option(options.versions);
        self.run(&format!("mirror {targets} --to {source} {versions} {}", self.shared(options)))
    }

    /// Runs `mirror verify` for what `mirror` with these options promises to `roots`.
    pub(super) fn verify(&self, roots: &[Root], options: MirrorOptions) -> Transcript {
        let targets = match options.parts {
            Parts::Everything => root_options(roots),
            Parts::ProvidersOnly | Parts::LockFiles => lock_options(roots),
        };

        let source = &self.storage.source;
        self.run(&format!("mirror verify {targets} --mirror {source} {}", self.shared(options)))
    }

    /// The options that both `mirror` and `mirror verify` take.
    fn shared(&self, options: MirrorOptions) -> String {
        let variable = self.project.variable_option(options.variables);

        format!("{variable} {}", platform_option(options.platforms))
    }

    /// Runs `mirror --check` or `mirror verify`, with `--json`.
    pub(super) fn inspect(&self, command: &str, scope: Scope, platforms: Platforms) -> Transcript {
        let source = &self.storage.source;
        let targets = root_options(&scope.roots());
        let variable = self.project.variable_option(Variables::Given);
        let platforms = platform_option(platforms);

        self.run(&format!(
            "mirror {command} {targets} --mirror {source} {variable} {platforms} --json"
        ))
    }

    fn mirror_address(&self, name: Name, versions: Versions) -> Transcript {
        let source = &self.storage.source;

        self.run(&format!("mirror {} --to {source} {}", name.address(), version_option(versions)))
    }

    fn providers_mirror(
        &self,
        provider: &str,
        constraint: Constraint,
        choice: Platforms,
    ) -> Transcript {
        let checkout = &self.project.checkout;
        let main = required_providers(&[(provider, constraint)]);
        checkout.context.write(&format!("{OTHER_TEAM}/main.tf"), main);

        let options = match choice {
            Platforms::Default | Platforms::Current => String::new(),
            Platforms::Both => platforms().map(|name| format!("-platform={name}")).join(" "),
        };
        checkout.tool_in(OTHER_TEAM, &format!("providers mirror {options} {}", self.storage.source))
    }

    fn prune(&self, scope: Scope, retention: Retention, variables: Variables) -> Transcript {
        self.storage.back_up(&self.storage.source);

        let source = &self.storage.source;
        let targets = root_options(&scope.roots());
        let variable = self.project.variable_option(variables);
        let limits = match retention {
            Retention::Default => "",
            Retention::FilesOnly => "--unused-for 0",
            Retention::Nothing => "--unused-for 0 --grace 0d",
        };
        self.run(&format!("mirror prune {targets} --mirror {source} --yes {limits} {variable}"))
    }

    fn apply_rule(&mut self, release: Release) -> Transcript {
        let mut transcript = self.publish_once(release);
        transcript.append(self.mirror_address(Name::Provider("dns"), Versions::Locked));
        transcript
    }

    /// Publishes an own release, unless an earlier step has done so.
    fn publish_once(&mut self, release: Release) -> Transcript {
        if !release.0.is_own() || self.storage.releases.published.contains(&release) {
            return Transcript::default();
        }

        self.storage.publish(release)
    }

    /// Runs `provender` at the top of the repository. Names the project file if there is one, so
    /// that the mirror records its rules.
    fn run(&self, arguments: &str) -> Transcript {
        let checkout = &self.project.checkout;
        let has_project_file = checkout.context.work_dir().join("provender.hcl").exists();
        let config = if has_project_file { "--config provender.hcl" } else { "" };

        checkout.provender_in(".", &format!("{arguments} {config}"))
    }
}

fn root_options(roots: &[Root]) -> String {
    if roots == Root::ALL {
        return "--recursive".to_owned();
    }

    let dirs: Vec<_> = roots.iter().map(|root| root.name()).collect();
    format!("--root {}", dirs.join(" "))
}

fn lock_options(roots: &[Root]) -> String {
    let files: Vec<_> = roots.iter().map(|root| format!("{}/{LOCK_FILE}", root.name())).collect();

    format!("--lock {}", files.join(" "))
}

fn version_option(versions: Versions) -> String {
    match versions {
        Versions::Locked => String::new(),
        Versions::Latest(count) => format!("--latest {count}"),
        Versions::All => "--all-versions".to_owned(),
    }
}

fn platform_option(choice: Platforms) -> String {
    let [current, foreign] = platforms();

    match choice {
        Platforms::Default => String::new(),
        Platforms::Current => format!("--platform {current}"),
        Platforms::Both => format!("--platform {current},{foreign}"),
    }
}
