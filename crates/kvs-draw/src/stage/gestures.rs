//! Turns what a pointer or the keyboard does on the stage into what the reader wants.
//!
//! | gesture | meaning |
//! |---|---|
//! | a line or a loop | a wall |
//! | a short slash across one link | a cut of that link |
//! | a person, dragged to a server | the person uses that server |
//! | a server, dragged to another node | the menu of their link |
//! | the hand of a clock, dragged | the clock is set |
//! | a click | see [`StagePart`] |
//!
//! One function decides what a drag means, both for its preview and on its release, so the two can't disagree.

use kvs_layout::{Block, Icon, PanelKind};
use kvs_process::process::NodeId;
use kvs_process::store::{ClusterConfig, Role};
use kvs_sim::{Input, Links};

use super::clock::Clock;
use super::cluster::Stage;
use super::cuts::Cuts;
use super::labels::{WIDTH_MAX, area_of};
use super::layout::Layout;
use super::links;
use super::part::{Intent, StagePart};
use super::shapes::{path, polyline};
use super::style::Class;
use super::walls::{Region, Sketch, Stroke, nodes_in, partition, regions_of_wall};
use crate::Selection;
use crate::colors::MUTED_HUE;
use crate::geometry::{Point, point};
use crate::markup::Element;
use crate::sheet::paint_item;

/// A pressed pointer that moves farther than this is dragging, not clicking.
const DRAG_LENGTH_MIN: f64 = 12.0;
/// A shorter line is probably a slip of the hand, so it makes no wall.
const WALL_LENGTH_MIN: f64 = 40.0;
/// A longer line is a wall, even if it crosses only one link.
const SLASH_LENGTH_MAX: f64 = 90.0;
/// How far from a node something may be dropped.
const DROP_MARGIN: f64 = 14.0;
/// A preview names at most this many nodes, and counts them otherwise.
const NAMED_MAX: usize = 3;
/// The words of a preview go above the pointer, where a finger doesn't cover them.
const WORDS_OFFSET: Point = point(0.0, -40.0);
/// The size of the icon of a person who is being dragged.
const PERSON_SIDE: f64 = 36.0;

/// The gesture in progress, and the shapes of the walls that the reader has drawn. Positions are in pixels.
#[derive(Clone, Debug, Default)]
pub struct Gestures {
    drag: Option<Drag>,
    /// The nodes that the reader has picked for one side of a wall, while she is picking.
    picked: Option<Vec<NodeId>>,
    sketches: Vec<Sketch>,
}

impl Gestures {
    /// Begins a gesture on a part of the stage.
    pub fn press(&mut self, stage: &Stage<'_>, part: StagePart, at: Point) {
        let stroke = Stroke::new(at * stage.layout.zoom.recip());
        self.drag = Some(Drag { part, stroke });
    }

    /// Continues the gesture. Only a clock's hand has an effect before its release.
    pub fn move_to(&mut self, stage: &Stage<'_>, at: Point) -> Option<Intent> {
        let at = at * stage.layout.zoom.recip();
        let drag = self.drag.as_mut()?;
        drag.stroke.extend_to(at);
        // A reader who has asked to draw a wall doesn't mean to move the person on whom she begins.
        if self.picked.is_some() && drag.has_moved() {
            drag.part = StagePart::Ground;
        }

        let StagePart::Clock(node) = drag.part else { return None };
        let offset_us = Clock::on(stage, node)?.offset_us_toward(at);
        let is_new = drag.has_moved() && offset_us != stage.view.world.clock_offset_us(node);
        is_new.then(|| Intent::Apply(vec![Input::Clock { node, offset_us }]))
    }

    /// Returns the part under a pointer that is pressed, but hasn't moved. Its release will be a click on that part.
    pub fn pressed_part(&self) -> Option<StagePart> {
        self.drag
            .as_ref()
            .filter(|drag| !drag.has_moved())
            .map(|drag| drag.part)
    }

    /// Ends the gesture. If it was a click, the caller passes that on to [`click`](Self::click).
    pub fn release(&mut self, stage: &Stage<'_>) -> Option<Intent> {
        let preview = self.drag.take()?.preview(stage);
        if let Some(sketch) = preview.sketch {
            self.sketches.retain(|earlier| earlier.cut != sketch.cut);
            self.sketches.push(sketch);
        }
        if matches!(preview.intent, Some(Intent::Apply(_))) {
            self.picked = None;
        }
        preview.intent
    }

    /// Abandons the gesture, and the nodes that were picked.
    pub fn cancel(&mut self) {
        self.drag = None;
        self.picked = None;
    }

    /// Handles a click or the Enter key on a part.
    pub fn click(&mut self, stage: &Stage<'_>, part: StagePart) -> Option<Intent> {
        if let Some(picked) = &mut self.picked
            && let StagePart::Node(node) | StagePart::Power(node) = part
        {
            if picked.contains(&node) {
                picked.retain(|other| *other != node);
            } else {
                picked.push(node);
            }
            return None;
        }
        part.intent(stage.view.player, stage.view.options)
    }

