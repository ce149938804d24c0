//! The addresses of objects in module sources with `s3::` and `gcs::`, read like `terraform` and
//! `tofu` do (facts/modules 4.5).
//!
//! The host of an `s3::` address is either Amazon's, and then names region and bucket in one of
//! several ways, or any other server with the same protocol.
//!
//! Attack: *a part of the address that leads to another server or bucket than the checks see*. The
//! library puts the region into the name of the server that gives out credentials, and the bucket
//! into a host or a path. So each part has a list of the characters that it may have.

use object_store::path::Path as Key;
use url::Url;

use provender_foundation::address::{Getter, RemoteModule, query_pairs};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::secret::Secret;
use provender_settings::environment;

use crate::bucket::location::{BucketKind, BucketLocation};
use crate::bucket::names::{DEFAULT_REGION, is_bucket_name, is_valid_aws_region};
use crate::http::without_userinfo;

/// The domains of Amazon's servers. The second one is that of China.
const AWS_DOMAINS: [&str; 2] = [".amazonaws.com", ".amazonaws.com.cn"];
const GOOGLE_DOMAIN: &str = ".googleapis.com";
/// The length limit for a source URL. It leaves room for the longest object name, 1024 bytes, with
/// escapes.
const MAX_URL_LEN: usize = 8192;

const AWS_FORM_HINT: &str = "write `s3::https://s3-REGION.amazonaws.com/BUCKET/PATH`";
const S3_FORM_HINT: &str = "write `s3::https://HOST/BUCKET/PATH`";
const GCS_FORM_HINT: &str = "write `gcs::https://www.googleapis.com/storage/v1/BUCKET/PATH`";

/// A parsed `s3::` or `gcs::` module source: one object, or a directory of objects.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ObjectAddress {
    pub location: BucketLocation,
    /// The version or generation of a single object.
    pub(crate) version: Option<String>,
    region: Option<String>,
    /// The server; `None` for the default endpoints of Amazon and Google.
    endpoint: Option<Url>,
    pub credentials: Option<InlineCredentials>,
}

/// Credentials in the query of an `s3::` source, such as `aws_profile` or `aws_access_key_id`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum InlineCredentials {
    /// The name of a profile of the AWS CLI.
    Profile(String),
    Key {
        id: String,
        secret: Secret,
        token: Secret,
    },
}

impl ObjectAddress {
    /// Parses the `url` after `s3::` or `gcs::` in `source`.
    ///
    /// Fails if the URL is too long, lacks a bucket or path, or has an invalid region or
    /// generation.
    pub fn parse(source: &RemoteModule, url: &Url) -> Result<Self, Diagnostic> {
        // The library cannot make a request from a longer address.
        if url.as_str().len() > MAX_URL_LEN {
            return Err(
                ErrorKind::Local.error(format!("its address has more than {MAX_URL_LEN} bytes"))
            );
        }

        if source.getter() == Getter::Gcs {
            Self::parse_gcs(url)
        } else {
            Self::parse_s3(source, url)
        }
    }

    fn parse_s3(source: &RemoteModule, url: &Url) -> Result<Self, Diagnostic> {
        let pairs = query_pairs(url.query().unwrap_or_default()).unwrap_or_default();
        let value = |key: &str| {
            let pair = pairs.iter().find(|(name, _)| name == key);
            pair.map(|(_, value)| value.clone())
        };
        let credentials = InlineCredentials::from_query(&value);

        let path = url.path().strip_prefix('/').unwrap_or_default();
        let host = url.host_str().unwrap_or_default();
        let (region, endpoint, location) =
            if let Some(AwsHost { region, endpoint, bucket }) = parse_aws_host(source, host)? {
                let parts = bucket.map(|bucket| (bucket, path)).or_else(|| path.split_once('/'));
                (Some(region), endpoint, bucket_location(BucketKind::S3, parts, AWS_FORM_HINT)?)
            } else {
                let mut region = value("region").filter(|region| !region.is_empty());
                let has_profile = matches!(credentials, Some(InlineCredentials::Profile(_)));
                if region.is_none() && !has_profile {
                    region = Some(DEFAULT_REGION.to_owned());
                }

                (
                    region,
                    Some(endpoint_url(url)),
                    bucket_location(BucketKind::S3, path.split_once('/'), S3_FORM_HINT)?,
                )
            };
        if region.as_ref().is_some_and(|region| !is_valid_aws_region(region)) {
            return Err(ErrorKind::Local
                .error("its region has other characters than letters, digits and `-`"));
        }

        let version = value("version").filter(|version| !version.is_empty());
        Ok(Self { location, version, region, endpoint, credentials })
    }

