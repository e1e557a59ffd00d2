//! The journal in which the view service keeps its view through a crash.

use alloc::sync::Arc;

use kvs_process::disk::StorageFault;
use kvs_process::process::Context;
use serde::{Deserialize, Serialize};

use super::ViewService;
use crate::stores::primary_backup::PrimaryView;

/// The state on disk.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Durable {
    view: Arc<PrimaryView>,
    acked: bool,
}

impl ViewService {
    /// Reads the view from the journal, if it has one. Fails if the journal is damaged.
    pub(super) fn recover(&mut self, cx: &mut Context<'_, Self>) -> Result<(), StorageFault> {
        let recovered = self.journal.recover(cx.disk()).map_err(|damaged| damaged.fault)?;
        if let Some((Durable { view, acked }, _)) = recovered {
            self.view = view;
            self.acked = acked;
        }
        Ok(())
    }

    pub(super) fn persist(&mut self, cx: &mut Context<'_, Self>) {
        self.journal.checkpoint(
            cx.disk(),
            &Durable {
                view: self.view.clone(),
                acked: self.acked,
            },
        );
    }
}
