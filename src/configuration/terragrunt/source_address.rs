//! What is known about a unit's source that cannot be computed, so that only the rules for its address
//! stop it.

use provender_foundation::address::{Tool, join_subdir, split_query, split_subdir};

use crate::eval::{Unknown, Value};
use crate::terragrunt::scope::Scope;
use crate::terragrunt::source::{UnitSource, with_subdir_before_query};

/// Replaces an unknown part of a source. No address has it.
const UNKNOWN: char = '\0';

/// The sources that the `source` argument in `scope` may turn out to be, each without its query, and
/// without its directory if that is unknown. Empty if any of them has an unknown address.
pub(super) fn possible_addresses(scope: &Scope<'_>, tool: Tool) -> Vec<UnitSource> {
    let value = scope.block("terraform", &scope.file.terraform, &["source"], 0);
    let alternatives = value.and_then(|value| value.alternatives(&scope.context.limit));

    let addresses = alternatives.iter().flatten().map(|value| {
        let address = known_address(&with_placeholders(value))?;
        let source = UnitSource::parse(&address, scope.context, tool).ok();

        // Without a source here, that of an included file applies.
        source.filter(|source| *source != UnitSource::None)
    });
    addresses.collect::<Option<_>>().unwrap_or_default()
}

fn with_placeholders(value: &Value) -> String {
    if let Some(Unknown::Text(parts)) = value.as_unknown() {
        return parts.iter().map(with_placeholders).collect();
    }
    value.to_text().map_or_else(|| UNKNOWN.to_string(), |text| text.to_string())
}

fn known_address(text: &str) -> Option<String> {
    let split = split_subdir(&with_subdir_before_query(text));
    let (address, _) = split_query(&split.package);

    if let Some((start, _)) = address.split_once(UNKNOWN) {
        // No rule applies to a directory of this machine, whichever it is.
        let is_path = ["./", "../", "/"].iter().any(|prefix| start.starts_with(prefix));
        return is_path.then(|| start.to_owned());
    }

    let subdir = if split.subdir.contains(UNKNOWN) { "" } else { &split.subdir };
    Some(join_subdir(address, subdir))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn address_is_known_if_only_the_query_or_the_directory_is_not() {
        for (text, expected) in [
            ("git::https://h.test/a.git//net?ref=v%", Some("git::https://h.test/a.git//net")),
            ("git::https://h.test/a.git//%?ref=v1", Some("git::https://h.test/a.git")),
            ("github.com/acme/a?ref=%//net", Some("github.com/acme/a//net")),
            ("tfr:///acme/a/aws?version=%", Some("tfr:///acme/a/aws")),
            ("../modules/%", Some("../modules/")),
            ("git::https://h.test/a.git%", None),
            ("git::https://%@h.test/a.git?ref=v1", None),
            ("git::../%", None),
            ("%//net?ref=v1", None),
        ] {
            let address = known_address(&text.replace('%', "\0"));
            assert_eq!(address.as_deref(), expected, "{text}");
        }
    }
}
