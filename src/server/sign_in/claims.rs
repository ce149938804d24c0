//! Decides from the issuer's claims who a user is, and whether they may sign in.

use std::collections::BTreeSet;
use std::str::FromStr;

use serde::Deserialize;
use serde_json::Value;

use provender_foundation::secret::sanitize_server_text;

/// How far the issuer's clock may be behind ours.
const CLOCK_SKEW_SECS: u64 = 60;

/// The attributes of distinguished names (RFC 4514, section 3).
const LDAP_ATTRIBUTES: [&str; 9] = ["c", "cn", "dc", "l", "o", "ou", "st", "street", "uid"];

/// A value of `--oidc-claim`: `NAME=VALUE`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RequiredClaim {
    pub(super) name: String,
    value: String,
}

impl RequiredClaim {
    /// A text that is the same for all lists of the same `claims`, in any order.
    pub(super) fn canonical_list(claims: &[Self]) -> String {
        let pairs: BTreeSet<_> = claims.iter().map(|claim| (&claim.name, &claim.value)).collect();
        serde_json::json!(pairs).to_string()
    }

    /// Splits a list of claims at line breaks and commas. A comma stays in a value if no `NAME=`
    /// follows it, or if it is within an LDAP name such as `cn=platform,dc=example`.
    pub fn split_list(text: &str) -> Vec<String> {
        let mut claims: Vec<String> = Vec::new();
        for line in text.lines().map(|line| line.trim().trim_end_matches(',')) {
            for (index, part) in line.split(',').enumerate() {
                match claims.last_mut() {
                    Some(claim) if index > 0 && continues_value(claim, part) => {
                        claim.extend([",", part]);
                    }
                    Some(_) | None => claims.push(part.to_owned()),
                }
            }
        }

        let claims = claims.iter().map(|claim| claim.trim());
        claims.filter(|claim| !claim.is_empty()).map(str::to_owned).collect()
    }
}

/// Whether `part`, which follows a comma, belongs to the value of `claim`.
fn continues_value(claim: &str, part: &str) -> bool {
    let starts_with_attribute = |text: &str| {
        let name = text.split_once('=').map(|(name, _)| name.trim().to_ascii_lowercase());
        name.is_some_and(|name| LDAP_ATTRIBUTES.contains(&name.as_str()))
    };
    let is_ldap_name = claim.split_once('=').is_some_and(|(_, value)| starts_with_attribute(value));

    !part.contains('=') || (is_ldap_name && starts_with_attribute(part))
}

impl FromStr for RequiredClaim {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match text.split_once('=') {
            Some((name, value)) if !name.is_empty() && !value.is_empty() => {
                Ok(Self { name: name.to_owned(), value: value.to_owned() })
            }
            _ => Err("expected NAME=VALUE, e.g. `groups=engineering`"),
        }
    }
}

/// The JSON object of an ID token or of the `userinfo` endpoint.
#[derive(Deserialize)]
pub(super) struct Claims(Value);

impl Claims {
    /// Checks an ID token (OIDC Core 3.1.3.7), and fails with the name of the wrong claim.
    pub(super) fn validate(
        &self,
        issuer: &str,
        client_id: &str,
        nonce: &str,
        now: u64,
    ) -> Result<(), &'static str> {
        let expires = self.0["exp"].as_u64().unwrap_or_default();
        let checks = [
            ("iss", self.text("iss") == Some(issuer)),
            ("aud", contains(&self.0["aud"], client_id)),
            ("azp", self.text("azp").is_none_or(|party| party == client_id)),
            ("exp", now.saturating_sub(CLOCK_SKEW_SECS) < expires),
            ("nonce", self.text("nonce") == Some(nonce)),
            ("sub", self.text("sub").is_some()),
        ];

        checks.into_iter().find(|(_, is_valid)| !is_valid).map_or(Ok(()), |(name, _)| Err(name))
    }

    /// The value of a claim, unless it is empty or not a string.
    pub(super) fn text(&self, name: &str) -> Option<&str> {
        self.get(name)?.as_str().filter(|text| !text.is_empty())
    }

    /// Looks up a claim. A name with dots is the path of a nested claim, unless a claim has exactly
    /// that name.
    fn get(&self, name: &str) -> Option<&Value> {
        // Ignore an unverified email address, because some issuers let users enter any address.
        if name == "email" && !contains(&self.0["email_verified"], "true") {
            return None;
        }

        self.0.get(name).or_else(|| name.split('.').try_fold(&self.0, Value::get))
    }
}

