//! Recognises the named packages that `mirror` leaves out without failing, so that `mirror verify`
//! does not require them.

use std::collections::BTreeSet;

use jiff::Timestamp;

use provender_configuration::UnresolvedCall;
use provender_foundation::address::{
    Getter, ModuleAddr, ModuleSource, PackagePattern, ProviderAddr, Tool,
};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::version::{
    ModuleConstraints, ModuleVersion, Prereleases, VersionConstraints,
};
use provender_packages::context::RunContext;
use provender_packages::report::{Finding, FindingKind, VerifyReport};
use provender_protocols::git::GitSource;
use provender_protocols::registry::SpecifiedModule;
use provender_settings::ReleaseRules;

use crate::catalog::{ReservationState, archive_id, source_id};
use crate::policy::{MirrorRules, Subject};
use crate::source::MirrorReader;
use crate::{
    Catalog, CatalogId, Entry, EntryId, OmissionReason, OmittedPackages, PackageName, Status,
};

/// The catalog entries that could satisfy a provider requirement, a module call or a block of a
/// project file.
pub(super) enum CandidateEntries<'a> {
    Exact(CatalogId, EntryId),
    Providers(&'a ProviderAddr, &'a VersionConstraints),
    Modules(&'a ModuleAddr, Option<&'a ModuleConstraints>),
}

/// Judges candidates by the catalogs of a mirror, and by the rules of one target group.
pub(super) struct CandidateStatuses<'a> {
    pub(super) context: &'a RunContext<'a>,
    pub(super) reader: &'a MirrorReader,
}

impl<'a> CandidateEntries<'a> {
    pub(super) fn for_provider(
        addr: &'a ProviderAddr,
        constraints: &'a VersionConstraints,
    ) -> Self {
        match constraints.exact_version() {
            Some(exact) => Self::Exact(CatalogId::Provider(addr.clone()), EntryId::Provider(exact)),
            None => Self::Providers(addr, constraints),
        }
    }

    pub(super) fn for_module(
        addr: &'a ModuleAddr,
        constraints: Option<&'a ModuleConstraints>,
    ) -> Self {
        match exact_version(constraints) {
            Some(exact) => Self::module_version(addr, &exact),
            None => Self::Modules(addr, constraints),
        }
    }

    /// The entries that could satisfy a module call; `None` for a source that mirrors do not store,
    /// such as a local path.
    fn for_call(call: &'a UnresolvedCall, selected: Option<&ModuleVersion>) -> Option<Self> {
        match &call.source {
            ModuleSource::Local(_) => None,
            ModuleSource::Registry(source) => Some(match selected {
                Some(version) => Self::module_version(&source.addr, version),
                None => Self::for_module(&source.addr, call.constraints.as_ref()),
            }),
            ModuleSource::Remote(source) if source.getter() == Getter::Git => {
                let source =
                    SpecifiedModule { module: source.clone(), specified_by: call.origin.into() };
                let (id, _) = source_id(&GitSource::from_module(&source).ok()?).ok()?;
                Some(Self::Exact(id, EntryId::Source))
            }
            ModuleSource::Remote(source) => Some(Self::Exact(archive_id(source)?, EntryId::Source)),
        }
    }

    fn module_version(addr: &ModuleAddr, version: &ModuleVersion) -> Self {
        Self::Exact(CatalogId::Module(addr.clone()), EntryId::Module(version.normalized()))
    }

    fn catalog_id(&self) -> CatalogId {
        match self {
            Self::Exact(id, _) => id.clone(),
            Self::Providers(addr, _) => CatalogId::Provider(ProviderAddr::clone(addr)),
            Self::Modules(addr, _) => CatalogId::Module(ModuleAddr::clone(addr)),
        }
    }

    /// The candidates that `catalog` records, including deleted versions. An exact version is
    /// returned even if `catalog` lacks it.
    fn known_entries(&self, catalog: &Catalog) -> Vec<EntryId> {
        if let Self::Exact(_, id) = self {
            return vec![id.clone()];
        }

        let is_match = |id: &EntryId| match (self, id) {
            (Self::Providers(_, constraints), EntryId::Provider(version)) => {
                constraints.allows(version, Prereleases::ExactOnly)
            }
            (Self::Modules(_, constraints), EntryId::Module(version)) => {
                constraints.cloned().unwrap_or_default().allows(version)
            }
            (_, _) => false,
        };

        let known = catalog.entries().chain(catalog.reserved_entries(ReservationState::Deleted));
        known.map(Entry::id).filter(is_match).collect()
    }
}

