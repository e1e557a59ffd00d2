//! How a [`Connection`] finds a server for a write, after it has given up on another server.
//!
//! Once a server may have received a write, no other server may get it, because it could take effect twice. So if the
//! client sent the write to the next server, and that one were down as well, another outcome would be unknown. Instead,
//! the client first sends a health check, which moves from server to server like a read. The first server that replies
//! gets the write.

use super::pending::HealthCheck;
use super::{Connection, SentRequest};
use crate::client::{ClientLibrary, ClientNode, ClientTimer};
use crate::message::{Message, health_check};
use crate::model::RequestId;
use crate::process::{Context, NodeId};

impl SentRequest {
    /// Sends the request to its server, or the health check that it still waits for.
    #[track_caller]
    pub(super) fn transmit(&self, library: &mut (impl ClientLibrary + ?Sized), cx: &mut Context<'_, ClientNode>) {
        if self.is_withheld() {
            let check = health_check::Message::HealthCheck(self.request.id);
            cx.send(self.server, Message::HealthCheck(check));
        } else {
            library.transmit(self.server, &self.request, cx);
        }
    }

    /// Whether the request waits for a health check, so that no server has received it.
    pub(super) fn is_withheld(&self) -> bool {
        self.health_check == Some(HealthCheck::Unanswered)
    }
}

impl Connection {
    /// Handles a server's reply to the health check for the write `id`, by sending the write to that server.
    pub(in crate::client) fn on_healthy(
        &mut self,
        from: NodeId,
        id: RequestId,
        library: &mut (impl ClientLibrary + ?Sized),
        cx: &mut Context<'_, ClientNode>,
    ) {
        let Some(pending) = self.pending.as_mut().filter(|pending| pending.request.id == id) else {
            return;
        };
        // Only the first reply counts, or else several servers would get the write.
        let Some(sent) = pending.in_flight.iter_mut().find(|sent| sent.is_withheld()) else {
            return;
        };

        *sent = SentRequest {
            health_check: Some(HealthCheck::Passed),
            ..SentRequest::new(from, sent.request.clone())
        };
        sent.transmit(library, cx);
        pending.retries = 0;
        cx.set_timer(ClientTimer::Retry, self.options.retry_after);
        self.router.on_response(from);
    }
}
