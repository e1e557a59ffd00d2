use gloo_timers::callback::Timeout;
use kvs_draw::command::Command;
use web_sys::Element;
use yew::prelude::*;

use super::clipboard::{download, use_copied};
use super::value_of;
use crate::model::transcript::{self, FILTERS, Filter, LineKind};
use crate::ui::shared_player::SharedPlayer;

#[derive(Properties, PartialEq)]
pub struct LogProps {
    pub store: SharedPlayer,
    pub send: Callback<Command>,
}

/// Number of lines at first. The user can add older ones.
const LINES: usize = 120;

/// Number of lines while the run plays: about twice what is visible. Laying out more takes longer than a frame.
const LINES_PLAYING: usize = 24;

/// Distance in pixels from the last line within which the list counts as scrolled to its end.
const NEAR_END: i32 = 40;

/// The event log, newest line at the bottom.
#[component]
pub fn Log(props: &LogProps) -> Html {
    let filter = use_state(|| Filter::KeyEvents);
    let lines_max = use_state(|| LINES);
    let list = use_node_ref();
    // Whether the list stays at the newest line. It doesn't if the user has scrolled up.
    let follows = use_mut_ref(|| true);
    {
        let (list, follows) = (list.clone(), follows.clone());
        use_effect(move || {
            if let Some(list) = list.cast::<Element>().filter(|_| *follows.borrow()) {
                list.set_scroll_top(list.scroll_height());
            }
        });
    }
    let onscroll = {
        let (list, follows) = (list.clone(), follows.clone());
        Callback::from(move |_: Event| {
            if let Some(list) = list.cast::<Element>() {
                *follows.borrow_mut() = list.scroll_height() - list.scroll_top() - list.client_height() < NEAR_END;
            }
        })
    };
    let pick = {
        let filter = filter.clone();
        Callback::from(move |event: Event| {
            filter.set(Filter::from_label(&value_of(&event)));
        })
    };
    let more = {
        let lines_max = lines_max.clone();
        Callback::from(move |_: MouseEvent| lines_max.set(*lines_max + 5 * LINES))
    };
    let (copied, copy) = use_copied();
    let copy = {
        let (store, filter) = (props.store.clone(), filter.clone());
        Callback::from(move |_: MouseEvent| {
            copy.emit((store.read(|player| transcript::text(player, *filter)), "Event log copied."));
        })
    };
    let save = {
        let (store, filter) = (props.store.clone(), filter.clone());
        Callback::from(move |_: MouseEvent| {
            download("what-happened.txt", &store.read(|player| transcript::text(player, *filter)));
        })
    };
    let print = {
        let lines_max = lines_max.clone();
        Callback::from(move |_: MouseEvent| {
            // Prints all lines. They are rendered before the timeout ends.
            lines_max.set(usize::MAX);
            Timeout::new(100, || {
                let _a_page_that_may_not_print_goes_on = web_sys::window().map(|window| window.print());
            })
            .forget();
        })
    };
    props.store.read(|player| {
        let mut lines_backwards = transcript::newest_first(player, *filter);
        let lines_max = if player.is_playing() && *follows.borrow() { LINES_PLAYING } else { *lines_max };
        let mut lines: Vec<_> = lines_backwards.by_ref().take(lines_max).collect();
        let has_more = lines_backwards.next().is_some();
        lines.reverse();
        html! {
            <section class="panel log" aria-labelledby="log-title">
                <header>
                    <h2 id="log-title">{ "Event log" }</h2>
                    <select aria-label="Show in the log" data-testid="log-filter" onchange={pick}>
                        { for FILTERS.iter().map(|(each, name)| html! {
                            <option value={*name} selected={*each == *filter}>{ *name }</option>
                        }) }
                    </select>
                </header>
                <ol ref={list} data-testid="log" tabindex="0" aria-labelledby="log-title" {onscroll}>
                    if has_more {
                        <li><button class="quiet" onclick={more}>{ "Show earlier" }</button></li>
                    }
                    if lines.is_empty() {
                        <li class="hint">{ "Nothing yet. Put a value, then press Play." }</li>
                    }
                    { for lines.into_iter().map(|line| {
                        let time = line.time;
                        let go = props.send.reform(move |_: MouseEvent| Command::Seek(time));
                        html! {
                            <li class={class(line.kind)}>
                                <button class="when" onclick={go} title="Go to this moment">
                                    { time.to_string() }
                                </button>
                                <bdi>{ line.words }</bdi>
                            </li>
                        }
                    }) }
                </ol>
                <div class="verbs small">
                    <button data-testid="copy-log" onclick={copy}>{ "Copy" }</button>
                    <button data-testid="save-log" onclick={save}>{ "Save" }</button>
                    <button data-testid="print-log" onclick={print}>{ "Print" }</button>
                </div>
                { copied }
            </section>
        }
    })
}

fn class(kind: LineKind) -> &'static str {
    match kind {
        LineKind::Fault => "fault",
        LineKind::Input => "did",
        LineKind::Client => "told",
        LineKind::Mark => "mark",
        LineKind::Other => "",
    }
}
