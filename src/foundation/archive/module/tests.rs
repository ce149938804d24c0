//! Valid module archives, and one for each attack listed in `unpack`.

use std::io::Write as _;

use crate::archive::module::ModuleArchiveError;
use crate::archive::module::files::ModuleLimits;
use crate::archive::module::format::ModuleFormat;
use crate::archive::module::unpack::unpack_module;
use crate::fs::ConfinedPath;

/// A tar archive of entries `(name, kind, mode, content)`.
fn build_tar(entries: &[(&str, tar::EntryType, u32, &[u8])]) -> Vec<u8> {
    let mut bytes = Vec::new();
    for (name, kind, mode, content) in entries {
        let mut header = tar::Header::new_gnu();
        header.as_old_mut().name[..name.len()].copy_from_slice(name.as_bytes());
        header.set_entry_type(*kind);
        header.set_mode(*mode);
        header.set_size(content.len() as u64);
        header.set_cksum();

        bytes.extend_from_slice(header.as_bytes());
        bytes.extend_from_slice(content);
        bytes.resize(bytes.len().next_multiple_of(512), 0);
    }

    bytes.resize(bytes.len() + 1024, 0);
    bytes
}

fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    encoder.write_all(bytes).unwrap();
    encoder.finish().unwrap()
}

fn small_limits() -> ModuleLimits {
    ModuleLimits { bytes: 1 << 20, entries: 100 }
}

fn unpack_bytes(
    bytes: &[u8],
    format: ModuleFormat,
) -> Result<tempfile::TempDir, ModuleArchiveError> {
    let dir = tempfile::tempdir().unwrap();
    let archive = dir.path().join("archive");
    std::fs::write(&archive, bytes).unwrap();

    let dest = dir.path().join("out");
    std::fs::create_dir(&dest).unwrap();
    unpack_module(&archive, format, &ConfinedPath::new(&dest), small_limits())?;
    Ok(dir)
}

fn unpack_tar_gz(
    entries: &[(&str, tar::EntryType, u32, &[u8])],
) -> Result<tempfile::TempDir, ModuleArchiveError> {
    unpack_bytes(&gzip(&build_tar(entries)), ModuleFormat::TarGz)
}

const FILE: tar::EntryType = tar::EntryType::Regular;

#[cfg(unix)]
fn mode(path: &std::path::Path) -> u32 {
    use std::os::unix::fs::PermissionsExt as _;
    path.symlink_metadata().unwrap().permissions().mode()
}

#[cfg(unix)]
#[test]
fn only_the_permission_bits_of_files_are_taken_from_the_archive() {
    let dir = unpack_tar_gz(&[
        ("suid", FILE, 0o4777, b"x"),
        ("none", FILE, 0o0, b"x"),
        ("d/", tar::EntryType::Directory, 0o1777, b""),
        ("d/f", FILE, 0o666, b"x"),
        ("locked/", tar::EntryType::Directory, 0o0, b""),
        ("locked/f", FILE, 0o444, b"x"),
    ])
    .unwrap();
    let out = dir.path().join("out");

    // The mode that the user's umask gives to new directories.
    std::fs::create_dir(dir.path().join("directory")).unwrap();
    let directory = mode(&dir.path().join("directory"));

    for (name, bits) in [("suid", 0o777), ("none", 0o400), ("d/f", 0o666), ("locked/f", 0o444)] {
        assert_eq!(mode(&out.join(name)) & 0o7777, bits, "{name}");
    }
    assert_eq!(mode(&out.join("locked")), directory);
    // Others may lose their access, because everybody may write `d/f`.
    assert_eq!(mode(&out.join("d")) | 0o007, directory | 0o007);
}

#[test]
fn aliases_of_dot_git_are_rejected() {
    for name in [
        "a/b/.GIT/hooks/x",
        "git~1/config",
        "a/Git~1",
        "git~1:main.tf",
        ".g\u{200c}it/config",
        ".git./config",
        ".git /config",
        ".git::$INDEX_ALLOCATION/config",
    ] {
        let result = unpack_tar_gz(&[(name, FILE, 0o644, b"x")]);
        assert!(matches!(result, Err(ModuleArchiveError::InvalidName { .. })), "{name}");
    }
}

