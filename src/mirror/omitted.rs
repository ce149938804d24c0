//! The packages that a command was asked to store or export, but left out, each with its reason.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use schemars::JsonSchema;
use serde::{Serialize, Serializer};
use serde_json::json;

use provender_foundation::address::{ModuleAddr, PackageId, PackagePattern, Platform};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, ErrorScope, Hint};
use provender_packages::provider::SkipReason;
use provender_settings::ReleaseRules;

use crate::{Catalog, EntryId, Status};

/// The packages that were required and are not served, each with one reason. A package is either
/// [omitted](Self::omit), or it [fails](Self::fail) the command after the rest is done.
///
/// The commands that add to a mirror or export it collect this list for their reports, so that no
/// package is dropped silently. A failure always overrides a harmless reason.
#[derive(Debug, Default, JsonSchema)]
#[schemars(with = "Vec<OmissionRow<'static>>")]
pub struct OmittedPackages {
    packages: BTreeMap<PackageName, Omission>,
    hints: BTreeMap<OmissionReason, Hint>,
}

/// Names one package, all packages of a version, or all packages of an address.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
pub struct PackageName {
    /// An address, a module source without secrets, or the path of a file that has neither.
    pub address: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<String>")]
    pub platform: Option<Platform>,
}

/// A known reason for which a package is absent.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum OmissionReason {
    Denied,
    HeldBack,
    Pruned,
    Deleted,
    /// An option such as `--platform` or `--providers-only` excludes the package.
    Filtered,
    /// Neither tool supports the provider's plugin protocol.
    Unrunnable,
    /// The release has no package for a platform that the run may skip.
    Unpublished,
    /// A pattern matches the address, but its registry has blocked it.
    Blocked,
    /// A pattern matches the provider, but it is built into the tools.
    BuiltIn,
    /// A pattern matches an address in the registry's listing, but the registry has no version list
    /// for it.
    Unknown,
    /// A pattern matches the address, but no version meets the constraints.
    NoRelease,
    /// Clients would take the version for another one that the mirror has or had.
    Twin,
    /// An earlier release of this program has stored the version in a form that is now invalid.
    Invalid,
    /// A module with a `file://` source or an absolute path.
    Local,
    /// The `direct` setting matches the package, so clients do not ask the mirror for it.
    Direct,
    /// The export left the package out because a receipt lists it, but the importing mirror has never
    /// had it. The import fails, with one error for all such packages.
    NotExported,
    /// The destination keeps branches of a repository that are newer than those of the source.
    Superseded,
}

/// How many providers and modules the patterns of a run have matched.
#[derive(Debug, Default, Clone, Copy, Serialize, JsonSchema)]
pub struct MatchCount {
    pub total: usize,
    /// How many have no package in the run.
    pub skipped: usize,
}

/// The packages with one omission reason, which take one line of a report.
pub struct OmissionGroup<'r> {
    pub reason: OmissionReason,
    /// The packages, each with the reason of its denial, or the time until which it is held back.
    pub packages: Vec<(&'r PackageName, Option<&'r str>)>,
    pub hint: Option<&'r Hint>,
}

#[derive(Debug)]
enum Omission {
    Allowed { reason: OmissionReason, detail: Option<String> },
    Failed(Diagnostic),
}

#[derive(Serialize, JsonSchema)]
struct OmissionRow<'r> {
    #[serde(flatten)]
    name: &'r PackageName,
    /// `denied`, `held_back`, `pruned`, `deleted`, `filtered`, `unrunnable`, `unpublished`,
    /// `blocked`, `built_in`, `unknown`, `no_release`, `direct`, `twin`, `invalid`, `local`,
    /// `superseded`, `not_exported` or `missing`. Only the last two fail the command.
    #[schemars(with = "String")]
    reason: serde_json::Value,
    #[serde(skip_serializing_if = "Option::is_none")]
    detail: Option<String>,
}

