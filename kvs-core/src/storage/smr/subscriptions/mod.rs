//! Subscriptions to changes. One replica notifies the client, one notice at a time.
//!
//! The client sends [`Message::Subscribe`], which names the last notice and the last change that it has received. The
//! replica sends the next notice, and keeps a copy until the client acknowledges it with another `Subscribe`, so no
//! notice is lost. The client also repeats `Subscribe` periodically, so a replica that lost the subscription in a crash
//! knows where to continue. A slow subscriber doesn't block the replica: the oldest notices are dropped, and the
//! subscriber is told how many.

mod message;
mod notifier;
mod subscriber;

pub use message::{KINDS, Message, NoticeNumber};
pub(crate) use notifier::Notifier;
pub(super) use subscriber::RENEW;
pub use subscriber::{Subscriber, Subscription};
