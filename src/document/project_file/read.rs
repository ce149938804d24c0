//! Reads a project file and reports all of its problems.
//!
//! The text comes from a repository that may be untrusted. Known attacks, and the answer to each,
//! besides those in [`hcl_file`](crate::document::hcl_file):
//!
//! - *A typo that switches a rule off*, such as `dney`: unknown names are refused.
//! - *A name in another case*, to escape a `deny`: patterns compare names as registries do.

use std::num::NonZeroUsize;
use std::str::FromStr;
use std::time::Duration;

use jiff::Timestamp;
use jiff::civil::{Date, time};
use jiff::tz::Offset;

use super::similar::unknown;
use super::{PackageWish, Permission, ProjectFile, ReleasePattern, ReleaseRules, Ruling};
use crate::address::{
    DirPattern, ModuleAddr, ModulePattern, PerTool, ProviderAddr, ProviderPattern, Tool,
};
use crate::document::hcl::{Attribute, Block};
use crate::document::hcl_file::{HclFileError, Refusal, Refusals, read_hcl_file};
use crate::document::parse_age;
use crate::failure::Classify;
use crate::version::{Latest, Series};

/// Each directory of the repository is compared with all.
const MOST_EXCLUSIONS: usize = 1000;

const ARGUMENTS: [&str; 5] = ["tool", "platforms", "exclude", "min_age", "not_after"];
const BLOCKS: [&str; 4] = ["provider", "module", "allow", "deny"];
const PACKAGE_ARGUMENTS: [&str; 4] = ["versions", "latest", "per", "min_age"];

const RULES_ONLY: &str =
    "an address with `*` can only have `min_age`, because registries do not list what it matches";

impl ProjectFile {
    /// Reads the text of the project file at `path`.
    pub fn parse(text: &str, path: &str) -> Result<Self, HclFileError> {
        read_hcl_file(text, "keep one side, or both".into(), |body, refusals| {
            let rules = ReleaseRules { file: path.to_owned(), ..ReleaseRules::none() };
            let mut reader = Reader { file: Self::default(), rules, refusals };
            for argument in &body.attributes {
                reader.read_argument(argument);
            }
            for block in &body.blocks {
                reader.read_block(block);
            }
            Self { rules: reader.rules, ..reader.file }
        })
    }
}

struct Reader<'r> {
    file: ProjectFile,
    rules: ReleaseRules,
    refusals: &'r mut Refusals,
}

/// The valid arguments of a `provider` or `module` block.
struct Settings<C> {
    constraints: Option<C>,
    count: Option<NonZeroUsize>,
    per: Option<Series>,
    min_age: Option<Duration>,
}

impl<C: Default> Settings<C> {
    fn wish<A>(self, addr: PerTool<A>) -> PackageWish<A, C> {
        let latest = Latest {
            count: self.count.unwrap_or(NonZeroUsize::MIN),
            per: self.per.unwrap_or_default(),
        };
        PackageWish { addr, constraints: self.constraints.unwrap_or_default(), latest }
    }

    /// Whether the block says what to mirror, rather than only how old it has to be.
    fn is_wish(&self) -> bool {
        let has_choice = self.constraints.is_some() || self.count.is_some() || self.per.is_some();
        has_choice || self.min_age.is_none()
    }
}

