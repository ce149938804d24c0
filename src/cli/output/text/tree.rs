//! The text of `tree` and `tree --invert`.

use std::collections::{BTreeMap, BTreeSet};

use crate::cli::output::abbreviation::abbreviate;
use crate::cli::output::lines::Lines;
use crate::project::{Dependency, RootTree};

/// A line of a tree, and the lines below it.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Node {
    label: String,
    /// Set for modules. One with the same package and children as an earlier one is folded.
    package: Option<String>,
    children: Vec<Node>,
}

/// The dependencies of each module, by its key.
type DependenciesByModule<'t> = BTreeMap<&'t str, &'t [Dependency]>;

/// Each root module with what it requires.
pub(crate) fn tree_lines(trees: &[RootTree]) -> Lines {
    draw(trees.iter().map(|tree| {
        let groups = tree.dependencies.chunk_by(|a, b| a.required_by == b.required_by);
        let by_module = groups.map(|group| (group[0].required_by.as_str(), group)).collect();
        let label = root_label(tree).to_owned();
        Node { label, package: None, children: dependency_nodes(&by_module, "") }
    }))
}

fn dependency_nodes(by_module: &DependenciesByModule<'_>, key: &str) -> Vec<Node> {
    let node = |dependency: &Dependency| {
        let package = package_label(dependency);
        let constraints = match dependency.constraints.as_str() {
            "" => String::new(),
            constraints => format!(" ({constraints})"),
        };
        let Some((key, name)) = &dependency.call else {
            let label = format!("provider {package}{constraints}");
            return Node { label, package: None, children: Vec::new() };
        };
        let unread = if dependency.is_unread { " (not read)" } else { "" };
        let label = format!("module {name}: {package}{constraints}{unread}");
        Node { label, package: Some(package), children: dependency_nodes(by_module, key) }
    };
    by_module.get(key).into_iter().copied().flatten().map(node).collect()
}

/// Each version of the target in each root module, with the modules that require it.
pub(crate) fn inverted_tree_lines(trees: &[RootTree]) -> Lines {
    draw(trees.iter().flat_map(target_nodes))
}

fn target_nodes(tree: &RootTree) -> Vec<Node> {
    let calls = tree.dependencies.iter().filter_map(|it| Some((it.key()?.as_str(), it))).collect();
    let mut by_package: BTreeMap<String, Vec<&Dependency>> = BTreeMap::new();
    for target in tree.dependencies.iter().filter(|it| it.is_target) {
        by_package.entry(package_label(target)).or_default().push(target);
    }
    let root = tree.name.as_ref().map(|name| format!("{name}: ")).unwrap_or_default();
    let node = |(package, targets): (String, Vec<&Dependency>)| Node {
        label: format!("{root}{package}{}", newer_note(&targets)),
        package: None,
        children: targets.iter().map(|target| dependent_node(tree, &calls, target)).collect(),
    };
    by_package.into_iter().map(node).collect()
}

fn newer_note(targets: &[&Dependency]) -> String {
    let newer = || targets.iter().filter_map(|it| it.newer.as_ref());
    match newer().next() {
        None => String::new(),
        Some(it) if newer().any(|it| it.is_excluded) => format!(" (newest: {})", it.version),
        Some(it) => format!(" (newest: {}, which the constraints allow)", it.version),
    }
}

/// The module that has `dependency`, and its callers.
fn dependent_node(
    tree: &RootTree,
    calls: &BTreeMap<&str, &Dependency>,
    dependency: &Dependency,
) -> Node {
    let Dependency { required_by, constraints, location, newer, .. } = dependency;
    let mut label = abbreviate(&tree.graph.explain(required_by, constraints, location));
    if let Some(newer) = newer.as_ref().filter(|it| it.is_excluded) {
        label.extend([", which excludes ", &newer.version]);
    }
    let caller = calls.get(required_by.as_str()).map(|call| dependent_node(tree, calls, call));
    Node { label, package: None, children: caller.into_iter().collect() }
}

pub(super) fn root_label(tree: &RootTree) -> &str {
    tree.name.as_deref().unwrap_or(".")
}

pub(super) fn package_label(dependency: &Dependency) -> String {
    let address = abbreviate(&dependency.address);
    dependency.version.as_ref().map_or_else(|| address.clone(), |it| format!("{address} {it}"))
}

/// The trees, with blank lines between them.
fn draw(roots: impl Iterator<Item = Node>) -> Lines {
    let mut drawing = Drawing::default();
    for root in roots {
        if !drawing.lines.is_empty() {
            drawing.lines.push(String::new());
        }
        drawing.lines.push(root.label.clone());
        drawing.add_children(&root, "", &mut BTreeSet::new());
    }
    if drawing.has_folded {
        drawing.lines.extend([String::new(), "(*) its dependencies are shown above".to_owned()]);
    }
    drawing.lines.into_iter().collect()
}

#[derive(Default)]
struct Drawing {
    lines: Vec<String>,
    has_folded: bool,
}

impl Drawing {
    fn add_children<'n>(
        &mut self,
        parent: &'n Node,
        indent: &str,
        seen: &mut BTreeSet<(&'n str, &'n [Node])>,
    ) {
        for (index, node) in parent.children.iter().enumerate() {
            let is_last = index + 1 == parent.children.len();
            let (branch, below) =
                if is_last { ("└── ", "    ") } else { ("├── ", "│   ") };
            let package = node.package.as_deref().filter(|_| !node.children.is_empty());
            if package.is_some_and(|package| !seen.insert((package, node.children.as_slice()))) {
                self.lines.push(format!("{indent}{branch}{} (*)", node.label));
                self.has_folded = true;
            } else {
                self.lines.push(format!("{indent}{branch}{}", node.label));
                self.add_children(node, &format!("{indent}{below}"), seen);
            }
        }
    }
}
