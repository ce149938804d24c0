//! Applies the lock files of a Terragrunt unit to the directory in which the tool runs.

use provender_configuration::{
    RootModule, Unit, UnitDownload, UnitEnvironment, UnitSource, has_unit_file,
};
use provender_foundation::diagnostic::Diagnostic;
use provender_packages::context::RunContext;
use provender_project::{SearchMode, check_generating_stacks, locate_lock_files};
use provender_settings::home_dir;

use crate::gate::ShimCheck;
use crate::lock_sync::sync_lock_file;
use crate::tool_call::ToolCall;
use crate::unit_source::check_unit_source;
use crate::working_dir::WorkingDir;

/// A unit whose files have been read, once for all checks.
pub(super) struct LoadedUnit {
    pub(super) root: RootModule,
    /// `None` if the unit's own file is unreadable or invalid.
    pub(super) config: Option<Unit>,
    pub(super) download: UnitDownload,
}

impl LoadedUnit {
    /// Blocks the thread.
    pub(super) fn read(root: RootModule, variables: &UnitEnvironment) -> Self {
        let config = root.read_unit().ok().flatten();
        Self { config, download: root.predict_download(variables), root }
    }

    /// The unit that `dir` belongs to, if any, with the locations of its lock files.
    pub(super) async fn find(context: &RunContext<'_>, dir: &WorkingDir) -> Option<Self> {
        let mut root = context.root_module(dir.unit.clone()?, context.tool_choice());
        if let Some(top) = &dir.invocation.dir {
            root = root.with_search_root(top, home_dir(context.environment).as_deref());
        }

        locate_lock_files(context, [&mut root]).await;
        Some(Self::read(root, &UnitEnvironment::unrestricted(context.environment)))
    }

    pub(super) fn source(&self) -> Option<&UnitSource> {
        self.config.as_ref().map(|config| &config.source)
    }

    pub(super) fn has_local_source(&self) -> bool {
        matches!(self.source(), Some(UnitSource::None | UnitSource::Local { .. }))
    }

    /// Prepares `dir`, which belongs to this unit, for `call`.
    ///
    /// Fails if the tool must not start.
    pub(super) async fn prepare(
        &self,
        context: &RunContext<'_>,
        call: &ToolCall,
        dir: &WorkingDir,
    ) -> Result<(), Diagnostic> {
        check_generating_stacks(
            context,
            std::slice::from_ref(&self.root.dir),
            SearchMode::Lenient,
        )?;

        if let Some(downloaded) = &dir.downloaded {
            let hint =
                (call.check_mode == ShimCheck::SavedPlan).then_some("then make the plan again");
            let checked = check_unit_source(context, self, downloaded, dir, call).await;
            checked.map_err(|error| error.with_hints(hint))?;
        }

        // A hook may run the tool in another directory of the download.
        if !has_unit_file(&dir.path) {
            return Ok(());
        }
        if dir.downloaded.is_some() {
            self.root.record_working_copy(&dir.path);
        }

        sync_lock_file(context, call, dir, self)
    }
}
