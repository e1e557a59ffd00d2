//! A banner for an error or a warning, which the user can dismiss.

use yew::prelude::*;

/// Renders the banner. Its container exists even without a message, so that screen readers announce a new message.
pub fn notice(message: Option<&AttrValue>, on_dismiss: Callback<()>) -> Html {
    html! {
        <div class="notice-place" role="alert">
            if let Some(message) = message {
                <div class="notice" data-testid="notice">
                    <span>{ message.clone() }</span>
                    <button class="quiet" onclick={move |_| on_dismiss.emit(())}>{ "Dismiss" }</button>
                </div>
            }
        </div>
    }
}
