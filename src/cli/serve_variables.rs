//! The variables for the options of `serve`: `PROVENDER_SERVE_TLS_CERT` is `--tls-cert`.
//!
//! Their names come from the clap definition, so a new option has one, too. They become arguments
//! before the command line is parsed, so the same checks apply to both.

use std::any::TypeId;
use std::error::Error as _;
use std::ffi::OsString;

use clap::error::ErrorKind as ClapErrorKind;
use clap::parser::ValueSource;
use clap::{Arg, ArgAction, ArgMatches, Command, CommandFactory as _};

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_server::RequiredClaim;
use provender_settings::Environment;
use provender_settings::environment::{
    PROVENDER_SERVE_OIDC_CLIENT_SECRET, PROVENDER_SERVE_PREFIX, PROVENDER_SERVE_SIGNING_SECRET,
};

use crate::definition::Cli;

/// The variables that never become arguments. The server reads them itself.
const SECRETS: [&str; 2] = [PROVENDER_SERVE_OIDC_CLIENT_SECRET, PROVENDER_SERVE_SIGNING_SECRET];

/// Adds the options that variables set to a command line of `serve`.
///
/// Fails if a value is invalid.
pub(super) fn add_serve_variables(
    mut args: Vec<OsString>,
    environment: &Environment,
) -> Result<Vec<OsString>, Diagnostic> {
    if names_with_prefix(environment).next().is_none() {
        return Ok(args);
    }

    // Ignore errors here, because an option may require another option that only an environment
    // variable sets.
    let matches = Cli::command().ignore_errors(true).try_get_matches_from(&args);
    let Ok(Some(("serve", given))) = matches.as_ref().map(ArgMatches::subcommand) else {
        return Ok(args);
    };

    let serve = serve_command();
    let mut added = Vec::new();
    for variable in variables(&serve) {
        if let Some(value) = environment.non_empty(&variable.name)
            && !variable.is_overridden(given)
        {
            added.extend(variable.arguments(value)?);
        }
    }

    let end = args.iter().position(|arg| arg == "--").unwrap_or(args.len());
    args.splice(end..end, added.into_iter().map(OsString::from));
    Ok(args)
}

/// The variables that seem to be meant for `serve` but name no option, usually because of a typo.
pub(super) fn unknown_serve_variables(environment: &Environment) -> Vec<&str> {
    let serve = serve_command();
    let is_known = |name: &str| {
        SECRETS.contains(&name) || variables(&serve).any(|variable| variable.name == name)
    };

    let meant = environment.iter().filter(|(name, value)| is_meant_for_serve(name, value));
    meant.map(|(name, _)| name).filter(|name| !is_known(name)).collect()
}

/// The variables of `serve` without a value, which a template may have failed to fill in.
pub(super) fn empty_serve_variables(environment: &Environment) -> impl Iterator<Item = &str> {
    names_with_prefix(environment).filter(|name| environment.non_empty(name).is_none())
}

fn is_meant_for_serve(name: &str, value: &str) -> bool {
    // Kubernetes sets these for a service that is named `provender-serve`.
    let is_service_link =
        name.contains("_SERVICE_") || name.contains("_PORT_") || value.starts_with("tcp://");

    // With a typo in the prefix, only the options that require tokens are recognised.
    let name = name.to_uppercase();
    let requires_tokens = name.ends_with("_TOKEN_FILE") || name.ends_with("_OIDC_ISSUER");
    let has_prefix = name.starts_with(PROVENDER_SERVE_PREFIX);

    !is_service_link && (has_prefix || (requires_tokens && name.starts_with("PROVENDER_")))
}

fn names_with_prefix(environment: &Environment) -> impl Iterator<Item = &str> {
    environment.iter().map(|(name, _)| name).filter(|name| name.starts_with(PROVENDER_SERVE_PREFIX))
}

/// The definition of `serve`, including the global options.
fn serve_command() -> Command {
    let mut program = Cli::command();
    program.build();
    program.find_subcommand("serve").expect("`serve` is a command").clone()
}

fn variables(serve: &Command) -> impl Iterator<Item = OptionEnvVar<'_>> {
    serve.get_arguments().filter_map(move |option| {
        let long = option.get_long().filter(|long| !["help", "version"].contains(long))?;
        let name = format!("{PROVENDER_SERVE_PREFIX}{}", long.to_uppercase().replace('-', "_"));
        Some(OptionEnvVar { name, long, option, serve })
    })
}

/// The environment variable that sets one option of `serve`.
struct OptionEnvVar<'a> {
    name: String,
    long: &'a str,
    option: &'a Arg,
    serve: &'a Command,
}

