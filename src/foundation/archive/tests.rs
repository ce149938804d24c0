//! Valid and hostile provider archives, each assembled byte by byte.

use std::fs;
use std::path::{Path, PathBuf};

use flate2::Crc;
use tempfile::TempDir;

use crate::archive::ArchiveError;
use crate::archive::archive_bytes::DownloadState;
use crate::archive::h1::{hash_directory, hash_zip};
use crate::archive::streaming::{StreamedContents, StreamingArchive};
use crate::archive::unpack::{PackageContents, inspect, unpack};
use crate::diagnostic::{Classify as _, ErrorKind};
use crate::fs::{ConfinedPath, UnsafePathReason};

mod ambiguous;

const PLUGIN: &str = "terraform-provider-net_v1.0.0";

/// An entry whose every field an attacker may choose.
struct RawEntry {
    name: Vec<u8>,
    local_name: Vec<u8>,
    /// The extra fields in the central directory.
    extra: Vec<u8>,
    content: Vec<u8>,
    declared: u32,
    crc: u32,
    mode: u32,
    flags: u16,
    method: u16,
    /// The offset of an earlier entry, to reuse its content.
    shared_offset: Option<u32>,
}

fn entry(name: impl AsRef<[u8]>, content: &[u8]) -> RawEntry {
    let mut crc = Crc::new();
    crc.update(content);

    RawEntry {
        name: name.as_ref().to_vec(),
        local_name: name.as_ref().to_vec(),
        extra: Vec::new(),
        content: content.to_vec(),
        declared: u32::try_from(content.len()).unwrap(),
        crc: crc.sum(),
        mode: 0o100_644,
        flags: 0,
        method: 0,
        shared_offset: None,
    }
}

fn plugin() -> RawEntry {
    entry(PLUGIN, b"#!/bin/sh\n")
}

impl RawEntry {
    fn deflated(mut self) -> Self {
        let mut encoder =
            flate2::write::DeflateEncoder::new(Vec::new(), flate2::Compression::best());
        std::io::Write::write_all(&mut encoder, &self.content).unwrap();

        self.content = encoder.finish().unwrap();
        self.method = 8;
        self
    }

    fn with(mut self, change: impl FnOnce(&mut Self)) -> Self {
        change(&mut self);
        self
    }

    /// The fields that both headers share, up to the length of the name.
    fn common_header(&self, name: &[u8]) -> Vec<u8> {
        let size = u32::try_from(self.content.len()).unwrap();
        let mut bytes = Vec::new();
        for field in [20, self.flags, self.method, 0, 0] {
            bytes.extend(u16::to_le_bytes(field));
        }
        for field in [self.crc, size, self.declared] {
            bytes.extend(field.to_le_bytes());
        }
        bytes.extend(u16::try_from(name.len()).unwrap().to_le_bytes());
        bytes
    }
}

/// Builds an archive of some entries; `count` overrides the number in the end record.
fn build_zip(entries: &[RawEntry], count: Option<u16>) -> Vec<u8> {
    let mut bytes = Vec::new();
    let mut directory = Vec::new();
    for entry in entries {
        let offset = entry.shared_offset.unwrap_or(u32::try_from(bytes.len()).unwrap());
        if entry.shared_offset.is_none() {
            bytes.extend(b"PK\x03\x04");
            bytes.extend(entry.common_header(&entry.local_name));
            bytes.extend([0, 0]);
            bytes.extend(&entry.local_name);
            bytes.extend(&entry.content);
        }

        directory.extend(b"PK\x01\x02\x14\x03");
        directory.extend(entry.common_header(&entry.name));
        directory.extend(u16::try_from(entry.extra.len()).unwrap().to_le_bytes());
        directory.extend([0; 6]);
        directory.extend((entry.mode << 16).to_le_bytes());
        directory.extend(offset.to_le_bytes());
        directory.extend(&entry.name);
        directory.extend(&entry.extra);
    }

    let count = count.unwrap_or_else(|| u16::try_from(entries.len()).unwrap());
    let start = u32::try_from(bytes.len()).unwrap();
    let length = u32::try_from(directory.len()).unwrap();

    bytes.extend(directory);
    bytes.extend(b"PK\x05\x06\0\0\0\0");
    bytes.extend([count.to_le_bytes(), count.to_le_bytes()].concat());
    bytes.extend([length.to_le_bytes(), start.to_le_bytes()].concat());
    bytes.extend([0, 0]);
    bytes
}

