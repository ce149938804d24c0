//! The arguments of `init` that affect which packages are installed, such as `-var` and
//! `-plugin-dir`, from the command line and from `TF_CLI_ARGS` and `TF_CLI_ARGS_init`.

use std::path::PathBuf;

use provender_foundation::address::clean_path;
use provender_settings::{Environment, environment};

use crate::scan::DEFAULT_TEST_DIR;

/// The variables with arguments for `init`. The tools add them in this order, and later values win.
const CLI_ARGS_VARIABLES: [&str; 2] = [environment::TF_CLI_ARGS_INIT, environment::TF_CLI_ARGS];

/// The next word after one of these flags is its value, even if it looks like a flag.
const FLAGS_WITH_VALUES: &[&str] = &[
    "backend-config",
    "chdir",
    "from-module",
    "json-into",
    "lock-timeout",
    "lockfile",
    "plugin-dir",
    "policies",
    "state",
    "state-provider-lock-file",
    "test-directory",
    "var",
    "var-file",
];

/// The flags that take no value from the next word. A flag that is in neither list may belong to a
/// newer release, and takes the next word unless that is a flag.
const SWITCHES: &[&str] = &[
    "auto-approve",
    "backend",
    "cloud",
    "compact-warnings",
    "concise",
    "consolidate-errors",
    "consolidate-warnings",
    "destroy",
    "force-copy",
    "get",
    "h",
    "help",
    "ignore-remote-version",
    "input",
    "json",
    "lock",
    "migrate-state",
    "no-color",
    "reconfigure",
    "refresh",
    "refresh-only",
    "show-sensitive",
    "suppress-forget-errors",
    "update",
    "upgrade",
    "v",
    "version",
];

/// An occurrence of `-var` or `-var-file`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum VariableArg {
    /// A value for the variable `name`. The type of the variable decides how `text` is parsed.
    Value { name: String, text: String },
    /// A file with values.
    File(PathBuf),
}

impl VariableArg {
    /// Parses the argument of `-var`: `NAME=VALUE`.
    pub fn parse(text: &str) -> Option<Self> {
        let (name, text) = text.split_once('=')?;
        let name = name.trim();
        if name.is_empty() {
            return None;
        }

        Some(Self::Value { name: name.to_owned(), text: text.to_owned() })
    }

    /// The `-var` and `-var-file` flags in the arguments that the environment adds to the tools'
    /// `init`. Their other flags are ignored.
    ///
    /// Fails if a variable cannot be split into words. The error is its name.
    pub(crate) fn from_environment(environment: &Environment) -> Result<Vec<Self>, &'static str> {
        let parse_flag = |(flag, value): (String, String)| match flag.as_str() {
            "var" => Self::parse(&value),
            "var-file" => Some(Self::File(value.into())),
            _ => None,
        };
        Ok(parse_init_flags(environment)?.into_iter().filter_map(parse_flag).collect())
    }
}

/// The directories of `-plugin-dir` in the arguments that the environment adds to `init`
/// (facts/providers 6.10). Relative ones start from the root module.
///
/// Fails if one of the variables contains `-plugin-dir` and any of them cannot be split into words.
/// The error is the name of the latter.
pub fn plugin_dirs(environment: &Environment) -> Result<Vec<PathBuf>, &'static str> {
    let has_flag =
        |name: &&str| environment.get(name).is_some_and(|args| args.contains("-plugin-dir"));
    if !CLI_ARGS_VARIABLES.iter().any(has_flag) {
        return Ok(Vec::new());
    }

    let flags = parse_init_flags(environment)?.into_iter();
    Ok(flags.filter(|(flag, _)| *flag == "plugin-dir").map(|(_, dir)| dir.into()).collect())
}

/// The last `-test-directory` in the arguments that the environment adds to `init`.
pub fn test_dir_arg(environment: &Environment) -> Option<String> {
    let flags = parse_init_flags(environment).unwrap_or_default();
    flags.iter().rfind(|(flag, _)| flag == "test-directory").map(|(_, dir)| clean_test_dir(dir))
}

/// Whether the arguments that the environment adds to `init` forbid it to change the lock file. If they
/// cannot be split into words, it is enough that they mention the flag.
pub fn has_read_only_lock_file(environment: &Environment) -> bool {
    if let Ok(words) = init_words(environment) {
        return parse_flags(&words).has_read_only_lock_file();
    }

    let mut texts = CLI_ARGS_VARIABLES.into_iter().filter_map(|name| environment.get(name));
    texts.any(|text| text.contains("-lockfile") && text.contains("readonly"))
}

