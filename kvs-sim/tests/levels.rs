//! The challenges: the run in each file breaks its guarantee with exactly `par` faults, the fewest known. With the
//! missing rule on, the same run breaks nothing.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;

use kvs_check::Budget;
use kvs_core::fault::Fault;
use kvs_core::process::NodeId;
use kvs_core::time::{Span, Time};
use kvs_core::zoo::Architecture;
use kvs_sim::check::{Attempt, Judge, Run, Standing, play};
use kvs_sim::explore::{Breach, Hunt, RequestMix, shrink};
use kvs_sim::schedule::{ChallengeSpec, Schedule, ScheduleOutcome};
use kvs_sim::{Input, Links, Recording, Runner};

/// A level, with the run in its file.
struct Solved {
    name: String,
    level: ChallengeSpec,
    run: ScheduleOutcome,
}

fn levels() -> Vec<Solved> {
    let folder = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../book/lessons/levels");
    let files = fs::read_dir(folder).expect("the folder of levels").map(|entry| entry.expect("a file").path());
    let mut files: Vec<_> = files.filter(|path| path.extension().is_some_and(|ending| ending == "kvs")).collect();
    files.sort();
    let solved = files.into_iter().map(|path| {
        let name = path.file_stem().expect("a name").to_string_lossy().into_owned();
        let text = fs::read_to_string(&path).expect("text");
        let schedule = Schedule::parse(&text).unwrap_or_else(|error| panic!("{name}: {error}"));
        let level = schedule.front.level.clone().unwrap_or_else(|| panic!("{name} is no level"));
        let run = play(&schedule, &mut ());
        assert_eq!(run.failure, None, "{name}");
        Solved { name, level, run }
    });
    solved.collect()
}

fn with_rule(level: &ChallengeSpec, recording: &Recording) -> Recording {
    let mut repaired = Recording::new(level.with_rule(&recording.architecture), recording.seed);
    repaired.swap_tail(0, recording.inputs().to_vec());
    repaired
}

#[test]
fn most_stores_have_levels() {
    let levels = levels();
    let stores: BTreeSet<_> = levels.iter().map(|solved| solved.run.recording.architecture.name()).collect();
    assert!(levels.len() >= 8 && stores.len() >= 8, "{} levels of {} stores", levels.len(), stores.len());
}

/// Judges a recording up to an instant.
fn judged(level: &ChallengeSpec, recording: &Recording, until: Time) -> Attempt {
    let runner = Runner::until(recording.clone(), until);
    let run = Run::so_far(&runner);
    Attempt::new(level, &mut Judge::new(&recording.architecture), &run, Budget::PATIENT)
}

/// Each file breaks its guarantee with par faults, and the same run with the rule on keeps it.
#[test]
fn levels_break_with_par_faults_unless_the_rule_is_on() {
    for Solved { name, level, run } in levels() {
        let attempt = judged(&level, &run.recording, run.end);
        assert!(matches!(attempt.standing, Standing::Broken(_)), "{name}: {:?}", attempt.standing);
        assert_eq!(u32::try_from(attempt.faults.len()), Ok(level.par), "{name}: {:?}", attempt.faults);
        // Check again later, when pending operations had time to finish.
        for later in [Span::ZERO, Span::from_secs(20)] {
            let kept = judged(&level, &with_rule(&level, &run.recording), run.end + later);
            assert_eq!(kept.standing, Standing::Kept, "{name}, with the rule");
        }
    }
}

#[test]
fn every_fault_of_a_solution_is_necessary() {
    for Solved { name, level, run } in levels() {
        let inputs = run.recording.inputs();
        let faults = (0..inputs.len()).filter(|place| inputs[*place].1.fault().is_some());
        for fault in faults {
            let mut fewer = inputs.to_vec();
            fewer.remove(fault);
            let mut recording = Recording::new(run.recording.architecture.clone(), run.recording.seed);
            recording.swap_tail(0, fewer);
            let attempt = judged(&level, &recording, run.end);
            assert!(!matches!(attempt.standing, Standing::Broken(_)), "{name} needs no {:?}", inputs[fault].1);
        }
    }
}