/// An archive in a temporary directory.
struct TestArchive {
    directory: TempDir,
}

impl TestArchive {
    fn new(bytes: &[u8]) -> Self {
        let directory = tempfile::tempdir().unwrap();
        fs::write(directory.path().join("package.zip"), bytes).unwrap();
        Self { directory }
    }

    fn from_entries(entries: &[RawEntry]) -> Self {
        Self::new(&build_zip(entries, None))
    }

    fn path(&self) -> PathBuf {
        self.directory.path().join("package.zip")
    }

    fn target(&self) -> PathBuf {
        self.directory.path().join("target")
    }

    /// Checks that the archive gives the same contents, or none, if it is read while it arrives.
    fn unpack(&self) -> Result<PackageContents, ArchiveError> {
        let unpacked = unpack(&self.path(), &ConfinedPath::new(self.target()), "net");

        let bytes = fs::read(self.path()).unwrap();
        let (streamed, files) = read_streaming(&bytes, &bytes, bytes.len() / 2);
        let streamed = streamed.ok();
        assert_eq!(streamed.as_ref().map(StreamedContents::contents), unpacked.as_ref().ok());

        if let Some(streamed) = streamed {
            let target = files.path().join("target");
            streamed.move_to(&ConfinedPath::new(&target)).unwrap().unwrap();
            assert_eq!(hash_directory(&target).unwrap(), streamed.contents().h1_directory);
            assert_eq!(streamed.move_to(&ConfinedPath::new(&target)).unwrap(), None, "only once");
        }

        unpacked
    }

    /// Checks that unpacking and inspecting fail for the same reason and leave nothing behind, and
    /// returns that reason.
    fn expect_rejection(&self) -> ArchiveError {
        let error = self.unpack().unwrap_err();
        let inspected = inspect(&self.path(), "net").unwrap_err();

        assert_eq!(error.to_string(), inspected.to_string());
        assert_eq!(error.kind(), ErrorKind::Verification, "{error}");
        assert!(
            fs::read_dir(self.directory.path()).unwrap().count() <= 2,
            "something was written outside the target"
        );
        error
    }
}

/// Reads a file while it grows to `bytes`. The total size and the tail come from `announced`.
fn read_streaming(
    bytes: &[u8],
    announced: &[u8],
    tail_len: usize,
) -> (Result<StreamedContents, ArchiveError>, TempDir) {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("package.zip");
    let mut file = fs::File::create(&path).unwrap();

    let archive = StreamingArchive {
        path: path.clone(),
        total_size: announced.len() as u64,
        tail: announced[announced.len() - tail_len..].to_vec().into(),
        download: DownloadState::default(),
    };
    let staged = crate::fs::TempDir::create_beside(&ConfinedPath::new(&path)).unwrap();
    let download = archive.download.clone();

    let read = std::thread::scope(|scope| {
        let reader = scope.spawn(move || archive.read("net", Some(staged)));
        for part in bytes.chunks(bytes.len() / 3 + 1) {
            std::io::Write::write_all(&mut file, part).unwrap();
            std::thread::sleep(std::time::Duration::from_millis(1));
        }
        download.mark_complete();
        reader.join().unwrap()
    });

    (read, directory)
}

#[test]
fn streaming_rejects_a_mismatched_tail_or_truncated_file() {
    let package = build_zip(&[plugin(), entry("a", &[b'a'; 900])], None);
    let other = build_zip(&[plugin(), entry("b", &[b'b'; 900])], None);
    let read = |bytes, announced| read_streaming(bytes, announced, 200).0;

    read(&package, &package).unwrap();
    for result in [read(&package, &other), read(&package[..500], &package)] {
        result.unwrap_err();
    }
}

