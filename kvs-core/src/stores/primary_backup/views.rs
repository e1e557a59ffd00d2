//! How a server learns of views, from the view service or an administrator, and moves from one to the next.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::process::{NodeId, StoreContext};
use kvs_process::routing::view::ShardView;

use super::options::PING_INTERVAL;
use super::{BEHIND, Cx, ENTERED, Form, Message, PrimaryBackup, PrimaryView, Timer, Views};

impl PrimaryBackup {
    /// Sends a heartbeat to the view service and rearms the timer.
    pub(super) fn on_ping_timer(&mut self, cx: &mut Cx<'_>) {
        if self.options.views == Views::Service {
            self.ping(cx);
            cx.set_timer(Timer::Ping, PING_INTERVAL);
        }
    }

    /// Sends a heartbeat to the view service. A primary that is not in place names the previous view, because the
    /// service takes the current view's number as confirmation.
    pub(super) fn ping(&self, cx: &mut Cx<'_>) {
        let is_waiting = self.leads() && !self.is_in_place;
        let view = if is_waiting { self.complete_in.min(self.view.from) } else { self.complete_in };
        if let Some(service) = self.service {
            let at = cx.now();
            cx.durably().send(service, Message::Ping { view, incarnation: self.incarnation, at });
        }
    }

    /// Takes views that an administrator has announced. After a crash, the first announcement only tells the server
    /// which views existed before it restarted.
    pub(super) fn on_announced(&mut self, views: &[Arc<ShardView>], cx: &mut Cx<'_>) {
        let views: Vec<Arc<PrimaryView>> = views.iter().map(|view| Arc::new(PrimaryView::announced(view))).collect();
        match (self.born_in, views.last()) {
            (None, Some(newest)) => {
                self.born_in = Some(newest.number);
                self.view = newest.clone();
                self.known = views;
            }
            _ => self.on_views(&views, cx),
        }
    }

    /// Handles new views: enters the newest one from the view service, or external ones in order.
    pub(super) fn on_views(&mut self, views: &[Arc<PrimaryView>], cx: &mut Cx<'_>) {
        match self.options.views {
            Views::Service => {
                if let Some(newest) = views.last().filter(|newest| newest.number > self.view.number) {
                    self.enter(newest.clone(), cx);
                }
            }
            Views::External if self.born_in.is_some() => {
                for view in views {
                    if self.known.last().is_none_or(|newest| newest.number + 1 == view.number) {
                        self.known.push(view.clone());
                    }
                }
                self.enter_views(false, cx);
            }
            Views::External => {}
        }
    }

    /// Enters the external views one by one. A primary without the state stays in its view until it gets the state,
    /// because the next primary may need it from there. It moves on if `is_over`: another server has the complete state
    /// of this view or a later one.
    pub(super) fn enter_views(&mut self, mut is_over: bool, cx: &mut Cx<'_>) {
        loop {
            let is_waiting = self.leads() && self.complete_in < self.view.number && !core::mem::take(&mut is_over);
            let next = self.known.iter().find(|view| view.number == self.view.number + 1).cloned();
            match next {
                Some(next) if !is_waiting => self.enter(next, cx),
                _ => return,
            }
        }
    }

    fn enter(&mut self, view: Arc<PrimaryView>, cx: &mut Cx<'_>) {
        cx.mark(ENTERED, u64::from(view.number));
        let has_led = self.leads();
        if self.options.views == Views::External && self.is_member() && self.has_all_until() + 1 == self.view.number {
            self.idle_until = self.view.number;
        }
        self.view = view;
        self.is_in_place = false;
        self.leased_at = None;
        self.has.clear();
        self.asked_after = None;
        cx.cancel_timer(Timer::Resend);
        if self.leads() {
            self.take_over(cx);
        } else if has_led {
            self.step_down(cx);
        }
        if self.options.form == Form::Chain && !self.leads() {
            // The state that the predecessor will transfer includes these operations, unless it never had them.
            self.pending.clear();
        }
    }

    /// Whether a message is from the current view. If it is from a newer view, asks for that view. If it is from an
    /// older one, rejects it and tells the sender.
    pub(super) fn is_current(&mut self, from: NodeId, view: u32, cx: &mut Cx<'_>) -> bool {
        if self.is_of_this_view(view, cx) {
            return true;
        }
        if view > self.view.number {
            cx.mark(BEHIND, u64::from(view));
            self.ask_for_views(from, cx);
        } else {
            self.refuse(from, view, cx);
        }
        false
    }

    pub(super) fn ask_for_views(&self, from: NodeId, cx: &mut Cx<'_>) {
        match self.options.views {
            Views::Service => self.ping(cx),
            Views::External => {
                cx.send(from, Message::GetView { view: self.known.last().map_or(0, |view| view.number) });
            }
        }
    }

    /// Sends the known views after `view` to another server.
    pub(super) fn on_get_view(&mut self, from: NodeId, view: u32, cx: &mut Cx<'_>) {
        cx.durably().send(
            from,
            Message::ViewReply { views: self.views_after(view), acked: self.is_in_place(), asked_at: None },
        );
    }

    /// Returns the known external views after `view`. With a view service, returns only the current view.
    pub(super) fn views_after(&self, view: u32) -> Arc<[Arc<PrimaryView>]> {
        match self.options.views {
            Views::Service => Arc::new([self.view.clone()]),
            Views::External => self.known.iter().filter(|known| known.number > view).cloned().collect(),
        }
    }

    /// With external views: asks the other servers for the state with which this server's view starts.
    pub(super) fn ask_for_state(&self, cx: &mut Cx<'_>) {
        if self.options.views == Views::External {
            for server in self.servers.iter().filter(|server| **server != self.me) {
                cx.send(*server, Message::GetViewState { view: self.view.number });
            }
        }
    }
}
