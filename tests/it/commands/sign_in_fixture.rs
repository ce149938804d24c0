//! A mirror with an issuer, and the steps of a login as a tool or a browser takes them.

use provender_protocols::login::PkceVerifier;
use serde_json::Value;
use url::{Position, Url};

use super::fixture::Fixture;
use super::serve::{NET, mirror_to};
use crate::support::oauth::redirect_target;
use crate::support::oidc::TestIssuer;
use crate::support::serve::{MirrorServer, RawResponse};

pub(super) const VERIFIER: &str = "verifier-0123456789-0123456789-0123456789-0123456789";
/// The tool's redirect URL. No test connects to it.
pub(super) const TOOL_URL: &str = "http://localhost:10000/login";

/// A mirror with version 1.0.0 of [`NET`], whose servers use the issuer.
pub(super) fn setup() -> (Fixture, TestIssuer) {
    let mut fixture = Fixture::standard();
    mirror_to(&fixture, "mirror", &format!("{NET}@1.0.0"));

    let issuer = TestIssuer::start(&mut fixture.cx);
    (fixture, issuer)
}

pub(super) fn start(fixture: &Fixture, options: &[&str]) -> MirrorServer {
    MirrorServer::from_command(fixture.cx.command([&["serve", "mirror"], options].concat()))
}

pub(super) fn get(server: &MirrorServer, path: &str, token: &str) -> RawResponse {
    server.send(&format!("GET /{path}"), &[&format!("Authorization: Bearer {token}")])
}

/// Requests `url` from `server`, whichever host it names.
pub(super) fn open(server: &MirrorServer, url: &str, headers: &[&str]) -> RawResponse {
    server.send(&format!("GET {}", &Url::parse(url).unwrap()[Position::BeforePath..]), headers)
}

pub(super) fn location(response: &RawResponse) -> String {
    response.header("location").expect(&response.head).to_owned()
}

pub(super) fn parameter(url: &str, name: &str) -> String {
    let url = Url::parse(url).unwrap();
    url.query_pairs().find(|(key, _)| key == name).unwrap().1.into_owned()
}

pub(super) fn field(response: &RawResponse, name: &str) -> String {
    let document: Value = serde_json::from_slice(&response.body).expect(&response.head);
    document[name].as_str().unwrap_or_else(|| panic!("no `{name}` in {document}")).to_owned()
}

/// The header that sends the first cookie of `response` back.
pub(super) fn cookie(response: &RawResponse) -> String {
    let cookie = response.header("set-cookie").unwrap();
    format!("Cookie: other=ü; {}", cookie.split(';').next().unwrap())
}

/// The path of the page that a tool opens.
pub(super) fn authorize_path() -> String {
    let challenge = PkceVerifier::parse(VERIFIER).unwrap().challenge();
    format!(
        "-/login/authorize?code_challenge={challenge}&code_challenge_method=S256\
         &redirect_uri={TOOL_URL}&response_type=code&state=a%26b"
    )
}

/// The callback to which the issuer redirects a tool's login.
pub(super) fn begin_login(server: &MirrorServer) -> String {
    redirect_target(&location(&server.get(&authorize_path())))
}

/// The code that `callback` sends to the tool.
pub(super) fn receive_code(server: &MirrorServer, callback: &str) -> String {
    let url = location(&open(server, callback, &[]));
    assert!(url.starts_with(&format!("{TOOL_URL}?")), "{url}");
    assert_eq!(parameter(&url, "state"), "a&b");

    parameter(&url, "code")
}

pub(super) fn redeem(server: &MirrorServer, code: &str, verifier: &str) -> RawResponse {
    let form = format!(
        "grant_type=authorization_code&code={code}&code_verifier={verifier}&redirect_uri={TOOL_URL}"
    );
    RawResponse::read(server.begin("POST /-/login/token", &[], form.as_bytes()))
}

/// The response of the token endpoint to a whole login.
pub(super) fn try_login(server: &MirrorServer) -> RawResponse {
    redeem(server, &receive_code(server, &begin_login(server)), VERIFIER)
}

pub(super) fn log_in(server: &MirrorServer) -> String {
    field(&try_login(server), "access_token")
}

/// The response of the callback to a browser that has opened `start_url`.
pub(super) fn browser_login(server: &MirrorServer, start_url: &str) -> RawResponse {
    let started = open(server, start_url, &[]);
    open(server, &redirect_target(&location(&started)), &[&cookie(&started)])
}
