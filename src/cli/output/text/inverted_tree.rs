//! The text of `tree --invert`. Root modules that require a package in the same way share a tree.

use std::collections::{BTreeMap, BTreeSet};

use provender_foundation::diagnostic::Location;
use provender_foundation::version::VersionSortKey;
use provender_packages::report::pluralize;
use provender_upgrade::{DependencyEdge, DependencyTree};

use crate::output::abbreviation::{abbreviate, format_list, is_verbose, shorten_sources};
use crate::output::lines::Lines;
use crate::output::text::source_order::SourceSortKey;
use crate::output::text::tree::{Node, draw, package_label};

/// An inverted tree without its files and line numbers. Root modules with equal shapes share one
/// printed tree.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct TreeShape {
    order: (SourceSortKey, VersionSortKey),
    heading: String,
    /// One path for each requirement of the package: that requirement, followed by the module calls
    /// up to the root module.
    paths: Vec<Vec<RequirementStep>>,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct RequirementStep {
    requirement: String,
    /// The newest version, if the requirement rules it out.
    excluded: Option<String>,
    /// See [`DependencyEdge::conflicts_with`].
    conflicts_with: Option<Vec<String>>,
}

#[derive(Default)]
struct RootModuleGroup {
    roots: Vec<String>,
    /// The files and lines of each step, keyed by the index of the path and of the step in it.
    locations: BTreeMap<(usize, usize), BTreeSet<String>>,
    /// How many requirements have no path, because they hold nothing back, or repeat another.
    omitted: usize,
}

/// Draws a tree for each version of the package that `--invert` names, with up to `depth` levels of
/// the modules that require it. If requirements conflict, or one excludes the newest version, the
/// others are only counted, except with `-v`.
pub(crate) fn inverted_tree_lines(trees: &[DependencyTree], depth: usize) -> Lines {
    let mut edges = trees.iter().flat_map(|tree| &tree.dependencies);
    let allows_newest = edges.all(|edge| excluded_version(edge).is_none());

    let mut groups: BTreeMap<TreeShape, RootModuleGroup> = BTreeMap::new();
    for tree in trees {
        let mut by_package: BTreeMap<String, Vec<&DependencyEdge>> = BTreeMap::new();
        for target in tree.dependencies.iter().filter(|dependency| dependency.is_target) {
            by_package.entry(package_label(target)).or_default().push(target);
        }

        for targets in by_package.values() {
            // A module that is called many times has the same constraint each time.
            let mut seen = BTreeSet::new();
            let (paths, omitted): (Vec<_>, Vec<_>) =
                paths_to_root(tree, targets, depth).into_iter().partition(|path| {
                    let is_first = path.get(1).is_none_or(|call| {
                        seen.insert((
                            &call.address,
                            &call.version,
                            &path[0].constraints,
                            path[0].location.line,
                            &path[0].location.file,
                        ))
                    });
                    is_verbose() || (is_first && is_relevant(path[0], targets, allows_newest))
                });

            let group = groups.entry(TreeShape::new(tree, targets, &paths)).or_default();
            group.add(tree, &paths);
            group.omitted += omitted.len();
        }
    }

    draw(groups.iter().map(|(shape, group)| group.to_node(shape)))
}

/// Whether `edge` is drawn without `-v`. `targets` are all requirements of its package in its root
/// module, and `allows_newest` says that no root module holds the package back.
fn is_relevant(edge: &DependencyEdge, targets: &[&DependencyEdge], allows_newest: bool) -> bool {
    if has_conflict(targets) {
        return edge.conflicts_with.is_some();
    }

    // If no published version fits, a lower bound may be the cause, too.
    let may_block = edge.call.is_none() && edge.version.is_none() && !edge.constraints.is_empty();
    allows_newest || targets.len() == 1 || may_block || excluded_version(edge).is_some()
}

fn has_conflict(targets: &[&DependencyEdge]) -> bool {
    targets.iter().any(|target| target.conflicts_with.is_some())
}

/// The newest version, if the constraints of `edge` rule it out.
fn excluded_version(edge: &DependencyEdge) -> Option<&String> {
    edge.newer.as_ref().filter(|newer| newer.is_excluded).map(|newer| &newer.version)
}

