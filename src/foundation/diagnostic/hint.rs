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
    pub(crate) roots: Option<RootOption>,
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
    pub fn for_roots(mut self, option: &RootOption) -> Self {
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
            hint.for_roots(&RootOption::for_dir("live/a")),
            "`provender lock -C live/a --upgrade` `provender install a/b` `provender verify`"
        );

        let hint = hint!("run ", ["install"]).for_roots(&RootOption::for_dir("a b"));
        assert_eq!(hint, "run `provender install --recursive`");
    }
}
