//! Careless readers play the book's tasks: they leave out clicks of the solution, swap them, and add faults and
//! requests of their own. Each win is then checked against the scene's text and the reader's recording.

use kvs_lesson::author::SimulatedReader;
use kvs_lesson::playthrough::SceneAction;
use kvs_process::model::{KVSOperation, Outcome, Value};
use kvs_process::process::NodeId;
use kvs_process::random::{Choose, Stream, StreamPurpose};
use kvs_process::time::Time;
use kvs_sim::schedule::{Control, ExpectedOutcome, Schedule, Statement, Task};
use kvs_sim::{Input, Links, Runner};

use super::{at_task_of, result};
use crate::effort::effort;
use crate::scenes::{is_whole_book, scenes_with};
use crate::sweep::sweep;

/// Whether an input is a fault of some kind.
type IsFault = fn(&Input) -> bool;

/// The words with which a text can blame a kind of fault.
const FAULT_WORDS: [(&[&str], IsFault); 2] = [
    (&["crash", "reboot", "restart"], |input| matches!(input, Input::Crash(_))),
    (&["the cut", "cut off", "wall", "partition"], |input| matches!(input, Input::Cut(_))),
];

#[derive(Clone, Debug)]
enum Click {
    Control(SceneAction),
    Stage(Input),
}

/// Returns the task, and the lines of its solution without their expectations.
fn task_of(schedule: &Schedule) -> (Task, Vec<Statement>) {
    let mut statements = schedule.lines.iter().map(|line| line.statement.clone());
    let task = statements.find_map(|statement| match statement {
        Statement::Task(task) => Some(task),
        _ => None,
    });
    let solution = statements.map(|statement| match statement {
        Statement::Call { client, call, .. } => Statement::Call { client, call, expect: None },
        other => other,
    });
    (task.unwrap(), solution.collect())
}

fn clicks_of(schedule: &Schedule, mut solution: &[Statement]) -> Vec<Click> {
    let header = &schedule.header;
    let mut clicks = Vec::new();
    while let Some(statement) = solution.first() {
        let button = header.buttons.iter().position(|button| solution.starts_with(&button.statements));
        let control = header.controls.iter().enumerate().find_map(|(control, choices)| {
            let position = match (choices, statement) {
                (Control::Setting(setting), Statement::Set { option, value }) if setting.option == option => {
                    setting.values.iter().position(|choice| choice == value)
                }
                (Control::Slider(slider), _) => slider.positions.iter().position(|(_, effect)| effect == statement),
                _ => None,
            };
            Some(SceneAction::SetControl { control, position: position? })
        });
        clicks.extend(match (button.map(SceneAction::Press).or(control), statement) {
            (Some(action), _) => Some(Click::Control(action)),
            (None, Statement::Act(input)) => Some(Click::Stage(input.clone())),
            (None, Statement::Call { client, call, .. }) => {
                Some(Click::Stage(Input::call(*client, call.op.clone(), call.to)))
            }
            _ => None,
        });
        solution = &solution[button.map_or(1, |index| header.buttons[index].statements.len())..];
    }
    clicks
}

fn below(count: usize, random: &mut Stream) -> usize {
    random.choose(count.try_into().unwrap()) as usize
}

