//! What a mirror should have.

pub(crate) mod roots;
pub(crate) mod targets;