/// A backslash is a separator only on Windows, where `.git` is then left out as usual.
#[test]
fn dot_git_between_backslashes_is_not_unpacked() {
    match unpack_tar_gz(&[("main.tf", FILE, 0o644, b"x"), ("a\\.git\\main.tf", FILE, 0o644, b"x")])
    {
        Ok(dir) => assert!(cfg!(windows) && !dir.path().join("out/a/.git").exists()),
        Err(error) => assert!(matches!(error, ModuleArchiveError::InvalidName { .. }), "{error}"),
    }
}

#[test]
fn dot_git_is_skipped() {
    let names = [".git/config", "a/.git", "./.git"];
    let mut entries: Vec<_> = names.iter().map(|&name| (name, FILE, 0o644, &b"x"[..])).collect();
    entries.push((".git/", tar::EntryType::Directory, 0o755, b""));
    assert!(matches!(unpack_tar_gz(&entries), Err(ModuleArchiveError::Empty)));

    for name in [".gitignore", ".github/x", "x.git/y", "git/y", "git~10"] {
        entries.push((name, FILE, 0o644, b"x"));
    }

    let dir = unpack_tar_gz(&entries).unwrap();
    let mut names_on_disk = crate::fs::file_names(&dir.path().join("out")).unwrap();
    names_on_disk.sort();
    assert_eq!(names_on_disk, [".github", ".gitignore", "git", "git~10", "x.git"]);
}

#[test]
fn a_repository_in_a_zip_archive_is_left_out() {
    let mut writer = zip::ZipWriter::new(std::io::Cursor::new(Vec::new()));
    let options = zip::write::SimpleFileOptions::default();
    for name in [".git/config", "main.tf", ".git/HEAD"] {
        writer.start_file(name, options).unwrap();
        writer.write_all(name.as_bytes()).unwrap();
    }

    let dir = unpack_bytes(&writer.finish().unwrap().into_inner(), ModuleFormat::Zip).unwrap();

    let out = dir.path().join("out");
    assert_eq!(crate::fs::file_names(&out).unwrap(), ["main.tf"]);
    assert_eq!(std::fs::read(out.join("main.tf")).unwrap(), b"main.tf");
}

#[test]
fn parent_directories_count_toward_the_entry_limit() {
    let names: Vec<String> =
        (0..4).map(|number| format!("{number}/{}x", "a/".repeat(30))).collect();
    let entries: Vec<_> = names.iter().map(|name| (name.as_str(), FILE, 0o644, &b""[..])).collect();

    let error = unpack_tar_gz(&entries).unwrap_err();
    assert!(matches!(error, ModuleArchiveError::TooManyEntries { .. }), "{error}");
    unpack_tar_gz(&entries[..2]).unwrap();
}

#[test]
fn links_become_files_and_nothing_is_written_through_them() {
    let dir =
        unpack_tar_gz(&[("a.tf", FILE, 0o644, b"x"), ("l", tar::EntryType::Symlink, 0o777, b"")])
            .unwrap();
    let link = dir.path().join("out/l");
    assert!(link.symlink_metadata().unwrap().is_file());
    assert_eq!(std::fs::read(link).unwrap(), b"");

    let through =
        unpack_tar_gz(&[("l", tar::EntryType::Symlink, 0o777, b""), ("l/evil", FILE, 0o644, b"x")]);
    assert!(matches!(through, Err(ModuleArchiveError::InvalidName { .. })));
}

#[test]
fn rejects_path_traversal() {
    for name in ["../evil", "a/../../evil", "..\\evil", "a/..", "/../x"] {
        let error = unpack_tar_gz(&[(name, FILE, 0o644, b"x")]).unwrap_err();
        assert!(matches!(error, ModuleArchiveError::InvalidName { .. }), "{name}: {error}");
    }

    let dir = unpack_tar_gz(&[("/abs/f", FILE, 0o644, b"x"), ("a..b", FILE, 0o644, b"x")]).unwrap();
    assert!(dir.path().join("out/abs/f").is_file());
}