    /// Lets clicks pick the nodes on one side of a wall, which needs neither a pointer nor room to draw.
    pub fn start_picking(&mut self) {
        self.picked = Some(Vec::new());
    }

    /// Returns the nodes that have been picked, or `None` if the reader isn't picking.
    pub fn picked(&self) -> Option<&[NodeId]> {
        self.picked.as_deref()
    }

    /// Stops picking, and cuts off the picked nodes, if there are any.
    pub fn finish_picking(&mut self, stage: &Stage<'_>) -> Option<Intent> {
        let cut = partition(&stage.view, &self.picked.take()?)?;
        Some(Intent::Apply(vec![Input::Cut(cut)]))
    }

    /// Returns the inputs that the gesture in progress would apply if the reader finished it now.
    pub fn pending_inputs(&self, stage: &Stage<'_>) -> Option<Vec<Input>> {
        match (self.preview(stage).intent, &self.picked) {
            (Some(Intent::Apply(inputs)), _) => Some(inputs),
            (_, Some(picked)) => Some(vec![Input::Cut(partition(&stage.view, picked)?)]),
            _ => None,
        }
    }

    /// Whether the reader is in the middle of a gesture.
    pub fn is_active(&self) -> bool {
        self.drag.is_some() || self.picked.is_some()
    }

    pub(super) fn sketches(&self) -> &[Sketch] {
        &self.sketches
    }

    pub(super) fn preview(&self, stage: &Stage<'_>) -> Preview {
        match &self.drag {
            Some(drag) if drag.has_moved() => drag.preview(stage),
            _ => Preview {
                nodes: self.picked.clone().unwrap_or_default(),
                ..Preview::default()
            },
        }
    }
}

/// A pointer that is down.
#[derive(Clone, Debug)]
struct Drag {
    /// The part on which the pointer went down.
    part: StagePart,
    stroke: Stroke,
}

impl Drag {
    fn has_moved(&self) -> bool {
        self.stroke.length() > DRAG_LENGTH_MIN
    }

    fn preview(&self, stage: &Stage<'_>) -> Preview {
        let mut preview = Preview {
            pointer: self.stroke.end(),
            ..Preview::default()
        };
        match self.part {
            _ if !self.has_moved() => {}
            StagePart::Clock(_) => {}
            StagePart::Node(person) if stage.view.people.contains(&person) => {
                self.move_person(stage, person, &mut preview);
            }
            StagePart::Node(server) if let Some(other) = self.target(stage).filter(|other| *other != server) => {
                preview.shapes.push(path(Class::Way, &polyline(self.stroke.points())));
                preview.nodes = vec![server, other];
                preview.words = format!("The link between {}", stage.view.list(&preview.nodes));
                preview.intent = Some(Intent::OpenMenu(Selection::Link(server.min(other), server.max(other))));
            }
            _ => self.cut(stage, &mut preview),
        }
        preview
    }

    /// Returns the node under the pointer, or else one that is close to it.
    fn target(&self, stage: &Stage<'_>) -> Option<NodeId> {
        let within = |margin: f64| {
            let is_hit = |node: &NodeId| {
                stage
                    .layout
                    .area_of(*node)
                    .is_some_and(|area| area.shrunk(-margin).contains(self.stroke.end()))
            };
            stage.view.nodes().into_iter().find(is_hit)
        };
        within(0.0).or_else(|| within(DROP_MARGIN))
    }

    fn move_person(&self, stage: &Stage<'_>, client: NodeId, preview: &mut Preview) {
        let view = &stage.view;
        let name = view.name(client);
        let icon = Block::icon(Icon::Person, view.hue_of(client), PERSON_SIDE).around(self.stroke.end().into());
        preview.shapes.extend(icon.iter().map(paint_item));

        let seat = stage.layout.area_of(client);
        let is_at_seat = seat.is_some_and(|seat| seat.shrunk(-DROP_MARGIN).contains(self.stroke.end()));
        match self.target(stage) {
            _ if view.options.servers_of(client).next().is_some() => {
                preview.refuse(format!("{name} can't move in this scene."));
            }
            _ if is_at_seat && view.player.sim().connection_of(client).is_some() => {
                preview.words = format!("{name} goes back");
                preview.intent = Some(Intent::Apply(vec![Input::Connect { client, server: None }]));
            }
            Some(server) if takes_requests(view.config, server) => {
                preview.show_move(stage, client, server);
                preview.intent = Some(Intent::Apply(Cuts::new(view.player).move_client(client, server)));
            }
            Some(node) if node != client => {
                preview.refuse(format!("{} takes no requests from clients.", view.name(node)));
            }
            _ => preview.refuse(format!("Drop {name} on a server.")),
        }
    }

