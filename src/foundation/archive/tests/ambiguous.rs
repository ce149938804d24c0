//! Archives from which the tools could unpack other files, and their harmless neighbours.

use super::{RawEntry, TestArchive, build_zip, entry, plugin};
use crate::archive::{ArchiveError, ZipAmbiguity};

// The offsets of fields, counted back from the end of an archive without a comment.
const END: usize = 22;
const COUNT_ON_DISK: usize = 14;
const COUNT: usize = 12;
const SIZE: usize = 10;
const OFFSET: usize = 6;
const LOCATOR_DISK_COUNT: usize = END + 4;
const LOCATOR_OFFSET: usize = END + 12;
const LOCATOR_DISK: usize = END + 16;
const ZIP64_OFFSET: usize = END + 28;
const ZIP64_RECORD_SIZE: usize = END + 72;

fn package(name: &str) -> Vec<u8> {
    build_zip(&[plugin(), entry(name, b"x")], None)
}

fn patched(mut bytes: Vec<u8>, field: usize, value: &[u8]) -> Vec<u8> {
    let start = bytes.len() - field;
    bytes[start..start + value.len()].copy_from_slice(value);
    bytes
}

fn number(bytes: &[u8], field: usize) -> u32 {
    u32::from_le_bytes(*bytes[bytes.len() - field..].first_chunk().unwrap())
}

/// Adds zip64 records that repeat the end record of an archive with two entries.
fn with_zip64_end(mut bytes: Vec<u8>) -> Vec<u8> {
    let end = bytes.split_off(bytes.len() - END);
    let position = bytes.len() as u64;

    bytes.extend([&b"PK\x06\x06"[..], &44_u64.to_le_bytes(), &[45, 0, 45, 0], &[0; 8]].concat());
    for value in [2, 2, number(&end, SIZE), number(&end, OFFSET)] {
        bytes.extend(u64::from(value).to_le_bytes());
    }
    bytes.extend([&b"PK\x06\x07\0\0\0\0"[..], &position.to_le_bytes(), &[1, 0, 0, 0]].concat());
    bytes.extend(end);
    bytes
}

fn zip64_field(values: &[u64]) -> Vec<u8> {
    let mut field = vec![1, 0, u8::try_from(8 * values.len()).unwrap(), 0];
    field.extend(values.iter().flat_map(|value| value.to_le_bytes()));
    field
}

/// The rule that an archive breaks, whether it is streamed or not; `None` if it is accepted.
fn ambiguity(bytes: &[u8]) -> Option<ZipAmbiguity> {
    TestArchive::new(bytes).unpack().err()?;

    let archive = TestArchive::new(bytes);
    let error = archive.expect_rejection();
    assert!(!archive.target().exists());
    let ArchiveError::AmbiguousZip(ambiguity) = error else { panic!("{error:?}") };
    Some(ambiguity)
}

#[test]
fn central_directory_must_match_the_last_end_record() {
    let first = package("a");
    let (body, end) = first.split_at(first.len() - END);
    let with_count = |count| build_zip(&[plugin(), entry("a", b"x")], Some(count));

    for (case, bytes) in [
        ("joined, equal sizes", [package("a"), package("b")].concat()),
        ("joined, other sizes", [package("a"), package("longer")].concat()),
        ("two directories", [body, &package("b")].concat()),
        ("prefix", [b"#!/bin/sh\n", &first[..]].concat()),
        ("gap", [body, b"gap", end].concat()),
        ("hidden entry", with_count(1)),
        ("only hidden entries", with_count(0)),
        ("missing entry", with_count(3)),
        ("two counts", patched(package("a"), COUNT_ON_DISK, &[1])),
    ] {
        assert_eq!(ambiguity(&bytes), Some(ZipAmbiguity::MisplacedDirectory), "{case}");
    }
}

#[test]
fn earlier_end_record_does_not_replace_one_that_the_crate_dislikes() {
    let first = package("a");
    let second = package("b");
    let offset = u32::try_from(first.len()).unwrap();
    let directory = &second[number(&second, OFFSET) as usize..];
    let bytes = patched([&first, directory].concat(), OFFSET, &offset.to_le_bytes());
    let bytes = patched(with_zip64_end(bytes), OFFSET, &[0xff; 4]);
    assert_eq!(ambiguity(&bytes), None);

    // Only the crate reads the size of the zip64 record.
    let bytes = patched(bytes, ZIP64_RECORD_SIZE, &[45]);
    assert_eq!(ambiguity(&bytes), Some(ZipAmbiguity::MisplacedDirectory));
}

