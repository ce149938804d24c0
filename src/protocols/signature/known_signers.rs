//! The known signing keys of providers, used to verify a mirror that was carried across an air gap.
//!
//! A mirror contains its own list of keys, so anyone who can change the mirror can also change that
//! list. The list in this module is a separate file, which is transferred through git or on paper
//! (`--keys`). The list in the user's data directory has only revocations. There is one line for
//! each provider and day:
//!
//! ```text
//! registry.terraform.io/hashicorp/aws C874011F0AB405110D02105534365D9472D7468F since 17 Dec 2026
//! revoked 91A6E7F85D05C65630BEF18951852D87348FFC4C since 17 Dec 2026
//! ```
//!
//! Blank lines and lines that begin with `#` are skipped. Any other line that cannot be parsed is
//! an error, because it could be a revocation.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use provender_foundation::address::ProviderAddr;
use provender_foundation::text;

const HEADER: &str =
    "# Signing keys of providers: address, fingerprints, date when they were first seen.\n";
/// Replaces the address on lines that list revoked keys.
const REVOKED: &str = "revoked";
const SINCE: &str = "since";

/// Fingerprints of primary keys, each with the day on which it was first seen.
type FirstSeenByFingerprint = BTreeMap<String, String>;

/// The keys that have signed packages of each provider, and the revoked keys.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct KnownSigners {
    providers: BTreeMap<ProviderAddr, FirstSeenByFingerprint>,
    revoked: FirstSeenByFingerprint,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("line {line} is not `ADDRESS FINGERPRINT... since DATE`")]
pub(crate) struct KnownSignersError {
    /// The number of the malformed line, counted from 1.
    pub(crate) line: usize,
}

impl KnownSigners {
    /// Parses the list. Fails at the first malformed line.
    pub(crate) fn parse(text: &str) -> Result<Self, KnownSignersError> {
        let mut known = Self::default();
        for (index, line) in text::lines(text).enumerate() {
            if line.trim().is_empty() || line.starts_with('#') {
                continue;
            }
            let parsed = known.parse_line(line);
            parsed.ok_or(KnownSignersError { line: index + 1 })?;
        }

        Ok(known)
    }

    fn parse_line(&mut self, line: &str) -> Option<()> {
        let mut words = line.split_whitespace();
        let subject = words.next()?;
        let keys: Vec<&str> = words.by_ref().take_while(|word| *word != SINCE).collect();
        let since = words.collect::<Vec<_>>().join(" ");
        if keys.is_empty() || !keys.iter().all(|key| is_fingerprint(key)) {
            return None;
        }

        let known = if subject == REVOKED {
            &mut self.revoked
        } else {
            let addr = ProviderAddr::parse_canonical(subject).ok()?;
            self.providers.entry(addr).or_default()
        };

        for key in keys {
            let key = key.to_ascii_uppercase();
            known.entry(key).or_insert_with(|| since.clone());
        }
        Some(())
    }

    /// The upper-case fingerprints of the keys that have signed a provider, even if revoked since.
    pub fn fingerprints(&self, addr: &ProviderAddr) -> BTreeSet<String> {
        let keys = self.providers.get(addr);
        keys.into_iter().flat_map(FirstSeenByFingerprint::keys).cloned().collect()
    }

    /// The fingerprints of the revoked keys.
    pub fn revoked(&self) -> impl Iterator<Item = &String> {
        self.revoked.keys()
    }

    /// The entries for one provider, and all revoked keys.
    #[must_use]
    pub fn for_provider(&self, addr: &ProviderAddr) -> Self {
        let keys = self.providers.get(addr).cloned();
        let providers = keys.into_iter().map(|keys| (addr.clone(), keys)).collect();
        Self { providers, revoked: self.revoked.clone() }
    }

    /// Adds keys that have signed packages of a provider. Keys without a full fingerprint are
    /// skipped.
    pub fn add(
        &mut self,
        addr: &ProviderAddr,
        keys: impl IntoIterator<Item = String>,
        since: &str,
    ) {
        for key in keys.into_iter().filter(|key| is_fingerprint(key)) {
            let known = self.providers.entry(addr.clone()).or_default();
            known.entry(key).or_insert_with(|| since.to_owned());
        }
    }