    fn parse_gcs(url: &Url) -> Result<Self, Diagnostic> {
        let labels = url.host_str().and_then(|host| host.strip_suffix(GOOGLE_DOMAIN));
        let mut parts = url.path().splitn(5, '/').skip(1);
        let (Some("storage"), Some(api_version), Some(bucket), Some(path)) =
            (parts.next(), parts.next(), parts.next(), parts.next())
        else {
            return Err(bad_url(GCS_FORM_HINT));
        };

        // No request has the version of the API, but patterns would read `v1%2Facme` as a bucket.
        let is_version = api_version.bytes().all(|byte| byte.is_ascii_alphanumeric());
        if api_version.is_empty() || !is_version || labels.is_none_or(|labels| labels.contains('.'))
        {
            return Err(bad_url(GCS_FORM_HINT));
        }

        let generation = url.fragment().filter(|text| !text.is_empty());
        if generation.is_some_and(|text| text.parse::<u64>().is_err()) {
            return Err(ErrorKind::Local.error("the generation after `#` is not a number"));
        }

        Ok(Self {
            location: bucket_location(BucketKind::Google, Some((bucket, path)), GCS_FORM_HINT)?,
            version: generation.map(str::to_owned),
            region: None,
            endpoint: None,
            credentials: None,
        })
    }

    /// The URL to check against the allowed hosts. For Amazon and Google its host includes the
    /// bucket, so allowing one bucket does not allow the others.
    pub fn allowlist_url(&self) -> Option<Url> {
        let bucket = &self.location.bucket;
        let url = match (&self.endpoint, self.location.kind) {
            (Some(endpoint), _) => match endpoint.host_str().filter(|host| is_aws_host(host)) {
                Some(host) => format!("https://{bucket}.{host}/"),
                None => return Some(endpoint.clone()),
            },
            (None, BucketKind::Google) => format!("https://{bucket}.storage.googleapis.com/"),
            (None, BucketKind::S3 | BucketKind::Azure) => {
                format!("https://{bucket}.s3.amazonaws.com/")
            }
        };
        url.parse().ok()
    }

    /// The endpoint from the source; `None` for the default endpoints of Amazon and Google.
    pub fn custom_endpoint(&self) -> Option<&Url> {
        self.endpoint.as_ref()
    }

    /// Whether the object is in Google Cloud Storage, as opposed to an S3 store.
    pub fn is_gcs(&self) -> bool {
        self.location.kind == BucketKind::Google
    }

    /// The region and endpoint as environment variables, which override those of the user.
    pub(crate) fn variables(&self) -> Vec<(&'static str, &str)> {
        let region = self.region.iter().map(|region| (environment::AWS_REGION, region.as_str()));
        let endpoint = self.endpoint.iter().flat_map(|endpoint| {
            // `object_store` needs the endpoint without a final slash.
            let endpoint = endpoint.as_str().trim_end_matches('/');
            let endpoints = environment::AWS_ENDPOINTS.map(|name| (name, endpoint));
            endpoints.into_iter().chain([("AWS_VIRTUAL_HOSTED_STYLE_REQUEST", "false")])
        });
        region.chain(endpoint).collect()
    }
}

impl InlineCredentials {
    fn from_query(value: &impl Fn(&str) -> Option<String>) -> Option<Self> {
        if let Some(profile) = value("aws_profile").filter(|profile| !profile.is_empty()) {
            return Some(Self::Profile(profile));
        }

        let keys = ["aws_access_key_id", "aws_access_key_secret", "aws_access_token"].map(value);
        if keys.iter().all(Option::is_none) {
            return None;
        }

        let [id, secret, token] = keys.map(Option::unwrap_or_default);
        Some(Self::Key { id, secret: Secret::new(secret), token: Secret::new(token) })
    }
}

/// The parts of an AWS hostname.
struct AwsHost<'h> {
    region: String,
    /// `None` for the default endpoint.
    endpoint: Option<Url>,
    /// `None` if the bucket is in the path of the URL instead.
    bucket: Option<&'h str>,
}

fn is_aws_host(host: &str) -> bool {
    AWS_DOMAINS.iter().any(|domain| host.ends_with(domain))
}

