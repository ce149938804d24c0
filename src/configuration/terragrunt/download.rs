//! What Terragrunt downloads for a unit, and what it changes in these files before the tool runs.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;

use provender_foundation::address::clean_path;

use crate::eval::{EvalError, EvalResult};
use crate::terragrunt::generate::decode_blocks;
use crate::terragrunt::hooks::{DOWNLOAD_COMMAND, Hook, HookScope, merged_hooks};
use crate::terragrunt::scope::{ARGUMENTS, Scope, member};

/// Terragrunt passes the inputs that are `null` in this file.
const NULL_INPUTS_FILE: &str = ".terragrunt-null-vars.auto.tfvars.json";
/// The files in which it passes those of a `variables` block.
const VARIABLES_FILES: [&str; 2] = ["terragrunt.auto.tfvars", "terragrunt.auto.tfvars.json"];

/// Where Terragrunt downloads a unit's source, and which of the downloaded files it then changes.
#[derive(Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent facts about a unit")]
pub struct UnitDownload {
    /// The `source` argument as it is evaluated, if it is known. It may contain secrets.
    pub(crate) source: Option<Arc<str>>,
    /// The `download_dir` argument, if it is known.
    pub(crate) dir: Option<PathBuf>,
    /// The generated files of any kind, by clean path below the module's directory.
    pub generated: BTreeMap<String, GenerateEffect>,
    /// Whether a block of a newer Terragrunt may generate others.
    has_unknown_block: bool,
    /// Whether it depends on an environment variable which paths the blocks name.
    pub has_variable_path: bool,
    /// Whether `exclude_from_copy` may leave out files of the unit or of a local source.
    pub excludes_files: bool,
    pub hooks: HookScope,
    /// The commands around which a hook may run a file of the download; `None` if they are unknown.
    hook_commands: Option<Vec<String>>,
    /// The commands before which a hook may write a file; `None` for all of them.
    commands_after_hooks: Option<Vec<String>>,
    /// Whether the command line of a hook copies or deletes configuration before `init`.
    pub has_copying_hook: bool,
    /// Whether the lock file of the working copy may stay there, and not be copied into the unit.
    pub keeps_lock_file: bool,
    /// The `terraform_binary` argument, if it is known.
    pub program: Option<Arc<str>>,
    /// Whether a file has `terraform_binary`, or cannot be read.
    pub may_set_program: bool,
}

/// What a `generate` block does to its file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum GenerateEffect {
    /// The block overwrites or removes a downloaded file at its path.
    Replaces,
    /// The block writes its file only if the source has none at that path.
    AddsIfMissing,
    /// The effect depends on a value that cannot be computed, or on the downloaded file.
    Unknown,
}

/// The path and the effect of a `generate` block; `None` if it does nothing.
type GenerateTarget = Result<Option<(String, GenerateEffect)>, EvalError>;

impl UnitDownload {
    /// Whether the source is a registry module without a host.
    pub fn uses_default_registry(&self) -> bool {
        self.source.as_deref().is_some_and(|source| source.starts_with("tfr:///"))
    }

    /// Whether Terragrunt asks a registry for its versions in each run.
    pub fn selects_version(&self) -> bool {
        self.source.as_deref().is_some_and(|text| text.starts_with("tfr:") && !text.contains('?'))
    }

    /// Whether a hook may run around one of `commands`, or around the download and `init`, unless `is_ready`.
    pub fn may_run_hook(&self, commands: &[String], is_ready: bool) -> bool {
        let is_run = |name: &String| {
            commands.contains(name) || (!is_ready && (name == "init" || name == DOWNLOAD_COMMAND))
        };
        self.hook_commands.as_ref().is_none_or(|names| names.iter().any(is_run))
    }

    /// Whether a hook may have written a file when `command` starts; without one, when any starts.
    pub fn has_hook_before(&self, command: Option<&str>) -> bool {
        let names = self.commands_after_hooks.as_ref();
        names.is_none_or(|names| names.iter().any(|name| Some(&**name) == command))
    }

    /// Whether no block can write a path that `generated` lacks.
    pub fn knows_all_blocks(&self) -> bool {
        self.hooks != HookScope::Unknown && !self.has_unknown_block && !self.has_variable_path
    }

    /// Makes the blocks and hooks count that may apply in another environment. `fixed` is the same
    /// download, read without any variable. A shim has the tool's environment, which `extra_arguments`
    /// and `inputs` have changed since Terragrunt read the unit.
    pub(super) fn allow_for_any_environment(&mut self, fixed: Self) {
        self.generated.extend(fixed.generated);
        self.has_variable_path = fixed.hooks == HookScope::Unknown;
        self.commands_after_hooks = fixed.commands_after_hooks;
    }

