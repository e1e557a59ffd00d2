//! The time controls of the playground's run, with the rounds of the latest action, and buttons to undo and redo.

use kvs_draw::milestones::milestones;
use kvs_explain::rounds::Round;
use kvs_player::{Command, Followed, Player};
use yew::prelude::*;

use super::time_controls::{IconButton, TimeAction, TimeControls};
use crate::model::compare::Runs;
use crate::model::transcript::{Announcer, without_markup};
use crate::ui::frame;
use crate::ui::shared_player::SharedPlayer;

#[derive(Properties, PartialEq)]
pub struct RunControlsProps {
    pub player: SharedPlayer,
    pub send: Callback<Command>,
    /// More buttons, for the end of the row.
    pub children: Html,
}

/// Shows the controls, and announces the run's events to screen readers.
#[component]
pub fn RunControls(props: &RunControlsProps) -> Html {
    // The live region for screen readers is part of this panel, because the panel exists before the run's first event.
    // That matters because screen readers only announce changes to a region, and not its initial text.
    let announcer = use_mut_ref(Announcer::default);
    let on_click = |command: Command| props.send.reform(move |_: MouseEvent| command.clone());
    let send = props.send.clone();
    let on_action = props.send.reform(move |action| match action {
        TimeAction::TogglePlay => Command::TogglePlay,
        TimeAction::StepBack => Command::StepBack,
        TimeAction::StepForward => Command::StepForward,
        TimeAction::Seek(time) => {
            // Otherwise, the moment would be gone before the reader could look at it.
            send.emit(Command::Pause);
            Command::Seek(time)
        }
        TimeAction::SetSpeed(speed) => Command::SetSpeed(speed),
    });

    let caption = props.player.runs(Runs::spoken_caption);
    // The two sides of a comparison have different rounds.
    let has_one_run = !props.player.runs(Runs::is_comparison);
    props.player.read(|player| {
        let events = announcer.borrow_mut().say(player, frame::elapsed_ms()).to_owned();
        let steps = match player.followed() {
            Some(followed) if has_one_run => steps(followed, &props.send),
            _ => Html::default(),
        };
        let moves = player.is_by_hand().then(|| moves(player, &props.send));
        html! {
            <TimeControls now={player.now()} end={player.horizon()} is_playing={player.is_playing()}
                can_step_back={player.can_step_back()} speed={player.speed()} {on_action}
                milestones={milestones(player)} {steps} {moves}>
                <p class="sr-only" aria-live="polite" data-testid="said">{ caption.unwrap_or(events) }</p>
                <span class="grow"></span>
                <IconButton testid="undo" icon="↶" label="Undo" title="Undo your last action (u)"
                    disabled={!player.can_undo()} onclick={on_click(Command::Undo)} />
                if player.can_redo() {
                    <IconButton testid="redo" icon="↷" label="Redo" title="Redo (r)"
                        onclick={on_click(Command::Redo)} />
                }
                if player.stops_by_hand() && !player.is_by_hand() {
                    <button class="network-button" data-testid="by-hand" onclick={on_click(Command::BeTheNetwork)}
                        title="Stop time, and deliver each message yourself">{ "Be the network" }</button>
                }
                { props.children.clone() }
            </TimeControls>
        }
    })
}

/// Renders the moves of a reader who is the network that aren't on the stage.
fn moves(player: &Player, send: &Callback<Command>) -> Html {
    let label = player.next_move_label();
    html! { <>
        <button data-testid="step" disabled={label.is_none()} title="Next step (→)"
            onclick={send.reform(|_| Command::StepForward)}>{ label.as_deref().unwrap_or("Deliver") }</button>
        <button data-testid="wait" title="Let time pass until something changes"
            onclick={send.reform(|_| Command::Wait)}>{ "Let time pass" }</button>
    </> }
}

/// Renders the rounds so far. Later ones aren't shown, so that a lecturer can ask for them. Back and Next reach the
/// same rounds, so these buttons are no tab stops.
fn steps(followed: Followed<'_>, send: &Callback<Command>) -> Html {
    let rounds = followed.episode.rounds.iter().take(followed.round_index + 1);
    let step = |(index, round): (usize, &Round)| {
        let current = (index == followed.round_index).then_some("step");
        let title = without_markup(&round.caption.headline);
        let onclick = send.reform(move |_: MouseEvent| Command::ShowRound(index));
        html! {
            <button aria-current={current} {title} tabindex="-1" {onclick}>
                <b>{ index + 1 }</b>{ " " }{ &round.name }
            </button>
        }
    };
    html! {
        <div class="rounds" role="group" aria-label="Steps" data-testid="steps">
            { for rounds.enumerate().map(step) }
        </div>
    }
}
