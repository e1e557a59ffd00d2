//! The view service: a single node that decides which server is the primary, and which servers are its backups.
//!
//! Servers ping the service regularly, and get the current view in reply. On a timer, the service looks for members
//! that have gone silent or restarted, and replaces them in a new view. A view is on disk before any server hears of
//! it.

mod disk;
mod show;

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::disk::journal::Journal;
use kvs_process::message::Label;
use kvs_process::model::Request;
use kvs_process::process::{Context, Inspect, Mark, NodeId, Process, StoreContext};
use kvs_process::status::{ServerStatus, Wait};
use serde::Serialize;

use self::disk::Durable;
use super::options::{DEAD_AFTER_CHECKS, PING_CHECK_INTERVAL};
use super::{Form, Member, Message, Options, PrimaryView, Timer};

/// The view service has announced a new view.
pub const VIEW_CHANGED: Mark = Mark("announces a new view");
/// The next view has a server that the current one lacks.
pub const SPARE_ADDED: Mark = Mark("fills a free place with an idle server");
/// The primary has just missed too many checks.
pub const PRIMARY_SILENT: Mark = Mark("gets no more pings from the primary, and considers it dead");
/// A backup has just missed too many checks.
pub const BACKUP_SILENT: Mark = Mark("gets no more pings from a backup, and considers it dead");
/// A server of the chain has just missed too many checks.
pub const CHAIN_SERVER_SILENT: Mark = Mark("gets no more pings from a server of the chain, and considers it dead");
/// A ping comes from a newer incarnation of a member.
pub const MEMBER_RESTARTED: Mark = Mark("learns that a server of the current view has restarted");
/// The primary is dead, and no other server is known to have the latest state.
pub const STUCK: Mark = Mark("hears from no server that is sure to have the latest data");

/// The view service's knowledge of a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
struct LastPing {
    /// How often the server has crashed.
    incarnation: u32,
    /// The newest view for which the server has the complete state, by its own report.
    state_view: u32,
    /// How many checks in a row the server has missed.
    missed_checks: u32,
    /// Whether the server has pinged since the last check.
    has_pinged: bool,
}

/// The result of checking whether the view needs to change.
enum ViewDecision {
    Keep,
    Change(PrimaryView),
    /// The primary is dead, but no server can replace it.
    Stuck,
}

/// The view service, which decides which server is the primary.
///
/// It only replaces a primary that has confirmed that all members of the view have the state, so the next primary
/// always has every completed operation. Until then, the view can change in only two ways: a backup that died during
/// the state transfer is removed, or a primary that restarted with its state is named again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ViewService {
    #[serde(skip)]
    options: Arc<Options>,
    #[serde(skip)]
    servers: Arc<[NodeId]>,
    // On disk:
    view: Arc<PrimaryView>,
    /// Whether the primary has confirmed that all members of `view` have the state.
    acked: bool,
    journal: Journal<Durable, ()>,
    // In memory:
    last_pings: SortedMap<NodeId, LastPing>,
}

impl Process for ViewService {
    type Message = Message;
    type Timer = Timer;
    type Options = Options;

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        let servers = cx
            .servers()
            .iter()
            .copied()
            .filter(|server| *server != cx.me())
            .collect();
        let mut service = Self::new(Arc::new(cx.options().clone()), servers);
        service.on_boot(cx);
        service
    }

    fn on_request(&mut self, request: Request, cx: &mut Context<'_, Self>) {
        cx.redirect(request.id, self.view.primary.map(|primary| primary.node));
    }

    fn on_message(&mut self, from: NodeId, message: Message, cx: &mut Context<'_, Self>) {
        if let Message::Ping { view, incarnation } = message {
            self.on_ping(from, view, incarnation, cx);
        }
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Context<'_, Self>) {
        debug_assert_eq!(timer, Timer::PingCheck);
        self.on_ping_check(cx);
    }

    fn status(&self) -> ServerStatus<'_> {
        self.server_status()
    }

    fn waits(&self, _me: NodeId, _servers: &[NodeId], _options: &Options) -> Vec<Wait> {
        self.view_waits()
    }

    fn inspect(&self) -> Option<&dyn Inspect> {
        Some(self)
    }

    fn describe(message: &Message) -> Label<'_> {
        message.label()
    }

    fn describe_timer(timer: &Timer) -> Label<'_> {
        timer.label()
    }
}

