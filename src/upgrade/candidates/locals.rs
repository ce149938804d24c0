//! Finds the local that gives a dependency its version, and what else depends on that local.
//!
//! The evaluator has the last word: a string is the version if a probe in its place comes out as the
//! version. It evaluates no resources, so other uses are found by their references.

use std::collections::BTreeSet;
use std::ops::Range;
use std::path::PathBuf;
use std::rc::Rc;

use provender_configuration::{DependencyGraph, RootModule};
use provender_foundation::diagnostic::Location;
use provender_foundation::hcl::{Argument, ArgumentSpans};
use provender_packages::module::start_walk;
use provender_project::DependencyAddr;

use crate::candidates::files::{
    ConfigFile, ConfigFiles, Edits, LocalString, TextSpan, VersionSpans, files_with_versions,
    module_dir, module_files,
};

/// A version that no package has.
const PROBE: &str = "987.654.321";

/// The files that can refer to each other's locals: those of one module, or of one unit.
pub(super) type Scope = Vec<Rc<ConfigFile>>;

impl ConfigFiles {
    /// The one local from which the argument at `location` gets the version `text`. `find` locates
    /// that in a whole source or constraint. Blocks the thread.
    pub(super) fn find_local(
        &self,
        root: &RootModule,
        location: &Location,
        text: &str,
        find: &dyn Fn(&str) -> Option<Range<usize>>,
    ) -> Option<(Rc<ConfigFile>, VersionSpans)> {
        let paths = module_dir(&location.file).map_or_else(|| root.unit_files(), module_files);
        let scope = self.open_all(root, &paths);

        let mut found = Vec::new();
        for (file, line, argument) in arguments(&scope).filter(|(.., it)| it.block == "locals") {
            for (path, literal) in argument.strings(&file.text) {
                let written = &file.text[literal.clone()];
                let part = || written.rfind(text).map(|start| start..start + text.len());
                let (range, outside) =
                    match (find(written).or_else(part), text.strip_suffix(written)) {
                        (Some(range), _) => (range, ""),
                        (None, Some(operator)) if !operator.contains(char::is_numeric) => {
                            (0..written.len(), operator)
                        }
                        (None, _) => continue,
                    };

                let start = literal.start;
                let span = TextSpan::new(&file.path, start + range.start..start + range.end);
                let local = LocalString { span: span.clone(), line, path };
                let is_here =
                    |(at, _): &(Location, _)| at.file == location.file && at.line == location.line;
                if local.users(&scope).iter().any(|(_, line, _)| *line == location.line)
                    && probed_packages(&self.with_probe(root, &local)).iter().any(is_here)
                {
                    let spans = VersionSpans {
                        outside: outside.to_owned(),
                        local: Some(local),
                        ..VersionSpans::new(span)
                    };
                    found.push((Rc::clone(file), spans));
                }
            }
        }

        if found.len() == 1 { found.pop() } else { None }
    }

    /// The scopes of `root` and of its local modules. Blocks the thread.
    pub(super) fn scopes(&self, root: &RootModule) -> Vec<Scope> {
        let files = files_with_versions(&local_graph(root));
        let dirs: BTreeSet<_> =
            files.iter().filter_map(|file| module_dir(file)).chain([&*root.dir]).collect();

        let paths = dirs.into_iter().map(module_files).chain([root.unit_files()]);
        paths.map(|paths| self.open_all(root, &paths)).collect()
    }

    fn open_all(&self, root: &RootModule, paths: &[PathBuf]) -> Scope {
        paths.iter().filter_map(|path| self.open(root, path).ok()).collect()
    }

    /// The packages that get their version from `local` in `root`, which has these `scopes`. Fails
    /// with a place that uses it for anything else. Blocks the thread.
    pub(super) fn local_packages(
        &self,
        root: &RootModule,
        scopes: &[Scope],
        local: &LocalString,
    ) -> Result<Vec<DependencyAddr>, String> {
        let scopes =
            scopes.iter().filter(|scope| scope.iter().any(|file| file.path == local.span.file));
        let scopes: Vec<_> = scopes.collect();
        if scopes.is_empty() {
            return Ok(Vec::new());
        }

        for scope in scopes {
            let other = local.users(scope).into_iter().find(|(.., it)| !is_version(it));
            let in_json = scope.iter().find(|file| {
                file.arguments.is_none() && file.text.contains(&format!("local.{}", local.path[0]))
            });
            if let Some((file, line)) =
                other.map(|(file, line, _)| (file, line)).or(in_json.map(|file| (file, 1)))
            {
                return Err(format!("`{}`", Location::new(&file.path, line)));
            }
        }

        // Many units pass all locals of a file as `inputs`, which a module ignores unless it has
        // such a variable.
        let probed = self.with_probe(root, local);
        if let (Ok(old), Ok(new)) = (root.read_unit_inputs(), probed.read_unit_inputs())
            && let Some(name) = old.differences(&new).find(|name| **name != local.path[0])
        {
            return Err(format!("the input `{}`", name.escape_debug()));
        }
        Ok(probed_packages(&probed).into_iter().map(|(_, package)| package).collect())
    }