impl OmittedPackages {
    /// Adds a package that does not fail the command. The first omission reason of a package
    /// counts.
    pub fn omit(&mut self, name: impl Into<PackageName>, reason: OmissionReason) {
        self.insert(name.into(), Omission::Allowed { reason, detail: None });
    }

    /// Records all packages of these addresses as omitted.
    pub(crate) fn omit_addresses(&mut self, addresses: &[String], reason: OmissionReason) {
        for address in addresses {
            self.omit(PackageName::new(address), reason);
        }
    }

    /// Whether any package with this address is recorded as omitted or failed.
    pub(crate) fn has_address(&self, address: &str) -> bool {
        let next = self.packages.range(PackageName::new(address)..).next();
        next.is_some_and(|(name, _)| name.address == address)
    }

    /// The error for a pattern none of whose `matches` has a suitable release or platform. Returns
    /// `None` if a match is only excluded by rules, because that shows that the pattern is right.
    pub(crate) fn pattern_error(
        &self,
        pattern: &PackagePattern,
        matches: &[String],
    ) -> Option<Diagnostic> {
        let lacks_platform =
            |address: &String| self.reasons(address).contains(&OmissionReason::Unpublished);
        let is_unavailable =
            |address: &String| lacks_platform(address) || self.lacks_release(address);
        if matches.is_empty() || !matches.iter().all(is_unavailable) {
            return None;
        }

        let error = if matches.iter().any(lacks_platform) {
            ErrorKind::NotFound
                .error(format!("no match of `{pattern}` has the requested platforms"))
                .hint("check the platforms, or pass `--platform all`")
        } else {
            ErrorKind::NotFound
                .error(format!("no match of `{pattern}` has a suitable release"))
                .hint("check the pattern and its version constraint")
        };
        Some(error)
    }

    fn lacks_release(&self, address: &str) -> bool {
        let reasons = self.reasons(address);
        let of_source = BTreeSet::from([
            OmissionReason::NoRelease,
            OmissionReason::Unknown,
            OmissionReason::Unrunnable,
        ]);

        !reasons.is_empty() && reasons.is_subset(&of_source)
    }

    fn reasons(&self, address: &str) -> BTreeSet<OmissionReason> {
        self.packages
            .range(PackageName::new(address)..)
            .take_while(|(name, _)| name.address == address)
            .filter_map(|(_, omission)| match omission {
                Omission::Allowed { reason, .. } => Some(*reason),
                Omission::Failed(_) => None,
            })
            .collect()
    }

    /// Omits a repository for which an export leaves out bundles that the mirror lacks.
    pub(crate) fn omit_commits(&mut self, name: PackageName) {
        let detail = Some("missing commits".to_owned());
        self.insert(name, Omission::Allowed { reason: OmissionReason::NotExported, detail });
    }

    /// Omits a version that is denied, held back or pruned. Does nothing for a listed one.
    pub fn omit_for_status(&mut self, name: impl Into<PackageName>, status: &Status) {
        let reason = match status {
            Status::Listed => return,
            Status::Denied { .. } => OmissionReason::Denied,
            Status::HeldBack { .. } => OmissionReason::HeldBack,
            Status::Pruned { .. } => OmissionReason::Pruned,
        };

        self.insert(name.into(), Omission::Allowed { reason, detail: status.detail() });
    }

    /// Adds a package that fails the command. `error` has to name it, and needs a hint that makes
    /// the next run pass.
    pub fn fail(&mut self, name: impl Into<PackageName>, error: Diagnostic) {
        self.insert(name.into(), Omission::Failed(error));
    }

    /// Sets the hint that tells the user how to get the packages that were omitted for `reason`. It
    /// is shown only if there are such packages.
    pub fn hint(&mut self, reason: OmissionReason, hint: impl Into<Hint>) {
        self.hints.insert(reason, hint.into());
    }

    /// Adds the omitted packages of another part of the run. A failure replaces an omission reason.
    pub fn merge(&mut self, other: Self) {
        self.hints.extend(other.hints);
        for (name, omission) in other.packages {
            self.insert(name, omission);
        }
    }

