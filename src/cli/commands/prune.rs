//! `provender prune`.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use jiff::{SignedDuration, Timestamp};

use crate::cli::args::{ExcludeArgs, VariableArgs};
use crate::cli::commands::mirror::TargetArgs;
use crate::cli::output::{JsonReport, pluralize, prune_lines};
use crate::cli::session::{MirrorAccess, SearchMode, Session, search_directories};
use crate::configuration::{RootModule, RootModulesError};
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::lockfile::LOCK_FILE_NAME;
use crate::mirror::modules::{MirrorModulesRequest, needed_modules};
use crate::mirror::providers::{LockedHosts, requirements_from_lock_file, requirements_from_root};
use crate::mirror::prune::{PruneOutcome, PruneRequest, prune};
use crate::mirror::{CatalogId, EntryId, Mirror};
use crate::project::Completeness;
use crate::provider::{ProviderRequirement, VersionLimit};
use crate::report::WriteMode;
use crate::settings::parse_age;

#[derive(Debug, Args)]
pub struct PruneArgs {
    /// Mirror: a directory, a bucket such as `s3://BUCKET/PREFIX`, or `oci://REGISTRY/PREFIX`
    /// [default: `PROVENDER_MIRROR`, or `mirror` in the project file]
    #[arg(long, value_name = "MIRROR")]
    pub mirror: Option<String>,

    /// Keep what these lock files name as well
    #[arg(long, value_name = "FILE", num_args = 1..)]
    pub lock: Vec<PathBuf>,

    /// Keep what the root modules in `--chdir` and below require as well [default: if there is a
    /// project file]
    #[arg(long)]
    pub recursive: bool,

    /// Directories to skip
    #[command(flatten)]
    pub exclude: ExcludeArgs,

    /// Values of variables in module sources
    #[command(flatten)]
    pub variables: VariableArgs,

    /// How long a version stays needed after a run of `provender mirror` wanted it
    #[arg(long, value_name = "AGE", value_parser = parse_age, default_value = "90d")]
    pub wanted_within: Duration,

    /// How long to keep the files of a version that is no longer listed
    #[arg(long, value_name = "AGE", value_parser = parse_age, default_value = "14d")]
    pub grace: Duration,

    /// Remove what nothing needs; without this option, it is only printed
    #[arg(long)]
    pub apply: bool,

    /// Allow the removal of everything
    #[arg(long, requires = "apply")]
    pub all: bool,
}

/// What the project file, root modules and lock files need from a mirror.
#[derive(Default)]
struct Needed {
    providers: Vec<ProviderRequirement>,
    modules: BTreeSet<(CatalogId, EntryId)>,
}

impl PruneArgs {
    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<Option<ExitCode>, Diagnostic> {
        let (access, mode) = if self.apply {
            (MirrorAccess::Write, WriteMode::Write)
        } else {
            (MirrorAccess::Read, WriteMode::DryRun)
        };
        let location = session.required_mirror(self.mirror.as_deref(), access, "--mirror")?;
        let mirror = session.existing_mirror(&location).await?;
        let Needed { providers, modules } = Box::pin(self.needed(session, &mirror)).await?;
        let policy = session.policy();
        let request = PruneRequest {
            providers,
            modules,
            rules: &policy.rules,
            requested_within: to_signed_duration(self.wanted_within),
            grace: to_signed_duration(self.grace),
            now: Timestamp::now(),
            mode,
            may_empty: self.all,
        };
        self.print(session, &prune(&mirror, &request).await?);
        Ok(None)
    }

    /// Fails if a requirement is unknown, because `prune` could remove what it selects.
    async fn needed(&self, session: &Session<'_>, mirror: &Mirror) -> Result<Needed, Diagnostic> {
        let mut needed = Needed::default();
        if describes_mirror(session).await {
            needed.add_targets(session, mirror, &TargetArgs::default()).await?;
        } else if self.recursive {
            let all_roots = TargetArgs { recursive: true, ..TargetArgs::default() };
            needed.add_targets(session, mirror, &all_roots).await?;
        }
        if !self.lock.is_empty() {
            let lock_files = TargetArgs { lock: self.lock.clone(), ..TargetArgs::default() };
            needed.add_targets(session, mirror, &lock_files).await?;
        }
        Ok(needed)
    }

