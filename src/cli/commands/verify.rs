//! `provender verify`.

use std::collections::BTreeMap;
use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::thread;

use clap::builder::NonEmptyStringValueParser;
use clap::{ArgGroup, Args};

use crate::address::Tool;
use crate::cli::args::{ExcludeArgs, KeyArgs, VariableArgs, has_file_access, start_of};
use crate::cli::commands::verify_fix::Fixer;
use crate::cli::output::ProgressReporter;
use crate::cli::print_summary::report_verification;
use crate::cli::session::{
    Clients, SearchMode, Session, SourceSelection, clients_by_tool, find_root_modules,
    parse_platforms,
};
use crate::configuration::RootModule;
use crate::diagnostic::{Diagnostic, ExitCode, hint};
use crate::fs::real_path;
use crate::lockfile::{LOCK_FILE_NAME, MODULE_LOCK_NAME};
use crate::mirror::{
    ArchiveHashCache, MirrorStore, MissingPackages, TrustPolicy, VerifyDepth, VerifyMirrorError,
    VerifyMirrorRequest, pause_mirror, verify_mirror, verify_mirrored,
};
use crate::project::{
    LockFileLocation, MirrorToVerify, RootContext, VerifyInstalledRequest, VerifyLocksRequest,
    VerifyPublishedRequest, discover_root_modules, requires_providers, verify_installed,
    verify_published,
};
use crate::provider::{AcceptedLayouts, ProviderFetcher, SignaturePolicy};
use crate::report::{FixState, VerifyReport};
use crate::settings::temp_dir;

#[derive(Debug, Args)]
#[command(group(ArgGroup::new("locks").args(["lock", "recursive"]).multiple(false)))]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag of its own")]
pub struct VerifyArgs {
    /// Compare this lock file with a mirror (`--mirror`) or with the registries (`--registry`);
    /// takes several files
    #[arg(long, value_name = "FILE", num_args = 1..)]
    pub lock: Vec<PathBuf>,

    /// Mirror to verify: a directory, a bucket such as `s3://BUCKET/PREFIX`, `oci://REGISTRY/PREFIX`, or the
    /// https URL of a network mirror
    ///
    /// Without a lock file, verifies a directory offline: every package is checked against its
    /// index, its SHA256SUMS document and the signature, and missing and unexpected files are
    /// reported. With a lock file, checks that every locked provider is in the mirror for each
    /// platform and has a locked hash. Packages of a network mirror are downloaded for this check,
    /// then deleted.
    #[arg(long, value_name = "DIR|URL", conflicts_with = "registry", value_parser = NonEmptyStringValueParser::new())]
    pub mirror: Option<String>,

    /// Check that every locked hash belongs to a published package; use this for pull requests
    ///
    /// Compares the lock file with the registries, and the module lock with the sources of its
    /// modules. Believes nothing in the checkout, and downloads packages to compute their hashes.
    #[arg(long)]
    pub registry: bool,

    /// Verify every root module in `--chdir` and below
    #[arg(long)]
    pub recursive: bool,

    /// Directories to skip
    #[command(flatten)]
    pub exclude: ExcludeArgs,

    /// Platforms, e.g. `linux_amd64,darwin_arm64`; repeatable [default: the current one, or for
    /// `--mirror` and `--registry` those of the project file]
    #[arg(long, value_name = "OS_ARCH", value_delimiter = ',')]
    pub platform: Vec<String>,

    /// Skip the `h1` hashes of packages in a mirror
    ///
    /// Computes only the digests of archives. `h1` hashes are still computed for unpacked packages,
    /// and for archives that have no other hash.
    #[arg(long, requires = "mirror", conflicts_with_all = ["lock", "recursive"])]
    pub quick: bool,

    /// Report packages in a mirror that have no verified signature
    #[arg(long, requires = "mirror", conflicts_with_all = ["lock", "recursive"])]
    pub require_signature: bool,

    /// File that lists the signing keys of providers, written by `provender mirror --keys FILE`
    ///
    /// A mirror from another machine cannot vouch for its own keys. Each provider in the file must
    /// be signed by one of the keys listed for it.
    #[arg(long = "keys", value_name = "FILE", requires = "mirror", conflicts_with_all = ["lock", "recursive"])]
    pub known_keys: Option<PathBuf>,

