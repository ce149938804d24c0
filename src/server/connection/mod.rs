//! Connections: the `listener` accepts them, with `tls` and a `write_timeout`.

pub(super) mod listener;
pub(super) mod tls;
mod write_timeout;
