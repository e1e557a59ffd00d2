//! A technical term with a definition that the user can expand.

use yew::prelude::*;

/// Renders a term that reveals its meaning when clicked. Unlike a tooltip, this also works with touch and keyboard.
pub fn term(term: impl Into<Html>, meaning: &str) -> Html {
    html! { <details class="meaning"><summary>{ term.into() }</summary><small>{ meaning }</small></details> }
}
