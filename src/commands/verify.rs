//! `provender verify`.

use std::collections::BTreeMap;
use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::thread;

use clap::builder::NonEmptyStringValueParser;
use clap::{ArgGroup, Args};

use crate::address::Tool;
use crate::commands::context::{Context, Network, platforms};
use crate::commands::mirror_place::{has_files, start_of};
use crate::commands::package_sources::PackagesFrom;
use crate::commands::report::report_verification;
use crate::commands::roots::{Purpose, below, networks};
use crate::commands::verify_fix::Fixing;
use crate::commands::{ExcludeArgs, KeyArgs, VariableArgs};
use crate::config::{RootModule, temp_dir};
use crate::disk::real_path;
use crate::document::{LOCK_FILE_NAME, MODULE_LOCK_NAME};
use crate::failure::{Diagnostic, ExitCode, hint};
use crate::ops::{
    Fetcher, FixState, KnownArchives, LockSite, MirrorDepth, MirrorPlace, MissingPackages,
    SignaturePolicy, SourcedRoot, Verification, VerifyInstalledRequest, VerifyLocksRequest,
    VerifyMirrorError, VerifyMirrorRequest, VerifyPublishedRequest, pause_of_mirror,
    requires_providers, root_modules_below, verify_installed, verify_mirror, verify_mirrored,
    verify_published,
};
use crate::source::LayoutUse;
use crate::store::{MirrorStore, ProofRules};
use crate::ui::ProgressReporter;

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

enum Form<'a> {
    /// Root modules, each with its lock file and installed packages.
    Installed(Vec<NamedRoot>),
    /// A mirror, checked for consistency.
    Mirror(MirrorStore),
    /// Lock files, compared with a mirror.
    Locks(Vec<LockSite>, &'a str),
    /// Lock files and the root modules with a module lock, compared with what is published.
    Published(Vec<LockSite>, Vec<NamedRoot>),
}

impl Form<'_> {
    fn has_signatures(&self) -> bool {
        match self {
            Self::Mirror(_) | Self::Published(..) => true,
            Self::Installed(_) | Self::Locks(..) => false,
        }
    }

    /// The mirror, if its files can be read from here.
    fn store(&self, context: &Context<'_>) -> Option<MirrorStore> {
        match self {
            Self::Mirror(store) => Some(store.clone()),
            Self::Locks(_, mirror) if has_files(mirror) => context.mirror(Path::new(mirror)).ok(),
            Self::Installed(_) | Self::Locks(..) | Self::Published(..) => None,
        }
    }

    /// Whether `--fix` can change anything: mirrors and registries on other servers cannot be
    /// repaired from here.
    fn is_mendable(&self) -> bool {
        match self {
            Self::Installed(_) | Self::Mirror(_) => true,
            Self::Locks(_, mirror) => has_files(mirror),
            Self::Published(..) => false,
        }
    }
}

impl VerifyArgs {
    pub(super) async fn run(&self, context: &Context<'_>) -> Result<Option<ExitCode>, Diagnostic> {
        if let Some(mirror) = self.mirror.as_ref().filter(|it| self.fix && !has_files(it)) {
            return Err(ExitCode::Usage.error(format!("`--fix` cannot repair `{}`, because it is a URL", start_of(mirror))).hint(hint!("on the server, run ", retry["verify", "--mirror", "DIR", "--fix"], " with the directory that it serves")));
        }
        let form = self.form(context).await?;
        if self.keys.expired_keys.is_some() && !self.fix && !form.has_signatures() {
            return Err(ExitCode::Usage
                .error("`--expired-keys` has no effect here, because no signatures are checked")
                .hint(hint!(
                    "signatures are checked by ",
                    ["verify", "--mirror", "DIR"],
                    " and ",
                    ["verify", "--registry"]
                )));
        }
        let reporter = context.reporter();
        let mut verification = self.verified(context, &form, &reporter).await?;
        if self.fix && verification.is_mendable() {
            let fixing = Fixing { context, rules: self.rules(context)?, reporter: &reporter };
            let failures = self.mend(&fixing, &form, &verification).await?;
            let after = self.verified(context, &form, &reporter).await?;
            verification = after.after_fix(&verification);
            verification.summary.failures.extend(failures);
        }
        if !form.is_mendable() {
            verification.fix_state = FixState::Over;
        }
        verification.is_recursive = self.recursive;
        drop(reporter);
        Ok(report_verification(context, "verify", &verification))
    }