impl OptionEnvVar<'_> {
    /// Whether the command line has the option, or one that conflicts with it.
    fn is_overridden(&self, given: &ArgMatches) -> bool {
        let is_given = |option: &Arg| {
            given.value_source(option.get_id().as_str()) == Some(ValueSource::CommandLine)
        };
        let excludes = |a: &Arg, b: &Arg| self.serve.get_arg_conflicts_with(a).contains(&b);

        let options = variables(self.serve).map(|other| other.option);
        options.chain(self.serve.get_positionals()).filter(|other| is_given(other)).any(|other| {
            other == self.option || excludes(other, self.option) || excludes(self.option, other)
        })
    }

    /// The arguments that mean the same as `value`.
    fn arguments(&self, value: &str) -> Result<Vec<String>, Diagnostic> {
        let action = self.option.get_action();
        if self.option.get_value_parser().type_id() == TypeId::of::<RequiredClaim>() {
            let claims = RequiredClaim::split_list(value);
            return claims.iter().map(|claim| self.argument(claim)).collect();
        }
        if matches!(action, ArgAction::Append) {
            let items = value.split([',', '\n']).map(str::trim).filter(|item| !item.is_empty());
            return items.map(|item| self.argument(item)).collect();
        }
        if action.takes_values() {
            return Ok(vec![self.argument(value)?]);
        }

        let count = match value.to_lowercase().as_str() {
            "0" | "false" => 0,
            "1" | "true" => 1,
            "2" if matches!(action, ArgAction::Count) => 2,
            _ => return Err(self.invalid().hint("set it to `true` or `false`")),
        };
        Ok(vec![format!("--{}", self.long); count])
    }

    /// Parses the argument on its own, so that an error can name the variable.
    fn argument(&self, value: &str) -> Result<String, Diagnostic> {
        let argument = format!("--{}={value}", self.long);

        if let Err(error) = self.serve.clone().try_get_matches_from(["serve", argument.as_str()])
            && matches!(error.kind(), ClapErrorKind::InvalidValue | ClapErrorKind::ValueValidation)
        {
            let hint = format!("see `--{}` in `provender serve --help`", self.long);
            let invalid = self.invalid().hint(hint);
            return Err(match error.source() {
                Some(cause) => invalid.caused_by(cause),
                None => invalid,
            });
        }

        Ok(argument)
    }

    fn invalid(&self) -> Diagnostic {
        ErrorKind::Usage.error(format!("invalid value in the environment variable `{}`", self.name))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The resulting command line, or the error.
    fn expand(line: &str, suffix: &str, value: &str) -> String {
        let environment = Environment::default().with(&format!("PROVENDER_SERVE_{suffix}"), value);
        let args = format!("provender {line}").split(' ').map(OsString::from).collect();

        match add_serve_variables(args, &environment) {
            Ok(args) => args[1..].join(std::ffi::OsStr::new(" ")).into_string().unwrap(),
            Err(error) => error.to_string(),
        }
    }

    #[test]
    fn every_option_has_a_variable() {
        for option in serve_command().get_arguments() {
            // The argument has the variable of `--mirror`.
            if ["help", "version", "mirror"].contains(&option.get_id().as_str()) {
                continue;
            }

            let long = option.get_long().expect("an option needs a long name for its variable");
            let suffix = long.to_uppercase().replace('-', "_");
            let result = expand("serve", &suffix, "1");

            let is_added = result.starts_with(&format!("serve --{long}"));
            let is_rejected = result.ends_with(&format!("_{suffix}`"));
            assert!(is_added || is_rejected, "{long}: {result}");
        }
    }

    #[test]
    fn variables_apply_unless_the_command_line_overrides_them() {
        for (line, suffix, value, expected) in [
            ("serve", "UPSTREAM", "a.test, b.test,", "serve --upstream=a.test --upstream=b.test"),
            ("serve --upstream c.test", "UPSTREAM", "a.test", "serve --upstream c.test"),
            ("--config a serve", "CONFIG", "b", "--config a serve"),
            ("serve --tls-key k", "TLS_CERT", "-a,b", "serve --tls-key k --tls-cert=-a,b"),
            ("serve -- m", "PULL_THROUGH", "True", "serve --pull-through -- m"),
            ("serve", "PULL_THROUGH", "false", "serve"),
            ("serve", "LISTEN", "", "serve"),
            ("serve a", "MIRROR", "b", "serve a"),
            ("serve", "VERBOSE", "2", "serve --verbose --verbose"),
            ("serve -q", "VERBOSE", "1", "serve -q"),
            ("serve -v", "QUIET", "1", "serve -v"),
            ("install serve", "OFFLINE", "1", "install serve"),
        ] {
            assert_eq!(expand(line, suffix, value), expected);
        }
    }

    #[test]
    fn invalid_value_names_its_variable() {
        for suffix in ["LISTEN", "ACCESS_LOG", "PULL_THROUGH"] {
            let error = expand("serve", suffix, "maybe");
            assert!(error.ends_with(&format!("`PROVENDER_SERVE_{suffix}`")), "{error}");
        }
    }
}
