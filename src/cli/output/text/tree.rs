//! The text of `tree`.

use std::collections::{BTreeMap, BTreeSet};

use provender_packages::report::git_revision;
use provender_upgrade::{DependencyEdge, DependencyTree};

use crate::output::abbreviation::{abbreviate, unversioned_source};
use crate::output::lines::{Lines, sanitize_line};
use crate::output::stdout_width;
use crate::output::wrap::{length, wrap};

/// A line of a tree, and the lines below it.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Node {
    label: String,
    /// The package of a module node. If an earlier node has the same package and children, the
    /// children are replaced by `(*)`.
    package: Option<String>,
    children: Vec<Node>,
}

impl Node {
    /// Creates a node whose children are always drawn, even if they repeat an earlier subtree.
    pub(super) fn new(label: String, children: Vec<Self>) -> Self {
        Self { label, package: None, children }
    }
}

/// The dependencies of each module, by its key.
type DependenciesByModule<'t> = BTreeMap<&'t str, &'t [DependencyEdge]>;

/// Draws one tree for each root module, with the modules and providers that it requires.
pub(super) fn tree_lines(trees: &[DependencyTree]) -> Lines {
    draw(trees.iter().map(|tree| {
        let groups = tree.dependencies.chunk_by(|a, b| a.required_by == b.required_by);
        let by_module = groups.map(|group| (group[0].required_by.as_str(), group)).collect();
        Node::new(root_label(tree).to_owned(), dependency_nodes(&by_module, ""))
    }))
}

fn dependency_nodes(by_module: &DependenciesByModule<'_>, key: &str) -> Vec<Node> {
    let node = |dependency: &DependencyEdge| {
        let package = package_label(dependency);
        let constraints = match dependency.constraints.as_str() {
            "" => String::new(),
            constraints => format!(" ({constraints})"),
        };

        let Some((key, name)) = &dependency.call else {
            return Node::new(format!("provider {package}{constraints}"), Vec::new());
        };

        let unresolved = if dependency.is_unresolved { " (not read)" } else { "" };
        let label = format!("module {name}: {package}{constraints}{unresolved}");
        Node { label, package: Some(package), children: dependency_nodes(by_module, key) }
    };

    by_module.get(key).into_iter().copied().flatten().map(node).collect()
}

pub(super) fn root_label(tree: &DependencyTree) -> &str {
    tree.name.as_deref().unwrap_or(".")
}

pub(super) fn package_label(dependency: &DependencyEdge) -> String {
    let address = abbreviate(&unversioned_source(&dependency.address));
    let revision = git_revision(&dependency.address, dependency.commit.as_ref());

    match dependency.version.as_ref().or(revision.as_ref()) {
        Some(version) => format!("{address} {version}"),
        None => address,
    }
}

/// The trees, with blank lines between them.
pub(super) fn draw(roots: impl Iterator<Item = Node>) -> Lines {
    let mut drawing = TreeRenderer { width: stdout_width(), ..TreeRenderer::default() };
    for root in roots {
        if !drawing.lines.is_empty() {
            drawing.lines.push(String::new());
        }
        drawing.add_label(&root.label, "", "");
        drawing.add_children(&root, "", &mut BTreeSet::new());
    }

    if drawing.has_folded {
        drawing.lines.extend([String::new(), "(*) its dependencies are shown above".to_owned()]);
    }

    drawing.lines.into_iter().collect()
}

#[derive(Default)]
struct TreeRenderer {
    lines: Vec<String>,
    width: Option<usize>,
    has_folded: bool,
}

impl TreeRenderer {
    /// Adds a label after `branch`. If it wraps, its further lines start with `below`.
    fn add_label(&mut self, label: &str, branch: &str, below: &str) {
        let width = self.width.map(|width| width.saturating_sub(length(branch)));

        for (index, line) in wrap(&sanitize_line(label), width).iter().enumerate() {
            self.lines.push(format!("{}{line}", if index == 0 { branch } else { below }));
        }
    }

    fn add_children<'n>(
        &mut self,
        parent: &'n Node,
        indent: &str,
        seen: &mut BTreeSet<(&'n str, &'n [Node])>,
    ) {
        for (index, node) in parent.children.iter().enumerate() {
            let is_last = index + 1 == parent.children.len();
            let marks = if is_last { ["└── ", "    "] } else { ["├── ", "│   "] };
            let [branch, below] = marks.map(|mark| format!("{indent}{mark}"));

            if let Some(package) = node.package.as_deref()
                && !node.children.is_empty()
                && !seen.insert((package, node.children.as_slice()))
            {
                self.add_label(&format!("{} (*)", node.label), &branch, &below);
                self.has_folded = true;
            } else {
                self.add_label(&node.label, &branch, &below);
                self.add_children(node, &below, seen);
            }
        }
    }
}
