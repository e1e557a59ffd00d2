//! A protocol without keys and clients: servers pass a token around. It is safe, but the token can get lost.

use kvs_zoo::prelude::*;

// ANCHOR: all
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Token {
    hops: u32,
}

#[derive(Clone, Debug, PartialEq)]
enum Timer {
    PassOn,
    Starve,
}

#[derive(Clone, Debug, Default)]
struct Member {
    /// The token's hop count when it was last here. A token whose count isn't higher is a duplicate.
    hops: u32,
    has_token: bool,
    is_starving: bool,
}

impl Process for Member {
    type Message = Token;
    type Timer = Timer;
    type Options = ();

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        if cx.me() == NodeId(0) {
            cx.send(cx.me(), Token { hops: 1 });
        }
        Self {
            is_starving: true,
            ..Self::default()
        }
    }

    fn on_message(&mut self, _from: NodeId, Token { hops }: Token, cx: &mut Context<'_, Self>) {
        if hops > self.hops {
            *self = Self {
                hops,
                has_token: true,
                is_starving: false,
            };
            cx.set_timer(Timer::PassOn, Duration::from_millis(100));
            // This restarts the timer if it is running.
            cx.set_timer(Timer::Starve, Duration::from_secs(1));
        }
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Context<'_, Self>) {
        match timer {
            Timer::PassOn => {
                self.has_token = false;
                let next = cx.servers()[(cx.me().index() + 1) % cx.servers().len()];
                cx.send(next, Token { hops: self.hops + 1 }); // The bug: it is sent only once.
            }
            Timer::Starve => self.is_starving = true,
        }
    }
}

/// Safety: true after each step.
fn one_token_at_most(members: &[&Member]) -> Result<(), String> {
    let holders = members.iter().filter(|member| member.has_token).count();
    if holders <= 1 {
        Ok(())
    } else {
        Err(format!("{holders} members have the token"))
    }
}

/// Liveness: true some time after the faults.
fn none_starves(members: &[&Member]) -> Result<(), String> {
    if members.iter().any(|member| member.is_starving) {
        Err("a member waits for the token".into())
    } else {
        Ok(())
    }
}

fn main() -> Result<(), Error> {
    let ring = Servers::new(3)
        .without_clients()
        .invariant("one token", one_token_at_most)
        .eventually(none_starves);
    println!(
        "With duplicates: {}",
        hunt(&ring)
            .runs(50)
            .without_faults()
            .with(Fault::Duplicate)
            .check_all()?
    );
    if let Err(error) = hunt(&ring).without(Fault::Crash).check_all() {
        println!("With a bad network: {error}");
    }
    Ok(())
}
// ANCHOR_END: all
