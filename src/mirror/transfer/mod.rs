//! Moves the contents of one mirror to another, directly or through a file (`docs/air-gap.md`).
//!
//! - `receipt` describes what a mirror has.
//! - `export` writes what a receipt lacks to a file, whose format is in `export_file`.
//! - `import` verifies such a file, or another mirror, and adds it.
//! - `rules` decides which entries cross, and what they change.

mod export;
mod export_file;
mod import;
mod receipt;
mod rules;

pub(crate) use export::{Export, export};
pub(crate) use export_file::ExportFile;
pub(crate) use import::{CopyFilter, Importer};
pub use receipt::Receipt;
