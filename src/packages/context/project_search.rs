//! Searches for the project files of a directory, and asks git about a sparse checkout.

use std::path::{Path, PathBuf};

use provender_foundation::diagnostic::{Diagnostic, ErrorKind, with_causes};
use provender_protocols::git::GitClient;
use provender_settings::{
    Environment, PROJECT_FILE_NAME, ProjectFiles, RunStart, home_dir, temp_dir,
};

/// The project files around `dir`. Blocks the thread.
///
/// Fails like [`ProjectFiles::discover`].
pub fn discover_project_files(
    start: &RunStart,
    dir: &Path,
    environment: &Environment,
) -> Result<ProjectFiles, Diagnostic> {
    let find_left_out = |work_tree: &Path| {
        left_out_project_files(work_tree, environment).unwrap_or_else(|error| {
            // A job's container often has the checkout, but no git.
            let error = with_causes(&error);
            if work_tree.join(PROJECT_FILE_NAME).exists() {
                tracing::info!("cannot ask git about the sparse checkout: {error}");
            } else {
                tracing::warn!(
                    "cannot tell whether the sparse checkout has left out a `{PROJECT_FILE_NAME}`: {error}"
                );
            }
            Vec::new()
        })
    };

    ProjectFiles::discover(start, dir, home_dir(environment).as_deref(), &find_left_out)
}

fn left_out_project_files(
    work_tree: &Path,
    environment: &Environment,
) -> Result<Vec<PathBuf>, Diagnostic> {
    let git = GitClient {
        working_dir: work_tree.to_owned(),
        home: home_dir(environment),
        temp_dir: temp_dir(environment),
        ..GitClient::default()
    };
    let cannot_start =
        |cause: std::io::Error| ErrorKind::Local.error("cannot start a thread").caused_by(&cause);

    // Settings are read both before and inside the command's runtime, so git gets its own.
    let list = || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        let files = Box::pin(git.left_out_files(work_tree, PROJECT_FILE_NAME));
        Ok(runtime.map_err(cannot_start)?.block_on(files)?)
    };

    std::thread::scope(|scope| {
        let thread = std::thread::Builder::new().spawn_scoped(scope, list).map_err(cannot_start)?;
        thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    })
}
