//! A module on the command line: `[HOST/]NAMESPACE/NAME/SYSTEM[@CONSTRAINT]`.

use crate::address::{ModuleAddr, ModuleSourceError, Tool};
use crate::failure::{Classification, Classify};
use crate::version::{ModuleConstraints, ModuleConstraintsError};

/// A module and the requested versions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ModuleRequest {
    pub addr: ModuleAddr,
    /// `None` means any version.
    pub constraints: Option<ModuleConstraints>,
}

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ModuleRequestError {
    #[error("`{text}` is not a module address")]
    Address {
        text: String,
        #[source]
        source: ModuleSourceError,
    },
    #[error("`{text}` has no valid version constraint after the `@`")]
    Constraint {
        text: String,
        #[source]
        source: ModuleConstraintsError,
    },
}

impl ModuleRequest {
    /// Whether an argument is the address of a module, with or without a constraint.
    pub fn is_meant(text: &str) -> bool {
        ModuleAddr::is_meant(text.split_once('@').map_or(text, |(address, _)| address))
    }

    /// Parses `ADDRESS[@CONSTRAINT]` with the default host of `tool`.
    pub fn parse(text: &str, tool: Tool) -> Result<Self, ModuleRequestError> {
        let (address, constraints) = match text.split_once('@') {
            Some((address, constraints)) => (address, Some(constraints)),
            None => (text, None),
        };
        let addr = ModuleAddr::parse(address, tool);
        let addr =
            addr.map_err(|source| ModuleRequestError::Address { text: text.to_owned(), source })?;
        let constraints = constraints.map(str::parse).transpose();
        let constraints = constraints
            .map_err(|source| ModuleRequestError::Constraint { text: text.to_owned(), source })?;
        Ok(Self { addr, constraints })
    }
}

impl Classify for ModuleRequestError {
    fn classify(&self) -> Classification {
        match self {
            Self::Address { source, .. } => source.classify(),
            Self::Constraint { source, .. } => source.classify(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_of_modules_are_told_by_their_parts() {
        for (text, expected) in [
            ("a/b/c", true),
            ("a/b/c@~>1.0", true),
            ("example.com/a/b/c", true),
            ("example.com/a/b", false),
            ("localhost/a/b", false),
            ("a/b@1.0/2", false),
        ] {
            assert_eq!(ModuleRequest::is_meant(text), expected, "{text}");
        }
    }

    #[test]
    fn constraints_are_those_of_modules() {
        let parse = |text: &str| ModuleRequest::parse(text, Tool::Terraform);
        let request = parse("a/b/c@v1.0").unwrap();
        assert_eq!(request.constraints.unwrap().to_string(), "v1.0");
        assert!(matches!(parse("a/b/c@"), Err(ModuleRequestError::Constraint { .. })));
        assert!(matches!(parse("a/b/C"), Err(ModuleRequestError::Address { .. })));
    }
}
