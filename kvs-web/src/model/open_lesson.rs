//! The user's progress through a lesson: its stops, the chosen answers, and the playback speed between stops.

use std::rc::Rc;

use kvs_core::time::{Span, Time};
use kvs_core::zoo::Guarantee;
use kvs_sim::Recording;
use kvs_sim::check::play_within;
use kvs_sim::schedule::{Failure, Figure, QuizAnswer, RunLimits, Schedule, ScheduleOutcome, Words};

use crate::model::pace::Pace;
use crate::model::progress::LessonMark;
use crate::model::share;
use kvs_draw::command::Speed;

/// A lesson and the user's progress in it.
#[derive(Clone, Debug, PartialEq)]
pub struct Lesson {
    /// The lesson's title.
    pub title: Option<String>,
    /// The name of its file, if it comes with the playground.
    pub file: Option<&'static str>,
    /// Its schedule, if it doesn't come with the playground: then its address has to contain it.
    pub text: Option<Rc<str>>,
    /// What it teaches, in one sentence.
    pub rule: Option<String>,
    /// A suggestion for an experiment after the lesson.
    pub try_next: Option<String>,
    /// The figure that shows its point. None: the store's own.
    pub figure: Option<Figure>,
    /// The nodes and kinds of messages that its figures leave out.
    pub hidden: Vec<String>,
    /// The runs of the lesson: one, or one with a bug and one with the fix.
    halves: Rc<[Half]>,
    stops: Rc<[Stop]>,
    stop_index: usize,
    /// The highest index that was current so far.
    furthest: usize,
    /// The chosen answer of each question, by the question's stop.
    chosen: Vec<Option<usize>>,
    /// Whether the user has left the lesson, by changing the run or playing freely. The lesson waits.
    is_away: bool,
}

/// One run of a lesson.
#[derive(Debug, PartialEq)]
struct Half {
    recording: Recording,
    pace: Pace,
    verdicts: Vec<(Guarantee, bool)>,
}

impl Half {
    fn new(outcome: &ScheduleOutcome) -> Self {
        let verdicts = outcome.verdicts.iter().map(|verdict| (verdict.guarantee, verdict.holds)).collect();
        Self { recording: outcome.recording.clone(), pace: Pace::new(outcome), verdicts }
    }
}

/// The stops of a run: one for each text, and one after each question, at the moment that shows the answer.
fn stops(half: usize, outcome: &ScheduleOutcome) -> impl Iterator<Item = Stop> {
    outcome.words.iter().flat_map(move |(at, words)| {
        let (shows, answered) = match words {
            Words::Caption(text) => (Shows::Caption(text.clone()), None),
            Words::Question { question, answers, shown } => {
                let question = Shows::Question { text: question.clone(), answers: answers.clone() };
                (question, shown.as_ref().map(|shown| Stop { half, at: shown.at, shows: Shows::Explanation }))
            }
        };
        [Some(Stop { half, at: *at, shows }), answered].into_iter().flatten()
    })
}

/// A moment at which the run waits for the user.
#[derive(Debug, PartialEq)]
struct Stop {
    half: usize,
    at: Time,
    shows: Shows,
}

/// The kind of text beside the picture.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Shows {
    /// A caption.
    Caption(String),
    /// A question about what happens next.
    Question {
        /// The question.
        text: String,
        /// Its answers, in order.
        answers: Vec<QuizAnswer>,
    },
    /// The explanation of the question at the stop before. The run has just shown the answer.
    Explanation,
    /// The end: the rule, the guarantees, and a suggestion.
    End,
}

/// An action in a lesson.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LessonStep {
    /// Play to the next stop; while the run plays, jump there.
    Next,
    /// Go back to the stop before.
    Back,
    /// Watch again what led to the current text.
    Again,
    /// Choose an answer, by its position.
    Answer(usize),
    /// Leave the lesson for a while to explore.
    OnMyOwn,
    /// Leave the lesson, and do what the control of its experiment does.
    Try,
    /// Come back to the lesson.
    Return,
    /// Close the lesson.
    Leave,
}

