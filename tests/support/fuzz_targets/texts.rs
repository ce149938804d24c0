//! Short texts: versions, constraints, addresses, names.

use std::borrow::Cow;
use std::fmt::Display;
use std::path::Path;
use std::str::FromStr;

use provender_foundation::address::{
    Hostname, PatternRequest, Platform, ProviderAddr, ProviderRequest, ProviderSource, Tool,
};
use provender_foundation::diagnostic::Classify;
use provender_foundation::fs::SafePath;
use provender_foundation::hash::{PackageHash, Sha256Digest};
use provender_foundation::secret::RedactedUrl;
use provender_foundation::version::{Prereleases, Version, VersionConstraints};
use provender_protocols::credentials::{Credentials, token_variable_name};
use provender_settings::{CliConfig, Environment};
use url::Url;

use super::errors::ok_or_render;

pub(super) mod seeds {
    //! From the vectors.

    use super::super::corpus::{literal, vector_texts};

    pub(in super::super) fn versions() -> Vec<Vec<u8>> {
        vector_texts(&["versions.json", "constraints-parse.json", "constraints-match.json"])
    }

    pub(in super::super) fn addresses() -> Vec<Vec<u8>> {
        vector_texts(&["hostname.json", "provider-address.json"])
    }

    pub(in super::super) fn names() -> Vec<Vec<u8>> {
        let mut seeds = vector_texts(&["token-env-hostnames.json", "archive-url.json"]);
        seeds.extend(literal(&[
            "linux_amd64",
            "h1:2Q1Ro3MfmkdfZGQqdUJ9m3HKGGRLZ0hcJ8uZiVgIm5Y=",
            "zh:71b8d997a1e5253c03a5ded749434bac74dce505c5e58da43d56efc29d2dd9eb",
            "71b8d997a1e5253c03a5ded749434bac74dce505c5e58da43d56efc29d2dd9eb",
            "docs/./README.md",
            "../../etc/passwd",
            "C:\\x\\COM1.txt",
            "https://user:pw@example.com:8443/a.zip?X-Sig=abc&y#frag",
        ]));
        seeds
    }
}

fn text(input: &[u8]) -> Cow<'_, str> {
    String::from_utf8_lossy(input)
}

/// Asserts that a parsed value is unchanged after it is displayed and parsed again.
fn assert_round_trip<T>(text: &str) -> Option<T>
where
    T: FromStr<Err: Classify> + Display + PartialEq + std::fmt::Debug,
{
    let value: T = ok_or_render(text.parse())?;
    let again = value.to_string().parse().ok();
    assert_eq!(again.as_ref(), Some(&value), "printed as `{value}`");
    Some(value)
}

/// Parses each line as a version, and the first line also as constraints.
pub(super) fn versions(input: &[u8]) {
    let text = text(input);
    let versions: Vec<Version> = text.lines().take(50).filter_map(assert_round_trip).collect();
    let first = text.lines().next().unwrap_or_default();
    let Some(constraints) = ok_or_render(first.parse::<VersionConstraints>()) else {
        return;
    };

    let canonical = constraints.to_string();
    let again: VersionConstraints = canonical.parse().expect("canonical text parses");
    assert_eq!(again.to_string(), canonical);

    for prereleases in [Prereleases::ExactOnly, Prereleases::Included] {
        let allowed = constraints.allowed(&versions, prereleases);
        assert_eq!(again.allowed(&versions, prereleases), allowed, "{canonical}");
    }
}

pub(super) fn addresses(input: &[u8]) {
    let text = text(input);
    let _ = Hostname::lenient_display(&text);

    let host = assert_round_trip::<Hostname>(&text);
    if let Some(variable) = host.as_ref().and_then(token_variable_name) {
        let token = (variable, "t".to_owned());
        let environment = Environment::from_iter([token]);
        let credentials = Credentials::new(&environment, &CliConfig::default());
        assert!(host.is_some_and(|host| credentials.configured_token(&host).is_some()));
    }

    let _ = assert_round_trip::<ProviderAddr>(&text);
    let _ = ok_or_render(ProviderAddr::parse_canonical(&text));
    for tool in [Tool::Terraform, Tool::Tofu] {
        let _ = ok_or_render(ProviderSource::parse(&text, tool));
        let _ = ok_or_render(ProviderRequest::parse(&text, tool));
        let _ = ok_or_render(PatternRequest::parse(&text, tool));
    }
}

pub(super) fn names(input: &[u8]) {
    let text = text(input);
    let _ = assert_round_trip::<Platform>(&text);
    let _ = assert_round_trip::<PackageHash>(&text);
    let _ = assert_round_trip::<Sha256Digest>(&text);

    if let Ok(path) = text.parse::<SafePath>() {
        let root = Path::new("root");
        let below = path.to_path(root);
        let below = below.strip_prefix(root).expect("it stays below its root");
        assert!(below.components().all(|part| part.as_os_str() != ".."));
    }

    if let Ok(url) = Url::parse(&text) {
        let redacted = RedactedUrl::new(&url).to_string();
        let password = url.password().filter(|password| password.len() > 8);
        assert!(!password.is_some_and(|password| redacted.contains(password)));
    }

    let variable = (text.into_owned(), "t".to_owned());
    let _ = Credentials::new(&Environment::from_iter([variable]), &CliConfig::default());
}