    fn with_probe(&self, root: &RootModule, local: &LocalString) -> RootModule {
        self.overlay(root, &Edits::from([(local.span.clone(), PROBE.to_owned())]))
    }
}

impl LocalString {
    /// The arguments in `scope` that may depend on this string, also by way of other locals.
    fn users<'s>(&self, scope: &'s Scope) -> Vec<(&'s Rc<ConfigFile>, usize, &'s Argument)> {
        let mut rest: Vec<_> = arguments(scope).collect();
        let mut paths = vec![self.path.clone()];

        let mut users = Vec::new();
        while let Some(path) = paths.pop() {
            let refers = |(file, _, argument): &mut (&Rc<ConfigFile>, usize, &Argument)| {
                let is_unit = module_dir(&file.path).is_none();
                argument.references(&file.text).iter().any(|names| may_read(names, &path, is_unit))
            };
            for user @ (.., argument) in rest.extract_if(.., refers) {
                if argument.block == "locals" {
                    paths.push(vec![argument.name.clone()]);
                } else {
                    users.push(user);
                }
            }
        }
        users
    }
}

/// Whether `argument` selects a package or its version.
fn is_version(argument: &Argument) -> bool {
    matches!(
        (&*argument.inner_block, &*argument.name),
        ("required_providers", _)
            | ("module" | "terraform" | "unit" | "stack", "source" | "version")
    )
}

/// Whether the reference `names` may lead to the string at `path` in the locals, or to a value around
/// it. A unit also reaches the locals of other files, by any name.
fn may_read(names: &[&str], path: &[String], is_unit: bool) -> bool {
    let last_start = match names[0] {
        "local" | "include" | ")" if is_unit => names.len(),
        "local" => 2,
        _ => 0,
    };
    let matches = |start| names[start..].iter().zip(path).all(|(name, key)| name == key);
    (1..last_start.min(names.len())).any(matches)
}

fn arguments(scope: &Scope) -> impl Iterator<Item = (&Rc<ConfigFile>, usize, &Argument)> {
    scope.iter().flat_map(|file| {
        let all = file.arguments.iter().flat_map(ArgumentSpans::all);
        all.map(move |(line, argument)| (file, line, argument))
    })
}

/// The graph of `root` and its local modules; empty if it cannot be read. Blocks the thread.
pub(super) fn local_graph(root: &RootModule) -> DependencyGraph {
    match start_walk(root) {
        Ok(mut walk) => {
            walk.advance();
            walk.graph()
        }
        Err(error) => {
            tracing::info!("cannot find the files of `{}`: {error}", root.dir.display());
            DependencyGraph::default()
        }
    }
}

/// The calls and requirements that have the probe in their source or version.
fn probed_packages(root: &RootModule) -> Vec<(Location, DependencyAddr)> {
    let graph = local_graph(root);

    let calls = graph.calls().map(|(_, _, call)| {
        let text = format!("{} {}", call.source, call.constraints.clone().unwrap_or_default());
        (text, &call.location, DependencyAddr::from_source(&call.source))
    });
    let providers = graph.providers().map(|(_, it)| {
        (it.constraints.to_string(), &it.location, DependencyAddr::Provider(it.addr.clone()))
    });

    let probed = calls.chain(providers).filter(|(text, ..)| text.contains(PROBE));
    probed.map(|(_, location, package)| (location.clone(), package)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reference_reads_a_string_or_a_value_around_it() {
        for (reference, path, is_unit, expected) in [
            ("local.v", "v", false, true),
            ("local.all", "all.vpc", false, true),
            ("local.all.vpc", "all.vpc", false, true),
            ("local.all.dns", "all.vpc", false, false),
            ("local.other.v", "v", false, false),
            ("aws_eks_cluster.main.v", "v", false, false),
            ("local.env.locals.v", "v", true, true),
            ("include.env.locals.v", "v", true, true),
            ("local.env.locals", "v", true, false),
            ("dependency.db.outputs.v", "v", true, false),
        ] {
            let names: Vec<_> = reference.split('.').collect();
            let keys: Vec<_> = path.split('.').map(str::to_owned).collect();
            assert_eq!(may_read(&names, &keys, is_unit), expected, "{reference} and {path}");
        }
    }
}
