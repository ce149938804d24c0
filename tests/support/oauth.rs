//! An in-process OAuth authorization server that checks PKCE, and a fake browser for it.

use std::collections::BTreeMap;
use std::fs;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use url::{Url, form_urlencoded};

use super::context::TestContext;
use super::registry::paths;
use super::reply::Reply;
use super::request::Request;
use super::server::{TestServer, Transport};

/// The client id that hosts announce.
pub const CLIENT_ID: &str = "provender tests/1";

/// The path of the token endpoint on the host itself.
pub const TOKEN_PATH: &str = "/oauth/token";

/// What a host announces about its logins.
#[derive(Debug, Clone, Copy)]
pub struct OAuthClient {
    pub id: &'static str,
    pub scopes: &'static [&'static str],
    /// A parameter in the address of the login page.
    pub tenant: Option<&'static str>,
}

/// Values that need escapes.
impl Default for OAuthClient {
    fn default() -> Self {
        Self { id: CLIENT_ID, scopes: &["one", "two"], tenant: Some("a b") }
    }
}

/// The server's configuration, and the requests that it has seen.
#[derive(Debug, Default)]
struct OAuthState {
    client: OAuthClient,
    /// Challenge and redirect URI by code.
    codes: BTreeMap<String, (String, String)>,
    token_response: Value,
    error_code: Option<String>,
    account: Option<(String, String)>,
    issued: usize,
}

/// An authorization server. Its login page is on plain loopback HTTP, and its token endpoint is on
/// the host.
pub struct OAuthServer {
    page: TestServer,
    oauth: Arc<Mutex<OAuthState>>,
}

impl OAuthServer {
    /// A server that issues only `token`.
    pub fn new(token: &str) -> Self {
        Self::for_client(token, OAuthClient::default())
    }

    /// Like [`Self::new`], with other values for logins.
    pub fn for_client(token: &str, client: OAuthClient) -> Self {
        let oauth = Arc::new(Mutex::new(OAuthState {
            client,
            token_response: json!({ "access_token": token, "token_type": "bearer" }),
            ..OAuthState::default()
        }));

        let page = TestServer::builder().transport(Transport::Plain).start();
        let shared = Arc::clone(&oauth);
        page.route_fn("/authz", move |request| authorize(&mut lock_oauth_state(&shared), request));
        Self { page, oauth }
    }

    /// Adds fields to the responses of the token endpoint.
    pub fn extend_token_response(&self, fields: &Value) {
        let mut oauth = lock_oauth_state(&self.oauth);
        for (name, value) in fields.as_object().expect("members of an object") {
            oauth.token_response[name] = value.clone();
        }
    }

    /// Refuses logins with this error.
    pub fn reject_logins(&self, error: &str) {
        lock_oauth_state(&self.oauth).error_code = Some(error.to_owned());
    }

    /// Gives the token for this user name and password, too.
    pub fn add_account(&self, username: &str, password: &str) {
        lock_oauth_state(&self.oauth).account = Some((username.to_owned(), password.to_owned()));
    }

    /// The value of `login.v1`.
    pub fn login_service(&self) -> Value {
        let client = lock_oauth_state(&self.oauth).client;
        let query = client.tenant.map(|tenant| format!("?tenant={}", tenant.replace(' ', "%20")));

        json!({
            "client": client.id,
            "authz": self.page.url("/authz") + &query.unwrap_or_default(),
            "token": TOKEN_PATH,
            "scopes": client.scopes,
        })
    }

    /// Records that the user has confirmed this server's page for logins to `host`.
    pub fn confirm_origins(&self, host: &TestServer, cx: &TestContext) {
        let page = self.page.url("");
        let origins = json!({
            "login page": page.trim_end_matches('/'),
            "token endpoint": host.url("").trim_end_matches('/'),
        });
        let record = json!({ host.host(): origins });

        let dir = cx.data_dir();
        fs::create_dir_all(&dir).expect("the temporary directory can be filled");
        fs::write(dir.join("login-hosts.json"), record.to_string())
            .expect("the temporary directory can be filled");
    }

    /// Announces the login service beside `services` at `host`, and serves its token endpoint.
    pub fn serve_at(&self, host: &TestServer, services: &Value) {
        let mut document = services.clone();
        document["login.v1"] = self.login_service();
        host.route(paths::DISCOVERY, Reply::json(&document));

        let oauth = Arc::clone(&self.oauth);
        host.route_fn(&format!("POST {TOKEN_PATH}"), move |request| {
            token(&mut lock_oauth_state(&oauth), request)
        });
    }
}

