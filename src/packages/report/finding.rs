//! The problems that `verify` reports. Each has a kind, a subject, and often the actual and the
//! expected value.

use std::path::{Path, PathBuf};

use schemars::JsonSchema;
use serde::{Serialize, Serializer};

use provender_foundation::address::{PackageId, Platform, ProviderAddr};
use provender_foundation::diagnostic::{ErrorKind, Hint, LockSuggestion, Suggestion, hint, shell};
use provender_foundation::version::Version;

use crate::report::reasons::update_locks_hint;

/// One problem that `verify` found.
#[derive(Debug, Clone, PartialEq, Eq, JsonSchema)]
#[schemars(with = "FindingRow<'static>")]
pub struct Finding {
    pub kind: FindingKind,
    pub subject: FindingSubject,
    pub path: Option<PathBuf>,
    pub actual: Option<String>,
    pub expected: Option<String>,
    /// What the problem means, if the kind and the values do not say it.
    pub explanation: Option<String>,
    /// A hint that replaces the default hint of the finding's kind.
    pub hint: Option<Hint>,
    /// Only if several lock files are verified: the path of the root module below the searched
    /// directory.
    pub lock_name: Option<String>,
    /// Whether `--fix` repaired the problem, according to a second verification.
    pub fixed: bool,
    /// Whether `--fix` must leave the problem alone, although it can repair others of this kind.
    pub needs_manual_fix: bool,
    /// Whether the locked package is not installed yet, which is no sign of damage.
    pub needs_install: bool,
}

/// The provider package or module that a problem concerns. Fields that do not apply are `None`.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct FindingSubject {
    pub module: Option<ModuleSubject>,
    pub addr: Option<ProviderAddr>,
    /// A pattern without a match, in place of an address.
    pub pattern: Option<String>,
    pub version: Option<Version>,
    pub platform: Option<Platform>,
}

/// A called module that a problem concerns.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct ModuleSubject {
    /// Names of the module calls from the root, joined with `.`; empty in a mirror.
    pub key: String,
    /// The normalized source, without secrets.
    pub source: String,
    /// The version, if the module comes from a registry.
    pub version: Option<String>,
    /// Only for modules from git: the tag or commit, for text output.
    pub revision: Option<String>,
}

/// The kind of a problem; see [`Self::description`]. Reports list the problems of one subject in
/// this order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum FindingKind {
    Mismatch,
    Damaged,
    BadSignature,
    Unsigned,
    ChangedKey,
    ExpiredKey,
    UnpublishedHash,
    UncheckedHash,
    WrongIndex,
    NotPublished,
    Missing,
    Unlocked,
    MovedSource,
    Incomparable,
    NotExecutable,
    Leftover,
    UnexpectedFile,
    ManuallyEdited,
    InvalidLockFile,
}

/// What `--fix` can do about a kind of problem.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fixability {
    /// Fetching the package again, or writing a new index, may repair it.
    Automatic,
    /// `--fix` cannot repair the problem, because the user has to decide how.
    Manual,
}

impl FindingKind {
    pub const ALL: [Self; 19] = [
        Self::Mismatch,
        Self::Damaged,
        Self::BadSignature,
        Self::Unsigned,
        Self::ChangedKey,
        Self::ExpiredKey,
        Self::UnpublishedHash,
        Self::UncheckedHash,
        Self::WrongIndex,
        Self::NotPublished,
        Self::Missing,
        Self::Unlocked,
        Self::MovedSource,
        Self::Incomparable,
        Self::NotExecutable,
        Self::Leftover,
        Self::UnexpectedFile,
        Self::ManuallyEdited,
        Self::InvalidLockFile,
    ];

