//! The commands that need no cluster: they exit with the right status, and refuse invalid arguments.

use std::io::Write;
use std::process::{Command, Output, Stdio};

use kvs_core::catalog;
use serde_json::Value;

use crate::KVS;

fn kvs(command: &str, arguments: &[&str]) -> Output {
    Command::new(KVS)
        .arg(command)
        .args(arguments)
        .output()
        .expect("kvs runs")
}

fn out(output: &Output) -> String {
    String::from_utf8_lossy(&output.stdout).into_owned()
}

/// The openings have expectations of their own.
#[test]
fn openings_run_as_they_say() {
    let catalog = catalog::built_in();
    let stores: Vec<&str> = catalog.stores().iter().map(|store| store.name).collect();
    let output = kvs("run", &stores);
    let told = out(&output);
    assert!(
        output.status.success(),
        "{told}{}",
        String::from_utf8_lossy(&output.stderr)
    );
    assert_eq!(told.matches("all expectations hold").count(), stores.len());
}

#[test]
fn every_name_of_a_store_runs_a_story_of_that_store() {
    for store in catalog::built_in().stores() {
        for name in store.other_names.iter().copied().chain([store.name]) {
            let schedule =
                kvs_sim::schedule::Schedule::parse(&out(&kvs("run", &[name, "--source"])), &catalog::built_in())
                    .expect("a story");
            assert_eq!(schedule.config.name(), store.name, "{name}");
            assert!(
                !schedule.lines.is_empty() && kvs("stores", &[name]).status.success(),
                "{name}"
            );
        }
    }
}

#[test]
fn run_takes_options_of_the_store() {
    let output = kvs("run", &["transactions", "check-conflicts=off"]);
    assert_eq!(output.status.code(), Some(1), "the story expects a conflict");
    assert!(
        out(&output).starts_with("== transactions: zoo transactions check-conflicts=off\n"),
        "{}",
        out(&output)
    );
}

/// Gossip doesn't guarantee linearizability, so this is no violation. The page explains it all the same.
#[test]
fn run_explains_an_anomaly() {
    let mut run = Command::new(KVS);
    let mut run = run
        .args(["run", "-"])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .expect("it runs");
    let schedule = "zoo gossip\ncut R1 | R2 R3\nC1: put k=x -> R1 expect ok\nC2: get k -> R3 expect none\n";
    run.stdin
        .take()
        .expect("it listens")
        .write_all(schedule.as_bytes())
        .expect("it reads all of it");
    let output = run.wait_with_output().expect("it ends");
    let told = out(&output);
    for piece in [
        "-: anomaly at ",
        "This stale read breaks linearizability",
        "prevents the anomaly",
        "Try it: zoo ",
    ] {
        assert!(output.status.success() && told.contains(piece), "{piece}: {told}");
    }
}

#[test]
fn run_shrinks_a_long_run_before_it_says_why() {
    let mut run = Command::new(KVS);
    let mut run = run
        .args(["run", "-q", "-"])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .expect("it runs");
    let schedule =
        "zoo raft reads=local routing=sticky\nrun 3s\ncut S1 | S2 S3\ntraffic every 100ms keys 1 reads 50%\nrun 3s\n";
    run.stdin
        .take()
        .expect("it listens")
        .write_all(schedule.as_bytes())
        .expect("it reads all of it");
    let told = out(&run.wait_with_output().expect("it ends"));
    let (long, small) = told
        .split_once("are enough to break the same guarantee")
        .unwrap_or_else(|| panic!("{told}"));
    assert!(
        long.contains("The run is too long") && !long.contains(" sends `"),
        "{told}"
    );
    assert!(
        small.contains("zoo raft") && !small.contains("traffic") && small.contains(" sends `"),
        "{told}"
    );
}

