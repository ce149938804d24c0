//! Sign-in with an OIDC issuer, and `--open-public-packages`.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use insta::assert_snapshot;
use provender_test_support::Reply;
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::{HOST, NET};
use provender_test_support::fixtures::served_mirror::{
    SETTINGS_PATH, get_with_token, mirror_to, stored_token,
};
use provender_test_support::fixtures::sign_in::{
    VERIFIER, authorize_path, begin_login, browser_login, cookie, json_field, location_header,
    mirror_with_issuer, obtain_token, open_url, query_parameter, receive_code, redeem,
    serve_mirror, try_login,
};
use provender_test_support::oidc::{
    CLIENT_SECRET, METADATA_PATH, OIDC_CLIENT_ID, SIGNING_SECRET, configure_sign_in,
};
use provender_test_support::serve::{MirrorServer, TOKEN};
use provender_test_support::{exit_code, programs};
use serde_json::json;
use url::form_urlencoded::byte_serialize;

#[test]
fn provender_login_ends_with_a_token_or_the_reason() {
    let Some(curl) = programs::find("curl") else { return };
    let (mut fixture, issuer) = mirror_with_issuer();
    fixture.cx.env_remove("TF_CLI_CONFIG_FILE");

    let server = MirrorServer::start_with_tls(&fixture.cx, "mirror");
    let ca_file = issuer.server.ca_file().to_str().unwrap();
    let login = || {
        let login = fixture.cx.spawn_interactive(["login", server.address(), "--no-browser"]);
        let browser = ["-sSL", "--cacert", ca_file, &login.wait_for_url()];
        fixture.cx.run_program(&curl, browser).expect_code(0);
        login.wait()
    };

    login().expect_code(0);
    let token = fixture.run(["auth", "token", server.address()]).expect_code(0).stdout;
    assert_eq!(
        get_with_token(&serve_mirror(&fixture, &[]), &format!("{NET}/versions"), token.trim())
            .status(),
        200
    );

    issuer.set_userinfo("1", "sales");
    let refused = login();
    assert_eq!(refused.code, exit_code::AUTHENTICATION);
    assert!(refused.stderr.contains("`groups` must have `admins` or `platform`"), "{refused}");
}

#[test]
fn replicas_share_logins_and_log_the_user() {
    let (fixture, _issuer) = mirror_with_issuer();
    let first = serve_mirror(&fixture, &[]);
    let mut second = serve_mirror(&fixture, &["--access-log=text", "-vv"]);

    let code = receive_code(&second, &begin_login(&first));
    let response = redeem(&second, &code, VERIFIER);
    assert_eq!(response.header("cache-control"), Some("no-store"));
    assert!(response.text().contains("\"expires_in\":86400"));

    let token = json_field(&response, "access_token");
    let settings = get_with_token(&first, SETTINGS_PATH, &token).text();
    let derived = stored_token(&settings, HOST);
    let package = get_with_token(&first, &format!("{NET}/1.0.0/download/linux/amd64"), derived);
    assert_eq!(open_url(&second, &json_field(&package, "download_url"), &[]).status(), 200);

    second.signal("TERM");
    let (_, stdout, stderr) = second.wait();
    assert!(stdout.contains(&format!(" user:ada@example.test GET /{NET}/")), "{stdout}");
    assert!(stderr.contains("signed in `ada@example.test` (subject `1`)"), "{stderr}");
    assert!(!stderr.contains("warning"), "{stderr}");
    for secret in [&token, &code, VERIFIER, CLIENT_SECRET, SIGNING_SECRET, "issuer-code"] {
        assert!(!stdout.contains(secret) && !stderr.contains(secret), "{secret}");
    }
}

#[test]
fn other_claims_end_all_logins() {
    let (mut fixture, _issuer) = mirror_with_issuer();
    let token = obtain_token(&serve_mirror(&fixture, &[]));

    for (claims, status) in [("groups=platform,groups=admins", 200), ("groups=admins", 401)] {
        fixture.cx.env("PROVENDER_SERVE_OIDC_CLAIM", claims);
        let server = serve_mirror(&fixture, &[]);

        let response = get_with_token(&server, &format!("{NET}/versions"), &token);
        assert_eq!(response.status(), status, "{claims}");
    }
}