impl CandidateStatuses<'_> {
    /// Whether each known candidate is denied, held back or deleted. If so, tells the user that the
    /// package is not checked.
    pub(super) async fn report_unusable(&self, candidates: &CandidateEntries<'_>) -> bool {
        if !self.are_denied_or(candidates, is_held_back_or_deleted).await {
            return false;
        }

        let name = candidates.catalog_id().name();
        self.context.note(&format!(
            "note: skipped `{name}`, whose known matching versions are denied, held back or deleted"
        ));
        true
    }

    /// Whether every known candidate is denied, so that `--fix` cannot add any. If so, prints
    /// advice for the user.
    pub(super) async fn report_denial(&self, candidates: &CandidateEntries<'_>) -> bool {
        if !self.are_denied_or(candidates, |_, _| false).await {
            return false;
        }

        let context = self.context;
        context
            .note("note: replace a denied package where it is required, or add an `allow` block");
        if !matches!(candidates, CandidateEntries::Exact(..)) {
            context.note("note: `provender mirror` adds an allowed match if the registry has one");
        }
        true
    }

    /// [`Self::report_denial`] for a module call.
    pub(super) async fn report_denied_call(
        &self,
        call: &UnresolvedCall,
        version: Option<&ModuleVersion>,
    ) -> bool {
        let Some(candidates) = CandidateEntries::for_call(call, version) else { return false };
        self.report_denial(&candidates).await
    }

    async fn are_denied_or(
        &self,
        candidates: &CandidateEntries<'_>,
        may_be_omitted: fn(&Catalog, &EntryId) -> bool,
    ) -> bool {
        // An unreadable catalog is reported when the package is read.
        let Ok(catalog) = self.reader.catalog(&candidates.catalog_id()).await else { return false };
        let project = self.context.policy();
        let rules = project.operator_rules();

        let known = candidates.known_entries(&catalog);
        if known.is_empty() {
            return rules.denies_all_versions(|releases| match candidates {
                CandidateEntries::Exact(..) => false,
                CandidateEntries::Providers(addr, _) => releases.names_provider(addr),
                CandidateEntries::Modules(addr, _) => releases.names_module(addr),
            });
        }

        known.iter().all(|id| is_denied(&catalog, id, rules) || may_be_omitted(&catalog, id))
    }
}

/// Whether the project or the mirror denies an entry. The mirror may not have recorded a rule yet.
fn is_denied(catalog: &Catalog, id: &EntryId, rules: &ReleaseRules) -> bool {
    let subject = Subject::entry(catalog, id);
    let stored = catalog.get(id).map_or(&Status::Listed, Entry::status);

    subject.is_refused(rules) || MirrorRules::from_file(rules).status(&subject, stored).is_denied()
}

fn is_held_back_or_deleted(catalog: &Catalog, id: &EntryId) -> bool {
    let is_held_back = |entry: &Entry| {
        matches!(entry.status(), Status::HeldBack { .. })
            && !entry.status().is_old_enough(Timestamp::now())
    };

    catalog.is_deleted(id) || catalog.get(id).is_some_and(is_held_back)
}

/// The single version that `constraints` pin; `None` if they are absent or allow a range.
pub(super) fn exact_version(constraints: Option<&ModuleConstraints>) -> Option<ModuleVersion> {
    let exact = constraints.filter(|constraints| constraints.is_exact())?;
    exact.to_string().trim_start_matches(['=', ' ']).parse().ok()
}

/// Explains the problems that remain because `mirror` has skipped releases that neither tool can
/// run. The mirror has no record of these, so only the `omitted` of `--fix` shows them.
pub(super) fn unrunnable_errors(
    report: &VerifyReport,
    omitted: &OmittedPackages,
    tool: Tool,
) -> Vec<Diagnostic> {
    let unrunnable = omitted.groups().filter(|group| group.reason == OmissionReason::Unrunnable);

    let mut names = BTreeSet::new();
    for (release, _) in unrunnable.flat_map(|group| group.packages) {
        let findings = report.remaining().filter(|finding| lacks_release(finding, release, tool));
        names.extend(findings.filter_map(|finding| finding.subject.address()));
    }

    let error = |name| {
        ErrorKind::Difference
            .error(format!("`{name}` has matching versions that neither tool can run"))
            .hint("change `versions` in its block of the project file, or remove the block")
    };
    names.into_iter().map(error).collect()
}

fn lacks_release(
    Finding { kind, subject, .. }: &Finding,
    release: &PackageName,
    tool: Tool,
) -> bool {
    let has_address = match (&subject.pattern, ProviderAddr::parse(&release.address, tool)) {
        (Some(text), Ok(addr)) => {
            PackagePattern::parse(text, tool).is_ok_and(|pattern| pattern.matches_provider(&addr))
        }
        (_, _) => subject.address().as_ref() == Some(&release.address),
    };
    let has_version = subject.version.is_none() || subject.version_text() == release.version;

    *kind == FindingKind::Missing && has_address && has_version
}
