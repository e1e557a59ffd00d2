//! The job that finds the causes of an anomaly, and a fix. This takes many replays, so it runs in a worker.

use kvs_lesson::share;
use kvs_player::Player;
use kvs_process::store::Catalog;
use kvs_sim::check::Anomaly;
use serde::{Deserialize, Serialize};

use super::WorkerReport;
use crate::model::anomaly::AnomalyExplanation;

/// Asks a worker to explain an anomaly of a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExplainJob {
    /// The run, as a link to the instant of the anomaly.
    pub run: String,
    /// The anomaly.
    pub anomaly: Anomaly,
}

impl ExplainJob {
    /// Asks for the explanation of an anomaly in a player's run.
    pub fn new(player: &Player, anomaly: &Anomaly) -> Self {
        Self {
            run: share::encode(player.recording(), anomaly.at),
            anomaly: anomaly.clone(),
        }
    }

    /// Replays the run up to the anomaly, and explains it. Refuses the job if the link can't be decoded.
    pub fn execute(&self, catalog: &Catalog) -> WorkerReport {
        match share::decode(&self.run, catalog) {
            Ok((recording, at)) => {
                let mut player = Player::at(recording, at);
                player.finish_seek();
                WorkerReport::Explained(Box::new(AnomalyExplanation::new(&player, &self.anomaly)))
            }
            Err(error) => WorkerReport::Refused(error.to_string()),
        }
    }
}