fn name_problem(name: impl AsRef<[u8]>) -> Option<UnsafePathReason> {
    let error = TestArchive::from_entries(&[plugin(), entry(name, b"x")]).expect_rejection();
    if let ArchiveError::UnsafeName { problem, .. } = error { Some(problem) } else { None }
}

#[test]
fn unpacks_a_package_and_hashes_it_in_the_same_pass() {
    let archive = TestArchive::from_entries(&[
        entry("docs/", b"").with(|docs| docs.mode = 0o040_755),
        entry("docs/a.md", &vec![b'a'; 600_000]).deflated().with(|doc| doc.declared = 600_000),
        plugin(),
        entry("./LICENSE", b"free").with(|license| license.mode = 0o106_777),
        entry("empty//file", b""),
    ]);

    let contents = archive.unpack().unwrap();

    assert_eq!(contents.h1_directory, hash_directory(&archive.target()).unwrap());
    assert_eq!(contents.h1_zip, hash_zip(&archive.path()).unwrap());
    assert_ne!(contents.h1_zip, contents.h1_directory);
    assert_eq!(contents.executable, PLUGIN);
    assert_eq!(fs::read(archive.target().join("docs/a.md")).unwrap(), vec![b'a'; 600_000]);
    assert_eq!(inspect(&archive.path(), "net").unwrap(), contents);
}

#[cfg(unix)]
#[test]
fn modes_lose_special_bits_and_the_plugin_is_executable() {
    use std::os::unix::fs::PermissionsExt as _;

    let archive = TestArchive::from_entries(&[
        plugin(),
        entry("suid", b"x").with(|file| file.mode = 0o106_777),
        entry("secret", b"x").with(|file| file.mode = 0o100_600),
    ]);

    archive.unpack().unwrap();

    let mode = |name: &str| fs::metadata(archive.target().join(name)).unwrap().permissions().mode();
    assert_eq!(mode(PLUGIN) & 0o7100, 0o100);
    assert_eq!(mode("suid") & 0o7000, 0);
    assert_eq!(mode("secret") & 0o7111, 0);
}

#[test]
fn rejects_path_traversal() {
    for name in ["../evil", "a/../../evil", "a/..", "..", "..\\evil", "a\\..\\evil", "/../evil"] {
        assert_eq!(name_problem(name), Some(UnsafePathReason::Traversal), "{name}");
    }

    assert!(
        TestArchive::from_entries(&[plugin(), entry("..a/b..c", b"x")]).unpack().is_ok(),
        "dots within a name are harmless"
    );
}

#[cfg(target_os = "linux")]
#[test]
fn unusual_names_are_unpacked_below_the_target() {
    use std::os::unix::ffi::OsStrExt as _;
    for name in [&b"/etc/passwd"[..], b"C:/a", b"a\\b", b"\\a", b"Icon\r", b"a\tb", b"caf\xe9"] {
        let archive = TestArchive::from_entries(&[plugin(), entry(name, b"x")]);

        archive.unpack().unwrap();
        let relative = std::ffi::OsStr::from_bytes(name.strip_prefix(b"/").unwrap_or(name));
        assert_eq!(fs::read(archive.target().join(relative)).unwrap(), b"x");
    }
}

#[test]
fn refuses_line_feeds_and_nul_and_shows_them_escaped() {
    assert_eq!(name_problem("a\0b"), Some(UnsafePathReason::ControlCharacter));

    let error = TestArchive::from_entries(&[plugin(), entry("\x1b[2J\nx", b"")]).expect_rejection();
    let message = "the name of entry `\\u{1b}[2J\\nx` contains a NUL byte or a line feed";
    assert_eq!(error.to_string(), message);
}

#[test]
fn rejects_empty_and_overlong_names() {
    assert_eq!(name_problem(""), Some(UnsafePathReason::Empty));
    assert_eq!(name_problem("."), Some(UnsafePathReason::Empty));
    assert_eq!(name_problem("n".repeat(1025)), Some(UnsafePathReason::TooLong));
    assert_eq!(name_problem("d/".repeat(100) + "x"), Some(UnsafePathReason::TooLong));
}

