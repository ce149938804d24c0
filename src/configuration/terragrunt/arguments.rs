//! Terragrunt's command line. Each option `--NAME` also has the variable `TG_NAME`, and the former
//! spellings `--terragrunt-NAME` and `TERRAGRUNT_NAME`.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use provender_foundation::fs::normalize_path;
use provender_settings::Environment;

use crate::init_args::is_false;

/// The options whose values matter.
const KEPT_OPTIONS: [&str; 4] = ["auth-provider-cmd", "config", "tf-path", "working-dir"];
/// Those that select other units than the one at the start.
const FILTER_OPTIONS: [&str; 5] = ["a", "all", "filter", "filter-affected", "graph"];

/// The usual options before a command, with and without a value. Any other may take the next word.
const VALUE_OPTIONS: [&str; 5] = ["experiment", "filter", "log-format", "log-level", "working-dir"];
const SWITCHES: [&str; 6] = ["a", "all", "log-disable", "no-color", "no-tips", "non-interactive"];

/// The commands that install and plan nothing.
const COMMANDS_WITHOUT_PACKAGES: &[&str] = &[
    "catalog", "dag", "fd", "find", "hcl", "hclfmt", "help", "info", "list", "ls", "render",
    "scaffold", "version",
];

/// The options of a call of Terragrunt, by their present names. Most values may be secrets, so they are
/// only `true` or `false`.
#[derive(Default, Clone, Deserialize, Serialize)]
pub struct TerragruntOptions(BTreeMap<String, String>);

impl TerragruntOptions {
    /// Reads the arguments of Terragrunt, or of a program that may pass them on to it.
    pub fn parse(args: &[OsString]) -> Self {
        let words: Vec<&str> = args.iter().filter_map(|arg| arg.to_str()).collect();

        let options = words.iter().enumerate().filter_map(|(index, word)| {
            let name = option_name(word)?;
            let inline = word.split_once('=').map(|(_, value)| value);
            let value = if KEPT_OPTIONS.contains(&name) {
                inline.or(words.get(index + 1).copied())?.to_owned()
            } else {
                inline.is_none_or(|value| !value.is_empty() && !is_false(value)).to_string()
            };

            let is_read = name.starts_with("source") || name.starts_with("no-discovery");
            let is_read = is_read || KEPT_OPTIONS.contains(&name) || FILTER_OPTIONS.contains(&name);
            (is_read && !value.is_empty()).then(|| (name.to_owned(), value))
        });
        Self(options.collect())
    }

    /// The value of the option `name`, or else of its variable.
    pub fn get<'o>(&'o self, name: &str, environment: &'o Environment) -> Option<&'o str> {
        let suffix = name.to_uppercase().replace('-', "_");
        let variables =
            [format!("TG_{suffix}"), format!("TERRAGRUNT_{}", suffix.replace("TF_", "TF"))];

        let variable = variables.iter().find_map(|name| environment.non_empty(name));
        self.0.get(name).map(String::as_str).or(variable)
    }

    pub fn is_on(&self, name: &str, environment: &Environment) -> bool {
        self.get(name, environment).is_some_and(|value| !is_false(value))
    }

    /// The directory in which Terragrunt starts, if it is called in `dir`.
    pub fn start_dir(&self, dir: &Path, environment: &Environment) -> PathBuf {
        normalize_path(&dir.join(self.get("working-dir", environment).unwrap_or(".")))
    }

    /// Whether the user has asked for other sources than those in the units' own files.
    pub fn replaces_source(&self, environment: &Environment) -> bool {
        ["config", "source", "source-map"].iter().any(|name| self.is_on(name, environment))
    }
}

/// The present name of an option such as `--name`, `-name` or `--name=VALUE`.
pub fn option_name(word: &str) -> Option<&str> {
    let name = word.strip_prefix('-')?.trim_start_matches('-').split('=').next()?;
    Some(if name == "terragrunt-tfpath" {
        "tf-path"
    } else {
        name.trim_start_matches("terragrunt-")
    })
}

/// Terragrunt's own arguments, and those from `--` on, which it passes to another program.
pub fn split_args(args: &[OsString]) -> (&[OsString], &[OsString]) {
    args.split_at(args.iter().position(|arg| arg == "--").unwrap_or(args.len()))
}

/// The words of `args` that are no options, and `--help`, each with whether it may be an option's value.
pub fn operands(args: &[OsString]) -> Vec<(&str, bool)> {
    let mut operands = Vec::new();
    let mut may_be_value = false;

    let mut words = args.iter().map(|arg| arg.to_str().unwrap_or_default());
    while let Some(word) = words.next() {
        let name = option_name(word);
        may_be_value = match name {
            Some(name) if word.contains('=') || word == "--" || SWITCHES.contains(&name) => false,
            Some(name) if VALUE_OPTIONS.contains(&name) && !may_be_value => words.next().is_none(),
            Some("h" | "help") | None => {
                operands.push((name.map_or(word, |_| "--help"), may_be_value));
                false
            }
            Some(_) => true,
        };
    }
    operands
}

/// The units in which a call of Terragrunt may install or plan.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, Serialize)]
pub enum UnitSelection {
    None,
    /// No unit runs, but stacks download the templates of theirs.
    Templates,
    One,
    /// It depends on the release and the command, as for a variable.
    OneOrAll,
    /// All units in and below the start.
    All,
}

impl UnitSelection {
    /// Selects fewer units only for a command line that is understood.
    pub fn parse(args: &[OsString], starts_in_unit: bool, environment: &Environment) -> Self {
        let (own, passed_on) = split_args(args);
        let options = TerragruntOptions::parse(own);
        let has_filter =
            |environment| FILTER_OPTIONS.iter().any(|name| options.is_on(name, environment));
        let is_group = |word: &str| matches!(word, "graph" | "stack") || word.ends_with("-all");

        let operands = operands(own);
        let no_variables = Environment::default();
        match operands[..] {
            [] if passed_on.is_empty() => Self::None,
            _ if operands.contains(&("--help", false)) => Self::None,
            [("stack", false), ("clean", false), ..] => Self::None,
            [("stack", false), ("generate", false), ..] => Self::Templates,
            [(command, false), ..] if COMMANDS_WITHOUT_PACKAGES.contains(&command) => Self::None,
            [(command, false), ..] if is_group(command) => Self::All,
            _ if has_filter(&no_variables) => Self::All,
            _ if operands.iter().any(|(word, _)| is_group(word)) => Self::OneOrAll,
            _ if has_filter(environment) || !starts_in_unit => Self::OneOrAll,
            _ => Self::One,
        }
    }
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
            assert_eq!(
                TerragruntOptions::parse(&args(line)).replaces_source(&Environment::default()),
                expected,
                "{line}"
            );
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
            ("--no-color --log-level info hcl fmt", UnitSelection::None),
            ("--log-level info plan", UnitSelection::One),
            ("--new-option find plan", UnitSelection::One),
            ("run --all=0 -- plan --help", UnitSelection::One),
            ("apply stack", UnitSelection::OneOrAll),
        ] {
            let selection = UnitSelection::parse(&args(line), true, &Environment::default());
            assert_eq!(selection, expected, "{line}");
        }
    }
}
