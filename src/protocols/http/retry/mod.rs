//! When a request is repeated: the `policy`, the count of `attempts`, and the `rate_limiter` of
//! each host.

pub(super) mod attempts;
pub(super) mod policy;
pub(super) mod rate_limiter;