impl Reader<'_> {
    fn read_argument(&mut self, argument: &Attribute<'_>) {
        let Self { file, rules, refusals, .. } = self;
        match argument.name {
            "tool" => file.tool = refusals.value(argument, parse::<Tool>),
            "platforms" => {
                file.platforms = refusals.values(argument, parse).into_iter().collect();
            }
            "exclude" => {
                file.exclude = refusals.values(argument, read_exclusion);
                if file.exclude.len() > MOST_EXCLUSIONS {
                    let text = format!("`exclude` has more than {MOST_EXCLUSIONS} patterns");
                    refusals.add(argument.at, text);
                }
            }
            "min_age" => rules.age.min_age = refusals.value(argument, parse_age),
            "not_after" => rules.age.not_after = refusals.value(argument, read_moment),
            name => refusals.add(argument.at, unknown("argument", name, &ARGUMENTS)),
        }
    }

    fn read_block(&mut self, block: &Block<'_>) {
        match block.kind {
            "provider" => {
                let (pattern, addr) = (read(ProviderPattern::parse), read(ProviderAddr::parse));
                let wish = self.read_package(block, pattern, addr, ReleasePattern::Provider);
                self.file.providers.extend(wish);
            }
            "module" => {
                let (pattern, addr) = (read(ModulePattern::parse), read(ModuleAddr::parse));
                let wish = self.read_package(block, pattern, addr, ReleasePattern::Module);
                self.file.modules.extend(wish);
            }
            "allow" => self.read_ruling(block, Permission::Allow),
            "deny" => self.read_ruling(block, Permission::Deny),
            kind => self.refusals.add(block.at, unknown("block", kind, &BLOCKS)),
        }
    }

    /// Reads a `provider` or `module` block: rules for the packages that its label matches, and
    /// what to mirror of the one that it names.
    fn read_package<A, P, C>(
        &mut self,
        block: &Block<'_>,
        pattern: impl Fn(&str, Tool) -> Result<P, Refusal>,
        addr: impl Fn(&str, Tool) -> Result<A, Refusal>,
        releases: impl Fn(PerTool<P>, C) -> ReleasePattern,
    ) -> Option<PackageWish<A, C>>
    where
        C: FromStr<Err: Classify> + Default,
    {
        let settings = self.read_settings(block);
        let pattern = self.label(block, |text| PerTool::read(|tool| pattern(text, tool)))?;
        if let Some(age) = settings.min_age {
            self.rules.age.min_age_of.push((releases(pattern, C::default()), age));
        }
        if !settings.is_wish() {
            return None;
        }
        let addr = self.label(block, |text| {
            if text.contains('*') {
                return Err(RULES_ONLY.into());
            }
            PerTool::read(|tool| addr(text, tool))
        })?;
        Some(settings.wish(addr))
    }

    /// The only label of a block, as `read` accepts it.
    fn label<T>(
        &mut self,
        block: &Block<'_>,
        read: impl FnOnce(&str) -> Result<T, Refusal>,
    ) -> Option<T> {
        let [label] = &block.labels[..] else {
            let (kind, count) = (block.kind, block.labels.len());
            let refusal = format!("a `{kind}` block must have one label, an address, not {count}");
            self.refusals.add(block.at, refusal);
            return None;
        };
        read(label).map_err(|refusal| self.refusals.add(block.labels_at, refusal)).ok()
    }

    fn read_settings<C: FromStr<Err: Classify>>(&mut self, block: &Block<'_>) -> Settings<C> {
        self.refuse_blocks(block);
        let refusals = &mut *self.refusals;
        let mut found = Settings { constraints: None, count: None, per: None, min_age: None };
        for argument in &block.body.attributes {
            match argument.name {
                "versions" => found.constraints = refusals.value(argument, parse),
                "latest" => found.count = refusals.value(argument, read_count),
                "per" => found.per = refusals.value(argument, read_series),
                "min_age" => found.min_age = refusals.value(argument, parse_age),
                name => refusals.add(argument.at, unknown("argument", name, &PACKAGE_ARGUMENTS)),
            }
        }
        found
    }

    /// Reads an `allow` or `deny` block.
    fn read_ruling(&mut self, block: &Block<'_>, permission: Permission) {
        self.refuse_blocks(block);
        let mut reason = None;
        for argument in &block.body.attributes {
            match argument.name {
                "reason" => reason = self.refusals.value(argument, read_reason),
                name => self.refusals.add(argument.at, unknown("argument", name, &["reason"])),
            }
        }
        if let Some(releases) = self.label(block, read_releases) {
            let text = block.labels.first().map(ToString::to_string).unwrap_or_default();
            let line = self.refusals.line(block.at);
            self.rules.rulings.push(Ruling { permission, releases, reason, text, line });
        }
    }

    fn refuse_blocks(&mut self, block: &Block<'_>) {
        for inner in &block.body.blocks {
            let refusal = format!("unexpected block `{}` in `{}`", inner.kind, block.kind);
            self.refusals.add(inner.at, refusal);
        }
    }
}

fn parse<T: FromStr<Err: Classify>>(text: &str) -> Result<T, Refusal> {
    text.parse().map_err(|error| Refusal::of(&error))
}

/// `parse`, with its errors as refusals.
fn read<T, E: Classify>(
    parse: fn(&str, Tool) -> Result<T, E>,
) -> impl Fn(&str, Tool) -> Result<T, Refusal> {
    move |text, tool| parse(text, tool).map_err(|error| Refusal::of(&error))
}

/// Reads `ADDRESS[@CONSTRAINT]`, in which parts of the address may be `*`.
fn read_releases(text: &str) -> Result<ReleasePattern, Refusal> {
    let (address, constraints) = match text.split_once('@') {
        Some((address, constraints)) => (address, Some(constraints)),
        None => (text, None),
    };
    if constraints.is_some_and(|constraints| constraints.trim().is_empty()) {
        return Err(format!("`{text}` has nothing after the `@`").into());
    }
    Ok(if ModuleAddr::is_meant(address) {
        let pattern = PerTool::read(|tool| read(ModulePattern::parse)(address, tool))?;
        let constraints = constraints.map(parse).transpose()?;
        ReleasePattern::Module(pattern, constraints.unwrap_or_default())
    } else {
        let pattern = PerTool::read(|tool| read(ProviderPattern::parse)(address, tool))?;
        let constraints = constraints.map(parse).transpose()?;
        ReleasePattern::Provider(pattern, constraints.unwrap_or_default())
    })
}

/// Each denied version keeps the reason.
fn read_reason(text: &str) -> Result<String, Refusal> {
    const LONGEST: usize = 1000;
    if text.len() > LONGEST {
        return Err(format!("the reason has more than {LONGEST} bytes").into());
    }
    Ok(text.to_owned())
}

fn read_exclusion(text: &str) -> Result<DirPattern, Refusal> {
    DirPattern::parse(text)
        .map_err(|problem| format!("`{text}` is not a pattern: {problem}").into())
}

fn read_count(text: &str) -> Result<NonZeroUsize, Refusal> {
    text.parse().map_err(|_| "expected a whole number of at least 1 in `latest`".into())
}

fn read_series(text: &str) -> Result<Series, Refusal> {
    match text {
        "major" => Ok(Series::Major),
        "minor" => Ok(Series::Minor),
        _ => Err("expected `major` or `minor` in `per`".into()),
    }
}

/// Reads a time, or a day, which ends at midnight UTC.
fn read_moment(text: &str) -> Result<Timestamp, Refusal> {
    let of_day =
        |day: Date| Offset::UTC.to_timestamp(day.to_datetime(time(23, 59, 59, 999_999_999)));
    let is_day = text.len() == "2026-12-01".len();
    let moment = if is_day { text.parse().and_then(of_day) } else { text.parse() };
    moment.map_err(|_| {
        "expected a day or a time in `not_after`, e.g. `2026-12-01` or `2026-12-01T12:00:00Z`"
            .into()
    })
}

#[cfg(test)]
mod tests;