#[test]
fn run_reports_success_failures_and_parse_errors() {
    let scene = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../kvs-sim/tests/schedules/retry_after_lost_reply.kvs"
    );
    let holds = kvs("run", &["--quiet", scene]);
    assert_eq!(holds.status.code(), Some(0));
    assert!(out(&holds).contains("all expectations hold"));

    let folder = std::env::temp_dir();
    let write = |name: &str, text: &str| {
        let path = folder.join(format!("kvs-{}-{name}.kvs", std::process::id()));
        std::fs::write(&path, text).expect("it is written");
        path.display().to_string()
    };
    let (wrong, broken) = (
        write("wrong", "get k -> R1 expect x\n"),
        write("broken", "get k -> R7\n"),
    );
    let failed = kvs("run", &["--quiet", &wrong]);
    assert_eq!(failed.status.code(), Some(1));
    assert!(
        out(&failed).contains("line 1: expected x, found none"),
        "{}",
        out(&failed)
    );
    let refused = kvs("run", &["--quiet", &broken, "no-such-file"]);
    assert_eq!(refused.status.code(), Some(2));
    assert!(
        String::from_utf8_lossy(&refused.stderr)
            .contains("line 1, column 10: expected a server (R1, R2, R3), not `R7`")
    );
    for file in [wrong, broken] {
        std::fs::remove_file(file).expect("it is removed");
    }
}

#[test]
fn run_exports_one_run_without_other_output() {
    let scene = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../kvs-sim/tests/schedules/retry_after_lost_reply.kvs"
    );
    let first =
        "; kvs-zoo model: map\n{:process 0, :type :invoke, :f :put, :key \"x\", :value \"1\", :time 0, :index 0}\n";
    let output = kvs("run", &["--export", "jepsen", scene]);
    assert_eq!(output.status.code(), Some(0));
    assert!(
        out(&output).starts_with(first) && out(&output).contains(":type :ok"),
        "{}",
        out(&output)
    );
    assert!(!out(&output).contains("all expectations hold") && output.stderr.is_empty());
    for arguments in [
        &["--export"][..],
        &["--export", "pdf", scene],
        &["--export", "jepsen", scene, scene],
    ] {
        let refused = kvs("run", arguments);
        assert_eq!(refused.status.code(), Some(2), "{arguments:?}");
        assert!(refused.stdout.is_empty() && !refused.stderr.is_empty(), "{arguments:?}");
    }
}

#[test]
fn exported_history_gets_the_same_verdict() {
    for (scene, verdict) in [
        ("stale_read", "not linearizable"),
        ("raft_candidate_behind", "linearizable"),
    ] {
        let file = format!("{}/../book/src/scenes/{scene}.kvs", env!("CARGO_MANIFEST_DIR"));
        let exported = kvs("run", &["--export", "jepsen", &file]);
        let mut judge = Command::new(KVS);
        let mut judge = judge
            .args(["check", "-"])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .expect("it runs");
        judge
            .stdin
            .take()
            .expect("it listens")
            .write_all(&exported.stdout)
            .expect("it reads all of it");
        let judged = judge.wait_with_output().expect("it ends");
        assert!(
            out(&judged).starts_with(&format!("-: {verdict}\n")),
            "{scene}: {}",
            out(&judged)
        );
    }
}

/// One call of each command that prints something without a cluster.
const CALLS: [&str; 10] = [
    "stores",
    "stores paxos",
    "run local",
    "hunt local dedupe=off duplication=25% journal=off",
    "check tests/stale_read.edn",
    "survey local",
    "stress",
    "completions bash",
    "--help",
    "--version",
];

fn call(words: &str) -> Command {
    let mut command = Command::new(KVS);
    command
        .args(words.split(' '))
        .env_remove("NO_COLOR")
        .env_remove("CLICOLOR_FORCE");
    command
}

/// As in `kvs stores | head -0`.
#[test]
fn commands_exit_quietly_when_the_output_pipe_is_closed() {
    for words in CALLS.into_iter().chain(["run local --export jepsen"]) {
        let (reader, writer) = std::io::pipe().expect("a pipe");
        drop(reader);
        let ended = call(words).stdout(writer).output().expect("it runs");
        let said = String::from_utf8_lossy(&ended.stderr);
        assert!(
            ended.status.code() == Some(141) && !said.contains("error"),
            "{words}: {said}"
        );
    }
}

