//! Addresses in files that both tools share.

use crate::address::tool::Tool;

/// An address or pattern as each tool reads it. Without a host, it means the tool's own registry.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PerTool<T> {
    terraform: Option<T>,
    tofu: Option<T>,
}

impl<T> PerTool<T> {
    /// Reads an address for both tools. One of them may refuse it: only Terraform allows `_` in the
    /// namespaces of providers.
    pub fn read<E>(read: impl Fn(Tool) -> Result<T, E>) -> Result<Self, E> {
        match (read(Tool::Terraform), read(Tool::Tofu)) {
            (Err(error), Err(_)) => Err(error),
            (terraform, tofu) => Ok(Self { terraform: terraform.ok(), tofu: tofu.ok() }),
        }
    }

    /// What it means for `tool`.
    pub fn get(&self, tool: Tool) -> Option<&T> {
        match tool {
            Tool::Terraform => self.terraform.as_ref(),
            Tool::Tofu => self.tofu.as_ref(),
        }
    }

    /// Whether `is_match` holds for any of the meanings.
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
        let read = |text: &str| PerTool::read(|tool| ProviderAddr::parse(text, tool)).unwrap();
        let (short, full) = (read("acme/net"), read("example.com/acme/net"));
        for tool in Tool::ALL {
            let host =
                |addr: &PerTool<ProviderAddr>| addr.get(tool).unwrap().hostname().to_string();
            assert_eq!(host(&short), tool.default_host());
            assert_eq!(host(&full), "example.com");
        }
        let terraform_only = read("acme_corp/net");
        assert!(terraform_only.get(Tool::Terraform).is_some());
        assert!(terraform_only.get(Tool::Tofu).is_none());
        assert!(PerTool::read(|tool| ProviderAddr::parse("-/aws", tool)).is_err());
    }
}
