//! Which versions a resolution has to keep, and which it may select again.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use provender_configuration::UnresolvedCall;
use provender_configuration::lockfile::ModuleLock;
use provender_foundation::address::{CallKey, ProviderAddr};
use provender_foundation::version::{ModuleVersion, Version};

/// How a resolution departs from the lock files. By default, everything keeps its locked version.
#[derive(Debug, Clone, Default)]
pub struct VersionOverrides {
    /// Versions that replace the locked ones.
    pub providers: BTreeMap<ProviderAddr, Version>,
    /// Versions for calls of registry modules. A version that its call rejects is ignored.
    pub modules: BTreeMap<CallKey, ModuleVersion>,
    /// The calls of branches and moving tags that take the newest commit. The calls below them
    /// stay locked.
    pub followed_branches: BTreeSet<CallKey>,
    /// Entries for the calls that no entry of the module lock fits.
    pub fallback_entries: ModuleLock,
    /// Whether every dependency gets its newest allowed version, as with `--upgrade`.
    pub unpins_all: bool,
    /// The dependencies that do so because the user has named them.
    pub named_providers: BTreeSet<ProviderAddr>,
    pub named_modules: Vec<ModuleSelector>,
    pub rejected_versions: RejectedVersions,
    /// Whether the modules in `direct` are left out, as for a mirror.
    pub skips_direct: bool,
    /// Whether the lock files come from a merge. Their entries then stay as the two sides have them,
    /// even if a source now has other files. A package that is out of reach fails, also offline.
    pub is_merge: bool,
}

/// What happens to a provider whose locked version the constraints no longer allow.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum RejectedVersions {
    /// The resolution fails, as in the tools.
    #[default]
    Refuse,
    /// The provider gets a newer version, within the same major version if possible.
    Raise,
    /// Like `Raise`, but the provider gets an older version if no newer version fits. A provider or
    /// a module also does if its source has only older ones.
    RaiseOrLower,
}

impl VersionOverrides {
    pub(super) fn unpins_provider(&self, addr: &ProviderAddr) -> bool {
        self.unpins_all || self.named_providers.contains(addr)
    }

    /// Whether the user has named this very call or its source, and not just a call above it.
    pub(super) fn names_call(&self, call: &UnresolvedCall) -> bool {
        self.named_modules.iter().any(|named| match named {
            ModuleSelector::Call(key) => *key == *call.key,
            ModuleSelector::Address(_) | ModuleSelector::Source(_) => {
                named.matches(&call.key, call.source.id().as_str())
            }
        })
    }

    pub(super) fn unpins_call(&self, call: &UnresolvedCall) -> bool {
        let matches = |named: &ModuleSelector| named.matches(&call.key, call.source.id().as_str());
        self.unpins_all
            || self.followed_branches.contains(&call.key)
            || self.named_modules.iter().any(matches)
    }
}

/// Which module calls `lock --upgrade` selects again.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ModuleSelector {
    /// The key of a call, e.g. `vpc.subnets`. Includes the modules that it calls.
    Call(String),
    /// The address of a module in a registry, with its host.
    Address(String),
    /// Another source, exactly as the module lock has it.
    Source(String),
}

impl ModuleSelector {
    /// Parses the address of a call as the tools print it, e.g. `module.vpc.module.subnets`.
    pub fn parse_call(text: &str) -> Option<Self> {
        let key = text.strip_prefix("module.")?;
        Some(Self::Call(key.replace(".module.", ".")))
    }

    /// Whether this selector matches the call `key` of a module from `source`.
    pub fn matches(&self, key: &str, source: &str) -> bool {
        let (name, text, separator) = match self {
            Self::Call(name) => (name, key, '.'),
            Self::Address(name) => (name, source, '/'),
            Self::Source(name) => return name == source,
        };

        let rest = text.strip_prefix(name.as_str());
        rest.is_some_and(|rest| rest.is_empty() || rest.starts_with([separator, '?']))
    }
}

impl fmt::Display for ModuleSelector {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Call(key) => write!(f, "module.{}", key.replace('.', ".module.")),
            Self::Address(address) | Self::Source(address) => f.write_str(address),
        }
    }
}

#[cfg(test)]
mod tests {

    use super::*;

    #[test]
    fn selector_matches_a_call_and_its_descendants() {
        let source = "h.example/acme/vpc/aws//a";
        for (name, expected) in [
            (ModuleSelector::parse_call("module.vpc"), true),
            (ModuleSelector::parse_call("module.vpc.module.subnets"), true),
            (ModuleSelector::parse_call("module.vp"), false),
            (ModuleSelector::parse_call("module.subnets"), false),
            (Some(ModuleSelector::Address("h.example/acme/vpc/aws".to_owned())), true),
            (Some(ModuleSelector::Address("h.example/acme/vpc/aw".to_owned())), false),
        ] {
            assert_eq!(name.as_ref().unwrap().matches("vpc.subnets", source), expected, "{name:?}");
        }

        assert_eq!(ModuleSelector::parse_call("acme/vpc/aws"), None);
    }
}
