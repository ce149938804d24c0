//! Errors of the use cases: [`OpError`], and [`PackageFailure`] for a single package.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;

use crate::address::{ModuleAddr, ProviderAddr};
use crate::config::{CallPlace, ModuleFailure, RootModulesError, ScanError, StateError};
use crate::disk::{BoundaryError, DiskError};
use crate::document::{
    HclFileError, LOCK_FILE_NAME, MODULE_LOCK_NAME, ModulesManifestError, PackageId, RefusedRelease,
};
use crate::failure::{Classification, Classify, Diagnostic, ExitCode, Scope};
use crate::hash::PackageHash;
use crate::http::HttpError;
use crate::ops::module_mirror::ModuleMirrorError;
use crate::ops::{ModuleInstallError, SignatureDemand};
use crate::package::{ArchiveError, DirectoryHashError, Mismatch, UnpackedPackageError};
use crate::source::SourceError;
use crate::store::StoreError;
use crate::version::{Version, VersionConstraints};

/// The verb in errors of `lock`, which have other hints than those of `install`.
pub(super) const VERB_OF_LOCK: &str = "lock";

#[derive(Debug, thiserror::Error)]
pub enum OpError {
    #[error("cannot {verb} {id}")]
    Package {
        verb: &'static str,
        id: Box<PackageId>,
        #[source]
        source: Box<PackageFailure>,
    },
    #[error("cannot {verb} module `{key}` ({place})")]
    Module {
        verb: &'static str,
        /// Names of the module calls from the root, joined with `.`.
        key: String,
        place: CallPlace,
        /// Whether all providers come from mirrors.
        is_behind_mirror: bool,
        #[source]
        source: Box<ModuleInstallError>,
    },
    #[error("cannot mirror {label}")]
    ModuleMirror {
        /// The module, or the module call and its position.
        label: String,
        #[source]
        source: Box<ModuleMirrorError>,
    },
    #[error("cannot find the versions of module `{addr}`")]
    ModuleVersions {
        addr: Box<ModuleAddr>,
        #[source]
        source: Box<ModuleInstallError>,
    },
    /// The module was given on the command line.
    #[error("cannot install module `{addr}`")]
    ModuleAddress {
        /// Includes the directory in the package.
        addr: String,
        #[source]
        source: Box<ModuleInstallError>,
    },
    #[error("`{}` exists and is not an empty directory", dir.display())]
    DirectoryInUse { dir: PathBuf },
    #[error(transparent)]
    ModuleCall(Box<ModuleFailure>),
    #[error("cannot parse the module manifest `{}`", path.display())]
    ModulesManifest {
        path: PathBuf,
        #[source]
        source: ModulesManifestError,
    },
    #[error("cannot use the module lock `{}`", path.display())]
    ModuleLock {
        path: PathBuf,
        #[source]
        source: HclFileError,
    },
    /// From `install --locked` and `lock --check`.
    #[error("the module lock `{}` would change: {}", MODULE_LOCK_NAME, changes.join("; "))]
    ModuleLockDiffers { verb: &'static str, changes: Vec<String> },
    #[error("cannot find the versions of `{addr}`")]
    Versions {
        addr: ProviderAddr,
        #[source]
        source: SourceError,
    },
    /// Needed for the minimum age.
    #[error("cannot find out when `{addr}` {version} was released")]
    ReleaseDate {
        addr: ProviderAddr,
        version: Version,
        #[source]
        source: Box<SourceError>,
    },
    /// The source does not have a provider that the configuration requires.
    #[error("cannot use the provider that is required in `{place}`")]
    NoRequiredProvider {
        place: CallPlace,
        /// What to do if the address may come from a missing `source`.
        source_hint: Option<String>,
        #[source]
        source: Box<OpError>,
    },
    #[error("{}", no_matching_version(addr, constraints, newest.as_ref()))]
    NoMatchingVersion {
        addr: ProviderAddr,
        constraints: VersionConstraints,
        newest: Option<Version>,
        /// Whether a prerelease matches, which only an exact constraint selects.
        matches_prerelease: bool,
    },
    #[error("only version 0.0.0 of `{addr}` matches, which `terraform` and `tofu` never select")]
    VersionZero { addr: ProviderAddr },
    /// The provider is in local directories, so that the registry was not asked.
    #[error("no version of `{addr}` in {} matches `{constraints}`", dirs.join(" or "))]
    NoLocalVersion { addr: ProviderAddr, constraints: VersionConstraints, dirs: Vec<String> },
    /// From `--platform all`.
    #[error("no platforms are listed for `{addr}` {version}")]
    NoListedPlatforms {
        addr: ProviderAddr,
        version: Version,
        /// Whether the registry lists the version at all.
        is_offered: bool,
    },
    /// Without `--platform`, a mirror gets only the platforms that it has.
    #[error("`{addr}` {version} is not published for any platform of the mirror")]
    NoPlatformOfMirror { addr: ProviderAddr, version: Version },
    #[error(
        "the lock file selects `{addr}` {locked}, but the configuration requires {}",
        if constraints.is_empty() { "a version that is not a prerelease".to_owned() } else { format!("`{constraints}`") }
    )]
    LockedVersion { addr: ProviderAddr, locked: Version, constraints: VersionConstraints },
    #[error(transparent)]
    Refused(#[from] Box<RefusedRelease>),
    /// From `install --locked`.
    #[error("the lock file `{}` does not match the configuration: {}", LOCK_FILE_NAME, changes.join("; "))]
    LockDiffers {
        changes: Vec<String>,
        /// The providers whose locked version the configuration no longer allows.
        outdated: Vec<String>,
        /// Whether the state needs a provider that is not locked.
        is_for_state: bool,
    },
    /// The publisher has replaced the release.
    #[error(
        "`{addr}` {version} was replaced after it was locked: its signed list of packages lacks {gone} of the locked hashes"
    )]
    Replaced { addr: ProviderAddr, version: Version, gone: usize },
    /// From `lock --check`.
    #[error("the lock file `{}` would change: {}", LOCK_FILE_NAME, changes.join("; "))]
    LockOutdated { changes: Vec<String> },
    /// From `outdated --check`.
    #[error("{}", behind(*providers, *locked_modules, *installed_modules))]
    Behind {
        providers: usize,
        locked_modules: usize,
        /// Modules without a lock entry.
        installed_modules: usize,
    },
    /// A provider or module that the user named.
    #[error("the configuration does not require `{name}`")]
    NotRequired { name: String },
    #[error(transparent)]
    Scan(#[from] ScanError),
    #[error("`{}` contains no configuration files", dir.display())]
    NoConfiguration { dir: PathBuf },
    /// Both root modules could have a module of the same name.
    #[error("`{}` already contains the modules of `{}`", dir.display(), other.display())]
    SharedModules { dir: PathBuf, other: PathBuf },
    #[error("cannot read providers from the state file")]
    State(#[from] StateError),
    #[error("`{}` is not a mirror: it contains no providers, modules or repositories", dir.display())]
    NoMirror {
        dir: PathBuf,
        /// The mirror that `dir` seems to be part of.
        whole: Option<PathBuf>,
    },
    /// From `prune`.
    #[error("nothing in `{}` is needed, so it would become empty", dir.display())]
    EmptyMirror { dir: PathBuf },
    /// From `mirror`.
    #[error("all {kind} in `{}` are denied, so clients would see none", dir.display())]
    AllDenied {
        /// `providers` or `modules`.
        kind: &'static str,
        dir: PathBuf,
    },
    /// From `mirror --from`.
    #[error(
        "the other mirror denies all versions of `{addr}` that clients of `{}` see, so they stay",
        dir.display()
    )]
    AllDeniedElsewhere { addr: String, dir: PathBuf },
    #[error("the lock file `{}` does not exist", path.display())]
    NoLockFile { path: PathBuf },
    #[error("cannot use the lock file `{}`", path.display())]
    Lock {
        path: PathBuf,
        #[source]
        source: HclFileError,
    },
    #[error("the lock file `{}` is invalid", path.display())]
    InvalidLockOutside { path: PathBuf, source: BoundaryError },
    #[error(transparent)]
    RootModules(#[from] RootModulesError),
    #[error("cannot {verb} the root module `{root}`")]
    InRoot {
        verb: &'static str,
        /// Path relative to the directory that was searched for root modules.
        root: String,
        #[source]
        source: Box<OpError>,
    },
    /// An error about all root modules of a run with `--recursive`.
    #[error(transparent)]
    InAllRoots(Box<OpError>),
    /// From `lock`, which asks the registries unless a mirror is named.
    #[error(transparent)]
    NoRegistry(Box<OpError>),
    /// An error that several root modules have in common.
    #[error(transparent)]
    Shared(Arc<OpError>),
    #[error("verification found {}", problems_found(*problems))]
    Findings {
        problems: usize,
        /// Of the most serious problem.
        exit_code: ExitCode,
        hints: Vec<String>,
    },
    #[error("the package cache is damaged in {}", places(*problems))]
    CacheDamaged {
        problems: usize,
        /// 10 if bytes differ, 11 if something is only missing.
        exit_code: ExitCode,
    },
    #[error(transparent)]
    Disk(#[from] DiskError),
    #[error(transparent)]
    Store(#[from] StoreError),
}

/// Where the known keys of a provider come from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum KnownFrom {
    /// Only the mirror's own records name them.
    MirrorAlone,
    Elsewhere,
}

#[derive(Debug, thiserror::Error)]
pub enum PackageFailure {
    #[error(transparent)]
    Source(#[from] SourceError),
    #[error("cannot download the package")]
    Download(#[from] HttpError),
    /// From `--dry-run`.
    #[error("`{}` {} is not available for `{}`", id.addr, id.version, id.platform)]
    NotListed { id: Box<PackageId> },
    #[error(transparent)]
    Authentication(#[from] Mismatch),
    #[error(transparent)]
    Archive(#[from] ArchiveError),
    #[error(transparent)]
    DirectoryHash(#[from] DirectoryHashError),
    #[error(transparent)]
    Unpacked(#[from] UnpackedPackageError),
    #[error("the package is not signed, and {0}")]
    Unsigned(SignatureDemand),
    #[error(
        "the package is signed by key `{got}`, but this provider is known to use {}",
        if known.is_empty() { "no key".to_owned() } else { quoted(known) }
    )]
    ChangedKey {
        /// Fingerprint of the signing key.
        got: String,
        /// Fingerprints of the provider's known keys.
        known: Vec<String>,
        known_from: KnownFrom,
    },
    /// Revoked keys are refused even if the registry still lists them.
    #[error("the package is signed by key `{fingerprint}`, which was revoked")]
    RevokedKey { fingerprint: String },
    /// The package could not be downloaded again either.
    #[error("the package in the mirror could not be verified and was removed from the index")]
    Unproved(#[source] Box<PackageFailure>),
    #[error("the package is signed by key `{key_id}`, which has expired")]
    ExpiredKey {
        /// Id of the primary key.
        key_id: String,
    },
    #[error("{}", lock_mismatch(got, locked))]
    LockMismatch {
        got: Vec<PackageHash>,
        locked: Vec<PackageHash>,
        /// 10, or 11 under `--locked`.
        exit_code: ExitCode,
    },
    #[error(transparent)]
    Disk(#[from] DiskError),
    #[error(transparent)]
    Store(#[from] StoreError),
}

impl OpError {
    /// Adds the root module's name, which a run over several root modules has.
    pub(super) fn in_root(self, verb: &'static str, root: Option<&str>) -> Self {
        match root {
            None => self,
            Some(root) => Self::InRoot { verb, root: root.to_owned(), source: Box::new(self) },
        }
    }

    /// Adds to an error of `lock` that packages can also come from a mirror, if a registry cannot be
    /// found.
    pub(super) fn with_mirror_hint(self, verb: &'static str) -> Self {
        let is_discovery = |cause: &Diagnostic| cause.scope() == Some(&Scope::Host);
        if verb == VERB_OF_LOCK && self.to_diagnostic().chain().any(is_discovery) {
            return Self::NoRegistry(Box::new(self));
        }
        self
    }

    /// Adds where a provider that does not exist is required, which may be a typo.
    pub(super) fn located(self, places: &BTreeMap<ProviderAddr, CallPlace>) -> Self {
        let error = if let Self::Shared(error) = &self { error } else { &self };
        if let Self::Versions { addr, source } = error
            && (source.is_absence() || matches!(source, SourceError::ProviderNowhere { .. }))
            && !matches!(source, SourceError::Offline)
            && let Some(place) = places.get(addr).cloned()
        {
            let source_hint = source_hint(addr, places.keys());
            return Self::NoRequiredProvider { place, source_hint, source: Box::new(self) };
        }
        self
    }

    /// Where the configuration has what the error is about.
    pub fn place(&self) -> Option<&CallPlace> {
        if let Self::NoRequiredProvider { place, .. } | Self::Module { place, .. } = self {
            return Some(place);
        }
        if let Self::ModuleCall(failure) = self { Some(&failure.place) } else { None }
    }

    pub(super) fn of_package(verb: &'static str, id: &PackageId, source: PackageFailure) -> Self {
        Self::Package { verb, id: Box::new(id.clone()), source: Box::new(source) }
    }
}

impl PackageFailure {
    /// Whether the failure may be temporary, so that another run can resume the download.
    pub(super) fn may_pass(&self) -> bool {
        let is_flood = matches!(self, Self::Download(HttpError::TooLarge { .. }));
        let is_remote =
            matches!(self, Self::Download(error) if error.exit_code() == ExitCode::Remote);
        is_remote && !is_flood
    }

    /// Whether a local file or directory could not be read or written.
    pub(super) fn is_about_disk(&self) -> bool {
        match self {
            Self::Disk(_) | Self::Download(HttpError::Disk(_)) => true,
            Self::Store(error) => error.is_about_disk(),
            Self::Source(_)
            | Self::Download(_)
            | Self::NotListed { .. }
            | Self::Authentication(_)
            | Self::Archive(_)
            | Self::DirectoryHash(_)
            | Self::Unpacked(_)
            | Self::Unsigned(_)
            | Self::ChangedKey { .. }
            | Self::RevokedKey { .. }
            | Self::Unproved(_)
            | Self::ExpiredKey { .. }
            | Self::LockMismatch { .. } => false,
        }
    }

    /// Whether the package or its source is at fault, so that everyone who needs it on this machine
    /// would fail too.
    pub(super) fn is_about_package(&self) -> bool {
        match self {
            Self::Source(_)
            | Self::NotListed { .. }
            | Self::Authentication(_)
            | Self::Unpacked(_)
            | Self::ChangedKey { .. }
            | Self::RevokedKey { .. }
            | Self::Unproved(_)
            | Self::ExpiredKey { .. }
            | Self::Unsigned(_) => true,
            Self::Archive(source) => !matches!(source, ArchiveError::Write { .. }),
            Self::Download(_) | Self::Store(_) => !self.is_about_disk(),
            Self::DirectoryHash(_) | Self::LockMismatch { .. } | Self::Disk(_) => false,
        }
    }
}

/// Classification for a run with `--recursive`, which the recommended commands need then, too.
pub(crate) fn for_all_roots(advice: &str) -> String {
    with_option(advice, "--recursive")
}

/// Classification for the root module `root` of such a run.
fn for_root(advice: &str, root: &str) -> String {
    // Users copy the command into a shell.
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "._/-".contains(c);
    if root.starts_with('-') || !root.chars().all(is_plain) {
        return for_all_roots(advice);
    }
    with_option(advice, &format!("-C {root}"))
}

fn with_option(advice: &str, option: &str) -> String {
    let mut advice = advice.to_owned();
    for command in ["`provender lock", "`provender install"] {
        // With an address, `install` does not work on root modules.
        for end in [" --", "`"] {
            let complete = format!("{command} {option}{end}");
            advice = advice.replace(&format!("{command}{end}"), &complete);
        }
    }
    advice
}

fn problems_found(count: usize) -> String {
    if count == 1 { "1 problem".to_owned() } else { format!("{count} problems") }
}

fn quoted(texts: &[String]) -> String {
    let quoted: Vec<String> = texts.iter().map(|text| format!("`{text}`")).collect();
    quoted.join(", ")
}

fn places(count: usize) -> String {
    if count == 1 { "1 place".to_owned() } else { format!("{count} places") }
}

fn behind(providers: usize, locked_modules: usize, installed_modules: usize) -> String {
    let counts = [
        (providers, "providers", "locked"),
        (locked_modules, "modules", "locked"),
        (installed_modules, "modules", "installed"),
    ];
    let counts = counts.iter().filter(|(count, ..)| *count > 0);
    let parts =
        counts.map(|(count, what, how)| format!("{count} of the {how} {what} can be upgraded"));
    parts.collect::<Vec<_>>().join(", ")
}

fn no_matching_version(
    addr: &ProviderAddr,
    constraints: &VersionConstraints,
    newest: Option<&Version>,
) -> String {
    match newest {
        None => format!("`{addr}` has no versions"),
        Some(_) if constraints.is_empty() => format!("all versions of `{addr}` are prereleases"),
        Some(_) => format!("no version of `{addr}` matches `{constraints}`"),
    }
}

fn lock_mismatch(got: &[PackageHash], locked: &[PackageHash]) -> String {
    let listed = |hashes: &[PackageHash]| {
        let texts: Vec<String> = hashes.iter().map(|hash| format!("`{hash}`")).collect();
        if texts.is_empty() { "none".to_owned() } else { texts.join(", ") }
    };
    format!("the package's hashes are {}, but the lock file allows {}", listed(got), listed(locked))
}

impl Classify for OpError {
    fn classify(&self) -> Classification {
        match self {
            Self::Package { source, .. } => source.classify(),
            Self::Versions { source, .. } => source.classify(),
            Self::Module { is_behind_mirror: true, source, .. }
                if source.exit_code() == ExitCode::Remote =>
            {
                let hint = "modules of a mirror need its web server; see `docs/air-gap.md`";
                ExitCode::Remote.hints([hint.into()].into_iter().chain(source.hints()))
            }
            Self::ReleaseDate { source, .. } => without_date(source.classify()),
            Self::Module { source, .. }
            | Self::ModuleAddress { source, .. }
            | Self::ModuleVersions { source, .. } => source.classify(),
            Self::ModuleMirror { source, .. } => source.classify(),
            Self::ModuleCall(source) => source.classify(),
            Self::ModulesManifest { source, .. } => source.classify(),
            Self::ModuleLock { source, .. } | Self::Lock { source, .. } => source.classify(),
            Self::InvalidLockOutside { .. } => ExitCode::Local
                .hint("files outside the repository are not quoted; for details, replace the link with a copy"),
            Self::Scan(source) => source.classify(),
            Self::State(source) => source.classify(),
            Self::RootModules(source) => source.classify(),
            Self::InRoot { root, source, .. } => {
                let Classification { exit_code, hints } = source.classify();
                exit_code.hints(hints.iter().map(|hint| for_root(&hint.to_string(), root)))
            }
            Self::InAllRoots(source) => {
                let Classification { exit_code, hints } = source.classify();
                exit_code.hints(hints.iter().map(|hint| for_all_roots(&hint.to_string())))
            }
            Self::NoRegistry(source) => {
                let Classification { exit_code, mut hints } = source.classify();
                hints.push("without access to the registry, use a mirror with `--from DIR`".into());
                exit_code.hints(hints)
            }
            Self::NoRequiredProvider { source_hint: Some(hint), source, .. } => {
                source.exit_code().hints([hint.clone().into()].into_iter().chain(source.hints()))
            }
            Self::NoRequiredProvider { source, .. } => source.classify(),
            Self::Shared(source) => source.classify(),
            Self::Disk(source) => source.classify(),
            Self::Store(source) => source.classify(),
            Self::VersionZero { .. } => ExitCode::NotFound.hint("give the package another version, e.g. 0.0.1"),
            Self::NoLocalVersion { .. } => ExitCode::NotFound
                .hint("the registry is not asked for providers in an implied local mirror; delete this one there to use the registry"),
            Self::NoMatchingVersion { addr, newest, matches_prerelease, .. } => ExitCode::NotFound
                .hints(no_matching_version_hints(addr, newest.as_ref(), *matches_prerelease)),
            Self::NoListedPlatforms { is_offered: true, .. } | Self::NoPlatformOfMirror { .. } => {
                ExitCode::NotFound.hint("name the platforms instead, e.g. `--platform linux_amd64`")
            }
            Self::NoListedPlatforms { addr, .. } => ExitCode::NotFound
                .hint(format!("run `provender versions {addr}` to list the available versions")),
            Self::LockedVersion { addr, .. } => ExitCode::Difference.hint(format!(
                "run `provender lock --upgrade {addr}` to select another version, or change the constraint"
            )),
            Self::Refused(source) => source.classify(),
            Self::NotRequired { .. } => ExitCode::NotFound
                .hint("run `provender lock` without addresses to lock all that is required"),
            Self::Replaced { .. } => ExitCode::Verification
                .hint("ask the publisher whether the release was replaced, before anyone installs it"),
            Self::LockDiffers { outdated, is_for_state, .. } => ExitCode::Difference.hint(lock_hint(outdated, *is_for_state)),
            Self::LockOutdated { .. } => ExitCode::Difference
                .hint("run `provender lock` with the same arguments but without `--check`, then commit the lock file"),
            Self::ModuleLockDiffers { verb: VERB_OF_LOCK, .. } => ExitCode::Difference
                .hint("run `provender lock` with the same arguments but without `--check`, then commit the file"),
            Self::ModuleLockDiffers { .. } => {
                ExitCode::Difference.hint("run `provender lock`, then commit the file")
            }
            Self::Behind { locked_modules: 0, providers, installed_modules } => {
                ExitCode::Difference.hints(upgrade_hints(*providers, *installed_modules))
            }
            Self::Behind { .. } => ExitCode::Difference
                .hint("run `provender lock --upgrade` and commit the lock files; `provender install` then installs the new versions"),
            Self::DirectoryInUse { .. } => {
                ExitCode::Local.hint("choose another directory with `--dir DIR`, or empty this one")
            }
            Self::NoConfiguration { .. } => ExitCode::Local
                .hint("use `--recursive` for all root modules in `--chdir DIR` and below, or name a single one; `provender install ADDRESS --dir DIR` and `provender mirror ADDRESS` need none"),
            Self::SharedModules { .. } => ExitCode::Local.hint(
                "set `TF_DATA_DIR` to a relative path, so that each root module has its own directory",
            ),
            Self::NoMirror { whole, .. } => ExitCode::Local.hints(whole.iter().map(|whole| {
                format!(
                    "it seems to be part of the mirror `{}`; verify that directory instead",
                    whole.display()
                )
            })),
            Self::EmptyMirror { .. } => {
                ExitCode::Local.hint("pass `--apply --all` if that is what you want")
            }
            Self::AllDenied { .. } => ExitCode::Local.hint(ALL_DENIED_HINT),
            Self::AllDeniedElsewhere { addr, .. } => ExitCode::Local.hint(hide_hint(addr)),
            Self::NoLockFile { path } if path.ends_with(LOCK_FILE_NAME) => ExitCode::Local
                .hint("create it with `provender lock` or `provender install`, or use `--chdir DIR` to choose the root module's directory"),
            Self::NoLockFile { .. } => ExitCode::Local
                .hint("pass the path of the file itself, e.g. `infra/.terraform.lock.hcl`"),
            Self::Findings { exit_code, hints, .. } => exit_code.hints(hints.clone()),
            Self::CacheDamaged { exit_code, .. } => exit_code
                .hint("no action is needed: damaged entries were removed and will be restored when they are next needed"),
        }
    }
}

const ALL_DENIED_HINT: &str = "the mirror stays as it is: correct the `deny` blocks in the project file, or delete the mirror";

/// The hint for a missing provider whose address the tools assume if a module gives no `source`.
fn source_hint<'a>(
    addr: &ProviderAddr,
    mut required: impl Iterator<Item = &'a ProviderAddr>,
) -> Option<String> {
    let ty = addr.ty();
    addr.is_implied().then(|| match required.find(|other| other.ty() == ty && *other != addr) {
        Some(other) => format!(
            "if you mean `{other}`, add it to `required_providers` in this module too; modules do not inherit it"
        ),
        None => format!(
            "`hashicorp/{ty}` is assumed unless `required_providers` in the same module has a `source` for `{ty}`"
        ),
    })
}

fn lock_hint(outdated: &[String], is_for_state: bool) -> String {
    match outdated {
        _ if is_for_state => "the local state needs a provider that the configuration does not require; add it to `required_providers` and run `provender lock`".to_owned(),
        [] => "run `provender lock`, with `--platform` if several are locked, then commit the lock files".to_owned(),
        _ => format!("run `provender lock --upgrade {}`, then commit the lock file", outdated.join(" ")),
    }
}

fn hide_hint(addr: &str) -> String {
    format!(
        "to hide them here as well, run `provender mirror` with a project file that has `deny \"{addr}\" {{}}`"
    )
}

/// How to upgrade without a module lock. `install --upgrade` would forget the hashes of other
/// platforms.
fn upgrade_hints(providers: usize, modules: usize) -> impl Iterator<Item = String> {
    let hints = [
        (
            providers,
            "run `provender lock --upgrade`, with `--platform` if several are locked, then commit the lock file",
        ),
        (modules, "run `provender install --upgrade --modules-only` to upgrade the modules"),
    ];
    hints.into_iter().filter(|(count, _)| *count > 0).map(|(_, hint)| hint.to_owned())
}

/// Classification for a release whose date is needed but cannot be found.
pub(super) fn without_date(advice: Classification) -> Classification {
    let Classification { exit_code, hints } = advice;
    if exit_code == ExitCode::Verification {
        return exit_code.hints(hints);
    }
    let hint = "to choose releases whatever their age, pass `--min-age 0d`".into();
    exit_code.hints(hints.into_iter().chain([hint]))
}

fn no_matching_version_hints(
    addr: &ProviderAddr,
    newest: Option<&Version>,
    matches_prerelease: bool,
) -> Vec<String> {
    let mut hints = Vec::new();
    if let Some(newest) = newest {
        hints.push(format!(
            "the newest version is {newest}; run `provender versions {addr}` to list all versions"
        ));
    }
    if matches_prerelease {
        hints.push(
            "a prerelease is only selected by its exact version, e.g. `@1.0.0-beta1`".to_owned(),
        );
    }
    hints
}

impl Classify for PackageFailure {
    fn classify(&self) -> Classification {
        match self {
            Self::Source(source) => source.classify(),
            Self::Download(source) => source.classify(),
            Self::NotListed { id } => ExitCode::NotFound.hint(format!(
                "run `provender versions {}` to list the available versions, or use `--missing-platform skip`",
                id.addr
            )),
            Self::Authentication(source) => source.classify(),
            Self::Archive(source) => source.classify(),
            Self::DirectoryHash(source) => source.classify(),
            Self::Unpacked(source) => source.classify(),
            Self::Unsigned(demand) => ExitCode::Verification.hint(demand.hint()),
            Self::ChangedKey { known_from, .. } => {
                let doubt = "this machine knows that key only from the mirror, so either key can be forged; pass the publisher's keys with `--keys FILE`";
                let accept = "if the publisher changed keys, confirm the new key through a channel other than this registry, then run the command again with `--accept-new-keys`";
                match known_from {
                    KnownFrom::MirrorAlone => ExitCode::Verification.hints([doubt, accept]),
                    KnownFrom::Elsewhere => ExitCode::Verification.hint(accept),
                }
            }
            Self::RevokedKey { .. } => ExitCode::Verification
                .hint("do not use this release; ask the publisher to sign it again, or choose another version"),
            Self::Unproved(source) => ExitCode::Verification.hints(source.hints()),
            Self::ExpiredKey { .. } => ExitCode::Verification
                .hint("ask the publisher to renew the key, or accept the expired one with `--expired-keys warn`"),
            Self::LockMismatch { exit_code, .. } => exit_code
                .hint("if the publisher replaced the package, find out why before you delete its entry from the lock file; if only other platforms are locked, add this one with `provender lock`"),
            Self::Disk(source) => source.classify(),
            Self::Store(source) => source.classify(),
        }
    }
}