/// A question and the chosen answer.
#[derive(Clone, Copy, Debug)]
pub struct AskedQuestion<'a> {
    /// The question.
    pub text: &'a str,
    /// Its answers, in order.
    pub answers: &'a [QuizAnswer],
    /// The index of the chosen answer.
    pub chosen: Option<usize>,
}

/// Whether a guarantee holds in each run of a lesson.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LessonVerdict {
    /// The guarantee.
    pub guarantee: Guarantee,
    /// Whether it holds in the first run that has a verdict on it.
    pub holds: bool,
    /// Whether it holds with the fix; None if only one of the runs has a verdict on it.
    pub holds_with_fix: Option<bool>,
}

/// Limits for the run of a schedule. The playground's own files may take longer than schedules from outside.
pub fn limits(file: Option<&str>) -> RunLimits {
    if file.is_some() { RunLimits::TOOL } else { RunLimits::PAGE }
}

impl Lesson {
    /// Creates a lesson from a schedule and the outcome of its first run. Runs the part with the fix, and returns an
    /// error if that fails. Returns None if the schedule has no text.
    pub fn new(
        schedule: &Schedule,
        first: &ScheduleOutcome,
        file: Option<&'static str>,
    ) -> Result<Option<Self>, Failure> {
        let (mut halves, mut all) = (vec![Half::new(first)], stops(0, first).collect::<Vec<_>>());
        let mut end = first.end;
        if let Some(fixed) = &schedule.fixed {
            let outcome = play_within(limits(file), fixed, &mut ());
            if let Some(failure) = outcome.failure {
                return Err(failure);
            }
            halves.push(Half::new(&outcome));
            all.extend(stops(1, &outcome));
            end = outcome.end;
        }
        let Some(last) = all.last() else { return Ok(None) };
        all.push(Stop { half: last.half, at: end, shows: Shows::End });
        Ok(Some(Self {
            title: schedule.front.title.clone(),
            file,
            text: None,
            rule: schedule.front.rule.clone(),
            try_next: schedule.front.try_next.clone(),
            figure: schedule.front.figure,
            hidden: schedule.front.hidden.clone(),
            chosen: vec![None; all.len()],
            halves: halves.into(),
            stops: all.into(),
            stop_index: 0,
            furthest: 0,
            is_away: false,
        }))
    }

    /// Removes the file's name: then the lesson saves no progress and offers no next lesson. For lessons embedded in a
    /// chapter.
    #[must_use]
    pub fn without_file(self) -> Self {
        Self { file: None, ..self }
    }

    /// Sets the schedule that the lesson's address contains.
    #[must_use]
    pub fn with_text(self, text: &str) -> Self {
        Self { text: Some(text.into()), ..self }
    }

    // ---- current text

    /// The text of the current stop.
    pub fn shows(&self) -> &Shows {
        &self.stops[self.stop_index].shows
    }

