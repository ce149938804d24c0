//! Hints: what the user can do about an error.
//!
//! An error does not know how many root modules the run has. So a
//! `provender` command in a hint is a value, which the printer completes.

use std::fmt::{self, Write};

/// Builds a [`Hint`] from format strings and `provender` commands.
///
/// A command is a list of its subcommand and its arguments, each with `Display`:
///
/// ```text
/// hint!("run ", ["versions", addr], " to list the versions of `{addr}`")
/// ```
#[macro_export]
macro_rules! hint {
    (@add $hint:expr $(,)?) => { $hint };
    (@add $hint:expr, $text:literal $($rest:tt)*) => {
        $crate::diagnostic::hint!(@add $hint.text(format_args!($text)) $($rest)*)
    };
    (@add $hint:expr, [$name:literal $(, $word:expr)* $(,)?] $($rest:tt)*) => {
        $crate::diagnostic::hint!(
            @add $hint.command($crate::diagnostic::CommandLine::new($name)$(.arg(&$word))*) $($rest)*
        )
    };
    ($($parts:tt)+) => { $crate::diagnostic::hint!(@add $crate::diagnostic::Hint::default(), $($parts)+) };
}
pub use hint;

/// An action for the user, with literals in backticks and without a final period.
///
/// Plain text converts with `into`. Text that names a `provender` command is built with `hint!`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct Hint(Vec<Part>);

#[derive(Debug, Clone, PartialEq, Eq, Hash)]
enum Part {
    Text(String),
    Command(CommandLine),
}

/// A `provender` command that a hint suggests.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct CommandLine {
    /// E.g. `lock`.
    pub(crate) subcommand: &'static str,
    /// One word each, without the options that select root modules.
    pub args: Vec<String>,
    /// The root modules that the command is for; `None` for the current directory.
    pub(crate) roots: Option<HintTarget>,
}

/// The root modules that a command is for.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum HintTarget {
    /// `--root DIR` for each.
    Named(Vec<String>),
    /// The same, for some results of a recursive run. If they are many, a command that leaves
    /// everything alone that fits gets `--recursive` instead.
    Found(Vec<String>),
    /// All root modules of the run. `options` are its `--root` and `--exclude`, with their values.
    Run { is_recursive: bool, options: Vec<(&'static str, String)> },
}

/// How many `--root` options are easy to read.
const MAX_NAMED_ROOTS: usize = 5;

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
            || (self.subcommand == "verify" && self.args == ["--registry"])
    }

    /// Whether it also changes root modules whose lock files fit.
    fn changes_every_root(&self) -> bool {
        let is_change = |word: &String| ["--upgrade", "--prune", "--platform"].contains(&&**word);
        self.subcommand == "upgrade" || self.args.iter().any(is_change)
    }
}

impl fmt::Display for CommandLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`provender {}", self.subcommand)?;
        match &self.roots {
            Some(HintTarget::Run { is_recursive, options }) => {
                if *is_recursive {
                    f.write_str(" --recursive")?;
                }
                for (name, value) in options {
                    write!(f, " {name} {}", shell_word(value))?;
                }
            }
            Some(HintTarget::Found(dirs))
                if dirs.len() > MAX_NAMED_ROOTS && !self.changes_every_root() =>
            {
                f.write_str(" --recursive")?;
            }
            Some(HintTarget::Named(dirs) | HintTarget::Found(dirs)) => {
                dirs.iter().try_for_each(|dir| write!(f, " --root {}", shell_word(dir)))?;
            }
            None => {}
        }
        self.args.iter().try_for_each(|word| write!(f, " {word}"))?;
        f.write_char('`')
    }
}

/// A directory as one word for a shell, which does not look like an option.
pub fn shell_word(dir: &str) -> String {
    let prefix = if dir.starts_with('-') { "./" } else { "" };

    let is_plain = |c: char| c.is_ascii_alphanumeric() || "._/-".contains(c);
    if dir.chars().all(is_plain) {
        return format!("{prefix}{dir}");
    }
    format!("'{prefix}{}'", dir.replace('\'', r"'\''"))
}

impl Hint {
    /// Appends text.
    #[must_use]
    pub fn text(self, text: impl fmt::Display) -> Self {
        self.with(Part::Text(text.to_string()))
    }

    /// Appends a command.
    #[must_use]
    pub fn command(self, command: CommandLine) -> Self {
        self.with(Part::Command(command))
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
        clause.0.into_iter().fold(self.text(separator), Self::with)
    }

    fn with(mut self, part: Part) -> Self {
        self.0.push(part);
        self
    }

    /// Adds `option` to the commands that work on root modules.
    #[must_use]
    pub fn for_roots(mut self, option: &HintTarget) -> Self {
        for part in &mut self.0 {
            if let Part::Command(command) = part
                && command.works_on_roots()
            {
                command.roots = Some(option.clone());
            }
        }
        self
    }
}

impl fmt::Display for Hint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|part| match part {
            Part::Text(text) => f.write_str(text),
            Part::Command(command) => command.fmt(f),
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
            hint.for_roots(&HintTarget::Named(vec!["live/a".to_owned()])),
            "`provender lock --root live/a --upgrade` `provender install a/b` `provender verify`"
        );

        let odd = HintTarget::Named(vec!["it's".to_owned(), "-a".to_owned()]);
        let hint = hint!("run ", ["install"]).for_roots(&odd);
        assert_eq!(hint, r"run `provender install --root 'it'\''s' --root ./-a`");
    }

    #[test]
    fn only_a_command_that_keeps_what_fits_is_widened_to_all_root_modules() {
        let dirs = Vec::from(["a", "b", "c", "d", "e", "f"].map(str::to_owned));
        let is_recursive =
            |hint: Hint, option| hint.for_roots(&option).to_string().contains("--recursive");

        assert!(is_recursive(hint!(["lock"]), HintTarget::Found(dirs.clone())));
        assert!(!is_recursive(hint!(["lock"]), HintTarget::Found(dirs[1..].to_vec())));
        assert!(!is_recursive(hint!(["lock"]), HintTarget::Named(dirs.clone())));
        assert!(!is_recursive(hint!(["lock", "--upgrade"]), HintTarget::Found(dirs.clone())));
        assert!(!is_recursive(hint!(["upgrade"]), HintTarget::Found(dirs)));
    }
}
