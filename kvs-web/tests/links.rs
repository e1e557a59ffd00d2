//! A link contains its whole run.

use kvs_draw::player::Player;
use kvs_sim::schedule::Schedule;
use kvs_web::model::share;

#[test]
fn given_names_survive_a_link() {
    let outcome = Schedule::parse("zoo raft\nnames C1=Alice S2=Lima\nAlice: put x=1\ncrash S2").unwrap().run(&mut ());
    let mut player = Player::at(outcome.recording, outcome.end);
    player.finish_seek();
    assert_eq!(&share::decode(&share::link(&player)).unwrap().0, player.recording());
}