#[test]
#[cfg(target_os = "linux")]
fn a_full_disk_is_an_error() {
    let full = || std::fs::File::create("/dev/full").expect("Linux has it");
    for words in CALLS {
        let ended = call(words).stdout(full()).output().expect("it runs");
        let said = String::from_utf8_lossy(&ended.stderr);
        assert!(
            ended.status.code() == Some(2) && said.contains("can't write to standard output"),
            "{words}: {said}"
        );
        assert_eq!(
            call(words)
                .stdout(full())
                .stderr(full())
                .status()
                .expect("it runs")
                .code(),
            Some(2),
            "{words}"
        );
    }
}

#[test]
fn json_is_one_object_a_line() {
    for words in &CALLS[..7] {
        let told = out(&call(words)
            .arg("--json")
            .env("CLICOLOR_FORCE", "1")
            .output()
            .expect("it runs"));
        let is_object = |line| serde_json::from_str::<Value>(line).is_ok_and(|line| line.is_object());
        assert!(
            !told.is_empty() && told.lines().all(is_object) && !told.contains("\\u001b"),
            "{words}: {told}"
        );
    }
}

#[test]
fn errors_are_json_too() {
    for (words, file) in [
        ("check none.edn", Some("none.edn")),
        ("run none.kvs", Some("none.kvs")),
        ("hunt none", None),
    ] {
        let ended = call(words).arg("--json").output().expect("it runs");
        let object: Value = serde_json::from_str(&out(&ended)).expect("one object");
        assert!(
            object["error"].as_str().is_some_and(|why| why.contains("none")),
            "{object}"
        );
        assert_eq!(
            (ended.status.code(), object["file"].as_str(), ended.stderr.len()),
            (Some(2), file, 0)
        );
    }
}

#[test]
fn errors_suggest_names_and_use_those_of_protocols() {
    for (words, expected) in [
        ("run rafft", "did you mean `raft`?"),
        ("run gosip", "did you mean `gossip`?"),
        ("run zookeeper", "each store in `kvs stores` has a built-in one"),
        ("hunt pxaos", "did you mean `paxos`?"),
        ("hunt raft replica=5", "did you mean `replicas`?"),
        (
            "hunt paxos rumors=off",
            "the store `paxos` has no option `rumors`; `kvs stores paxos` lists",
        ),
    ] {
        let said = String::from_utf8(call(words).output().expect("it runs").stderr).expect("text");
        assert!(said.contains(expected), "{words}: {said}");
    }
}

#[test]
fn colours_are_off_in_a_pipe_and_with_no_color() {
    let has_colours = |variables: &[&str]| {
        let output = call("run local")
            .envs(variables.iter().map(|name| (name, "1")))
            .output()
            .expect("it runs");
        output.stdout.contains(&0x1b)
    };
    assert!(has_colours(&["CLICOLOR_FORCE"]));
    assert!(!has_colours(&[]) && !has_colours(&["CLICOLOR_FORCE", "NO_COLOR"]));
}

#[test]
fn duplicate_options_are_refused() {
    let config = concat!(env!("CARGO_MANIFEST_DIR"), "/stress.json");
    for (name, arguments, why) in [
        (
            "hunt",
            &["raft", "replicas=3", "replicas=5"][..],
            "`replicas` is given twice, as 3 and as 5",
        ),
        ("hunt", &["--runs", "1", "local", "--runs=2"], "multiple times"),
        ("run", &["--quiet", "--quiet", "x"], "multiple times"),
        ("check", &["--model", "kv", "--model", "map", "x"], "multiple times"),
        ("stress", &["--seed", "1", "--seed", "2", config], "multiple times"),
    ] {
        let refused = kvs(name, arguments);
        let said = String::from_utf8_lossy(&refused.stderr).into_owned();
        assert!(refused.status.code() == Some(2) && said.contains(why), "{name}: {said}");
    }
}

