//! Saves a run as the draft of a lesson.

use kvs_check::{Budget, Verdict};
use kvs_core::op::{KVSResponse, Outcome, ShownValues};
use kvs_core::time::{Span, Time};
use kvs_sim::Input;
use kvs_sim::check::Judge;
use kvs_sim::schedule::{Expected, Line, QuizAnswer, Schedule, Statement};

use kvs_draw::player::Player;

/// With more operations than this, the draft has no verdicts: judging would take too long.
const OPERATIONS_MAX: usize = 50;

/// The simulated time that a question takes.
const QUESTION: Span = Span::from_ms(1);

/// The run up to its present, with a caption before each input, a question about the last read if that was the last
/// input, and the verdicts at the end. The author replaces the texts. Until then, the lesson runs as it is.
pub fn lesson(player: &Player, title: &str) -> String {
    let mut past = player.recording().clone();
    past.swap_tail(player.inputs_done(), Vec::new());
    let mut schedule = Schedule::told(&past, title);
    schedule.front.rule = Some("Write here what readers should remember.".into());
    schedule.front.try_next = Some("Suggest an experiment here.".into());
    let last = past.inputs().last().map(|(moment, _)| moment.time).unwrap_or_default();
    // The rest is a duration: an instant would be over if the author added a question.
    let rest = |from: Time| Statement::Run(player.now().since(from));
    let end = match question(player) {
        Some([ask, answer]) => vec![ask, rest(last + QUESTION), answer],
        None => vec![rest(last)],
    };
    let statements = end.into_iter().chain(verdicts(player));
    schedule.lines.extend(statements.map(|statement| Line { number: 0, statement }));
    schedule.to_string()
}

/// A question about the result of the last input, and the line that shows the answer. None if the last input isn't a
/// read that has its reply.
fn question(player: &Player) -> Option<[Statement; 2]> {
    let (asked, input) = player.recording().inputs()[..player.inputs_done()].last()?;
    let Input::Call { client, call } = input else { return None };
    let operation = player.last_operation_of(*client).filter(|operation| operation.called == asked.time)?;
    let ended = operation.ended.as_ref().filter(|ended| ended.at <= player.now())?;
    let Outcome::Ok(KVSResponse::GetResult { values, .. }) = &ended.outcome else { return None };
    let answer = |text: String, is_right: bool| {
        let why = if is_right { "Say here why this happens." } else { "Say here why this doesn't happen." };
        QuizAnswer { text, why: why.into(), is_right }
    };
    let question = format!("{} sends {}. What does it get?", player.names().name(*client), call.op);
    let answers = vec![
        answer("Write a wrong answer here".into(), false),
        answer(ShownValues(values).to_string(), true),
        answer("Write another one here".into(), false),
    ];
    let expected = Expected::Values(values.clone());
    Some([Statement::Ask { question, answers }, Statement::ExpectLast { client: *client, expected }])
}

/// The verdicts on the store's guarantees. Leaves out undecided ones, and those that follow from others.
fn verdicts(player: &Player) -> Vec<Statement> {
    let run = player.run().filter(|run| run.operations().len() <= OPERATIONS_MAX);
    let judgements = run.map(|run| Judge::new(player.architecture()).judge(&run, Budget::GLANCE)).unwrap_or_default();
    let promised = || judgements.iter().filter(|judgement| judgement.claim.is_some());
    let is_own = |guarantee| promised().all(|other| !other.guarantee.implied().contains(&guarantee));
    let own = promised().filter(|judgement| is_own(judgement.guarantee));
    let expected = own.filter_map(|judgement| {
        let holds = match judgement.verdict {
            Verdict::Holds => true,
            Verdict::Broken(_) => false,
            Verdict::Undecided(_) => return None,
        };
        Some(Statement::ExpectVerdict { guarantee: judgement.guarantee, holds })
    });
    expected.collect()
}

/// A file name for a lesson with this title: lowercase letters and digits, with `_` between words.
pub fn file_name(title: &str) -> String {
    const LONGEST: usize = 40;
    let words = title.split(|character: char| !character.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
    let name: String = words.collect::<Vec<_>>().join("_").to_ascii_lowercase().chars().take(LONGEST).collect();
    let name = name.trim_end_matches('_');
    format!("{}.kvs", if name.is_empty() { "lesson" } else { name })
}

#[cfg(test)]
mod tests {
    use kvs_core::catalog;
    use kvs_sim::Recording;
    use kvs_sim::check::play;

    use super::*;
    use kvs_draw::command::Command;
    use kvs_draw::player::script;

    #[test]
    fn a_run_up_to_the_present_becomes_a_valid_lesson() {
        let architecture = catalog::find("local").expect("a store").architecture();
        let mut player = Player::new(Recording::new(architecture, 3));
        for text in ["C1: put x=1 expect ok", "drop next Response; run 40ms; C2: get x; run 3s", "crash S1; run 1s"] {
            let command = script::command(&player, text).expect("it is valid");
            let _changes = player.apply(command).expect("it is done");
        }
        // Inputs after the present are not part of the lesson.
        let _changes = player.apply(Command::Seek(Time::from_us(2_500_000))).expect("an instant");
        let text = lesson(&player, "Lost \"and\" found");
        let schedule = Schedule::parse(&text).unwrap_or_else(|error| panic!("{error}\n{text}"));
        assert_eq!(schedule.front.title.as_deref(), Some("Lost \"and\" found"));
        let outcome = play(&schedule, &mut ());
        assert_eq!((outcome.failure, outcome.end), (None, player.now()), "{text}");
        assert_eq!(outcome.recording.inputs(), &player.recording().inputs()[..player.inputs_done()]);
        assert!(text.contains("say \"C1 sends put x=1.\"") && text.contains("expect linearizable holds"), "{text}");
        assert!(text.contains("ask \"C2 sends get x. What does it get?\"") && text.contains("right \"1\""), "{text}");
        assert!(!text.contains("crash"), "{text}");
    }

    #[test]
    fn the_file_name_is_derived_from_the_title() {
        assert_eq!(file_name("Two siblings, again!"), "two_siblings_again.kvs");
        assert_eq!(file_name("../../etc"), "etc.kvs");
        assert_eq!(file_name("שלום"), "lesson.kvs");
        assert_eq!(file_name(&"long ".repeat(30)).len(), "long_long_long_long_long_long_long_long.kvs".len());
    }
}
