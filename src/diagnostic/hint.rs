//! Hints: what the user can do about an error.
//!
//! An error does not know which command it ends, or how many root modules the run has. So a
//! `provender` command in a hint is a value, which the printer completes or leaves out.

use std::fmt::{self, Write};

/// Builds a [`Hint`] from format strings and `provender` commands.
///
/// A command is a list of its subcommand and its arguments, each with `Display`:
///
/// ```text
/// hint!("run ", ["versions", addr], " to list the versions of `{addr}`")
/// ```
///
/// | part | prints | if that command is the one that failed |
/// |---|---|---|
/// | `["lock"]` | `` `provender lock` `` | the clause is left out |
/// | `retry["lock"]` | `` `provender lock` `` | `this command again` |
/// | `again["lock"]` | `` `provender lock` again `` | `this command again` |
///
/// Use `retry` after a step that changes something ("edit it, then run"), and before a condition
/// ("with", "in"). Join clauses with [`Hint::and`] and [`Hint::or`], so that the others stay.
macro_rules! hint {
    (@add $hint:expr $(,)?) => { $hint };
    (@add $hint:expr, $text:literal $($rest:tt)*) => {
        $crate::diagnostic::hint!(@add $hint.text(format_args!($text)) $($rest)*)
    };
    (@add $hint:expr, [$($words:tt)+] $($rest:tt)*) => {
        $crate::diagnostic::hint!(@add $hint, command[$($words)+] $($rest)*)
    };
    (@add $hint:expr, $method:ident[$name:literal $(, $word:expr)* $(,)?] $($rest:tt)*) => {
        $crate::diagnostic::hint!(
            @add $hint.$method($crate::diagnostic::CommandLine::new($name)$(.arg(&$word))*) $($rest)*
        )
    };
    ($($parts:tt)+) => { $crate::diagnostic::hint!(@add $crate::diagnostic::Hint::default(), $($parts)+) };
}
pub(crate) use hint;

/// An action for the user, with literals in backticks and without a final period.
///
/// Plain text converts with `into`. Text that names a `provender` command is built with `hint!`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct Hint(Vec<Part>);

#[derive(Debug, Clone, PartialEq, Eq, Hash)]
enum Part {
    Text(String),
    Command(CommandLine, Wording),
    /// Starts another clause.
    Separator(&'static str),
}

/// See the table at `hint!`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
enum Wording {
    Plain,
    Retry,
    Again,
}

/// A `provender` command that a hint suggests.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct CommandLine {
    /// E.g. `lock`.
    pub subcommand: &'static str,
    /// One word each, without the options that select root modules.
    pub args: Vec<String>,
    /// The root modules that the command is for; `None` for the current directory.
    pub roots: Option<RootOption>,
}

/// The option that selects the root modules of a command.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum RootOption {
    /// `-C DIR`
    Chdir(String),
    /// `--recursive`
    Recursive,
}

impl RootOption {
    /// Selects the root module in `dir`, or all of them if a shell would need quotes for `dir`.
    pub fn for_dir(dir: &str) -> Self {
        let is_plain = |c: char| c.is_ascii_alphanumeric() || "._/-".contains(c);
        if dir.starts_with('-') || !dir.chars().all(is_plain) {
            return Self::Recursive;
        }
        Self::Chdir(dir.to_owned())
    }
}

impl CommandLine {
    /// A command without arguments.
    pub fn new(subcommand: &'static str) -> Self {
        Self { subcommand, args: Vec::new(), roots: None }
    }

    /// Appends one word.
    #[must_use]
    pub fn arg(mut self, word: &(impl ToString + ?Sized)) -> Self {
        self.args.push(word.to_string());
        self
    }

    /// With an address, `install` does not work on root modules.
    fn works_on_roots(&self) -> bool {
        let has_address = self.args.first().is_some_and(|word| !word.starts_with("--"));
        ["lock", "tree", "upgrade"].contains(&self.subcommand)
            || (self.subcommand == "install" && !has_address)
    }
}

impl fmt::Display for CommandLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`provender {}", self.subcommand)?;
        match &self.roots {
            Some(RootOption::Chdir(dir)) => write!(f, " -C {dir}")?,
            Some(RootOption::Recursive) => f.write_str(" --recursive")?,
            None => {}
        }
        self.args.iter().try_for_each(|word| write!(f, " {word}"))?;
        f.write_char('`')
    }
}

impl Hint {
    /// Appends text.
    #[must_use]
    pub fn text(self, text: impl fmt::Display) -> Self {
        self.with(Part::Text(text.to_string()))
    }

    /// Appends a command. The clause is left out if that command is the one that failed.
    #[must_use]
    pub fn command(self, command: CommandLine) -> Self {
        self.with(Part::Command(command, Wording::Plain))
    }