    /// The question asked or explained at the current stop.
    pub fn question(&self) -> Option<AskedQuestion<'_>> {
        let index = if *self.shows() == Shows::Explanation { self.stop_index - 1 } else { self.stop_index };
        let Shows::Question { text, answers } = &self.stops[index].shows else { return None };
        Some(AskedQuestion { text, answers, chosen: self.chosen[index] })
    }

    /// The current question if it has no answer yet. Until then the picture hides the result.
    pub fn open_question(&self) -> Option<AskedQuestion<'_>> {
        self.question().filter(|asked| asked.chosen.is_none() && *self.shows() != Shows::Explanation)
    }

    /// The questions that the user has answered.
    pub fn answered(&self) -> impl Iterator<Item = AskedQuestion<'_>> {
        self.questions().filter(|asked| asked.chosen.is_some())
    }

    fn questions(&self) -> impl Iterator<Item = AskedQuestion<'_>> {
        self.stops.iter().zip(&self.chosen).filter_map(|(stop, chosen)| match &stop.shows {
            Shows::Question { text, answers } => Some(AskedQuestion { text, answers, chosen: *chosen }),
            _ => None,
        })
    }

    /// The chosen answers, by question: counted from 1, and 0 for none.
    pub fn answers(&self) -> Vec<usize> {
        self.questions().map(|asked| asked.chosen.map_or(0, |choice| choice + 1)).collect()
    }

    /// Reverses [`answers`](Self::answers). Ignores answers that a question doesn't have.
    pub fn restore_answers(&mut self, answers: &[usize]) {
        let questions = self.stops.iter().zip(&mut self.chosen).filter_map(|(stop, chosen)| match &stop.shows {
            Shows::Question { answers, .. } => Some((answers.len(), chosen)),
            _ => None,
        });
        for ((count, chosen), answer) in questions.zip(answers) {
            *chosen = answer.checked_sub(1).filter(|choice| *choice < count);
        }
    }

    /// The address of the current stop. None if neither a file nor the address can contain the lesson.
    pub fn address(&self) -> Option<String> {
        let lesson = match (self.file, &self.text) {
            (Some(file), _) => format!("lesson/{file}"),
            (None, text) => share::encode_schedule(text.as_deref()?),
        };
        Some(if self.stop_index == 0 { lesson } else { format!("{lesson}/{}", self.stop_index + 1) })
    }

    /// The index of the current stop.
    pub fn stop_index(&self) -> usize {
        self.stop_index
    }

    /// The number of stops.
    pub fn count(&self) -> usize {
        self.stops.len()
    }

    /// Whether the next stop is the first one of the run with the fix.
    pub fn leads_to_fix(&self) -> bool {
        self.stops.get(self.stop_index + 1).is_some_and(|next| next.half != self.stops[self.stop_index].half)
    }

    /// Whether the current run is the one with the fix.
    pub fn is_fixed(&self) -> bool {
        self.stops[self.stop_index].half > 0
    }

    /// The verdicts on the guarantees that the lesson judges, strongest guarantee first.
    pub fn verdicts(&self) -> Vec<LessonVerdict> {
        let last = |half: &Half, guarantee| {
            half.verdicts.iter().rev().find(|(judged, _)| *judged == guarantee).map(|(_, holds)| *holds)
        };
        let judged = |guarantee: &Guarantee| {
            let mut verdicts = self.halves.iter().map(|half| last(half, *guarantee));
            let (first, with_fix) = (verdicts.next().flatten(), verdicts.next().flatten());
            let holds = first.or(with_fix)?;
            Some(LessonVerdict { guarantee: *guarantee, holds, holds_with_fix: first.and(with_fix) })
        };
        Guarantee::ALL.iter().filter_map(judged).collect()
    }

    // ---- the run

    fn half(&self) -> &Half {
        &self.halves[self.stops[self.stop_index].half]
    }

    /// The recording of the current run, without the user's changes.
    pub fn recording(&self) -> &Recording {
        &self.half().recording
    }

    /// The instant of the current stop.
    pub fn moment(&self) -> Time {
        self.stops[self.stop_index].at
    }

    /// The instant of the next stop in the same run; None at the end of a run.
    pub fn next_moment(&self) -> Option<Time> {
        self.stops.get(self.stop_index + 1).filter(|_| !self.leads_to_fix()).map(|next| next.at)
    }

    /// The instant from which to play to see again what led to the current text. None if no time has passed in this
    /// run.
    pub fn again_from(&self) -> Option<Time> {
        let current = &self.stops[self.stop_index];
        let earlier = self.stops[..self.stop_index].iter().rev();
        earlier.take_while(|stop| stop.half == current.half).map(|stop| stop.at).find(|at| *at < current.at)
    }

    /// Whether there is something to watch before the next text. Between an answer and a text, only a moment passes.
    pub fn moves_on(&self) -> bool {
        self.next_moment().is_some_and(|next| next.since(self.moment()) > Span::from_ms(1))
    }

    /// The instant at which the run pauses next: the current stop if the user watches again what led to it, else the
    /// next stop.
    pub fn pauses_at(&self, now: Time) -> Option<Time> {
        if now < self.moment() { Some(self.moment()) } else { self.next_moment() }
    }

    /// The instant of the previous stop in the same run; time 0 if there is none.
    pub fn moment_before(&self) -> Time {
        let before = self.stop_index.checked_sub(1).map(|before| &self.stops[before]);
        before.filter(|before| before.half == self.stops[self.stop_index].half).map_or(Time::ZERO, |before| before.at)
    }

    /// Whether a later stop has an unanswered question.
    pub fn asks_later(&self) -> bool {
        let later = self.stops.iter().zip(&self.chosen).skip(self.stop_index + 1);
        later.into_iter().any(|(stop, chosen)| chosen.is_none() && matches!(stop.shows, Shows::Question { .. }))
    }

    /// The simulated time that passes in `elapsed_ms` of real time. Never goes beyond the instant at which the run
    /// pauses next.
    pub fn passes(&self, now: Time, elapsed_ms: f64, speed: Speed) -> Span {
        let until = self.pauses_at(now).unwrap_or(now);
        let from = if now < self.moment() { self.again_from().unwrap_or(now).min(now) } else { self.moment() };
        self.half().pace.passes((from, until), now, elapsed_ms * speed.factor() / Speed::default().factor())
    }

    // ---- user actions

    /// Makes a stop the current one.
    pub fn turn(&mut self, index: usize) {
        self.stop_index = index.min(self.stops.len() - 1);
        self.furthest = self.furthest.max(self.stop_index);
    }

    /// Goes to the last stop of the first run that is not after `now`.
    pub fn follow(&mut self, now: Time) {
        let reached = self.stops.iter().take_while(|stop| stop.half == 0 && stop.at <= now).count();
        self.turn(reached.saturating_sub(1));
    }

    /// Answers the current question. Only the first answer counts.
    pub fn answer(&mut self, choice: usize) {
        if let Shows::Question { answers, .. } = &self.stops[self.stop_index].shows
            && choice < answers.len()
        {
            self.chosen[self.stop_index].get_or_insert(choice);
        }
    }

    /// Whether the user has left the lesson to play freely.
    pub fn is_away(&self) -> bool {
        self.is_away
    }

    /// Whether the user tries what the finished lesson suggests.
    pub fn is_trying(&self) -> bool {
        self.is_away && *self.shows() == Shows::End && self.try_next.is_some()
    }

    /// The stores of its runs.
    pub fn stores(&self) -> Vec<kvs_core::zoo::Architecture> {
        self.halves.iter().map(|half| half.recording.architecture.clone()).collect()
    }

    /// Suspends the lesson: its text no longer matches the run.
    pub fn leave(&mut self) {
        self.is_away = true;
    }

    /// Resumes the lesson.
    pub fn come_back(&mut self) {
        self.is_away = false;
    }

    /// Suspends the lesson if the player's recording is not the lesson's.
    pub fn compare(&mut self, recording: &Recording) {
        self.is_away |= recording != self.recording();
    }

    /// The progress that is saved for this lesson.
    pub fn mark(&self) -> LessonMark {
        let number = |count: usize| u32::try_from(count).unwrap_or(u32::MAX);
        LessonMark { seen: number(self.furthest + 1), of: number(self.stops.len()) }
    }
}

