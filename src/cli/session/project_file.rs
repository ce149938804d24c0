//! The settings from `provender.hcl`, which apply where no option is given.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use crate::address::{DirPattern, Platform};
use crate::cli::args::GlobalArgs;
use crate::configuration::ToolChoice;
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::provider::ReleasePolicy;
use crate::settings::{
    Environment, LoadedProjectFile, ProjectFile, environment, home_dir, parse_age,
};

#[derive(Clone, Default)]
pub(crate) struct ProjectSettings {
    project_file: Option<Arc<LoadedProjectFile>>,
    /// Whether an option or variable names the file. Otherwise it came with the checkout.
    pub(crate) is_explicit: bool,
    /// Replaces that of the file.
    pub(crate) min_age: Option<Duration>,
    /// Whether `--min-age` itself asks to hold back releases.
    pub(crate) has_min_age_option: bool,
    policy: Arc<ReleasePolicy>,
}

impl ProjectSettings {
    /// Reads the file of `--config`, then `PROVENDER_CONFIG`, then the one in `dir` or above.
    pub(crate) fn read(
        args: &GlobalArgs,
        environment: &Environment,
        dir: &Path,
        working_dir: &Path,
    ) -> Result<Self, Diagnostic> {
        let from_option = args.config.as_ref().map(|path| dir.join(path));
        let variable = environment.non_empty(environment::PROVENDER_CONFIG);
        let path = from_option.or_else(|| variable.map(|path| working_dir.join(path)));
        let is_explicit = path.is_some();
        let project_file = match path {
            Some(path) => Some(LoadedProjectFile::read(path, home_dir(environment).as_deref())?),
            None => LoadedProjectFile::discover(dir, home_dir(environment).as_deref())?,
        };
        let rules = project_file.as_ref().map(|project_file| project_file.file.rules.clone());
        let mut rules = rules.unwrap_or_default();
        let min_age = min_age(args, environment)?;
        rules.age.min_age = min_age.or(rules.age.min_age);
        let policy = Arc::new(ReleasePolicy::new(rules));
        Ok(Self {
            project_file: project_file.map(Arc::new),
            is_explicit,
            min_age,
            has_min_age_option: args.min_age.is_some_and(|age| !age.is_zero()),
            policy,
        })
    }

    pub(crate) fn file(&self) -> Option<&ProjectFile> {
        self.project_file.as_ref().map(|project_file| &project_file.file)
    }

    pub(crate) fn path(&self) -> Option<&Path> {
        self.project_file.as_ref().map(|project_file| &*project_file.path)
    }

    pub(crate) fn tool(&self) -> Option<ToolChoice> {
        let project_file = self.project_file.as_ref()?;
        project_file.file.tool.map(|tool| ToolChoice::from_project_file(tool, &project_file.path))
    }

    /// Empty if the file names none.
    pub(crate) fn platforms(&self) -> BTreeSet<Platform> {
        self.file().map(|file| file.platforms.clone()).unwrap_or_default()
    }

    /// The rules that deny or hold back releases, shared by all sources of the run.
    pub(crate) fn policy(&self) -> Arc<ReleasePolicy> {
        Arc::clone(&self.policy)
    }

    /// The `exclude` patterns of the file, made relative to `dir`.
    pub(crate) fn excluded(&self, dir: &Path) -> Vec<DirPattern> {
        let Some(project_file) = &self.project_file else {
            return Vec::new();
        };
        let canonical =
            |path: &Path| crate::fs::canonicalize(path).unwrap_or_else(|_| path.to_owned());
        let (dir, project_dir) =
            (canonical(dir), project_file.path.parent().map(canonical).unwrap_or_default());
        // A file that the user named may be anywhere.
        let search_dir = dir.strip_prefix(project_dir).unwrap_or(Path::new(""));
        let patterns = project_file.file.exclude.iter().cloned();
        patterns.filter_map(|pattern| pattern.for_search_in(search_dir)).collect()
    }
}

/// `--min-age`, then `PROVENDER_MIN_AGE`.
fn min_age(args: &GlobalArgs, environment: &Environment) -> Result<Option<Duration>, Diagnostic> {
    let name = environment::PROVENDER_MIN_AGE;
    match (args.min_age, environment.non_empty(name)) {
        (Some(age), _) => Ok(Some(age)),
        (None, Some(text)) => parse_age(text).map(Some).map_err(|expected| {
            ExitCode::Usage
                .error(format!("`{name}` is not valid: {expected}"))
                .hint("set it to `7d`")
        }),
        (None, None) => Ok(None),
    }
}
