//! Random moves in every store.

use kvs_explain::lesson::Choice;
use kvs_player::{Command, Player};
use kvs_process::process::NodeId;
use kvs_process::random::{Choose, Stream, StreamPurpose};
use kvs_process::status::EntryState;
use kvs_process::time::Span;
use kvs_sim::world::MessageStatus;
use kvs_sim::{Fate, Input, Runner};

use super::Student;

const MOVES: usize = 30;

fn pick<'a, T>(items: &'a [T], random: &mut Stream) -> Option<&'a T> {
    let count = u32::try_from(items.len()).unwrap();
    items.get(random.choose(count.max(1)) as usize)
}

fn random_move(student: &Student, random: &mut Stream) -> Option<Command> {
    let player = &student.page.run.player;
    let server = NodeId(random.choose(player.config().servers));
    let input = match random.choose(12) {
        0 | 1 => pick(&student.page.run.request_buttons(), random)?.input(player),
        2 if player.world().is_up(server) => Input::Crash(server),
        2 | 3 => (!player.world().is_up(server)).then_some(Input::Restart(server))?,
        4 => {
            return Some(Command::Inputs(
                pick(&student.position().timeouts, random)?.inputs.clone(),
            ));
        }
        5..=7 => return player.next_move_label().map(|_| Command::StepForward),
        choice => {
            let id = pick(&player.sim().waiting_messages(), random)?.id;
            let fate = if choice == 8 { Fate::Drop } else { Fate::Deliver };
            let is_possible = fate == Fate::Drop || !player.world().would_overtake(id);
            is_possible.then_some(Input::Message { id, fate })?
        }
    };
    Some(Command::input(input))
}

/// Makes random moves, and calls `check` after each.
fn play(student: &mut Student, seed: u64, mut check: impl FnMut(&Student)) {
    let mut random = Stream::new(seed, StreamPurpose::Network);
    for _ in 0..MOVES {
        if let Some(command) = random_move(student, &mut random) {
            student.page.apply(command);
            check(student);
        }
    }
}

#[test]
fn each_move_is_answered_and_leaves_no_message_on_its_way() {
    for store in kvs_book::library().catalog().stores() {
        let mut student = Student::start_empty(store.name);
        play(&mut student, 1, |student| {
            let player = &student.page.run.player;
            let headline = student.headline();
            assert!(
                headline.ends_with('.') && !headline.starts_with("You are"),
                "{}: {headline}",
                store.name
            );
            let is_held = |(_, status, _): &_| *status == MessageStatus::Held;
            assert!(
                player.world().in_flight().iter().all(is_held),
                "{}: {headline}",
                store.name
            );
        });
    }
}

/// Hands a run back to the clock with all servers up, and lets a client write until they have caught up.
fn settle(student: &Student) -> Runner {
    let player: &Player = &student.page.run.player;
    let mut runner = Runner::until(player.recording().clone(), player.now());
    runner.act(Input::ByHand(false), &mut ()).unwrap();
    for server in player
        .config()
        .server_ids()
        .filter(|server| !player.world().is_up(*server))
    {
        runner.act(Input::Restart(server), &mut ()).unwrap();
    }
    for _ in 0..2 {
        runner.advance_to(runner.now() + Span::from_secs(3), &mut ());
        let write = student.page.run.request_buttons()[0].input(player);
        runner.act(write, &mut ()).unwrap();
    }
    runner.advance_to(runner.now() + Span::from_secs(3), &mut ());
    runner
}

#[test]
fn an_entry_that_is_called_chosen_is_the_one_that_the_servers_commit_later() {
    for store in ["small-paxos", "small-raft", "raft", "linearizable"] {
        let mut confirmed = 0;
        for seed in 0..6 {
            let mut student = Student::open(store);
            play(&mut student, seed, |student| {
                let player = &student.page.run.player;
                let choice = Choice::find(player.recording(), player.progress());
                assert!(!matches!(choice, Some(Choice::Conflict(..))), "{store}, seed {seed}");
                let Some(Choice::Unlearned(chosen) | Choice::Contested(chosen, _)) = choice else {
                    return;
                };

                let runner = settle(student);
                for server in player.config().server_ids() {
                    let mut log = runner.world().node(server).status().log.into_iter().flatten();
                    if let Some(entry) = log.find(|entry| entry.index == chosen.index)
                        && entry.state >= EntryState::Chosen
                    {
                        assert_eq!(entry.command.as_ref(), Some(&chosen.command), "{store}, seed {seed}");
                        confirmed += 1;
                    }
                }
            });
        }
        assert!(confirmed > 0, "no entry of {store} was called chosen");
    }
}
