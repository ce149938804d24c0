//! The project file of a run, for what no option says.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use crate::address::{DirPattern, Platform};
use crate::commands::GlobalArgs;
use crate::config::{Environment, FoundProjectFile, ToolChoice, environment, home_dir};
use crate::document::{ProjectFile, parse_age};
use crate::failure::{Diagnostic, ExitCode};
use crate::source::ReleasePolicy;

#[derive(Clone, Default)]
pub(super) struct Project {
    found: Option<Arc<FoundProjectFile>>,
    /// Whether an option or variable names the file. Otherwise it came with the checkout.
    pub(super) is_named: bool,
    policy: Arc<ReleasePolicy>,
}

impl Project {
    /// Reads the file of `--config`, then `PROVENDER_CONFIG`, then the one in `dir` or above.
    pub(super) fn read(
        args: &GlobalArgs,
        environment: &Environment,
        dir: &Path,
        started_in: &Path,
    ) -> Result<Self, Diagnostic> {
        let of_option = args.config.as_ref().map(|named| dir.join(named));
        let variable = environment.non_empty(environment::PROVENDER_CONFIG);
        let named = of_option.or_else(|| variable.map(|named| started_in.join(named)));
        let is_named = named.is_some();
        let found = match named {
            Some(path) => Some(FoundProjectFile::named(path, home_dir(environment).as_deref())?),
            None => FoundProjectFile::around(dir, home_dir(environment).as_deref())?,
        };
        let rules = found.as_ref().map(|found| found.file.rules.clone());
        let mut rules = rules.unwrap_or_default();
        rules.age.min_age = min_age(args, environment)?.or(rules.age.min_age);
        let policy = Arc::new(ReleasePolicy::new(rules));
        Ok(Self { found: found.map(Arc::new), is_named, policy })
    }

    pub(super) fn file(&self) -> Option<&ProjectFile> {
        self.found.as_ref().map(|found| &found.file)
    }

    pub(super) fn path(&self) -> Option<&Path> {
        self.found.as_ref().map(|found| &*found.path)
    }

    pub(super) fn tool(&self) -> Option<ToolChoice> {
        let found = self.found.as_ref()?;
        found.file.tool.map(|tool| ToolChoice::of_project_file(tool, &found.path))
    }

    /// Empty if the file names none.
    pub(super) fn platforms(&self) -> BTreeSet<Platform> {
        self.file().map(|file| file.platforms.clone()).unwrap_or_default()
    }

    /// Shared by all sources of the run.
    pub(super) fn policy(&self) -> Arc<ReleasePolicy> {
        Arc::clone(&self.policy)
    }

    /// What `--recursive` skips in `dir`.
    pub(super) fn excluded(&self, dir: &Path) -> Vec<DirPattern> {
        let Some(found) = &self.found else {
            return Vec::new();
        };
        let real = |path: &Path| path.canonicalize().unwrap_or_else(|_| path.to_owned());
        let (dir, top) = (real(dir), found.path.parent().map(real).unwrap_or_default());
        // A file that the user named may be anywhere.
        let searched = dir.strip_prefix(top).unwrap_or(Path::new(""));
        let patterns = found.file.exclude.iter().cloned();
        patterns.filter_map(|pattern| pattern.for_search_in(searched)).collect()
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
