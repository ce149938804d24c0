//! Chooses the tool for a root module if the user does not specify it.
//!
//! It looks for signs of one kind after the other, from files that only one tool reads to the
//! programs installed on this machine. If signs of one kind disagree, the next kind decides. The
//! repository may be untrusted, so a choice based on its signs never sends or reads anything that
//! the rules of the other tool would not ([`ChosenBy::User`]).

use std::collections::BTreeMap;
use std::path::Path;

use crate::address::{Hostname, Tool};
use crate::config::checkout::repository;
use crate::config::cli_config::tofu_settings;
use crate::config::{Environment, scan};
use crate::disk;
use crate::document::MAX_HCL_BYTES;
use crate::document::lock_file::{LOCK_FILE_NAME, tool_of_header};

/// The maximum size of files that select tool versions.
const MAX_VERSION_FILE_BYTES: u64 = 1 << 16;

/// The tool whose rules apply.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ToolChoice {
    pub tool: Tool,
    pub by: ChosenBy,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ChosenBy {
    /// The user, with `--tool` or `PROVENDER_TOOL`.
    User,
    /// `tool` in the project file, which a stranger may have written.
    ProjectFile,
    /// Signs in the repository or on this machine.
    Signs,
    /// There were no signs, so it is the default.
    Default,
}

impl ToolChoice {
    /// The user's choice.
    pub fn named(tool: Tool) -> Self {
        let by = ChosenBy::User;
        Self { tool, by }
    }

    /// The choice of the project file at `path`.
    pub fn of_project_file(tool: Tool, path: &Path) -> Self {
        tracing::info!("using `{tool}` because of `{}`", path.display());
        Self { tool, by: ChosenBy::ProjectFile }
    }

    /// The choice for everything that no repository decides.
    pub fn of_machine(environment: &Environment, home: Option<&Path>) -> Self {
        let settings = tofu_settings(environment, home).map(|file| Signs::of(Tool::Tofu, &file));
        let signs = settings.unwrap_or_else(|| programs(environment));
        Self::by_signs(signs, "default")
            .unwrap_or(Self { tool: Tool::default(), by: ChosenBy::Default })
    }

    /// The choice for the root module in `dir`, if its repository has signs of a tool.
    pub fn of_repository(dir: &Path) -> Option<Self> {
        let kinds = [signs_in_configuration, signs_in_lock_file, version_files];
        let place = format!("`{}`", dir.display());
        kinds.iter().find_map(|signs| Self::by_signs(signs(dir), &place))
    }

    /// The choice for the root module in `dir`. This choice is kept if the user or the project file
    /// made it, or if the repository has no signs of a tool.
    #[must_use]
    pub fn in_root_module(self, dir: &Path) -> Self {
        match self.by {
            ChosenBy::User | ChosenBy::ProjectFile => self,
            ChosenBy::Signs | ChosenBy::Default => Self::of_repository(dir).unwrap_or(self),
        }
    }

    /// A note for the user if a provider or module on `host` is needed, the tool makes a difference
    /// there, and it is only a default.
    pub fn assumption(self, host: &Hostname) -> Option<String> {
        let other = self.tool.other();
        let matters = host.for_comparison() == self.tool.default_host();
        (matters && self.by == ChosenBy::Default).then(|| {
            format!(
                "assuming `{}`; for `{other}`, use `--tool {other}` or set `PROVENDER_TOOL={other}`",
                self.tool
            )
        })
    }

    fn by_signs(signs: Signs, place: &str) -> Option<Self> {
        let (tool, sign) = signs.agreed()?;
        tracing::info!("{place}: using `{tool}` because of `{sign}`");
        let by = ChosenBy::Signs;
        Some(Self { tool, by })
    }
}

/// Signs of one kind, with one example for each tool.
#[derive(Debug, Default)]
struct Signs(BTreeMap<Tool, String>);

impl Signs {
    fn of(tool: Tool, file: &Path) -> Self {
        Self(BTreeMap::from([(tool, file.display().to_string())]))
    }

    /// The tool that all signs indicate.
    fn agreed(mut self) -> Option<(Tool, String)> {
        let first = self.0.pop_first()?;
        self.0.is_empty().then_some(first)
    }
}

impl FromIterator<(Tool, String)> for Signs {
    fn from_iter<I: IntoIterator<Item = (Tool, String)>>(signs: I) -> Self {
        Self(signs.into_iter().collect())
    }
}

/// Files, blocks and arguments that only one tool reads. Called modules are ignored, because they
/// may support both.
fn signs_in_configuration(dir: &Path) -> Signs {
    scan::signs_of_tools(dir).into_iter().collect()
}

fn signs_in_lock_file(dir: &Path) -> Signs {
    let Ok(bytes) = disk::read_capped(&dir.join(LOCK_FILE_NAME), MAX_HCL_BYTES) else {
        return Signs::default();
    };
    let text = String::from_utf8_lossy(&bytes);
    let names = |tool: &Tool| text.contains(&format!("\"{}/", tool.default_host()));
    let tools = match tool_of_header(&text) {
        Some(tool) => vec![tool],
        None => Tool::ALL.into_iter().filter(names).collect(),
    };
    let sign = |tool| (tool, LOCK_FILE_NAME.to_owned());
    tools.into_iter().map(sign).collect()
}