/// Splits the `host` of `source`; `None` for a host outside of AWS.
fn parse_aws_host<'h>(
    source: &RemoteModule,
    host: &'h str,
) -> Result<Option<AwsHost<'h>>, Diagnostic> {
    let suffix_match =
        AWS_DOMAINS.into_iter().find_map(|domain| Some((host.strip_suffix(domain)?, domain)));
    let Some((labels, domain)) = suffix_match else {
        return Ok(None);
    };

    let region = |label: &str| {
        let region = label.strip_prefix("s3").unwrap_or(label);
        region.strip_prefix('-').unwrap_or(region).to_owned()
    };
    let (bucket, region) = match labels.split('.').collect::<Vec<_>>()[..] {
        ["s3"] => (None, DEFAULT_REGION.to_owned()),
        [label] => (None, region(label)),
        ["s3", region] if source.has_terragrunt_hosts => (None, region.to_owned()),
        [bucket, "s3"] if source.has_terragrunt_hosts => (Some(bucket), DEFAULT_REGION.to_owned()),
        // These hostnames fail in Terraform and OpenTofu too, which read them as a bucket named
        // `s3` or as an empty region.
        ["s3", _] | [_, "s3"] => return Err(bad_url(AWS_FORM_HINT)),
        [bucket, label] => (Some(bucket), region(label)),
        // The tools take any service for S3. Then the name of somebody's API Gateway would also be
        // that of a bucket, which anyone may create.
        [bucket, service, region] if service.split('-').next() == Some("s3") => {
            (Some(bucket), region.to_owned())
        }
        _ => return Err(bad_url(AWS_FORM_HINT)),
    };

    let endpoint = if domain == AWS_DOMAINS[0] {
        None
    } else {
        format!("https://s3.{region}{domain}").parse().ok()
    };
    Ok(Some(AwsHost { region, endpoint, bucket }))
}

fn endpoint_url(url: &Url) -> Url {
    let mut endpoint = without_userinfo(url);
    endpoint.set_path("");
    endpoint.set_query(None);
    endpoint.set_fragment(None);
    endpoint
}

/// Validates `parts`, a bucket name and the path in that bucket. `hint` shows the expected form of
/// the URL in the error.
fn bucket_location(
    kind: BucketKind,
    parts: Option<(&str, &str)>,
    hint: &str,
) -> Result<BucketLocation, Diagnostic> {
    let (bucket, path) = parts.ok_or_else(|| bad_url(hint))?;
    if !is_bucket_name(bucket) {
        let error = "its bucket needs a name of letters, digits, `.`, `_` and `-`";
        return Err(ErrorKind::Local.error(error).hint(hint));
    }

    let prefix = Key::from_url_path(path).map_err(|_| {
        ErrorKind::Local.error("its path has an empty part, `.` or `..`, or is not UTF-8")
    })?;
    Ok(BucketLocation { kind, bucket: bucket.to_owned(), prefix })
}

fn bad_url(hint: &str) -> Diagnostic {
    ErrorKind::Local.error("its URL does not name a bucket and a path").hint(hint)
}

#[cfg(test)]
mod tests {
    use provender_foundation::address::Tool;

    use super::*;

    fn parse(source: &str) -> Result<ObjectAddress, Diagnostic> {
        parse_for(source, false)
    }

    fn parse_for(source: &str, is_unit: bool) -> Result<ObjectAddress, Diagnostic> {
        // The URL is passed apart, so only the getter counts.
        let (getter, url) = source.split_once("::").unwrap();
        let mut module =
            RemoteModule::parse(&format!("{getter}::https://h/b"), Tool::Tofu).unwrap();
        module.has_terragrunt_hosts = is_unit;
        ObjectAddress::parse(&module, &url.parse().unwrap())
    }

    #[test]
    fn only_a_unit_may_use_the_hosts_that_terragrunt_adds() {
        for (source, region) in [
            ("s3::https://s3.eu-west-1.amazonaws.com/mods/a/vpc.zip", "eu-west-1"),
            ("s3::https://mods.s3.amazonaws.com/a/vpc.zip", "us-east-1"),
        ] {
            let address = parse_for(source, true).unwrap();
            assert_eq!(address.location.to_string(), "s3://mods/a/vpc.zip");
            assert_eq!(address.region.as_deref(), Some(region));
            assert!(parse(source).is_err(), "{source}");
        }
    }

