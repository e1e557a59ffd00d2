//! Measures the cards of a cluster, each with the type scale that suits its width.

use std::cell::RefCell;
use std::collections::BTreeMap;

use super::card::{CardShape, ROOMY_TYPE_WIDTH_MIN, padding_for};
use super::content::Cluster;
use super::pieces::Typesetter;
use crate::TypeScale;

/// The typesetter of a picture, and the one for its narrow cards.
#[derive(Clone, Debug)]
pub(super) struct Typesetters {
    pub(super) usual: Typesetter,
    compact: Typesetter,
    /// The shapes by their node and the bits of their width. Many arrangements try the same.
    measured: RefCell<BTreeMap<(usize, u64), CardShape>>,
}

impl Typesetters {
    pub(super) fn new(cluster: &Cluster, scale: TypeScale) -> Self {
        let usual = Typesetter::new(cluster, scale);
        Self {
            compact: if scale.is_roomy() {
                Typesetter::new(cluster, scale.compact())
            } else {
                usual.clone()
            },
            usual,
            measured: RefCell::default(),
        }
    }

    pub(super) fn without_memory(&self) -> Self {
        Self {
            usual: self.usual.clone(),
            compact: self.compact.clone(),
            measured: RefCell::default(),
        }
    }

    pub(super) fn for_card(&self, width: f64) -> &Typesetter {
        if width < ROOMY_TYPE_WIDTH_MIN {
            &self.compact
        } else {
            &self.usual
        }
    }

    pub(super) fn measure(&self, cluster: &Cluster, node: usize, width: f64) -> CardShape {
        let top = padding_for(self.usual.scale).y;
        let measure = || CardShape::new(node, &cluster.cards_of(node), width, top, self.for_card(width));
        let mut measured = self.measured.borrow_mut();
        measured.entry((node, width.to_bits())).or_insert_with(measure).clone()
    }

    /// Returns the least width at which no word of a card breaks. A narrow card has smaller type.
    pub(super) fn least_width(&self, cluster: &Cluster, node: usize) -> f64 {
        let usual = self.measure(cluster, node, f64::INFINITY).least_width;
        if !self.usual.scale.is_roomy() || usual >= ROOMY_TYPE_WIDTH_MIN {
            return usual;
        }
        self.measure(cluster, node, ROOMY_TYPE_WIDTH_MIN - 1.0).least_width
    }
}
