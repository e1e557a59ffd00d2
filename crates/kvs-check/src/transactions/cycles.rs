//! Finds short cycles in a dependency graph, as examples of the different kinds of anomalies.
//!
//! Every cycle lies within one strongly connected component. So this module computes the components first, and then
//! runs breadth-first searches inside each of them.

use alloc::vec::Vec;

use super::anomaly::{DependencyKind, IsolationAnomaly};
use super::cycle_finder::{CycleFinder, EdgePriority};
use super::graph::{Edge, Edges, Graph};
use super::{IsolationLevel, NONE, to_u32};

/// The base limit on how many edges the cycle searches may examine in each strongly connected component.
const BASE_EFFORT: u64 = 20_000;
/// How many more edges the cycle searches may examine for each node in a component, on top of `BASE_EFFORT`.
const EFFORT_PER_NODE: u64 = 16;

/// Returns the shortest cycle found for each kind of anomaly in the graph of `level`. The anomalies are marked as
/// violations of `reported_level`.
///
/// In a large component, only some edges are tried as the start of a cycle, but always at least one.
pub(super) fn find(graph: &Graph, level: IsolationLevel, reported_level: IsolationLevel) -> Vec<IsolationAnomaly> {
    let components = strongly_connected_components(graph);
    let mut effort = vec![BASE_EFFORT; graph.node_count()];
    for &component in &components {
        effort[component as usize] += EFFORT_PER_NODE;
    }

    let mut finder = CycleFinder::new(graph);
    let mut found: Vec<IsolationAnomaly> = Vec::new();
    for (index, edge) in (0..).zip(&graph.edges) {
        let component = components[edge.from as usize];
        let effort = &mut effort[component as usize];
        if !is_starting_edge(graph, edge, level) || component != components[edge.to as usize] || *effort == 0 {
            continue;
        }

        let cycle = finder.cycle_through(graph, index, |_, next| {
            *effort = effort.saturating_sub(1);
            if components[next.to as usize] != component {
                return EdgePriority::Never;
            }
            // A dependency between two transactions can span several edges. The goal is a cycle with few dependencies,
            // so only the first edge of each counts toward the length.
            let begins_dependency = next.why.is_some() && graph.transaction(next.from).is_some();
            if begins_dependency {
                EdgePriority::Queued
            } else {
                EdgePriority::Immediate
            }
        });
        let cycle: Vec<Edge> = cycle
            .into_iter()
            .flatten()
            .map(|index| graph.edges[index as usize])
            .collect();

        let anomaly = IsolationAnomaly::from_cycle(graph.dependencies_along(&cycle), reported_level);
        match found.iter_mut().find(|known| known.kind == anomaly.kind) {
            Some(known) if anomaly.steps.len() < known.steps.len() => *known = anomaly,
            Some(_) => {}
            None => found.push(anomaly),
        }
    }
    found
}

/// Whether to search for a cycle through `edge`. Write and read dependencies qualify only at the weakest level that has
/// them, so that stronger levels don't find the same cycles again.
fn is_starting_edge(graph: &Graph, edge: &Edge, level: IsolationLevel) -> bool {
    match edge.why {
        Some(DependencyKind::Changed(_)) => level == IsolationLevel::ReadUncommitted,
        Some(DependencyKind::Read(_)) => level == IsolationLevel::ReadCommitted,
        Some(DependencyKind::Missed(_) | DependencyKind::Time) => graph.transaction(edge.from).is_some(),
        None => false,
    }
}

/// A node on the current path of the depth-first search.
struct TarjanFrame<'a> {
    node: u32,
    remaining_edges: Edges<'a>,
    /// The earliest discovery time among the nodes on the stack that `node` is known to reach.
    low_link: u32,
}

/// Labels each node with the root of its strongly connected component. This is Tarjan's algorithm, without recursion.
fn strongly_connected_components(graph: &Graph) -> Vec<u32> {
    const UNDISCOVERED: u32 = 0;

    let new_frame = |node| TarjanFrame {
        node,
        remaining_edges: graph.edges_from(node),
        low_link: NONE,
    };
    let mut components = vec![NONE; graph.node_count()];
    let mut discovered_at = vec![UNDISCOVERED; graph.node_count()];
    let mut time = 0;
    // The discovered nodes that don't belong to a component yet.
    let mut stack = Vec::new();
    let mut path = Vec::new();

    for root in 0..to_u32(graph.node_count()) {
        if discovered_at[root as usize] == UNDISCOVERED {
            path.push(new_frame(root));
        }
        while let Some(frame) = path.last_mut() {
            if discovered_at[frame.node as usize] == UNDISCOVERED {
                time += 1;
                discovered_at[frame.node as usize] = time;
                frame.low_link = time;
                stack.push(frame.node);
            }

            if let Some((_, &Edge { to, .. })) = frame.remaining_edges.next() {
                if discovered_at[to as usize] == UNDISCOVERED {
                    path.push(new_frame(to));
                } else if components[to as usize] == NONE {
                    frame.low_link = frame.low_link.min(discovered_at[to as usize]);
                }
                continue;
            }

            // All edges are done. If the node reaches no earlier node on the stack, it is the root of a component.
            let TarjanFrame { node, low_link, .. } = *frame;
            path.pop();
            if low_link == discovered_at[node as usize] {
                while let Some(member) = stack.pop_if(|member| discovered_at[*member as usize] >= low_link) {
                    components[member as usize] = node;
                }
            } else if let Some(parent) = path.last_mut() {
                parent.low_link = parent.low_link.min(low_link);
            }
        }
    }
    components
}
