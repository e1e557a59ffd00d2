//! The mistakes that the hints name, and plain cheats. Each must fail, with a report that has the given words.

use std::collections::BTreeSet;

use kvs_exercises::Verdict;
use kvs_zoo::prelude::*;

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
fn retries() {
    use kvs_exercises::retries::{Account, Deduplicate, judge};

    #[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
    struct Wrong<const MISTAKE: char>(BTreeMap<RequestId, u32>);

    impl<const MISTAKE: char> Deduplicate for Wrong<MISTAKE> {
        fn on_deposit(&mut self, id: RequestId, amount: u32, account: &mut Account) -> Option<u32> {
            let is_late = self.0.keys().any(|other| other.client.node == id.client.node && *other > id);
            match (MISTAKE, self.0.get(&id)) {
                ('n', _) | ('s', Some(_)) => return None,
                ('h', _) => return Some(amount),
                ('b', Some(_)) => return Some(account.balance()),
                (_, Some(balance)) => return Some(*balance),
                ('s' | 'b', None) if is_late => return None,
                _ => {}
            }
            if MISTAKE == 'w' {
                let own = self.0.keys().filter(|other| other.client.node == id.client.node);
                if let Some(oldest) = own.copied().nth_back(9) {
                    self.0.remove(&oldest);
                }
            } else if MISTAKE != 'a' {
                self.0.retain(|other, _| other.client.node != id.client.node);
            }
            self.0.insert(id, account.deposit(amount));
            Some(account.balance())
        }
    }

    let mut refuted = Refuted::default();
    refuted.by("gets no reply", "never answers", judge::<Wrong<'n'>>());
    refuted.by("not linearizable", "answers without depositing", judge::<Wrong<'h'>>());
    refuted.by("gets no reply", "is silent on a retry", judge::<Wrong<'s'>>());
    refuted.by("not linearizable", "answers a retry with the present balance", judge::<Wrong<'b'>>());
    refuted.by("executed twice", "executes a copy of an earlier request", judge::<Wrong<'l'>>());
    refuted.by("executed twice", "remembers a client's last ten requests", judge::<Wrong<'w'>>());
    refuted.by("has grown", "remembers all requests", judge::<Wrong<'a'>>());
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn group_commit() {
    use kvs_exercises::group_commit::{OnRequest, OnTick, judge};
    use solutions::group_commit::{on_request, on_tick};

    let mut refuted = Refuted::default();
    refuted.by("no progress", "never answers", judge(|_, _, _, _| {}, on_tick));
    refuted.by("no progress", "refuses everything", judge(|_, id, _, cx| cx.refuse(id), on_tick));
    let errors: OnRequest = |_, id, _, cx| cx.reply(id, KVSResponse::UNSUPPORTED);
    refuted.by("no progress", "answers with errors", judge(errors, on_tick));
    let eager: OnRequest = |server, id, op, cx| {
        on_request(server, id, op, cx);
        on_tick(server, cx);
    };
    refuted.by("saves twice", "saves at each request", judge(eager, on_tick));
    let hasty: OnRequest = |server, id, op, cx| {
        on_request(server, id, op, cx);
        cx.set_timer((), Span::from_ms(1));
    };
    refuted.by("saves twice", "ticks more often", judge(hasty, on_tick));
    let unsaved: OnRequest = |server, id, op, cx| cx.durably().reply(id, server.data.apply_command(op));
    refuted.by("not linearizable", "replies before the save", judge(unsaved, |server, cx| cx.save(&server.data)));
    let dirty: OnRequest = |server, id, op, cx| match op {
        KVSOperation::Get(_) => cx.reply(id, server.data.apply_command(op)),
        _ => on_request(server, id, op, cx),
    };
    refuted.by("not linearizable", "answers gets at once", judge(dirty, on_tick));
    let overtakes: OnRequest = |server, id, op, cx| match op {
        KVSOperation::Get(_) if server.replies.is_empty() => cx.reply(id, server.data.apply_command(op)),
        _ => on_request(server, id, op, cx),
    };
    refuted.by("not linearizable", "answers gets during a save", judge(overtakes, on_tick));
    let unchanged: OnRequest = |server, id, op, cx| match op {
        KVSOperation::Put(key, value) if server.data.get(key) == Some(value) => cx.reply(id, KVSResponse::PutOk),
        _ => on_request(server, id, op, cx),
    };
    refuted.by("not", "confirms at once a put that changes nothing", judge(unchanged, on_tick));
    let unsynced: OnTick = |server, cx| {
        cx.save(&server.data);
        server.replies.drain(..).for_each(|(id, reply)| cx.reply(id, reply));
    };
    refuted.by("not linearizable", "doesn't wait for the disk", judge(on_request, unsynced));
}

#[test]
fn follower() {
    use kvs_exercises::follower::{OnWrite, judge};
    use solutions::follower::on_write;

    let mut refuted = Refuted::default();
    refuted.by("Its copy should be", "executes nothing", judge(|_, number, _| number));
    refuted.by("It confirms", "confirms nothing", judge(|it, number, write| on_write(it, number, write).min(1) - 1));
    refuted.by("It confirms", "confirms a gap", judge(|it, number, write| on_write(it, number, write).max(number)));
    let skips: OnWrite = |follower, number, write| {
        follower.executed = follower.executed.max(number - 1);
        on_write(follower, number, write)
    };
    refuted.by("write", "skips late writes", judge(skips));
    let forgets: OnWrite = |follower, number, write| {
        follower.early.clear();
        on_write(follower, number, write)
    };
    refuted.by("write", "drops early writes", judge(forgets));
    let hoards: OnWrite = |follower, number, write| {
        follower.early.insert(number, write.clone());
        on_write(follower, number, write)
    };
    refuted.by("It keeps a write", "keeps duplicates", judge(hoards));
}

#[test]
fn causal() {
    use kvs_exercises::causal::{Decision, Receive, judge};
    use solutions::causal::{receive, stamp};

    let mut refuted = Refuted::default();
    refuted.by("`Wait` is wrong", "always waits", judge(stamp, |_, _, _| Decision::Wait));
    refuted.by("`Discard` is wrong", "always discards", judge(stamp, |_, _, _| Decision::Discard));
    refuted.by("`Show` is wrong", "always shows", judge(stamp, |_, _, _| Decision::Show));
    let only_author: Receive = |clock, author, stamp| {
        let mut own = [0; 3];
        own[author] = stamp[author];
        receive(clock, author, own)
    };
    refuted.by("`Show` is wrong", "orders only the posts of one author", judge(stamp, only_author));
    let equal: Receive = |clock, author, stamp| match (0..3).any(|it| it != author && stamp[it] != clock[it]) {
        true if stamp[author] > clock[author] => Decision::Wait,
        _ => receive(clock, author, stamp),
    };
    refuted.by("`Wait` is wrong", "waits for equal counts", judge(stamp, equal));
    let neighbor: Receive = |clock, author, mut stamp| {
        stamp[(author + 2) % 3] = 0;
        receive(clock, author, stamp)
    };
    refuted.by("`Show` is wrong", "compares only two of the counts", judge(stamp, neighbor));
    let keeps: Receive = |clock, author, stamp| match receive(clock, author, stamp) {
        Decision::Discard => Decision::Wait,
        decision => decision,
    };
    refuted.by("shown already", "keeps duplicates", judge(stamp, keeps));
    let merges: Receive = |clock, author, stamp| {
        let decision = receive(clock, author, stamp);
        *clock = [0, 1, 2].map(|server| clock[server].max(stamp[server]));
        decision
    };
    refuted.by("is wrong", "counts posts that wait", judge(stamp, merges));
}

#[test]
fn likes() {
    use kvs_exercises::likes::{Counter, judge};

    #[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
    struct Wrong<const MISTAKE: char>(BTreeMap<(ReplicaId, usize), i64>);

    impl<const MISTAKE: char> Counter for Wrong<MISTAKE> {
        fn add(&mut self, amount: i64, replica: ReplicaId) {
            let number = if MISTAKE == 'e' || (MISTAKE == 'd' && amount < 0) { self.0.len() + 1 } else { 0 };
            if MISTAKE != 'z' {
                *self.0.entry((replica, number)).or_default() += amount;
            }
        }

        fn total(&self) -> i64 {
            self.0.values().sum()
        }
    }

    impl<const MISTAKE: char> Merge for Wrong<MISTAKE> {
        fn merge(&mut self, other: &Self) -> bool {
            let before = self.clone();
            for (key, &theirs) in &other.0 {
                let merge = |mine: &mut i64| *mine = if MISTAKE == '+' { *mine + theirs } else { theirs.max(*mine) };
                self.0.entry(*key).and_modify(merge).or_insert(theirs);
            }
            *self != before
        }
    }

    let mut refuted = Refuted::default();
    refuted.by("the total is 0", "counts nothing", judge::<Wrong<'z'>>());
    refuted.by("idempotent", "adds when it merges", judge::<Wrong<'+'>>());
    refuted.by("update", "has one count for each replica", judge::<Wrong<'1'>>());
    refuted.by("bytes", "keeps each like", judge::<Wrong<'e'>>());
    refuted.by("bytes", "keeps each dislike", judge::<Wrong<'d'>>());

    #[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
    struct ByNode(solutions::likes::Likes);

    impl Counter for ByNode {
        fn add(&mut self, amount: i64, replica: ReplicaId) {
            self.0.add(amount, ReplicaId { node: replica.node, incarnation: 0, epoch: 0 });
        }

        fn total(&self) -> i64 {
            self.0.total()
        }
    }

    impl Merge for ByNode {
        fn merge(&mut self, other: &Self) -> bool {
            self.0.merge(&other.0)
        }
    }

    refuted.by("total", "counts under the same name after a restart", judge::<ByNode>());
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn write_back() {
    use kvs_exercises::write_back::{Answer, Next, OnAnswer, Stamped, judge};
    use solutions::write_back::on_answer;

    let mut refuted = Refuted::default();
    refuted.by("no progress", "never answers", judge(|_, _, _| Next::Wait));
    refuted.by("not linearizable", "finds nothing", judge(|_, _, _| Next::Reply(Stamped::default())));
    let everywhere: OnAnswer = |read, from, answer| match on_answer(read, from, answer) {
        Next::Reply(_) if read.stored.len() < 3 => Next::Wait,
        next => next,
    };
    refuted.by("no progress", "waits for all replicas", judge(everywhere));
    let impatient: OnAnswer = |read, from, answer| match (on_answer(read, from, answer), &read.chosen) {
        (Next::Wait, Some(chosen)) if !read.stored.is_empty() => Next::Reply(chosen.clone()),
        (next, _) => next,
    };
    refuted.by("no majority has it", "waits for one replica", judge(impatient));
    let miscounts: OnAnswer = |read, from, answer| match read.chosen {
        Some(_) => on_answer(read, from, Answer::Stored),
        None => on_answer(read, from, answer),
    };
    refuted.by("no majority has it", "takes a late `Found` for a `Stored`", judge(miscounts));
    let wavers: OnAnswer = |read, from, answer| {
        if let (Answer::Found(value), Some(chosen)) = (&answer, &mut read.chosen) {
            *chosen = value.max(chosen).clone();
        }
        on_answer(read, from, answer)
    };
    refuted.by("no majority has it", "returns the value of a late `Found`", judge(wavers));
    let hasty: OnAnswer = |read, from, answer| {
        if let Answer::Found(value) = &answer
            && *value != Stamped::default()
            && read.chosen.is_none()
        {
            return Next::Store(read.chosen.insert(value.clone()).clone());
        }
        on_answer(read, from, answer)
    };
    refuted.by("not linearizable", "writes back the first value that isn't empty", judge(hasty));
    let newest: OnAnswer = |read, from, answer| match (&answer, &read.chosen) {
        (Answer::Found(value), Some(chosen)) if value > chosen && !read.stored.is_empty() => Next::Reply(value.clone()),
        _ => on_answer(read, from, answer),
    };
    refuted.by("no majority has it", "takes a newer value for the second copy, and returns it", judge(newest));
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
