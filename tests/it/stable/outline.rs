//! Describes samples without what differs between two recordings: digests, dates and ports.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::Read;
use std::path::Path;

use provender_test_support::tree;
use regex::Regex;
use serde_json::Value;

const VARYING: &str =
    "[0-9a-f]{40,}|# [0-9a-f]{7}|[A-Za-z0-9+/]{43}=|[0-9-]{10}T[0-9:.]+Z|localhost:[0-9]+";

/// The names of the files below `dir` and in its exports, the lines of those in HCL, and the keys
/// and types of those in JSON.
pub(super) fn outline(dir: &Path) -> BTreeSet<String> {
    let mut lines = Vec::new();
    for name in tree::names(dir) {
        let path = dir.join(&name);
        match path.extension().and_then(|extension| extension.to_str()) {
            Some("tar") => describe_export(&name, &path, &mut lines),
            Some("hcl") => {
                let text = fs::read_to_string(&path).unwrap();
                lines.extend(text.lines().map(|line| format!("{name}: {line}")));
            }
            _ => describe_file(&name, &fs::read(&path).unwrap(), &mut lines),
        }
    }

    let varying = Regex::new(VARYING).unwrap();
    lines.iter().map(|line| varying.replace_all(line, "*").into_owned()).collect()
}

fn describe_export(name: &str, path: &Path, lines: &mut Vec<String>) {
    let mut archive = tar::Archive::new(File::open(path).unwrap());
    for entry in archive.entries().unwrap() {
        let mut entry = entry.unwrap();
        let mut content = Vec::new();
        entry.read_to_end(&mut content).unwrap();

        describe_file(&format!("{name}/{}", entry.path().unwrap().display()), &content, lines);
    }
}

fn describe_file(name: &str, content: &[u8], lines: &mut Vec<String>) {
    match serde_json::from_slice::<Value>(content) {
        Ok(document) => describe_value(&format!("{name}: "), &document, lines),
        Err(_) => lines.push(name.to_owned()),
    }
}

fn describe_value(path: &str, value: &Value, lines: &mut Vec<String>) {
    let description = match value {
        Value::Null => "null",
        Value::Bool(_) => "a boolean",
        Value::Number(_) => "a number",
        // Scripts compare words such as `held_back`, so these are a part of the format.
        Value::String(word) if word.chars().all(|c| c.is_ascii_lowercase() || c == '_') => word,
        Value::String(_) => "a string",
        Value::Array(items) => {
            for item in items {
                describe_value(&format!("{path}[]"), item, lines);
            }
            "a list"
        }
        Value::Object(fields) => {
            for (key, field) in fields {
                describe_value(&format!("{path}.{key}"), field, lines);
            }
            "an object"
        }
    };

    lines.push(format!("{path} is {description}"));
}
