//! Applies `deny`, `allow` and `deprecate` blocks to the packages in a mirror.
//!
//! A mirror stores the blocks of a file that the user has named ([`crate::RecordedRules`]). The
//! statuses in its catalogs follow from them, so clients and index files need no rules.
//!
//! - `subject` finds the block that matches an entry or a tag.
//! - `derive` has the one function from blocks to statuses, which every write of a catalog passes.
//! - `refusal` says which versions a mirror does not take or give.
//! - `applier` records a file's blocks, and updates the catalogs that they affect.
//! - `unrecorded` warns about the blocks that were not recorded, or that match nothing.

mod applier;
mod derive;
mod refusal;
mod subject;
#[cfg(test)]
mod tests;
mod unrecorded;

pub(crate) use applier::{PolicyApplier, skipped_entry};
pub use derive::MirrorRules;
pub(crate) use derive::outcome;
pub(crate) use refusal::{
    HEAD, check_addition, check_denied, denied_in_mirror, denied_tag, has_status, refused_releases,
    short_name, stored_denial, tag_denial,
};
pub use subject::Subject;
pub(crate) use unrecorded::{record_rules_hint, warn_about_typos, warn_about_unrecorded_rules};
