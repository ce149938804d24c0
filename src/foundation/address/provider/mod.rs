//! Provider source addresses (`addr`), patterns that select them (`pattern`), and
//! `ADDRESS@CONSTRAINT` arguments (`request`).

mod addr;
mod error;
mod part;
mod pattern;
mod request;

pub use addr::{ProviderAddr, ProviderSource};
pub use error::ProviderAddrError;
pub use pattern::ProviderPattern;
pub(crate) use pattern::{PatternPart, ProviderPatternError, WILDCARD};
pub use request::ProviderRequest;
