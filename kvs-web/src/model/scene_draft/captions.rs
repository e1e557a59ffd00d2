//! Suggests a caption for each step of a scene, from the words that the zoo has shown for it.
//!
//! It leaves out how long a request has taken, which an author's edits would make wrong.

use std::mem;

use kvs_explain::lesson::{BlindSpot, Ending};
use kvs_explain::rounds::{Round, RoundTrigger};
use kvs_explain::{InsightWeight, Topic};
use kvs_lesson::sentences::sentences;
use kvs_player::{Command, Player};
use kvs_process::message::Caption;
use kvs_process::process::NodeId;
use kvs_process::time::Time;
use kvs_sim::schedule::Statement;
use kvs_sim::schedule::storyboard::{Storyboard, StoryboardStep};
use kvs_sim::{Input, TraceEvent};

use super::replay::{StepPlayer, start_of};
use crate::model::zoo::resharding;

/// A caption that would have more bytes than this leaves out what matters least.
const LEN_MAX: usize = 220;

/// Captions each step. A step with nothing to say is joined to the one before it, unless its index `is_kept`. Returns
/// the former indices of the remaining steps.
pub(super) fn suggest(storyboard: &mut Storyboard, is_kept: impl Fn(usize) -> bool) -> Vec<usize> {
    let mut was_by_hand = false;
    let mut told = Vec::new();
    let mut legs = Vec::new();
    let mut last_action = None;
    let mut replay = StepPlayer::new(storyboard);
    for index in 0..storyboard.steps.len() {
        let step = &storyboard.steps[index];
        let player = replay.play(storyboard, step);
        let goes_on = storyboard
            .steps
            .get(index + 1)
            .is_some_and(|next| next.inputs.is_empty());
        let previous_end = storyboard.steps[..index].last().map(|previous| previous.end);
        let mut words = Words::of(step, previous_end, &mut last_action, player, goes_on);
        // The last caption stays on the screen, so it has to stand on its own.
        if index + 1 < storyboard.steps.len() {
            words.leave_out_repetitions(&mut told);
        } else {
            words.add_blind_spot(player);
        }
        legs.push(RequestLeg::of(step, player));

        // It is the author who becomes the network, and not the reader.
        let is_switch = !was_by_hand && stops_time(step);
        was_by_hand = player.is_by_hand();
        storyboard.steps[index].caption = if is_switch { String::new() } else { words.join() };
    }
    join_legs(&mut storyboard.steps, &legs);
    join_waits(&mut storyboard.steps, is_kept)
}

/// Moves the caption for letting time pass by hand to the step in which it passes. Then joins each wait that has
/// nothing new to say to the step before it.
fn join_waits(steps: &mut Vec<StoryboardStep>, is_kept: impl Fn(usize) -> bool) -> Vec<usize> {
    let mut last_caption = String::new();
    for index in 0..steps.len() {
        if let [wait, next, ..] = &mut steps[index..]
            && wait.inputs.is_empty()
            && stops_time(next)
            && !next.caption.is_empty()
        {
            wait.caption = mem::take(&mut next.caption);
        }
        let step = &mut steps[index];
        if step.inputs.is_empty() && step.caption == last_caption {
            step.caption.clear();
        } else if !step.caption.is_empty() {
            last_caption.clone_from(&step.caption);
        }
    }

    let mut remaining = Vec::new();
    for (index, mut step) in mem::take(steps).into_iter().enumerate() {
        let is_silent = step.caption.is_empty() && (step.inputs.is_empty() || stops_time(&step));
        match steps.last_mut() {
            Some(previous) if is_silent && !is_kept(index) => {
                previous.statements.append(&mut step.statements);
                previous.inputs.end = step.inputs.end;
                previous.end = step.end;
            }
            _ => {
                steps.push(step);
                remaining.push(index);
            }
        }
    }
    remaining
}

/// Whether the author becomes the network in a step, or is that again after she has let time pass.
fn stops_time(step: &StoryboardStep) -> bool {
    step.statements[0] == Statement::Act(Input::ByHand(true))
}

/// A part of a client's request that the author has played by hand.
#[derive(Clone, Copy, PartialEq)]
enum RequestLeg {
    Sent(NodeId),
    Received(NodeId),
    Confirmed(NodeId),
}

