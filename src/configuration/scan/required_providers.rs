//! Converts the entries of `required_providers` to source addresses and constraints (facts/modules
//! 5.3).

use std::collections::BTreeMap;

use provender_foundation::address::{ProviderAddr, ProviderSource, Tool};
use provender_foundation::diagnostic::{Location, with_causes};
use provender_foundation::hcl::Constant;
use provender_foundation::secret::register_address;
use provender_foundation::version::{ConstraintsError, ModuleConstraints, VersionConstraints};

use crate::eval::{EvalError, EvalScope};
use crate::scan::problem::{
    CONSTRAINT_NOT_STRING, ConfigProblem, ConfigProblems, escape_for_message,
    invalid_constraint_message,
};
use crate::scan::syntax::{Attribute, Block};
use crate::unresolved_part::{
    UnresolvedPart, UnresolvedPartKind, UnresolvedReason, UnsupportedSyntax,
};

/// The maximum length of a provider source in bytes. Each resource copies and compares the address
/// of its provider, and no file system could store a longer address.
const MAX_SOURCE_LEN: usize = 1000;

const SOURCE: &str = "source";
const VERSION: &str = "version";

/// An entry of `required_providers`, as far as it can be read without the module's input values.
#[derive(Debug, Clone)]
pub(super) enum ProviderEntry {
    Constant(RequiredProvider),
    /// An object whose `source` or `version` has to be evaluated, as Terraform 1.17 allows.
    Computed(Attribute),
    Unresolved(UnresolvedPart),
}

/// A provider with its constraints.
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
) -> BTreeMap<String, ProviderEntry> {
    let mut entries = BTreeMap::new();
    for attribute in &block.content.attributes {
        match parse_entry(attribute, tool) {
            Ok(entry) => {
                entries.insert(attribute.name.clone(), entry);
            }
            Err(text) => problems.push(ConfigProblem::new(&attribute.location, text)),
        }
    }

    for nested in &block.content.unknown_blocks {
        let subject =
            format!("the form of the requirement of `{}`", escape_for_message(&nested.kind));
        entries.insert(nested.kind.clone(), unsupported(None, subject, &nested.location));
    }

    entries
}

fn parse_entry(entry: &Attribute, tool: Tool) -> Result<ProviderEntry, String> {
    let name = escape_for_message(&entry.name);

    match &entry.value {
        Constant::Object(members) => {
            validate_local_name(&entry.name, tool)?;

            if is_computed(members, SOURCE) || is_computed(members, VERSION) {
                return Ok(ProviderEntry::Computed(entry.clone()));
            }
            parse_object_form(entry, members, tool)
        }
        scalar @ (Constant::String(_) | Constant::Number(_) | Constant::Bool(_)) => {
            let constraints = parse_provider_constraints(scalar)?;
            // Only the short form `NAME = "CONSTRAINT"` allows upper case. `AWS` then requires
            // `hashicorp/aws`, whatever source the name `aws` has.
            let source = implied_provider(&entry.name.to_lowercase(), tool)?;
            let location = entry.location.clone();
            Ok(ProviderEntry::Constant(RequiredProvider { source, constraints, location }))
        }
        Constant::List(_) | Constant::Reference(_) | Constant::Dynamic => {
            let subject = format!("the form of the requirement of `{name}`");
            Ok(unsupported(None, subject, &entry.location))
        }
        Constant::Null => Err(format!("the requirement of `{name}` must be a string or an object")),
    }
}

/// Evaluates a [`ProviderEntry::Computed`] for one call of its module. The result is never
/// `Computed`.
pub(super) fn evaluate(entry: &Attribute, scope: &EvalScope<'_>) -> Result<ProviderEntry, String> {
    let tool = scope.tool();
    let Constant::Object(members) = &entry.value else {
        return parse_entry(entry, tool);
    };

    let mut members = members.clone();
    for key in [SOURCE, VERSION] {
        if !is_computed(&members, key) {
            continue;
        }

        let value = match scope.evaluate_member(&entry.text, key) {
            Ok(value) if value.is_null() => None,
            Ok(value) => Some(
                value
                    .to_text()
                    .map_or(Constant::Dynamic, |text| Constant::String(text.to_string())),
            ),
            Err(error) => return Ok(without_value(entry, &members, error, tool)),
        };
        members.retain(|(name, _)| name != key);
        members.extend(value.map(|value| (key.to_owned(), value)));
    }

    parse_object_form(entry, &members, tool)
}

