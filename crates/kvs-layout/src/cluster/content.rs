//! Everything that a picture of a cluster has to show, without any pixels. Nodes are referred to by their index.

use crate::{Hue, Icon, Style};

/// The nodes of a picture, and all moments that it has to have room for.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Cluster {
    /// The people and servers, each from left to right unless the wires suggest another order.
    pub nodes: Vec<NodeKind>,
    /// Whether the servers keep their order, whatever the wires suggest.
    pub is_ordered: bool,
    /// At least one moment.
    pub moments: Vec<Moment>,
}

/// The part that a node plays.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NodeKind {
    /// A client. People stand above the servers.
    Person,
    /// A server.
    Server {
        /// How many servers a request passes before it gets to this one, such as 1 behind a proxy.
        tier: u8,
        /// Servers of the same group, such as the replicas of a shard, stand together on a band.
        group: Option<usize>,
    },
}

/// The state of a cluster at one time.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Moment {
    /// A card for each node.
    pub cards: Vec<Card>,
    /// The pairs of nodes whose link is drawn even without a message. At most one of a pair is a person.
    pub links: Vec<[usize; 2]>,
    /// Each sender and receiver between which nothing gets through.
    pub cuts: Vec<[usize; 2]>,
    /// At most one message for each direction of a link.
    pub messages: Vec<Message>,
    /// At most one button for each link.
    pub link_buttons: Vec<LinkButton>,
    /// Short texts below the cluster, such as the entries of a legend.
    pub remarks: Vec<Row>,
}

/// The content of a node's card.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Card {
    /// The name, with its icons.
    pub title: Row,
    /// The button in the top right corner. On a narrow card, its icon stands for its label. If even that would make the
    /// title wrap, the card leaves the button to the caller.
    pub handle: Option<Button>,
    /// The parts below the title. Each keeps its place, and is as high as the most that it holds at any moment.
    pub slots: Vec<Vec<Row>>,
    /// The part at the bottom.
    pub status: Vec<Row>,
    /// The buttons below that.
    pub buttons: Vec<Button>,
    /// A remark that hangs from the card.
    pub note: Option<String>,
    /// Whether the server has crashed.
    pub is_down: bool,
}

/// Pieces that share a line if they fit.
pub type Row = Vec<Piece>;

/// A part of a [`Row`].
#[derive(Clone, Debug, PartialEq)]
pub enum Piece {
    /// A text, which wraps.
    Words(String, Style),
    /// An icon of the size of a letter.
    Icon(Icon, Hue),
    /// The place of a value that isn't there.
    Blank,
    /// The place of a clock's face, which the caller paints.
    Dial,
    /// A small box.
    Chip(Chip),
}

/// A small box in a row, such as an entry of a log or the seat of a vote.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Chip {
    /// The content. Without any, the chip is a dashed outline.
    pub row: Row,
    /// The color of the outline.
    pub hue: Hue,
    /// Whether the chip is filled.
    pub is_firm: bool,
    /// Chips of the same column are equally wide on all cards, so that logs can be compared.
    pub column: Option<u64>,
}

/// Something to press.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Button {
    /// The icon in front of the label.
    pub icon: Option<Icon>,
    /// The words on the button.
    pub label: String,
    /// The color of the button.
    pub hue: Hue,
}

/// A button on a link. It is left out if it would seem to belong to another link, too.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LinkButton {
    /// The two nodes.
    pub link: [usize; 2],
    /// Its icon and its label.
    pub button: Button,
}

/// A message on a link.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Message {
    /// The sender.
    pub from: usize,
    /// The receiver.
    pub to: usize,
    /// The words on its pill. Without any, the message is only an arrow.
    pub label: String,
    /// The color of its pill and its arrow.
    pub hue: Hue,
    /// How far it has come.
    pub state: MessageState,
}

/// How far a message has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MessageState {
    /// It is on its way.
    Flying,
    /// It has arrived.
    Arrived,
    /// It has arrived, and a card or a link that it concerns has changed since.
    Outdated,
    /// It will never arrive.
    Lost,
}

impl Cluster {
    pub(super) fn people(&self) -> Vec<usize> {
        (0..self.nodes.len()).filter(|node| self.is_person(*node)).collect()
    }

    pub(super) fn servers(&self) -> Vec<usize> {
        (0..self.nodes.len()).filter(|node| !self.is_person(*node)).collect()
    }

    pub(super) fn is_person(&self, node: usize) -> bool {
        self.nodes[node] == NodeKind::Person
    }

    /// Returns the different contents that a node's card has.
    pub(super) fn cards_of(&self, node: usize) -> Vec<&Card> {
        let mut cards: Vec<&Card> = Vec::new();
        for card in self.moments.iter().map(|moment| &moment.cards[node]) {
            if !cards.contains(&card) {
                cards.push(card);
            }
        }
        cards
    }
}

impl Card {
    pub(super) fn has_only_title(&self) -> bool {
        self.buttons.is_empty() && self.slots.iter().flatten().chain(&self.status).all(Vec::is_empty)
    }
}

impl NodeKind {
    /// Returns `None` for a person.
    pub(super) fn tier(self) -> Option<u8> {
        match self {
            Self::Person => None,
            Self::Server { tier, .. } => Some(tier),
        }
    }

    pub(super) fn group(self) -> Option<usize> {
        match self {
            Self::Person => None,
            Self::Server { group, .. } => group,
        }
    }
}

impl Moment {
    /// Whether a link is cut in both directions.
    pub(super) fn is_cut(&self, [one, other]: [usize; 2]) -> bool {
        self.cuts.contains(&[one, other]) && self.cuts.contains(&[other, one])
    }

    /// Returns the texts of the cards and the remarks.
    pub(super) fn texts(&self) -> Vec<String> {
        let mut texts: Vec<String> = self.remarks.iter().flat_map(|row| texts_of(row)).collect();
        for card in &self.cards {
            let rows = card.slots.iter().flatten().chain(&card.status);
            texts.extend(rows.chain([&card.title]).flat_map(|row| texts_of(row)));
            texts.extend(card.buttons.iter().map(|button| button.label.clone()));
            texts.extend(card.note.clone());
        }
        texts
    }
}

fn texts_of(row: &[Piece]) -> Vec<String> {
    let texts = row.iter().flat_map(|piece| match piece {
        Piece::Words(words, _) => vec![words.clone()],
        Piece::Chip(chip) => texts_of(&chip.row),
        Piece::Icon(..) | Piece::Blank | Piece::Dial => Vec::new(),
    });
    texts.collect()
}

/// Whether two pairs have the same nodes, in any order.
pub(super) fn is_same_link([one, other]: [usize; 2], link: [usize; 2]) -> bool {
    link == [one, other] || link == [other, one]
}

/// Returns the other ends of a node's links.
pub(super) fn neighbors(node: usize, links: &[[usize; 2]]) -> Vec<usize> {
    let own = links.iter().filter(|link| link.contains(&node));
    own.flatten().copied().filter(|other| *other != node).collect()
}
