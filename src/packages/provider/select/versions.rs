//! Lists the versions of a provider, for the `versions` command.

use provender_foundation::address::{ProviderAddr, ProviderRequest};
use provender_foundation::diagnostic::{Diagnostic, notice};
use provender_foundation::secret::excerpt;
use provender_foundation::version::Prereleases;
use provender_protocols::registry::{AvailableVersion, AvailableVersions};

use crate::provider::select::version_selection::{no_matching_version, versions_error};
use crate::provider::source::PackageSource;

/// Versions of a provider, newest first.
#[derive(Debug)]
pub struct ListedVersions {
    pub addr: ProviderAddr,
    /// Only versions that match the constraints.
    pub versions: Vec<AvailableVersion>,
}

/// Lists the versions that match the requested constraints. Without constraints, it lists all
/// versions, including prereleases.
///
/// Fails if the source cannot be queried or does not have the provider, or no version matches.
pub async fn list_versions(
    source: &dyn PackageSource,
    request: &ProviderRequest,
) -> Result<ListedVersions, Diagnostic> {
    let addr = &request.addr;
    let available = source.available_versions(addr).await;
    let available = available.map_err(|source| versions_error(addr, source))?;
    report_registry_warnings(addr, &available);

    let allowed = |entry: &&AvailableVersion| {
        request.constraints.is_empty()
            || request.constraints.allows(&entry.version, Prereleases::ExactOnly)
    };
    let versions: Vec<_> = available.versions.iter().rev().filter(allowed).cloned().collect();
    if versions.is_empty() {
        return Err(no_matching_version(addr, &request.constraints, &available));
    }

    Ok(ListedVersions { addr: addr.clone(), versions })
}

/// Reports the registry's warnings, and the versions that were skipped.
pub fn report_registry_warnings(addr: &ProviderAddr, available: &AvailableVersions) {
    for warning in &available.warnings {
        let text = one_line_excerpt(warning, 500);
        tracing::warn!("the registry has a warning about `{addr}`: {text}");
    }

    let hidden = available.warning_count - available.warnings.len();
    if hidden > 0 {
        tracing::warn!("{hidden} more warnings from the registry about `{addr}` are not shown");
    }

    if !available.unparsable.is_empty() {
        let texts = available.unparsable.iter();
        let texts: Vec<String> =
            texts.map(|text| format!("`{}`", one_line_excerpt(text, 60))).collect();
        let rest = available.unparsable_count - texts.len();
        let more = if rest > 0 { format!(" and {rest} more") } else { String::new() };
        notice!("skipped versions of `{addr}` that cannot be parsed: {}{more}", texts.join(", "));
    }
}

/// Untrusted text, on one line and cut to `max_chars` characters.
fn one_line_excerpt(text: &str, max_chars: usize) -> String {
    let line: Vec<&str> = text.split_whitespace().collect();
    excerpt(&line.join(" "), max_chars)
}
