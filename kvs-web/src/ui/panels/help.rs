//! The help dialog of the playground.

use kvs_process::message::Message;
use kvs_process::store::ClusterConfig;
use yew::prelude::*;

use super::dialog::Dialog;
use crate::model::keymap::BINDINGS;

/// Renders the dialog, which lists what can be clicked, the keyboard shortcuts, and the store's kinds of messages.
pub fn help(config: &ClusterConfig, on_close: Callback<()>) -> Html {
    html! {
        <Dialog title="Help" testid="help" {on_close}>
            <h3>{ "What you can click" }</h3>
            <ul>
                <li><b>{ "A part of the type" }</b>{ ": repeat your requests and faults in another store." }</li>
                <li>
                    <b>{ "A button below a person" }</b>
                    { ": send that request, and follow it through the store. Back and Next move one message at a \
                       time. A fault along the way changes the rest of its path." }
                </li>
                <li><b>{ "A person" }</b>{ ": send a request of your own." }</li>
                <li><b>{ "A link" }</b>{ ": cut it, or heal it. Drag across the cluster to draw a partition." }</li>
                <li>
                    <b>{ "A server" }</b>
                    { ": crash or restart it. The small button on its edge offers more faults." }
                </li>
                <li>
                    <b>{ "A message" }</b>
                    { ": drop, duplicate or hold it, or deliver it now. Time stops while you hover over it." }
                </li>
                <li><b>{ "The time axis of a figure" }</b>{ ": go to that moment, or drag to rewind." }</li>
            </ul>
            <p>
                { "You can go back without losing anything. If you then change something, a new run starts from there, \
                   and " }
                <i>{ "undo" }</i>{ " brings the old one back." }
            </p>
            <h3>{ "Keys" }</h3>
            <p>{ "Tab moves to the links, the servers, and each person's buttons. The up and down arrows move between \
                  links or servers, and Enter clicks." }</p>
            <dl class="keys">
                { for BINDINGS.iter().map(|binding| html! {
                    <><dt><kbd>{ binding.keys }</kbd></dt><dd>{ binding.description }</dd></>
                }) }
            </dl>
            <h3>{ "Messages" }</h3>
            <ul class="legend">
                { for config.declared_message_kinds().chain(Message::common_kinds()).map(|kind| html! {
                    <li>
                        <b>{ kind.name }</b>{ " " }{ kind.meaning }
                    </li>
                }) }
            </ul>
        </Dialog>
    }
}
