//! Finds the directory and the command in the arguments of a tool.
//!
//! Terraform, and OpenTofu before 1.13, take the first word without a dash for the command, and know
//! only `-chdir=DIR`. OpenTofu 1.13 also accepts `--chdir=DIR`, `-chdir DIR`, a `--` before the
//! command and flags before a subcommand, and it trims each flag. One reading serves both: where they
//! differ, one of them refuses the line or only prints its help.

use provender_configuration::{ParsedFlags, ToolFlag, parse_flags, split_words};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_settings::{Environment, environment};

/// The commands that are known not to evaluate the modules of a root module. Any other one may,
/// also one that a later version of the tools adds.
pub(super) const NON_EVALUATING_COMMANDS: &[&str] = &[
    "env",
    "fmt",
    "force-unlock",
    "login",
    "logout",
    "metadata",
    "modules",
    "output",
    "providers",
    "rpcapi",
    "show",
    "stacks",
    "state",
    "taint",
    "untaint",
    "version",
    "workspace",
];

/// The commands for which a shim has to know the subcommand, too.
const COMMAND_GROUPS: [&str; 2] = ["providers", "state"];

/// The flags with which a tool only prints its help or its version.
const HELP_FLAGS: [&str; 4] = ["h", "help", "v", "version"];

const ORDER_HINT: &str = "write `-chdir=DIR` first, then the command, and then its options";

/// A call of a tool, with the arguments that the environment adds.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct CommandLine {
    /// The value of `-chdir`; empty if the option is absent.
    pub(super) dir: String,
    /// The name of the command, such as `plan` or `state show`.
    pub(super) command: String,
    /// The words after the command.
    pub(super) words: Vec<String>,
    /// A variable whose arguments are missing from `words`, because it cannot be split.
    pub(super) unreadable_variable: Option<String>,
}

/// The words of a command line up to the end of its command.
#[derive(Default)]
struct Head {
    /// The command and its subcommand, as far as they are there.
    names: Vec<String>,
    flags: Vec<ToolFlag>,
    /// The number of words.
    len: usize,
}

impl CommandLine {
    /// `None` if the tool runs no command.
    ///
    /// Fails if the directory or the command is unclear. The errors quote no values, which may be
    /// secrets.
    pub(super) fn parse(
        mut words: Vec<String>,
        environment: &Environment,
    ) -> Result<Option<Self>, Diagnostic> {
        // The tools insert each variable after the first word that is spelt like the command. Without
        // a command, that is an empty word, or else the start.
        let written = Head::parse(&words);
        let has_only_dir = written.names.is_empty()
            && words.first().is_some_and(|word| word.starts_with("-chdir="));
        let written_dir = has_only_dir.then(|| words.remove(0));
        let last_name = written.names.last().map_or("", String::as_str);
        let start = words.iter().position(|word| word == last_name).map_or(0, |index| index + 1);

        let suffix = written.names.join("_").replace('-', "_");
        let own_variable = format!("{}_{suffix}", environment::TF_CLI_ARGS);
        let mut unreadable_variable = None;
        for variable in [environment::TF_CLI_ARGS, &own_variable] {
            match split_words(environment.get(variable).unwrap_or_default()) {
                Some(added) => _ = words.splice(start..start, added),
                None => unreadable_variable = Some(variable.to_owned()),
            }
        }

        let mut head = Head::parse(&words);
        let rest = words.split_off(head.len);
        head.flags.extend(parse_flags(written_dir.as_slice()).flags);
        words.extend(written_dir);
        let parsed = parse_flags(&rest);
        if asks_for_help(&head.flags, &parsed) {
            return Ok(None);
        }

        if let Some(variable) = &unreadable_variable
            && (!written.is_complete() || start != written.len)
        {
            return Err(unreadable_error(variable));
        }
        if head.names.is_empty() && head.flags.iter().all(|flag| flag.value.is_none()) {
            return Ok(None);
        }
        head.check(&words, &parsed)?;

        let dir = head.flags.into_iter().rfind(|flag| flag.name == "chdir");
        let dir = dir.and_then(|flag| flag.value).unwrap_or_default();
        let command = head.names.join(" ");
        Ok((!command.is_empty()).then_some(Self { dir, command, words: rest, unreadable_variable }))
    }
}

/// Whether `words` begin like the arguments of a tool: with `-chdir`, or with one of `commands`.
pub(super) fn starts_with_command(words: &[String], commands: &[&str]) -> bool {
    let Head { names, flags, .. } = Head::parse(words);

    flags.first().is_some_and(|flag| flag.name == "chdir" && flag.position == 0)
        || (flags.is_empty() && names.first().is_some_and(|name| commands.contains(&&**name)))
}

/// The error for a variable with arguments that cannot be split into words.
pub(super) fn unreadable_error(variable: &str) -> Diagnostic {
    ErrorKind::Usage
        .error(format!("cannot split `{variable}` into arguments"))
        .hint("close all quotes, and quote characters such as `;` and `(`")
}

impl Head {
    fn parse(words: &[String]) -> Self {
        let mut head = Self::default();

        // Each name starts a list of flags of its own, also after a `--`.
        while !head.is_complete() && head.len < words.len() {
            let rest = &words[head.len..];
            let ParsedFlags { flags, operands, .. } = parse_flags(rest);
            let name = operands.into_iter().find(|index| !rest[*index].is_empty());
            let len = name.map_or(rest.len(), |index| index + 1);

            head.names.extend(name.map(|index| rest[index].clone()));
            head.flags.extend(flags.into_iter().take_while(|flag| flag.position < len));
            head.len += len;
        }
        head
    }

