//! The parts of a login in the browser: the listener for the callback, the result page, and the
//! browser itself (facts/login 2.2 to 2.5, 7.1).
//!
//! Hostile input: any web page in a browser can reach the listener.
//!
//! | attack | answer |
//! |---|---|
//! | another machine connects | the listener only uses loopback addresses |
//! | a page reaches the listener through its own host name (DNS rebinding) | `Host` must be a loopback name with the port |
//! | other paths and methods | 404 and 405; the listener keeps waiting |
//! | a forged or repeated callback | the state must match ([`Callback`](crate::document::oauth::Callback)), and only the first callback is accepted |
//! | slow, large or many requests | limits on the time and size of the request head, and on the number of connections |
//! | the page is framed, cached, or leaks its URL | CSP, `no-store`, `no-referrer` |
//! | text from a server in the page | escaped |
//! | a URL that starts another program than a browser | only http and https URLs are opened |
mod browser;
mod callback_server;
mod listener;
mod page;
mod random;

pub use browser::Browser;
pub use callback_server::{CallbackServer, PendingCallback};
pub use listener::{CallbackListener, ListenError};
pub use page::ResultPage;
pub use random::{RandomError, random_bytes};
