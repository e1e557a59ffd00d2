//! The dare on the front page: the user's task, and her moves.

use yew::prelude::*;

use crate::model::dare::{DareStage, Move, TASK};
use crate::model::guide::GuideStep;
use crate::model::share;
use crate::ui::shared_player::SharedPlayer;

#[derive(Properties, PartialEq)]
pub struct DareTaskProps {
    pub store: SharedPlayer,
    pub on_step: Callback<GuideStep>,
}

/// Shows the task above the picture. Starts the run.
#[component]
pub fn DareTask(props: &DareTaskProps) -> Html {
    {
        let on_step = props.on_step.clone();
        use_effect_with((), move |()| on_step.emit(GuideStep::Dare(Move::Begin)));
    }
    props.store.guided(|run| {
        let (player, is_explained) = (&run.player, run.explained.as_ref().is_some());
        let Some(dare) = run.guide.dare() else { return Html::default() };
        let stage = dare.stage(player);
        let words = match stage {
            DareStage::Writing => "C1 writes x=1 to R1.",
            DareStage::Open => "R1 is telling R2 and R3 about x=1. Click a line to cut it. Then let C2 read x from R2.",
            DareStage::Reading => "C2 asks R2 for x.",
            DareStage::Found => {
                "C2 read x=1: the message from R1 reached R2 first. Try again, and cut the line between them."
            }
            DareStage::Missed if is_explained => "C2 missed it. Below the picture you see how that could happen.",
            DareStage::Missed => "C2 missed it.",
            DareStage::Silent => "C2 got no reply. Try again, and cut the line between R1 and R2.",
        };
        let step = |step: Move| props.on_step.reform(move |_: MouseEvent| GuideStep::Dare(step));
        let is_over = matches!(stage, DareStage::Found | DareStage::Missed | DareStage::Silent);
        html! {
            <div class="task" role="group" aria-labelledby="dare-title">
                <h2 id="dare-title">{ TASK }</h2>
                <p role="status" data-testid="dare-status">{ words }</p>
                <div class="verbs">
                    if !is_over {
                        <button class="primary" data-testid="dare-read" disabled={stage != DareStage::Open} onclick={step(Move::Read)}>{ "C2: get x" }</button>
                    }
                    if dare.waits_in(player).is_none() {
                        <button class={matches!(stage, DareStage::Found | DareStage::Silent).then_some("primary")} data-testid="dare-again" onclick={step(Move::Begin)}>{ "Try again" }</button>
                    }
                    if is_over { <a class="button" href={format!("#{}", share::link(player))}>{ "Open this run" }</a> }
                </div>
            </div>
        }
    })
}
