//! Values for the input variables of root modules, given by options and in the environment.

use std::path::PathBuf;

use crate::config::{Environment, environment};

/// The next word after one of these flags of `init` is its value, even if it looks like a flag.
const OTHER_FLAGS_WITH_VALUES: [&str; 7] = [
    "backend-config",
    "from-module",
    "json-into",
    "lock-timeout",
    "lockfile",
    "plugin-dir",
    "test-directory",
];

/// An occurrence of `-var` or `-var-file`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum GivenVariable {
    /// A value for the variable `name`. The type of the variable decides how `text` is parsed.
    Value { name: String, text: String },
    /// A file with values.
    File(PathBuf),
}

impl GivenVariable {
    /// Parses the argument of `-var`: `NAME=VALUE`.
    pub fn parse(text: &str) -> Option<Self> {
        let (name, text) = text.split_once('=')?;
        let (name, text) = (name.trim().to_owned(), text.to_owned());
        (!name.is_empty()).then_some(Self::Value { name, text })
    }

    /// The values in the arguments that the environment adds to the tools' `init`. Their other
    /// flags are ignored. Fails with the name of a variable that cannot be split into words.
    pub(super) fn of_environment(environment: &Environment) -> Result<Vec<Self>, &'static str> {
        let mut words = Vec::new();
        // The tools add them in this order, and later values win.
        for name in [environment::TF_CLI_ARGS_INIT, environment::TF_CLI_ARGS] {
            words.extend(split_words(environment.get(name).unwrap_or_default()).ok_or(name)?);
        }
        Ok(Self::of_arguments(words.into_iter()))
    }

    /// Reads `-var X`, `-var=X` and the same for `-var-file`, with one or two dashes.
    fn of_arguments(mut words: impl Iterator<Item = String>) -> Vec<Self> {
        let mut given = Vec::new();
        while let Some(word) = words.next() {
            let Some(flag) = word.strip_prefix('-') else {
                continue;
            };
            let flag = flag.strip_prefix('-').unwrap_or(flag);
            let (flag, value) = match flag.split_once('=') {
                Some((flag, value)) => (flag, Some(value.to_owned())),
                None => (flag, None),
            };
            let mut value = || value.clone().or_else(|| words.next());
            match flag {
                "var" => given.extend(value().as_deref().and_then(Self::parse)),
                "var-file" => given.extend(value().map(|file| Self::File(file.into()))),
                _ if OTHER_FLAGS_WITH_VALUES.contains(&flag) => drop(value()),
                _ => {}
            }
        }
        given
    }
}

/// Splits arguments as the tools do. Unlike in a shell, `\` escapes every character in double quotes, and `#`
/// starts no comment. `None` for open quotes, and for operators of a shell, at which the tools stop or
/// change their rules.
fn split_words(text: &str) -> Option<Vec<String>> {
    let (mut words, mut word, mut quote) = (Vec::new(), None::<String>, None);
    let mut characters = text.chars();
    while let Some(c) = characters.next() {
        match (quote, c) {
            (None | Some('"'), '\\') => word.get_or_insert_default().push(characters.next()?),
            (None, ' ' | '\t' | '\r' | '\n') => words.extend(word.take()),
            (None, ';' | '&' | '|' | '<' | '>' | '(' | ')' | '`') => return None,
            (None, '"' | '\'') => (quote, word) = (Some(c), Some(word.unwrap_or_default())),
            _ if quote == Some(c) => quote = None,
            _ => word.get_or_insert_default().push(c),
        }
    }
    words.extend(word);
    quote.is_none().then_some(words)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_are_split_as_in_the_tools() {
        for (text, expected) in [
            (r#"a"\b" 'c\d' e\ f"#, Some(&["ab", r"c\d", "e f"][..])),
            ("a\r#b '' \"';'\"", Some(&["a", "#b", "", "';'"])),
            ("a;b", None),
            ("a `b c`", None),
            ("'a", None),
            ("a\\", None),
        ] {
            let expected = expected.map(|words| words.iter().map(ToString::to_string).collect());
            assert_eq!(split_words(text), expected, "{text}");
        }
    }

    #[test]
    fn arguments_for_the_tools_give_values() {
        let value = |name: &str, text: &str| GivenVariable::Value {
            name: name.to_owned(),
            text: text.to_owned(),
        };
        let pairs = [
            ("TF_CLI_ARGS", "-no-color -var a=1 --var='b=x y' -upgrade -backend-config -var=e=1"),
            ("TF_CLI_ARGS_init", "-var-file=x.tfvars -var 'c=[\"=\"]' -var"),
            ("TF_CLI_ARGS_plan", "-var d=1"),
        ];
        let pairs = pairs.map(|(name, value)| (name.to_owned(), value.to_owned()));
        assert_eq!(
            GivenVariable::of_environment(&pairs.into_iter().collect()).unwrap(),
            [
                GivenVariable::File("x.tfvars".into()),
                value("c", "[\"=\"]"),
                value("a", "1"),
                value("b", "x y"),
            ]
        );
    }
}
