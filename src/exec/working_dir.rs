//! The directory that a tool runs in, its Terragrunt unit, and where its module lock and project file
//! are.

use std::path::{Path, PathBuf};

use provender_configuration::{
    COPY_MANIFEST_FILE, DownloadedSource, RootModule, RootModuleKind, ToolChoice, Unit,
    UnitDownload, UnitEnvironment, UnitSource, data_dir, enclosing_unit, has_unit_file,
    is_working_copy,
};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay as _};
use provender_packages::context::RunContext;
use provender_project::locate_lock_files;
use provender_settings::{Environment, home_dir};

use crate::invocation::{Caller, Invocation};

/// Where a tool runs.
pub struct WorkingDir {
    pub(super) path: PathBuf,
    /// The Terragrunt unit that is in `path`, or has been copied there, as Terragrunt spells it.
    pub(super) unit: Option<PathBuf>,
    /// The download of Terragrunt that contains `path`.
    pub(super) downloaded: Option<DownloadedSource>,
    pub(super) invocation: Invocation,
    /// Where the search for the project file starts. For a working copy, that is its unit.
    pub project_dir: PathBuf,
}

impl WorkingDir {
    /// Finds the unit of the canonical directory `path`.
    ///
    /// Fails for a working copy whose unit is unknown, since its locks would not apply (promise 4).
    pub fn new(
        path: PathBuf,
        invocation: &Invocation,
        environment: &Environment,
    ) -> Result<Self, Diagnostic> {
        let downloaded = DownloadedSource::find(&path);
        let is_copy = is_working_copy(&path);

        let unit = match &downloaded {
            Some(downloaded) => {
                let unit = downloaded.find_unit(&invocation.start_dirs(environment));
                let unit = unit.or_else(|| enclosing_unit(&path));
                Some(unit.ok_or_else(|| unknown_unit(&path))?)
            }
            None if path.join(COPY_MANIFEST_FILE).exists() => return Err(outside_download(&path)),
            // Terragrunt reads the outputs of a dependency in a directory without a source.
            None if is_copy => enclosing_unit(&path),
            None => has_unit_file(&path).then(|| path.clone()),
        };

        let project_dir = match &unit {
            Some(unit) if is_copy => unit.clone(),
            Some(_) | None => path.clone(),
        };
        Ok(Self { path, unit, downloaded, invocation: invocation.clone(), project_dir })
    }

    /// Whether providers may be installed here.
    pub fn has_providers(&self, environment: &Environment) -> bool {
        self.path.join(data_dir(environment)).join("providers").is_dir()
    }

    /// Whether Terragrunt has called the tool, as far as that is known.
    pub fn is_for_terragrunt(&self) -> bool {
        match self.invocation.caller {
            Caller::Exec => false,
            Caller::Terragrunt => true,
            Caller::Unknown => self.downloaded.is_some(),
        }
    }
}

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
        Some(Self::locate(context, dir.unit.clone()?, &dir.invocation).await)
    }

    /// The unit in `dir`, with the locations of its lock files.
    pub(super) async fn locate(
        context: &RunContext<'_>,
        dir: PathBuf,
        invocation: &Invocation,
    ) -> Self {
        let mut root = context.root_module(dir, context.tool_choice());
        if let Some(top) = &invocation.dir {
            root = root.with_search_root(top, home_dir(context.environment).as_deref());
        }

        locate_lock_files(context, [&mut root]).await;
        Self::read(root, &UnitEnvironment::unrestricted(context.environment))
    }

    pub(super) fn source(&self) -> Option<&UnitSource> {
        self.config.as_ref().map(|config| &config.source)
    }

    pub(super) fn has_local_source(&self) -> bool {
        matches!(self.source(), Some(UnitSource::None | UnitSource::Local { .. }))
    }
}

/// The root module in which the tool runs. Terragrunt has already copied all files to `dir`, so its
/// own files do not make that a unit.
pub(super) fn plain_root(context: &RunContext<'_>, dir: &Path, tool: ToolChoice) -> RootModule {
    let mut root = context.root_module(dir.to_owned(), tool);
    root.kind = RootModuleKind::Plain;
    root
}

fn unknown_unit(copy: &Path) -> Diagnostic {
    let message = format!(
        "cannot find the Terragrunt unit of `{}`, so its module lock cannot be checked",
        copy.user_display()
    );

    ErrorKind::Local
        .error(message)
        .hint("start Terragrunt in the unit's directory, or use its default download directory")
}

fn outside_download(copy: &Path) -> Diagnostic {
    let message = format!(
        "Terragrunt has copied a unit to `{}`, outside of its download, so the module lock cannot be checked",
        copy.user_display()
    );

    ErrorKind::Verification
        .error(message)
        .hint("if the directory after `//` in the source is a symlink, name its target instead")
        .hint(format!("if Terragrunt does not run here, delete `{COPY_MANIFEST_FILE}`"))
}
