//! Parses the untrusted names of a listing into addresses on the listed host.

use std::collections::BTreeSet;
use std::fmt;

use serde::Deserialize;

use provender_foundation::address::{Hostname, ModuleAddr, ProviderAddr, Tool};
use provender_foundation::secret::{excerpt, sanitize_server_text};

/// The providers or modules of a host, or of one of its namespaces.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Listing<A> {
    /// The packages that the registry claims to offer.
    pub available: BTreeSet<A>,
    /// The packages that OpenTofu's index marks with `is_blocked`.
    pub blocked: BTreeSet<A>,
}

/// An address without its host, as a registry has sent it.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
pub(super) struct ListedName {
    pub(super) namespace: String,
    pub(super) name: String,
    /// The target system of a module.
    pub(super) target: Option<String>,
}

impl ListedName {
    pub(super) fn to_provider(&self, host: &Hostname) -> Option<ProviderAddr> {
        ProviderAddr::from_parts(host.for_display(), &self.namespace, &self.name).ok()
    }

    pub(super) fn to_module(&self, host: &Hostname) -> Option<ModuleAddr> {
        // The text has all four parts of an address. So a slash inside a part fails to parse, and
        // the tool's default host is never used.
        let text = format!("{host}/{}/{}/{}", self.namespace, self.name, self.target.as_ref()?);
        ModuleAddr::parse(&text, Tool::Terraform).ok()
    }

    fn is_in(&self, namespace: Option<&str>) -> bool {
        namespace.is_none_or(|expected| expected.to_lowercase() == self.namespace.to_lowercase())
    }
}

impl fmt::Display for ListedName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.namespace, self.name)?;
        self.target.iter().try_for_each(|target| write!(f, "/{target}"))
    }
}

/// Parses the names in `namespace`. Invalid ones are left out with a warning, since no
/// configuration can refer to them.
pub(super) fn parse_names<A: Ord>(
    names: &Listing<ListedName>,
    host: &Hostname,
    namespace: Option<&str>,
    parse: fn(&ListedName, &Hostname) -> Option<A>,
) -> Listing<A> {
    let mut available = BTreeSet::new();
    let mut invalid = Vec::new();
    for name in names.available.iter().filter(|name| name.is_in(namespace)) {
        match parse(name, host) {
            Some(addr) => available.extend([addr]),
            None => invalid.push(name),
        }
    }
    warn_invalid(host, &invalid);

    let blocked = names.blocked.iter().filter(|name| name.is_in(namespace));
    let blocked: BTreeSet<A> = blocked.filter_map(|name| parse(name, host)).collect();
    available.retain(|addr| !blocked.contains(addr));

    Listing { available, blocked }
}

fn warn_invalid(host: &Hostname, names: &[&ListedName]) {
    let Some(first) = names.first() else { return };
    let first = sanitize_server_text(&excerpt(&first.to_string(), 60));

    match names.len() {
        1 => tracing::warn!("ignoring the invalid address `{first}` that `{host}` lists"),
        count => tracing::warn!(
            "ignoring {count} invalid addresses that `{host}` lists, such as `{first}`"
        ),
    }
}
