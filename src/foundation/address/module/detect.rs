//! The shorthands of remote module sources, in the order in which they are tried (facts/modules
//! 1.4).
//!
//! The first shorthand that matches wins. OpenTofu asks a Bitbucket service which kind of
//! repository a `bitbucket.org/…` source is. That would be a request while parsing, and Bitbucket
//! now hosts only Git, so Git is assumed for both tools.
//!
//! If the tools expanded a shorthand to another text, they would download the module again after it
//! was verified. They escape unusual characters in many ways, so shorthands with such characters
//! are refused.

use crate::address::go_url;
use crate::address::module::ModuleSourceError;
use crate::address::module::subdir::split_query;
use crate::address::tool::Tool;

const GITHUB_FORM: &str = "`github.com/OWNER/REPOSITORY`";
const GCS_FORM: &str = "`www.googleapis.com/storage/VERSION/BUCKET/OBJECT`";
const S3_FORM: &str = "an S3 bucket address in path or virtual-host style";

/// The full form of a shorthand: the getter, if the shorthand implies one, and the URL, which may
/// include a `//SUBDIR`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct DetectedSource {
    pub(crate) getter: Option<&'static str>,
    pub(crate) url: String,
}

type DetectResult = Result<Option<DetectedSource>, ModuleSourceError>;

/// Finds the full form of `source`, which has no subdirectory. Returns `None` if it is not a
/// shorthand.
pub(crate) fn detect(source: &str, tool: Tool) -> DetectResult {
    let unusual_error = || ModuleSourceError::UnusualShorthand(source.to_owned());

    let detectors = [detect_github, detect_scp, detect_bitbucket, detect_gcs, detect_s3];
    let detected =
        detectors.iter().find_map(|detector| detector(source, tool).transpose()).transpose()?;
    if detected.as_ref().is_some_and(|detected| !expands_like_tools(source, &detected.url)) {
        return Err(unusual_error());
    }

    match detected.or_else(|| detect_absolute_path(source)) {
        // A `://` in a shorthand hides a subdirectory until the source is expanded.
        Some(_) if split_query(source).0.contains("://") => Err(unusual_error()),
        detected => Ok(detected),
    }
}

/// Whether the tools expand `source` to `url` as well. They escape a URL again if it has a
/// subdirectory.
fn expands_like_tools(source: &str, url: &str) -> bool {
    let (address, query) = split_query(url);
    let has_subdir = address.matches("//").count() > 1;
    let address = if has_subdir { address } else { &address.replace('%', "") };

    // The tools take the path in `git@HOST:PATH` literally, and escape its `%` as we do. Anywhere
    // else, they may read a `%` as an escape.
    let url_part = split_scp(source).map_or(source, |(host, _)| host);

    !source.contains(|c: char| c == '#' || c.is_control())
        && !split_query(url_part).0.contains('%')
        && query != "?"
        && go_url::escape_path(address.as_bytes()) == address
}

fn expansion(getter: Option<&'static str>, url: String) -> DetectedSource {
    DetectedSource { getter, url }
}

fn malformed_error(source: &str, form: &'static str) -> ModuleSourceError {
    ModuleSourceError::MalformedShorthand { text: source.to_owned(), form }
}

fn with_git_suffix(path: &str) -> String {
    let base = path.strip_suffix(".git").unwrap_or(path);
    format!("{base}.git")
}

fn detect_github(source: &str, _: Tool) -> DetectResult {
    if !source.starts_with("github.com/") {
        return Ok(None);
    }

    let error = || malformed_error(source, GITHUB_FORM);
    let (path, query) = split_query(source);
    let mut parts = path.splitn(4, '/').skip(1);
    let owner = parts.next().ok_or_else(error)?;
    let repository = parts.next().ok_or_else(error)?;
    if owner.is_empty() || repository.is_empty() {
        return Err(error());
    }

    let repository = go_url::escape_path(format!("{owner}/{repository}").as_bytes());
    let subdir = match parts.next() {
        Some(subdir) => format!("//{}", go_url::escape_path(subdir.as_bytes())),
        None => String::new(),
    };
    let repository = with_git_suffix(&repository);

    Ok(Some(expansion(Some("git"), format!("https://github.com/{repository}{subdir}{query}"))))
}

/// The host and the rest of `git@HOST:PATH`, which has no port. Only the user `git` is recognised.
fn split_scp(source: &str) -> Option<(&str, &str)> {
    let (host, path) = source.strip_prefix("git@")?.split_once(':')?;
    (!host.is_empty() && !path.is_empty() && !host.contains('/')).then_some((host, path))
}

fn detect_scp(source: &str, _: Tool) -> DetectResult {
    let Some((host, path)) = split_scp(source) else {
        return Ok(None);
    };

    let error = || malformed_error(source, "`git@HOST:PATH`");
    let (path, query) = split_query(path);
    let path = go_url::escape_path(path.strip_prefix('/').unwrap_or(path).as_bytes());
    let query = match query.strip_prefix('?') {
        Some("") | None => String::new(),
        Some(query) => format!("?{}", go_url::sort_query(query).ok_or_else(error)?),
    };

    Ok(Some(expansion(Some("git"), format!("ssh://git@{host}/{path}{query}"))))
}

fn detect_bitbucket(source: &str, _: Tool) -> DetectResult {
    let Some(rest) = source.strip_prefix("bitbucket.org/") else {
        return Ok(None);
    };

    let (path, query) = split_query(rest);
    if path.is_empty() {
        return Err(malformed_error(source, "`bitbucket.org/OWNER/REPOSITORY`"));
    }

    let path = with_git_suffix(&go_url::escape_path(path.as_bytes()));
    Ok(Some(expansion(Some("git"), format!("https://bitbucket.org/{path}{query}"))))
}

fn detect_gcs(source: &str, tool: Tool) -> DetectResult {
    let marker = match tool {
        Tool::Terraform => "googleapis.com/",
        Tool::Tofu => ".googleapis.com/",
    };
    if !source.contains(marker) {
        return Ok(None);
    }

    let parts: Vec<&str> = source.splitn(5, '/').collect();
    let [_, _, version, bucket, object] = parts[..] else {
        return Err(malformed_error(source, GCS_FORM));
    };

    let url = format!("https://www.googleapis.com/storage/{version}/{bucket}/{object}");
    Ok(Some(expansion(Some("gcs"), url)))
}

fn detect_s3(source: &str, _: Tool) -> DetectResult {
    if !source.contains(".amazonaws.com/") {
        return Ok(None);
    }

    let (host, path) = source.split_once('/').unwrap_or((source, ""));
    let labels: Vec<&str> = host.split('.').collect();
    let url = match labels[..] {
        [region, _, _] => format!("https://{region}.amazonaws.com/{path}"),
        [bucket, region, _, _] => format!("https://{region}.amazonaws.com/{bucket}/{path}"),
        [bucket, "s3", region, _, _] => {
            format!("https://s3.{region}.amazonaws.com/{bucket}/{path}")
        }
        _ => return Err(malformed_error(source, S3_FORM)),
    };

    Ok(Some(expansion(Some("s3"), url)))
}

/// An absolute path. A path with a drive letter already parses as a URL, and stays as it is.
fn detect_absolute_path(source: &str) -> Option<DetectedSource> {
    let is_absolute = source.starts_with('/');
    is_absolute.then(|| expansion(None, format!("file://{source}")))
}
