use std::rc::Rc;

use yew::prelude::*;

use super::value_of;
use crate::ui::program::ProgramChallenge;
use kvs_draw::command::Command;

/// The challenges for users' programs: a menu, the goal of the present one, and a hint.
pub fn challenges(challenges: &Rc<Vec<ProgramChallenge>>, present: Option<usize>, send: &Callback<Command>) -> Html {
    let onchange = {
        let (challenges, send) = (challenges.clone(), send.clone());
        Callback::from(move |event: Event| match value_of(&event).parse() {
            Ok(index) => begin(&challenges, Some(index), &send),
            Err(_) => {
                let task = ProgramChallenge::saved_task();
                task.into_iter().for_each(|task| send.emit(Command::Compose(Box::new(task.begin()))));
            }
        })
    };
    let shown = present.and_then(|index| challenges.get(index));
    let option = |(index, challenge): (usize, &ProgramChallenge)| {
        let solved = if challenge.is_solved() { " ✓" } else { "" };
        html! {
            <option value={index.to_string()} selected={present == Some(index)}>
                { format!("{}. {}{solved}", index + 1, challenge.title) }
            </option>
        }
    };
    html! {
        <div class="challenge">
            <label>{ "Challenge " }
                <select data-testid="challenge" {onchange}>
                    if shown.is_none() || ProgramChallenge::saved_task().is_some() {
                        <option value="own" selected={shown.is_none()}>{ "Your own task" }</option>
                    }
                    { for challenges.iter().enumerate().map(option) }
                </select>
            </label>
            if let Some(challenge) = shown { <>
                <p class="goal" data-testid="challenge-goal">{ &challenge.goal }</p>
                <details key={challenge.title.clone()}><summary>{ "Hint" }</summary><p>{ &challenge.hint }</p></details>
            </> }
        </div>
    }
}

/// Starts a challenge, with the program that the user last wrote for it.
pub fn begin(challenges: &[ProgramChallenge], index: Option<usize>, send: &Callback<Command>) {
    if let Some(challenge) = index.and_then(|index| challenges.get(index)) {
        send.emit(Command::Compose(Box::new(challenge.begin())));
    }
}