#[test]
fn check_reports_verdicts_and_proofs() {
    let folder = std::env::temp_dir();
    let write = |name: &str, text: &str| {
        let path = folder.join(format!("kvs-{}-{name}.edn", std::process::id()));
        std::fs::write(&path, text).expect("it is written");
        path.display().to_string()
    };
    let write_of = |value: u32| {
        format!(
            "{{:process 0 :type :invoke :f :write :value {value}}}\n{{:process 0 :type :ok :f :write :value {value}}}\n"
        )
    };
    let read_of = |value: &str| {
        format!("{{:process 1 :type :invoke :f :read}}\n{{:process 1 :type :ok :f :read :value {value}}}\n")
    };
    let good = write("good", &(write_of(1) + &read_of("1")));
    let bad = write("bad", &(write_of(1) + &write_of(2) + &read_of("1")));
    let cut = write("cut", "{:process 0 :type");
    let judged = |arguments: &[&str]| {
        let output = kvs("check", arguments);
        (
            output.status.code(),
            out(&output),
            String::from_utf8_lossy(&output.stderr).into_owned(),
        )
    };
    assert_eq!(
        judged(&[&good]),
        (Some(0), format!("{good}: linearizable\n"), String::new())
    );
    let (code, told, _) = judged(&[&bad, &good]);
    assert_eq!(code, Some(1));
    assert!(told.starts_with(&format!("{bad}: not linearizable\n")), "{told}");
    assert!(told.contains("lines 5 to 6, process 1: read → 1\n"), "{told}");
    assert!(
        told.contains("These operations have an order up to line 5, but not up to line 6."),
        "{told}"
    );
    assert!(told.ends_with(&format!("{good}: linearizable\n")), "{told}");
    let (code, told, cause) = judged(&["--model", "register", &cut, &bad]);
    assert_eq!((code, told.contains("not linearizable")), (Some(2), true));
    assert!(
        cause.contains("line 1: the text ends in the middle of an operation"),
        "{cause}"
    );
    let (code, told, _) = judged(&["--budget", "1", &good]);
    assert_eq!(code, Some(2));
    assert!(
        told.starts_with(&format!(
            "{good}: undecided (the check took too many steps)\n  No violation"
        )),
        "{told}"
    );
    let dead = write("dead", &write_of(1).replace(":ok", ":fail"));
    let (code, told, _) = judged(&[&dead]);
    assert!(
        code == Some(2) && told.contains("undecided (nothing was tested)"),
        "{told}"
    );
    let skew = write(
        "skew",
        "{:type :ok :value [[:r :x nil] [:w :y 1]]} {:type :ok :value [[:r :y nil] [:w :x 1]]}",
    );
    for (level, expected) in [("snapshot-isolation", 0), ("serializable", 1)] {
        let (code, told, _) = judged(&["--level", level, &skew]);
        assert_eq!((code, told.contains("write skew")), (Some(expected), true), "{told}");
    }
    let nil = write("nil", &(read_of("nil") + &read_of("0")));
    assert_eq!(judged(&["--model", "cas-register", "--initial", "0", &nil]).0, Some(0));
    for wrong in [
        &["--model", "queue", &good][..],
        &["--initial", "(", &good],
        &["--fast", &good],
        &[],
        &["no-such"],
    ] {
        let (code, _, cause) = judged(wrong);
        assert_eq!((code, cause.is_empty()), (Some(2), false), "{wrong:?}");
    }
    for file in [good, bad, cut, dead, nil] {
        std::fs::remove_file(file).expect("it is removed");
    }
}

