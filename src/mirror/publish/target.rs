//! [`PublishTarget`]: where `publish` puts a release.

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_packages::context::{MirrorLocation, RunContext};
use provender_packages::report::WriteMode;

use crate::publish::client::{UploadClient, upload};
use crate::publish::store::store_all;
use crate::publish::{CheckedRelease, PublishAction};
use crate::trust::{NewKeyPolicy, TrustPolicy};
use crate::{Mirror, open_mirror};

pub(super) enum PublishTarget {
    /// The server at the host of the address.
    Server(Box<UploadClient>),
    Mirror(Mirror, Box<TrustPolicy>),
    /// A dry run.
    Nowhere,
}

impl PublishTarget {
    /// Opens the mirror at `location`, or prepares an upload if it is `None`. A dry run opens
    /// nothing.
    pub(super) async fn open(
        context: &RunContext<'_>,
        location: Option<&MirrorLocation>,
        mode: WriteMode,
    ) -> Result<Self, Diagnostic> {
        let location = match (mode, location) {
            (WriteMode::DryRun, _) => return Ok(Self::Nowhere),
            (WriteMode::Write, None) => {
                return Ok(Self::Server(Box::new(UploadClient::new(context)?)));
            }
            (WriteMode::Write, Some(location)) => location,
        };
        if matches!(location, MirrorLocation::Http(_)) {
            return Err(ErrorKind::Usage
                .error("`--mirror` needs a directory, a bucket or an OCI registry")
                .hint("to upload to the host of the address, leave out `--mirror`"));
        }

        let mirror = open_mirror(context, location).await?;
        let trust = TrustPolicy::load(context, context.tool, &context.signer_files(None))?;
        Ok(Self::Mirror(mirror, Box::new(trust)))
    }

    /// Uploads or stores versions of one address. The results end early after an error that would repeat
    /// for every version. A server refuses a new key, whatever `new_keys` says.
    pub(super) async fn publish(
        &self,
        context: &RunContext<'_>,
        releases: &[CheckedRelease],
        new_keys: NewKeyPolicy,
    ) -> Vec<Result<PublishAction, Diagnostic>> {
        match self {
            Self::Nowhere => vec![Ok(PublishAction::WouldPublish); releases.len()],
            Self::Mirror(mirror, trust) => {
                let trust = TrustPolicy { new_keys, ..TrustPolicy::clone(trust) };
                let stored = Box::pin(store_all(releases, mirror, &trust)).await;
                stored.unwrap_or_else(|error| vec![Err(error)])
            }
            Self::Server(client) => {
                let mut results = Vec::new();
                for release in releases {
                    results.push(Box::pin(upload(context, client, release)).await);
                    if results.last().is_some_and(is_target_failure) {
                        break;
                    }
                }
                results
            }
        }
    }
}

/// Whether `result` is a failure of the target, rather than a refusal of one release.
pub(super) fn is_target_failure(result: &Result<PublishAction, Diagnostic>) -> bool {
    result.as_ref().is_err_and(|error| error.kind() != ErrorKind::Verification)
}
