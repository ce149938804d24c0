//! `verify --mirror`: verifies a mirror directory by itself, offline, including the signatures.
//!
//! First it lists all files by name. Then it verifies a few providers at a time, so that memory does
//! not grow with the mirror: their records, then their signatures and the bytes of their packages,
//! the largest first. Mirrors of `terraform providers mirror`, which keeps no records, can only be
//! compared with their own index.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;

use futures_util::future::join;
use futures_util::{StreamExt, stream};
use tokio::sync::Semaphore;
use tracing::Instrument;

use crate::address::{PackageId, ProviderAddr};
use crate::diagnostic::Diagnostic;
use crate::fs::{TreeFile, run_blocking};
use crate::hash::HashScheme;
use crate::mirror::format::describe_yanked;
use crate::mirror::providers::VerifyDepth;
use crate::mirror::store::{MirrorStore, MirroredProvider};
use crate::mirror::verify::checks::ProviderChecks;
use crate::mirror::verify::hashes::{ArchiveHashCache, HashJob, HashResults, compute_hashes};
use crate::mirror::verify::modules::{VerifiedModules, verify_modules};
use crate::mirror::verify::state::ProviderState;
use crate::provider::SignaturePolicy;
use crate::report::{
    Action, CheckedDetails, Finding, FindingKind, FindingSubject, Reporter, VerifiedAgainst,
    VerifyReport, provider_span,
};
use crate::signature::{ExpiredKeyPolicy, KnownSigners, Signer, Verdict};
use crate::version::Version;

#[derive(Debug, Clone)]
pub struct VerifyMirrorRequest {
    /// The mirror, with the rules for its proofs.
    pub store: MirrorStore,
    pub depth: VerifyDepth,
    pub signatures: SignaturePolicy,
    /// How many files are read at once.
    pub jobs: usize,
    pub known: ArchiveHashCache,
}

/// Why a mirror cannot be verified at all.
#[derive(Debug)]
pub enum VerifyMirrorError {
    /// The directory has nothing of a mirror, perhaps because a run is just starting to fill it.
    NoMirror(Diagnostic),
    Other(Diagnostic),
}

impl From<Diagnostic> for VerifyMirrorError {
    fn from(error: Diagnostic) -> Self {
        Self::Other(error)
    }
}

impl From<VerifyMirrorError> for Diagnostic {
    fn from(error: VerifyMirrorError) -> Self {
        let (VerifyMirrorError::NoMirror(error) | VerifyMirrorError::Other(error)) = error;
        error
    }
}

/// Compares everything in a mirror with the mirror's documents.
pub async fn verify_mirror(
    request: &VerifyMirrorRequest,
    reporter: &dyn Reporter,
) -> Result<VerifyReport, VerifyMirrorError> {
    let store = request.store.clone();
    let listed = run_blocking(move || store.readable_inventory()).await;
    let (inventory, unreadable) = listed.map_err(Diagnostic::from)?;
    let modules = verify_modules(&request.store, request.depth, request.jobs).await;
    let has_modules = |it: &VerifiedModules| {
        !it.outcomes.is_empty() || !it.findings.is_empty() || !it.failures.is_empty()
    };
    let may_be_mirror = !unreadable.is_empty() || modules.as_ref().map_or(true, has_modules);
    if inventory.is_empty() && !may_be_mirror {
        return Err(VerifyMirrorError::NoMirror(inventory.no_mirror(&request.store.root())));
    }
    let mut failures: Vec<Diagnostic> = unreadable.into_iter().map(Diagnostic::from).collect();
    let tree = request.store.tree();
    let stray = |path: &PathBuf| {
        Finding::new(FindingKind::UnexpectedFile, FindingSubject::default())
            .at(&tree.display_path(path))
    };
    let mut findings: Vec<Finding> = inventory.stray.iter().map(stray).collect();
    let mut looked_at = BTreeMap::new();
    let mut unread = BTreeSet::new();
    let mut unknown = KnownSigners::default();
    let permits = Semaphore::new(request.jobs);
    let mut providers = stream::iter(inventory.providers)
        .map(|(addr, there)| {
            let span = provider_span(&addr);
            verify_provider(addr, there, request, &permits).instrument(span)
        })
        .buffered(request.jobs);
    while let Some(provider) = providers.next().await {
        provider.expired.iter().for_each(|text| tracing::warn!("{text}"));
        provider.yanked.iter().for_each(|text| reporter.note(text));
        findings.extend(provider.findings);
        looked_at.extend(provider.looked_at);
        unread.extend(provider.unread);
        failures.extend(provider.failures);
        unknown.merge(&provider.unknown_signers);
    }
    tell_unknown_signers(&unknown, reporter);
    let modules = modules.unwrap_or_else(|error| {
        failures.push(error);
        VerifiedModules::default()
    });
    for note in &modules.notes {
        reporter.note(note);
    }
    findings.extend(modules.findings);
    failures.extend(modules.failures);
    let mut verification = VerifyReport {
        verified_against: VerifiedAgainst::Signatures,
        ..VerifyReport::new(looked_at, findings, failures)
    };
    verification.summary.modules = modules.outcomes;
    let packages = &mut verification.summary.packages;
    for outcome in packages.iter_mut().filter(|it| unread.contains(&it.id)) {
        outcome.action = Action::Failed;
        outcome.verdict = None;
    }
    Ok(verification)
}

