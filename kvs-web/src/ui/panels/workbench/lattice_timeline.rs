//! Renders the timeline of a lattice's run, with an arrow for each message and a box for each new value.
//!
//! The values are words of the reader's code, and can have any length. So this is HTML, whose texts wrap, and
//! `styles/lattice.css` places each part by the lanes in its attributes.

use kvs_draw::colors::hue;
use kvs_lesson::workbench::lattice::{EventCause, ShownValue, TimelineEvent};
use yew::prelude::*;

/// A longer call of `merge` would take more than two lines of its box.
const CALL_CHARS_MAX: usize = 28;
/// A longer message would take more than two lines between neighboring lanes on a phone.
const SHORT_MESSAGE_CHARS_MAX: usize = 12;

pub(super) fn timeline(events: &[TimelineEvent], names: &[&str]) -> Html {
    html! {
        <div class="lattice-timeline" data-testid="timeline" role="group" aria-label="The timeline" tabindex="0">
            if events.is_empty() { <p>{ "Press a button on a card. Then deliver that replica's gossip." }</p> }
            <ol>{ for events.iter().map(|event| list_item(event, names)) }</ol>
        </div>
    }
}

/// Returns the CSS class that shows text in the color of the client with this index.
pub(super) fn color_class(index: usize) -> String {
    format!("f-{}", hue(index as u64))
}

/// Renders the label of a value, and below it what else the scene shows of it.
pub(super) fn value(value: &ShownValue) -> Html {
    html! { <>
        <b>{ &value.label }</b>
        if let Some(contents) = &value.contents { <code>{ contents }</code> }
        if let Some(answer) = &value.answer { <em>{ format!("“{answer}”") }</em> }
    </> }
}

fn list_item(event: &TimelineEvent, names: &[&str]) -> Html {
    let lane = event.replica.to_string();
    let (color, input, message) = match &event.cause {
        EventCause::Update(name) => (Some(color_class(event.replica)), name.clone(), Html::default()),
        EventCause::Gossip {
            from,
            theirs,
            mine,
            crosses,
        } => {
            let input = mine
                .as_ref()
                .map_or("takes it".into(), |mine| merge_words(mine, theirs));
            let class = classes!("lattice-arrow", (*from > event.replica).then_some("backward"));
            let remark = if *crosses { "earlier: " } else { "" };
            let operand = theirs.operand();
            let is_long = operand.chars().count() > SHORT_MESSAGE_CHARS_MAX;
            let message = html! {
                <div {class} data-first={event.replica.min(*from).to_string()}
                    data-last={event.replica.max(*from).to_string()}>
                    <span class={classes!("lattice-pill", is_long.then_some("long"))}>
                        <span class="sr-only">{ format!("From {}: ", names[*from]) }</span>
                        { remark }{ operand }
                    </span>
                </div>
            };
            (None, input, message)
        }
    };
    html! {
        <li>
            { message }
            <div class={classes!("lattice-value", color, event.is_wrong.then_some("wrong"))} data-lane={lane}>
                <span><span class="sr-only">{ format!("{}: ", names[event.replica]) }</span>{ input }</span>
                { value(&event.result) }
            </div>
        </li>
    }
}

/// Names the inputs of a merge. If they are long, the message's pill has to stand for the second.
fn merge_words(mine: &ShownValue, theirs: &ShownValue) -> String {
    let call = format!("merge({}, {})", mine.operand(), theirs.operand());
    if call.chars().count() <= CALL_CHARS_MAX {
        call
    } else {
        format!("merged into {}", mine.label)
    }
}
