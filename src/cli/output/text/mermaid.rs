//! `tree --format mermaid`: a flowchart with one node for each version of a package.

use std::collections::{BTreeMap, BTreeSet};

use provender_upgrade::DependencyTree;

use crate::output::lines::Lines;
use crate::output::text::tree::{package_label, root_label};

/// The brackets around the label of each kind of node.
type NodeShape = (&'static str, &'static str);

const ROOT: NodeShape = ("[[", "]]");
const MODULE: NodeShape = ("[", "]");
const PROVIDER: NodeShape = ("([", "])");

#[derive(Default)]
struct Flowchart {
    /// The numbers of the nodes, by caller and label. Only local modules have a caller in their
    /// key, because their paths are relative.
    nodes: BTreeMap<(Option<usize>, String), usize>,
    lines: Vec<String>,
}

/// One flowchart for all root modules, which share their packages.
pub(crate) fn mermaid_lines(trees: &[DependencyTree]) -> Lines {
    let mut chart = Flowchart::default();
    let mut edges = BTreeSet::new();
    for tree in trees {
        let mut modules = BTreeMap::from([("", chart.node(None, root_label(tree), ROOT))]);
        for dependency in &tree.dependencies {
            // In an inverted graph, `--depth` may have left out the call of this module.
            let key = dependency.required_by.as_str();
            let from = *modules.entry(key).or_insert_with(|| {
                chart.node(None, &format!("module {key} of {}", root_label(tree)), MODULE)
            });

            let shape = if dependency.call.is_some() { MODULE } else { PROVIDER };
            let caller = dependency.is_local().then_some(from);
            let to = chart.node(caller, &package_label(dependency), shape);
            modules.extend(dependency.key().map(|key| (key.as_str(), to)));
            edges.insert((from, to, dependency.constraints.as_str()));
        }
    }

    let edges = edges.into_iter().map(|(from, to, constraints)| match constraints {
        "" => format!("  n{from} --> n{to}"),
        label => format!("  n{from} -->|\"{}\"| n{to}", escape(label)),
    });

    let mut lines = Lines::from("flowchart LR");
    lines.extend(chart.lines.into_iter().chain(edges));
    lines
}

impl Flowchart {
    /// The number of a node, which is declared when it is first used.
    fn node(&mut self, caller: Option<usize>, label: &str, (open, close): NodeShape) -> usize {
        let next = self.nodes.len();
        *self.nodes.entry((caller, label.to_owned())).or_insert_with(|| {
            self.lines.push(format!("  n{next}{open}\"{}\"{close}", escape(label)));
            next
        })
    }
}

/// Escapes a label, so that text from an untrusted module cannot inject Mermaid, Markdown or HTML.
fn escape(label: &str) -> String {
    let is_plain = |c: char| c.is_alphanumeric() || " ./-_,=>~?!+".contains(c);
    let escape = |c| if is_plain(c) { c.to_string() } else { format!("#{};", u32::from(c)) };
    label.chars().map(escape).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn label_cannot_end_its_node_or_the_code_block() {
        assert_eq!(escape("a\"]\n`<b>#"), "a#34;#93;#10;#96;#60;b>#35;");
    }
}