    async fn form<'a>(&'a self, context: &Context<'_>) -> Result<Form<'a>, Diagnostic> {
        Ok(match &self.mirror {
            Some(mirror) if self.names_locks() => {
                let roots = self.root_modules(context, Purpose::Check).await?;
                Form::Locks(self.lock_sites(context, &roots), mirror)
            }
            Some(mirror) => Form::Mirror(whole_mirror(context, mirror)?),
            None if self.registry => {
                let mut roots = self.root_modules(context, Purpose::Check).await?;
                roots.extend(self.hidden_by_checkout(context, &roots).await?);
                let sites = self.lock_sites(context, &roots);
                roots.retain(|(_, root)| root.dir.join(MODULE_LOCK_NAME).exists());
                Form::Published(sites, roots)
            }
            None if !self.lock.is_empty() => {
                return Err(ExitCode::Usage.error("`--lock` needs something to compare the lock file with").hint("add `--mirror DIR` or `--registry`; to check installed packages, use `--chdir DIR` instead of `--lock`"));
            }
            None => Form::Installed(self.root_modules(context, Purpose::Work).await?),
        })
    }

    /// Verifies everything. Where another process is changing a mirror, problems only count if they are
    /// still there when it has finished.
    async fn verified(
        &self,
        context: &Context<'_>,
        form: &Form<'_>,
        reporter: &ProgressReporter,
    ) -> Result<Verification, Diagnostic> {
        let known = KnownArchives::default();
        let found = self.look(context, form, reporter, &known).await;
        let is_sound = match &found {
            Ok(found) => found.exit_code().is_none(),
            Err(error) => !matches!(error, VerifyMirrorError::NoMirror(_)),
        };
        let Some(store) = form.store(context).filter(|_| !is_sound) else {
            return Ok(found?);
        };
        match pause_of_mirror(&store, reporter).await {
            Some(_pause) => Ok(self.look(context, form, reporter, &known).await?),
            None => Ok(found?),
        }
    }

    async fn look(
        &self,
        context: &Context<'_>,
        form: &Form<'_>,
        reporter: &ProgressReporter,
        known: &KnownArchives,
    ) -> Result<Verification, VerifyMirrorError> {
        match form {
            Form::Installed(modules) => Ok(self.installed(context, modules, reporter).await?),
            Form::Mirror(store) => self.mirror(context, store, reporter, known).await,
            Form::Locks(locks, mirror) => {
                Ok(self.mirrored(context, locks, mirror, reporter).await?)
            }
            Form::Published(locks, roots) => {
                Ok(self.published(context, locks, roots, reporter).await?)
            }
        }
    }

    async fn mend(
        &self,
        fixing: &Fixing<'_>,
        form: &Form<'_>,
        found: &Verification,
    ) -> Result<Vec<Diagnostic>, Diagnostic> {
        match form {
            Form::Installed(modules) => {
                let platforms = platforms(&self.platform)?;
                fixing.install(modules, &platforms, found).await
            }
            Form::Mirror(store) => fixing.mirror(store, MissingPackages::Recorded, found).await,
            Form::Locks(_, mirror) if has_files(mirror) => {
                let store = fixing.context.mirror(Path::new(mirror))?;
                fixing.mirror(&store, MissingPackages::All, found).await
            }
            // Mirrors and registries on other servers cannot be repaired from here.
            Form::Locks(..) | Form::Published(..) => Ok(Vec::new()),
        }
    }

    fn names_locks(&self) -> bool {
        self.recursive || !self.lock.is_empty()
    }