/// The result for one provider. Nothing else is kept, since a mirror may have any number of them.
struct VerifiedProvider {
    looked_at: Vec<(PackageId, CheckedDetails)>,
    findings: Vec<Finding>,
    failures: Vec<Diagnostic>,
    /// Packages that cannot be read, or whose documents cannot.
    unread: BTreeSet<PackageId>,
    /// Signers that are only known from the mirror itself.
    unknown_signers: KnownSigners,
    /// Warnings about expired keys.
    expired: Vec<String>,
    /// What clients learn of versions that they do not see.
    yanked: Vec<String>,
}

/// Verifies the signatures of a provider while its packages are read. Each file takes one of the
/// `permits`.
async fn verify_provider(
    addr: ProviderAddr,
    there: MirroredProvider,
    request: &VerifyMirrorRequest,
    permits: &Semaphore,
) -> VerifiedProvider {
    let store = request.store.clone();
    let state = run_blocking(move || ProviderState::read(addr, &store, there)).await;
    let questions = questions(&state, request.depth);
    let verified = run_blocking(move || state.verify());
    let (state, hashed) =
        join(verified, compute_hashes(questions, &request.known, request.jobs, permits)).await;
    let signatures = request.signatures;
    run_blocking(move || VerifiedProvider::new(state, hashed, signatures)).await
}

impl VerifiedProvider {
    fn new(mut state: ProviderState, hashed: HashResults, signatures: SignaturePolicy) -> Self {
        let (mut failures, mut unread) = (hashed.failures, hashed.unread);
        failures.extend(std::mem::take(&mut state.failures).into_iter().map(Diagnostic::from));
        unread.extend(unread_packages(&state));
        let checks = ProviderChecks::new(&state, &hashed.facts);
        let mut findings = checks.findings();
        findings.extend(unsigned(&checks, signatures));
        let looked_at = known(&checks);
        findings.append(&mut state.findings);
        for path in findings.iter_mut().filter_map(|it| it.path.as_mut()) {
            *path = state.store.tree().display_path(path);
        }
        Self {
            looked_at,
            findings,
            failures,
            unread,
            unknown_signers: unknown_signers(&state),
            expired: expired(&state),
            yanked: yanked(&state),
        }
    }
}

/// The packages of versions whose documents cannot be read.
fn unread_packages(state: &ProviderState) -> impl Iterator<Item = PackageId> + '_ {
    let keys = state.there.archives.keys();
    let unread = keys.filter(|(version, _)| state.unread.contains(version));
    unread.map(|key| state.id(key))
}

