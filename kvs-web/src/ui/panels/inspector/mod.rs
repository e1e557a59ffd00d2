//! The inspector, which shows the internal state of the cluster.
//!
//! A table compares the value of each key across the servers. Below it are the details of whatever is selected on the
//! stage. The state of a node appears as a tree, in which the fields that the last step changed are marked.

mod table;

use kvs_draw::Selection;
use kvs_player::Player;
use kvs_process::process::NodeId;
use kvs_process::store::Node;
use kvs_process::store::invariant::Sequence;
use yew::prelude::*;

use self::table::data_table;
use super::operations::client_reasoning;
use super::rabia_summary::rabia_summary;
use crate::model::inspect;
use crate::model::inspect::{FieldChange, Tree};
use crate::ui::shared_player::SharedPlayer;

/// Shows the data on every server, and the state of the selected node or message.
pub fn inspector(player: &SharedPlayer, selected: Selection, on_select: &Callback<Selection>) -> Html {
    player.read(|player| {
        let details = match selected {
            Selection::Nothing | Selection::Link(..) => {
                html! { <p class="hint">{ "Select a server, a client or a message in the picture to inspect it." }</p> }
            }
            Selection::Node(node) => node_details(player, node),
            Selection::Message(id) => message_details(player, id),
        };
        html! {
            <section class="panel inspector" aria-labelledby="inspector-title">
                <h2 id="inspector-title">{ "Inspector" }</h2>
                { data_table(player, on_select) }
                { details }
            </section>
        }
    })
}

fn node_exists(player: &Player, node: NodeId) -> bool {
    node.index() < player.world().node_ids().len()
}

fn node_details(player: &Player, node: NodeId) -> Html {
    if !node_exists(player, node) {
        return html! {};
    }

    let names = player.names();
    let state: &Node = player.world().node(node);
    let tree = inspect::tree(names.name(node), state, names);
    let before = player
        .node_before_last_step(node)
        .map(|before| inspect::tree(names.name(node), &*before, names));
    let timers = player.world().timers(node);
    let last_operation = player.last_operation_of(node);
    let clock_offset_us = player.world().clock_offset_us(node);
    html! {
        <div class="inside" data-testid="inside">
            <h3>{ names.name(node) }{ ": its state" }<small>{ " ● marks what the last step changed" }</small></h3>
            { last_operation.and_then(|operation| client_reasoning(player, operation)) }
            { rabia_summary(player, node) }
            { state_tree(&tree, before.as_ref()) }
            if !timers.is_empty() {
                <h4>{ "Timers" }</h4>
                <ul class="plain">
                    { for timers.iter().map(|(timer, due)| html! {
                        <li>{ timer.name() }{ " at " }{ due.to_string() }</li>
                    }) }
                </ul>
            }
            if clock_offset_us != 0 {
                <p>{ format!("Its clock is off by {} ms.", clock_offset_us / 1_000) }</p>
            }
        </div>
    }
}

/// Renders the fields of a node or a message. If its earlier state is given, the fields that have changed are marked.
fn state_tree(tree: &Tree, before: Option<&Tree>) -> Html {
    // Without an earlier state, compare the tree with itself, so that no field is marked as changed.
    field_tree(tree, Some(before.unwrap_or(tree)), 0)
}

/// Renders a field and its children. `before` is the field's earlier value, or `None` if the field is new. The root and
/// all fields that have changed are expanded.
fn field_tree(tree: &Tree, before: Option<&Tree>, depth: usize) -> Html {
    let change = inspect::change(tree, before);
    let class = match change {
        FieldChange::Same => "same",
        FieldChange::Changed => "changed",
        FieldChange::Added => "added",
    };
    let mark =
        html! { if change != FieldChange::Same { <i class="mark" title="changed by the last step">{ "●" }</i> } };
    if tree.children.is_empty() {
        return html! {
            <div class={classes!("leaf", class)}>
                { mark }<span>{ &tree.label }</span><bdi title={tree.value.clone()}>{ &tree.value }</bdi>
            </div>
        };
    }

    let children = tree.children.iter().map(|child| {
        let child_before = before.and_then(|before| before.child(&child.label));
        field_tree(child, child_before, depth + 1)
    });
    html! {
        <details class={class} open={depth == 0 || change != FieldChange::Same}>
            <summary>{ mark }<span>{ &tree.label }</span><bdi>{ &tree.value }</bdi></summary>
            { for children }
        </details>
    }
}

fn message_details(player: &Player, id: Sequence) -> Html {
    let contents = match player.message(id) {
        Some((_, _, message)) => state_tree(&inspect::tree(&message.kind(), message, player.names()), None),
        None => html! { <p class="hint">{ "That message has arrived or was lost." }</p> },
    };
    html! { <div class="inside" data-testid="inside">{ contents }</div> }
}
