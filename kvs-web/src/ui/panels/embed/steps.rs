//! The form in which an author captions the steps of a scene, and chooses where it starts and what it shows.

use std::rc::Rc;

use kvs_process::store::Figure;
use kvs_sim::schedule::storyboard::StoryboardStep;
use kvs_sim::schedule::{CardChoices, CodeChoice, PROSE_CHARS_MAX};
use yew::functional::UseForceUpdateHandle;
use yew::prelude::*;

use super::saved_draft::{FIRST_VIEWS, SavedDraft};
use super::storage_warning;
use crate::model::scene_draft::{CardList, SceneDraft};
use crate::ui::panels::field_value;

/// Follows the name or the title of a figure in a choice without the stage.
const ALONE: &str = " alone";

pub(super) fn editor(saved: &Rc<SavedDraft>, redraw: UseForceUpdateHandle) -> Html {
    let form = Form {
        draft: saved.clone(),
        redraw,
    };
    let contents = match &*saved.scene.borrow() {
        Err(error) => html! { <>
            <p class="trouble" data-testid="draft-refused">
                { format!("{error} Go back to an earlier moment, or edit the run as text, without captions.") }
            </p>
            { kept_words(&saved.edits().texts(), None) }
        </> },
        Ok(draft) => html! { <>
            { form.steps(draft) }
            { kept_words(&draft.unused_words(), Some(form.edit(|draft, _| draft.discard_unused_words()))) }
        </> },
    };
    html! {
        <div>
            { storage_warning(saved) }
            if SavedDraft::own_text().is_some() {
                <p class="trouble" data-testid="has-own-text">
                    { "This scene doesn't have what you wrote in “A scene as text”. To get that, copy it there." }
                </p>
            }
            { contents }
        </div>
    }
}

/// Lists what the author has written, and the scene doesn't have.
pub(super) fn kept_words(texts: &[&str], on_discard: Option<Callback<MouseEvent>>) -> Html {
    if texts.is_empty() {
        return Html::default();
    }
    html! {
        <section class="kept-words" data-testid="kept-words">
            <h3>{ "Your other words" }</h3>
            <p class="hint">{ "They aren't in this scene. Each returns when its step or its story does." }</p>
            <ul>{ for texts.iter().map(|text| html! { <li>{ *text }</li> }) }</ul>
            if let Some(onclick) = on_discard {
                <div class="verbs small"><button {onclick}>{ "Discard these words" }</button></div>
            }
        </section>
    }
}

/// Says if a text is longer than a scene allows. The preview refuses it, too, but only knows its line.
fn excess(text: &str) -> Html {
    let length = text.trim().chars().count();
    html! {
        if length > PROSE_CHARS_MAX {
            <small class="trouble" role="status">
                { format!("This has {length} characters. Shorten it to {PROSE_CHARS_MAX}.") }
            </small>
        }
    }
}

#[derive(Clone)]
struct Form {
    draft: Rc<SavedDraft>,
    redraw: UseForceUpdateHandle,
}

impl Form {
    /// Returns a handler that changes the draft, given the value of the field that the event comes from.
    fn edit<E: AsRef<Event>>(&self, change: impl Fn(&mut SceneDraft, String) + 'static) -> Callback<E> {
        let form = self.clone();
        Callback::from(move |event: E| {
            form.draft
                .edit_scene(|draft| change(draft, field_value(event.as_ref())));
            form.redraw.force_update();
        })
    }

    fn steps(&self, draft: &SceneDraft) -> Html {
        if draft.storyboard.steps.is_empty() {
            let advice = "Up to this moment, the run has no step. Play on, send a request, or cause a fault.";
            return html! { <p>{ advice }</p> };
        }
        html! { <>
            { self.header_fields(draft) }
            <p class="hint">{ "Edit the captions. Clear one to join its step to the previous one." }</p>
            <ol class="steps">
                { for draft.storyboard.steps.iter().enumerate().map(|(index, step)| self.step(draft, index, step)) }
            </ol>
        </> }
    }

