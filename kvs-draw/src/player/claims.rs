//! Decides which anomalies are wrong: the run pauses at those, and pictures show them in red.

use kvs_check::{Budget, Verdict};
use kvs_sim::History;
use kvs_sim::check::{Anomaly, CheckedRun, Judge};

use super::Player;

/// The most operations that are judged again to confirm an anomaly. More would take longer than a frame.
const CONFIRMED_MAX: usize = 40;

/// The standard by which a run is judged.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Criterion {
    /// Each anomaly is wrong, as in a chapter that is about it.
    SingleCopy,
    /// An anomaly is wrong only if it breaks a guarantee of the store.
    OwnGuarantees,
}

impl Player {
    /// Sets the standard by which the run is judged. At first, it is [`Criterion::SingleCopy`].
    pub fn set_standard(&mut self, standard: Criterion) {
        self.standard = standard;
    }

    pub(super) fn is_wrong(&self, anomaly: &Anomaly) -> bool {
        if self.standard == Criterion::SingleCopy {
            return true;
        }
        let mut compared = self.compared.borrow_mut();
        compared.take_if(|(known, _)| known != anomaly);
        let (_, is_wrong) = compared.get_or_insert_with(|| (anomaly.clone(), self.breaks_claim(anomaly)));
        *is_wrong
    }

    /// Whether the store claims the guarantee that an anomaly breaks, and no fault has ended that claim.
    fn breaks_claim(&self, anomaly: &Anomaly) -> bool {
        let config = self.config();
        let mut judge = Judge::new(config);
        let (nothing, inputs) = (History::default(), &self.recording().inputs()[..self.inputs_done()]);
        let run = self.run().unwrap_or_else(|| CheckedRun::new(config, self.world(), &nothing, 0, inputs));
        if !judge.is_claimed(anomaly.guarantee, &run) {
            return false;
        }
        // The check that finds anomalies orders writes by real time, which weaker guarantees don't demand.
        let is_short = (1..=CONFIRMED_MAX).contains(&run.operations().len());
        !is_short
            || judge
                .judge_only(anomaly.guarantee, &run, Budget::GLANCE)
                .is_none_or(|it| !matches!(it.verdict, Verdict::Holds))
    }
}
