//! The frame of every scene: the words, one picture, and one row of controls.
//!
//! Stories, tasks, puzzles, lattices and ordering games differ only in what they put into it. `styles/frame.css` has
//! its three layouts.

mod controls;
mod words;

use yew::prelude::*;

pub use self::controls::{Action, Controls, Progress};
pub use self::words::{ReservedSpace, Words};

/// The parts of a scene, from top to bottom.
pub struct SceneFrame<'a> {
    /// Names the kind of scene for the style sheet.
    pub class: Classes,
    pub words: Words<'a>,
    pub picture: Html,
    pub controls: Controls,
}

impl SceneFrame<'_> {
    pub fn render(self) -> Html {
        html! {
            <div class={classes!("scene-box", self.class)}>
                { self.words.render() }
                { self.picture }
                { self.controls.render() }
            </div>
        }
    }
}
