//! A lattice has the same values as text and compiled.

use kvs_book::lattices::{LISTINGS, amount, cart, checkout, likes, register, removal, score};
use kvs_interpreter::{Lattice, LatticeOp};
use kvs_zoo::backend::Gossip;
use kvs_zoo::lattice::{DomPair, ReplicaId, SetUnion};
use kvs_zoo::prelude::*;

use super::Page;
use crate::effort::effort;

#[test]
fn the_run_of_the_chapter_parts_the_interpreted_dom_pair_as_it_does_the_compiled_one() {
    let write = |node, count, text: &'static str| {
        let mut clock = VectorClock::default();
        clock.raise(ReplicaId { node: NodeId(node), ..ReplicaId::default() }, count);
        DomPair { clock, value: SetUnion([text].into()) }
    };
    let mut berlin = write(0, 2, "eggs");
    let mut tokyo = write(1, 1, "milk");
    let lima = write(1, 1, "milk");
    assert!(tokyo.merge(&write(0, 1, "tea")));
    assert!(tokyo.merge(&berlin));
    assert!(berlin.merge(&lima));
    let [berlin, tokyo] = [berlin, tokyo].map(|pair| pair.value.0.into_iter().collect::<Vec<_>>().join(" and "));

    let mut page = Page::open("calm/dom_pair");
    page.press(&[(0, "put tea"), (1, "put milk"), (1, "→ Lima"), (0, "→ Tokyo"), (0, "put eggs"), (0, "→ Tokyo")]);
    let view = page.press(&[(2, "→ Berlin")]);
    assert!(view.is_won);
    assert!(view.svg.contains(&format!("Berlin has {berlin}. Tokyo has {tokyo}.")));
    assert!(page.press(&[(0, "⇄ Tokyo")]).svg.contains("Berlin has eggs and milk and tea."), "the tea is back");
    assert_eq!(page.failed(), Some("associative"));
}

/// Makes the same updates and merges with a compiled value and with its text, and searches it on the real gossip.
fn check_file<V: Crdt>(file: &str, updates: &[(String, V::Update)], label: fn(&V) -> String) {
    let listing = *LISTINGS.iter().find(|listing| listing.path.ends_with(file)).unwrap();
    let text = Lattice::new(listing, listing.text, &[], Vec::new()).unwrap();
    let mut replicas = [(); 3].map(|()| (V::default(), text.bottom().unwrap()));
    let (context, seen, clocks, wall_clock) = Default::default();
    for step in 0..200_usize {
        // Squares modulo different primes give a fixed but irregular order.
        let replica = step * step % 7 % 3;
        let other = step * step % 11 % 3;
        let update = step * step % 13 % updates.len();

        let (theirs, their_state) = replicas[other].clone();
        let (value, state) = &mut replicas[replica];
        let operation = if replica == other {
            let id = ReplicaId { node: NodeId(replica.try_into().unwrap()), ..ReplicaId::default() };
            let at =
                Replica { id, wall_clock, context: &context, request: None, seen: &seen, retained_by: None, clocks };
            value.update(&updates[update].1, at);
            LatticeOp::Update { state: &*state, update, replica: id }
        } else {
            value.merge(&theirs);
            LatticeOp::Merge(&*state, &their_state)
        };
        *state = text.apply(operation).unwrap().0;
        assert_eq!(text.label(state).unwrap(), label(value), "{file}, step {step}");
    }

    let store = KVSServer::<V, _, _>::new(Gossip::default(), Sticky);
    hunt(&store).runs(effort(5, 200)).check(Guarantee::Convergence).unwrap();
}

#[test]
fn each_file_means_the_same_as_text_and_converges_on_the_real_gossip() {
    check_file("amount.rs", &amount::Amount::updates(), amount::Amount::label);
    check_file("cart.rs", &cart::Cart::updates(), cart::Cart::label);
    check_file("checkout.rs", &checkout::Order::updates(), checkout::Order::label);
    check_file("likes.rs", &likes::Likes::updates(), likes::Likes::label);
    check_file("register.rs", &register::Stored::updates(), register::Stored::label);
    check_file("removal.rs", &removal::Milk::updates(), removal::Milk::label);
    check_file("score.rs", &score::Score::updates(), score::Score::label);
}
