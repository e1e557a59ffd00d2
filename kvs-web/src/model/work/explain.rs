//! Explains an anomaly: finds its causes, and what prevents it.

use kvs_draw::player::Player;
use kvs_lesson::share;
use kvs_process::store::Catalog;
use kvs_sim::check::Anomaly;
use serde::{Deserialize, Serialize};

use super::WorkerReport;
use crate::model::anomaly::Explained;

/// A job: explain an anomaly of a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Explain {
    /// The run, as a link to the instant of the anomaly.
    pub run: String,
    /// The anomaly.
    pub anomaly: Anomaly,
}

impl Explain {
    /// Asks for the explanation of an anomaly in a player's run.
    pub fn new(player: &Player, anomaly: &Anomaly) -> Self {
        Self { run: share::encode(player.recording(), anomaly.at), anomaly: anomaly.clone() }
    }

    /// Executes the job.
    pub fn execute(&self, catalog: &Catalog) -> WorkerReport {
        match share::decode(&self.run, catalog) {
            Ok((recording, at)) => {
                let mut player = Player::at(recording, at);
                player.finish_seek();
                WorkerReport::Explained(Box::new(Explained::new(&player, &self.anomaly)))
            }
            Err(error) => WorkerReport::Refused(error.to_string()),
        }
    }
}