#[test]
fn refuses_a_name_that_is_a_file_and_a_directory() {
    for entries in [
        [("a", FILE, 0o644, &b"x"[..]), ("a/b", FILE, 0o644, b"x")],
        [("a/b", FILE, 0o644, b"x"), ("a", FILE, 0o644, b"x")],
    ] {
        let error = unpack_tar_gz(&entries).unwrap_err();
        assert!(matches!(error, ModuleArchiveError::InvalidName { .. }), "{error}");
    }
}

#[test]
fn rejects_empty_names_and_line_feeds() {
    for name in ["a\nb", ".", "/."] {
        let entry = (name, tar::EntryType::Continuous, 0o644, &b"x"[..]);
        assert!(
            matches!(unpack_tar_gz(&[entry]), Err(ModuleArchiveError::InvalidName { .. })),
            "{name:?}"
        );
    }
}

#[cfg(unix)]
#[test]
fn unusual_names_are_unpacked_unchanged() {
    for name in ["Icon\r", "docs\\a.md", "aux.md"] {
        let dir = unpack_tar_gz(&[(name, tar::EntryType::Regular, 0o644, b"x")]).unwrap();
        assert!(dir.path().join("out").join(name).is_file(), "{name:?}");
    }
}

#[test]
fn refuses_devices_pipes_and_sparse_files() {
    for kind in [
        tar::EntryType::Char,
        tar::EntryType::Block,
        tar::EntryType::Fifo,
        tar::EntryType::GNUSparse,
    ] {
        let result = unpack_tar_gz(&[("x", kind, 0o644, b"")]);
        assert!(matches!(result, Err(ModuleArchiveError::UnsupportedEntryType { .. })), "{kind:?}");
    }
}

#[test]
fn refuses_bombs_of_bytes_entries_and_headers() {
    use tar::EntryType::{Directory, GNULongLink, XGlobalHeader};

    let zeros = vec![0; (1 << 20) + 1];
    for name in ["a", ".git/a"] {
        let error = unpack_tar_gz(&[(name, FILE, 0o644, &zeros)]).unwrap_err();
        assert!(matches!(error, ModuleArchiveError::TooLarge { .. }), "{name}: {error}");
    }

    let many = vec![("a", FILE, 0o644, &b""[..]); 101];
    let error = unpack_tar_gz(&many).unwrap_err();
    assert!(matches!(error, ModuleArchiveError::TooManyEntries { .. }), "{error}");

    let name = vec![b'a'; 100 << 10];
    let error = unpack_tar_gz(&[("x", tar::EntryType::GNULongName, 0o644, &name)]).unwrap_err();
    assert!(matches!(error, ModuleArchiveError::UnsupportedExtendedHeader), "{error}");

    // Contents that are not written are not decompressed either.
    for kind in [GNULongLink, XGlobalHeader, Directory] {
        let error = unpack_tar_gz(&[("x", kind, 0o644, &name)]).unwrap_err();
        assert!(
            matches!(error, ModuleArchiveError::UnsupportedExtendedHeader),
            "{kind:?}: {error}"
        );
    }
}

#[test]
fn refuses_extended_headers_that_are_not_supported() {
    let pax = tar::EntryType::XHeader;
    let dir =
        unpack_tar_gz(&[("p", pax, 0o644, b"15 path=a/b.tf\n"), ("x", FILE, 0o644, b"x")]).unwrap();
    assert!(dir.path().join("out/a/b.tf").is_file());

    for record in [&b"22 GNU.sparse.major=1\n"[..], b"nonsense", b"0 a=b\n", b"5 a=b\n", b"7 a=b\n"]
    {
        let error =
            unpack_tar_gz(&[("p", pax, 0o644, record), ("x", FILE, 0o644, b"x")]).unwrap_err();
        assert!(matches!(error, ModuleArchiveError::UnsupportedExtendedHeader), "{error}");
    }
}

