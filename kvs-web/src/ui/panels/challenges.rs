use std::rc::Rc;

use yew::prelude::*;

use super::value_of;
use crate::model::command::Command;
use crate::ui::program::ProgramChallenge;

#[derive(Properties, PartialEq)]
pub struct ChallengesProps {
    pub challenges: Rc<Vec<ProgramChallenge>>,
    /// The challenge that the user works on, by its place in the list.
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
            Ok(place) => begin(&challenges, Some(place), &send),
            Err(_) => {
                let task = ProgramChallenge::saved_task();
                task.into_iter().for_each(|task| send.emit(Command::Compose(Box::new(task.begin()))));
            }
        })
    };
    let present = props.present.and_then(|place| props.challenges.get(place));
    let option = |(place, challenge): (usize, &ProgramChallenge)| {
        let solved = if challenge.is_solved() { " ✓" } else { "" };
        html! {
            <option value={place.to_string()} selected={props.present == Some(place)}>
                { format!("{}. {}{solved}", place + 1, challenge.title) }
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
pub fn begin(challenges: &[ProgramChallenge], place: Option<usize>, send: &Callback<Command>) {
    if let Some(challenge) = place.and_then(|place| challenges.get(place)) {
        send.emit(Command::Compose(Box::new(challenge.begin())));
    }
}
