//! What `deny`, `allow` and `deprecate` blocks mean for the packages in a mirror. No I/O.
//!
//! A mirror stores the blocks of a file that the user has named. The statuses in its catalogs follow
//! from them, so index files need no rules.
//!
//! - `subject` finds the block that matches an entry or a tag.
//! - `list` and `recorded` are the stored blocks, and how they change.
//! - `derive` has the one function from blocks to statuses, which every write of a catalog passes.
//! - `refusal` says which versions a mirror does not take or give.

mod derive;
mod list;
mod recorded;
mod refusal;
mod subject;
#[cfg(test)]
mod tests;

pub use derive::MirrorRules;
pub(crate) use derive::{outcome, record_skipped};
pub(crate) use recorded::MAX_RULES_LEN;
pub use recorded::RecordedRules;
pub(crate) use refusal::{HEAD, check_addition, check_denied, refused_releases};
pub use subject::Subject;
