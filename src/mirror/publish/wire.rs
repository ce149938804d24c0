//! The upload protocol. Its URL is `ADDRESS/VERSION/upload?host=HOST` below the registry's service.
//!
//! `GET` checks the token and returns [`UploadLimits`], since a client that is still sending may
//! miss a response. `PUT` has an [`UploadHeader`] on one line, followed by the archives. It returns
//! an [`UploadResult`], or else an [`UploadError`] with status 409 or 422.

use serde::{Deserialize, Serialize};

use crate::catalog::ReleaseSource;
use crate::publish::PublishAction;
use crate::publish::release::ReleaseManifest;

/// The last segment of the upload URL's path.
pub const UPLOAD_SEGMENT: &str = "upload";
/// The query parameter with the host of the address, which the URL of a service need not show.
pub const HOST_PARAMETER: &str = "host";

/// The response to `GET` on the upload URL, which a client reads before it sends a release.
#[derive(Debug, Serialize, Deserialize)]
pub struct UploadLimits {
    /// The size limit for the whole body, in bytes.
    pub max_size: u64,
}

/// The first line of an upload's body, as JSON. The archives follow it.
#[derive(Debug, Serialize, Deserialize)]
pub struct UploadHeader {
    pub manifest: ReleaseManifest,
    #[serde(default)]
    pub source: ReleaseSource,
    /// The sizes of the archives that follow, in bytes.
    pub sizes: Vec<u64>,
}

/// The response to an upload that the server has accepted.
#[derive(Debug, Serialize, Deserialize)]
pub struct UploadResult {
    pub action: PublishAction,
}

/// The response to a rejected upload, with status 409 or 422.
#[derive(Debug, Serialize, Deserialize)]
pub struct UploadError {
    pub error: String,
    pub hints: Vec<String>,
}
