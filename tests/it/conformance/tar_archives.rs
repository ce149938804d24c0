//! Builds the tar archives that the vectors describe.

use std::io::Write as _;

use serde_json::Value;

use super::support::text_at;

pub(super) fn entry_mode(entry: &Value) -> u32 {
    u32::from_str_radix(entry["mode"].as_str().unwrap_or("644"), 8).unwrap()
}

/// A tar.gz of these files.
pub(super) fn tar_gz(files: &[(&str, &str)]) -> Vec<u8> {
    let entry =
        |(name, content): &(&str, &str)| serde_json::json!({"name": name, "content": content});
    gz(&tar(&files.iter().map(entry).collect::<Vec<_>>()))
}

pub(super) fn gz(bytes: &[u8]) -> Vec<u8> {
    let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    encoder.write_all(bytes).unwrap();
    encoder.finish().unwrap()
}

/// Builds a tar archive by hand, because libraries refuse the hostile names of the cases.
pub(super) fn tar(entries: &[Value]) -> Vec<u8> {
    let mut bytes = Vec::new();
    for entry in entries {
        let name = text_at(entry, "name");
        let content = entry["content"].as_str().unwrap_or_default();

        let mut header = tar::Header::new_ustar();
        header.as_old_mut().name[..name.len()].copy_from_slice(name.as_bytes());
        let (kind, default_mode) = match entry["type"].as_str() {
            None => (tar::EntryType::Regular, 0o644),
            Some("dir") => (tar::EntryType::Directory, 0o755),
            Some("symlink") => (tar::EntryType::Symlink, 0o644),
            Some("hardlink") => (tar::EntryType::Link, 0o644),
            Some(other) => panic!("unknown type `{other}`"),
        };
        header.set_entry_type(kind);
        if let Some(target) = entry["target"].as_str() {
            header.as_old_mut().linkname[..target.len()].copy_from_slice(target.as_bytes());
        }
        header.set_mode(if entry["mode"].is_null() { default_mode } else { entry_mode(entry) });
        header.set_size(content.len() as u64);
        header.set_cksum();

        bytes.extend_from_slice(header.as_bytes());
        bytes.extend_from_slice(content.as_bytes());
        bytes.resize(bytes.len().next_multiple_of(512), 0);
    }

    bytes.resize(bytes.len() + 1024, 0);
    bytes
}