/// What has to be computed for a provider's packages.
fn questions(state: &ProviderState, depth: VerifyDepth) -> Vec<(PackageId, HashJob)> {
    let file = |path: &PathBuf| TreeFile::new(Arc::clone(state.store.tree()), path);
    let mut questions = Vec::new();
    for (key, path) in &state.there.archives {
        if state.there.is_lower_cased(&state.addr, key) {
            continue;
        }
        // If the size differs, the archive is wrong and need not be read.
        let record = state.catalog_entry(key);
        if record.is_some_and(|record| record.size != state.size(path)) {
            continue;
        }
        let has_zh = || {
            let hashes = state.entry(key).map_or(&[][..], |entry| &entry.hashes);
            hashes.iter().any(|hash| hash.scheme() == HashScheme::Zh)
        };
        // Unpacked files, and packages in other places, are compared with the contents of the
        // archive.
        let is_alone = !state.there.unpacked.contains_key(key)
            && !state.there.elsewhere.iter().any(|(other, _)| other == key);
        let is_digest_enough = || is_alone && (record.is_some() || has_zh());
        let question = match depth {
            VerifyDepth::Digests if is_digest_enough() => HashJob::Digest(file(path)),
            VerifyDepth::Digests | VerifyDepth::Contents => HashJob::Contents(file(path)),
        };
        questions.push((state.id(key), question));
    }
    // Unpacked files are rare, and the tools prefer them.
    let unpacked = state.there.unpacked.iter();
    questions.extend(unpacked.map(|(key, path)| (state.id(key), HashJob::Directory(file(path)))));
    let elsewhere = state.there.elsewhere.iter();
    questions.extend(elsewhere.map(|(key, path)| (state.id(key), HashJob::Elsewhere(file(path)))));
    questions
}

/// Reports packages without a proved signature, if one is required.
fn unsigned(checks: &ProviderChecks<'_>, signatures: SignaturePolicy) -> Vec<Finding> {
    if signatures == SignaturePolicy::SourceDefault {
        return Vec::new();
    }
    let is_signed = |key| matches!(checks.verdict(key), Verdict::Signed { .. });
    let archives = checks.state.there.archives.keys();
    let unsigned = archives.filter(|key| !is_signed(*key));
    let finding = |key| {
        Finding::new(FindingKind::Unsigned, &checks.state.id(key))
            .because("no signature proves it, but `--require-signature` is set")
    };
    unsigned.map(finding).collect()
}

/// What is known about each archive that was checked.
fn known(checks: &ProviderChecks<'_>) -> Vec<(PackageId, CheckedDetails)> {
    let known = |(key, path): (&(_, _), &PathBuf)| {
        let size = Some(checks.state.size(path));
        let known = CheckedDetails { verdict: Some(checks.verdict(key)), size };
        (checks.state.id(key), known)
    };
    checks.state.there.archives.iter().map(known).collect()
}

fn unknown_signers(state: &ProviderState) -> KnownSigners {
    let mut unknown = KnownSigners::default();
    let keys: Vec<String> = state.signers().map(|(_, it)| it.fingerprint.clone()).collect();
    if !keys.is_empty() && state.rules.allowed_signers(&state.addr).is_empty() {
        unknown.add(&state.addr, keys, "");
    }
    unknown
}

fn tell_unknown_signers(unknown: &KnownSigners, reporter: &dyn Reporter) {
    if *unknown != KnownSigners::default() {
        tracing::warn!(
            "this machine does not know the signing keys of these providers; compare them with a list from another source (`--keys FILE`):"
        );
        for line in unknown.lines() {
            reporter.note(&line);
        }
    }
}

fn yanked(state: &ProviderState) -> Vec<String> {
    let sentences = describe_yanked(&state.yanked).into_iter();
    sentences.map(|sentence| format!("`{}`: {sentence}", state.addr)).collect()
}

fn expired(state: &ProviderState) -> Vec<String> {
    if state.rules.expired_keys != ExpiredKeyPolicy::Warn {
        return Vec::new();
    }
    let expired = state.signers().filter(|(_, signer)| signer.expired.is_some());
    let warning = |(version, signer): (&Version, &Signer)| {
        format!(
            "`{}` {version} is signed by key `{}`, which has expired",
            state.addr, signer.key_id
        )
    };
    expired.map(warning).collect()
}
