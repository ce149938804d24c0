//! Detects whether a root module is for `terraform` or `tofu`, if the user does not specify it.
//!
//! It checks these kinds of hints in order: a `*.tofu` file without a `*.tf` file of its name, the
//! lock file, other configuration that only one tool reads, a Terragrunt unit's `terraform_binary`,
//! version files such as `.opentofu-version`, `TG_TF_PATH`, the CLI configuration, and the installed
//! programs. If hints of one kind disagree, the next kind decides.
//!
//! The repository may be untrusted, so only [`ToolChoiceOrigin::User`] lets module sources use
//! values from the environment (promise 5).

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use provender_foundation::address::{Hostname, Tool};
use provender_foundation::diagnostic::{Diagnostic, UserDisplay, shell, warning};
use provender_foundation::fs::{self, ReadRoot};
use provender_foundation::hcl::MAX_HCL_BYTES;
use provender_foundation::text;
use provender_settings::{
    Environment, ProjectSettings, environment, find_repository_root, tofu_only_config_file,
};

use crate::lockfile::{LOCK_FILE_NAME, parse_header_tool};
use crate::scan;
use crate::terragrunt::{UnitEnvironment, UnitReader, stack_lock_dir, unit_file};

/// The maximum size of files that select tool versions.
const MAX_VERSION_FILE_BYTES: u64 = 1 << 16;

/// The tool whose rules apply to a root module, and who chose it.
///
/// A run starts with the user's choice or with [`Self::detect_on_machine`], and refines it with
/// [`Self::for_root_module`]. The user's choice is never overridden. The origin matters for
/// security: a tool that an untrusted repository has selected does not unlock environment variables
/// for module sources.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ToolChoice {
    pub tool: Tool,
    pub chosen_by: ToolChoiceOrigin,
    /// The option, variable or file that has decided, worded to follow "because of".
    pub cause: Arc<str>,
}

/// Where the choice of the tool comes from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ToolChoiceOrigin {
    /// The user, with `--tool`, `PROVENDER_TOOL` or the program that `exec` runs.
    User,
    /// `tool` in the project file, which may be untrusted.
    ProjectFile,
    /// The tool was detected from files in the repository or from the setup of this machine.
    Hints,
    /// Nothing indicates a tool, so the default applies.
    Default,
}

/// Terraform, for a run in which nothing indicates a tool.
impl Default for ToolChoice {
    fn default() -> Self {
        let cause = "the lack of other hints".into();
        Self { tool: Tool::default(), chosen_by: ToolChoiceOrigin::Default, cause }
    }
}

impl ToolChoice {
    /// The user's choice with `--tool`.
    pub fn explicit(tool: Tool) -> Self {
        Self::from_user(tool, "`--tool`")
    }

    /// The user's choice by other means, which `cause` names.
    pub fn from_user(tool: Tool, cause: &str) -> Self {
        Self { tool, chosen_by: ToolChoiceOrigin::User, cause: cause.into() }
    }

    /// The choice of the project file at `path`.
    pub fn from_project_file(tool: Tool, path: &Path) -> Self {
        tracing::debug!("using `{tool}` because of `{}`", path.display());
        let cause = format!("`{}`", path.user_display()).into();
        Self { tool, chosen_by: ToolChoiceOrigin::ProjectFile, cause }
    }

    /// Says with `-v` what has decided, unless that is the user or the default.
    pub fn log_cause(&self) {
        if matches!(self.chosen_by, ToolChoiceOrigin::ProjectFile | ToolChoiceOrigin::Hints) {
            tracing::info!("using `{}` because of {}", self.tool, self.cause);
        }
    }

    /// Whether the user or a project file has named the tool. Otherwise it is a guess.
    pub fn is_named(&self) -> bool {
        match self.chosen_by {
            ToolChoiceOrigin::User | ToolChoiceOrigin::ProjectFile => true,
            ToolChoiceOrigin::Hints | ToolChoiceOrigin::Default => false,
        }
    }

    /// The tool that the project files of a directory name, unless the user has chosen one.
    #[must_use]
    pub fn with_project(&self, project: &ProjectSettings) -> Self {
        match (self.chosen_by, project.tool()) {
            (ToolChoiceOrigin::User, _) | (_, None) => self.clone(),
            (ToolChoiceOrigin::ProjectFile, Some((tool, _))) if tool == self.tool => self.clone(),
            (_, Some((tool, path))) => Self::from_project_file(tool, path),
        }
    }

