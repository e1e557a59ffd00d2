//! The form in which an author captions the steps of a scene, and chooses where it starts and what it shows.

use kvs_process::store::Figure;
use kvs_sim::schedule::{CodeChoice, PROSE_CHARS_MAX};
use kvs_sim::storyboard::StoryboardStep;
use yew::functional::UseForceUpdateHandle;
use yew::prelude::*;

use super::SharedDraft;
use crate::model::scene_draft::SceneDraft;
use crate::ui::panels::field_value;

/// Follows the name or the title of a figure in a choice without the stage.
const ALONE: &str = " alone";

pub(super) fn editor(shared: &SharedDraft, redraw: UseForceUpdateHandle) -> Html {
    let form = Form {
        draft: shared.clone(),
        redraw,
    };
    match &*shared.borrow() {
        None => html! { <p>{ "This run is long, so you can only edit it as text." }</p> },
        Some(draft) if draft.storyboard.steps.is_empty() => {
            html! { <p>{ "Send a request or cause a fault first. Each becomes a step of your scene." }</p> }
        }
        Some(draft) => html! {
            <div>
                { form.header_fields(draft) }
                <p class="hint">{ "Edit the captions. Clear one to join its step to the previous one." }</p>
                <ol class="steps">
                    { for draft.storyboard.steps.iter().enumerate().map(|(index, step)| form.step(draft, index, step)) }
                </ol>
            </div>
        },
    }
}

#[derive(Clone)]
struct Form {
    draft: SharedDraft,
    redraw: UseForceUpdateHandle,
}

impl Form {
    /// Returns a handler that changes the draft, given the value of the field that the event comes from.
    fn edit<E: AsRef<Event>>(&self, change: impl Fn(&mut SceneDraft, String) + 'static) -> Callback<E> {
        let form = self.clone();
        Callback::from(move |event: E| {
            if let Some(draft) = form.draft.borrow_mut().as_mut() {
                change(draft, field_value(event.as_ref()));
            }
            form.redraw.force_update();
        })
    }

    fn header_fields(&self, draft: &SceneDraft) -> Html {
        let header = &draft.header;
        let on_title = self.edit(|draft, title| draft.header.title = Some(title).filter(|title| !title.is_empty()));
        let on_path = self.edit(|draft, _| draft.header.shows_path = !draft.header.shows_path);
        html! { <>
            <div class="fields">
                <label>{ "Title, for screen readers" }
                    <input data-testid="scene-title" value={header.title.clone().unwrap_or_default()}
                        oninput={on_title} />
                </label>
                { self.picture_field(draft) }
                if !header.hides_stage { { self.code_field(draft) } }
            </div>
            if !header.hides_stage {
                <label class="choice">
                    <input type="checkbox" checked={header.shows_path} onchange={on_path} />
                    { "Follow each request, message by message" }
                </label>
            }
        </> }
    }

    /// Renders the choice among the stage, the stage with a figure, and a figure alone.
    fn picture_field(&self, SceneDraft { header, figures, .. }: &SceneDraft) -> Html {
        let onchange = self.edit(|draft, value| {
            let alone = value.strip_suffix(ALONE);
            draft.choose_figure(Figure::named(alone.unwrap_or(&value)), alone.is_some());
        });
        let options = |suffix: &'static str| {
            figures.iter().map(move |figure| {
                let selected = header.figure == Some(*figure) && header.hides_stage == (suffix == ALONE);
                let value = [figure.name(), suffix].concat();
                html! { <option {value} {selected}>{ figure.title() }{ suffix }</option> }
            })
        };
        html! {
            <label>{ "Picture" }
                <select data-testid="scene-figure" {onchange}>
                    <option value="" selected={header.figure.is_none()}>{ "The servers" }</option>
                    <optgroup label="A figure alone, at the full width">{ for options(ALONE) }</optgroup>
                    <optgroup label="A figure beside the servers">{ for options("") }</optgroup>
                </select>
            </label>
        }
    }

    fn code_field(&self, draft: &SceneDraft) -> Html {
        let mut choices = vec![
            (None, "None".to_string()),
            (Some(CodeChoice::CurrentStep), "Of each step".into()),
        ];
        for kind in &draft.handled_kinds {
            choices.push((Some(CodeChoice::Handler(kind.clone())), format!("That handles {kind}")));
        }
        let options = choices.iter().map(|(choice, label)| {
            html! { <option selected={*choice == draft.header.code}>{ label }</option> }
        });
        let options: Html = options.collect();
        let onchange = self.edit(move |draft, chosen| {
            let choice = choices.iter().find(|(_, label)| *label == chosen);
            draft.header.code = choice.and_then(|(choice, _)| choice.clone());
        });
        html! { <label>{ "Code" }<select data-testid="scene-code" {onchange}>{ options }</select></label> }
    }

    fn step(&self, draft: &SceneDraft, index: usize, step: &StoryboardStep) -> Html {
        let on_start = self.edit(move |draft, _| draft.start_at(index));
        let on_caption = self.edit(move |draft, caption| draft.storyboard.steps[index].caption = caption);
        let on_introduction = self.edit(|draft, caption| draft.introduction = caption);
        let names = draft.storyboard.names();
        let statements: Vec<String> = step.statements.iter().map(|statement| statement.text(&names)).collect();
        html! {
            <li>
                if index == draft.first_step {
                    <textarea aria-label="The caption before the first step" rows="1"
                        maxlength={PROSE_CHARS_MAX.to_string()} value={draft.introduction.clone()}
                        oninput={on_introduction} />
                }
                <code>{ statements.join("; ") }</code>
                <label class="choice">
                    <input type="radio" name="first-step" checked={index == draft.first_step} onchange={on_start} />
                    { "Start here" }
                </label>
                if index >= draft.first_step {
                    <textarea data-testid="step-caption" aria-label={format!("The caption for {}", statements[0])}
                        rows="3" maxlength={PROSE_CHARS_MAX.to_string()} value={step.caption.clone()}
                        oninput={on_caption} />
                }
            </li>
        }
    }
}
