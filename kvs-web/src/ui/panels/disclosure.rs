//! A collapsible section that renders its contents lazily.

use yew::prelude::*;

#[derive(Properties, PartialEq)]
pub struct DisclosureProps {
    pub summary: &'static str,
    pub children: Html,
}

/// A collapsed section. Its children are created when the user first opens it.
#[component]
pub fn Disclosure(props: &DisclosureProps) -> Html {
    let was_opened = use_state(|| false);
    let ontoggle = {
        let was_opened = was_opened.clone();
        move |_: Event| was_opened.set(true)
    };
    html! {
        <details class="more" {ontoggle}>
            <summary>{ props.summary }</summary>
            if *was_opened { { props.children.clone() } }
        </details>
    }
}
