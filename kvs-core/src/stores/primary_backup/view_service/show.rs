//! How the view service is shown: its status, and its waits with their reasons.

use alloc::vec::Vec;

use kvs_process::process::NodeId;
use kvs_process::status::{Activity, ServerRole, ServerStatus, Wait};

use super::{ViewDecision, ViewService};
use crate::stores::primary_backup::Timer;
use crate::stores::primary_backup::options::PING_CHECK_INTERVAL;
use crate::stores::primary_backup::show::WHY_LATEST_DATA;

const WHY_CONFIRMED: &str =
    "The view service hasn't heard that the backups of this view have the data, so it can't promote one.";

impl ViewService {
    pub(super) fn server_status(&self) -> ServerStatus<'_> {
        ServerStatus {
            activity: Some(Activity {
                name: "view",
                number: self.view.number.into(),
                is_tentative: !self.acked,
            }),
            timer: Some((Timer::PingCheck.into(), PING_CHECK_INTERVAL)),
            ..ServerStatus::new(ServerRole::ViewService)
        }
    }

    pub(super) fn view_waits(&self) -> Vec<Wait> {
        let ViewDecision::Stuck = self.next_view() else {
            return Vec::new();
        };
        let goal = format!("announce view {}", self.view.number + 1);
        let candidates: Vec<NodeId> = self.members_with_state().map(|member| member.node).collect();
        let reason = if self.acked { WHY_LATEST_DATA } else { WHY_CONFIRMED };
        let wait = Wait::needing(goal, "a server that is known to have the latest data", &candidates).because(reason);
        vec![wait.blocking_all()]
    }
}
