//! Takes the place of `aws_sdk` in a build without the cargo feature `aws-profiles`.

#![expect(clippy::unused_async, reason = "the functions of `aws_sdk` are async")]

use std::path::PathBuf;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_settings::Environment;

use crate::bucket::aws_credentials::{AwsKey, BoxError};
use crate::bucket::aws_profile::AwsProfile;
use crate::http::Client;

/// No profile is ever read, so there is no login.
#[derive(Debug, Clone)]
pub(super) enum ProfileLogin {}

impl ProfileLogin {
    pub(super) fn name(&self) -> &str {
        match *self {}
    }

    pub(super) async fn log_in(&self, _: &Client) -> Result<AwsKey, BoxError> {
        match *self {}
    }
}

/// Fails if a file has any text. To ignore it could mean to sign with another identity.
pub(super) async fn read_profile(
    _: &Environment,
    _: &str,
    files: [(PathBuf, String); 2],
) -> Result<Option<AwsProfile>, Diagnostic> {
    let Some((path, _)) = files.iter().find(|(_, text)| !text.trim().is_empty()) else {
        return Ok(None);
    };

    Err(ErrorKind::Authentication
        .error("this build lacks the cargo feature `aws-profiles`")
        .context(format!("cannot read the AWS profiles in `{}`", path.display()))
        .hint("build `provender` again without `--no-default-features`, or with `--features aws-profiles`")
        .hint("or set `AWS_ACCESS_KEY_ID`, `AWS_SECRET_ACCESS_KEY` and `AWS_REGION`"))
}
