//! Reads a lock file and reports all of its problems (facts/providers 5.1 to 5.7).
//!
//! The text comes from a repository that may be untrusted. Attacks and their defences,
//! besides those in `hcl::decoder`:
//!
//! - *An address or version that leaves its directory*, because both become paths: they are parsed
//!   into their own types, and only the canonical spelling is accepted.
//! - *Two blocks for one provider*, of which different readers may use different ones: refused,
//!   except for `lock`, which merges them.
//! - *A lock hidden in a block of another type*: such blocks are kept as text and lock nothing.

use std::collections::BTreeMap;
use std::str::FromStr;
use std::sync::Arc;

use provender_foundation::address::{ProviderAddr, Tool};
use provender_foundation::diagnostic::{Classify, Suggestion, hint};
use provender_foundation::hash::PackageHash;
use provender_foundation::hcl::{
    Attribute, Block, Expression, HclDecoder, HclFileError, HclMessage, read_hcl_file,
};
use provender_foundation::version::{Version, VersionConstraints};

use crate::lockfile::file::{RepeatedEntries, conflict_hint};
use crate::lockfile::providers::locks::{ProviderLock, ProviderLocks};
use crate::lockfile::providers::render::parse_header_tool;

/// How to read `constraints` that are invalid or not in canonical form.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NonCanonicalConstraints {
    /// Refuse the file, as the tools do.
    Reject,
    /// Accept non-canonical constraints, and drop invalid ones. For callers that rewrite them
    /// anyway.
    Accept,
}

impl ProviderLocks {
    /// Reads the text of a lock file by the rules of `tool`.
    ///
    /// Invalid UTF-8 is only allowed in comments, and the caller may replace it beforehand.
    ///
    /// Fails if the text has invalid syntax, a merge conflict or an invalid `provider` block, such
    /// as one whose constraints are not in canonical form.
    pub fn parse(text: &str, tool: Tool) -> Result<Self, HclFileError> {
        Self::parse_with(text, tool, NonCanonicalConstraints::Reject)
    }

    /// Like [`Self::parse`], but `non_canonical` decides how to read `constraints` that are invalid
    /// or not in canonical form.
    ///
    /// Fails if the text has invalid syntax, a merge conflict or an invalid `provider` block.
    pub fn parse_with(
        text: &str,
        tool: Tool,
        non_canonical: NonCanonicalConstraints,
    ) -> Result<Self, HclFileError> {
        Self::parse_side(text, tool, non_canonical, RepeatedEntries::Refuse)
    }

    /// Like [`Self::parse_with`], for one side of a merge.
    pub fn parse_side(
        text: &str,
        tool: Tool,
        non_canonical: NonCanonicalConstraints,
        repeated: RepeatedEntries,
    ) -> Result<Self, HclFileError> {
        read_hcl_file(text, conflict_hint(), |body, problems| {
            let locks = Self { header: parse_header_tool(text), ..Self::default() };
            let counts = BTreeMap::new();
            let mut reader = LockReader { tool, non_canonical, repeated, counts, locks, problems };

            for attribute in &body.attributes {
                reader.reject_argument(attribute);
            }
            for block in &body.blocks {
                match block.kind {
                    "provider" => reader.read_provider(block),
                    _ => reader.keep_block(block),
                }
            }

            reader.locks
        })
    }
}

struct LockReader<'r> {
    tool: Tool,
    non_canonical: NonCanonicalConstraints,
    repeated: RepeatedEntries,
    /// The number of blocks so far for each provider, including invalid blocks.
    counts: BTreeMap<ProviderAddr, usize>,
    locks: ProviderLocks,
    problems: &'r mut HclDecoder,
}

const NO_VERSION: &str = "`version` is missing";

/// The valid arguments of one block.
#[derive(Default)]
struct ProviderArguments {
    version: Option<Version>,
    has_version: bool,
    constraints: VersionConstraints,
    hashes: Vec<PackageHash>,
    /// The lines of arguments and blocks that a newer release may have written.
    unknown: String,
}

