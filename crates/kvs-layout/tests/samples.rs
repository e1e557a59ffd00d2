//! Generates texts and clusters.

use std::ops::RangeInclusive;

use fastrand::Rng;
use kvs_layout::cluster::{
    Arrangement, Button, Card, Chip, Cluster, LinkButton, Message, MessageState, Moment, NodeKind, Piece, Row,
};
use kvs_layout::{Hue, Icon, Style};

const SHORT_WORDS: [&str; 10] = [
    "ok", "milk", "Tokyo", "seat", "1234", "no", "the", "cart?", "€250", "leads",
];
const HARD_WORDS: [&str; 12] = [
    "eu-central-1",
    "savings-4711",
    "Donaudampfschifffahrtsgesellschaft",
    "WWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWW",
    "コメントを投稿しました。",
    "東京サーバー",
    "Широковещание",
    "שלום עולם",
    "नमस्ते",
    "👨‍👩‍👧",
    "e\u{301}e\u{301}\ttab\u{1}",
    "two\nlines",
];

/// Returns up to this many words. One in `hard_one_in` is long, or in another script.
pub(crate) fn text(words_max: usize, hard_one_in: usize, random: &mut Rng) -> String {
    let count = random.usize(1..=words_max);
    let word = |_| {
        let words: &[&str] = if random.usize(..hard_one_in) == 0 {
            &HARD_WORDS
        } else {
            &SHORT_WORDS
        };
        words[random.usize(..words.len())]
    };
    (0..count).map(word).collect::<Vec<_>>().join(" ")
}

/// Generates a cluster.
pub(crate) struct Sampler {
    names: Vec<String>,
    links: Vec<[usize; 2]>,
    random: Rng,
    hard_one_in: usize,
    has_controls: bool,
}

impl Sampler {
    pub(crate) fn new(seed: u64) -> Self {
        let mut random = Rng::with_seed(seed);
        Self {
            names: Vec::new(),
            links: Vec::new(),
            hard_one_in: [4, 30, 1_000][random.usize(..3)],
            has_controls: random.bool(),
            random,
        }
    }

    /// Returns a cluster of one of the shapes for which there are plans.
    pub(crate) fn small(mut self) -> (Cluster, Arrangement) {
        let mut cluster = Cluster::default();
        let entry_points = if self.random.bool() {
            self.add_group(&mut cluster, None, 1..=3)
        } else {
            self.add_shards(&mut cluster)
        };
        self.finish(&mut cluster, &entry_points);
        (cluster, Arrangement::Wires(self.links))
    }

    /// Returns a ring of peers, or some shards in ranks.
    pub(crate) fn large(mut self) -> (Cluster, Arrangement) {
        let mut cluster = Cluster::default();
        if self.random.bool() {
            let peers = self.add_group(&mut cluster, None, 4..=7);
            self.finish(&mut cluster, &peers);
            return (cluster, Arrangement::Ring(peers));
        }
        let shards = 0..self.random.usize(2..=4);
        let ranks: Vec<_> = shards
            .map(|shard| self.add_group(&mut cluster, Some(shard), 2..=3))
            .collect();
        self.finish(&mut cluster, &ranks.concat());
        (cluster, Arrangement::Ranks(ranks))
    }

    /// Adds the people and the moments.
    fn finish(&mut self, cluster: &mut Cluster, entry_points: &[usize]) {
        for _ in 0..self.random.usize(0..=3) {
            let person = self.add(cluster, NodeKind::Person);
            let mut servers = entry_points.to_vec();
            self.random.shuffle(&mut servers);
            servers.truncate([1, 1, 1, 2][self.random.usize(..4)]);
            self.links.extend(servers.into_iter().map(|server| [server, person]));
        }
        cluster.moments = (0..3).map(|_| self.moment(cluster)).collect();
    }

    fn text(&mut self, words_max: usize) -> String {
        text(words_max, self.hard_one_in, &mut self.random)
    }

    fn add(&mut self, cluster: &mut Cluster, kind: NodeKind) -> usize {
        let name = self.text(1);
        self.names.push(name);
        cluster.nodes.push(kind);
        cluster.nodes.len() - 1
    }

