//! Hints: what the user can do about an error.
//!
//! An error does not know the other errors of the run. So commands and lists in a hint are values,
//! which [`Hint::merge`] combines.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::fmt;

use crate::diagnostic::suggestion::Suggestion;

/// Builds a [`Hint`] from format strings and [`Suggestion`]s:
///
/// ```text
/// hint!("run ", Suggestion::ShowTree, " to see which modules require `{addr}`")
/// ```
#[macro_export]
macro_rules! hint {
    (@add $hint:expr $(,)?) => { $hint };
    (@add $hint:expr, $text:literal $($rest:tt)*) => {
        $crate::diagnostic::hint!(@add $hint.text(format_args!($text)) $($rest)*)
    };
    (@add $hint:expr, $command:expr $(, $($rest:tt)*)?) => {
        $crate::diagnostic::hint!(@add $hint.command($command) $(, $($rest)*)?)
    };
    ($($parts:tt)+) => { $crate::diagnostic::hint!(@add $crate::diagnostic::Hint::default(), $($parts)+) };
}
pub use hint;

/// An action for the user, with literals in backticks and without a final period.
///
/// Plain text converts with `into`. Text with a [`Suggestion`] is built with `hint!`. A hint has no
/// `Display`, because only `cli` can spell its commands.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct Hint(Vec<HintPart>);

#[derive(Debug, Clone, PartialEq, Eq, Hash)]
enum HintPart {
    Text(String),
    Command(Suggestions),
    /// Items that are printed with commas between them. Merging hints unites their lists.
    List(BTreeSet<String>),
}

/// The commands to print at one position of a hint, each with the names of the root modules that
/// need it. A command without names is for the whole run. Only merged [`Suggestion::Lock`] and
/// [`Suggestion::AddToMirror`] values give the map several entries.
pub type Suggestions = BTreeMap<Suggestion, BTreeSet<String>>;

impl Hint {
    /// Appends text.
    #[must_use]
    pub fn text(self, text: impl fmt::Display) -> Self {
        self.with(HintPart::Text(text.to_string()))
    }

    /// Appends a command.
    #[must_use]
    pub fn command(self, command: impl Into<Suggestion>) -> Self {
        self.with(HintPart::Command(Suggestions::from([(command.into(), BTreeSet::new())])))
    }

    /// Appends `text` as a list with one item. Hints that differ only in such items are merged into
    /// one hint that lists them all.
    #[must_use]
    pub fn item(self, text: impl Into<String>) -> Self {
        self.with(HintPart::List(BTreeSet::from([text.into()])))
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

    fn with(mut self, part: HintPart) -> Self {
        self.0.push(part);
        self
    }

    /// Records which root modules need the commands of this hint. A command that already names root
    /// modules is unchanged.
    #[must_use]
    pub fn for_roots(mut self, names: impl IntoIterator<Item: Into<String>>) -> Self {
        let names: BTreeSet<String> = names.into_iter().map(Into::into).collect();

        for part in &mut self.0 {
            let HintPart::Command(suggestions) = part else { continue };
            for roots in suggestions.values_mut().filter(|roots| roots.is_empty()) {
                roots.clone_from(&names);
            }
        }
        self
    }

    /// Adds `constraints` to a command that adds `addr` to a mirror. The command would otherwise
    /// add the newest version, which may not fit.
    #[must_use]
    pub fn with_constraints(mut self, addr: &str, constraints: &str) -> Self {
        for part in &mut self.0 {
            let HintPart::Command(suggestions) = part else { continue };

            for (mut suggestion, roots) in std::mem::take(suggestions) {
                if let Suggestion::AddToMirror(addition) = &mut suggestion
                    && let Some(package) = &mut addition.package
                    && package == addr
                    && !constraints.is_empty()
                {
                    *package = format!("{addr}@{constraints}");
                }
                suggestions.insert(suggestion, roots);
            }
        }
        self
    }

    /// The commands in the hint.
    pub fn suggestions(&self) -> impl Iterator<Item = &Suggestion> {
        let commands = self.0.iter().filter_map(|part| {
            let HintPart::Command(suggestions) = part else { return None };
            Some(suggestions.keys())
        });
        commands.flatten()
    }

    /// Whether the hint suggests adding a package to a mirror.
    pub fn adds_to_mirror(&self) -> bool {
        self.suggestions().any(|suggestion| matches!(suggestion, Suggestion::AddToMirror(_)))
    }

    /// One hint for all `hints` with the same wording, in order of first appearance.
    pub fn merge(hints: impl IntoIterator<Item = Self>) -> Vec<Self> {
        let mut merged: Vec<Self> = Vec::new();
        let mut indices = HashMap::new();

        for hint in hints {
            let key: Vec<_> = hint.0.iter().map(HintPart::merge_key).collect();
            let index = *indices.entry(key).or_insert(merged.len());

            if let Some(first) = merged.get_mut(index) {
                first.0.iter_mut().zip(hint.0).for_each(|(part, other)| part.merge(other));
            } else {
                merged.push(hint);
            }
        }
        merged
    }

    /// The text of the hint, in which `spell` writes the commands.
    pub fn render(&self, spell: impl Fn(&Suggestions) -> String) -> String {
        let texts = self.0.iter().map(|part| match part {
            HintPart::Text(text) => text.clone(),
            HintPart::Command(suggestions) => spell(suggestions),
            HintPart::List(items) => Vec::from_iter(items.clone()).join(", "),
        });
        texts.collect()
    }

    /// The text of the hint; `None` if it has a [`Suggestion`].
    pub fn plain_text(&self) -> Option<String> {
        let has_command = self.0.iter().any(|part| matches!(part, HintPart::Command(_)));
        (!has_command).then(|| self.render(|_| String::new()))
    }
}

impl HintPart {
    /// A value that is equal for the parts that [`Self::merge`] can combine.
    fn merge_key(&self) -> Self {
        match self {
            Self::Text(_) => self.clone(),
            Self::Command(suggestions) => {
                let keys = suggestions.keys().map(Suggestion::merge_key);
                Self::Command(keys.map(|key| (key, BTreeSet::new())).collect())
            }
            Self::List(_) => Self::List(BTreeSet::new()),
        }
    }

    fn merge(&mut self, other: Self) {
        match (self, other) {
            (Self::List(items), Self::List(others)) => items.extend(others),
            (Self::Command(suggestions), Self::Command(others)) => {
                for (suggestion, roots) in others {
                    suggestions.entry(suggestion).or_default().extend(roots);
                }
            }
            (Self::Text(_) | Self::List(_) | Self::Command(_), _) => {}
        }
    }
}

impl From<String> for Hint {
    fn from(text: String) -> Self {
        Self(vec![HintPart::Text(text)])
    }
}

impl From<&str> for Hint {
    fn from(text: &str) -> Self {
        text.to_owned().into()
    }
}

/// Compares the plain text.
impl PartialEq<&str> for Hint {
    fn eq(&self, text: &&str) -> bool {
        self.plain_text().as_deref() == Some(*text)
    }
}
