//! Options that set the variables of root modules.

use clap::{Arg, ArgAction, ArgMatches, Args, Command, Error, FromArgMatches, value_parser};

use provender_configuration::VariableArg;

const VALUE: &str = "var";
const FILE: &str = "var_file";
const ALLOW_ENV: &str = "allow_env";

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
        let value = Arg::new(VALUE)
            .long("var")
            .hide_short_help(true)
            .value_name("NAME=VALUE")
            .action(ArgAction::Append)
            .value_parser(|text: &str| {
                VariableArg::parse(text).ok_or_else(|| "expected NAME=VALUE".to_owned())
            })
            .help("Set a variable that is used in module sources; repeatable");

        let file = Arg::new(FILE)
            .long("var-file")
            .hide_short_help(true)
            .value_name("FILE")
            .action(ArgAction::Append)
            .value_parser(value_parser!(std::path::PathBuf))
            .help("File with values of variables, like `terraform.tfvars`; repeatable");

        let allow_env = Arg::new(ALLOW_ENV)
            .long("allow-env").hide_short_help(true)
            .value_name("NAME")
            .action(ArgAction::Append)
            .value_delimiter(',')
            .help(
                "Let module sources and Terragrunt units use this environment variable; repeatable, and adds to `PROVENDER_ALLOW_ENV`",
            );

        command.arg(value).arg(file).arg(allow_env)
    }

    fn augment_args_for_update(command: Command) -> Command {
        Self::augment_args(command)
    }
}

impl FromArgMatches for VariableArgs {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, Error> {
        let values = matches.get_many::<VariableArg>(VALUE).unwrap_or_default();
        let files = matches.get_many::<std::path::PathBuf>(FILE).unwrap_or_default();
        let files = files.map(|file| VariableArg::File(file.clone()));

        // Restore the order in which `--var` and `--var-file` appear on the command line.
        let indices = |name| matches.indices_of(name).into_iter().flatten();
        let mut variables: Vec<(usize, VariableArg)> =
            indices(VALUE).zip(values.cloned()).collect();
        variables.extend(indices(FILE).zip(files));
        variables.sort_by_key(|(index, _)| *index);

        Ok(Self {
            variables: variables.into_iter().map(|(_, variable)| variable).collect(),
            allowed_env: matches
                .get_many::<String>(ALLOW_ENV)
                .unwrap_or_default()
                .cloned()
                .collect(),
        })
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}