    /// Appends a command that reads "this command again" if it is the one that failed.
    #[must_use]
    pub fn retry(self, command: CommandLine) -> Self {
        self.with(Part::Command(command, Wording::Retry))
    }

    /// Like [`Self::retry`], but any other command is followed by "again", too.
    #[must_use]
    pub fn again(self, command: CommandLine) -> Self {
        self.with(Part::Command(command, Wording::Again))
    }

    /// Appends a clause after `; `.
    #[must_use]
    pub fn and(self, clause: impl Into<Self>) -> Self {
        self.join("; ", clause.into())
    }

    /// Appends an alternative after `, or `.
    #[must_use]
    pub fn or(self, clause: impl Into<Self>) -> Self {
        self.join(", or ", clause.into())
    }

    fn join(self, separator: &'static str, clause: Self) -> Self {
        clause.0.into_iter().fold(self.with(Part::Separator(separator)), Self::with)
    }

    fn with(mut self, part: Part) -> Self {
        self.0.push(part);
        self
    }

    /// Adds `option` to the commands that work on root modules.
    #[must_use]
    pub fn for_roots(mut self, option: &RootOption) -> Self {
        for part in &mut self.0 {
            if let Part::Command(command, _) = part
                && command.works_on_roots()
            {
                command.roots = Some(option.clone());
            }
        }
        self
    }

    /// The hint without the advice to run the command that failed; `None` if nothing remains.
    pub fn without(&self, has_failed: impl Fn(&CommandLine) -> bool) -> Option<Self> {
        let is_useless =
            |part: &Part| matches!(part, Part::Command(it, Wording::Plain) if has_failed(it));
        let reworded = |part: &Part| match part {
            Part::Command(it, _) if has_failed(it) => Part::Text("this command again".to_owned()),
            Part::Command(..) | Part::Text(_) | Part::Separator(_) => part.clone(),
        };
        let mut kept = Vec::new();
        // A clause that is left out passes its separator to the next one.
        let mut separator = None;
        for clause in self.0.chunk_by(|_, next| !matches!(next, Part::Separator(_))) {
            let start = usize::from(matches!(clause, [Part::Separator(_), ..]));
            let (own, parts) = clause.split_at(start);
            if separator != Some(&Part::Separator("; ")) {
                separator = own.first();
            }
            if !parts.iter().any(is_useless) {
                let separator = separator.take().filter(|_| !kept.is_empty());
                kept.extend(separator.into_iter().chain(parts).map(reworded));
            }
        }
        (!kept.is_empty()).then_some(Self(kept))
    }
}

impl fmt::Display for Hint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|part| match part {
            Part::Text(text) => f.write_str(text),
            Part::Separator(text) => f.write_str(text),
            Part::Command(command, Wording::Plain | Wording::Retry) => command.fmt(f),
            Part::Command(command, Wording::Again) => write!(f, "{command} again"),
        })
    }
}

impl From<String> for Hint {
    fn from(text: String) -> Self {
        Self(vec![Part::Text(text)])
    }
}

impl From<&str> for Hint {
    fn from(text: &str) -> Self {
        text.to_owned().into()
    }
}

/// Compares the printed text.
#[cfg(test)]
impl PartialEq<&str> for Hint {
    fn eq(&self, text: &&str) -> bool {
        self.to_string().as_str() == *text
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_commands_for_root_modules_get_the_option() {
        let hint = hint!(["lock", "--upgrade"], " ", ["install", "a/b"], " ", ["verify"]);
        assert_eq!(
            hint.for_roots(&RootOption::for_dir("live/a")),
            "`provender lock -C live/a --upgrade` `provender install a/b` `provender verify`"
        );
        let hint = hint!("run ", ["install"]).for_roots(&RootOption::for_dir("a b"));
        assert_eq!(hint, "run `provender install --recursive`");
    }

    #[test]
    fn the_command_that_failed_is_not_suggested() {
        let lock = || hint!("run ", ["lock"]);
        for (hint, expected) in [
            (lock(), None),
            (hint!("run ", ["verify"]), Some("run `provender verify`")),
            (hint!("a").and(lock()), Some("a")),
            (lock().or("b"), Some("b")),
            (hint!("a").and(lock()).or("b"), Some("a; b")),
            (hint!("a").or(lock()).and("b"), Some("a; b")),
            (hint!("edit it and run ", retry["lock"]), Some("edit it and run this command again")),
            (hint!("wait, then run ", again["lock"]), Some("wait, then run this command again")),
        ] {
            let kept = hint.without(|command| command.subcommand == "lock");
            assert_eq!(kept.map(|it| it.to_string()).as_deref(), expected, "{hint}");
        }
    }
}
