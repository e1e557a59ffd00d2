//! The book's lattices, which the page only interprets, also work as compiled code.

use kvs_book::lattices::{LISTINGS, amount, cart, checkout, likes, register, removal, score};
use kvs_interpreter::{Lattice, LatticeOp};
use kvs_zoo::backend::Gossip;
use kvs_zoo::lattice::ReplicaId;
use kvs_zoo::prelude::*;

use crate::effort::effort;

/// Makes the same updates and merges on three compiled replicas and three interpreted ones, and compares their labels.
#[track_caller]
fn assert_interpreter_agrees<V: Crdt>(file: &str, updates: &[(String, V::Update)], label: fn(&V) -> String) {
    let listing = *LISTINGS.iter().find(|listing| listing.path.ends_with(file)).unwrap();
    let interpreter = Lattice::new(listing, listing.text, &[], Vec::new()).unwrap();
    let mut replicas = [(); 3].map(|()| (V::default(), interpreter.bottom().unwrap()));
    let (context, seen, clocks, wall_clock) = Default::default();

    for step in 0..200_usize {
        // Squares modulo different primes give a fixed but irregular order.
        let replica = step * step % 7 % 3;
        let other = step * step % 11 % 3;
        let update = step * step % 13 % updates.len();

        let (their_compiled, their_interpreted) = replicas[other].clone();
        let (compiled, interpreted) = &mut replicas[replica];
        let operation = if replica == other {
            let id = ReplicaId { node: NodeId(replica.try_into().unwrap()), ..ReplicaId::default() };
            let at =
                Replica { id, wall_clock, context: &context, request: None, seen: &seen, retained_by: None, clocks };
            let (_, change) = &updates[update];
            compiled.update(change, at);
            LatticeOp::Update { state: &*interpreted, update, replica: id }
        } else {
            compiled.merge(&their_compiled);
            LatticeOp::Merge(&*interpreted, &their_interpreted)
        };
        let (next_state, _) = interpreter.apply(operation).unwrap();
        *interpreted = next_state;

        assert_eq!(interpreter.label(interpreted).unwrap(), label(compiled), "{file}, step {step}");
    }
}

#[track_caller]
fn assert_converges<V: Crdt>() {
    let store = KVSServer::<V, _, _>::new(Gossip::default(), Sticky);
    hunt(&store).runs(effort(5, 200)).check(Guarantee::Convergence).unwrap();
}

#[test]
fn each_lattice_computes_the_same_values_compiled_as_interpreted() {
    assert_interpreter_agrees("amount.rs", &amount::Amount::updates(), amount::Amount::label);
    assert_interpreter_agrees("cart.rs", &cart::Cart::updates(), cart::Cart::label);
    assert_interpreter_agrees("checkout.rs", &checkout::Order::updates(), checkout::Order::label);
    assert_interpreter_agrees("likes.rs", &likes::Likes::updates(), likes::Likes::label);
    assert_interpreter_agrees("register.rs", &register::Stored::updates(), register::Stored::label);
    assert_interpreter_agrees("removal.rs", &removal::Milk::updates(), removal::Milk::label);
    assert_interpreter_agrees("score.rs", &score::Score::updates(), score::Score::label);
}

#[test]
fn each_lattice_converges_in_the_gossip_store() {
    assert_converges::<amount::Amount>();
    assert_converges::<cart::Cart>();
    assert_converges::<checkout::Order>();
    assert_converges::<likes::Likes>();
    assert_converges::<register::Stored>();
    assert_converges::<removal::Milk>();
    assert_converges::<score::Score>();
}
