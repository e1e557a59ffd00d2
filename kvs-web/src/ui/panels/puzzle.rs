//! The texts and buttons around the board of a puzzle.
//!
//! In a puzzle, the reader acts as the network, and tries to break a store one move at a time. It opens with its
//! *setup* drawn, and has an *ending* that plays by itself once the damage is done. The moves so far are stored in an
//! [`Attempt`]. Each button emits a [`Turn`], which is an action such as making a move or asking for a hint.
//!
//! A failure that a search has found appears as a puzzle that is already solved.

use gloo_timers::callback::Timeout;
use kvs_draw::colors::hue_of_client;
use kvs_draw::figure::Offer;
use kvs_lesson::playthrough::{RunDiagram, Success};
use kvs_lesson::puzzle::{Attempt, Hint, Turn};
use kvs_lesson::scene_words::{Mood, SceneWords};
use kvs_lesson::words::describe_outcome;
use kvs_process::model::Outcome;
use kvs_process::store::Names;
use yew::prelude::*;

use super::board::BoardView;
use super::emphasis::rich_text_with_clients;
use super::scene_frame::{Action, Controls, Progress, SceneFrame, Words};

/// Once the reader has broken the store, the puzzle's remaining moves play automatically. Each is shown for this long.
const ENDING_MOVE_MS: u32 = 1_100;

const DIAGRAM_LEGEND: &str = "\
    On a timeline, a clock icon shows that a timer fired, a dot marks a heartbeat, and a crown marks a new leader. A \
    rectangle is something that a server has stored, and an entry gets a ✓ once it is committed. A waiting message is \
    gray if its receiver would ignore it. A circle marks a step where the missing rule would have applied, or where a \
    check fails.";
const DISK_LEGEND: &str = "\
    Each row shows a file or an in-memory table. A record has the color of the person who wrote it. The line on the \
    left traces the last read, with a filled dot wherever the read looked. In a Bloom filter, the bits for that \
    read's key are taller, and hollow if they aren't set.";

/// Renders a puzzle. `settings` are the controls for the store's options. Changing one replays the reader's moves on
/// the changed store.
pub fn puzzle_frame(
    diagram: &RunDiagram,
    success: Option<Success>,
    mut words: Words<'_>,
    settings: Vec<Html>,
    on_turn: &Callback<Turn>,
) -> Html {
    let Some(attempt) = diagram.attempt() else {
        return Html::default();
    };
    words.current = SceneWords::of_puzzle(diagram, attempt, success);

    let turn = |is_possible, turn| action(is_possible, turn, on_turn);
    let puzzle = attempt.puzzle();
    let setup_len = attempt.setup_len();
    let made = attempt.play().moves().len() - setup_len;
    let par = puzzle.without_ending(&puzzle.solution).len();
    let controls = Controls {
        back: turn(attempt.has_previous(), Turn::Previous),
        next: turn(attempt.has_next(), Turn::Next),
        leads_on: attempt.caption().is_some(),
        progress: Progress {
            step: attempt.shown().moves().len().saturating_sub(setup_len),
            steps: if attempt.is_won() { made } else { made.max(par) },
            is_won: attempt.is_won(),
            on_seek: Some(on_turn.reform(move |step| Turn::Show(setup_len + step))),
        },
        start_over: turn(made > 0, Turn::Reset),
        hint: turn(attempt.can_move(), Turn::Hint),
        show_me: turn(true, Turn::ShowMe),
        ..Controls::default()
    };
    frame(diagram, words, settings, controls, on_turn)
}

/// Renders a failure that a search has found. `verdict` says what went wrong.
pub fn failure_frame(diagram: &RunDiagram, verdict: &str, clients: &[String], on_turn: &Callback<Turn>) -> Html {
    let turn = |is_possible, turn| action(is_possible, turn, on_turn);
    let (step, steps) = diagram.board().progress();
    let has_other_moves =
        |attempt: &Attempt| !attempt.is_repelled() && !attempt.play().moves().eq(&attempt.puzzle().solution);
    let controls = Controls {
        back: turn(step > 0, Turn::Step(-1)),
        next: turn(step < steps, Turn::Step(1)),
        progress: Progress {
            step,
            steps,
            is_won: false,
            on_seek: Some(on_turn.reform(Turn::Show)),
        },
        start_over: turn(step > 0, Turn::Show(0)),
        show_me: turn(diagram.attempt().is_some_and(has_other_moves), Turn::ShowMe),
        ..Controls::default()
    };
    let words = Words {
        current: SceneWords::of_failure(diagram, verdict),
        clients,
        ..Words::default()
    };
    frame(diagram, words, Vec::new(), controls, on_turn)
}

fn action(is_possible: bool, turn: Turn, on_turn: &Callback<Turn>) -> Action {
    is_possible.then(|| on_turn.reform(move |_| turn.clone()))
}

