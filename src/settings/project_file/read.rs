//! Reads a project file and reports all of its problems.
//!
//! The text comes from a repository that may be untrusted. Attacks and their defences,
//! besides those in `hcl::decoder`:
//!
//! - *A typo that switches a rule off*, such as `dney`: unknown names are refused.
//! - *A name in another case*, to escape a `deny`: patterns compare names as registries do.

use std::num::NonZeroUsize;
use std::str::FromStr;
use std::time::Duration;

use jiff::Timestamp;
use jiff::civil::{Date, time};
use jiff::tz::Offset;

use provender_foundation::address::{
    DirPattern, ModuleAddr, ModulePattern, PackagePattern, PathPattern, PerTool, ProviderAddr,
    ProviderPattern, Tool, split_versions,
};
use provender_foundation::diagnostic::Classify;
use provender_foundation::hcl::{
    Attribute, Block, HclDecoder, HclFileError, HclMessage, read_hcl_file,
};
use provender_foundation::version::{LatestVersions, ModuleConstraints, VersionGrouping};

use crate::duration::parse_duration;
use crate::project_file::age_rules::AgeOverride;
use crate::project_file::file::{MirrorEntry, ProjectFile};
use crate::project_file::label::{
    Label, parse, read_label, read_releases, read_rule_label, with_hcl_errors,
};
use crate::project_file::release_pattern::{DirectSources, ReleasePattern};
use crate::project_file::release_rules::ReleaseRules;
use crate::project_file::rule::{Rule, RuleAction};
use crate::project_file::suggestion::unknown_name_message;

/// The maximum number of `exclude` patterns. Each directory is matched against all of them.
const MAX_EXCLUSIONS: usize = 1000;

const ARGUMENTS: [&str; 8] =
    ["tool", "platforms", "recursive", "exclude", "mirror", "direct", "min_age", "not_after"];
const BLOCKS: [&str; 5] = ["provider", "module", "allow", "deny", "deprecate"];
const PACKAGE_ARGUMENTS: [&str; 4] = ["versions", "latest", "per", "min_age"];

const ANY_HOST_MESSAGE: &str = "a block with `*` for the host can only have `min_age`";
const ANY_PACKAGE_MESSAGE: &str =
    "this label cannot have `**`; write `provider \"HOST/*/*\"` or `module \"HOST/*/*/*\"`";

impl ProjectFile {
    /// Parses the text of a project file. `path` is only used in messages.
    ///
    /// Fails if the text has invalid syntax or values, a merge conflict, or an unknown block or
    /// argument.
    pub fn parse(text: &str, path: &str) -> Result<Self, HclFileError> {
        let conflict_hint = "resolve the conflict by keeping one side or both";
        read_hcl_file(text, conflict_hint.into(), |body, problems| {
            let rules = ReleaseRules { file: path.to_owned(), ..ReleaseRules::default() };
            let mut reader = ProjectReader { file: Self { rules, ..Self::default() }, problems };

            for argument in &body.attributes {
                reader.read_argument(argument);
            }
            for block in &body.blocks {
                reader.read_block(block);
            }

            reader.file
        })
    }
}

struct ProjectReader<'r> {
    file: ProjectFile,
    problems: &'r mut HclDecoder,
}

/// The valid arguments of a `provider` or `module` block.
struct PackageArguments<C> {
    constraints: Option<C>,
    count: Option<NonZeroUsize>,
    per: Option<VersionGrouping>,
    min_age: Option<Duration>,
}

impl<C> PackageArguments<C> {
    fn latest(&self) -> LatestVersions {
        LatestVersions {
            count: self.count.unwrap_or(NonZeroUsize::MIN),
            per: self.per.unwrap_or_default(),
        }
    }

    /// Whether the block selects versions to mirror, rather than only setting `min_age`.
    fn is_mirror_entry(&self) -> bool {
        let has_choice = self.constraints.is_some() || self.count.is_some() || self.per.is_some();
        has_choice || self.min_age.is_none()
    }
}

