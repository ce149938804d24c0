//! Names with a special meaning for git: those that a file system may treat as `.git`, which git
//! refuses, and those that may be commit ids.

/// Whether a part of the path may be `.git`.
pub fn contains_git_dir(path: &str) -> bool {
    // `git~1` is the short name of `.git` on Windows.
    path.split(['/', '\\']).any(|part| matches!(&*normalize_file_name(part), ".git" | "git~1"))
}

/// Normalises a file name by removing the differences that file systems ignore: case, invisible
/// characters on macOS, and stream names and trailing dots or spaces on Windows.
pub fn normalize_file_name(name: &str) -> String {
    let is_ignored = |c: char| matches!(c, '\u{200c}'..='\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{206a}'..='\u{206f}' | '\u{feff}');
    let name = name.replace(is_ignored, "");
    let name = name.split(':').next().unwrap_or_default();
    name.trim_end_matches(['.', ' ']).to_ascii_lowercase()
}

/// The start of a commit id, if git may read `reference` as one: a full or a short id, or the output
/// of `git describe`.
pub fn commit_prefix(reference: &str) -> Option<&str> {
    let id = reference.rsplit_once("-g").map_or(reference, |(_, id)| id);
    (id.len() >= 4 && id.bytes().all(|byte| byte.is_ascii_hexdigit())).then_some(id)
}