#[test]
fn binary_extended_attribute_is_skipped_even_if_it_contains_a_record() {
    let records = b"31 SCHILY.xattr.a=\xff\0\n\n9 path=y\n15 path=a/b.tf\n";
    let pax = tar::EntryType::XHeader;
    let dir = unpack_tar_gz(&[("p", pax, 0o644, records), ("x", FILE, 0o644, b"x")]).unwrap();
    assert!(dir.path().join("out/a/b.tf").is_file());
}

#[test]
fn refuses_headers_that_programs_read_in_different_ways() {
    use tar::EntryType::{Directory, GNULongName, Link, Symlink, XGlobalHeader, XHeader};

    let extra = |kind, content: &'static [u8]| ("e", kind, 0o644, content);
    let path = extra(XHeader, b"9 path=a\n");
    let file = ("x", FILE, 0o644, &b"x"[..]);

    for entries in [
        &[extra(Directory, b"x")][..],
        &[extra(Symlink, b"x")],
        &[extra(Link, b"x")],
        &[("x/", FILE, 0o644, b"")],
        &[("x", FILE, 0o40644, b"")],
        &[extra(XHeader, b"9 size=2\n")],
        &[extra(XHeader, b"8 path=\n")],
        &[extra(GNULongName, b"a\0b")],
        &[extra(GNULongName, b"b"), path],
        &[path, extra(XGlobalHeader, b"")],
        &[path, extra(XHeader, b"")],
    ] {
        let result = unpack_tar_gz(&[entries, &[file]].concat());
        assert!(matches!(result, Err(ModuleArchiveError::AmbiguousHeader)), "{entries:?}");
    }

    for (magic, prefix, is_unambiguous) in [
        (b"ustar\x0000", "dir", true),
        (b"ustar  \0", "14000000000", true),
        (b"ustar  \0", "dir", false),
        (b"ustar\x0001", "dir", false),
    ] {
        let mut bytes = build_tar(&[file]);
        bytes[257..265].copy_from_slice(magic);
        bytes[345..][..prefix.len()].copy_from_slice(prefix.as_bytes());
        let mut header = tar::Header::from_byte_slice(&bytes[..512]).clone();
        header.set_cksum();
        bytes[..512].copy_from_slice(header.as_bytes());

        assert_eq!(
            unpack_bytes(&gzip(&bytes), ModuleFormat::TarGz).is_ok(),
            is_unambiguous,
            "{magic:?} {prefix}"
        );
    }
}

#[test]
fn an_archive_without_files_or_of_another_format_is_refused() {
    let empty = unpack_tar_gz(&[("d/", tar::EntryType::Directory, 0o755, b"")]);
    assert!(matches!(empty, Err(ModuleArchiveError::Empty)));

    for format in [ModuleFormat::TarGz, ModuleFormat::TarBz2, ModuleFormat::TarXz] {
        let error = unpack_bytes(b"PK\x03\x04 and so on", format).unwrap_err();
        assert!(matches!(error, ModuleArchiveError::Corrupt { .. }), "{error}");
    }

    assert!(matches!(
        unpack_bytes(b"no zip", ModuleFormat::Zip),
        Err(ModuleArchiveError::Zip { .. })
    ));
}

#[test]
fn links_in_zip_archives_become_files_with_their_targets() {
    let mut writer = zip::ZipWriter::new(std::io::Cursor::new(Vec::new()));
    let options = zip::write::SimpleFileOptions::default();
    writer.start_file("ro.tf", options.unix_permissions(0o400)).unwrap();
    writer.write_all(b"x").unwrap();
    writer.add_symlink("l", "/etc/passwd", options).unwrap();

    let dir = unpack_bytes(&writer.finish().unwrap().into_inner(), ModuleFormat::Zip).unwrap();

    let link = dir.path().join("out/l");
    assert!(link.symlink_metadata().unwrap().is_file());
    assert_eq!(std::fs::read(link).unwrap(), b"/etc/passwd");
}
