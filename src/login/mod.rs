//! Logs in to a host with OAuth, a password or a token, and logs out.

mod authorization_code;
mod callback;
mod confirm_hosts;
mod confirmed_hosts;
mod dialog;
mod flow;
mod logout;
mod method;
pub mod oauth;
mod open_browser;
mod status;
mod token;

pub(crate) use authorization_code::BrowserMode;
pub(crate) use dialog::LoginDialog;
pub(crate) use flow::{LoginContext, LoginOutcome, LoginRequest, TokenSource, log_in};
pub(crate) use logout::{LogoutOutcome, log_out};
pub(crate) use oauth::sanitize_server_text;
pub use oauth::{
    AuthorizationRequest, Callback, OAuthState, PkceVerifier, TokenResponse, TokenResponseError,
    authorization_code_form, encode_random_bytes, password_form, redirect_uri,
};
pub(crate) use status::{HostStatus, auth_status, auth_token};
