use yew::platform::spawn_local;
use yew::prelude::*;

use crate::ui::fetch::{self, LazyElement};

#[derive(Properties, PartialEq)]
pub struct WithElementProps {
    pub element: LazyElement,
    pub children: Html,
}

/// Shows its content once a custom element is defined. Until then, says that its script is being loaded, or why that
/// failed.
#[component]
pub fn WithElement(props: &WithElementProps) -> Html {
    let attempt = use_state(|| 0_u32);
    let trouble = use_state(|| None::<fetch::ScriptError>);
    let render_again = use_force_update();
    let is_defined = fetch::is_defined(props.element);
    {
        let trouble = trouble.clone();
        use_effect_with((props.element, *attempt), move |&(element, _)| {
            if !is_defined {
                spawn_local(async move {
                    match fetch::define(element).await {
                        Ok(()) => render_again.force_update(),
                        Err(error) => trouble.set(Some(error)),
                    }
                });
            }
        });
    }
    if is_defined {
        return props.children.clone();
    }
    let again = {
        let trouble = trouble.clone();
        move |_: MouseEvent| {
            trouble.set(None);
            attempt.set(*attempt + 1);
        }
    };
    html! {
        <div class="page" role="status">{ match *trouble {
            None => html! { <p class="hint">{ "Loading the code…" }</p> },
            Some(why) => html! {
                <div class="notice">
                    <span>{ why.to_string() }</span>
                    <button onclick={again}>{ "Try again" }</button>
                </div>
            },
        } }</div>
    }
}