    /// The name, error kind, description and hint of each kind.
    fn spec(self) -> FindingKindSpec {
        match self {
            Self::Mismatch => FindingKindSpec::new("mismatch", ErrorKind::Verification, "bytes, a size, a listed hash, or the source or version of a module differ from what they should be")
                .invalidating_verdict()
                .fixable(),
            Self::Damaged => FindingKindSpec::new("damaged", ErrorKind::Verification, "an archive or directory is malicious or broken, or cannot be hashed")
                .invalidating_verdict()
                .fixable(),
            Self::BadSignature => FindingKindSpec::new("bad-signature", ErrorKind::Verification, "a signature, or the document that it signs, is not valid for the package")
                .invalidating_verdict()
                .fixable(),
            Self::Unsigned => FindingKindSpec::new("unsigned", ErrorKind::Verification, "a signature is missing, although one was announced or `--require-signature` is set")
                .invalidating_verdict()
                .fixable(),
            Self::ChangedKey => FindingKindSpec::new("changed-key", ErrorKind::Verification, "the signing key is not one of those that are known for the provider")
                .invalidating_verdict()
                .with_hint(changed_key_hint),
            Self::ExpiredKey => FindingKindSpec::new("expired-key", ErrorKind::Verification, "the signing key has expired, and `--expired-keys reject` is set")
                .invalidating_verdict()
                .with_hint(|_| hint!("ask the publisher to renew the key, or accept the expired one with `--expired-keys warn`")),
            Self::UnpublishedHash => FindingKindSpec::new("unpublished-hash", ErrorKind::Verification, "a lock file has a hash that is malformed, or is not published because the release was replaced")
                .with_hint(|_| hint!("look for the commit that added the hash, and remove it from the lock file if it was forged; otherwise ask the publisher whether the release was replaced")),
            Self::UncheckedHash => FindingKindSpec::new("unchecked-hash", ErrorKind::Verification, "a locked hash cannot be checked, because it may belong to a platform that the mirror lacks")
                .with_hint(missing_platform_hint),
            Self::WrongIndex => FindingKindSpec::new("wrong-index", ErrorKind::Verification, "an index, or another document for clients, is missing or does not match the catalog")
                .fixable(),
            Self::NotPublished => FindingKindSpec::new("not-published", ErrorKind::NotFound, "the registry does not have the version, or not for any of the platforms")
                .with_hint(not_published_hint),
            Self::Missing => FindingKindSpec::new("missing", ErrorKind::Difference, "a file, package or module is missing")
                .invalidating_verdict()
                .fixable(),
            Self::Unlocked => FindingKindSpec::new("unlocked", ErrorKind::Difference, "a package or module is not in the lock file, or the `h1` hash of an installed provider is not")
                .with_hint(|_| update_locks_hint(LockSuggestion::repair())),
            Self::MovedSource => FindingKindSpec::new("moved-source", ErrorKind::Difference, "Terragrunt would download another commit or version of a unit's source than the locked one")
                .with_hint(|_| hint!("name a tag, a commit or an exact version in the source").or(hint!("accept the new one with ", Suggestion::relock("module.terragrunt-source".to_owned())))),
            Self::Incomparable => FindingKindSpec::new("incomparable", ErrorKind::Difference, "the locked hashes cannot be compared with the package, e.g. `zh` hashes or the `h1` hash of an archive with a directory")
                .with_hint(|_| hint!("run ", Suggestion::lock(), " to add the `h1` and `zh` hashes of the package that the registry publishes")),
            Self::NotExecutable => FindingKindSpec::new("not-executable", ErrorKind::Difference, "the plugin of an installed package is not executable")
                .fixable()
                .with_hint(|_| hint!("run with `--fix` to make the plugin executable again")),
            Self::Leftover => FindingKindSpec::new("leftover", ErrorKind::Difference, "an interrupted run left a package that no catalog lists, or a hidden `.terraform-provider-*.zip`; Terraform or OpenTofu may use it")
                .fixable(),
            Self::UnexpectedFile => FindingKindSpec::new("stray", ErrorKind::Difference, "a file that no catalog or index explains; Terraform or OpenTofu may install from it")
                .with_hint(|_| hint!("add the package with `provender mirror`, or with `provender publish` if it is your own release").and("move any other file elsewhere, since it may be the only copy")),
            Self::ManuallyEdited => FindingKindSpec::new("hand-edited", ErrorKind::Difference, "a lock file has a list of hashes that no tool would write")
                .with_hint(|_| hint!("compare the lock file with its last reviewed version").and(hint!(Suggestion::lock(), " writes it as the tools do"))),
            Self::InvalidLockFile => FindingKindSpec::new("bad-lock", ErrorKind::Local, "a lock file cannot be parsed, or has an unresolved merge conflict")
                .with_hint(|_| hint!(Suggestion::lock(), " repairs `constraints`, and resolves a merge conflict")),
        }
    }

    /// The name in reports.
    pub fn name(self) -> &'static str {
        self.spec().name
    }

    /// The error kind that an unfixed problem of this kind causes.
    pub fn error_kind(self) -> ErrorKind {
        self.spec().error_kind
    }

    /// Describes the kind for the manual.
    pub fn description(self) -> &'static str {
        self.spec().description
    }

    /// Whether such a problem means that the package loses its verdict.
    pub(crate) fn invalidates_verdict(self) -> bool {
        self.spec().invalidates_verdict
    }

    /// What `--fix` can do about problems of this kind.
    pub fn fixability(self) -> Fixability {
        self.spec().fixability
    }

    pub(crate) fn hint(self, subject: &FindingSubject) -> Option<Hint> {
        self.spec().hint.map(|hint| hint(subject))
    }
}

