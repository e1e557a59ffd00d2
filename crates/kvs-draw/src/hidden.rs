//! Decides which messages an author's `hide` line leaves out. The stage, the figures and the captions all ask here.

use kvs_explain::rounds::pill_of;
use kvs_process::message::Message;
use kvs_sim::schedule::SceneHeader;

/// Whether one of the `hidden` names covers a message. All kinds of heartbeats share a second name.
pub fn hides_message(hidden: &[String], message: &Message) -> bool {
    hidden.iter().any(|name| {
        if name == SceneHeader::NO_OP {
            return pill_of(message).is_no_op;
        }
        let label = message.label();
        *name == label.kind || (label.is_idle && name == label.look().name)
    })
}

/// Whether the `hidden` names cover the no-ops of a log.
pub fn hides_no_ops(hidden: &[String]) -> bool {
    hidden.iter().any(|name| name == SceneHeader::NO_OP)
}
