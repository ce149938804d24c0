//! A module on the command line: `[HOST/]NAMESPACE/NAME/SYSTEM[@CONSTRAINT]`.

use std::str::FromStr;

use crate::address::module::registry::ModuleAddr;
use crate::address::package_pattern::PackagePattern;
use crate::address::tool::Tool;
use crate::diagnostic::{Diagnostic, ErrorKind, ResultExt};
use crate::version::ModuleConstraints;

/// A module and the requested versions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ModuleRequest {
    pub addr: ModuleAddr,
    /// The requested versions; `None` means any version.
    pub constraints: Option<ModuleConstraints>,
}

impl ModuleRequest {
    /// Whether an argument is the address of a module, with or without a constraint.
    pub fn looks_like_module(text: &str) -> bool {
        ModuleAddr::looks_like(text.split_once('@').map_or(text, |(address, _)| address))
    }

    /// Parses `ADDRESS[@CONSTRAINT]` with the default host of `tool`.
    ///
    /// Fails if the address is not that of a registry module, or the constraint is invalid.
    pub fn parse(text: &str, tool: Tool) -> Result<Self, Diagnostic> {
        PackagePattern::reject(text)?;

        let (address, constraints) = match text.split_once('@') {
            Some((address, constraints)) => (address, Some(constraints)),
            None => (text, None),
        };

        let addr = ModuleAddr::parse(address, tool)
            .with_context(|| format!("`{text}` is not a module address"))?;
        let constraints =
            constraints.map(|constraint| parse_constraint(constraint, text)).transpose()?;

        Ok(Self { addr, constraints })
    }
}

/// Parses the `constraint` that follows the `@` in the argument `text`.
pub(crate) fn parse_constraint<C>(constraint: &str, text: &str) -> Result<C, Diagnostic>
where
    C: FromStr<Err: Into<Diagnostic>>,
{
    if constraint == "latest" {
        return Err(ErrorKind::Usage
            .error(invalid_constraint(text))
            .hint("remove `@latest`; the newest version is the default"));
    }

    constraint.parse().with_context(|| invalid_constraint(text))
}

/// The message for an argument with an invalid constraint.
pub(crate) fn invalid_constraint(text: &str) -> String {
    format!("`{text}` has no valid version constraint after the `@`")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn module_addresses_are_recognized_by_their_parts() {
        for (text, expected) in [
            ("a/b/c", true),
            ("a/b/c@~>1.0", true),
            ("example.com/a/b/c", true),
            ("example.com/a/b", false),
            ("localhost/a/b", false),
            ("a/b@1.0/2", false),
        ] {
            assert_eq!(ModuleRequest::looks_like_module(text), expected, "{text}");
        }
    }

    #[test]
    fn constraints_use_the_module_grammar() {
        let parse = |text: &str| ModuleRequest::parse(text, Tool::Terraform);
        let request = parse("a/b/c@v1.0").unwrap();
        assert_eq!(request.constraints.unwrap().to_string(), "v1.0");
        assert_eq!(parse("a/b/c@").unwrap_err().to_string(), invalid_constraint("a/b/c@"));
        assert_eq!(parse("a/b/C").unwrap_err().to_string(), "`a/b/C` is not a module address");
    }
}
