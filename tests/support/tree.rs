//! Lists directory trees as lines that tests can compare.

use std::fs;
use std::path::Path;

use sha2::{Digest, Sha256};

use super::reply::hex;
use super::symlink;

/// Files with their sizes, links with their targets, empty directories with a final slash; sorted,
/// paths from `root`.
pub fn tree(root: &Path) -> Vec<String> {
    list_entries(root, &|content| content.len().to_string())
}

/// As [`tree`], with the start of each file's SHA-256 in place of its size.
pub fn tree_with_digests(root: &Path) -> Vec<String> {
    list_entries(root, &|content| hex(&Sha256::digest(content)[..8]))
}

/// Only the paths of files and links.
pub fn names(root: &Path) -> Vec<String> {
    list_entries(root, &|_| String::new())
        .iter()
        .map(|line| line.split(" -> ").next().unwrap_or_default().trim_end().to_owned())
        .collect()
}

/// Copies a directory of files and directories.
pub fn copy(from: &Path, to: &Path) {
    fs::create_dir_all(to).expect("the directory can be made");
    for entry in fs::read_dir(from).expect("the directory can be read") {
        let entry = entry.expect("the directory can be read");
        let target = to.join(entry.file_name());
        if entry.path().is_dir() {
            copy(&entry.path(), &target);
        } else {
            fs::copy(entry.path(), target).expect("the file can be copied");
        }
    }
}

/// Copies `from` over `to` as unpacking an archive does: files and links replace those of the same
/// name, and everything else stays.
pub fn restore(from: &Path, to: &Path) {
    fs::create_dir_all(to).expect("the directory can be made");
    for entry in fs::read_dir(from).expect("the directory can be read") {
        let entry = entry.expect("the directory can be read");
        let kind = entry.file_type().expect("an entry has a type");
        let target = to.join(entry.file_name());

        // Writing to the old entry would also change what it is linked with.
        if target.is_symlink() || target.is_file() {
            fs::remove_file(&target).expect("the file can be removed");
        } else if target.is_dir() && !kind.is_dir() {
            fs::remove_dir_all(&target).expect("the directory can be removed");
        }

        if kind.is_dir() {
            restore(&entry.path(), &target);
        } else if kind.is_symlink() {
            let text = fs::read_link(entry.path()).expect("a link can be read");
            symlink(text, target).expect("a link can be made");
        } else {
            fs::copy(entry.path(), target).expect("the file can be copied");
        }
    }
}

/// Sets the modification time of all files below `root`.
pub fn set_modified(root: &Path, time: std::time::SystemTime) {
    for name in names(root).iter().filter(|name| !name.ends_with('/')) {
        // Windows needs write access for this. Elsewhere, the file may be read-only.
        let file = fs::File::options().read(true).write(cfg!(windows)).open(root.join(name));
        file.and_then(|file| file.set_modified(time)).expect("the time can be set");
    }
}

fn list_entries(root: &Path, describe: &dyn Fn(&[u8]) -> String) -> Vec<String> {
    let mut lines = Vec::new();
    if root.is_dir() {
        walk(root, "", describe, &mut lines);
    }

    lines.sort();
    lines
}

fn walk(
    directory: &Path,
    prefix: &str,
    describe: &dyn Fn(&[u8]) -> String,
    lines: &mut Vec<String>,
) {
    for entry in fs::read_dir(directory).expect("a directory of the test can be read") {
        let entry = entry.expect("a directory of the test can be read");
        let path = entry.path();
        let name = format!("{prefix}{}", entry.file_name().to_string_lossy());
        let kind = entry.file_type().expect("an entry has a type");

        if kind.is_symlink() {
            let target = fs::read_link(&path).expect("a link can be read");
            lines.push(format!("{name} -> {}", target.display()));
        } else if kind.is_file() {
            let content = fs::read(&path).expect("a file of the test can be read");
            lines.push(format!("{name} {}", describe(&content)));
        } else {
            let before = lines.len();
            walk(&path, &format!("{name}/"), describe, lines);
            if lines.len() == before {
                lines.push(format!("{name}/"));
            }
        }
    }
}

/// Removes a file or a directory, if it exists.
pub fn remove_path(path: &Path) {
    if path.is_dir() {
        fs::remove_dir_all(path).unwrap();
    } else {
        _ = fs::remove_file(path);
    }
}

/// The top directory of this repository.
pub fn repository_root() -> &'static Path {
    let package = Path::new(env!("CARGO_MANIFEST_DIR"));
    package.ancestors().nth(2).expect("this package is `tests/support`")
}