    /// Forgets all signers of a provider.
    pub fn remove(&mut self, addr: &ProviderAddr) {
        self.providers.remove(addr);
    }

    /// Removes the providers that are also in another list.
    pub fn remove_providers_in(&mut self, other: &Self) {
        self.providers.retain(|addr, _| !other.providers.contains_key(addr));
    }

    /// Marks fingerprints as revoked on the day `since`. A key that is already revoked keeps its
    /// day.
    pub fn revoke(&mut self, keys: impl IntoIterator<Item = String>, since: &str) {
        for key in keys {
            self.revoked.entry(key).or_insert_with(|| since.to_owned());
        }
    }

    /// The lines of the file, without its header comment.
    pub(crate) fn lines(&self) -> Vec<String> {
        let providers = self.providers.iter();
        let mut lines: Vec<String> =
            providers.flat_map(|(addr, keys)| format_lines(&addr.to_string(), keys)).collect();
        lines.extend(format_lines(REVOKED, &self.revoked));
        lines
    }

    /// Adds everything from another list. Keys in both lists keep the day from this one.
    pub(crate) fn merge(&mut self, other: &Self) {
        for (addr, keys) in &other.providers {
            let known = self.providers.entry(addr.clone()).or_default();
            add_missing(known, keys);
        }
        add_missing(&mut self.revoked, &other.revoked);
    }
}

impl fmt::Display for KnownSigners {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(HEADER)?;
        self.lines().iter().try_for_each(|line| writeln!(f, "{line}"))
    }
}

fn format_lines(subject: &str, keys: &FirstSeenByFingerprint) -> Vec<String> {
    let mut by_day: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for (key, since) in keys {
        by_day.entry(since).or_default().push(key);
    }

    let line = |(since, keys): (&str, Vec<&str>)| {
        let line = format!("{subject} {}", keys.join(" "));
        if since.is_empty() { line } else { format!("{line} {SINCE} {since}") }
    };
    by_day.into_iter().map(line).collect()
}

fn add_missing(known: &mut FirstSeenByFingerprint, more: &FirstSeenByFingerprint) {
    for (key, since) in more {
        known.entry(key.clone()).or_insert_with(|| since.clone());
    }
}

/// Whether `text` is a full fingerprint: 40 hex digits, or 64 for a version 6 key. Shorter key ids
/// can be forged.
fn is_fingerprint(text: &str) -> bool {
    matches!(text.len(), 40 | 64) && text.bytes().all(|byte| byte.is_ascii_hexdigit())
}

#[cfg(test)]
mod tests {
    use super::*;

    const ONE: &str = "C874011F0AB405110D02105534365D9472D7468F";
    const TWO: &str = "91A6E7F85D05C65630BEF18951852D87348FFC4C";

    #[test]
    fn list_round_trips() {
        let addr = ProviderAddr::parse_canonical("example.com:8443/acme/net").unwrap();
        let mut known = KnownSigners::default();
        known.add(&addr, [ONE.to_owned()], "17 Dec 2026");
        known.add(&addr, [ONE.to_owned(), TWO.to_owned()], "18 Dec 2026");
        known.revoke([TWO.to_owned()], "19 Dec 2026");

        let text = known.to_string();
        let lines: Vec<String> = text.lines().skip(1).map(str::to_owned).collect();

        assert_eq!(
            lines,
            [
                format!("example.com:8443/acme/net {ONE} since 17 Dec 2026"),
                format!("example.com:8443/acme/net {TWO} since 18 Dec 2026"),
                format!("revoked {TWO} since 19 Dec 2026"),
            ]
        );
        assert_eq!(KnownSigners::parse(&text), Ok(known));
    }

    #[test]
    fn malformed_lines_are_errors() {
        for line in [
            "example.com/acme/net",
            "example.com/acme/net since 17 Dec 2026",
            "example.com/acme/net 72D7468F since 17 Dec 2026",
            "acme/net C874011F0AB405110D02105534365D9472D7468F",
            "revoked everything",
        ] {
            let text = format!("# a comment\n\n{line}\n");
            let error = KnownSigners::parse(&text).unwrap_err();
            assert_eq!(error.line, 3, "{line}");
        }
    }
}
