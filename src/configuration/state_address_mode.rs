//! OpenTofu's translation of provider addresses in a state that Terraform wrote.

use provender_foundation::address::{ProviderAddr, Tool};
use provender_settings::{Environment, environment};

/// How provider addresses in a state are read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StateAddressMode {
    /// Addresses mean exactly the provider that they name.
    Literal,
    /// As OpenTofu reads a state written by Terraform: a provider from Terraform's registry that
    /// the configuration does not require stands for the provider with the same name in OpenTofu's
    /// registry.
    Translated,
}

impl StateAddressMode {
    pub(crate) fn from_environment(tool: Tool, environment: &Environment) -> Self {
        let variable = environment::OPENTOFU_STATEFILE_PROVIDER_ADDRESS_TRANSLATION;
        match (tool, environment.get(variable)) {
            (Tool::Terraform, _) | (Tool::Tofu, Some("0")) => Self::Literal,
            (Tool::Tofu, Some(_) | None) => Self::Translated,
        }
    }

    /// The provider that `addr` in a state stands for, if the configuration does not require `addr`
    /// itself.
    pub fn translate(self, addr: ProviderAddr) -> ProviderAddr {
        match self {
            Self::Literal => addr,
            Self::Translated => addr.with_default_registry(Tool::Tofu).unwrap_or(addr),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_tofu_translates_addresses_and_only_zero_turns_it_off() {
        let translate = |tool, value: Option<&str>, addr: &str| {
            let variable = "OPENTOFU_STATEFILE_PROVIDER_ADDRESS_TRANSLATION";
            let pairs = value.map(|value| (variable.to_owned(), value.to_owned()));
            let addresses = StateAddressMode::from_environment(tool, &pairs.into_iter().collect());
            addresses.translate(addr.parse().unwrap()).to_string()
        };

        let terraform_addr = "registry.terraform.io/a/b";
        let tofu_addr = "registry.opentofu.org/a/b";
        for value in [None, Some(""), Some("1"), Some("false"), Some("00")] {
            assert_eq!(translate(Tool::Tofu, value, terraform_addr), tofu_addr, "{value:?}");
            assert_eq!(translate(Tool::Terraform, value, terraform_addr), terraform_addr);
        }

        assert_eq!(translate(Tool::Tofu, Some("0"), terraform_addr), terraform_addr);
        for other in ["example.com/a/b", tofu_addr] {
            assert_eq!(translate(Tool::Tofu, None, other), other);
            assert_eq!(translate(Tool::Terraform, None, other), other);
        }
    }
}
