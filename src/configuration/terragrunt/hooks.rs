//! The hooks of a unit: when they run, and whether they change which files the tool reads.

use std::collections::BTreeMap;
use std::path::Path;

use crate::eval::{Unknown, Value, expect_string};
use crate::scan::{Expressions, is_configuration_file};
use crate::terragrunt::file_names::has_configuration;
use crate::terragrunt::scope::Scope;

/// The command under which Terragrunt runs the hooks around a download.
pub(super) const DOWNLOAD_COMMAND: &str = "init-from-module";
/// The command under which it runs those that follow the reading of a unit.
const READ_COMMAND: &str = "terragrunt-read-config";

const COPY_WORDS: [&str; 7] = ["cp", "ln", "mv", "rsync", "copy", "Copy-Item", "Move-Item"];
const DELETE_WORDS: [&str; 5] = ["rm", "unlink", "-delete", "del", "Remove-Item"];

/// Common programs of hooks that change no file, except for `tflint --fix`.
const READ_ONLY_PROGRAMS: [&str; 4] = ["echo", "printf", "tflint", "true"];

/// Replaces a part of a command that cannot be computed.
const PLACEHOLDER: &str = "$UNKNOWN";

/// How early the hooks of a unit may write into its download. Each value includes those before it.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum HookScope {
    #[default]
    None,
    /// Only around other commands than `init`, so a shim sees a new download first.
    OtherCommands,
    /// Before the first call of the tool.
    Init,
    /// A part of the unit cannot be computed, and may have any hook or generate any file.
    Unknown,
}

/// A `before_hook`, `after_hook` or `error_hook`.
pub(super) struct Hook<'h, 's> {
    /// `TYPE.LABEL`
    name: &'h str,
    block: &'h Expressions,
    pub(super) scope: &'h Scope<'s>,
}

/// The hooks of the merged `files` that are not turned off. A later one replaces one of its name.
pub(super) fn merged_hooks<'h, 's>(files: &'h [Option<Scope<'s>>]) -> Vec<Hook<'h, 's>> {
    let mut by_name = BTreeMap::new();
    for scope in files.iter().flatten() {
        for (name, block) in &scope.file.hooks {
            by_name.insert(name, Hook { name, block, scope });
        }
    }

    let is_off = |hook: &Hook<'_, '_>| {
        hook.scope
            .text(hook.name, hook.block, "if", 0)
            .is_ok_and(|text| text.as_deref() == Some("false"))
    };
    by_name.into_values().filter(|hook| !is_off(hook)).collect()
}

impl Hook<'_, '_> {
    pub(super) fn kind_and_label(&self) -> (&str, &str) {
        self.name.split_once('.').unwrap_or((self.name, ""))
    }

    pub(super) fn write_scope(&self) -> HookScope {
        if self.is_read_only() {
            return HookScope::None;
        }

        let is_early =
            |name: &String| name == "init" || (self.is_after() && name == DOWNLOAD_COMMAND);
        let is_late =
            self.strings("commands").is_some_and(|commands| !commands.iter().any(is_early));
        if is_late { HookScope::OtherCommands } else { HookScope::Init }
    }

    /// The commands before which the hook may write a file. `None` stands for all of them, as for a hook
    /// at or before `init`.
    pub(super) fn later_commands(&self) -> Option<Vec<String>> {
        let commands = self.commands()?;
        if commands.iter().any(|name| ["init", DOWNLOAD_COMMAND, READ_COMMAND].contains(&&**name)) {
            return None;
        }
        Some(if self.kind_and_label().0 == "before_hook" { commands } else { Vec::new() })
    }

    /// The commands around which the hook may run a file of the download; `None` if they are unknown.
    pub(super) fn commands(&self) -> Option<Vec<String>> {
        if self.is_read_only() { Some(Vec::new()) } else { self.strings("commands") }
    }

    /// Whether the hook copies or deletes a configuration file before `init`, as far as its command
    /// line shows. What a script does is unknown.
    pub(super) fn changes_configuration(&self) -> bool {
        if !self.runs_before_init() {
            return false;
        }

        let arguments = self.arguments();
        let is_separator = |c: char| c.is_whitespace() || ";&|()\"'".contains(c);
        let words: Vec<_> = arguments.iter().flat_map(|text| text.split(is_separator)).collect();
        let has_any = |names: &[&str]| words.iter().any(|word| names.contains(&file_name(word)));

        let copies = has_any(&COPY_WORDS);
        let names_file = words.iter().any(|word| is_configuration_file(word));
        (names_file && (copies || has_any(&DELETE_WORDS)))
            || (copies && words.iter().any(|word| self.is_content_of_module(word)))
    }

    /// The configuration files in the module's directory that the hook is certain to delete before
    /// `init`.
    pub(super) fn deleted_files(&self) -> Vec<String> {
        let is_certain = self.strings("commands").is_some()
            && self.write_scope() == HookScope::Init
            && !self.is_after()
            && ["if", "working_dir"].iter().all(|name| !self.block.contains_key(*name));

        let mut arguments = self.arguments();
        if !is_certain || arguments.first().is_none_or(|program| file_name(program) != "rm") {
            return Vec::new();
        }

        arguments.retain(|name| is_configuration_file(name) && !name.contains(['/', '\\', '$']));
        arguments
    }

    fn is_read_only(&self) -> bool {
        let arguments = self.arguments();
        arguments.first().is_some_and(|program| READ_ONLY_PROGRAMS.contains(&program.as_str()))
            && !arguments.iter().any(|argument| argument.starts_with("--fix"))
    }

    fn is_after(&self) -> bool {
        self.kind_and_label().0 == "after_hook"
    }

    fn runs_before_init(&self) -> bool {
        let is_before = self.kind_and_label().0 == "before_hook";
        let is_early = |name: &String| name == DOWNLOAD_COMMAND || (is_before && name == "init");

        self.strings("commands").map_or(is_before, |commands| commands.iter().any(is_early))
    }

    /// Whether `word` stands for all files of a directory with configuration, as `/modules/a/*`
    /// does.
    fn is_content_of_module(&self, word: &str) -> bool {
        let dir = ["/*", "/.", "/"].iter().find_map(|end| word.strip_suffix(end)).map(Path::new);
        let dir = dir.filter(|dir| dir.is_absolute());

        dir.and_then(|dir| self.scope.context.repository.resolve(dir).ok())
            .is_some_and(|dir| has_configuration(&dir))
    }

    /// The list of strings in the argument `name`; `None` if it cannot be computed.
    fn strings(&self, name: &str) -> Option<Vec<String>> {
        let value = self.scope.block(self.name, self.block, &[name], 0).ok()?;
        value.as_sequence()?.1.iter().map(to_text).collect()
    }

    /// The program and its arguments, with placeholders. Most hooks name a directory with a
    /// function that only Terragrunt can evaluate, such as `get_working_dir`.
    fn arguments(&self) -> Vec<String> {
        let execute = self.scope.block(self.name, self.block, &["execute"], 0).ok();
        let items = execute.as_ref().and_then(Value::as_sequence);
        items.into_iter().flat_map(|(_, items)| items).map(with_placeholders).collect()
    }
}

fn with_placeholders(value: &Value) -> String {
    if let Some(Unknown::Text(parts)) = value.as_unknown() {
        return parts.iter().map(with_placeholders).collect();
    }
    to_text(value).unwrap_or_else(|| PLACEHOLDER.to_owned())
}

fn to_text(value: &Value) -> Option<String> {
    expect_string(value).ok().map(|text| text.to_string())
}

fn file_name(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}