/// Files that select tool versions, from the nearest directory that has any, up to the root of the
/// repository.
fn version_files(dir: &Path) -> Signs {
    let top = repository(dir, None);
    let dir = dir.canonicalize().unwrap_or_else(|_| dir.to_owned());
    let top = top.unwrap_or_else(|| dir.clone());
    let above = dir.ancestors().take_while(|dir| dir.starts_with(&top));
    let mut signs = above.map(version_files_in);
    signs.find(|signs| !signs.0.is_empty()).unwrap_or_default()
}

fn version_files_in(dir: &Path) -> Signs {
    let own = [(Tool::Terraform, ".terraform-version"), (Tool::Tofu, ".opentofu-version")];
    let own = own.into_iter().filter(|(_, name)| dir.join(name).is_file());
    let shared = [".tool-versions", "mise.toml", ".mise.toml"];
    let shared = shared.into_iter().flat_map(|name| {
        let bytes = disk::read_capped(&dir.join(name), MAX_VERSION_FILE_BYTES);
        let text = String::from_utf8(bytes.unwrap_or_default()).unwrap_or_default();
        let tools: Vec<Tool> = text.lines().filter_map(tool_of_line).collect();
        tools.into_iter().map(move |tool| (tool, name))
    });
    let signs = own.chain(shared);
    signs.map(|(tool, name)| (tool, name.to_owned())).collect()
}

/// The tool whose version a line selects, e.g. `opentofu 1.9.0` or `"aqua:hashicorp/terraform" =
/// "1.9"`.
fn tool_of_line(line: &str) -> Option<Tool> {
    let line = line.trim_start_matches([' ', '[', '"']);
    let end = |c: char| c.is_whitespace() || "=\"]".contains(c);
    let name = line.split(end).next()?;
    let name = name.strip_prefix("tools.").unwrap_or(name);
    match name.rsplit([':', '/']).next()? {
        "terraform" => Some(Tool::Terraform),
        "opentofu" => Some(Tool::Tofu),
        _ => None,
    }
}

/// The installed programs.
fn programs(environment: &Environment) -> Signs {
    let program =
        |tool: Tool| Some((tool, environment.program(&tool.to_string())?.display().to_string()));
    Tool::ALL.into_iter().filter_map(program).collect()
}

#[cfg(test)]
mod tests {
    use std::env;

    use super::*;

    const LOCK: &str = LOCK_FILE_NAME;

    fn found(files: &[(&str, &str)]) -> Option<Tool> {
        let dir = tempfile::tempdir().unwrap();
        for (name, text) in [(".git/HEAD", ""), ("root/readme", "")].iter().chain(files) {
            let file = dir.path().join(name);
            std::fs::create_dir_all(file.parent().unwrap()).unwrap();
            std::fs::write(file, text).unwrap();
        }
        let choice = ToolChoice::of_repository(&dir.path().join("root"))?;
        Some(choice.tool)
    }

    #[test]
    fn repositories_say_which_tool_they_are_for() {
        let terraform = "# This file is maintained automatically by \"terraform init\".\n";
        let tofu = "# This file is maintained automatically by \"tofu init\".\n";
        let entry = "provider \"registry.opentofu.org/hashicorp/null\" {}\n";
        let by_terraform = format!("{terraform}{entry}");
        let lock = format!("root/{LOCK}");
        let lock = lock.as_str();
        for (files, expected) in [
            (vec![], None),
            (vec![("root/main.tofu", "")], Some(Tool::Tofu)),
            (vec![("root/.hidden.tofu", "")], None),
            (vec![("root/tests/a.tofutest.hcl", "")], Some(Tool::Tofu)),
            (vec![("root/main.tofu", ""), (lock, terraform)], Some(Tool::Tofu)),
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
            assert_eq!(found(&files), expected, "{files:?}");
        }
    }

    #[test]
    fn the_machine_decides_by_settings_and_programs() {
        let dir = tempfile::tempdir().unwrap();
        let home = dir.path();
        let path = |name: &str| home.join(name).display().to_string();
        let by_machine = |programs: &str| {
            let pairs = [("HOME", home.display().to_string()), ("PATH", path(programs))];
            let pairs = pairs.map(|(name, value)| (name.to_owned(), value));
            ToolChoice::of_machine(&pairs.into_iter().collect(), None)
        };
        for (programs, names) in [("one", vec!["tofu"]), ("both", vec!["tofu", "terraform"])] {
            std::fs::create_dir(home.join(programs)).unwrap();
            for name in names {
                let name = format!("{name}{}", env::consts::EXE_SUFFIX);
                std::fs::write(home.join(programs).join(name), "").unwrap();
            }
        }
        assert_eq!(by_machine("one").tool, Tool::Tofu);
        assert_eq!(by_machine("none").by, ChosenBy::Default);
        let both = by_machine("both");
        assert_eq!((both.tool, both.by), (Tool::Terraform, ChosenBy::Default));
        let settings = if cfg!(windows) { return } else { ".tofurc" };
        std::fs::write(home.join(settings), "").unwrap();
        let choice = by_machine("both");
        assert_eq!((choice.tool, choice.by), (Tool::Tofu, ChosenBy::Signs));
    }
}
