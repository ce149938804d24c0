//! A unit: its own file, merged with the files that it includes.

use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use provender_foundation::address::{ModuleSource, Tool};
use provender_foundation::diagnostic::Location;
use provender_foundation::fs::{self, ReadRoot};
use provender_foundation::task::with_large_stack;

use crate::eval::{EvalError, ModuleInputs, expect_string};
use crate::scan::{CallUsage, Expressions, ScanError, TerragruntFile};
use crate::terragrunt::dependency::{DependencyOutput, dependency_outputs};
use crate::terragrunt::download::{UnitDownload, keeps_lock_file};
use crate::terragrunt::environment::UnitEnvironment;
use crate::terragrunt::file_names::{AUTOINCLUDE_FILE, UNIT_FILES, unit_file};
use crate::terragrunt::generate::{GeneratedFile, IfExists, empty_contents, generated_files};
use crate::terragrunt::hooks::merged_hooks;
use crate::terragrunt::scope::{Scope, UnitContext};
use crate::terragrunt::source::{UnitSource, with_subdir_before_query};
use crate::terragrunt::source_address::possible_addresses;
use crate::terragrunt::unresolved::{UnresolvedUnitPart, block_name};
use crate::terragrunt::variables::{unit_inputs, unit_usage};

/// A Terragrunt unit: the source module and the generated files that Terragrunt combines with the
/// unit's directory before it runs the tool.
///
/// The module walk gets a unit by evaluating `terragrunt.hcl` and its includes, without running any
/// command. Each part that cannot be computed this way is listed in `unknown`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Unit {
    /// The unit's `terragrunt.hcl` or `terragrunt.hcl.json`.
    pub file: PathBuf,
    /// The files that the unit includes, as canonical paths.
    pub(crate) includes: Vec<PathBuf>,
    pub source: UnitSource,
    /// If `source` is unknown: those that it may be, without their refs and versions. Empty if an
    /// address is unknown, too.
    pub possible_sources: Vec<UnitSource>,
    /// The position of the `version` or else the `source` argument, or the start of `file` if there
    /// is none.
    pub source_location: Location,
    /// The generated files that the tool reads, as far as they are known.
    pub(crate) generated: Vec<GeneratedFile>,
    /// The files that the unit's source and `generate` blocks read, as canonical paths.
    pub(crate) snippets: BTreeSet<PathBuf>,
    /// Whether Terragrunt generates the backend.
    pub has_remote_state: bool,
    /// Whether the lock file of a working copy may stay there, and not be copied into the unit.
    pub(crate) keeps_lock_file: bool,
    /// The parts that cannot be computed. If there are any, the unit may require more than the
    /// other fields show.
    pub unknown: Vec<UnresolvedUnitPart>,
}

/// Evaluates the files of the unit in `dir`. Each method reads them anew, and blocks the thread.
///
/// Reading fails if the unit's own file is unreadable or invalid. Problems in other files are not an
/// error.
pub(crate) struct UnitReader<'r> {
    dir: PathBuf,
    repository: &'r ReadRoot,
    environment: &'r UnitEnvironment,
}

impl<'r> UnitReader<'r> {
    pub(crate) fn new(
        dir: &Path,
        repository: &'r ReadRoot,
        environment: &'r UnitEnvironment,
    ) -> Self {
        Self { dir: dir.to_owned(), repository, environment }
    }

    pub(crate) fn read(&self, tool: Tool) -> Result<Unit, ScanError> {
        self.with_scope(|mut unit, own, files| {
            unit.read_source(&files, tool);
            unit.read_generated(&files);
            unit.snippets = own.context.snippets.take();
            unit.read_hooks(&files);
            unit.keeps_lock_file = keeps_lock_file(&files);
            unit.has_remote_state = files.iter().flatten().any(|Scope { file, .. }| {
                !file.remote_state.is_empty() || file.arguments.contains_key("remote_state")
            });

            let has_dependencies =
                files.iter().flatten().any(|scope| !scope.file.dependencies.is_empty());
            for part in &mut unit.unknown {
                part.has_dependencies = has_dependencies;
            }

            tracing::debug!("{}: the source is {}", unit.file.display(), unit.source);
            unit
        })
    }

