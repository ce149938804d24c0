//! The local HTTP server that receives the browser's redirect. `listener` binds the port, `server`
//! validates requests, and `result_page` is the HTML response.

mod listener;
mod result_page;
mod server;

pub(crate) use listener::CallbackListener;
pub(crate) use result_page::ResultPage;
pub(crate) use server::{CallbackServer, PendingCallback};