#[cfg(test)]
mod tests {
    use kvs_sim::check::play;

    use super::*;

    const BUG: &str = "title \"A test\"
zoo replicated
say \"one\"
cut R1 | R2 R3
C1: put x=1 -> R1 expect ok
run 2s
ask \"What does R3 say?\"
wrong \"1\": \"It has not heard of it.\"
right \"none\": \"The cut kept it away.\"
C2: get x -> R3 expect none
expect linearizable broken
";
    const FIX: &str = "fix replicas=4
say \"three\"
run 1s
";

    fn lesson(text: &str) -> Lesson {
        let schedule = Schedule::parse(text).expect("it is valid");
        let outcome = play(&schedule, &mut ());
        assert_eq!(outcome.failure, None);
        Lesson::new(&schedule, &outcome, None).expect("the fix holds").expect("it has words")
    }

    #[test]
    fn stops_at_each_text_and_where_the_run_shows_an_answer() {
        let mut lesson = lesson(BUG);
        assert_eq!((lesson.count(), lesson.moment(), lesson.mark()), (4, Time::ZERO, LessonMark { seen: 1, of: 4 }));
        let asked = lesson.next_moment().expect("the question");
        assert_eq!(lesson.passes(asked, 50.0, Speed::default()), Span::ZERO, "it never goes beyond a question");
        lesson.turn(1);
        assert_eq!(lesson.moment(), asked);
        assert!(lesson.next_moment().expect("the answer") > asked, "the picture does not show the answer yet");
        lesson.turn(2);
        assert_eq!(lesson.shows(), &Shows::Explanation);
        lesson.turn(9);
        assert_eq!((lesson.shows(), lesson.next_moment()), (&Shows::End, None));
        assert!(lesson.mark().is_done());
    }

