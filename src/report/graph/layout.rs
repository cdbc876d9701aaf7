//! Puts the boxes into columns, so that arrows lead to the right and cross seldom.

use super::{GraphNodeRole, SystemDiagram};

/// With more columns the picture is no easier to read, and each one costs every arrow that passes it a lane.
const COLUMNS: usize = 12;

/// The boxes, and a lane for each arrow in each column that it passes.
pub(super) struct GraphLayout {
    /// The slots of each column, from the top. A slot below the number of nodes is that node, and any other is a lane.
    pub columns: Vec<Vec<usize>>,
    /// For each arrow: its slots, from left to right, and whether it points to the left.
    pub paths: Vec<(Vec<usize>, bool)>,
}

/// The nodes in an order in which each one precedes what it needs, except in a circle.
fn topological_order(next: &[Vec<usize>]) -> Vec<usize> {
    let mut seen = vec![false; next.len()];
    let mut order = Vec::new();
    for root in 0..next.len() {
        let mut open = if std::mem::replace(&mut seen[root], true) {
            Vec::new()
        } else {
            vec![(root, 0)]
        };
        while let Some((node, at)) = open.pop() {
            let Some(&to) = next[node].get(at) else {
                order.push(node);
                continue;
            };
            open.push((node, at + 1));
            open.extend((!std::mem::replace(&mut seen[to], true)).then_some((to, 0)));
        }
    }
    order.reverse();
    order
}

/// The column of each node. Stores and external services follow all services, and backups follow them.
fn assign_ranks(graph: &SystemDiagram) -> Vec<usize> {
    let mut next = vec![Vec::new(); graph.nodes.len()];
    graph.edges.iter().for_each(|edge| next[edge.from].push(edge.to));
    let has_entry = graph.nodes.iter().any(|node| node.role == GraphNodeRole::Entry);
    let mut rank: Vec<usize> = graph
        .nodes
        .iter()
        .map(|node| usize::from(has_entry && node.role != GraphNodeRole::Entry))
        .collect();
    let mut done = vec![false; rank.len()];
    let order = topological_order(&next);
    for &node in &order {
        done[node] = true;
        for &to in next[node].iter().filter(|to| !done[**to]) {
            rank[to] = rank[to].max(rank[node] + 1).min(COLUMNS);
        }
    }
    let is_end = |at: usize| {
        matches!(
            graph.nodes[at].role,
            GraphNodeRole::Store | GraphNodeRole::External | GraphNodeRole::Backup
        )
    };
    let last = (0..rank.len())
        .filter(|at| !is_end(*at))
        .map(|at| rank[at] + 1)
        .max()
        .unwrap_or(0);
    let mut is_called = vec![false; rank.len()];
    graph.edges.iter().for_each(|edge| is_called[edge.to] = true);
    for &node in order.iter().rev() {
        // Put a node without callers next to its dependencies, to keep its arrows short.
        let near = next[node]
            .iter()
            .map(|to| rank[*to].saturating_sub(1))
            .min()
            .filter(|_| !is_called[node]);
        let is_backup = graph.nodes[node].role == GraphNodeRole::Backup;
        rank[node] = if is_end(node) {
            last + usize::from(is_backup)
        } else {
            near.unwrap_or(0).max(rank[node])
        };
    }
    rank
}

pub(super) fn compute_layout(graph: &SystemDiagram) -> GraphLayout {
    let rank = assign_ranks(graph);
    let mut columns = vec![Vec::new(); rank.iter().max().map_or(0, |last| last + 1)];
    rank.iter()
        .enumerate()
        .for_each(|(node, column)| columns[*column].push(node));
    let mut slots = rank.len();
    let mut paths = Vec::new();
    for edge in &graph.edges {
        let is_back = rank[edge.to] < rank[edge.from];
        let (left, right) = if is_back {
            (edge.to, edge.from)
        } else {
            (edge.from, edge.to)
        };
        let mut path = vec![left];
        for column in columns.iter_mut().take(rank[right]).skip(rank[left] + 1) {
            column.push(slots);
            path.push(slots);
            slots += 1;
        }
        path.push(right);
        paths.push((path, is_back));
    }
    // The neighbours of each slot: to its left, and to its right.
    let mut neighbours = [vec![Vec::new(); slots], vec![Vec::new(); slots]];
    for pair in paths.iter().flat_map(|(path, _)| path.windows(2)) {
        neighbours[0][pair[1]].push(pair[0]);
        neighbours[1][pair[0]].push(pair[1]);
    }
    let mut height = vec![0.5; slots];
    for sweep in 0..9 {
        let side = sweep % 2;
        for step in 0..columns.len() {
            let at = if side == 0 { step } else { columns.len() - 1 - step };
            sort_column(&mut columns[at], &neighbours[side], &mut height);
        }
    }
    GraphLayout { columns, paths }
}

/// Sorts a column by the mean height of each slot's neighbours, and notes the new heights.
fn sort_column(column: &mut [usize], neighbours: &[Vec<usize>], height: &mut [f64]) {
    let mean = |slot: usize| match neighbours[slot].len() {
        0 => height[slot],
        count => neighbours[slot].iter().map(|other| height[*other]).sum::<f64>() / count as f64,
    };
    let mut wanted: Vec<(f64, usize)> = column.iter().map(|slot| (mean(*slot), *slot)).collect();
    wanted.sort_by(|left, other| left.0.total_cmp(&other.0));
    for (at, (_, slot)) in wanted.into_iter().enumerate() {
        height[slot] = (at as f64 + 0.5) / column.len() as f64;
        column[at] = slot;
    }
}
