//! The options and paths that select root modules, their mirror and their variables.

use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};

use clap::{ArgMatches, Args, Command, Error, FromArgMatches};

use provender_configuration::VariableArg;
use provender_foundation::address::DirPattern;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_project::directory_hint;

use crate::args::shared::SourceArgs;

#[derive(Debug, Clone, Default, Args)]
pub(crate) struct RootModuleArgs {
    /// Use all root modules in this directory and below
    ///
    /// This includes Terragrunt units and stacks. Reusable modules and links to directories are
    /// skipped, and so are hidden directories unless git tracks their lock file.
    /// `provender list --recursive -v` shows the reason for each directory.
    #[arg(short, long)]
    pub(crate) recursive: bool,

    /// Use only the root module in `--chdir`, even if the project file has `recursive = true`
    #[arg(long, overrides_with = "recursive", hide_short_help = true)]
    pub(crate) no_recursive: bool,

    /// Use the root module in DIR, or if it is none, all below it; repeatable
    #[arg(long, value_name = "DIR")]
    pub(crate) root: Vec<PathBuf>,

    /// In a search, skip directories that match GLOB, e.g. `examples,modules/*`; repeatable
    ///
    /// A name such as `examples` matches at any depth. A pattern with a slash, such as `modules/*`,
    /// is relative to `--chdir`. Modules in a skipped directory are still read if a root module
    /// calls them. The patterns add to `exclude` in the project file. `verify --registry` still
    /// checks the lock files that only the checkout's project file excludes.
    #[arg(long, value_name = "GLOB", value_delimiter = ',', value_parser = DirPattern::parse)]
    pub(crate) exclude: Vec<DirPattern>,

    #[command(flatten)]
    pub(crate) source: SourceArgs,

    #[command(flatten)]
    pub(crate) variables: VariableArgs,
}

impl RootModuleArgs {
    /// Moves the paths among a command's positional `arguments` to `--root`.
    ///
    /// With `--recursive`, `.` is where the search starts anyway. Any other path is an error then,
    /// because it could either limit the search or add to it.
    pub(crate) fn take_paths(&mut self, arguments: &mut Vec<String>) -> Result<(), Diagnostic> {
        for path in arguments.extract_if(.., |argument| is_path(argument.as_str())) {
            if !self.recursive {
                self.root.push(path.into());
            } else if Path::new(&path) != Path::new(".") {
                return Err(ErrorKind::Usage
                    .error(format!("the path `{path}` cannot be used with `--recursive`"))
                    .hint(directory_hint(&path, true)));
            }
        }

        Ok(())
    }
}

/// Whether `word` is `.` or `..`, or starts with `./`, `../` or `/`. On Windows, backslashes and
/// drive letters count, too.
pub(crate) fn is_path(word: impl AsRef<Path>) -> bool {
    !matches!(word.as_ref().components().next(), None | Some(Component::Normal(_)))
}

/// Whether `word` has several parts, like `envs/prod`. A single word such as `aws` is more likely a
/// provider, even if a directory has that name.
fn has_subdirectory(word: &str) -> bool {
    word.contains(std::path::is_separator) && !word.contains(':')
}

/// Spells the directories of `base` among `addresses` as paths, e.g. `./envs/prod`.
pub(crate) fn mark_directories(addresses: &mut [String], base: &Path) {
    for word in addresses {
        if !is_path(word.as_str()) && has_subdirectory(word) && base.join(&*word).is_dir() {
            word.insert_str(0, "./");
        }
    }
}

/// Parses a positional argument of a command that takes paths but no addresses.
pub(crate) fn parse_root_path(word: &str) -> Result<String, &'static str> {
    if is_path(word) {
        Ok(word.to_owned())
    } else if has_subdirectory(word) {
        Ok(format!("./{word}"))
    } else {
        Err("the path of a root module has a slash, as in `./prod`")
    }
}

// The options behind `VariableArgs`.
#[derive(Args)]
struct VariableOptions {
    /// Set a variable that is used in module sources; repeatable
    #[arg(long, value_name = "NAME=VALUE", value_parser = parse_variable, hide_short_help = true)]
    var: Vec<VariableArg>,

    /// File with values of variables, like `terraform.tfvars`; repeatable
    #[arg(long, value_name = "FILE", hide_short_help = true)]
    var_file: Vec<PathBuf>,

    /// Let module sources and Terragrunt units read this environment variable
    ///
    /// Repeatable. The names add to `PROVENDER_ALLOW_ENV`.
    #[arg(long, value_name = "NAME", value_delimiter = ',', hide_short_help = true)]
    allow_env: Vec<String>,
}

fn parse_variable(text: &str) -> Result<VariableArg, &'static str> {
    VariableArg::parse(text).ok_or("expected NAME=VALUE")
}

/// `--var`, `--var-file` and `--allow-env`.
#[derive(Debug, Clone, Default)]
pub(crate) struct VariableArgs {
    /// The values, in the order of the command line. Later ones take precedence. Paths are relative
    /// to `--chdir`.
    pub(crate) variables: Vec<VariableArg>,
    /// The environment variables that module sources and Terragrunt units may read.
    pub(crate) allowed_env: Vec<String>,
}

impl Args for VariableArgs {
    fn augment_args(command: Command) -> Command {
        VariableOptions::augment_args(command)
    }

    fn augment_args_for_update(command: Command) -> Command {
        Self::augment_args(command)
    }
}

impl FromArgMatches for VariableArgs {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, Error> {
        let VariableOptions { var, var_file, allow_env } =
            VariableOptions::from_arg_matches(matches)?;

        // Restore the order in which `--var` and `--var-file` appear on the command line.
        let indices = |name| matches.indices_of(name).into_iter().flatten();
        let files = indices("var_file").zip(var_file.into_iter().map(VariableArg::File));
        let ordered: BTreeMap<_, _> = indices("var").zip(var).chain(files).collect();

        Ok(Self { variables: ordered.into_values().collect(), allowed_env: allow_env })
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_spelling_makes_a_path() {
        for word in [".", "..", "./", "./a", "../a/b", "/", "/a"] {
            assert!(is_path(word), "{word}");
        }
        for word in ["", "a", "envs/prod", ".hidden", "...", "..a/b", "~/a", "s3://a", "host:1/a/b"]
        {
            assert!(!is_path(word), "{word}");
        }
        for word in [r".\a", r"..\a", r"C:\a", "C:/a", r"\\host\share"] {
            assert_eq!(is_path(word), cfg!(windows), "{word}");
        }
    }
}
