//! The command `kvs` with a store that panics. `hunt picky` finds the smallest run in which it does.

use std::process::ExitCode;

use kvs_process::store::Catalog;
use kvs_zoo::catalog::StoreInfo;
use kvs_zoo::prelude::*;

/// An in-memory store that panics when it restarts after a crash.
#[derive(Clone, Debug)]
struct Picky(KeyValue);

impl Process for Picky {
    type Message = ();
    type Timer = ();
    type Options = ();

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        assert!(cx.incarnation() == 0, "this server has crashed before");
        Self(KeyValue::default())
    }

    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Context<'_, Self>) {
        cx.reply(id, self.0.apply_command(&op));
    }

    fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<'_, Self>) {}
}

fn main() -> Result<ExitCode, Error> {
    let store = Servers::<Picky>::new(1)
        .claiming(Claim::new(Guarantee::Linearizability, &[]))
        .into_store(StoreInfo::named("picky"))?;
    Ok(kvs_cli::main(Catalog::new([store])?))
}
