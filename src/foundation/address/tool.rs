//! The tool that the user works with. It decides the default host and the file formats, so an address
//! in a file that both tools share has one meaning for each.

use std::fmt;
use std::str::FromStr;

use crate::diagnostic::ParseError;

/// Terraform or OpenTofu. Comments call the two "the tools".
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub enum Tool {
    /// `terraform`, whose default registry is `registry.terraform.io`.
    #[default]
    Terraform,
    /// `tofu`, whose default registry is `registry.opentofu.org`.
    Tofu,
}

impl Tool {
    /// The newest releases whose features this program knows. `docs/reference/support.md` has the same.
    pub const NEWEST_KNOWN: &str = "Terraform 1.17, OpenTofu 1.13 and Terragrunt 1.2";

    /// Both tools, Terraform first.
    pub const ALL: [Self; 2] = [Self::Terraform, Self::Tofu];

    /// OpenTofu for Terraform, and Terraform for OpenTofu.
    #[must_use]
    pub fn other(self) -> Self {
        match self {
            Self::Terraform => Self::Tofu,
            Self::Tofu => Self::Terraform,
        }
    }

    /// The registry host of addresses without a host.
    pub fn default_host(self) -> &'static str {
        match self {
            Self::Terraform => "registry.terraform.io",
            Self::Tofu => "registry.opentofu.org",
        }
    }

    /// The program's name, as used by `--tool` and in the header of the lock file.
    pub fn name(self) -> &'static str {
        match self {
            Self::Terraform => "terraform",
            Self::Tofu => "tofu",
        }
    }
}

impl fmt::Display for Tool {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl FromStr for Tool {
    type Err = ParseError;

    fn from_str(text: &str) -> Result<Self, ParseError> {
        let tool = Self::ALL.into_iter().find(|tool| tool.name() == text);
        tool.ok_or_else(|| ParseError::new(format!("`{text}` is neither `terraform` nor `tofu`")))
    }
}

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
    fn names_parse_back() {
        for tool in [Tool::Terraform, Tool::Tofu] {
            assert_eq!(tool.to_string().parse(), Ok(tool));
        }
        assert!("opentofu".parse::<Tool>().is_err());
    }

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