/// The directory in which the tools' `init` looks for tests.
pub(super) fn test_dir(environment: &Environment) -> String {
    test_dir_arg(environment).unwrap_or_else(|| DEFAULT_TEST_DIR.to_owned())
}

/// Normalises the value of `-test-directory` to a relative path. The tools append even an absolute
/// path to the root module's directory.
pub(super) fn clean_test_dir(dir: &str) -> String {
    clean_path(&format!("./{}", dir.replace(std::path::MAIN_SEPARATOR, "/")))
}

/// The values of `-backend-config` in the arguments that the environment adds to `init`.
pub(super) fn backend_args(environment: &Environment) -> Vec<String> {
    let flags = parse_init_flags(environment).unwrap_or_default().into_iter();
    flags.filter(|(flag, _)| flag == "backend-config").map(|(_, value)| value).collect()
}

/// The words in [`CLI_ARGS_VARIABLES`], or the name of the variable that cannot be split.
fn init_words(environment: &Environment) -> Result<Vec<String>, &'static str> {
    let mut words = Vec::new();
    for name in CLI_ARGS_VARIABLES {
        words.extend(split_words(environment.get(name).unwrap_or_default()).ok_or(name)?);
    }
    Ok(words)
}

/// The flags with values in [`CLI_ARGS_VARIABLES`].
fn parse_init_flags(environment: &Environment) -> Result<Vec<(String, String)>, &'static str> {
    let flags = parse_flags(&init_words(environment)?).flags;
    Ok(flags.into_iter().filter_map(|flag| Some((flag.name, flag.value?))).collect())
}

/// A flag of the tools, without its dashes.
#[derive(Debug)]
pub struct ToolFlag {
    pub name: String,
    pub value: Option<String>,
    /// The index of its word.
    pub position: usize,
}

impl ToolFlag {
    /// Whether it is known if this flag takes a value.
    pub fn is_known(&self) -> bool {
        FLAGS_WITH_VALUES.contains(&&*self.name) || SWITCHES.contains(&&*self.name)
    }
}

/// The arguments of a tool.
#[derive(Debug, Default)]
pub struct ParsedFlags {
    pub flags: Vec<ToolFlag>,
    /// The indexes of the words that are neither flags nor values.
    pub operands: Vec<usize>,
    /// Whether there is a `--` or a `-`, after which no flag follows.
    pub has_terminator: bool,
}

impl ParsedFlags {
    /// Whether there is an operand, or a value is missing. The tools' `init` refuses both.
    pub fn is_malformed(&self) -> bool {
        let lacks_value =
            |flag: &ToolFlag| flag.value.is_none() && FLAGS_WITH_VALUES.contains(&&*flag.name);
        !self.operands.is_empty() || self.flags.iter().any(lacks_value)
    }

    /// Whether `-lockfile=readonly` applies.
    pub fn has_read_only_lock_file(&self) -> bool {
        self.last("lockfile").is_some_and(|flag| flag.value.as_deref() == Some("readonly"))
    }

    /// The last flag with this name, which overrides the others.
    pub fn last(&self, name: &str) -> Option<&ToolFlag> {
        self.flags.iter().rfind(|flag| flag.name == name)
    }
}

/// Parses `-FLAG`, `-FLAG VALUE` and `-FLAG=VALUE`, with one or two dashes.
pub fn parse_flags(words: &[String]) -> ParsedFlags {
    let mut words = words.iter().enumerate().peekable();
    let mut parsed = ParsedFlags::default();

    while let Some((position, word)) = words.next() {
        let flag = match word.strip_prefix('-') {
            Some("-") if !parsed.has_terminator => {
                parsed.has_terminator = true;
                continue;
            }
            Some(flag) if !parsed.has_terminator && !flag.is_empty() => flag,
            Some(_) | None => {
                parsed.has_terminator |= word == "-";
                parsed.operands.push(position);
                continue;
            }
        };

        let flag = flag.strip_prefix('-').unwrap_or(flag);
        let takes = |(_, next): &(usize, &String)| {
            FLAGS_WITH_VALUES.contains(&flag)
                || !(SWITCHES.contains(&flag) || next.starts_with('-'))
        };
        let (name, value) = match flag.split_once('=') {
            Some((name, value)) => (name, Some(value.to_owned())),
            None => (flag, words.next_if(takes).map(|(_, value)| value.clone())),
        };
        parsed.flags.push(ToolFlag { name: name.to_owned(), value, position });
    }

    parsed
}