    /// The unit's download, as far as it is known.
    pub(crate) fn read_download(&self) -> UnitDownload {
        let (mut download, has_read_variable) = self.evaluate_download();
        if has_read_variable {
            let environment = self.environment.without_variables();
            let reader = UnitReader::new(&self.dir, self.repository, &environment);
            download.allow_for_any_environment(reader.evaluate_download().0);
        }
        download
    }

    /// The download in this reader's environment, and whether a variable was read for it.
    fn evaluate_download(&self) -> (UnitDownload, bool) {
        let download = self.with_scope(|mut unit, own, files| {
            let source = unit.terraform_argument(&files, "source").ok().flatten();
            let source = source.map(|(_, text)| with_subdir_before_query(&text).into());
            (UnitDownload::new(source, &files), own.context.has_read_variable.get())
        });
        download.unwrap_or_else(|_| (UnitDownload::new(None, &[None]), false))
    }

    /// The unit's `inputs`, as values of variables.
    pub(crate) fn read_inputs(&self) -> Result<ModuleInputs, ScanError> {
        self.with_scope(|_, _, files| unit_inputs(&files))
    }

    /// The names and locations of the unit's `inputs`.
    pub(crate) fn read_usage(&self) -> Result<CallUsage, ScanError> {
        self.with_scope(|_, _, files| unit_usage(&files))
    }

    /// The outputs that the unit reads from other units.
    pub(crate) fn read_dependency_outputs(&self) -> Result<Vec<DependencyOutput>, ScanError> {
        self.with_scope(|_, _, files| dependency_outputs(&files))
    }

    /// The files that the unit's source, generated files and `inputs` come from.
    pub(crate) fn read_files(&self) -> Result<Vec<PathBuf>, ScanError> {
        self.with_scope(|mut unit, own, files| {
            unit.read_source(&files, Tool::Tofu);
            unit.read_generated(&files);
            unit_inputs(&files);
            own.context.files_read().into_iter().chain([unit.file]).collect()
        })
    }

    /// Whether an `exclude` block is known to switch off the unit.
    pub(crate) fn is_switched_off(&self) -> bool {
        let is_off = self.with_scope(|_, _, files| {
            let last = files.iter().flatten().rfind(|scope| !scope.file.exclude.is_empty());
            last.is_some_and(excludes_all_actions)
        });
        is_off.unwrap_or(false)
    }

    /// Calls `evaluate` with an empty unit, the scope of its own file, and those of its merged files.
    fn with_scope<T: Send>(
        &self,
        evaluate: impl for<'s> Fn(Unit, &Scope<'s>, Vec<Option<Scope<'s>>>) -> T + Send + Sync,
    ) -> Result<T, ScanError> {
        let unreadable = |source| ScanError::Directory { directory: self.dir.clone(), source };
        let file = unit_file(&self.dir).unwrap_or_else(|| self.dir.join(UNIT_FILES[0]));
        let unit_dir = spelled_dir(&self.dir, self.repository).map_err(unreadable)?;

        let read = || {
            let path = unit_dir.join(file.file_name().unwrap_or_default());
            let own = TerragruntFile { path, ..TerragruntFile::read(&file, self.repository)? };
            let context = UnitContext::new(&unit_dir, self.repository, self.environment);
            let own = Scope::new(&context, own.into());

            let mut unit = Unit::empty(&file);
            let files = unit.merged_files(&own);
            Ok(evaluate(unit, &own, files))
        };
        with_large_stack(read).map_err(unreadable)?
    }
}

impl Unit {
    /// Whether the unit is known to have neither a source nor generated configuration.
    pub(crate) fn adds_nothing(&self) -> bool {
        self.source == UnitSource::None && self.generated.is_empty() && self.unknown.is_empty()
    }

