//! Takes the place of `aws_sdk` in a build without the cargo feature `aws-profiles`.

use std::path::PathBuf;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_settings::Environment;

use crate::bucket::aws_login::AwsProfile;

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
