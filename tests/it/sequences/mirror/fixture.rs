//! What each step does to the repository and the mirrors.

use provender_test_support::fixtures::names::LOCK_FILE;
use provender_test_support::terraform::RealTool;
use provender_test_support::tree::remove_path;

use super::laws::check_mirror_laws;
use super::project::Project;
use super::step::{
    Destination, MirrorOptions, MirrorStep, Name, PackageVersion, Parts, Platforms, Retention,
    Scope, Variables, Versions,
};
use super::storage::Storage;
use crate::sequences::checkout::{Checkout, Transcript};
use crate::sequences::configuration::providers_block;
use crate::sequences::origins::{GitRepository, Registry, release_platforms};
use crate::sequences::step::{Constraint, Package, Root};

/// Another team's root module, relative to the top of the repository.
const OTHER_TEAM: &str = "../other";

pub(super) struct MirrorFixture<'a> {
    pub(super) project: Project<'a>,
    pub(super) storage: Storage,
    registry: Registry,
}

impl<'a> MirrorFixture<'a> {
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
    pub(super) fn check(&mut self, step: MirrorStep) -> Result<Transcript, String> {
        let transcript = self.perform(step);

        match check_mirror_laws(self, step, &transcript) {
            Ok(()) => Ok(transcript),
            Err(violation) => Err(format!("{violation}\n=== the step\n{transcript}")),
        }
    }

    fn perform(&mut self, step: MirrorStep) -> Transcript {
        match step {
            MirrorStep::Mirror(scope, options) => self.mirror(scope, options),
            MirrorStep::MirrorAddress(name, versions) => self.mirror_address(name, versions),
            MirrorStep::ProvidersMirror(provider, constraint, platforms) => {
                self.providers_mirror(provider, constraint, platforms)
            }
            MirrorStep::Prune(scope, retention, variables) => {
                self.prune(scope, retention, variables)
            }
            MirrorStep::AddUnpacked(version) => {
                self.storage.source.add_unpacked(version);
                Transcript::default()
            }
            MirrorStep::Check(scope, platforms) => self.inspect("--check", scope, platforms),
            MirrorStep::Deny(release) => {
                self.project.deny(release);
                self.apply_rule(release)
            }
            MirrorStep::DenyRange(release) => {
                let mut transcript = self.apply_rule(release);
                transcript.append(self.storage.deny_range(release));
                if transcript.last().code == 0 {
                    self.project.note_range(release);
                }
                transcript
            }
            MirrorStep::Allow(release) => {
                self.project.allow(release);
                let mut transcript = self.apply_rule(release);
                transcript.append(self.storage.allow_at_copies(release));
                transcript
            }
            MirrorStep::Require(name, constraint) => {
                self.project.require(name, constraint);
                Transcript::default()
            }
            MirrorStep::Publish(release) => self.storage.publish(release),
            MirrorStep::Delete(release) => {
                let mut transcript = self.publish_once(release);
                transcript.append(self.storage.delete(release));
                transcript
            }
            MirrorStep::Copy(destination) => self.storage.copy(destination),
            MirrorStep::Export(destination) => self.storage.export_and_import(destination, ""),
            MirrorStep::ExportSinceReceipt => self.storage.export_since_receipt(),
            MirrorStep::SendDelta(delivery) => self.storage.send_delta(delivery),
            MirrorStep::ImportLateDelta => self.storage.import_late_delta(),
            MirrorStep::Restore(disk) => self.storage.restore(disk),
            MirrorStep::Edit(root, edit, locks) => self.project.edit(root, edit, locks),
            MirrorStep::Upgrade(root) => self.project.lock(root, "--upgrade"),
            MirrorStep::PassDays(days) => {
                self.storage.source.pass_days(days);
                self.storage.destination(Destination::Replica).pass_days(days);
                Transcript::default()
            }
            MirrorStep::DeleteLockFiles(root) => {
                self.project.delete_lock_files(root);
                Transcript::default()
            }
            MirrorStep::NewVersion(package) => {
                self.registry.publish(package, 1);
                Transcript::default()
            }
            MirrorStep::DeleteCache => {
                remove_path(&self.project.checkout.context.cache());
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
        let main = providers_block(&[(provider, constraint)]);
        checkout.context.write(&format!("{OTHER_TEAM}/main.tf"), main);

        let options = match choice {
            Platforms::Default | Platforms::Current => String::new(),
            Platforms::Both => {
                release_platforms().map(|name| format!("-platform={name}")).join(" ")
            }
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

    fn apply_rule(&mut self, release: PackageVersion) -> Transcript {
        let mut transcript = self.publish_once(release);
        transcript.append(self.mirror_address(Name::Provider("dns"), Versions::Locked));
        transcript
    }

    /// Publishes an own release, unless an earlier step has done so.
    fn publish_once(&mut self, release: PackageVersion) -> Transcript {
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
    let [current, foreign] = release_platforms();

    match choice {
        Platforms::Default => String::new(),
        Platforms::Current => format!("--platform {current}"),
        Platforms::Both => format!("--platform {current},{foreign}"),
    }
}
