//! Which packages `authenticate` accepts and refuses, and in which order it checks.

use std::fs;
use std::io::Write;
use std::path::PathBuf;
use std::time::SystemTime;

use provender_foundation::address::{PackageId, ProviderAddr};
use provender_foundation::archive::{ArchiveError, hash_zip};
use provender_foundation::fs::ConfinedPath;
use provender_protocols::signature::SigningPolicy;

use crate::provider::verify::authenticate::*;
use crate::provider::verify::verified::LockMatch;

static UNLISTED: Result<Sha256Digest, ShasumsError> =
    Err(ShasumsError::NotListed { filename: String::new() });

fn digest(byte: u8) -> Sha256Digest {
    Sha256Digest([byte; 32])
}

fn fetched(path: PathBuf) -> UnverifiedPackage {
    let id = PackageId {
        addr: ProviderAddr::parse_canonical("registry.example.com/acme/net").unwrap(),
        version: "1.0.0".parse().unwrap(),
        platform: "linux_amd64".parse().unwrap(),
    };
    UnverifiedPackage { id, path, digest: digest(1), size: 294 }
}

fn missing_package() -> UnverifiedPackage {
    fetched(PathBuf::from("/no/such/package.zip"))
}

fn unsigned_checksums() -> VerifiedChecksums {
    let policy = SigningPolicy::OptionalWithoutKeys;
    VerifiedChecksums::verify(Vec::new(), b"", &[], policy, SystemTime::UNIX_EPOCH).unwrap()
}

fn hash(text: &str) -> PackageHash {
    text.parse().unwrap()
}

fn authenticate_from_registry(
    change: impl FnOnce(&mut RegistryExpectation<'_>),
) -> Result<VerifiedPackage, AuthenticationError> {
    let shasums = unsigned_checksums();
    let mut expectation = RegistryExpectation {
        shasums: &shasums,
        listed: &Ok(digest(1)),
        announced: digest(1),
        reported: ReportedEntry::Nothing,
    };
    change(&mut expectation);

    authenticate(missing_package(), PackageExpectation::Registry(expectation))
}

#[test]
fn registry_package_needs_document_metadata_and_archive_to_agree() {
    assert_eq!(*authenticate_from_registry(|_| {}).unwrap().verdict(), Verdict::Checksum);

    let unlisted = authenticate_from_registry(|expected| expected.listed = &UNLISTED);
    assert!(matches!(unlisted, Err(AuthenticationError::NotListed(_))));

    let contradiction =
        authenticate_from_registry(|expected| expected.listed = &Ok(Sha256Digest([2; 32])));
    assert!(matches!(contradiction, Err(AuthenticationError::ChecksumsDisagree { .. })));

    let other = authenticate_from_registry(|expected| {
        expected.listed = &Ok(Sha256Digest([2; 32]));
        expected.announced = digest(2);
    });
    assert!(
        matches!(other, Err(AuthenticationError::Digest { got, expected }) if got == digest(1) && expected == digest(2))
    );
}

#[test]
fn checks_come_in_the_order_of_the_tools() {
    // Everything is wrong; the first problem is reported.
    let all = authenticate_from_registry(|expected| {
        expected.listed = &UNLISTED;
        expected.announced = digest(2);
        expected.reported = ReportedEntry::OtherPlatforms;
    });
    assert!(matches!(all, Err(AuthenticationError::PlatformNotReported)));

    let document_first = authenticate_from_registry(|expected| {
        expected.listed = &Ok(Sha256Digest([3; 32]));
        expected.announced = digest(2);
    });
    assert!(matches!(document_first, Err(AuthenticationError::ChecksumsDisagree { .. })));
}

#[test]
fn reported_package_must_match_in_size_and_hash() {
    let good = PackageHash::zh(digest(1));
    let with = |hashes: &[PackageHash], size| {
        authenticate_from_registry(|expected| expected.reported = leak_reported(hashes, size))
    };
    let one = std::slice::from_ref(&good);

    assert!(with(&[good.clone(), hash("h1:unchecked=")], 294).is_ok());
    assert!(matches!(with(one, 0), Err(AuthenticationError::ReportedSize(0))));
    assert!(matches!(with(one, -1), Err(AuthenticationError::ReportedSize(-1))));
    assert!(matches!(with(one, 295), Err(AuthenticationError::Size { got: 294, expected: 295 })));
    assert!(matches!(with(&[hash("h1:x")], 294), Err(AuthenticationError::NoReportedHash)));
    assert!(matches!(
        with(&[good.clone(), hash("zh:x")], 294),
        Err(AuthenticationError::ReportedHash { .. })
    ));
}

fn leak_reported(hashes: &[PackageHash], size: i64) -> ReportedEntry<'static> {
    ReportedEntry::Package { hashes: Box::leak(hashes.to_vec().into_boxed_slice()), size }
}

