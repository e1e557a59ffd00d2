//! The texts and buttons around the board of a puzzle.
//!
//! In a puzzle, the reader acts as the network, and tries to break a store one move at a time. A puzzle has three
//! phases: a captioned *setup*, the reader's own moves, and an *ending* that plays by itself once the damage is done.
//! The moves so far are stored in an [`Attempt`]. Each button emits a [`Turn`], which is an action such as making a
//! move or asking for a hint.
//!
//! A failure that a search has found uses the same layout. It appears as a puzzle that is already solved, with buttons
//! to step through its moves.

use gloo_timers::callback::Timeout;
use kvs_draw::board::Board;
use kvs_draw::colors::hue_of_client;
use kvs_draw::figure::Offer;
use kvs_lesson::playthrough::{RunDiagram, Success};
use kvs_lesson::puzzle::{Attempt, Hint, Turn};
use kvs_lesson::words::describe_outcome;
use kvs_process::store::Names;
use kvs_sim::words::counted;
use yew::prelude::*;

use super::board::BoardView;
use super::emphasis::rich_text_with_clients;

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
    settings: Vec<Html>,
    clients: &[String],
    on_turn: &Callback<Turn>,
) -> Html {
    let board = diagram.board();
    let mut status = diagram.status();
    if let Some(attempt) = diagram.attempt()
        && shows_win(diagram, &board)
    {
        if success == Some(Success::Reader) {
            let puzzle = attempt.puzzle();
            let moves = counted(attempt.moves_made(), "move");
            let par = puzzle.without_ending(&puzzle.solution).len();
            let ending = if attempt.ending_len() > 0 {
                ", and the rest played by itself"
            } else {
                ""
            };
            status += &format!(" You made {moves} (par is {par}){ending}.");
        }
        if !settings.is_empty() {
            status += " The switch below replays the moves with the rule.";
        }
    }

    let header = match diagram.attempt() {
        Some(attempt) => header(puzzle_text(attempt, success, clients), puzzle_buttons(attempt, on_turn)),
        None => failure_header(Html::default(), &board, None, on_turn),
    };
    html! { <>{ header }{ body(diagram, board, &status, settings, clients, on_turn) }</> }
}

/// Renders a failure that a search has found. `verdict` says what went wrong.
pub fn failure_frame(diagram: &RunDiagram, verdict: Html, clients: &[String], on_turn: &Callback<Turn>) -> Html {
    let board = diagram.board();
    let header = failure_header(verdict, &board, diagram.attempt(), on_turn);
    html! { <>{ header }{ body(diagram, board, &diagram.status(), Vec::new(), clients, on_turn) }</> }
}

/// Whether the puzzle has been won, and the board is showing the final move.
fn shows_win(diagram: &RunDiagram, board: &Board) -> bool {
    let (shown, total) = board.progress();
    shown == total && diagram.attempt().is_some_and(Attempt::is_won)
}

fn failure_header(verdict: Html, board: &Board, attempt: Option<&Attempt>, on_turn: &Callback<Turn>) -> Html {
    // The verdict no longer applies if the reader's changes have made the failure go away.
    let text = match attempt {
        Some(attempt) if attempt.is_repelled() => repelled_text(attempt),
        Some(attempt) if !attempt.is_won() => html! { <p>{ "Now you try. Can you break it, too?" }</p> },
        _ => verdict,
    };
    let text = html! { <div role="status" data-testid="scene-head">{ text }</div> };
    header(text, step_buttons(board, attempt, on_turn))
}

fn header(text: Html, buttons: Html) -> Html {
    html! { <header><div class="scene-texts">{ text }</div><div class="scene-verbs">{ buttons }</div></header> }
}

