//! What the operator sees of a running server.
//!
//! `metrics` measures every request, also for the `access_log`. `notices` logs and keeps the problems
//! with packages, each with its remedy. `damage` finds those of stored files.

pub(super) mod access_log;
pub(super) mod damage;
pub(super) mod metrics;
pub(super) mod notices;
pub(super) mod readiness;
