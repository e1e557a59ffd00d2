//! A server that is written with the typed API, as checks and figures see it.

use alloc::boxed::Box;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::any::Any;
use core::fmt::Debug;

use once_cell::race::OnceBox;
use serde::{Serialize, Serializer};

use super::{Node, ServerProgram};
use crate::consensus::{ServerRole, ServerStatus};
use crate::custom::Part;
use crate::op::{Key, Value};
use crate::process::{Context, EventOf};
use crate::storage::{KVSCore, StorageRef};

/// A user's program of a server, with its state. `Debug` shows the state.
pub trait CustomServer: Any + Debug + Send + Sync {
    /// Handles one event.
    fn step(&mut self, event: EventOf<Node>, cx: &mut Context<'_, Node>);

    /// Returns the keys and values that it shows. A later value of a key replaces an earlier one.
    fn values(&self) -> Vec<(&str, &str)>;

    /// Says whether it leads or follows. None if the protocol has no leader.
    fn is_leader(&self) -> Option<bool>;

    /// Returns a copy, for a copy of the world.
    fn duplicate(&self) -> Arc<dyn CustomServer>;
}

/// A [`CustomServer`], with the values that it shows.
#[derive(Debug)]
pub struct CustomProgram {
    server: Part<dyn CustomServer>,
    /// Collected at the first look after a step, because most steps aren't looked at.
    values: OnceBox<KVSCore>,
}

impl CustomProgram {
    /// Wraps a server.
    pub fn new(server: Part<dyn CustomServer>) -> Self {
        Self { server, values: OnceBox::new() }
    }

    pub(super) fn server(&self) -> &dyn CustomServer {
        &*self.server
    }
}

impl ServerProgram for CustomProgram {
    fn step(&mut self, event: EventOf<Node>, cx: &mut Context<'_, Node>) {
        self.values = OnceBox::new();
        self.server.make_mut(CustomServer::duplicate).step(event, cx);
    }

    fn storage(&self) -> StorageRef<'_> {
        // No client can ask for a key that is too long.
        let entry = |(key, value)| Some((Key::new(key).ok()?, Value::abridged(value)));
        let collect = || Box::new(self.server.values().into_iter().filter_map(entry).collect());
        StorageRef::Core(self.values.get_or_init(collect))
    }

    fn status(&self) -> Option<ServerStatus> {
        let leads = self.server.is_leader()?;
        Some(ServerStatus { leads, ..ServerStatus::new(if leads { ServerRole::Leader } else { ServerRole::Follower }) })
    }
}

impl Clone for CustomProgram {
    fn clone(&self) -> Self {
        Self::new(self.server.clone())
    }
}

impl PartialEq for CustomProgram {
    fn eq(&self, other: &Self) -> bool {
        self.server == other.server
    }
}

impl Eq for CustomProgram {}

/// Shows the fields of the server's state.
impl Serialize for CustomProgram {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let fields = fields(&self.server());
        serializer.collect_map(fields.iter().map(|field| field.split_once(": ").unwrap_or(("state", field))))
    }
}

/// Returns the fields of a struct as `Debug` prints them, such as `term: 3`. Other types are a single field.
pub fn fields(state: &dyn Debug) -> Vec<String> {
    let text = format!("{state:?}");
    let inner = text.split_once(" { ").filter(|(name, _)| name.chars().all(char::is_alphanumeric));
    let Some(inner) = inner.and_then(|(_, rest)| rest.strip_suffix(" }")) else { return vec![text] };
    let (mut depth, mut is_quoted, mut is_escaped) = (0, false, false);
    let ends_field = |sign: char| {
        match sign {
            '"' if !is_escaped => is_quoted = !is_quoted,
            '(' | '[' | '{' if !is_quoted => depth += 1,
            ')' | ']' | '}' if !is_quoted => depth -= 1,
            _ => {}
        }
        is_escaped = sign == '\\' && !is_escaped;
        sign == ',' && depth == 0 && !is_quoted
    };
    inner.split(ends_field).map(|field| field.trim().into()).collect()
}