impl ProjectReader<'_> {
    fn read_argument(&mut self, argument: &Attribute<'_>) {
        let Self { file, problems } = self;
        let rules = &mut file.rules;
        match argument.name {
            "tool" => file.tool = problems.decode_value(argument, parse::<Tool>),
            "platforms" => {
                file.platforms = problems.decode_values(argument, parse).into_iter().collect();
            }
            "recursive" => file.recursive = problems.decode_value(argument, read_recursive),
            "exclude" => {
                file.exclude = problems.decode_values(argument, read_exclusion);
                if file.exclude.len() > MAX_EXCLUSIONS {
                    let text = format!("`exclude` has more than {MAX_EXCLUSIONS} patterns");
                    problems.add(argument.offset, text);
                }
            }
            "mirror" => file.mirror = problems.decode_value(argument, read_mirror),
            "direct" => rules.direct = DirectSources(problems.decode_values(argument, read_direct)),
            "min_age" => rules.age.min_age = problems.decode_value(argument, parse_duration),
            "not_after" => rules.age.not_after = problems.decode_value(argument, read_timestamp),
            name if BLOCKS.contains(&name) => {
                let text = format!("`{name}` is a block; write `{name} \"ADDRESS\" {{}}`");
                problems.add(argument.offset, text);
            }
            name => {
                problems.add(argument.offset, unknown_name_message("argument", name, &ARGUMENTS));
            }
        }
    }

    fn read_block(&mut self, block: &Block<'_>) {
        match block.kind {
            "provider" => {
                let pattern = with_hcl_errors(ProviderPattern::parse);
                let addr = with_hcl_errors(ProviderAddr::parse);
                let entry = self.read_package(block, pattern, addr, ReleasePattern::Provider);
                self.file.providers.extend(entry);
            }
            "module" => {
                if let Some(label) = source_label(block) {
                    return self.read_source_age(block, label);
                }

                let pattern = with_hcl_errors(ModulePattern::parse);
                let addr = with_hcl_errors(ModuleAddr::parse);
                let entry = self.read_package(block, pattern, addr, ReleasePattern::Module);
                self.file.modules.extend(entry);
            }
            "allow" => self.read_rule(block, RuleAction::Allow),
            "deny" => self.read_rule(block, RuleAction::Deny),
            "deprecate" => self.read_rule(block, RuleAction::Deprecate),
            kind => self.problems.add(block.offset, unknown_name_message("block", kind, &BLOCKS)),
        }
    }

    /// Reads a `provider` or `module` block. Records its `min_age` for all packages that the label
    /// matches. If the block selects versions to mirror, records its pattern, or returns the mirror
    /// entry for its address.
    fn read_package<A, P: Clone, C>(
        &mut self,
        block: &Block<'_>,
        pattern: impl Fn(&str, Tool) -> Result<P, HclMessage>,
        addr: impl Fn(&str, Tool) -> Result<A, HclMessage>,
        releases: impl Fn(PerTool<P>, C) -> ReleasePattern,
    ) -> Option<MirrorEntry<A, C>>
    where
        C: FromStr<Err: Classify> + Default,
    {
        let arguments = self.read_package_arguments(block);
        let pattern = self.problems.decode_label(block, "an address", |text| {
            if text.contains("**") {
                return Err(ANY_PACKAGE_MESSAGE.into());
            }
            PerTool::parse(|tool| pattern(text, tool))
        })?;
        let is_exact = !block.labels.iter().any(|label| PackagePattern::looks_like(label));

        if let Some(min_age) = arguments.min_age {
            let releases = releases(pattern.clone(), C::default());
            let age = AgeOverride { releases, sources: None, is_exact, min_age };
            self.file.rules.age.min_age_overrides.push(age);
        }
        if !arguments.is_mirror_entry() {
            return None;
        }

        let latest = arguments.latest();
        let constraints = arguments.constraints.unwrap_or_default();
        if !is_exact {
            self.add_pattern(block, &releases(pattern, constraints), latest);
            return None;
        }

        let addr = self
            .problems
            .decode_label(block, "an address", |text| PerTool::parse(|tool| addr(text, tool)))?;
        Some(MirrorEntry { addr, constraints, latest })
    }

    /// Reads a `module` block that sets the minimum age of repositories, and of the registry modules
    /// that `label` also names.
    fn read_source_age(&mut self, block: &Block<'_>, Label { releases, sources }: Label) {
        let arguments = self.read_package_arguments::<ModuleConstraints>(block);
        let Some(min_age) = arguments.min_age else { return };

        let releases = match releases {
            ReleasePattern::Provider(..) => ReleasePattern::Nothing,
            ReleasePattern::Module(..) | ReleasePattern::Path(_) | ReleasePattern::Nothing => {
                releases
            }
        };
        let is_exact = !block.labels.iter().any(|label| label.contains('*'));
        let age = AgeOverride { releases, sources, is_exact, min_age };
        self.file.rules.age.min_age_overrides.push(age);
    }

    fn add_pattern(
        &mut self,
        block: &Block<'_>,
        releases: &ReleasePattern,
        latest: LatestVersions,
    ) {
        match PerTool::parse(|tool| releases.to_request(tool).ok_or(ANY_HOST_MESSAGE)) {
            Ok(request) => self.file.patterns.push((request, latest)),
            Err(message) => self.problems.add(block.labels_offset, message),
        }
    }

    fn read_package_arguments<C: FromStr<Err: Classify>>(
        &mut self,
        block: &Block<'_>,
    ) -> PackageArguments<C> {
        self.reject_nested_blocks(block);

        let problems = &mut *self.problems;
        let mut arguments =
            PackageArguments { constraints: None, count: None, per: None, min_age: None };
        for argument in &block.body.attributes {
            match argument.name {
                "versions" => arguments.constraints = problems.decode_value(argument, parse),
                "latest" => arguments.count = problems.decode_value(argument, read_count),
                "per" => arguments.per = problems.decode_value(argument, read_grouping),
                "min_age" => arguments.min_age = problems.decode_value(argument, parse_duration),
                name @ ("all_versions" | "all-versions") => problems.add(
                    argument.offset,
                    format!("unknown argument `{name}`; write `latest = \"all\"`"),
                ),
                name => problems.add(
                    argument.offset,
                    unknown_name_message("argument", name, &PACKAGE_ARGUMENTS),
                ),
            }
        }

        arguments
    }

    /// Reads an `allow`, `deny` or `deprecate` block.
    fn read_rule(&mut self, block: &Block<'_>, action: RuleAction) {
        self.reject_nested_blocks(block);

        let mut reason = None;
        for argument in &block.body.attributes {
            match argument.name {
                "reason" => reason = self.problems.decode_value(argument, read_reason),
                name @ ("version" | "versions") => {
                    let escaped = |text: &str| Ok::<_, HclMessage>(text.escape_debug().to_string());
                    if let Some(versions) = self.problems.decode_value(argument, escaped) {
                        let advice = format!("add `@{versions}` to the label instead");
                        self.problems
                            .add(argument.offset, format!("unknown argument `{name}`; {advice}"));
                    }
                }
                name => self
                    .problems
                    .add(argument.offset, unknown_name_message("argument", name, &["reason"])),
            }
        }

        if let Some(Label { releases, sources }) =
            self.problems.decode_label(block, "an address", |text| read_rule_label(text, action))
        {
            let label = block.labels.first().map(ToString::to_string).unwrap_or_default();
            if action == RuleAction::Deprecate
                && let Some(problem) = deprecation_problem(&label, reason.as_deref())
            {
                self.problems.add(block.offset, problem);
            }

            let line = self.problems.line(block.offset);
            self.file.rules.rules.push(Rule { action, releases, sources, reason, label, line });
        }
    }

    fn reject_nested_blocks(&mut self, block: &Block<'_>) {
        for inner in &block.body.blocks {
            let message = format!("unexpected block `{}` in `{}`", inner.kind, block.kind);
            self.problems.add(inner.offset, message);
        }
    }
}

