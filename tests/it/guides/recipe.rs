//! The shell commands in a code block or a code span.

use serde_json::Value;

/// A code span is a command if it has one of these programs and an argument.
const RECIPE_PROGRAMS: [&str; 5] = ["provender", "terraform", "tofu", "terragrunt", "git"];

/// What else a code block may run. Other programs could change this machine or use its network.
const UTILITIES: [&str; 4] = ["cat", "cd", "export", "split"];

/// The commands of one code block or code span.
#[derive(Clone, Debug)]
pub(super) struct Recipe {
    /// The heading above it; empty below the title of the page.
    pub(super) section: String,
    pub(super) format: Format,
    pub(super) commands: Vec<String>,
}

/// How a page shows a recipe, from the least to the most prominent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Format {
    Span,
    Script,
    /// YAML or JSON.
    Document,
}

impl Recipe {
    /// A block without any command counts as one unknown command, so that it is not overlooked.
    pub(super) fn from_block(section: &str, language: &str, text: &str) -> Self {
        let (format, mut commands) = match language {
            "sh" => (Format::Script, split_script(text, "")),
            "console" => (Format::Script, split_script(text, "$ ")),
            "yaml" => (Format::Document, document_commands(&serde_saphyr::from_str(text).unwrap())),
            "json" => (Format::Document, document_commands(&serde_json::from_str(text).unwrap())),
            _ => panic!("unknown language `{language}` of the block\n{text}"),
        };

        if commands.is_empty() {
            commands.push(text.to_owned());
        }
        Self { section: section.to_owned(), format, commands }
    }

    /// `None` if the span is not a command.
    pub(super) fn from_span(section: &str, span: &str) -> Option<Self> {
        let is_command = span.contains(' ') && RECIPE_PROGRAMS.contains(&program(span));
        is_command.then(|| Self {
            section: section.to_owned(),
            format: Format::Span,
            commands: vec![span.to_owned()],
        })
    }
}

/// Whether the tests may run the program of `command`.
pub(super) fn is_known(command: &str) -> bool {
    RECIPE_PROGRAMS.contains(&program(command)) || UTILITIES.contains(&program(command))
}

/// The first word that does not set a variable.
pub(super) fn program(command: &str) -> &str {
    command.split_whitespace().find(|word| !word.contains('=')).unwrap_or_default()
}

/// The lines that start with `prompt`, each with the lines that continue it.
fn split_script(text: &str, prompt: &str) -> Vec<String> {
    let mut commands: Vec<String> = Vec::new();
    for line in text.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        if let Some(last) = commands.last_mut()
            && last.ends_with(['\\', '|', '&'])
        {
            last.extend(["\n", line]);
        } else if let Some(command) = line.strip_prefix(prompt) {
            commands.push(command.to_owned());
        }
    }
    commands
}

/// The commands for GitHub Actions, GitLab CI, pre-commit or Renovate. Variables become `export`.
fn document_commands(value: &Value) -> Vec<String> {
    if let Some(items) = value.as_array() {
        return items.iter().flat_map(document_commands).collect();
    }

    let variables = ["env", "variables"].into_iter().filter_map(|key| value[key].as_object());
    let mut commands: Vec<String> =
        variables.flatten().map(|(name, value)| format!("export {name}={value}")).collect();

    for (key, value) in value.as_object().into_iter().flatten() {
        if ["run", "before_script", "script", "entry", "commands"].contains(&key.as_str()) {
            commands.extend(script_commands(value));
        } else {
            commands.extend(document_commands(value));
        }
    }
    commands
}

fn script_commands(script: &Value) -> Vec<String> {
    match script.as_array() {
        Some(items) => items.iter().flat_map(script_commands).collect(),
        None => split_script(script.as_str().expect("a script is text"), ""),
    }
}