/// Builds the unresolved entry for a requirement whose `source` or `version` cannot be evaluated.
fn without_value(
    entry: &Attribute,
    members: &[(String, Constant)],
    error: EvalError,
    tool: Tool,
) -> ProviderEntry {
    let reason = match UnsupportedSyntax::from_evaluation(&error) {
        Some(cause) => UnresolvedReason::UnsupportedSyntax(cause),
        None => UnresolvedReason::Evaluation { name: escape_for_message(&entry.name), error, tool },
    };

    let kind =
        UnresolvedPartKind::Requirement(installable(parse_source(&entry.name, members, tool).ok()));
    ProviderEntry::Unresolved(UnresolvedPart { kind, reason, location: entry.location.clone() })
}

fn unsupported(
    source: Option<ProviderSource>,
    subject: String,
    location: &Location,
) -> ProviderEntry {
    let kind = UnresolvedPartKind::Requirement(installable(source));
    ProviderEntry::Unresolved(UnresolvedPart::unsupported(kind, subject, location))
}

fn installable(source: Option<ProviderSource>) -> Option<ProviderAddr> {
    match source? {
        ProviderSource::Installable(addr) => Some(addr),
        ProviderSource::BuiltIn(_) | ProviderSource::Legacy(_) => None,
    }
}

/// The value of `key` in an object. If the key appears twice, the later value wins.
pub(super) fn member<'m>(members: &'m [(String, Constant)], key: &str) -> Option<&'m Constant> {
    members.iter().rfind(|(name, _)| name == key).map(|(_, value)| value)
}

fn is_computed(members: &[(String, Constant)], key: &str) -> bool {
    matches!(member(members, key), Some(Constant::Reference(_) | Constant::Dynamic))
}

fn parse_object_form(
    entry: &Attribute,
    members: &[(String, Constant)],
    tool: Tool,
) -> Result<ProviderEntry, String> {
    let name = escape_for_message(&entry.name);

    if member(members, SOURCE).and_then(Constant::to_text).is_some_and(|text| is_new_kind(&text)) {
        let subject = format!("the kind of source of the provider `{name}`");
        return Ok(unsupported(None, subject, &entry.location));
    }
    let source = parse_source(&entry.name, members, tool)?;

    let is_known =
        |key: &&String| matches!(key.as_str(), SOURCE | VERSION | "configuration_aliases");
    if let Some(key) = members.iter().map(|(key, _)| key).find(|key| !is_known(key)) {
        let key = escape_for_message(key);
        let subject = format!("the argument `{key}` in the requirement of `{name}`");
        return Ok(unsupported(Some(source), subject, &entry.location));
    }

    let constraints = match member(members, VERSION) {
        None | Some(Constant::Null) => VersionConstraints::default(),
        Some(value) => parse_provider_constraints(value)?,
    };

    let location = entry.location.clone();
    Ok(ProviderEntry::Constant(RequiredProvider { source, constraints, location }))
}

/// Whether a provider's source is a URL, such as `oci://…`. An address with `https://` in front is
/// a common mistake instead.
fn is_new_kind(source: &str) -> bool {
    source.split_once("://").is_some_and(|(scheme, _)| !matches!(scheme, "http" | "https"))
}

fn parse_source(
    name: &str,
    members: &[(String, Constant)],
    tool: Tool,
) -> Result<ProviderSource, String> {
    let Some(value) = member(members, SOURCE) else { return implied_provider(name, tool) };

    let name = escape_for_message(name);
    let Constant::String(text) = value else {
        return Err(format!("the provider source of `{name}` must be a constant string"));
    };
    if text.len() > MAX_SOURCE_LEN {
        return Err(format!(
            "the provider source of `{name}` has more than {MAX_SOURCE_LEN} bytes"
        ));
    }

    register_address(text);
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
