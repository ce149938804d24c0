//! Archives that are small to download but huge when unpacked. Their checksums and signatures are
//! valid.

use std::io::{Cursor, Write};
use std::sync::LazyLock;

use provender_test_support::archive::{ArchiveEntry, release_entries};
use provender_test_support::exit_code;
use provender_test_support::fixtures::faults::{
    FaultFixture, mirror_net_arguments, net_with_payload,
};
use provender_test_support::fixtures::names::{HOST, LINUX};
use provender_test_support::process::owned_arguments;
use provender_test_support::tree;
use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, ZipWriter};

/// The unpacked size of the bombs, which far exceeds the memory limit of a run.
const INFLATED: usize = 256 << 20;

static BOMB: LazyLock<Vec<u8>> = LazyLock::new(bomb);

/// A release with one member of zeros.
fn bomb() -> Vec<u8> {
    let mut writer = ZipWriter::new(Cursor::new(Vec::new()));
    let options = SimpleFileOptions::default().compression_method(CompressionMethod::Deflated);
    let start = |writer: &mut ZipWriter<_>, name: &str, mode| {
        let options = options.unix_permissions(mode);
        writer.start_file(name, options).expect("names differ");
    };

    for ArchiveEntry { name, mode, content } in release_entries("net", "1.0.0", "5", 64) {
        start(&mut writer, &name, mode);
        writer.write_all(&content).expect("a vector takes any bytes");
    }

    start(&mut writer, "zeros", 0o644);
    let block = vec![0; 1 << 20];
    for _ in 0..INFLATED >> 20 {
        writer.write_all(&block).expect("a vector takes any bytes");
    }

    writer.finish().expect("a vector takes any bytes").into_inner()
}

/// The bomb with a false size in its local header and in the central directory.
fn with_declared_size(size: u32) -> Vec<u8> {
    let mut archive = BOMB.clone();
    // The last local header and the last central directory record belong to the entry `zeros`.
    for (signature, offset) in [(b"PK\x03\x04", 22), (b"PK\x01\x02", 24)] {
        let header = archive.windows(4).rposition(|window| window == signature);
        let at = header.expect("every zip has one") + offset;
        let declared = usize::try_from(u32::from_le_bytes(
            archive[at..at + 4].try_into().expect("four bytes"),
        ));
        assert_eq!(declared, Ok(INFLATED));
        archive[at..at + 4].copy_from_slice(&size.to_le_bytes());
    }
    archive
}

#[test]
fn bomb_that_declares_little_is_refused_at_once() {
    let fixture = FaultFixture::new(net_with_payload().archive(LINUX, with_declared_size(1000)));
    let install = owned_arguments([
        "install",
        "--dir=plugins",
        "--platform=linux_amd64",
        &format!("{HOST}/acme/net"),
    ]);

    for arguments in [mirror_net_arguments(), install] {
        let measured = fixture.measure(&arguments);
        let outcome = measured.outcome.expect_code(exit_code::VERIFICATION);
        assert!(
            outcome.stderr.contains("entry `zeros` declares 1000 bytes but has more"),
            "{outcome}"
        );
        assert!(outcome.stderr.contains("\nhint: do not use this package"), "{outcome}");
    }

    assert_eq!(fixture.mirrored(), [""; 0]);
    let plugins = tree::names(&fixture.cx.work_dir().join("plugins"));
    assert!(plugins.iter().all(|name| name.ends_with('/')), "{plugins:?}");
}

#[test]
fn bomb_with_its_true_size_is_hashed_without_buffering() {
    let fixture = FaultFixture::new(net_with_payload().archive(LINUX, BOMB.clone()));
    let measured = fixture.mirror();
    measured.outcome.expect_code(0);
    assert!(measured.memory > 0 || !cfg!(target_os = "linux"), "memory is measured");
    fixture.assert_has_package();
}
