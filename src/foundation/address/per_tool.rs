//! Addresses in files that both tools share.

use crate::address::tool::Tool;

/// An address or pattern as each tool reads it. Without a host, it means the tool's own registry.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PerTool<T> {
    terraform: Option<T>,
    tofu: Option<T>,
}

impl<T> PerTool<T> {
    /// Parses an address for both tools.
    ///
    /// Fails if both refuse it. They can disagree, since only Terraform allows `_` in the
    /// namespaces of providers.
    pub fn parse<E>(parse: impl Fn(Tool) -> Result<T, E>) -> Result<Self, E> {
        match (parse(Tool::Terraform), parse(Tool::Tofu)) {
            (Err(error), Err(_)) => Err(error),
            (terraform, tofu) => Ok(Self { terraform: terraform.ok(), tofu: tofu.ok() }),
        }
    }

    /// The address as `tool` reads it; `None` if that tool refuses it.
    pub fn get(&self, tool: Tool) -> Option<&T> {
        match tool {
            Tool::Terraform => self.terraform.as_ref(),
            Tool::Tofu => self.tofu.as_ref(),
        }
    }

    /// Whether `is_match` holds for the address of either tool.
    pub fn any(&self, is_match: impl Fn(&T) -> bool) -> bool {
        self.terraform.iter().chain(&self.tofu).any(is_match)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::address::provider::ProviderAddr;

    #[test]
    fn addresses_without_a_host_mean_the_registry_of_each_tool() {
        let read = |text: &str| PerTool::parse(|tool| ProviderAddr::parse(text, tool)).unwrap();
        let short = read("acme/net");
        let full = read("example.com/acme/net");

        for tool in Tool::ALL {
            let host =
                |addr: &PerTool<ProviderAddr>| addr.get(tool).unwrap().hostname().to_string();
            assert_eq!(host(&short), tool.default_host());
            assert_eq!(host(&full), "example.com");
        }

        let terraform_only = read("acme_corp/net");
        assert!(terraform_only.get(Tool::Terraform).is_some());
        assert!(terraform_only.get(Tool::Tofu).is_none());
        assert!(PerTool::parse(|tool| ProviderAddr::parse("-/aws", tool)).is_err());
    }
}