    async fn installed(
        &self,
        context: &Context<'_>,
        roots: &[NamedRoot],
        reporter: &ProgressReporter,
    ) -> Result<Verification, Diagnostic> {
        let tools = roots.iter().map(|(_, root)| root.tool);
        let networks = networks(context, tools, PackagesFrom::Methods)?;
        let request = VerifyInstalledRequest {
            roots: sourced(&networks, roots),
            platforms: platforms(&self.platform)?,
            jobs: readers(context),
            temporary: temp_dir(context.environment),
        };
        let Some(network) = networks.values().next() else {
            return Ok(Verification::default());
        };
        let cache = context.cache_to_read();
        Ok(verify_installed(&network.fetcher(reporter, cache.as_ref()), &request).await)
    }

    async fn mirrored(
        &self,
        context: &Context<'_>,
        locks: &[LockSite],
        mirror: &str,
        reporter: &ProgressReporter,
    ) -> Result<Verification, Diagnostic> {
        let network = context.network(PackagesFrom::Mirror(mirror, LayoutUse::Any))?;
        let signatures = self.signatures();
        let fetcher = Fetcher { signatures, ..network.fetcher(reporter, None) };
        let request = VerifyLocksRequest {
            locks: locks.to_vec(),
            platforms: context.platforms(&self.platform)?,
            jobs: if has_files(mirror) { readers(context) } else { context.jobs },
        };
        let place = if has_files(mirror) {
            let store = context.mirror(Path::new(mirror))?;
            MirrorPlace::Directory(store.judged_by(self.rules(context)?))
        } else {
            MirrorPlace::Network { scratch: temp_dir(context.environment) }
        };
        Ok(verify_mirrored(&*network.source, &fetcher, &request, &place).await)
    }

    async fn published(
        &self,
        context: &Context<'_>,
        locks: &[LockSite],
        roots: &[NamedRoot],
        reporter: &ProgressReporter,
    ) -> Result<Verification, Diagnostic> {
        let context = &context.distrusting_checkout();
        let tools = roots.iter().map(|(_, root)| root.tool).chain([context.tool]);
        let networks = networks(context, tools, PackagesFrom::Registries)?;
        let request = VerifyPublishedRequest {
            providers: VerifyLocksRequest {
                locks: locks.to_vec(),
                platforms: context.platforms(&self.platform)?,
                jobs: context.jobs,
            },
            modules: sourced(&networks, roots),
            temporary: temp_dir(context.environment),
        };
        let (network, cache) = (&networks[&context.tool], context.cache_to_fill());
        let fetcher = network.fetcher(reporter, cache.as_ref());
        Ok(verify_published(&*network.source, &fetcher, request).await)
    }

    async fn mirror(
        &self,
        context: &Context<'_>,
        store: &MirrorStore,
        reporter: &ProgressReporter,
        known: &KnownArchives,
    ) -> Result<Verification, VerifyMirrorError> {
        let request = VerifyMirrorRequest {
            store: store.clone().judged_by(self.rules(context)?),
            known: known.clone(),
            depth: if self.quick { MirrorDepth::Digests } else { MirrorDepth::Contents },
            signatures: self.signatures(),
            jobs: readers(context),
        };
        verify_mirror(&request, reporter).await
    }

    fn rules(&self, context: &Context<'_>) -> Result<Arc<ProofRules>, Diagnostic> {
        let signers = context.signer_files(self.known_keys.as_deref());
        if let Some(file) = &signers.named {
            file.existing()?;
        }
        // Other commands accept mirrors without signatures, as the tools do, but a check must
        // report what cannot be verified.
        let rules = context.proof_rules(context.tool, &signers)?;
        Ok(Arc::new(rules.with_named_alone().strict()))
    }

    fn signatures(&self) -> SignaturePolicy {
        if self.require_signature {
            SignaturePolicy::Required
        } else {
            SignaturePolicy::AsTheSourceRequires
        }
    }