    #[test]
    fn what_led_to_a_text_can_be_watched_again() {
        let mut lesson = lesson(BUG);
        assert!(lesson.again_from().is_none() && lesson.moves_on(), "nothing has happened yet");
        lesson.turn(2);
        let (from, to) = (lesson.again_from().expect("the question"), lesson.moment());
        assert_eq!(lesson.pauses_at(from), Some(to));
        let passes = lesson.passes(from, 50.0, Speed::default());
        assert!(passes > Span::ZERO && from + passes <= to);
        assert_eq!((lesson.stop_index(), lesson.pauses_at(to)), (2, lesson.next_moment()), "the text stays");
    }

    #[test]
    fn the_first_answer_counts() {
        let mut lesson = lesson(BUG);
        lesson.answer(0);
        assert!(lesson.question().is_none(), "there is no question yet");
        lesson.turn(1);
        lesson.answer(7);
        assert_eq!(lesson.question().expect("a question").chosen, None, "there is no such answer");
        lesson.answer(1);
        lesson.answer(0);
        lesson.turn(2);
        let asked = lesson.question().expect("its question");
        assert_eq!((asked.chosen, asked.answers[1].is_right), (Some(1), true));
    }

    #[test]
    fn the_fix_is_a_second_run() {
        let mut lesson = lesson(&format!("{BUG}{FIX}expect linearizable holds"));
        lesson.turn(2);
        assert!(lesson.leads_to_fix() && lesson.next_moment().is_none() && !lesson.is_fixed());
        let before = lesson.recording().clone();
        lesson.turn(3);
        assert_eq!((lesson.is_fixed(), lesson.shows()), (true, &Shows::Caption("three".into())));
        assert_ne!(lesson.recording(), &before);
        let verdict = lesson.verdicts()[0];
        assert_eq!((verdict.holds, verdict.holds_with_fix), (false, Some(true)));
        let schedule = Schedule::parse(&format!("{BUG}{FIX}expect agree\nexpect R1 x = 2")).expect("it is valid");
        let outcome = play(&schedule, &mut ());
        Lesson::new(&schedule, &outcome, None).expect_err("what the fix expects must hold, too");
    }

    #[test]
    fn starts_at_the_last_stop_before_a_given_time() {
        let mut lesson = lesson(BUG);
        lesson.follow(Time::from_us(1));
        assert_eq!(lesson.stop_index(), 0);
        lesson.follow(lesson.next_moment().expect("the question"));
        assert_eq!(lesson.stop_index(), 1);
    }

    #[test]
    fn a_lesson_is_suspended_while_the_user_plays_another_run() {
        let mut lesson = lesson(BUG);
        let mut recording = lesson.recording().clone();
        lesson.compare(&recording);
        assert!(!lesson.is_away());
        recording.swap_tail(1, Vec::new());
        lesson.compare(&recording);
        lesson.compare(&lesson.recording().clone());
        assert!(lesson.is_away(), "only the user resumes the lesson");
        lesson.come_back();
        assert!(!lesson.is_away());
    }
}