    /// Whether no package was omitted.
    pub fn is_empty(&self) -> bool {
        self.packages.is_empty()
    }

    /// Whether the package is recorded here, by itself or as a part of its whole version or
    /// address.
    pub fn contains(&self, name: &PackageName) -> bool {
        let version = PackageName { platform: None, ..name.clone() };
        let address = PackageName::new(&name.address);

        [name, &version, &address].into_iter().any(|name| self.packages.contains_key(name))
    }

    /// The omitted packages, grouped by their omission reason.
    pub fn groups(&self) -> impl Iterator<Item = OmissionGroup<'_>> {
        let mut groups = BTreeMap::<OmissionReason, Vec<_>>::new();
        for (name, omission) in &self.packages {
            if let Omission::Allowed { reason, detail } = omission {
                groups.entry(*reason).or_default().push((name, detail.as_deref()));
            }
        }

        groups.into_iter().map(|(reason, packages)| OmissionGroup {
            reason,
            packages,
            hint: self.hints.get(&reason),
        })
    }

    /// The errors of the packages that have no omission reason.
    pub fn errors(&self) -> impl Iterator<Item = &Diagnostic> {
        self.packages.values().filter_map(|omission| match omission {
            Omission::Allowed { .. } => None,
            Omission::Failed(error) => Some(error),
        })
    }

    fn insert(&mut self, name: PackageName, omission: Omission) {
        if matches!(omission, Omission::Failed(_)) || !self.packages.contains_key(&name) {
            self.packages.insert(name, omission);
        }
    }
}

impl Serialize for OmittedPackages {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.packages.iter().map(|(name, omission)| match omission {
            Omission::Allowed { reason, detail } => {
                OmissionRow { name, reason: json!(reason), detail: detail.clone() }
            }
            Omission::Failed(error) => {
                OmissionRow { name, reason: json!("missing"), detail: Some(error.to_string()) }
            }
        }))
    }
}

impl PackageName {
    /// Names all packages with this address, source or path.
    pub fn new(address: impl Into<String>) -> Self {
        Self { address: address.into(), version: None, platform: None }
    }

    /// Names all packages of an entry. A repository or an archive has to be in `catalog`, since
    /// only its entry has its name.
    pub fn for_entry(catalog: &Catalog, id: &EntryId) -> Self {
        Self { version: id.version(), ..Self::new(catalog.name()) }
    }
}

impl fmt::Display for PackageName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`{}`", self.address)?;
        if let Some(version) = &self.version {
            write!(f, " {version}")?;
        }
        if let Some(platform) = &self.platform {
            write!(f, " for `{platform}`")?;
        }

        Ok(())
    }
}

impl From<&PackageId> for PackageName {
    fn from(id: &PackageId) -> Self {
        Self {
            address: id.addr.to_string(),
            version: Some(id.version.to_string()),
            platform: Some(id.platform.clone()),
        }
    }
}

impl From<SkipReason> for OmissionReason {
    fn from(reason: SkipReason) -> Self {
        match reason {
            SkipReason::Denied => Self::Denied,
            SkipReason::Unknown => Self::Unknown,
            SkipReason::NoRelease => Self::NoRelease,
        }
    }
}

impl OmissionReason {
    /// The reason to skip a module that a pattern has matched, after the request for its versions
    /// has failed with `error`. `None` if the error has to fail the run.
    pub(crate) fn from_module_error(
        error: &Diagnostic,
        addr: &ModuleAddr,
        rules: &ReleaseRules,
    ) -> Option<Self> {
        if rules.denies_all_versions(|releases| releases.names_module(addr)) {
            return Some(Self::Denied);
        }

        let is_about_host = error.chain().any(|cause| cause.scope() == Some(&ErrorScope::Host));
        (error.kind().is_unavailable() && !is_about_host).then_some(Self::Unknown)
    }
}
