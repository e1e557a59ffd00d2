use std::rc::Rc;

use yew::prelude::*;

use super::value_of;
use crate::model::command::Command;
use crate::ui::program::ProgramChallenge;

#[derive(Properties, PartialEq)]
pub struct ChallengesProps {
    pub challenges: Rc<Vec<ProgramChallenge>>,
    /// The challenge that the user works on, by its index in the list.
    pub present: Option<usize>,
    /// The challenge that the user has solved last since the page was loaded.
    pub passed: Option<usize>,
    pub send: Callback<Command>,
}

/// The challenges for users' programs: a menu, the goal of the present one, and a hint.
#[component]
pub fn Challenges(props: &ChallengesProps) -> Html {
    let onchange = {
        let (challenges, send) = (props.challenges.clone(), props.send.clone());
        Callback::from(move |event: Event| match value_of(&event).parse() {
            Ok(index) => begin(&challenges, Some(index), &send),
            Err(_) => {
                let task = ProgramChallenge::saved_task();
                task.into_iter().for_each(|task| send.emit(Command::Compose(Box::new(task.begin()))));
            }
        })
    };
    let present = props.present.and_then(|index| props.challenges.get(index));
    let option = |(index, challenge): (usize, &ProgramChallenge)| {
        let solved = if challenge.is_solved() { " ✓" } else { "" };
        html! {
            <option value={index.to_string()} selected={props.present == Some(index)}>
                { format!("{}. {}{solved}", index + 1, challenge.title) }
            </option>
        }
    };
    html! {
        <div class="challenge">
            <label>{ "Challenge " }
                <select data-testid="challenge" {onchange}>
                    if present.is_none() || ProgramChallenge::saved_task().is_some() {
                        <option value="own" selected={present.is_none()}>{ "Your own task" }</option>
                    }
                    { for props.challenges.iter().enumerate().map(option) }
                </select>
            </label>
            if let Some(challenge) = present { <>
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