fn changed_key_hint(subject: &FindingSubject) -> Hint {
    let command = shell::literal("provender mirror")
        .value(subject.to_argument())
        .literal("--accept-new-keys");

    hint!("if the publisher changed keys, confirm the new key through a channel other than the registry, then mirror the version with ")
        .item(command.to_string())
        .text(" and the same `--mirror` and `--keys`")
}

/// The same hint for every subject, so that a run prints it once.
fn missing_platform_hint(_: &FindingSubject) -> Hint {
    hint!(
        "where the registry is reachable, add the missing platforms with ",
        Suggestion::MirrorAllPlatforms
    )
    .and("the platforms that are locked are enough in place of `all`")
}

fn not_published_hint(subject: &FindingSubject) -> Hint {
    let lock = subject.address().map_or_else(Suggestion::lock_newest, Suggestion::relock);
    hint!("if only your mirror lacks the version, add it there").and(hint!(
        "otherwise run ",
        lock,
        " to select another version"
    ))
}

struct FindingKindSpec {
    name: &'static str,
    error_kind: ErrorKind,
    description: &'static str,
    invalidates_verdict: bool,
    fixability: Fixability,
    /// Builds the hint. It is a function, because most lookups need only the other fields.
    hint: Option<fn(&FindingSubject) -> Hint>,
}

impl FindingKindSpec {
    fn new(name: &'static str, error_kind: ErrorKind, description: &'static str) -> Self {
        Self {
            name,
            error_kind,
            description,
            invalidates_verdict: false,
            fixability: Fixability::Manual,
            hint: None,
        }
    }

    fn invalidating_verdict(self) -> Self {
        Self { invalidates_verdict: true, ..self }
    }

    fn fixable(self) -> Self {
        let hint = |_: &FindingSubject| {
            hint!("after finding the cause, run with `--fix` to restore what is changed or missing")
        };
        Self { fixability: Fixability::Automatic, hint: Some(hint), ..self }
    }

    fn with_hint(self, hint: fn(&FindingSubject) -> Hint) -> Self {
        Self { hint: Some(hint), ..self }
    }
}

impl FindingSubject {
    /// The key of the module's call; `None` outside of a root module.
    pub fn module_key(&self) -> Option<&String> {
        self.module.as_ref().map(|module| &module.key).filter(|key| !key.is_empty())
    }

    /// The address of the provider, the source of the module, or the pattern.
    pub fn address(&self) -> Option<String> {
        let module = self.module.as_ref();
        let source = module.map(|module| module.source.clone());
        self.addr.as_ref().map(ToString::to_string).or(source).or_else(|| self.pattern.clone())
    }

    /// The version of the provider or module, as text.
    pub fn version_text(&self) -> Option<String> {
        let module_version = self.module.as_ref().and_then(|module| module.version.clone());
        self.version.as_ref().map(ToString::to_string).or(module_version)
    }

    /// The address and any version as one argument of a command: `ADDRESS@VERSION`.
    fn to_argument(&self) -> String {
        let parts: Vec<_> = self.address().into_iter().chain(self.version_text()).collect();
        parts.join("@")
    }

    /// A provider as a whole, without a version or platform.
    pub fn provider(addr: &ProviderAddr) -> Self {
        Self { addr: Some(addr.clone()), ..Self::default() }
    }

    /// One version of a provider, without a platform.
    pub fn version(addr: &ProviderAddr, version: &Version) -> Self {
        Self { version: Some(version.clone()), ..Self::provider(addr) }
    }
}

impl From<&PackageId> for FindingSubject {
    fn from(id: &PackageId) -> Self {
        Self { platform: Some(id.platform.clone()), ..Self::version(&id.addr, &id.version) }
    }
}

impl Finding {
    /// An unfixed problem without details. Methods such as [`Self::at`] add them.
    pub fn new(kind: FindingKind, subject: impl Into<FindingSubject>) -> Self {
        Self {
            kind,
            subject: subject.into(),
            path: None,
            actual: None,
            expected: None,
            explanation: None,
            hint: None,
            lock_name: None,
            fixed: false,
            needs_manual_fix: false,
            needs_install: false,
        }
    }

