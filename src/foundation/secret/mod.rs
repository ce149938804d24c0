//! Keeps secrets out of messages and logs (promise 5).
//!
//! [`Secret`] and [`RedactedUrl`] print a mask, so that a log line or an error cannot leak a secret
//! by accident. `redact` masks passwords and signed queries in any text. `known` masks secrets that
//! only their value identifies. `path_token` finds possible ones in the path of a URL, and
//! `malformed` in an address with a typo.

mod known;
mod malformed;
mod path_token;
mod redact;
mod redacted_url;
mod sanitize;
mod value;

pub use known::{
    excerpt, redact_known_secrets, register_address, register_path_tokens, sent_path_tokens,
};
pub use path_token::redact_signatures;
pub(crate) use redact::is_unmasked_in_quotes;
pub use redact::{Redacted, may_have_secrets, redact, redact_url, without_credentials};
pub use redacted_url::RedactedUrl;
pub use sanitize::{is_deceptive, sanitize_server_text};
pub use value::{Secret, looks_like_token, redact_ranges};
