use yew::platform::spawn_local;
use yew::prelude::*;

use crate::model::texts;
use crate::ui::fetch::{self, LazyElement};

#[derive(Properties, PartialEq)]
pub struct WithTextsProps {
    pub children: Html,
}

/// Shows its content once the [texts](crate::model::texts) are loaded. Until then says that they are being loaded, or
/// why that failed.
#[component]
pub fn WithTexts(props: &WithTextsProps) -> Html {
    html! {
        <Loaded is_waiting={!texts::are_here()} words="Loading the texts …">
            { props.children.clone() }
        </Loaded>
    }
}

#[derive(Properties, PartialEq)]
pub struct WithElementProps {
    pub element: LazyElement,
    pub children: Html,
}

/// Shows its content once a custom element is defined.
#[component]
pub fn WithElement(props: &WithElementProps) -> Html {
    html! {
        <Loaded is_waiting={!fetch::is_defined(props.element)} words="Loading the code …" element={props.element}>
            { props.children.clone() }
        </Loaded>
    }
}

#[derive(Properties, PartialEq)]
struct LoadedProps {
    is_waiting: bool,
    /// Says what is being loaded.
    words: &'static str,
    /// None for the texts.
    #[prop_or_default]
    element: Option<LazyElement>,
    children: Html,
}

#[component]
fn Loaded(props: &LoadedProps) -> Html {
    let attempt = use_state(|| 0_u32);
    let trouble = use_state(|| None::<&'static str>);
    let is_ready = use_state(|| false);
    {
        let (trouble, is_ready, element) = (trouble.clone(), is_ready.clone(), props.element);
        use_effect_with((props.is_waiting, *attempt), move |(is_waiting, _)| {
            if *is_waiting {
                spawn_local(async move {
                    let loaded = match element {
                        Some(element) => fetch::define(element).await,
                        None => fetch::texts().await,
                    };
                    match loaded {
                        Ok(()) => is_ready.set(true),
                        Err(why) => trouble.set(Some(why)),
                    }
                });
            }
        });
    }
    if !props.is_waiting || *is_ready {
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
        <div class="page" role="status" data-testid="texts">{ match *trouble {
            None => html! { <p class="hint">{ props.words }</p> },
            Some(why) => html! {
                <div class="notice"><span>{ why }</span><button onclick={again}>{ "Try again" }</button></div>
            },
        } }</div>
    }
}
