//! Locks between processes: `file` among runs of this program, and `fcntl` with the tools.

pub(super) mod fcntl;
pub(super) mod file;