#[test]
fn links_and_devices_become_regular_files() {
    for mode in [0o120_777, 0o010_644, 0o020_644, 0o060_644, 0o140_644] {
        let archive = TestArchive::from_entries(&[
            plugin(),
            entry("link", b"/etc").with(|link| link.mode = mode),
        ]);

        archive.unpack().unwrap();
        let path = archive.target().join("link");
        assert!(path.symlink_metadata().unwrap().is_file(), "{mode:o}");
        assert_eq!(fs::read(path).unwrap(), b"/etc");
    }
}

#[test]
fn directory_is_marked_by_its_name_or_its_mode() {
    for (name, mode) in [("docs/", 0o120_777), ("docs/", 0o100_644), ("docs", 0o040_755)] {
        let docs = entry(name, b"").with(|docs| docs.mode = mode);
        let archive = TestArchive::from_entries(&[plugin(), docs, entry("docs/a", b"x")]);

        let contents = archive.unpack().unwrap();
        assert_eq!(contents.h1_directory, hash_directory(&archive.target()).unwrap());
        assert!(archive.target().join("docs").symlink_metadata().unwrap().is_dir());
    }
}

#[test]
fn refuses_two_names_for_one_file() {
    for (one, other) in
        [("a", "./a"), ("/a", "a"), ("d/a", "d//a"), ("./d/a", "d/./a"), ("a", "a/.")]
    {
        // Equal content does not help, because the check must work without reading any.
        let entries = [entry(one, b"1"), plugin(), entry(one, b"1"), entry(other, b"1")];
        let archive = TestArchive::from_entries(&entries);
        let expected = format!("the entries `{one}` and `{other}` unpack to the same file");

        for error in [archive.expect_rejection(), hash_zip(&archive.path()).unwrap_err()] {
            let ArchiveError::AmbiguousZip(ambiguity) = error else { panic!("{error}") };
            assert_eq!(ambiguity.to_string(), expected);
        }

        // A module's hash covers its unpacked files, so its archive may have such names.
        assert!(crate::archive::ZipReader::open(&archive.path()).is_ok());
    }
}

#[test]
fn accepts_two_names_for_one_directory() {
    let archive = TestArchive::from_entries(&[plugin(), entry("d/", b""), entry("./d/", b"")]);
    archive.unpack().unwrap();
}

#[test]
fn last_entry_with_a_name_wins() {
    let alone = TestArchive::from_entries(&[plugin(), entry("README", b"2")]).unpack().unwrap();
    let archive = TestArchive::from_entries(&[
        entry(PLUGIN, b""),
        plugin(),
        entry("README", b"long"),
        entry("README", b"2"),
    ]);

    assert_eq!(archive.unpack().unwrap().h1_directory, alone.h1_directory);
}

#[test]
fn names_that_some_file_systems_merge_are_hashed_as_they_are_stored() {
    for (one, other) in [("README", "ReadMe"), ("caf\u{e9}", "cafe\u{301}"), ("docs/a", "Docs/b")] {
        let archive = TestArchive::from_entries(&[plugin(), entry(one, b"1"), entry(other, b"2")]);

        let contents = archive.unpack().unwrap();
        assert_eq!(contents.h1_directory, hash_directory(&archive.target()).unwrap());
        assert_eq!(fs::read(archive.target().join(other)).unwrap(), b"2");
    }
}

#[test]
fn refuses_a_file_or_link_where_another_entry_needs_a_directory() {
    for names in [["docs", "docs/a"], ["docs/a/b", "docs"], ["docs/", "docs"]] {
        let [one, other] = names.map(|name| entry(name, b"").with(|link| link.mode = 0o120_777));
        let error = TestArchive::from_entries(&[plugin(), one, other]).expect_rejection();
        assert_eq!(error.to_string(), "the archive has `docs` both as a file and as a directory");
    }
}

#[test]
fn duplicate_names_are_hashed_twice_with_the_last_content() {
    let twice = |first: &[u8], last: &[u8]| {
        hash_zip(&TestArchive::from_entries(&[entry("a", first), entry("a", last)]).path()).unwrap()
    };

    assert_eq!(twice(b"1", b"2"), twice(b"other", b"2"));
    assert_ne!(twice(b"1", b"2"), twice(b"2", b"1"));
    assert_ne!(
        twice(b"2", b"2"),
        hash_zip(&TestArchive::from_entries(&[entry("a", b"2")]).path()).unwrap()
    );
}

