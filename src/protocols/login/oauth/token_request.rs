//! The form fields that are sent to a token endpoint, in the same order as in the tools
//! (facts/login 2.6, 3).

use crate::login::oauth::pkce::PkceVerifier;

/// The fields to exchange a code. An empty client id is left out.
pub fn authorization_code_form<'a>(
    client_id: &'a str,
    code: &'a str,
    verifier: &'a PkceVerifier,
    redirect_uri: &'a str,
) -> Vec<(&'a str, &'a str)> {
    let mut fields = client_id_field(client_id);
    fields.extend([
        ("code", code),
        ("code_verifier", verifier.expose()),
        ("grant_type", "authorization_code"),
        ("redirect_uri", redirect_uri),
    ]);
    fields
}

/// The fields of the resource owner password grant. `scope` contains the scopes separated by
/// spaces.
pub fn password_form<'a>(
    client_id: &'a str,
    username: &'a str,
    password: &'a str,
    scope: &'a str,
) -> Vec<(&'a str, &'a str)> {
    let mut fields = client_id_field(client_id);
    fields.extend([("grant_type", "password"), ("password", password)]);
    if !scope.is_empty() {
        fields.push(("scope", scope));
    }
    fields.push(("username", username));
    fields
}

fn client_id_field(client_id: &str) -> Vec<(&str, &str)> {
    if client_id.is_empty() {
        return Vec::new();
    }
    vec![("client_id", client_id)]
}