    fn print(&self, session: &Session<'_>, outcome: &PruneOutcome) {
        let (printer, listing) = (&session.printer, &outcome.listing);
        if printer.is_json() {
            return printer.json(&JsonReport::from_mirror("prune", listing));
        }
        if listing.entries.is_empty() {
            return printer.summary(session.summary_format.lines(&listing.summary));
        }
        printer.summary(prune_lines(&listing.entries));
        let deleted = listing.entries.iter().filter(|it| !it.status.is_listed()).count();
        if deleted < listing.entries.len() {
            printer.summary(session.summary_format.lines(&listing.summary));
        }
        if deleted > 0 {
            let verb = if self.apply { "deleted" } else { "would delete" };
            let versions = pluralize(deleted, "version");
            printer.summary(format!("{verb} the files of {versions} pruned earlier"));
        }
        if !self.apply {
            printer.note(if outcome.empties_mirror {
                "nothing was changed; nothing would remain in the mirror, so this needs `--apply --all`"
            } else {
                "nothing was changed; run the command with `--apply` to remove them"
            });
        }
    }
}

impl Needed {
    async fn add_targets(
        &mut self,
        session: &Session<'_>,
        mirror: &Mirror,
        args: &TargetArgs,
    ) -> Result<(), Diagnostic> {
        for group in args.groups(session).await? {
            let session = &group.session;
            let targets = group.targets()?;
            self.providers.extend(targets.requirements);
            let temporary = session.temp_dir();
            let empty = MirrorModulesRequest::empty(session.tool, session.settings.jobs, temporary);
            // The mirror need not have all modules that the project file names.
            let request = MirrorModulesRequest { modules: targets.modules, ..empty.clone() };
            self.add_modules(session, mirror, request).await?;
            for root in targets.roots {
                let request = MirrorModulesRequest { roots: vec![root.clone()], ..empty.clone() };
                let completeness = self.add_modules(session, mirror, request).await?;
                self.add_root(&root, completeness)?;
            }
        }
        Ok(())
    }

    /// Adds the modules in the mirror that `request` leads to, and their providers. Fails if the mirror
    /// has a module that cannot be read.
    async fn add_modules(
        &mut self,
        session: &Session<'_>,
        mirror: &Mirror,
        request: MirrorModulesRequest,
    ) -> Result<Completeness, Diagnostic> {
        let found = needed_modules(mirror, &session.policy().rules, request).await;
        let mut errors = found.outcomes.into_iter().filter_map(|it| it.error);
        if let Some(error) = errors.find(|it| it.exit_code() != ExitCode::NotFound) {
            return Err(error);
        }
        self.providers.extend(found.providers);
        self.modules.extend(found.entries);
        Ok(if found.failures.is_empty() {
            found.completeness
        } else {
            Completeness::ModulesMissing
        })
    }

    /// Adds the lock file of a root module. If the mirror lacks some of its modules, the installed
    /// ones or the lock file must tell their providers.
    fn add_root(&mut self, root: &RootModule, in_mirror: Completeness) -> Result<(), Diagnostic> {
        let mut failures = Vec::new();
        if in_mirror != Completeness::Complete {
            let installed = requirements_from_root(root, VersionLimit::Default, &mut failures)?;
            self.providers.extend(installed);
        }
        let lock = root.dir.join(LOCK_FILE_NAME);
        if !lock.exists() {
            return failures.into_iter().next().map_or(Ok(()), Err);
        }
        let locked = requirements_from_lock_file(&lock, root.tool, LockedHosts::AsLocked)?;
        self.providers.extend(locked);
        Ok(())
    }
}

/// Whether there is a project file that names packages or has root modules.
async fn describes_mirror(session: &Session<'_>) -> bool {
    let Some(file) = session.project.file() else { return false };
    file.has_mirror_entries()
        || !matches!(
            search_directories(session, SearchMode::Lenient).await,
            Err(RootModulesError::NotFound { .. })
        )
}

fn to_signed_duration(age: Duration) -> SignedDuration {
    SignedDuration::try_from(age).unwrap_or(SignedDuration::MAX)
}
