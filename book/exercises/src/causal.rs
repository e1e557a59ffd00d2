//! Three servers of a chat send each other their posts. A server must show no post before those that it may answer.

use kvs_zoo::prelude::*;

use crate::support::{Verdict, code, hunt_in_code, submit};

/// A vector clock: one count for each server.
pub type Clock = [u32; 3];
/// Returns the stamp for a new post of the server with this index.
pub type Stamp = fn(&mut Clock, usize) -> Clock;
/// Decides about a post, given its author's index and its stamp.
pub type Receive = fn(&mut Clock, usize, Clock) -> Decision;

/// A server's decision about another server's post.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Decision {
    /// Show it now.
    Show,
    /// Keep it, and decide again when another post has been shown.
    Wait,
    /// Forget it.
    Discard,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Chat;

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
struct Post(u32);

impl StateMachine for Chat {
    type Command = Post;
    type Response = ();

    fn apply_command(&mut self, _post: &Post) {}

    fn random_command(random: &mut Random<'_>) -> Post {
        Post(random.unique())
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Share {
    post: Post,
    author: usize,
    stamp: Clock,
    /// The posts that the author had shown before. Only the judge reads them.
    after: Vec<Post>,
}

#[derive(Clone, Debug, Default)]
struct Server {
    clock: Clock,
    shown: Vec<Post>,
    waiting: Vec<Share>,
}

impl Process<Chat> for Server {
    type Message = Share;
    type Timer = ();
    type Options = ();

    fn boot(_cx: &mut Context<'_, Self, Chat>) -> Self {
        Self::default()
    }

    fn on_request(&mut self, Request { id, op: post, .. }: Request<Post>, cx: &mut Context<'_, Self, Chat>) {
        let (stamp, _) = code::<(Stamp, Receive)>();
        let author = cx.me().0 as usize;
        cx.broadcast(Share { post, author, stamp: stamp(&mut self.clock, author), after: self.shown.clone() });
        self.shown.push(post);
        cx.reply(id, ());
    }

    fn on_message(&mut self, _from: NodeId, share: Share, _cx: &mut Context<'_, Self, Chat>) {
        let mut is_changed = self.offer(share);
        while is_changed {
            is_changed = false;
            for share in std::mem::take(&mut self.waiting) {
                is_changed |= self.offer(share);
            }
        }
    }

    fn describe(share: &Share) -> Label<'_> {
        Label::new("Share", format!("{:?} with the stamp {:?}", share.post, share.stamp))
    }
}

impl Server {
    /// Has a post decided, and checks the decision. Returns true if the post is shown.
    fn offer(&mut self, share: Share) -> bool {
        let (_, receive) = code::<(Stamp, Receive)>();
        let (clock, &Share { post, author, stamp, .. }) = (self.clock, &share);
        let decision = receive(&mut self.clock, author, stamp);

        let missing = share.after.iter().find(|earlier| !self.shown.contains(earlier));
        let (right, reason) = match missing {
            _ if self.shown.contains(&post) => (Decision::Discard, "it has been shown already".into()),
            Some(earlier) => (Decision::Wait, format!("its author had seen {earlier:?}, which is missing here")),
            None => (Decision::Show, "it is new, and no earlier post is missing".into()),
        };
        assert!(
            decision == right,
            "`{decision:?}` is wrong for {post:?}: {reason}\n  clock {clock:?}, author {author}, stamp {stamp:?}"
        );

        match decision {
            Decision::Show => self.shown.push(post),
            Decision::Wait => self.waiting.push(share),
            Decision::Discard => {}
        }
        decision == Decision::Show
    }
}

/// Judges the exercise `causal`.
pub fn judge(stamp: Stamp, receive: Receive) -> Verdict {
    submit((stamp, receive));
    let store = KVSServer::<Chat, _, _>::new(Servers::<Server, _>::new(), RoundRobin);
    hunt_in_code(&store).runs(100).without(Fault::Crash).check_assertions()?;
    Ok(())
}
