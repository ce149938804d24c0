//! The addresses of objects in module sources with `s3::` and `gcs::`, read like `terraform` and `tofu`
//! do (facts/modules 4.5).
//!
//! The host of an `s3::` address is either Amazon's, and then names region and bucket in one of several
//! ways, or any other server with the same protocol.
//!
//! Attack: *a region that is a part of another URL*, since the library puts it into the name of the server
//! that gives out credentials. Only letters, digits and hyphens are accepted.

use object_store::path::Path as Key;
use url::Url;

use crate::address::query_pairs;
use crate::bucket::place::{BucketKind, BucketPlace, is_bucket_name};
use crate::config::{environment, is_region};
use crate::failure::{Diagnostic, ExitCode};
use crate::secret::Secret;

/// The domains of Amazon's servers. The second one is that of China.
const AMAZON: [&str; 2] = [".amazonaws.com", ".amazonaws.com.cn"];
const GOOGLE: &str = ".googleapis.com";
/// Names of objects have up to 1024 bytes.
const LONGEST: usize = 8192;
/// The region of Amazon's oldest servers, whose names have none.
const FIRST_REGION: &str = "us-east-1";

const AMAZON_FORM: &str = "write `s3::https://s3-REGION.amazonaws.com/BUCKET/PATH`";
const S3_FORM: &str = "write `s3::https://HOST/BUCKET/PATH`";
const GOOGLE_FORM: &str = "write `gcs::https://www.googleapis.com/storage/v1/BUCKET/PATH`";

/// An object, or a directory of objects.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ObjectAddress {
    pub(super) place: BucketPlace,
    /// The version or generation of a single object.
    pub(super) version: Option<String>,
    region: Option<String>,
    /// The server, unless it is one of Amazon or Google that the library finds by itself.
    server: Option<Url>,
    pub login: Option<SourceLogin>,
}

/// Credentials that a source names.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SourceLogin {
    /// Those of a profile of the AWS CLI.
    Profile(String),
    Key {
        id: String,
        secret: Secret,
        token: Secret,
    },
}

impl ObjectAddress {
    /// Reads the URL after `s3::` or `gcs::`.
    pub fn parse(getter: &str, url: &Url) -> Result<Self, Diagnostic> {
        // The library panics if an address is too long for a request.
        if url.as_str().len() > LONGEST {
            return Err(ExitCode::Local.error(format!("its address has more than {LONGEST} bytes")));
        }
        match getter {
            "gcs" => Self::of_google(url),
            _ => Self::of_s3(url),
        }
    }

    fn of_s3(url: &Url) -> Result<Self, Diagnostic> {
        let pairs = query_pairs(url.query().unwrap_or_default()).unwrap_or_default();
        let value = |key: &str| {
            let found = pairs.iter().find(|(name, _)| name == key);
            found.map(|(_, value)| value.clone())
        };
        let login = SourceLogin::of(&value);
        let path = url.path().strip_prefix('/').unwrap_or_default();
        let host = url.host_str().unwrap_or_default();
        let (region, server, place) = if let Some((region, server, bucket)) = of_amazon(host)? {
            let parts = bucket.map(|bucket| (bucket, path)).or_else(|| path.split_once('/'));
            (Some(region), server, place(BucketKind::S3, parts, AMAZON_FORM)?)
        } else {
            let region = value("region").filter(|region| !region.is_empty());
            let has_profile = matches!(login, Some(SourceLogin::Profile(_)));
            let region = region.or_else(|| (!has_profile).then(|| FIRST_REGION.to_owned()));
            (region, Some(server_of(url)), place(BucketKind::S3, path.split_once('/'), S3_FORM)?)
        };
        if region.as_ref().is_some_and(|region| !is_region(region)) {
            return Err(ExitCode::Local
                .error("its region has other characters than letters, digits and `-`"));
        }
        let version = value("version").filter(|version| !version.is_empty());
        Ok(Self { place, version, region, server, login })
    }

    fn of_google(url: &Url) -> Result<Self, Diagnostic> {
        let labels = url.host_str().and_then(|host| host.strip_suffix(GOOGLE));
        let mut parts = url.path().splitn(5, '/').skip(1);
        let (Some("storage"), Some(_), Some(bucket), Some(path)) =
            (parts.next(), parts.next(), parts.next(), parts.next())
        else {
            return Err(bad(GOOGLE_FORM));
        };
        if labels.is_none_or(|labels| labels.contains('.')) {
            return Err(bad(GOOGLE_FORM));
        }
        let generation = url.fragment().filter(|text| !text.is_empty());
        if generation.is_some_and(|text| text.parse::<u64>().is_err()) {
            return Err(ExitCode::Local.error("the generation after `#` is not a number"));
        }
        Ok(Self {
            place: place(BucketKind::Google, Some((bucket, path)), GOOGLE_FORM)?,
            version: generation.map(str::to_owned),
            region: None,
            server: None,
            login: None,
        })
    }

    /// The address that a user can allow: of Amazon's and Google's servers only that of the bucket.
    pub fn bucket_url(&self) -> Option<Url> {
        let bucket = &self.place.bucket;
        let url = match (&self.server, self.place.kind) {
            (Some(server), _) => match server.host_str().filter(|host| is_of_amazon(host)) {
                Some(host) => format!("https://{bucket}.{host}/"),
                None => return Some(server.clone()),
            },
            (None, BucketKind::Google) => format!("https://{bucket}.storage.googleapis.com/"),
            (None, BucketKind::S3 | BucketKind::Azure) => {
                format!("https://{bucket}.s3.amazonaws.com/")
            }
        };
        url.parse().ok()
    }

