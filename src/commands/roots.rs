//! The root modules that a command works on, with the network access of each tool they are written
//! for.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::path::Path;

use crate::address::Tool;
use crate::commands::context::{Context, Network};
use crate::commands::error::CommandError;
use crate::commands::package_sources::PackagesFrom;
use crate::config::{FoundRootModule, ToolChoice};
use crate::ops::{OpError, SourcedRoot, root_modules_below};

pub(super) struct Roots {
    found: Vec<FoundRootModule>,
    networks: BTreeMap<Tool, Network>,
    is_tree: bool,
}

impl Roots {
    /// Finds the root module in `--chdir`, or with `--recursive`, all root modules there and below.
    pub(super) async fn find(
        context: &Context<'_>,
        is_tree: bool,
        purpose: Purpose,
        from: PackagesFrom<'_>,
    ) -> Result<Self, CommandError> {
        let found = if is_tree {
            below(context, purpose).await?
        } else {
            vec![FoundRootModule {
                name: String::new(),
                dir: context.dir.clone(),
                tool: context.choice(),
            }]
        };
        let tools = found.iter().map(|root| root.tool.tool);
        Ok(Self { networks: networks(context, tools, from)?, found, is_tree })
    }

    /// The tool for addresses without a host: that of the root modules, if they agree.
    pub(super) fn tool(&self) -> Option<ToolChoice> {
        let first = self.found.first()?.tool;
        self.found.iter().all(|root| root.tool.tool == first.tool).then_some(first)
    }

    /// Any of the networks, for fetching packages, which works the same in all of them.
    pub(super) fn any_network(&self) -> &Network {
        self.networks.values().next().expect("there is a root module")
    }

    pub(super) fn with_networks(&self) -> impl Iterator<Item = (&FoundRootModule, &Network)> {
        let roots = self.found.iter();
        roots.filter_map(|root| Some((root, self.networks.get(&root.tool.tool)?)))
    }

    pub(super) fn sourced(&self, context: &Context<'_>) -> Vec<SourcedRoot<'_>> {
        let roots = self.with_networks();
        let sourced = roots.map(|(root, network)| {
            let name = self.is_tree.then(|| root.name.clone());
            network.sourced(name, context.root_module(root.dir.clone(), root.tool))
        });
        sourced.collect()
    }
}

/// Fails if an address is a directory, which the user probably takes for a way to choose a root
/// module.
pub(super) fn refuse_directories(
    context: &Context<'_>,
    addresses: &[String],
) -> Result<(), CommandError> {
    let is_directory = |text: &&String| context.path(Path::new(text)).is_dir();
    let Some(text) = addresses.iter().find(is_directory) else {
        return Ok(());
    };
    Err(CommandError::usage(
        format!("`{text}` is a directory, not an address"),
        format!(
            "use `--chdir {text}` to work on the root module there, or `--root {text}` with `mirror`"
        ),
    ))
}

pub(super) fn networks(
    context: &Context<'_>,
    tools: impl Iterator<Item = Tool>,
    from: PackagesFrom<'_>,
) -> Result<BTreeMap<Tool, Network>, CommandError> {
    let mut networks = BTreeMap::new();
    for tool in tools {
        if let Entry::Vacant(place) = networks.entry(tool) {
            place.insert(context.network_of(tool, from)?);
        }
    }
    Ok(networks)
}

/// Why root modules are searched for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Purpose {
    /// To check them: a skipped directory is an error.
    Check,
    /// To work on them: a skipped directory is a warning.
    Work,
}

impl Purpose {
    pub(super) fn of_check(is_check: bool) -> Self {
        if is_check { Self::Check } else { Self::Work }
    }
}

pub(super) async fn below(
    context: &Context<'_>,
    purpose: Purpose,
) -> Result<Vec<FoundRootModule>, CommandError> {
    let found = root_modules_below(
        &context.dir,
        context.usual_tool,
        context.environment,
        &context.excluded,
        context.cache_dirs(),
    )
    .await?;
    for pattern in &found.unmatched {
        context.printer.note(&format!("note: `--exclude {pattern}` matches no directory"));
    }
    if purpose == Purpose::Check {
        return Ok(found.complete().map_err(OpError::from)?);
    }
    for skipped in &found.skipped {
        let text = format!("skipping root modules: {skipped}");
        context.printer.warning(&text);
    }
    Ok(found.roots)
}
