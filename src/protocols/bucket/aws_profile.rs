//! A profile in the files of the AWS CLI: its region, endpoint and CA bundle, and whether it has
//! credentials.
//!
//! The AWS SDK parses the files. Variables of the environment take precedence over a profile,
//! unless a module source names it.

use std::path::{Path, PathBuf};

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::{fs, text};
use provender_settings::{Environment, environment, home_dir};

use crate::bucket::aws_login::{AwsProfile, has_aws_credential_variables, region_variable};
use crate::bucket::aws_sdk::read_profile;

/// The profile that is used if no variable names one. It need not exist.
const DEFAULT_PROFILE: &str = "default";

/// The size limit for an AWS configuration file, far above any real one.
const MAX_FILE_BYTES: u64 = 16 << 20;

/// Each file with the variable that names it, and its default path below the home directory. The
/// later file takes precedence.
const FILES: [(&str, &str); 2] = [
    (environment::AWS_CONFIG_FILE, ".aws/config"),
    (environment::AWS_SHARED_CREDENTIALS_FILE, ".aws/credentials"),
];

impl AwsProfile {
    /// The profile in `AWS_PROFILE` or `AWS_DEFAULT_PROFILE`, or else `default`, without the
    /// settings that the environment has.
    ///
    /// Fails if a file is malformed or a variable names a missing profile, unless the environment
    /// has credentials. The machine's role would sign instead, which is another identity.
    pub async fn selected(environment: &Environment) -> Result<Self, Diagnostic> {
        let mut profile = match Self::read_selected(environment).await {
            Err(error) if has_aws_credential_variables(environment) => {
                tracing::warn!("{error}");
                Self::default()
            }
            profile => profile?,
        };

        if has_aws_credential_variables(environment) {
            profile.login = None;
        }
        if region_variable(environment).is_some() {
            profile.region = None;
        }
        if environment::AWS_ENDPOINTS.iter().any(|name| environment.non_empty(name).is_some()) {
            profile.endpoint = None;
        }

        Ok(profile)
    }

    /// The CA bundle of the environment or the selected profile, for requests that take their
    /// credentials from elsewhere. An unreadable profile is only logged, since such requests can
    /// work without it.
    pub async fn selected_ca_bundle(environment: &Environment) -> Option<String> {
        match Self::read_selected(environment).await {
            Ok(Self { ca_bundle: Some(path), .. }) => return Some(path),
            Ok(_) => {}
            Err(error) => tracing::info!("{error}"),
        }

        environment.non_empty(environment::AWS_CA_BUNDLE).map(str::to_owned)
    }

    async fn read_selected(environment: &Environment) -> Result<Self, Diagnostic> {
        let variables = [environment::AWS_PROFILE, environment::AWS_DEFAULT_PROFILE];
        let (variable, name) = variables
            .into_iter()
            .find_map(|variable| Some((variable, environment.non_empty(variable)?)))
            .unwrap_or((environment::AWS_PROFILE, DEFAULT_PROFILE));

        match Self::named(environment, name).await? {
            Some(profile) => Ok(profile),
            None if name == DEFAULT_PROFILE => Ok(Self::default()),
            None => Err(ErrorKind::Authentication
                .error(format!("the AWS profile `{name}` in `{variable}` does not exist"))
                .hint(format!("set `{variable}` to a name that `aws configure list-profiles` prints, or unset it"))),
        }
    }

    /// The whole profile `name`, if it exists. Makes no request and starts no program.
    ///
    /// Fails if a file is malformed.
    pub async fn named(environment: &Environment, name: &str) -> Result<Option<Self>, Diagnostic> {
        let files = FILES.map(|(variable, default_path)| {
            let default = || home_dir(environment).map(|home| home.join(default_path));
            let path = environment.non_empty(variable).map(PathBuf::from).or_else(default);
            let path = path.unwrap_or_default();
            let text = read(&path);
            (path, text)
        });
        read_profile(environment, name, files).await
    }

    /// Whether the profile has a key, or says how to get one.
    pub fn has_credentials(&self) -> bool {
        self.login.is_some()
    }

    /// The region, the endpoint and the CA bundle as environment variables.
    pub(super) fn variables(&self) -> impl Iterator<Item = (&str, &str)> {
        let region = self.region.as_deref().map(|region| (environment::AWS_REGION, region));
        let endpoint = self.endpoint.as_deref().map(|url| (environment::AWS_ENDPOINT_URL, url));
        let ca_bundle = self.ca_bundle.as_deref().map(|path| (environment::AWS_CA_BUNDLE, path));
        region.into_iter().chain(endpoint).chain(ca_bundle)
    }
}

/// A missing or unreadable file counts as empty.
fn read(file: &Path) -> String {
    let bytes = fs::read_capped(file, MAX_FILE_BYTES);
    let bytes = bytes.inspect_err(|error| tracing::debug!("{error}")).unwrap_or_default();
    text::decode(&bytes).into_owned()
}

#[cfg(test)]
#[cfg(feature = "aws-profiles")]
mod tests {
    use super::*;

    const CONFIG: &str = "\
[default]
region = eu-west-1 # Ireland
aws_access_key_id = hunter2
[profile odd]
region = @evil.example/x
[profile empty]
[profile bucket]
region = S3
[profile own]
  endpoint_url = https://all.example
  services = own
[services own]
  s3 =
    endpoint_url = https://s3.example
";

    async fn selected(variables: &[(&str, &str)]) -> AwsProfile {
        let home = tempfile::tempdir().unwrap();
        std::fs::create_dir(home.path().join(".aws")).unwrap();
        std::fs::write(home.path().join(".aws/config"), CONFIG).unwrap();

        let mut environment = Environment::default().with("HOME", home.path().to_str().unwrap());
        for (name, value) in variables {
            environment = environment.with(name, value);
        }

        AwsProfile::selected(&environment).await.unwrap()
    }

    #[tokio::test]
    async fn profile_fills_in_what_the_environment_lacks() {
        let profile = selected(&[]).await;
        assert_eq!(profile.region.as_deref(), Some("eu-west-1"));
        assert!(profile.has_credentials());
        assert!(!format!("{profile:?}").contains("hunter2"));

        let profile = selected(&[("AWS_ACCESS_KEY_ID", "x"), ("AWS_DEFAULT_REGION", "x")]).await;
        assert_eq!(profile.region, None);
        assert!(!profile.has_credentials());
    }

    #[tokio::test]
    async fn endpoint_comes_from_the_services_section() {
        let own = ("AWS_PROFILE", "own");
        assert_eq!(selected(&[own]).await.endpoint.as_deref(), Some("https://s3.example"));
        assert_eq!(selected(&[own, ("AWS_ENDPOINT_URL_S3", "x")]).await.endpoint, None);
    }

    #[tokio::test]
    async fn first_variable_names_the_profile() {
        let old = ("AWS_DEFAULT_PROFILE", "own");
        assert!(selected(&[old]).await.endpoint.is_some());
        assert_eq!(selected(&[old, ("AWS_PROFILE", "empty")]).await.endpoint, None);
    }

    #[tokio::test]
    async fn default_profile_need_not_exist() {
        let profile = selected(&[("AWS_PROFILE", "default"), ("AWS_CONFIG_FILE", "missing")]).await;
        assert!(!profile.has_credentials());
    }

    #[tokio::test]
    async fn unsafe_regions_are_ignored() {
        for name in ["odd", "bucket"] {
            assert_eq!(selected(&[("AWS_PROFILE", name)]).await.region, None);
        }
    }
}