    /// The expected values, except for the last row, were observed in requests of `tofu` 1.12.6.
    #[test]
    fn addresses_resolve_to_the_same_objects_as_in_tofu() {
        for (source, location, region) in [
            ("s3::https://s3.amazonaws.com/mods/vpc.zip", "s3://mods/vpc.zip", "us-east-1"),
            ("s3::https://s3-eu-west-1.amazonaws.com/mods/a/b", "s3://mods/a/b", "eu-west-1"),
            ("s3::https://mods.s3.eu-west-1.amazonaws.com/a/b", "s3://mods/a/b", "eu-west-1"),
            ("s3::https://mods.s3-eu-west-1.amazonaws.com/a", "s3://mods/a", "eu-west-1"),
            ("s3::https://minio.example:9000/mods/a?region=x", "s3://mods/a", "x"),
            ("s3::https://minio.example/mods/sp%20ace/", "s3://mods/sp ace", "us-east-1"),
            ("s3::https://minio.example/mods/pl+us.zip", "s3://mods/pl+us.zip", "us-east-1"),
            ("s3::https://minio.example/mods/100%2525.zip", "s3://mods/100%25.zip", "us-east-1"),
            ("s3::https://minio.example/mods/", "s3://mods", "us-east-1"),
            ("gcs::https://www.googleapis.com/storage/v1/mods/a/b.zip#12", "gs://mods/a/b.zip", ""),
            ("s3::https://mods.s3.cn-north-1.amazonaws.com.cn/a", "s3://mods/a", "cn-north-1"),
        ] {
            let address = parse(source).unwrap();
            assert_eq!(address.location.to_string(), location, "{source}");
            assert_eq!(address.region.as_deref().unwrap_or_default(), region, "{source}");
        }
    }

    #[test]
    fn allowing_an_aws_host_does_not_allow_its_buckets() {
        for (source, url) in [
            ("s3::https://s3.amazonaws.com/mods/a", "https://mods.s3.amazonaws.com/"),
            (
                "s3::https://mods.s3.cn-north-1.amazonaws.com.cn/a",
                "https://mods.s3.cn-north-1.amazonaws.com.cn/",
            ),
            ("s3::https://minio.example/mods/a", "https://minio.example/"),
        ] {
            let actual = parse(source).ok().and_then(|address| address.allowlist_url());
            assert_eq!(actual.map(String::from).as_deref(), Some(url));
        }
    }

    #[test]
    fn malformed_and_disguised_addresses_are_refused() {
        for source in [
            "s3::https://minio.example/mods",
            "s3::https://s3.amazonaws.com/mods",
            "s3::https://s3.eu-west-1.amazonaws.com/mods/vpc.zip",
            "s3::https://mods.s3.amazonaws.com/vpc.zip",
            "s3::https://a.b.s3.eu-west-1.amazonaws.com/vpc.zip",
            "gcs::https://storage.googleapis.com/mods/a",
            "gcs::https://example.com/storage/v1/mods/a",
            "gcs::https://www.googleapis.com/storage/v1/mods/a#latest",
            "s3::https://minio.example/mods/a?region=x.evil.example/",
            "s3::https://minio.example/mods%2F..%2Fb/a",
            "s3::https://minio.example/u:p@host/a",
            "s3::s3://s3.amazonaws.com/mods.s3.amazonaws.com\\..\\state/a",
            "s3::https://id.execute-api.us-east-1.amazonaws.com/a",
            "s3::https://minio.example/mods/a?region=xn--a",
            "gcs::https://www.googleapis.com/storage/v1%2Fmods/other/a",
            "s3::https://minio.example/mods/a%2F%2Fb",
            "s3::https://minio.example/mods/a%2F..%2Fb",
            &format!("s3::https://minio.example/mods/{}", "a".repeat(MAX_URL_LEN)),
        ] {
            assert!(parse(source).is_err(), "{source}");
        }
    }

    #[test]
    fn credentials_in_the_query_are_found() {
        let credentials =
            |query: &str| parse(&format!("s3::https://h/b/k?{query}")).unwrap().credentials;

        assert_eq!(credentials("archive=zip"), None);
        assert_eq!(
            credentials("aws_profile=work&aws_access_key_id=a"),
            Some(InlineCredentials::Profile("work".to_owned()))
        );

        let key = InlineCredentials::Key {
            id: "a".to_owned(),
            secret: Secret::new("b c"),
            token: Secret::new(""),
        };
        assert_eq!(credentials("aws_access_key_secret=b+c&aws_access_key_id=a"), Some(key));
    }
}
