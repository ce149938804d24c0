//! The document that `--json` prints. `envelope` has the top level; `cli::manual` describes the
//! fields for users.

mod cyclonedx;
mod envelope;

pub(crate) use cyclonedx::SbomReport;
pub(crate) use envelope::Envelope;