impl ViewService {
    /// Creates a view service for these servers that has not booted.
    fn new(options: Arc<Options>, servers: Arc<[NodeId]>) -> Self {
        let members = servers.get(..=options.backups as usize).unwrap_or(&servers);
        let view = Arc::new(PrimaryView::first(members));
        Self {
            options,
            servers,
            view,
            acked: true,
            journal: Journal::default(),
            last_pings: SortedMap::new(),
        }
    }

    /// Returns the current view.
    pub fn view(&self) -> &PrimaryView {
        &self.view
    }

    /// Whether the primary has confirmed the current view.
    pub fn acked(&self) -> bool {
        self.acked
    }

    /// Starts the service. All members of the view count as alive at first, so that they have time to ping.
    fn on_boot(&mut self, cx: &mut Context<'_, Self>) {
        // Refuse to start with a damaged journal: a service that has forgotten its view could name a second primary.
        if let Err(fault) = self.recover(cx) {
            return cx.refuse_to_start(fault);
        }
        self.persist(cx);

        let assumed_ping = |incarnation| LastPing {
            incarnation,
            state_view: 0,
            missed_checks: 0,
            has_pinged: true,
        };
        self.last_pings = self
            .view
            .members()
            .map(|member| (member.node, assumed_ping(member.incarnation)))
            .collect();
        cx.set_timer(Timer::PingCheck, PING_CHECK_INTERVAL);
    }

    /// Handles a server's ping. Information from earlier incarnations of the server is dropped.
    fn on_ping(&mut self, from: NodeId, view: u32, incarnation: u32, cx: &mut Context<'_, Self>) {
        let new = LastPing {
            incarnation,
            state_view: view,
            missed_checks: 0,
            has_pinged: true,
        };
        if !self.servers.contains(&from) {
            return;
        }
        let ping = self.last_pings.entry(from).or_insert(new);
        if incarnation < ping.incarnation {
            return;
        }
        if incarnation > ping.incarnation && self.view.members().any(|member| member.node == from) {
            cx.mark(MEMBER_RESTARTED, u64::from(self.view.number));
        }
        // Pings can arrive out of order, so keep the highest view. Only a restart can make a server lose its state.
        let state_view = if incarnation == ping.incarnation {
            ping.state_view.max(view)
        } else {
            view
        };
        *ping = LastPing { state_view, ..new };

        let is_from_primary = self.view.primary
            == Some(Member {
                node: from,
                incarnation,
            });
        if !self.acked && view == self.view.number && is_from_primary {
            self.acked = true;
            self.persist(cx);
        }

        let reply = Message::ViewReply {
            views: Arc::new([self.view.clone()]),
            acked: self.acked,
        };
        cx.durably().send(from, reply);
    }

    /// Checks which servers have pinged, and announces a new view if one is needed. A server that has missed two checks
    /// in a row is considered dead.
    fn on_ping_check(&mut self, cx: &mut Context<'_, Self>) {
        for ping in self.last_pings.values_mut() {
            ping.missed_checks = if ping.has_pinged {
                0
            } else {
                ping.missed_checks.saturating_add(1)
            };
            ping.has_pinged = false;
        }
        self.mark_silent_members(cx);

        match self.next_view() {
            ViewDecision::Change(view) => {
                let is_new = |member: Member| self.view.members().all(|old| old.node != member.node);
                if view.members().any(is_new) {
                    cx.mark(SPARE_ADDED, u64::from(view.number));
                }
                cx.mark(VIEW_CHANGED, u64::from(view.number));
                self.view = Arc::new(view);
                self.acked = false;
                self.persist(cx);
            }
            ViewDecision::Keep => {}
            ViewDecision::Stuck => cx.mark(STUCK, u64::from(self.view.number)),
        }
        cx.set_timer(Timer::PingCheck, PING_CHECK_INTERVAL);
    }

