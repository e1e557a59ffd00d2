//! The frame around a puzzle or a failure: its texts, its verbs, and the people with their buttons.

use gloo_timers::callback::Timeout;
use kvs_draw::colors::hue_of_client;
use kvs_draw::figure::Offer;
use kvs_lesson::playthrough::{RunDiagram, Success};
use kvs_lesson::puzzle::{Attempt, Hint, Turn};
use kvs_lesson::words::outcome;
use kvs_process::store::Names;
use kvs_sim::words::counted;
use yew::prelude::*;

use super::board::BoardView;
use super::emphasis::with_people;

/// The time for which each move of an ending is shown.
const ENDING_MOVE_MS: u32 = 1_100;

const LEGEND: &str = "On a timeline, a clock icon shows that a timer fired, a dot marks a heartbeat, and a crown marks \
                      a new leader. A value is drawn filled if that server has stored it, and has a ✓ if it is \
                      committed. On a server's card, an entry is dashed until it is committed. A waiting message is \
                      gray if its receiver would ignore it. A circle marks a step where the missing rule would have \
                      applied, or where a check fails.";
const LEGEND_OF_DISK: &str = "Each row shows a file or an in-memory table. A record has the color of the person who \
                              wrote it. The line on the left traces the last read, with a filled dot wherever the read \
                              looked. In a Bloom filter, the bits for that read's key are taller, and hollow if they \
                              aren't set.";

/// Renders the frame. `verdict` says what is wrong, if the search has found the run. `settings` replay its moves.
pub fn frame(
    sheet: &RunDiagram,
    verdict: Option<Html>,
    success: Option<Success>,
    settings: Vec<Html>,
    clients: &[String],
    on_turn: &Callback<Turn>,
) -> Html {
    let (board, (captions, set_up)) = (sheet.board(), sheet.captions());
    let (mut status, (shown, all)) = (sheet.status(), board.progress());
    let has_won = shown == all && sheet.attempt().is_some_and(Attempt::is_won);
    if let Some(attempt) = sheet.attempt()
        && has_won
        && verdict.is_none()
        && success == Some(Success::Reader)
    {
        let puzzle = attempt.puzzle();
        let yours = counted(attempt.moves_made(), "move");
        let par = puzzle.without_ending(&puzzle.solution).len();
        status += &format!(" You took {yours}; par is {par}.");
    }
    if has_won && !settings.is_empty() {
        status += " The switch below replays the moves with the rule.";
    }
    let (head, verbs) = match (verdict, sheet.attempt()) {
        (None, Some(attempt)) => (texts(attempt, success, clients), verbs(attempt, on_turn)),
        (verdict, attempt) => {
            let verdict = match attempt {
                Some(attempt) if attempt.is_repelled() => repelled(attempt),
                Some(attempt) if !attempt.is_won() => html! { <p>{ "Now you try. Can you break it, too?" }</p> },
                _ => verdict.unwrap_or_default(),
            };
            (
                html! { <div role="status" data-testid="scene-head">{ verdict }</div> },
                steps(board.progress(), attempt, on_turn),
            )
        }
    };
    let offers = board.controls().map(|controls| controls.offers.clone()).unwrap_or_default();
    let legend = if sheet.has_diagram() { LEGEND } else { LEGEND_OF_DISK };
    let own = captions.get(set_up..).unwrap_or_default();
    html! { <>
        <header><div class="scene-texts">{ head }</div><div class="scene-verbs">{ verbs }</div></header>
        <div class="board-words">
            <p class="board-status" role="status" tabindex="0" data-testid="board-status">
                { with_people(&status, clients) }
            </p>
            <details class="board-moves">
                <summary>{ "Legend" }</summary>
                <div role="group" aria-label="Legend" tabindex="0">
                    <ol>{ for own.iter().map(|caption| html! { <li>{ with_people(caption, clients) }</li> }) }</ol>
                    <p>{ legend }</p>
                </div>
            </details>
        </div>
        <BoardView {board} on_turn={on_turn.clone()} />
        if sheet.attempt().is_some_and(Attempt::is_ending) { <EndingTimer {shown} on_turn={on_turn.clone()} /> }
        <div class={classes!("scene-controls", "board-people", has_won.then_some("won"))}>
            { sheet.attempt().map(|attempt| people(attempt, &offers, on_turn)) }
            { for settings }
        </div>
    </> }
}

#[derive(PartialEq, Properties)]
struct EndingTimerProps {
    shown: usize,
    on_turn: Callback<Turn>,
}

/// Goes on to the next move of an ending, a moment after each one is shown.
#[component]
fn EndingTimer(props: &EndingTimerProps) -> Html {
    let on_turn = props.on_turn.clone();
    use_effect_with(props.shown, move |_| {
        let timer = Timeout::new(ENDING_MOVE_MS, move || on_turn.emit(Turn::Next));
        move || drop(timer)
    });
    Html::default()
}

