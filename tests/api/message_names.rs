//! A schedule can select a user's messages by their kind, even if a kind has the name of a server.

use kvs_sim::schedule::Schedule;
use kvs_zoo::catalog::StoreInfo;
use kvs_zoo::prelude::*;

#[derive(Clone, Debug, PartialEq, serde::Serialize, serde::Deserialize)]
enum Stage {
    S1,
}

/// Sends the message `S1` to all other servers when it boots.
#[derive(Clone, Debug)]
struct Greeter;

impl Process for Greeter {
    type Message = Stage;
    type Timer = ();
    type Options = ();

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        cx.broadcast(Stage::S1);
        Self
    }

    fn on_request(&mut self, _: Request, _: &mut Context<'_, Self>) {}

    fn on_message(&mut self, _: NodeId, _: Stage, _: &mut Context<'_, Self>) {}
}

#[test]
fn name_of_a_server_is_a_kind_unless_an_arrow_follows_it() {
    let store = Servers::<Greeter>::new(2).into_store(StoreInfo::named("greeter"));
    let config = store.unwrap().config();

    for line in ["deliver S1 S2->S1", "deliver S1 S1->S2", "deliver S1->S2"] {
        let schedule = Schedule::parse_for(line, &config).expect(line);

        assert_eq!(schedule.run(&mut ()).failure, None, "{line}");
    }
}
