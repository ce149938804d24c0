//! The local HTTP server that receives the browser's redirect.

mod listener;
mod result_page;
mod server;

pub(crate) use listener::CallbackListener;
pub(crate) use result_page::ResultPage;
pub(crate) use server::{CallbackServer, PendingCallback};
