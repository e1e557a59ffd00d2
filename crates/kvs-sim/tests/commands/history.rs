//! Builds histories by hand, and judges them.

use kvs_check::{Budget, Verdict};
use kvs_core::storage::smr::KVStoreConfig;
use kvs_process::message::{Message, Return};
use kvs_process::model::{KVSOperation, KVSResponse, Outcome, RequestId};
use kvs_process::process::NodeId;
use kvs_process::store::invariant::WorldEvent;
use kvs_process::store::{ClusterConfig, Guarantee};
use kvs_process::time::Time;
use kvs_sim::check::{CheckedRun, Judge, Judgment};
use kvs_sim::world::Observer;
use kvs_sim::{History, Sim};

use super::request;
use crate::support::catalog;

fn cluster_with(smr: KVStoreConfig) -> ClusterConfig {
    let local = catalog().find("local").expect("a store").config();
    ClusterConfig {
        clients: 4,
        ..local.with_values(smr)
    }
}

/// A history under construction, with its clock.
#[derive(Default)]
pub(super) struct HistoryBuilder {
    history: History,
    events: usize,
    now: u64,
}

impl HistoryBuilder {
    fn record(&mut self, message: &Message) {
        self.now += 1;
        self.events += 1;
        self.history.on_event(
            Time::from_us(self.now),
            WorldEvent::ToOutside {
                node: NodeId(1),
                message,
            },
        );
    }

    pub(super) fn call(&mut self, client: u32, sequence: u32, op: KVSOperation) -> RequestId {
        let request = request(client, sequence, op);
        let id = request.id;
        self.record(&Message::Called(request.into()));
        id
    }

    pub(super) fn reply(&mut self, id: RequestId, response: KVSResponse) {
        self.record(&Message::Returned(
            Return {
                id,
                outcome: Outcome::Ok(response),
            }
            .into(),
        ));
    }

    /// Creates a history in which each operation ends before the next begins.
    pub(super) fn sequential(steps: &[(KVSOperation, KVSResponse)]) -> Self {
        let mut builder = Self::default();
        for (sequence, (op, response)) in (1..).zip(steps) {
            let id = builder.call(1, sequence, op.clone());
            builder.reply(id, response.clone());
        }
        builder
    }

    /// Returns the verdict on linearizability, without its proof. Panics if the verdicts on weaker guarantees
    /// contradict it.
    pub(super) fn verdict(&self, smr: KVStoreConfig) -> Verdict<()> {
        const SEED: u64 = 1;
        let config = cluster_with(smr);
        let mut sim = Sim::new(&config, SEED, &mut ());
        while sim.world().now() < Time::from_us(self.now) && sim.step(&mut ()) {}
        let run = CheckedRun::new(&config, sim.world(), &self.history, self.events, &[]);
        let judgments = Judge::new(&config).judge(&run, Budget::PATIENT);

        let linearizable = verdict_on(Guarantee::Linearizability, &judgments);
        if linearizable == Verdict::Holds {
            for implied in Guarantee::Linearizability.implied() {
                assert_eq!(verdict_on(*implied, &judgments), Verdict::Holds, "{implied:?}");
            }
        }
        linearizable
    }
}

fn verdict_on(guarantee: Guarantee, judgments: &[Judgment]) -> Verdict<()> {
    let judgment = judgments.iter().find(|judgment| judgment.guarantee == guarantee);
    judgment.expect("a judgment").verdict.clone().map(|_| ())
}
