//! Provider source addresses (`addr`), patterns that select them (`pattern`), and
//! `ADDRESS@CONSTRAINT` arguments (`request`).

mod addr;
mod error;
mod part;
mod pattern;
mod request;

pub use addr::{ProviderAddr, ProviderSource};
pub use error::ProviderAddrError;
pub(crate) use pattern::{PatternPart, WILDCARD};
pub use pattern::{ProviderPattern, ProviderPatternError};
pub use request::ProviderRequest;
