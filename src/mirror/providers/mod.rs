//! Adds provider packages to a mirror.
//!
//! - `run` compares the resolved packages with each catalog, and schedules the rest.
//! - `package` verifies and stores one package.
//! - `batch` collects the stored packages of a provider, and adds them to its catalog.
//! - `locks` compares packages with the lock files that need them.
//! - `unindexed` finds the in-house packages that are in the mirror, but in no catalog.

mod batch;
mod locks;
mod package;
mod run;
mod unindexed;

pub use batch::find_package;
pub(crate) use package::pinned_key;
pub use package::preview_package;
pub use run::{ExistingPackageCheck, ProviderMirror, ProviderOptions};
pub(crate) use run::{MirroredProviders, mirrored_platforms};