#[test]
fn name_in_the_local_header_is_ignored() {
    let with_local_name =
        |local: &str| entry("docs/a", b"x").with(|file| file.local_name = local.into());
    let unpacked =
        |local| TestArchive::from_entries(&[plugin(), with_local_name(local)]).unpack().unwrap();
    assert_eq!(unpacked("..\\evil"), unpacked("docs/a"));
}

#[test]
fn name_in_a_unicode_path_field_is_ignored() {
    let plain = entry("a", b"x");
    // The field applies if it has the checksum of the name.
    let field = [&b"up\x06\0\x01"[..], &entry("", b"a").crc.to_le_bytes(), b"b"].concat();
    let renamed = entry("a", b"x").with(|file| file.extra = field);

    let unpacked = |file| TestArchive::from_entries(&[plugin(), file]).unpack().unwrap();
    assert_eq!(unpacked(renamed), unpacked(plain));
}

#[test]
fn local_header_with_other_sizes_and_method_changes_nothing() {
    let mut bytes = build_zip(&[plugin().deflated(), entry("LICENSE", b"free")], None);
    let expected = TestArchive::new(&bytes).unpack().unwrap();

    // The method, time, checksum and sizes follow signature, version and flags.
    bytes[8..26].fill(0xff);
    assert_eq!(TestArchive::new(&bytes).unpack().unwrap(), expected);
    assert_eq!(hash_zip(&TestArchive::new(&bytes).path()).unwrap(), expected.h1_zip);
}

#[test]
fn refuses_bomb_that_declares_less_than_it_holds() {
    let bomb = entry("bomb", &vec![0; 50 << 20]).deflated().with(|bomb| bomb.declared = 10);
    let error = TestArchive::from_entries(&[plugin(), bomb]).expect_rejection();
    assert!(matches!(error, ArchiveError::SizeMismatch { declared: 10, .. }), "{error}");
}

#[test]
fn refuses_bomb_that_declares_more_than_any_package() {
    let huge = || entry("", b"x").with(|bomb| bomb.declared = u32::MAX - 1);
    let bombs = ["a", "b", "c"].map(|name| {
        huge().with(|bomb| bomb.name = name.into()).with(|bomb| bomb.local_name = name.into())
    });

    assert!(matches!(
        TestArchive::from_entries(&bombs).expect_rejection(),
        ArchiveError::TooLarge { .. }
    ));
}

#[test]
fn refuses_bomb_of_overlapping_entries() {
    let overlapping = entry(PLUGIN, b"#!/bin/sh\n").with(|copy| copy.shared_offset = Some(0));
    let archive = TestArchive::from_entries(&[plugin(), overlapping]);

    assert!(matches!(archive.expect_rejection(), ArchiveError::Overlap { .. }));
    assert!(matches!(hash_zip(&archive.path()), Err(ArchiveError::Overlap { .. })));

    // Streaming finds the overlap as soon as the tail has arrived.
    let bytes = fs::read(archive.path()).unwrap();
    let error = read_streaming(&[], &bytes, bytes.len()).0.unwrap_err();
    assert!(matches!(error, ArchiveError::Overlap { .. }), "{error}");
}

#[test]
fn rejects_too_many_entries_and_too_much_metadata() {
    let long = "n".repeat(1000);
    let names: Vec<RawEntry> =
        (0..9000).map(|number| entry(format!("{long}{number}"), b"")).collect();
    assert!(matches!(
        TestArchive::from_entries(&names).expect_rejection(),
        ArchiveError::MetadataTooLarge { .. }
    ));

    // The zip64 end record, which counts in 64 bits, precedes the usual one.
    let entries: Vec<RawEntry> = (0..100_001).map(|_| entry("a", b"")).collect();
    let mut flood = build_zip(&entries, Some(u16::MAX));
    let end = flood.split_off(flood.len() - 22);
    let start = flood.len() as u64;
    let length = 47 * 100_001;
    flood.extend([&b"PK\x06\x06"[..], &44_u64.to_le_bytes(), &[45, 0, 45, 0], &[0; 8]].concat());
    for field in [100_001, 100_001, length, start - length] {
        flood.extend(u64::to_le_bytes(field));
    }
    flood.extend([&b"PK\x06\x07\0\0\0\0"[..], &start.to_le_bytes(), &[1, 0, 0, 0]].concat());
    flood.extend([&end[..8], &[0xff; 12], &[0, 0]].concat());

    assert!(matches!(
        TestArchive::new(&flood).expect_rejection(),
        ArchiveError::TooManyEntries { .. }
    ));
}

