//! The packages that arguments and blocks of project files name, by addresses or by patterns.

use std::collections::BTreeSet;

use futures_util::{StreamExt, stream};

use provender_foundation::address::{
    ModuleRequest, PackagePattern, PatternRequest, ProviderRequest, Tool,
};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::version::{LatestVersions, Prereleases};
use provender_packages::context::RunContext;
use provender_packages::module::prerelease_syntax;
use provender_packages::provider::{ProviderRequirement, RequirementKind, VersionLimit};
use provender_protocols::http::SpecifiedBy;
use provender_settings::LoadedProjectFile;

use crate::backend::MAX_CONCURRENT_REQUESTS;
use crate::modules::ModuleMirrorRequirement;
use crate::requirements::{
    NameSource, PatternMatches, RequirementOptions, StoredNames, TargetGroup,
    warn_if_only_providers,
};
use crate::{CatalogId, EntryId};

/// The providers and modules that the arguments and project files of one target group name, with
/// all patterns expanded.
#[derive(Default, Clone)]
pub(crate) struct NamedPackages {
    pub(crate) providers: Vec<ProviderRequirement>,
    pub(crate) modules: Vec<ModuleMirrorRequirement>,
    /// The modules and module patterns that are left out, because only providers are required.
    pub(crate) filtered: Vec<String>,
    /// Each pattern with its matches, including matches whose versions another block of the project
    /// file selects.
    pub(crate) patterns: Vec<(PackagePattern, Vec<String>)>,
    /// The matches of patterns that their registry has blocked.
    pub(crate) blocked: Vec<String>,
    /// The matches of patterns that are built into the tools.
    pub(crate) built_in: Vec<String>,
    /// The patterns that match no version in the mirror that is verified or pruned.
    pub(crate) unmatched: Vec<PackagePattern>,
    /// The errors for patterns that have no match, or whose matches could not all be listed.
    pub(crate) errors: Vec<Diagnostic>,
}

/// Collects the [`NamedPackages`] of one group.
struct NamedPackageCollector<'a> {
    context: &'a RunContext<'a>,
    options: RequirementOptions,
    names: NameSource<'a>,
    named: NamedPackages,
}

/// How many versions an argument or a block selects, and which project file has the block.
#[derive(Clone, Copy)]
struct VersionSelector<'a> {
    limit: VersionLimit,
    /// The recorded name of the project file; `None` for an argument.
    file: Option<&'a str>,
}

impl NamedPackages {
    /// Expands all patterns with `names`.
    ///
    /// Fails if an argument is neither an address nor a pattern.
    pub(crate) async fn new(
        group: &TargetGroup<'_>,
        options: RequirementOptions,
        names: NameSource<'_>,
    ) -> Result<Self, Diagnostic> {
        let context = &group.context;
        let mut collector =
            NamedPackageCollector { context, options, names, named: Self::default() };

        Box::pin(collector.add_arguments(group.addresses)).await?;
        for project in &group.projects {
            let name = group.checkouts.recorded_name(&project.path);
            Box::pin(collector.add_project(project, &name)).await;
        }

        Ok(collector.named)
    }
}

