//! The stage, which is the picture of the cluster, follows a user's changes. Each store opens after Bob has put `eggs`
//! into the cart, and Alice's button puts `tea`.

use kvs_draw::stage::StagePart;
use kvs_player::Command;
use kvs_sim::Fate;

use super::User;
use crate::page::{ALICE_PUTS, Page};
use crate::picture::assert_shows;

#[test]
fn dropping_a_message_that_has_arrived_undoes_its_write() {
    let mut user = User::new("local");
    user.click(StagePart::Button(ALICE_PUTS));
    user.press_next();
    assert_shows(&user.picture(), "Berlin", "cart = tea");

    user.set_fate_of_current_message(Fate::Drop);

    assert_shows(&user.picture(), "Berlin", "cart = eggs");
}

#[test]
fn a_client_who_is_added_later_is_on_one_side_of_the_partition() {
    // This store opens with Tokyo cut off from Lima.
    let mut page = Page::open("replicated");

    page.apply(Command::SetOption {
        name: "clients",
        value: "3".into(),
    });

    let player = &page.run.player;
    let [carol, lima, tokyo] = ["Carol", "Lima", "Tokyo"].map(|name| page.node(name));
    assert!(player.world().is_cut(carol, tokyo));
    assert!(!player.world().is_cut(carol, lima));
}

#[test]
fn a_store_with_several_keys_shows_each_value_with_its_key() {
    let user = User::new("sharded");

    assert_shows(&user.picture(), "Lima", "cart = eggs");
}
