//! Reads the export with a small parser of its own and compares it with the original run.

mod edn;
mod expected;
mod jepsen;
mod lines;
mod models;
mod verdicts;

use kvs_check::{Budget, foreign};
use kvs_process::store::ClusterConfig;
use kvs_process::time::Time;
use kvs_sim::{History, Recording, export};

use crate::support::parse_schedule;

/// Keys and values with a special meaning in EDN or in other formats, as written in a schedule.
const AWKWARD: [&str; 16] = [
    r#""say \"hi\"""#,
    r#""a\nb""#,
    r#""\u{1f993}\u{200d}\u{1f525}""#,
    r#""semi;colon""#,
    r##""#35;#""##,
    r#""<br/><b>&amp;""#,
    r#""%%{init: {}}%%""#,
    r#""back\\slash\\n""#,
    r#""$$x$$ `y` *z* [w]""#,
    r#""wrap: style: end""#,
    r##""style:#x;""##,
    r#""tab\tbell\u{7}nul\u{0}del\u{7f}nel\u{85}""#,
    r#""line\u{2028}paragraph\u{2029}""#,
    r#""{:type :ok}""#,
    r#""S1 {\"S1\":1}""#,
    r#""""#,
];

/// Messages are held, duplicated, released and lost; servers pause and crash; a link is cut.
const EVENTFUL: &str = "
zoo replicated replicas=3
seed 7
put k=a -> R1
hold Request C1->R1
run 50ms
duplicate Request C1->R1
run 300ms
release Request C1->R1
run 200ms
pause R2
C2: put other=b -> R2
run 100ms
resume R2
run 1s
pause R2
C2: put other=e -> R2
run 100ms
crash R2
run 100ms
restart R2
run 2s
cut R1 | R2 R3
put k=c -> R1
run 1s
links loss=30% duplication=30%
traffic every 50ms keys 3 reads 50%
run 500ms
crash R3
run 500ms
restart R3
heal
run 300ms
isolate R1
hold *->R1
run 600ms
deliver *->R1
drop *->R1
clock R2 -500ms
fire GossipTick R2
run 400ms
traffic off
release *->R1
run 3s
crash R1
put k=d -> R1
run 10s
get k -> R2
run 1s
";

struct Run {
    name: String,
    recording: Recording,
    history: History,
    end: Time,
}

impl Run {
    fn new(name: &str, text: &str) -> Self {
        let schedule = parse_schedule(text).unwrap_or_else(|error| panic!("{name}: {error}\n{text}"));
        let outcome = schedule.run(&mut ());
        assert_eq!(outcome.failure, None, "{name}");
        Self {
            name: name.to_owned(),
            recording: outcome.recording,
            history: outcome.history,
            end: outcome.end,
        }
    }
}

/// Returns all known runs, and some that are harder to export.
fn runs() -> Vec<Run> {
    // A run with a thousand replicas is slow, and its history is like any other.
    let mut texts: Vec<_> = crate::known::schedules()
        .into_iter()
        .filter(|(_, text)| !text.contains("replicas=1000"))
        .collect();
    for zoo in ["local", "replicated replicas=2"] {
        let mut text = format!("zoo {zoo}\n");
        for (place, word) in AWKWARD.iter().enumerate() {
            // The offset is arbitrary: it pairs each key with a different word as its value.
            let other = AWKWARD[(place + 5) % AWKWARD.len()];
            text.push_str(&format!(
                "put {word}={other}\nC2: put {word}={word}\nrun 1s\nget {word}\nrun 300ms\n"
            ));
        }
        text.push_str("delete \"a\\nb\"\nC2: put k=unanswered\n");
        texts.push((format!("awkward {zoo}"), text));
    }
    texts.push((String::from("eventful"), String::from(EVENTFUL)));
    let quiet = "zoo replicated replicas=1\nrun 1ms\n";
    texts.push((String::from("quiet"), String::from(quiet)));
    texts.iter().map(|(name, text)| Run::new(name, text)).collect()
}

/// A transaction is exported as one operation. The tests of isolation cover that.
fn runs_of_gets_and_puts() -> Vec<Run> {
    let is_plain = |config: &ClusterConfig| !config.clients_run_transactions() && config.workload().has_keys();
    runs()
        .into_iter()
        .filter(|run| is_plain(&run.recording.config))
        .collect()
}

fn exported(config: &ClusterConfig, history: &History) -> String {
    let mut text = String::new();
    export::jepsen(&mut text, config, history).expect("writing to a string succeeds");
    text
}

/// Reads an export as the checker for histories from other systems does.
fn import(text: &str) -> foreign::ForeignHistory {
    let mut reader = foreign::Reader::default();
    let history = reader.read(text.as_bytes()).and_then(|()| reader.finish());
    history.unwrap_or_else(|error| panic!("{error}\n{text}"))
}

/// Runs a schedule, and returns that checker's report on its export.
fn report_on_export(schedule: &str) -> foreign::HistoryReport {
    let schedule = parse_schedule(schedule).unwrap_or_else(|error| panic!("{error}\n{schedule}"));
    let text = exported(&schedule.config, &schedule.run(&mut ()).history);
    import(&text)
        .report(&foreign::CheckOptions::default(), Budget::LIVE, &mut |_| {})
        .unwrap_or_else(|error| panic!("{error}\n{text}"))
}
