//! Turns errors of a registry into those of files, with their advice.

use std::io;
use std::path::Path;

use crate::address::OciNameError;
use crate::disk::{DiskError, RemoteFault};
use crate::failure::{Classify, with_causes};
use crate::registry::OciError;

/// Returns a closure that adds the `action` and the `place` of a file to a registry's error.
pub(super) fn fault<'p>(
    action: &'static str,
    place: &'p Path,
) -> impl Fn(OciError) -> DiskError + 'p {
    move |error| of(action, place, &error)
}

/// Like [`fault`], for names that a registry cannot have.
pub(super) fn bad_name<'p>(
    action: &'static str,
    place: &'p Path,
) -> impl Fn(OciNameError) -> DiskError + 'p {
    move |error| of(action, place, &error)
}

fn of(action: &'static str, place: &Path, error: &impl Classify) -> DiskError {
    let (message, advice) = (with_causes(error), error.classify());
    DiskError::on(action, place)(io::Error::other(RemoteFault { message, advice }))
}
