//! The providers that mirrored modules require, which are mirrored, too, and which `prune` keeps.

use crate::diagnostic::Diagnostic;
use crate::http::SpecifiedBy;
use crate::mirror::modules::mirror::mirror_with;
use crate::mirror::modules::mirror_tree::{MirrorTree, Start};
use crate::mirror::modules::request::MirrorModulesRequest;
use crate::mirror::modules::writer::ModuleMirrorWriter;
use crate::mirror::providers::requirements_from_required;
use crate::mirror::store::MirrorStore;
use crate::module::ModuleResolver;
use crate::project::{Completeness, requirements_with_state};
use crate::provider::ProviderRequirement;
use crate::report::{ModuleOutcome, SilentReporter, Warnings};

/// The results for the modules.
pub(crate) struct MirroredModules {
    /// One entry for each package.
    pub outcomes: Vec<ModuleOutcome>,
    /// Root modules that cannot be read, and modules without a matching version.
    pub failures: Vec<Diagnostic>,
    pub(super) trees: Vec<MirrorTree>,
}

/// The providers that mirrored modules and root modules require.
pub(crate) fn requirements_from_modules(
    modules: MirroredModules,
    request: &MirrorModulesRequest,
) -> (Vec<ProviderRequirement>, Vec<ModuleOutcome>, Vec<Diagnostic>) {
    let (mut requirements, mut failures) = (Vec::new(), modules.failures);
    for tree in modules.trees {
        match requirements_from_tree(tree, request, &mut failures) {
            Ok(of_trip) => requirements.extend(of_trip),
            Err(error) => failures.push(error),
        }
    }
    (requirements, modules.outcomes, failures)
}

/// The providers that the modules and root modules of a request require, if the mirror has all modules
/// for that. Makes no requests, and changes nothing if the request is a preview.
pub(crate) async fn requirements_from_mirrored_modules(
    store: &MirrorStore,
    request: &MirrorModulesRequest,
) -> Option<Vec<ProviderRequirement>> {
    let origins = ModuleResolver::offline(request.tool);
    // Whatever is missing is reported by the caller.
    let mut packages = ModuleMirrorWriter::new(&origins, store, &SilentReporter, request);
    packages.warnings = Warnings::Hide;
    let modules = mirror_with(packages, request).await;
    let is_whole = modules.trees.iter().all(|tree| tree.completeness == Completeness::Complete);
    let (requirements, _, failures) = requirements_from_modules(modules, request);
    (is_whole && failures.is_empty()).then_some(requirements)
}

fn requirements_from_tree(
    mut tree: MirrorTree,
    request: &MirrorModulesRequest,
    failures: &mut Vec<Diagnostic>,
) -> Result<Vec<ProviderRequirement>, Diagnostic> {
    tree.label_failures();
    match tree.start {
        Start::Root(root) => {
            let mut required =
                requirements_with_state(tree.walk, tree.completeness, &root, Warnings::Show)?;
            failures.append(&mut required.failures);
            requirements_from_required(required, &root, request.options)
        }
        Start::Version(module, version) => {
            let required = tree.walk.requirements();
            let wrong = tree.walk.failures.into_iter();
            failures.extend(wrong.map(Diagnostic::from));
            let requirement = |(addr, constraints)| ProviderRequirement {
                addr,
                constraints,
                choice: request.options.choice(),
                previous: None,
                locked: Vec::new(),
                by: Some(format!("{module} {version}")),
                host_by: SpecifiedBy::ThirdParty,
            };
            Ok(required.into_iter().map(requirement).collect())
        }
    }
}
