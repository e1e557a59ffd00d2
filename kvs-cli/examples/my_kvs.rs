//! The command `kvs` with a store of your own: S1 keeps all values, and the other servers forward requests to it.
//!
//! ```sh
//! cargo run -p kvs-cli --example my_kvs -- hunt relay
//! cargo run -p kvs-cli --example my_kvs -- serve relay
//! cargo run -p kvs-cli --example my_kvs -- put x 1
//! ```

use std::process::ExitCode;

use kvs_zoo::catalog;
use kvs_zoo::catalog::StoreInfo;
use kvs_zoo::prelude::*;

/// S1, the server that keeps the values.
const KEEPER: NodeId = NodeId(0);

#[derive(Clone, Debug)]
struct Relay {
    data: KeyValue,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
enum Message {
    Forward(Request),
}

impl Process for Relay {
    type Message = Message;
    type Timer = ();
    type Options = ();

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        Self {
            data: cx.load().unwrap_or_default(),
        }
    }

    fn on_request(&mut self, request: Request, cx: &mut Context<'_, Self>) {
        if cx.me() != KEEPER {
            return cx.send(KEEPER, Message::Forward(request));
        }

        let reply = self.data.apply_command(&request.op);
        if request.op.is_write() {
            cx.save(&self.data);
        }
        // Hold the reply back until the data is on disk, so that a crash can't undo what the client was told.
        cx.durably().reply(request.id, reply);
    }

    fn on_message(&mut self, _from: NodeId, Message::Forward(request): Message, cx: &mut Context<'_, Self>) {
        self.on_request(request, cx);
    }
}

fn main() -> Result<ExitCode, Error> {
    // This claim is wrong, as `hunt relay` shows: the network can duplicate a forwarded write.
    let relay = Servers::<Relay>::new(3)
        .claiming(Claim::new(Guarantee::Linearizability, &[]))
        .into_store(StoreInfo::named("relay"))?;
    Ok(kvs_cli::main(catalog::built_in().with([relay])?))
}