/// Each of `targets`, followed by the calls that lead to it.
fn paths_to_root<'t>(
    tree: &'t DependencyTree,
    targets: &[&'t DependencyEdge],
    depth: usize,
) -> Vec<Vec<&'t DependencyEdge>> {
    let calls: BTreeMap<_, _> =
        tree.dependencies.iter().filter_map(|call| Some((call.key()?, call))).collect();

    let mut paths: Vec<Vec<_>> = Vec::new();
    for target in targets {
        let path =
            std::iter::successors(Some(*target), |step| calls.get(&step.required_by).copied());
        paths.push(path.take(depth).collect());
    }

    paths.retain(|path| !path.is_empty());
    paths
}

impl TreeShape {
    /// Builds the shape for one package version. `targets` are the requirements of that version,
    /// and must not be empty.
    fn new(
        tree: &DependencyTree,
        targets: &[&DependencyEdge],
        paths: &[Vec<&DependencyEdge>],
    ) -> Self {
        let first = targets[0];
        let version = VersionSortKey::new(first.version.as_deref().unwrap_or_default());
        let step = |dependency: &&DependencyEdge| RequirementStep::new(tree, dependency);

        Self {
            order: (SourceSortKey::new(&first.address), version),
            heading: package_label(first) + &version_note(targets),
            paths: paths.iter().map(|path| path.iter().map(step).collect()).collect(),
        }
    }
}

impl RequirementStep {
    fn new(tree: &DependencyTree, dependency: &DependencyEdge) -> Self {
        let requirement =
            tree.graph.describe_requirement(&dependency.required_by, &dependency.constraints);

        Self {
            requirement: abbreviate(&shorten_sources(&requirement)),
            excluded: excluded_version(dependency).cloned(),
            conflicts_with: dependency.conflicts_with.clone(),
        }
    }

    /// The text of this step, with the first of its source `locations`, or with `-v` all of them.
    fn label(&self, locations: &BTreeSet<String>) -> String {
        let locations: Vec<&str> = locations.iter().map(String::as_str).collect();
        let locations = match locations.as_slice() {
            [first, _, ..] if !is_verbose() => format!("{first} and {} more", locations.len() - 1),
            all => all.join(", "),
        };

        let remark = match (self.conflicts_with.as_deref(), &self.excluded) {
            (Some([]), _) => ", which no version can meet".to_owned(),
            (Some(others), _) => {
                let others: Vec<_> = others.iter().map(|other| format!("`{other}`")).collect();
                format!(", which conflicts with {}", format_list(&others))
            }
            (None, Some(version)) => format!(", which excludes {version}"),
            (None, None) => String::new(),
        };
        format!("{} ({locations}){remark}", self.requirement)
    }
}

impl RootModuleGroup {
    fn add(&mut self, tree: &DependencyTree, paths: &[Vec<&DependencyEdge>]) {
        self.roots.extend(tree.name.clone());

        for (index, path) in paths.iter().enumerate() {
            for (level, step) in path.iter().enumerate() {
                let line = Location::new(&step.location.file, step.location.line).to_string();
                self.locations.entry((index, level)).or_default().insert(line);
            }
        }
    }

    fn to_node(&self, shape: &TreeShape) -> Node {
        let mut children = Vec::new();
        for (index, path) in shape.paths.iter().enumerate() {
            let mut below = Vec::new();
            for (level, step) in path.iter().enumerate().rev() {
                below = vec![Node::new(step.label(&self.locations[&(index, level)]), below)];
            }
            children.extend(below);
        }

        if self.omitted > 0 {
            let others = pluralize(
                self.omitted,
                if children.is_empty() { "requirement" } else { "other requirement" },
            );
            children.push(Node::new(format!("{others} (`-v` shows all)"), Vec::new()));
        }

        let label = match self.roots.as_slice() {
            [] => shape.heading.clone(),
            roots => format!("{}: {}", format_list(roots), shape.heading),
        };
        Node::new(label, children)
    }
}

fn version_note(targets: &[&DependencyEdge]) -> String {
    if has_conflict(targets) {
        return " (the constraints conflict)".to_owned();
    }

    match targets.iter().find_map(|target| target.newer.as_ref()) {
        None => String::new(),
        Some(newer) if targets.iter().any(|target| excluded_version(target).is_some()) => {
            format!(" (newest: {})", newer.version)
        }
        Some(newer) => format!(" (newest: {}, which the constraints allow)", newer.version),
    }
}
