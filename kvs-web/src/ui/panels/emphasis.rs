//! Renders texts with their emphasis.

use kvs_draw::colors::hue;
use yew::prelude::*;

use crate::model::emphasis::{InlineStyle, spans};

/// Renders a text with its emphasis.
pub fn with_terms(text: &str) -> Html {
    with_people(text, &[])
}

/// Renders a text with its emphasis, and the names of these clients in their colors.
pub fn with_people(text: &str, clients: &[String]) -> Html {
    let mut parts = Vec::new();
    for (emphasis, text) in spans(text) {
        match emphasis {
            InlineStyle::None => add_plain(text, clients, &mut parts),
            InlineStyle::Term => parts.push(html! { <b class="term">{ with_terms(text) }</b> }),
            InlineStyle::Name => parts.push(html! { <i>{ text }</i> }),
            InlineStyle::Code => parts.push(html! { <code>{ text }</code> }),
        }
    }
    parts.into_iter().collect()
}

fn add_plain(text: &str, clients: &[String], parts: &mut Vec<Html>) {
    let (mut start, mut done) = (0, 0);
    for piece in text.split_inclusive(|character: char| !character.is_alphanumeric()) {
        let word = piece.trim_end_matches(|character: char| !character.is_alphanumeric());
        if let Some(index) = clients.iter().position(|name| name == word) {
            parts.push(text[done..start].into());
            parts.push(html! { <b class={format!("f-{}", hue(index as u64))}>{ word }</b> });
            done = start + word.len();
        }
        start += piece.len();
    }
    parts.push(text[done..].into());
}
