//! Seeds: texts, JSON documents and files of the conformance vectors.

use std::fs;
use std::path::PathBuf;

use serde_json::Value;

use crate::vectors;

/// The limit for the length of a seed, in bytes. Longer seeds only slow fuzzing down.
const MAX_SEED_LEN: usize = 20_000;

/// Converts string literals to seeds.
pub(super) fn literal(texts: &[&str]) -> Vec<Vec<u8>> {
    texts.iter().map(|text| text.as_bytes().to_vec()).collect()
}

/// Every text and every object in these vector files.
pub(super) fn vector_texts(names: &[&str]) -> Vec<Vec<u8>> {
    names.iter().flat_map(|name| from_vectors(name)).collect()
}

fn from_vectors(name: &str) -> Vec<Vec<u8>> {
    let text = fs::read(vectors::path(name)).expect("the vectors are there");
    let value = serde_json::from_slice(&text).expect("the vectors are JSON");

    let mut seeds = Vec::new();
    collect(&value, &mut seeds);
    seeds.retain(|seed| seed.len() < MAX_SEED_LEN);

    assert!(!seeds.is_empty(), "{name}");
    seeds
}

fn collect(value: &Value, seeds: &mut Vec<Vec<u8>>) {
    match value {
        Value::String(text) => seeds.push(text.clone().into_bytes()),
        Value::Array(elements) => elements.iter().for_each(|value| collect(value, seeds)),
        Value::Object(members) => {
            seeds.push(value.to_string().into_bytes());
            members.values().for_each(|value| collect(value, seeds));
        }
        Value::Null | Value::Bool(_) | Value::Number(_) => {}
    }
}

/// The contents of the files in `tests/vectors/files` whose names end with `end`.
pub(super) fn files_ending(end: &str) -> Vec<Vec<u8>> {
    let entries = fs::read_dir(vectors::path("files")).expect("the vectors are there");
    let mut paths: Vec<PathBuf> = entries.map(|entry| entry.expect("readable").path()).collect();
    paths.retain(|path| path.to_string_lossy().ends_with(end));
    paths.sort();

    let seeds: Vec<_> =
        paths.iter().map(|path| fs::read(path).expect("the vectors are readable")).collect();
    assert!(!seeds.is_empty(), "{end}");
    seeds
}