impl RequestLeg {
    /// `player` is at the end of the step.
    fn of(step: &StoryboardStep, player: &Player) -> Option<Self> {
        player.position()?;
        let [(at, input)] = &player.recording().inputs()[step.inputs.clone()] else {
            return None;
        };
        if let Input::Call { client, .. } = input {
            return Some(Self::Sent(*client));
        }

        let mut of_move = player.trace().iter().filter(|entry| entry.time == at.time);
        let message = of_move.find_map(|entry| match &entry.event {
            TraceEvent::Delivered { message, .. } => Some(message),
            _ => None,
        })?;
        if let Some(request) = message.as_request() {
            return Some(Self::Received(request.id.client.node));
        }
        let response = message.as_response()?;
        let client = response.id.client.node;
        response.result.is_confirmation().then_some(Self::Confirmed(client))
    }
}

/// Lets one caption, that of its arrival, cover a request from when it is sent to a confirmation that follows at once.
fn join_legs(steps: &mut [StoryboardStep], legs: &[Option<RequestLeg>]) {
    for index in 0..steps.len() {
        if let [Some(RequestLeg::Sent(client)), Some(next), later @ ..] = &legs[index..]
            && *next == RequestLeg::Received(*client)
        {
            steps[index].caption = mem::take(&mut steps[index + 1].caption);
            if later.first() == Some(&Some(RequestLeg::Confirmed(*client))) {
                steps[index + 2].caption.clear();
            }
        }
    }
}

/// Whether a client has made a request before `time` that hasn't ended by then.
fn is_waiting_at(time: Time, client: NodeId, player: &Player) -> bool {
    let mut operations = player.history().latest(time);
    let earlier = operations.find(|operation| operation.client() == client && operation.called < time);
    earlier.is_some_and(|operation| operation.ended.as_ref().is_none_or(|ended| ended.at > time))
}

/// The parts of a caption, in their order. Each may be empty.
#[derive(Default)]
struct Words {
    action: String,
    result: String,
    reason: String,
    /// Whether the caption tells of a message that doesn't arrive. Without the whole reason, it would seem to.
    has_loss: bool,
    insight: String,
    insight_weight: InsightWeight,
}

impl Words {
    /// `player` is at the end of the step. If the story `goes_on` in the next step, that one gets the conclusion.
    /// `last_action` is the progress of the run at the latest action that has been told.
    fn of(
        step: &StoryboardStep,
        previous_end: Option<Time>,
        last_action: &mut Option<u64>,
        player: &mut Player,
        goes_on: bool,
    ) -> Self {
        if let Some(narration) = player.position().and_then(|_| player.narration()) {
            let (insight, insight_weight) = narration.insight().unwrap_or_default();
            return Self {
                action: String::new(),
                result: narration.headline.clone(),
                reason: narration.about(&[Topic::Cause]),
                has_loss: false,
                insight: insight.into(),
                insight_weight,
            };
        }

        let began = start_of(step, player);
        let rounds = player
            .episode()
            .map(|episode| episode.rounds.clone())
            .unwrap_or_default();
        let is_its_action =
            |round: &&Round| matches!(round.trigger, RoundTrigger::Action(when) if Some(when.time) == began);
        let mut actions = Vec::new();
        for round in rounds.iter().filter(is_its_action) {
            // An earlier step may have had its action at the same time.
            if let RoundTrigger::Action(when) = round.trigger
                && Some(when.progress) > *last_action
            {
                actions.push(&*round.caption.headline);
                *last_action = Some(when.progress);
            }
        }
        let mut words = Self {
            action: actions.join(" "),
            ..Self::default()
        };
        if actions.is_empty()
            && let Some((at, Input::Call { client, .. })) = player.recording().inputs()[step.inputs.clone()].first()
            && is_waiting_at(at.time, *client, player)
        {
            words.action = format!(
                "{}'s next request has to wait for the last.",
                player.names().name(*client)
            );
        }

        // The reader hasn't seen time stop.
        if step.statements[0] == Statement::Act(Input::ByHand(false))
            && rounds.iter().any(|round| !is_its_action(&round))
        {
            words.action.clear();
        }

        let ended = rounds.iter().filter(|round| round.end() <= step.end);
        if ended.clone().count() == rounds.len() && !goes_on {
            let _changes = player.apply(Command::SkipRounds);
            words.conclude(player);
        }
        let is_untold = |round: &&Round| is_its_action(round) || Some(round.end()) > previous_end;
        let last = ended.max_by_key(|round| round.end()).filter(is_untold);
        if words.result.is_empty()
            && let Some(round) = last
        {
            words.reason.clone_from(&round.caption.reason);
            words.has_loss = round.flights.iter().any(|flight| flight.loss.is_some());
            if !is_its_action(&round) {
                words.result = headline(round, player);
            }
        }
        words
    }

