//! The time controls of the playground's run, with extra buttons to undo, redo and restart.

use kvs_draw::milestones::milestones;
use kvs_player::Command;
use yew::prelude::*;

use super::time_controls::{IconButton, TimeAction, TimeControls};
use crate::model::transcript::Announcer;
use crate::ui::frame;
use crate::ui::shared_player::SharedPlayer;

#[derive(Properties, PartialEq)]
pub struct RunControlsProps {
    pub player: SharedPlayer,
    pub send: Callback<Command>,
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

    props.player.guided(|run| {
        let player = &run.player;
        let next_seed = player.recording().seed.wrapping_add(1);
        let events = announcer.borrow_mut().say(player, frame::elapsed_ms()).to_owned();
        let announcement = run.spoken_caption().unwrap_or(events);
        html! {
            <TimeControls now={player.now()} end={player.horizon()} is_playing={player.is_playing()}
                can_step_back={player.can_step_back()} speed={player.speed()} {on_action}
                milestones={milestones(player)}>
                <p class="sr-only" aria-live="polite" data-testid="said">{ announcement }</p>
                <span class="grow"></span>
                <IconButton testid="undo" icon="↶" label="Undo" title="Undo your last action (u)"
                    disabled={!player.can_undo()} onclick={on_click(Command::Undo)} />
                <IconButton testid="redo" icon="↷" label="Redo" title="Redo (r)" disabled={!player.can_redo()}
                    onclick={on_click(Command::Redo)} />
                <IconButton testid="restart" icon="⟲" label="Restart" onclick={on_click(Command::Restart)}
                    title="Restart: the same cluster from the beginning, without requests and faults" />
                <IconButton testid="reseed" icon="⚄" label="New seed" onclick={on_click(Command::Reseed(next_seed))}
                    title="New seed: restart the cluster with another random seed" />
            </TimeControls>
        }
    })
}
