//! The tool that the user works with. It decides the default host and the file formats.

use std::fmt;
use std::str::FromStr;

use crate::diagnostic::{Classification, Classify, ErrorKind};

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
    pub const NEWEST_KNOWN: &str = "Terraform 1.17, OpenTofu 1.13 and Terragrunt 1.1";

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
    type Err = ToolError;

    fn from_str(text: &str) -> Result<Self, ToolError> {
        Self::ALL
            .into_iter()
            .find(|tool| tool.name() == text)
            .ok_or_else(|| ToolError(text.to_owned()))
    }
}

/// A text that names neither Terraform nor OpenTofu.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("`{0}` is neither `terraform` nor `tofu`")]
pub struct ToolError(pub(crate) String);

impl Classify for ToolError {
    fn classify(&self) -> Classification {
        ErrorKind::Usage.into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_parse_back() {
        for tool in [Tool::Terraform, Tool::Tofu] {
            assert_eq!(tool.to_string().parse(), Ok(tool));
        }
        assert!("opentofu".parse::<Tool>().is_err());
    }
}
