//! The upload protocol. Its URL is `ADDRESS/VERSION/upload?host=HOST` below the registry's service.
//!
//! `GET` checks the token and returns [`UploadLimits`], since a client that is still sending may
//! miss a response. `PUT` has an [`UploadHeader`] on one line, followed by the archives. It returns
//! an [`UploadResult`], or else an [`UploadError`] with status 409 or 422.

use serde::{Deserialize, Serialize};

use crate::mirror::publish::PublishAction;
use crate::mirror::publish::release::Manifest;

/// The last segment of the path.
pub(crate) const UPLOAD_SEGMENT: &str = "upload";
/// The query parameter with the host of the address, which the URL of a service need not show.
pub(crate) const HOST_PARAMETER: &str = "host";

#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct UploadLimits {
    /// The size limit for the whole body, in bytes.
    pub(crate) max_size: u64,
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct UploadHeader {
    pub(crate) manifest: Manifest,
    /// The sizes of the archives that follow, in bytes.
    pub(crate) sizes: Vec<u64>,
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct UploadResult {
    pub(crate) action: PublishAction,
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct UploadError {
    pub(crate) error: String,
    pub(crate) hints: Vec<String>,
}
