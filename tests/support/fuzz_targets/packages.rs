//! Provider archives, signing keys and signatures.

use std::fs;
use std::sync::LazyLock;
use std::time::{Duration, SystemTime};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use provender_foundation::archive::{hash_directory, hash_zip, inspect, unpack};
use provender_foundation::fs::ConfinedPath;
use provender_protocols::signature::{SigningKey, verify_detached};

use super::corpus::files_ending;
use super::errors::ok_or_render;

pub(super) mod seeds {
    //! The files of the vectors.

    use base64::Engine;
    use base64::engine::general_purpose::STANDARD;

    use super::super::corpus::files_ending;

    pub(in super::super) fn archive() -> Vec<Vec<u8>> {
        files_ending(".zip")
    }

    /// Each key both in ASCII armor and as binary packets.
    pub(in super::super) fn signing_key() -> Vec<Vec<u8>> {
        let armored = files_ending(".asc");
        let packets: Vec<_> = armored.iter().filter_map(|key| dearmored(key)).collect();
        armored.into_iter().chain(packets).collect()
    }

    fn dearmored(key: &[u8]) -> Option<Vec<u8>> {
        let text = str::from_utf8(key).ok()?;
        let (_, body) = text.split_once("\n\n")?;
        let lines = body.lines().take_while(|line| !line.starts_with(['=', '-']));
        STANDARD.decode(lines.collect::<String>()).ok()
    }

    pub(in super::super) fn signature() -> Vec<Vec<u8>> {
        files_ending(".bin")
    }
}

/// Hashing, inspecting and unpacking an archive agree, and write nothing outside the destination.
pub(super) fn archive(input: &[u8]) {
    let directory = tempfile::tempdir().expect("a temporary directory can be made");
    let path = directory.path().join("package.zip");
    let destination = directory.path().join("place");
    fs::write(&path, input).expect("it can be filled");

    let h1 = ok_or_render(hash_zip(&path));
    let inspected = ok_or_render(inspect(&path, "demo"));
    let unpacked = ok_or_render(unpack(&path, &ConfinedPath::new(&destination), "demo"));
    assert_eq!(inspected, unpacked);

    let names = fs::read_dir(directory.path()).expect("it is there");
    assert!(names.count() <= 2, "something beside the archive and its place");

    let Some(contents) = unpacked else {
        return;
    };
    assert_eq!(h1.as_ref(), Some(&contents.h1_zip));
    assert_eq!(ok_or_render(hash_directory(&destination)), Some(contents.h1_directory));
}

/// A time after the keys were created and before they expire.
fn now() -> SystemTime {
    SystemTime::UNIX_EPOCH + Duration::from_secs(1_795_000_000)
}

/// Uses the input as an armored key, and as the binary packets of a key.
pub(super) fn signing_key(input: &[u8]) {
    static SIGNATURES: LazyLock<Vec<Vec<u8>>> = LazyLock::new(|| files_ending(".bin"));

    let key = |ascii_armor| [SigningKey { ascii_armor }];
    let raw = key(String::from_utf8_lossy(input).into_owned());
    let armored = key(armor(input));

    for signature in SIGNATURES.iter().take(3) {
        let _ = ok_or_render(verify_detached(b"document", signature, &raw, now()));
        let _ = ok_or_render(verify_detached(b"document", signature, &armored, now()));
    }
}

fn armor(packets: &[u8]) -> String {
    let body = STANDARD.encode(packets);
    format!("-----BEGIN PGP PUBLIC KEY BLOCK-----\n\n{body}\n-----END PGP PUBLIC KEY BLOCK-----\n")
}

pub(super) fn signature(input: &[u8]) {
    static KEYS: LazyLock<Vec<SigningKey>> = LazyLock::new(|| {
        let armored = files_ending(".asc").into_iter();
        let armored = armored.map(|key| String::from_utf8_lossy(&key).into_owned());
        armored.map(|ascii_armor| SigningKey { ascii_armor }).collect()
    });

    let _ = ok_or_render(verify_detached(b"document", input, &KEYS, now()));
}
