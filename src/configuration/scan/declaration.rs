//! Decodes `provider`, `resource`, `data` and `import` blocks, as far as they require providers.

use provender_foundation::address::Tool;
use provender_foundation::diagnostic::Location;
use provender_foundation::hcl::Constant;

use crate::scan::problem::{ConfigProblem, ConfigProblems};
use crate::scan::required_providers::validate_local_name;
use crate::scan::syntax::{Attribute, Block};

#[derive(Debug, Clone)]
pub(super) struct ProviderBlock {
    pub(super) name: String,
    /// The alias, if it is a constant.
    pub(super) alias: Option<String>,
    pub(super) version: Option<Attribute>,
    pub(super) location: Location,
}

impl ProviderBlock {
    pub(super) fn new(block: &Block) -> Self {
        let alias = block.content.attribute("alias");
        Self {
            name: block.labels[0].clone(),
            alias: alias.and_then(|alias| alias.value.to_text()),
            version: block.content.attribute("version").cloned(),
            location: block.location.clone(),
        }
    }
}

/// A `resource`, `data`, `ephemeral` or `action` block.
#[derive(Debug, Clone)]
pub(super) struct Resource {
    pub(super) ty: String,
    /// The local provider name in the `provider` argument.
    pub(super) provider: Option<String>,
    pub(super) location: Location,
}

#[derive(Debug, Clone)]
pub(super) struct Import {
    pub(super) provider: Option<String>,
    pub(super) target: Option<ImportTarget>,
    pub(super) location: Location,
}

/// The managed resource that is imported.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct ImportTarget {
    /// Whether it is in a child module, and not in the module of the `import` block.
    pub(super) is_in_child: bool,
    pub(super) ty: String,
    pub(super) name: String,
}

/// Turns blocks into declarations and collects their problems.
pub(super) struct DeclarationDecoder<'p> {
    pub(super) tool: Tool,
    pub(super) problems: &'p mut ConfigProblems,
}

impl DeclarationDecoder<'_> {
    pub(super) fn report(&mut self, location: &Location, text: impl Into<String>) {
        self.problems.push(ConfigProblem::new(location, text));
    }

    pub(super) fn provider_block(&mut self, block: &Block) -> Option<ProviderBlock> {
        if let Err(text) = validate_local_name(&block.labels[0], self.tool) {
            self.report(&block.location, text);
            return None;
        }
        Some(ProviderBlock::new(block))
    }

    pub(super) fn resource(&mut self, block: &Block) -> Resource {
        let provider = self.provider_argument(block);
        Resource { ty: block.labels[0].clone(), provider, location: block.location.clone() }
    }

    pub(super) fn import(&mut self, block: &Block) -> Import {
        let provider = self.provider_argument(block);
        let to = block.content.attribute("to");
        let target = to.and_then(|to| parse_import_target(&to.value));

        // An unparsable target is an error, because the tools may derive a provider from it.
        if let (Some(to), None) = (to, &target) {
            self.report(
                &to.location,
                "`to` must be the address of a resource, e.g. `aws_vpc.main`",
            );
        }

        Import { provider, target, location: block.location.clone() }
    }

    /// The local name in a `provider` argument: `aws`, `aws.west`, or either as a string. Only the
    /// first name counts, so even `var.x` refers to a provider `var`.
    fn provider_argument(&mut self, block: &Block) -> Option<String> {
        let attribute = block.content.attribute("provider")?;
        let name = attribute.value.reference_names().and_then(|names| names.into_iter().next());
        let checked = match name {
            Some(name) => validate_local_name(&name, self.tool).map(|()| name),
            None => Err("`provider` must be a provider name, optionally with an alias".to_owned()),
        };

        checked.map_err(|text| self.report(&attribute.location, text)).ok()
    }
}

/// The target of an import: `TYPE.NAME`, possibly inside modules and after its kind.
fn parse_import_target(value: &Constant) -> Option<ImportTarget> {
    let parsed =
        if let Constant::String(text) = value { &Constant::from_reference(text) } else { value };
    let Constant::Reference(names) = parsed else {
        return None;
    };

    let mut rest = names.as_slice();
    while let [keyword, _, inner @ ..] = rest
        && keyword == "module"
    {
        rest = inner;
    }

    let (ty, name) = match rest {
        [ty, name] => (ty, name),
        [kind, ty, name] if matches!(&**kind, "resource" | "data" | "ephemeral") => (ty, name),
        _ => return None,
    };
    Some(ImportTarget { is_in_child: rest.len() < names.len(), ty: ty.clone(), name: name.clone() })
}
