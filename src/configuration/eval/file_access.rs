//! The files that expressions may read: those in the repository, or in the package of a called
//! module.
//!
//! The contents of these files can become part of a source and thereby reach a server. Attacks and
//! their defences:
//! - *A path or link to a file of this machine*: nothing outside of the [`ReadRoot`] is read, and
//!   expressions cannot find out whether such a file exists.
//! - *A file in the checkout that an outsider could not read*, e.g. `.git/config`, where CI stores
//!   a token, or a state with passwords: refused.
//! - *A hidden file in a package, which the tools leave out of copies*, so that they compute
//!   another source: refused.

use std::collections::BTreeSet;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use parking_lot::Mutex;
use serde_json::Value;

use provender_foundation::address::clean_path;
use provender_foundation::fs::ReadRoot;
use provender_foundation::hcl::MAX_HCL_BYTES;

use crate::eval::error::EvalError;

const MAY_CONTAIN_SECRETS: &str = "it may contain secrets";
/// Part of the names of all state files.
const STATE_SUFFIX: &str = ".tfstate";

/// A JSON pointer, and a test of the value there.
type JsonFieldTest = (&'static str, fn(&Value) -> bool);

/// The JSON fields by which state files are recognised. A document matches if it has all fields of
/// one row.
const STATE_STRUCTURES: [&[JsonFieldTest]; 7] = [
    // A state as the tools write it, in any format version.
    &[("/serial", Value::is_number), ("/lineage", Value::is_string)],
    // A state that another program has written or filtered.
    &[
        ("/version", is_state_version),
        ("/outputs", Value::is_object),
        ("/resources", Value::is_array),
    ],
    &[("/version", is_state_version), ("/resources/0/instances", Value::is_array)],
    // The settings of a backend, which `init` saves in the data directory.
    &[
        ("/version", Value::is_number),
        ("/backend/config", Value::is_object),
        ("/backend/hash", Value::is_number),
    ],
    &[("/version", Value::is_number), ("/state_store/config", Value::is_object)],
    // The output of `terraform show -json`, for a state and for a plan.
    &[("/format_version", Value::is_string), ("/values/root_module", Value::is_object)],
    &[("/format_version", Value::is_string), ("/planned_values", Value::is_object)],
];

/// The files that an expression may read.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(crate) struct FileAccess {
    /// The directory of the root module, from which relative paths start.
    pub(crate) base: PathBuf,
    /// The directory that reads must stay in. If `None`, no files are read.
    pub(crate) read_root: Option<ReadRoot>,
    pub(crate) log: Option<AccessedPaths>,
}

impl FileAccess {
    /// `path` as an absolute path, without resolving links.
    pub(crate) fn absolute(&self, path: &str) -> Result<String, EvalError> {
        if !self.base.is_absolute() {
            return Err(EvalError::Unsupported("the current directory"));
        }
        Ok(clean_path(&provender_foundation::fs::to_slash_string(&self.base.join(path))))
    }

    /// The file at `path` with links resolved, or `None` if it does not exist.
    pub(crate) fn find(&self, path: &str) -> Result<Option<PathBuf>, EvalError> {
        let outside = || denied(path, "it is outside the repository or package of its module");

        let read_root = self.read_root.as_ref().ok_or_else(outside)?;
        // The tools expand `~` to the home directory.
        if path.starts_with('~') || !read_root.contains_lexically(&self.base, path) {
            return Err(outside());
        }

        let file = self.base.join(clean_path(path));
        if let Some(log) = &self.log {
            log.insert(file.clone());
        }

        let Some(nearest) = nearest_existing(&file)? else {
            return Ok(None);
        };
        let target = read_root.resolve(nearest).map_err(|_| outside())?;

        // Refuse a denied path even if the file is missing, since it may exist when the tools run.
        let full_path = target.join(file.strip_prefix(nearest).unwrap_or(&file));
        let relative = read_root.relative_path(&full_path).to_string_lossy().to_lowercase();
        if read_root.is_denied(&full_path) || relative.contains(STATE_SUFFIX) {
            return Err(denied(path, MAY_CONTAIN_SECRETS));
        }
        if read_root.has_hidden_component(nearest) {
            return Err(denied(path, "the tools leave hidden files out of copies of a package"));
        }

        Ok((nearest == file && target.is_file()).then_some(target))
    }

