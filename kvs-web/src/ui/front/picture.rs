//! A small picture of a store: a still image until the user points at it, then a run.

use web_sys::Element;
use yew::prelude::*;

use super::moments::moment;
use crate::model::command::{Command, Speed};
use crate::model::picture::layout::Layout;
use crate::model::picture::scene::{SceneState, scene};
use crate::model::player::Player;
use crate::ui::frame::FrameLoop;
use crate::ui::painter::Painter;

/// Width and height of the picture's layout. It is scaled down to fit the card.
pub const SIZE: (f64, f64) = (620.0, 380.0);

#[derive(Properties, PartialEq)]
pub struct PictureProps {
    /// The store's name.
    pub name: &'static str,
    /// Whether the run plays.
    pub moves: bool,
    /// Whether the user prefers reduced motion.
    pub is_still: bool,
    /// The still picture as SVG. It comes from the program itself, so it is safe to insert as HTML.
    pub still: &'static str,
}

/// The picture of a store. The painter owns the contents of its element.
#[derive(Default)]
pub struct CardPicture {
    /// The run and its layout. None until the user first points at the picture.
    living: Option<(Player, Layout)>,
    canvas: NodeRef,
    painter: Option<Painter>,
    frames: FrameLoop,
}

/// An animation frame, at the page's time in milliseconds.
pub struct Frame(f64);

impl Component for CardPicture {
    type Message = Frame;
    type Properties = PictureProps;

    fn create(_ctx: &Context<Self>) -> Self {
        Self::default()
    }

    fn changed(&mut self, ctx: &Context<Self>, _old: &PictureProps) -> bool {
        self.follow(ctx);
        false
    }

    fn update(&mut self, ctx: &Context<Self>, Frame(now_ms): Frame) -> bool {
        let elapsed_ms = self.frames.arrived(now_ms);
        if let Some((player, _)) = &mut self.living {
            let _changes = player.advance(elapsed_ms);
        }
        self.paint(ctx);
        self.follow(ctx);
        false
    }

    fn view(&self, _ctx: &Context<Self>) -> Html {
        // Inert: nodes and links can be clicked on the store's own page, not here.
        html! { <div class="picture" ref={self.canvas.clone()} inert={true} aria-hidden="true"></div> }
    }

    fn rendered(&mut self, ctx: &Context<Self>, first_render: bool) {
        if first_render && let Some(canvas) = self.canvas.cast::<Element>() {
            canvas.set_inner_html(ctx.props().still);
        }
    }
}

impl CardPicture {
    /// Replaces the still picture with a run that starts at the same moment.
    fn wake(&mut self, ctx: &Context<Self>) {
        let (Some(canvas), Some(player)) = (self.canvas.cast::<Element>(), moment(ctx.props().name)) else { return };
        let layout = Layout::new(player.architecture(), SIZE.0, SIZE.1);
        self.living = Some((player, layout));
        canvas.set_inner_html("");
        self.painter = Some(Painter::new(canvas));
        self.paint(ctx);
    }

    /// Plays the run while the user points at the picture, and pauses it otherwise.
    fn follow(&mut self, ctx: &Context<Self>) {
        let moves = ctx.props().moves && !ctx.props().is_still;
        if moves && self.living.is_none() {
            self.wake(ctx);
        }
        if let Some((player, _)) = &mut self.living {
            let command = if moves { Command::Play } else { Command::Pause };
            let _changes = player.apply(Command::SetSpeed(Speed::default())).and_then(|_changes| player.apply(command));
        }
        if moves && self.living.is_some() {
            self.frames.request(ctx.link().callback(Frame));
        } else {
            self.frames.stop();
        }
    }

    fn paint(&mut self, ctx: &Context<Self>) {
        let (Some((player, layout)), Some(painter)) = (&self.living, &mut self.painter) else { return };
        // If the painter fails, the card still has its text.
        let _refused =
            painter.paint(scene(player, layout, SceneState { still: ctx.props().is_still, ..SceneState::default() }));
    }
}
