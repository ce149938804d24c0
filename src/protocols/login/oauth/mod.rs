//! The messages of an OAuth 2.0 login, in their order: `authorization` (with `pkce`), `callback`,
//! `token_request` and `token_response` (facts/login 2). Only `token_exchange` uses the network.

mod authorization;
mod callback;
mod error_response;
mod pkce;
mod random;
mod token_exchange;
mod token_request;
mod token_response;

pub(crate) use authorization::CALLBACK_PATH;
pub use authorization::{AuthorizationRequest, redirect_uri};
pub use callback::{Callback, OAuthState, parse_pasted_callback};
pub use error_response::OAuthErrorResponse;
pub use pkce::{PkceVerifier, encode_random_bytes};
pub use random::random_bytes;
pub(crate) use token_exchange::request_token;
pub use token_request::{authorization_code_form, password_form};
pub use token_response::{TokenResponse, TokenResponseError};