fn stray_click(schedule: &Schedule, reader: &SimulatedReader, random: &mut Stream) -> Click {
    let config = &schedule.config;
    let nodes = |ids: &mut dyn Iterator<Item = NodeId>| ids.collect::<Vec<_>>();
    let servers = nodes(&mut config.server_ids());
    let clients = nodes(&mut config.client_ids());
    let server = servers[below(servers.len(), random)];
    let client = clients[below(clients.len(), random)];
    let others: Vec<NodeId> = servers.iter().copied().filter(|other| *other != server).collect();
    let key = reader.scene().keys().and_then(|keys| keys.first().cloned());
    Click::Stage(match (below(9, random), key) {
        (0 | 1, _) => Input::Crash(server),
        (2, _) => Input::Restart(server),
        (3, _) if !others.is_empty() => Input::Cut(Links::pair(server, others[below(others.len(), random)])),
        (4, _) if !others.is_empty() => Input::Cut(Links::Between(vec![vec![server], others])),
        (5, _) => Input::Cut(Links::pair(server, client)),
        (6, Some(key)) => Input::call(client, KVSOperation::Put(key, Value::new("7").unwrap()), Some(server)),
        (7 | 8, _) if !schedule.header.buttons.is_empty() => {
            return Click::Control(SceneAction::Press(below(schedule.header.buttons.len(), random)));
        }
        _ => Input::HealAll,
    })
}

/// Plays until the task is won, and returns whether it is.
fn play_carelessly(schedule: &Schedule, reader: &mut SimulatedReader, random: &mut Stream) -> bool {
    let (_, solution) = task_of(schedule);
    let mut clicks = clicks_of(schedule, &solution);
    for _ in 0..=below(3, random) {
        let place = below(clicks.len() + 1, random);
        match below(4, random) {
            0 if place < clicks.len() => drop(clicks.remove(place)),
            1 if place < clicks.len() => clicks[..=place].rotate_right(1),
            _ => clicks.insert(place, stray_click(schedule, reader, random)),
        }
    }

    reader.wants_reduced_motion = below(4, random) == 0;
    for click in clicks {
        // The page refuses some clicks, such as a put into a store that has only transactions.
        let _refused = match click {
            Click::Control(action) => reader.perform(action),
            Click::Stage(input) => reader.act(input),
        };
        let wait_ms = [200, 2_000, 6_000][below(3, random)];
        if reader.watch(wait_ms, &mut SimulatedReader::has_won).unwrap() {
            return true;
        }
    }
    reader.watch(15_000, &mut SimulatedReader::has_won).unwrap()
}

fn is_outage(input: &Input) -> bool {
    matches!(input, Input::Crash(_) | Input::Cut(_) | Input::Pause(_))
}

/// If the solution has a person ask after all of its outages, she must also have asked after all of the reader's.
fn assert_answers_are_fresh(schedule: &Schedule, reader: &SimulatedReader) {
    let (task, solution) = task_of(schedule);
    let last_outage = solution.iter().rposition(|line| matches!(line, Statement::Act(input) if is_outage(input)));
    let Some(last_outage) = last_outage else { return };
    let outages = reader.player.past_inputs().iter().filter(|(_, input)| is_outage(input));
    let latest = outages.map(|(at, _)| at.time).max().unwrap_or(Time::ZERO);

    for goal in &task.goals {
        let Statement::ExpectLast { client, expected } = goal else { continue };
        let asks = |line: &Statement| matches!(line, Statement::Call { client: caller, .. } if caller == client);
        if solution[last_outage..].iter().any(asks) {
            let operation = reader.player.last_operation_of(*client).unwrap();
            let has_timed_out = matches!(expected, ExpectedOutcome::Unknown | ExpectedOutcome::Unavailable);
            let time = if has_timed_out { operation.ended.as_ref().unwrap().at } else { operation.called };
            assert!(time >= latest, "{operation:?} is older than the fault at {latest}");
        }
    }
}

/// Returns what the clients have seen and which servers run, if the reader's run is played without some inputs.
fn ending_without(reader: &SimulatedReader, is_omitted: IsFault) -> (Vec<Option<Outcome>>, Vec<String>) {
    let mut recording = reader.player.recording().clone();
    let mut inputs = reader.player.past_inputs().to_vec();
    inputs.retain(|(_, input)| !is_omitted(input));
    recording.swap_tail(0, inputs);
    let runner = Runner::until(recording, reader.player.now());

    let operations = runner.history().operations().iter();
    let outcomes = operations.map(|operation| Some(operation.ended.as_ref()?.outcome.clone()));
    let keys = reader.scene().keys().unwrap_or_default().to_vec();
    let contents = runner.config().server_ids().filter(|server| runner.world().is_up(*server)).map(|server| {
        let node = runner.world().node(server).as_server().unwrap();
        format!("{server:?}: {:?}", keys.iter().map(|key| node.read(key)).collect::<Vec<_>>())
    });
    (outcomes.collect(), contents.collect())
}

