//! The commands in the pages that no test runs.

use super::page::{AIR_GAP, CI, README};

/// The page, the first line of the command, and the reason. An entry that matches nothing fails.
pub(super) const SKIPPED: &[(&str, &str, &str)] = &[
    (README, "cargo install --locked --path .", "builds the program"),
    (README, "cargo run --example demo", "builds the program"),
    (README, "cargo test", "runs this test"),
    (README, "provender login registry.example.com", "needs a browser"),
    (CI, "- id: terraform_providers_lock", "configures a script of pre-commit-terraform"),
    (AIR_GAP, "provender exec", "is only the name of a command"),
    (AIR_GAP, "rustup target add x86_64-unknown-linux-musl", "needs the internet"),
    (
        AIR_GAP,
        "cargo build --locked --profile dist --target x86_64-unknown-linux-musl",
        "builds the program",
    ),
];
