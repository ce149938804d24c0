//! The packages that are named by their addresses, in arguments and in blocks of project files.

use std::path::Path;

use provender_foundation::address::{ModuleAddr, ModuleRequest, ProviderRequest};
use provender_foundation::diagnostic::Diagnostic;
use provender_packages::context::RunContext;
use provender_packages::provider::{Necessity, ProviderRequirement, VersionLimit};
use provender_protocols::http::SpecifiedBy;
use provender_settings::{LoadedProjectFile, display_path_in_repository};

use crate::modules::ModuleMirrorRequirement;
use crate::wanted::{TargetGroup, WantedOptions};

/// The named packages of one group. No address enters a [`Wanted`](super::Wanted) in another way.
#[derive(Default, Clone)]
pub(crate) struct NamedPackages {
    pub(crate) providers: Vec<ProviderRequirement>,
    pub(crate) modules: Vec<ModuleMirrorRequirement>,
    /// The `module` blocks that do not count, because only providers are wanted.
    pub(crate) filtered: Vec<ModuleAddr>,
}

impl NamedPackages {
    /// Fails if an argument is not an address.
    pub(crate) fn new(group: &TargetGroup<'_>, options: WantedOptions) -> Result<Self, Diagnostic> {
        let context = &group.context;
        let mut named = Self::default();

        let mut providers = Vec::new();
        for text in group.addresses {
            if ModuleRequest::looks_like_module(text) {
                let request = context.parse_module(text)?;
                named.modules.push(ModuleMirrorRequirement::new(request, options.limit));
            } else {
                providers.push(context.parse_provider(text)?);
            }
        }
        named.providers = requirements_from_requests(providers, options.limit, None);

        for project in &group.projects {
            named.add_project(project, context, options);
        }

        Ok(named)
    }

    /// The limit of `options` overrides those of the blocks.
    fn add_project(
        &mut self,
        project: &LoadedProjectFile,
        context: &RunContext<'_>,
        options: WantedOptions,
    ) {
        let limit_or = |latest| match options.limit {
            VersionLimit::Default => VersionLimit::Latest(latest),
            VersionLimit::Latest(_) => options.limit,
        };

        for (addr, block) in project.file.providers(context.tool) {
            context.warn_if_tool_is_assumed(addr.hostname());

            let request =
                ProviderRequest { addr: addr.clone(), constraints: block.constraints.clone() };
            self.providers.extend(requirements_from_requests(
                vec![request],
                limit_or(block.latest),
                Some(&project.path),
            ));
        }

        for (addr, block) in project.file.modules(context.tool) {
            if options.providers_only {
                self.filtered.push(addr.clone());
                continue;
            }

            context.warn_if_tool_is_assumed(addr.hostname());

            let request =
                ModuleRequest { addr: addr.clone(), constraints: Some(block.constraints.clone()) };
            self.modules.push(ModuleMirrorRequirement::new(request, limit_or(block.latest)));
        }
    }
}

/// The requirements for addresses on the command line, or in the project file `by`.
fn requirements_from_requests(
    requests: Vec<ProviderRequest>,
    limit: VersionLimit,
    by: Option<&Path>,
) -> Vec<ProviderRequirement> {
    let necessity = |request: &ProviderRequest| {
        let is_named_version = by.is_none() && request.constraints.exact_version().is_some();
        if is_named_version { Necessity::Required } else { Necessity::IfUsable }
    };

    let requirement = |request: ProviderRequest| ProviderRequirement {
        necessity: necessity(&request),
        addr: request.addr,
        constraints: request.constraints,
        choice: limit.choice(),
        previous: None,
        locked: Vec::new(),
        by: by.map(display_path_in_repository),
        host_by: SpecifiedBy::User,
    };
    requests.into_iter().map(requirement).collect()
}