    /// Reads the download settings from `files`: the unit's Terragrunt files in merge order, with
    /// `None` for an unreadable file.
    pub(super) fn new(source: Option<Arc<str>>, files: &[Option<Scope<'_>>]) -> Self {
        let argument = |name| {
            let mut values = files.iter().flatten().rev().filter_map(|scope| {
                scope.text(ARGUMENTS, &scope.file.arguments, name, 0).transpose()
            });
            values.next()?.ok()
        };

        let hooks = merged_hooks(files);
        let unread = files.iter().filter(|file| file.is_none()).map(|_file| None);
        let commands: Option<Vec<_>> = hooks.iter().map(Hook::commands).chain(unread).collect();
        let later_commands: Option<Vec<_>> = hooks.iter().map(Hook::later_commands).collect();

        let unknown_blocks =
            || files.iter().flatten().filter_map(|scope| scope.file.unknown_block.as_ref());
        let inputs = unknown_blocks().flat_map(|_kind| VARIABLES_FILES).chain([NULL_INPUTS_FILE]);

        let mut download = Self {
            source,
            dir: argument("download_dir").map(|dir| PathBuf::from(&*dir)),
            generated: inputs.map(|name| (name.to_owned(), GenerateEffect::Unknown)).collect(),
            has_unknown_block: unknown_blocks().any(|kind| kind != "variables"),
            has_variable_path: false,
            excludes_files: (files.iter().flatten())
                .any(|scope| scope.file.terraform.contains_key("exclude_from_copy")),
            hooks: hooks.iter().map(Hook::write_scope).max().unwrap_or_default(),
            hook_commands: commands.map(|commands| commands.concat()),
            commands_after_hooks: later_commands.map(|commands| commands.concat()),
            has_copying_hook: hooks.iter().any(Hook::changes_configuration),
            keeps_lock_file: keeps_lock_file(files),
            program: argument("terraform_binary").filter(|name| !name.is_empty()),
            may_set_program: files.iter().any(|scope| {
                scope
                    .as_ref()
                    .is_none_or(|scope| scope.file.arguments.contains_key("terraform_binary"))
            }),
        };

        let mut has_unknown_part = files.iter().any(Option::is_none);
        let by_name: BTreeMap<_, _> = files.iter().flatten().flat_map(generate_blocks).collect();
        for block in by_name.into_values() {
            match block {
                Ok(file) => download.generated.extend(file),
                Err(_) => has_unknown_part = true,
            }
        }
        if has_unknown_part {
            download.hooks = HookScope::Unknown;
        }

        download
    }
}

/// Whether the merged `files` set `copy_terraform_lock_file`, and not to `true`.
pub(super) fn keeps_lock_file(files: &[Option<Scope<'_>>]) -> bool {
    let mut values = files.iter().flatten().rev().filter_map(|scope| {
        scope.text("terraform", &scope.file.terraform, "copy_terraform_lock_file", 0).transpose()
    });
    values.next().is_some_and(|value| !value.is_ok_and(|text| &*text == "true"))
}

/// The blocks and arguments of a file that generate a file, by the name under which they are
/// merged.
fn generate_blocks(scope: &Scope<'_>) -> Vec<(String, GenerateTarget)> {
    let file = &scope.file;
    let (mut blocks, unknown) = decode_blocks(scope, |label, argument| {
        (format!("generate.{label}"), decode(|name| scope.known_text(&argument(name)?)))
    });
    blocks.extend(unknown.map(|reason| ("generate".to_owned(), Err(reason))));

    let name = "remote_state";
    if file.remote_state.contains_key("generate") {
        let block = scope.block(name, &file.remote_state, &["generate"], 0);
        blocks.push((name.to_owned(), decode_object(scope, block)));
    }
    if file.arguments.contains_key(name) {
        blocks
            .push((name.to_owned(), decode_object(scope, scope.argument(&[name, "generate"], 0))));
    }

    blocks
}

fn decode_object(scope: &Scope<'_>, block: EvalResult) -> GenerateTarget {
    let block = block?;

    decode(|name| scope.known_text(&member(&block, name)?))
}

fn decode(argument: impl Fn(&str) -> Result<Option<Arc<str>>, EvalError>) -> GenerateTarget {
    let Some(path) = argument("path")? else { return Ok(None) };

    let effect = decode_effect(argument).unwrap_or(Some(GenerateEffect::Unknown));
    Ok(effect.map(|effect| (clean_path(&path), effect)))
}

fn decode_effect(
    argument: impl Fn(&str) -> Result<Option<Arc<str>>, EvalError>,
) -> Result<Option<GenerateEffect>, EvalError> {
    if argument("disable")?.as_deref() == Some("true") {
        return Ok(match argument("if_disabled")?.as_deref() {
            None | Some("skip") => None,
            Some("remove") => Some(GenerateEffect::Replaces),
            Some(_) => Some(GenerateEffect::Unknown),
        });
    }

    // Unless `if_exists` is `skip`, Terragrunt overwrites the file or fails.
    let skips = argument("if_exists")?.as_deref() == Some("skip");
    Ok(Some(if skips { GenerateEffect::AddsIfMissing } else { GenerateEffect::Replaces }))
}
