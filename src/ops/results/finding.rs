//! The problems that `verify` reports. Each has a kind, a subject, and often the actual and the
//! expected value.

use std::path::{Path, PathBuf};

use crate::address::{Platform, ProviderAddr};
use crate::document::PackageId;
use crate::failure::{ExitCode, Hint, hint};
use crate::store::MirrorLayout;
use crate::version::Version;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Finding {
    pub kind: FindingKind,
    pub subject: Subject,
    pub path: Option<PathBuf>,
    pub got: Option<String>,
    pub expected: Option<String>,
    /// What the problem means, if the kind and the values do not say it.
    pub explanation: Option<String>,
    /// Only if several lock files are verified: the path of the root module below the searched
    /// directory.
    pub lock: Option<String>,
    /// Whether `--fix` repaired the problem, according to a second verification.
    pub fixed: bool,
}

/// The provider package or module that a problem concerns, as far as it concerns one.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Subject {
    pub module: Option<ModuleSubject>,
    pub addr: Option<ProviderAddr>,
    pub version: Option<Version>,
    pub platform: Option<Platform>,
}

/// A called module that a problem concerns.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct ModuleSubject {
    /// Names of the module calls from the root, joined with `.`.
    pub key: String,
    /// The normalized source, without secrets.
    pub source: String,
    /// Only for modules from registries.
    pub version: Option<String>,
}

/// The kind of a problem; see [`Self::meaning`]. Reports list the problems of one subject in this
/// order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum FindingKind {
    Mismatch,
    Damaged,
    BadSignature,
    Unsigned,
    ChangedKey,
    ExpiredKey,
    UnpublishedHash,
    WrongIndex,
    NotPublished,
    Missing,
    Unlocked,
    Incomparable,
    NotExecutable,
    StaleIndex,
    Leftover,
    Stray,
    Unreadable,
    HandEdited,
    BadLock,
}

/// What `--fix` can do about a kind of problem.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Remedy {
    /// Fetching the package again, or writing a new index, may repair it.
    Mend,
    /// People have to decide.
    None,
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
        Self::WrongIndex,
        Self::NotPublished,
        Self::Missing,
        Self::Unlocked,
        Self::Incomparable,
        Self::NotExecutable,
        Self::StaleIndex,
        Self::Leftover,
        Self::Stray,
        Self::Unreadable,
        Self::HandEdited,
        Self::BadLock,
    ];

    /// What is known of each kind, in one place.
    fn facts(self) -> Kind {
        match self {
            Self::Mismatch => Kind::new("mismatch", ExitCode::Verification, "bytes, a size, a listed hash, or the source or version of a module differ from what they should be").against_proof().mended(),
            Self::Damaged => Kind::new("damaged", ExitCode::Verification, "an archive or directory is hostile or broken, or cannot be hashed").against_proof().mended(),
            Self::BadSignature => Kind::new("bad-signature", ExitCode::Verification, "a signature, or the document that it signs, does not prove the package").against_proof().mended(),
            Self::Unsigned => Kind::new("unsigned", ExitCode::Verification, "a signature is missing, although one was announced or `--require-signature` is set").against_proof().mended(),
            Self::ChangedKey => Kind::new("changed-key", ExitCode::Verification, "the signing key is not known from earlier versions in the mirror").against_proof().hint(|| hint!("if the publisher changed keys, confirm the new key through a channel other than the registry, then mirror the version with ", ["mirror", "--check", "--accept-new-keys"])),
            Self::ExpiredKey => Kind::new("expired-key", ExitCode::Verification, "the signing key has expired, and `--expired-keys reject` is set").against_proof().hint(|| hint!("ask the publisher to renew the key, or accept the expired one with `--expired-keys warn`")),
            Self::UnpublishedHash => Kind::new("unpublished-hash", ExitCode::Verification, "a lock file has a hash that is not published, because the release was replaced, or that no package can have").hint(|| hint!("look for the commit that added the hash, and remove it from the lock file if it was forged; otherwise ask the publisher whether the release was replaced")),
            Self::WrongIndex => Kind::new("wrong-index", ExitCode::Verification, "an index, or another document for clients, is missing or is not what the verified packages need").mended(),
            Self::NotPublished => Kind::new("not-published", ExitCode::NotFound, "the registry does not have the version, or not for the platform").hint(|| hint!("run ", ["versions", "ADDRESS"], " to list the available versions").and("a mirror may still have this one")),
            Self::Missing => Kind::new("missing", ExitCode::Difference, "a file, package or module is missing").against_proof().mended(),
            Self::Unlocked => Kind::new("unlocked", ExitCode::Difference, "a package or module is not in the lock file").hint(|| hint!("lock it with ", ["lock"])),
            Self::Incomparable => Kind::new("incomparable", ExitCode::Difference, "the locked hashes cannot be compared with the package, e.g. `zh` hashes or the `h1` hash of an archive with a directory").hint(|| hint!("run ", ["lock"], " to add the `h1` and `zh` hashes of the package that the registry publishes")),
            Self::NotExecutable => Kind::new("not-executable", ExitCode::Difference, "the plugin of an installed package is not executable").mended().hint(|| hint!("run with `--fix` to make the plugin executable again")),
            Self::StaleIndex => Kind::new("stale-index", ExitCode::Difference, "an index does not list an existing package, or lists a missing version").mended(),
            Self::Leftover => Kind::new("leftover", ExitCode::Difference, "a hidden `.terraform-provider-*.zip` of a failed `terraform providers mirror`, which that command may use as the package").mended(),
            Self::Stray => Kind::new("stray", ExitCode::Difference, "an unknown file, a second copy of a package, or an archive that the tools read as another version").hint(|| hint!("delete it").or(hint!("mirror the package with ", ["mirror"]))),
            Self::Unreadable => Kind::new("unreadable", ExitCode::Difference, "a document in the mirror cannot be read; `--fix` writes a new index, but never changes records").mended(),
            Self::HandEdited => Kind::new("hand-edited", ExitCode::Difference, "a lock file has a list of hashes that no tool would write").hint(|| hint!("compare the lock file with its last reviewed version").and(hint!(["lock"], " writes it as the tools do"))),
            Self::BadLock => Kind::new("bad-lock", ExitCode::Local, "a lock file cannot be parsed, or has an unresolved merge conflict").hint(|| hint!(["lock"], " repairs `constraints`").and(hint!("after a merge conflict, keep one side, e.g. with `git checkout --ours FILE`, then run ", retry["lock"], " to complete it"))),
        }
    }

    /// The name in reports.
    pub fn name(self) -> &'static str {
        self.facts().name
    }

    pub fn exit_code(self) -> ExitCode {
        self.facts().exit_code
    }

    /// Describes the kind for the manual.
    pub fn meaning(self) -> &'static str {
        self.facts().meaning
    }

    /// Whether such a problem means that the package is not proved, whatever else is known about
    /// it.
    pub(in crate::ops) fn is_against_proof(self) -> bool {
        self.facts().is_against_proof
    }

    /// What `--fix` can do about problems of this kind.
    pub fn remedy(self) -> Remedy {
        self.facts().remedy
    }

    pub(in crate::ops) fn hint(self) -> Option<Hint> {
        self.facts().hint.map(|hint| hint())
    }
}

