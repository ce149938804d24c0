//! What `exec` reads from Terragrunt's command line, and checks before Terragrunt starts.
//!
//! Terragrunt tells the tool nothing about its options. So `exec` reads them itself, and has a shim
//! named `terragrunt` for the calls of a script.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use provender_configuration::terragrunt_arguments::{
    TerragruntOptions, UnitSelection, operands, option_name, split_args,
};
use provender_configuration::{
    RootModule, UnitDownload, UnitEnvironment, has_unit_file, units_below,
};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay};
use provender_foundation::fs;
use provender_foundation::task::parallel_map;
use provender_settings::Environment;

use crate::command_line::NON_EVALUATING_COMMANDS;
use crate::files::{NamedProgram, ToolSearchPath, is_large_binary};
use crate::program::{ToolProgram, is_terragrunt};

/// The commands that a shim refuses in a unit whose source is denied.
const EVALUATING_COMMANDS: &[&str] =
    &["apply", "console", "destroy", "import", "init", "plan", "refresh", "test", "validate"];

/// The arguments of Terragrunt, without the option `name`, which takes a value or not.
pub(super) fn without_option(args: &[OsString], name: &str, has_value: bool) -> Vec<OsString> {
    let (own, rest) = split_args(args);

    let mut kept = Vec::new();
    let mut own = own.iter();
    while let Some(arg) = own.next() {
        let word = arg.to_string_lossy();
        if option_name(&word) != Some(name) {
            kept.push(arg.clone());
        } else if has_value && !word.contains('=') {
            own.next();
        }
    }
    [&kept, rest].concat()
}

/// A call of Terragrunt.
#[derive(Clone, Deserialize, Serialize)]
pub struct TerragruntRun {
    pub start_dir: PathBuf,
    pub(super) units: UnitSelection,
    pub(super) may_download: bool,
    /// The words among the arguments that may be the command for Terraform or OpenTofu.
    pub(super) commands: Vec<String>,
    /// Whether a shim refuses that command in a unit whose source is denied.
    pub(super) evaluates: bool,
    pub(super) options: TerragruntOptions,
    /// Whether the user has asked for other sources than those of the units.
    pub replaces_source: bool,
}

impl TerragruntRun {
    /// The call with `args` in `dir`.
    pub(super) fn new(args: &[OsString], dir: &Path, environment: &Environment) -> Self {
        let options = TerragruntOptions::parse(split_args(args).0);
        let start_dir = options.start_dir(dir, environment);
        let starts_in_unit = has_unit_file(&start_dir) && !options.is_on("config", environment);
        let units = UnitSelection::parse(args, starts_in_unit, environment);

        // Older releases have commands such as `plan-all`.
        let operands = operands(args);
        let words = operands
            .iter()
            .map(|(word, may_be_value)| (word.trim_end_matches("-all"), *may_be_value));
        let evaluates = words.clone().find_map(|(word, may_be_value)| {
            let is_other = NON_EVALUATING_COMMANDS.contains(&word) && !may_be_value;
            (is_other || EVALUATING_COMMANDS.contains(&word)).then_some(!is_other)
        });
        let is_name =
            |word: &&str| word.bytes().all(|byte| byte == b'-' || byte.is_ascii_lowercase());
        let commands: Vec<_> =
            words.map(|(word, _)| word).filter(is_name).map(str::to_owned).collect();

        // `info print` downloads the source, and the others those of dependencies, to read their outputs.
        let downloads =
            commands.iter().any(|word| matches!(&**word, "print" | "render" | "validate"));
        Self {
            start_dir,
            units,
            may_download: units != UnitSelection::None || downloads,
            commands,
            evaluates: evaluates.unwrap_or(false),
            replaces_source: options.replaces_source(environment),
            options,
        }
    }

    /// Whether the command may be for the unit in `dir`, and Terragrunt does not just read its outputs.
    pub(super) fn covers(&self, dir: &Path) -> bool {
        self.has_discovery() || (self.units == UnitSelection::One && dir == self.start_dir)
    }

