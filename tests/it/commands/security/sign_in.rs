//! Promises 5, 8 and 9 for sign-in: who gets a token, where it is sent, and what it permits.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use provender_test_support::Reply;
use provender_test_support::fixtures::names::{HOST, NET};
use provender_test_support::fixtures::served_mirror::{get_with_token, stored_token};
use provender_test_support::fixtures::sign_in::{
    TOOL_URL, VERIFIER, authorize_path, begin_login, browser_login, cookie, json_field,
    location_header, mirror_with_issuer, obtain_token, open_url, query_parameter, receive_code,
    redeem, serve_mirror, try_login,
};
use provender_test_support::oauth::redirect_target;
use provender_test_support::oidc::{METADATA_PATH, SIGNING_SECRET};
use provender_test_support::serve::{MirrorServer, RawResponse, TOKEN};
use ring::hmac;
use serde_json::json;

/// A token for reading, as a server with `secret` signs it.
fn forge(algorithm: &str, secret: &str, exp: u32) -> String {
    let sign = |key: &[u8], message: &str| {
        hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, key), message.as_bytes())
    };

    let header = json!({ "alg": algorithm });
    let claims = json!({ "aud": "provender:read", "sub": "eve", "exp": exp });
    let message = [header, claims].map(|part| URL_SAFE_NO_PAD.encode(part.to_string())).join(".");

    let scope = r#"logins with [["groups","admins"],["groups","platform"]]"#;
    let key = sign(sign(secret.as_bytes(), scope).as_ref(), "JSON Web Tokens");
    format!("{message}.{}", URL_SAFE_NO_PAD.encode(sign(key.as_ref(), &message)))
}

#[test]
fn each_token_works_only_for_its_purpose() {
    let (fixture, _issuer) = mirror_with_issuer();
    let server = serve_mirror(&fixture, &[]);

    let read = obtain_token(&server);
    let settings = get_with_token(&server, "settings/provender.tfrc", &read).text();
    let session = cookie(&browser_login(&server, &format!("{}-/login/start", server.url)));
    let callback = begin_login(&server);

    for (token, expected) in [
        (read.as_str(), [200, 200, 404, 401, 400, 400]),
        (stored_token(&settings, HOST), [401, 200, 401, 401, 400, 400]),
        (session.rsplit('=').next().unwrap(), [401, 401, 401, 200, 400, 400]),
        (&query_parameter(&callback, "state"), [401, 401, 401, 401, 303, 400]),
        (&receive_code(&server, &callback), [401, 401, 401, 401, 400, 200]),
    ] {
        let responses = [
            get_with_token(&server, "settings/gitconfig", token),
            get_with_token(&server, &format!("{NET}/versions"), token),
            get_with_token(&server, "other.example/acme/net/versions", token),
            server.send("GET /", &[&format!("{}={token}", session.rsplit_once('=').unwrap().0)]),
            server.get(&format!("-/login/callback?code=a&state={token}")),
            redeem(&server, token, VERIFIER),
        ];
        assert_eq!(responses.map(|response| response.status()), expected);
    }

    for path in ["settings/gitconfig", &format!("{NET}/versions")] {
        assert_eq!(server.send(&format!("GET /{path}"), &[&session]).status(), 401, "{path}");
    }
}

/// A hostile host can send the browser to the server. The client then sees whose code it has got.
#[test]
fn redirect_to_the_tool_names_the_server_as_its_issuer() {
    let (fixture, _issuer) = mirror_with_issuer();
    let server = serve_mirror(&fixture, &[]);

    let url = location_header(&open_url(&server, &begin_login(&server), &[]));

    assert_eq!(query_parameter(&url, "iss"), server.url);
}

#[test]
fn signed_in_user_cannot_publish() {
    let (fixture, _issuer) = mirror_with_issuer();
    fixture.cx.write("tokens", "publisher-0123456789 publish=acme # ada@example.test");
    let server = serve_mirror(&fixture, &["--token-file=tokens"]);

    let upload =
        format!("PUT /modules/_default/acme/vpc/aws/1.0.0/upload?host={}", server.address());
    let login = format!("Authorization: Bearer {}", obtain_token(&server));
    assert_eq!(server.send(&upload, &[&login]).status(), 403);
}

#[test]
fn forged_and_expired_tokens_are_refused() {
    let (fixture, _issuer) = mirror_with_issuer();
    let server = serve_mirror(&fixture, &[]);
    assert_eq!(
        get_with_token(&server, "metrics", &forge("HS256", SIGNING_SECRET, u32::MAX)).status(),
        200
    );

    for (algorithm, secret) in [("HS256", ""), ("none", SIGNING_SECRET), ("RS256", SIGNING_SECRET)]
    {
        let token = forge(algorithm, secret, u32::MAX);
        let unsigned = token.trim_end_matches(|c| c != '.');

        assert_eq!(get_with_token(&server, "metrics", &token).status(), 401, "{algorithm}");
        assert_eq!(get_with_token(&server, "metrics", unsigned).status(), 401, "{algorithm}");
    }

    let expired = get_with_token(&server, "metrics", &forge("HS256", SIGNING_SECRET, 1));
    assert!(expired.head.contains("401 your login has expired"), "{}", expired.head);
}