#[test]
fn search_says_what_it_has_tested_and_fails_if_that_is_nothing() {
    let folder = tempfile::tempdir().expect("a folder");
    let file = folder.path().join("vacuous.kvs");
    let check = |command: &str, text: &str, words: &str, code: i32, expected: &str| {
        std::fs::write(&file, text).expect("it is written");
        let path = file.to_str().expect("a path");
        let arguments: Vec<&str> = words
            .split(' ')
            .map(|word| if word == "FILE" { path } else { word })
            .collect();
        let output = kvs(command, &arguments);
        let said = out(&output) + &String::from_utf8_lossy(&output.stderr);
        assert!(
            output.status.code() == Some(code) && said.contains(expected),
            "{text} {words}: {said}"
        );
    };
    for (words, code, expected) in [
        (
            "abd read-quorum=1 --claims-only",
            2,
            "no guarantee to test; name one of linearizable",
        ),
        ("local --guarantee convergent", 2, "choose one of linearizable"),
        ("local loss=100% --safety-only --runs 3", 2, "nothing was tested"),
        (
            "transactions loss=100% --safety-only --faults none --runs 3",
            2,
            "nothing was tested",
        ),
        ("local --reads 100% --safety-only --runs 3", 2, "no write was answered"),
        ("local loss=100% --faults none --runs 3", 2, "nothing was tested"),
        ("local --faults flipped-bit --runs 20", 2, "no run had a flipped bit"),
        (
            "gossip --faults crash,damaged-file --runs 5",
            2,
            "no run had a damaged file",
        ),
        (
            "local journal=on --faults flipped-bit --runs 40",
            0,
            "faults: flipped-bit",
        ),
        (
            "local --faults resharding --runs 5",
            2,
            "a store whose servers can join and leave",
        ),
        (
            "sharded-raft reads=local ordering=multi-paxos",
            2,
            "a later option changes `reads`",
        ),
        (
            "abd replicas=5 --faults crash,cut-link --runs 10",
            0,
            "5 servers; faults: crash, cut-link",
        ),
    ] {
        check("hunt", "", words, code, expected);
    }
    check("hunt", "zoo local\nget x", "FILE --exhaustive", 2, "at least one write");
    check("hunt", "zoo local\nput x=1", "FILE --exhaustive", 0, "has no read");
    check(
        "hunt",
        "zoo raft\nput x=1",
        "FILE --exhaustive",
        2,
        "allow more --timers",
    );
    let silent = include_str!("../../kvs-lesson/templates/store.rs").replace(".claiming(claim)", "");
    std::fs::write(file.with_file_name("silent.rs"), silent).expect("it is written");
    check(
        "hunt",
        "zoo \"silent.rs\"\nput x=1",
        "FILE --exhaustive",
        2,
        "no guarantee to test",
    );
    check(
        "hunt",
        "zoo local fifo=on\nput x=1\nget x",
        "FILE --exhaustive --drops 1",
        0,
        "1 server; faults: drops up to 1",
    );
    let silent = r#"{"test_duration_seconds": 1, "server_packet_loss_rate": 100, "max_retries_server_packet_loss": 1,
        "clients": [{"name": "a", "keys": ["x"], "client_packet_loss_rate": 0, "success_sleep_ms": 1,
        "error_sleep_ms": 1}]}"#;
    check("stress", silent, "FILE", 2, "nothing was tested");
    check(
        "stress",
        "",
        "--seed 1",
        0,
        "1 server; faults: lost requests, lost replies",
    );
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn hunt_is_deterministic_and_its_findings_replay() {
    let hunted = |arguments: &[&str]| {
        let output = kvs("hunt", arguments);
        (
            output.status.code(),
            out(&output),
            String::from_utf8_lossy(&output.stderr).into_owned(),
        )
    };
    let mutant = ["local", "dedupe=off", "duplication=25%", "journal=off"];
    let one = hunted(&[&["--threads", "1"], &mutant[..]].concat());
    let four = hunted(&[&["--threads", "4"], &mutant[..]].concat());
    assert_eq!((one.0, &one.1), (Some(1), &four.1));
    let headline = one.1.lines().next().expect("a headline").trim_start_matches("# ");

    let path = std::env::temp_dir().join(format!("kvs-{}-hunted.kvs", std::process::id()));
    let file = path.display().to_string();
    std::fs::write(&path, &one.1).expect("it is written");
    let replayed = kvs("run", &["--quiet", &file]);
    assert!(out(&replayed).contains(headline), "{}{}", one.1, out(&replayed));

    // The printed schedule contains the expectation that clients see broken.
    let claim = hunted(&[&["--claims-only", "--runs", "500"], &mutant[..]].concat());
    assert!(
        claim.1.contains("\n# This ") && claim.1.contains(" breaks "),
        "an explanation: {}",
        claim.1
    );
    let last = claim.1.lines().last().expect("several lines");
    assert!(last.starts_with("expect ") && last.ends_with(" broken"), "{}", claim.1);
    std::fs::write(&path, &claim.1).expect("it is written");
    assert_eq!(kvs("run", &["--quiet", &file]).status.code(), Some(0), "{}", claim.1);

    // A schedule's calls in every possible order: one duplicated message is enough.
    let calls = "zoo local clients=2\nC1: put k=1\nC2: get k\nC1: put k=2\n";
    std::fs::write(&path, calls).expect("it is written");
    let (code, told, extent) = hunted(&["--exhaustive", "--duplicates", "1", &file]);
    assert_eq!((code, told.as_str()), (Some(0), ""), "{extent}");
    assert!(
        extent.contains("explored all reachable states, no violation found"),
        "{extent}"
    );
    std::fs::write(&path, calls.replace("clients", "dedupe=off clients")).expect("it is written");
    assert_eq!(hunted(&["--exhaustive", "--duplicates", "1", &file]).0, Some(1));
    // In the shrunk run, a client's retry can take the place of the duplicate.
    let (code, told, extent) = hunted(&["--exhaustive", "--keep", "--duplicates", "1", &file]);
    assert_eq!(code, Some(1), "{extent}");
    assert!(
        told.contains("\nduplicate Request ") && extent.contains("on one of the shortest paths"),
        "{told}{extent}"
    );
    std::fs::remove_file(path).expect("it is removed");

    assert_eq!(hunted(&["--runs", "20", "replicated"]).0, Some(0));
    // Clients that don't wait for their replies are not the store's fault. But they test nothing.
    let (code, _, said) = hunted(&["--runs", "20", "smr", "retries=0", "latency-max=300ms"]);
    assert!(code == Some(2) && said.contains("nothing was tested"), "{said}");
    for wrong in [
        &["zab"][..],
        &["--drops", "1", "local"],
        &["--exhaustive", "--seed", "2", "local"],
        &["--keys", "0", "local"],
        &["local", "journal=maybe"],
        &["--faults", "earthquakes", "local"],
        &["--exhaustive", "local"],
        &["no-such.kvs"],
        &["--reads", "101%", "local"],
        &["--runs", "-1", "local"],
        &[],
    ] {
        let (code, told, cause) = hunted(wrong);
        assert_eq!(
            (code, told.is_empty(), cause.is_empty()),
            (Some(2), true, false),
            "{wrong:?}"
        );
    }
}