    /// Detects the tool from `TG_TF_PATH`, the CLI configuration, or else the programs in `PATH`.
    pub fn detect_on_machine(environment: &Environment, home: Option<&Path>) -> Self {
        let settings = tofu_only_config_file(environment, home)
            .map(|file| ToolIndicators::from([(Tool::Tofu, file.display().to_string())]));
        let program = environment
            .first_non_empty(&[environment::TG_TF_PATH, environment::TERRAGRUNT_TFPATH])
            .and_then(|(name, path)| program_hints(path, name));

        let hints = program.or(settings).unwrap_or_else(|| installed_program_hints(environment));
        Self::from_hints(hints, "default").unwrap_or_default()
    }

    /// The choice for the root module in `dir`, if its repository has hints at a tool.
    pub fn detect_in_repository(dir: &Path) -> Option<Self> {
        let detectors = [
            unpaired_file_hints,
            lock_file_hints,
            configuration_hints,
            unit_hints,
            version_file_hints,
        ];
        let subject = format!("`{}`", dir.display());
        detectors.iter().find_map(|hints| Self::from_hints(hints(dir), &subject))
    }

    /// The choice for the root module in `dir`. This choice is kept if the user or the project file
    /// made it, or if the repository has no hints at a tool.
    #[must_use]
    pub fn for_root_module(self, dir: &Path) -> Self {
        if self.is_named() {
            return self;
        }
        Self::detect_in_repository(dir).unwrap_or_else(|| self.without_hints_in(dir))
    }

    /// The choice for a root module whose repository has no hints. Terragrunt's default is `tofu`.
    pub(super) fn without_hints_in(&self, dir: &Path) -> Self {
        let is_default_unit =
            self.chosen_by == ToolChoiceOrigin::Default && unit_file(dir).is_some();
        let tool = if is_default_unit { Tool::Tofu } else { self.tool };
        Self { tool, ..self.clone() }
    }

    /// A note that the tool is only assumed. `None` if it was chosen or detected, or if `host` is
    /// not the tool's default registry.
    pub fn default_tool_warning(&self, host: &Hostname) -> Option<Diagnostic> {
        let is_default_host = host.for_comparison() == self.tool.default_host();
        if !is_default_host || self.chosen_by != ToolChoiceOrigin::Default {
            return None;
        }

        let other = self.tool.other();
        Some(warning!("assuming `{}`", self.tool).hint(format!(
            "for `{other}`, use {} or set {}",
            shell::option("--tool", other),
            shell::variable("PROVENDER_TOOL", other)
        )))
    }

    /// The tool that all `hints` indicate.
    fn from_hints(mut hints: ToolIndicators, subject: &str) -> Option<Self> {
        let is_unanimous = hints.len() == 1;
        if !is_unanimous {
            return None;
        }

        let (tool, hint) = hints.pop_first()?;
        tracing::debug!("{subject}: using `{tool}` because of `{hint}`");
        Some(Self { tool, chosen_by: ToolChoiceOrigin::Hints, cause: format!("`{hint}`").into() })
    }
}

/// The tools that one kind of evidence points to, each with the file or setting to name.
type ToolIndicators = BTreeMap<Tool, String>;

/// The hint of a `setting` whose value is the name or path of a program.
fn program_hints(program: &str, setting: &str) -> Option<ToolIndicators> {
    let name = Path::new(program).file_stem()?;
    let tool = Tool::ALL.into_iter().find(|tool| *name == *tool.to_string())?;
    Some([(tool, setting.to_owned())].into())
}

/// A `*.tofu` file that replaces no `*.tf` file. It comes before the lock file, because a run for
/// Terraform would drop the entries of everything that this file requires.
fn unpaired_file_hints(dir: &Path) -> ToolIndicators {
    scan::find_unpaired_tofu_file(dir).map(|name| (Tool::Tofu, name)).into_iter().collect()
}

/// Files, blocks and arguments that only one tool reads. Called modules are ignored, because they
/// may support both.
fn configuration_hints(dir: &Path) -> ToolIndicators {
    scan::find_tool_hints(dir).into_iter().collect()
}

fn lock_file_hints(dir: &Path) -> ToolIndicators {
    let read = |dir: &Path| fs::read_capped(&dir.join(LOCK_FILE_NAME), MAX_HCL_BYTES).ok();
    let kept = || stack_lock_dir(dir).and_then(|dir| read(dir.unchecked()));
    let Some(bytes) = read(dir).or_else(kept) else {
        return ToolIndicators::default();
    };

    let text = text::decode(&bytes);
    let is_mentioned = |tool: &Tool| text.contains(&format!("\"{}/", tool.default_host()));
    let tools = match parse_header_tool(&text) {
        Some(tool) => vec![tool],
        None => Tool::ALL.into_iter().filter(is_mentioned).collect(),
    };
    tools.into_iter().map(|tool| (tool, LOCK_FILE_NAME.to_owned())).collect()
}

