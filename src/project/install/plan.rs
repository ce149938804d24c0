//! Decides how a root module gets a provider package. `install` applies the plan, and its preview
//! prints it.

use crate::install::plugin_cache::PluginCacheEntry;

/// Where a package is on this machine. Each field costs disk reads, so the observation ends with
/// the first copy that it finds.
#[derive(Debug, Default)]
pub(super) struct LocalAvailability {
    /// Whether the destination has the files that the lock file requires.
    pub(super) is_installed: bool,
    /// The entry in the tools' plugin cache, if the tools would use it.
    pub(super) plugin_cache_entry: Option<PluginCacheEntry>,
    /// Whether the package is locked, and the package cache has that version.
    pub(super) is_cached: bool,
}

/// The cheapest way to get a package into its destination.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum ProviderPlan {
    Keep,
    /// Links to this entry of the tools' plugin cache.
    Link(PluginCacheEntry),
    /// Takes the package from the package cache. If the cached package is damaged or matches no
    /// locked hash, it is downloaded after all.
    FromCache,
    Download,
}

impl ProviderPlan {
    pub(super) fn new(observation: LocalAvailability) -> Self {
        match observation {
            LocalAvailability { is_installed: true, .. } => Self::Keep,
            LocalAvailability { plugin_cache_entry: Some(entry), .. } => Self::Link(entry),
            LocalAvailability { is_cached: true, .. } => Self::FromCache,
            LocalAvailability { .. } => Self::Download,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn plan_takes_the_nearest_copy() {
        let entry = || PluginCacheEntry { h1: "h1:a".parse().unwrap(), verdict: None };

        for (is_installed, plugin_cache_entry, is_cached, expected) in [
            (true, Some(entry()), true, ProviderPlan::Keep),
            (false, Some(entry()), true, ProviderPlan::Link(entry())),
            (false, None, true, ProviderPlan::FromCache),
            (false, None, false, ProviderPlan::Download),
        ] {
            let observation = LocalAvailability { is_installed, plugin_cache_entry, is_cached };
            assert_eq!(ProviderPlan::new(observation), expected);
        }
    }
}
