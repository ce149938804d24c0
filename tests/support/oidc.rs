//! An in-process OIDC issuer that signs in one user without asking. It ignores PKCE, as some do.

use std::collections::BTreeMap;
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use parking_lot::Mutex;
use serde_json::{Value, json};
use url::{Url, form_urlencoded};

use super::context::TestContext;
use super::oauth::parse_form;
use super::reply::Reply;
use super::request::Request;
use super::server::{TestServer, Transport};

/// The id of the server at the issuer.
pub const OIDC_CLIENT_ID: &str = "registry";
/// The client secret. It has characters that need escaping.
pub const CLIENT_SECRET: &str = "client+secret/0123456789";
/// The signing secret that [`configure_sign_in`] sets.
pub const SIGNING_SECRET: &str = "signing-secret-0123456789-0123456789";
/// The path of the issuer's metadata.
pub const METADATA_PATH: &str = "/.well-known/openid-configuration";

const ACCESS_TOKEN: &str = "access-token-of-the-issuer";

type Form = BTreeMap<String, String>;

/// The issuer. Its user is `ada@example.test`, whose group `platform` is only at `/userinfo`.
pub struct TestIssuer {
    /// For replacing routes and reading requests.
    pub server: TestServer,
    state: Arc<Mutex<IssuerState>>,
}

#[derive(Default)]
struct IssuerState {
    url: String,
    /// The authorization requests whose code is unused.
    codes: BTreeMap<String, Form>,
    changed_claim: Option<(String, Value)>,
}

/// Makes `serve` sign in the group `platform` of the issuer at `url`.
pub fn configure_sign_in(cx: &mut TestContext, url: &str) {
    for (name, value) in [
        ("OIDC_ISSUER", url),
        ("OIDC_CLIENT_ID", OIDC_CLIENT_ID),
        ("OIDC_CLIENT_SECRET", CLIENT_SECRET),
        ("OIDC_CLAIM", "groups=admins,groups=platform"),
        ("SIGNING_SECRET", SIGNING_SECRET),
    ] {
        cx.env(format!("PROVENDER_SERVE_{name}"), value);
    }
}

impl TestIssuer {
    /// Starts an issuer for the servers of `cx`.
    pub fn start(cx: &mut TestContext) -> Self {
        let server = TestServer::builder().transport(Transport::Plain).start();
        let url = server.base_url();
        configure_sign_in(cx, &url);

        let state = Arc::new(Mutex::new(IssuerState { url, ..IssuerState::default() }));
        let shared = Arc::clone(&state);
        server.route_fn("/authorize", move |request| shared.lock().authorize(request));
        let shared = Arc::clone(&state);
        server.route_fn("POST /token", move |request| shared.lock().token(request));

        let issuer = Self { server, state };
        issuer.server.route(METADATA_PATH, Reply::json(&issuer.metadata()));
        issuer.set_userinfo("1", "platform");
        issuer
    }

    /// The usual document at [`METADATA_PATH`].
    pub fn metadata(&self) -> Value {
        json!({
            "issuer": self.server.base_url(),
            "authorization_endpoint": self.server.url("/authorize"),
            "token_endpoint": self.server.url("/token"),
            "userinfo_endpoint": self.server.url("/userinfo"),
            "scopes_supported": ["openid", "offline_access", "email", "groups"],
        })
    }

    /// Changes the response of `/userinfo`. ID tokens have the subject `1`.
    pub fn set_userinfo(&self, subject: &str, group: &str) {
        let claims = json!({
            "sub": subject, "groups": [group], "email": "ada@example.test", "email_verified": true,
        });
        let login = format!("Bearer {ACCESS_TOKEN}");

        self.server.route_fn("/userinfo", move |request| {
            let has_token = request.header("authorization") == Some(login.as_str());
            if has_token { Reply::json(&claims) } else { Reply::status(401) }
        });
    }

    /// Makes ID tokens differ from the usual one in this claim only.
    pub fn change_id_token(&self, claim: &str, value: Value) {
        self.state.lock().changed_claim = Some((claim.to_owned(), value));
    }
}

impl IssuerState {
    fn authorize(&mut self, request: &Request) -> Reply {
        let query = parse_form(request.target.split_once('?').unwrap_or_default().1.as_bytes());
        let code = format!("issuer-code-{}", request.number);

        let parameters = [("code", &code), ("state", &query["state"])];
        let url = Url::parse_with_params(&query["redirect_uri"], parameters).expect("it is a URL");
        self.codes.insert(code, query);
        Reply::redirect(url.as_str())
    }

    fn token(&mut self, request: &Request) -> Reply {
        let refuse = |error: &str| Reply::json(&json!({ "error": error })).with_status(400);
        let form = parse_form(&request.body);

        let secret: String = form_urlencoded::byte_serialize(CLIENT_SECRET.as_bytes()).collect();
        let login = format!("Basic {}", STANDARD.encode(format!("{OIDC_CLIENT_ID}:{secret}")));
        let is_in_header = request.header("authorization") == Some(login.as_str());
        let is_in_form = form.get("client_secret").is_some_and(|secret| secret == CLIENT_SECRET);
        if is_in_header == is_in_form {
            return refuse("invalid_client");
        }

        let query = self.codes.remove(&form["code"]);
        let Some(query) = query.filter(|query| query["redirect_uri"] == form["redirect_uri"])
        else {
            return refuse("invalid_grant");
        };

        let mut claims = json!({
            "iss": self.url, "aud": [OIDC_CLIENT_ID], "sub": "1", "exp": u32::MAX, "nonce": query["nonce"],
        });
        if let Some((name, value)) = &self.changed_claim {
            claims[name] = value.clone();
        }

        let parts = [r#"{"alg":"RS256"}"#, &claims.to_string(), "signature"];
        let id_token = parts.map(|part| URL_SAFE_NO_PAD.encode(part)).join(".");
        Reply::json(&json!({ "id_token": id_token, "access_token": ACCESS_TOKEN }))
    }
}
