//! The outputs that a unit reads from other units, through its `dependency` blocks.

use std::path::PathBuf;

use provender_foundation::diagnostic::Location;
use provender_foundation::fs;

use crate::terragrunt::scope::Scope;

/// A reference to `dependency.LABEL.outputs.NAME`, outside of `try` and `can`.
#[derive(Debug)]
pub struct DependencyOutput {
    /// The canonical directory of the unit that has the output.
    pub unit_dir: PathBuf,
    pub name: String,
    pub location: Location,
}

/// The outputs that the merged `files` of a unit read from the dependencies whose paths are known.
pub(super) fn dependency_outputs(files: &[Option<Scope<'_>>]) -> Vec<DependencyOutput> {
    let mut outputs = Vec::new();
    for Scope { file, context, .. } in files.iter().flatten() {
        for reference in file.dependency_references(context.repository) {
            if let [Some(step), Some(name)] = &reference.steps[..]
                && step == "outputs"
                && let Some(unit_dir) = dependency_dir(files, &reference.call)
            {
                let location = reference.location;
                outputs.push(DependencyOutput { unit_dir, name: name.clone(), location });
            }
        }
    }
    outputs
}

/// The directory of the dependency `label`; `None` if it is unknown, or only its mocks are used.
fn dependency_dir(files: &[Option<Scope<'_>>], label: &str) -> Option<PathBuf> {
    // The last file that has an argument decides.
    let argument = |name: &str| {
        files.iter().flatten().rev().find_map(|scope| {
            let (_, block) = scope.file.dependencies.iter().find(|(own, _)| own == label)?;
            let text = scope.text(&format!("dependency.{label}"), block, name, 0).transpose()?;
            Some((scope, text))
        })
    };

    let is = |name, value: &str| matches!(argument(name), Some((_, Ok(text))) if &*text == value);
    if is("skip_outputs", "true") || is("enabled", "false") {
        return None;
    }

    let (scope, path) = argument("config_path")?;
    let mut dir = fs::canonicalize(scope.absolute(&path.ok()?)).ok()?;
    if dir.is_file() {
        dir.pop();
    }
    Some(dir)
}
