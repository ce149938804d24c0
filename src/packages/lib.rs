//! Finds, downloads, verifies and caches providers and modules.
//!
//! Start reading at [`context::RunContext`], which builds the clients of a command. For a provider,
//! continue with [`provider::PackageSource`] and [`provider::CachedProviderFetcher`]. For a module,
//! continue with [`module::visit_modules`] and [`module::CachedModuleFetcher`].
//!
//! | folder | holds |
//! |---|---|
//! | [`provider`] | provider sources, version selection, download, verification, the plugin cache |
//! | [`module`] | module versions, getters (http, buckets, OCI, files, git), `modules.json` |
//! | [`gate`] | whether a release may be used: rules, a mirror's denials, the minimum age |
//! | [`cache`] | our own cache of providers and modules, by content |
//! | [`report`] | progress, outcomes and the findings of `verify`, as values |
//! | [`context`] | the settings of a run, and the clients and package sources built from them |

pub mod cache;
pub mod context;
pub mod gate;
pub mod module;
mod outage;
pub mod provider;
pub mod report;
