//! The arguments that select packages and their versions: `ADDRESS[@VERSIONS]`.

use std::str::FromStr;

use crate::address::getter::Getter;
use crate::address::hostname::Hostname;
use crate::address::module::{ModuleAddr, RemoteModule, split_subdir};
use crate::address::package_pattern::PackagePattern;
use crate::address::path_pattern::PathPattern;
use crate::address::provider::{ProviderAddr, ProviderSource};
use crate::address::tool::Tool;
use crate::diagnostic::{Diagnostic, ErrorKind, ResultExt};
use crate::version::{ModuleConstraints, TagConstraint, VersionConstraints};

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

        let (address, constraint) = split_constraint(text);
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
                    "is built into Terraform and OpenTofu, and has no package",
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
        ModuleAddr::looks_like(split_constraint(text).0)
    }

    /// Parses `ADDRESS[@CONSTRAINT]` with the default host of `tool`.
    ///
    /// Fails if the address is not that of a registry module, or the constraint is invalid.
    pub fn parse(text: &str, tool: Tool) -> Result<Self, Diagnostic> {
        PackagePattern::reject(text)?;

        let (address, constraints) = split_constraint(text);

        let addr = ModuleAddr::parse(address, tool)
            .with_context(|| format!("`{text}` is not a module address"))?;
        let constraints =
            constraints.map(|constraint| parse_constraint(constraint, text)).transpose()?;

        Ok(Self { addr, constraints })
    }
}

/// A repository and the requested tags.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RepositoryRequest {
    /// A source with the getter `git`.
    pub module: RemoteModule,
    /// `None` means all tags.
    pub tags: Option<TagConstraint>,
}

impl RepositoryRequest {
    /// Whether an argument names a repository. `HOST/A/B` and `HOST/A/B/C` have the shape of a
    /// provider and of a module, so they count only if the tools' shorthand or `.git` says so.
    pub fn looks_like(text: &str) -> bool {
        let (address, _) = split_versions(text);
        if PackagePattern::looks_like(address) || address.trim().contains(char::is_whitespace) {
            return false;
        }

        let package = split_subdir(address).package;
        let parts: Vec<&str> = package.split('/').collect();
        let has_git_host = Hostname::looks_like(parts[0])
            && Tool::ALL.iter().all(|tool| tool.default_host() != parts[0]);
        let has_suffix = parts.last().is_some_and(|name| name.strip_suffix(".git").is_some());

        PathPattern::looks_like(address)
            || (has_git_host && parts.len() > 1 && (has_suffix || !matches!(parts.len(), 3 | 4)))
    }

    /// Parses any spelling of a repository. One without a scheme is fetched over https.
    ///
    /// Fails if the source is not a git repository, or the text after the `@` is invalid.
    pub fn parse(text: &str, tool: Tool) -> Result<Self, Diagnostic> {
        let (address, tags) = split_versions(text);

        let module = match RemoteModule::parse(address, tool) {
            Ok(module) if module.getter() == Getter::Git => module,
            _ if address.contains("://") && address.contains("::") => {
                return Err(ErrorKind::Usage.error("only a git repository has versions"));
            }
            _ if address.contains("://") => RemoteModule::parse(&format!("git::{address}"), tool)?,
            _ => RemoteModule::parse(&format!("git::https://{address}"), tool)?,
        };

        let parse_tags = |tags: &str| {
            TagConstraint::parse(tags).ok_or_else(|| {
                ErrorKind::Usage
                    .error(format!("`{tags}` is neither a tag with a version nor a constraint"))
                    .hint("write a tag such as `v1.2.0`, or a constraint such as `>= 1.2`")
            })
        };
        Ok(Self { module, tags: tags.map(parse_tags).transpose()? })
    }
}

/// A pattern, and the requested versions of its matches. Empty constraints mean any version.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PatternRequest {
    pub pattern: PackagePattern,
    pub provider_constraints: VersionConstraints,
    pub module_constraints: ModuleConstraints,
}

impl PatternRequest {
    /// Requests any version.
    pub fn new(pattern: PackagePattern) -> Self {
        Self {
            pattern,
            provider_constraints: VersionConstraints::default(),
            module_constraints: ModuleConstraints::default(),
        }
    }

    /// Parses `PATTERN[@CONSTRAINT]` with the default host of `tool`.
    ///
    /// Fails if the pattern is invalid, or the constraint is invalid for a kind that it matches.
    pub fn parse(text: &str, tool: Tool) -> Result<Self, Diagnostic> {
        let Some((address, constraint)) = text.split_once('@') else {
            return PackagePattern::parse(text, tool).map(Self::new);
        };

        let mut request = Self::new(PackagePattern::parse(address, tool)?);
        if constraint.trim().is_empty() {
            return Err(ErrorKind::Usage
                .error(invalid_constraint(text))
                .hint("remove the `@` to allow any version"));
        }

        if request.pattern.providers.is_some() {
            request.provider_constraints = parse_constraint(constraint, text)?;
        }
        if request.pattern.modules.is_some() {
            request.module_constraints = parse_constraint(constraint, text)?;
        }

        Ok(request)
    }
}

/// Splits `ADDRESS[@VERSIONS]` at the `@` before its versions. The `@` after the user in a URL or in
/// `USER@HOST:PATH` does not count.
pub fn split_versions(text: &str) -> (&str, Option<&str>) {
    let start = text.find("://").map_or(0, |at| at + "://".len());
    let ends: &[char] = if start == 0 { &['/', ':'] } else { &['/'] };
    let path = text[start..].find(ends).map_or(start, |at| start + at);

    match text[path..].split_once('@') {
        Some((before, versions)) => (&text[..path + before.len()], Some(versions)),
        None => (text, None),
    }
}

fn split_constraint(text: &str) -> (&str, Option<&str>) {
    text.split_once('@').map_or((text, None), |(address, constraint)| (address, Some(constraint)))
}

/// Parses the `constraint` that follows the `@` in the argument `text`.
fn parse_constraint<C>(constraint: &str, text: &str) -> Result<C, Diagnostic>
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
fn invalid_constraint(text: &str) -> String {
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
            ("terraform.io/builtin/terraform", "is built into Terraform and OpenTofu"),
            ("-/aws", "is a legacy address"),
            ("", "is not a provider address"),
        ] {
            let error = parse(text).unwrap_err();
            assert!(error.to_string().starts_with(&format!("`{text}` {problem}")), "{error}");
        }
    }

    #[test]
    fn repository_is_told_from_a_package_by_its_spelling() {
        for (text, expected) in [
            ("github.com/acme/vpc@v1.0.0", Some("git::https://github.com/acme/vpc.git")),
            ("git.test/acme/vpc.git", Some("git::https://git.test/acme/vpc.git")),
            ("git.test:8443/vpc@>= 1", Some("git::https://git.test:8443/vpc")),
            ("git@git.test:acme/vpc.git@1.0", Some("git::ssh://git@git.test/acme/vpc.git")),
            ("ssh://git@git.test/acme/vpc", Some("git::ssh://git@git.test/acme/vpc")),
            ("git::file:///srv/vpc", Some("git::file:///srv/vpc")),
            ("git.test/acme/vpc", None),
            ("git.test/acme/vpc/aws", None),
            ("acme/net@1.0.0", None),
            ("github.com/acme/*", None),
        ] {
            let request = RepositoryRequest::looks_like(text)
                .then(|| RepositoryRequest::parse(text, Tool::Terraform).unwrap());
            assert_eq!(
                request.as_ref().map(|request| request.module.package()),
                expected,
                "{text}"
            );
        }
    }
}
