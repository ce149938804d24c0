//! The comparison of generated files with the committed ones.

use std::collections::BTreeMap;
use std::fs;

use super::directory::Directory;

#[test]
fn changed_missing_and_stray_files_are_stale() {
    let temporary = tempfile::tempdir().unwrap();
    let mut directory = Directory { path: temporary.path().to_owned(), files: BTreeMap::new() };
    for name in ["good", "changed", "missing"] {
        directory.add(name, "text\n".to_owned());
    }
    for (name, text) in [("good", "text\r\n"), ("changed", "other\n"), ("stray", "")] {
        fs::write(temporary.path().join(name), text).unwrap();
    }

    assert_eq!(directory.stale(), ["changed", "missing", "stray"]);

    directory.write();
    assert_eq!(directory.stale(), Vec::<String>::new());
}
