//! Moves the contents of one mirror to another, directly or through a file (`docs/guides/air-gap.md`).
//!
//! - `copy` and `air_gap` have the commands.
//! - `stored` finds the packages that a mirror has, and `receipt` lists them.
//! - `export` writes the packages that a receipt lacks to a file, whose format is in `export_file`.
//! - `import` verifies such a file, or another mirror, and adds it. `spellings` has the addresses
//!   that it could confuse.
//! - `filter` and `unpacked` decide which packages are transferred. What they change at the
//!   destination is a rule of the catalog, in `catalog/transfer.rs`.
//! - `diff` finds the packages that the source serves and the destination does not.

mod air_gap;
mod copy;
mod diff;
mod export;
mod export_file;
mod filter;
mod import;
mod receipt;
mod spellings;
mod stored;
mod unpacked;

pub use air_gap::{
    DigestCheck, ExportReport, ExportRequest, ImportRequest, ReceiptReport, ReceiptRequest, export,
    import, receipt,
};
pub use copy::{CopyRequest, copy};
pub(crate) use filter::CopyFilter;
pub use receipt::Receipt;