    /// Whether the file exists. As in the tools, it is an error if the path is not a regular file.
    pub(crate) fn exists(&self, path: &str) -> Result<bool, EvalError> {
        if self.find(path)?.is_some() {
            return Ok(true);
        }

        match self.base.join(clean_path(path)).metadata() {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(false),
            Err(_) => Err(EvalError::Unsupported("whether this file exists")),
            Ok(_) => Err(EvalError::Invalid(format!("`{}` is not a file", path.escape_debug()))),
        }
    }

    /// Reads a file of at most `MAX_HCL_BYTES`. State files are refused, because a module source
    /// could send their secrets to a server (promise 5).
    pub(crate) fn read(&self, path: &str) -> Result<Vec<u8>, EvalError> {
        let Some(file) = self.find(path)? else {
            let message = format!("the file `{}` does not exist", path.escape_debug());
            return Err(EvalError::Invalid(message));
        };

        let bytes = provender_foundation::fs::read_capped(&file, MAX_HCL_BYTES)
            .map_err(|error| denied(path, &error.source.to_string()))?;
        if is_state_file(&bytes) {
            return Err(denied(path, MAY_CONTAIN_SECRETS));
        }

        Ok(bytes)
    }
}

/// The path itself or its nearest existing ancestor. Errors other than a missing file are
/// `Unsupported`, because the tools use shorter, relative paths and may not get the same error.
fn nearest_existing(path: &Path) -> Result<Option<&Path>, EvalError> {
    for ancestor in path.ancestors() {
        match ancestor.symlink_metadata().map_err(|error| error.kind()) {
            Ok(_) => return Ok(Some(ancestor)),
            Err(ErrorKind::NotFound | ErrorKind::NotADirectory) => {}
            Err(_) => return Err(EvalError::Unsupported("whether this file exists")),
        }
    }
    Ok(None)
}

/// Whether a file is a state under another name, which a `backend "local"` can choose, or the
/// output of `terraform show -json`.
pub(crate) fn is_state_file(bytes: &[u8]) -> bool {
    if !bytes.trim_ascii_start().starts_with(b"{") {
        return false;
    }

    let document = serde_json::from_slice::<Value>(bytes).unwrap_or_default();
    let has = |&(pointer, is_expected): &JsonFieldTest| {
        document.pointer(pointer).is_some_and(is_expected)
    };
    STATE_STRUCTURES.iter().any(|fields| fields.iter().all(has))
}

/// Whether `version` is 4, the format version of all states since Terraform 0.12.
fn is_state_version(version: &Value) -> bool {
    version.as_u64() == Some(4)
}

fn denied(path: &str, reason: &str) -> EvalError {
    EvalError::FileDenied { path: path.to_owned(), reason: reason.to_owned() }
}

#[cfg(all(test, unix))]
mod tests {
    use std::fs;
    use std::os::unix::fs::symlink;

    use super::*;

    #[test]
    fn state_is_recognised_by_its_structure() {
        for text in [
            r#"{"version": 3, "serial": 1, "lineage": "a", "modules": []}"#,
            r#"{"version": 4, "outputs": {"a": {"value": "b"}}, "resources": []}"#,
            r#"{"version": 4, "resources": [{"instances": []}]}"#,
            r#"{"version": 3, "backend": {"type": "s3", "config": {}, "hash": 1}}"#,
            r#"{"version": 3, "state_store": {"type": "a", "config": {}}}"#,
            r#"{"format_version": "1.0", "values": {"outputs": {}, "root_module": {}}}"#,
            r#"{"format_version": "1.2", "variables": {}, "planned_values": {}}"#,
        ] {
            assert!(is_state_file(text.as_bytes()), "{text}");
        }

        for text in [
            r#"{"terraform_version": "1.9.8", "vpc": "v1"}"#,
            r#"{"version": 4, "terraform_version": "1.9.8", "resources": ["vpc"]}"#,
            r#"{"version": "1.0", "resources": [], "outputs": {}, "lineage": "a"}"#,
            r#"{"version": 1, "backend": {"type": "s3", "config": {}}}"#,
            r#"{"format_version": "1.0", "terraform_version": "1.9.8", "values": {"a": 1}}"#,
        ] {
            assert!(!is_state_file(text.as_bytes()), "{text}");
        }
    }