    /// Adds servers that all talk to each other.
    fn add_group(&mut self, cluster: &mut Cluster, group: Option<usize>, count: RangeInclusive<usize>) -> Vec<usize> {
        let mut servers: Vec<usize> = Vec::new();
        for _ in 0..self.random.usize(count) {
            let server = self.add(cluster, NodeKind::Server { tier: 1, group });
            self.links.extend(servers.iter().map(|other| [*other, server]));
            servers.push(server);
        }
        servers
    }

    /// Adds shards, maybe behind a proxy, and returns the servers that people talk to.
    fn add_shards(&mut self, cluster: &mut Cluster) -> Vec<usize> {
        let mut servers = Vec::new();
        if self.random.bool() {
            for group in 0..2 {
                servers.extend(self.add_group(cluster, Some(group), 1..=3));
            }
        } else {
            for _ in 0..self.random.usize(2..=5) {
                servers.push(self.add(cluster, NodeKind::Server { tier: 1, group: None }));
            }
        }
        if self.random.bool() {
            return servers;
        }
        let proxy = self.add(cluster, NodeKind::Server { tier: 0, group: None });
        self.links.extend(servers.iter().map(|server| [*server, proxy]));
        vec![proxy]
    }

    fn moment(&mut self, cluster: &Cluster) -> Moment {
        let mut moment = Moment {
            cards: cluster
                .nodes
                .iter()
                .enumerate()
                .map(|(node, kind)| self.card(node, *kind))
                .collect(),
            links: self.links.clone(),
            ..Moment::default()
        };
        let isolated = self.random.usize(..2 * cluster.nodes.len());
        for [one, other] in self.links.clone() {
            let is_cut = one == isolated || other == isolated || self.random.usize(..8) == 0;
            for [from, to] in [[one, other], [other, one]] {
                if is_cut || self.random.usize(..40) == 0 {
                    moment.cuts.push([from, to]);
                }
                if self.random.usize(..3) == 0 {
                    moment.messages.push(self.message(from, to));
                }
            }
            if self.has_controls && cluster.nodes[other] != NodeKind::Person {
                moment.link_buttons.push(LinkButton {
                    link: [one, other],
                    button: fault_button(Icon::Scissors, if is_cut { "Heal" } else { "Cut" }),
                });
            }
        }
        moment
    }

    fn message(&mut self, from: usize, to: usize) -> Message {
        use MessageState::{Arrived, Flying, Lost, Outdated};
        Message {
            from,
            to,
            label: self.text(2),
            hue: Hue::Hue0,
            state: [Flying, Arrived, Outdated, Lost][self.random.usize(..4)],
        }
    }

    fn card(&mut self, node: usize, kind: NodeKind) -> Card {
        let mut card = Card {
            title: vec![Piece::Words(self.names[node].clone(), Style::NAME)],
            note: (self.random.usize(..8) == 0).then(|| self.text(5)),
            ..Card::default()
        };
        if matches!(kind, NodeKind::Server { tier: 0, .. }) {
            return card;
        }
        card.slots = (0..self.random.usize(0..=2)).map(|_| vec![self.row()]).collect();
        card.status = (0..self.random.usize(0..=1)).map(|_| self.row()).collect();
        if self.has_controls && kind == NodeKind::Person {
            let button = |_| Button {
                label: self.text(3),
                ..Button::default()
            };
            card.buttons = (0..2).map(button).collect();
        } else if self.has_controls {
            card.handle = Some(fault_button(Icon::Power, "Crash"));
        }
        card
    }

    fn row(&mut self) -> Row {
        let key = Piece::Words(self.text(1), Style::BODY);
        let value = match self.random.usize(..4) {
            0 => Piece::Blank,
            1 => Piece::Chip(Chip {
                row: vec![Piece::Words(self.text(2), Style::LABEL)],
                column: Some(1),
                ..Chip::default()
            }),
            _ => Piece::Words(self.text(2), Style::VALUE),
        };
        vec![key, value]
    }
}

fn fault_button(icon: Icon, label: &str) -> Button {
    Button {
        icon: Some(icon),
        label: label.into(),
        hue: Hue::Muted,
    }
}
