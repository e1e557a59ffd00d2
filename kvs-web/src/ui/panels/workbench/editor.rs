//! Connects the workbench to the element `<kvs-editor>` of `code/editor.js`.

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

/// All that the editor shows.
#[derive(Clone, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct EditorState {
    pub draft: Draft,
    /// The editor takes the draft only when this changes. Otherwise its own text is the same, or newer.
    pub revision: u32,
    /// The functions that are shown, unless the whole file is.
    pub functions: Vec<String>,
    pub is_whole: bool,
    /// False if all lines are the reader's.
    pub has_hole: bool,
    pub folds: Vec<(String, String)>,
    pub values: Vec<LineValues>,
    pub error: Option<Error>,
    /// The text up to a word, and the words that can follow.
    pub completions: (String, Vec<Completion>),
}

/// An action of the reader in the editor.
#[derive(Deserialize)]
pub enum EditorEvent {
    Edit(Draft),
    /// A word begins between these two parts of the file.
    Complete(String, String),
    /// Ctrl+Enter.
    Test,
    /// An edit was refused for its size.
    TooLong,
}

#[derive(PartialEq, Properties)]
pub struct EditorProps {
    pub state: EditorState,
    pub on_event: Callback<EditorEvent>,
}

#[component]
pub fn Editor(props: &EditorProps) -> Html {
    let (node, on_event) = (use_node_ref(), props.on_event.clone());
    use_effect_with(node.clone(), |node| {
        let listener = node.cast::<Element>().map(|element| {
            EventListener::new(&element, "action", move |event| {
                if let Ok(action) = serde_wasm_bindgen::from_value(event.unchecked_ref::<CustomEvent>().detail()) {
                    on_event.emit(action);
                }
            })
        });
        move || drop(listener)
    });
    use_effect_with((node.clone(), props.state.clone()), |(node, state)| {
        if let (Some(element), Ok(state)) = (node.cast::<Element>(), serde_wasm_bindgen::to_value(state)) {
            element.unchecked_ref::<EditorElement>().show(state);
        }
    });
    html! { <kvs-editor ref={node} /> }
}