#[test]
fn parent_directories_count_toward_the_entry_limit() {
    let below = "a/".repeat(30);
    let names = (0..3300).map(|number| entry(format!("{number}/{below}x"), b""));
    let entries: Vec<RawEntry> = std::iter::once(plugin()).chain(names).collect();

    assert!(matches!(
        TestArchive::from_entries(&entries).expect_rejection(),
        ArchiveError::TooManyEntries { .. }
    ));
}

#[test]
fn rejects_content_that_does_not_match_its_checksum() {
    let error = TestArchive::from_entries(&[plugin(), entry("a", b"x").with(|file| file.crc ^= 1)])
        .expect_rejection();
    assert!(matches!(error, ArchiveError::ChecksumMismatch { .. }));

    let short =
        TestArchive::from_entries(&[plugin(), entry("a", b"x").with(|file| file.declared = 2)])
            .expect_rejection();
    assert!(matches!(short, ArchiveError::SizeMismatch { got: 1, declared: 2, .. }));

    let garbage = entry("a", b"\xff\xff\xff\xff").with(|file| file.method = 8);
    assert!(matches!(
        TestArchive::from_entries(&[plugin(), garbage]).expect_rejection(),
        ArchiveError::CorruptEntry { .. }
    ));
}

#[test]
fn refuses_encrypted_content_and_rare_methods() {
    for flags in [1, 0x41] {
        let secret = entry("a", b"x").with(|file| file.flags = flags);
        assert!(matches!(
            TestArchive::from_entries(&[plugin(), secret]).expect_rejection(),
            ArchiveError::Encrypted { .. }
        ));
    }

    for method in [1, 9, 12, 14, 93, 95, 99] {
        let error = TestArchive::from_entries(&[
            plugin(),
            entry("a", b"x").with(|file| file.method = method),
        ])
        .expect_rejection();
        assert!(matches!(error, ArchiveError::UnsupportedMethod { .. }), "{method}");
    }
}

#[test]
fn rejects_invalid_and_truncated_archives() {
    let intact = build_zip(&[plugin()], None);
    for cut in [0, 1, 30, intact.len() - 1] {
        assert!(
            matches!(
                TestArchive::new(&intact[..cut]).expect_rejection(),
                ArchiveError::InvalidZip { .. }
            ),
            "{cut}"
        );
    }

    assert!(matches!(TestArchive::from_entries(&[]).expect_rejection(), ArchiveError::Empty));
    let missing = unpack(Path::new("/no/such/file"), &ConfinedPath::new("/no/such/target"), "net")
        .unwrap_err();
    assert_eq!(missing.kind(), ErrorKind::Local);
}

#[test]
fn corrupt_archives_do_not_cause_a_panic() {
    let intact = build_zip(
        &[plugin(), entry("docs/a.md", &[7; 300]).deflated().with(|doc| doc.declared = 300)],
        None,
    );
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("package.zip");

    for at in 0..intact.len() {
        for damage in [0x00, 0xff, intact[at] ^ 1] {
            let mut damaged = intact.clone();
            damaged[at] = damage;
            fs::write(&path, &damaged).unwrap();
            // Whether the archive is refused depends on the byte. The reader just has to return.
            _ = inspect(&path, "net");
        }
    }
}

#[test]
fn rejects_a_non_empty_target() {
    let archive = TestArchive::from_entries(&[plugin()]);
    fs::create_dir(archive.target()).unwrap();
    fs::write(archive.target().join("stray"), "").unwrap();

    let error = unpack(&archive.path(), &ConfinedPath::new(archive.target()), "net").unwrap_err();

    assert!(matches!(error, ArchiveError::DestinationNotEmpty { .. }));
    assert_eq!(error.kind(), ErrorKind::Local);
}