#[test]
fn padding_a_comment_and_a_stored_archive_are_accepted() {
    for bytes in [
        [package("a"), vec![0; 10_000]].concat(),
        [patched(package("a"), 2, &[0xff; 2]), vec![b'c'; 0xffff]].concat(),
        build_zip(&[plugin(), entry("inner.zip", &package("a"))], None),
    ] {
        assert_eq!(ambiguity(&bytes), None);
    }
}

#[test]
fn zip64_end_records_must_have_one_meaning() {
    for (field, value, expected) in [
        (END, &b"PK"[..], None),
        (COUNT, &[0xff; 2], None),
        (OFFSET, &[0xff; 4], None),
        (COUNT_ON_DISK, &[0xff; 12], None),
        (LOCATOR_DISK, &[1], Some(ZipAmbiguity::LocatorDisks)),
        (LOCATOR_DISK_COUNT, &[0], Some(ZipAmbiguity::LocatorDisks)),
        (LOCATOR_DISK_COUNT, &[2], Some(ZipAmbiguity::LocatorDisks)),
        (LOCATOR_OFFSET, &[0], Some(ZipAmbiguity::LocatorOffset)),
        (SIZE, &[0xff; 4], Some(ZipAmbiguity::Placeholders)),
        (COUNT_ON_DISK, &[0xff; 2], Some(ZipAmbiguity::Placeholders)),
        (ZIP64_OFFSET, &[0], Some(ZipAmbiguity::ContradictoryEnd)),
        (COUNT, &[1], Some(ZipAmbiguity::ContradictoryEnd)),
    ] {
        let bytes = patched(with_zip64_end(package("a")), field, value);
        assert_eq!(ambiguity(&bytes), expected, "{field} {value:?}");
    }
}

#[test]
fn zip64_field_must_be_single_and_agree_with_its_header() {
    let contradictory = || Some(ZipAmbiguity::ContradictoryField { entry: "a".to_owned() });
    let repeated = Some(ZipAmbiguity::RepeatedField { entry: "a".to_owned() });

    for (declared, extra, expected) in [
        (u32::MAX, zip64_field(&[1]), None),
        (1, zip64_field(&[1, 1]), None),
        (1, zip64_field(&[1, 1, 0]), None),
        (1, zip64_field(&[1, 1, 32]), contradictory()),
        (1, zip64_field(&[2]), contradictory()),
        (u32::MAX, Vec::new(), contradictory()),
        (u32::MAX, zip64_field(&[1]).repeat(2), repeated),
    ] {
        let file = RawEntry { extra: extra.clone(), declared, ..entry("a", b"x") };
        assert_eq!(ambiguity(&build_zip(&[file, plugin()], None)), expected, "{extra:?}");
    }
}

#[test]
fn directory_must_have_no_content() {
    for (name, mode) in [("docs/", 0o100_644), ("docs", 0o040_755)] {
        let with_content = |content| {
            build_zip(&[plugin(), RawEntry { mode, ..entry(name, content).deflated() }], None)
        };

        let expected = ZipAmbiguity::DirectoryWithContent { entry: name.to_owned() };
        assert_eq!(ambiguity(&with_content(b"x")), Some(expected));
        // Java compresses the empty content of a directory.
        assert_eq!(ambiguity(&with_content(b"")), None);
    }
}

#[test]
fn directory_attribute_of_dos_counts_for_the_same_systems_as_in_go() {
    // The last header has 46 bytes and a name of one byte.
    const HEADER: usize = END + 47;

    for (system, is_directory) in [(0, true), (3, false), (10, false), (11, true), (14, true)] {
        let bytes = build_zip(&[plugin(), entry("a", b"")], None);
        let bytes = patched(patched(bytes, HEADER - 5, &[system]), HEADER - 38, &[0x10]);
        let archive = TestArchive::new(&bytes);

        archive.unpack().unwrap();
        assert_eq!(archive.target().join("a").is_dir(), is_directory, "{system}");
    }
}
