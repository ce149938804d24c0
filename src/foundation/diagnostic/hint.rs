//! Hints: what the user can do about an error.
//!
//! An error does not know the other errors of the run. So commands and lists in a hint are values,
//! which [`Hint::merge`] combines.

use std::collections::{BTreeSet, HashMap};
use std::fmt;

use crate::diagnostic::command_line::{CommandLine, HintTarget};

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
    /// Printed with commas.
    List(BTreeSet<String>),
}

/// A hint, and the root module that it is for if the run has several.
type RootHint<'r> = (Hint, Option<&'r str>);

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

    /// Appends text that becomes a list if the hints of several errors differ only in it.
    #[must_use]
    pub fn item(self, text: impl Into<String>) -> Self {
        self.with(Part::List(BTreeSet::from([text.into()])))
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
            if let Part::Command(command) = part {
                command.set_roots(option);
            }
        }
        self
    }

    /// One hint for all `hints` with the same wording, in order of first appearance. Each comes with
    /// its root module, if the run has several.
    pub fn merge<'r>(hints: impl IntoIterator<Item = RootHint<'r>>) -> Vec<Self> {
        let mut shapes = Vec::new();
        let mut by_shape = HashMap::<_, Vec<_>>::new();
        for (hint, root) in hints {
            let shape = Self(hint.0.iter().map(Part::shape).collect());
            if !by_shape.contains_key(&shape) {
                shapes.push(shape.clone());
            }
            by_shape.entry(shape).or_default().push((hint, root));
        }

        let merge = |shape: &Self| {
            let parts = shape.0.iter().enumerate();
            Self(parts.flat_map(|(index, part)| part.merge(index, &by_shape[shape])).collect())
        };
        shapes.iter().map(merge).collect()
    }
}

impl Part {
    fn shape(&self) -> Self {
        match self {
            Self::Text(_) => self.clone(),
            Self::Command(command) => Self::Command(command.shape()),
            Self::List(_) => Self::List(BTreeSet::new()),
        }
    }

    /// Combines the parts at `index` of `hints`, which have this shape.
    fn merge(&self, index: usize, hints: &[RootHint<'_>]) -> Vec<Self> {
        let mut commands = Vec::new();
        let mut items = BTreeSet::new();
        for (hint, root) in hints {
            match &hint.0[index] {
                Self::Text(_) => {}
                Self::Command(command) => commands.push((command, *root)),
                Self::List(list) => items.extend(list.iter().cloned()),
            }
        }

        match self {
            Self::Text(_) => vec![self.clone()],
            Self::List(_) => vec![Self::List(items)],
            Self::Command(shape) => {
                let separated = |command| [Self::Text(" and ".to_owned()), Self::Command(command)];
                shape.clone().merge(&commands).into_iter().flat_map(separated).skip(1).collect()
            }
        }
    }
}

impl fmt::Display for Hint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|part| match part {
            Part::Text(text) => f.write_str(text),
            Part::Command(command) => command.fmt(f),
            Part::List(items) => f.write_str(&Vec::from_iter(items.clone()).join(", ")),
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
    fn merged_hint_upgrades_only_what_each_root_module_needs() {
        for (upgrades, source, expected) in [
            ([("a", "x"), ("a", "y")], None, "`provender lock --root a --upgrade x y`"),
            ([("a", "x"), ("b", "x")], Some("s"), "`provender lock --root a --root b --upgrade x`"),
            ([("a", "x"), ("b", "y")], Some("s"), "`provender lock --root a --root b --upgrade s`"),
            (
                [("a", "x"), ("b", "y")],
                None,
                "`provender lock --root a --upgrade x` and `provender lock --root b --upgrade y`",
            ),
        ] {
            let hints = upgrades.map(|(root, name)| {
                let lock = CommandLine::new("lock").upgrade(name.into(), source.map(Into::into));
                (Hint::default().command(lock), Some(root))
            });

            assert_eq!(Hint::merge(hints), [expected]);
        }
    }
}