#[test]
fn new_secret_revokes_tokens_and_urls() {
    let (fixture, _issuer) = mirror_with_issuer();
    fixture.cx.write("secret", SIGNING_SECRET);
    let mut server = serve_mirror(&fixture, &["--signing-secret-file=secret"]);

    let token = obtain_token(&server);
    let metadata = format!("{NET}/1.0.0/download/linux/amd64");
    let url = json_field(&get_with_token(&server, &metadata, &token), "shasums_url");
    let statuses = |server: &MirrorServer| {
        [get_with_token(server, &metadata, &token).status(), open_url(server, &url, &[]).status()]
    };
    assert_eq!(statuses(&server), [200, 200]);

    for changed in [url.replace("user=", "user=AAAA"), url.replace("SUMS?", "SUMS.sig?")] {
        assert_eq!(open_url(&server, &changed, &[]).status(), 401, "{changed}");
    }

    fixture.cx.write("secret", format!("new-{SIGNING_SECRET}"));
    server.wait_for_stderr("reloaded");
    assert_eq!(statuses(&server), [401, 401]);
}

#[test]
fn invalid_secret_files_revoke_and_open_nothing() {
    const KEPT: &str = "kept-token-0123456789";

    let (fixture, _issuer) = mirror_with_issuer();
    fixture.cx.write("secret", SIGNING_SECRET);
    fixture.cx.write("tokens", format!("{TOKEN}\n{KEPT}\n"));
    let mut server =
        serve_mirror(&fixture, &["--signing-secret-file=secret", "--token-file=tokens"]);
    let login = obtain_token(&server);
    let statuses = |server: &MirrorServer| {
        [TOKEN, KEPT, &login, "unknown"]
            .map(|token| get_with_token(server, "metrics", token).status())
    };

    fixture.cx.write("tokens", format!("typo\n{KEPT}\n"));
    server.wait_for_stderr("kept only the tokens on valid lines");
    assert_eq!(statuses(&server), [401, 200, 200, 401]);

    fixture.cx.write("secret", "short");
    server.wait_for_stderr("revoked the old signing secret");
    assert_eq!(statuses(&server), [401, 200, 401, 401]);
}

#[test]
fn redirects_lead_only_to_the_tool_or_the_server() {
    let (fixture, _issuer) = mirror_with_issuer();
    let server = serve_mirror(&fixture, &[]);

    for (usual, changed) in [
        (TOOL_URL, "http://evil.example:10000/login"),
        (TOOL_URL, "http://localhost.evil.example:10000/login"),
        (TOOL_URL, "http://localhost:10000@evil.example:10000/login"),
        (TOOL_URL, "http://localhost:10000/login/../redirect"),
        ("S256", "plain"),
        ("code_challenge=", "other="),
    ] {
        let response = server.get(&authorize_path().replace(usual, changed));
        assert_eq!(response.status(), 400, "{changed}");
    }

    for next in ["https://evil.example", "//evil.example", "%5Cevil.example", "@evil.example%0D%0A"]
    {
        let finished = browser_login(&server, &format!("{}-/login/start?next={next}", server.url));
        assert!(location_header(&finished).starts_with(&server.url), "{next}");
    }
}

#[test]
fn code_works_once_and_only_for_its_client() {
    let (fixture, _issuer) = mirror_with_issuer();
    let server = serve_mirror(&fixture, &[]);

    let code = receive_code(&server, &begin_login(&server));
    let verifiers = [&VERIFIER.to_uppercase(), VERIFIER, VERIFIER];
    assert_eq!(
        verifiers.map(|verifier| redeem(&server, &code, verifier).status()),
        [400, 200, 400]
    );

    // Neither another browser nor a tool can use the stolen callback of a browser.
    let stolen = redirect_target(&location_header(&server.get("-/login/start")));
    assert_eq!(open_url(&server, &stolen, &[&cookie(&server.get("-/login/start"))]).status(), 403);

    let own = begin_login(&server);
    let injected = own.replace(&query_parameter(&own, "code"), &query_parameter(&stolen, "code"));
    let refused = redeem(&server, &receive_code(&server, &injected), VERIFIER);
    assert!(json_field(&refused, "error_description").contains("`nonce`"));

    let large = server.begin("POST /-/login/token", &[], &vec![b'a'; (64 << 10) + 1]);
    assert_eq!(RawResponse::read(large).status(), 413);
}

#[test]
fn claims_for_another_login_are_refused() {
    let (fixture, issuer) = mirror_with_issuer();
    let server = serve_mirror(&fixture, &[]);

    issuer.set_userinfo("2", "platform");
    assert_eq!(try_login(&server).status(), 400);

    issuer.set_userinfo("1", "platform");
    for (claim, value) in [
        ("iss", json!("https://evil.example")),
        ("aud", json!(["other"])),
        ("aud", json!(null)),
        ("azp", json!("other")),
        ("exp", json!(1)),
        ("exp", json!("never")),
        ("nonce", json!(null)),
        ("sub", json!("")),
    ] {
        issuer.change_id_token(claim, value);
        let reason = json_field(&try_login(&server), "error_description");
        assert!(reason.ends_with(&format!("wrong `{claim}`")), "{reason}");
    }
}

#[test]
fn metadata_must_name_the_issuer_and_encrypted_endpoints() {
    let (fixture, issuer) = mirror_with_issuer();

    for (name, warning) in [("issuer", "calls itself"), ("token_endpoint", "not an https URL")] {
        let mut metadata = issuer.metadata();
        metadata[name] = json!("http://id.example/");
        issuer.server.route(METADATA_PATH, Reply::json(&metadata));

        let mut server = serve_mirror(&fixture, &[]);
        assert!(location_header(&server.get(&authorize_path())).starts_with(TOOL_URL));
        assert!(server.kill().contains(warning), "{name}");
    }
}
