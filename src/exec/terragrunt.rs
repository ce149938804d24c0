//! What `exec` reads from Terragrunt's command line, and checks before Terragrunt starts.
//!
//! Terragrunt tells the tool nothing about its options. So `exec` reads them itself, and has a shim
//! named `terragrunt` for the calls of a script.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use provender_configuration::{
    GENERATED_UNITS_DIR, RootModule, ToolChoice, UnitDownload, UnitEnvironment, has_stack_file,
    has_unit_file,
};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay};
use provender_foundation::fs::{self, WalkLimits};
use provender_foundation::task::parallel_map;
use provender_settings::{Environment, environment};

use crate::files::NamedProgram;
use crate::tool_call::NON_EVALUATING_COMMANDS;
use crate::unit_gate::{COMMAND_VARIABLES, NO_DISCOVERY_OPTION};

/// The options that name the tool. Each list has the former names, too.
pub(super) const TOOL_OPTIONS: [&str; 2] = ["tf-path", "terragrunt-tfpath"];
const WORKING_DIR_OPTIONS: [&str; 2] = ["working-dir", "terragrunt-working-dir"];
pub(super) const AUTH_OPTIONS: [&str; 2] = ["auth-provider-cmd", "terragrunt-auth-provider-cmd"];
const SOURCE_UPDATE_OPTIONS: [&str; 2] = ["source-update", "terragrunt-source-update"];
pub(super) const PROVIDER_CACHE_OPTIONS: [&str; 2] =
    ["provider-cache", "terragrunt-provider-cache"];

/// The options and variables that give a unit another source than its `terragrunt.hcl` has.
const SOURCE_OPTIONS: [&str; 4] =
    ["source", "source-map", "terragrunt-source", "terragrunt-source-map"];
const SOURCE_VARIABLES: [&str; 4] =
    ["TG_SOURCE", "TG_SOURCE_MAP", "TERRAGRUNT_SOURCE", "TERRAGRUNT_SOURCE_MAP"];

/// Those that name another file than `terragrunt.hcl`.
const CONFIG_OPTIONS: [&str; 2] = ["config", "terragrunt-config"];
const CONFIG_VARIABLES: [&str; 2] = ["TG_CONFIG", "TERRAGRUNT_CONFIG"];

/// The commands that install and plan nothing.
const COMMANDS_WITHOUT_PACKAGES: &[&str] = &[
    "catalog", "dag", "fd", "find", "fmt", "hcl", "hclfmt", "help", "info", "list", "ls", "render",
    "scaffold", "version",
];

/// The commands that a shim refuses in a unit whose source is denied.
const EVALUATING_COMMANDS: &[&str] =
    &["apply", "console", "destroy", "import", "init", "plan", "refresh", "test", "validate"];

/// The options of Terragrunt that a shim has to know.
#[derive(Default, Clone, Deserialize, Serialize)]
pub(super) struct TerragruntOptions {
    working_dir: Option<String>,
    tool: Option<String>,
    auth_command: Option<String>,
    replaces_source: bool,
    names_config: bool,
    /// The options without a value that are given, among those that matter.
    switches: Vec<String>,
}

impl TerragruntOptions {
    /// Reads the arguments of Terragrunt, or of a program that may pass them on to it.
    pub(super) fn parse(args: &[OsString]) -> Self {
        let words: Vec<&str> = args.iter().filter_map(|arg| arg.to_str()).collect();
        let value = |names: &[&str]| {
            let is_match = |word: &&str| option_name(word).is_some_and(|own| names.contains(&own));
            let index = words.iter().rposition(is_match)?;
            let inline = words[index].split_once('=').map(|(_, value)| value);
            inline.or(words.get(index + 1).copied()).filter(|value| !value.is_empty())
        };

        let names = words
            .iter()
            .filter(|word| !word.ends_with("=false"))
            .filter_map(|word| option_name(word));
        let switches = names
            .filter(|name| SOURCE_UPDATE_OPTIONS.contains(name) || *name == NO_DISCOVERY_OPTION);

        Self {
            switches: switches.map(str::to_owned).collect(),
            working_dir: value(&WORKING_DIR_OPTIONS).map(str::to_owned),
            tool: value(&TOOL_OPTIONS).map(str::to_owned),
            auth_command: value(&AUTH_OPTIONS).map(str::to_owned),
            replaces_source: value(&SOURCE_OPTIONS).is_some(),
            names_config: value(&CONFIG_OPTIONS).is_some(),
        }
    }

    /// The directory in which Terragrunt starts, if it is called in `dir`.
    pub(super) fn start_dir(&self, dir: &Path, environment: &Environment) -> PathBuf {
        let variable = environment
            .first_non_empty(&[environment::TG_WORKING_DIR, environment::TERRAGRUNT_WORKING_DIR]);
        let working_dir = self.working_dir.as_deref().or(variable.map(|(_, dir)| dir));

        fs::normalize_path(&dir.join(working_dir.unwrap_or(".")))
    }