/// Random runs break the guarantee as well, but never with fewer faults than par.
#[test]
fn no_search_beats_par() {
    const WORLDS: u64 = 40;
    const SHRUNK: usize = 2;
    let mut compared = 0;
    for Solved { name, level, run } in levels() {
        let workload = RequestMix { moves: 20, ..RequestMix::default() };
        let usual = Hunt::new(run.recording.architecture.clone());
        let without_faults = Hunt {
            faults: usual.faults.iter().filter(|fault| matches!(fault, Fault::Resharding | Fault::Roaming)).collect(),
            workload,
            watches_inside: false,
            ..usual
        };
        let with_faults = Hunt {
            faults: Hunt::new(without_faults.architecture.clone()).faults.without(&[Fault::BadLinks]),
            ..without_faults.clone()
        };
        if level.par > 0 {
            assert!((1..=WORLDS).all(|seed| without_faults.world(seed).is_none()), "{name} needs no fault");
        }
        let found = (1..=WORLDS).filter_map(|seed| with_faults.world(seed));
        let of_goal =
            found.filter(|found| matches!(&found.breach, Breach::Claim(guarantee, _) if *guarantee == level.goal));
        for found in of_goal.take(SHRUNK) {
            let smallest = shrink(&found, &mut |progress| progress.tried < 400);
            let attempt = judged(&level, &smallest.recording, smallest.at);
            let faults = u32::try_from(attempt.faults.len()).expect("few");
            assert!(
                faults >= level.par,
                "{name} can be broken with {faults}:\n{}",
                Schedule::from_recording(&smallest.recording)
            );
            compared += 1;
        }
    }
    assert!(compared > 0, "the search found no run to compare");
}

/// Each level's missing rule is a safety option, and all answers to choose from differ.
#[test]
fn every_missing_rule_is_a_safety_option() {
    for Solved { name, level, run } in levels() {
        let (broken, repaired) = (&run.recording.architecture, level.with_rule(&run.recording.architecture));
        let (spec, _) = broken.options().find(|(spec, _)| spec.name == level.option.0).expect("an option");
        assert_eq!(spec.group, "Safety", "{name}");
        let value = |architecture: &Architecture| architecture.option(spec.name).map(|value| value.to_string());
        assert_ne!(value(broken), value(&repaired), "{name}");
        assert_eq!(value(&repaired), Some(level.option.1.clone()), "{name}");
        let rules: BTreeSet<_> = level.rules.iter().map(|rule| &rule.text).collect();
        assert!(rules.len() == level.rules.len() && rules.len() >= 3, "{name}");
    }
}

/// If a fault ends a guarantee, a later violation does not count.
#[test]
fn violations_after_a_guarantee_has_ended_do_not_count() {
    let text = "zoo local dedupe=off\nlevel linearizable par 1 missing dedupe=on\nright \"a\": \"so\"\nwrong \"b\": \
                \"no\"\nput x=1 expect ok\ncrash S1\nrestart S1\nget x expect none";
    let schedule = Schedule::parse(text).expect("a valid schedule");
    let run = schedule.run(&mut ());
    let attempt = judged(schedule.front.level.as_ref().expect("a level"), &run.recording, run.end);
    assert!(matches!(&attempt.standing, Standing::Over(faults) if faults.len() == 1), "{:?}", attempt.standing);
    assert_eq!(attempt.faults, [Fault::Crash]);
}

#[test]
fn repairs_do_not_count_as_faults() {
    let text = "zoo replicated\ntraffic every 1s keys 2 reads 50%\ncut R1 | R2 R3\nheal\nisolate R2\nheal R2 | R1 R3\n\
                crash R1\nrestart R1\nwipe R1\nrestart R1\npause R2\nresume R2\n\
                clock R3 +1s\nclock R3 +0s\ndrop next Rumor\nhold Rumor\nput x=1 -> R2\nrun 500ms\nrelease Rumor\n\
                links loss=10%\nfire GossipTick R1\n\
                C2: put y=1 -> R1\nduplicate Request\nhold Request #1\nrelease Request #1\ndeliver Request #1\ndrop \
                Request #1";
    let run = Schedule::parse(text).expect("a valid schedule").run(&mut ());
    assert_eq!(run.failure, None);
    let kinds: Vec<Fault> = run.recording.inputs().iter().filter_map(|(_, input)| input.fault()).collect();
    use Fault::{BadLinks, Crash, CutLink, Delay, Duplicate, EarlyTimer, Loss, Partition, Pause, Skew, Wipe};
    assert_eq!(kinds[..8], [Partition, Partition, Crash, Wipe, Pause, Skew, Loss, Delay]);
    assert_eq!(kinds[8..], [BadLinks, EarlyTimer, Duplicate, Delay, Delay, Loss]);
    assert_eq!(Input::Cut(Links::pair(NodeId(0), NodeId(1))).fault(), Some(CutLink));
}