    /// The server that the source chose, unless it is Amazon's or Google's.
    pub fn own_server(&self) -> Option<&Url> {
        self.server.as_ref()
    }

    pub fn is_of_google(&self) -> bool {
        self.place.kind == BucketKind::Google
    }

    /// What the address says in place of variables of the environment.
    pub(super) fn variables(&self) -> Vec<(&'static str, &str)> {
        let region = self.region.iter().map(|region| (environment::AWS_REGION, region.as_str()));
        let server = self.server.iter().flat_map(|server| {
            // Without a final slash, as the library needs it.
            let server = server.as_str().trim_end_matches('/');
            let endpoints = environment::AWS_ENDPOINTS.map(|name| (name, server));
            endpoints.into_iter().chain([("AWS_VIRTUAL_HOSTED_STYLE_REQUEST", "false")])
        });
        region.chain(server).collect()
    }
}

impl SourceLogin {
    fn of(value: &impl Fn(&str) -> Option<String>) -> Option<Self> {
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

/// The region, the server if the library does not know it, and the bucket if the host has it. `None` for hosts
/// of others.
type OfAmazon<'h> = Option<(String, Option<Url>, Option<&'h str>)>;

fn is_of_amazon(host: &str) -> bool {
    AMAZON.iter().any(|domain| host.ends_with(domain))
}

fn of_amazon(host: &str) -> Result<OfAmazon<'_>, Diagnostic> {
    let found = AMAZON.into_iter().find_map(|domain| Some((host.strip_suffix(domain)?, domain)));
    let Some((labels, domain)) = found else {
        return Ok(None);
    };
    let region = |label: &str| {
        let region = label.strip_prefix("s3").unwrap_or(label);
        region.strip_prefix('-').unwrap_or(region).to_owned()
    };
    let (bucket, region) = match labels.split('.').collect::<Vec<_>>()[..] {
        ["s3"] => (None, FIRST_REGION.to_owned()),
        [label] => (None, region(label)),
        // The tools look for a bucket named `s3`, which cannot exist, or for a region without a name.
        ["s3", _] | [_, "s3"] => return Err(bad(AMAZON_FORM)),
        [bucket, label] => (Some(bucket), region(label)),
        [bucket, _, region] => (Some(bucket), region.to_owned()),
        _ => return Err(bad(AMAZON_FORM)),
    };
    let server = format!("https://s3.{region}{domain}").parse().ok();
    Ok(Some((region, server.filter(|_| domain != AMAZON[0]), bucket)))
}

fn server_of(url: &Url) -> Url {
    let mut server = url.clone();
    server.set_path("");
    server.set_query(None);
    server.set_fragment(None);
    // Both calls fail only for URLs without a host.
    let _ = server.set_username("");
    let _ = server.set_password(None);
    server
}

/// `parts` are the bucket and the path in it.
fn place(
    kind: BucketKind,
    parts: Option<(&str, &str)>,
    form: &str,
) -> Result<BucketPlace, Diagnostic> {
    let parts = parts.filter(|(bucket, _)| is_bucket_name(bucket));
    let (bucket, path) = parts.ok_or_else(|| bad(form))?;
    let prefix = Key::from_url_path(path).map_err(|_| {
        ExitCode::Local.error("its path has an empty part, `.` or `..`, or is not UTF-8")
    })?;
    Ok(BucketPlace { kind, bucket: bucket.to_owned(), prefix })
}

fn bad(form: &str) -> Diagnostic {
    ExitCode::Local.error("the tools find no bucket and path in its URL").hint(form)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(source: &str) -> Result<ObjectAddress, Diagnostic> {
        let (getter, url) = source.split_once("::").unwrap();
        ObjectAddress::parse(getter, &url.parse().unwrap())
    }

    /// `tofu` 1.12.6 asked an object store for the same, except for the last row.
    #[test]
    fn addresses_lead_to_the_same_objects_as_with_the_tools() {
        for (source, place, region) in [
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
            assert_eq!(address.place.to_string(), place, "{source}");
            assert_eq!(address.region.as_deref().unwrap_or_default(), region, "{source}");
        }
    }

    #[test]
    fn allowing_a_server_of_amazon_allows_no_bucket() {
        for (source, url) in [
            ("s3::https://s3.amazonaws.com/mods/a", "https://mods.s3.amazonaws.com/"),
            (
                "s3::https://mods.s3.cn-north-1.amazonaws.com.cn/a",
                "https://mods.s3.cn-north-1.amazonaws.com.cn/",
            ),
            ("s3::https://minio.example/mods/a", "https://minio.example/"),
        ] {
            let found = parse(source).ok().and_then(|it| it.bucket_url());
            assert_eq!(found.map(String::from).as_deref(), Some(url));
        }
    }

    #[test]
    fn addresses_that_the_tools_cannot_fetch_are_refused() {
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
            "s3::https://minio.example/mods/a%2F%2Fb",
            "s3::https://minio.example/mods/a%2F..%2Fb",
            &format!("s3::https://minio.example/mods/{}", "a".repeat(LONGEST)),
        ] {
            assert!(parse(source).is_err(), "{source}");
        }
    }

    #[test]
    fn credentials_in_the_query_are_found() {
        let login = |query: &str| parse(&format!("s3::https://h/b/k?{query}")).unwrap().login;
        assert_eq!(login("archive=zip"), None);
        assert_eq!(
            login("aws_profile=work&aws_access_key_id=a"),
            Some(SourceLogin::Profile("work".to_owned()))
        );
        let (id, secret, token) = ("a".to_owned(), Secret::new("b c"), Secret::new(""));
        let key = SourceLogin::Key { id, secret, token };
        assert_eq!(login("aws_access_key_secret=b+c&aws_access_key_id=a"), Some(key));
    }
}