struct Kind {
    name: &'static str,
    exit_code: ExitCode,
    meaning: &'static str,
    is_against_proof: bool,
    remedy: Remedy,
    /// Built on demand, because the other facts are needed for every finding.
    hint: Option<fn() -> Hint>,
}

impl Kind {
    fn new(name: &'static str, exit_code: ExitCode, meaning: &'static str) -> Self {
        Self { name, exit_code, meaning, is_against_proof: false, remedy: Remedy::None, hint: None }
    }

    fn against_proof(self) -> Self {
        Self { is_against_proof: true, ..self }
    }

    fn mended(self) -> Self {
        let hint = || {
            hint!(
                "after finding the cause, run with `--fix` to download damaged or missing packages again and to rewrite indexes"
            )
        };
        Self { remedy: Remedy::Mend, hint: Some(hint), ..self }
    }

    fn hint(self, hint: fn() -> Hint) -> Self {
        Self { hint: Some(hint), ..self }
    }
}

impl Subject {
    /// The address of the provider, or the source of the module.
    pub fn address(&self) -> Option<String> {
        let module = self.module.as_ref();
        let source = module.map(|module| module.source.clone());
        self.addr.as_ref().map(ToString::to_string).or(source)
    }

    /// The version of the provider or module, as text.
    pub fn version_text(&self) -> Option<String> {
        let of_module = self.module.as_ref().and_then(|it| it.version.clone());
        self.version.as_ref().map(ToString::to_string).or(of_module)
    }

    pub fn provider(addr: &ProviderAddr) -> Self {
        Self { addr: Some(addr.clone()), ..Self::default() }
    }

    pub fn version(addr: &ProviderAddr, version: &Version) -> Self {
        Self { version: Some(version.clone()), ..Self::provider(addr) }
    }
}

impl From<&PackageId> for Subject {
    fn from(id: &PackageId) -> Self {
        Self { platform: Some(id.platform.clone()), ..Self::version(&id.addr, &id.version) }
    }
}

impl Finding {
    pub fn new(kind: FindingKind, subject: impl Into<Subject>) -> Self {
        Self {
            kind,
            subject: subject.into(),
            path: None,
            got: None,
            expected: None,
            explanation: None,
            lock: None,
            fixed: false,
        }
    }

    #[must_use]
    pub fn at(self, path: &Path) -> Self {
        Self { path: Some(path.to_owned()), ..self }
    }

    #[must_use]
    pub fn got(self, got: &(impl ToString + ?Sized)) -> Self {
        Self { got: Some(got.to_string()), ..self }
    }

    #[must_use]
    pub fn expected(self, expected: &(impl ToString + ?Sized)) -> Self {
        Self { expected: Some(expected.to_string()), ..self }
    }

    #[must_use]
    pub fn because(self, explanation: impl Into<String>) -> Self {
        Self { explanation: Some(explanation.into()), ..self }
    }

    /// What `--fix` can do about the problem. It never deletes records.
    pub fn remedy(&self) -> Remedy {
        if self.kind == FindingKind::Unreadable && self.is_about_record() {
            return Remedy::None;
        }
        self.kind.remedy()
    }

    /// Whether the problem is in a record, and not in a document for clients.
    pub(in crate::ops) fn is_about_record(&self) -> bool {
        self.path.as_deref().is_some_and(MirrorLayout::is_record)
    }

    /// Two findings with the same identity are the same problem, even if their values differ.
    pub(in crate::ops) fn identity(&self) -> impl Ord + '_ {
        (self.kind, &self.subject, &self.path, &self.lock)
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

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn every_kind_is_listed_once_with_a_word_of_its_own() {
        let names: BTreeSet<&str> = FindingKind::ALL.iter().map(|kind| kind.name()).collect();
        assert_eq!(names.len(), FindingKind::ALL.len());
        assert!(FindingKind::ALL.is_sorted());
        // The last kind has the highest number. If a kind were missing, the list would be shorter.
        assert_eq!(FindingKind::ALL.len(), FindingKind::BadLock as usize + 1);
    }
}
