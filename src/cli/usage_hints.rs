//! The hints for command lines that do not parse. Users guess commands and options from the tools
//! and from other package managers, and clap can only suggest a name with a similar spelling.

use std::ffi::OsString;

use clap::{Command, CommandFactory, value_parser};

use provender_foundation::address::PackagePattern;
use provender_foundation::diagnostic::{Hint, ShellWords, hint, shell};

use crate::commands::mirror::parse_address;
use crate::compatibility::{arg_to_string, command_index, is_passed};
use crate::definition::{Cli, innermost_command};

/// How many wrong, missing or exchanged letters make a word a mistyped subcommand.
const MAX_TYPOS: usize = 2;

const RULES_PAGE: &str = "`docs/concepts/release-rules.md`";

/// The hint for `args`, if there is a better one than clap's. `rejected` is the argument that clap's
/// error names, and may be empty.
pub(crate) fn usage_hint(rejected: &str, args: &[OsString]) -> Option<Hint> {
    let words = command_index(args).map_or(&[][..], |start| &args[start..]);
    if let Some(hint) = words.first().and_then(|name| command_hint(&arg_to_string(name), args)) {
        return Some(hint);
    }
    if is_passed("--port", args) && is_passed("--listen", args) {
        return Some("`--listen` includes the port, so remove `--port`".into());
    }

    let mut program = Cli::command();
    program.build();
    let command = find_command(&program, words);

    option_hint(command, rejected, args)
        .or_else(|| single_hyphen_hint(command, args))
        .or_else(|| mirror_operand_hint(args))
}

/// The innermost subcommand of `command` that the first of `words` name.
fn find_command<'c>(command: &'c Command, words: &[OsString]) -> &'c Command {
    match words.first().and_then(|name| command.find_subcommand(name)) {
        Some(subcommand) => find_command(subcommand, &words[1..]),
        None => command,
    }
}

/// The hint for a command that only the tools or other package managers have.
fn command_hint(name: &str, args: &[OsString]) -> Option<Hint> {
    let upgrades = ["-upgrade", "--upgrade", "-update"].iter().any(|name| is_passed(name, args));
    let install = |command: &'static str| {
        shell::literal(command).append(upgrades.then(|| shell::literal("--upgrade")))
    };
    let exec = shell::literal("provender exec -- terraform").value(name);

    let text = match name {
        "providers" => {
            "to see the providers, run `provender tree`; `providers lock` and `providers mirror` work, too"
        }
        "ci" => "to install exactly what is locked, run `provender install --locked`",
        "init" => {
            let install = install("provender install");
            return Some(hint!("run {install}, or {exec} to set up the backend, too"));
        }
        "get" => {
            let install = install("provender install --modules-only");
            return Some(hint!("to install the modules, run {install}"));
        }
        "validate" => {
            "to check the lock files, run `provender check`; to check the configuration, run `provender exec -- terraform validate`"
        }
        "self" | "self-update" | "selfupdate" => {
            "`provender` does not update itself; install a new release as you installed this one"
        }
        "update" => "to move to newer versions, run `provender upgrade`",
        "why" => "to see what requires a package, run `provender tree --invert ADDRESS`",
        "sync" => "to install what the configuration requires, run `provender install`",
        "add" => {
            "add a `module` block or an entry in `required_providers`, then run `provender install`"
        }
        "remove" => "remove it from the configuration, then run `provender lock --prune`",
        "clean" | "gc" => "to free the space of unused packages, run `provender cache gc`",
        "prune" => {
            "for unused lock entries, run `provender lock --prune`; for a mirror, see `provender mirror prune --help`"
        }
        "export" => "to write a mirror into a file, run `provender mirror export FILE`",
        "import" => "to add an exported file to a mirror, run `provender mirror import FILE`",
        "version" => "to see the version of this program, run `provender --version`",
        "info" => "to see the versions of a package, run `provender versions ADDRESS`",
        "run" => "to run a command with the locked packages, use `provender exec -- COMMAND`",
        "whoami" => "to see your token for each host, run `provender auth status`",
        "promote" => {
            "to take the versions of another root module, run `provender upgrade --from DIR --root DIR`"
        }
        "deny" | "allow" | "deprecate" => {
            return Some(hint!("`{name}` is a block in `provender.hcl`; see {RULES_PAGE}"));
        }
        "doctor" => {
            "run `provender verify` for the installed packages, `provender explain ADDRESS` for the source of a provider, or `provender auth status` for your tokens"
        }
        "audit" => "to compare the lock files with the published packages, run `provender check`",
        "sbom" => "to print an SBOM, run `provender list --format cyclonedx`",
        "vendor" => "to keep the packages in a directory, run `provender mirror --to DIR`",
        "downgrade" | "rollback" => {
            "to go back to an older version, run `provender upgrade ADDRESS@VERSION`"
        }
        // The commands of the tools that have no counterpart here.
        "apply" | "console" | "destroy" | "fmt" | "graph" | "output" | "plan" | "refresh"
        | "state" | "test" | "workspace" => {
            return Some(hint!(
                "to run Terraform or OpenTofu with the locked packages, use {exec}"
            ));
        }
        _ => return None,
    };
    Some(text.into())
}

