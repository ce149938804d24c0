//! The credentials and region of an AWS profile, in the files that the AWS CLI writes.
//!
//! The key of a profile belongs to its server, so both are used or none. Only static credentials are supported. Profiles with SSO or a role need the AWS CLI, which exports
//! them as variables.

use std::path::{Path, PathBuf};

use crate::config::{Environment, environment, home_dir};
use crate::disk;

/// The files are short.
const CAP: u64 = 1 << 20;

/// In a profile, and the variable with the same meaning.
const SETTINGS: [(&str, &str); 5] = [
    ("aws_access_key_id", environment::AWS_ACCESS_KEY_ID),
    ("aws_secret_access_key", environment::AWS_SECRET_ACCESS_KEY),
    ("aws_session_token", environment::AWS_SESSION_TOKEN),
    ("region", environment::AWS_REGION),
    ("endpoint_url", environment::AWS_ENDPOINT_URL),
];

/// The variables that the profile of this environment stands for, as far as the environment lacks them.
pub fn variables_of_aws_profile(environment: &Environment) -> Vec<(&'static str, String)> {
    let profile = environment.non_empty(environment::AWS_PROFILE).unwrap_or("default");
    let file = |name, usual: &str| {
        let named = environment.non_empty(name).map(PathBuf::from);
        named.or_else(|| Some(home_dir(environment)?.join(usual)))
    };
    let credentials = file(environment::AWS_SHARED_CREDENTIALS_FILE, ".aws/credentials");
    let config = file(environment::AWS_CONFIG_FILE, ".aws/config");
    let texts = [credentials, config].map(|file| file.map(|file| read(&file)).unwrap_or_default());
    let found = texts.iter().flat_map(|text| settings(text, profile));
    // What the environment has of a group replaces all of it.
    let groups = [
        &[environment::AWS_ACCESS_KEY_ID, environment::AWS_WEB_IDENTITY_TOKEN_FILE][..],
        &[environment::AWS_REGION, environment::AWS_DEFAULT_REGION],
        &environment::AWS_ENDPOINTS,
    ];
    let is_set = |name: &str| {
        let group = groups.iter().find(|group| group.contains(&name)).unwrap_or(&groups[0]);
        group.iter().any(|name| environment.non_empty(name).is_some())
    };
    let found: Vec<_> = found.collect();
    if found.iter().any(|(key, _)| *key == "services") && !is_set(environment::AWS_ENDPOINT_URL) {
        tracing::info!("the profile `{profile}` is not used, because it has `services`");
        return Vec::new();
    }
    let mut variables = Vec::new();
    for (key, value) in found {
        let name = SETTINGS.into_iter().find(|(setting, _)| *setting == key).map(|(_, name)| name);
        let is_usable = key != "region" || is_region(value);
        variables.extend(
            name.filter(|name| is_usable && !is_set(name)).map(|name| (name, value.to_owned())),
        );
    }
    variables
}

/// Whether the name of a region may become part of that of the server, which gets the credentials. With a
/// region `s3`, that of the login server would be a bucket.
pub fn is_region(text: &str) -> bool {
    let is_plain = text.bytes().all(|it| it.is_ascii_alphanumeric() || it == b'-');
    is_plain && !text.to_ascii_lowercase().starts_with("s3")
}

/// The variables that the profile `name` stands for, whatever the environment says.
pub fn variables_of_named_profile(
    environment: &Environment,
    name: &str,
) -> Vec<(&'static str, String)> {
    let is_login = |name: &str| SETTINGS.iter().any(|(_, variable)| *variable == name);
    let others = environment.iter().filter(|(name, _)| {
        !is_login(name)
            && !environment::AWS_ENDPOINTS.contains(name)
            && *name != environment::AWS_WEB_IDENTITY_TOKEN_FILE
            && *name != environment::AWS_DEFAULT_REGION
    });
    let others = others.chain([(environment::AWS_PROFILE, name)]);
    let others = others.map(|(name, value)| (name.to_owned(), value.to_owned()));
    variables_of_aws_profile(&others.collect())
}

/// Without the file, the environment decides alone.
fn read(file: &Path) -> String {
    let bytes = disk::read_capped(file, CAP);
    let bytes = bytes.inspect_err(|error| tracing::debug!("{error}")).unwrap_or_default();
    String::from_utf8_lossy(&bytes).into_owned()
}

/// The settings of a profile. In the configuration, its section has a prefix.
fn settings<'t>(text: &'t str, profile: &str) -> Vec<(&'t str, &'t str)> {
    let (mut is_inside, mut settings) = (false, Vec::new());
    for line in text.lines().map(str::trim) {
        if let Some(section) = line.strip_prefix('[').and_then(|line| line.strip_suffix(']')) {
            let section = section.trim();
            is_inside = section.strip_prefix("profile ").unwrap_or(section).trim() == profile;
        } else if let Some((key, value)) = line.split_once('=').filter(|_| is_inside) {
            settings.push((key.trim(), value.trim()));
        }
    }
    settings
}

#[cfg(test)]
mod tests {
    use super::*;

    fn variables(given: &[(&str, &str)]) -> Vec<String> {
        let home = tempfile::tempdir().unwrap();
        std::fs::create_dir(home.path().join(".aws")).unwrap();
        let credentials = "[default]\naws_access_key_id = one\naws_secret_access_key=1=\n\n[ work ]\n# comment\naws_access_key_id = two\naws_session_token = t\n";
        std::fs::write(home.path().join(".aws/credentials"), credentials).unwrap();
        let config = "[default]\nregion = eu-west-1\n[profile work]\nregion=us-west-2\nendpoint_url = https://s3.example\noutput = json\n[profile odd]\nregion = @evil.example/x\n[profile bucket]\nregion = S3\n[profile other]\nregion = x\nservices = own\n";
        std::fs::write(home.path().join(".aws/config"), config).unwrap();
        let home = ("HOME", home.path().to_str().unwrap());
        let given = given.iter().chain([&home]);
        let environment = given.map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
        let found = variables_of_aws_profile(&environment.collect());
        found.into_iter().map(|(name, value)| format!("{name}={value}")).collect()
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