    /// Whether Terragrunt may first read the units, to find those that it needs.
    pub(super) fn has_discovery(&self) -> bool {
        matches!(self.units, UnitSelection::OneOrAll | UnitSelection::All)
    }

    pub(super) fn generates_stacks(&self) -> bool {
        self.has_discovery() || self.units == UnitSelection::Templates
    }

    /// Whether the call exists to run the tool, unlike `stack generate`.
    pub(super) fn runs_units(&self) -> bool {
        self.has_discovery() || self.units == UnitSelection::One
    }

    /// Whether the call may well end without running the tool. With a filter, only Terragrunt's own
    /// binary counts, since a version manager may put another tool first on `PATH`. A wrapper in
    /// `--tf-path` may have run the tool without a shim.
    pub(super) fn may_skip_tool(&self, is_own_binary: bool, environment: &Environment) -> bool {
        let tool = self.options.get("tf-path", environment);
        if tool.is_some_and(|tool| ToolProgram::parse(Path::new(tool)).is_none()) {
            return false;
        }

        let mut filters = ["filter", "filter-affected"].into_iter();
        matches!(self.commands.first().map(String::as_str), Some("backend" | "exec"))
            || (is_own_binary && filters.any(|name| self.options.is_on(name, environment)))
    }

    /// Its start, and the units and stacks that it covers below that. Blocks the thread.
    pub fn dirs(&self) -> Vec<PathBuf> {
        let start = self.start_dir.clone();
        if self.generates_stacks() { units_below(start) } else { vec![start] }
    }

    /// Fails if Terragrunt would run a real tool that the `terraform_binary` of a unit names. No shim
    /// would see that unit. Blocks the thread.
    pub(super) fn refuse_unit_programs(&self, environment: &Environment) -> Result<(), Diagnostic> {
        if self.options.get("tf-path", environment).is_some() || !self.runs_units() {
            return Ok(());
        }

        let bypasses_shims = |dir: &PathBuf| {
            let name = predict_download(dir, environment).program?;
            let program = NamedProgram::find(Path::new(&*name), dir, environment);
            (program != NamedProgram::Covered).then(|| dir.clone())
        };
        let Some(unit) = parallel_map(&self.dirs(), bypasses_shims).into_iter().flatten().next()
        else {
            return Ok(());
        };

        // The value is not printed, because it may come from any variable (promise 5).
        let message = format!(
            "`terraform_binary` of the unit `{}` leads past the shims, so nothing would be checked",
            unit.user_display()
        );
        Err(ErrorKind::Usage
            .error(message)
            .hint("set `TG_TF_PATH` to the same value; `exec` can redirect that variable")
            .hint("or write only `terraform` or `tofu` there, and put its directory on `PATH`"))
    }
}

/// The file of `program` if that is Terragrunt itself, and no script or version manager.
pub(super) fn own_binary(program: &Path, environment: &Environment) -> Option<PathBuf> {
    let is_searched = program.is_absolute() || program.parent() == Some(Path::new(""));
    let file = fs::canonicalize(ToolSearchPath::new(environment).find(program)?).ok()?;
    (is_searched && is_terragrunt(&file) && is_large_binary(&file)).then_some(file)
}

/// Where the user's own command begins in the `args` of `terragrunt exec`.
pub(super) fn find_exec_command(args: &[OsString]) -> Option<usize> {
    let (own, passed_on) = split_args(args);
    let has = |command: &str| own.iter().any(|arg| arg == command);
    (has("exec") && !has("run") && passed_on.len() > 1).then_some(own.len() + 1)
}

/// What Terragrunt will do with the unit in `dir`. Blocks the thread.
pub(super) fn predict_download(dir: &Path, environment: &Environment) -> UnitDownload {
    RootModule::unit_in(dir, environment)
        .predict_download(&UnitEnvironment::unrestricted(environment))
}