/// The hint for a rejected `option` that `command` lacks, but other commands or programs have.
fn option_hint(command: &Command, option: &str, args: &[OsString]) -> Option<Hint> {
    // Clap names a missing or invalid operand by its placeholder, such as `<FILE>`.
    let is_extra_operand = option.starts_with(|first: char| !"-<[".contains(first));

    let text = match (command.get_name(), option) {
        (_, "--version" | "-V") | ("upgrade", "--to") => {
            return match versioned_address(option, args) {
                Some(address) => Some(hint!("write the version after the address: {address}")),
                None if option == "--to" => Some(hint!("name a version as `ADDRESS@VERSION`")),
                None => command_hint("version", args),
            };
        }
        (_, "--frozen" | "--frozen-lockfile") | ("lock", "--locked") => {
            "to install only what is locked, use `install --locked`; to fail if a lock file would change, use `lock --check`"
        }
        ("upgrade", "--minor") => {
            "`upgrade` takes new minor versions by default; `--patch` takes fewer, and `--major` more"
        }
        ("exec", "-r" | "--recursive") => {
            "`exec` runs its command only once; to install all root modules, run `provender install --recursive`"
        }
        ("install" | "lock", "--from") => {
            "to take the versions of another root module, run `provender upgrade --from DIR`; to read a mirror, pass `--mirror LOCATION`"
        }
        ("export", "--to") => {
            "name the file without an option: `provender mirror export FILE --mirror LOCATION`"
        }
        ("install", "--to") => "name the directory for addresses with `--dir DIR`",
        ("export", _) if is_extra_operand => {
            "name the mirror with an option: `provender mirror export FILE --mirror LOCATION`"
        }
        (_, "--from" | "--to") if has_option(command, "mirror") && !has_option(command, "to") => {
            "name the mirror with `--mirror LOCATION`"
        }
        ("import" | "receipt" | "delete", _) if is_extra_operand => {
            "this command takes one argument; name the mirror with `--mirror LOCATION`"
        }
        (_, _) => return None,
    };
    Some(text.into())
}

/// Joins the first address in `args` and the value of `option` to `ADDRESS@VERSION`. `None` if
/// either is missing.
fn versioned_address(option: &str, args: &[OsString]) -> Option<ShellWords> {
    let mut words = args.iter().map(arg_to_string);
    let mut others = Vec::new();
    let mut version = None;
    while let Some(word) = words.next() {
        match word.split_once('=') {
            Some((name, value)) if name == option => version = Some(value.to_owned()),
            None if word == option => version = words.next(),
            Some(_) | None => others.push(word),
        }
    }
    let version = version.filter(|version| !version.starts_with('-'))?;

    // Only the parser can tell an address from the value of an option, such as `--to a/b`.
    let matches = Cli::command().ignore_errors(true).try_get_matches_from(others).ok()?;
    let (_, command) = innermost_command(&matches);
    let first_value = |id| command.try_get_raw(id).ok()??.next()?.to_str();
    let operand =
        ["address", "addresses", "operands", "release"].into_iter().find_map(first_value)?;

    let address = operand.split_once('@').map_or(operand, |(address, _)| address);
    Some(shell::value(format!("{address}@{version}")))
}

