//! `versions` for providers.

use crate::address::ProviderAddr;
use crate::config::ProviderRequest;
use crate::document::OfferedVersion;
use crate::failure::Diagnostic;
use crate::ops::packages::selection::{no_matching_version, versions_error};
use crate::secret::excerpt;
use crate::source::Source;
use crate::version::Prereleases;

/// Versions of a provider, newest first.
#[derive(Debug)]
pub struct ListedVersions {
    pub addr: ProviderAddr,
    /// Only versions that match the constraints.
    pub versions: Vec<OfferedVersion>,
}

/// Lists the versions that match the requested constraints. Without constraints, it lists all
/// versions, including prereleases.
pub async fn list_versions(
    source: &dyn Source,
    request: &ProviderRequest,
) -> Result<ListedVersions, Diagnostic> {
    let addr = &request.addr;
    let answer = source.available_versions(addr).await;
    let answer = answer.map_err(|source| versions_error(addr, source))?;
    tell_oddities(addr, &answer);
    let allowed = |offer: &&OfferedVersion| {
        request.constraints.is_empty()
            || request.constraints.allows(&offer.version, Prereleases::ExactOnly)
    };
    let versions: Vec<_> = answer.versions.iter().rev().filter(allowed).cloned().collect();
    if versions.is_empty() {
        return Err(no_matching_version(addr, &request.constraints, &answer));
    }
    Ok(ListedVersions { addr: addr.clone(), versions })
}

/// Reports the registry's warnings, and the versions that were skipped.
pub(super) fn tell_oddities(addr: &ProviderAddr, answer: &crate::document::AvailableVersions) {
    for warning in &answer.warnings {
        tracing::warn!("the registry has a warning about `{addr}`: {}", shortened(warning, 500));
    }
    let hidden = answer.warning_count - answer.warnings.len();
    if hidden > 0 {
        tracing::warn!("{hidden} more warnings from the registry about `{addr}` are not shown");
    }
    if !answer.unparsable.is_empty() {
        let texts = answer.unparsable.iter();
        let texts: Vec<String> = texts.map(|text| format!("`{}`", shortened(text, 60))).collect();
        let rest = answer.unparsable_count - texts.len();
        let more = if rest > 0 { format!(" and {rest} more") } else { String::new() };
        tracing::warn!(
            "skipped versions of `{addr}` that cannot be parsed: {}{more}",
            texts.join(", ")
        );
    }
}

/// Untrusted text, on one line and cut to `length` characters.
fn shortened(text: &str, length: usize) -> String {
    let line: Vec<&str> = text.split_whitespace().collect();
    excerpt(&line.join(" "), length)
}
