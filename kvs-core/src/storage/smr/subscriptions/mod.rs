//! Subscriptions to changes. One replica notifies the client, one notice at a time.
//!
//! The client subscribes with the last notice and change that it has received ([`Message::Subscribe`]). The replica
//! sends the next notice and keeps it until the client acknowledges it by subscribing again, so no notice is lost. The
//! client also repeats this message periodically, so a replica that lost the subscription in a crash knows where to
//! continue. A slow subscriber doesn't block the replica: its oldest notices are dropped, and it is told how many.

mod message;
mod notifier;
mod subscriber;

pub use message::{KINDS, Message, NoticeNumber};
pub(crate) use notifier::Notifier;
pub(super) use subscriber::RENEW;
pub use subscriber::{Subscriber, Subscription};
