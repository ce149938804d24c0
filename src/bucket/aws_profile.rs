//! The credentials and region of an AWS profile, in the files that the AWS CLI writes.
//!
//! A profile's key belongs to its endpoint, so both are used or neither. Only static credentials
//! are supported. Profiles with SSO or a role need the AWS CLI, which exports them as variables.

use std::path::{Path, PathBuf};

use crate::fs;
use crate::settings::{Environment, environment, home_dir};

/// Far larger than any real AWS configuration file.
const MAX_FILE_BYTES: u64 = 1 << 20;

/// The keys of a profile, each with the equivalent environment variable.
const SETTINGS: [(&str, &str); 5] = [
    ("aws_access_key_id", environment::AWS_ACCESS_KEY_ID),
    ("aws_secret_access_key", environment::AWS_SECRET_ACCESS_KEY),
    ("aws_session_token", environment::AWS_SESSION_TOKEN),
    ("region", environment::AWS_REGION),
    ("endpoint_url", environment::AWS_ENDPOINT_URL),
];

/// The settings of the profile in `AWS_PROFILE`, or of `default`, as environment variables. Leaves
/// out settings that the environment already has. Unreadable files count as empty.
pub(crate) fn aws_profile_variables(environment: &Environment) -> Vec<(&'static str, String)> {
    let profile = environment.non_empty(environment::AWS_PROFILE).unwrap_or("default");
    let file = |name, default_path: &str| {
        let from_env = environment.non_empty(name).map(PathBuf::from);
        from_env.or_else(|| Some(home_dir(environment)?.join(default_path)))
    };
    let credentials = file(environment::AWS_SHARED_CREDENTIALS_FILE, ".aws/credentials");
    let config = file(environment::AWS_CONFIG_FILE, ".aws/config");
    let texts = [credentials, config].map(|file| file.map(|file| read(&file)).unwrap_or_default());
    let entries = texts.iter().flat_map(|text| parse_profile(text, profile));
    // If the environment sets one variable of a group, the profile supplies none of that group.
    let groups = [
        &[environment::AWS_ACCESS_KEY_ID, environment::AWS_WEB_IDENTITY_TOKEN_FILE][..],
        &[environment::AWS_REGION, environment::AWS_DEFAULT_REGION],
        &environment::AWS_ENDPOINTS,
    ];
    let is_set = |name: &str| {
        let group = groups.iter().find(|group| group.contains(&name)).unwrap_or(&groups[0]);
        group.iter().any(|name| environment.non_empty(name).is_some())
    };
    let entries: Vec<_> = entries.collect();
    if entries.iter().any(|(key, _)| *key == "services") && !is_set(environment::AWS_ENDPOINT_URL) {
        tracing::info!("the profile `{profile}` is not used, because it has `services`");
        return Vec::new();
    }
    let mut variables = Vec::new();
    for (key, value) in entries {
        let name = SETTINGS.into_iter().find(|(setting, _)| *setting == key).map(|(_, name)| name);
        let is_usable = key != "region" || is_valid_aws_region(value);
        variables.extend(
            name.filter(|name| is_usable && !is_set(name)).map(|name| (name, value.to_owned())),
        );
    }
    variables
}

/// Whether a region is safe to put into the hostname of a server that gets credentials. With the
/// region `s3`, the hostname of the token service would be that of a bucket.
pub(crate) fn is_valid_aws_region(text: &str) -> bool {
    let is_plain = text.bytes().all(|it| it.is_ascii_alphanumeric() || it == b'-');
    is_plain && !text.to_ascii_lowercase().starts_with("s3")
}

