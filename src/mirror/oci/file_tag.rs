//! Tags for files: paths as text that registries accept as a tag.

use std::fmt::Write;

use crate::hash::Sha256Digest;

const MAX_TAG_LEN: usize = 128;
/// Marks the tag of a path that is too long. Nothing else has such a tag.
const DIGEST: &str = "_sha256-";

/// The tag of a file: a slash is `__`, and other characters are `_` with two digits.
pub(super) fn path_to_tag(path: &str) -> String {
    let mut tag = String::new();
    for byte in path.bytes() {
        let is_usual = byte.is_ascii_alphanumeric() || (b".-".contains(&byte) && !tag.is_empty());
        match byte {
            b'/' => tag.push_str("__"),
            _ if is_usual => tag.push(char::from(byte)),
            // Writing to a text cannot fail.
            _ => _ = write!(tag, "_{byte:02X}"),
        }
    }
    if tag.len() > MAX_TAG_LEN {
        format!("{DIGEST}{}", Sha256Digest::compute(path.as_bytes()))
    } else {
        tag
    }
}

/// Whether a file with this path has the tag.
pub(super) fn is_tag_for_path(tag: &str, path: &str) -> bool {
    path_to_tag(path) == tag
}

/// The path in a tag, unless it is too long for one.
pub(super) fn tag_to_path(tag: &str) -> Option<String> {
    let (mut path, mut rest) = (Vec::new(), tag.as_bytes());
    while let Some((&byte, after)) = rest.split_first() {
        rest = after;
        if byte != b'_' {
            path.push(byte);
        } else if let Some(after) = rest.strip_prefix(b"_") {
            path.push(b'/');
            rest = after;
        } else {
            let (digits, after) = rest.split_at_checked(2)?;
            path.push(u8::from_str_radix(std::str::from_utf8(digits).ok()?, 16).ok()?);
            rest = after;
        }
    }
    let path = String::from_utf8(path).ok()?;
    is_tag_for_path(tag, &path).then_some(path)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tags_lead_back_to_paths() {
        for (path, tag) in [
            ("README.md", "README.md"),
            ("client/terraform.rc", "client__terraform.rc"),
            ("a_b/c+d", "a_5Fb__c_2Bd"),
            (".x/-", "_2Ex__-"),
            ("h.example/acme/net/", "h.example__acme__net__"),
            ("ü", "_C3_BC"),
        ] {
            assert_eq!(path_to_tag(path), tag);
            assert_eq!(tag_to_path(tag).as_deref(), Some(path));
        }
        let long = "a/".repeat(100);
        assert!(
            path_to_tag(&long).len() < MAX_TAG_LEN && is_tag_for_path(&path_to_tag(&long), &long)
        );
        for tag in ["_", "_x", "_zz", "a_2fb", "_41", &path_to_tag(&long)] {
            assert_eq!(tag_to_path(tag), None, "{tag}");
        }
    }
}
