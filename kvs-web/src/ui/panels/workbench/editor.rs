//! A Yew wrapper for the custom element `<kvs-editor>`, which is defined in `code/editor.js`.
//!
//! An [`EditorState`] goes to the element through its `show` method, and [`EditorEvent`]s come back as DOM events named
//! `action`. Both are converted with serde, so their names and shapes must match the script.

use gloo_events::EventListener;
use kvs_interpreter::{Completion, Error, LineValues};
use kvs_lesson::workbench::Draft;
use serde::{Deserialize, Serialize};
use wasm_bindgen::prelude::*;
use web_sys::{CustomEvent, Element};
use yew::prelude::*;

#[wasm_bindgen]
extern "C" {
    type EditorElement;

    #[wasm_bindgen(method)]
    fn show(this: &EditorElement, state: JsValue);
}

/// Everything that the editor shows.
#[derive(Clone, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct EditorState {
    pub draft: Draft,
    /// Increment this to make the editor replace its text with `draft`. As long as it stays the same, the editor
    /// ignores `draft`, so that a render can't overwrite what the reader has just typed.
    pub revision: u32,
    /// The functions to show if `is_whole` is false.
    pub functions: Vec<String>,
    /// Whether to show the whole file.
    pub is_whole: bool,
    /// Whether the file has a marked region for the reader to fill in. False in the Workshop.
    pub has_hole: bool,
    /// The pieces of code to fold away, each with the label to show in its place.
    pub folds: Vec<(String, String)>,
    /// The values to show next to the lines, from the current step of a run.
    pub values: Vec<LineValues>,
    pub error: Option<Error>,
    /// The reply to the last [`EditorEvent::Complete`]: the text that precedes the word being typed, and the possible
    /// completions of that word.
    pub completions: (String, Vec<Completion>),
}

/// Something that the reader has done in the editor.
#[derive(Deserialize)]
pub enum EditorEvent {
    Edit(Draft),
    /// Requests completions for a word. Contains the text before the word, and the rest of the file.
    Complete(String, String),
    /// The reader has asked for a test, for example by pressing Ctrl+Enter.
    Test,
    /// An edit was rejected because it would make the text too long.
    TooLong,
}

#[derive(PartialEq, Properties)]
pub struct EditorProps {
    pub state: EditorState,
    pub on_event: Callback<EditorEvent>,
}

#[component]
pub fn Editor(props: &EditorProps) -> Html {
    let node = use_node_ref();

    let on_event = props.on_event.clone();
    use_effect_with(node.clone(), |node| {
        let listener = node.cast::<Element>().map(|element| {
            EventListener::new(&element, "action", move |event| {
                let detail = event.unchecked_ref::<CustomEvent>().detail();
                if let Ok(editor_event) = serde_wasm_bindgen::from_value(detail) {
                    on_event.emit(editor_event);
                }
            })
        });
        move || drop(listener)
    });

    use_effect_with((node.clone(), props.state.clone()), |(node, state)| {
        if let Some(element) = node.cast::<Element>()
            && let Ok(state) = serde_wasm_bindgen::to_value(state)
        {
            element.unchecked_ref::<EditorElement>().show(state);
        }
    });

    html! { <kvs-editor ref={node} /> }
}
