//! The root modules that a command works on, with the network access of each tool they are written
//! for.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::path::{Path, PathBuf};

use crate::address::Tool;
use crate::commands::context::{Context, Network};
use crate::commands::package_sources::PackagesFrom;
use crate::config::{FoundRootModule, RootModulesError, ToolChoice, plugin_dirs};
use crate::failure::{Diagnostic, ExitCode};
use crate::ops::{SourcedRoot, root_modules_below};

pub(super) struct Roots {
    found: Vec<FoundRootModule>,
    networks: BTreeMap<Tool, Network>,
    /// One for each root module, if a relative `-plugin-dir` gives each its own source.
    own_networks: Vec<Network>,
    is_tree: bool,
}

impl Roots {
    /// Finds the root module in `--chdir`, or with `--recursive`, all root modules there and below.
    pub(super) async fn find(
        context: &Context<'_>,
        is_tree: bool,
        purpose: Purpose,
        from: PackagesFrom<'_>,
    ) -> Result<Self, Diagnostic> {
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
        let networks = networks(context, tools, from)?;
        let is_relative = |dirs: Vec<PathBuf>| dirs.iter().any(|dir| dir.is_relative());
        let have_own = is_tree
            && from == PackagesFrom::Methods
            && plugin_dirs(context.environment).is_ok_and(is_relative);
        let own = found.iter().filter(|_| have_own);
        let own = own.map(|root| context.in_dir(&root.dir).network_of(root.tool.tool, from));
        Ok(Self { own_networks: own.collect::<Result<_, _>>()?, networks, found, is_tree })
    }

    /// The root modules in groups that can share the packages of their sources.
    pub(super) fn groups(&self, context: &Context<'_>) -> Vec<Vec<SourcedRoot<'_>>> {
        let all = self.sourced(context);
        if self.own_networks.is_empty() {
            return vec![all];
        }
        all.into_iter().map(|root| vec![root]).collect()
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
        self.found.iter().enumerate().filter_map(|(number, root)| {
            Some((root, self.own_networks.get(number).or(self.networks.get(&root.tool.tool))?))
        })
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
) -> Result<(), Diagnostic> {
    let is_directory = |text: &&String| context.path(Path::new(text)).is_dir();
    let Some(text) = addresses.iter().find(is_directory) else {
        return Ok(());
    };
    Err(ExitCode::Usage.error(format!("`{text}` is a directory, not an address")).hint(format!(
        "use `--chdir {text}` to work on the root module there, or `--root {text}` with `mirror`"
    )))
}

pub(super) fn networks(
    context: &Context<'_>,
    tools: impl Iterator<Item = Tool>,
    from: PackagesFrom<'_>,
) -> Result<BTreeMap<Tool, Network>, Diagnostic> {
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
    /// To check them: an unreadable directory is an error.
    Check,
    /// To work on them: an unreadable directory is a warning.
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
) -> Result<Vec<FoundRootModule>, RootModulesError> {
    let found = root_modules_below(
        &context.dir,
        context.usual_tool,
        context.environment,
        &context.excluded,
    )
    .await?;
    for pattern in &found.unmatched {
        context.printer.note(&format!("note: `--exclude {pattern}` matches no directory"));
    }
    let found = match purpose {
        Purpose::Check => found.complete()?,
        Purpose::Work => found,
    };
    for skipped in &found.skipped {
        let text = format!("skipping root modules: {skipped}");
        tracing::warn!("{text}");
    }
    Ok(found.roots)
}