impl LockReader<'_> {
    fn reject_argument(&mut self, attribute: &Attribute<'_>) {
        self.problems.add(attribute.offset, format!("unexpected argument `{}`", attribute.name));
    }

    /// Saves the text of a block of an unknown type, which a newer release of the tools may have
    /// written.
    fn keep_block(&mut self, block: &Block<'_>) {
        let ProviderLocks { providers, other_blocks, .. } = &mut self.locks;
        let side =
            if providers.is_empty() { &mut other_blocks.before } else { &mut other_blocks.after };
        side.extend(["\n", block.text, "\n"]);
    }

    /// Reads a `provider` block. If its address is invalid, its content is not checked.
    fn read_provider(&mut self, block: &Block<'_>) {
        let addr = self.problems.decode_label(block, "the provider's address", |label| {
            ProviderAddr::parse_canonical_for(label, self.tool)
                .map_err(|error| HclMessage::from_error(&error))
        });
        let Some(addr) = addr else { return };

        let count = self.counts.entry(addr.clone()).and_modify(|count| *count += 1).or_insert(1);
        match self.repeated.takes(*count, format_args!("provider `{addr}`")) {
            Ok(true) => {}
            Ok(false) => return,
            Err(error) => return self.problems.add(block.labels_offset, error),
        }

        let arguments = self.read_arguments(block);
        if !arguments.has_version {
            self.problems.add(block.offset, NO_VERSION);
        }

        // A placeholder for a missing or invalid version. The file is refused anyway.
        let version = arguments.version.unwrap_or_else(|| Version::new(0, 0, 0));
        if !arguments.unknown.is_empty() {
            let nested = (version.clone(), arguments.unknown.clone());
            self.locks.other_blocks.nested.insert(addr.clone(), nested);
        }
        let ProviderArguments { constraints, hashes, .. } = arguments;
        self.locks.providers.insert(addr, Arc::new(ProviderLock { version, constraints, hashes }));
    }

    fn read_arguments(&mut self, block: &Block<'_>) -> ProviderArguments {
        let mut arguments = ProviderArguments::default();

        for attribute in &block.body.attributes {
            match attribute.name {
                "version" => {
                    arguments.has_version = true;
                    arguments.version = self.read_version(attribute);
                }
                "constraints" => arguments.constraints = self.read_constraints(attribute),
                "hashes" => arguments.hashes = self.read_hashes(attribute),
                name => {
                    arguments.unknown.extend(["  ", name, " = ", attribute.expression, "\n"]);
                }
            }
        }
        for inner in &block.body.blocks {
            arguments.unknown.extend(["  ", inner.text, "\n"]);
        }

        arguments
    }

    fn read_version(&mut self, attribute: &Attribute<'_>) -> Option<Version> {
        let value = self.problems.parse_expression(attribute)?;
        let offset = attribute.expression_offset;
        if value == Expression::Null {
            self.problems.add(offset, NO_VERSION);
            return None;
        }

        self.read_canonical("version", &value, offset)
    }

    fn read_constraints(&mut self, attribute: &Attribute<'_>) -> VersionConstraints {
        let value = self.problems.parse_expression(attribute);
        let offset = attribute.expression_offset;

        let read = |value| match self.non_canonical {
            NonCanonicalConstraints::Reject => self.read_canonical("constraints", &value, offset),
            NonCanonicalConstraints::Accept => {
                self.problems.decode_string("constraints", &value, offset)?.parse().ok()
            }
        };
        value.and_then(read).unwrap_or_default()
    }

    /// Parses the string `value`, and reports a problem unless it is in canonical form.
    fn read_canonical<T: FromStr<Err: Classify> + ToString>(
        &mut self,
        argument: &str,
        value: &Expression,
        offset: usize,
    ) -> Option<T> {
        let text = self.problems.decode_string(argument, value, offset)?;
        let parsed = match text.parse::<T>() {
            Ok(parsed) => parsed,
            Err(error) => {
                self.problems.add(offset, HclMessage::from_error(&error));
                return None;
            }
        };

        let canonical = parsed.to_string();
        if text != canonical {
            let message = format!("`{argument}` has `{text}`, which is not in canonical form");
            let mut hint = hint!("write it as `{canonical}`");
            if argument == "constraints" {
                hint = hint.or(hint!("run ", Suggestion::lock()));
            }
            self.problems.add(offset, HclMessage::from(message).with_hint(hint));
        }

        Some(parsed)
    }

    fn read_hashes(&mut self, attribute: &Attribute<'_>) -> Vec<PackageHash> {
        let items = self.problems.decode_list(attribute);
        if items.as_ref().is_some_and(Vec::is_empty) {
            let message = HclMessage::from("`hashes` cannot be an empty list");
            let message = message.with_hint("remove the argument `hashes`");
            self.problems.add(attribute.expression_offset, message);
        }

        let items = items.unwrap_or_default();
        items.iter().filter_map(|(item, offset)| self.read_hash(item, *offset)).collect()
    }

    fn read_hash(&mut self, element: &Expression, offset: usize) -> Option<PackageHash> {
        let hash = self.problems.decode_string("hashes", element, offset)?.parse();
        hash.map_err(|error| self.problems.add(offset, HclMessage::from_error(&error))).ok()
    }
}

#[cfg(test)]
mod tests;
