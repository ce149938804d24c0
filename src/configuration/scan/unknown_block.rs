//! Blocks of types that this program does not know. One with a `source` probably makes a newer
//! release of the tools download code, as OpenTofu's `symbols` does.

use std::path::Path;

use provender_foundation::address::ModuleSource;
use provender_foundation::diagnostic::Location;
use provender_foundation::hcl::structure::Body;
use provender_foundation::hcl::{Constant, parse_expression};

use crate::scan::problem::escape_for_message;
use crate::scan::symbol_library::may_download;
use crate::unresolved_part::{UnresolvedPart, UnresolvedPartKind};

pub(super) const SYMBOLS: &str = "symbols";
const SOURCE: &str = "source";

/// How many levels of nested blocks and objects are searched for a `source`.
const MAX_DEPTH: usize = 4;

#[derive(Debug, Clone)]
pub(super) struct UnknownBlock {
    pub(super) kind: String,
    pub(super) sources: SourceArguments,
    pub(super) location: Location,
}

/// The kinds of `source` arguments in an unknown block, at any depth. If there are several, the
/// greatest variant applies.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Default)]
pub(super) enum SourceArguments {
    #[default]
    None,
    /// A local path.
    Local(String),
    /// At least one `source` is not a local path, or has to be computed.
    Remote,
}

impl UnknownBlock {
    /// Describes the block as unresolved if it has a `source`. Other unknown blocks rarely involve
    /// packages. `directory` is that of its module.
    pub(super) fn to_part(&self, directory: &Path) -> Option<UnresolvedPart> {
        let kind = match &self.sources {
            SourceArguments::None => return None,
            SourceArguments::Local(path)
                if self.kind == SYMBOLS && may_download(&directory.join(path)) =>
            {
                UnresolvedPartKind::Download
            }
            SourceArguments::Local(_) | SourceArguments::Remote => self.sources.part_kind(),
        };

        let subject = format!("the block type `{}`", escape_for_message(&self.kind));
        Some(UnresolvedPart::unsupported(kind, subject, &self.location))
    }
}

impl SourceArguments {
    fn part_kind(&self) -> UnresolvedPartKind {
        match self {
            Self::None | Self::Local(_) => UnresolvedPartKind::Local,
            Self::Remote => UnresolvedPartKind::Download,
        }
    }

    /// Searches a block in the native syntax.
    pub(super) fn in_body(body: &Body<'_>, depth: usize) -> Self {
        if depth > MAX_DEPTH {
            return Self::None;
        }

        let arguments = body.attributes.iter().map(|attribute| {
            let parsed = parse_expression(attribute.expression);
            let value = parsed.map_or(Constant::Dynamic, |parsed| Constant::evaluate(&parsed));
            Self::in_member(attribute.name, &value, depth)
        });
        let blocks = body.blocks.iter().map(|block| Self::in_body(&block.body, depth + 1));
        arguments.chain(blocks).max().unwrap_or_default()
    }

    /// Searches the value of an argument, or a block in the JSON syntax.
    pub(super) fn in_value(value: &Constant, depth: usize) -> Self {
        let found = match value {
            Constant::Object(members) if depth <= MAX_DEPTH => {
                members.iter().map(|(name, value)| Self::in_member(name, value, depth)).max()
            }
            Constant::List(items) => items.iter().map(|item| Self::in_value(item, depth)).max(),
            Constant::Object(_)
            | Constant::Null
            | Constant::Bool(_)
            | Constant::Number(_)
            | Constant::String(_)
            | Constant::Reference(_)
            | Constant::Dynamic => None,
        };
        found.unwrap_or_default()
    }

    fn in_member(name: &str, value: &Constant, depth: usize) -> Self {
        if name != SOURCE {
            return Self::in_value(value, depth + 1);
        }

        let path = value.to_text().filter(|source| ModuleSource::is_local(source));
        path.map_or(Self::Remote, Self::Local)
    }
}