    /// The tool that an option or a variable names. Either overrides `terraform_binary`.
    pub(super) fn tool<'o>(&'o self, environment: &'o Environment) -> Option<&'o str> {
        let variables = [environment::TG_TF_PATH, environment::TERRAGRUNT_TFPATH];
        self.tool.as_deref().or(environment.first_non_empty(&variables).map(|(_, tool)| tool))
    }

    /// The user's command for credentials.
    pub(super) fn auth_command<'o>(&'o self, environment: &'o Environment) -> Option<&'o str> {
        let variable = environment.first_non_empty(&COMMAND_VARIABLES);
        self.auth_command.as_deref().or(variable.map(|(_, command)| command))
    }

    /// Whether Terragrunt does not run that command while it looks for units.
    pub(super) fn skips_discovery_auth(&self, environment: &Environment) -> bool {
        self.has_switch(
            &[NO_DISCOVERY_OPTION],
            environment::TG_NO_DISCOVERY_AUTH_PROVIDER_CMD,
            environment,
        )
    }

    /// Whether Terragrunt deletes each download first.
    pub(super) fn updates_source(&self, environment: &Environment) -> bool {
        self.has_switch(&SOURCE_UPDATE_OPTIONS, "TG_SOURCE_UPDATE", environment)
    }

    fn has_switch(&self, options: &[&str], variable: &str, environment: &Environment) -> bool {
        self.switches.iter().any(|name| options.contains(&&**name))
            || environment.get(variable).is_some_and(|value| value.starts_with(['1', 't', 'T']))
    }

    /// Whether the user has asked for other sources than those of the units.
    pub(super) fn replaces_source(&self, environment: &Environment) -> bool {
        self.replaces_source
            || environment.first_non_empty(&SOURCE_VARIABLES).is_some()
            || self.names_config(environment)
    }

    /// Whether Terragrunt reads another file than a unit's own.
    pub(super) fn names_config(&self, environment: &Environment) -> bool {
        self.names_config || environment.first_non_empty(&CONFIG_VARIABLES).is_some()
    }
}

/// The name in an option such as `--name`, `-name` or `--name=VALUE`.
pub(super) fn option_name(word: &str) -> Option<&str> {
    word.strip_prefix('-')?.trim_start_matches('-').split('=').next()
}

