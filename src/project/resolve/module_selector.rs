//! The module calls and addresses that users can name in `lock --upgrade`.

use std::fmt;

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
