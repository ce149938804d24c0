//! Reads the label of a rule: the packages, repositories and versions that it names.
//!
//! `github.com/acme/net` has the shape of a provider's address, and is also the name of a
//! repository. Such a label names both.

use std::str::FromStr;

use provender_foundation::address::{
    Hostname, ModuleAddr, ModulePattern, PathPattern, PerTool, ProviderPattern, Tool, split_subdir,
    split_versions,
};
use provender_foundation::diagnostic::Classify;
use provender_foundation::hcl::HclMessage;
use provender_foundation::version::TagConstraint;

use crate::project_file::release_pattern::ReleasePattern;
use crate::project_file::rule::RuleAction;
use crate::project_file::source_pattern::SourcePattern;

/// What a label names in registries, and in all other sources.
pub(super) struct Label {
    pub(super) releases: ReleasePattern,
    pub(super) sources: Option<SourcePattern>,
}

/// Reads `ADDRESS[@CONSTRAINT]`, in which parts of the address may be `*`, or a repository with or
/// without `@TAGS`, or a [`PathPattern`].
pub(super) fn read_label(text: &str) -> Result<Label, HclMessage> {
    // The label is not quoted, since a URL may have a password.
    let invalid_source = |problem| HclMessage::from(format!("invalid source: {problem}"));

    let (address, versions) = split_versions(text);
    let is_source = PathPattern::looks_like(address);
    if is_source && versions.is_none() {
        let names = PathPattern::parse(text).map_err(invalid_source)?;
        let sources = Some(SourcePattern::whole(names.clone()));
        return Ok(Label { releases: ReleasePattern::Path(names), sources });
    }
    if !is_source && versions.is_some_and(|versions| versions.trim().is_empty()) {
        return Err(format!("`{text}` has nothing after the `@`").into());
    }
    if !is_source && !has_git_host(address) {
        return Ok(Label { releases: read_releases(address, versions)?, sources: None });
    }

    // Tags usually have a `v`, which the versions of a provider must not have.
    let releases = read_releases(address, versions.map(without_v).as_deref());
    match (releases, SourcePattern::for_repository(address, versions)) {
        (Ok(releases), sources) => Ok(Label { releases, sources: sources.ok() }),
        // A wildcard that fits no address may be meant for a registry, where it would match nothing.
        (Err(error), _) if !is_source && address.contains('*') => Err(error),
        (Err(_), Ok(sources)) => {
            Ok(Label { releases: ReleasePattern::Nothing, sources: Some(sources) })
        }
        (Err(_), Err(problem)) if is_source => Err(invalid_source(problem)),
        (Err(error), Err(_)) => Err(error),
    }
}

/// Like [`read_label`], for a block. `allow` also takes `REPOSITORY@COMMIT`.
pub(super) fn read_rule_label(text: &str, action: RuleAction) -> Result<Label, HclMessage> {
    let (address, versions) = split_versions(text);
    let may_name_commit =
        action == RuleAction::Allow && (PathPattern::looks_like(address) || has_git_host(address));
    let commit = if may_name_commit { versions.and_then(TagConstraint::for_commit) } else { None };

    match commit.map(|commit| SourcePattern::for_refs(address, commit)) {
        Some(Ok(sources)) => {
            Ok(Label { releases: ReleasePattern::Nothing, sources: Some(sources) })
        }
        Some(Err(_)) | None => read_label(text),
    }
}

/// Whether `address` begins with one host, other than a public registry.
fn has_git_host(address: &str) -> bool {
    let Some((host, _)) = address.split_once('/') else { return false };
    let is_public = Tool::ALL.iter().any(|tool| host.eq_ignore_ascii_case(tool.default_host()));
    Hostname::looks_like(host) && !host.contains('*') && !is_public
}

fn without_v(constraints: &str) -> String {
    let terms = constraints.split(',').map(|term| match term.split_once('v') {
        Some((operator, number)) if !operator.contains(char::is_alphanumeric) => {
            format!("{operator}{number}")
        }
        Some(_) | None => term.to_owned(),
    });
    terms.collect::<Vec<_>>().join(",")
}

/// Reads the address of a provider or of a registry module, and its constraints.
pub(super) fn read_releases(
    address: &str,
    constraints: Option<&str>,
) -> Result<ReleasePattern, HclMessage> {
    // A release of a registry module has all of its directories.
    let package = split_subdir(address).package;

    Ok(if ModuleAddr::looks_like(&package) {
        let pattern = PerTool::parse(|tool| with_hcl_errors(ModulePattern::parse)(&package, tool))?;
        let constraints = constraints.map(parse).transpose()?;
        ReleasePattern::Module(pattern, constraints.unwrap_or_default())
    } else {
        let pattern =
            PerTool::parse(|tool| with_hcl_errors(ProviderPattern::parse)(address, tool))?;
        let constraints = constraints.map(parse).transpose()?;
        ReleasePattern::Provider(pattern, constraints.unwrap_or_default())
    })
}

pub(super) fn parse<T: FromStr<Err: Classify>>(text: &str) -> Result<T, HclMessage> {
    text.parse().map_err(|error| HclMessage::from_error(&error))
}

/// Wraps `parse` so that its errors become `HclMessage`s.
pub(super) fn with_hcl_errors<T, E: Classify>(
    parse: fn(&str, Tool) -> Result<T, E>,
) -> impl Fn(&str, Tool) -> Result<T, HclMessage> {
    move |text, tool| parse(text, tool).map_err(|error| HclMessage::from_error(&error))
}
