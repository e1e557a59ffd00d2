//! A lock with leases, as a state machine. Its clients use their tokens long after their leases have ended.

use kvs_zoo::backend::Raft;
use kvs_zoo::prelude::*;

use crate::support::{Verdict, code, hunt_in_code, submit};

/// Handles a request for the lock at this time. Returns the token if it is granted.
pub type Acquire = fn(&mut Lock, u32) -> Option<u32>;
/// Handles a request to renew the lease of this token at this time. Returns true if it is renewed.
pub type Renew = fn(&mut Lock, u32, u32) -> bool;
/// Handles a request to end the lease of this token.
pub type Release = fn(&mut Lock, u32);

/// The length of a lease, in seconds.
pub const LEASE: u32 = 10;

/// The state of the lock.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Lock {
    /// The token of the latest grant.
    pub token: u32,
    /// The time at which its lease ends.
    pub until: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
enum Person {
    Alice,
    Bob,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
enum Step {
    Acquire(Person),
    Renew(Person),
    Release(Person),
    Wait { seconds: u32 },
}

/// The lock, and all that it has told its clients.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Service {
    lock: Lock,
    now: u32,
    /// The last token of each person.
    tokens: BTreeMap<Person, u32>,
    /// The person who got the lock last, and the end of that lease.
    lease: Option<(Person, u32)>,
}

impl StateMachine for Service {
    type Command = Step;
    /// False if the lock refuses.
    type Response = bool;

    fn apply_command(&mut self, step: &Step) -> bool {
        match *step {
            Step::Acquire(person) => return self.acquire(person),
            Step::Renew(person) => return self.renew(person),
            Step::Release(person) => self.release(person),
            Step::Wait { seconds } => self.now += seconds,
        }
        true
    }

    /// No request arrives at the very moment at which a lease ends.
    fn random_command(random: &mut Random<'_>) -> Step {
        let (person, seconds) = (random.pick(&[Person::Alice, Person::Bob]), random.pick(&[3, 9, 12]));
        random.pick(&[Step::Acquire(person), Step::Renew(person), Step::Release(person), Step::Wait { seconds }])
    }
}

impl Service {
    fn holder(&self) -> Option<Person> {
        self.lease.filter(|(_, until)| self.now < *until).map(|(person, _)| person)
    }

    fn is_latest(&self, person: Person) -> bool {
        self.lease.is_some_and(|(latest, _)| latest == person)
    }

    fn acquire(&mut self, person: Person) -> bool {
        let (acquire, ..) = code::<(Acquire, Renew, Release)>();
        let Some(token) = acquire(&mut self.lock, self.now) else {
            assert!(self.holder().is_some(), "{person:?} is refused, although the lock is free");
            return false;
        };
        assert!(self.holder().is_none(), "{person:?} gets the lock, although a lease is still running");
        assert!(self.tokens.values().all(|old| token > *old), "the token {token} isn't greater than all earlier ones");
        self.tokens.insert(person, token);
        self.lease = Some((person, self.now + LEASE));
        true
    }

    /// A lease that has ended may be renewed or not, as long as the lock has not been granted again.
    fn renew(&mut self, person: Person) -> bool {
        let (_, renew, _) = code::<(Acquire, Renew, Release)>();
        let Some(&token) = self.tokens.get(&person) else { return false };
        if !renew(&mut self.lock, token, self.now) {
            assert!(self.holder() != Some(person), "{person:?} holds the lock, but can't renew the lease");
            return false;
        }
        assert!(self.is_latest(person), "{person:?} renews a lease, although the lock has been granted again since");
        self.lease = Some((person, self.now + LEASE));
        true
    }

    fn release(&mut self, person: Person) {
        let (.., release) = code::<(Acquire, Renew, Release)>();
        let Some(&token) = self.tokens.get(&person) else { return };
        release(&mut self.lock, token);
        if self.is_latest(person) {
            self.lease = Some((person, self.now));
        }
    }
}

/// Judges the exercise `lock`.
pub fn judge(acquire: Acquire, renew: Renew, release: Release) -> Verdict {
    submit((acquire, renew, release));
    let store = KVSServer::<Service, _, _>::new(Raft, Leader).replicas(1);
    hunt_in_code(&store)
        .runs(40)
        .requests(40)
        .without_faults()
        .without_progress()
        .without_invariants()
        .check_assertions()?;
    Ok(())
}
