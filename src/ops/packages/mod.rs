//! Provider packages for all commands: selects versions, then obtains and verifies many packages at
//! once.

pub(super) mod ahead;
pub(super) mod cached;
pub(super) mod failure;
pub(super) mod fetch;
pub(super) mod obtain;
pub(super) mod pipeline;
pub(super) mod prior;
pub(super) mod proved_mirror;
pub(super) mod seen_signers;
pub(super) mod selection;
pub(super) mod signature_demand;
