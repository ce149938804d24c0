//! A provider on the command line: `ADDRESS[@CONSTRAINT]` (`docs/concepts/projects.md`).

use crate::address::module::{ModuleRequest, parse_constraint};
use crate::address::package_pattern::PackagePattern;
use crate::address::provider::addr::{ProviderAddr, ProviderSource};
use crate::address::tool::Tool;
use crate::diagnostic::{Diagnostic, ErrorKind, ResultExt};
use crate::version::VersionConstraints;

/// A provider and the requested versions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ProviderRequest {
    pub addr: ProviderAddr,
    /// The requested versions. Empty constraints allow any version.
    pub constraints: VersionConstraints,
}

impl ProviderRequest {
    /// Parses `ADDRESS[@CONSTRAINT]` with the default host of `tool`.
    ///
    /// Fails if the address or the constraint is invalid, or if the address is that of a module or
    /// of a provider without packages.
    pub fn parse(text: &str, tool: Tool) -> Result<Self, Diagnostic> {
        PackagePattern::reject(text)?;

        let (address, constraint) = match text.split_once('@') {
            Some((address, constraint)) => (address, Some(constraint)),
            None => (text, None),
        };
        let refused = |problem: &str, hint: &str| {
            Err(ErrorKind::Usage.error(format!("`{text}` {problem}")).hint(hint))
        };

        if ModuleRequest::looks_like_module(address) {
            return refused(
                "is a module address, but this command only accepts providers",
                "the host name in a provider address must contain a dot, e.g. `example.com/acme/net`",
            );
        }

        let source = ProviderSource::parse(address, tool);
        let addr = match source.with_context(|| format!("`{text}` is not a provider address"))? {
            ProviderSource::Installable(addr) => addr,
            ProviderSource::BuiltIn(_) => {
                return refused(
                    "is built into the tool and has no package",
                    "remove it; it does not need to be installed",
                );
            }
            ProviderSource::Legacy(_) => {
                return refused(
                    "is a legacy address without a namespace",
                    "use the provider's namespace, e.g. `hashicorp/aws` instead of `-/aws`",
                );
            }
        };

        if constraint.is_some_and(|text| text.trim().is_empty()) {
            return refused(
                "has nothing after the `@`",
                "remove the `@` to allow any version, or add a constraint, e.g. `@~>5.0`",
            );
        }
        let constraints = parse_constraint(constraint.unwrap_or_default(), text)?;

        Ok(Self { addr, constraints })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(text: &str) -> Result<(String, String), Diagnostic> {
        ProviderRequest::parse(text, Tool::Terraform)
            .map(|request| (request.addr.to_string(), request.constraints.to_string()))
    }

    #[test]
    fn addresses_and_constraints_are_parsed() {
        for (text, addr, constraints) in [
            ("random", "registry.terraform.io/hashicorp/random", ""),
            ("hashicorp/random@~>5.0", "registry.terraform.io/hashicorp/random", "~> 5.0"),
            ("example.com/acme/net@1.2.3", "example.com/acme/net", "1.2.3"),
            ("localhost:8443/acme/net", "localhost:8443/acme/net", ""),
            ("localhost/acme/net@>= 1, != 2.0.0", "localhost/acme/net", ">= 1.0.0, != 2.0.0"),
        ] {
            assert_eq!(parse(text), Ok((addr.to_owned(), constraints.to_owned())), "{text}");
        }
    }

    #[test]
    fn invalid_arguments_have_specific_errors() {
        for (text, problem) in [
            ("terraform-aws-modules/vpc/aws", "is a module address"),
            ("example.com/acme/vpc/aws", "is a module address"),
            ("hashicorp/aws@x", "has no valid version constraint"),
            ("hashicorp/aws@ ", "has nothing after"),
            ("terraform.io/builtin/terraform", "is built into the tool"),
            ("-/aws", "is a legacy address"),
            ("", "is not a provider address"),
        ] {
            let error = parse(text).unwrap_err();
            assert!(error.to_string().starts_with(&format!("`{text}` {problem}")), "{error}");
        }
    }
}
