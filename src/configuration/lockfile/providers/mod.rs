//! The text of the dependency lock file, `.terraform.lock.hcl` (facts/providers 5).
//!
//! Reading accepts what the tools accept and lists every problem with its location. Writing
//! produces exactly the bytes that the tool would write, and keeps the blocks of other releases.
//! This module does not access files.

mod locks;
mod read;
mod render;

pub use locks::{LOCK_FILE_NAME, ProviderLock, ProviderLocks, UnknownLockBlocks};
pub use read::NonCanonicalConstraints;
pub(crate) use render::HclString;
pub(super) use render::is_header;
pub use render::parse_header_tool;