impl NamedPackageCollector<'_> {
    /// Adds the packages that the command-line arguments name. Parses all arguments before it lists
    /// any registry, so that a typo fails early.
    async fn add_arguments(&mut self, arguments: &[String]) -> Result<(), Diagnostic> {
        let selection = VersionSelector { limit: self.options.limit, file: None };

        let mut patterns = Vec::new();
        for text in arguments {
            if PackagePattern::looks_like(text) {
                patterns.push(self.parse_pattern(text)?);
            } else if let Some(hint) = PackagePattern::hint_for_prefix(text) {
                let message = format!("`{text}` has too few parts for an address");
                return Err(ErrorKind::Usage.error(message).hint(hint));
            } else if ModuleRequest::looks_like_module(text) {
                let request = self.context.parse_module(text)?;
                self.named.modules.push(ModuleMirrorRequirement::new(request, selection.limit));
            } else {
                self.named.providers.push(selection.provider(self.context.parse_provider(text)?));
            }
        }

        for request in &patterns {
            self.add_matches(request, selection, &mut BTreeSet::new()).await;
        }
        Ok(())
    }

    /// Parses a pattern argument. With `providers_only`, narrows `**` to providers.
    fn parse_pattern(&mut self, text: &str) -> Result<PatternRequest, Diagnostic> {
        let mut request = PatternRequest::parse(text, self.context.tool)?;

        match (request.pattern.providers(), request.pattern.modules()) {
            (Some(providers), Some(modules)) if self.options.providers_only => {
                self.named.filtered.push(modules.to_string());
                request.pattern = providers;
            }
            (Some(_), _) if !self.options.providers_only => {
                warn_if_only_providers(text, &request.pattern);
            }
            (_, _) => {}
        }

        Ok(request)
    }

    /// Adds the packages that a project file names. One block selects the versions of each package:
    /// the block with its exact address, or else the last matching pattern.
    async fn add_project(&mut self, project: &LoadedProjectFile, name: &str) {
        let mut decided = self.add_exact_blocks(project, name);

        for (request, latest) in project.file.patterns(self.context.tool).into_iter().rev() {
            if self.options.providers_only && request.pattern.providers().is_none() {
                self.named.filtered.push(request.pattern.to_string());
            } else {
                let selection = self.block_selection(name, latest);
                self.add_matches(request, selection, &mut decided).await;
            }
        }
    }

    /// Adds the packages of the blocks that have an exact address. Returns their lower-case catalog
    /// names.
    fn add_exact_blocks(&mut self, project: &LoadedProjectFile, name: &str) -> BTreeSet<String> {
        let context = self.context;
        let mut names = BTreeSet::new();

        for (addr, block) in project.file.providers(context.tool) {
            context.warn_if_tool_is_assumed(addr.hostname());
            names.insert(CatalogId::Provider(addr.clone()).folded_name());

            let request =
                ProviderRequest { addr: addr.clone(), constraints: block.constraints.clone() };
            let selection = self.block_selection(name, block.latest);
            self.named.providers.push(selection.provider(request));
        }

        for (addr, block) in project.file.modules(context.tool) {
            if self.options.providers_only {
                self.named.filtered.push(addr.to_string());
                continue;
            }

            context.warn_if_tool_is_assumed(addr.hostname());
            names.insert(CatalogId::Module(addr.clone()).folded_name());

            let request =
                ModuleRequest { addr: addr.clone(), constraints: Some(block.constraints.clone()) };
            let selection = self.block_selection(name, block.latest);
            self.named.modules.push(ModuleMirrorRequirement {
                listed_in: selection.file.map(str::to_owned),
                ..ModuleMirrorRequirement::new(request, selection.limit)
            });
        }

        names
    }

    /// Decides how many versions a block of the project file selects. A limit on the command line
    /// overrides the block's `latest`.
    fn block_selection<'p>(&self, file: &'p str, latest: LatestVersions) -> VersionSelector<'p> {
        let limit = match self.options.limit {
            VersionLimit::Default => VersionLimit::Latest(latest),
            VersionLimit::Latest(_) => self.options.limit,
        };
        VersionSelector { limit, file: Some(file) }
    }

    /// Adds the matches of a pattern, except for packages whose lower-case catalog names an earlier
    /// block has put in `decided`.
    async fn add_matches(
        &mut self,
        request: &PatternRequest,
        selection: VersionSelector<'_>,
        decided: &mut BTreeSet<String>,
    ) {
        self.context.warn_if_tool_is_assumed(request.pattern.host());

        let PatternMatches { providers, modules, blocked, built_in, errors } =
            self.names.expand(self.context, &request.pattern).await;
        self.named.blocked.extend(blocked);
        self.named.built_in.extend(built_in);
        self.named.errors.extend(errors);

        let mut addresses: Vec<_> = providers.iter().map(ToString::to_string).collect();
        addresses.extend(modules.iter().map(ToString::to_string));
        self.named.patterns.push((request.pattern.clone(), addresses));

        let providers = providers.into_iter().map(CatalogId::Provider);
        let all = providers.chain(modules.into_iter().map(CatalogId::Module));
        let (mut ids, overridden): (Vec<_>, Vec<_>) =
            all.partition(|id| decided.insert(id.folded_name()));

        if let NameSource::OwnMirror(names) = self.names {
            ids = self.with_known_versions(names, request, &ids).await;
            if ids.is_empty() && overridden.is_empty() && self.named.errors.is_empty() {
                self.named.unmatched.push(request.pattern.clone());
            }
        }

        for id in ids {
            self.add_match(id, request, selection);
        }
    }

    /// Leaves out the matches of which the mirror knows no requested version. Only their registry
    /// can tell whether they have one.
    async fn with_known_versions(
        &mut self,
        names: &StoredNames<'_>,
        request: &PatternRequest,
        ids: &[CatalogId],
    ) -> Vec<CatalogId> {
        let results = stream::iter(ids).map(|id| names.versions(id));
        let results: Vec<_> = results.buffered(MAX_CONCURRENT_REQUESTS).collect().await;

        let tool = self.context.tool;
        let mut known = Vec::new();
        for (id, result) in ids.iter().zip(results) {
            match result {
                Ok(versions) if versions.iter().any(|entry| is_requested(request, entry, tool)) => {
                    known.push(id.clone());
                }
                Ok(_) => {}
                Err(error) => self.named.errors.push(error),
            }
        }

        known
    }

    fn add_match(
        &mut self,
        id: CatalogId,
        request: &PatternRequest,
        selection: VersionSelector<'_>,
    ) {
        match id {
            CatalogId::Provider(addr) => {
                let constraints = request.provider_constraints.clone();
                self.named.providers.push(ProviderRequirement {
                    kind: RequirementKind::Matched,
                    ..selection.provider(ProviderRequest { addr, constraints })
                });
            }
            CatalogId::Module(addr) => {
                // Without a namespace in the pattern, the registry chooses the organisation. It
                // must not get the user's logins, or private code could end up in the mirror
                // (promise 6).
                let specified_by = match request.pattern.namespace() {
                    Some(_) => SpecifiedBy::User,
                    None => SpecifiedBy::ThirdParty,
                };

                let constraints = Some(request.module_constraints.clone());
                let request = ModuleRequest { addr, constraints };
                self.named.modules.push(ModuleMirrorRequirement {
                    specified_by,
                    is_matched: true,
                    listed_in: selection.file.map(str::to_owned),
                    ..ModuleMirrorRequirement::new(request, selection.limit)
                });
            }
            CatalogId::Repository(_) | CatalogId::Archive(_) => {}
        }
    }
}

impl VersionSelector<'_> {
    fn provider(self, request: ProviderRequest) -> ProviderRequirement {
        let is_named_version = self.file.is_none() && request.constraints.exact_version().is_some();
        let kind =
            if is_named_version { RequirementKind::Required } else { RequirementKind::IfUsable };

        ProviderRequirement {
            kind,
            choice: self.limit.choice(),
            by: self.file.map(str::to_owned),
            ..ProviderRequirement::new(request.addr, request.constraints, SpecifiedBy::User)
        }
    }
}

fn is_requested(request: &PatternRequest, entry: &EntryId, tool: Tool) -> bool {
    match entry {
        EntryId::Provider(version) => {
            request.provider_constraints.allows(version, Prereleases::ExactOnly)
        }
        EntryId::Module(version) => {
            let constraints = &request.module_constraints;
            constraints.allows(version)
                && constraints.is_selectable(version, prerelease_syntax(tool))
        }
        EntryId::Source => false,
    }
}