    /// The generated file that the tool reads in place of `path`, which is in the unit's directory.
    pub fn generated_file(&self, path: &Path) -> Option<&GeneratedFile> {
        let file = self.generated.iter().find(|file| path.ends_with(&file.path))?;
        (file.if_exists == IfExists::Overwrite || !path.exists()).then_some(file)
    }

    fn empty(file: &Path) -> Self {
        Self {
            file: file.to_owned(),
            includes: Vec::new(),
            source: UnitSource::None,
            possible_sources: Vec::new(),
            source_location: Location::new(file, 1),
            generated: Vec::new(),
            snippets: BTreeSet::new(),
            has_remote_state: false,
            keeps_lock_file: false,
            unknown: Vec::new(),
        }
    }

    /// The unit's own file and then the patch of its stack, each after the files that it includes.
    /// Later ones take precedence. `None` stands for a file that cannot be read.
    fn merged_files<'s>(&mut self, own: &Scope<'s>) -> Vec<Option<Scope<'s>>> {
        let mut files = self.with_includes(own);

        let patch = own.absolute(AUTOINCLUDE_FILE);
        if patch.exists() {
            match own.load(&patch) {
                Ok(file) => files.extend(self.with_includes(&Scope::new(own.context, file))),
                Err(reason) => {
                    self.unknown.push(UnresolvedUnitPart::block("autoinclude", "", reason));
                    files.push(None);
                }
            }
        }

        files
    }

    fn with_includes<'s>(&mut self, own: &Scope<'s>) -> Vec<Option<Scope<'s>>> {
        let mut files = Vec::new();
        for (label, block) in &own.file.includes {
            match self.include(own, label, block) {
                Ok(included) => files.extend(included.map(Some)),
                Err(reason) => {
                    self.unknown.push(UnresolvedUnitPart::block("include", label, reason));
                    files.push(None);
                }
            }
        }

        files.push(Some(own.clone()));
        files
    }

    /// Records an included file, and returns its scope unless `merge_strategy` is `no_merge`.
    fn include<'s>(
        &mut self,
        own: &Scope<'s>,
        label: &str,
        block: &Expressions,
    ) -> Result<Option<Scope<'s>>, EvalError> {
        let path = own.include_path(label, block, 0)?;
        self.includes.extend(own.find(&path)?.and_then(|file| fs::canonicalize(&file).ok()));

        let strategy = own.text(&format!("include.{label}"), block, "merge_strategy", 0)?;
        if strategy.as_deref() == Some("no_merge") {
            return Ok(None);
        }
        own.included(&path).map(Some)
    }

    /// Sets the unit's source. An unreadable file (`None`) could set any source.
    fn read_source(&mut self, files: &[Option<Scope<'_>>], tool: Tool) {
        self.source = self.merged_source(files, tool).unwrap_or_else(|reasons| {
            self.unknown.extend(UnresolvedUnitPart::new("the source".to_owned(), reasons));

            let mut readable = files.iter().rev().map_while(Option::as_ref);
            let scope = readable.find(|scope| scope.file.terraform.contains_key("source"));
            self.possible_sources =
                scope.map(|scope| possible_addresses(scope, tool)).unwrap_or_default();
            UnitSource::Unknown
        });
    }

    /// Evaluates the source that the merged `files` set. Fails without a reason if a file is unreadable,
    /// because `unknown` already lists that file.
    fn merged_source(
        &mut self,
        files: &[Option<Scope<'_>>],
        tool: Tool,
    ) -> Result<UnitSource, Vec<EvalError>> {
        let Some((scope, text)) = self.terraform_argument(files, "source")? else {
            return Ok(UnitSource::None);
        };

        let mut source =
            UnitSource::parse(&text, scope.context, tool).map_err(|reason| vec![reason])?;
        // Since Terragrunt 1.1, the `terraform` block can have a `version` constraint.
        if let UnitSource::Package {
            source: ModuleSource::Registry(_),
            version: version @ None,
            ..
        } = &mut source
        {
            *version = self.terraform_argument(files, "version")?.map(|(_, text)| text.to_string());
        }

        Ok(source)
    }

    /// The argument `name` of the last `terraform` block that has it. Records its location.
    fn terraform_argument<'f, 's>(
        &mut self,
        files: &'f [Option<Scope<'s>>],
        name: &str,
    ) -> Result<Option<(&'f Scope<'s>, Arc<str>)>, Vec<EvalError>> {
        for scope in files.iter().rev() {
            let scope = scope.as_ref().ok_or_else(Vec::new)?;
            let file = &scope.file;
            if let Some(text) = scope.text("terraform", &file.terraform, name, 0).transpose() {
                let is_own = !scope.is_included() && !file.path.ends_with(AUTOINCLUDE_FILE);
                let path = if is_own { &self.file } else { &file.path };
                let line = file.terraform_lines.get(name).copied().unwrap_or(1);
                self.source_location = Location::new(path, line);

                // List every unknown part, so that one hint can name all variables.
                let text = text.map_err(|first| {
                    let value = scope.block("terraform", &file.terraform, &[name], 0);
                    let all = value.iter().flat_map(|value| value.unknown_reasons()).cloned();
                    [first].into_iter().chain(all).collect::<Vec<_>>()
                });
                return Ok(Some((scope, text?)));
            }
        }

        Ok(None)
    }

    fn read_generated(&mut self, files: &[Option<Scope<'_>>]) {
        for (label, file) in generated_files(files) {
            match file {
                Ok(file) => self.generated.extend(file),
                Err(reasons) => {
                    self.unknown
                        .extend(UnresolvedUnitPart::new(block_name("generate", &label), reasons));
                }
            }
        }
    }

    /// Records the hooks that change which configuration `init` reads, and leaves out the files that
    /// they are certain to delete.
    fn read_hooks(&mut self, files: &[Option<Scope<'_>>]) {
        for hook in merged_hooks(files).iter().filter(|hook| hook.changes_configuration()) {
            let (kind, label) = hook.kind_and_label();
            self.unknown.push(UnresolvedUnitPart::block(kind, label, EvalError::Hook));

            for path in hook.deleted_files() {
                self.generated.retain(|file| file.path != path);
                self.generated.push(GeneratedFile {
                    name: label.to_owned(),
                    declared_in: hook.scope.file.path.clone(),
                    if_exists: IfExists::Overwrite,
                    contents: empty_contents(&path),
                    unknown_precedence: None,
                    path,
                });
            }
        }
    }
}

/// Whether the `exclude` block of a file applies, and covers every action that needs a download.
fn excludes_all_actions(scope: &Scope<'_>) -> bool {
    let block = &scope.file.exclude;
    let applies =
        scope.text("exclude", block, "if", 0).is_ok_and(|text| text.as_deref() == Some("true"));

    let actions = scope.block("exclude", block, &["actions"], 0);
    let actions =
        actions.iter().filter_map(|actions| actions.as_sequence()).flat_map(|(_, all)| all);
    let mut names = actions.filter_map(|action| expect_string(action).ok());
    applies && names.any(|name| matches!(&*name, "all" | "all_except_output"))
}

/// The absolute path at which Terragrunt reads the unit in `dir`. It resolves no links, so the
/// parents of a unit behind a link are those of the link. Only the path of `repository` is
/// canonical.
///
/// For a link from outside of `repository`, this is the target, whose parents may be read.
fn spelled_dir(dir: &Path, repository: &ReadRoot) -> io::Result<PathBuf> {
    let real = fs::real_path(dir)?;
    let spelled = fs::normalize_path(&std::path::absolute(dir)?);
    if spelled == real {
        return Ok(real);
    }

    let leads_to = |path: &Path, target: &Path| fs::real_path(path).is_ok_and(|own| own == target);
    let top = spelled.ancestors().filter(|top| leads_to(top, repository.dir())).last();
    let below = top.and_then(|top| spelled.strip_prefix(top).ok());

    let dir = below.map(|below| fs::normalize_path(&repository.dir().join(below)));
    Ok(dir.filter(|dir| leads_to(dir, &real)).unwrap_or(real))
}
