//! The package that the download of a unit has to be, and the errors if it is another one.

use std::path::{Path, PathBuf};

use provender_configuration::lockfile::{LockedModule, ModuleLock};
use provender_configuration::{
    DownloadedSource, RootModule, ToolChoice, UnitDownload, UnresolvedCall,
};
use provender_foundation::address::{CallKey, ModuleSource, PackageSubdir};
use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, Location, UserDisplay, hint, with_causes,
};
use provender_foundation::fs;
use provender_foundation::hash::{CommitId, PackageIdentity};
use provender_packages::context::{FetchRules, RunContext};
use provender_packages::module::{
    GitModule, ModuleInstallError, RefsCache, ScratchDir, check_current_package,
    find_binding_entry, read_package, relock_command,
};
use provender_project::{ConfiguredRoot, UnpinnedSource};
use provender_settings::environment;

use crate::served::ServedMirror;
use crate::tool_call::ShimCheck;

/// What fixes the files of a unit's source.
pub(super) enum Pin<'l> {
    Locked {
        lock: &'l ModuleLock,
        locked: &'l LockedModule,
    },
    /// The source has no lock entry, but its `ref` is a full commit id.
    Commit(CommitId),
}

impl<'l> Pin<'l> {
    pub(super) fn find(call: &UnresolvedCall, lock: Option<&'l ModuleLock>) -> Option<Self> {
        let locked = lock
            .and_then(|lock| Some(Self::Locked { lock, locked: find_binding_entry(lock, call)? }));
        locked.or_else(|| GitModule::from_call(call)?.pinned_commit().map(Self::Commit))
    }

    pub(super) fn locked(&self) -> Option<&'l LockedModule> {
        match self {
            Self::Locked { locked, .. } => Some(locked),
            Self::Commit(_) => None,
        }
    }

    pub(super) fn identity(&self) -> PackageIdentity {
        match self {
            Self::Locked { locked, .. } => locked.identity.clone(),
            Self::Commit(commit) => PackageIdentity::Commit(commit.clone()),
        }
    }

    /// A text that differs between any two packages.
    pub(super) fn key(&self) -> String {
        match self {
            Self::Locked { locked, .. } => locked.hash.all.to_string(),
            Self::Commit(commit) => commit.to_string(),
        }
    }
}

/// The source of a unit, and what fixes its files.
pub(super) struct ExpectedSource<'e> {
    pub(super) context: &'e RunContext<'e>,
    pub(super) unit: &'e RootModule,
    pub(super) downloaded: &'e DownloadedSource,
    pub(super) download: &'e UnitDownload,
    pub(super) call: &'e UnresolvedCall,
    pub(super) pin: Pin<'e>,
    pub(super) mode: ShimCheck,
}

