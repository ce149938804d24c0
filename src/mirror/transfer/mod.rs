//! Moves the contents of one mirror to another, directly or through a file (`docs/guides/air-gap.md`).
//!
//! - `commands` has the steps of each command.
//! - `source` has the packages that a mirror can give, and `receipt` lists those that it has.
//! - `export` writes the packages that a receipt lacks to a file, whose format is in `export_file`.
//! - `import` verifies such a file, or another mirror, and adds it. What that changes at the destination
//!   is a rule of the catalog: [`crate::catalog::transfer`].

pub(super) mod commands;
mod export;
mod export_file;
mod import;
mod receipt;
mod source;

pub use receipt::Receipt;