    /// The providers' lock files: those of `--lock`, or else those that the root modules have or
    /// should have.
    fn lock_sites(&self, context: &Context<'_>, roots: &[NamedRoot]) -> Vec<LockSite> {
        if self.lock.is_empty() {
            let is_due = |root: &RootModule| {
                root.dir.join(LOCK_FILE_NAME).exists() || requires_providers(root).unwrap_or(true)
            };
            let due = roots.iter().filter(|(_, root)| is_due(root));
            return due.map(|(name, root)| LockSite::of_root(name.clone(), root)).collect();
        }
        let site = |file: &PathBuf| LockSite {
            name: self.name_of(file),
            path: context.path(file),
            tool: context.tool,
            root: None,
            // Promise 5: the checkout may have put a link to any file there.
            within: context
                .checkout
                .link_on_way_to(&context.path(file))
                .map(|_| context.root_module(context.dir.clone(), context.choice()).repository),
        };
        let is_module_lock = |file: &Path| {
            self.registry && file.ends_with(MODULE_LOCK_NAME) && context.path(file).exists()
        };
        self.lock.iter().filter(|file| !is_module_lock(file)).map(site).collect()
    }

    /// The name of a file of `--lock` in reports.
    fn name_of(&self, file: &Path) -> Option<String> {
        (self.lock.len() > 1).then(|| file.display().to_string())
    }

    /// The root modules with a lock file that the checkout keeps out of `found`, by its project file or
    /// by a link. A pull request could hide a lock file that way (promise 3).
    async fn hidden_by_checkout(
        &self,
        context: &Context<'_>,
        found: &[NamedRoot],
    ) -> Result<Vec<NamedRoot>, Diagnostic> {
        if !self.recursive {
            return Ok(Vec::new());
        }
        let excluded =
            if context.project.is_named { &context.excluded } else { &self.exclude.exclude };
        let all =
            root_modules_below(&context.dir, context.usual_tool, context.environment, excluded)
                .await?;
        let is_inside =
            |dir: &Path| real_path(dir).is_ok_and(|dir| context.checkout.contains(&dir));
        let linked = all.linked.into_iter().filter(|root| is_inside(&root.dir));
        let hidden = all.roots.into_iter().chain(linked).filter(|root| {
            [LOCK_FILE_NAME, MODULE_LOCK_NAME].iter().any(|lock| root.dir.join(lock).exists())
                && found.iter().all(|(name, _)| name.as_ref() != Some(&root.name))
        });
        Ok(hidden.map(|it| (Some(it.name), context.root_module(it.dir, it.tool))).collect())
    }

    /// The root modules of `--recursive`, those with the files of `--lock`, or else the one in
    /// `--chdir`.
    async fn root_modules(
        &self,
        context: &Context<'_>,
        purpose: Purpose,
    ) -> Result<Vec<NamedRoot>, Diagnostic> {
        if self.recursive {
            let roots = below(context, purpose).await?.into_iter();
            return Ok(roots
                .map(|it| (Some(it.name), context.root_module(it.dir, it.tool)))
                .collect());
        }
        let mut dirs = BTreeMap::new();
        for file in &self.lock {
            let dir = context.path(file.parent().unwrap_or(file));
            dirs.entry(dir).or_insert_with(|| self.name_of(file));
        }
        if dirs.is_empty() {
            dirs.insert(context.dir.clone(), None);
        }
        let root = |(dir, name)| (name, context.root_module(dir, context.choice()));
        Ok(dirs.into_iter().map(root).collect())
    }
}

fn sourced<'n>(networks: &'n BTreeMap<Tool, Network>, roots: &[NamedRoot]) -> Vec<SourcedRoot<'n>> {
    let sourced = |(name, root): &NamedRoot| {
        Some(networks.get(&root.tool)?.sourced(name.clone(), root.clone()))
    };
    roots.iter().filter_map(sourced).collect()
}

/// The mirror to verify without a lock file.
fn whole_mirror(context: &Context<'_>, mirror: &str) -> Result<MirrorStore, Diagnostic> {
    if !has_files(mirror) {
        let mirror = start_of(mirror);
        return Err(ExitCode::Usage
            .error(format!("`{mirror}` is a URL, which can only be verified against a lock file"))
            .hint("add the lock file: `--lock .terraform.lock.hcl`"));
    }
    context.mirror(Path::new(mirror))
}

/// How many files to read and hash at once: `--jobs`, or else the number of processors, because
/// more would only wait for each other.
fn readers(context: &Context<'_>) -> usize {
    let processors = || thread::available_parallelism().map_or(1, NonZeroUsize::get);
    context.jobs_named.unwrap_or_else(processors)
}