/// The arguments of Terragrunt, without the options of these `names`, which take a value or not.
pub(super) fn without_options(args: &[OsString], names: &[&str], has_value: bool) -> Vec<OsString> {
    // Terragrunt passes the arguments after `--` on to another program.
    let (own, rest) = args.split_at(args.iter().position(|arg| arg == "--").unwrap_or(args.len()));

    let mut kept = Vec::new();
    let mut own = own.iter();
    while let Some(arg) = own.next() {
        let word = arg.to_str().unwrap_or_default();
        if !option_name(word).is_some_and(|name| names.contains(&name)) {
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
    pub(super) options: TerragruntOptions,
    /// Whether an option or a variable names the tool.
    pub(super) names_tool: bool,
    /// Whether the user has asked for other sources than those of the units.
    pub replaces_source: bool,
}

impl TerragruntRun {
    /// The call with `args` in `dir`.
    pub(super) fn new(args: &[OsString], dir: &Path, environment: &Environment) -> Self {
        let options = TerragruntOptions::parse(args);
        let units = UnitSelection::parse(args, environment);

        // `render` and `hcl validate` download the sources of dependencies, to read their outputs.
        let reads_outputs = args.iter().any(|arg| arg == "render" || arg == "validate");
        let args = without_options(args, &WORKING_DIR_OPTIONS, true);
        let is_name = |word: &&str| {
            word.split('-')
                .all(|part| !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_lowercase()))
        };
        Self {
            commands: args
                .iter()
                .filter_map(|arg| arg.to_str())
                .filter(is_name)
                .map(str::to_owned)
                .collect(),
            start_dir: options.start_dir(dir, environment),
            units,
            may_download: units != UnitSelection::None || reads_outputs,
            names_tool: options.tool(environment).is_some(),
            replaces_source: options.replaces_source(environment),
            options,
        }
    }

    /// Whether a shim refuses the command in a unit whose source is denied.
    pub(super) fn evaluates(&self) -> bool {
        let mut names = self.commands.iter().map(String::as_str);
        let is_known = |name: &&str| {
            EVALUATING_COMMANDS.contains(name) || NON_EVALUATING_COMMANDS.contains(name)
        };
        names.find(is_known).is_some_and(|name| EVALUATING_COMMANDS.contains(&name))
    }

    /// Whether the command may be for the unit in `dir`, and Terragrunt does not just read its outputs.
    pub(super) fn covers(&self, dir: &Path) -> bool {
        self.units == UnitSelection::All
            || (self.units == UnitSelection::One && dir == self.start_dir)
    }

    /// Whether Terragrunt first reads the units, to find those that it needs.
    pub(super) fn has_discovery(&self) -> bool {
        self.units == UnitSelection::All
    }

    pub(super) fn generates_stacks(&self) -> bool {
        matches!(self.units, UnitSelection::Templates | UnitSelection::All)
    }

    /// Whether the call exists to run the tool, unlike `stack generate`.
    pub(super) fn runs_units(&self) -> bool {
        matches!(self.units, UnitSelection::One | UnitSelection::All)
    }

    /// Its start, and the units and stacks that it covers below that. Blocks the thread.
    pub fn dirs(&self) -> Vec<PathBuf> {
        let start = self.start_dir.clone();
        if self.generates_stacks() { units_below(start) } else { vec![start] }
    }

    /// Fails if Terragrunt would run a real tool that the `terraform_binary` of a unit names. No shim
    /// would see that unit. Blocks the thread.
    pub(super) fn refuse_unit_programs(&self, environment: &Environment) -> Result<(), Diagnostic> {
        if self.names_tool || !self.runs_units() {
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

/// Where the user's own command begins in the `args` of `terragrunt exec`.
pub(super) fn find_exec_command(args: &[OsString]) -> Option<usize> {
    let separator = args.iter().position(|arg| arg == "--")?;
    let has = |command: &str| args[..separator].iter().any(|arg| arg == command);
    (has("exec") && !has("run")).then_some(separator + 1)
}

/// What Terragrunt will do with the unit in `dir`. Blocks the thread.
pub(super) fn predict_download(dir: &Path, environment: &Environment) -> UnitDownload {
    let variables = UnitEnvironment::unrestricted(environment);
    let unit = RootModule::new(dir, environment, ToolChoice::default());
    unit.with_detected_kind(&variables).predict_download(&variables)
}

/// The units in which a call of Terragrunt may install or plan.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, Serialize)]
pub(super) enum UnitSelection {
    None,
    /// No unit runs, but stacks download the templates of theirs.
    Templates,
    One,
    /// All units in and below the start.
    All,
}

impl UnitSelection {
    fn parse(args: &[OsString], environment: &Environment) -> Self {
        let mut commands = Vec::new();
        let mut is_all = matches!(environment.get("TG_ALL"), Some("1" | "true"));

        let mut words = args.iter().filter_map(|arg| arg.to_str());
        while let Some(word) = words.next() {
            match option_name(word) {
                None => commands.push(word),
                Some("h" | "help") => return Self::None,
                Some("a" | "all" | "filter" | "filter-affected" | "graph") => is_all = true,
                Some(name) if WORKING_DIR_OPTIONS.contains(&name) && !word.contains('=') => {
                    words.next();
                }
                Some(_) => {}
            }
        }

        match commands[..] {
            [] | ["stack", "clean", ..] => Self::None,
            ["stack", "generate", ..] => Self::Templates,
            [command, ..] if COMMANDS_WITHOUT_PACKAGES.contains(&command) => Self::None,
            _ if is_all || commands.iter().any(|word| matches!(*word, "run-all" | "stack")) => {
                Self::All
            }
            _ => Self::One,
        }
    }
}

/// `top`, and the units and stacks below it. Like Terragrunt, skips hidden directories, except those of stacks.
fn units_below(top: PathBuf) -> Vec<PathBuf> {
    let mut entries = fs::walk(&top, WalkLimits::default());
    let mut units = vec![top];

    while let Some(entry) = entries.next() {
        // Terragrunt cannot read such a directory either.
        let Ok(entry) = entry else { continue };

        let name = entry.file_name();
        if name.as_encoded_bytes().starts_with(b".") && name != GENERATED_UNITS_DIR {
            entries.exclude(&entry);
        } else if !entry.file_type().is_file()
            && (has_unit_file(entry.path()) || has_stack_file(entry.path()))
        {
            units.push(entry.path().to_owned());
        }
    }
    units
}

#[cfg(test)]
mod tests {
    use super::*;

    fn args(line: &str) -> Vec<OsString> {
        line.split_whitespace().map(Into::into).collect()
    }

    #[test]
    fn only_its_own_options_replace_a_source() {
        for (line, expected) in [
            ("plan --source ../app", true),
            ("run -source=../app -- plan", true),
            ("plan --terragrunt-source-map a=b", true),
            ("plan --source-update", false),
            ("plan --source=", false),
            ("plan -var source=x", false),
        ] {
            assert_eq!(TerragruntOptions::parse(&args(line)).replaces_source, expected, "{line}");
        }
    }

    #[test]
    fn command_line_selects_the_units() {
        for (line, expected) in [
            ("--version", UnitSelection::None),
            ("hcl fmt", UnitSelection::None),
            ("stack generate", UnitSelection::Templates),
            ("plan --help", UnitSelection::None),
            ("--working-dir catalog plan", UnitSelection::One),
            ("run -- state list", UnitSelection::One),
            ("run --all -- plan", UnitSelection::All),
            ("stack run plan", UnitSelection::All),
        ] {
            let selection = UnitSelection::parse(&args(line), &Environment::default());
            assert_eq!(selection, expected, "{line}");
        }
    }
}
