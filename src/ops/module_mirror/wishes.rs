//! The providers that mirrored modules require, which are mirrored, too, and which `prune` keeps.

use super::MirrorModulesRequest;
use super::mirror::mirror_with;
use super::mirror_tree::{MirrorTree, Start};
use super::packages::Packages;
use crate::failure::Diagnostic;
use crate::http::SpecifiedBy;
use crate::ops::mirror::wishes::wishes_of_required;
use crate::ops::roots::requirements::{Completeness, requirements_of_tree};
use crate::ops::{ModuleOrigins, ModuleOutcome, SilentReporter, Warnings, Wish};
use crate::store::MirrorStore;

/// The results for the modules.
pub struct MirroredModules {
    /// One entry for each package.
    pub outcomes: Vec<ModuleOutcome>,
    /// Root modules that cannot be read, and modules without a matching version.
    pub failures: Vec<Diagnostic>,
    pub(super) trees: Vec<MirrorTree>,
}

/// The providers that mirrored modules and root modules require.
pub fn wishes_of_modules(
    modules: MirroredModules,
    request: &MirrorModulesRequest,
) -> (Vec<Wish>, Vec<ModuleOutcome>, Vec<Diagnostic>) {
    let (mut wishes, mut failures) = (Vec::new(), modules.failures);
    for tree in modules.trees {
        match wishes_of_tree(tree, request, &mut failures) {
            Ok(of_trip) => wishes.extend(of_trip),
            Err(error) => failures.push(error),
        }
    }
    (wishes, modules.outcomes, failures)
}

/// The providers that the modules and root modules of a request require, if the mirror has all modules
/// for that. Makes no requests, and changes nothing if the request is a preview.
pub async fn wishes_in_mirror(
    store: &MirrorStore,
    request: &MirrorModulesRequest,
) -> Option<Vec<Wish>> {
    let origins = ModuleOrigins::offline(request.tool);
    // Whatever is missing is reported by the caller.
    let mut packages = Packages::new(&origins, store, &SilentReporter, request);
    packages.warnings = Warnings::Hide;
    let modules = mirror_with(packages, request).await;
    let is_whole = modules.trees.iter().all(|tree| tree.completeness == Completeness::Whole);
    let (wishes, _, failures) = wishes_of_modules(modules, request);
    (is_whole && failures.is_empty()).then_some(wishes)
}

fn wishes_of_tree(
    mut tree: MirrorTree,
    request: &MirrorModulesRequest,
    failures: &mut Vec<Diagnostic>,
) -> Result<Vec<Wish>, Diagnostic> {
    tree.name_failures();
    match tree.start {
        Start::Root(root) => {
            let mut required =
                requirements_of_tree(tree.walk, tree.completeness, &root, Warnings::Show)?;
            failures.append(&mut required.failures);
            wishes_of_required(required, &root, request.options)
        }
        Start::Version(module, version) => {
            let required = tree.walk.requirements();
            let wrong = tree.walk.failures.into_iter();
            failures.extend(wrong.map(Diagnostic::from));
            let wish = |(addr, constraints)| Wish {
                addr,
                constraints,
                choice: request.options.choice(),
                previous: None,
                locked: Vec::new(),
                by: Some(format!("{module} {version}")),
                host_by: SpecifiedBy::Others,
            };
            Ok(required.into_iter().map(wish).collect())
        }
    }
}
