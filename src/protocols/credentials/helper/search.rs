//! Finds `terraform-credentials-NAME` in the same directories as the tools (facts/login 4.8), and
//! installs this program there.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay};
use provender_foundation::fs;
use provender_foundation::version::Version;
use provender_settings::HelperInstallDir;

const PREFIX: &str = "terraform-credentials-";

/// The program for the helper `name` with the highest version in any directory. If several have
/// this version, the first directory is used. A program without a version in its name has version
/// 0.0.0.
pub(crate) fn find_helper(name: &str, dirs: &[PathBuf]) -> Option<PathBuf> {
    let candidates = dirs.iter().flat_map(|dir| list_candidates(name, dir));
    let (_, path) = candidates.min_by(|(one, _), (other, _)| other.cmp(one))?;
    Some(path)
}

/// The programs in `dir` for the helper `name`, with their versions. A missing or unreadable
/// directory counts as empty.
fn list_candidates(name: &str, dir: &Path) -> Vec<(Version, PathBuf)> {
    let entries = std::fs::read_dir(dir).into_iter().flatten().flatten();
    let paths: BTreeSet<PathBuf> = entries.map(|entry| entry.path()).collect();
    let candidates = paths.into_iter().filter_map(|path| {
        let version = parse_version(path.file_name()?.to_str()?, name)?;
        path.is_file().then_some((version, path))
    });
    candidates.collect()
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

/// The file name under which the tools look for this helper, without the suffix for Windows.
pub const HELPER_PROGRAM: &str = "terraform-credentials-provender";

/// Installs `program` as a symbolic link on Unix and as a copy elsewhere, and returns the path.
/// Fails if another file has that name, or if creating the directory would hide files from `tofu`.
pub(crate) fn install_helper(
    program: &Path,
    location: HelperInstallDir,
) -> Result<PathBuf, Diagnostic> {
    let HelperInstallDir { dir, shadowed_dir } = location;
    if let Some(shadowed) = shadowed_dir {
        let dir = dir.user_display();
        let shadowed = shadowed.user_display();
        let error = format!(
            "if the directory `{dir}` existed, `tofu` would no longer read its tokens and settings in `{shadowed}`"
        );
        let error = ErrorKind::Local.error(error).hint(
            "set `XDG_DATA_HOME` wherever `tofu` runs, and install the helper with `--tool tofu`",
        );
        return Err(error.hint(format!("or move the `*.tfrc` and `*.tfrc.json` files from `{shadowed}` to `~/.terraform.d`, which both tools read")));
    }

    fs::create_private_dir_all(&dir)?;
    let helper_path = dir.join(format!("{HELPER_PROGRAM}{}", std::env::consts::EXE_SUFFIX));
    if helper_path.symlink_metadata().is_ok() && !is_this_program(&helper_path, program) {
        let helper_path = helper_path.user_display();
        let error = format!("`{helper_path}` already exists and is not this program");
        return Err(ErrorKind::Local.error(error).hint(format!("move `{helper_path}` away")));
    }

    fs::link_program(program, &helper_path)?;
    Ok(helper_path)
}

/// Whether an earlier run has installed `helper_path`. A link may be broken by now, and a copy may
/// be that of another version.
fn is_this_program(helper_path: &Path, program: &Path) -> bool {
    if let Ok(target) = std::fs::read_link(helper_path) {
        return target.file_stem() == program.file_stem();
    }
    if cfg!(windows) {
        return helper_path.is_file();
    }

    let digest = |path: &Path| fs::sha256_file(path).ok();
    digest(helper_path).is_some() && digest(helper_path) == digest(program)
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
