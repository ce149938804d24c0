//! Converts the entries of `required_providers` to source addresses and constraints (facts/modules
//! 5.3).

use std::collections::BTreeMap;

use super::problem::{CONSTRAINT_NOT_TEXT, FoundProblems, Problem, escaped, not_a_constraint};
use super::syntax::{Attribute, Block};
use crate::address::{ProviderAddr, ProviderSource, Tool};
use crate::document::hcl::Constant;
use crate::failure::{Location, with_causes};
use crate::version::{ConstraintsError, ModuleConstraints, VersionConstraints};

/// Each resource copies and compares the address of its provider. No file system could hold a longer one.
const LONGEST_SOURCE: usize = 1000;

/// An entry of `required_providers`.
#[derive(Debug, Clone)]
pub(super) struct Requirement {
    pub(super) source: ProviderSource,
    pub(super) constraints: VersionConstraints,
    pub(super) at: Location,
}

/// Reads the entries of a block by local name. Entries with problems are left out.
pub(super) fn read(
    block: &Block,
    tool: Tool,
    problems: &mut FoundProblems,
) -> BTreeMap<String, Requirement> {
    let mut requirements = BTreeMap::new();
    for entry in &block.content.attributes {
        match requirement(entry, tool) {
            Ok(requirement) => {
                requirements.insert(entry.name.clone(), requirement);
            }
            Err(text) => problems.push(Problem::new(&entry.at, text)),
        }
    }
    requirements
}

fn requirement(entry: &Attribute, tool: Tool) -> Result<Requirement, String> {
    let at = entry.at.clone();
    match &entry.value {
        Constant::Object(members) => {
            check_name(&entry.name, tool)?;
            let (source, constraints) = object_form(&entry.name, members, tool)?;
            Ok(Requirement { source, constraints, at })
        }
        scalar @ (Constant::Text(_) | Constant::Number(_) | Constant::Bool(_)) => {
            let constraints = provider_constraints(scalar)?;
            // Only this form allows upper case. `AWS` then requires `hashicorp/aws`, whatever `aws` is.
            let source = implied(&entry.name.to_lowercase(), tool)?;
            Ok(Requirement { source, constraints, at })
        }
        Constant::Null | Constant::List(_) | Constant::Reference(_) | Constant::Dynamic => {
            let name = escaped(&entry.name);
            Err(format!("the requirement of `{name}` must be a constant string or object"))
        }
    }
}

/// If a key appears twice, the later one wins.
fn object_form(
    name: &str,
    members: &[(String, Constant)],
    tool: Tool,
) -> Result<(ProviderSource, VersionConstraints), String> {
    let mut source = None;
    let mut constraints = VersionConstraints::default();
    for (key, value) in members {
        match key.as_str() {
            "source" => source = Some(provider_source(name, value, tool)?),
            // Numbers are only accepted in the short form.
            "version" => match value {
                Constant::Text(_) => constraints = provider_constraints(value)?,
                Constant::Null
                | Constant::Bool(_)
                | Constant::Number(_)
                | Constant::List(_)
                | Constant::Object(_)
                | Constant::Reference(_)
                | Constant::Dynamic => return Err(CONSTRAINT_NOT_TEXT.to_owned()),
            },
            "configuration_aliases" => {}
            _ => {
                let key = escaped(key);
                return Err(format!("`{key}` is not an argument of a provider requirement"));
            }
        }
    }
    let source = match source {
        Some(source) => source,
        None => implied(name, tool)?,
    };
    Ok((source, constraints))
}

fn provider_source(name: &str, value: &Constant, tool: Tool) -> Result<ProviderSource, String> {
    let name = escaped(name);
    let Constant::Text(text) = value else {
        return Err(format!("the provider source of `{name}` must be a constant string"));
    };
    if text.len() > LONGEST_SOURCE {
        return Err(format!(
            "the provider source of `{name}` has more than {LONGEST_SOURCE} bytes"
        ));
    }
    match ProviderSource::parse(text, tool) {
        Ok(ProviderSource::Legacy(address)) => Err(format!(
            "the provider source of `{name}` is the legacy address `{address}`, which cannot be installed"
        )),
        Ok(source) => Ok(source),
        Err(source) => {
            Err(format!("the provider source of `{name}` is invalid: {}", with_causes(&source)))
        }
    }
}

/// The provider of a local name that is not in `required_providers`.
pub(super) fn implied(name: &str, tool: Tool) -> Result<ProviderSource, String> {
    ProviderAddr::implied(name, tool).map_err(|_| not_a_provider_name(name))
}

fn not_a_provider_name(name: &str) -> String {
    let name = escaped(name);
    format!("`{name}` is not a valid provider name; use only lower-case letters, digits and dashes")
}

/// Refuses local names that are not in normal form, e.g. with upper-case letters or underscores.
pub(super) fn check_name(name: &str, tool: Tool) -> Result<(), String> {
    let normal = match implied(name, tool)? {
        ProviderSource::Installable(addr) => addr.ty() == name,
        ProviderSource::BuiltIn(address) => address.ends_with(&format!("/{name}")),
        ProviderSource::Legacy(_) => false,
    };
    if normal { Ok(()) } else { Err(not_a_provider_name(name)) }
}

/// A constraint for providers. The tools parse it both by the grammar for modules and by a stricter
/// one, so it must be valid in both.
pub(super) fn provider_constraints(value: &Constant) -> Result<VersionConstraints, String> {
    let text = value.as_text().ok_or(CONSTRAINT_NOT_TEXT)?;
    if text.parse::<ModuleConstraints>().is_err() {
        return Err(not_a_constraint(&text));
    }
    text.parse().map_err(|source: ConstraintsError| {
        let cause = with_causes(&source);
        format!("`{}` is not a version constraint for providers: {cause}", escaped(&text))
    })
}
