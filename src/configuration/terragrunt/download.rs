//! What Terragrunt downloads for a unit, and what it changes in these files before the tool runs.

use std::collections::BTreeSet;
use std::sync::Arc;

use provender_foundation::address::clean_path;

use crate::eval::{EvalError, Value};
use crate::terragrunt::scope::{Scope, optional_text};

/// The command of the hooks that run before Terragrunt records a download.
const DOWNLOAD_COMMAND: &str = "init-from-module";

/// The download of a unit's source.
#[derive(Debug, Default)]
pub struct UnitDownload {
    /// The `source` argument as it is evaluated. It may contain secrets.
    pub(crate) source: Arc<str>,
    /// The generated files of any kind, as clean paths below the module's directory.
    pub generated: BTreeSet<String>,
    pub other_edits: OtherEdits,
}

/// When a hook or an unknown part of a unit may change the downloaded files.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum OtherEdits {
    #[default]
    Never,
    /// There are hooks, or parts that cannot be computed.
    AfterDownload,
    /// A hook runs as a part of the download.
    DuringDownload,
}

impl UnitDownload {
    /// `files` are the merged files of the unit, with `None` for an unreadable one.
    pub(super) fn new(source: Arc<str>, files: &[Option<Scope<'_>>]) -> Self {
        let mut download = Self { source, ..Self::default() };

        for file in files {
            let edits = match file {
                Some(scope) if download.add_generated(scope).is_ok() => hook_edits(scope),
                Some(scope) => hook_edits(scope).max(OtherEdits::AfterDownload),
                None => OtherEdits::AfterDownload,
            };
            download.other_edits = download.other_edits.max(edits);
        }

        download
    }

    fn add_generated(&mut self, scope: &Scope<'_>) -> Result<(), EvalError> {
        let file = &scope.file;
        let mut paths = Vec::new();

        for (label, block) in &file.generate {
            paths.push(scope.block(&format!("generate.{label}"), block, &["path"], 0));
        }
        if file.arguments.contains_key("generate") {
            let blocks = scope.argument(&["generate"], 0)?;
            let labels = blocks.as_mapping().into_iter().flat_map(|(_, blocks)| blocks.keys());
            paths.extend(labels.map(|label| scope.argument(&["generate", label, "path"], 0)));
        }
        if file.remote_state.contains_key("generate") {
            paths.push(scope.block("remote_state", &file.remote_state, &["generate", "path"], 0));
        }
        if file.arguments.contains_key("remote_state") {
            paths.push(scope.argument(&["remote_state", "generate", "path"], 0));
        }

        let mut result = Ok(());
        for path in paths {
            match path.and_then(|path| optional_text(&path)) {
                Ok(path) => self.generated.extend(path.as_deref().map(clean_path)),
                Err(error) => result = Err(error),
            }
        }
        result
    }
}

fn hook_edits(scope: &Scope<'_>) -> OtherEdits {
    let is_download = |command: &Value| {
        optional_text(command).is_ok_and(|text| text.as_deref() == Some(DOWNLOAD_COMMAND))
    };

    let edits = scope.file.hooks.iter().map(|(name, block)| {
        let commands = scope.block(name, block, &["commands"], 0).unwrap_or(Value::Null);
        if commands.as_sequence().is_some_and(|(_, commands)| commands.iter().any(is_download)) {
            OtherEdits::DuringDownload
        } else {
            OtherEdits::AfterDownload
        }
    });
    edits.max().unwrap_or_default()
}