/// Puts the people and the board into the frame.
fn frame(
    diagram: &RunDiagram,
    words: Words<'_>,
    settings: Vec<Html>,
    controls: Controls,
    on_turn: &Callback<Turn>,
) -> Html {
    let board = diagram.board();
    let attempt = diagram.attempt();
    let (shown, _) = board.progress();
    let offers = board.move_controls().map(|controls| controls.offers.clone());
    let has_won = words.current.mood == Mood::Won;

    let picture = html! { <>
        <div class="board-top">
            <div class={classes!("board-people", has_won.then_some("won"))}>
                { attempt.map(|attempt| move_buttons(attempt, &offers.unwrap_or_default(), on_turn)) }
                { attempt.map(|attempt| way_out(attempt, on_turn)) }
                { for settings }
            </div>
            { legend(diagram, words.clients) }
        </div>
        <BoardView {board} on_turn={on_turn.clone()} />
        if attempt.is_some_and(Attempt::is_ending) { <EndingTimer {shown} on_turn={on_turn.clone()} /> }
    </> };
    let frame = SceneFrame {
        class: classes!("scene-board"),
        words,
        picture,
        controls,
    };
    frame.render()
}

/// Renders the button that leads on from a dead end, or from an attack that has failed.
fn way_out(attempt: &Attempt, on_turn: &Callback<Turn>) -> Html {
    let (label, testid, turn) = match attempt.hint() {
        Some(Hint::GoBack(moves)) => ("Go back", "scene-back", Turn::Undo(*moves)),
        _ if attempt.is_repelled() => ("Play on", "scene-play-on", Turn::PlayOn),
        _ => return Html::default(),
    };
    html! { <button data-testid={testid} onclick={action(true, turn, on_turn)}>{ label }</button> }
}

/// Renders the collapsible legend. It lists the moves made since the puzzle's setup, and explains the symbols on the
/// board.
fn legend(diagram: &RunDiagram, clients: &[String]) -> Html {
    let captions = diagram.captions();
    let moves = captions.get(diagram.setup_len()..).unwrap_or_default();
    let symbols = if diagram.is_space_time() {
        DIAGRAM_LEGEND
    } else {
        DISK_LEGEND
    };
    html! {
        <details class="board-moves">
            <summary aria-label="Legend" title="Legend">{ "?" }</summary>
            <div role="group" aria-label="Legend" tabindex="0">
                <ol>
                    { for moves.iter().map(|caption| html! { <li>{ rich_text_with_clients(caption, clients) }</li> }) }
                </ol>
                <p>{ symbols }</p>
            </div>
        </details>
    }
}

#[derive(PartialEq, Properties)]
struct EndingTimerProps {
    /// The number of moves on the board. Each change restarts the timer.
    shown: usize,
    on_turn: Callback<Turn>,
}

/// Plays the end of a puzzle automatically, by emitting `Turn::Next` a short while after each move. Renders nothing.
#[component]
fn EndingTimer(props: &EndingTimerProps) -> Html {
    let on_turn = props.on_turn.clone();
    use_effect_with(props.shown, move |_| {
        let timer = Timeout::new(ENDING_MOVE_MS, move || on_turn.emit(Turn::Next));
        move || drop(timer)
    });
    Html::default()
}

/// Renders each client's name, the outcome of its last request, and a button for each move that it can make. After
/// those come the buttons for moves that involve no particular node.
fn move_buttons(attempt: &Attempt, offers: &[Offer], on_turn: &Callback<Turn>) -> Html {
    let runner = attempt.shown().runner();
    let config = runner.config();
    let names = Names::new(config);
    let buttons_for = |node| -> Vec<Html> {
        offers
            .iter()
            .filter(|offer| offer.node == node)
            .map(|offer| move_button(offer, attempt, &names, on_turn))
            .collect()
    };

    let mut clients = Vec::new();
    for client in config.client_ids() {
        let buttons = buttons_for(Some(client));
        let last = runner.history().last_of(client);
        let outcome = last.map(describe_outcome);
        let reply = last.and_then(|last| last.ended.as_ref()).map(|ended| &ended.outcome);
        let is_confirmed = matches!(reply, Some(Outcome::Ok(response)) if response.is_confirmation());
        if outcome.is_some() || !buttons.is_empty() {
            clients.push(html! {
                <span class="board-person">
                    <b class={format!("f-{}", hue_of_client(config, client))}>{ names.name(client) }</b>
                    <span class={is_confirmed.then_some("confirmed")}>{ outcome }</span>{ for buttons }
                </span>
            });
        }
    }
    html! { <>{ for clients }{ for buttons_for(None) }</> }
}

fn move_button(offer: &Offer, attempt: &Attempt, names: &Names, on_turn: &Callback<Turn>) -> Html {
    let is_hinted = matches!(attempt.hint(), Some(Hint::Move { action: hinted, .. }) if *hinted == offer.action);
    // A client's first request is the natural way to begin, and gives away no trick.
    let is_at_start = attempt.hint().is_none() && attempt.play().moves().len() == attempt.setup_len();
    let first_move = attempt.puzzle().solution.first();
    let is_first = is_at_start && offer.node.is_some() && first_move.is_some_and(|first| first.action == offer.action);
    let class = classes!(is_hinted.then_some("hinted"), is_first.then_some("primary"));
    let full_label = offer.node.map(|node| format!("{}: {}", names.name(node), offer.label));
    let action = offer.action.clone();
    let onclick = on_turn.reform(move |_: MouseEvent| Turn::Move(action.clone()));
    html! {
        <button {class} data-testid="board-offer" aria-label={full_label} {onclick}>
            { &offer.label }
        </button>
    }
}