/// The label of a `module` block that has only a `min_age`, if it names repositories.
fn source_label(block: &Block<'_>) -> Option<Label> {
    let ([text], [argument]) = (&block.labels[..], &block.body.attributes[..]) else { return None };
    if argument.name != "min_age" || split_versions(text).1.is_some() {
        return None;
    }

    read_label(text).ok().filter(|label| label.sources.is_some())
}

/// Reads a pattern of `direct`. All versions of a package must have the same source.
fn read_direct(text: &str) -> Result<ReleasePattern, HclMessage> {
    if split_versions(text).1.is_some() {
        return Err("a pattern in `direct` cannot have a version".into());
    }
    if PathPattern::looks_like(text) {
        return Ok(read_label(text)?.releases);
    }
    read_releases(text, None)
}

/// Why a `deprecate` block is invalid; `None` if it is valid.
fn deprecation_problem(label: &str, reason: Option<&str>) -> Option<&'static str> {
    if label.contains("**") {
        Some("`deprecate` needs the address of a provider, a module or a repository, without `**`")
    } else if reason.is_none_or(|reason| reason.trim().is_empty()) {
        Some("a `deprecate` block needs a `reason`, which tells users what to do")
    } else {
        None
    }
}

/// Reads a `reason`. Its length is limited, because each denied version gets a copy of it.
fn read_reason(text: &str) -> Result<String, HclMessage> {
    const MAX_LEN: usize = 1000;

    if text.len() > MAX_LEN {
        return Err(format!("the reason has more than {MAX_LEN} bytes").into());
    }
    Ok(text.to_owned())
}

fn read_recursive(text: &str) -> Result<bool, HclMessage> {
    text.parse().map_err(|_| "expected `true` or `false` in `recursive`".into())
}

fn read_mirror(text: &str) -> Result<String, HclMessage> {
    if text.is_empty() {
        return Err("expected a directory or a URL in `mirror`".into());
    }
    Ok(text.to_owned())
}

fn read_exclusion(text: &str) -> Result<DirPattern, HclMessage> {
    DirPattern::parse(text)
        .map_err(|problem| format!("`{text}` is not a pattern: {problem}").into())
}

fn read_count(text: &str) -> Result<NonZeroUsize, HclMessage> {
    if text == "all" {
        return Ok(LatestVersions::ALL.count);
    }

    text.parse()
        .map_err(|_| "expected `\"all\"` or a whole number of at least 1 in `latest`".into())
}

fn read_grouping(text: &str) -> Result<VersionGrouping, HclMessage> {
    match text {
        "major" => Ok(VersionGrouping::Major),
        "minor" => Ok(VersionGrouping::Minor),
        _ => Err("expected `major` or `minor` in `per`".into()),
    }
}

/// Reads a time, or a day, which ends at midnight UTC.
fn read_timestamp(text: &str) -> Result<Timestamp, HclMessage> {
    let end_of_day =
        |day: Date| Offset::UTC.to_timestamp(day.to_datetime(time(23, 59, 59, 999_999_999)));
    let is_day = text.len() == "2026-12-01".len();
    let timestamp = if is_day { text.parse().and_then(end_of_day) } else { text.parse() };

    timestamp.map_err(|_| {
        "expected a day or a time in `not_after`, e.g. `2026-12-01` or `2026-12-01T12:00:00Z`"
            .into()
    })
}

#[cfg(test)]
mod tests;