/// Renders the status line, the board, and the controls below the board.
fn body(
    diagram: &RunDiagram,
    board: Board,
    status: &str,
    settings: Vec<Html>,
    clients: &[String],
    on_turn: &Callback<Turn>,
) -> Html {
    let (shown, _) = board.progress();
    let has_won = shows_win(diagram, &board);
    let offers = board
        .move_controls()
        .map(|controls| controls.offers.clone())
        .unwrap_or_default();
    html! { <>
        <div class="board-words">
            <p class="board-status" role="status" tabindex="0" data-testid="board-status">
                { rich_text_with_clients(status, clients) }
            </p>
            { legend(diagram, clients) }
        </div>
        <BoardView {board} on_turn={on_turn.clone()} />
        if diagram.attempt().is_some_and(Attempt::is_ending) { <EndingTimer {shown} on_turn={on_turn.clone()} /> }
        <div class={classes!("scene-controls", "board-people", has_won.then_some("won"))}>
            { diagram.attempt().map(|attempt| move_buttons(attempt, &offers, on_turn)) }
            { for settings }
        </div>
    </> }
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
            <summary>{ "Legend" }</summary>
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

/// Renders the text for the puzzle's current phase: a caption of the setup, the task, or the result.
fn puzzle_text(attempt: &Attempt, success: Option<Success>, clients: &[String]) -> Html {
    let puzzle = attempt.puzzle();
    let caption = |(index, text): (usize, &str)| {
        let title = format!("Setup, {} of {}. ", index + 1, puzzle.captions.len());
        html! { <p><b>{ title }</b>{ rich_text_with_clients(text, clients) }</p> }
    };
    let task = html! {
        <p class="scene-task"><b>{ "Your turn. " }</b>{ rich_text_with_clients(&puzzle.task.text, clients) }</p>
    };
    let done = html! {
        <p data-testid={(attempt.is_won() && !attempt.is_ending()).then_some("scene-done")}>
            <b class="fine">{ if success == Some(Success::Author) { "✓ My solution. " } else { "✓ You did it. " } }</b>
            { rich_text_with_clients(puzzle.task.done.as_deref().unwrap_or_default(), clients) }
        </p>
    };

    let current = match attempt.caption() {
        Some(current) => caption(current),
        None if attempt.is_ending() => {
            html! { <p><b>{ "The damage is done. " }</b>{ "The rest plays by itself." }</p> }
        }
        None if attempt.is_won() && attempt.has_changed_config() => {
            html! { <p><b class="fine">{ "✓ " }</b>{ "These moves break the changed store, too." }</p> }
        }
        None if attempt.is_won() => done.clone(),
        None if attempt.is_repelled() => repelled_text(attempt),
        None if attempt.has_changed_config() => {
            html! { <p><b>{ "You have changed the store. " }</b>{ "Keep playing, and see what it does now." }</p> }
        }
        None => task.clone(),
    };

    // Invisible copies of the texts reserve enough space, so that the board doesn't move when the text changes.
    let reserved = puzzle
        .captions
        .iter()
        .map(|setup| setup.text.as_str())
        .enumerate()
        .map(caption)
        .chain([task, done]);
    html! { <>
        <div aria-live="polite" data-testid="scene-head">{ current }</div>
        { for reserved.map(|text| html! { <div class="reserved" aria-hidden="true">{ text }</div> }) }
    </> }
}

/// Renders the message "The same attack fails now", for when the reader has changed the store and the winning moves no
/// longer break it.
fn repelled_text(attempt: &Attempt) -> Html {
    let impossible = match attempt.impossible_moves() {
        0 => String::new(),
        1 => "One of the moves is no longer possible.".into(),
        moves => format!("{moves} of the moves are no longer possible."),
    };
    html! {
        <p class="repelled" data-testid="scene-repelled">
            <b class="fine">{ "The same attack fails now. " }</b>{ impossible }
        </p>
    }
}

/// Renders a button that emits `turn`. Without a turn, the button is disabled.
fn turn_button(label: &'static str, testid: &'static str, turn: Option<Turn>, on_turn: &Callback<Turn>) -> Html {
    let class = (turn == Some(Turn::Next)).then_some("primary");
    let onclick = turn.map(|turn| on_turn.reform(move |_: MouseEvent| turn.clone()));
    html! { <button {class} data-testid={testid} disabled={onclick.is_none()} {onclick}>{ label }</button> }
}

fn play_on_button(on_turn: &Callback<Turn>) -> Html {
    turn_button("Play on", "scene-play-on", Some(Turn::PlayOn), on_turn)
}

fn puzzle_buttons(attempt: &Attempt, on_turn: &Callback<Turn>) -> Html {
    let has_moved = attempt.caption().is_none() && attempt.shown().moves().len() > attempt.setup_len();
    // When the setup ends, Undo takes the place of Next. That way, a reader who clicks Next once too often doesn't hit
    // a button that gives away a hint.
    let first = match attempt.caption() {
        Some(_) => turn_button("Next", "scene-next", Some(Turn::Next), on_turn),
        None => turn_button("Undo", "scene-undo", has_moved.then_some(Turn::Undo(1)), on_turn),
    };
    let hint = match attempt.hint() {
        Some(Hint::GoBack(moves)) => turn_button("Go back", "scene-back", Some(Turn::Undo(*moves)), on_turn),
        _ if attempt.is_repelled() => play_on_button(on_turn),
        _ => turn_button("Hint", "scene-hint", attempt.can_move().then_some(Turn::Hint), on_turn),
    };
    html! { <>
        { first }
        { turn_button("Reset", "scene-again", has_moved.then_some(Turn::Reset), on_turn) }
        { hint }
        { turn_button("Show me", "scene-show", Some(Turn::ShowMe), on_turn) }
    </> }
}

/// Renders the buttons that step through a failure.
fn step_buttons(board: &Board, attempt: Option<&Attempt>, on_turn: &Callback<Turn>) -> Html {
    let (shown, total) = board.progress();
    // If the reader has made different moves than the search found, the last step offers a Restore button that brings
    // back the original moves.
    let has_other_moves =
        |attempt: &Attempt| !attempt.is_repelled() && !attempt.play().moves().eq(&attempt.puzzle().solution);
    html! { <>
        { turn_button("Start", "step-first", (shown > 0).then_some(Turn::Show(0)), on_turn) }
        { turn_button("Back", "step-before", (shown > 0).then_some(Turn::Step(-1)), on_turn) }
        if attempt.is_some_and(has_other_moves) && shown == total {
            { turn_button("Restore", "scene-show", Some(Turn::ShowMe), on_turn) }
        } else if attempt.is_some_and(Attempt::is_repelled) && shown == total {
            { play_on_button(on_turn) }
        } else {
            { turn_button("Next", "step-after", (shown < total).then_some(Turn::Step(1)), on_turn) }
        }
    </> }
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
        let outcome = runner.history().last_of(client).map(describe_outcome);
        if outcome.is_some() || !buttons.is_empty() {
            clients.push(html! {
                <span class="board-person">
                    <b class={format!("f-{}", hue_of_client(config, client))}>{ names.name(client) }</b>
                    <span>{ outcome }</span>{ for buttons }
                </span>
            });
        }
    }
    html! { <>{ for clients }{ for buttons_for(None) }</> }
}

fn move_button(offer: &Offer, attempt: &Attempt, names: &Names, on_turn: &Callback<Turn>) -> Html {
    let is_hinted = matches!(attempt.hint(), Some(Hint::Move { action: hinted, .. }) if *hinted == offer.action);
    let full_label = offer.node.map(|node| format!("{}: {}", names.name(node), offer.label));
    let action = offer.action.clone();
    let onclick = on_turn.reform(move |_: MouseEvent| Turn::Move(action.clone()));
    html! {
        <button class={is_hinted.then_some("hinted")} data-testid="board-offer" aria-label={full_label} {onclick}>
            { &offer.label }
        </button>
    }
}