    #[test]
    fn hidden_files_of_a_package_are_not_read() {
        let dir = tempfile::tempdir().unwrap();
        let package = dir.path().join(".cache/package");
        fs::create_dir_all(package.join(".dir")).unwrap();
        for name in ["plain", ".file", ".dir/a"] {
            fs::write(package.join(name), "").unwrap();
        }
        for (link, text) in [("to", ".file"), (".link", "plain"), ("through", ".dir/../plain")] {
            symlink(text, package.join(link)).unwrap();
        }
        let files = FileAccess {
            read_root: Some(ReadRoot::for_package(&package)),
            base: package,
            log: None,
        };

        for path in [".file", ".dir/a", "to", ".link", "through"] {
            assert!(matches!(files.exists(path), Err(EvalError::FileDenied { .. })), "{path}");
        }
        assert_eq!(files.exists("plain"), Ok(true));
        assert_eq!(files.exists(".none"), Ok(false));
    }

    #[test]
    fn only_files_of_the_repository_are_read() {
        let dir = tempfile::tempdir().unwrap();
        let root = dir.path().join("repository/root");
        for name in ["root/sub", ".git", "root/.terraform"] {
            fs::create_dir_all(dir.path().join("repository").join(name)).unwrap();
        }
        for name in [
            "secret",
            "repository/beside",
            "repository/.git/config",
            "repository/root/terraform.tfstate",
            "repository/root/.terraform/terraform.tfstate",
            "repository/root/a",
        ] {
            fs::write(dir.path().join(name), "x").unwrap();
        }

        let state = r#"{"version": 4, "outputs": {}, "resources": []}"#;
        fs::write(root.join("state.json"), state).unwrap();
        symlink("../../secret", root.join("link")).unwrap();
        symlink("../../missing", root.join("dangling")).unwrap();
        symlink("../..", root.join("up")).unwrap();
        symlink("../.git", root.join("git")).unwrap();
        symlink("a", root.join("near")).unwrap();

        let read_root = Some(ReadRoot::new(&dir.path().join("repository")));
        let files = FileAccess { read_root, base: root, log: None };

        for path in ["a", "./sub/../a", "near", "../beside"] {
            assert_eq!(files.read(path), Ok(b"x".to_vec()), "{path}");
        }

        let secret = dir.path().join("secret");
        for path in [
            "link",
            "up/secret",
            "up/missing",
            "up/missing/x",
            "dangling",
            "../../secret",
            "../../missing",
            secret.to_str().unwrap(),
            "/etc/passwd",
            "~/.netrc",
            "../.git/config",
            "../.GIT/config",
            "git/config",
            "later/.terraform/modules/modules.json",
            "terraform.tfstate",
            ".terraform/terraform.tfstate",
        ] {
            let problem = files.find(path);
            let is_refused = matches!(problem, Err(EvalError::FileDenied { .. }));
            // On some file systems, `.GIT` is a different name.
            let is_absent = path.contains("GIT") && problem == Ok(None);
            assert!(is_refused || is_absent, "{path}: {problem:?}");
        }
        assert!(matches!(files.read("state.json"), Err(EvalError::FileDenied { .. })));

        for path in ["missing", "sub", "a/b"] {
            assert_eq!(files.find(path), Ok(None), "{path}");
        }
        assert_eq!(files.exists("missing/x"), Ok(false));
        for path in ["sub", "a/b", "a\0", &"a".repeat(300)] {
            assert!(files.exists(path).is_err(), "{path}");
        }

        let too_long = files.read(&"sub/".repeat(1024));
        assert!(matches!(too_long, Err(EvalError::Unsupported(_))), "{too_long:?}");
        assert!(FileAccess::default().find("a").is_err());
    }
}

/// The paths that expressions have read or tested, whether they exist or not. Clones share them.
#[derive(Debug, Clone, Default)]
pub(crate) struct AccessedPaths(Arc<Mutex<BTreeSet<PathBuf>>>);

impl AccessedPaths {
    pub(super) fn insert(&self, path: PathBuf) {
        self.0.lock().insert(path);
    }

    pub(crate) fn paths(&self) -> BTreeSet<PathBuf> {
        self.0.lock().clone()
    }
}

impl PartialEq for AccessedPaths {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

impl Eq for AccessedPaths {}