/// The settings of the profile `name` as environment variables, even if the environment has its own
/// credentials, region or endpoint.
pub(crate) fn named_aws_profile_variables(
    environment: &Environment,
    name: &str,
) -> Vec<(&'static str, String)> {
    let is_profile_variable = |name: &str| SETTINGS.iter().any(|(_, variable)| *variable == name);
    let others = environment.iter().filter(|(name, _)| {
        !is_profile_variable(name)
            && !environment::AWS_ENDPOINTS.contains(name)
            && *name != environment::AWS_WEB_IDENTITY_TOKEN_FILE
            && *name != environment::AWS_DEFAULT_REGION
    });
    let others = others.chain([(environment::AWS_PROFILE, name)]);
    let others = others.map(|(name, value)| (name.to_owned(), value.to_owned()));
    aws_profile_variables(&others.collect())
}

/// A missing or unreadable file counts as empty.
fn read(file: &Path) -> String {
    let bytes = fs::read_capped(file, MAX_FILE_BYTES);
    let bytes = bytes.inspect_err(|error| tracing::debug!("{error}")).unwrap_or_default();
    String::from_utf8_lossy(&bytes).into_owned()
}

/// The settings of a profile. Its section is `[NAME]` or `[profile NAME]`.
fn parse_profile<'t>(text: &'t str, profile: &str) -> Vec<(&'t str, &'t str)> {
    let (mut in_section, mut settings) = (false, Vec::new());
    for line in text.lines().map(str::trim) {
        if let Some(section) = line.strip_prefix('[').and_then(|line| line.strip_suffix(']')) {
            let section = section.trim();
            in_section = section.strip_prefix("profile ").unwrap_or(section).trim() == profile;
        } else if let Some((key, value)) = line.split_once('=').filter(|_| in_section) {
            settings.push((key.trim(), value.trim()));
        }
    }
    settings
}

#[cfg(test)]
mod tests {
    use super::*;

    fn variables(overrides: &[(&str, &str)]) -> Vec<String> {
        let home = tempfile::tempdir().unwrap();
        std::fs::create_dir(home.path().join(".aws")).unwrap();
        let credentials = "[default]\naws_access_key_id = one\naws_secret_access_key=1=\n\n[ work ]\n# comment\naws_access_key_id = two\naws_session_token = t\n";
        std::fs::write(home.path().join(".aws/credentials"), credentials).unwrap();
        let config = "[default]\nregion = eu-west-1\n[profile work]\nregion=us-west-2\nendpoint_url = https://s3.example\noutput = json\n[profile odd]\nregion = @evil.example/x\n[profile bucket]\nregion = S3\n[profile other]\nregion = x\nservices = own\n";
        std::fs::write(home.path().join(".aws/config"), config).unwrap();
        let home = ("HOME", home.path().to_str().unwrap());
        let overrides = overrides.iter().chain([&home]);
        let environment = overrides.map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
        let result = aws_profile_variables(&environment.collect());
        result.into_iter().map(|(name, value)| format!("{name}={value}")).collect()
    }

    #[test]
    fn profile_fills_in_what_the_environment_lacks() {
        let one = ["AWS_ACCESS_KEY_ID=one", "AWS_SECRET_ACCESS_KEY=1=", "AWS_REGION=eu-west-1"];
        assert_eq!(variables(&[]), one);
        let two = [
            "AWS_ACCESS_KEY_ID=two",
            "AWS_SESSION_TOKEN=t",
            "AWS_REGION=us-west-2",
            "AWS_ENDPOINT_URL=https://s3.example",
        ];
        assert_eq!(variables(&[("AWS_PROFILE", "work")]), two);
        assert_eq!(variables(&[("AWS_ACCESS_KEY_ID", "x")]), ["AWS_REGION=eu-west-1"]);
        assert_eq!(variables(&[("AWS_DEFAULT_REGION", "x")]), one[..2]);
        assert_eq!(variables(&[("AWS_PROFILE", "work"), ("AWS_ENDPOINT_URL_S3", "x")]), two[..3]);
        for profile in ["none", "odd", "bucket", "other"] {
            assert_eq!(variables(&[("AWS_PROFILE", profile)]), [""; 0]);
        }
    }
}