/// A package that exists, with its real digest.
fn existing_package() -> (tempfile::TempDir, UnverifiedPackage, PackageHash) {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("net.zip");
    let mut writer = zip::ZipWriter::new(fs::File::create(&path).unwrap());
    writer.start_file("terraform-provider-net", zip::write::SimpleFileOptions::default()).unwrap();
    writer.finish().unwrap();

    let h1 = hash_zip(&path).unwrap();
    (directory, fetched(path), h1)
}

#[test]
fn one_matching_mirror_hash_suffices() {
    let (_directory, package, h1) = existing_package();
    let with = |hashes: &[PackageHash]| {
        authenticate(package.clone(), PackageExpectation::Mirror(hashes))
            .map(|package| package.verdict().clone())
    };
    let zh = PackageHash::zh(digest(1));
    let wrong = hash("zh:00");

    assert_eq!(with(&[]).unwrap(), Verdict::Unauthenticated);
    for hashes in [
        vec![zh.clone()],
        vec![wrong.clone(), zh],
        vec![h1.clone()],
        vec![wrong.clone(), hash("x:y"), h1],
    ] {
        assert_eq!(with(&hashes).unwrap(), Verdict::Checksum, "{hashes:?}");
    }

    assert!(matches!(with(&[hash("x:y")]).unwrap_err(), AuthenticationError::NoKnownScheme(_)));
    for hashes in
        [vec![wrong.clone()], vec![hash("h1:wrong")], vec![wrong, hash("h1:wrong"), hash("x:y")]]
    {
        let error = with(&hashes).unwrap_err();
        assert!(matches!(error, AuthenticationError::NoMatchingHash { .. }), "{error}");
        assert_eq!(error.kind(), ErrorKind::Verification);
    }
}

#[test]
fn archive_is_not_read_if_its_zh_hash_matches() {
    let zh = [PackageHash::zh(digest(1)), hash("h1:other")];
    assert!(authenticate(missing_package(), PackageExpectation::Mirror(&zh)).is_ok());

    let error = authenticate(missing_package(), PackageExpectation::Mirror(&zh[1..])).unwrap_err();
    assert!(matches!(error, AuthenticationError::Archive(_)));
    assert_eq!(error.kind(), ErrorKind::Local);
    assert_eq!(error.to_string(), "the archive cannot be hashed");
}

#[test]
fn package_without_expectation_is_unauthenticated() {
    let verified = authenticate(missing_package(), PackageExpectation::Nothing).unwrap();
    assert_eq!(*verified.verdict(), Verdict::Unauthenticated);
}

#[test]
fn locked_hashes_are_compared_by_known_schemes_only() {
    let (_directory, package, h1) = existing_package();
    let verified = authenticate(package, PackageExpectation::Nothing).unwrap();
    let zh = PackageHash::zh(digest(1));

    assert_eq!(verified.hashes(), std::slice::from_ref(&zh));
    for (locked, expected) in [
        (vec![], LockMatch::NothingToCompare),
        (vec![hash("x:y")], LockMatch::NothingToCompare),
        (vec![hash("zh:other"), zh.clone()], LockMatch::Matches),
        (vec![hash("zh:other"), h1.clone()], LockMatch::Matches),
        (
            vec![hash("h1:other"), hash("x:y")],
            LockMatch::Mismatch { got: vec![zh.clone(), h1.clone()] },
        ),
    ] {
        assert_eq!(verified.matches_any(&locked).unwrap(), expected, "{locked:?}");
    }

    assert_eq!(verified.hashes(), [zh, h1]);
}

#[test]
fn unpacking_a_verified_package_computes_its_hashes() {
    let (directory, package, h1) = existing_package();
    let verified = authenticate(package, PackageExpectation::Nothing).unwrap();

    let contents = verified.unpack(&ConfinedPath::new(directory.path()).join("target")).unwrap();
    assert_eq!(contents.h1_zip, h1);
    assert_eq!(verified.hashes().len(), 2);
    assert_eq!(verified.inspect().unwrap(), contents);
}

#[test]
fn archive_that_changed_after_its_verification_fails_to_unpack() {
    let (directory, package, _) = existing_package();
    let verified = authenticate(package, PackageExpectation::Nothing).unwrap();
    verified.inspect().unwrap();

    let mut writer = zip::ZipWriter::new(fs::File::create(verified.path()).unwrap());
    writer.start_file("terraform-provider-net", zip::write::SimpleFileOptions::default()).unwrap();
    writer.write_all(b"evil").unwrap();
    writer.finish().unwrap();

    let error = verified.unpack(&ConfinedPath::new(directory.path()).join("target")).unwrap_err();
    let ArchiveError::Read { source, .. } = &error else { panic!("{error}") };
    assert_eq!(source.to_string(), "it has changed since it was verified");
}
