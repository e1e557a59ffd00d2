//! The line below the stage, with the one thing that the reader may want to do next.

use kvs_lesson::words::sentence;
use kvs_player::Command;
use kvs_sim::Input;
use yew::prelude::*;

use super::emphasis::rich_text;
use crate::model::glossary::Term;
use crate::model::guide::Suggestion;

/// Renders a suggestion. `onward` is the link or the button that leads to the next store.
pub fn suggestion(suggestion: Suggestion, is_playing: bool, onward: Html, send: &Callback<Command>) -> Html {
    let button = |class: &'static str, testid: &'static str, label: &str, command: Command| {
        let onclick = send.reform(move |_: MouseEvent| command.clone());
        html! { <button {class} data-testid={testid} {onclick}>{ label }</button> }
    };
    match suggestion {
        Suggestion::Watch => {
            let text = if is_playing {
                ""
            } else {
                "Paused. Press Play or Next to go on."
            };
            let skip = button("", "skip", "Skip to the result", Command::SkipRounds);
            line("aside", text, skip)
        }
        Suggestion::LeaveExample => {
            let leave = button("", "leave-example", "Back to your run", Command::RestoreReplaced);
            line("aside", "This run is an example.", leave)
        }
        Suggestion::Step {
            question,
            instruction,
            input,
        } => {
            let label = sentence(&instruction);
            let step = button("primary", "try", label.trim_end_matches('.'), Command::input(input));
            line("", &format!("**Try it.** {question}"), step)
        }
        Suggestion::GoOn(moral) => line("moral", &moral, onward),
        Suggestion::StartEmpty => {
            let restart = button("", "start-empty", "Start empty", Command::Restart);
            line(
                "aside",
                "Go on from here, or begin with servers that have no past.",
                restart,
            )
        }
        Suggestion::Insight(fact) => line(
            "insight",
            &format!("**Only you can see this.** {fact}"),
            Html::default(),
        ),
        Suggestion::Release(rule, pattern) => {
            let release = Command::input(Input::Release(pattern));
            line("", &rule, button("wall-button", "release", "Let them through", release))
        }
        Suggestion::Remark(remark) => hint(&remark),
    }
}

/// Renders a text without a button.
pub fn hint(text: &str) -> Html {
    line("aside", text, Html::default())
}

/// Renders the definition of a term that the reader has asked for.
pub fn definition(term: Term, on_close: &Callback<()>) -> Html {
    let text = format!("**{}.** {}", term.title, term.definition);
    let onclick = on_close.reform(|_: MouseEvent| ());
    line(
        "",
        &text,
        html! { <button data-testid="close-term" {onclick}>{ "Go on" }</button> },
    )
}

fn line(class: &'static str, text: &str, action: Html) -> Html {
    html! {
        <section class={classes!("suggestion", class)} aria-label="What to try" data-testid="suggestion">
            <p aria-live="polite">{ rich_text(text) }</p>{ action }
        </section>
    }
}