    /// Repair what can be repaired, then verify again; lock files are never changed
    ///
    /// In a mirror directory, downloads packages again if they are damaged, missing or no longer
    /// verified, rebuilds indexes from verified packages, and deletes hidden leftovers of
    /// `terraform providers mirror` and damaged packages that it cannot download. In a root module, reinstalls providers and modules that are
    /// missing or have wrong hashes, at their locked versions, and makes plugins executable again.
    #[arg(long, conflicts_with = "registry")]
    pub fix: bool,

    /// How to treat signing keys
    #[command(flatten)]
    pub keys: KeyArgs,

    /// Values of variables in module sources
    #[command(flatten)]
    pub variables: VariableArgs,
}

/// A root module, with its name in reports.
type NamedRoot = (Option<String>, RootModule);

enum VerifyTarget<'a> {
    /// Root modules, each with its lock file and installed packages.
    Installed(Vec<NamedRoot>),
    /// A mirror, checked for consistency.
    Mirror(MirrorStore),
    /// Lock files, compared with a mirror.
    Locks(Vec<LockFileLocation>, &'a str),
    /// Lock files and the root modules with a module lock, compared with what is published.
    Published(Vec<LockFileLocation>, Vec<NamedRoot>),
}

impl VerifyTarget<'_> {
    fn has_signatures(&self) -> bool {
        match self {
            Self::Mirror(_) | Self::Published(..) => true,
            Self::Installed(_) | Self::Locks(..) => false,
        }
    }

    /// The mirror, if its files can be read from here.
    fn store(&self, session: &Session<'_>) -> Option<MirrorStore> {
        match self {
            Self::Mirror(store) => Some(store.clone()),
            Self::Locks(_, mirror) if has_file_access(mirror) => {
                session.existing_mirror(Path::new(mirror)).ok()
            }
            Self::Installed(_) | Self::Locks(..) | Self::Published(..) => None,
        }
    }

    /// Whether `--fix` can change anything: mirrors and registries on other servers cannot be
    /// repaired from here.
    fn is_repairable(&self) -> bool {
        match self {
            Self::Installed(_) | Self::Mirror(_) => true,
            Self::Locks(_, mirror) => has_file_access(mirror),
            Self::Published(..) => false,
        }
    }
}

impl VerifyArgs {
    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<Option<ExitCode>, Diagnostic> {
        if let Some(mirror) = self.mirror.as_ref().filter(|it| self.fix && !has_file_access(it)) {
            return Err(ExitCode::Usage.error(format!("`--fix` cannot repair `{}`, because it is a URL", start_of(mirror))).hint(hint!("on the server, run ", retry["verify", "--mirror", "DIR", "--fix"], " with the directory that it serves")));
        }
        let target = self.resolve_target(session).await?;
        if self.keys.expired_keys.is_some() && !self.fix && !target.has_signatures() {
            return Err(ExitCode::Usage
                .error("`--expired-keys` has no effect here, because no signatures are checked")
                .hint(hint!(
                    "signatures are checked by ",
                    ["verify", "--mirror", "DIR"],
                    " and ",
                    ["verify", "--registry"]
                )));
        }
        let reporter = session.reporter();
        let mut verification = self.verify_consistently(session, &target, &reporter).await?;
        if self.fix && verification.is_fixable() {
            let fixer = Fixer { session, rules: self.trust_policy(session)?, reporter: &reporter };
            let failures = self.repair(&fixer, &target, &verification).await?;
            let after = self.verify_consistently(session, &target, &reporter).await?;
            verification = after.after_fix(&verification);
            verification.summary.failures.extend(failures);
        }
        if !target.is_repairable() {
            verification.fix_state = FixState::Unavailable;
        }
        verification.is_recursive = self.recursive;
        drop(reporter);
        Ok(report_verification(session, "verify", &verification))
    }

