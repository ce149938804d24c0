//! Keeps hints from advising the command that just failed.
//!
//! Errors do not know which command they end, so their hints name any command that can help. Those
//! that name the running one are corrected here, for text and JSON alike.

use std::sync::OnceLock;

/// The command of this process.
static RUNNING: OnceLock<RunningCommand> = OnceLock::new();

/// A word in a hint that stands for any directory.
const ANY_DIR: &str = "DIR";

/// A command and its own arguments, without the options that all commands have.
#[derive(Debug)]
pub struct RunningCommand(pub Vec<String>);

impl RunningCommand {
    /// Makes it the command that hints do not advise. Only the first call counts.
    pub fn install(self) {
        RUNNING.get_or_init(|| self);
    }

    /// Whether `advised`, a command line without the program's name, does the same.
    fn is_repeated_by(&self, advised: &str) -> bool {
        let mut advised: Vec<&str> = advised.split_whitespace().collect();
        let mut own: Vec<&str> = self.0.iter().map(String::as_str).collect();
        // A run over all root modules includes the one that the hint names.
        if let Some(at) = advised.iter().position(|word| *word == "-C") {
            advised.splice(at..advised.len().min(at + 2), ["--recursive"]);
        }
        for words in [&mut advised, &mut own] {
            words.sort_by_key(|word| word.starts_with('-').then_some(*word));
        }
        // Hints have addresses in full.
        let is_same = |(advised, own): (&&str, &&str)| {
            *advised == ANY_DIR || format!("/{advised}").ends_with(&format!("/{own}"))
        };
        advised.len() == own.len() && advised.iter().zip(&own).all(is_same)
    }

    /// The text before and after this command in `clause`.
    fn split<'c>(&self, clause: &'c str) -> Option<(&'c str, &'c str)> {
        clause.match_indices("`provender ").find_map(|(at, start)| {
            let (advised, after) = clause[at + start.len()..].split_once('`')?;
            self.is_repeated_by(advised).then_some((&clause[..at], after))
        })
    }

    /// A clause that only advises this command is dropped. If it changes something first, it says to
    /// run the command again.
    fn corrected_clause(&self, clause: &str) -> Option<String> {
        let Some((before, after)) = self.split(clause) else {
            return Some(clause.to_owned());
        };
        let follows_a_step = ["then run ", "and run "].iter().any(|it| before.ends_with(it));
        let has_a_condition = [" with ", " in "].iter().any(|it| after.starts_with(it));
        if follows_a_step || (before.ends_with("run ") && has_a_condition) {
            let after = after.strip_prefix(" again").unwrap_or(after);
            return Some(format!("{before}this command again{after}"));
        }
        let earlier = before.rsplit_once(", or ").map(|(choice, _)| choice);
        earlier.or(after.split_once(", or ").map(|(_, choice)| choice)).map(str::to_owned)
    }

    fn corrected(&self, hint: &str) -> Option<String> {
        let clauses: Vec<_> = hint.split("; ").filter_map(|it| self.corrected_clause(it)).collect();
        (!clauses.is_empty()).then(|| clauses.join("; "))
    }
}

/// The hints without advice to run the command that failed.
pub(super) fn useful(hints: Vec<String>) -> Vec<String> {
    match RUNNING.get() {
        Some(running) => hints.iter().filter_map(|hint| running.corrected(hint)).collect(),
        None => hints,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_hint_advises_the_command_that_failed() {
        let versions = "the newest is 1.0.0; run `provender versions h.test/a/b` to list all";
        let lock = "run `provender lock`, then commit the file";
        for (command, hint, expected) in [
            ("versions a/b", versions, Some("the newest is 1.0.0")),
            ("versions a/b@2", versions, Some(versions)),
            ("lock", lock, None),
            ("lock --check", lock, Some(lock)),
            ("lock --recursive --upgrade", "run `provender lock -C a --upgrade`", None),
            ("verify --mirror m", "see `provender verify --mirror DIR`", None),
            ("login h", "log in with `provender login h`, or set a token", Some("set a token")),
            (
                "lock",
                "edit it, then run `provender lock`",
                Some("edit it, then run this command again"),
            ),
        ] {
            let running = RunningCommand(command.split(' ').map(str::to_owned).collect());
            assert_eq!(running.corrected(hint).as_deref(), expected, "{command}: {hint}");
        }
    }
}