#[test]
fn finds_the_plugin_by_the_rule_of_the_tools() {
    for (names, expected) in [
        (&["terraform-provider-net"][..], Some("terraform-provider-net")),
        (&["terraform-provider-net.exe"], Some("terraform-provider-net.exe")),
        (
            &["terraform-provider-net_v2", "terraform-provider-net_v1"],
            Some("terraform-provider-net_v1"),
        ),
        (
            &["terraform-provider-net/x", "terraform-provider-net_v1"],
            Some("terraform-provider-net_v1"),
        ),
        (&["terraform-provider-network"], None),
        (&["terraform-provider-net-x"], None),
        (&["bin/terraform-provider-net"], None),
        (&["Terraform-Provider-Net"], None),
    ] {
        let entries: Vec<RawEntry> =
            names.iter().map(|name| entry(name, name.as_bytes())).collect();
        let executable =
            TestArchive::from_entries(&entries).unpack().ok().map(|contents| contents.executable);
        assert_eq!(executable.as_deref(), expected, "{names:?}");
    }
}

#[test]
fn directory_hash_refuses_more_than_an_archive_may_have() {
    use crate::archive::h1::DirectoryHashError;

    type Fill = fn(&std::path::Path);
    let fills: [Fill; 2] = [
        |root| {
            let file = fs::File::create(root.join("sparse")).unwrap();
            file.set_len((8 << 30) + 1).unwrap();
        },
        |root| {
            let deep = root.join("d/".repeat(100));
            fs::create_dir_all(&deep).unwrap();
            fs::write(deep.join("file"), "").unwrap();
        },
    ];

    for fill in fills {
        let directory = tempfile::tempdir().unwrap();
        fill(directory.path());
        let result = hash_directory(directory.path());
        assert!(matches!(result, Err(DirectoryHashError::TooLarge { .. })));
    }
}

#[cfg(unix)]
#[test]
fn directory_hash_refuses_pipes_directory_links_and_line_feeds() {
    use crate::archive::h1::DirectoryHashError;

    let directory = tempfile::tempdir().unwrap();
    let root = directory.path().join("root");
    fs::create_dir(&root).unwrap();
    std::os::unix::fs::symlink(directory.path(), root.join("link")).unwrap();
    assert!(matches!(hash_directory(&root), Err(DirectoryHashError::NotRegularFile { .. })));
    fs::remove_file(root.join("link")).unwrap();

    std::os::unix::fs::symlink("nowhere", root.join("link")).unwrap();
    assert!(matches!(hash_directory(&root), Err(DirectoryHashError::Read { .. })));
    fs::remove_file(root.join("link")).unwrap();

    let socket = std::os::unix::net::UnixListener::bind(root.join("socket")).unwrap();
    assert!(matches!(hash_directory(&root), Err(DirectoryHashError::NotRegularFile { .. })));
    drop(socket);
    fs::remove_file(root.join("socket")).unwrap();

    fs::write(root.join("a\nb"), "").unwrap();
    let error = hash_directory(&root).unwrap_err();
    assert!(matches!(error, DirectoryHashError::InvalidName { .. }));
    assert!(!error.to_string().contains('\n'));
}

#[test]
fn reads_an_archive_written_by_the_zip_crate() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("package.zip");
    let mut writer = zip::ZipWriter::new(fs::File::create(&path).unwrap());
    let options = zip::write::SimpleFileOptions::default().large_file(true).unix_permissions(0o755);
    writer.add_directory("docs", options).unwrap();
    writer.start_file(PLUGIN, options).unwrap();
    std::io::Write::write_all(&mut writer, &vec![b'x'; 1 << 20]).unwrap();
    writer.finish().unwrap();

    let contents = inspect(&path, "net").unwrap();
    assert_eq!(contents.executable, PLUGIN);
    assert_eq!(crate::archive::ZipReader::open(&path).unwrap().unpacked_size(), 1 << 20);
}
