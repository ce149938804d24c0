//! The messages of an OAuth 2.0 login as values: requests, callback and responses, without I/O
//! (facts/login 2).
mod authorization;
mod callback;
mod pkce;
mod server_text;
mod token_request;
mod token_response;

pub use authorization::{AuthorizationRequest, CALLBACK_PATH, redirect_uri};
pub use callback::{Callback, CallbackError, OAuthState, parse_pasted_callback};
pub use pkce::{PkceVerifier, PkceVerifierError, encode_random_bytes};
pub use server_text::{OAuthErrorResponse, sanitize_server_text};
pub use token_request::{authorization_code_form, password_form};
pub use token_response::{TokenResponse, TokenResponseError};
