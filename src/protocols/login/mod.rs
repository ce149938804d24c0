//! Logs in to a host with OAuth, a password or a pasted token, and logs out (facts/login 2, 5).
//!
//! - `flow` has `log_in`, and `auth` has `logout` and the commands of `auth`.
//! - `dialog` talks to the user, and `outcome` has the results.
//! - `method`: selects the login method from the host's services.
//! - `authorization_code`: the login in the browser; `callback` is its local server.
//! - `token`: pasted tokens and the password grant.
//! - `oauth`: the protocol messages, the state and the PKCE verifier.
//! - `confirm_hosts`: asks before a login uses another host.
//!
//! The `credentials` module stores the token, and renews it.
//!
//! Specifications:
//!
//! - <https://developer.hashicorp.com/terraform/internals/login-protocol>
//! - <https://www.rfc-editor.org/rfc/rfc6749>
//! - <https://www.rfc-editor.org/rfc/rfc7636>

mod auth;
mod auth_session;
mod authorization_code;
mod callback;
mod confirm_hosts;
mod dialog;
mod flow;
mod method;
pub mod oauth;
mod open_browser;
mod outcome;
mod token;

pub use auth::{AuthStatus, InstalledHelper, auth_status, auth_token, install_as_helper, log_out};
pub use auth_session::AuthSession;
pub use dialog::{BrowserMode, LoginDialog};
pub use flow::{LoginRequest, TokenSource, log_in};
pub use oauth::{
    AuthorizationRequest, Callback, OAuthState, PkceVerifier, TokenResponse, TokenResponseError,
    authorization_code_form, encode_random_bytes, password_form, redirect_uri,
};
pub use outcome::{HostStatus, LoginOutcome, LoginRenewal, LogoutOutcome};
