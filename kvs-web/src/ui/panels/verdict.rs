//! A few words that say whether the run keeps its guarantees.

use std::rc::Rc;

use yew::prelude::*;

use super::checking::use_verdicts;
use crate::model::work::{Summary, Verdicts};
use crate::ui::shared_player::SharedPlayer;

#[derive(Properties, PartialEq)]
pub struct VerdictLineProps {
    pub player: SharedPlayer,
    /// Called with the results of each check, so that other panels can show them too.
    pub on_verdicts: Callback<Rc<Verdicts>>,
}

/// Keeps checking the run, and shows the result.
#[component]
pub fn VerdictLine(props: &VerdictLineProps) -> Html {
    let verdicts = use_verdicts(&props.player);
    let on_verdicts = props.on_verdicts.clone();
    use_effect_with(verdicts.clone(), move |verdicts| {
        if let Some(verdicts) = verdicts {
            on_verdicts.emit(verdicts.clone());
        }
    });

    let summary = props.player.read(|player| Summary::new(verdicts.as_deref(), player));
    let (class, icon, text) = match &summary {
        Summary::Checking => ("", "", "Checking this run…"),
        Summary::Broken(text) => ("trouble", "✕ ", text.as_str()),
        Summary::Neutral(text) => ("ended", "– ", text.as_str()),
        Summary::Holds(text) => ("fine", "✓ ", *text),
    };
    html! { <b {class}><span aria-hidden="true">{ icon }</span><span data-testid="breaches">{ text }</span></b> }
}