    /// Leaves a mark for each member that counts as dead from this check on.
    fn mark_silent_members(&self, cx: &mut Context<'_, Self>) {
        for member in self.view.members() {
            let ping = self.last_pings.get(&member.node);
            if ping.is_some_and(|ping| ping.missed_checks == DEAD_AFTER_CHECKS) {
                let mark = match self.options.form {
                    Form::Chain => CHAIN_SERVER_SILENT,
                    Form::PrimaryBackup if self.view.primary == Some(member) => PRIMARY_SILENT,
                    Form::PrimaryBackup => BACKUP_SILENT,
                };
                cx.mark(mark, u64::from(self.view.number));
            }
        }
    }

    /// Decides on the next view: drops dead members, and, if the current view is confirmed, fills up the backups with
    /// idle servers.
    fn next_view(&self) -> ViewDecision {
        let Some(primary) = self.view.primary else {
            return ViewDecision::Keep;
        };
        let live_backups: Vec<Member> = self
            .view
            .backups
            .iter()
            .copied()
            .filter(|backup| self.is_alive(*backup))
            .collect();
        let primary = if self.is_alive(primary) {
            if !self.acked && live_backups.len() == self.view.backups.len() {
                return ViewDecision::Keep;
            }
            primary
        } else {
            let Some(successor) = self.successor(&live_backups) else {
                return ViewDecision::Stuck;
            };
            successor
        };

        let mut backups: Vec<Member> = live_backups.into_iter().filter(|backup| *backup != primary).collect();
        if self.acked {
            let is_new = |member: &Member| *member != primary && !backups.contains(member);
            let room = (self.options.backups as usize).saturating_sub(backups.len());
            let idle: Vec<Member> = self
                .servers
                .iter()
                .filter_map(|node| self.live_incarnation(*node))
                .filter(is_new)
                .collect();
            backups.extend(idle.into_iter().take(room));
        }

        if self.view.primary == Some(primary) && *self.view.backups == *backups {
            return ViewDecision::Keep;
        }
        let from = self.last_acked_view();
        ViewDecision::Change(PrimaryView {
            number: self.view.number + 1,
            primary: Some(primary),
            backups: backups.into(),
            from,
        })
    }

    /// Returns the server that replaces a dead primary, if there is one.
    ///
    /// If the view was confirmed, all its members had the complete state. The first live backup then takes over, or
    /// else a restarted member that still has the state.
    ///
    /// If the view was not confirmed, the only candidate is the old primary itself, provided that it has restarted with
    /// its state intact.
    fn successor(&self, live_backups: &[Member]) -> Option<Member> {
        if self.acked
            && let Some(backup) = live_backups.first()
        {
            return Some(*backup);
        }

        let needed = self.last_acked_view();
        for member in self.members_with_state() {
            let has_kept_state = needed > 0
                && self
                    .last_pings
                    .get(&member.node)
                    .is_some_and(|ping| ping.state_view >= needed);
            if has_kept_state && let Some(restarted) = self.live_incarnation(member.node) {
                return Some(restarted);
            }
        }
        None
    }

    /// Returns the members that are known to have received the view's state. They may have lost it in a crash since.
    fn members_with_state(&self) -> impl Iterator<Item = &Member> {
        let backups: &[Member] = if self.acked { &self.view.backups } else { &[] };
        self.view.primary.iter().chain(backups)
    }

    /// Returns the number of the newest confirmed view. The next view starts from that view's state.
    fn last_acked_view(&self) -> u32 {
        if self.acked { self.view.number } else { self.view.from }
    }

    /// Returns the current incarnation of a server, if it has pinged recently.
    fn live_incarnation(&self, node: NodeId) -> Option<Member> {
        let ping = self
            .last_pings
            .get(&node)
            .filter(|ping| ping.missed_checks < DEAD_AFTER_CHECKS)?;
        Some(Member {
            node,
            incarnation: ping.incarnation,
        })
    }

    /// Whether this incarnation of a server still runs, judging by its pings.
    fn is_alive(&self, member: Member) -> bool {
        self.live_incarnation(member.node) == Some(member)
    }
}