impl ExpectedSource<'_> {
    /// The canonical path of the module's directory in the download. Blocks the thread.
    pub(super) fn module_dir(&self) -> PathBuf {
        let subdir = self.call.source.directory().unwrap_or_else(|_| PackageSubdir::root());
        let dir = subdir.to_path(&self.downloaded.dir);
        fs::canonicalize(&dir).unwrap_or(dir)
    }

    /// The lock entry, if it is in the other tool's registry, as when Terragrunt finds `tofu` on the
    /// machine of a team that locks for Terraform.
    pub(super) fn counterpart(&self) -> Option<&LockedModule> {
        self.pin.locked().filter(|locked| locked.source.is_counterpart_of(&self.call.source.id()))
    }

    /// Gives `read` the directory of the package, from the cache or else from the source.
    pub(super) async fn read_package<T>(
        &self,
        read: impl Fn(&Path) -> T,
    ) -> Result<T, ModuleInstallError> {
        let Self { context, call, .. } = *self;
        let fetch = async |context: &RunContext<'_>,
                           call: &UnresolvedCall,
                           rules: FetchRules<'_>| {
            let resolver = match self.mode {
                ShimCheck::Full => &context.clients(rules)?.modules,
                ShimCheck::SavedPlan => &context.offline_resolver(context.tool),
            };
            read_package(context, resolver, call, self.pin.locked(), async |dir| read(dir)).await
        };

        let Some(locked) = self.counterpart() else {
            let result = fetch(context, call, FetchRules::INSTALL).await;

            // A mirror need not have a source that no lock file lists.
            if result.is_err() && self.pin.locked().is_none() && context.installs_from_mirror() {
                return fetch(context, call, FetchRules::FROM_ORIGIN).await;
            }
            return result;
        };

        // A mirror and the cache have the package under the entry's own address, and for the tool
        // that has locked it. During a move, they may have it only for the tool that runs.
        let other =
            context.with_tool(ToolChoice { tool: context.tool.other(), ..context.tool_choice() });
        match fetch(&other, &locked_call(self.unit, locked)?, FetchRules::INSTALL).await {
            Ok(result) => Ok(result),
            Err(error) => fetch(context, call, FetchRules::INSTALL).await.or(Err(error)),
        }
    }

    /// Whether Terragrunt would get the locked package now; `false` if the source cannot be asked.
    /// The cache cannot tell that.
    ///
    /// Fails if it would get another one, and then names `difference`.
    pub(super) async fn ask_source(&self, difference: &str) -> Result<bool, Diagnostic> {
        // A source without a lock entry is pinned to a full commit id, which cannot move.
        let Some(locked) = self.pin.locked() else { return Ok(true) };
        if self.mode == ShimCheck::SavedPlan {
            // The check before a saved plan makes no request.
            return Ok(false);
        }

        // Ask where Terragrunt downloads from. A mirror may still have the locked package after the
        // origin has moved.
        let rules =
            if self.is_routed_to_mirror() { FetchRules::INSTALL } else { FetchRules::FROM_ORIGIN };
        let clients = self.context.clients(rules)?;
        let root = ConfiguredRoot::new(&clients, self.unit.clone());
        let Err(error) = self.check_source(&root, locked).await else { return Ok(true) };

        // An outage, a missing login or `--offline` says nothing about the source. Any other
        // failure, such as a deleted tag, means that it no longer serves the locked package.
        let is_online = self.context.is_online();
        let is_unavailable = matches!(error.kind(), ErrorKind::Remote | ErrorKind::Authentication);
        if error.kind() == ErrorKind::Verification || (is_online && !is_unavailable) {
            return Err(self.moved(difference).caused_by(&error));
        }

        if is_online {
            tracing::warn!("cannot check the unit's source for changes: {}", with_causes(&error));
        }
        Ok(false)
    }

    /// Whether `exec` has just served the download from the mirror, or Terragrunt takes a `tfr:///`
    /// source from the mirror's server, although we read it with the default host.
    fn is_routed_to_mirror(&self) -> bool {
        if let Some(served) = ServedMirror::from_environment(self.context.environment)
            && served.log().is_from_mirror(&self.call.source)
        {
            return true;
        }

        let host = self.context.environment.non_empty(environment::TG_TF_DEFAULT_REGISTRY_HOST);
        host.is_some() && matches!(self.call.source, ModuleSource::Registry(_))
    }

    async fn check_source(
        &self,
        root: &ConfiguredRoot<'_>,
        locked: &LockedModule,
    ) -> Result<(), Diagnostic> {
        let moving = UnpinnedSource::find(root, self.call, &RefsCache::default()).await?;
        if let Some((newest, locked)) = moving.and_then(|moving| moving.difference(locked)) {
            let message = format!("the source is now at {newest}, but {locked} is locked");
            return Err(ErrorKind::Verification.error(message));
        }

        let scratch = ScratchDir::new(&self.context.temp_dir());
        Ok(check_current_package(root.module_resolver, &scratch, self.call, locked).await?)
    }

    /// What the download is compared with, for a message.
    pub(super) fn subject(&self) -> String {
        match self.pin {
            Pin::Locked { .. } => {
                format!("the module lock `{}`", self.unit.lock_files.modules.current.user_display())
            }
            Pin::Commit(_) => format!("the commit that `{}` pins", self.unit.dir.user_display()),
        }
    }

    pub(super) fn mismatch(&self, difference: &str) -> Diagnostic {
        let expected = match self.pin {
            Pin::Locked { .. } => {
                format!("`{}` locks", self.unit.lock_files.modules.current.user_display())
            }
            Pin::Commit(_) => self.subject(),
        };

        let message =
            format!("Terragrunt has downloaded another source than {expected}: {difference}");
        ErrorKind::Verification.error(message)
    }

    /// The error for a source that may have moved since it was locked, with a hint to lock it
    /// again.
    pub(super) fn moved(&self, difference: &str) -> Diagnostic {
        let error = self.mismatch(difference);
        let Pin::Locked { lock, locked } = self.pin else { return error };

        let relock = relock_command(&self.call.key, locked, Some(lock));
        error.hint(hint!("to accept a newer source, run ").command(relock))
    }
}

/// The call for the source in a lock entry.
pub(super) fn locked_call(
    unit: &RootModule,
    locked: &LockedModule,
) -> Result<UnresolvedCall, Diagnostic> {
    let version = locked.version.as_ref().map(ToString::to_string);

    let source = ModuleSource::parse(locked.source.as_str(), unit.tool)?;
    let constraints = version.as_deref().map(str::parse).transpose()?;

    Ok(UnresolvedCall {
        key: CallKey::unit_source(),
        location: Location::new(&unit.lock_files.modules.current, 1),
        ..UnresolvedCall::from_command_line(0, source, constraints)
    })
}
