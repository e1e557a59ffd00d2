//! How a [`PrimaryBackup`] server learns of new views, and moves from one view to the next.
//!
//! With a view service, the reply to each ping names the current view, and the server jumps straight to it. *External*
//! views are announced by an administrator, who doesn't know which servers have the state. A server goes through those
//! views one by one, so that the state is handed from each primary to the next.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::process::{NodeId, StoreContext};
use kvs_process::routing::view::ShardView;

use super::options::PING_INTERVAL;
use super::{BEHIND, Cx, ENTERED, Form, Message, PerViewState, PrimaryBackup, PrimaryView, Timer, Views};

impl PrimaryBackup {
    /// Sends a heartbeat to the view service and rearms the timer.
    pub(super) fn on_ping_timer(&mut self, cx: &mut Cx<'_>) {
        if self.options.views == Views::Service {
            self.ping(cx);
            cx.set_timer(Timer::Ping, PING_INTERVAL);
        }
    }

    /// Sends a heartbeat to the view service. A new primary keeps reporting the previous view until all its backups
    /// have the state, because reporting the new view tells the service that the state transfer is done.
    pub(super) fn ping(&self, cx: &mut Cx<'_>) {
        let is_waiting = self.leads() && !self.replication.is_in_place;
        let view = if is_waiting {
            self.state_view.min(self.view.from)
        } else {
            self.state_view
        };
        if let Some(service) = self.cluster.view_service {
            cx.durably().send(
                service,
                Message::Ping {
                    view,
                    incarnation: self.incarnation,
                },
            );
        }
    }

    /// Takes views that an administrator has announced. After a crash, the first announcement only tells the server
    /// which views existed before it restarted.
    pub(super) fn on_announced(&mut self, views: &[Arc<ShardView>], cx: &mut Cx<'_>) {
        let views: Vec<Arc<PrimaryView>> = views
            .iter()
            .map(|view| Arc::new(PrimaryView::announced(view)))
            .collect();
        if self.external_views.newest_at_boot.is_none()
            && let Some(newest) = views.last()
        {
            self.external_views.newest_at_boot = Some(newest.number);
            self.view = newest.clone();
            self.external_views.known = views;
        } else {
            self.on_views(&views, cx);
        }
    }

    /// Handles new views. With a view service, the server jumps to the newest one. Views from an administrator are
    /// entered one by one.
    pub(super) fn on_views(&mut self, views: &[Arc<PrimaryView>], cx: &mut Cx<'_>) {
        match self.options.views {
            Views::Service => {
                if let Some(newest) = views.last().filter(|newest| newest.number > self.view.number) {
                    self.enter_view(newest.clone(), cx);
                }
            }
            Views::External if self.external_views.newest_at_boot.is_some() => {
                for view in views {
                    if self
                        .external_views
                        .known
                        .last()
                        .is_none_or(|newest| newest.number + 1 == view.number)
                    {
                        self.external_views.known.push(view.clone());
                    }
                }
                self.enter_known_views(cx);
            }
            // A restarted server can't tell which views include it until the administrator's next announcement.
            Views::External => {}
        }
    }

    /// Enters the known external views one by one. A primary that lacks the state stays in its view until the state
    /// arrives, because the next primary may need to get it from this server.
    pub(super) fn enter_known_views(&mut self, cx: &mut Cx<'_>) {
        while !self.awaits_state()
            && let Some(next) = self.next_known_view()
        {
            self.enter_view(next, cx);
        }
    }

    /// Like [`Self::enter_known_views`], but if this server gets stuck in a view waiting for the state, it moves on
    /// anyway, at most once. Called when another server has shown that the current view is over.
    pub(super) fn abandon_view(&mut self, cx: &mut Cx<'_>) {
        self.enter_known_views(cx);
        if let Some(next) = self.next_known_view() {
            self.enter_view(next, cx);
            self.enter_known_views(cx);
        }
    }

    /// Whether this server is the primary of its view, but doesn't have the view's state yet.
    fn awaits_state(&self) -> bool {
        self.leads() && self.state_view < self.view.number
    }

    fn next_known_view(&self) -> Option<Arc<PrimaryView>> {
        self.external_views
            .known
            .iter()
            .find(|view| view.number == self.view.number + 1)
            .cloned()
    }

    fn enter_view(&mut self, view: Arc<PrimaryView>, cx: &mut Cx<'_>) {
        cx.mark(ENTERED, u64::from(view.number));
        let was_primary = self.leads();
        // If a member leaves a view without ever getting its state, no operation can have completed in that view.
        if self.options.views == Views::External && self.is_member() && self.up_to_date_view() + 1 == self.view.number {
            self.external_views.unused_until = self.view.number;
        }

        self.view = view;
        self.replication.is_in_place = false;
        self.per_view = PerViewState::default();
        cx.cancel_timer(Timer::Resend);

        if self.leads() {
            self.take_over(cx);
        } else if was_primary {
            self.step_down(cx);
        }
        if self.options.form == Form::Chain && !self.leads() {
            // The predecessor is about to replace this server's state, which makes the pending operations obsolete.
            self.replication.pending.clear();
        }
    }

    /// Handles a message from another view: asks for that view if it is newer, and rejects the message otherwise.
    pub(super) fn on_view_mismatch(&self, from: NodeId, view: u32, cx: &mut Cx<'_>) {
        if view > self.view.number {
            cx.mark(BEHIND, u64::from(view));
            self.ask_for_views(from, cx);
        } else {
            self.refuse(from, view, cx);
        }
    }

    pub(super) fn ask_for_views(&self, from: NodeId, cx: &mut Cx<'_>) {
        match self.options.views {
            Views::Service => self.ping(cx),
            Views::External => {
                cx.send(
                    from,
                    Message::GetView {
                        view: self.external_views.known.last().map_or(0, |view| view.number),
                    },
                );
            }
        }
    }

    /// Sends the known views after `view` to another server.
    pub(super) fn on_get_view(&mut self, from: NodeId, view: u32, cx: &mut Cx<'_>) {
        cx.durably().send(
            from,
            Message::ViewReply {
                views: self.views_after(view),
                acked: self.is_active_primary(),
            },
        );
    }

    /// Returns the known external views after `view`. With a view service, returns only the current view.
    pub(super) fn views_after(&self, view: u32) -> Arc<[Arc<PrimaryView>]> {
        match self.options.views {
            Views::Service => Arc::new([self.view.clone()]),
            Views::External => self
                .external_views
                .known
                .iter()
                .filter(|known| known.number > view)
                .cloned()
                .collect(),
        }
    }

    /// Asks the other servers for the state with which this server's view starts. Does nothing unless views come from
    /// an administrator.
    pub(super) fn ask_for_state(&self, cx: &mut Cx<'_>) {
        if self.options.views == Views::External {
            for server in self.cluster.servers.iter().filter(|server| **server != self.me) {
                cx.send(*server, Message::GetViewState { view: self.view.number });
            }
        }
    }
}