/// Renders the caption of the set-up, the task, or its result. The others keep their room, so that nothing moves.
fn texts(attempt: &Attempt, success: Option<Success>, clients: &[String]) -> Html {
    let puzzle = attempt.puzzle();
    let caption = |(index, text): (usize, &str)| {
        let title = format!("Setup, {} of {}. ", index + 1, puzzle.captions.len());
        html! { <p><b>{ title }</b>{ with_people(text, clients) }</p> }
    };
    let task = html! { <p class="scene-task"><b>{ "Your turn. " }</b>{ with_people(&puzzle.task.text, clients) }</p> };
    let done = html! {
        <p data-testid={(attempt.is_won() && !attempt.is_ending()).then_some("scene-done")}>
            <b class="fine">{ if success == Some(Success::Author) { "✓ My solution. " } else { "✓ You did it. " } }</b>
            { with_people(puzzle.task.done.as_deref().unwrap_or_default(), clients) }
        </p>
    };
    let present = match attempt.caption() {
        Some(present) => caption(present),
        None if attempt.is_ending() => {
            html! { <p><b>{ "The damage is done. " }</b>{ "The rest plays by itself." }</p> }
        }
        None if attempt.is_won() && attempt.is_switched() => {
            html! { <p><b class="fine">{ "✓ " }</b>{ "These moves break the changed store, too." }</p> }
        }
        None if attempt.is_won() => done.clone(),
        None if attempt.is_repelled() => repelled(attempt),
        None if attempt.is_switched() => {
            html! { <p><b>{ "You have changed the store. " }</b>{ "Keep playing, and see what it does now." }</p> }
        }
        None => task.clone(),
    };
    let all = puzzle.captions.iter().map(|(text, _)| text.as_str()).enumerate().map(caption).chain([task, done]);
    html! { <>
        <div aria-live="polite" data-testid="scene-head">{ present }</div>
        { for all.map(|text| html! { <div class="reserved" aria-hidden="true">{ text }</div> }) }
    </> }
}

fn repelled(attempt: &Attempt) -> Html {
    let impossible = match attempt.impossible_moves() {
        0 => String::new(),
        1 => "One of the moves is no longer possible. ".into(),
        moves => format!("{moves} of the moves are no longer possible. "),
    };
    html! {
        <p data-testid="scene-repelled">
            <b class="fine">{ "The same attack fails now. " }</b>{ impossible }{ "You can keep playing from here." }
        </p>
    }
}

fn verb(label: &'static str, testid: &'static str, turn: Option<Turn>, on_turn: &Callback<Turn>) -> Html {
    let class = (turn == Some(Turn::Next)).then_some("primary");
    let onclick = turn.map(|turn| on_turn.reform(move |_: MouseEvent| turn.clone()));
    html! { <button {class} data-testid={testid} disabled={onclick.is_none()} {onclick}>{ label }</button> }
}

/// Renders the verbs of a puzzle. Undo takes the place of Next, so that one click too many gives nothing away.
fn verbs(attempt: &Attempt, on_turn: &Callback<Turn>) -> Html {
    let has_moved = attempt.caption().is_none() && attempt.shown().moves().len() > attempt.set_up();
    let first = match attempt.caption() {
        Some(_) => verb("Next", "scene-next", Some(Turn::Next), on_turn),
        None => verb("Undo", "scene-undo", has_moved.then_some(Turn::Undo(1)), on_turn),
    };
    let hint = match attempt.hint() {
        Some(Hint::GoBack(moves)) => verb("Go back", "scene-back", Some(Turn::Undo(*moves)), on_turn),
        _ => verb("Hint", "scene-hint", attempt.is_open().then_some(Turn::Hint), on_turn),
    };
    html! { <>
        { first }
        { verb("Reset", "scene-again", has_moved.then_some(Turn::Reset), on_turn) }
        { hint }
        { verb("Show me", "scene-show", Some(Turn::ShowMe), on_turn) }
    </> }
}

/// Renders the verbs of a failure.
fn steps((shown, all): (usize, usize), attempt: Option<&Attempt>, on_turn: &Callback<Turn>) -> Html {
    let is_changed =
        |attempt: &Attempt| !attempt.is_repelled() && !attempt.play().moves().eq(&attempt.puzzle().solution);
    html! { <>
        { verb("Start", "step-first", (shown > 0).then_some(Turn::Show(0)), on_turn) }
        { verb("Back", "step-before", shown.checked_sub(1).map(Turn::Show), on_turn) }
        if attempt.is_some_and(is_changed) && shown == all {
            { verb("Restore", "scene-show", Some(Turn::ShowMe), on_turn) }
        } else {
            { verb("Next", "step-after", (shown < all).then_some(Turn::Show(shown + 1)), on_turn) }
        }
    </> }
}

/// Renders each person with the outcome of their last request and with their buttons, and then the other buttons.
fn people(attempt: &Attempt, offers: &[Offer], on_turn: &Callback<Turn>) -> Html {
    let runner = attempt.shown().runner();
    let (store, names) = (runner.config(), Names::new(runner.config()));
    let button = |Offer { node, label, action }: &Offer| {
        let is_hinted = matches!(attempt.hint(), Some(Hint::Move(hinted, _)) if hinted == action);
        let (action, name) = (action.clone(), node.map(|node| format!("{}: {label}", names.name(node))));
        html! {
            <button class={is_hinted.then_some("hinted")} data-testid="board-offer" aria-label={name}
                onclick={on_turn.reform(move |_: MouseEvent| Turn::Move(action.clone()))}>{ label }</button>
        }
    };
    let person = |client| {
        let own: Vec<Html> = offers.iter().filter(|offer| offer.node == Some(client)).map(button).collect();
        let outcome = runner.history().last_of(client).map(outcome);
        (outcome.is_some() || !own.is_empty()).then(|| {
            html! {
                <span class="board-person">
                    <b class={format!("f-{}", hue_of_client(store, client))}>{ names.name(client) }</b>
                    <span>{ outcome }</span>{ for own }
                </span>
            }
        })
    };
    html! { <>
        { for store.client_ids().filter_map(person) }
        { for offers.iter().filter(|offer| offer.node.is_none()).map(button) }
    </> }
}