    fn header_fields(&self, draft: &SceneDraft) -> Html {
        let header = &draft.header;
        let on_title = self.edit(SceneDraft::set_title);
        let on_path = self.edit(|draft, _| draft.toggle_path());
        html! { <>
            <div class="fields">
                <label>{ "Title, for screen readers" }
                    <input data-testid="scene-title" value={header.title.clone().unwrap_or_default()}
                        oninput={on_title} />
                    { excess(header.title.as_deref().unwrap_or_default()) }
                </label>
                { self.picture_field(draft) }
                if header.figure.is_some() && !header.hides_stage() { { self.first_view_field(draft) } }
                if !header.hides_stage() { { self.code_field(draft) } }
            </div>
            <div class="fields">{ for CardList::ALL.map(|list| self.card_field(draft, list)) }</div>
            if !header.hides_stage() {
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
                let selected = header.figure == Some(*figure) && header.hides_stage() == (suffix == ALONE);
                let value = [figure.name(), suffix].concat();
                html! { <option {value} {selected}>{ figure.title() }{ suffix }</option> }
            })
        };
        html! {
            <label>{ "Picture" }
                <select data-testid="scene-figure" {onchange}>
                    <option value="" selected={header.figure.is_none()}>{ "The servers" }</option>
                    <optgroup label="A figure alone">{ for options(ALONE) }</optgroup>
                    <optgroup label="A figure and the servers, with a switch">{ for options("") }</optgroup>
                </select>
            </label>
        }
    }

    fn first_view_field(&self, draft: &SceneDraft) -> Html {
        let form = self.clone();
        let onchange = move |event: Event| {
            form.draft.set_first_view(&field_value(&event));
            form.redraw.force_update();
        };
        let options = FIRST_VIEWS.map(|(value, place, label)| {
            html! { <option {value} selected={place == draft.shared_place}>{ label }</option> }
        });
        html! { <label>{ "In front" }<select data-testid="scene-front" {onchange}>{ for options }</select></label> }
    }

    /// Renders the field for one of the lists that decide about the servers' cards.
    fn card_field(&self, draft: &SceneDraft, list: CardList) -> Html {
        let label = match list {
            CardList::Order => "Servers that come first",
            CardList::Fields => "Fields on the cards",
            CardList::Keys => "Keys on the cards",
        };
        let form = self.clone();
        let oninput = move |event: InputEvent| {
            form.draft.set_card_text(list, field_value(&event));
            form.redraw.force_update();
        };

        let config = &draft.storyboard.recording.config;
        let text = self.draft.card_text(list);
        let known = list.known_words(config).join(" ");
        let refused = list.set(&text, &mut CardChoices::default(), config).join(", ");
        html! {
            <label>{ label }
                <input data-testid={format!("scene-cards-{}", list.name())} value={text} placeholder={known.clone()}
                    aria-invalid={(!refused.is_empty()).to_string()} {oninput} />
                if !refused.is_empty() {
                    <small role="status">
                        { format!("Left out: {refused}.") }
                        if !known.is_empty() { { format!(" Choose from: {known}") } }
                    </small>
                }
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
            draft.choose_code(choice.and_then(|(choice, _)| choice.clone()));
        });
        html! { <label>{ "Code" }<select data-testid="scene-code" {onchange}>{ options }</select></label> }
    }

    fn step(&self, draft: &SceneDraft, index: usize, step: &StoryboardStep) -> Html {
        let on_start = self.edit(move |draft, _| draft.start_at(index));
        let on_caption = self.edit(move |draft, caption| draft.set_caption(index, caption));
        let on_introduction = self.edit(SceneDraft::set_introduction);
        let names = draft.storyboard.names();
        let statements: Vec<String> = step.statements.iter().map(|statement| statement.text(&names)).collect();
        html! {
            <li>
                if index == draft.first_step {
                    <textarea aria-label="The caption before the first step" rows="1"
                        value={draft.introduction.clone()}
                        oninput={on_introduction} />
                    { excess(&draft.introduction) }
                }
                <code>{ statements.join("; ") }</code>
                <label class="choice">
                    <input type="radio" name="first-step" checked={index == draft.first_step} onchange={on_start} />
                    { "Start here" }
                </label>
                if index >= draft.first_step {
                    <textarea data-testid="step-caption" aria-label={format!("The caption for {}", statements[0])}
                        rows="3" value={step.caption.clone()} oninput={on_caption} />
                    { excess(&step.caption) }
                }
            </li>
        }
    }
}
