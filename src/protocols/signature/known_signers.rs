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
use std::path::{Path, PathBuf};

use provender_foundation::address::ProviderAddr;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay};
use provender_foundation::fs::{self, ConfinedPath, Durability, FileLock};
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

impl KnownSigners {
    /// Parses the list. Fails at the first malformed line.
    pub(crate) fn parse(text: &str) -> Result<Self, Diagnostic> {
        let mut known = Self::default();
        for (index, line) in text::lines(text).enumerate() {
            if line.trim().is_empty() || line.starts_with('#') {
                continue;
            }
            if known.parse_line(line).is_none() {
                let problem = "is not `ADDRESS FINGERPRINT... since DATE`";
                return Err(ErrorKind::Local.error(format!("line {} {problem}", index + 1)));
            }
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

/// The size limit for a list of keys. A line has about 100 bytes.
const MAX_FILE_BYTES: u64 = 16 << 20;

/// The lock file next to the list, held while a process adds to it.
const LOCK_FILE_NAME: &str = "signing-keys.lock";

/// The files that list revoked and allowed keys.
#[derive(Debug, Clone, Default)]
pub struct SignerFiles {
    /// The file in this machine's data directory with the revocations seen so far. Its other lines
    /// are ignored.
    pub revoked: Option<KnownSignersFile>,
    /// The file of allowed signing keys that the user passed with `--keys`.
    pub named: Option<KnownSignersFile>,
}

impl SignerFiles {
    /// The fingerprints of the keys whose revocation this machine has seen.
    ///
    /// Fails if the file is unreadable or malformed.
    pub fn read_revoked(&self) -> Result<BTreeSet<String>, Diagnostic> {
        let Some(file) = &self.revoked else { return Ok(BTreeSet::new()) };

        Ok(file.read()?.revoked().cloned().collect())
    }
}

/// The path of a list of known signing keys. The file need not exist.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KnownSignersFile {
    path: PathBuf,
}

impl KnownSignersFile {
    /// A file specified by the user.
    pub fn new(path: impl Into<PathBuf>) -> Self {
        Self { path: path.into() }
    }

    /// The list of this machine, in the program's data directory.
    pub fn in_dir(dir: &Path) -> Self {
        Self::new(dir.join("signing-keys.txt"))
    }

    /// Where the list is, or will be created.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Reads the list, which must exist. Blocks the thread.
    ///
    /// Fails if the file is missing, unreadable, too large or malformed.
    pub fn read_existing(&self) -> Result<KnownSigners, Diagnostic> {
        let bytes = fs::read_capped(&self.path, MAX_FILE_BYTES)?;
        let known = KnownSigners::parse(&text::decode(&bytes));
        known.map_err(|error| {
            let path = self.path.user_display();
            let message = format!("cannot use the list of signing keys `{path}`");
            let hint =
                format!("fix the line; without `{path}`, keys that it rules out would be trusted");
            ErrorKind::Local.error(message).caused_by(&error).hint(hint)
        })
    }

    /// Reads the list; empty if the file does not exist. Blocks the thread.
    ///
    /// Fails if the file is unreadable or malformed, since otherwise any key would be trusted.
    pub fn read(&self) -> Result<KnownSigners, Diagnostic> {
        if !self.path.exists() {
            return Ok(KnownSigners::default());
        }
        self.read_existing()
    }

    /// Adds missing keys to the list; `None` if another process holds the lock. Blocks the thread.
    ///
    /// Fails if the file is malformed, or cannot be read or written.
    pub fn try_add(&self, new: &KnownSigners) -> Result<Option<()>, Diagnostic> {
        let path = ConfinedPath::from_file(&self.path);
        let dir = path.unchecked().parent().filter(|dir| !dir.as_os_str().is_empty());
        if let Some(dir) = dir.filter(|dir| dir.is_dir()) {
            // A killed run may have left its temporary file.
            fs::remove_stale_temps(&ConfinedPath::new(dir))?;
        }

        if self.merged_with(new)?.is_none() {
            return Ok(Some(()));
        }

        if let Some(dir) = dir {
            fs::create_private_dir_all(dir)?;
        }
        let Some(_lock) = FileLock::try_exclusive(&path.with_file_name(LOCK_FILE_NAME))? else {
            return Ok(None);
        };

        if let Some(merged) = self.merged_with(new)? {
            fs::write_atomically(&path, merged.to_string().as_bytes(), Durability::Synced)?;
        }
        Ok(Some(()))
    }

    /// The list combined with `new`; `None` if nothing changes.
    fn merged_with(&self, new: &KnownSigners) -> Result<Option<KnownSigners>, Diagnostic> {
        let known = self.read()?;
        let mut merged = known.clone();
        merged.merge(new);
        Ok((merged != known).then_some(merged))
    }
}

#[cfg(test)]
mod tests {
    use provender_foundation::address::ProviderAddr;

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
            assert!(error.to_string().starts_with("line 3 is not"), "{line}");
        }
    }

    #[test]
    fn keys_of_several_runs_are_merged() {
        let root = tempfile::tempdir().unwrap();
        let file = KnownSignersFile::in_dir(&root.path().join("data"));
        let addr = ProviderAddr::parse_canonical("example.com/acme/net").unwrap();

        for (key, day) in [("A", "1"), ("B", "2"), ("A", "3")] {
            let mut new = KnownSigners::default();
            new.add(&addr, [key.repeat(40)], day);
            file.try_add(&new).unwrap().unwrap();
        }

        let known = file.read().unwrap();
        assert_eq!(known.fingerprints(&addr).len(), 2);
        assert!(known.to_string().contains(&format!("{} since 1", "A".repeat(40))));
    }
}