    fn cut(&self, stage: &Stage<'_>, preview: &mut Preview) {
        let Stage { view, layout, .. } = stage;
        preview.shapes.push(path(Class::Bar, &polyline(self.stroke.points())));
        if let Some((one, other)) = self.slashed_link(stage) {
            preview.words = format!("Cuts the link between {}", view.list(&[one, other]));
            preview.intent = Some(Intent::Apply(vec![Input::Cut(Links::pair(one, other))]));
            return;
        }
        if self.stroke.length() < WALL_LENGTH_MIN {
            return;
        }

        let region = self.stroke.region(layout.whole(), &layout.areas_of(&view.nodes()));
        let Some(sketch) = Sketch::new(stage, region) else {
            return preview.refuse("A wall needs someone on each side.".into());
        };
        preview.show_wall(stage, std::slice::from_ref(&sketch.region));
        preview.intent = Some(Intent::Apply(vec![Input::Cut(sketch.cut.clone())]));
        preview.sketch = Some(sketch);
    }

    /// Returns the link that the stroke crosses, if the stroke is short and crosses no other.
    fn slashed_link(&self, stage: &Stage<'_>) -> Option<(NodeId, NodeId)> {
        if self.stroke.length() > SLASH_LENGTH_MAX {
            return None;
        }
        let mut crossed = links::shown(&stage.layout, &stage.moment);
        crossed.retain(|(one, other)| {
            stage
                .layout
                .route(*one, *other)
                .is_some_and(|route| self.stroke.crosses(&route))
        });
        (crossed.len() == 1).then(|| crossed[0])
    }
}

/// Whether a client can be moved to this node.
pub fn takes_requests(config: &ClusterConfig, node: NodeId) -> bool {
    // A client may go around the proxy of the shards, but not around that of Paxos.
    let is_behind_proxy = matches!(config.role(node), Role::Server | Role::Replica) && !config.has_role(Role::Acceptor);
    is_behind_proxy || config.entry_points().any(|entry| entry == node)
}

/// The effect that a drag would have if the reader released it now.
#[derive(Default)]
pub(super) struct Preview {
    intent: Option<Intent>,
    sketch: Option<Sketch>,
    /// The nodes to highlight.
    nodes: Vec<NodeId>,
    shapes: Vec<Element>,
    words: String,
    pointer: Point,
}

impl Preview {
    /// Shows the effect of the inputs that a gesture on another stage would bring about on this one.
    pub(super) fn mirroring(stage: &Stage<'_>, inputs: &[Input]) -> Self {
        let mut preview = Self::default();
        match inputs {
            [] => preview.words = "No effect here".into(),
            [Input::Connect { client, server }, ..] => match server {
                Some(server) => preview.show_move(stage, *client, *server),
                None => preview.nodes = vec![*client],
            },
            [.., Input::Cut(cut)] => match regions_of_wall(stage, cut) {
                Some(regions) => preview.show_wall(stage, &regions),
                None => preview.nodes = cut.directions().into_iter().map(|(from, _)| from).collect(),
            },
            _ => {}
        }

        let first_area = preview.nodes.first().and_then(|node| stage.layout.area_of(*node));
        preview.pointer = first_area.unwrap_or(stage.layout.whole()).middle();
        preview
    }

    fn show_wall(&mut self, stage: &Stage<'_>, regions: &[Region]) {
        for region in regions {
            self.shapes.push(region.draw(Class::Wall));
            self.nodes.extend(nodes_in(stage, region));
        }
        self.words = match self.nodes.len() {
            ..=NAMED_MAX => format!("Cuts off {}", stage.view.list(&self.nodes)),
            count => format!("Cuts off {count} nodes"),
        };
    }

    fn show_move(&mut self, stage: &Stage<'_>, client: NodeId, server: NodeId) {
        self.nodes = vec![server];
        self.words = format!("{} moves to {}", stage.view.name(client), stage.view.name(server));
    }

    fn refuse(&mut self, reason: String) {
        self.words.clone_from(&reason);
        self.intent = Some(Intent::Impossible(reason));
    }

    pub(super) fn nodes(&self) -> &[NodeId] {
        &self.nodes
    }

    /// Draws the shapes and the words. They are gone in a moment, so they may cover anything.
    pub(super) fn draw(&self, layout: &Layout) -> Vec<Element> {
        let mut elements = self.shapes.clone();
        if !self.words.is_empty() {
            let words = layout
                .places
                .pill(&self.words, PanelKind::FlyingPill, MUTED_HUE, WIDTH_MAX);
            let wanted = area_of(&words, self.pointer + WORDS_OFFSET);
            let middle = layout
                .whole()
                .keep_inside(wanted.middle(), wanted.width(), wanted.height());
            elements.extend(words.around(middle.into()).iter().map(paint_item));
        }
        elements
    }
}
