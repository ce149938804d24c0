//! Completes the commands in hints, and drops hints that suggest the command that just failed.
//!
//! An error does not know which command is running, so its hints name any command that can help.
//! Text and JSON output both filter them here.

use std::sync::OnceLock;

use crate::diagnostic::{CommandLine, Hint, RootOption};

/// The command of this process.
static RUNNING: OnceLock<RunningCommand> = OnceLock::new();

/// The placeholder in a hint that matches any directory.
const ANY_DIR: &str = "DIR";

/// A command and its own arguments, without the options that all commands have.
#[derive(Debug)]
pub(crate) struct RunningCommand(pub Vec<String>);

impl RunningCommand {
    /// Registers the command, so that hints do not suggest it. Only the first call counts.
    pub(crate) fn install(self) {
        RUNNING.get_or_init(|| self);
    }

    /// Whether the suggested `command` is the same as the running one.
    fn is_repeated_by(&self, command: &CommandLine) -> bool {
        let mut suggested = vec![command.subcommand];
        suggested.extend(command.args.iter().map(String::as_str));
        // A run over all root modules includes the one that the hint names.
        suggested.extend(command.roots.as_ref().map(|_| "--recursive"));
        let mut running: Vec<&str> = self.0.iter().map(String::as_str).collect();
        for words in [&mut suggested, &mut running] {
            words.sort_by_key(|word| word.starts_with('-').then_some(*word));
        }
        // Hints have addresses in full.
        let is_same = |(suggested, running): (&&str, &&str)| {
            *suggested == ANY_DIR || format!("/{suggested}").ends_with(&format!("/{running}"))
        };
        suggested.len() == running.len() && suggested.iter().zip(&running).all(is_same)
    }
}

/// The hints as they are printed: their commands select the root modules `roots`, and none advises
/// the command that failed.
pub(super) fn filter_hints(hints: Vec<Hint>, roots: Option<&RootOption>) -> Vec<String> {
    let has_failed =
        |command: &CommandLine| RUNNING.get().is_some_and(|it| it.is_repeated_by(command));
    let completed = hints.into_iter().map(|hint| roots.into_iter().fold(hint, Hint::for_roots));
    completed.filter_map(|hint| hint.without(has_failed)).map(|hint| hint.to_string()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::diagnostic::hint;

    #[test]
    fn no_hint_suggests_the_command_that_failed() {
        let in_root = hint!(["lock", "--upgrade"]).for_roots(&RootOption::for_dir("a"));
        for (command, hint, is_repeated) in [
            ("versions a/b", hint!(["versions", "h.test/a/b"]), true),
            ("versions a/b@2", hint!(["versions", "h.test/a/b"]), false),
            ("lock", hint!(["lock"]), true),
            ("lock --check", hint!(["lock"]), false),
            ("lock --recursive --upgrade", in_root, true),
            ("verify --mirror m", hint!(["verify", "--mirror", "DIR"]), true),
        ] {
            let running = RunningCommand(command.split(' ').map(str::to_owned).collect());
            let kept = hint.without(|it| running.is_repeated_by(it));
            assert_eq!(kept.is_none(), is_repeated, "{command}: {hint}");
        }
    }
}