    async fn resolve_target<'a>(
        &'a self,
        session: &Session<'_>,
    ) -> Result<VerifyTarget<'a>, Diagnostic> {
        Ok(match &self.mirror {
            Some(mirror) if self.has_lock_targets() => {
                let roots = self.root_modules(session, SearchMode::Strict).await?;
                VerifyTarget::Locks(self.lock_file_locations(session, &roots), mirror)
            }
            Some(mirror) => VerifyTarget::Mirror(open_mirror(session, mirror)?),
            None if self.registry => {
                let mut roots = self.root_modules(session, SearchMode::Strict).await?;
                roots.extend(self.find_hidden_roots(session, &roots).await?);
                let lock_files = self.lock_file_locations(session, &roots);
                roots.retain(|(_, root)| root.dir.join(MODULE_LOCK_NAME).exists());
                VerifyTarget::Published(lock_files, roots)
            }
            None if !self.lock.is_empty() => {
                return Err(ExitCode::Usage.error("`--lock` needs something to compare the lock file with").hint("add `--mirror DIR` or `--registry`; to check installed packages, use `--chdir DIR` instead of `--lock`"));
            }
            None => VerifyTarget::Installed(self.root_modules(session, SearchMode::Lenient).await?),
        })
    }

    /// Verifies everything. Where another process is changing a mirror, problems only count if they are
    /// still there when it has finished.
    async fn verify_consistently(
        &self,
        session: &Session<'_>,
        target: &VerifyTarget<'_>,
        reporter: &ProgressReporter,
    ) -> Result<VerifyReport, Diagnostic> {
        let known = ArchiveHashCache::default();
        let verification = self.verify_once(session, target, reporter, &known).await;
        let is_ok = match &verification {
            Ok(verification) => verification.exit_code().is_none(),
            Err(error) => !matches!(error, VerifyMirrorError::NoMirror(_)),
        };
        let Some(store) = target.store(session).filter(|_| !is_ok) else {
            return Ok(verification?);
        };
        match pause_mirror(&store, reporter).await {
            Some(_pause) => Ok(self.verify_once(session, target, reporter, &known).await?),
            None => Ok(verification?),
        }
    }

    async fn verify_once(
        &self,
        session: &Session<'_>,
        target: &VerifyTarget<'_>,
        reporter: &ProgressReporter,
        known: &ArchiveHashCache,
    ) -> Result<VerifyReport, VerifyMirrorError> {
        match target {
            VerifyTarget::Installed(modules) => {
                Ok(self.check_installed(session, modules, reporter).await?)
            }
            VerifyTarget::Mirror(store) => self.check_mirror(session, store, reporter, known).await,
            VerifyTarget::Locks(locks, mirror) => {
                Ok(self.check_locks_against_mirror(session, locks, mirror, reporter).await?)
            }
            VerifyTarget::Published(locks, roots) => {
                Ok(self.check_locks_against_registries(session, locks, roots, reporter).await?)
            }
        }
    }

    async fn repair(
        &self,
        fixer: &Fixer<'_>,
        target: &VerifyTarget<'_>,
        verification: &VerifyReport,
    ) -> Result<Vec<Diagnostic>, Diagnostic> {
        match target {
            VerifyTarget::Installed(modules) => {
                let platforms = parse_platforms(&self.platform)?;
                fixer.reinstall(modules, &platforms, verification).await
            }
            VerifyTarget::Mirror(store) => {
                fixer.repair_mirror(store, MissingPackages::Recorded, verification).await
            }
            VerifyTarget::Locks(_, mirror) if has_file_access(mirror) => {
                let store = fixer.session.existing_mirror(Path::new(mirror))?;
                fixer.repair_mirror(&store, MissingPackages::All, verification).await
            }
            // Mirrors and registries on other servers cannot be repaired from here.
            VerifyTarget::Locks(..) | VerifyTarget::Published(..) => Ok(Vec::new()),
        }
    }

    fn has_lock_targets(&self) -> bool {
        self.recursive || !self.lock.is_empty()
    }

    async fn check_installed(
        &self,
        session: &Session<'_>,
        roots: &[NamedRoot],
        reporter: &ProgressReporter,
    ) -> Result<VerifyReport, Diagnostic> {
        let tools = roots.iter().map(|(_, root)| root.tool);
        let tool_clients = clients_by_tool(session, tools, SourceSelection::InstallationMethods)?;
        let request = VerifyInstalledRequest {
            roots: attach_sources(&tool_clients, roots),
            platforms: parse_platforms(&self.platform)?,
            jobs: hashing_jobs(session),
            temp_dir: temp_dir(session.environment),
        };
        let Some(clients) = tool_clients.values().next() else {
            return Ok(VerifyReport::default());
        };
        let cache = session.existing_cache();
        Ok(verify_installed(&clients.fetcher(reporter, cache.as_ref()), &request).await)
    }

    async fn check_locks_against_mirror(
        &self,
        session: &Session<'_>,
        locks: &[LockFileLocation],
        mirror: &str,
        reporter: &ProgressReporter,
    ) -> Result<VerifyReport, Diagnostic> {
        let clients = session.clients(SourceSelection::Mirror(mirror, AcceptedLayouts::Any))?;
        let signatures = self.signature_policy();
        let fetcher = ProviderFetcher { signatures, ..clients.fetcher(reporter, None) };
        let request = VerifyLocksRequest {
            locks: locks.to_vec(),
            platforms: session.platforms(&self.platform)?,
            jobs: if has_file_access(mirror) { hashing_jobs(session) } else { session.jobs },
        };
        let location = if has_file_access(mirror) {
            let store = session.existing_mirror(Path::new(mirror))?;
            MirrorToVerify::Directory(store.with_trust_policy(self.trust_policy(session)?))
        } else {
            MirrorToVerify::Network { temp_dir: temp_dir(session.environment) }
        };
        Ok(verify_mirrored(&*clients.source, &fetcher, &request, &location).await)
    }

    async fn check_locks_against_registries(
        &self,
        session: &Session<'_>,
        locks: &[LockFileLocation],
        roots: &[NamedRoot],
        reporter: &ProgressReporter,
    ) -> Result<VerifyReport, Diagnostic> {
        let session = &session.with_untrusted_checkout();
        let tools = roots.iter().map(|(_, root)| root.tool).chain([session.tool]);
        let tool_clients = clients_by_tool(session, tools, SourceSelection::Registries)?;
        let request = VerifyPublishedRequest {
            providers: VerifyLocksRequest {
                locks: locks.to_vec(),
                platforms: session.platforms(&self.platform)?,
                jobs: session.jobs,
            },
            modules: attach_sources(&tool_clients, roots),
            temp_dir: temp_dir(session.environment),
        };
        let (clients, cache) = (&tool_clients[&session.tool], session.writable_cache());
        let fetcher = clients.fetcher(reporter, cache.as_ref());
        Ok(verify_published(&*clients.source, &fetcher, request).await)
    }

    async fn check_mirror(
        &self,
        session: &Session<'_>,
        store: &MirrorStore,
        reporter: &ProgressReporter,
        known: &ArchiveHashCache,
    ) -> Result<VerifyReport, VerifyMirrorError> {
        let request = VerifyMirrorRequest {
            store: store.clone().with_trust_policy(self.trust_policy(session)?),
            known: known.clone(),
            depth: if self.quick { VerifyDepth::Digests } else { VerifyDepth::Contents },
            signatures: self.signature_policy(),
            jobs: hashing_jobs(session),
        };
        verify_mirror(&request, reporter).await
    }

    fn trust_policy(&self, session: &Session<'_>) -> Result<Arc<TrustPolicy>, Diagnostic> {
        let signers = session.signer_files(self.known_keys.as_deref());
        if let Some(file) = &signers.named {
            file.read_existing()?;
        }
        // Other commands accept mirrors without signatures, as the tools do, but a check must
        // report what cannot be verified.
        let rules = session.trust_policy(session.tool, &signers)?;
        Ok(Arc::new(rules.prefer_explicit_keys().strict()))
    }

    fn signature_policy(&self) -> SignaturePolicy {
        if self.require_signature {
            SignaturePolicy::Required
        } else {
            SignaturePolicy::SourceDefault
        }
    }

    /// The providers' lock files: those of `--lock`, or else those that the root modules have or
    /// should have.
    fn lock_file_locations(
        &self,
        session: &Session<'_>,
        roots: &[NamedRoot],
    ) -> Vec<LockFileLocation> {
        if self.lock.is_empty() {
            let needs_lock_file = |root: &RootModule| {
                root.dir.join(LOCK_FILE_NAME).exists() || requires_providers(root).unwrap_or(true)
            };
            let expected = roots.iter().filter(|(_, root)| needs_lock_file(root));
            return expected
                .map(|(name, root)| LockFileLocation::for_root(name.clone(), root))
                .collect();
        }
        let location = |file: &PathBuf| LockFileLocation {
            name: self.lock_file_label(file),
            path: session.resolve_path(file),
            tool: session.tool,
            root: None,
            // Promise 5: the checkout may have put a link to any file there.
            read_root: session.checkout.find_untrusted_symlink(&session.resolve_path(file)).map(
                |_| session.root_module(session.dir.clone(), session.tool_choice()).repository,
            ),
        };
        let is_module_lock = |file: &Path| {
            self.registry && file.ends_with(MODULE_LOCK_NAME) && session.resolve_path(file).exists()
        };
        self.lock.iter().filter(|file| !is_module_lock(file)).map(location).collect()
    }

    /// The name of a file of `--lock` in reports.
    fn lock_file_label(&self, file: &Path) -> Option<String> {
        (self.lock.len() > 1).then(|| file.display().to_string())
    }

    /// The root modules with a lock file that the checkout keeps out of `found`, by its project file or
    /// by a link. A pull request could hide a lock file that way (promise 3).
    async fn find_hidden_roots(
        &self,
        session: &Session<'_>,
        discovered: &[NamedRoot],
    ) -> Result<Vec<NamedRoot>, Diagnostic> {
        if !self.recursive {
            return Ok(Vec::new());
        }
        let excluded =
            if session.project.is_explicit { &session.excluded } else { &self.exclude.exclude };
        let all = discover_root_modules(
            &session.dir,
            session.default_tool,
            session.environment,
            excluded,
        )
        .await?;
        let is_inside =
            |dir: &Path| real_path(dir).is_ok_and(|dir| session.checkout.contains(&dir));
        let linked = all.linked.into_iter().filter(|root| is_inside(&root.dir));
        let hidden = all.roots.into_iter().chain(linked).filter(|root| {
            [LOCK_FILE_NAME, MODULE_LOCK_NAME].iter().any(|lock| root.dir.join(lock).exists())
                && discovered.iter().all(|(name, _)| name.as_ref() != Some(&root.name))
        });
        Ok(hidden.map(|it| (Some(it.name), session.root_module(it.dir, it.tool))).collect())
    }

    /// The root modules of `--recursive`, those with the files of `--lock`, or else the one in
    /// `--chdir`.
    async fn root_modules(
        &self,
        session: &Session<'_>,
        purpose: SearchMode,
    ) -> Result<Vec<NamedRoot>, Diagnostic> {
        if self.recursive {
            let roots = find_root_modules(session, purpose).await?.into_iter();
            return Ok(roots
                .map(|it| (Some(it.name), session.root_module(it.dir, it.tool)))
                .collect());
        }
        let mut dirs = BTreeMap::new();
        for file in &self.lock {
            let dir = session.resolve_path(file.parent().unwrap_or(file));
            dirs.entry(dir).or_insert_with(|| self.lock_file_label(file));
        }
        if dirs.is_empty() {
            dirs.insert(session.dir.clone(), None);
        }
        let root = |(dir, name)| (name, session.root_module(dir, session.tool_choice()));
        Ok(dirs.into_iter().map(root).collect())
    }
}

fn attach_sources<'n>(
    tool_clients: &'n BTreeMap<Tool, Clients>,
    roots: &[NamedRoot],
) -> Vec<RootContext<'n>> {
    let attach = |(name, root): &NamedRoot| {
        Some(tool_clients.get(&root.tool)?.attach_sources(name.clone(), root.clone()))
    };
    roots.iter().filter_map(attach).collect()
}

/// The mirror to verify without a lock file.
fn open_mirror(session: &Session<'_>, mirror: &str) -> Result<MirrorStore, Diagnostic> {
    if !has_file_access(mirror) {
        let mirror = start_of(mirror);
        return Err(ExitCode::Usage
            .error(format!("`{mirror}` is a URL, which can only be verified against a lock file"))
            .hint("add the lock file: `--lock .terraform.lock.hcl`"));
    }
    session.existing_mirror(Path::new(mirror))
}

/// How many files to read and hash at once: `--jobs`, or else the number of processors, because
/// more would only wait for each other.
fn hashing_jobs(session: &Session<'_>) -> usize {
    let processors = || thread::available_parallelism().map_or(1, NonZeroUsize::get);
    session.explicit_jobs.unwrap_or_else(processors)
}
