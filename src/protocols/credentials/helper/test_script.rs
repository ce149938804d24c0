//! Scripts that stand in for credentials helpers in tests.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Command;

/// Writes a script that anybody may run. Creates missing parents.
///
/// A shell writes it, and not this process. Otherwise, a child that another test is starting could
/// have a copy of the descriptor, and running the script would fail with "Text file busy".
pub(crate) fn write_executable(path: &Path, text: &str) {
    fs::create_dir_all(path.parent().unwrap()).unwrap();

    let mut shell = Command::new("/bin/sh");
    shell.args(["-c", r#"printf %s "$1" > "$0""#]).arg(path).arg(text);
    assert!(shell.status().unwrap().success());

    fs::set_permissions(path, Permissions::from_mode(0o755)).unwrap();
}
