//! Provider source addresses, and the patterns that select them.

mod addr;
mod error;
mod part;
mod pattern;
mod request;
mod source;

pub use addr::ProviderAddr;
pub use error::ProviderAddrError;
pub use pattern::ProviderPattern;
pub(crate) use pattern::{PatternPart, ProviderPatternError, WILDCARD};
pub use request::ProviderRequest;
pub use source::ProviderSource;