/// The hint for a long option with one hyphen, as the tools have them, e.g. `-upgrade`.
fn single_hyphen_hint(command: &Command, args: &[OsString]) -> Option<Hint> {
    let mut words = args.iter().skip(1).map(arg_to_string).take_while(|word| word != "--");

    words.find_map(|word| {
        let name = word.strip_prefix('-')?.split('=').next()?;
        if !has_option(command, name) {
            return tool_option_hint(command, name.trim_start_matches('-')).map(Hint::from);
        }

        // The value of a variable may be a secret.
        let option = if word.starts_with("-var=") { "-var=NAME=VALUE" } else { &word };
        let option = shell::typed_option(&format!("-{option}"));
        Some(hint!("use two hyphens: {option}"))
    })
}

/// The hint for an option of the tools' `init` that `command` does not have under that `name`.
fn tool_option_hint(command: &Command, name: &str) -> Option<&'static str> {
    if has_option(command, name) {
        return None;
    }

    let reads_root_modules = has_option(command, "root");
    Some(match name {
        "no-color" => "use `--color never`",
        "lockfile" if has_option(command, "locked") => {
            "to install only what is locked, use `--locked`"
        }
        "test-directory" | "plugin-dir" | "backend-config" if reads_root_modules => {
            "put this option of `init` into the variable `TF_CLI_ARGS_init`, which the tools read, too"
        }
        _ => return None,
    })
}

/// The hint for a `mirror` command line with a word that is neither a subcommand nor an address.
fn mirror_operand_hint(args: &[OsString]) -> Option<Hint> {
    // Parse again to find the invalid operand. Clap reports unknown options first, so its error may
    // not name the operand.
    let mut parser = Cli::command().ignore_errors(true).mut_subcommand("mirror", |mirror| {
        mirror.mut_arg("operands", |arg| arg.value_parser(value_parser!(String)))
    });
    let matches = parser.try_get_matches_from_mut(args).ok()?;

    let mut words = matches.subcommand_matches("mirror")?.get_many::<String>("operands")?;
    let word = words.find(|word| parse_address(word).is_err())?;
    if let Some(hint) = PackagePattern::hint_for_prefix(word) {
        return Some(hint.into());
    }

    let subcommands: Vec<&str> =
        parser.find_subcommand("mirror")?.get_subcommands().map(Command::get_name).collect();
    let closest =
        subcommands.iter().map(|name| (strsim::damerau_levenshtein(word, name), name)).min();

    Some(Hint::from(match closest {
        Some((0, name)) => format!("write `{name}` directly after `mirror`, before all options"),
        Some((1..=MAX_TYPOS, name)) => {
            format!("did you mean {}?", shell::literal("mirror").value(name))
        }
        _ if matches!(word.as_str(), "deny" | "allow" | "deprecate") => format!(
            "`{word}` is a block in a project file, which `provender mirror --config FILE` records; see {RULES_PAGE}"
        ),
        Some(_) | None => format!(
            "write an address such as `hashicorp/aws`, a directory as `--to DIR` or `--root DIR`, or one of the subcommands `{}`",
            subcommands.join("`, `")
        ),
    }))
}

fn has_option(command: &Command, name: &str) -> bool {
    command.get_arguments().any(|arg| arg.get_long() == Some(name))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn hint_for(line: &str) -> Option<String> {
        let args: Vec<_> = line.split(' ').map(OsString::from).collect();
        usage_hint("", &args).as_ref().and_then(Hint::plain_text)
    }

    #[test]
    fn untranslated_command_lines_get_a_hint() {
        for (line, expected) in [
            ("p providers", "`provender tree`"),
            ("p ci", "`provender install --locked`"),
            ("p serve --port=1 --listen :2", "remove `--port`"),
            ("p install -upgrade", "`--upgrade`"),
            ("p lock -platform=linux_amd64", "`--platform=linux_amd64`"),
            ("p install -chdir=a", "`--chdir=a`"),
        ] {
            let hint = hint_for(line).unwrap_or_default();
            assert!(hint.contains(expected), "{line}: {hint}");
        }

        for line in
            ["p", "p instal", "p lock -x", "p lock --upgrad", "p lock -- -upgrade", "p lock -- -U"]
        {
            assert_eq!(hint_for(line), None, "{line}");
        }
    }
}