/// The program that a Terragrunt unit runs.
fn unit_hints(dir: &Path) -> ToolIndicators {
    if unit_file(dir).is_none() {
        return ToolIndicators::default();
    }

    let top = find_repository_root(dir, None);
    let repository = ReadRoot::for_checkout(top.as_deref().unwrap_or(dir));
    let download = UnitReader::new(dir, &repository, &UnitEnvironment::default()).read_download();
    let hints = download.program.and_then(|program| program_hints(&program, "terraform_binary"));
    hints.unwrap_or_default()
}

/// Files that select tool versions, from the nearest directory that has any, up to the root of the
/// repository.
fn version_file_hints(dir: &Path) -> ToolIndicators {
    let top = find_repository_root(dir, None);
    let dir = fs::canonicalize(dir).unwrap_or_else(|_| dir.to_owned());
    let top = top.unwrap_or_else(|| dir.clone());

    let ancestors = dir.ancestors().take_while(|dir| dir.starts_with(&top));
    let mut hints = ancestors.map(version_file_hints_in_dir);
    hints.find(|hints| !hints.is_empty()).unwrap_or_default()
}

fn version_file_hints_in_dir(dir: &Path) -> ToolIndicators {
    let dedicated = [(Tool::Terraform, ".terraform-version"), (Tool::Tofu, ".opentofu-version")];
    let dedicated = dedicated.into_iter().filter(|(_, name)| dir.join(name).is_file());

    let shared = [".tool-versions", "mise.toml", ".mise.toml"];
    let shared = shared.into_iter().flat_map(|name| {
        let bytes = fs::read_capped(&dir.join(name), MAX_VERSION_FILE_BYTES).unwrap_or_default();
        let tools: Vec<Tool> =
            text::lines(&text::decode(&bytes)).filter_map(parse_tool_line).collect();
        tools.into_iter().map(move |tool| (tool, name))
    });

    let hints = dedicated.chain(shared);
    hints.map(|(tool, name)| (tool, name.to_owned())).collect()
}

/// The tool whose version a line selects, e.g. `opentofu 1.9.0` or `"aqua:hashicorp/terraform" =
/// "1.9"`.
fn parse_tool_line(line: &str) -> Option<Tool> {
    let line = line.trim_start_matches([' ', '[', '"']);
    let name = line.split(|c: char| c.is_whitespace() || "=\"]".contains(c)).next()?;
    let name = name.strip_prefix("tools.").unwrap_or(name);

    match name.rsplit([':', '/']).next()? {
        "terraform" => Some(Tool::Terraform),
        "opentofu" => Some(Tool::Tofu),
        _ => None,
    }
}

/// The tools that are installed in `PATH`.
fn installed_program_hints(environment: &Environment) -> ToolIndicators {
    let program = |tool: Tool| {
        Some((tool, environment.find_program(&tool.to_string())?.display().to_string()))
    };
    Tool::ALL.into_iter().filter_map(program).collect()
}

#[cfg(test)]
mod tests {
    use std::env;

    use super::*;

    const LOCK: &str = LOCK_FILE_NAME;

    fn detect(files: &[(&str, &str)]) -> Option<Tool> {
        let dir = tempfile::tempdir().unwrap();
        for (name, text) in [(".git/HEAD", ""), ("root/readme", "")].iter().chain(files) {
            let file = dir.path().join(name);
            std::fs::create_dir_all(file.parent().unwrap()).unwrap();
            std::fs::write(file, text).unwrap();
        }

        let choice = ToolChoice::detect_in_repository(&dir.path().join("root"))?;
        Some(choice.tool)
    }

