//! Reading vector files, and the report that each test ends with.

use std::fmt::Debug;

use provender_test_support::vectors;
use serde_json::Value;

/// The cases in which `provender` differs from the tools on purpose: file, case and reason.
const DELIBERATE: &[(&str, &str, &str)] = &[
    ("config-scan.json", "experiments", NO_PACKAGE),
    ("config-scan.json", "provider-each", NO_PACKAGE),
    ("config-scan.json", "required_version-bad-syntax", NO_PACKAGE),
    ("config-scan.json", "terraform-required-string", NO_PACKAGE),
    ("constraints-parse.json", r#""1.0.0-01""#, NOT_SEMVER),
    ("constraints-parse.json", r#""1.0.0-beta..1""#, NOT_SEMVER),
    ("versions.json", r#""1.0.0-.""#, NOT_SEMVER),
    ("versions.json", r#""1.0.0-a.01""#, NOT_SEMVER),
    ("versions.json", r#""1.0.0-beta..1""#, NOT_SEMVER),
    ("versions.json", "1.0.0-01 1.0.0-1", NOT_SEMVER),
    ("mirror-paths.json", "lock zh only, unpacked", "a mirror's package must match the entry"),
    ("mirror-paths.json", "lock unknown only, unpacked", ONLY_ADDED),
    (
        "module-registry.json (exchanges)",
        "200-json-location-only",
        "the body is read for both tools",
    ),
    ("network-mirror.json", "lock h1 this + unknown", ONLY_ADDED),
    ("network-mirror.json", "lock unknown only", ONLY_ADDED),
];
const ONLY_ADDED: &str = "while the version stays, hashes are only added";
const NOT_SEMVER: &str =
    "semantic versioning forbids this prerelease, and no known release has one";
const NO_PACKAGE: &str = "the problem decides no package, so it is left to the tools";

/// The outcome of one vector file. [`Report::finish`] prints and asserts it.
pub(super) struct Report {
    file: &'static str,
    run: usize,
    failed: Vec<String>,
    left_out: Vec<String>,
}

impl Report {
    /// Starts the report on `file`, such as `hostname.json`.
    pub(super) fn new(file: &'static str) -> Self {
        Self { file, run: 0, failed: Vec::new(), left_out: Vec::new() }
    }

    /// Records a case that was run. An error describes the actual and the expected result.
    pub(super) fn case(&mut self, name: &str, outcome: Result<(), String>) {
        let deliberate =
            DELIBERATE.iter().find(|(file, case, _)| *file == self.file && *case == name);

        self.run += 1;
        match (outcome, deliberate) {
            (Ok(()), None) => {}
            (Ok(()), Some(_)) => self.failed.push(format!("{name}: no longer differs")),
            (Err(_), Some((.., reason))) => println!("{}: {name} differs: {reason}", self.file),
            (Err(difference), None) => self.failed.push(format!("{name}: {difference}")),
        }
    }

    /// Records a case that was not run, and why.
    pub(super) fn skip(&mut self, name: &str, reason: &str) {
        self.left_out.push(format!("{name}: {reason}"));
    }

    /// Prints the counts and the cases left out, and fails if a case failed or none was run.
    pub(super) fn finish(self) {
        let file = self.file;
        let run = self.run;
        let failed = self.failed.len();
        let left_out = self.left_out.len();

        println!("{file}: {run} run, {failed} failed, {left_out} left out");
        for line in &self.left_out {
            println!("  left out {line}");
        }

        assert!(run > 0, "{file}: no case was run");
        assert!(failed == 0, "{file}: {failed} failed\n  {}", self.failed.join("\n  "));
    }
}

/// `Ok` if both are equal, else a text with both.
pub(super) fn check_eq<T: PartialEq + Debug>(got: &T, expected: &T) -> Result<(), String> {
    if got == expected {
        return Ok(());
    }
    Err(format!("got {got:?}, expected {expected:?}"))
}

/// Reads a whole vector file.
pub(super) fn vector_file(file: &str) -> Value {
    let path = vectors::path(file);
    let text = std::fs::read_to_string(&path)
        .unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    serde_json::from_str(&text).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// The string at `key` of a case; the case is malformed without it.
pub(super) fn text_at<'c>(case: &'c Value, key: &str) -> &'c str {
    case[key].as_str().unwrap_or_else(|| panic!("no text `{key}` in {case}"))
}

/// The flag at `key` of a case; the case is malformed without it.
pub(super) fn flag(case: &Value, key: &str) -> bool {
    case[key].as_bool().unwrap_or_else(|| panic!("no flag `{key}` in {case}"))
}

/// The strings of the list at `key` of a case; the case is malformed without it.
pub(super) fn texts(case: &Value, key: &str) -> Vec<String> {
    case[key]
        .as_array()
        .unwrap_or_else(|| panic!("no list `{key}` in {case}"))
        .iter()
        .map(|item| item.as_str().expect("a list of texts").to_owned())
        .collect()
}

/// Writes an executable file. `install` copies a plugin without that bit instead of linking to it.
pub(super) fn write_plugin(path: &std::path::Path) {
    std::fs::write(path, "x").expect("it can be written");
    let path = provender_foundation::fs::ConfinedPath::new(path.parent().expect("it has a parent"))
        .join_descendant(path);
    provender_foundation::fs::make_executable(&path).expect("its mode can be set");
}

/// The list of cases at `key` of a vector file.
pub(super) fn cases_at(document: &Value, key: &str) -> Vec<Value> {
    document[key].as_array().expect("a list of cases").clone()
}
