//! The JSON output of `outdated`.

use serde::Serialize;

/// An element of `outdated`: a provider or a module call in one root module.
#[derive(Debug, Serialize)]
pub struct OutdatedJsonRow {
    /// `provider` or `module`.
    pub kind: &'static str,
    pub address: String,
    /// Only for modules: the names of the calls that lead to it from the root module.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
    /// The root module, with `--recursive`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub root: Option<String>,
    /// Canonical for providers, as written for modules. May be empty.
    pub constraints: String,
    pub locked: Option<String>,
    /// Only for modules: the installed version, or null.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[expect(clippy::option_option, reason = "an absent key differs from null")]
    pub installed: Option<Option<String>>,
    /// The newest version that the constraints allow.
    pub allowed: Option<String>,
    /// The newest version with the major number of the locked or installed one.
    pub same_major: Option<String>,
    /// The newest version that is not a prerelease.
    pub newest: Option<String>,
    /// The newest prerelease, if it is newer than `newest`.
    pub newer_prerelease: Option<String>,
    /// The newest version that is held back because of its date.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub held_back: Option<HeldBackJson>,
    /// Whether a newer version than the locked or installed one is allowed.
    pub behind: bool,
}

/// A version that `min_age` or `not_after` holds back.
#[derive(Debug, Serialize)]
pub struct HeldBackJson {
    pub version: String,
    /// In the form `2026-12-01T12:00:00Z`; null if it was released after `not_after`.
    pub until: Option<String>,
}
