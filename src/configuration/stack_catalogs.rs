//! The catalogs of Terragrunt stacks: the packages from which `stack generate` takes its templates.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use provender_foundation::address::{CallKey, ModuleSource, SourceAuthor, Tool};
use provender_foundation::diagnostic::{Location, UserDisplay as _};
use provender_foundation::fs::{self, ReadRoot};

use crate::module_walk::UnresolvedCall;
use crate::root_module::{RootModule, RootModuleKind};
use crate::terragrunt::{
    STACK_FILE, Stack, UnitDownload, UnitEnvironment, UnitReader, UnitSource, UnresolvedUnitPart,
    has_stack_file,
};

/// Finds the catalogs of the stacks that have generated a run's units, and reads each stack once.
#[derive(Default)]
pub struct StackCatalogs {
    /// The stacks by their real paths; `None` once their catalogs were returned.
    stacks: BTreeMap<PathBuf, Option<Stack>>,
}

/// The catalogs that a root module needs.
#[derive(Default)]
pub struct CatalogCalls {
    pub calls: Vec<UnresolvedCall>,
    /// The sources that cannot be computed. Each may be another catalog.
    pub unknown: Vec<UnresolvedUnitPart>,
}

impl StackCatalogs {
    /// A call for each catalog of the stacks that have generated `root`, unless an earlier root module has
    /// led to that stack. Terragrunt generates a stack as a whole, so the catalogs of its other units
    /// count, too. Blocks the thread.
    pub fn take_for(&mut self, root: &RootModule) -> CatalogCalls {
        let mut found = CatalogCalls::default();
        let RootModuleKind::Unit(environment) = &root.kind else { return found };
        let Ok(unit_dir) = fs::canonicalize(&root.dir) else { return found };

        for dir in unit_dir.ancestors().skip(1).filter(|dir| has_stack_file(dir)) {
            let read =
                || Some(Stack::read_for(root.tool, dir, dir, read_root(dir, root), environment));
            let known = self.stacks.entry(dir.to_owned()).or_insert_with(read);

            if let Some(stack) = known.take_if(|stack| stack.generates(&unit_dir)) {
                add_calls(&mut found, &stack, &dir.join(STACK_FILE), root);
            }
        }

        found
    }
}

/// A unit's `cas::` source, which Terragrunt has made of a directory of a remote catalog.
pub struct StoredSource {
    /// The call for the outermost template.
    pub catalog: UnresolvedCall,
    /// The blocks that lead from there through nested stacks to the unit's template.
    blocks: Vec<String>,
    environment: UnitEnvironment,
}

impl StoredSource {
    /// `None` for any other source, or without a remote catalog. Blocks the thread.
    pub fn find(unit: &RootModule, download: &UnitDownload) -> Option<Self> {
        let RootModuleKind::Unit(environment) = &unit.kind else { return None };
        download.source.as_deref()?.strip_prefix("cas::")?;

        let unit_dir = fs::canonicalize(&unit.dir).ok()?;
        let mut generated = &*unit_dir;
        let mut blocks = Vec::new();
        for dir in unit_dir.ancestors().skip(1).filter(|dir| has_stack_file(dir)) {
            let stack = Stack::read_for(unit.tool, dir, dir, read_root(dir, unit), environment);
            let Some((name, source)) = stack.member_at(generated) else { continue };

            match source {
                None => blocks.insert(0, name.to_owned()),
                Some(UnitSource::Package { source, .. }) => {
                    let catalog = catalog_call(source, &dir.join(STACK_FILE), unit);
                    return Some(Self { catalog, blocks, environment: environment.clone() });
                }
                Some(_) => return None,
            }
            generated = dir;
        }
        None
    }

    /// The call for the source that the unit's template names in `package`, the catalog's files. Blocks
    /// the thread.
    pub fn locate(&self, package: &Path) -> Option<UnresolvedCall> {
        let ModuleSource::Remote(module) = &self.catalog.source else { return None };
        let package = fs::canonicalize(package).ok()?;
        let files = ReadRoot::for_checkout(&package);

        let mut dir = package.join(module.subdir());
        for block in &self.blocks {
            let stack = Stack::read(&dir, &dir, files.clone(), &self.environment);
            let (_, source) = stack.sources().find(|(name, _)| *name == Some(block))?;
            dir = source.as_ref().ok()?.local_dir()?;
        }

        let source = UnitReader::new(&dir, &files, &self.environment).read(Tool::Tofu).ok()?.source;
        let subdir = fs::to_slash_string(source.local_dir()?.strip_prefix(&package).ok()?);
        let source = ModuleSource::Remote(module.with_subdir(subdir));
        Some(UnresolvedCall { source, ..self.catalog.clone() })
    }
}

/// The catalogs of the stack in the directory of `root`. Blocks the thread.
pub fn catalogs_of_stack(root: &RootModule, environment: &UnitEnvironment) -> CatalogCalls {
    let mut found = CatalogCalls::default();
    if let Ok(dir) = fs::canonicalize(&root.dir) {
        let stack = Stack::read_for(root.tool, &dir, &dir, root.repository.clone(), environment);
        add_calls(&mut found, &stack, &dir.join(STACK_FILE), root);
    }
    found
}

/// The files that the stack in `dir` may read. Outside a repository, those of its unit may not include it.
fn read_root(dir: &Path, unit: &RootModule) -> ReadRoot {
    if dir.starts_with(unit.repository.dir()) {
        return unit.repository.clone();
    }
    ReadRoot::for_checkout(dir).with_denied_from(unit.repository.clone())
}

/// Adds one call for each package that the stack in `file` names. `root` is one of its units.
fn add_calls(found: &mut CatalogCalls, stack: &Stack, file: &Path, root: &RootModule) {
    let mut packages = BTreeSet::new();
    for (name, source) in stack.sources() {
        let (source, version) = match source {
            Ok(package @ UnitSource::Package { source, version, .. })
                if package.local_dir().is_none() =>
            {
                (source, version)
            }
            Ok(_) => continue,
            Err(reason) => {
                let block = name.map(|name| format!("`{}` in ", name.escape_debug()));
                let file = file.user_display();
                let part = format!("the source of {}`{file}`", block.unwrap_or_default());
                found.unknown.extend(UnresolvedUnitPart::new(part, vec![reason.clone()]));
                continue;
            }
        };

        let package = match source {
            ModuleSource::Remote(module) => module.package().to_owned(),
            ModuleSource::Registry(_) | ModuleSource::Local(_) => source.to_string(),
        };
        if packages.insert((package, version)) {
            let key = name.and_then(|name| name.parse().ok());
            found.calls.push(UnresolvedCall {
                key: key.unwrap_or_else(|| CallKey::numbered(found.calls.len())),
                constraints: version.as_ref().and_then(|version| version.parse().ok()),
                ..catalog_call(source, file, root)
            });
        }
    }
}

fn catalog_call(source: &ModuleSource, file: &Path, root: &RootModule) -> UnresolvedCall {
    // A stack in a downloaded package must not direct the user's logins (promise 6).
    let origin =
        if root.is_first_party { SourceAuthor::FirstParty } else { SourceAuthor::ThirdParty };

    let call = UnresolvedCall::from_command_line(0, source.clone(), None);
    UnresolvedCall { location: Location::new(file, 1), origin, ..call }
}
