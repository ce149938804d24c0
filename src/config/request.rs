//! A provider on the command line: `ADDRESS[@CONSTRAINT]` (`docs/addresses.md`).

use crate::address::{ProviderAddr, ProviderAddrError, ProviderSource, Tool};
use crate::config::ModuleRequest;
use crate::failure::{Classification, Classify, ExitCode};
use crate::version::{ConstraintsError, VersionConstraints};

/// A provider and the requested versions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ProviderRequest {
    pub addr: ProviderAddr,
    /// Empty means any version.
    pub constraints: VersionConstraints,
}

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum RequestError {
    #[error("`{text}` is not a provider address")]
    Address {
        text: String,
        #[source]
        source: ProviderAddrError,
    },
    #[error("`{text}` has no valid version constraint after the `@`")]
    Constraint {
        text: String,
        #[source]
        source: ConstraintsError,
    },
    #[error("`{text}` has nothing after the `@`")]
    NoConstraint { text: String },
    #[error("`{text}` is a module address, but this command only accepts providers")]
    Module { text: String },
    #[error("`{text}` is built into the tool and has no package")]
    BuiltIn { text: String },
    /// It has the namespace `-`, from before Terraform 0.13.
    #[error("`{text}` is a legacy address without a namespace")]
    Legacy { text: String },
}

impl ProviderRequest {
    /// Parses `ADDRESS[@CONSTRAINT]` with the default host of `tool`.
    pub fn parse(text: &str, tool: Tool) -> Result<Self, RequestError> {
        let (address, constraint) =
            text.split_once('@').map_or((text, None), |(a, c)| (a, Some(c)));
        let owned = || text.to_owned();
        if ModuleRequest::is_meant(address) {
            return Err(RequestError::Module { text: owned() });
        }
        let addr = match ProviderSource::parse(address, tool) {
            Ok(ProviderSource::Installable(addr)) => addr,
            Ok(ProviderSource::BuiltIn(_)) => return Err(RequestError::BuiltIn { text: owned() }),
            Ok(ProviderSource::Legacy(_)) => return Err(RequestError::Legacy { text: owned() }),
            Err(source) => {
                return Err(RequestError::Address { text: owned(), source });
            }
        };
        if constraint.is_some_and(|text| text.trim().is_empty()) {
            return Err(RequestError::NoConstraint { text: owned() });
        }
        let constraints = constraint
            .unwrap_or_default()
            .parse()
            .map_err(|source| RequestError::Constraint { text: owned(), source })?;
        Ok(Self { addr, constraints })
    }
}

impl Classify for RequestError {
    fn classify(&self) -> Classification {
        match self {
            Self::Address { source, .. } => source.classify(),
            Self::Constraint { source, .. } => source.classify(),
            Self::NoConstraint { .. } => ExitCode::Usage
                .hint("remove the `@` to allow any version, or add a constraint, e.g. `@~>5.0`"),
            Self::Module { .. } => ExitCode::Usage
                .hint("the host name in a provider address must contain a dot, e.g. `example.com/acme/net`"),
            Self::BuiltIn { .. } => {
                ExitCode::Usage.hint("remove it; it does not need to be installed")
            }
            Self::Legacy { .. } => ExitCode::Usage
                .hint("use the provider's namespace, e.g. `hashicorp/aws` instead of `-/aws`"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(text: &str) -> Result<(String, String), RequestError> {
        ProviderRequest::parse(text, Tool::Terraform)
            .map(|request| (request.addr.to_string(), request.constraints.to_string()))
    }

    #[test]
    fn addresses_follow_the_contract() {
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
    fn other_arguments_are_refused_by_kind() {
        assert!(matches!(parse("terraform-aws-modules/vpc/aws"), Err(RequestError::Module { .. })));
        assert!(matches!(parse("example.com/acme/vpc/aws"), Err(RequestError::Module { .. })));
        assert!(matches!(parse("hashicorp/aws@x"), Err(RequestError::Constraint { .. })));
        assert!(matches!(parse("hashicorp/aws@ "), Err(RequestError::NoConstraint { .. })));
        assert!(matches!(
            parse("terraform.io/builtin/terraform"),
            Err(RequestError::BuiltIn { .. })
        ));
        assert!(matches!(parse("-/aws"), Err(RequestError::Legacy { .. })));
        assert!(matches!(parse(""), Err(RequestError::Address { .. })));
    }
}