#[test]
fn stress_is_consistent_on_every_engine_and_reports_config_errors() {
    let config = concat!(env!("CARGO_MANIFEST_DIR"), "/stress.json");
    let output = kvs("stress", &["--engine", "all", config]);
    let told = out(&output);
    assert!(
        output.status.success() && told.matches("linearizable: one order").count() == 3 && told.contains("client_3"),
        "{told}"
    );
    assert_eq!(
        told,
        out(&kvs("stress", &["--engine", "all"])),
        "equal seeds give equal runs"
    );

    let wrong = std::env::temp_dir().join(format!("stress-{}.json", std::process::id()));
    std::fs::write(
        &wrong,
        r#"{"test_duration_seconds": -1, "server_packet_loss_rate": 200, "clients": [{}]}"#,
    )
    .expect("a file");
    let refused = kvs("stress", &[wrong.to_str().expect("a path")]);
    std::fs::remove_file(&wrong).expect("it is there");
    let said = String::from_utf8_lossy(&refused.stderr).into_owned();
    let places = [
        "test_duration_seconds: ",
        "server_packet_loss_rate: ",
        "max_retries_server_packet_loss: ",
        "clients[0].keys: ",
    ];
    assert!(
        refused.status.code() == Some(2) && places.iter().all(|place| said.contains(place)),
        "{said}"
    );
    assert_eq!(kvs("stress", &["--engine", "tape", config]).status.code(), Some(2));
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn run_that_cannot_be_decided_is_no_pass() {
    let output = kvs(
        "hunt",
        &[
            "rabia",
            "clients=8",
            "--moves",
            "160",
            "--keys",
            "12",
            "--seed",
            "4",
            "--runs",
            "1",
        ],
    );
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(
        output.status.code() == Some(2) && errors.contains("could not be decided"),
        "{errors}"
    );
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn hunt_finds_figure_8_with_an_option_that_it_names() {
    let found = out(&kvs(
        "hunt",
        &["raft", "commit-own-term=off", "--runs", "1000", "--keep"],
    ));
    assert!(
        found.contains("leader completeness") && found.contains("The search chose `batch=1`"),
        "{found}"
    );
}
