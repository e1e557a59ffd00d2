//! The event log, which lists what has happened in the run so far.
//!
//! Only the newest lines are rendered, until the user asks for more. Like a terminal, the list stays scrolled to its
//! last line unless the user scrolls up. Copying and saving include the lines that are not rendered.

use gloo_timers::callback::Timeout;
use kvs_player::Command;
use web_sys::Element;
use yew::prelude::*;

use super::clipboard::use_clipboard;
use super::field_value;
use super::file::download;
use crate::model::transcript::{self, FILTERS, Filter, LineKind, LogLine};
use crate::ui::shared_player::SharedPlayer;

#[derive(Properties, PartialEq)]
pub struct LogProps {
    pub player: SharedPlayer,
    pub send: Callback<Command>,
}

/// The number of lines that are shown initially.
const LINES_INITIAL: usize = 120;
/// The number of lines that "Show earlier" adds.
const LINES_ADDED: usize = 600;
/// The number of lines to render while the run plays, which is about twice as many as are visible. Laying out more
/// would take longer than a frame.
const LINES_PLAYING: usize = 24;

/// Within this distance from its end, the list counts as scrolled to the end.
const NEAR_END_PX: i32 = 40;

/// How long printing waits for all lines to be rendered.
const PRINT_DELAY_MS: u32 = 100;

/// Shows the event log, with the newest line at the bottom.
#[component]
pub fn Log(props: &LogProps) -> Html {
    let filter = use_state(|| Filter::KeyEvents);
    let lines_max = use_state(|| LINES_INITIAL);
    let AutoScroll {
        list,
        onscroll,
        is_at_end,
    } = use_auto_scroll();
    let (copy_status, copy_text) = use_clipboard();
    let show_earlier = {
        let lines_max = lines_max.clone();
        Callback::from(move |_: MouseEvent| lines_max.set(lines_max.saturating_add(LINES_ADDED)))
    };
    let full_text = {
        let player = props.player.clone();
        let filter = filter.clone();
        move || player.read(|player| transcript::text(player, *filter))
    };

    props.player.read(|player| {
        let count = if player.is_playing() && is_at_end {
            LINES_PLAYING
        } else {
            *lines_max
        };
        let mut newest_first = transcript::newest_first(player, *filter);
        let mut lines: Vec<_> = newest_first.by_ref().take(count).collect();
        let has_more = newest_first.next().is_some();
        lines.reverse();

        html! {
            <section class="panel log" aria-labelledby="log-title">
                <header>
                    <h2 id="log-title">{ "Event log" }</h2>
                    { filter_select(&filter) }
                </header>
                <ol ref={list} data-testid="log" tabindex="0" aria-labelledby="log-title" {onscroll}>
                    if has_more {
                        <li><button class="quiet" onclick={show_earlier}>{ "Show earlier" }</button></li>
                    }
                    if lines.is_empty() {
                        <li class="hint">{ "Nothing yet. Put a value, then press Play." }</li>
                    }
                    { for lines.into_iter().map(|line| row(line, &props.send)) }
                </ol>
                { export_buttons(full_text, &copy_text, lines_max.setter()) }
                { copy_status }
            </section>
        }
    })
}

/// The result of [`use_auto_scroll`]. The caller attaches `list` and `onscroll` to the scrolling element.
struct AutoScroll {
    list: NodeRef,
    onscroll: Callback<Event>,
    is_at_end: bool,
}

/// Scrolls a list to its end after each render, unless the user has scrolled up.
#[hook]
fn use_auto_scroll() -> AutoScroll {
    let list = use_node_ref();
    let is_at_end = use_mut_ref(|| true);
    use_effect({
        let list = list.clone();
        let is_at_end = is_at_end.clone();
        move || {
            if *is_at_end.borrow()
                && let Some(list) = list.cast::<Element>()
            {
                list.set_scroll_top(list.scroll_height());
            }
        }
    });

    let onscroll = {
        let list = list.clone();
        let is_at_end = is_at_end.clone();
        Callback::from(move |_: Event| {
            if let Some(list) = list.cast::<Element>() {
                let distance = list.scroll_height() - list.scroll_top() - list.client_height();
                *is_at_end.borrow_mut() = distance < NEAR_END_PX;
            }
        })
    };
    let is_at_end = *is_at_end.borrow();
    AutoScroll {
        list,
        onscroll,
        is_at_end,
    }
}

fn filter_select(selected: &UseStateHandle<Filter>) -> Html {
    let setter = selected.setter();
    let onchange = move |event: Event| setter.set(Filter::from_label(&field_value(&event)));
    html! {
        <select aria-label="Show in the log" data-testid="log-filter" {onchange}>
            { for FILTERS.iter().map(|(filter, label)| html! {
                <option value={*label} selected={*filter == **selected}>{ *label }</option>
            }) }
        </select>
    }
}

fn export_buttons(
    full_text: impl Fn() -> String + Clone + 'static,
    copy_text: &Callback<(String, &'static str)>,
    lines_max: UseStateSetter<usize>,
) -> Html {
    let copy = copy_text.reform({
        let full_text = full_text.clone();
        move |_: MouseEvent| (full_text(), "Event log copied.")
    });
    let save = move |_: MouseEvent| download("what-happened.txt", &full_text());
    let print = move |_: MouseEvent| {
        // The browser prints only what is on the page, so render all lines first.
        lines_max.set(usize::MAX);
        Timeout::new(PRINT_DELAY_MS, print_page).forget();
    };
    html! {
        <div class="verbs small">
            <button data-testid="copy-log" onclick={copy}>{ "Copy" }</button>
            <button data-testid="save-log" onclick={save}>{ "Save" }</button>
            <button data-testid="print-log" onclick={print}>{ "Print" }</button>
        </div>
    }
}

fn print_page() {
    if let Some(window) = web_sys::window() {
        // If the page isn't allowed to print, there is nothing else to try.
        let _ = window.print();
    }
}

fn row(line: LogLine, send: &Callback<Command>) -> Html {
    let time = line.time;
    let onclick = send.reform(move |_: MouseEvent| Command::Seek(time));
    html! {
        <li class={class(line.kind)}>
            <button class="when" {onclick} title="Go to this moment">{ time.to_string() }</button>
            <bdi>{ line.text }</bdi>
        </li>
    }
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
