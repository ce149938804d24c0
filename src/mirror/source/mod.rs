//! A mirror as the source of providers and modules, for `--mirror`.
//!
//! Somebody else may operate the mirror. So `providers` verifies the signatures in its catalogs,
//! every package is compared with its digest, and repositories pass through a private copy.

mod factory;
mod modules;
mod providers;
mod reader;

pub use modules::MirrorDownloads;
pub(crate) use modules::MirrorModules;
pub(crate) use reader::MirrorReader;
