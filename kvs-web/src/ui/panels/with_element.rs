//! A wrapper for custom elements whose scripts are loaded on demand, such as the code listing.

use yew::platform::spawn_local;
use yew::prelude::*;

use crate::ui::fetch::{self, LazyElement};

#[derive(Properties, PartialEq)]
pub struct WithElementProps {
    pub element: LazyElement,
    pub children: Html,
}

/// Shows its children once the custom element is defined. Until then, shows a loading message, or an error with a
/// button to try again.
#[component]
pub fn WithElement(props: &WithElementProps) -> Html {
    // Incrementing this counter runs the effect below again.
    let attempt = use_state(|| 0_u32);
    let load_error = use_state(|| None::<fetch::ScriptError>);
    let render_again = use_force_update();
    let is_defined = fetch::is_defined(props.element);
    {
        let load_error = load_error.clone();
        use_effect_with((props.element, *attempt), move |&(element, _)| {
            if !is_defined {
                spawn_local(async move {
                    match fetch::define(element).await {
                        Ok(()) => render_again.force_update(),
                        Err(error) => load_error.set(Some(error)),
                    }
                });
            }
        });
    }
    if is_defined {
        return props.children.clone();
    }

    let retry = {
        let load_error = load_error.clone();
        move |_: MouseEvent| {
            load_error.set(None);
            attempt.set(*attempt + 1);
        }
    };
    html! {
        <div class="page" role="status">
            if let Some(error) = *load_error {
                <div class="notice">
                    <span>{ error.to_string() }</span>
                    <button onclick={retry}>{ "Try again" }</button>
                </div>
            } else {
                <p class="hint">{ "Loading the code…" }</p>
            }
        </div>
    }
}
