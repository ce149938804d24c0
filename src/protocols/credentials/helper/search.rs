//! Finds `terraform-credentials-NAME` in the same directories as the tools (facts/login 4.8).

use std::path::{Path, PathBuf};

use provender_foundation::version::Version;

const PREFIX: &str = "terraform-credentials-";

/// The program for the helper `name` with the highest version in any directory. If several have
/// this version, the first directory is used. A program without a version in its name has version
/// 0.0.0.
pub(crate) fn find_helper(name: &str, dirs: &[PathBuf]) -> Option<PathBuf> {
    let mut best: Option<(Version, PathBuf)> = None;
    for dir in dirs {
        for (version, path) in list_candidates(name, dir) {
            if best.as_ref().is_none_or(|(best_version, _)| version > *best_version) {
                best = Some((version, path));
            }
        }
    }

    best.map(|(_, path)| path)
}

/// The programs in `dir` for the helper `name`, with their versions. A missing or unreadable
/// directory counts as empty.
fn list_candidates(name: &str, dir: &Path) -> Vec<(Version, PathBuf)> {
    let Ok(entries) = std::fs::read_dir(dir) else {
        return Vec::new();
    };

    let mut candidates: Vec<(Version, PathBuf)> = entries
        .filter_map(|entry| {
            let path = entry.ok()?.path();
            let version = parse_version(path.file_name()?.to_str()?, name)?;
            path.is_file().then_some((version, path))
        })
        .collect();

    candidates.sort_by(|(_, one), (_, other)| one.cmp(other));
    candidates
}

/// The version in a file name, if it belongs to the helper `name`. The tools compare the lower-case
/// file name with the label as written.
fn parse_version(file: &str, name: &str) -> Option<Version> {
    let file = file.to_ascii_lowercase();
    let file = file.strip_suffix(".exe").unwrap_or(&file);
    let rest = file.strip_prefix(PREFIX)?.strip_prefix(name)?;

    let text = if rest.is_empty() {
        "0.0.0"
    } else {
        // The suffix `_xN` used to be the protocol version.
        let version = rest.strip_prefix("_v")?;
        version.split_once("_x").map_or(version, |(version, _)| version)
    };
    text.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn create_files(dir: &Path, names: &[&str]) {
        std::fs::create_dir_all(dir).unwrap();
        for name in names {
            std::fs::write(dir.join(name), "").unwrap();
        }
    }

    #[test]
    fn file_names_are_matched_as_the_tools_do() {
        for (file, label, is_match) in [
            ("terraform-credentials-foo", "foo", true),
            ("terraform-credentials-foo_v1.2.3", "foo", true),
            ("terraform-credentials-foo.exe", "foo", true),
            ("Terraform-Credentials-Foo", "foo", true),
            ("terraform-credentials-foo.sh", "foo", false),
            ("terraform-credentials-bar", "foo", false),
            ("terraform-credentials-foo_vX", "foo", false),
            ("terraform-credentials-Foo", "Foo", false),
            ("terraform-credentials-foobar", "foo", false),
        ] {
            assert_eq!(parse_version(file, label).is_some(), is_match, "{file} {label}");
        }
    }

    #[test]
    fn the_highest_version_wins_then_the_earlier_directory() {
        let root = tempfile::tempdir().unwrap();
        let dirs = [root.path().join("a"), root.path().join("b")];
        create_files(&dirs[0], &["terraform-credentials-foo", "terraform-credentials-bar_v1.0.0"]);
        create_files(&dirs[1], &["terraform-credentials-foo", "terraform-credentials-bar_v1.10.0"]);

        assert_eq!(find_helper("foo", &dirs), Some(dirs[0].join("terraform-credentials-foo")));
        assert_eq!(
            find_helper("bar", &dirs),
            Some(dirs[1].join("terraform-credentials-bar_v1.10.0"))
        );
        assert_eq!(find_helper("none", &dirs), None);
    }
}
