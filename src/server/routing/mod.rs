//! Takes a request to its handler.
//!
//! `routes` lists all requests. `pipeline` parses one into a `request`, checks its access, and
//! calls the handler.

pub(super) mod pipeline;
pub(super) mod request;
pub(super) mod routes;
