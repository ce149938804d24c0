//! Comments cite numbered facts from `docs/contributing/facts`, such as `facts/providers 6.4`. Later citations from the same page
//! may leave out its name: `facts 6.5`.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use walkdir::WalkDir;

/// The path, relative to the package, and the text of each Rust and Markdown file below `directory`.
fn files(directory: &str) -> Vec<(String, String)> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));

    let mut files = Vec::new();
    for entry in WalkDir::new(root.join(directory)) {
        let entry = entry.unwrap();
        if entry.path().extension().is_some_and(|extension| extension == "rs" || extension == "md")
        {
            let path = entry.path().strip_prefix(root).unwrap().to_str().unwrap();
            files.push((path.replace('\\', "/"), fs::read_to_string(entry.path()).unwrap()));
        }
    }

    files
}

/// The numbers of the headings and items on the pages of `docs/contributing/facts`, in the form of [`citations`].
fn facts() -> BTreeSet<String> {
    let page_facts = |(path, text): (String, String)| -> Vec<String> {
        let name = path.trim_start_matches("docs/contributing/").trim_end_matches(".md");
        let numbers = text.lines().filter_map(number_of_line);
        numbers.map(|number| format!("{name} {number}")).collect()
    };
    files("docs/contributing/facts").into_iter().flat_map(page_facts).collect()
}

/// The number of a heading (`## 6. Title`) or an item (`- **6.4** Text`).
fn number_of_line(line: &str) -> Option<&str> {
    let marked = if line.starts_with('#') {
        line.trim_start_matches('#')
    } else {
        line.trim_start().strip_prefix("- **")?
    };

    number(marked.trim_start().split([' ', '*']).next()?)
}

/// The facts that a source file cites, by page and number.
fn citations(text: &str) -> Vec<String> {
    let words = text.split(|c: char| c.is_whitespace() || "()`\",;".contains(c));
    let words = words.filter(|word| !word.is_empty() && !word.starts_with("//"));

    let mut page = "facts";
    let mut is_citation = false;
    let mut found = Vec::new();
    for word in words {
        if word == "facts" || word.starts_with("facts/") {
            page = if word == "facts" { page } else { word };
            is_citation = true;
        } else if is_citation && let Some(number) = number(word) {
            found.push(format!("{page} {number}"));
        } else {
            is_citation = is_citation && word == "to";
        }
    }

    found
}

/// A number such as `6.4`, without the period that ends a sentence.
fn number(word: &str) -> Option<&str> {
    let word = word.trim_end_matches('.');
    let is_digits = |part: &str| !part.is_empty() && part.bytes().all(|b| b.is_ascii_digit());
    word.split('.').all(is_digits).then_some(word)
}

#[test]
fn every_cited_fact_exists() {
    let facts = facts();
    for (path, text) in ["src", "tests/it", "tests/support", "examples", "benches", "docs"]
        .into_iter()
        .flat_map(files)
    {
        let mut missing = citations(&text);
        missing.retain(|fact| !facts.contains(fact));
        assert!(missing.is_empty(), "{path} cites {missing:?}");
    }
}

#[test]
fn citations_are_found_across_lines_and_without_the_page() {
    let text = "//! Rules (facts/providers 6.1 to\n//! 6.5, 9.4).\n/// See facts\n    /// 6.4.\nlet facts = 7;";
    let expected = ["6.1", "6.5", "9.4", "6.4"].map(|number| format!("facts/providers {number}"));
    assert_eq!(citations(text), expected);
}
