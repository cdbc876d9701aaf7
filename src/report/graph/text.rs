//! The picture as text for Mermaid and for Graphviz, which place the boxes themselves.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use super::{ArrowKind, BACKUP_COLOR, DiagramNode, GraphNodeRole, SystemDiagram};

/// Mermaid parses labels as Markdown and HTML, so all but the plainest characters become entity codes.
fn escape_mermaid(text: &str) -> String {
    let escape = |c: char| match c {
        _ if c.is_alphanumeric() || matches!(c, ' ' | '.' | ',' | ':' | '-' | '/' | '(' | ')') => c.to_string(),
        _ => format!("#{};", u32::from(c)),
    };
    text.chars().map(escape).collect()
}

pub(super) fn render_mermaid(graph: &SystemDiagram) -> String {
    let node = |id: String, node: &DiagramNode| {
        let lines: String = node
            .lines
            .iter()
            .map(|line| format!("<br>{}", escape_mermaid(line)))
            .collect();
        let (open, close) = match node.role {
            GraphNodeRole::Store => ("[(", ")]"),
            GraphNodeRole::Entry => ("([", "])"),
            _ => ("[", "]"),
        };
        format!(
            "{id}{open}\"<b>{}</b>{lines}\"{close}:::{}\n",
            escape_mermaid(&node.title),
            node.role.style().0
        )
    };
    let mut out = format!(
        "flowchart LR\n  subgraph regions [\"Regions of {}\"]\n    direction TB\n",
        escape_mermaid(&graph.title)
    );
    out.extend(
        graph
            .regions
            .iter()
            .enumerate()
            .map(|(at, item)| format!("    {}", node(format!("r{at}"), item))),
    );
    out.push_str("  end\n");
    out.extend(
        graph
            .nodes
            .iter()
            .enumerate()
            .map(|(at, item)| format!("  {}", node(format!("n{at}"), item))),
    );
    for edge in &graph.edges {
        let arrow = match edge.kind {
            ArrowKind::Need => "-->",
            ArrowKind::SoftNeed => "-.->",
            ArrowKind::Backup => "-. backup .->",
        };
        let _ = writeln!(out, "  n{} {arrow} n{}", edge.from, edge.to);
    }
    for role in graph
        .regions
        .iter()
        .chain(&graph.nodes)
        .map(|node| node.role)
        .collect::<BTreeSet<_>>()
    {
        let (name, fill, border) = role.style();
        let _ = writeln!(out, "  classDef {name} fill:{fill},stroke:{border},color:#111827");
    }
    out
}

fn escape_dot(text: &str) -> String {
    text.replace('\\', "\\\\").replace('"', "\\\"")
}

pub(super) fn render_dot(graph: &SystemDiagram) -> String {
    let node = |id: String, node: &DiagramNode| {
        let lines: Vec<String> = std::iter::once(&node.title)
            .chain(&node.lines)
            .map(|line| escape_dot(line))
            .collect();
        let (_, fill, border) = node.role.style();
        let shape = if node.role == GraphNodeRole::Store {
            "cylinder"
        } else {
            "box"
        };
        format!(
            "{id} [label=\"{}\", shape={shape}, fillcolor=\"{fill}\", color=\"{border}\"];\n",
            lines.join("\\n")
        )
    };
    let title = escape_dot(&graph.title);
    let mut out = format!(
        "digraph \"{title}\" {{\n  rankdir=LR;\n  fontname=\"sans-serif\";\n  \
         node [style=\"filled,rounded\", fontname=\"sans-serif\", fontsize=11];\n  subgraph cluster_regions {{\n    \
         label=\"Regions of {title}\";\n"
    );
    out.extend(
        graph
            .regions
            .iter()
            .enumerate()
            .map(|(at, item)| format!("    {}", node(format!("r{at}"), item))),
    );
    out.push_str("  }\n");
    out.extend(
        graph
            .nodes
            .iter()
            .enumerate()
            .map(|(at, item)| format!("  {}", node(format!("n{at}"), item))),
    );
    for edge in &graph.edges {
        let style = match edge.kind {
            ArrowKind::Need => String::new(),
            ArrowKind::SoftNeed => " [style=dashed]".to_owned(),
            ArrowKind::Backup => format!(" [style=dotted, color=\"{BACKUP_COLOR}\"]"),
        };
        let _ = writeln!(out, "  n{} -> n{}{style};", edge.from, edge.to);
    }
    out + "}\n"
}