    fn is_complete(&self) -> bool {
        self.names.len() > 1 || self.names.iter().any(|name| !COMMAND_GROUPS.contains(&&**name))
    }

    /// Fails if a tool may find another directory or command in `words`, which the flags `later`
    /// follow.
    fn check(&self, words: &[String], later: &ParsedFlags) -> Result<(), Diagnostic> {
        let unclear = |cause: String| {
            ErrorKind::Usage
                .error(cause)
                .context("cannot tell the directory and the command, and so cannot check the call")
        };

        // A newer release may take the directory from this flag, or the command for its value.
        if let Some(flag) = self.flags.iter().find(|flag| !flag.is_known()) {
            let cause = format!("the option `{}` is not known here", flag.name.escape_debug());
            return Err(unclear(cause).hint(ORDER_HINT));
        }
        if later.last("chdir").is_some() {
            return Err(unclear("`-chdir` follows the command".to_owned()).hint(ORDER_HINT));
        }

        let is_odd =
            |word: &String| word.trim() != word || word.contains(char::REPLACEMENT_CHARACTER);
        if words.iter().any(is_odd) {
            let cause = "an argument begins or ends with a space, or is not Unicode".to_owned();
            let hint = "remove the space, or use `cd DIR` instead of `-chdir=DIR`";
            return Err(unclear(cause).hint(hint));
        }
        Ok(())
    }
}

/// Whether every tool only prints its help or version. OpenTofu 1.13 obeys `-help=false`, and takes
/// `-help` for the value of a flag such as `-out`.
fn asks_for_help(head: &[ToolFlag], later: &ParsedFlags) -> bool {
    let mut asks = false;
    let mut may_be_value = false;
    for flag in head.iter().chain(&later.flags) {
        if HELP_FLAGS.contains(&&*flag.name) && !may_be_value {
            if flag.value.is_some() {
                return false;
            }
            asks = true;
        }
        may_be_value = !flag.is_known() && flag.value.is_none();
    }
    asks
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The directory, the command and its words; `passes` for no command, and `stops` for an error.
    fn describe(line: &str, variables: &[(&str, &str)]) -> String {
        let pairs = variables.iter().map(|&(name, value)| (name.to_owned(), value.to_owned()));
        match CommandLine::parse(split_words(line).unwrap(), &pairs.collect()) {
            Ok(Some(call)) => format!("{}|{}|{}", call.dir, call.command, call.words.join(" ")),
            Ok(None) => "passes".to_owned(),
            Err(_) => "stops".to_owned(),
        }
    }

    #[test]
    fn directory_and_command_are_found_or_the_call_stops() {
        for (line, expected) in [
            ("-chdir=a plan -no-color", "a|plan|-no-color"),
            ("--chdir=a plan", "a|plan|"),
            ("-chdir plan apply", "plan|apply|"),
            ("-chdir=a --chdir b -- init -upgrade", "b|init|-upgrade"),
            ("-no-color '' plan", "|plan|"),
            ("providers -no-color lock a/b", "|providers lock|a/b"),
            ("providers -var lock", "|providers|"),
            ("state -state x show a.b", "|state show|a.b"),
            ("plan -help=false", "|plan|-help=false"),
            ("-version=false plan -h -h=0", "|plan|-h -h=0"),
            ("plan -out -help", "|plan|-out -help"),
            ("import -- a.b -help", "|import|-- a.b -help"),
            ("", "passes"),
            ("-chdir=a", "passes"),
            ("-version -json", "passes"),
            ("-install-autocomplete", "passes"),
            ("-help plan", "passes"),
            ("plan -out=a -no-color -help", "passes"),
            ("-C a plan", "stops"),
            ("-new plan", "stops"),
            ("providers -new lock", "stops"),
            ("plan -chdir=a", "stops"),
            ("' -chdir=a' plan", "stops"),
            ("'-chdir=a ' plan", "stops"),
            ("-chdir=\u{fffd} plan", "stops"),
        ] {
            assert_eq!(describe(line, &[]), expected, "{line}");
        }
    }

    #[test]
    fn variables_are_inserted_as_by_the_tools() {
        let all = "TF_CLI_ARGS";
        for (line, variables, expected) in [
            ("plan -c", &[(all, "-b"), ("TF_CLI_ARGS_plan", "-a")][..], "|plan|-a -b -c"),
            ("state show a", &[("TF_CLI_ARGS_state_show", "-json")], "|state show|-json a"),
            (
                "-no-color",
                &[(all, "-chdir=a plan"), ("TF_CLI_ARGS_plan", "-x")],
                "a|plan|-no-color",
            ),
            ("", &[("TF_CLI_ARGS_", "plan")], "|plan|"),
            ("-chdir=a -x", &[(all, "-chdir=b plan")], "a|plan|-x"),
            ("providers", &[(all, "lock")], "|providers lock|"),
            ("-chdir plan plan", &[(all, "-chdir=a")], "a|plan|"),
            ("plan", &[(all, "-a;")], "|plan|"),
            ("-version", &[(all, "-a;")], "passes"),
            ("", &[(all, "plan;")], "stops"),
            ("providers", &[(all, "lock;")], "stops"),
        ] {
            assert_eq!(describe(line, variables), expected, "{line} with {variables:?}");
        }
    }
}