fn lock_oauth_state(oauth: &Mutex<OAuthState>) -> MutexGuard<'_, OAuthState> {
    oauth.lock().unwrap_or_else(PoisonError::into_inner)
}

pub fn parse_form(text: &[u8]) -> BTreeMap<String, String> {
    form_urlencoded::parse(text).into_owned().collect()
}

/// The authorization endpoint. Checks that all required parameters are present.
fn authorize(oauth: &mut OAuthState, request: &Request) -> Reply {
    let query = request.target.split_once('?').map_or("", |(_, query)| query);
    let params = parse_form(query.as_bytes());

    let expected = [
        ("tenant", oauth.client.tenant.unwrap_or_default()),
        ("client_id", oauth.client.id),
        ("code_challenge_method", "S256"),
        ("response_type", "code"),
        ("scope", &oauth.client.scopes.join(" ")),
    ];
    let has_expected_params =
        expected.iter().all(|(name, value)| params.get(*name).map_or("", String::as_str) == *value);
    // 32 bytes are 43 characters in base64url.
    let has_32_bytes = |name: &str| params.get(name).is_some_and(|value| value.len() == 43);
    let uri = params.get("redirect_uri").cloned().unwrap_or_default();
    let is_local = uri.starts_with("http://localhost:") && uri.ends_with("/login");
    if !has_expected_params
        || !is_local
        || !has_32_bytes("state")
        || !has_32_bytes("code_challenge")
    {
        return Reply::status(400);
    }

    let state = &params["state"];
    if let Some(error) = &oauth.error_code {
        return Reply::redirect(&format!(
            "{uri}?state={state}&error={error}&error_description=not+today%1B%5B2J"
        ));
    }

    oauth.issued += 1;
    let code = format!("code+/{}", oauth.issued);
    let challenge = params["code_challenge"].clone();
    oauth.codes.insert(code.clone(), (challenge, uri.clone()));

    let code: String = form_urlencoded::byte_serialize(code.as_bytes()).collect();
    Reply::redirect(&format!("{uri}?state={state}&code={code}"))
}

/// The token endpoint: a code is good once, and only with the verifier of its challenge.
fn token(oauth: &mut OAuthState, request: &Request) -> Reply {
    let params = parse_form(&request.body);
    let get = |name: &str| params.get(name).cloned().unwrap_or_default();

    let is_valid = match get("grant_type").as_str() {
        "authorization_code" => {
            let issued = oauth.codes.remove(&get("code"));
            let challenge = URL_SAFE_NO_PAD.encode(Sha256::digest(get("code_verifier")));
            issued == Some((challenge, get("redirect_uri")))
        }
        "password" => {
            let account = (get("username"), get("password"));
            get("scope") == "one two" && oauth.account.as_ref() == Some(&account)
        }
        _ => false,
    };

    let has_no_authorization = request.header("authorization").is_none();
    if get("client_id") == oauth.client.id && is_valid && has_no_authorization {
        return Reply::json(&oauth.token_response);
    }

    Reply::json(&json!({ "error": "invalid_grant" })).with_status(400)
}

/// Opens a page like a browser: follows redirects, and returns the last response with its head.
pub fn browse(url: &str) -> String {
    let mut url: Url = url.parse().expect("a URL to open");
    loop {
        let response = get(&url);
        match find_location(&response) {
            Some(location) => url = url.join(location).expect("a URL to follow"),
            None => return response,
        }
    }
}

/// Where the authorization page sends a browser.
pub fn redirect_target(url: &str) -> String {
    let response = get(&url.parse().expect("a URL to open"));
    let location = find_location(&response).unwrap_or_else(|| panic!("no redirect\n{response}"));
    location.to_owned()
}

fn find_location(response: &str) -> Option<&str> {
    const PREFIX: &str = "location: ";

    let line = response.lines().find(|line| line.to_ascii_lowercase().starts_with(PREFIX))?;
    Some(&line[PREFIX.len()..])
}

fn get(url: &Url) -> String {
    let host = url.host_str().expect("a host");
    let port = url.port().expect("a port");
    let target = &url[url::Position::BeforePath..url::Position::AfterQuery];

    let mut stream = TcpStream::connect((host, port)).expect("somebody listens");
    write!(stream, "GET {target} HTTP/1.1\r\nHost: {host}:{port}\r\nConnection: close\r\n\r\n")
        .expect("the request is read");

    let mut response = Vec::new();
    // A browser keeps what it has received if the connection breaks.
    let _until_error = stream.read_to_end(&mut response);
    String::from_utf8_lossy(&response).into_owned()
}
