//! Command lines that run no command: help, the version, and usage errors.

use std::ffi::OsString;
use std::{io, process};

use clap::CommandFactory as _;
use clap::error::{ContextKind, ContextValue, ErrorKind as ClapErrorKind};
use url::Url;

use provender_foundation::diagnostic::{ErrorKind, Hint, hint};
use provender_foundation::secret::register_path_tokens;

use crate::commands::login::has_hcp_token;
use crate::definition::{Cli, innermost_command};
use crate::exit_codes::exit_code;
use crate::help::with_help;
use crate::output::{Format, is_safe_line};
use crate::runtime::{finish, plain_printer};
use crate::usage_hints::usage_hint;

/// Prints help, the version or a usage error. Uses clap's own output, which repeats arguments
/// unchanged, unless that could break the layout, the format is JSON or there is a better hint.
pub(super) fn report_usage(args: &[OsString], error: clap::Error) -> process::ExitCode {
    // The help layout is built only here, so that valid command lines do not pay for it.
    let parsed = with_help(Cli::command()).try_get_matches_from(args);
    let mut error = parsed.err().unwrap_or(error);
    if is_help_or_version(&error) {
        return print_clap_message(&error);
    }

    let command = command_name(args);
    remove_escape_tip(&mut error);
    suggest_whole_commands(&mut error, &command);

    // A misplaced argument may be a mirror's URL with a token in its path, which the error must
    // mask.
    let urls = args.iter().filter_map(|arg| Url::parse(arg.to_str()?).ok());
    urls.filter(Url::has_host).for_each(|url| register_path_tokens(&url));

    let format = requested_format(args);
    if has_hcp_token(&error.to_string()) {
        let failure = ErrorKind::Usage
            .error("an argument looks like a token; tokens are read from standard input")
            .hint("to store it, run `provender login HOST --token-stdin < FILE`");
        return finish(&plain_printer(format), &command, Err(failure));
    }
    if matches!(command.as_str(), "login" | "auth login") && may_repeat_token(args, &error) {
        let failure = ErrorKind::Usage
            .error("`login` takes one host name, and reads a token only from standard input")
            .hint("run `provender login HOST --token-stdin < FILE`");
        return finish(&plain_printer(format), &command, Err(failure));
    }

    let hint = usage_hint(&rejected_argument(&error), args);
    let is_plain = args.iter().all(|arg| is_safe_line(&arg.to_string_lossy()));
    if format == Format::Text && hint.is_none() && is_plain {
        return print_clap_message(&error);
    }

    let hint = hint.unwrap_or_else(|| clap_hint(&error));
    let failure = ErrorKind::Usage.error(clap_message(&error)).hint(hint);
    finish(&plain_printer(format), &command, Err(failure))
}

fn rejected_argument(error: &clap::Error) -> String {
    error.get(ContextKind::InvalidArg).map(ToString::to_string).unwrap_or_default()
}

/// Whether the argument of `login` that `error` rejects may be a token.
fn may_repeat_token(args: &[OsString], error: &clap::Error) -> bool {
    let mut words = args.iter().map(|arg| arg.to_string_lossy());
    let has_token_option = words.any(|word| word.starts_with('-') && word.contains("token"));
    let rejected = rejected_argument(error);

    if rejected.starts_with("--") {
        return error.kind() == ClapErrorKind::TooManyValues && rejected.contains("token");
    }
    if error.kind() == ClapErrorKind::UnknownArgument {
        return has_token_option || !rejected.starts_with('-');
    }
    has_token_option && error.kind() == ClapErrorKind::ValueValidation
}

/// Removes clap's tip to write an unknown option after `--`, where it would be an address, a
/// path or a program.
fn remove_escape_tip(error: &mut clap::Error) {
    let Some(ContextValue::StyledStrs(mut tips)) = error.remove(ContextKind::Suggested) else {
        return;
    };

    tips.retain(|tip| !tip.to_string().contains("as a value"));
    if !tips.is_empty() {
        error.insert(ContextKind::Suggested, ContextValue::StyledStrs(tips));
    }
}

/// Turns the subcommands of `parent` that clap suggests into commands that can be copied.
fn suggest_whole_commands(error: &mut clap::Error, parent: &str) {
    let Some(ContextValue::Strings(names)) = error.get(ContextKind::SuggestedSubcommand) else {
        return;
    };

    let prefix = format!("provender {parent}");
    let commands = names.iter().map(|name| format!("{} {name}", prefix.trim_end())).collect();
    error.insert(ContextKind::SuggestedSubcommand, ContextValue::Strings(commands));
}

/// The format for the error of a command line that does not parse: JSON or text.
pub(super) fn requested_format(args: &[OsString]) -> Format {
    let options = args.split(|arg| arg == "--").next().unwrap_or_default();
    let is_one_word = options.iter().any(|arg| arg == "--json" || arg == "--format=json");
    let is_two_words = options.windows(2).any(|pair| pair == ["--format", "json"]);

    if is_one_word || is_two_words { Format::Json } else { Format::Text }
}

/// As much of the command's name as clap recognizes.
fn command_name(args: &[OsString]) -> String {
    let matches = Cli::command().ignore_errors(true).try_get_matches_from(args);

    innermost_command(&matches.unwrap_or_default()).0
}

/// Help and version go to stdout with exit code 0; anything else is a usage error. A closed pipe is
/// not an error.
#[expect(clippy::print_stderr, reason = "clap renders its own messages, before there is a printer")]
fn print_clap_message(error: &clap::Error) -> process::ExitCode {
    let is_help_or_version = is_help_or_version(error);
    let code = match error.print() {
        Err(cause) if cause.kind() != io::ErrorKind::BrokenPipe => {
            eprintln!("error: cannot write to standard output: {cause}");
            exit_code(ErrorKind::Local)
        }
        Ok(()) | Err(_) if is_help_or_version => 0,
        Ok(()) | Err(_) => exit_code(ErrorKind::Usage),
    };

    process::ExitCode::from(code)
}

fn is_help_or_version(error: &clap::Error) -> bool {
    matches!(error.kind(), ClapErrorKind::DisplayHelp | ClapErrorKind::DisplayVersion)
}

/// The message on one line, without the usage text that follows a blank line.
fn clap_message(error: &clap::Error) -> String {
    if error.kind() == ClapErrorKind::DisplayHelpOnMissingArgumentOrSubcommand {
        return "a subcommand is required".to_owned();
    }

    let text = error.to_string();
    let message = text.split("\n\n").next().unwrap_or_default();
    let words: Vec<&str> = message.trim_start_matches("error: ").split_whitespace().collect();

    words.join(" ")
}

/// The similar name that clap suggests, or else where to find help.
fn clap_hint(error: &clap::Error) -> Hint {
    let kinds =
        [ContextKind::SuggestedArg, ContextKind::SuggestedSubcommand, ContextKind::SuggestedValue];

    match kinds.into_iter().find_map(|kind| error.get(kind)) {
        Some(similar) => hint!("did you mean `{similar}`?"),
        None => hint!("see `provender --help`"),
    }
}
