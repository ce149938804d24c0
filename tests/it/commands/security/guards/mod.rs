//! The four rules of "What a mirror guards" in `SECURITY.md`, which belong to promises 3 and 9.
//!
//! `generated` draws sequences of forged catalogs. The other files have one test for each known
//! fault, with the honest use that is closest to it.

mod generated;
mod host_names;
mod modules;
mod providers;
mod repositories;

use std::path::PathBuf;

use provender_test_support::fixtures::forged::{CatalogName, Record};
use provender_test_support::fixtures::publish::{publisher_context, run_words};
use provender_test_support::{Outcome, TestContext, tree};
use serde_json::Value;

/// The mirror `ours`, with the one catalog that a test is about.
struct Destination {
    cx: TestContext,
    name: CatalogName,
}

impl Destination {
    /// A mirror that starts with these records.
    fn new(name: CatalogName, records: &[Record]) -> Self {
        let mut cx = publisher_context();
        // A forged bundle is only a text. Without git, the rules of the catalog have to hold alone.
        if matches!(name, CatalogName::Repository(_)) {
            cx.env("PATH", "");
        }

        let destination = Self { cx, name };
        destination.name.write(&destination.dir(), records);
        destination
    }

    fn dir(&self) -> PathBuf {
        self.cx.work_dir().join("ours")
    }

    fn run(&self, line: &str) -> Outcome {
        run_words(&self.cx, line)
    }

    /// Copies from a source that has only these records, under the same name.
    fn copy(&self, records: &[Record]) -> Outcome {
        self.copy_with(records, "")
    }

    fn copy_with(&self, records: &[Record], options: &str) -> Outcome {
        let source = self.cx.work_dir().join("source");
        tree::remove_path(&source);
        self.name.write(&source, records);

        self.run(&format!("mirror copy --from source --to ours {options}"))
    }

    fn catalog(&self) -> Value {
        self.name.read(&self.dir())
    }

    fn packages(&self) -> Vec<(String, String)> {
        self.name.packages(&self.dir())
    }
}