    fn conclude(&mut self, player: &Player) {
        if let Some(caption) = resharding::caption(player) {
            self.result = caption.headline;
            self.reason = caption.reason;
        } else if let Some(lesson) = player.lesson() {
            let is_harmless = lesson.consequences.is_empty() && lesson.choice.is_none();
            let is_good_ending =
                is_harmless && matches!(lesson.ending, Ending::Fault(fault) if !fault.blocks_requests());
            let narration = lesson.narrate(player.recording(), player.world());
            let cause = narration.about(&[Topic::Cause]);
            let result = narration.headline;
            if is_good_ending {
                // How the store has coped matters more than that clients can go on. If the lesson doesn't say how, the
                // last round does.
                self.result = cause;
                self.insight = result;
                self.insight_weight = InsightWeight::Minor;
            } else {
                self.result = result;
                self.reason = cause;
            }
        }
    }

    /// Lets a scene end with a server that is left blocked, or that still believes that it leads, if there is one.
    fn add_blind_spot(&mut self, player: &Player) {
        let has_major_insight = !self.insight.is_empty() && self.insight_weight == InsightWeight::Major;
        if !has_major_insight && let Some(blind_spot) = BlindSpot::find(player.config(), player.world()) {
            self.insight = blind_spot.describe(player.recording());
            self.insight_weight = InsightWeight::Major;
        }
    }

    /// Removes the sentences of the reason that are among those `told` so far, and the insight if that is. The reason
    /// for a loss is told each time.
    fn leave_out_repetitions(&mut self, told: &mut Vec<String>) {
        let mut is_news = |text: &str| {
            let is_told = told.iter().any(|earlier| earlier == text);
            told.push(text.into());
            !is_told
        };
        self.reason = sentences(&self.reason)
            .filter(|sentence| is_news(sentence) || self.has_loss)
            .collect::<Vec<_>>()
            .join(" ");
        if !is_news(&self.insight) {
            self.insight.clear();
        }
    }

    /// Returns the caption. If it is long, it does without a minor insight, and then without the end of its reason.
    fn join(&self) -> String {
        let with = |reason: &[&str], insight: &str| {
            let mut parts = [&[&*self.action, &self.result], reason, &[insight]].concat();
            parts.retain(|part| !part.is_empty());
            parts.join(" ")
        };
        let mut reason: Vec<&str> = sentences(&self.reason).collect();
        let is_insight_kept = match self.insight_weight {
            InsightWeight::OnCards => false,
            InsightWeight::Minor => with(&reason, &self.insight).len() <= LEN_MAX,
            InsightWeight::Major => true,
        };
        let insight = if is_insight_kept { &self.insight } else { "" };

        reason.retain(|sentence| !insight.contains(sentence));
        let sentences_min = usize::from(insight.is_empty());
        while !self.has_loss && reason.len() > sentences_min && with(&reason, insight).len() > LEN_MAX {
            reason.pop();
        }
        with(&reason, insight)
    }
}

/// Returns the headline of a round. That of an election is only about counting, so the winner goes first.
fn headline(round: &Round, player: &Player) -> String {
    let Caption {
        headline, is_decisive, ..
    } = &round.caption;
    match round.elected.map(|leader| player.names().name(leader)) {
        Some(leader) if *is_decisive => format!("{leader} takes over. {headline}"),
        Some(leader) => format!("{leader} takes over."),
        None => headline.clone(),
    }
}