/// The faults, servers and values in the author's words must have played a part.
fn assert_words_are_about_the_run(schedule: &Schedule, reader: &SimulatedReader, words: &str) {
    let inputs: Vec<&Input> = reader.player.past_inputs().iter().map(|(_, input)| input).collect();
    for (fault_words, is_fault) in FAULT_WORDS {
        let is_in_solution = reader.scene().first_run().0.inputs().iter().any(|(_, input)| is_fault(input));
        if is_in_solution && fault_words.iter().any(|word| words.to_lowercase().contains(word)) {
            let has_mattered = ending_without(reader, is_fault) != ending_without(reader, |_| false);
            assert!(has_mattered, "“{words}” blames a fault that has changed nothing");
        }
    }

    let is_named = |name: &str| words.split(|letter: char| !letter.is_alphanumeric()).any(|word| word == name);
    let puts = |input: &Input| match input {
        Input::Call { call, .. } => call.op.puts().iter().map(|(_, value)| value.to_string()).collect(),
        _ => Vec::new(),
    };
    let written: Vec<String> = inputs.iter().flat_map(|input| puts(input)).collect();
    let mut names_a_value = false;
    for (_, input) in reader.scene().first_run().0.inputs() {
        if let Input::Crash(server) = input
            && is_named(reader.player.names().name(*server))
        {
            assert!(inputs.contains(&input), "“{words}” names a server that only the author has crashed");
        }
        let is_person = |value: &String| reader.player.names().node(value).is_some();
        for value in puts(input).into_iter().filter(|value| is_named(value) && !is_person(value)) {
            names_a_value = true;
            assert!(written.contains(&value), "“{words}” names a value that only the author has written");
        }
    }
    let is_authors = |value: &str| schedule.to_string().contains(&format!("={value}"));
    let has_own_value = written.iter().any(|value| value == "7" && !is_authors(value));
    assert!(!(names_a_value && has_own_value), "“{words}” leaves out the reader's own value");
}

/// The slow step makes more than 2,000 plays.
#[test]
fn no_win_rests_on_an_old_answer_or_blames_what_played_no_part() {
    let plays_per_task = effort(3, 36);
    let mut random = Stream::new(1, StreamPurpose::Workload);
    let mut plays = 0;
    let mut wins = 0;
    let mut narrated_wins = 0;

    sweep(scenes_with("task"), |_, text| {
        let schedule = Schedule::parse(&text, crate::library().with_plain_names().catalog()).unwrap();
        let (task, _) = task_of(&schedule);
        for _ in 0..plays_per_task {
            let mut reader = at_task_of(&text);
            plays += 1;
            if !play_carelessly(&schedule, &mut reader, &mut random) {
                continue;
            }
            wins += 1;
            println!("{}", Schedule::from_recording(reader.player.recording()));

            assert_answers_are_fresh(&schedule, &reader);
            let words = result(&reader);
            let mut authors_texts = task.done.iter().chain(task.conditional_done.iter().map(|(_, text)| text));
            if authors_texts.any(|text| *text == words) {
                assert_words_are_about_the_run(&schedule, &reader, &words);
            } else {
                narrated_wins += 1;
            }
            println!("# {words}\n");
        }
    });

    println!("{plays} plays, {wins} wins, {narrated_wins} of them without the author's words");
    if is_whole_book() {
        assert!(wins > plays / 5, "only {wins} of {plays} plays win");
        assert!((1..wins / 2).contains(&narrated_wins), "{narrated_wins} of {wins} wins lack the author's words");
    }
}
