//! Logs in to a host with OAuth, a password or a pasted token, and logs out (facts/login 2, 5).
//!
//! - `flow`, `logout`, `status`: the entry points `log_in`, `log_out` and `auth_status`.
//! - `helper`: `auth install-helper`. `json` has the JSON form of the results.
//! - `method`: selects the login method from the host's services.
//! - `authorization_code`: the login in the browser; `callback` is its local server.
//! - `token`: pasted tokens and the password grant.
//! - `oauth`: the protocol messages, the state and the PKCE verifier.
//! - `confirm_hosts`: asks before a login uses another host.
//!
//! The `credentials` module stores the token.
//!
//! Specifications:
//!
//! - <https://developer.hashicorp.com/terraform/internals/login-protocol>
//! - <https://www.rfc-editor.org/rfc/rfc6749>
//! - <https://www.rfc-editor.org/rfc/rfc7636>

mod auth_session;
mod authorization_code;
mod callback;
mod confirm_hosts;
mod confirmed_hosts;
mod dialog;
mod flow;
mod helper;
mod json;
mod logout;
mod method;
pub mod oauth;
mod open_browser;
mod status;
mod token;

pub use auth_session::AuthSession;
pub use authorization_code::BrowserMode;
pub use dialog::LoginDialog;
pub use flow::{LoginOutcome, LoginRequest, TokenSource, log_in};
pub use helper::{InstalledHelper, install_as_helper};
pub use logout::{LogoutOutcome, log_out};
pub use oauth::{
    AuthorizationRequest, Callback, OAuthState, PkceVerifier, TokenResponse, TokenResponseError,
    authorization_code_form, encode_random_bytes, password_form, redirect_uri,
};
pub use status::{AuthStatus, HostStatus, auth_status, auth_token};