/// Whether a claim is `expected`, or is a list that has it.
fn contains(claim: &Value, expected: &str) -> bool {
    match claim {
        Value::String(text) => text == expected,
        Value::Bool(value) => value.to_string() == expected,
        Value::Number(number) => number.to_string() == expected,
        Value::Array(items) => items.iter().any(|item| contains(item, expected)),
        Value::Null | Value::Object(_) => false,
    }
}

/// The issuer's claims about one user, from the ID token and the `userinfo` endpoint.
pub(super) struct Account {
    pub(super) id_token: Claims,
    pub(super) userinfo: Option<Claims>,
}

impl Account {
    /// The issuer's permanent id of the user.
    pub(super) fn subject(&self) -> String {
        sanitize_server_text(self.id_token.text("sub").unwrap_or_default())
    }

    /// The verified email address, or else the user name, or else the subject.
    pub(super) fn name(&self) -> String {
        let find = |name| self.sources().find_map(|claims| claims.text(name));
        let name = find("email").or_else(|| find("preferred_username"));

        name.map_or_else(|| self.subject(), sanitize_server_text)
    }

    /// Checks that the user has one of the accepted values for each claim name in `required`.
    ///
    /// Fails with a message for the user.
    pub(super) fn check(&self, required: &[RequiredClaim]) -> Result<(), String> {
        for RequiredClaim { name, .. } in required {
            let found: Vec<_> = self.sources().filter_map(|claims| claims.get(name)).collect();
            let alternatives = required.iter().filter(|claim| claim.name == *name);
            let accepted: Vec<_> = alternatives.map(|claim| claim.value.as_str()).collect();

            if accepted.iter().any(|value| found.iter().any(|claim| contains(claim, value))) {
                continue;
            }

            let accepted = accepted.join("` or `");
            let reason = match (name.as_str(), found.is_empty()) {
                // Do not list the accepted email addresses, which are personal data.
                ("email", false) => "this email address is not allowed".to_owned(),
                ("email", true) => "the issuer sent no verified email address".to_owned(),
                (_, false) => format!("the claim `{name}` must have `{accepted}`"),
                (_, true) => {
                    format!("the issuer sent no claim `{name}`, which must have `{accepted}`")
                }
            };
            return Err(format!("`{}` may not use this server: {reason}", self.name()));
        }

        Ok(())
    }

    fn sources(&self) -> impl Iterator<Item = &Claims> {
        std::iter::once(&self.id_token).chain(&self.userinfo)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn account_needs_one_value_of_each_required_claim() {
        for (required, claims, expected) in [
            ("groups=a", json!({ "groups": ["b", "a"] }), true),
            ("groups=a", json!({ "groups": "a" }), true),
            ("groups=a", json!({ "groups": "ab" }), false),
            ("groups=a", json!({ "Groups": ["a"] }), false),
            ("groups=null", json!({ "groups": null }), false),
            ("groups=a groups=b", json!({ "groups": ["b"] }), true),
            ("groups=a staff=true", json!({ "groups": ["a"] }), false),
            ("groups=a staff=true", json!({ "groups": ["a"], "staff": true }), true),
            ("realm.roles=a", json!({ "realm": { "roles": ["a"] } }), true),
            ("https://a.test/roles=cn=a", json!({ "https://a.test/roles": ["cn=a"] }), true),
            ("email=a@b", json!({ "email": "a@b", "email_verified": true }), true),
            ("email=a@b", json!({ "email": "a@b", "email_verified": false }), false),
            ("email=a@b", json!({ "email": "a@b" }), false),
        ] {
            let rules: Vec<_> = required.split(' ').map(|rule| rule.parse().unwrap()).collect();
            let account = Account { id_token: Claims(claims.clone()), userinfo: None };

            assert_eq!(account.check(&rules).is_ok(), expected, "{required} {claims}");
        }
    }

    #[test]
    fn list_of_claims_keeps_the_commas_of_values() {
        for (text, expected) in [
            ("groups=a, groups=b,hd=c,", "groups=a|groups=b|hd=c"),
            ("groups=Sales, EMEA,ou=b", "groups=Sales, EMEA|ou=b"),
            ("groups=CN=a, OU=b,groups=cn=c,dc=d,hd=e", "groups=CN=a, OU=b|groups=cn=c,dc=d|hd=e"),
            ("groups=cn=a,dc=b\n\nou=c\n", "groups=cn=a,dc=b|ou=c"),
        ] {
            assert_eq!(RequiredClaim::split_list(text).join("|"), expected);
        }
    }
}