/// Splits arguments as the tools do. Unlike in a shell, `\` escapes every character in double
/// quotes, and `#` starts no comment. `None` for open quotes, and for operators of a shell, at
/// which the tools stop or change their rules.
pub fn split_words(text: &str) -> Option<Vec<String>> {
    let mut words = Vec::new();
    let mut word: Option<String> = None;
    let mut quote = None;
    let mut characters = text.chars();

    while let Some(c) = characters.next() {
        match (quote, c) {
            (None | Some('"'), '\\') => word.get_or_insert_default().push(characters.next()?),
            (None, ' ' | '\t' | '\r' | '\n') => words.extend(word.take()),
            (None, ';' | '&' | '|' | '<' | '>' | '(' | ')' | '`') => return None,
            (None, '"' | '\'') => {
                quote = Some(c);
                word = Some(word.unwrap_or_default());
            }
            _ if quote == Some(c) => quote = None,
            _ => word.get_or_insert_default().push(c),
        }
    }

    words.extend(word);
    quote.is_none().then_some(words)
}

/// Whether Go reads `value` as the boolean `false`.
pub fn is_false(value: &str) -> bool {
    matches!(value, "0" | "f" | "F" | "false" | "False" | "FALSE")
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
    fn value_of_a_flag_is_no_operand() {
        for (line, expected) in [
            ("saved", Some("saved")),
            ("-auto-approve --no-color saved", Some("saved")),
            ("-lock-timeout 5m -input=false -- saved", Some("saved")),
            ("saved -no-color", Some("saved")),
            ("-target module.x", None),
            ("-auto-approve -exclude-file list", None),
            ("-not-invented-yet file", None),
        ] {
            let words = split_words(line).unwrap();
            let first = parse_flags(&words).operands.first().map(|index| &*words[*index]);
            assert_eq!(first, expected, "{line}");
        }
    }

    #[test]
    fn plugin_dir_flag_is_parsed_in_all_spellings() {
        let dirs = |general: &str, init_args: &str| {
            let pairs = [("TF_CLI_ARGS", general), ("TF_CLI_ARGS_init", init_args)];
            plugin_dirs(&pairs.into_iter().map(|(a, b)| (a.to_owned(), b.to_owned())).collect())
        };

        let result = dirs("--plugin-dir c -var -plugin-dir=x", "-plugin-dir=a -plugin-dir 'b b'");
        assert_eq!(result, Ok(["a", "b b", "c"].map(PathBuf::from).to_vec()));
        assert_eq!(dirs("-var 'a", ""), Ok(Vec::new()));
        assert_eq!(dirs("", "-plugin-dir 'a"), Err("TF_CLI_ARGS_init"));
    }

    #[test]
    fn read_only_flag_counts_in_arguments_that_cannot_be_split() {
        for (general, init_args, expected) in [
            ("", "-lockfile=readonly -backend-config=https://h/?a=1&b=2", true),
            ("-var a=$(date)", "--lockfile 'readonly'", true),
            ("-lockfile=readonly", "-var 'a", true),
            ("", "-backend-config=https://h/?a=1&b=2", false),
            ("", "-var a=-lockfile=readonly", false),
        ] {
            let pairs = [("TF_CLI_ARGS", general), ("TF_CLI_ARGS_init", init_args)];
            let pairs = pairs.map(|(name, value)| (name.to_owned(), value.to_owned()));
            assert_eq!(
                has_read_only_lock_file(&pairs.into_iter().collect()),
                expected,
                "{init_args}"
            );
        }
    }

    #[test]
    fn variables_are_read_from_tf_cli_args() {
        let value = |name: &str, text: &str| VariableArg::Value {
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
            VariableArg::from_environment(&pairs.into_iter().collect()).unwrap(),
            [
                VariableArg::File("x.tfvars".into()),
                value("c", "[\"=\"]"),
                value("a", "1"),
                value("b", "x y"),
            ]
        );
    }
}
