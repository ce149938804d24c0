//! The document that `--json` prints. `envelope` has the top level; `cli::manual` describes the
//! fields for users.

mod cyclonedx;
mod envelope;

pub(super) use envelope::Envelope;