    /// Sets the file or directory that has the problem.
    #[must_use]
    pub fn at(self, path: &Path) -> Self {
        Self { path: Some(path.to_owned()), ..self }
    }

    /// Sets the value that was found, such as a hash.
    #[must_use]
    pub fn actual(self, actual: &(impl ToString + ?Sized)) -> Self {
        Self { actual: Some(actual.to_string()), ..self }
    }

    /// Sets the value that should have been found.
    #[must_use]
    pub fn expected(self, expected: &(impl ToString + ?Sized)) -> Self {
        Self { expected: Some(expected.to_string()), ..self }
    }

    /// Sets the explanation.
    #[must_use]
    pub fn because(self, explanation: impl Into<String>) -> Self {
        Self { explanation: Some(explanation.into()), ..self }
    }

    /// Marks a problem that `--fix` leaves alone.
    #[must_use]
    pub fn manual(self) -> Self {
        Self { needs_manual_fix: true, ..self }
    }

    /// Marks a problem that only means that `install` has not run since the lock file has changed.
    #[must_use]
    pub fn not_installed(self) -> Self {
        Self { needs_install: true, ..self }
    }

    /// Whether a plain `lock` repairs this problem.
    pub fn needs_lock(&self) -> bool {
        let is_lock_hint = |hint: &Hint| *hint == update_locks_hint(LockSuggestion::repair());
        (self.kind == FindingKind::Unlocked && !self.needs_install)
            || self.hint.as_ref().is_some_and(is_lock_hint)
    }

    /// What `--fix` can do about this finding.
    pub fn fixability(&self) -> Fixability {
        if self.needs_manual_fix { Fixability::Manual } else { self.kind.fixability() }
    }

    /// Two findings with the same key are the same problem, even if their values differ.
    pub(crate) fn dedup_key(&self) -> impl Ord + '_ {
        (self.kind, &self.subject, &self.path, &self.lock_name)
    }

    /// The package that the problem concerns, if it concerns a single one.
    pub fn package(&self) -> Option<PackageId> {
        Some(PackageId {
            addr: self.subject.addr.clone()?,
            version: self.subject.version.clone()?,
            platform: self.subject.platform.clone()?,
        })
    }
}

#[derive(Serialize, JsonSchema)]
struct FindingRow<'f> {
    kind: &'static str,
    address: Option<String>,
    version: Option<String>,
    platform: Option<String>,
    /// The call of a module, whose source is the `address`.
    #[serde(skip_serializing_if = "Option::is_none")]
    key: Option<String>,
    path: Option<String>,
    got: Option<&'f str>,
    expected: Option<&'f str>,
    explanation: Option<&'f str>,
    /// Whether `--fix` has repaired it.
    fixed: bool,
    /// Only with several lock files.
    #[serde(skip_serializing_if = "Option::is_none")]
    root: Option<String>,
}

impl Serialize for Finding {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let row = FindingRow {
            kind: self.kind.name(),
            address: self.subject.address(),
            version: self.subject.version_text(),
            platform: self.subject.platform.as_ref().map(ToString::to_string),
            key: self.subject.module_key().cloned(),
            path: self.path.as_ref().map(|path| path.to_string_lossy().into_owned()),
            got: self.actual.as_deref(),
            expected: self.expected.as_deref(),
            explanation: self.explanation.as_deref(),
            fixed: self.fixed,
            root: self.lock_name.clone(),
        };
        row.serialize(serializer)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn hints_name_the_address_and_the_version_of_their_subject() {
        let addr = "example.com/acme/net".parse().unwrap();
        let subject = FindingSubject::version(&addr, &"1.2.3".parse().unwrap());
        let text = |kind: FindingKind| format!("{:?}", kind.hint(&subject));

        for hint in FindingKind::ALL.map(text) {
            assert!(!hint.contains("ADDRESS") && !hint.contains("VERSION"), "{hint}");
        }
        assert!(text(FindingKind::ChangedKey).contains("mirror example.com/acme/net@1.2.3 --"));
        assert!(text(FindingKind::NotPublished).contains("example.com/acme/net"));
    }

    #[test]
    fn every_kind_is_listed_once_with_a_unique_name() {
        let names: BTreeSet<&str> = FindingKind::ALL.iter().map(|kind| kind.name()).collect();
        assert_eq!(names.len(), FindingKind::ALL.len());
        assert!(FindingKind::ALL.is_sorted());
        // The last kind has the highest number. If a kind were missing, the list would be shorter.
        assert_eq!(FindingKind::ALL.len(), FindingKind::InvalidLockFile as usize + 1);
    }
}
