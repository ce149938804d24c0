//! Single declarations: extracts from blocks what this program needs.

use super::problem::{FoundProblems, Problem};
use super::required_providers::check_name;
use super::syntax::{Attribute, Block};
use crate::address::Tool;
use crate::document::hcl::Constant;
use crate::failure::Location;

#[derive(Debug, Clone)]
pub(super) struct ProviderBlock {
    pub(super) name: String,
    /// The alias, if it is a constant.
    pub(super) alias: Option<String>,
    pub(super) version: Option<Attribute>,
    pub(super) at: Location,
}

impl ProviderBlock {
    pub(super) fn new(block: &Block) -> Self {
        let alias = block.content.attribute("alias");
        Self {
            name: block.labels[0].clone(),
            alias: alias.and_then(|alias| alias.value.as_text()),
            version: block.content.attribute("version").cloned(),
            at: block.at.clone(),
        }
    }
}

/// A `resource`, `data`, `ephemeral` or `action` block.
#[derive(Debug, Clone)]
pub(super) struct Resource {
    pub(super) ty: String,
    /// The local provider name in the `provider` argument.
    pub(super) provider: Option<String>,
    pub(super) at: Location,
}

#[derive(Debug, Clone)]
pub(super) struct Import {
    pub(super) provider: Option<String>,
    pub(super) target: Option<Target>,
    pub(super) at: Location,
}

/// The managed resource that is imported.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Target {
    pub(super) place: TargetPlace,
    pub(super) ty: String,
    pub(super) name: String,
}

/// The module that contains the target.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum TargetPlace {
    ThisModule,
    ChildModule,
}

/// Turns blocks into declarations and collects their problems.
pub(super) struct Declarer<'p> {
    pub(super) tool: Tool,
    pub(super) problems: &'p mut FoundProblems,
}

impl Declarer<'_> {
    pub(super) fn problem(&mut self, at: &Location, text: impl Into<String>) {
        self.problems.push(Problem::new(at, text));
    }

    pub(super) fn provider_block(&mut self, block: &Block) -> Option<ProviderBlock> {
        if let Err(text) = check_name(&block.labels[0], self.tool) {
            self.problem(&block.at, text);
            return None;
        }
        Some(ProviderBlock::new(block))
    }

    pub(super) fn resource(&mut self, block: &Block) -> Resource {
        let provider = self.provider_argument(block);
        Resource { ty: block.labels[0].clone(), provider, at: block.at.clone() }
    }

    pub(super) fn import(&mut self, block: &Block) -> Import {
        let provider = self.provider_argument(block);
        let to = block.content.attribute("to");
        let target = to.and_then(|to| target(&to.value));
        // The tools may find a provider in it.
        if let (Some(to), None) = (to, &target) {
            self.problem(&to.at, "`to` must be the address of a resource, e.g. `aws_vpc.main`");
        }
        Import { provider, target, at: block.at.clone() }
    }

    /// The local name in a `provider` argument: `aws`, `aws.west`, or either as a string. Only the
    /// first name counts, so even `var.x` refers to a provider `var`.
    fn provider_argument(&mut self, block: &Block) -> Option<String> {
        let attribute = block.content.attribute("provider")?;
        let name = attribute.value.names().and_then(|it| it.into_iter().next());
        let checked = match name {
            Some(name) => check_name(&name, self.tool).map(|()| name),
            None => Err("`provider` must be a provider name, optionally with an alias".to_owned()),
        };
        match checked {
            Ok(name) => Some(name),
            Err(text) => {
                self.problem(&attribute.at, text);
                None
            }
        }
    }
}

/// The target of an import: `TYPE.NAME`, possibly inside modules and after its kind.
fn target(value: &Constant) -> Option<Target> {
    let parsed =
        if let Constant::Text(text) = value { &Constant::from_reference(text) } else { value };
    let Constant::Reference(names) = parsed else {
        return None;
    };
    let mut place = TargetPlace::ThisModule;
    let mut rest = names.as_slice();
    while let [module, _, inner @ ..] = rest
        && module == "module"
    {
        place = TargetPlace::ChildModule;
        rest = inner;
    }
    let (ty, name) = match rest {
        [ty, name] => (ty, name),
        [kind, ty, name] if matches!(&**kind, "resource" | "data" | "ephemeral") => (ty, name),
        _ => return None,
    };
    Some(Target { place, ty: ty.clone(), name: name.clone() })
}
