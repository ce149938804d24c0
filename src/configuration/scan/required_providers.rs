//! Converts the entries of `required_providers` to source addresses and constraints (facts/modules
//! 5.3).

use std::collections::BTreeMap;

use provender_foundation::address::{ProviderAddr, ProviderSource, Tool};
use provender_foundation::diagnostic::{Location, with_causes};
use provender_foundation::hcl::Constant;
use provender_foundation::version::{ConstraintsError, ModuleConstraints, VersionConstraints};

use crate::scan::problem::{
    CONSTRAINT_NOT_STRING, ConfigProblem, ConfigProblems, escape_for_message,
    invalid_constraint_message,
};
use crate::scan::syntax::{Attribute, Block};

/// The maximum length of a provider source in bytes. Each resource copies and compares the address
/// of its provider, and no file system could store a longer address.
const MAX_SOURCE_LEN: usize = 1000;

/// An entry of `required_providers`.
#[derive(Debug, Clone)]
pub(super) struct RequiredProvider {
    pub(super) source: ProviderSource,
    pub(super) constraints: VersionConstraints,
    pub(super) location: Location,
}

/// Reads the entries of a block by local name. Entries with problems are left out.
pub(super) fn read(
    block: &Block,
    tool: Tool,
    problems: &mut ConfigProblems,
) -> BTreeMap<String, RequiredProvider> {
    let mut requirements = BTreeMap::new();
    for entry in &block.content.attributes {
        match parse_requirement(entry, tool) {
            Ok(requirement) => {
                requirements.insert(entry.name.clone(), requirement);
            }
            Err(text) => problems.push(ConfigProblem::new(&entry.location, text)),
        }
    }

    requirements
}

fn parse_requirement(entry: &Attribute, tool: Tool) -> Result<RequiredProvider, String> {
    let location = entry.location.clone();
    match &entry.value {
        Constant::Object(members) => {
            validate_local_name(&entry.name, tool)?;
            let (source, constraints) = parse_object_form(&entry.name, members, tool)?;
            Ok(RequiredProvider { source, constraints, location })
        }
        scalar @ (Constant::String(_) | Constant::Number(_) | Constant::Bool(_)) => {
            let constraints = parse_provider_constraints(scalar)?;
            // Only this form allows upper case. `AWS` then requires `hashicorp/aws`, whatever `aws`
            // is.
            let source = implied_provider(&entry.name.to_lowercase(), tool)?;
            Ok(RequiredProvider { source, constraints, location })
        }
        Constant::Null | Constant::List(_) | Constant::Reference(_) | Constant::Dynamic => {
            let name = escape_for_message(&entry.name);
            Err(format!("the requirement of `{name}` must be a constant string or object"))
        }
    }
}

/// If a key appears twice, the later one wins.
fn parse_object_form(
    name: &str,
    members: &[(String, Constant)],
    tool: Tool,
) -> Result<(ProviderSource, VersionConstraints), String> {
    let mut source = None;
    let mut constraints = VersionConstraints::default();
    for (key, value) in members {
        match key.as_str() {
            "source" => source = Some(parse_provider_source(name, value, tool)?),
            // Numbers are only accepted in the short form.
            "version" => match value {
                Constant::String(_) => constraints = parse_provider_constraints(value)?,
                Constant::Null
                | Constant::Bool(_)
                | Constant::Number(_)
                | Constant::List(_)
                | Constant::Object(_)
                | Constant::Reference(_)
                | Constant::Dynamic => return Err(CONSTRAINT_NOT_STRING.to_owned()),
            },
            "configuration_aliases" => {}
            _ => {
                let key = escape_for_message(key);
                return Err(format!("`{key}` is not an argument of a provider requirement"));
            }
        }
    }

    let source = match source {
        Some(source) => source,
        None => implied_provider(name, tool)?,
    };
    Ok((source, constraints))
}

fn parse_provider_source(
    name: &str,
    value: &Constant,
    tool: Tool,
) -> Result<ProviderSource, String> {
    let name = escape_for_message(name);
    let Constant::String(text) = value else {
        return Err(format!("the provider source of `{name}` must be a constant string"));
    };
    if text.len() > MAX_SOURCE_LEN {
        return Err(format!(
            "the provider source of `{name}` has more than {MAX_SOURCE_LEN} bytes"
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
pub(super) fn implied_provider(name: &str, tool: Tool) -> Result<ProviderSource, String> {
    ProviderAddr::implied(name, tool).map_err(|_| invalid_name_message(name))
}

fn invalid_name_message(name: &str) -> String {
    let name = escape_for_message(name);
    format!("`{name}` is not a valid provider name; use only lower-case letters, digits and dashes")
}

/// Refuses local names that are not in normal form, e.g. with upper-case letters or underscores.
pub(super) fn validate_local_name(name: &str, tool: Tool) -> Result<(), String> {
    let is_normalized = match implied_provider(name, tool)? {
        ProviderSource::Installable(addr) => addr.ty() == name,
        ProviderSource::BuiltIn(address) => address.ends_with(&format!("/{name}")),
        ProviderSource::Legacy(_) => false,
    };
    if is_normalized { Ok(()) } else { Err(invalid_name_message(name)) }
}

/// A constraint for providers. The tools parse it both by the grammar for modules and by a stricter
/// one, so it must be valid in both.
pub(super) fn parse_provider_constraints(value: &Constant) -> Result<VersionConstraints, String> {
    let text = value.to_text().ok_or(CONSTRAINT_NOT_STRING)?;
    if text.parse::<ModuleConstraints>().is_err() {
        return Err(invalid_constraint_message(&text));
    }

    text.parse().map_err(|source: ConstraintsError| {
        let cause = with_causes(&source);
        format!(
            "`{}` is not a version constraint for providers: {cause}",
            escape_for_message(&text)
        )
    })
}
