use std::future::Future;
use std::pin::Pin;

use yew::platform::spawn_local;
use yew::prelude::*;

use crate::model::texts;
use crate::ui::fetch;

#[derive(Properties, PartialEq)]
pub struct WithTextsProps {
    pub children: Html,
}

/// Shows its content once the [texts](crate::model::texts) are loaded. Until then says that they are being loaded, or
/// why that failed.
#[component]
pub fn WithTexts(props: &WithTextsProps) -> Html {
    html! {
        <Loaded is_waiting={!texts::are_here()} words="Loading the texts …" load={load_texts as TextsState}>
            { props.children.clone() }
        </Loaded>
    }
}

/// Shows its content once the element `<kvs-code>` is defined.
#[component]
pub fn WithCode(props: &WithTextsProps) -> Html {
    html! {
        <Loaded is_waiting={!fetch::has_code()} words="Loading the code …" load={load_code as TextsState}>
            { props.children.clone() }
        </Loaded>
    }
}

type Loading = Pin<Box<dyn Future<Output = Result<(), &'static str>>>>;
type TextsState = fn() -> Loading;

fn load_texts() -> Loading {
    Box::pin(fetch::texts())
}

fn load_code() -> Loading {
    Box::pin(fetch::code())
}

#[derive(Properties)]
struct LoadedProps {
    is_waiting: bool,
    /// Says what is being loaded.
    words: &'static str,
    load: TextsState,
    children: Html,
}

impl PartialEq for LoadedProps {
    fn eq(&self, other: &Self) -> bool {
        // Leaves out `load`, which never changes while the component exists.
        (self.is_waiting, self.words, &self.children) == (other.is_waiting, other.words, &other.children)
    }
}

#[component]
fn Loaded(props: &LoadedProps) -> Html {
    let attempt = use_state(|| 0_u32);
    let trouble = use_state(|| None::<&'static str>);
    let is_ready = use_state(|| false);
    {
        let (trouble, is_ready, load) = (trouble.clone(), is_ready.clone(), props.load);
        use_effect_with((props.is_waiting, *attempt), move |(is_waiting, _)| {
            if *is_waiting {
                spawn_local(async move {
                    match load().await {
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