#[test]
fn failures_of_the_issuer_reach_the_tool() {
    let (fixture, issuer) = mirror_with_issuer();
    issuer.server.route(METADATA_PATH, Reply::status(404));
    let mut server = serve_mirror(&fixture, &[]);
    let reason = |url: &str| {
        let response = redeem(&server, &receive_code(&server, url), VERIFIER);
        assert_eq!(response.status(), 400);
        json_field(&response, "error_description")
    };

    let down = reason(&format!("{}{}", server.url, authorize_path()));

    issuer.server.route(METADATA_PATH, Reply::json(&issuer.metadata()));
    let denied = reason(&(begin_login(&server) + "&error=access_denied&error_description=no%0A"));

    let encoded: String = byte_serialize(CLIENT_SECRET.as_bytes()).collect();
    let basic = STANDARD.encode(format!("{OIDC_CLIENT_ID}:{encoded}"));
    let echo = format!("{CLIENT_SECRET}, client_secret={encoded}, Basic {basic}");
    let error = json!({ "error": "invalid_client", "error_description": echo });
    issuer.server.route("POST /token", Reply::json(&error).with_status(401));
    let misconfigured = reason(&begin_login(&server));

    assert_snapshot!([down, denied, misconfigured].join("\n"), @r"
    the server got no usable response from its issuer; its log has the cause
    the issuer refused the login: `access_denied` (server message: no)
    the issuer refused the login: `invalid_client` (server message: ***, client_secret=***, Basic ***)
    ");
    assert!(server.kill().contains("nobody can sign in"));
}

#[test]
fn requests_follow_the_metadata_and_the_options() {
    let (mut fixture, issuer) = mirror_with_issuer();
    let scope = |server: &MirrorServer| {
        query_parameter(&location_header(&server.get(&authorize_path())), "scope")
    };
    assert_eq!(scope(&serve_mirror(&fixture, &[])), "openid email groups");

    let mut metadata = issuer.metadata();
    metadata["token_endpoint_auth_methods_supported"] = json!(["client_secret_post"]);
    issuer.server.route(METADATA_PATH, Reply::json(&metadata));
    issuer.server.route("/userinfo", Reply::status(403));
    issuer.change_id_token("groups", json!("admins"));
    fixture.cx.env("PROVENDER_SERVE_OIDC_CLIENT_SECRET", "the file overrides this");
    fixture.cx.write("client", format!("{CLIENT_SECRET}\n"));

    let options = ["--oidc-client-secret-file=client", "--oidc-scope=teams", "--login-ttl=2h"];
    let server = serve_mirror(&fixture, &options);
    assert_eq!(scope(&server), "openid teams");
    assert!(try_login(&server).text().contains("\"expires_in\":7200"));
    assert_eq!(issuer.server.requests_for("/token")[0].header("authorization"), None);
}

#[test]
fn browser_signs_in_and_returns_to_its_page() {
    let (fixture, issuer) = mirror_with_issuer();
    let server = serve_mirror(&fixture, &["--public-url=https://tf.example/mirror"]);
    let page = format!("https://tf.example/mirror/-/providers/{NET}?version=1.0.0");
    assert_eq!(open_url(&server, &page, &[]).status(), 401);

    let start_url = location_header(&open_url(&server, &page, &["Accept: text/html"]));
    let finished = browser_login(&server, &start_url);
    let attributes = "; Path=/mirror/; Max-Age=86400; HttpOnly; SameSite=Lax; Secure";
    assert!(finished.header("set-cookie").unwrap().ends_with(attributes), "{}", finished.head);
    assert_eq!(location_header(&finished), page);
    assert_eq!(open_url(&server, &page, &[&cookie(&finished)]).status(), 200);

    issuer.set_userinfo("1", "sales");
    let refused = browser_login(&server, &start_url);
    assert_eq!(refused.status(), 403);
    assert!(refused.text().contains("may not use this server"));
    assert!(!refused.head.contains("provender-session"));
    assert_eq!(server.get("-/style.css").status(), 200);
}

#[test]
fn settings_have_no_block_for_the_server_itself() {
    let (fixture, _issuer) = mirror_with_issuer();
    let public_url = format!("--public-url=https://{HOST}");
    let server = MirrorServer::start_with_token(&fixture.cx, &["mirror", &public_url]);

    for token in [&obtain_token(&server), TOKEN] {
        let settings = get_with_token(&server, SETTINGS_PATH, token).text();
        assert!(settings.contains(&format!("terraform login {HOST}")), "{settings}");
        assert!(!settings.contains(&format!("\"{HOST}\" {{")), "{settings}");
    }
}

#[test]
fn open_public_packages_applies_only_to_the_public_registries() {
    let (mut fixture, _issuer) = mirror_with_issuer();
    let public = "registry.terraform.io/acme/net";
    fixture.cx.config(&fixture.registry.host_block("registry.terraform.io"));
    mirror_to(&fixture, "mirror", &format!("{public}@1.0.0"));

    let metadata = format!("{public}/1.0.0/download/linux/amd64");
    assert_eq!(serve_mirror(&fixture, &[]).get(&metadata).status(), 401);

    let server = serve_mirror(&fixture, &["--open-public-packages"]);
    let package = get_with_token(&server, &metadata, "a-token-for-the-origin");
    assert_eq!(open_url(&server, &json_field(&package, "download_url"), &[]).status(), 200);
    assert_eq!(server.get("modules/registry.opentofu.org/a/b/c/versions").status(), 404);

    for path in [
        "",
        SETTINGS_PATH,
        &format!("{NET}/versions"),
        "_default/acme/net/versions",
        "registry.terraform.io:8443/acme/net/versions",
        "git/registry.terraform.io/net/info/refs?service=git-upload-pack",
    ] {
        assert_eq!(server.get(path).status(), 401, "{path}");
    }

    let settings = get_with_token(&server, SETTINGS_PATH, &obtain_token(&server)).text();
    assert_eq!(settings.matches("\"registry.terraform.io\" {").count(), 1, "{settings}");
}

#[test]
fn incomplete_or_unsafe_sign_in_does_not_start() {
    let mut fixture = Fixture::standard();
    configure_sign_in(&mut fixture.cx, "https://id.example");
    fixture.cx.write("short", "hunter2");

    let mut errors = [
        "--signing-secret-file short",
        "--oidc-issuer http://id.example",
        "--listen 0.0.0.0:0",
        "--offline",
    ]
    .map(|options| {
        fixture.cx.run(format!("serve {options}").split(' ')).expect_code(exit_code::USAGE).stderr
    })
    .concat();

    fixture.cx.env_remove("PROVENDER_SERVE_OIDC_CLIENT_SECRET");
    errors += &fixture.run(["serve"]).expect_code(exit_code::USAGE).stderr;
    assert_snapshot!(errors, @"
    error: sign-in needs a signing secret of 32 or more bytes

    hint: put the output of `openssl rand -hex 32` into the file of `--signing-secret-file`, or into `PROVENDER_SERVE_SIGNING_SECRET`
    error: the client secret would go to the issuer without TLS

    hint: give `--oidc-issuer` an https URL; name a private CA with `--ca-file`
    error: clients would send their tokens over the network without TLS

    hint: add `--tls-cert` and `--tls-key`, or name a proxy that has TLS with `--public-url https://HOST`
    error: an offline server cannot reach its issuer

    hint: remove `--offline`; a named mirror pulls nothing without `--pull-through`
    error: sign-in needs the client secret

    hint: add `--oidc-client-secret-file FILE`, or set `PROVENDER_SERVE_OIDC_CLIENT_SECRET`
    ");

    fixture.cx.env_remove("PROVENDER_SERVE_OIDC_CLAIM");
    assert!(fixture.run(["serve"]).expect_code(exit_code::USAGE).stderr.contains("--oidc-claim"));
}
