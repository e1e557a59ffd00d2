//! The mistakes that the hints name, and plain cheats. Each must fail, with a report that has the given words.

use std::collections::BTreeSet;

use kvs_exercises::Verdict;

use super::solutions;

/// The judge's verdicts on several mistakes, so that one run of a test names all that get through.
#[derive(Default)]
struct Refuted(Vec<String>);

impl Refuted {
    fn by(&mut self, words: &str, mistake: &str, verdict: Verdict) {
        let report = verdict.map_or_else(|report| report.to_string(), |()| "it passes".into());
        println!("{mistake}: {report}\n");
        if !report.lines().next().unwrap_or_default().contains(words) {
            self.0.push(format!("{mistake}: expected “{words}”, but {report}"));
        }
    }
}

impl Drop for Refuted {
    fn drop(&mut self) {
        assert!(self.0.is_empty(), "{}", self.0.join("\n\n"));
    }
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn lock() {
    use kvs_exercises::lock::{LEASE, Lock, Release, Renew, judge};
    use solutions::lock::{acquire, release, renew};

    let mut refuted = Refuted::default();
    refuted.by("the lock is free", "never grants", judge(|_, _| None, renew, release));
    refuted.by("can't renew", "never renews", judge(acquire, |_, _, _| false, release));
    refuted.by("the lock is free", "never releases", judge(acquire, renew, |_, _| {}));
    refuted.by("lease", "lets any token release", judge(acquire, renew, |lock, _| lock.until = 0));
    let any: Renew = |lock, _, now| renew(lock, lock.token, now);
    refuted.by("granted again since", "lets any token renew", judge(acquire, any, release));
    let adds: Renew = |lock, token, now| {
        let is_holder = renew(&mut lock.clone(), token, now);
        lock.until += if is_holder { LEASE } else { 0 };
        is_holder
    };
    refuted.by("the lock is free", "adds to the old lease", judge(acquire, adds, release));
    let pretends: Renew = |lock, token, now| renew(&mut lock.clone(), token, now);
    refuted.by("lease", "confirms a renewal without making it", judge(acquire, pretends, release));
    let resets: Release = |lock, token| {
        if token == lock.token {
            *lock = Lock::default();
        }
    };
    refuted.by("isn't greater", "counts from 1 again", judge(acquire, renew, resets));
}

#[test]
fn ring() {
    use kvs_exercises::ring::{Replicas, Ring, Server, judge};
    use solutions::ring::replicas;

    fn distinct<K: Ord>(ring: &Ring, key: &str, by: fn(Server) -> K) -> Vec<Server> {
        let mut seen = BTreeSet::new();
        ring.walk(key).filter(|server| seen.insert(by(*server))).take(3).collect()
    }

    let mut refuted = Refuted::default();
    refuted.by("three different servers", "stores nothing", judge(|_, _| Vec::new()));
    refuted.by("fair share", "always takes the same servers", judge(|ring, _| replicas(ring, "")));
    refuted.by("could be in 3 zones", "ignores zones", judge(|ring, key| distinct(ring, key, |server| server)));
    refuted.by("three different servers", "needs three zones", judge(|ring, key| distinct(ring, key, Server::zone)));
    let rehashes: Replicas = |ring, key| replicas(ring, &format!("{key}/{}", ring.walk(key).count()));
    refuted.by("an old server", "depends on the number of servers", judge(rehashes));
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn write_skew() {
    use kvs_exercises::write_skew::{DOCTORS, GoHome, Transaction, judge};
    use solutions::write_skew::go_home;

    fn is_covered(txn: &Transaction, me: &str) -> bool {
        DOCTORS.into_iter().any(|other| other != me && txn.get(other))
    }

    let mut refuted = Refuted::default();
    refuted.by("can't go home", "lets no doctor go", judge(|_, _| {}));
    refuted.by("Ann can't go home", "keeps Ann", judge(|txn, me| txn.put(me, me == "Ann")));
    let recalls: GoHome = |txn, me| DOCTORS.into_iter().for_each(|doctor| txn.put(doctor, doctor != me));
    refuted.by("changes whether", "calls the others back", judge(recalls));
    let rereads: GoHome = |txn, me| {
        txn.put(me, false);
        txn.put(me, !is_covered(txn, me));
    };
    refuted.by("no doctor is on call", "reads again after its write", judge(rereads));
    let signs: GoHome = |txn, me| {
        txn.put(&format!("{me} has left"), true);
        txn.put(me, !is_covered(txn, me));
    };
    refuted.by("no doctor is on call", "writes another key of its own", judge(signs));
    let optimistic: GoHome = |txn, me| match DOCTORS.into_iter().all(|doctor| txn.get(doctor)) {
        true => txn.put(me, false),
        false => go_home(txn, me),
    };
    refuted.by("no doctor is on call", "takes care only if just one other is on call", judge(optimistic));

    // Another right answer: all transactions write one key.
    let shared: GoHome = |txn, me| {
        let mut trial = txn.clone();
        go_home(&mut trial, me);
        txn.put(me, trial.get(me));
        txn.put("shift", true);
    };
    judge(shared).unwrap();
}

#[test]
fn overload() {
    use kvs_exercises::overload::{Next, judge};

    let mut refuted = Refuted::default();
    refuted.by("doesn't recover", "never works", judge(|_, _| None));
    refuted.by("a burst", "drops all that waits", judge(|queue, _| std::mem::take(queue).pop_back()));
    refuted.by("a burst", "serves the newest first", judge(|queue, _| queue.pop_back()));
    let expired: Next = |queue, now| {
        queue.retain(|attempt| attempt.deadline() > now);
        queue.pop_front()
    };
    refuted.by("the server", "skips only attempts that have expired", judge(expired));
    let limited: Next = |queue, _| {
        queue.truncate(59);
        queue.pop_front()
    };
    refuted.by("the server", "has a limit that fits one timeout", judge(limited));
}
