//! `pkce.json`: verifiers, challenges, login requests and token responses.

use provender_protocols::login::{
    AuthorizationRequest, PkceVerifier, TokenResponse, TokenResponseError, authorization_code_form,
    encode_random_bytes, password_form, redirect_uri,
};
use serde_json::Value;
use url::form_urlencoded::Serializer;

use super::support::{Report, cases_at, check_eq, text_at, vector_file};

#[test]
fn login_requests_match_those_of_the_tools() {
    let document = vector_file("pkce.json");
    let mut report = Report::new("pkce.json");

    for case in cases_at(&document, "base64url") {
        let octets: Vec<u8> = serde_json::from_value(case["octets"].clone()).unwrap();
        match <[u8; 32]>::try_from(octets) {
            Ok(octets) => {
                report.case(
                    "base64url",
                    check_eq(&encode_random_bytes(octets).as_str(), &text_at(&case, "text")),
                );
            }
            Err(_) => report.skip("base64url", "only 32 octets are ever encoded here"),
        }
    }

    for case in cases_at(&document, "s256") {
        let verifier = PkceVerifier::parse(text_at(&case, "verifier")).unwrap();
        let challenge = verifier.challenge();
        report.case("s256", check_eq(&challenge.as_str(), &text_at(&case, "challenge")));
        report.case("length", check_eq(&challenge.len(), &43));
    }

    for case in cases_at(&document, "verifier_validity") {
        let is_valid = PkceVerifier::parse(text_at(&case, "verifier")).is_ok();
        report.case("validity", check_eq(&Some(is_valid), &case["valid"].as_bool()));
    }

    for case in cases_at(&document, "requests") {
        report.case(text_at(&case, "name"), request(&case));
    }

    for case in cases_at(&document, "token_responses") {
        report.case(text_at(&case, "name"), token_response(&case));
    }

    report.finish();
}

fn request(case: &Value) -> Result<(), String> {
    let given = &case["given"];
    if let Some(url) = case["url"].as_str() {
        let scopes: Vec<String> = serde_json::from_value(given["scopes"].clone()).unwrap();
        let request = AuthorizationRequest {
            authz: &text_at(given, "authz").parse().unwrap(),
            client_id: text_at(given, "client"),
            scopes: &scopes,
            port: port(given),
            state: text_at(given, "state"),
            challenge: text_at(given, "challenge"),
        };
        return check_eq(&request.url().as_str(), &url);
    }

    let body = text_at(case, "body");
    if body.contains("grant_type=password") {
        let fields = password_form("cid", "user name&x", "PASSWORDTYPED", "s1 s2");
        return check_eq(&form(&fields).as_str(), &body);
    }

    if given.is_null() {
        // The case with an empty client id has no `given`. These values are copied from its body.
        let verifier = "c8fc8ced-eb6d-fc76-73f3-141cf463d6ca.955298306";
        let verifier = PkceVerifier::parse(verifier).unwrap();
        let uri = redirect_uri(10559);
        return check_eq(
            &form(&authorization_code_form("", "CODE", &verifier, &uri)).as_str(),
            &body,
        );
    }

    let verifier = PkceVerifier::parse(text_at(given, "verifier")).unwrap();
    let uri = redirect_uri(port(given));
    let fields =
        authorization_code_form(text_at(given, "client"), text_at(given, "code"), &verifier, &uri);
    check_eq(&form(&fields).as_str(), &body)
}

fn port(given: &Value) -> u16 {
    given["port"].as_u64().unwrap().try_into().unwrap()
}

fn form(fields: &[(&str, &str)]) -> String {
    Serializer::new(String::new()).extend_pairs(fields).finish()
}

/// Where the tools follow a redirect, a redirect must be refused instead.
fn token_response(case: &Value) -> Result<(), String> {
    let status = u16::try_from(case["status"].as_u64().unwrap()).unwrap();
    let body = text_at(case, "body").as_bytes();
    let parsed = TokenResponse::parse(status, case["content_type"].as_str(), None, body);

    let expected = text_at(case, "result");
    if let Some(token) = expected.strip_prefix("token ") {
        let got = parsed.map_err(|error| error.to_string())?;
        return check_eq(&got.access_token.expose(), &token);
    }

    let Err(error) = parsed else {
        return Err(format!("a token, expected {expected}"));
    };
    let is_expected = match &error {
        TokenResponseError::Redirected { .. } => (300..400).contains(&status),
        TokenResponseError::Rejected(refusal) => expected.contains(refusal.error()),
        TokenResponseError::MissingToken => expected == "error missing access_token",
        TokenResponseError::Status { .. }
        | TokenResponseError::Malformed { .. }
        | TokenResponseError::UnusableToken
        | TokenResponseError::InvalidExpiry => expected == "error",
    };
    if is_expected { Ok(()) } else { Err(format!("got {error}, expected {expected}")) }
}