    #[test]
    fn tool_is_detected_from_the_repository() {
        let terraform = "# This file is maintained automatically by \"terraform init\".\n";
        let tofu = "# This file is maintained automatically by \"tofu init\".\n";
        let entry = "provider \"registry.opentofu.org/hashicorp/null\" {}\n";
        let by_terraform = format!("{terraform}{entry}");
        let lock = format!("root/{LOCK}");
        let lock = lock.as_str();
        let unit = ("root/terragrunt.hcl", "include {\n path = \"../a.hcl\"\n}\n");

        for (files, expected) in [
            (vec![], None),
            (vec![unit, ("a.hcl", "terraform_binary = \"/bin/tofu\"")], Some(Tool::Tofu)),
            (vec![unit, ("a.hcl", "terraform_binary = \"wrapper\"")], None),
            (vec![("root/main.tofu", "")], Some(Tool::Tofu)),
            (vec![("root/.hidden.tofu", "")], None),
            (vec![("root/tests/a.tofutest.hcl", "")], Some(Tool::Tofu)),
            (vec![("root/main.tofu", ""), (lock, terraform)], Some(Tool::Tofu)),
            (vec![("root/main.tofu.json", ""), (lock, terraform)], Some(Tool::Tofu)),
            (vec![("root/a.tofu", ""), ("root/a.tf", "")], Some(Tool::Tofu)),
            (
                vec![("root/a.tofu", ""), ("root/a.tf", ""), (lock, terraform)],
                Some(Tool::Terraform),
            ),
            (vec![("root/a.tofutest.hcl", ""), (lock, terraform)], Some(Tool::Terraform)),
            (vec![("root/a.tf", "language {}"), (lock, terraform)], Some(Tool::Terraform)),
            (vec![("root/a.tf", "terraform {\n cloud {}\n}"), (lock, tofu)], Some(Tool::Tofu)),
            (vec![(lock, tofu)], Some(Tool::Tofu)),
            (vec![(lock, entry)], Some(Tool::Tofu)),
            (vec![(lock, &by_terraform)], Some(Tool::Terraform)),
            (vec![("root/.opentofu-version", "1.9.0")], Some(Tool::Tofu)),
            (vec![(".opentofu-version", "1.9.0")], Some(Tool::Tofu)),
            (vec![(".tool-versions", "nodejs 20\nopentofu 1.9.0\n")], Some(Tool::Tofu)),
            (
                vec![("mise.toml", "[tools]\n\"aqua:hashicorp/terraform\" = \"1\"\n")],
                Some(Tool::Terraform),
            ),
            (vec![("mise.toml", "[tasks.terraform]\nrun = \"x\"\n")], None),
            (vec![(".opentofu-version", ""), (".terraform-version", "")], None),
            (
                vec![(".opentofu-version", ""), ("root/.terraform-version", "")],
                Some(Tool::Terraform),
            ),
            (vec![(lock, terraform), (".opentofu-version", "")], Some(Tool::Terraform)),
        ] {
            assert_eq!(detect(&files), expected, "{files:?}");
        }
    }

    #[test]
    fn tool_is_detected_from_config_files_and_installed_programs() {
        let dir = tempfile::tempdir().unwrap();
        let home = dir.path();
        let path = |name: &str| home.join(name).display().to_string();
        let detect_with_path = |programs: &str| {
            let pairs = [("HOME", home.display().to_string()), ("PATH", path(programs))];
            let pairs = pairs.map(|(name, value)| (name.to_owned(), value));
            ToolChoice::detect_on_machine(&pairs.into_iter().collect(), None)
        };

        for (programs, names) in [("one", vec!["tofu"]), ("both", vec!["tofu", "terraform"])] {
            std::fs::create_dir(home.join(programs)).unwrap();
            for name in names {
                let name = format!("{name}{}", env::consts::EXE_SUFFIX);
                std::fs::write(home.join(programs).join(name), "").unwrap();
            }
        }

        assert_eq!(detect_with_path("one").tool, Tool::Tofu);
        assert_eq!(detect_with_path("none").chosen_by, ToolChoiceOrigin::Default);
        let both = detect_with_path("both");
        assert_eq!((both.tool, both.chosen_by), (Tool::Terraform, ToolChoiceOrigin::Default));

        let settings = if cfg!(windows) { return } else { ".tofurc" };
        std::fs::write(home.join(settings), "").unwrap();
        let choice = detect_with_path("both");
        assert_eq!((choice.tool, choice.chosen_by), (Tool::Tofu, ToolChoiceOrigin::Hints));
    }

    #[test]
    fn tool_is_detected_from_the_program_of_terragrunt() {
        for (current, former, tool) in [
            ("/opt/bin/tofu", "", Tool::Tofu),
            ("", "/opt/bin/tofu", Tool::Tofu),
            ("terraform", "tofu", Tool::Terraform),
        ] {
            let variables = [("TG_TF_PATH", current), ("TERRAGRUNT_TFPATH", former)];
            let variables = variables.map(|(name, value)| (name.to_owned(), value.to_owned()));

            let choice = ToolChoice::detect_on_machine(&variables.into_iter().collect(), None);
            assert_eq!((choice.tool, choice.chosen_by), (tool, ToolChoiceOrigin::Hints));
        }
    }
}
